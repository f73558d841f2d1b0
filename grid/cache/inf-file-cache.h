#pragma once

#include "common/inf-copy.h"
#include "discovery/files/inf-store-pins.h"
#include "grid/software/inf-manifest.h"

#define INF_SOFTWARE_DESCRIPTION_SIZE_BYTES 48

/**
 * InfFileCache:
 *
 * Decides which objects stay in the store when no job needs them: software environments, each with
 * a read-only tree, as well as inputs and unpacked images. All functions are thread-safe. They
 * block unless their documentation says otherwise.
 */
typedef struct _InfFileCache InfFileCache;

/**
 * InfCachedSoftware:
 *
 * One lease's use of a cache entry. The entry is not evicted while this exists.
 */
typedef struct _InfCachedSoftware InfCachedSoftware;

/* Fills all of @buffer, or fails. */
typedef gboolean (*InfSoftwareReadFunc) (void *buffer, gsize size_bytes, gpointer data,
                                         GError **error);

typedef enum
{
  INF_CACHE_ROOT,
  INF_CACHE_LAYER,
  INF_CACHE_INPUTS,
  INF_CACHE_IMAGE,
  INF_CACHE_KEPT, /* see #InfKeptCache */
} InfCacheKind;

/**
 * InfFileCacheItem:
 * @id: the hash of the manifest, or of the list of inputs
 * @archive: (nullable): the file that an image was unpacked from; interned
 * @description: printable UTF-8 that the submitter has chosen; see inf_cached_software_describe()
 * @n_files: the number of files in the tree
 * @size_bytes: the disk space of the entry, including content that it shares with others
 */
typedef struct
{
  guint8 id[INF_SHA256_SIZE_BYTES];
  InfPeerId submitter;
  char description[INF_SOFTWARE_DESCRIPTION_SIZE_BYTES];
  InfCacheKind kind;
  const char *archive;
  gboolean is_complete;
  gboolean is_in_use;
  guint n_files;
  guint64 size_bytes;
  gint64 used_unix_us;
} InfFileCacheItem;

InfFileCache *inf_file_cache_new (const char *dir, InfStore *store, GError **error);
InfFileCache *inf_file_cache_new_for_system (const char *dir, InfStore *store, const char *usr_dir,
                                             const char *release, GError **error);
InfFileCache *inf_file_cache_ref (InfFileCache *cache);
void inf_file_cache_unref (InfFileCache *cache);
void inf_file_cache_start (InfFileCache *cache);
void inf_file_cache_set_limit (InfFileCache *cache, guint64 limit_bytes);

gboolean inf_file_cache_holds (InfFileCache *cache, const InfObject *object,
                               const InfPeerId *submitter, InfStorePins *pins);
void inf_file_cache_keep_inputs (InfFileCache *cache, const InfObject *objects, guint n_objects,
                                 const InfPeerId *submitter, const char *description,
                                 guint64 space_bytes);
void inf_file_cache_keep_worthwhile (InfFileCache *cache, const GArray *objects,
                                     const InfPeerId *submitter, const char *description,
                                     guint64 space_bytes);

InfManifest *inf_file_cache_lookup_manifest (InfFileCache *cache,
                                             const guint8 id[INF_SHA256_SIZE_BYTES],
                                             const InfPeerId *submitter);
InfCachedSoftware *inf_file_cache_open (InfFileCache *cache, const guint8 id[INF_SHA256_SIZE_BYTES],
                                        InfManifest *manifest, const InfPeerId *submitter,
                                        gboolean can_overlay, guint64 space_bytes, InfCopy *copy,
                                        GError **error);
guint64 inf_file_cache_get_used_bytes (InfFileCache *cache);
guint64 inf_file_cache_get_pinned_bytes (InfFileCache *cache);
guint64 inf_file_cache_trim (InfFileCache *cache, guint64 space_bytes);
GArray *inf_file_cache_list (InfFileCache *cache);
void inf_file_cache_sync (InfFileCache *cache);

void inf_cached_software_describe (InfCachedSoftware *software, const char *program_name);
GArray *inf_cached_software_list_missing (InfCachedSoftware *software);
gboolean inf_cached_software_add (InfCachedSoftware *software, guint index,
                                  InfSoftwareReadFunc read, gpointer data, GError **error);
gboolean inf_cached_software_commit (InfCachedSoftware *software, InfCopy *copy, GError **error);

/* These don't block. */
const char *inf_cached_software_get_tree (InfCachedSoftware *software);
gboolean inf_cached_software_is_layer (InfCachedSoftware *software);
gboolean inf_cached_software_overlays_usr (InfCachedSoftware *software);
void inf_cached_software_free (InfCachedSoftware *software);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfFileCache, inf_file_cache_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfCachedSoftware, inf_cached_software_free)
