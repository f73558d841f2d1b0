#include "results/inf-output-filter.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

/* Matches a name that starts with a negative number, such as "-1.5.dat", "-3_a" or "-1e-05". */
#define NEGATIVE_NUMBER "^-(\\d*[._,]|\\d+(e[-+]?\\d[\\w.]*)?$)"

/* Returns whether a path component is hidden or looks like a command-line option: "rm *" would
 * treat a file named "-rf" as an option. Negative numbers such as "-1.5.dat" or "-1e-05" are
 * allowed, because simulations use such names and no program accepts them as options. */
static gboolean
is_risky (const char *component)
{
  if (component[0] == '-')
    return !g_regex_match_simple (NEGATIVE_NUMBER, component, G_REGEX_RAW, 0);
  return component[0] == '.';
}

static gboolean
is_cache (const char *component, gboolean may_be_in_home)
{
  if (inf_tools_match (INF_TOOL_CACHES, component))
    return TRUE;
  return may_be_in_home && inf_tools_match (INF_TOOL_HOME_CACHES, component);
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

/* @component: one of the components of @path */
static gboolean
any_names_component (char **patterns, const char *path, const char *component)
{
  for (; *patterns; patterns++)
    if (names_component (*patterns, component) && inf_job_pattern_matches (*patterns, path))
      return TRUE;
  return FALSE;
}

/* Returns whether @patterns ask for each cache folder in @path. That is so if it has none. */
static gboolean
names_caches (char **patterns, const char *path)
{
  g_auto (GStrv) components = g_strsplit (path, "/", -1);

  for (guint i = 0; components[i]; i++)
    {
      gboolean may_be_in_home = i == 0 || inf_job_path_is_outside (path);

      if (!is_cache (components[i], may_be_in_home))
        continue;
      if (!any_names_component (patterns, path, components[i]))
        return FALSE;
    }
  return TRUE;
}

/**
 * inf_output_filter_allows:
 * @component: one of the components of @path
 *
 * The user must ask explicitly for a component that is hidden or looks like an option. A pattern
 * that matches @path must spell out the component's first character. For example, `.state` asks for
 * `.state/step`, but `*` does not.
 *
 * Returns: whether @component is harmless or was asked for
 */
gboolean
inf_output_filter_allows (char **patterns, const char *path, const char *component)
{
  return !is_risky (component) || any_names_component (patterns, path, component);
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
  for (char **pattern = patterns; *pattern; pattern++)
    {
      const char *name = g_str_has_prefix (*pattern, "./") ? *pattern + strlen ("./") : *pattern;

      if (g_str_equal (name, path))
        return TRUE;
    }
  return FALSE;
}

static gboolean
is_unwanted_cache (const InfJobSpec *spec, const char *path)
{
  return !names_caches (spec->outputs, path) && !names_caches (spec->checkpoint_files, path);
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
      const InfTreeEntry *file = list->files->pdata[i];

      if (file->kind == INF_ENTRY_DIRECTORY)
        continue;
      for (char **pattern = spec->outputs; *pattern; pattern++)
        if (inf_job_pattern_matches (*pattern, file->path) && !is_unwanted_cache (spec, file->path))
          return TRUE;
    }
  return FALSE;
}

static gboolean
is_wanted (const InfJobSpec *spec, const InfJobFindings *findings, const char *path,
           gboolean use_patterns)
{
  if (inf_path_is_within (path, ".git") && inf_project_folder_gets_git_stub (spec, findings))
    return FALSE;
  if (use_patterns && !inf_job_spec_wants_output (spec, path))
    return FALSE;
  return !is_unwanted_cache (spec, path);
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
inf_output_filter_apply (const InfJobSpec *spec, const InfJobFindings *findings,
                         const InfFileList *list, gboolean use_patterns)
{
  InfFileList *wanted = inf_file_list_new ();

  for (guint i = 0; i < list->files->len; i++)
    {
      const InfTreeEntry *file = list->files->pdata[i];
      if (!is_wanted (spec, findings, file->path, use_patterns))
        continue;
      inf_tree_add (wanted->files, file);
      inf_file_list_copy_parent_times (wanted, list, file->path);
    }
  for (guint i = 0; i < list->missing->len; i++)
    {
      const InfMissingFile *file = list->missing->pdata[i];
      if (file->reason == INF_MISSING_TEMPORARY
          || is_wanted (spec, findings, file->path, use_patterns))
        inf_file_list_add_missing (wanted, file->path, file->reason);
    }
  /* The host has only counted the missing files beyond the limit, so those cannot be filtered. */
  wanted->n_missing += list->n_missing - list->missing->len;
  for (guint i = 0; i < list->removed->len; i++)
    g_ptr_array_add (wanted->removed, g_strdup (list->removed->pdata[i]));
  return wanted;
}
