#pragma once

#include "common/inf-db.h"

/* Private to InfDb. Syncs one database to disk and checkpoints its write-ahead log (WAL) in the
 * background. */
typedef struct _InfDbSync InfDbSync;

/* SQLite's VFS for single-process access. It locks out other processes and keeps the WAL index
 * on the heap, so the index needs no disk space and works over NFS. */
#define INF_DB_VFS "unix-excl"

int inf_db_sync_new (sqlite3 *writer, InfDbSync **ret_sync);
void inf_db_sync_free (InfDbSync *sync);
void inf_db_sync_set_full (InfDbSync *sync);
