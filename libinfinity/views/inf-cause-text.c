#include "common/inf-credits.h"
#include "common/inf-display.h"
#include "common/inf-hint.h"
#include "common/inf-quantity.h"
#include "common/inf-sanitize.h"
#include "libinfinity/views/inf-cause-code.h"

#include <glib/gi18n.h>
#include <string.h>

/* Words causes and notices. Only the apps select a text domain, so other programs get English. */

/* Starts the job path of a file outside the working directory; see inf-job-folder.h. */
#define OUTSIDE_FOLDER "outside-workdir"

/* Returns: (nullable): when something happened, or %NULL if the program had already ended */
static const char *
describe_phase (const InfCause *cause)
{
  static const char *const phases[][2] = {
    /* Translators: this and the next texts replace {phase} */
    { "leasing", N_ ("during leasing") },
    { "staging", N_ ("while transferring the input files") },
    { "checking", N_ ("during the pre-launch check") },
    { "launching", N_ ("while the program was starting") },
    { "running", N_ ("while the program was running") },
  };

  for (guint i = 0; i < G_N_ELEMENTS (phases); i++)
    if (g_str_equal (cause->phase, phases[i][0]))
      return _ (phases[i][1]);
  return NULL;
}

static gboolean
wants_alternative (const InfCause *cause)
{
  switch (cause->code)
    {
    case INF_CAUSE_NO_GPUS:
      return cause->found == 0;
    case INF_CAUSE_MISSING_SOFTWARE:
      return cause->missing[0] != NULL;
    case INF_CAUSE_HOST_STOPPED: /* such a host still provides its output files */
      return !describe_phase (cause);
    case INF_CAUSE_HOST_SILENT: /* such a host is online */
    case INF_CAUSE_NOT_RETRIEVED:
      return cause->then != NULL;
    case INF_CAUSE_RESERVED_BY_JOB:
    case INF_CAUSE_SLOTS_HELD:
      return cause->time_unix_us == 0;
    case INF_CAUSE_NOT_HOSTING:
    case INF_CAUSE_CANCELLED:
      return *cause->phase != '\0';
    default:
      return inf_cause_rows[cause->code].alternative && !*cause->host;
    }
}

static char *
format_more (guint n)
{
  return g_strdup_printf (ngettext ("and %u more", "and %u more", n), n);
}

/* Returns whether @amount could seem to be within @limit if both were rounded. */
static gboolean
exceeds_barely (guint64 amount, guint64 limit)
{
  return amount > limit && amount - limit <= amount / 100;
}

static char *
format_amount (const InfCause *cause, InfUnit unit, guint64 amount)
{
  gboolean is_barely_over = exceeds_barely (cause->price_ucredits, cause->max_price_ucredits)
                            || exceeds_barely (cause->needed_ucredits, cause->free_ucredits);

  if (unit == INF_UNIT_MICROCREDITS && is_barely_over)
    return inf_localize_number (inf_credits_format_exact ((gint64)MIN (amount, G_MAXINT64)));
  if (unit == INF_UNIT_MICROCREDITS)
    return inf_localize_number (inf_credits_format_rate ((gint64)MIN (amount, G_MAXINT64), 0));
  if (unit == INF_UNIT_BYTES)
    return inf_localize_number (inf_quantity_format_size (amount));
  if (amount % G_TIME_SPAN_HOUR == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT " h", amount / G_TIME_SPAN_HOUR);
  if (amount % G_TIME_SPAN_MINUTE == 0)
    return g_strdup_printf ("%" G_GUINT64_FORMAT " min", amount / G_TIME_SPAN_MINUTE);
  return inf_quantity_format_duration ((gint64)MIN (amount, G_MAXINT64));
}

/* Returns: (transfer full): a local time, with its date unless that is today */
char *
inf_cause_format_time (gint64 unix_us)
{
  g_autoptr (GDateTime) time = g_date_time_new_from_unix_local (unix_us / G_USEC_PER_SEC);
  g_autoptr (GDateTime) now = g_date_time_new_now_local ();

  if (!time)
    return g_strdup (_ ("unknown"));
  gboolean is_today = g_date_time_get_year (time) == g_date_time_get_year (now)
                      && g_date_time_get_day_of_year (time) == g_date_time_get_day_of_year (now);
  return g_date_time_format (time, is_today ? "%R" : "%F %R");
}

static char *describe (const InfCause *cause, InfCauseStyle style);

static guint64
count_paths (const InfCause *cause)
{
  return (guint64)g_strv_length (cause->paths) + cause->n_more_paths;
}

