#pragma once

#include "discovery/files/inf-store-pins.h"

/**
 * InfIndexedFile:
 * @id: its content
 * @changed_ns: the file's change time when that was hashed
 */
typedef struct
{
  InfObjectId id;
  gint64 changed_ns;
} InfIndexedFile;

/**
 * InfFolderIndex:
 * @roots: absolute paths of the folders, or single files, that the owner shares
 * @files: (element-type filename InfIndexedFile): what is in them
 * @watched: (element-type filename): the roots and all folders in them
 * @pins: (nullable): keeps the files in the store until somebody else does
 * @n_left_out: files that can't be read, or whose names can't be shown
 * @is_unfinished: whether some are still to be hashed
 *
 * What one look at the shared folders found.
 */
typedef struct
{
  GStrv roots;
  GHashTable *files;
  GPtrArray *watched;
  InfStorePins *pins;
  guint n_left_out;
  gboolean is_unfinished;
} InfFolderIndex;

InfFolderIndex *inf_folder_index_new (const char *const *roots);
InfFolderIndex *inf_folder_index_decode (GBytes *bytes, GError **error);
GBytes *inf_folder_index_encode (const InfFolderIndex *index);
void inf_folder_index_free (InfFolderIndex *index);

void inf_folder_index_scan (InfFolderIndex *index, const InfFolderIndex *before, InfStore *store,
                            const char *private_dir, InfCopy *copy);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderIndex, inf_folder_index_free)
