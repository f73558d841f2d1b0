#include "libinfinity/spec/inf-pyenv.h"

#include "common/inf-text-file.h"

#include <string.h>
#include <sys/stat.h>

/* pyenv puts scripts in PATH that choose a Python version when they run. They cannot do that on a
 * host, which has neither pyenv's settings nor its versions, so the choice is made here. */

#define MAX_VERSION_FILE_BYTES 65536

static char *
read_version_file (const char *folder, const char *name)
{
  g_autofree char *path = g_build_filename (folder, name, NULL);
  struct stat info;

  if (stat (path, &info) != 0 || !S_ISREG (info.st_mode) || info.st_size > MAX_VERSION_FILE_BYTES)
    return NULL;
  return inf_text_file_read_unchecked (path, NULL, NULL);
}

/* Returns: (transfer full) (nullable): the nearest .python-version from @working_dir upward */
static char *
read_local_version (const char *working_dir)
{
  g_autofree char *folder = g_strdup (working_dir);

  for (;;)
    {
      char *text = read_version_file (*folder ? folder : "/", ".python-version");
      char *slash = strrchr (folder, '/');

      if (text || !slash)
        return text;
      *slash = '\0';
    }
}

/* Lists the selected versions as `pyenv version-name` does. Some entries may be empty. */
static char **
list_selected (char **environment, const char *root, const char *working_dir)
{
  const char *chosen = g_environ_getenv (environment, "PYENV_VERSION");
  g_autofree char *text = chosen && *chosen ? g_strdup (chosen) : read_local_version (working_dir);

  if (!text)
    text = read_version_file (root, "version");
  return g_strsplit_set (text ?: "", ": \t\r\n", -1);
}

/* Returns the directory of programs of @version, or of its newest release for one such as "3.12".
 */
static char *
find_programs (const char *root, const char *version)
{
  g_autofree char *versions = g_build_filename (root, "versions", NULL);
  g_autoptr (GDir) dir = g_dir_open (versions, 0, NULL);
  g_autofree char *newest = NULL;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      if (!g_str_has_prefix (name, version))
        continue;
      const char *rest = name + strlen (version);
      if (!*rest)
        return g_build_filename (versions, name, "bin", NULL);
      gboolean is_release = *rest == '.' && strspn (rest, "." G_CSET_DIGITS) == strlen (rest);
      gboolean is_older = newest && strverscmp (name, newest) < 0;
      if (!is_release || is_older)
        continue;
      g_free (newest);
      newest = g_strdup (name);
    }
  return newest ? g_build_filename (versions, newest, "bin", NULL) : NULL;
}

static gboolean
is_shims_dir (const char *path, const char *root)
{
  g_autofree char *python = g_build_filename (path, "python", NULL);
  g_autofree char *versions = g_build_filename (root, "versions", NULL);

  return g_path_is_absolute (path) && g_str_has_suffix (path, "/shims")
         && g_file_test (versions, G_FILE_TEST_IS_DIR) && g_file_test (python, G_FILE_TEST_EXISTS);
}

/**
 * inf_pyenv_replace_shims:
 * @environment: (transfer full): NAME=VALUE entries
 * @working_dir: the absolute path where the search for `.python-version` starts
 *
 * Returns: (transfer full): @environment with the selected versions in place of pyenv's directory
 *   in PATH. That directory stays if a selected version is not installed
 */
char **
inf_pyenv_replace_shims (char **environment, const char *working_dir)
{
  const char *search_path = g_environ_getenv (environment, "PATH");
  g_auto (GStrv) dirs = g_strsplit (search_path ?: "", ":", -1);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **dir = dirs; *dir; dir++)
    {
      g_autofree char *root = g_path_get_dirname (*dir);

      if (!is_shims_dir (*dir, root))
        {
          g_strv_builder_add (builder, *dir);
          continue;
        }
      g_auto (GStrv) selected = list_selected (environment, root, working_dir);
      for (char **version = selected; *version; version++)
        if (**version && !g_str_equal (*version, "system"))
          {
            g_autofree char *programs = find_programs (root, *version);

            g_strv_builder_add (builder, programs ?: *dir);
          }
    }
  g_auto (GStrv) replaced = g_strv_builder_end (builder);
  g_autofree char *joined = g_strjoinv (":", replaced);
  return search_path ? g_environ_setenv (environment, "PATH", joined, TRUE) : environment;
}
