#include "results/inf-export-plan.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree-writer.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>

struct _InfExportPlan
{
  const InfResultManifest *manifest;
  InfExportSummary *report;
  GPtrArray *items;        /* an #InfExportItem for each output */
  InfDestination *chosen;  /* the directory that the user chose */
  GPtrArray *destinations; /* all of them, starting with @chosen */
  GHashTable *by_folder;   /* InfResultFolder → its destination; @chosen if it is protected */
};

static InfDestination *
add_destination (InfExportPlan *self, const InfResultFolder *input_folder)
{
  InfDestination *destination = inf_destination_new (input_folder);

  g_ptr_array_add (self->destinations, destination);
  return destination;
}

/* Returns: (transfer full) (nullable): the project, if @path is the job's start folder in it */
static char *
find_project_above (const InfResultManifest *manifest, const char *path)
{
  const InfResultFolder *project = inf_result_folders_get_project (manifest->folders);

  if (!project || !manifest->start_folder)
    return NULL;
  g_autofree char *suffix = g_strconcat ("/", manifest->start_folder, NULL);
  if (!g_str_has_suffix (path, suffix))
    return NULL;
  g_autofree char *top = g_strndup (path, strlen (path) - strlen (suffix));
  if (!inf_result_folder_is_at (project, top))
    return NULL;
  return g_steal_pointer (&top);
}

/* Opens the directory that the user chose, and finds out whether it is the project. If the project
 * is needed and gone, this succeeds but sets the destination's error.
 * @is_automatic: whether the directory was chosen at submission, rather than now */
static gboolean
open_chosen_directory (InfExportPlan *self, gboolean is_automatic, GError **error)
{
  const GPtrArray *folders = self->manifest->folders;
  const InfResultFolder *project = inf_result_folders_get_project (folders);
  InfExportSummary *report = self->report;
  InfDestination *chosen = self->chosen;
  g_autofree char *path = g_canonicalize_filename (report->directory, NULL);

  if (is_automatic && inf_result_folders_is_project_path (folders, report->directory))
    {
      report->is_project = TRUE;
      inf_destination_open_job_folder (chosen, project);
      return TRUE;
    }
  /* A destination in the project must not be created in a folder that has taken its name. */
  if (is_automatic && project && inf_path_is_within (path, project->path))
    {
      inf_autofd int project_fd = inf_result_folder_open (project, &chosen->error);

      if (project_fd < 0)
        return TRUE;
    }
  /* In the job's start folder, "--to ." means the project, as it does at submission. */
  g_autofree char *top = find_project_above (self->manifest, path);
  if (top)
    {
      inf_set_string (&path, g_strdup (top));
      inf_set_string (&report->directory, g_strdup (top));
    }
  if (!inf_destination_open_path (chosen, path))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot use directory '%s'",
                                report->directory);
  report->is_project = project && !chosen->is_new && inf_result_folder_is_at (project, path);
  return TRUE;
}

/* Returns: (transfer none): the directory that has the place of @job_path. An input folder is
 *   opened when it is first needed */
static InfDestination *
find_destination (InfExportPlan *self, const char *job_path)
{
  const InfResultFolder *folder = inf_result_folders_find_input (self->manifest->folders, job_path);

  if (!folder || !self->report->is_project)
    return self->chosen;

  InfDestination *destination = g_hash_table_lookup (self->by_folder, folder);
  if (destination)
    return destination;
  if (inf_result_folder_is_protected (folder))
    destination = self->chosen;
  else
    {
      destination = add_destination (self, folder);
      inf_destination_open_job_folder (destination, folder);
    }
  g_hash_table_insert (self->by_folder, (gpointer)folder, destination);
  return destination;
}

/* Returns: (transfer full): the absolute path of @job_path. Nothing is looked up on the disk */
static char *
locate (InfExportPlan *self, const char *job_path)
{
  const char *project = self->chosen->real_directory ?: self->report->directory;

  return inf_job_path_to_absolute (project, job_path);
}

