#include "grid/submit/stage/inf-job-handover.h"

#include "common/inf-fd.h"
#include "grid/submit/stage/inf-job-layout.h"
#include "grid/submit/stage/inf-job-snapshot.h"
#include "grid/submit/stage/inf-stored-output.h"
#include "libinfinity/spec/inf-dependency.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-export-rules.h"
#include "results/inf-result-file.h"
#include "results/inf-result-path.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Adds the outputs of earlier jobs to the snapshot of a job that depends on them, in the order in
 * which those jobs ended. Each output keeps its absolute path, unless its job's destination is in
 * the later job's folder. Contents are copied to the store last, because in a chain of jobs most
 * versions of a file are replaced again. */

#define MAX_WARNINGS 10

typedef struct
{
  InfJobHandover *request;
  InfResults *results;
  InfStore *store;
  const char *dir; /* the job's project directory */
  InfJobSnapshot *snapshot;
  InfTree *submitted; /* its files before any outputs were added */
  InfJobLayout *layout;
  GHashTable *sources; /* job path → the result's file with its content; NULL if in the store */
  GHashTable *origins; /* job path → Origin */
  char *each;          /* the array's pattern as an absolute path, or NULL */
  GHashTable *matches; /* the absolute paths that it matched at submission */
} Handover;

typedef struct
{
  const InfJob *job;
  const InfResultManifest *manifest;
  const char *dir;    /* where the later job sees the folder of @job */
  const char *path;   /* its job path in @job */
  const char *local;  /* its absolute path */
  const char *source; /* the result's file */
  InfTreeEntry entry; /* as the later job names it */
  gboolean is_moved;  /* @dir is not where @job wrote it */
} Output;

/* Describes a file of the snapshot that is from earlier jobs. */
typedef struct
{
  const InfJob *job; /* the last one that wrote it */
  gboolean is_delivered;
  gboolean is_appended;
  gboolean has_local_rows; /* it starts with the user's file, and so has all delivered rows */
  gboolean is_submitted;   /* a submission has read the user's file at its path */
  gboolean is_in_place;    /* all its versions were copied to that path, from the first one on */
} Origin;

static gboolean
warn (Handover *self, const Output *output, const char *text)
{
  GPtrArray *warnings = self->request->warnings;
  g_autofree char *line = g_strdup_printf ("warning: the output '%s' of job %s %s", output->path,
                                           output->job->name, text);

  if (warnings->len < MAX_WARNINGS
      && !g_ptr_array_find_with_equal_func (warnings, line, g_str_equal, NULL))
    g_ptr_array_add (warnings, g_steal_pointer (&line));
  return TRUE;
}

static int
open_file (const char *path)
{
  return open (path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK);
}

static int
open_input (Handover *self, const InfTreeEntry *input)
{
  g_autofree char *stored = inf_store_get_path (self->store, &input->object.id);

  return open_file (g_hash_table_lookup (self->sources, input->path) ?: stored);
}

static gboolean
add_to_store (Handover *self, int fd, InfObject *object, GError **error)
{
  if (!inf_store_add_fd (self->store, fd, NULL, &object->id, &object->size_bytes, error))
    return FALSE;
  inf_store_pins_take (self->request->pins, &object->id);
  return TRUE;
}

static gboolean
is_listed (char **paths, const char *path)
{
  return g_strv_contains ((const char **)paths, path)
         || g_strv_contains ((const char **)paths, INF_JOB_ALL_OUTPUTS);
}

/* Returns whether the output was copied to the path at which the later job sees it. */
static gboolean
is_delivered (const Output *output)
{
  const InfJob *job = output->job;
  g_autofree char *to = job->spec->to ? g_canonicalize_filename (job->spec->to, "/") : NULL;

  return to && g_str_equal (to, output->dir) && !inf_job_path_is_outside (output->path)
         && !is_listed (job->delivery.undelivered, output->path);
}

static const char *
find_skipped_folder (Handover *self, const char *path)
{
  for (char **folder = self->snapshot->skipped_folders; *folder; folder++)
    if (inf_path_is_within (path, *folder))
      return *folder;
  return NULL;
}

