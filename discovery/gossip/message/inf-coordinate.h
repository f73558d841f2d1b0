#pragma once

#include <glib.h>

#define INF_COORDINATE_SIZE_BYTES 10
#define INF_COORDINATE_MAX_US 2000000

/**
 * InfCoordinate:
 * @x_us: the node's x position in a plane whose distances are round-trip times
 * @y_us: the node's y position in that plane
 * @height_us: the latency that the node's access link adds to every path
 * @error: the relative error estimate in (0, 1], or 0 if the coordinate is unknown
 *
 * A Vivaldi network coordinate. It predicts the round-trip time between nodes that have never
 * exchanged a datagram.
 */
typedef struct
{
  float x_us;
  float y_us;
  float height_us;
  float error;
} InfCoordinate;

/**
 * InfVivaldi:
 * @own: this node's coordinate
 * @mean_residual_us: the moving average of the difference between measured and predicted times
 *
 * The state of the Vivaldi algorithm. Initialize it with inf_vivaldi_init(); it needs no cleanup.
 */
typedef struct
{
  InfCoordinate own;
  float mean_residual_us;
} InfVivaldi;

gboolean inf_coordinate_is_known (const InfCoordinate *coordinate);
guint inf_coordinate_get_distance_us (const InfCoordinate *a, const InfCoordinate *b);
float inf_coordinate_get_norm_us (const InfCoordinate *coordinate);
float inf_coordinate_get_shift_us (const InfCoordinate *a, const InfCoordinate *b);

void inf_coordinate_to_bytes (const InfCoordinate *coordinate,
                              guint8 ret_data[INF_COORDINATE_SIZE_BYTES]);
gboolean inf_coordinate_from_bytes (const guint8 *data, gsize size_bytes,
                                    InfCoordinate *ret_coordinate);

void inf_vivaldi_init (InfVivaldi *vivaldi);
void inf_vivaldi_update (InfVivaldi *vivaldi, const InfCoordinate *other, guint rtt_us,
                         guint32 random);
