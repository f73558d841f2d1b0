#include "grid/submit/array/inf-task-pool.h"

#include "grid/runtime/mpi/inf-batch-protocol.h"

#include <string.h>

/* A new batch gets its tasks from the first of these that has any:
 *
 *  1. the pending tasks that no batch has;
 *  2. those of batches whose host is silent;
 *  3. the second half of another batch's unstarted tasks (work stealing);
 *  4. overdue tasks (the backup tasks of Dean and Ghemawat 2004, "MapReduce", section 3.6).
 *
 * None of this affects correctness: if two batches finish a task, the later one is discarded. */

#define MAX_SILENCE_US (20 * G_TIME_SPAN_SECOND)
/* One repeated task discards a batch's undelivered ones, so a night's work gets more time. */
#define AGE_PER_DELAY 10
/* Less work is not worth a lease, and could be started before the victim learns of the theft. */
#define MIN_STOLEN_US (2 * G_TIME_SPAN_SECOND)
#define OVERDUE_PER_MEAN 3
#define MIN_OVERDUE_US (10 * G_TIME_SPAN_SECOND)

/* How firmly batches hold a task. Two slow claims add up to a firm one, which limits the repeats.
 */
typedef enum
{
  CLAIM_NONE,
  CLAIM_SILENT,
  CLAIM_SLOW,
  CLAIM_FIRM,
} Claim;

static void
add_claim (guint8 *claims, guint position, Claim claim)
{
  claims[position] = claims[position] == CLAIM_SLOW && claim == CLAIM_SLOW
                         ? CLAIM_FIRM
                         : MAX (claims[position], claim);
}

static Claim
judge (const InfTaskPool *self, const InfBatch *batch)
{
  gint64 due_us = MAX (OVERDUE_PER_MEAN * self->mean_us, MIN_OVERDUE_US);

  if (self->mean_us == 0 && inf_batch_get_running (batch))
    due_us += (gint64)batch->run->batch.task_limit_us;
  else if (self->mean_us == 0 || batch->report.is_done)
    due_us += G_TIME_SPAN_MINUTE + batch->age_us / AGE_PER_DELAY;
  if (batch->silent_us >= MAX_SILENCE_US + batch->age_us / AGE_PER_DELAY)
    return CLAIM_SILENT;
  return batch->is_current && batch->stalled_us >= due_us && batch->run->state < INF_JOB_SETTLING
             ? CLAIM_SLOW
             : CLAIM_FIRM;
}

static void
add_claims (InfTaskPool *self, const InfBatch *batch, guint8 *claims)
{
  const InfTaskRow *running = inf_batch_get_running (batch);
  Claim claim = judge (self, batch);

  if (claim == CLAIM_SLOW)
    g_ptr_array_add (self->slow_hosts, &((InfJobHost *)batch->run->hosts->pdata[0])->peer_id);
  if (running)
    add_claim (claims, running->position, claim);
  /* Once the slow task is done elsewhere, an honest host skips it and delivers the others. */
  if (claim == CLAIM_SLOW && running && inf_task_table_is_pending (self->table, running->position))
    claim = CLAIM_FIRM;
  for (guint i = 0; i < batch->report.ended->len; i++)
    add_claim (claims, g_array_index (batch->report.ended, InfTaskRow, i).position, claim);
  for (guint i = 0; i < inf_batch_count_unstarted (batch); i++)
    add_claim (claims, g_array_index (batch->positions, guint32, batch->report.next_place + i),
               claim);
}

static guint
count_stealable (const InfTaskPool *self, const InfBatch *batch)
{
  guint n_tasks = (inf_batch_count_unstarted (batch) + (inf_batch_get_running (batch) ? 1 : 0)) / 2;
  gint64 work_us = self->mean_us > 0 ? MAX (n_tasks * self->mean_us, batch->stalled_us / 2)
                                     : n_tasks * batch->stalled_us;

  return batch->is_current && work_us >= MIN_STOLEN_US ? n_tasks : 0;
}

static void
list_claimed (const InfTaskPool *self, const guint8 *claims, Claim least, Claim most, GArray *list)
{
  for (guint32 i = 0; i < self->table->n_tasks; i++)
    if (claims[i] >= least && claims[i] <= most && inf_task_table_is_pending (self->table, i))
      g_array_append_val (list, i);
}

/**
 * inf_task_pool_init:
 * @batches: (element-type InfBatch): just updated
 * @mean_us: the mean running time of a task, or 0 if none has ended
 */
