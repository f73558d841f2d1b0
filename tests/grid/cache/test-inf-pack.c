#include "common/inf-error.h"
#include "grid/cache/inf-pack.h"
#include "tests/isolated-dirs.h"

#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define MIB (1024 * 1024)

/* @pattern: one character for each file of 8 MiB: 'x' if the host lacks it
 * @expected: the numbers of each pack's first and last file */
static void
assert_split (const char *pattern, const char *expected)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");
  g_autoptr (GArray) indexes = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint32 i = 0; pattern[i]; i++)
    {
      g_autofree char *path = g_strdup_printf ("/%03u", i);

      inf_manifest_add (manifest, &(InfTreeEntry){ .path = path, .object.size_bytes = 8 * MIB });
      if (pattern[i] == 'x')
        g_array_append_val (indexes, i);
    }
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_autoptr (GPtrArray) packs = inf_pack_split (manifest->entries, indexes);
  for (guint i = 0; i < packs->len; i++)
    {
      GArray *pack = packs->pdata[i];

      g_string_append_printf (text, "%s%u-%u", i > 0 ? " " : "", g_array_index (pack, guint32, 0),
                              g_array_index (pack, guint32, pack->len - 1));
    }
  g_assert_cmpstr (text->str, ==, expected);
}

static void
test_similar_hosts_share_packs (void)
{
  assert_split ("xxxxxxxxxxxxxx", "0-3 4-7 8-13");
  assert_split (".xxxxxxxxxxxxx", "1-3 4-7 8-13");
  assert_split ("...xxxxxxxxxxx", "3-7 8-13");
  assert_split ("xxxxxxxxxxx", "0-3 4-7 8-10");
  assert_split ("x....x.......x", "0-13");
  assert_split ("....", "");
}

static void
test_pack_has_a_file_limit (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "");
  g_autoptr (GArray) indexes = g_array_new (FALSE, FALSE, sizeof (guint32));

  for (guint32 i = 0; i <= INF_PACK_MAX_FILES; i++)
    {
      g_autofree char *path = g_strdup_printf ("/%u", i);

      inf_manifest_add (manifest, &(InfTreeEntry){ .path = path, .object.size_bytes = 1 });
      g_array_append_val (indexes, i);
    }
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_autoptr (GPtrArray) packs = inf_pack_split (manifest->entries, indexes);
  g_assert_cmpuint (packs->len, ==, 2);
  g_assert_cmpuint (((GArray *)packs->pdata[1])->len, ==, 1);
}

/* Returns a reader for a frame (RFC 8878) with a window of 2^@window_log bytes. Each of its blocks
 * of four bytes expands to 128 KiB of 'x'. The frame has no end. */
static InfPackReader *
open_bomb (guint window_log, guint n_blocks, InfCopy *copy)
{
  const guint8 header[] = { 0x28, 0xb5, 0x2f, 0xfd, 0, (guint8)((window_log - 10) << 3) };
  const guint8 block[] = { 0x02, 0x00, 0x10, 'x' };
  int fd = memfd_create ("pack", MFD_CLOEXEC);

  g_assert_cmpint (write (fd, header, sizeof header), ==, sizeof header);
  for (guint i = 0; i < n_blocks; i++)
    g_assert_cmpint (write (fd, block, sizeof block), ==, sizeof block);
  g_assert_cmpint (lseek (fd, 0, SEEK_SET), ==, 0);
  return inf_pack_reader_new (fd, copy);
}

static void
test_bomb_yields_only_what_is_read (void)
{
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (InfPackReader) reader = open_bomb (20, 10000, copy);
  guint64 done_bytes, total_bytes;
  char text[4] = "";

  g_assert_true (inf_pack_reader_read (reader, text, 3, NULL));
  g_assert_cmpstr (text, ==, "xxx");
  inf_copy_get_progress (copy, &done_bytes, &total_bytes);
  g_assert_cmpuint (done_bytes, ==, 3);
}

static void
test_huge_window_is_refused (void)
{
  g_autoptr (InfPackReader) reader = open_bomb (27, 1, NULL);
  g_autoptr (GError) error = NULL;
  char byte;

  g_assert_false (inf_pack_reader_read (reader, &byte, 1, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_short_pack_is_refused (void)
{
  g_autoptr (InfPackReader) reader = open_bomb (20, 7, NULL);
  g_autofree char *buffer = g_malloc (MIB);
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_pack_reader_read (reader, buffer, MIB, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/pack/similar-hosts-share-packs", test_similar_hosts_share_packs);
  isolated_dirs_add_test ("/pack/has-a-file-limit", test_pack_has_a_file_limit);
  isolated_dirs_add_test ("/pack/bomb-yields-only-what-is-read",
                          test_bomb_yields_only_what_is_read);
  isolated_dirs_add_test ("/pack/huge-window-is-refused", test_huge_window_is_refused);
  isolated_dirs_add_test ("/pack/short-pack-is-refused", test_short_pack_is_refused);
  return g_test_run ();
}
