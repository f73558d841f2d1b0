#include "results/inf-result-notice.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-rules.h"
#include "results/inf-output-rule.h"
#include "results/inf-result-path.h"

#include <string.h>

#define MAX_LISTED 20
#define MAX_LISTED_OUTSIDE 3
#define MAX_LISTED_LINKS 3

void
inf_result_notice_add (GString *notice, const char *format, ...)
{
  va_list args;

  if (notice->len > 0)
    g_string_append_c (notice, '\n');
  va_start (args, format);
  g_string_append_vprintf (notice, format, args);
  va_end (args);
}

/* Appends the first of @names, separated by commas. */
static void
append_names (GString *text, const GPtrArray *names)
{
  for (guint i = 0; i < MIN (names->len, MAX_LISTED); i++)
    {
      if (i > 0)
        g_string_append (text, ", ");
      g_string_append (text, inf_export_get_shown_path (names->pdata[i]));
    }
}

/* Quotes the argument, because file names come from a host and the user pastes the command into
 * a shell. */
static void
append_argument (GString *text, const char *argument)
{
  static const char plain[] = G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "+-./_";
  gboolean is_plain = strspn (argument, plain) == strlen (argument);
  g_autofree char *word = is_plain ? g_strdup (argument) : g_shell_quote (argument);

  g_string_append_printf (text, " %s", word);
}

/* Appends the command that copies a result to a directory of the user's choice. */
static void
append_fetch_command (GString *text, const char *name)
{
  g_string_append (text, "infinity results");
  append_argument (text, name);
  g_string_append (text, " --to DIR");
}

/* Reports the files @paths, which the job left in temporary directories. */
static void
add_discarded (GString *notice, const InfResultManifest *manifest, const GPtrArray *paths)
{
  if (manifest->n_temporary > 0)
    inf_result_notice_add (notice, "Scratch files were discarded: ");
  else
    inf_result_notice_add (notice, "Warning: files left in temporary directories were discarded: ");
  append_names (notice, paths);
  if (paths->len > MAX_LISTED)
    g_string_append (notice, " and more");
  g_string_append (notice, ". To keep a file, write it to the working directory.");
}

/* @has_lost_data: whether to report an error rather than a warning
 *
 * Appends a message about the job's files that could not be copied back from the hosts. */
void
inf_result_notice_add_missing (GString *notice, const InfResultManifest *manifest,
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
  if (temporary->len > 0)
    add_discarded (notice, manifest, temporary);
  if (n_others > 0)
    inf_result_notice_add (
        notice,
        "%s: %" G_GUINT64_FORMAT
        " of the job's files could not be retrieved; run 'infinity results %s' for details.",
        has_lost_data ? "Error" : "Warning", n_others, manifest->job_name);
}

/* Names a few of @paths, the outputs outside the destination's folders. */
static void
add_outside (GString *notice, const char *name, const GPtrArray *paths)
{
  inf_result_notice_add (notice, "Files written outside the job's folders are in the result: ");
  for (guint i = 0; i < MIN (paths->len, MAX_LISTED_OUTSIDE); i++)
    {
      if (i > 0)
        g_string_append (notice, ", ");
      g_string_append (notice, paths->pdata[i]);
    }
  if (paths->len > MAX_LISTED_OUTSIDE)
    g_string_append_printf (notice, " and %u more", paths->len - MAX_LISTED_OUTSIDE);
  g_string_append (notice, ". To copy them, run: ");
  append_fetch_command (notice, name);
  g_string_append (notice, " " INF_JOB_FOLDER_OUTSIDE);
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

/* Names a few of the disabled @links, which this sorts. The caller adds a command. */
static void
add_disabled_links (GString *notice, GPtrArray *links)
{
  g_ptr_array_sort (links, compare_links);
  inf_result_notice_add (notice, "%u %s disabled outside jobs: ", links->len,
                         links->len == 1 ? "link is" : "links are");
  for (guint i = 0; i < MIN (links->len, MAX_LISTED_LINKS); i++)
    {
      const InfLinkView *link = links->pdata[i];

      g_string_append_printf (notice, "%s%s (to %s)", i > 0 ? ", " : "", link->name, link->target);
    }
  if (links->len > MAX_LISTED_LINKS)
    g_string_append_printf (notice, " and %u more", links->len - MAX_LISTED_LINKS);
  g_string_append (notice, ". To enable one, run: ");
}

/* Reports the links of a job that has no destination, and its outputs outside its folders. */
void
inf_result_notice_add_unexported (GString *notice, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) outside = g_ptr_array_new ();
  g_autoptr (GPtrArray) links = inf_record_list_new ();

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfTreeEntry *output = inf_tree_get (manifest->outputs, i);

      if (output->kind == INF_ENTRY_DIRECTORY)
        continue;
      if (inf_job_path_is_outside (inf_result_path_get_job_path (output->path)))
        g_ptr_array_add (outside, (char *)output->path);
      else if (output->kind == INF_ENTRY_LINK)
        inf_export_links_add_output (links, output);
    }
  if (outside->len > 0)
    add_outside (notice, manifest->job_name, outside);
  if (links->len == 0)
    return;
  add_disabled_links (notice, links);
  append_fetch_command (notice, manifest->job_name);
  g_string_append (notice, " LINK");
}

