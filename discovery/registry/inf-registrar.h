#pragma once

#include "discovery/registry/inf-registry-messages.h"
#include "discovery/registry/inf-resource-table.h"

/**
 * InfRegistrar:
 *
 * Stores the lists of shared files that other nodes register with this node while it is a supernode
 * (an index server), and answers search queries. It does no I/O.
 */
typedef struct _InfRegistrar InfRegistrar;

/* A node's list of shared files is dropped after this long without an update, because the node
 * must have moved to another index server (supernode). Nodes send at least three updates within
 * this period. */
#define INF_REGISTRAR_TIMEOUT_US (35 * G_USEC_PER_SEC)

InfRegistrar *inf_registrar_new (InfResourceTable *table);
void inf_registrar_free (InfRegistrar *registrar);

gboolean inf_registrar_apply_update (InfRegistrar *registrar, const InfPeerId *from,
                                     const InfRegistryUpdate *update, gint64 now_us,
                                     guint *ret_n_registered, GError **error);
void inf_registrar_remove_member (InfRegistrar *registrar, const InfPeerId *id);
void inf_registrar_expire (InfRegistrar *registrar, gint64 before_us);

GPtrArray *inf_registrar_find (InfRegistrar *registrar, const InfPeerId *from,
                               const char *const *terms, gint64 now_us, gboolean *ret_has_more);
