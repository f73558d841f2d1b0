#include "grid/detect/inf-script-scan-private.h"

#include <string.h>
#include <unistd.h>

/* The variables and the working directory with which a scanned command would start. */

#define MAX_VARIABLES (2 * INF_JOB_SPEC_MAX_ENV + 256)
#define MAX_SEARCH_DIRS 128
#define MAX_PATH_BYTES 8192

void
inf_scan_context_copy (InfScanContext *copy, const InfScanContext *context)
{
  copy->env = g_strdupv (context->env);
  copy->dir = g_strdup (context->dir);
  copy->stdin_path = context->stdin_path;
}

void
inf_scan_context_clear (InfScanContext *context)
{
  g_clear_pointer (&context->env, g_strfreev);
  g_clear_pointer (&context->dir, g_free);
}

/* @assignment: NAME=VALUE */
void
inf_scan_context_assign (InfScanContext *context, const char *assignment)
{
  g_auto (GStrv) parts = g_strsplit (assignment, "=", 2);

  if (!parts[0] || !parts[1])
    return;
  gboolean has_space = g_strv_length (context->env) < MAX_VARIABLES;
  if (has_space || g_environ_getenv (context->env, parts[0]))
    context->env = g_environ_setenv (context->env, parts[0], parts[1], TRUE);
}

/* Puts the commands of the environment @prefix first in PATH. */
void
inf_scan_context_activate (InfScanContext *context, const char *prefix)
{
  g_autofree char *assignment = g_strdup_printf ("PATH=%s/bin:%.*s", prefix, MAX_PATH_BYTES,
                                                 g_environ_getenv (context->env, "PATH") ?: "");

  inf_scan_context_assign (context, assignment);
}

/* Appends the directories of a search path such as PATH to @dirs, as absolute paths. */
void
inf_scan_context_list_dirs (const InfScanContext *context, const char *variable, GPtrArray *dirs)
{
  const char *value = g_environ_getenv (context->env, variable);
  g_auto (GStrv) names = g_strsplit (value ? value : "", ":", MAX_SEARCH_DIRS);

  for (char **name = names; *name; name++)
    g_ptr_array_add (dirs, g_canonicalize_filename (*name, context->dir));
}

static gboolean
is_executable_file (const char *path)
{
  return g_file_test (path, G_FILE_TEST_IS_REGULAR) && access (path, X_OK) == 0;
}

/* Returns: (transfer full) (nullable): the file that execvp() would run; links are not followed */
char *
inf_scan_context_find_command (const InfScanContext *context, const char *name)
{
  g_autoptr (GPtrArray) dirs = g_ptr_array_new_with_free_func (g_free);

  if (strchr (name, '/'))
    g_ptr_array_add (dirs, g_strdup (context->dir));
  else
    inf_scan_context_list_dirs (context, "PATH", dirs);
  for (guint i = 0; i < dirs->len; i++)
    {
      g_autofree char *path = g_canonicalize_filename (name, dirs->pdata[i]);

      if (is_executable_file (path))
        return g_steal_pointer (&path);
    }
  return NULL;
}
