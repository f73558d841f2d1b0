#include "results/inf-result-index.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "libinfinity/spec/inf-job-name.h"
#include "results/inf-result-file.h"
#include "results/inf-results-private.h"

#include <fcntl.h>
#include <limits.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The index is a cache in the result's folder, in this machine's byte order:
 *
 *   Header | an Entry for each output, by path | an Entry for each large file, by content | texts
 *
 * One of the texts is the manifest without its outputs, so the index can also stand for the whole
 * manifest, whose JSON takes ten times as long to read.
 *
 * It is made again from the manifest if it is missing, or if the manifest or its hash file has
 * changed. A query is a binary search with pread(). A mapping would crash infinityd if the user
 * truncated the file. */

#define FILE_NAME INF_JOB_PATH_OWN_PREFIX "index"
#define MAGIC G_GUINT64_CONSTANT (0x32786469666e69) /* "infidx2" */
/* A smaller manifest is parsed faster than its index would be synced. */
#define MIN_MANIFEST_BYTES ((guint64)32 * 1024)

typedef struct
{
  guint64 inode;
  guint64 size_bytes;
  gint64 ctime_unix_ns;
} FileVersion;

typedef struct
{
  guint64 magic;
  FileVersion manifest;
  FileVersion hash_file;
} Stamp;

/* A string among the texts. An empty one stands for %NULL. */
typedef struct
{
  guint32 offset; /* from the first text */
  guint32 length;
} Text;

typedef struct
{
  Stamp stamp;
  guint64 file_size_bytes;              /* of the whole index */
  guint8 sha256[INF_SHA256_SIZE_BYTES]; /* of all that follows the header */
  InfResultTotals totals;
  guint32 n_entries;
  guint32 n_large;
  Text outline; /* the manifest without its outputs */
  Text job_id;
  Text program;
  gint64 ended_unix_us;
  guint64 n_missing;
  guint64 is_complete;
} Header;

/* What manifest.json has of an output. */
typedef struct
{
  InfObject content;
  InfPeerId host;
  gint64 mtime_unix_ns;
  Text path;
  Text target;
  Text task;
  guint8 kind;
  guint8 write_mode;
  guint8 is_executable;
  guint8 is_combined;
  guint32 stays_in_result;
} Entry;

struct InfResultIndex
{
  char *folder;
  int fd;
  Header header;
};

/* Returns how @entry is ordered relative to @key, like strcmp(). */
typedef int (*CompareFunc) (const InfResultIndex *self, const Entry *entry, gconstpointer key);

/* Returns all zero if the file is missing. */
static FileVersion
read_version (int dir_fd, const char *name)
{
  struct stat info;

  if (fstatat (dir_fd, name, &info, AT_SYMLINK_NOFOLLOW) != 0)
    return (FileVersion){ 0 };
  return (FileVersion){ info.st_ino, (guint64)info.st_size,
                        inf_file_time_from_timespec (&info.st_ctim) };
}

static Stamp
read_stamp (int dir_fd)
{
  return (Stamp){ MAGIC, read_version (dir_fd, INF_RESULTS_MANIFEST),
                  read_version (dir_fd, INF_RESULTS_MANIFEST_HASH) };
}

static int
compare_sizes (guint64 one_bytes, guint64 other_bytes)
{
  return (one_bytes > other_bytes) - (one_bytes < other_bytes);
}

/* Takes two of #InfObject or #Entry. */
static int
compare_contents (gconstpointer a, gconstpointer b)
{
  const InfObject *one = a;
  const InfObject *other = b;

  if (one->size_bytes != other->size_bytes)
    return compare_sizes (one->size_bytes, other->size_bytes);
  return memcmp (one->id.bytes, other->id.bytes, sizeof one->id.bytes);
}

/* @string: (nullable) */
static Text
add_text (GString *texts, const char *string)
{
  gsize offset = texts->len;

  g_string_append (texts, string ?: "");
  return (Text){ (guint32)offset, (guint32)(texts->len - offset) };
}

static Entry
encode_output (const InfResultManifestOutput *output, GString *texts)
{
  Entry entry = {
    .host = output->host,
    .mtime_unix_ns = output->entry.mtime_unix_ns,
    .path = add_text (texts, output->entry.path),
    .kind = output->entry.kind,
  };

  if (entry.kind == INF_ENTRY_DIRECTORY)
    return entry;
  entry.stays_in_result = output->stays_in_result;
  if (entry.kind == INF_ENTRY_LINK)
    {
      entry.target = add_text (texts, output->entry.target);
      return entry;
    }
  entry.content = output->entry.object;
  entry.task = add_text (texts, output->task);
  entry.write_mode = output->entry.write_mode;
  entry.is_executable = (output->entry.mode & 0111) != 0;
  entry.is_combined = output->merge.is_combined;
  return entry;
}

