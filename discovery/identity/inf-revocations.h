#pragma once

#include "discovery/identity/inf-grid.h"

#include <glib.h>

#define INF_REVOCATIONS_MAX 1000

/**
 * InfRevocations:
 *
 * The founder's signed list of the serial numbers of revoked certificates. A list with a higher
 * version replaces one with a lower version. It is reference counted and immutable.
 */
typedef struct _InfRevocations InfRevocations;

InfRevocations *inf_revocations_add (const InfRevocations *revocations, const InfKeypair *founder,
                                     const InfGrid *grid, guint64 serial, GError **error);
InfRevocations *inf_revocations_from_bytes (GBytes *bytes, const InfGrid *grid, GError **error);

GBytes *inf_revocations_get_bytes (const InfRevocations *revocations);
guint64 inf_revocations_get_version (const InfRevocations *revocations);
gboolean inf_revocations_contains (const InfRevocations *revocations, guint64 serial);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRevocations, inf_record_unref)
