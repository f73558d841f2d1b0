#include "grid/detect/inf-learned-software.h"

#include "tests/isolated-dirs.h"

#include <glib/gstdio.h>
#include <utime.h>

static char *none[] = { NULL };
static const InfJobFindings no_findings = { .chosen_inputs = none, .chosen_software = none };

static InfJobSpec *
make_spec (const char *program, const char *args)
{
  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_OWN, program);

  g_strfreev (spec->args);
  spec->args = g_strsplit (args, " ", 0);
  spec->working_dir = g_strdup (g_get_user_state_dir ());
  return spec;
}

static void
learn (const char *program, const char *args, const char *item)
{
  g_autoptr (InfJobSpec) spec = make_spec (program, args);

  g_assert_true (inf_learned_software_add (g_get_user_state_dir (), spec, &no_findings,
                                           (const char *const[]){ item, NULL }, NULL));
}

static guint
count_learned (const char *program, const char *args)
{
  g_autoptr (InfJobSpec) spec = make_spec (program, args);
  g_auto (GStrv) items = inf_learned_software_load (g_get_user_state_dir (), spec, &no_findings);

  return g_strv_length (items);
}

static void
test_belongs_to_script (void)
{
  g_autofree char *first = g_build_filename (g_get_user_state_dir (), "a.py", NULL);
  g_autofree char *second = g_build_filename (g_get_user_state_dir (), "b.py", NULL);

  g_mkdir_with_parents (g_get_user_state_dir (), 0700);
  g_assert_true (g_file_set_contents (first, "", 0, NULL));
  g_assert_true (g_file_set_contents (second, "", 0, NULL));
  learn ("/usr/bin/python3", "a.py 1", "python scipy");
  learn ("/usr/bin/python3", "a.py 2", "python scipy");
  learn ("/opt/solver", "a.py", "command bc");

  g_assert_cmpuint (count_learned ("/usr/bin/python3", "-u ./a.py b.py"), ==, 1);
  g_assert_cmpuint (count_learned ("/usr/bin/python3", "b.py"), ==, 0);
  g_assert_cmpuint (count_learned ("/opt/env/bin/python3", "a.py"), ==, 0);
  g_assert_cmpuint (count_learned ("/opt/solver", "b.py"), ==, 1);
}

static void
test_is_bounded (void)
{
  g_autofree char *path = g_build_filename (g_get_user_state_dir (), "learned-software", NULL);
  guint n_programs = 0;

  for (guint i = 0; i < INF_LEARNED_MAX_PROGRAMS + 5; i++)
    {
      g_autofree char *program = g_strdup_printf ("/opt/%u", i);

      learn (program, "", "command bc");
    }
  for (guint i = 0; i < INF_LEARNED_MAX_ITEMS + 5; i++)
    {
      g_autofree char *item = g_strdup_printf ("command c%u", i);

      learn ("/opt/solver", "", item);
    }
  g_assert_cmpuint (count_learned ("/opt/solver", ""), ==, INF_LEARNED_MAX_ITEMS);

  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);
  for (const char *name; (name = g_dir_read_name (dir)); n_programs++)
    {
      g_autofree char *file = g_build_filename (path, name, NULL);

      g_assert_no_errno (g_utime (file, &(struct utimbuf){ 1, 1 }));
    }
  g_assert_cmpuint (n_programs, ==, INF_LEARNED_MAX_PROGRAMS);
  g_assert_cmpuint (count_learned ("/opt/solver", ""), ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  isolated_dirs_add_test ("/learned-software/belongs-to-script", test_belongs_to_script);
  isolated_dirs_add_test ("/learned-software/is-bounded", test_is_bounded);
  return g_test_run ();
}
