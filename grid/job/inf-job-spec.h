#pragma once

#include "common/inf-sha256.h"
#include "grid/job/inf-task-catalog.h"

#include <glib-object.h>

/* The stored form of a spec: kind, program, (sha256, size), args, inputs (name, path, sha256,
 * size), outputs, name, to, nodes, slots per node, memory, time limit, maximum price, retries,
 * wait for hosts, internet, and a dictionary of rarely used options. */
#define INF_JOB_SPEC_TYPE "(ys(ayt)asa(ssayt)asssuutttubsa{sv})"

#define INF_JOB_SPEC_MAX_ARGS 256
#define INF_JOB_SPEC_MAX_ARGS_BYTES 65536 /* arguments and environment together */
#define INF_JOB_SPEC_MAX_ENV 256
#define INF_JOB_SPEC_MAX_INPUTS 1000
/* The input name that places a directory's contents in the working directory. */
#define INF_JOB_INPUT_TOP "."
#define INF_JOB_SPEC_MAX_OUTPUTS 64
#define INF_JOB_SPEC_MAX_NODES 250
#define INF_JOB_SPEC_MAX_SLOTS 1024
#define INF_JOB_SPEC_MAX_RANKS (INF_JOB_SPEC_MAX_NODES * INF_JOB_SPEC_MAX_SLOTS)
#define INF_JOB_SPEC_MAX_COMMANDS 16
#define INF_JOB_SPEC_MAX_RETRIES 10
#define INF_JOB_SPEC_MAX_TIME_US ((guint64)30 * 24 * 3600 * G_USEC_PER_SEC)
#define INF_JOB_SPEC_MAX_SIZE_BYTES (256 * 1024)
#define INF_JOB_SPEC_DEFAULT_TIME_US ((guint64)3600 * G_USEC_PER_SEC)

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
 * InfJobObject:
 *
 * A file identified by the SHA-256 of its content. All zero until the file has been hashed.
 */
typedef struct
{
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;
} InfJobObject;

/**
 * InfJobInput:
 * @name: the destination, either absolute or relative to the working directory; for a directory it
 *   may be %INF_JOB_INPUT_TOP
 * @path: the absolute path of the file or directory on the submitter
 * @object: unused, but still part of the stored format
 */
