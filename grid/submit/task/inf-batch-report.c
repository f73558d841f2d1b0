#include "grid/submit/task/inf-batch-report.h"

#include "common/inf-sanitize.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"

#include <stdio.h>
#include <string.h>

#define MAX_WRITES 1000000

G_DEFINE_AUTOPTR_CLEANUP_FUNC (FILE, fclose)

typedef struct
{
  char kind[8]; /* empty if the record is malformed */
  guint64 numbers[2];
  gboolean is_padding;
  gboolean has_data;
  char data[INF_BATCH_MAX_OUTPUT_BYTES + 1]; /* numbers[0] bytes, and their newline */
} Record;

static gboolean
is_kind (const Record *record, const char *kind)
{
  return g_str_equal (record->kind, kind);
}

/* Returns: (nullable): the log at @path (nullable), ready to read from @offset */
static FILE *
open_at (const char *path, guint32 offset)
{
  if (!path)
    return NULL;
  g_autoptr (FILE) file = fopen (path, "re");
  if (!file || fseek (file, offset, SEEK_SET) != 0)
    return NULL;
  return g_steal_pointer (&file);
}

/* Returns whether a whole record has arrived, and then moves @offset past it. */
static gboolean
read_record (FILE *file, guint32 *offset, Record *record)
{
  char line[80];

  if (!fgets (line, sizeof line, file) || feof (file))
    return FALSE;
  gsize size_bytes = strlen (line);
  *record->kind = '\0';
  record->numbers[0] = G_MAXUINT64;
  record->numbers[1] = G_MAXUINT64;
  record->is_padding = g_str_equal (line, "\n") || g_str_has_suffix (line, INF_BATCH_PADDING);
  if (g_str_has_suffix (line, "\n") && !record->is_padding)
    sscanf (line, INF_BATCH_PREFIX "%7s %18" G_GUINT64_FORMAT " %18" G_GUINT64_FORMAT, record->kind,
            &record->numbers[0], &record->numbers[1]);

  gboolean needs_data = is_kind (record, "out") || is_kind (record, "err")
                        || is_kind (record, "killed") || is_kind (record, "wrote");
  record->has_data = needs_data && record->numbers[0] <= INF_BATCH_MAX_OUTPUT_BYTES;
  if (record->has_data)
    {
      gsize data_bytes = record->numbers[0] + strlen ("\n");

      if (fread (record->data, data_bytes, 1, file) != 1)
        return FALSE;
      size_bytes += data_bytes;
    }
  *offset += size_bytes;
  return TRUE;
}

/* Counts the running task and all but the first @n_kept ended ones as discarded. */
void
inf_batch_report_discard (InfBatchReport *self, guint n_kept)
{
  if (self->running.state == INF_ARRAY_TASK_RUNNING)
    g_array_append_val (self->ended, self->running);
  self->running.state = INF_ARRAY_TASK_QUEUED;
  for (guint i = n_kept; i < self->ended->len; i++)
    {
      const InfTaskRow *row = &g_array_index (self->ended, InfTaskRow, i);

      if (row->state == INF_ARRAY_TASK_FAILED)
        {
          g_assert (self->n_failed > 0);
          self->n_failed--;
        }
      self->n_discarded++;
      self->discarded_us = MIN (self->discarded_us + row->run_us, (gint64)INF_JOB_SPEC_MAX_TIME_US);
    }
  g_array_set_size (self->ended, MIN (n_kept, self->ended->len));
  while (self->writes->len > 0)
    {
      const InfTaskWrite *last = self->writes->pdata[self->writes->len - 1];

      if (last->index < self->ended->len)
        break;
      g_ptr_array_remove_index (self->writes, self->writes->len - 1);
    }
}

/* Returns the record's TIME, or 0 if it has none. */
static guint64
get_time_us (const Record *record)
{
  return record->numbers[1] == G_MAXUINT64 ? 0 : record->numbers[1];
}

