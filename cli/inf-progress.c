#include "cli/inf-progress.h"

#include "cli/inf-terminal.h"
#include "cli/inf-text.h"

#include <stdio.h>
#include <unistd.h>

/* Shows progress on standard error. On a terminal, one line is redrawn. Otherwise a new line is
 * printed for each label and for every 10 % of progress, and with details after a long silence. */

#define BAR_CELLS 20
#define DEFAULT_WIDTH 80

struct _InfProgress
{
  gboolean is_terminal;
  gboolean is_drawn;
  gboolean is_delayed;
  gint64 printed_us;
  char *last_line;
};

InfProgress *
inf_progress_new (void)
{
  InfProgress *progress = g_new0 (InfProgress, 1);

  progress->is_terminal = inf_terminal_is_stderr ();
  progress->printed_us = g_get_monotonic_time ();
  return progress;
}

/* Like inf_progress_new(), but without a terminal, an operation that ends soon prints nothing. */
InfProgress *
inf_progress_new_delayed (void)
{
  InfProgress *progress = inf_progress_new ();

  progress->is_delayed = TRUE;
  return progress;
}

void
inf_progress_free (InfProgress *progress)
{
  if (!progress)
    return;
  inf_progress_hide (progress);
  g_free (progress->last_line);
  g_free (progress);
}

static char *
render_cells (const char *label, double fraction, const char *detail, guint n_cells)
{
  g_autoptr (GString) line = g_string_new (label);

  if (fraction >= 0 && n_cells > 0)
    {
      guint n_full = (guint)(MIN (fraction, 1) * n_cells);

      g_string_append (line, " [");
      for (guint i = 0; i < n_cells; i++)
        g_string_append_c (line, i < n_full ? '#' : '.');
      g_string_append_c (line, ']');
    }
  if (fraction >= 0)
    g_string_append_printf (line, " %3.0f%%", MIN (fraction, 1) * 100);
  if (*detail)
    g_string_append_printf (line, "  %s", detail);
  return inf_text_make_safe (line->str);
}

/**
 * inf_progress_render_bar:
 *
 * Shortens or omits the bar if that lets all of @detail fit.
 *
 * Returns: (transfer full): an escaped status line, at most @width columns wide
 */
char *
inf_progress_render_bar (const char *label, double fraction, const char *detail, gsize width)
{
  static const guint cell_counts[] = { BAR_CELLS, BAR_CELLS / 2, 0 };

  for (guint i = 0; i < G_N_ELEMENTS (cell_counts); i++)
    {
      g_autofree char *line = render_cells (label, fraction, detail, cell_counts[i]);

      if (inf_text_get_width (line) <= width)
        return g_steal_pointer (&line);
    }
  g_autofree char *line = render_cells (label, fraction, detail, BAR_CELLS / 2);
  return inf_text_fit (line, MAX (width, 1));
}

/**
 * inf_progress_render_line:
 *
 * Returns: (transfer full): a status line for logs, with the progress rounded down to 10 %
 */
char *
inf_progress_render_line (const char *label, double fraction)
{
  if (fraction >= 0.1)
    return g_strdup_printf ("%s %d%%", label, (int)(MIN (fraction, 1) * 10 + 1e-9) * 10);
  return g_strdup (label);
}

/* Returns whether this process is a background job of the shell. The terminal's last line then
 * belongs to the shell's prompt. */
static gboolean
is_in_background (void)
{
  pid_t foreground = tcgetpgrp (STDERR_FILENO);

  return foreground > 0 && foreground != getpgrp ();
}

static void
draw_bar (InfProgress *progress, const char *label, double fraction, const char *detail)
{
  gsize width = inf_terminal_get_width (STDERR_FILENO);
  /* Some terminals wrap as soon as the last column is filled. */
  g_autofree char *bar
      = inf_progress_render_bar (label, fraction, detail, (width ? width : DEFAULT_WIDTH) - 1);

  progress->is_drawn = !is_in_background ();
  if (!progress->is_drawn)
    return;
  if (inf_terminal_wants_color ())
    fprintf (stderr, "\r\x1b[K\x1b[1m%s\x1b[0m", bar);
  else
    fprintf (stderr, "\r\x1b[K%s", bar);
  fflush (stderr);
}

/**
 * inf_progress_update:
 * @fraction: the completed part, from 0 to 1, or %INF_PROGRESS_UNKNOWN
 * @detail: extra text, such as sizes; may be empty
 *
 * Shows the progress. On a terminal, this overwrites the line that the cursor is in.
 */
void
inf_progress_update (InfProgress *progress, const char *label, double fraction, const char *detail)
{
  if (progress->is_terminal)
    {
      draw_bar (progress, label, fraction, detail);
      return;
    }
  g_autofree char *line = inf_progress_render_line (label, fraction);
  g_autofree char *safe_detail = inf_text_make_safe (detail);
  gint64 now_us = g_get_monotonic_time ();
  if (*detail && now_us - progress->printed_us >= INF_PROGRESS_INTERVAL_US)
    inf_terminal_message ("%s: %s", line, safe_detail);
  else if (!progress->is_delayed && g_strcmp0 (line, progress->last_line) != 0)
    inf_terminal_message ("%s", line);
  else
    return;
  progress->printed_us = now_us;
  g_free (progress->last_line);
  progress->last_line = g_steal_pointer (&line);
}

/**
 * inf_progress_hide:
 *
 * Erases the status line so that other text can be printed.
 */
void
inf_progress_hide (InfProgress *progress)
{
  if (progress->is_drawn && !is_in_background ())
    {
      fputs ("\r\x1b[K", stderr);
      fflush (stderr);
    }
  progress->is_drawn = FALSE;
}

/* Shows that @n_done of @n_all items are done, unless that is all. */
void
inf_progress_count (InfProgress *progress, const char *label, guint n_done, guint n_all)
{
  g_autofree char *detail = g_strdup_printf ("%u of %u", n_done, n_all);

  if (n_done < n_all)
    inf_progress_update (progress, label, (double)n_done / n_all, detail);
}
