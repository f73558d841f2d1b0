#include "grid/runtime/mpi/inf-open-mpi.h"

#include <glib/gstdio.h>
#include <string.h>

/* A machine with no programs but these: an mpiexec that prints this for its version, a daemon. */
static void
assert_found (const char *printed, const char *daemon, const char *version, const char *found)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfSandboxSupport) report = inf_sandbox_support_new ();
  g_autofree char *path = g_strdup (g_getenv ("PATH"));
  g_autofree char *dir = g_dir_make_tmp ("infinity-open-mpi-XXXXXX", &error);
  g_autofree char *mpiexec = g_build_filename (dir, "mpiexec", NULL);
  g_autofree char *daemon_path = g_build_filename (dir, daemon, NULL);
  g_autofree char *script = g_strdup_printf ("#!/bin/sh\necho '%s'\n", printed);
  InfSandboxCapability *capability;

  g_assert_no_error (error);
  if (*printed)
    g_file_set_contents_full (mpiexec, script, -1, G_FILE_SET_CONTENTS_NONE, 0755, &error);
  g_assert_no_error (error);
  g_file_set_contents_full (daemon_path, "", 0, G_FILE_SET_CONTENTS_NONE, 0755, &error);
  g_assert_no_error (error);
  g_setenv ("PATH", dir, TRUE);
  inf_open_mpi_probe (report);
  g_setenv ("PATH", path, TRUE);
  g_unlink (mpiexec);
  g_unlink (daemon_path);
  g_assert_cmpint (g_rmdir (dir), ==, 0);

  capability = report->capabilities->pdata[0];
  g_assert_cmpstr (report->open_mpi_version, ==, version);
  g_assert_cmpint (capability->works, ==, *version != '\0');
  g_assert_nonnull (strstr (capability->found, found));
  g_assert_cmpstr (capability->remedy, ==, *version ? "" : "sudo apt install openmpi-bin");
}

static void
test_finds_what_is_installed (void)
{
  assert_found ("mpiexec (OpenRTE) 4.1.4\n\nReport bugs to …", "orted", "4.1.4", "Open MPI 4.1.4");
  assert_found ("mpirun (Open MPI) 4.1.6rc1", "orted", "4.1.6", "Open MPI 4.1.6");
  assert_found ("mpiexec (Open MPI) 5.0.7", "prted", "5.0.7", "Open MPI 5.0.7");
}

static void
test_says_what_is_missing (void)
{
  assert_found ("", "orted", "", "mpiexec");
  assert_found ("mpiexec (Open MPI) 5.0.7", "orted", "", "prted was not found");
  assert_found ("mpiexec (Open MPI) 50.0.7", "prted", "", "not supported");
  assert_found ("HYDRA build details:", "orted", "", "not from Open MPI");
}

static void
test_a_series_is_that_of_the_first_number (void)
{
  g_assert_true (inf_open_mpi_find ("4.0.3") == inf_open_mpi_find ("4.1.4"));
  g_assert_true (inf_open_mpi_find ("5.0.7") != inf_open_mpi_find ("4.1.4"));
  g_assert_null (inf_open_mpi_find ("3.1.2"));
  g_assert_null (inf_open_mpi_find ("4"));
  g_assert_null (inf_open_mpi_find (""));
  g_assert_null (inf_open_mpi_find (NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/open-mpi/finds-what-is-installed", test_finds_what_is_installed);
  g_test_add_func ("/open-mpi/says-what-is-missing", test_says_what_is_missing);
  g_test_add_func ("/open-mpi/a-series-is-that-of-the-first-number",
                   test_a_series_is_that_of_the_first_number);
  return g_test_run ();
}
