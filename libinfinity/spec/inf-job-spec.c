#include "libinfinity/spec/inf-job-spec.h"

#include "common/inf-error.h"
#include "common/inf-gpu-offer.h"
#include "common/inf-parameter-text.h"
#include "common/inf-quantity.h"
#include "common/record/inf-record-options.h"
#include "libinfinity/spec/inf-host-slots.h"

/* The one declaration of a job's options. Command-line options, job files, D-Bus, HTTP, the job
 * store, the client app's form and the reference pages are all derived from `fields`. See
 * CONTRIBUTING.md for how to add an option. */

#define MAX_WITH 256

/* The flags of a string that may be unset. */
#define UNSET (INF_FIELD_OPTIONAL | INF_FIELD_NULLABLE | INF_FIELD_NOT_EMPTY)

/* In a spec, a count of 0 means unset, so an option must be at least 1. */
static GVariant *
parse_count (const char *text, GError **error)
{
  guint64 count;

  if (g_ascii_string_to_unsigned (text, 10, 1, G_MAXINT32, &count, NULL))
    return g_variant_new_uint32 ((guint32)count);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "'%s' is not a whole number of at least 1", text);
  return NULL;
}

/* The command line turns 0 slots into all-slots. */
static GVariant *
parse_slots (const char *text, GError **error)
{
  return g_str_equal (text, "all") ? g_variant_new_uint32 (0) : parse_count (text, error);
}

/**
 * inf_job_spec_new_time_limit:
 * @error: %G_OPTION_ERROR_BAD_VALUE if @seconds is out of range
 *
 * Returns: (transfer floating) (nullable): the time limit in microseconds
 */
GVariant *
inf_job_spec_new_time_limit (guint64 seconds, GError **error)
{
  if (seconds > 0 && seconds <= INF_JOB_SPEC_MAX_TIME_US / G_USEC_PER_SEC)
    return g_variant_new_uint64 (seconds * G_USEC_PER_SEC);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
               "the time limit must be between 1 second and %d days",
               (int)(INF_JOB_SPEC_MAX_TIME_US / G_TIME_SPAN_DAY));
  return NULL;
}

/* A bare number means seconds, as in timeout(1). */
static GVariant *
parse_time_limit (const char *text, GError **error)
{
  guint64 seconds;

  if (!g_ascii_string_to_unsigned (text, 10, 1, G_MAXUINT64, &seconds, NULL)
      && !inf_quantity_parse_duration (text, &seconds, error))
    return NULL;
  return inf_job_spec_new_time_limit (seconds, error);
}

static const InfField input_fields[] = {
  { "name", INF_STRING (InfJobInput, name), .flags = INF_FIELD_NULLABLE, .key = "Name" },
  { "path", INF_STRING (InfJobInput, path), .flags = INF_FIELD_NULLABLE | INF_FIELD_PATH,
    .key = "Path" },
};

const InfRecordType inf_job_input_type
    = { "input", INF_FIELDS (InfJobInput, input_fields), .is_json_array = TRUE };

static const InfField command_fields[] = {
  { "ranks", INF_UINT32 (InfJobCommand, ranks), .min = 1, .max = INF_JOB_SPEC_MAX_RANKS,
    .key = "Ranks" },
  { "program", INF_STRING (InfJobCommand, program), .flags = INF_FIELD_PATH, .key = "Program" },
  { "args", INF_STRV (InfJobCommand, args), .key = "Arguments" },
};

const InfRecordType inf_job_command_type
    = { "additional program", INF_FIELDS (InfJobCommand, command_fields), .is_json_array = TRUE };

const char *const inf_program_kind_names[] = { "builtin", "own", "installed", NULL };

/* The first rows are set only by Infinity's own clients, so the HTTP API does not accept them. */
#define N_INTERNAL 16

