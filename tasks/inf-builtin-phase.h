#pragma once

#include <stdbool.h>

/* A part of a task that reports its progress repeatedly. Create it with
 * inf_builtin_context_begin_phase(). */
typedef struct
{
  bool is_shown; /* only rank 0 prints */
  const char *text;
  double from; /* the task's progress at the start of the phase */
  double to;   /* the task's progress at its end */
  double shown;
  double shown_s;
} InfBuiltinPhase;

void inf_builtin_phase_print (InfBuiltinPhase *phase, double progress);
void inf_builtin_phase_advance (InfBuiltinPhase *phase, double fraction);
