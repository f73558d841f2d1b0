#pragma once

#include "libinfinity/views/inf-array-view.h"

#include <glib-object.h>

#define INF_TYPE_TASK_ITEM (inf_task_item_get_type ())
G_DECLARE_FINAL_TYPE (InfTaskItem, inf_task_item, INF, TASK_ITEM, GObject)

/* A row of an #InfTaskList, which alone writes it. Emits "loaded" whenever it gets a view. */
struct _InfTaskItem
{
  GObject parent_instance;

  guint position;
  guint generation;       /* the list's, when the row was last requested; 0 before that */
  InfArrayTaskView *view; /* NULL until it is loaded */
};

const char *inf_task_state_get_label (InfArrayTaskState state);
char *inf_task_item_explain (InfTaskItem *self);
