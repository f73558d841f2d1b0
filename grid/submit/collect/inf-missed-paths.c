#include "grid/submit/collect/inf-missed-paths.h"

#include "grid/runtime/preload/inf-lookup-table.h"
#include "grid/software/inf-missing.h"
#include "grid/submit/inputs/inf-offer-rules.h"
#include "grid/submit/job/inf-run.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

/* Picks the few paths that matter from those that a host says a job did not find. The host can name
 * any path. So this opens none of them, and its result leads only to advice and to unmodified
 * packages. */

static const char *const command_dirs[] = { "/usr/bin", "/bin", "/usr/sbin", "/sbin", NULL };

typedef struct
{
  const InfJobSpec *spec;
  const InfJobFindings *findings;
  InfSoftwareFinder *finder;
  gint64 launched_unix_us;
  GPtrArray *search_dirs; /* the entries of PATH and the other variables that select software */
  GPtrArray *paths;
  GPtrArray *tolerated;
  GPtrArray *software;
} Search;

void
inf_missed_paths_free (InfMissedPaths *missed)
{
  g_strfreev (missed->paths);
  g_strfreev (missed->tolerated);
  g_strfreev (missed->software);
  g_free (missed);
}

/* The last items are kept, because they are the most likely cause of a failure. */
static void
add_software (Search *search, InfMissingKind kind, const char *name)
{
  g_autofree char *item = inf_missing_to_text (kind, name);

  if (!item || g_ptr_array_find_with_equal_func (search->software, item, g_str_equal, NULL))
    return;
  if (search->software->len == INF_MISSING_MAX_MESSAGES)
    g_ptr_array_remove_index (search->software, 0);
  g_ptr_array_add (search->software, g_steal_pointer (&item));
}

/* Returns: whether a package owns the file @path, which is then listed as software */
static gboolean
add_if_packaged (Search *search, const char *path)
{
  g_autofree char *owner = inf_software_finder_dup_owner (search->finder, path);
  g_autofree char *folder = g_path_get_dirname (path);

  if (!owner)
    return FALSE;
  if (g_strv_contains (command_dirs, folder))
    add_software (search, INF_MISSING_COMMAND, strrchr (path, '/') + 1);
  else
    add_software (search, INF_MISSING_FILE, path);
  return TRUE;
}

static void
add_search_dirs (GPtrArray *dirs, char **env)
{
  for (char **variable = env; *variable; variable++)
    {
      const char *equals = strchr (*variable, '=');

      if (!equals || !inf_activation_is_known_variable (*variable))
        continue;
      g_auto (GStrv) entries = g_strsplit (equals + 1, ":", -1);
      for (char **entry = entries; *entry; entry++)
        if (g_path_is_absolute (*entry))
          g_ptr_array_add (dirs, g_canonicalize_filename (*entry, NULL));
    }
}

/* Programs probe each entry of their search paths, and Python also its parents. Detection has sent
 * what the job needs from them. */
static gboolean
leads_to_search_dir (const Search *search, const char *path)
{
  for (guint i = 0; i < search->search_dirs->len; i++)
    if (inf_path_is_within (search->search_dirs->pdata[i], path))
      return TRUE;
  return FALSE;
}

/* Programs look for their settings at every start, and do without them. */
static gboolean
is_setting (const Search *search, const char *path)
{
  const char *below_home = inf_path_get_below (path, search->spec->home_dir ?: g_get_home_dir ());
  g_autofree char *as_folder = g_strconcat (path, "/", NULL);

  if (inf_job_spec_sends_path (search->spec, search->findings, path))
    return FALSE;
  if (below_home && *below_home == '.' && !strchr (below_home, '/'))
    return TRUE;
  return inf_tools_match (INF_TOOL_SETTINGS_FOLDERS, as_folder);
}

/* A visible path in the job's folders was sent, unless it is private or ignored. The job has missed
 * it because it deleted it, or because the path is newer than its inputs. */
static gboolean
is_visible_input (const Search *search, const char *path)
{
  const char *project = inf_job_spec_get_project_dir (search->spec);
  const char *below = inf_path_get_below (path, project) ?: path;
  gboolean is_hidden = *below == '.' || strstr (below, "/.");

  return !is_hidden && inf_job_spec_sends_path (search->spec, search->findings, path);
}

/* An array's outputs arrive while it runs. */
static gboolean
is_newer_than_job (const Search *search, const struct statx *info)
{
  const struct statx_timestamp *time
      = info->stx_mask & STATX_BTIME ? &info->stx_btime : &info->stx_ctime;

  return time->tv_sec * G_USEC_PER_SEC + time->tv_nsec / 1000 > search->launched_unix_us;
}

