#include "grid/runtime/sandbox/helper/inf-freezer.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-job-clock.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/* A process is *held* by moving it into a frozen cgroup, or else with SIGSTOP. Processes fork
 * meanwhile, so this is repeated until no new one appears.
 *
 * A parent must not see SIGSTOP in waitpid(), or a shell with job control would go on to its next
 * command. So a child is stopped only after its parent has come to rest, and continues before it.
 *
 * The shared folder's processes are not held. They only answer requests, and the hosts of a job do
 * not freeze at the same instant: a rank elsewhere may need a reply to finish close(). */

/* After this time, processes are stopped in any order, and the next check finds the rest. */
#define HOLD_TIMEOUT_US G_TIME_SPAN_SECOND
#define HOLD_RETRY_US 500
/* A token bucket limits the CPU time of a frozen job. It lets system calls in progress and the
 * job's other hosts come to rest. A thaw does not refill it, or a submitter could get free CPU time
 * by suspending the job again and again. */
#define MAX_ALLOWANCE_US (3 * G_TIME_SPAN_SECOND)
#define FROZEN_TIME_PER_ALLOWANCE 100
#define RUNNING_TIME_PER_ALLOWANCE 10
/* What a check costs at most if it finds that processes have come and gone. */
#define MAX_UNSEEN_US (G_TIME_SPAN_SECOND / 2)

struct _InfFreezer
{
  InfCgroup *cgroup;            /* nullable */
  InfMemoryWatch *memory_watch; /* nullable */
  pid_t folder_pid;             /* or 0 */
  InfJobClock *clock;
  gboolean is_frozen;
  gboolean uses_cgroup;
  gint64 allowance_us; /* negative once the job has used too much */
  gint64 checked_us;   /* when @allowance_us was updated */

  /* These are empty while the job runs. */
  GHashTable *held;   /* a set of pids */
  GArray *stopped;    /* of pid_t: those that need SIGCONT, parents first */
  GHashTable *listed; /* the processes at the last check, or NULL */
  pid_t newest_pid;   /* at the last check */
};

typedef struct
{
  pid_t pid;
  pid_t parent_pid;
  gboolean is_stopped;
  gboolean is_running; /* whether any thread is runnable */
  gint64 cpu_us;
} Process;

static gboolean
has_running_thread (const char *dir)
{
  g_autofree char *path = g_strconcat (dir, "/task", NULL);
  g_autoptr (GDir) threads = g_dir_open (path, 0, NULL);

  if (!threads)
    return FALSE;
  for (const char *name = g_dir_read_name (threads); name; name = g_dir_read_name (threads))
    {
      g_autofree char *file = g_strconcat (name, "/status", NULL);
      g_autofree char *status = inf_proc_read (path, file);

      if (status && strstr (status, "\nState:\tR"))
        return TRUE;
    }
  return FALSE;
}

/* /proc/PID/stat has this too, but blocks on a process that waits for the shared folder. */
static gint64
read_cpu_us (pid_t pid)
{
  struct timespec used;
  clockid_t clock;

  if (clock_getcpuclockid (pid, &clock) != 0 || clock_gettime (clock, &used) != 0)
    return 0;
  return used.tv_sec * G_TIME_SPAN_SECOND + used.tv_nsec / 1000;
}

/* Returns: (transfer full) (nullable): %NULL if the process is exiting or gone */
static Process *
read_process (pid_t pid)
{
  g_autofree char *dir = g_strdup_printf ("/proc/%d", pid);
  g_autofree char *status = inf_process_read_status (dir, NULL);

  if (inf_proc_field (status, "\nVmSize:") == 0)
    return NULL;

  gboolean has_threads = inf_proc_field (status, "\nThreads:") > 1;
  const Process process = {
    .pid = pid,
    .parent_pid = (pid_t)inf_proc_field (status, "\nPPid:"),
    .is_stopped = strstr (status, "\nState:\tT") != NULL,
    .is_running = has_threads ? has_running_thread (dir) : strstr (status, "\nState:\tR") != NULL,
    .cpu_us = read_cpu_us (pid),
  };
  return g_memdup2 (&process, sizeof process);
}

/* Returns: (transfer full): a Process for each pid but the helper's */
static GHashTable *
list_processes (void)
{
  GHashTable *processes = g_hash_table_new_full (NULL, NULL, NULL, g_free);
  g_autoptr (GDir) dir = g_dir_open ("/proc", 0, NULL);

  if (!dir)
    return processes;
  for (const char *name = g_dir_read_name (dir); name; name = g_dir_read_name (dir))
    {
      Process *process = atoi (name) > 1 ? read_process (atoi (name)) : NULL;

      if (process)
        g_hash_table_insert (processes, GINT_TO_POINTER (process->pid), process);
    }
  return processes;
}

