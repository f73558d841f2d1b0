#include "grid/detect/inf-software-finder.h"

#include "common/inf-error.h"
#include "grid/detect/inf-learned-software.h"

#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

/* Each test has a directory that everyone can read, with "home" and the working directory
 * "home/work" in it. In paths and commands, "@" stands for that directory. */

#define LIBRARY "echo 'int f (void) { return 0; }' | cc -xc -shared -fPIC - "
#define CALLER "echo 'int f (void); int g (void) { return f (); }' | cc -xc -shared -fPIC - -xnone "
#define PROGRAM(call)                                                                              \
  "echo 'int " call " (void); int main (void) { return " call " (); }' | cc -xc - -xnone "
#define PLAIN_PROGRAM "echo 'int main (void) { return 0; }' | cc -xc - "
#define NOBODY_UID 65534

typedef struct
{
  char *top;
  InfJobSpec *spec;
  InfJobFindings *findings;
  InfSoftware *software;
  GStringChunk *strings;
  gboolean says_yes; /* whether the user approves all software that needs it */
} Fixture;

static char *cache_dir;

static char *
expand (Fixture *f, const char *text)
{
  g_autoptr (GString) expanded = g_string_new (text);

  g_string_replace (expanded, "@", f->top, 0);
  return g_string_chunk_insert (f->strings, expanded->str);
}

static void
shell (Fixture *f, const char *script)
{
  const char *argv[] = { "/bin/sh", "-ec", expand (f, script), NULL };
  int status;

  g_assert_true (g_spawn_sync (f->top, (char **)argv, NULL, G_SPAWN_DEFAULT, NULL, NULL, NULL, NULL,
                               &status, NULL));
  g_assert_cmpint (status, ==, 0);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  f->top = g_mkdtemp_full (g_strdup ("/tmp/inf-finder-XXXXXX"), 0755);
  f->strings = g_string_chunk_new (1024);
  shell (f, "mkdir -p home/work; echo secret >home/secret");
  f->findings = inf_job_findings_new ();
  f->spec = inf_job_spec_new (INF_PROGRAM_OWN, "/bin/true");
  f->spec->ranks = 1;
  f->spec->home_dir = g_strdup (expand (f, "@/home"));
  f->spec->working_dir = g_strdup (expand (f, "@/home/work"));
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  g_unsetenv ("DPKG_ADMINDIR");
  shell (f, "rm -rf @");
  g_free (f->top);
  inf_record_unref (f->spec);
  inf_record_unref (f->findings);
  inf_record_unref (f->software);
  g_string_chunk_free (f->strings);
}

static void
set_variable (Fixture *f, const char *name, const char *value)
{
  f->spec->software_env = g_environ_setenv (f->spec->software_env, name, expand (f, value), TRUE);
}

static void
set_with (Fixture *f, const char *names)
{
  g_strfreev (f->spec->with);
  f->spec->with = g_strsplit (expand (f, names), " ", -1);
}

static void
approve (Fixture *f)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (char **path = f->findings->chosen_software; path && *path; path++)
    {
      if (g_strv_contains ((const char *const *)f->software->unapproved, *path))
        g_error ("the user is asked about %s again", *path);
      g_strv_builder_add (builder, *path);
    }
  g_strv_builder_addv (builder, (const char **)f->software->unapproved);
  inf_set_strv (&f->findings->chosen_software, g_strv_builder_end (builder));
}

static GError *
try_to_find (Fixture *f, const char *program, InfCopy *progress)
{
  g_autoptr (InfSoftwareFinder) finder = inf_software_finder_new (cache_dir, NULL);
  const char *programs[] = { expand (f, program), NULL };
  GError *error = NULL;

  g_free (f->spec->program);
  f->spec->program = g_strdup (programs[0]);
  inf_record_unref (f->software);
  f->software
      = inf_software_finder_find (finder, f->spec, f->findings, programs, NULL, progress, &error);
  g_assert_true (!f->software != !error);
  if (f->software && !inf_software_finder_hash (finder, f->software, progress, &error))
    g_clear_pointer (&f->software, inf_record_unref);
  if (error || !f->says_yes || !f->software->unapproved[0])
    return error;
  approve (f);
  return try_to_find (f, program, progress);
}

static void
find (Fixture *f, const char *program)
{
  g_autoptr (GError) error = try_to_find (f, program, NULL);

  g_assert_no_error (error);
}

static void
assert_fails (Fixture *f, const char *program, InfError code, const char *text)
{
  g_autoptr (GError) error = try_to_find (f, program, NULL);

  g_assert_error (error, INF_ERROR, (int)code);
  if (!strstr (error->message, text))
    g_error ("'%s' is not in '%s'", text, error->message);
}

/* @paths: separated by spaces. Each must lead to something, unless it starts with "!" */
static void
assert_notice (Fixture *f, const char *part)
{
  g_assert_cmpuint (f->software->notices->len, >, 0);
  g_autofree char *text
      = inf_cause_explain (f->software->notices->pdata[0], INF_CAUSE_STYLE_TERMINAL);

  g_assert_nonnull (strstr (text, part));
}

static void
assert_sent (Fixture *f, const char *paths)
{
  g_auto (GStrv) each = g_strsplit (expand (f, paths), " ", -1);

  for (char **path = each; *path; path++)
    if (!inf_manifest_resolve (f->software->manifest, *path + (**path == '!')) != (**path == '!'))
      g_error ("expected %s", *path);
}

/* Checks that the user is asked about exactly @paths, and once. The job then gets them. */
static void
find_after_question (Fixture *f, const char *program, const char *paths)
{
  find (f, program);
  g_autofree char *asked = g_strjoinv (" ", f->software->unapproved);
  g_assert_cmpstr (asked, ==, expand (f, paths));
  approve (f);
  find (f, program);
  g_assert_null (f->software->unapproved[0]);
}

/* Checks the files that scripts name, about which the user may be asked. */
static void
assert_named (Fixture *f, const char *paths)
{
  g_auto (GStrv) each = g_strsplit (expand (f, paths), " ", -1);

  for (char **path = each; *path; path++)
    {
      gboolean is_expected = **path != '!';
      const char *name = is_expected ? *path : *path + 1;

      if (g_strv_contains ((const char *const *)f->software->named_files, name) != is_expected)
        g_error ("expected %s", *path);
    }
}

static void
assert_mount_points (Fixture *f, const char *expected)
{
  GPtrArray *points = f->software->manifest->mount_points;
  g_autoptr (GString) found = g_string_new (NULL);

  for (guint i = 0; i < points->len; i++)
    if (g_str_has_prefix (points->pdata[i], f->top))
      g_string_append_printf (found, "%s%s", found->len > 0 ? " " : "", (char *)points->pdata[i]);
  g_assert_cmpstr (found->str, ==, expand (f, expected));
}

