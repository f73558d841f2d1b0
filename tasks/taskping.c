#include "config.h"
#include "tasks/inf-option-error.h"
#include "tasks/inf-mpi-wait.h"
#include "tasks/inf-output-file.h"
#include "tasks/ping/inf-ping-report.h"
#include "tasks/ping/inf-ping-schedule.h"
#include "tasks/inf-task-memory.h"
#include "tasks/inf-task.h"

#include <getopt.h>
#include <stdlib.h>
#include <string.h>

/* The total time to spend measuring all pairs of ranks, and the total for all collectives. */
#define PAIRS_S 5.0
#define COLLECTIVES_S 2.0
/* The minimum time to measure one pair of ranks. With many ranks, an equal share of the total
 * would be too short for one message. */
#define MIN_PAIR_S 0.01
#define MAX_SAMPLES 20

enum
{
  TAG_PING = 1,
  TAG_END,
};

typedef struct
{
  bool json;
  bool help;
  bool version;
} Options;

static bool
parse_options (int argc, char **argv, Options *options, InfTaskError *error)
{
  static const struct option long_options[] = { { "json", no_argument, NULL, 'j' },
                                                { "help", no_argument, NULL, 'h' },
                                                { "version", no_argument, NULL, 'V' },
                                                { NULL, 0, NULL, 0 } };
  int option;

  opterr = 0;
  while ((option = getopt_long (argc, argv, ":j" INF_OPTION_HELP_LETTERS, long_options, NULL))
         != -1)
    if (!inf_option_check (option, argv, error))
      return false;
    else if (option == 'j')
      options->json = true;
    else if (option == 'h')
      options->help = true;
    else
      options->version = true;
  if (optind < argc)
    return inf_task_error_set (error, INF_TASK_USAGE, "unexpected argument '%.256s'; try '--help'",
                               argv[optind]);
  return true;
}

static void
print_help (void)
{
  puts ("Usage: infinity run [RUN-OPTION...] taskping [OPTION...]\n"
        "   or: mpiexec -np RANKS taskping [OPTION...]\n"
        "\n"
        "Measure latency and bandwidth between all pairs of ranks, and time MPI\n"
        "collectives.\n"
        "\n"
        "  -j, --json     Print the report as JSON, without progress (default: text)\n"
        "  -h, --help     Show this help\n"
        "  -V, --version  Show the version\n"
        "\n"
        "The report is also written to ping.txt and ping.json. A run takes several\n"
        "seconds.\n"
        "\n"
        "Example:\n"
        "  infinity run -N 4 taskping\n"
        "\n"
        "Exit status: 0 success, 2 usage error, 74 I/O error.");
}

static int
compare_samples (const void *a, const void *b)
{
  double x = *(const double *)a, y = *(const double *)b;

  return (x > y) - (x < y);
}

static double
median (double *samples, int n)
{
  qsort (samples, (size_t)n, sizeof *samples, compare_samples);
  return samples[n / 2];
}

/* Estimates the time of one message of the size with index @size, from the times of the two next
 * smaller sizes. */
static double
estimate_s (const float *times_s, int size)
{
  double growth_s;

  if (size < 2)
    return 0;
  growth_s = times_s[size - 1] - times_s[size - 2];
  /* Each message size is 16 times the previous size, so the increase in time grows by that
   * factor too. */
  return times_s[size - 1] + (growth_s > 0 ? 16 * growth_s : 0);
}

/* Measures round trips to @pair's second rank, dividing the available time @share_s among the
 * message sizes. */
