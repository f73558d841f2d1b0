#include "common/inf-db-sync.h"

#include <glib/gstdio.h>

/* One thread does all syncs and checkpoints of the process, so that a commit costs only a
 * write().
 *
 *   writer (synchronous = OFF) ──commit──▶ WAL ──checkpoint──▶ database
 *
 * The thread syncs the WAL when a caller waits for it. One sync serves all current waiters.
 * Killing the process loses no commits. A power failure loses at most the commits since each
 * file's last sync.
 *
 * SQLite normally reuses a fully checkpointed WAL from its start. That is safe only if the new
 * header is synced, which the writer must not wait for. An open reader therefore prevents the
 * reuse, and the thread truncates the WAL between two of the writer's transactions instead.
 *
 * After a failed sync, the kernel may have dropped the data, and a later sync would not report
 * it. All further commits therefore fail. */

#define CHECKPOINT_FRAMES 1000
/* Once the write-ahead log has this many frames (64 MB), even a writer that never pauses has to
 * wait for a checkpoint. */
#define MAX_FRAMES 16000
#define PROBE_INTERVAL_US G_TIME_SPAN_SECOND
#define PROBE_SIZE_BYTES (128 * 1024)

struct _InfDbSync
{
  sqlite3 *writer;
  sqlite3 *checkpointer;
  sqlite3 *reader;

  /* The fields below are guarded by shared.lock. */
  gboolean is_dirty;
  gboolean is_full;
  int n_frames;
  int checkpoint_at_frames;
};

typedef struct
{
  GMainContext *context; /* runs @saved; NULL for inf_db_wait_saved() */
  InfDbSavedFunc saved;
  gpointer user_data;
  gboolean is_saved;
  gboolean is_done;
} Waiter;

static struct
{
  GMutex lock; /* lock order: SQLite connection mutex, then this */
  GCond changed;
  GThread *thread;
  GList *databases;  /* of InfDbSync */
  InfDbSync *in_use; /* database the sync thread is using while unlocked */
  GQueue waiters;
  guint n_undelivered; /* callbacks that have not run yet */
  gboolean is_syncing;
  gint64 probe_at_us;
  gboolean has_failed;
} shared;

static int
sync_wal (InfDbSync *self)
{
  sqlite3_file *wal = NULL;

  sqlite3_file_control (self->checkpointer, "main", SQLITE_FCNTL_JOURNAL_POINTER, &wal);
  if (!wal || !wal->pMethods
      || wal->pMethods->xSync (wal, SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY) != SQLITE_OK)
    return SQLITE_IOERR_FSYNC;
  return SQLITE_OK;
}

static int
run_checkpoint (InfDbSync *self, int mode, int *ret_copied_frames)
{
  return sqlite3_wal_checkpoint_v2 (self->checkpointer, NULL, mode, NULL, ret_copied_frames);
}

/* Empties the write-ahead log if it is fully checkpointed or has grown too large. Call with the
 * writer's mutex held. */
static int
truncate_wal (InfDbSync *self, int copied_frames)
{
  g_mutex_lock (&shared.lock);
  gboolean is_due = self->n_frames == copied_frames || self->n_frames >= MAX_FRAMES;
  self->checkpoint_at_frames = MAX (self->checkpoint_at_frames, copied_frames + 1);
  g_mutex_unlock (&shared.lock);
  if (!is_due || sqlite3_txn_state (self->writer, NULL) != SQLITE_TXN_NONE)
    return SQLITE_BUSY;

  sqlite3_exec (self->reader, "COMMIT", NULL, NULL, NULL);
  int code = run_checkpoint (self, SQLITE_CHECKPOINT_TRUNCATE, NULL);
  if (code == SQLITE_OK)
    {
      g_mutex_lock (&shared.lock);
      self->n_frames = 0;
      self->checkpoint_at_frames = CHECKPOINT_FRAMES;
      g_mutex_unlock (&shared.lock);
    }
  return code;
}

