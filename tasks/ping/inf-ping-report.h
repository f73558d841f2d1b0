#pragma once

#include <stddef.h>
#include <stdio.h>

/* Message sizes grow from 1 byte to 16 MiB by factors of 16. */
#define INF_PING_N_SIZES 7
#define INF_PING_MAX_BYTES ((size_t)1 << 24)

#define INF_PING_HOST_SIZE 64 /* must equal INF_TASK_HOST_SIZE */

/* The round-trip times between two ranks, by message size. Sizes skipped for lack of time are 0. */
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

/* The results of all ranks. */
typedef struct
{
  int n_ranks;
  const char (*hosts)[INF_PING_HOST_SIZE]; /* the name of each rank's host */
  InfPingPair *pairs;
  size_t n_pairs;
  /* The time of each collective operation on the slowest rank, indexed by the message size per
   * rank; 0 if not measured. */
  float collective_s[INF_PING_N_COLLECTIVES][INF_PING_N_SIZES];
} InfPingReport;

size_t inf_ping_get_size_bytes (int size);
int inf_ping_report_count_hosts (const InfPingReport *report);
void inf_ping_report_write_text (const InfPingReport *report, FILE *file);
void inf_ping_report_write_json (const InfPingReport *report, FILE *file);
