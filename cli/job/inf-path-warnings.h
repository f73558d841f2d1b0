#pragma once

#include "libinfinity/inf-client.h"

gboolean inf_path_warnings_print (InfClient *client, GVariant *spec, GError **error);
