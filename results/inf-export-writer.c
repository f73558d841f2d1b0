#include "results/inf-export-writer.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-parallel.h"
#include "results/inf-export-lock.h"
#include "results/inf-result-backup.h"
#include "results/inf-result-file.h"

#include <fcntl.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

/* No file appears in the destination before all are verified and on disk:
 *
 *   1. Copy the outputs to a staging folder in the destination.
 *   2. Back up the files that they will replace.
 *   3. Lock the destination, and decide again about the files that have changed meanwhile.
 *   4. Record the delivery in the provenance and in the append journal.
 *   5. Rename the staged files into place, or append their new lines to the local files. */

#define DESTINATION_LOCK_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)

struct _InfExportWriter
{
  InfExportSession *session;
  const InfDestination *destination;
  InfExportExaminer *examiner;
  int staging_fd;              /* -1 except during inf_export_writer_write_files() */
  GHashTable *new_directories; /* the set of the parents that did not exist before the export */
};

/* A step that several threads take for some items. They must not change the report. */
typedef struct
{
  InfExportWriter *writer;
  GPtrArray *items;
  GError **failures; /* (nullable): for each item, an error that affects no other */
  bool *is_outdated; /* (nullable): for each item */
  InfTree *backups;  /* (nullable) */
  GMutex lock;       /* guards @backups */
} Step;

static void
remove_staging (InfExportWriter *self)
{
  g_autofree char *path = inf_destination_locate (self->destination, self->session->staging_name);

  /* Anything may have this name. A link must be removed, and not followed. */
  if (unlink (path) != 0)
    inf_tree_remove (path, NULL);
}

/* Removes the staging folder of an export that was killed. All arguments must outlive the result.
 */
InfExportWriter *
inf_export_writer_new (InfExportSession *session, const InfDestination *destination,
                       InfExportExaminer *examiner)
{
  InfExportWriter *self = g_new0 (InfExportWriter, 1);

  g_assert (destination->fd >= 0);
  self->session = session;
  self->destination = destination;
  self->examiner = examiner;
  self->staging_fd = -1;
  self->new_directories = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  remove_staging (self);
  return self;
}

void
inf_export_writer_free (InfExportWriter *self)
{
  g_assert (self->staging_fd < 0);
  g_hash_table_unref (self->new_directories);
  g_free (self);
}

/* Returns: (transfer full): the absolute path of the local file of @item */
static char *
locate (InfExportWriter *self, const InfExportItem *item)
{
  return inf_destination_locate (self->destination, item->output.entry.path);
}

/* Takes @error. */
static void
fail (InfExportWriter *self, InfExportItem *item, GError *error)
{
  inf_export_item_fail (item, self->session->report, error);
}

/* Returns whether the local file has changed since the decision about @item. Copying may have taken
 * minutes, during which the user or another job may have written the file. */
static gboolean
has_changed (InfExportWriter *self, const InfExportItem *item)
{
  const struct stat *before = &item->existing;
  struct stat now;

  inf_tree_stat (self->destination->fd, item->output.entry.path, &now);
  if (now.st_mode != before->st_mode || now.st_ino != before->st_ino)
    return TRUE;
  if (now.st_size != before->st_size)
    return TRUE;
  return now.st_mtim.tv_sec != before->st_mtim.tv_sec
         || now.st_mtim.tv_nsec != before->st_mtim.tv_nsec;
}

/* Copies the output into the staging folder, and verifies it. */
static gboolean
stage (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  const InfResultManifestOutput *output = &item->output;
  inf_autofd int fd = -1;

  g_assert (inf_export_item_is_to_be_written (item));
  if (output->entry.kind == INF_ENTRY_FILE)
    {
      fd = inf_result_file_open (self->session->result_fd, item->result_path, error);
      if (fd < 0)
        return FALSE;
    }

  const InfTreeSource source = {
    .fd = fd,
    .copy = self->session->request.copy,
    .verified_ctime_ns = output->verified_ctime_ns,
  };
  if (!inf_tree_write (self->staging_fd, INF_TREE_RESULT, &output->entry, &source, error))
    return FALSE;
  inf_export_session_apply_umask (self->session, self->staging_fd, output->entry.path);
  return TRUE;
}