static int
checkpoint (InfDbSync *self)
{
  int copied_frames = 0;

  /* Restart the read transaction that stops SQLite from reusing the WAL. SQLite cannot reuse it
   * between the COMMIT and the BEGIN either, because it still has frames that are not
   * checkpointed. */
  sqlite3_exec (self->reader, "COMMIT", NULL, NULL, NULL);
  int code = sqlite3_exec (self->reader, "BEGIN; PRAGMA user_version", NULL, NULL, NULL);
  if (code == SQLITE_OK)
    code = run_checkpoint (self, SQLITE_CHECKPOINT_PASSIVE, &copied_frames);
  if (code != SQLITE_OK)
    return code;
  sqlite3_mutex_enter (sqlite3_db_mutex (self->writer));
  code = truncate_wal (self, copied_frames);
  sqlite3_mutex_leave (sqlite3_db_mutex (self->writer));
  return code;
}

/* Tests whether the disk has space again by writing a file. Unlike statvfs(), this also detects
 * an exhausted quota. */
static int
probe_space (InfDbSync *self)
{
  g_autofree char *path
      = g_strconcat (sqlite3_db_filename (self->checkpointer, "main"), "-probe", NULL);
  g_autofree char *zeros = g_malloc0 (PROBE_SIZE_BYTES);
  gboolean fits = g_file_set_contents_full (path, zeros, PROBE_SIZE_BYTES, G_FILE_SET_CONTENTS_NONE,
                                            0600, NULL);

  g_unlink (path);
  return fits ? SQLITE_OK : SQLITE_FULL;
}

/* Runs @operation with shared.lock released. Call with the lock held. @self cannot be removed
 * from shared.databases meanwhile. */
static int
run_unlocked (int (*operation) (InfDbSync *), InfDbSync *self)
{
  shared.in_use = self;
  g_mutex_unlock (&shared.lock);
  int code = operation (self);
  if (code == SQLITE_IOERR_FSYNC)
    g_warning ("cannot sync '%s' to disk; no changes will be saved until infinityd is restarted",
               sqlite3_db_filename (self->checkpointer, "main"));
  g_mutex_lock (&shared.lock);
  shared.has_failed |= code == SQLITE_IOERR_FSYNC;
  shared.in_use = NULL;
  g_cond_broadcast (&shared.changed);
  return code;
}

static gboolean
deliver (gpointer user_data)
{
  Waiter *waiter = user_data;

  g_mutex_lock (&shared.lock);
  shared.n_undelivered--;
  g_mutex_unlock (&shared.lock);
  waiter->saved (waiter->is_saved, waiter->user_data);
  return G_SOURCE_REMOVE;
}

static void
waiter_free (gpointer data)
{
  Waiter *waiter = data;

  g_main_context_unref (waiter->context);
  g_free (waiter);
}

static void
sync_for_waiters (void)
{
  GQueue waiters = shared.waiters;
  Waiter *waiter;

  g_queue_init (&shared.waiters);
  shared.is_syncing = TRUE;
  for (GList *l = shared.databases; l && !shared.has_failed; l = l->next)
    {
      InfDbSync *database = l->data;
      if (!database->is_dirty)
        continue;
      database->is_dirty = FALSE;
      run_unlocked (sync_wal, database);
    }
  shared.is_syncing = FALSE;
  while ((waiter = g_queue_pop_head (&waiters)))
    {
      waiter->is_saved = !shared.has_failed;
      waiter->is_done = TRUE;
      if (!waiter->context)
        continue;
      g_autoptr (GSource) source = g_idle_source_new ();
      g_source_set_priority (source, G_PRIORITY_DEFAULT);
      g_source_set_callback (source, deliver, waiter, waiter_free);
      g_source_attach (source, waiter->context);
    }
  g_cond_broadcast (&shared.changed);
}

