#pragma once

#include "common/inf-sha256.h"
#include "discovery/identity/inf-peer-id.h"
#include "grid/job/inf-file-list.h"

#include <glib.h>

#define INF_MANIFEST_MAX_OUTPUTS INF_FILE_LIST_MAX_FILES
#define INF_MANIFEST_MAX_MISSING INF_FILE_LIST_MAX_MISSING

/**
 * InfManifestHost:
 * @peer_id: who it is
 * @slots: slots it gave
 * @spent_ucredits: what it was paid
 * @statement: (nullable): the signed list of outputs as the host sent it, kept as evidence
 */
typedef struct
{
  InfPeerId peer_id;
  char *name;
  guint slots;
  guint64 spent_ucredits;
  GBytes *statement;
} InfManifestHost;

/**
 * InfManifestInput:
 * @path: relative to the job's folder
 * @sha256: the content that was submitted
 *
 * A regular file that was in the job's folder before the first attempt started.
 */
typedef struct
{
  char *path;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;
} InfManifestInput;

/**
 * InfManifestOutput:
 * @path: relative to the result's folder
 * @host: the peer that made it and stated hash and size
 * @kind: what it is
 * @sha256: what a file must hash to
 * @is_executable: whether a file is a program
 * @target: (nullable): where a link leads
 * @mtime_unix_ns: its modification time on the host, 0 to %INF_FILE_TIME_MAX_UNIX_NS
 */
typedef struct
{
  char *path;
  InfPeerId host;
  InfListedKind kind;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;
  gboolean is_executable;
  char *target;
  gint64 mtime_unix_ns;
} InfManifestOutput;

/**
 * InfManifestMissing:
 * @path: relative to the job's folder
 * @host: the peer that had it
 * @reason: why it did not come, for people
 */
typedef struct
{
  char *path;
  InfPeerId host;
  char *reason;
} InfManifestMissing;

/**
 * InfManifest:
 * @job_id: the job's id as text
 * @job_name: its name, which is the folder's
 * @state: its final state as text: "done", "failed", "cancelled"
 * @reason: (nullable): why, when it is not done
 * @summary: (nullable): the program's own summary
 * @program: name or path
 * @program_sha256: (nullable): its content in hex
 * @program_path: (nullable): its path in the job's folder; %NULL unless it is the submitter's own
 * @args: (array zero-terminated=1): its arguments
 * @output_patterns: (array zero-terminated=1): the outputs that were requested; empty for all
 * @nodes: hosts it ran on
 * @slots: slots on each
 * @submitted_unix_us: when it was submitted
 * @started_unix_us: when the program began to run; 0: never
 * @ended_unix_us: when it ended
 * @spent_ucredits: over all attempts
 * @hosts: (element-type InfManifestHost): rank 0's first
 * @inputs: (element-type InfManifestInput): sorted by path; without the program
 * @outputs: (element-type InfManifestOutput): sorted by path
 * @missing: (element-type InfManifestMissing): the first of what the job left and nobody could
 * bring here
 * @n_missing: how much that is in all
 *
 * What a job left behind, and who says so.
 */
typedef struct
{
  char *job_id;
  char *job_name;
  char *state;
  char *reason;
  char *summary;
  char *program;
  char *program_sha256;
  char *program_path;
  char **args;
  char **output_patterns;
  guint nodes;
  guint slots;
  gint64 submitted_unix_us;
  gint64 started_unix_us;
  gint64 ended_unix_us;
  guint64 spent_ucredits;
  GPtrArray *hosts;
  GPtrArray *inputs;
  GPtrArray *outputs;
  GPtrArray *missing;
  guint64 n_missing;
} InfManifest;

InfManifest *inf_manifest_new (void);
void inf_manifest_free (InfManifest *manifest);

InfManifestHost *inf_manifest_add_host (InfManifest *manifest, const InfPeerId *peer_id,
                                        const char *name);
void inf_manifest_add_input (InfManifest *manifest, const char *path, const guint8 sha256[32],
                             guint64 size_bytes);
const InfManifestInput *inf_manifest_find_input (const InfManifest *manifest, const char *path);
InfManifestOutput *inf_manifest_add_output (InfManifest *manifest, const char *path,
                                            const InfPeerId *host, const guint8 sha256[32],
                                            guint64 size_bytes);
const InfManifestOutput *inf_manifest_find_output (const InfManifest *manifest, const char *path);
gboolean inf_manifest_has_below (const InfManifest *manifest, const char *path);
void inf_manifest_add_missing (InfManifest *manifest, const char *path, const InfPeerId *host,
                               const char *reason);

char *inf_manifest_to_json (const InfManifest *manifest);
InfManifest *inf_manifest_from_json (const char *text, gssize size_bytes, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfManifest, inf_manifest_free)
