#include "grid/submit/array/inf-task-pool.h"

#include "grid/runtime/mpi/inf-batch-protocol.h"

#include <string.h>

/* A new batch gets its tasks from the first of these that has any:
 *
 *  1. the pending tasks that no batch has;
 *  2. those of batches whose host is silent or suspended;
 *  3. the second half of another batch's unstarted tasks (work stealing);
 *  4. overdue tasks (the backup tasks of Dean and Ghemawat 2004, "MapReduce", section 3.6).
 *
 * None of this affects correctness: if two batches finish a task, the later one is discarded.
 *
 * The submitter's own slots stop when it is switched off. With inf_task_pool_take_few(),
 * they get only a few tasks at a time, and the rest stay in the lists of other hosts. */

#define MAX_SILENCE_US (20 * G_TIME_SPAN_SECOND)
/* Repeating one task discards all uncommitted ones of its batch, so an older batch, which has more
 * to lose, may be silent for longer: by its age divided by this. */
#define AGE_PER_DELAY 10
/* Less work is not worth a lease, and could be started before the victim learns of the theft. */
#define MIN_STOLEN_US (2 * G_TIME_SPAN_SECOND)
/* A batch on the submitter gets this much work, so that starting it takes a small part of its time.
 */
#define OWN_WORK_US (15 * G_TIME_SPAN_SECOND)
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
  g_assert (claim != CLAIM_NONE);
  if (claims[position] == CLAIM_SLOW && claim == CLAIM_SLOW)
    claims[position] = CLAIM_FIRM;
  else
    claims[position] = MAX (claims[position], claim);
}

/* Returns for how long @batch may stall before its tasks are repeated. */
static gint64
get_max_stall_us (const InfTaskPool *self, const InfBatch *batch)
{
  gint64 stall_us = MAX (OVERDUE_PER_MEAN * self->mean_us, MIN_OVERDUE_US);
  gboolean has_mean = self->mean_us != 0;

  if (!has_mean && inf_batch_get_running (batch))
    return stall_us + (gint64)batch->run->batch.task_limit_us;
  /* It is preparing or listing files, and the tasks' mean does not say how long that takes. */
  if (!has_mean || batch->report.is_done)
    return stall_us + G_TIME_SPAN_MINUTE + batch->age_us / AGE_PER_DELAY;
  return stall_us;
}

static Claim
get_claim (const InfTaskPool *self, const InfBatch *batch)
{
  gboolean is_lost = batch->run->in_state.is_overdue && inf_batch_is_silent (batch)
                     && !inf_run_get_suspended_host (batch->run);

  if (is_lost || batch->silent_us >= MAX_SILENCE_US + batch->age_us / AGE_PER_DELAY)
    return CLAIM_SILENT;
  if (!batch->is_current || batch->run->state >= INF_JOB_SETTLING)
    return CLAIM_FIRM;
  return batch->stalled_us >= get_max_stall_us (self, batch) ? CLAIM_SLOW : CLAIM_FIRM;
}

static void
add_claims (InfTaskPool *self, const InfBatch *batch, guint8 *claims)
{
  const InfTaskRow *running = inf_batch_get_running (batch);
  Claim claim = get_claim (self, batch);

  if (claim == CLAIM_SLOW)
    {
      InfJobHost *first = batch->run->hosts->pdata[0];

      g_ptr_array_add (self->slow_hosts, &first->peer_id);
    }
  if (running)
    add_claim (claims, running->position, claim);
  /* Once the slow task is done elsewhere, an honest host skips it and returns the others. */
  if (claim == CLAIM_SLOW && running && inf_task_table_is_pending (self->table, running->position))
    claim = CLAIM_FIRM;
  for (guint i = 0; i < batch->report.ended->len; i++)
    add_claim (claims, inf_batch_get_ended (batch, i)->position, claim);
  for (guint i = 0; i < inf_batch_count_unstarted (batch); i++)
    add_claim (claims, inf_batch_get_position (batch, batch->report.next_place + i), claim);
}

