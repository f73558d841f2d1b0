#pragma once

#include <glib.h>

/**
 * InfAxis:
 * @step: the distance between ticks
 * @n_ticks: the number of ticks, including @lower and @upper
 *
 * An axis whose step is 1, 2 or 5 times a power of ten.
 */
typedef struct
{
  double lower;
  double upper;
  double step;
  guint n_ticks;
} InfAxis;

void inf_axis_fit (InfAxis *axis, double lowest, double highest, guint max_ticks);
void inf_axis_fit_any (InfAxis *axis, double lowest, double highest, guint max_ticks);
void inf_axis_fit_exponents (InfAxis *axis, double lowest, double highest, guint max_ticks);
char *inf_axis_format_tick (const InfAxis *axis, guint index);
char *inf_axis_format_power (const InfAxis *axis, guint index);
gint64 inf_axis_choose_time_step (gint64 span_us, guint max_steps);
double inf_axis_get_tick (const InfAxis *axis, guint index);
double inf_axis_get_fraction (const InfAxis *axis, double value);
