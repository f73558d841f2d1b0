#include "grid/submit/job/inf-job-store.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "grid/submit/job/inf-job-status.h"
#include "grid/submit/job/inf-kept-files.h"
#include "grid/submit/job/inf-sent-files.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

/* Each job is one row. `spec` and `record` hold the job as messages; the other
 * columns are for queries and for inspection with the sqlite3 shell. Name counters have their
 * own table, so that a new job never reuses the result folder of a removed one. */

#define VALUE_CHUNK_BYTES 65536
#define SLURM_ID_DIGITS 8
#define MAX_PREFIX_BYTES 256
#define MAX_CANDIDATES 4 /* that an error names */
#define COLUMNS "spec, findings, record, name, id, finished, summary"

struct _InfJobStore
{
  gatomicrefcount ref_count;
  InfDb *db;
  InfSentFiles *sent_files; /* NULL until it is needed */
};

/* Each kind of job listing has an index, so that no listing reads jobs that it does not show. */
#define JOB_INDEXES                                                                                \
  "CREATE INDEX jobs_by_time ON jobs (submitted_unix_us);"                                         \
  "CREATE INDEX jobs_by_end ON jobs (finished, submitted_unix_us);"                                \
  "CREATE INDEX jobs_by_state ON jobs (state, submitted_unix_us);"                                 \
  "CREATE INDEX jobs_by_delivery ON jobs (undelivered, submitted_unix_us);"
/* The current runs. That of a plain job has the job's id. A removed batch stays, without a record,
 * if a bill is missing. */
#define RUNS_TABLE                                                                                 \
  "CREATE TABLE runs (id TEXT PRIMARY KEY NOT NULL, job TEXT NOT NULL, record BLOB);"
#define SLURM_ID_INDEX "CREATE INDEX jobs_by_slurm_id ON jobs (slurm_id);"
#define SAMPLES_TABLE "CREATE TABLE samples (job TEXT PRIMARY KEY NOT NULL, files BLOB NOT NULL);"
/* A result's journal has the sequence of its last change, so no number may be used again. */
#define CHANGES_TABLE                                                                              \
  "CREATE TABLE changes ("                                                                         \
  "  sequence INTEGER PRIMARY KEY AUTOINCREMENT, job TEXT NOT NULL, record BLOB NOT NULL);"
#define AND_RUNS " UNION ALL SELECT id FROM runs WHERE record NOT NULL AND id != job"

static const char tables[]
    = "CREATE TABLE jobs ("
      "  id TEXT PRIMARY KEY NOT NULL, name TEXT NOT NULL UNIQUE, state TEXT NOT NULL,"
      "  finished INTEGER NOT NULL, submitted_unix_us INTEGER NOT NULL,"
      "  spent_ucredits INTEGER NOT NULL, spec BLOB NOT NULL, record BLOB NOT NULL,"
      /* `save_error` is why the result was not saved. */
      "  save_error TEXT, undelivered INTEGER NOT NULL,"
      "  needs_inputs INTEGER NOT NULL, needs_parts INTEGER NOT NULL,"
      /* `summary` saves a list from decoding a finished job. It may be missing. */
      "  findings BLOB, slurm_id TEXT, summary BLOB);" JOB_INDEXES SLURM_ID_INDEX RUNS_TABLE
          INF_SENT_FILES_TABLE
      "CREATE TABLE inputs (job TEXT PRIMARY KEY NOT NULL, files BLOB NOT NULL);" SAMPLES_TABLE
      "CREATE TABLE tasks ("
      "  id INTEGER PRIMARY KEY, job TEXT NOT NULL, record BLOB NOT NULL, lines BLOB);"
      "CREATE INDEX tasks_by_job ON tasks (job);"
      "CREATE TABLE names (base TEXT PRIMARY KEY NOT NULL, last INTEGER NOT NULL);"
      /* Each row lists the output files from one host in one run. */
      "CREATE TABLE parts ("
      "  job TEXT NOT NULL, host BLOB NOT NULL, round INTEGER NOT NULL, outputs BLOB NOT NULL,"
      "  statement BLOB NOT NULL, kind INTEGER NOT NULL, is_copy INTEGER NOT NULL,"
      "  PRIMARY KEY (job, host, round, is_copy));" CHANGES_TABLE INF_KEPT_FILES_TABLES;

static gboolean
add_slurm_ids (InfDb *db, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (db, error, "SELECT id FROM jobs");
  char *column;

  while (inf_db_next (&query, INF_DB_INTO (column)))
    {
      g_autofree char *id = column;
      g_autofree char *slurm_id = inf_job_id_to_slurm (id);

      if (!inf_db_execute (db, error, "UPDATE jobs SET slurm_id = ?2 WHERE id = ?1",
                           INF_DB_TEXT (id), INF_DB_TEXT (slurm_id)))
        return FALSE;
    }
  return !query.has_failed;
}

/* Until 0.12.0, a script's --ntasks-per-node was stored only as the slots that it had chosen. */
static gboolean
add_ranks_per_node (InfDb *db, GError **error)
{
  g_auto (InfDbQuery) rows = inf_db_query (db, error, "SELECT rowid, spec FROM jobs");
  gint64 rowid;
  GBytes *column;

  while (inf_db_next (&rows, INF_DB_INTO (rowid), INF_DB_INTO (column)))
    {
      g_autoptr (GBytes) old = column;
      g_autoptr (InfJobSpec) spec
          = old ? inf_message_decode (&inf_job_spec_stored_type, old, NULL) : NULL;

      if (!spec || !spec->is_script || spec->is_workflow || spec->slots == 0)
        continue;
      spec->ranks_per_node = spec->slots / MAX (spec->cpus_per_rank, 1);
      g_autoptr (GBytes) converted = inf_message_encode (&inf_job_spec_stored_type, spec);
      if (!inf_db_execute (db, error, "UPDATE jobs SET spec = ? WHERE rowid = ?",
                           INF_DB_BYTES (converted), INF_DB_INT (rowid)))
        return FALSE;
    }
  return !rows.has_failed;
}

