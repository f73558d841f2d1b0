#include "grid/software/inf-manifest.h"

#include "common/inf-error.h"
#include "common/inf-symlink.h"
#include "common/record/inf-field-filename.h"
#include "common/record/inf-message.h"

#include <limits.h>
#include <string.h>

#define MAX_LABEL_BYTES 64

typedef struct __attribute__ ((packed))
{
  guint8 kind;
  guint8 is_executable;
  guint32 mtime_unix_s_le;
  guint64 size_bytes_le;
  guint8 sha256[INF_SHA256_SIZE_BYTES];
} Record;

/* The encoded manifest. Its entries are two flat arrays, which decode much faster than a list. */
typedef struct
{
  const char *arch;
  const char *release;
  char **mount_points;
  GBytes *names;   /* each entry's path, then its target if it is a link; all terminated by NUL */
  GBytes *records; /* an array of Record */
} Encoded;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Encoded, inf_record_unref)

static const InfField encoded_fields[] = {
  { "arch", INF_STRING (Encoded, arch) },
  { "release", INF_STRING (Encoded, release) },
  { "mount-points", INF_FILENAMES (Encoded, mount_points), .max = INF_MANIFEST_MAX_MOUNT_POINTS },
  { "names", INF_BYTES (Encoded, names) },
  { "entries", INF_BYTES (Encoded, records), .max = INF_MANIFEST_MAX_ENTRIES * sizeof (Record) },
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
  manifest->entries = g_array_new (FALSE, FALSE, sizeof (InfManifestEntry));
  manifest->arch = g_strdup (arch);
  manifest->release = g_strdup (release);
  manifest->mount_points = g_ptr_array_new_null_terminated (1, NULL, TRUE);
  manifest->strings = g_string_chunk_new (64 * 1024);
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
  g_array_unref (manifest->entries);
  g_free (manifest->arch);
  g_free (manifest->release);
  g_ptr_array_unref (manifest->mount_points);
  g_string_chunk_free (manifest->strings);
  g_free (manifest);
}

/**
 * inf_manifest_add:
 * @entry: copied, with its strings. Fields that don't apply to its kind are ignored
 *
 * Entries may be added in any order and more than once. Parent directories may be left out.
 */
void
inf_manifest_add (InfManifest *manifest, const InfManifestEntry *entry)
{
  InfManifestEntry copy = { .kind = entry->kind };

  if (entry->kind == INF_MANIFEST_FILE)
    copy = *entry;
  copy.is_executable = !!copy.is_executable;
  copy.path = g_string_chunk_insert (manifest->strings, entry->path);
  copy.target = entry->kind == INF_MANIFEST_LINK
                    ? g_string_chunk_insert (manifest->strings, entry->target)
                    : NULL;
  g_array_append_val (manifest->entries, copy);
}

