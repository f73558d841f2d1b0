#include "grid/runtime/mpi/inf-open-mpi.h"

#include "common/inf-error.h"
#include "grid/runtime/mpi/inf-step-protocol.h"

#include <gio/gio.h>
#include <glib/gi18n.h>
#include <string.h>

/* Open MPI is configured through environment variables. They work for an installation at any
 * prefix, and override its configuration files and the user's ~/.openmpi. */

#define WHY                                                                                        \
  N_ ("this node can still host jobs, and needs it only for submitting MPI jobs, for "             \
      "the hosts' software "                                                                       \
      "and for chat")
#define JOB_NETWORK "10.77.0.0/16"

static const char *const common_parameters[] = {
  /* hwloc's plugins look for PCI devices, GPUs and X servers. A job sees none of those, but every
   * daemon and rank would load the plugins' libraries. */
  "HWLOC_PLUGINS_PATH=/nonexistent",
  /* PMIx's default store takes megabytes of shared memory, and is no faster with 32 ranks. */
  "PMIX_MCA_gds=hash",
  "OMPI_MCA_pml=ob1",
  "OMPI_MCA_btl_tcp_if_include=" JOB_NETWORK,
  "OMPI_MCA_btl_tcp_disable_family=6",
  "OMPI_MCA_btl_base_warn_component_unused=0",
  /* UCX crashes in the sandbox. Debian also excludes pt2pt, but no other component of Open MPI 4
   * provides windows over TCP. */
  "OMPI_MCA_osc=^ucx",
  /* A waiting rank may occupy the core that another rank or infinityd needs to deliver the message.
   * Without yielding, the message would be delayed until the end of a time slice. */
  "OMPI_MCA_mpi_yield_when_idle=1",
  /* After two ranks have connected to each other simultaneously, Open MPI may poll its sockets only
   * once per tick. The default tick is 10 ms. */
  "OMPI_MCA_mpi_event_tick_rate=5",
  NULL,
};

/* Open MPI 4.1 (Debian 12, Ubuntu 22.04 and 24.04), whose runtime is ORTE. */
const InfOpenMpi inf_open_mpi_4 = {
  .major = 4,
  .daemon = "orted",
  .parameters = (const char *const[]){
    "OMPI_MCA_btl=self,vader,tcp",
    /* infinity-tee chooses "cma" where it works. With "none", windows on one host would fall back
     * to pt2pt, which does not support MPI_THREAD_MULTIPLE. */
    "OMPI_MCA_btl_vader_single_copy_mechanism=emulated",
    "OMPI_MCA_oob_tcp_if_include=" JOB_NETWORK,
    "OMPI_MCA_oob_tcp_disable_ipv6_family=1",
    /* Detect a dead host even if gossip does not. */
    "OMPI_MCA_oob_tcp_keepalive_time=10",
    "OMPI_MCA_oob_tcp_keepalive_intvl=5",
    "OMPI_MCA_oob_tcp_keepalive_probes=2",
    "OMPI_MCA_plm=rsh",
    "OMPI_MCA_plm_rsh_no_tree_spawn=1",
    "OMPI_MCA_plm_rsh_num_concurrent=512",
    /* A daemon that starts 32 or more ranks would use threads, and then end the job too early. */
    "OMPI_MCA_odls_base_cutoff=100000",
    /* A daemon that detached itself would be killed when its remote shell exits. */
    "OMPI_MCA_orte_leave_session_attached=1",
    /* Each sandbox sees all cores, so two jobs on one host would be bound to the same ones. */
    "OMPI_MCA_hwloc_base_binding_policy=none",
    NULL,
  },
  .job_parameters = (const char *const[]){
    "OMPI_MCA_plm_rsh_agent=" INF_STEP_PATH,
    "OMPI_MCA_orte_default_hostfile=" INF_STEP_HOST_FILE,
    "OMPI_MCA_orte_tmpdir_base=" INF_STEP_SESSION_DIR,
    "OMPI_MCA_orte_fork_agent=" INF_TEE_PATH,
    /* If the host file does not list the node of mpiexec, its cores would count as slots. */
    "OMPI_MCA_orte_set_default_slots=0",
    /* A job script has Slurm's variables, but no Slurm. */
    "OMPI_MCA_ras=^slurm",
    "OMPI_MCA_schizo=^slurm",
    NULL,
  },
};

/* Open MPI 5.0 (Debian 13, conda-forge), whose runtime is PRRTE. Most parameters have the same
 * purpose as those above. */
