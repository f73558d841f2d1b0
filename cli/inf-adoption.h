#pragma once

#include "libinfinity/client/inf-client.h"

gboolean inf_adoption_is_wanted (InfClient *client);
GStrv inf_adoption_list (InfClient *client);
char *inf_adoption_format_advice (InfClient *client);
int inf_adoption_lock (const char *name, GError **error);
gboolean inf_adoption_link (const char *name, char **ret_replaced, GError **error);
