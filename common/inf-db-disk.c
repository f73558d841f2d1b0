#include "common/inf-db-disk.h"

#include <string.h>

/* A layer under SQLite that never keeps its caller waiting for the disk:
 *
 *   SQLite ──write, truncate, sync──▶ queue ──▶ thread ──▶ disk
 *      ◀──read, through what is queued──┘          └──▶ “saved”, once it is synced
 *
 * The thread does to the files exactly what SQLite did, in the same order, for all files of the
 * process. So whatever ends the process or the machine leaves files that SQLite itself would have
 * left, had that happened a little earlier, and its journals see to the rest.
 *
 * SQLite orders syncs only where their order matters (synchronous = NORMAL). Beyond these the
 * thread syncs when somebody waits for it, once for all who wait by then.
 *
 * A write that fails, as the disk is full say, is tried again until it succeeds; meanwhile SQLite
 * is told so at each new write, and nobody is told that anything is saved. After a sync that failed
 * nothing is certain any more: the process writes nothing from then on. */

#define RETRY_US ((gint64)G_USEC_PER_SEC)
/* SQLite never writes more than 64 KiB at once, and the layer below counts on it. */
#define MAX_WRITE_BYTES (64 * 1024)
#define MAX_QUEUED_BYTES (64 * 1024 * 1024)

typedef struct
{
  sqlite3_file base;
  sqlite3_file *seen;    /* read, and locked, by who uses the database */
  sqlite3_file *written; /* by the thread */
  sqlite3_int64 size;    /* with all that is queued */
  GQueue changes;        /* of Change: those that are queued or being made */
  gboolean is_unsynced;  /* written to since its last sync */
} File;

typedef enum
{
  CHANGE_WRITE,
  CHANGE_TRUNCATE,
  CHANGE_SYNC,
  REPORT, /* no change: somebody waits for those before */
} ChangeKind;

typedef struct
{
  ChangeKind kind;
  guint64 number;
  File *file;           /* NULL: closed meanwhile, and not to be made */
  sqlite3_int64 offset; /* or the new size */
  GByteArray *data;
  int flags;

  GMainContext *context; /* NULL: a thread that waits */
  InfDbSavedFunc saved;
  gpointer user_data;
  gboolean is_saved;
  gboolean is_reported;
} Change;

static struct
{
  sqlite3_vfs *real;
  sqlite3_vfs vfs;

  GMutex lock;
  GCond has_changes;
  GCond has_progress;
  GQueue queue; /* of Change */
  gsize queued_bytes;
  guint64 last_number;
  gboolean is_unsaved; /* something was written that no report has covered */
  guint n_reporting;   /* reports that have not reached who waits */
  gboolean is_at_work; /* the thread is in the disk's hands */
  int failure;         /* of the last try; SQLITE_OK */
  gboolean is_broken;  /* a sync has failed */

  GPtrArray *unsynced; /* of File */
} disk;

static void
change_free (Change *change)
{
  if (change->data)
    g_byte_array_unref (change->data);
  if (change->context)
    g_main_context_unref (change->context);
  g_free (change);
}

/* The thread */

static int
apply_change (const Change *change)
{
  sqlite3_file *written = change->file->written;

  if (change->kind == CHANGE_WRITE)
    return written->pMethods->xWrite (written, change->data->data, (int)change->data->len,
                                      change->offset);
  if (change->kind == CHANGE_TRUNCATE)
    return written->pMethods->xTruncate (written, change->offset);
  return written->pMethods->xSync (written, change->flags);
}

static void
note_unsynced (File *file, gboolean is_unsynced)
{
  if (file->is_unsynced == is_unsynced)
    return;
  file->is_unsynced = is_unsynced;
  if (is_unsynced)
    g_ptr_array_add (disk.unsynced, file);
  else
    g_ptr_array_remove_fast (disk.unsynced, file);
}

/* With the lock held, but while the disk is at work. */
static void
make_change (Change *change)
{
  while (change->file && !disk.is_broken)
    {
      disk.is_at_work = TRUE;
      g_mutex_unlock (&disk.lock);
      int code = apply_change (change);
      g_mutex_lock (&disk.lock);
      disk.is_at_work = FALSE;
      if (code != SQLITE_OK && !disk.failure)
        g_warning ("the disk takes nothing: %s", sqlite3_errstr (code));
      disk.failure = code;
      if (code == SQLITE_OK)
        break;
      disk.is_broken = change->kind == CHANGE_SYNC;
      g_cond_broadcast (&disk.has_progress);
      if (!disk.is_broken)
        g_cond_wait_until (&disk.has_changes, &disk.lock, g_get_monotonic_time () + RETRY_US);
    }
  if (change->file)
    {
      note_unsynced (change->file, change->kind != CHANGE_SYNC);
      g_queue_remove (&change->file->changes, change);
    }
  if (change->data)
    disk.queued_bytes -= change->data->len;
  change_free (change);
  g_cond_broadcast (&disk.has_progress);
}

