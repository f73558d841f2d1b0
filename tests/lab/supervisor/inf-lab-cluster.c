#include "tests/lab/supervisor/inf-lab-cluster.h"

#include "common/inf-error.h"
#include "tests/lab/inf-lab-message.h"
#include "tests/lab/inf-lab-names.h"
#include "tests/lab/inf-lab-process-private.h"
#include "tests/lab/inf-lab-rules.h"
#include "tests/lab/inf-lab.h"
#include "tests/lab/supervisor/inf-lab-delay.h"
#include "tests/lab/supervisor/inf-lab-lan.h"
#include "tests/lab/supervisor/inf-lab-machine.h"
#include "tests/lab/supervisor/inf-lab-namespace.h"

#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define TOOL_TIMEOUT_MS 20000
/* A host number is the last byte of an address, and 254 is the gateway. */
#define MAX_ROUTED_HOST 253

/* The faults injected into a host's link. They persist when the host is killed and booted. */
typedef struct
{
  gboolean cut;
  double rate_mbit;
  double delay_ms;
  GPid delay_pid; /* the process that delays packets, or 0 if none is running */
  gboolean has_rules;
  guint site; /* the number of the host's router, or 0 on the lab's own network */
} LinkState;

typedef struct
{
  const char *name;
  gboolean has_nat;
} RouterKind;

static const RouterKind router_kinds[]
    = { { "nat", TRUE },  { "random-nat", TRUE }, { "forward", TRUE },
        { "ipv6", TRUE }, { "firewall", FALSE },  { "public", FALSE } };

typedef struct
{
  const RouterKind *kind; /* NULL until the router exists */
  int netns_fd;
} Router;

struct _InfLabCluster
{
  char *lab_dir;
  char **share;
  char **outside;
  guint n;
  InfLabMachine *machines;
  LinkState *links;
  InfLabWire *wires;
  Router routers[MAX_ROUTED_HOST + 1]; /* by site */
  const char *rules_tool; /* (nullable): the variant of iptables-restore that works here */
};

/* The variants of iptables-restore to try. The first one that works is used from then on,
 * because mixing them would leave two rule sets active. */
static const char *const rules_tools[]
    = { "iptables-restore", "iptables-nft-restore", "iptables-legacy-restore" };

static gboolean
load_rules (InfLabMachine *machine, const char *tool, const char *rules, GError **error)
{
  const char *argv[] = { tool, "-w", NULL };
  g_autofree char *tool6 = g_strconcat ("ip6", tool + strlen ("ip"), NULL);

  if (!inf_lab_process_run (machine->dir, argv, rules, TOOL_TIMEOUT_MS, NULL, NULL, NULL, error))
    return FALSE;
  argv[0] = tool6;
  return !g_file_test ("/proc/net/if_inet6", G_FILE_TEST_EXISTS)
         || inf_lab_process_run (machine->dir, argv, rules, TOOL_TIMEOUT_MS, NULL, NULL, NULL,
                                 error);
}

static gboolean
apply_rules (InfLabCluster *machines, guint i, GError **error)
{
  g_autofree char *rules = inf_lab_rules_text (i + 1, machines->wires, machines->n);
  gboolean any = strstr (rules, "\n-A ") != NULL;
  g_autoptr (GError) first = NULL;

  if (machines->machines[i].pid <= 0 || (!any && !machines->links[i].has_rules))
    return TRUE;
  for (guint t = 0; t < G_N_ELEMENTS (rules_tools); t++)
    {
      const char *tool = machines->rules_tool ? machines->rules_tool : rules_tools[t];

      if (load_rules (&machines->machines[i], tool, rules, first ? NULL : &first))
        {
          machines->rules_tool = tool;
          machines->links[i].has_rules = any;
          return TRUE;
        }
      if (machines->rules_tool)
        break;
    }
  g_propagate_error (error, g_steal_pointer (&first));
  return FALSE;
}

