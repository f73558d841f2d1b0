#include "grid/submit/array/inf-batch-report.h"

#include "common/inf-sanitize.h"
#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "results/inf-result-manifest.h"

#include <stdio.h>
#include <string.h>

#define MAX_PARTS 1000000

G_DEFINE_AUTOPTR_CLEANUP_FUNC (FILE, fclose)

typedef struct
{
  char kind[8]; /* empty if the record is malformed */
  guint64 numbers[2];
  gboolean is_padding;
  gboolean is_output;
  char output[INF_BATCH_MAX_OUTPUT_BYTES + 1];
} Record;

static FILE *
open_at (const char *path, guint32 offset)
{
  g_autoptr (FILE) file = path ? fopen (path, "re") : NULL;

  return file && fseek (file, offset, SEEK_SET) == 0 ? g_steal_pointer (&file) : NULL;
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
  record->numbers[0] = record->numbers[1] = G_MAXUINT64;
  record->is_padding = g_str_equal (line, "\n") || g_str_has_suffix (line, INF_BATCH_PADDING);
  if (g_str_has_suffix (line, "\n") && !record->is_padding)
    sscanf (line, INF_BATCH_PREFIX "%7s %18" G_GUINT64_FORMAT " %18" G_GUINT64_FORMAT, record->kind,
            &record->numbers[0], &record->numbers[1]);
  record->is_output
      = (g_str_equal (record->kind, "out") || g_str_equal (record->kind, "err")
         || g_str_equal (record->kind, "killed") || g_str_equal (record->kind, "wrote"))
        && record->numbers[0] <= INF_BATCH_MAX_OUTPUT_BYTES;
  if (record->is_output && fread (record->output, record->numbers[0] + 1, 1, file) != 1)
    return FALSE;
  *offset += size_bytes + (record->is_output ? record->numbers[0] + 1 : 0);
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

      self->n_failed -= row->state == INF_ARRAY_TASK_FAILED;
      self->n_discarded++;
      self->discarded_us = MIN (self->discarded_us + row->run_us, (gint64)INF_JOB_SPEC_MAX_TIME_US);
    }
  g_array_set_size (self->ended, MIN (n_kept, self->ended->len));
  while (self->parts->len > 0
         && ((InfOutputPart *)self->parts->pdata[self->parts->len - 1])->index >= self->ended->len)
    g_ptr_array_remove_index (self->parts, self->parts->len - 1);
}

static gboolean
take_between_tasks (InfBatchReport *self, const InfJobBatch *batch, const Record *record)
{
  gsize size_bytes;
  const char *positions = g_bytes_get_data (batch->positions, &size_bytes);
  guint64 place = record->numbers[0];

  if (g_str_equal (record->kind, "save"))
    {
      self->n_saved = self->ended->len;
      self->saved_place = self->next_place;
      return TRUE;
    }
  self->is_done = g_str_equal (record->kind, "done");
  if (!g_str_equal (record->kind, "start") || place < self->next_place
      || place >= size_bytes / sizeof (guint32))
    return self->is_done;
  self->next_place = (guint)place + 1;
  self->running = (InfTaskRow){ .log_start_bytes = self->offset,
                                .exit_status = -1,
                                .state = INF_ARRAY_TASK_RUNNING };
  memcpy (&self->running.position, positions + place * sizeof (guint32), sizeof (guint32));
  return TRUE;
}

/* A file whose name is not UTF-8 is no output, so its record is ignored. */
static void
add_part (InfBatchReport *self, const Record *record)
{
  g_autofree char *text = g_strndup (record->output, record->numbers[0]);
  InfOutputPart part = { strchr (text, '/'), self->ended->len, .is_partial = *text == '1' };

  if (part.path && strlen (text) < PATH_MAX && g_utf8_validate (text, -1, NULL)
      && self->parts->len < MAX_PARTS
      && sscanf (text, "%*c %18" G_GUINT64_FORMAT " %18" G_GUINT64_FORMAT, &part.start, &part.end)
             == 2)
    inf_record_list_add (self->parts, &inf_output_part_type, &part);
}

static gboolean
take_in_task (InfBatchReport *self, const InfJobBatch *batch, const Record *record)
{
  InfTaskRow *row = &self->running;
  gboolean is_timeout = g_str_equal (record->kind, "timeout");

  if (record->is_output && g_str_equal (record->kind, "killed"))
    {
      g_hash_table_insert (self->reasons, GUINT_TO_POINTER (row->position),
                           inf_sanitize_line (record->output, (gssize)record->numbers[0],
                                              INF_BATCH_MAX_REASON_BYTES));
      row->stop = INF_TASK_STOP_RESOURCE_LIMIT;
      row->state = INF_ARRAY_TASK_FAILED;
      self->n_failed++;
      g_array_append_val (self->ended, *row);
    }
  else if (record->is_output && g_str_equal (record->kind, "wrote"))
    add_part (self, record);
  else if (record->is_output)
    row->log_end_bytes = self->offset;
  else if (g_str_equal (record->kind, "undone"))
    {
      row->run_us = (gint64)MIN (record->numbers[0], batch->task_limit_us);
      self->undone_us = MAX (self->undone_us, row->run_us);
      inf_batch_report_discard (self, self->ended->len);
    }
  else if ((is_timeout || g_str_equal (record->kind, "end")) && record->numbers[0] <= G_MAXUINT8)
    {
      row->exit_status = (gint16)record->numbers[0];
      row->run_us = (gint64)MIN (record->numbers[1], batch->task_limit_us);
      row->stop = is_timeout ? INF_TASK_STOP_TIME_LIMIT : INF_TASK_STOP_NONE;
      row->state
          = is_timeout || row->exit_status != 0 ? INF_ARRAY_TASK_FAILED : INF_ARRAY_TASK_DONE;
      self->n_failed += row->state == INF_ARRAY_TASK_FAILED;
      g_array_append_val (self->ended, *row);
    }
  else
    return FALSE;
  return TRUE;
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
      report->parts = inf_record_list_new ();
      report->reasons = g_hash_table_new_full (NULL, NULL, NULL, g_free);
    }
  while (file && !report->is_done && !report->is_invalid
         && read_record (file, &report->offset, &record))
    if (g_str_equal (record.kind, "reset"))
      {
        inf_batch_report_discard (report, report->n_saved);
        report->next_place = report->saved_place;
      }
    else if (!record.is_padding)
      report->is_invalid = report->running.state == INF_ARRAY_TASK_RUNNING
                               ? !take_in_task (report, batch, &record)
                               : !take_between_tasks (report, batch, &record);
}

void
inf_batch_report_clear (InfBatchReport *report)
{
  g_clear_pointer (&report->ended, g_array_unref);
  g_clear_pointer (&report->parts, g_ptr_array_unref);
  g_clear_pointer (&report->reasons, g_hash_table_unref);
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
      if (!file || !read_record (file, offset, &record) || !record.is_output)
        return FALSE;
      g_autoptr (GBytes) data = g_bytes_new (record.output, record.numbers[0]);
      if (!func (data, g_str_equal (record.kind, "err"), user_data))
        break;
    }
  return TRUE;
}
