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

/* Copies a result to a directory that the user chose. This file gathers the facts about each
 * output, and does what inf_export_decide() says. */

/* The kernel does not follow longer chains of links. */
#define MAX_LINK_DEPTH 40
#define DESTINATION_LOCK_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
#define RESULT_LOCK_TIMEOUT_US G_TIME_SPAN_HOUR

/* An output to export. Its entry has the path in the destination directory. The paths belong
 * to the manifest. */
typedef struct
{
  InfResultManifestOutput output;
  InfResultMergeState *merge; /* in the manifest */
  const char *result_path;
  const InfTreeEntry *input; /* with the same path, or NULL */
  guint64 input_bytes;
  struct stat existing; /* file at the destination; st_mode is 0 if none */
  InfExportFacts facts;
  InfExportDecision decision;
  InfObject merged;         /* the local file with the appended part */
  gboolean replaces_output; /* the replaced input is an unchanged output of an earlier job */
} Item;

typedef struct
{
  const InfResultManifest *manifest;
  GPtrArray *superseded;          /* the manifests of the job's earlier results */
  GPtrArray *superseded_journals; /* in the same order */
  int from_fd;
  int to_fd;
  gboolean is_new;   /* this export created the destination directory */
  gboolean is_merge; /* see inf_results_export_merged() */
  gboolean force;
  InfCopy *copy;
  InfExportReport *report;
  char **names;
  char *real_directory;
  char *staging_name;
  GPtrArray *search_path; /* the folders in PATH, relative to the destination */
  GHashTable *created;    /* each new file, folder or link → the path that it resolves to */
  GHashTable *writable;   /* the set of sent paths, and of folders known to be from a job */
  GHashTable *planned;    /* the set of the paths and parents of all outputs */
  InfCacheStamps *cache_stamps;
  InfAppendJournal *journal;
  InfProvenance *provenance;
} Export;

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
    return is_identical (export, (InfTreeEntry){ .object = *exported }, item->facts.path, copy);
  if (readlinkat (export->to_fd, item->facts.path, target, sizeof target - 1) < 0)
    return FALSE;
  const InfObject found = hash_target (target);
  return inf_object_equal (&found, exported);
}

/* Returns whether the local file or link of @item was neither sent nor delivered. By guessing its
 * content, a host must not gain the right to replace it with its next checkpoint, or in a retry. */
static gboolean
is_unsent_own_file (Export *export, const Item *item)
{
  if (item->facts.kind == INF_ENTRY_DIRECTORY || inf_output_rule_is_submitted (item->input))
    return FALSE;
  g_autofree char *path = g_build_filename (export->real_directory, item->facts.path, NULL);
  return export->provenance && !inf_provenance_was_delivered (export->provenance, path);
}

/* Returns whether the input of @item came from a host, while the local file is the user's. Such an
 * input is only a guess, and gives no right to replace the file or to append to it.
 * @content: (nullable): that of the local file, if it is known */
static gboolean
has_guessed_input (Export *export, const Item *item, const InfObject *content)
{
  if (!item->input || inf_output_rule_is_submitted (item->input))
    return FALSE;
  g_autofree char *path = g_build_filename (export->real_directory, item->facts.path, NULL);
  /* Links are not recorded, so one that leads to a delivered file counts as a job's. */
  if (item->input->kind == INF_ENTRY_LINK)
    return !inf_provenance_was_delivered (export->provenance, path);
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
          && is_identical (export, earlier->entry, item->facts.path, copy))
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
          = inf_append_journal_find (journal, export->real_directory, facts->path, fd);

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

