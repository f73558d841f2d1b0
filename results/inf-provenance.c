#include "results/inf-provenance.h"

#include "common/inf-db.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>

/* Separates the places in a list. No canonical path contains it. */
#define SEPARATOR "/./"

struct _InfProvenance
{
  GMutex lock;
  InfDb *db;
};

static const char tables[]
    = "CREATE TABLE outputs (size INTEGER, hash BLOB, job TEXT, PRIMARY KEY (size, hash, job))"
      "  WITHOUT ROWID;"
      "CREATE TABLE delivered (path TEXT PRIMARY KEY, hash BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE created (path TEXT PRIMARY KEY, hash BLOB NOT NULL) WITHOUT ROWID;"
      "CREATE TABLE appended (path TEXT, hash BLOB, PRIMARY KEY (path, hash)) WITHOUT ROWID;"
      "CREATE TABLE scratch (path TEXT, hash BLOB, PRIMARY KEY (path, hash)) WITHOUT ROWID;"
      "CREATE TABLE complete (flag INTEGER);"
      "CREATE TABLE lists (id INTEGER PRIMARY KEY, places TEXT NOT NULL UNIQUE);"
      "CREATE TABLE software (job TEXT, list INTEGER, PRIMARY KEY (job, list)) WITHOUT ROWID;";

const InfDbSchema inf_provenance_schema = { .label = "record of job outputs",
                                            .application_id = 0x496e6650 /* "InfP" */,
                                            .sql = tables };

/* Returns: (transfer full) (nullable): the record in the file @path; see inf_db_open() */
InfProvenance *
inf_provenance_open (const char *path, GError **error)
{
  g_autoptr (InfProvenance) self = g_atomic_rc_box_new0 (InfProvenance);

  g_mutex_init (&self->lock);
  self->db = inf_db_open (path, &inf_provenance_schema, error);
  return self->db ? g_steal_pointer (&self) : NULL;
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

/* Returns: whether inf_provenance_mark_complete() was ever called; %FALSE after an error */
gboolean
inf_provenance_is_complete (InfProvenance *self)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query = inf_db_query (self->db, NULL, "SELECT 1 FROM complete");

  return inf_db_next (&query);
}

/* Records that the outputs of all results that are older than the database were added. */
gboolean
inf_provenance_mark_complete (InfProvenance *self, GError **error)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);

  return inf_db_run (self->db, "INSERT INTO complete VALUES (1)", error);
}

/* Records the canonical paths @places as the unpackaged software of a job. Equal lists
 * are stored once. */
gboolean
inf_provenance_add_software (InfProvenance *self, const char *job_id, const char *const *places,
                             GError **error)
{
  if (!self || !places[0])
    return TRUE;
  g_autofree char *list = g_strjoinv (SEPARATOR, (char **)places);
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  return inf_db_execute (self->db, error, "INSERT OR IGNORE INTO lists (places) VALUES (?)",
                         INF_DB_TEXT (list))
         && inf_db_execute (self->db, error,
                            "INSERT OR IGNORE INTO software SELECT ?, id FROM lists"
                            " WHERE places = ?",
                            INF_DB_TEXT (job_id), INF_DB_TEXT (list));
}

/* Records the content of @outputs, except for copies of @inputs (nullable), which the job did not
 * write. Call this before the files become visible. */
gboolean
inf_provenance_add_outputs (InfProvenance *self, const char *job_id, const InfTree *outputs,
                            const InfTree *inputs, GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GHashTable) sent = g_hash_table_new (inf_object_id_hash, inf_object_id_equal);
  for (guint i = 0; inputs && i < inputs->len; i++)
    g_hash_table_add (sent, &inf_tree_get (inputs, i)->object.id);

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  gboolean ok = inf_db_begin (self->db, error);
  for (guint i = 0; ok && i < outputs->len; i++)
    {
      const InfObject *object = &inf_tree_get (outputs, i)->object;

      if (object->size_bytes > 0 && !g_hash_table_contains (sent, &object->id))
        ok = inf_db_execute (self->db, error, "INSERT OR IGNORE INTO outputs VALUES (?, ?, ?)",
                             INF_DB_UINT (object->size_bytes), INF_DB_ID (object->id),
                             INF_DB_TEXT (job_id));
    }
  return inf_db_end (self->db, ok, error);
}

