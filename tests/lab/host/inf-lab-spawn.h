#pragma once

#include "tests/lab/inf-lab-message.h"

GPid inf_lab_spawn (const char *host, const InfLabExec *request, const int fds[3], int *ret_errno);
