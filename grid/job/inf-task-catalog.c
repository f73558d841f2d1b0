#include "grid/job/inf-task-catalog.h"

#include "grid/job/inf-task-form.h"

#include <string.h>

/* The built-in tasks. Each one is described by a NAME.task file, so adding a task needs no
 * change here. */

#define SUFFIX ".task"

struct _InfTaskCatalog
{
  GPtrArray *forms; /* of InfTaskForm, sorted by name */
};

static gint
compare_names (gconstpointer a, gconstpointer b)
{
  const InfTaskForm *const *first = a;
  const InfTaskForm *const *second = b;

  return strcmp (inf_task_form_get_name (*first), inf_task_form_get_name (*second));
}

static InfTaskForm *
load_form (const char *directory, const char *file_name, GError **error)
{
  g_autofree char *path = g_build_filename (directory, file_name, NULL);
  g_autofree char *name = g_strndup (file_name, strlen (file_name) - strlen (SUFFIX));
  g_autofree char *data = NULL;
  gsize size_bytes;

  if (!g_file_get_contents (path, &data, &size_bytes, error))
    return NULL;
  return inf_task_form_parse (name, data, size_bytes, error);
}

/**
 * inf_task_catalog_load:
 *
 * Loads the NAME.task files in @directory. Invalid files are skipped with a warning.
 *
 * Returns: (transfer full): the catalog, which is empty if @directory does not exist
 */
InfTaskCatalog *
inf_task_catalog_load (const char *directory)
{
  InfTaskCatalog *catalog = g_new0 (InfTaskCatalog, 1);
  g_autoptr (GError) error = NULL;
  g_autoptr (GDir) dir = g_dir_open (directory, 0, &error);
  const char *file_name;

  catalog->forms = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_task_form_free);
  if (!dir)
    g_info ("no built-in tasks: %s", error->message);
  while (dir && (file_name = g_dir_read_name (dir)))
    {
      g_autoptr (GError) skipped = NULL;
      InfTaskForm *form;

      if (!g_str_has_suffix (file_name, SUFFIX))
        continue;
      form = load_form (directory, file_name, &skipped);
      if (form)
        g_ptr_array_add (catalog->forms, form);
      else
        g_warning ("%s", skipped->message);
    }
  g_ptr_array_sort (catalog->forms, compare_names);
  return catalog;
}

void
inf_task_catalog_free (InfTaskCatalog *catalog)
{
  if (!catalog)
    return;
  g_ptr_array_unref (catalog->forms);
  g_free (catalog);
}

static const InfTaskForm *
find_form (const InfTaskCatalog *catalog, const char *name)
{
  for (guint i = 0; i < catalog->forms->len; i++)
    if (g_str_equal (inf_task_form_get_name (catalog->forms->pdata[i]), name))
      return catalog->forms->pdata[i];
  return NULL;
}

gboolean
inf_task_catalog_has (const InfTaskCatalog *catalog, const char *name)
{
  return find_form (catalog, name) != NULL;
}

/* Returns the task's checkpoint file pattern, or "" if it has none or does not exist. */
const char *
inf_task_catalog_get_checkpoint_files (const InfTaskCatalog *catalog, const char *name)
{
  const InfTaskForm *form = find_form (catalog, name);

  return form ? inf_task_form_get_checkpoint_files (form) : "";
}

/* Returns: (transfer full): the task's English title, or @name if there is no such task */
char *
inf_task_catalog_dup_title (const InfTaskCatalog *catalog, const char *name)
{
  g_autoptr (GVariant) task
      = find_form (catalog, name) ? inf_task_catalog_describe_task (catalog, name) : NULL;
  const char *title = name;

  if (task)
    g_variant_lookup (task, "title", "&s", &title);
  return g_strdup (title);
}

/* Returns whether the task exists and needs internet access. */
gboolean
inf_task_catalog_uses_internet (const InfTaskCatalog *catalog, const char *name)
{
  const InfTaskForm *form = find_form (catalog, name);

  return form && inf_task_form_uses_internet (form);
}

/* Returns: (transfer full): the task's description in English, as from inf_task_form_describe().
 *   The task must exist */
GVariant *
inf_task_catalog_describe_task (const InfTaskCatalog *catalog, const char *name)
{
  return g_variant_ref_sink (inf_task_form_describe (find_form (catalog, name), ""));
}

/**
 * inf_task_catalog_dup_names:
 *
 * Returns: (transfer full): the comma-separated names of all tasks, or "" if there are none
 */
char *
inf_task_catalog_dup_names (const InfTaskCatalog *catalog)
{
  GString *names = g_string_new (NULL);

  for (guint i = 0; i < catalog->forms->len; i++)
    g_string_append_printf (names, "%s%s", i ? ", " : "",
                            inf_task_form_get_name (catalog->forms->pdata[i]));
  return g_string_free (names, FALSE);
}

/**
 * inf_task_catalog_describe:
 * @language: such as "de" or "de_AT", or "" for English
 *
 * Returns: (transfer floating): the inf_task_form_describe() of each task, sorted by name
 *   (`aa{sv}`)
 */
GVariant *
inf_task_catalog_describe (const InfTaskCatalog *catalog, const char *language)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < catalog->forms->len; i++)
    g_variant_builder_add_value (&builder,
                                 inf_task_form_describe (catalog->forms->pdata[i], language));
  return g_variant_builder_end (&builder);
}
