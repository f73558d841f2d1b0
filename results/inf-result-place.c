#include "results/inf-result-place.h"

#include "grid/job/inf-job-name.h"
#include "results/inf-results.h"

#include <string.h>

/* The rules of docs/results.md for names: files of several hosts go to one folder, and none hides
 * another or one of Infinity's own. */

/* Infinity's own names, and those of the folders for other hosts' files, at top level. */
static gboolean
is_reserved (const char *path)
{
  return g_str_equal (path, INF_RESULTS_MANIFEST) || g_str_equal (path, INF_RESULTS_MANIFEST_HASH)
         || g_str_equal (path, INF_RESULTS_LOG) || g_str_has_prefix (path, INF_RESULT_PLACE_PREFIX)
         || g_str_has_prefix (path, INF_RESULTS_MANIFEST "/")
         || g_str_has_prefix (path, INF_RESULTS_MANIFEST_HASH "/")
         || g_str_has_prefix (path, INF_RESULTS_LOG "/") || g_str_equal (path, INF_RESULTS_BACKUP)
         || g_str_has_prefix (path, INF_RESULTS_BACKUP "/");
}

/* Neither has it an output of that path, nor one below it, nor a file where a directory of it would
 * be. */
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
 * inf_result_place_choose:
 * @manifest: what the result has so far
 * @host: whose file it is
 * @path: relative to /job
 *
 * At the top as long as nobody was first, else below a folder of the host's own, whose name gets a
 * piece of the peer id when two hosts have one name.
 *
 * Returns: (transfer full): where in the result's folder the file is to go; not checked to be safe
 */
char *
inf_result_place_choose (const InfManifest *manifest, const InfManifestHost *host, const char *path)
{
  g_autofree char *short_id = inf_peer_id_to_short (&host->peer_id);
  const char *name = inf_job_name_is_safe (host->name) ? host->name : "host";

  if (!is_reserved (path) && is_free (manifest, path))
    return g_strdup (path);
  g_autofree char *below = g_strdup_printf (INF_RESULT_PLACE_PREFIX "%s/%s", name, path);
  if (is_free (manifest, below))
    return g_steal_pointer (&below);
  return g_strdup_printf (INF_RESULT_PLACE_PREFIX "%s-%s/%s", name, short_id, path);
}

/**
 * inf_result_place_get_job_path:
 * @place: a path that inf_result_place_choose() returned
 *
 * Returns: (transfer none): the end of @place that was the file's path in /job
 */
const char *
inf_result_place_get_job_path (const char *place)
{
  const char *slash
      = g_str_has_prefix (place, INF_RESULT_PLACE_PREFIX) ? strchr (place, '/') : NULL;

  return slash ? slash + 1 : place;
}
