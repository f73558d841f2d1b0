#pragma once

#include "common/inf-copy.h"
#include "grid/detect/inf-file-tree.h"

/* One thread's view of the saved hashes of software files and inputs. All functions block. */
typedef struct _InfHashCache InfHashCache;

/* Whether a file's next change will update its ctime. */
typedef enum
{
  INF_CTIME_RELIABLE,
  INF_CTIME_UNKNOWN, /* another user's file, tmpfs, or a network file system */
  INF_CTIME_HAS_WRITER,
} InfCtime;

InfCtime inf_hash_cache_check_ctime (int fd);

InfHashCache *inf_hash_cache_open (const char *path, gint64 now_unix_us);
gboolean inf_hash_cache_lookup (InfHashCache *self, const InfFileVersion *version,
                                InfObjectId *ret_id);
void inf_hash_cache_add (InfHashCache *self, const InfFileVersion *version, const InfObjectId *id);
void inf_hash_cache_close (InfHashCache *self);

gboolean inf_hash_cache_hash (const char *cache_path, GPtrArray *files, gint64 now_unix_us,
                              InfCopy *progress, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfHashCache, inf_hash_cache_close)