static Header
encode_header (const InfResultManifest *manifest, const Stamp *stamp, GString *texts)
{
  g_autoptr (GPtrArray) no_outputs = g_ptr_array_new ();
  InfResultManifest outline = *manifest;
  Header header = {
    .stamp = *stamp,
    .ended_unix_us = manifest->ended_unix_us,
    .n_missing = inf_result_manifest_count_missing (manifest),
    .is_complete = inf_result_manifest_is_complete (manifest),
  };

  outline.outputs = no_outputs;
  g_autofree char *json = inf_result_manifest_to_json (&outline);
  header.outline = add_text (texts, json);
  header.job_id = add_text (texts, manifest->job_id);
  header.program = add_text (texts, manifest->program);
  return header;
}

static GBytes *
encode (const InfResultManifest *manifest, const Stamp *stamp)
{
  const InfTree *outputs = manifest->outputs;
  g_autoptr (GArray) entries = g_array_sized_new (FALSE, FALSE, sizeof (Entry), outputs->len);
  g_autoptr (GArray) large = g_array_new (FALSE, FALSE, sizeof (Entry));
  g_autoptr (GString) texts = g_string_new (NULL);
  Header header = encode_header (manifest, stamp, texts);

  for (guint i = 0; i < outputs->len; i++)
    {
      const Entry entry = encode_output (outputs->pdata[i], texts);

      g_array_append_val (entries, entry);
      if (entry.kind == INF_ENTRY_DIRECTORY)
        continue;
      header.totals.n_outputs++;
      header.totals.size_bytes += entry.content.size_bytes;
      if (entry.content.size_bytes >= INF_RESULT_INDEX_LARGE_BYTES)
        g_array_append_val (large, entry);
    }
  g_array_sort (large, compare_contents);
  header.n_entries = entries->len;
  header.n_large = large->len;
  g_array_append_vals (entries, large->data, large->len);
  header.file_size_bytes = sizeof header + (entries->len * sizeof (Entry)) + texts->len;

  GString *data = g_string_sized_new (header.file_size_bytes);
  g_string_set_size (data, sizeof header);
  g_string_append_len (data, entries->data, (gssize)(entries->len * sizeof (Entry)));
  g_string_append_len (data, texts->str, (gssize)texts->len);
  inf_sha256_of_data (data->str + sizeof header, data->len - sizeof header, header.sha256);
  memcpy (data->str, &header, sizeof header);
  return g_string_free_to_bytes (data);
}

/* The file is synced, because one with holes would hide outputs. A failure only costs time. */
static void
write_file (const char *folder, GBytes *data)
{
  g_autofree char *path = g_build_filename (folder, FILE_NAME, NULL);
  g_autoptr (GError) error = NULL;

  if (!g_file_set_contents_full (
          path, g_bytes_get_data (data, NULL), (gssize)g_bytes_get_size (data),
          G_FILE_SET_CONTENTS_CONSISTENT | G_FILE_SET_CONTENTS_DURABLE, 0644, &error))
    g_info ("cannot save the index of a result: %s", error->message);
}

/* Indexes the result @name, whose @manifest has just been written. */
void
inf_result_index_save (InfResults *results, const char *name, const InfResultManifest *manifest)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, NULL);

  if (dir_fd < 0)
    return;
  const Stamp stamp = read_stamp (dir_fd);
  if (stamp.manifest.size_bytes < MIN_MANIFEST_BYTES)
    return;
  g_autofree char *folder = inf_results_get_path (results, name);
  g_autoptr (GBytes) data = encode (manifest, &stamp);
  write_file (folder, data);
}

static bool
read_at (const InfResultIndex *self, void *buffer, gsize size_bytes, guint64 offset)
{
  return pread (self->fd, buffer, size_bytes, (off_t)offset) == (gssize)size_bytes;
}

/* Returns whether the folder has a complete index with this @stamp. */
static bool
open_file (InfResultIndex *self, int dir_fd, const Stamp *stamp)
{
  struct stat info;

  self->fd = inf_result_file_open (dir_fd, FILE_NAME, NULL);
  if (self->fd < 0 || fstat (self->fd, &info) != 0)
    return false;
  if (!read_at (self, &self->header, sizeof self->header, 0))
    return false;
  return memcmp (&self->header.stamp, stamp, sizeof *stamp) == 0
         && self->header.file_size_bytes == (guint64)info.st_size;
}

