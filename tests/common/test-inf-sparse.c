#include "common/inf-sparse.h"

#include "common/inf-error.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define SIZE_BYTES (8 * 1024 * 1024)

static int
make_file (void)
{
  g_autofree char *path = NULL;
  int fd = g_file_open_tmp ("infinity-sparse-XXXXXX", &path, NULL);

  g_assert_cmpint (fd, >=, 0);
  g_unlink (path);
  return fd;
}

/* Data, a hole, data, and a hole at the end. */
static int
make_sparse_file (void)
{
  int fd = make_file ();

  g_assert_cmpint (pwrite (fd, "begin", 5, 0), ==, 5);
  g_assert_cmpint (pwrite (fd, "middle", 6, SIZE_BYTES / 2), ==, 6);
  g_assert_cmpint (ftruncate (fd, SIZE_BYTES), ==, 0);
  return fd;
}

static void
assert_same (int fd, int copy)
{
  g_autofree char *expected = g_malloc (SIZE_BYTES), *found = g_malloc (SIZE_BYTES);
  struct stat info;

  g_assert_cmpint (pread (fd, expected, SIZE_BYTES, 0), ==, SIZE_BYTES);
  g_assert_cmpint (pread (copy, found, SIZE_BYTES, 0), ==, SIZE_BYTES);
  g_assert_true (memcmp (expected, found, SIZE_BYTES) == 0);
  g_assert_cmpint (fstat (copy, &info), ==, 0);
  g_assert_cmpint (info.st_size, ==, SIZE_BYTES);
  g_assert_cmpint (info.st_blocks * 512, <, 1024 * 1024);
}

static void
test_copies_have_the_same_holes (void)
{
  int fd = make_sparse_file (), hashed = make_file (), unseen = make_file ();
  guint8 sha256[INF_SHA256_SIZE_BYTES], expected[INF_SHA256_SIZE_BYTES];
  g_autofree char *content = g_malloc (SIZE_BYTES);
  g_autoptr (GError) error = NULL;
  guint64 size_bytes;

  g_assert_true (inf_sparse_copy (fd, hashed, G_MAXUINT64, NULL, sha256, &size_bytes, &error));
  g_assert_true (inf_sparse_copy (fd, unseen, G_MAXUINT64, NULL, NULL, NULL, &error));
  g_assert_cmpuint (size_bytes, ==, SIZE_BYTES);
  assert_same (fd, hashed);
  assert_same (fd, unseen);
  g_assert_cmpint (pread (fd, content, SIZE_BYTES, 0), ==, SIZE_BYTES);
  inf_sha256_of_data (content, SIZE_BYTES, expected);
  g_assert_cmpmem (sha256, sizeof sha256, expected, sizeof expected);
  close (fd);
  close (hashed);
  close (unseen);
}

/* Copying stops early if the file is longer than expected. */
static void
test_stops_after_max_bytes (void)
{
  int fd = make_sparse_file ();
  g_autoptr (GError) error = NULL;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;

  g_assert_true (inf_sparse_copy (fd, -1, 10, NULL, sha256, &size_bytes, &error));
  g_assert_cmpuint (size_bytes, >, 10);
  g_assert_cmpuint (size_bytes, <, SIZE_BYTES);
  close (fd);
}

static void
test_a_cancelled_copy_ends (void)
{
  int fd = make_sparse_file ();
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  inf_copy_cancel (copy);
  g_assert_false (inf_sparse_copy (fd, -1, G_MAXUINT64, copy, sha256, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  close (fd);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/sparse/copies-have-the-same-holes", test_copies_have_the_same_holes);
  g_test_add_func ("/sparse/stops-after-max-bytes", test_stops_after_max_bytes);
  g_test_add_func ("/sparse/a-cancelled-copy-ends", test_a_cancelled_copy_ends);
  return g_test_run ();
}
