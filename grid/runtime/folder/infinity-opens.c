/* infinity-opens.so is preloaded into a job's programs, and marks the files that they open for
 * writing. A program that bypasses it leaves no marks. It also lets them rename mounted folders.
 *
 * A seccomp listener would see those programs too. But a signal that arrives before the listener
 * has received a call makes open() fail with EINTR, even with WAIT_KILLABLE_RECV.
 *
 * It must load with any version of glibc, so it is not linked against one. */

#undef _FILE_OFFSET_BITS /* which would rename open() to open64() */
#undef _TIME_BITS
#undef _FORTIFY_SOURCE

#include "grid/runtime/folder/inf-directory-move.h"
#include "grid/runtime/folder/inf-write-mark.h"

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Before glibc 2.34, only programs that link libdl have it. */
#pragma weak dlsym
#pragma GCC visibility push(default)

/* glibc's other name for fopen(). */
FILE *_IO_fopen (const char *path, const char *mode);

/* Starts the definition of the function @name. Other libraries, such as the sanitizers, may
 * intercept it too, so it calls next_NAME. That is NULL without dlsym(), and early in a process. */
#define INTERCEPT(type, name, parameters)                                                          \
  static type (*next_##name) parameters;                                                           \
  __attribute__ ((constructor)) static void find_next_##name (void)                                \
  {                                                                                                \
    next_##name = dlsym ? dlsym (RTLD_NEXT, #name) : NULL;                                         \
  }                                                                                                \
  type name parameters;                                                                            \
  type name parameters

#define READ_MODE(flags)                                                                           \
  ({                                                                                               \
    va_list rest;                                                                                  \
    va_start (rest, flags);                                                                        \
    mode_t given                                                                                   \
        = flags & O_CREAT || (flags & O_TMPFILE) == O_TMPFILE ? va_arg (rest, mode_t) : 0;         \
    va_end (rest);                                                                                 \
    given;                                                                                         \
  })

/* Defines a variant of open(). @dir, @how and @creation_mode are its arguments for openat(). */
#define DEFINE_OPEN(name, parameters, arguments, dir, how, creation_mode)                          \
  INTERCEPT (int, name, parameters)                                                                \
  {                                                                                                \
    mode_t mode = creation_mode;                                                                   \
    int fd = next_##name ? next_##name arguments                                                   \
                         : (int)syscall (SYS_openat, dir, path, how | O_LARGEFILE, mode);          \
    inf_write_mark_note_open (fd, how, "");                                                        \
    return fd;                                                                                     \
  }

static FILE *
note_stream (FILE *stream, const char *mode)
{
  int flags = *mode == 'w' ? O_WRONLY | O_TRUNC : *mode == 'a' ? O_WRONLY | O_APPEND : O_RDONLY;

  if (*mode == 'r' && __builtin_strchr (mode, '+'))
    flags = O_RDWR;
  if (stream)
    inf_write_mark_note_open (fileno (stream), flags, "");
  return stream;
}

/* Each function has a second version for large files, whose name has the @suffix 64. */
#define DEFINE_FUNCTIONS(suffix)                                                                   \
  DEFINE_OPEN (open##suffix, (const char *path, int flags, ...), (path, flags, mode), AT_FDCWD,    \
               flags, READ_MODE (flags))                                                           \
  DEFINE_OPEN (openat##suffix, (int dir, const char *path, int flags, ...),                        \
               (dir, path, flags, mode), dir, flags, READ_MODE (flags))                            \
  DEFINE_OPEN (__open##suffix##_2, (const char *path, int flags), (path, flags), AT_FDCWD, flags,  \
               0)                                                                                  \
  DEFINE_OPEN (__openat##suffix##_2, (int dir, const char *path, int flags), (dir, path, flags),   \
               dir, flags, 0)                                                                      \
  DEFINE_OPEN (creat##suffix, (const char *path, mode_t given), (path, mode), AT_FDCWD,            \
               O_WRONLY | O_CREAT | O_TRUNC, given)                                                \
  INTERCEPT (FILE *, fopen##suffix, (const char *path, const char *mode))                          \
  {                                                                                                \
    return note_stream ((next_fopen##suffix ?: _IO_fopen) (path, mode), mode);                     \
  }                                                                                                \
  INTERCEPT (int, ftruncate##suffix, (int fd, off##suffix##_t size))                               \
  {                                                                                                \
    inf_write_mark_note_truncation (fd);                                                           \
    return next_ftruncate##suffix ? next_ftruncate##suffix (fd, size)                              \
                                  : (int)syscall (SYS_ftruncate, fd, (long)size);                  \
  }

DEFINE_FUNCTIONS ()
DEFINE_FUNCTIONS (64)

/* freopen64() is not intercepted, because glibc has no third name to fall back to. */
INTERCEPT (FILE *, freopen, (const char *path, const char *mode, FILE *stream))
{
  return note_stream ((next_freopen ?: freopen64) (path, mode, stream), mode);
}

INTERCEPT (int, rename, (const char *from, const char *to))
{
  inf_write_mark_note_rename (from, to);
  int result = next_rename ? next_rename (from, to)
                           : (int)syscall (SYS_renameat2, AT_FDCWD, from, AT_FDCWD, to, 0);
  return result != 0 && errno == EXDEV ? inf_directory_move (AT_FDCWD, from, AT_FDCWD, to) : result;
}

INTERCEPT (int, renameat, (int from_dir, const char *from, int to_dir, const char *to))
{
  if (from_dir == AT_FDCWD && to_dir == AT_FDCWD)
    inf_write_mark_note_rename (from, to);
  int result = next_renameat ? next_renameat (from_dir, from, to_dir, to)
                             : (int)syscall (SYS_renameat2, from_dir, from, to_dir, to, 0);
  return result != 0 && errno == EXDEV ? inf_directory_move (from_dir, from, to_dir, to) : result;
}

/* Newer versions of mv use this, and handle EXDEV themselves. */
INTERCEPT (int, renameat2,
           (int from_dir, const char *from, int to_dir, const char *to, unsigned flags))
{
  if (from_dir == AT_FDCWD && to_dir == AT_FDCWD && flags == 0)
    inf_write_mark_note_rename (from, to);
  return next_renameat2 ? next_renameat2 (from_dir, from, to_dir, to, flags)
                        : (int)syscall (SYS_renameat2, from_dir, from, to_dir, to, flags);
}

const char *__asan_default_options (void);

/* By default, AddressSanitizer exits if another library is loaded before it. */
const char *
__asan_default_options (void)
{
  return "verify_asan_link_order=0";
}
