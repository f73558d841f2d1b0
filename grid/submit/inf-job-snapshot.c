#include "grid/submit/inf-job-snapshot.h"

#include "common/inf-error.h"
#include "common/inf-sparse.h"
#include "common/inf-wire.h"
#include "grid/lease/inf-stored-list.h"
#include "grid/submit/inf-input-scan.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* The GVariant type of a saved snapshot: the encoded file list, the programs (sha256, size), the
 * first program's modification time and job path, the shared paths, the large files (job path,
 * local path), and the software environment (the manifest's sha256 and size, the other fields). */
#define SOFTWARE_TYPE "(aytay)"
#define SNAPSHOT_TYPE "(aya(ayt)xsasa(say)m" SOFTWARE_TYPE ")"

static InfJobSnapshot *
snapshot_new (InfFileList *files)
{
  InfJobSnapshot *snapshot = g_new0 (InfJobSnapshot, 1);

  snapshot->files = inf_file_list_ref (files);
  snapshot->programs = g_array_new (FALSE, TRUE, sizeof (InfJobObject));
  snapshot->large_files = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  return snapshot;
}

void
inf_job_snapshot_free (InfJobSnapshot *snapshot)
{
  if (!snapshot)
    return;
  inf_file_list_unref (snapshot->files);
  g_array_unref (snapshot->programs);
  g_free (snapshot->program_path);
  g_strfreev (snapshot->shared_paths);
  g_hash_table_unref (snapshot->large_files);
  inf_record_unref (snapshot->software);
  g_clear_pointer (&snapshot->software_fields, g_bytes_unref);
  g_free (snapshot);
}

static const InfObjectId *
get_id (const InfJobObject *object)
{
  return (const InfObjectId *)object->sha256;
}

/* @store: (nullable): receives a copy of the file, which @pins keeps there; if %NULL, the file
 *   is only hashed
 * @file: receives the file's hash, size and modification time */
static gboolean
read_file (const char *source, InfStore *store, InfStorePins *pins, InfCopy *copy,
           InfListedFile *file, GError **error)
{
  int fd = open (source, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  InfJobObject *object = &file->object;
  gboolean is_read = FALSE;
  struct stat info;

  if (fd < 0 || fstat (fd, &info) != 0)
    g_set_error_literal (error, INF_ERROR, inf_error_code_for_read (errno), g_strerror (errno));
  else if (!S_ISREG (info.st_mode))
    g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "not a regular file");
  else if (store)
    is_read = inf_store_add_fd (store, fd, copy, (InfObjectId *)object->sha256, &object->size_bytes,
                                error);
  else
    is_read
        = inf_sparse_copy (fd, -1, G_MAXUINT64, copy, object->sha256, &object->size_bytes, error);
  if (fd >= 0)
    close (fd);
  if (!is_read)
    {
      if (inf_copy_advance (copy, 0, NULL))
        g_prefix_error (error, "cannot copy '%s' for the job: ", source);
      return FALSE;
    }
  file->mtime_unix_ns = inf_file_time_from_timespec (&info.st_mtim);
  if (store)
    inf_store_pins_take (pins, get_id (object));
  return TRUE;
}

/* Copies the programs that belong in the job folder. */
static gboolean
add_programs (InfJobSnapshot *snapshot, const InfInputScan *scan, InfStore *store,
              InfStorePins *pins, InfCopy *copy, GError **error)
{
  for (guint i = 0; i < scan->program_paths->len; i++)
    {
      const char *source = g_hash_table_lookup (scan->sources, scan->program_paths->pdata[i]);
      InfListedFile program = { 0 };

      if (source && !read_file (source, store, pins, copy, &program, error))
        return FALSE;
      g_array_append_val (snapshot->programs, program.object);
      if (i == 0)
        snapshot->program_mtime_unix_ns = program.mtime_unix_ns;
    }
  return TRUE;
}

static void
expect_bytes (const InfInputScan *scan, InfCopy *copy)
{
  struct stat info;

  inf_copy_expect (copy, inf_file_list_count_bytes (scan->files));
  for (guint i = 0; i < scan->program_paths->len; i++)
    {
      const char *source = g_hash_table_lookup (scan->sources, scan->program_paths->pdata[i]);

      if (source && stat (source, &info) == 0)
        inf_copy_expect (copy, (guint64)info.st_size);
    }
}

/**
 * inf_job_snapshot_take:
 * @spec: a valid job description
 * @manifest: (nullable): the job's software, whose files are left out
 * @pins: keeps the copies in the store; it gains entries even on failure
 * @max_copy_bytes: the size of the largest input that is copied; programs are always copied
 * @copy: (nullable): reports progress, and can cancel the operation
 * @ret_skipped: (out) (transfer full) (element-type utf8): the inputs that were left out; see
 *   #InfInputScan
 * @error: as inf_input_scan_run(); #INF_ERROR_TOO_LARGE if the disk is full
 *
 * Copies the job's programs and inputs to @store. Blocks until the copies are on disk.
 *
 * Returns: (transfer full) (nullable): the snapshot
 */
InfJobSnapshot *
inf_job_snapshot_take (const InfJobSpec *spec, const InfManifest *manifest, InfStore *store,
                       InfStorePins *pins, guint64 max_copy_bytes, InfCopy *copy,
                       GPtrArray **ret_skipped, GError **error)
{
  g_autoptr (InfInputScan) scan = inf_input_scan_run (spec, manifest, copy, error);

  if (!scan)
    return NULL;
  g_autoptr (InfJobSnapshot) snapshot = snapshot_new (scan->files);
  snapshot->program_path = g_strdup (scan->program_paths->pdata[0]);
  snapshot->shared_paths = g_strdupv (scan->shared_paths);
  expect_bytes (scan, copy);
  for (guint i = 0; i < scan->files->files->len; i++)
    {
      InfListedFile *file = scan->files->files->pdata[i];
      const char *source = g_hash_table_lookup (scan->sources, file->path);
      gboolean is_large = file->object.size_bytes > max_copy_bytes;

      if (file->kind != INF_LISTED_FILE)
        continue;
      if (!read_file (source, is_large ? NULL : store, pins, copy, file, error))
        return NULL;
      if (is_large)
        g_hash_table_insert (snapshot->large_files, g_strdup (file->path), g_strdup (source));
    }
  if (!add_programs (snapshot, scan, store, pins, copy, error) || !inf_store_pins_sync (pins, error)
      || !inf_copy_advance (copy, 0, error))
    return NULL;
  *ret_skipped = g_ptr_array_ref (scan->skipped);
  return g_steal_pointer (&snapshot);
}

/**
 * inf_job_snapshot_set_software:
 * @pins: keeps the manifest in the store
 * @error: an error from the store
 *
 * Sets or replaces the job's software environment. Blocks until its manifest is on disk.
 */
gboolean
inf_job_snapshot_set_software (InfJobSnapshot *snapshot, InfSoftware *software, InfStore *store,
                               InfStorePins *pins, GError **error)
{
  InfJobObject manifest;

  if (!inf_stored_manifest_put (store, pins, software->manifest, &manifest, error)
      || !inf_store_sync (store, get_id (&manifest), error))
    return FALSE;
  inf_record_ref (software);
  inf_record_unref (snapshot->software);
  g_clear_pointer (&snapshot->software_fields, g_bytes_unref);
  snapshot->manifest = manifest;
  snapshot->software = software;
  snapshot->software_fields = inf_message_encode (&inf_software_type, software);
  return TRUE;
}

/**
 * inf_job_snapshot_load_software:
 * @error: an error from the store or from inf_manifest_decode()
 *
 * Sets the `software` field of a decoded snapshot, if the job has a software environment. Blocks.
 */
gboolean
inf_job_snapshot_load_software (InfJobSnapshot *snapshot, InfStore *store, GError **error)
{
  if (snapshot->software || !snapshot->software_fields)
    return TRUE;
  g_autoptr (InfManifest) manifest = inf_stored_manifest_get (store, &snapshot->manifest, error);
  if (!manifest)
    {
      g_prefix_error (error, "cannot read the list of the job's software: ");
      return FALSE;
    }
  snapshot->software = inf_software_decode (snapshot->software_fields, manifest, error);
  return snapshot->software != NULL;
}

/**
 * inf_job_snapshot_pin:
 *
 * Adds the snapshot's programs, input files and manifest to @pins, so that the store keeps them.
 * Large files, which have not been copied yet, are left out.
 */
void
inf_job_snapshot_pin (const InfJobSnapshot *snapshot, InfStorePins *pins)
{
  if (inf_job_object_is_known (&snapshot->manifest))
    inf_store_pins_add (pins, get_id (&snapshot->manifest));
  for (guint i = 0; i < snapshot->programs->len; i++)
    {
      const InfJobObject *program = &g_array_index (snapshot->programs, InfJobObject, i);
      if (inf_job_object_is_known (program))
        inf_store_pins_add (pins, get_id (program));
    }
  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfListedFile *file = snapshot->files->files->pdata[i];
      if (file->kind == INF_LISTED_FILE
          && !g_hash_table_contains (snapshot->large_files, file->path))
        inf_store_pins_add (pins, get_id (&file->object));
    }
}

