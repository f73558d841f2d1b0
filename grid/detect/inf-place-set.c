#include "grid/detect/inf-place-set.h"

#include "common/inf-dir.h"
#include "common/inf-portable.h"
#include "grid/detect/inf-installation.h"
#include "grid/detect/inf-loader.h"
#include "grid/detect/inf-prefix.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/spec/inf-private-files.h"
#include "libinfinity/spec/inf-project-folder.h"
#include "libinfinity/spec/inf-tools.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

struct _InfPlaceSet
{
  const InfJobSpec *spec;
  const InfInputNames *names;
  InfPlaceFilter *filter;
  char *home;
  char *loose_dir;         /* a folder of which only the files directly in it count, or NULL */
  GHashTable *places;      /* a real path → its InfPlaceKind flags */
  GHashTable *public_dirs; /* caches is_public_dir() */
  GHashTable *registered;  /* from inf_loader_list_registered(); NULL until it is needed */
  uid_t root;              /* in a user namespace, the system's owner has another number */
};

/* @real: (nullable) */
static void
add (InfPlaceSet *self, const char *real, InfPlaceKind kind)
{
  if (!real)
    return;

  guint kinds = GPOINTER_TO_UINT (g_hash_table_lookup (self->places, real));
  g_hash_table_insert (self->places, g_strdup (real), GUINT_TO_POINTER (kinds | kind));
}

static void
add_all (InfPlaceSet *self, char **paths, InfPlaceKind kind)
{
  for (; paths && *paths; paths++)
    add (self, *paths, kind);
}

/* Adds the path of an option, unless it comes from a job file. The user has not named the target of
 * a link. @path: (nullable) */
static void
add_named (InfPlaceSet *self, const char *path, InfPlaceKind kind)
{
  if (!path || !g_path_is_absolute (path) || !inf_job_spec_is_own_path (self->spec, path)
      || !inf_input_names_is_direct (self->names, path))
    return;

  g_autofree char *real = inf_path_resolve (path);
  add (self, real, kind);
}

/* In the job's folders, a program is one of the job's files, and never a tool for detection. */
static void
add_program (InfPlaceSet *self)
{
  const InfJobSpec *spec = self->spec;

  if (!inf_job_spec_is_local_program (spec, spec->program)
      || g_file_test (spec->program, G_FILE_TEST_IS_DIR))
    return;

  gboolean is_job_file = inf_path_is_within (spec->program, inf_job_spec_get_working_dir (spec));
  add_named (self, spec->program,
             is_job_file && spec->working_dir ? INF_PLACE_KIND_DATA : INF_PLACE_KIND_SOFTWARE);
}

/* A job without a project still gets the files there that it names. Unrelated files collect in a
 * folder such as Downloads, and none of them belongs to a job file. */
static void
add_own_folder (InfPlaceSet *self)
{
  const InfJobSpec *spec = self->spec;
  g_autofree char *folder
      = spec->job_file ? g_path_get_dirname (spec->job_file) : g_strdup (spec->working_dir);
  g_autofree char *real = folder ? inf_path_resolve (folder) : NULL;

  if (!real || g_str_equal (real, "/"))
    return;
  if (!inf_project_folder_is_general (real) && !inf_path_is_within (self->home, real))
    add (self, real, INF_PLACE_KIND_DATA);
  else if (!spec->job_file)
    self->loose_dir = g_steal_pointer (&real);
}

/* The venv's own file names its base, so that counts only if it has the form of a Python. */
static void
add_base_interpreter (InfPlaceSet *self, const char *venv)
{
  g_autofree char *named = inf_venv_dup_base_interpreter (venv);
  g_autofree char *real = named ? realpath (named, NULL) : NULL;

  if (!real || inf_path_is_within (real, "/usr"))
    return;

  g_autofree char *prefix = g_canonicalize_filename ("../..", real);
  g_autofree char *landmark = g_build_filename (prefix, "lib", basename (named), "os.py", NULL);
  g_autofree char *top = inf_installation_find (real, self->home, NULL);
  if (top && g_file_test (landmark, G_FILE_TEST_IS_REGULAR))
    add (self, prefix, INF_PLACE_KIND_INSTALLATION);
}