static gboolean
deliver (gpointer user_data)
{
  Change *report = user_data;

  g_mutex_lock (&disk.lock);
  disk.n_reporting--;
  g_mutex_unlock (&disk.lock);
  report->saved (report->is_saved, report->user_data);
  return G_SOURCE_REMOVE;
}

static void
answer_report (Change *report)
{
  report->is_saved = !disk.is_broken;
  report->is_reported = TRUE;
  if (!report->context)
    return; /* the waiting thread's own */
  g_autoptr (GSource) source = g_idle_source_new ();
  g_source_set_priority (source, G_PRIORITY_DEFAULT);
  g_source_set_callback (source, deliver, report, (GDestroyNotify)change_free);
  g_source_attach (source, report->context);
}

/* With the lock held, but while the disk is at work. */
static void
sync_and_answer (GPtrArray *reports)
{
  while (disk.unsynced->len > 0 && !disk.is_broken)
    {
      Change *sync = g_new0 (Change, 1);
      sync->kind = CHANGE_SYNC;
      sync->file = disk.unsynced->pdata[0];
      sync->flags = SQLITE_SYNC_NORMAL | SQLITE_SYNC_DATAONLY;
      g_queue_push_tail (&sync->file->changes, sync);
      make_change (sync);
    }
  for (guint i = 0; i < reports->len; i++)
    answer_report (reports->pdata[i]);
  g_ptr_array_set_size (reports, 0);
  g_cond_broadcast (&disk.has_progress);
}

static gpointer
run_thread (gpointer unused)
{
  g_autoptr (GPtrArray) reports = g_ptr_array_new ();
  guint64 until = 0; /* what was queued when the first of them was met */

  g_mutex_lock (&disk.lock);
  while (TRUE)
    {
      Change *change = g_queue_pop_head (&disk.queue);
      if (!change)
        {
          g_cond_wait (&disk.has_changes, &disk.lock);
          continue;
        }
      guint64 number = change->number;
      if (change->kind != REPORT)
        make_change (change);
      else
        {
          if (reports->len == 0)
            until = disk.last_number;
          g_ptr_array_add (reports, change);
        }
      if (reports->len > 0 && (number >= until || g_queue_is_empty (&disk.queue)))
        sync_and_answer (reports);
    }
  return NULL;
}

/* What SQLite calls */

/* With the lock held. */
static Change *
queue_change (ChangeKind kind, File *file)
{
  Change *change = g_new0 (Change, 1);

  change->kind = kind;
  change->number = ++disk.last_number;
  change->file = file;
  if (file)
    g_queue_push_tail (&file->changes, change);
  g_queue_push_tail (&disk.queue, change);
  g_cond_signal (&disk.has_changes);
  return change;
}

/* Returns: the last change, if @data can become its end */
static Change *
find_beginning (File *file, int size, sqlite3_int64 offset)
{
  Change *last = g_queue_peek_tail (&disk.queue);

  return last && last->kind == CHANGE_WRITE && last->file == file
                 && last->offset + last->data->len == offset
                 && last->data->len + (guint)size <= MAX_WRITE_BYTES
             ? last
             : NULL;
}

static int
disk_write (sqlite3_file *base, const void *data, int size, sqlite3_int64 offset)
{
  File *file = (File *)base;

  g_mutex_lock (&disk.lock);
  while (disk.queued_bytes > MAX_QUEUED_BYTES && !disk.failure)
    g_cond_wait (&disk.has_progress, &disk.lock);
  int code = disk.failure;
  if (code == SQLITE_OK)
    {
      Change *change = find_beginning (file, size, offset);
      if (!change)
        {
          change = queue_change (CHANGE_WRITE, file);
          change->offset = offset;
          change->data = g_byte_array_sized_new ((guint)size);
        }
      g_byte_array_append (change->data, data, (guint)size);
      disk.queued_bytes += (guint)size;
      disk.is_unsaved = TRUE;
      file->size = MAX (file->size, offset + size);
    }
  g_mutex_unlock (&disk.lock);
  return code == SQLITE_OK || code == SQLITE_FULL ? code : SQLITE_IOERR_WRITE;
}

static int
disk_truncate (sqlite3_file *base, sqlite3_int64 size)
{
  File *file = (File *)base;

  g_mutex_lock (&disk.lock);
  int code = disk.failure ? SQLITE_IOERR_TRUNCATE : SQLITE_OK;
  if (code == SQLITE_OK)
    {
      queue_change (CHANGE_TRUNCATE, file)->offset = size;
      disk.is_unsaved = TRUE;
      file->size = size;
    }
  g_mutex_unlock (&disk.lock);
  return code;
}