static const InfDbMigration migrations[] = {
  { RUNS_TABLE
    "INSERT INTO runs SELECT batch, job, NULL FROM unbilled; DROP TABLE unbilled;"
    "INSERT OR REPLACE INTO runs SELECT b.id, a.id, b.record FROM jobs b, jobs a"
    "  WHERE b.is_batch AND rtrim (b.name, '0123456789') = a.name || '.batch' ORDER BY b.rowid;"
    "DELETE FROM jobs WHERE is_batch; DROP INDEX jobs_by_time; DROP INDEX jobs_by_end;"
    "DROP INDEX jobs_by_state; DROP INDEX jobs_by_delivery;"
    "ALTER TABLE jobs DROP COLUMN is_batch;" JOB_INDEXES },
  /* The findings were keys of the spec. So they start as its message, under their own name. */
  { SAMPLES_TABLE INF_SENT_FILES_TABLE
    "ALTER TABLE tasks ADD lines BLOB; ALTER TABLE jobs ADD findings BLOB;"
    "UPDATE jobs SET findings"
    "  = CAST ('job findings' || substr (spec, length ('stored job spec') + 1) AS BLOB)" },
  { CHANGES_TABLE },
  { "ALTER TABLE jobs DROP COLUMN reason; ALTER TABLE jobs ADD slurm_id TEXT;"
    "ALTER TABLE jobs ADD summary BLOB;" SLURM_ID_INDEX INF_KEPT_FILES_TABLES,
    add_slurm_ids },
  { .convert = add_ranks_per_node },
  { NULL },
};

const InfDbSchema inf_job_store_schema = { .label = "job store",
                                           .application_id = 0x496e664a /* "InfJ" */,
                                           .sql = tables,
                                           .migrations = migrations };

/* Deletes the rows that a crash may have left behind for jobs that no longer need them. */
static const char delete_stale_parts[]
    = "DELETE FROM runs WHERE job NOT IN (SELECT id FROM jobs);"
      "DELETE FROM parts WHERE job NOT IN (SELECT id FROM jobs WHERE needs_parts" AND_RUNS ");"
      "DELETE FROM changes WHERE job NOT IN (SELECT id FROM jobs WHERE needs_parts);"
      "DELETE FROM tasks WHERE job NOT IN (SELECT id FROM jobs);"
      "DELETE FROM samples WHERE job NOT IN (SELECT id FROM jobs WHERE needs_inputs);"
      "DELETE FROM inputs WHERE job NOT IN (SELECT id FROM jobs WHERE needs_inputs" AND_RUNS ");";

/**
 * inf_job_store_open:
 * @path: the database file, which is created if needed; its directory must exist
 * @error: as for inf_db_open()
 *
 * Returns: (transfer full) (nullable): the store. Use inf_db_when_saved() to wait until writes are
 *   on disk
 */
InfJobStore *
inf_job_store_open (const char *path, GError **error)
{
  g_autoptr (InfJobStore) store = g_new0 (InfJobStore, 1);

  g_atomic_ref_count_init (&store->ref_count);
  store->db = inf_db_open (path, &inf_job_store_schema, error);
  if (!store->db)
    return NULL;
  /* If the disk is full, the cleanup is left for the next start. */
  inf_db_run (store->db, delete_stale_parts, NULL);
  return g_steal_pointer (&store);
}

InfJobStore *
inf_job_store_ref (InfJobStore *store)
{
  g_atomic_ref_count_inc (&store->ref_count);
  return store;
}

/* Releasing the last reference closes the database. */
void
inf_job_store_unref (InfJobStore *store)
{
  if (!store || !g_atomic_ref_count_dec (&store->ref_count))
    return;
  g_clear_pointer (&store->sent_files, inf_sent_files_free);
  inf_db_close (store->db);
  g_free (store);
}

/**
 * inf_job_store_next_name:
 * @base: from inf_job_spec_base_name()
 * @error: #INF_ERROR_FAILED or #INF_ERROR_EXISTS
 *
 * Returns: (transfer full) (nullable): the next unused name of the series @base-1, @base-2, …
 */
char *
inf_job_store_next_name (InfJobStore *store, const char *base, GError **error)
{
  /* Loop, because the store may already have a job with the generated name. */
  for (guint tries = 0; tries < 1000; tries++)
    {
      g_auto (InfDbQuery) query
          = inf_db_query (store->db, error,
                          "INSERT INTO names VALUES (?1, 1) ON CONFLICT (base) DO UPDATE "
                          "SET last = last + 1 RETURNING ?1 || '-' || last, "
                          "EXISTS (SELECT 1 FROM jobs WHERE name = ?1 || '-' || last)",
                          INF_DB_TEXT (base));
      g_autofree char *name = NULL;
      gboolean is_taken = TRUE;

      /* The statement commits after its only row. */
      if (inf_db_next (&query, INF_DB_INTO (name), INF_DB_INTO (is_taken)))
        inf_db_next (&query);
      if (query.has_failed)
        return NULL;
      if (!is_taken)
        return g_steal_pointer (&name);
    }
  g_set_error (error, INF_ERROR, INF_ERROR_EXISTS, "cannot find an unused name for job '%s'", base);
  return NULL;
}

static gboolean
delete_outputs (InfJobStore *store, const char *id, GError **error)
{
  return inf_db_execute (store->db, error, "DELETE FROM parts WHERE job = ?1", INF_DB_TEXT (id))
         && inf_db_execute (store->db, error, "DELETE FROM changes WHERE job = ?1",
                            INF_DB_TEXT (id));
}

static gboolean
delete_inputs (InfJobStore *store, const char *id, GError **error)
{
  inf_db_execute (store->db, NULL, "DELETE FROM samples WHERE job = ?1", INF_DB_TEXT (id));
  return inf_db_execute (store->db, error, "DELETE FROM inputs WHERE job = ?1", INF_DB_TEXT (id));
}

/* Returns: (transfer full) (nullable): the `summary` column, if it cannot become outdated */
static GBytes *
encode_summary (const InfJob *job)
{
  g_auto (InfJobStatus) status = { 0 };
  InfJobView view = { 0 };

  if (!inf_job_is_finished (job) || job->blocked_reason)
    return NULL;
  inf_job_status_init (&status, job, job->ended_unix_us);
  inf_job_status_summarize (&status, job, &view);
  /* inf_job_rows_read_summary() restores these. */
  view.id = NULL;
  view.name = NULL;
  view.reason = NULL;
  return inf_message_encode (&inf_job_summary_type, &view);
}

