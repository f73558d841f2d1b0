#include "grid/detect/script/inf-shell-variables.h"

#include <string.h>

/* Values don't change after their statement, so that copies of the table can share them. Their
 * texts are GRefStrings. They are not interned, because GLib 2.74 can then return a string that
 * another thread is freeing. */

#define MAX_VARIABLES 4096

static void
values_clear (gpointer data)
{
  InfShellValues *values = data;

  g_ptr_array_unref (values->texts);
}

InfShellValues *
inf_shell_values_ref (InfShellValues *values)
{
  return g_rc_box_acquire (values);
}

void
inf_shell_values_unref (gpointer values)
{
  g_rc_box_release_full (values, values_clear);
}

static InfShellValues *
values_new (void)
{
  InfShellValues *values = g_rc_box_new0 (InfShellValues);

  values->texts = g_ptr_array_new_with_free_func ((GDestroyNotify)g_ref_string_release);
  return values;
}

static char *
format_unknown (const char *name)
{
  return g_strdup_printf ("${%s}", g_str_equal (name, INF_SHELL_DIR) ? "PWD" : name);
}

static gboolean
texts_are_equal (gconstpointer a, gconstpointer b)
{
  return a == b || g_str_equal (a, b);
}

/* An unknown value stands for those beyond the limit. */
static void
add_shared (InfShellValues *values, const char *name, char *text)
{
  if (values->texts->len > INF_SHELL_MAX_VALUES
      || g_ptr_array_find_with_equal_func (values->texts, text, texts_are_equal, NULL))
    return;
  g_autofree char *unknown
      = values->texts->len == INF_SHELL_MAX_VALUES ? format_unknown (name) : NULL;
  g_ptr_array_add (values->texts,
                   unknown ? g_ref_string_new (unknown) : g_ref_string_acquire (text));
}

static void
add_text (InfShellValues *values, const char *name, const char *text)
{
  g_autoptr (GRefString) shared = g_ref_string_new (text);

  add_shared (values, name, shared);
}

static void
add_values (InfShellValues *values, const char *name, const InfShellValues *others)
{
  for (guint i = 0; others && i < others->texts->len; i++)
    add_shared (values, name, others->texts->pdata[i]);
}

/* @values: (transfer full) */
static void
put (InfShellVariables *self, const char *name, InfShellValues *values)
{
  if (g_hash_table_size (self) < MAX_VARIABLES || g_hash_table_contains (self, name))
    g_hash_table_insert (self, g_ref_string_new (name), values);
  else
    inf_shell_values_unref (values);
}

InfShellVariables *
inf_shell_variables_new (void)
{
  return g_hash_table_new_full (g_str_hash, g_str_equal, (GDestroyNotify)g_ref_string_release,
                                inf_shell_values_unref);
}

InfShellVariables *
inf_shell_variables_copy (InfShellVariables *self)
{
  InfShellVariables *copy = inf_shell_variables_new ();
  GHashTableIter iter;
  gpointer name, values;

  g_hash_table_iter_init (&iter, self);
  while (g_hash_table_iter_next (&iter, &name, &values))
    g_hash_table_insert (copy, g_ref_string_acquire (name), inf_shell_values_ref (values));
  return copy;
}

/* Returns: (transfer none) (nullable): %NULL if @name is not set */
InfShellValues *
inf_shell_variables_get (InfShellVariables *self, const char *name)
{
  return g_hash_table_lookup (self, name);
}

/* Returns: (nullable): the first value */
const char *
inf_shell_variables_get_likely (InfShellVariables *self, const char *name)
{
  const InfShellValues *values = inf_shell_variables_get (self, name);

  return values ? values->texts->pdata[0] : NULL;
}

/* @text: (nullable): %NULL unsets the variable */
void
inf_shell_variables_set (InfShellVariables *self, const char *name, const char *text)
{
  if (!text)
    {
      g_hash_table_remove (self, name);
      return;
    }
  InfShellValues *values = values_new ();
  add_text (values, name, text);
  put (self, name, values);
}