/* Returns how many tasks another batch may take from the end of the list of @batch. */
static guint
count_stealable (const InfTaskPool *self, const InfBatch *batch)
{
  guint n_left = inf_batch_count_unstarted (batch);
  gint64 work_us;

  if (!batch->is_current)
    return 0;
  if (inf_batch_get_running (batch))
    n_left++;

  /* Without a mean, each task is expected to take as long as the running one has so far. */
  guint n_tasks = n_left / 2;
  if (self->mean_us > 0)
    work_us = MAX (n_tasks * self->mean_us, batch->stalled_us / 2);
  else
    work_us = n_tasks * batch->stalled_us;
  return work_us >= MIN_STOLEN_US ? n_tasks : 0;
}

/* Returns whether @batch counts toward the array's limit of running tasks. */
static gboolean
counts_as_running (const InfTaskPool *self, const InfBatch *batch)
{
  if (get_claim (self, batch) == CLAIM_SILENT)
    return FALSE;
  /* With a limit of one, the next batch needs the outputs of this one. */
  if (self->table->range.max_running == 1)
    return TRUE;
  return batch->run->state <= INF_JOB_RUNNING && !batch->report.is_done;
}

/* Adds the pending tasks whose claim is from @least to @most to @list. */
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
  guint max_running = table->range.max_running;
  guint n_running = 0;

  *self = (InfTaskPool){ .slow_hosts = g_ptr_array_new (),
                         .max_running = max_running,
                         .table = table,
                         .batches = batches,
                         .mean_us = mean_us,
                         .unassigned = g_array_new (FALSE, FALSE, sizeof (guint32)),
                         .overdue = g_array_new (FALSE, FALSE, sizeof (guint32)) };
  for (guint i = 0; i < batches->len; i++)
    {
      const InfBatch *batch = batches->pdata[i];

      if (batch->verdict == INF_BATCH_OPEN)
        add_claims (self, batch, claims);
      self->n_wanted += count_stealable (self, batch);
      if (counts_as_running (self, batch))
        n_running++;
    }
  /* Tasks that run one at a time may depend on their order. */
  list_claimed (self, claims, CLAIM_NONE, max_running == 1 ? CLAIM_SILENT : CLAIM_NONE,
                self->unassigned);
  if (self->unassigned->len == 0)
    list_claimed (self, claims, CLAIM_SILENT, CLAIM_SILENT, self->unassigned);
  list_claimed (self, claims, CLAIM_SLOW, CLAIM_SLOW, self->overdue);

  guint max_new_batches = max_running > 0 ? max_running - MIN (n_running, max_running) : G_MAXUINT;
  self->n_wanted = MIN (self->n_wanted + self->unassigned->len, max_new_batches);
  self->n_repeats = MIN (self->overdue->len, max_new_batches - self->n_wanted);
}

void
inf_task_pool_clear (InfTaskPool *self)
{
  g_clear_pointer (&self->slow_hosts, g_ptr_array_unref);
  g_clear_pointer (&self->unassigned, g_array_unref);
  g_clear_pointer (&self->overdue, g_array_unref);
}

/* Cuts the list of @batch to @length places. Appends the pending tasks that it loses to @list. */
static void
cut_list (InfTaskPool *self, InfBatch *batch, guint length, GArray *list)
{
  g_assert (length >= batch->report.next_place);
  for (guint place = length; place < batch->run->batch.n_allowed; place++)
    {
      guint32 position = inf_batch_get_position (batch, place);

      if (inf_task_table_is_pending (self->table, position))
        g_array_append_val (list, position);
    }
  inf_batch_shorten (batch, self->table, length);
}

/* Moves at most @max_tasks from the batch with the most to steal to @list. Returns whether there
 * were any. */
