#include "grid/cache/inf-kept-cache.h"

#include "common/inf-dir.h"
#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-sparse.h"
#include "common/inf-tree-writer.h"
#include "grid/cache/inf-content-file.h"
#include "grid/cache/inf-file-cache-private.h"
#include "grid/software/inf-launch-paths.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* An entry's tree is the very folder that a job has left, so it is untrusted. Its manifest lists
 * its files with their hashes. The entry's id is the hash of that. Nothing is synced, because all
 * files are hashed again after a restart. */

/* Each lease spends a few seconds at most on its copy. */
#define MAX_BYTES ((guint64)512 << 20)
#define MAX_ENTRIES 20000
/* All copies together must leave most of the disk limit to the jobs. */
#define SPACE_DIVISOR 8
/* A job may have left a cache that breaks its tools, and the submitter cannot clear it. One failure
 * is more often a mistake in the job. */
#define MAX_FAILURES 2
#define SECTOR_BYTES 512
/* A file's ctime can be up to one tick of the kernel's clock before its change. */
#define TICK_US 10000

struct _InfKeptCache
{
  InfFileCache *cache;
  char *entry_name;
  char *description;
  char *dir;
  InfPeerId submitter;
  InfManifest *software; /* (nullable) */
  GRWLock *lock;
  guint64 space_bytes;          /* for the copies of all leases */
  _Atomic guint64 copied_bytes; /* this lease's part of that */
  gint64 submitted_unix_ns;     /* the job's files were read at this time or later */
  InfTree *restored;            /* the entries that the lease started with */
};

/* The files of a job's cache. */
typedef struct
{
  InfTree *entries; /* their paths start with "/" */
  guint64 disk_bytes;
  guint64 max_bytes;
} Listing;

static const InfTreeRules rules
    = { MAX_ENTRIES, inf_manifest_path_is_valid, .lists_parents = TRUE };

/* Copying an entry needs the read lock, and replacing it the write lock. So a job that follows
 * another one at once still gets its cache. Each submitter has a lock, so that it delays no other.
 * Returns: (transfer none): the lock, which is never freed */
static GRWLock *
get_lock (const InfPeerId *submitter)
{
  static GMutex table_lock;
  static GHashTable *locks;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&table_lock);

  if (!locks)
    locks = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  GRWLock *lock = g_hash_table_lookup (locks, submitter);
  if (lock)
    return lock;
  lock = g_new (GRWLock, 1);
  g_rw_lock_init (lock);
  g_hash_table_insert (locks, inf_peer_id_copy (submitter), lock);
  return lock;
}

static const char *
get_name (const char *path)
{
  const char *slash = strrchr (path, '/');

  return slash ? slash + 1 : path;
}

static gint64
find_newest_time (const InfTree *tree)
{
  gint64 newest_unix_ns = 0;

  for (guint i = 0; i < tree->len; i++)
    newest_unix_ns = MAX (newest_unix_ns, inf_tree_get (tree, i)->mtime_unix_ns);
  return newest_unix_ns;
}

static int
compare_ids (gconstpointer a, gconstpointer b)
{
  return inf_peer_id_compare (a, b);
}

/* Returns whether @path is in a folder that tools fill as they run, such as __pycache__. */
static gboolean
is_in_tool_cache (const char *path)
{
  for (const char *const *name = inf_tools_get (INF_TOOL_CACHES); *name; name++)
    if (strstr (path, *name))
      return TRUE;
  return FALSE;
}

/* Running a program at home adds byte code to its environment, which is still the same software. */
static void
hash_software (InfSha256 *hash, const InfManifest *software)
{
  for (guint i = 0; i < software->entries->len; i++)
    {
      const InfTreeEntry *file = software->entries->pdata[i];
      const char *target = file->target ?: "";

      if (is_in_tool_cache (file->path))
        continue;
      inf_sha256_update (hash, file->path, strlen (file->path) + 1);
      inf_sha256_update (hash, target, strlen (target) + 1);
      inf_sha256_update (hash, file->object.id.bytes, sizeof file->object.id.bytes);
    }
}

