#include "tasks/inf-builtin-phase.h"

#include <stdio.h>
#include <time.h>

/* A short task prints a line for each large step. A long one also prints the small steps. */
#define LARGE_STEP 0.1
#define SMALL_STEP 0.002
#define SMALL_STEP_INTERVAL_S 0.5

static double
get_time_s (void)
{
  struct timespec now;

  clock_gettime (CLOCK_MONOTONIC, &now);
  return (double)now.tv_sec + (double)now.tv_nsec / 1e9;
}

/* Prints an "@infinity progress" line with the whole task's @progress, from 0 to 1. */
void
inf_builtin_phase_print (InfBuiltinPhase *phase, double progress)
{
  if (!phase->is_shown)
    return;
  phase->shown = progress;
  phase->shown_s = get_time_s ();
  printf ("@infinity progress %.3f %s\n", progress, phase->text);
  fflush (stdout);
}

/**
 * inf_builtin_phase_advance:
 * @phase: (nullable)
 * @fraction: the completed part of the phase, from 0 to 1
 *
 * Prints the progress, unless it is too close to the last report. Cheap enough for inner loops.
 */
void
inf_builtin_phase_advance (InfBuiltinPhase *phase, double fraction)
{
  if (!phase || !phase->is_shown || fraction > 1)
    return;
  double progress = phase->from + fraction * (phase->to - phase->from);
  double step = progress - phase->shown;
  if (step >= LARGE_STEP
      || (step >= SMALL_STEP && get_time_s () - phase->shown_s >= SMALL_STEP_INTERVAL_S))
    inf_builtin_phase_print (phase, progress);
}
