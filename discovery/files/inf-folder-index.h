#pragma once

#include "discovery/files/inf-store-pins.h"

/**
 * InfIndexedFile:
 * @id: the hash of the file
 * @changed_ns: the file's ctime when it was hashed
 * @path: in the file system's encoding
 */
typedef struct
{
  InfObjectId id;
  gint64 changed_ns;
  const char *path;
} InfIndexedFile;

/**
 * InfFolderIndex:
 * @roots: absolute paths of the shared folders and single files
 * @files: (element-type filename InfIndexedFile): the files under the roots
 * @watched: (element-type filename): the paths to monitor: the roots and their subfolders
 * @pins: (nullable): keeps the files from being removed from the store until the caller has pinned
 *   them itself
 * @n_skipped: the number of files that are unreadable, have an unsafe name or exceed the limit of
 *   100,000 files
 * @is_unfinished: whether some files still need hashing
 *
 * The result of one scan of the shared folders.
 */
typedef struct
{
  GStrv roots;
  GHashTable *files;
  GPtrArray *watched;
  InfStorePins *pins;
  guint n_skipped;
  gboolean is_unfinished;
} InfFolderIndex;

InfFolderIndex *inf_folder_index_new (const char *const *roots);
InfFolderIndex *inf_folder_index_decode (GBytes *bytes, GError **error);
GBytes *inf_folder_index_encode (const InfFolderIndex *index);
void inf_folder_index_free (InfFolderIndex *index);

void inf_folder_index_scan (InfFolderIndex *index, const InfFolderIndex *before, InfStore *store,
                            const char *private_dir, InfCopy *copy);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFolderIndex, inf_folder_index_free)
