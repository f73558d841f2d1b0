#pragma once

#include "lab/inf-lab.h"

int inf_lab_launch (const char *name, const InfLabConfig *config, GPid *ret_pid, GError **error);
