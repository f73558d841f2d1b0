#include "grid/runtime/step/inf-step-error.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

/* Prints the message and the text of errno, unless that is 0. Returns INF_STEP_EXIT_FAILED. */
int
inf_step_fail (const char *format, ...)
{
  const char *name = program_invocation_short_name;
  int saved_errno = errno;
  char message[1024];
  va_list args;

  va_start (args, format);
  vsnprintf (message, sizeof message, format, args);
  va_end (args);

  /* In the sandbox, the program's file has a shorter name. */
  if (strcmp (name, "step") == 0)
    name = "infinity-step";
  if (saved_errno != 0)
    fprintf (stderr, "%s: %s: %s\n", name, message, strerror (saved_errno));
  else
    fprintf (stderr, "%s: %s\n", name, message);
  return INF_STEP_EXIT_FAILED;
}

/* Returns the result of an allocation, or exits if that has failed. */
void *
inf_step_need (void *memory)
{
  if (!memory)
    {
      inf_step_fail ("out of memory");
      _exit (INF_STEP_EXIT_FAILED);
    }
  return memory;
}

/* Returns the exit status that a shell would report. */
int
inf_step_exit_status (int wait_status)
{
  if (WIFEXITED (wait_status))
    return WEXITSTATUS (wait_status);
  return INF_STEP_EXIT_SIGNAL_BASE + WTERMSIG (wait_status);
}
