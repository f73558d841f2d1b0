#include "grid/detect/inf-installation.h"

#include "common/inf-dir.h"
#include "grid/detect/inf-source-file.h"
#include "grid/detect/inf-usual-folders.h"
#include "libinfinity/spec/inf-environment.h"
#include "libinfinity/spec/inf-job-folder.h"

#include <string.h>
#include <sys/stat.h>

/* The folders of a conda environment that are too common to look up in its records. */
#define CONDA_NAMES "^(compiler_compat|condabin|\\w+-conda\\w*-linux-gnu)$"
#define ACTIVATION_SCRIPTS "/bin/(\\w*activate[^/]*|Activate\\.ps1)$|/(de)?activate\\.d/[^/]+$"
/* A literal assignment in a shell, PowerShell or Python. The groups are the name and the value. */
#define ASSIGNMENT                                                                                 \
  "(?|\\b(?:export|setenv|set -g?x)\\h+(\\w+)[=\\h]|(?:^|[;\\h]|\\$env:)([A-Z][A-Z\\d_]*)\\h*="    \
  "|environ\\[.(\\w+).\\]\\h*=)\\h*[\"']?([^\"'$`\\s][^\"'\\s]*)"

/* The entries of an installation that are software. The others may be the user's data. */
static const char *const standard_names[] = {
  "bin",     "conda-meta", "etc",  "include", "lib", "lib32", "lib64",
  "libexec", "pyvenv.cfg", "sbin", "share",   "ssl", NULL,
};

/* The usual names of folders with Python's packages, and with module files. */
static const char *const library_names[]
    = { "site-packages", "dist-packages", "modulefiles", "privatemodules", NULL };

/* Other environments, downloads, documentation, and settings that can hold tokens, as hidden
 * entries and the records in conda-meta can. */
static const char *const omitted_paths[] = {
  "envs",      "pkgs",       "conda-bld", "man",       "share/doc", "share/gtk-doc",
  "share/man", "share/info", "condarc",   "condarc.d", "pip.conf",  NULL,
};

static gboolean
matches (const char *pattern, const char *text)
{
  return g_regex_match_simple (pattern, text, G_REGEX_RAW, 0);
}

/* A link is no marker. @type: S_IFREG or S_IFDIR */
static gboolean
has_marker (const char *dir, const char *name, mode_t type)
{
  g_autofree char *path = g_strconcat (dir, "/", name, NULL);
  struct stat info;

  return lstat (path, &info) == 0 && (info.st_mode & S_IFMT) == type;
}

static gboolean
is_locale (const char *dir)
{
  return has_marker (dir, "LC_CTYPE", S_IFREG);
}

static gboolean
is_r_package (const char *dir)
{
  return has_marker (dir, "Meta/package.rds", S_IFREG);
}

/* Users keep other things beside their packages too, so this needs a folder with nothing else. */
static gboolean
is_r_library (const char *dir)
{
  g_autoptr (GDir) entries = g_dir_open (dir, 0, NULL);
  guint n_packages = 0;

  for (const char *name; entries && (name = g_dir_read_name (entries));)
    {
      g_autofree char *path = g_build_filename (dir, name, NULL);

      if (!is_r_package (path))
        return FALSE;
      n_packages++;
    }
  return n_packages > 0;
}

static gboolean
has_shared_library (const char *dir)
{
  g_autoptr (GDir) entries = g_dir_open (dir, 0, NULL);

  for (const char *name; entries && (name = g_dir_read_name (entries));)
    if (g_str_has_prefix (name, "lib") && strstr (name, ".so"))
      return TRUE;
  return FALSE;
}

static gboolean
is_library (const char *dir, const GPtrArray *usual_folders)
{
  const char *name = strrchr (dir, '/') + 1;

  if (g_strv_contains (library_names, name))
    return TRUE;
  if (g_ptr_array_find_with_equal_func ((GPtrArray *)usual_folders, dir, g_str_equal, NULL))
    return TRUE;
  if (g_strv_contains ((const char *const[]){ "lib", "lib32", "lib64", NULL }, name))
    return has_shared_library (dir);
  return is_locale (dir) || is_r_package (dir) || is_r_library (dir);
}

