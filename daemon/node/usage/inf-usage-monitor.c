#include "daemon/node/usage/inf-usage-monitor.h"

#include "common/inf-error.h"
#include "common/inf-thread-pool.h"
#include "daemon/node/usage/inf-earnings.h"
#include "daemon/owner/inf-sensors.h"
#include "grid/runtime/sandbox/inf-process-tree.h"

#include <sys/times.h>
#include <unistd.h>

#define MINUTE_S 60
/* The minimum time between two measurements. CPU use computed over a shorter interval is too
 * noisy. */
#define MIN_MEASURE_INTERVAL_US (G_USEC_PER_SEC / 2)
/* Traffic is counted only once a second, so a rate needs about two measurements. */
#define MIN_TRAFFIC_INTERVAL_US (1900 * G_TIME_SPAN_MILLISECOND)
#define READ_TIMEOUT_US (100 * G_TIME_SPAN_MILLISECOND)

/* The resource use of a lease's processes at the last measurement. */
typedef struct
{
  guint64 ticks;
  gint64 at_us;
  guint64 traffic_bytes;
  gint64 traffic_at_us;
  InfLeaseUsage values;
} Usage;

static const InfLeaseUsage unknown = { -1, -1, -1 };

/* The counters at the start of a sampling interval. */
typedef struct
{
  InfLoadMeter meter;
  double owner_share; /* of all processors, in the last interval for which it is known */
  guint64 earned_ucredits;
  gint64 at_us;
} Baseline;

struct _InfUsageMonitor
{
  InfHistory *history;
  InfHostedJobs *jobs;
  InfHostService *host; /* the source of the leases; NULL while disconnected */
  InfLedger *ledger;    /* the credit ledger; NULL if not in a grid */
  gulong lease_handler;
  GHashTable *usages; /* InfHostLease → Usage */
  guint64 own_ticks;  /* CPU time of this process and all of its descendants */
  guint64 jobs_memory_bytes;
  /* The earnings of leases that closed since startup. Samples don't use the ledger, where a late
   * payment would count a second time, when no job is running. */
  guint64 closed_ucredits;
  gint64 measured_us;
  GAsyncQueue *reading;            /* gets the result of a pending /proc scan, or NULL */
  InfRpcCall *usage_request;       /* a submitter's request that waits for a scan, or NULL */
  GCancellable *usage_cancellable; /* cancels that scan */

  InfSampleRing ring;
  Baseline minute;
  Baseline second;
  guint minute_timer;
  guint second_timer;
  InfUsageMonitorFunc func;
  gpointer user_data;

  gint64 today_unix_us; /* start of the day whose earnings @today_ucredits caches */
  guint64 today_earned_ucredits;
  guint64 today_ucredits;
};

/* Subtracts without underflow, because a counter can decrease slightly between measurements. */
static guint64
more_than (guint64 now, guint64 before)
{
  return now > before ? now - before : 0;
}

static void
update_usage (Usage *usage, const InfProcessTotal *total, gint64 now_us)
{
  gint64 passed_us = now_us - usage->at_us;
  guint64 more = more_than (total->cpu_ticks, usage->ticks);

  usage->values.memory_bytes = (gint64)total->memory_bytes;
  if (passed_us < MIN_MEASURE_INTERVAL_US)
    return;
  usage->values.cpu_milli = (gint64)((double)more * 1000 * G_USEC_PER_SEC
                                     / ((double)sysconf (_SC_CLK_TCK) * (double)passed_us));
  usage->ticks = total->cpu_ticks;
  usage->at_us = now_us;
}

static void
update_traffic (Usage *usage, InfHostLease *lease, gint64 now_us)
{
  guint64 bytes = inf_lease_sandbox_get_traffic_bytes (inf_host_lease_get_parts (lease)->sandbox);
  gint64 passed_us = now_us - usage->traffic_at_us;

  if (passed_us < MIN_TRAFFIC_INTERVAL_US)
    return;
  if (bytes > 0)
    usage->values.network_bytes_s = (gint64)((double)more_than (bytes, usage->traffic_bytes)
                                             * G_USEC_PER_SEC / (double)passed_us);
  usage->traffic_bytes = bytes;
  usage->traffic_at_us = now_us;
}

static Usage *
usage_of (InfUsageMonitor *self, InfHostLease *lease)
{
  Usage *usage = g_hash_table_lookup (self->usages, lease);

  if (usage)
    return usage;
  usage = g_new0 (Usage, 1);
  usage->values = unknown;
  usage->traffic_at_us = g_get_monotonic_time ();
  usage->at_us = usage->traffic_at_us;
  g_hash_table_insert (self->usages, g_object_ref (lease), usage);
  return usage;
}

