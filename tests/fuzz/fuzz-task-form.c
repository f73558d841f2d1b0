#include "grid/submit/job/inf-builtin-form.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted .task file can be described. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (InfBuiltin) task
      = inf_builtin_form_parse ("task", (const char *)data, size, "de", NULL);

  g_assert_true (!task || inf_record_validate (&inf_builtin_type, task, NULL));
  return 0;
}
