#include "tasks/ping/inf-ping-report.h"

#include "tasks/inf-json-text.h"
#include "tasks/inf-task-memory.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#define N_SLOWEST 10
#define MIB 1048576.0

static const char *const size_names[INF_PING_N_SIZES]
    = { "1 B", "16 B", "256 B", "4 KiB", "64 KiB", "1 MiB", "16 MiB" };
static const char *const collective_names[INF_PING_N_COLLECTIVES]
    = { "broadcast", "scatter", "gather", "reduce", "allreduce" };

/* Returns the message length for the size index @size. */
size_t
inf_ping_get_size_bytes (int size)
{
  return (size_t)1 << (4 * size);
}

/* Returns the number of distinct host names. The ranks of one host need not be adjacent. */
int
inf_ping_report_count_hosts (const InfPingReport *report)
{
  int n_hosts = 0;

  for (int i = 0; i < report->n_ranks; i++)
    {
      bool is_new = true;

      for (int j = 0; j < i && is_new; j++)
        is_new = strcmp (report->hosts[i], report->hosts[j]) != 0;
      n_hosts += is_new;
    }
  return n_hosts;
}

/* Returns the one-way bandwidth: the message size divided by half the round-trip time. */
static double
bandwidth_mib_s (int size, double round_trip_s)
{
  return 2.0 * (double)inf_ping_get_size_bytes (size) / MIB / round_trip_s;
}

static int
compare_times (const void *a, const void *b)
{
  float x = *(const float *)a, y = *(const float *)b;

  return (x > y) - (x < y);
}

/* Stores the measured times for the message size index @size in @ret_times, in ascending order.
 * Returns how many there are. */
static size_t
sort_times (const InfPingReport *report, int size, float *ret_times)
{
  size_t n = 0;

  for (size_t i = 0; i < report->n_pairs; i++)
    if (report->pairs[i].round_trip_s[size] > 0)
      ret_times[n++] = report->pairs[i].round_trip_s[size];
  qsort (ret_times, n, sizeof *ret_times, compare_times);
  return n;
}

static void
write_sizes (const InfPingReport *report, FILE *file)
{
  float *times = inf_task_alloc (report->n_pairs, sizeof *times);

  fprintf (file, "\n"
                 "Point to point (median and slowest of all pairs)\n"
                 "  message      round trip (µs)          bandwidth (MiB/s)\n");
  for (int size = 0; size < INF_PING_N_SIZES; size++)
    {
      size_t n = sort_times (report, size, times);

      if (n == 0)
        fprintf (file, "  %7s %10s %12s\n", size_names[size], "-", "-");
      else
        fprintf (file, "  %7s %10.1f %12.1f %12.2f %12.2f%s\n", size_names[size],
                 times[n / 2] * 1e6, times[n - 1] * 1e6, bandwidth_mib_s (size, times[n / 2]),
                 bandwidth_mib_s (size, times[n - 1]),
                 n < report->n_pairs ? "  (some pairs skipped)" : "");
    }
  free (times);
}

/* Returns the largest size that was measured for every pair, so that pairs can be compared. */
static int
find_common_size (const InfPingReport *report)
{
  int common = INF_PING_N_SIZES - 1;

  for (size_t i = 0; i < report->n_pairs; i++)
    while (common > 0 && report->pairs[i].round_trip_s[common] <= 0)
      common--;
  return common;
}

static void
write_slowest (const InfPingReport *report, int size, FILE *file)
{
  const InfPingPair *slowest[N_SLOWEST];
  size_t n = 0;

  for (size_t i = 0; i < report->n_pairs; i++)
    {
      const InfPingPair *pair = &report->pairs[i];
      size_t at = n;

      while (at > 0 && slowest[at - 1]->round_trip_s[size] < pair->round_trip_s[size])
        at--;
      if (at == N_SLOWEST)
        continue;
      n = n < N_SLOWEST ? n + 1 : n;
      memmove (slowest + at + 1, slowest + at, (n - 1 - at) * sizeof *slowest);
      slowest[at] = pair;
    }
  fprintf (file,
           "\n"
           "Slowest pairs at %s\n",
           size_names[size]);
  for (size_t i = 0; i < n; i++)
    fprintf (file, "  %12.1f µs %12.2f MiB/s   %s (rank %d) - %s (rank %d)\n",
             slowest[i]->round_trip_s[size] * 1e6,
             bandwidth_mib_s (size, slowest[i]->round_trip_s[size]),
             report->hosts[slowest[i]->first], slowest[i]->first, report->hosts[slowest[i]->second],
             slowest[i]->second);
}

