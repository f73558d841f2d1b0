#include "cli/job/inf-software-request.h"

#include "cli/inf-exit.h"
#include "cli/inf-suggestion.h"
#include "common/inf-activation.h"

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
  return g_strdup ("; see 'infinity tasks' for the built-in tasks, or add --no-software for a "
                   "program that is installed on the hosts");
}

/**
 * inf_software_request_find_program:
 * @spec: completed by inf_software_request_put()
 * @name: a name without '/'
 * @error: an %INF_EXIT_ERROR with a shell's exit status
 *
 * Returns: (transfer full) (nullable): the absolute path of @name in the user's PATH
 */
char *
inf_software_request_find_program (GVariantDict *spec, const char *name, GError **error)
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
  int saved = !g_utf8_validate (path, -1, NULL) ? EILSEQ : access (path, R_OK) == 0 ? 0 : errno;

  if (saved == 0)
    return TRUE;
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
                   ? "; save the image to a file with 'docker save -o FILE NAME'"
                   : "");
  return FALSE;
}

/* Adds to the packages and paths that @spec already has. */
static gboolean
put_with (GVariantDict *spec, char **added, GError **error)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autofree const char **earlier = NULL;

  if (g_variant_dict_lookup (spec, "with", "^a&s", &earlier))
    g_strv_builder_addv (builder, earlier);
  for (; added && *added; added++)
    {
      g_autofree char *item = inf_software_request_resolve_with (*added);

      g_strv_builder_add (builder, item);
    }
  g_auto (GStrv) items = g_strv_builder_end (builder);
  for (char **item = items; *item; item++)
    if (**item == '/' && !check_path ("--with", *item, error))
      return FALSE;
  if (items[0])
    g_variant_dict_insert (spec, "with", "^as", items);
  return TRUE;
}

/**
 * inf_software_request_put:
 * @is_task: whether the program is a built-in task, which never uses the active environment
 * @error: a #GFileError for an unreadable path, or %INF_ERROR_INVALID
 *
 * Adds the software options and the user's active environment to @spec. infinityd reports
 * conflicts between the options.
 */
gboolean
inf_software_request_put (GVariantDict *spec, const InfJobOptions *options, gboolean is_task,
                          GError **error)
{
  g_autofree char *image = options->image ? g_canonicalize_filename (options->image, NULL) : NULL;

  if (!image)
    g_variant_dict_lookup (spec, "image", "s", &image);
  if (!put_with (spec, options->with, error) || (image && !check_image (image, error)))
    return FALSE;
  if (image)
    g_variant_dict_insert (spec, "image", "s", image);
  if (options->no_software)
    g_variant_dict_insert (spec, "no-software", "b", TRUE);
  if (is_task || !inf_activation_is_used (spec))
    return TRUE;

  g_auto (GStrv) environment = g_get_environ ();
  return inf_activation_put (spec, (const char *const *)environment, error);
}
