#pragma once

#include "common/inf-sha256.h"
#include "common/record/inf-record.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/spec/inf-file-list.h"
#include "libinfinity/views/inf-cause.h"
#include "results/inf-result-folder.h"

#include <glib.h>

#define INF_RESULT_MANIFEST_MAX_OUTPUTS INF_FILE_LIST_MAX_FILES
#define INF_RESULT_MANIFEST_MAX_MISSING INF_FILE_LIST_MAX_MISSING

/**
 * InfResultManifestHost:
 * @slots: the number of slots that the host provided
 * @spent_ucredits: the amount paid to the host, in millionths of a credit
 * @statement: (nullable): the host's last signed list of outputs, kept as evidence
 */
typedef struct
{
  InfPeerId peer_id;
  char *name;
  guint slots;
  guint64 spent_ucredits;
  GBytes *statement;
} InfResultManifestHost;

typedef enum
{
  INF_OUTPUT_DUE,
  INF_OUTPUT_DEFERRED,
  INF_OUTPUT_EXPORTED,
} InfOutputState;

/* How an output met other versions. The merge journal has this; see inf-result-merger.c. */
typedef struct
{
  guint attempt;                      /* the last one that wrote it */
  guint run_number;                   /* likewise */
  gboolean replaces_attempt;          /* an earlier one had written a different file */
  gboolean has_failed_writer;         /* it may have the work of a task that failed */
  gboolean is_only_from_failed_tasks; /* only failed tasks wrote it */
  gboolean is_interrupted;            /* see %INF_CHANGE_INTERRUPTED */
  gboolean is_conflict; /* it is in its host's folder, because another task wrote its path */
  gboolean is_combined; /* runs or hosts that worked side by side appended to it */
  gboolean may_have_lost_update; /* see %INF_MEETING_MAY_HAVE_LOST_UPDATE */
  gboolean is_shared;            /* that is because of another run, and not of an export */
  gboolean repeats_header;       /* all its parts begin with the same line */
  InfOutputState state;
  guint note;            /* an #InfExportNote */
  InfObject exported;    /* the version in the destination; for a link, the hash of its target */
  gboolean needs_backup; /* @exported is not just an intermediate version of this attempt */
  gboolean is_routine;   /* every export with @note has had %INF_REASON_ROUTINE */
} InfResultMergeState;

/**
 * InfResultManifestOutput:
 * @entry: its path is relative to the result's folder. Of its mode, only executability is saved
 * @host: the host that produced the output and reported its hash and size
 * @task: (nullable): the value of the array task that wrote this picture, if that is known
 * @verified_ctime_ns: the ctime at which the file was known to match @entry; 0 if unknown. It is
 *   not saved, because a disk can damage a file later without changing its ctime
 */
typedef struct
{
  InfTreeEntry entry;
  InfPeerId host;
  char *task;
  gint64 verified_ctime_ns;
  InfResultMergeState merge;
  gboolean stays_in_result; /* see %INF_MEETING_KEEP_IN_RESULT */
} InfResultManifestOutput;

/**
 * InfResultManifestMissing:
 * @path: relative to the job's folder
 * @host: the host that had the file
 * @cause: why the file was not retrieved
 *
 * An output file that could not be copied back from its host.
 */
typedef struct
{
  char *path;
  InfPeerId host;
  InfCause *cause;
} InfResultManifestMissing;