/* Examines the destination of @item, and decides what to do. */
static void
decide (Export *export, Item *item, InfCopy *copy)
{
  InfExportFacts *facts = &item->facts;
  const InfTreeEntry *input = item->input;
  gboolean is_reachable = inf_tree_stat (export->to_fd, facts->path, &item->existing);
  mode_t mode = item->existing.st_mode;
  inf_autofd int fd = S_ISREG (mode) ? inf_result_file_open (export->to_fd, facts->path, NULL) : -1;

  if (mode == 0)
    facts->local = is_reachable ? INF_LOCAL_NOTHING : INF_LOCAL_BLOCKED;
  else if (is_identical (export, item->output.entry, facts->path, copy))
    facts->local = INF_LOCAL_SAME;
  else if (facts->kind == INF_ENTRY_DIRECTORY || !(S_ISREG (mode) || S_ISLNK (mode)))
    facts->local = INF_LOCAL_BLOCKED;
  else if (input && input->kind == facts->kind && is_identical (export, *input, input->path, copy)
           && !has_guessed_input (export, item, &input->object))
    facts->local = INF_LOCAL_SENT;
  else
    facts->local = INF_LOCAL_DIFFERENT;
  facts->is_in_repository = is_in_repository (export, facts->path);
  facts->local_is_superseded = is_superseded (export, item, copy);
  read_magic (fd, facts->local_magic);
  facts->local_is_executable = S_ISREG (mode) && (mode & 0111);
  facts->local_version = (InfOutputVersion){ 0 };
  facts->was_appended = FALSE;
  if (fd >= 0 && inf_output_rule_is_appended (facts->version, input)
      && !has_guessed_input (export, item, NULL))
    {
      g_autofree char *path = g_build_filename (export->real_directory, facts->path, NULL);

      facts->local_version = inf_result_file_examine (
          fd, inf_provenance_get_write_mode (export->provenance, path), input);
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
  if (g_hash_table_contains (export->writable, folder))
    return TRUE;
  g_autofree char *path = g_build_filename (export->real_directory, folder, NULL);
  /* Another export may have created the folder, and not yet recorded it. */
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&inf_results_destination_lock);
  return inf_provenance_is_delivered (export->provenance, path)
         && g_hash_table_add (export->writable, g_strdup (folder));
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
         && (strchr (folder, '/')
             || g_regex_match_simple ("^(s?bin|lib\\w*|etc|share|include)$", folder, G_REGEX_RAW,
                                      0));
}

/* Returns: (transfer full) (nullable): see #InfExportFacts */
static char *
find_unsent_folder (Export *export, const char *path)
{
  char *unsent = NULL;
  struct stat info;

  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));

      if (!inf_tree_stat (export->to_fd, folder, &info) || !S_ISDIR (info.st_mode))
        break;
      if (is_environment_folder (export, folder))
        return unsent ?: strchr (folder, '/') ? g_path_get_dirname (folder) : g_strdup (folder);
      if (g_hash_table_contains (export->writable, path) || is_writable (export, folder))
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
      = inf_tree_lookup (export->manifest->inputs, output->path);
  InfExportFacts *facts = &item->facts;
  inf_autofd int fd = inf_result_file_open (export->from_fd, item->result_path, NULL);

  facts->manifest = export->manifest;
  facts->names = export->names;
  facts->force = export->force;
  facts->is_new_directory
      = export->is_new
        || (export->is_merge && export->manifest->creating_attempt == export->manifest->attempt);
  facts->path = output->path;
  facts->job_path = inf_result_path_get_job_path (item->result_path);
  facts->unsent_folder = find_unsent_folder (export, output->path);
  facts->kind = output->kind;
  facts->size_bytes = output->object.size_bytes;
  facts->is_executable = inf_tree_entry_is_executable (output);
  facts->is_in_search_path = is_in_search_path (export, output->path);
  facts->lacks_cache_stamp = inf_cache_stamps_has_mismatch (export->cache_stamps, facts);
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
copy_file (const InfResultManifestOutput *output, int from_dir_fd, const char *from_path,
           int to_dir_fd, InfCopy *copy, GError **error)
{
  gboolean is_file = output->entry.kind == INF_ENTRY_FILE;
  inf_autofd int fd = is_file ? inf_result_file_open (from_dir_fd, from_path, error) : -1;
  const InfTreeSource source = { fd, copy, output->verified_ctime_ns };

  return (!is_file || fd >= 0)
         && inf_tree_write (to_dir_fd, INF_TREE_RESULT, &output->entry, &source, error);
}

