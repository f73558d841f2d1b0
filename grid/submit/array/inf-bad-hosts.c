#include "grid/submit/array/inf-bad-hosts.h"

#include "grid/submit/job/inf-retry-policy.h"

/* A host that fails every task is always free, so it would get most of an array. Until a host has a
 * success, its failures are not committed, so that they can run again without leaving any files.
 *
 *   UNPROVEN ──3 failures, and a success elsewhere──▶ ON_TRIAL ──the task succeeds──▶ DROPPED
 *       │ a success                                      │ it fails elsewhere too
 *       └──────────────────▶ TRUSTED ◀───────────────────┘
 *
 * Only a drop is saved. After a restart, the rest follows from the tasks again. */

#define MIN_FAILURES 3
#define NEXT_BATCH_TIMEOUT_US (10 * G_TIME_SPAN_SECOND)
#define MAX_SILENCE_US G_TIME_SPAN_MINUTE

typedef enum
{
  UNPROVEN,
  ON_TRIAL,
  TRUSTED,
  DROPPED,
} Standing;

typedef struct
{
  Standing standing;
  guint n_failed; /* not committed yet */
  gboolean has_failed;
  gboolean is_working;
  guint position;           /* ON_TRIAL: the failed task that runs elsewhere */
  guint n_software_retries; /* ON_TRIAL: those of the job when the trial began */
} Host;

struct _InfBadHosts
{
  InfJob *array;
  GPtrArray *batches;
  GArray *hosts;        /* of Host, by InfTaskRow.host */
  gboolean can_compare; /* some host has a success, or may soon have one */
};

/* @array and its @batches (of #InfBatch) must outlive the result. */
InfBadHosts *
inf_bad_hosts_new (InfJob *array, GPtrArray *batches)
{
  InfBadHosts *self = g_new (InfBadHosts, 1);

  *self = (InfBadHosts){ array, batches, g_array_new (FALSE, TRUE, sizeof (Host)) };
  return self;
}

void
inf_bad_hosts_free (InfBadHosts *self)
{
  g_array_unref (self->hosts);
  g_free (self);
}

static Host *
get_host (const InfBadHosts *self, guint number)
{
  if (number >= self->hosts->len)
    g_array_set_size (self->hosts, number + 1);
  return &g_array_index (self->hosts, Host, number);
}

/* A task's files cannot be separated from its batch, so the smallest batch runs again. */
static void
start_trial (InfBadHosts *self, const InfTaskTable *table, guint number)
{
  InfBatch *chosen = NULL, *other = NULL;

  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];

      if (batch->host == number && batch->verdict == INF_BATCH_OPEN
          && batch->report.ended->len > batch->n_committed
          && (!chosen || batch->report.ended->len < chosen->report.ended->len))
        chosen = batch;
      else if (get_host (self, batch->host)->standing == TRUSTED && inf_batch_get_running (batch))
        other = batch;
    }
  if (!chosen)
    return;
  *get_host (self, number)
      = (Host){ ON_TRIAL,
                .position
                = g_array_index (chosen->report.ended, InfTaskRow, chosen->n_committed).position,
                .n_software_retries = self->array->n_software_retries };
  inf_batch_discard (chosen);
  /* The task would otherwise wait for the end of another slot's list. */
  if (other && other->is_current)
    inf_batch_control (other, table, other->report.next_place + 1);
}

static void
drop (InfBadHosts *self, guint number)
{
  const InfJobHost *host = self->array->run.hosts->pdata[number - 1];

  get_host (self, number)->standing = DROPPED;
  inf_retry_policy_drop_host (self->array, host->name);
  inf_run_add_dropped_host (&self->array->run, host);
  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];

      if (batch->host == number && batch->verdict == INF_BATCH_OPEN)
        inf_batch_discard (batch);
    }
}

