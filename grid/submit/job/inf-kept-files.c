#include "grid/submit/job/inf-kept-files.h"

#include <string.h>

static void
file_free (gpointer data)
{
  InfKeptFile *file = data;

  g_free (file->path);
  g_clear_pointer (&file->content, g_bytes_unref);
  g_free (file);
}

/* Returns: (transfer full) (element-type InfKeptFile): an empty list */
GPtrArray *
inf_kept_files_new (void)
{
  return g_ptr_array_new_with_free_func (file_free);
}

/* Returns: (transfer none): the new item, without content */
InfKeptFile *
inf_kept_files_add (GPtrArray *files, const char *path, const InfObjectId *id)
{
  InfKeptFile *file = g_new0 (InfKeptFile, 1);

  file->path = g_strdup (path);
  file->id = *id;
  g_ptr_array_add (files, file);
  return file;
}

static char *
identify (const GPtrArray *files)
{
  g_autoptr (GChecksum) checksum = g_checksum_new (G_CHECKSUM_SHA256);

  for (guint i = 0; i < files->len; i++)
    {
      const InfKeptFile *file = files->pdata[i];

      g_checksum_update (checksum, (const guchar *)file->path, (gssize)strlen (file->path) + 1);
      g_checksum_update (checksum, file->id.bytes, sizeof file->id.bytes);
    }
  return g_strdup (g_checksum_get_string (checksum));
}

/* Returns: (transfer full) (nullable) */
static char *
dup_version (InfDb *db, const char *job_id)
{
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, "SELECT version FROM code WHERE job = ?1", INF_DB_TEXT (job_id));
  char *version = NULL;

  inf_db_next (&query, INF_DB_INTO (version));
  return version;
}

static bool
is_used (InfDb *db, const char *version)
{
  g_auto (InfDbQuery) query = inf_db_query (
      db, NULL, "SELECT 1 FROM code WHERE version = ?1 LIMIT 1", INF_DB_TEXT (version));
  int found;

  return inf_db_next (&query, INF_DB_INTO (found));
}

/* @version: (nullable) */
static bool
remove_if_unused (InfDb *db, const char *version, GError **error)
{
  if (!version || is_used (db, version))
    return true;
  return inf_db_execute (db, error,
                         "DELETE FROM code_texts WHERE id IN"
                         "  (SELECT id FROM code_lists WHERE version = ?1) AND NOT EXISTS"
                         "  (SELECT 1 FROM code_lists l WHERE l.id = code_texts.id"
                         "   AND l.version != ?1)",
                         INF_DB_TEXT (version))
         && inf_db_execute (db, error, "DELETE FROM code_lists WHERE version = ?1",
                            INF_DB_TEXT (version));
}

static bool
insert_list (InfDb *db, const char *version, const GPtrArray *files, GError **error)
{
  for (guint i = 0; i < files->len; i++)
    {
      const InfKeptFile *file = files->pdata[i];

      if (!inf_db_execute (db, error, "INSERT OR IGNORE INTO code_lists VALUES (?1, ?2, ?3)",
                           INF_DB_TEXT (version), INF_DB_TEXT (file->path), INF_DB_ID (file->id)))
        return false;
      if (file->content
          && !inf_db_execute (db, error, "INSERT OR IGNORE INTO code_texts VALUES (?1, ?2)",
                              INF_DB_ID (file->id), INF_DB_BYTES (file->content)))
        return false;
    }
  return true;
}

/* Replaces the files of a job, in one transaction. The error is as for inf_db_fail(). */
bool
inf_kept_files_put (InfDb *db, const char *job_id, const GPtrArray *files, GError **error)
{
  g_autofree char *old_version = dup_version (db, job_id);
  g_autofree char *version = identify (files);

  if (!inf_db_begin (db, error))
    return false;
  bool is_written = (is_used (db, version) || insert_list (db, version, files, error))
                    && inf_db_execute (db, error, "INSERT OR REPLACE INTO code VALUES (?1, ?2)",
                                       INF_DB_TEXT (job_id), INF_DB_TEXT (version))
                    && remove_if_unused (db, old_version, error);
  return inf_db_end (db, is_written, error);
}

/* Returns: (transfer full) (nullable) (element-type InfKeptFile): the job's files, sorted by path
 *   and without content; %NULL if none were kept */
GPtrArray *
inf_kept_files_list (InfDb *db, const char *job_id)
{
  g_autofree char *version = dup_version (db, job_id);

  if (!version)
    return NULL;
  GPtrArray *files = inf_kept_files_new ();
  g_auto (InfDbQuery) query
      = inf_db_query (db, NULL, "SELECT path, id FROM code_lists WHERE version = ?1 ORDER BY path",
                      INF_DB_TEXT (version));
  InfObjectId id;
  for (char *path; inf_db_next (&query, INF_DB_INTO (path), INF_DB_INTO_ID (id)); g_free (path))
    inf_kept_files_add (files, path, &id);
  return files;
}

/* Sets the content of @file, if that was kept. */
void
inf_kept_files_load (InfDb *db, InfKeptFile *file)
{
  g_auto (InfDbQuery) query = inf_db_query (
      db, NULL, "SELECT content FROM code_texts WHERE id = ?1", INF_DB_ID (file->id));

  if (inf_db_next (&query, INF_DB_INTO (file->content)) && !file->content)
    file->content = g_bytes_new (NULL, 0);
}

/* Call this in a transaction. */
bool
inf_kept_files_remove (InfDb *db, const char *job_id, GError **error)
{
  g_autofree char *version = dup_version (db, job_id);

  if (!version)
    return true;
  return inf_db_execute (db, error, "DELETE FROM code WHERE job = ?1", INF_DB_TEXT (job_id))
         && remove_if_unused (db, version, error);
}
