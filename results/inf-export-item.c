#include "results/inf-export-item.h"

#include "common/inf-error.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "results/inf-result-path.h"

#include <string.h>

G_STATIC_ASSERT (G_STRUCT_OFFSET (InfExportItem, output) == 0);

static InfExportItem *
item_new (InfResultManifestOutput *output)
{
  InfExportItem *item = g_new0 (InfExportItem, 1);

  item->output = *output;
  item->output.entry.target = g_strdup (output->entry.target);
  item->merge = &output->merge;
  item->result_path = output->entry.path;
  return item;
}

static void
item_free (gpointer data)
{
  InfExportItem *item = data;

  g_free ((char *)item->output.entry.target);
  g_free ((char *)item->facts.unsent_folder);
  g_free (item->linked_path);
  g_free (item);
}

/* Returns: (transfer full) (element-type InfExportItem): one for each output. Until an item is
 *   added to a destination, its entry has the job path */
GPtrArray *
inf_export_items_new (const InfResultManifest *manifest)
{
  GPtrArray *items = g_ptr_array_new_with_free_func (item_free);

  for (guint i = 0; i < manifest->outputs->len; i++)
    g_ptr_array_add (items, item_new (manifest->outputs->pdata[i]));
  inf_result_path_restore (manifest, items);
  for (guint i = 0; i < items->len; i++)
    {
      InfExportItem *item = items->pdata[i];
      const InfTreeEntry *entry = &item->output.entry;

      item->facts.path = entry->path;
      if (entry->kind != INF_ENTRY_LINK)
        continue;
      g_autofree char *absolute = inf_link_get_destination (entry->path, entry->target);
      item->linked_path = g_strdup (absolute + strlen ("/"));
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
      InfExportItem *item = items->pdata[i];

      if (g_str_has_prefix (item->facts.path, prefix)
          || g_str_has_prefix (item->result_path, prefix))
        {
          item->facts.is_selected = TRUE;
          is_found = TRUE;
        }
    }
  return is_found;
}

/* Returns: (transfer full): @name without the "./" and "/" that a shell's completion adds */
static char *
trim_name (const char *name)
{
  while (g_str_has_prefix (name, "./"))
    name += strlen ("./");
  if (g_str_has_suffix (name, "/"))
    return g_strndup (name, strlen (name) - 1);
  return g_strdup (name);
}

/* Returns: (transfer container): maps the job path and the path in the result to each item */
static GHashTable *
index_by_path (GPtrArray *items)
{
  GHashTable *by_path = g_hash_table_new (g_str_hash, g_str_equal);

  for (guint i = 0; i < items->len; i++)
    {
      InfExportItem *item = items->pdata[i];

      g_hash_table_insert (by_path, (char *)item->facts.path, item);
    }
  for (guint i = 0; i < items->len; i++)
    {
      InfExportItem *item = items->pdata[i];
      const InfExportItem *other = g_hash_table_lookup (by_path, item->result_path);

      /* One output's path in the result can be another's job path, which takes precedence. But a
       * name that the result lists as a file must not enable a link. */
      if (!other || other->output.entry.kind == INF_ENTRY_LINK)
        g_hash_table_insert (by_path, (char *)item->result_path, item);
    }
  return by_path;
}

/* Marks the items that the user asked for, with @names of files or folders.
 * @error: #INF_ERROR_NOT_FOUND if a name matches no output */
gboolean
inf_export_items_select (GPtrArray *items, const char *result_name, char **names, GError **error)
{
  g_autoptr (GHashTable) by_path = index_by_path (items);

  for (char **name = names; *name; name++)
    {
      g_autofree char *path = trim_name (*name);
      InfExportItem *item = g_hash_table_lookup (by_path, path);

      if (item)
        {
          item->facts.is_selected = TRUE;
          item->facts.is_requested = TRUE;
        }
      else if (!select_directory (items, path))
        return inf_error_set (error, INF_ERROR_NOT_FOUND, "result '%s' has no output '%s'",
                              result_name, *name);
    }
  return TRUE;
}

gboolean
inf_export_item_is_to_be_written (const InfExportItem *item)
{
  InfExportAction action = item->decision.action;

  return action != INF_EXPORT_ACTION_NONE && action != INF_EXPORT_ACTION_SET_TIME;
}

/* Gives up on @item. Takes @error, which goes into @report if it is the first. */
void
inf_export_item_fail (InfExportItem *item, InfExportSummary *report, GError *error)
{
  g_assert (error != NULL);
  item->decision
      = (InfExportDecision){ .action = INF_EXPORT_ACTION_NONE, .note = INF_EXPORT_FAILED };
  if (report->error)
    g_error_free (error);
  else
    report->error = error;
}
