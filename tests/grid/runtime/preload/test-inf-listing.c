/* Lists folders with infinity-opens.so preloaded. */

/* With this macro, only the functions that end in 64 would be tested. */
#undef _FILE_OFFSET_BITS
#undef _TIME_BITS

#include "common/inf-tree.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#pragma GCC diagnostic ignored "-Wdeprecated-declarations"

#define SORTED "- . .. 10 9 B Z _ a é "
#define N_SORTED 10
/* GNU find sorts a folder by inode number if it has more than 10,000 entries. */
#define N_MANY 10100
#define N_THREADS 4

static void
run (const char *command)
{
  const char *argv[] = { "/bin/sh", "-ec", command, NULL };
  int status;

  g_assert_true (
      g_spawn_sync (NULL, (char **)argv, NULL, 0, NULL, NULL, NULL, NULL, &status, NULL));
  g_assert_cmpint (status, ==, 0);
}

static void
assert_rest (DIR *stream, const char *expected)
{
  g_autoptr (GString) names = g_string_new (NULL);

  for (;;)
    {
      errno = EDOM;
      const struct dirent *entry = readdir (stream);
      g_assert_cmpint (errno, ==, EDOM);
      if (!entry)
        break;
      g_string_append_printf (names, "%s ", entry->d_name);
    }
  g_assert_cmpstr (names->str, ==, expected);
}

static void
test_all_calls_share_one_order (void)
{
  DIR *stream = opendir ("few");
  struct dirent buffer, *entry;
  struct dirent64 buffer64, *entry64;

  g_assert_cmpstr (readdir64 (stream)->d_name, ==, "-");
  g_assert_cmpint (readdir_r (stream, &buffer, &entry), ==, 0);
  g_assert_cmpstr (entry->d_name, ==, ".");
  g_assert_cmpint (readdir64_r (stream, &buffer64, &entry64), ==, 0);
  g_assert_cmpstr (entry64->d_name, ==, "..");
  assert_rest (stream, "10 9 B Z _ a é ");
  g_assert_cmpint (readdir_r (stream, &buffer, &entry), ==, 0);
  g_assert_null (entry);
  closedir (stream);
}

static void
test_positions_survive_deletion (void)
{
  run ("mkdir changed; cd changed; touch c a d b");
  DIR *stream = opendir ("changed");
  readdir (stream);
  readdir (stream);
  long offset = readdir (stream)->d_off;
  long position = telldir (stream);
  g_assert_cmpint (position, ==, offset);
  run ("rm changed/a; touch changed/0");
  assert_rest (stream, "b c d ");
  assert_rest (stream, "");
  seekdir (stream, position);
  assert_rest (stream, "b c d ");
  rewinddir (stream);
  assert_rest (stream, ". .. 0 b c d ");
  run ("rm changed/c");
  lseek (dirfd (stream), 0, SEEK_SET);
  assert_rest (stream, ". .. 0 b d ");
  closedir (stream);
}

static void
test_streams_are_independent (void)
{
  int fd = open ("few", O_RDONLY);
  DIR *streams[600];

  for (guint round = 0; round < 2; round++)
    {
      for (guint i = 0; i < G_N_ELEMENTS (streams); i++)
        {
          streams[i] = fdopendir (openat (fd, ".", O_RDONLY));
          seekdir (streams[i], i % 2 ? N_SORTED - 1 : 0);
        }
      for (guint i = 0; i < G_N_ELEMENTS (streams); i++)
        {
          assert_rest (streams[i], i % 2 ? "é " : SORTED);
          closedir (streams[i]);
        }
    }
  close (fd);
}

static void
test_child_continues_a_listing (void)
{
  DIR *stream = opendir ("few");
  int status;

  readdir (stream);
  pid_t pid = fork ();
  assert_rest (stream, SORTED + strlen ("- "));
  if (pid == 0)
    _exit (0);
  waitpid (pid, &status, 0);
  g_assert_cmpint (status, ==, 0);
  closedir (stream);
}

static void
test_read_error_is_reported (void)
{
  DIR *stream = opendir ("few");
  int file = open ("few/a", O_RDONLY);

  dup2 (file, dirfd (stream));
  g_assert_null (readdir (stream));
  g_assert_cmpint (errno, ==, ENOTDIR);
  closedir (stream);
  close (file);
}

