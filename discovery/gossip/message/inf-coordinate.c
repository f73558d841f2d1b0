/* Vivaldi network coordinates (Dabek, Cox, Kaashoek, Morris: "Vivaldi: A Decentralized Network
 * Coordinate System", SIGCOMM 2004), with the adaptive timestep of section 3.4 and the height
 * vectors of section 5.4. Each sample acts as a spring between this node and a peer, whose rest
 * length is the measured round-trip time. The spring moves this node slightly toward or away
 * from the peer. */
#include "discovery/gossip/message/inf-coordinate.h"

#include <math.h>

#define STEP 0.25f         /* how far a sample moves a node; c_c in the paper */
#define ERROR_WEIGHT 0.25f /* a sample's weight in the error; c_e in the paper */
#define MIN_HEIGHT_US 10.0f
#define MIN_ERROR 0.02f
/* Each peer reports an error estimate for its coordinate. The lower the estimate, the further
 * that peer's samples move this node. Estimates below this minimum are replaced by it, so that a
 * malicious peer cannot gain influence by claiming to be very accurate. */
#define MIN_PEER_ERROR 0.1f
#define RESIDUAL_WEIGHT 0.05f
#define MAX_FORCE_IN_RESIDUALS 3.0f
/* Gravity pulls distant coordinates toward the origin, which keeps the whole system from
 * drifting. */
#define GRAVITY_RADIUS_US 1000000.0f
#define ERROR_STEPS 255.0f

gboolean
inf_coordinate_is_known (const InfCoordinate *coordinate)
{
  return coordinate->error > 0;
}

static float
plane_distance (const InfCoordinate *a, const InfCoordinate *b)
{
  return hypotf (a->x_us - b->x_us, a->y_us - b->y_us);
}

/**
 * inf_coordinate_get_distance_us:
 *
 * Returns the predicted round-trip time between two nodes, or 0 if either coordinate is unknown.
 */
guint
inf_coordinate_get_distance_us (const InfCoordinate *a, const InfCoordinate *b)
{
  if (!inf_coordinate_is_known (a) || !inf_coordinate_is_known (b))
    return 0;
  return (guint)(plane_distance (a, b) + a->height_us + b->height_us);
}

/**
 * inf_coordinate_get_norm_us:
 *
 * Returns the distance from the origin, including the height.
 */
float
inf_coordinate_get_norm_us (const InfCoordinate *coordinate)
{
  return hypotf (coordinate->x_us, coordinate->y_us) + coordinate->height_us;
}

/**
 * inf_coordinate_get_shift_us:
 *
 * Returns the largest change in any predicted round-trip time when a node moves from @a to @b.
 */
float
inf_coordinate_get_shift_us (const InfCoordinate *a, const InfCoordinate *b)
{
  return plane_distance (a, b) + fabsf (a->height_us - b->height_us);
}

static float
clamp (float value, float low, float high)
{
  /* The comparison is ordered so that NaN becomes @low. */
  return value > low ? fminf (value, high) : low;
}

static void
write_24 (guint8 *data, gint32 value)
{
  for (guint i = 0; i < 3; i++)
    data[i] = (guint8)((guint32)value >> (8 * i));
}

static guint32
read_24 (const guint8 *data)
{
  return data[0] | (guint32)data[1] << 8 | (guint32)data[2] << 16;
}

static float
read_signed_24 (const guint8 *data)
{
  guint32 value = read_24 (data);

  return value & 0x800000 ? (float)value - 0x1000000 : (float)value;
}

/**
 * inf_coordinate_to_bytes:
 *
 * Writes x and y (signed) and the height (unsigned) as 24-bit numbers of microseconds, then the
 * error estimate in units of 1/255. Using integers rules out NaN and infinity on the wire.
 */
void
inf_coordinate_to_bytes (const InfCoordinate *coordinate,
                         guint8 ret_data[INF_COORDINATE_SIZE_BYTES])
{
  const float max = INF_COORDINATE_MAX_US;

  write_24 (ret_data, (gint32)clamp (coordinate->x_us, -max, max));
  write_24 (ret_data + 3, (gint32)clamp (coordinate->y_us, -max, max));
  write_24 (ret_data + 6, (gint32)clamp (coordinate->height_us, 0, max));
  ret_data[9] = inf_coordinate_is_known (coordinate)
                    ? (guint8)clamp (coordinate->error * ERROR_STEPS, 1, ERROR_STEPS)
                    : 0;
}

