#include "grid/detect/inf-python-imports.h"
#include "grid/detect/inf-script-scan.h"
#include "grid/detect/inf-source-file.h"

#include "common/inf-error.h"

#include "tests/isolated-dirs.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/stat.h>

/* Each test has a home directory with the working directory "work", which is an input, and fake
 * interpreters in "opt/bin". Paths are relative to the home directory. */

#define SITE ".local/lib/python3.9/site-packages/"
#define ELF "\177ELF"

static char *none[] = { NULL };
static char *approved[2];
static char *installations[4];
static const InfJobFindings findings
    = { .chosen_inputs = none, .chosen_software = approved, .installations = installations };

static InfPackageDb *package_db;

static char *
in_home (const char *name)
{
  return g_canonicalize_filename (name, g_get_home_dir ());
}

static void
put (const char *name, const char *text)
{
  g_autofree char *path = in_home (name);
  g_autofree char *dir = g_path_get_dirname (path);
  g_autoptr (GString) content = g_string_new (text);

  g_string_replace (content, "@HOME@", g_get_home_dir (), 0);
  g_assert_no_errno (g_mkdir_with_parents (dir, 0700));
  g_assert_true (g_file_set_contents_full (path, content->str, -1, 0, 0700, NULL));
}

/* Replaces the approved software. Other tests have another home directory. */
static void
approve (const char *name)
{
  inf_set_string (&approved[0], in_home (name));
}

/* @command: the program's path, and its arguments */
static InfJobSpec *
make_spec (const char *command, const char *variable)
{
  static const char *const programs[]
      = { "python3.9", "Rscript", "R", "perl", "sh", "env", "timeout", "awk", "bc", "dc", "jq" };
  g_autoptr (GString) env = g_string_new ("PATH=@HOME@/opt/bin");
  g_auto (GStrv) argv = NULL;

  for (gsize i = 0; i < G_N_ELEMENTS (programs); i++)
    {
      g_autofree char *name = g_strconcat ("opt/bin/", programs[i], NULL);

      put (name, ELF);
    }
  inf_set_string (&installations[0], in_home ("opt"));
  inf_set_string (&installations[1], in_home (".local/lib"));
  inf_set_string (&installations[2], in_home ("perl5"));
  g_assert_true (g_shell_parse_argv (command, NULL, &argv, NULL));

  g_autofree char *program = in_home (argv[0]);
  InfJobSpec *spec = inf_job_spec_new (INF_PROGRAM_OWN, program);
  g_strfreev (spec->args);
  spec->args = g_strdupv (argv + 1);
  spec->has_strict_umask = TRUE;
  spec->home_dir = in_home (".");
  spec->working_dir = in_home ("work");
  inf_job_spec_add_input (spec, "work", spec->working_dir);
  if (variable)
    g_string_append_printf (env, " %s", variable);
  g_string_replace (env, "@HOME@", g_get_home_dir (), 0);
  g_strfreev (spec->software_env);
  spec->software_env = g_strsplit (env->str, " ", 0);
  return spec;
}

static int
compare_paths (gconstpointer a, gconstpointer b)
{
  return strcmp (*(char *const *)a, *(char *const *)b);
}

/* Compares the paths in the home directory, in sorted order. */
static void
assert_paths (GPtrArray *paths, const char *expected)
{
  g_autoptr (GString) found = g_string_new (NULL);

  g_ptr_array_sort (paths, compare_paths);
  for (guint i = 0; i < paths->len; i++)
    if (g_str_has_prefix (paths->pdata[i], g_get_home_dir ()))
      g_string_append_printf (found, "%s%s", found->len ? " " : "",
                              (char *)paths->pdata[i] + strlen (g_get_home_dir ()) + 1);
  g_string_replace (found, SITE, "site/", 0);
  g_string_replace (found, "opt/bin/", "", 0);
  g_assert_cmpstr (found->str, ==, expected);
}