static void
write_collectives (const InfPingReport *report, FILE *file)
{
  fprintf (file,
           "\n"
           "Collectives (µs on the slowest rank, by message size per rank)\n"
           "  %-9s",
           "");
  for (int size = 0; size < INF_PING_N_SIZES; size++)
    fprintf (file, " %10s", size_names[size]);
  for (int i = 0; i < INF_PING_N_COLLECTIVES; i++)
    {
      fprintf (file, "\n  %-9s", collective_names[i]);
      for (int size = 0; size < INF_PING_N_SIZES; size++)
        if (report->collective_s[i][size] > 0)
          fprintf (file, " %10.1f", report->collective_s[i][size] * 1e6);
        else
          fprintf (file, " %10s", "-");
    }
  fprintf (file, "\n");
}

/* Writes the text report: a summary of all pairs, the slowest pairs, and the collectives. */
void
inf_ping_report_write_text (const InfPingReport *report, FILE *file)
{
  int n_hosts = inf_ping_report_count_hosts (report), common = find_common_size (report);

  fprintf (file, "%d rank%s on %d host%s, %zu pair%s\n", report->n_ranks,
           report->n_ranks == 1 ? "" : "s", n_hosts, n_hosts == 1 ? "" : "s", report->n_pairs,
           report->n_pairs == 1 ? "" : "s");
  if (report->n_pairs > 0)
    {
      write_sizes (report, file);
      write_slowest (report, 0, file);
      if (common > 0)
        write_slowest (report, common, file);
    }
  write_collectives (report, file);
}

/* Writes a JSON array such as [1e-05, null, ...]. */
static void
write_times (const float *times, FILE *file)
{
  for (int size = 0; size < INF_PING_N_SIZES; size++)
    if (times[size] > 0)
      fprintf (file, "%s%.4g", size > 0 ? ", " : "[", times[size]);
    else
      fprintf (file, "%snull", size > 0 ? ", " : "[");
  fputs ("]", file);
}

/* Writes all measurements as JSON, in seconds, with one pair or collective per line. */
void
inf_ping_report_write_json (const InfPingReport *report, FILE *file)
{
  fprintf (file, "{\"hosts\": [");
  for (int i = 0; i < report->n_ranks; i++)
    {
      fputs (i > 0 ? ", " : "", file);
      inf_json_write_string (file, report->hosts[i], strlen (report->hosts[i]));
    }
  fprintf (file, "],\n\"sizes_bytes\": [");
  for (int size = 0; size < INF_PING_N_SIZES; size++)
    fprintf (file, "%s%zu", size > 0 ? ", " : "", inf_ping_get_size_bytes (size));
  fprintf (file, "],\n\"pairs\": [");
  for (size_t i = 0; i < report->n_pairs; i++)
    {
      fprintf (file, "%s\n{\"ranks\": [%d, %d], \"round_trip_s\": ", i > 0 ? "," : "",
               report->pairs[i].first, report->pairs[i].second);
      write_times (report->pairs[i].round_trip_s, file);
      fputs ("}", file);
    }
  fprintf (file, "],\n\"collectives_s\": {");
  for (int i = 0; i < INF_PING_N_COLLECTIVES; i++)
    {
      fprintf (file, "%s\n\"%s\": ", i > 0 ? "," : "", collective_names[i]);
      write_times (report->collective_s[i], file);
    }
  fprintf (file, "}}\n");
}
