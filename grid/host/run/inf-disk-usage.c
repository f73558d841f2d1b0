#include "grid/host/run/inf-disk-usage.h"

#include "common/inf-dir.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/inf-process-tree.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/kcmp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

/* A job's disk space consists of its directory and the unlinked files that its processes hold. An
 * ordinary user cannot get the size of a file that is only mapped, is in flight on a socket, or
 * belongs to a non-dumpable process. Those cases are detected, and make the result incomplete. */

#define SECTOR_BYTES 512
#define ENTRY_BYTES 4096

G_DEFINE_AUTOPTR_CLEANUP_FUNC (FILE, fclose)

typedef struct
{
  InfDiskUsage usage;
  GHashTable *counted; /* of guint64: the inodes that can be found more than once */
  dev_t device;
  dev_t mount_device; /* as in /proc/PID/maps; differs from @device on Btrfs */
  dev_t overlay_device;
  GCancellable *cancellable;
} Scan;

/* Uses cached attributes, because a file in a shared folder could block on another host. */
static gboolean
examine (int dir_fd, const char *name, int flags, struct statx *ret_info)
{
  return statx (dir_fd, name, flags | AT_EMPTY_PATH | AT_STATX_DONT_SYNC,
                STATX_BASIC_STATS | STATX_MNT_ID, ret_info)
         == 0;
}

static void
count (Scan *scan, const struct statx *info)
{
  gboolean is_unique = info->stx_nlink == 1 || (S_ISDIR (info->stx_mode) && info->stx_nlink > 0);

  if (is_unique || g_hash_table_add (scan->counted, g_memdup2 (&info->stx_ino, sizeof (guint64))))
    scan->usage.size_bytes += MAX (info->stx_blocks * SECTOR_BYTES, ENTRY_BYTES);
}

static const char *
read_name (Scan *scan, DIR *dir)
{
  const struct dirent *entry
      = g_cancellable_is_cancelled (scan->cancellable) ? NULL : inf_dir_read (dir);

  return entry ? entry->d_name : NULL;
}

/* A directory on the path from the job directory to the one being read. */
typedef struct
{
  guint64 inode;
  GSList *unvisited; /* the names of subdirectories */
} Level;

static void
level_clear (gpointer level)
{
  g_slist_free_full (((Level *)level)->unvisited, g_free);
}

