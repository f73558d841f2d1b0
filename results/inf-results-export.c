#include "results/inf-results-private.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-paths.h"
#include "common/inf-sparse.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-tools.h"
#include "results/inf-append-journal.h"
#include "results/inf-cache-stamps.h"
#include "results/inf-export-rules.h"
#include "results/inf-result-backup.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <errno.h>
#include <fcntl.h>
#include <glib/gstdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

/* Copies a result to a directory that the user chose. If that is the job's project, each of the
 * job's input folders gets an export of its own. This file gathers the facts about each output, and
 * does what inf_export_decide() says. */

/* The kernel does not follow longer chains of links. */
#define MAX_LINK_DEPTH 40
#define DESTINATION_LOCK_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
#define RESULT_LOCK_TIMEOUT_US G_TIME_SPAN_HOUR

/* An output to export. Its entry has the path in the destination directory, and its facts have
 * the job path. The paths belong to the manifest. */
typedef struct
{
  InfResultManifestOutput output;
  InfResultMergeState *merge; /* in the manifest */
  const char *result_path;
  char *linked_path;         /* the job path that a link leads to */
  const InfTreeEntry *input; /* with the same path, or NULL */
  guint64 input_bytes;
  struct stat existing; /* file at the destination; st_mode is 0 if none */
  InfExportFacts facts;
  InfExportDecision decision;
  InfObject merged; /* the local file with the appended part */
} Item;

/* The export to one directory. */
typedef struct
{
  /* These are the same for all directories. */
  const InfResultManifest *manifest;
  GPtrArray *superseded;          /* the manifests of the job's earlier results */
  GPtrArray *superseded_journals; /* in the same order */
  int from_fd;
  gboolean is_merge; /* see inf_results_export_merged() */
  gboolean force;
  InfCopy *copy;
  InfExportReport *report;
  char **names;
  char *staging_name;
  GHashTable *known;    /* the set of the real paths that the job got or wrote, for links */
  GHashTable *writable; /* the set of sent job paths, and of folders known to be from a job */
  InfAppendJournal *journal;
  InfProvenance *provenance;

  const InfResultFolder *input_folder; /* NULL for the directory that the user chose */
  char *top;                           /* the job path of the directory */
  int to_fd;
  char *real_directory;        /* NULL if the directory cannot be used */
  GError *error;               /* why not */
  gboolean is_new;             /* this export created the directory */
  GPtrArray *items;            /* borrowed */
  GPtrArray *search_path;      /* the folders in PATH, relative to the directory */
  GHashTable *planned;         /* the set of the paths and parents of all outputs */
  GHashTable *new_directories; /* the set of those that the export creates, or NULL */
  InfCacheStamps *cache_stamps;
} Export;

/* The exports of one result. */
typedef struct
{
  Export *chosen;             /* to the directory that the user chose */
  GPtrArray *exports;         /* all of them, starting with @chosen */
  GHashTable *by_folder;      /* InfResultFolder → its Export, or @chosen if it gets no outputs */
  const InfTree *all_outputs; /* including those that an array has exported before */
} Delivery;

GMutex inf_results_destination_lock;