/* Applies the export rules as if the later job's folder were the destination.
 * @own: (nullable): the file that the user submitted at the output's path */
static InfExportNote
classify (Handover *self, const Output *output, const InfTreeEntry *own)
{
  InfResultManifest manifest = *output->manifest;
  InfExportFacts facts = { &manifest,
                           (char *[]){ NULL },
                           .force = output->job->spec->replaces,
                           .is_new_directory = own != NULL,
                           .path = output->entry.path,
                           .job_path = output->path,
                           .local = own ? INF_LOCAL_SENT : INF_LOCAL_NOTHING };
  inf_autofd int fd = own ? open_input (self, own) : -1;

  manifest.program = self->request->spec->program;
  manifest.args = self->request->spec->args;
  manifest.program_path = self->snapshot->program_path;
  manifest.start_folder = (char *)inf_job_spec_get_start_folder (self->request->spec);
  manifest.shell_scripts = self->snapshot->shell_scripts;
  if (!inf_tree_lookup (manifest.inputs, facts.path))
    facts.unsent_folder = find_skipped_folder (self, facts.path);
  if (fd >= 0 && read (fd, facts.local_magic, sizeof facts.local_magic) >= 0)
    facts.local_is_executable = inf_tree_entry_is_executable (own);
  return inf_export_decide (&facts).note;
}

/* Returns whether an array would have other tasks if it were submitted with @output. */
static gboolean
changes_tasks (Handover *self, const Output *output)
{
  g_autofree char *path = g_strdup (output->local);

  if (self->each && g_str_has_suffix (self->request->spec->each, "/")
      && output->entry.kind == INF_ENTRY_FILE)
    *strrchr (path, '/') = '\0';
  for (; self->each && *path; *strrchr (path, '/') = '\0')
    if (fnmatch (self->each, path, FNM_PATHNAME | FNM_PERIOD | FNM_EXTMATCH) == 0)
      return !g_hash_table_contains (self->matches, path);
  return g_strcmp0 (output->local, self->request->spec->each_line) == 0;
}

static gboolean
store_joined (Handover *self, int first_fd, int second_fd, guint64 offset, InfObject *object,
              GError **error)
{
  char *path = NULL;
  inf_autofd int fd = inf_store_create_temporary (self->store, &path, error);

  if (fd < 0)
    return FALSE;
  gboolean ok = inf_result_file_append (fd, first_fd, 0, path, error)
                && inf_result_file_append (fd, second_fd, offset, path, error)
                && add_to_store (self, fd, object, error);
  inf_store_discard (self->store, path);
  return ok;
}

static gboolean
needs_success (Handover *self, const InfJob *job)
{
  for (char **item = self->request->spec->after; *item; item++)
    if (g_str_equal (inf_dependency_get_job (*item), job->id_text)
        && !inf_dependency_is_met (*item, FALSE))
      return TRUE;
  return FALSE;
}

/* Returns whether hosts may get the user's file at the path of @output. A host can choose that
 * path, and the file is read past all filters. */
static gboolean
may_send_local_file (Handover *self, const Output *output, const Origin *origin)
{
  InfProvenance *provenance = inf_results_get_provenance (self->results);

  if (origin->is_submitted)
    return TRUE;
  if (!origin->is_in_place)
    return FALSE;
  if (inf_provenance_get_write_mode (provenance, output->local) == INF_WRITE_APPENDED)
    return TRUE;
  g_autofree char *real = realpath (output->local, NULL);
  return real && inf_provenance_is_created (provenance, real, NULL);
}

/* Returns: the user's file, if it still is the table that @output was appended to; otherwise -1 */
static int
open_local_table (Handover *self, const Output *output, InfMeeting meeting)
{
  inf_autofd int fd = open_file (output->local);
  InfWriteMode mode
      = inf_provenance_get_write_mode (inf_results_get_provenance (self->results), output->local);

  meeting.other = inf_result_file_examine (fd, mode, meeting.input);
  return inf_output_rule_decide (&meeting) == INF_MEETING_APPEND
                 && (guint64)lseek (fd, 0, SEEK_END) >= output->entry.object.size_bytes
             ? g_steal_fd (&fd)
             : -1;
}