/* Gives @name each of @texts in turn, as a `for` does. */
void
inf_shell_variables_set_each (InfShellVariables *self, const char *name, const GPtrArray *texts)
{
  if (texts->len == 0)
    {
      inf_shell_variables_forget (self, name);
      return;
    }
  InfShellValues *values = values_new ();
  for (guint i = 0; i < texts->len; i++)
    add_text (values, name, texts->pdata[i]);
  values->are_all_used = true;
  put (self, name, values);
}

/* Gives @name a value that is not known. */
void
inf_shell_variables_forget (InfShellVariables *self, const char *name)
{
  g_autofree char *unknown = format_unknown (name);

  inf_shell_variables_set (self, name, unknown);
}

void
inf_shell_variables_restore (InfShellVariables *self, InfShellVariables *saved, const char *name)
{
  InfShellValues *values = inf_shell_variables_get (saved, name);

  if (values)
    put (self, name, inf_shell_values_ref (values));
  else
    g_hash_table_remove (self, name);
}

/* Adds the values that the variables have in @other, where the script has taken another way. A
 * variable that is set on only one of the ways has that value. */
void
inf_shell_variables_merge (InfShellVariables *self, InfShellVariables *other)
{
  GHashTableIter iter;
  gpointer name, value;

  g_hash_table_iter_init (&iter, other);
  while (g_hash_table_iter_next (&iter, &name, &value))
    {
      const InfShellValues *own = inf_shell_variables_get (self, name);
      const InfShellValues *others = value;

      if (own == others)
        continue;
      InfShellValues *merged = values_new ();
      add_values (merged, name, own);
      add_values (merged, name, others);
      put (self, name, merged);
    }
}

/* Declares that each value will occur, for the variables that have changed since @before. */
void
inf_shell_variables_mark_all_used (InfShellVariables *self, InfShellVariables *before)
{
  GHashTableIter iter;
  gpointer name, value;

  g_hash_table_iter_init (&iter, self);
  while (g_hash_table_iter_next (&iter, &name, &value))
    if (value != inf_shell_variables_get (before, name))
      ((InfShellValues *)value)->are_all_used = true;
}

/* Adds an unknown value to each variable that has gained values since @before, because further
 * rounds of a loop would add more. */
void
inf_shell_variables_widen (InfShellVariables *self, InfShellVariables *before)
{
  g_autoptr (InfShellVariables) unknown = inf_shell_variables_new ();
  GHashTableIter iter;
  gpointer name, value;

  g_hash_table_iter_init (&iter, before);
  while (g_hash_table_iter_next (&iter, &name, &value))
    {
      const InfShellValues *now = inf_shell_variables_get (self, name);
      const InfShellValues *earlier = value;

      if (now && now->texts->len > earlier->texts->len)
        inf_shell_variables_forget (unknown, name);
    }
  inf_shell_variables_merge (self, unknown);
}

static bool
is_real (const char *name)
{
  return g_ascii_isalpha (*name) || *name == '_';
}

/* Returns: (transfer full): NAME=VALUE for the first value of each variable, exported or not */
char **
inf_shell_variables_dup_env (InfShellVariables *self)
{
  g_autoptr (GPtrArray) env = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  GHashTableIter iter;
  gpointer name;

  g_hash_table_iter_init (&iter, self);
  while (g_hash_table_iter_next (&iter, &name, NULL))
    if (is_real (name))
      g_ptr_array_add (env,
                       g_strconcat (name, "=", inf_shell_variables_get_likely (self, name), NULL));
  return (char **)g_ptr_array_free (g_steal_pointer (&env), FALSE);
}

static gboolean
is_missing_from (gpointer name, gpointer values, gpointer names)
{
  return is_real (name) && !g_hash_table_contains (names, name);
}

/* Applies the differences between @env and the result of inf_shell_variables_dup_env(). */
void
inf_shell_variables_set_env (InfShellVariables *self, char **env)
{
  g_autoptr (GHashTable) names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (; env && *env; env++)
    {
      const char *equals = strchr (*env, '=');

      if (!equals || !is_real (*env))
        continue;
      char *name = g_strndup (*env, (gsize)(equals - *env));
      if (g_strcmp0 (inf_shell_variables_get_likely (self, name), equals + 1) != 0)
        inf_shell_variables_set (self, name, equals + 1);
      g_hash_table_add (names, name);
    }
  g_hash_table_foreach_remove (self, is_missing_from, names);
}
