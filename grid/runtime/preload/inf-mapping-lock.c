#include "grid/runtime/preload/inf-mapping-lock.h"

#include "grid/runtime/preload/inf-lookups.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* The locks are on the lookup table, because those on the file itself would block the program's
 * own. Each file has a range of bytes there, and each host takes a read lock on one of them. */

/* PID_MAX_LIMIT */
#define HOST_BITS 22
#define FILE_BITS 40

#ifdef SYS_fcntl64
#define FCNTL SYS_fcntl64
#else
#define FCNTL SYS_fcntl
#endif

static int64_t
get_range_start (const struct statx *info)
{
  const uint64_t golden_ratio = 0x9e3779b97f4a7c15;
  uint64_t device = (uint64_t)info->stx_dev_major << 32 | info->stx_dev_minor;
  uint64_t hash = (info->stx_ino + device * golden_ratio) * golden_ratio;

  return (int64_t)(hash >> (64 - FILE_BITS) << HOST_BITS);
}

static bool
is_locked (int lock_fd, int64_t start, int64_t end)
{
  struct flock64 range = { .l_type = F_WRLCK, .l_start = start, .l_len = end - start };

  if (start == end || syscall (FCNTL, lock_fd, F_OFD_GETLK, &range) != 0)
    return false;
  return range.l_type != F_UNLCK;
}

/**
 * inf_mapping_lock_take:
 * @fd: a file on the first host's disk
 * @host: %INF_MAPPING_FIRST_HOST, or the id of the process that serves another host
 *
 * Returns: a descriptor that holds the lock; -EBUSY if another host has it, or another negative
 *   errno. Changes errno
 */
int
inf_mapping_lock_take (int fd, unsigned host)
{
  struct statx info;

  if (syscall (SYS_statx, fd, "", AT_EMPTY_PATH, STATX_INO, &info) != 0)
    return -errno;
  int lock_fd = (int)syscall (SYS_openat, AT_FDCWD, INF_LOOKUP_TABLE_PATH, O_RDONLY | O_CLOEXEC);
  if (lock_fd < 0)
    return -errno;

  /* Locking before testing means that two hosts cannot both succeed. */
  int64_t start = get_range_start (&info);
  int64_t own = start + host;
  const struct flock64 range = { .l_type = F_RDLCK, .l_start = own, .l_len = 1 };
  int result = lock_fd;
  if (syscall (FCNTL, lock_fd, F_OFD_SETLK, &range) != 0)
    result = -errno;
  else if (is_locked (lock_fd, start, own)
           || is_locked (lock_fd, own + 1, start + (1 << HOST_BITS)))
    result = -EBUSY;
  if (result < 0)
    syscall (SYS_close, lock_fd);
  return result;
}

/* Makes the programs that are running on this host fail, even if they exit with status 0. */
void
inf_mapping_lock_note_conflict (void)
{
  InfLookupTable *table = inf_lookups_get_table ();

  if (table)
    table->mapping_conflicts = INF_LOOKUP_CONFLICT_TAG + (uint32_t)(table->mapping_conflicts + 1);
}
