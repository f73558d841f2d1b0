#pragma once

#include "libinfinity/client/inf-item.h"
#include "libinfinity/client/inf-keyed-list.h"
#include "libinfinity/spec/inf-job-spec.h"
#include "libinfinity/views/inf-job-view.h"

#include <gio/gio.h>

#define INF_TYPE_JOB_ITEM (inf_job_item_get_type ())
G_DECLARE_FINAL_TYPE (InfJobItem, inf_job_item, INF, JOB_ITEM, InfItem)

/**
 * InfJobItem:
 *
 * A job as Jobs1 describes it, with the derived properties that its row in the list shows. The
 * properties that only its page shows are in #InfJobDetails.
 */
struct _InfJobItem
{
  InfItem parent_instance;

  InfJobView view;
  char *builtin_title;    /* NULL unless the program is a built-in task */
  gboolean is_incomplete; /* the job was removed, and its result is not complete */
  InfKeyedList *nodes;    /* private; NULL until first use */

  gboolean is_removed; /* only the job's result still exists */
  gboolean is_active;
  gboolean is_working;
  char *title;
  char *tag;       /* the job's name, unless that is its title already */
  double fraction; /* negative if the progress is unknown */
  char *status;
  char *cost;
  char *outcome_notices;
  char *icon;
  char **css_classes;
};

InfJobItem *inf_job_item_new (GVariant *job);
void inf_job_item_update (InfJobItem *self, GVariant *changes);

gboolean inf_job_item_matches (InfJobItem *self, const char *folded);
GListModel *inf_job_item_get_nodes (InfJobItem *self);

char *inf_job_item_format_state (InfJobItem *self);
char *inf_job_item_format_steps (InfJobItem *self);
char *inf_job_item_format_reason (InfJobItem *self);
