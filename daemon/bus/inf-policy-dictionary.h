#pragma once

#include "daemon/inf-settings.h"

#include <glib.h>

/* Converts between #InfSettings and the a{sv} dictionary of the D-Bus property Host1.Policy. */

GVariant *inf_policy_to_dictionary (const InfSettings *settings);
gboolean inf_policy_apply_dictionary (InfSettings *settings, GVariant *dictionary, GError **error);
