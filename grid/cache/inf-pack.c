#include "grid/cache/inf-pack.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "discovery/files/inf-chunk-list.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define BUFFER_BYTES (128 * 1024)
#define GROUP_BYTES (32 * 1024 * 1024)

/**
 * inf_pack_list_inputs:
 * @files: a job's inputs, sorted
 * @program: its program, or all zero
 *
 * Returns: (transfer full): one entry for each distinct content that can travel in packs. Files
 * that are large enough for the swarm don't, because they would be written and hashed twice
 */
InfTree *
inf_pack_list_inputs (const InfTree *files, const InfObject *program)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_object_hash, inf_object_equal);
  const InfTreeEntry last = { .path = "program", .object = *program };
  InfTree *tree = inf_tree_new ();

  for (guint i = 0; i < files->len + inf_object_is_known (program); i++)
    {
      const InfTreeEntry *entry = i < files->len ? inf_tree_get (files, i) : &last;

      if (entry->kind == INF_ENTRY_FILE && entry->object.size_bytes < INF_CHUNKED_MIN_BYTES
          && g_hash_table_add (seen, (gpointer)&entry->object))
        inf_tree_add (tree, entry);
    }
  return tree;
}

/**
 * inf_pack_split:
 * @indexes: ascending
 *
 * Divides files among packs. The tree is cut into groups that depend on nothing else, and a
 * pack ends where a group ends. So hosts that lack nearly the same files share most packs.
 *
 * Returns: (transfer full) (element-type GArray): the indexes of each pack
 */
GPtrArray *
inf_pack_split (const InfTree *tree, const GArray *indexes)
{
  GPtrArray *packs = g_ptr_array_new_with_free_func ((GDestroyNotify)g_array_unref);
  guint64 group_bytes = 0, pack_bytes = 0;
  GArray *pack = NULL;

  for (guint32 index = 0, next = 0; next < indexes->len && index < tree->len; index++)
    {
      guint64 size_bytes = inf_tree_get (tree, index)->object.size_bytes;

      if (index == g_array_index (indexes, guint32, next))
        {
          if (!pack || pack->len == INF_PACK_MAX_FILES)
            {
              pack = g_array_new (FALSE, FALSE, sizeof (guint32));
              g_ptr_array_add (packs, pack);
              pack_bytes = 0;
            }
          g_array_append_val (pack, index);
          pack_bytes += size_bytes;
          next++;
        }
      group_bytes += size_bytes;
      if (group_bytes < GROUP_BYTES)
        continue;
      group_bytes = 0;
      if (pack_bytes >= INF_PACK_MIN_CONTENT_BYTES)
        pack = NULL;
    }
  /* A small last pack would not be shared, so the submitter would send it to every host. */
  GArray *previous = packs->len > 1 ? packs->pdata[packs->len - 2] : NULL;
  if (pack && previous && pack_bytes < INF_PACK_MIN_CONTENT_BYTES
      && previous->len + pack->len <= INF_PACK_MAX_FILES)
    {
      g_array_append_vals (previous, pack->data, pack->len);
      g_ptr_array_remove_index (packs, packs->len - 1);
    }
  return packs;
}

/* Returns: the total size of the files, in bytes */
guint64
inf_pack_count_content (const InfTree *tree, const GArray *indexes)
{
  guint64 size_bytes = 0;

  for (guint i = 0; i < indexes->len; i++)
    size_bytes += inf_pack_get_entry (tree, indexes, i)->object.size_bytes;
  return size_bytes;
}

/* Returns: the disk space that the largest pack of inf_pack_split() can need */
guint64
inf_pack_get_largest_size (const InfTree *tree, const GArray *indexes)
{
  g_autoptr (GPtrArray) packs = inf_pack_split (tree, indexes);
  guint64 largest_bytes = 0;

  for (guint i = 0; i < packs->len; i++)
    largest_bytes = MAX (largest_bytes, inf_pack_count_content (tree, packs->pdata[i]));
  return packs->len > 0 ? inf_pack_get_max_size (largest_bytes) : 0;
}

/* Returns: (transfer full): a phrase for the software that the file @name belongs to */
static char *
describe_owner (const InfSoftware *software, const char *name)
{
  for (guint i = 0; software && i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];
      gboolean is_conda = part->kind == INF_SOFTWARE_PART_CONDA;

      if ((is_conda || part->kind == INF_SOFTWARE_PART_VENV)
          && inf_path_is_within (name, part->name))
        return g_strdup_printf ("the %s environment '%s'", is_conda ? "conda" : "virtual",
                                part->name);
    }
  return g_strdup ("the job's software");
}

/* @error_number: 0 if the content differs */
static gboolean
refuse_source (const InfPackFiles *files, guint index, int error_number, GError **error)
{
  const InfTreeEntry *entry = inf_tree_get (files->tree, index);
  const InfSoftware *software = files->software;
  g_autofree char *name = g_filename_display_name (entry->path);
  g_autofree char *owner = describe_owner (software, name);
  gboolean is_saved = software && inf_software_is_saved (software, index);

  /* Later jobs must not reuse a damaged copy. */
  if (is_saved)
    inf_store_mark_unverified (files->store, &entry->object.id);
  if (software && inf_software_is_from_system (software, index))
    return inf_error_set (error, INF_ERROR_EXPIRED, "'%s' changed after the job was submitted",
                          name);
  if (error_number != 0 && error_number != ENOENT)
    return inf_error_set (error, INF_ERROR_FAILED, "cannot read '%s' for the job: %s", name,
                          g_strerror (error_number));
  if (is_saved)
    return inf_error_set (error, INF_ERROR_INVALID, "the saved copy of '%s' is damaged", name);
  return inf_error_set (error, INF_ERROR_INVALID,
                        "%s changed after the job was submitted ('%s' was %s)", owner, name,
                        error_number ? "removed" : "modified");
}