/* Returns: %FALSE if the lock is still taken after the timeout, or @copy was cancelled */
static gboolean
lock_directory (int fd, gint64 timeout_us, InfCopy *copy)
{
  gint64 deadline_us = g_get_monotonic_time () + timeout_us;

  while (flock (fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
    {
      if (g_get_monotonic_time () > deadline_us || !inf_copy_advance (copy, 0, NULL))
        return FALSE;
      g_usleep (10 * G_TIME_SPAN_MILLISECOND);
    }
  return TRUE;
}

/* Returns: (transfer full): the absolute path of the destination of @item */
static char *
locate (Export *export, const Item *item)
{
  return g_build_filename (export->real_directory, item->output.entry.path, NULL);
}

/* Returns: (transfer full): the job path of @path, which is relative to the destination */
static char *
to_job_path (Export *export, const char *path)
{
  return g_build_filename (export->top, path, NULL);
}

/* Returns whether a submission has read the local file of @item. In any other directory, the same
 * name may belong to a file that was never sent. */
static gboolean
is_submitted (Export *export, const Item *item)
{
  return export->report->is_project && inf_output_rule_is_submitted (item->input);
}

/* Returns: whether the destination has @entry, under the name @path */
static gboolean
is_identical (Export *export, InfTreeEntry entry, const char *path, InfCopy *copy)
{
  entry.path = path;
  return inf_result_file_check (export->to_fd, &entry, copy) == INF_RESULT_VERIFIED;
}

static void
read_magic (int fd, char magic[4])
{
  gssize n = fd < 0 ? 0 : pread (fd, magic, 4, 0);

  memset (magic + MAX (n, 0), 0, (gsize)(4 - MAX (n, 0)));
}

static InfObject
hash_target (const char *target)
{
  InfObject object = { 0 };

  inf_sha256_of_data (target, strlen (target), object.id.bytes);
  return object;
}

/* Returns: whether the destination has the version that an earlier batch exported */
static gboolean
has_exported_version (Export *export, const Item *item, InfCopy *copy)
{
  const InfObject *exported = &item->output.merge.exported;
  char target[PATH_MAX] = "";

  if (item->facts.kind == INF_ENTRY_FILE)
    return is_identical (export, (InfTreeEntry){ .object = *exported }, item->output.entry.path,
                         copy);
  if (readlinkat (export->to_fd, item->output.entry.path, target, sizeof target - 1) < 0)
    return FALSE;
  const InfObject found = hash_target (target);
  return inf_object_equal (&found, exported);
}

/* Returns whether the local file or link of @item was neither sent nor delivered. By guessing its
 * content, a host must not gain the right to replace it with its next checkpoint, or in a retry. */
static gboolean
is_unsent_own_file (Export *export, const Item *item)
{
  if (item->facts.kind == INF_ENTRY_DIRECTORY || is_submitted (export, item))
    return FALSE;
  g_autofree char *path = locate (export, item);
  return export->provenance && !inf_provenance_was_delivered (export->provenance, path);
}

/* Returns whether the input of @item came from a host or another directory, while the local file is
 * the user's. Such an input is only a guess, and gives no right to replace the file or append to
 * it.
 * @content: (nullable): that of the local file, if it is known */
static gboolean
has_guessed_input (Export *export, const Item *item, const InfObject *content)
{
  if (!item->input || is_submitted (export, item))
    return FALSE;
  /* Links are not recorded, so each counts as the user's. */
  if (item->input->kind == INF_ENTRY_LINK)
    return TRUE;
  g_autofree char *path = locate (export, item);
  if (inf_provenance_is_created (export->provenance, path, content))
    return FALSE;
  return inf_provenance_get_write_mode (export->provenance, path) != INF_WRITE_APPENDED;
}

static gboolean
is_superseded (Export *export, const Item *item, InfCopy *copy)
{
  if (inf_object_is_known (&item->output.merge.exported))
    return has_exported_version (export, item, copy);
  for (guint i = 0; i < export->superseded->len; i++)
    {
      const InfResultManifestOutput *earlier
          = inf_result_manifest_find_output (export->superseded->pdata[i], item->result_path);

      if (earlier && earlier->entry.kind == item->facts.kind
          && is_identical (export, earlier->entry, item->output.entry.path, copy))
        return !is_unsent_own_file (export, item);
    }
  return FALSE;
}

/* Finds out what the job has appended to the local file @fd, also before it was retried. */
static void
find_delivered_part (Export *export, Item *item, int fd)
{
  InfExportFacts *facts = &item->facts;
  guint64 end_bytes = item->input_bytes;
  inf_autofd int output_fd = inf_result_file_open (export->from_fd, item->result_path, NULL);

  /* The journal of a removed result is gone too. */
  facts->local_has_stale_part = export->superseded->len < export->manifest->n_earlier_results;
  for (guint i = 0; i <= export->superseded->len; i++)
    {
      const InfAppendJournal *journal
          = i > 0 ? export->superseded_journals->pdata[i - 1] : export->journal;
      const InfObject *delivered
          = inf_append_journal_find (journal, export->real_directory, item->output.entry.path, fd);

      if (!delivered)
        continue;
      if (i == 0 && inf_object_equal (delivered, &item->output.entry.object))
        facts->was_appended = TRUE;
      else if (inf_result_file_starts_with (output_fd, delivered))
        end_bytes = MAX (end_bytes, delivered->size_bytes);
      else
        facts->local_has_stale_part = TRUE;
    }
  facts->delivered_bytes = end_bytes - item->input_bytes;
}

/* @length: of the start of @path that is a folder, including its slash */
static gboolean
will_have (Export *export, const char *path, int length, const char *name)
{
  g_autofree char *child = g_strdup_printf ("%.*s%s", length, path, name);
  struct stat info;

  return g_hash_table_contains (export->planned, child)
         || fstatat (export->to_fd, child, &info, AT_SYMLINK_NOFOLLOW) == 0;
}

/* A repository needs no special name, and its configuration can run commands. The file "commondir"
 * says that "refs" is elsewhere. */
static gboolean
is_in_repository (Export *export, const char *path)
{
  for (int i = 0; path[i]; i++)
    if ((i == 0 || path[i - 1] == '/') && will_have (export, path, i, "HEAD")
        && (will_have (export, path, i, "refs") || will_have (export, path, i, "commondir")))
      return TRUE;
  return FALSE;
}

/* Returns whether only jobs have written the local file of @item. That matters only for programs,
 * so other files are not hashed to find out. */
static gboolean
is_program_from_job (Export *export, const Item *item)
{
  InfLocalState local = item->facts.local;
  g_autofree char *path = locate (export, item);

  if (!S_ISREG (item->existing.st_mode) || item->facts.kind != INF_ENTRY_FILE)
    return FALSE;
  if (local == INF_LOCAL_SENT)
    return inf_provenance_is_created (export->provenance, path, &item->input->object);
  return local == INF_LOCAL_DIFFERENT && item->facts.local_is_executable
         && inf_provenance_is_created (export->provenance, path, NULL);
}

/* Examines the destination of @item, and decides what to do. */
static void
decide (Export *export, Item *item, InfCopy *copy)
{
  InfExportFacts *facts = &item->facts;
  const InfTreeEntry *input = item->input;
  const char *path = item->output.entry.path;
  gboolean is_reachable = inf_tree_stat (export->to_fd, path, &item->existing);
  mode_t mode = item->existing.st_mode;
  inf_autofd int fd = S_ISREG (mode) ? inf_result_file_open (export->to_fd, path, NULL) : -1;

  if (mode == 0)
    facts->local = is_reachable ? INF_LOCAL_NOTHING : INF_LOCAL_BLOCKED;
  else if (is_identical (export, item->output.entry, path, copy))
    facts->local = INF_LOCAL_SAME;
  else if (facts->kind == INF_ENTRY_DIRECTORY || !(S_ISREG (mode) || S_ISLNK (mode)))
    facts->local = INF_LOCAL_BLOCKED;
  else if (input && input->kind == facts->kind && is_identical (export, *input, path, copy)
           && !has_guessed_input (export, item, &input->object))
    facts->local = INF_LOCAL_SENT;
  else
    facts->local = INF_LOCAL_DIFFERENT;
  facts->is_in_repository = is_in_repository (export, path);
  facts->local_is_superseded = is_superseded (export, item, copy);
  facts->local_is_interim = facts->local_is_superseded && !item->merge->needs_backup
                            && inf_object_is_known (&item->merge->exported);
  read_magic (fd, facts->local_magic);
  facts->local_is_executable = S_ISREG (mode) && (mode & 0111);
  facts->local_is_link = S_ISLNK (mode);
  facts->local_is_from_job = is_program_from_job (export, item);
  facts->local_version = (InfOutputVersion){ 0 };
  facts->was_appended = FALSE;
  if (fd >= 0 && inf_output_rule_is_appended (facts->version, input)
      && !has_guessed_input (export, item, NULL))
    {
      g_autofree char *absolute = locate (export, item);

      facts->local_version = inf_result_file_examine (
          fd, inf_provenance_get_write_mode (export->provenance, absolute), input);
      find_delivered_part (export, item, fd);
    }
  item->decision = inf_export_decide (facts);
  item->output.entry.mode = item->decision.is_executable ? 0111 : 0;
}

static gboolean
is_in_search_path (Export *export, const char *path)
{
  for (guint i = 0; i < export->search_path->len; i++)
    {
      const char *folder = export->search_path->pdata[i];
      const char *name = *folder ? inf_path_get_below (path, folder) : path;

      if ((name && !strchr (name, '/')) || inf_path_is_within (folder, path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_writable (Export *export, const char *folder)
{
  g_autofree char *job_path = to_job_path (export, folder);

  if (g_hash_table_contains (export->writable, job_path))
    return TRUE;
  g_autofree char *path = g_build_filename (export->real_directory, folder, NULL);
  /* Another export may have created the folder, and not yet recorded it. */
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_results_destination_lock);
  return inf_provenance_is_delivered (export->provenance, path)
         && g_hash_table_add (export->writable, g_steal_pointer (&job_path));
}

/* Returns whether @folder has the software of a venv or conda environment. The rest of an
 * environment's directory may be a project. */
static gboolean
is_environment_folder (Export *export, const char *folder)
{
  g_autofree char *venv = g_build_filename (folder, "../pyvenv.cfg", NULL);
  g_autofree char *conda = g_build_filename (folder, "../conda-meta", NULL);

  return (faccessat (export->to_fd, venv, F_OK, 0) == 0
          || faccessat (export->to_fd, conda, F_OK, 0) == 0)
         && (strchr (folder, '/') || inf_result_folder_has_software_name (folder));
}

/* Also sets `is_in_environment`.
 * Returns: (transfer full) (nullable): see #InfExportFacts, but relative to the destination */
static char *
find_unsent_folder (Export *export, Item *item)
{
  const char *path = item->output.entry.path;
  char *unsent = NULL;
  struct stat info;

  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));

      if (!inf_tree_stat (export->to_fd, folder, &info) || !S_ISDIR (info.st_mode))
        break;
      item->facts.is_in_environment = is_environment_folder (export, folder);
      if (item->facts.is_in_environment)
        return unsent ?: strchr (folder, '/') ? g_path_get_dirname (folder) : g_strdup (folder);
      if (g_hash_table_contains (export->writable, item->facts.path)
          || is_writable (export, folder))
        g_clear_pointer (&unsent, g_free);
      else if (!unsent)
        unsent = g_steal_pointer (&folder);
    }
  return unsent;
}

/* Gathers the facts that don't depend on the destination's files.
 * Returns: the disk space that a copy of the output needs */
static guint64
examine_output (Export *export, Item *item)
{
  const InfTreeEntry *output = &item->output.entry;
  const InfTreeEntry *input = item->input
      = inf_tree_lookup (export->manifest->inputs, item->facts.path);
  InfExportFacts *facts = &item->facts;
  inf_autofd int fd = inf_result_file_open (export->from_fd, item->result_path, NULL);
  g_autofree char *unsent_folder = find_unsent_folder (export, item);
  gboolean is_made_by_array
      = export->is_merge && export->manifest->creating_attempt == export->manifest->attempt;

  facts->manifest = export->manifest;
  facts->names = export->names;
  facts->force = export->force;
  facts->is_input_folder = export->input_folder != NULL;
  facts->is_new_directory = export->is_new || (is_made_by_array && !export->report->is_project);
  facts->job_path = inf_result_path_get_job_path (item->result_path);
  facts->unsent_folder = unsent_folder ? to_job_path (export, unsent_folder) : NULL;
  facts->kind = output->kind;
  facts->size_bytes = output->object.size_bytes;
  facts->is_executable = inf_tree_entry_is_executable (output);
  facts->is_in_search_path = is_in_search_path (export, output->path);
  facts->lacks_cache_stamp
      = export->cache_stamps && inf_cache_stamps_has_mismatch (export->cache_stamps, facts);
  facts->version = inf_result_file_examine (fd, output->write_mode, input);
  facts->is_spare = item->output.is_spare;
  item->input_bytes = input ? input->object.size_bytes : 0;
  read_magic (fd, facts->magic);
  return inf_result_file_count_space (fd);
}

static void
fail (Export *export, Item *item, GError *error)
{
  item->decision = (InfExportDecision){ INF_EXPORT_ACTION_NONE, INF_EXPORT_FAILED };
  if (export->report->error)
    g_error_free (error);
  else
    export->report->error = error;
}

static gboolean
is_to_be_written (const Item *item)
{
  return item->decision.action >= INF_EXPORT_ACTION_WRITE;
}

static gboolean
copy_to_staging (Export *export, GPtrArray *items, int staging_fd, GError **error)
{
  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      const InfResultManifestOutput *output = &item->output;
      gboolean is_file = output->entry.kind == INF_ENTRY_FILE;
      inf_autofd int fd
          = is_file ? inf_result_file_open (export->from_fd, item->result_path, error) : -1;
      const InfTreeSource source = { fd, export->copy, output->verified_ctime_ns };

      if (is_file && fd < 0)
        return FALSE;
      if (!inf_tree_write (staging_fd, INF_TREE_RESULT, &output->entry, &source, error))
        return FALSE;
    }
  return inf_result_file_sync (staging_fd, items, error);
}

/* Returns whether the destination file has changed since decide() examined it. Copying may have
 * taken minutes, during which the user or another job may have written the file. */
static gboolean
has_changed (Export *export, const Item *item)
{
  const struct stat *before = &item->existing;
  struct stat now;

  inf_tree_stat (export->to_fd, item->output.entry.path, &now);
  return now.st_mode != before->st_mode || now.st_ino != before->st_ino
         || now.st_size != before->st_size || now.st_mtim.tv_sec != before->st_mtim.tv_sec
         || now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

/* Copies the local file or link that @item replaces into the result.
 * @unsynced: receives the copy */
static gboolean
back_up (Export *export, const Item *item, InfCopy *copy, InfTree *unsynced, GError **error)
{
  InfTreeEntry old = { .path = item->facts.path,
                       .mode = item->existing.st_mode & 0777,
                       .mtime_unix_ns = inf_file_time_from_timespec (&item->existing.st_mtim) };

  if (S_ISLNK (item->existing.st_mode))
    {
      g_autofree char *path = locate (export, item);
      g_autofree char *target = g_file_read_link (path, error);

      old.kind = INF_ENTRY_LINK;
      old.target = target;
      return target && inf_result_backup_save (export->from_fd, &old, -1, copy, unsynced, error);
    }
  inf_autofd int fd = inf_result_file_open (export->to_fd, item->output.entry.path, error);
  if (fd < 0)
    return FALSE;
  if (item->facts.local == INF_LOCAL_SENT)
    old.object = item->input->object;
  else if (!inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, old.object.id.bytes, &old.object.size_bytes,
                             error))
    return FALSE;
  return inf_result_backup_save (export->from_fd, &old, fd, copy, unsynced, error);
}

/* Saves the old versions of all @items, before the destination is locked. */
static gboolean
back_up_all (Export *export, GPtrArray *items, GError **error)
{
  g_autoptr (InfTree) backups = inf_tree_new ();

  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      g_autoptr (GError) local = NULL;

      if (item->decision.note != INF_EXPORT_REPLACED)
        continue;
      gboolean is_saved = back_up (export, item, export->copy, backups, &local);
      /* If another export was faster, prepare_move() decides again. */
      if (is_saved || has_changed (export, item))
        continue;
      g_propagate_prefixed_error (error, g_steal_pointer (&local), "cannot save an old version: ");
      return FALSE;
    }
  return inf_result_file_sync (export->from_fd, backups, error);
}

