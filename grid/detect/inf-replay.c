#include "grid/detect/inf-replay.h"

#include "common/inf-embedded.h"
#include "grid/detect/inf-detect-resources.h"
#include "grid/software/inf-launch-paths.h"

#include <string.h>

#define MAX_ENTRIES 512 /* of a search path */

typedef struct
{
  char *state;
  char *command;
  char *code;
} Record;

static void
record_free (gpointer data)
{
  Record *record = data;

  g_free (record->state);
  g_free (record->command);
  g_free (record->code);
  g_free (record);
}

InfReplay *
inf_replay_new (void)
{
  InfReplay *self = g_new0 (InfReplay, 1);

  self->stand_ins = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->project_files = g_ptr_array_new_with_free_func (g_free);
  self->problems = inf_script_problems_new ();
  self->paths = g_ptr_array_new_with_free_func (g_free);
  self->command_dirs = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  self->env = g_new0 (char *, 1);
  self->records = g_ptr_array_new_with_free_func (record_free);
  return self;
}

void
inf_replay_free (InfReplay *self)
{
  if (!self)
    return;
  g_hash_table_unref (self->stand_ins);
  g_ptr_array_unref (self->paths);
  g_ptr_array_unref (self->command_dirs);
  g_strfreev (self->env);
  g_strfreev (self->job_env);
  g_ptr_array_unref (self->project_files);
  g_ptr_array_unref (self->problems);
  g_ptr_array_unref (self->records);
  g_free (self);
}

/* Returns: (transfer full): the text of one of the shell scripts in this directory */
char *
inf_replay_dup_script (const char *name)
{
  g_autofree char *path = g_strconcat ("/org/infinitygrid/detect/", name, NULL);
  GResource *resource = inf_embedded_get (inf_detect_get_resource);
  g_autoptr (GBytes) bytes = g_resource_lookup_data (resource, path, 0, NULL);

  return g_strdup (g_bytes_get_data (bytes, NULL));
}

/**
 * inf_replay_add:
 * @state: the active software before the command, as replay.sh computes it
 * @command: its words, separated by spaces
 * @code: shell commands that have the same effect
 */
void
inf_replay_add (InfReplay *self, const char *state, const char *command, const char *code)
{
  Record *record = g_new (Record, 1);

  *record = (Record){ g_shell_quote (state), g_shell_quote (command), g_strdup (code) };
  g_ptr_array_add (self->records, record);
}

static gboolean
contains (char **items, guint n_items, const char *item)
{
  for (guint i = 0; i < n_items && items[i]; i++)
    if (g_str_equal (items[i], item))
      return TRUE;
  return FALSE;
}

/* Appends a space and the list of @items that are not in @except. An entry that the scan could not
 * expand is the script's own, and stays where it is. */
static void
append_list (GString *code, char **items, guint n_items, char **except)
{
  g_autoptr (GString) list = g_string_new (NULL);

  for (guint i = 0; i < n_items && items[i]; i++)
    if (!strchr (items[i], '$') && !(except && contains (except, G_MAXUINT, items[i])))
      g_string_append_printf (list, "%s%s", list->len > 0 ? ":" : "", items[i]);
  g_autofree char *quoted = g_shell_quote (list->str);
  g_string_append_printf (code, " %s", quoted);
}

/* Checks whether the old entries that remain follow the first @n_front of @after, in their order.
 * @ret_end: (out): the index after them */
static gboolean
keeps_order (char **before, char **after, guint n_front, guint *ret_end)
{
  guint end = n_front;

  for (; *before; before++)
    if (contains (after, G_MAXUINT, *before) && !contains (after, end, *before))
      {
        while (after[end] && contains (after, end, after[end]))
          end++;
        if (g_strcmp0 (after[end++], *before) != 0)
          return FALSE;
      }
  *ret_end = end;
  return TRUE;
}

/**
 * inf_replay_append_change:
 * @before: (nullable): the variable's old value
 * @after: (nullable): its new value
 *
 * Appends a shell command that changes the variable. It edits a search path instead of replacing
 * it, because the job's value can have other entries.
 */
void
inf_replay_append_change (GString *code, const char *name, const char *before, const char *after)
{
  g_auto (GStrv) old = g_strsplit (before ?: "", ":", MAX_ENTRIES);
  g_auto (GStrv) new = g_strsplit (after ?: "", ":", MAX_ENTRIES);
  g_autofree char *quoted = g_shell_quote (after ?: "");
  gboolean is_list = g_str_equal (name, "PATH");
  guint n_front = 0, end;

  for (char **item = old; *item; item++)
    is_list |= strpbrk (*item, "/$") && contains (new, G_MAXUINT, *item);
  if (!after)
    g_string_append_printf (code, "unset %s\n", name);
  else if (!is_list)
    g_string_append_printf (code, "export %s=%s\n", name, quoted);
  else
    {
      while (!keeps_order (old, new, n_front, &end))
        n_front++;
      g_string_append_printf (code, "_infinity_edit %s", name);
      append_list (code, old, G_MAXUINT, new);
      append_list (code, new, n_front, NULL);
      append_list (code, new + end, G_MAXUINT, old);
      g_string_append_c (code, '\n');
    }
}

/* Returns: (transfer full) (nullable): the script that defines the job's shell functions */
char *
inf_replay_generate (const InfReplay *self)
{
  gboolean skips_lines
      = self->skips_uv_sync || self->skips_pixi_install || self->skips_startup_file;

  if (!self->has_conda && !self->has_modules && !skips_lines)
    return NULL;
  g_autofree char *fixed = inf_replay_dup_script ("replay.sh");
  GString *script = g_string_new (fixed);

  g_string_append (script, "_infinity_commands=" INF_STEP_COMMAND_DIR "\n"
                           "_infinity_stubs=" INF_STEP_STUB_DIR "\n"
                           "_infinity_functions=" INF_STEP_FUNCTIONS_FILE "\n");
  if (self->has_conda)
    g_string_append (script, "conda () { _infinity_conda \"$@\"; }\n"
                             "mamba () { _infinity_conda \"$@\"; }\n"
                             "micromamba () { _infinity_conda \"$@\"; }\n");
  if (self->skips_uv_sync)
    g_string_append (script, "uv () { _infinity_unless sync uv \"$@\"; }\n");
  if (self->skips_pixi_install)
    g_string_append (script, "pixi () { _infinity_unless install pixi \"$@\"; }\n");
  if (self->has_modules)
    g_string_append (script, "module () { _infinity_module module \"$@\"; }\n"
                             "ml () { _infinity_module ml \"$@\"; }\n");
  for (guint i = 0; i < self->records->len; i++)
    g_string_append_printf (script, "_infinity_%u () {\n%s:\n}\n", i,
                            ((Record *)self->records->pdata[i])->code);

  /* A scan follows every branch and each loop once, so the job can reach a command in another
   * state. */
  g_string_append (script, "_infinity_replay () {\ncase $1/$2 in\n");
  for (guint pass = 0; pass < 2; pass++)
    for (guint i = 0; i < self->records->len; i++)
      {
        const Record *record = self->records->pdata[i];

        g_string_append_printf (script, "%s/%s) %s_infinity_%u ;;\n", pass ? "*" : record->state,
                                record->command, pass ? "_infinity_warn \"$2\"; " : "", i);
      }
  g_string_append (script, "*) _infinity_unknown \"$2\" ;;\nesac\n}\n");
  return g_string_free (script, FALSE);
}
