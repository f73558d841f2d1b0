#include "results/inf-manifest.h"

#include <string.h>

static void
host_free (gpointer data)
{
  InfManifestHost *host = data;

  g_free (host->name);
  g_clear_pointer (&host->statement, g_bytes_unref);
  g_free (host);
}

static void
input_free (gpointer data)
{
  InfManifestInput *input = data;

  g_free (input->path);
  g_free (input);
}

static void
output_free (gpointer data)
{
  InfManifestOutput *output = data;

  g_free (output->path);
  g_free (output->target);
  g_free (output);
}

static void
missing_free (gpointer data)
{
  InfManifestMissing *missing = data;

  g_free (missing->path);
  g_free (missing->reason);
  g_free (missing);
}

/**
 * inf_manifest_new:
 *
 * Returns: (transfer full): an empty manifest, to be filled in
 */
InfManifest *
inf_manifest_new (void)
{
  InfManifest *manifest = g_new0 (InfManifest, 1);

  manifest->output_patterns = g_new0 (char *, 1);
  manifest->args = g_new0 (char *, 1);
  manifest->hosts = g_ptr_array_new_with_free_func (host_free);
  manifest->inputs = g_ptr_array_new_with_free_func (input_free);
  manifest->outputs = g_ptr_array_new_with_free_func (output_free);
  manifest->missing = g_ptr_array_new_with_free_func (missing_free);
  return manifest;
}

void
inf_manifest_free (InfManifest *manifest)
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
 * inf_manifest_add_host:
 * @peer_id: who it is
 *
 * Returns: (transfer none): the host, to be filled in further
 */
InfManifestHost *
inf_manifest_add_host (InfManifest *manifest, const InfPeerId *peer_id, const char *name)
{
  InfManifestHost *host = g_new0 (InfManifestHost, 1);

  host->peer_id = *peer_id;
  host->name = g_strdup (name);
  g_ptr_array_add (manifest->hosts, host);
  return host;
}

G_STATIC_ASSERT (G_STRUCT_OFFSET (InfManifestInput, path) == 0);
G_STATIC_ASSERT (G_STRUCT_OFFSET (InfManifestOutput, path) == 0);

/* @files: inputs or outputs */
static guint
find_place (const GPtrArray *files, const char *path, gboolean *ret_is_there)
{
  guint low = 0, high = files->len;

  while (low < high)
    {
      guint middle = low + (high - low) / 2;
      int order = strcmp (*(char **)files->pdata[middle], path);
      if (order == 0)
        {
          *ret_is_there = TRUE;
          return middle;
        }
      if (order < 0)
        low = middle + 1;
      else
        high = middle;
    }
  *ret_is_there = FALSE;
  return low;
}

/**
 * inf_manifest_add_input:
 * @path: relative to the job's folder
 *
 * Keeps the inputs sorted. An input with the same path is replaced.
 */
void
inf_manifest_add_input (InfManifest *manifest, const char *path, const guint8 sha256[32],
                        guint64 size_bytes)
{
  gboolean is_there;
  guint place = find_place (manifest->inputs, path, &is_there);
  InfManifestInput *input = g_new0 (InfManifestInput, 1);

  input->path = g_strdup (path);
  memcpy (input->sha256, sha256, sizeof input->sha256);
  input->size_bytes = size_bytes;
  if (is_there)
    g_ptr_array_remove_index (manifest->inputs, place);
  g_ptr_array_insert (manifest->inputs, (int)place, input);
}

/**
 * inf_manifest_find_input:
 * @path: relative to the job's folder
 *
 * Returns: (transfer none) (nullable): the file that was submitted with that path
 */
const InfManifestInput *
inf_manifest_find_input (const InfManifest *manifest, const char *path)
{
  gboolean is_there;
  guint place = find_place (manifest->inputs, path, &is_there);

  return is_there ? manifest->inputs->pdata[place] : NULL;
}

/**
 * inf_manifest_find_output:
 * @path: relative to the result's folder
 *
 * Returns: (transfer none) (nullable): the output of that path
 */
const InfManifestOutput *
inf_manifest_find_output (const InfManifest *manifest, const char *path)
{
  gboolean is_there;
  guint place = find_place (manifest->outputs, path, &is_there);

  return is_there ? manifest->outputs->pdata[place] : NULL;
}

/**
 * inf_manifest_has_below:
 * @path: relative to the result's folder
 *
 * Returns: whether an output lies in the directory @path, or below
 */
gboolean
inf_manifest_has_below (const InfManifest *manifest, const char *path)
{
  g_autofree char *first = g_strconcat (path, "/", NULL);
  gboolean is_there;
  guint place = find_place (manifest->outputs, first, &is_there);

  return place < manifest->outputs->len
         && g_str_has_prefix (((InfManifestOutput *)manifest->outputs->pdata[place])->path, first);
}

/**
 * inf_manifest_add_output:
 * @path: relative to the result's folder
 * @host: who made it
 * @sha256: what it must hash to
 *
 * Keeps the outputs sorted. An output of the same path is replaced.
 *
 * Returns: (transfer none): the output, a file unless it is made something else
 */
InfManifestOutput *
inf_manifest_add_output (InfManifest *manifest, const char *path, const InfPeerId *host,
                         const guint8 sha256[32], guint64 size_bytes)
{
  gboolean is_there;
  guint place = find_place (manifest->outputs, path, &is_there);
  InfManifestOutput *output;

  if (is_there)
    output = manifest->outputs->pdata[place];
  else
    {
      output = g_new0 (InfManifestOutput, 1);
      output->path = g_strdup (path);
      g_ptr_array_insert (manifest->outputs, (int)place, output);
    }
  output->host = *host;
  memcpy (output->sha256, sha256, sizeof output->sha256);
  output->size_bytes = size_bytes;
  return output;
}

/**
 * inf_manifest_add_missing:
 * @path: relative to the job's folder
 * @host: who had it
 * @reason: why it did not come, for people
 */
void
inf_manifest_add_missing (InfManifest *manifest, const char *path, const InfPeerId *host,
                          const char *reason)
{
  manifest->n_missing++;
  if (manifest->missing->len >= INF_MANIFEST_MAX_MISSING)
    return;
  InfManifestMissing *missing = g_new0 (InfManifestMissing, 1);
  missing->path = g_strdup (path);
  missing->host = *host;
  missing->reason = g_strdup (reason);
  g_ptr_array_add (manifest->missing, missing);
}