/* Returns whether any task has succeeded in this attempt. */
static gboolean
count_results (InfBadHosts *self, const InfTaskTable *table, const InfTaskRow **rows)
{
  gboolean has_success = FALSE;

  for (guint i = 0; i < self->hosts->len; i++)
    get_host (self, i)->n_failed = get_host (self, i)->is_working = 0;
  for (guint i = 0; i < table->n_tasks; i++)
    {
      Host *host = get_host (self, rows[i]->host);
      gboolean is_earlier = rows[i] == &table->rows[i] && rows[i]->attempt != self->array->attempt;

      host->n_failed
          += rows[i]->state == INF_ARRAY_TASK_FAILED && inf_task_table_is_pending (table, i);
      host->has_failed |= rows[i]->state == INF_ARRAY_TASK_FAILED;
      has_success |= rows[i]->state == INF_ARRAY_TASK_DONE && !is_earlier;
      if (rows[i]->state == INF_ARRAY_TASK_DONE)
        host->standing = TRUSTED;
    }
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      get_host (self, batch->host)->is_working
          |= inf_batch_is_working (batch) && batch->silent_us < MAX_SILENCE_US;
      /* Any of a task's hosts may have made it fail. */
      if (batch->run->hosts->len > 1)
        get_host (self, batch->host)->standing = TRUSTED;
    }
  return has_success;
}

/* Starts and ends trials, which discards batches. @rows include the tasks that are only reported.
 */
void
inf_bad_hosts_update (InfBadHosts *self, const InfTaskTable *table, const InfTaskRow **rows)
{
  const InfJob *job = self->array;
  gboolean is_active
      = job->tasks.is_parallel && job->outcome == INF_JOB_OUTCOME_NONE
        && (job->spec->max_fails == 0 || job->tasks.counts.n_failed < job->spec->max_fails);
  gboolean has_success = is_active && count_results (self, table, rows);

  self->can_compare = has_success;
  for (guint number = 1; is_active && number <= job->run.hosts->len; number++)
    {
      Host *host = get_host (self, number);
      gboolean has_same_software = host->n_software_retries == job->n_software_retries;

      self->can_compare |= host->is_working && !host->has_failed;
      if (host->standing == UNPROVEN && host->n_failed >= MIN_FAILURES && has_success)
        start_trial (self, table, number);
      else if (host->standing == ON_TRIAL && has_same_software
               && table->rows[host->position].state == INF_ARRAY_TASK_DONE)
        drop (self, number);
      else if (host->standing == ON_TRIAL && !inf_task_table_is_pending (table, host->position))
        host->standing = TRUSTED;
    }
}

/* Trusts the hosts that are on trial, because no others are left. */
void
inf_bad_hosts_abandon_trials (InfBadHosts *self)
{
  for (guint i = 0; i < self->hosts->len; i++)
    if (inf_bad_hosts_is_suspect (self, i))
      get_host (self, i)->standing = TRUSTED;
}

/* Returns whether the host with this @number, as in #InfTaskRow, must get no new batch. */
gboolean
inf_bad_hosts_is_suspect (const InfBadHosts *self, guint number)
{
  const Host *host = get_host (self, number);

  return self->can_compare
         && (host->standing == ON_TRIAL
             || (host->standing == UNPROVEN && host->n_failed >= MIN_FAILURES));
}

/* Returns whether the tasks of @batch must not be committed yet. */
gboolean
inf_bad_hosts_holds_back (const InfBadHosts *self, const InfBatch *batch)
{
  const InfArrayView *counts = &self->array->tasks.counts;
  const Host host = *get_host (self, batch->host);
  /* More failures may follow, because a free slot soon gets the tasks of others. */
  gboolean gets_more
      = host.is_working
        || (counts->n_done + counts->n_failed + counts->n_cancelled + counts->n_running
                < counts->n_tasks
            && batch->stalled_us < NEXT_BATCH_TIMEOUT_US);

  return inf_bad_hosts_is_suspect (self, batch->host)
         || (self->can_compare && host.standing == UNPROVEN && host.n_failed > 0 && gets_more);
}
