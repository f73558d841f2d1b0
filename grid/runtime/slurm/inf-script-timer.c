#include "grid/runtime/slurm/inf-script-timer.h"

#include "grid/runtime/mpi/inf-batch-protocol.h"
#include "grid/runtime/step/inf-step-client.h"
#include "grid/runtime/step/inf-step-clock.h"
#include "grid/runtime/step/inf-step-frame.h"
#include "grid/runtime/step/inf-step-hosts.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>

/* Follows the time limit of a job script, and sends the signal of its --signal option. The timer
 * runs in the script's parent. The host enforces the limit itself. */

/* In the session folder, because that is emptied after each task of an array. */
#define SCRIPT_STEP_DIR INF_STEP_SESSION_DIR "/script"

static struct
{
  InfSlurmSignal signal;
  long long start_us;
  long long limit_us;  /* from the start until SIGTERM; 0 if it is unknown */
  long long signal_us; /* when the signal is due */
  int controls_fd;     /* delivers the new limit after `infinity job extend`; or -1 */
} timer = { .signal_us = INF_SCRIPT_NEVER, .controls_fd = -1 };

/* Returns how long after its start a script gets @signal. If the lead time is too long for
 * @limit_us, the script gets half of its time, so that it can set up its handler. */
long long
inf_script_signal_get_delay_us (const InfSlurmSignal *signal, long long limit_us)
{
  long long lead_us = signal->lead_s * 1000000LL;

  return lead_us < limit_us ? limit_us - lead_us : limit_us / 2;
}

static _Noreturn void
run_on_host (const char *address, char *command)
{
  if (!freopen ("/dev/null", "r", stdin))
    _exit (EXIT_FAILURE);
  _exit (inf_step_client_run (address, (char *[]){ command, NULL }, false));
}

/* Signals the ranks that this script has started with srun or mpirun. They are not its descendants,
 * so each host finds its own by their INF_STEP_DIR_VARIABLE. This does not wait for the hosts. */
void
inf_script_signal_ranks (int number)
{
  static InfStepHosts hosts;
  char command[64];

  snprintf (command, sizeof command, INF_STEP_PATH " --signal %d", number);
  inf_step_hosts_read (&hosts);
  for (unsigned i = 0; i < hosts.n; i++)
    {
      pid_t pid = fork ();

      if (pid == 0)
        run_on_host (hosts.items[i].address, command);
    }
}

void
inf_script_signal_send (const InfSlurmSignal *signal, pid_t script)
{
  if (signal->is_for_script)
    kill (script, signal->number);
  else
    inf_script_signal_ranks (signal->number);
}

static void
set_limit (long long limit_us)
{
  bool has_signaled = timer.limit_us > 0 && timer.signal_us == INF_SCRIPT_NEVER;

  timer.limit_us = limit_us;
  if (timer.signal.number == 0)
    return;
  long long signal_us = timer.start_us + inf_script_signal_get_delay_us (&timer.signal, limit_us);
  /* A script that is extended after its signal gets another one before the new limit. */
  if (!has_signaled || signal_us > inf_step_now_us ())
    timer.signal_us = signal_us;
}

/* Call this just before starting the script, which inherits a variable from it. The timer stays off
 * if the submitter has not sent the limit. */
void
inf_script_timer_start (void)
{
  const char *limit = getenv (INF_STEP_LIMIT_VARIABLE);
  const char *signal_text = getenv (INF_STEP_SIGNAL_VARIABLE);

  if (!limit || atoll (limit) <= 0)
    return;
  if (signal_text)
    inf_slurm_parse_signal (signal_text, &timer.signal);
  /* The variable marks the ranks for inf_script_signal_ranks(). */
  if (timer.signal.number != 0 && !timer.signal.is_for_script)
    {
      mkdir (SCRIPT_STEP_DIR, 0700);
      setenv (INF_STEP_DIR_VARIABLE, SCRIPT_STEP_DIR, 1);
    }
  if (getenv (INF_STEP_EXTENSIBLE_VARIABLE))
    timer.controls_fd = open (INF_BATCH_CONTROLS_PATH, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  timer.start_us = inf_step_now_us ();
  set_limit (atoll (limit));
}

/* Returns a descriptor that is readable when inf_script_timer_read_limit() has work, or -1. */
int
inf_script_timer_get_fd (void)
{
  return timer.controls_fd;
}

/* The submitter repeats the current limit every second while it is online. Returns whether
 * the limit has moved. */
bool
inf_script_timer_read_limit (void)
{
  char line[32] = "";
  ssize_t n_read = read (timer.controls_fd, line, sizeof line - 1);

  if (n_read == 0)
    {
      close (timer.controls_fd);
      timer.controls_fd = -1;
    }
  long long limit_us = atoll (line);
  if (limit_us <= timer.limit_us)
    return false;
  set_limit (limit_us);
  return true;
}

/* Returns the time until SIGTERM, or INF_SCRIPT_NEVER if the timer is off. */
long long
inf_script_timer_get_left_us (void)
{
  if (timer.limit_us == 0)
    return INF_SCRIPT_NEVER;
  return MAX (timer.start_us + timer.limit_us - inf_step_now_us (), 0);
}

/* Returns a timeout for poll() that ends when the signal is due, or with @timeout_ms if that is
 * earlier. As for poll(), -1 means never. */
int
inf_script_timer_shorten_timeout (int timeout_ms)
{
  if (timer.signal_us == INF_SCRIPT_NEVER)
    return timeout_ms;
  long long due_ms = MAX (timer.signal_us - inf_step_now_us (), 0) / 1000 + 1;
  if (timeout_ms >= 0 && timeout_ms < due_ms)
    return timeout_ms;
  return (int)MIN (due_ms, INT_MAX);
}

/* @script: 0 if it has exited or is being stopped, so that it gets no signal */
void
inf_script_timer_signal_if_due (pid_t script)
{
  if (timer.signal_us == INF_SCRIPT_NEVER || inf_step_now_us () < timer.signal_us)
    return;
  timer.signal_us = INF_SCRIPT_NEVER;
  if (script > 0)
    inf_script_signal_send (&timer.signal, script);
}
