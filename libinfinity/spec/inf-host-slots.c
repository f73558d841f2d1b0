#include "libinfinity/spec/inf-host-slots.h"

#include <string.h>

/* Parses the entries of a job's host list. As for mpirun, an entry is NAME or NAME:SLOTS. */

/**
 * inf_host_slots_parse:
 * @ret_slots: (out): the slot count, from 1 to %G_MAXUINT16; 0 if @entry has no valid count
 *
 * Returns: (transfer full): the host name in @entry
 */
char *
inf_host_slots_parse (const char *entry, guint *ret_slots)
{
  const char *colon = strrchr (entry, ':');
  guint64 slots = 0;
  gboolean has_slots
      = colon && g_ascii_string_to_unsigned (colon + 1, 10, 1, G_MAXUINT16, &slots, NULL);

  *ret_slots = has_slots ? (guint)slots : 0;
  return has_slots ? g_strndup (entry, (gsize)(colon - entry)) : g_strdup (entry);
}

/**
 * inf_host_slots_lookup:
 * @entries: (nullable) (array zero-terminated=1): a host list
 * @ret_slots: (out) (optional): as for inf_host_slots_parse(); set only if @name is listed
 *
 * Returns: whether @name is listed
 */
gboolean
inf_host_slots_lookup (const char *const *entries, const char *name, guint *ret_slots)
{
  for (; entries && *entries; entries++)
    {
      guint slots = 0;
      g_autofree char *listed
          = g_str_has_prefix (*entries, name) ? inf_host_slots_parse (*entries, &slots) : NULL;

      if (g_strcmp0 (listed, name) != 0)
        continue;
      if (ret_slots)
        *ret_slots = slots;
      return TRUE;
    }
  return FALSE;
}

/* Returns: the sum of the slot counts in @entries, which may be %NULL; 0 if no entry has a count */
guint
inf_host_slots_count (const char *const *entries)
{
  guint total = 0, slots;

  for (; entries && *entries; entries++)
    {
      g_free (inf_host_slots_parse (*entries, &slots));
      total += slots;
    }
  return total;
}