static gboolean
copy_to_staging (Export *export, GPtrArray *items, int staging_fd, GError **error)
{
  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      if (!copy_file (&item->output, export->from_fd, item->result_path, staging_fd, export->copy,
                      error))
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

/* Before outputs overwrite the user's input files, copies those inputs into the result's folder
 * as a backup. */
static gboolean
back_up_inputs (Export *export, GPtrArray *items, GError **error)
{
  g_autoptr (InfTree) backups = inf_tree_new ();

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      g_autoptr (GError) local = NULL;

      if (item->decision.note != INF_EXPORT_REPLACED)
        continue;
      g_autofree char *old
          = g_build_filename (export->real_directory, item->output.entry.path, NULL);
      item->replaces_output = inf_provenance_is_delivered (export->provenance, old);
      g_autofree char *path = g_build_filename (INF_RESULTS_BACKUP, item->output.entry.path, NULL);
      InfTreeEntry *backup = inf_tree_add (backups, &(InfTreeEntry){ .path = path });
      backup->object = item->input->object;
      backup->mtime_unix_ns = inf_file_time_from_timespec (&item->existing.st_mtim);
      inf_copy_expect (export->copy, backup->object.size_bytes);
      if (copy_file (&(InfResultManifestOutput){ *backup }, export->to_fd, item->output.entry.path,
                     export->from_fd, export->copy, &local))
        continue;
      if (!has_changed (export, item))
        {
          g_propagate_prefixed_error (error, g_steal_pointer (&local),
                                      "cannot save the old version of an input: ");
          return FALSE;
        }
      /* Another export was faster. prepare_move() decides again. */
      item->decision.note = INF_EXPORT_NO_NOTE;
      g_ptr_array_remove (backups, backup);
    }
  return inf_result_file_sync (export->from_fd, backups, error);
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
  g_autofree char *path = g_build_filename (export->real_directory, item->facts.path, NULL);
  gboolean is_merged = item->decision.action == INF_EXPORT_ACTION_APPEND;
  gboolean is_all_appended = item->facts.local_version.mode == INF_WRITE_APPENDED
                             || (!is_merged && item->input_bytes == 0);
  InfObject content = item->output.entry.object;

  /* A merged file differs from the output, but is the host's work too. */
  if (is_merged
      && !(inf_sparse_copy (fd, -1, G_MAXUINT64, NULL, content.id.bytes, &content.size_bytes, error)
           && inf_provenance_add_output (export->provenance, export->manifest->job_id, &content,
                                         NULL, error)))
    return FALSE;
  item->merged = content;
  inf_append_journal_add (export->journal, export->real_directory, item->facts.path,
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

  if (has_changed (export, item) || is_in_repository (export, item->facts.path))
    decide (export, item, NULL);
  /* The backup and the staged file's mode follow the first decision. */
  if ((item->decision.note == INF_EXPORT_REPLACED && before.note != INF_EXPORT_REPLACED)
      || (is_to_be_written (item) && before.is_executable != item->decision.is_executable
          && item->decision.action != INF_EXPORT_ACTION_WRITE_BESIDE))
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
      if (!inf_result_manifest_find_output (export->manifest, beside)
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
  if (output.kind != INF_ENTRY_FILE)
    inf_tree_write (export->to_fd, INF_TREE_RESULT, &output, NULL, &error);
  else if (!beside && has_changed (export, item))
    inf_error_set (&error, INF_ERROR_FAILED, "'%s' is being changed", output.path);
  else
    inf_result_file_move (staging_fd, item->output.entry.path, export->to_fd, output.path, &error);
  if (error)
    fail (export, item, error);
  else if (action == INF_EXPORT_ACTION_WRITE && output.kind != INF_ENTRY_LINK)
    g_hash_table_insert (export->created, g_strdup (output.path), g_strdup (output.path));
  else if (beside && !export->report->first_beside)
    export->report->first_beside = g_steal_pointer (&beside);
}

/* Returns: (transfer full) (nullable): the path that @link resolves to, if this export created it
 */
static char *
resolve_link (Export *export, const InfTreeEntry *link)
{
  g_autofree char *destination = inf_link_get_destination (link->path, link->target);
  g_auto (GStrv) names = g_strsplit (destination + 1, "/", -1);
  g_autofree char *path = g_strdup ("");

  for (char **name = names; *name; name++)
    {
      g_autofree char *next = g_build_filename (path, *name, NULL);

      g_free (path);
      path = g_strdup (g_hash_table_lookup (export->created, next) ?: next);
    }
  return g_hash_table_contains (export->created, path) ? g_steal_pointer (&path) : NULL;
}

/* Creates the links whose targets are now known to be new. A target may be another such link. */
static void
write_links (Export *export, GPtrArray *items)
{
  gboolean has_new = TRUE;

  for (guint depth = 0; has_new && depth < MAX_LINK_DEPTH; depth++)
    {
      has_new = FALSE;
      for (guint i = 0; i < items->len; i++)
        {
          Item *item = items->pdata[i];
          g_autofree char *target = NULL;

          if (item->output.entry.kind != INF_ENTRY_LINK || item->facts.has_new_target
              || !(target = resolve_link (export, &item->output.entry)))
            continue;
          has_new = item->facts.has_new_target = TRUE;
          decide (export, item, NULL);
          move_into_place (export, item, -1);
          if (item->decision.action == INF_EXPORT_ACTION_WRITE)
            g_hash_table_insert (export->created, g_strdup (item->output.entry.path),
                                 g_steal_pointer (&target));
        }
    }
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
set_remaining_times (Export *export, GPtrArray *items, GHashTable *new_directories)
{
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
  g_hash_table_iter_init (&iter, new_directories);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    if (fstatat (export->from_fd, path, &info, AT_SYMLINK_NOFOLLOW) == 0)
      inf_tree_set_directory_time (export->to_fd, path,
                                   inf_file_time_from_timespec (&info.st_mtim));
}

/* Lists the file that @item is about to become; without content if the user had a part in it */
static void
list_created (Export *export, const Item *item, InfTree *created)
{
  g_autofree char *path = g_build_filename (export->real_directory, item->facts.path, NULL);
  const InfObject *old = item->facts.local == INF_LOCAL_SENT ? &item->input->object : NULL;
  InfTreeEntry file = { item->facts.path };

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
      g_autofree char *path = g_strconcat (item->facts.path, is_file ? "" : "/", NULL);

      if (is_file && is_to_be_written (item) && item->decision.note != INF_EXPORT_CONFLICT)
        list_created (export, item, created);
      if (item->decision.action != INF_EXPORT_ACTION_WRITE)
        continue;
      for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
        {
          g_autofree char *name = g_strndup (path, (gsize)(slash - path));
          const InfTreeEntry folder = { name, .kind = INF_ENTRY_DIRECTORY,
                                        .mtime_unix_ns = item->output.entry.mtime_unix_ns };

          if (inf_tree_stat (export->to_fd, name, &info) && info.st_mode == 0
              && inf_tree_write (export->to_fd, INF_TREE_RESULT, &folder, NULL, NULL))
            inf_tree_add (entries, &folder);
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
                                export->report->directory);
  gboolean ok
      = copy_to_staging (export, items, staging_fd, error) && back_up_inputs (export, items, error);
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

      if (g_str_has_prefix (item->output.entry.path, prefix)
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

static gboolean
mark_requested (GPtrArray *items, const char *result, const char *const *names, GError **error)
{
  g_autoptr (GHashTable) by_path = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      g_hash_table_insert (by_path, (char *)item->output.entry.path, item);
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

static gboolean
open_destination (Export *export, const char *to_dir, GError **error)
{
  g_autofree char *path = g_canonicalize_filename (to_dir, NULL);
  g_autofree char *parent = g_path_get_dirname (path);

  if (g_mkdir_with_parents (parent, 0777) == 0)
    {
      export->is_new = g_mkdir (path, 0777) == 0;
      if (export->is_new || errno == EEXIST)
        export->to_fd = open (path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    }
  if (export->to_fd >= 0 && (export->real_directory = realpath (path, NULL)))
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot use directory '%s'", to_dir);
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
  g_autofree char *directory = g_canonicalize_filename (export->report->directory, NULL);
  g_autofree char *home = realpath (g_get_home_dir (), NULL);
  const char *home_below = home ? inf_path_get_below (home, export->real_directory) : NULL;

  /* A login shell adds ~/bin to PATH as soon as it exists. */
  if (home_below)
    g_ptr_array_add (export->search_path, g_build_filename (home_below, "bin", NULL));
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    add_tool_search_path (export, tool);
  for (char **entry = export->manifest->search_path; *entry; entry++)
    {
      g_autofree char *folder = g_canonicalize_filename (*entry, directory);
      g_autofree char *real = realpath (folder, NULL);
      const char *below = inf_path_get_below (real ?: folder, export->real_directory)
                              ?: inf_path_get_below (folder, directory);

      if (below)
        g_ptr_array_add (export->search_path, g_strdup (below));
    }
}

static gboolean
export_items (Export *export, GPtrArray *items, GError **error)
{
  g_autoptr (GPtrArray) to_write = g_ptr_array_new ();
  g_autoptr (InfCacheStamps) cache_stamps = inf_cache_stamps_new (export->from_fd, export->to_fd);
  guint64 needed_bytes = 0;
  GHashTableIter iter;
  gpointer path;
  struct stat info;

  /* An export that was killed leaves its staging folder behind. */
  remove_staging (export);
  list_search_path (export);
  export->cache_stamps = cache_stamps;
  for (guint i = 0; i < items->len; i++)
    {
      Item *item = items->pdata[i];
      guint64 space_bytes = examine_output (export, item);

      decide (export, item, export->copy);
      if (!is_to_be_written (item))
        continue;
      g_ptr_array_add (to_write, item);
      inf_copy_expect (export->copy, item->output.entry.object.size_bytes);
      needed_bytes += space_bytes;
      if (item->decision.action == INF_EXPORT_ACTION_APPEND)
        needed_bytes += (guint64)item->existing.st_size + space_bytes;
    }
  g_autoptr (GHashTable) new_directories = list_new_directories (export, to_write);
  /* Check for cancellation first. If decide() was cancelled while it compared two files, it has
   * wrongly found a conflict. */
  if (!inf_copy_advance (export->copy, 0, error)
      || !inf_result_file_check_space (export->real_directory, needed_bytes, error)
      || (to_write->len > 0 && !write_items (export, to_write, error)))
    return FALSE;
  g_hash_table_iter_init (&iter, new_directories);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    if (inf_tree_stat (export->to_fd, path, &info) && S_ISDIR (info.st_mode))
      g_hash_table_insert (export->created, g_strdup (path), g_strdup (path));
  g_mutex_lock (&inf_results_destination_lock);
  write_links (export, items);
  g_mutex_unlock (&inf_results_destination_lock);
  set_remaining_times (export, items, new_directories);
  return TRUE;
}

static void
note_export (InfResultManifestOutput *output, InfExportNote note)
{
  InfResultMergeState *merge = &output->merge;

  /* That an input was replaced is still worth reporting after later batches. */
  if (note != INF_EXPORT_NO_NOTE || merge->note > INF_EXPORT_NOT_EXECUTABLE)
    merge->note = note;
  merge->state = note > INF_EXPORT_NOT_EXECUTABLE ? INF_OUTPUT_DEFERRED : INF_OUTPUT_EXPORTED;
  if (merge->state == INF_OUTPUT_EXPORTED)
    merge->exported
        = output->entry.target ? hash_target (output->entry.target) : output->entry.object;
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

  if (below)
    g_hash_table_foreach_remove (export->writable, is_within, (char *)below);
}

static gboolean
run_export (Export *export, GError **error)
{
  InfExportReport *report = export->report;
  g_autoptr (GPtrArray) all = list_items (export->manifest);
  g_autoptr (GPtrArray) items = g_ptr_array_new ();
  g_autoptr (GHashTable) writable = export->writable
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) planned = export->planned
      = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (char **path = export->manifest->sent_paths; *path; path++)
    g_hash_table_add (writable, g_strdup (*path));
  for (guint i = 0; i < all->len; i++)
    for (char *path = g_strdup (inf_tree_get (all, i)->path); g_hash_table_add (planned, path);)
      path = g_path_get_dirname (path);
  report->is_partial = export->names[0] != NULL;
  if (!mark_requested (all, report->name, (const char *const *)export->names, error)
      || !open_destination (export, report->directory, error))
    return FALSE;
  protect_installation (export, "infinityd");
  protect_installation (export, "infinity-sandbox");
  for (guint i = 0; i < all->len; i++)
    if (!report->is_partial || ((Item *)all->pdata[i])->facts.is_selected)
      g_ptr_array_add (items, all->pdata[i]);
  if (!export_items (export, items, error))
    {
      if (export->is_new)
        g_rmdir (report->directory);
      return FALSE;
    }
  for (guint i = 0; i < items->len; i++)
    {
      const Item *item = items->pdata[i];
      gboolean is_expected = item->replaces_output && item->decision.note == INF_EXPORT_REPLACED;
      InfExportNote note = is_expected ? INF_EXPORT_NO_NOTE : item->decision.note;

      g_ptr_array_add (report->paths[note], g_strdup (item->output.entry.path));
      report->withholds_data |= item->decision.withholds_data;
      if (!item->input || !inf_object_equal (&item->input->object, &item->output.entry.object))
        item->merge->is_repeated |= item->decision.is_repeated;
      if (export->is_merge)
        note_export (export->manifest->outputs->pdata[i], note);
      if (export->is_merge && item->facts.local == INF_LOCAL_SAME
          && is_unsent_own_file (export, item))
        item->merge->exported = (InfObject){ 0 };
    }
  return TRUE;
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

static InfExportReport *
export_result (InfResults *results, const char *name, const InfResultManifest *manifest,
               const char *const *outputs, const char *to_dir, gboolean force, gboolean is_merge,
               InfCopy *copy, GError **error)
{
  inf_autofd int from_fd = lock_result (results, name, copy, error);

  if (from_fd < 0)
    return NULL;
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autofree char *staging_name
      = g_strdelimit (g_strconcat (INF_JOB_PATH_OWN_PREFIX, manifest->job_id, NULL), "/", '-');
  g_autoptr (InfExportReport) report = new_report (results, name, to_dir);
  g_autoptr (InfAppendJournal) journal = inf_append_journal_open (folder, staging_name, error);
  g_autoptr (GPtrArray) search_path = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GHashTable) created = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (GPtrArray) superseded = inf_results_load_superseded (results, manifest);
  g_autoptr (GPtrArray) journals = inf_record_list_new ();
  Export export = { .manifest = manifest,
                    .superseded = superseded,
                    .superseded_journals = journals,
                    .from_fd = from_fd,
                    .to_fd = -1,
                    .is_merge = is_merge,
                    .force = force,
                    .copy = copy,
                    .report = report,
                    .names = outputs ? (char **)outputs : (char *[]){ NULL },
                    .staging_name = staging_name,
                    .search_path = search_path,
                    .created = created,
                    .journal = journal,
                    .provenance = inf_results_get_provenance (results) };
  gboolean ok = journal && open_superseded_journals (&export, results, error)
                && run_export (&export, error);

  report->job_id = g_strdup (manifest->job_id);
  inf_fd_clear (&export.to_fd);
  free (export.real_directory);
  return ok ? g_steal_pointer (&report) : NULL;
}

/**
 * inf_results_export:
 * @name: a job's name
 * @outputs: (nullable) (array zero-terminated=1): the relative paths to copy; %NULL or empty for
 *   all. Naming an output consents to it, as inf_export_decide() describes
 * @to_dir: the destination directory, created if it does not exist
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
  InfExportReport *report = manifest ? export_result (results, name, manifest, outputs, to_dir,
                                                      force, FALSE, copy, error)
                                     : NULL;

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
 */
InfExportReport *
inf_results_export_new (InfResults *results, const InfResultManifest *manifest, const char *to_dir,
                        gboolean force, GError **error)
{
  return export_result (results, manifest->job_name, manifest, NULL, to_dir, force, FALSE, NULL,
                        error);
}

/**
 * inf_results_export_merged:
 * @part: the manifest of an unfinished array, with only the outputs to copy
 *
 * Like inf_results_export_new(), but updates the #InfResultMergeState of the outputs.
 *
 * Returns: (transfer full): the report, which also has any error
 */
InfExportReport *
inf_results_export_merged (InfResults *results, InfResultManifest *part, const char *to_dir,
                           gboolean force)
{
  GError *error = NULL;
  InfExportReport *report
      = export_result (results, part->job_name, part, NULL, to_dir, force, TRUE, NULL, &error);

  if (report)
    return report;
  report = new_report (results, part->job_name, to_dir);
  report->error = error;
  for (guint i = 0; i < part->outputs->len; i++)
    {
      g_ptr_array_add (report->paths[INF_EXPORT_FAILED],
                       g_strdup (inf_tree_get (part->outputs, i)->path));
      note_export (part->outputs->pdata[i], INF_EXPORT_FAILED);
    }
  return report;
}
