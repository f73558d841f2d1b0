#include "grid/runtime/sandbox/helper/inf-cgroup.h"

#include "common/inf-clock.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/helper/inf-systemd-scope.h"
#include "grid/runtime/sandbox/inf-delegated-cgroup.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <sys/file.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#define DEFAULT_PROCESSES 1024
#define SWEEP_AGE_US G_TIME_SPAN_MINUTE
/* The period of a new group's CPU quota. */
#define CPU_PERIOD_US G_GUINT64_CONSTANT (100000)
/* A group with a CPU controller competes by its own weight, whatever the priority of its processes.
 * This is the weight of nice 19 in cgroup v1. */
#define LOWEST_CPU_SHARES 15
/* The index of cgroup v1's CPU hierarchy among the directories, where it is last. */
#define CPU_DIR 2
/* Where a system with cgroup v1 mounts v2, without controllers. */
#define HYBRID_ROOT INF_CGROUP_ROOT "/unified"

/* The cgroup of one sandbox. With cgroup v2 it is a child of the daemon's delegated group, or else
 * a systemd scope. With v1 it is a child of the daemon's group in each hierarchy. */
struct _InfCgroup
{
  gboolean is_unified; /* cgroup v2 */
  char *dirs[3];       /* the directories to enter and remove; each may be NULL */
  char *memory_dir;    /* the directory with the memory limit; NULL if there is none */

  /* An empty v2 group, into which a job is moved to freeze it. The freezer of v1 is not used,
   * because its processes cannot be killed. The helper cannot open these files itself. */
  char *freezer_dir; /* NULL if there is none */
  int freezer_lock_fd;
  int freezer_procs_fd;
  int freezer_state_fd;
};

static gboolean
write_number (const char *dir, const char *name, guint64 value)
{
  g_autofree char *text = g_strdup_printf ("%" G_GUINT64_FORMAT, value);

  return inf_proc_write (dir, name, text);
}

/* Returns the job's process limit, plus a margin for the sandbox's own processes. */
static guint
max_processes (const InfSandboxLimits *limits)
{
  return (limits->n_processes ? limits->n_processes : DEFAULT_PROCESSES) + 4;
}

/* Removes cgroups left behind by a killed infinity-sandbox process. rmdir() fails on a group
 * that is in use, a lock protects an empty freezer, and the age check protects a group that is
 * being set up. A group's name ends with "@" and its creation time on the boot clock. */
static void
sweep (const char *parent)
{
  g_autoptr (GDir) dir = g_dir_open (parent, 0, NULL);
  gint64 now_us = inf_clock_get_boottime_us ();
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (parent, name, NULL);
      const char *at = strrchr (name, '@');
      gboolean is_old = g_str_has_prefix (name, INF_CGROUP_PREFIX) && at
                        && now_us - g_ascii_strtoll (at + 1, NULL, 10) > SWEEP_AGE_US;
      inf_autofd int fd = is_old ? open (path, O_RDONLY | O_CLOEXEC) : -1;

      if (fd < 0 || flock (fd, LOCK_EX | LOCK_NB) != 0)
        continue;
      sweep (path);
      rmdir (path);
    }
}

static char *
make_dir (const char *parent, const char *name)
{
  g_autofree char *dir = NULL;

  if (!parent)
    return NULL;
  sweep (parent);
  dir = g_strdup_printf ("%s/%s@%" G_GINT64_FORMAT, parent, name, inf_clock_get_boottime_us ());
  return mkdir (dir, 0755) == 0 ? g_steal_pointer (&dir) : NULL;
}

static gboolean
try_delegated (InfCgroup *cgroup, const char *name, const InfSandboxLimits *limits)
{
  g_autofree char *parent = inf_delegated_cgroup_find ();
  char *dir = cgroup->dirs[0] = make_dir (parent, name);

  if (!dir)
    return FALSE;
  if (write_number (dir, "memory.max", limits->memory_bytes))
    cgroup->memory_dir = g_strdup (dir);
  write_number (dir, "memory.swap.max", 0);
  write_number (dir, "pids.max", max_processes (limits));
  if (limits->n_cpus > 0)
    write_number (dir, "cpu.max", limits->n_cpus * CPU_PERIOD_US);
  if (limits->lowest_priority && !write_number (dir, "cpu.idle", 1))
    write_number (dir, "cpu.weight", 1);
  return TRUE;
}

static gboolean
try_scope (InfCgroup *cgroup, const char *name, const InfSandboxLimits *limits, GError **error)
{
  InfSandboxLimits bound = *limits;

  bound.n_processes = max_processes (limits);
  if (!inf_systemd_scope_enter (name, &bound, error))
    return FALSE;
  g_autofree char *dir = inf_cgroup_find_own_dir ("");
  g_autofree char *limit = dir ? inf_proc_read (dir, "memory.max") : NULL;
  if (limit && g_ascii_isdigit (*limit))
    cgroup->memory_dir = g_steal_pointer (&dir);
  return TRUE;
}

