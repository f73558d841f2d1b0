#pragma once

#include "discovery/files/inf-store.h"
#include "discovery/identity/inf-peer-id.h"

/**
 * InfStorePins:
 *
 * A set of pins (see inf_store_pin()) that are released together. A pin keeps an object from being
 * removed from the store.
 */
typedef struct _InfStorePins InfStorePins;

InfStorePins *inf_store_pins_new (InfStore *store);
void inf_store_pins_free (InfStorePins *pins);
void inf_store_pins_abandon (InfStorePins *pins);

void inf_store_pins_add (InfStorePins *pins, const InfObjectId *id);
void inf_store_pins_take (InfStorePins *pins, const InfObjectId *id);
const GArray *inf_store_pins_get_ids (InfStorePins *pins);
gboolean inf_store_pins_sync (InfStorePins *pins, GError **error);

void inf_store_pins_mark_unverified (InfStorePins *pins);
void inf_store_pins_grant (InfStorePins *pins, const InfPeerId *peer_id);
gboolean inf_store_is_granted (InfStore *store, const InfObjectId *id, const InfPeerId *peer_id);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStorePins, inf_store_pins_free)
