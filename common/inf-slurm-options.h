#pragma once

/* The options of sbatch and srun. `infinity submit` and the commands inside a job all read them
 * with this table. The static infinity-step uses this file too, so it must not use GLib. */

#include "common/inf-slurm-gpus.h"
#include "common/inf-slurm-syntax.h"
#include "common/inf-slurm-words.h"

/* What sbatch prints outside a workflow. The submitter recognizes it. */
#define INF_SLURM_NEEDS_WORKFLOW_TEXT "sbatch works only in a workflow"

/* The script that --wrap makes of a command, and what sbatch prints. */
#define INF_SLURM_WRAP_FORMAT "#!/bin/sh\n%s\n"
#define INF_SLURM_SUBMITTED_FORMAT "Submitted batch job %s\n"

#define INF_SLURM_MAX_COUNT 1000000
#define INF_SLURM_MAX_IGNORED 32

/* Where options are read. */
typedef enum
{
  INF_SLURM_IN_JOB,  /* the directives of a submitted job script */
  INF_SLURM_IN_STEP, /* the arguments and directives of sbatch in a workflow */
  INF_SLURM_IN_SRUN,
  INF_SLURM_N_CONTEXTS,
} InfSlurmContext;

typedef enum
{
  INF_SLURM_SUPPORTED,
  INF_SLURM_IGNORED, /* it has no meaning in a grid */
  INF_SLURM_REFUSED, /* ignoring it could change the result */
  INF_SLURM_ABSENT,  /* its name belongs to another row there */
} InfSlurmSupport;

typedef enum
{
  INF_SLURM_UNSET,
  INF_SLURM_NO,
  INF_SLURM_YES,
} InfSlurmChoice;

/* What the options request. Numbers are 0 and strings are NULL if they were not given. Strings
 * point into the words that were read. */
typedef struct
{
  bool has_ranks; /* these two stay false if a caller fills in a default */
  bool has_cpus;
  unsigned n_ranks;
  unsigned min_nodes;
  unsigned max_nodes;
  unsigned cpus_per_rank;
  unsigned ranks_per_node;
  const char *node_list;
  const char *excluded;
  InfSlurmChoice is_exclusive;
  bool overlaps;
  bool overcommits;

  bool has_time_limit;
  uint64_t limit_s; /* 0 for no limit */
  InfSlurmSignal signal;
  const char *signal_text;
  bool has_memory;
  bool is_memory_per_cpu;
  uint64_t memory_bytes; /* 0 for any amount */
  InfSlurmGpus gpus;
  unsigned cpus_per_gpu;
  uint64_t memory_per_gpu_bytes;

  const char *partition; /* has no effect, but may show that a script expects a GPU */
  const char *mail_type;
  const char *mail_user;
  const char *name;
  const char *dir;
  const char *exported;
  const char *input;
  const char *output;
  const char *error;
  InfSlurmChoice appends;
  bool has_labels;
  bool is_unbuffered;

  const char *array;
  const char *dependency;
  const char *wrapped;
  InfSlurmChoice requeues;
  bool kills_on_failure;
  bool is_parsable;
  bool is_quiet;
  bool waits;

  char **command; /* the words after the options of a command line */
} InfSlurmOptions;

typedef struct _InfSlurmOption InfSlurmOption;

/* The caller sets @context, and may set the two flags and defaults in @options. */
typedef struct
{
  InfSlurmContext context;
  bool skips_expansions; /* the words are a script's, so those with "$" are not known yet */
  bool is_sbatch;        /* sbatch submits the job, so the options for that command work */
  InfSlurmOptions options;
  const char *ignored[INF_SLURM_MAX_IGNORED]; /* the names of the first ignored options */
  unsigned n_ignored;
  const InfSlurmOption *option; /* the row that is being applied */
  char problem[512];            /* the message after a failure; it may end within a character */
} InfSlurmReader;

/* A row of the table. */
struct _InfSlurmOption
{
  InfSlurmSpelling spelling;
  InfSlurmSupport support[INF_SLURM_N_CONTEXTS];
  /* Stores the value where the option is supported. @value is NULL if there is none. */
  bool (*parse) (InfSlurmReader *reader, const char *value);
  bool controls_sbatch; /* it says what the command does, and not what the job gets */
  const char *advice;   /* what to do where it is refused, other than removing it */
  const char *note;     /* for the manual, in Markdown. Without one, an option shares the row
                         * of the previous one there, if it has the same support */
};

/* The last row has no name. */
extern const InfSlurmOption inf_slurm_options[];

bool inf_slurm_read_arguments (InfSlurmReader *reader, char **words);
bool inf_slurm_read_directive (InfSlurmReader *reader, char **words);