/* Returns whether @destination has a place for the target of the link @item. */
static gboolean
holds_target (const InfDestination *destination, const InfExportItem *item)
{
  if (destination->input_folder)
    return inf_path_is_within (item->linked_path, destination->top);
  /* On request, the chosen directory gets a folder with the outputs from outside the project. */
  return !inf_job_path_is_outside (item->linked_path) || inf_job_path_is_outside (item->facts.path);
}

/* Gives the link @item the target that it needs in @destination. A link out of that is absolute, so
 * that moving the directory does not change its meaning. */
static void
retarget (InfExportPlan *self, const InfDestination *destination, InfExportItem *item)
{
  InfTreeEntry *link = &item->output.entry;
  char **target = (char **)&link->target;

  if (!holds_target (destination, item))
    inf_set_string (target, locate (self, item->linked_path));
  else if (!inf_link_stays_inside (link->path, link->target))
    inf_set_string (target, inf_path_make_relative (item->facts.path, item->linked_path));
}

/* Returns whether @item would take the place of the input @folder (nullable) itself. The only
 * output that may do so is a new version of a single file. */
static gboolean
would_displace_input (const InfExportItem *item, const InfResultFolder *folder)
{
  if (!folder || !g_str_equal (item->facts.path, folder->job_path))
    return FALSE;
  return !folder->is_file || item->output.entry.kind != INF_ENTRY_FILE;
}

static InfDestination *
choose_destination (InfExportPlan *self, const InfExportItem *item)
{
  InfDestination *destination = find_destination (self, item->facts.path);

  if (would_displace_input (item, destination->input_folder))
    return self->chosen;
  /* Naming an output copies it even if its own folder is gone. */
  if (destination->error && item->facts.is_selected)
    return self->chosen;
  return destination;
}

/* Adds @item to the directory that it belongs in, and makes its path relative to that. */
static void
assign (InfExportPlan *self, InfExportItem *item)
{
  InfDestination *destination = choose_destination (self, item);
  InfTreeEntry *entry = &item->output.entry;

  entry->path = inf_result_folder_get_below (destination->input_folder, item->facts.path);
  g_assert (entry->path != NULL);
  if (entry->kind == INF_ENTRY_LINK)
    retarget (self, destination, item);
  inf_destination_plan_path (destination, entry->path);
  if (!self->report->is_partial || item->facts.is_selected)
    g_ptr_array_add (destination->items, item);
}

/**
 * inf_export_plan_new:
 * @session: must outlive the plan
 * @error: #INF_ERROR_NOT_FOUND for an unknown output, or #INF_ERROR_FAILED
 *
 * Opens the destinations, and adds each output to one of them. Creates the directory that the user
 * chose if it is missing. Blocks.
 *
 * Returns: (transfer full) (nullable): the plan
 */
InfExportPlan *
inf_export_plan_new (InfExportSession *session, GError **error)
{
  g_autoptr (InfExportPlan) self = g_new0 (InfExportPlan, 1);

  self->manifest = &session->manifest;
  self->report = session->report;
  self->items = inf_export_items_new (self->manifest);
  self->destinations = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_destination_free);
  self->by_folder = g_hash_table_new (NULL, NULL);
  self->chosen = add_destination (self, NULL);
  if (!inf_export_items_select (self->items, self->report->name, session->names, error)
      || !open_chosen_directory (self, session->request.merged_outputs != NULL, error))
    return NULL;
  for (guint i = 0; i < self->items->len; i++)
    assign (self, self->items->pdata[i]);
  return g_steal_pointer (&self);
}

void
inf_export_plan_free (InfExportPlan *self)
{
  g_hash_table_unref (self->by_folder);
  g_ptr_array_unref (self->destinations);
  g_ptr_array_unref (self->items);
  g_free (self);
}

/* Returns: (transfer none) (element-type InfDestination): the directories, starting with the one
 *   that the user chose */
const GPtrArray *
inf_export_plan_get_destinations (InfExportPlan *self)
{
  return self->destinations;
}