static const Process *
find_process (GHashTable *processes, pid_t pid)
{
  return g_hash_table_lookup (processes, GINT_TO_POINTER (pid));
}

static gboolean
serves_folder (InfFreezer *self, GHashTable *processes, const Process *process)
{
  /* The loop is bounded, because a list that was read while pids were reused can have a cycle. */
  for (guint i = 0; process && i < g_hash_table_size (processes); i++)
    {
      if (process->pid == self->folder_pid)
        return TRUE;
      process = find_process (processes, process->parent_pid);
    }
  return FALSE;
}

static gboolean
is_held (InfFreezer *self, const Process *process)
{
  return g_hash_table_contains (self->held, GINT_TO_POINTER (process->pid));
}

/* Returns whether @process can neither fork nor notice a change of its children. One that is held
 * but still blocked in the kernel will stop before it returns from there. */
static gboolean
is_at_rest (InfFreezer *self, const Process *process)
{
  return !process->is_running && (process->is_stopped || is_held (self, process));
}

/* If the kernel refuses, the next round uses signals. */
static void
hold_in_cgroup (InfFreezer *self, const Process *process)
{
  if (is_held (self, process))
    return;

  gboolean is_moved = inf_cgroup_move_to_freezer (self->cgroup, process->pid);
  if (is_moved)
    g_hash_table_add (self->held, GINT_TO_POINTER (process->pid));
  else if (errno != ESRCH)
    self->uses_cgroup = FALSE;
}

static void
hold_with_signal (InfFreezer *self, const Process *process)
{
  /* A process that the job has stopped itself must not get SIGCONT. */
  if (process->is_stopped)
    return;
  kill (process->pid, SIGSTOP);
  if (is_held (self, process))
    return;
  g_hash_table_add (self->held, GINT_TO_POINTER (process->pid));
  g_array_append_val (self->stopped, process->pid);
}

/* Older processes come first, which are usually the parents. */
static int
compare_pids (gconstpointer a, gconstpointer b)
{
  const Process *const *first = a;
  const Process *const *second = b;

  return (*first)->pid - (*second)->pid;
}

/* Holds the processes whose turn it is. Returns whether all were at rest before. */
static gboolean
hold_some (InfFreezer *self, gboolean keeps_order)
{
  g_autoptr (GHashTable) processes = list_processes ();
  g_autoptr (GList) all = g_hash_table_get_values (processes);
  g_autoptr (GPtrArray) due = g_ptr_array_new ();
  void (*hold) (InfFreezer *, const Process *)
      = self->uses_cgroup ? hold_in_cgroup : hold_with_signal;
  gboolean are_at_rest = TRUE;

  for (GList *item = all; item; item = item->next)
    {
      const Process *process = item->data;
      const Process *parent = find_process (processes, process->parent_pid);

      if (serves_folder (self, processes, process))
        continue;
      if (!is_at_rest (self, process))
        are_at_rest = FALSE;
      if (self->uses_cgroup || !keeps_order || !parent || is_at_rest (self, parent))
        g_ptr_array_add (due, item->data);
    }
  g_ptr_array_sort (due, compare_pids);
  for (guint i = 0; i < due->len; i++)
    hold (self, due->pdata[i]);
  return are_at_rest;
}

static void
hold_all (InfFreezer *self)
{
  gint64 deadline_us = g_get_monotonic_time () + HOLD_TIMEOUT_US;
  guint n_quiet_rounds = 0;

  /* A list can have a parent that is at rest and lack the child that it has just forked. */
  while (n_quiet_rounds < 2)
    {
      gboolean is_late = g_get_monotonic_time () >= deadline_us;
      gboolean is_quiet = hold_some (self, !is_late);

      if (is_late)
        return;
      n_quiet_rounds = is_quiet ? n_quiet_rounds + 1 : 0;
      if (!is_quiet)
        g_usleep (HOLD_RETRY_US);
    }
}

/**
 * inf_freezer_new:
 * @cgroup: (nullable): the sandbox's cgroup
 * @memory_watch: (nullable): the other sender of SIGSTOP and SIGCONT
 * @folder_pid: the shared folder process, or 0
 * @error: #INF_ERROR_FAILED
 *
 * The caller must be process 1 of its PID namespace.
 *
 * Returns: (transfer none) (nullable): the freezer, which lasts as long as the process
 */
