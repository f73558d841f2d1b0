#pragma once

#include "grid/detect/script/inf-job-calls.h"
#include "libinfinity/spec/inf-script-problems.h"

/**
 * InfLauncherUse:
 * @step_slots: that the largest call of a launcher needs; 0 if that is not known
 * @problems: the calls that are certain to fail
 * @doubts: why other calls would fail, if the job reaches them
 */
typedef struct
{
  guint step_slots;
  InfScriptProblems *problems;
  InfScriptProblems *doubts;
} InfLauncherUse;

void inf_launcher_use_add_call (InfLauncherUse *use, const InfJobSpec *spec,
                                const InfJobCall *call);
