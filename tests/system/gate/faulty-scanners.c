#include "common/inf-sha256.h"
#include "grid/submit/inputs/inf-input-scan.h"
#include "grid/submit/inputs/inf-job-software.h"

#include <string.h>

/* Linked into infinityd in place of two scanners. Each also adds the file that the test names in
 * $FAULTY_DIR/input or $FAULTY_DIR/software, whatever the rules say. */

__typeof__ (inf_input_scan_run) __real_inf_input_scan_run, __wrap_inf_input_scan_run;
__typeof__ (inf_job_software_find) __real_inf_job_software_find, __wrap_inf_job_software_find;

static char *
read_extra_path (const char *scanner)
{
  g_autofree char *file = g_build_filename (g_getenv ("FAULTY_DIR"), scanner, NULL);
  char *path = NULL;

  g_file_get_contents (file, &path, NULL, NULL);
  return path;
}

InfInputScan *
__wrap_inf_input_scan_run (const InfScanRequest *request, InfCopy *copy, GError **error)
{
  g_autofree char *path = read_extra_path ("input");
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (request->spec);
  InfScanRequest faulty = *request;

  if (path)
    inf_job_spec_add_input (spec, "extra", path);
  faulty.spec = spec;
  return __real_inf_input_scan_run (&faulty, copy, error);
}

static void
add_software (InfSoftware *software, char *path)
{
  InfManifest *manifest = software->manifest;
  g_autoptr (GHashTable) old = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  InfTreeEntry entry = { .path = path, .kind = INF_ENTRY_FILE, .mode = 0644 };
  g_autofree char *content = NULL;
  gsize size_bytes;

  g_assert_true (g_file_get_contents (path, &content, &size_bytes, NULL));
  inf_sha256_of_data (content, size_bytes, entry.object.id.bytes);
  entry.object.size_bytes = size_bytes;
  for (guint i = 0; i < manifest->entries->len; i++)
    g_hash_table_insert (old, g_strdup (inf_tree_get (manifest->entries, i)->path),
                         GUINT_TO_POINTER (inf_software_get_origin (software, i)));
  g_hash_table_insert (old, g_strdup (path), GUINT_TO_POINTER (INF_ORIGIN_OWN));
  inf_manifest_add (manifest, &entry);
  inf_manifest_add_mount_point (manifest, path);
  g_assert_true (inf_manifest_finish (manifest, NULL));

  guint8 *origins = g_malloc (manifest->entries->len);
  for (guint i = 0; i < manifest->entries->len; i++)
    origins[i]
        = GPOINTER_TO_UINT (g_hash_table_lookup (old, inf_tree_get (manifest->entries, i)->path));
  g_bytes_unref (software->origins);
  software->origins = g_bytes_new_take (origins, manifest->entries->len);
}

InfSoftware *
__wrap_inf_job_software_find (InfSoftwareFinder *finder, const InfJobSpec *spec,
                              const InfJobFindings *findings, const char *const *added,
                              InfCopy *copy, GError **error)
{
  InfSoftware *software = __real_inf_job_software_find (finder, spec, findings, added, copy, error);
  g_autofree char *path = read_extra_path ("software");

  if (software && path)
    add_software (software, path);
  return software;
}
