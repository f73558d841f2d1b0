#pragma once

#include "common/record/inf-record.h"
#include "libinfinity/spec/inf-findings.h"

#define INF_JOB_SPEC_MAX_ARGS_BYTES 65536 /* arguments and environment together */
#define INF_JOB_SPEC_MAX_ENV 1024
#define INF_JOB_SPEC_MAX_INPUTS 1000
/* The input name that places a directory's contents in the working directory. */
#define INF_JOB_INPUT_TOP "."
#define INF_JOB_SPEC_MAX_OUTPUTS 64
#define INF_JOB_SPEC_MAX_NODES 250
#define INF_JOB_SPEC_MAX_SLOTS 1024
#define INF_JOB_SPEC_MAX_RANKS (INF_JOB_SPEC_MAX_NODES * INF_JOB_SPEC_MAX_SLOTS)
#define INF_JOB_SPEC_MAX_COMMANDS 16
#define INF_JOB_SPEC_MAX_TASKS 1000000
#define INF_JOB_SPEC_MAX_ROWS 100000
/* The job store writes the rows whenever it saves the job. */
#define INF_JOB_SPEC_MAX_ROWS_BYTES (1024 * 1024)
#define INF_JOB_SPEC_MAX_DEPENDENCIES 1000
#define INF_JOB_SPEC_MAX_RETRIES 1000
#define INF_JOB_SPEC_DEFAULT_RETRIES 3
#define INF_JOB_SPEC_DEFAULT_COLUMNS 80
#define INF_JOB_SPEC_DEFAULT_CHECKPOINT_INTERVAL_US (15 * G_TIME_SPAN_MINUTE)
#define INF_JOB_SPEC_MAX_TIME_US ((guint64)30 * 24 * 3600 * G_USEC_PER_SEC)
#define INF_JOB_SPEC_MAX_SIZE_BYTES (256 * 1024)
#define INF_JOB_SPEC_DEFAULT_TIME_US ((guint64)G_TIME_SPAN_HOUR)
/* A workflow's one limit must cover all its steps. */
#define INF_JOB_SPEC_DEFAULT_WORKFLOW_TIME_US ((guint64)G_TIME_SPAN_DAY)

/**
 * InfProgramKind:
 * @INF_PROGRAM_BUILTIN: a task that is installed with Infinity; the submitter sends it to the hosts
 * @INF_PROGRAM_OWN: the user's executable; the submitter sends it to the hosts
 * @INF_PROGRAM_INSTALLED: a program that is installed on the hosts, which offer it by name
 */
typedef enum
{
  INF_PROGRAM_BUILTIN,
  INF_PROGRAM_OWN,
  INF_PROGRAM_INSTALLED,
} InfProgramKind;

/**
 * InfJobInput:
 * @name: the destination, either absolute or relative to the working directory; for a directory it
 *   may be %INF_JOB_INPUT_TOP
 * @path: the absolute path of the file or directory on the submitter
 */
typedef struct
{
  char *name;
  char *path;
} InfJobInput;

/**
 * InfJobCommand:
 * @ranks: the number of processes, at least 1
 * @program: the absolute path of an executable, or the same value as the job's first program
 * @args: (array zero-terminated=1): its arguments
 *
 * An additional program of an MPMD job, like the part after a ":" in an mpirun command.
 */
typedef struct
{
  guint ranks;
  char *program;
  char **args;
} InfJobCommand;

/* What the user requested. The table in inf-job-spec.c documents each field.
 *
 * A client sets only what the user chose, and the has_… members tell that from a default.
 * inf_job_spec_complete() fills in the rest. A job has a constant spec: an extension, a retry and a
 * release replace it with a copy. What infinityd finds out is in #InfJobFindings.
 *
 * Strings other than @program are NULL if they are unset. */