static int
disk_sync (sqlite3_file *base, int flags)
{
  g_mutex_lock (&disk.lock);
  int code = disk.failure ? SQLITE_IOERR_FSYNC : SQLITE_OK;
  if (code == SQLITE_OK)
    queue_change (CHANGE_SYNC, (File *)base)->flags = flags;
  g_mutex_unlock (&disk.lock);
  return code;
}

/* Makes of what the disk has what it will have once @change is made. */
static void
read_change (const Change *change, guint8 *data, int size, sqlite3_int64 offset)
{
  if (change->kind == CHANGE_TRUNCATE)
    {
      sqlite3_int64 kept = CLAMP (change->offset - offset, 0, size);
      memset (data + kept, 0, (gsize)(size - kept));
    }
  else if (change->kind == CHANGE_WRITE)
    {
      sqlite3_int64 from = MAX (offset, change->offset);
      sqlite3_int64 to = MIN (offset + size, change->offset + change->data->len);
      if (from < to)
        memcpy (data + (from - offset), change->data->data + (from - change->offset),
                (gsize)(to - from));
    }
}

/* The lock keeps a change from being made, and forgotten, after the disk was read. Where there is
 * none, who reads is the only one who could make one: others need not wait for the disk with it. */
static int
disk_read (sqlite3_file *base, void *data, int size, sqlite3_int64 offset)
{
  File *file = (File *)base;

  g_mutex_lock (&disk.lock);
  if (g_queue_is_empty (&file->changes))
    {
      g_mutex_unlock (&disk.lock);
      return file->seen->pMethods->xRead (file->seen, data, size, offset);
    }
  int code = file->seen->pMethods->xRead (file->seen, data, size, offset);
  if (code == SQLITE_OK || code == SQLITE_IOERR_SHORT_READ)
    {
      for (GList *l = file->changes.head; l; l = l->next)
        read_change (l->data, data, size, offset);
      code = offset + size <= file->size ? SQLITE_OK : SQLITE_IOERR_SHORT_READ;
    }
  g_mutex_unlock (&disk.lock);
  return code;
}

static int
disk_file_size (sqlite3_file *base, sqlite3_int64 *ret_size)
{
  g_mutex_lock (&disk.lock);
  *ret_size = ((File *)base)->size;
  g_mutex_unlock (&disk.lock);
  return SQLITE_OK;
}

/* With the lock held: until the disk has all of @file, or takes nothing. */
static void
wait_for_changes (File *file)
{
  while (!g_queue_is_empty (&file->changes) && (!disk.failure || disk.is_at_work))
    g_cond_wait (&disk.has_progress, &disk.lock);
}

static void
close_file (sqlite3_file *real)
{
  if (real->pMethods)
    real->pMethods->xClose (real);
  g_free (real);
}

/* What the disk did not take is lost, as nobody was told that it was saved. */
static int
disk_close (sqlite3_file *base)
{
  File *file = (File *)base;

  g_mutex_lock (&disk.lock);
  wait_for_changes (file);
  for (GList *l = file->changes.head; l; l = l->next)
    ((Change *)l->data)->file = NULL;
  g_queue_clear (&file->changes);
  gboolean is_unsynced = file->is_unsynced;
  note_unsynced (file, FALSE);
  g_mutex_unlock (&disk.lock);
  if (is_unsynced)
    file->written->pMethods->xSync (file->written, SQLITE_SYNC_NORMAL);
  close_file (file->written);
  close_file (file->seen);
  return SQLITE_OK;
}

/* Who may come next must find what was written. */
static int
disk_unlock (sqlite3_file *base, int level)
{
  File *file = (File *)base;

  g_mutex_lock (&disk.lock);
  wait_for_changes (file);
  g_mutex_unlock (&disk.lock);
  return file->seen->pMethods->xUnlock (file->seen, level);
}

static int
disk_lock (sqlite3_file *base, int level)
{
  File *file = (File *)base;

  return file->seen->pMethods->xLock (file->seen, level);
}

static int
disk_check_reserved_lock (sqlite3_file *base, int *ret_reserved)
{
  File *file = (File *)base;

  return file->seen->pMethods->xCheckReservedLock (file->seen, ret_reserved);
}

static int
disk_file_control (sqlite3_file *base, int op, void *data)
{
  File *file = (File *)base;

  /* These would change the file past the queue. */
  if (op == SQLITE_FCNTL_SIZE_HINT || op == SQLITE_FCNTL_CHUNK_SIZE)
    return SQLITE_NOTFOUND;
  return file->seen->pMethods->xFileControl (file->seen, op, data);
}

static int
disk_sector_size (sqlite3_file *base)
{
  File *file = (File *)base;

  return file->seen->pMethods->xSectorSize (file->seen);
}

