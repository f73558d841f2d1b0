#include "grid/cache/inf-cached-inputs.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-parallel.h"
#include "common/inf-tree-writer.h"
#include "discovery/files/inf-store-batch.h"
#include "grid/cache/inf-content-file.h"
#include "grid/cache/inf-file-cache-private.h"
#include "grid/cache/inf-tree-index.h"

#include <fcntl.h>
#include <unistd.h>

/* A lease updates the idle tree of its project in place. It can only read the submitter's other
 * trees, including those that are mounted. If it has no tree to update, the files that the others
 * lack go into a new tree or, if they are few, into the upper directory.
 *
 * Files move between the store and a tree. Hard links would show through the overlay: gzip refuses
 * such a file, and equal files would share their inode number, mode and time. */

/* Fewer inputs are copied, because an overlay cannot rename a directory of its layers. */
#define MIN_MOUNTED_BYTES (16 * 1024 * 1024)
/* Creating a file costs about as much as copying this much data. */
#define FILE_COST_BYTES (32 * 1024)
#define MAX_SHARED_LAYERS 8
/* Before a file is moved out of the store, other hosts may still be downloading it from there. Wait
 * for them, but no longer than copying it would take. The job cannot start without them anyway. */
#define COPIED_BYTES_PER_US 100
#define MAX_MOVE_WAIT_US (5 * G_USEC_PER_SEC)

/* A pinned entry of the cache. */
typedef struct
{
  InfCacheEntry *entry;
  char *path;
  InfTreeIndex *index; /* NULL after a restart, or if the cache has dropped it */
  gboolean is_claimed; /* this lease may change it */
} Layer;

struct _InfCachedInputs
{
  InfFileCache *cache;
  InfPeerId submitter;
  InfObjectId project_id;
  char *project_name;
  GHashTable *wanted;
  GPtrArray *layers;   /* of Layer, the lowest first */
  Layer *own;          /* the highest of them, if this lease updates it */
  GHashTable *view;    /* path → the InfTreeEntry that the layers showed when they were opened */
  InfTree *missing;    /* borrows the entries of @wanted */
  GHashTable *sources; /* InfObject of a missing file → the path of a copy in any tree, or NULL */
  gboolean fills_tree;
};

static guint64
get_copy_cost (const InfTreeEntry *file)
{
  return file->kind == INF_ENTRY_DIRECTORY
             ? 0
             : CLAMP (file->object.size_bytes, FILE_COST_BYTES, MIN_MOUNTED_BYTES);
}

static gboolean
is_worth_mounting (guint64 cost_bytes)
{
  const char *setting = g_getenv ("INFINITY_MOUNT_INPUTS");

  return setting ? cost_bytes > 0 && g_str_equal (setting, "1") : cost_bytes >= MIN_MOUNTED_BYTES;
}

/* Returns: whether a host mounts @files if it can, instead of copying them. Doesn't block */
gboolean
inf_inputs_are_worth_mounting (const InfTree *files)
{
  guint64 cost_bytes = 0;

  for (guint i = 0; i < files->len; i++)
    cost_bytes += get_copy_cost (files->pdata[i]);
  return is_worth_mounting (cost_bytes);
}

static guint64
get_disk_bytes (const InfTreeEntry *entry)
{
  return inf_content_file_get_disk_bytes (MAX (entry->object.size_bytes, 1));
}

/* Returns: whether the path table @entries has an exact copy of @entry */
static gboolean
provides (GHashTable *entries, const InfTreeEntry *entry)
{
  const InfTreeEntry *found = g_hash_table_lookup (entries, entry->path);

  return found && found->kind == entry->kind && found->mode == entry->mode
         && found->mtime_unix_ns == entry->mtime_unix_ns
         && inf_object_equal (&found->object, &entry->object)
         && g_strcmp0 (found->target, entry->target) == 0;
}

/* Needs the lock. */
static Layer *
layer_new (InfCacheEntry *entry, gboolean is_claimed)
{
  const Layer layer = { entry, g_build_filename (entry->dir, "tree", NULL),
                        entry->index ? g_hash_table_ref (entry->index) : NULL, is_claimed };

  if (is_claimed)
    g_atomic_int_set (&entry->is_claimed, TRUE);
  g_atomic_int_inc (&entry->n_pins);
  return g_memdup2 (&layer, sizeof layer);
}

