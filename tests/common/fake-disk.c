#include "tests/common/fake-disk.h"

#include "tests/common/vfs-hooks.h"

FakeDisk fake_disk;

static int
fake_write (sqlite3_file *file, const void *data, int size, sqlite3_int64 offset)
{
  sqlite3_int64 file_size = 0;

  file->pMethods->xFileSize (file, &file_size);
  g_mutex_lock (&fake_disk.lock);
  gboolean is_full = fake_disk.is_full && offset + size > file_size;
  g_mutex_unlock (&fake_disk.lock);
  return is_full ? SQLITE_FULL : vfs_hooks_get_real (file)->xWrite (file, data, size, offset);
}

static int
fake_sync (sqlite3_file *file, int flags)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&fake_disk.lock);

  while (fake_disk.is_stopped)
    g_cond_wait (&fake_disk.has_changed, &fake_disk.lock);
  fake_disk.n_syncs++;
  return fake_disk.is_broken ? SQLITE_IOERR_FSYNC : SQLITE_OK;
}

/* Installs the fake disk for all databases that are opened from now on. */
void
fake_disk_install (void)
{
  vfs_hooks_install (&(VfsHooks){ .write = fake_write, .sync = fake_sync });
}

void
fake_disk_set (gboolean *flag, gboolean value)
{
  g_mutex_lock (&fake_disk.lock);
  *flag = value;
  g_cond_broadcast (&fake_disk.has_changed);
  g_mutex_unlock (&fake_disk.lock);
}