static gboolean
write_job (InfJobStore *store, const InfJob *job, GError **error)
{
  g_autoptr (GBytes) spec = inf_message_encode (&inf_job_spec_stored_type, job->spec);
  g_autoptr (GBytes) findings = inf_message_encode (&inf_job_findings_type, job->findings);
  g_autoptr (GBytes) record = inf_message_encode (&inf_job_type, job);
  g_autoptr (GBytes) summary = encode_summary (job);
  g_autofree char *slurm_id = inf_job_id_to_slurm (job->id_text);
  gboolean is_undelivered = inf_job_has_undelivered_outputs (job);

  return inf_db_execute (
             store->db, error,
             "INSERT INTO jobs "
             "VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12, ?13, ?14, ?15) "
             "ON CONFLICT (id) DO UPDATE SET state = ?3, finished = ?4, spent_ucredits = ?6, "
             "spec = ?7, record = ?8, save_error = ?9, undelivered = ?10, needs_inputs = ?11, "
             "needs_parts = ?12, findings = ?13, summary = ?15",
             INF_DB_TEXT (job->id_text), INF_DB_TEXT (job->name),
             INF_DB_TEXT (inf_job_state_to_text (inf_job_get_state (job))),
             INF_DB_INT (inf_job_is_finished (job)), INF_DB_INT (job->submitted_unix_us),
             INF_DB_INT ((gint64)inf_job_get_spent_ucredits (job)), INF_DB_BYTES (spec),
             INF_DB_BYTES (record), INF_DB_TEXT (job->save_error), INF_DB_INT (is_undelivered),
             INF_DB_INT (inf_job_needs_inputs (job)), INF_DB_INT (inf_job_needs_outputs (job)),
             INF_DB_BYTES (findings), INF_DB_TEXT (slurm_id), INF_DB_BYTES (summary))
         && (inf_job_needs_inputs (job) || delete_inputs (store, job->id_text, error))
         && (inf_job_needs_outputs (job) || delete_outputs (store, job->id_text, error));
}

static gboolean
write_run (InfJobStore *store, const InfRun *run, GError **error)
{
  g_autoptr (GBytes) record = inf_message_encode (&inf_run_type, run);

  return inf_db_execute (
      store->db, error,
      "INSERT INTO runs VALUES (?1, ?2, ?3) ON CONFLICT (id) DO UPDATE SET record = ?3",
      INF_DB_TEXT (run->id_text), INF_DB_TEXT (run->job->id_text), INF_DB_BYTES (record));
}

static gboolean
has_own_id (const InfRun *run)
{
  return !g_str_equal (run->id_text, run->job->id_text);
}

/* A run that shares the job's id also shares its inputs, and the job keeps its outputs. */
static gboolean
delete_run (InfJobStore *store, const InfRun *run, GError **error)
{
  gboolean is_unbilled = FALSE;

  if (has_own_id (run))
    {
      if (!delete_inputs (store, run->id_text, error)
          || !delete_outputs (store, run->id_text, error))
        return FALSE;
      for (guint i = 0; i < run->hosts->len; i++)
        is_unbilled |= ((const InfJobHost *)run->hosts->pdata[i])->promised_ucredits > 0;
    }
  return inf_db_execute (store->db, error,
                         is_unbilled ? "UPDATE runs SET record = NULL WHERE id = ?1"
                                     : "DELETE FROM runs WHERE id = ?1",
                         INF_DB_TEXT (run->id_text));
}

static gboolean
write_job_and_run (InfJobStore *store, const InfJob *job, GError **error)
{
  const InfRun *run = inf_job_get_run (job);

  for (guint i = 0; i < job->ended_runs->len; i++)
    if (!delete_run (store, job->ended_runs->pdata[i], error))
      return FALSE;
  return write_job (store, job, error) && (!run || write_run (store, run, error));
}

/**
 * inf_job_store_put:
 * @error: as for inf_db_fail()
 *
 * Inserts or updates @job, and the run of a plain job. Removes the job's ended runs, and empties
 * that list. Either all of this happens, or nothing.
 */
gboolean
inf_job_store_put (InfJobStore *store, InfJob *job, GError **error)
{
  gboolean is_written = inf_db_begin (store->db, error) && write_job_and_run (store, job, error);

  if (!inf_db_end (store->db, is_written, error))
    return FALSE;
  g_ptr_array_set_size (job->ended_runs, 0);
  return TRUE;
}

typedef struct
{
  GBytes *spec; /* NULL if the column is empty, like the next three */
  GBytes *findings;
  GBytes *record;
  GBytes *summary;
  char *name;
  char *id;
  gboolean is_finished;
  GPtrArray *runs; /* of GBytes; NULL if the job has finished */
} Row;

static void
row_free (gpointer data)
{
  Row *row = data;

  g_clear_pointer (&row->spec, g_bytes_unref);
  g_clear_pointer (&row->findings, g_bytes_unref);
  g_clear_pointer (&row->record, g_bytes_unref);
  g_clear_pointer (&row->summary, g_bytes_unref);
  g_clear_pointer (&row->runs, g_ptr_array_unref);
  g_free (row->name);
  g_free (row->id);
  g_free (row);
}

static void
decode_runs (const GPtrArray *records, InfJob *job)
{
  for (guint i = 0; i < records->len; i++)
    {
      InfRun *run = inf_run_decode (records->pdata[i], job);

      if (run)
        g_ptr_array_add (job->runs, run);
      else
        g_warning ("job %s: the record of a run is corrupt", job->name);
    }
  inf_job_update_task_hosts (job);
}

static InfJob *
decode_columns (const Row *row, GError **error)
{
  if (!row->spec || !row->findings || !row->record)
    {
      inf_error_set (error, INF_ERROR_CORRUPT, "the job record is corrupt");
      return NULL;
    }
  g_autoptr (InfJobSpec) spec = inf_message_decode (&inf_job_spec_stored_type, row->spec, error);
  if (!spec || !inf_job_spec_check (spec, error))
    return NULL;
  g_autoptr (InfJobFindings) findings
      = inf_message_decode (&inf_job_findings_type, row->findings, error);
  if (!findings)
    return NULL;

  InfJob *job = inf_job_decode (row->record, spec, error);
  if (job)
    inf_job_set_findings (job, findings);
  if (job && job->stage == INF_JOB_STAGE_ACTIVE && row->runs)
    decode_runs (row->runs, job);
  return job;
}

static InfJob *
decode_row (const Row *row, GError **error)
{
  InfJob *job = decode_columns (row, error);

  if (!job)
    g_prefix_error (error, "job %s: ", row->name);
  return job;
}