static void
layer_free (gpointer data)
{
  g_autofree Layer *layer = data;

  if (!layer)
    return;
  if (layer->is_claimed)
    g_atomic_int_set (&layer->entry->is_claimed, FALSE);
  g_atomic_int_add (&layer->entry->n_pins, -1);
  g_clear_pointer (&layer->index, g_hash_table_unref);
  g_free (layer->path);
}

/* Returns: whether the tree could be read */
static gboolean
rescan (Layer *layer, InfCopy *copy)
{
  g_autoptr (GHashTable) known = layer->index;

  layer->index = inf_tree_index_scan (layer->path, known, copy);
  return layer->index != NULL;
}

static int
compare_largest_first (gconstpointer a, gconstpointer b)
{
  guint64 a_bytes = (*(Layer *const *)a)->entry->tree_bytes;
  guint64 b_bytes = (*(Layer *const *)b)->entry->tree_bytes;

  return (a_bytes < b_bytes) - (a_bytes > b_bytes);
}

/* Returns: (transfer full) (element-type Layer): the submitter's trees that no other lease is
 *   changing, the largest first. If @may_claim, the project's idle ones are claimed */
static GPtrArray *
pin_trees (InfCachedInputs *self, gboolean may_claim)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  GPtrArray *trees = g_ptr_array_new_with_free_func (layer_free);
  GHashTableIter iter;
  InfCacheEntry *entry;

  g_hash_table_iter_init (&iter, self->cache->entries);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (inf_cache_entry_is_input_tree (entry) && !g_atomic_int_get (&entry->is_claimed)
        && inf_peer_id_equal (&entry->submitter, &self->submitter))
      {
        gboolean is_idle = g_atomic_int_get (&entry->n_pins) == 0;
        gboolean is_own = inf_object_id_equal (&entry->id, &self->project_id);

        g_ptr_array_add (trees, layer_new (entry, may_claim && is_idle && is_own));
      }
  g_ptr_array_sort (trees, compare_largest_first);
  return trees;
}

/* Records the size of a claimed tree, with the entries of @added, which may be NULL. */
static gboolean
save_size (InfCachedInputs *self, Layer *layer, const InfTree *added, GError **error)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  InfCacheEntry *entry = layer->entry;
  const InfTreeEntry *file;
  GHashTableIter iter;

  entry->tree_bytes = inf_content_file_get_disk_bytes (1);
  entry->n_files = 0;
  g_hash_table_iter_init (&iter, layer->index);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    {
      entry->tree_bytes += get_disk_bytes (file);
      entry->n_files += file->kind == INF_ENTRY_FILE;
    }
  for (guint i = 0; added && i < added->len; i++)
    {
      entry->tree_bytes += get_disk_bytes (added->pdata[i]);
      entry->n_files += inf_tree_get (added, i)->kind == INF_ENTRY_FILE;
    }
  inf_file_cache_count (self->cache);
  return inf_file_cache_save_entry (entry, error);
}

static gboolean
wants_directory (InfCachedInputs *self, const char *path)
{
  const InfTreeEntry *wanted = g_hash_table_lookup (self->wanted, path);

  return wanted ? wanted->kind == INF_ENTRY_DIRECTORY : g_str_equal (path, "/");
}

/* Removes the entries of a claimed tree, except the wanted ones if @keeps_wanted. Files return to
 * the store, because they may only have a new name or time. Returns whether all are gone. */
static gboolean
prune (InfCachedInputs *self, Layer *layer, gboolean keeps_wanted)
{
  InfStore *store = self->cache->store;
  g_autoptr (InfStorePins) pins = inf_store_pins_new (store);
  g_autoptr (GArray) returned = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);
  gboolean is_pruned = TRUE;
  const InfTreeEntry *file;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, layer->index);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    {
      gboolean is_dir = file->kind == INF_ENTRY_DIRECTORY;

      if (keeps_wanted
          && (is_dir ? wants_directory (self, file->path) : provides (self->wanted, file)))
        continue;
      g_autofree char *path = g_strconcat (layer->path, file->path, NULL);
      if (is_dir)
        g_ptr_array_add (dirs, g_steal_pointer (&path));
      else if (inf_object_is_known (&file->object) && chmod (path, 0400) == 0)
        {
          inf_store_pins_add (pins, &file->object.id);
          g_array_append_val (returned, file->object);
          is_pruned
              &= inf_store_adopt (store, g_steal_pointer (&path), &file->object.id, NULL, NULL);
        }
      else
        is_pruned &= unlink (path) == 0;
      g_hash_table_iter_remove (&iter);
    }
  for (guint i = 0; i < dirs->len; i++)
    is_pruned &= inf_tree_remove (dirs->pdata[i], NULL);
  save_size (self, layer, NULL, NULL);
  inf_file_cache_keep_worthwhile (self->cache, returned, &self->submitter, self->project_name,
                                  G_MAXUINT64);
  return is_pruned;
}