/* Returns: (transfer full): an untrusted @path as a message shows it */
static char *
format_path (const char *path)
{
  bool is_outside = g_str_has_prefix (path, OUTSIDE_FOLDER "/");
  g_autofree char *abbreviated
      = inf_display_path (is_outside ? path + strlen (OUTSIDE_FOLDER) : path);

  return inf_sanitize_path (abbreviated);
}

static char *
format_link (const char *path, const char *target)
{
  g_autofree char *shown_path = format_path (path);
  g_autofree char *shown_target = format_path (target);

  /* Translators: a symbolic link and its target */
  return g_strdup_printf (_ ("%s (to %s)"), shown_path, shown_target);
}

static char *
format_paths (const InfCause *cause)
{
  g_auto (GStrv) shown = g_new0 (char *, INF_DISPLAY_MAX_NAMES + 1);
  guint n_targets = g_strv_length (cause->targets);

  for (guint i = 0; i < INF_DISPLAY_MAX_NAMES && cause->paths[i]; i++)
    shown[i] = i < n_targets ? format_link (cause->paths[i], cause->targets[i])
                             : format_path (cause->paths[i]);
  return inf_display_names ((const char *const *)shown, count_paths (cause));
}

/* Returns: (transfer full): the text that replaces the name of @index in a message */
static char *
format_field (const InfCause *cause, InfCauseField index, InfCauseStyle style)
{
  const InfField *field = &inf_cause_fields[index];

  switch (index)
    {
    case TIME:
      return inf_cause_format_time (cause->time_unix_us);
    case PHASE:
      return g_strdup (describe_phase (cause) ?: _ ("before its output files were downloaded"));
    case SIGNAL:
      return g_strdup_printf ("%d (%s)", cause->signal, g_strsignal (cause->signal));
    case STATUS:
      return g_strdup_printf ("%d", cause->status);
    case DURATION:
      return inf_quantity_format_duration ((gint64)MIN (cause->duration_us, G_MAXINT64));
    case FIRST:
      return describe (cause->first, style);
    case THEN:
      return describe (cause->then, style);
    case PATHS:
      return format_paths (cause);
    case DIRECTORY:
      return format_path (cause->directory);
    case OTHER_DIRECTORY:
      return format_path (cause->other_directory);
    default:
      break;
    }
  g_autoptr (GVariant) value = inf_field_get (field, cause);
  if (field->type == &inf_field_uint32)
    return g_strdup_printf ("%u", g_variant_get_uint32 (value));
  if (field->type == &inf_field_uint64)
    return format_amount (cause, field->unit, g_variant_get_uint64 (value));
  const char *string = g_variant_get_string (value, NULL);
  return *string ? inf_sanitize_line (string, -1, G_MAXSIZE) : g_strdup (_ ("unknown"));
}

/* A shell expands "~/" only outside quotes. Without a @directory, the user chooses one. */
static char *
quote_directory (const char *directory)
{
  g_autofree char *shown = inf_display_path (directory);

  if (!*directory)
    return g_strdup ("DIR");
  if (g_str_equal (shown, directory))
    return inf_hint_quote (directory);
  if (strlen (shown) <= strlen ("~/"))
    return g_steal_pointer (&shown);
  g_autofree char *rest = inf_hint_quote (shown + strlen ("~/"));
  return g_strconcat ("~/", rest, NULL);
}

/* Returns whether a command needs "--" before the paths of @cause. */
static bool
has_option_like_path (const InfCause *cause)
{
  for (char **path = cause->paths; *path; path++)
    if (**path == '-')
      return true;
  return false;
}

/* Returns: (transfer full): the paths as the last arguments of a command, or a placeholder if there
 *   are many */
static char *
quote_paths (const InfCause *cause)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  if (has_option_like_path (cause))
    g_strv_builder_add (builder, "--");
  if (count_paths (cause) > INF_DISPLAY_MAX_NAMES)
    g_strv_builder_add (builder, "FILE…");
  else
    for (char **path = cause->paths; *path; path++)
      {
        g_autofree char *word = inf_hint_quote (*path);

        g_strv_builder_add (builder, word);
      }
  g_auto (GStrv) words = g_strv_builder_end (builder);
  return g_strjoinv (" ", words);
}

/* Like format_field(), for a command. */
static char *
quote_field (const InfCause *cause, InfCauseField index, InfCauseStyle style)
{
  if (index == PATHS)
    return quote_paths (cause);
  if (index == DIRECTORY || index == OTHER_DIRECTORY)
    return quote_directory (index == DIRECTORY ? cause->directory : cause->other_directory);
  if (index == OTHER && !*cause->other)
    return g_strdup ("");
  g_autofree char *text = format_field (cause, index, style);
  return inf_hint_quote (text);
}