static void
assert_scan (const char *command, const char *variable, const char *expected)
{
  g_autoptr (InfJobSpec) spec = make_spec (command, variable);
  g_autoptr (GPtrArray) paths = inf_script_scan (spec, &findings, package_db, spec->program,
                                                 (const char *const *)spec->args, NULL, NULL, NULL);

  assert_paths (paths, expected);
}

static void
test_shebangs_and_wrappers (void)
{
  put (SITE "a.py", "");
  put ("work/a", "#!@HOME@/opt/bin/env python3.9\nimport a\n");
  put ("work/b", "#! @HOME@/opt/bin/env -S X=1 python3.9 -u\nimport a\n");
  assert_scan ("work/a", NULL, "site/a.py env python3.9");
  assert_scan ("work/b", NULL, "site/a.py env python3.9");
  assert_scan ("opt/bin/timeout -s KILL 10 ./a", NULL, "site/a.py env python3.9");
  assert_scan ("opt/bin/env PYTHONNOUSERSITE=1 ./a", NULL, "python3.9");
}

static void
test_shell (void)
{
  put ("work/job.sh", "HERE=$(dirname \"$0\")\nTOOL=${TOOL:-dc}\n"
                      "if true; then x=$(echo jq | awk 1); fi\n"
                      "2>/dev/null $TOOL\n\"$HERE/sub/inner.sh\" bc\n# jq\n./solver\n");
  put ("work/sub/inner.sh", "#!@HOME@/opt/bin/sh\nexec \"$@\"\n");
  put ("work/solver", ELF);
  assert_scan ("opt/bin/sh -eu job.sh", NULL, "awk bc dc work/solver");
  assert_scan ("opt/bin/sh -ec 'cd sub; time ./inner.sh jq'", NULL, "jq");

  put (SITE "a.py", "");
  put ("work/here.sh", "python3.9 - <<EOF\nimport a\nEOF\n");
  assert_scan ("opt/bin/sh here.sh", NULL, "site/a.py python3.9");
}

static void
test_job_script (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("work/job.sh", NULL);

  put ("work/job.sh", "#!@HOME@/opt/bin/sh -l\nmodule load x; scontrol show hostnames\n"
                      "time srun -J awk --mpi=pmix bc dc\nRUN='mpirun -np 4'\n"
                      "srun c; srun --chdir=.. d; srun awk; mpirun --path .. e\n"
                      "cd /; $RUN ./a : -np 1 $SLURM_SUBMIT_DIR/b\n");
  put ("work/a", ELF);
  put ("work/b", ELF);
  put ("work/c", ELF);
  put ("work/awk", ELF);
  put ("d", ELF);
  put ("e", ELF);
  put ("opt/bin/module", ELF);
  put ("opt/bin/scontrol", ELF);
  put ("opt/bin/mpirun", ELF);
  g_assert_no_errno (chmod (spec->program, 0600));
  spec->is_script = TRUE;
  g_autoptr (GPtrArray) paths
      = inf_script_scan (spec, &findings, package_db, spec->program, NULL, NULL, NULL, NULL);
  assert_paths (paths, "d e awk bc sh work/a work/b work/c");
}

static void
test_values_are_not_programs (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("work/job.sh", NULL);

  put ("work/job.sh", "mpirun -n 2 --mca btl self --bind-to core bc\n"
                      "srun -J core -o ./log -u dc\nenv -u jq awk\n");
  put ("work/2", ELF);
  put ("work/self", ELF);
  put ("work/core", ELF);
  put ("work/log", ELF);
  spec->is_script = TRUE;
  g_autoptr (GPtrArray) paths
      = inf_script_scan (spec, &findings, package_db, spec->program, NULL, NULL, NULL, NULL);
  assert_paths (paths, "awk bc dc env");
}

