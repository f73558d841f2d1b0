#include "grid/runtime/array/inf-task-writes.h"

#include "common/inf-picture-name.h"
#include "grid/runtime/array/inf-task-report.h"
#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "grid/runtime/step/inf-step-error.h"

#include <assert.h>
#include <ftw.h>
#include <limits.h>
#include <mntent.h>
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Reports the files that failed tasks wrote or removed, for the user and for a retry. A savepoint
 * cannot tell, because it has the work of many tasks. inotify saves scanning the folder after each.
 *
 * Also reports which task wrote a picture, so that the apps can label it.
 *
 * Also marks the files that a task has read and then replaced, so that they count as updated. */

#define MAX_WATCHES 65536
#define MAX_OPEN_DIRS 16
#define MAX_PICTURES 20000
/* IN_ACCESS would overflow the queue as soon as a task reads two files in turns. */
#define WATCHED_EVENTS (IN_CREATE | IN_MOVED_TO | IN_MODIFY | IN_CLOSE_NOWRITE | REMOVAL_EVENTS)
#define REMOVAL_EVENTS (IN_DELETE | IN_MOVED_FROM)
#define EVENTS_BYTES 16384

typedef struct
{
  const char *path;
  long long size_bytes;
  long long mtime_ns;           /* only for detecting changes; -1 for a new file */
  bool may_be_reported_partial; /* the submitter may believe that only failed tasks wrote it */
  bool has_finished_writer;     /* a successful task has written it */
  bool is_rewritten;            /* a task has read it and then changed it */
  bool is_removed;
  unsigned n_records;   /* how many `wrote` records name it */
  unsigned last_reader; /* the number of the last task that inotify saw reading it, or 0 */
} File;

static struct
{
  void *files; /* a tsearch() tree */
  int inotify_fd;
  const char *watched[MAX_WATCHES]; /* the path of each watch descriptor */
  bool lacks_watch;                 /* if so, only a scan finds all changes */
  bool lacks_events;                /* some of the last task's are lost, so its reads are unknown */
  unsigned task_number;             /* counts from 1 */
  unsigned n_pictures;              /* that successful tasks have reported */
  bool is_resumed;
  bool is_after_task; /* false during the first scan */
  bool has_failed;    /* whether the task that has just ended has failed */
} folder;

static int
compare_paths (const void *a, const void *b)
{
  return strcmp (((const File *)a)->path, ((const File *)b)->path);
}

/* A picture gets a label only if it has exactly one record, so a third would add nothing. */
static bool
is_picture_to_report (const File *file)
{
  if (!inf_is_picture_name (file->path))
    return false;
  return file->n_records == 1 || (file->n_records == 0 && folder.n_pictures < MAX_PICTURES);
}

/* Adds a `wrote` record if the submitter needs one for the task's change of @file. */
static void
note_write (File *file)
{
  char text[2 * PATH_MAX];

  if (folder.has_failed)
    {
      bool is_partial = !file->has_finished_writer;

      snprintf (text, sizeof text, "%c %s", is_partial ? 'F' : 'M', file->path);
      inf_task_report_add_data ("wrote", text, strlen (text));
      file->n_records++;
      file->may_be_reported_partial = is_partial;
      return;
    }

  if (file->may_be_reported_partial || is_picture_to_report (file))
    {
      snprintf (text, sizeof text, "S %s", file->path);
      inf_task_report_add_data ("wrote", text, strlen (text));
      file->n_records++;
      folder.n_pictures += inf_is_picture_name (file->path);
    }
  file->may_be_reported_partial = false;
  file->has_finished_writer = true;
}

/* Python and R load and save these by themselves. They are not copied back. */
static bool
is_interpreter_state (const char *path)
{
  return strstr (path, "/__pycache__/") || strcmp (strrchr (path, '/'), "/.RData") == 0;
}

/* Corrects the write mark of a regular @file that the task has changed. */
static void
mark_if_rewritten (File *file, mode_t mode)
{
  bool has_existed = file->mtime_ns != -1;
  bool may_be_read
      = file->last_reader == folder.task_number || (has_existed && folder.lacks_events);

  if (may_be_read || inf_first_access_may_be_read (file->path))
    file->is_rewritten = true;
  if (!file->is_rewritten && inf_first_access_is_replacement (file->path))
    inf_write_mark_note_replacement (file->path);
  if (file->is_rewritten && !is_interpreter_state (file->path))
    inf_write_mark_note_rewrite (file->path, mode & ALLPERMS);
}

/* inotify also sees the reads of programs that bypass the preloaded library. It cannot replace
 * that, because it misses files that are absent or still open, and its queue can overflow. */
static void
note_read (const char *path)
{
  const File key = { .path = path };
  File **node = tfind (&key, &folder.files, compare_paths);

  if (node)
    (*node)->last_reader = folder.task_number;
}

/* Reports @file if a failed task has just removed it. A retry of that task may need it. */
static void
check_removal (File *file)
{
  char text[2 * PATH_MAX];
  struct stat info;

  if (file->is_removed || lstat (file->path, &info) == 0)
    return;
  file->is_removed = true;
  if (!folder.has_failed)
    return;
  snprintf (text, sizeof text, "M %s", file->path);
  inf_task_report_add_data ("wrote", text, strlen (text));
}

static void
note_removal (const char *path)
{
  const File key = { .path = path };
  File **node = tfind (&key, &folder.files, compare_paths);

  if (node)
    check_removal (*node);
}

/* The callback of twalk(), for removals whose events are lost. */
static void
check_node (const void *node, VISIT order, int depth)
{
  if (order == postorder || order == leaf)
    check_removal (*(File *const *)node);
}

