#include "grid/submit/run/inf-job-log.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-tree.h"
#include "grid/lease/inf-spool-tail.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* A log consists of two files. PATH has standard output and standard error, interleaved as they
 * arrived. PATH.turns has the 64-bit offsets at which the log switches between the two streams.
 * A log starts with standard output. */

/* Prevents a job with endless output from filling the submitter's disk. The end of each
 * attempt's output is added beyond it. */
#define MAX_LOG_BYTES ((guint64)256 * 1024 * 1024)

/* A retry's standard output is left out of the log only if it repeats at most this much. */
#define MAX_REPEATED_BYTES (64 * 1024)

#define SWITCHES_SUFFIX ".turns"

#define REPEATED_WARNING                                                                           \
  "infinity: warning: the standard output so far is from the failed attempt\n"
#define GAP_NOTICE                                                                                 \
  "\n[log size limit of 256 MiB reached; only the last 1 MiB of the further output is kept]\n"
#define RESUMED_WARNING                                                                            \
  "\ninfinity: warning: the output so far is from a failed attempt, and is incomplete\n"

struct _InfJobLog
{
  int fd;
  guint64 size_bytes;
  gboolean is_truncated;
  InfSpoolTail *tail;       /* receives the output once the log is full; otherwise NULL */
  guint64 n_replayed_bytes; /* how much of the coming output the log already has */
  int switches_fd;
  guint64 n_switches;
  InfEpilogue epilogue;
  InfMissingMessages missing;
  GString *output;               /* the start of this attempt's standard output */
  GString *repeatable;           /* the failed attempt's output until this one differs, or NULL */
  InfProgressParser *parsers[2]; /* line parsers for stdout and stderr */
  InfProgressLineFunc func;
  gpointer user_data;
};

static void
take_line (InfJobLog *log, const InfProgressLine *line, gboolean is_error)
{
  if (line->kind == INF_PROGRESS_PLAIN)
    {
      inf_epilogue_add_line (&log->epilogue, line->text, is_error);
      gboolean is_missing = inf_missing_messages_add_line (&log->missing, line->text);
      if (is_missing)
        inf_epilogue_set_missing_line (&log->epilogue, line->text);
    }
  else
    log->func (line, log->user_data);
}

static void
on_output_line (const InfProgressLine *line, gpointer user_data)
{
  take_line (user_data, line, FALSE);
}

static void
on_error_line (const InfProgressLine *line, gpointer user_data)
{
  take_line (user_data, line, TRUE);
}

static int
open_switches (const char *log_path, int flags, guint64 *ret_n_switches)
{
  g_autofree char *path = g_strconcat (log_path, SWITCHES_SUFFIX, NULL);
  int fd = open (path, flags | O_CLOEXEC, 0600);
  struct stat info;

  *ret_n_switches
      = fd >= 0 && fstat (fd, &info) == 0 ? (guint64)info.st_size / sizeof (guint64) : 0;
  return fd;
}

static guint64
get_used_bytes (const InfJobLog *log)
{
  return log->size_bytes + log->n_switches * sizeof (guint64);
}

/**
 * inf_job_log_open:
 * @path: the log file, which is opened for appending
 * @func: called for each report line
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): the log
 */
