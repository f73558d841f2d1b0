#include "daemon/node/inf-crash-report.h"

#include <execinfo.h>
#include <glib.h>
#include <signal.h>
#include <unistd.h>

#define MAX_FRAMES 40

static void
report_crash (int signal_number)
{
  static const char heading[] = "infinityd has crashed. Please report this backtrace:\n";
  void *frames[MAX_FRAMES];
  int n_frames = backtrace (frames, MAX_FRAMES);

  if (write (STDERR_FILENO, heading, sizeof heading - 1) > 0)
    backtrace_symbols_fd (frames, n_frames, STDERR_FILENO);
  (void)raise (signal_number);
}

/* Makes a crash print a backtrace to standard error. The process still dies by its signal. Core
 * dumps are no substitute: they are usually off, and would contain the node's keys. */
void
inf_crash_report_enable (void)
{
  static const int signals[] = { SIGABRT, SIGBUS, SIGILL, SIGSEGV, SIGTRAP };
  const struct sigaction action = { .sa_handler = report_crash, .sa_flags = (int)SA_RESETHAND };
  void *frame;

  /* The first call loads a library, which is not safe in a signal handler. */
  backtrace (&frame, 1);
  for (gsize i = 0; i < G_N_ELEMENTS (signals); i++)
    {
      struct sigaction current;

      /* A sanitizer's own handler reports more. */
      sigaction (signals[i], NULL, &current);
      if (current.sa_handler == SIG_DFL)
        sigaction (signals[i], &action, NULL);
    }
}
