#include "common/inf-activation.h"

#include "common/inf-environment.h"
#include "common/inf-error.h"

#include <string.h>
#include <unistd.h>

/* The environment variables that activate the user's software. They are the only ones that a job
 * gets without being named. */

/* LD_PRELOAD is left out on purpose: desktops and debuggers set it for every process. */
static const char *const known_names[] = {
  "PATH",
  "LD_LIBRARY_PATH",
  "PYTHONPATH",
  "PYTHONHOME",
  "PYTHONUSERBASE",
  "PYTHONNOUSERSITE",
  "VIRTUAL_ENV",
  "CONDA_PREFIX",
  "CONDA_DEFAULT_ENV",
  "R_HOME",
  "R_LIBS",
  "R_LIBS_USER",
  "R_LIBS_SITE",
  "PERL5LIB",
  "PERLLIB",
  "RUBYLIB",
  "GEM_PATH",
  "TCLLIBPATH",
  "OCTAVE_PATH",
  "GUILE_LOAD_PATH",
  "JULIA_PROJECT",
  "JULIA_LOAD_PATH",
  "JULIA_DEPOT_PATH",
  "JAVA_HOME",
  "CLASSPATH",
  "OPAL_PREFIX",
  "MKL_INTERFACE_LAYER",
  "MKL_THREADING_LAYER",
  "GSETTINGS_SCHEMA_DIR",
  "HDF5_PLUGIN_PATH",
  "PROJ_DATA",
  "PROJ_LIB",
  "GDAL_DATA",
  "GDAL_DRIVER_PATH",
  "UDUNITS2_XML_PATH",
  "PETSC_DIR",
  "PETSC_ARCH",
  "SLEPC_DIR",
  "LAMMPS_POTENTIALS",
  "LAMMPS_PLUGIN_PATH",
  "GMXLIB",
  "GMXDATA",
  "CP2K_DATA_DIR",
  "ESPRESSO_PSEUDO",
  "GPAW_SETUP_PATH",
  "NWCHEM_BASIS_LIBRARY",
  "WM_PROJECT_DIR",
  "FOAM_ETC",
  NULL,
};

/**
 * inf_activation_is_known_variable:
 * @entry: NAME=VALUE
 *
 * Returns: whether a variable of this name activates software, whatever its value
 */
gboolean
inf_activation_is_known_variable (const char *entry)
{
  g_autofree char *name = g_strndup (entry, strcspn (entry, "="));

  return g_strv_contains (known_names, name);
}

static gboolean
looks_like_credential (const char *entry)
{
  return g_regex_match_simple ("^[^=]*(TOKEN|SECRET|PASS(W|PHRASE|FILE|_|=)|KEY|CRED|AUTH|COOKIE"
                               "|LICEN[CS]E|PRIVATE)|://[^/]*@",
                               entry, G_REGEX_CASELESS | G_REGEX_RAW, 0);
}

static gboolean
is_within (const char *path, const char *folder)
{
  gsize length = strlen (folder);

  return strncmp (path, folder, length) == 0 && (!path[length] || path[length] == '/');
}

/* Lists the roots of the active software: a conda environment, a venv, and the trees that Lmod or
 * Spack added to the search paths. A tree in the home directory doesn't count just because it is
 * in PATH, as ~/.local and ~/.cargo also hold settings and keys. */
static GPtrArray *
list_prefixes (char **environment)
{
  static const char *const roots[] = { "CONDA_PREFIX", "VIRTUAL_ENV" };
  static const char *const search_paths[] = { "PATH", "LD_LIBRARY_PATH" };
  GPtrArray *prefixes = g_ptr_array_new_with_free_func (g_free);
  const char *home = g_environ_getenv (environment, "HOME") ?: g_get_home_dir ();

  for (guint i = 0; i < G_N_ELEMENTS (roots); i++)
    {
      const char *root = g_environ_getenv (environment, roots[i]);

      if (root && g_path_is_absolute (root) && !is_within (home, root))
        g_ptr_array_add (prefixes, g_canonicalize_filename (root, NULL));
    }
  for (guint i = 0; i < G_N_ELEMENTS (search_paths); i++)
    {
      g_auto (GStrv) dirs
          = g_strsplit (g_environ_getenv (environment, search_paths[i]) ?: "", ":", -1);

      for (char **dir = dirs; *dir; dir++)
        {
          g_autofree char *parent = g_canonicalize_filename ("..", **dir == '/' ? *dir : "/");

          if (parent[1] && !is_within ("/usr/local", parent) && !is_within (parent, home)
              && !is_within (home, parent))
            g_ptr_array_add (prefixes, g_steal_pointer (&parent));
        }
    }
  return prefixes;
}

