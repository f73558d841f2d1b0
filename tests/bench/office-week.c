#include "grid/submit/job/inf-retry-policy.h"

#include <stdio.h>
#include <string.h>

/* Simulates an office week in steps of a minute, for bench-moving.py. Ten hosts have one slot each.
 * Jobs without checkpoints arrive during office hours, and the simulation goes on until all are
 * done. Every policy gets the same owners and jobs. Owners don't announce when they will leave. */

#define N_HOSTS 10
#define N_WEEKS 100
#define HOUR 60
#define DAY (24 * HOUR)
#define HORIZON (28 * DAY)
#define START_MINUTES 1 /* to send the files */
#define MAX_JOBS 200
#define NO_HOST (-1)

typedef enum
{
  POLICY_RULE,
  POLICY_STOP,
  POLICY_WAIT,
  N_POLICIES,
} Policy;

/* Between about 9:00 and 17:30, an owner alternates between needing the machine and not. */
typedef struct
{
  const char *name;
  int mean_busy_minutes;
  int mean_free_minutes;
  int n_laptops; /* also gone for the night and the weekend */
} Office;

typedef struct
{
  int arrival;
  int length;
  int host;
  int ran; /* in this attempt */
  int waited;
  gboolean is_done;
} Job;

typedef struct
{
  double minutes_to_finish;
  double lost_minutes;
  double useful_minutes;
} Totals;

static gboolean is_reclaimed[N_HOSTS][HORIZON];

static void
draw_owners (GRand *rand, const Office *office)
{
  for (int host = 0; host < N_HOSTS; host++)
    for (int day = 0; day < HORIZON / DAY; day++)
      {
        int begin = g_rand_int_range (rand, 8 * HOUR, 10 * HOUR);
        int end = g_rand_int_range (rand, 16 * HOUR, 19 * HOUR);
        gboolean is_busy = TRUE;

        for (int minute = 0; minute < DAY; minute++)
          {
            gboolean is_at_work = day % 7 < 5 && minute >= begin && minute < end;
            int mean = is_busy ? office->mean_busy_minutes : office->mean_free_minutes;
            int dice = g_rand_int_range (rand, 0, mean);

            if (is_at_work && dice == 0)
              is_busy = !is_busy;
            is_reclaimed[host][day * DAY + minute]
                = is_at_work ? is_busy : host < office->n_laptops;
          }
      }
}

/* The lengths are about uniform on a logarithmic scale, from ten minutes to ten hours. */
static int
draw_length (GRand *rand)
{
  for (;;)
    {
      int length = g_rand_int_range (rand, 10, 10 * HOUR + 1);
      int dice = g_rand_int_range (rand, 0, length);

      if (dice < 10)
        return length;
    }
}

static int
compare_arrivals (const void *one, const void *other)
{
  return ((const Job *)one)->arrival - ((const Job *)other)->arrival;
}

static void
draw_jobs (GRand *rand, Job *jobs, int n_jobs)
{
  for (int i = 0; i < n_jobs; i++)
    {
      int day = g_rand_int_range (rand, 0, 5);
      int minute = g_rand_int_range (rand, 9 * HOUR, 17 * HOUR);

      jobs[i] = (Job){ day * DAY + minute, draw_length (rand), NO_HOST };
    }
  qsort (jobs, (size_t)n_jobs, sizeof *jobs, compare_arrivals);
}

static int
find_free_host (const gboolean *is_taken, int now)
{
  /* The first choice rotates, so that no kind of host is preferred. */
  for (int i = 0; i < N_HOSTS; i++)
    {
      int host = (now + i) % N_HOSTS;

      if (!is_taken[host] && !is_reclaimed[host][now])
        return host;
    }
  return NO_HOST;
}

static gboolean
leaves_host (Policy policy, const Job *job, gboolean has_free_host)
{
  gint64 waited_us = job->waited * G_TIME_SPAN_MINUTE;

  if (policy != POLICY_RULE)
    return policy == POLICY_STOP;
  gint64 delay_us
      = inf_retry_policy_get_move_delay_us (job->ran * G_TIME_SPAN_MINUTE, waited_us, 0);
  return (has_free_host && delay_us == 0) || waited_us >= INF_SUSPENSION_MAX_US;
}

/* @host: %NO_HOST queues the job */
static void
assign (Job *job, int host, gboolean *is_taken)
{
  if (job->host != NO_HOST)
    is_taken[job->host] = FALSE;
  if (host != NO_HOST)
    is_taken[host] = TRUE;
  job->host = host;
  job->ran = 0;
  job->waited = 0;
}

static void
simulate (Policy policy, Job *jobs, int n_jobs, Totals *totals)
{
  gboolean is_taken[N_HOSTS] = { FALSE };
  int n_left = n_jobs;

  for (int now = 0; n_left > 0; now++)
    {
      g_assert (now < HORIZON);
      /* As in the dispatcher, queued jobs get free hosts before suspended ones do. */
      for (Job *job = jobs; job < jobs + n_jobs && job->arrival <= now; job++)
        if (!job->is_done && job->host == NO_HOST)
          assign (job, find_free_host (is_taken, now), is_taken);
      for (Job *job = jobs; job < jobs + n_jobs; job++)
        {
          if (job->host == NO_HOST)
            continue;
          if (is_reclaimed[job->host][now])
            {
              int other = find_free_host (is_taken, now);

              job->waited++;
              if (!leaves_host (policy, job, other != NO_HOST))
                continue;
              totals->lost_minutes += job->ran;
              assign (job, other, is_taken);
              continue;
            }
          job->ran++;
          if (job->ran < START_MINUTES + job->length)
            continue;
          totals->minutes_to_finish += now + 1 - job->arrival;
          totals->useful_minutes += job->length;
          assign (job, NO_HOST, is_taken);
          job->is_done = TRUE;
          n_left--;
        }
    }
}

/* Prints the mean hours to finish, and the percentage of work thrown away, for each policy. */
static void
compare_policies (const Office *office, int n_jobs)
{
  Totals totals[N_POLICIES] = { 0 };
  Job drawn[MAX_JOBS], jobs[MAX_JOBS];

  g_assert (n_jobs <= MAX_JOBS);
  for (guint32 week = 0; week < N_WEEKS; week++)
    {
      g_autoptr (GRand) rand = g_rand_new_with_seed (week);

      draw_owners (rand, office);
      draw_jobs (rand, drawn, n_jobs);
      for (Policy policy = 0; policy < N_POLICIES; policy++)
        {
          memcpy (jobs, drawn, (size_t)n_jobs * sizeof *jobs);
          simulate (policy, jobs, n_jobs, &totals[policy]);
        }
    }
  printf ("%s, %d jobs", office->name, n_jobs);
  for (Policy policy = 0; policy < N_POLICIES; policy++)
    printf ("\t%.2f\t%.1f", totals[policy].minutes_to_finish / HOUR / n_jobs / N_WEEKS,
            100 * totals[policy].lost_minutes / totals[policy].useful_minutes);
  printf ("\n");
}

int
main (void)
{
  static const Office offices[] = {
    { "short visits", 10, 110, 0 },
    { "desk work", 45, 20, 0 },
    { "short visits, 5 laptops", 10, 110, 5 },
  };

  for (guint i = 0; i < G_N_ELEMENTS (offices); i++)
    {
      compare_policies (&offices[i], 40);
      compare_policies (&offices[i], 160);
    }
  return 0;
}
