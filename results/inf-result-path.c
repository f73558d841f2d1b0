#include "results/inf-result-path.h"

#include "grid/job/inf-job-name.h"
#include "results/inf-results.h"

#include <string.h>

/* Merges the files of several hosts into one folder, so that no file replaces another or one of
 * Infinity's own. See docs/internals/file-transfer.md. */

/* Returns whether @path uses a top-level name that is reserved for Infinity's files or the
 * per-host folders. */
static gboolean
is_reserved (const char *path)
{
  return g_str_equal (path, INF_RESULTS_MANIFEST) || g_str_equal (path, INF_RESULTS_MANIFEST_HASH)
         || g_str_equal (path, INF_RESULTS_LOG) || g_str_has_prefix (path, INF_RESULT_PATH_PREFIX)
         || g_str_has_prefix (path, INF_RESULTS_MANIFEST "/")
         || g_str_has_prefix (path, INF_RESULTS_MANIFEST_HASH "/")
         || g_str_has_prefix (path, INF_RESULTS_LOG "/") || g_str_equal (path, INF_RESULTS_BACKUP)
         || g_str_has_prefix (path, INF_RESULTS_BACKUP "/");
}

/* Returns whether there is no output at or under @path, and none of its parents is a file or
 * link. */
static gboolean
is_free (const InfManifest *manifest, const char *path)
{
  g_autofree char *above = g_strdup (path);

  if (inf_manifest_find_output (manifest, path) || inf_manifest_has_below (manifest, path))
    return FALSE;
  for (char *slash = strrchr (above, '/'); slash; slash = strrchr (above, '/'))
    {
      *slash = '\0';
      const InfManifestOutput *output = inf_manifest_find_output (manifest, above);
      if (output && output->kind != INF_LISTED_DIRECTORY)
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_result_path_choose:
 * @manifest: the outputs added so far
 * @host: the host that produced the file
 * @path: relative to /job
 *
 * Chooses @path itself if it is free, and otherwise a path in the host's own folder. That folder's
 * name includes the short peer id if two hosts have the same name.
 *
 * Returns: (transfer full): the path in the result's folder, which the caller must validate
 */
char *
inf_result_path_choose (const InfManifest *manifest, const InfManifestHost *host, const char *path)
{
  g_autofree char *short_id = inf_peer_id_to_short (&host->peer_id);
  const char *name = inf_job_name_is_safe (host->name) ? host->name : "host";

  if (!is_reserved (path) && is_free (manifest, path))
    return g_strdup (path);
  g_autofree char *below = g_strdup_printf (INF_RESULT_PATH_PREFIX "%s/%s", name, path);
  if (is_free (manifest, below))
    return g_steal_pointer (&below);
  return g_strdup_printf (INF_RESULT_PATH_PREFIX "%s-%s/%s", name, short_id, path);
}

/**
 * inf_result_path_get_job_path:
 * @path: a result of inf_result_path_choose()
 *
 * Returns: (transfer none): the suffix of @path that was the file's path in /job
 */
const char *
inf_result_path_get_job_path (const char *path)
{
  const char *slash = g_str_has_prefix (path, INF_RESULT_PATH_PREFIX) ? strchr (path, '/') : NULL;

  return slash ? slash + 1 : path;
}
