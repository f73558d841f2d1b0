#include "tests/lab/inf-lab-programs.h"

/* Returns: (transfer full): the build tree that contains this program, or else "/" */
char *
inf_lab_programs_find_build_tree (void)
{
  char *path = g_file_read_link ("/proc/self/exe", NULL) ?: g_strdup ("/");

  while (!g_str_equal (path, "/"))
    {
      g_autofree char *child = path;
      path = g_path_get_dirname (child);
      g_autofree char *mark = g_build_filename (path, "build.ninja", NULL);

      if (g_file_test (mark, G_FILE_TEST_EXISTS))
        break;
    }
  return path;
}

/**
 * inf_lab_programs_find:
 * @program: a path relative to the build tree
 *
 * Returns: (transfer full): the absolute path, which may not exist
 */
char *
inf_lab_programs_find (const char *program)
{
  g_autofree char *tree = inf_lab_programs_find_build_tree ();

  return g_build_filename (tree, program, NULL);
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
