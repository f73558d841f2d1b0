#include "grid/submit/job/inf-job-private.h"

#include "common/inf-credits.h"
#include "common/inf-sanitize.h"
#include "grid/software/inf-missing.h"

#include <string.h>
#include <sys/wait.h>

/* The accessors of a run. The state machine is in inf-run.c. */

#define MAX_WARNING_BYTES 600

static void
inherit_software (InfRun *run)
{
  run->n_software_retries = run->job->n_software_retries;
  inf_set_strv (&run->added, g_strdupv (run->job->added));
}

/**
 * inf_run_new_batch:
 * @positions: (element-type guint32): of its tasks in @array
 * @limit_us: the time limit of all of them together
 *
 * Returns: (transfer full): a run whose first event must be %INF_JOB_EVENT_PLANNED
 */
InfRun *
inf_run_new_batch (const guint8 id[INF_JOB_ID_SIZE_BYTES], const InfJob *array, guint number,
                   const GArray *positions, gint64 limit_us)
{
  InfRun *run = inf_record_new (&inf_run_type);

  inf_run_attach (run, array, id);
  inherit_software (run);
  run->number = 1;
  run->attempt = run->n_software_retries + 1;
  run->limit_us = limit_us;
  run->batch = (InfJobBatch){
    .number = number,
    .positions = g_bytes_new (positions->data, positions->len * sizeof (guint32)),
    .task_limit_us = array->spec->time_limit_us,
    .n_allowed = positions->len,
  };
  return run;
}

/* Replaces a job's run with the next one. Pending actions still use the hosts and the funding. */
void
inf_run_begin_next (InfRun *run)
{
  InfRun last = *run;

  inf_record_init (&inf_run_type, run);
  inf_run_attach (run, last.job, last.id);
  inherit_software (run);
  run->number = last.number + 1;
  run->attempt = run->job->attempt;
  run->limit_us = inf_job_get_time_left_us (last.job);
  run->funded_us = last.funded_us;
  run->log = last.log;
  last.log.path = NULL;
  g_ptr_array_unref (run->hosts);
  run->hosts = g_ptr_array_ref (last.hosts);
  inf_record_clear (&inf_run_type, &last);
}

/* Returns whether the run has started, and has not ended. */
gboolean
inf_run_is_active (const InfRun *run)
{
  return run->state >= INF_JOB_LEASING && run->state < INF_RUN_ENDED;
}

/* Returns whether the exit status is that of a task, and not that of a task runner. */
gboolean
inf_run_has_task_status (const InfRun *run)
{
  return !inf_run_is_batch (run);
}

gboolean
inf_run_is_batch (const InfRun *run)
{
  return run->batch.number > 0;
}

/* Returns whether the program is running on its hosts without needing this node. */
gboolean
inf_run_is_detached (const InfRun *run)
{
  return inf_job_is_prepaid (run->job) && run->state == INF_JOB_RUNNING
         && run->outcome == INF_JOB_OUTCOME_NONE;
}

/* Returns whether the hosts have the result of a prepaid program that succeeded or used up its
 * time, or of a batch. The job then waits for hosts that are unreachable, instead of giving the
 * result up. */
gboolean
inf_run_waits_for_outputs (const InfRun *run)
{
  gboolean is_downloading
      = run->state == INF_JOB_COLLECTING && run->in_state.phase != INF_JOB_PHASE_STOPPING;
  gboolean has_used_its_time = inf_cause_is (run->cause, INF_CAUSE_TIME_LIMIT)
                               || inf_cause_is (run->cause, INF_CAUSE_OUT_OF_CREDITS);

  if (!inf_job_is_prepaid (run->job) || !is_downloading)
    return FALSE;
  return run->outcome == INF_JOB_OUTCOME_DONE || inf_run_is_batch (run) || has_used_its_time;
}

/**
 * inf_run_get_host:
 *
 * Returns: (transfer none) (nullable): the host with @peer_id among the run's current hosts
 */
InfJobHost *
inf_run_get_host (const InfRun *run, const InfPeerId *peer_id)
{
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      if (inf_peer_id_equal (&host->peer_id, peer_id))
        return host;
    }
  return NULL;
}

/**
 * inf_run_get_progress_text:
 *
 * Returns: (nullable): a one-line status: the transfer progress or the reason why the run is
 *   blocked, if there is either; otherwise the program's last progress text
 */
