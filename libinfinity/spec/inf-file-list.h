#pragma once

#include "common/inf-tree.h"
#include "libinfinity/spec/inf-job-spec.h"

#define INF_FILE_LIST_MAX_FILES 250000
#define INF_FILE_LIST_MAX_SIZE_BYTES (128 * 1024 * 1024)
#define INF_FILE_LIST_MAX_MISSING 1000

/* A larger list is not sent inside a message, but downloaded as a stored object. */
#define INF_FILE_LIST_MAX_INLINE_BYTES (128 * 1024)

/**
 * InfMissingReason:
 *
 * The reason why a file was left out of a list. The file's path is a job path, except for
 * %INF_MISSING_TEMPORARY, where it is absolute.
 */
typedef enum
{
  INF_MISSING_LINK,
  INF_MISSING_TEMPORARY,
  INF_MISSING_SPECIAL,
  INF_MISSING_UNREADABLE,
  INF_MISSING_NAME,
  INF_MISSING_DEEP,
  INF_MISSING_MANY,
  INF_N_MISSING_REASONS,
} InfMissingReason;

typedef struct
{
  char *path;
  InfMissingReason reason;
} InfMissingFile;

/**
 * InfFileList:
 * @files: the entries, by job path (see libinfinity/spec/inf-job-folder.h); encoding sorts them.
 * Directories may be implied by their contents. Links are relative, and stay inside the job folder
 * @parent_times: (element-type utf8 gint64): the modification times of non-empty directories, which
 *   are not in @files, by path. It may name directories that don't exist
 * @missing: (element-type InfMissingFile): the first %INF_FILE_LIST_MAX_MISSING entries that were
 *   left out
 * @n_missing: the total number of entries that were left out; a directory counts once
 * @removed: (element-type utf8): in a list of outputs, the paths of the staged entries that the job
 *   removed
 *
 * The input or output files of a job.
 */
typedef struct
{
  InfTree *files;
  GHashTable *parent_times;
  GPtrArray *missing;
  guint64 n_missing;
  GPtrArray *removed;

  /*< private >*/
  gatomicrefcount ref_count;
} InfFileList;

/* A list inside a message. %NULL is decoded as an empty list. */
#define INF_FILE_LIST(S, m)                                                                        \
  INF_MEMBER (S, m, inf_field_file_list, INF_IS (S, m, InfFileList *)),                            \
      .max = INF_FILE_LIST_MAX_INLINE_BYTES

extern const InfFieldType inf_field_file_list;

InfFileList *inf_file_list_new (void);
InfFileList *inf_file_list_ref (InfFileList *list);
void inf_file_list_unref (InfFileList *list);

InfTreeEntry *inf_file_list_add (InfFileList *list, const char *path, InfEntryKind kind);
void inf_file_list_add_missing (InfFileList *list, const char *path, InfMissingReason reason);
void inf_file_list_set_parent_time (InfFileList *list, const char *path, gint64 mtime_unix_ns);
void inf_file_list_copy_parent_times (InfFileList *list, const InfFileList *from, const char *path);

gboolean inf_link_target_is_safe (const char *path, const char *target);
char *inf_link_target_clean (const char *target);
char *inf_link_get_destination (const char *path, const char *target);
char *inf_link_target_to_list (const char *working_dir, const char *path, const char *target);
char *inf_link_target_from_list (const char *working_dir, const InfTreeEntry *link);

gboolean inf_file_list_fits_message (const InfFileList *list);
gboolean inf_file_list_check_stored (const InfFileList *list, const InfObject *stored,
                                     GError **error);
GBytes *inf_file_list_encode (InfFileList *list);
InfFileList *inf_file_list_decode (GBytes *bytes, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileList, inf_file_list_unref)
