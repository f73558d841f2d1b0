#include "grid/runtime/sandbox/helper/inf-self-test.h"

#include "common/inf-error.h"
#include "grid/runtime/folder/inf-folder-mount.h"
#include "grid/runtime/sandbox/helper/inf-cgroup.h"
#include "grid/runtime/sandbox/helper/inf-input-overlay.h"
#include "grid/runtime/sandbox/helper/inf-job-network.h"
#include "grid/runtime/sandbox/helper/inf-lease-uid.h"
#include "grid/runtime/sandbox/helper/inf-namespaces.h"
#include "grid/runtime/sandbox/helper/inf-socket-guard.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/helper/inf-system-tree.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"

#include <arpa/inet.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <stdio.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

/* Prints one line per step, with three tab-separated fields: name, "ok" or "no", and details.
 * Each step runs in its own process, because its effects cannot be undone. */

#define TEST_MEMORY_BYTES (G_GUINT64_CONSTANT (64) << 20)

#define CONNECT_TIMEOUT_MS 5000
#define TEST_PORT 7

typedef gboolean (*Step) (char **ret_found, GError **error);

static gboolean
enter_as_a_lease_would (GError **error)
{
  InfLeaseUid lease;

  if (inf_lease_uid_is_needed ()
      && (!inf_lease_uid_take (&lease, error) || !inf_lease_uid_drop (&lease, error)))
    return FALSE;
  return inf_namespaces_enter (error);
}

static gboolean
try_namespaces (char **ret_found, GError **error)
{
  *ret_found = g_strdup ("unprivileged user, PID, mount, network and IPC namespaces");
  return enter_as_a_lease_would (error);
}

static gboolean
wait_for (int fd, short events, GError **error)
{
  struct pollfd wait = { .fd = fd, .events = events };

  if (poll (&wait, 1, CONNECT_TIMEOUT_MS) == 1)
    return TRUE;
  return inf_error_set (error, INF_ERROR_TIMED_OUT, "the test connection timed out");
}

/* Simulates a connection from a process in the job's sandbox number 2 to sandbox number 3. */
static gboolean
try_connecting (InfJobNetwork *network, int fd, GError **error)
{
  const struct sockaddr_in peer = { .sin_family = AF_INET,
                                    .sin_addr.s_addr = htonl (inf_sandbox_address (3)),
                                    .sin_port = htons (TEST_PORT) };
  InfTcpSyn syn;

  if (connect (fd, (const struct sockaddr *)&peer, sizeof peer) == 0 || errno != EINPROGRESS)
    return inf_error_set (error, INF_ERROR_UNSUPPORTED, "the test connection was not intercepted");
  if (!wait_for (network->packet_fd, POLLIN, error) || !inf_job_network_receive (network, &syn))
    return FALSE;
  int remote_fd
      = inf_job_network_connect (network, syn.peer_index, syn.peer_port, syn.own_port, error);
  return remote_fd >= 0 && wait_for (fd, POLLOUT, error) && inf_job_network_connected (fd, error);
}

/* Continues the step in a child, and exits when that has. */
static void
continue_in_child (void)
{
  pid_t child = fork ();

  if (child > 0)
    {
      waitpid (child, NULL, 0);
      _exit (0);
    }
}

static gboolean
try_network (char **ret_found, GError **error)
{
  InfJobNetwork network;

  *ret_found = g_strdup ("veth pair, routes and a test connection");
  if (!enter_as_a_lease_would (error))
    return FALSE;
  /* Only children enter the new PID namespace, and this process can no longer create threads. */
  continue_in_child ();
  return inf_job_network_set_up (&network, 2, error)
         && try_connecting (&network, socket (AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0), error);
}

/* Uses each of the guard's privileges: it copies a descriptor, reads memory and changes its root.
 */
