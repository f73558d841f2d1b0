#pragma once

#include "grid/host/stage/inf-lease-dir.h"
#include "grid/lease/inf-checkpoint.h"

/**
 * InfCheckpointScan:
 * @list: the checkpoint files that differ from the staged ones; hashed once they are copied
 * @open_paths: the set of those that are open for writing
 * @fingerprint: identifies the versions in @list
 * @newest_unix_ns: the latest modification time of the closed files
 * @is_stable: whether they stayed unchanged during the scan
 * @new_bytes: the disk space that inf_checkpoint_scan_copy() needs
 *
 * The state of a running job's checkpoint files at one moment. Writers may have to wait until a
 * file is copied or the scan is freed. All functions block. The fields are read-only.
 */
typedef struct
{
  InfFileList *list;
  GHashTable *open_paths;
  char *fingerprint;
  gint64 newest_unix_ns;
  gboolean is_stable;
  guint64 new_bytes;

  /*< private >*/
  GHashTable *entries; /* path → Entry, for each regular file */
} InfCheckpointScan;

InfCheckpointScan *inf_checkpoint_scan_new (InfLeaseDir *dir, char **patterns,
                                            const InfCheckpointScan *previous, GError **error);
gboolean inf_checkpoint_scan_copy (InfCheckpointScan *scan, InfLeaseDir *dir, InfStore *store,
                                   InfStorePins *pins, InfCopy *copy, GError **error);
void inf_checkpoint_scan_free (InfCheckpointScan *scan);

char *inf_checkpoint_fingerprint (InfFileList *list, GHashTable *skipped_paths);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCheckpointScan, inf_checkpoint_scan_free)
