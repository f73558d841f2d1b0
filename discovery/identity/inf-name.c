#include "discovery/identity/inf-name.h"

#include "common/inf-error.h"

#include <string.h>

/**
 * inf_name_is_valid:
 * @name: an untrusted node or grid name, not necessarily UTF-8
 *
 * Checks that @name is 1 to %INF_NAME_MAX_BYTES bytes of printable UTF-8, starts with a letter or
 * digit, and does not end with a space. Names are printed in tables and error messages, so they
 * must not contain control characters or look like an option.
 */
gboolean
inf_name_is_valid (const char *name)
{
  gsize size_bytes = strlen (name);

  if (size_bytes == 0 || size_bytes > INF_NAME_MAX_BYTES
      || !g_utf8_validate (name, (gssize)size_bytes, NULL))
    return FALSE;
  if (!g_unichar_isalnum (g_utf8_get_char (name)) || name[size_bytes - 1] == ' ')
    return FALSE;
  for (const char *c = name; *c; c = g_utf8_next_char (c))
    if (!g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

/**
 * inf_name_check:
 * @kind: "node" or "grid"
 * @error: #INF_ERROR_INVALID, with advice for the user who chose @name
 */
gboolean
inf_name_check (const char *name, const char *kind, GError **error)
{
  if (inf_name_is_valid (name))
    return TRUE;
  return inf_error_set (
      error, INF_ERROR_INVALID,
      "invalid %s name: use 1 to %d printable characters, starting with a letter or digit", kind,
      INF_NAME_MAX_BYTES);
}
