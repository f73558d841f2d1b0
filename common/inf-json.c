#include "common/inf-json.h"

#include "common/inf-plain-text.h"

#include <string.h>

/**
 * inf_json_format:
 * @is_indented: %FALSE for one line
 *
 * Returns: (transfer full): JSON with a final newline. Characters that are valid in JSON strings
 *   but unsafe to print on a terminal are escaped.
 */
char *
inf_json_format (JsonNode *node, gboolean is_indented)
{
  g_autofree char *text = json_to_string (node, is_indented);
  GString *out = g_string_new (NULL);

  for (const char *json = text; *json; json = g_utf8_next_char (json))
    {
      gunichar c = g_utf8_get_char (json);

      if (c == '\n' || g_unichar_isprint (c))
        g_string_append_unichar (out, c);
      else if (c < 0x10000)
        g_string_append_printf (out, "\\u%04x", c);
      else
        g_string_append_printf (out, "\\u%04x\\u%04x", 0xd800 + ((c - 0x10000) >> 10),
                                0xdc00 + ((c - 0x10000) & 0x3ff));
    }
  return g_string_free (g_string_append_c (out, '\n'), FALSE);
}

#define MAX_DEPTH 16

/* Returns: the UTF-16 code unit of the "\uXXXX" at @text, or -1 */
static int
read_code_unit (const char *text, const char *end)
{
  int unit = 0;

  if (end - text < 6 || text[0] != '\\' || text[1] != 'u')
    return -1;
  for (guint i = 2; i < 6; i++)
    {
      if (!g_ascii_isxdigit (text[i]))
        return -1;
      unit = 16 * unit + g_ascii_xdigit_value (text[i]);
    }
  return unit;
}

/* Returns: the length of the escape at @text; 0 for a short "\u" or an unpaired surrogate */
static gsize
measure_escape (const char *text, const char *end)
{
  if (end - text < 2)
    return 0;
  if (text[1] != 'u')
    return 2;
  int unit = read_code_unit (text, end);
  if (unit < 0xd800 || unit > 0xdfff)
    return unit < 0 ? 0 : 6;
  int low = read_code_unit (text + 6, end);
  return unit < 0xdc00 && low >= 0xdc00 && low <= 0xdfff ? 12 : 0;
}

/**
 * inf_json_is_safe_to_parse:
 * @text: (array length=size_bytes): untrusted
 *
 * json-glib 1.6 recurses without a limit, and leaks all but the last of several top-level values.
 * Comments, single quotes and broken "\u" escapes, which swallow the next character, could hide
 * brackets from this check, so they are rejected too.
 *
 * Returns: whether @text has at most one object or array, nested at most @max_depth deep
 */
gboolean
inf_json_is_safe_to_parse (const char *text, gsize size_bytes, guint max_depth)
{
  gboolean is_string = FALSE, has_root = FALSE;
  guint depth = 0;

  for (const char *c = text, *end = text + size_bytes; c < end; c++)
    if (is_string && *c == '\\')
      {
        gsize length = measure_escape (c, end);

        if (length == 0)
          return FALSE;
        c += length - 1;
      }
    else if (is_string || g_ascii_isspace (*c))
      is_string = is_string && *c != '"';
    else if (*c == '[' || *c == '{')
      {
        if ((depth == 0 && has_root) || ++depth > max_depth)
          return FALSE;
        has_root = TRUE;
      }
    else if (depth == 0 || strchr ("'/#", *c))
      return FALSE;
    else if (*c == ']' || *c == '}')
      depth--;
    else
      is_string = *c == '"';
  return TRUE;
}

/**
 * inf_json_parse_object:
 * @data: (array length=size_bytes): untrusted
 *
 * Returns: (transfer full) (nullable): the object, or %NULL if @data is not a JSON object
 */
JsonObject *
inf_json_parse_object (const char *data, gsize size_bytes)
{
  g_autoptr (JsonParser) parser = json_parser_new ();
  g_autofree char *text = inf_plain_text_convert (data, size_bytes, &size_bytes);

  if (size_bytes == 0 || !g_utf8_validate (text, (gssize)size_bytes, NULL)
      || !inf_json_is_safe_to_parse (text, size_bytes, MAX_DEPTH)
      || !json_parser_load_from_data (parser, text, (gssize)size_bytes, NULL))
    return NULL;
  JsonNode *root = json_parser_get_root (parser);
  return root && JSON_NODE_HOLDS_OBJECT (root) ? json_node_dup_object (root) : NULL;
}
