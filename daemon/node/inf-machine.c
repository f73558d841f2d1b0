#include "daemon/node/inf-machine.h"

#include "grid/runtime/mpi/inf-open-mpi.h"
#include "grid/runtime/sandbox/inf-delegated-cgroup.h"

#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#define BENCHMARK_ROUNDS 10
#define BENCHMARK_STEPS 200000

/* Returns field @index of the file as a number, or 0 if it is "max", -1 or missing. */
static guint64
read_limit (const char *dir, const char *name, guint index)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);
  g_autofree char *text = NULL;
  guint64 limit = 0;

  if (!g_file_get_contents (path, &text, NULL, NULL))
    return 0;
  g_auto (GStrv) words = g_strsplit_set (text, " \n", -1);
  if (index < g_strv_length (words)
      && g_ascii_string_to_unsigned (words[index], 10, 0, G_MAXUINT64, &limit, NULL))
    return limit;
  return 0;
}

/**
 * inf_machine_confine:
 * @cgroup_dir: the mount point of cgroup v1 or v2
 *
 * Lowers the cores and memory to the limits of the root cgroup. In a container those are the
 * container's limits; elsewhere there are none.
 */
void
inf_machine_confine (InfMachine *machine, const char *cgroup_dir)
{
  guint64 memory_bytes = read_limit (cgroup_dir, "memory.max", 0);
  guint64 quota_us = read_limit (cgroup_dir, "cpu.max", 0);
  guint64 period_us = read_limit (cgroup_dir, "cpu.max", 1);

  if (!memory_bytes)
    memory_bytes = read_limit (cgroup_dir, "memory/memory.limit_in_bytes", 0);
  if (!period_us)
    {
      quota_us = read_limit (cgroup_dir, "cpu/cpu.cfs_quota_us", 0);
      period_us = read_limit (cgroup_dir, "cpu/cpu.cfs_period_us", 0);
    }
  if (memory_bytes)
    machine->memory_bytes = MIN (machine->memory_bytes, memory_bytes);
  if (quota_us && period_us)
    machine->cores = (guint)CLAMP (quota_us / period_us, 1, machine->cores);
}

void
inf_machine_init (InfMachine *machine)
{
  g_autofree char *os_name = g_get_os_info (G_OS_INFO_KEY_PRETTY_NAME);
  struct utsname names;
  cpu_set_t allowed;

  *machine = (InfMachine){ 0 };
  /* GLib 2.74 also counts processors that this process may not use. */
  machine->cores = sched_getaffinity (0, sizeof allowed, &allowed) == 0
                       ? (guint)CPU_COUNT (&allowed)
                       : g_get_num_processors ();
  machine->memory_bytes = (guint64)sysconf (_SC_PHYS_PAGES) * (guint64)sysconf (_SC_PAGESIZE);
  machine->arch = g_strdup (uname (&names) == 0 ? names.machine : "unknown");
  machine->os = g_strdup (os_name ? os_name : "Linux");
  inf_machine_confine (machine, "/sys/fs/cgroup");
}

/* Times a mix of integer, floating-point and cache operations for about a millisecond. Nodes
 * compare the results, so a step must be the same in every release. */
static guint16
measure_speed (void)
{
  volatile double cells[1024] = { 0 };
  struct timespec start, end;

  clock_gettime (CLOCK_THREAD_CPUTIME_ID, &start);
  for (guint32 i = 0; i < BENCHMARK_STEPS; i++)
    {
      guint32 hash = (i ^ i >> 7) * 2654435761u;
      cells[i % 1024] = (cells[(i + 512) % 1024] * 0.5 + (hash >> 8)) / (1.5 + (hash & 7));
    }
  clock_gettime (CLOCK_THREAD_CPUTIME_ID, &end);
  double time_us = (end.tv_sec - start.tv_sec) * 1e6 + (end.tv_nsec - start.tv_nsec) / 1e3;
  return time_us > 0 ? (guint16)CLAMP (BENCHMARK_STEPS / time_us, 1, G_MAXUINT16) : 0;
}

/* Counts only the cores that this process may use. Returns 0 if the topology is unknown. */
static guint
count_physical_cores (void)
{
  g_autoptr (GHashTable) cores = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  cpu_set_t allowed = { 0 };

  sched_getaffinity (0, sizeof allowed, &allowed);
  for (guint i = 0; i < CPU_SETSIZE; i++)
    {
      g_autofree char *path
          = g_strdup_printf ("/sys/devices/system/cpu/cpu%u/topology/thread_siblings_list", i);
      char *siblings;

      if (CPU_ISSET (i, &allowed) && g_file_get_contents (path, &siblings, NULL, NULL))
        g_hash_table_add (cores, siblings);
    }
  return g_hash_table_size (cores);
}

/* Tests the features that tell the levels apart, because older compilers don't know their names. */
static guint8
detect_level (void)
{
#ifdef __x86_64__
  if (__builtin_cpu_supports ("avx512vl") && __builtin_cpu_supports ("avx512bw"))
    return 4;
  if (__builtin_cpu_supports ("avx2") && __builtin_cpu_supports ("fma")
      && __builtin_cpu_supports ("bmi2"))
    return 3;
  return __builtin_cpu_supports ("sse4.2") && __builtin_cpu_supports ("popcnt") ? 2 : 1;
#else
  return 0;
#endif
}

