#include "grid/detect/inf-hash-cache.h"

#include "tests/isolated-dirs.h"

#include <fcntl.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define LATER_US G_TIME_SPAN_MINUTE

static char *
dup_path (const char *name)
{
  g_assert_cmpint (g_mkdir_with_parents (g_get_user_cache_dir (), 0700), ==, 0);
  return g_build_filename (g_get_user_cache_dir (), name, NULL);
}

/* Overwrites the file in place, and always gives it the same mtime. */
static void
write_file (const char *text)
{
  g_autofree char *path = dup_path ("file");
  const struct timespec times[2] = { { 1000, 0 }, { 1000, 0 } };

  g_assert_true (g_file_set_contents_full (path, text, -1, G_FILE_SET_CONTENTS_NONE, 0644, NULL));
  g_assert_cmpint (utimensat (AT_FDCWD, path, times, 0), ==, 0);
}

static GPtrArray *
list_file (InfFileTree *tree)
{
  g_autofree char *path = dup_path ("file");
  GPtrArray *files = g_ptr_array_new ();

  g_ptr_array_add (files, inf_file_tree_resolve (tree, NULL, path, NULL));
  return files;
}

/* Returns: the bytes that were read */
static guint64
assert_hash_of (GPtrArray *files, const char *text, gint64 delay_us)
{
  g_autofree char *cache = dup_path ("hashes");
  g_autoptr (InfCopy) progress = inf_copy_new ();
  const InfFile *file = files->pdata[0];
  guint8 expected[INF_SHA256_SIZE_BYTES];
  guint64 done_bytes, total_bytes;

  g_assert_true (inf_hash_cache_hash (cache, files, file->version.ctime_unix_ns / 1000 + delay_us,
                                      progress, NULL));
  inf_sha256_of_data (text, strlen (text), expected);
  g_assert_cmpmem (file->id.bytes, sizeof file->id, expected, sizeof expected);
  g_assert_cmpuint (file->version.size_bytes, ==, strlen (text));
  inf_copy_get_progress (progress, &done_bytes, &total_bytes);
  return done_bytes;
}

static guint64
assert_hash (const char *text, gint64 delay_us)
{
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();
  g_autoptr (GPtrArray) files = list_file (tree);

  return assert_hash_of (files, text, delay_us);
}

static gint64
read_ctime_unix_ns (void)
{
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();
  g_autoptr (GPtrArray) files = list_file (tree);

  return ((InfFile *)files->pdata[0])->version.ctime_unix_ns;
}

static void
test_reads_a_file_once (void)
{
  write_file ("one");
  g_assert_cmpuint (assert_hash ("one", LATER_US), ==, 3);
  g_assert_cmpuint (assert_hash ("one", LATER_US), ==, 0);
}

static void
test_distrusts_a_recent_change (void)
{
  write_file ("one");
  assert_hash ("one", G_TIME_SPAN_MILLISECOND);
  g_assert_cmpuint (assert_hash ("one", LATER_US), ==, 3);
}

static void
test_notices_an_edit_with_the_same_size_and_mtime (void)
{
  write_file ("one");
  assert_hash ("one", LATER_US);
  for (gint64 first = read_ctime_unix_ns (); read_ctime_unix_ns () == first;)
    write_file ("two");
  assert_hash ("two", LATER_US);
  g_assert_cmpuint (assert_hash ("two", LATER_US), ==, 0);
}

static void
test_notices_an_edit_during_the_search (void)
{
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();

  write_file ("one");
  g_autoptr (GPtrArray) files = list_file (tree);
  write_file ("one more");
  assert_hash_of (files, "one more", LATER_US);
}

static void
test_notices_a_write_through_a_mapping (void)
{
  g_autofree char *path = dup_path ("file");

  write_file ("one");
  int fd = open (path, O_RDWR);
  char *data = mmap (NULL, 3, PROT_WRITE, MAP_SHARED, fd, 0);
  close (fd);
  memcpy (data, "two", 3);
  assert_hash ("two", LATER_US);
  memcpy (data, "six", 3);
  assert_hash ("six", LATER_US);
  munmap (data, 3);
}

static void
test_survives_damage (void)
{
  g_autofree char *cache = dup_path ("hashes");
  g_autofree char *data = NULL;
  gsize size_bytes;

  write_file ("one");
  assert_hash ("one", LATER_US);
  g_assert_true (g_file_get_contents (cache, &data, &size_bytes, NULL));
  for (gsize i = 0; i < size_bytes; i++)
    {
      data[i] ^= 1;
      g_assert_true (g_file_set_contents_full (cache, data, (gssize)size_bytes,
                                               G_FILE_SET_CONTENTS_NONE, 0600, NULL));
      g_assert_cmpuint (assert_hash ("one", LATER_US), ==, 3);
      data[i] ^= 1;
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/hash-cache/reads-a-file-once", test_reads_a_file_once);
  isolated_dirs_add_test ("/hash-cache/distrusts-a-recent-change", test_distrusts_a_recent_change);
  isolated_dirs_add_test ("/hash-cache/notices-an-edit-with-the-same-size-and-mtime",
                          test_notices_an_edit_with_the_same_size_and_mtime);
  isolated_dirs_add_test ("/hash-cache/notices-an-edit-during-the-search",
                          test_notices_an_edit_during_the_search);
  isolated_dirs_add_test ("/hash-cache/survives-damage", test_survives_damage);
  isolated_dirs_add_test ("/hash-cache/notices-a-write-through-a-mapping",
                          test_notices_a_write_through_a_mapping);
  return g_test_run ();
}
