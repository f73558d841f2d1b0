#include "daemon/views/inf-views.h"

#include "common/inf-unsent-arguments.h"
#include "grid/submit/inf-input-scan.h"
#include "grid/submit/inf-job-needs.h"
#include "grid/submit/inf-job-software.h"

#include <string.h>
#include <sys/stat.h>

/* The reply of Jobs1.Preview: everything that a job would send to its hosts. */

typedef struct
{
  guint n_files;
  guint64 size_bytes;
} Amount;

static const char *const kind_names[] = {
  [INF_SOFTWARE_PART_PACKAGE] = "package", [INF_SOFTWARE_PART_CONDA] = "conda",
  [INF_SOFTWARE_PART_VENV] = "venv",       [INF_SOFTWARE_PART_DIRECTORY] = "directory",
  [INF_SOFTWARE_PART_FILE] = "file",       [INF_SOFTWARE_PART_IMAGE] = "image",
};

static GVariant *
new_text (const char *bytes)
{
  return g_variant_new_take_string (g_utf8_make_valid (bytes, -1));
}

/* Packages come first, so that the user's own files are at the end, next to the inputs. */
static int
compare_parts (gconstpointer a, gconstpointer b)
{
  const InfSoftwarePart *one = *(InfSoftwarePart *const *)a, *other = *(InfSoftwarePart *const *)b;

  return one->kind != other->kind ? (int)one->kind - (int)other->kind
                                  : strcmp (one->name, other->name);
}

static GVariant *
describe_parts (InfSoftware *software)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (software)
    g_ptr_array_sort (software->parts, compare_parts);
  for (guint i = 0; software && i < software->parts->len; i++)
    {
      const InfSoftwarePart *part = software->parts->pdata[i];

      g_variant_builder_add_parsed (
          &builder, "{'kind': <%s>, 'name': %v, 'version': %v, 'files': <%u>, 'size-bytes': <%t>}",
          kind_names[part->kind], new_text (part->name), new_text (part->version), part->n_files,
          part->size_bytes);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_variables (const InfJobSpec *spec, const InfSoftware *software)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);

  /* An image's variables come from the image, not from the submitter. */
  for (char **entry = software && !spec->image ? software->env : NULL; entry && *entry; entry++)
    {
      g_autofree char *name = g_strndup (*entry, strcspn (*entry, "="));

      if (!g_environ_getenv (spec->env, name))
        g_variant_builder_add_value (&builder, new_text (*entry));
    }
  for (char **entry = spec->env; *entry; entry++)
    g_variant_builder_add_value (&builder, new_text (*entry));
  return g_variant_builder_end (&builder);
}

/* Adds the local file @source to the amount of the nearest input that contains it, or lists it by
 * itself. */
static void
count_file (GTree *amounts, const char *source, guint64 size_bytes)
{
  g_autofree char *parent = g_strdup (source);
  Amount *amount;

  while (!(amount = g_tree_lookup (amounts, parent)) && strchr (parent, '/'))
    *strrchr (parent, '/') = '\0';
  if (!amount)
    g_tree_insert (amounts, g_strdup (source), amount = g_new0 (Amount, 1));
  amount->n_files++;
  amount->size_bytes += size_bytes;
}

static gboolean
add_amount (gpointer path, gpointer value, gpointer builder)
{
  const Amount *amount = value;

  g_variant_builder_add_parsed (builder, "{'path': %v, 'files': <%u>, 'size-bytes': <%t>}",
                                new_text (path), amount->n_files, amount->size_bytes);
  return FALSE;
}

static int
compare_paths (gconstpointer a, gconstpointer b, gpointer user_data)
{
  return strcmp (a, b);
}

static GVariant *
describe_inputs (const InfJobSpec *spec, const InfInputScan *scan)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_autoptr (GTree) amounts = g_tree_new_full (compare_paths, NULL, g_free, g_free);
  struct stat info;

  for (guint i = 0; i < spec->inputs->len; i++)
    g_tree_insert (amounts, g_strdup (((InfJobInput *)spec->inputs->pdata[i])->path),
                   g_new0 (Amount, 1));
  for (guint i = 0; i < scan->files->files->len; i++)
    {
      const InfListedFile *file = scan->files->files->pdata[i];

      if (file->kind == INF_LISTED_FILE)
        count_file (amounts, g_hash_table_lookup (scan->sources, file->path),
                    file->object.size_bytes);
    }
  if (spec->kind == INF_PROGRAM_OWN && *(char *)scan->program_paths->pdata[0]
      && stat (spec->program, &info) == 0)
    count_file (amounts, spec->program, (guint64)info.st_size);
  g_tree_foreach (amounts, add_amount, &builder);
  return g_variant_builder_end (&builder);
}

/* Lists the local files that the arguments name, but that are neither inputs nor software. */
static GVariant *
describe_unsent (const InfJobSpec *spec, const InfSoftware *software)
{
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);
  g_autoptr (GVariant) dictionary = g_variant_ref_sink (inf_job_spec_to_dictionary (spec));
  const char *working_dir = inf_job_spec_get_working_dir (spec);
  g_auto (GStrv) names = inf_unsent_arguments_list (dictionary, working_dir);

  for (char **name = names; *name; name++)
    {
      g_autofree char *path = g_canonicalize_filename (*name, working_dir);

      if (!software || !inf_manifest_resolve (software->manifest, path))
        g_variant_builder_add (&builder, "s", *name);
    }
  return g_variant_builder_end (&builder);
}

/**
 * inf_view_describe_preview:
 * @copy: reports the progress of hashing, and can cancel it
 * @error: from inf_job_software_find(), inf_input_scan_run() or inf_job_needs_check()
 *
 * Blocks, and may be called from any thread.
 *
 * Returns: (transfer full) (nullable): an `a{sv}`
 */
GVariant *
inf_view_describe_preview (InfSoftwareFinder *finder, const InfJobSpec *spec, InfCopy *copy,
                           GError **error)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (InfSoftware) software = NULL;

  if (!inf_job_spec_uses_host_software (spec)
      && !(software = inf_job_software_find (finder, spec, NULL, copy, error)))
    return NULL;
  g_autoptr (InfInputScan) scan
      = inf_input_scan_run (spec, software ? software->manifest : NULL, copy, error);
  if (!scan || !inf_job_needs_check (spec, software, error))
    return NULL;
  if (software)
    g_variant_dict_insert_value (&dict, "software", inf_software_summarize (software));
  g_variant_dict_insert_value (&dict, "parts", describe_parts (software));
  g_variant_dict_insert_value (&dict, "variables", describe_variables (spec, software));
  g_variant_dict_insert_value (&dict, "inputs", describe_inputs (spec, scan));
  g_variant_dict_insert_value (&dict, "skipped", inf_view_describe_skipped (scan->skipped));
  g_variant_dict_insert_value (&dict, "unsent", describe_unsent (spec, software));
  return g_variant_ref_sink (g_variant_dict_end (&dict));
}
