#include "widgets/peers/inf-graph-layout.h"

#include <math.h>

/* The scale of the graph, whose radius is 1. No peer is closer to the center than NEAREST, or
 * the labels would overlap. From there to the edge, distance is logarithmic in the round-trip
 * time, from 0.1 ms to 1 s. */
#define NEAREST 0.38
#define NEAREST_US 100.0
#define DECADES 4.0

/**
 * inf_graph_layout_get_distance:
 *
 * Returns the distance from the center for a round-trip time, from 0.38 to 1. A negative (unknown)
 * time maps to 1.
 */
double
inf_graph_layout_get_distance (gint64 rtt_us)
{
  double decades;

  if (rtt_us < 0)
    return 1;
  decades = log10 (fmax ((double)rtt_us, NEAREST_US) / NEAREST_US);
  return NEAREST + (1 - NEAREST) * fmin (decades / DECADES, 1);
}

/**
 * inf_graph_layout_place:
 * @rtts_us: (array length=n_rtts): the round-trip time to each neighbor
 * @ret_points: (out caller-allocates) (array length=n_rtts): their positions
 *
 * Places neighbors at equal angles, clockwise from the top. The angles depend only on the order, so
 * a change in one round-trip time does not move the other nodes.
 */
void
inf_graph_layout_place (const gint64 *rtts_us, guint n_rtts, InfGraphPoint *ret_points)
{
  for (guint i = 0; i < n_rtts; i++)
    {
      double angle = 2 * G_PI * i / n_rtts - G_PI / 2;
      double distance = inf_graph_layout_get_distance (rtts_us[i]);

      ret_points[i] = (InfGraphPoint){ distance * cos (angle), distance * sin (angle) };
    }
}