static gboolean
set_eth0_rate (InfLabMachine *machine, double mbit, GError **error)
{
  g_autoptr (GPtrArray) argv = g_ptr_array_new_with_free_func (g_free);

  inf_lab_lan_rate_argv ("eth0", mbit, argv);
  return inf_lab_process_run (machine->dir, (const char *const *)argv->pdata, NULL, TOOL_TIMEOUT_MS,
                              NULL, NULL, NULL, error);
}

static gboolean
apply_rate (InfLabCluster *machines, guint i, double mbit, GError **error)
{
  InfLabMachine *machine = &machines->machines[i];

  return machine->pid <= 0
         || (inf_lab_lan_set_rate (machine->index, mbit, error)
             && set_eth0_rate (machine, mbit, error));
}

static gboolean
apply_cut (InfLabCluster *machines, guint i, GError **error)
{
  return machines->machines[i].pid <= 0
         || inf_lab_lan_set_connected (i + 1, machines->links[i].delay_pid > 0,
                                       !machines->links[i].cut, error);
}

/* A new bridge port starts out enabled, and on the lab's own network. */
static gboolean
restore_port (InfLabCluster *machines, guint i, GError **error)
{
  const LinkState *state = &machines->links[i];

  return (!state->site
          || inf_lab_lan_move_to_site (i + 1, state->delay_pid > 0, state->site, error))
         && (!state->cut || apply_cut (machines, i, error));
}

static char *
dup_address (InfLabCluster *machines, guint i)
{
  const RouterKind *kind = machines->routers[machines->links[i].site].kind;

  if (!kind)
    return inf_lab_names_address (i + 1);
  return g_strdup_printf (kind->has_nat ? "192.168.1.%u" : "198.51.100.%u", i + 1);
}

static gboolean
connect_host (InfLabCluster *machines, guint i, GError **error)
{
  guint site = machines->links[i].site;
  const Router *router = &machines->routers[site];
  g_autofree char *address = dup_address (machines, i);
  GPid pid = machines->machines[i].pid;

  if (site
      && !inf_lab_lan_configure_router (router->kind->name, site, router->netns_fd, i + 1, address,
                                        pid, error))
    return FALSE;
  return pid <= 0 || restore_port (machines, i, error);
}

/* Applies the configured network delay to host @i, which replaces the host's bridge port. */
static gboolean
apply_delay (InfLabCluster *machines, guint i, GError **error)
{
  LinkState *state = &machines->links[i];
  g_autofree char *near = g_strdup_printf ("p%u", i + 1);
  g_autofree char *far = g_strdup_printf ("q%u", i + 1);

  if (machines->machines[i].pid <= 0)
    return TRUE;
  if (state->delay_pid > 0)
    {
      inf_lab_delay_stop (state->delay_pid);
      state->delay_pid = 0;
      if (!inf_lab_lan_remove_delay_port (i + 1, error))
        return FALSE;
    }
  if (state->delay_ms > 0)
    {
      if (!inf_lab_lan_add_delay_port (i + 1, error))
        return FALSE;
      state->delay_pid = inf_lab_delay_start (near, far, state->delay_ms, error);
      if (state->delay_pid == 0)
        {
          inf_lab_lan_remove_delay_port (i + 1, NULL);
          return FALSE;
        }
    }
  return restore_port (machines, i, error);
}

/* Removes the bridge port of a host that is down, and stops the process that delays its packets. */
static void
unplug (InfLabCluster *machines, guint i)
{
  LinkState *state = &machines->links[i];

  state->has_rules = FALSE;
  if (state->delay_pid > 0)
    {
      inf_lab_delay_stop (state->delay_pid);
      state->delay_pid = 0;
      inf_lab_lan_remove_delay_port (i + 1, NULL);
    }
  /* The kernel would remove the veth pair too, but only after a delay. */
  inf_lab_lan_unplug (i + 1, NULL);
}

