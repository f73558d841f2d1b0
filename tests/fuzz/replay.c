#include <glib.h>

#include <string.h>

/* Replaces libFuzzer in ordinary builds. Runs a fuzz target on each file of its corpus:
 * unchanged, truncated at every length, and with every byte modified. This is deterministic and
 * fast enough for a test. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* For inputs longer than this, only every Nth offset is tried. */
#define MAX_VARIANTS 512

/* Copies the input to a buffer of its exact size, so that AddressSanitizer detects overreads. */
static void
try_input (const guint8 *data, gsize size)
{
  g_autofree guint8 *copy = size > 0 ? g_memdup2 (data, size) : g_malloc (1);

  LLVMFuzzerTestOneInput (copy, size);
}

static void
try_variants (guint8 *data, gsize size)
{
  static const guint8 changes[] = { 0x01, 0x80, 0xff };
  gsize stride = 1 + size / MAX_VARIANTS;

  try_input (data, size);
  for (gsize i = 0; i < size; i += stride)
    {
      try_input (data, i);
      for (guint j = 0; j < G_N_ELEMENTS (changes); j++)
        {
          data[i] ^= changes[j];
          try_input (data, size);
          data[i] ^= changes[j];
        }
    }
}

static guint
replay_corpus (const char *path)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GDir) dir = g_dir_open (path, 0, &error);
  const char *name;
  guint n_files = 0;

  if (!dir)
    g_error ("%s", error->message);
  while ((name = g_dir_read_name (dir)))
    {
      g_autofree char *file = g_build_filename (path, name, NULL);
      g_autofree char *content = NULL;
      gsize size;
      if (!g_file_get_contents (file, &content, &size, &error))
        g_error ("%s", error->message);
      try_variants ((guint8 *)content, size);
      n_files++;
    }
  return n_files;
}

int
main (int argc, char **argv)
{
  guint n_files = 0;

  for (int i = 1; i < argc; i++)
    n_files += replay_corpus (argv[i]);
  g_print ("%u files replayed\n", n_files);
  return n_files > 0 ? 0 : 1;
}
