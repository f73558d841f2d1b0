#include "grid/standby/submitter/inf-standby-choice.h"

#define MAX_ASKED 8

typedef struct
{
  guint n_pending;
  InfStandbyCandidate *best;
} Choice;

typedef struct
{
  GTask *task;
  InfStandbyCandidate candidate;
} Question;

static bool
is_better (const InfStandbyCandidate *one, const InfStandbyCandidate *other)
{
  if (one->n_jobs != other->n_jobs)
    return one->n_jobs > other->n_jobs;
  if (one->offer.has_battery != other->offer.has_battery)
    return !one->offer.has_battery;
  return one->offer.online_us > other->offer.online_us;
}

static void
end_question (GTask *task)
{
  Choice *choice = g_task_get_task_data (task);

  if (--choice->n_pending == 0)
    g_task_return_pointer (task, choice->best, g_free);
}

static void
on_offered (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Question *question = user_data;
  g_autoptr (GTask) task = question->task;
  Choice *choice = g_task_get_task_data (task);
  g_autoptr (InfStandbyOffer) offer = NULL;

  if (inf_rpc_call_finish (result, &offer, NULL))
    question->candidate.offer = *offer;
  if (offer && (!choice->best || is_better (&question->candidate, choice->best)))
    {
      g_free (choice->best);
      choice->best = g_memdup2 (&question->candidate, sizeof question->candidate);
    }
  end_question (task);
}

static int
compare_jobs (gconstpointer a, gconstpointer b)
{
  return (int)((const InfStandbyCandidate *)b)->n_jobs
         - (int)((const InfStandbyCandidate *)a)->n_jobs;
}

/* Asks some of the @candidates (of #InfStandbyCandidate), which it reorders. They are picked at
 * random, so that a later call finds those that were left out. */
void
inf_standby_choose_async (InfJobContext *context, GArray *candidates, GCancellable *cancellable,
                          GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, cancellable, callback, user_data);
  InfStandbyCandidate *all = (gpointer)candidates->data;
  guint n_asked = MIN (candidates->len, MAX_ASKED);
  const Choice choice = { .n_pending = n_asked + 1 };

  g_task_set_task_data (task, g_memdup2 (&choice, sizeof choice), g_free);
  for (guint i = candidates->len; i > 1; i--)
    {
      guint other = g_random_int_range (0, (int)i);
      const InfStandbyCandidate last = all[i - 1];

      all[i - 1] = all[other];
      all[other] = last;
    }
  g_array_sort (candidates, compare_jobs);
  for (guint i = 0; i < n_asked; i++)
    {
      const Question question = { g_object_ref (task), all[i] };

      inf_rpc_call_async (context->links, &all[i].id, &inf_method_standby_offer, NULL, cancellable,
                          on_offered, g_memdup2 (&question, sizeof question));
    }
  end_question (task);
}

/* Returns: (transfer full) (nullable): the best of those that are willing */
InfStandbyCandidate *
inf_standby_choose_finish (GAsyncResult *result)
{
  return g_task_propagate_pointer (G_TASK (result), NULL);
}
