#include "grid/submit/job/inf-builtin-catalog.h"

#include "grid/submit/job/inf-builtin-form.h"

#include <string.h>

/* The built-in tasks. Each one is described by a NAME.task file, so adding a task needs no
 * change here. */

#define SUFFIX ".task"

struct _InfBuiltinCatalog
{
  GPtrArray *builtins; /* InfBuiltin in English, sorted by name */
  GHashTable *forms;   /* name to the text of its file, which has the translations */
};

static gint
compare_names (gconstpointer a, gconstpointer b)
{
  return strcmp ((*(const InfBuiltin *const *)a)->name, (*(const InfBuiltin *const *)b)->name);
}

static gboolean
add_builtin (InfBuiltinCatalog *catalog, const char *directory, const char *file_name,
             GError **error)
{
  g_autofree char *path = g_build_filename (directory, file_name, NULL);
  g_autofree char *name = g_strndup (file_name, strlen (file_name) - strlen (SUFFIX));
  g_autofree char *text = NULL;
  gsize size_bytes;
  InfBuiltin *builtin;

  if (!g_file_get_contents (path, &text, &size_bytes, error))
    return FALSE;
  builtin = inf_builtin_form_parse (name, text, size_bytes, "", error);
  if (!builtin)
    return FALSE;
  g_ptr_array_add (catalog->builtins, builtin);
  g_hash_table_insert (catalog->forms, builtin->name, g_steal_pointer (&text));
  return TRUE;
}

/**
 * inf_builtin_catalog_load:
 *
 * Loads the NAME.task files in @directory. Invalid files are skipped with a warning.
 *
 * Returns: (transfer full): the catalog, which is empty if @directory does not exist
 */
InfBuiltinCatalog *
inf_builtin_catalog_load (const char *directory)
{
  InfBuiltinCatalog *catalog = g_new0 (InfBuiltinCatalog, 1);
  g_autoptr (GError) error = NULL;
  g_autoptr (GDir) dir = g_dir_open (directory, 0, &error);
  const char *file_name;

  catalog->builtins = inf_record_list_new ();
  catalog->forms = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, g_free);
  if (!dir)
    g_info ("no built-in tasks: %s", error->message);
  while (dir && (file_name = g_dir_read_name (dir)))
    {
      g_autoptr (GError) skipped = NULL;

      if (g_str_has_suffix (file_name, SUFFIX)
          && !add_builtin (catalog, directory, file_name, &skipped))
        g_warning ("%s", skipped->message);
    }
  g_ptr_array_sort (catalog->builtins, compare_names);
  return catalog;
}

void
inf_builtin_catalog_free (InfBuiltinCatalog *catalog)
{
  g_hash_table_unref (catalog->forms);
  g_ptr_array_unref (catalog->builtins);
  g_free (catalog);
}

/* Returns: (transfer none) (nullable): the task, with its texts in English */
const InfBuiltin *
inf_builtin_catalog_find (const InfBuiltinCatalog *catalog, const char *name)
{
  return inf_builtin_find (catalog->builtins, name);
}

/* Returns: (transfer full): the task's English title, or @name if there is no such task */
char *
inf_builtin_catalog_dup_title (const InfBuiltinCatalog *catalog, const char *name)
{
  const InfBuiltin *builtin = inf_builtin_find (catalog->builtins, name);

  return g_strdup (builtin ? builtin->title : name);
}

/**
 * inf_builtin_catalog_dup_names:
 *
 * Returns: (transfer full): the comma-separated names of all tasks, or "" if there are none
 */
char *
inf_builtin_catalog_dup_names (const InfBuiltinCatalog *catalog)
{
  GString *names = g_string_new (NULL);

  for (guint i = 0; i < catalog->builtins->len; i++)
    g_string_append_printf (names, "%s%s", i ? ", " : "",
                            ((InfBuiltin *)catalog->builtins->pdata[i])->name);
  return g_string_free (names, FALSE);
}

/**
 * inf_builtin_catalog_describe:
 * @language: such as "de" or "de_AT", or "" for English
 *
 * Returns: (transfer floating): the reply of Jobs1.ListTasks, sorted by name
 */
GVariant *
inf_builtin_catalog_describe (const InfBuiltinCatalog *catalog, const char *language)
{
  g_autoptr (GPtrArray) translated = inf_record_list_new ();

  for (guint i = 0; i < catalog->builtins->len; i++)
    {
      InfBuiltin *english = catalog->builtins->pdata[i];
      const char *text = g_hash_table_lookup (catalog->forms, english->name);

      g_ptr_array_add (translated,
                       inf_builtin_form_parse (english->name, text, strlen (text), language, NULL)
                           ?: inf_record_ref (english));
    }
  return inf_record_list_to_variant (&inf_builtin_type, translated);
}
