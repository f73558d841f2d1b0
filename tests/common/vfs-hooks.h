#pragma once

#include <glib.h>
#include <sqlite3.h>

/* Replacements for SQLite's file operations, in all databases that InfDb opens afterward */
typedef struct
{
  int (*write) (sqlite3_file *file, const void *data, int size, sqlite3_int64 offset);
  int (*sync) (sqlite3_file *file, int flags);
  int (*truncate) (sqlite3_file *file, sqlite3_int64 size);         /* optional */
  int (*remove) (sqlite3_vfs *vfs, const char *path, int sync_dir); /* optional */
} VfsHooks;

void vfs_hooks_install (const VfsHooks *hooks);
const sqlite3_io_methods *vfs_hooks_get_real (sqlite3_file *file);
const char *vfs_hooks_get_path (sqlite3_file *file);