/* Applies a record while no task is running. Returns whether it is valid there. */
static gboolean
take_between_tasks (InfBatchReport *self, const InfJobBatch *batch, const Record *record)
{
  gsize size_bytes;
  const char *positions = g_bytes_get_data (batch->positions, &size_bytes);
  guint64 place = record->numbers[0];

  if (is_kind (record, "save"))
    {
      self->n_saved = self->ended->len;
      self->saved_place = self->next_place;
      return TRUE;
    }
  if (is_kind (record, "done"))
    {
      self->is_done = TRUE;
      return TRUE;
    }
  if (!is_kind (record, "start"))
    return FALSE;
  if (place < self->next_place || place >= size_bytes / sizeof (guint32))
    return FALSE;
  self->next_place = (guint)place + 1;
  g_clear_pointer (&self->output, inf_task_lines_free);
  self->output = inf_task_lines_new ();
  self->start_us = get_time_us (record);
  self->running = (InfTaskRow){ .log_start_bytes = self->offset,
                                .exit_status = -1,
                                .state = INF_ARRAY_TASK_RUNNING };
  memcpy (&self->running.position, positions + place * sizeof (guint32), sizeof (guint32));
  return TRUE;
}

/* Adds a `wrote` record. A file whose name is not UTF-8 is no output, so its record is ignored. */
static void
add_write (InfBatchReport *self, const Record *record)
{
  g_autofree char *text = g_strndup (record->data, record->numbers[0]);
  const char *path = strchr (text, '/');

  if (!path || strlen (path) >= PATH_MAX || !g_utf8_validate (path, -1, NULL))
    return;
  if (self->writes->len >= MAX_WRITES)
    return;

  InfTaskWrite *write = g_malloc (sizeof *write + strlen (path) + 1);
  write->index = self->ended->len;
  write->has_failed = *text != 'S';
  write->has_finished = *text != 'F';
  strcpy (write->path, path);
  g_ptr_array_add (self->writes, write);
}

/* Moves the running task to the ended ones. It has failed if it was stopped.
 * @line: (nullable): see #InfTaskRow */
static void
end_task (InfBatchReport *self, InfTaskStop stop, const char *line)
{
  InfTaskRow *row = &self->running;

  g_assert (row->state == INF_ARRAY_TASK_RUNNING);
  row->stop = stop;
  if (stop == INF_TASK_STOP_NONE && row->exit_status == 0)
    row->state = INF_ARRAY_TASK_DONE;
  else
    {
      row->state = INF_ARRAY_TASK_FAILED;
      self->n_failed++;
    }
  inf_task_row_set_line (row, self->lines, line);
  g_array_append_val (self->ended, *row);
}

static void
take_data (InfBatchReport *self, const Record *record)
{
  InfEpilogue *epilogue = inf_task_lines_get_epilogue (self->output);
  gsize size_bytes = record->numbers[0];
  gsize kind_bytes = strlen ("L ");

  if (is_kind (record, "killed"))
    {
      g_autofree char *reason
          = inf_sanitize_line (record->data, (gssize)size_bytes, INF_TASK_LINE_MAX_BYTES);

      end_task (self, INF_TASK_STOP_RESOURCE_LIMIT, reason);
    }
  else if (is_kind (record, "wrote") && size_bytes > kind_bytes && *record->data == 'L')
    inf_epilogue_set_last_file (epilogue, record->data + kind_bytes, size_bytes - kind_bytes,
                                get_time_us (record));
  else if (is_kind (record, "wrote"))
    add_write (self, record);
  else
    {
      inf_epilogue_set_time (epilogue, get_time_us (record));
      inf_task_lines_add (self->output, record->data, size_bytes, is_kind (record, "err"));
      self->running.log_end_bytes = self->offset;
    }
}

