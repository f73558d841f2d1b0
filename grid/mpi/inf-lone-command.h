#pragma once

#include "grid/mpi/inf-launch.h"

G_BEGIN_DECLS

#define INF_LONE_COMMAND_PREFIX "alone "

char *inf_lone_command_write (const InfLaunch *launch);
char **inf_lone_command_read (const char *line, GError **error);

G_END_DECLS
