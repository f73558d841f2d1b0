#include "grid/submit/task/inf-task-pager.h"

/* The journal has the tasks in the order of their commits, so each part costs one pass over it. The
 * first pass also counts the states in all parts. A query then loads only those that it returns. */

#define N_STATES (INF_ARRAY_TASK_CANCELLED + 1)
/* The number of readers that can use different parts without evicting each other's. */
#define MAX_LOADED_PARTS 4

typedef struct
{
  guint32 first_index;
  guint n_in_state[N_STATES];
  InfTaskTable *table; /* NULL unless it is loaded */
} Part;

struct InfTaskPager
{
  InfJobStore *store;
  InfJob *job;
  Part *parts;
  guint n_parts;
  GQueue loaded; /* of Part; the first was used last */
};

InfTaskPager *
inf_task_pager_new (InfJobStore *store, InfJob *job, GError **error)
{
  g_auto (InfArrayRange) range = { 0 };

  if (!inf_array_range_parse_or_all (&range, job->spec->array, job->findings->n_tasks, error))
    return NULL;
  guint n_tasks = range.indices->len;
  g_autoptr (InfTaskPager) self = g_new0 (InfTaskPager, 1);
  self->store = inf_job_store_ref (store);
  self->job = inf_record_ref (job);
  self->n_parts = (n_tasks + INF_TASK_PAGER_PART_SIZE - 1) / INF_TASK_PAGER_PART_SIZE;
  self->parts = g_new0 (Part, MAX (self->n_parts, 1));
  for (guint i = 0; i < self->n_parts; i++)
    self->parts[i].first_index
        = g_array_index (range.indices, guint32, i * INF_TASK_PAGER_PART_SIZE);
  inf_array_range_clear (&range);

  g_autofree guint8 *states = g_malloc (n_tasks);
  self->parts[0].table
      = inf_task_table_load_part (store, job, 0, INF_TASK_PAGER_PART_SIZE, states, error);
  if (!self->parts[0].table)
    return NULL;
  g_queue_push_head (&self->loaded, &self->parts[0]);
  for (guint i = 0; i < n_tasks; i++)
    self->parts[i / INF_TASK_PAGER_PART_SIZE].n_in_state[states[i]]++;
  return g_steal_pointer (&self);
}

static void
unload (InfTaskPager *self, Part *part)
{
  g_queue_remove (&self->loaded, part);
  g_clear_pointer (&part->table, inf_task_table_free);
}

void
inf_task_pager_free (InfTaskPager *self)
{
  while (!g_queue_is_empty (&self->loaded))
    unload (self, g_queue_peek_head (&self->loaded));
  inf_job_store_unref (self->store);
  inf_record_unref (self->job);
  g_free (self->parts);
  g_free (self);
}

bool
inf_task_pager_is_of_job (const InfTaskPager *self, const InfJob *job)
{
  return g_str_equal (self->job->id_text, job->id_text);
}

/* Returns: (transfer none) (nullable): the tasks of the part, until the next call */
static InfTaskTable *
load_part (InfTaskPager *self, guint number, GError **error)
{
  Part *part = &self->parts[number];

  if (!part->table)
    {
      /* A reader that moves on is done with the part before, so one reader needs only one part. */
      if (number > 0)
        unload (self, part - 1);
      if (self->loaded.length == MAX_LOADED_PARTS)
        unload (self, g_queue_peek_tail (&self->loaded));
      part->table
          = inf_task_table_load_part (self->store, self->job, number * INF_TASK_PAGER_PART_SIZE,
                                      INF_TASK_PAGER_PART_SIZE, NULL, error);
    }
  if (!part->table)
    return NULL;
  g_queue_remove (&self->loaded, part);
  g_queue_push_head (&self->loaded, part);
  return part->table;
}

static guint
count_matching (const Part *part, const InfTaskQuery *query)
{
  guint n_matching = 0;

  for (InfArrayTaskState state = 0; state < N_STATES; state++)
    if (inf_task_query_matches (query, state))
      n_matching += part->n_in_state[state];
  return n_matching;
}

bool
inf_task_pager_query (InfTaskPager *self, InfTaskQuery *query, GError **error)
{
  guint64 end = (guint64)query->offset + query->limit;

  for (guint i = 0; i < self->n_parts; i++)
    {
      guint n_before = query->n_matching;
      guint n_after = n_before + count_matching (&self->parts[i], query);
      bool is_needed = MAX (n_before, query->offset) < MIN (n_after, end);

      if (is_needed)
        {
          InfTaskTable *table = load_part (self, i, error);

          if (!table)
            return false;
          g_autofree const InfTaskRow **rows = inf_task_table_list_rows (table);
          inf_task_table_query (table, rows, query);
        }
      query->n_matching = n_after;
    }
  return true;
}

/* Returns: (transfer none) (nullable): the task with this @index, until the next call. Fails with
 *   #INF_ERROR_NOT_FOUND if there is none */
const InfTaskRow *
inf_task_pager_find (InfTaskPager *self, guint index, GError **error)
{
  guint number = self->n_parts - 1;
  guint position;

  while (number > 0 && self->parts[number].first_index > index)
    number--;
  InfTaskTable *table = load_part (self, number, error);
  if (!table || !inf_task_table_find (table, index, &position, error))
    return NULL;
  return &table->rows[position];
}