/* Applies a record while a task is running. Returns whether it is valid there. */
static gboolean
take_in_task (InfBatchReport *self, const InfJobBatch *batch, const Record *record)
{
  InfTaskRow *row = &self->running;
  gboolean is_timeout = is_kind (record, "timeout");

  if (record->has_data)
    {
      take_data (self, record);
      return TRUE;
    }
  if (is_kind (record, "oom"))
    {
      g_autofree char *limit_mib = g_strdup_printf ("%" G_GUINT64_FORMAT, record->numbers[0]);

      end_task (self, INF_TASK_STOP_MEMORY_LIMIT, limit_mib);
      return TRUE;
    }
  if (is_kind (record, "undone"))
    {
      row->run_us = (gint64)MIN (record->numbers[0], batch->task_limit_us);
      self->interrupted_us = MAX (self->interrupted_us, row->run_us);
      inf_batch_report_discard (self, self->ended->len);
      return TRUE;
    }
  if (!is_timeout && !is_kind (record, "end"))
    return FALSE;
  if (record->numbers[0] > G_MAXUINT8)
    return FALSE;
  row->exit_status = (gint16)record->numbers[0];
  row->run_us = (gint64)MIN (record->numbers[1], batch->task_limit_us);
  if (self->start_us > 0)
    inf_epilogue_set_time (inf_task_lines_get_epilogue (self->output),
                           self->start_us + row->run_us);
  g_autofree char *line = inf_task_lines_finish (self->output, (guint)row->exit_status);
  end_task (self, is_timeout ? INF_TASK_STOP_TIME_LIMIT : INF_TASK_STOP_NONE, line);
  return TRUE;
}

/* Returns whether the record is valid. */
static gboolean
take_record (InfBatchReport *self, const InfJobBatch *batch, const Record *record)
{
  if (record->is_padding)
    return TRUE;
  if (is_kind (record, "reset"))
    {
      inf_batch_report_discard (self, self->n_saved);
      self->next_place = self->saved_place;
      return TRUE;
    }
  if (self->running.state == INF_ARRAY_TASK_RUNNING)
    return take_in_task (self, batch, record);
  return take_between_tasks (self, batch, record);
}

/**
 * inf_batch_report_update:
 * @report: all zero before the first call
 * @log_path: (nullable): the batch's log
 *
 * Reads the records that have arrived since the last call.
 */
void
inf_batch_report_update (InfBatchReport *report, const InfJobBatch *batch, const char *log_path)
{
  g_autoptr (FILE) file = open_at (log_path, report->offset);
  Record record;

  if (!report->ended)
    {
      report->ended = g_array_new (FALSE, FALSE, sizeof (InfTaskRow));
      report->writes = g_ptr_array_new_with_free_func (g_free);
      report->lines = g_string_chunk_new (1024);
    }
  while (file && !report->is_done && !report->is_invalid)
    {
      if (!read_record (file, &report->offset, &record))
        break;
      if (!take_record (report, batch, &record))
        report->is_invalid = TRUE;
    }
  g_assert (report->n_failed <= report->ended->len);
}

void
inf_batch_report_clear (InfBatchReport *report)
{
  g_clear_pointer (&report->ended, g_array_unref);
  g_clear_pointer (&report->writes, g_ptr_array_unref);
  g_clear_pointer (&report->output, inf_task_lines_free);
  g_clear_pointer (&report->lines, g_string_chunk_free);
}

/**
 * inf_batch_report_read_output:
 * @offset: (inout): the start of one of a task's output records
 * @end: the end of the last one
 *
 * Passes each piece of the task's output to @func, until that returns %FALSE.
 *
 * Returns: %FALSE if the log is damaged or missing
 */
gboolean
inf_batch_report_read_output (const char *log_path, guint32 *offset, guint32 end,
                              InfTaskOutputFunc func, gpointer user_data)
{
  g_autoptr (FILE) file = open_at (log_path, *offset);
  Record record;

  while (*offset < end)
    {
      if (!file || !read_record (file, offset, &record) || !record.has_data)
        return FALSE;
      g_autoptr (GBytes) data = g_bytes_new (record.data, record.numbers[0]);
      if (!func (data, is_kind (&record, "err"), user_data))
        break;
    }
  return TRUE;
}

/* Returns whether a task of @run has failed, and repeating the batch would lose little: it is in
 * its first minute, or no task has succeeded. */
gboolean
inf_batch_report_has_failed_early (const InfBatchReport *report, const InfRun *run)
{
  gint64 age_us = g_get_real_time () - run->state_times[INF_JOB_LAUNCHING].began_unix_us;

  if (report->n_failed == 0)
    return FALSE;
  return report->n_failed == report->ended->len || age_us <= INF_JOB_MAX_SOFTWARE_RUN_US;
}
