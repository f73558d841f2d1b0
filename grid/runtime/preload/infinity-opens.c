/* infinity-opens.so is preloaded into a job's programs. It marks the files that they open for
 * writing, and records the paths that they do not find. A program that bypasses it leaves no trace.
 * It also lets them rename mounted folders, and lets Python save byte code for its software.
 *
 * A seccomp listener would see those programs too. But a signal that arrives before the listener
 * has received a call makes open() fail with EINTR, even with WAIT_KILLABLE_RECV.
 *
 * It must load with any version of glibc, so it is not linked against one. */

#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-byte-code.h"
#include "grid/runtime/preload/inf-directory-move.h"
#include "grid/runtime/preload/inf-first-access.h"
#include "grid/runtime/preload/inf-fortran.h"
#include "grid/runtime/preload/inf-lookups.h"
#include "grid/runtime/preload/inf-seeks.h"
#include "grid/runtime/preload/inf-write-mark.h"
#include "grid/software/inf-device-paths.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The optional argument of open(), which follows @flags. */
#define READ_MODE(flags)                                                                           \
  ({                                                                                               \
    va_list rest;                                                                                  \
    mode_t given = 0;                                                                              \
    va_start (rest, flags);                                                                        \
    if ((flags & O_CREAT) || (flags & O_TMPFILE) == O_TMPFILE)                                     \
      given = va_arg (rest, mode_t);                                                               \
    va_end (rest);                                                                                 \
    given;                                                                                         \
  })

/* Returns @fd, which is the result of openat() with the other arguments. */
static int
watch_open (int fd, int dir, const char *path, int flags)
{
  inf_first_access_note_open (fd, dir, path, flags, "");
  inf_seeks_forget (fd);
  if (fd < 0 && (flags & O_CREAT))
    inf_lookups_note_failed_creation (dir, path);
  else if (fd < 0)
    inf_lookups_note_failure (dir, path);

  bool may_append = inf_write_mark_note_open (fd, flags, "");
  if (may_append)
    inf_seeks_watch (fd, inf_fortran_is_opening_to_append ());
  return fd;
}

/* Returns the flags of open() for the @mode of fopen(). */
static int
convert_mode (const char *mode)
{
  bool is_for_both = strchr (mode, '+') != NULL;

  if (*mode == 'r')
    return is_for_both ? O_RDWR : O_RDONLY;
  int flags = *mode == 'w' ? O_CREAT | O_TRUNC : O_CREAT | O_APPEND;
  return flags | (is_for_both ? O_RDWR : O_WRONLY);
}

/* Returns @stream, which is the result of fopen() with the other arguments.
 * @path: (nullable): as for freopen() */
static FILE *
watch_stream (FILE *stream, const char *path, const char *mode)
{
  watch_open (stream ? fileno (stream) : -1, AT_FDCWD, path ?: "", convert_mode (mode));
  return stream;
}

/* NVIDIA's driver names its threads through /proc, and gives up if that fails. /proc must stay
 * read-only, so a job with a device writes the names to /dev/null. */
static const char *
skip_thread_name (const char *path, int flags)
{
  static const char prefix[] = "/proc/self/task/";

  if (!path || (flags & O_ACCMODE) == O_RDONLY || strncmp (path, prefix, sizeof prefix - 1) != 0)
    return path;
  if (strcmp (strrchr (path, '/'), "/comm") != 0)
    return path;
  bool has_device = syscall (SYS_faccessat, AT_FDCWD, INF_DEVICE_DIR, F_OK) == 0;
  return has_device ? "/dev/null" : path;
}

/* Each function has a second version for large files, whose name has the @suffix 64. Programs that
 * are built with _FORTIFY_SOURCE call those that end in _2. */
