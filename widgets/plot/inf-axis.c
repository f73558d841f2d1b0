#include "widgets/plot/inf-axis.h"

#include <math.h>

/* The minimum axis range: 0.01 credits. Labels resolve 0.0001 credits. */
#define MIN_UCREDITS 10000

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

/**
 * inf_axis_fit_binary:
 *
 * Like inf_axis_fit() from 0, but with a power of two as the step so that byte labels are round.
 * @max_ticks must be at least 2.
 */
void
inf_axis_fit_binary (InfAxis *axis, double highest, guint max_ticks)
{
  double step;

  max_ticks = MAX (max_ticks, 2);
  if (!isfinite (highest) || highest < 1)
    highest = 1;
  step = exp2 (ceil (log2 (highest / (max_ticks - 1))));
  set_steps (axis, 0, highest, step);
}

/**
 * inf_axis_fit_credits:
 *
 * Like inf_axis_fit() from 0, for microcredits. A minimum range keeps the labels distinct.
 * @max_ticks must be at least 3.
 */
void
inf_axis_fit_credits (InfAxis *axis, double highest, guint max_ticks)
{
  inf_axis_fit (axis, 0, isfinite (highest) ? fmax (highest, MIN_UCREDITS) : MIN_UCREDITS,
                max_ticks);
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
