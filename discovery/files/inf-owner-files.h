#pragma once

#include "discovery/files/inf-store.h"

#include <gio/gio.h>

/**
 * InfOwnerFiles:
 *
 * The list of named files that the node's owner has added, downloaded or shared. A listed file is
 * pinned in the object store, so that the end of a job or lease does not delete it. Job inputs and
 * outputs are not listed. Use it only from the main context.
 */
typedef struct _InfOwnerFiles InfOwnerFiles;

/**
 * InfOwnerFile:
 * @id: the hash of the file
 * @folder_names: (nullable): the paths of all files in shared folders with this content, sorted.
 *   Each starts with the name of its shared folder.
 * @is_in_folder: whether the file is listed only because a shared folder contains it
 */
typedef struct
{
  InfObjectId id;
  char *name;
  GStrv folder_names;
  guint n_folder_names;
  guint64 size_bytes;
  gint64 added_unix_us;
  gboolean is_in_folder;
} InfOwnerFile;

/**
 * InfOwnerFilesChanged:
 * @file: a file that was added, renamed or removed
 * @is_present: %FALSE if it was removed
 */
typedef void (*InfOwnerFilesChanged) (const InfOwnerFile *file, gboolean is_present,
                                      gpointer user_data);

gboolean inf_owner_file_has_path (const InfOwnerFile *file, const char *path);

GBytes *inf_owner_files_convert_list (GBytes *list, GError **error);
InfOwnerFiles *inf_owner_files_new (const char *path, InfStore *store);
void inf_owner_files_free (InfOwnerFiles *owner_files);

gboolean inf_owner_files_put (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                              gint64 added_unix_us, GError **error);
gboolean inf_owner_files_wait_saved (InfOwnerFiles *owner_files, GError **error);
gboolean inf_owner_files_remove (InfOwnerFiles *owner_files, const InfObjectId *id, GError **error);
void inf_owner_files_show (InfOwnerFiles *owner_files, const InfObjectId *id,
                           const char *const *names, gint64 added_unix_us);
void inf_owner_files_hide (InfOwnerFiles *owner_files, const InfObjectId *id);

void inf_owner_files_set_changed (InfOwnerFiles *owner_files, InfOwnerFilesChanged changed,
                                  gpointer user_data);
GPtrArray *inf_owner_files_list (InfOwnerFiles *owner_files);
GPtrArray *inf_owner_files_list_range (InfOwnerFiles *owner_files, guint offset, guint limit);
guint inf_owner_files_count (InfOwnerFiles *owner_files);
guint64 inf_owner_files_get_size_bytes (InfOwnerFiles *owner_files);
const InfOwnerFile *inf_owner_files_lookup (InfOwnerFiles *owner_files, const InfObjectId *id);
gboolean inf_owner_files_find (InfOwnerFiles *owner_files, const char *text, InfObjectId *ret_id,
                               GError **error);