static gboolean
needs_checkpoint (const InfDbSync *self)
{
  return !shared.has_failed && self->n_frames >= self->checkpoint_at_frames;
}

static gboolean
is_full (const InfDbSync *self)
{
  return self->is_full;
}

static gboolean
is_dirty (const InfDbSync *self)
{
  return self->is_dirty;
}

static InfDbSync *
find_database (gboolean (*matches) (const InfDbSync *))
{
  for (GList *l = shared.databases; l; l = l->next)
    if (matches (l->data))
      return l->data;
  return NULL;
}

static gpointer
run_thread (gpointer unused)
{
  g_mutex_lock (&shared.lock);
  while (TRUE)
    {
      InfDbSync *database;

      if (!g_queue_is_empty (&shared.waiters))
        sync_for_waiters ();
      database = find_database (needs_checkpoint);
      if (database)
        {
          /* If this checkpoint fails, or the writer adds frames meanwhile, retry once the WAL
           * has grown further. */
          database->checkpoint_at_frames = database->n_frames + CHECKPOINT_FRAMES / 4;
          run_unlocked (checkpoint, database);
          continue;
        }
      database = find_database (is_full);
      if (database && g_get_monotonic_time () >= shared.probe_at_us)
        {
          if (run_unlocked (probe_space, database) == SQLITE_OK)
            database->is_full = FALSE;
          else
            shared.probe_at_us = g_get_monotonic_time () + PROBE_INTERVAL_US;
        }
      else if (g_queue_is_empty (&shared.waiters))
        g_cond_wait_until (&shared.changed, &shared.lock,
                           database ? shared.probe_at_us
                                    : g_get_monotonic_time () + G_TIME_SPAN_DAY);
    }
  return NULL;
}

/* SQLite commit hook. A nonzero result rejects the commit, which is required once a sync has
 * failed. */
static int
on_commit (void *unused)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&shared.lock);

  return shared.has_failed;
}

static int
on_committed (void *user_data, sqlite3 *writer, const char *name, int n_frames)
{
  InfDbSync *self = user_data;

  g_mutex_lock (&shared.lock);
  self->is_dirty = TRUE;
  self->n_frames = n_frames;
  if (needs_checkpoint (self))
    g_cond_broadcast (&shared.changed);
  g_mutex_unlock (&shared.lock);
  return SQLITE_OK;
}

static int
open_connection (const char *path, sqlite3 **ret_connection)
{
  int code = sqlite3_open_v2 (path, ret_connection, SQLITE_OPEN_READWRITE, INF_DB_VFS);

  if (code != SQLITE_OK)
    return code;
  sqlite3_extended_result_codes (*ret_connection, TRUE);
  sqlite3_db_config (*ret_connection, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, TRUE, NULL);
  /* The first read opens the WAL. */
  return sqlite3_exec (*ret_connection, "PRAGMA synchronous = NORMAL; PRAGMA user_version", NULL,
                       NULL, NULL);
}

/**
 * inf_db_sync_new:
 * @writer: a serialized connection in WAL mode that does not checkpoint when it is closed
 * @ret_sync: (out) (transfer full): set on success; it then owns @writer
 *
 * Returns: an SQLite result code
 */
