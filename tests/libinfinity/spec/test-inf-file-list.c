#include "common/inf-error.h"
#include "libinfinity/spec/inf-file-list.h"

#include <string.h>

/* Encodes and decodes a list, as if a peer had sent it. */

static InfTreeEntry *
add_file (InfFileList *list, const char *path)
{
  InfTreeEntry *file = inf_file_list_add (list, path, INF_ENTRY_FILE);

  memset (file->object.id.bytes, 1, sizeof file->object.id.bytes);
  file->object.size_bytes = 3;
  file->mode = 0640;
  return file;
}

static void
add_link (InfFileList *list, const char *path, const char *target)
{
  inf_file_list_add (list, path, INF_ENTRY_LINK)->target = g_strdup (target);
}

static InfFileList *
send_list (InfFileList *list, GError **error)
{
  g_autoptr (GBytes) bytes = inf_file_list_encode (list);

  return inf_file_list_decode (bytes, error);
}

static void
assert_refused (InfFileList *list)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfFileList) got = send_list (list, &error);

  g_assert_null (got);
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_round_trip_is_sorted (void)
{
  g_autoptr (InfFileList) list = inf_file_list_new ();
  g_autoptr (GError) error = NULL;

  add_file (list, "system/controlDict");
  add_link (list, "latest", "system/.hidden");
  inf_file_list_add (list, "0", INF_ENTRY_DIRECTORY);
  inf_file_list_add_missing (list, "a\nb", INF_MISSING_SPECIAL);
  g_autoptr (InfFileList) got = send_list (list, &error);
  g_assert_no_error (error);
  g_assert_cmpuint (got->files->len, ==, 3);
  g_assert_cmpint (((InfTreeEntry *)got->files->pdata[0])->kind, ==, INF_ENTRY_DIRECTORY);
  g_assert_cmpstr (((InfTreeEntry *)got->files->pdata[1])->target, ==, "system/.hidden");
  const InfTreeEntry *file = got->files->pdata[2];
  g_assert_cmpstr (file->path, ==, "system/controlDict");
  g_assert_cmpuint (file->mode, ==, 0640);
  g_assert_cmpuint (file->object.size_bytes, ==, 3);
  g_assert_cmpuint (got->n_missing, ==, 1);
  g_assert_cmpstr (((InfMissingFile *)got->missing->pdata[0])->path, ==, "a b");
}

static void
test_names_that_leave_the_folder_are_refused (void)
{
  static const char *const paths[] = { "../x", "/x", "a/../x", "a//x", ".", "a\nx", "" };

  for (guint i = 0; i < G_N_ELEMENTS (paths); i++)
    {
      g_autoptr (InfFileList) list = inf_file_list_new ();
      g_autoptr (InfFileList) removal = inf_file_list_new ();

      add_file (list, paths[i]);
      assert_refused (list);
      g_ptr_array_add (removal->removed, g_strdup (paths[i]));
      assert_refused (removal);
    }
}

static void
test_conflicting_paths_are_rejected (void)
{
  g_autoptr (InfFileList) twice = inf_file_list_new ();
  g_autoptr (InfFileList) below_a_link = inf_file_list_new ();

  add_file (twice, "a");
  add_file (twice, "a");
  assert_refused (twice);
  add_link (below_a_link, "a", "b");
  add_file (below_a_link, "a.txt");
  add_file (below_a_link, "a/b/c");
  assert_refused (below_a_link);
}

static void
test_links_stay_in_their_folder (void)
{
  static const struct
  {
    const char *path;
    const char *target;
    const char *resolved; /* NULL if the link is rejected */
  } cases[] = {
    { "link", "a/b", "a/b" },
    { "link", "./a//b/", "a/b" },
    { "d/link", "../a", "../a" },
    { "d/link", "..", ".." },
    { "link", "/job/a", "a" },
    { "d/e/link", "/job/a", "../../a" },
    { "d/link", "/job", ".." },
    { "link", "/job", "." },
    { "link", "/home/a", "outside-workdir/home/a" },
    { "link", "../a", "outside-workdir/a" },
    { "d/link", "../../jobs/a", "../outside-workdir/jobs/a" },
    { "link", "outside-workdir/a", "outside-workdir/job/outside-workdir/a" },
    { "link", "../../a", NULL },
    { "link", "a/../../b", NULL },
    { "link", "/job/a/../b", NULL },
    /* b may itself be a link */
    { "d/link", "../b/../c", NULL },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *place = g_strconcat ("/job/", cases[i].path, NULL);
      g_autofree char *resolved = inf_link_target_to_list ("/job", place, cases[i].target);
      g_autoptr (InfFileList) list = inf_file_list_new ();
      g_assert_cmpstr (resolved, ==, cases[i].resolved);
      add_link (list, cases[i].path, resolved ? resolved : "../../../x");
      g_autoptr (InfFileList) got = send_list (list, NULL);
      g_assert_cmpint (got != NULL, ==, resolved != NULL);
    }
}

static void
test_extreme_times_are_clamped (void)
{
  g_autoptr (InfFileList) list = inf_file_list_new ();

  add_file (list, "d/a")->mtime_unix_ns = G_MININT64;
  add_file (list, "d/b")->mtime_unix_ns = G_MAXINT64;
  inf_file_list_set_parent_time (list, "d", -1);
  g_autoptr (InfFileList) got = send_list (list, NULL);
  g_assert_cmpint (((InfTreeEntry *)got->files->pdata[0])->mtime_unix_ns, ==, 0);
  g_assert_cmpint (((InfTreeEntry *)got->files->pdata[1])->mtime_unix_ns, ==,
                   INF_FILE_TIME_MAX_UNIX_NS);
  g_assert_cmpint (*(gint64 *)g_hash_table_lookup (got->parent_times, "d"), ==, 0);
  g_assert_cmpint (inf_file_time_from_timespec (&(struct timespec){ G_MAXLONG, 1 }), ==,
                   INF_FILE_TIME_MAX_UNIX_NS);

  inf_file_list_set_parent_time (list, "../outside", 1);
  assert_refused (list);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/file-list/round-trip", test_round_trip_is_sorted);
  g_test_add_func ("/file-list/names", test_names_that_leave_the_folder_are_refused);
  g_test_add_func ("/file-list/conflicts", test_conflicting_paths_are_rejected);
  g_test_add_func ("/file-list/links", test_links_stay_in_their_folder);
  g_test_add_func ("/file-list/times", test_extreme_times_are_clamped);
  return g_test_run ();
}
