#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/job/inf-file-list.h"
#include "grid/software/inf-software.h"

/* The largest input file that is copied to the store at submission. Larger inputs are only
 * hashed then, and are copied once the job has hosts. */
#define INF_JOB_SNAPSHOT_MAX_COPY_BYTES ((guint64)1 << 30)

/**
 * InfJobSnapshot:
 * @files: the contents of /job, except the first program
 * @programs: (element-type InfJobObject): the first program, then those of the spec's commands. All
 *   zero for a built-in or installed program
 * @program_mtime_unix_ns: the modification time of the first program, if it is the user's own
 * @large_files: (element-type utf8 filename): the path in /job → the local path, for each of @files
 *   that was hashed but not copied
 * @manifest: the encoded manifest of the job's software environment; all zero if it has none
 * @software: (nullable): the environment. A decoded snapshot has it only after
 *   inf_job_snapshot_load_software(). Its files are not copied to the store
 *
 * A job's programs and inputs as they were at submission. Every attempt starts from these. The
 * contents are objects in the store.
 */
typedef struct
{
  InfFileList *files;
  GArray *programs;
  gint64 program_mtime_unix_ns;
  GHashTable *large_files;
  InfJobObject manifest;
  InfSoftware *software;

  /*< private >*/
  GVariant *software_fields;
} InfJobSnapshot;

InfJobSnapshot *inf_job_snapshot_take (const InfJobSpec *spec, InfStore *store, InfStorePins *pins,
                                       guint64 max_copy_bytes, InfCopy *copy,
                                       GPtrArray **ret_skipped, GError **error);
void inf_job_snapshot_free (InfJobSnapshot *snapshot);

gboolean inf_job_snapshot_set_software (InfJobSnapshot *snapshot, InfSoftware *software,
                                        InfStore *store, InfStorePins *pins, GError **error);
gboolean inf_job_snapshot_load_software (InfJobSnapshot *snapshot, InfStore *store, GError **error);

void inf_job_snapshot_pin (const InfJobSnapshot *snapshot, InfStorePins *pins);
gboolean inf_job_snapshot_copy_large_files (const InfJobSnapshot *snapshot, InfStore *store,
                                            InfStorePins *pins, InfCopy *copy, GError **error);

GBytes *inf_job_snapshot_encode (const InfJobSnapshot *snapshot);
InfJobSnapshot *inf_job_snapshot_decode (GBytes *bytes, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobSnapshot, inf_job_snapshot_free)
