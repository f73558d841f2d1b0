#include "libinfinity/spec/inf-file-arguments.h"

#include "libinfinity/spec/inf-script-text.h"

#include <string.h>

/* An argument that is a file's name is not the user's own text: the shell's "*" may have matched a
 * name that a host chose, such as "a .npmrc b". It names that file only. These functions block. */

#define ONE_WORD G_CSET_A_2_Z G_CSET_a_2_z G_CSET_DIGITS "-./_"

/* Remembers these arguments for the job's release and its retries, because a host can delete the
 * files before then. */
void
inf_file_arguments_note (InfJobSpec *spec)
{
  g_autoptr (GStrvBuilder) found = g_strv_builder_new ();

  for (guint i = 0; i <= spec->commands->len; i++)
    for (char **arg = inf_job_spec_get_args (spec, i); *arg; arg++)
      {
        gboolean is_one_word = strspn (*arg, ONE_WORD) == strlen (*arg);

        if (!is_one_word && inf_file_arguments_contain (spec, *arg))
          g_strv_builder_add (found, *arg);
      }
  inf_set_strv (&spec->file_arguments, g_strv_builder_end (found));
}

/* Returns: whether @arg is a file's name, or was one at inf_file_arguments_note() */
gboolean
inf_file_arguments_contain (const InfJobSpec *spec, const char *arg)
{
  g_autofree char *path = g_canonicalize_filename (arg, inf_job_spec_get_working_dir (spec));

  if (g_file_test (path, G_FILE_TEST_EXISTS | G_FILE_TEST_IS_SYMLINK))
    return TRUE;
  return spec->file_arguments && g_strv_contains ((const char *const *)spec->file_arguments, arg);
}

/* Returns: (transfer full): the parts of the argument @arg that may be paths */
char **
inf_file_arguments_split (const InfJobSpec *spec, const char *arg)
{
  if (inf_file_arguments_contain (spec, arg))
    return g_strdupv ((char *[]){ (char *)arg, NULL });
  return inf_script_text_find_paths (arg, TRUE);
}