/**
 * inf_job_rows_read:
 *
 * Decodes one row. A corrupt row only causes a warning, so that it cannot hide other jobs or
 * prevent the node from starting.
 *
 * Returns: (transfer full) (nullable): the job, or %NULL if the row is corrupt
 */
InfJob *
inf_job_rows_read (const InfJobRows *rows, guint index)
{
  g_autoptr (GError) error = NULL;
  InfJob *job = decode_row (((GPtrArray *)rows)->pdata[index], &error);

  if (!job)
    g_warning ("%s", error->message);
  return job;
}

/* Returns: (transfer full) (nullable): the job as an #inf_job_summary_type, if that is stored. This
 *   is many times faster than inf_job_rows_read() */
InfJobView *
inf_job_rows_read_summary (const InfJobRows *rows, guint index)
{
  const Row *row = ((GPtrArray *)rows)->pdata[index];
  InfJobView *view
      = row->summary ? inf_message_decode (&inf_job_summary_type, row->summary, NULL) : NULL;

  if (!view)
    return NULL;
  inf_set_string ((char **)&view->id, g_strdup (row->id));
  inf_set_string ((char **)&view->name, g_strdup (row->name));
  if (view->cause)
    inf_set_string ((char **)&view->reason, inf_job_explain_cause (view->cause));
  return view;
}

const char *
inf_job_rows_get_id (const InfJobRows *rows, guint index)
{
  const Row *row = ((GPtrArray *)rows)->pdata[index];

  return row->id;
}

guint
inf_job_rows_get_n (const InfJobRows *rows)
{
  return ((GPtrArray *)rows)->len;
}

void
inf_job_rows_free (InfJobRows *rows)
{
  if (rows)
    g_ptr_array_unref ((GPtrArray *)rows);
}

static gboolean
read_runs (InfJobStore *store, Row *row, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "SELECT record FROM runs WHERE job = ?1 AND length (record) ORDER BY rowid",
      INF_DB_TEXT (row->id));
  GBytes *record;

  row->runs = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  while (inf_db_next (&query, INF_DB_INTO (record)))
    g_ptr_array_add (row->runs, record);
  return !query.has_failed;
}

/* Reads all rows of @query, which must select COLUMNS. */
static InfJobRows *
read_rows (InfJobStore *store, InfDbQuery *query, GError **error)
{
  g_autoptr (GPtrArray) rows = g_ptr_array_new_with_free_func (row_free);
  Row row = { 0 };

  while (inf_db_next (query, INF_DB_INTO (row.spec), INF_DB_INTO (row.findings),
                      INF_DB_INTO (row.record), INF_DB_INTO (row.name), INF_DB_INTO (row.id),
                      INF_DB_INTO (row.is_finished), INF_DB_INTO (row.summary)))
    g_ptr_array_add (rows, g_memdup2 (&row, sizeof row));
  if (query->has_failed)
    return NULL;

  for (guint i = 0; i < rows->len; i++)
    {
      Row *job = rows->pdata[i];

      if (!job->is_finished && !read_runs (store, job, error))
        return NULL;
    }
  return (InfJobRows *)g_steal_pointer (&rows);
}

/* Returns: (transfer full) (nullable): the id of the latest job whose SLURM_JOB_ID is @text */
static char *
find_slurm_id (InfJobStore *store, const char *text)
{
  if (strlen (text) != SLURM_ID_DIGITS || strspn (text, "0123456789") != SLURM_ID_DIGITS)
    return NULL;
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, NULL, "SELECT id FROM jobs WHERE slurm_id = ?1 ORDER BY +submitted_unix_us DESC",
      INF_DB_TEXT (text));
  char *id = NULL;

  inf_db_next (&query, INF_DB_INTO (id));
  return id;
}

/* Returns: (transfer full) (nullable): the id of the only job whose name or id starts with @text */
static char *
find_prefix (InfJobStore *store, const char *text, GError **error)
{
  /* These ranges use the indexes. No UTF-8 text has the byte 0xff. */
  g_auto (InfDbQuery) query
      = inf_db_query (store->db, error,
                      "SELECT id, name FROM jobs WHERE rowid IN ("
                      "  SELECT rowid FROM jobs WHERE name >= ?1 AND name < ?1 || x'ff' UNION ALL"
                      "  SELECT rowid FROM jobs WHERE length (?1) >= 4"
                      "    AND id >= lower (?1) AND id < lower (?1) || x'ff') "
                      "ORDER BY +submitted_unix_us DESC LIMIT ?2",
                      INF_DB_TEXT (text), INF_DB_INT (MAX_CANDIDATES + 1));
  g_autoptr (GString) names = g_string_new (NULL);
  g_autofree char *last_id = NULL;
  guint n_found = 0;

  for (char *id, *name; inf_db_next (&query, INF_DB_INTO (id), INF_DB_INTO (name)); g_free (name))
    {
      inf_set_string (&last_id, id);
      if (n_found < MAX_CANDIDATES)
        g_string_append_printf (names, "%s%s", n_found > 0 ? ", " : "", name);
      else
        g_string_append (names, " …");
      n_found++;
    }
  if (query.has_failed)
    return NULL;
  if (n_found == 1)
    return g_steal_pointer (&last_id);
  if (n_found == 0)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such job '%s'", text);
  else
    g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "job '%s' is ambiguous: it matches %s", text,
                 names->str);
  return NULL;
}

/**
 * inf_job_store_find_id:
 * @text: a job's name or id, a prefix of either, or its SLURM_JOB_ID
 * @error: #INF_ERROR_NOT_FOUND, or #INF_ERROR_INVALID if the prefix is ambiguous
 *
 * Looks up a job without reading it. An exact match takes precedence over prefix matches. An
 * id prefix needs four characters, so that a short name does not match a random id.
 *
 * Returns: (transfer full) (nullable): the job's id
 */
char *
inf_job_store_find_id (InfJobStore *store, const char *text, GError **error)
{
  gsize length = strlen (text);

  if (length == 0 || length > MAX_PREFIX_BYTES || !g_utf8_validate (text, -1, NULL))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "invalid job: expected a job name, an id, or a prefix of either");
      return NULL;
    }
  char *id = find_slurm_id (store, text);
  if (id)
    return id;
  g_auto (InfDbQuery) exact = inf_db_query (
      store->db, error,
      "SELECT id FROM jobs WHERE id = ?1 OR name = ?1 ORDER BY submitted_unix_us DESC LIMIT 1",
      INF_DB_TEXT (text));
  if (inf_db_next (&exact, INF_DB_INTO (id)) || exact.has_failed)
    return id;
  return find_prefix (store, text, error);
}