/* @real: @path without symbolic links */
static gboolean
may_be_named (const Search *search, const char *path, const char *real, const struct statx *info)
{
  const InfMention mention = { .path = (char *)path, .naming = INF_NAMED_IN_SCRIPT };

  if (is_visible_input (search, path) || is_newer_than_job (search, info))
    return FALSE;
  if (is_setting (search, path) || is_setting (search, real) || leads_to_search_dir (search, path))
    return FALSE;
  if (!inf_reported_path_may_be_offered (real, search->spec, search->findings))
    return FALSE;
  if (inf_project_folder_ignores (inf_job_spec_get_working_dir (search->spec), path))
    return FALSE;
  return inf_mention_may_be_offered (&mention, real, search->spec, search->findings);
}

static gboolean
has_path (GPtrArray *paths, const char *path)
{
  return g_ptr_array_find_with_equal_func (paths, path, g_str_equal, NULL);
}

/* @lookup: untrusted, but starts with a slash or %INF_LOOKUP_UNTOLERATED */
static void
examine (Search *search, const char *lookup)
{
  const unsigned mask = STATX_TYPE | STATX_MODE | STATX_SIZE | STATX_CTIME | STATX_BTIME;
  g_autofree char *absolute = g_strconcat ("/", lookup + 1, NULL);
  g_autofree char *path = g_canonicalize_filename (absolute, NULL);
  struct statx info;

  if (inf_path_is_system_state (path) || !g_utf8_validate (path, -1, NULL))
    return;
  if (inf_tools_match (INF_TOOL_PROBED_COMMANDS, strrchr (path, '/') + 1))
    return;
  /* Nearly all lookups end here. */
  if (statx (AT_FDCWD, path, AT_NO_AUTOMOUNT, mask, &info) != 0)
    return;
  if (S_ISREG (info.stx_mode) && inf_path_is_in_system (path) && add_if_packaged (search, path))
    return;
  if (search->paths->len < INF_MISSES_MAX_PATHS && !has_path (search->paths, path))
    {
      g_autofree char *real = inf_path_resolve (path);

      if (may_be_named (search, path, real, &info))
        g_ptr_array_add (search->paths, g_strdup (path));
    }
  if (*lookup == '/' && has_path (search->paths, path) && !has_path (search->tolerated, path))
    g_ptr_array_add (search->tolerated, g_strdup (path));
}

/**
 * inf_missed_paths_find:
 * @lookups: untrusted; the text of an #InfLookupTable
 * @launched_unix_us: when the job started on that host
 * @cancellable: (nullable): ends the search early
 *
 * Blocks, and is thread-safe.
 *
 * Returns: (transfer full): at most %INF_MISSES_MAX_PATHS paths, and
 * %INF_MISSING_MAX_MESSAGES items of software. Hidden inputs and outputs of the job may still be
 * among the paths
 */
InfMissedPaths *
inf_missed_paths_find (GBytes *lookups, const InfJobSpec *spec, const InfJobFindings *findings,
                       InfSoftwareFinder *finder, gint64 launched_unix_us,
                       GCancellable *cancellable)
{
  g_autoptr (GPtrArray) search_dirs = g_ptr_array_new_with_free_func (g_free);
  Search search = {
    .search_dirs = search_dirs,
    .spec = spec,
    .findings = findings,
    .finder = finder,
    .launched_unix_us = launched_unix_us,
    .paths = g_ptr_array_new_null_terminated (1, g_free, TRUE),
    .tolerated = g_ptr_array_new_null_terminated (1, g_free, TRUE),
    .software = g_ptr_array_new_null_terminated (1, g_free, TRUE),
  };
  gsize size_bytes;
  const char *text = g_bytes_get_data (lookups, &size_bytes);
  guint n_examined = 0;

  add_search_dirs (search_dirs, spec->env);
  add_search_dirs (search_dirs, spec->software_env);
  /* A table has no more paths than slots. */
  for (gsize start = 0; start < size_bytes && n_examined < INF_LOOKUP_N_SLOTS;)
    {
      gsize length = strnlen (text + start, size_bytes - start);
      gboolean is_complete = start + length < size_bytes && length < INF_LOOKUP_MAX_PATH_BYTES;

      if (g_cancellable_is_cancelled (cancellable))
        break;
      if (is_complete && (text[start] == '/' || text[start] == INF_LOOKUP_UNTOLERATED))
        {
          examine (&search, text + start);
          n_examined++;
        }
      start += length + 1;
    }

  InfMissedPaths *missed = g_new0 (InfMissedPaths, 1);
  missed->paths = (char **)g_ptr_array_free (search.paths, FALSE);
  missed->tolerated = (char **)g_ptr_array_free (search.tolerated, FALSE);
  missed->software = (char **)g_ptr_array_free (search.software, FALSE);
  return missed;
}