static void
test_functions_hide_commands (void)
{
  put ("work/lib.sh", "function dc { :; }\n");
  put ("work/job.sh", ". ./lib.sh\nmain() { jq; time jq; dc; }\njq () { awk 1; }\nmain\n");
  assert_scan ("opt/bin/sh job.sh", NULL, "awk");
  assert_scan ("opt/bin/sh -c 'bc() { command bc -l; }; bc'", NULL, "bc");
}

static void
test_system_calls (void)
{
  put ("work/sim.py", "jq = app.system('jq')  # os.system('jq')\nos.system(f\"bc {x} | awk 1\")\n"
                      "subprocess.run(\n  ['dc', 'jq'])\n");
  assert_scan ("opt/bin/python3.9 -u sim.py", NULL, "awk bc dc");
  assert_scan ("opt/bin/perl -e 'system(\"bc\")'", NULL, "bc");
}

static void
test_own_scripts_are_not_software (void)
{
  put ("private/tool.sh", "awk 1\n");
  put ("private/main.py", "import secret\n");
  put ("private/secret.py", "import a\n");
  put (SITE "a.py", "");
  approve ("private/tool.sh");
  assert_scan ("opt/bin/sh -c '~/private/tool.sh'", NULL, "awk");
  /* An argument does not let the scan read a file. */
  assert_scan ("opt/bin/python3.9 ../private/main.py", NULL, "");
  put (".bashrc", "jq\n");
  assert_scan ("opt/bin/sh -c '. ~/.bashrc; . ~/private/tool.sh'", NULL, "awk");
}

static void
test_python_imports (void)
{
  g_auto (GStrv) imports = inf_source_parse_text ("\"\"\"\nimport no\n\"\"\"\n"
                                                  "import a.b as c, d  # import no\n"
                                                  "from e import (f,\n  g as h)\n"
                                                  "from .. import i; from .j import *\n"
                                                  "try: import k\n"
                                                  "def f():\n  import l\n\n  x = 'import no'\n"
                                                  "if TYPE_CHECKING:\n  import m\n"
                                                  "importlib.import_module('n')\n"
                                                  "import_module('no' + x)\nimportant = 1\n",
                                                  inf_python_list_imports);
  g_autofree char *found = g_strjoinv (" ", imports);

  g_assert_cmpstr (found, ==, "a.b d e.f e.g ..i .j k ?l ?m n");
}

/* The calls would use up the scan's steps. */
static void
test_commands_after_a_recursive_script (void)
{
  put ("work/split.sh", "#!@HOME@/opt/bin/sh\n./split.sh a$1; ./split.sh b$1; ./split.sh c$1\n"
                        "./split.sh d$1; ./split.sh e$1; ./split.sh f$1; bc\n");
  put ("work/job.sh", "./split.sh; jq\n");
  assert_scan ("opt/bin/sh job.sh", NULL, "bc jq");
}

static void
test_python_file_from_windows (void)
{
  g_autofree char *path = g_build_filename (g_get_tmp_dir (), "marked-XXXXXX", NULL);
  guint64 read_bytes = 0;

  g_close (g_mkstemp (path), NULL);
  g_assert_true (g_file_set_contents (path, "\ufeffimport a\r\nimport b\rimport c", -1, NULL));
  g_auto (GStrv) imports = inf_source_parse (path, inf_python_list_imports, &read_bytes);
  g_assert_no_errno (g_unlink (path));
  g_assert_cmpstrv (imports, ((const char *[]){ "a", "b", "c", NULL }));
}

static void
put_user_site (void)
{
  put (SITE "num/__init__.py", "from . import core\ndef plot():\n  import optional\n");
  put (SITE "num/core.py", "import undeclared\n");
  put (SITE "num/tests.py", "import optional\n");
  put (SITE "num.libs/libblas.so", ELF);
  put (SITE "num-1.dist-info/RECORD",
       "num/core.py,,\nnum.libs/libblas.so,,\nnum-1.dist-info/RECORD,,\n../../../bin/num,,\n");
  put (SITE "num-1.dist-info/METADATA",
       "Requires-Dist: Re.Quired (>=1)\nRequires-Dist: optional; extra == 'test'\n");
  put (SITE "re_quired-2.dist-info/RECORD", "required.py,,\n");
  put (SITE "optional-2.dist-info/RECORD", "optional.py,,\n");
  put (SITE "required.py", "");
  put (SITE "undeclared.py", "");
  put (SITE "optional.py", "");
}