static gboolean
try_guard (char **ret_found, GError **error)
{
  static const InfSandboxConfig config = { .own_index = 2, .cpu_group_fd = -1 };
  const struct sockaddr unnamed = { AF_UNIX };

  *ret_found = g_strdup ("seccomp user notification");
  if (!enter_as_a_lease_would (error))
    return FALSE;
  continue_in_child ();
  if (mount ("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) < 0
      || chdir ("/") < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount /proc");
  InfSocketGuard *guard = inf_socket_guard_new (&config, -1, error);
  if (!guard || !inf_namespaces_drop_capabilities (0, error))
    return FALSE;
  continue_in_child ();
  alarm (CONNECT_TIMEOUT_MS / 1000);
  if (!inf_socket_guard_enter (guard, error))
    return FALSE;
  if (bind (socket (AF_UNIX, SOCK_STREAM, 0), &unnamed, sizeof unnamed) != 0)
    return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot make a job's socket calls");
  return TRUE;
}

static gboolean
try_cgroup (char **ret_found, GError **error)
{
  g_autofree char *name = g_strdup_printf (INF_CGROUP_PREFIX "%d", (int)getpid ());
  InfSandboxLimits limits = { .memory_bytes = TEST_MEMORY_BYTES };
  g_autoptr (InfCgroup) cgroup = inf_cgroup_new (name, &limits, error);

  if (!cgroup)
    return FALSE;
  *ret_found = inf_cgroup_describe (cgroup);
  if (inf_cgroup_limits_memory (cgroup))
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED,
                        "the memory controller is not delegated to this user");
}

static gboolean
try_folder (char **ret_found, GError **error)
{
  *ret_found = g_strdup ("unprivileged FUSE mounts");
  return enter_as_a_lease_would (error) && inf_folder_mount (INF_STAGING_DIR, error) >= 0;
}

/* The layer is the working directory, which stays accessible in new namespaces and under a uid that
 * cannot enter its parents. */
static gboolean
try_overlay (char **ret_found, GError **error)
{
  *ret_found = g_strdup ("unprivileged overlay mounts on /usr");
  return enter_as_a_lease_would (error)
         && inf_system_tree_overlay_usr (open (".", O_PATH), INF_STAGING_DIR, error);
}

/* Some file systems accept the mount, but lack the whiteouts and attributes that replacing a
 * directory needs. */
static gboolean
try_input_overlay (char **ret_found, GError **error)
{
  gboolean drops_user = inf_lease_uid_is_needed ();
  InfLeaseUid lease;

  *ret_found = g_strdup ("writable overlay mounts");
  if (drops_user ? !inf_lease_uid_take (&lease, error) : !inf_namespaces_enter (error))
    return FALSE;
  if (g_mkdir_with_parents ("inputs/a/b", 0700) != 0 || mkdir ("job", 0700) != 0
      || (drops_user && chown ("job", lease.uid, lease.uid) != 0) || unshare (CLONE_NEWNS) != 0
      || mount (NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot prepare an overlay");
  if (!inf_input_overlay_mount ("job", (char *[]){ (char *)"inputs", NULL }, error))
    return FALSE;
  if (drops_user && !inf_lease_uid_drop (&lease, error))
    return FALSE;
  if (rmdir ("job/a/b") != 0 || mkdir ("job/a/b", 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot write to an overlay");
  return TRUE;
}

static void
run_step (const char *name, Step step)
{
  pid_t pid = fork ();

  if (pid == 0)
    {
      g_autoptr (GError) error = NULL;
      g_autofree char *found = NULL;
      gboolean ok = step (&found, &error);

      printf ("%s\t%s\t%s\n", name, ok ? "ok" : "no", ok ? found : error->message);
      fflush (stdout);
      _exit (0);
    }
  if (pid > 0)
    waitpid (pid, NULL, 0);
}

/**
 * inf_self_test_run:
 * @layer_dir: a world-readable directory to test overlay mounts with
 *
 * Returns: the exit status of `infinity-sandbox --self-test`
 */
int
inf_self_test_run (const char *layer_dir)
{
  run_step ("user-namespaces", try_namespaces);
  run_step ("job-network", try_network);
  run_step ("direct-sockets", try_guard);
  run_step ("cgroups", try_cgroup);
  run_step ("shared-folder", try_folder);
  if (chdir (layer_dir) == 0)
    {
      run_step ("overlay", try_overlay);
      run_step ("input-overlay", try_input_overlay);
    }
  else
    printf ("overlay\tno\tcannot use the software cache: %s\n", g_strerror (errno));
  return 0;
}
