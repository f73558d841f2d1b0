#pragma once

#include <glib.h>

int inf_local_sbatch_run (char **args, GError **error);