static void
test_plain_program_needs_no_mpi (Fixture *f, gconstpointer data)
{
  shell (f, PLAIN_PROGRAM "-o home/work/a");
  find (f, "@/home/work/a");
  assert_sent (f, "/bin/sh /usr/bin/awk /etc/ld.so.cache !@ !/usr/bin/mpiexec !/usr/share/man/man1 "
                  "!/etc/passwd !/etc/ssl/certs/ca-certificates.crt");
  g_assert_null (f->software->launcher);

  f->spec->ranks = 2;
  f->spec->internet = g_strdup ("example.org");
  find (f, "@/home/work/a");
  assert_sent (f, f->software->launcher);
  assert_sent (f, "!/etc/ssl/private !/usr/bin/ssh");
  if (g_file_test ("/etc/ssl/certs/ca-certificates.crt", G_FILE_TEST_EXISTS))
    assert_sent (f, "/etc/ssl/certs/ca-certificates.crt");
}

static void
test_manifest_does_not_depend_on_the_program (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir home/bin;" PLAIN_PROGRAM "-o home/work/a;" PLAIN_PROGRAM
            "-O2 -o home/bin/b -Wl,--no-as-needed -lm; ln -s ../bin/b home/work/b");
  find (f, "@/home/work/a");
  g_autoptr (GBytes) first = inf_manifest_encode (f->software->manifest);
  find (f, "@/home/work/b");
  g_autoptr (GBytes) second = inf_manifest_encode (f->software->manifest);
  g_assert_true (g_bytes_equal (first, second));
}

static void
test_origin_is_the_real_directory (Fixture *f, gconstpointer data)
{
  shell (f,
         "mkdir -p home/x/out home/x/lib; cd home/x; touch lib/notes out/other;" LIBRARY
         "-o lib/libf.so.1.0 -Wl,-soname,libf.so.1; ln -s libf.so.1.0 lib/libf.so.1;" PROGRAM (
             "f") "-o out/a lib/libf.so.1 '-Wl,-rpath,$ORIGIN/../lib'; ln -s ../x/out/a ../work");
  find_after_question (f, "@/home/work/a", "@/home/x/lib @/home/x/out/a");
  assert_sent (f, "!@/home/x/out !@/home/x/lib/notes !@/home/secret !@/home/work");
  assert_mount_points (f, "@/home/x/lib/libf.so.1 @/home/x/lib/libf.so.1.0");

  inf_job_spec_add_input (f->spec, "x", expand (f, "@/home/x"));
  find (f, "@/home/work/a");
  assert_sent (f, "!@");
}

static void
test_search_order_is_the_loaders (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir built set empty;" LIBRARY "-o built/libf.so; cp built/libf.so set;" CALLER
            "-o built/libg.so -Lbuilt -lf");
  shell (f, PROGRAM ("g") "-o rpath -Lbuilt -lg -Wl,--disable-new-dtags,-rpath,@/built");
  shell (f, PROGRAM ("g") "-o runpath -Lbuilt -lg -Wl,--enable-new-dtags,-rpath,@/built");

  /* Only RPATH applies to the libraries of libraries. */
  assert_fails (f, "@/runpath", INF_ERROR_NOT_FOUND, "needs libf.so,");
  set_variable (f, "LD_LIBRARY_PATH", "@/missing:@/empty/../set:@/home/work/lib");
  find_after_question (f, "@/runpath", "@/built/libg.so @/set/libf.so");
  assert_sent (f, "@/built/libg.so @/empty/../set/libf.so !@/built/libf.so");
  g_assert_cmpstr (f->software->env[0], ==, expand (f, "LD_LIBRARY_PATH=@/empty/../set"));
  find_after_question (f, "@/rpath", "@/built/libf.so");
  assert_sent (f, "@/built/libg.so @/built/libf.so !@/set");
}

static void
test_refuses_another_architecture (Fixture *f, gconstpointer data)
{
  shell (f, "cp /bin/true a; printf '\\002\\000' | dd of=a bs=1 seek=18 conv=notrunc status=none");
  assert_fails (f, "@/a", INF_ERROR_UNSUPPORTED, "architecture");
}

static void
test_refuses_a_missing_interpreter (Fixture *f, gconstpointer data)
{
  shell (f, "echo '#! /usr/none -u' >a; chmod +x a");
  assert_fails (f, "@/a", INF_ERROR_NOT_FOUND, "interpreter '/usr/none'");
}

static void
test_launcher_belongs_to_the_library (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir -p home/bin home/lib/openmpi home/share/openmpi; cd home;"
            "touch bin/other lib/openmpi/mca_a.so share/openmpi/help.txt;" LIBRARY
            "-o lib/libopen-pal.so;" CALLER "-o lib/libmpi.so.40 -Llib -lopen-pal");
  shell (f, "cd home;" PROGRAM ("f") "-o bin/mpiexec -Llib -lopen-pal");
  shell (f, "cd home;" PROGRAM ("g") "-o work/a -Llib -l:libmpi.so.40 -Wl,-rpath-link,lib");
  set_variable (f, "LD_LIBRARY_PATH", "@/home/lib");
  set_variable (f, "PATH", "/usr/bin");
  f->says_yes = TRUE;
  find (f, "@/home/work/a");
  g_assert_cmpstr (f->software->launcher, ==, expand (f, "@/home/bin/mpiexec"));
  assert_sent (f, "@/home/bin/mpiexec @/home/lib/openmpi/mca_a.so @/home/share/openmpi/help.txt "
                  "!@/home/bin/other !@/home/secret !/usr/bin/mpiexec");
}

static void
test_hydra_launches_only_mpich (Fixture *f, gconstpointer data)
{
  shell (f,
         "mkdir bin lib; cp /bin/true bin/mpiexec.hydra; ln -s mpiexec.hydra bin/mpiexec;" LIBRARY
         "-o lib/libmpi.so.12;" PROGRAM ("f") "-o a @/lib/libmpi.so.12");
  f->says_yes = TRUE;
  set_variable (f, "PATH", "@/bin:/usr/bin");
  f->spec->ranks = 2;
  find (f, "/bin/true");
  g_assert_true (g_str_has_prefix (f->software->launcher, "/usr/bin/"));
  shell (f, "cp /bin/true bin/hydra_pmi_proxy; echo 'srun -n 2 @/a' >job.sh");
  /* A shell can start programs that no scan finds. They use the MPI that is active. */
  find (f, "/bin/sh");
  g_assert_cmpstr (f->software->launcher, ==, expand (f, "@/bin/mpiexec.hydra"));
  assert_sent (f, "@/bin/hydra_pmi_proxy");
  set_variable (f, "PATH", "/usr/bin");
  f->spec->is_script = TRUE;
  inf_set_string (&f->spec->program, g_strdup (expand (f, "@/job.sh")));
  find (f, "@/job.sh");
  g_assert_cmpstr (f->software->launcher, ==, expand (f, "@/bin/mpiexec.hydra"));
  assert_sent (f, "@/bin/hydra_pmi_proxy @/lib/libmpi.so.12 !/usr/bin/mpiexec");
}

