#include "lab/inf-lab-launch.h"

#include "common/inf-error.h"
#include "lab/inf-lab-display.h"
#include "lab/inf-lab-programs.h"
#include "lab/inf-lab-text-fd.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* Returns the paths that must stay visible in the hosts: this program's build tree, the tests'
 * build and source trees, the working directory, the display, and @more. */
static char **
shared_paths (const char *const *more)
{
  GPtrArray *paths = g_ptr_array_new ();
  g_autofree char *self = g_file_read_link ("/proc/self/exe", NULL);
  const char *root = g_getenv ("INFINITY_TEST_ROOT");
  const char *tests = g_getenv ("G_TEST_SRCDIR");

  if (self)
    {
      g_autofree char *dir = g_path_get_dirname (self);
      g_ptr_array_add (paths, g_path_get_dirname (dir));
    }
  if (root && *root)
    g_ptr_array_add (paths, g_canonicalize_filename (root, NULL));
  if (tests && g_path_is_absolute (tests))
    g_ptr_array_add (paths, g_canonicalize_filename ("..", tests));
  g_ptr_array_add (paths, g_get_current_dir ());
  inf_lab_display_add_sockets (paths);
  for (guint i = 0; more && more[i]; i++)
    g_ptr_array_add (paths, g_canonicalize_filename (more[i], NULL));
  g_ptr_array_add (paths, NULL);
  return (char **)g_ptr_array_free (paths, FALSE);
}

static gboolean
spawn (char **argv, int socket_fd, gboolean keep, GPid *ret_pid, GError **error)
{
  g_auto (GStrv) env = inf_lab_programs_add_admin_path (g_get_environ ());
  int null_fd = inf_lab_text_fd_null ();
  const int target_fd = 3;
  gboolean spawned = g_spawn_async_with_pipes_and_fds (
      "/", (const char *const *)argv, (const char *const *)env,
      keep ? G_SPAWN_DEFAULT : G_SPAWN_DO_NOT_REAP_CHILD, NULL, NULL, null_fd, null_fd,
      keep ? null_fd : -1, &socket_fd, &target_fd, 1, keep ? NULL : ret_pid, NULL, NULL, NULL,
      error);

  close (null_fd);
  return spawned;
}

/**
 * inf_lab_launch:
 * @ret_pid: (out): the supervisor's process ID, which the caller must reap; not set with `keep`
 *
 * Starts a lab's supervisor.
 *
 * Returns: a socket on which the supervisor reports the result of startup, or -1 on error. Closing
 *   the socket stops a lab that was started without `keep`.
 */
int
inf_lab_launch (const char *name, const InfLabConfig *config, GPid *ret_pid, GError **error)
{
  g_autofree char *program = inf_lab_programs_find ("infinity-lab-supervisor");
  g_autofree char *n_hosts = g_strdup_printf ("%u", config->n_hosts + (config->outside ? 1 : 0));
  g_auto (GStrv) share = shared_paths (config->share);
  g_autoptr (GPtrArray) argv = g_ptr_array_new ();
  int pair[2];
  gboolean spawned;

  if (socketpair (AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair) < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "socketpair");
      return -1;
    }
  g_ptr_array_add (argv, program);
  g_ptr_array_add (argv, (char *)name);
  g_ptr_array_add (argv, n_hosts);
  g_ptr_array_add (argv, (char *)(config->keep ? "keep" : "owned"));
  g_ptr_array_add (argv, (char *)(config->bare ? "bare" : "full"));
  for (guint i = 0; share[i]; i++)
    g_ptr_array_add (argv, share[i]);
  g_ptr_array_add (argv, (char *)"--");
  for (guint i = 0; config->outside && config->outside[i]; i++)
    g_ptr_array_add (argv, (char *)config->outside[i]);
  g_ptr_array_add (argv, NULL);
  spawned = spawn ((char **)argv->pdata, pair[1], config->keep, ret_pid, error);
  close (pair[1]);
  if (spawned)
    return pair[0];
  close (pair[0]);
  return -1;
}
