#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-lookups.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/openat2.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The calls that only look for a path or run it. Those that open it are in infinity-opens.c.
 * posix_spawn() is left alone, because its two versions in glibc behave differently. */

/* Returns @result, which is negative if the call has failed. */
static int
watch (long result, int dir, const char *path)
{
  if (result < 0)
    inf_lookups_note_failure (dir, path);
  return (int)result;
}

/* Like watch(), for a call with @flags that can test whether a file exists. Such tests follow
 * links. Programs that are about to remove or replace the name, like rm and mv, do not. */
static int
watch_check (long result, int dir, const char *path, int flags)
{
  if (result < 0 && errno == ENOENT && !(flags & AT_SYMLINK_NOFOLLOW))
    inf_first_access_note_path (dir, path, INF_ACCESS_CHECK, "");
  return watch (result, dir, path);
}

static int
watch_search (int result, const char *name)
{
  if (result < 0)
    inf_lookups_note_failed_command (name);
  return result;
}

/* The names of the stat() functions depend on the version of glibc, so there may be no next one.
 * Where the kernel has this call, they all use it, with the same structure. */
#ifdef SYS_newfstatat
static int
watch_stat (int dir, const char *path, void *info, int flags)
{
  return watch_check (syscall (SYS_newfstatat, dir, path, info, flags), dir, path, flags);
}