static void
test_conda_keeps_other_environments_private (Fixture *f, gconstpointer data)
{
  shell (f,
         "mkdir -p home/c/bin home/c/lib home/c/conda-meta home/c/envs/e home/c/pkgs; cd home/c;"
         "touch envs/e/x pkgs/x .condarc conda-meta/state lib/data; cp /bin/true bin/a;"
         "ln -s ../../secret lib/link;" LIBRARY "-o @/libf.so;" CALLER "-o lib/libg.so @/libf.so");
  const char *expected = "@/home/c/lib/data @/libf.so !@/home/c/envs !@/home/c/pkgs "
                         "!@/home/c/.condarc !@/home/c/conda-meta/state !@/home/secret";

  set_variable (f, "CONDA_PREFIX", "@/home/c");
  find_after_question (f, "@/home/c/bin/a", "@/libf.so");
  assert_sent (f, expected);
  assert_mount_points (f, "@/home/c @/libf.so");
  assert_notice (f, "lib/link");

  find (f, "/bin/sh");
  assert_sent (f, expected);
  g_assert_nonnull (g_environ_getenv (f->software->env, "CONDA_PREFIX"));
}

static void
test_venv_in_the_working_directory (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir -p base/bin base/lib/python3.9 home/work/bin; cp /bin/true base/bin/python3.9;"
            "touch base/lib/python3.9/os.py base/other home/work/results; cd home/work;"
            "cp /bin/true bin/python; printf 'home = @/base/bin\\nversion = 3.9.1\\n' >pyvenv.cfg");
  find_after_question (f, "@/home/work/bin/python", "");
  assert_sent (f, "@/base/lib/python3.9/os.py !@/base/other !@/home/work/results");
  assert_mount_points (f, "@/base/bin/python3.9 @/base/lib/python3.9 @/home/work/bin "
                          "@/home/work/pyvenv.cfg");

  shell (f, "ln -sf @/base/bin/python3.9 home/work/bin/python");
  find (f, "@/home/work/bin/python");
  assert_sent (f, "@/home/work/bin/python @/base/lib/python3.9/os.py");
}

static void
test_unpackaged_python_sends_only_imported_modules (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir -p py/bin py/lib/python3.9; cp /bin/sh py/bin/python3.9; cd py/lib/*;"
            "mkdir -p test site-packages/used; touch os.py json.py test/a.py; cd site-packages;"
            "touch used/__init__.py used/table unused.py");
  g_strfreev (f->spec->args);
  f->spec->args = g_strsplit ("-m used", " ", -1);
  f->says_yes = TRUE;
  set_variable (f, "PATH", "@/py/bin");
  find (f, "@/py/bin/python3.9");
  assert_sent (f, "@/py/lib/python3.9/json.py @/py/lib/python3.9/site-packages/used/table "
                  "!@/py/lib/python3.9/site-packages/unused.py !@/py/lib/python3.9/test");
  assert_mount_points (f, "@/py/lib/python3.9");
}

static void
test_with (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir -p home/data/empty; touch home/data/x; mkfifo home/data/pipe");
  set_with (f, "@/home/data");
  find (f, "/bin/true");
  assert_sent (f, "@/home/data/x @/home/data/empty !@/home/data/pipe !@/home/secret");
  assert_mount_points (f, "@/home/data");

  shell (f, "cd home/data; mkdir .git .ssh node; "
            "touch .git/config .git/HEAD .ssh/id .env node/identity node/jobs.db");
  set_with (f, "@/home/data @/home/data/.git/config");
  find (f, "/bin/true");
  assert_sent (f, "@/home/data/.git/config !@/home/data/.git/HEAD !@/home/data/.ssh "
                  "!@/home/data/.env !@/home/data/node");

  shell (f, "cd home/data; mkdir hub; touch token stored_tokens key named hub/token; "
            "truncate -s 64K large; chmod 600 key named large; install -m 700 /bin/true ../work/a");
  set_with (f, "@/home/data @/home/data/named");
  find (f, "/bin/true");
  assert_sent (f, "@/home/data/named !@/home/data/large !@/home/data/hub/token !@/home/data/key "
                  "!@/home/data/token !@/home/data/stored_tokens");
  g_autofree char *asked = g_strjoinv (" ", f->software->private_files);
  g_assert_cmpstr (asked, ==,
                   expand (f, "@/home/data/hub/token @/home/data/key @/home/data/large"));
  find (f, "@/home/work/a");
  assert_sent (f, "!@/home/data/key");
  shell (f, "chmod 700 home/data");
  f->spec->has_strict_umask = TRUE;
  find (f, "@/home/work/a");
  assert_sent (f, "@/home/data/key !@/home/data/token");

  set_with (f, "no-such-package");
  assert_fails (f, "/bin/true", INF_ERROR_NOT_FOUND, "'no-such-package'");
  set_with (f, "@/nothing");
  assert_fails (f, "/bin/true", INF_ERROR_NOT_FOUND, "/nothing'");
  set_with (f, "/proc");
  assert_fails (f, "/bin/true", INF_ERROR_INVALID, "'/proc'");
}

static void
test_lists_unsent_scripts (Fixture *f, gconstpointer data)
{
  shell (f, "cd home; touch settings.sh named.sh; "
            "printf '#!/bin/sh\\n. ~/settings.sh; . ~/named.sh; . ~/absent.sh' >work/job; "
            "chmod +x work/job");
  set_with (f, "@/home/named.sh");
  find (f, "@/home/work/job");
  assert_sent (f, "!@/home/settings.sh");
  assert_named (f, "@/home/settings.sh");
}

/* Returns: the path of the script */
static const char *
write_job (Fixture *f, const char *text)
{
  g_assert_true (g_file_set_contents (expand (f, "@/home/work/job"), text, -1, NULL));
  f->spec->is_script = TRUE;
  return "@/home/work/job";
}

static void
assert_warns (Fixture *f, const char *script, const char *text)
{
  find (f, write_job (f, script));
  assert_notice (f, text);
}

static void
test_words_select_environments (Fixture *f, gconstpointer data)
{
  static const char *const cases[][2] = {
    { "ROOT=$HOME; PY=\"${PY:-$ROOT/env/bin/tool}\"", "@/home/env/lib !@/home/work/.venv" },
    { "command=(\"$HOME/env/bin/tool\" x.py)", "@/home/env/lib" },
    { "unknown --python=../env/bin/tool", "@/home/env/lib" },
    { "\"$(unknown --top)/.venv/bin/tool\"", "@/home/work/.venv/lib !@/home/env" },
    { "PATH=$UNKNOWN/.venv/bin:$PATH; tool", "@/home/work/.venv/lib" },
    { "echo ~/env/notes ~/env/bin/absent .venv", "!@/home/env !@/home/work/.venv" },
  };

  shell (f, "for e in home/env home/work/.venv; do mkdir -p $e/bin $e/lib; "
            "touch $e/pyvenv.cfg $e/notes; cp /bin/true $e/bin/tool; done");
  f->says_yes = TRUE;
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      inf_set_strv (&f->findings->chosen_software, g_new0 (char *, 1));
      find (f, write_job (f, cases[i][0]));
      assert_sent (f, cases[i][1]);
    }
}