const char *
inf_run_get_progress_text (const InfRun *run)
{
  return run->in_state.status ? run->in_state.status : run->progress_text;
}

/* Returns whether the progress text gives the reason why the run is blocked. */
gboolean
inf_run_is_blocked (const InfRun *run)
{
  return run->in_state.status && run->in_state.is_blocked;
}

/* Returns: the completed part of the current upload or download, up to 1; -1 if it is unknown */
double
inf_run_get_transfer_progress (const InfRun *run)
{
  return run->in_state.status && !run->in_state.is_blocked && run->in_state.transferred > 0
             ? run->in_state.transferred
             : -1;
}

/* @text: (nullable): untrusted */
void
inf_run_set_checkpoint_warning (InfRun *run, const char *text)
{
  inf_set_string (&run->checkpoint_warning,
                  text ? inf_sanitize_line (text, -1, MAX_WARNING_BYTES) : NULL);
}

/* Records that the log lacks some of the program's output. */
void
inf_run_mark_log_truncated (InfRun *run)
{
  run->log.is_truncated = TRUE;
}

/* @notice: (nullable): replaces all messages about the result */
void
inf_run_set_notice (InfRun *run, const char *notice)
{
  inf_set_string (&run->notice, g_strdup (notice));
}

#define MISSING_BILL_FORMAT "Warning: %s has not sent its bill; "
#define NOT_FOUND_PREFIX "Warning: the job did not find the "
#define MAX_NOT_FOUND_BYTES 1024

/* Adds @line to the run's notice, unless it is there. */
static void
add_notice (InfRun *run, const char *line)
{
  if (!run->notice)
    run->notice = g_strdup (line);
  else if (!strstr (run->notice, line))
    inf_set_string (&run->notice, g_strjoin ("\n", run->notice, line, NULL));
}

/* @items: (nullable): software that a program has reported as missing, although it succeeded */
void
inf_run_add_not_found (InfRun *run, const char *const *items)
{
  for (InfMissing missing; items && *items && inf_missing_from_text (*items, &missing); items++)
    {
      g_autofree char *label = inf_missing_describe (&missing);
      g_autofree char *line = g_strconcat (NOT_FOUND_PREFIX, label, ".", NULL);

      if (missing.kind != INF_MISSING_COPY)
        add_notice (run, line);
    }
}

void
inf_run_add_dropped_host (InfRun *run, const InfJobHost *host)
{
  g_autofree char *text = g_strdup_printf ("Warning: %s failed every task, so its tasks ran again "
                                           "on other hosts. To avoid it, use --exclude %s.",
                                           host->name, host->name);

  add_notice (run, text);
}

/* Explains why a program that has failed could not look up a host name. */
void
inf_run_add_no_internet (InfRun *run)
{
  add_notice (run, NOT_FOUND_PREFIX
              "server that it tried to reach, because jobs have no internet access. Request it "
              "with --internet, or send the downloaded files with --with.");
}

/* Copies the warnings about missing software and servers from @batch. */
void
inf_run_copy_not_found_warnings (InfRun *sum, const InfRun *batch)
{
  g_auto (GStrv) lines = g_strsplit (batch->notice ?: "", "\n", -1);

  for (char **line = lines; *line && strlen (sum->notice ?: "") < MAX_NOT_FOUND_BYTES; line++)
    if (g_str_has_prefix (*line, NOT_FOUND_PREFIX))
      add_notice (sum, *line);
}

/* Adds a line about @host to the run's notice. */
void
inf_run_add_missing_bill (InfRun *run, const InfJobHost *host, guint64 reserved_ucredits)
{
  g_autofree char *amount = inf_credits_format (
      (gint64)(reserved_ucredits - MIN (host->spent_ucredits, reserved_ucredits)));
  g_autofree char *line
      = g_strdup_printf (MISSING_BILL_FORMAT "%s %s will stay reserved until it "
                                             "does, or for a week after the time limit.",
                         host->name, amount, inf_credits_get_unit (amount));

  add_notice (run, line);
}

