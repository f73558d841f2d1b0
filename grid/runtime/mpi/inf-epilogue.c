#include "grid/runtime/mpi/inf-epilogue.h"

#include "common/inf-sanitize.h"
#include "grid/runtime/mpi/inf-mpiexec-output.h"
#include "grid/runtime/mpi/inf-step-protocol.h"
#include "libinfinity/views/inf-report-filter.h"

#include <signal.h>
#include <string.h>

#define LOST_DAEMON_TEXT "has lost communication with a remote daemon"
#define MPI_ERROR_TEXT "*** MPI_ERR_"
/* The start of the lines that follow a program's error message: a backtrace, and the closing
 * remarks of the Fortran and R runtimes. */
#define TRAILER_PATTERN                                                                            \
  "#\\d+ +0x|at .*:\\d+\\)?$|(.*\\. )?Backtrace( for this error)?:$|Could not print backtrace"     \
  "|(ERROR )?STOP[ \\d-]*$|Note: The following floating-point|Execution halted$"

/* mpiexec and shells exit with this value plus the number of the signal that killed a child. */
#define SIGNAL_BASE 128
#define EXIT_NOT_FOUND 127

/* After its error, a program may take this long to shut down. */
#define MAX_SHUTDOWN_US (30 * G_TIME_SPAN_SECOND)
/* During this part, it may flush its buffers, and other ranks may still be working. */
#define MAX_FLUSH_US (5 * G_TIME_SPAN_SECOND)
/* A script that stops because a command is missing does so at once. */
#define MAX_SHELL_EXIT_US (2 * G_TIME_SPAN_SECOND)

void
inf_epilogue_clear (InfEpilogue *self)
{
  g_free (self->last_output.text);
  g_free (self->last_error.text);
  g_free (self->last_missing.text);
  g_free (self->last_file.text);
  g_free (self->node);
  *self = (InfEpilogue){ 0 };
}

static const char *
find_after (const char *line, const char *words)
{
  const char *found = strstr (line, words);

  return found ? found + strlen (words) : NULL;
}

/* Only the first rank that mpiexec names counts, because its failure ends the others. */
static void
take_rank (InfEpilogue *self, const char *number)
{
  if (self->has_rank || !number || !g_ascii_isdigit (*number))
    return;
  self->rank = (guint)g_ascii_strtoull (number, NULL, 10);
  self->has_rank = TRUE;
}

static void
read_mpiexec (InfEpilogue *self, const char *line)
{
  const char *aborter = find_after (line, "MPI_ABORT was invoked on rank ");
  const char *process = find_after (line, "Process name: [");
  const char *node = strstr (line, " process rank ") ? find_after (line, " on node ") : NULL;

  if (node && !self->has_rank && !self->node)
    self->node = g_strndup (node, strcspn (node, " "));
  if (aborter)
    self->is_aborted = TRUE;
  if (strstr (line, LOST_DAEMON_TEXT))
    self->has_lost_daemon = TRUE;
  /* Ranks are numbered differently in other communicators. */
  if (strstr (line, "MPI_COMM_WORLD"))
    take_rank (self, aborter);
  take_rank (self, find_after (line, " process rank "));
  if (process && strchr (process, ','))
    take_rank (self, strrchr (process, ',') + 1);
}

static gboolean
is_trailer (const char *line)
{
  static GRegex *regex;

  if (g_once_init_enter (&regex))
    g_once_init_leave (&regex,
                       g_regex_new (TRAILER_PATTERN, G_REGEX_RAW | G_REGEX_ANCHORED, 0, NULL));
  return g_regex_match (regex, line, 0, NULL);
}

/* Returns whether @line starts with "[host:pid]". */
static gboolean
has_open_mpi_prefix (const char *line)
{
  const char *colon = line + strcspn (line, " :");

  if (*line != '[' || *colon != ':')
    return FALSE;
  const char *pid = colon + 1;
  return pid[strspn (pid, G_CSET_DIGITS)] == ']';
}

/* Returns FALSE for a row of punctuation, a backtrace, and Open MPI's own "[host:pid] …" lines
 * unless they name the error of an MPI call. */
gboolean
inf_epilogue_is_informative (const char *line)
{
  if (has_open_mpi_prefix (line))
    return strstr (line, MPI_ERROR_TEXT) != NULL;
  if (g_str_equal (line, INF_STEP_MODULE_NOTICE) || g_str_has_prefix (line, INF_STEP_RANK_NOTICE))
    return FALSE;
  for (const char *c = line; *c; c = g_utf8_next_char (c))
    if (g_unichar_isalnum (g_utf8_get_char (c)))
      return !is_trailer (line);
  return FALSE;
}

/* @text: (transfer full) */
static void
set_text (InfTimedText *timed, char *text, guint64 time_us)
{
  g_free (timed->text);
  *timed = (InfTimedText){ text, (gint64)MIN (time_us, G_MAXINT64) };
}

