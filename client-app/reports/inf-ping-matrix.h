#pragma once

#include <glib.h>

#define INF_PING_MATRIX_MAX_HOSTS 32

/**
 * InfPingTimes:
 * @size_bytes: the length of the message
 * @round_trip_s: by the numbers of two hosts, the slowest pair of their ranks; 0: there is none
 * @best_s: the least of these between different hosts; 0: there is only one host
 */
typedef struct
{
  guint64 size_bytes;
  double round_trip_s[INF_PING_MATRIX_MAX_HOSTS][INF_PING_MATRIX_MAX_HOSTS];
  double best_s;
} InfPingTimes;

/**
 * InfPingMatrix:
 * @hosts: (element-type utf8): in the order of their first ranks
 * @is_cut: whether there were more hosts than these
 * @shortest: for the shortest message
 * @longest: for the longest one that all pairs had time for
 *
 * What `taskping` measured, host by host.
 */
typedef struct
{
  GPtrArray *hosts;
  gboolean is_cut;
  InfPingTimes shortest;
  InfPingTimes longest;
} InfPingMatrix;

InfPingMatrix *inf_ping_matrix_parse (const char *text, gsize size_bytes);
void inf_ping_matrix_free (InfPingMatrix *matrix);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPingMatrix, inf_ping_matrix_free)