typedef struct
{
  char *program;
  InfProgramKind kind;
  char **args;
  GPtrArray *commands; /* InfJobCommand; their ranks follow those of @program */
  guint ranks;         /* of @program; 0 for one per slot */
  guint nodes;         /* 0, only if @slots is 0, for as few as can hold the ranks */
  guint slots;         /* 0 with @all_slots, or with @ranks for as many as a host's ranks need */
  gboolean all_slots;
  guint cpus_per_rank; /* 0 if the user didn't say */
  char **hosts;        /* in order of preference; or NAME:SLOTS for each host, if @slots is 0 */
  char **excluded;
  char **cluster_nodes; /* those of @excluded that #SBATCH names; they need not be members */
  GPtrArray *inputs;    /* InfJobInput */
  gboolean no_project;
  char **outputs; /* empty for all output files */
  char *to;
  gboolean replaces;
  char *name;
  guint64 time_limit_us;
  guint64 memory_bytes;          /* 0 for a share in proportion to the slots */
  guint64 memory_per_slot_bytes; /* replaces that share */
  guint gpus;                    /* whole cards, for the job or for each task of an array */
  guint gpus_per_rank;           /* if not 0, a script's srun gives each rank that many */
  guint64 gpu_memory_bytes;      /* the least that each card has; 0 for any */
  char *gpu_type;                /* the preferred model, or NULL; see inf_gpu_model_is_of_type() */
  guint64 max_price_ucredits;    /* of a whole node; 0 for the default */
  guint64 max_cost_ucredits;
  gboolean has_max_cost;
  gboolean wait_for_hosts;
  gboolean no_wait;
  guint retries;
  gboolean requeue;
  char **checkpoint_files;
  guint64 checkpoint_interval_us;
  char **env; /* overrides @software_env */
  char *working_dir;
  char *project_dir; /* a parent of @working_dir */
  char *home_dir;
  char **software_env;
  char **exported; /* narrows what inf_activation_pass_variables() passes; empty for ALL */
  char **tool_env; /* for detection only */
  char **with;
  char *image;
  gboolean is_image_from_script; /* the user has not named @image */
  gboolean no_software;
  gboolean separate_folders;
  gboolean is_unencrypted;
  char *internet;        /* see inf-name-list.c */
  gboolean is_script;    /* @program runs once, on the first host, and starts the ranks itself */
  gboolean is_workflow;  /* a script that may be any program, and can queue steps with sbatch */
  char *output_file;     /* of a job script, with Slurm's %j and so on; NULL for slurm-%j.out */
  char *error_file;      /* likewise; NULL for the output file */
  gboolean is_exclusive; /* leases whole hosts; the counts above only place the script's tasks */
  guint ranks_per_node;  /* the script's --ntasks-per-node, which has chosen @slots; or 0 */
  guint step_slots;      /* that the script's largest call of a launcher needs; 0 if unknown */
  char *script_dir;      /* where it starts, relative to @working_dir; NULL for that directory */
  char *signal;          /* as for sbatch --signal */
  gboolean ignores_gpus; /* it runs on processors, whatever its scripts request */

  /* One of the first five makes the job an array. Beside another, @array selects tasks. */
  char *array;
  char *each;      /* a pattern, relative to @working_dir */
  char *each_line; /* the path of a file */
  char *each_row;  /* the path of a table */
  char **sweep;    /* NAME=VALUES for each parameter */
  guint max_fails; /* 0 for no limit */
  char **after;
  gboolean notifies;

  /* infinityd derives these from @sweep or @each_row; see inf-array-parameters.c. */
  char **parameter_names;
  char **rows; /* the value of each task of @each_row; not in inf_job_spec_to_dictionary() */
  guint n_rows;

  gboolean has_kind, has_nodes, has_slots, has_retries, has_separate_folders, has_internet;
  gboolean has_time_limit;

  gboolean is_project_implied; /* the project is among @inputs, but the user has not named it */
  gboolean gets_named_files;   /* the job also gets the files that its command names */
  gboolean has_strict_umask;   /* see inf_umask_is_strict(), for the user's shell */
  gboolean has_umask;
  guint umask;                 /* of that shell, for the outputs */
  char **search_paths;         /* of that shell, which get no outputs */
  gboolean never_asks;         /* the client cannot ask the user, as over HTTP */
  char **script_variables;     /* the variables that directives or a project's .Renviron set */
  gboolean has_script_outputs; /* @outputs are from directives, which a host may have written */

  char *job_file;   /* the real path of the job file that it comes from. That creates no place */
  char **own_paths; /* with @job_file, the paths in this spec that the user has named */
  /* The user's variables that are not in @software_env, and not the machine's own. Those that look
   * like secrets or are too large have no value. See inf-variable-choice.c. */
  char **withheld_env;

  char *activate;       /* consumed by inf_activation_put() */
  gboolean needs_stdin; /* the job fails if its standard input, which is not stored, is lost */
  gboolean is_attached; /* the job pays as it goes, and ends if its submitter is away */
  guint stdout_columns; /* of the terminal that shows an attached job's output; 0 for none */
  guint stderr_columns;

  /* Not part of the record. A client lends this to inf_directives_apply(). */
  struct InfSbatchCall *sbatch_call;
} InfJobSpec;

/* The limits of a retry; 0 keeps the job's own. */
typedef struct
{
  guint64 time_limit_us;
  guint64 memory_bytes;
} InfJobLimits;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobLimits, inf_record_unref)

/* Returns: (transfer full) (nullable): the replacement for the program at @index */
typedef char *(*InfJobProgramFunc) (const InfJobSpec *spec, guint index, gconstpointer user_data,
                                    GError **error);