/* Decides about @item while the destination is locked, and saves any version that it replaces. */
static void
decide_finally (Export *export, Item *item)
{
  g_autoptr (InfTree) backups = inf_tree_new ();
  GError *error = NULL;

  decide (export, item, NULL);
  if (item->decision.note != INF_EXPORT_REPLACED)
    return;
  if (!back_up (export, item, NULL, backups, &error)
      || !inf_result_file_sync (export->from_fd, backups, &error))
    fail (export, item, error);
}

/* Replaces the staged output with the local file, followed by the part that the job added. */
static gboolean
stage_appended (Export *export, const Item *item, int staging_fd, GError **error)
{
  const char *path = item->output.entry.path;
  inf_autofd int output_fd = inf_result_file_open (staging_fd, path, error);
  inf_autofd int local_fd = output_fd >= 0 ? inf_result_file_open (export->to_fd, path, error) : -1;

  if (item->input_bytes + item->facts.delivered_bytes == 0)
    item->merge->repeats_header |= inf_result_file_repeats_header (output_fd, local_fd);
  return local_fd >= 0
         && inf_result_file_concatenate (local_fd, output_fd,
                                         item->input_bytes + item->facts.delivered_bytes,
                                         staging_fd, path, error);
}

/* Records the staged file @fd, which has lines that the job appended. */
static gboolean
record_appended (Export *export, Item *item, int fd, GError **error)
{
  g_autofree char *path = locate (export, item);
  gboolean is_merged = item->decision.action == INF_EXPORT_ACTION_APPEND;
  gboolean is_all_appended = item->facts.local_version.mode == INF_WRITE_APPENDED
                             || (!is_merged && item->input_bytes == 0);
  InfObject content = item->output.entry.object;

  if (is_merged
      && !inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, content.id.bytes, &content.size_bytes, error))
    return FALSE;
  item->merged = content;
  inf_append_journal_add (export->journal, export->real_directory, item->output.entry.path,
                          &item->output.entry.object, &content);
  return !is_all_appended
         || inf_provenance_add_appended (export->provenance, path, &content, error);
}

