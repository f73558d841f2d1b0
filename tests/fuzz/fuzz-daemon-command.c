#include "grid/chat/inf-daemon-command.h"

#include "common/inf-error.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
read_by (const char *version, const char *line)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) argv = inf_daemon_command_read (inf_open_mpi_find (version), line, &error);

  if (!argv)
    {
      g_assert_true (error->domain == INF_ERROR);
      return;
    }
  for (char **word = argv; *word; word++)
    {
      g_assert_null (strpbrk (*word, "\"`$\\ \n"));
      g_assert_true (**word != '/');
    }
}

/* A command line from one Open MPI series may reach a host that runs another. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autofree char *line = g_strndup ((const char *)data, size_bytes);

  read_by ("4.1.4", line);
  read_by ("5.0.7", line);
  return 0;
}
