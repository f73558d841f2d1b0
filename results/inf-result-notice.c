#include "results/inf-result-notice.h"

#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-rules.h"
#include "results/inf-output-rule.h"
#include "results/inf-result-path.h"

#include <string.h>

/* @text: (nullable): the first messages */
InfResultNotice *
inf_result_notice_new (const char *text)
{
  InfResultNotice *notice = g_new (InfResultNotice, 1);

  notice->text = g_string_new (text);
  notice->lists = inf_record_list_new ();
  return notice;
}

void
inf_result_notice_free (InfResultNotice *notice)
{
  g_string_free (notice->text, TRUE);
  g_ptr_array_unref (notice->lists);
  g_free (notice);
}

void
inf_result_notice_add (InfResultNotice *notice, const char *format, ...)
{
  va_list args;

  if (notice->text->len > 0)
    g_string_append_c (notice->text, '\n');
  va_start (args, format);
  g_string_append_vprintf (notice->text, format, args);
  va_end (args);
}

/* Adds the message "HEADING: a, b, c and 2 more." with @end, unless there are no @paths.
 * @kind: the name of the whole list for scripts */
static void
add_list (InfResultNotice *notice, const char *kind, const char *heading, const GPtrArray *paths,
          const char *end)
{
  g_auto (GStrv) first = g_new0 (char *, INF_DISPLAY_MAX_NAMES + 1);

  if (paths->len == 0)
    return;
  inf_notice_lists_add (notice->lists, kind, (const char *const *)paths->pdata, paths->len);

  for (guint i = 0; i < MIN (paths->len, INF_DISPLAY_MAX_NAMES); i++)
    first[i] = inf_display_path (inf_export_get_shown_path (paths->pdata[i]));
  g_autofree char *names = inf_display_names ((const char *const *)first, paths->len);
  inf_result_notice_add (notice, "%s: %s.%s", heading, names, end);
}

/* Quotes @word, because file names come from a host and the user pastes the command into a shell.
 */
static void
append_quoted (GString *text, const char *word)
{
  static const char plain[] = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "+-./_";
  gboolean is_plain = strspn (word, plain) == strlen (word);
  g_autofree char *quoted = is_plain ? g_strdup (word) : g_shell_quote (word);

  g_string_append (text, quoted);
}

/* Appends a hint with the command that copies a result.
 * @directory: (nullable): %NULL for one of the user's choice */
static void
append_command (GString *text, const char *purpose, const char *name, const char *directory)
{
  g_autofree char *shown = inf_display_path (directory ?: "DIR");
  /* A shell expands "~/" only outside quotes. */
  gboolean is_in_home = directory && !g_str_equal (shown, directory);
  int n_unquoted = is_in_home ? (int)strnlen (shown, strlen ("~/")) : 0;

  g_string_append_printf (text, INF_HINT "%s, run: infinity results ", purpose);
  append_quoted (text, name);
  g_string_append_printf (text, " --to %.*s", n_unquoted, shown);
  append_quoted (text, shown + n_unquoted);
}

/* @has_lost_data: whether to report an error rather than a warning
 *
 * Adds messages about the job's files that could not be copied back from the hosts. */
void
inf_result_notice_add_missing (InfResultNotice *notice, const InfResultManifest *manifest,
                               gboolean has_lost_data)
{
  g_autoptr (GPtrArray) temporary = g_ptr_array_new ();
  guint64 n_others = manifest->n_missing;

  for (guint i = 0; i < manifest->missing->len; i++)
    {
      const InfResultManifestMissing *missing = manifest->missing->pdata[i];
      char *path = missing->path;

      /* Only files outside the job's folder have an absolute path. */
      if (*path != '/')
        continue;
      n_others--;
      if (!g_ptr_array_find_with_equal_func (temporary, path, g_str_equal, NULL))
        g_ptr_array_add (temporary, path);
    }
  add_list (notice, "discarded",
            manifest->n_temporary > 0
                ? "Scratch files were discarded"
                : "Warning: files left in temporary directories were discarded",
            temporary, INF_HINT "to keep a file, write it to the working directory");
  if (n_others > 0)
    inf_result_notice_add (notice,
                           "%s: %" G_GUINT64_FORMAT
                           " of the job's files could not be retrieved." INF_HINT
                           "for details, run: infinity results %s",
                           has_lost_data ? "Error" : "Warning", n_others, manifest->job_name);
}