/* Blocks for a few milliseconds. The best round counts, because other load only slows one down. */
InfProcessor
inf_machine_measure_processor (const InfMachine *machine)
{
  InfProcessor found;

  if (sscanf (g_getenv ("INFINITY_PROCESSOR") ?: "", "%hu,%hu,%hhu", &found.speed,
              &found.physical_cores, &found.level)
      == 3)
    return found;
  guint cores = count_physical_cores () ?: machine->cores;
  found = (InfProcessor){ 0, MIN (cores, machine->cores), detect_level () };
  for (guint i = 0; i < BENCHMARK_ROUNDS; i++)
    {
      guint16 speed = measure_speed ();
      found.speed = MAX (found.speed, speed);
    }
  return found;
}

static char *
describe_blocked_reason (const InfSandboxSupport *report)
{
  for (guint i = 0; i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *capability = report->capabilities->pdata[i];
      if (capability->needed && !capability->works)
        return g_strdup_printf ("%s: %s%s%s", capability->name, capability->found,
                                *capability->remedy ? "; run: " : "", capability->remedy);
    }
  return g_strdup ("the job sandbox does not work on this machine");
}

/* Logs each missing capability, why it is needed and how to fix it. */
static void
log_missing_capabilities (const InfSandboxSupport *report)
{
  for (guint i = 0; i < report->capabilities->len; i++)
    {
      const InfSandboxCapability *each = report->capabilities->pdata[i];
      if (!each->works)
        g_message ("%s: missing (%s); %s%s%s", each->name, each->found, each->purpose,
                   *each->remedy ? "; to fix it, run: " : "", each->remedy);
    }
}

/**
 * inf_machine_probe:
 *
 * Tests which sandbox and MPI features work, and logs those that are missing. Call it once, before
 * starting any child process.
 */
void
inf_machine_probe (InfMachine *machine, const char *local_dir)
{
  inf_delegated_cgroup_claim ();
  machine->probe_dir = g_strdup (local_dir);
  machine->report = inf_sandbox_probe (local_dir);
  inf_open_mpi_probe (machine->report);
  machine->processor = inf_machine_measure_processor (machine);
  log_missing_capabilities (machine->report);
  if (machine->report->can_sandbox)
    return;
  machine->blocked_reason = describe_blocked_reason (machine->report);
  g_message ("this node cannot host jobs: %s", machine->blocked_reason);
}

static void
probe_in_thread (GTask *task, gpointer source, gpointer dir, GCancellable *cancellable)
{
  g_task_return_pointer (task, inf_sandbox_probe (dir), (GDestroyNotify)inf_sandbox_support_free);
}

/* Tests the sandbox again in a thread, because the machine can change. For example, a new mount
 * below /usr rules out overlays on it. @machine need not outlive the call. */
void
inf_machine_probe_again_async (const InfMachine *machine, GCancellable *cancellable,
                               GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);

  g_task_set_task_data (task, g_strdup (machine->probe_dir), g_free);
  g_task_run_in_thread (task, probe_in_thread);
}

/* Returns: (transfer full) (nullable): a report without Open MPI, or %NULL if it was cancelled */
InfSandboxSupport *
inf_machine_probe_again_finish (GAsyncResult *result)
{
  return g_task_propagate_pointer (G_TASK (result), NULL);
}

void
inf_machine_clear (InfMachine *machine)
{
  g_clear_pointer (&machine->arch, g_free);
  g_clear_pointer (&machine->probe_dir, g_free);
  g_clear_pointer (&machine->os, g_free);
  g_clear_pointer (&machine->report, inf_sandbox_support_free);
  g_clear_pointer (&machine->blocked_reason, g_free);
}

/**
 * inf_machine_load_milli:
 *
 * Returns: the 1-minute load average times 1000, or 0 if it cannot be read
 */
guint
inf_machine_load_milli (void)
{
  double load;

  return getloadavg (&load, 1) == 1 ? (guint)(load * 1000) : 0;
}

/**
 * inf_machine_list_offers:
 * @names: comma-separated program names
 *
 * Returns: (transfer full): the programs in @names that are installed in the job sandbox's search
 *   path
 */
char **
inf_machine_list_offers (const char *names)
{
  static const char *const places[] = { "/usr/local/bin", "/usr/bin", "/bin" };
  g_auto (GStrv) wanted = g_strsplit (names, ",", -1);
  g_autoptr (GStrvBuilder) found = g_strv_builder_new ();

  for (guint i = 0; wanted[i]; i++)
    {
      gboolean is_there = FALSE;
      g_strstrip (wanted[i]);
      for (guint k = 0; *wanted[i] && !strchr (wanted[i], '/') && k < G_N_ELEMENTS (places); k++)
        {
          g_autofree char *path = g_build_filename (places[k], wanted[i], NULL);
          is_there = is_there || g_file_test (path, G_FILE_TEST_IS_EXECUTABLE);
        }
      if (is_there)
        g_strv_builder_add (found, wanted[i]);
    }
  return g_strv_builder_end (found);
}