static InfThreadPool reader = { .name = "processes", .max_threads = 1 };

static void
read_processes_in_thread (gpointer queue)
{
  g_async_queue_push (queue, inf_process_tree_read ("/proc"));
  g_async_queue_unref (queue);
}

/* Reads /proc in a thread, because reading blocks on a process that is in exec(), which may
 * itself be waiting for a shared folder. Returns a new process tree, or %NULL while the thread
 * is blocked. */
static InfProcessTree *
read_processes (InfUsageMonitor *self)
{
  guint64 timeout_us = self->reading ? 0 : READ_TIMEOUT_US;

  if (!self->reading)
    {
      self->reading = g_async_queue_new_full ((GDestroyNotify)inf_process_tree_free);
      inf_thread_pool_push (&reader, read_processes_in_thread, g_async_queue_ref (self->reading));
    }
  InfProcessTree *tree = g_async_queue_timeout_pop (self->reading, timeout_us);
  if (tree)
    g_clear_pointer (&self->reading, g_async_queue_unref);
  return tree;
}

/* Returns: (transfer full) (element-type InfHostLease): the leases that have processes */
static GPtrArray *
list_running_leases (InfUsageMonitor *self)
{
  GPtrArray *leases = self->host ? inf_lease_table_list (self->host->leases) : g_ptr_array_new ();

  for (guint i = leases->len; i-- > 0;)
    if (inf_host_lease_get_pid (leases->pdata[i]) == 0
        || !inf_host_lease_holds_slots (leases->pdata[i]))
      g_ptr_array_remove_index_fast (leases, i);
  return leases;
}

static void
update_usages (InfUsageMonitor *self, InfProcessTree *tree)
{
  g_autoptr (GPtrArray) leases = list_running_leases (self);
  struct tms own;

  /* This includes the sandboxes that have exited, so that short jobs are not missed. */
  times (&own);
  self->own_ticks = (guint64)(own.tms_utime + own.tms_stime + own.tms_cutime + own.tms_cstime);
  self->measured_us = g_get_monotonic_time ();
  self->jobs_memory_bytes = 0;
  for (guint i = 0; i < leases->len; i++)
    {
      Usage *usage = usage_of (self, leases->pdata[i]);
      InfProcessTotal total;

      inf_process_tree_sum (tree, inf_host_lease_get_pid (leases->pdata[i]), &total);
      update_usage (usage, &total, self->measured_us);
      update_traffic (usage, leases->pdata[i], self->measured_us);
      self->own_ticks += total.cpu_ticks;
      self->jobs_memory_bytes += total.memory_bytes;
    }
}

static gboolean
needs_measuring (InfUsageMonitor *self)
{
  return !self->usage_request
         && g_get_monotonic_time () - self->measured_us >= MIN_MEASURE_INTERVAL_US;
}

/* Measures the processes of all running leases. This takes a few milliseconds, so /proc is read
 * only if a lease is running. */
static void
measure_leases (InfUsageMonitor *self)
{
  if (!needs_measuring (self))
    return;
  g_autoptr (GPtrArray) leases = list_running_leases (self);
  g_autoptr (InfProcessTree) tree = leases->len > 0 ? read_processes (self) : NULL;
  if (tree || leases->len == 0)
    update_usages (self, tree);
}

static void
return_usage (InfUsageMonitor *self, InfHostLease *lease, InfRpcCall *call)
{
  const Usage *usage = g_hash_table_lookup (self->usages, lease);

  inf_rpc_return (call, usage ? &usage->values : &unknown);
}

static void
read_for_request_in_thread (GTask *task, gpointer source, gpointer task_data,
                            GCancellable *cancellable)
{
  g_task_return_pointer (task, inf_process_tree_read ("/proc"),
                         (GDestroyNotify)inf_process_tree_free);
}

static void
on_read_for_request (GObject *lease, GAsyncResult *result, gpointer user_data)
{
  InfUsageMonitor *self = user_data;
  g_autoptr (InfProcessTree) tree = g_task_propagate_pointer (G_TASK (result), NULL);

  /* The task is cancelled when the node disconnects, and @self may have been freed since. */
  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  g_clear_object (&self->usage_cancellable);
  update_usages (self, tree);
  return_usage (self, INF_HOST_LEASE (lease), g_steal_pointer (&self->usage_request));
}

/* Reads /proc without blocking the main loop, which also forwards the job's traffic. One reading
 * serves all leases, so other requests get the latest values. */