static gboolean
steal (InfTaskPool *self, guint max_tasks, GArray *list)
{
  InfBatch *victim = NULL;
  guint n_stolen = 0;

  g_assert (list->len == 0);
  for (guint i = 0; i < self->batches->len; i++)
    {
      guint n_stealable = count_stealable (self, self->batches->pdata[i]);

      if (n_stealable > n_stolen)
        {
          victim = self->batches->pdata[i];
          n_stolen = n_stealable;
        }
    }
  if (!victim)
    return FALSE;

  cut_list (self, victim, victim->run->batch.n_allowed - MIN (n_stolen, max_tasks), list);
  return list->len > 0;
}

/* Returns whether the task's files were last sent to @host. */
static gboolean
is_cached (const InfTaskPool *self, guint position, const InfPeerId *host)
{
  const InfJob *array = self->table->job;
  guint number = self->table->rows[position].host;

  if (!array->spec->each || number == 0 || number > array->tasks.hosts->len)
    return FALSE;
  const InfJobHost *last = array->tasks.hosts->pdata[number - 1];
  return inf_peer_id_equal (&last->peer_id, host);
}

/* Chooses @n_wanted of @n_tasks at even intervals, starting with the first. */
typedef struct
{
  guint n_tasks;
  guint n_wanted;
  guint64 n_seen;
} Sampler;

/* Returns whether the next task is chosen. */
static gboolean
sample_next (Sampler *sampler)
{
  g_assert (sampler->n_seen < sampler->n_tasks);
  guint64 remainder = sampler->n_seen * sampler->n_wanted % sampler->n_tasks;
  sampler->n_seen++;
  return remainder < sampler->n_wanted;
}

/* Returns the most bytes that a task adds to a batch's encoded list. */
static gsize
count_list_bytes (const InfTaskPool *self, guint position)
{
  gsize numbers_bytes = 2 * sizeof "2147483647";

  if (!self->table->values)
    return numbers_bytes;
  return numbers_bytes + strlen (self->table->values[position]);
}

/* Returns whether the task needs a batch of its own, because it may have killed an earlier one. */
static gboolean
must_run_alone (const InfTaskPool *self, guint position)
{
  return self->table->rows[position].stop != INF_TASK_STOP_NONE;
}

/* Moves every nth task from @source to @list, so that all slots work on the lowest indices first.
 * Tasks whose files @host already has are preferred. It stops after @max_tasks. */
static void
deal (InfTaskPool *self, GArray *source, const InfArrayInputs *inputs, const InfPeerId *host,
      guint64 space_bytes, guint n_batches, guint max_tasks, GArray *list)
{
  guint32 *positions = (guint32 *)source->data;
  Sampler cached = { 0 };
  Sampler others = { 0 };
  guint64 input_bytes = 0;
  guint64 list_bytes = 0;
  gboolean is_full = FALSE;
  guint n_left = 0;

  g_assert (n_batches > 0);
  guint share = (source->len + n_batches - 1) / n_batches;
  for (guint i = 0; i < source->len; i++)
    if (is_cached (self, positions[i], host))
      cached.n_tasks++;
  cached.n_wanted = MIN (share, cached.n_tasks);
  others.n_tasks = source->len - cached.n_tasks;
  others.n_wanted = share - cached.n_wanted;

  for (guint i = 0; i < source->len; i++)
    {
      guint32 position = positions[i];
      gboolean is_chosen = sample_next (is_cached (self, position, host) ? &cached : &others);

      if (is_chosen && !is_full)
        {
          input_bytes += inf_array_inputs_count_bytes (inputs, position);
          list_bytes += count_list_bytes (self, position);
          /* The first task always fits. */
          if (list->len > 0)
            {
              guint first = g_array_index (list, guint32, 0);
              gboolean is_too_large = input_bytes > space_bytes
                                      || list_bytes > INF_BATCH_MAX_LIST_BYTES
                                      || list->len >= max_tasks;

              is_full
                  = is_too_large || must_run_alone (self, position) || must_run_alone (self, first);
            }
        }
      if (is_chosen && !is_full)
        g_array_append_val (list, position);
      else
        positions[n_left++] = position;
    }
  g_assert (list->len > 0 || source->len == 0);
  g_array_set_size (source, n_left);
}