/* Brings the decision and the staged file up to date. Returns whether @item is in the journal. */
static gboolean
prepare_move (Export *export, Item *item, int staging_fd)
{
  InfExportDecision before = item->decision;
  GError *error = NULL;

  if (has_changed (export, item) || is_in_repository (export, item->output.entry.path))
    decide_finally (export, item);
  /* The staged file's mode follows the first decision. */
  if (is_to_be_written (item) && before.is_executable != item->decision.is_executable
      && item->decision.action != INF_EXPORT_ACTION_WRITE_BESIDE)
    item->decision = (InfExportDecision){ INF_EXPORT_ACTION_WRITE_BESIDE, INF_EXPORT_CONFLICT };

  gboolean appends = item->decision.action == INF_EXPORT_ACTION_APPEND;
  if (!appends
      && !(inf_output_rule_is_appended (item->facts.version, item->input)
           && item->decision.action == INF_EXPORT_ACTION_WRITE))
    return FALSE;
  inf_autofd int fd = !appends || stage_appended (export, item, staging_fd, &error)
                          ? inf_result_file_open (staging_fd, item->output.entry.path, &error)
                          : -1;
  if (fd >= 0 && record_appended (export, item, fd, &error))
    return TRUE;
  fail (export, item, error);
  return FALSE;
}

/* Returns: (transfer full): a name such as "table.JOB.csv" for a conflicting output. It is unused,
 *   or an earlier export has written the same output there */
static char *
choose_path_beside (Export *export, const Item *item)
{
  const char *path = item->output.entry.path, *slash = strrchr (path, '/');
  const char *suffix = strrchr ((slash ? slash + 1 : path) + 1, '.') ?: path + strlen (path);
  struct stat info;

  for (guint n = 1;; n++)
    {
      g_autofree char *number = n > 1 ? g_strdup_printf (".%u", n) : g_strdup ("");
      g_autofree char *beside = g_strdup_printf ("%.*s.%s%s%s", (int)(suffix - path), path,
                                                 export->report->name, number, suffix);

      inf_tree_stat (export->to_fd, beside, &info);
      if (!g_hash_table_contains (export->planned, beside)
          && (info.st_mode == 0 || is_identical (export, item->output.entry, beside, NULL)))
        return g_steal_pointer (&beside);
    }
}

/* @staging_fd: has the output, if that is a regular file */
static void
move_into_place (Export *export, Item *item, int staging_fd)
{
  InfTreeEntry output = item->output.entry;
  InfExportAction action = item->decision.action;
  g_autofree char *beside
      = action == INF_EXPORT_ACTION_WRITE_BESIDE ? choose_path_beside (export, item) : NULL;
  GError *error = NULL;

  if (!is_to_be_written (item))
    return;
  output.path = beside ?: output.path;
  if (output.kind == INF_ENTRY_DIRECTORY)
    inf_tree_write (export->to_fd, INF_TREE_RESULT, &output, NULL, &error);
  else if (!beside && has_changed (export, item))
    inf_error_set (&error, INF_ERROR_FAILED, "'%s' is being changed", output.path);
  else if (output.kind == INF_ENTRY_LINK)
    inf_result_file_write_link (export->to_fd, &output, &error);
  else
    inf_result_file_move (staging_fd, item->output.entry.path, export->to_fd, output.path, &error);
  if (error)
    fail (export, item, error);
  else if (!beside && output.kind == INF_ENTRY_FILE)
    g_hash_table_add (export->known, locate (export, item));
  else if (beside && !export->report->first_beside)
    export->report->first_beside = to_job_path (export, beside);
}

/* Returns: (transfer full): the set of directories that writing @items will create */
static GHashTable *
list_new_directories (Export *export, GPtrArray *items)
{
  GHashTable *directories = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  struct stat info;

  for (guint i = 0; i < items->len; i++)
    {
      const char *path = ((const Item *)items->pdata[i])->output.entry.path;

      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          g_autofree char *parent = g_strndup (path, (gsize)(slash - path));
          if (!g_hash_table_contains (directories, parent)
              && fstatat (export->to_fd, parent, &info, AT_SYMLINK_NOFOLLOW) != 0)
            g_hash_table_add (directories, g_steal_pointer (&parent));
        }
    }
  return directories;
}

/* Sets the modification times of the files that were skipped as identical, and of the
 * directories that the export created. */
static void
set_remaining_times (Export *export)
{
  const GPtrArray *items = export->items;
  GHashTableIter iter;
  gpointer path;
  struct stat info;

  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      if (item->decision.action == INF_EXPORT_ACTION_SET_TIME && !has_changed (export, item))
        inf_file_time_set (export->to_fd, item->output.entry.path,
                           item->output.entry.mtime_unix_ns);
    }
  g_hash_table_iter_init (&iter, export->new_directories);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      g_autofree char *job_path = to_job_path (export, path);

      if (fstatat (export->from_fd, job_path, &info, AT_SYMLINK_NOFOLLOW) == 0)
        inf_tree_set_directory_time (export->to_fd, path,
                                     inf_file_time_from_timespec (&info.st_mtim));
    }
}

/* Lists the file that @item is about to become; without content if the user had a part in it */
static void
list_created (Export *export, const Item *item, InfTree *created)
{
  g_autofree char *path = locate (export, item);
  const InfObject *old = item->facts.local == INF_LOCAL_SENT ? &item->input->object : NULL;
  InfTreeEntry file = { item->output.entry.path };

  if (item->facts.local == INF_LOCAL_NOTHING
      || inf_provenance_is_created (export->provenance, path, old))
    file.object = item->decision.action == INF_EXPORT_ACTION_APPEND ? item->merged
                                                                    : item->output.entry.object;
  inf_tree_add (created, &file);
}

/* Creates the folders for @items, and records them and the files before any file appears. An
 * export that is repeated after a crash then finds its own folders. */
static gboolean
record_delivery (Export *export, GPtrArray *items, GError **error)
{
  g_autoptr (InfTree) entries = inf_tree_new (), created = inf_tree_new ();
  struct stat info;

  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      gboolean is_file = item->facts.kind == INF_ENTRY_FILE;
      const char *end = item->facts.kind == INF_ENTRY_DIRECTORY ? "/" : "";
      g_autofree char *path = g_strconcat (item->output.entry.path, end, NULL);

      if (is_file && is_to_be_written (item) && item->decision.note != INF_EXPORT_CONFLICT)
        list_created (export, item, created);
      if (item->decision.action != INF_EXPORT_ACTION_WRITE)
        continue;
      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          g_autofree char *name = g_strndup (path, (gsize)(slash - path));
          const InfTreeEntry folder = { name, .kind = INF_ENTRY_DIRECTORY,
                                        .mtime_unix_ns = item->output.entry.mtime_unix_ns };

          if (!inf_tree_stat (export->to_fd, name, &info) || info.st_mode != 0
              || !inf_tree_write (export->to_fd, INF_TREE_RESULT, &folder, NULL, NULL))
            continue;
          inf_tree_add (entries, &folder);
          g_hash_table_add (export->known, g_build_filename (export->real_directory, name, NULL));
        }
      if (is_file)
        inf_tree_add (entries, &item->output.entry);
    }
  return inf_provenance_add_delivered (export->provenance, export->real_directory, entries, created,
                                       error)
         && (inf_db_wait_saved ()
             || inf_error_set (error, INF_ERROR_FAILED, "cannot save state to disk"));
}

/* Moves the staged @items into the destination, with no other export running. */
static gboolean
commit (Export *export, GPtrArray *items, int staging_fd, GError **error)
{
  g_autoptr (GPtrArray) journaled = g_ptr_array_new ();

  for (guint i = 0; i < items->len; i++)
    if (prepare_move (export, items->pdata[i], staging_fd))
      g_ptr_array_add (journaled, items->pdata[i]);
  if (!inf_result_file_sync (staging_fd, journaled, error)
      || !record_delivery (export, items, error)
      || !inf_append_journal_save (export->journal, error))
    return FALSE;
  for (guint i = 0; i < items->len; i++)
    move_into_place (export, items->pdata[i], staging_fd);
  /* The renames must reach the disk before a journal confirms them. */
  inf_result_file_sync (export->to_fd, export->is_merge ? items : journaled, NULL);
  return TRUE;
}

