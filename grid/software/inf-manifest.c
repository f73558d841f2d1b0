#include "grid/software/inf-manifest.h"

#include "common/inf-error.h"
#include "common/inf-symlink.h"
#include "common/record/inf-field-filename.h"
#include "common/record/inf-message.h"

#include <limits.h>
#include <string.h>

#define MAX_LABEL_BYTES 64

static const InfTreeRules rules
    = { INF_MANIFEST_MAX_ENTRIES, inf_manifest_path_is_valid, .lists_parents = TRUE };

typedef struct
{
  const char *arch;
  const char *release;
  char **mount_points;
  GBytes *entries;
} Encoded;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Encoded, inf_record_unref)

static const InfField encoded_fields[] = {
  { "arch", INF_STRING (Encoded, arch) },
  { "release", INF_STRING (Encoded, release) },
  { "mount-points", INF_FILENAMES (Encoded, mount_points), .max = INF_MANIFEST_MAX_MOUNT_POINTS },
  { "entries", INF_BYTES (Encoded, entries) },
};
static const InfRecordType encoded_type
    = { "software manifest", INF_FIELDS (Encoded, encoded_fields),
        .max_size_bytes = INF_MANIFEST_MAX_SIZE_BYTES };

/* Maps an id to its manifest, without holding a reference. */
static GHashTable *shared;
static GMutex shared_lock;

InfManifest *
inf_manifest_new (const char *arch, const char *release)
{
  InfManifest *manifest = g_new0 (InfManifest, 1);

  g_atomic_ref_count_init (&manifest->ref_count);
  manifest->entries = inf_tree_new ();
  manifest->arch = g_strdup (arch);
  manifest->release = g_strdup (release);
  manifest->mount_points = g_ptr_array_new_null_terminated (1, g_free, TRUE);
  return manifest;
}

InfManifest *
inf_manifest_ref (InfManifest *manifest)
{
  g_atomic_ref_count_inc (&manifest->ref_count);
  return manifest;
}

void
inf_manifest_unref (InfManifest *manifest)
{
  if (!manifest)
    return;
  g_autoptr (GMutexLocker) locker = manifest->shared_id ? g_mutex_locker_new (&shared_lock) : NULL;
  if (!g_atomic_ref_count_dec (&manifest->ref_count))
    return;
  if (manifest->shared_id)
    g_hash_table_remove (shared, manifest->shared_id);
  g_ptr_array_unref (manifest->entries);
  g_free (manifest->arch);
  g_free (manifest->release);
  g_ptr_array_unref (manifest->mount_points);
  g_free (manifest);
}

/* Drops the attributes that an environment does not preserve. */
static void
normalize (InfTreeEntry *entry)
{
  entry->mode = inf_tree_entry_is_executable (entry) ? 0755 : 0644;
  entry->mtime_unix_ns = inf_file_time_clamp (entry->mtime_unix_ns) / INF_NS_PER_S * INF_NS_PER_S;
  if (entry->kind != INF_ENTRY_LINK)
    entry->target = NULL;
  if (entry->kind != INF_ENTRY_FILE)
    *entry = (InfTreeEntry){ entry->path, entry->target, entry->kind };
}

/**
 * inf_manifest_add:
 * @entry: copied, with its strings. Fields that don't apply to its kind are ignored
 *
 * Entries may be added in any order and more than once. Parent directories may be left out.
 */
void
inf_manifest_add (InfManifest *manifest, const InfTreeEntry *entry)
{
  InfTreeEntry copy = *entry;

  normalize (&copy);
  inf_tree_add (manifest->entries, &copy);
}

void
inf_manifest_add_mount_point (InfManifest *manifest, const char *path)
{
  g_ptr_array_add (manifest->mount_points, g_strdup (path));
}

