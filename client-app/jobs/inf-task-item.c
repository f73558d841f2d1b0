#include "client-app/jobs/inf-task-item.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfTaskItem, inf_task_item, G_TYPE_OBJECT)

const char *
inf_task_state_get_label (InfArrayTaskState state)
{
  static const char *const labels[] = {
    [INF_ARRAY_TASK_QUEUED] = N_ ("Waiting"),      [INF_ARRAY_TASK_RUNNING] = N_ ("Running"),
    [INF_ARRAY_TASK_DONE] = N_ ("Finished"),       [INF_ARRAY_TASK_FAILED] = N_ ("Failed"),
    [INF_ARRAY_TASK_CANCELLED] = N_ ("Cancelled"),
  };

  return _ (labels[state]);
}

/* Returns: (transfer full): why the loaded task did not succeed, or "" */
char *
inf_task_item_explain (InfTaskItem *self)
{
  const InfCause *cause = self->view->cause;

  if (cause && *cause->error_line)
    return g_strdup (cause->error_line);
  char *text = inf_cause_explain (cause, INF_CAUSE_STYLE_SENTENCE);
  return text ? text : g_strdup (self->view->reason);
}

static void
inf_task_item_finalize (GObject *object)
{
  g_clear_pointer (&INF_TASK_ITEM (object)->view, inf_record_unref);
  G_OBJECT_CLASS (inf_task_item_parent_class)->finalize (object);
}

static void
inf_task_item_class_init (InfTaskItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_task_item_finalize;
  g_signal_new ("loaded", INF_TYPE_TASK_ITEM, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_task_item_init (InfTaskItem *self)
{
}
