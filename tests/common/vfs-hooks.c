#include "tests/common/vfs-hooks.h"

#include "common/inf-db-sync.h"

/* Stored after the real file structure, in the memory that SQLite allocates. */
typedef struct
{
  sqlite3_io_methods methods;
  const sqlite3_io_methods *real;
  const char *path;
} Extra;

static sqlite3_vfs *real_vfs;
static VfsHooks installed;

static int
open_file (sqlite3_vfs *vfs, const char *path, sqlite3_file *file, int flags, int *ret_flags)
{
  Extra *extra = (gpointer)((char *)file + real_vfs->szOsFile);
  int code = real_vfs->xOpen (real_vfs, path, file, flags, ret_flags);

  if (code != SQLITE_OK)
    return code;
  *extra = (Extra){ *file->pMethods, file->pMethods, path };
  extra->methods.xWrite = installed.write;
  extra->methods.xSync = installed.sync;
  if (installed.truncate)
    extra->methods.xTruncate = installed.truncate;
  file->pMethods = &extra->methods;
  return SQLITE_OK;
}

void
vfs_hooks_install (const VfsHooks *hooks)
{
  static sqlite3_vfs vfs;

  installed = *hooks;
  real_vfs = sqlite3_vfs_find (INF_DB_VFS);
  vfs = *real_vfs;
  vfs.szOsFile += (int)sizeof (Extra);
  vfs.xOpen = open_file;
  if (hooks->remove)
    vfs.xDelete = hooks->remove;
  sqlite3_vfs_unregister (real_vfs);
  sqlite3_vfs_register (&vfs, FALSE);
}

const sqlite3_io_methods *
vfs_hooks_get_real (sqlite3_file *file)
{
  return ((const Extra *)file->pMethods)->real;
}

const char *
vfs_hooks_get_path (sqlite3_file *file)
{
  return ((const Extra *)file->pMethods)->path;
}
