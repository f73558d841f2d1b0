#pragma once

#include "discovery/files/inf-bundles.h"
#include "discovery/files/inf-store.h"

/* Fewer objects than this are not worth a batch. */
#define INF_STORE_BATCH_MIN_OBJECTS 32

/**
 * InfStoreBatch:
 *
 * Adds many small objects to a store in bundles, instead of creating a file for each. An object may
 * be missing from the store until inf_store_batch_flush(). Use a batch from one thread, because its
 * functions block.
 */
typedef struct _InfStoreBatch InfStoreBatch;

InfStoreBatch *inf_store_batch_new (InfStore *store);
void inf_store_batch_free (InfStoreBatch *self);

gboolean inf_store_batch_add (InfStoreBatch *self, const InfObject *object, const guint8 *content,
                              GError **error);
gboolean inf_store_batch_add_fd (InfStoreBatch *self, int fd, InfCopy *copy, InfObject *ret_object,
                                 GError **error);
gboolean inf_store_batch_flush (InfStoreBatch *self, GError **error);

gboolean inf_store_has_bundled (InfStore *store, const InfObject *object);
GBytes *inf_store_read_bundled (InfStore *store, const InfObjectId *id);
void inf_store_drop_bundled (InfStore *store, const InfObjectId *id);
void inf_store_compact (InfStore *store);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStoreBatch, inf_store_batch_free)
