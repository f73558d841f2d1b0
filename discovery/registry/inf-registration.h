#pragma once

#include "discovery/registry/inf-registry-messages.h"
#include "discovery/registry/inf-resource-table.h"

/**
 * InfRegistration:
 *
 * Tracks the changes to this node's shared files that have not been sent yet to its supernode, the
 * node that indexes them for searches. It does no I/O.
 */
typedef struct _InfRegistration InfRegistration;

InfRegistration *inf_registration_new (InfResourceTable *table, const InfPeerId *self);
void inf_registration_free (InfRegistration *registration);

void inf_registration_set_supernode (InfRegistration *registration, const InfPeerId *supernode,
                                     gint64 now_us);
void inf_registration_queue_change (InfRegistration *registration, InfResource *resource);

InfRegistryUpdate *inf_registration_next (InfRegistration *registration, gint64 now_us,
                                          InfPeerId *ret_to);
gboolean inf_registration_handle_reply (InfRegistration *registration, const InfPeerId *from,
                                        gint64 n_registered, gint64 now_us);
gint64 inf_registration_get_deadline_us (const InfRegistration *registration);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistration, inf_registration_free)
