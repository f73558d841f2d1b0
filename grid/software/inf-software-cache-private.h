#pragma once

#include "grid/software/inf-host-usr.h"
#include "grid/software/inf-software-cache.h"

/* The size is part of the key because a manifest can lie about it. */
typedef struct
{
  guint8 sha256[INF_SHA256_SIZE_BYTES];
  guint64 size_bytes;
} InfContentKey;

typedef enum
{
  INF_CONTENT_ABSENT,
  INF_CONTENT_UNVERIFIED, /* written before a restart and perhaps not synced */
  INF_CONTENT_PRESENT,
} InfContentState;

/**
 * InfContent:
 * @owners: the interned ids of the submitters that are known to have this content
 * @is_executable: with @mtime_unix_s, the attributes of the file and of its hard links. They never
 *   change
 *
 * A file in content/. It exists as long as an entry refers to it. Empty files have none.
 */
typedef struct
{
  InfContentKey key;
  GSList *owners;
  InfContentState state;
  gboolean is_executable;
  guint32 mtime_unix_s;
  guint n_entries;
  guint last_count; /* the last measurement that has counted it */
} InfContent;

typedef enum
{
  INF_CACHE_ENTRY_INCOMPLETE,
  INF_CACHE_ENTRY_BUILDING,
  INF_CACHE_ENTRY_BUILT,
  INF_CACHE_ENTRY_SYNCING,
  INF_CACHE_ENTRY_SYNCED,
} InfCacheEntryState;

/**
 * InfCacheEntry:
 * @name: a hash of the manifest's id, the submitter and the #InfTreePlan
 * @contents: (element-type InfContent): the distinct contents of the tree's files
 * @record_bytes: the disk space of the manifest and the record
 * @tree_bytes: the disk space of the finished tree, without the content that it links to
 * @n_pins: atomic; it only grows while the cache is locked
 */
typedef struct
{
  char *name;
  char *dir;
  guint8 id[INF_SHA256_SIZE_BYTES];
  InfPeerId submitter;
  const char *owner;
  char description[INF_SOFTWARE_DESCRIPTION_SIZE_BYTES];
  gboolean is_layer;
  InfCacheEntryState state;
  GPtrArray *contents;
  guint n_files;
  guint n_tree_inodes;
  guint64 record_bytes;
  guint64 tree_bytes;
  gint64 used_unix_us;
  int n_pins;
} InfCacheEntry;

struct _InfSoftwareCache
{
  gatomicrefcount ref_count;
  char *content_dir;
  char *entries_dir;
  char *tmp_dir;
  InfHostUsr *usr;
  _Atomic guint64 used_bytes; /* an upper bound */

  GMutex lock; /* guards the fields below, and all entries and contents */
  GCond has_changed;
  gboolean is_loaded;
  GHashTable *entries;  /* name → InfCacheEntry */
  GHashTable *contents; /* a set of InfContent */
  guint n_counts;
  GThread *sync_thread;
  gint64 sync_due_us; /* monotonic; 0 if everything is synced */
  gboolean is_closing;
};

guint inf_content_key_hash (gconstpointer key);
gboolean inf_content_key_equal (gconstpointer a, gconstpointer b);
InfContentKey inf_content_key_of (const InfTreeEntry *file);
void inf_content_add_owner (InfContent *content, const char *owner);

char *inf_software_cache_dup_content_path (InfSoftwareCache *cache, const InfContent *content);
GMutexLocker *inf_software_cache_lock (InfSoftwareCache *cache);

/* These need the lock. */
InfCacheEntry *inf_software_cache_add_entry (InfSoftwareCache *cache, const char *name,
                                             const guint8 *id, const InfPeerId *submitter);
InfContent *inf_software_cache_ensure_content (InfSoftwareCache *cache, const InfTreeEntry *file);
gboolean inf_software_cache_save_entry (InfCacheEntry *entry, GError **error);
guint64 inf_software_cache_remove_entry (InfSoftwareCache *cache, InfCacheEntry *entry);
void inf_software_cache_count (InfSoftwareCache *cache);
gboolean inf_software_cache_make_space (InfSoftwareCache *cache, guint64 space_bytes,
                                        GError **error);
void inf_software_cache_finish_entry (InfSoftwareCache *cache, InfCacheEntry *entry);
