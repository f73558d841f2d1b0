#include "cli/inf-progress.h"

#include "cli/inf-quantity.h"
#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Shows a job's progress on standard error. A terminal gets one line that is redrawn; anything else
 * gets a line for each step and each tenth of the work. */

#define BAR_CELLS 20
#define DEFAULT_WIDTH 80
/* What holds a job up has seconds or bytes in it, which change all the time. */
#define HELD_UP_AGAIN_US G_TIME_SPAN_MINUTE

struct _InfProgress
{
  gboolean is_terminal;
  gboolean is_drawn;
  GVariant *job;
  char *last_line;
  char *last_reason; /* of that line */
  char *end_reason;  /* why the attempt is ending; not printed yet */
  gint64 held_up_us; /* when that line was printed, if it says what holds the job up; else 0 */
};

/**
 * inf_progress_new:
 *
 * Returns: (transfer full): a display of one job's progress on standard error
 */
InfProgress *
inf_progress_new (void)
{
  InfProgress *progress = g_new0 (InfProgress, 1);

  progress->is_terminal = inf_terminal_is_messages ();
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
is_held_up (GVariant *job)
{
  gboolean is_so = FALSE;

  g_variant_lookup (job, "held-up", "b", &is_so);
  return is_so;
}

/* Why it waits, or else what the program says. */
static const char *
choose_words (GVariant *job)
{
  const char *reason = lookup_text (job, "reason");

  return *reason ? reason : lookup_text (job, "progress-text");
}

/**
 * inf_progress_render_bar:
 * @job: a job, as org.infinitygrid.Jobs1 describes it
 * @width: columns there are
 *
 * Returns: (transfer full): one line about it, safe for a terminal, at most @width columns wide
 */
char *
inf_progress_render_bar (GVariant *job, gsize width)
{
  g_autoptr (GString) line = g_string_new (NULL);
  g_autofree char *spent = format_spent (job);
  g_autofree char *safe = NULL;
  double fraction = lookup_fraction (job);
  const char *words = choose_words (job);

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
  if (*words)
    g_string_append_printf (line, "  %s", words);
  safe = inf_text_make_safe (line->str);
  return inf_text_fit (safe, MAX (width, 1));
}

static gboolean
is_ending (GVariant *job)
{
  static const char *const states[] = { "collecting", "settling", "keeping", NULL };

  return g_strv_contains (states, lookup_text (job, "state"));
}

static const char *
lookup_reason (GVariant *job)
{
  if (is_held_up (job))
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
 * @job: a job, as org.infinitygrid.Jobs1 describes it
 *
 * Returns: (transfer full): one line about it that stays the same until a reader of a log would
 *   want another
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
  gint64 held_up_us = is_held_up (progress->job) ? g_get_monotonic_time () : 0;

  if (g_strcmp0 (line, progress->last_line) == 0
      || (held_up_us && progress->held_up_us
          && held_up_us - progress->held_up_us < HELD_UP_AGAIN_US))
    return;
  progress->held_up_us = held_up_us;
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
 * @progress: a display
 * @job: the job as it is now
 *
 * Remembers @job for inf_progress_show(); away from a terminal, says what is new.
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
 * @progress: a display
 *
 * Draws the line, when this is a terminal. The cursor must be at the beginning of a line.
 */
void
inf_progress_show (InfProgress *progress)
{
  if (progress->is_terminal && progress->job)
    draw_bar (progress);
}

/**
 * inf_progress_hide:
 * @progress: a display
 *
 * Takes the line away, so that something else can be printed.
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