/**
 * inf_job_snapshot_copy_large_files:
 * @pins: keeps the copies in the store; it gains entries even on failure
 * @copy: (nullable): reports progress, and can cancel the operation
 * @error: #INF_ERROR_INVALID if a file has changed since the snapshot; #INF_ERROR_NOT_FOUND;
 *   #INF_ERROR_TOO_LARGE if the disk is full; #INF_ERROR_CANCELLED; #INF_ERROR_FAILED
 *
 * Copies the input files that were too large to copy at submission to @store. Blocks until done.
 */
gboolean
inf_job_snapshot_copy_large_files (const InfJobSnapshot *snapshot, InfStore *store,
                                   InfStorePins *pins, InfCopy *copy, GError **error)
{
  for (guint i = 0; i < snapshot->files->files->len; i++)
    {
      const InfListedFile *file = snapshot->files->files->pdata[i];
      const char *source = g_hash_table_lookup (snapshot->large_files, file->path);
      InfListedFile current = { 0 };

      if (!source)
        continue;
      /* Skip the copy if the store already has this file from another job. */
      inf_store_pins_add (pins, get_id (&file->object));
      if (inf_store_owns (store, get_id (&file->object)))
        continue;
      inf_copy_expect (copy, file->object.size_bytes);
      if (!read_file (source, store, pins, copy, &current, error))
        return FALSE;
      if (inf_object_id_equal (get_id (&current.object), get_id (&file->object)))
        continue;
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "input '%s' changed after the job was submitted (large inputs are copied only "
                   "when the job starts); submit the job again",
                   source);
      return FALSE;
    }
  return TRUE;
}

