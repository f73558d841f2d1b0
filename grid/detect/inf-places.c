#include "grid/detect/inf-places.h"

#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <string.h>

static InfFile *
resolve (InfFileTree *tree, const char *path)
{
  return path ? inf_file_tree_resolve (tree, NULL, path, NULL) : NULL;
}

/* @tree: must have been new at the first call, because its files inherit `is_secret` when they
 *   are first read */
InfJobPlaces *
inf_job_places_new (InfFileTree *tree, const InfJobSpec *spec, const InfJobFindings *findings)
{
  InfJobPlaces *self = g_new (InfJobPlaces, 1);

  self->home_path = spec->home_dir ? spec->home_dir : g_get_home_dir ();
  self->home = resolve (tree, self->home_path);
  /* These may be links to folders with other names. */
  for (const char *const *path = inf_tools_get (INF_TOOL_CREDENTIALS); self->home && *path; path++)
    {
      InfFile *store = inf_file_tree_resolve (tree, self->home, *path, NULL);

      if (store)
        store->is_secret = TRUE;
    }
  const char *cache = g_environ_getenv (spec->tool_env, "XDG_CACHE_HOME");
  self->cache
      = inf_file_tree_resolve (tree, self->home, cache && *cache == '/' ? cache : ".cache", NULL);
  self->working_dir = resolve (tree, spec->working_dir);
  self->user_dirs = g_ptr_array_new ();
  if (self->home)
    g_ptr_array_add (self->user_dirs, self->home);
  if (self->working_dir)
    g_ptr_array_add (self->user_dirs, self->working_dir);
  self->inputs = g_hash_table_new (NULL, NULL);
  for (guint i = 0; i < spec->inputs->len; i++)
    g_hash_table_add (self->inputs, resolve (tree, ((InfJobInput *)spec->inputs->pdata[i])->path));
  for (char **path = findings->chosen_inputs; path && *path; path++)
    g_hash_table_add (self->inputs, resolve (tree, *path));
  return self;
}

void
inf_job_places_free (InfJobPlaces *self)
{
  g_ptr_array_unref (self->user_dirs);
  g_hash_table_unref (self->inputs);
  g_free (self);
}

/* Returns: whether @file is an input or lies inside one */
gboolean
inf_job_places_is_input (const InfJobPlaces *self, const InfFile *file)
{
  while (file && !g_hash_table_contains (self->inputs, file))
    file = file->parent;
  return file != NULL;
}

/* Returns: whether @dir is or contains the home or the working directory */
gboolean
inf_job_places_is_above_user_dir (const InfJobPlaces *self, const InfFile *dir)
{
  return inf_file_is_inside (self->home, dir) || inf_file_is_inside (self->working_dir, dir);
}

/* Returns: the parent of the "bin" directory that contains @program, or else its own directory */
static InfFile *
find_top (InfFile *program)
{
  for (InfFile *dir = program->parent; dir->parent; dir = dir->parent)
    if (g_str_equal (dir->name, "bin") || g_str_equal (dir->name, "sbin")
        || g_str_equal (dir->name, "libexec"))
      return dir->parent;
  return program->parent;
}

/* A program in /opt/NAME or /usr/local/NAME has that tree to itself, and usually reads its data
 * from there. Returns: (transfer none) (nullable): that tree */
InfFile *
inf_job_places_find_own_tree (const InfJobPlaces *self, InfFile *program)
{
  if (!S_ISREG (program->mode) || !(program->mode & 0111) || strstr (program->name, ".so"))
    return NULL;
  InfFile *top = find_top (program);
  gboolean is_own_tree = g_str_has_prefix (top->path, "/opt/")
                         || (g_str_has_prefix (top->path, "/usr/local/") && top != program->parent);
  gboolean is_users = inf_job_places_is_above_user_dir (self, top)
                      || inf_file_is_inside (top, self->home)
                      || inf_file_is_inside (top, self->working_dir);
  return is_own_tree && !is_users ? top : NULL;
}

/* Returns: whether the job's folder provides @dir, because it is an input or leads to one */
gboolean
inf_job_places_has_dir (const InfJobPlaces *self, const InfFile *dir)
{
  GHashTableIter iter;
  gpointer input;

  for (g_hash_table_iter_init (&iter, self->inputs); g_hash_table_iter_next (&iter, &input, NULL);)
    if (inf_file_is_inside (input, dir))
      return TRUE;
  return inf_job_places_is_input (self, dir) || inf_job_places_is_above_user_dir (self, dir);
}

/* A mount point is read-only. If the job writes in a directory, its entries are mounted instead. */
static gboolean
can_be_mount_point (const InfJobPlaces *self, const InfFile *file)
{
  return file->part && file->part->kind != INF_SOFTWARE_PART_PACKAGE
         && !inf_job_places_is_above_user_dir (self, file);
}

