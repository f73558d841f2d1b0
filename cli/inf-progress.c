#include "cli/inf-progress.h"

#include "cli/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Shows a job's progress on standard error. On a terminal, one line is redrawn. Otherwise a new
 * line is printed for each state and for every 10 % of progress. */

#define BAR_CELLS 20
#define DEFAULT_WIDTH 80
/* The text of a blocked job contains changing times or byte counts, so it is printed only this
 * often. */
#define BLOCKED_INTERVAL_US G_TIME_SPAN_MINUTE

struct _InfProgress
{
  gboolean is_terminal;
  gboolean is_drawn;
  GVariant *job;
  char *last_line;
  char *last_reason; /* the reason in @last_line */
  char *end_reason;  /* why the attempt is ending; not yet printed */
  gint64 blocked_us; /* when @last_line was printed; 0 if not blocked */
};

InfProgress *
inf_progress_new (void)
{
  InfProgress *progress = g_new0 (InfProgress, 1);

  progress->is_terminal = inf_terminal_is_stderr ();
  return progress;
}

void
inf_progress_free (InfProgress *progress)
{
  if (!progress)
    return;
  inf_progress_hide (progress);
  g_clear_pointer (&progress->job, g_variant_unref);
  g_free (progress->last_line);
  g_free (progress->last_reason);
  g_free (progress->end_reason);
  g_free (progress);
}

static const char *
lookup_text (GVariant *job, const char *key)
{
  const char *text = "";

  g_variant_lookup (job, key, "&s", &text);
  return text;
}

static double
lookup_fraction (GVariant *job)
{
  double fraction = -1;

  g_variant_lookup (job, "progress", "d", &fraction);
  return fraction >= 0 ? MIN (fraction, 1) : -1;
}

static char *
format_spent (GVariant *job)
{
  g_autofree char *credits = NULL;
  guint64 ucredits = 0;

  g_variant_lookup (job, "spent", "t", &ucredits);
  if (!ucredits)
    return g_strdup ("");
  credits = inf_quantity_format_credits ((gint64)MIN (ucredits, (guint64)G_MAXINT64));
  return g_strdup_printf ("  %s credits", credits);
}

static gboolean
is_blocked (GVariant *job)
{
  gboolean blocked = FALSE;

  g_variant_lookup (job, "blocked", "b", &blocked);
  return blocked;
}

/* Returns the job's reason if it has one, otherwise the program's progress text. */
static const char *
choose_detail (GVariant *job)
{
  const char *reason = lookup_text (job, "reason");

  return *reason ? reason : lookup_text (job, "progress-text");
}

/**
 * inf_progress_render_bar:
 * @job: a job dictionary from org.infinitygrid.Jobs1
 *
 * Returns: (transfer full): an escaped status line, at most @width columns wide
 */
char *
inf_progress_render_bar (GVariant *job, gsize width)
{
  g_autoptr (GString) line = g_string_new (NULL);
  g_autofree char *spent = format_spent (job);
  g_autofree char *safe = NULL;
  double fraction = lookup_fraction (job);
  const char *detail = choose_detail (job);

  g_string_append_printf (line, "%-10s", lookup_text (job, "state"));
  if (fraction >= 0)
    {
      guint n_full = (guint)(fraction * BAR_CELLS);
      g_string_append (line, " [");
      for (guint i = 0; i < BAR_CELLS; i++)
        g_string_append_c (line, i < n_full ? '#' : '.');
      g_string_append_printf (line, "] %3.0f%%", fraction * 100);
    }
  g_string_append (line, spent);
  if (*detail)
    g_string_append_printf (line, "  %s", detail);
  safe = inf_text_make_safe (line->str);
  return inf_text_fit (safe, MAX (width, 1));
}

static gboolean
is_ending (GVariant *job)
{
  static const char *const states[] = { "collecting", "settling", "saving", NULL };

  return g_strv_contains (states, lookup_text (job, "state"));
}

