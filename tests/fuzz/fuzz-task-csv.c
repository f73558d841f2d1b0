#include "grid/submit/task/inf-job-table.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

/* The first line is a task's value, and the rest its answer. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  g_autofree char *value = g_strndup ((const char *)data, size_bytes) ?: g_strdup ("");
  g_autoptr (InfJobTable) table = inf_job_table_new (INF_JOB_TABLE_TASKS);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/sim");
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  char *answer = value;

  strsep (&answer, "\n");
  spec->each_line = g_strdup ("/lines");
  inf_job_table_begin_job (table, &(InfJobTableJob){ "sim-1", 0, spec, findings });
  inf_job_table_add_task (table,
                          &(InfArrayTaskView){ 1, value, INF_ARRAY_TASK_DONE, .answer = answer });
  g_autoptr (GBytes) bytes
      = inf_sheet_write (inf_job_table_finish (table), INF_SHEET_CSV, G_MAXUINT);
  g_autofree char *text = g_strndup (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
  g_auto (GStrv) lines = g_strsplit (text, "\n", -1);

  g_assert (g_utf8_validate (text, -1, NULL));
  g_assert (g_strv_length (lines) == 3);
  g_assert (!strstr (text, ";=") && !strstr (text, ";@"));
  return 0;
}