static gboolean
is_mount_point (const InfJobPlaces *self, const InfFile *file)
{
  gboolean is_in_system = inf_file_is_below_path (file, "/usr")
                          || inf_file_is_below_path (file, "/etc")
                          || (file->target && !file->parent->parent);

  /* The root already has the system's directories. */
  return can_be_mount_point (self, file) && !can_be_mount_point (self, file->parent)
         && (!is_in_system || inf_job_places_is_input (self, file)
             || (self->working_dir && self->working_dir->parent
                 && inf_file_is_inside (file, self->working_dir)));
}

/* The job has a scratch directory as its cache. Links lead from there to the outermost files and
 * folders that are sent from the user's cache. */
static void
link_if_cached (const InfJobPlaces *self, const InfFile *file, InfManifest *manifest)
{
  const InfFile *dir = file->parent;

  while (dir && dir != self->cache && !dir->part)
    dir = dir->parent;
  if (!dir || dir != self->cache || g_str_equal (dir->path, INF_JOB_CACHE_DIR))
    return;
  g_autofree char *path = g_strconcat (INF_JOB_CACHE_DIR, file->path + strlen (dir->path), NULL);
  inf_manifest_add (manifest,
                    &(InfTreeEntry){ .path = path, .target = file->path, .kind = INF_ENTRY_LINK });
  inf_manifest_add_mount_point (manifest, path);
}

/* Adds the included files to @manifest and to the counts of their parts. */
void
inf_job_places_fill_manifest (const InfJobPlaces *self, InfFileTree *tree, InfManifest *manifest)
{
  GPtrArray *files = inf_file_tree_get_included (tree);

  for (guint i = 0; i < files->len; i++)
    {
      const InfFile *file = files->pdata[i];
      InfTreeEntry entry = {
        .path = file->path,
        .target = file->target,
        .kind = file->target           ? INF_ENTRY_LINK
                : S_ISDIR (file->mode) ? INF_ENTRY_DIRECTORY
                                       : INF_ENTRY_FILE,
        .mode = file->mode,
        .mtime_unix_ns = file->version.mtime_unix_ns,
        .object = { file->id, S_ISREG (file->mode) ? file->version.size_bytes : 0 },
      };

      /* An input is writable, so it wins over a package that has the same file. */
      if (file->part->kind == INF_SOFTWARE_PART_PACKAGE && inf_job_places_is_input (self, file))
        continue;
      inf_manifest_add (manifest, &entry);
      link_if_cached (self, file, manifest);
      if (is_mount_point (self, file))
        inf_manifest_add_mount_point (manifest, file->path);
      file->part->n_files += !S_ISDIR (file->mode);
      file->part->size_bytes += entry.object.size_bytes;
    }
}

/* Returns: (nullable): a path by which the job can reach the directory @path */
static const char *
find_visible_path (const InfJobPlaces *self, InfFileTree *tree, const InfManifest *manifest,
                   const char *path)
{
  if (!g_path_is_absolute (path) || inf_manifest_resolve (manifest, path))
    return path;

  InfFile *dir = resolve (tree, path);
  if (!dir)
    return NULL;
  if (inf_job_places_has_dir (self, dir) || inf_file_is_inside (dir, self->working_dir))
    return path;
  return inf_tree_lookup (manifest->entries, dir->path) ? dir->path : NULL;
}

/**
 * inf_job_places_filter_env:
 * @manifest: the finished manifest
 * @env: the variables from the user's environment
 *
 * Removes the directories that the job cannot see from the search paths, so that hosts neither
 * learn their names nor supply their own files there.
 *
 * Returns: (transfer full): the variables for the job
 */
char **
inf_job_places_filter_env (const InfJobPlaces *self, InfFileTree *tree, const InfManifest *manifest,
                           char **env)
{
  static const char *const names[] = { "PATH", "LD_LIBRARY_PATH", "CONDA_PREFIX", "VIRTUAL_ENV" };

  env = g_strdupv (env);
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      const char *value = g_environ_getenv (env, names[i]);
      g_auto (GStrv) dirs = g_strsplit (value ? value : "", ":", -1);
      g_autoptr (GPtrArray) kept = g_ptr_array_new_null_terminated (1, NULL, TRUE);

      for (char **dir = dirs; *dir; dir++)
        {
          const char *path = find_visible_path (self, tree, manifest, **dir ? *dir : ".");

          if (path && !g_ptr_array_find_with_equal_func (kept, path, g_str_equal, NULL))
            g_ptr_array_add (kept, (gpointer)path);
        }
      g_autofree char *joined = kept->len > 0 ? g_strjoinv (":", (char **)kept->pdata) : NULL;
      env = joined ? g_environ_setenv (env, names[i], joined, TRUE)
                   : g_environ_unsetenv (env, names[i]);
    }
  return env;
}
