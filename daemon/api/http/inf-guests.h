#pragma once

#include "daemon/node/inf-node.h"

#include <gio/gio.h>

/**
 * InfGuests:
 *
 * Guests are programs that do not run Infinity but register over HTTP to share files. This node
 * publishes their files in the grid's search index (the registry) and checks their health every 5
 * seconds. A guest that fails two checks in a row is removed with its files. Checks go only to the
 * address that the guest registered from.
 *
 * Use this object from the main context only.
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
