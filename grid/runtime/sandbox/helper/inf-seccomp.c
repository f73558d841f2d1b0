#include "grid/runtime/sandbox/helper/inf-seccomp.h"

#include "common/inf-error.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/close_range.h>
#include <linux/kcmp.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sched.h>
#include <seccomp.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/socket.h>

/* System calls that MPI programs do not need and that kernel exploits and escapes commonly use.
 * Names that do not exist on this architecture are skipped. */
static const char *const refused[] = {
  "acct",
  "add_key",
  "adjtimex",
  "bpf",
  "chroot",
  "clock_adjtime",
  "clock_settime",
  "create_module",
  "delete_module",
  "fanotify_init",
  "finit_module",
  "fsconfig",
  "fsmount",
  "fsopen",
  "fspick",
  "get_kernel_syms",
  "init_module",
  "io_uring_enter",
  "io_uring_register",
  "io_uring_setup",
  "ioperm",
  "iopl",
  "kexec_file_load",
  "kexec_load",
  "keyctl",
  "landlock_add_rule",
  "landlock_create_ruleset",
  "landlock_restrict_self",
  "lookup_dcookie",
  "modify_ldt",
  "mount",
  "mount_setattr",
  "move_mount",
  "name_to_handle_at",
  "nfsservctl",
  "open_by_handle_at",
  "open_tree",
  "perf_event_open",
  "pidfd_getfd",
  "pivot_root",
  "process_madvise",
  "ptrace",
  "query_module",
  "quotactl",
  "quotactl_fd",
  "reboot",
  "request_key",
  "setdomainname",
  "sethostname",
  "setns",
  "settimeofday",
  "stime",
  "swapoff",
  "swapon",
  "sysfs",
  "syslog",
  "umount",
  "umount2",
  "unshare",
  "uselib",
  "userfaultfd",
  "ustat",
  "vhangup",
  "vm86",
  "vm86old",
};

#ifndef F_SETDELEG /* Linux 6.19 */
#define F_SETDELEG 1040
#endif

typedef struct
{
  int number;
  int error; /* 0 reports success without doing anything */
  struct scmp_arg_cmp conditions[2];
} Rule;

/* clang-format off */
#define HAS_BITS(argument, mask, bits) { argument, SCMP_CMP_MASKED_EQ, mask, bits }
/* clang-format on */
#define HAS_FLAGS(argument, flags) HAS_BITS (argument, flags, flags)
/* The kernel ignores the upper half of an int argument. */
#define IS_INT(argument, value) HAS_BITS (argument, 0xffffffffu, value)

static const Rule rules[] = {
  { SCMP_SYS (clone), EPERM, { HAS_FLAGS (0, CLONE_NEWUSER) } },
  /* seccomp cannot inspect clone3's flags. ENOSYS makes the C library fall back to clone. */
  { SCMP_SYS (clone3), ENOSYS },
  { SCMP_SYS (ioctl), EPERM, { IS_INT (1, TIOCSTI) } },
  { SCMP_SYS (ioctl), EPERM, { IS_INT (1, TIOCLINUX) } },
  /* Jobs share the inodes of cached software. A write lease would make everyone else wait 45 s to
   * open such a file, and a delegation to link it. Read leases delay only writers, which cached
   * files don't have, and the shared folder needs them. */
  { SCMP_SYS (fcntl), EPERM, { IS_INT (1, F_SETLEASE), IS_INT (2, F_WRLCK) } },
  { SCMP_SYS (fcntl64), EPERM, { IS_INT (1, F_SETLEASE), IS_INT (2, F_WRLCK) } },
  { SCMP_SYS (fcntl), EPERM, { IS_INT (1, F_SETDELEG) } },
  { SCMP_SYS (fcntl64), EPERM, { IS_INT (1, F_SETDELEG) } },
  /* The sandbox cannot fully inspect a non-dumpable process. Programs do not check whether this
   * call had an effect. */
  { SCMP_SYS (prctl), 0, { IS_INT (0, PR_SET_DUMPABLE) } },
  /* Ranks copy large messages from each other's memory, and Open MPI 5 tests that with kcmp().
   * Process 1 is bubblewrap, which may not have installed this filter yet. */
  { SCMP_SYS (process_vm_readv), EPERM, { IS_INT (0, 1) } },
  { SCMP_SYS (process_vm_writev), EPERM, { IS_INT (0, 1) } },
  { SCMP_SYS (kcmp), EPERM, { { 2, SCMP_CMP_NE, KCMP_VM } } },
  { SCMP_SYS (socketpair), EAFNOSUPPORT, { { 0, SCMP_CMP_NE, AF_UNIX } } },
  /* Protocols such as SCTP and MPTCP have their own buffers. */
  { SCMP_SYS (socket),
    EPROTONOSUPPORT,
    { { 0, SCMP_CMP_EQ, AF_INET }, { 2, SCMP_CMP_GT, IPPROTO_UDP } } },
  { SCMP_SYS (socket),
    EPROTONOSUPPORT,
    { { 0, SCMP_CMP_EQ, AF_INET6 }, { 2, SCMP_CMP_GT, IPPROTO_UDP } } },
  /* So does kernel TLS. */
  { SCMP_SYS (setsockopt), ENOPROTOOPT, { IS_INT (1, SOL_TCP), IS_INT (2, TCP_ULP) } },
  /* Neither polling nor the memory controller counts reserved huge pages. */
  { SCMP_SYS (mmap), ENOMEM, { HAS_FLAGS (3, MAP_HUGETLB) } },
};