static void
test_python_user_site (void)
{
  static const char expected[]
      = "site/num site/num-1.dist-info site/num.libs site/re_quired-2.dist-info "
        "site/required.py site/undeclared.py";

  put_user_site ();
  put ("work/sim.py", "def main():\n  import model\n");
  put ("work/model.py", "from num import array\n");
  assert_scan ("opt/bin/python3.9 -W ignore sim.py", NULL, expected);
  assert_scan ("opt/bin/python3.9 -um sim", NULL, expected);
  assert_scan ("opt/bin/python3.9 -m mpi4py sim.py", NULL, expected);
  assert_scan ("opt/bin/python3.9 -c 'import os; import num'", NULL, expected);

  put ("work/model.py", "import optional\n");
  assert_scan ("opt/bin/python3.9 sim.py", NULL, "site/optional-2.dist-info site/optional.py");
}

static void
test_python_search_path (void)
{
  put ("lib/a.py", "");
  put ("lib/unused.py", "");
  put (SITE "a.py", "");
  assert_scan ("opt/bin/python3.9 -c 'import a'", "PYTHONPATH=@HOME@/lib", "lib/a.py");
  put (SITE "usercustomize.py", "");
  assert_scan ("opt/bin/python3.9 -c pass", NULL, "site/usercustomize.py");
}

static void
put_distribution (const char *name, const char *requirements, const char *group)
{
  g_autofree char *module = g_strdup_printf (SITE "%s.py", name);
  g_autofree char *record = g_strdup_printf (SITE "%s-1.dist-info/RECORD", name);
  g_autofree char *metadata = g_strdup_printf (SITE "%s-1.dist-info/METADATA", name);
  g_autofree char *points = g_strdup_printf (SITE "%s-1.dist-info/entry_points.txt", name);
  g_autofree char *points_text = g_strdup_printf ("[%s]\nx = %s:main [y]\n", group, name);

  put (module, "");
  put (record, module + strlen (SITE));
  put (metadata, requirements);
  put (points, points_text);
}

static void
test_python_plugins_and_extras (void)
{
  put_distribution ("a", "Requires-Dist: b; extra == \"fast\"\n", "console_scripts");
  put_distribution ("b", "Requires-Dist: c\nRequires-Dist: no; extra == 'x'\n", "console_scripts");
  put_distribution ("c", "", "console_scripts");
  put_distribution ("d", "Requires-Dist: no; extra == 'x'\n", "a11");
  put_distribution ("e", "", "formats");
  put_distribution ("no", "", "b.backends");
  put_distribution ("nor", "", "apples");
  put (SITE "a.py", "import importlib.metadata\nimportlib.metadata.entry_points(group='formats')");
  assert_scan ("opt/bin/python3.9 -m a", NULL,
               "site/a-1.dist-info site/a.py site/b-1.dist-info site/b.py site/c-1.dist-info "
               "site/c.py site/d-1.dist-info site/d.py site/e-1.dist-info site/e.py");
}

static void
test_venv (void)
{
  put (SITE "a.py", "");
  put ("env/bin/python", ELF);
  put ("env/bin/activate", "");
  put ("env/lib/python3.9/site-packages/b.py", "import a\n");
  put ("env/pyvenv.cfg", "home = @HOME@/opt/bin\ninclude-system-site-packages = false\n");
  assert_scan ("env/bin/python -c 'import b'", NULL, "");
  put ("env/pyvenv.cfg", "home = @HOME@/opt/bin\ninclude-system-site-packages = true\n");
  approve ("env");
  assert_scan ("opt/bin/sh -c '. ~/env/bin/activate; python -m b'", NULL,
               "site/a.py env/bin/python");
}

