#pragma once

#include "discovery/identity/inf-peer-id.h"

GPtrArray *inf_account_head_open (GBytes *head, const InfPeerId *account, GError **error);
GBytes *inf_account_head_advance (GBytes *head, GBytes *entry, const InfPeerId *account,
                                  GError **error);