/* Checks whether @value is a list of absolute paths, of which one is in one of @prefixes. */
static gboolean
points_into (const char *value, GPtrArray *prefixes)
{
  g_auto (GStrv) paths = g_strsplit (value, ":", -1);
  gboolean is_inside = FALSE;

  for (char **path = paths; *path; path++)
    {
      if (!**path)
        continue;
      if (**path != '/' || strpbrk (*path, " \n"))
        return FALSE;
      g_autofree char *canonical = g_canonicalize_filename (*path, NULL);
      for (guint i = 0; i < prefixes->len; i++)
        is_inside = is_inside || is_within (canonical, prefixes->pdata[i]);
    }
  return is_inside;
}

/* These describe the shell or the desktop session, even if they point into a prefix. */
static gboolean
is_session_variable (const char *entry)
{
  return g_regex_match_simple ("^(_|HOME|PWD|OLDPWD|SHELL|TMP|TEMP|TMPDIR|EDITOR|VISUAL|PAGER"
                               "|BROWSER|ENV|BASH_ENV|MANPATH|INFOPATH|LD_PRELOAD|LD_AUDIT"
                               "|(_|XDG_|SSH_|GIT_|INFINITY_|OMPI_|LMOD_|MODULE|CONDA_|MAMBA_)\\w*"
                               "|\\w*_BACKUP)=",
                               entry, G_REGEX_RAW, 0);
}

/**
 * inf_activation_select:
 * @environment: (array zero-terminated=1): NAME=VALUE entries, as from g_get_environ()
 * @error: %INF_ERROR_INVALID if a selected value is not valid UTF-8
 *
 * Selects the well-known search paths, and the variables that point into an active prefix, as
 * conda's activate.d scripts and module files set them. Never selects a variable that looks like a
 * credential.
 *
 * Returns: (transfer full) (nullable): the entries for a job's `software-env`
 */
char **
inf_activation_select (const char *const *environment, GError **error)
{
  g_autoptr (GPtrArray) prefixes = list_prefixes ((char **)environment);
  g_autoptr (GStrvBuilder) selected = g_strv_builder_new ();

  for (; *environment; environment++)
    {
      const char *entry = *environment;

      if (!inf_environment_is_variable (entry))
        continue;
      if (!inf_activation_is_known_variable (entry)
          && (!points_into (strchr (entry, '=') + 1, prefixes) || is_session_variable (entry)))
        continue;
      if (looks_like_credential (entry))
        continue;
      if (!g_utf8_validate (entry, -1, NULL))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "the value of the environment variable %.*s is not valid UTF-8",
                       (int)strcspn (entry, "="), entry);
          return NULL;
        }
      g_strv_builder_add (selected, entry);
    }
  return g_strv_builder_end (selected);
}

/**
 * inf_activation_find_program:
 * @name: a name without '/'
 * @search_path: (nullable): the value of PATH
 * @error: %G_FILE_ERROR_NOENT, or %G_FILE_ERROR_ACCES if only files without execute permission
 *   have this name
 *
 * Searches as a shell does. Symbolic links are not followed, because a venv's python3 is a link
 * that finds the venv by its own path.
 *
 * Returns: (transfer full) (nullable): the program's absolute path
 */
char *
inf_activation_find_program (const char *name, const char *search_path, GError **error)
{
  g_auto (GStrv) dirs = g_strsplit (search_path ?: "/usr/local/bin:/usr/bin:/bin", ":", -1);
  g_autofree char *denied = NULL;

  for (char **dir = dirs; *dir; dir++)
    {
      g_autofree char *relative = g_build_filename (**dir ? *dir : ".", name, NULL);
      g_autofree char *path = g_canonicalize_filename (relative, NULL);

      if (!g_file_test (path, G_FILE_TEST_IS_REGULAR))
        continue;
      if (access (path, X_OK) == 0)
        return g_steal_pointer (&path);
      if (!denied)
        denied = g_filename_display_name (path);
    }
  if (denied)
    g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_ACCES, "'%s' is not executable", denied);
  else
    g_set_error (error, G_FILE_ERROR, G_FILE_ERROR_NOENT, "cannot find '%s' in PATH", name);
  return NULL;
}
