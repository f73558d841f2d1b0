#pragma once

#include <stdbool.h>
#include <sys/types.h>

typedef enum
{
  INF_STEP_AGENT_POLL,
  INF_STEP_AGENT_TERMINATE, /* starts the task's grace period */
  INF_STEP_AGENT_RESET,     /* kills its processes, and removes the state of its launchers */
} InfStepAgentRequest;

typedef enum
{
  INF_STEP_AGENT_SAVING = 1 << 0,   /* a process that got SIGTERM has not exited yet */
  INF_STEP_AGENT_STOPPING = 1 << 1, /* the host is stopping the whole batch */
  INF_STEP_AGENT_LOST = 1 << 2,     /* the request may not have been carried out */
} InfStepAgentState;

bool inf_step_agents_start (pid_t server);
InfStepAgentState inf_step_agents_call (InfStepAgentRequest request);
int inf_step_agent_run (void);