static void
add_outside (InfResultNotice *notice, const char *name, const GPtrArray *paths)
{
  if (paths->len == 0)
    return;
  add_list (notice, "outside", "Files written outside the job's folders are in the result", paths,
            "");
  append_command (notice->text, "to copy them", name, NULL);
  g_string_append (notice->text, " " INF_JOB_FOLDER_OUTSIDE);
}

/* The links that a user looks for, such as "latest", are seldom deep in a tool's work folder. */
static int
compare_links (gconstpointer a, gconstpointer b)
{
  const InfLinkView *one = *(const InfLinkView *const *)a;
  const InfLinkView *other = *(const InfLinkView *const *)b;
  int order = (int)strlen (one->name) - (int)strlen (other->name);

  return order != 0 ? order : strcmp (one->name, other->name);
}

/* Reports the disabled @links, which this sorts. The other arguments are for append_command(). */
static void
add_disabled_links (InfResultNotice *notice, GPtrArray *links, const char *name,
                    const char *directory)
{
  g_autoptr (GPtrArray) labels = g_ptr_array_new_with_free_func (g_free);

  if (links->len == 0)
    return;
  g_ptr_array_sort (links, compare_links);
  for (guint i = 0; i < links->len; i++)
    {
      const InfLinkView *link = links->pdata[i];
      g_autofree char *target = inf_display_path (link->target);

      g_ptr_array_add (labels, g_strdup_printf ("%s (to %s)", link->name, target));
    }
  g_autofree char *heading = g_strdup_printf ("%u %s disabled outside jobs", links->len,
                                              links->len == 1 ? "link is" : "links are");
  add_list (notice, "disabled-links", heading, labels, "");
  append_command (notice->text, "to enable one", name, directory);
  g_string_append (notice->text, " LINK");
}

/* Returns: (transfer full): a sentence that says where @what, such as "The old versions", are */
static char *
format_place (const char *what, const char *folder, const char *below)
{
  g_autofree char *shown = inf_display_path (folder);

  return g_strdup_printf (" %s are in %s%s", what, shown, below);
}

/* Returns whether @output is in a host's folder, because another has its job path. */
static gboolean
is_other_version (const InfResultManifestOutput *output)
{
  const char *path = output->entry.path;

  return inf_result_path_get_job_path (path) != path
         && !g_str_has_prefix (path, INF_RESULT_PATH_TASKS);
}

/* Returns whether the user neither sent nor gets the hidden @output. It is then usually a cache
 * that each slot has filled, so its versions may differ. */
static gboolean
is_hidden_byproduct (const InfResultManifest *manifest, const InfResultManifestOutput *output)
{
  const char *job_path = inf_result_path_get_job_path (output->entry.path);

  if (inf_output_rule_is_submitted (inf_tree_lookup (manifest->inputs, job_path)))
    return FALSE;
  return inf_export_withholds_as_hidden (manifest, &output->entry);
}

/* Why an output is in a host's folder. */
typedef enum
{
  VERSION_SPARE, /* one version is enough */
  VERSION_CHANGED_INPUT,
  VERSION_CHANGED_NEW_FILE,
  VERSION_REPLACED,
} VersionKind;

static VersionKind
classify_version (const InfResultManifest *manifest, const InfResultManifestOutput *output)
{
  if (output->stays_in_result)
    return VERSION_SPARE;
  if (inf_tree_lookup (manifest->inputs, inf_result_path_get_job_path (output->entry.path)))
    return VERSION_CHANGED_INPUT;
  InfWriteMode mode = output->entry.write_mode;
  gboolean is_changed = mode == INF_WRITE_UPDATED || mode == INF_WRITE_RESTARTED;
  return is_changed ? VERSION_CHANGED_NEW_FILE : VERSION_REPLACED;
}

