#include "common/inf-batch-script.h"

#include "common/inf-error.h"
#include "common/inf-tree.h"

#include <string.h>

static char *dir;

static void
write_file (const char *name, const char *text)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
}

/* Checks @command_line as a job that has the test's directory as its input.
 *
 * Returns: (transfer full) (nullable): the error message, or %NULL if the job is accepted */
static char *
check_job (const char *command_line)
{
  g_autoptr (GError) error = NULL;
  g_auto (GStrv) words = NULL;

  g_assert_true (g_shell_parse_argv (command_line, NULL, &words, NULL));
  g_autofree char *program = g_str_has_prefix (words[0], "./")
                                 ? g_canonicalize_filename (words[0], dir)
                                 : g_strdup (words[0]);
  g_autoptr (InfJobSpec) spec = inf_job_spec_from_dictionary (
      g_variant_new_parsed ("{'program': <%s>, 'args': <%^as>, 'inputs': <[('.', %s)]>}", program,
                            words + 1, dir),
      NULL);
  if (inf_batch_script_check_job (spec, NULL, &error))
    return NULL;
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  return g_strdup (error->message);
}

static char *
check_script (const char *lines)
{
  g_autofree char *text = g_strconcat ("#!/bin/bash\n", lines, "\n", NULL);

  write_file ("job.sh", text);
  return check_job ("./job.sh");
}

static void
assert_advice (char *owned_message, const char *what, const char *arguments)
{
  g_autofree char *message = owned_message;
  const char *command = message ? strstr (message, "infinity run ") : NULL;

  if (!command || !g_str_equal (command + strlen ("infinity run "), arguments))
    g_test_fail_printf ("%s: expected “%s”, got: %s", what, arguments,
                        message ? message : "accepted");
}

