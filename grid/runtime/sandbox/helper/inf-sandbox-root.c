#include "grid/runtime/sandbox/helper/inf-sandbox-root.h"

#include "common/inf-error.h"
#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/runtime/sandbox/helper/inf-mount-tree.h"
#include "grid/runtime/sandbox/helper/inf-path-fd.h"
#include "grid/runtime/sandbox/helper/inf-shared-paths.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/helper/inf-system-tree.h"
#include "grid/runtime/sandbox/inf-job-clock.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/software/inf-device-paths.h"
#include "grid/software/inf-launch-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

/* If the job's folder is on another host, its server may not be up until the first command starts,
 * and reaching it takes the helper's event loop. A child process then assembles the root on
 * demand. It keeps the capabilities that the helper drops, and exits before any command runs. */

/* Shared with the child process and the commands. */
struct _InfSandboxRoot
{
  int child_fd; /* a byte starts the child process, and its exit closes the socket; or -1 */
  gboolean is_ready;
  char problem[1024];
};

/* The software's files at these paths are hidden. Bubblewrap fills /proc and /dev. */
static const char *const reserved_dirs[] = { "/proc", "/dev", "/sys", "/infinity" };

/* hwloc needs these paths to find cores and memory. The rest of /sys would reveal the host's
 * network. */
static const char *const sys_paths[] = { "/sys/devices/system", "/sys/kernel/mm" };

static const char *const etc_names[]
    = { "passwd", "group", "nsswitch.conf", "hosts", "ld.so.preload" };

/* @from is a trusted path. */
static gboolean
add_path (InfMountTree *tree, const char *from, const char *to, InfMountAccess access,
          GError **error)
{
  InfPathFd fd = open (from, O_PATH | O_CLOEXEC);

  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", from);
  inf_mount_tree_add (tree, to, access, fd);
  return TRUE;
}

/* Adds the files that inf_staging_mount() has named @prefix-N. */
static gboolean
add_binds (InfMountTree *tree, GPtrArray *binds, GError **error)
{
  for (guint i = 0; i < binds->len; i++)
    {
      const InfSandboxBind *bind = binds->pdata[i];
      g_autofree char *from = g_strdup_printf (INF_STAGING_DIR "/bind-%u", i);

      if (!add_path (tree, from, bind->sandbox_path, INF_MOUNT_READ_ONLY, error))
        return FALSE;
    }
  return TRUE;
}

static gboolean
add_parts_of_sys (InfMountTree *tree, GError **error)
{
  for (guint i = 0; i < G_N_ELEMENTS (sys_paths); i++)
    add_path (tree, sys_paths[i], sys_paths[i], INF_MOUNT_READ_ONLY, NULL);
  return add_path (tree, INF_STAGING_INTERFACES, "/sys/class/net", INF_MOUNT_READ_ONLY, error);
}

