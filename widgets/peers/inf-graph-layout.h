#pragma once

#include <glib.h>

/**
 * InfGraphPoint:
 *
 * A point in a drawing with its center at (0, 0) and a radius of 1.
 */
typedef struct
{
  double x;
  double y;
} InfGraphPoint;

void inf_graph_layout_place (const gint64 *rtts_us, guint n_rtts, InfGraphPoint *ret_points);
double inf_graph_layout_get_distance (gint64 rtt_us);