/* Returns: (transfer container): the job paths that have other versions of this @kind, once each */
static GPtrArray *
list_other_versions (const InfResultManifest *manifest, VersionKind kind)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  GPtrArray *paths = g_ptr_array_new ();

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      char *job_path = (char *)inf_result_path_get_job_path (output->entry.path);

      if (kind == VERSION_SPARE ? !output->stays_in_result : !output->merge.is_conflict)
        continue;
      if (!inf_result_folders_contain (manifest->folders, job_path))
        continue;
      if (is_hidden_byproduct (manifest, output))
        continue;
      gboolean is_new = g_hash_table_add (seen, job_path);
      if (is_new && classify_version (manifest, output) == kind)
        g_ptr_array_add (paths, job_path);
    }
  return paths;
}

static gboolean
is_bytecode (const char *path)
{
  return strstr (path, "__pycache__/") != NULL;
}

static gboolean
is_combined_by_content (const InfResultManifestOutput *output)
{
  return output->merge.is_combined && output->entry.write_mode != INF_WRITE_APPENDED;
}

static gboolean
repeats_header (const InfResultManifestOutput *output)
{
  return output->merge.repeats_header;
}

static gboolean
may_have_lost_update (const InfResultManifestOutput *output)
{
  const char *job_path = inf_result_path_get_job_path (output->entry.path);

  if (!output->merge.may_have_lost_update || output->entry.object.size_bytes == 0)
    return FALSE;

  gboolean is_hidden = job_path[0] == '.' || strstr (job_path, "/.");
  return !is_hidden && !is_bytecode (job_path);
}

/* Returns whether @output is one of the job's data files. */
static gboolean
is_data (const InfResultManifestOutput *output)
{
  const char *path = output->entry.path;

  if (output->entry.kind != INF_ENTRY_FILE || is_other_version (output) || is_bytecode (path))
    return FALSE;
  /* The manifest's log patterns lack this default of job scripts and workflow steps. */
  if (g_pattern_match_simple ("slurm-*.out", basename (path)))
    return FALSE;
  return inf_workflow_file_classify (path) == INF_WORKFLOW_FILE_OTHER;
}

static gboolean
has_failed_work (const InfResultManifestOutput *output)
{
  return output->merge.has_failed_writer && is_data (output);
}

static gboolean
has_finished_work (const InfResultManifestOutput *output)
{
  return !output->merge.is_only_from_failed_tasks && is_data (output);
}

static gboolean
replaces_attempt (const InfResultManifestOutput *output)
{
  return output->merge.replaces_attempt && is_data (output);
}

typedef gboolean (*OutputFilter) (const InfResultManifestOutput *output);

/* Returns: (transfer container): the job paths of the outputs that @matches accepts. Logs and files
 *   outside the job's folders are not worth a message */
static GPtrArray *
list_matching (const InfResultManifest *manifest, OutputFilter matches)
{
  GPtrArray *paths = g_ptr_array_new ();

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];

      if (!matches (output))
        continue;
      const char *job_path = inf_result_path_get_job_path (output->entry.path);
      if (inf_result_folders_contain (manifest->folders, job_path)
          && !inf_job_patterns_match (manifest->log_patterns, job_path))
        g_ptr_array_add (paths, (char *)job_path);
    }
  return paths;
}

static void
add_matching (InfResultNotice *notice, const InfResultManifest *manifest, OutputFilter matches,
              const char *kind, const char *heading, const char *end)
{
  g_autoptr (GPtrArray) paths = list_matching (manifest, matches);

  add_list (notice, kind, heading, paths, end);
}

/* Reports what an export would report, for a job that has no destination. @folder is the result.
 * @offered: the set of the job paths that the user is asked about instead */