static gboolean
is_overdue_on (const InfTaskPool *self, const InfPeerId *host)
{
  return g_ptr_array_find_with_equal_func (self->slow_hosts, host, inf_peer_id_equal, NULL);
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
    deal (self, self->unassigned, inputs, host, space_bytes, n_batches, G_MAXUINT, list);
  else if (steal (self, G_MAXUINT, self->unassigned))
    deal (self, self->unassigned, inputs, host, space_bytes, 1, G_MAXUINT, list);
  else if (!is_overdue_on (self, host))
    deal (self, self->overdue, inputs, host, space_bytes, n_batches, G_MAXUINT, list);
  return list;
}

/* Returns how many tasks make up OWN_WORK_US, or 0 if one is more or if none has ended. */
static guint
count_own_tasks (const InfTaskPool *self)
{
  return self->mean_us > 0 ? (guint)(OWN_WORK_US / self->mean_us) : 0;
}

static int
compare_positions (gconstpointer a, gconstpointer b)
{
  guint32 left = *(const guint32 *)a;
  guint32 right = *(const guint32 *)b;

  return (left > right) - (left < right);
}

/* Makes the backlog of the batches on @submitter unassigned. Call this before other hosts take
 * their tasks. */
void
inf_task_pool_reclaim (InfTaskPool *self, const InfPeerId *submitter)
{
  guint n_unique = 0;

  for (guint i = 0; i < self->batches->len; i++)
    {
      InfBatch *batch = self->batches->pdata[i];
      guint length = MAX (batch->report.next_place, 1) + count_own_tasks (self);
      gboolean has_backlog = inf_batch_is_working (batch) && length < batch->run->batch.n_allowed;

      if (has_backlog && batch->is_current && inf_run_get_host (batch->run, submitter))
        cut_list (self, batch, length, self->unassigned);
    }
  /* A task of a suspended batch may have been listed already. */
  g_array_sort (self->unassigned, compare_positions);
  guint32 *positions = (guint32 *)self->unassigned->data;
  for (guint i = 0; i < self->unassigned->len; i++)
    if (n_unique == 0 || positions[i] != positions[n_unique - 1])
      positions[n_unique++] = positions[i];
  g_array_set_size (self->unassigned, n_unique);
}

/* Returns whether a host may still run an unassigned task, because it has not replied since the
 * task was cut from its list. */
static gboolean
has_unconfirmed_cut (const InfTaskPool *self)
{
  for (guint i = 0; i < self->batches->len; i++)
    {
      const InfBatch *batch = self->batches->pdata[i];

      if (inf_batch_knows_its_length (batch) || get_claim (self, batch) == CLAIM_SILENT)
        continue;
      for (guint place = batch->run->batch.n_allowed; place < batch->positions->len; place++)
        {
          guint32 position = inf_batch_get_position (batch, place);

          if (g_array_binary_search (self->unassigned, &position, compare_positions, NULL))
            return TRUE;
        }
    }
  return FALSE;
}

/**
 * inf_task_pool_take_few:
 *
 * Like inf_task_pool_take(), but for a batch on the submitter that must have no backlog.
 *
 * Tasks from the end of another list are returned only by a later pool, once their host has
 * replied. The submitter may have just lost its network. The host would then run them too, and
 * that duplicate would discard all that its batch has done by the time the submitter returns.
 */
GArray *
inf_task_pool_take_few (InfTaskPool *self, const InfArrayInputs *inputs, const InfPeerId *host,
                        guint64 space_bytes, guint n_batches)
{
  GArray *list = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_autoptr (GArray) stolen = g_array_new (FALSE, FALSE, sizeof (guint32));
  guint max_tasks = MAX (count_own_tasks (self), 1);

  if (has_unconfirmed_cut (self))
    return list;
  if (self->unassigned->len > 0)
    deal (self, self->unassigned, inputs, host, space_bytes, n_batches, max_tasks, list);
  else if (!steal (self, max_tasks, stolen) && !is_overdue_on (self, host))
    deal (self, self->overdue, inputs, host, space_bytes, n_batches, max_tasks, list);
  return list;
}