/* Calls @func for all @items, and then fails those for which it has noted a failure. */
static gboolean
take_step (InfExportWriter *self, GPtrArray *items, InfParallelFunc func, GError **error)
{
  g_autofree GError **failures = g_new0 (GError *, items->len);
  Step step = { .writer = self, .items = items, .failures = failures };
  gboolean is_taken = inf_parallel_for (items->len, func, &step, error);

  for (guint i = 0; i < items->len; i++)
    if (failures[i])
      fail (self, items->pdata[i], failures[i]);
  return is_taken;
}

static gboolean
stage_item (guint index, gpointer data, GError **error)
{
  const Step *step = data;
  const InfExportItem *item = step->items->pdata[index];

  if (item->facts.kind != INF_ENTRY_LINK)
    return stage (step->writer, item, error);
  /* Some file systems have no links, or only short ones. */
  stage (step->writer, item, &step->failures[index]);
  return TRUE;
}

/* Returns whether the local file of @item, which has @content, is not just the output of a job. */
static gboolean
is_original (InfExportWriter *self, const InfExportItem *item, const InfObject *content)
{
  InfProvenance *provenance = self->session->provenance;
  g_autofree char *path = locate (self, item);

  return !inf_provenance_is_created (provenance, path, content)
         && !inf_provenance_is_delivered (provenance, path);
}

/* Returns whether @item only adds lines to its local file. */
static bool
only_appends (const InfExportItem *item)
{
  return item->facts.local == INF_LOCAL_SENT
         && inf_output_rule_is_appended (item->facts.version, item->input);
}

/* Copies the local file or link that @item replaces into the result, and decides whether that is
 * worth a message.
 * @unsynced: receives the copy */
static gboolean
back_up (InfExportWriter *self, InfExportItem *item, InfCopy *copy, InfTree *unsynced,
         GError **error)
{
  int result_fd = self->session->result_fd;
  InfTreeEntry old = {
    .path = item->facts.path,
    .mode = item->existing.st_mode & 0777,
    .mtime_unix_ns = inf_file_time_from_timespec (&item->existing.st_mtim),
  };

  if (S_ISLNK (item->existing.st_mode))
    {
      g_autofree char *path = locate (self, item);
      g_autofree char *target = g_file_read_link (path, error);

      if (!target)
        return FALSE;
      old.kind = INF_ENTRY_LINK;
      old.target = target;
      return inf_result_backup_save (result_fd, &old, TRUE, -1, copy, unsynced, error);
    }

  inf_autofd int fd = inf_result_file_open (self->destination->fd, item->output.entry.path, error);
  if (fd < 0)
    return FALSE;
  if (item->facts.local == INF_LOCAL_SENT)
    old.object = item->input->object;
  else if (!inf_result_file_hash (fd, &old.object, error))
    return FALSE;

  gboolean is_users = is_original (self, item, &old.object);
  if (!is_users || only_appends (item))
    item->decision.reason = INF_REASON_ROUTINE;
  return inf_result_backup_save (result_fd, &old, is_users, fd, copy, unsynced, error);
}

static gboolean
back_up_item (guint index, gpointer data, GError **error)
{
  Step *step = data;
  InfExportWriter *self = step->writer;
  InfExportItem *item = step->items->pdata[index];
  g_autoptr (GError) local = NULL;

  if (item->decision.note != INF_EXPORT_REPLACED)
    return TRUE;
  g_autoptr (InfTree) saved = inf_tree_new ();
  gboolean is_saved = back_up (self, item, self->session->request.copy, saved, &local);
  /* If another export was faster, update_decision() makes a new backup. */
  if (!is_saved && !has_changed (self, item))
    {
      g_propagate_prefixed_error (error, g_steal_pointer (&local), "cannot save an old version: ");
      return FALSE;
    }
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&step->lock);
  g_ptr_array_extend_and_steal (step->backups, g_steal_pointer (&saved));
  return TRUE;
}

