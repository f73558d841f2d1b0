/* A waiting rank yields after each poll, in case it shares its core. While it has the core to
 * itself, that doubles the time of programs that test for messages in a loop. So the longer no
 * other thread has wanted the core, the more calls of sched_yield() are skipped. */

#include "grid/runtime/preload/inf-intercept.h"

#include <sched.h>
#include <sys/resource.h>

#define MAX_SKIPPED 63
/* The scheduler may ignore several yields although another thread waits. */
#define QUIET_YIELDS_PER_SKIP 8

typedef struct
{
  long n_switches; /* the thread's involuntary context switches, as of its last yield */
  unsigned n_quiet_yields;
  unsigned n_to_skip;
} History;

INF_INTERCEPT (int, sched_yield, (void))
{
  [[gnu::tls_model ("initial-exec")]] static thread_local History history;
  struct rusage usage;

  if (history.n_to_skip > 0)
    {
      history.n_to_skip--;
      return 0;
    }
  int result = INF_NEXT (sched_yield) ();
  if (getrusage (RUSAGE_THREAD, &usage) < 0)
    return result;
  if (usage.ru_nivcsw != history.n_switches)
    history.n_quiet_yields = 0;
  else if (history.n_quiet_yields < MAX_SKIPPED * QUIET_YIELDS_PER_SKIP)
    history.n_quiet_yields++;
  history.n_switches = usage.ru_nivcsw;
  history.n_to_skip = history.n_quiet_yields / QUIET_YIELDS_PER_SKIP;
  return result;
}