int
inf_db_sync_new (sqlite3 *writer, InfDbSync **ret_sync)
{
  const char *path = sqlite3_db_filename (writer, "main");
  g_autofree InfDbSync *self = g_new0 (InfDbSync, 1);
  int code = open_connection (path, &self->checkpointer);

  if (code == SQLITE_OK)
    code = open_connection (path, &self->reader);
  if (code == SQLITE_OK)
    code = sqlite3_exec (writer, "PRAGMA synchronous = OFF", NULL, NULL, NULL);
  if (code != SQLITE_OK)
    {
      sqlite3_close (self->reader);
      sqlite3_close (self->checkpointer);
      return code;
    }
  self->writer = writer;
  self->checkpoint_at_frames = CHECKPOINT_FRAMES;
  /* A killed process may have left commits that were never synced. */
  self->is_dirty = TRUE;
  /* The writer can briefly find the database locked: the reader or the checkpointer takes the
   * write lock if it sees a half-updated WAL index. */
  sqlite3_busy_timeout (writer, 1000);
  sqlite3_commit_hook (writer, on_commit, NULL);
  /* Installing a WAL hook also turns off SQLite's automatic checkpoints. */
  sqlite3_wal_hook (writer, on_committed, self);

  g_mutex_lock (&shared.lock);
  shared.databases = g_list_append (shared.databases, self);
  if (!shared.thread)
    shared.thread = g_thread_new ("db-sync", run_thread, NULL);
  g_mutex_unlock (&shared.lock);
  *ret_sync = g_steal_pointer (&self);
  return SQLITE_OK;
}

/**
 * inf_db_sync_free:
 * @sync: (transfer full): its writer must have no prepared statements left
 *
 * Syncs and closes the database. Blocks. If the last checkpoint fails, the WAL is kept.
 */
void
inf_db_sync_free (InfDbSync *sync)
{
  gboolean is_saved = inf_db_wait_saved ();

  g_mutex_lock (&shared.lock);
  while (shared.in_use == sync)
    g_cond_wait (&shared.changed, &shared.lock);
  shared.databases = g_list_remove (shared.databases, sync);
  g_mutex_unlock (&shared.lock);

  sqlite3_close (sync->writer);
  sqlite3_close (sync->reader);
  sqlite3_db_config (sync->checkpointer, SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, !is_saved, NULL);
  sqlite3_close (sync->checkpointer);
  g_free (sync);
}

/* Makes inf_db_is_disk_full() return TRUE until there is space again. */
void
inf_db_sync_set_full (InfDbSync *sync)
{
  g_mutex_lock (&shared.lock);
  if (!find_database (is_full))
    shared.probe_at_us = g_get_monotonic_time () + PROBE_INTERVAL_US;
  sync->is_full = TRUE;
  g_cond_broadcast (&shared.changed);
  g_mutex_unlock (&shared.lock);
}

/**
 * inf_db_when_saved:
 * @saved: called once, after the callbacks of earlier calls: immediately if there is nothing to
 *   wait for, otherwise in the thread-default main context
 *
 * Calls @saved when everything committed so far, to any database, is synced to disk.
 */
void
inf_db_when_saved (InfDbSavedFunc saved, gpointer user_data)
{
  g_mutex_lock (&shared.lock);
  gboolean must_wait = find_database (is_dirty) || shared.is_syncing || shared.n_undelivered > 0
                       || shared.has_failed;
  if (must_wait)
    {
      Waiter *waiter = g_new0 (Waiter, 1);
      waiter->context = g_main_context_ref_thread_default ();
      waiter->saved = saved;
      waiter->user_data = user_data;
      shared.n_undelivered++;
      g_queue_push_tail (&shared.waiters, waiter);
      g_cond_broadcast (&shared.changed);
    }
  g_mutex_unlock (&shared.lock);
  if (!must_wait)
    saved (TRUE, user_data);
}

/**
 * inf_db_wait_saved:
 *
 * The blocking version of inf_db_when_saved().
 *
 * Returns: whether everything committed so far is on disk
 */
gboolean
inf_db_wait_saved (void)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&shared.lock);
  Waiter waiter = { 0 };

  if (!shared.thread)
    return TRUE;
  g_queue_push_tail (&shared.waiters, &waiter);
  g_cond_broadcast (&shared.changed);
  while (!waiter.is_done)
    g_cond_wait (&shared.changed, &shared.lock);
  return waiter.is_saved;
}

/**
 * inf_db_is_disk_full:
 *
 * Returns: whether a write failed for lack of space, and no space has become available since. This
 *   is checked once a second
 */
gboolean
inf_db_is_disk_full (void)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&shared.lock);

  return find_database (is_full) != NULL;
}
