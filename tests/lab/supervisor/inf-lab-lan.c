#include "tests/lab/supervisor/inf-lab-lan.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "tests/lab/inf-lab-names.h"
#include "tests/lab/inf-lab-programs.h"
#include "tests/lab/inf-lab-text-fd.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define TOOL_TIMEOUT_MS 20000

/* The lab's network is a bridge in the supervisor's namespace. Host N's eth0 is a veth whose peer
 * is the bridge port "pN". With a delay, a forwarding process is inserted and the port is "lN":
 *
 *   eth0 ═══ pN ── inf-lab-delay.c ── qN ═══ lN ── bridge */

static void
exec_tool (const char *const *argv, int in_fd, int err_fd)
{
  dup2 (in_fd, 0);
  dup2 (err_fd, 1);
  dup2 (err_fd, 2);
  execvp (argv[0], (char **)argv);
  dprintf (2, "%s: %s; install iproute2", argv[0], g_strerror (errno));
  _exit (127);
}

/* Waits for a child, and kills it after TOOL_TIMEOUT_MS. */
static int
wait_tool (GPid pid)
{
  inf_autofd int pid_fd = (int)syscall (SYS_pidfd_open, pid, 0);
  struct pollfd poll_fd = { pid_fd, POLLIN, 0 };
  int status = -1;

  if (pid_fd < 0 || poll (&poll_fd, 1, TOOL_TIMEOUT_MS) == 0)
    kill (pid, pid_fd < 0 ? 0 : SIGKILL);
  while (waitpid (pid, &status, 0) < 0 && errno == EINTR)
    ;
  return status;
}

/* Runs a program in the current network namespace. On failure, @error quotes its output. */
static gboolean
run_tool (const char *const *argv, const char *input, GError **error)
{
  int in_fd = inf_lab_text_fd_new (input);
  int err_fd = inf_lab_text_fd_new ("");
  GPid pid = fork ();
  int status;
  g_autofree char *output = NULL;

  if (pid == 0)
    exec_tool (argv, in_fd, err_fd);
  status = pid > 0 ? wait_tool (pid) : -1;
  close (in_fd);
  output = g_strchomp (inf_lab_text_fd_take (err_fd));
  if (status == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED, "%s %s: %s", argv[0], argv[1] ? argv[1] : "",
                        output);
}

static gboolean
ip_batch (const char *commands, GError **error)
{
  const char *argv[] = { "ip", "-batch", "-", NULL };

  return run_tool (argv, commands, error);
}

/**
 * inf_lab_lan_create:
 *
 * Creates the bridge in the current network namespace. Multicast snooping is off, because without
 * an IGMP querier the bridge would forget group memberships.
 */
gboolean
inf_lab_lan_create (GError **error)
{
  return ip_batch ("link set lo up\n"
                   "link add lan type bridge mcast_snooping 0\n"
                   "link set lan up\n",
                   error);
}

/**
 * inf_lab_lan_plug:
 * @indices: (array length=n): host numbers
 * @pids: (array length=n): their init processes
 *
 * Gives each host an eth0 that is connected to the bridge.
 */
gboolean
inf_lab_lan_plug (const guint *indices, const GPid *pids, guint n, GError **error)
{
  g_autoptr (GString) commands = g_string_new (NULL);

  for (guint i = 0; i < n; i++)
    {
      g_autofree char *mac = inf_lab_names_mac (indices[i]);
      g_string_append_printf (commands,
                              "link add p%u type veth peer name eth0 address %s netns %d\n"
                              "link set p%u master lan up\n",
                              indices[i], mac, (int)pids[i], indices[i]);
    }
  return ip_batch (commands->str, error);
}

/**
 * inf_lab_lan_unplug:
 *
 * Deletes a host's bridge port, and with it the host's eth0.
 */
gboolean
inf_lab_lan_unplug (guint index, GError **error)
{
  g_autofree char *commands = g_strdup_printf ("link del p%u\n", index);

  return ip_batch (commands, error);
}

/**
 * inf_lab_lan_add_delay_port:
 *
 * Prepares the interfaces for delaying the packets of host N: detaches its port "pN" from the
 * bridge, and attaches a new veth pair, "qN" and "lN". The caller must then forward frames between
 * "pN" and "qN".
 */
gboolean
inf_lab_lan_add_delay_port (guint index, GError **error)
{
  g_autofree char *commands = g_strdup_printf ("link add l%u type veth peer name q%u\n"
                                               "link set p%u nomaster\n"
                                               "link set q%u up\n"
                                               "link set l%u master lan up\n",
                                               index, index, index, index, index);

  return ip_batch (commands, error);
}

/**
 * inf_lab_lan_remove_delay_port:
 *
 * Undoes inf_lab_lan_add_delay_port().
 */
gboolean
inf_lab_lan_remove_delay_port (guint index, GError **error)
{
  g_autofree char *commands
      = g_strdup_printf ("link del l%u\nlink set p%u master lan\n", index, index);

  return ip_batch (commands, error);
}

/**
 * inf_lab_lan_set_connected:
 * @has_delay: whether inf_lab_lan_add_delay_port() is in effect
 *
 * Enables or disables forwarding on a host's bridge port. A disabled port silently drops frames in
 * both directions while the host's interface stays up.
 */
gboolean
inf_lab_lan_set_connected (guint index, gboolean has_delay, gboolean connected, GError **error)
{
  g_autofree char *port = g_strdup_printf (has_delay ? "l%u" : "p%u", index);
  const char *argv[]
      = { "bridge", "link", "set", "dev", port, "state", connected ? "3" : "0", NULL };

  return run_tool (argv, "", error);
}

