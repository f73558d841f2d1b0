#pragma once

#include "common/record/inf-record-options.h"
#include "libinfinity/spec/inf-job-spec.h"

/* The options of `run` and `submit`, as the user wrote them. */
typedef struct
{
  char **command_line;     /* the command's name, its normalized options and its arguments */
  InfRecordOptions fields; /* those that the job spec's table declares */

  /* Other spellings for some of those fields. */
  char *hostfile;
  char *slurm_time;
  char *slurm_memory;
  char **mca;
  char *export_list;
  char *partition; /* ignored */
  gboolean requeues;
  gboolean never_requeues;
  gboolean is_waiting;
  char **gpus;

  /* The options of sbatch that only a job script can have. */
  char *output_file;
  char *error_file;
  char *script_dir;
  char *signal;

  gboolean is_dry_run;
  gboolean is_literal; /* "--" came before the program, so ":" is an argument like any other */
} InfJobOptions;

extern InfJobOptions inf_job_options;
extern const GOptionEntry inf_job_option_entries[];

gboolean inf_job_options_has (const char *word);
gboolean inf_job_options_apply (const InfJobOptions *options, InfJobSpec *spec, GError **error);
gboolean inf_job_options_check_script (const InfJobOptions *options, const InfJobSpec *spec,
                                       GError **error);