/* Like inf_provenance_add_outputs(), for one file. */
gboolean
inf_provenance_add_output (InfProvenance *self, const char *job_id, const InfObject *content,
                           const InfTree *inputs, GError **error)
{
  g_autoptr (InfTree) outputs = inf_tree_new ();

  inf_tree_add (outputs, &(InfTreeEntry){ "", .object = *content });
  return inf_provenance_add_outputs (self, job_id, outputs, inputs, error);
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
    return inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, ret_object->id.bytes,
                            &ret_object->size_bytes, NULL);
  guint64 identity[] = { info.stx_ino, (guint64)info.stx_btime.tv_sec, info.stx_btime.tv_nsec };
  inf_sha256_of_data (identity, sizeof identity, ret_object->id.bytes);
  return S_ISDIR (info.stx_mode);
}

/* Records that an export has written the files and created the folders @entries in @directory,
 * which has no symbolic links. @created (nullable) is for inf_provenance_is_created(). */
gboolean
inf_provenance_add_delivered (InfProvenance *self, const char *directory, const InfTree *entries,
                              const InfTree *created, GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  gboolean ok = inf_db_begin (self->db, error);
  for (guint i = 0; ok && i < entries->len; i++)
    {
      const InfTreeEntry *entry = entries->pdata[i];
      g_autofree char *path = g_build_filename (directory, entry->path, NULL);
      InfObject object = entry->object;

      if (entry->kind == INF_ENTRY_FILE || identify (path, &object))
        ok = inf_db_execute (self->db, error, "REPLACE INTO delivered VALUES (?, ?)",
                             INF_DB_TEXT (path), INF_DB_ID (object.id));
    }
  for (guint i = 0; ok && created && i < created->len; i++)
    {
      g_autofree char *path = g_build_filename (directory, inf_tree_get (created, i)->path, NULL);

      ok = inf_db_execute (self->db, error, "REPLACE INTO created VALUES (?, ?)",
                           INF_DB_TEXT (path), INF_DB_ID (inf_tree_get (created, i)->object.id));
    }
  return inf_db_end (self->db, ok, error);
}

/* Returns: whether a job wrote any file of this size; %TRUE after an error */
static gboolean
may_have_size (InfProvenance *self, gint64 size_bytes)
{
  if (!self)
    return FALSE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query = inf_db_query (self->db, NULL, "SELECT 1 FROM outputs WHERE size = ?",
                                            INF_DB_INT (size_bytes));

  return inf_db_next (&query) || query.has_failed;
}

/* @places: receives what all jobs with this output were sent. A host could otherwise obtain the
 *   software of another job by guessing one of its outputs */
static gboolean
may_have_output (InfProvenance *self, const InfObject *object, GStrvBuilder *places)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL,
                      "SELECT DISTINCT places FROM outputs LEFT JOIN software USING (job)"
                      " LEFT JOIN lists ON id = list WHERE size = ? AND hash = ?",
                      INF_DB_UINT (object->size_bytes), INF_DB_ID (object->id));
  g_autoptr (GHashTable) common = NULL;

  for (char *list; inf_db_next (&query, INF_DB_INTO (list)); g_free (list))
    {
      g_auto (GStrv) paths = g_strsplit (list ?: "", SEPARATOR, -1);
      g_autoptr (GHashTable) earlier = common;

      common = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
      for (char **path = paths; *path; path++)
        if (!earlier || g_hash_table_contains (earlier, *path))
          g_hash_table_add (common, g_strdup (*path));
    }
  if (!common || query.has_failed)
    return query.has_failed;
  g_autofree gpointer *keys = g_hash_table_get_keys_as_array (common, NULL);
  g_strv_builder_addv (places, (const char **)keys);
  return TRUE;
}

/**
 * inf_provenance_is_job_file:
 * @path: symbolic links are followed
 * @ret_places: (out) (optional): the software that every job which wrote the file was sent.
 *   Set only if the result is %TRUE
 *
 * Returns: whether @path is a regular file with content that a job wrote, under any name. A copy
 *   of an input counts only where it was delivered, and an empty file never.
 *   After an error, the file counts as a job's
 */