/* A venv is useless without its base interpreter. @path: a --with */
static void
add_with (InfPlaceSet *self, const char *path)
{
  g_autofree char *real = g_path_is_absolute (path) ? inf_path_resolve (path) : NULL;

  add_named (self, path, INF_PLACE_KIND_SOFTWARE);
  if (real
      && (GPOINTER_TO_UINT (g_hash_table_lookup (self->places, real)) & INF_PLACE_KIND_SOFTWARE))
    add_base_interpreter (self, real);
}

static gboolean
is_environment (const char *real)
{
  return inf_dir_has_marker (real, "pyvenv.cfg") || inf_dir_has_marker (real, "conda-meta/");
}

/* @path: (nullable) */
static void
add_environment (InfPlaceSet *self, const char *path)
{
  g_autofree char *real = path && g_path_is_absolute (path) ? realpath (path, NULL) : NULL;

  if (!real || !is_environment (real))
    return;
  add (self, real, INF_PLACE_KIND_INSTALLATION);
  add_base_interpreter (self, real);
}

/* A built-in task is Infinity's own program, and may have been built with any MPI. */
static void
add_builtin (InfPlaceSet *self)
{
  g_autofree char *path = inf_portable_find_builtin (self->spec->program);
  g_autoptr (InfFileTree) tree = inf_file_tree_new ();
  g_autoptr (InfLoader) loader = inf_loader_new (tree, NULL, NULL, NULL);
  InfFile *program = path ? inf_file_tree_resolve (tree, NULL, path, NULL) : NULL;

  if (!program || !inf_loader_read (loader, program))
    return;
  add (self, program->path, INF_PLACE_KIND_SOFTWARE);

  g_autoptr (GPtrArray) libraries = inf_loader_list_libraries (loader, program, path, TRUE, NULL);
  for (guint i = 0; i < libraries->len; i++)
    {
      g_autofree char *real = inf_path_resolve (libraries->pdata[i]);

      if (inf_path_is_in_system (real))
        continue;
      g_autofree char *top = inf_installation_find (real, self->home, NULL);
      add (self, top ?: real, INF_PLACE_KIND_INSTALLATION);
    }
}

/* The arguments must outlive the result. The matches of --each are among the @names. */
InfPlaceSet *
inf_place_set_new (const InfJobSpec *spec, const InfJobFindings *findings,
                   const InfInputNames *names)
{
  InfPlaceSet *self = g_new0 (InfPlaceSet, 1);
  g_auto (GStrv) env = inf_job_spec_dup_shell_env (spec);
  struct stat info;

  self->spec = spec;
  self->names = names;
  self->filter = inf_place_filter_new (spec, findings);
  self->home = inf_path_resolve (spec->home_dir ?: g_get_home_dir ());
  self->places = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->public_dirs = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->root = stat ("/usr", &info) == 0 ? info.st_uid : 0;

  add_own_folder (self);
  add_program (self);
  for (guint i = 0; i < spec->inputs->len; i++)
    add_named (self, ((InfJobInput *)spec->inputs->pdata[i])->path, INF_PLACE_KIND_DATA);
  add_named (self, inf_job_spec_get_list_file (spec), INF_PLACE_KIND_DATA);
  add_named (self, spec->is_image_from_script ? NULL : spec->image, INF_PLACE_KIND_SOFTWARE);
  for (char **path = spec->with; path && *path; path++)
    add_with (self, *path);
  add_environment (self, g_environ_getenv (env, "VIRTUAL_ENV"));
  add_environment (self, g_environ_getenv (env, "CONDA_PREFIX"));
  if (spec->kind == INF_PROGRAM_BUILTIN)
    add_builtin (self);

  add_all (self, findings->approved_inputs, INF_PLACE_KIND_DATA);
  add_all (self, findings->chosen_software, INF_PLACE_KIND_SOFTWARE);
  add_all (self, findings->installations, INF_PLACE_KIND_INSTALLATION);
  /* A pattern has matched these, and hosts have seen them. */
  for (char **path = findings->seen_outputs; path && *path; path++)
    if (g_strv_contains ((const char *const *)findings->chosen_inputs, *path))
      add (self, *path, INF_PLACE_KIND_DATA);
  /* A startup file is in no other place. */
  for (char **path = findings->sent_private; path && *path; path++)
    if (inf_installation_find_startup_command (*path, self->home, env)
        && inf_place_filter_get_answer (self->filter, *path) == INF_VERDICT_SENT)
      add (self, *path, INF_PLACE_KIND_SOFTWARE);
  return self;
}

