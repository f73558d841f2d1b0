#include "grid/runtime/mpi/step/inf-step-undo.h"

#include "grid/runtime/mpi/step/inf-step-frame.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <mntent.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <time.h>
#include <unistd.h>

/* Undoes what an array task has done to the job folder.
 *
 * A table describes the folder as of the last commit. A commit examines only the paths that inotify
 * has reported, and a rollback compares everything. A file's checksum shows that a task has only
 * appended to it. The files that tasks keep changing also have a copy. */

#define EVENTS                                                                                     \
  (IN_CREATE | IN_DELETE | IN_MOVE | IN_MODIFY | IN_CLOSE_WRITE | IN_ATTRIB | IN_EXCL_UNLINK)
/* The budget for reading and copying files keeps that to a few percent of the tasks' time. */
#define FIRST_BUDGET_BYTES (16 << 20)
#define BUDGET_BYTES_PER_TASK (64 << 10)
#define BUDGET_BYTES_PER_US 16
#define MIN_CHARGED_BYTES 4096
/* A rollback must fit into the shortest grace period. */
#define MAX_FILE_BYTES (128 << 20)
#define N_COPIES 32
/* Changes within one tick of the kernel's clock get the same timestamp. */
#define TICK_US 10000

/* @sum: of the whole words; @rest: the bytes after them */
typedef struct
{
  uint64_t sum, rest;
} Checksum;

typedef struct Copy Copy;

typedef struct
{
  const char *path;
  mode_t mode;     /* 0 if it does not exist */
  unsigned commit; /* the last one that examined it */
  ino_t inode;
  off_t size_bytes;
  struct timespec mtime, ctime;
  bool is_recent;  /* its timestamps may not show another change */
  bool is_touched; /* inotify has reported it since */
  bool has_checksum;
  bool is_input; /* no finished task has changed it */
  Checksum checksum;
  Copy *copy;
  char *target; /* of a link */
} Entry;

struct Copy
{
  int fd; /* an unnamed file; 0 until it is needed */
  Entry *entry;
};

static struct
{
  void *entries; /* a tsearch() tree, by path */
  long n_files, n_inputs;
  unsigned commit;
  long long commit_us, budget_bytes;
  int inotify_fd;  /* -1 if each commit scans the folder */
  Entry **watched; /* by watch descriptor */
  int n_watched;
  bool needs_scan;
  bool is_incomplete; /* something could not be examined or restored */
  bool has_lost_inputs;
  Copy copies[N_COPIES];
  unsigned next_copy;
} folder;

static int
compare_paths (const void *a, const void *b)
{
  return strcmp (((const Entry *)a)->path, ((const Entry *)b)->path);
}

static Entry *
find_entry (const char *path)
{
  Entry **found = tfind (&(Entry){ path }, &folder.entries, compare_paths);

  return found ? *found : NULL;
}

/* The folder is mounted wherever the file system of the working directory is writable. */
static void
visit_roots (void (*visit) (const char *))
{
  FILE *mounts = setmntent ("/proc/self/mounts", "re");
  struct stat own, info;
  bool is_found = false;

  for (struct mntent *mount; mounts && stat (".", &own) == 0 && (mount = getmntent (mounts));)
    if (hasmntopt (mount, MNTOPT_RW) && stat (mount->mnt_dir, &info) == 0
        && info.st_dev == own.st_dev && mount->mnt_dir[1])
      {
        visit (mount->mnt_dir);
        is_found = true;
      }
  if (mounts)
    endmntent (mounts);
  folder.is_incomplete |= !is_found;
}

static void
visit_child (const char *dir, const char *name, void (*visit) (const char *))
{
  char *path = inf_step_need (malloc (strlen (dir) + strlen (name) + 2));

  sprintf (path, *name ? "%s/%s" : "%s%s", dir, name);
  visit (path);
  free (path);
}

static void
visit_children (const char *path, void (*visit) (const char *))
{
  struct statvfs system;

  /* Software is mounted inside the folder. */
  if (statvfs (path, &system) == 0 && (system.f_flag & ST_RDONLY))
    return;
  DIR *dir = opendir (path);
  for (struct dirent *item; dir && (item = readdir (dir));)
    if (strcmp (item->d_name, ".") != 0 && strcmp (item->d_name, "..") != 0)
      visit_child (path, item->d_name, visit);
  folder.is_incomplete |= !dir || closedir (dir) != 0;
}

