#include "grid/submit/task/inf-task-lines.h"

#include "common/inf-sanitize.h"
#include "grid/submit/task/inf-line-answers.h"
#include "libinfinity/views/inf-progress-line.h"
#include "libinfinity/views/inf-report-filter.h"

#include <string.h>

#define ELLIPSIS "…"
/* Starts a failure's line that is only the path of the last file. No printed line has this. */
#define FILE_MARK "\n"
/* A shell reports this plus the number of the signal that killed a program. */
#define SIGNAL_BASE 128

struct _InfTaskLines
{
  InfProgressParser *output_parser;
  InfProgressParser *error_parser;
  InfEpilogue epilogue;
  char *answer;      /* of the last `@infinity answer`, or NULL */
  char *last_output; /* or NULL */
  gboolean is_in_long_line;
};

static void
take_report (InfTaskLines *self, const InfProgressLine *line)
{
  if (line->kind != INF_PROGRESS_ANSWER)
    return;
  g_autofree char *word = g_strndup (line->text, strcspn (line->text, " "));
  const char *rest = line->text + strlen (word);
  inf_set_string (&self->answer, inf_line_answers_from_report (word, rest + strspn (rest, " ")));
}

static void
on_output_line (const InfProgressLine *line, gpointer user_data)
{
  InfTaskLines *self = user_data;

  /* The end of a long number must not pass for the answer. */
  gboolean is_continuation = self->is_in_long_line;
  self->is_in_long_line = line->is_cut;
  if (line->kind != INF_PROGRESS_PLAIN)
    take_report (self, line);
  else if (!is_continuation && inf_epilogue_is_informative (line->text))
    {
      inf_set_string (&self->last_output, inf_task_line_shorten (line->text));
      inf_epilogue_add_line (&self->epilogue, line->text, FALSE);
    }
}

static void
on_error_line (const InfProgressLine *line, gpointer user_data)
{
  InfTaskLines *self = user_data;

  if (line->kind == INF_PROGRESS_PLAIN)
    inf_epilogue_add_line (&self->epilogue, line->text, TRUE);
  else
    take_report (self, line);
}

InfTaskLines *
inf_task_lines_new (void)
{
  InfTaskLines *self = g_new0 (InfTaskLines, 1);

  self->output_parser = inf_progress_parser_new (on_output_line, self);
  self->error_parser = inf_progress_parser_new (on_error_line, self);
  return self;
}

void
inf_task_lines_free (InfTaskLines *self)
{
  inf_progress_parser_free (self->output_parser);
  inf_progress_parser_free (self->error_parser);
  inf_epilogue_clear (&self->epilogue);
  g_free (self->answer);
  g_free (self->last_output);
  g_free (self);
}

/* A progress display overwrites its line after a carriage return, and only its last version has
 * the answers.
 *
 * Returns: (transfer full) (nullable): @text with newlines instead, or %NULL if it has no return */
static char *
split_at_returns (const char *text, gsize size_bytes)
{
  if (!memchr (text, '\r', size_bytes))
    return NULL;

  char *lines = g_memdup2 (text, size_bytes);
  for (gsize i = 0; i < size_bytes; i++)
    if (lines[i] == '\r')
      lines[i] = '\n';
  return lines;
}

/* Reads the next piece of the task's standard output or error. */
void
inf_task_lines_add (InfTaskLines *self, const char *text, gsize size_bytes, gboolean is_error)
{
  InfProgressParser *parser = is_error ? self->error_parser : self->output_parser;
  g_autofree char *lines = is_error ? NULL : split_at_returns (text, size_bytes);

  inf_epilogue_feed_parser (&self->epilogue, parser, lines ?: text, size_bytes, is_error);
}

/* Returns: (transfer none): the epilogue, so that the caller can set its times and last file */
InfEpilogue *
inf_task_lines_get_epilogue (InfTaskLines *self)
{
  return &self->epilogue;
}

/**
 * inf_task_lines_finish:
 * @exit_status: of the task, as in a shell
 *
 * Returns: (transfer full) (nullable): after a success, the task's `@infinity answer` or else its
 *   last line of output; after a failure, as for inf_task_line_for_failure()
 */
char *
inf_task_lines_finish (InfTaskLines *self, guint exit_status)
{
  inf_progress_parser_finish (self->output_parser);
  inf_progress_parser_finish (self->error_parser);
  if (exit_status == 0)
    return g_strdup (self->answer ?: self->last_output);
  return inf_task_line_for_failure (&self->epilogue, exit_status);
}

/* Returns: (transfer full) (nullable): the one line to keep of a failed task or step: its error
 *   line, the name of its signal, or its last file. See inf_task_line_fill_cause() */
char *
inf_task_line_for_failure (const InfEpilogue *epilogue, guint exit_status)
{
  const char *error = inf_epilogue_get_error_line (epilogue, exit_status);
  const char *file = inf_epilogue_get_last_file (epilogue);

  if (error)
    return inf_task_line_shorten (error);
  if (inf_epilogue_is_crash (exit_status))
    return g_strdup (g_strsignal ((int)exit_status - SIGNAL_BASE));
  return file ? g_strconcat (FILE_MARK, file, NULL) : NULL;
}

/* Sets the error line or the last file of @cause, which then borrows from @line (nullable). */
void
inf_task_line_fill_cause (const char *line, InfCause *cause)
{
  if (line && g_str_has_prefix (line, FILE_MARK))
    cause->last_file = line + strlen (FILE_MARK);
  else
    cause->error_line = line;
}

/* Returns: (transfer full): a failure's @line (nullable), for a table of tasks */
char *
inf_task_line_format_reason (const char *line)
{
  InfCause cause = { 0 };

  inf_task_line_fill_cause (line, &cause);
  return cause.last_file ? g_strconcat ("last wrote ", cause.last_file, NULL)
                         : g_strdup (line ?: "");
}

/* Returns: (transfer full): @line in at most INF_TASK_LINE_MAX_BYTES. A cut one ends with an
 *   ellipsis, so that it never reads as another number */
char *
inf_task_line_shorten (const char *line)
{
  if (strlen (line) <= INF_TASK_LINE_MAX_BYTES)
    return g_strdup (line);
  g_autofree char *start
      = inf_sanitize_line (line, -1, INF_TASK_LINE_MAX_BYTES - strlen (ELLIPSIS));
  return g_strconcat (start, ELLIPSIS, NULL);
}

/* Returns whether @word, of @length bytes, looks like a number, a path or a quoted name. */
static gboolean
is_value (const char *word, gsize length)
{
  const char *dot = memchr (word, '.', length);

  if (dot && dot < word + length - 1)
    return TRUE;
  if (strchr ("'\"`", *word) || g_str_has_prefix (word, "‘"))
    return TRUE;
  return strcspn (word, G_CSET_DIGITS "/") < length;
}

/* Returns a hash that is the same for errors that differ only in numbers, paths and quoted names,
 * because those usually come from the task's value. @line may be %NULL. */
guint
inf_task_line_hash_error (const char *line)
{
  const char *word = line ?: "";
  guint hash = 5381;

  while (*word)
    {
      gsize length = strcspn (word, " ");

      if (!is_value (word, length))
        for (gsize i = 0; i < length; i++)
          hash = hash * 33 + (guchar)word[i];
      word += length;
      word += strspn (word, " ");
    }
  return hash;
}
