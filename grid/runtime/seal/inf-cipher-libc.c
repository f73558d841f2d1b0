/* Parts of the C library that the static libgcrypt and libgpg-error refer to, but that
 * infinity-cipher.so cannot get from a job's. They are private to it. */

#include <errno.h>
#include <stddef.h>

/* Those libraries are compiled for programs, which have their own copies of these variables. The
 * streams are used only to report a fatal error. */
void *stdin, *stdout, *stderr;
char __libc_single_threaded;

int atexit (void (*function) (void));
void __explicit_bzero_chk (void *data, size_t size_bytes, size_t space_bytes);

/* The function would only flush streams that are never opened. */
int
atexit (void (*function) (void))
{
  return 0;
}

/* The rest is new since glibc 2.17. */

void
__explicit_bzero_chk (void *data, size_t size_bytes, size_t space_bytes)
{
  __builtin_memset (data, 0, size_bytes);
}

static int
fail (void)
{
  errno = ENOSYS;
  return -1;
}

/* The cipher uses none of these. */
[[gnu::alias ("fail")]] int closefrom (void), fstat (void), getentropy (void), getrandom (void),
    __isoc23_strtol (void), __isoc23_strtoul (void);