static bool
is_read_only (const char *dir)
{
  struct statvfs system;

  if (statvfs (dir, &system) != 0)
    return false;
  return (system.f_flag & ST_RDONLY) != 0;
}

static File *
find_or_add_file (const char *path)
{
  File key = { .path = path };
  File **node = inf_step_need (tsearch (&key, &folder.files, compare_paths));

  /* tsearch() has inserted the key itself if the path is new. */
  if (*node == &key)
    {
      File *file = inf_step_need (calloc (1, sizeof *file));

      file->path = inf_step_need (strdup (path));
      file->mtime_ns = -1;
      *node = file;
    }
  return *node;
}

static void
watch (const File *file)
{
  int number = inotify_add_watch (folder.inotify_fd, file->path, WATCHED_EVENTS);

  if (number < 0 || number >= MAX_WATCHES)
    folder.lacks_watch = true;
  else
    folder.watched[number] = file->path;
}

/* The callback of nftw(), which compares a file with its last known state. */
static int
visit (const char *path, const struct stat *info, int type, struct FTW *walk)
{
  if (type == FTW_NS)
    return FTW_SKIP_SUBTREE;
  /* Software is mounted inside the folder. */
  if (type == FTW_D && is_read_only (path))
    return FTW_SKIP_SUBTREE;

  File *file = find_or_add_file (path);
  /* The remainder keeps any date from overflowing. */
  long long mtime_ns = (info->st_mtime % INT_MAX) * 1000000000LL + info->st_mtim.tv_nsec;
  bool has_changed = file->mtime_ns != mtime_ns || file->size_bytes != info->st_size;

  if (folder.is_after_task && has_changed)
    {
      note_write (file);
      if (folder.has_failed)
        inf_last_file_consider (path, info);
      if (S_ISREG (info->st_mode))
        mark_if_rewritten (file, info->st_mode);
    }
  if (!folder.is_after_task && folder.is_resumed)
    {
      file->may_be_reported_partial = true;
      file->has_finished_writer = true;
    }
  file->is_removed = false;
  file->mtime_ns = mtime_ns;
  file->size_bytes = info->st_size;

  /* A file that is mounted by itself has no watched directory above it. */
  bool is_mount_point = !folder.is_after_task && walk->level == 0;
  if (type == FTW_D || is_mount_point)
    watch (file);
  return FTW_CONTINUE;
}

static bool
is_writable_mount_of (const struct mntent *mount, dev_t device)
{
  struct stat info;

  if (!hasmntopt (mount, MNTOPT_RW) || strcmp (mount->mnt_dir, "/") == 0)
    return false;
  if (stat (mount->mnt_dir, &info) != 0)
    return false;
  return info.st_dev == device;
}

/* Visits every file of the job's folder, which consists of all writable mounts of the file system
 * that has the working directory. */
static void
scan (void)
{
  struct mntent *mount;
  struct stat own;

  if (stat (".", &own) != 0)
    return;
  FILE *mounts = inf_step_need (setmntent ("/proc/self/mounts", "re"));
  while ((mount = getmntent (mounts)))
    if (is_writable_mount_of (mount, own.st_dev))
      nftw (mount->mnt_dir, visit, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL);
  endmntent (mounts);
}

/* Visits the files that the inotify @events name. Returns false if some changes are unknown. */
static bool
visit_events (const char *events, size_t size_bytes)
{
  size_t offset = 0;

  while (offset < size_bytes)
    {
      const struct inotify_event *event = (const void *)(events + offset);
      char path[2 * PATH_MAX];

      /* The descriptor is -1 if the kernel's queue has overflowed. */
      if (event->wd < 0 || event->wd >= MAX_WATCHES)
        return false;
      if (event->len > 0)
        snprintf (path, sizeof path, "%s/%s", folder.watched[event->wd], event->name);
      else
        snprintf (path, sizeof path, "%s", folder.watched[event->wd]);
      if (event->mask & IN_CLOSE_NOWRITE)
        note_read (path);
      else if (event->mask & REMOVAL_EVENTS)
        note_removal (path);
      else
        nftw (path, visit, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL);
      offset += sizeof *event + event->len;
    }
  return true;
}

/* Notes the state of the job's files, and starts to watch for changes. Call this before the first
 * task. If @is_resumed, any file may have the work of ended tasks. */
void
inf_task_writes_watch (bool is_resumed)
{
  folder.is_resumed = is_resumed;
  folder.inotify_fd = inotify_init1 (IN_NONBLOCK | IN_CLOEXEC);
  scan ();
  folder.is_after_task = true;
}

/* Call this before each task. */
void
inf_task_writes_start_task (void)
{
  _Alignas(struct inotify_event) char events[EVENTS_BYTES];
  ssize_t n;

  /* The host reads the outputs for a savepoint, which must not count for this task. */
  do
    n = read (folder.inotify_fd, events, sizeof events);
  while (n > 0);
  folder.task_number++;
  inf_first_access_start_task ();
  inf_last_file_begin ();
}

/* Adds the `wrote` records of the task that has just ended. */
void
inf_task_writes_report (bool has_failed)
{
  _Alignas(struct inotify_event) char events[EVENTS_BYTES];
  ssize_t n;

  assert (folder.is_after_task);
  folder.has_failed = has_failed;
  folder.lacks_events = folder.lacks_watch;
  /* The events count even if a scan follows, because only they have the reads. */
  while ((n = read (folder.inotify_fd, events, sizeof events)) > 0)
    {
      bool is_complete = visit_events (events, (size_t)n);

      if (!is_complete)
        folder.lacks_events = true;
    }
  if (folder.lacks_events)
    {
      scan ();
      twalk (folder.files, check_node);
    }
  inf_task_report_add_last_file (inf_last_file_get ());
}
