#include "common/inf-tree.h"
#include "libinfinity/spec/inf-arguments.h"

/* "@" stands for a directory that has case/{in,in7,dir/a.py}, data/x, and a link to case. */

static char *top;

static gboolean
names_case (const char *keys)
{
  g_autoptr (GString) text = g_string_new (NULL);

  g_string_printf (text, "{'program': <'/bin/true'>, 'working-dir': <'@/case'>, %s}", keys);
  g_string_replace (text, "@", top, 0);
  g_autoptr (GVariant) value
      = g_variant_parse (G_VARIANT_TYPE_VARDICT, text->str, NULL, NULL, NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (value, NULL);
  return inf_arguments_name_path_in (spec, spec->working_dir);
}

static void
test_paths_in_the_folder_count (void)
{
  g_assert_true (names_case ("'args': <['absent', 'in']>"));
  g_assert_true (names_case ("'args': <['.']>"));
  g_assert_true (names_case ("'args': <['if=@/link/in']>"));
  g_assert_true (names_case ("'args': <['-cp', 'absent:dir']>"));
  g_assert_true (names_case ("'args': <['-m', 'dir.a']>"));
  g_assert_true (names_case ("'args': <['in{}']>, 'array': <'6-7'>"));
  g_assert_true (names_case ("'commands': <[(uint32 1, '/bin/true', ['in'])]>"));
}

static void
test_other_words_do_not (void)
{
  g_assert_false (names_case ("'args': <['', 'absent', '--mesh=../data/x', 'echo a=in']>"));
  g_assert_false (names_case ("'args': <['..', '/', '@/case', '@/link']>"));
}

int
main (int argc, char **argv)
{
  const char *script[] = { "/bin/sh", "-ec",
                           "mkdir -p case/dir data; touch case/in case/in7 case/dir/a.py data/x;"
                           "ln -s case link",
                           NULL };

  g_test_init (&argc, &argv, NULL);
  top = g_dir_make_tmp ("infinity-arguments-XXXXXX", NULL);
  g_assert_true (g_spawn_sync (top, (char **)script, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL));
  g_test_add_func ("/arguments/paths-in-the-folder", test_paths_in_the_folder_count);
  g_test_add_func ("/arguments/other-words", test_other_words_do_not);
  int status = g_test_run ();
  inf_tree_remove (top, NULL);
  g_free (top);
  return status;
}