static void
test_uv (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir bin; cp /bin/false bin/uv; cp bin/uv bin/poetry; cd home; "
            "echo [tool.uv.workspace] >pyproject.toml; echo [project] >work/pyproject.toml; "
            "touch uv.lock; echo '# /// script' >work/inline.py");
  set_variable (f, "PATH", "@/bin:/usr/bin");
  f->says_yes = TRUE;
  assert_fails (f, write_job (f, "uv run a.py $X"), INF_ERROR_NOT_FOUND, "run 'uv sync' first");
  shell (f, "mkdir -p home/.venv/bin; touch home/.venv/pyvenv.cfg");
  find (f, write_job (f, "uv sync; srun uv -q run --frozen true --with x"));
  assert_sent (f, "@/home/.venv/pyvenv.cfg @/home/pyproject.toml @/home/uv.lock !@/home/secret");
  g_assert_cmpuint (f->software->notices->len, ==, 0);
  g_assert_cmpstr (g_environ_getenv (f->software->env, "UV_NO_SYNC"), ==, "1");
  g_assert_nonnull (strstr (f->software->functions, "\nuv ()"));
  assert_fails (f, write_job (f, "uv run --with=x a.py"), INF_ERROR_NOT_FOUND, "'uv add'");
  assert_fails (f, write_job (f, "uv run inline.py"), INF_ERROR_NOT_FOUND, "--script inline.py)");
  assert_warns (f, "uv run --extra gpu true", "--extra is not applied");
  assert_warns (f, "poetry run true", "poetry run infinity run");
  shell (f, "touch -d yesterday home/.venv/pyvenv.cfg");
  assert_warns (f, "uv run true", "uv.lock' is newer");
}

static void
test_pixi (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir bin; cp /bin/false bin/pixi; cp bin/pixi bin/tool; cd home/work; "
            "mkdir -p .pixi/envs/default/conda-meta .pixi/envs/b/conda-meta; "
            "printf '[feature.b.tasks]\\nfit = { cmd = \"tool 1\" }\\n' >pixi.toml");
  f->says_yes = TRUE;
  set_variable (f, "PATH", "@/bin:/usr/bin");
  find (f, write_job (f, "pixi run -e b fit"));
  assert_sent (f, "@/bin/tool @/home/work/.pixi/envs/b !@/home/work/.pixi/envs/default");
  assert_fails (f, write_job (f, "pixi run fit"), INF_ERROR_NOT_FOUND, "-e NAME");
  assert_fails (f, write_job (f, "pixi run -e c fit"), INF_ERROR_NOT_FOUND, "'pixi install'");
}

static void
test_lists_unsent_data (Fixture *f, gconstpointer data)
{
  shell (f,
         "cd home; mkdir data; touch mesh; printf '#!/bin/sh\\n"
         "cat ../data ../absent ../work /tmp /dev/null / >../secret; dd if=@/home/mesh' >work/job");
  f->spec->is_script = TRUE;
  find (f, "@/home/work/job");
  assert_sent (f, "!@/home/data !@/home/mesh");
  assert_named (f, "@/home/data @/home/mesh !@/home/absent !@/home/secret");
}

static void
test_sends_locale_and_zone (Fixture *f, gconstpointer data)
{
  shell (f,
         "cd home; mkdir -p l/xx_YY.utf8 l/xx_ZZ z; echo TZif >z/Own; echo TZif >z/Other; "
         "printf '\\024\\021\\003\\040' | tee l/xx_ZZ/LC_NUMERIC >l/xx_YY.utf8/LC_NUMERIC; "
         "ln -s ../../secret l/xx_YY.utf8/LC_TIME; "
         "printf '#!/bin/sh\\nTZ=Own date; TZ=:@/home/secret date' >work/job; chmod +x work/job");
  f->says_yes = TRUE;
  set_variable (f, "LOCPATH", "@/home/l");
  set_variable (f, "TZDIR", "@/home/z");
  set_variable (f, "LANG", "xx_YY.UTF-8");
  find (f, "@/home/work/job");
  assert_sent (f, "@/home/l/xx_YY.utf8/LC_NUMERIC @/home/z/Own !@/home/l/xx_ZZ !@/home/z/Other "
                  "!@/home/secret");
  g_assert_cmpstr (g_environ_getenv (f->software->env, "LANGUAGE"), ==, "C");
  if (g_file_test ("/etc/localtime", G_FILE_TEST_EXISTS))
    assert_sent (f, "/etc/localtime");
}

static void
test_warns_about_overriding_commands (Fixture *f, gconstpointer data)
{
  shell (f,
         "mkdir home/bin; cd home/bin; cp /bin/true seq; cp seq private; cp seq tac; touch sort; "
         "ln -s /usr/bin/cat cat; cd ../work; "
         "printf '#!/bin/sh\\n# seq private sort cat /bin/tac stack' >job; chmod +x job");
  set_variable (f, "PATH", "@/home/bin:/usr/bin");
  find (f, "@/home/work/job");
  assert_sent (f, "!@/home/bin/seq");
  g_assert_cmpuint (f->software->notices->len, ==, 1);
  assert_notice (f, "another version of seq than");

  find (f, "/bin/sh");
  g_assert_cmpuint (f->software->notices->len, ==, 0);

  set_variable (f, "PATH", "/usr/bin:@/home/bin:/bin");
  find (f, "@/home/work/job");
  g_assert_cmpuint (f->software->notices->len, ==, 0);

  set_variable (f, "PATH", "@/home/bin:/usr/bin");
  set_with (f, "@/home/bin/seq");
  find (f, "@/home/work/job");
  g_assert_cmpuint (f->software->notices->len, ==, 0);
}

/* The imports of a conda environment's own modules are not scanned. */
static void
test_sends_overriding_modules (Fixture *f, gconstpointer data)
{
  shell (f, "cd home; site=lib/python3.9/site-packages; "
            "mkdir -p env/conda-meta env/bin env/$site .local/$site; "
            "cp /bin/sh env/bin/python3.9; echo 'import num' >env/$site/sci.py; "
            "touch env/$site/num.py .local/$site/num.py .local/$site/other.py .local/$site/a.pth");
  g_strfreev (f->spec->args);
  f->spec->args = g_strsplit ("-m sci", " ", -1);
  f->says_yes = TRUE;
  find (f, "@/home/env/bin/python3.9");
  assert_sent (f, "@/home/.local/lib/python3.9/site-packages/num.py "
                  "@/home/.local/lib/python3.9/site-packages/other.py");
  assert_notice (f, "cannot ask");
}

/* @items: what a host reports as missing, separated by commas */
static void
retry (Fixture *f, const char *items)
{
  g_autoptr (InfSoftwareFinder) finder = inf_software_finder_new (cache_dir, NULL);
  g_auto (GStrv) added = g_strsplit (items, ",", -1);
  g_autoptr (GError) error = NULL;

  inf_record_unref (f->software);
  f->software = inf_learned_software_find (finder, f->spec, f->findings,
                                           (const char *[]){ f->spec->program, NULL },
                                           (const char *const *)added, NULL, &error);
  g_assert_no_error (error);
}

/* Python cannot see the user's packages before that, and so names nothing that they lead to. */
static void
approve_user_site (Fixture *f)
{
  find (f, "/usr/bin/python3");
  g_assert_cmpuint (g_strv_length (f->software->unapproved), ==, 1);
  g_assert_true (g_str_has_suffix (f->software->unapproved[0], "/site-packages"));
  approve (f);
}

