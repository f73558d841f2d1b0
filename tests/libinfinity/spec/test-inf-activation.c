#include "libinfinity/spec/inf-activation.h"
#include "libinfinity/spec/inf-job-file.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "libinfinity/spec/inf-job-file.h"
#include "libinfinity/spec/inf-job-script.h"
#include "libinfinity/spec/inf-pyenv.h"

#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

typedef struct
{
  char *dir;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("inf-activation-XXXXXX", NULL);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

/* Replaces "DIR" in @text by the fixture's directory. */
static char *
expand (Fixture *fixture, const char *text)
{
  GString *expanded = g_string_new (text);

  g_string_replace (expanded, "DIR/", "\1/", 0);
  g_string_replace (expanded, "\1", fixture->dir, 0);
  return g_string_free (expanded, FALSE);
}

static void
make_file (Fixture *fixture, const char *name, const char *content, int mode)
{
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
  g_autofree char *parent = g_path_get_dirname (path);

  g_assert_cmpint (g_mkdir_with_parents (parent, 0700), ==, 0);
  g_assert_true (g_file_set_contents (path, content, -1, NULL));
  g_assert_cmpint (g_chmod (path, mode), ==, 0);
}

static void
test_selects_variables (void)
{
  static const char *const passed[] = { "PATH=/home/u/env/bin:/usr/bin",
                                        "CONDA_PREFIX=/home/u/env",
                                        "PYTHONPATH=my modules:other modules",
                                        "SEED=7",
                                        "TOL=-1.00000000000000000e-12",
                                        "METHOD=sixteen-letters!",
                                        "EMPTY=",
                                        "TEMP=300",
                                        "MAX_TOKENS=512",
                                        "JULIA_LOAD_PATH=@:@env:@stdlib",
                                        "KEYFRAMES=1,2",
                                        "BETAS=0.1,0.2,0.5,0.75,0.9",
                                        "SIZES=[1024, 2048, 4096, 8192]",
                                        "STEPS=1e-3 1e-4 1e-5 1e-6",
                                        "DATA_PATH=/data/my project/T=300::./more",
                                        "INPUT=Equilibration_300K.in",
                                        "OUT=results/production_run",
                                        "LANG=de_DE.ISO-8859-15@euro",
                                        "TZ=America/Argentina/Cordoba",
                                        NULL };
  static const char *const withheld[] = { "NOTE=seventeen letters",
                                          "BLOB=wJalrXUtnFEMI/K7MDENG/bPxRfiCY",
                                          "MIXED=/home/u/env:hunter2",
                                          "HOOK=https://example.org/a/b",
                                          "RUN=/usr/bin/mysql -phunter2",
                                          "LATIN=caf\xe9",
                                          "AWS_SECRET_ACCESS_KEY=abc",
                                          "API_TOKEN_FILE=/home/u/token",
                                          "MYSQL_PWD=a",
                                          "DBPW=a",
                                          "GH_PAT=a",
                                          "db_pw=1",
                                          "SIM_PIN=1234",
                                          "DB_PASSWORD=123456",
                                          "SSHPASS=1234",
                                          "MAX_TOKENS=512a",
                                          "BETAS=0.1,0.2,0.5,0.75,secret",
                                          "DB=pg://me:a@db",
                                          "LOGIN=me:a@db",
                                          "CONN=u=me;pwd=a",
                                          "CLASSPATH=https://me:secret@example.org/a.jar",
                                          "HOME=/home/u",
                                          "TMPDIR=/tmp",
                                          "TEMP=/tmp",
                                          "https_proxy=proxy:80",
                                          "SLURM_NTASKS=2",
                                          "DISPLAY=:0",
                                          "XDG_RUNTIME_DIR=/run/user/1",
                                          "SHLVL=1",
                                          "BASH_ENV=/a",
                                          "BASH_FUNC_f%%=() { :; }",
                                          "f=() { :; }",
                                          "OMPI_COMM_WORLD_RANK=0",
                                          "PMI_FD=3",
                                          "OMP_NUM_THREADS=64",
                                          "CONDA_SHLVL=1",
                                          "LD_PRELOAD=/a.so",
                                          "no variable",
                                          NULL };
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  g_strv_builder_addv (builder, (const char **)withheld);
  g_strv_builder_addv (builder, (const char **)passed);
  g_auto (GStrv) environment = g_strv_builder_end (builder);
  g_auto (GStrv) selected = inf_activation_select ((const char *const *)environment, NULL);
  g_assert_cmpstrv (selected, passed);
}

static void
test_export_only_narrows (void)
{
  static const char *const environment[]
      = { "PATH=/bin", "A=1", "B=2", "LANG=C", "HOME=/h", "TOKEN=t", "LONG=this may be a secret",
          NULL };
  static const char *const cases[][2] = {
    { "'export': <['ALL']>", "PATH=/bin A=1 B=2 LANG=C" },
    { "'export': <['NONE']>", "PATH=/bin" },
    { "'export': <['B', 'HOME', 'UNSET']>", "PATH=/bin B=2" },
    { "'export': <['TOKEN']>, 'env': <['TOKEN=t']>", "PATH=/bin" },
    { "'export': <['ALL', 'TOKEN']>", NULL },
    { "'export': <['LONG']>", NULL },
    { "'no-software': <true>", "A=1 B=2" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = g_strdup_printf ("{'program': <'a'>, %s}", cases[i][0]);
      g_autoptr (InfJobSpec) spec
          = inf_job_spec_from_dictionary (g_variant_new_parsed (text), NULL);
      g_autofree char *passed = inf_activation_pass_variables (spec, environment, NULL)
                                    ? g_strjoinv (" ", spec->software_env)
                                    : NULL;

      g_assert_cmpstr (passed, ==, cases[i][1]);
    }
}

static void
test_lists_withheld (void)
{
  g_autofree char *long_value = g_strnfill (5000, 'x');
  g_autofree char *large = g_strconcat ("LARGE=", long_value, NULL);
  const char *const environment[]
      = { "PATH=/bin",     "A=1",       "DISPLAY=a value of this desktop",
          "TOKEN=t",       "NO_TOKEN=", "NOTE=seventeen letters",
          "LATIN=caf\xe9", large,       NULL };
  static const char *const cases[][2] = {
    { "'export': <['ALL']>", "TOKEN,NOTE=seventeen letters,LATIN,LARGE" },
    { "'export': <['A']>", "" },
    { "'env': <['TOKEN=t', 'NOTE=n']>", "LATIN,LARGE" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *text = g_strdup_printf ("{'program': <'a'>, %s}", cases[i][0]);
      g_autoptr (InfJobSpec) spec
          = inf_job_spec_from_dictionary (g_variant_new_parsed (text), NULL);

      g_assert_true (inf_activation_pass_variables (spec, environment, NULL));
      g_autofree char *withheld = g_strjoinv (",", spec->withheld_env);
      g_assert_cmpstr (withheld, ==, cases[i][1]);
      g_autofree char *job_file = inf_job_file_format (spec, "/");
      g_assert_null (strstr (job_file, "seventeen"));
    }
}

static void
test_rejects_invalid_encoding (void)
{
  static const char *const environment[] = { "PYTHONPATH=/caf\xe9", NULL };
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_activation_select (environment, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_switches_prefix (Fixture *fixture, gconstpointer data)
{
  static const char *const before[]
      = { "PATH=/old/bin:/usr/bin", "VIRTUAL_ENV=/old", "PROJ_DATA=/old/proj", NULL };
  g_autofree char *prefix = expand (fixture, "DIR/sim");
  g_autofree char *expected = expand (
      fixture, "PATH=DIR/sim/bin:/usr/bin GDAL_DATA=DIR/sim/share/gdal CONDA_PREFIX=DIR/sim");
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_activation_switch_prefix (before, prefix, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  make_file (fixture, "sim/conda-meta/history", "", 0600);
  make_file (fixture, "sim/share/gdal/a", "", 0600);
  make_file (fixture, "sim/etc/conda/activate.d/gdal.sh",
             "  export GDAL_DATA=\"${CONDA_PREFIX}/share/gdal\"\n"
             "export MISSING=$CONDA_PREFIX/Library\nexport PYTHONPATH=$CONDA_PREFIX/..\n",
             0600);
  g_auto (GStrv) after = inf_activation_switch_prefix (before, prefix, NULL);
  g_autofree char *text = g_strjoinv (" ", after);
  g_assert_cmpstr (text, ==, expected);
  g_auto (GStrv) none = inf_activation_switch_prefix (before, "", NULL);
  g_assert_cmpstrv (none, ((const char *[]){ "PATH=/usr/bin", NULL }));
}

static void
assert_pyenv_path (Fixture *fixture, const char *expected)
{
  g_autofree char *before = expand (fixture, "DIR/pyenv/shims:/usr/bin");
  g_autofree char *after = expand (fixture, expected);
  g_autofree char *working_dir = expand (fixture, "DIR/project/run");
  g_auto (GStrv) environment
      = inf_pyenv_replace_shims (g_environ_setenv (NULL, "PATH", before, TRUE), working_dir);

  g_assert_cmpstr (g_environ_getenv (environment, "PATH"), ==, after);
}

static void
test_chooses_the_version_of_pyenv (Fixture *fixture, gconstpointer data)
{
  make_file (fixture, "pyenv/shims/python", "", 0700);
  make_file (fixture, "pyenv/versions/3.11.9/bin/python", "", 0700);
  make_file (fixture, "pyenv/versions/3.11.10/bin/python", "", 0700);
  make_file (fixture, "pyenv/version", "system\n", 0600);
  assert_pyenv_path (fixture, "/usr/bin");
  make_file (fixture, "pyenv/version", "3.11.9\n", 0600);
  assert_pyenv_path (fixture, "DIR/pyenv/versions/3.11.9/bin:/usr/bin");
  make_file (fixture, "project/.python-version", "3.11\n", 0600);
  assert_pyenv_path (fixture, "DIR/pyenv/versions/3.11.10/bin:/usr/bin");
  make_file (fixture, "project/.python-version", "3.1\n", 0600);
  assert_pyenv_path (fixture, "DIR/pyenv/shims:/usr/bin");
}

static void
test_finds_programs_as_a_shell_does (Fixture *fixture, gconstpointer data)
{
  g_autofree char *text
      = expand (fixture, "{'program': <'a'>, 'software-env': <['PATH=DIR/a:DIR/b:DIR/c']>}");
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (g_variant_new_parsed (text), NULL);
  g_autofree char *link = expand (fixture, "DIR/c/tool");
  g_autoptr (GError) denied = NULL, missing = NULL;

  make_file (fixture, "a/tool/file", "", 0700);
  make_file (fixture, "b/tool", "", 0600);
  make_file (fixture, "c/real", "", 0700);
  g_assert_null (inf_activation_find_program (spec, "tool", &denied));
  g_assert_error (denied, G_FILE_ERROR, G_FILE_ERROR_ACCES);
  g_assert_null (inf_activation_find_program (spec, "sh", &missing));
  g_assert_error (missing, G_FILE_ERROR, G_FILE_ERROR_NOENT);
  g_assert_cmpint (symlink ("real", link), ==, 0);
  g_autofree char *found = inf_activation_find_program (spec, "tool", NULL);
  g_assert_cmpstr (found, ==, link);
}

static InfJobSpec *
read_job_file (Fixture *fixture, const char *lines)
{
  g_autofree char *path = expand (fixture, "DIR/job/a" INF_JOB_FILE_SUFFIX);
  g_autofree char *text
      = g_strconcat ("[Infinity Job]\nVersion=1\nProgram=./job.sh\n", lines, NULL);

  make_file (fixture, "job/a" INF_JOB_FILE_SUFFIX, text, 0644);
  InfJobSpec *spec = inf_job_file_read (path, NULL);
  g_assert_nonnull (spec);
  return spec;
}

static gboolean
is_marked (const InfJobSpec *spec, const char *name)
{
  return g_strv_contains ((const char *const *)spec->script_variables, name);
}

static void
test_job_file_counts_as_a_script (Fixture *fixture, gconstpointer data)
{
  const char *const environment[] = { "PATH=/usr/bin", "PYTHONPATH=/lib", "HOME=/absent", NULL };
  const char *lines = "Activate=../env\nEnvironment=A=1;\nOutputs=.envrc;";

  make_file (fixture, "env/pyvenv.cfg", "", 0644);
  make_file (fixture, "job/job.sh", "#!/bin/sh\n#INFINITY -x B=2\n", 0755);
  g_autoptr (InfJobSpec) spec = read_job_file (fixture, lines);
  g_autofree char *prefix = g_strdup (spec->activate);
  g_assert_true (inf_activation_put (spec, environment, NULL));
  g_assert_true (inf_job_script_apply (spec, spec->program, NULL, NULL));
  g_assert_cmpstr (g_environ_getenv (spec->software_env, "VIRTUAL_ENV"), ==, prefix);
  g_assert_true (is_marked (spec, "A") && is_marked (spec, "B") && is_marked (spec, "VIRTUAL_ENV"));
  g_assert_false (is_marked (spec, "PYTHONPATH"));
  g_assert_true (spec->has_script_outputs);

  g_autoptr (InfJobSpec) chosen = read_job_file (fixture, lines);
  inf_job_spec_add_own_path (chosen, prefix);
  g_assert_true (inf_activation_put (chosen, environment, NULL));
  g_assert_false (is_marked (chosen, "VIRTUAL_ENV"));
}

static void
test_job_file_reads_no_secret (Fixture *fixture, gconstpointer data)
{
  static const char *const cases[] = { "Activate=by-file", "Activate=by-home", "Activate=tool",
                                       "WorkingDirectory=../other", "WorkingDirectory=link" };
  const char *const environment[] = { "PATH=/usr/bin", "HOME=/absent", "HF_TOKEN=marker", NULL };
  g_autofree char *link = expand (fixture, "DIR/job/link");

  make_file (fixture, "job/by-file/conda-meta/history", "", 0644);
  make_file (fixture, "job/by-file/etc/conda/activate.d/a.sh",
             "export R_ENVIRON_USER=$CONDA_PREFIX/settings\n", 0644);
  make_file (fixture, "job/by-file/settings", "R_LIBS=/${HF_TOKEN}\n", 0644);
  make_file (fixture, "job/by-home/conda-meta/history", "", 0644);
  make_file (fixture, "job/by-home/etc/conda/activate.d/a.sh", "export HOME=$CONDA_PREFIX\n", 0644);
  make_file (fixture, "job/by-home/.Renviron", "R_LIBS=/${HF_TOKEN}\n", 0644);
  make_file (fixture, "job/tool/conda-meta/marker", "", 0755);
  make_file (fixture, "job/tool/etc/conda/activate.d/a.sh",
             "export CONDA_EXE=$CONDA_PREFIX/conda-meta/marker\n", 0644);
  make_file (fixture, "other/.Renviron", "R_LIBS=/marker\n", 0644);
  g_assert_no_errno (symlink ("../other", link));
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfJobSpec) spec = read_job_file (fixture, cases[i]);

      g_test_message ("%s", cases[i]);
      g_assert_true (inf_activation_put (spec, environment, NULL));
      g_assert_null (g_environ_getenv (spec->software_env, "R_LIBS"));
      g_assert_null (g_environ_getenv (spec->tool_env, "CONDA_EXE"));
    }
}

#define ADD(name, function)                                                                        \
  g_test_add ("/activation/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/activation/selects-variables", test_selects_variables);
  g_test_add_func ("/activation/export-only-narrows", test_export_only_narrows);
  g_test_add_func ("/activation/lists-withheld", test_lists_withheld);
  g_test_add_func ("/activation/rejects-invalid-encoding", test_rejects_invalid_encoding);
  ADD ("switches-prefix", test_switches_prefix);
  ADD ("chooses-the-version-of-pyenv", test_chooses_the_version_of_pyenv);
  ADD ("finds-programs-as-a-shell-does", test_finds_programs_as_a_shell_does);
  ADD ("job-file-counts-as-a-script", test_job_file_counts_as_a_script);
  ADD ("job-file-reads-no-secret", test_job_file_reads_no_secret);
  return g_test_run ();
}
