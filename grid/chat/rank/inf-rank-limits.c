#include "grid/chat/rank/inf-rank-limits.h"

#include <errno.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/resource.h>

#ifdef __s390__
#define CLONE_FLAGS SCMP_A1
#else
#define CLONE_FLAGS SCMP_A0
#endif

/**
 * inf_rank_limits_apply:
 * @cpu_s: the CPU time after which the kernel kills this process
 *
 * Prevents all threads of this process from starting processes and programs. Call this before
 * reading from the peer. Open MPI accepts pointers from other ranks, so the limits must hold even
 * if the peer takes over the process.
 *
 * Returns: whether the limits are in force
 */
bool
inf_rank_limits_apply (unsigned cpu_s)
{
  /* After ENOSYS from clone3(), the C library creates threads with clone(). */
  const int denied[] = { SCMP_SYS (execve), SCMP_SYS (execveat), SCMP_SYS (fork), SCMP_SYS (vfork),
                         SCMP_SYS (clone3) };
  const uint32_t deny = SCMP_ACT_ERRNO (ENOSYS);
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ALLOW);
  bool ok = filter && seccomp_attr_set (filter, SCMP_FLTATR_CTL_TSYNC, 1) == 0
            && seccomp_rule_add (filter, deny, SCMP_SYS (clone), 1,
                                 CLONE_FLAGS (SCMP_CMP_MASKED_EQ, CLONE_THREAD, 0))
                   == 0;

  for (unsigned i = 0; ok && i < sizeof denied / sizeof *denied; i++)
    ok = seccomp_rule_add (filter, deny, denied[i], 0) == 0;
  ok = ok && seccomp_load (filter) == 0;
  seccomp_release (filter);
  return ok && setrlimit (RLIMIT_CPU, &(struct rlimit){ cpu_s, cpu_s }) == 0
         && setrlimit (RLIMIT_NOFILE, &(struct rlimit){ INF_RANK_MAX_FILES, INF_RANK_MAX_FILES })
                == 0;
}
