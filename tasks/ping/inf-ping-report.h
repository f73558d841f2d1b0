#pragma once

#include <stddef.h>
#include <stdio.h>

/* Messages of 1 byte, and each 16 times as long as the one before, up to 16 MiB. */
#define INF_PING_N_SIZES 7
#define INF_PING_MAX_BYTES ((size_t)1 << 24)

#define INF_PING_HOST_SIZE 64 /* as of an InfTask */

/* What two ranks measured: there and back, by the message's size; 0 where the time did not allow.
 */
typedef struct
{
  int first;
  int second;
  float round_trip_s[INF_PING_N_SIZES];
} InfPingPair;

enum
{
  INF_PING_BROADCAST,
  INF_PING_SCATTER,
  INF_PING_GATHER,
  INF_PING_REDUCE,
  INF_PING_ALLREDUCE,
  INF_PING_N_COLLECTIVES,
};

/* What all ranks measured. */
typedef struct
{
  int n_ranks;
  const char (*hosts)[INF_PING_HOST_SIZE]; /* by rank */
  InfPingPair *pairs;
  size_t n_pairs;
  /* until the last rank was done, by the size of each rank's message; 0 where not measured */
  float collective_s[INF_PING_N_COLLECTIVES][INF_PING_N_SIZES];
} InfPingReport;

size_t inf_ping_get_size_bytes (int size);
int inf_ping_report_count_hosts (const InfPingReport *report);
void inf_ping_report_write_text (const InfPingReport *report, FILE *file);
void inf_ping_report_write_json (const InfPingReport *report, FILE *file);
