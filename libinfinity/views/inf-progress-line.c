#include "libinfinity/views/inf-progress-line.h"

#include "common/inf-log-sanitizer.h"
#include "common/inf-sanitize.h"
#include "libinfinity/views/inf-report-filter.h"

#include <glib/gi18n.h>
#include <math.h>
#include <string.h>

/* Splits a job's output into lines and recognizes report lines. The output is untrusted: it may
 * have endless lines, invalid UTF-8 or malformed values. A malformed report line is treated as
 * plain output. */

#define PROGRESS_WORD "progress "
#define SUMMARY_WORD "summary "
#define ANSWER_WORD "answer "
#define STEP_WORD "step "

static const InfField count_fields[] = {
  { "ended", INF_UINT32 (InfStepCounts, n_ended), .help = "The steps that have ended in any way" },
  { "failed", INF_UINT32 (InfStepCounts, n_failed), .help = "How many of those have failed" },
  { "steps", INF_UINT32 (InfStepCounts, n_steps), .help = "The steps that were submitted so far" },
};
const InfRecordType inf_step_counts_type
    = { "workflow", INF_FIELDS (InfStepCounts, count_fields), INF_RECORD_DICTIONARY };

/* Returns: (transfer full): "12 of 40 steps, 2 failed, 1 restart", without the parts that are 0 */
char *
inf_step_counts_describe (const InfStepCounts *counts, guint n_restarts)
{
  GString *text = g_string_new (NULL);

  if (counts->n_steps > 0)
    g_string_printf (text, ngettext ("%u of %u step", "%u of %u steps", counts->n_steps),
                     counts->n_ended, counts->n_steps);
  if (counts->n_failed > 0)
    g_string_append_printf (g_string_append (text, ", "), _ ("%u failed"), counts->n_failed);
  if (n_restarts > 0)
    g_string_append_printf (g_string_append (text, text->len > 0 ? ", " : ""),
                            ngettext ("%u restart", "%u restarts", n_restarts), n_restarts);
  return g_string_free (text, FALSE);
}

struct _InfProgressParser
{
  InfProgressLineFunc func;
  gpointer user_data;
  GByteArray *line;
  gboolean is_continued;
  gboolean is_raw;
};

/**
 * inf_progress_parser_new:
 * @func: called for each line; the line is valid only during the call
 *
 * Returns: (transfer full): a new parser
 */
InfProgressParser *
inf_progress_parser_new (InfProgressLineFunc func, gpointer user_data)
{
  InfProgressParser *parser = g_new0 (InfProgressParser, 1);

  parser->func = func;
  parser->user_data = user_data;
  parser->line = g_byte_array_new ();
  return parser;
}

void
inf_progress_parser_free (InfProgressParser *parser)
{
  if (!parser)
    return;
  g_byte_array_unref (parser->line);
  g_free (parser);
}

static gboolean
skip_word (const char **text, const char *word)
{
  gsize length = strlen (word);

  if (strncmp (*text, word, length) != 0)
    return FALSE;
  *text += length;
  return TRUE;
}

static gboolean
parse_fraction (const char *text, double *ret_fraction, const char **ret_rest)
{
  char *end;
  double fraction;

  /* Require a leading digit, because g_ascii_strtod() also accepts "inf" and "nan". */
  if (!g_ascii_isdigit (*text))
    return FALSE;
  fraction = g_ascii_strtod (text, &end);
  if ((*end != ' ' && *end != '\0') || !isfinite (fraction) || fraction < 0 || fraction > 1)
    return FALSE;
  *ret_fraction = fraction;
  *ret_rest = *end ? end + 1 : end;
  return TRUE;
}

static void
report_special (InfProgressParser *parser, InfProgressKind kind, double fraction, const char *rest)
{
  g_autofree char *text = inf_sanitize_line (rest, -1, INF_PROGRESS_TEXT_MAX_BYTES);
  InfProgressLine line = { .kind = kind, .fraction = fraction, .text = text };

  parser->func (&line, parser->user_data);
}

static gboolean
try_special (InfProgressParser *parser, const char *text)
{
  double fraction;
  const char *rest;

  if (parser->is_raw)
    return FALSE;
  if (g_str_equal (text, INF_REPORT_RAW))
    {
      parser->is_raw = TRUE;
      return TRUE;
    }
  if (!skip_word (&text, INF_REPORT_PREFIX))
    return FALSE;
  if (skip_word (&text, STEP_WORD))
    {
      InfProgressLine line = { .kind = INF_PROGRESS_STEP, .text = text };

      parser->func (&line, parser->user_data);
      return TRUE;
    }
  if (skip_word (&text, SUMMARY_WORD))
    {
      report_special (parser, INF_PROGRESS_SUMMARY, 0, text);
      return TRUE;
    }
  if (skip_word (&text, ANSWER_WORD))
    {
      gsize length = strcspn (text, " ");

      /* Don't truncate a long value, because the result would be a wrong answer. */
      if (length == 0 || length > INF_PROGRESS_ANSWER_MAX_BYTES)
        return FALSE;
      report_special (parser, INF_PROGRESS_ANSWER, 0, text);
      return TRUE;
    }
  if (skip_word (&text, PROGRESS_WORD) && parse_fraction (text, &fraction, &rest))
    {
      report_special (parser, INF_PROGRESS_FRACTION, fraction, rest);
      return TRUE;
    }
  return FALSE;
}

static void
report_line (InfProgressParser *parser, gboolean is_cut)
{
  GByteArray *bytes = parser->line;
  const char *raw = (const char *)bytes->data;
  /* Compilers and Python color their errors on a terminal. */
  g_autofree char *plain = bytes->len > 0 && memchr (raw, '\033', bytes->len)
                               ? inf_log_sanitize (raw, bytes->len)
                               : NULL;
  /* Each invalid byte is replaced by U+FFFD, which takes three bytes. */
  g_autofree char *text
      = inf_sanitize_line (plain ?: raw, plain ? -1 : (gssize)bytes->len, (gsize)3 * bytes->len);

  if (is_cut || parser->is_continued || !try_special (parser, text))
    {
      InfProgressLine line = { .kind = INF_PROGRESS_PLAIN, .text = text, .is_cut = is_cut };
      parser->func (&line, parser->user_data);
    }
  parser->is_continued = is_cut;
  g_byte_array_set_size (bytes, 0);
}

/**
 * inf_progress_parser_feed:
 * @data: (array length=size_bytes): output that need not start or end at a line boundary
 *
 * Calls the parser's callback for every line that is now complete.
 */
void
inf_progress_parser_feed (InfProgressParser *parser, const void *data, gsize size_bytes)
{
  const guint8 *bytes = data;

  while (size_bytes > 0)
    {
      gsize space = INF_PROGRESS_LINE_MAX_BYTES - parser->line->len;
      const guint8 *end = memchr (bytes, '\n', size_bytes);
      gsize length = end ? (gsize)(end - bytes) : size_bytes;
      gsize taken = MIN (length, space);

      g_byte_array_append (parser->line, bytes, (guint)taken);
      bytes += taken;
      size_bytes -= taken;
      if (length > space)
        report_line (parser, TRUE);
      else if (end)
        {
          report_line (parser, FALSE);
          bytes++;
          size_bytes--;
        }
    }
}

/**
 * inf_progress_parser_finish:
 *
 * Reports the last line if it has no final newline. Call this at the end of the output.
 */
void
inf_progress_parser_finish (InfProgressParser *parser)
{
  if (parser->line->len > 0)
    report_line (parser, FALSE);
}