/* A job can leave code in its cache, and each of its hosts can run commands on the others. Neither
 * may affect a job of another project, or one without that host. */
static char *
dup_entry_name (const InfKeptCacheJob *job)
{
  g_autoptr (GArray) hosts = g_array_copy ((GArray *)job->hosts);
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 digest[INF_SHA256_SIZE_BYTES];

  inf_sha256_update (hash, job->submitter->bytes, sizeof job->submitter->bytes);
  inf_sha256_update (hash, job->project, strlen (job->project) + 1);
  g_array_sort (hosts, compare_ids);
  inf_sha256_update (hash, &hosts->len, sizeof hosts->len);
  inf_sha256_update (hash, hosts->data, hosts->len * sizeof (InfPeerId));
  if (job->software)
    hash_software (hash, job->software);
  inf_sha256_finish (hash, digest);
  g_autofree char *hex = inf_sha256_to_hex (digest);
  return g_strconcat ("kept-", hex, NULL);
}

/**
 * inf_kept_cache_new:
 * @dir: the place for the lease's copy, on the file system of @cache
 * @space_bytes: the disk space that the owner's limit leaves for the lease
 *
 * Returns: (transfer full): the lease's cache, whose folder does not exist yet
 */
InfKeptCache *
inf_kept_cache_new (InfFileCache *cache, const InfKeptCacheJob *job, const char *dir,
                    guint64 space_bytes)
{
  InfKeptCache *self = g_new0 (InfKeptCache, 1);

  self->cache = inf_file_cache_ref (cache);
  self->entry_name = dup_entry_name (job);
  self->description = g_strdup (get_name (job->program->path));
  self->dir = g_strdup (dir);
  self->submitter = *job->submitter;
  self->software = job->software ? inf_manifest_ref (job->software) : NULL;
  self->lock = get_lock (job->submitter);
  self->space_bytes = space_bytes / SPACE_DIVISOR;
  self->submitted_unix_ns = MAX (job->program->mtime_unix_ns, find_newest_time (job->inputs));
  if (job->software)
    self->submitted_unix_ns
        = MAX (self->submitted_unix_ns, find_newest_time (job->software->entries));
  self->restored = inf_tree_new ();
  return self;
}

static void
release_space (InfKeptCache *self)
{
  self->cache->copied_bytes -= self->copied_bytes;
  self->copied_bytes = 0;
}

/* Returns: the disk space of the copy that the lease started with. Any thread may call this */
guint64
inf_kept_cache_get_copied_bytes (InfKeptCache *self)
{
  return self->copied_bytes;
}

/* Leaves the lease's folder on the disk. */
void
inf_kept_cache_free (InfKeptCache *self)
{
  release_space (self);
  g_ptr_array_unref (self->restored);
  g_clear_pointer (&self->software, inf_manifest_unref);
  g_free (self->dir);
  g_free (self->description);
  g_free (self->entry_name);
  inf_file_cache_unref (self->cache);
  g_free (self);
}