#define DEFINE_FUNCTIONS(suffix)                                                                   \
  INF_INTERCEPT (int, open##suffix, (const char *path, int flags, ...))                            \
  {                                                                                                \
    InfByteCodePath buffer;                                                                        \
    path = skip_thread_name (path, flags);                                                         \
    path = inf_byte_code_redirect (path, flags, &buffer);                                          \
    int fd = INF_NEXT (open##suffix) (path, flags, READ_MODE (flags));                             \
    return watch_open (fd, AT_FDCWD, path, flags);                                                 \
  }                                                                                                \
  INF_INTERCEPT (int, openat##suffix, (int dir, const char *path, int flags, ...))                 \
  {                                                                                                \
    int fd = INF_NEXT (openat##suffix) (dir, path, flags, READ_MODE (flags));                      \
    return watch_open (fd, dir, path, flags);                                                      \
  }                                                                                                \
  INF_INTERCEPT (int, __open##suffix##_2, (const char *path, int flags))                           \
  {                                                                                                \
    int fd = INF_NEXT (__open##suffix##_2) (path, flags);                                          \
    return watch_open (fd, AT_FDCWD, path, flags);                                                 \
  }                                                                                                \
  INF_INTERCEPT (int, __openat##suffix##_2, (int dir, const char *path, int flags))                \
  {                                                                                                \
    int fd = INF_NEXT (__openat##suffix##_2) (dir, path, flags);                                   \
    return watch_open (fd, dir, path, flags);                                                      \
  }                                                                                                \
  INF_INTERCEPT (int, creat##suffix, (const char *path, mode_t mode))                              \
  {                                                                                                \
    int fd = INF_NEXT (creat##suffix) (path, mode);                                                \
    return watch_open (fd, AT_FDCWD, path, O_WRONLY | O_CREAT | O_TRUNC);                          \
  }                                                                                                \
  INF_INTERCEPT (FILE *, fopen##suffix, (const char *path, const char *mode))                      \
  {                                                                                                \
    path = skip_thread_name (path, convert_mode (mode));                                           \
    return watch_stream (INF_NEXT (fopen##suffix) (path, mode), path, mode);                       \
  }                                                                                                \
  INF_INTERCEPT (FILE *, freopen##suffix, (const char *path, const char *mode, FILE *stream))      \
  {                                                                                                \
    return watch_stream (INF_NEXT (freopen##suffix) (path, mode, stream), path, mode);             \
  }                                                                                                \
  INF_INTERCEPT (int, ftruncate##suffix, (int fd, off##suffix##_t size))                           \
  {                                                                                                \
    inf_seeks_note_truncation (fd);                                                                \
    inf_write_mark_note_truncation (fd);                                                           \
    return INF_NEXT (ftruncate##suffix) (fd, size);                                                \
  }

DEFINE_FUNCTIONS ()
DEFINE_FUNCTIONS (64)

/* Returns @result, which is that of renameat() with the other arguments. A file that is moved away
 * may be read under its new name. */
static int
watch_rename (int result, int from_dir, const char *from, int to_dir, const char *to)
{
  if (result == 0 || errno == ENOENT)
    inf_first_access_note_path (from_dir, from, INF_ACCESS_READ, "");
  if (result == 0)
    inf_first_access_note_path (to_dir, to, INF_ACCESS_REPLACE, "");
  return result;
}

INF_INTERCEPT (int, rename, (const char *from, const char *to))
{
  InfByteCodePath from_buffer, to_buffer;

  from = inf_byte_code_redirect (from, O_RDONLY, &from_buffer);
  to = inf_byte_code_redirect (to, O_CREAT, &to_buffer);
  inf_write_mark_note_rename (from, to);
  int result = INF_NEXT (rename) (from, to);
  if (result != 0 && errno == EXDEV)
    return inf_directory_move (AT_FDCWD, from, AT_FDCWD, to);
  return watch_rename (result, AT_FDCWD, from, AT_FDCWD, to);
}

INF_INTERCEPT (int, renameat, (int from_dir, const char *from, int to_dir, const char *to))
{
  if (from_dir == AT_FDCWD && to_dir == AT_FDCWD)
    inf_write_mark_note_rename (from, to);
  int result = INF_NEXT (renameat) (from_dir, from, to_dir, to);
  if (result != 0 && errno == EXDEV)
    return inf_directory_move (from_dir, from, to_dir, to);
  return watch_rename (result, from_dir, from, to_dir, to);
}

/* Newer versions of mv use this, and handle EXDEV themselves. Old versions of glibc lack it. */
INF_INTERCEPT (int, renameat2,
               (int from_dir, const char *from, int to_dir, const char *to, unsigned flags))
{
  if (from_dir == AT_FDCWD && to_dir == AT_FDCWD && flags == 0)
    inf_write_mark_note_rename (from, to);
  int result = (int)syscall (SYS_renameat2, from_dir, from, to_dir, to, flags);
  return watch_rename (result, from_dir, from, to_dir, to);
}

/* By default, AddressSanitizer exits if another library is loaded before it. */
INF_INTERCEPT (const char *, __asan_default_options, (void))
{
  return "verify_asan_link_order=0";
}
