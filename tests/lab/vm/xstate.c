/* Preloaded into user-mode Linux. Debian 12's version assumes a fixed size for the processor's
 * extended state, and so cannot boot on processors with a larger one, such as those with AMX. This
 * completes its PTRACE_SETREGSET requests with the remaining registers. */

#define _GNU_SOURCE
#include <dlfcn.h>
#include <elf.h>
#include <linux/ptrace.h>
#include <string.h>
#include <sys/uio.h>

static long (*real_ptrace) (int request, int pid, void *address, void *data);

__attribute__ ((constructor)) static void
find_real_ptrace (void)
{
  real_ptrace = dlsym (RTLD_NEXT, "ptrace");
}

long
ptrace (int request, int pid, void *address, void *data)
{
  /* The kernel's stacks are small, and it has only one CPU. */
  static char state[65536];
  static struct iovec whole;
  const struct iovec *part = data;

  if (request != PTRACE_SETREGSET || address != (void *)NT_X86_XSTATE)
    return real_ptrace (request, pid, address, data);
  if (!whole.iov_base)
    {
      whole = (struct iovec){ state, sizeof state };
      real_ptrace (PTRACE_GETREGSET, pid, address, &whole);
    }
  if (part->iov_len >= whole.iov_len)
    return real_ptrace (request, pid, address, data);
  memcpy (state, part->iov_base, part->iov_len);
  return real_ptrace (request, pid, address, &whole);
}