static void
lead_pair (InfPingPair *pair, char *buffer, double share_s, MPI_Comm comm)
{
  double started_s = MPI_Wtime (), samples_s[MAX_SAMPLES];

  for (int size = 0; size < INF_PING_N_SIZES; size++)
    {
      int n_bytes = (int)inf_ping_get_size_bytes (size), n_samples = 0;
      double until_s = started_s + share_s * (size + 1) / INF_PING_N_SIZES;

      if (MPI_Wtime () - started_s + 2 * estimate_s (pair->round_trip_s, size) > share_s
          && size > 0)
        break;
      /* Discard the first sample of each size, which includes connection setup and memory
       * allocation. */
      for (int i = 0; i <= MAX_SAMPLES && (i < 2 || MPI_Wtime () < until_s); i++)
        {
          double sent_s = MPI_Wtime ();

          MPI_Send (buffer, n_bytes, MPI_BYTE, pair->second, TAG_PING, comm);
          MPI_Recv (buffer, n_bytes, MPI_BYTE, pair->second, TAG_PING, comm, MPI_STATUS_IGNORE);
          if (i > 0)
            samples_s[n_samples++] = MPI_Wtime () - sent_s;
        }
      pair->round_trip_s[size] = (float)median (samples_s, n_samples);
    }
  MPI_Send (buffer, 0, MPI_BYTE, pair->second, TAG_END, comm);
}

/* Echoes messages from rank @leader until it sends TAG_END. */
static void
follow_pair (int leader, char *buffer, MPI_Comm comm)
{
  for (;;)
    {
      MPI_Status status;
      int n_bytes;

      MPI_Recv (buffer, INF_PING_MAX_BYTES, MPI_BYTE, leader, MPI_ANY_TAG, comm, &status);
      if (status.MPI_TAG == TAG_END)
        return;
      MPI_Get_count (&status, MPI_BYTE, &n_bytes);
      MPI_Send (buffer, n_bytes, MPI_BYTE, leader, TAG_PING, comm);
    }
}

/* Waits at a barrier without busy-waiting, which would take CPU time from the ranks being
 * measured. */
static void
wait_for_all (const InfTask *task)
{
  MPI_Request request;

  MPI_Ibarrier (task->comm, &request);
  inf_mpi_wait (&request);
}

/* Measures the round-trip times of all pairs of ranks, in turns. Collective. Returns the results
 * for the pairs of this rank with each higher rank (transfer full). */
static InfPingPair *
measure_pairs (const InfTask *task, char *buffer, double pair_s, bool is_quiet)
{
  int n_turns = inf_ping_get_n_turns (task->n_ranks);
  InfPingPair *pairs = inf_task_alloc ((size_t)task->n_ranks, sizeof *pairs), *next = pairs;
  double reported_s = MPI_Wtime ();

  for (int turn = 0; turn < n_turns; turn++)
    {
      int partner = inf_ping_get_partner (task->n_ranks, turn, task->rank);

      wait_for_all (task);
      if (!is_quiet && (turn == 0 || MPI_Wtime () - reported_s > 0.5))
        {
          inf_task_progress (task, 0.8 * turn / n_turns, "measuring pairs of ranks");
          reported_s = MPI_Wtime ();
        }
      if (partner > task->rank)
        {
          *next = (InfPingPair){ .first = task->rank, .second = partner };
          lead_pair (next++, buffer, pair_s, task->comm);
        }
      else if (partner >= 0)
        follow_pair (partner, buffer, task->comm);
    }
  return pairs;
}

/* Gathers the results of all pairs on rank 0. Collective. */
static void
gather_pairs (const InfTask *task, const InfPingPair *pairs, InfPingReport *report)
{
  int n_ranks = task->n_ranks, n_own = n_ranks - 1 - task->rank;
  int *counts = inf_task_alloc ((size_t)n_ranks, sizeof *counts);
  int *offsets = inf_task_alloc ((size_t)n_ranks, sizeof *offsets);
  MPI_Datatype type;

  MPI_Type_contiguous (sizeof *pairs, MPI_BYTE, &type);
  MPI_Type_commit (&type);
  for (int i = 0; i < n_ranks; i++)
    {
      counts[i] = n_ranks - 1 - i;
      offsets[i] = i > 0 ? offsets[i - 1] + counts[i - 1] : 0;
    }
  report->n_pairs = (size_t)n_ranks * (size_t)(n_ranks - 1) / 2;
  report->pairs = task->rank == 0 ? inf_task_alloc (report->n_pairs + 1, sizeof *pairs) : NULL;
  MPI_Gatherv (pairs, n_own, type, report->pairs, counts, offsets, type, 0, task->comm);
  MPI_Type_free (&type);
  free (counts);
  free (offsets);
}