void
inf_result_notice_add_unexported (InfResultNotice *notice, const InfResultManifest *manifest,
                                  const char *folder, GHashTable *offered)
{
  g_autoptr (GPtrArray) outside = g_ptr_array_new ();
  g_autoptr (GPtrArray) links = inf_record_list_new ();
  g_autofree char *backups
      = format_place ("The old versions", folder, "/" INF_RESULT_PATH_ATTEMPT "*");

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfTreeEntry *output = inf_tree_get (manifest->outputs, i);
      const char *job_path = inf_result_path_get_job_path (output->path);

      if (output->kind == INF_ENTRY_DIRECTORY || g_hash_table_contains (offered, output->path)
          || inf_result_folders_is_tool_state (manifest->folders, job_path))
        continue;
      if (inf_job_path_is_outside (job_path))
        g_ptr_array_add (outside, (char *)output->path);
      else if (output->kind == INF_ENTRY_LINK)
        inf_export_links_add_output (links, output);
    }
  add_outside (notice, manifest->job_name, outside);
  add_disabled_links (notice, links, manifest->job_name, NULL);
  add_matching (notice, manifest, replaces_attempt, "replaced",
                "The retry replaced earlier outputs", backups);
}

/* Returns: (transfer container): the job paths of the files that failed tasks wrote or appended to
 */
GPtrArray *
inf_result_notice_list_failed (const InfResultManifest *manifest)
{
  return list_matching (manifest, has_failed_work);
}

/* Warns if the files of failed tasks or attempts could be taken for finished work. */
static void
add_failed (InfResultNotice *notice, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) finished = list_matching (manifest, has_finished_work);

  if (finished->len > 0 || g_str_equal (manifest->state, "done"))
    add_matching (notice, manifest, has_failed_work, "from-failure",
                  "Warning: the program wrote to these files before it failed",
                  " Check them before you use them.");
}

/* Reports the outputs of a program that a limit has stopped. */
void
inf_result_notice_add_limit (InfResultNotice *notice, const InfResultManifest *manifest)
{
  add_matching (notice, manifest, is_data, "partial",
                "Warning: the job was stopped at a limit and may have left partial output in", "");
}

/* Returns: whether there is a conflict */
static gboolean
add_conflicts (InfResultNotice *notice, const InfResultManifest *manifest)
{
  static const struct
  {
    VersionKind kind;
    const char *heading;
    const char *hint;
  } conflicts[] = {
    { VERSION_CHANGED_INPUT, "Error: tasks made conflicting changes to inputs",
      "only append lines to a shared file, or run one task at a time: --array 1-10%1" },
    { VERSION_CHANGED_NEW_FILE, "Error: tasks made conflicting changes to new files",
      "give each task its own file, or create a shared table with its header before you submit" },
    { VERSION_REPLACED, "Error: tasks wrote conflicting versions of",
      "use {} or $SLURM_ARRAY_TASK_ID in the names of files and folders" },
  };
  gboolean has_conflict = FALSE;

  for (guint i = 0; i < G_N_ELEMENTS (conflicts); i++)
    {
      g_autoptr (GPtrArray) paths = list_other_versions (manifest, conflicts[i].kind);

      if (paths->len == 0)
        continue;
      add_list (notice, "task-conflicts", conflicts[i].heading, paths,
                " The other versions are in the folders " INF_RESULT_PATH_PREFIX "*." INF_HINT);
      g_string_append (notice->text, conflicts[i].hint);
      has_conflict = TRUE;
    }
  return has_conflict;
}

/* Reports the outputs that several tasks or jobs wrote. @folder is the result.
 * Returns: whether the job's tasks have a conflict */
