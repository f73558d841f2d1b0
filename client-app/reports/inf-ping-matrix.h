#pragma once

#include <glib.h>

#define INF_PING_MATRIX_MAX_HOSTS 32

/**
 * InfPingTimes:
 * @size_bytes: the message size
 * @round_trip_s: for each pair of host indexes, the time of their slowest pair of ranks, or 0 if
 *   none was measured
 * @best_s: the shortest time between two different hosts, or 0 if there is only one host
 */
typedef struct
{
  guint64 size_bytes;
  double round_trip_s[INF_PING_MATRIX_MAX_HOSTS][INF_PING_MATRIX_MAX_HOSTS];
  double best_s;
} InfPingTimes;

/**
 * InfPingMatrix:
 * @hosts: (element-type utf8): host names, ordered by their first rank
 * @is_truncated: whether hosts beyond %INF_PING_MATRIX_MAX_HOSTS were omitted
 * @shortest: the times for the smallest message
 * @longest: the times for the largest message that all pairs measured
 *
 * The measurements of `taskping`, grouped by host.
 */
typedef struct
{
  GPtrArray *hosts;
  gboolean is_truncated;
  InfPingTimes shortest;
  InfPingTimes longest;
} InfPingMatrix;

InfPingMatrix *inf_ping_matrix_parse (const char *text, gsize size_bytes);
void inf_ping_matrix_free (InfPingMatrix *matrix);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPingMatrix, inf_ping_matrix_free)