/**
 * inf_lab_lan_rate_argv:
 * @mbit: the limit in Mbit/s, or 0 to remove it
 * @argv: (element-type utf8): receives the NULL-terminated command
 *
 * Builds the `tc` command that limits the outgoing bandwidth of @device.
 */
void
inf_lab_lan_rate_argv (const char *device, double mbit, GPtrArray *argv)
{
  const char *const start[]
      = { "tc", "qdisc", mbit > 0 ? "replace" : "del", "dev", device, "root" };

  for (guint i = 0; i < G_N_ELEMENTS (start); i++)
    g_ptr_array_add (argv, g_strdup (start[i]));
  if (mbit > 0)
    {
      /* The token bucket must hold 10 ms of traffic, because the kernel's timer tick can be that
       * long. */
      guint64 burst_bytes = MAX (16 * 1024, (guint64)(mbit * 1e6 / 8 / 100));

      g_ptr_array_add (argv, g_strdup ("tbf"));
      g_ptr_array_add (argv, g_strdup ("rate"));
      g_ptr_array_add (argv, g_strdup_printf ("%" G_GUINT64_FORMAT "bit", (guint64)(mbit * 1e6)));
      g_ptr_array_add (argv, g_strdup ("burst"));
      g_ptr_array_add (argv, g_strdup_printf ("%" G_GUINT64_FORMAT, burst_bytes));
      g_ptr_array_add (argv, g_strdup ("latency"));
      g_ptr_array_add (argv, g_strdup ("50ms"));
    }
  g_ptr_array_add (argv, NULL);
}

/**
 * inf_lab_lan_set_rate:
 * @mbit: the limit in Mbit/s, or 0 to remove it, which fails if none is set
 *
 * Limits the bandwidth from the bridge to a host.
 */
gboolean
inf_lab_lan_set_rate (guint index, double mbit, GError **error)
{
  g_autoptr (GPtrArray) argv = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *port = g_strdup_printf ("p%u", index);

  inf_lab_lan_rate_argv (port, mbit, argv);
  return run_tool ((const char *const *)argv->pdata, "", error);
}

/**
 * inf_lab_lan_configure_router:
 * @router_fd: the network namespace of the site's router
 * @pid: the init process of host @index, or 0 if it is down
 *
 * Creates or changes the bridge and the router of @site, and gives the host its @address.
 */
gboolean
inf_lab_lan_configure_router (const char *kind, guint site, int router_fd, guint index,
                              const char *address, GPid pid, GError **error)
{
  g_autofree char *program = inf_lab_programs_find ("tests/lab/infinity-lab-router");
  g_autofree char *site_text = g_strdup_printf ("%u", site);
  g_autofree char *netns = g_strdup_printf ("/proc/%d/fd/%d", getpid (), router_fd);
  g_autofree char *index_text = g_strdup_printf ("%u", index);
  g_autofree char *pid_text = g_strdup_printf ("%d", pid);
  const char *argv[] = { program, kind, site_text, netns, index_text, address, pid_text, NULL };

  return run_tool (argv, "", error);
}

/**
 * inf_lab_lan_move_to_site:
 * @has_delay: whether inf_lab_lan_add_delay_port() is in effect
 *
 * Moves a host's port to the bridge of @site. This enables a disabled port.
 */
gboolean
inf_lab_lan_move_to_site (guint index, gboolean has_delay, guint site, GError **error)
{
  g_autofree char *commands
      = g_strdup_printf ("link set %c%u master site%u\n", has_delay ? 'l' : 'p', index, site);

  return ip_batch (commands, error);
}

/* Disables IPv6 duplicate address detection, which makes an address unusable for a second or
 * two. Lab addresses are unique. The file is missing on kernels without IPv6. */
static void
skip_duplicate_detection (const char *interface)
{
  g_autofree char *path = g_strdup_printf ("/proc/sys/net/ipv6/conf/%s/accept_dad", interface);
  inf_autofd int fd = open (path, O_WRONLY | O_CLOEXEC);

  if (fd < 0 || write (fd, "0", 1) < 0)
    g_debug ("%s: %s", path, g_strerror (errno));
}

/* Configures the network of the host in which it is called. With a simulated internet, the gateway
 * host takes all of its addresses, and the other hosts get a default route. */
gboolean
inf_lab_lan_configure_host (const InfLabHostConfig *config, GError **error)
{
  g_autofree char *address = inf_lab_names_address (config->index);
  g_autofree char *gateway = inf_lab_names_address (config->router);
  g_autoptr (GString) commands = g_string_new (NULL);

  /* Multicast needs an explicit route, because most labs have no default route. */
  g_string_printf (commands,
                   "link set lo up\n"
                   "address add %s/16 broadcast + dev eth0\n"
                   "link set eth0 up\n"
                   "route add 224.0.0.0/4 dev eth0\n",
                   address);
  if (config->router != 0 && config->router != config->index)
    g_string_append_printf (commands, "route add default via %s dev eth0\n", gateway);
  for (guint i = 0; config->router == config->index && config->outside[i]; i++)
    {
      const char *outside = strchr (config->outside[i], '=') + 1;
      if (inf_lab_names_is_routed (outside))
        g_string_append_printf (commands, "address replace %s/32 dev eth0\n", outside);
    }
  skip_duplicate_detection ("eth0");
  return ip_batch (commands->str, error);
}
