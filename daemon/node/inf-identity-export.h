#pragma once

#include "grid/credits/inf-ledger.h"

#include <glib.h>

/* Packs and unpacks the state files that are exported with an identity: the membership, the open
 * invites and the ledgers. */

GVariant *inf_identity_export_pack (const char *state_dir, InfLedger *open_ledger, GError **error);
gboolean inf_identity_export_unpack (GVariant *files, const char *state_dir, GError **error);
gboolean inf_identity_export_has_account (const char *state_dir);
