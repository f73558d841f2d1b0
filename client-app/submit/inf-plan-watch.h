#pragma once

#include "client-app/inf-client-model.h"
#include "client-app/submit/inf-plan-bar.h"

/**
 * InfPlanWatch:
 *
 * Keeps a job's plan current in an #InfPlanBar. It asks infinityd at once, but no more often than a
 * person can read, and drops answers about a job that has changed since.
 */
typedef struct _InfPlanWatch InfPlanWatch;

typedef void (*InfPlanWatchChanged) (gpointer user_data);

InfPlanWatch *inf_plan_watch_new (InfClientModel *model, InfPlanBar *bar,
                                  InfPlanWatchChanged changed, gpointer user_data);
void inf_plan_watch_free (InfPlanWatch *self);
gboolean inf_plan_watch_can_run (InfPlanWatch *self);
GVariant *inf_plan_watch_get_spec (InfPlanWatch *self);
const char *inf_plan_watch_get_remedy (InfPlanWatch *self, const char **ret_value);
void inf_plan_watch_stop (InfPlanWatch *self);
void inf_plan_watch_refresh (InfPlanWatch *self);
void inf_plan_watch_set_spec (InfPlanWatch *self, GVariant *spec, gboolean waits);
void inf_plan_watch_set_problem (InfPlanWatch *self, const char *title, const char *reason);