InfJobLog *
inf_job_log_open (const char *path, InfProgressLineFunc func, gpointer user_data, GError **error)
{
  struct stat info;
  inf_autofd int fd = open (path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
  guint64 n_switches;
  int switches_fd = -1;

  if (fd >= 0 && fstat (fd, &info) == 0)
    switches_fd = open_switches (path, O_WRONLY | O_CREAT, &n_switches);
  if (switches_fd < 0)
    {
      inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
      return NULL;
    }
  InfJobLog *log = g_new0 (InfJobLog, 1);
  log->fd = g_steal_fd (&fd);
  log->output = g_string_new (NULL);
  log->size_bytes = (guint64)info.st_size;
  log->func = func;
  log->user_data = user_data;
  log->switches_fd = switches_fd;
  log->n_switches = n_switches;
  log->is_truncated = get_used_bytes (log) > MAX_LOG_BYTES;
  if (log->is_truncated)
    log->tail = inf_spool_tail_new ();
  log->parsers[0] = inf_progress_parser_new (on_output_line, log);
  log->parsers[1] = inf_progress_parser_new (on_error_line, log);
  return log;
}

static void write_held_output (InfJobLog *log);

/**
 * inf_job_log_end_output:
 *
 * Reports any unterminated last lines, and writes the end of a truncated output. Call this when the
 * program has exited.
 */
void
inf_job_log_end_output (InfJobLog *log)
{
  if (log->repeatable)
    write_held_output (log);
  inf_job_log_write_tail (log);
  inf_progress_parser_finish (log->parsers[0]);
  inf_progress_parser_finish (log->parsers[1]);
}

/**
 * inf_job_log_close:
 *
 * Closes and frees @log without calling the line callback. @log may be %NULL.
 */
void
inf_job_log_close (InfJobLog *log)
{
  if (!log)
    return;
  inf_progress_parser_free (log->parsers[0]);
  inf_progress_parser_free (log->parsers[1]);
  g_clear_pointer (&log->tail, inf_spool_tail_free);
  close (log->switches_fd);
  close (log->fd);
  inf_epilogue_clear (&log->epilogue);
  g_string_free (log->output, TRUE);
  if (log->repeatable)
    g_string_free (log->repeatable, TRUE);
  g_free (log);
}

/* Returns: %FALSE with errno set if not all of @data was written */
static gboolean
write_to_stream (InfJobLog *log, const char *data, gsize size_bytes, gboolean is_error)
{
  guint64 position = GUINT64_TO_LE (log->size_bytes);

  if (is_error != (log->n_switches % 2 == 1))
    {
      if (!inf_fd_pwrite_all (log->switches_fd, &position, sizeof position,
                              log->n_switches * sizeof position))
        return FALSE;
      log->n_switches++;
    }
  while (size_bytes > 0)
    {
      gssize n = write (log->fd, data, size_bytes);
      if (n < 0 && errno == EINTR)
        continue;
      if (n < 0)
        return FALSE;
      data += n;
      size_bytes -= (gsize)n;
      log->size_bytes += (guint64)n;
    }
  return TRUE;
}

static void
append (InfJobLog *log, const char *data, gsize size_bytes, gboolean is_error)
{
  if (write_to_stream (log, data, size_bytes, is_error))
    return;
  g_warning ("cannot write a job log: %s", g_strerror (errno));
  log->is_truncated = TRUE;
}

/* Leaves out the coming output, except for its end. Call this if the host has dropped some. */
void
inf_job_log_begin_gap (InfJobLog *log)
{
  if (log->is_truncated)
    return;
  /* If the log has more than has been replayed, that starts with the notice. */
  if (log->n_replayed_bytes == 0)
    append (log, GAP_NOTICE, strlen (GAP_NOTICE), TRUE);
  log->n_replayed_bytes -= MIN (log->n_replayed_bytes, strlen (GAP_NOTICE));
  log->is_truncated = TRUE;
  log->tail = inf_spool_tail_new ();
}

/* Writes the end of the output that did not fit into the log, if there is any. */
void
inf_job_log_write_tail (InfJobLog *log)
{
  if (!log->tail)
    return;
  g_autoptr (GBytes) frames = inf_spool_tail_take (log->tail);
  gsize size_bytes;
  const guint8 *data = g_bytes_get_data (frames, &size_bytes);
  for (gsize offset = 0; offset < size_bytes;)
    {
      InfSpoolFrame frame;

      offset += inf_spool_frame_parse (data + offset, size_bytes - offset, &frame);
      if (!write_to_stream (log, (const char *)frame.data, frame.size_bytes,
                            frame.type == INF_SPOOL_STDERR))
        {
          g_warning ("cannot write a job log: %s", g_strerror (errno));
          return;
        }
    }
}

/* Appends one line from Infinity to the standard error. Losing it does not truncate the log. */
void
inf_job_log_announce (InfJobLog *log, const char *message)
{
  g_autofree char *line = g_strdup_printf ("infinity: %s\n", message);

  if (!log->is_truncated && !write_to_stream (log, line, strlen (line), TRUE))
    g_warning ("cannot write a job log: %s; the message was: %s", g_strerror (errno), message);
}

/* Writes the output that was held back, because it turned out not to repeat the failed attempt. */
static void
write_held_output (InfJobLog *log)
{
  if (!log->is_truncated)
    append (log, REPEATED_WARNING, strlen (REPEATED_WARNING), TRUE);
  if (!log->is_truncated && log->output->len > 0)
    append (log, log->output->str, log->output->len, FALSE);
  g_string_free (g_steal_pointer (&log->repeatable), TRUE);
}

/* Returns: how many of the first bytes of this standard output the log already has */
static gsize
count_repeated (InfJobLog *log, const char *bytes, gsize size_bytes)
{
  gsize offset = log->output->len;
  gsize n_repeated = log->repeatable ? MIN (size_bytes, log->repeatable->len - offset) : 0;

  if (n_repeated > 0 && memcmp (log->repeatable->str + offset, bytes, n_repeated) != 0)
    {
      write_held_output (log);
      n_repeated = 0;
    }
  else if (log->repeatable && offset + n_repeated == log->repeatable->len)
    g_string_free (g_steal_pointer (&log->repeatable), TRUE);
  g_string_append_len (log->output, bytes,
                       (gssize)MIN (size_bytes, MAX_REPEATED_BYTES + 1 - offset));
  return n_repeated;
}

/**
 * inf_job_log_begin_attempt:
 *
 * Forgets what the previous attempt printed. The log files keep it. Writing resumes if an error
 * had stopped it.
 */
void
inf_job_log_begin_attempt (InfJobLog *log)
{
  inf_epilogue_clear (&log->epilogue);
  log->missing = (InfMissingMessages){ 0 };
  g_string_truncate (log->output, 0);
  log->n_replayed_bytes = 0;
  if (!log->is_truncated || get_used_bytes (log) > MAX_LOG_BYTES)
    return;
  if (log->repeatable)
    g_string_free (g_steal_pointer (&log->repeatable), TRUE);
  g_clear_pointer (&log->tail, inf_spool_tail_free);
  log->is_truncated = FALSE;
  append (log, RESUMED_WARNING, strlen (RESUMED_WARNING), TRUE);
}

/**
 * inf_job_log_replay_from:
 * @start_bytes: where the current attempt's output starts in the log
 *
 * Prepares for receiving all of that output again after a restart. It is parsed again, but only
 * the new part is written.
 */
void
inf_job_log_replay_from (InfJobLog *log, guint64 start_bytes)
{
  log->n_replayed_bytes = log->size_bytes - MIN (start_bytes, log->size_bytes);
}

/**
 * inf_job_log_announce_retry:
 * @message: one line for the user, which is written as standard error
 *
 * Prepares for a retry that the user did not request, and that should therefore not print anything
 * twice. If its standard output starts with all of the failed attempt's, that part is left out.
 * Otherwise the log gets a warning, and then the whole output.
 */
void
inf_job_log_announce_retry (InfJobLog *log, const char *message)
{
  inf_job_log_announce (log, message);
  if (log->output->len == 0 || log->repeatable)
    return;
  log->repeatable = g_steal_pointer (&log->output);
  log->output = g_string_new (NULL);
  if (log->repeatable->len > MAX_REPEATED_BYTES)
    write_held_output (log);
}

/* Returns: (transfer none): the software that the current attempt has reported as missing */
const InfMissingMessages *
inf_job_log_get_missing (const InfJobLog *log)
{
  return &log->missing;
}

static void
parse (InfJobLog *log, const char *text, gsize size_bytes, gboolean is_error)
{
  InfProgressParser *parser = log->parsers[is_error ? 1 : 0];

  if (inf_missing_has_keyword (text, size_bytes))
    inf_progress_parser_feed (parser, text, size_bytes);
  else
    inf_epilogue_feed_parser (&log->epilogue, parser, text, size_bytes, is_error);
}

/**
 * inf_job_log_add:
 * @is_error: whether @data is from standard error
 *
 * Appends a chunk of the program's output.
 */
void
inf_job_log_add (InfJobLog *log, GBytes *data, gboolean is_error)
{
  gsize size_bytes;
  const char *bytes = g_bytes_get_data (data, &size_bytes);

  if (size_bytes == 0)
    return;
  parse (log, bytes, size_bytes, is_error);
  gsize n_repeated = is_error ? 0 : count_repeated (log, bytes, size_bytes);
  gsize n_replayed = MIN (size_bytes - n_repeated, log->n_replayed_bytes);
  log->n_replayed_bytes -= n_replayed;
  n_repeated += n_replayed;
  bytes += n_repeated;
  size_bytes -= n_repeated;

  guint64 free_bytes = MAX_LOG_BYTES - MIN (get_used_bytes (log), MAX_LOG_BYTES);
  gsize n_fitting = log->is_truncated ? 0 : MIN (size_bytes, free_bytes);
  if (n_fitting > 0)
    append (log, bytes, n_fitting, is_error);
  if (n_fitting == size_bytes)
    return;
  inf_job_log_begin_gap (log);
  if (log->tail)
    inf_spool_tail_add (log->tail, is_error ? INF_SPOOL_STDERR : INF_SPOOL_STDOUT,
                        (const guint8 *)bytes + n_fitting, size_bytes - n_fitting);
}

/* Searches a chunk of standard error for the reason of a failure, without recording it. */
void
inf_job_log_scan_errors (InfJobLog *log, GBytes *data)
{
  parse (log, g_bytes_get_data (data, NULL), g_bytes_get_size (data), TRUE);
}

/* Returns: whether output was discarded, because of the size limit or a write error */
gboolean
inf_job_log_is_truncated (const InfJobLog *log)
{
  return log->is_truncated;
}

guint64
inf_job_log_get_size_bytes (const InfJobLog *log)
{
  return log->size_bytes;
}

/**
 * inf_job_log_get_epilogue:
 *
 * Returns: (transfer none): the failure details found in the current attempt's output
 */
InfEpilogue *
inf_job_log_get_epilogue (InfJobLog *log)
{
  return &log->epilogue;
}

/**
 * inf_job_log_open_files:
 * @path: the log file
 * @error: #INF_ERROR_FAILED
 *
 * Returns: (transfer full) (nullable): read-only descriptors of the log and of its offsets; an
 *   empty list if there is no log
 */
GUnixFDList *
inf_job_log_open_files (const char *path, GError **error)
{
  guint64 n_switches;
  int fds[2] = { open (path, O_RDONLY | O_CLOEXEC), -1 };

  if (fds[0] < 0 && errno == ENOENT)
    return g_unix_fd_list_new ();
  if (fds[0] >= 0)
    fds[1] = open_switches (path, O_RDONLY | O_CREAT, &n_switches);
  if (fds[1] >= 0)
    return g_unix_fd_list_new_from_array (fds, 2);
  inf_error_set_errno (error, INF_ERROR_FAILED, "%s", path);
  inf_fd_clear (&fds[0]);
  return NULL;
}

/**
 * inf_job_log_remove:
 *
 * Deletes the files of a closed log, if they exist.
 */
void
inf_job_log_remove (const char *path)
{
  g_autofree char *switches = g_strconcat (path, SWITCHES_SUFFIX, NULL);
  g_autofree char *batches = g_strconcat (path, INF_JOB_LOG_BATCHES_SUFFIX, NULL);

  unlink (path);
  unlink (switches);
  inf_tree_remove (batches, NULL);
}