/* Saves the old versions of all @items, before the destination is locked. */
static gboolean
back_up_all (InfExportWriter *self, GPtrArray *items, GError **error)
{
  g_autoptr (InfTree) backups = inf_tree_new ();
  Step step = { .writer = self, .items = items, .backups = backups };

  g_mutex_init (&step.lock);
  gboolean are_saved = inf_parallel_for (items->len, back_up_item, &step, error);
  g_mutex_clear (&step.lock);
  return are_saved && inf_result_file_sync (self->session->result_fd, backups, error);
}

/* Decides about @item while the destination is locked, and saves any version that it replaces. */
static void
decide_finally (InfExportWriter *self, InfExportItem *item)
{
  g_autoptr (InfTree) backups = inf_tree_new ();
  GError *error = NULL;

  /* The user has agreed to the first decision only. */
  if (item->facts.is_offered)
    {
      fail (self, item,
            g_error_new (INF_ERROR, INF_ERROR_FAILED, "'%s' is being changed",
                         item->output.entry.path));
      return;
    }
  inf_export_examiner_decide (self->examiner, item, NULL);
  if (item->decision.note != INF_EXPORT_REPLACED)
    return;
  if (!back_up (self, item, NULL, backups, &error)
      || !inf_result_file_sync (self->session->result_fd, backups, &error))
    fail (self, item, error);
}

/* Notes whether the first decision about an item may be out of date: its local file has changed, or
 * one of its parents would now be a Git repository, which another export can cause. */
static gboolean
check_decision (guint index, gpointer data, GError **error)
{
  const Step *step = data;
  InfExportWriter *self = step->writer;
  const InfExportItem *item = step->items->pdata[index];

  step->is_outdated[index]
      = has_changed (self, item)
        || inf_destination_will_be_in_repository (self->destination, item->output.entry.path);
  return TRUE;
}

/* Decides about the staged @item again. */
static void
update_decision (InfExportWriter *self, InfExportItem *item)
{
  gboolean is_staged_executable = item->decision.is_executable;

  decide_finally (self, item);
  if (!inf_export_item_is_to_be_written (item)
      || item->decision.action == INF_EXPORT_ACTION_WRITE_BESIDE)
    return;
  /* The file was staged with the execute permission of the first decision. If the new decision
   * differs in that, the file must not take the local one's path, so it is written beside it. */
  if (item->decision.is_executable != is_staged_executable)
    item->decision = (InfExportDecision){ .action = INF_EXPORT_ACTION_WRITE_BESIDE,
                                          .note = INF_EXPORT_CONFLICT };
}

/* Returns whether @item brings lines that the job appended. The journal must then record them, so
 * that a later export does not add them again. */
static gboolean
delivers_appended_lines (const InfExportItem *item)
{
  if (item->facts.is_offered)
    return FALSE;
  if (item->decision.action == INF_EXPORT_ACTION_WRITE)
    return inf_output_rule_is_appended (item->facts.version, item->input);
  return item->decision.action == INF_EXPORT_ACTION_APPEND;
}

/* Returns: (transfer full) (nullable): the lines that are to be appended to the local file */
static GBytes *
map_new_lines (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  inf_autofd int fd = inf_result_file_open (self->staging_fd, item->output.entry.path, error);

  return fd >= 0 ? inf_result_file_map (fd, item->append.part_offset, error) : NULL;
}

/* Sets the content of the local file once the job's part is added to the other lines in it. */
static gboolean
predict_content (InfExportWriter *self, InfExportItem *item, GError **error)
{
  const char *path = item->output.entry.path;
  inf_autofd int output_fd = inf_result_file_open (self->staging_fd, path, error);

  if (output_fd < 0)
    return FALSE;
  inf_autofd int local_fd = inf_result_file_open (self->destination->fd, path, error);
  if (local_fd < 0)
    return FALSE;
  g_autoptr (GBytes) lines = map_new_lines (self, item, error);
  if (!lines)
    return FALSE;
  if (item->append.part_offset == 0 && inf_result_file_repeats_header (output_fd, local_fd))
    item->merge->repeats_header = TRUE;
  item->append.content = inf_result_file_hash_start (local_fd, item->append.local_bytes, lines);
  return TRUE;
}