typedef struct
{
  char *name;
  char *path;
  InfJobObject object;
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

/**
 * InfJobSpec:
 * @program: the name of a built-in or installed program, or the absolute path of the user's
 *   executable
 * @object: the program's hash and size, once known; zero for %INF_PROGRAM_INSTALLED
 * @args: (array zero-terminated=1): the arguments, without argv[0]
 * @env: (array zero-terminated=1): NAME=VALUE entries added to the environment of every rank
 * @inputs: (element-type InfJobInput): files to send before the program starts
 * @outputs: (array zero-terminated=1): patterns ('*', '?') of the job paths to download;
 *   empty for all output files
 * @name: (nullable): the job name that the user chose
 * @to: (nullable): an absolute directory that receives a copy of the output files
 * @replaces: whether that copy overwrites existing files
 * @ranks: the number of processes of @program; 0 for one per slot
 * @commands: (element-type InfJobCommand): additional programs, which get the following ranks;
 *   requires @ranks
 * @nodes: the number of hosts; 0 (only if @slots is 0) for as few as can hold the ranks
 * @slots: slots per host; 0 with @all_slots, or (only with @ranks) for one per rank placed on the
 *   host
 * @all_slots: whether to lease every free slot of each host, and run one rank in each
 * @hosts: (array zero-terminated=1): the names of the allowed hosts in order of preference, or
 *   empty for any. If @slots is 0, it may instead have NAME:SLOTS for each of @nodes hosts
 * @excluded: (array zero-terminated=1): the names of hosts to avoid
 * @puts: (array zero-terminated=1): KEY=OUTPUT entries: output files to store in the DHT when the
 *   job is done
 * @checkpoint_files: (array zero-terminated=1): patterns, as for @outputs, of the files that an
 *   attempt passes to the next
 * @memory_bytes: memory per host; 0 for a share in proportion to the slots
 * @time_limit_us: the maximum running time
 * @max_price_ucredits: the maximum price per host and second; 0 for no limit
 * @retries: how many times to retry after a host or network failure
 * @wait_for_hosts: whether to queue the job, instead of failing it, when there are not enough hosts
 * @separate_folders: whether each host has its own job folder instead of a shared one
 * @internet: (nullable): the internet hosts that the job needs to reach (see
 *   common/inf-name-list.c); %NULL for none
 * @working_dir: (nullable): the submitter's absolute working directory, which is also the job's;
 *   %NULL if the client has none
 * @home_dir: (nullable): the submitter's absolute home directory, which is the job's `HOME`
 * @cpus_per_rank: the slots that each rank gets, and its thread count; 0 if the user didn't say
 * @no_software: whether the job uses the hosts' software instead of the submitter's
 * @with: (array zero-terminated=1): package names and absolute paths to add to the job's software
 * @image: (nullable): the absolute path of a container image to use as the job's root
 * @software_env: (array zero-terminated=1): NAME=VALUE entries that activate the submitter's
 *   software, such as `PATH`; @env overrides them
 * @software: (nullable): the result of inf_software_summarize(); set at submission if the job has a
 *   software environment
 * @needs_stdin: whether the job must fail if its standard input, which is not stored, is lost
 *
 * The description of a job. Once a job refers to it, only @object and @software may change.
 */
typedef struct
{
  InfProgramKind kind;
  char *program;
  InfJobObject object;
  char **args;
  char **env;
  GPtrArray *inputs;
  char **outputs;
  char *name;
  char *to;
  gboolean replaces;
  guint ranks;
  GPtrArray *commands;
  guint nodes;
  guint slots;
  gboolean all_slots;
  char **hosts;
  char **excluded;
  char **checkpoint_files;
  char **puts;
  guint64 memory_bytes;
  guint64 time_limit_us;
  guint64 max_price_ucredits;
  guint retries;
  gboolean wait_for_hosts;
  gboolean separate_folders;
  char *internet;
  char *working_dir;
  char *home_dir;
  guint cpus_per_rank;
  gboolean no_software;
  char **with;
  char *image;
  char **software_env;
  GVariant *software;
  gboolean needs_stdin;

  /*< private >*/
  gatomicrefcount ref_count;
} InfJobSpec;

InfJobSpec *inf_job_spec_new (InfProgramKind kind, const char *program);
InfJobSpec *inf_job_spec_ref (InfJobSpec *spec);
void inf_job_spec_unref (InfJobSpec *spec);

char *inf_job_spec_base_name (const InfJobSpec *spec);
const char *inf_job_spec_get_working_dir (const InfJobSpec *spec);
gboolean inf_job_spec_is_local_program (const InfJobSpec *spec, const char *program);
const char *inf_job_spec_get_program (const InfJobSpec *spec, guint index);
char *inf_job_spec_dup_sandbox_path (const InfJobSpec *spec, const char *program);
char *inf_job_spec_to_job_path (const InfJobSpec *spec, const char *text);
guint inf_job_spec_fit_ranks (const InfJobSpec *spec, guint slots);
guint inf_job_spec_fit_listed_ranks (const InfJobSpec *spec);
guint inf_job_spec_count_ranks (const InfJobSpec *spec);
gboolean inf_job_spec_is_one_process (const InfJobSpec *spec);
gboolean inf_job_spec_uses_host_software (const InfJobSpec *spec);
gboolean inf_job_spec_can_add_software (const InfJobSpec *spec);
gboolean inf_job_spec_is_checkpoint_file (const InfJobSpec *spec, const char *path);
gboolean inf_job_pattern_matches (const char *pattern, const char *path);
gboolean inf_job_spec_wants_output (const InfJobSpec *spec, const char *path);
InfJobInput *inf_job_spec_add_input (InfJobSpec *spec, const char *name, const char *path);

gboolean inf_job_spec_validate (const InfJobSpec *spec, GError **error);

GVariant *inf_job_spec_to_variant (const InfJobSpec *spec);
InfJobSpec *inf_job_spec_from_variant (GVariant *value, GError **error);
GVariant *inf_job_spec_to_dictionary (const InfJobSpec *spec);
const char *inf_job_spec_get_key_name (guint index);
const char *inf_job_spec_get_key_type (const char *name);
void inf_job_spec_write_options (const InfJobSpec *spec, GVariantDict *dict);
void inf_job_spec_read_options (InfJobSpec *spec, GVariant *dictionary);
void inf_job_spec_read_strv (GVariant *dictionary, const char *key, char ***strv);
InfJobSpec *inf_job_spec_from_dictionary (GVariant *dictionary, const InfTaskCatalog *tasks,
                                          GError **error);

InfJobInput *inf_job_input_new (const char *name, const char *path);
void inf_job_input_free (InfJobInput *input);

gboolean inf_job_object_is_known (const InfJobObject *object);

const char *inf_program_kind_to_text (InfProgramKind kind);
gboolean inf_program_kind_from_text (const char *text, InfProgramKind *ret_kind);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobSpec, inf_job_spec_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobInput, inf_job_input_free)
