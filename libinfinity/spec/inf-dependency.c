#include "libinfinity/spec/inf-dependency.h"

#include "common/inf-error.h"

#include <string.h>

/* A condition and its jobs or patterns. Slurm's "?" for alternatives is not supported. */
#define DEPENDENCY_ITEM "^(?!.*\\?(after[a-z]*:|singleton$))after(ok|any|notok)(:[^:]+)+$"

/**
 * inf_dependency_parse:
 * @text: a job, or a list as for the --dependency option of sbatch
 * @error: #INF_ERROR_INVALID
 *
 * Returns: (transfer full) (nullable): one dependency for each job, such as "afterok:JOB"
 */
char **
inf_dependency_parse (const char *text, GError **error)
{
  g_autoptr (GStrvBuilder) all = g_strv_builder_new ();
  /* An empty text would have no items, and so would not be refused. */
  g_auto (GStrv) items = g_strsplit (*text ? text : ",", ",", -1);

  for (char **item = items; *item; item++)
    {
      g_autofree char *full = g_strconcat (strchr (*item, ':') ? "" : "afterok:", *item, NULL);
      g_auto (GStrv) words = g_strsplit (full, ":", -1);

      if (g_str_equal (*item, "singleton")
          || !g_regex_match_simple (DEPENDENCY_ITEM, full, G_REGEX_RAW, 0))
        {
          inf_error_set (error, INF_ERROR_INVALID,
                         "unsupported dependency '%s': write JOB, afterok:JOB, afterany:JOB or "
                         "afternotok:JOB, separated by commas",
                         *item);
          return NULL;
        }
      for (char **job = words + 1; *job; job++)
        {
          g_autofree char *dependency = g_strconcat (words[0], ":", *job, NULL);

          g_strv_builder_add (all, dependency);
        }
    }
  return g_strv_builder_end (all);
}

/* Returns: (transfer none): the part of a parsed @dependency that names the job */
const char *
inf_dependency_get_job (const char *dependency)
{
  const char *colon = strchr (dependency, ':');

  return colon ? colon + 1 : dependency;
}

/* Returns: whether a parsed @dependency accepts the way in which its job has ended */
gboolean
inf_dependency_is_met (const char *dependency, gboolean has_succeeded)
{
  if (g_str_has_prefix (dependency, "afterok:"))
    return has_succeeded;
  if (g_str_has_prefix (dependency, "afternotok:"))
    return !has_succeeded;
  return TRUE;
}