/* Undoes inf_run_add_missing_bill(). */
void
inf_run_remove_missing_bill (InfRun *run, const InfJobHost *host)
{
  g_autofree char *prefix = g_strdup_printf (MISSING_BILL_FORMAT, host->name);
  g_auto (GStrv) lines = g_strsplit (run->notice ? run->notice : "", "\n", -1);
  g_autoptr (GString) rest = g_string_new (NULL);

  for (char **line = lines; *line; line++)
    if (!g_str_has_prefix (*line, prefix))
      g_string_append_printf (rest, "%s%s", rest->len > 0 ? "\n" : "", *line);
  inf_set_string (&run->notice, rest->len > 0 ? g_strdup (rest->str) : NULL);
}

/* Returns whether the run has leases on which its program runs or is about to run. */
gboolean
inf_run_uses_leases (const InfRun *run)
{
  return run->state >= INF_JOB_STAGING && run->state <= INF_JOB_RUNNING;
}

/* Returns: (nullable): a host that does not reply, and that the job would otherwise wait for */
InfJobHost *
inf_run_get_silent_host (const InfRun *run)
{
  return inf_run_is_detached (run) || inf_run_waits_for_outputs (run) ? run->in_state.silent_host
                                                                      : NULL;
}

/* Returns: (transfer full) (nullable): that the job waits for @host, or %NULL if that is %NULL */
InfCause *
inf_run_describe_silence (const InfRun *run, const InfJobHost *host)
{
  if (!host)
    return NULL;

  int order = host->in_state.release_order;
  InfCause release = { order < 0 ? INF_CAUSE_OLDER_RELEASE : INF_CAUSE_NEWER_RELEASE };
  return inf_cause_copy (&(InfCause){
      INF_CAUSE_HOST_SILENT, .host = host->name, .then = order != 0 ? &release : NULL,
      .time_unix_us = host->seen_unix_us ?: run->state_times[INF_JOB_RUNNING].began_unix_us });
}

/**
 * inf_run_set_newer_checkpoint:
 * @is_newer: whether a retry would start from other contents than this attempt did
 * @run_us: how long the program had run when it wrote them, or 0; untrusted
 */
void
inf_run_set_newer_checkpoint (InfRun *run, gboolean is_newer, gint64 run_us)
{
  run->has_newer_checkpoint = is_newer;
  run->checkpoint_run_us = run_us;
}

/* Raises the funded time of a job that uses its leases. From the launch on, its hosts may hold
 * vouchers for that time. */
void
inf_run_fund (InfRun *run, gint64 funded_us)
{
  run->funded_us = CLAMP (funded_us, run->funded_us, run->limit_us);
  for (guint i = 0; run->is_metered && i < run->hosts->len; i++)
    {
      InfJobHost *host = run->hosts->pdata[i];
      host->promised_ucredits = inf_job_host_get_cost_ucredits (host, run->funded_us);
    }
}

void
inf_run_extend (InfRun *run, gint64 limit_us)
{
  gint64 old_us = run->limit_us;

  run->limit_us = limit_us;
  if (inf_run_uses_leases (run) && run->funded_us >= old_us)
    inf_run_fund (run, limit_us);
  if (run->state == INF_JOB_RUNNING && run->deadline_us < G_MAXINT64)
    run->deadline_us += limit_us - old_us;
}

/* A host may grant a batch less time than it requested. */
void
inf_run_adopt_duration (InfRun *run, gint64 limit_us)
{
  if (!inf_run_is_batch (run) || limit_us >= run->limit_us)
    return;
  run->limit_us = limit_us;
  run->funded_us = MIN (run->funded_us, limit_us);
  if (run->funded_us == limit_us)
    run->top_up_us = 0;
}

/* Returns: (transfer none): the entry of @totals for the node of @host, which is added if needed */
InfJobHost *
inf_job_host_get_total (GPtrArray *totals, const InfJobHost *host)
{
  for (guint i = 0; i < totals->len; i++)
    {
      InfJobHost *total = totals->pdata[i];

      if (total->run_number == 0 && inf_peer_id_equal (&total->peer_id, &host->peer_id))
        return total;
    }
  InfJobHost *total = inf_job_host_new (&host->peer_id, host->name, 0, 0);
  total->lease = INF_JOB_LEASE_CLOSED;
  total->address = g_strdup (host->address);
  total->cores = host->cores;
  g_ptr_array_add (totals, total);
  return total;
}

