#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/xattr.h>
#include <unistd.h>

/* This code runs inside a job's programs, also in their signal handlers. It allocates nothing,
 * preserves errno, and uses only functions that every version of glibc has. */

/* FNV-1a */
uint64_t
inf_write_mark_hash_path (const char *path)
{
  uint64_t hash = 0xcbf29ce484222325;

  for (; *path; path++)
    hash = (hash ^ (unsigned char)*path) * 0x100000001b3;
  return hash;
}

uint64_t
inf_write_mark_get_birth_unix_ns (const struct statx *info)
{
  if (!(info->stx_mask & STATX_BTIME))
    return 0;
  return (uint64_t)info->stx_btime.tv_sec * 1000000000 + info->stx_btime.tv_nsec;
}

/* Writes the path of the link in /proc that shows what @fd is open on. */
void
inf_write_mark_format_fd_link (int fd, char ret_link[static INF_FD_LINK_BYTES])
{
  static const char folder[] = "/proc/thread-self/fd/";
  char *digit = ret_link + strlen (folder);

  memset (ret_link, 0, INF_FD_LINK_BYTES);
  memcpy (ret_link, folder, strlen (folder));
  for (int rest = fd; rest >= 10; rest /= 10)
    digit++;
  for (; *digit != '/'; fd /= 10)
    *digit-- = (char)('0' + fd % 10);
}

/* Not inlined, so that only a file's first append needs this much stack. */
__attribute__ ((noinline)) static uint64_t
hash_open_path (int fd, const char *root)
{
  char link[INF_FD_LINK_BYTES];
  char path[PATH_MAX] = "";

  inf_write_mark_format_fd_link (fd, link);
  syscall (SYS_readlinkat, AT_FDCWD, link, path, sizeof path - 1);
  return inf_write_mark_hash_path (path + strlen (root));
}

/* Returns the kind of a file that had the @old one, and is now written in the @new way. */
static InfMarkKind
combine (InfMarkKind old, InfMarkKind new)
{
  if (old == new)
    return old;
  /* A file that was truncated once can be truncated again. */
  if (old == INF_MARK_REPLACED)
    return new == INF_MARK_RESTARTED ? old : INF_MARK_RESTARTED;
  if (old == INF_MARK_RESTARTED || new == INF_MARK_RESTARTED)
    return INF_MARK_RESTARTED;
  /* The task runner sets this after a read and a replacement, which each task may repeat. */
  if (old == INF_MARK_UPDATED)
    return old;
  return new == INF_MARK_REPLACED ? INF_MARK_RESTARTED : INF_MARK_UPDATED;
}

/* Returns false if another process has marked the file meanwhile. */
static bool
try_to_mark (int fd, InfMarkKind kind, const char *root)
{
  const unsigned mask = STATX_TYPE | STATX_SIZE | STATX_BTIME;
  InfWriteMark old = { 0 };
  struct statx info;

  /* Read the size first. Other processes append only after they have marked the file. */
  if (syscall (SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, &info) != 0
      || !S_ISREG (info.stx_mode))
    return true;
  bool has_mark = fgetxattr (fd, INF_WRITE_MARK_ATTRIBUTE, &old, sizeof old) >= 0;
  /* Fortran opens all files for updating, also to read or append, so this alone means nothing. */
  if (!has_mark && (errno != ENODATA || kind == INF_MARK_UPDATED))
    return true;

  InfWriteMark mark = { kind, inf_write_mark_get_birth_unix_ns (&info), 0, info.stx_size };
  bool is_own = has_mark && old.birth_unix_ns == mark.birth_unix_ns;
  if (is_own && combine (old.kind, kind) == old.kind)
    return true;
  if (is_own)
    {
      mark = old;
      mark.kind = combine (old.kind, kind);
    }
  else if (kind == INF_MARK_APPENDED)
    mark.path_hash = hash_open_path (fd, root);
  int flags = has_mark ? 0 : XATTR_CREATE;
  return fsetxattr (fd, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark, flags) == 0
         || errno != EEXIST;
}

static InfMarkKind
classify (int flags)
{
  if (flags & O_TRUNC)
    return INF_MARK_REPLACED;
  if ((flags & O_ACCMODE) == O_RDONLY)
    return INF_MARK_NONE;
  if (flags & O_APPEND)
    return INF_MARK_APPENDED;
  /* Only touch opens a file like this, and it writes nothing. */
  if ((flags & O_NOCTTY) && (flags & O_NONBLOCK) && (flags & O_ACCMODE) == O_WRONLY
      && !(flags & O_EXCL))
    return INF_MARK_NONE;
  return flags & O_EXCL ? INF_MARK_REPLACED : INF_MARK_UPDATED;
}