static const char *
get_template (const InfCause *cause)
{
  const InfCauseRow *row = &inf_cause_rows[cause->code];
  guint64 count
      = inf_cause_code_has_field (cause->code, PATHS) ? count_paths (cause) : cause->found;

  if (wants_alternative (cause))
    return _ (row->alternative);
  return row->plural ? ngettext (row->text, row->plural, count) : _ (row->text);
}

/* Returns: the field of @cause that a template calls @name, or CODE if it has none */
static InfCauseField
find_field (const InfCause *cause, const char *name)
{
  for (const InfCauseField *field = inf_cause_rows[cause->code].fields; *field != CODE; field++)
    if (g_str_equal (inf_cause_fields[*field].name, name))
      return *field;
  return g_str_equal (name, "phase") ? PHASE : CODE;
}

typedef char *(*FormatFunc) (const InfCause *cause, InfCauseField index, InfCauseStyle style);

/* Appends @template, with each {name} replaced. Replacements are never scanned again. */
static void
append_template (GString *text, const char *template, const InfCause *cause, InfCauseStyle style,
                 FormatFunc format)
{
  g_auto (GStrv) parts = g_strsplit_set (template, "{}", -1);

  for (guint i = 0; parts[i]; i++)
    {
      if (i % 2 == 0)
        g_string_append (text, parts[i]);
      else if (!*parts[i])
        g_string_append (text, "{}");
      else if (g_str_equal (parts[i], "file"))
        g_string_append (text, has_option_like_path (cause) ? "-- FILE" : "FILE");
      else if (g_str_equal (parts[i], "count"))
        g_string_append_printf (text, "%" G_GUINT64_FORMAT, count_paths (cause));
      else
        {
          g_autofree char *value = format (cause, find_field (cause, parts[i]), style);

          g_string_append (text, value);
        }
    }
}

/* Returns: (transfer full): "NAME: reason" for each host that @cause (nullable) rejects, or "" */
char *
inf_cause_list_unusable (const InfCause *cause, const char *separator)
{
  if (!cause)
    return g_strdup ("");
  if (cause->unusable->len == 0)
    return inf_cause_list_unusable (cause->then ?: cause->first, separator);

  GString *text = g_string_new (NULL);
  guint n_shown = MIN (cause->unusable->len, INF_DISPLAY_MAX_NAMES);
  guint n_more = cause->n_more_unusable + cause->unusable->len - n_shown;
  for (guint i = 0; i < n_shown; i++)
    {
      const InfUnusableHost *host = cause->unusable->pdata[i];
      g_autofree char *reason = describe (host->cause, INF_CAUSE_STYLE_SENTENCE);

      g_string_append_printf (text, "%s%s: %s", i == 0 ? "" : separator, host->name, reason);
    }
  g_autofree char *more = format_more (n_more);
  if (n_more > 0)
    g_string_append_printf (text, "%s%s", separator, more);
  return g_string_free (text, FALSE);
}

static gboolean
is_message (InfCauseStyle style)
{
  return style == INF_CAUSE_STYLE_MESSAGE || style == INF_CAUSE_STYLE_DETAILED;
}

static bool
is_exit (InfCauseCode code)
{
  return inf_cause_code_has_field (code, STATUS) || inf_cause_code_has_field (code, SIGNAL);
}

