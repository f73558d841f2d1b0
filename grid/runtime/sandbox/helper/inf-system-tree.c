#include "grid/runtime/sandbox/helper/inf-system-tree.h"

#include "common/inf-error.h"
#include "grid/runtime/sandbox/helper/inf-mount-tree.h"
#include "grid/runtime/sandbox/helper/inf-path-fd.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "grid/software/inf-module-dirs.h"

#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <sys/mount.h>
#include <sys/stat.h>

/* The system tree is the software that a job sees: the host's, a layer over the host's /usr, or a
 * whole root from the cache. inf-sandbox-root.c adds the job's own files to it. */

/* With a merged /usr, these are links into it. On older systems they are directories. */
static const char *const program_dirs[]
    = { "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/libx32" };

/* The files in /etc that the dynamic loader and the C library read. */
static const char *const etc_paths[] = {
  "/etc/alternatives", "/etc/ld.so.cache", "/etc/ld.so.conf", "/etc/ld.so.conf.d", "/etc/localtime",
};

/* Language and library settings that Debian moves to /etc. Exposing everything that /usr links
 * to would leak secrets, such as TLS private keys, /etc/environment and Maven passwords. */
#define SETTINGS_GLOB                                                                              \
  "/etc/{java-*,R,python3*,perl,octave*,julia,"                                                    \
  "matplotlibrc,fonts,locale.alias,protocols,services,timezone}"

/* These files often hold tokens and passwords, so they are hidden regardless of their
 * permissions. */
static const char *const secret_names[] = { "Renviron.site", "jmxremote.password", "CPAN", NULL };

/* Shows the host's @from at @to, if it exists. */
static void
add_from_host (InfMountTree *tree, const char *from, const char *to, int flags)
{
  InfPathFd fd = open (from, O_PATH | O_CLOEXEC | flags);

  if (fd >= 0)
    inf_mount_tree_add (tree, to, INF_MOUNT_READ_ONLY, fd);
}

static gboolean
is_public (const struct stat *info)
{
  mode_t needed = S_ISDIR (info->st_mode) ? S_IROTH | S_IXOTH : S_IROTH;

  return (info->st_mode & needed) == needed;
}

/* Hides files that are not world-readable, because a job may run with the owner's uid. */
static void
hide_secrets (InfMountTree *tree, const char *path)
{
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  const char *name;
  struct stat info;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *child = g_build_filename (path, name, NULL);

      if (lstat (child, &info) != 0 || S_ISLNK (info.st_mode))
        continue;
      gboolean is_secret = !is_public (&info) || g_strv_contains (secret_names, name);
      if (is_secret)
        inf_mount_tree_add (tree, child, INF_MOUNT_READ_ONLY,
                            S_ISDIR (info.st_mode) ? -1
                                                   : open (INF_STAGING_EMPTY, O_PATH | O_CLOEXEC));
      else if (S_ISDIR (info.st_mode))
        hide_secrets (tree, child);
    }
}

static void
add_host_settings (InfMountTree *tree)
{
  glob_t found = { 0 };
  struct stat info;

  for (guint i = 0; i < G_N_ELEMENTS (etc_paths); i++)
    add_from_host (tree, etc_paths[i], etc_paths[i], 0);
  glob (SETTINGS_GLOB, GLOB_BRACE, NULL, &found);
  for (gsize i = 0; i < found.gl_pathc; i++)
    {
      const char *path = found.gl_pathv[i];

      if (stat (path, &info) != 0 || !is_public (&info))
        continue;
      add_from_host (tree, path, path, 0);
      hide_secrets (tree, path);
    }
  globfree (&found);
}

/* Replaces the host's module directories with the layer's, so that a module that was not detected
 * is missing instead of having another version. */
static void
hide_module_dirs (InfMountTree *tree, InfPathFd layer_fd, gboolean overlays_usr)
{
  g_auto (GStrv) dirs = inf_list_local_module_dirs ();

  for (char **dir = dirs; *dir; dir++)
    {
      InfPathFd fd = inf_path_fd_open (layer_fd, *dir);

      /* If the layer has a link or file in place of a parent, the overlay hides the directory. */
      if (fd >= 0 || !overlays_usr || (errno != ELOOP && errno != ENOTDIR))
        inf_mount_tree_add (tree, *dir, INF_MOUNT_READ_ONLY, fd);
    }
}

/**
 * inf_system_tree_overlay_usr:
 * @layer_usr_fd: a directory
 * @error: #INF_ERROR_FAILED
 *
 * Mounts the union of @layer_usr_fd and the host's /usr on @target, read-only.
 */
gboolean
inf_system_tree_overlay_usr (int layer_usr_fd, const char *target, GError **error)
{
  g_autofree char *options
      = g_strdup_printf ("lowerdir=/proc/self/fd/%d:/usr,userxattr", layer_usr_fd);

  if (mount ("software", target, "overlay", MS_RDONLY | MS_NOSUID | MS_NODEV, options) == 0)
    return TRUE;
  return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot mount an overlay on /usr");
}

static gboolean
add_usr (InfMountTree *tree, InfPathFd layer_fd, gboolean overlays_usr, GError **error)
{
  g_auto (InfPathFd) usr_fd = inf_path_fd_open (layer_fd, "/usr");

  if (overlays_usr && inf_path_fd_get_type (usr_fd) != S_IFDIR)
    return inf_error_set (error, INF_ERROR_FAILED,
                          "the software environment's /usr is not a directory");
  if (overlays_usr && !inf_system_tree_overlay_usr (usr_fd, INF_STAGING_USR, error))
    return FALSE;
  add_from_host (tree, overlays_usr ? INF_STAGING_USR : "/usr", "/usr", 0);
  for (guint i = 0; i < G_N_ELEMENTS (program_dirs); i++)
    {
      g_auto (InfPathFd) own_fd = inf_path_fd_open (layer_fd, program_dirs[i]);

      if (own_fd < 0)
        add_from_host (tree, program_dirs[i], program_dirs[i], O_NOFOLLOW);
    }
  return TRUE;
}

/**
 * inf_system_tree_mount:
 * @error: #INF_ERROR_FAILED
 *
 * Makes the job's software available at %INF_STAGING_SYSTEM. Needs CAP_SYS_ADMIN.
 */
gboolean
inf_system_tree_mount (InfSandboxConfig *config, GError **error)
{
  gboolean has_software = *config->software_tree != '\0';

  /* inf_staging_mount() has mounted the cache entry there, and a whole root needs nothing else. */
  if (has_software && !config->is_layer)
    return TRUE;

  g_auto (InfPathFd) layer_fd = has_software ? open (INF_STAGING_SYSTEM, O_PATH | O_CLOEXEC) : -1;
  g_autoptr (InfMountTree) tree = inf_mount_tree_new (inf_path_fd_open (layer_fd, "/"));
  if (!add_usr (tree, layer_fd, config->overlays_usr, error))
    return FALSE;
  if (has_software)
    hide_module_dirs (tree, layer_fd, config->overlays_usr);
  else
    add_host_settings (tree);
  return inf_mount_tree_mount (tree, INF_STAGING_SYSTEM, error);
}
