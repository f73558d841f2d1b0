#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/credits/inf-ledger.h"

guint inf_grant_source_add (InfLedger *ledger, InfMembership *membership);