/* Extends the @checksum of the first @from bytes of a file to its first @to bytes. */
static bool
extend_checksum (Checksum *checksum, int fd, off_t from, off_t to)
{
  static uint64_t words[8192];

  for (off_t offset = from - from % 8; offset < to; offset += sizeof words)
    {
      ssize_t n = MIN (to - offset, (off_t)sizeof words);

      if (pread (fd, words, (size_t)n, offset) != n)
        return false;
      for (ssize_t i = 0; i < n / 8; i++)
        {
          uint64_t mixed = (checksum->sum ^ words[i]) * 0x9e3779b97f4a7c15u;

          checksum->sum = (mixed ^ mixed >> 29) + 1;
        }
      checksum->rest = 0;
      memcpy (&checksum->rest, words + n / 8, (size_t)n % 8);
    }
  return true;
}

/* The kernel makes a reflink if it can. */
static bool
copy_content (int from, int to, off_t size_bytes)
{
  for (off64_t in = 0, out = 0; in < size_bytes;)
    if (copy_file_range (from, &in, to, &out, (size_t)(size_bytes - in), 0) <= 0)
      return false;
  return ftruncate (to, size_bytes) == 0;
}

static bool
spend (off_t size_bytes)
{
  if (size_bytes > MIN (folder.budget_bytes / 2, MAX_FILE_BYTES))
    return false;
  folder.budget_bytes -= MAX (size_bytes, MIN_CHARGED_BYTES);
  return true;
}

/* Overlays lack O_TMPFILE before Linux 6.10. */
static int
open_unnamed (void)
{
  char name[] = ".infinity-XXXXXX";
  int fd = open (".", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);

  if (fd < 0 && (fd = mkostemp (name, O_CLOEXEC)) >= 0)
    unlink (name);
  return fd;
}

static bool
has_copy (const Entry *entry)
{
  return entry->copy && entry->copy->entry == entry;
}

/* @entry: still describes the previous version of the file */
static void
save_content (Entry *entry, const struct stat *info)
{
  /* A file that one task has changed, or that the first has made, may be changed by each. */
  bool is_busy = entry->commit > 0 || folder.commit == 2;
  bool has_grown = S_ISREG (entry->mode) && entry->has_checksum && entry->inode == info->st_ino
                   && entry->size_bytes < info->st_size;
  bool is_whole = spend (info->st_size);
  /* Reading a long table after each row would be quadratic. If more than its end has changed, the
   * checksum will not match. */
  int fd = is_whole || (has_grown && info->st_size - entry->size_bytes <= MAX_FILE_BYTES)
               ? open (entry->path, O_RDONLY | O_CLOEXEC)
               : -1;
  Copy *copy = has_copy (entry) ? entry->copy : NULL;

  if (is_whole)
    entry->checksum = (Checksum){ 0 };
  entry->has_checksum
      = fd >= 0
        && extend_checksum (&entry->checksum, fd, is_whole ? 0 : entry->size_bytes, info->st_size);
  entry->copy = NULL;
  if (fd >= 0 && is_busy && is_whole)
    {
      entry->copy = copy = copy ? copy : &folder.copies[folder.next_copy++ % N_COPIES];
      if (copy->fd <= 0)
        copy->fd = open_unnamed ();
      copy->entry = copy_content (fd, copy->fd, info->st_size) ? entry : NULL;
    }
  if (fd >= 0)
    close (fd);
}

static bool
is_unchanged (const Entry *entry, const struct stat *info)
{
  return entry->mode == info->st_mode && entry->inode == info->st_ino
         && entry->size_bytes == info->st_size && entry->ctime.tv_sec == info->st_ctim.tv_sec
         && entry->ctime.tv_nsec == info->st_ctim.tv_nsec
         && !(entry->is_recent && entry->is_touched);
}

static void
record (const char *path)
{
  Entry *entry = find_entry (path);
  struct stat info = { 0 };
  char target[PATH_MAX];

