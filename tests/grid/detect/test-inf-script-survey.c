#include "grid/detect/inf-script-survey.h"

#include "common/inf-tree.h"
#include "libinfinity/spec/inf-job-script.h"

static char *dir;

static void
write_file (const char *name, const char *text)
{
  g_autofree char *path = g_build_filename (dir, name, NULL);

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
}

static InfScriptSurvey *
survey_job (const InfJobSpec *spec)
{
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();

  return inf_script_survey_new (spec, findings);
}

/* Returns: (transfer full): a job that has the test's directory as its input */
static InfJobSpec *
make_spec (const char *command_line)
{
  g_auto (GStrv) words = NULL;

  g_assert_true (g_shell_parse_argv (command_line, NULL, &words, NULL));
  g_autofree char *program = g_str_has_prefix (words[0], "./")
                                 ? g_canonicalize_filename (words[0], dir)
                                 : g_strdup (words[0]);
  return inf_job_spec_from_dictionary (
      g_variant_new_parsed ("{'program': <%s>, 'args': <%^as>, 'inputs': <[('.', %s)]>, "
                            "'working-dir': <%s>}",
                            program, words + 1, dir, dir),
      NULL);
}

/* Returns: (transfer full) (nullable): the refusal, or %NULL if the job is accepted */
static char *
check_job (const char *command_line)
{
  g_autoptr (InfJobSpec) spec = make_spec (command_line);
  g_autoptr (InfScriptSurvey) survey = survey_job (spec);
  g_autoptr (InfScriptProblems) problems = inf_script_survey_list_problems (survey, spec, false);

  return problems->len > 0 ? inf_script_problems_format (problems) : NULL;
}

static InfJobSpec *
write_job (const char *lines)
{
  g_autofree char *text = g_strconcat ("#!/bin/bash\n", lines, "\n", NULL);

  write_file ("job.sh", text);
  return make_spec ("./job.sh");
}

static gboolean
is_script (const char *lines)
{
  g_autoptr (InfJobSpec) spec = write_job (lines);
  g_autoptr (InfScriptSurvey) survey = survey_job (spec);

  return inf_script_survey_finds_job_script (survey);
}

/* @cases: a job script, and a pattern for its slots, problems and doubts */
static void
assert_cases (const char *const (*cases)[2], guint n_cases)
{
  for (guint i = 0; i < n_cases; i++)
    {
      g_autoptr (InfJobSpec) spec = write_job (cases[i][0]);

      g_assert_true (inf_job_script_apply (spec, spec->program, NULL, NULL));
      g_autoptr (InfScriptSurvey) survey = survey_job (spec);
      inf_script_survey_apply (survey, spec);
      g_autoptr (InfScriptProblems) problems
          = inf_script_survey_list_problems (survey, spec, false);
      g_autofree char *refusal = inf_script_problems_format (problems);
      g_autofree char *doubts = inf_script_problems_format (survey->launches.doubts);
      g_autofree char *result = g_strdup_printf ("%u|%s|%s", spec->step_slots, refusal, doubts);
      if (!g_pattern_match_simple (cases[i][1], result))
        g_test_fail_printf ("%s: expected “%s”, got: %s", cases[i][0], cases[i][1], result);
    }
}

