#pragma once

#include "libinfinity/inf-client.h"

gboolean inf_job_preview_print (InfClient *client, GVariant *spec, GError **error);
