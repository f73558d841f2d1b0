#pragma once

#include "common/inf-tree.h"
#include "discovery/files/inf-store-pins.h"

/* Moves the lines that a job has appended from one version of a file to another. These functions
 * block. Their errors are those of the store. */

gboolean inf_rebase_join (InfStore *store, const InfObject *head, const GPtrArray *tails,
                          InfStorePins *pins, InfObject *ret_object, GError **error);
gboolean inf_rebase_starts_with (GBytes *content, const InfObject *start);
gboolean inf_rebase_outputs (const GPtrArray *rebases, InfTree *outputs, InfStore *store,
                             InfStorePins *pins, GError **error);
