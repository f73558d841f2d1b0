#include "grid/runtime/sandbox/helper/inf-shared-paths.h"

#include "common/inf-error.h"
#include "grid/runtime/folder/inf-placeholder.h"
#include "grid/runtime/sandbox/helper/inf-path-fd.h"
#include "grid/runtime/sandbox/inf-sandbox-config.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <errno.h>
#include <string.h>
#include <sys/stat.h>

/* Decides where the job's folder appears in the sandbox, and which software must be mounted on top
 * of it. The two can be nested in any order: a home directory can contain a prefix, which contains
 * the working directory. */

#define MAX_LINKS 40
#define MAX_ENTRIES 4096

/* The values are in order of precedence, for mounts at the same path. */
typedef enum
{
  MOUNT_SHARED,
  MOUNT_SHARED_BY_LINK, /* the software has a link in the shared path */
  MOUNT_SOFTWARE,
} MountKind;

typedef struct
{
  MountKind kind;
  char *path;
  const char *folder_path; /* the shared path; NULL for software */
} Mount;

static void
mount_clear (gpointer data)
{
  g_free (((Mount *)data)->path);
}

static int
compare_mounts (gconstpointer a, gconstpointer b)
{
  const Mount *left = a, *right = b;
  int order = strcmp (left->path, right->path);

  return order != 0 ? order : (int)left->kind - (int)right->kind;
}

static gboolean
is_reserved (const char *path)
{
  return g_str_equal (path, "/") || inf_path_is_within (path, "/proc")
         || inf_path_is_within (path, "/sys") || inf_path_is_within (path, "/infinity")
         || (inf_path_is_within (path, "/dev") && !g_str_has_prefix (path, "/dev/shm/"));
}

/* Returns the path that @path leads to when the job follows the links in its software, or NULL if
 * they form a loop. */
static char *
resolve_links (InfPathFd system_fd, const char *path)
{
  g_autofree char *resolved = g_strdup (path);
  gsize end = 0;

  for (guint n_links = 0; resolved[end] && n_links <= MAX_LINKS;)
    {
      end += 1 + strcspn (resolved + end + 1, "/");
      g_autofree char *prefix = g_strndup (resolved, end);
      g_auto (InfPathFd) fd = inf_path_fd_open (system_fd, prefix);
      g_autofree char *target = inf_path_fd_read_link (fd);
      if (!target || g_str_equal (prefix, "/tmp") || is_reserved (prefix))
        continue;

      g_autofree char *parent = g_path_get_dirname (prefix);
      g_autofree char *joined
          = g_build_filename (*target == '/' ? "/" : parent, target, resolved + end, NULL);
      g_free (resolved);
      /* GLib preserves two leading slashes. */
      resolved = g_canonicalize_filename (joined + strspn (joined, "/"), "/");
      end = 0;
      n_links++;
    }
  return resolved[end] ? NULL : g_steal_pointer (&resolved);
}

static gboolean
fail_to_share (const char *path, const char *reason, GError **error)
{
  return inf_error_set (error, INF_ERROR_FAILED, "cannot put the job's folder at '%s': %s", path,
                        reason);
}

/* Keeps the software's entries visible if @path is both a software mount and a shared path. They
 * are not among the job's inputs. */
static gboolean
list_covered_entries (GArray *mounts, InfPathFd system_fd, const char *path, GError **error)
{
  g_auto (InfPathFd) fd = inf_path_fd_open (system_fd, path);

  if (inf_path_fd_get_type (fd) != S_IFDIR)
    return TRUE;
  g_auto (GStrv) names = inf_path_fd_list (fd, MAX_ENTRIES - MIN (mounts->len, MAX_ENTRIES));
  if (!names)
    return fail_to_share (
        path, errno == E2BIG ? "the software has too many files there" : g_strerror (errno), error);
  for (char **name = names; *name; name++)
    g_array_append_vals (mounts, &(Mount){ MOUNT_SOFTWARE, g_build_filename (path, *name, NULL) },
                         1);
  return TRUE;
}