static gboolean
report_conflict (Handover *self, const Output *output, const Origin *other, GError **error)
{
  /* If both versions were delivered, they have met in the user's folder without a conflict. */
  if ((other->is_delivered && is_delivered (output)) || inf_job_path_is_outside (output->path)
      || !(needs_success (self, output->job) || needs_success (self, other->job)))
    return (other->has_local_rows && is_delivered (output))
           || warn (self, output, "replaces a different file from another job");
  return inf_error_set (error, INF_ERROR_INVALID,
                        "its output '%s' conflicts with that of job %s; " INF_CONFLICT_ADVICE,
                        output->path, other->job->name);
}

/* Lets @output meet the snapshot's file. If that changes @output, its content is in the store. */
static gboolean
merge_file (Handover *self, Output *output, GError **error)
{
  const char *path = output->entry.path;
  const InfTreeEntry *base = inf_tree_lookup (output->manifest->inputs, output->path);
  const InfTreeEntry *current = inf_tree_lookup (self->snapshot->files->files, path);
  const Origin *found = current ? g_hash_table_lookup (self->origins, path) : NULL;
  const Origin before = found ? *found : (Origin){ 0 };
  InfObject *object = &output->entry.object;
  inf_autofd int fd = open_file (output->source);
  InfMeeting meeting = {
    .input = base,
    .output = inf_result_file_examine (fd, output->entry.write_mode, base),
    /* In another destination, the file is from an older run and was not the job's input. */
    .is_protected = (output->is_moved && !is_delivered (output))
                    || inf_job_spec_is_checkpoint_file (output->job->spec, output->path),
  };
  gboolean appends = !meeting.is_protected && inf_output_rule_is_appended (meeting.output, base);
  gboolean is_withheld = is_listed (output->job->delivery.withheld, output->path);
  const InfTreeEntry *own = inf_tree_lookup (self->submitted, path);
  Origin *origin = g_new (Origin, 1);

  *origin = (Origin){ output->job, is_delivered (output), appends };
  if (found)
    {
      origin->is_submitted = before.is_submitted;
      origin->is_in_place = before.is_in_place;
    }
  else
    {
      origin->is_submitted = inf_output_rule_is_submitted (base) && !output->is_moved;
      origin->is_in_place = inf_output_rule_is_submitted (base) || !base;
    }
  origin->is_submitted |= inf_output_rule_is_submitted (own);
  origin->is_in_place &= is_delivered (output) && !is_withheld;
  g_hash_table_insert (self->origins, g_strdup (path), origin);
  /* The job's own rows can be copied back only if it starts with the user's order of rows. */
  gboolean needs_local_rows = appends && is_delivered (output) && (base || !is_withheld)
                              && (!found || before.is_delivered || before.has_local_rows);
  /* A file whose rows the snapshot has already is only compared, and is not sent again. */
  gboolean uses_local_file
      = needs_local_rows && (before.has_local_rows || may_send_local_file (self, output, origin));
  inf_autofd int local = uses_local_file ? open_local_table (self, output, meeting) : -1;
  origin->has_local_rows = local >= 0;
  if (local >= 0 && !before.has_local_rows)
    {
      output->source = NULL;
      return add_to_store (self, local, object, error);
    }
  /* The snapshot has the job's rows already, or the job has only touched its input. */
  if (found && (local >= 0 || (base && inf_object_equal (&base->object, object))))
    {
      *origin = before;
      *object = current->object;
      output->source = g_hash_table_lookup (self->sources, path);
      return TRUE;
    }
  if (!current)
    return TRUE;
  inf_autofd int other = appends ? open_input (self, current) : -1;
  InfWriteMode other_mode = found || !appends
                                ? INF_WRITE_UPDATED
                                : inf_provenance_get_write_mode (
                                    inf_results_get_provenance (self->results), output->local);
  /* A joined table may have the rows of the job's input in another order. */
  meeting.other = before.is_appended ? (InfOutputVersion){ INF_WRITE_APPENDED, INF_GROWTH_LINES }
                                     : inf_result_file_examine (other, other_mode, base);
  meeting.is_equal = inf_object_equal (object, &current->object);
  /* The snapshot may have the rows that an array had delivered by then. */
  gboolean continues_own = own && appends && is_delivered (output)
                           && (!found || output->manifest->is_array)
                           && inf_result_file_starts_with (fd, &own->object);
  meeting.saw_other
      = (base && inf_object_equal (&base->object, &current->object)) || (!found && continues_own);
  InfMeetingOutcome outcome = inf_output_rule_decide (&meeting);
  origin->is_delivered &= outcome != INF_MEETING_APPEND || !found || before.is_delivered;
  origin->has_local_rows = before.has_local_rows && appends;
  if (outcome == INF_MEETING_CONFLICT && found)
    return report_conflict (self, output, &before, error);
  if (outcome == INF_MEETING_CONFLICT && appends)
    return warn (self, output, "replaces a file that its lines cannot be added to");
  if (outcome == INF_MEETING_REPEATED && found && !before.has_local_rows)
    return warn (self, output, "has the same change as that of another job, which counts once");
  if (outcome != INF_MEETING_APPEND)
    return TRUE;
  guint64 offset
      = MAX (base ? base->object.size_bytes : 0, continues_own ? own->object.size_bytes : 0);
  if (offset == 0 && inf_result_file_repeats_header (fd, other))
    warn (self, output, "begins with the same line as that of another job, which may be a header");
  output->source = NULL;
  return store_joined (self, other, fd, offset, object, error)
         && inf_provenance_add_output (inf_results_get_provenance (self->results),
                                       output->job->id_text, object, NULL, error);
}

