#include "tests/common/inf-crash-vfs.h"

#include "tests/common/vfs-hooks.h"

#include <fcntl.h>
#include <signal.h>
#include <unistd.h>

/* A layer under SQLite that kills the process at its Nth write, sync, truncation or deletion, and
 * simulates a power failure: of the writes to a file since its last sync, only the first few have
 * reached the disk, and the current one may be torn. */

typedef struct
{
  const char *path; /* interned */
  sqlite3_int64 offset;
  sqlite3_int64 size_before; /* the file's */
  GBytes *before;
} Write;

static guint operations_left;
static GRand *fate;
static GPtrArray *unsynced; /* Write, oldest first */
static GMutex lock;         /* one operation at a time */

static void
write_free (gpointer data)
{
  Write *write = data;

  g_bytes_unref (write->before);
  g_free (write);
}

static void
take_back (const Write *write)
{
  int fd = open (write->path, O_WRONLY | O_CLOEXEC);
  gsize size;
  const void *data = g_bytes_get_data (write->before, &size);

  if (size > 0)
    g_assert_cmpint (pwrite (fd, data, size, write->offset), ==, size);
  g_assert_cmpint (ftruncate (fd, write->size_before), ==, 0);
  close (fd);
}

/* Each file independently loses its latest writes. They are undone newest first, which restores
 * the file's earlier content. */
static void
lose_power (void)
{
  g_autoptr (GHashTable) spared = g_hash_table_new (NULL, NULL);

  for (guint i = unsynced->len; i-- > 0;)
    {
      Write *write = g_ptr_array_index (unsynced, i);
      if (!g_hash_table_contains (spared, write->path) && g_rand_int_range (fate, 0, 3) > 0)
        take_back (write);
      else
        g_hash_table_add (spared, (gpointer)write->path);
    }
  raise (SIGKILL);
}

static gboolean
is_the_end (void)
{
  return operations_left > 0 && --operations_left == 0;
}

static void
remember (sqlite3_file *file, int size, sqlite3_int64 offset)
{
  Write *write = g_new0 (Write, 1);
  guint8 *before = g_malloc0 ((gsize)size);

  write->path = g_intern_string (vfs_hooks_get_path (file));
  write->offset = offset;
  file->pMethods->xFileSize (file, &write->size_before);
  sqlite3_int64 there = CLAMP (write->size_before - offset, 0, size);
  if (there > 0)
    file->pMethods->xRead (file, before, (int)there, offset);
  write->before = g_bytes_new_take (before, (gsize)there);
  g_ptr_array_add (unsynced, write);
}

static void
forget_writes (const char *path)
{
  for (guint i = unsynced->len; i-- > 0;)
    if (g_str_equal (((Write *)g_ptr_array_index (unsynced, i))->path, path))
      g_ptr_array_remove_index (unsynced, i);
}

static int
crash_write (sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  const sqlite3_io_methods *real = vfs_hooks_get_real (file);

  remember (file, size, offset);
  if (is_the_end ())
    {
      real->xWrite (file, data, g_rand_int_range (fate, 0, size + 1), offset);
      lose_power ();
    }
  return real->xWrite (file, data, size, offset);
}

/* Nothing is really synced, because only the process dies. The model above simulates the power
 * failure. */
static int
crash_sync (sqlite3_file *file, int flags)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  if (is_the_end ())
    lose_power ();
  forget_writes (vfs_hooks_get_path (file));
  return SQLITE_OK;
}

static int
crash_truncate (sqlite3_file *file, sqlite3_int64 size)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  if (is_the_end ())
    lose_power ();
  if (size == 0)
    forget_writes (vfs_hooks_get_path (file));
  return vfs_hooks_get_real (file)->xTruncate (file, size);
}

static int
crash_remove (sqlite3_vfs *vfs, const char *path, int sync_dir)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  if (is_the_end ())
    lose_power ();
  forget_writes (path);
  unlink (path);
  if (is_the_end ())
    lose_power ();
  return SQLITE_OK;
}

/**
 * inf_crash_vfs_install:
 * @crash_at: the operation, counted from 1, at which the process is killed; 0 for never
 * @seed: the random seed that selects the lost writes
 *
 * Installs the layer for every database that this process opens from now on.
 */
void
inf_crash_vfs_install (guint crash_at, guint32 seed)
{
  operations_left = crash_at;
  fate = g_rand_new_with_seed (seed);
  unsynced = g_ptr_array_new_with_free_func (write_free);
  vfs_hooks_install (&(VfsHooks){ crash_write, crash_sync, crash_truncate, crash_remove });
}