void
inf_manifest_add_mount_point (InfManifest *manifest, const char *path)
{
  g_ptr_array_add (manifest->mount_points, g_string_chunk_insert (manifest->strings, path));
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
compare_entries (gconstpointer a, gconstpointer b)
{
  return strcmp (((const InfManifestEntry *)a)->path, ((const InfManifestEntry *)b)->path);
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

/**
 * inf_manifest_lookup:
 * @manifest: a finished manifest
 *
 * Returns: (transfer none) (nullable): the entry whose path is exactly @path
 */
const InfManifestEntry *
inf_manifest_lookup (const InfManifest *manifest, const char *path)
{
  const InfManifestEntry key = { .path = path };

  if (manifest->entries->len == 0)
    return NULL;
  return bsearch (&key, manifest->entries->data, manifest->entries->len, sizeof key,
                  compare_entries);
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
  const InfManifestEntry *entry
      = walk->is_missing ? NULL : inf_manifest_lookup (walk->manifest, path);

  walk->is_missing = !entry || (is_parent && entry->kind == INF_MANIFEST_FILE);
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
const InfManifestEntry *
inf_manifest_resolve (const InfManifest *manifest, const char *path)
{
  Walk walk = { manifest };
  gboolean is_loop;
  g_autofree char *resolved = inf_symlink_resolve (path, read_link, &walk, &is_loop);

  return walk.is_missing || is_loop ? NULL : inf_manifest_lookup (manifest, resolved);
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

/* Checks the invariants that hosts rely on, and sets the total size. No entry is below a link, so
 * creating the entries in order never follows one. */
static gboolean
validate (InfManifest *manifest, GError **error)
{
  const InfManifestEntry *entries = (const InfManifestEntry *)manifest->entries->data;
  g_autoptr (GString) parent = g_string_new (NULL);
  guint64 total_bytes = 0;

  if (!*manifest->arch || !is_label (manifest->arch))
    return refuse (error, manifest->arch, "is not an architecture");
  if (!is_label (manifest->release))
    return refuse (error, manifest->release, "is not a release");
  if (manifest->entries->len > INF_MANIFEST_MAX_ENTRIES
      || manifest->mount_points->len > INF_MANIFEST_MAX_MOUNT_POINTS)
    return refuse_size (error);
  for (guint i = 0; i < manifest->entries->len; i++)
    {
      const InfManifestEntry *entry = &entries[i];

      if (!inf_manifest_path_is_valid (entry->path))
        return refuse (error, entry->path, "is not a valid path");
      if (i > 0 && compare_entries (entry - 1, entry) >= 0)
        return refuse (error, entry->path, "is out of order or appears twice");
      if (entry->target && (!*entry->target || strlen (entry->target) >= PATH_MAX))
        return refuse (error, entry->path, "is a link with an invalid target");
      if (entry->size_bytes > INF_MANIFEST_MAX_CONTENT_BYTES - total_bytes)
        return refuse_size (error);
      total_bytes += entry->size_bytes;
    }
  for (guint i = 0; i < manifest->entries->len; i++)
    {
      const char *path = entries[i].path;
      gsize length = (gsize)(strrchr (path, '/') - path);

      if (length == 0 || (length == parent->len && memcmp (path, parent->str, length) == 0))
        continue;
      g_string_append_len (g_string_truncate (parent, 0), path, (gssize)length);
      const InfManifestEntry *found = inf_manifest_lookup (manifest, parent->str);
      if (!found || found->kind != INF_MANIFEST_DIRECTORY)
        return refuse (error, path, "is not in a directory");
    }
  for (guint i = 0; i < manifest->mount_points->len; i++)
    if (!inf_manifest_lookup (manifest, manifest->mount_points->pdata[i]))
      return refuse (error, manifest->mount_points->pdata[i], "is a mount point without an entry");
  manifest->content_bytes = total_bytes;
  return TRUE;
}

/* Keeps the first entry for each path, and adds the missing parents. */
static void
complete_entries (InfManifest *manifest)
{
  g_autoptr (GHashTable) paths = g_hash_table_new (g_str_hash, g_str_equal);
  g_autoptr (GString) parent = g_string_new (NULL);
  GArray *entries = manifest->entries;
  guint n_kept = 0;

  for (guint i = 0; i < entries->len; i++)
    if (g_hash_table_add (paths, (gpointer)g_array_index (entries, InfManifestEntry, i).path))
      g_array_index (entries, InfManifestEntry, n_kept++)
          = g_array_index (entries, InfManifestEntry, i);
  g_array_set_size (entries, n_kept);
  /* The loop also visits the parents that it appends. */
  for (guint i = 0; i < entries->len; i++)
    {
      const char *path = g_array_index (entries, InfManifestEntry, i).path;
      const char *slash = strrchr (path, '/');

      if (!slash || slash == path)
        continue;
      g_string_append_len (g_string_truncate (parent, 0), path, slash - path);
      if (g_hash_table_contains (paths, parent->str))
        continue;
      inf_manifest_add (manifest,
                        &(InfManifestEntry){ .path = parent->str, .kind = INF_MANIFEST_DIRECTORY });
      g_hash_table_add (paths,
                        (gpointer)g_array_index (entries, InfManifestEntry, entries->len - 1).path);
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
  g_array_sort (manifest->entries, compare_entries);
  g_ptr_array_sort (points, compare_paths);
  for (guint i = points->len; i > 1; i--)
    if (g_str_equal (points->pdata[i - 1], points->pdata[i - 2]))
      g_ptr_array_remove_index (points, i - 1);
  return validate (manifest, error);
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
  GByteArray *names = g_byte_array_new ();
  Record *records = g_new (Record, manifest->entries->len);

  for (guint i = 0; i < manifest->entries->len; i++)
    {
      const InfManifestEntry *entry = &g_array_index (manifest->entries, InfManifestEntry, i);

      g_byte_array_append (names, (const guint8 *)entry->path, (guint)strlen (entry->path) + 1);
      if (entry->target)
        g_byte_array_append (names, (const guint8 *)entry->target,
                             (guint)strlen (entry->target) + 1);
      records[i]
          = (Record){ (guint8)entry->kind, (guint8)entry->is_executable,
                      GUINT32_TO_LE (entry->mtime_unix_s), GUINT64_TO_LE (entry->size_bytes) };
      memcpy (records[i].sha256, entry->sha256, sizeof entry->sha256);
    }
  g_autoptr (GBytes) name_bytes = g_byte_array_free_to_bytes (names);
  g_autoptr (GBytes) record_bytes
      = g_bytes_new_take (records, manifest->entries->len * sizeof *records);
  return inf_message_encode (&encoded_type, &(Encoded){ manifest->arch, manifest->release,
                                                        (char **)manifest->mount_points->pdata,
                                                        name_bytes, record_bytes });
}

/* Returns: (nullable): the NUL-terminated string at *@next, which is moved past it */
static const char *
read_name (const char **next, const char *end)
{
  const char *name = *next;
  const char *terminator = name < end ? memchr (name, '\0', (gsize)(end - name)) : NULL;

  if (!terminator)
    return NULL;
  *next = terminator + 1;
  return name;
}

static gboolean
decode_entries (InfManifest *manifest, const Encoded *encoded)
{
  gsize names_bytes, records_bytes;
  const char *next = g_bytes_get_data (encoded->names, &names_bytes);
  const Record *records = g_bytes_get_data (encoded->records, &records_bytes);
  const char *end = next ? next + names_bytes : NULL;

  if (records_bytes % sizeof *records)
    return FALSE;
  for (gsize i = 0; i < records_bytes / sizeof *records; i++)
    {
      InfManifestEntry entry = {
        .path = read_name (&next, end),
        .kind = records[i].kind,
        .is_executable = records[i].is_executable,
        .mtime_unix_s = GUINT32_FROM_LE (records[i].mtime_unix_s_le),
        .size_bytes = GUINT64_FROM_LE (records[i].size_bytes_le),
      };

      if (!entry.path || records[i].kind > INF_MANIFEST_LINK
          || (entry.kind == INF_MANIFEST_LINK && !(entry.target = read_name (&next, end))))
        return FALSE;
      memcpy (entry.sha256, records[i].sha256, sizeof entry.sha256);
      inf_manifest_add (manifest, &entry);
    }
  return next == end;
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
  if (!decode_entries (manifest, encoded))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "the manifest of the software environment is malformed");
      return NULL;
    }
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
