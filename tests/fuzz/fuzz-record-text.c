#include "tests/common/sample-settings.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Reads the input as a key file and as a command line. Accepted values must be valid. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autofree char *text = g_strndup (size ? (const char *)data : "", size);
  g_autoptr (Settings) from_file = read_key_file (text, NULL);
  g_autoptr (GVariant) given = parse_options (text, NULL);

  if (from_file)
    {
      g_autofree char *written = write_key_file (from_file);
      g_autoptr (Settings) copy = read_key_file (written, NULL);

      g_assert_true (inf_record_validate (&settings_type, from_file, NULL));
      g_assert_true (copy && copy->slots == from_file->slots);
    }
  if (given)
    {
      g_autoptr (Settings) from_options = inf_record_from_variant (&settings_type, given, NULL);

      g_assert_nonnull (from_options);
    }
  return 0;
}
