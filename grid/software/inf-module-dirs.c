#include "grid/software/inf-module-dirs.h"

#include <fnmatch.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>

/* No pattern may match a directory inside another match. */
static const char *const patterns[] = {
  "/usr/local",
  "/usr/lib/python[23]*",
  "/usr/lib64/python[23]*",
  "/usr/lib/R/library",
  "/usr/lib/R/site-library",
  "/usr/lib64/R/library",
  "/usr/lib/*-linux-*/perl5",
  "/usr/share/perl5",
  "/usr/lib/*-linux-*/octave/packages",
  "/usr/share/octave/packages",
  "/usr/lib/ruby",
  "/usr/lib/*-linux-*/ruby",
  "/usr/share/rubygems-integration",
  "/usr/lib/*-linux-*/lua",
  "/usr/share/lua",
  "/usr/lib/tcltk",
  "/usr/share/tcltk",
  "/usr/share/guile/site",
  "/usr/share/nodejs",
  /* Translations are not sent. With the host's, a job's messages would depend on where it runs. */
  "/usr/share/locale",
};

/**
 * inf_path_is_in_module_dir:
 * @path: an absolute, canonical path
 *
 * Returns: whether @path is a module directory or is inside one
 */
gboolean
inf_path_is_in_module_dir (const char *path)
{
  for (guint i = 0; i < G_N_ELEMENTS (patterns); i++)
    if (strncmp (path, patterns[i], strcspn (patterns[i], "*[")) == 0
        && fnmatch (patterns[i], path, FNM_PATHNAME | FNM_LEADING_DIR) == 0)
      return TRUE;
  return FALSE;
}

/**
 * inf_list_local_module_dirs:
 *
 * Returns: (transfer full): this machine's module directories. None of the paths contains a link
 */
char **
inf_list_local_module_dirs (void)
{
  g_autoptr (GStrvBuilder) dirs = g_strv_builder_new ();

  for (guint i = 0; i < G_N_ELEMENTS (patterns); i++)
    {
      glob_t found = { 0 };

      glob (patterns[i], GLOB_ONLYDIR, NULL, &found);
      for (gsize j = 0; j < found.gl_pathc; j++)
        {
          g_autofree char *real = realpath (found.gl_pathv[j], NULL);

          if (g_strcmp0 (real, found.gl_pathv[j]) == 0 && g_file_test (real, G_FILE_TEST_IS_DIR))
            g_strv_builder_add (dirs, real);
        }
      globfree (&found);
    }
  return g_strv_builder_end (dirs);
}