/* Returns: (transfer full): the regular file @path below @top_fd, or -1 */
static int
open_file (int top_fd, const char *path)
{
  const char *name;
  inf_autofd int parent_fd = inf_tree_open_parent (top_fd, path, 0, &name);

  return openat (parent_fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
}

static gboolean
hash_file (int fd, guint64 max_bytes, InfCopy *copy, InfObject *ret_object)
{
  return fd >= 0
         && inf_sparse_copy (fd, -1, max_bytes, copy, ret_object->id.bytes, &ret_object->size_bytes,
                             NULL);
}

/* The sandbox puts the software that was sent from the submitter's own cache into the same folder.
 * What a job has left around it could be in the way. */
static gboolean
is_beside_software (InfKeptCache *self, const char *path)
{
  int top_length = 1 + (int)strcspn (path + 1, "/");
  g_autofree char *top = g_strdup_printf (INF_JOB_CACHE_DIR "%.*s", top_length, path);

  return self->software && inf_tree_lookup (self->software->entries, top);
}

/* Returns: (transfer full): @path, up to the first dot of its last component */
static char *
dup_stem (const char *path)
{
  const char *name = get_name (path);

  return g_strndup (path, (gsize)(name - path) + strcspn (name, "."));
}

/* A script may choose another folder for these files, so their names identify them.
 * Returns: (nullable): the last two components of @file's path, if it is a compiled function */
static const char *
get_function_path (const InfTreeEntry *file)
{
  const char *name = get_name (file->path);

  if (file->kind == INF_ENTRY_DIRECTORY || !inf_tools_match (INF_TOOL_FUNCTION_CACHES, name))
    return NULL;
  const char *slash = g_strrstr_len (file->path, name - 1 - file->path, "/");
  return slash ? slash + 1 : name;
}

/* The functions of /a/b/module.py are cached as b_HASH/module.*, with the SHA-1 of "/a/b".
 * Returns: (transfer full): the set of those stems for the modules of the job's software */
static GHashTable *
list_library_stems (InfKeptCache *self)
{
  GHashTable *stems = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);

  for (guint i = 0; self->software && i < self->software->entries->len; i++)
    {
      const InfTreeEntry *file = self->software->entries->pdata[i];

      if (file->kind != INF_ENTRY_FILE || !g_str_has_suffix (file->path, ".py"))
        continue;
      g_autofree char *dir = g_path_get_dirname (file->path);
      g_autofree char *hash = g_compute_checksum_for_string (G_CHECKSUM_SHA1, dir, -1);
      g_autofree char *path
          = g_strdup_printf ("%s_%s/%s", get_name (dir), hash, get_name (file->path));
      g_hash_table_add (stems, dup_stem (path));
    }
  return stems;
}

/* Returns: a time before the ctime of any file that changes from now on */
static gint64
get_safe_time_unix_ns (void)
{
  return (g_get_real_time () - TICK_US) * 1000;
}

static gboolean
is_intact (const InfCacheEntry *entry, int fd, const InfTreeEntry *file, InfCopy *copy)
{
  InfObject found;

  if (fd >= 0 && inf_fd_get_ctime_ns (fd) < entry->hashed_unix_ns)
    return TRUE;
  return hash_file (fd, file->object.size_bytes, copy, &found)
         && inf_object_equal (&found, &file->object);
}

static gboolean
copy_file (const InfCacheEntry *entry, int from_fd, int to_fd, const InfTreeEntry *file,
           InfCopy *copy)
{
  inf_autofd int fd = file->kind == INF_ENTRY_FILE ? open_file (from_fd, file->path) : -1;

  if (file->kind == INF_ENTRY_FILE && !is_intact (entry, fd, file, copy))
    return FALSE;
  /* This use permits any link, as in a venv. The host never follows one. */
  return inf_tree_write (to_fd, INF_TREE_READ_ONLY, file, &(InfTreeSource){ .fd = fd }, NULL);
}

static gboolean
read_manifest (const InfCacheEntry *entry, InfTree *files)
{
  g_autofree char *path = g_build_filename (entry->dir, "manifest", NULL);
  g_autofree char *data = NULL;
  gsize size_bytes;
  InfObjectId id;

  if (!g_file_get_contents (path, &data, &size_bytes, NULL))
    return FALSE;
  inf_sha256_of_data (data, size_bytes, id.bytes);
  if (!inf_object_id_equal (&id, &entry->id))
    return FALSE;
  g_autoptr (GBytes) encoded = g_bytes_new_static (data, size_bytes);
  return inf_tree_decode (files, encoded, &rules, NULL);
}

/* Returns: whether the pinned @entry was intact, and is now in the lease's folder */
static gboolean
copy_tree (InfKeptCache *self, InfCacheEntry *entry, InfCopy *copy)
{
  g_autofree char *tree = g_build_filename (entry->dir, "tree", NULL);
  inf_autofd int from_fd = open (tree, O_PATH | O_DIRECTORY | O_CLOEXEC);
  inf_autofd int to_fd = open (self->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
  g_autoptr (InfTree) files = inf_tree_new ();
  gint64 began_unix_ns = get_safe_time_unix_ns ();

  if (!read_manifest (entry, files))
    return FALSE;
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];

      if (!copy_file (entry, from_fd, to_fd, file, copy))
        return FALSE;
      inf_tree_add (self->restored, file);
    }
  entry->hashed_unix_ns = began_unix_ns;
  return TRUE;
}

