#include "grid/software/inf-confined.h"

#include "common/inf-error.h"
#include "tests/isolated-dirs.h"

#include <gio/gunixsocketaddress.h>
#include <glib/gstdio.h>

static const char *const environment[] = { "PATH=/usr/bin:/bin", "WORD=a b", NULL };

static GBytes *
run (const char *script, guint timeout_ms, GError **error)
{
  g_assert_no_errno (g_mkdir_with_parents (g_get_home_dir (), 0700));
  return inf_confined_run ((const char *[]){ "sh", "-ec", script, NULL }, environment,
                           g_get_home_dir (), timeout_ms, error);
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

static void
test_limits (void)
{
  assert_fails ("sleep 1000", 100, INF_ERROR_TIMED_OUT, "");
  assert_fails ("yes", 60000, INF_ERROR_TOO_LARGE, "");
  assert_fails ("seq 10000 >&2; false", 60000, INF_ERROR_FAILED, "9999 10000");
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
  isolated_dirs_add_test ("/confined/limits", test_limits);
  isolated_dirs_add_test ("/confined/never-runs-unconfined", test_never_runs_unconfined);
  return g_test_run ();
}
