/* Weakens infinity-sandbox through the linker's --wrap, to prove that the attacks work. With
 * IS_RACY, its only flaw is that a connect() continues in the job after the guard's check. */

#include "grid/runtime/sandbox/helper/inf-trapped-call.h"

#include <errno.h>
#include <linux/filter.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

#define WRAP(type, name, ...)                                                                      \
  type __real_##name (__VA_ARGS__), __wrap_##name (__VA_ARGS__);                                   \
  type __wrap_##name (__VA_ARGS__)

WRAP (void, inf_trapped_call_finish, InfTrappedCall *call, int result)
{
  int number = call->notification.data.nr, type = 0;

  getsockopt (call->fd, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){ sizeof type });
  if (IS_RACY ? number == SYS_connect && type == SOCK_DGRAM
              : number == SYS_ioctl || result == -EISCONN || result == -EINVAL)
    result = INF_TRAPPED_CONTINUE;
  __real_inf_trapped_call_finish (call, result);
}

static const struct sock_filter allow = BPF_STMT (BPF_RET, SECCOMP_RET_ALLOW);

/* The first filter allows everything. */
WRAP (gboolean, inf_seccomp_write, int fd, gboolean polls_memory, GError **error)
{
  return IS_RACY ? __real_inf_seccomp_write (fd, polls_memory, error)
                 : write (fd, &allow, sizeof allow) > 0;
}

/* The second filter still traps calls, but denies none. */
WRAP (long, syscall, long number, long a, long b, struct sock_fprog *code, long d, long e, long f)
{
  for (guint i = 0; !IS_RACY && number == SYS_seccomp && i < code->len; i++)
    if (code->filter[i].code == BPF_RET && code->filter[i].k != SECCOMP_RET_USER_NOTIF)
      code->filter[i] = allow;
  return __real_syscall (number, a, b, code, d, e, f);
}

/* connect() looks for a Unix socket in the helper's file system. */
WRAP (int, inf_trapped_call_enter_root, InfTrappedCall *call)
{
  return !IS_RACY && call->notification.data.nr == SYS_connect
             ? 0
             : __real_inf_trapped_call_enter_root (call);
}
