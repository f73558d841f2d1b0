#pragma once

#include "common/inf-copy.h"
#include "grid/software/detect/inf-file-tree.h"

/* One thread's view of the saved hashes of software files and inputs. All functions block. */
typedef struct _InfHashCache InfHashCache;

InfHashCache *inf_hash_cache_open (const char *path, gint64 now_unix_us);
gboolean inf_hash_cache_lookup (InfHashCache *self, const InfFileVersion *version,
                                InfObjectId *ret_id);
void inf_hash_cache_add (InfHashCache *self, const InfFileVersion *version, const InfObjectId *id);
void inf_hash_cache_close (InfHashCache *self);

gboolean inf_hash_cache_hash (const char *cache_path, GPtrArray *files, gint64 now_unix_us,
                              InfCopy *progress, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHashCache, inf_hash_cache_close)