static gboolean
ended_before_submission (Handover *self, const InfJob *job)
{
  return job->steps[INF_JOB_SAVING].ended_unix_us < self->snapshot->taken_unix_us;
}

/* Adds @output to @list, unless the user's version takes precedence. */
static gboolean
add_output (Handover *self, Output *output, InfFileList *list, GError **error)
{
  const InfJobSnapshot *snapshot = self->snapshot;
  const char *path = output->entry.path;
  const InfTreeEntry program = { path, .object = *(InfObject *)snapshot->programs->pdata[0] };
  const InfTreeEntry *own = g_str_equal (path, snapshot->program_path)
                                ? &program
                                : inf_tree_lookup (self->submitted, path);
  InfExportNote note = classify (self, output, own);
  gint64 saved_unix_us = output->job->steps[INF_JOB_SAVING].ended_unix_us;
  gboolean is_old = ended_before_submission (self, output->job);
  gboolean is_same = own && inf_object_equal (&own->object, &output->entry.object);
  struct stat info;

  /* The user has had the output, and may have edited or removed it. */
  if (is_old && own && own->mtime_unix_ns / 1000 > saved_unix_us)
    return TRUE;
  if (is_old && is_delivered (output) && note != INF_EXPORT_REBUILT
      && (own
          || (!is_listed (output->job->delivery.withheld, output->path)
              && lstat (output->local, &info) != 0)))
    return TRUE;
  if (own == &program && note == INF_EXPORT_REBUILT && !is_old && !is_same)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "it rebuilt the program '%s'; start the program from a job script", path);
  if (own == &program || note == INF_EXPORT_PROTECTED || note == INF_EXPORT_REFUSED
      || (note == INF_EXPORT_WITHHELD && find_skipped_folder (self, path)))
    return is_same || warn (self, output, "is not used, for safety");
  if (!(is_old && is_delivered (output)) && changes_tasks (self, output))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "it wrote '%s', but this array's tasks were listed at submission; submit "
                          "the array again",
                          output->path);
  if (output->entry.kind == INF_ENTRY_FILE && !merge_file (self, output, error))
    return FALSE;
  if (!inf_job_layout_is_shared (self->layout, output->local)
      && !inf_job_layout_share_parent (self->layout, output->local))
    {
      if (output->entry.kind != INF_ENTRY_FILE || !inf_job_folder_can_hold (output->local))
        return warn (self, output, "cannot be placed at its path");
      inf_job_layout_share (self->layout, output->local);
    }
  if (output->entry.kind == INF_ENTRY_FILE)
    output->entry.mode = inf_tree_entry_is_executable (&output->entry) ? 0755 : 0644;
  inf_tree_add (list->files, &output->entry);
  g_hash_table_insert (self->sources, g_strdup (path), g_strdup (output->source));
  return TRUE;
}

