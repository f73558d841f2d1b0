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

/* The Hangul fillers and the empty Braille pattern are invisible, but are not spaces. */
#define BLANKS "\u115f\u1160\u2800"

/* Covers the common confusables of Unicode Technical Standard #39. */
static gunichar
replace_look_alike (gunichar c)
{
  /* Cyrillic, Greek and other characters, and the ASCII characters that they resemble. */
  static const char *const tables[][2] = {
    { "АВЕЅІЈКМНОРСТУХԚԜҮӀаеѕіјорсухһԁԛԝӏѵ", "ABESIJKMHOPCTYXQWYlaesijopcyxhdqwlv" },
    { "ΑΒΕΖΗΙΚΜΝΟΡΤΥΧαικνορυϳ", "ABEZHIKMNOPTYXaikvopuj" },
    { "ɑɡıհոսօ‐‒–—−01", "agihnuo-----ol" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (tables); i++)
    {
      const char *found = g_utf8_strchr (tables[i][0], -1, c);
      if (found)
        return (gunichar)tables[i][1][g_utf8_pointer_to_offset (tables[i][0], found)];
    }
  return c;
}

/**
 * inf_name_fold:
 * @name: valid UTF-8
 *
 * Returns: (transfer full): a string that is the same for names that differ only in case, accents,
 *   spaces or look-alike characters
 */
char *
inf_name_fold (const char *name)
{
  g_autofree char *normal = g_utf8_normalize (name, -1, G_NORMALIZE_NFKD);
  g_autoptr (GString) plain = g_string_new (NULL);
  gunichar previous = 0;

  for (const char *at = normal; *at; at = g_utf8_next_char (at))
    {
      gunichar c = replace_look_alike (g_utf8_get_char (at));

      if (g_unichar_ismark (c) || g_unichar_isspace (c) || g_utf8_strchr (BLANKS, -1, c))
        continue;
      g_string_append_unichar (plain, c == 'I' && g_unichar_islower (previous) ? 'l' : c);
      previous = c;
    }
  return g_utf8_casefold (plain->str, -1);
}