  if (entry && entry->commit == folder.commit)
    return;
  folder.is_incomplete |= lstat (path, &info) != 0 && errno != ENOENT && errno != ENOTDIR;
  if (!entry && !info.st_mode)
    return;
  if (!entry)
    {
      entry = inf_step_need (calloc (1, sizeof *entry));
      entry->path = inf_step_need (strdup (path));
      inf_step_need (tsearch (entry, &folder.entries, compare_paths));
    }
  /* Other paths have changed too, without events of their own. */
  folder.needs_scan |= (S_ISDIR (entry->mode) && S_ISLNK (info.st_mode))
                       || (S_ISREG (info.st_mode) && info.st_nlink > 1);
  entry->is_input = folder.commit == 1 || (entry->is_input && is_unchanged (entry, &info));
  if (S_ISREG (info.st_mode) && !is_unchanged (entry, &info))
    save_content (entry, &info);
  ssize_t length = S_ISLNK (info.st_mode) ? readlink (path, target, sizeof target) : -1;
  free (entry->target);
  entry->target = length > 0 ? strndup (target, (size_t)length) : NULL;
  folder.n_files += !!info.st_mode - !!entry->mode;
  entry->mode = info.st_mode;
  entry->commit = folder.commit;
  entry->inode = info.st_ino;
  entry->size_bytes = info.st_size;
  entry->mtime = info.st_mtim;
  entry->ctime = info.st_ctim;
  entry->is_recent = info.st_ctime + 1 >= time (NULL);
  entry->is_touched = false;
}

static void
watch (Entry *entry)
{
  int number = inotify_add_watch (folder.inotify_fd, entry->path, EVENTS);
  struct stat info;

  if (number >= folder.n_watched)
    {
      folder.watched
          = inf_step_need (reallocarray (folder.watched, 2 * (size_t)number, sizeof entry));
      while (folder.n_watched < 2 * number)
        folder.watched[folder.n_watched++] = NULL;
    }
  const Entry *other = number < 0 ? NULL : folder.watched[number];
  /* A directory that is mounted twice has only one watch. */
  if (number < 0
      || (other && other != entry && lstat (other->path, &info) == 0
          && info.st_ino == entry->inode))
    {
      close (folder.inotify_fd);
      folder.inotify_fd = -1;
    }
  else
    folder.watched[number] = entry;
}

static void
record_tree (const char *path)
{
  record (path);
  Entry *entry = find_entry (path);
  if (!entry || !S_ISDIR (entry->mode))
    return;
  watch (entry);
  visit_children (path, record_tree);
}

/* A root may be a single file. */
static void
record_root (const char *path)
{
  record_tree (path);
  watch (inf_step_need (find_entry (path)));
}

static void
touch (const char *path)
{
  Entry *entry = find_entry (path);

  if (entry && entry->commit != folder.commit)
    entry->is_touched = true;
}

/* The files in a directory that has moved get no events. */
static void
note_moved_dir (const char *path)
{
  folder.needs_scan |= find_entry (path) != NULL;
}

static void
read_events (bool records)
{
  static _Alignas(struct inotify_event) char data[16384];
  const struct inotify_event *event;

  for (ssize_t n; (n = read (folder.inotify_fd, data, sizeof data)) > 0;)
    for (ssize_t offset = 0; offset < n; offset += (ssize_t)(sizeof *event + event->len))
      {
        event = (const void *)(data + offset);
        folder.needs_scan |= event->wd < 0;
        if (event->wd < 0)
          continue;
        const char *dir = folder.watched[event->wd]->path, *name = event->len ? event->name : "";
        visit_child (dir, name, touch);
        if (!records)
          continue;
        if (event->mask == (IN_MOVED_FROM | IN_ISDIR))
          visit_child (dir, name, note_moved_dir);
        visit_child (dir, name, event->mask & (IN_CREATE | IN_MOVED_TO) ? record_tree : record);
        record (dir);
      }
}

static void
forget_if_gone (const void *node, VISIT order, int depth)
{
  Entry *entry = *(Entry *const *)node;

  if (entry->commit != folder.commit && entry->mode)
    {
      entry->mode = 0;
      folder.n_files--;
    }
}

/* Makes the folder's present state the one to roll back to. No task may be running. */
void
inf_step_undo_commit (void)
{
  long long now_us = inf_step_now_us ();
  bool is_first = ++folder.commit == 1;

  if (is_first)
    folder.inotify_fd = inotify_init1 (IN_NONBLOCK | IN_CLOEXEC);
  folder.budget_bytes += folder.commit <= 2 ? FIRST_BUDGET_BYTES : BUDGET_BYTES_PER_TASK;
  folder.budget_bytes += is_first ? 0 : (now_us - folder.commit_us) * BUDGET_BYTES_PER_US;
  folder.commit_us = now_us;
  read_events (true);
  if (is_first || folder.needs_scan || folder.inotify_fd < 0)
    {
      /* An event's path may now lead through a link, so only what the scan reaches counts. */
      folder.commit += folder.needs_scan;
      visit_roots (record_root);
      twalk (folder.entries, forget_if_gone);
    }
  folder.needs_scan = false;
  if (is_first)
    folder.n_inputs = folder.n_files;
  if (folder.inotify_fd < 0)
    usleep (TICK_US);
}