/* Returns: the mark of @fd, or an empty one if it has none or only a copied one */
static InfWriteMark
read_own_mark (int fd)
{
  InfWriteMark mark = { 0 };
  struct statx info;

  if (fgetxattr (fd, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark) < 0
      || syscall (SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_BTIME, &info) != 0)
    return (InfWriteMark){ 0 };
  bool is_own = mark.birth_unix_ns == inf_write_mark_get_birth_unix_ns (&info);
  return is_own ? mark : (InfWriteMark){ 0 };
}

/**
 * inf_write_mark_note_open:
 * @fd: the result of open() with @flags, which may have failed
 * @root: where the caller sees the sandbox's root directory; "" in the sandbox
 *
 * Updates the file's mark. Call this before writing. Errors are ignored.
 *
 * Returns: whether a seek to the end would make the file count as appended
 */
bool
inf_write_mark_note_open (int fd, int flags, const char *root)
{
  InfMarkKind kind = classify (flags);
  int saved_errno = errno;

  if (fd < 0 || kind == INF_MARK_NONE)
    return false;
  bool may_append = false;
  if (kind == INF_MARK_UPDATED)
    {
      InfWriteMark old = read_own_mark (fd);

      may_append = old.kind == INF_MARK_NONE || old.kind == INF_MARK_APPENDED;
    }
  if (!try_to_mark (fd, kind, root))
    try_to_mark (fd, kind, root);
  errno = saved_errno;
  return may_append;
}

/* Takes back the mark of an inf_write_mark_note_open() that has returned true. Changes errno. */
void
inf_write_mark_note_seek_to_end (int fd)
{
  InfWriteMark mark = read_own_mark (fd);

  if (mark.kind != INF_MARK_UPDATED)
    {
      inf_write_mark_note_open (fd, O_WRONLY | O_APPEND, "");
      return;
    }
  mark.kind = INF_MARK_APPENDED;
  if (mark.path_hash == 0)
    mark.path_hash = hash_open_path (fd, "");
  fsetxattr (fd, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark, 0);
}

/* Call this if @fd was opened for updating, and is truncated. Changes errno. */
void
inf_write_mark_note_restart (int fd)
{
  try_to_mark (fd, INF_MARK_RESTARTED, "");
}

/* Programs also rewrite a file that they have opened for appending. */
void
inf_write_mark_note_truncation (int fd)
{
  InfWriteMark mark = { 0 };
  int saved_errno = errno;

  fgetxattr (fd, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark);
  if (mark.kind == INF_MARK_APPENDED || mark.kind == INF_MARK_UPDATED)
    try_to_mark (fd, INF_MARK_RESTARTED, "");
  errno = saved_errno;
}

static void
mark_path (const char *path, InfMarkKind kind, int flags)
{
  const unsigned mask = STATX_TYPE | STATX_BTIME;
  struct statx info;

  if (syscall (SYS_statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, mask, &info) != 0
      || !S_ISREG (info.stx_mode))
    return;
  const InfWriteMark mark = { kind, inf_write_mark_get_birth_unix_ns (&info) };
  lsetxattr (path, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark, flags);
}

/* A file that takes the place of an appended one may be a sorted or filtered version of it, so it
 * does not count as a plain replacement. Call this before renaming. */
void
inf_write_mark_note_rename (const char *from, const char *to)
{
  InfWriteMark mark = { 0 };
  int saved_errno = errno;
  bool has_mark = lgetxattr (to, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark) >= 0;

  if (mark.kind == INF_MARK_APPENDED || mark.kind == INF_MARK_RESTARTED)
    mark_path (from, INF_MARK_RESTARTED, 0);
  else if (mark.kind == INF_MARK_UPDATED)
    lremovexattr (from, INF_WRITE_MARK_ATTRIBUTE);
  else if (has_mark || errno == ENODATA)
    inf_write_mark_note_replacement (from);
  errno = saved_errno;
}

/* Marks the regular file @path as replaced, unless it has a mark. A file from mkstemp() has none.
 */
void
inf_write_mark_note_replacement (const char *path)
{
  mark_path (path, INF_MARK_REPLACED, XATTR_CREATE);
}

/* Marks the regular file @path as updated if it counts as replaced, because it was read before.
 * @mode: its permissions */
void
inf_write_mark_note_rewrite (const char *path, unsigned mode)
{
  InfWriteMark mark = { 0 };
  bool is_read_only = !(mode & S_IWUSR);

  lgetxattr (path, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark);
  if (mark.kind != INF_MARK_REPLACED)
    return;
  mark.kind = INF_MARK_UPDATED;
  /* Setting an attribute takes write permission. */
  if (is_read_only)
    chmod (path, mode | S_IWUSR);
  lsetxattr (path, INF_WRITE_MARK_ATTRIBUTE, &mark, sizeof mark, 0);
  if (is_read_only)
    chmod (path, mode);
}
