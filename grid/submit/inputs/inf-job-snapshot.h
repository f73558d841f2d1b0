#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/inf-job-context.h"
#include "grid/lease/inf-lease.h"
#include "grid/software/inf-software.h"
#include "grid/submit/inputs/inf-input-scan.h"
#include "libinfinity/spec/inf-file-list.h"

/* The largest input file that is copied to the store at submission. Larger inputs are only
 * hashed then, and are copied once the job has hosts. */
#define INF_JOB_SNAPSHOT_MAX_COPY_BYTES ((guint64)1 << 30)
/* In place of that size: check the inputs, but leave them out of the snapshot. */
#define INF_JOB_SNAPSHOT_NO_INPUTS 0

/**
 * InfJobSnapshot:
 * @files: the contents of the job folder, except the first program
 * @programs: (element-type InfObject): the first program, then those of the spec's commands. All
 *   zero for a program that is built in, installed or part of the software
 * @program_mtime_unix_ns: the modification time of the first program, if it is the user's own
 * @program_mode: its permissions, or 0
 * @program_path: the job path of the first program, or "" if it is not in the job folder
 * @shared_paths: (array zero-terminated=1): the absolute paths at which the job folder is mounted
 * @sent_paths: (array zero-terminated=1): as in #InfResultManifest
 * @folders: (element-type InfResultFolder): the folders that the outputs return to
 * @hidden_names: (array zero-terminated=1): the hidden names in the paths of the job's folders
 * @shell_scripts: (array zero-terminated=1): the base names of the files that the job's shells read
 * @needs_copy: whether the program has failed to rename a folder of mounted inputs
 * @manifest: the encoded manifest of the job's software environment; all zero if it has none
 * @software: (nullable): the environment. A decoded snapshot has it only after
 *   inf_job_snapshot_load_software(). Only its own and generated files are copied to the store
 * @software_changes: (array zero-terminated=1): the upgrades since submission that it includes
 * @task_values: (nullable): a NUL-terminated string for each file, line or decimal of an array
 * @task_paths: (array zero-terminated=1): for each of those files, the job path of the file or
 * folder that only its task needs, or ""
 * @first_attempt: the attempt for which a retry has read the project, or 0
 * @has_complete_checkpoint: whether the job has had checkpoint files that were not half-written
 * @old_lists: (element-type InfNoticeListView): @notices as release 0.12.0 has stored them
 * @notices: all the inputs that were skipped or had changed
 * @has_lost_run: whether the files of a run that was repeated have carried over
 * @claim: (nullable): the encoded #InfFileList in which, as a standby says, the inputs of its run
 *   have differed from @files. It only serves to interpret the outputs of that run
 * @claim_lease_id: the first lease of that run
 *
 * A job's programs and inputs as they were when the project was read, with the outputs that have
 * carried over since. Every run starts from these. The contents are objects in the store.
 */
typedef struct
{
  InfFileList *files;
  GPtrArray *programs;
  gint64 program_mtime_unix_ns;
  guint program_mode;
  char *program_path;
  char **shared_paths;
  char **sent_paths;
  GPtrArray *folders;
  char **hidden_names;
  char **shell_scripts;
  gboolean needs_copy;
  InfObject manifest;
  InfSoftware *software;
  char **software_changes;
  GBytes *task_values;
  guint n_task_values; /* not encoded */
  char **task_paths;
  GPtrArray *git_stubs; /* see inf-git-stub.c */
  guint first_attempt;
  gboolean has_complete_checkpoint;
  GPtrArray *old_lists;
  GPtrArray *notices;
  gboolean has_lost_run;
  GBytes *project_files; /* the encoded @files before the first outputs were added, or NULL */
  GBytes *claim;
  guint8 claim_lease_id[INF_LEASE_ID_SIZE_BYTES];

  /*< private >*/
  GPtrArray *large_files; /* those of @files that were hashed but not copied */
  GBytes *software_fields;
  GBytes *saved_software; /* the InfObject of each copied file and of the image, for pinning */
  /* The saved form is positional, so these keep the places of fields that 0.10.0 wrote. */
  struct
  {
    char **folders;
    char **warnings;
    gint64 time;
    gboolean flag;
  } unused;
} InfJobSnapshot;

InfJobSnapshot *inf_job_snapshot_take (const InfJobSpec *spec, InfJobFindings *findings,
                                       InfInputScan *scan, const InfJobContext *context,
                                       InfStorePins *pins, guint64 max_copy_bytes, InfCopy *copy,
                                       GError **error);

gboolean inf_job_snapshot_set_software (InfJobSnapshot *snapshot, InfSoftware *software,
                                        const InfJobContext *context, InfStorePins *pins,
                                        InfCopy *copy, GError **error);
gboolean inf_job_snapshot_load_software (InfJobSnapshot *snapshot, InfStore *store, GError **error);

void inf_job_snapshot_add_notices (const InfJobSnapshot *snapshot, GPtrArray *notices);
void inf_job_snapshot_add_outputs (InfJobSnapshot *snapshot, const InfFileList *outputs);
InfFileList *inf_job_snapshot_list_claim (const InfJobSnapshot *snapshot);
bool inf_job_snapshot_apply_claim (InfJobSnapshot *snapshot, const guint8 *lease_id);
InfFileList *inf_job_snapshot_list_project (const InfJobSnapshot *snapshot);
void inf_job_snapshot_pin (const InfJobSnapshot *snapshot, InfStorePins *pins);
gboolean inf_job_snapshot_copy_large_files (const InfJobSnapshot *snapshot,
                                            const InfJobContext *context, InfStorePins *pins,
                                            InfCopy *copy, GError **error);

gboolean inf_job_snapshot_detach (InfJobSnapshot *snapshot, const char *content_dir,
                                  GError **error);

GBytes *inf_job_snapshot_encode (const InfJobSnapshot *snapshot);
InfJobSnapshot *inf_job_snapshot_decode (GBytes *bytes, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobSnapshot, inf_record_unref)
