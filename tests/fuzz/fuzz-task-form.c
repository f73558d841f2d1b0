#include "grid/submit/job/inf-task-form.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted .task file can be described. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (InfTask) task = inf_task_form_parse ("task", (const char *)data, size, "de", NULL);

  g_assert_true (!task || inf_record_validate (&inf_task_type, task, NULL));
  return 0;
}