static void
read_program (InfEpilogue *self, const char *line, gboolean is_error)
{
  if (!inf_epilogue_is_informative (line))
    return;
  if (strstr (line, MPI_ERROR_TEXT))
    line = find_after (line, "*** ");
  set_text (is_error ? &self->last_error : &self->last_output, g_strdup (line), self->now_us);
}

/* Returns: (nullable): where mpiexec's dashes begin. They may follow a rank's partial line. */
static const char *
find_frame (const char *line)
{
  const char *end = line + strlen (line);
  const char *dashes = end;

  while (dashes > line && dashes[-1] == '-')
    dashes--;
  return end - dashes == INF_MPIEXEC_N_DASHES ? dashes : NULL;
}

/* Returns FALSE if @text, the next lines of standard error, has no message of mpiexec. */
static gboolean
may_be_from_mpiexec (const InfEpilogue *self, const char *text, gsize size_bytes)
{
  return self->is_framed || memmem (text, size_bytes, INF_MPIEXEC_FRAME, INF_MPIEXEC_N_DASHES);
}

/* Returns: the start of the last complete line in @text that could explain a failure, or @text */
static const char *
find_last_output (const char *text, gsize size_bytes)
{
  const char *end = memrchr (text, '\n', size_bytes), *before;

  for (; end && (before = memrchr (text, '\n', (gsize)(end - text))); end = before)
    {
      g_autofree char *line = inf_sanitize_line (before + 1, end - before - 1, G_MAXSIZE);

      if (inf_epilogue_is_informative (line))
        return before + 1;
    }
  return text;
}

/**
 * inf_epilogue_feed_parser:
 * @parser: of the stream that @text continues; its callback adds the lines to @self
 *
 * Feeds @parser the part of @text that matters. Parsing every line would limit a job's output to a
 * few MB/s. Most pieces have no report and no message of mpiexec, and then only their first and
 * last lines matter.
 */
void
inf_epilogue_feed_parser (const InfEpilogue *self, InfProgressParser *parser, const char *text,
                          gsize size_bytes, gboolean is_error)
{
  const char *end = text + size_bytes;
  const char *first_end = memchr (text, '\n', size_bytes);

  if (first_end)
    {
      inf_progress_parser_feed (parser, text, (gsize)(first_end + 1 - text));
      text = first_end + 1;
      size_bytes = (gsize)(end - text);
      gboolean has_report
          = memmem (text, size_bytes, INF_REPORT_PREFIX, strlen (INF_REPORT_PREFIX)) != NULL;
      if (!has_report && !(is_error && may_be_from_mpiexec (self, text, size_bytes)))
        text = find_last_output (text, size_bytes);
    }
  inf_progress_parser_feed (parser, text, (gsize)(end - text));
}

/**
 * inf_epilogue_add_line:
 * @line: the next line of the output, in UTF-8, without the newline
 * @is_error: whether it came on standard error
 */
void
inf_epilogue_add_line (InfEpilogue *self, const char *line, gboolean is_error)
{
  const char *frame = is_error ? find_frame (line) : NULL;
  g_autofree char *unfinished = frame ? g_strndup (line, frame - line) : NULL;

  if (is_error && self->is_framed)
    read_mpiexec (self, line);
  else
    read_program (self, frame ? unfinished : line, is_error);
  if (frame)
    self->is_framed = !self->is_framed;
}

/* Dates the lines that follow, and finally the program's end. @time_us is from the host, on a
 * clock that stands still while the job is suspended. */
void
inf_epilogue_set_time (InfEpilogue *self, guint64 time_us)
{
  self->now_us = (gint64)MIN (time_us, G_MAXINT64);
}

/* Notes that the @line that has just been printed reports missing software. */
void
inf_epilogue_set_missing_line (InfEpilogue *self, const char *line)
{
  set_text (&self->last_missing, g_strdup (line), self->now_us);
}

/* Notes the file that the program wrote last. @path is untrusted. */
void
inf_epilogue_set_last_file (InfEpilogue *self, const char *path, gsize size_bytes, guint64 time_us)
{
  if (size_bytes > 0)
    set_text (&self->last_file,
              inf_sanitize_line (path, (gssize)size_bytes, INF_LAST_FILE_MAX_BYTES), time_us);
}

/* Returns whether @line came so shortly before the end that it can be the cause of the failure. */
static gboolean
is_cause (const InfEpilogue *self, const InfTimedText *line, guint exit_status)
{
  gint64 age_us = self->now_us - line->time_us;
  gint64 worked_us = MAX (self->last_output.time_us, self->last_file.time_us) - line->time_us;

  if (!line->text)
    return FALSE;
  /* A shell continues after a missing command, and then ends with the status of a later one. */
  gboolean is_from_shell = g_str_has_suffix (line->text, ": command not found")
                           || g_str_has_suffix (line->text, ": not found");
  if (is_from_shell && exit_status != EXIT_NOT_FOUND)
    return age_us <= MAX_SHELL_EXIT_US && self->last_file.time_us <= line->time_us;
  return age_us <= MAX_SHUTDOWN_US && worked_us <= MAX_FLUSH_US;
}