/* Adds to @list the inputs that @job removed, if the later job has the same version of them. */
static void
add_removals (Handover *self, const InfJob *job, const InfResultManifest *manifest, const char *dir,
              InfFileList *list)
{
  for (char **removed = manifest->removed; *removed; removed++)
    {
      g_autofree char *local = inf_job_path_to_absolute (dir, *removed);
      g_autofree char *path = inf_job_path_from_absolute (self->dir, local);
      const InfTreeEntry *base = inf_tree_lookup (manifest->inputs, *removed);
      const InfTreeEntry *current = inf_tree_lookup (self->snapshot->files->files, path);
      const InfTreeEntry *own = inf_tree_lookup (self->submitted, path);

      if (!current || (own && ended_before_submission (self, job))
          || inf_result_manifest_find_output (manifest, *removed))
        continue;
      /* The manifest's inputs have no directories. */
      if (current->kind != (base ? base->kind : INF_ENTRY_DIRECTORY)
          || (current->kind == INF_ENTRY_FILE
              && !inf_object_equal (&base->object, &current->object))
          || (current->kind == INF_ENTRY_LINK && g_strcmp0 (base->target, current->target) != 0))
        continue;
      const Output output = { job, manifest, dir, *removed, local, .entry = *current };
      if (classify (self, &output, own) == INF_EXPORT_PROTECTED)
        continue;
      g_ptr_array_add (list->removed, g_steal_pointer (&path));
    }
}

/* The user may have removed the result of an old job that the later job does not name. */
static gboolean
can_skip_result (Handover *self, const InfJob *job)
{
  for (char **item = self->request->spec->after; *item; item++)
    if (g_str_equal (inf_dependency_get_job (*item), job->id_text))
      return FALSE;
  return ended_before_submission (self, job);
}

static gboolean
add_result (Handover *self, const InfJob *job, GError **error)
{
  g_autoptr (InfResultManifest) manifest = inf_results_load (self->results, job->name, error);
  g_autofree char *folder = inf_results_get_path (self->results, job->name);
  g_autoptr (GPtrArray) restored = g_ptr_array_new_with_free_func (inf_tree_entry_free);
  g_autoptr (InfFileList) list = inf_file_list_new ();
  const char *written = self->request->spec->working_dir && job->spec->working_dir
                            ? inf_job_spec_get_project_dir (job->spec)
                            : self->dir;
  g_autofree char *to = job->spec->to ? g_canonicalize_filename (job->spec->to, "/") : NULL;
  const char *dir = to && inf_path_is_within (to, self->dir) ? to : written;
  g_autofree char *inside = g_build_filename (dir, "output", NULL);

  if (!manifest && inf_error_is_not_found (*error) && can_skip_result (self, job))
    {
      if (g_strcmp0 (to, dir) != 0 || job->delivery.undelivered[0] || job->delivery.withheld[0])
        g_ptr_array_add (
            self->request->warnings,
            g_strdup_printf (
                "warning: outputs of job %s may be missing, because its result was removed",
                job->name));
      g_clear_error (error);
      return TRUE;
    }
  if (!manifest)
    return FALSE;
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      InfResultManifestOutput *copy = g_memdup2 (manifest->outputs->pdata[i], sizeof *copy);

      copy->entry.target = g_strdup (copy->entry.target);
      g_ptr_array_add (restored, copy);
    }
  inf_result_path_restore (manifest, restored);
  inf_job_layout_share_parent (self->layout, inside);
  for (guint i = 0; i < restored->len; i++)
    {
      const InfTreeEntry *entry = restored->pdata[i];
      g_autofree char *local = inf_job_path_to_absolute (dir, entry->path);
      g_autofree char *path = inf_job_path_from_absolute (self->dir, local);
      const char *stored = inf_tree_get (manifest->outputs, i)->path;
      const char *job_path = inf_result_path_get_job_path (stored);
      g_autofree char *source = g_build_filename (folder, stored, NULL);
      g_autofree char *real = entry->target ? inf_link_target_from_list (dir, entry) : NULL;
      g_autofree char *target = real ? inf_link_target_to_list (self->dir, local, real) : NULL;
      Output output
          = { job, manifest, dir, entry->path, local, source, *entry, !g_str_equal (dir, written) };

      output.entry.path = path;
      output.entry.target = target;
      if (inf_path_is_within (self->dir, local) || ((InfResultManifestOutput *)entry)->is_spare)
        continue;
      if (entry->kind != INF_ENTRY_DIRECTORY && !g_str_equal (job_path, entry->path)
          && !inf_job_path_is_outside (job_path))
        warn (
            self, &(Output){ job, .path = job_path },
            "has several versions; this job got one, and the others are in " INF_RESULT_PATH_PREFIX
            "*/");
      if ((real && !target) || !inf_job_path_is_safe (path))
        warn (self, &output, "cannot be placed at its path");
      else if (!add_output (self, &output, list, error))
        return FALSE;
    }
  add_removals (self, job, manifest, dir, list);
  inf_job_snapshot_add_outputs (self->snapshot, list);
  return TRUE;
}