static void
put_r_package (const char *dir)
{
  g_autofree char *marker = g_build_filename (dir, "Meta/package.rds", NULL);

  put (marker, "");
}

/* Compares the software that a job gets although it may not use it. */
static void
assert_optional (const char *command, const char *variable, const char *expected)
{
  g_autoptr (InfJobSpec) spec = make_spec (command, variable);
  g_autoptr (GPtrArray) own_files = g_ptr_array_new_with_free_func (g_free);
  g_autoptr (GPtrArray) optional = g_ptr_array_new_with_free_func (g_free);
  InfScanNotes notes = { .own_files = own_files, .optional = optional };

  g_ptr_array_unref (inf_script_scan (spec, &findings, package_db, spec->program,
                                      (const char *const *)spec->args, &notes, NULL, NULL));
  assert_paths (optional, expected);
}

static void
test_r (void)
{
  put ("opt/lib/R/library/base/DESCRIPTION", "Package: base\nVersion: 4.2.2\n");
  put_r_package ("R/x-linux-gnu-library/4.2/a");
  put_r_package ("R/x-linux-gnu-library/4.1/old");
  put_r_package ("mixed/b");
  put_r_package ("mixed/c.d");
  put ("mixed/notes/taxes.csv", "");
  put ("work/fit.R", "cat('#'); source('more.R') # Rcpp Rmpi\n");
  assert_optional ("opt/bin/Rscript fit.R", NULL,
                   "R/x-linux-gnu-library/4.2 R/x-linux-gnu-library/4.2/a");
  assert_optional ("opt/bin/R", "R_LIBS_USER=~/mixed", "mixed/b mixed/c.d");

  put ("opt/bin/g++", ELF);
  put ("opt/bin/make", ELF);
  put ("R/x-linux-gnu-library/4.2/Rmpi/libs/Rmpi.so", ELF);
  assert_scan ("opt/bin/Rscript --vanilla fit.R", NULL, "");
  put ("work/more.R", "library(\"doMPI\")\n");
  assert_scan ("opt/bin/R -f fit.R", NULL, "R/x-linux-gnu-library/4.2/Rmpi/libs/Rmpi.so");
  assert_scan ("opt/bin/Rscript -e 'cppFunction(code)'", NULL, "g++ make");
  assert_scan ("opt/bin/Rscript -e '# sourceCpp(name)'", NULL, "");
  put ("work/R/build.R", "Rcpp::sourceCpp(\"fit.cpp\")\n");
  assert_scan ("opt/bin/Rscript -e 'source(name)'", NULL, "g++ make");
}

static void
test_perl (void)
{
  put ("perl5/A/B.pm", "use C;\n=head1 X\n\nuse Unused;\n\n=cut\n");
  put ("perl5/C.pm", "");
  put ("perl5/Unused.pm", "");
  put ("work/lib/Own.pm", "use strict; use parent 'A::B';\n");
  put ("work/a.pl", "use Own;\n");
  assert_scan ("opt/bin/perl -w a.pl", "PERL5LIB=@HOME@/perl5", "perl5/A/B.pm perl5/C.pm");
  assert_scan ("opt/bin/perl -MC -ne print", "PERL5LIB=@HOME@/perl5", "perl5/C.pm");
}

static void
assert_missing (const char *item, gboolean is_found, const char *expected)
{
  g_autoptr (InfJobSpec) spec
      = make_spec ("opt/bin/python3.9 main.py",
                   "PYTHONPATH=@HOME@/lib PERL5LIB=@HOME@/lib LD_LIBRARY_PATH=@HOME@/lib:");
  g_autofree char *path = NULL;
  InfMissing missing;

  g_assert_true (inf_missing_from_text (item, &missing));
  g_autoptr (GPtrArray) paths
      = inf_script_scan_missing (spec, &findings, package_db, NULL, &missing, &path, NULL, NULL);
  g_assert_cmpint (path != NULL, ==, is_found);
  assert_paths (paths, expected);
}