void
inf_task_pool_init (InfTaskPool *self, InfTaskTable *table, GPtrArray *batches, gint64 mean_us)
{
  g_autofree guint8 *claims = g_malloc0 (table->n_tasks);
  guint max_running = table->range.max_running, n_running = 0;

  *self = (InfTaskPool){ .slow_hosts = g_ptr_array_new (),
                         table,
                         batches,
                         mean_us,
                         g_array_new (FALSE, FALSE, sizeof (guint32)),
                         g_array_new (FALSE, FALSE, sizeof (guint32)) };
  for (guint i = 0; i < batches->len; i++)
    {
      const InfBatch *batch = batches->pdata[i];

      if (batch->verdict == INF_BATCH_OPEN)
        add_claims (self, batch, claims);
      self->n_wanted += count_stealable (self, batch);
      if (judge (self, batch) != CLAIM_SILENT)
        n_running
            += max_running == 1 || (batch->run->state <= INF_JOB_RUNNING && !batch->report.is_done);
    }
  /* Tasks that run one at a time may depend on their order. */
  list_claimed (self, claims, CLAIM_NONE, max_running == 1 ? CLAIM_SILENT : CLAIM_NONE,
                self->unassigned);
  if (self->unassigned->len == 0)
    list_claimed (self, claims, CLAIM_SILENT, CLAIM_SILENT, self->unassigned);
  list_claimed (self, claims, CLAIM_SLOW, CLAIM_SLOW, self->overdue);

  guint n_allowed = max_running > 0 ? max_running - MIN (n_running, max_running) : G_MAXUINT;
  self->n_wanted = MIN (self->n_wanted + self->unassigned->len, n_allowed);
  self->n_repeats = MIN (self->overdue->len, n_allowed - self->n_wanted);
}

void
inf_task_pool_clear (InfTaskPool *self)
{
  g_clear_pointer (&self->slow_hosts, g_ptr_array_unref);
  g_clear_pointer (&self->unassigned, g_array_unref);
  g_clear_pointer (&self->overdue, g_array_unref);
}

/* Returns whether any tasks have become unassigned. */
static gboolean
steal (InfTaskPool *self)
{
  InfBatch *victim = NULL;

  for (guint i = 0; i < self->batches->len; i++)
    if (count_stealable (self, self->batches->pdata[i])
        > (victim ? count_stealable (self, victim) : 0))
      victim = self->batches->pdata[i];
  if (!victim)
    return FALSE;
  guint end = victim->run->batch.n_allowed, start = end - count_stealable (self, victim);
  for (guint i = start; i < end; i++)
    if (inf_task_table_is_pending (self->table, g_array_index (victim->positions, guint32, i)))
      g_array_append_val (self->unassigned, g_array_index (victim->positions, guint32, i));
  inf_batch_control (victim, self->table, start);
  return self->unassigned->len > 0;
}

/* Returns whether the task's files were last sent to @host. */
static gboolean
is_cached (const InfTaskPool *self, guint position, const InfPeerId *host)
{
  const InfJob *array = self->table->job;
  guint index = self->table->rows[position].host - 1u;

  return array->spec->each && index < array->run.hosts->len
         && inf_peer_id_equal (&((InfJobHost *)array->run.hosts->pdata[index])->peer_id, host);
}

/* Moves every nth task from @source to @list, so that all slots work on the lowest indices first.
 * Tasks whose files @host already has are preferred. */
static void
deal (InfTaskPool *self, GArray *source, const InfArrayInputs *inputs, const InfPeerId *host,
      guint64 space_bytes, guint n_batches, GArray *list)
{
  guint32 *positions = (guint32 *)source->data;
  guint share = (source->len + n_batches - 1) / n_batches, n_cached = 0, n_left = 0;
  guint64 input_bytes = 0, list_bytes = 0, n_seen[2] = { 0 };
  gboolean is_full = FALSE;

  for (guint i = 0; i < source->len; i++)
    n_cached += is_cached (self, positions[i], host);
  const guint sizes[] = { source->len - n_cached, n_cached };
  const guint quotas[] = { share - MIN (share, n_cached), MIN (share, n_cached) };
  for (guint i = 0; i < source->len; i++)
    {
      guint32 position = positions[i];
      guint group = is_cached (self, position, host);
      gboolean is_chosen
          = !is_full && n_seen[group]++ * quotas[group] % sizes[group] < quotas[group];

      if (is_chosen)
        {
          input_bytes += inf_array_inputs_count_bytes (inputs, position);
          list_bytes += 2 * sizeof "2147483647"
                        + (self->table->values ? strlen (self->table->values[position]) : 0);
          /* A task that may have killed its batch must run alone. */
          is_full = list->len > 0
                    && (input_bytes > space_bytes || list_bytes > INF_BATCH_MAX_LIST_BYTES
                        || self->table->rows[position].stop != INF_TASK_STOP_NONE
                        || self->table->rows[g_array_index (list, guint32, 0)].stop
                               != INF_TASK_STOP_NONE);
        }
      if (is_chosen && !is_full)
        g_array_append_val (list, position);
      else
        positions[n_left++] = position;
    }
  g_array_set_size (source, n_left);
}

/**
 * inf_task_pool_take:
 * @host: the first host of a new batch
 * @space_bytes: limits the size of the tasks' own files
 * @n_batches: how many batches are still to be filled, including this one
 *
 * Returns: (transfer full) (element-type guint32): the positions of its tasks, possibly none
 */
GArray *
inf_task_pool_take (InfTaskPool *self, const InfArrayInputs *inputs, const InfPeerId *host,
                    guint64 space_bytes, guint n_batches)
{
  GArray *list = g_array_new (FALSE, FALSE, sizeof (guint32));

  if (self->unassigned->len > 0)
    deal (self, self->unassigned, inputs, host, space_bytes, n_batches, list);
  else if (steal (self))
    deal (self, self->unassigned, inputs, host, space_bytes, 1, list);
  else if (!g_ptr_array_find_with_equal_func (self->slow_hosts, host, inf_peer_id_equal, NULL))
    deal (self, self->overdue, inputs, host, space_bytes, n_batches, list);
  return list;
}
