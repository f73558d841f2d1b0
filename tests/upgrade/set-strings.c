#include <glib.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* usage: set-strings FILE [PATH TEXT]...
 *
 * Changes the record in FILE without its field table, which this build may lack. A PATH has indexes
 * of tuples and at most one key of a dictionary, separated by dots. In a dictionary, a TEXT such
 * as "<true>" is a value of another type, and an empty one removes the key. */

static GVariant *
set_string (GVariant *value, char **path, const char *text)
{
  GVariantBuilder tuple = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_TUPLE);
  GVariantDict dictionary = G_VARIANT_DICT_INIT (value);

  if (!path[0])
    {
      g_assert (g_variant_is_of_type (value, G_VARIANT_TYPE_STRING));
      return g_variant_new_string (text);
    }
  if (g_variant_is_of_type (value, G_VARIANT_TYPE_VARDICT))
    {
      g_autoptr (GVariant) boxed = g_variant_parse (G_VARIANT_TYPE_VARIANT, text, NULL, NULL, NULL);
      g_autoptr (GVariant) typed = boxed ? g_variant_get_variant (boxed) : NULL;

      if (*text)
        g_variant_dict_insert_value (&dictionary, path[0], typed ?: g_variant_new_string (text));
      else
        g_variant_dict_remove (&dictionary, path[0]);
      return g_variant_dict_end (&dictionary);
    }
  for (gsize i = 0; i < g_variant_n_children (value); i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (value, i);
      bool is_on_path = i == strtoul (path[0], NULL, 10);

      g_variant_builder_add_value (&tuple, is_on_path ? set_string (child, path + 1, text) : child);
    }
  return g_variant_builder_end (&tuple);
}

int
main (int argc, char **argv)
{
  g_autofree char *record = NULL;
  gsize size_bytes;

  if (!g_file_get_contents (argv[1], &record, &size_bytes, NULL))
    return EXIT_FAILURE;
  const char *type = record + strlen (record) + 1;
  gsize head_bytes = type + strlen (type) + 1 - record;
  g_autoptr (GBytes) bytes = g_bytes_new (record + head_bytes, size_bytes - head_bytes);
  g_autoptr (GVariant) body
      = g_variant_ref_sink (g_variant_new_from_bytes (G_VARIANT_TYPE (type), bytes, FALSE));

  for (int i = 2; i + 1 < argc; i += 2)
    {
      g_auto (GStrv) path = g_strsplit (argv[i], ".", -1);
      g_autoptr (GVariant) old = body;

      body = g_variant_ref_sink (set_string (old, path, argv[i + 1]));
    }
  fwrite (record, 1, head_bytes, stdout);
  fwrite (g_variant_get_data (body), 1, g_variant_get_size (body), stdout);
  return EXIT_SUCCESS;
}
