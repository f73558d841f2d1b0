/* infinity-mmap.so is preloaded into a job's programs if no cgroup limits their memory.
 *
 * The pages of a shared anonymous mapping cannot be measured from outside: they stay allocated
 * after madvise() or a partial munmap(), although no process shows them. The sandbox therefore
 * denies such mappings, and this library provides them as unnamed files in /dev/shm, whose usage is
 * known exactly. A program that bypasses the library only gets the error.
 *
 * It must load with any version of glibc, so it is not linked against one. */

#undef _FILE_OFFSET_BITS /* which would rename mmap() to mmap64() */
#undef _TIME_BITS

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

/* Before glibc 2.34, only programs that link libdl have it. */
#pragma weak dlsym

/* /dev/full, which replaces /dev/zero because it cannot be mapped. */
#define FULL_MAJOR 1
#define FULL_MINOR 7

static void *
call_kernel (void *address, size_t size, int protection, int flags, int fd, off64_t offset)
{
#ifdef SYS_mmap2
  return (void *)syscall (SYS_mmap2, address, size, protection, flags, fd, (long)(offset / 4096));
#else
  return (void *)syscall (SYS_mmap, address, size, (long)protection, (long)flags, (long)fd, offset);
#endif
}

static __typeof__ (call_kernel) *next_mmap = call_kernel;

/* Other libraries, such as the sanitizers, also intercept mmap(). */
__attribute__ ((constructor)) static void
find_next_mmap (void)
{
  void *found = dlsym ? dlsym (RTLD_NEXT, "mmap64") : NULL;

  if (found)
    next_mmap = found;
}

static void *
map_zeros (void *address, size_t size, int protection, int flags)
{
  size_t page_mask = (size_t)getpagesize () - 1;
  void *mapped = MAP_FAILED;

  if (!(flags & MAP_SHARED))
    return next_mmap (address, size, protection, flags | MAP_ANONYMOUS, -1, 0);
  /* Unlike open() and close(), syscall() is not a cancellation point. */
  int fd = (int)syscall (SYS_openat, AT_FDCWD, "/dev/shm", O_TMPFILE | O_RDWR | O_CLOEXEC, 0600);
  if (fd < 0)
    return MAP_FAILED;
  if (ftruncate64 (fd, (off64_t)((size + page_mask) & ~page_mask)) == 0)
    mapped = next_mmap (address, size, protection, flags & ~MAP_ANONYMOUS, fd, 0);
  syscall (SYS_close, fd);
  return mapped;
}

static bool
is_zero_device (int fd)
{
  struct statx info;

  return syscall (SYS_statx, fd, "", AT_EMPTY_PATH, STATX_TYPE, &info) == 0
         && info.stx_rdev_major == FULL_MAJOR && info.stx_rdev_minor == FULL_MINOR;
}

void *
mmap64 (void *address, size_t size, int protection, int flags, int fd, off64_t offset)
{
  if ((flags & MAP_SHARED) && (flags & MAP_ANONYMOUS))
    return map_zeros (address, size, protection, flags);
  void *mapped = next_mmap (address, size, protection, flags, fd, offset);
  if (mapped == MAP_FAILED && errno == ENODEV && is_zero_device (fd))
    return map_zeros (address, size, protection, flags);
  return mapped;
}

void *
mmap (void *address, size_t size, int protection, int flags, int fd, off_t offset)
{
  return mmap64 (address, size, protection, flags, fd, offset);
}

const char *__asan_default_options (void);

/* By default, AddressSanitizer exits if another library is loaded before it. */
const char *
__asan_default_options (void)
{
  return "verify_asan_link_order=0";
}