static GVariant *
encode_software (const InfJobSnapshot *snapshot)
{
  const InfJobObject *manifest = &snapshot->manifest;

  if (!snapshot->software_fields)
    return NULL;
  return g_variant_new (
      "(@ayt*)", inf_wire_variant_from_data (manifest->sha256, sizeof manifest->sha256),
      manifest->size_bytes, inf_wire_variant_from_bytes (snapshot->software_fields));
}

/* Returns: (transfer full): the snapshot for this node's job store; it contains local paths */
GBytes *
inf_job_snapshot_encode (const InfJobSnapshot *snapshot)
{
  g_autoptr (GBytes) files = inf_file_list_encode (snapshot->files);
  GVariantBuilder programs = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(ayt)"));
  GVariantBuilder large_files = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("a(say)"));
  GHashTableIter iter;
  gpointer path, source;

  for (guint i = 0; i < snapshot->programs->len; i++)
    {
      const InfJobObject *program = &g_array_index (snapshot->programs, InfJobObject, i);
      g_variant_builder_add (&programs, "(@ayt)",
                             inf_wire_variant_from_data (program->sha256, sizeof program->sha256),
                             program->size_bytes);
    }
  g_hash_table_iter_init (&iter, snapshot->large_files);
  while (g_hash_table_iter_next (&iter, &path, &source))
    g_variant_builder_add (&large_files, "(s^ay)", path, source);
  g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_new (
      "(@aya(ayt)xs^asa(say)m@" SOFTWARE_TYPE ")", inf_wire_variant_from_bytes (files), &programs,
      snapshot->program_mtime_unix_ns, snapshot->program_path, snapshot->shared_paths, &large_files,
      encode_software (snapshot)));
  return g_variant_get_data_as_bytes (value);
}

