#pragma once

#include "grid/cache/inf-file-cache.h"
#include "grid/cache/inf-host-usr.h"

/**
 * InfContent:
 * @object: the key. It includes the size because a manifest can lie about it
 * @owners: the interned ids of the submitters that are known to have this content
 * @is_present: whether the store has it as a cached object
 * @is_software: whether software or an image refers to it
 * @mode: with @mtime_unix_ns, the attributes of the file and of its hard links; 0 until it is known
 *
 * An object that at least one entry refers to.
 */
typedef struct
{
  InfObject object;
  GSList *owners;
  gboolean is_present;
  gboolean is_software;
  guint mode;
  gint64 mtime_unix_ns;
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
 * @name: a hash of the manifest's id, the submitter and the #InfTreePlan; of the submitter and
 *   its inputs or software; or of the inode, size and times of an image's archive. A tree of inputs
 *   has a random one
 * @contents: (element-type InfContent): the distinct contents of the tree's files
 * @record_bytes: the disk space of the manifest and the record
 * @tree_bytes: the disk space of the finished tree, without the content that it links to
 * @n_pins: atomic; it only grows while the cache is locked
 * @index: (nullable): the last #InfTreeIndex of a tree of inputs; it is replaced, but never changed
 * @index_bytes: the memory that @index holds
 * @is_claimed: atomic; whether a lease is changing that tree
 * @n_failures: of a kept cache: how many leases in a row have failed with it
 * @hashed_unix_ns: of a kept cache: its files with an older ctime are intact; 0 after a restart
 */
typedef struct
{
  char *name;
  char *dir;
  InfObjectId id;
  InfPeerId submitter;
  const char *owner;
  char description[INF_SOFTWARE_DESCRIPTION_SIZE_BYTES];
  InfCacheKind kind;
  const char *archive;
  InfCacheEntryState state;
  GPtrArray *contents;
  guint n_files;
  guint n_tree_inodes;
  guint64 record_bytes;
  guint64 tree_bytes;
  gint64 used_unix_us;
  int n_pins;
  GHashTable *index;
  gsize index_bytes;
  int is_claimed;
  guint n_failures;
  _Atomic gint64 hashed_unix_ns;
} InfCacheEntry;

#define inf_cache_entry_is_input_tree(entry)                                                       \
  ((entry)->kind == INF_CACHE_INPUTS && (entry)->tree_bytes > 0)

struct _InfFileCache
{
  gatomicrefcount ref_count;
  InfStore *store;
  char *entries_dir;
  char *tmp_dir;
  InfHostUsr *usr;
  _Atomic guint64 used_bytes;   /* an upper bound */
  _Atomic guint64 pinned_bytes; /* at the last measurement */
  _Atomic guint64 limit_bytes;
  _Atomic guint64 copied_bytes; /* the leases' copies of kept caches; grows only under the lock */

  GMutex lock; /* guards the fields below, and all entries and contents */
  GCond has_changed;
  gboolean is_loaded;
  GHashTable *entries;  /* name → InfCacheEntry */
  GHashTable *contents; /* a set of InfContent */
  guint n_counts;
  GThread *thread;
  gint64 sync_due_us; /* monotonic; 0 if everything is synced */
  gboolean is_closing;
};

void inf_content_add_owner (InfContent *content, const char *owner);

GMutexLocker *inf_file_cache_lock (InfFileCache *cache);
gboolean inf_file_cache_check_content (InfFileCache *cache, const InfObject *object, InfCopy *copy,
                                       GError **error);
void inf_file_cache_release_input (InfFileCache *cache, const InfObject *object,
                                   const InfPeerId *submitter);
void inf_file_cache_limit_idle_indexes (InfFileCache *cache);
gboolean inf_cache_entry_write (InfCacheEntry *entry, const char *name, GBytes *bytes,
                                GError **error);

/* These need the lock. */
InfCacheEntry *inf_file_cache_use_entry (InfFileCache *cache, const char *name, InfCacheKind kind,
                                         const InfPeerId *submitter);
gboolean inf_file_cache_await_entry (InfFileCache *cache, InfCacheEntry *entry, InfCopy *copy,
                                     GError **error);
void inf_cache_entry_note_use (InfCacheEntry *entry);
void inf_cache_entry_describe (InfCacheEntry *entry, const char *description);
InfContent *inf_file_cache_add_content (InfFileCache *cache, InfCacheEntry *entry,
                                        const InfTreeEntry *file);
guint64 inf_file_cache_drop_contents (InfFileCache *cache, InfCacheEntry *entry, guint n_first);
gboolean inf_file_cache_save_entry (InfCacheEntry *entry, GError **error);
guint64 inf_file_cache_remove_entry (InfFileCache *cache, InfCacheEntry *entry);
void inf_file_cache_remove_replaced (InfFileCache *cache, const InfCacheEntry *entry);
void inf_file_cache_count (InfFileCache *cache);
gboolean inf_file_cache_make_space (InfFileCache *cache, guint64 space_bytes, GError **error);
void inf_file_cache_finish_entry (InfFileCache *cache, InfCacheEntry *entry);