/* Returns: (transfer full) (nullable): the job of inf_job_store_find_id(). A corrupt one is not
 *   found */
InfJob *
inf_job_store_get (InfJobStore *store, const char *text, GError **error)
{
  g_autofree char *id = inf_job_store_find_id (store, text, error);

  if (!id)
    return NULL;
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "SELECT " COLUMNS " FROM jobs WHERE id = ?1", INF_DB_TEXT (id));
  g_autoptr (InfJobRows) rows = read_rows (store, &query, error);
  if (!rows)
    return NULL;
  InfJob *job = inf_job_rows_get_n (rows) > 0 ? inf_job_rows_read (rows, 0) : NULL;
  if (!job)
    g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no such job '%s'", text);
  return job;
}

static gboolean
count_jobs (InfJobStore *store, const char *where, const char *filter, guint *ret_total,
            GError **error)
{
  g_autofree char *sql = g_strconcat ("SELECT COUNT (*) FROM jobs ", where, NULL);
  g_auto (InfDbQuery) query = inf_db_query (store->db, error, sql, INF_DB_TEXT (filter));

  return inf_db_next (&query, INF_DB_INTO (*ret_total));
}

/**
 * inf_job_store_select:
 * @filter: %INF_JOB_FILTER_ALL, %INF_JOB_FILTER_ACTIVE for unfinished jobs,
 *   %INF_JOB_FILTER_UNDELIVERED for jobs with outputs that the user lacks, or a state name
 * @offset: the number of rows to skip
 * @limit: the maximum number of rows
 * @ret_total: (out) (optional): the number of jobs that match @filter
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the rows, newest first
 */
InfJobRows *
inf_job_store_select (InfJobStore *store, const char *filter, guint offset, guint limit,
                      guint *ret_total, GError **error)
{
  const char *where = g_str_equal (filter, INF_JOB_FILTER_ALL)           ? ""
                      : g_str_equal (filter, INF_JOB_FILTER_ACTIVE)      ? "WHERE finished = 0"
                      : g_str_equal (filter, INF_JOB_FILTER_UNDELIVERED) ? "WHERE undelivered = 1"
                                                                         : "WHERE state = ?1";
  g_autofree char *sql
      = g_strconcat ("SELECT " COLUMNS " FROM jobs ", where,
                     " ORDER BY submitted_unix_us DESC, rowid DESC LIMIT ?2 OFFSET ?3", NULL);

  if (ret_total && !count_jobs (store, where, filter, ret_total, error))
    return NULL;
  g_auto (InfDbQuery) query = inf_db_query (store->db, error, sql, INF_DB_TEXT (filter),
                                            INF_DB_INT (limit), INF_DB_INT (offset));
  return read_rows (store, &query, error);
}

/* Returns: (transfer full) (nullable): the names that match @pattern, newest first. If a job has
 *   exactly that name, it is the only match */
GPtrArray *
inf_job_store_match_names (InfJobStore *store, const char *pattern, GError **error)
{
  /* The condition and the "+" make SQLite read only the index of names, and no job. */
  g_auto (InfDbQuery) names = inf_db_query (
      store->db, error, "SELECT name FROM jobs WHERE name > '' ORDER BY +rowid DESC");
  g_autoptr (GPtrArray) matches = g_ptr_array_new_with_free_func (g_free);
  gboolean is_exact = FALSE;

  for (char *name; !is_exact && inf_db_next (&names, INF_DB_INTO (name)); g_free (name))
    {
      is_exact = g_str_equal (name, pattern);
      if (is_exact)
        g_ptr_array_set_size (matches, 0);
      if (is_exact || inf_job_name_matches (name, pattern))
        g_ptr_array_add (matches, g_steal_pointer (&name));
    }
  return names.has_failed ? NULL : g_steal_pointer (&matches);
}

/* Like inf_job_store_select(), for the jobs of inf_job_store_match_names(). */
InfJobRows *
inf_job_store_select_matching (InfJobStore *store, const char *pattern, guint offset, guint limit,
                               guint *ret_total, GError **error)
{
  g_autoptr (GPtrArray) names = inf_job_store_match_names (store, pattern, error);
  InfJobRows *rows = names ? inf_job_store_select_named (store, names, offset, limit, error) : NULL;

  if (rows && ret_total)
    *ret_total = names->len;
  return rows;
}

/* Like inf_job_store_select(), for those of @names that still exist. */
InfJobRows *
inf_job_store_select_named (InfJobStore *store, const GPtrArray *names, guint offset, guint limit,
                            GError **error)
{
  g_autoptr (InfJobRows) rows = (InfJobRows *)g_ptr_array_new_with_free_func (row_free);

  for (guint i = offset; i < names->len && i - offset < limit; i++)
    {
      const char *name = names->pdata[i];
      g_auto (InfDbQuery) query = inf_db_query (
          store->db, error, "SELECT " COLUMNS " FROM jobs WHERE name = ?1", INF_DB_TEXT (name));
      InfJobRows *row = read_rows (store, &query, error);

      if (!row)
        return NULL;
      g_ptr_array_extend_and_steal ((GPtrArray *)rows, (GPtrArray *)row);
    }
  return g_steal_pointer (&rows);
}

static gboolean
delete_job (InfJobStore *store, const InfJob *job, GError **error)
{
  if (!inf_job_is_finished (job))
    return inf_error_set (error, INF_ERROR_INVALID, "job %s has not finished; cancel it first",
                          job->name);
  return inf_db_execute (store->db, error, "DELETE FROM jobs WHERE id = ?1",
                         INF_DB_TEXT (job->id_text))
         && delete_inputs (store, job->id_text, error)
         && inf_kept_files_remove (store->db, job->id_text, error)
         && delete_outputs (store, job->id_text, error)
         && inf_job_store_remove_tasks (store, job, error);
}

/**
 * inf_job_store_remove:
 * @error: #INF_ERROR_INVALID if a job is not finished; #INF_ERROR_FAILED
 *
 * Removes all of @jobs, or none.
 */