/* Starts @n hosts from index @first. Each step covers all hosts, so that they start in parallel. */
static gboolean
boot (InfLabCluster *machines, guint first, guint n, GError **error)
{
  g_autofree guint *indices = g_new (guint, n);
  g_autofree GPid *pids = g_new (GPid, n);
  InfLabMachine *booted = &machines->machines[first];
  gboolean up = TRUE;

  for (guint i = 0; i < n && up; i++)
    {
      up = inf_lab_machine_spawn (&booted[i], error);
      indices[i] = booted[i].index;
      pids[i] = booted[i].pid;
    }
  up = up && inf_lab_lan_plug (indices, pids, n, error);
  for (guint i = 0; i < n && up; i++)
    up = inf_lab_machine_configure (
        &booted[i], machines->lab_dir, (const char *const *)machines->share,
        machines->outside[0] ? machines->n : 0, (const char *const *)machines->outside, error);
  for (guint i = 0; i < n && up; i++)
    up = inf_lab_machine_await (&booted[i], error);
  for (guint i = first; i < first + n && up; i++)
    up = connect_host (machines, i, error)
         && (machines->links[i].delay_ms <= 0 || apply_delay (machines, i, error))
         && apply_rules (machines, i, error)
         && (machines->links[i].rate_mbit <= 0
             || apply_rate (machines, i, machines->links[i].rate_mbit, error));
  for (guint i = 0; i < n && !up; i++)
    inf_lab_machine_kill (&booted[i]);
  return up;
}

/**
 * inf_lab_cluster_new:
 * @share: (array zero-terminated=1): paths that stay visible in the hosts
 * @outside: (array zero-terminated=1): see #InfLabConfig
 *
 * Creates the bridge in the current network namespace and starts all hosts. The process must be
 * single-threaded.
 *
 * Returns: (transfer full) (nullable): the cluster
 */
InfLabCluster *
inf_lab_cluster_new (const char *lab_dir, guint n_hosts, const char *const *share,
                     const char *const *outside, GError **error)
{
  g_autoptr (InfLabCluster) machines = g_new0 (InfLabCluster, 1);
  g_autofree char *etc_hosts = g_build_filename (lab_dir, "etc-hosts", NULL);
  g_autofree char *text = inf_lab_names_etc_hosts (n_hosts, outside);

  machines->lab_dir = g_strdup (lab_dir);
  machines->share = g_strdupv ((char **)share);
  machines->outside = g_strdupv ((char **)outside);
  machines->n = n_hosts;
  machines->machines = g_new0 (InfLabMachine, n_hosts);
  machines->links = g_new0 (LinkState, n_hosts);
  machines->wires = g_new0 (InfLabWire, n_hosts);
  for (guint i = 0; i < n_hosts; i++)
    inf_lab_machine_init (&machines->machines[i], lab_dir, i + 1);
  if (!g_file_set_contents_full (etc_hosts, text, -1, G_FILE_SET_CONTENTS_NONE, 0644, error)
      || !inf_lab_lan_create (error) || !boot (machines, 0, n_hosts, error))
    return NULL;
  return g_steal_pointer (&machines);
}

static gboolean
handle_cut (InfLabCluster *machines, guint i, guint other, double value, GError **error)
{
  machines->links[i].cut = TRUE;
  return apply_cut (machines, i, error);
}

static gboolean
handle_heal (InfLabCluster *machines, guint i, guint other, double value, GError **error)
{
  machines->links[i].cut = FALSE;
  g_clear_pointer (&machines->wires[i].blocked_senders, g_array_unref);
  return apply_cut (machines, i, error) && apply_rules (machines, i, error);
}

static gboolean
handle_unblock (InfLabCluster *machines, guint from, guint to, double value, GError **error)
{
  GArray *blocked_senders = machines->wires[to].blocked_senders;

  for (guint i = blocked_senders ? blocked_senders->len : 0; i-- > 0;)
    if (g_array_index (blocked_senders, guint, i) == from + 1)
      g_array_remove_index (blocked_senders, i);
  return apply_rules (machines, to, error);
}

