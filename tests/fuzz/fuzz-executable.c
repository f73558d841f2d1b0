#include "grid/software/inf-executable.h"

#include <sys/mman.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  int fd = memfd_create ("executable", MFD_CLOEXEC);

  g_assert_true (write (fd, data, size_bytes) == (gssize)size_bytes);
  g_autoptr (InfExecutable) executable = inf_executable_read (fd);
  for (guint i = 0; executable && i < executable->needed->len; i++)
    g_assert_nonnull (executable->needed->pdata[i]);
  close (fd);
  return 0;
}