gboolean
inf_result_notice_add_merged (InfResultNotice *notice, const InfResultManifest *manifest,
                              const char *folder)
{
  g_autoptr (GPtrArray) spares = list_other_versions (manifest, VERSION_SPARE);
  g_autofree char *others = format_place ("Other versions", folder, "/" INF_RESULT_PATH_PREFIX "*");
  gboolean has_conflict = add_conflicts (notice, manifest);

  add_list (notice, "one-version",
            "Several tasks replaced these files, and one version was delivered", spares, others);
  add_matching (notice, manifest, is_combined_by_content, "combined",
                "Data appended on several slots was combined in",
                INF_HINT "if tasks overwrite a file instead, give each its own name");
  add_matching (notice, manifest, repeats_header, "repeated-header",
                "Warning: the appended parts begin with the same line in",
                INF_HINT "if it is a header, create the file with that line before you submit");
  add_matching (notice, manifest, may_have_lost_update, "same-change",
                "Warning: tasks or jobs made the same change, and one copy was kept",
                INF_HINT "if each change must count, give each its own file, or only append lines");
  add_failed (notice, manifest);
  return has_conflict;
}

static gboolean
has_match (const InfResultManifest *manifest, const char *pattern)
{
  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];

      if (output->entry.kind != INF_ENTRY_DIRECTORY
          && inf_job_pattern_matches (pattern, inf_result_path_get_job_path (output->entry.path)))
        return TRUE;
    }
  return FALSE;
}

/* Reports the output patterns that match no file. */
void
inf_result_notice_add_patterns (InfResultNotice *notice, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) unmatched = g_ptr_array_new ();
  gboolean has_outputs = manifest->outputs->len > 0;

  /* If the job failed or was cancelled without any output, don't warn: that already explains why
   * no file matches. */
  if (!has_outputs && !g_str_equal (manifest->state, "done"))
    return;
  for (char **pattern = manifest->output_patterns; *pattern; pattern++)
    if (!has_match (manifest, *pattern))
      g_ptr_array_add (unmatched, *pattern);

  gboolean keeps_all = has_outputs && unmatched->len == g_strv_length (manifest->output_patterns);
  add_list (notice, "unmatched-patterns",
            unmatched->len > 1 ? "Warning: no file matches the output patterns"
                               : "Warning: no file matches the output pattern",
            unmatched, keeps_all ? " All outputs were kept." : "");
}

/* Returns whether a command needs "--" before @files, because one looks like an option. */
static gboolean
needs_separator (const GPtrArray *files)
{
  for (guint i = 0; i < files->len; i++)
    {
      const char *file = files->pdata[i];

      if (file[0] == '-')
        return TRUE;
    }
  return FALSE;
}

/* Completes a command with @files, or with a placeholder if there are many. */
static void
append_files (GString *text, const GPtrArray *files)
{
  if (needs_separator (files))
    g_string_append (text, " --");
  if (files->len > INF_DISPLAY_MAX_NAMES)
    {
      g_string_append (text, " FILE…");
      return;
    }
  for (guint i = 0; i < files->len; i++)
    {
      g_string_append_c (text, ' ');
      append_quoted (text, files->pdata[i]);
    }
}

/* Appends the hint to copy @paths to another directory. The outputs for input folders, which come
 * last in @paths, are copied there only if the command names them. */
static void
append_copy_elsewhere (GString *text, const InfExportSummary *report, const GPtrArray *paths)
{
  append_command (text, "to copy them elsewhere", report->name, NULL);
  if (inf_job_path_is_outside (paths->pdata[0]))
    g_string_append (text, " " INF_JOB_FOLDER_OUTSIDE);
  else if (inf_job_path_is_outside (paths->pdata[paths->len - 1]))
    g_string_append (text, ", and again with the argument " INF_JOB_FOLDER_OUTSIDE);
}

static void
append_failure (GString *text, const InfExportSummary *report, const GPtrArray *paths)
{
  if (report->lacks_folder)
    {
      g_string_append_printf (text, " %s.", report->error->message);
      append_copy_elsewhere (text, report, paths);
      return;
    }
  g_string_append_printf (text, " First error: %s.", report->error->message);
  append_command (text, "to retry", report->name, report->directory);
  if (report->is_partial)
    append_files (text, paths);
}