static void
remove_staging (Export *export)
{
  g_autofree char *path = g_build_filename (export->real_directory, export->staging_name, NULL);

  if (unlink (path) != 0)
    inf_tree_remove (path, NULL);
}

/* Copies the outputs into a temporary directory inside the destination, and then renames them
 * into place. No file appears before all are verified and on disk. */
static gboolean
write_items (Export *export, GPtrArray *items, GError **error)
{
  const char *staging = export->staging_name;
  inf_autofd int staging_fd
      = mkdirat (export->to_fd, staging, 0700) == 0
            ? openat (export->to_fd, staging, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC)
            : -1;

  if (staging_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to '%s'",
                                export->real_directory);
  gboolean ok
      = copy_to_staging (export, items, staging_fd, error) && back_up_all (export, items, error);
  /* Another node may export to the same directory. Any program can hold this lock, and then
   * has_changed() must do. */
  lock_directory (export->to_fd, ok ? DESTINATION_LOCK_TIMEOUT_US : 0, NULL);
  g_mutex_lock (&inf_results_destination_lock);
  ok = ok && commit (export, items, staging_fd, error);
  g_mutex_unlock (&inf_results_destination_lock);
  flock (export->to_fd, LOCK_UN);
  if (inf_append_journal_settle (export->journal, NULL) || !ok)
    remove_staging (export);
  return ok;
}

static void
item_free (gpointer data)
{
  g_autofree Item *item = data;

  g_free ((char *)item->output.entry.target);
  g_free ((char *)item->facts.unsent_folder);
  g_free (item->linked_path);
}

/* Returns: (transfer full) (element-type Item): one for each output */
static GPtrArray *
list_items (const InfResultManifest *manifest)
{
  GPtrArray *items = g_ptr_array_new_with_free_func (item_free);

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      InfResultManifestOutput *output = manifest->outputs->pdata[i];
      Item item = { .output = *output, .merge = &output->merge, .result_path = output->entry.path };

      item.output.entry.target = g_strdup (output->entry.target);
      g_ptr_array_add (items, g_memdup2 (&item, sizeof item));
    }
  inf_result_path_restore (manifest, items);
  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      const InfTreeEntry *entry = &item->output.entry;

      item->facts.path = entry->path;
      if (entry->kind != INF_ENTRY_LINK)
        continue;
      g_autofree char *destination = inf_link_get_destination (entry->path, entry->target);
      item->linked_path = g_strdup (destination + 1);
    }
  return items;
}

/* Selects the outputs in @directory for export. They are not trusted like files that the user
 * named individually, because the host chose their names.
 *
 * Returns: whether @directory has any outputs */
static gboolean
select_directory (GPtrArray *items, const char *directory)
{
  g_autofree char *prefix = g_strconcat (directory, "/", NULL);
  gboolean is_found = FALSE;

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];

      if (g_str_has_prefix (item->facts.path, prefix)
          || g_str_has_prefix (item->result_path, prefix))
        is_found = item->facts.is_selected = TRUE;
    }
  return is_found;
}

/* Returns: (transfer full): @name without the "./" and "/" that a shell's completion adds */
static char *
trim_name (const char *name)
{
  while (g_str_has_prefix (name, "./"))
    name += 2;
  return g_strndup (name, strlen (name) - (g_str_has_suffix (name, "/") ? 1 : 0));
}

/* Messages show the files in an input folder by their absolute paths, so those are names too.
 * Returns: (transfer full): the job paths for @names (nullable) */
static char **
list_requested_paths (const char *const *names)
{
  g_autoptr (GStrvBuilder) paths = g_strv_builder_new ();

  for (; names && *names; names++)
    {
      g_autofree char *path
          = g_strconcat (g_path_is_absolute (*names) ? INF_JOB_FOLDER_OUTSIDE : "", *names, NULL);

      g_strv_builder_add (paths, path);
    }
  return g_strv_builder_end (paths);
}

static gboolean
mark_requested (GPtrArray *items, const char *result, const char *const *names, GError **error)
{
  g_autoptr (GHashTable) by_path = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      g_hash_table_insert (by_path, (char *)item->facts.path, item);
      /* One output's path in the result can be another's destination, which takes precedence. */
      if (!g_hash_table_contains (by_path, item->result_path))
        g_hash_table_insert (by_path, (char *)item->result_path, item);
    }
  for (; *names; names++)
    {
      g_autofree char *name = trim_name (*names);
      Item *item = g_hash_table_lookup (by_path, name);

      if (item)
        item->facts.is_selected = item->facts.is_requested = TRUE;
      else if (!select_directory (items, name))
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "result '%s' has no output '%s'", result,
                              *names);
    }
  return TRUE;
}

static void
export_free (gpointer data)
{
  g_autofree Export *export = data;

  inf_fd_clear (&export->to_fd);
  g_free (export->top);
  g_free (export->real_directory);
  g_clear_error (&export->error);
  g_ptr_array_unref (export->items);
  g_ptr_array_unref (export->search_path);
  g_hash_table_unref (export->planned);
  g_clear_pointer (&export->new_directories, g_hash_table_unref);
  g_clear_pointer (&export->cache_stamps, inf_cache_stamps_free);
}

/* @shared: has the fields that are the same for all directories
 * Returns: (transfer none): an export whose directory is not open yet */
static Export *
add_export (Delivery *delivery, const Export *shared, const InfResultFolder *input_folder)
{
  Export *export = g_memdup2 (shared, sizeof *shared);

  export->input_folder = input_folder;
  if (input_folder && input_folder->is_file)
    export->top = g_path_get_dirname (input_folder->job_path);
  else
    export->top = g_strdup (input_folder ? input_folder->job_path : "");
  export->to_fd = -1;
  export->real_directory = NULL;
  export->error = NULL;
  export->is_new = FALSE;
  export->new_directories = NULL;
  export->cache_stamps = NULL;
  export->items = g_ptr_array_new ();
  export->search_path = g_ptr_array_new_with_free_func (g_free);
  export->planned = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_ptr_array_add (delivery->exports, export);
  return export;
}

/* Opens the very folder that the job got. If it is gone, its outputs will fail. */
static void
open_job_folder (Export *export, const InfResultFolder *folder)
{
  export->to_fd = inf_result_folder_open (folder, &export->error);
  if (export->to_fd >= 0)
    export->real_directory = inf_path_resolve (folder->path);
}

/* Returns: (transfer full) (nullable): the project, if @path is its subfolder where the job started
 */
static char *
find_project_above (const InfResultManifest *manifest, const char *path)
{
  const InfResultFolder *project = inf_result_folders_get_project (manifest->folders);
  g_autofree char *suffix = g_strconcat ("/", manifest->start_folder, NULL);

  if (!project || !manifest->start_folder || !g_str_has_suffix (path, suffix))
    return NULL;
  g_autofree char *top = g_strndup (path, strlen (path) - strlen (suffix));
  return inf_result_folder_is_at (project, top) ? g_steal_pointer (&top) : NULL;
}

