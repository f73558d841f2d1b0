#include "client-app/submit/inf-plan-watch.h"

#include <glib/gi18n.h>

#define INTERVAL_MS 300

struct _InfPlanWatch
{
  InfClientModel *model;
  InfPlanBar *bar;
  InfPlanWatchChanged changed;
  gpointer user_data;

  GVariant *spec;
  gboolean waits;
  GCancellable *planning;
  guint plan_id;
  gint64 planned_us; /* when a plan was last asked for; 0 for never */
  char *remedy_field;
  char *remedy_value;
  gboolean can_run;
};

/**
 * inf_plan_watch_new:
 * @model: borrowed, as @bar is
 * @changed: called when inf_plan_watch_can_run() may have changed
 */
InfPlanWatch *
inf_plan_watch_new (InfClientModel *model, InfPlanBar *bar, InfPlanWatchChanged changed,
                    gpointer user_data)
{
  InfPlanWatch *self = g_new (InfPlanWatch, 1);

  *self = (InfPlanWatch){ .model = model, .bar = bar, .changed = changed, .user_data = user_data };
  return self;
}

void
inf_plan_watch_free (InfPlanWatch *self)
{
  inf_plan_watch_stop (self);
  g_clear_pointer (&self->spec, g_variant_unref);
  g_free (self->remedy_field);
  g_free (self->remedy_value);
  g_free (self);
}

gboolean
inf_plan_watch_can_run (InfPlanWatch *self)
{
  return self->can_run;
}

/**
 * inf_plan_watch_get_spec:
 *
 * Returns: (transfer none) (nullable): the job; %NULL while the form has a problem
 */
GVariant *
inf_plan_watch_get_spec (InfPlanWatch *self)
{
  return self->spec;
}

/**
 * inf_plan_watch_get_remedy:
 * @ret_value: (out) (transfer none): what to set the field to
 *
 * Returns: (nullable): the field that the button below the plan changes; "" if it connects
 */
const char *
inf_plan_watch_get_remedy (InfPlanWatch *self, const char **ret_value)
{
  *ret_value = self->remedy_value;
  return self->remedy_field;
}

static void
set_can_run (InfPlanWatch *self, gboolean can_run)
{
  self->can_run = can_run;
  self->changed (self->user_data);
}

static void
set_remedy (InfPlanWatch *self, const char *field, const char *value)
{
  g_free (self->remedy_field);
  g_free (self->remedy_value);
  self->remedy_field = g_strdup (field);
  self->remedy_value = g_strdup (value);
}

static void
show_trouble (InfPlanWatch *self, const char *title, const char *more)
{
  set_remedy (self, NULL, NULL);
  inf_plan_bar_set_busy (self->bar, FALSE);
  inf_plan_bar_show_trouble (self->bar, title, more, "");
  set_can_run (self, FALSE);
}

static void
show_plan (InfPlanWatch *self, GVariant *plan)
{
  InfDBusCredits1 *credits = inf_service_get_credits (inf_client_model_get_service (self->model));
  g_auto (InfPlanWords) words = { .title = NULL };

  inf_plan_words_describe (&words, plan, credits ? inf_dbus_credits1_get_balance (credits) : 0,
                           self->waits);
  set_remedy (self, words.remedy_field, words.remedy_value);
  inf_plan_bar_show_words (self->bar, &words);
  inf_plan_bar_set_busy (self->bar, FALSE);
  set_can_run (self, words.can_run);
}

static void
on_planned (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfPlanWatch *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) plan = NULL;

  inf_dbus_jobs1_call_plan_finish (INF_DBUS_JOBS1 (source), &plan, result, &error);
  /* the form has changed meanwhile, or the watch is gone */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_object (&self->planning);
  if (error)
    {
      g_dbus_error_strip_remote_error (error);
      show_trouble (self, _ ("Could not plan the job"), error->message);
      return;
    }
  show_plan (self, plan);
}

/**
 * inf_plan_watch_stop:
 *
 * Drops the request that is due or under way.
 */
void
inf_plan_watch_stop (InfPlanWatch *self)
{
  g_clear_handle_id (&self->plan_id, g_source_remove);
  if (self->planning)
    g_cancellable_cancel (self->planning);
  g_clear_object (&self->planning);
}

static gboolean
ask_for_plan (gpointer user_data)
{
  InfPlanWatch *self = user_data;
  InfDBusJobs1 *jobs = inf_service_get_jobs (inf_client_model_get_service (self->model));

  self->plan_id = 0;
  if (!jobs || !self->spec)
    return G_SOURCE_REMOVE;
  inf_plan_watch_stop (self);
  self->planned_us = g_get_monotonic_time ();
  self->planning = g_cancellable_new ();
  inf_dbus_jobs1_call_plan (jobs, self->spec, self->planning, on_planned, self);
  return G_SOURCE_REMOVE;
}

static void
ask_to_connect (InfPlanWatch *self)
{
  inf_plan_bar_set_busy (self->bar, FALSE);
  inf_plan_bar_show_trouble (self->bar, _ ("This node is not connected to the grid"),
                             _ ("Connect to run jobs."), _ ("Connect"));
  set_remedy (self, "", "");
  set_can_run (self, FALSE);
}

/**
 * inf_plan_watch_refresh:
 *
 * Asks for a new plan. The old one stays on show until the answer.
 */
void
inf_plan_watch_refresh (InfPlanWatch *self)
{
  gint64 wait_ms = INTERVAL_MS - (g_get_monotonic_time () - self->planned_us) / 1000;

  if (!self->spec)
    return;
  if (!inf_client_model_can_submit (self->model))
    {
      inf_plan_watch_stop (self);
      ask_to_connect (self);
    }
  else if (wait_ms <= 0)
    ask_for_plan (self);
  else if (!self->plan_id)
    self->plan_id = g_timeout_add ((guint)wait_ms, ask_for_plan, self);
}

/**
 * inf_plan_watch_set_spec:
 * @spec: the job that inf_plan_watch_refresh() plans from now on
 * @waits: whether it waits for hosts that are not there
 */
void
inf_plan_watch_set_spec (InfPlanWatch *self, GVariant *spec, gboolean waits)
{
  inf_plan_watch_stop (self);
  g_clear_pointer (&self->spec, g_variant_unref);
  self->spec = g_variant_ref (spec);
  self->waits = waits;
  set_can_run (self, FALSE);
  inf_plan_bar_set_busy (self->bar, TRUE);
}

/**
 * inf_plan_watch_set_problem:
 *
 * Forgets the job, and shows why there is nothing to plan.
 */
void
inf_plan_watch_set_problem (InfPlanWatch *self, const char *title, const char *reason)
{
  inf_plan_watch_stop (self);
  g_clear_pointer (&self->spec, g_variant_unref);
  show_trouble (self, title, reason);
}
