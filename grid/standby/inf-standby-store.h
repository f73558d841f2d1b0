#pragma once

#include "discovery/files/inf-store-pins.h"
#include "grid/standby/inf-object-set.h"

/* What a node remembers about its own standby, and about the nodes that it stands by for: its
 * *guests*. Each of those has named *items*. An item is a record, or a *hold*: a set of objects
 * that stay in the store, and that the guest may download.
 *
 * The three items below make up a guest's copy. All others, and the spools, are its *work*. Errors
 * are those of the database. */
typedef struct _InfStandbyStore InfStandbyStore;

#define INF_STANDBY_ITEM_GUEST "guest" /* a record */
#define INF_STANDBY_ITEM_JOBS "jobs"   /* holds the records of the copy */
#define INF_STANDBY_ITEM_FILES "files" /* holds their inputs and software */

InfStandbyStore *inf_standby_store_open (const char *path, InfStore *objects, GError **error);
InfStandbyStore *inf_standby_store_ref (InfStandbyStore *self);
void inf_standby_store_unref (InfStandbyStore *self);

gboolean inf_standby_store_put (InfStandbyStore *self, const InfPeerId *node, const char *name,
                                const InfRecordType *type, gconstpointer record, GError **error);
GPtrArray *inf_standby_store_list (InfStandbyStore *self, const InfPeerId *node, const char *prefix,
                                   const InfRecordType *type);
gboolean inf_standby_store_hold (InfStandbyStore *self, const InfPeerId *guest, const char *name,
                                 const InfObjectSet *objects, GError **error);
guint64 inf_standby_store_count_bytes (InfStandbyStore *self, const InfPeerId *guest,
                                       const char *name);

gboolean inf_standby_store_append_spool (InfStandbyStore *self, const InfPeerId *guest,
                                         const char *name, guint64 offset, GBytes *data,
                                         GError **error);
GBytes *inf_standby_store_read_spool (InfStandbyStore *self, const InfPeerId *guest,
                                      const char *name, guint64 offset, gsize max_bytes,
                                      GError **error);
guint64 inf_standby_store_get_spool_size (InfStandbyStore *self, const InfPeerId *guest,
                                          const char *name);

gboolean inf_standby_store_replace_copy (InfStandbyStore *self, const InfPeerId *guest,
                                         GBytes *record, const InfObjectSet *jobs,
                                         const InfObjectSet *files, GError **error);
gboolean inf_standby_store_remove (InfStandbyStore *self, const InfPeerId *node, GError **error);