/* Uses @data, which need not be on disk: the folder may be read-only, or its disk full. */
static bool
open_data (InfResultIndex *self, GBytes *data, GError **error)
{
  gsize size_bytes;
  const Header *header = g_bytes_get_data (data, &size_bytes);

  self->header = *header;
  inf_fd_clear (&self->fd);
  self->fd = memfd_create ("result-index", MFD_CLOEXEC);
  if (self->fd < 0 || !inf_fd_write_all (self->fd, header, size_bytes))
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot index '%s'", self->folder);
  return true;
}

/**
 * inf_result_index_open:
 * @error: as for inf_results_load()
 *
 * Returns: (transfer full) (nullable): the index of the result @name, as its manifest is now
 */
InfResultIndex *
inf_result_index_open (InfResults *results, const char *name, GError **error)
{
  inf_autofd int dir_fd = inf_results_open_folder (results, name, error);

  if (dir_fd < 0)
    return NULL;
  /* The stamp is read first, so that a change during the parsing outdates the new index. */
  const Stamp stamp = read_stamp (dir_fd);
  g_autoptr (InfResultIndex) self = g_new0 (InfResultIndex, 1);
  self->folder = inf_results_get_path (results, name);
  if (open_file (self, dir_fd, &stamp))
    return g_steal_pointer (&self);

  g_autoptr (InfResultManifest) manifest = inf_results_parse_manifest (results, name, error);
  if (!manifest)
    return NULL;
  g_autoptr (GBytes) data = encode (manifest, &stamp);
  if (stamp.manifest.size_bytes >= MIN_MANIFEST_BYTES)
    write_file (self->folder, data);
  return open_data (self, data, error) ? g_steal_pointer (&self) : NULL;
}

void
inf_result_index_free (InfResultIndex *self)
{
  inf_fd_clear (&self->fd);
  g_free (self->folder);
  g_free (self);
}

InfResultTotals
inf_result_index_get_totals (const InfResultIndex *self)
{
  return self->header.totals;
}

static guint64
get_entry_offset (guint64 position)
{
  return sizeof (Header) + (position * sizeof (Entry));
}

static guint64
get_texts_offset (const Header *header)
{
  return get_entry_offset ((guint64)header->n_entries + header->n_large);
}

/* Returns: (transfer full): a text of at most a path's length, or "" if the index is damaged */
static char *
read_text (const InfResultIndex *self, Text text)
{
  char buffer[PATH_MAX];

  if (text.length > sizeof buffer
      || !read_at (self, buffer, text.length, get_texts_offset (&self->header) + text.offset))
    return g_strdup ("");
  return g_strndup (buffer, text.length);
}

/* Returns: (transfer full): the values for a list of results */
InfResultSummary
inf_result_index_get_summary (const InfResultIndex *self)
{
  const Header *header = &self->header;

  return (InfResultSummary){
    .job_id = read_text (self, header->job_id),
    .program = read_text (self, header->program),
    .ended_unix_us = header->ended_unix_us,
    .n_missing = header->n_missing,
    .is_complete = header->is_complete,
  };
}

void
inf_result_summary_clear (InfResultSummary *summary)
{
  g_free (summary->job_id);
  g_free (summary->program);
}

/* Returns: (transfer full) (nullable): @text, which is among the @size_bytes of @texts */
static char *
dup_text (const char *texts, gsize size_bytes, Text text)
{
  if (text.length == 0 || (guint64)text.offset + text.length > size_bytes)
    return NULL;
  return g_strndup (texts + text.offset, text.length);
}

static void
add_output (InfResultManifest *manifest, const Entry *entry, const char *texts, gsize size_bytes)
{
  InfResultManifestOutput *output = inf_record_new (&inf_result_output_types[INF_ENTRY_FILE]);

  inf_set_string ((char **)&output->entry.path,
                  dup_text (texts, size_bytes, entry->path) ?: g_strdup (""));
  output->entry.target = dup_text (texts, size_bytes, entry->target);
  output->entry.kind = entry->kind;
  output->entry.mode = entry->is_executable ? 0111 : 0;
  output->entry.object = entry->content;
  output->entry.mtime_unix_ns = entry->mtime_unix_ns;
  output->entry.write_mode = entry->write_mode;
  output->host = entry->host;
  output->task = dup_text (texts, size_bytes, entry->task);
  output->merge.is_combined = entry->is_combined;
  output->stays_in_result = entry->stays_in_result != 0;
  g_ptr_array_add (manifest->outputs, output);
}

