#include "common/inf-parallel.h"

/* File operations also wait for the disk, so this doesn't depend on the number of cores. */
#define MAX_THREADS 4
/* Neighboring files are often in one directory, which only one thread can change at a time. */
#define ITEMS_PER_RANGE 256

typedef struct
{
  guint n_items;
  InfParallelFunc func;
  gpointer user_data;
  _Atomic guint next;
  GError *error; /* the first; atomic */
} Loop;

static gpointer
run_ranges (gpointer data)
{
  Loop *loop = data;

  for (;;)
    {
      guint end = loop->next += ITEMS_PER_RANGE;
      guint first = end - ITEMS_PER_RANGE;

      if (first >= loop->n_items)
        return NULL;
      for (guint i = first; i < MIN (end, loop->n_items); i++)
        {
          GError *error = NULL;

          if (g_atomic_pointer_get (&loop->error))
            return NULL;
          if (loop->func (i, loop->user_data, &error))
            continue;
          g_assert (error != NULL);
          if (!g_atomic_pointer_compare_and_exchange (&loop->error, NULL, error))
            g_error_free (error);
        }
    }
}

/**
 * inf_parallel_for:
 * @error: the first one of @func, after which no further item is started
 *
 * Calls @func for the items from 0 to @n_items - 1, each of which takes about as long as creating a
 * small file. Many items are handled by several threads, in any order. Blocks.
 */
gboolean
inf_parallel_for (guint n_items, InfParallelFunc func, gpointer user_data, GError **error)
{
  Loop loop = { .n_items = n_items, .func = func, .user_data = user_data };
  guint n_threads = MIN (n_items / ITEMS_PER_RANGE, MAX_THREADS);
  GThread *helpers[MAX_THREADS] = { NULL };

  /* The caller is the first thread. It does the work of any that cannot be created. */
  for (guint i = 1; i < n_threads; i++)
    helpers[i] = g_thread_try_new ("files", run_ranges, &loop, NULL);
  run_ranges (&loop);
  for (guint i = 1; i < n_threads; i++)
    if (helpers[i])
      g_thread_join (helpers[i]);
  if (!loop.error)
    return TRUE;
  g_propagate_error (error, loop.error);
  return FALSE;
}

typedef struct
{
  const GPtrArray *items;
  InfParallelPredicate predicate;
  bool *is_selected;
} Filter;

static gboolean
test_item (guint index, gpointer data, GError **error)
{
  const Filter *filter = data;

  filter->is_selected[index] = filter->predicate (filter->items->pdata[index]);
  return TRUE;
}

/* Returns: (transfer container): the @items for which @predicate is true, in the same order */
GPtrArray *
inf_parallel_filter (const GPtrArray *items, InfParallelPredicate predicate)
{
  g_autofree bool *is_selected = g_new0 (bool, items->len);
  Filter filter = { items, predicate, is_selected };
  GPtrArray *selected = g_ptr_array_new ();

  inf_parallel_for (items->len, test_item, &filter, NULL);
  for (guint i = 0; i < items->len; i++)
    if (is_selected[i])
      g_ptr_array_add (selected, items->pdata[i]);
  return selected;
}
