#pragma once

#include "grid/host/stage/inf-lease-dir.h"
#include "grid/lease/inf-checkpoint.h"

/* What a lease's directory records about checkpoints, so that it survives a restart. These
 * functions block. */

gboolean inf_checkpoint_dir_save (InfLeaseDir *dir, InfStore *store,
                                  const InfCheckpointFiles *files, GError **error);
guint64 inf_checkpoint_dir_read_disk_bytes (InfLeaseDir *dir);
GBytes *inf_checkpoint_dir_load (InfLeaseDir *dir, InfStore *store, InfStorePins *pins,
                                 InfCopy *copy);

void inf_checkpoint_dir_mark_complete (InfLeaseDir *dir, const char *fingerprint);
void inf_checkpoint_dir_mark_torn (InfLeaseDir *dir);
gboolean inf_checkpoint_dir_is_complete (InfLeaseDir *dir, char **patterns);