/* @is_automatic: whether the directory was chosen at submission, rather than now */
static gboolean
open_chosen_directory (Export *export, gboolean is_automatic, GError **error)
{
  const GPtrArray *folders = export->manifest->folders;
  const InfResultFolder *project = inf_result_folders_get_project (folders);
  InfExportReport *report = export->report;
  g_autofree char *path = g_canonicalize_filename (report->directory, NULL);
  g_autofree char *parent = g_path_get_dirname (path);

  if (is_automatic && inf_result_folders_is_project_path (folders, report->directory))
    {
      report->is_project = TRUE;
      open_job_folder (export, project);
      return TRUE;
    }
  /* A destination in the project must not be created in a folder that has taken its name. */
  if (is_automatic && project && inf_path_is_within (path, project->path))
    {
      inf_autofd int project_fd = inf_result_folder_open (project, &export->error);

      if (project_fd < 0)
        return TRUE;
    }
  /* "--to ." means the project there, as it does at submission. */
  g_autofree char *top = find_project_above (export->manifest, path);
  if (top)
    {
      inf_set_string (&path, g_strdup (top));
      inf_set_string (&report->directory, g_strdup (top));
    }
  if (g_mkdir_with_parents (parent, 0777) == 0)
    {
      export->is_new = g_mkdir (path, 0777) == 0;
      if (export->is_new || errno == EEXIST)
        export->to_fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
  if (export->to_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot use directory '%s'",
                                report->directory);
  export->real_directory = inf_path_resolve (path);
  report->is_project = project && !export->is_new && inf_result_folder_is_at (project, path);
  return TRUE;
}

/* Returns: (transfer none): the export whose directory has the place of @job_path */
static Export *
find_export (Delivery *delivery, const char *job_path)
{
  Export *chosen = delivery->chosen;
  const InfResultFolder *folder
      = inf_result_folders_find_input (chosen->manifest->folders, job_path);

  if (!folder || !chosen->report->is_project)
    return chosen;
  Export *export = g_hash_table_lookup (delivery->by_folder, folder);
  if (export)
    return export;
  export = inf_result_folder_is_protected (folder) ? chosen : add_export (delivery, chosen, folder);
  if (export != chosen)
    open_job_folder (export, folder);
  g_hash_table_insert (delivery->by_folder, (gpointer)folder, export);
  return export;
}

/* Returns: (transfer full) (nullable): the local path of @job_path, unless its folder is gone */
static char *
locate_job_path (Delivery *delivery, const char *job_path)
{
  Export *export = find_export (delivery, job_path);
  const char *below = inf_result_folder_get_below (export->input_folder, job_path);

  return export->real_directory ? g_build_filename (export->real_directory, below, NULL) : NULL;
}

/* Gives the link @item the target that it needs in the directory of @export. A link into another
 * folder is absolute, so that moving it cannot make it lead to something else. */
static void
retarget (Delivery *delivery, Export *export, Item *item)
{
  InfTreeEntry *link = &item->output.entry;
  char *target = NULL;

  if (find_export (delivery, item->linked_path) != export)
    target = locate_job_path (delivery, item->linked_path);
  else if (!inf_link_stays_inside (link->path, link->target))
    target = inf_path_make_relative (
        link->path, inf_result_folder_get_below (export->input_folder, item->linked_path));
  if (target)
    inf_set_string ((char **)&link->target, target);
}

/* Adds @item to the export of the directory that it belongs in. */
static void
assign (Delivery *delivery, Item *item)
{
  Export *export = find_export (delivery, item->facts.path);
  const InfResultFolder *folder = export->input_folder;
  InfTreeEntry *entry = &item->output.entry;

  /* Nothing takes the place of an input itself, except a new version of a file. */
  gboolean is_input_itself = folder && g_str_equal (item->facts.path, folder->job_path);
  if (is_input_itself && !(folder->is_file && entry->kind == INF_ENTRY_FILE))
    export = delivery->chosen;
  /* Naming an output copies it even if its own folder is gone. */
  if (export->error && item->facts.is_selected)
    export = delivery->chosen;
  entry->path = inf_result_folder_get_below (export->input_folder, item->facts.path);
  if (entry->kind == INF_ENTRY_LINK)
    retarget (delivery, export, item);
  for (char *path = g_strdup (entry->path); g_hash_table_add (export->planned, path);)
    path = g_path_get_dirname (path);
  if (!export->report->is_partial || item->facts.is_selected)
    g_ptr_array_add (export->items, item);
}

static void
add_tool_search_path (Export *export, const InfTool *tool)
{
  gboolean is_used = FALSE;

  for (const char *const *marker = tool->values[INF_TOOL_PATH_MARKERS]; *marker; marker++)
    is_used |= faccessat (export->to_fd, *marker, F_OK, 0) == 0;
  if (!is_used)
    return;
  for (const char *const *folder = tool->values[INF_TOOL_PATH_FOLDERS]; *folder; folder++)
    g_ptr_array_add (export->search_path, g_strdup (*folder));
}

/* Finds the folders in the user's PATH that are in the destination. They need not exist yet. */
static void
list_search_path (Export *export)
{
  g_autofree char *chosen = g_canonicalize_filename (export->report->directory, NULL);
  const char *directory = export->input_folder ? export->input_folder->path : chosen;
  g_autofree char *home = inf_path_resolve (g_get_home_dir ());
  g_autofree char *home_bin = g_build_filename (home, "bin", NULL);
  const char *bin_below = inf_path_get_below (home_bin, export->real_directory);

  /* A login shell adds ~/bin to PATH as soon as it exists. */
  if (bin_below)
    g_ptr_array_add (export->search_path, g_strdup (bin_below));
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    add_tool_search_path (export, tool);
  for (char **entry = export->manifest->search_path; *entry; entry++)
    {
      g_autofree char *folder = g_canonicalize_filename (*entry, chosen);
      g_autofree char *real = realpath (folder, NULL);
      const char *below = inf_path_get_below (real ?: folder, export->real_directory)
                              ?: inf_path_get_below (folder, directory);

      if (below)
        g_ptr_array_add (export->search_path, g_strdup (below));
    }
}

static gboolean
is_within (gpointer path, gpointer value, gpointer folder)
{
  return inf_path_is_within (path, folder);
}

/* A portable archive may be sent with its project, and infinityd runs the programs in it. */
static void
protect_installation (Export *export, const char *program)
{
  g_autofree char *path = inf_paths_helper (program), *folder = g_path_get_dirname (path);
  const char *below = inf_path_get_below (folder, export->real_directory);
  g_autofree char *job_path = below ? to_job_path (export, below) : NULL;

  if (job_path)
    g_hash_table_foreach_remove (export->writable, is_within, job_path);
}

/* Exports everything except links, whose targets may be in a later directory. */
static gboolean
export_files (Export *export, GError **error)
{
  GPtrArray *items = export->items;
  g_autoptr (GPtrArray) to_write = g_ptr_array_new ();
  guint64 needed_bytes = 0;

  /* An export that was killed leaves its staging folder behind. */
  remove_staging (export);
  list_search_path (export);
  export->cache_stamps
      = inf_cache_stamps_new (export->from_fd, export->to_fd, export->input_folder);
  protect_installation (export, "infinityd");
  protect_installation (export, "infinity-sandbox");
  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      guint64 space_bytes = examine_output (export, item);

      decide (export, item, export->copy);
      if (!is_to_be_written (item) || item->facts.kind == INF_ENTRY_LINK)
        continue;
      g_ptr_array_add (to_write, item);
      inf_copy_expect (export->copy, item->output.entry.object.size_bytes);
      needed_bytes += space_bytes;
      if (item->decision.action == INF_EXPORT_ACTION_APPEND)
        needed_bytes += (guint64)item->existing.st_size + space_bytes;
    }
  export->new_directories = list_new_directories (export, to_write);
  /* Check for cancellation first. If decide() was cancelled while it compared two files, it has
   * wrongly found a conflict. */
  if (!inf_copy_advance (export->copy, 0, error)
      || !inf_result_file_check_space (export->real_directory, needed_bytes, error)
      || (to_write->len > 0 && !write_items (export, to_write, error)))
    return FALSE;
  return TRUE;
}

