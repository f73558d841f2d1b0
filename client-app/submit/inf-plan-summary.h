#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-plan-view.h"

#define INF_TYPE_PLAN_SUMMARY (inf_plan_summary_get_type ())
G_DECLARE_FINAL_TYPE (InfPlanSummary, inf_plan_summary, INF, PLAN_SUMMARY, InfItem)

typedef struct
{
  const char *title;
  const char *detail;
  const char *unusable; /* a line for each node that the job cannot use */
  const char *warning;
  const char *button;        /* the label of a button that helps, or empty */
  GVariant *button_settings; /* the fields of the job spec that it sets, as an `a{sv}` */
  gboolean invites;          /* whether that button invites nodes */
  gboolean can_run;
  gboolean queues;            /* whether the job would wait for nodes */
  guint n_nodes;              /* how many the job asks for or gets */
  gboolean is_outdated;       /* the job was edited, and is being planned again */
  const char *available;      /* what the grid has free */
  gboolean lists_tasks_later; /* as in #InfPlanView */
  guint64 max_cost_ucredits;  /* the worst case, which binds the job */
  const char *matches;        /* an array's first command and number of files, or empty */
} InfPlanText;

/**
 * InfPlanSummary:
 *
 * The text of the bar below the form: where the job would run and what it costs, or why it cannot
 * run.
 */
struct _InfPlanSummary
{
  InfItem parent_instance;

  InfPlanText text;  /* change it with inf_item_set_record() */
  gboolean is_alone; /* whether the grid has no other node; applies to the next plan */
  gboolean has_gpus; /* whether any peer shares cards, even if it is offline */
};

void inf_plan_summary_set_plan (InfPlanSummary *self, const InfPlanView *plan,
                                const InfJobSpec *spec);
void inf_plan_summary_set_message (InfPlanSummary *self, const char *title, const char *detail,
                                   const char *button);
