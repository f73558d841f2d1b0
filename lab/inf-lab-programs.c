#include "lab/inf-lab-programs.h"

#include "common/inf-paths.h"

/**
 * inf_lab_programs_find:
 *
 * Finds one of the lab's helper programs. Test programs are too deep in the build tree for
 * inf_paths_helper(), so `$INFINITY_TEST_ROOT` is tried first.
 *
 * Returns: (transfer full): the path, which may not exist
 */
char *
inf_lab_programs_find (const char *program)
{
  const char *root = g_getenv ("INFINITY_TEST_ROOT");

  if (root && *root)
    {
      g_autofree char *path = g_build_filename (root, "lab", program, NULL);
      if (g_file_test (path, G_FILE_TEST_IS_EXECUTABLE))
        return g_steal_pointer (&path);
    }
  return inf_paths_helper (program);
}

/**
 * inf_lab_programs_add_admin_path:
 * @env: (transfer full): an environment
 *
 * Appends /usr/sbin and /sbin to PATH. The lab needs `ip`, `tc` and `iptables`, which are not in an
 * ordinary user's PATH.
 *
 * Returns: (transfer full): the modified environment
 */
char **
inf_lab_programs_add_admin_path (char **env)
{
  const char *path = g_environ_getenv (env, "PATH");
  g_autofree char *longer
      = g_strconcat (path ? path : "/usr/local/bin:/usr/bin:/bin", ":/usr/sbin:/sbin", NULL);

  return g_environ_setenv (env, "PATH", longer, TRUE);
}
