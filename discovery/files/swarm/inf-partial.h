#pragma once

#include "discovery/files/inf-chunk-list.h"
#include "discovery/files/inf-store.h"

/**
 * InfPartial:
 *
 * A partly downloaded object. If it is resumable, it stays on disk after the last reference is
 * dropped, with a resume file that lists its chunks. Thread-safe. Functions that access the disk
 * block.
 */
typedef struct _InfPartial InfPartial;

InfPartial *inf_partial_open (InfStore *store, const InfObject *object, GBytes *list,
                              gboolean is_resumable, GError **error);
InfPartial *inf_partial_ref (InfPartial *partial);
void inf_partial_unref (InfPartial *partial);

GBytes *inf_partial_get_list (InfPartial *partial);
int inf_partial_get_fd (InfPartial *partial);
guint8 *inf_partial_dup_present (InfPartial *partial);

gboolean inf_partial_set_list (InfPartial *partial, GBytes *list, GError **error);
gboolean inf_partial_put (InfPartial *partial, GBytes *list, guint index, const guint8 *data,
                          GError **error);
void inf_partial_save (InfPartial *partial);
gboolean inf_partial_finish (InfPartial *partial, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPartial, inf_partial_unref)
