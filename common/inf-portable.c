/* Finds the files that the portable archive bundles; see docs/internals/packaging.md. */

#include "common/inf-portable.h"

#include "common/inf-paths.h"

#include <locale.h>

/**
 * inf_portable_find:
 * @name: a path relative to the directory of the helper programs
 *
 * Returns: (transfer full) (nullable): the full path, or %NULL unless this program is part of the
 *   portable archive
 */
char *
inf_portable_find (const char *name)
{
  g_autofree char *helper = inf_paths_helper ("infinity-sandbox");
  g_autofree char *dir = g_path_get_dirname (helper);
  g_autofree char *bundled = g_build_filename (dir, "runtime", "infinity-sandbox", NULL);

  return g_file_test (bundled, G_FILE_TEST_EXISTS) ? g_build_filename (dir, name, NULL) : NULL;
}

/* Returns: (transfer full): the bundled bubblewrap, or else a name to look up in `PATH` */
char *
inf_portable_find_bubblewrap (void)
{
  return inf_portable_find ("bwrap") ?: g_strdup ("bwrap");
}

/* Returns: (transfer full): the file to send to hosts for a built-in task, in any installation */
char *
inf_portable_find_builtin (const char *builtin)
{
  g_autofree char *name = g_build_filename ("runtime", builtin, NULL);

  return inf_portable_find (name) ?: inf_paths_helper (builtin);
}

/* Uses the bundled UTF-8 locale if the bundled C library cannot load the user's, as on a system
 * with musl. Call it before starting threads. */
void
inf_portable_ensure_locale (void)
{
  g_autofree char *dir = setlocale (LC_CTYPE, "") ? NULL : inf_portable_find ("runtime/locale");

  if (!dir || g_getenv ("LOCPATH"))
    return;
  g_setenv ("LOCPATH", dir, TRUE);
  setlocale (LC_CTYPE, "C.UTF-8");
  g_unsetenv ("LOCPATH");
}
