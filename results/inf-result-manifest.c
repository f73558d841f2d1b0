#include "results/inf-result-manifest.h"

#include <string.h>

static void
host_free (gpointer data)
{
  InfResultManifestHost *host = data;

  g_free (host->name);
  g_clear_pointer (&host->statement, g_bytes_unref);
  g_free (host);
}

static void
input_free (gpointer data)
{
  InfResultManifestInput *input = data;

  g_free (input->path);
  g_free (input);
}

static void
output_free (gpointer data)
{
  InfResultManifestOutput *output = data;

  g_free (output->path);
  g_free (output->target);
  g_free (output);
}

static void
missing_free (gpointer data)
{
  InfResultManifestMissing *missing = data;

  g_free (missing->path);
  g_free (missing->reason);
  g_free (missing);
}

InfResultManifest *
inf_result_manifest_new (void)
{
  InfResultManifest *manifest = g_new0 (InfResultManifest, 1);

  manifest->output_patterns = g_new0 (char *, 1);
  manifest->args = g_new0 (char *, 1);
  manifest->hosts = g_ptr_array_new_with_free_func (host_free);
  manifest->inputs = g_ptr_array_new_with_free_func (input_free);
  manifest->outputs = g_ptr_array_new_with_free_func (output_free);
  manifest->missing = g_ptr_array_new_with_free_func (missing_free);
  return manifest;
}

void
inf_result_manifest_free (InfResultManifest *manifest)
{
  if (!manifest)
    return;
  g_free (manifest->job_id);
  g_free (manifest->job_name);
  g_free (manifest->state);
  g_free (manifest->reason);
  g_free (manifest->summary);
  g_free (manifest->program);
  g_free (manifest->program_sha256);
  g_free (manifest->program_path);
  g_strfreev (manifest->args);
  g_ptr_array_unref (manifest->hosts);
  g_ptr_array_unref (manifest->inputs);
  g_ptr_array_unref (manifest->outputs);
  g_ptr_array_unref (manifest->missing);
  g_strfreev (manifest->output_patterns);
  g_free (manifest);
}

/**
 * inf_result_manifest_add_host:
 *
 * Returns: (transfer none): the new entry, for the caller to complete
 */
InfResultManifestHost *
inf_result_manifest_add_host (InfResultManifest *manifest, const InfPeerId *peer_id,
                              const char *name)
{
  InfResultManifestHost *host = g_new0 (InfResultManifestHost, 1);

  host->peer_id = *peer_id;
  host->name = g_strdup (name);
  g_ptr_array_add (manifest->hosts, host);
  return host;
}

G_STATIC_ASSERT (G_STRUCT_OFFSET (InfResultManifestInput, path) == 0);
G_STATIC_ASSERT (G_STRUCT_OFFSET (InfResultManifestOutput, path) == 0);

/* Binary search in the inputs or outputs. Returns the index of @path, or where to insert it. */
static guint
find_index (const GPtrArray *files, const char *path, gboolean *ret_exists)
{
  guint low = 0, high = files->len;

  while (low < high)
    {
      guint middle = low + (high - low) / 2;
      int order = strcmp (*(char **)files->pdata[middle], path);
      if (order == 0)
        {
          *ret_exists = TRUE;
          return middle;
        }
      if (order < 0)
        low = middle + 1;
      else
        high = middle;
    }
  *ret_exists = FALSE;
  return low;
}

/**
 * inf_result_manifest_add_input:
 * @path: relative to the job's folder
 *
 * Keeps the inputs sorted. An input with the same path is replaced.
 */
void
inf_result_manifest_add_input (InfResultManifest *manifest, const char *path,
                               const guint8 sha256[32], guint64 size_bytes)
{
  gboolean exists;
  guint index = find_index (manifest->inputs, path, &exists);
  InfResultManifestInput *input = g_new0 (InfResultManifestInput, 1);

  input->path = g_strdup (path);
  memcpy (input->sha256, sha256, sizeof input->sha256);
  input->size_bytes = size_bytes;
  if (exists)
    g_ptr_array_remove_index (manifest->inputs, index);
  g_ptr_array_insert (manifest->inputs, (int)index, input);
}

/**
 * inf_result_manifest_find_input:
 * @path: relative to the job's folder
 *
 * Returns: (transfer none) (nullable): the input with that path
 */
const InfResultManifestInput *
inf_result_manifest_find_input (const InfResultManifest *manifest, const char *path)
{
  gboolean exists;
  guint index = find_index (manifest->inputs, path, &exists);

  return exists ? manifest->inputs->pdata[index] : NULL;
}

/**
 * inf_result_manifest_find_output:
 * @path: relative to the result's folder
 *
 * Returns: (transfer none) (nullable): the output with that path
 */
const InfResultManifestOutput *
inf_result_manifest_find_output (const InfResultManifest *manifest, const char *path)
{
  gboolean exists;
  guint index = find_index (manifest->outputs, path, &exists);

  return exists ? manifest->outputs->pdata[index] : NULL;
}

/**
 * inf_result_manifest_has_below:
 * @path: relative to the result's folder
 *
 * Returns: whether any output is inside the directory @path
 */
gboolean
inf_result_manifest_has_below (const InfResultManifest *manifest, const char *path)
{
  g_autofree char *first = g_strconcat (path, "/", NULL);
  gboolean exists;
  guint index = find_index (manifest->outputs, first, &exists);

  return index < manifest->outputs->len
         && g_str_has_prefix (((InfResultManifestOutput *)manifest->outputs->pdata[index])->path,
                              first);
}

/**
 * inf_result_manifest_add_output:
 * @path: relative to the result's folder
 *
 * Adds an output and keeps the list sorted. An output with the same path is replaced.
 *
 * Returns: (transfer none): the entry; a new entry describes a regular file until the caller
 *   changes its kind
 */
InfResultManifestOutput *
inf_result_manifest_add_output (InfResultManifest *manifest, const char *path,
                                const InfPeerId *host, const guint8 sha256[32], guint64 size_bytes)
{
  gboolean exists;
  guint index = find_index (manifest->outputs, path, &exists);
  InfResultManifestOutput *output;

  if (exists)
    output = manifest->outputs->pdata[index];
  else
    {
      output = g_new0 (InfResultManifestOutput, 1);
      output->path = g_strdup (path);
      g_ptr_array_insert (manifest->outputs, (int)index, output);
    }
  output->host = *host;
  memcpy (output->sha256, sha256, sizeof output->sha256);
  output->size_bytes = size_bytes;
  return output;
}

/**
 * inf_result_manifest_add_missing:
 * @path: relative to the job's folder
 * @reason: why the file was not retrieved, for display
 *
 * Records an output file that could not be copied back from @host.
 */
void
inf_result_manifest_add_missing (InfResultManifest *manifest, const char *path,
                                 const InfPeerId *host, const char *reason)
{
  manifest->n_missing++;
  if (manifest->missing->len >= INF_RESULT_MANIFEST_MAX_MISSING)
    return;
  InfResultManifestMissing *missing = g_new0 (InfResultManifestMissing, 1);
  missing->path = g_strdup (path);
  missing->host = *host;
  missing->reason = g_strdup (reason);
  g_ptr_array_add (manifest->missing, missing);
}