static void
append_conflict (GString *text, const InfExportSummary *report, InfExportReason reason,
                 const GPtrArray *paths)
{
  /* Only naming a link enables it. */
  gboolean is_link = reason == INF_REASON_WORKING_LINK;
  g_autofree char *beside = inf_display_path (inf_export_get_shown_path (report->first_beside));

  g_string_append_printf (text, " The job's versions are beside them, as in %s.", beside);
  append_command (text, is_link ? "to replace them" : "to overwrite them", report->name,
                  report->directory);
  g_string_append (text, " --force");
  if (is_link || report->is_partial)
    append_files (text, paths);
}

/* The message about the outputs with one note, for one reason. Its heading ends with the directory.
 */
typedef struct
{
  InfExportNote note;
  InfExportReason reason;
  const char *kind;
  const char *heading;
} ExportMessage;

static const ExportMessage export_messages[] = {
  { INF_EXPORT_APPENDED, INF_REASON_USUAL, "appended",
    "The job's new lines were appended to files that had changed in" },
  { INF_EXPORT_NOT_EXECUTABLE, INF_REASON_USUAL, "not-executable",
    "Warning: files were copied without execute permission to" },
  { INF_EXPORT_REBUILT, INF_REASON_USUAL, "rebuilt",
    "Programs that the job rebuilt were not replaced in" },
  { INF_EXPORT_OUTSIDE, INF_REASON_USUAL, "outside", NULL },
  { INF_EXPORT_WITHHELD, INF_REASON_UNSENT_FOLDER, "withheld-unsent",
    "Warning: files in unsent folders were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_NEW_CODE, "withheld-code",
    "Warning: new scripts were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_HIDDEN, "withheld-hidden",
    "Warning: hidden files were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_OPTION_LIKE, "withheld-dash",
    "Warning: names that start with a dash were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_IN_ENVIRONMENT, "withheld-environment",
    "Warning: changes to an environment's software were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_FOLDER_MARKER, "withheld-marker",
    "Warning: files that would change what later jobs send were not copied to" },
  { INF_EXPORT_WITHHELD, INF_REASON_CACHE_STAMP, "withheld-cache",
    "Warning: cached results, which depend on a copy of their code, were not copied to" },
  { INF_EXPORT_REFUSED, INF_REASON_USUAL, "refused",
    "Warning: files that Git or another tool would run were not copied to" },
  { INF_EXPORT_CONFLICT, INF_REASON_USUAL, "conflicts",
    "Error: existing files differ and were not overwritten in" },
  { INF_EXPORT_CONFLICT, INF_REASON_WORKING_LINK, "link-conflicts",
    "Error: a job cannot replace working links in" },
  { INF_EXPORT_PROTECTED, INF_REASON_USUAL, "protected",
    "Error: programs or scripts differ and were not overwritten in" },
  { INF_EXPORT_BLOCKED, INF_REASON_USUAL, "blocked",
    "Error: a symbolic link, directory or file blocks these outputs in" },
  { INF_EXPORT_FAILED, INF_REASON_USUAL, "failed", "Error: cannot write these outputs to" },
};

static void
append_remedy (GString *text, const InfExportSummary *report, const ExportMessage *message,
               const GPtrArray *paths)
{
  switch (message->note)
    {
    case INF_EXPORT_NOT_EXECUTABLE:
      append_command (text, "to restore it for a file that you trust", report->name,
                      report->directory);
      g_string_append (text, " FILE");
      break;
    case INF_EXPORT_WITHHELD:
      append_command (text, "to copy one that you trust", report->name, report->directory);
      g_string_append (text, needs_separator (paths) ? " -- FILE" : " FILE");
      break;
    case INF_EXPORT_CONFLICT:
      append_conflict (text, report, message->reason, paths);
      break;
    case INF_EXPORT_REBUILT:
    case INF_EXPORT_PROTECTED:
      append_command (text, "to overwrite them once you have checked the new versions",
                      report->name, report->directory);
      g_string_append (text, " --force");
      append_files (text, paths);
      break;
    case INF_EXPORT_BLOCKED:
      append_copy_elsewhere (text, report, paths);
      break;
    case INF_EXPORT_FAILED:
      append_failure (text, report, paths);
      break;
    default:
      break;
    }
}

