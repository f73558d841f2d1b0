#include "grid/submit/task/inf-task-csv.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

/* The first line is a task's value, and the rest its answer. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autofree char *value = g_strndup ((const char *)data, size_bytes) ?: g_strdup ("");
  g_autoptr (InfTaskCsv) csv = inf_task_csv_new (TRUE);
  char *answer = value;

  strsep (&answer, "\n");
  inf_task_csv_add (csv, &(InfArrayTaskView){ 1, value, INF_ARRAY_TASK_DONE, .answer = answer });
  g_autoptr (GBytes) bytes = inf_task_csv_finish (csv);
  g_autofree char *text = g_strndup (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  g_assert (g_utf8_validate (text, -1, NULL));
  g_assert (g_strv_length (lines) == 3);
  g_assert (!strstr (text, ";=") && !strstr (text, ";@"));
  return 0;
}