void
inf_place_set_free (InfPlaceSet *self)
{
  inf_place_filter_free (self->filter);
  g_free (self->home);
  g_free (self->loose_dir);
  g_hash_table_unref (self->places);
  g_hash_table_unref (self->public_dirs);
  g_clear_pointer (&self->registered, g_hash_table_unref);
  g_free (self);
}

/* Adds the venv or conda environment @top with its base interpreter, if it is in the job's folders.
 * It may be hidden or ignored there. Beside a job file, it must be visible, and brings no base. */
void
inf_place_set_add_project_environment (InfPlaceSet *self, const char *top)
{
  g_autofree char *part = g_strdup (top);

  if (GPOINTER_TO_UINT (g_hash_table_lookup (self->places, top)) & INF_PLACE_KIND_INSTALLATION)
    return;
  for (; *part; *strrchr (part, '/') = '\0')
    {
      const char *name = strrchr (part, '/') + 1;

      if (GPOINTER_TO_UINT (g_hash_table_lookup (self->places, part)) & INF_PLACE_KIND_DATA)
        {
          if (!self->spec->job_file)
            add_environment (self, top);
          else if (is_environment (top))
            add (self, top, INF_PLACE_KIND_INSTALLATION);
          return;
        }
      if (inf_file_name_is_never_sent (name) || (self->spec->job_file && *name == '.'))
        return;
    }
}

/* Lets detection read @real. That is no place, so nothing in it may be sent. */
void
inf_place_set_add_tool (InfPlaceSet *self, const char *real)
{
  if (!inf_path_is_within (self->home, real))
    add (self, real, INF_PLACE_KIND_TOOL);
}

/* Returns: (transfer none): the filter that the set applies */
InfPlaceFilter *
inf_place_set_get_filter (InfPlaceSet *self)
{
  return self->filter;
}

/* The verdict of the places that have been tried. */
typedef struct
{
  const char *real;
  mode_t mode;
  InfVerdict verdict;
  char *cause;
} Check;

static void
check_in (InfPlaceSet *self, Check *check, const char *top, InfPlaceKind kind)
{
  g_autofree char *cause = NULL;
  InfVerdict verdict
      = inf_place_filter_check (self->filter, top, kind, check->real, check->mode, &cause);

  /* uv and pixi need these, and detection sends them as software. */
  if (verdict == INF_VERDICT_HIDDEN && inf_tools_match (INF_TOOL_MANIFESTS, check->real))
    verdict = INF_VERDICT_SENT;
  if (verdict >= check->verdict)
    return;
  check->verdict = verdict;
  inf_set_string (&check->cause, g_steal_pointer (&cause));
}

/**
 * inf_place_set_check:
 * @kinds: those of the places that count
 * @mode: that of @real, from lstat()
 * @ret_cause: (out) (optional) (nullable): as for inf_place_filter_check()
 */
InfVerdict
inf_place_set_check (InfPlaceSet *self, InfPlaceKind kinds, const char *real, mode_t mode,
                     char **ret_cause)
{
  Check check = { real, mode, INF_VERDICT_OUTSIDE };
  g_autofree char *top = g_strdup (real);

  for (; *top && check.verdict != INF_VERDICT_SENT; *strrchr (top, '/') = '\0')
    {
      guint found = GPOINTER_TO_UINT (g_hash_table_lookup (self->places, top)) & kinds;

      for (InfPlaceKind kind = INF_PLACE_KIND_DATA; kind <= found; kind <<= 1)
        if (found & kind)
          check_in (self, &check, top, kind);
    }

  const char *below = self->loose_dir ? inf_path_get_below (real, self->loose_dir) : NULL;
  if (below && !strchr (below, '/') && !S_ISDIR (mode) && (kinds & INF_PLACE_KIND_DATA))
    check_in (self, &check, self->loose_dir, INF_PLACE_KIND_DATA);
  if (ret_cause)
    *ret_cause = g_steal_pointer (&check.cause);
  g_free (check.cause);
  return check.verdict;
}

