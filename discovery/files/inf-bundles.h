#pragma once

#include "common/inf-object.h"

/* Creating a file costs about as much as writing 32 KiB, so larger objects would gain little. */
#define INF_BUNDLE_MAX_OBJECT_BYTES (16 * 1024)
#define INF_BUNDLE_MAX_OBJECTS 1024
#define INF_BUNDLE_MAX_BYTES (4 * 1024 * 1024)

/**
 * InfBundles:
 *
 * The bundles of a store: files that each hold many small objects. Thread-safe. Most functions
 * block.
 */
typedef struct _InfBundles InfBundles;

InfBundles *inf_bundles_new (const char *dir);
void inf_bundles_free (InfBundles *self);

gboolean inf_bundles_add (InfBundles *self, const GArray *objects, const GByteArray *contents,
                          GError **error);
gboolean inf_bundles_remove (InfBundles *self, const InfObjectId *id);
void inf_bundles_compact (InfBundles *self);

gboolean inf_bundles_find (InfBundles *self, const InfObjectId *id, guint64 *ret_size_bytes,
                           gint64 *ret_added_unix_us);
gboolean inf_bundles_is_verified (InfBundles *self, const InfObjectId *id);
GBytes *inf_bundles_read (InfBundles *self, const InfObjectId *id, GError **error);
gboolean inf_bundles_sync (InfBundles *self, const InfObjectId *id, GError **error);
void inf_bundles_list (InfBundles *self, GArray *ids);