/* Returns whether the local file of @item will have nothing but lines that jobs appended. */
static gboolean
is_all_appended (const InfExportItem *item)
{
  if (item->facts.local_version.mode == INF_WRITE_APPENDED)
    return TRUE;
  return item->decision.action == INF_EXPORT_ACTION_WRITE && item->input_bytes == 0;
}

/* Records a start of the local file that has only jobs' lines. It cannot include lines that are
 * appended in place, because those of a local program may land before them. */
static void
note_origin (InfExportWriter *self, InfExportItem *item)
{
  InfAppend *append = &item->append;

  if (!append->is_in_place || append->local_bytes == 0)
    append->origin = append->content;
  else if (append->origin.size_bytes == 0)
    {
      inf_autofd int fd
          = inf_result_file_open (self->destination->fd, item->output.entry.path, NULL);

      if (fd >= 0)
        append->origin = inf_result_file_hash_start (fd, append->local_bytes, NULL);
    }
}

/* Adds @item, which has appended lines, to the journal. */
static gboolean
prepare_appended (InfExportWriter *self, InfExportItem *item, GError **error)
{
  InfExportSession *session = self->session;
  const InfTreeEntry *output = &item->output.entry;
  InfAppend *append = &item->append;

  append->output = output->object;
  append->content = output->object;
  append->is_in_place = item->decision.is_in_place;
  append->local_bytes = (guint64)item->existing.st_size;
  append->part_offset = append->local_bytes;
  if (item->decision.action == INF_EXPORT_ACTION_APPEND)
    {
      append->part_offset = item->input_bytes + item->facts.delivered_bytes;
      if (!predict_content (self, item, error))
        return FALSE;
    }
  if (is_all_appended (item))
    {
      g_autofree char *path = locate (self, item);

      note_origin (self, item);
      if (!inf_provenance_add_appended (session->provenance, path, &append->content, error))
        return FALSE;
    }
  return inf_append_journal_add (session->journal, self->destination->real_directory, output->path,
                                 append, error);
}

/* Returns whether the local file of @item is missing, or only jobs have written it. */
static gboolean
has_no_users_content (InfExportWriter *self, const InfExportItem *item)
{
  if (item->facts.local == INF_LOCAL_NOTHING)
    return TRUE;

  g_autofree char *path = locate (self, item);
  const InfObject *known = item->facts.local == INF_LOCAL_SENT ? &item->input->object : NULL;
  return inf_provenance_is_created (self->session->provenance, path, known);
}

/* Adds the file that @item is about to become to @created. If the user had a part in it, the entry
 * has no hash. It then cancels an earlier record, and matches no file. */
static void
list_created (InfExportWriter *self, const InfExportItem *item, InfTree *created)
{
  gboolean is_appended = item->decision.action == INF_EXPORT_ACTION_APPEND;
  InfTreeEntry file = { .path = item->output.entry.path };

  if (has_no_users_content (self, item))
    file.object = is_appended ? item->append.content : item->output.entry.object;
  inf_tree_add (created, &file);
}

/* Adds the missing parents of @item to @folders, and the output itself if it is a missing folder.
 * @seen: the set of the paths that were checked */
static void
list_missing_folders (InfExportWriter *self, const InfExportItem *item, GHashTable *seen,
                      InfTree *folders)
{
  const char *end = item->facts.kind == INF_ENTRY_DIRECTORY ? "/" : "";
  g_autofree char *path = g_strconcat (item->output.entry.path, end, NULL);

  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *name = g_strndup (path, (gsize)(slash - path));
      const InfTreeEntry folder = {
        .path = name,
        .kind = INF_ENTRY_DIRECTORY,
        .mtime_unix_ns = item->output.entry.mtime_unix_ns,
      };
      struct stat info;

      if (g_hash_table_contains (seen, name))
        continue;
      if (inf_tree_stat (self->destination->fd, name, &info) && info.st_mode == 0)
        inf_tree_add (folders, &folder);
      g_hash_table_add (seen, g_steal_pointer (&name));
    }
}