gboolean
inf_job_store_remove (InfJobStore *store, InfJob **jobs, guint n_jobs, GError **error)
{
  gboolean is_deleted = inf_db_begin (store->db, error);

  for (guint i = 0; is_deleted && i < n_jobs; i++)
    is_deleted = delete_job (store, jobs[i], error);
  return inf_db_end (store->db, is_deleted, error);
}

/* Inserts or updates @run, unless it has left the runs of @job. The run of a plain job also changes
 * the job, so both are written. The error is as for inf_db_fail(). */
gboolean
inf_job_store_put_run (InfJobStore *store, InfJob *job, InfRun *run, GError **error)
{
  if (!g_ptr_array_find (job->runs, run, NULL))
    return TRUE;
  if (has_own_id (run))
    return write_run (store, run, error);
  return inf_job_store_put (store, job, error);
}

/* Returns: (transfer full): the id of the job that records the cost of the leases of @job_id */
char *
inf_job_store_dup_payer_id (InfJobStore *store, const char *job_id)
{
  g_auto (InfDbQuery) query
      = inf_db_query (store->db, NULL, "SELECT job FROM runs WHERE id = ?1", INF_DB_TEXT (job_id));
  char *array_id;

  return inf_db_next (&query, INF_DB_INTO (array_id)) ? array_id : g_strdup (job_id);
}

/* Adds a record to the journal of the array's tasks, which lasts as long as the array. */
gboolean
inf_job_store_append_tasks (InfJobStore *store, const InfJob *array, const InfTaskRecord *record,
                            GError **error)
{
  return inf_db_execute (store->db, error, "INSERT INTO tasks VALUES (NULL, ?1, ?2, ?3)",
                         INF_DB_TEXT (array->id_text), INF_DB_BYTES (record->rows),
                         INF_DB_BYTES (record->lines));
}

/* Replaces the first record of the journal, which has the files or lines of the tasks. */
gboolean
inf_job_store_replace_task_values (InfJobStore *store, const InfJob *array, GBytes *values,
                                   GError **error)
{
  return inf_db_execute (
      store->db, error,
      "UPDATE tasks SET record = ?2 WHERE id = (SELECT min(id) FROM tasks WHERE job = ?1)",
      INF_DB_TEXT (array->id_text), INF_DB_BYTES (values));
}

gboolean
inf_job_store_remove_tasks (InfJobStore *store, const InfJob *array, GError **error)
{
  return inf_db_execute (store->db, error, "DELETE FROM tasks WHERE job = ?1",
                         INF_DB_TEXT (array->id_text));
}

static void
free_task_record (gpointer data)
{
  InfTaskRecord *record = data;

  g_bytes_unref (record->rows);
  g_bytes_unref (record->lines);
  g_free (record);
}

/* Returns: (transfer full) (nullable) (element-type InfTaskRecord): that journal, oldest first */
GPtrArray *
inf_job_store_list_tasks (InfJobStore *store, const InfJob *array, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "SELECT record, lines FROM tasks WHERE job = ?1 ORDER BY id",
      INF_DB_TEXT (array->id_text));
  g_autoptr (GPtrArray) records = g_ptr_array_new_with_free_func (free_task_record);
  InfTaskRecord record;

  while (inf_db_next (&query, INF_DB_INTO (record.rows), INF_DB_INTO (record.lines)))
    {
      if (!record.rows)
        record.rows = g_bytes_new (NULL, 0);
      g_ptr_array_add (records, g_memdup2 (&record, sizeof record));
    }
  return query.has_failed ? NULL : g_steal_pointer (&records);
}

/* Calls @func for each NUL-terminated value in @blob. Returns %FALSE after a read error. */
static gboolean
scan_values (sqlite3_blob *blob, InfTaskValueFunc func, gpointer user_data)
{
  g_autoptr (GString) unread = g_string_new (NULL);
  int size_bytes = sqlite3_blob_bytes (blob);

  for (int offset = 0; offset < size_bytes; offset += VALUE_CHUNK_BYTES)
    {
      int chunk_bytes = MIN (size_bytes - offset, VALUE_CHUNK_BYTES);
      gsize kept_bytes = unread->len;

      g_string_set_size (unread, kept_bytes + (gsize)chunk_bytes);
      if (sqlite3_blob_read (blob, unread->str + kept_bytes, chunk_bytes, offset) != SQLITE_OK)
        return FALSE;
      const char *end = unread->str + unread->len;
      const char *value = unread->str;
      for (const char *nul = strchr (value, '\0'); nul < end; nul = strchr (value, '\0'))
        {
          if (!func (value, user_data))
            return TRUE;
          value = nul + 1;
        }
      g_string_erase (unread, 0, value - unread->str);
    }
  return TRUE;
}

/* Calls @func for each value in the first record of the journal, without loading that record.
 * Fails with #INF_ERROR_CORRUPT if there is none. */
gboolean
inf_job_store_scan_task_values (InfJobStore *store, const InfJob *array, InfTaskValueFunc func,
                                gpointer user_data, GError **error)
{
  g_auto (InfDbQuery) query
      = inf_db_query (store->db, error, "SELECT id FROM tasks WHERE job = ?1 ORDER BY id LIMIT 1",
                      INF_DB_TEXT (array->id_text));
  sqlite3_blob *blob;
  gint64 id;

  if (!inf_db_next (&query, INF_DB_INTO (id)))
    {
      if (!query.has_failed)
        inf_error_set (error, INF_ERROR_CORRUPT, "the task list of job %s is missing", array->name);
      return FALSE;
    }
  sqlite3 *connection = sqlite3_db_handle (query.statement);
  if (sqlite3_blob_open (connection, "main", "tasks", "record", id, 0, &blob) != SQLITE_OK)
    return inf_db_fail (store->db, error);
  gboolean is_read = scan_values (blob, func, user_data);
  if (!is_read)
    inf_db_fail (store->db, error);
  sqlite3_blob_close (blob);
  return is_read;
}

/* Calls @func for each later record of the journal, oldest first. */
gboolean
inf_job_store_scan_task_commits (InfJobStore *store, const InfJob *array, InfTaskRecordFunc func,
                                 gpointer user_data, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error,
      "SELECT record, lines FROM tasks WHERE job = ?1 ORDER BY id LIMIT -1 OFFSET 1",
      INF_DB_TEXT (array->id_text));
  InfTaskRecord record;
  gboolean continues = TRUE;

  while (continues && inf_db_next (&query, INF_DB_INTO (record.rows), INF_DB_INTO (record.lines)))
    {
      if (!record.rows)
        record.rows = g_bytes_new (NULL, 0);
      continues = func (&record, user_data);
      g_bytes_unref (record.rows);
      g_bytes_unref (record.lines);
    }
  return !query.has_failed;
}

