#include "common/inf-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

static void
test_data_arrives (void)
{
  int fd = memfd_create ("test", MFD_CLOEXEC);
  char text[16] = { 0 };

  g_assert_true (inf_fd_write_all (fd, "abcdef", 6));
  g_assert_true (inf_fd_pwrite_all (fd, "XY", 2, 1));
  g_assert_cmpint (pread (fd, text, sizeof text, 0), ==, 6);
  g_assert_cmpstr (text, ==, "aXYdef");
  close (fd);
}

static void
test_failure_sets_errno (void)
{
  int fd = open ("/dev/full", O_WRONLY | O_CLOEXEC);

  g_assert_true (!inf_fd_write_all (fd, "a", 1) && errno == ENOSPC);
  g_assert_true (!inf_fd_pwrite_all (fd, "a", 1, 0) && errno == ENOSPC);
  close (fd);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/fd/data-arrives", test_data_arrives);
  g_test_add_func ("/fd/failure-sets-errno", test_failure_sets_errno);
  return g_test_run ();
}
