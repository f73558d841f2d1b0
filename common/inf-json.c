#include "common/inf-json.h"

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

/**
 * inf_json_add_value:
 * @info: an `a{sv}`
 *
 * Returns: (transfer floating): a copy of @info with @data added as "value" if it is UTF-8, and
 *   otherwise as "value-base64"
 */
GVariant *
inf_json_add_value (GVariant *info, const char *data, gsize size_bytes)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (info);
  gboolean is_text = g_utf8_validate_len (data, size_bytes, NULL);
  g_autofree char *text
      = is_text ? g_strndup (data, size_bytes) : g_base64_encode ((const guchar *)data, size_bytes);

  g_variant_dict_insert (&dict, is_text ? "value" : "value-base64", "s", text);
  return g_variant_dict_end (&dict);
}

#define MAX_DEPTH 16

/* Returns: the UTF-16 unit of the escape \uXXXX at the start of @text, or -1 */
static int
read_unit (const char *text, gsize size_bytes)
{
  int unit = size_bytes >= 6 && text[0] == '\\' && text[1] == 'u' ? 0 : -1;

  for (guint i = 2; unit >= 0 && i < 6; i++)
    unit = g_ascii_isxdigit (text[i]) ? unit * 16 + g_ascii_xdigit_value (text[i]) : -1;
  return unit;
}

/* Returns: the length of the escape at the start of @text, or 0 for missing digits or an unpaired
 * surrogate. After those, json-glib skips characters, even a closing quote, and may leak memory. */
static gsize
measure_escape (const char *text, gsize size_bytes)
{
  int unit = read_unit (text, size_bytes);

  if (unit < 0)
    return size_bytes > 1 && text[1] != 'u' ? 2 : 0;
  if (unit < 0xd800 || unit > 0xdfff)
    return 6;
  int low = read_unit (text + 6, size_bytes - 6);
  return unit < 0xdc00 && low >= 0xdc00 && low <= 0xdfff ? 12 : 0;
}

/* Limits the nesting depth, because json-glib parses recursively and some versions have no
 * limit. */
static gboolean
is_flat (const char *text, gsize size_bytes)
{
  gboolean is_string = FALSE, has_begun = FALSE;
  guint depth = 0;

  for (gsize i = 0; i < size_bytes; i++)
    if (depth == 0 && !g_ascii_isspace (text[i]))
      {
        /* json-glib accepts several values, and leaks all but one. */
        if (has_begun || text[i] != '{')
          return FALSE;
        has_begun = TRUE;
        depth = 1;
      }
    else if (is_string && text[i] == '\\')
      {
        gsize length = measure_escape (text + i, size_bytes - i);

        if (length == 0)
          return FALSE;
        i += length - 1;
      }
    else if (text[i] == '"')
      is_string = !is_string;
    else if (!is_string && (text[i] == '\'' || text[i] == '/' || text[i] == '#'))
      return FALSE; /* non-standard quotes and comments could hide nesting */
    else if (!is_string && (text[i] == '[' || text[i] == '{') && ++depth > MAX_DEPTH)
      return FALSE;
    else if (!is_string && (text[i] == ']' || text[i] == '}') && depth > 0)
      depth--;
  return TRUE;
}

/**
 * inf_json_parse_object:
 * @text: (array length=size_bytes): untrusted
 *
 * Returns: (transfer full) (nullable): the object, or %NULL if @text is not a JSON object
 */
JsonObject *
inf_json_parse_object (const char *text, gsize size_bytes)
{
  g_autoptr (JsonParser) parser = json_parser_new ();

  if (size_bytes == 0 || !g_utf8_validate (text, (gssize)size_bytes, NULL)
      || !is_flat (text, size_bytes)
      || !json_parser_load_from_data (parser, text, (gssize)size_bytes, NULL))
    return NULL;
  JsonNode *root = json_parser_get_root (parser);
  return root && JSON_NODE_HOLDS_OBJECT (root) ? json_node_dup_object (root) : NULL;
}

/**
 * inf_json_dup_text:
 * @node: (nullable): untrusted
 *
 * Returns: (transfer full) (nullable): valid UTF-8, truncated to @max_chars, or %NULL if @node is
 *   not a string
 */
char *
inf_json_dup_text (JsonNode *node, guint max_chars)
{
  if (!node || json_node_get_value_type (node) != G_TYPE_STRING)
    return NULL;
  g_autofree char *text = g_utf8_make_valid (json_node_get_string (node), -1);
  return g_utf8_substring (text, 0, MIN (g_utf8_strlen (text, -1), max_chars));
}