/* Returns: (transfer full) (nullable): all that follows the header, unless it is damaged */
static char *
read_body (const InfResultIndex *self)
{
  const Header *header = &self->header;
  guint8 sha256[INF_SHA256_SIZE_BYTES];

  if (get_texts_offset (header) > header->file_size_bytes || header->file_size_bytes > G_MAXINT32)
    return NULL;
  gsize size_bytes = header->file_size_bytes - sizeof *header;
  g_autofree char *body = g_malloc (size_bytes);
  if (!read_at (self, body, size_bytes, sizeof *header))
    return NULL;
  inf_sha256_of_data (body, size_bytes, sha256);
  return memcmp (sha256, header->sha256, sizeof sha256) == 0 ? g_steal_pointer (&body) : NULL;
}

/* Returns: (transfer full) (nullable): the manifest of the result @dir_fd, if that has a current
 *   and undamaged index */
InfResultManifest *
inf_result_index_load_manifest (int dir_fd)
{
  const Stamp stamp = read_stamp (dir_fd);
  g_autoptr (InfResultIndex) self = g_new0 (InfResultIndex, 1);

  if (!open_file (self, dir_fd, &stamp))
    return NULL;
  g_autofree char *body = read_body (self);
  if (!body)
    return NULL;

  const Header *header = &self->header;
  const Entry *entries = (const Entry *)body;
  const char *texts = body + get_texts_offset (header) - sizeof *header;
  gsize size_bytes = header->file_size_bytes - get_texts_offset (header);
  g_autofree char *outline = dup_text (texts, size_bytes, header->outline);
  g_autoptr (InfResultManifest) manifest = inf_result_manifest_from_json (outline ?: "", -1, NULL);
  if (!manifest)
    return NULL;
  for (guint i = 0; i < header->n_entries; i++)
    {
      if (entries[i].kind > INF_ENTRY_LINK || entries[i].write_mode > INF_WRITE_RESTARTED)
        return NULL;
      add_output (manifest, &entries[i], texts, size_bytes);
    }
  return inf_result_manifest_type.check (manifest, NULL) ? g_steal_pointer (&manifest) : NULL;
}

/* Searches @n_entries entries from the position @first. @ret_entry is also changed on failure. */
static bool
search (const InfResultIndex *self, guint64 first, guint32 n_entries, CompareFunc compare,
        gconstpointer key, Entry *ret_entry)
{
  guint64 end = first + n_entries;

  while (first < end)
    {
      guint64 middle = first + ((end - first) / 2);

      if (!read_at (self, ret_entry, sizeof *ret_entry, get_entry_offset (middle)))
        return false;
      int order = compare (self, ret_entry, key);
      if (order == 0)
        return true;
      if (order < 0)
        first = middle + 1;
      else
        end = middle;
    }
  return false;
}

static int
compare_to_path (const InfResultIndex *self, const Entry *entry, gconstpointer path)
{
  g_autofree char *own = read_text (self, entry->path);

  return strcmp (own, path);
}

static int
compare_to_size (const InfResultIndex *self, const Entry *entry, gconstpointer size_bytes)
{
  return compare_sizes (entry->content.size_bytes, *(const guint64 *)size_bytes);
}

static int
compare_to_content (const InfResultIndex *self, const Entry *entry, gconstpointer content)
{
  return compare_contents (entry, content);
}

/* @path: untrusted, and relative to the result's folder */
bool
inf_result_index_has_path (const InfResultIndex *self, const char *path)
{
  Entry entry;

  return inf_job_path_is_safe (path)
         && search (self, 0, self->header.n_entries, compare_to_path, path, &entry);
}

/* Returns whether a large output has this size. */
bool
inf_result_index_has_size (const InfResultIndex *self, guint64 size_bytes)
{
  const Header *header = &self->header;
  Entry entry;

  return search (self, header->n_entries, header->n_large, compare_to_size, &size_bytes, &entry);
}

/* Returns: (transfer full) (nullable): the absolute path of a large output that had @content when
 *   its job ended. The user may have changed it since */
char *
inf_result_index_find_content (const InfResultIndex *self, const InfObject *content)
{
  const Header *header = &self->header;
  Entry entry;

  if (!search (self, header->n_entries, header->n_large, compare_to_content, content, &entry))
    return NULL;
  g_autofree char *path = read_text (self, entry.path);
  return inf_job_path_is_safe (path) ? g_build_filename (self->folder, path, NULL) : NULL;
}