/* Returns whether the software that the program has reported as missing can be the cause. */
gboolean
inf_epilogue_blames_missing (const InfEpilogue *self, guint exit_status)
{
  return is_cause (self, &self->last_missing, exit_status);
}

static InfCauseCode
explain_status (guint exit_status)
{
  switch (exit_status)
    {
    case SIGNAL_BASE + SIGSEGV:
      return INF_CAUSE_SEGMENTATION_FAULT;
    case SIGNAL_BASE + SIGILL:
      return INF_CAUSE_ILLEGAL_INSTRUCTION;
    case SIGNAL_BASE + SIGFPE:
      return INF_CAUSE_ARITHMETIC_EXCEPTION;
    case SIGNAL_BASE + SIGBUS:
      return INF_CAUSE_BUS_ERROR;
    case SIGNAL_BASE + SIGKILL:
      return INF_CAUSE_PROCESS_KILLED;
    case SIGNAL_BASE + SIGABRT:
      return INF_CAUSE_PROCESS_ABORTED;
    case SIGNAL_BASE + SIGSYS:
      return INF_CAUSE_FOREIGN_SYSTEM_CALL;
    default:
      return INF_CAUSE_NONE;
    }
}

/* After these signals, the last output is only the end of a backtrace. */
gboolean
inf_epilogue_is_crash (guint exit_status)
{
  return explain_status (exit_status) && exit_status != SIGNAL_BASE + SIGABRT;
}

/* Returns: (nullable): the program's last error line, if that is the cause of its failure */
const char *
inf_epilogue_get_error_line (const InfEpilogue *self, guint exit_status)
{
  if (self->has_lost_daemon && !self->has_rank)
    return NULL;
  if (!self->is_aborted && inf_epilogue_is_crash (exit_status))
    return NULL;
  if (is_cause (self, &self->last_error, exit_status))
    return self->last_error.text;
  if (!is_cause (self, &self->last_output, exit_status))
    return NULL;
  /* LAMMPS and many Fortran programs print their errors to standard output. */
  gboolean is_error = self->is_aborted || strcasestr (self->last_output.text, "error");
  return is_error ? self->last_output.text : NULL;
}

/* Returns: (nullable): the relative path of the file that the program wrote last */
const char *
inf_epilogue_get_last_file (const InfEpilogue *self)
{
  return self->last_file.text;
}

/**
 * inf_epilogue_explain:
 * @exit_status: the exit status of mpiexec
 * @host: (nullable): the name of the failed rank's host
 *
 * Returns: (transfer full) (nullable): the rank that ended the job and what happened to it; %NULL
 * if that would say no more than the status. It never quotes the program
 */
InfCause *
inf_epilogue_explain (const InfEpilogue *self, guint exit_status, const char *host,
                      gboolean has_other_hosts)
{
  InfCauseCode code = self->is_aborted ? INF_CAUSE_MPI_ABORT : explain_status (exit_status);
  gboolean has_place = has_other_hosts && (host || self->has_rank);
  InfCause process = { host ? INF_CAUSE_A_PROCESS_ON_HOST : INF_CAUSE_A_PROCESS, .host = host,
                       .found = self->rank };

  if (self->has_lost_daemon && !self->has_rank)
    return inf_cause_copy (&(InfCause){ INF_CAUSE_MPI_DAEMON_LOST });
  if (code == INF_CAUSE_NONE && !has_place)
    return NULL;
  if (self->has_rank)
    process.code = host ? INF_CAUSE_A_RANK_ON_HOST : INF_CAUSE_A_RANK;
  return inf_cause_copy (&(InfCause){ code ?: INF_CAUSE_PROCESS_FAILED, .first = &process });
}

/**
 * inf_epilogue_find_lost_daemon:
 * @text: a piece of mpiexec's error output
 *
 * Finds the message that mpiexec prints when one of its daemons ends, whatever the reason. The
 * message blames the network.
 *
 * Returns: the offset of the message, including the line of dashes above it; -1 if there is none
 */
gssize
inf_epilogue_find_lost_daemon (const char *text, gsize size_bytes)
{
  if (size_bytes == 0)
    return -1;

  const char *start = memmem (text, size_bytes, LOST_DAEMON_TEXT, strlen (LOST_DAEMON_TEXT));
  if (!start)
    return -1;
  while (start > text && start[-1] != '\n')
    start--;
  /* Without the dashes, the program itself printed these words. */
  gssize offset = start - text - 1 - INF_MPIEXEC_N_DASHES;
  if (offset < 0 || memcmp (text + offset, INF_MPIEXEC_FRAME, INF_MPIEXEC_N_DASHES) != 0)
    return -1;
  return offset;
}
