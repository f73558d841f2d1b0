#include "results/inf-output-folders.h"

#include "common/inf-display.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-workflow-files.h"

#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Sums up many outputs as a few folders. A table maps a top folder to the innermost folder that has
 * all of its outputs. */

/* A host chooses them, and the user must read them all in the question. */
#define MAX_UNSENT_FOLDERS 64

static void
add_to_table (GHashTable *table, const char *top, const char *folder)
{
  const char *known = g_hash_table_lookup (table, top);
  char *common = g_strdup (known ?: folder);

  while (!inf_path_is_within (folder, common) && !g_str_equal (common, "/"))
    inf_set_string (&common, g_path_get_dirname (common));
  g_hash_table_insert (table, g_strdup (top), common);
}

static gboolean
contains (gconstpointer folder, gconstpointer path)
{
  return inf_path_is_within (path, folder);
}

/* Returns: (transfer full): the sorted folders of @table, without those that are in another */
static char **
list_outermost (GHashTable *table)
{
  g_autoptr (GList) folders = g_list_sort (g_hash_table_get_values (table), (GCompareFunc)strcmp);
  GPtrArray *outermost = g_ptr_array_new_null_terminated (1, NULL, TRUE);

  for (GList *link = folders; link; link = link->next)
    if (!g_ptr_array_find_with_equal_func (outermost, link->data, contains, NULL))
      g_ptr_array_add (outermost, g_strdup (link->data));
  return (char **)g_ptr_array_free (outermost, FALSE);
}

/* Records in @report that the output @job_path has reached the user. */
void
inf_output_folders_add (InfExportSummary *report, const InfResultManifest *manifest,
                        const char *job_path, const InfTreeEntry *entry)
{
  const InfResultFolder *input = inf_result_folders_find_input (manifest->folders, job_path);
  g_autofree char *parent = g_path_get_dirname (job_path);

  if (entry->kind == INF_ENTRY_DIRECTORY)
    return;
  report->n_delivered++;
  report->delivered_bytes += entry->object.size_bytes;
  if (g_str_has_prefix (job_path, ".git/"))
    return;
  if (inf_workflow_file_classify (job_path) != INF_WORKFLOW_FILE_OTHER)
    return;
  if (input && report->is_project)
    {
      add_to_table (report->folders, input->path, inf_export_get_shown_path (parent));
      return;
    }

  g_autofree char *directory = g_canonicalize_filename (report->directory, NULL);
  g_autofree char *name = g_strndup (parent, strcspn (parent, "/"));
  g_autofree char *top = g_canonicalize_filename (name, directory);
  g_autofree char *folder = g_canonicalize_filename (parent, directory);
  /* Many folders side by side are better described by the one that has them. */
  gboolean is_one_too_many = g_hash_table_size (report->folders) >= INF_DISPLAY_MAX_NAMES
                             && !g_hash_table_contains (report->folders, top);
  if (is_one_too_many)
    add_to_table (report->folders, directory, directory);
  else
    add_to_table (report->folders, top, folder);
}

/* Likewise for an output outside the job's folders.
 * @existing: the innermost folder on its path that was there before */
void
inf_output_folders_add_offered (InfExportSummary *report, const char *existing,
                                const char *job_path, guint64 size_bytes)
{
  const char *path = inf_export_get_shown_path (job_path);
  const char *new_end = strchr (inf_path_get_below (path, existing), '/');
  g_autofree char *top = new_end ? g_strndup (path, (gsize)(new_end - path)) : g_strdup (existing);
  g_autofree char *parent = g_path_get_dirname (path);

  report->n_delivered++;
  report->delivered_bytes += size_bytes;
  add_to_table (report->folders, top, parent);
}

/* Returns: (transfer full): the absolute paths of the folders that got outputs */
char **
inf_output_folders_list (const InfExportSummary *report)
{
  return list_outermost (report->folders);
}

/* Adds the existing folders around @job_path that were not sent.
 * @sent: the set of job paths that were sent */