/**
 * inf_job_store_put_inputs:
 * @job_id: the job's full id as text
 * @files: the list of the job's input files as they were at submission, encoded by
 *   inf_job_snapshot_encode()
 * @error: as for inf_db_fail()
 *
 * Stores the job's input list. It is kept while inf_job_needs_inputs().
 */
gboolean
inf_job_store_put_inputs (InfJobStore *store, const char *job_id, GBytes *files, GError **error)
{
  return inf_db_execute (store->db, error, "INSERT OR REPLACE INTO inputs VALUES (?1, ?2)",
                         INF_DB_TEXT (job_id), INF_DB_BYTES (files));
}

/**
 * inf_job_store_get_inputs:
 * @job_id: the job's full id as text
 * @error: #INF_ERROR_NOT_FOUND or #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the list that inf_job_store_put_inputs() saved
 */
GBytes *
inf_job_store_get_inputs (InfJobStore *store, const char *job_id, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "SELECT files FROM inputs WHERE job = ?1", INF_DB_TEXT (job_id));
  GBytes *files = NULL;

  inf_db_next (&query, INF_DB_INTO (files));
  if (!files && !query.has_failed)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                         "the list of the job's inputs is missing");
  return files;
}

/* Stores the result of inf_file_sample_encode() for as long as the job's input list. A job can do
 * without it, so errors are ignored. */
void
inf_job_store_put_sample (InfJobStore *store, const char *job_id, GBytes *sample)
{
  inf_db_execute (store->db, NULL, "INSERT OR REPLACE INTO samples VALUES (?1, ?2)",
                  INF_DB_TEXT (job_id), INF_DB_BYTES (sample));
}

/* Returns: (transfer full): the sample of the job's files, which is empty if it has none */
GBytes *
inf_job_store_get_sample (InfJobStore *store, const char *job_id)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, NULL, "SELECT files FROM samples WHERE job = ?1", INF_DB_TEXT (job_id));
  GBytes *sample = NULL;

  inf_db_next (&query, INF_DB_INTO (sample));
  return sample ?: g_bytes_new (NULL, 0);
}

/* Returns: (transfer none): the record of the files that hosts have */
InfSentFiles *
inf_job_store_get_sent_files (InfJobStore *store)
{
  if (!store->sent_files)
    store->sent_files = inf_sent_files_load (store->db);
  return store->sent_files;
}

/* Returns: (transfer none): for the functions of inf-kept-files.h */
InfDb *
inf_job_store_get_db (InfJobStore *store)
{
  return store->db;
}

static char **
list_ids (InfJobStore *store, const char *sql, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (store->db, error, sql);
  g_autoptr (GStrvBuilder) ids = g_strv_builder_new ();
  char *id;

  while (inf_db_next (&query, INF_DB_INTO (id)))
    {
      g_strv_builder_add (ids, id);
      g_free (id);
    }
  return query.has_failed ? NULL : g_strv_builder_end (ids);
}

/**
 * inf_job_store_list_with_inputs:
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the ids of the jobs for which inf_job_needs_inputs(), and of
 * the runs
 */
char **
inf_job_store_list_with_inputs (InfJobStore *store, GError **error)
{
  return list_ids (store, "SELECT id FROM jobs WHERE needs_inputs" AND_RUNS, error);
}

/* Likewise for the jobs that have not ended. */
char **
inf_job_store_list_unfinished (InfJobStore *store, GError **error)
{
  return list_ids (store, "SELECT id FROM jobs WHERE finished = 0" AND_RUNS, error);
}

/* Returns: (transfer full) (nullable): the names of the jobs for which
 *   inf_job_has_undelivered_outputs() */
char **
inf_job_store_list_undelivered (InfJobStore *store, GError **error)
{
  return list_ids (store, "SELECT name FROM jobs WHERE undelivered = 1", error);
}

void
inf_job_part_free (InfJobPart *part)
{
  if (!part)
    return;
  g_clear_pointer (&part->outputs, g_bytes_unref);
  g_clear_pointer (&part->statement, g_bytes_unref);
  g_free (part->job_id);
  g_free (part);
}

/**
 * inf_job_store_put_part:
 * @error: as for inf_db_fail()
 *
 * Stores @part, the list of output files downloaded from one host. It replaces any list with the
 * same host and run number, except that copies replace only copies. inf_job_store_put() deletes
 * it unless inf_job_needs_outputs().
 *
 * Returns: whether the list was written
 */
gboolean
inf_job_store_put_part (InfJobStore *store, const InfJobPart *part, GError **error)
{
  return inf_db_execute (
      store->db, error, "INSERT OR REPLACE INTO parts VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)",
      INF_DB_TEXT (part->job_id), INF_DB_ID (part->host), INF_DB_INT (part->run_number),
      INF_DB_BYTES (part->outputs), INF_DB_BYTES (part->statement), INF_DB_INT (part->kind),
      INF_DB_INT (part->kind == INF_JOB_PART_COPY));
}

/* Returns whether the final outputs of @host in @run are stored. */
gboolean
inf_job_store_has_outputs (InfJobStore *store, const InfRun *run, const InfPeerId *host)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, NULL,
      "SELECT kind FROM parts WHERE job = ?1 AND host = ?2 AND round = ?3 AND NOT is_copy",
      INF_DB_TEXT (run->id_text), INF_DB_ID (*host), INF_DB_INT (run->number));
  guint kind;

  return inf_db_next (&query, INF_DB_INTO (kind));
}

/**
 * inf_job_store_get_statement:
 * @run: must have hosts
 * @is_copy: whether to read the %INF_JOB_PART_COPY instead of the output files
 *
 * Returns: (transfer full) (nullable): the first host's signed statement for the current run
 */
GBytes *
inf_job_store_get_statement (InfJobStore *store, const InfRun *run, gboolean is_copy)
{
  const InfJobHost *first = run->hosts->pdata[0];
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, NULL,
      "SELECT statement FROM parts WHERE job = ?1 AND host = ?2 AND round = ?3 AND is_copy = ?4",
      INF_DB_TEXT (run->id_text), INF_DB_ID (first->peer_id), INF_DB_INT (run->number),
      INF_DB_INT (is_copy));
  GBytes *statement = NULL;

  inf_db_next (&query, INF_DB_INTO (statement));
  return statement;
}