static int
is_visible (const struct dirent *entry)
{
  return entry->d_name[0] != '.';
}

static int
compare_lengths (const struct dirent **a, const struct dirent **b)
{
  return (int)strlen ((*a)->d_name) - (int)strlen ((*b)->d_name);
}

static void
assert_scanned (struct dirent **entries, int n_entries, const char *expected)
{
  g_autoptr (GString) names = g_string_new (NULL);

  for (int i = 0; i < n_entries; i++)
    {
      g_string_append_printf (names, "%s ", entries[i]->d_name);
      free (entries[i]);
    }
  free (entries);
  g_assert_cmpstr (names->str, ==, expected);
}

static void
test_scandir_breaks_ties_by_name (void)
{
  struct dirent **entries;
  struct dirent64 **entries64;

  int n_entries = scandir ("few", &entries, is_visible, compare_lengths);
  assert_scanned (entries, n_entries, "- 9 B Z _ a 10 é ");
  n_entries = scandirat64 (AT_FDCWD, "few", &entries64, NULL, NULL);
  assert_scanned ((struct dirent **)entries64, n_entries, SORTED);
  g_assert_cmpint (scandir ("missing", &entries, NULL, NULL), ==, -1);
  g_assert_cmpint (errno, ==, ENOENT);
}

static gpointer
count_entries (gpointer stream)
{
  struct dirent buffer, *entry;

  for (guint n_entries = 0;; n_entries++)
    {
      DIR *own = opendir ("few");

      assert_rest (own, SORTED);
      closedir (own);
      g_assert_cmpint (readdir_r (stream, &buffer, &entry), ==, 0);
      if (!entry)
        return GUINT_TO_POINTER (n_entries);
    }
}

static void
test_large_folder (void)
{
  GThread *threads[N_THREADS];
  guint n_entries = 0;

  run ("mkdir many; cd many; seq " G_STRINGIFY (N_MANY) " | xargs touch");
  DIR *stream = opendir ("many");
  for (guint i = 0; i < N_THREADS; i++)
    threads[i] = g_thread_new (NULL, count_entries, stream);
  for (guint i = 0; i < N_THREADS; i++)
    n_entries += GPOINTER_TO_UINT (g_thread_join (threads[i]));
  closedir (stream);
  g_assert_cmpuint (n_entries, ==, N_MANY + 2);

  run ("export LC_ALL=C; find many | sort -c; grep -rL x many | sort -c; "
       "du -a many | cut -f2 | grep / | sort -c");
  run ("find many -name '*1' -delete; test ! -e many/9991; rm -r many");
}

/* LD_PRELOAD cannot hold a path with a space. */
static void
restart_with_library (char **argv)
{
  int fd = open (argv[1], O_RDONLY);
  g_autofree char *path = g_strdup_printf ("/proc/%d/fd/%d", getpid (), fd);

  g_setenv ("LD_PRELOAD", path, TRUE);
  g_setenv ("LISTING_IS_PRELOADED", "1", TRUE);
  execv ("/proc/self/exe", argv);
  g_assert_not_reached ();
}

int
main (int argc, char **argv)
{
  if (!g_getenv ("LISTING_IS_PRELOADED"))
    restart_with_library (argv);
  g_test_init (&argc, &argv, NULL);
  g_autofree char *dir = g_dir_make_tmp ("infinity-listing-XXXXXX", NULL);
  g_assert_no_errno (chdir (dir));
  run ("mkdir few; cd few; touch Z a 9 é ./- B 10 _");

  g_test_add_func ("/listing/all-calls-share-one-order", test_all_calls_share_one_order);
  g_test_add_func ("/listing/positions-survive-deletion", test_positions_survive_deletion);
  g_test_add_func ("/listing/streams-are-independent", test_streams_are_independent);
  g_test_add_func ("/listing/child-continues-a-listing", test_child_continues_a_listing);
  g_test_add_func ("/listing/read-error-is-reported", test_read_error_is_reported);
  g_test_add_func ("/listing/scandir-breaks-ties-by-name", test_scandir_breaks_ties_by_name);
  g_test_add_func ("/listing/large-folder", test_large_folder);
  int status = g_test_run ();
  g_assert_true (inf_tree_remove (dir, NULL));
  return status;
}
