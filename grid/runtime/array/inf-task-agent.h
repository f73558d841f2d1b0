#pragma once

#include <stdbool.h>
#include <sys/types.h>

typedef enum
{
  INF_TASK_AGENT_POLL,
  INF_TASK_AGENT_TERMINATE, /* starts the task's grace period */
  INF_TASK_AGENT_RESET,     /* kills its processes, and removes the state of its launchers */
} InfTaskAgentRequest;

typedef enum
{
  INF_TASK_AGENT_SAVING = 1 << 0,   /* a process that got SIGTERM has not exited yet */
  INF_TASK_AGENT_STOPPING = 1 << 1, /* the host is stopping the whole batch */
  INF_TASK_AGENT_LOST = 1 << 2,     /* the request may not have been carried out */
} InfTaskAgentState;

bool inf_task_agents_start (pid_t server);
InfTaskAgentState inf_task_agents_call (InfTaskAgentRequest request);
int inf_task_agent_run (void);
