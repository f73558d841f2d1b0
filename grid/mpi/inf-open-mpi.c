#include "grid/mpi/inf-open-mpi-private.h"

#include "common/inf-error.h"

#include <glib/gi18n.h>
#include <string.h>

#define WHY N_ ("runs MPI jobs that are submitted here, jobs with --no-software, and chat")

static const InfOpenMpi *const all[] = { &inf_open_mpi_4, &inf_open_mpi_5 };

/**
 * inf_open_mpi_find:
 * @version: (nullable): "4.1.4" for example, from anyone
 *
 * Returns: (transfer none) (nullable): what is known about its series
 */
const InfOpenMpi *
inf_open_mpi_find (const char *version)
{
  for (guint i = 0; version && i < G_N_ELEMENTS (all); i++)
    if (g_str_has_prefix (version, all[i]->major) && version[strlen (all[i]->major)] == '.')
      return all[i];
  return NULL;
}

/**
 * inf_open_mpi_configure:
 * @mpi: the series that the sandbox's programs are of
 * @config: a participant's sandbox
 * @log: (nullable): a FIFO of this machine, absolute, for a copy of what the job's programs print
 */
void
inf_open_mpi_configure (const InfOpenMpi *mpi, InfSandboxConfig *config, const char *log)
{
  if (log)
    inf_sandbox_config_set_log (config, log);
  /* hwloc's plugins look for PCI devices, GPUs and X servers. A job sees none, and every daemon and
   * rank would load their libraries. */
  inf_sandbox_config_set_env (config, "HWLOC_PLUGINS_PATH", "/nonexistent");
  /* PMIx would write what ranks must know of their job into megabytes of shared memory; this keeps
   * it in each process, which is no slower with 32 ranks on a host either. */
  inf_sandbox_config_set_env (config, "PMIX_MCA_gds", "hash");
  mpi->configure (config, log != NULL);
}

/* Returns: (transfer full) (nullable): "4.1.4" of what `mpiexec --version` printed */
static char *
parse_version (const char *output)
{
  /* Debian's mpiexec 4.1 calls itself by the name of Open MPI's run-time. */
  static const char *const names[] = { "(Open MPI) ", "(OpenRTE) " };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      const char *start = strstr (output, names[i]);
      gsize length = start ? strspn (start + strlen (names[i]), "0123456789.") : 0;

      if (length > 0)
        return g_strndup (start + strlen (names[i]), length);
    }
  return NULL;
}

/* Returns: (transfer full) (nullable): the version of what can start jobs */
static char *
find_version (GError **error)
{
  g_autoptr (GSubprocess) process
      = g_subprocess_new (G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_SILENCE, error,
                          "mpiexec", "--version", NULL);
  g_autofree char *output = NULL;

  if (!process || !g_subprocess_communicate_utf8 (process, NULL, NULL, &output, NULL, error))
    return NULL;
  g_autofree char *version = parse_version (output);
  const InfOpenMpi *mpi = inf_open_mpi_find (version);
  g_autofree char *daemon = mpi ? g_find_program_in_path (mpi->daemon[0]) : NULL;
  if (daemon)
    return g_steal_pointer (&version);
  if (mpi)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "Open MPI %s is installed, but its %s was not found", version, mpi->daemon[0]);
  else if (version)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "Open MPI %s is not supported by this release of Infinity", version);
  else
    g_set_error_literal (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                         "the installed mpiexec is not from Open MPI");
  return NULL;
}

/**
 * inf_open_mpi_probe:
 * @report: gets what is found of Open MPI, as "open-mpi"
 *
 * Blocks for some hundredths of a second.
 */
void
inf_open_mpi_probe (InfSandboxReport *report)
{
  g_autoptr (GError) error = NULL;
  char *version = find_version (&error);
  g_autofree char *found = g_strdup_printf ("Open MPI %s", version ? version : "");

  inf_sandbox_report_add (report, "open-mpi", version != NULL, FALSE,
                          version ? found : error->message, WHY, "sudo apt install openmpi-bin");
  g_free (report->open_mpi_version);
  report->open_mpi_version = version ? version : g_strdup ("");
}
