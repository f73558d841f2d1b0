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
  GHashTable *pins;     /* InfObjectId → how many need it */
  GHashTable *verified; /* a set of InfObjectId: hashed since this store was opened */
  GPtrArray *grants;    /* of InfStorePins, borrowed: those that peers may fetch */
  GPtrArray *sending;   /* of InfObjectId, borrowed: one for each upload */
  GCond sent;           /* one of those has ended */
  InfStoreChanged changed;
  gpointer changed_data;
};

gboolean inf_store_is_current (const char *path, const struct stat *file);
gboolean inf_store_evict_partial (InfStore *store, gint64 before_unix_s, guint64 lacking_bytes);
char *inf_store_set_aside_locked (InfStore *store, const InfObjectId *id);
void inf_store_remove_aside (char *path);
void inf_store_tell (InfStore *store, const InfObjectId *id, gboolean is_here);