/* @layer: (transfer full): a claimed tree
 *
 * Makes the first intact tree this lease's own. Any other is emptied into the store and removed. */
static void
take_over (InfCachedInputs *self, Layer *layer, InfCopy *copy)
{
  if (rescan (layer, copy) && prune (self, layer, !self->own) && !self->own)
    {
      self->own = layer;
      return;
    }
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  InfCacheEntry *entry = layer->entry;
  layer_free (layer);
  if (inf_copy_advance (copy, 0, NULL))
    self->cache->used_bytes -= inf_file_cache_remove_entry (self->cache, entry);
}

/* Returns: whether @layer has many of the files that are still missing */
static gboolean
is_useful (InfCachedInputs *self, const Layer *layer)
{
  guint64 cost_bytes = 0;
  const InfTreeEntry *file;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, layer->index);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    {
      /* A file would hide the directory of a lower layer, which the view does not model. */
      if (file->kind != INF_ENTRY_DIRECTORY && wants_directory (self, file->path))
        return FALSE;
      if (provides (self->wanted, file) && !provides (self->view, file)
          && !(self->own && provides (self->own->index, file)))
        cost_bytes += get_copy_cost (file);
    }
  return is_worth_mounting (cost_bytes);
}

/* @layer: (transfer full) */
static void
push_layer (InfCachedInputs *self, Layer *layer)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  gpointer path, file;
  GHashTableIter iter;

  inf_cache_entry_note_use (layer->entry);
  g_ptr_array_add (self->layers, layer);
  g_hash_table_iter_init (&iter, layer->index);
  while (g_hash_table_iter_next (&iter, &path, &file))
    g_hash_table_insert (self->view, path, file);
}

/* Takes the trees that it uses out of @trees. */
static void
choose_layers (InfCachedInputs *self, GPtrArray *trees, InfCopy *copy)
{
  for (guint i = 0; i < trees->len; i++)
    if (((Layer *)trees->pdata[i])->is_claimed)
      take_over (self, g_steal_pointer (&trees->pdata[i]), copy);
  for (guint i = 0; i < trees->len && self->layers->len < MAX_SHARED_LAYERS; i++)
    {
      Layer *layer = trees->pdata[i];

      if (layer && layer->index && is_useful (self, layer) && rescan (layer, copy)
          && is_useful (self, layer))
        push_layer (self, g_steal_pointer (&trees->pdata[i]));
    }
  if (self->own)
    push_layer (self, self->own);
}

static void
note_sources (gpointer data, gpointer user_data)
{
  InfCachedInputs *self = user_data;
  const Layer *layer = data;
  const InfTreeEntry *file;
  GHashTableIter iter;

  if (!layer || !layer->index)
    return;
  g_hash_table_iter_init (&iter, layer->index);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    if (g_hash_table_contains (self->sources, &file->object))
      g_hash_table_insert (self->sources, (gpointer)&file->object,
                           g_strconcat (layer->path, file->path, NULL));
}

/**
 * inf_file_cache_open_inputs:
 * @wanted: (element-type utf8 InfTreeEntry): the folder's entries by their absolute paths, with all
 *   parent directories but "/"
 * @project: the job's working directory
 * @copy: (nullable): receives the progress of hashing; if it is cancelled, fewer files are found
 *
 * Finds the layers. Put the missing files into the store, then call inf_cached_inputs_write().
 *
 * Returns: (transfer full): the inputs, which keep @cache alive
 */