/* These hold unrelated software, or the user's data. */
static gboolean
is_shared_prefix (const char *dir, const char *home)
{
  return g_strcmp0 (inf_path_get_below (dir, home), ".local") == 0 || g_str_equal (dir, "/usr")
         || g_str_equal (dir, "/usr/local");
}

/* @usual_folders: from inf_installation_list_usual_folders() */
InfInstallationKind
inf_installation_recognize (const char *dir, const char *home, const GPtrArray *usual_folders)
{
  if (!*dir || g_str_equal (dir, "/"))
    return INF_INSTALLATION_NONE;
  if (has_marker (dir, "pyvenv.cfg", S_IFREG))
    return INF_INSTALLATION_VENV;
  if (has_marker (dir, "conda-meta", S_IFDIR))
    return INF_INSTALLATION_CONDA;
  if (inf_path_is_within (home, dir) || is_shared_prefix (dir, home))
    return INF_INSTALLATION_NONE;
  if (is_library (dir, usual_folders))
    return INF_INSTALLATION_LIBRARY;
  return has_marker (dir, "bin", S_IFDIR) ? INF_INSTALLATION_PREFIX : INF_INSTALLATION_NONE;
}

/* Packages may install into any folder of a conda environment, as GROMACS and Qt do. */
static gboolean
is_in_conda_records (const char *top, const char *name)
{
  g_autofree char *records = g_build_filename (top, "conda-meta", NULL);
  g_autofree char *as_folder = g_strconcat ("\"", name, "/", NULL);
  g_autofree char *as_file = g_strconcat ("\"_path\": \"", name, "\"", NULL);
  g_autoptr (GDir) entries = g_dir_open (records, 0, NULL);

  for (const char *entry; entries && (entry = g_dir_read_name (entries));)
    {
      g_autofree char *path = g_build_filename (records, entry, NULL);
      g_autofree char *text = g_str_has_suffix (entry, ".json")
                                  ? inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES)
                                  : NULL;

      if (text && (strstr (text, as_folder) || strstr (text, as_file)))
        return TRUE;
    }
  return FALSE;
}

/**
 * inf_installation_has_entry:
 * @below: a path relative to @top, whose parent belongs to the installation
 *
 * Returns: whether that belongs to it too
 */
gboolean
inf_installation_has_entry (InfInstallationKind kind, const char *top, const char *below)
{
  gboolean is_environment = kind == INF_INSTALLATION_VENV || kind == INF_INSTALLATION_CONDA;

  if (kind == INF_INSTALLATION_LIBRARY)
    return TRUE;
  if (is_environment
      && (g_strv_contains (omitted_paths, below) || g_str_has_prefix (below, "conda-meta/")))
    return FALSE;
  if (strchr (below, '/') || g_strv_contains (standard_names, below))
    return TRUE;
  if (kind != INF_INSTALLATION_CONDA || *below == '.')
    return FALSE;
  return matches (CONDA_NAMES, below) || is_in_conda_records (top, below);
}

/* Returns: (transfer full) (element-type filename): those of all tools that exist */
GPtrArray *
inf_installation_list_usual_folders (const char *home, char **env)
{
  GPtrArray *folders = g_ptr_array_new_with_free_func (g_free);

  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      g_autoptr (GPtrArray) paths
          = inf_usual_folders_list (tool, INF_TOOL_USUAL_FOLDERS, env, home);

      for (guint i = 0; i < paths->len; i++)
        g_ptr_array_add (folders, inf_path_resolve (paths->pdata[i]));
    }
  return folders;
}

/* Returns: whether all visible entries of the prefix @top are software */
static gboolean
is_pure (const char *top)
{
  g_autoptr (GDir) entries = g_dir_open (top, 0, NULL);

  for (const char *name; entries && (name = g_dir_read_name (entries));)
    if (*name != '.' && !inf_installation_has_entry (INF_INSTALLATION_PREFIX, top, name))
      return FALSE;
  return TRUE;
}

