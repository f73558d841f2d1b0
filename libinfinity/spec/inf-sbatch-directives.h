#pragma once

#include "common/inf-slurm-options.h"
#include "libinfinity/spec/inf-job-spec.h"

/* Options of sbatch that come from outside a script. They override its #SBATCH lines, but count
 * only as much, because a host may have written the program that has chosen them. */
typedef struct InfSbatchCall
{
  char **words;    /* the options, each with a valid value */
  bool is_command; /* the client is sbatch itself, which has --wrap and --wait */
  bool is_wrapped; /* the script is the text of --wrap, which has no directives */

  /* inf_directives_apply() sets these from the options and the directives. */
  bool waits;
  bool is_parsable;
  bool is_quiet;
} InfSbatchCall;

/* What the directives of a job script request, as far as they have been read. */
typedef struct
{
  const InfJobSpec *given; /* the user's own choices, which override the script's */
  InfJobSpec *wanted;      /* the script's */
  GPtrArray *ignored;      /* descriptions of the directives without an effect */
  InfSlurmOptions later;   /* those of an #InfSbatchCall, while the script's lines are read */

  /* These become slots only when the user's own counts are known. */
  guint ranks_per_node;
  guint max_nodes;
  gboolean is_exclusive;
  InfSlurmGpus gpus; /* likewise these become a number of cards */
  guint cpus_per_gpu;
  guint64 memory_per_gpu_bytes;
  gboolean names_gpu_partition;
  gboolean has_mail_type;
  gboolean has_late_directives; /* after the first command */
} InfScriptRequest;

void inf_script_request_ignore (InfScriptRequest *request, const char *what);
gboolean inf_sbatch_directive_read (InfScriptRequest *request, char **words, GError **error);
gboolean inf_sbatch_directives_place_paths (InfJobSpec *spec, GError **error);
