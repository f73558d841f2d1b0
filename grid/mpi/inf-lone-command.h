#pragma once

#include "grid/mpi/inf-launch.h"

#define INF_LONE_COMMAND_PREFIX "alone "

char *inf_lone_command_write (const InfLaunch *launch);
char **inf_lone_command_read (const char *line, GError **error);