static void
call_collective (int which, char *from, char *to, int n_bytes, MPI_Comm comm)
{
  switch (which)
    {
    case INF_PING_BROADCAST:
      MPI_Bcast (from, n_bytes, MPI_BYTE, 0, comm);
      break;
    case INF_PING_SCATTER:
      MPI_Scatter (from, n_bytes, MPI_BYTE, to, n_bytes, MPI_BYTE, 0, comm);
      break;
    case INF_PING_GATHER:
      MPI_Gather (from, n_bytes, MPI_BYTE, to, n_bytes, MPI_BYTE, 0, comm);
      break;
    case INF_PING_REDUCE:
      MPI_Reduce (from, to, n_bytes, MPI_UNSIGNED_CHAR, MPI_MAX, 0, comm);
      break;
    default:
      MPI_Allreduce (from, to, n_bytes, MPI_UNSIGNED_CHAR, MPI_MAX, comm);
    }
}

/* Returns the time of one collective call on the slowest rank. Collective. */
static double
time_collective (const InfTask *task, int which, char *from, char *to, int n_bytes)
{
  double elapsed_s;

  MPI_Barrier (task->comm);
  elapsed_s = MPI_Wtime ();
  call_collective (which, from, to, n_bytes, task->comm);
  elapsed_s = MPI_Wtime () - elapsed_s;
  MPI_Allreduce (MPI_IN_PLACE, &elapsed_s, 1, MPI_DOUBLE, MPI_MAX, task->comm);
  return elapsed_s;
}

/* Times one collective operation for each message size. All ranks see the same times, so they
 * stop at the same size. */
static void
measure_collective (const InfTask *task, int which, char *from, char *to, float *ret_times_s)
{
  const double share_s = COLLECTIVES_S / INF_PING_N_COLLECTIVES;
  double spent_s = 0, samples_s[MAX_SAMPLES];

  for (int size = 0; size < INF_PING_N_SIZES; size++)
    {
      size_t n_bytes = inf_ping_get_size_bytes (size);
      int n_samples = 0;

      /* For scatter and gather, rank 0's buffer must hold the messages of all ranks. */
      if (n_bytes * (size_t)task->n_ranks > INF_PING_MAX_BYTES
          && (which == INF_PING_SCATTER || which == INF_PING_GATHER))
        break;
      if (size > 0 && spent_s + 2 * estimate_s (ret_times_s, size) > share_s)
        break;
      for (int i = 0;
           i <= MAX_SAMPLES && (i < 2 || spent_s < share_s * (size + 1) / INF_PING_N_SIZES); i++)
        {
          double elapsed_s = time_collective (task, which, from, to, (int)n_bytes);

          spent_s += elapsed_s;
          if (i > 0)
            samples_s[n_samples++] = elapsed_s;
        }
      ret_times_s[size] = (float)median (samples_s, n_samples);
    }
}

static void
write_file (const char *path, const char *text, size_t size_bytes, InfTaskError *error)
{
  InfOutputFile file;

  if (!inf_output_file_open (&file, path, error))
    return;
  if (inf_output_file_write (&file, text, size_bytes, error))
    inf_output_file_commit (&file, error);
  inf_output_file_discard (&file);
}