/* Programs that were built for glibc before 2.33, such as conda's, call the names with an x. */
#define DEFINE_STAT_FUNCTIONS(suffix)                                                              \
  INF_INTERCEPT (int, stat##suffix, (const char *path, struct stat##suffix *info))                 \
  {                                                                                                \
    return watch_stat (AT_FDCWD, path, info, 0);                                                   \
  }                                                                                                \
  INF_INTERCEPT (int, lstat##suffix, (const char *path, struct stat##suffix *info))                \
  {                                                                                                \
    return watch_stat (AT_FDCWD, path, info, AT_SYMLINK_NOFOLLOW);                                 \
  }                                                                                                \
  INF_INTERCEPT (int, fstatat##suffix,                                                             \
                 (int dir, const char *path, struct stat##suffix *info, int flags))                \
  {                                                                                                \
    return watch_stat (dir, path, info, flags);                                                    \
  }                                                                                                \
  INF_INTERCEPT (int, __xstat##suffix, (int version, const char *path, void *info))                \
  {                                                                                                \
    return watch_stat (AT_FDCWD, path, info, 0);                                                   \
  }                                                                                                \
  INF_INTERCEPT (int, __lxstat##suffix, (int version, const char *path, void *info))               \
  {                                                                                                \
    return watch_stat (AT_FDCWD, path, info, AT_SYMLINK_NOFOLLOW);                                 \
  }                                                                                                \
  INF_INTERCEPT (int, __fxstatat##suffix,                                                          \
                 (int version, int dir, const char *path, void *info, int flags))                  \
  {                                                                                                \
    return watch_stat (dir, path, info, flags);                                                    \
  }

DEFINE_STAT_FUNCTIONS ()
DEFINE_STAT_FUNCTIONS (64)
#endif

INF_INTERCEPT (int, statx,
               (int dir, const char *path, int flags, unsigned mask, struct statx *info))
{
  return watch_check (syscall (SYS_statx, dir, path, flags, mask, info), dir, path, flags);
}

INF_INTERCEPT (int, access, (const char *path, int mode))
{
  return watch_check (INF_NEXT (access) (path, mode), AT_FDCWD, path, 0);
}

INF_INTERCEPT (int, eaccess, (const char *path, int mode))
{
  return watch_check (INF_NEXT (eaccess) (path, mode), AT_FDCWD, path, 0);
}

INF_INTERCEPT (int, euidaccess, (const char *path, int mode))
{
  return watch_check (INF_NEXT (euidaccess) (path, mode), AT_FDCWD, path, 0);
}

INF_INTERCEPT (int, faccessat, (int dir, const char *path, int mode, int flags))
{
  return watch_check (INF_NEXT (faccessat) (dir, path, mode, flags), dir, path, flags);
}

INF_INTERCEPT (int, chdir, (const char *path))
{
  return watch (INF_NEXT (chdir) (path), AT_FDCWD, path);
}

INF_INTERCEPT (int, execve, (const char *path, char *const argv[], char *const env[]))
{
  return watch (INF_NEXT (execve) (path, argv, env), AT_FDCWD, path);
}

INF_INTERCEPT (int, execv, (const char *path, char *const argv[]))
{
  return watch (INF_NEXT (execv) (path, argv), AT_FDCWD, path);
}

INF_INTERCEPT (int, execvp, (const char *name, char *const argv[]))
{
  return watch_search (INF_NEXT (execvp) (name, argv), name);
}

INF_INTERCEPT (int, execvpe, (const char *name, char *const argv[], char *const env[]))
{
  return watch_search (INF_NEXT (execvpe) (name, argv, env), name);
}

/* libuv, and so Julia and Node.js, look for files with syscall(). In this library's own code, the
 * build has renamed that to inf_own_syscall(), which records nothing. */
#undef syscall
long syscall (long number, ...);

#define N_SYSCALL_ARGUMENTS 6

/* Like the C library, this passes on six arguments, however many the caller has given.
 * @ret_arguments: receives them */
static long
forward_syscall (long number, va_list list, long ret_arguments[static N_SYSCALL_ARGUMENTS])
{
  long *a = ret_arguments;

  for (int i = 0; i < N_SYSCALL_ARGUMENTS; i++)
    a[i] = va_arg (list, long);
  return INF_NEXT (syscall) (number, a[0], a[1], a[2], a[3], a[4], a[5]);
}

long
inf_own_syscall (long number, ...)
{
  long arguments[N_SYSCALL_ARGUMENTS];
  va_list list;

  va_start (list, number);
  long result = forward_syscall (number, list, arguments);
  va_end (list);
  return result;
}

static void
note_failed_open (int dir, const char *path, long flags)
{
  if (flags & O_CREAT)
    inf_lookups_note_failed_creation (dir, path);
  else
    inf_lookups_note_failure (dir, path);
}

/* Call this after the system call @number with the arguments @a has failed with ENOENT. */
static void
note_failed_syscall (long number, const long *a)
{
  const char *first = (const char *)a[0];
  const char *second = (const char *)a[1];
  int dir = (int)a[0];

  switch (number)
    {
    /* With AT_EMPTY_PATH, these two accept NULL. */
    case SYS_statx:
      watch_check (-1, dir, second ?: "", (int)a[2]);
      break;
#ifdef SYS_newfstatat
    case SYS_newfstatat:
      watch_check (-1, dir, second ?: "", (int)a[3]);
      break;
#endif
    case SYS_faccessat:
      watch_check (-1, dir, second, 0);
      break;
    case SYS_faccessat2:
      watch_check (-1, dir, second, (int)a[3]);
      break;
    case SYS_openat:
      note_failed_open (dir, second, a[2]);
      break;
    case SYS_openat2:
      note_failed_open (dir, second, (long)((const struct open_how *)a[2])->flags);
      break;
    case SYS_execveat:
      inf_lookups_note_failure (dir, second);
      break;
    case SYS_chdir:
    case SYS_execve:
      inf_lookups_note_failure (AT_FDCWD, first);
      break;
/* Newer architectures lack the calls without a folder. */
#ifdef SYS_open
    case SYS_open:
      note_failed_open (AT_FDCWD, first, a[1]);
      break;
    case SYS_stat:
    case SYS_access:
      watch_check (-1, AT_FDCWD, first, 0);
      break;
    case SYS_lstat:
      inf_lookups_note_failure (AT_FDCWD, first);
      break;
#endif
    default:
      break;
    }
}

INF_INTERCEPT (long, syscall, (long number, ...))
{
  long arguments[N_SYSCALL_ARGUMENTS];
  va_list list;

  va_start (list, number);
  long result = forward_syscall (number, list, arguments);
  va_end (list);
  if (result == -1 && errno == ENOENT)
    note_failed_syscall (number, arguments);
  return result;
}
