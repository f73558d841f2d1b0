#pragma once

#include "cli/job/inf-submit-options.h"

#include <glib.h>

gboolean inf_job_review_confirm (const char *path, const InfJobSpec *spec,
                                 const InfJobOptions *options, gboolean is_quiet, GError **error);