/* Returns by how many entries the folder has grown between the first and the last commit. */
long
inf_step_undo_count_new_files (void)
{
  return folder.n_files - folder.n_inputs;
}

static void
fail_to_restore (const char *path)
{
  errno = 0;
  if (!folder.is_incomplete)
    inf_step_fail ("an interrupted task has changed '%s'", path);
  folder.is_incomplete = true;
}

static void
remove_new (const char *path)
{
  const Entry *entry = find_entry (path);
  struct stat info = { 0 };

  if (lstat (path, &info) == 0 && S_ISDIR (info.st_mode))
    {
      if ((info.st_mode & S_IRWXU) != S_IRWXU)
        chmod (path, info.st_mode | S_IRWXU);
      visit_children (path, remove_new);
    }
  if ((!entry || (entry->mode & S_IFMT) != (info.st_mode & S_IFMT)) && remove (path) != 0)
    fail_to_restore (path);
}

static bool
restore_content (const Entry *entry, const struct stat *info)
{
  int fd = open (entry->path, O_RDONLY | O_CLOEXEC);
  Checksum checksum = { 0 };
  bool is_intact = fd >= 0 && entry->has_checksum
                   && extend_checksum (&checksum, fd, 0, entry->size_bytes)
                   && memcmp (&checksum, &entry->checksum, sizeof checksum) == 0;

  close (fd);
  if (is_intact && info->st_size == entry->size_bytes)
    return true;
  /* Writing would change the file under its other names too. */
  if (info->st_nlink > 1)
    return false;
  if (is_intact)
    return truncate (entry->path, entry->size_bytes) == 0;
  fd = has_copy (entry) ? open (entry->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600) : -1;
  bool is_copied = fd >= 0 && copy_content (entry->copy->fd, fd, entry->size_bytes);
  return close (fd) == 0 && is_copied;
}

static bool
restore_entry (Entry *entry, const struct stat *info)
{
  if (S_ISDIR (entry->mode))
    return info->st_mode || mkdir (entry->path, 0700) == 0;
  if (entry->target)
    return (!info->st_mode || unlink (entry->path) == 0)
           && symlink (entry->target, entry->path) == 0;
  /* Special files are not delivered. */
  if (!S_ISREG (entry->mode) || restore_content (entry, info))
    return true;
  /* The submitter still has an input, such as the output of an earlier run that was being replaced.
   */
  entry->mode = 0;
  folder.has_lost_inputs = true;
  return entry->is_input && (!info->st_mode || unlink (entry->path) == 0);
}

/* The host takes an input with another modification time for an output. */
static bool
restore_attributes (const Entry *entry)
{
  return (S_ISLNK (entry->mode) || chmod (entry->path, entry->mode & ALLPERMS) == 0)
         && utimensat (AT_FDCWD, entry->path,
                       (struct timespec[]){ { 0, UTIME_OMIT }, entry->mtime }, AT_SYMLINK_NOFOLLOW)
                == 0;
}

/* Visits the entries in the order of their paths, so directories come before their files. */
static void
restore (const void *node, VISIT order, void *is_second_pass)
{
  Entry *entry = *(Entry *const *)node;
  struct stat info = { 0 };

  if ((order != postorder && order != leaf) || !entry->mode || folder.is_incomplete
      || (lstat (entry->path, &info) == 0 && is_unchanged (entry, &info)))
    return;
  if (!(*(bool *)is_second_pass ? restore_attributes (entry) : restore_entry (entry, &info)))
    fail_to_restore (entry->path);
}

/* Returns whether the folder is again as it was at the last commit. No task may be running. */
bool
inf_step_undo_roll_back (void)
{
  folder.commit++;
  read_events (false);
  if (!folder.is_incomplete)
    visit_roots (remove_new);
  twalk_r (folder.entries, restore, &(bool){ false });
  twalk_r (folder.entries, restore, &(bool){ true });
  folder.needs_scan = true;
  return !folder.is_incomplete;
}

/* Returns whether a rollback has removed inputs instead of restoring them. */
bool
inf_step_undo_has_lost_inputs (void)
{
  return folder.has_lost_inputs;
}
