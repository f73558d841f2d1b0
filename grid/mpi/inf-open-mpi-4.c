#include "grid/mpi/inf-open-mpi-private.h"

/* Open MPI 4.1: Debian 12, Ubuntu 22.04 and 24.04. Its run-time is ORTE. */

static const char *const daemon_words[] = {
  "orted", "-mca", "orte_leave_session_attached", "1", "-mca", "ess", "env", "-mca", "plm", "rsh",
  "-mca",  "pmix", "^s1,s2,cray,isolated",        NULL
};

static const InfDaemonField fields[] = {
  { "ess_base_jobid", inf_daemon_field_is_number },
  { "ess_base_vpid", inf_daemon_field_is_number },
  { "ess_base_num_procs", inf_daemon_field_is_number },
  { "orte_node_regex", inf_daemon_field_is_names },
  { "orte_hnp_uri", inf_daemon_field_is_uri },
  { NULL, NULL },
};

static void
configure (InfSandboxConfig *config, gboolean has_log)
{
  gboolean is_launcher = inf_sandbox_config_get_own_index (config) == INF_SANDBOX_LAUNCHER_INDEX;
  g_autoptr (GString) text = g_string_new (NULL);

  g_string_append (text, "oob_tcp_if_include = 10.77.0.0/16\n");
  g_string_append (text, "oob_tcp_disable_ipv6_family = 1\n");
  g_string_append (text, "btl_tcp_if_include = 10.77.0.0/16\n");
  g_string_append (text, "btl_tcp_disable_family = 6\n");
  g_string_append (text, "pml = ob1\n");
  g_string_append (text, "btl = self,vader,tcp\n");
  /* UCX crashes in the sandbox. Debian's file, which this one hides, excludes pt2pt too, but no
   * other component provides windows over TCP. */
  g_string_append (text, "osc = ^ucx\n");
  /* The sandbox refuses process_vm_readv(). With "none", windows on one host would fall back to
   * pt2pt, which does not support MPI_THREAD_MULTIPLE. */
  g_string_append (text, "btl_vader_single_copy_mechanism = emulated\n");
  g_string_append (text, "btl_base_warn_component_unused = 0\n");
  /* Whom a rank waits for may need its core: another rank, or infinityd, which carries the message.
   * Without yielding, that one waits for the end of a time slice. */
  g_string_append (text, "mpi_yield_when_idle = 1\n");
  /* Where two ranks have dialed each other at once, Open MPI may look at its sockets only once a
   * tick from then on, which is 10 ms unless it is told otherwise. */
  g_string_append (text, "mpi_event_tick_rate = 5\n");
  /* orted looks for a remote shell too, though it starts nobody. */
  g_string_append_printf (text, "plm_rsh_agent = %s\n",
                          is_launcher ? INF_SANDBOX_AGENT_PATH : "/bin/false");
  g_string_append (text, "plm_rsh_no_tree_spawn = 1\n");
  g_string_append (text, "plm_rsh_num_concurrent = 512\n");
  /* The launcher's cores would count in MPI_UNIVERSE_SIZE, and more be spawned than there are
   * slots. */
  g_string_append (text, "orte_set_default_slots = 0\n");
  if (has_log)
    g_string_append (text, "orte_fork_agent = " INF_SANDBOX_TEE_PATH " " INF_SANDBOX_LOG_PATH "\n");
  g_string_append (text, "orte_abort_on_non_zero_status = 1\n");
  /* A peer that is silent is dead: gossip says so earlier, this is for when it does not. */
  g_string_append (text, "oob_tcp_keepalive_time = 10\n");
  g_string_append (text, "oob_tcp_keepalive_intvl = 5\n");
  g_string_append (text, "oob_tcp_keepalive_probes = 2\n");
  inf_sandbox_config_add_file (config, "/etc/openmpi/openmpi-mca-params.conf", text->str);
}

const InfOpenMpi inf_open_mpi_4 = {
  .major = "4",
  .daemon = daemon_words,
  .option = "-mca",
  .fields = fields,
  .warning = INF_SETPGID_WARNING ("plm:rsh"),
  .configure = configure,
};