/* Returns: whether @path is absolute and canonical, is not "/", and is within the limits */
gboolean
inf_manifest_path_is_valid (const char *path)
{
  guint depth = 0;

  if (*path != '/' || strlen (path) >= PATH_MAX)
    return FALSE;
  while (*path)
    {
      const char *name = path + 1;
      gsize length = strcspn (name, "/");

      if (length > NAME_MAX || (length <= 2 && strspn (name, ".") == length)
          || ++depth > INF_MANIFEST_MAX_DEPTH)
        return FALSE;
      path = name + length;
    }
  return TRUE;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

typedef struct
{
  const InfManifest *manifest;
  gboolean is_missing; /* whether a component of the path does not exist */
} Walk;

static const char *
read_link (const char *path, gboolean is_parent, gpointer user_data)
{
  Walk *walk = user_data;
  const InfTreeEntry *entry
      = walk->is_missing ? NULL : inf_tree_lookup (walk->manifest->entries, path);

  walk->is_missing = !entry || (is_parent && entry->kind == INF_ENTRY_FILE);
  return entry ? entry->target : NULL;
}

/**
 * inf_manifest_resolve:
 * @manifest: a finished manifest
 * @path: an absolute path
 *
 * Follows symbolic links as the kernel would if the environment were the root directory.
 *
 * Returns: (transfer none) (nullable): the file or directory that @path names
 */
const InfTreeEntry *
inf_manifest_resolve (const InfManifest *manifest, const char *path)
{
  Walk walk = { manifest };
  gboolean is_loop;
  g_autofree char *resolved = inf_symlink_resolve (path, read_link, &walk, &is_loop);

  return walk.is_missing || is_loop ? NULL : inf_tree_lookup (manifest->entries, resolved);
}

static gboolean
refuse (GError **error, const char *path, const char *problem)
{
  g_autofree char *escaped = g_strescape (path, NULL);

  return inf_error_set (error, INF_ERROR_INVALID, "invalid software environment: '%.200s' %s",
                        escaped, problem);
}

static gboolean
refuse_size (GError **error)
{
  return inf_error_set (
      error, INF_ERROR_TOO_LARGE,
      "the software environment is too large: the limits are %u files, 1 TiB, and %u "
      "separate directories or files outside packages",
      INF_MANIFEST_MAX_ENTRIES, INF_MANIFEST_MAX_MOUNT_POINTS);
}

static gboolean
is_label (const char *text)
{
  gsize length = strspn (text, G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS "._-");

  return !text[length] && length <= MAX_LABEL_BYTES;
}

/* Checks everything but the tree, and sets the total size. */
static gboolean
validate (InfManifest *manifest, GError **error)
{
  manifest->content_bytes = inf_tree_count_bytes (manifest->entries);
  if (!*manifest->arch || !is_label (manifest->arch))
    return refuse (error, manifest->arch, "is not an architecture");
  if (!is_label (manifest->release))
    return refuse (error, manifest->release, "is not a release");
  if (manifest->entries->len > INF_MANIFEST_MAX_ENTRIES
      || manifest->content_bytes > INF_MANIFEST_MAX_CONTENT_BYTES
      || manifest->mount_points->len > INF_MANIFEST_MAX_MOUNT_POINTS)
    return refuse_size (error);
  for (guint i = 0; i < manifest->mount_points->len; i++)
    if (!inf_tree_lookup (manifest->entries, manifest->mount_points->pdata[i]))
      return refuse (error, manifest->mount_points->pdata[i], "is a mount point without an entry");
  return TRUE;
}

/* Keeps the first entry for each path, and adds the missing parents. */
static void
complete_entries (InfManifest *manifest)
{
  g_autoptr (GHashTable) paths = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GString) parent = g_string_new (NULL);
  InfTree *entries = manifest->entries;
  gsize n_added;
  g_autofree InfTreeEntry **added = (InfTreeEntry **)g_ptr_array_steal (entries, &n_added);

  for (gsize i = 0; i < n_added; i++)
    if (g_hash_table_contains (paths, added[i]->path))
      inf_tree_entry_free (added[i]);
    else
      {
        g_hash_table_add (paths, (gpointer)added[i]->path);
        g_ptr_array_add (entries, added[i]);
      }
  /* The loop also visits the parents that it appends. */
  for (guint i = 0; i < entries->len; i++)
    {
      const char *path = inf_tree_get (entries, i)->path;
      const char *slash = strrchr (path, '/');

      if (!slash || slash == path)
        continue;
      g_string_append_len (g_string_truncate (parent, 0), path, slash - path);
      if (g_hash_table_contains (paths, parent->str))
        continue;
      inf_manifest_add (manifest,
                        &(InfTreeEntry){ .path = parent->str, .kind = INF_ENTRY_DIRECTORY });
      g_hash_table_add (paths, (gpointer)inf_tree_get (entries, entries->len - 1)->path);
    }
}

