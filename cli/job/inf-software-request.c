#include "cli/job/inf-software-request.h"

#include "cli/inf-exit.h"
#include "cli/inf-suggestion.h"
#include "cli/job/inf-local-path.h"
#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-array-tasks.h"
#include "libinfinity/spec/inf-tools.h"

#include <errno.h>
#include <glob.h>
#include <string.h>
#include <unistd.h>

/* The part of a job specification that describes its software: the program's place in PATH,
 * --with, --image, --no-software, and the variables that activate the user's environment. */

#define MAX_SUGGESTIONS 3

static char *
suggest_program (const char *name)
{
  g_auto (GStrv) dirs = g_strsplit (g_getenv ("PATH") ?: "", ":", -1);
  g_autoptr (GPtrArray) names = g_ptr_array_new_with_free_func (g_free);

  if (g_file_test (name, G_FILE_TEST_IS_REGULAR))
    return g_strdup_printf ("; to run the file in this directory, write './%s'", name);
  for (char **path = dirs; *path; path++)
    {
      g_autoptr (GDir) dir = g_dir_open (*path, 0, NULL);
      const char *entry;

      while (dir && (entry = g_dir_read_name (dir)))
        if (g_str_is_ascii (entry))
          g_ptr_array_add (names, g_strdup (entry));
    }
  g_autoptr (GPtrArray) similar = inf_suggestion_find (name, names);
  if (similar->len > 0 && similar->len <= MAX_SUGGESTIONS)
    return inf_suggestion_format ("", similar);
  return g_strdup ("; see 'infinity help tasks' for the built-in tasks, or add --no-software for a "
                   "program that is installed on the hosts");
}

/* Returns the absolute path of @name in the user's PATH, or an %INF_EXIT_ERROR with the exit status
 * of a shell. */
static char *
find_in_path (const InfJobSpec *spec, const char *name, GError **error)
{
  g_autoptr (GError) problem = NULL;
  char *path = inf_activation_find_program (spec, name, &problem);

  if (path)
    return path;
  gboolean is_missing = problem->code == G_FILE_ERROR_NOENT;
  g_autofree char *advice = is_missing ? suggest_program (name) : g_strdup ("");
  g_set_error (error, INF_EXIT_ERROR, is_missing ? INF_EXIT_NO_PROGRAM : INF_EXIT_NOT_EXECUTABLE,
               "%s%s", problem->message, advice);
  return NULL;
}

static gboolean
is_installed_package (const char *name)
{
  g_autofree char *pattern = g_strdup_printf ("/var/lib/dpkg/info/%s{,:*}.list", name);
  glob_t found;
  gboolean is_installed = glob (pattern, GLOB_BRACE, NULL, &found) == 0;

  globfree (&found);
  return is_installed;
}

/**
 * inf_software_request_resolve_with:
 * @text: the argument of --with
 *
 * A name without '/' is a package, unless only a local file has that name.
 *
 * Returns: (transfer full): a package name or an absolute path
 */
char *
inf_software_request_resolve_with (const char *text)
{
  if (strchr (text, '/')
      || (g_file_test (text, G_FILE_TEST_EXISTS) && !is_installed_package (text)))
    return g_canonicalize_filename (text, NULL);
  return g_strdup (text);
}

static gboolean
check_path (const char *option, const char *path, GError **error)
{
  gboolean is_utf8 = g_utf8_validate (path, -1, NULL);

  if (is_utf8 && access (path, R_OK) == 0)
    return TRUE;
  int saved = is_utf8 ? errno : EILSEQ;
  g_autofree char *shown = g_filename_display_name (path);
  g_set_error (error, G_FILE_ERROR, g_file_error_from_errno (saved), "cannot read '%s' for %s: %s",
               shown, option, g_strerror (saved));
  return FALSE;
}

static gboolean
check_image (const char *path, GError **error)
{
  g_autoptr (GError) problem = NULL;

  if (check_path ("--image", path, &problem))
    return TRUE;
  /* Users of Docker expect to name an image, as in "ubuntu:22.04". */
  g_set_error (error, problem->domain, problem->code, "%s%s", problem->message,
               problem->code == G_FILE_ERROR_NOENT && !strstr (path, ".tar")
                       && !strstr (path, ".sif")
                   ? "; save the image to a file with 'docker save -o FILE NAME'"
                   : "");
  return FALSE;
}

static gboolean
is_in_image (const InfJobSpec *spec, const char *program)
{
  return spec->image && inf_activation_is_image_path (program);
}

