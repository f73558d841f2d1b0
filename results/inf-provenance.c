#include "results/inf-provenance.h"

#include "common/inf-db.h"
#include "common/inf-fd.h"
#include "results/inf-result-file.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

struct _InfProvenance
{
  GMutex lock;
  InfDb *db;
};

/* These tables have real paths, and the hashes of what was there:
 *
 *   delivered  the last file or folder that an export wrote; no hash until a folder exists
 *   created    the last version of a file that a job created, and that only jobs have changed;
 *              or a link that an export enabled
 *   appended   each version that consists only of what jobs appended
 *
 * `appends` has each job that has extended a file in place, and the file's size when the next
 * export began to extend it. */
static const char tables[]
    = "CREATE TABLE delivered (path TEXT PRIMARY KEY, hash BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE created (path TEXT PRIMARY KEY, hash BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE appended (path TEXT, hash BLOB, PRIMARY KEY (path, hash)) WITHOUT ROWID;"
      "CREATE TABLE appends (path TEXT, job TEXT, end_bytes INTEGER, PRIMARY KEY (path, job))"
      " WITHOUT ROWID;";

static const InfDbMigration migrations[] = {
  { "DROP TABLE outputs; DROP TABLE complete; DROP TABLE lists; DROP TABLE software;"
    "DROP TABLE scratch;"
    "CREATE TABLE replaced (hash BLOB PRIMARY KEY) WITHOUT ROWID;"
    "CREATE TABLE links (target TEXT PRIMARY KEY) WITHOUT ROWID;" },
  { "DROP TABLE replaced; DROP TABLE links;" },
  { "CREATE TABLE appends (path TEXT, job TEXT, end_bytes INTEGER, PRIMARY KEY (path, job))"
    " WITHOUT ROWID;" },
  { NULL },
};

const InfDbSchema inf_provenance_schema = { .label = "record of job outputs",
                                            .application_id = 0x496e6650 /* "InfP" */,
                                            .sql = tables,
                                            .migrations = migrations };

/* Returns: (transfer full) (nullable): the record in the file @path; see inf_db_open() */
InfProvenance *
inf_provenance_open (const char *path, GError **error)
{
  g_autoptr (InfProvenance) self = g_atomic_rc_box_new0 (InfProvenance);

  g_mutex_init (&self->lock);
  self->db = inf_db_open (path, &inf_provenance_schema, error);
  if (!self->db)
    return NULL;
  return g_steal_pointer (&self);
}

InfProvenance *
inf_provenance_ref (InfProvenance *self)
{
  return self ? g_atomic_rc_box_acquire (self) : NULL;
}

static void
clear (gpointer data)
{
  InfProvenance *self = data;

  inf_db_close (self->db);
  g_mutex_clear (&self->lock);
}

void
inf_provenance_unref (InfProvenance *self)
{
  if (self)
    g_atomic_rc_box_release_full (self, clear);
}

/* Hashes a file's content, or what distinguishes a folder from a later one at the same path. */
static gboolean
identify (const char *path, InfObject *ret_object)
{
  inf_autofd int fd = open (path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  struct statx info;

  if (fd < 0 || statx (fd, "", AT_EMPTY_PATH, STATX_TYPE | STATX_INO | STATX_BTIME, &info) != 0)
    return FALSE;
  if (S_ISREG (info.stx_mode))
    return inf_result_file_hash (fd, ret_object, NULL);
  if (!S_ISDIR (info.stx_mode))
    return FALSE;

  guint64 identity[] = { info.stx_ino, (guint64)info.stx_btime.tv_sec, info.stx_btime.tv_nsec };
  inf_sha256_of_data (identity, sizeof identity, ret_object->id.bytes);
  return TRUE;
}

static gboolean
insert_entry (InfProvenance *self, const char *directory, const InfTreeEntry *entry, GError **error)
{
  g_autofree char *path = g_build_filename (directory, entry->path, NULL);
  InfObject object = entry->object;

  if (entry->kind == INF_ENTRY_DIRECTORY && !identify (path, &object))
    object = (InfObject){ 0 };
  return inf_db_execute (self->db, error, "REPLACE INTO delivered VALUES (?, ?)",
                         INF_DB_TEXT (path), INF_DB_ID (object.id));
}

static gboolean
insert_delivered (InfProvenance *self, const char *directory, const InfTree *entries,
                  GError **error)
{
  for (guint i = 0; i < entries->len; i++)
    if (!insert_entry (self, directory, entries->pdata[i], error))
      return FALSE;
  return TRUE;
}

static gboolean
insert_created (InfProvenance *self, const char *directory, const InfTree *files, GError **error)
{
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      g_autofree char *path = g_build_filename (directory, file->path, NULL);

      if (!inf_db_execute (self->db, error, "REPLACE INTO created VALUES (?, ?)",
                           INF_DB_TEXT (path), INF_DB_ID (file->object.id)))
        return FALSE;
    }
  return TRUE;
}

/* Records @entries: the files and new folders that an export has written in the real path
 * @directory. @created (nullable) is for inf_provenance_is_created(). Record a folder both before
 * and after creating it, because the node may be killed in between. */
gboolean
inf_provenance_add_delivered (InfProvenance *self, const char *directory, const InfTree *entries,
                              const InfTree *created, GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  gboolean ok = inf_db_begin (self->db, error);
  if (ok)
    ok = insert_delivered (self, directory, entries, error);
  if (ok && created)
    ok = insert_created (self, directory, created, error);
  return inf_db_end (self->db, ok, error);
}

static gboolean
find_delivered (InfProvenance *self, const char *path, InfObjectId *ret_id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL, "SELECT hash FROM delivered WHERE path = ?", INF_DB_TEXT (path));

  return inf_db_next (&query, INF_DB_INTO_ID (*ret_id));
}

