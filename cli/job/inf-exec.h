#pragma once

#include <glib.h>

int inf_job_exec_run (char **arguments, GError **error);