static gboolean
read_source (int fd, const InfPackFiles *files, guint index, guint8 *buffer, InfPackWriter *writer,
             InfCopy *copy, GError **error)
{
  const InfTreeEntry *entry = inf_tree_get (files->tree, index);
  gboolean can_change = files->software != NULL;
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 digest[INF_SHA256_SIZE_BYTES];
  struct stat info;

  if (fstat (fd, &info) != 0)
    return refuse_source (files, index, errno, error);
  if (!S_ISREG (info.st_mode) || (guint64)info.st_size != entry->object.size_bytes)
    return refuse_source (files, index, 0, error);
  for (guint64 left_bytes = entry->object.size_bytes; left_bytes > 0;)
    {
      gssize n = TEMP_FAILURE_RETRY (read (fd, buffer, MIN (left_bytes, BUFFER_BYTES)));

      if (n <= 0)
        return refuse_source (files, index, n < 0 ? errno : 0, error);
      if (can_change)
        inf_sha256_update (hash, buffer, (gsize)n);
      if (!inf_pack_writer_write (writer, buffer, (gsize)n, error)
          || !inf_copy_advance (copy, (guint64)n, error))
        return FALSE;
      left_bytes -= (guint64)n;
    }
  inf_sha256_finish (hash, digest);
  if (can_change && memcmp (digest, entry->object.id.bytes, sizeof digest) != 0)
    return refuse_source (files, index, 0, error);
  return TRUE;
}

static int
open_source (const InfPackFiles *files, guint index, GError **error)
{
  const InfTreeEntry *entry = inf_tree_get (files->tree, index);
  guint64 size_bytes;

  if (!files->software)
    return inf_store_open_object (files->store, &entry->object.id, &size_bytes, error);
  g_autofree char *source = inf_software_dup_source (files->software, entry);
  int fd = files->software->content_dir || inf_software_is_saved (files->software, index)
               ? inf_store_open_object (files->store, &entry->object.id, &size_bytes, NULL)
               : -1;
  if (fd < 0)
    fd = open (source, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
  if (fd < 0)
    refuse_source (files, index, errno, error);
  return fd;
}

static gboolean
write_file (gpointer fd, const void *data, gsize size_bytes, GError **error)
{
  if (!inf_fd_write_all (GPOINTER_TO_INT (fd), data, size_bytes))
    return inf_error_set_errno (error, inf_error_code_for_write (errno),
                                "cannot pack the job's files");
  return TRUE;
}

/**
 * inf_pack_write:
 * @fd: receives the pack. After a failure it may hold the content of a changed file, so discard it
 * @copy: (nullable): advances by the bytes of content, and can cancel the operation
 * @error: #INF_ERROR_EXPIRED if a package's file differs from the manifest; #INF_ERROR_INVALID if
 *   another file does; #INF_ERROR_TOO_LARGE if the disk is full; #INF_ERROR_CANCELLED;
 * #INF_ERROR_FAILED
 *
 * Reads files from their sources, verifies and compresses them. Blocks.
 */
gboolean
inf_pack_write (const InfPackFiles *files, const GArray *indexes, int fd, InfCopy *copy,
                GError **error)
{
  g_autoptr (InfPackWriter) writer = inf_pack_writer_new (write_file, GINT_TO_POINTER (fd));
  g_autofree guint8 *buffer = g_malloc (BUFFER_BYTES);

  for (guint i = 0; i < indexes->len; i++)
    {
      guint index = g_array_index (indexes, guint32, i);
      inf_autofd int source_fd = open_source (files, index, error);

      if (source_fd < 0 || !read_source (source_fd, files, index, buffer, writer, copy, error))
        return FALSE;
    }
  return inf_pack_writer_write (writer, NULL, 0, error);
}

static gboolean
read_pack (void *buffer, gsize size_bytes, gpointer reader, GError **error)
{
  return inf_pack_reader_read (reader, buffer, size_bytes, error);
}

/**
 * inf_pack_extract:
 * @pack: an untrusted object
 * @error: as for inf_pack_reader_read(); #INF_ERROR_TOO_LARGE if the disk is full
 *
 * Verifies and stores the files of a pack. Blocks.
 */
gboolean
inf_pack_extract (const InfPackFiles *files, const GArray *indexes, const InfObjectId *pack,
                  InfCopy *copy, GError **error)
{
  guint64 size_bytes;
  int fd = inf_store_open_object (files->store, pack, &size_bytes, error);

  if (fd < 0)
    return FALSE;
  g_autoptr (InfPackReader) reader = inf_pack_reader_new (fd, copy);
  if (!files->cached)
    {
      g_autofree InfObject *objects = g_new (InfObject, indexes->len);

      for (guint i = 0; i < indexes->len; i++)
        objects[i] = inf_pack_get_entry (files->tree, indexes, i)->object;
      return inf_pack_reader_extract (reader, files->store, objects, indexes->len, NULL, error);
    }
  for (guint i = 0; i < indexes->len; i++)
    {
      guint index = g_array_index (indexes, guint32, i);

      if (!inf_cached_software_add (files->cached, index, read_pack, reader, error))
        return FALSE;
    }
  return TRUE;
}