/* Returns: whether an export wrote what @path resolves to, even if it has changed since */
gboolean
inf_provenance_was_delivered (InfProvenance *self, const char *path)
{
  InfObjectId delivered;

  if (!self)
    return FALSE;
  g_autofree char *real = realpath (path, NULL);
  return real && find_delivered (self, real, &delivered);
}

/* Completes the record of a folder whose export was killed, so that it matches no later one. */
static gboolean
adopt_folder (InfProvenance *self, const char *path)
{
  const InfTreeEntry folder = { .path = path, .kind = INF_ENTRY_DIRECTORY };

  if (!g_file_test (path, G_FILE_TEST_IS_DIR))
    return FALSE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  return insert_entry (self, "/", &folder, NULL);
}

/* Returns: whether @path resolves to a folder that an export created, or to a file that an export
 *   wrote there and that is unchanged; %FALSE after an error */
gboolean
inf_provenance_is_delivered (InfProvenance *self, const char *path)
{
  InfObjectId delivered;
  InfObject found;

  if (!self)
    return FALSE;
  g_autofree char *real = realpath (path, NULL);
  if (!real || !find_delivered (self, real, &delivered) || !identify (real, &found))
    return FALSE;
  if (!inf_object_is_known (&(InfObject){ .id = delivered }))
    return adopt_folder (self, real);
  return inf_object_id_equal (&found.id, &delivered);
}

/* @content: (nullable): that of the real path @path, if it is known
 * Returns: whether a job created the file, and only jobs have changed it */
gboolean
inf_provenance_is_created (InfProvenance *self, const char *path, const InfObject *content)
{
  InfObject found;

  if (!self)
    return FALSE;
  if (!content)
    {
      if (!identify (path, &found))
        return FALSE;
      content = &found;
    }
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL, "SELECT 1 FROM created WHERE path = ? AND hash = ?",
                      INF_DB_TEXT (path), INF_DB_ID (content->id));
  return inf_db_next (&query);
}

/* The prefix keeps a file that has @target as its content from being taken for the link. */
static InfObject
identify_link (const char *target)
{
  g_autoptr (GString) text = g_string_new ("link");
  InfObject object = { 0 };

  g_string_append_c (text, '\0');
  g_string_append (text, target);
  inf_sha256_of_data (text->str, text->len, object.id.bytes);
  return object;
}

/* Records that an export is about to enable a link to @target at @path, whose parent is real. */
gboolean
inf_provenance_add_enabled_link (InfProvenance *self, const char *path, const char *target,
                                 GError **error)
{
  InfObject link = identify_link (target);

  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  return inf_db_execute (self->db, error, "REPLACE INTO created VALUES (?, ?)", INF_DB_TEXT (path),
                         INF_DB_ID (link.id));
}

/* Returns: whether @path is a link that an export enabled, and that still has that target */
gboolean
inf_provenance_is_enabled_link (InfProvenance *self, const char *path)
{
  g_autofree char *target = g_file_read_link (path, NULL);

  if (!target)
    return FALSE;
  InfObject link = identify_link (target);
  return inf_provenance_is_created (self, path, &link);
}

/* Records that all of @content was appended by jobs to @path, which has no symbolic links. Earlier
 * versions stay recorded, because the export may yet fail. */
gboolean
inf_provenance_add_appended (InfProvenance *self, const char *path, const InfObject *content,
                             GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  return inf_db_execute (self->db, error, "INSERT OR IGNORE INTO appended VALUES (?, ?)",
                         INF_DB_TEXT (path), INF_DB_ID (content->id));
}

/* Records that an export of @job is about to extend the real path @path, which has @size_bytes. */
gboolean
inf_provenance_begin_append (InfProvenance *self, const char *path, const char *job,
                             guint64 size_bytes, GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  if (!inf_db_execute (self->db, error,
                       "UPDATE appends SET end_bytes = ? WHERE path = ? AND end_bytes IS NULL",
                       INF_DB_UINT (size_bytes), INF_DB_TEXT (path)))
    return FALSE;
  return inf_db_execute (self->db, error, "REPLACE INTO appends VALUES (?, ?, NULL)",
                         INF_DB_TEXT (path), INF_DB_TEXT (job));
}

/* Returns: the offset in @path from which no line can be from the last export of @job, because
 *   another job's export began there; or %G_MAXINT64 */
guint64
inf_provenance_get_append_end (InfProvenance *self, const char *path, const char *job)
{
  guint64 end = G_MAXINT64;

  if (!self)
    return end;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL,
      "SELECT end_bytes FROM appends WHERE path = ? AND job = ? AND end_bytes IS NOT NULL",
      INF_DB_TEXT (path), INF_DB_TEXT (job));
  inf_db_next (&query, INF_DB_INTO (end));
  return end;
}

/* Returns: how jobs wrote the file @path; unknown if the user has created or edited it */
InfWriteMode
inf_provenance_get_write_mode (InfProvenance *self, const char *path)
{
  InfObjectId delivered;
  InfObject found;

  if (!self)
    return INF_WRITE_UNKNOWN;
  g_autofree char *real = realpath (path, NULL);

  if (!real || !find_delivered (self, real, &delivered) || !identify (real, &found))
    return INF_WRITE_UNKNOWN;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL, "SELECT 1 FROM appended WHERE path = ? AND hash = ?",
                      INF_DB_TEXT (real), INF_DB_ID (found.id));
  if (inf_db_next (&query))
    return INF_WRITE_APPENDED;
  return inf_object_id_equal (&found.id, &delivered) ? INF_WRITE_UPDATED : INF_WRITE_UNKNOWN;
}