static void
test_asks_python (Fixture *f, gconstpointer data)
{
  shell (f,
         "cd home; site=$(HOME=$PWD PYTHONUSERBASE=$PWD/.local /usr/bin/python3 -c "
         "'import site; print(site.getusersitepackages())');"
         "mkdir -p $site coded keys source/other; ln -s $site site; cd site;"
         "touch @/home/coded/a.py @/home/coded/private.py @/home/source/other/__init__.py;"
         "echo 'import sys; print(1); sys.path.append(\"@/home/\" + \"coded\")' >a.pth;"
         "echo 'import hook, sys; sys.meta_path.append(hook.Finder)' >b.pth;"
         "printf 'from importlib.util import spec_from_file_location as spec\\nclass Finder:\\n"
         " def find_spec(name, *rest):\\n"
         "  if name == \"c\": return spec(name, \"@/home/keys/__init__.py\")\\n"
         "  if name == \"b\": return spec(name, \"@/home/source/other/__init__.py\")\\n' >hook.py;"
         "echo 'raise SystemExit' >@/home/work/os.py");
  g_strfreev (f->spec->args);
  f->spec->args = g_strsplit ("-c;import a, b, c", ";", -1);
  approve_user_site (f);
  find_after_question (f, "/usr/bin/python3", "@/home/coded/a.py @/home/source/other");
  assert_sent (f, "@/home/coded/a.py @/home/source/other/__init__.py !@/home/coded/private.py");
  assert_sent (f, "!@/home/keys");

  f->spec->args[1][0] = '#';
  retry (f, "python private,python b");
  assert_sent (f, "!@/home/coded !@/home/source");
}

/* Python sees neither project, so Infinity reads their places from the installations. */
static void
test_editable_installations (Fixture *f, gconstpointer data)
{
  shell (f, "cd home; site=$(HOME=$PWD PYTHONUSERBASE=$PWD/.local /usr/bin/python3 -c "
            "'import site; print(site.getusersitepackages())');"
            "mkdir -p $site/b-1.dist-info $site/c-1.dist-info linked/a found/b unused/c;"
            "echo import a2 >linked/a/__init__.py;"
            "touch linked/a2.py linked/notes found/b/__init__.py found/b/.env unused/c/__init__.py;"
            "cd $site; echo @/home/linked >a.pth; echo @/home/unused >unused.pth;"
            "echo 'import sys; sys.path_hooks.append(sys.path_hooks[0])' >finder.pth;"
            "echo '{\"dir_info\": {\"editable\": true}, \"url\": \"file://@/home/found\"}' "
            ">b-1.dist-info/direct_url.json; sed s/found/unused/ b-*/*.json "
            ">c-1.dist-info/direct_url.json");
  inf_set_strv (&f->spec->args, g_strsplit ("-c;import a, b", ";", -1));
  approve_user_site (f);
  f->says_yes = TRUE;
  find (f, "/usr/bin/python3");
  assert_sent (f, "@/home/linked/a/__init__.py @/home/linked/a2.py @/home/found/b/__init__.py "
                  "!@/home/linked/notes !@/home/found/b/.env !@/home/unused");
}

static void
test_sends_overriding_libraries (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir home/lib; " LIBRARY "-o home/lib/libacl.so.1; " LIBRARY "-o home/lib/libown.so");
  f->says_yes = TRUE;
  set_variable (f, "LD_LIBRARY_PATH", "@/home/lib");
  find (f, "/bin/sh");
  assert_sent (f, "@/home/lib/libacl.so.1 !@/home/lib/libown.so");
}

static void
test_never_sends_system_secrets (Fixture *f, gconstpointer data)
{
  set_with (f, "/etc");
  find (f, "/bin/true");
  assert_sent (f, "/etc/ld.so.conf !/etc/shadow !/etc/passwd !/etc/environment !/etc/ssl/private "
                  "!/etc/R/Renviron.site");
}

/* Each package has a file of its own name. */
static void
install (Fixture *f, const char *name, const char *status, const char *fields)
{
  g_autofree char *script = g_strdup_printf (
      "mkdir -p db/info db/alternatives p; touch p/%s; echo @/p/%s >db/info/%s.list;"
      "printf 'Package: %.*s\\nStatus: install ok %s\\nVersion: 1\\n%s\\n%s\\n' >>db/status",
      name, name, name, (int)strcspn (name, ":"), name, status, fields,
      strstr (fields, "Architecture") ? "" : "Architecture: all\\n");

  shell (f, script);
  g_setenv ("DPKG_ADMINDIR", expand (f, "@/db"), TRUE);
}

static void
test_follows_dependencies (Fixture *f, gconstpointer data)
{
  install (f, "app", "triggers-pending",
           "Pre-Depends: early (>= 1)\\nDepends: gone | blas:any, lib, dpkg\\n"
           "Recommends: plugin, app-doc\\nSuggests: other");
  install (f, "app-data", "installed", "Source: app (1)");
  install (f, "libplugins", "installed", "Source: app");
  install (f, "app-gui", "installed", "Source: app");
  shell (f, "echo /usr/lib/app >>db/info/libplugins.list");
  install (f, "early", "installed", "Depends: app\\nRecommends: other");
  install (f, "gone", "config-files", "Section: x");
  install (f, "blas1", "installed", "Provides: x, blas (= 3)");
  install (f, "blas2", "unpacked", "Provides: blas");
  install (f, "lib:amd64", "installed", "Architecture: amd64\\nMulti-Arch: same");
  install (f, "lib:i386", "installed", "Architecture: i386\\nMulti-Arch: same");
  install (f, "dpkg", "installed", "Architecture: amd64");
  install (f, "plugin", "installed", "Section: x");
  install (f, "app-doc", "installed", "Section: x");
  install (f, "other", "installed", "Description: x\\n Depends: gone");
  shell (f, "cp /bin/true p/app; chmod +x p/app");
  find (f, "@/p/app");
  assert_sent (
      f, "@/p/app @/p/app-data @/p/early @/p/blas1 @/p/blas2 @/p/lib:amd64 @/p/plugin "
         "@/p/libplugins !@/p/app-gui !@/p/gone !@/p/lib:i386 !@/p/dpkg !@/p/app-doc !@/p/other");
}

static void
test_adds_generated_files (Fixture *f, gconstpointer data)
{
  install (f, "app", "installed", "Section: x");
  install (f, "wrapper", "installed", "Section: x");
  shell (f, "cd p; mkdir __pycache__ closed; touch m.py n.py __pycache__/m.cpython-39.pyc "
            "__pycache__/n.cpython-39.pyc libz.so.1.2 key closed/x tool tool.real;"
            "chmod 600 key; chmod 700 closed; ln -s libz.so.1.2 libz.so.1; ln -s libz.so.1 libz.so;"
            "ln -s app choice; ln -s choice generic; ln -s n.py unrelated;"
            "printf '@/p/%s\\n' m.py libz.so.1.2 key closed/x tool >>../db/info/app.list;"
            "echo @/p/tool >>../db/info/wrapper.list;"
            "printf '@/p/tool\\n@/p/tool.real\\nwrapper\\n' >../db/diversions;"
            "printf 'auto\\n@/p/generic\\nu\\n@/p/unrelated\\n\\n' >../db/alternatives/generic");
  set_with (f, "app");
  find (f, "/bin/true");
  assert_sent (f, "@/p/__pycache__/m.cpython-39.pyc @/p/libz.so @/p/generic @/p/tool.real "
                  "@/p/wrapper !@/p/__pycache__/n.cpython-39.pyc !@/p/key !@/p/closed/x "
                  "!@/p/unrelated");
}