/**
 * inf_job_store_list_parts:
 * @job_id: (nullable): a job's full id, or %NULL for all jobs
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable) (element-type InfJobPart): the stored lists of output files,
 *   one for each host and run. Corrupt lists are skipped with a warning
 */
GPtrArray *
inf_job_store_list_parts (InfJobStore *store, const char *job_id, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (store->db, error,
                                            "SELECT job, host, round, outputs, statement, kind"
                                            " FROM parts WHERE ?1 IS NULL OR job = ?1",
                                            INF_DB_TEXT (job_id));
  g_autoptr (GPtrArray) parts = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_job_part_free);
  InfJobPart row = { 0 };

  while (inf_db_next (&query, INF_DB_INTO (row.job_id), INF_DB_INTO_ID (row.host),
                      INF_DB_INTO (row.run_number), INF_DB_INTO (row.outputs),
                      INF_DB_INTO (row.statement), INF_DB_INTO (row.kind)))
    {
      g_autoptr (InfJobPart) part = g_memdup2 (&row, sizeof row);
      if (part->outputs && part->statement)
        g_ptr_array_add (parts, g_steal_pointer (&part));
      else
        g_warning ("the stored list of output files for job %s is corrupt", part->job_id);
    }
  return query.has_failed ? NULL : g_steal_pointer (&parts);
}

static gboolean
remove_parts (InfJobStore *store, const char *run_id, guint run_number, GError **error)
{
  return inf_db_execute (store->db, error, "DELETE FROM parts WHERE job = ?1 AND round = ?2",
                         INF_DB_TEXT (run_id), INF_DB_INT (run_number));
}

/**
 * inf_job_store_remove_last_parts:
 * @error: #INF_ERROR_FAILED
 *
 * Forgets the output files of the job's current run, so that they are neither part of the result
 * nor used as checkpoint files.
 */
gboolean
inf_job_store_remove_last_parts (InfJobStore *store, InfRun *run, GError **error)
{
  return remove_parts (store, run->id_text, run->number, error);
}

/* Returns: (transfer full): a commit without changes */
InfJobCommit *
inf_job_commit_new (const InfJob *job, const char *run_id, guint run_number)
{
  InfJobCommit *commit = g_new0 (InfJobCommit, 1);

  commit->job = job;
  commit->run_id = run_id;
  commit->run_number = run_number;
  commit->changes = inf_record_list_new ();
  return commit;
}

void
inf_job_commit_free (InfJobCommit *commit)
{
  g_ptr_array_unref (commit->changes);
  g_bytes_unref (commit->snapshot);
  g_free (commit);
}

/* Fails with #INF_ERROR_INVALID if no later run may start, because it would lack some outputs. */
gboolean
inf_job_commit_check_snapshot (const InfJobCommit *commit, GError **error)
{
  if (!commit->has_too_many_files)
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID, "the job's folder has more than %d files",
                        INF_FILE_LIST_MAX_FILES);
}

static gboolean
put_change (InfJobStore *store, const InfJob *job, InfChange *change, GError **error)
{
  g_autoptr (GBytes) record = inf_message_encode (&inf_change_type, change);
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "INSERT INTO changes VALUES (NULL, ?1, ?2) RETURNING sequence",
      INF_DB_TEXT (job->id_text), INF_DB_BYTES (record));

  /* The statement ends after its only row. */
  if (inf_db_next (&query, INF_DB_INTO (change->sequence)))
    inf_db_next (&query);
  return !query.has_failed;
}

static gboolean
write_commit (InfJobStore *store, InfJobCommit *commit, const InfTaskRecord *tasks, GError **error)
{
  const InfJob *job = commit->job;

  for (guint i = 0; i < commit->changes->len; i++)
    if (!put_change (store, job, commit->changes->pdata[i], error))
      return FALSE;
  if (commit->snapshot && !inf_job_store_put_inputs (store, job->id_text, commit->snapshot, error))
    return FALSE;
  if (tasks && !inf_job_store_append_tasks (store, job, tasks, error))
    return FALSE;
  if (commit->savepoint)
    return inf_job_store_put_part (store, commit->savepoint, error);
  return remove_parts (store, commit->run_id, commit->run_number, error);
}

/**
 * inf_job_store_commit:
 * @tasks: (nullable): the record of the array tasks that have made the changes
 * @error: as for inf_db_fail()
 *
 * Stores all of @commit and @tasks, or nothing. Sets the sequence of each change.
 */
gboolean
inf_job_store_commit (InfJobStore *store, InfJobCommit *commit, const InfTaskRecord *tasks,
                      GError **error)
{
  gboolean is_written
      = inf_db_begin (store->db, error) && write_commit (store, commit, tasks, error);

  return inf_db_end (store->db, is_written, error);
}

/**
 * inf_job_store_list_changes:
 * @error: #INF_ERROR_CORRUPT or #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable) (element-type InfChange): those of the job that are not known
 *   to be merged, in their order
 */
GPtrArray *
inf_job_store_list_changes (InfJobStore *store, const char *job_id, GError **error)
{
  g_auto (InfDbQuery) query = inf_db_query (
      store->db, error, "SELECT sequence, record FROM changes WHERE job = ?1 ORDER BY sequence",
      INF_DB_TEXT (job_id));
  g_autoptr (GPtrArray) changes = inf_record_list_new ();
  GBytes *column;
  guint sequence;

  while (inf_db_next (&query, INF_DB_INTO (sequence), INF_DB_INTO (column)))
    {
      g_autoptr (GBytes) record = column;
      InfChange *change = record ? inf_message_decode (&inf_change_type, record, NULL) : NULL;

      if (!change)
        {
          inf_error_set (error, INF_ERROR_CORRUPT, "a stored list of output files is corrupt");
          return NULL;
        }
      change->sequence = sequence;
      g_ptr_array_add (changes, change);
    }
  return query.has_failed ? NULL : g_steal_pointer (&changes);
}

/* Forgets a @change that has been merged. The error is as for inf_db_fail(). */
gboolean
inf_job_store_remove_change (InfJobStore *store, const InfChange *change, GError **error)
{
  return inf_db_execute (store->db, error, "DELETE FROM changes WHERE sequence = ?1",
                         INF_DB_INT (change->sequence));
}
