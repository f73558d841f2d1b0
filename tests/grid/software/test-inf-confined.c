#include "grid/software/inf-confined.h"

#include "common/inf-error.h"
#include "tests/isolated-dirs.h"

#include <gio/gunixsocketaddress.h>
#include <glib/gstdio.h>

static const char *const environment[] = { "PATH=/usr/bin:/bin", "WORD=a b", NULL };

static GBytes *
run (const char *script, guint timeout_ms, GError **error)
{
  g_autoptr (InfConfinedRoot) root = inf_confined_root_new ();

  g_assert_no_errno (g_mkdir_with_parents (g_get_home_dir (), 0700));
  inf_confined_root_mount (root, g_get_home_dir ());
  return inf_confined_run (root, (const char *[]){ "sh", "-ec", script, NULL }, environment,
                           g_get_home_dir (), timeout_ms, NULL, error);
}

static void
assert_fails (const char *script, guint timeout_ms, InfError code, const char *message_end)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (run (script, timeout_ms, &error));
  g_assert_error (error, INF_ERROR, (int)code);
  if (!g_str_has_suffix (error->message, message_end))
    g_error ("unexpected message: %s", error->message);
}

static void
test_only_reads (void)
{
  g_autofree char *file = g_build_filename (g_get_home_dir (), "file", NULL);
  g_autoptr (GSocketAddress) address = g_unix_socket_address_new ("socket");
  g_autoptr (GSocketListener) listener = g_socket_listener_new ();
  g_autoptr (GError) error = NULL;

  assert_fails ("echo >file", 60000, INF_ERROR_FAILED, "Read-only file system");
  g_assert_true (g_file_set_contents (file, "text", -1, NULL));
  g_autoptr (GBytes) output
      = run ("cat file >$TMPDIR/x; echo $(cat $TMPDIR/x) $WORD $HOME; sleep 1000 &", 60000, &error);
  g_assert_no_error (error);
  g_assert_cmpstr (g_bytes_get_data (output, NULL), ==, "text a b\n");

  g_assert_no_errno (g_chdir (g_get_home_dir ()));
  g_assert_true (g_socket_listener_add_address (listener, address, G_SOCKET_TYPE_STREAM,
                                                G_SOCKET_PROTOCOL_DEFAULT, NULL, NULL, NULL));
  assert_fails ("python3 -c 'import socket as s; s.socket(s.AF_UNIX).connect(\"socket\")'", 60000,
                INF_ERROR_FAILED, "Permission denied");
}

static const char *
in_home (const char *name)
{
  char *path = g_build_filename (g_get_home_dir (), name, NULL);

  g_test_queue_free (path);
  return path;
}

static void
test_sees_only_its_root (void)
{
  static const char *const files[]
      = { "outside", "sw/seen", "sw/hidden", "sw/replaced", "sw/dir/hidden", "sw/dir/seen" };
  static const char script[] = "find . -type f -exec grep -H . {} + | sort; cat link/seen; ls /etc;"
                               "! grep -s DAEMONS /proc/*/environ; ! touch sw/dir/new";
  g_autoptr (InfConfinedRoot) root = inf_confined_root_new ();
  g_autoptr (GError) error = NULL;

  g_setenv ("DAEMONS_SECRET", "1", TRUE);
  g_assert_no_errno (g_mkdir_with_parents (in_home ("sw/dir"), 0700));
  for (guint i = 0; i < G_N_ELEMENTS (files); i++)
    g_assert_true (g_file_set_contents (in_home (files[i]), "real\n", -1, NULL));
  inf_confined_root_hide (root, in_home ("sw/hidden"), FALSE);
  inf_confined_root_hide (root, in_home ("sw/dir"), TRUE);
  g_assert_true (inf_confined_root_mount (root, in_home ("sw")));
  g_assert_false (inf_confined_root_mount (root, in_home ("sw/seen")));
  g_assert_true (inf_confined_root_mount (root, in_home ("sw/dir/seen")));
  inf_confined_root_add_file (root, in_home ("sw/replaced"), "copy");
  inf_confined_root_add_file (root, in_home ("outside"), "copy");
  inf_confined_root_add_link (root, in_home ("link"), "sw");

  g_autoptr (GBytes) output
      = inf_confined_run (root, (const char *[]){ "sh", "-c", script, NULL }, environment,
                          g_get_home_dir (), 60000, NULL, &error);
  g_assert_no_error (error);
  g_assert_cmpstr (g_bytes_get_data (output, NULL), ==,
                   "./outside:copy\n./sw/dir/seen:real\n./sw/replaced:copy\n./sw/seen:real\n"
                   "real\nalternatives\nld.so.cache\n");
}

static void
test_sees_only_programs_in_usr (void)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) output
      = run ("ls /usr | grep -Ev '^(s?bin|lib(32|64)?)$' || true", 60000, &error);

  g_assert_no_error (error);
  g_assert_cmpstr (g_bytes_get_data (output, NULL), ==, "");
}

static void
test_limits (void)
{
  assert_fails ("sleep 1000", 100, INF_ERROR_TIMED_OUT, "");
  assert_fails ("yes", 60000, INF_ERROR_TOO_LARGE, "");
  assert_fails ("seq 10000 >&2; false", 60000, INF_ERROR_FAILED, "9999 10000");
}

static void
test_cancel (void)
{
  g_autoptr (InfConfinedRoot) root = inf_confined_root_new ();
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;

  inf_copy_cancel (copy);
  g_assert_null (inf_confined_run (root, (const char *[]){ "sleep", "1000", NULL }, environment,
                                   "/", 60000, copy, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
}

static void
test_never_runs_unconfined (void)
{
  g_autofree char *search_path = g_strdup (g_getenv ("PATH"));

  g_setenv ("PATH", "/nonexistent", TRUE);
  assert_fails ("true", 60000, INF_ERROR_UNSUPPORTED, "");
  g_setenv ("PATH", search_path, TRUE);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/confined/only-reads", test_only_reads);
  isolated_dirs_add_test ("/confined/sees-only-its-root", test_sees_only_its_root);
  isolated_dirs_add_test ("/confined/sees-only-programs-in-usr", test_sees_only_programs_in_usr);
  isolated_dirs_add_test ("/confined/limits", test_limits);
  isolated_dirs_add_test ("/confined/cancel", test_cancel);
  isolated_dirs_add_test ("/confined/never-runs-unconfined", test_never_runs_unconfined);
  return g_test_run ();
}