#define ZLIB_LINK "/usr/lib/x86_64-linux-gnu/libz.so.1"

/* The fake package owns only the link of a real library. */
static void
test_adds_newer_library_of_link (Fixture *f, gconstpointer data)
{
  g_autofree char *library = realpath (ZLIB_LINK, NULL);

  if (!library)
    {
      g_test_skip ("needs Debian on x86-64");
      return;
    }
  install (f, "app", "installed", "Section: x");
  shell (f, "touch p/liba.so.1.3; ln -s liba.so.1.3 p/liba.so.1;"
            "printf '%s\\n' @/p/liba.so.1 " ZLIB_LINK " >>db/info/app.list");
  set_with (f, "app");
  find (f, "/bin/true");
  assert_sent (f, library);
  assert_sent (f, "!@/p/liba.so.1.3");
}

/* The fake packages own only one file of a real directory. */
static void
test_adds_unowned_files_of_own_directories (Fixture *f, gconstpointer data)
{
  install (f, "app", "installed", "Section: x");
  install (f, "app-extra", "installed", "Source: app");
  install (f, "plugin", "installed", "Section: x");
  shell (f, "cd db/info; d=/usr/share/common-licenses; printf '%s\\n' $d $d/GPL-2 >>app-extra.list;"
            "printf '%s\\n' /usr /usr/bin /usr/share /usr/lib/locale /etc $d >>app.list");
  set_with (f, "app");
  find (f, "/bin/true");
  assert_sent (f, "/usr/share/common-licenses/GPL-3 /usr/share/common-licenses/GPL "
                  "!/usr/share/common-licenses/GPL-2 !/usr/bin/du !/etc/debian_version");

  shell (f, "echo /usr/share/common-licenses >>db/info/plugin.list");
  find (f, "/bin/true");
  assert_sent (f, "!/usr/share/common-licenses/GPL-3");

  shell (f, "mkdir db/triggers; echo /usr/share/common-licenses app/noawait >db/triggers/File");
  find (f, "/bin/true");
  assert_sent (f, "/usr/share/common-licenses/GPL-3");
}

static void
test_named_files_bring_their_packages (Fixture *f, gconstpointer data)
{
  for (const char *name = "abcdef"; *name; name++)
    install (f, (char[]){ *name, '\0' }, "installed", "Section: x");
  shell (f, "touch p/a2 p/unowned; echo @/p/a2 >>db/info/a.list; ln -s @/p/f home/link;"
            "printf '#!/bin/sh\\nD=@/p; cat -I$D/d <$D/e $D/b:~/secret' >job; chmod +x job");
  inf_set_strv (&f->spec->args,
                g_strsplit (expand (f, "@/p/unowned:@/p/a --in=@/p/b @/home/link"), " ", -1));
  set_variable (f, "CLASSPATH", "@/home/secret:@/p/c");
  f->spec->is_script = TRUE;
  find (f, "@/job");
  assert_sent (f, "@/p/a2 @/p/b @/p/c @/p/d @/p/e !@/p/f !@/p/unowned !@/home");
  assert_named (f, "@/home/secret");
  f->spec->is_script = FALSE;
  find (f, "/bin/true");
  assert_sent (f, "@/p/a2 @/p/c !@/p/d");
}

static void
test_home_prefix (Fixture *f, gconstpointer data)
{
  static const char *const commands[]
      = { "-c ~/sw/1/bin/a", "-c $HOME/sw/now/bin/script", "-c script" };
  const char *expected = "@/home/sw/1/share/x @/home/sw/1/lib64/x @/home/sw/1/libexec/x "
                         "@/home/sw/1/include/x !@/home/sw/1/src !@/home/sw/1/bin/x "
                         "!@/home/sw/1/library.txt !@/home/sw/1/share/.env !@/home/secret";

  shell (f,
         "for top in sw/1 .local .; do mkdir -p home/$top; cd home/$top; touch library.txt;"
         "for d in bin lib libexec share include src; do mkdir $d; touch $d/x $d/.env; done;"
         "ln -s lib lib64; cp /bin/true bin/a; echo '#!/bin/sh' >bin/script; chmod +x bin/script;"
         "cd @; done; ln -s 1 home/sw/now");
  set_variable (f, "PATH", "@/home/sw/now/bin");
  /* The link may have come from an archive, and the prefix has more than software. */
  find_after_question (
      f, "@/home/sw/now/bin/script",
      "@/home/sw/1/bin @/home/sw/1/include @/home/sw/1/lib @/home/sw/1/libexec @/home/sw/1/share");
  for (guint i = 0; i < G_N_ELEMENTS (commands); i++)
    {
      inf_set_strv (&f->spec->args, g_strsplit (commands[i], " ", -1));
      find (f, "/bin/sh");
      assert_sent (f, expected);
    }
  find (f, "@/home/sw/now/bin/a");
  assert_sent (f, expected);
  assert_sent (f, "@/home/sw/now/share/x !@/home/sw/1/bin/a");
  find (f, "@/home/.local/bin/a");
  assert_sent (f, "!@/home");
  find (f, "@/home/bin/a");
  assert_sent (f, "!@/home");

  shell (f, "mv home/sw disk; ln -s @/disk home/sw");
  inf_set_strv (&f->findings->chosen_software, g_strsplit (expand (f, "@/disk"), " ", -1));
  find (f, "@/home/sw/now/bin/a");
  assert_sent (f, expected);
  inf_set_strv (&f->spec->args, g_strsplit (commands[1], " ", -1));
  find (f, "/bin/sh");
  assert_sent (f, expected);
}

static void
test_administrators_link (Fixture *f, gconstpointer data)
{
  if (geteuid () != 0)
    {
      g_test_skip ("only root can make an administrator's link");
      return;
    }
  shell (f, "mkdir -p tools home/app/bin home/app/share; touch home/app/share/x;"
            "cp /bin/true home/app/bin/tool; ln -s @/home/app/bin/tool tools/tool");
  inf_set_strv (&f->spec->args, g_strsplit (expand (f, "-c @/tools/tool"), " ", -1));
  /* To root, every link is a user's link. */
  g_assert_no_errno (seteuid (NOBODY_UID));

  /* Neither a yes for the link's folder nor the search path brings its target. */
  inf_set_strv (&f->findings->chosen_software, g_strsplit (expand (f, "@/tools"), " ", -1));
  set_variable (f, "PATH", "@/tools");
  find_after_question (f, "/bin/sh", "@/home/app");
  assert_sent (f, "@/tools/tool @/home/app/share/x");
  g_assert_no_errno (seteuid (0));
}