/**
 * InfResultManifest:
 * @format: the version of manifest.json
 * @job_name: also the name of the result's folder
 * @attempt: the number of the attempt that ended the job
 * @state: the final state: "done", "failed" or "cancelled"
 * @reason: (nullable): why the job failed or was cancelled
 * @summary: (nullable): the summary that the program reported
 * @program: a name or path
 * @program_sha256: (nullable): in hexadecimal
 * @program_path: (nullable): the path in the job's folder, if the submitter uploaded the program
 * @start_folder: (nullable): the job path of the working directory
 * @git_head: (nullable): as in #InfJobSpec
 * @args: (array zero-terminated=1)
 * @output_patterns: (array zero-terminated=1): the requested outputs; empty for all
 * @checkpoint_patterns: (array zero-terminated=1)
 * @log_patterns: (array zero-terminated=1): match a job script's output and error files
 * @hidden_names: (array zero-terminated=1): the hidden names in the paths of the job's folders
 * @shell_scripts: (array zero-terminated=1): the base names of the files that the job's shells read
 * @sent_paths: (array zero-terminated=1): the folders that the user sent, and single inputs in
 *   other folders
 * @search_path: (array zero-terminated=1): the entries of the submitter's PATH
 * @software_changes: (array zero-terminated=1): the package upgrades since submission that it used
 * @nodes: the number of hosts
 * @slots: slots per host
 * @started_unix_us: 0 if the program never started
 * @spent_ucredits: the total of all attempts
 * @hosts: (element-type InfResultManifestHost): the host of rank 0 comes first
 * @folders: (element-type InfResultFolder): where the outputs belong
 * @inputs: the submitted versions of the files and links that the job changed, removed or copied,
 * without the program; sorted by path. See also inf_output_rule_is_submitted()
 * @removed: (array zero-terminated=1): the inputs that the job deleted or renamed
 * @outputs: (element-type InfResultManifestOutput): sorted by path
 * @missing: (element-type InfResultManifestMissing): files that could not be retrieved, up to
 *   %INF_RESULT_MANIFEST_MAX_MISSING
 * @n_missing: the total number of such files
 * @n_temporary: how many of those a job script left in temporary directories. They are not outputs
 * @n_harmless: how many of @n_missing are temporary or have no content to copy
 *
 * Describes a finished job, its output files and the hosts that produced them.
 */
typedef struct
{
  guint format;
  char *job_id;
  char *job_name;
  guint attempt;
  char *state;
  char *reason;
  char *summary;
  char *program;
  char *program_sha256;
  char *program_path;
  char *start_folder;
  char *git_head;
  char **args;
  char **output_patterns;
  char **checkpoint_patterns;
  char **log_patterns;
  char **hidden_names;
  char **shell_scripts;
  char **sent_paths;
  char **search_path;
  char **software_changes;
  guint nodes;
  guint slots;
  gint64 submitted_unix_us;
  gint64 started_unix_us;
  gint64 ended_unix_us;
  guint64 spent_ucredits;
  GPtrArray *hosts;
  GPtrArray *folders;
  InfTree *inputs;
  char **removed;
  InfTree *outputs;
  GPtrArray *missing;
  guint64 n_missing;
  guint64 n_temporary;
  guint64 n_harmless;
  gboolean is_workflow;
  gboolean has_job_file_destination; /* a job file has chosen where the outputs go */
  gboolean has_script_outputs;       /* as in #InfJobSpec, like the next two */
  gboolean has_umask;
  guint umask;

  /* The manifests of earlier releases have these keys, and an unknown key would be an error. */
  struct
  {
    char **skipped_folders;
    guint n_earlier_results;
    gboolean is_array;
  } ignored;

  /* These are not in manifest.json. */
  gboolean has_match;     /* an output pattern matches a file */
  guint creating_attempt; /* the attempt that created the destination, or 0 */
  guint n_merged_outputs; /* as in #InfJob */
} InfResultManifest;

/* The fields of manifest.json. Those of an output depend on its #InfEntryKind. */
extern const InfRecordType inf_result_manifest_type, inf_result_output_types[INF_ENTRY_LINK + 1];
extern const InfRecordType inf_result_missing_type;

InfResultManifest *inf_result_manifest_new (const char *job_id, const char *job_name,
                                            const char *state, const char *program);

guint64 inf_result_manifest_count_missing (const InfResultManifest *manifest);
bool inf_result_manifest_is_complete (const InfResultManifest *manifest);
char **inf_result_manifest_get_users_patterns (const InfResultManifest *manifest);

InfResultManifestHost *inf_result_manifest_add_host (InfResultManifest *manifest,
                                                     const InfPeerId *peer_id, const char *name);
void inf_result_manifest_add_input (InfResultManifest *manifest, const InfTreeEntry *entry);
void inf_result_manifest_remove_input (InfResultManifest *manifest, const char *path);
InfResultManifestOutput *inf_result_manifest_add_output (InfResultManifest *manifest,
                                                         const InfTreeEntry *entry,
                                                         const InfPeerId *host);
const InfResultManifestOutput *inf_result_manifest_find_output (const InfResultManifest *manifest,
                                                                const char *path);
gboolean inf_result_manifest_has_below (const InfResultManifest *manifest, const char *path);
void inf_result_manifest_add_missing (InfResultManifest *manifest, const char *path,
                                      const InfPeerId *host, InfMissingReason reason);

char *inf_result_manifest_to_json (const InfResultManifest *manifest);
InfResultManifest *inf_result_manifest_from_json (const char *text, gssize size_bytes,
                                                  GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfResultManifest, inf_record_unref)
