#pragma once

#include "common/inf-sha256.h"
#include "grid/job/inf-task-catalog.h"

#include <glib-object.h>

/* kind, program, (sha256, size), args, inputs (name, path, sha256, size), outputs, name, to, nodes,
 * slots per node, memory, time limit, maximum price, retries, wait for hosts, internet, and by name
 * what few jobs have */
#define INF_JOB_SPEC_TYPE "(ys(ayt)asa(ssayt)asssuutttubsa{sv})"

#define INF_JOB_SPEC_MAX_ARGS 256
#define INF_JOB_SPEC_MAX_ARGS_BYTES 65536 /* the environment's among them */
#define INF_JOB_SPEC_MAX_ENV 256
#define INF_JOB_SPEC_MAX_INPUTS 1000
/* The name of a directory whose content is to lie in /job itself. */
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
 * @INF_PROGRAM_BUILTIN: a task of Infinity's own, found beside the submitter's Infinity and staged
 * @INF_PROGRAM_OWN: an executable of the submitter's, staged
 * @INF_PROGRAM_INSTALLED: a program that the hosts have installed and offer by name
 */
typedef enum
{
  INF_PROGRAM_BUILTIN,
  INF_PROGRAM_OWN,
  INF_PROGRAM_INSTALLED,
} InfProgramKind;

/**
 * InfJobObject:
 * @sha256: the object's id: the SHA-256 of its content
 *
 * A file by content. All zero until staging has put the file into the store.
 */
typedef struct
{
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;
} InfJobObject;

/**
 * InfJobInput:
 * @name: where it is to lie, relative to /job on every host; a directory also %INF_JOB_INPUT_TOP
 * @path: the file or directory on the submitter's machine, absolute
 * @object: nothing any more: it has a place in what is stored of a job
 */
typedef struct
{
  char *name;
  char *path;
  InfJobObject object;
} InfJobInput;

/**
 * InfJobCommand:
 * @ranks: how many processes, from 1
 * @program: an own executable's absolute path, or what the job's first program is
 * @args: (array zero-terminated=1): what it is given
 *
 * A further program of a job: what follows a ":" for mpirun.
 */
typedef struct
{
  guint ranks;
  char *program;
  char **args;
} InfJobCommand;

/**
 * InfJobSpec:
 * @kind: what @program names
 * @program: a built-in's or an installed program's name, or an own executable's absolute path
 * @object: the program's content, known from staging on; zero for %INF_PROGRAM_INSTALLED
 * @args: (array zero-terminated=1): what the program is given, without its own name
 * @env: (array zero-terminated=1): NAME=VALUE, what every rank gets besides the hosts' own
 * @inputs: (element-type InfJobInput): files that lie in /job before the program starts
 * @outputs: (array zero-terminated=1): patterns ('*', '?') of paths below /job to bring home;
 *   empty: all that the program made
 * @name: (nullable): the name the submitter chose for the job
 * @to: (nullable): an absolute directory that the outputs are copied to as well, once the job is
 * over
 * @replaces: whether files that are there already are replaced by them
 * @ranks: how many processes of @program; 0: one in each slot
 * @commands: (element-type InfJobCommand): further programs, whose ranks follow; only with @ranks
 * @nodes: how many hosts; 0, only without @slots: as few as have room for the ranks
 * @slots: slots per host; 0, only with @ranks: one for each rank that the host gets
 * @hosts: (array zero-terminated=1): names of the only hosts to be used, in order; empty: any.
 *   Or NAME:SLOTS for each of @nodes hosts, without @slots
 * @excluded: (array zero-terminated=1): names of hosts not to be used
 * @puts: (array zero-terminated=1): KEY=OUTPUT: what goes into the table when the job is done
 * @restart_files: (array zero-terminated=1): patterns as @outputs, of what an attempt leaves to the
 *   next
 * @memory_bytes: memory per host; 0: the slots' share of what the host lends
 * @time_limit_us: how long the program may run
 * @max_price_ucredits: the highest price per node·second taken; 0: any
 * @retries: how many further attempts follow one that a host or a link spoiled
 * @wait_for_hosts: whether the job waits in the queue when hosts are missing, or fails at once
 * @separate_folders: whether each host has a /job of its own, or all have the first one's
 * @internet: (nullable): whom on the internet it wants to reach (common/inf-name-list.c); %NULL:
 *   nobody
 * @needs_stdin: whether it must not run without the standard input that it was submitted with,
 * which is kept nowhere
 *
 * What is to be run. Plain data: filled in by whoever makes it, not changed once a job has it, but
 * for the objects that staging fills in.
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
  char **hosts;
  char **excluded;
  char **restart_files;
  char **puts;
  guint64 memory_bytes;
  guint64 time_limit_us;
  guint64 max_price_ucredits;
  guint retries;
  gboolean wait_for_hosts;
  gboolean separate_folders;
  char *internet;
  gboolean needs_stdin;

  /*< private >*/
  gatomicrefcount ref_count;
} InfJobSpec;

InfJobSpec *inf_job_spec_new (InfProgramKind kind, const char *program);
InfJobSpec *inf_job_spec_ref (InfJobSpec *spec);
void inf_job_spec_unref (InfJobSpec *spec);

char *inf_job_spec_base_name (const InfJobSpec *spec);
char *inf_job_spec_program_name (const InfJobSpec *spec);
char *inf_job_spec_find_place (const InfJobSpec *spec, const char *program);
guint inf_job_spec_count_ranks (const InfJobSpec *spec);
gboolean inf_job_spec_is_restart_file (const InfJobSpec *spec, const char *path);
gboolean inf_job_pattern_matches (const char *pattern, const char *path);
gboolean inf_job_spec_wants_output (const InfJobSpec *spec, const char *path);
InfJobInput *inf_job_spec_add_input (InfJobSpec *spec, const char *name, const char *path);

gboolean inf_job_spec_validate (const InfJobSpec *spec, GError **error);

GVariant *inf_job_spec_to_variant (const InfJobSpec *spec);
InfJobSpec *inf_job_spec_from_variant (GVariant *value, GError **error);
GVariant *inf_job_spec_to_dictionary (const InfJobSpec *spec);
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
