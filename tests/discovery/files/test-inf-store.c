#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-pins.h"

#include <fcntl.h>
#include <glib/gstdio.h>
#include <linux/fs.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  char *file;
  InfStore *store;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  fixture->dir = g_dir_make_tmp ("infinity-store-XXXXXX", NULL);
  fixture->file = g_build_filename (fixture->dir, "input", NULL);
  g_assert_true (g_file_set_contents (fixture->file, "abc", 3, NULL));
  g_autofree char *objects = g_build_filename (fixture->dir, "objects", NULL);
  fixture->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
}

static guint
count_entries (const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  guint n = 0;

  while (g_dir_read_name (dir))
    n++;
  return n;
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_store_unref (fixture->store);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->file);
  g_free (fixture->dir);
}

static void
test_object_is_named_by_its_hash (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  InfObjectId id;
  guint64 size = 0;
  char content[8];

  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, &size, &error));
  g_autofree char *hex = inf_sha256_to_hex (id.bytes);
  g_assert_cmpstr (hex, ==, "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad");
  g_assert_cmpuint (size, ==, 3);
  g_assert_true (inf_store_has (fixture->store, &id));

  int fd = inf_store_open_object (fixture->store, &id, &size, &error);
  g_assert_cmpint (fd, >=, 0);
  g_assert_cmpint (read (fd, content, sizeof content), ==, 3);
  g_assert_cmpmem (content, 3, "abc", 3);
  close (fd);
}

static void
test_adding_twice_is_one_object (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  InfObjectId first, second;

  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &first, NULL, &error));
  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &second, NULL, &error));
  g_assert_cmpmem (&first, sizeof first, &second, sizeof second);
  inf_store_unpin (fixture->store, &first);
  g_assert_true (inf_store_has (fixture->store, &first));
  inf_store_unpin (fixture->store, &first);
  g_assert_false (inf_store_has (fixture->store, &first));
}

static gboolean fakes_clones;

/* Fakes reflinks, because few test machines use Btrfs or XFS. The clone's content differs from
 * the original, so the test can tell it from a copy. */
int
ioctl (int fd, unsigned long request, ...)
{
  va_list arguments;

  va_start (arguments, request);
  void *argument = va_arg (arguments, void *);
  va_end (arguments);
  if (request == FICLONE && fakes_clones)
    return pwrite (fd, "clone", 5, 0) == 5 ? 0 : -1;
  return (int)syscall (SYS_ioctl, fd, request, argument);
}

static void
test_a_clone_is_hashed_and_not_written (Fixture *fixture, gconstpointer data)
{
  InfObjectId id, expected;

  fakes_clones = TRUE;
  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, NULL));
  fakes_clones = FALSE;
  inf_sha256_of_data ("clone", 5, expected.bytes);
  g_assert_true (inf_object_id_equal (&id, &expected));
  g_assert_true (inf_store_check (fixture->store, &id, NULL, NULL));
}

static void
test_moves_out_only_unshared_object (Fixture *fixture, gconstpointer data)
{
  g_autofree char *path = g_build_filename (fixture->dir, "moved", NULL);
  InfObjectId id;

  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, NULL));
  inf_store_pin (fixture->store, &id);
  g_assert_false (inf_store_move_out (fixture->store, &id, path, 0));
  inf_store_unpin (fixture->store, &id);
  g_assert_false (inf_store_move_out (fixture->store, &id, fixture->file, 0));
  g_assert_true (inf_store_move_out (fixture->store, &id, path, 0));
  g_assert_false (inf_store_has (fixture->store, &id));
  inf_store_unpin (fixture->store, &id);
  g_assert_true (g_file_test (path, G_FILE_TEST_IS_REGULAR));
}

static void
test_pins_are_released_together (Fixture *fixture, gconstpointer data)
{
  InfStorePins *mine = inf_store_pins_new (fixture->store);
  InfStorePins *theirs = inf_store_pins_new (fixture->store);
  InfObjectId id;

  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, NULL));
  inf_store_pins_take (mine, &id);
  inf_store_pins_add (theirs, &id);
  inf_store_pins_free (mine);
  g_assert_true (inf_store_has (fixture->store, &id));
  inf_store_pins_free (theirs);
  while (inf_store_has (fixture->store, &id))
    g_thread_yield ();
}

