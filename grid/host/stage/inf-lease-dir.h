#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/cache/inf-cached-inputs.h"
#include "grid/lease/inf-lease-outputs.h"
#include "grid/lease/inf-lease-prepare.h"

#include <gio/gio.h>

typedef struct _InfLeaseDir InfLeaseDir;

InfLeaseDir *inf_lease_dir_new (const char *path, GError **error);
InfLeaseDir *inf_lease_dir_restore (const char *path, const InfLeasePrepare *prepare);
void inf_lease_dir_set_kept (InfLeaseDir *dir, gboolean is_kept);
void inf_lease_dir_free (InfLeaseDir *dir);

const char *inf_lease_dir_get_path (const InfLeaseDir *dir);
const char *inf_lease_dir_get_job_path (const InfLeaseDir *dir);
const char *inf_lease_dir_get_program_path (const InfLeaseDir *dir);
char *inf_lease_dir_dup_cache_path (const InfLeaseDir *dir);

GHashTable *inf_lease_dir_plan (InfLeaseDir *dir, const InfLeasePrepare *prepare,
                                InfFileList *files, GError **error);
gboolean inf_lease_dir_fill (InfLeaseDir *dir, InfStore *store, const InfLeasePrepare *prepare,
                             InfCachedInputs *inputs, InfCopy *copy, GError **error);
gboolean inf_lease_dir_collect (InfLeaseDir *dir, InfStore *store, InfStorePins *pins,
                                InfCopy *copy, InfLeaseOutputs *outputs, GError **error);
gboolean inf_lease_dir_copy (InfLeaseDir *dir, InfStore *store, InfStorePins *pins, InfCopy *copy,
                             InfFileList *outputs, GError **error);
void inf_lease_dir_note_saved (InfLeaseDir *dir, const InfFileList *outputs);
gboolean inf_lease_dir_roll_back (InfLeaseDir *dir, const InfLeasePrepare *prepare,
                                  InfCachedInputs *inputs, const InfFileList *outputs,
                                  GError **error);
InfFileList *inf_lease_dir_list (InfLeaseDir *dir, char **patterns, GError **error);
int inf_lease_dir_open_file (InfLeaseDir *dir, const char *job_path);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseDir, inf_lease_dir_free)