/**
 * inf_coordinate_from_bytes:
 *
 * Parses a peer's network coordinate, which is used to estimate round-trip times. Fails, leaving
 * @ret_coordinate unchanged, if the peer has no coordinate yet or a value is out of range.
 */
gboolean
inf_coordinate_from_bytes (const guint8 *data, gsize size_bytes, InfCoordinate *ret_coordinate)
{
  if (size_bytes != INF_COORDINATE_SIZE_BYTES)
    return FALSE;
  const InfCoordinate coordinate = {
    .x_us = read_signed_24 (data),
    .y_us = read_signed_24 (data + 3),
    .height_us = (float)read_24 (data + 6),
    .error = data[9] / ERROR_STEPS,
  };
  if (data[9] == 0 || fabsf (coordinate.x_us) > INF_COORDINATE_MAX_US
      || fabsf (coordinate.y_us) > INF_COORDINATE_MAX_US
      || coordinate.height_us > INF_COORDINATE_MAX_US)
    return FALSE;
  *ret_coordinate = coordinate;
  return TRUE;
}

void
inf_vivaldi_init (InfVivaldi *vivaldi)
{
  *vivaldi = (InfVivaldi){ .own = { .height_us = MIN_HEIGHT_US, .error = 1 } };
}

/* Limits @force, the difference between the measured and the predicted round-trip time, to a few
 * times its moving average. This bounds the influence of a peer that reports a false coordinate
 * or delays its replies. */
static float
limited_force (InfVivaldi *vivaldi, float force)
{
  gboolean is_first = vivaldi->mean_residual_us == 0;
  float limit
      = is_first ? INF_COORDINATE_MAX_US : MAX_FORCE_IN_RESIDUALS * vivaldi->mean_residual_us;
  float limited = clamp (force, -limit, limit);

  if (is_first)
    vivaldi->mean_residual_us = fabsf (limited) + 1;
  else
    vivaldi->mean_residual_us
        += RESIDUAL_WEIGHT * (fabsf (limited) + 1 - vivaldi->mean_residual_us);
  return limited;
}

static void
apply_gravity (InfCoordinate *own)
{
  float radius = hypotf (own->x_us, own->y_us);
  float keep = 1 - 0.01f * (radius / GRAVITY_RADIUS_US) * (radius / GRAVITY_RADIUS_US);

  own->x_us = clamp (own->x_us * keep, -INF_COORDINATE_MAX_US, INF_COORDINATE_MAX_US);
  own->y_us = clamp (own->y_us * keep, -INF_COORDINATE_MAX_US, INF_COORDINATE_MAX_US);
}

static void
move (InfCoordinate *own, const InfCoordinate *other, float step_us, guint32 random)
{
  float plane = plane_distance (own, other);
  float heights = own->height_us + other->height_us;
  float whole = plane + heights;
  float x, y;

  if (plane > 0.5f)
    {
      x = (own->x_us - other->x_us) / whole;
      y = (own->y_us - other->y_us) / whole;
    }
  else
    {
      /* Nodes at the same position move apart in a random direction. */
      float angle = (float)(random % 6283) / 1000;
      x = cosf (angle);
      y = sinf (angle);
    }
  own->x_us += step_us * x;
  own->y_us += step_us * y;
  own->height_us
      = clamp (own->height_us + step_us * heights / whole, MIN_HEIGHT_US, INF_COORDINATE_MAX_US);
  apply_gravity (own);
}

/**
 * inf_vivaldi_update:
 * @other: the coordinate that the peer reported
 * @random: a random number, used to separate nodes at the same position
 *
 * Updates this node's coordinate with one sample. The sample is ignored if @other is unknown, or if
 * @rtt_us is 0 or above %INF_COORDINATE_MAX_US.
 */
void
inf_vivaldi_update (InfVivaldi *vivaldi, const InfCoordinate *other, guint rtt_us, guint32 random)
{
  InfCoordinate *own = &vivaldi->own;

  if (!inf_coordinate_is_known (other) || rtt_us == 0 || rtt_us > INF_COORDINATE_MAX_US)
    return;
  float rtt = (float)rtt_us;
  float force = rtt - (plane_distance (own, other) + own->height_us + other->height_us);
  float weight = own->error / (own->error + fmaxf (other->error, MIN_PEER_ERROR));
  float relative_error = fminf (fabsf (force) / rtt, 1);

  own->error
      = clamp (own->error + ERROR_WEIGHT * weight * (relative_error - own->error), MIN_ERROR, 1);
  move (own, other, STEP * weight * limited_force (vivaldi, force), random);
}
