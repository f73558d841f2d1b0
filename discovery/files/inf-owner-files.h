#pragma once

#include "discovery/files/inf-store.h"

#include <gio/gio.h>

/**
 * InfOwnerFiles:
 *
 * What the owner of a node keeps in its store: files that they added or fetched, under their names.
 * Each is pinned until it is taken off, so that no job and no lease takes it along; what those
 * bring is not listed here. Belongs to the main context.
 */
typedef struct _InfOwnerFiles InfOwnerFiles;

/**
 * InfKeptFile:
 * @id: the file's content
 * @name: what it is called
 * @added_unix_us: when it was put here
 * @is_in_folder: whether it is here only as long as a shared folder has it
 */
typedef struct
{
  InfObjectId id;
  char *name;
  guint64 size_bytes;
  gint64 added_unix_us;
  gboolean is_in_folder;
} InfKeptFile;

/**
 * InfOwnerFilesChanged:
 * @file: one that was added, renamed or removed
 * @is_here: whether it is there now
 */
typedef void (*InfOwnerFilesChanged) (const InfKeptFile *file, gboolean is_here,
                                      gpointer user_data);

InfOwnerFiles *inf_owner_files_new (const char *path, InfStore *store);
void inf_owner_files_free (InfOwnerFiles *owner_files);

gboolean inf_owner_files_put (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                              gint64 added_unix_us, GError **error);
gboolean inf_owner_files_take (InfOwnerFiles *owner_files, const InfObjectId *id, GError **error);
void inf_owner_files_show (InfOwnerFiles *owner_files, const InfObjectId *id, const char *name,
                           gint64 added_unix_us);
void inf_owner_files_hide (InfOwnerFiles *owner_files, const InfObjectId *id);

void inf_owner_files_set_changed (InfOwnerFiles *owner_files, InfOwnerFilesChanged changed,
                                  gpointer user_data);
GPtrArray *inf_owner_files_list (InfOwnerFiles *owner_files);
const InfKeptFile *inf_owner_files_look (InfOwnerFiles *owner_files, const InfObjectId *id);
gboolean inf_owner_files_find (InfOwnerFiles *owner_files, const char *text, InfObjectId *ret_id,
                               GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfOwnerFiles, inf_owner_files_free)
