#pragma once

#include "libinfinity/inf-client.h"

GVariant *inf_job_preview_fetch (InfClient *client, GVariant *spec, GError **error);
gboolean inf_job_preview_print (InfClient *client, GVariant *spec, GVariant *plan, GError **error);