static gboolean
handle_block (InfLabCluster *machines, guint from, guint to, double value, GError **error)
{
  InfLabWire *wire = &machines->wires[to];
  guint number = from + 1;

  if (machines->links[from].site != machines->links[to].site)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot block packets across a router");
  if (!wire->blocked_senders)
    wire->blocked_senders = g_array_new (FALSE, FALSE, sizeof (guint));
  g_array_append_val (wire->blocked_senders, number);
  return apply_rules (machines, to, error);
}

static gboolean
handle_loss (InfLabCluster *machines, guint i, guint other, double percent, GError **error)
{
  if (!(percent >= 0 && percent <= 100))
    return inf_error_set (error, INF_ERROR_INVALID, "packet loss must be 0 to 100 percent, not %g",
                          percent);
  if (percent > 0 && machines->links[i].site)
    return inf_error_set (error, INF_ERROR_INVALID, "cannot set packet loss behind a router");
  machines->wires[i].loss_percent = percent;
  for (guint j = 0; j < machines->n; j++)
    if (!apply_rules (machines, j, error))
      return FALSE;
  return TRUE;
}

static gboolean
handle_rate (InfLabCluster *machines, guint i, guint other, double mbit, GError **error)
{
  gboolean limited = machines->links[i].rate_mbit > 0;

  if (!(mbit == 0 || (mbit >= 0.01 && mbit <= 100000)))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "the rate must be 0.01 to 100000 Mbit/s, or 0 for no limit, not %g",
                          mbit);
  machines->links[i].rate_mbit = mbit;
  return (mbit == 0 && !limited) || apply_rate (machines, i, mbit, error);
}

static gboolean
handle_delay (InfLabCluster *machines, guint i, guint other, double delay_ms, GError **error)
{
  if (!(delay_ms >= 0 && delay_ms <= 10000))
    return inf_error_set (error, INF_ERROR_INVALID, "the delay must be 0 to 10000 ms, not %g",
                          delay_ms);
  machines->links[i].delay_ms = delay_ms;
  return apply_delay (machines, i, error);
}

static gboolean
handle_kill (InfLabCluster *machines, guint i, guint other, double value, GError **error)
{
  if (machines->machines[i].pid <= 0)
    return TRUE;
  inf_lab_machine_kill (&machines->machines[i]);
  unplug (machines, i);
  return TRUE;
}

static gboolean
handle_boot (InfLabCluster *machines, guint i, guint other, double value, GError **error)
{
  return machines->machines[i].pid > 0 || boot (machines, i, 1, error);
}

/**
 * inf_lab_cluster_handle:
 * @verb: "cut", "heal", "block", "unblock", "loss", "rate", "delay", "kill" or "boot"
 * @host: a host number, starting at 1
 * @other: the receiving host, for "block" and "unblock"
 * @value: percent for "loss", Mbit/s for "rate", milliseconds for "delay"
 *
 * Performs one request.
 */
gboolean
inf_lab_cluster_handle (InfLabCluster *machines, const char *verb, guint host, guint other,
                        double value, GError **error)
{
  static const struct
  {
    const char *verb;
    gboolean two;
    gboolean (*handle) (InfLabCluster *, guint, guint, double, GError **);
  } verbs[] = { { "cut", FALSE, handle_cut },     { "heal", FALSE, handle_heal },
                { "block", TRUE, handle_block },  { "unblock", TRUE, handle_unblock },
                { "loss", FALSE, handle_loss },   { "rate", FALSE, handle_rate },
                { "delay", FALSE, handle_delay }, { "kill", FALSE, handle_kill },
                { "boot", FALSE, handle_boot } };

  for (guint i = 0; i < G_N_ELEMENTS (verbs); i++)
    {
      if (strcmp (verb, verbs[i].verb) != 0)
        continue;
      if (host < 1 || host > machines->n || (verbs[i].two && (other < 1 || other > machines->n)))
        break;
      return verbs[i].handle (machines, host - 1, other - 1, value, error);
    }
  return inf_error_set (error, INF_ERROR_INVALID, "invalid host number %u or unknown request '%s'",
                        host, verb);
}