/* Creates the folders for @items. If one cannot be created, that shows when its outputs are moved.
 * @delivered: receives the new folders */
static gboolean
create_folders (InfExportWriter *self, GPtrArray *items, InfTree *delivered, GError **error)
{
  const InfDestination *destination = self->destination;
  g_autoptr (GHashTable) seen = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (InfTree) folders = inf_tree_new ();

  for (guint i = 0; i < items->len; i++)
    {
      const InfExportItem *item = items->pdata[i];

      if (item->decision.action == INF_EXPORT_ACTION_WRITE)
        list_missing_folders (self, item, seen, folders);
    }
  /* After a kill, a folder without a record would count as the user's, and get no outputs. */
  if (!inf_provenance_add_delivered (self->session->provenance, destination->real_directory,
                                     folders, NULL, error))
    return FALSE;
  for (guint i = 0; i < folders->len; i++)
    {
      const InfTreeEntry *folder = folders->pdata[i];

      if (!inf_tree_write (destination->fd, INF_TREE_RESULT, folder, NULL, NULL))
        continue;
      inf_export_session_apply_umask (self->session, destination->fd, folder->path);
      inf_tree_add (delivered, folder);
    }
  return TRUE;
}

/* Lets later jobs replace the link that @item enables, unless the user has made the same link. */
static gboolean
record_enabled_link (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  g_autofree char *path = locate (self, item);

  if (item->facts.local == INF_LOCAL_SAME && item->facts.local_is_working_link)
    return TRUE;
  return inf_provenance_add_enabled_link (self->session->provenance, path,
                                          item->output.entry.target, error);
}

/* Creates the folders for @items, and records them and the outputs before any output appears. An
 * export that is repeated after a crash then finds its own folders. */
static gboolean
record_delivery (InfExportWriter *self, GPtrArray *items, GError **error)
{
  g_autoptr (InfTree) delivered = inf_tree_new ();
  g_autoptr (InfTree) created = inf_tree_new ();

  if (!create_folders (self, items, delivered, error))
    return FALSE;
  for (guint i = 0; i < items->len; i++)
    {
      const InfExportItem *item = items->pdata[i];
      gboolean is_file = item->facts.kind == INF_ENTRY_FILE;
      gboolean is_written = item->decision.action == INF_EXPORT_ACTION_WRITE;
      gboolean is_appended = item->decision.action == INF_EXPORT_ACTION_APPEND;

      if (is_file && (is_written || is_appended))
        list_created (self, item, created);
      if (is_file && is_written)
        inf_tree_add (delivered, &item->output.entry);
      if (item->decision.enables_link && !record_enabled_link (self, item, error))
        return FALSE;
    }
  if (!inf_provenance_add_delivered (self->session->provenance, self->destination->real_directory,
                                     delivered, created, error))
    return FALSE;
  if (!inf_db_wait_saved ())
    return inf_error_set (error, INF_ERROR_FAILED, "cannot save state to disk");
  return TRUE;
}

/* Returns: the extension of @path with its dot, or the end of @path if it has none */
static const char *
find_extension (const char *path)
{
  const char *slash = strrchr (path, '/');
  const char *name = slash ? slash + 1 : path;
  /* The first character of a hidden name starts no extension. */
  const char *dot = strrchr (name + 1, '.');

  return dot ? dot : name + strlen (name);
}

/* Returns whether the conflicting output @item can be written at @path. That is so if the path is
 * unused, or if an earlier export has written the same output there. */
static gboolean
is_free_for (InfExportWriter *self, const InfExportItem *item, const char *path)
{
  const InfDestination *destination = self->destination;

  if (g_hash_table_contains (destination->planned, path))
    return FALSE;
  if (!inf_result_file_exists (destination->fd, path))
    return TRUE;
  return inf_destination_has_entry (destination, &item->output.entry, path, NULL);
}