/* Reports the outputs for a directory that cannot be used, except those that would stay anyway. */
static void
fail_export (Export *export)
{
  for (guint i = 0; i < export->items->len; i++)
    {
      Item *item = export->items->pdata[i];

      if (!export->real_directory)
        examine_output (export, item);
      item->facts.local = INF_LOCAL_BLOCKED;
      item->facts.has_known_target = TRUE;
      item->decision = inf_export_decide (&item->facts);
      if (item->decision.note != INF_EXPORT_BLOCKED)
        continue;
      fail (export, item, g_error_copy (export->error));
      export->report->lacks_folder |= export->real_directory == NULL;
    }
}

/* Returns whether an earlier export of this job has delivered the file that @link leads to. */
static gboolean
leads_to_earlier_output (Delivery *delivery, const Item *link)
{
  const InfTreeEntry *output = inf_tree_lookup (delivery->all_outputs, link->linked_path);
  Export *export = find_export (delivery, link->linked_path);
  const char *below = inf_result_folder_get_below (export->input_folder, link->linked_path);
  g_autofree char *path = locate_job_path (delivery, link->linked_path);

  return output && output->kind == INF_ENTRY_FILE
         && inf_provenance_was_delivered (export->provenance, path)
         && is_identical (export, *output, below, NULL);
}

/* The local files decide, because a link on the way may lead elsewhere than it did on the host. */
static gboolean
has_known_target (Delivery *delivery, Export *export, const Item *link)
{
  g_autofree char *place = locate (export, link);
  g_autofree char *path = locate_job_path (delivery, link->linked_path);
  g_autofree char *real = path ? realpath (path, NULL) : NULL;

  if (!real)
    return FALSE;
  /* Older links may lead through a folder that a job has created here, and deleted since. They
   * would now lead to any file in the target. */
  if (g_file_test (real, G_FILE_TEST_IS_DIR) && inf_provenance_has_path (export->provenance, place))
    return FALSE;
  return g_hash_table_contains (delivery->chosen->known, real)
         || leads_to_earlier_output (delivery, link);
}

static void
write_links (Export *export, GPtrArray *links)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_results_destination_lock);
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < links->len; i++)
    decide_finally (export, links->pdata[i]);
  gboolean is_recorded = record_delivery (export, links, &error);
  for (guint i = 0; i < links->len; i++)
    if (is_recorded)
      move_into_place (export, links->pdata[i], -1);
    else
      fail (export, links->pdata[i], g_error_copy (error));
}

/* Handles the links whose targets have become known. Returns whether there were any. */
static gboolean
export_links (Delivery *delivery, Export *export)
{
  g_autoptr (GPtrArray) links = g_ptr_array_new ();

  for (guint i = 0; i < export->items->len; i++)
    {
      Item *item = export->items->pdata[i];

      if (item->facts.kind != INF_ENTRY_LINK || item->facts.has_known_target || export->error)
        continue;
      if (!item->facts.is_requested && !has_known_target (delivery, export, item))
        continue;
      item->facts.has_known_target = TRUE;
      g_ptr_array_add (links, item);
    }
  if (links->len > 0)
    write_links (export, links);
  return links->len > 0;
}

/* A link may lead through another one, so this takes several rounds. */
static void
export_all_links (Delivery *delivery)
{
  Export *chosen = delivery->chosen;
  gboolean has_progress = TRUE;

  for (char **input = chosen->manifest->linked_inputs; *input && chosen->report->is_project;
       input++)
    {
      char *path = locate_job_path (delivery, *input);

      if (path)
        g_hash_table_add (chosen->known, path);
    }
  for (guint depth = 0; has_progress && depth < MAX_LINK_DEPTH; depth++)
    {
      has_progress = FALSE;
      for (guint i = 0; i < delivery->exports->len; i++)
        has_progress |= export_links (delivery, delivery->exports->pdata[i]);
    }
}

/* @entry: the output as it is in the destination */
static void
note_export (InfResultMergeState *merge, const InfTreeEntry *entry, InfExportNote note)
{
  /* That a file was replaced is still worth reporting after later batches. */
  if (note != INF_EXPORT_NO_NOTE || merge->note > INF_EXPORT_NOT_EXECUTABLE)
    merge->note = note;
  merge->state = note > INF_EXPORT_NOT_EXECUTABLE ? INF_OUTPUT_DEFERRED : INF_OUTPUT_EXPORTED;
  if (merge->state == INF_OUTPUT_EXPORTED)
    merge->exported = entry->target ? hash_target (entry->target) : entry->object;
}

static void
report_item (Export *export, const Item *item)
{
  InfExportNote note = item->decision.note;
  InfResultMergeState *merge = item->merge;

  g_ptr_array_add (export->report->paths[note], g_strdup (item->facts.path));
  export->report->withholds_data |= item->decision.withholds_data;
  if (!item->input || !inf_object_equal (&item->input->object, &item->output.entry.object))
    merge->is_repeated |= item->decision.is_repeated;
  if (!export->is_merge)
    return;
  note_export (merge, &item->output.entry, note);
  if (note == INF_EXPORT_REPLACED)
    merge->needs_backup = FALSE;
  if (item->facts.local != INF_LOCAL_SAME || item->facts.local_is_superseded)
    return;
  /* The file was there before the array, so a later batch cannot simply continue it. */
  merge->needs_backup = TRUE;
  if (item->facts.kind == INF_ENTRY_LINK || is_unsent_own_file (export, item))
    merge->exported = (InfObject){ 0 };
}

/* Fails only if the chosen directory can get no file, which leaves all directories unchanged. */
static gboolean
run_exports (Delivery *delivery, GError **error)
{
  Export *chosen = delivery->chosen;

  if (!chosen->error && !export_files (chosen, error))
    {
      if (chosen->is_new)
        g_rmdir (chosen->report->directory);
      return FALSE;
    }
  for (guint i = 0; i < delivery->exports->len; i++)
    {
      Export *export = delivery->exports->pdata[i];

      if (export != chosen && !export->error && export->items->len > 0)
        export_files (export, &export->error);
      if (export->error)
        fail_export (export);
    }
  export_all_links (delivery);
  for (guint i = 0; i < delivery->exports->len; i++)
    {
      Export *export = delivery->exports->pdata[i];

      if (export->new_directories && !export->error)
        set_remaining_times (export);
      for (guint k = 0; k < export->items->len; k++)
        report_item (export, export->items->pdata[k]);
    }
  return TRUE;
}

/* @shared: as for add_export()
 * @all_outputs: those of the whole result */