/**
 * inf_lab_cluster_set_router:
 * @site: the number of the host that the router belongs to
 *
 * Moves @host behind a router, and sets the router's @kind for all hosts behind it.
 */
gboolean
inf_lab_cluster_set_router (InfLabCluster *machines, guint host, guint site, const char *kind,
                            GError **error)
{
  guint last = MIN (machines->n, MAX_ROUTED_HOST);
  const RouterKind *found = NULL;
  Router *router;

  for (guint i = 0; i < G_N_ELEMENTS (router_kinds); i++)
    if (g_strcmp0 (kind, router_kinds[i].name) == 0)
      found = &router_kinds[i];
  if (!found)
    return inf_error_set (
        error, INF_ERROR_INVALID,
        "unknown kind of router; use nat, random-nat, forward, ipv6, firewall or public");
  if (host < 1 || host > last || site < 1 || site > last)
    return inf_error_set (error, INF_ERROR_INVALID, "only the first %u hosts can have a router",
                          last);
  router = &machines->routers[site];
  if (!router->kind)
    router->netns_fd = inf_lab_namespace_new_network (error);
  if (router->netns_fd < 0)
    return FALSE;
  router->kind = found;
  machines->links[host - 1].site = site;
  for (guint i = 0; i < last; i++)
    if (machines->links[i].site == site && !connect_host (machines, i, error))
      return FALSE;
  return TRUE;
}

/* Returns: (transfer full) (element-type InfLabHostStatus): the status of each host */
GPtrArray *
inf_lab_cluster_status (InfLabCluster *machines)
{
  GPtrArray *hosts = inf_record_list_new ();

  for (guint i = 0; i < machines->n; i++)
    {
      InfLabMachine *machine = &machines->machines[i];
      InfLabHostStatus *status = inf_record_new (&inf_lab_host_status_type);

      *status = (InfLabHostStatus){ g_strdup (machine->name),
                                    dup_address (machines, i),
                                    machine->pid > 0,
                                    machines->links[i].cut,
                                    machines->wires[i].loss_percent,
                                    machines->links[i].rate_mbit,
                                    machines->links[i].delay_ms,
                                    machine->pid };
      g_ptr_array_add (hosts, status);
    }
  return hosts;
}

/**
 * inf_lab_cluster_reap:
 *
 * Marks hosts as down if their init process has exited.
 */
void
inf_lab_cluster_reap (InfLabCluster *machines)
{
  for (guint i = 0; i < machines->n; i++)
    {
      InfLabMachine *machine = &machines->machines[i];

      if (machine->pid <= 0 || waitpid (machine->pid, NULL, WNOHANG) != machine->pid)
        continue;
      inf_lab_machine_mark_down (machine);
      unplug (machines, i);
    }
}

/**
 * inf_lab_cluster_free:
 * @machines: (nullable) (transfer full): a cluster
 *
 * Kills all hosts and frees the cluster.
 */
void
inf_lab_cluster_free (InfLabCluster *machines)
{
  if (!machines)
    return;
  /* Signal all hosts first so that they exit in parallel, then wait for each. */
  for (guint i = 0; i < machines->n; i++)
    if (machines->machines[i].pid > 0)
      kill (machines->machines[i].pid, SIGKILL);
  for (guint i = 0; i < machines->n; i++)
    {
      inf_lab_machine_clear (&machines->machines[i]);
      inf_lab_delay_stop (machines->links[i].delay_pid);
      g_clear_pointer (&machines->wires[i].blocked_senders, g_array_unref);
    }
  for (guint site = 1; site <= MAX_ROUTED_HOST; site++)
    if (machines->routers[site].kind)
      close (machines->routers[site].netns_fd);
  g_strfreev (machines->share);
  g_strfreev (machines->outside);
  g_free (machines->lab_dir);
  g_free (machines->machines);
  g_free (machines->links);
  g_free (machines->wires);
  g_free (machines);
}