static gboolean
copy_contents (Handover *self, GError **error)
{
  const InfTree *files = self->snapshot->files->files;

  inf_job_snapshot_pin (self->snapshot, self->request->pins);
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];
      const char *source = g_hash_table_lookup (self->sources, file->path);
      InfObject found;

      if (!source || file->kind != INF_ENTRY_FILE || inf_store_owns (self->store, &file->object.id)
          || inf_stored_output_link (source, &file->object, self->store, self->request->pins, NULL))
        continue;
      inf_autofd int fd = open_file (source);
      if (fd >= 0 && !add_to_store (self, fd, &found, error))
        return FALSE;
      if (fd < 0 || !inf_object_equal (&found, &file->object))
        return inf_error_set (error, INF_ERROR_CORRUPT, "'%s' was changed or removed", source);
    }
  return inf_store_pins_sync (self->request->pins, error);
}

/* Returns: (transfer full): the pattern of --each as an absolute path */
static char *
list_matches (Handover *self)
{
  g_autoptr (GString) dir = g_string_new (NULL), pattern = g_string_new (NULL);
  const char *each = self->request->spec->each;
  gboolean is_in_home = g_str_has_prefix (each, "~/");
  const char *working_dir = inf_job_spec_get_working_dir (self->request->spec);
  int depth = 0;
  gsize size_bytes;
  const char *values = g_bytes_get_data (self->snapshot->task_values, &size_bytes);

  for (gsize at = 0; at < size_bytes; at += strlen (values + at) + 1)
    g_hash_table_add (self->matches, g_canonicalize_filename (values + at, working_dir));
  for (const char *c = is_in_home ? g_get_home_dir () : working_dir; *c; c++)
    g_string_append_printf (dir, "%s%c", strchr ("*?[\\(", *c) ? "\\" : "", *c);
  /* fnmatch() writes {a,b} as @(a|b). */
  for (const char *c = each + (is_in_home ? 2 : 0); *c; c++)
    if (*c == '\\' && c[1])
      g_string_append_len (pattern, c++, 2);
    else if (*c == '{' || (depth > 0 && strchr (",}", *c)))
      {
        g_string_append (pattern, *c == '{' ? "@(" : *c == ',' ? "|" : ")");
        depth += (*c == '{') - (*c == '}');
      }
    else
      g_string_append_printf (pattern, "%s%c", *c == '(' ? "\\" : "", *c);
  return g_canonicalize_filename (pattern->str, dir->str);
}

static int
compare_ends (gconstpointer a, gconstpointer b)
{
  const InfJob *one = *(InfJob *const *)a, *other = *(InfJob *const *)b;

  return (one->ended_unix_us > other->ended_unix_us) - (one->ended_unix_us < other->ended_unix_us);
}