InfCachedInputs *
inf_file_cache_open_inputs (InfFileCache *cache, GHashTable *wanted, const InfPeerId *submitter,
                            const char *project, gboolean may_mount, InfCopy *copy)
{
  InfCachedInputs *self = g_new0 (InfCachedInputs, 1);
  GHashTableIter iter;
  InfTreeEntry *file;

  self->cache = inf_file_cache_ref (cache);
  self->submitter = *submitter;
  inf_sha256_of_data (project, strlen (project), self->project_id.bytes);
  self->project_name = g_path_get_basename (project);
  self->wanted = g_hash_table_ref (wanted);
  self->layers = g_ptr_array_new_with_free_func (layer_free);
  self->view = g_hash_table_new (g_str_hash, g_str_equal);
  self->missing = g_ptr_array_new ();
  self->sources = g_hash_table_new_full (inf_object_hash, inf_object_equal, NULL, g_free);

  g_autoptr (GPtrArray) trees = pin_trees (self, may_mount);
  if (may_mount)
    choose_layers (self, trees, copy);
  g_hash_table_iter_init (&iter, wanted);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    if (!provides (self->view, file))
      {
        g_ptr_array_add (self->missing, file);
        if (file->kind == INF_ENTRY_FILE)
          g_hash_table_insert (self->sources, &file->object, NULL);
      }
  inf_tree_sort (self->missing);
  g_ptr_array_foreach (trees, note_sources, self);
  g_ptr_array_foreach (self->layers, note_sources, self);
  self->fills_tree = self->own || (may_mount && inf_inputs_are_worth_mounting (self->missing));
  return self;
}

/* Lets the cache change and evict the layers. They must not be mounted any more. */
void
inf_cached_inputs_free (InfCachedInputs *self)
{
  g_hash_table_unref (self->sources);
  g_ptr_array_unref (self->missing);
  g_hash_table_unref (self->view);
  g_ptr_array_unref (self->layers);
  g_hash_table_unref (self->wanted);
  g_free (self->project_name);
  inf_file_cache_limit_idle_indexes (self->cache);
  inf_file_cache_unref (self->cache);
  g_free (self);
}

/* Returns: whether the submitter's trees have the missing @object at any path. It is then copied to
 *   the store, and added to @pins */
gboolean
inf_cached_inputs_recover (InfCachedInputs *self, const InfObject *object, InfStorePins *pins,
                           InfCopy *copy)
{
  const char *path = g_hash_table_lookup (self->sources, object);
  InfObject found;

  /* That tree may have changed since, so the hash decides. */
  if (!path
      || !inf_store_add_file (self->cache->store, path, copy, &found.id, &found.size_bytes, NULL))
    return FALSE;
  inf_store_pins_take (pins, &found.id);
  return inf_object_equal (&found, object);
}

/* Returns: (transfer none): the wanted entries that the layers lacked */
const InfTree *
inf_cached_inputs_get_missing (InfCachedInputs *self)
{
  return self->missing;
}

/* Returns: the disk space that the missing entries need */
guint64
inf_cached_inputs_get_missing_bytes (InfCachedInputs *self)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < self->missing->len; i++)
    size_bytes += get_disk_bytes (self->missing->pdata[i]);
  return size_bytes;
}

/* Returns: whether the missing entries go into the cache, instead of the upper directory */
gboolean
inf_cached_inputs_fills_tree (InfCachedInputs *self)
{
  return self->fills_tree;
}

/* Returns: whether the wanted entry at @path comes from a layer */
gboolean
inf_cached_inputs_is_mounted (InfCachedInputs *self, const char *path)
{
  return self->fills_tree || !inf_tree_lookup (self->missing, path);
}

/* Returns: (transfer full): the directories of the layers, the highest first */
char **
inf_cached_inputs_dup_layers (InfCachedInputs *self)
{
  char **paths = g_new0 (char *, self->layers->len + 1);

  for (guint i = 0; i < self->layers->len; i++)
    paths[self->layers->len - 1 - i] = g_strdup (((Layer *)self->layers->pdata[i])->path);
  return paths;
}

static void
add_tree (InfCachedInputs *self)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  g_autofree char *name = g_uuid_string_random ();
  InfCacheEntry *entry
      = inf_file_cache_use_entry (self->cache, name, INF_CACHE_INPUTS, &self->submitter);

  entry->id = self->project_id;
  /* The tree needs no sync, because all of it is hashed after a restart. */
  entry->state = INF_CACHE_ENTRY_SYNCED;
  entry->record_bytes = inf_content_file_get_disk_bytes (1);
  entry->tree_bytes = entry->record_bytes;
  inf_cache_entry_describe (entry, self->project_name);
  self->own = layer_new (entry, TRUE);
  self->own->index = inf_tree_index_new ();
  g_atomic_int_add (&entry->n_pins, -1);
  g_ptr_array_add (self->layers, self->own);
  inf_file_cache_remove_replaced (self->cache, entry);
  g_mkdir_with_parents (self->own->path, 0755);
}

