#pragma once

#include "discovery/identity/inf-grid.h"

char *inf_recovery_key_to_text (const InfKeypair *key);
InfKeypair *inf_recovery_key_from_text (const char *text, const InfGrid *grid, GError **error);