const InfOpenMpi inf_open_mpi_5 = {
  .major = 5,
  .daemon = "prted",
  .parameters = (const char *const[]){
    "OMPI_MCA_btl=self,sm,tcp",
    /* The default consults the routing table, and concludes that the other hosts are unreachable. */
    "OMPI_MCA_reachable=weighted",
    "PRTE_MCA_prtereachable=weighted",
    "PRTE_MCA_oob_tcp_disable_ipv6_family=1",
    "PRTE_MCA_oob_tcp_keepalive_time=10",
    "PRTE_MCA_oob_tcp_keepalive_intvl=5",
    "PRTE_MCA_oob_tcp_keepalive_probes=2",
    "PRTE_MCA_plm=ssh",
    "PRTE_MCA_plm_ssh_no_tree_spawn=1",
    "PRTE_MCA_plm_ssh_num_concurrent=512",
    "PRTE_MCA_odls_base_cutoff=100000",
    "PRTE_MCA_prte_leave_session_attached=1",
    "PRTE_MCA_hwloc_default_binding_policy=none",
    NULL,
  },
  .job_parameters = (const char *const[]){
    "PRTE_MCA_plm_ssh_agent=" INF_STEP_PATH,
    "PRTE_MCA_prte_default_hostfile=" INF_STEP_HOST_FILE,
    "PRTE_MCA_prte_tmpdir_base=" INF_STEP_SESSION_DIR,
    "PRTE_MCA_odls_base_exec_agent=" INF_TEE_PATH,
    "PRTE_MCA_prte_set_default_slots=0",
    "PRTE_MCA_ras=^slurm",
    NULL,
  },
};

/**
 * inf_open_mpi_find:
 * @version: (nullable): an untrusted version, such as "4.1.4"
 *
 * Returns: (transfer none) (nullable): the version's series, or %NULL if it is not supported
 */
const InfOpenMpi *
inf_open_mpi_find (const char *version)
{
  if (!version)
    return NULL;
  if (g_str_has_prefix (version, "4."))
    return &inf_open_mpi_4;
  if (g_str_has_prefix (version, "5."))
    return &inf_open_mpi_5;
  return NULL;
}

/**
 * inf_open_mpi_build_env:
 *
 * Returns: (transfer full): the NAME=VALUE entries that make Open MPI work in a sandbox
 */
char **
inf_open_mpi_build_env (const InfOpenMpi *mpi)
{
  g_autoptr (GStrvBuilder) env = g_strv_builder_new ();

  g_strv_builder_addv (env, (const char **)common_parameters);
  g_strv_builder_addv (env, (const char **)mpi->parameters);
  return g_strv_builder_end (env);
}

/* Returns: (transfer full) (nullable): the version in the output of `mpiexec --version` */
static char *
parse_version (const char *output)
{
  /* Debian's mpiexec 4.1 prints the name of Open MPI's runtime. */
  static const char *const names[] = { "(Open MPI) ", "(OpenRTE) " };

  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      const char *name = strstr (output, names[i]);

      if (!name)
        continue;
      const char *version = name + strlen (names[i]);
      gsize length = strspn (version, "0123456789.");
      if (length > 0)
        return g_strndup (version, length);
    }
  return NULL;
}

/* Returns: (transfer full) (nullable): the version of a complete, supported installation */
static char *
find_version (GError **error)
{
  g_autofree char *launcher = g_find_program_in_path ("mpiexec");

  if (!launcher)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_NOT_FOUND, "mpiexec was not found");
      return NULL;
    }
  g_autoptr (GSubprocess) process
      = g_subprocess_new (G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_SILENCE, error,
                          launcher, "--version", NULL);
  g_autofree char *output = NULL;

  if (!process || !g_subprocess_communicate_utf8 (process, NULL, NULL, &output, NULL, error))
    return NULL;
  g_autofree char *version = parse_version (output);
  const InfOpenMpi *mpi = inf_open_mpi_find (version);
  g_autofree char *daemon = mpi ? g_find_program_in_path (mpi->daemon) : NULL;
  if (daemon)
    return g_steal_pointer (&version);
  if (mpi)
    g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED,
                 "Open MPI %s is installed, but its %s was not found", version, mpi->daemon);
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
 * @report: receives the result, as the capability "open-mpi"
 *
 * Looks for Open MPI on this machine. Blocks for a few tens of milliseconds.
 */
void
inf_open_mpi_probe (InfSandboxSupport *report)
{
  g_autoptr (GError) error = NULL;
  char *version = find_version (&error);
  g_autofree char *found = g_strdup_printf ("Open MPI %s", version ? version : "");

  inf_sandbox_support_add (report, "open-mpi", version != NULL, FALSE,
                           version ? found : error->message, WHY, "sudo apt install openmpi-bin");
  g_free (report->open_mpi_version);
  report->open_mpi_version = version ? version : g_strdup ("");
}
