#include "grid/mpi/inf-launcher-stub.h"

#include "common/inf-batch-script.h"
#include "grid/mpi/inf-launcher-marker.h"

#include <stdlib.h>

/* A rank can't start ranks with mpirun. Most scripts ignore that failure and exit with 0, so a
 * stub takes the launchers' place and records the call. */

/**
 * inf_launcher_stub_install:
 * @config: a host's sandbox, not the launcher's
 * @open_mpi_version: what the stub prints for --version
 */
void
inf_launcher_stub_install (InfSandboxConfig *config, const char *open_mpi_version)
{
  g_autoptr (GHashTable) paths = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autofree char *stub = g_strdup_printf (
      "#!/bin/sh\n"
      "case $1 in\n"
      "  --version | -version | -V) echo \"${0##*/} (Open MPI) %s\"; exit ;;\n"
      "  --help | -h) ;;\n"
      "  *) : >" INF_LAUNCHER_MARKER_PATH " ;;\n"
      "esac\n"
      "echo \"${0##*/} cannot run inside a job; pass the program itself to infinity run\" >&2\n"
      "exit %d\n",
      open_mpi_version, INF_LAUNCHER_EXIT_STATUS);

  for (const char *const *name = inf_mpi_launchers; *name; name++)
    {
      g_autofree char *usual = g_build_filename ("/usr/bin", *name, NULL);
      g_autofree char *real = realpath (usual, NULL);
      /* Covering the real file also catches calls by absolute path and by other links. */
      char *path = real && g_str_has_prefix (real, "/usr/")
                       ? g_steal_pointer (&real)
                       : g_build_filename (INF_SANDBOX_BIN_DIR, *name, NULL);

      if (g_hash_table_add (paths, path))
        inf_sandbox_config_add_file (config, path, stub);
    }
}