gboolean
inf_provenance_is_job_file (InfProvenance *self, const char *path, GStrv *ret_places)
{
  g_autoptr (GStrvBuilder) places = g_strv_builder_new ();
  InfObject object = { 0 };
  struct stat info;

  if (!self || stat (path, &info) != 0 || !S_ISREG (info.st_mode) || info.st_size == 0)
    return FALSE;
  gboolean is_recorded = may_have_size (self, info.st_size)
                         && (!identify (path, &object) || may_have_output (self, &object, places));
  if (!is_recorded && !inf_provenance_is_delivered (self, path))
    return FALSE;
  if (ret_places)
    *ret_places = g_strv_builder_end (places);
  return TRUE;
}

static gboolean
find_delivered (InfProvenance *self, const char *path, InfObjectId *ret_id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL, "SELECT hash FROM delivered WHERE path = ?", INF_DB_TEXT (path));

  return inf_db_next (&query, INF_DB_INTO_ID (*ret_id));
}

/* Returns: (transfer full): the set of paths that exports wrote below the real path @directory */
GHashTable *
inf_provenance_list_delivered (InfProvenance *self, const char *directory)
{
  GHashTable *paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  if (!self)
    return paths;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  /* In ASCII, '0' follows '/'. */
  g_auto (InfDbQuery) query = inf_db_query (
      self->db, NULL, "SELECT path FROM delivered WHERE path > ?1 || '/' AND path < ?1 || '0'",
      INF_DB_TEXT (directory));
  for (char *path; inf_db_next (&query, INF_DB_INTO (path));)
    g_hash_table_add (paths, path);
  return paths;
}

/* Returns: whether an export wrote what @path resolves to, even if it has changed since */
gboolean
inf_provenance_was_delivered (InfProvenance *self, const char *path)
{
  g_autofree char *real = self ? realpath (path, NULL) : NULL;

  return real && find_delivered (self, real, &(InfObjectId){ 0 });
}

/* Returns: whether @path resolves to a folder that an export created, or to a file that an export
 *   wrote there and that is unchanged; %FALSE after an error */
gboolean
inf_provenance_is_delivered (InfProvenance *self, const char *path)
{
  g_autofree char *real = self ? realpath (path, NULL) : NULL;
  InfObjectId delivered;
  InfObject found;

  return real && find_delivered (self, real, &delivered) && identify (real, &found)
         && inf_object_id_equal (&found.id, &delivered);
}

/* @content: (nullable): that of the real path @path, if it is known
 * Returns: whether a job created the file, and only jobs have changed it */
gboolean
inf_provenance_is_created (InfProvenance *self, const char *path, const InfObject *content)
{
  InfObject found;

  if (!self || (!content && !identify (path, &found)))
    return FALSE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL, "SELECT 1 FROM created WHERE path = ? AND hash = ?",
                      INF_DB_TEXT (path), INF_DB_ID ((content ?: &found)->id));
  return inf_db_next (&query);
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

/* Returns: how jobs wrote the file @path; unknown if the user has created or edited it */
InfWriteMode
inf_provenance_get_write_mode (InfProvenance *self, const char *path)
{
  g_autofree char *real = self ? realpath (path, NULL) : NULL;
  InfObjectId delivered;
  InfObject found;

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

/* Records that @content is an arbitrary one of the versions of @path that an array wrote. */
gboolean
inf_provenance_add_scratch (InfProvenance *self, const char *path, const InfObject *content,
                            GError **error)
{
  if (!self)
    return TRUE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  return inf_db_execute (self->db, error, "INSERT OR IGNORE INTO scratch VALUES (?, ?)",
                         INF_DB_TEXT (path), INF_DB_ID (content->id));
}

gboolean
inf_provenance_is_scratch (InfProvenance *self, const char *path, const InfObject *content)
{
  if (!self)
    return FALSE;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&self->lock);
  g_auto (InfDbQuery) query
      = inf_db_query (self->db, NULL, "SELECT 1 FROM scratch WHERE path = ? AND hash = ?",
                      INF_DB_TEXT (path), INF_DB_ID (content->id));
  return inf_db_next (&query);
}
