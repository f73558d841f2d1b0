#pragma once

#include "discovery/files/inf-store.h"

#include <sys/stat.h>

struct _InfStore
{
  gatomicrefcount ref_count;
  char *dir;
  char *tmp_dir;
  gint next_tmp;
  GMutex lock;
  GHashTable *pins;     /* InfObjectId → pin count */
  GHashTable *verified; /* set of InfObjectId: verified since the store was opened */
  GPtrArray *grants;    /* of InfStorePins that give peers access, borrowed */
  GPtrArray *sending;   /* of InfObjectId, borrowed: one for each upload */
  GCond sent;           /* signaled when an upload ends */
  InfStoreChanged changed;
  gpointer changed_data;
};

gboolean inf_store_is_current (const char *path, const struct stat *file);
gboolean inf_store_evict_partial (InfStore *store, gint64 before_unix_s, guint64 lacking_bytes);
char *inf_store_detach_locked (InfStore *store, const InfObjectId *id);
void inf_store_delete_detached (char *path);
void inf_store_notify (InfStore *store, const InfObjectId *id, gboolean is_present);