static void
count_host (InfRun *sum, const InfRun *batch, const InfJobHost *host)
{
  InfJobHost *total = inf_job_host_get_total (sum->hosts, host);
  InfJobHostStateData *usage = &total->in_state;

  total->spent_ucredits += host->spent_ucredits;
  total->promised_ucredits
      += host->lease == INF_JOB_LEASE_CLOSED || host->lease == INF_JOB_LEASE_NONE
             ? MAX (host->spent_ucredits, host->promised_ucredits)
             : inf_job_host_get_cost_ucredits (host, batch->limit_us);
  inf_network_use_merge (&total->network, host->network);
  if (!inf_run_uses_leases (batch))
    return;
  total->price_ucredits += host->price_ucredits;
  /* The index is free to count the current slots. The most at once are shown. */
  total->index += host->slots;
  total->slots = MAX (total->slots, total->index);
  if (host->in_state.cpu_milli >= 0)
    usage->cpu_milli = MAX (usage->cpu_milli, 0) + MIN (host->in_state.cpu_milli, G_MAXINT32);
  if (host->in_state.memory_used_bytes >= 0)
    usage->memory_used_bytes = MAX (usage->memory_used_bytes, 0)
                               + MIN (host->in_state.memory_used_bytes, G_MAXINT64 >> 20);
  if (host->in_state.network_bytes_s >= 0)
    usage->network_bytes_s = MAX (usage->network_bytes_s, 0) + host->in_state.network_bytes_s;
}

/* Sets the hosts, cost, progress and status of an array's @sum from its @batches (of #InfRun). */
void
inf_run_sum_batches (InfRun *sum, GPtrArray *batches, gint64 funded_us)
{
  const InfArrayView *counts = &sum->job->tasks.counts;
  const InfRun *shown = NULL;
  gboolean is_computing = FALSE;

  sum->funded_us = funded_us;
  sum->progress = (double)(counts->n_done + counts->n_failed) / MAX (counts->n_tasks, 1);
  for (guint i = 0; i < sum->hosts->len; i++)
    {
      InfJobHost *total = sum->hosts->pdata[i];

      total->spent_ucredits = 0;
      total->promised_ucredits = 0;
      total->price_ucredits = 0;
      total->index = 0;
      inf_job_host_reset_state (total);
    }
  for (guint i = 0; i < batches->len; i++)
    {
      InfRun *batch = batches->pdata[i];

      for (guint k = 0; k < batch->hosts->len; k++)
        count_host (sum, batch, batch->hosts->pdata[k]);
      batch->progress = sum->progress;
      if (batch->state == INF_JOB_RUNNING && !batch->in_state.status)
        is_computing = TRUE;
      if (!shown && batch->in_state.status)
        shown = batch;
    }
  inf_run_sum_suspensions (sum, batches);
  if (sum->job->state != INF_JOB_RUNNING)
    return;
  /* Transfers and outages matter to the user only while no task runs. */
  InfJobStateData *data = &sum->in_state;
  const char *wait_reason = sum->job->outcome == INF_JOB_OUTCOME_NONE ? sum->job->reason : NULL;
  const char *status = shown ? shown->in_state.status : wait_reason;
  inf_set_string (&data->status, is_computing ? NULL : g_strdup (status));
  data->is_blocked = !shown || shown->in_state.is_blocked;
  data->transferred = shown ? shown->in_state.transferred : 0;
}

/* Completes @sum when its array has ended after @run_us. */
void
inf_run_end_sum (InfRun *sum, gint64 run_us)
{
  if (sum->job->outcome == INF_JOB_OUTCOME_DONE)
    sum->exit_status = 0;
  for (guint i = 0; i < sum->hosts->len; i++)
    ((InfJobHost *)sum->hosts->pdata[i])->run_us = MAX (run_us, 0);
}

/* Returns: (nullable): the id under which hosts and the ledger group the run, if not its own */
char *
inf_run_get_array_id (const InfRun *run)
{
  return inf_run_is_batch (run) ? run->job->id_text : NULL;
}

/* Returns the exit status as a shell shows it, or -1. */
int
inf_run_get_exit_code (const InfRun *run)
{
  int status = run->exit_status;

  if (status < 0)
    return -1;
  return WIFEXITED (status) ? WEXITSTATUS (status) : 128 + WTERMSIG (status);
}
