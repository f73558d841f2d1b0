#include "grid/job/inf-output-filter.h"

#include "common/inf-job-folder.h"

#include <string.h>

/* Cache directories that programs create in their home directory. */
static const char *const home_caches[] = { ".cache", ".ccache", ".nv", NULL };

typedef gboolean (*NeedsNaming) (const char *component, gboolean may_be_in_home);

/* Returns whether a path component is hidden or looks like a command-line option: "rm *" would
 * treat a file named "-rf" as an option. Negative numbers such as "-1.5.dat" or "-1e-05" are
 * allowed, because simulations use such names and no program accepts them as options. */
static gboolean
is_risky (const char *component, gboolean may_be_in_home)
{
  if (component[0] != '-')
    return component[0] == '.';
  return !g_regex_match_simple ("^-(\\d*[._,]|\\d+(e[-+]?\\d[\\w.]*)?$)", component, G_REGEX_RAW,
                                0);
}

static gboolean
is_cache (const char *component, gboolean may_be_in_home)
{
  return g_str_equal (component, "__pycache__")
         || (may_be_in_home && g_strv_contains (home_caches, component));
}

/* Returns whether some component of @pattern matches @component and starts with the same
 * character. As in a shell, a leading wildcard does not match a hidden name. */
static gboolean
names_component (const char *pattern, const char *component)
{
  g_auto (GStrv) parts = g_strsplit (pattern, "/", -1);

  for (char **part = parts; *part; part++)
    if (**part == *component && g_pattern_match_simple (*part, component))
      return TRUE;
  return FALSE;
}

static gboolean
names_components (char **patterns, const char *path, NeedsNaming needs_naming)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (guint i = 0; components[i]; i++)
    {
      gboolean is_named = !needs_naming (components[i], i == 0 || inf_job_path_is_outside (path));

      for (char **pattern = patterns; *pattern && !is_named; pattern++)
        is_named
            = names_component (*pattern, components[i]) && inf_job_pattern_matches (*pattern, path);
      if (!is_named)
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_output_filter_names_risky:
 *
 * Checks that the user explicitly asked for each component of @path that is hidden or looks like an
 * option. A pattern that matches @path must spell out the component's first character. For example,
 * `.git` asks for `.git/config`, but `*` does not.
 *
 * Returns: whether every such component was asked for; %TRUE if there is none
 */
gboolean
inf_output_filter_names_risky (char **patterns, const char *path)
{
  return names_components (patterns, path, is_risky);
}

/**
 * inf_output_filter_names_exactly:
 *
 * Returns: whether one of @patterns is @path itself, not a wildcard or a parent folder
 */
gboolean
inf_output_filter_names_exactly (char **patterns, const char *path)
{
  /* A path that contains wildcards never counts. Otherwise a host could name its file "*" to
   * equal the pattern "*". */
  if (strpbrk (path, "*?"))
    return FALSE;
  for (; *patterns; patterns++)
    if (g_str_equal (g_str_has_prefix (*patterns, "./") ? *patterns + 2 : *patterns, path))
      return TRUE;
  return FALSE;
}

static gboolean
is_unwanted_cache (const InfJobSpec *spec, const char *path)
{
  return !names_components (spec->outputs, path, is_cache)
         && !names_components (spec->checkpoint_files, path, is_cache);
}

/**
 * inf_output_filter_has_match:
 *
 * Returns: whether an output pattern of @spec matches a file or link in @list. An empty directory
 *   does not count
 */
gboolean
inf_output_filter_has_match (const InfJobSpec *spec, const InfFileList *list)
{
  for (guint i = 0; i < list->files->len; i++)
    {
      const InfListedFile *file = list->files->pdata[i];

      for (char **pattern = spec->outputs; *pattern; pattern++)
        if (file->kind != INF_LISTED_DIRECTORY && inf_job_pattern_matches (*pattern, file->path)
            && !is_unwanted_cache (spec, file->path))
          return TRUE;
    }
  return FALSE;
}

static gboolean
is_wanted (const InfJobSpec *spec, const char *path, gboolean use_patterns)
{
  return (!use_patterns || inf_job_spec_wants_output (spec, path))
         && !is_unwanted_cache (spec, path);
}

/**
 * inf_output_filter_apply:
 * @use_patterns: %FALSE to include files that match no output pattern
 *
 * Selects the output files that the job asked for. Cache directories are left out unless a pattern
 * names them.
 *
 * Returns: (transfer full): the selected entries of @list, including those that the host could not
 *   provide
 */
InfFileList *
inf_output_filter_apply (const InfJobSpec *spec, const InfFileList *list, gboolean use_patterns)
{
  InfFileList *wanted = inf_file_list_new ();

  for (guint i = 0; i < list->files->len; i++)
    {
      const InfListedFile *file = list->files->pdata[i];
      if (!is_wanted (spec, file->path, use_patterns))
        continue;
      inf_file_list_add_copy (wanted, file);
      inf_file_list_copy_parent_times (wanted, list, file->path);
    }
  for (guint i = 0; i < list->missing->len; i++)
    {
      const InfMissingFile *file = list->missing->pdata[i];
      if (file->reason == INF_MISSING_TEMPORARY || is_wanted (spec, file->path, use_patterns))
        inf_file_list_add_missing (wanted, file->path, file->reason);
    }
  wanted->n_missing += list->n_missing - list->missing->len;
  for (guint i = 0; i < list->removed->len; i++)
    g_ptr_array_add (wanted->removed, g_strdup (list->removed->pdata[i]));
  return wanted;
}