/* Returns: (transfer container): @paths without the records of workflow tools */
static GPtrArray *
omit_bookkeeping (const GPtrArray *paths)
{
  GPtrArray *rest = g_ptr_array_new ();

  for (guint i = 0; i < paths->len; i++)
    if (!inf_export_is_bookkeeping (paths->pdata[i]))
      g_ptr_array_add (rest, paths->pdata[i]);
  return rest;
}

/* Reports the user's files that the job has changed or deleted, as the word @kind says. */
static void
add_backups (InfResultNotice *notice, const InfExportSummary *report, const char *kind,
             const GPtrArray *all)
{
  g_autoptr (GPtrArray) paths = omit_bookkeeping (all);
  g_autofree char *directory = inf_display_path (report->directory);
  g_autofree char *heading = g_strdup_printf ("The job %s %u file%s in %s", kind, paths->len,
                                              paths->len == 1 ? "" : "s", directory);
  g_autofree char *place = format_place ("The old versions", report->backup_directory, "");

  add_list (notice, kind, heading, paths, place);
}

/* Reports the files that are now different in the destination, or should be. */
static void
add_changes (InfResultNotice *notice, const InfExportSummary *report)
{
  g_autoptr (GPtrArray) left = omit_bookkeeping (report->not_deleted);
  g_autofree char *directory = inf_display_path (report->directory);
  g_autofree char *heading = g_strconcat (
      "Warning: inputs that the job deleted or renamed were left in place in ", directory, NULL);

  add_backups (notice, report, "deleted", report->deleted);
  add_list (notice, "not-deleted", heading, left, "");
  for (guint i = 0; i < report->enabled_links->len; i++)
    {
      const InfLinkView *link = report->enabled_links->pdata[i];
      g_autofree char *target = inf_display_path (link->target);

      inf_result_notice_add (notice, "Enabled the link %s, which leads to %s", link->name, target);
    }
  add_disabled_links (notice, report->disabled_links, report->name, report->directory);
  add_backups (notice, report, "changed", report->paths[INF_EXPORT_REPLACED]);
}

static void
add_export_message (InfResultNotice *notice, const InfExportSummary *report,
                    const ExportMessage *message)
{
  const GPtrArray *noted = report->paths[message->note];
  g_autoptr (GPtrArray) paths = g_ptr_array_new ();

  for (guint i = 0; i < noted->len; i++)
    if (inf_export_summary_get_reason (report, noted->pdata[i]) == message->reason)
      g_ptr_array_add (paths, noted->pdata[i]);
  if (paths->len == 0)
    return;
  if (message->note == INF_EXPORT_OUTSIDE)
    {
      add_outside (notice, report->name, paths);
      return;
    }

  g_autofree char *directory = inf_display_path (report->directory);
  g_autofree char *heading = g_strjoin (" ", message->heading, directory, NULL);
  add_list (notice, message->kind, heading, paths, "");
  append_remedy (notice->text, report, message, paths);
}

/* Reports the outputs with a note from @first to @last. */
void
inf_result_notice_add_export (InfResultNotice *notice, const InfExportSummary *report,
                              InfExportNote first, InfExportNote last)
{
  if (first == INF_EXPORT_REPLACED)
    add_changes (notice, report);
  for (guint i = 0; i < G_N_ELEMENTS (export_messages); i++)
    if (export_messages[i].note >= first && export_messages[i].note <= last)
      add_export_message (notice, report, &export_messages[i]);
}

/* Returns: (transfer full): the text that inf_result_notice_add_export() adds */
char *
inf_result_notice_format_export (const InfExportSummary *report, InfExportNote first,
                                 InfExportNote last)
{
  g_autoptr (InfResultNotice) notice = inf_result_notice_new (NULL);

  inf_result_notice_add_export (notice, report, first, last);
  return g_strdup (notice->text->str);
}
