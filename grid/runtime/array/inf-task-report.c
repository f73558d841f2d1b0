#include "grid/runtime/array/inf-task-report.h"

#include "grid/runtime/slurm/inf-script-runner.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-error.h"
#include "grid/runtime/step/inf-step-file.h"

#include <assert.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Writes the records of inf-batch-protocol.h, and the plain output for the host's owner. */

/* Together, these stay below the 256 MiB at which the host's spool is truncated. */
#define FULL_BYTES (96 << 20)
#define MAX_TASK_BYTES (128 << 20)
#define MAX_LINE_BYTES 80
#define CUT_MESSAGE                                                                                \
  "infinity: this task's output is too long (the limit is 128 MiB), so the rest is lost; "         \
  "write it to a file\n"

typedef struct
{
  size_t size_bytes;
  char data[INF_BATCH_MAX_OUTPUT_BYTES + 2 * MAX_LINE_BYTES];
} Buffer;

static struct
{
  InfBatchState *state;
  bool is_from_launcher;
  bool is_cut;             /* whether the current task has reached MAX_TASK_BYTES */
  int log_fd;              /* the owner's log, or -1 */
  size_t task_start_bytes; /* the size of the report when the current task began */
  Buffer records;          /* not yet written to standard output */
  Buffer log;              /* not yet written to @log_fd */
  Buffer output_line;      /* the incomplete last line of the task's output */
  Buffer error_line;       /* the incomplete last line of its standard error */
} report;

static Buffer *
get_lines (bool is_error)
{
  return is_error ? &report.error_line : &report.output_line;
}

void
inf_task_report_flush (void)
{
  /* A full log drops output, because it must not stall the tasks. */
  if (report.log.size_bytes > 0)
    {
      __attribute__ ((unused)) ssize_t n
          = write (report.log_fd, report.log.data, report.log.size_bytes);

      report.log.size_bytes = 0;
    }

  /* If this process is killed meanwhile, the flag tells the next one to complete the record. */
  report.state->is_reporting = true;
  if (!inf_step_write_all (STDOUT_FILENO, report.records.data, report.records.size_bytes))
    {
      inf_step_fail ("cannot report on the tasks");
      _exit (INF_STEP_EXIT_FAILED);
    }
  report.state->is_reporting = false;
  report.records.size_bytes = 0;
}

static void
append (Buffer *buffer, const char *data, size_t size_bytes)
{
  if (buffer->size_bytes + size_bytes > sizeof buffer->data)
    inf_task_report_flush ();
  assert (buffer->size_bytes + size_bytes <= sizeof buffer->data);
  memcpy (buffer->data + buffer->size_bytes, data, size_bytes);
  buffer->size_bytes += size_bytes;
  if (buffer == &report.records)
    report.state->report_bytes += size_bytes;
}