/* Returns: (transfer full) (nullable): what stands for @real, if @top is its installation */
static char *
find_in (const char *top, InfInstallationKind kind, const char *real)
{
  const char *below = inf_path_get_below (real, top);
  g_autofree char *name = g_strndup (below, strcspn (below, "/"));

  if (kind == INF_INSTALLATION_NONE || (*name && !inf_installation_has_entry (kind, top, name)))
    return NULL;
  if (kind != INF_INSTALLATION_PREFIX || is_pure (top))
    return g_strdup (top);
  return *name ? g_build_filename (top, name, NULL) : NULL;
}

/**
 * inf_installation_find:
 *
 * A prefix that also holds other files, such as a project with "bin", is no installation as a
 * whole. Each of its standard folders is one.
 *
 * Returns: (transfer full) (nullable): the outermost installation that is or contains @real
 */
char *
inf_installation_find (const char *real, const char *home, char **env)
{
  g_autoptr (GPtrArray) usual_folders = inf_installation_list_usual_folders (home, env);
  g_autofree char *real_home = inf_path_resolve (home);

  for (const char *end = real; *end;)
    {
      end += 1 + strcspn (end + 1, "/");

      g_autofree char *top = g_strndup (real, (gsize)(end - real));
      InfInstallationKind kind = inf_installation_recognize (top, real_home, usual_folders);
      char *found = inf_path_is_within (real_home, top) ? NULL : find_in (top, kind, real);
      if (found)
        return found;
    }
  /* Some of these are files. */
  if (g_ptr_array_find_with_equal_func (usual_folders, real, g_str_equal, NULL))
    return g_strdup (real);
  return NULL;
}

/* Returns: (nullable): the command that reads @real at its start */
const char *
inf_installation_find_startup_command (const char *real, const char *home, char **env)
{
  for (const InfTool *tool = inf_tools_list (); tool->name; tool++)
    {
      g_autoptr (GPtrArray) paths
          = inf_usual_folders_list (tool, INF_TOOL_STARTUP_FILES, env, home);

      for (guint i = 0; i < paths->len; i++)
        {
          g_autofree char *file = inf_path_resolve (paths->pdata[i]);

          if (g_str_equal (file, real))
            return *tool->values[INF_TOOL_STARTUP_COMMANDS];
        }
    }
  return NULL;
}

/* Returns: whether an answer about the software @real holds for all projects. That is so for an
 *   installation, software in /opt and /usr, a command in a "bin", and a tool's startup file */
gboolean
inf_installation_contains (const char *real, const char *home, char **env)
{
  g_autofree char *top = inf_installation_find (real, home, env);
  gboolean is_command = matches ("/bin/[^/]+$", real) && g_file_test (real, G_FILE_TEST_IS_REGULAR);

  return top || is_command || matches ("^/(opt|usr)/", real)
         || inf_installation_find_startup_command (real, home, env);
}

/* Returns: whether @path is an activation script that sets a variable that looks like a secret */
gboolean
inf_installation_script_sets_secret (const char *path)
{
  if (!strstr (path, "ctivate") || !matches (ACTIVATION_SCRIPTS, path))
    return FALSE;

  g_autofree char *text = inf_source_read (path, INF_SOURCE_MAX_SIZE_BYTES);
  g_autoptr (GRegex) assignment
      = g_regex_new ("^\\h*#.*|" ASSIGNMENT, G_REGEX_RAW | G_REGEX_MULTILINE, 0, NULL);
  g_autoptr (GMatchInfo) match = NULL;
  for (g_regex_match (assignment, text ?: "", 0, &match); g_match_info_matches (match);
       g_match_info_next (match, NULL))
    {
      g_autofree char *entry = g_match_info_expand_references (match, "\\1=\\2", NULL);

      if (inf_environment_is_variable (entry) && inf_environment_is_secret (entry))
        return TRUE;
    }
  return FALSE;
}