typedef struct
{
  InfCachedInputs *inputs;
  int top_fd;
  const char *spare_path; /* an unused path; NULL if the store must keep all files */
  InfCopy *copy;
  GHashTable *last_uses; /* InfObject → the last missing entry that has it */
  InfTree *bundled;      /* the entries that are copied in any order */
} Filling;

/* Moves the file out of the store if nothing else needs it. Thread-safe, unless it has to use the
 * spare path, which a bundled file doesn't. */
static gboolean
write_entry (const Filling *filling, const InfTreeEntry *entry, gboolean is_bundled, GError **error)
{
  InfCachedInputs *self = filling->inputs;
  gboolean is_last_use = g_hash_table_lookup (filling->last_uses, &entry->object) == entry;
  const char *spare_path = is_last_use ? filling->spare_path : NULL;
  InfStore *store = self->cache->store;
  guint64 size_bytes = entry->object.size_bytes;
  gint64 timeout_us = (gint64)MIN (size_bytes / COPIED_BYTES_PER_US, MAX_MOVE_WAIT_US);
  inf_autofd int fd = -1;

  if (spare_path && self->own)
    inf_file_cache_release_input (self->cache, &entry->object, &self->submitter);
  /* Without an overlay, exec() fails while a download thread has the file open for writing. */
  gboolean is_moved = spare_path && !is_bundled
                      && (self->own || !inf_tree_entry_is_executable (entry))
                      && inf_store_move_out (store, &entry->object.id, spare_path, timeout_us);
  if (entry->kind == INF_ENTRY_FILE && !is_moved)
    {
      fd = inf_store_open_object (store, &entry->object.id, &size_bytes, error);
      if (fd < 0)
        return FALSE;
    }
  const InfTreeSource source = { fd, filling->copy, .path = is_moved ? spare_path : NULL };
  if (!inf_tree_write (filling->top_fd, INF_TREE_WRITABLE, entry, &source, error))
    return FALSE;
  if (spare_path)
    inf_store_drop_bundled (store, &entry->object.id);
  return inf_copy_advance (filling->copy, 1, error);
}

static gboolean
write_bundled (guint index, gpointer data, GError **error)
{
  const Filling *filling = data;

  return write_entry (filling, filling->bundled->pdata[index], TRUE, error);
}

static gboolean
write_missing (InfCachedInputs *self, int top_fd, const char *spare_path, InfCopy *copy,
               GError **error)
{
  g_autoptr (GHashTable) last_uses = g_hash_table_new (inf_object_hash, inf_object_equal);
  g_autoptr (GHashTable) repeated = g_hash_table_new (inf_object_hash, inf_object_equal);
  g_autoptr (InfTree) bundled = g_ptr_array_new ();
  Filling filling = { self, top_fd, spare_path, copy, last_uses, bundled };

  /* Each entry counts as one more byte, so that empty files show progress. */
  inf_copy_expect (copy, inf_tree_count_bytes (self->missing) + self->missing->len);
  for (guint i = 0; i < self->missing->len; i++)
    {
      InfTreeEntry *entry = self->missing->pdata[i];

      if (entry->kind != INF_ENTRY_FILE)
        continue;
      gboolean is_first_use = g_hash_table_insert (last_uses, &entry->object, entry);
      if (!is_first_use)
        g_hash_table_add (repeated, &entry->object);
    }
  for (guint i = 0; i < self->missing->len; i++)
    {
      InfTreeEntry *entry = self->missing->pdata[i];
      gboolean is_only_use
          = entry->kind == INF_ENTRY_FILE && !g_hash_table_contains (repeated, &entry->object);

      if (is_only_use && inf_store_has_bundled (self->cache->store, &entry->object))
        g_ptr_array_add (bundled, entry);
      else if (!write_entry (&filling, entry, FALSE, error))
        return FALSE;
    }
  if (!inf_parallel_for (bundled->len, write_bundled, &filling, error))
    return FALSE;
  for (guint i = 0; self->own && i < self->missing->len; i++)
    if (inf_tree_get (self->missing, i)->kind != INF_ENTRY_DIRECTORY)
      inf_tree_index_add (self->own->index, top_fd, self->missing->pdata[i]);
  return TRUE;
}