static gboolean
try_version_1 (InfCgroup *cgroup, const char *name, const InfSandboxLimits *limits)
{
  g_autofree char *memory_parent = inf_cgroup_find_own_dir ("memory");
  g_autofree char *pids_parent = inf_cgroup_find_own_dir ("pids");
  g_autofree char *cpu_parent = limits->n_cpus > 0 ? inf_cgroup_find_own_dir ("cpu") : NULL;
  char *memory = cgroup->dirs[0] = make_dir (memory_parent, name);
  char *pids = cgroup->dirs[1] = make_dir (pids_parent, name);
  char *cpu = cgroup->dirs[CPU_DIR] = make_dir (cpu_parent, name);

  if (memory && write_number (memory, "memory.limit_in_bytes", limits->memory_bytes))
    {
      cgroup->memory_dir = g_strdup (memory);
      write_number (memory, "memory.memsw.limit_in_bytes", limits->memory_bytes);
      write_number (memory, "memory.kmem.tcp.limit_in_bytes", limits->memory_bytes);
    }
  if (pids)
    write_number (pids, "pids.max", max_processes (limits));
  if (cpu)
    write_number (cpu, "cpu.cfs_quota_us", limits->n_cpus * CPU_PERIOD_US);
  /* The group takes the place of the autogroup; see inf_autogroup_set_nice(). */
  if (cpu && limits->lowest_priority && !g_getenv ("INFINITY_NORMAL_PRIORITY"))
    write_number (cpu, "cpu.shares", LOWEST_CPU_SHARES);
  return memory || pids || cpu;
}

/* Returns: (transfer full) (nullable): the v2 group that the sandbox's processes will be in */
static char *
find_unified_dir (InfCgroup *cgroup)
{
  if (cgroup->is_unified && cgroup->dirs[0])
    return g_strdup (cgroup->dirs[0]);

  g_autofree char *own = inf_cgroup_find_own_dir ("");
  if (!own || cgroup->is_unified)
    return g_steal_pointer (&own);
  return g_build_filename (HYBRID_ROOT, own + strlen (INF_CGROUP_ROOT), NULL);
}

static void
add_freezer (InfCgroup *cgroup, const char *name)
{
  g_autofree char *parent = find_unified_dir (cgroup);

  cgroup->freezer_dir = make_dir (parent, name);
  if (!cgroup->freezer_dir)
    return;

  int dir_fd = open (cgroup->freezer_dir, O_RDONLY | O_CLOEXEC);
  flock (dir_fd, LOCK_EX | LOCK_NB);
  cgroup->freezer_lock_fd = dir_fd;
  cgroup->freezer_procs_fd = openat (dir_fd, "cgroup.procs", O_WRONLY | O_CLOEXEC);
  cgroup->freezer_state_fd = openat (dir_fd, "cgroup.freeze", O_WRONLY | O_CLOEXEC);
}

/**
 * inf_cgroup_new:
 * @name: must be unique among the group's siblings
 * @error: #INF_ERROR_UNSUPPORTED if this process cannot create a group
 *
 * Creates a cgroup with the limits that its controllers support. The calling
 * process enters a systemd scope at once, and any other group in inf_cgroup_enter().
 *
 * Returns: (transfer full) (nullable): the group
 */
InfCgroup *
inf_cgroup_new (const char *name, const InfSandboxLimits *limits, GError **error)
{
  g_autoptr (InfCgroup) cgroup = g_new0 (InfCgroup, 1);
  g_autoptr (GError) cause = NULL;

  cgroup->is_unified = g_file_test (INF_CGROUP_ROOT "/cgroup.controllers", G_FILE_TEST_EXISTS);
  if (cgroup->is_unified
          ? try_delegated (cgroup, name, limits) || try_scope (cgroup, name, limits, &cause)
          : try_version_1 (cgroup, name, limits))
    {
      add_freezer (cgroup, name);
      return g_steal_pointer (&cgroup);
    }
  g_set_error (error, INF_ERROR, INF_ERROR_UNSUPPORTED, "cannot create a control group%s%s",
               cause ? ": " : "", cause ? cause->message : "");
  return NULL;
}

/**
 * inf_cgroup_enter:
 * @error: #INF_ERROR_UNSUPPORTED
 *
 * Moves this process, and thereby its future children, into the group; but see
 * inf_cgroup_open_cpu_group().
 */
gboolean
inf_cgroup_enter (InfCgroup *cgroup, GError **error)
{
  for (guint i = 0; i < CPU_DIR; i++)
    if (cgroup->dirs[i] && !inf_proc_write (cgroup->dirs[i], "cgroup.procs", "0"))
      return inf_error_set_errno (error, INF_ERROR_UNSUPPORTED, "cannot enter control group '%s'",
                                  cgroup->dirs[i]);
  return TRUE;
}

/**
 * inf_cgroup_open_cpu_group:
 *
 * In cgroup v1, only commands and the guard enter the CPU hierarchy, through this file. With the
 * much heavier helper in their group, ranks that share a core with another job run at half speed.
 *
 * Returns: (transfer full): the descriptor, or -1 if there is no such group or @cgroup is %NULL
 */