static void
on_usage_requested (InfHostLease *lease, InfRpcCall *call, gpointer user_data)
{
  InfUsageMonitor *self = user_data;

  if (!needs_measuring (self) || inf_host_lease_get_state (lease) != INF_HOST_LEASE_RUNNING)
    {
      return_usage (self, lease, call);
      return;
    }
  self->usage_request = call;
  self->usage_cancellable = g_cancellable_new ();
  g_autoptr (GTask) task = g_task_new (lease, self->usage_cancellable, on_read_for_request, self);
  g_task_run_in_thread (task, read_for_request_in_thread);
}

static void
on_read_for_measurement (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (InfProcessTree) tree = g_task_propagate_pointer (G_TASK (result), NULL);

  if (g_task_return_error_if_cancelled (task))
    return;
  update_usages (g_task_get_task_data (task), tree);
  g_task_return_boolean (task, TRUE);
}

/**
 * inf_usage_monitor_measure_async:
 * @cancellable: must be cancelled before @resources is freed
 * @callback: gets a boolean #GTask
 *
 * Measures the leases in a thread, so that the getters don't block when @callback calls them.
 */
void
inf_usage_monitor_measure_async (InfUsageMonitor *resources, GCancellable *cancellable,
                                 GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (NULL, cancellable, callback, user_data);
  g_autoptr (GTask) reading = g_task_new (NULL, NULL, on_read_for_measurement, task);

  g_task_set_task_data (task, resources, NULL);
  g_task_run_in_thread (reading, read_for_request_in_thread);
}

/* Returns the earnings of leases that are not closed yet. */
static guint64
earned_in_open_leases (InfUsageMonitor *self)
{
  g_autoptr (GPtrArray) leases = self->host ? inf_lease_table_list (self->host->leases) : NULL;
  guint64 earned = 0;

  for (guint i = 0; leases && i < leases->len; i++)
    if (inf_host_lease_get_state (leases->pdata[i]) != INF_HOST_LEASE_CLOSED)
      earned += inf_host_lease_get_earned_ucredits (leases->pdata[i]);
  return earned;
}

static void
set_baseline (InfUsageMonitor *self, Baseline *baseline)
{
  InfCpuTimes times = baseline->meter.times;

  /* The two CPU times are subtracted, so an earlier measurement of the leases is too old. */
  self->measured_us = 0;
  measure_leases (self);
  inf_cpu_times_read (&times);
  inf_load_meter_advance (&baseline->meter, &times, self->own_ticks, &baseline->owner_share);
  baseline->earned_ucredits = self->closed_ucredits + earned_in_open_leases (self);
  baseline->at_us = g_get_monotonic_time ();
}

static double
percent_of (guint64 part, guint64 total)
{
  return total > 0 ? CLAMP (100.0 * (double)part / (double)total, 0, 100) : 0;
}

/* Computes the averages since @baseline, and then resets @baseline to now. */
static void
take_sample (InfUsageMonitor *self, Baseline *baseline, InfSample *ret_sample)
{
  Baseline before = *baseline;
  InfSample sample = { .time_unix_us = g_get_real_time () };
  guint64 memory = 0;

  set_baseline (self, baseline);
  double cpu = percent_of (more_than (baseline->meter.times.busy, before.meter.times.busy),
                           more_than (baseline->meter.times.total, before.meter.times.total));
  gint64 passed_us = baseline->at_us - before.at_us;
  guint64 earned = more_than (baseline->earned_ucredits, before.earned_ucredits);
  inf_memory_used_read (&memory);
  sample.values[INF_SAMPLE_CPU] = cpu;
  sample.values[INF_SAMPLE_CPU_JOBS] = MAX (cpu - 100 * baseline->owner_share, 0);
  sample.values[INF_SAMPLE_MEMORY] = (double)memory;
  sample.values[INF_SAMPLE_MEMORY_JOBS] = (double)self->jobs_memory_bytes;
  sample.values[INF_SAMPLE_EARNED]
      = passed_us > 0 ? (double)earned * G_USEC_PER_SEC / (double)passed_us : 0;
  *ret_sample = sample;
}

static gboolean
on_minute (gpointer user_data)
{
  InfUsageMonitor *self = user_data;
  g_autoptr (GError) error = NULL;
  InfSample sample;

  inf_hosted_jobs_save (self->jobs);
  take_sample (self, &self->minute, &sample);
  if (!inf_history_add_sample (self->history, &sample, &error))
    g_warning ("%s", error->message);
  return G_SOURCE_CONTINUE;
}

static gboolean
on_second (gpointer user_data)
{
  InfUsageMonitor *self = user_data;
  InfSample sample;

  take_sample (self, &self->second, &sample);
  inf_sample_ring_add (&self->ring, &sample);
  self->func (&sample, self->user_data);
  return G_SOURCE_CONTINUE;
}