/* Returns: (transfer full): @path with @label before its extension. A long name loses its end */
static char *
insert_label (const char *path, const char *label)
{
  const char *name = basename (path);
  const char *extension = find_extension (path);
  gsize added_bytes = strlen (".") + strlen (label) + strlen (extension);
  const char *end = extension;

  while ((gsize)(end - name) + added_bytes > NAME_MAX && end > g_utf8_next_char (name))
    end = g_utf8_prev_char (end);
  return g_strdup_printf ("%.*s.%s%s", (int)(end - path), path, label, extension);
}

/* Returns: (transfer full): a path such as "table.JOB.csv" or "table.JOB.2.csv" */
static char *
choose_path_beside (InfExportWriter *self, const InfExportItem *item)
{
  const char *path = item->output.entry.path;
  const char *job_name = self->session->report->name;
  char *beside = insert_label (path, job_name);

  for (guint number = 2; !is_free_for (self, item, beside); number++)
    {
      g_autofree char *label = g_strdup_printf ("%s.%u", job_name, number);

      inf_set_string (&beside, insert_label (path, label));
    }
  return beside;
}

/* Puts the output of @item at @path in the destination. A file or link is staged. */
static gboolean
put_output (InfExportWriter *self, const InfExportItem *item, const char *path, GError **error)
{
  int to_fd = self->destination->fd;
  InfTreeEntry output = item->output.entry;

  output.path = path;
  if (output.kind == INF_ENTRY_DIRECTORY)
    return inf_tree_write (to_fd, INF_TREE_RESULT, &output, NULL, error);
  g_assert (self->staging_fd >= 0);
  return inf_result_file_move (self->staging_fd, item->output.entry.path, to_fd, path, error);
}

static gboolean
put_beside (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  InfExportSummary *report = self->session->report;
  g_autofree char *beside = choose_path_beside (self, item);

  if (!put_output (self, item, beside, error))
    return FALSE;
  if (!report->first_beside)
    report->first_beside = inf_destination_to_job_path (self->destination, beside);
  return TRUE;
}

/* Returns whether a program has opened the local file for writing since it was examined. */
static gboolean
has_new_writer (InfExportWriter *self, const InfExportItem *item, InfWriter harmless)
{
  if (!S_ISREG (item->existing.st_mode))
    return FALSE;
  inf_autofd int fd = inf_result_file_open (self->destination->fd, item->output.entry.path, NULL);
  return fd >= 0 && inf_local_file_find_writer (fd) > MAX (harmless, item->facts.local_writer);
}

static gboolean
put_in_place (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  const InfTreeEntry *output = &item->output.entry;

  /* The lock keeps out other exports, but not the user's own programs. */
  if (output->kind != INF_ENTRY_DIRECTORY
      && (has_changed (self, item) || has_new_writer (self, item, INF_WRITER_NONE)))
    return inf_error_set (error, INF_ERROR_FAILED, "'%s' is being changed", output->path);
  if (!put_output (self, item, output->path, error))
    return FALSE;
  if (item->decision.enables_link)
    return inf_result_file_enable_link (self->destination->fd, output, error);
  return TRUE;
}

/* Returns whether the local file @fd is the one that the decision about @item was made for, with at
 * most some more lines. */
static gboolean
can_take_lines (const InfExportItem *item, int fd)
{
  const struct stat *before = &item->existing;
  struct stat now;

  if (fstat (fd, &now) != 0 || now.st_ino != before->st_ino || now.st_size < before->st_size)
    return FALSE;
  return now.st_size == before->st_size || inf_result_file_is_line_start (fd, (guint64)now.st_size);
}

/* Appends the job's new lines to the local file. Renaming a longer copy over it would lose the
 * lines of a program that has it open. */