/**
 * inf_manifest_finish:
 * @error: #INF_ERROR_INVALID, for example if an entry is below a link; #INF_ERROR_TOO_LARGE
 *
 * Brings the manifest into its canonical form, so that equal trees have equal encodings. If a path
 * was added more than once, the first entry is used.
 */
gboolean
inf_manifest_finish (InfManifest *manifest, GError **error)
{
  GPtrArray *points = manifest->mount_points;

  complete_entries (manifest);
  inf_tree_sort (manifest->entries);
  g_ptr_array_sort (points, compare_paths);
  for (guint i = points->len; i > 1; i--)
    if (g_str_equal (points->pdata[i - 1], points->pdata[i - 2]))
      g_ptr_array_remove_index (points, i - 1);
  if (!validate (manifest, error))
    return FALSE;
  if (inf_tree_validate (manifest->entries, &rules, error))
    return TRUE;
  g_prefix_error (error, "invalid software environment: ");
  return FALSE;
}

/**
 * inf_manifest_dup_local_release:
 *
 * Returns: (transfer full): this machine's release for #InfManifest, or "" if it is unknown
 */
char *
inf_manifest_dup_local_release (void)
{
  g_autofree char *id = g_get_os_info (G_OS_INFO_KEY_ID);
  g_autofree char *version = g_get_os_info (G_OS_INFO_KEY_VERSION_ID);
  g_autofree char *release = id && version ? g_strconcat (id, "-", version, NULL) : NULL;

  return g_strdup (release && is_label (release) ? release : "");
}

/**
 * inf_manifest_encode:
 * @manifest: a finished manifest
 *
 * Returns: (transfer full): the bytes whose hash names the environment
 */
GBytes *
inf_manifest_encode (const InfManifest *manifest)
{
  g_autoptr (GBytes) entries = inf_tree_encode (manifest->entries);

  return inf_message_encode (&encoded_type,
                             &(Encoded){ manifest->arch, manifest->release,
                                         (char **)manifest->mount_points->pdata, entries });
}

/**
 * inf_manifest_decode:
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: (transfer full) (nullable): a finished manifest
 */
InfManifest *
inf_manifest_decode (GBytes *bytes, GError **error)
{
  g_autoptr (Encoded) encoded = inf_message_decode (&encoded_type, bytes, error);

  if (!encoded)
    return NULL;
  g_autoptr (InfManifest) manifest = inf_manifest_new (encoded->arch, encoded->release);
  if (!inf_tree_decode (manifest->entries, encoded->entries, &rules, error))
    {
      g_prefix_error (error, "invalid software environment: ");
      return NULL;
    }
  for (guint i = 0; i < manifest->entries->len; i++)
    normalize (manifest->entries->pdata[i]);
  for (char **path = encoded->mount_points; *path; path++)
    inf_manifest_add_mount_point (manifest, *path);
  return validate (manifest, error) ? g_steal_pointer (&manifest) : NULL;
}

/**
 * inf_manifest_decode_shared:
 * @id: the SHA-256 of @bytes, which the caller has verified
 *
 * Like inf_manifest_decode(), but many jobs with the same environment get the same copy in memory.
 */
InfManifest *
inf_manifest_decode_shared (GBytes *bytes, const guint8 id[INF_SHA256_SIZE_BYTES], GError **error)
{
  g_autoptr (GBytes) key = g_bytes_new (id, INF_SHA256_SIZE_BYTES);
  g_autoptr (InfManifest) decoded = inf_manifest_decode (bytes, error);

  if (!decoded)
    return NULL;
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&shared_lock);
  if (!shared)
    shared
        = g_hash_table_new_full (g_bytes_hash, g_bytes_equal, (GDestroyNotify)g_bytes_unref, NULL);
  InfManifest *known = g_hash_table_lookup (shared, key);
  if (known)
    return inf_manifest_ref (known);
  decoded->shared_id = g_steal_pointer (&key);
  g_hash_table_insert (shared, decoded->shared_id, decoded);
  return g_steal_pointer (&decoded);
}
