#include "common/inf-fd.h"
#include "discovery/files/inf-pack-codec.h"

#include <sys/mman.h>

#define MAX_READS 1000

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  int fd = memfd_create ("pack", MFD_CLOEXEC);
  g_autoptr (InfPackReader) reader = inf_pack_reader_new (fd, NULL);
  g_autoptr (GError) error = NULL;
  guint8 content[MAX_READS];

  g_assert_true (inf_fd_pwrite_all (fd, data, size, 0));
  for (gsize n = 0; n < MAX_READS && !error; n++)
    {
      gboolean is_read = inf_pack_reader_read (reader, content, n, &error);
      g_assert_true (is_read == (error == NULL));
    }
  return 0;
}