/* Returns the absolute path of @program. The name of a built-in task, or of a program of the hosts
 * or the image, is returned as it is. */
static char *
find_program (const InfJobSpec *spec, const char *program, gboolean is_builtin, GError **error)
{
  g_autofree char *absolute = NULL;
  g_autoptr (GError) problem = NULL;

  if (is_in_image (spec, program))
    return g_strdup (program);
  if (strpbrk (program, " |<>;") && !g_file_test (program, G_FILE_TEST_EXISTS)
      && (strpbrk (program, "|<>;") || inf_array_find_placeholder (program)))
    {
      g_autofree char *quoted = g_shell_quote (program);

      g_set_error (error, INF_EXIT_ERROR, INF_EXIT_NO_PROGRAM,
                   "no such program; to run a shell command, write: sh -c %s", quoted);
      return NULL;
    }
  if (strchr (program, '/'))
    absolute = inf_local_path_make_absolute (program);
  else if (is_builtin || !inf_activation_is_used (spec))
    return g_strdup (program);
  else
    absolute = find_in_path (spec, program, error);
  if (!absolute)
    return NULL;
  if (inf_local_path_may_appear (spec, absolute))
    return g_steal_pointer (&absolute);
  if (inf_local_path_check_file (absolute, spec->is_script ? R_OK : R_OK | X_OK, &problem))
    return g_steal_pointer (&absolute);
  if (problem->code == G_FILE_ERROR_ACCES && access (absolute, R_OK) == 0)
    {
      g_set_error (
          error, INF_EXIT_ERROR, INF_EXIT_NOT_EXECUTABLE,
          "'%s' is not executable; compile a source file with mpicc, or run 'chmod +x' on a script",
          absolute);
      return NULL;
    }
  g_set_error_literal (error, INF_EXIT_ERROR,
                       problem->code == G_FILE_ERROR_NOENT ? INF_EXIT_NO_PROGRAM
                                                           : INF_EXIT_NOT_EXECUTABLE,
                       problem->message);
  return NULL;
}

static char *
resolve_program (const InfJobSpec *spec, guint index, gconstpointer is_builtin, GError **error)
{
  const char *written = inf_job_spec_get_program (spec, index);

  if (index == 0)
    return find_program (spec, written, *(const gboolean *)is_builtin, error);
  if (g_str_equal (written, spec->program))
    return g_strdup (written);
  if ((strchr (written, '/') && !is_in_image (spec, written)) || inf_activation_is_used (spec))
    return find_program (spec, written, FALSE, error);
  g_set_error (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
               "with --no-software or --image, a job can name only one installed program; write "
               "'%s' before each program",
               spec->image ? "env" : "/usr/bin/env");
  return NULL;
}

/* A command of the GPU's driver, such as nvidia-smi, exists only in the job's PATH. */
static void
start_driver_command (InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) args = g_strv_builder_new ();

  if (spec->gpus == 0 || !inf_tools_match (INF_TOOL_DRIVER_FILES, spec->program))
    return;
  g_autofree char *name = g_path_get_basename (spec->program);
  g_strv_builder_add (args, name);
  g_strv_builder_addv (args, (const char **)spec->args);
  inf_set_strv (&spec->args, g_strv_builder_end (args));
  inf_set_string (&spec->program, g_strdup ("env"));
  if (!spec->name)
    spec->name = g_steal_pointer (&name);
}

/**
 * inf_software_request_complete:
 * @is_builtin: whether the program is a built-in task, which never uses the active environment
 * @error: a #GFileError for an unreadable path, an %INF_EXIT_ERROR if a program cannot be run, a
 *   #GOptionError, or %INF_ERROR_INVALID
 *
 * Checks the software that @spec names, adds the user's active environment, and replaces the names
 * of the programs by their paths. infinityd reports conflicts between the options.
 */
gboolean
inf_software_request_complete (InfJobSpec *spec, gboolean is_builtin, GError **error)
{
  g_auto (GStrv) environment = g_get_environ ();

  start_driver_command (spec);
  for (char **item = spec->with; *item; item++)
    if (**item == '/' && !check_path ("--with", *item, error))
      return FALSE;
  if (spec->image && !check_image (spec->image, error))
    return FALSE;
  if (!is_builtin && inf_activation_is_used (spec)
      && !inf_activation_put (spec, (const char *const *)environment, error))
    return FALSE;
  if (!is_builtin && !inf_activation_is_used (spec)
      && !inf_activation_pass_variables (spec, (const char *const *)environment, error))
    return FALSE;
  return inf_job_spec_resolve_programs (spec, resolve_program, &is_builtin, error);
}
