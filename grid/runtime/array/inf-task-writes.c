#include "grid/runtime/array/inf-task-writes.h"

#include "grid/runtime/array/inf-task-report.h"
#include "grid/runtime/step/inf-step-frame.h"

#include <ftw.h>
#include <limits.h>
#include <mntent.h>
#include <search.h>
#include <stdlib.h>
#include <string.h>
#include <sys/inotify.h>
#include <sys/statvfs.h>
#include <unistd.h>

/* Reports the files and rows of failed tasks, which a retry must not repeat. A checkpoint cannot
 * tell, because it has the work of many tasks. inotify saves scanning the folder after each. */

#define MAX_WATCHES 65536
#define MAX_OPEN_DIRS 16

typedef struct
{
  const char *path;
  long long size_bytes, mtime_ns;
  bool may_be_reported_partial, has_finished_writer;
} File;

static struct
{
  void *files; /* a tsearch() tree */
  int inotify_fd;
  const char *watched[MAX_WATCHES];
  bool lacks_watch;
  bool is_resumed, is_after_task, has_failed;
} folder;

static int
compare_paths (const void *a, const void *b)
{
  return strcmp (((const File *)a)->path, ((const File *)b)->path);
}

static void
note_write (File *file, long long size_bytes)
{
  char text[2 * PATH_MAX];

  if (folder.has_failed)
    snprintf (text, sizeof text, "%d %lld %lld %s", !file->has_finished_writer, file->size_bytes,
              size_bytes, file->path);
  else
    snprintf (text, sizeof text, "0 0 0 %s", file->path);
  if (folder.has_failed || file->may_be_reported_partial)
    inf_task_report_add_data ("wrote", text, strlen (text));
  file->may_be_reported_partial = folder.has_failed && !file->has_finished_writer;
  file->has_finished_writer |= !folder.has_failed;
}

static int
visit (const char *path, const struct stat *info, int type, struct FTW *walk)
{
  struct statvfs system;

  /* Software is mounted inside the folder. */
  if (type == FTW_NS
      || (type == FTW_D && statvfs (path, &system) == 0 && (system.f_flag & ST_RDONLY)))
    return FTW_SKIP_SUBTREE;
  File key = { path }, **node = inf_step_need (tsearch (&key, &folder.files, compare_paths));
  long long mtime_ns = (info->st_mtime % INT_MAX) * 1000000000LL + info->st_mtim.tv_nsec;
  if (*node == &key)
    {
      *node = inf_step_need (malloc (sizeof key));
      **node = (File){ inf_step_need (strdup (path)), .mtime_ns = -1 };
    }
  File *file = *node;
  if (folder.is_resumed && !folder.is_after_task)
    file->may_be_reported_partial = file->has_finished_writer = true;
  if (folder.is_after_task && (file->mtime_ns != mtime_ns || file->size_bytes != info->st_size))
    note_write (file, info->st_size);
  file->mtime_ns = mtime_ns;
  file->size_bytes = info->st_size;
  if (type != FTW_D && (walk->level > 0 || folder.is_after_task))
    return FTW_CONTINUE;
  int number = inotify_add_watch (folder.inotify_fd, path, IN_CREATE | IN_MOVED_TO | IN_MODIFY);
  if (number < 0 || number >= MAX_WATCHES)
    folder.lacks_watch = true;
  else
    folder.watched[number] = file->path;
  return FTW_CONTINUE;
}

/* The folder is mounted wherever the file system of the working directory is writable. */
static void
scan (void)
{
  FILE *mounts = inf_step_need (setmntent ("/proc/self/mounts", "re"));
  struct stat own, info;

  for (struct mntent *mount; stat (".", &own) == 0 && (mount = getmntent (mounts));)
    if (hasmntopt (mount, MNTOPT_RW) && stat (mount->mnt_dir, &info) == 0
        && info.st_dev == own.st_dev && mount->mnt_dir[1])
      nftw (mount->mnt_dir, visit, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL);
  endmntent (mounts);
}

/* Call this before the first task. If @is_resumed, any file may have the work of ended tasks. */
void
inf_task_writes_watch (bool is_resumed)
{
  folder.is_resumed = is_resumed;
  folder.inotify_fd = inotify_init1 (IN_NONBLOCK | IN_CLOEXEC);
  scan ();
  folder.is_after_task = true;
}

/* Adds the `wrote` records of the task that has just ended. */
void
inf_task_writes_report (bool has_failed)
{
  _Alignas(struct inotify_event) char events[16384];
  const struct inotify_event *event;
  bool needs_scan = folder.lacks_watch;
  char path[2 * PATH_MAX];

  folder.has_failed = has_failed;
  for (ssize_t n; (n = read (folder.inotify_fd, events, sizeof events)) > 0;)
    for (char *at = events; at < events + n; at += sizeof *event + event->len)
      {
        event = (const void *)at;
        needs_scan |= event->wd < 0 || event->wd >= MAX_WATCHES;
        if (needs_scan)
          break;
        snprintf (path, sizeof path, "%s%s%.*s", folder.watched[event->wd], event->len ? "/" : "",
                  (int)event->len, event->name);
        nftw (path, visit, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL);
      }
  if (needs_scan)
    scan ();
}
