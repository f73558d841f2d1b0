#pragma once

#include "discovery/registry/inf-registry-messages.h"
#include "discovery/registry/inf-resource-table.h"

/**
 * InfRegistrar:
 *
 * A supernode's side: takes what members register, and answers searches. A core without I/O.
 */
typedef struct _InfRegistrar InfRegistrar;

/* A member that was not heard of for so long has registered with another: it says something three
 * times as often. */
#define INF_REGISTRAR_PATIENCE_US (35 * G_USEC_PER_SEC)

InfRegistrar *inf_registrar_new (InfResourceTable *table);
void inf_registrar_free (InfRegistrar *registrar);

gboolean inf_registrar_take (InfRegistrar *registrar, const InfPeerId *from,
                             const InfRegistryUpdate *update, gint64 now_us,
                             guint *ret_n_registered, GError **error);
void inf_registrar_forget (InfRegistrar *registrar, const InfPeerId *id);
void inf_registrar_forget_unheard (InfRegistrar *registrar, gint64 before_us);

GPtrArray *inf_registrar_find (InfRegistrar *registrar, const InfPeerId *from,
                               const char *const *terms, gint64 now_us, gboolean *ret_has_more);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRegistrar, inf_registrar_free)