/* Returns: whether @real exists, lies in a place of one of the @kinds, and passes the filter */
gboolean
inf_place_set_has (InfPlaceSet *self, InfPlaceKind kinds, const char *real)
{
  struct stat info;

  return lstat (real, &info) == 0
         && inf_place_set_check (self, kinds, real, info.st_mode, NULL) == INF_VERDICT_SENT;
}

/* Returns: whether @dir and its parents are root's, and everyone can read them */
static gboolean
is_public_dir (InfPlaceSet *self, const char *dir)
{
  gpointer known;
  struct stat info;

  if (g_str_equal (dir, "/"))
    return TRUE;
  if (g_hash_table_lookup_extended (self->public_dirs, dir, NULL, &known))
    return GPOINTER_TO_INT (known);

  g_autofree char *parent = g_path_get_dirname (dir);
  gboolean is_public = is_public_dir (self, parent) && lstat (dir, &info) == 0
                       && S_ISDIR (info.st_mode) && (info.st_mode & S_IROTH)
                       && (info.st_mode & S_IXOTH)
                       && (info.st_uid == 0 || info.st_uid == self->root);
  g_hash_table_insert (self->public_dirs, g_strdup (dir), GINT_TO_POINTER (is_public));
  return is_public;
}

/* Returns: whether everyone can read @real, and its folders are root's */
gboolean
inf_place_set_is_public (InfPlaceSet *self, const char *real, mode_t mode)
{
  g_autofree char *dir = S_ISDIR (mode) ? g_strdup (real) : g_path_get_dirname (real);

  return (S_ISDIR (mode) || (mode & S_IROTH)) && is_public_dir (self, dir);
}

/* Returns: whether @real is a public library in root's folders that every program can load, such as
 *   the runtime of a compiler in /opt. It is system software, but its neighbors are not */
gboolean
inf_place_set_is_registered (InfPlaceSet *self, const char *real, mode_t mode)
{
  if (S_ISDIR (mode) || !strstr (real, ".so"))
    return FALSE;
  if (!self->registered)
    self->registered = inf_loader_list_registered ();
  return g_hash_table_contains (self->registered, real)
         && inf_place_set_is_public (self, real, mode);
}

/**
 * inf_place_set_check_usr:
 * @ret_cause: (out) (optional): as for inf_place_filter_check()
 *
 * Root's world-readable files in /usr are system software. The others there are private.
 * Registered libraries count as files in /usr.
 */
InfVerdict
inf_place_set_check_usr (InfPlaceSet *self, const char *real, mode_t mode, char **ret_cause)
{
  if (!inf_path_is_in_system (real) && !inf_path_is_within (real, "/usr"))
    return inf_place_set_is_registered (self, real, mode) ? INF_VERDICT_SENT : INF_VERDICT_OUTSIDE;
  if (inf_place_set_is_public (self, real, mode))
    return INF_VERDICT_SENT;

  g_autofree char *cause = g_strdup (real);
  g_autofree char *parent = g_path_get_dirname (cause);
  while (!is_public_dir (self, parent))
    {
      inf_set_string (&cause, g_steal_pointer (&parent));
      parent = g_path_get_dirname (cause);
    }

  InfVerdict verdict = inf_place_filter_get_answer (self->filter, cause);
  if (verdict == INF_VERDICT_SENT)
    return inf_place_filter_check (self->filter, cause, INF_PLACE_KIND_SOFTWARE, real, mode,
                                   ret_cause);
  if (ret_cause)
    *ret_cause = g_steal_pointer (&cause);
  return verdict;
}
