#pragma once

#include <glib.h>

char *inf_job_cause_describe (GVariant *cause);