/* Counts the entries of a directory and appends it to @levels. Returns its descriptor, or -1. */
static int
enter (Scan *scan, GArray *levels, int parent_fd, const char *name)
{
  inf_autofd int fd = openat (parent_fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
  /* The job can replace @name with a link at any time, but not this path. */
  g_autofree char *path = g_strdup_printf ("/proc/self/fd/%d", fd);
  struct statx info;

  if (fd < 0 || !examine (fd, "", 0, &info))
    return -1;
  if ((info.stx_mode & 0500) != 0500 && access (path, R_OK | X_OK) != 0)
    chmod (path, info.stx_mode | 0500);
  g_autoptr (DIR) dir = opendir (path);
  if (!dir)
    return -1;
  Level level = { info.stx_ino };
  while ((name = read_name (scan, dir)))
    {
      if (!examine (fd, name, AT_SYMLINK_NOFOLLOW, &info))
        {
          scan->usage.is_incomplete = TRUE;
          continue;
        }
      count (scan, &info);
      if (S_ISDIR (info.stx_mode))
        level.unvisited = g_slist_prepend (level.unvisited, g_strdup (name));
    }
  g_array_append_val (levels, level);
  return g_steal_fd (&fd);
}

/* Returns the parent of @fd, or -1 if the job has moved the directory out of @parent. */
static int
leave (int fd, const Level *parent)
{
  inf_autofd int parent_fd = openat (fd, "..", O_PATH | O_CLOEXEC);
  struct statx info;

  return examine (parent_fd, "", 0, &info) && info.stx_ino == parent->inode
             ? g_steal_fd (&parent_fd)
             : -1;
}

/* Holds only one directory open and does not recurse, so that any depth works. */
static void
count_tree (Scan *scan, const char *path)
{
  g_autoptr (GArray) levels = g_array_new (FALSE, FALSE, sizeof (Level));
  inf_autofd int fd = enter (scan, levels, AT_FDCWD, path);

  g_array_set_clear_func (levels, level_clear);
  while (fd >= 0)
    {
      Level *level = &g_array_index (levels, Level, levels->len - 1);
      g_autofree char *name = level->unvisited ? level->unvisited->data : NULL;

      if (!name && levels->len == 1)
        return;
      level->unvisited = g_slist_delete_link (level->unvisited, level->unvisited);
      int next_fd = name ? enter (scan, levels, fd, name) : leave (fd, level - 1);
      if (!name)
        g_array_set_size (levels, levels->len - 1);
      else if (next_fd < 0)
        {
          scan->usage.is_incomplete = TRUE;
          continue;
        }
      close (fd);
      fd = next_fd;
    }
  scan->usage.is_incomplete = TRUE;
}

static gboolean
has_files_in_flight (const char *thread_dir, const char *fd_name)
{
  g_autofree char *path = g_build_filename (thread_dir, "fdinfo", fd_name, NULL);
  g_autofree char *text = NULL;

  return g_file_get_contents (path, &text, NULL, NULL) && strstr (text, "scm_fds:")
         && !strstr (text, "scm_fds: 0\n");
}

static gboolean
is_job_device (const Scan *scan, dev_t device)
{
  return device != 0
         && (device == scan->device || device == scan->mount_device
             || device == scan->overlay_device);
}

/* Counts the target of a link in /proc if it is an unlinked file. Returns its mode, or 0. */
static mode_t
count_if_unlinked (Scan *scan, int dir_fd, const char *name)
{
  struct statx info;

  if (!examine (dir_fd, name, 0, &info))
    return 0;
  if (info.stx_nlink == 0 && is_job_device (scan, makedev (info.stx_dev_major, info.stx_dev_minor)))
    count (scan, &info);
  return info.stx_mode;
}

/* Returns FALSE if the thread has exited. Its process may have other threads. */
static gboolean
count_descriptors (Scan *scan, const char *thread_dir)
{
  g_autofree char *fd_path = g_build_filename (thread_dir, "fd", NULL);
  g_autofree char *status_path = g_build_filename (thread_dir, "status", NULL);
  g_autofree char *status = NULL;
  g_autoptr (DIR) dir = opendir (fd_path);
  const char *name;

  if (!g_file_get_contents (status_path, &status, NULL, NULL) || !strstr (status, "\nVmSize:"))
    return FALSE;
  scan->usage.is_incomplete |= !dir;
  while ((name = read_name (scan, dir)))
    if (S_ISSOCK (count_if_unlinked (scan, dirfd (dir), name)))
      scan->usage.is_incomplete |= has_files_in_flight (thread_dir, name);
  if (dir)
    {
      count_if_unlinked (scan, dirfd (dir), "../exe");
      count_if_unlinked (scan, dirfd (dir), "../cwd");
    }
  return TRUE;
}

/* Returns: (transfer full) (nullable): the /proc directory of one live thread of the process */
static char *
count_process (Scan *scan, gint64 pid)
{
  g_autofree char *path = g_strdup_printf ("/proc/%" G_GINT64_FORMAT "/task", pid);
  g_autoptr (DIR) threads = opendir (path);
  long counted_tid = 0;
  const char *name;

  while ((name = read_name (scan, threads)))
    {
      g_autofree char *thread_dir = g_build_filename (path, name, NULL);

      /* Threads usually share their descriptors, but need not. */
      if (syscall (SYS_kcmp, counted_tid, atol (name), KCMP_FILES, 0, 0) != 0
          && count_descriptors (scan, thread_dir))
        counted_tid = atol (name);
    }
  return counted_tid ? g_strdup_printf ("%s/%ld", path, counted_tid) : NULL;
}

static gboolean
maps_uncounted_file (Scan *scan, const char *thread_dir)
{
  g_autofree char *path = g_build_filename (thread_dir, "maps", NULL);
  g_autoptr (FILE) maps = fopen (path, "re");
  g_autofree char *line = NULL;
  gsize size = 0;
  guint high, low;
  guint64 inode;

  if (!maps)
    return errno == EACCES;
  while (getline (&line, &size, maps) > 0)
    if (g_str_has_suffix (line, " (deleted)\n")
        && sscanf (line, "%*s %*s %*s %x:%x %" G_GUINT64_FORMAT, &high, &low, &inode) == 3
        && is_job_device (scan, makedev (high, low))
        && !g_hash_table_contains (scan->counted, &inode))
      return TRUE;
  return FALSE;
}

static dev_t
find_mount_device (guint64 mount_id)
{
  g_autoptr (FILE) mounts = fopen ("/proc/self/mountinfo", "re");
  guint id, high, low;

  while (mounts && fscanf (mounts, "%u %*u %u:%u%*[^\n]", &id, &high, &low) == 3)
    if (id == mount_id)
      return makedev (high, low);
  return 0;
}

/* Returns: (transfer full) (element-type gint64): @root_pid and its descendants. Scans that wait
 * here together share one reading of /proc, which begins after each of them has arrived. */
static GArray *
list_processes (gint64 root_pid)
{
  static GMutex lock;
  static InfProcessTree *tree;
  static gint64 began_us;
  gint64 arrived_us = g_get_monotonic_time ();
  G_GNUC_UNUSED g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  if (began_us <= arrived_us)
    {
      began_us = g_get_monotonic_time ();
      inf_process_tree_free (tree);
      tree = inf_process_tree_read_without_times ("/proc");
    }
  return inf_process_tree_list (tree, root_pid);
}

static void
count_processes (Scan *scan, gint64 root_pid)
{
  g_autoptr (GArray) pids = list_processes (root_pid);
  g_autoptr (GPtrArray) threads = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < pids->len; i++)
    g_ptr_array_add (threads, count_process (scan, g_array_index (pids, gint64, i)));
  for (guint i = 0; i < threads->len && !scan->usage.is_incomplete; i++)
    scan->usage.is_incomplete = threads->pdata[i] && maps_uncounted_file (scan, threads->pdata[i]);
}

/**
 * inf_disk_usage_measure:
 * @path: a job's directory, which the job may be changing
 * @overlay_device: that of the overlay through which the job sees @path, or 0
 * @root_pid: the ancestor of the job's processes, or 0 if there are none
 * @cancellable: (nullable): makes the result meaningless
 *
 * Blocks. Follows no symbolic links. Makes unreadable directories readable for their owner.
 */
InfDiskUsage
inf_disk_usage_measure (const char *path, dev_t overlay_device, gint64 root_pid,
                        GCancellable *cancellable)
{
  g_autoptr (GHashTable) counted
      = g_hash_table_new_full (g_int64_hash, g_int64_equal, g_free, NULL);
  Scan scan = { .counted = counted, .overlay_device = overlay_device, .cancellable = cancellable };
  struct statx info;

  /* In this order, a file that is unlinked during the scan cannot count twice. */
  if (root_pid > 0 && examine (AT_FDCWD, path, 0, &info))
    {
      scan.device = makedev (info.stx_dev_major, info.stx_dev_minor);
      scan.mount_device = find_mount_device (info.stx_mnt_id);
      count_processes (&scan, root_pid);
    }
  count_tree (&scan, path);
  return scan.usage;
}