static void
add_unsent (GHashTable *table, GHashTable *sent, const char *project, const char *job_path)
{
  g_autofree char *path = inf_job_path_to_absolute (project, job_path);
  g_autofree char *top = NULL;
  g_autofree char *innermost = NULL;

  if (inf_path_is_system_state (path))
    return;
  for (const char *slash = strchr (path + 1, '/'); slash; slash = strchr (slash + 1, '/'))
    {
      g_autofree char *folder = g_strndup (path, (gsize)(slash - path));
      struct stat info;

      if (inf_path_is_within (project, folder) || inf_path_is_within (g_get_home_dir (), folder))
        continue;
      if (strrchr (folder, '/')[1] == '.' || lstat (folder, &info) != 0 || !S_ISDIR (info.st_mode))
        break;
      /* A folder such as /scratch has those of several users. */
      if (!top && info.st_uid != getuid ())
        continue;

      g_autofree char *name = inf_job_path_from_absolute (project, folder);
      if (g_hash_table_contains (sent, name))
        g_clear_pointer (&top, g_free);
      else if (!top)
        top = g_strdup (folder);
      inf_set_string (&innermost, g_steal_pointer (&folder));
    }
  if (!top || !inf_job_folder_can_cover (innermost))
    return;
  /* Outside the project, the top may be a folder such as ~/Documents. */
  add_to_table (table, top, inf_job_path_is_outside (job_path) ? innermost : top);
}

/* Returns whether sending the folder of an output with this @note could have delivered it. */
static gboolean
may_lack_folder (const InfExportSummary *report, const InfResultManifest *manifest,
                 InfExportNote note, const char *job_path)
{
  InfExportReason reason = inf_export_summary_get_reason (report, job_path);

  if (note == INF_EXPORT_OUTSIDE)
    return reason == INF_REASON_USUAL && !inf_result_folders_contain (manifest->folders, job_path);
  if (!report->is_project)
    return FALSE;
  /* A folder that earlier jobs have filled gets new outputs even if it is ignored. */
  if (note == INF_EXPORT_CONFLICT)
    return reason == INF_REASON_USUAL && !inf_tree_lookup (manifest->inputs, job_path);
  return reason == INF_REASON_UNSENT_FOLDER;
}

/**
 * inf_output_folders_find_unsent:
 *
 * Finds the user's folders that the job wrote to but did not get, so that those outputs were not
 * delivered. A host has chosen the outputs, so the user must approve sending these. Blocks.
 *
 * Returns: (transfer full): up to %MAX_UNSENT_FOLDERS absolute paths of visible folders. None
 *   is or has the home directory or the project
 */
char **
inf_output_folders_find_unsent (const InfExportSummary *report, const InfResultManifest *manifest)
{
  static const InfExportNote notes[]
      = { INF_EXPORT_WITHHELD, INF_EXPORT_CONFLICT, INF_EXPORT_OUTSIDE };
  const InfResultFolder *project = inf_result_folders_get_project (manifest->folders);
  g_autoptr (GHashTable) table = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  g_autoptr (GHashTable) sent = g_hash_table_new (g_str_hash, g_str_equal);

  if (!project)
    return g_new0 (char *, 1);
  for (char **path = manifest->sent_paths; *path; path++)
    g_hash_table_add (sent, *path);
  for (guint i = 0; i < G_N_ELEMENTS (notes); i++)
    for (char **path = (char **)report->paths[notes[i]]->pdata; path && *path; path++)
      if (may_lack_folder (report, manifest, notes[i], *path))
        add_unsent (table, sent, project->path, *path);

  char **folders = list_outermost (table);
  inf_output_folders_truncate (folders, MAX_UNSENT_FOLDERS);
  return folders;
}

/* Frees all but the first @max_folders of @folders. */
void
inf_output_folders_truncate (char **folders, guint max_folders)
{
  for (guint i = g_strv_length (folders); i > max_folders; i--)
    g_clear_pointer (&folders[i - 1], g_free);
}
