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
  InfBadHosts *self = g_new0 (InfBadHosts, 1);

  self->array = array;
  self->batches = batches;
  self->hosts = g_array_new (FALSE, TRUE, sizeof (Host));
  return self;
}

void
inf_bad_hosts_free (InfBadHosts *self)
{
  g_array_unref (self->hosts);
  g_free (self);
}

/* Returns the host with @number, as in #InfTaskRow. The result is valid until a call with a number
 * that is new. */
static Host *
get_host (const InfBadHosts *self, guint number)
{
  if (number >= self->hosts->len)
    g_array_set_size (self->hosts, number + 1);
  return &g_array_index (self->hosts, Host, number);
}

static gboolean
is_open_on_host (const InfBatch *batch, guint number)
{
  return batch->host == number && batch->verdict == INF_BATCH_OPEN;
}

/* Makes a failed task of the host run elsewhere. A task's files cannot be separated from its batch,
 * so the host's smallest batch runs again. */
static void
start_trial (InfBadHosts *self, const InfTaskTable *table, guint number)
{
  InfBatch *smallest = NULL;
  InfBatch *trusted = NULL;

  g_assert (get_host (self, number)->standing == UNPROVEN);
  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];
      guint n_ended = batch->report.ended->len;
      gboolean is_candidate = is_open_on_host (batch, number) && n_ended > batch->n_committed;

      if (is_candidate && (!smallest || n_ended < smallest->report.ended->len))
        smallest = batch;
      else if (get_host (self, batch->host)->standing == TRUSTED && inf_batch_get_running (batch))
        trusted = batch;
    }
  if (!smallest)
    return;

  const InfTaskRow *task = inf_batch_get_ended (smallest, smallest->n_committed);
  *get_host (self, number) = (Host){ .standing = ON_TRIAL,
                                     .position = task->position,
                                     .n_software_retries = self->array->n_software_retries };
  inf_batch_discard (smallest);
  /* The task would otherwise wait for the end of another slot's list. */
  if (trusted && trusted->is_current)
    inf_batch_shorten (trusted, table, trusted->report.next_place + 1);
}

static void
drop (InfBadHosts *self, guint number)
{
  const InfJobHost *host = self->array->tasks.hosts->pdata[number - 1];

  g_assert (get_host (self, number)->standing == ON_TRIAL);
  get_host (self, number)->standing = DROPPED;
  inf_retry_policy_drop_host (self->array, host->name);
  inf_notices_add (self->array->notices, &(InfCause){ INF_CAUSE_HOST_DROPPED, .host = host->name });
  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];

      if (is_open_on_host (batch, number))
        inf_batch_discard (batch);
    }
}

/* Updates the hosts from their tasks and batches. Returns whether any task has succeeded in this
 * attempt. */
static gboolean
update_hosts (InfBadHosts *self, const InfTaskTable *table, const InfTaskRow **rows)
{
  gboolean has_success = FALSE;

  for (guint i = 0; i < self->hosts->len; i++)
    {
      get_host (self, i)->n_failed = 0;
      get_host (self, i)->is_working = FALSE;
    }
  for (guint i = 0; i < table->n_tasks; i++)
    {
      const InfTaskRow *row = rows[i];
      Host *host = get_host (self, row->host);
      gboolean is_only_reported = row != &table->rows[i];

      if (row->state == INF_ARRAY_TASK_FAILED)
        {
          host->has_failed = TRUE;
          if (inf_task_table_is_pending (table, i))
            host->n_failed++;
        }
      else if (row->state == INF_ARRAY_TASK_DONE)
        {
          host->standing = TRUSTED;
          if (is_only_reported || row->attempt == self->array->attempt)
            has_success = TRUE;
        }
    }
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];
      Host *host = get_host (self, batch->host);

      if (inf_batch_is_working (batch) && batch->silent_us < MAX_SILENCE_US)
        host->is_working = TRUE;
      /* Any of a task's hosts may have made it fail. */
      if (batch->run->hosts->len > 1)
        host->standing = TRUSTED;
    }
  return has_success;
}

static gboolean
is_due_for_trial (const Host *host)
{
  return host->standing == UNPROVEN && host->n_failed >= MIN_FAILURES;
}

/* Ends the host's trial if its task has a result from elsewhere. */
static void
check_trial (InfBadHosts *self, const InfTaskTable *table, guint number)
{
  Host *host = get_host (self, number);
  /* Software that was added meanwhile may be the reason for a success. */
  gboolean has_same_software = host->n_software_retries == self->array->n_software_retries;

  if (has_same_software && table->rows[host->position].state == INF_ARRAY_TASK_DONE)
    drop (self, number);
  else if (!inf_task_table_is_pending (table, host->position))
    host->standing = TRUSTED;
}

/* Starts and ends trials, which discards batches. @rows include the tasks that are only reported.
 */
void
inf_bad_hosts_update (InfBadHosts *self, const InfTaskTable *table, const InfTaskRow **rows)
{
  const InfJob *job = self->array;
  guint max_fails = job->spec->max_fails;
  gboolean has_too_many_fails = max_fails > 0 && job->tasks.counts.n_failed >= max_fails;

  if (!job->tasks.is_parallel || job->outcome != INF_JOB_OUTCOME_NONE || has_too_many_fails)
    {
      self->can_compare = FALSE;
      return;
    }

  gboolean has_success = update_hosts (self, table, rows);
  self->can_compare = has_success;
  for (guint number = 1; number <= job->tasks.hosts->len; number++)
    {
      const Host *host = get_host (self, number);

      if (host->is_working && !host->has_failed)
        self->can_compare = TRUE;
      if (is_due_for_trial (host) && has_success)
        start_trial (self, table, number);
      else if (host->standing == ON_TRIAL)
        check_trial (self, table, number);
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

  if (!self->can_compare)
    return FALSE;
  return host->standing == ON_TRIAL || is_due_for_trial (host);
}

/* Returns whether the tasks of @batch must not be committed yet. */
gboolean
inf_bad_hosts_holds_back (const InfBadHosts *self, const InfBatch *batch)
{
  const InfArrayView *counts = &self->array->tasks.counts;
  const Host *host = get_host (self, batch->host);

  if (inf_bad_hosts_is_suspect (self, batch->host))
    return TRUE;
  if (!self->can_compare || host->standing != UNPROVEN || host->n_failed == 0)
    return FALSE;

  /* More failures may follow, because a free slot soon gets the tasks of others. */
  guint n_begun = counts->n_done + counts->n_failed + counts->n_cancelled + counts->n_running;
  gboolean may_get_batch = n_begun < counts->n_tasks && batch->stalled_us < NEXT_BATCH_TIMEOUT_US;
  return host->is_working || may_get_batch;
}
