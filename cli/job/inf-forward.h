#pragma once

#include <glib.h>

int inf_job_forward_run (char **arguments, GError **error);
