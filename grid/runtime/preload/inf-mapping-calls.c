#include "grid/runtime/preload/inf-intercept.h"

#include "grid/runtime/preload/inf-lookups.h"
#include "grid/runtime/preload/inf-mapping-lock.h"
#include "grid/runtime/preload/inf-write-mark.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/* Takes the lock of inf-mapping-lock.h for each writable shared mapping, or ends the program. An
 * error would not do, because many programs would go on without their data. */

/* Another host's close() reaches the server a little after it has returned. */
#define N_ATTEMPTS 20
#define PAUSE_MS 50
#define MAX_MAPPINGS 1024

/* On the first host, a mapping of the lock's descriptor keeps the lock. Like the program's own, it
 * is inherited by fork(), ends at exec(), and uses no descriptor that the program could close. */
static struct
{
  void *_Atomic keeper;
  void *_Atomic address; /* of the program's mapping */
} mappings[MAX_MAPPINGS];
static _Atomic unsigned n_mappings;

__attribute__ ((noinline, noreturn)) static void
fail (int fd)
{
  static const char start[] = "infinity: cannot map '";
  static const char end[] = "' for writing: another host has mapped it, so data would be lost. Use "
                            "one host, or ordinary writes; in SQLite, don't use WAL mode\n";
  char link[INF_FD_LINK_BYTES];
  char path[INF_LOOKUP_MAX_PATH_BYTES] = "";

  inf_write_mark_format_fd_link (fd, link);
  syscall (SYS_readlinkat, AT_FDCWD, link, path, sizeof path - 1);
  const struct iovec message[] = { { (char *)start, sizeof start - 1 },
                                   { path, strlen (path) },
                                   { (char *)end, sizeof end - 1 } };
  syscall (SYS_writev, STDERR_FILENO, message, sizeof message / sizeof *message);
  inf_mapping_lock_note_conflict ();
  syscall (SYS_ioctl, fd, INF_MAPPING_IOCTL_FAIL, 0);
  /* After abort(), Open MPI would bury the message under a backtrace. */
  _exit (EXIT_FAILURE);
}

/* Returns: as for inf_mapping_lock_take(). On other hosts, the server holds the descriptor */
static int
try_to_lock (int fd)
{
  if (syscall (SYS_ioctl, fd, INF_MAPPING_IOCTL_LOCK, 0) == 0)
    return -EREMOTE;
  if (errno == EBUSY)
    return -EBUSY;
  return inf_mapping_lock_take (fd, INF_MAPPING_FIRST_HOST);
}

static bool
is_regular (int fd)
{
  struct statx info;

  if (syscall (SYS_statx, fd, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_TYPE, &info) != 0)
    return false;
  return S_ISREG (info.stx_mode);
}

/* Returns: a descriptor that holds the lock for a mapping with these arguments, or a negative
 *   number if this process needs none. Preserves errno */
static int
lock (int protection, int flags, int fd)
{
  bool writes_file = (protection & PROT_WRITE) && (flags & MAP_SHARED) && !(flags & MAP_ANONYMOUS);

  if (!writes_file)
    return -1;
  int saved_errno = errno;
  int lock_fd = is_regular (fd) ? try_to_lock (fd) : -1;
  for (unsigned i = 1; lock_fd == -EBUSY; i++)
    {
      if (i == N_ATTEMPTS)
        fail (fd);
      poll (NULL, 0, PAUSE_MS);
      lock_fd = try_to_lock (fd);
    }
  errno = saved_errno;
  return lock_fd;
}

/* If the table is full, the lock lasts as long as the process. */
static void
remember (void *address, void *keeper)
{
  for (unsigned i = 0; i < MAX_MAPPINGS; i++)
    {
      void *unused = NULL;

      if (!atomic_compare_exchange_strong (&mappings[i].keeper, &unused, keeper))
        continue;
      mappings[i].address = address;
      n_mappings++;
      return;
    }
}

/* Passes the lock from @lock_fd to the new mapping at @address, which may be MAP_FAILED.
 * Returns: @address */
static void *
keep_lock (void *address, int lock_fd)
{
  if (lock_fd < 0)
    return address;
  int saved_errno = errno;
  void *keeper = MAP_FAILED;
  if (address != MAP_FAILED)
    keeper = INF_NEXT (mmap) (NULL, 1, PROT_NONE, MAP_SHARED, lock_fd, 0);
  if (keeper != MAP_FAILED)
    remember (address, keeper);
  syscall (SYS_close, lock_fd);
  errno = saved_errno;
  return address;
}

/* Releases the locks of the mappings that start in the range. */
static void
unlock (const char *start, size_t size)
{
  unsigned n_left = n_mappings;

  for (unsigned i = 0; i < MAX_MAPPINGS && n_left > 0; i++)
    {
      void *address = mappings[i].address;

      if (!address)
        continue;
      n_left--;
      bool is_in_range = (uintptr_t)address - (uintptr_t)start < size;
      if (!is_in_range || !atomic_compare_exchange_strong (&mappings[i].address, &address, NULL))
        continue;
      n_mappings--;
      INF_NEXT (munmap) (atomic_exchange (&mappings[i].keeper, NULL), 1);
    }
}

INF_INTERCEPT (void *, mmap,
               (void *address, size_t size, int protection, int flags, int fd, off_t offset))
{
  int lock_fd = lock (protection, flags, fd);

  if (flags & MAP_FIXED)
    unlock (address, size);
  return keep_lock (INF_NEXT (mmap) (address, size, protection, flags, fd, offset), lock_fd);
}

INF_INTERCEPT (void *, mmap64,
               (void *address, size_t size, int protection, int flags, int fd, off64_t offset))
{
  int lock_fd = lock (protection, flags, fd);

  if (flags & MAP_FIXED)
    unlock (address, size);
  return keep_lock (INF_NEXT (mmap64) (address, size, protection, flags, fd, offset), lock_fd);
}

INF_INTERCEPT (int, munmap, (void *address, size_t size))
{
  /* Afterwards, another thread could get the same address. */
  unlock (address, size);
  return INF_NEXT (munmap) (address, size);
}
