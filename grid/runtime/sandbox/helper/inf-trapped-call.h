#pragma once

#include <glib.h>
#include <linux/seccomp.h>

/* For inf_trapped_call_finish(): the kernel runs the original call. The process can replace its
 * descriptor and arguments first, so no security check may rely on this. */
#define INF_TRAPPED_CONTINUE G_MININT
/* The kernel's own ERESTARTSYS, which becomes EINTR or a restart, as the signal's handler asks.
 * Use it only if inf_trapped_call_is_interrupted(). */
#define INF_TRAPPED_RESTART (-512)

/**
 * InfTrappedCall:
 * @proc_dir: the calling thread's directory in /proc
 * @fd: a copy of the descriptor in the first argument
 * @pid_fd: readable once the caller has exited
 *
 * A system call that waits for an answer; see seccomp_unotify(2). Functions that return an int
 * return a negated errno on failure.
 */
typedef struct
{
  struct seccomp_notif notification;
  char proc_dir[24];
  int fd;
  int pid_fd;
  /*< private >*/
  int listener_fd;
  int memory_fd;
} InfTrappedCall;

gboolean inf_trapped_call_receive (InfTrappedCall *call, int listener_fd);
void inf_trapped_call_commit (InfTrappedCall *call);
void inf_trapped_call_finish (InfTrappedCall *call, int result);

gboolean inf_trapped_call_is_pending (InfTrappedCall *call);
gboolean inf_trapped_call_is_interrupted (InfTrappedCall *call);
gboolean inf_trapped_call_is_fd_shared (InfTrappedCall *call);
gboolean inf_trapped_call_read (InfTrappedCall *call, guint64 address, void *data, gsize n_bytes);
gboolean inf_trapped_call_write (InfTrappedCall *call, guint64 address, const void *data,
                                 gsize n_bytes);
int inf_trapped_call_enter_root (InfTrappedCall *call);
int inf_trapped_call_replace_fd (InfTrappedCall *call, int fd);
int inf_trapped_call_reserve_fd (InfTrappedCall *call);
int inf_trapped_call_set_fd (InfTrappedCall *call, int number, int fd, int flags);