static void
test_finds_missing_software (void)
{
  put_user_site ();
  put ("lib/Model.pm", "");
  put ("lib/notes.so", "text");
  put ("lib/libplugin.so", ELF);
  put ("work/settings.py", "");
  assert_missing ("python optional", TRUE, "site/optional-2.dist-info site/optional.py");
  assert_missing ("library libplugin.so", TRUE, "lib/libplugin.so");
  assert_missing ("python num.absent", FALSE, "");
  assert_missing ("python settings", TRUE, "");
  assert_missing ("perl Model", TRUE, "lib/Model.pm");
  assert_missing ("library notes.so", FALSE, "");
  assert_missing ("command jq", TRUE, "jq");
}

static void
test_missing_software_is_sought_as_the_job_would (void)
{
  static const char *const items[][2]
      = { { "command tool", "own/tool" }, { "library libtool.so", "own/libtool.so" } };
  g_autoptr (InfJobSpec) spec
      = make_spec ("/bin/sh -c 'export PATH=~/own:/bin LD_LIBRARY_PATH=~/own; sleep $(x)'", NULL);
  g_autofree char *library = in_home ("own/libtool.so");

  put ("own/tool", ELF);
  approve ("own");
  g_assert_no_errno (symlink ("/bin/sh", library));
  for (gsize i = 0; i < G_N_ELEMENTS (items); i++)
    {
      g_autofree char *path = NULL, *expected = in_home (items[i][1]);
      InfMissing missing;

      g_assert_true (inf_missing_from_text (items[i][0], &missing));
      g_ptr_array_unref (
          inf_script_scan_missing (spec, &findings, package_db, NULL, &missing, &path, NULL, NULL));
      g_assert_cmpstr (path, ==, expected);
    }
}

static void
test_hostile_scripts_end (void)
{
  g_autofree char *fifo = in_home ("work/fifo.py");

  put ("work/loop", "#!@HOME@/work/loop\n");
  put ("work/bomb.sh", "#!@HOME@/opt/bin/sh\nA=$1$1$1$1\n. ./bomb.sh\n. /dev/zero\n"
                       "./bomb.sh a$1; ./bomb.sh b$1; ./bomb.sh c$1\n${ $( ${A");
  put ("work/a.py", "import fifo, a\nfrom ............ import x\n'''");
  g_assert_no_errno (mkfifo (fifo, 0600));
  assert_scan ("work/loop", NULL, "");
  assert_scan ("work/bomb.sh x", NULL, "sh");
  assert_scan ("opt/bin/python3.9 a.py", NULL, "");
}