/* @is_from_launcher: whether the output is mpiexec's, whose ranks write the owner's log */
void
inf_task_report_open (InfBatchState *state, bool is_from_launcher)
{
  /* This much padding completes any record that the last runner has left unfinished. */
  size_t padding_bytes = state->is_reporting ? sizeof report.records.data : 0;

  report.state = state;
  report.is_from_launcher = is_from_launcher;
  report.log_fd = open (INF_TEE_LOG_PATH, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
  for (size_t i = 0; i < padding_bytes; i += strlen (INF_BATCH_PADDING))
    append (&report.records, INF_BATCH_PADDING, strlen (INF_BATCH_PADDING));
  report.task_start_bytes = state->report_bytes;
}

/* Adds a record, given without its prefix and newline. */
void
inf_task_report_add (const char *format, ...)
{
  char line[MAX_LINE_BYTES] = INF_BATCH_PREFIX;
  va_list args;

  va_start (args, format);
  vsnprintf (line + strlen (line), sizeof line - sizeof INF_BATCH_PREFIX, format, args);
  va_end (args);
  strcat (line, "\n");
  append (&report.records, line, strlen (line));
}

/* Adds a record that is followed by @data. No flush separates the two. */
static void
add_data_at (const char *kind, long long time_us, const char *data, size_t size_bytes)
{
  assert (size_bytes <= INF_BATCH_MAX_OUTPUT_BYTES);
  if (report.records.size_bytes + size_bytes > INF_BATCH_MAX_OUTPUT_BYTES)
    inf_task_report_flush ();
  inf_task_report_add ("%s %zu %lld", kind, size_bytes, time_us);
  append (&report.records, data, size_bytes);
  append (&report.records, "\n", 1);
}

void
inf_task_report_add_data (const char *kind, const char *data, size_t size_bytes)
{
  add_data_at (kind, inf_step_now_us (), data, size_bytes);
}

/* Names the file that a failed task has written last, if there is one. */
void
inf_task_report_add_last_file (const InfLastFile *file)
{
  char text[sizeof "L " + sizeof file->path];

  if (!*file->path)
    return;
  snprintf (text, sizeof text, "L %s", file->path);
  add_data_at ("wrote", inf_step_clock_from_unix_us (file->written_unix_us), text, strlen (text));
}

static void
add_output (bool is_error, const char *data, size_t size_bytes)
{
  inf_task_report_add_data (is_error ? "err" : "out", data, size_bytes);
  if (!report.is_from_launcher)
    append (&report.log, data, size_bytes);
}

/* Adds @text to the task's standard error. */
void
inf_task_report_add_message (const char *text)
{
  add_output (true, text, strlen (text));
}

/* Reports the first @size_bytes that are buffered for one of the task's streams. */
static void
add_lines (bool is_error, size_t size_bytes)
{
  Buffer *lines = get_lines (is_error);
  size_t kept_bytes = size_bytes;

  assert (size_bytes <= lines->size_bytes);
  if (is_error && report.is_from_launcher)
    kept_bytes = inf_step_remove_warnings (lines->data, size_bytes);
  if (kept_bytes > 0 && !report.is_cut)
    {
      report.is_cut = report.state->report_bytes - report.task_start_bytes >= MAX_TASK_BYTES;
      if (report.is_cut)
        inf_task_report_add_message (CUT_MESSAGE);
      else
        add_output (is_error, lines->data, kept_bytes);
    }
  lines->size_bytes -= size_bytes;
  memmove (lines->data, lines->data + size_bytes, lines->size_bytes);
}

/* Reads from one of the task's streams once. Returns false at its end. */
bool
inf_task_report_read_output (int fd, bool is_error)
{
  Buffer *lines = get_lines (is_error);
  char *new_data = lines->data + lines->size_bytes;

  assert (lines->size_bytes < INF_BATCH_MAX_OUTPUT_BYTES);
  ssize_t n = read (fd, new_data, INF_BATCH_MAX_OUTPUT_BYTES - lines->size_bytes);
  if (n <= 0)
    return false;
  lines->size_bytes += (size_t)n;

  const char *newline = memrchr (new_data, '\n', (size_t)n);
  if (newline)
    add_lines (is_error, (size_t)(newline + 1 - lines->data));
  else if (lines->size_bytes == INF_BATCH_MAX_OUTPUT_BYTES)
    add_lines (is_error, lines->size_bytes);
  return true;
}

/* Reports the incomplete last lines of a task's output. Call this after each task. Returns whether
 * all of its output has been reported. */
bool
inf_task_report_end_output (void)
{
  add_lines (false, report.output_line.size_bytes);
  add_lines (true, report.error_line.size_bytes);
  bool is_whole = !report.is_cut;
  report.is_cut = false;
  report.task_start_bytes = report.state->report_bytes;
  return is_whole;
}

/* Returns whether the output of another task might not fit. */
bool
inf_task_report_is_full (void)
{
  return report.state->report_bytes >= FULL_BYTES;
}