/* The spec as clients handle it; only the keys that a new job may have; and the stored form. */
extern const InfRecordType inf_job_spec_type, inf_job_spec_request_type, inf_job_spec_stored_type;
extern const InfRecordType inf_job_input_type, inf_job_command_type, inf_job_limits_type;
extern const char *const inf_program_kind_names[];

InfJobSpec *inf_job_spec_new (InfProgramKind kind, const char *program);
InfJobSpec *inf_job_spec_copy (const InfJobSpec *spec);
const InfJobSpec *inf_job_spec_ref (const InfJobSpec *spec);
void inf_job_spec_unref (const InfJobSpec *spec);
InfJobSpec *inf_job_spec_from_dictionary (GVariant *dictionary, GError **error);
GVariant *inf_job_spec_to_dictionary (const InfJobSpec *spec);
void inf_job_spec_set_time_limit (InfJobSpec *spec, guint64 limit_us);
guint64 inf_job_spec_get_default_time_limit (const InfJobSpec *spec);
GVariant *inf_job_spec_new_time_limit (guint64 seconds, GError **error);

void inf_job_spec_add_input (InfJobSpec *spec, const char *name, const char *path);
const char *inf_job_spec_get_program (const InfJobSpec *spec, guint index);
char **inf_job_spec_get_args (const InfJobSpec *spec, guint index);
gboolean inf_job_spec_resolve_programs (InfJobSpec *spec, InfJobProgramFunc resolve,
                                        gconstpointer user_data, GError **error);
guint inf_job_spec_fit_ranks (const InfJobSpec *spec, guint slots);
guint inf_job_spec_fit_listed_ranks (const InfJobSpec *spec);
guint inf_job_spec_count_ranks (const InfJobSpec *spec);
guint64 inf_job_spec_get_memory_bytes (const InfJobSpec *spec, guint slots);
gboolean inf_job_spec_is_array (const InfJobSpec *spec);
gboolean inf_job_spec_has_parameters (const InfJobSpec *spec);
const char *inf_job_spec_get_list_file (const InfJobSpec *spec);
gboolean inf_job_spec_is_one_process (const InfJobSpec *spec);
gboolean inf_job_spec_uses_host_software (const InfJobSpec *spec);
gboolean inf_job_spec_can_add_software (const InfJobSpec *spec);
gboolean inf_job_spec_may_ask (const InfJobSpec *spec);

/* inf-spec-paths.c */
char *inf_job_spec_base_name (const InfJobSpec *spec);
const char *inf_job_spec_get_working_dir (const InfJobSpec *spec);
const char *inf_job_spec_get_project_dir (const InfJobSpec *spec);
const char *inf_job_spec_get_start_folder (const InfJobSpec *spec);
char *inf_job_spec_dup_script_dir (const InfJobSpec *spec);
char **inf_search_paths_list (char **environment);
void inf_job_spec_set_dirs (InfJobSpec *spec, const char *working_dir);
const char *inf_job_spec_get_answers_owner (const InfJobSpec *spec);
gboolean inf_job_spec_is_own_path (const InfJobSpec *spec, const char *path);
char **inf_job_spec_dup_shell_env (const InfJobSpec *spec);
void inf_job_spec_mark_script_variable (InfJobSpec *spec, const char *name);
void inf_job_spec_add_own_path (InfJobSpec *spec, const char *path);
gboolean inf_job_spec_has_input (const InfJobSpec *spec, const char *path);
gboolean inf_job_spec_sends_path (const InfJobSpec *spec, const InfJobFindings *findings,
                                  const char *path);
char *inf_job_spec_find_local_path (const InfJobSpec *spec, const InfJobFindings *findings,
                                    const char *name);
gboolean inf_job_spec_is_local_program (const InfJobSpec *spec, const char *program);
char *inf_job_spec_dup_sandbox_path (const InfJobSpec *spec, const char *program);
char *inf_job_spec_to_job_path (const InfJobSpec *spec, const char *text);
gboolean inf_job_pattern_matches (const char *pattern, const char *path);
gboolean inf_job_patterns_match (char **patterns, const char *path);
gboolean inf_job_patterns_may_match_below (char **patterns, const char *dir);
gboolean inf_job_spec_resumes (const InfJobSpec *spec);
gboolean inf_job_spec_carries_over (const InfJobSpec *spec, const char *path);
gboolean inf_job_spec_is_script_log (const InfJobSpec *spec, const char *path);
gboolean inf_job_spec_is_checkpoint_file (const InfJobSpec *spec, const char *path);
char **inf_job_spec_list_log_patterns (const InfJobSpec *spec);
gboolean inf_job_spec_wants_output (const InfJobSpec *spec, const char *path);

/* inf-spec-validation.c */
gboolean inf_job_spec_check (const InfJobSpec *spec, GError **error);
gboolean inf_job_spec_validate (const InfJobSpec *spec, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobSpec, inf_record_unref)