static void
test_compilers_get_headers_and_libraries (Fixture *f, gconstpointer data)
{
  if (!g_file_test ("/usr/bin/make", G_FILE_TEST_EXISTS))
    {
      g_test_skip ("make is not installed");
      return;
    }
  shell (f, "mkdir -p home/x/include home/x/lib; cd home; touch x/notes x/lib/libx.a x/lib/liby.a;"
            "touch x/include/x.h; cd work; mkdir src;"
            "printf '#include <%s>\\n' x.h zstd.h secret ../../secret >src/a.c;"
            "printf 'X = @/home/x\\nCFLAGS = -I$(X)/include -I@/home `pkg-config --cflags zlib`\\n"
            "a: src/a.c\\n\\t$(CC) $< -L$(X)/lib -lx\\n' >Makefile");
  inf_job_spec_add_input (f->spec, ".", f->spec->working_dir);
  f->says_yes = TRUE;
  set_variable (f, "PATH", "/usr/bin");
  find (f, "/usr/bin/make");
  assert_sent (f, "/usr/bin/cc /usr/bin/ld /usr/include/stdio.h /usr/include/zstd.h "
                  "/usr/include/zlib.h @/home/x/include/x.h @/home/x/lib/libx.a "
                  "!/usr/include/sqlite3.h !@/home/x/lib/liby.a !@/home/x/notes !@/home/secret");
}

static void
test_make_gets_only_the_commands_of_its_goals (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir p; for c in make a b c d; do cp /bin/sh p/$c; done;"
            "printf '%b\\n' '.PHONY: doc' 'OUT = x.dat' 'all: $(OUT)' '\\ta' '%.dat: %.in' '\\tb' "
            "'docs doc: x.pdf' '\\tc' 'x.pdf:' '\\td' >home/work/Makefile");
  f->says_yes = TRUE;
  set_variable (f, "PATH", "@/p");
  find (f, "@/p/make");
  assert_sent (f, "@/p/a @/p/b !@/p/c !@/p/d");
  inf_set_strv (&f->spec->args, g_strsplit ("-c;make\nmake doc", ";", -1));
  find (f, "/bin/sh");
  assert_sent (f, "@/p/c @/p/d");
}

static void
test_script_sets_the_library_path (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir home/x;" LIBRARY "-o home/x/libf.so;" PROGRAM ("f") "-o a -Lhome/x -lf");
  shell (
      f,
      "printf '#!/bin/sh\\nexport LD_LIBRARY_PATH=~/x:$LD_LIBRARY_PATH; @/a' >job; chmod +x job");
  find (f, "@/job");
  assert_sent (f, "!@/home/x/libf.so");
  f->says_yes = TRUE;
  find (f, "@/job");
  assert_sent (f, "@/home/x/libf.so");
  g_assert_cmpuint (f->software->notices->len, ==, 0);
}

static void
test_sends_optional_modules (Fixture *f, gconstpointer data)
{
  install (f, "liba-perl", "installed",
           "Recommends: libb-perl\\nSuggests: libc-perl, gcc, libx-perl");
  install (f, "libb-perl", "installed", "Recommends: libd-perl");
  install (f, "libc-perl", "installed", "Section: x");
  install (f, "libd-perl", "installed", "Section: x");
  install (f, "gcc", "installed", "Section: x");
  shell (f, "cp /bin/sh p/perl; touch p/A.pm; echo @/p/A.pm >>db/info/liba-perl.list");
  set_variable (f, "PERL5LIB", "@/p");
  g_strfreev (f->spec->args);
  f->spec->args = g_strsplit ("-MA", " ", -1);
  find (f, "@/p/perl");
  assert_sent (f, "@/p/liba-perl @/p/libb-perl @/p/libc-perl !@/p/libd-perl !@/p/gcc");
}

static void
test_retries_add_only_unmodified_packages (Fixture *f, gconstpointer data)
{
  static const char items[] = "library liba.so,library libown.so,library libb.so";

  install (f, "a", "installed", "Depends: settings");
  install (f, "b", "installed", "Section: x");
  install (f, "settings", "installed",
           "Conffiles:\\n @/p/settings d41d8cd98f00b204e9800998ecf8427e");
  shell (f, LIBRARY "-o p/libown.so; for n in a b; do cp p/libown.so p/lib$n.so;"
                    "echo @/p/lib$n.so >>db/info/$n.list;"
                    "md5sum @/p/$n @/p/lib$n.so | sed 's, /, ,' >db/info/$n.md5sums; done");
  set_variable (f, "LD_LIBRARY_PATH", "@/p");
  retry (f, items);
  assert_sent (f, "@/p/liba.so @/p/settings @/p/libb.so !@/p/libown.so");
  shell (f, "echo password >p/settings");
  retry (f, items);
  assert_sent (f, "@/p/liba.so !@/p/settings @/p/libb.so");
  assert_notice (f, "/p/settings.\nhint: ");
  shell (f, "echo password >>p/libb.so");
  retry (f, items);
  assert_sent (f, "@/p/liba.so !@/p/settings !@/p/libb.so");
}

/* ucf(1) has the checksums of generated settings, but most of those may have passwords. */
static void
test_retries_add_unmodified_renviron (Fixture *f, gconstpointer data)
{
  if (!g_file_test ("/etc/R/Renviron", G_FILE_TEST_EXISTS))
    {
      g_test_skip ("needs the package r-base-core");
      return;
    }
  install (f, "a", "installed", "Section: x");
  shell (f, LIBRARY "-o p/liba.so; ln -s /etc/R/Renviron /etc/papersize p;"
                    "ls @/p/liba.so @/p/Renviron @/p/papersize >>db/info/a.list;"
                    "md5sum @/p/a @/p/liba.so | sed 's, /, ,' >db/info/a.md5sums;"
                    "mkdir ucf; md5sum /etc/papersize /etc/R/Renviron >ucf/hashfile");
  set_variable (f, "LD_LIBRARY_PATH", "@/p");
  retry (f, "library liba.so");
  assert_sent (f, "@/p/liba.so /etc/R/Renviron !/etc/papersize");
  shell (f, "md5sum /dev/null | sed s,/dev/null,/etc/R/Renviron, >ucf/hashfile");
  retry (f, "library liba.so");
  assert_sent (f, "@/p/liba.so !/etc/R/Renviron");
}

/* Git's dependencies have a generated file in /etc, and make leads to the user's own program. */
static void
test_retries_add_make_and_git (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir home/tools; cp /bin/true home/tools/own;"
            "printf 'all:\\n\\t@/home/tools/own\\n' >home/work/Makefile");
  retry (f, "command make,command git");
  assert_sent (f, "/usr/bin/make /usr/bin/git !@/home/tools !/etc/ssl/certs/ca-certificates.crt");
}