static gboolean
extend_in_place (InfExportWriter *self, const InfExportItem *item, GError **error)
{
  const InfTreeEntry *output = &item->output.entry;
  g_autoptr (GBytes) lines = map_new_lines (self, item, error);

  if (!lines)
    return FALSE;
  if (has_new_writer (self, item, INF_WRITER_APPENDING))
    return inf_error_set (error, INF_ERROR_FAILED, "'%s' is being changed", output->path);
  inf_autofd int fd = inf_result_file_open_to_append (self->destination->fd, output->path, error);
  if (fd < 0)
    return FALSE;
  if (!can_take_lines (item, fd))
    return inf_error_set (error, INF_ERROR_FAILED, "'%s' is being changed", output->path);
  if (!inf_local_file_append (fd, lines, output->path, error))
    return FALSE;

  gboolean equals_output = item->decision.action == INF_EXPORT_ACTION_WRITE
                           && (guint64)lseek (fd, 0, SEEK_END) == output->object.size_bytes;
  if (equals_output)
    inf_file_time_set (self->destination->fd, output->path, output->mtime_unix_ns);
  return TRUE;
}

/* Carries out the final decision about @item. A failure affects only that item. */
static void
deliver (InfExportWriter *self, InfExportItem *item)
{
  GError *error = NULL;

  if (item->decision.action == INF_EXPORT_ACTION_WRITE_BESIDE)
    put_beside (self, item, &error);
  else if (item->decision.is_in_place)
    extend_in_place (self, item, &error);
  else if (inf_export_item_is_to_be_written (item))
    put_in_place (self, item, &error);
  if (error)
    fail (self, item, error);
}

static gboolean
put_file (guint index, gpointer data, GError **error)
{
  const Step *step = data;

  put_in_place (step->writer, step->items->pdata[index], &step->failures[index]);
  return TRUE;
}

/* Regular files that are only renamed to their own paths don't depend on each other. */
static void
deliver_all (InfExportWriter *self, GPtrArray *items)
{
  g_autoptr (GPtrArray) renamed = g_ptr_array_new ();
  g_autoptr (GPtrArray) others = g_ptr_array_new ();

  for (guint i = 0; i < items->len; i++)
    {
      InfExportItem *item = items->pdata[i];
      gboolean is_renamed
          = item->decision.action == INF_EXPORT_ACTION_WRITE && !item->decision.is_in_place;

      g_ptr_array_add (is_renamed && item->facts.kind == INF_ENTRY_FILE ? renamed : others, item);
    }
  take_step (self, renamed, put_file, NULL);
  for (guint i = 0; i < others->len; i++)
    deliver (self, others->pdata[i]);
}

/* Moves the staged @items into the destination, which the caller has locked. */
static gboolean
commit (InfExportWriter *self, GPtrArray *items, GError **error)
{
  InfExportSession *session = self->session;
  g_autoptr (GPtrArray) journaled = g_ptr_array_new ();
  g_autofree bool *is_outdated = g_new (bool, items->len);
  Step check = { .writer = self, .items = items, .is_outdated = is_outdated };

  inf_parallel_for (items->len, check_decision, &check, NULL);
  for (guint i = 0; i < items->len; i++)
    {
      InfExportItem *item = items->pdata[i];
      GError *local = NULL;

      if (is_outdated[i])
        update_decision (self, item);
      if (!delivers_appended_lines (item))
        continue;
      if (prepare_appended (self, item, &local))
        g_ptr_array_add (journaled, item);
      else
        fail (self, item, local);
    }
  if (!record_delivery (self, items, error) || !inf_append_journal_save (session->journal, error))
    return FALSE;
  deliver_all (self, items);

  /* A change must reach the disk before a journal records it as done. The append journal records
   * only the files with appended lines, but the merge journal records every output. */
  gboolean is_merge = session->request.merged_outputs != NULL;
  GPtrArray *confirmed = is_merge ? items : journaled;
  inf_result_file_sync (self->destination->fd, confirmed, NULL);
  for (guint i = 0; i < journaled->len; i++)
    {
      const InfExportItem *item = journaled->pdata[i];

      if (item->decision.is_in_place)
        inf_result_file_unlink (self->staging_fd, item->output.entry.path, 0);
    }
  return TRUE;
}

