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

/* An entry's tree is the very folder that a job has left, so it is untrusted. Its manifest has the
 * hash of that job's sources, and then the list of its files with their hashes. The entry's id is
 * the hash of that. Nothing is synced, because all files are hashed again after a restart. */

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
  InfObjectId sources_id;
  GHashTable *source_stems; /* a set */
  InfTree *restored;        /* the entries that the lease started with */
  gboolean is_exact_copy;   /* they were all of the kept cache, and for the same sources */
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

/* Returns: (transfer full): the last component of @path, up to its first dot */
static char *
dup_stem (const char *path)
{
  const char *name = get_name (path);

  return g_strndup (name, strcspn (name, "."));
}

/* A script that is run as a command may have no suffix. */
static gboolean
is_source (const InfTreeEntry *file)
{
  for (const char *const *suffix = inf_tools_get (INF_TOOL_SOURCE_SUFFIXES); *suffix; suffix++)
    if (g_str_has_suffix (file->path, *suffix))
      return TRUE;
  return inf_tree_entry_is_executable (file) && !strchr (get_name (file->path), '.');
}

static void
find_sources (InfKeptCache *self, const InfKeptCacheJob *job)
{
  g_autoptr (InfTree) sources = g_ptr_array_new ();

  for (guint i = 0; i < job->inputs->len; i++)
    if (is_source (job->inputs->pdata[i]))
      g_ptr_array_add (sources, job->inputs->pdata[i]);
  if (is_source (job->program))
    g_ptr_array_add (sources, (gpointer)job->program);
  for (guint i = 0; i < sources->len; i++)
    g_hash_table_add (self->source_stems, dup_stem (inf_tree_get (sources, i)->path));

  g_autoptr (GBytes) encoded = inf_tree_encode (sources);
  inf_sha256_of_data (g_bytes_get_data (encoded, NULL), g_bytes_get_size (encoded),
                      self->sources_id.bytes);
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
  self->source_stems = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->restored = inf_tree_new ();
  find_sources (self, job);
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
  g_hash_table_unref (self->source_stems);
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

/* Some tools compare only the time and size of a source file, and ignore the files that it imports.
 * They name their cached files after it. */
static gboolean
is_made_from_source (InfKeptCache *self, const InfTreeEntry *file)
{
  g_autofree char *top = g_strndup (file->path + 1, strcspn (file->path + 1, "/"));
  g_autofree char *stem = dup_stem (file->path);

  return file->kind == INF_ENTRY_FILE
         && g_strv_contains (inf_tools_get (INF_TOOL_SOURCE_CACHES), top)
         && g_hash_table_contains (self->source_stems, stem);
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
read_manifest (const InfCacheEntry *entry, InfTree *files, InfObjectId *ret_sources_id)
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
  memcpy (ret_sources_id, data, sizeof id);
  g_autoptr (GBytes) encoded = g_bytes_new_static (data + sizeof id, size_bytes - sizeof id);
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
  InfObjectId sources_id;

  if (!read_manifest (entry, files, &sources_id))
    return FALSE;
  gboolean has_same_sources = inf_object_id_equal (&sources_id, &self->sources_id);
  for (guint i = 0; i < files->len; i++)
    {
      const InfTreeEntry *file = files->pdata[i];

      if (!has_same_sources && is_made_from_source (self, file))
        continue;
      if (!copy_file (entry, from_fd, to_fd, file, copy))
        return FALSE;
      inf_tree_add (self->restored, file);
    }
  self->is_exact_copy = has_same_sources;
  if (self->restored->len == files->len)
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
  self->is_exact_copy = FALSE;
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

/* Returns: (transfer full): the entries of @all that a later lease should get, sorted */
static InfTree *
select_entries (InfKeptCache *self, const InfTree *all)
{
  InfTree *selected = inf_tree_new ();

  for (guint i = 0; i < all->len; i++)
    if (!is_beside_software (self, inf_tree_get (all, i)->path))
      inf_tree_add (selected, all->pdata[i]);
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
  return self->is_exact_copy && files->len == self->restored->len;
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

static GBytes *
encode_manifest (InfKeptCache *self, const InfTree *files)
{
  GByteArray *manifest = g_bytes_unref_to_array (inf_tree_encode (files));

  g_byte_array_prepend (manifest, self->sources_id.bytes, sizeof self->sources_id.bytes);
  return g_byte_array_free_to_bytes (manifest);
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
  g_autoptr (GBytes) manifest = encode_manifest (self, files);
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