/* Writes both report files and prints one of them. Runs on rank 0 only. */
static void
write_report (const InfPingReport *report, const Options *options, InfTaskError *error)
{
  const char *const paths[] = { "ping.txt", "ping.json" };

  for (int json = 0; json < 2; json++)
    {
      char *text = NULL;
      size_t size_bytes = 0;
      FILE *memory = open_memstream (&text, &size_bytes);

      if (memory && json)
        inf_ping_report_write_json (report, memory);
      else if (memory)
        inf_ping_report_write_text (report, memory);
      if (!memory || fclose (memory) != 0)
        inf_task_error_set (error, INF_TASK_IO, "cannot write '%s': out of memory", paths[json]);
      else
        write_file (paths[json], text, size_bytes, error);
      if (text && options->json == json)
        fwrite (text, 1, size_bytes, stdout);
      free (text);
    }
}

/* Returns the time to spend on each pair of ranks, and prints an estimate of the total time.
 * Collective. The estimate includes the network latency, measured with a barrier, because a pair
 * with high latency overruns its allotted time. */
static double
choose_pair_s (const InfTask *task, bool is_quiet)
{
  int n_turns = inf_ping_get_n_turns (task->n_ranks);
  double pair_s = n_turns > 0 ? PAIRS_S / n_turns : 0, barrier_s = MPI_Wtime ();

  if (pair_s < MIN_PAIR_S)
    pair_s = MIN_PAIR_S;
  MPI_Barrier (task->comm);
  barrier_s = MPI_Wtime () - barrier_s;
  if (task->rank == 0 && !is_quiet)
    {
      printf ("taskping: %d rank%s; this takes about %.0f s\n", task->n_ranks,
              task->n_ranks == 1 ? "" : "s",
              n_turns * (pair_s + 4 * barrier_s) + COLLECTIVES_S + 1);
      fflush (stdout);
    }
  return pair_s;
}

static void
measure_and_report (const InfTask *task, const Options *options, InfTaskError *error)
{
  char summary[128];
  char (*hosts)[INF_PING_HOST_SIZE] = inf_task_alloc ((size_t)task->n_ranks, sizeof *hosts);
  char *from = inf_task_alloc (INF_PING_MAX_BYTES, 1), *to = inf_task_alloc (INF_PING_MAX_BYTES, 1);
  InfPingReport report
      = { .n_ranks = task->n_ranks, .hosts = (const char (*)[INF_PING_HOST_SIZE])hosts };
  InfPingPair *pairs;

  memset (from, 1, INF_PING_MAX_BYTES);
  memset (to, 1, INF_PING_MAX_BYTES);
  MPI_Allgather (task->host, sizeof task->host, MPI_BYTE, hosts, sizeof *hosts, MPI_BYTE,
                 task->comm);
  pairs = measure_pairs (task, from, choose_pair_s (task, options->json), options->json);
  gather_pairs (task, pairs, &report);
  if (!options->json)
    inf_task_progress (task, 0.8, "measuring collectives");
  for (int i = 0; i < INF_PING_N_COLLECTIVES; i++)
    measure_collective (task, i, from, to, report.collective_s[i]);
  if (task->rank == 0)
    write_report (&report, options, error);
  if (inf_task_agree (task, error) && !options->json)
    {
      snprintf (summary, sizeof summary, "measured %zu pair%s of ranks in %.1f s, see ping.txt",
                report.n_pairs, report.n_pairs == 1 ? "" : "s", inf_task_elapsed_s (task));
      inf_task_summarize (task, summary);
    }
  free (report.pairs);
  free (pairs);
  free (hosts);
  free (from);
  free (to);
}

int
main (int argc, char **argv)
{
  Options options = { .json = false };
  InfTask task;
  InfTaskError error = { .status = INF_TASK_OK };

  parse_options (argc, argv, &options, &error);
  if (options.help || options.version)
    {
      if (inf_task_is_first_process () && options.help)
        print_help ();
      else if (inf_task_is_first_process ())
        printf ("taskping %s\n", INF_VERSION);
      return INF_TASK_OK;
    }
  inf_task_start (&task, "taskping", &argc, &argv);
  if (error.status == INF_TASK_OK)
    measure_and_report (&task, &options, &error);
  return inf_task_finish (&task, &error);
}