static void
test_julia_gets_its_depots (Fixture *f, gconstpointer data)
{
  shell (f, "mkdir -p home/bin; cp /bin/true home/bin/julia;"
            "for depot in home/.julia 'home/d[1]' home/other; do"
            "  for name in packages/A/a artifacts/b compiled/c environments/v1/d logs/e servers/f"
            "              juliaup/julia-1/g juliaup/juliaup.json; do"
            "    install -D /dev/null \"$depot/$name\"; done; done");
  write_job (f, "julia a.jl");
  f->says_yes = TRUE;
  set_variable (f, "PATH", "@/home/bin:/usr/bin");
  find (f, "@/home/work/job");
  assert_sent (f, "@/home/.julia/packages/A/a @/home/.julia/artifacts/b @/home/.julia/compiled/c "
                  "@/home/.julia/environments/v1/d @/home/.julia/juliaup/julia-1/g "
                  "@/home/.julia/juliaup/juliaup.json !@/home/.julia/logs !@/home/.julia/servers");
  g_assert_cmpstr (g_environ_getenv (f->software->env, "JULIA_DEPOT_PATH"), ==,
                   expand (f, "/tmp/.cache/julia-depot:@/home/.julia:"));

  set_variable (f, "JULIA_DEPOT_PATH", "~/d[1]");
  find (f, "@/home/work/job");
  assert_sent (f, "@/home/d[1]/packages/A/a !@/home/d[1]/servers !@/home/.julia/packages");
  g_assert_cmpstr (g_environ_getenv (f->software->env, "JULIA_DEPOT_PATH"), ==,
                   expand (f, "/tmp/.cache/julia-depot:@/home/d[1]"));

  /* A host may have written the script. */
  f->says_yes = FALSE;
  write_job (f, "JULIA_DEPOT_PATH=~/other julia a.jl");
  find (f, "@/home/work/job");
  assert_sent (f, "!@/home/other");
  g_assert_true (g_strv_contains ((const char *const *)f->software->unapproved,
                                  expand (f, "@/home/other/packages")));
}

static void
assert_owner (Fixture *f, InfSoftwareFinder *finder, const char *path, const char *expected)
{
  g_autofree char *owner = inf_software_finder_dup_owner (finder, expand (f, path));

  g_assert_cmpstr (owner, ==, expected);
}

static void
test_finds_owners (Fixture *f, gconstpointer data)
{
  install (f, "app", "installed", "Section: x");
  g_autoptr (InfSoftwareFinder) finder = inf_software_finder_new (cache_dir, NULL);
  assert_owner (f, finder, "@/p/app", "app");
  assert_owner (f, finder, "@/home/secret", NULL);

  install (f, "wrapper", "installed", "Section: x");
  shell (f, "touch p/app.real; printf '@/p/app\\n/bin/true\\n' >>db/info/wrapper.list;"
            "printf '@/p/app\\n@/p/app.real\\nwrapper\\n' >db/diversions");
  assert_owner (f, finder, "@/p/app", "wrapper");
  assert_owner (f, finder, "@/p/app.real", "app");
  assert_owner (f, finder, "/usr/bin/true", "wrapper");
}

static void
test_can_be_cancelled (Fixture *f, gconstpointer data)
{
  g_autoptr (InfCopy) progress = inf_copy_new ();

  inf_copy_cancel (progress);
  g_autoptr (GError) error = try_to_find (f, "/bin/true", progress);
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *name;
    void (*run) (Fixture *, gconstpointer);
  } tests[] = {
    { "/software-finder/plain-program-needs-no-mpi", test_plain_program_needs_no_mpi },
    { "/software-finder/manifest-does-not-depend-on-the-program",
      test_manifest_does_not_depend_on_the_program },
    { "/software-finder/origin-is-the-real-directory", test_origin_is_the_real_directory },
    { "/software-finder/search-order-is-the-loaders", test_search_order_is_the_loaders },
    { "/software-finder/refuses-another-architecture", test_refuses_another_architecture },
    { "/software-finder/refuses-a-missing-interpreter", test_refuses_a_missing_interpreter },
    { "/software-finder/launcher-belongs-to-the-library", test_launcher_belongs_to_the_library },
    { "/software-finder/hydra-launches-only-mpich", test_hydra_launches_only_mpich },
    { "/software-finder/conda-keeps-other-environments-private",
      test_conda_keeps_other_environments_private },
    { "/software-finder/venv-in-the-working-directory", test_venv_in_the_working_directory },
    { "/software-finder/unpackaged-python-sends-only-imported-modules",
      test_unpackaged_python_sends_only_imported_modules },
    { "/software-finder/with", test_with },
    { "/software-finder/sends-overriding-libraries", test_sends_overriding_libraries },
    { "/software-finder/sends-overriding-modules", test_sends_overriding_modules },
    { "/software-finder/lists-unsent-scripts", test_lists_unsent_scripts },
    { "/software-finder/lists-unsent-data", test_lists_unsent_data },
    { "/software-finder/sends-locale-and-zone", test_sends_locale_and_zone },
    { "/software-finder/warns-about-overriding-commands", test_warns_about_overriding_commands },
    { "/software-finder/never-sends-system-secrets", test_never_sends_system_secrets },
    { "/software-finder/follows-dependencies", test_follows_dependencies },
    { "/software-finder/adds-generated-files", test_adds_generated_files },
    { "/software-finder/adds-newer-library-of-link", test_adds_newer_library_of_link },
    { "/software-finder/make-gets-only-the-commands-of-its-goals",
      test_make_gets_only_the_commands_of_its_goals },
    { "/software-finder/asks-python", test_asks_python },
    { "/software-finder/editable-installations", test_editable_installations },
    { "/software-finder/sends-optional-modules", test_sends_optional_modules },
    { "/software-finder/retries-add-only-unmodified-packages",
      test_retries_add_only_unmodified_packages },
    { "/software-finder/adds-unowned-files-of-own-directories",
      test_adds_unowned_files_of_own_directories },
    { "/software-finder/named-files-bring-their-packages", test_named_files_bring_their_packages },
    { "/software-finder/words-select-environments", test_words_select_environments },
    { "/software-finder/retries-add-unmodified-renviron", test_retries_add_unmodified_renviron },
    { "/software-finder/retries-add-make-and-git", test_retries_add_make_and_git },
    { "/software-finder/julia-gets-its-depots", test_julia_gets_its_depots },
    { "/software-finder/uv", test_uv },
    { "/software-finder/pixi", test_pixi },
    { "/software-finder/home-prefix", test_home_prefix },
    { "/software-finder/administrators-link", test_administrators_link },
    { "/software-finder/compilers-get-headers-and-libraries",
      test_compilers_get_headers_and_libraries },
    { "/software-finder/script-sets-the-library-path", test_script_sets_the_library_path },
    { "/software-finder/finds-owners", test_finds_owners },
    { "/software-finder/can-be-cancelled", test_can_be_cancelled },
  };

  g_test_init (&argc, &argv, NULL);
  umask (022);
  for (guint i = 0; i < G_N_ELEMENTS (tests); i++)
    g_test_add (tests[i].name, Fixture, NULL, set_up, tests[i].run, tear_down);

  /* Shared, so that the system's files are hashed only once. */
  cache_dir = g_dir_make_tmp ("inf-finder-XXXXXX", NULL);
  g_autofree char *hashes = g_build_filename (cache_dir, "hashes", NULL);
  int status = g_test_run ();
  g_unlink (hashes);
  g_rmdir (cache_dir);
  g_free (cache_dir);
  return status;
}