static const InfField fields[] = {
  { "implied-project", INF_BOOLEAN (InfJobSpec, is_project_implied), .flags = INF_FIELD_OPTIONAL },
  { "named-files", INF_BOOLEAN (InfJobSpec, gets_named_files), .flags = INF_FIELD_OPTIONAL },
  { "strict-umask", INF_BOOLEAN (InfJobSpec, has_strict_umask), .flags = INF_FIELD_OPTIONAL },
  { "never-asks", INF_BOOLEAN (InfJobSpec, never_asks), .flags = INF_FIELD_OPTIONAL },
  { "script-variables", INF_STRV (InfJobSpec, script_variables), .max = INF_JOB_SPEC_MAX_ENV,
    .flags = INF_FIELD_OPTIONAL },
  { "cluster-nodes", INF_STRV (InfJobSpec, cluster_nodes), .max = INF_JOB_SPEC_MAX_NODES,
    .flags = INF_FIELD_OPTIONAL },
  { "script-outputs", INF_BOOLEAN (InfJobSpec, has_script_outputs), .flags = INF_FIELD_OPTIONAL },
  { "job-file", INF_STRING (InfJobSpec, job_file), .flags = UNSET },
  { "own-paths", INF_STRV (InfJobSpec, own_paths), .max = 2 * INF_JOB_SPEC_MAX_INPUTS,
    .flags = INF_FIELD_OPTIONAL },
  { "withheld-env", INF_STRV (InfJobSpec, withheld_env), .max = INF_JOB_SPEC_MAX_ENV,
    .flags = INF_FIELD_OPTIONAL },
  { "needs-stdin", INF_BOOLEAN (InfJobSpec, needs_stdin), .flags = INF_FIELD_OPTIONAL },
  { "attached", INF_BOOLEAN (InfJobSpec, is_attached), .flags = INF_FIELD_OPTIONAL },
  { "activate", INF_STRING (InfJobSpec, activate), .flags = UNSET | INF_FIELD_PATH,
    .key = "Activate" },
  { "export", INF_STRV (InfJobSpec, exported), .max = INF_JOB_SPEC_MAX_ENV,
    .flags = INF_FIELD_OPTIONAL, .key = "Export" },
  { "stdout-columns", INF_UINT32 (InfJobSpec, stdout_columns), .max = G_MAXUINT16,
    .flags = INF_FIELD_OPTIONAL },
  { "stderr-columns", INF_UINT32 (InfJobSpec, stderr_columns), .max = G_MAXUINT16,
    .flags = INF_FIELD_OPTIONAL },

  { "program", INF_STRING (InfJobSpec, program), .flags = INF_FIELD_REQUIRED | INF_FIELD_PATH,
    .key = "Program", .help = "A path, a built-in task, or a name in `PATH`" },
  { "kind", INF_ENUM (InfJobSpec, kind, inf_program_kind_names),
    INF_PRESENCE (InfJobSpec, has_kind), .initial = INF_PROGRAM_OWN, .key = "Kind",
    .help = "`installed` is a program of the hosts or the image", .default_help = "detected" },
  { "args", INF_STRV (InfJobSpec, args), .key = "Arguments",
    .help = "Arguments; up to 64 KiB with the environment" },
  { "commands", INF_LIST (InfJobSpec, commands, inf_job_command_type),
    .max = INF_JOB_SPEC_MAX_COMMANDS, .flags = INF_FIELD_OPTIONAL,
    .help = "Additional programs, each as (ranks, program, arguments)" },
  { "ranks", INF_UINT32 (InfJobSpec, ranks), .max = INF_JOB_SPEC_MAX_RANKS,
    .flags = INF_FIELD_OPTIONAL, .key = "Ranks", .option = "ranks", .short_option = 'n',
    .parse_option = parse_count, .help = "Run N processes", .default_help = "one per slot" },
  { "nodes", INF_UINT32 (InfJobSpec, nodes), INF_PRESENCE (InfJobSpec, has_nodes),
    .max = INF_JOB_SPEC_MAX_NODES, .key = "Nodes", .option = "nodes", .short_option = 'N',
    .parse_option = parse_count, .help = "Use N hosts",
    .default_help = "1, or as many as -n or --host need" },
  { "slots", INF_UINT32 (InfJobSpec, slots), INF_PRESENCE (InfJobSpec, has_slots),
    .max = INF_JOB_SPEC_MAX_SLOTS, .key = "Slots", .option = "slots", .parse_option = parse_slots,
    .help = "Lease N slots on each host", .default_help = "1, or as many as -n needs" },
  { "all-slots", INF_BOOLEAN (InfJobSpec, all_slots), .flags = INF_FIELD_OPTIONAL,
    .key = "AllSlots",
    .help = "Run a rank in every free slot of each host; excludes `slots` and `ranks`" },
  { "cpus-per-rank", INF_UINT32 (InfJobSpec, cpus_per_rank), .max = INF_JOB_SPEC_MAX_SLOTS,
    .flags = INF_FIELD_OPTIONAL, .key = "CpusPerRank", .option = "cpus-per-rank",
    .short_option = 'c', .parse_option = parse_count,
    .help = "Give each rank N slots and set OMP_NUM_THREADS", .default_help = "1" },
  /* No limit here, because --host may repeat a name for each slot. */
  { "hosts", INF_STRV (InfJobSpec, hosts), .flags = INF_FIELD_OPTIONAL, .key = "Hosts",
    .option = "host", .short_option = 'H', .placeholder = "NAME[:SLOTS],…",
    .parse_option = inf_option_parse_list, .help = "Run on these hosts, by name or id",
    .default_help = "any" },
  { "exclude", INF_STRV (InfJobSpec, excluded), .max = INF_JOB_SPEC_MAX_NODES,
    .flags = INF_FIELD_OPTIONAL, .key = "Exclude", .option = "exclude", .placeholder = "NAME,…",
    .parse_option = inf_option_parse_list, .help = "Do not run on these hosts" },
  { "inputs", INF_LIST (InfJobSpec, inputs, inf_job_input_type), .max = INF_JOB_SPEC_MAX_INPUTS,
    .option = "input", .short_option = 'i', .placeholder = "FILE[=NAME]",
    .help = "Also send a file or folder, to the same path or to NAME" },
  { "no-project", INF_BOOLEAN (InfJobSpec, no_project), .flags = INF_FIELD_OPTIONAL,
    .option = "no-project",
    .help = "Send no data but the inputs and the named files in this folder" },
  { "outputs", INF_STRV (InfJobSpec, outputs), .max = INF_JOB_SPEC_MAX_OUTPUTS, .key = "Outputs",
    .option = "retrieve", .placeholder = "PATTERN",
    .help = "Retrieve only matching output files, such as '*.txt'", .default_help = "all" },
  { "to", INF_STRING (InfJobSpec, to), .flags = UNSET | INF_FIELD_PATH, .key = "SaveTo",
    .option = "to", .placeholder = "DIR", .help = "Copy output files to DIR",
    .default_help = "the project, or the current directory" },
  { "replace", INF_BOOLEAN (InfJobSpec, replaces), .flags = INF_FIELD_OPTIONAL, .option = "force",
    .help = "Let output files overwrite files that differ, except programs and scripts" },
  { "name", INF_STRING (InfJobSpec, name), .flags = UNSET, .key = "Name", .option = "name",
    .placeholder = "NAME", .help = "Name the job and its result",
    .default_help = "based on the program's name" },
  { "time-limit-us", INF_UINT64 (InfJobSpec, time_limit_us),
    INF_PRESENCE (InfJobSpec, has_time_limit), .unit = INF_UNIT_MICROSECONDS,
    .min = G_USEC_PER_SEC / 10, .max = INF_JOB_SPEC_MAX_TIME_US,
    .initial = INF_JOB_SPEC_DEFAULT_TIME_US, .key = "TimeLimitMicroseconds", .option = "time-limit",
    .parse_option = parse_time_limit, .help = "Stop the program after this time",
    .default_help = "1 hour; for a workflow, a day or what its hosts allow" },
  { "memory-bytes", INF_UINT64 (InfJobSpec, memory_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64, .key = "MemoryBytes", .option = "memory", .short_option = 'm',
    .help = "Reserve SIZE of memory on each host, at least 16 MiB",
    .default_help = "in proportion to the slots" },
  { "memory-per-slot-bytes", INF_UINT64 (InfJobSpec, memory_per_slot_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64 / INF_JOB_SPEC_MAX_SLOTS, .flags = INF_FIELD_OPTIONAL,
    .key = "MemoryPerSlotBytes", .help = "Memory for each slot, unless `memory-bytes` is set" },
  { "gpus", INF_UINT32 (InfJobSpec, gpus), .max = INF_GPU_MAX_CARDS, .flags = INF_FIELD_OPTIONAL,
    .key = "Gpus", .help = "The number of NVIDIA cards, all on one host" },
  { "gpus-per-rank", INF_UINT32 (InfJobSpec, gpus_per_rank), .max = INF_GPU_MAX_CARDS,
    .flags = INF_FIELD_OPTIONAL, .key = "GpusPerRank",
    .help = "The cards that a job script's `srun` gives each rank" },
  { "gpu-memory-bytes", INF_UINT64 (InfJobSpec, gpu_memory_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64, .flags = INF_FIELD_OPTIONAL, .key = "GpuMemoryBytes", .option = "gpu-memory",
    .help = "Use only GPUs with at least SIZE of video memory each", .default_help = "any" },
  { "gpu-type", INF_STRING (InfJobSpec, gpu_type), .max = INF_GPU_OFFER_MODEL_MAX_BYTES,
    .flags = UNSET | INF_FIELD_SANITIZED, .key = "GpuType",
    .help = "The preferred model of GPU, such as `a100`" },
  { "max-price-ucredits", INF_UINT64 (InfJobSpec, max_price_ucredits),
    .unit = INF_UNIT_MICROCREDITS, .max = G_MAXINT64, .key = "MaxPrice", .option = "max-price",
    .help = "Use only hosts that charge at most CREDITS per second for the whole node",
    .default_help = "ten times the usual price" },
  { "wait-for-hosts", INF_BOOLEAN (InfJobSpec, wait_for_hosts), .key = "WaitForHosts",
    .help = "Queue the job even if the grid has too few suitable hosts" },
  { "retries", INF_UINT32 (InfJobSpec, retries), INF_PRESENCE (InfJobSpec, has_retries),
    .max = INF_JOB_SPEC_MAX_RETRIES, .key = "Retries", .option = "retries",
    .help = "Retry up to N times per checkpoint after a host or network failure",
    .default_help = "3, or 0 for 'run' without checkpoint files" },
  { "requeue", INF_BOOLEAN (InfJobSpec, requeue), .flags = INF_FIELD_OPTIONAL, .key = "Requeue",
    .help = "Pass all files that a stopped attempt left to the next one" },
  { "checkpoint-files", INF_STRV (InfJobSpec, checkpoint_files), .max = INF_JOB_SPEC_MAX_OUTPUTS,
    .flags = INF_FIELD_OPTIONAL, .key = "CheckpointFiles", .option = "checkpoint-files",
    .placeholder = "PATTERN",
    .help = "Pass matching files to the next attempt, such as 'restart.*'" },
  { "checkpoint-interval-us", INF_UINT64 (InfJobSpec, checkpoint_interval_us),
    .unit = INF_UNIT_MICROSECONDS, .min = G_USEC_PER_SEC, .max = INF_JOB_SPEC_MAX_TIME_US,
    .initial = INF_JOB_SPEC_DEFAULT_CHECKPOINT_INTERVAL_US, .flags = INF_FIELD_OPTIONAL,
    .key = "CheckpointIntervalMicroseconds", .option = "checkpoint-interval",
    .help = "Copy the checkpoint files off the first host this often",
    .default_help = "15 minutes" },
  { "env", INF_STRV (InfJobSpec, env), .max = INF_JOB_SPEC_MAX_ENV, .key = "Environment",
    .option = "env", .short_option = 'x', .placeholder = "NAME[=VALUE]",
    .help = "Set an environment variable", .default_help = "VALUE is its current value" },
  { "working-dir", INF_STRING (InfJobSpec, working_dir), .flags = UNSET | INF_FIELD_PATH,
    .key = "WorkingDirectory", .help = "Where the program starts",
    .default_help = "the job file's folder, or `/job`" },
  { "home-dir", INF_STRING (InfJobSpec, home_dir), .flags = UNSET, .help = "The job's `HOME`",
    .default_help = "the working directory" },
  { "software-env", INF_STRV (InfJobSpec, software_env), .max = INF_JOB_SPEC_MAX_ENV,
    .flags = INF_FIELD_OPTIONAL,
    .help = "`PATH` and the other variables from the user's environment" },
  { "tool-env", INF_STRV (InfJobSpec, tool_env), .max = INF_JOB_SPEC_MAX_ENV,
    .flags = INF_FIELD_OPTIONAL, .help = "The settings of conda and the module system" },
  { "with", INF_STRV (InfJobSpec, with), .max = MAX_WITH,
    .flags = INF_FIELD_OPTIONAL | INF_FIELD_PATH, .key = "With", .option = "with",
    .placeholder = "PACKAGE|DIR",
    .help = "Also send an installed package or a folder of software" },
  { "image", INF_STRING (InfJobSpec, image), .flags = UNSET | INF_FIELD_PATH, .key = "Image",
    .option = "image", .placeholder = "FILE",
    .help = "Run in a SIF file, an image from 'docker save', or a root file system in a tar file" },
  { "no-software", INF_BOOLEAN (InfJobSpec, no_software), .flags = INF_FIELD_OPTIONAL,
    .key = "NoSoftware", .option = "no-software",
    .help = "Use the software that is installed on the hosts, instead of sending yours" },
  { "separate-folders", INF_BOOLEAN (InfJobSpec, separate_folders),
    INF_PRESENCE (InfJobSpec, has_separate_folders), .key = "SeparateFolders",
    .option = "separate-folders", .help = "Give each host its own job folder",
    .default_help = "one shared folder" },
  /* It has no key, because someone else may have written a job file. */
  { "unencrypted", INF_BOOLEAN (InfJobSpec, is_unencrypted), .flags = INF_FIELD_OPTIONAL,
    .option = "unencrypted",
    .help
    = "Don't encrypt traffic between ranks in one subnet; others there can read and change it" },
  { "internet", INF_STRING (InfJobSpec, internet), INF_PRESENCE (InfJobSpec, has_internet),
    .flags = INF_FIELD_NULLABLE, .key = "Internet", .option = "internet",
    .placeholder = "[=DOMAINS]",
    .help = "Request internet access, to all domains or only to DOMAINS, such as "
            "'example.org,*.example.net'",
    .default_help = "no access" },
  { "batch", INF_BOOLEAN (InfJobSpec, is_script), .flags = INF_FIELD_OPTIONAL, .key = "Batch",
    .help = "Run the program once, as a job script that starts the ranks itself" },
  { "workflow", INF_BOOLEAN (InfJobSpec, is_workflow), .flags = INF_FIELD_OPTIONAL,
    .key = "Workflow", .option = "workflow",
    .help = "Run the program once; its sbatch calls use the job's slots" },
  { "output-file", INF_STRING (InfJobSpec, output_file), .flags = UNSET, .key = "OutputFile",
    .help = "The file for a job script's standard output", .default_help = "`slurm-%j.out`" },
  { "error-file", INF_STRING (InfJobSpec, error_file), .flags = UNSET, .key = "ErrorFile",
    .help = "The file for a job script's standard error", .default_help = "the output file" },
  { "exclusive", INF_BOOLEAN (InfJobSpec, is_exclusive), .flags = INF_FIELD_OPTIONAL,
    .key = "Exclusive", .help = "Lease whole hosts for a job script" },
  { "image-from-script", INF_BOOLEAN (InfJobSpec, is_image_from_script),
    .flags = INF_FIELD_OPTIONAL, .key = "ImageFromScript",
    .help = "A job script has named the image, which may need approval" },
  { "step-slots", INF_UINT32 (InfJobSpec, step_slots), .max = INF_JOB_SPEC_MAX_RANKS,
    .flags = INF_FIELD_OPTIONAL, .key = "StepSlots",
    .help = "The slots that a job script's largest `srun` or `mpirun` needs" },
  { "array", INF_STRING (InfJobSpec, array), .flags = UNSET, .key = "Array", .option = "array",
    .placeholder = "NUMBERS",
    .help = "Run a task for each number, such as 1-100, 1,5,9, 0-90:10%4 or 0.1-1.0:0.1; {} is the "
            "number" },
  { "each", INF_STRING (InfJobSpec, each), .flags = UNSET, .key = "Each", .option = "each",
    .placeholder = "PATTERN",
    .help = "Run a task for each matching file, such as 'data/*.fa'; {} is the file" },
  { "each-line", INF_STRING (InfJobSpec, each_line), .flags = UNSET | INF_FIELD_PATH,
    .key = "EachLine", .option = "each-line", .placeholder = "FILE",
    .help = "Run a task for each line of FILE; {} is the line" },
  { "max-fails", INF_UINT32 (InfJobSpec, max_fails), .max = INF_JOB_SPEC_MAX_TASKS,
    .flags = INF_FIELD_OPTIONAL, .key = "MaxFails", .option = "max-fails",
    .parse_option = parse_count, .help = "Stop an array when N tasks have failed",
    .default_help = "no limit" },
  { "after", INF_STRV (InfJobSpec, after), .max = INF_JOB_SPEC_MAX_DEPENDENCIES,
    .flags = INF_FIELD_OPTIONAL, .key = "After", .option = "after", .placeholder = "JOB",
    .help = "Start when JOB or all matches of a pattern have succeeded, with their outputs" },
  { "max-cost-ucredits", INF_UINT64 (InfJobSpec, max_cost_ucredits),
    INF_PRESENCE (InfJobSpec, has_max_cost), .unit = INF_UNIT_MICROCREDITS, .max = G_MAXINT64,
    .help = "The most that the job may cost: the `worst-case` of the plan that the user saw",
    .default_help = "that of a new plan" },
  { "no-wait", INF_BOOLEAN (InfJobSpec, no_wait), .flags = INF_FIELD_OPTIONAL, .key = "NoWait",
    .option = "no-wait", .help = "Fail if the job cannot start now, instead of waiting" },
  { "project-dir", INF_STRING (InfJobSpec, project_dir), .flags = UNSET | INF_FIELD_PATH,
    .key = "ProjectDirectory",
    .help = "A parent of the working directory that outputs are relative to" },
  { "script-dir", INF_STRING (InfJobSpec, script_dir), .flags = UNSET, .key = "ScriptDirectory",
    .help = "Where a job script starts, relative to the working directory" },
  { "signal", INF_STRING (InfJobSpec, signal), .flags = UNSET, .key = "Signal",
    .help = "A job script's signal before its time limit, such as `B:USR1@60`" },
  { "ignore-gpus", INF_BOOLEAN (InfJobSpec, ignores_gpus), .flags = INF_FIELD_OPTIONAL,
    .key = "IgnoreGpus", .help = "Ignore the requests of scripts and steps for GPUs" },
  { "umask", INF_UINT32 (InfJobSpec, umask), INF_PRESENCE (InfJobSpec, has_umask), .max = 0777,
    .flags = INF_FIELD_OPTIONAL },
  { "search-paths", INF_STRV (InfJobSpec, search_paths), .max = G_MAXINT32,
    .flags = INF_FIELD_OPTIONAL },
  { "ranks-per-node", INF_UINT32 (InfJobSpec, ranks_per_node), .max = INF_JOB_SPEC_MAX_SLOTS,
    .flags = INF_FIELD_OPTIONAL, .key = "RanksPerNode",
    .help = "A job script's `SLURM_NTASKS_PER_NODE`" },
  { "parameter-names", INF_STRV (InfJobSpec, parameter_names),
    .max = INF_PARAMETER_TEXT_MAX_PARAMETERS, .flags = INF_FIELD_OPTIONAL },
  { "rows", INF_STRV (InfJobSpec, rows), .max = INF_JOB_SPEC_MAX_ROWS,
    .flags = INF_FIELD_OPTIONAL },
  { "sweep", INF_STRV (InfJobSpec, sweep), .max = INF_PARAMETER_TEXT_MAX_PARAMETERS,
    .flags = INF_FIELD_OPTIONAL, .key = "Sweep", .option = "sweep", .placeholder = "NAME=VALUES",
    .help = "Run a task for each combination of values, such as mass=0.1-1.0:0.1; {NAME} is the "
            "value" },
  { "each-row", INF_STRING (InfJobSpec, each_row), .flags = UNSET | INF_FIELD_PATH,
    .key = "EachRow", .option = "each-row", .placeholder = "FILE",
    .help = "Run a task for each row of a CSV file; {NAME} is the cell in the column NAME" },
  { "notify", INF_BOOLEAN (InfJobSpec, notifies), .flags = INF_FIELD_OPTIONAL, .key = "Notify",
    .option = "notify", .help = "Run this node's notification command when the job ends" },
};

static gboolean
count_rows (gpointer record, GError **error)
{
  InfJobSpec *spec = record;

  spec->n_rows = g_strv_length (spec->rows);
  return TRUE;
}

const InfRecordType inf_job_spec_stored_type
    = { "stored job spec", INF_FIELDS (InfJobSpec, fields), .form = INF_RECORD_DICTIONARY,
        .max_size_bytes = 2 * INF_JOB_SPEC_MAX_SIZE_BYTES + 2 * INF_JOB_SPEC_MAX_ROWS_BYTES,
        .check = count_rows };

const InfRecordType inf_job_spec_type
    = { "job spec", INF_FIELDS (InfJobSpec, fields), .form = INF_RECORD_STRICT_DICTIONARY };

/* This type only describes and reads JSON. Allocate a spec with one of the others. */
const InfRecordType inf_job_spec_request_type
    = { "job spec", sizeof (InfJobSpec), fields + N_INTERNAL, G_N_ELEMENTS (fields) - N_INTERNAL,
        INF_RECORD_STRICT_DICTIONARY };

static const InfField limit_fields[] = {
  { "time-limit-us", INF_UINT64 (InfJobLimits, time_limit_us), .unit = INF_UNIT_MICROSECONDS,
    .max = INF_JOB_SPEC_MAX_TIME_US, .option = "time-limit", .parse_option = parse_time_limit,
    .help = "Stop the program after this time", .default_help = "unchanged" },
  { "memory-bytes", INF_UINT64 (InfJobLimits, memory_bytes), .unit = INF_UNIT_BYTES,
    .max = G_MAXINT64, .option = "memory", .short_option = 'm',
    .help = "Reserve SIZE of memory on each host", .default_help = "unchanged" },
};
const InfRecordType inf_job_limits_type
    = { "job limits", INF_FIELDS (InfJobLimits, limit_fields), INF_RECORD_STRICT_DICTIONARY };

/**
 * inf_job_spec_new:
 * @program: a name, or the absolute path of the user's executable
 *
 * Returns: (transfer full): a complete spec for one slot on one host for one hour
 */
InfJobSpec *
inf_job_spec_new (InfProgramKind kind, const char *program)
{
  InfJobSpec *spec = inf_record_new (&inf_job_spec_type);

  inf_set_string (&spec->program, g_strdup (program));
  spec->kind = kind;
  spec->has_kind = TRUE;
  spec->nodes = 1;
  spec->has_nodes = TRUE;
  spec->slots = 1;
  spec->has_slots = TRUE;
  spec->has_retries = TRUE;
  return spec;
}

/* Returns: (transfer full): a copy of the valid @spec, which the caller may change */
InfJobSpec *
inf_job_spec_copy (const InfJobSpec *spec)
{
  return inf_record_copy (&inf_job_spec_stored_type, spec);
}

const InfJobSpec *
inf_job_spec_ref (const InfJobSpec *spec)
{
  return inf_record_ref ((gpointer)spec);
}

/* @spec: (nullable) */
void
inf_job_spec_unref (const InfJobSpec *spec)
{
  inf_record_unref ((gpointer)spec);
}

/**
 * inf_job_spec_from_dictionary:
 * @dictionary: untrusted; a floating reference is consumed
 * @error: as for inf_record_update()
 *
 * Returns: (transfer full) (nullable): a spec within the limits of the table
 */
InfJobSpec *
inf_job_spec_from_dictionary (GVariant *dictionary, GError **error)
{
  g_autoptr (GVariant) owned = g_variant_ref_sink (dictionary);

  if (g_variant_get_size (owned) <= INF_JOB_SPEC_MAX_SIZE_BYTES)
    return inf_record_from_variant (&inf_job_spec_type, owned, error);
  g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE, "the job description is larger than %d bytes",
               INF_JOB_SPEC_MAX_SIZE_BYTES);
  return NULL;
}

/* Returns: (transfer floating): the `a{sv}` for the methods of Jobs1 */
GVariant *
inf_job_spec_to_dictionary (const InfJobSpec *spec)
{
  InfJobSpec without_rows = *spec;

  without_rows.rows = (char *[]){ NULL };
  return inf_record_to_variant (&inf_job_spec_type, &without_rows);
}

void
inf_job_spec_set_time_limit (InfJobSpec *spec, guint64 limit_us)
{
  spec->time_limit_us = limit_us;
  spec->has_time_limit = TRUE;
}

/* Returns: in microseconds. A workflow gets less if its hosts require that */
guint64
inf_job_spec_get_default_time_limit (const InfJobSpec *spec)
{
  return spec->is_workflow ? INF_JOB_SPEC_DEFAULT_WORKFLOW_TIME_US : INF_JOB_SPEC_DEFAULT_TIME_US;
}

/* See #InfJobInput for @name and @path. */
void
inf_job_spec_add_input (InfJobSpec *spec, const char *name, const char *path)
{
  InfJobInput *input = inf_record_new (&inf_job_input_type);

  *input = (InfJobInput){ g_strdup (name), g_strdup (path) };
  g_ptr_array_add (spec->inputs, input);
}

/* @index: 0 for the first program, and up to the number of commands for the additional ones */
const char *
inf_job_spec_get_program (const InfJobSpec *spec, guint index)
{
  return index == 0 ? spec->program
                    : ((const InfJobCommand *)spec->commands->pdata[index - 1])->program;
}

/* Returns: (transfer none): the arguments of the program at @index */
char **
inf_job_spec_get_args (const InfJobSpec *spec, guint index)
{
  return index == 0 ? spec->args : ((const InfJobCommand *)spec->commands->pdata[index - 1])->args;
}

/* Replaces each of the job's programs, in order, by what @resolve returns for it. */
gboolean
inf_job_spec_resolve_programs (InfJobSpec *spec, InfJobProgramFunc resolve, gconstpointer user_data,
                               GError **error)
{
  for (guint i = 0; i <= spec->commands->len; i++)
    {
      InfJobCommand *command = i > 0 ? spec->commands->pdata[i - 1] : NULL;
      char *program = resolve (spec, i, user_data, error);

      if (!program)
        return FALSE;
      inf_set_string (command ? &command->program : &spec->program, program);
    }
  return TRUE;
}

/* Returns how many of the job's ranks fit into @slots slots of one host. */
guint
inf_job_spec_fit_ranks (const InfJobSpec *spec, guint slots)
{
  return slots / MAX (spec->cpus_per_rank, 1);
}

/* Returns how many ranks fit on the hosts of a NAME:SLOTS list, or 0 if there is no such list. */
guint
inf_job_spec_fit_listed_ranks (const InfJobSpec *spec)
{
  guint ranks = 0, slots;

  for (char **entry = spec->hosts; *entry; entry++)
    {
      g_free (inf_host_slots_parse (*entry, &slots));
      ranks += inf_job_spec_fit_ranks (spec, slots);
    }
  return ranks;
}

/**
 * inf_job_spec_count_ranks:
 * @spec: a valid job description
 *
 * Returns: the number of processes that the job starts with, over all its programs; 0 if the job
 *   uses all free slots
 */
guint
inf_job_spec_count_ranks (const InfJobSpec *spec)
{
  guint ranks
      = spec->ranks > 0 ? spec->ranks : spec->nodes * inf_job_spec_fit_ranks (spec, spec->slots);

  for (guint i = 0; i < spec->commands->len; i++)
    ranks += ((InfJobCommand *)spec->commands->pdata[i])->ranks;
  return ranks;
}

/* Returns: the memory to lease with @slots slots of a host; 0 for the host's default share */
guint64
inf_job_spec_get_memory_bytes (const InfJobSpec *spec, guint slots)
{
  /* The default share of a whole host is all of its memory. */
  if (spec->memory_bytes > 0 || spec->is_exclusive)
    return spec->memory_bytes;
  return spec->memory_per_slot_bytes * slots;
}

gboolean
inf_job_spec_is_one_process (const InfJobSpec *spec)
{
  return inf_job_spec_count_ranks (spec) == 1 && !spec->all_slots;
}

/* Returns: whether the job runs with the hosts' own software, instead of a software environment */
gboolean
inf_job_spec_uses_host_software (const InfJobSpec *spec)
{
  return spec->no_software || (spec->kind == INF_PROGRAM_INSTALLED && !spec->image);
}

/* Returns: whether the job is retried with software that its output reports as missing */
gboolean
inf_job_spec_can_add_software (const InfJobSpec *spec)
{
  return spec->kind == INF_PROGRAM_OWN && !spec->no_software && !spec->image;
}

/* Returns: whether the job may get further paths, if the user approves them */
gboolean
inf_job_spec_may_ask (const InfJobSpec *spec)
{
  return !spec->no_project && !spec->never_asks;
}

/* Returns whether @spec describes many tasks. The specs of an array's batches do too. */
gboolean
inf_job_spec_is_array (const InfJobSpec *spec)
{
  return spec->array || spec->each || spec->each_line || inf_job_spec_has_parameters (spec);
}

/* Returns: whether @spec is an array whose tasks have named values */
gboolean
inf_job_spec_has_parameters (const InfJobSpec *spec)
{
  return spec->each_row || (spec->sweep && spec->sweep[0]);
}

/* Returns: (nullable): the file whose lines or rows are the tasks */
const char *
inf_job_spec_get_list_file (const InfJobSpec *spec)
{
  return spec->each_line ?: spec->each_row;
}
