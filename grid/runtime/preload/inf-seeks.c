#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-seeks.h"
#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Julia and Fortran append without O_APPEND: they open a file for updating, and seek to its end.
 * This follows such descriptors, and corrects the file's mark:
 *
 *   OPENED ──a seek from 0 to the end──▶ AT_END: appended ──another seek──▶ MOVED: updated
 *      └──any other seek──▶ MOVED
 */

#define MAX_FDS 1024

typedef enum
{
  UNWATCHED,
  OPENED,
  MOVED,
  AT_END,
} State;

/* close() is not intercepted, so the inode shows whether an entry is still valid. */
static struct
{
  _Atomic State state;
  _Atomic uint64_t inode;
} files[MAX_FDS];

static State
get_state (int fd)
{
  return fd >= 0 && fd < MAX_FDS ? files[fd].state : UNWATCHED;
}

static bool
stat_regular (int fd, struct statx *ret_info)
{
  const unsigned mask = STATX_TYPE | STATX_INO | STATX_SIZE;

  if (syscall (SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, mask, ret_info) != 0)
    return false;
  return S_ISREG (ret_info->stx_mode);
}

static bool
stat_watched (int fd, struct statx *ret_info)
{
  if (stat_regular (fd, ret_info) && ret_info->stx_ino == files[fd].inode)
    return true;
  files[fd].state = UNWATCHED;
  return false;
}

/* Call this if inf_write_mark_note_open() has returned true for @fd. Preserves errno.
 * @is_at_end: whether the program is known to write only at the end */
void
inf_seeks_watch (int fd, bool is_at_end)
{
  int saved_errno = errno;
  struct statx info;

  if (fd < MAX_FDS && stat_regular (fd, &info))
    {
      files[fd].inode = info.stx_ino;
      files[fd].state = is_at_end ? AT_END : OPENED;
      if (is_at_end)
        inf_write_mark_note_seek_to_end (fd);
    }
  errno = saved_errno;
}

/* Call this for any other new descriptor, or -1. */
void
inf_seeks_forget (int fd)
{
  if (get_state (fd) != UNWATCHED)
    files[fd].state = UNWATCHED;
}

/* Fortran replaces a file by writing from its start, and truncating the rest. Preserves errno. */
void
inf_seeks_note_truncation (int fd)
{
  int saved_errno = errno;
  struct statx info;

  if (get_state (fd) != UNWATCHED && stat_watched (fd, &info))
    {
      files[fd].state = UNWATCHED;
      inf_write_mark_note_restart (fd);
    }
  errno = saved_errno;
}

/* Call this before a seek on a descriptor that is OPENED or AT_END. */
static void
note_seek (int fd, int64_t offset, int whence)
{
  struct statx info;

  if (!stat_watched (fd, &info))
    return;
  /* In an empty file, a seek to 0 is more likely meant for the start. */
  bool is_to_size = whence == SEEK_SET && offset > 0 && (uint64_t)offset == info.stx_size;
  bool is_to_end = is_to_size || (whence == SEEK_END && offset == 0);

  if (files[fd].state == AT_END)
    {
      if (is_to_end)
        return;
      files[fd].state = MOVED;
      inf_write_mark_note_open (fd, O_RDWR, "");
      return;
    }
  bool is_append = is_to_end && INF_NEXT (lseek64) (fd, 0, SEEK_CUR) == 0;
  files[fd].state = is_append ? AT_END : MOVED;
  if (is_append)
    inf_write_mark_note_seek_to_end (fd);
}

static void
watch_seek (int fd, int64_t offset, int whence)
{
  State state = get_state (fd);
  bool is_query = whence == SEEK_CUR && offset == 0;

  if (is_query || (state != OPENED && state != AT_END))
    return;
  int saved_errno = errno;
  note_seek (fd, offset, whence);
  errno = saved_errno;
}

INF_INTERCEPT (off_t, lseek, (int fd, off_t offset, int whence))
{
  watch_seek (fd, offset, whence);
  return INF_NEXT (lseek) (fd, offset, whence);
}

INF_INTERCEPT (off64_t, lseek64, (int fd, off64_t offset, int whence))
{
  watch_seek (fd, offset, whence);
  return INF_NEXT (lseek64) (fd, offset, whence);
}
