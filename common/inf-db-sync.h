#pragma once

#include "common/inf-db.h"

/* Private to InfDb: the background syncing and checkpointing of one database. */
typedef struct _InfDbSync InfDbSync;

/* SQLite's own VFS for a database that one process has to itself. It keeps other processes out, and
 * keeps the WAL index on the heap, so it needs no disk space for it and works over NFS. */
#define INF_DB_VFS "unix-excl"

int inf_db_sync_new (sqlite3 *writer, InfDbSync **ret_sync);
void inf_db_sync_free (InfDbSync *sync);
void inf_db_sync_set_full (InfDbSync *sync);
gboolean inf_db_sync_has_failed (void);