/* Returns: (transfer none) (nullable): the entry, with one more pin, if there is space for a copy
 */
static InfCacheEntry *
pin_entry (InfKeptCache *self)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  const InfCacheEntry *entry = g_hash_table_lookup (self->cache->entries, self->entry_name);
  InfFreeSpace space = inf_free_space_measure (self->dir);

  if (!entry || self->cache->copied_bytes + entry->tree_bytes > self->space_bytes
      || (gint64)entry->tree_bytes > space.n_bytes / SPACE_DIVISOR)
    return NULL;
  self->copied_bytes = entry->tree_bytes;
  self->cache->copied_bytes += entry->tree_bytes;
  return inf_file_cache_use_entry (self->cache, self->entry_name, INF_CACHE_KEPT, &self->submitter);
}

/* Like inf_tree_remove(), for a lease's folder. The job may have changed its mode, but cannot have
 * replaced it. */
gboolean
inf_kept_cache_remove_folder (const char *dir, GError **error)
{
  chmod (dir, 0700);
  return inf_tree_remove (dir, error);
}

static gboolean
make_empty (InfKeptCache *self, GError **error)
{
  release_space (self);
  g_ptr_array_set_size (self->restored, 0);
  if (!inf_kept_cache_remove_folder (self->dir, error))
    return FALSE;
  if (mkdir (self->dir, 0700) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", self->dir);
  return TRUE;
}

/**
 * inf_kept_cache_restore:
 * @copy: (nullable): receives the progress of hashing, and can cancel that
 * @error: #INF_ERROR_FAILED
 *
 * Creates or resets the lease's folder. That is empty if the kept cache is damaged or too large.
 */
gboolean
inf_kept_cache_restore (InfKeptCache *self, InfCopy *copy, GError **error)
{
  if (!make_empty (self, error))
    return FALSE;
  g_autoptr (GRWLockReaderLocker) locker = g_rw_lock_reader_locker_new (self->lock);
  InfCacheEntry *entry = pin_entry (self);
  if (!entry)
    return TRUE;
  gboolean is_copied = copy_tree (self, entry, copy);
  g_atomic_int_add (&entry->n_pins, -1);
  return is_copied || make_empty (self, error);
}

/* Adds @name to @listing, without a hash. Sockets and FIFOs are left out.
 * Returns: %FALSE if it cannot be read, or exceeds a limit */
static gboolean
list_entry (Listing *listing, int dir_fd, const char *name, const char *path)
{
  InfTreeEntry entry = { .path = path };
  char target[PATH_MAX] = "";
  struct stat info;

  if (!inf_manifest_path_is_valid (path) || fstatat (dir_fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return FALSE;
  /* A sparse file takes as long to hash as any other. */
  guint64 size_bytes = MAX ((guint64)info.st_size, (guint64)info.st_blocks * SECTOR_BYTES);
  listing->disk_bytes += inf_content_file_get_disk_bytes (MAX (size_bytes, 1));
  if (listing->disk_bytes > listing->max_bytes || listing->entries->len >= MAX_ENTRIES)
    return FALSE;

  if (S_ISREG (info.st_mode))
    {
      entry.mode = info.st_mode & 0777;
      entry.object.size_bytes = (guint64)info.st_size;
      entry.mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
    }
  else if (S_ISDIR (info.st_mode))
    entry.kind = INF_ENTRY_DIRECTORY;
  else if (S_ISLNK (info.st_mode) && readlinkat (dir_fd, name, target, sizeof target - 1) > 0)
    {
      entry.kind = INF_ENTRY_LINK;
      entry.target = target;
    }
  else
    return TRUE;
  inf_tree_add (listing->entries, &entry);
  return TRUE;
}

/* The limit on the depth of a valid path bounds the recursion. */
static gboolean
list_directory (Listing *listing, int parent_fd, const char *name, const char *prefix)
{
  g_autoptr (DIR) stream = inf_dir_open (parent_fd, name);

  if (!stream)
    return FALSE;
  for (const struct dirent *item; (item = inf_dir_read (stream));)
    {
      g_autofree char *path = g_strconcat (prefix, "/", item->d_name, NULL);
      guint index = listing->entries->len;

      if (!list_entry (listing, dirfd (stream), item->d_name, path))
        return FALSE;
      gboolean is_dir = index < listing->entries->len
                        && inf_tree_get (listing->entries, index)->kind == INF_ENTRY_DIRECTORY;
      if (is_dir && !list_directory (listing, dirfd (stream), item->d_name, path))
        return FALSE;
    }
  return errno == 0;
}

/* A compiled function has the values that its globals had, which may come from any input. So only
 * those of the software are kept, and neither the project's nor those that the job has generated.
 *
 * Returns: (transfer full): the entries of @all that a later lease should get, sorted */
static InfTree *
select_entries (InfKeptCache *self, const InfTree *all)
{
  g_autoptr (GHashTable) library_stems = NULL;
  InfTree *selected = inf_tree_new ();

  for (guint i = 0; i < all->len; i++)
    {
      const InfTreeEntry *file = all->pdata[i];
      const char *function_path = get_function_path (file);
      g_autofree char *stem = function_path ? dup_stem (function_path) : NULL;

      if (stem && !library_stems)
        library_stems = list_library_stems (self);
      if (stem && !g_hash_table_contains (library_stems, stem))
        continue;
      if (!is_beside_software (self, file->path))
        inf_tree_add (selected, file);
    }
  inf_tree_sort (selected);
  return selected;
}

/* Returns: (nullable): the restored entry that @file still is. A job that disguises a change only
 *   damages its own cache */
static const InfTreeEntry *
find_unchanged (InfKeptCache *self, const InfTreeEntry *file)
{
  const InfTreeEntry *old = inf_tree_lookup (self->restored, file->path);
  gboolean is_same = old && old->kind == file->kind && old->mode == file->mode
                     && old->object.size_bytes == file->object.size_bytes
                     && old->mtime_unix_ns == file->mtime_unix_ns
                     && g_strcmp0 (old->target, file->target) == 0;

  return is_same ? old : NULL;
}

static gboolean
is_unchanged (InfKeptCache *self, const InfTree *files)
{
  for (guint i = 0; i < files->len; i++)
    if (!find_unchanged (self, files->pdata[i]))
      return FALSE;
  return files->len == self->restored->len;
}

static gboolean
add_hashes (InfKeptCache *self, InfTree *files)
{
  inf_autofd int top_fd = open (self->dir, O_PATH | O_DIRECTORY | O_CLOEXEC);

  for (guint i = 0; i < files->len; i++)
    {
      InfTreeEntry *file = files->pdata[i];
      const InfTreeEntry *old = find_unchanged (self, file);

      if (old)
        file->object = old->object;
      else if (file->kind == INF_ENTRY_FILE)
        {
          inf_autofd int fd = open_file (top_fd, file->path);

          if (!hash_file (fd, file->object.size_bytes, NULL, &file->object))
            return FALSE;
        }
    }
  return TRUE;
}

/* Tools such as make rebuild a file if its source is newer. The user may have edited that while the
 * job was waiting or running, so its files count as made when it was submitted. */
static void
backdate (InfKeptCache *self, InfTree *files)
{
  for (guint i = 0; i < files->len; i++)
    {
      InfTreeEntry *file = files->pdata[i];

      file->mtime_unix_ns = MIN (file->mtime_unix_ns, self->submitted_unix_ns);
    }
}

static guint
count_files (const InfTree *files)
{
  guint n_files = 0;

  for (guint i = 0; i < files->len; i++)
    n_files += inf_tree_get (files, i)->kind == INF_ENTRY_FILE;
  return n_files;
}

/* Needs the write lock, under which no entry of this kind is pinned. */
static void
remove_entry (InfKeptCache *self)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  InfCacheEntry *entry = g_hash_table_lookup (self->cache->entries, self->entry_name);

  if (entry)
    self->cache->used_bytes -= inf_file_cache_remove_entry (self->cache, entry);
}

/* Moves the lease's folder into a new entry. */
static void
add_entry (InfKeptCache *self, const InfTree *files, guint64 disk_bytes)
{
  InfFileCache *cache = self->cache;
  g_autoptr (GBytes) manifest = inf_tree_encode (files);
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (cache);
  InfCacheEntry *entry
      = inf_file_cache_use_entry (cache, self->entry_name, INF_CACHE_KEPT, &self->submitter);
  g_autofree char *tree = g_build_filename (entry->dir, "tree", NULL);

  inf_sha256_of_data (g_bytes_get_data (manifest, NULL), g_bytes_get_size (manifest),
                      entry->id.bytes);
  entry->state = INF_CACHE_ENTRY_SYNCED;
  entry->hashed_unix_ns = get_safe_time_unix_ns ();
  entry->n_files = count_files (files);
  entry->tree_bytes = disk_bytes;
  entry->record_bytes = inf_content_file_get_disk_bytes (1)
                        + inf_content_file_get_disk_bytes (g_bytes_get_size (manifest));
  inf_cache_entry_describe (entry, self->description);
  inf_file_cache_remove_replaced (cache, entry);
  gboolean is_kept = inf_file_cache_make_space (cache, cache->limit_bytes, NULL)
                     && inf_cache_entry_write (entry, "manifest", manifest, NULL)
                     && rename (self->dir, tree) == 0 && inf_file_cache_save_entry (entry, NULL);
  g_atomic_int_add (&entry->n_pins, -1);
  if (!is_kept)
    inf_file_cache_remove_entry (cache, entry);
  inf_file_cache_count (cache);
}

/* Returns: the number of leases in a row that have failed with the kept cache */
static guint
count_outcome (InfKeptCache *self, gboolean has_succeeded)
{
  g_autoptr (GMutexLocker) locker = inf_file_cache_lock (self->cache);
  InfCacheEntry *entry = g_hash_table_lookup (self->cache->entries, self->entry_name);

  if (!entry)
    return 0;
  entry->n_failures = has_succeeded ? 0 : entry->n_failures + 1;
  return entry->n_failures;
}

/* Keeps the folder of a successful lease, whose processes have all ended. The earlier cache stays
 * if this one is too large or unreadable. What is not kept remains in the lease's folder. */
void
inf_kept_cache_save (InfKeptCache *self)
{
  /* Most jobs have no cache, and need not wait for the lock. */
  if (self->restored->len == 0 && rmdir (self->dir) == 0)
    return;
  g_autoptr (GRWLockWriterLocker) locker = g_rw_lock_writer_locker_new (self->lock);
  g_autoptr (InfTree) all = inf_tree_new ();
  Listing listing = { .entries = all, .max_bytes = MIN (MAX_BYTES, self->space_bytes) };

  count_outcome (self, TRUE);
  if (!list_directory (&listing, AT_FDCWD, self->dir, ""))
    return;
  g_autoptr (InfTree) files = select_entries (self, all);
  gboolean is_unused = self->restored->len == 0 && count_files (files) == 0;
  if (is_unused || is_unchanged (self, files) || !add_hashes (self, files))
    return;
  backdate (self, files);
  remove_entry (self);
  if (count_files (files) > 0)
    add_entry (self, files, listing.disk_bytes);
}

/* Call this if the lease's program has failed, or was ended by its submitter. */
void
inf_kept_cache_note_failure (InfKeptCache *self)
{
  if (self->restored->len == 0)
    return;
  g_autoptr (GRWLockWriterLocker) locker = g_rw_lock_writer_locker_new (self->lock);
  if (count_outcome (self, FALSE) >= MAX_FAILURES)
    remove_entry (self);
}

/* Removes the kept cache, if the lease has started with a copy of it. */
void
inf_kept_cache_discard (InfKeptCache *self)
{
  if (self->restored->len == 0)
    return;
  g_autoptr (GRWLockWriterLocker) locker = g_rw_lock_writer_locker_new (self->lock);
  remove_entry (self);
}