static void
test_gives_the_equivalent_command (void)
{
  static const char *const scripts[][2] = {
    { "#SBATCH --job-name=melt\n#SBATCH -N 2 --ntasks=8 # why\n#SBATCH -t 1-00:00:00\n"
      "#SBATCH -o %j.out\nmodule load mpi\nmpirun -np $SLURM_NTASKS ./melt -in 'a b' >log "
      "2>&1\necho ok",
      "--name melt -N 2 -n 8 --time 1-00:00:00 --input . --to . ./melt -in 'a b' >log 2>&1" },
    { "#SBATCH -n 4 --mem 2000\n./serial", "--mem 2000 --input . --to . ./job.sh" },
    { "#PBS -l nodes=2\n./serial", "--input . --to . ./job.sh" },
    { "srun -n4 -c 2 -x yew --mpi=pmix ./a", "-n 4 --exclude yew --input . --to . ./a" },
    { "#SBATCH -Jmelt --unknown value -t 5\nsrun ./a",
      "--name melt --time 5 --input . --to . ./a" },
    { "mpirun -c 4 --unknown=1 --stdin none ./a", "-n 4 --input . --to . ./a" },
    { "ibrun -n 4 ./a", "-n 4 --input . --to . ./a" },
    { "aprun -n 8 -N 4 -d 2 -cc none ./a", "-n 8 --slots 4 --input . --to . ./a" },
    { "salloc -N 2 mpirun -np 4 ./a", "-N 2 -n 4 --input . --to . ./a" },
    { "sbatch -n 4 -t 5 absent.sh x", "--time 5 --input . --to . ./absent.sh x" },
    { "mpiexec --oversubscribe --bind-to core -x A -x B=1 \\\n --mca btl self,tcp -N 2 ./a",
      "--slots 2 -x A -x B=1 --mca btl self,tcp --input . --to . ./a" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    assert_advice (check_script (scripts[i][0]), scripts[i][0], scripts[i][1]);
}

static void
test_lists_unsupported_options (void)
{
  static const char *const scripts[][2] = {
    { "#SBATCH --array=1-9\n#SBATCH -c 4 --mem-per-cpu 2G\n#SBATCH --gres=gpu:1 -d afterok:7\n"
      "srun --cpus-per-task=2 ./a",
      "*: --array=1-9, -c 4, --mem-per-cpu 2G, --gres=gpu:1, -d afterok:7, --cpus-per-task=2. *" },
    { "#SBATCH --unknown value --exclusive\n./a", "*: --unknown value, --exclusive. *" },
    { "#PBS -J 1-9\n./a", "*: #PBS -J 1-9. *" },
    { "mpirun --unknown value -np 2 ./a", "*option --unknown is unknown*infinity run --help'*" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    {
      g_autofree char *message = check_script (scripts[i][0]);
      if (!message || !g_pattern_match_simple (scripts[i][1], message))
        g_test_fail_printf ("%s: %s", scripts[i][0], message ? message : "accepted");
    }
}

static void
test_finds_calls (void)
{
  static const char *const scripts[] = {
    "cd . && /usr/bin/mpirun.openmpi ./a",
    "if true; then A=1 time -p timeout 60s mpirun ./a; fi",
    "for i in 1 2; do exec env A=b 'mpirun' ./a | tee log; done",
    "echo \"it's $(mpirun ./a)\"",
    "x=`srun ./a`",
    "(cd .; mpiexec ./a) &",
    "go() { mpirun ./a; }",
    "case $1 in\n a|b) true ;;\n *) mpirun ./a ;;\nesac",
    "cat <<-'END'\n\tdon't\n\tEND\nmpirun ./a",
    "echo $((1 << 2)) ${#x} $# # don't\nmpirun ./a",
    "bash -eo pipefail -c 'mpirun ./a'",
    "source inner.sh",
    "./inner.sh",
  };

  write_file ("inner.sh", "mpirun ./a\n");
  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    assert_advice (check_script (scripts[i]), scripts[i], "--input . --to . ./a");
}

static void
test_accepts_mere_mentions (void)
{
  static const char *const scripts[] = {
    "# mpirun ./a\n./a # ; mpirun ./a",
    "##SBATCH -n 4\n# SBATCH -n 4\n#SBATCH lines are not needed",
    "echo mpirun ./a; echo 'x; mpirun ./a' \"x\nmpirun ./a\" x\\; mpirun ./a",
    "echo a \\\n mpirun ./a",
    "cat >next.sh <<END\n#SBATCH -n 4\nmpirun ./a\nEND",
    "which mpirun; command -v srun; type mpiexec; mpirun --version",
    "case $1 in\n mpirun|mpiexec) true ;;\n (srun) true ;;\nesac",
    "launchers=(mpirun -n 2\n srun)",
    "./a >&2 mpirun x; ./mpirun-like x; ./mpirun.sh x",
    "[ -n \"$OMPI_COMM_WORLD_RANK\" ] || exec mpirun -n 4 \"$0\"",
    "./job.sh",
  };

  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    {
      g_autofree char *message = check_script (scripts[i]);
      if (message)
        g_test_fail_printf ("%s: %s", scripts[i], message);
    }
}

static void
test_command_lines (void)
{
  write_file ("batch.sh", "#SBATCH -n 4\nsrun ./a\n");
  write_file ("batch.py", "#!/usr/bin/python3\n#SBATCH -t 5\nprint()\n");
  write_file ("plain.py", "#!/usr/bin/python3\nmpirun = 1\n");
  assert_advice (check_job ("mpirun -np 4 ./a 'b c'"), "mpirun", "-n 4 ./a 'b c'");
  assert_advice (check_job ("/usr/bin/env mpiexec ./a"), "env", "./a");
  assert_advice (check_job ("/bin/sh -c 'cd x; mpirun -n 2 ./a'"), "sh -c", "-n 2 ./a");
  assert_advice (check_job ("bash -x batch.sh"), "bash", "-n 4 --input . --to . ./a");
  assert_advice (check_job ("./batch.py"), "Python", "--time 5 --input . --to . ./batch.py");
  assert_advice (check_job ("sbatch -n 8 batch.sh"), "sbatch", "-n 8 --input . --to . ./a");
  g_assert_null (check_job ("./plain.py"));
  g_assert_null (check_job ("/bin/echo mpirun ./a"));
  g_assert_null (check_job ("/bin/cat batch.sh"));
}

/* The lexer must handle arbitrary text. */
static void
test_survives_noise (void)
{
  static const char *const pieces[]
      = { "$(", ")", "(",      "`",  "\"",    "'",          "\\",        "<<",   "<",
          "&",  ">", ";;",     "\n", " ",     "case a in ", "esac",      "${",   "$((",
          "#",  "=", "mpirun", "-n", "--mca", "sh -c",      "#SBATCH -", "\xff", "|" };
  g_autoptr (GRand) rand = g_rand_new_with_seed (1);

  for (guint i = 0; i < 2000; i++)
    {
      g_autoptr (GString) text = g_string_new (NULL);

      for (guint n = 0; n < i % 50; n++)
        g_string_append (text, pieces[g_rand_int_range (rand, 0, G_N_ELEMENTS (pieces))]);
      g_autofree char *path = g_build_filename (dir, "job.sh", NULL);
      g_assert_true (
          g_file_set_contents_full (path, text->str, -1, G_FILE_SET_CONTENTS_NONE, 0600, NULL));
      g_autofree char *message = check_job ("./job.sh");
      g_assert_true (!message || g_utf8_validate (message, -1, NULL));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_set_nonfatal_assertions ();
  dir = g_dir_make_tmp ("inf-batch-XXXXXX", NULL);
  g_test_add_func ("/batch-script/equivalent-command", test_gives_the_equivalent_command);
  g_test_add_func ("/batch-script/left-out", test_lists_unsupported_options);
  g_test_add_func ("/batch-script/finds-calls", test_finds_calls);
  g_test_add_func ("/batch-script/accepts-mentions", test_accepts_mere_mentions);
  g_test_add_func ("/batch-script/command-lines", test_command_lines);
  g_test_add_func ("/batch-script/noise", test_survives_noise);
  int status = g_test_run ();
  inf_tree_remove (dir, NULL);
  g_free (dir);
  return status;
}