static gboolean
stage_and_commit (InfExportWriter *self, GPtrArray *items, GError **error)
{
  int to_fd = self->destination->fd;

  if (!take_step (self, items, stage_item, error))
    return FALSE;
  if (!inf_result_file_sync (self->staging_fd, items, error) || !back_up_all (self, items, error))
    return FALSE;

  /* Another node may export to the same directory. Any program can hold that lock, so the export
   * continues after a timeout, and then relies on has_changed(). */
  inf_export_lock_directory (to_fd, DESTINATION_LOCK_TIMEOUT_US, NULL);
  g_mutex_lock (&inf_export_destination_lock);
  gboolean ok = commit (self, items, error);
  g_mutex_unlock (&inf_export_destination_lock);
  flock (to_fd, LOCK_UN);
  return ok;
}

/* Notes the parents of @item that don't exist yet, for inf_export_writer_set_times(). */
static void
note_new_directories (InfExportWriter *self, const InfExportItem *item)
{
  const char *path = item->output.entry.path;

  for (const char *slash = strchr (path, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *parent = g_strndup (path, (gsize)(slash - path));
      struct stat info;

      if (g_hash_table_contains (self->new_directories, parent))
        continue;
      if (fstatat (self->destination->fd, parent, &info, AT_SYMLINK_NOFOLLOW) != 0)
        g_hash_table_add (self->new_directories, g_steal_pointer (&parent));
    }
}

/* Returns: the descriptor of the new staging folder, or -1 with errno set */
static int
create_staging (InfExportWriter *self)
{
  int to_fd = self->destination->fd;
  const char *name = self->session->staging_name;

  if (mkdirat (to_fd, name, 0700) != 0)
    return -1;
  return openat (to_fd, name, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
}

/**
 * inf_export_writer_write_files:
 * @items: (element-type InfExportItem): the outputs that are to be written
 * @error: is set only if no file was written. A failure of one item is noted in its decision
 */
gboolean
inf_export_writer_write_files (InfExportWriter *self, GPtrArray *items, GError **error)
{
  g_assert (self->staging_fd < 0);
  if (items->len == 0)
    return TRUE;
  for (guint i = 0; i < items->len; i++)
    note_new_directories (self, items->pdata[i]);
  self->staging_fd = create_staging (self);
  if (self->staging_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to '%s'",
                                self->destination->real_directory);

  gboolean ok = stage_and_commit (self, items, error);
  /* The append journal's new entries are pending. Settling confirms those whose files have left the
   * staging folder, and drops the others. If that cannot be saved, the folder must stay, so that
   * the next export can tell them apart. */
  gboolean is_settled = inf_append_journal_settle (self->session->journal, NULL);
  if (is_settled || !ok)
    remove_staging (self);
  inf_fd_clear (&self->staging_fd);
  return ok;
}

/* Sets the modification times of the files that were skipped as identical, and of the directories
 * that the export created. Call it last, because each new entry changes its directory's time. */
void
inf_export_writer_set_times (InfExportWriter *self)
{
  const InfDestination *destination = self->destination;
  GHashTableIter iter;
  gpointer path;

  for (guint i = 0; i < destination->items->len; i++)
    {
      const InfExportItem *item = destination->items->pdata[i];
      const InfTreeEntry *output = &item->output.entry;

      if (item->decision.action == INF_EXPORT_ACTION_SET_TIME && !has_changed (self, item))
        inf_file_time_set (destination->fd, output->path, output->mtime_unix_ns);
    }

  g_hash_table_iter_init (&iter, self->new_directories);
  while (g_hash_table_iter_next (&iter, &path, NULL))
    {
      g_autofree char *job_path = inf_destination_to_job_path (destination, path);
      struct stat info;

      if (fstatat (self->session->result_fd, job_path, &info, AT_SYMLINK_NOFOLLOW) == 0)
        inf_tree_set_directory_time (destination->fd, path,
                                     inf_file_time_from_timespec (&info.st_mtim));
    }
}
