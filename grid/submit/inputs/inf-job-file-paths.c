#include "grid/submit/inputs/inf-job-file-paths.h"

#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-project-folder.h"

#include <stdlib.h>
#include <string.h>

/* Follows the symbolic links in the part of the absolute @path that exists. */
static char *
resolve_existing (const char *path)
{
  g_autofree char *existing = g_strdup (path);
  g_autofree char *real = realpath (existing, NULL);

  while (!real && *existing)
    {
      *strrchr (existing, '/') = '\0';
      real = realpath (existing, NULL);
    }
  return g_build_filename (real ?: "/", path + strlen (existing), NULL);
}

/* A missing path is reported when it is read. @path: (nullable) */
static void
add_existing (GPtrArray *paths, const InfJobSpec *spec, const char *path)
{
  if (!path || !g_path_is_absolute (path) || inf_job_spec_is_own_path (spec, path))
    return;

  char *real = realpath (path, NULL);
  if (real)
    g_ptr_array_add (paths, real);
}

/* @task_values: (nullable): from inf_array_list_values()
 * Returns: (transfer full) (element-type filename): the real paths of the data that it names */
GPtrArray *
inf_job_file_list_inputs (const InfJobSpec *spec, const GPtrArray *task_values)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i < spec->inputs->len; i++)
    add_existing (paths, spec, ((InfJobInput *)spec->inputs->pdata[i])->path);
  add_existing (paths, spec, inf_job_spec_get_list_file (spec));
  add_existing (paths, spec, spec->image);
  if (!spec->each || !task_values || inf_job_spec_is_own_path (spec, spec->each))
    return paths;
  for (guint i = 0; i < task_values->len; i++)
    {
      g_autofree char *match
          = g_canonicalize_filename (task_values->pdata[i], inf_job_spec_get_working_dir (spec));
      g_auto (GStrv) indexes = inf_array_list_indexes (match);

      add_existing (paths, spec, match);
      for (char **index = indexes; *index; index++)
        add_existing (paths, spec, *index);
    }
  return paths;
}

/* Returns: (transfer full) (element-type filename): those of its programs and its `With` */
GPtrArray *
inf_job_file_list_software (const InfJobSpec *spec)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);

  for (guint i = 0; i <= spec->commands->len; i++)
    if (inf_job_spec_is_local_program (spec, inf_job_spec_get_program (spec, i)))
      add_existing (paths, spec, inf_job_spec_get_program (spec, i));
  for (char **path = spec->with; *path; path++)
    add_existing (paths, spec, *path);
  return paths;
}

/* Returns: (transfer full) (nullable): the job file's folder, unless unrelated files collect there
 */
char *
inf_job_file_dup_own_folder (const InfJobSpec *spec)
{
  g_autofree char *named = spec->job_file ? g_path_get_dirname (spec->job_file) : NULL;
  g_autofree char *folder = named ? inf_path_resolve (named) : NULL;

  if (!folder || inf_project_folder_is_general (folder) || !inf_project_folder_is_usable (folder))
    return NULL;
  return g_steal_pointer (&folder);
}

/* Returns: whether @real is in the job file's own folder, and hidden there */
gboolean
inf_job_file_is_hidden_path (const InfJobSpec *spec, const char *real)
{
  g_autofree char *own = inf_job_file_dup_own_folder (spec);

  return own && inf_path_is_within (real, own) && strstr (real + strlen (own), "/.");
}

/* Returns: (transfer full) (element-type filename): the folders that it starts in or writes to,
 *   apart from the visible ones in its own folder. They need not exist */
GPtrArray *
inf_job_file_list_destinations (const InfJobSpec *spec)
{
  GPtrArray *paths = g_ptr_array_new_with_free_func (g_free);
  g_autofree char *own = inf_job_file_dup_own_folder (spec);
  g_autofree char *folder = spec->job_file ? g_path_get_dirname (spec->job_file) : NULL;
  const char *const named[] = { spec->to, spec->working_dir, spec->project_dir };

  for (guint i = 0; i < G_N_ELEMENTS (named); i++)
    {
      if (!named[i] || inf_job_spec_is_own_path (spec, named[i]))
        continue;
      g_autofree char *real = resolve_existing (named[i]);
      gboolean is_visible
          = own && inf_path_is_within (real, own) && !inf_job_file_is_hidden_path (spec, real);
      gboolean is_default = named[i] == spec->working_dir && g_strcmp0 (real, folder) == 0;

      if (!is_visible && !is_default
          && !g_ptr_array_find_with_equal_func (paths, real, g_str_equal, NULL))
        g_ptr_array_add (paths, g_steal_pointer (&real));
    }
  return paths;
}