static void
test_cancel (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("opt/bin/sh -c awk", NULL);
  g_autoptr (InfCopy) copy = inf_copy_new ();
  g_autoptr (GError) error = NULL;

  inf_copy_cancel (copy);
  g_assert_null (
      inf_script_scan (spec, &findings, package_db, spec->program, NULL, NULL, copy, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
}

/* numpy's test suite and build tools import many other packages. Debian suggests only pytest. */
static void
test_debian_numpy (void)
{
  g_autoptr (InfJobSpec) spec = make_spec ("/usr/bin/python3 -c 'import numpy'", NULL);
  gboolean has_extension = FALSE;

  if (!g_file_test ("/usr/lib/python3/dist-packages/numpy", G_FILE_TEST_EXISTS))
    {
      g_test_skip ("python3-numpy is not installed");
      return;
    }
  g_autoptr (GPtrArray) paths = inf_script_scan (spec, &findings, package_db, spec->program,
                                                 (const char *const *)spec->args, NULL, NULL, NULL);
  for (guint i = 0; i < paths->len; i++)
    {
      const char *path = paths->pdata[i];

      has_extension |= strstr (path, "/_multiarray_umath.") != NULL;
      if (strstr (path, "-packages/") && g_str_has_suffix (path, ".py") && !strstr (path, "pytest"))
        g_assert_nonnull (strstr (path, "-packages/numpy/"));
    }
  g_assert_true (has_extension);
}

/* One file selects a package, but an unowned module in the same place is needed as a whole. */
static void
test_unowned_module_in_usr (void)
{
  static const char numpy[] = "/usr/lib/python3/dist-packages/numpy";
  g_autoptr (InfJobSpec) spec = make_spec ("/usr/bin/python3 -c 'import numpy'", NULL);
  g_autoptr (InfPackageDb) no_packages = inf_package_db_read (g_get_home_dir (), g_get_home_dir ());
  const char *const *args = (const char *const *)spec->args;

  if (!inf_package_db_find_owner (package_db, numpy))
    {
      g_test_skip ("python3-numpy is not installed");
      return;
    }
  g_autoptr (GPtrArray) owned
      = inf_script_scan (spec, &findings, package_db, spec->program, args, NULL, NULL, NULL);
  g_autoptr (GPtrArray) unowned
      = inf_script_scan (spec, &findings, no_packages, spec->program, args, NULL, NULL, NULL);
  g_assert_false (g_ptr_array_find_with_equal_func (owned, numpy, g_str_equal, NULL));
  g_assert_true (g_ptr_array_find_with_equal_func (unowned, numpy, g_str_equal, NULL));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, G_TEST_OPTION_ISOLATE_DIRS, NULL);
  package_db = inf_package_db_read ("/var/lib/dpkg", "/dev/null");
  isolated_dirs_add_test ("/script-scan/shebangs-and-wrappers", test_shebangs_and_wrappers);
  isolated_dirs_add_test ("/script-scan/shell", test_shell);
  isolated_dirs_add_test ("/script-scan/job-script", test_job_script);
  isolated_dirs_add_test ("/script-scan/values-are-not-programs", test_values_are_not_programs);
  isolated_dirs_add_test ("/script-scan/functions-hide-commands", test_functions_hide_commands);
  isolated_dirs_add_test ("/script-scan/system-calls", test_system_calls);
  isolated_dirs_add_test ("/script-scan/own-scripts-are-not-software",
                          test_own_scripts_are_not_software);
  isolated_dirs_add_test ("/script-scan/python-imports", test_python_imports);
  isolated_dirs_add_test ("/script-scan/python-user-site", test_python_user_site);
  isolated_dirs_add_test ("/script-scan/python-search-path", test_python_search_path);
  isolated_dirs_add_test ("/script-scan/python-plugins-and-extras", test_python_plugins_and_extras);
  isolated_dirs_add_test ("/script-scan/venv", test_venv);
  isolated_dirs_add_test ("/script-scan/r", test_r);
  isolated_dirs_add_test ("/script-scan/perl", test_perl);
  isolated_dirs_add_test ("/script-scan/finds-missing-software", test_finds_missing_software);
  isolated_dirs_add_test ("/script-scan/missing-software-is-sought-as-the-job-would",
                          test_missing_software_is_sought_as_the_job_would);
  isolated_dirs_add_test ("/script-scan/hostile-scripts-end", test_hostile_scripts_end);
  isolated_dirs_add_test ("/script-scan/commands-after-a-recursive-script",
                          test_commands_after_a_recursive_script);
  isolated_dirs_add_test ("/script-scan/python-file-from-windows", test_python_file_from_windows);
  isolated_dirs_add_test ("/script-scan/cancel", test_cancel);
  isolated_dirs_add_test ("/script-scan/debian-numpy", test_debian_numpy);
  isolated_dirs_add_test ("/script-scan/unowned-module-in-usr", test_unowned_module_in_usr);
  int status = g_test_run ();
  inf_package_db_unref (package_db);
  return status;
}
