#include "results/inf-result-notice.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-job-name.h"
#include "libinfinity/spec/inf-workflow-files.h"
#include "results/inf-export-notices.h"
#include "results/inf-export-rules.h"
#include "results/inf-output-rule.h"
#include "results/inf-result-path.h"

#include <string.h>

static void
add (GPtrArray *notices, const InfCause *notice, const GPtrArray *paths)
{
  inf_notices_add_with_paths (notices, notice, (const char *const *)paths->pdata, paths->len);
}

/* Reports the job's files that could not be copied back from the hosts. */
void
inf_result_notice_add_missing (GPtrArray *notices, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) temporary = g_ptr_array_new ();
  guint64 n_others = manifest->n_missing;
  InfCause others = { INF_CAUSE_NOT_RETRIEVED, .job = manifest->job_name };

  for (guint i = 0; i < manifest->missing->len; i++)
    {
      const InfResultManifestMissing *missing = manifest->missing->pdata[i];
      char *path = missing->path;

      /* Only files outside the job's folder have an absolute path. */
      if (*path == '/')
        {
          n_others--;
          if (!g_ptr_array_find_with_equal_func (temporary, path, g_str_equal, NULL))
            g_ptr_array_add (temporary, path);
        }
      else if (!others.then)
        {
          others.other = path;
          others.then = missing->cause;
        }
    }
  InfCauseCode code = manifest->n_temporary > 0 ? INF_CAUSE_SCRATCH_DISCARDED : INF_CAUSE_DISCARDED;
  add (notices, &(InfCause){ code }, temporary);

  others.found = (guint32)MIN (n_others, G_MAXUINT32);
  if (manifest->n_missing <= manifest->n_harmless)
    others.severity = INF_SEVERITY_WARNING;
  if (n_others > 0)
    inf_notices_add (notices, &others);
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
add_matching (GPtrArray *notices, const InfResultManifest *manifest, OutputFilter matches,
              InfCauseCode code)
{
  g_autoptr (GPtrArray) paths = list_matching (manifest, matches);

  add (notices, &(InfCause){ code }, paths);
}

static gboolean
has_escaped_name (const InfResultManifestOutput *output)
{
  return inf_job_path_has_escaped_name (output->entry.path);
}

/* Reports the outputs that their hosts had to rename. */
void
inf_result_notice_add_renamed (GPtrArray *notices, const InfResultManifest *manifest)
{
  add_matching (notices, manifest, has_escaped_name, INF_CAUSE_ESCAPED_NAMES);
}

/* Reports what an export would report, for a job that has no destination. @folder is the result.
 * @offered: the set of the job paths that the user is asked about instead */
void
inf_result_notice_add_unexported (GPtrArray *notices, const InfResultManifest *manifest,
                                  const char *folder, GHashTable *offered)
{
  g_autoptr (GPtrArray) outside = g_ptr_array_new ();
  g_autoptr (GPtrArray) links = inf_record_list_new ();
  g_autoptr (GPtrArray) replaced = list_matching (manifest, replaces_attempt);
  g_autofree char *backups = g_build_filename (folder, INF_RESULT_PATH_ATTEMPT "*", NULL);
  const char *name = manifest->job_name;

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
  add (notices, &(InfCause){ INF_CAUSE_OUTSIDE, .job = name }, outside);
  inf_export_notices_add_links (notices, &(InfCause){ INF_CAUSE_DISABLED_LINKS, .job = name },
                                links);
  add (notices, &(InfCause){ INF_CAUSE_REPLACED_BY_RETRY, .other_directory = backups }, replaced);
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
add_failed (GPtrArray *notices, const InfResultManifest *manifest)
{
  g_autoptr (GPtrArray) finished = list_matching (manifest, has_finished_work);

  if (finished->len > 0 || g_str_equal (manifest->state, "done"))
    add_matching (notices, manifest, has_failed_work, INF_CAUSE_FROM_FAILURE);
  add_matching (notices, manifest, has_failed_work, INF_CAUSE_FAILED_OUTPUTS);
}

/* Reports the outputs of a program that a limit has stopped. */
void
inf_result_notice_add_limit (GPtrArray *notices, const InfResultManifest *manifest)
{
  add_matching (notices, manifest, is_data, INF_CAUSE_PARTIAL);
}

/* Returns: whether there is a conflict */
static gboolean
add_conflicts (GPtrArray *notices, const InfResultManifest *manifest)
{
  static const struct
  {
    VersionKind kind;
    InfCauseCode code;
  } conflicts[] = {
    { VERSION_CHANGED_INPUT, INF_CAUSE_TASKS_CHANGED_INPUTS },
    { VERSION_CHANGED_NEW_FILE, INF_CAUSE_TASKS_CHANGED_NEW_FILES },
    { VERSION_REPLACED, INF_CAUSE_TASK_CONFLICTS },
  };
  gboolean has_conflict = FALSE;

  for (guint i = 0; i < G_N_ELEMENTS (conflicts); i++)
    {
      g_autoptr (GPtrArray) paths = list_other_versions (manifest, conflicts[i].kind);

      if (paths->len == 0)
        continue;
      add (notices, &(InfCause){ conflicts[i].code }, paths);
      has_conflict = TRUE;
    }
  return has_conflict;
}

/* Reports the outputs that several tasks or jobs wrote. @folder is the result.
 * Returns: whether the job's tasks have a conflict */
gboolean
inf_result_notice_add_merged (GPtrArray *notices, const InfResultManifest *manifest,
                              const char *folder)
{
  g_autoptr (GPtrArray) spares = list_other_versions (manifest, VERSION_SPARE);
  g_autofree char *others = g_build_filename (folder, INF_RESULT_PATH_PREFIX "*", NULL);
  gboolean has_conflict = add_conflicts (notices, manifest);

  add (notices, &(InfCause){ INF_CAUSE_ONE_VERSION, .other_directory = others }, spares);
  add_matching (notices, manifest, is_combined_by_content, INF_CAUSE_COMBINED);
  add_matching (notices, manifest, repeats_header, INF_CAUSE_REPEATED_HEADER);
  add_matching (notices, manifest, may_have_lost_update, INF_CAUSE_SAME_CHANGE);
  add_failed (notices, manifest);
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
inf_result_notice_add_patterns (GPtrArray *notices, const InfResultManifest *manifest)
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
  InfCauseCode code = keeps_all ? INF_CAUSE_NO_PATTERN_MATCHED : INF_CAUSE_UNMATCHED_PATTERNS;
  add (notices, &(InfCause){ code }, unmatched);
}
