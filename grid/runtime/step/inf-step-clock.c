#include "grid/runtime/step/inf-step-clock.h"

#include "grid/runtime/sandbox/inf-job-clock.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <time.h>
#include <unistd.h>

#define US_PER_S 1000000LL

static _Atomic long long deadline_us;

/* Outside a sandbox, the clock never stops. */
static const InfJobClock *
map_clock (void)
{
  static const InfJobClock unshared;
  int saved_errno = errno;
  int fd = open (INF_JOB_CLOCK_PATH, O_RDONLY | O_CLOEXEC);
  void *shared = mmap (NULL, sizeof unshared, PROT_READ, MAP_SHARED, fd, 0);

  close (fd);
  errno = saved_errno;
  return shared == MAP_FAILED ? &unshared : shared;
}

static long long
read_clock (const InfJobClock *clock)
{
  for (;;)
    {
      long long value_us = *clock;
      struct timespec now;

      if (value_us > 0)
        return value_us;
      clock_gettime (CLOCK_MONOTONIC, &now);
      /* Otherwise, this process was frozen between the two readings. */
      if (*clock == value_us)
        return now.tv_sec * US_PER_S + now.tv_nsec / 1000 + value_us;
    }
}

/* Returns the time on the job's clock, which is monotonic and stands still while the job is
 * suspended. A timeout of the kernel does not, so check this clock after one has expired. */
long long
inf_step_now_us (void)
{
  static const InfJobClock *clock;
  static long long latest_us;

  if (!clock)
    clock = map_clock ();
  long long now_us = read_clock (clock);
  /* A process that is frozen late may have read the clock just as it was stopped. */
  latest_us = MAX (latest_us, now_us);
  return latest_us;
}

long long
inf_step_timespec_to_us (const struct timespec *time)
{
  /* The limits keep any date of a file from overflowing. */
  return MIN (MAX (time->tv_sec, 0), UINT_MAX) * US_PER_S + time->tv_nsec / 1000;
}

/* Converts a past time to the job's clock. A suspension since then makes it seem earlier. */
long long
inf_step_clock_from_unix_us (long long unix_us)
{
  struct timespec now;

  clock_gettime (CLOCK_REALTIME, &now);
  long long age_us = MAX (inf_step_timespec_to_us (&now) - unix_us, 0);
  long long now_us = inf_step_now_us ();
  return MAX (now_us - age_us, 0);
}

static void
on_alarm (int number)
{
  long long left_us = deadline_us - inf_step_now_us ();

  if (left_us > 0)
    {
      alarm ((unsigned)howmany (left_us, US_PER_S));
      return;
    }
  signal (SIGALRM, SIG_DFL);
  raise (SIGALRM);
}

/* Makes SIGALRM end this process after @timeout_s on the job's clock. Until then, poll() may fail
 * with EINTR. */
void
inf_step_set_timeout (unsigned timeout_s)
{
  deadline_us = inf_step_now_us () + timeout_s * US_PER_S;
  signal (SIGALRM, on_alarm);
  alarm (timeout_s);
}

void
inf_step_clear_timeout (void)
{
  alarm (0);
  signal (SIGALRM, SIG_DFL);
}
