#pragma once

#include <glib.h>

#define INF_HOURS_ALL_DAYS 0x7f
#define INF_HOURS_DAY_END 1440

/**
 * InfHours:
 * @days: the days on which sharing starts; bit 0 is Monday and bit 6 is Sunday
 * @from: the start, in minutes since midnight
 * @to: the end, in minutes since midnight; on the next day unless it is after @from
 * @is_limited: %FALSE to share at all times
 * @is_exact: %FALSE if this only approximates a more complex schedule
 * @whole_days: the days that are shared from midnight to midnight, with the bits of @days
 *
 * The schedule as the Sharing page shows it: one time range on some days, and some whole days.
 */
typedef struct
{
  guint days;
  guint from;
  guint to;
  gboolean is_limited;
  gboolean is_exact;
  guint whole_days;
} InfHours;

void inf_hours_read (InfHours *hours, GVariant *rule);
GVariant *inf_hours_write (const InfHours *hours);
