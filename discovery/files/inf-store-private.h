#pragma once

#include "discovery/files/inf-bundles.h"
#include "discovery/files/inf-store.h"

#include <sys/stat.h>

typedef enum
{
  INF_OBJECT_HIDDEN,   /* absent, only cached, or left over from an earlier run */
  INF_OBJECT_RECALLED, /* taken from the cache for a job; not listed */
  INF_OBJECT_LISTED,
} InfObjectVisibility;

typedef struct
{
  InfObjectId id;
  guint n_pins;
  InfObjectVisibility visibility;
  gboolean is_cached;
  gboolean is_watched;
  gboolean is_verified;         /* since the store was opened */
  struct timespec mtime, ctime; /* of the object when it was verified */
} InfObjectState;

struct _InfStore
{
  gatomicrefcount ref_count;
  char *dir;
  char *tmp_dir;
  InfBundles *bundles;
  InfStore *backup; /* nullable; has a copy of each synced object */
  gint next_tmp;
  GMutex lock;
  GHashTable *states; /* set of InfObjectState */
  gboolean is_swept;  /* objects without a state are hidden */
  gboolean defers_removal;
  char last_synced[128]; /* names the file of the last inf_store_sync(), and its version */
  GPtrArray *grants;     /* of InfStorePins that give peers access, borrowed */
  GPtrArray *sending;    /* of InfObjectId, borrowed: one for each upload */
  GCond sent;            /* signaled when an upload ends */
  InfStoreChanged changed;
  gpointer changed_data;
};

/* inf-store.c */
gboolean inf_store_is_current (const char *path, const struct stat *file);
gboolean inf_store_evict_partial (InfStore *store, gint64 before_unix_s, guint64 lacking_bytes);
InfObjectState inf_store_get_state (InfStore *store, const InfObjectId *id);
InfObjectState inf_store_get_state_locked (InfStore *store, const InfObjectId *id);
char *inf_store_release_locked (InfStore *store, const InfObjectId *id);
void inf_store_delete_detached (char *path);
void inf_store_notify (InfStore *store, const InfObjectId *id, gboolean is_present);
void inf_store_reveal (InfStore *store, const InfObjectId *id);
gboolean inf_store_write_object (InfStore *store, const InfObjectId *id, const void *data,
                                 gsize size_bytes, GError **error);
void inf_store_unpin_and_forget (InfStore *store, const InfObjectId *id);

/* inf-store-contents.c */
GArray *inf_store_list_ids (InfStore *store);
gboolean inf_store_has_one_user_locked (InfStore *store, const InfObjectId *id);
