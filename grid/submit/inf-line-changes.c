#include "grid/submit/inf-line-changes.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "grid/submit/task/inf-task-table.h"

#include <string.h>

/* Gives the retry of an array the lines that its file for --each-line has now. */

/* Returns: (transfer container): the NUL-terminated strings in @values */
static GPtrArray *
split_values (GBytes *values)
{
  GPtrArray *list = g_ptr_array_new ();
  gsize size_bytes;
  const char *start = g_bytes_get_data (values, &size_bytes);

  for (const char *at = start; at < start + size_bytes; at += strlen (at) + 1)
    g_ptr_array_add (list, (gpointer)at);
  return list;
}

static guint
count_values (GBytes *values)
{
  gsize size_bytes;
  const char *data = g_bytes_get_data (values, &size_bytes);
  guint n_values = 0;

  for (gsize i = 0; i < size_bytes; i++)
    n_values += data[i] == '\0';
  return n_values;
}

/* A task keeps its number and its result, so only the lines of unfinished tasks can change. */
static gboolean
check_lines (const InfTaskTable *table, const GPtrArray *lines, const char *name, GError **error)
{
  guint n_before = count_values (table->value_bytes);

  if (lines->len != n_before)
    return inf_error_set (error, INF_ERROR_INVALID,
                          "'%s' has %u %s instead of %u, but a retry adds or removes no task; "
                          "undo that, or submit the lines as a new job" INF_HINT
                          "repeat the job's command, and select lines with --array",
                          name, lines->len, lines->len == 1 ? "line" : "lines", n_before);
  for (guint position = 0; position < table->n_tasks; position++)
    {
      guint index = inf_task_table_get_index (table, position);
      gboolean is_done = table->rows[position].state == INF_ARRAY_TASK_DONE;

      /* A stored line may still have the spaces at its end. */
      g_autofree char *old = g_strchomp (g_strdup (table->values[position]));
      g_autofree char *new = g_strchomp (g_strdup (lines->pdata[index - 1]));
      if (is_done && !g_str_equal (old, new))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "the line of task %u has changed in '%s', but that task has "
                              "succeeded; undo that, or submit the line as a new job" INF_HINT
                              "repeat the job's command with --array %u",
                              index, name, index);
    }
  return TRUE;
}

/**
 * inf_line_changes_apply:
 * @array: a finished job with `each-line`
 * @lines: the `task_values` of its new snapshot
 * @findings: of the retry; lists the file if it is the only one that has changed
 * @error: %INF_ERROR_INVALID if a change cannot apply, or an error from the job store
 */
gboolean
inf_line_changes_apply (InfJobStore *store, InfJob *array, GBytes *lines, InfJobFindings *findings,
                        GError **error)
{
  g_autoptr (InfTaskTable) table = inf_task_table_load (store, array, error);

  if (!table)
    return FALSE;
  if (g_bytes_equal (table->value_bytes, lines))
    return TRUE;

  g_autoptr (GPtrArray) list = split_values (lines);
  g_autofree char *name = g_filename_display_basename (inf_job_spec_get_list_file (array->spec));
  if (!check_lines (table, list, name, error))
    {
      g_prefix_error (error, "cannot retry job %s: ", array->name);
      return FALSE;
    }
  /* The file need not be one of the job's inputs. */
  if (findings->n_changed == 0)
    {
      inf_set_strv (&findings->changed, g_strdupv ((char *[]){ name, NULL }));
      findings->n_changed = 1;
    }
  return inf_job_store_replace_task_values (store, array, lines, error);
}
