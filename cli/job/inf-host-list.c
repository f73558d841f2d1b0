#include "cli/job/inf-host-list.h"

#include "libinfinity/spec/inf-host-slots.h"

#include <string.h>

/* Reads mpirun's --host and --hostfile. */

#define HOSTFILE_LINE "^\\s*([^\\s=]+)(\\s+(slots|max[_-]slots)\\s*=\\s*[1-9]\\d{0,3})*\\s*$"

/* Returns the digits after "@key=" in a valid hostfile line, or NULL. */
static char *
find_count (const char *line, const char *key)
{
  g_autofree char *pattern = g_strconcat ("\\s", key, "\\s*=\\s*(\\d+)", NULL);
  g_auto (GStrv) parts = g_regex_split_simple (pattern, line, 0, 0);

  return g_strdup (parts[1]);
}

/**
 * inf_host_list_read_file:
 * @path: a file with lines of "NAME", "NAME:SLOTS" or "NAME slots=SLOTS"; # starts a comment
 * @error: a #GFileError, or %G_OPTION_ERROR_BAD_VALUE with the line's number
 *
 * Returns: (transfer full) (nullable): NAME or NAME:SLOTS for each line; at least one
 */
char **
inf_host_list_read_file (const char *path, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree char *text = NULL;
  gsize size_bytes;

  if (!g_file_get_contents (path, &text, &size_bytes, error))
    return NULL;
  g_autofree char *valid = g_utf8_make_valid (text, (gssize)size_bytes);
  g_auto (GStrv) lines = g_strsplit (valid, "\n", -1);
  for (guint i = 0; lines[i]; i++)
    {
      char *line = lines[i];

      line[strcspn (line, "#")] = '\0';
      if (!*g_strstrip (line))
        continue;
      if (!g_regex_match_simple (HOSTFILE_LINE, line, 0, 0))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "%s, line %u: expected 'NAME' or 'NAME slots=N'", path, i + 1);
          return NULL;
        }
      g_autofree char *slots = find_count (line, "slots");
      if (!slots)
        slots = find_count (line, "max[_-]slots");
      line[strcspn (line, " \t")] = '\0';
      g_autofree char *entry = g_strconcat (line, slots ? ":" : NULL, slots, NULL);
      g_strv_builder_add (builder, entry);
    }

  g_auto (GStrv) entries = g_strv_builder_end (builder);
  if (entries[0])
    return g_steal_pointer (&entries);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE, "hostfile '%s' lists no hosts",
               path);
  return NULL;
}

/**
 * inf_host_list_resolve:
 * @entries: (array zero-terminated=1): NAME or NAME:SLOTS; a name may be repeated
 * @n_nodes: how many of the hosts to use; 0 for as many as @n_ranks need
 * @n_ranks: the number of ranks; 0 for one rank per slot
 * @error: %G_OPTION_ERROR_BAD_VALUE
 *
 * If all names are distinct and have no slot count, infinityd chooses the slots. Otherwise the list
 * is read as by mpirun: a bare name is one slot, repeated names add up, and ranks fill the hosts in
 * order. Hosts that get no rank are left out, so that they aren't paid.
 *
 * Returns: (transfer full) (nullable): the value for "hosts" in the job specification
 */
char **
inf_host_list_resolve (char **entries, guint n_nodes, guint n_ranks, GError **error)
{
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);
  g_autofree guint *counts = g_new0 (guint, g_strv_length (entries) + 1);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  gboolean has_counts = FALSE;

  for (char **entry = entries; *entry; entry++)
    {
      guint slots, index = names->len;
      g_autofree char *name = inf_host_slots_parse (*entry, &slots);

      if (!*name || (slots == 0 && strchr (name, ':')))
        {
          g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                       "invalid host '%s': write NAME or NAME:SLOTS", *entry);
          return NULL;
        }
      if (!g_ptr_array_find_with_equal_func (names, name, g_str_equal, &index))
        g_ptr_array_add (names, g_steal_pointer (&name));
      has_counts |= slots > 0 || counts[index] > 0;
      counts[index] += MAX (slots, 1);
    }
  if (!has_counts)
    return g_strdupv (entries);
  for (guint i = 0, n_slots = 0; i < names->len; n_slots += counts[i++])
    {
      if (n_nodes > 0 ? i == n_nodes : n_ranks > 0 && n_slots >= n_ranks)
        break;
      g_autofree char *entry = g_strdup_printf ("%s:%u", (char *)names->pdata[i], counts[i]);
      g_strv_builder_add (builder, entry);
    }
  return g_strv_builder_end (builder);
}