int
inf_cgroup_open_cpu_group (InfCgroup *cgroup)
{
  if (!cgroup || !cgroup->dirs[CPU_DIR])
    return -1;
  g_autofree char *path = g_build_filename (cgroup->dirs[CPU_DIR], "tasks", NULL);
  return open (path, O_WRONLY | O_CLOEXEC);
}

/* Gives the calling thread the job's CPU priority and group. Sets errno on failure. */
gboolean
inf_cgroup_take_job_priority (const InfSandboxConfig *config)
{
  if (config->limits.lowest_priority)
    {
      setpriority (PRIO_PROCESS, 0, 19);
      /* The kernel treats a core that runs only SCHED_IDLE processes as free. infinityd's threads
       * and the owner's programs then wake up on that core instead of queuing on another one. */
      sched_setscheduler (0, SCHED_IDLE, &(struct sched_param){ 0 });
    }
  return config->cpu_group_fd < 0 || write (config->cpu_group_fd, "0", 1) == 1;
}

/* Freezes or thaws the processes that inf_cgroup_move_to_freezer() has moved. Returns FALSE if
 * there is no freezer, or @cgroup is %NULL. */
gboolean
inf_cgroup_set_frozen (InfCgroup *cgroup, gboolean is_frozen)
{
  if (!cgroup || !cgroup->freezer_dir)
    return FALSE;

  gssize n_written = write (cgroup->freezer_state_fd, is_frozen ? "1" : "0", 1);
  return n_written > 0;
}

/* Moves a process and its future children into the freezer. Its limits stay the same. Sets errno on
 * failure; before Linux 5.16, that is EACCES if the caller has changed its uid. */
gboolean
inf_cgroup_move_to_freezer (InfCgroup *cgroup, int pid)
{
  g_autofree char *text = g_strdup_printf ("%d", pid);
  gssize n_written = write (cgroup->freezer_procs_fd, text, strlen (text));

  return n_written > 0;
}

/**
 * inf_cgroup_limits_memory:
 *
 * Returns: whether the kernel enforces the memory limit; %FALSE if @cgroup is %NULL
 */
gboolean
inf_cgroup_limits_memory (InfCgroup *cgroup)
{
  return cgroup && cgroup->memory_dir;
}

/* Returns whether the OOM killer has killed a process in @cgroup, which may be %NULL. */
gboolean
inf_cgroup_has_killed (InfCgroup *cgroup)
{
  if (!inf_cgroup_limits_memory (cgroup))
    return FALSE;
  g_autofree char *events = inf_proc_read (
      cgroup->memory_dir, cgroup->is_unified ? "memory.events" : "memory.oom_control");
  return inf_proc_field (events, "oom_kill ") > 0;
}

/**
 * inf_cgroup_count_with_tcp:
 * @cgroup: a group that limits memory
 *
 * Cgroup v1 limits TCP buffers separately, and both versions let every socket have a minimal buffer
 * above the limit. The caller must therefore check the sum.
 *
 * Returns: the bytes in anonymous memory, tmpfs and TCP buffers
 */
guint64
inf_cgroup_count_with_tcp (InfCgroup *cgroup)
{
  g_autofree char *stat = inf_proc_read (cgroup->memory_dir, "memory.stat");
  guint64 tmpfs_bytes = inf_proc_field (stat, "\nshmem ");

  if (cgroup->is_unified)
    return tmpfs_bytes + inf_proc_field (stat, "anon ") + inf_proc_field (stat, "\nsock ");
  g_autofree char *tcp = inf_proc_read (cgroup->memory_dir, "memory.kmem.tcp.usage_in_bytes");
  return tmpfs_bytes + inf_proc_field (stat, "\nrss ") + inf_proc_field (tcp, "");
}

/**
 * inf_cgroup_describe:
 *
 * Returns: (transfer full): a human-readable description of the cgroup version and limits
 */
char *
inf_cgroup_describe (InfCgroup *cgroup)
{
  return g_strdup_printf ("control groups %s: %s", cgroup->is_unified ? "v2" : "v1",
                          cgroup->memory_dir ? "memory and processes limited"
                                             : "memory not limited");
}

/**
 * inf_cgroup_remove:
 *
 * Removes and frees @cgroup, which must be empty. Accepts %NULL.
 */
void
inf_cgroup_remove (InfCgroup *cgroup)
{
  if (!cgroup)
    return;
  if (cgroup->freezer_dir)
    {
      inf_fd_clear (&cgroup->freezer_procs_fd);
      inf_fd_clear (&cgroup->freezer_state_fd);
      rmdir (cgroup->freezer_dir);
      inf_fd_clear (&cgroup->freezer_lock_fd);
      g_free (cgroup->freezer_dir);
    }
  for (guint i = 0; i < G_N_ELEMENTS (cgroup->dirs); i++)
    {
      if (cgroup->dirs[i])
        rmdir (cgroup->dirs[i]);
      g_free (cgroup->dirs[i]);
    }
  g_free (cgroup->memory_dir);
  g_free (cgroup);
}
