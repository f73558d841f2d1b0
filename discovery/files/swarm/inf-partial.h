#pragma once

#include "discovery/files/inf-chunk-list.h"

/**
 * InfPartial:
 *
 * An object of which some chunks are on the disk. A resumable one stays there when nobody holds it
 * any more, with a note of which they are. For any thread; what reads or writes the disk blocks.
 */
typedef struct _InfPartial InfPartial;

InfPartial *inf_partial_open (InfStore *store, const InfObject *object, GBytes *list,
                              gboolean is_resumable, GError **error);
InfPartial *inf_partial_ref (InfPartial *partial);
void inf_partial_unref (InfPartial *partial);

GBytes *inf_partial_get_list (InfPartial *partial);
int inf_partial_get_fd (InfPartial *partial);
guint8 *inf_partial_dup_here (InfPartial *partial);

gboolean inf_partial_set_list (InfPartial *partial, GBytes *list, GError **error);
gboolean inf_partial_put (InfPartial *partial, GBytes *list, guint index, const guint8 *data,
                          GError **error);
void inf_partial_save (InfPartial *partial);
gboolean inf_partial_finish (InfPartial *partial, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfPartial, inf_partial_unref)