static char *
describe (const InfCause *cause, InfCauseStyle style)
{
  if (!cause)
    return g_strdup (_ ("unknown"));
  if (cause->code == INF_CAUSE_STORED_TEXT)
    return inf_hint_remove (cause->text);
  if (cause->code == INF_CAUSE_SYSTEM_MESSAGE)
    return g_strdup (*cause->detail ? cause->detail : _ ("unknown"));
  g_autofree char *detail
      = cause->because ? describe (cause->because, style) : g_strdup (cause->detail);
  /* These details are complete messages, which the code's text would only repeat. */
  if (is_message (style) && *detail
      && (cause->code == INF_CAUSE_SAVING_FAILED || cause->code == INF_CAUSE_NODE_FAILED
          || cause->code == INF_CAUSE_INCOMPATIBLE_PROGRAM
          || cause->code == INF_CAUSE_AWAITING_JOB))
    return g_steal_pointer (&detail);

  GString *text = g_string_new (NULL);
  bool is_loss = inf_cause_code_has_field (cause->code, PHASE);
  /* After the loss of a host, an exit status only shows how the program reacted. */
  gboolean adds_then = cause->then && !inf_cause_code_has_field (cause->code, THEN)
                       && !is_exit (cause->then->code);
  g_autofree char *then = adds_then ? describe (cause->then, style) : NULL;

  append_template (text, get_template (cause), cause, style, format_field);
  if (style == INF_CAUSE_STYLE_DETAILED && cause->unusable->len > 0)
    {
      g_autofree char *unusable = inf_cause_list_unusable (cause, "; ");
      g_string_append_printf (text, " (%s)", unusable);
    }
  /* The detail of a step, and that of a job from an older release, already ends with the line. */
  gboolean adds_line = !g_str_has_suffix (detail, cause->error_line);
  gboolean adds_details = style != INF_CAUSE_STYLE_SUMMARY || adds_line;
  if (*detail && adds_details)
    g_string_append_printf (text, is_loss || adds_line ? " (%s)" : ": %s", detail);
  if (adds_line && style != INF_CAUSE_STYLE_SUMMARY)
    g_string_append_printf (text, ": %s", cause->error_line);
  if (*cause->last_file)
    /* Translators: this follows the reason why a program has failed; %s is the name of a file */
    g_string_append_printf (text, _ ("; it last wrote %s"), cause->last_file);
  if (then)
    g_string_append_printf (text, "; %s", then);
  else if (*cause->advice)
    g_string_append_printf (text, "; %s", cause->advice);
  return g_string_free (text, FALSE);
}

/* A field may be the name of a node, which keeps its case. @cause may be %NULL. */
static gboolean
starts_with_field (const InfCause *cause)
{
  if (!cause)
    return FALSE;
  const char *text = get_template (cause);

  return g_str_has_prefix (text, "{first}") ? starts_with_field (cause->first) : *text == '{';
}

/* Returns: (transfer full): @text, which describes @cause, as a sentence */
static char *
make_sentence (const InfCause *cause, const char *prefix, const char *text)
{
  if (!*text)
    return g_strdup ("");
  const char *rest = *prefix || starts_with_field (cause) ? text : g_utf8_next_char (text);
  g_autofree char *initial = g_utf8_strup (text, rest - text);
  /* The user would copy a period together with the path. */
  bool ends_with_path = g_str_has_suffix (get_template (cause), "{other-directory}");
  gboolean has_end = ends_with_path || strchr (".!?", text[strlen (text) - 1]) != NULL;

  return g_strconcat (prefix, initial, rest, has_end ? "" : ".", NULL);
}

/* Returns: (transfer full): a newline and the line with the remedy of @notice, or "" */
char *
inf_cause_format_shell_remedy (const InfCause *notice)
{
  const char *template = inf_cause_rows[notice->code].shell_remedy;
  g_autoptr (GString) line = g_string_new (NULL);

  if (!template)
    return notice->because ? inf_cause_format_shell_remedy (notice->because) : g_strdup ("");
  append_template (line, template, notice, INF_CAUSE_STYLE_MESSAGE, quote_field);
  /* A file name must not start a line of its own. */
  return g_strconcat (INF_HINT, g_strdelimit (g_strchomp (line->str), "\n", '?'), NULL);
}

static char *
explain_for_terminal (const InfCause *notice)
{
  static const char *const prefixes[] = { "", "", "Warning: ", "Error: " };

  if (notice->code == INF_CAUSE_STORED_TEXT)
    return g_strdup (notice->text);
  g_autofree char *text = describe (notice, INF_CAUSE_STYLE_MESSAGE);
  g_autofree char *sentence = make_sentence (notice, prefixes[notice->severity], text);
  g_autofree char *remedy = inf_cause_format_shell_remedy (notice);

  return g_strconcat (sentence, remedy, NULL);
}

/**
 * inf_cause_explain:
 * @cause: (nullable): from inf_cause_copy() or inf_cause_from_variant()
 *
 * Returns: (transfer full) (nullable): what @cause says, in the user's language in the apps, and in
 *   English elsewhere; %NULL if @cause is %NULL
 */
char *
inf_cause_explain (const InfCause *cause, InfCauseStyle style)
{
  if (!cause)
    return NULL;
  if (style == INF_CAUSE_STYLE_TERMINAL)
    return explain_for_terminal (cause);
  g_autofree char *text = describe (cause, style);

  return is_message (style) ? g_steal_pointer (&text) : make_sentence (cause, "", text);
}

/* Explains the @cause of a suspended job to a user who can already see its state. */
char *
inf_cause_explain_suspension (const InfCause *cause, InfCauseStyle style)
{
  if (!cause || !cause->first)
    return inf_cause_explain (cause, style);
  InfCause why = *cause->first;

  why.then = cause->then;
  return inf_cause_explain (&why, style);
}
