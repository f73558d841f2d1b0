#include "grid/runtime/sandbox/helper/inf-scratch.h"

#include "common/inf-dir.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"

#include <fcntl.h>
#include <fnmatch.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Limits for listing the files that a job left in /tmp and /dev/shm. The job may still be
 * running, so the scan is bounded and follows no links. The names must fit into one message. */
#define MAX_FILES 50
#define MAX_PATH_BYTES 512
#define MAX_ENTRIES 20000

/* Files that are not reported as left behind: session files and caches of Open MPI, OpenMP,
 * Java and the C library. */
static const char *const ignored[] = {
  "/tmp/hsperfdata_*",     "/dev/shm/__KMP_REGISTERED_LIB_*",
  "/dev/shm/open_mpi.*",   "/dev/shm/osc_rdma.*",
  "/dev/shm/osc_sm.*",     "/dev/shm/sem.*",
  "/dev/shm/sm_segment.*", "/dev/shm/vader_segment.*",
};

typedef struct
{
  GPtrArray *paths;
  guint n_entries;
} Scan;

static gboolean
is_ignored (const char *path)
{
  if (g_str_has_prefix (path, "/infinity/"))
    path += strlen ("/infinity");
  for (guint i = 0; i < G_N_ELEMENTS (ignored); i++)
    if (fnmatch (ignored[i], path, 0) == 0)
      return TRUE;
  return FALSE;
}

/* Returns whether mkdtemp() or mkstemp() has probably made the entry @name of @dir_fd. No user
 * looks for an output under a random name. These functions allow access only to the owner. */
static gboolean
is_anonymous (int dir_fd, const char *name)
{
  struct stat info;

  return strstr (name, "tmp") && fstatat (dir_fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0
         && (info.st_mode & 077) == 0;
}

static void
add_path (Scan *scan, const char *path)
{
  g_ptr_array_add (scan->paths, g_utf8_make_valid (path, MIN (strlen (path), MAX_PATH_BYTES)));
}

/* Scans the subdirectory @name of @parent_fd. @path is that subdirectory's path as the job sees
 * it. */
static void
scan_directory (Scan *scan, int parent_fd, const char *name, const char *path)
{
  g_autoptr (DIR) stream = strlen (path) < MAX_PATH_BYTES ? inf_dir_open (parent_fd, name) : NULL;
  struct dirent *entry;
  struct stat info;

  if (!stream)
    {
      add_path (scan, path);
      return;
    }
  while (scan->paths->len < MAX_FILES && scan->n_entries++ < MAX_ENTRIES
         && (entry = readdir (stream)))
    {
      g_autofree char *child = g_strconcat (path, "/", entry->d_name, NULL);

      if (*entry->d_name == '.' || is_ignored (child)
          || is_anonymous (dirfd (stream), entry->d_name))
        continue;
      /* tmpfs always sets d_type. */
      if (entry->d_type == DT_DIR)
        scan_directory (scan, dirfd (stream), entry->d_name, child);
      else if (entry->d_type == DT_REG
               && (fstatat (dirfd (stream), entry->d_name, &info, AT_SYMLINK_NOFOLLOW) < 0
                   || info.st_size > 0))
        add_path (scan, child);
    }
}

/**
 * inf_scratch_list_files:
 * @scratch_dir: the job's $TMPDIR, which ends in "/tmp"
 *
 * Lists the regular files in the job's `/tmp` and `/dev/shm`, which vanish with the sandbox. A
 * directory that cannot be read is listed in place of its files. Empty and hidden files, such as
 * locks, caches and mount points, are left out, and so are those with random names.
 *
 * Returns: (transfer full): the first 50, as absolute paths inside the sandbox, in valid UTF-8
 */
GStrv
inf_scratch_list_files (const char *scratch_dir)
{
  Scan scan = { .paths = g_ptr_array_new () };

  scan_directory (&scan, AT_FDCWD, INF_STAGING_DIR "/tmp", scratch_dir);
  scan_directory (&scan, AT_FDCWD, INF_STAGING_DIR "/shm", "/dev/shm");
  g_ptr_array_add (scan.paths, NULL);
  return (GStrv)g_ptr_array_free (scan.paths, FALSE);
}
