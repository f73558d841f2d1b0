#pragma once

#include "grid/runtime/step/inf-step-frame.h"

/* Serves the connection @fd, whose first @frame is %INF_STEP_START, in a process of its own.
 * Returns the exit status of that process. */
typedef int (*InfStepStartFunc) (int fd, const InfStepFrame *frame);

int inf_step_server_run (unsigned short port, InfStepStartFunc serve_step);
int inf_step_server_listen (unsigned short port);
int inf_step_server_accept (int listen_fd);
