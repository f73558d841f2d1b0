#pragma once

#include "discovery/identity/inf-statement-set.h"

#define INF_STATEMENT_BATCH_MAX_SIZE_BYTES (2 << 20)

guint64 inf_statement_batch_compute_digest (const InfStatementSet *set);
GBytes *inf_statement_batch_list_known (const InfStatementSet *set);
GBytes *inf_statement_batch_select (const InfStatementSet *set, GBytes *known, guint64 *cursor);
GPtrArray *inf_statement_batch_decode (GBytes *batch, GError **error);