static gboolean
list_mounts (GArray *mounts, InfSandboxConfig *config, InfPathFd system_fd, GError **error)
{
  for (guint i = 0; config->software_mounts[i]; i++)
    g_array_append_vals (mounts, &(Mount){ MOUNT_SOFTWARE, g_strdup (config->software_mounts[i]) },
                         1);
  for (guint i = 0; config->shared_paths[i]; i++)
    {
      const char *path = config->shared_paths[i];
      char *resolved = resolve_links (system_fd, path);

      if (!resolved)
        return fail_to_share (path, g_strerror (ELOOP), error);
      gboolean is_linked = !g_str_equal (resolved, path);
      const Mount mount = { is_linked ? MOUNT_SHARED_BY_LINK : MOUNT_SHARED, resolved, path };
      g_array_append_val (mounts, mount);
      if (is_reserved (mount.path) || (is_linked && g_str_equal (mount.path, "/tmp")))
        return fail_to_share (path, "the sandbox needs that path itself", error);
      if (g_strv_contains ((const char *const *)config->software_mounts, mount.path)
          && !list_covered_entries (mounts, system_fd, mount.path, error))
        return FALSE;
    }
  g_array_sort (mounts, compare_mounts);
  return TRUE;
}

static InfPathFd
open_or_create_directories (InfPathFd folder_fd, const char *path)
{
  g_auto (GStrv) names = g_strsplit (path + 1, "/", -1);
  InfPathFd fd = inf_path_fd_open (folder_fd, "/");

  for (char **name = names; fd >= 0 && *name; name++)
    {
      g_auto (InfPathFd) parent_fd = fd;
      fd = inf_path_fd_open_or_create (parent_fd, *name, -1);
    }
  return fd;
}

/* Returns whether a shared path is a file that belongs to the software instead of the inputs. */
static gboolean
is_software_file (InfPathFd system_fd, InfPathFd folder_fd, const Mount *mount)
{
  g_auto (InfPathFd) fd = inf_path_fd_open (system_fd, mount->path);

  if (inf_path_fd_get_type (fd) != S_IFREG)
    return FALSE;
  g_auto (InfPathFd) input_fd = inf_path_fd_open (folder_fd, mount->folder_path);
  struct stat info;
  return input_fd < 0 || (fstat (input_fd, &info) == 0 && inf_is_placeholder (&info));
}

/**
 * inf_shared_paths_add:
 * @tree: already has the job's scratch directories
 * @system_fd: the job's software
 * @folder_fd: the job's folder, which mirrors the root directory
 * @error: #INF_ERROR_FAILED
 *
 * Adds the shared paths to @tree, and the software mounts that a writable directory would cover.
 * Shared paths that the folder lacks are created as directories.
 */
gboolean
inf_shared_paths_add (InfMountTree *tree, InfSandboxConfig *config, int system_fd, int folder_fd,
                      GError **error)
{
  g_autoptr (GArray) mounts = g_array_new (FALSE, FALSE, sizeof (Mount));
  g_autoptr (GHashTable) shared = g_hash_table_new (g_str_hash, g_str_equal); /* path → Mount */

  g_array_set_clear_func (mounts, mount_clear);
  if (!list_mounts (mounts, config, system_fd, error))
    return FALSE;
  for (guint i = 0; i < mounts->len; i++)
    {
      Mount *mount = &g_array_index (mounts, Mount, i);
      const char *cover = inf_mount_tree_find_writable (tree, mount->path);
      const Mount *outer = cover ? g_hash_table_lookup (shared, cover) : NULL;

      if (g_hash_table_contains (shared, mount->path) || is_reserved (mount->path))
        continue;
      if (mount->kind == MOUNT_SOFTWARE)
        {
          gboolean is_covered = cover && !g_str_equal (cover, mount->path);
          InfPathFd fd = is_covered ? inf_path_fd_open (system_fd, mount->path) : -1;

          if (fd >= 0)
            inf_mount_tree_add (tree, mount->path, INF_MOUNT_READ_ONLY, fd);
          continue;
        }
      if (is_software_file (system_fd, folder_fd, mount))
        continue;

      g_hash_table_insert (shared, mount->path, mount);
      g_auto (InfPathFd) fd = open_or_create_directories (folder_fd, mount->folder_path);
      /* A nested path gets no mount of its own, because rename() cannot cross mounts. */
      if (outer && outer->kind == MOUNT_SHARED && mount->kind == MOUNT_SHARED)
        continue;
      if (fd < 0)
        return fail_to_share (mount->folder_path, g_strerror (errno), error);
      inf_mount_tree_add (tree, mount->path, INF_MOUNT_WRITABLE, g_steal_fd (&fd));
    }
  return TRUE;
}