/**
 * inf_usage_monitor_new:
 * @error: #INF_ERROR_FAILED if the history cannot be opened
 *
 * Returns: (transfer full) (nullable): a monitor that has not started
 */
InfUsageMonitor *
inf_usage_monitor_new (const char *state_dir, GError **error)
{
  g_autofree char *path = g_build_filename (state_dir, "history.db", NULL);
  InfHistory *history = inf_history_open (path, error);

  if (!history)
    return NULL;
  InfUsageMonitor *resources = g_new0 (InfUsageMonitor, 1);
  resources->history = history;
  resources->jobs = inf_hosted_jobs_new (history);
  resources->usages = g_hash_table_new_full (NULL, NULL, g_object_unref, g_free);
  return resources;
}

void
inf_usage_monitor_free (InfUsageMonitor *resources)
{
  inf_usage_monitor_set_host (resources, NULL);
  g_clear_handle_id (&resources->minute_timer, g_source_remove);
  g_clear_handle_id (&resources->second_timer, g_source_remove);
  g_hash_table_unref (resources->usages);
  g_clear_pointer (&resources->reading, g_async_queue_unref);
  g_object_unref (resources->jobs);
  inf_history_close (resources->history);
  g_free (resources);
}

void
inf_usage_monitor_start (InfUsageMonitor *resources)
{
  set_baseline (resources, &resources->minute);
  resources->minute_timer = g_timeout_add_seconds (MINUTE_S, on_minute, resources);
}

static void
on_lease_changed (InfLeaseTable *table, InfHostLease *lease, gpointer user_data)
{
  InfUsageMonitor *self = user_data;

  /* Start the first interval now, so that the first measurement already gives the CPU use. */
  if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_RUNNING)
    usage_of (self, lease);
  if (!inf_host_lease_holds_slots (lease))
    g_hash_table_remove (self->usages, lease);
  if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED
      && !g_object_get_data (G_OBJECT (lease), "inf-usage-counted"))
    {
      g_object_set_data (G_OBJECT (lease), "inf-usage-counted", self);
      self->closed_ucredits += inf_host_lease_get_earned_ucredits (lease);
    }
}

/**
 * inf_usage_monitor_set_host:
 * @host: (nullable): the service whose leases to measure, borrowed until the next call; %NULL while
 *   disconnected
 */
void
inf_usage_monitor_set_host (InfUsageMonitor *resources, InfHostService *host)
{
  inf_hosted_jobs_set_table (resources->jobs, NULL);
  if (resources->host)
    g_clear_signal_handler (&resources->lease_handler, resources->host->leases);
  g_hash_table_remove_all (resources->usages);
  g_cancellable_cancel (resources->usage_cancellable);
  g_clear_object (&resources->usage_cancellable);
  if (resources->usage_request)
    return_usage (resources, NULL, g_steal_pointer (&resources->usage_request));
  if (resources->host)
    inf_host_service_set_usage_func (resources->host, NULL, NULL);
  resources->closed_ucredits += earned_in_open_leases (resources);
  resources->host = host;
  if (!host)
    return;
  /* Restored leases are not new earnings. The sum that includes them again does not wrap around. */
  resources->closed_ucredits -= earned_in_open_leases (resources);
  inf_host_service_set_usage_func (host, on_usage_requested, resources);
  resources->lease_handler
      = g_signal_connect (host->leases, "lease-changed", G_CALLBACK (on_lease_changed), resources);
  inf_hosted_jobs_set_table (resources->jobs, host->leases);
}

/**
 * inf_usage_monitor_set_ledger:
 * @ledger: (nullable): the credit ledger, borrowed until the next call; %NULL if the node is not in
 *   a grid
 */
void
inf_usage_monitor_set_ledger (InfUsageMonitor *resources, InfLedger *ledger)
{
  resources->ledger = ledger;
  resources->today_unix_us = 0;
}

/**
 * inf_usage_monitor_set_live:
 * @func: (nullable): called once a second from now on; %NULL stops live sampling
 */
void
inf_usage_monitor_set_live (InfUsageMonitor *resources, InfUsageMonitorFunc func,
                            gpointer user_data)
{
  resources->func = func;
  resources->user_data = user_data;
  if (!func)
    g_clear_handle_id (&resources->second_timer, g_source_remove);
  else if (resources->second_timer == 0)
    {
      set_baseline (resources, &resources->second);
      resources->second_timer = g_timeout_add (1000, on_second, resources);
    }
}

