#pragma once

#include "cli/job/inf-job-request.h"

#include <glib.h>

gboolean inf_job_review_confirm (const char *path, GVariant *spec, const InfJobOptions *options,
                                 gboolean is_quiet, GError **error);
