#pragma once

#include "common/inf-copy.h"
#include "common/inf-object.h"

#include <gio/gio.h>

typedef struct _InfStore InfStore;

/**
 * InfStoreObject:
 * @added_unix_us: when the object entered the store
 * @n_pins: how many inf_store_pin() calls currently keep the object from being removed
 */
typedef struct
{
  InfObjectId id;
  guint64 size_bytes;
  gint64 added_unix_us;
  guint n_pins;
} InfStoreObject;

/**
 * InfStoreChanged:
 * @is_present: %TRUE if the object was added, %FALSE if it was removed
 */
typedef void (*InfStoreChanged) (const InfObjectId *id, gboolean is_present, gpointer user_data);

InfStore *inf_store_new (const char *dir, GError **error);
gboolean inf_store_set_backup (InfStore *store, InfStore *backup, GError **error);
InfStore *inf_store_ref (InfStore *store);
void inf_store_unref (InfStore *store);

/* These functions block, so call them from a thread for large files. The store is thread-safe. */
gboolean inf_store_add_file (InfStore *store, const char *path, InfCopy *copy, InfObjectId *ret_id,
                             guint64 *ret_size_bytes, GError **error);

gboolean inf_store_add_fd (InfStore *store, int fd, InfCopy *copy, InfObjectId *ret_id,
                           guint64 *ret_size_bytes, GError **error);
gboolean inf_store_add_bytes (InfStore *store, GBytes *bytes, InfObjectId *ret_id, GError **error);
gboolean inf_store_add_linked (InfStore *store, int fd, InfCopy *copy, InfObjectId *ret_id,
                               guint64 *ret_size_bytes, GError **error);
gboolean inf_store_add_reference (InfStore *store, const char *path, InfCopy *copy,
                                  InfObjectId *ret_id, GError **error);
gboolean inf_store_check (InfStore *store, const InfObjectId *id, InfCopy *copy, GError **error);
GBytes *inf_store_get_chunk_list (InfStore *store, const InfObject *object, GError **error);
gboolean inf_store_sync (InfStore *store, const InfObjectId *id, GError **error);

void inf_store_pin (InfStore *store, const InfObjectId *id);
void inf_store_unpin (InfStore *store, const InfObjectId *id);
void inf_store_unpin_all (InfStore *store, GArray *ids);
gboolean inf_store_is_pinned (InfStore *store, const InfObjectId *id);
void inf_store_sweep (InfStore *store);

/* Used by the cache, which decides how long objects stay after their last pin. */
void inf_store_defer_removal (InfStore *store);
void inf_store_resume_removal (InfStore *store);
void inf_store_set_cached (InfStore *store, const InfObjectId *id, gboolean is_cached);
gboolean inf_store_adopt_cached (InfStore *store, char *path, const InfObjectId *id,
                                 GError **error);
void inf_store_recall (InfStore *store, const InfObjectId *id);

/* Used by the code that writes downloads directly into the store: inf-pack-codec.c and
 * swarm/inf-partial.c. */
#define INF_STORE_RESUME_SUFFIX ".note"
char *inf_store_get_partial_path (InfStore *store, const InfObject *object);
void inf_store_mark_unverified (InfStore *store, const InfObjectId *id);
guint64 inf_store_get_reserved_bytes (guint64 disk_bytes);
gboolean inf_store_has_space (InfStore *store, guint64 size_bytes, guint64 data_bytes,
                              GError **error);
int inf_store_create_temporary (InfStore *store, char **ret_path, GError **error);
gboolean inf_store_adopt (InfStore *store, char *path, const InfObjectId *id, GBytes *list,
                          GError **error);
void inf_store_discard (InfStore *store, char *path);

void inf_store_set_changed (InfStore *store, InfStoreChanged changed, gpointer user_data);
GArray *inf_store_list (InfStore *store);
gboolean inf_store_stat (InfStore *store, const InfObjectId *id, InfStoreObject *ret_object);
gboolean inf_store_remove_unneeded (InfStore *store, const InfObjectId *id, GError **error);
gboolean inf_store_save (InfStore *store, const InfObjectId *id, const char *path, InfCopy *copy,
                         GError **error);
void inf_store_begin_sending (InfStore *store, const InfObjectId *id);
void inf_store_end_sending (InfStore *store, const InfObjectId *id);
gboolean inf_store_move_out (InfStore *store, const InfObjectId *id, const char *path,
                             gint64 timeout_us);
gboolean inf_store_has (InfStore *store, const InfObjectId *id);
gboolean inf_store_owns_verified (InfStore *store, const InfObject *object);
gboolean inf_store_owns (InfStore *store, const InfObjectId *id);
int inf_store_open_unchecked (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                              GError **error);
gboolean inf_store_is_untouched (InfStore *store, const InfObjectId *id);
void inf_store_note_unlinked (InfStore *store, const InfObjectId *id);
gboolean inf_store_is_verified (InfStore *store, const InfObjectId *id, int fd);
int inf_store_open_object (InfStore *store, const InfObjectId *id, guint64 *ret_size_bytes,
                           GError **error);
const char *inf_store_get_dir (InfStore *store);
char *inf_store_build_path (const char *dir, const InfObjectId *id);
char *inf_store_get_path (InfStore *store, const InfObjectId *id);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfStore, inf_store_unref)