/**
 * inf_usage_monitor_get_own_ticks:
 *
 * Returns: the CPU time that this node and its jobs have used, in clock ticks. It can fall when
 *   a job is killed
 */
guint64
inf_usage_monitor_get_own_ticks (InfUsageMonitor *resources)
{
  measure_leases (resources);
  return resources->own_ticks;
}

/* Returns the resources that the processes of @lease use now. */
InfLeaseUsage
inf_usage_monitor_measure_lease (InfUsageMonitor *resources, InfHostLease *lease)
{
  Usage *usage;

  measure_leases (resources);
  usage = g_hash_table_lookup (resources->usages, lease);
  return usage ? usage->values : unknown;
}

/* Returns the earnings of the leases that have not ended. */
static guint64
get_accrued_earnings (InfUsageMonitor *self)
{
  InfCreditsView totals = inf_ledger_get_totals (self->ledger, g_get_monotonic_time ());

  return self->ledger ? (guint64)totals.earned - inf_ledger_get_earned (self->ledger) : 0;
}

/* Reads the ledger's earnings from now back to @since_unix_us. */
static GArray *
read_earnings (InfUsageMonitor *self, gint64 since_unix_us, GError **error)
{
  if (!self->ledger)
    return g_array_new (FALSE, FALSE, sizeof (InfEarning));
  return inf_ledger_list_earnings (self->ledger, since_unix_us, error);
}

/**
 * inf_usage_monitor_list_earnings:
 *
 * Returns: (transfer full) (element-type InfEarningDay) (nullable): the earnings of each of the
 *   last @n_days days, oldest first; today includes leases that are not paid yet
 */
GArray *
inf_usage_monitor_list_earnings (InfUsageMonitor *resources, guint n_days, GError **error)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  gint64 since_unix_us = inf_day_begin_unix_us (now, 1 - (int)n_days);
  g_autoptr (GArray) earnings = read_earnings (resources, since_unix_us, error);

  if (!earnings)
    return NULL;
  GArray *days = inf_earnings_by_day (earnings, n_days, now);
  if (days->len > 0)
    g_array_index (days, InfEarningDay, days->len - 1).amount_ucredits
        += get_accrued_earnings (resources);
  return days;
}

/**
 * inf_usage_monitor_get_earned_today:
 *
 * Returns: today's earnings in micro-credits, including leases that are not paid yet
 */
guint64
inf_usage_monitor_get_earned_today (InfUsageMonitor *resources)
{
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();
  gint64 today_unix_us = inf_day_begin_unix_us (now, 0);
  guint64 earned = resources->ledger ? inf_ledger_get_earned (resources->ledger) : 0;

  if (today_unix_us != resources->today_unix_us || earned != resources->today_earned_ucredits)
    {
      g_autoptr (GArray) earnings = read_earnings (resources, today_unix_us, NULL);
      resources->today_unix_us = today_unix_us;
      resources->today_earned_ucredits = earned;
      resources->today_ucredits = 0;
      for (guint i = 0; earnings && i < earnings->len; i++)
        resources->today_ucredits += g_array_index (earnings, InfEarning, i).amount_ucredits;
    }
  return resources->today_ucredits + get_accrued_earnings (resources);
}

static GArray *
list_ring (const InfSampleRing *ring, gint64 since_unix_us)
{
  GArray *samples = g_array_new (FALSE, FALSE, sizeof (InfSample));

  for (guint i = 0; i < ring->length; i++)
    {
      const InfSample *sample = inf_sample_ring_get (ring, i);
      if (sample->time_unix_us >= since_unix_us)
        g_array_append_vals (samples, sample, 1);
    }
  return samples;
}

/**
 * inf_usage_monitor_list_samples:
 * @step_s: the seconds between samples, 1 or 60
 * @error: #INF_ERROR_INVALID for any other step
 *
 * Returns: (transfer full) (element-type InfSample) (nullable): the resource usage samples, oldest
 *   first
 */
GArray *
inf_usage_monitor_list_samples (InfUsageMonitor *resources, gint64 since_unix_us, guint step_s,
                                GError **error)
{
  if (step_s == 1)
    return list_ring (&resources->ring, since_unix_us);
  if (step_s == MINUTE_S)
    return inf_history_list_samples (resources->history, since_unix_us, error);
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "the step must be 1 or %u seconds, not %u",
               MINUTE_S, step_s);
  return NULL;
}

InfHistory *
inf_usage_monitor_get_history (InfUsageMonitor *resources)
{
  return resources->history;
}

InfHostedJobs *
inf_usage_monitor_get_jobs (InfUsageMonitor *resources)
{
  return resources->jobs;
}