static int
disk_device_characteristics (sqlite3_file *base)
{
  File *file = (File *)base;

  return file->seen->pMethods->xDeviceCharacteristics (file->seen);
}

/* Version 1 has no shared memory: a database has one user, and is locked for as long as it is
 * open. */
static const sqlite3_io_methods methods = {
  .iVersion = 1,
  .xClose = disk_close,
  .xRead = disk_read,
  .xWrite = disk_write,
  .xTruncate = disk_truncate,
  .xSync = disk_sync,
  .xFileSize = disk_file_size,
  .xLock = disk_lock,
  .xUnlock = disk_unlock,
  .xCheckReservedLock = disk_check_reserved_lock,
  .xFileControl = disk_file_control,
  .xSectorSize = disk_sector_size,
  .xDeviceCharacteristics = disk_device_characteristics,
};

static int
disk_open (sqlite3_vfs *vfs, const char *name, sqlite3_file *base, int flags, int *ret_flags)
{
  const int kept = SQLITE_OPEN_MAIN_DB | SQLITE_OPEN_MAIN_JOURNAL | SQLITE_OPEN_WAL;
  File *file = (File *)base;

  /* What SQLite needs for a moment nobody waits for. */
  if (!(flags & kept))
    return disk.real->xOpen (disk.real, name, base, flags, ret_flags);
  memset (file, 0, sizeof *file);
  file->seen = g_malloc0 ((gsize)disk.real->szOsFile);
  file->written = g_malloc0 ((gsize)disk.real->szOsFile);
  int code = disk.real->xOpen (disk.real, name, file->seen, flags, ret_flags);
  if (code == SQLITE_OK)
    code = disk.real->xOpen (disk.real, name, file->written, flags, NULL);
  if (code == SQLITE_OK)
    code = file->seen->pMethods->xFileSize (file->seen, &file->size);
  if (code == SQLITE_OK)
    {
      file->base.pMethods = &methods;
      return SQLITE_OK;
    }
  close_file (file->written);
  close_file (file->seen);
  return code;
}

/* What people call */

const char *
inf_db_disk_get_vfs_name (void)
{
  static gsize is_registered = 0;

  if (g_once_init_enter (&is_registered))
    {
      disk.real = sqlite3_vfs_find (NULL);
      disk.unsynced = g_ptr_array_new ();
      disk.vfs = *disk.real;
      disk.vfs.zName = "infinity";
      disk.vfs.szOsFile = MAX (disk.real->szOsFile, (int)sizeof (File));
      disk.vfs.xOpen = disk_open;
      sqlite3_vfs_register (&disk.vfs, 0);
      g_thread_unref (g_thread_new ("disk", run_thread, NULL));
      g_once_init_leave (&is_registered, 1);
    }
  return disk.vfs.zName;
}

/**
 * inf_db_when_saved:
 * @saved: called once, after those of earlier calls: before this returns when there is nothing to
 *   wait for, else in the thread's default main context
 * @user_data: for @saved
 *
 * Waits until the disk has all that was committed by now, in whichever file.
 */
void
inf_db_when_saved (InfDbSavedFunc saved, gpointer user_data)
{
  g_mutex_lock (&disk.lock);
  gboolean must_wait = disk.is_unsaved || disk.n_reporting > 0 || disk.is_broken;
  if (must_wait)
    {
      Change *report = queue_change (REPORT, NULL);
      report->context = g_main_context_ref_thread_default ();
      report->saved = saved;
      report->user_data = user_data;
      disk.is_unsaved = FALSE;
      disk.n_reporting++;
    }
  g_mutex_unlock (&disk.lock);
  if (!must_wait)
    saved (TRUE, user_data);
}

/**
 * inf_db_wait_saved:
 *
 * As inf_db_when_saved(), for those who have no main loop any more, and a disk that is full: it
 * does not wait for room.
 *
 * Returns: whether the disk has it
 */
gboolean
inf_db_wait_saved (void)
{
  if (!disk.real)
    return TRUE;
  g_mutex_lock (&disk.lock);
  Change *report = queue_change (REPORT, NULL);
  while (!report->is_reported && !disk.failure)
    g_cond_wait (&disk.has_progress, &disk.lock);
  gboolean is_saved = report->is_reported && report->is_saved;
  if (report->is_reported)
    change_free (report);
  g_mutex_unlock (&disk.lock);
  return is_saved;
}

/**
 * inf_db_is_stuck:
 *
 * Returns: whether the disk took nothing at the last try, being full for instance; who waits for
 *   something to be saved will wait until that has changed
 */
gboolean
inf_db_is_stuck (void)
{
  g_mutex_lock (&disk.lock);
  gboolean is_stuck = disk.failure != SQLITE_OK;
  g_mutex_unlock (&disk.lock);
  return is_stuck;
}
