/* The C library asks the kernel for the size of the machine's memory. These functions answer from
 * /proc/meminfo instead, where the sandbox shows the job's limit. */

#include "grid/runtime/preload/inf-intercept.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/sysinfo.h>
#include <unistd.h>

/* Sanitizers call sysconf() before the string functions that INF_NEXT() needs are ready. Every
 * version of glibc exports it under this name too. */
extern long real_sysconf (int name) __asm__("__sysconf");

/* Leaves @size, which counts units of @unit_bytes, unchanged if @text has no line with @name. */
static void
parse_size (const char *text, const char *name, unsigned unit_bytes, __kernel_ulong_t *size)
{
  const char *next = strstr (text, name);
  unsigned long long size_kib = 0;

  if (!next)
    return;
  next += strlen (name);
  while (*next == ' ')
    next++;
  for (; *next >= '0' && *next <= '9'; next++)
    size_kib = size_kib * 10 + (unsigned)(*next - '0');
  *size = size_kib * 1024 / unit_bytes;
}

static void
apply_meminfo (struct sysinfo *info)
{
  char text[128] = ""; /* for the first lines */
  int saved_errno = errno;
  long fd = syscall (SYS_openat, AT_FDCWD, "/proc/meminfo", O_RDONLY | O_CLOEXEC);

  if (fd >= 0)
    {
      syscall (SYS_read, fd, text, sizeof text - 1);
      syscall (SYS_close, fd);
    }
  parse_size (text, "MemTotal:", info->mem_unit, &info->totalram);
  parse_size (text, "MemFree:", info->mem_unit, &info->freeram);
  info->sharedram = 0;
  info->bufferram = 0;
  info->totalswap = 0;
  info->freeswap = 0;
  errno = saved_errno;
}

static int
read_info (struct sysinfo *ret_info)
{
  int result = (int)syscall (SYS_sysinfo, ret_info);

  if (result == 0)
    apply_meminfo (ret_info);
  return result;
}

/* @name: _SC_PHYS_PAGES or _SC_AVPHYS_PAGES */
static long
count_pages (int name)
{
  struct sysinfo info;

  if (read_info (&info) < 0)
    return -1;
  unsigned long long size = name == _SC_PHYS_PAGES ? info.totalram : info.freeram;
  return (long)(size * info.mem_unit / (unsigned long)real_sysconf (_SC_PAGESIZE));
}

INF_INTERCEPT (int, sysinfo, (struct sysinfo * info))
{
  return read_info (info);
}

INF_INTERCEPT (long, sysconf, (int name))
{
  if (name == _SC_PHYS_PAGES || name == _SC_AVPHYS_PAGES)
    return count_pages (name);
  return real_sysconf (name);
}

INF_INTERCEPT (long, get_phys_pages, (void))
{
  return count_pages (_SC_PHYS_PAGES);
}

INF_INTERCEPT (long, get_avphys_pages, (void))
{
  return count_pages (_SC_AVPHYS_PAGES);
}
