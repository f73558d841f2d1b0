#include "grid/runtime/step/inf-last-file.h"

#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-text.h"

#include <fcntl.h>
#include <ftw.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/param.h>
#include <sys/statvfs.h>
#include <sys/xattr.h>
#include <time.h>
#include <unistd.h>

#define IGNORED_ATTRIBUTE "user.infinity-output"
#define MAX_OPEN_DIRS 16
/* A search must not noticeably delay the end of a job. */
#define MAX_VISITS 50000

static char working_dir[PATH_MAX];
static long long start_unix_us;
static unsigned n_visits;
static InfLastFile last;

/* Call this in the program's working directory, before the program starts. */
void
inf_last_file_begin (void)
{
  struct timespec now;

  /* File times come from this clock. */
  clock_gettime (CLOCK_REALTIME_COARSE, &now);
  start_unix_us = inf_step_timespec_to_us (&now);
  if (!getcwd (working_dir, sizeof working_dir))
    *working_dir = '\0';
  last = (InfLastFile){ 0 };
}

/* Marks a file that only has what the program prints, such as slurm-1.out. */
void
inf_last_file_ignore (int fd)
{
  fsetxattr (fd, IGNORED_ATTRIBUTE, "", 0, 0);
}

/* Tools keep their state in hidden files and caches. @path is relative, or a name. */
static bool
is_state (const char *path)
{
  return *path == '.' || strstr (path, "/.") || strstr (path, "__pycache__");
}

/* Remembers the file at the absolute @path, if it is the newest one so far. */
void
inf_last_file_consider (const char *path, const struct stat *info)
{
  size_t dir_bytes = strlen (working_dir);
  /* An input may be dated in the future, but the time of its last change is real. */
  long long written_unix_us
      = MIN (inf_step_timespec_to_us (&info->st_mtim), inf_step_timespec_to_us (&info->st_ctim));

  if (!S_ISREG (info->st_mode) || info->st_size == 0)
    return;
  if (written_unix_us < MAX (start_unix_us, last.written_unix_us))
    return;
  if (!inf_step_has_prefix (path, working_dir) || path[dir_bytes] != '/')
    return;
  const char *relative = path + dir_bytes + 1;
  if (is_state (relative) || strlen (relative) >= sizeof last.path || strchr (relative, '\n'))
    return;
  if (lgetxattr (path, IGNORED_ATTRIBUTE, NULL, 0) >= 0)
    return;
  last.written_unix_us = written_unix_us;
  strcpy (last.path, relative);
}

/* Returns the newest file that inf_last_file_consider() has accepted. */
const InfLastFile *
inf_last_file_get (void)
{
  return &last;
}

static int
visit (const char *path, const struct stat *info, int type, struct FTW *walk)
{
  struct statvfs system;

  n_visits++;
  if (n_visits > MAX_VISITS)
    return FTW_STOP;
  if (type == FTW_F)
    inf_last_file_consider (path, info);
  if (type != FTW_D || walk->level == 0)
    return FTW_CONTINUE;
  if (is_state (path + walk->base) || statvfs (path, &system) != 0)
    return FTW_SKIP_SUBTREE;
  /* Software is mounted inside the folder. */
  return (system.f_flag & ST_RDONLY) ? FTW_SKIP_SUBTREE : FTW_CONTINUE;
}

/* Searches the working directory. Finds nothing if that has too many files. */
const InfLastFile *
inf_last_file_find (void)
{
  n_visits = 0;
  if (nftw (working_dir, visit, MAX_OPEN_DIRS, FTW_PHYS | FTW_ACTIONRETVAL) != 0)
    last = (InfLastFile){ 0 };
  return &last;
}

/* Tells the host which file a plain job has written last. */
void
inf_last_file_report (void)
{
  const InfLastFile *file = inf_last_file_find ();
  int fd = open (INF_LAST_FILE_PATH, O_WRONLY | O_NONBLOCK | O_CLOEXEC);

  if (fd < 0)
    return;
  if (*file->path)
    dprintf (fd, "%lld %s", file->written_unix_us, file->path);
  close (fd);
}