/* Hides the layers' other entries with whiteouts; see Linux's overlayfs documentation. */
static gboolean
hide_unwanted (InfCachedInputs *self, int upper_fd, GError **error)
{
  const char *path, *name;
  GHashTableIter iter;

  g_hash_table_iter_init (&iter, self->view);
  while (g_hash_table_iter_next (&iter, (gpointer *)&path, NULL))
    {
      g_autofree char *parent
          = g_hash_table_contains (self->wanted, path) ? NULL : g_path_get_dirname (path);

      if (!parent || !wants_directory (self, parent))
        continue;
      inf_autofd int parent_fd = inf_tree_open_parent (upper_fd, path, 0755, &name);
      if (parent_fd < 0 || mknodat (parent_fd, name, S_IFCHR, 0) != 0)
        return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create the job's folder");
    }
  return TRUE;
}

/* This must run last, because creating an entry changes the time of its directory. */
static void
set_directory_times (InfCachedInputs *self, int top_fd)
{
  const InfTreeEntry *entry;
  GHashTableIter iter;
  struct stat info;

  g_hash_table_iter_init (&iter, self->wanted);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&entry))
    if (entry->kind == INF_ENTRY_DIRECTORY
        && fstatat (top_fd, entry->path + 1, &info, AT_SYMLINK_NOFOLLOW) == 0
        && inf_file_time_from_timespec (&info.st_mtim) != entry->mtime_unix_ns)
      inf_tree_set_directory_time (top_fd, entry->path, entry->mtime_unix_ns);
}

static gboolean
fill_tree (InfCachedInputs *self, const char *spare_path, InfCopy *copy, GError **error)
{
  if (!self->own)
    add_tree (self);
  InfCacheEntry *entry = self->own->entry;
  inf_autofd int fd = open (self->own->path, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open '%s'", self->own->path);
  if (!save_size (self, self->own, self->missing, error)
      || !write_missing (self, fd, spare_path, copy, error))
    return FALSE;
  set_directory_times (self, fd);
  gsize index_bytes = inf_tree_index_measure (self->own->index);

  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  g_clear_pointer (&entry->index, g_hash_table_unref);
  entry->index = g_hash_table_ref (self->own->index);
  entry->index_bytes = index_bytes;
  self->own->is_claimed = FALSE;
  g_atomic_int_set (&entry->is_claimed, FALSE);
  return TRUE;
}

/**
 * inf_cached_inputs_write:
 * @upper_dir: the lease's empty directory
 * @copy: (nullable): receives the progress
 * @error: #INF_ERROR_NOT_FOUND, or as for inf_tree_write()
 *
 * Completes the folder. The store must have the missing files. Those that have only one pin, the
 * caller's, are moved out of it.
 */
gboolean
inf_cached_inputs_write (InfCachedInputs *self, const char *upper_dir, InfCopy *copy,
                         GError **error)
{
  g_autofree char *spare_path = g_strconcat (upper_dir, ".moved", NULL);
  inf_autofd int upper_fd = open (upper_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

  if (upper_fd < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot open '%s'", upper_dir);
  if (!hide_unwanted (self, upper_fd, error)
      || !(self->fills_tree ? fill_tree (self, spare_path, copy, error)
                            : write_missing (self, upper_fd, spare_path, copy, error)))
    return FALSE;
  set_directory_times (self, upper_fd);
  return TRUE;
}

/* Like inf_cached_inputs_write(), which must have succeeded, but for a later state of the folder.
 * The store must have the @wanted files that are not mounted inputs, and keeps them. */
gboolean
inf_cached_inputs_rewrite (InfCachedInputs *self, GHashTable *wanted, const char *upper_dir,
                           GError **error)
{
  g_autoptr (InfTree) missing = g_ptr_array_new ();
  InfCachedInputs later = { self->cache, .wanted = wanted, .view = self->view, .missing = missing };
  GHashTableIter iter;
  InfTreeEntry *file;

  for (guint i = 0; self->fills_tree && i < self->missing->len; i++)
    g_hash_table_insert (self->view, (char *)inf_tree_get (self->missing, i)->path,
                         self->missing->pdata[i]);
  g_hash_table_iter_init (&iter, wanted);
  while (g_hash_table_iter_next (&iter, NULL, (gpointer *)&file))
    if (!provides (self->view, file) || !provides (self->wanted, file))
      g_ptr_array_add (missing, file);
  inf_tree_sort (missing);

  inf_autofd int upper_fd = open (upper_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  if (!hide_unwanted (&later, upper_fd, error)
      || !write_missing (&later, upper_fd, NULL, NULL, error))
    return FALSE;
  set_directory_times (&later, upper_fd);
  return TRUE;
}