/* Drivers find their hardware in /sys. A new sysfs shows only the job's network interfaces. */
static gboolean
add_new_sys (InfMountTree *tree, GError **error)
{
  const unsigned long flags = MS_RDONLY | MS_NOSUID | MS_NODEV | MS_NOEXEC;

  if (mount ("sys", INF_STAGING_SYSFS, "sysfs", flags, NULL) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount a new /sys for the device");
  return add_path (tree, INF_STAGING_SYSFS, "/sys", INF_MOUNT_READ_ONLY, error);
}

/* Moves the software's cache aside without reading it; see infinity-add-driver.c. */
static gboolean
add_loader_cache (InfMountTree *tree, InfPathFd system_fd, GError **error)
{
  g_auto (InfPathFd) old_fd = inf_path_fd_open (system_fd, INF_LOADER_CACHE_PATH);

  if (inf_path_fd_get_type (old_fd) == S_IFREG)
    inf_mount_tree_add (tree, INF_DEVICE_OLD_CACHE_PATH, INF_MOUNT_READ_ONLY, g_steal_fd (&old_fd));
  return add_path (tree, INF_STAGING_LOADER_CACHE, INF_LOADER_CACHE_PATH, INF_MOUNT_WRITABLE,
                   error);
}

static gboolean
add_hardware (InfMountTree *tree, InfSandboxConfig *config, InfPathFd system_fd, GError **error)
{
  if (!inf_sandbox_config_has_device (config))
    return add_parts_of_sys (tree, error);
  return add_new_sys (tree, error) && add_loader_cache (tree, system_fd, error);
}

static gboolean
add_own_files (InfMountTree *tree, InfSandboxConfig *config, GError **error)
{
  for (guint i = 0; i < G_N_ELEMENTS (etc_names); i++)
    {
      g_autofree char *from = g_strconcat (INF_STAGING_DIR "/etc/", etc_names[i], NULL);
      g_autofree char *to = g_strconcat ("/etc/", etc_names[i], NULL);

      if (!add_path (tree, from, to, INF_MOUNT_READ_ONLY, error))
        return FALSE;
    }
  if (!add_path (tree, INF_STAGING_LOOKUPS, INF_LOOKUP_TABLE_PATH, INF_MOUNT_WRITABLE, error))
    return FALSE;
  if (!add_path (tree, INF_STAGING_CLOCK, INF_JOB_CLOCK_PATH, INF_MOUNT_READ_ONLY, error))
    return FALSE;
  return add_binds (tree, config->binds, error);
}

static gboolean
add_scratch_dirs (InfMountTree *tree, InfSandboxConfig *config, GError **error)
{
  const char *scratch_dir = inf_sandbox_config_get_scratch_dir (config);
  g_autofree char *cache_path = inf_sandbox_config_dup_cache_path (config);

  if (!add_path (tree, INF_STAGING_DIR "/tmp", scratch_dir, INF_MOUNT_WRITABLE, error)
      || !add_path (tree, INF_STAGING_DIR "/shm", "/dev/shm", INF_MOUNT_WRITABLE, error))
    return FALSE;
  if (!*config->cache_dir)
    return TRUE;
  return add_path (tree, INF_STAGING_CACHE, cache_path, INF_MOUNT_WRITABLE, error)
         && add_path (tree, INF_STAGING_CACHE, INF_KEPT_CACHE_DIR, INF_MOUNT_WRITABLE, error);
}

static gboolean
assemble (InfSandboxConfig *config, GError **error)
{
  const char *folder
      = inf_sandbox_config_mounts_folder (config) ? INF_STAGING_SHARED : INF_STAGING_JOB;
  g_auto (InfPathFd) system_fd = open (INF_STAGING_SYSTEM, O_PATH | O_CLOEXEC);
  g_auto (InfPathFd) folder_fd = open (folder, O_PATH | O_CLOEXEC);
  InfPathFd base_fd = inf_path_fd_open (system_fd, "/");

  if (base_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open the software environment");
  g_autoptr (InfMountTree) tree = inf_mount_tree_new (base_fd);
  for (guint i = 0; i < G_N_ELEMENTS (reserved_dirs); i++)
    inf_mount_tree_add (tree, reserved_dirs[i], INF_MOUNT_READ_ONLY, -1);
  return add_scratch_dirs (tree, config, error)
         && (config->shared_paths[0]
             || add_path (tree, folder, INF_SANDBOX_JOB_DIR, INF_MOUNT_WRITABLE, error))
         && inf_shared_paths_add (tree, config, system_fd, folder_fd, error)
         && add_hardware (tree, config, system_fd, error) && add_own_files (tree, config, error)
         && inf_mount_tree_mount (tree, INF_STAGING_ROOT, error);
}

static void G_GNUC_NORETURN
assemble_on_demand (InfSandboxRoot *self, InfSandboxConfig *config, int fd)
{
  g_autoptr (GError) error = NULL;
  char byte;

  /* Holding the FUSE device open would block this process forever if the client exits. */
  dup2 (fd, STDIN_FILENO);
  closefrom (STDERR_FILENO + 1);
  if (read (STDIN_FILENO, &byte, 1) == 1)
    self->is_ready = assemble (config, &error);
  if (error)
    g_strlcpy (self->problem, error->message, sizeof self->problem);
  _exit (0);
}

/**
 * inf_sandbox_root_new:
 * @error: #INF_ERROR_FAILED
 *
 * Assembles the root, or prepares to. Needs CAP_SYS_ADMIN, and the shared folder must be mounted.
 *
 * Returns: (transfer none) (nullable): the root, which lasts as long as the process
 */
InfSandboxRoot *
inf_sandbox_root_new (InfSandboxConfig *config, GError **error)
{
  InfSandboxRoot *self
      = mmap (NULL, sizeof *self, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  int fds[2];

  if (self == MAP_FAILED)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot allocate memory");
      return NULL;
    }
  *self = (InfSandboxRoot){ -1, FALSE, "the process that mounts the job's folder was killed" };
  if (!inf_system_tree_mount (config, error))
    return NULL;
  if (!inf_sandbox_config_mounts_folder (config))
    {
      self->is_ready = assemble (config, error);
      return self->is_ready ? self : NULL;
    }
  pid_t pid = -1;
  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) == 0)
    pid = fork ();
  if (pid < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED,
                           "cannot start the process that mounts the job's folder");
      return NULL;
    }
  if (pid == 0)
    assemble_on_demand (self, config, fds[1]);
  close (fds[1]);
  self->child_fd = fds[0];
  return self;
}

/**
 * inf_sandbox_root_wait:
 * @error: #INF_ERROR_FAILED
 *
 * Blocks until the root is complete, which can take as long as any access to the shared folder.
 * Call it in a command's own process, never in the helper.
 */
gboolean
inf_sandbox_root_wait (InfSandboxRoot *root, GError **error)
{
  char byte = 0;

  if (root->child_fd >= 0 && send (root->child_fd, &byte, 1, MSG_NOSIGNAL) == 1)
    while (recv (root->child_fd, &byte, 1, 0) < 0 && errno == EINTR)
      ;
  if (!root->is_ready)
    g_set_error_literal (error, INF_ERROR, INF_ERROR_FAILED, root->problem);
  return root->is_ready;
}

gboolean
inf_sandbox_root_is_ready (InfSandboxRoot *root)
{
  return root->is_ready;
}