static const char *
lookup_reason (GVariant *job)
{
  if (is_blocked (job))
    return lookup_text (job, "progress-text");
  return is_ending (job) ? "" : lookup_text (job, "reason");
}

static char *
render_line (GVariant *job, const char *reason)
{
  GString *line = g_string_new (lookup_text (job, "state"));
  double fraction = lookup_fraction (job);
  guint32 attempt = 1;

  g_variant_lookup (job, "attempt", "u", &attempt);
  if (attempt > 1)
    g_string_append_printf (line, " (attempt %u)", attempt);
  if (fraction >= 0.1)
    g_string_append_printf (line, " %d%%", (int)(fraction * 10 + 1e-9) * 10);
  if (*reason)
    g_string_append_printf (line, ": %s", reason);
  return g_string_free (line, FALSE);
}

/**
 * inf_progress_render_line:
 * @job: a job dictionary from org.infinitygrid.Jobs1
 *
 * Returns: (transfer full): a status line for logs, with the progress rounded down to 10 %
 */
char *
inf_progress_render_line (GVariant *job)
{
  return render_line (job, lookup_reason (job));
}

static void
draw_bar (InfProgress *progress)
{
  gsize width = inf_terminal_get_width (STDERR_FILENO);
  g_autofree char *bar
      = inf_progress_render_bar (progress->job, (width ? width : DEFAULT_WIDTH) - 1);

  if (inf_terminal_wants_color ())
    fprintf (stderr, "\r\x1b[K\x1b[1m%s\x1b[0m", bar);
  else
    fprintf (stderr, "\r\x1b[K%s", bar);
  fflush (stderr);
  progress->is_drawn = TRUE;
}

/* The final report says why the job ended, so that reason is printed here only if a retry follows.
 */
static void
report_retry (InfProgress *progress)
{
  g_autofree char *reason = g_steal_pointer (&progress->end_reason);

  if (is_ending (progress->job))
    progress->end_reason = g_strdup (lookup_text (progress->job, "reason"));
  else if (reason && *reason && !g_str_equal (reason, lookup_reason (progress->job)))
    inf_terminal_message ("retrying: %s", reason);
}

static void
print_line (InfProgress *progress)
{
  const char *reason = lookup_reason (progress->job);
  g_autofree char *line = inf_progress_render_line (progress->job);
  gint64 blocked_us = is_blocked (progress->job) ? g_get_monotonic_time () : 0;

  if (g_strcmp0 (line, progress->last_line) == 0
      || (blocked_us && progress->blocked_us
          && blocked_us - progress->blocked_us < BLOCKED_INTERVAL_US))
    return;
  progress->blocked_us = blocked_us;
  g_autofree char *shown
      = render_line (progress->job, g_strcmp0 (reason, progress->last_reason) == 0 ? "" : reason);
  inf_terminal_message ("%s", shown);
  g_free (progress->last_reason);
  progress->last_reason = g_strdup (reason);
  g_free (progress->last_line);
  progress->last_line = g_steal_pointer (&line);
}

/**
 * inf_progress_update:
 *
 * Stores @job for inf_progress_show(). If standard error is not a terminal, prints any change.
 */
void
inf_progress_update (InfProgress *progress, GVariant *job)
{
  g_variant_ref (job);
  g_clear_pointer (&progress->job, g_variant_unref);
  progress->job = job;
  if (progress->is_terminal)
    return;
  report_retry (progress);
  print_line (progress);
}

/**
 * inf_progress_show:
 *
 * Draws the status line if standard error is a terminal. The cursor must be at the start of a line.
 */
void
inf_progress_show (InfProgress *progress)
{
  if (progress->is_terminal && progress->job)
    draw_bar (progress);
}

/**
 * inf_progress_hide:
 *
 * Erases the status line so that other text can be printed.
 */
void
inf_progress_hide (InfProgress *progress)
{
  if (!progress->is_drawn)
    return;
  fputs ("\r\x1b[K", stderr);
  fflush (stderr);
  progress->is_drawn = FALSE;
}