/* Adds the message "HEADING: PATH, PATH. ADVICE", unless @paths is empty. */
static void
add_list (GString *notice, const char *heading, const GPtrArray *paths, const char *advice)
{
  if (paths->len == 0)
    return;
  inf_result_notice_add (notice, "%s: ", heading);
  append_names (notice, paths);
  if (paths->len > MAX_LISTED)
    g_string_append_printf (notice, " and %u more", paths->len - MAX_LISTED);
  g_string_append_printf (notice, ". %s", advice);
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

/* Returns: (transfer container): the job paths that have other versions, once each
 * @stays_in_result: whether to list those whose other versions are harmless, or those with
 *   conflicts */
static GPtrArray *
list_other_versions (const InfResultManifest *manifest, gboolean stays_in_result)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (g_str_hash, g_str_equal);
  GPtrArray *paths = g_ptr_array_new ();

  for (guint i = 0; i < manifest->outputs->len; i++)
    {
      const InfResultManifestOutput *output = manifest->outputs->pdata[i];
      char *job_path = (char *)inf_result_path_get_job_path (output->entry.path);

      if (stays_in_result ? !output->stays_in_result : !output->merge.is_conflict)
        continue;
      if (!inf_result_folders_contain (manifest->folders, job_path))
        continue;
      if (is_hidden_byproduct (manifest, output))
        continue;
      gboolean is_new = g_hash_table_add (seen, job_path);
      if (is_new)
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
add_matching (GString *notice, const InfResultManifest *manifest, OutputFilter matches,
              const char *heading, const char *advice)
{
  g_autoptr (GPtrArray) paths = list_matching (manifest, matches);

  add_list (notice, heading, paths, advice);
}

/* Returns: (transfer container): the job paths of the files that failed tasks wrote or appended to
 */
GPtrArray *
inf_result_notice_list_failed (const InfResultManifest *manifest)
{
  return list_matching (manifest, has_failed_work);
}

/* Warns if the files of failed tasks could be taken for finished work. */
static void
add_failed (GString *notice, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) finished = list_matching (manifest, has_finished_work);

  if (finished->len > 0 || g_str_equal (manifest->state, "done"))
    add_matching (notice, manifest, has_failed_work,
                  "Warning: failed tasks wrote or appended to these files",
                  "Check them before you use them.");
}

/* Reports the outputs of a program that a limit has stopped. */
void
inf_result_notice_add_limit (GString *notice, const InfResultManifest *manifest)
{
  add_matching (notice, manifest, is_data,
                "Warning: the job was stopped at a limit and may have left partial output in",
                "Check these files before you use them.");
}

/* Reports the outputs that several tasks or jobs wrote. @folder is the result.
 * Returns: whether the job's tasks have a conflict */
gboolean
inf_result_notice_add_merged (GString *notice, const InfResultManifest *manifest,
                              const char *folder)
{
  g_autoptr (GPtrArray) conflicts = list_other_versions (manifest, FALSE);
  g_autoptr (GPtrArray) spares = list_other_versions (manifest, TRUE);
  g_autofree char *others
      = g_strdup_printf ("Other versions are in %s/" INF_RESULT_PATH_PREFIX "*", folder);
  g_autofree char *backups
      = g_strdup_printf ("The old versions are in %s/" INF_RESULT_PATH_ATTEMPT "*", folder);

  add_list (
      notice, "Error: tasks made conflicting changes to", conflicts,
      "The other versions are in the folders " INF_RESULT_PATH_PREFIX
      "*. To avoid this, " INF_CONFLICT_ADVICE
      ". Use {} or $SLURM_ARRAY_TASK_ID in file and folder names. Before you submit, "
      "create shared tables with their headers. A task that tests whether a file exists, as R does "
      "before it writes one, counts as reading it. "
      "If tasks must see each other's changes, as in a SQLite database, run one at a time: --array "
      "1-10%1.");
  add_list (notice, "Several tasks replaced these files, and one version was delivered", spares,
            others);
  add_matching (notice, manifest, is_combined_by_content,
                "Data appended on several slots was combined in",
                "If tasks overwrite a file instead, give each its own name.");
  add_matching (notice, manifest, repeats_header,
                "Warning: the appended parts begin with the same line in",
                "If it is a header, create the file with that line before you submit.");
  add_matching (notice, manifest, may_have_lost_update,
                "Warning: tasks or jobs made the same change, and one copy was kept",
                "If each change must count, " INF_CONFLICT_ADVICE ".");
  add_failed (notice, manifest);
  add_matching (notice, manifest, replaces_attempt, "The retry replaced earlier outputs", backups);
  return conflicts->len > 0;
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
inf_result_notice_add_patterns (GString *notice, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) unmatched = g_ptr_array_new_with_free_func (g_free);
  gboolean has_outputs = manifest->outputs->len > 0;

  /* If the job failed or was cancelled without any output, don't warn: that already explains why
   * no file matches. */
  if (!has_outputs && !g_str_equal (manifest->state, "done"))
    return;
  for (char **pattern = manifest->output_patterns; *pattern; pattern++)
    if (!has_match (manifest, *pattern))
      g_ptr_array_add (unmatched, g_strdup_printf ("'%s'", *pattern));
  if (unmatched->len == 0)
    return;
  inf_result_notice_add (notice, "Warning: no file matches the output pattern%s ",
                         unmatched->len > 1 ? "s" : "");
  append_names (notice, unmatched);
  if (unmatched->len > MAX_LISTED)
    g_string_append (notice, " and more");
  if (unmatched->len == g_strv_length (manifest->output_patterns) && has_outputs)
    g_string_append (notice, ", so all outputs were kept");
  g_string_append_c (notice, '.');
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

/* @files: (nullable): the outputs to list; replaced by "FILE…" if there are too many
 *
 * Appends an `infinity results` command line that repeats the export. */
static void
append_command (GString *text, const InfExportSummary *report, gboolean force,
                const GPtrArray *files)
{
  g_string_append (text, "infinity results");
  append_argument (text, report->name);
  g_string_append (text, " --to");
  append_argument (text, report->directory);
  if (force)
    g_string_append (text, " --force");
  if (!files)
    return;
  if (files->len > MAX_LISTED)
    {
      g_string_append (text, " FILE…");
      return;
    }
  if (needs_separator (files))
    g_string_append (text, " --");
  for (guint i = 0; i < files->len; i++)
    append_argument (text, files->pdata[i]);
}

/* Completes a command that copies @paths to another directory. The outputs for input folders, which
 * come last in @paths, are copied there only if the command names them. */
static void
append_outside_argument (GString *text, const GPtrArray *paths)
{
  if (inf_job_path_is_outside (paths->pdata[0]))
    g_string_append (text, " " INF_JOB_FOLDER_OUTSIDE);
  else if (inf_job_path_is_outside (paths->pdata[paths->len - 1]))
    g_string_append (text, ", and again with the argument " INF_JOB_FOLDER_OUTSIDE);
}

static void
append_failure_remedy (GString *text, const InfExportSummary *report)
{
  const GPtrArray *paths = report->paths[INF_EXPORT_FAILED];

  if (report->lacks_folder)
    {
      g_string_append_printf (text, "%s. The outputs remain in the result. To copy them, run: ",
                              report->error->message);
      append_fetch_command (text, report->name);
      append_outside_argument (text, paths);
      return;
    }
  g_string_append_printf (text, "First error: %s. To retry, run: ", report->error->message);
  append_command (text, report, FALSE, report->is_partial ? paths : NULL);
}

static void
append_remedy (GString *text, const InfExportSummary *report, InfExportNote note)
{
  const GPtrArray *paths = report->paths[note];

  switch (note)
    {
    case INF_EXPORT_REPLACED:
      g_string_append_printf (text, "The old versions are in %s", report->backup_directory);
      break;
    case INF_EXPORT_APPENDED:
      g_string_append (text, "They had changed since the job was submitted.");
      break;
    case INF_EXPORT_REFUSED:
      g_string_append (text, "They remain in the result.");
      break;
    case INF_EXPORT_NOT_EXECUTABLE:
      g_string_append (text, "To restore it for a file that you trust, run: ");
      append_command (text, report, FALSE, NULL);
      g_string_append (text, " FILE");
      break;
    case INF_EXPORT_WITHHELD:
      g_string_append (text, "They remain in the result. To copy one that you trust, run: ");
      append_command (text, report, FALSE, NULL);
      g_string_append (text, needs_separator (paths) ? " -- FILE" : " FILE");
      break;
    case INF_EXPORT_CONFLICT:
      g_string_append_printf (text, "The job's versions are beside them, as in %s. ",
                              inf_export_get_shown_path (report->first_beside));
      g_string_append (text, "If jobs share a file, " INF_CONFLICT_ADVICE ". ");
      g_string_append (text, "To overwrite them, run: ");
      append_command (text, report, TRUE, report->is_partial ? paths : NULL);
      break;
    case INF_EXPORT_REBUILT:
    case INF_EXPORT_PROTECTED:
      g_string_append (text, "Check the new versions first. To overwrite them, run: ");
      append_command (text, report, TRUE, paths);
      break;
    case INF_EXPORT_BLOCKED:
      g_string_append (text, "Choose another directory: ");
      append_fetch_command (text, report->name);
      append_outside_argument (text, paths);
      break;
    default:
      g_assert (note == INF_EXPORT_FAILED);
      append_failure_remedy (text, report);
    }
}

static void
add_deletions (GString *notice, const InfExportSummary *report)
{
  guint n = report->deleted->len;
  g_autofree char *deleted = g_strdup_printf ("The job deleted %u earlier output%s in %s", n,
                                              n == 1 ? "" : "s", report->directory);
  g_autofree char *backup = g_strconcat ("Copies are in ", report->backup_directory, NULL);
  g_autofree char *left
      = g_strconcat ("Warning: inputs that the job deleted or renamed were left in place in ",
                     report->directory, NULL);

  add_list (notice, deleted, report->deleted, backup);
  add_list (notice, left, report->not_deleted, "If they are out of date, delete them yourself.");
}

static void
add_links (GString *notice, const InfExportSummary *report)
{
  for (guint i = 0; i < report->enabled_links->len; i++)
    {
      const InfLinkView *link = report->enabled_links->pdata[i];

      inf_result_notice_add (notice, "Enabled the link %s, which leads to %s", link->name,
                             link->target);
    }
  if (report->disabled_links->len == 0)
    return;
  add_disabled_links (notice, report->disabled_links);
  append_command (notice, report, FALSE, NULL);
  g_string_append (notice, " LINK");
}

/* Returns: (transfer full): the start of the message about the outputs with @note */
static char *
format_heading (const InfExportSummary *report, InfExportNote note)
{
  static const char *const headings[INF_EXPORT_N_NOTES] = {
    [INF_EXPORT_NOT_EXECUTABLE] = "Warning: files were copied without execute permission to",
    [INF_EXPORT_APPENDED] = "The job's new lines were appended to files in",
    [INF_EXPORT_REBUILT]
    = "Programs that the job rebuilt stay in the result, and were not replaced in",
    [INF_EXPORT_WITHHELD] = "Warning: new scripts, hidden files, option-like names and "
                            "files in unsent folders were not copied to",
    [INF_EXPORT_REFUSED] = "Warning: version control files and .Rprofile were not copied to",
    [INF_EXPORT_CONFLICT] = "Error: existing files differ and were not overwritten in",
    [INF_EXPORT_PROTECTED] = "Error: programs or scripts differ and were not overwritten in",
    [INF_EXPORT_BLOCKED] = "Error: a symbolic link, directory or file blocks these outputs in",
    [INF_EXPORT_FAILED] = "Error: cannot write these outputs to",
  };
  guint n_paths = report->paths[note]->len;

  if (note == INF_EXPORT_REPLACED)
    return g_strdup_printf ("The job changed %u file%s in %s", n_paths, n_paths == 1 ? "" : "s",
                            report->directory);
  g_assert (headings[note] != NULL);
  return g_strdup_printf ("%s %s", headings[note], report->directory);
}

/* Returns: (transfer full): the messages about the outputs with a note from @first to @last, with
 * the command that resolves a conflict */
char *
inf_result_notice_format_export (const InfExportSummary *report, InfExportNote first,
                                 InfExportNote last)
{
  GString *notice = g_string_new (NULL);

  if (first == INF_EXPORT_REPLACED)
    {
      add_deletions (notice, report);
      add_links (notice, report);
    }
  for (InfExportNote note = first; note <= last; note++)
    {
      const GPtrArray *paths = report->paths[note];

      if (paths->len == 0)
        continue;
      if (note == INF_EXPORT_OUTSIDE)
        {
          add_outside (notice, report->name, paths);
          continue;
        }
      g_autofree char *heading = format_heading (report, note);
      add_list (notice, heading, paths, "");
      append_remedy (notice, report, note);
    }
  return g_string_free (notice, FALSE);
}
