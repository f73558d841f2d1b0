#include "grid/cache/inf-tree-index.h"

#include "common/inf-dir.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* For each entry: the headers of its allocations, and its share of the hash table. */
#define OVERHEAD_BYTES 112

/* Immutable, and shared between the indexes of one tree. */
typedef struct
{
  InfTreeEntry entry;
  gint64 size_bytes;
  struct timespec mtime, ctime;
} Indexed;

typedef struct
{
  InfTreeIndex *index, *known;
  InfCopy *copy;
} Scan;

static void
indexed_clear (gpointer data)
{
  g_free ((char *)((Indexed *)data)->entry.path);
  g_free ((char *)((Indexed *)data)->entry.target);
}

static void
indexed_unref (gpointer data)
{
  g_atomic_rc_box_release_full (data, indexed_clear);
}

InfTreeIndex *
inf_tree_index_new (void)
{
  return g_hash_table_new_full (g_str_hash, g_str_equal, NULL, indexed_unref);
}

static void
insert (InfTreeIndex *index, const InfTreeEntry *entry, const struct stat *info)
{
  Indexed *added = g_atomic_rc_box_new (Indexed);

  *added = (Indexed){ *entry, info->st_size, info->st_mtim, info->st_ctim };
  added->entry.path = g_strdup (entry->path);
  added->entry.target = g_strdup (entry->target);
  g_hash_table_replace (index, (char *)added->entry.path, added);
}

/* Records @entry, which the caller has just written below @top_fd. */
void
inf_tree_index_add (InfTreeIndex *index, int top_fd, const InfTreeEntry *entry)
{
  struct stat info;

  if (fstatat (top_fd, entry->path + 1, &info, AT_SYMLINK_NOFOLLOW) == 0)
    insert (index, entry, &info);
}

/* Returns: about how many bytes of memory @index holds */
gsize
inf_tree_index_measure (InfTreeIndex *index)
{
  gsize size_bytes = 0;
  const InfTreeEntry *entry;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, index);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    {
      size_bytes += sizeof (Indexed) + OVERHEAD_BYTES + strlen (entry->path);
      if (entry->target)
        size_bytes += strlen (entry->target);
    }
  return size_bytes;
}

static void
index_entry (Scan *scan, int dir_fd, const char *name, const char *path, const struct stat *info)
{
  Indexed *known = scan->known ? g_hash_table_lookup (scan->known, path) : NULL;
  InfTreeEntry entry = { path, .mtime_unix_ns = inf_file_time_from_timespec (&info->st_mtim) };

  if (known && known->size_bytes == info->st_size
      && memcmp (&known->mtime, &info->st_mtim, sizeof known->mtime) == 0
      && memcmp (&known->ctime, &info->st_ctim, sizeof known->ctime) == 0)
    {
      g_hash_table_replace (scan->index, (char *)known->entry.path,
                            g_atomic_rc_box_acquire (known));
      return;
    }
  char target[PATH_MAX] = "";
  inf_autofd int fd
      = S_ISREG (info->st_mode) ? openat (dir_fd, name, O_RDONLY | O_NOFOLLOW | O_CLOEXEC) : -1;
  if (S_ISDIR (info->st_mode))
    entry.kind = INF_ENTRY_DIRECTORY;
  else if (S_ISLNK (info->st_mode) && readlinkat (dir_fd, name, target, sizeof target - 1) > 0)
    {
      entry.kind = INF_ENTRY_LINK;
      entry.target = target;
    }
  else if (fd >= 0)
    {
      entry.mode = info->st_mode & 07777;
      inf_copy_expect (scan->copy, (guint64)info->st_size);
      if (!inf_sparse_copy (fd, -1, G_MAXUINT64, scan->copy, entry.object.id.bytes,
                            &entry.object.size_bytes, NULL))
        entry.object = (InfObject){ 0 };
    }
  insert (scan->index, &entry, info);
}

static gboolean
scan_directory (Scan *scan, int parent_fd, const char *name, const char *prefix)
{
  g_autoptr (DIR) stream = inf_dir_open (parent_fd, name);
  const struct dirent *item;
  struct stat info;

  if (!stream)
    return FALSE;
  for (int fd = dirfd (stream); (item = inf_dir_read (stream));)
    {
      g_autofree char *path = g_strconcat (prefix, "/", item->d_name, NULL);
      if (fstatat (fd, item->d_name, &info, AT_SYMLINK_NOFOLLOW) != 0
          || (S_ISDIR (info.st_mode) && !scan_directory (scan, fd, item->d_name, path)))
        return FALSE;
      index_entry (scan, fd, item->d_name, path, &info);
    }
  return errno == 0 && inf_copy_advance (scan->copy, 0, NULL);
}

/**
 * inf_tree_index_scan:
 * @known: (nullable): an earlier index. Its hashes are reused for files with the same size and
 * times
 * @copy: (nullable): receives the progress of hashing
 *
 * Returns: (transfer full) (nullable): the index of @dir, unless a directory is unreadable or @copy
 *   was cancelled
 */
InfTreeIndex *
inf_tree_index_scan (const char *dir, InfTreeIndex *known, InfCopy *copy)
{
  g_autoptr (GHashTable) index = inf_tree_index_new ();

  return scan_directory (&(Scan){ index, known, copy }, AT_FDCWD, dir, "")
             ? g_steal_pointer (&index)
             : NULL;
}
