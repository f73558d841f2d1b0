#include "widgets/plot/inf-axis.h"

#include <math.h>

#define MIN_MAGNITUDE 1e-290
#define MAX_MAGNITUDE 1e300
#define MAX_PLAIN_EXPONENT 4

/* Rounds @step up to 1, 2 or 5 times a power of ten. */
static double
round_up_step (double step)
{
  double power = pow (10, floor (log10 (step)));
  double fraction = step / power;

  if (fraction <= 1)
    return power;
  if (fraction <= 2)
    return 2 * power;
  if (fraction <= 5)
    return 5 * power;
  return 10 * power;
}

static void
set_steps (InfAxis *axis, double lowest, double highest, double step)
{
  axis->step = step;
  axis->lower = floor (lowest / step) * step;
  axis->upper = fmax (ceil (highest / step) * step, axis->lower + step);
  axis->n_ticks = (guint)lround ((axis->upper - axis->lower) / step) + 1;
}

/**
 * inf_axis_fit:
 * @axis: (out caller-allocates): the result
 * @max_ticks: at least 3
 *
 * Computes an axis that covers @lowest to @highest with ticks at round numbers (Heckbert, "Nice
 * numbers for graph labels", Graphics Gems, 1990).
 */
void
inf_axis_fit (InfAxis *axis, double lowest, double highest, guint max_ticks)
{
  double step;

  max_ticks = MAX (max_ticks, 2);
  /* Use a default range if the values are not finite or too close for floating-point precision. */
  if (!isfinite (lowest) || !isfinite (highest) || highest - lowest <= fabs (highest) * 1e-9)
    {
      lowest = isfinite (lowest) ? lowest : 0;
      highest = lowest + 1;
    }
  step = round_up_step ((highest - lowest) / (max_ticks - 1));
  set_steps (axis, lowest, highest, step);
  /* Rounding both ends outward can add a tick. */
  while (axis->n_ticks > max_ticks)
    {
      step = round_up_step (step * 1.5);
      set_steps (axis, lowest, highest, step);
    }
}

/* Like inf_axis_fit(), but for any finite numbers. The axis ends near ±1e300, so that its length is
 * finite. Numbers that cannot be told apart are in its middle. */
void
inf_axis_fit_any (InfAxis *axis, double lowest, double highest, guint max_ticks)
{
  lowest = CLAMP (lowest, -MAX_MAGNITUDE, MAX_MAGNITUDE);
  highest = CLAMP (highest, -MAX_MAGNITUDE, MAX_MAGNITUDE);
  double magnitude = fmax (fabs (lowest), fabs (highest));
  double margin = 0;

  if (magnitude < MIN_MAGNITUDE)
    margin = 1;
  else if (highest - lowest <= magnitude * 1e-9)
    margin = magnitude / 10;
  inf_axis_fit (axis, lowest - margin, highest + margin, max_ticks);
}

/* Like inf_axis_fit(), for the exponents of a logarithmic axis, whose ticks are whole numbers. */
void
inf_axis_fit_exponents (InfAxis *axis, double lowest, double highest, guint max_ticks)
{
  inf_axis_fit (axis, floor (lowest), ceil (highest), max_ticks);
  if (axis->step < 1)
    set_steps (axis, lowest, highest, 1);
}

/* Returns: (transfer full): ten to the power of a tick of inf_axis_fit_exponents() */
char *
inf_axis_format_power (const InfAxis *axis, guint index)
{
  int exponent = (int)lround (inf_axis_get_tick (axis, index));

  if (ABS (exponent) <= MAX_PLAIN_EXPONENT)
    return g_strdup_printf ("%g", pow (10, exponent));
  return g_strdup_printf ("1e%d", exponent);
}

/* Returns: (transfer full): the number at a tick, with enough digits to differ from the others */
char *
inf_axis_format_tick (const InfAxis *axis, guint index)
{
  /* Counting steps makes 0 exact, and adding 0 removes its sign. */
  double value = (round (axis->lower / axis->step) + index + 0.0) * axis->step;
  double n_steps = fmax (fabs (axis->lower), fabs (axis->upper)) / axis->step;
  int n_digits = (int)ceil (log10 (n_steps)) + 1;

  return g_strdup_printf ("%.*g", MAX (n_digits, 6), value);
}

/* Returns the shortest round interval, such as 15 minutes, that divides @span_us into at most
 * @max_steps parts. */
gint64
inf_axis_choose_time_step (gint64 span_us, guint max_steps)
{
  static const int steps_s[]
      = { 1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 900, 1800, 3600, 7200, 10800, 21600, 43200 };
  double step_us = fmax ((double)span_us / MAX (max_steps, 1), 1);

  if (step_us < G_TIME_SPAN_SECOND)
    return llround (round_up_step (step_us));
  for (guint i = 0; i < G_N_ELEMENTS (steps_s); i++)
    if (steps_s[i] * G_TIME_SPAN_SECOND >= step_us)
      return steps_s[i] * G_TIME_SPAN_SECOND;
  return (gint64)ceil (step_us / G_TIME_SPAN_DAY) * G_TIME_SPAN_DAY;
}

/* Returns the value of the tick with the zero-based @index. */
double
inf_axis_get_tick (const InfAxis *axis, guint index)
{
  return axis->lower + axis->step * index;
}

/* Maps @value to 0 at the lower end and 1 at the upper end, without clamping. */
double
inf_axis_get_fraction (const InfAxis *axis, double value)
{
  return (value - axis->lower) / (axis->upper - axis->lower);
}
