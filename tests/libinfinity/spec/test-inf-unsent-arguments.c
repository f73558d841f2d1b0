#include "common/inf-tree.h"
#include "libinfinity/spec/inf-unsent-arguments.h"

/* "@" stands for a directory that has case/{in,sent,old,dir/}, data/x, and a link to case. */

static char *top;

static void
assert_unsent (const char *keys, const char *expected)
{
  g_autoptr (GString) text = g_string_new (NULL);
  g_autofree char *dir = g_build_filename (top, "case", NULL);

  g_string_printf (text, "{'program': <'/bin/true'>, 'working-dir': <'@/case'>, %s}", keys);
  g_string_replace (text, "@", top, 0);
  g_autoptr (GVariant) value
      = g_variant_parse (G_VARIANT_TYPE_VARDICT, text->str, NULL, NULL, NULL);
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (value, NULL);
  g_auto (GStrv) unsent = inf_unsent_arguments_list (spec, NULL, dir);
  g_autofree char *joined = g_strjoinv (" ", unsent);
  g_string_assign (text, joined);
  g_string_replace (text, top, "@", 0);
  g_assert_cmpstr (text->str, ==, expected);
}

static void
test_local_files_are_found (void)
{
  assert_unsent ("'args': <['in', '--mesh=../data/x', 'if=@/case/sent', 'dir', 'absent', 'in']>",
                 "in ../data/x @/case/sent dir");
  assert_unsent ("'args': <['-cp', 'absent:in', '--path=dir:old']>", "in dir old");
  assert_unsent ("'commands': <[(uint32 1, '/bin/true', ['in'])]>", "in");
  assert_unsent ("'args': <['in']>, 'inputs': <[('other', '@/case/in')]>", "in");
}

static void
test_inputs_are_left_out (void)
{
  assert_unsent ("'args': <['in', './sent', '@/link/sent', '../data/x', '../data']>,"
                 "'env': <['PWD=@/link']>,"
                 "'inputs': <[('sent', '@/case/sent'), ('@/data/x', '@/data/x')]>",
                 "in");
  assert_unsent ("'args': <['in', '../data/x']>, 'inputs': <[('.', '@/case')]>", "../data/x");
}

static void
test_outputs_and_system_paths_are_left_out (void)
{
  assert_unsent ("'args': <['-o', 'old', '--output-file=old', '-log', 'old', 'of=old']>", "");
  assert_unsent ("'args': <['old', '--layout', 'in']>, 'outputs': <['old']>", "in");
  assert_unsent ("'args': <['', '.', '..', '/', '/dev/null', '/tmp', '/proc/cpuinfo']>", "");
  assert_unsent ("'args': <['--tmp=/scratch', '/scratch/']>", "");
  assert_unsent ("'args': <['/usr/bin/env']>, 'no-software': <true>", "");
}

int
main (int argc, char **argv)
{
  const char *script[] = { "/bin/sh", "-ec",
                           "mkdir -p case/dir data; touch case/in case/sent case/old data/x;"
                           "ln -s case link",
                           NULL };

  g_test_init (&argc, &argv, NULL);
  top = g_dir_make_tmp ("infinity-arguments-XXXXXX", NULL);
  g_assert_true (g_spawn_sync (top, (char **)script, NULL, 0, NULL, NULL, NULL, NULL, NULL, NULL));
  g_test_add_func ("/unsent-arguments/local-files", test_local_files_are_found);
  g_test_add_func ("/unsent-arguments/inputs", test_inputs_are_left_out);
  g_test_add_func ("/unsent-arguments/outputs", test_outputs_and_system_paths_are_left_out);
  int status = g_test_run ();
  inf_tree_remove (top, NULL);
  g_free (top);
  return status;
}