static gboolean
decode_programs (GVariant *programs, InfJobSnapshot *snapshot)
{
  for (gsize i = 0; i < g_variant_n_children (programs); i++)
    {
      g_autoptr (GVariant) digest = NULL;
      InfJobObject program;
      gsize length;

      g_variant_get_child (programs, i, "(@ayt)", &digest, &program.size_bytes);
      const void *data = g_variant_get_fixed_array (digest, &length, 1);
      if (length != sizeof program.sha256)
        return FALSE;
      memcpy (program.sha256, data, length);
      g_array_append_val (snapshot->programs, program);
    }
  return snapshot->programs->len > 0;
}

static gboolean
decode_software (GVariant *software, InfJobSnapshot *snapshot)
{
  g_autoptr (GVariant) digest = NULL, fields = NULL;
  gsize length;

  g_variant_get (software, "(@ayt*)", &digest, &snapshot->manifest.size_bytes, &fields);
  snapshot->software_fields = inf_wire_bytes_from_variant (fields);
  const void *data = g_variant_get_fixed_array (digest, &length, 1);
  if (length != sizeof snapshot->manifest.sha256)
    return FALSE;
  memcpy (snapshot->manifest.sha256, data, length);
  return TRUE;
}

/**
 * inf_job_snapshot_decode:
 * @bytes: from inf_job_snapshot_encode(), possibly damaged
 * @error: #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): the snapshot, with at least one entry in its programs
 */
InfJobSnapshot *
inf_job_snapshot_decode (GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) value = g_variant_ref_sink (
      g_variant_new_from_bytes (G_VARIANT_TYPE (SNAPSHOT_TYPE), bytes, FALSE));
  g_autoptr (GVariant) list = NULL, programs = NULL, software = NULL;
  g_autoptr (GVariantIter) large_files = NULL;
  g_autofree char **shared_paths = NULL;
  const char *program_path;
  gint64 mtime_unix_ns;
  char *path, *source;

  g_variant_get (value, "(@ay@a(ayt)x&s^a&sa(say)m*)", &list, &programs, &mtime_unix_ns,
                 &program_path, &shared_paths, &large_files, &software);
  g_autoptr (GBytes) encoded = inf_wire_bytes_from_variant (list);
  g_autoptr (InfFileList) files = inf_file_list_decode (encoded, NULL);
  g_autoptr (InfJobSnapshot) snapshot = files ? snapshot_new (files) : NULL;
  if (!snapshot || !decode_programs (programs, snapshot)
      || (software && !decode_software (software, snapshot)))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "the list of the job's inputs is damaged; submit the job again");
      return NULL;
    }
  snapshot->program_mtime_unix_ns = mtime_unix_ns;
  snapshot->program_path = g_strdup (program_path);
  snapshot->shared_paths = g_strdupv (shared_paths);
  while (g_variant_iter_next (large_files, "(s^ay)", &path, &source))
    g_hash_table_insert (snapshot->large_files, path, source);
  return g_steal_pointer (&snapshot);
}
