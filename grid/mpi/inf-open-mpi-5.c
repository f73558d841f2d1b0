#include "grid/mpi/inf-open-mpi-private.h"

/* Open MPI 5.0: Debian 13. Its run-time is PRRTE, a project of its own with its own parameters. */

static const char *const daemon_words[]
    = { "prted", "--leave-session-attached", "--prtemca", "ess", "env", "--prtemca", "plm", "ssh",
        NULL };

static const InfDaemonField fields[] = {
  { "ess_base_nspace", inf_daemon_field_is_names },
  { "ess_base_vpid", inf_daemon_field_is_number },
  { "ess_base_num_procs", inf_daemon_field_is_number },
  { "prte_hnp_uri", inf_daemon_field_is_uri },
  { NULL, NULL },
};

static void
configure_daemon (InfSandboxConfig *config, gboolean has_log)
{
  gboolean is_launcher = inf_sandbox_config_get_own_index (config) == INF_SANDBOX_LAUNCHER_INDEX;
  g_autoptr (GString) text = g_string_new (NULL);

  g_string_append (text, "oob_tcp_disable_ipv6_family = 1\n");
  /* All participants reach each other: there is no need to ask the routing table, as the default
   * does. */
  g_string_append (text, "prtereachable = weighted\n");
  /* prted looks for a remote shell too, though it starts nobody. */
  g_string_append_printf (text, "plm_ssh_agent = %s\n",
                          is_launcher ? INF_SANDBOX_AGENT_PATH : "/bin/false");
  g_string_append (text, "plm_ssh_no_tree_spawn = 1\n");
  g_string_append (text, "plm_ssh_num_concurrent = 512\n");
  /* The launcher's cores would count in MPI_UNIVERSE_SIZE, and more be spawned than there are
   * slots. */
  g_string_append (text, "prte_set_default_slots = 0\n");
  if (has_log)
    g_string_append (text,
                     "odls_base_exec_agent = " INF_SANDBOX_TEE_PATH " " INF_SANDBOX_LOG_PATH "\n");
  /* A peer that is silent is dead: gossip says so earlier, this is for when it does not. */
  g_string_append (text, "oob_tcp_keepalive_time = 10\n");
  g_string_append (text, "oob_tcp_keepalive_intvl = 5\n");
  g_string_append (text, "oob_tcp_keepalive_probes = 2\n");
  inf_sandbox_config_add_file (config, "/etc/openmpi/prte-mca-params.conf", text->str);
}

static void
configure_ranks (InfSandboxConfig *config)
{
  g_autoptr (GString) text = g_string_new (NULL);

  g_string_append (text, "btl_tcp_disable_family = 6\n");
  g_string_append (text, "reachable = weighted\n");
  g_string_append (text, "pml = ob1\n");
  g_string_append (text, "btl = self,sm,tcp\n");
  /* As in Debian's file, which this one hides. UCX does not work in the sandbox. */
  g_string_append (text, "osc = ^ucx\n");
  g_string_append (text, "btl_base_warn_component_unused = 0\n");
  /* Whom a rank waits for may need its core: another rank, or infinityd, which carries the message.
   * Without yielding, that one waits for the end of a time slice. */
  g_string_append (text, "mpi_yield_when_idle = 1\n");
  /* Where two ranks have dialed each other at once, Open MPI may look at its sockets only once a
   * tick from then on, which is 10 ms unless it is told otherwise. */
  g_string_append (text, "mpi_event_tick_rate = 5\n");
  inf_sandbox_config_add_file (config, "/etc/openmpi/openmpi-mca-params.conf", text->str);
}

static void
configure (InfSandboxConfig *config, gboolean has_log)
{
  configure_daemon (config, has_log);
  configure_ranks (config);
}

const InfOpenMpi inf_open_mpi_5 = {
  .major = "5",
  .daemon = daemon_words,
  .option = "--prtemca",
  .fields = fields,
  .warning = INF_SETPGID_WARNING ("plm:ssh"),
  /* Debian's and Ubuntu's crash over "a : b" (github.com/open-mpi/ompi/issues/13303). */
  .has_one_program = TRUE,
  .configure = configure,
};