/* The job may change a file that only the submission of an earlier job has read. */
static void
mark_submitted_files (Handover *self)
{
  const InfTree *files = self->snapshot->files->files;

  for (guint i = 0; i < files->len; i++)
    {
      InfTreeEntry *file = files->pdata[i];
      const Origin *origin = g_hash_table_lookup (self->origins, file->path);

      if (file->kind == INF_ENTRY_FILE && origin && origin->is_submitted)
        file->write_mode = INF_WRITE_UNKNOWN;
    }
}

static gboolean
add_results (Handover *self, GError **error)
{
  InfJobHandover *request = self->request;
  InfJobSnapshot *snapshot = self->snapshot;
  g_autoptr (InfTree) submitted = self->submitted = g_ptr_array_ref (snapshot->files->files);
  g_autoptr (InfJobLayout) layout = self->layout
      = inf_job_layout_new (snapshot->software ? snapshot->software->manifest : NULL);

  for (char **path = snapshot->shared_paths; *path; path++)
    inf_job_layout_share (layout, *path);
  if (request->spec->each && snapshot->task_values)
    self->each = list_matches (self);
  g_ptr_array_sort (request->earlier, compare_ends);
  /* This node may have stopped between saving the snapshot and releasing the job. */
  for (guint i = 0; i < request->earlier->len && !snapshot->has_earlier_outputs; i++)
    {
      request->current = request->earlier->pdata[i];
      if (request->current->steps[INF_JOB_SAVING].began_unix_us != 0
          && !add_result (self, request->current, error))
        return FALSE;
    }
  mark_submitted_files (self);
  if (!snapshot->has_earlier_outputs)
    {
      inf_set_strv (&snapshot->warnings, g_new0 (char *, request->warnings->len + 1));
      for (guint i = 0; i < request->warnings->len; i++)
        snapshot->warnings[i]
            = g_utf8_make_valid (strchr (request->warnings->pdata[i], ' ') + 1, -1);
    }
  snapshot->has_earlier_outputs = TRUE;
  g_clear_pointer (&snapshot->task_values, g_bytes_unref);
  inf_set_strv (&snapshot->shared_paths, inf_job_layout_list_shared (layout));
  if (snapshot->files->files->len > INF_FILE_LIST_MAX_FILES
      || g_strv_length (snapshot->shared_paths) > INF_JOB_FOLDER_MAX_SHARED_PATHS)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "with its outputs, this job would have too many input files or folders");
  g_bytes_unref (request->snapshot);
  request->snapshot = inf_job_snapshot_encode (snapshot);
  return copy_contents (self, error);
}

static void
run_in_thread (GTask *task, gpointer source, gpointer task_data, GCancellable *cancellable)
{
  g_autofree Handover *self = g_object_steal_data (G_OBJECT (task), "handover");
  GError *error = NULL;

  self->snapshot = inf_job_snapshot_decode (self->request->snapshot, &error);
  /* The replaced inputs must stay until the new snapshot is on disk. */
  if (self->snapshot)
    inf_job_snapshot_pin (self->snapshot, self->request->pins);
  if (self->snapshot && inf_job_snapshot_load_software (self->snapshot, self->store, &error))
    add_results (self, &error);
  inf_record_unref (self->snapshot);
  g_hash_table_unref (self->sources);
  g_hash_table_unref (self->origins);
  g_hash_table_unref (self->matches);
  g_free (self->each);
  inf_results_unref (self->results);
  inf_store_unref (self->store);
  if (error)
    g_task_return_error (task, error);
  else
    g_task_return_boolean (task, TRUE);
}

/* Runs @task, whose data is an #InfJobHandover, in a thread. */
void
inf_job_handover_start (InfResults *results, InfStore *store, GTask *task)
{
  InfJobHandover *request = g_task_get_task_data (task);
  const Handover self = {
    .request = request,
    .results = inf_results_ref (results),
    .store = inf_store_ref (store),
    .dir = inf_job_spec_get_project_dir (request->spec),
    .sources = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free),
    .origins = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free),
    .matches = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL),
  };

  g_object_set_data (G_OBJECT (task), "handover", g_memdup2 (&self, sizeof self));
  g_task_run_in_thread (task, run_in_thread);
}