static void
test_reports_add_errors (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  InfObjectId id = { { 7 } };
  guint64 size = 99;

  g_assert_false (inf_store_add_file (fixture->store, "/does/not/exist", NULL, &id, &size, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_clear_error (&error);
  g_assert_false (inf_store_add_file (fixture->store, fixture->dir, NULL, &id, &size, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (&error);
  g_assert_cmpint (inf_store_open_object (fixture->store, &id, &size, &error), ==, -1);
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  g_assert_cmpuint (size, ==, 99);
}

static void
test_a_cancelled_copy_leaves_nothing (Fixture *fixture, gconstpointer data)
{
  g_autofree char *tmp = g_build_filename (fixture->dir, "objects", "tmp", NULL);
  g_autofree char *saved = g_build_filename (fixture->dir, "saved", NULL);
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;
  guint64 done = 0, total = 0;
  InfObjectId id;

  inf_copy_cancel (copy);
  g_assert_false (inf_store_add_file (fixture->store, fixture->file, copy, &id, NULL, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  g_clear_error (&error);
  inf_copy_get_progress (copy, &done, &total);
  g_assert_cmpuint (done, ==, 3);
  g_assert_cmpuint (total, ==, 3);
  g_assert_cmpint (g_rmdir (tmp), ==, 0);
  g_assert_cmpint (g_mkdir (tmp, 0700), ==, 0);

  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, &error));
  g_assert_false (inf_store_save (fixture->store, &id, saved, copy, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  g_assert_cmpint (g_rmdir (tmp), ==, 0);
  /* No new file was left behind. */
  g_assert_cmpuint (count_entries (fixture->dir), ==, 2);
}

static void
test_start_removes_temporary_files (Fixture *fixture, gconstpointer data)
{
  g_autofree char *objects = g_build_filename (fixture->dir, "objects", NULL);
  g_autofree char *leftover = NULL;
  g_autoptr (GError) error = NULL;

  close (inf_store_create_temporary (fixture->store, &leftover, &error));
  g_assert_true (g_file_test (leftover, G_FILE_TEST_EXISTS));
  g_autoptr (InfStore) again = inf_store_new (objects, &error);
  g_assert_no_error (error);
  g_assert_false (g_file_test (leftover, G_FILE_TEST_EXISTS));
}

static void
restart (Fixture *fixture)
{
  g_autofree char *objects = g_build_filename (fixture->dir, "objects", NULL);
  g_autoptr (GError) error = NULL;

  inf_store_unref (fixture->store);
  fixture->store = inf_store_new (objects, &error);
  g_assert_no_error (error);
}

static InfObjectId
add (Fixture *fixture, const char *content)
{
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  g_unlink (fixture->file);
  g_assert_true (g_file_set_contents (fixture->file, content, -1, NULL));
  g_assert_true (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, &error));
  return id;
}

/* Simulates a power failure, after which the file exists but is truncated. */
static void
test_detects_corruption_on_first_use (Fixture *fixture, gconstpointer data)
{
  InfObjectId whole = add (fixture, "whole"), cut = add (fixture, "cut off");
  g_autofree char *path = inf_store_get_path (fixture->store, &cut);
  g_autoptr (GError) error = NULL;
  guint64 size_bytes;

  g_assert_cmpint (g_chmod (path, 0600), ==, 0);
  g_assert_cmpint (truncate (path, 3), ==, 0);
  restart (fixture);
  g_assert_cmpint (inf_store_open_object (fixture->store, &cut, &size_bytes, &error), ==, -1);
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_assert_false (inf_store_has (fixture->store, &cut));
  int fd = inf_store_open_object (fixture->store, &whole, &size_bytes, NULL);
  g_assert_cmpint (fd, >=, 0);
  g_assert_cmpuint (size_bytes, ==, 5);
  close (fd);
}

static void
test_sweep_removes_unpinned_objects (Fixture *fixture, gconstpointer data)
{
  InfObjectId kept = add (fixture, "kept"), left = add (fixture, "left by a job");
  g_autofree char *tmp = g_build_filename (fixture->dir, "objects", "tmp", NULL);

  restart (fixture);
  inf_store_pin (fixture->store, &kept);
  inf_store_sweep (fixture->store);
  g_assert_true (inf_store_has (fixture->store, &kept));
  g_assert_false (inf_store_has (fixture->store, &left));
  while (count_entries (tmp) > 0)
    g_thread_yield ();
}

static void
test_add_linked_uses_hard_link (Fixture *fixture, gconstpointer data)
{
  int fd = open (fixture->file, O_RDONLY | O_CLOEXEC);
  g_autoptr (GError) error = NULL;
  struct stat file, object;
  guint64 size_bytes;
  InfObjectId id;

  g_assert_true (inf_store_add_linked (fixture->store, fd, NULL, &id, &size_bytes, &error));
  g_assert_cmpuint (size_bytes, ==, 3);
  g_autofree char *path = inf_store_get_path (fixture->store, &id);
  g_assert_cmpint (fstat (fd, &file), ==, 0);
  g_assert_cmpint (stat (path, &object), ==, 0);
  g_assert_cmpuint (file.st_ino, ==, object.st_ino);
  close (fd);
}

static void
test_request_round_trip (void)
{
  const InfObject wanted[] = { { { { 1, 2, 3 } }, 10 }, { { { 4, 5, 6 } }, 20 } };
  g_autoptr (GBytes) bytes = inf_file_request_encode (wanted, 2);
  g_autoptr (GBytes) cut = g_bytes_new_from_bytes (bytes, 0, g_bytes_get_size (bytes) - 5);
  g_autoptr (GError) error = NULL;

  g_autoptr (GArray) back = inf_file_request_decode (bytes, &error);
  g_assert_cmpuint (back->len, ==, 2);
  for (guint i = 0; i < 2; i++)
    g_assert_true (inf_object_id_equal (&wanted[i].id, &g_array_index (back, InfObjectId, i)));
  g_assert_null (inf_file_request_decode (cut, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

/* Replaces statvfs() to simulate a 1 GiB disk. */
static gboolean disk_is_full;

int
statvfs (const char *path, struct statvfs *info)
{
  memset (info, 0, sizeof *info);
  info->f_frsize = 4096;
  info->f_blocks = 1 << 18;
  info->f_bavail = disk_is_full ? 0 : 1 << 18;
  return 0;
}

static gboolean
can_share_blocks (Fixture *fixture)
{
  int from = open (fixture->file, O_RDONLY), to = open (fixture->dir, O_TMPFILE | O_WRONLY, 0600);
  gboolean can = ioctl (to, FICLONE, from) == 0;

  close (from);
  close (to);
  return can;
}

/* A file that needs no new space, such as a job's output on its host, is accepted on a full
 * disk. */
static void
test_nothing_fits_on_a_full_disk (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  disk_is_full = TRUE;
  g_assert_true (inf_store_has_space (fixture->store, 4096, 0, &error));
  g_assert_false (inf_store_has_space (fixture->store, 4096, 4096, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_clear_error (&error);
  /* A copy does not fit either, unless the file system supports reflinks. */
  if (inf_store_add_file (fixture->store, fixture->file, NULL, &id, NULL, &error))
    g_assert_true (can_share_blocks (fixture));
  else
    g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  disk_is_full = FALSE;
  g_assert_false (inf_store_has_space (fixture->store, (guint64)2 << 30, 0, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/store/object-is-named-by-its-hash", Fixture, NULL, set_up,
              test_object_is_named_by_its_hash, tear_down);
  g_test_add ("/store/adding-twice-is-one-object", Fixture, NULL, set_up,
              test_adding_twice_is_one_object, tear_down);
  g_test_add ("/store/pins-are-released-together", Fixture, NULL, set_up,
              test_pins_are_released_together, tear_down);
  g_test_add ("/store/reports-add-errors", Fixture, NULL, set_up, test_reports_add_errors,
              tear_down);
  g_test_add ("/store/a-cancelled-copy-leaves-nothing", Fixture, NULL, set_up,
              test_a_cancelled_copy_leaves_nothing, tear_down);
  g_test_add ("/store/start-removes-temporary-files", Fixture, NULL, set_up,
              test_start_removes_temporary_files, tear_down);
  g_test_add ("/store/detects-corruption-on-first-use", Fixture, NULL, set_up,
              test_detects_corruption_on_first_use, tear_down);
  g_test_add ("/store/sweep-removes-unpinned-objects", Fixture, NULL, set_up,
              test_sweep_removes_unpinned_objects, tear_down);
  g_test_add ("/store/nothing-fits-on-a-full-disk", Fixture, NULL, set_up,
              test_nothing_fits_on_a_full_disk, tear_down);
  g_test_add ("/store/add-linked-uses-hard-link", Fixture, NULL, set_up,
              test_add_linked_uses_hard_link, tear_down);
  g_test_add ("/store/moves-out-only-unshared-object", Fixture, NULL, set_up,
              test_moves_out_only_unshared_object, tear_down);
  g_test_add ("/store/a-clone-is-hashed-and-not-written", Fixture, NULL, set_up,
              test_a_clone_is_hashed_and_not_written, tear_down);
  g_test_add_func ("/store/request-round-trip", test_request_round_trip);
  return g_test_run ();
}