/* Without a cgroup, these rules deny the memory that inf-memory-watch.c cannot measure. */
static const Rule polling_rules[] = {
  { SCMP_SYS (memfd_create), EPERM },
  { SCMP_SYS (memfd_secret), EPERM },
  { SCMP_SYS (shmget), EPERM },
  { SCMP_SYS (msgget), EPERM },
  { SCMP_SYS (semget), EPERM },
  /* infinity-mmap.c provides these mappings. */
  { SCMP_SYS (mmap), EPERM, { HAS_FLAGS (3, MAP_SHARED | MAP_ANONYMOUS) } },
  { SCMP_SYS (mmap2), EPERM, { HAS_FLAGS (3, MAP_SHARED | MAP_ANONYMOUS) } },
  /* These let one buffered byte pin a whole page. On EINVAL, programs use read() and write(). */
  { SCMP_SYS (vmsplice), EINVAL },
  { SCMP_SYS (splice), EINVAL },
  { SCMP_SYS (sendfile), EINVAL },
  { SCMP_SYS (sendfile64), EINVAL },
  /* Buffers keep their default sizes. The kernel also caps a socket's buffers silently. */
  { SCMP_SYS (setsockopt), 0, { IS_INT (1, SOL_SOCKET), IS_INT (2, SO_SNDBUF) } },
  { SCMP_SYS (setsockopt), 0, { IS_INT (1, SOL_SOCKET), IS_INT (2, SO_RCVBUF) } },
  { SCMP_SYS (fcntl), EPERM, { IS_INT (1, F_SETPIPE_SZ), { 2, SCMP_CMP_GT, 65536 } } },
  /* All threads of a process must have the same open files. */
  { SCMP_SYS (clone), EPERM, { HAS_BITS (0, CLONE_THREAD | CLONE_FILES, CLONE_THREAD) } },
  { SCMP_SYS (close_range), ENOSYS, { HAS_FLAGS (2, CLOSE_RANGE_UNSHARE) } },
};

static const int families[] = { AF_UNIX, AF_INET, AF_INET6, AF_NETLINK };

static int
refuse_names (scmp_filter_ctx filter, const char *const *names, guint n)
{
  int result = 0;

  for (guint i = 0; i < n && result == 0; i++)
    {
      int number = seccomp_syscall_resolve_name (names[i]);

      if (number != __NR_SCMP_ERROR && number >= 0)
        result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EPERM), number, 0);
    }
  return result;
}

/* Denies the socket families that are not listed in `families`. Those reach hardware, the
 * hypervisor (AF_VSOCK is not namespaced) or rarely tested kernel code. */
static int
refuse_families (scmp_filter_ctx filter)
{
  int result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EAFNOSUPPORT), SCMP_SYS (socket), 1,
                                 SCMP_A0 (SCMP_CMP_GT, AF_NETLINK));

  for (int family = 0; family < AF_NETLINK && result == 0; family++)
    {
      gboolean wanted = FALSE;

      for (guint i = 0; i < G_N_ELEMENTS (families); i++)
        wanted |= families[i] == family;
      if (!wanted)
        result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EAFNOSUPPORT), SCMP_SYS (socket), 1,
                                   SCMP_A0 (SCMP_CMP_EQ, (scmp_datum_t)family));
    }
  if (result == 0) /* getifaddrs() needs NETLINK_ROUTE, which is 0 */
    result = seccomp_rule_add (filter, SCMP_ACT_ERRNO (EPROTONOSUPPORT), SCMP_SYS (socket), 2,
                               SCMP_A0 (SCMP_CMP_EQ, AF_NETLINK), SCMP_A2 (SCMP_CMP_NE, 0));
  return result;
}

static guint
count_conditions (const Rule *rule)
{
  guint n = 0;

  for (guint i = 0; i < G_N_ELEMENTS (rule->conditions); i++)
    if (rule->conditions[i].op != 0)
      n++;
  return n;
}

static int
add_table (scmp_filter_ctx filter, const Rule *table, guint n)
{
  int result = 0;

  for (const Rule *rule = table; rule < table + n && result == 0; rule++)
    result = seccomp_rule_add_array (filter, SCMP_ACT_ERRNO (rule->error), rule->number,
                                     count_conditions (rule), rule->conditions);
  return result;
}

static int
add_rules (scmp_filter_ctx filter, gboolean polls_memory)
{
  int result = refuse_names (filter, refused, G_N_ELEMENTS (refused));

  if (result == 0)
    result = add_table (filter, rules, G_N_ELEMENTS (rules));
  if (result == 0 && polls_memory)
    result = add_table (filter, polling_rules, G_N_ELEMENTS (polling_rules));
  return result == 0 ? refuse_families (filter) : result;
}

/**
 * inf_seccomp_write:
 * @polls_memory: whether no cgroup limits the job's memory
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Writes the sandbox's seccomp filter to @fd in the format of `bwrap --seccomp`. Denied calls fail
 * with an error. Calls that use another architecture's ABI kill the process.
 */
gboolean
inf_seccomp_write (int fd, gboolean polls_memory, GError **error)
{
  scmp_filter_ctx filter = seccomp_init (SCMP_ACT_ALLOW);
  int result = filter ? add_rules (filter, polls_memory) : -ENOMEM;

  if (result == 0)
    result = seccomp_export_bpf (filter, fd);
  if (filter)
    seccomp_release (filter);
  if (result == 0)
    return TRUE;
  return inf_error_set (error, INF_ERROR_UNSUPPORTED, "cannot build the seccomp filter: %s",
                        g_strerror (-result));
}