InfFreezer *
inf_freezer_new (InfCgroup *cgroup, InfMemoryWatch *memory_watch, pid_t folder_pid, GError **error)
{
  inf_autofd int fd = open (INF_STAGING_CLOCK, O_RDWR | O_CLOEXEC);
  void *clock = mmap (NULL, sizeof (InfJobClock), PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);

  g_assert (getpid () == 1); /* /proc must list nothing but the sandbox */
  if (clock == MAP_FAILED)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "cannot map the job's clock");
      return NULL;
    }

  InfFreezer *self = g_new0 (InfFreezer, 1);
  self->cgroup = cgroup;
  self->memory_watch = memory_watch;
  self->folder_pid = folder_pid;
  self->clock = clock;
  self->allowance_us = MAX_ALLOWANCE_US;
  self->held = g_hash_table_new (NULL, NULL);
  self->stopped = g_array_new (FALSE, FALSE, sizeof (pid_t));
  return self;
}

gboolean
inf_freezer_is_frozen (InfFreezer *self)
{
  return self->is_frozen;
}

static gint64
count_cpu_us (GHashTable *earlier, GHashTable *processes)
{
  g_autoptr (GList) all = g_hash_table_get_values (processes);
  gint64 used_us = 0;

  for (GList *item = all; item; item = item->next)
    {
      const Process *process = item->data;
      const Process *before = find_process (earlier, process->pid);

      used_us += MAX (process->cpu_us - (before ? before->cpu_us : 0), 0);
    }
  return used_us;
}

/* Takes the CPU time since the last check of this freeze from the allowance.
 * @is_stopping: whether the job was being stopped meanwhile. It then counts as one core at most, so
 *   that an honest job on many cores is safe */
static void
update_allowance (InfFreezer *self, gboolean is_stopping)
{
  g_autoptr (GHashTable) earlier = g_steal_pointer (&self->listed);
  pid_t newest_pid = inf_process_read_newest_pid ();
  gint64 now_us = g_get_monotonic_time ();
  gint64 interval_us = now_us - self->checked_us;

  self->listed = list_processes ();
  if (earlier)
    {
      gint64 used_us = count_cpu_us (earlier, self->listed);

      /* Processes that have come and gone may have run all the time. */
      if (newest_pid != self->newest_pid)
        used_us = MAX (used_us, MIN (interval_us, MAX_UNSEEN_US));
      if (is_stopping)
        used_us = MIN (used_us, interval_us);
      self->allowance_us += interval_us / FROZEN_TIME_PER_ALLOWANCE - used_us;
    }
  else
    self->allowance_us += interval_us / RUNNING_TIME_PER_ALLOWANCE;
  self->allowance_us = MIN (self->allowance_us, MAX_ALLOWANCE_US);
  self->newest_pid = newest_pid;
  self->checked_us = now_us;
}

/* Call this again after starting a command in a frozen sandbox. It blocks for a few milliseconds,
 * or for a second if the job gets no CPU time in which to stop. */
void
inf_freezer_freeze (InfFreezer *self)
{
  if (self->is_frozen)
    {
      hold_all (self);
      return;
    }
  self->is_frozen = TRUE;
  if (self->memory_watch)
    inf_memory_watch_allow_pauses (self->memory_watch, FALSE);
  /* The meter has stopped already, and a job can resist for as long as hold_all() takes. */
  update_allowance (self, FALSE);
  self->uses_cgroup = inf_cgroup_set_frozen (self->cgroup, TRUE);
  hold_all (self);
  *self->clock += g_get_monotonic_time ();
  update_allowance (self, TRUE);
}

void
inf_freezer_thaw (InfFreezer *self)
{
  if (!self->is_frozen)
    return;
  update_allowance (self, FALSE);
  self->is_frozen = FALSE;
  *self->clock -= g_get_monotonic_time ();

  for (guint i = self->stopped->len; i > 0; i--)
    kill (g_array_index (self->stopped, pid_t, i - 1), SIGCONT);
  inf_cgroup_set_frozen (self->cgroup, FALSE);
  if (self->memory_watch)
    inf_memory_watch_allow_pauses (self->memory_watch, TRUE);

  g_hash_table_remove_all (self->held);
  g_array_set_size (self->stopped, 0);
  g_clear_pointer (&self->listed, g_hash_table_unref);
}

/**
 * inf_freezer_enforce:
 *
 * Holds any process that has continued, as one does whose timer sends SIGCONT. Call this a few
 * times a second while the job is frozen.
 *
 * Returns: %FALSE if the job keeps running all the same
 */
gboolean
inf_freezer_enforce (InfFreezer *self)
{
  g_assert (self->is_frozen);
  hold_some (self, FALSE);
  update_allowance (self, FALSE);
  return self->allowance_us >= 0;
}