static void
test_srun_problems (void)
{
  static const char *const cases[][2] = {
    { "srun -n 1 --gres gpu:1 $APP",
      "1|'job.sh' calls srun with --gres*before the script's name*" },
    { "srun -n $N --time=$T a", "0|'job.sh' calls srun, which would fail: --time is not*" },
    { "srun -n 1 a : -n 1 b", "*calls srun, which would fail: several programs*" },
    { "srun -c$C -m $M --$X -t 1 a; srun $A -t 1; srun a -t 1", "0||" },
    { "run() { srun -t 1 \"$@\"; }; run a", "0|*would fail: --time*|" },
    { "OPTIONS='-t 1'; srun $OPTIONS a", "0|*would fail: --time*|" },
    { "if b; then srun -t 1 a; fi", "0||--time*" },
    { "srun sh -c :; debug() { srun -t 1 a; }", "0||--time*" },
    { "[ -n \"$A\" ] && { echo; srun -t 1 a; }", "0||--time*" },
    { "run() { [ $A ] || return; srun -t 1 a; }; run", "0||--time*" },
    { "srun a; exit; srun -t 1 a", "0||--time*" },
    { "srun --gpus=$N a; srun -G0 a --gpus=1; if b; then srun -G1 a; fi", "0||" },
    { "srun -t 1 a; srun --gpus=1 a; salloc a; sbatch b",
      "0|*calls sbatch*calls salloc*would fail: --time*srun with --gpus*|" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_step_slots (void)
{
  static const char *const cases[][2] = {
    { "srun -J a -N 2 -n 8 ./a -n 99; time mpirun -np 4 ./b", "8||" },
    { "#SBATCH -c 4\nsrun --ntasks=3 a; srun -n9 -c1 a", "12||" },
    { "#SBATCH -c 4\nexport SRUN_CPUS_PER_TASK=$N; srun -n 3 a", "3||" },
    { "mpirun --mca a b -x C -n 2 a -n 9 : -np 3 b", "5||" },
    { "srun -c 32 a", "32||" },
    { "srun -N 2 --ntasks-per-node=32 a", "64||" },
    { "srun -n $N --ntasks-per-node=32 -c 2 a; [ $N ] && srun -c 32 a", "2||" },
    { "srun -n $N a; srun -n 2$N a; srun -l a -n 9; srun -O -n 9 a", "0||" },
    { "mpirun -n 9 --oversubscribe a; mpirun --map-by :OVERSUBSCRIBE -n 9 a", "0||" },
    { "export OMPI_MCA_rmaps_base_oversubscribe=1; mpirun -n 9 a", "0||" },
    { "N=6; mpirun -n $N a", "6||" },
    { "N=6; [ $A ] && N=1; mpirun -n $N a; mpirun -n ${SLURM_NTASKS:-8} a", "0||" },
    { "N=6; if [ $A ]; then mpirun -n $N a; fi; eval $(cat b); mpirun -n $N a", "0||" },
    { "N=6; printf -v N 1; mpirun -n $N a; command '' -v", "0||" },
    { "N=6; . ./.hidden.sh; mpirun -n $N a; mpirun -n 2 a", "2||" },
  };

  write_file (".hidden.sh", "N=1234\n");
  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_container_problems (void)
{
  static const char *const cases[][2] = {
    { "conda activate x; apptainer exec --fakeroot -B $D:/data a.sif ls; apptainer pull b; make",
      "0|*runs 'conda'*option '--fakeroot'*the bind '$D:/data'*not 'pull'*runs 'make'*|" },
    { "find . -name a | diff - b; nvidia-smi; apptainer exec -B data:/data,/tmp a.sif ls", "0||" },
    { "find . -exec python {} +; apptainer exec a.sif ls", "0|*runs 'python' outside*" },
    { "PATH=.:$PATH; sort a; apptainer exec a.sif ls", "0|*runs '*/sort' outside*" },
    { "apptainer exec -B data:/tmp a.sif ls", "0|*that this machine or the job has*" },
    { "for d in a b; do apptainer exec -B $d:/data a.sif ls; done",
      "0|*several paths to '/data'*" },
    { "if a; then I=a.sif; else I=b.sif; fi; apptainer exec $I ls", "*is a second image*" },
  };
  g_autofree char *sort = g_build_filename (dir, "sort", NULL);

  g_assert_true (g_file_set_contents_full (sort, "#!/bin/sh\n", -1, 0, 0755, NULL));
  assert_cases (cases, G_N_ELEMENTS (cases));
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
    "HERE=$(cd \"$(dirname \"$0\")\" && pwd); \"$HERE/inner.sh\"",
    "RUN=(mpirun -n 2); \"${RUN[@]}\" ./a",
    "find . -name '*.in' -exec srun ./a {} \\;",
  };

  write_file ("inner.sh", "mpirun ./a\n");
  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    if (!is_script (scripts[i]))
      g_test_fail_printf ("not recognized: %s", scripts[i]);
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
    ". ./.hidden.sh",
  };

  write_file (".hidden.sh", "mpirun ./a\n");
  for (guint i = 0; i < G_N_ELEMENTS (scripts); i++)
    if (is_script (scripts[i]))
      g_test_fail_printf ("taken for a job script: %s", scripts[i]);
}

static void
test_command_lines (void)
{
  static const char *const refused[][2] = {
    { "mpirun -np 4 ./a", "mpirun cannot run in this job*" },
    { "/bin/sh -c 'cd x; env mpiexec -n 2 ./a'", "mpiexec cannot run in this job*" },
    { "bash -x batch.sh", "*run: infinity submit batch.sh" },
    { "./batch.py", "*run: infinity submit batch.py" },
    { "./chain.sh 'a b'", "'chain.sh' calls sbatch*: infinity slurm bash *chain.sh 'a b'" },
    { "./again.sh",
      "'again.sh' calls sbatch*hint: add --workflow, as in: infinity submit --workflow *again.sh" },
    { "./pbs.sh", "'pbs.sh' has #PBS lines*" },
  };

  write_file ("batch.sh", "#SBATCH -n 4\nsrun ./a\n");
  write_file ("batch.py", "#!/usr/bin/python3\n#SBATCH -t 5\nprint()\n");
  write_file ("plain.py", "#!/usr/bin/python3\nmpirun = 1\n");
  write_file ("chain.sh", "./a; sbatch $0\n");
  write_file ("again.sh", "#SBATCH -n 1\nsbatch $0\n");
  write_file ("pbs.sh", "#PBS -l nodes=2\nmpirun ./a\n");
  for (guint i = 0; i < G_N_ELEMENTS (refused); i++)
    {
      g_autofree char *message = check_job (refused[i][0]);

      if (!message || !g_pattern_match_simple (refused[i][1], message))
        g_test_fail_printf ("%s: %s", refused[i][0], message ?: "accepted");
    }
  g_assert_null (check_job ("./plain.py"));
  g_assert_null (check_job ("/bin/echo mpirun ./a"));
  g_assert_null (check_job ("/bin/cat batch.sh"));
}

/* The evaluator must handle arbitrary text. */
static void
test_survives_noise (void)
{
  static const char *const pieces[] = { "$(",          ")",
                                        "(",           "`",
                                        "\"",          "'",
                                        "\\",          "<<",
                                        "<",           "&",
                                        ">",           ";;",
                                        "\n",          " ",
                                        "case a in ",  "esac",
                                        "${",          "$((",
                                        "#",           "=",
                                        "mpirun",      "-n",
                                        "--mca",       "sh -c",
                                        "\n#SBATCH -", "\n#INFINITY -",
                                        "\xff",        "|" };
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
      g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, path);
      inf_job_script_apply (spec, path, NULL, NULL);
      g_assert_true (!message || g_utf8_validate (message, -1, NULL));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_set_nonfatal_assertions ();
  dir = g_dir_make_tmp ("inf-survey-XXXXXX", NULL);
  g_test_add_func ("/script-survey/srun-problems", test_srun_problems);
  g_test_add_func ("/script-survey/step-slots", test_step_slots);
  g_test_add_func ("/script-survey/container-problems", test_container_problems);
  g_test_add_func ("/script-survey/finds-calls", test_finds_calls);
  g_test_add_func ("/script-survey/accepts-mere-mentions", test_accepts_mere_mentions);
  g_test_add_func ("/script-survey/command-lines", test_command_lines);
  g_test_add_func ("/script-survey/survives-noise", test_survives_noise);
  int status = g_test_run ();
  inf_tree_remove (dir, NULL);
  g_free (dir);
  return status;
}
