#pragma once

#include "daemon/inf-node.h"

#include <gio/gio.h>

/**
 * InfGuests:
 *
 * Nodes that aren't Infinity: who registered here over HTTP, and what they share. This node answers
 * for them to its grid, and asks each for its health every five seconds; who misses twice is gone,
 * with all that it shared. Each is asked at the address that it registered from, and nowhere else.
 * Belongs to the main context.
 */
typedef struct _InfGuests InfGuests;

#define INF_GUESTS_MAX 256

InfGuests *inf_guests_new (InfNode *node);
void inf_guests_free (InfGuests *guests);

char *inf_guests_make_address (const char *location, const char *remote_address, GError **error);
gboolean inf_guests_register (InfGuests *guests, const char *name, const char *address,
                              GPtrArray *resources, GError **error);

void inf_guests_add_to_list (InfGuests *guests, GVariantBuilder *list);

void inf_guests_check_async (InfGuests *guests, const char *name, GAsyncReadyCallback callback,
                             gpointer user_data);
gboolean inf_guests_check_finish (GAsyncResult *result, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfGuests, inf_guests_free)