static gboolean
deliver (const Export *shared, const InfTree *all_outputs, gboolean is_automatic, GError **error)
{
  InfExportReport *report = shared->report;
  g_autoptr (GPtrArray) items = list_items (shared->manifest);
  g_autoptr (GPtrArray) exports = g_ptr_array_new_with_free_func (export_free);
  g_autoptr (GHashTable) by_folder = g_hash_table_new (NULL, NULL);
  Delivery delivery = { .exports = exports, .by_folder = by_folder, .all_outputs = all_outputs };

  for (char **path = shared->manifest->sent_paths; *path; path++)
    g_hash_table_add (shared->writable, g_strdup (*path));
  report->is_partial = shared->names[0] != NULL;
  delivery.chosen = add_export (&delivery, shared, NULL);
  if (!mark_requested (items, report->name, (const char *const *)shared->names, error)
      || !open_chosen_directory (delivery.chosen, is_automatic, error))
    return FALSE;
  for (guint i = 0; i < items->len; i++)
    assign (&delivery, items->pdata[i]);
  return run_exports (&delivery, error);
}

/* Returns: the descriptor of the result's folder, which holds its lock, or -1 */
static int
lock_result (InfResults *results, const char *name, InfCopy *copy, GError **error)
{
  int fd = inf_results_open_folder (results, name, error);

  if (fd >= 0 && !lock_directory (fd, RESULT_LOCK_TIMEOUT_US, copy))
    {
      if (inf_copy_advance (copy, 0, error))
        inf_error_set (error, INF_ERROR_FAILED, "another copy of '%s' is in progress", name);
      inf_fd_clear (&fd);
    }
  return fd;
}

static gboolean
open_superseded_journals (Export *export, InfResults *results, GError **error)
{
  for (guint i = 0; i < export->superseded->len; i++)
    {
      const InfResultManifest *earlier = export->superseded->pdata[i];
      g_autofree char *folder = inf_results_get_path (results, earlier->job_name);
      inf_autofd int fd = lock_result (results, earlier->job_name, export->copy, error);
      InfAppendJournal *journal
          = fd >= 0 ? inf_append_journal_open (folder, export->staging_name, error) : NULL;

      if (!journal)
        return FALSE;
      g_ptr_array_add (export->superseded_journals, journal);
    }
  return TRUE;
}

static InfExportReport *
new_report (InfResults *results, const char *name, const char *to_dir)
{
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *backup = g_build_filename (folder, INF_RESULTS_BACKUP, NULL);

  return inf_export_report_new (name, to_dir, backup);
}

/* What a caller asks for. */
typedef struct
{
  const char *to_dir;
  gboolean force;
  gboolean is_automatic;    /* @to_dir was chosen at submission */
  const char *const *names; /* the outputs that the user named, or NULL */
  InfTree *merged;          /* the outputs that are due in an unfinished array, or NULL */
  InfCopy *copy;
} Request;

static InfExportReport *
export_result (InfResults *results, const InfResultManifest *manifest, const Request *request,
               GError **error)
{
  const char *name = manifest->job_name;
  inf_autofd int from_fd = lock_result (results, name, request->copy, error);
  InfResultManifest part = *manifest;

  if (from_fd < 0)
    return NULL;
  if (request->merged)
    part.outputs = request->merged;
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *staging_name
      = g_strdelimit (g_strconcat (INF_JOB_PATH_OWN_PREFIX, manifest->job_id, NULL), "/", '-');
  g_autoptr (InfExportReport) report = new_report (results, name, request->to_dir);
  g_autoptr (InfAppendJournal) journal = inf_append_journal_open (folder, staging_name, error);
  g_auto (GStrv) names = list_requested_paths (request->names);
  g_autoptr (GHashTable) known = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) writable = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GPtrArray) superseded = inf_results_load_superseded (results, manifest);
  g_autoptr (GPtrArray) journals = inf_record_list_new ();
  Export shared = { .manifest = &part,
                    .superseded = superseded,
                    .superseded_journals = journals,
                    .from_fd = from_fd,
                    .is_merge = request->merged != NULL,
                    .force = request->force,
                    .copy = request->copy,
                    .report = report,
                    .names = names,
                    .staging_name = staging_name,
                    .known = known,
                    .writable = writable,
                    .journal = journal,
                    .provenance = inf_results_get_provenance (results) };

  report->job_id = g_strdup (manifest->job_id);
  if (!journal || !open_superseded_journals (&shared, results, error)
      || !deliver (&shared, manifest->outputs, request->is_automatic, error))
    return NULL;
  return g_steal_pointer (&report);
}

/**
 * inf_results_export:
 * @name: a job's name
 * @outputs: (nullable) (array zero-terminated=1): the job paths to copy; %NULL or empty for
 *   all. Naming an output consents to it, as inf_export_decide() describes
 * @to_dir: the destination directory, created if it does not exist. If it is the job's project,
 *   the outputs in the job's input folders return to those
 * @force: whether to overwrite files that differ. A program or script is overwritten only if it is
 *   also named explicitly.
 * @copy: (nullable): receives the progress
 * @error: #INF_ERROR_NOT_FOUND for an unknown output; #INF_ERROR_CORRUPT if an output has changed
 *   since the job; #INF_ERROR_CANCELLED by @copy; #INF_ERROR_TOO_LARGE if the disk is full;
 *   #INF_ERROR_FAILED; or as for inf_results_load()
 *
 * Copies and verifies outputs. Follows no symbolic link below @to_dir. Blocks. On error, no output
 * was written.
 *
 * Returns: (transfer full) (nullable): a report of what was replaced or left out
 */
InfExportReport *
inf_results_export (InfResults *results, const char *name, const char *const *outputs,
                    const char *to_dir, gboolean force, InfCopy *copy, GError **error)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (results, name, error);
  const Request request = { to_dir, force, .names = outputs, .copy = copy };
  InfExportReport *report = manifest ? export_result (results, manifest, &request, error) : NULL;

  if (report && !report->is_partial)
    inf_results_apply_deletions (results, manifest, report);
  return report;
}

/**
 * inf_results_export_new:
 * @manifest: the one that was just passed to inf_results_finish()
 *
 * Like inf_results_export() for all outputs, but hashes only those that have changed since
 * inf_results_add() wrote them. Sets the warnings in their #InfResultMergeState. Deletes nothing.
 * If @to_dir is the name of the job's project, no other folder of that name gets the outputs.
 */
InfExportReport *
inf_results_export_new (InfResults *results, const InfResultManifest *manifest, const char *to_dir,
                        gboolean force, GError **error)
{
  const Request request = { to_dir, force, .is_automatic = TRUE };

  return export_result (results, manifest, &request, error);
}

/**
 * inf_results_export_merged:
 * @manifest: of an unfinished array
 * @outputs: those of its outputs that are to be copied
 *
 * Like inf_results_export_new(), but updates the #InfResultMergeState of the outputs.
 *
 * Returns: (transfer full): the report, which also has any error
 */
InfExportReport *
inf_results_export_merged (InfResults *results, const InfResultManifest *manifest, InfTree *outputs,
                           const char *to_dir, gboolean force)
{
  const Request request = { to_dir, force, .is_automatic = TRUE, .merged = outputs };
  GError *error = NULL;
  InfExportReport *report = export_result (results, manifest, &request, &error);

  if (report)
    return report;
  report = new_report (results, manifest->job_name, to_dir);
  report->error = error;
  for (guint i = 0; i < outputs->len; i++)
    {
      InfResultManifestOutput *output = outputs->pdata[i];

      g_ptr_array_add (report->paths[INF_EXPORT_FAILED], g_strdup (output->entry.path));
      note_export (&output->merge, &output->entry, INF_EXPORT_FAILED);
    }
  return report;
}
