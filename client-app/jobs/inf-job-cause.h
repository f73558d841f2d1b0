#pragma once

#include <glib.h>

char *inf_job_cause_describe (GVariant *cause);
char *inf_job_cause_summarize (GVariant *cause);
