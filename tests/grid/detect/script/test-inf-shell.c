#include "grid/detect/script/inf-shell-variables.h"
#include "grid/detect/script/inf-shell.h"

#include <string.h>

/* Each script is /p/job.sh, has the arguments "one" and "two words", and starts in /p. A result
 * has the calls of `run`: their arguments in brackets, then "@" and another folder, and "?" if the
 * call is conditional. */

static void
on_command (InfShell *shell, const InfShellCommand *command, gpointer user_data)
{
  GString *result = user_data;

  if (command->kind != INF_SHELL_PROGRAM || !g_str_equal (command->argv[0], "run"))
    return;
  if (result->len > 0)
    g_string_append_c (result, ' ');
  for (char **arg = command->argv + 1; *arg; arg++)
    g_string_append_printf (result, "[%s]", *arg);
  if (!g_str_equal (command->dir, "/p"))
    g_string_append_printf (result, "@%s", command->dir);
  if (command->is_conditional)
    g_string_append_c (result, '?');
}

static char *
evaluate (const char *script, bool *ret_is_exhausted)
{
  static const InfShellFilter filter = { on_command };
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/p/job.sh");
  GString *result = g_string_new (NULL);

  spec->home_dir = g_strdup ("/home/ada");
  spec->working_dir = g_strdup ("/p");
  spec->array = g_strdup ("4-5");
  g_autoptr (InfShell) shell = inf_shell_new (
      spec, (char **)(const char *[]){ "USER=ada", "SET=yes", NULL }, "/p", &filter, result);
  inf_shell_run (shell, spec->program, script,
                 (char **)(const char *[]){ "one", "two words", NULL }, NULL);
  *ret_is_exhausted = inf_shell_is_incomplete (shell);
  return g_string_free (result, FALSE);
}

static void
assert_cases (const char *const (*cases)[2], guint n_cases)
{
  for (guint i = 0; i < n_cases; i++)
    {
      bool is_exhausted;
      g_autofree char *result = evaluate (cases[i][0], &is_exhausted);

      if (!g_str_equal (result, cases[i][1]) || is_exhausted)
        {
          g_test_message ("%s: expected %s, got %s", cases[i][0], cases[i][1], result);
          g_test_fail ();
        }
    }
}

static void
test_words (void)
{
  static const char *const cases[][2] = {
    { "run /data/$USER/x ~/a '~/b' \"$HOME\"", "[/data/ada/x][/home/ada/a][~/b][/home/ada]" },
    { "A='a b'; run $A \"$A\" '$A' \\$A \"\"", "[a][b][a b][$A][$A][]" },
    { "run \"$@\" $2 $3 ${3:-none}", "[one][two words][two][words][none]" },
    { "run $NONE/x ${NONE}x $(cat a b) $((1 + 2))", "[$NONE/x][${NONE}x][$(...)][$(...)]" },
    { "run ${SET:-a} ${NONE:-\"b c\"} ${SET:+d} ${NONE:+e} ${N:=f} $N", "[yes][b c][d][f][f]" },
    { "F=a/b.c.d; run ${F%.*} ${F%%.*} ${F#*/} ${F##*.}", "[a/b.c][a/b][b.c.d][d]" },
    { "A=(x 'y z'\n w); A+=(v); run \"${A[@]}\" ${A[2]} ${A[$I]}", "[x][y z][w][v][w][${A}]" },
    { "run a >out 2>&1 < in b", "[a][b]" },
    { "run ${SLURM_NTASKS:-8} $SLURM_SUBMIT_DIR", "[${SLURM_NTASKS}][/p]" },
    { "run in$SLURM_ARRAY_TASK_ID", "[in4] [in5]" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_substitutions (void)
{
  static const char *const cases[][2] = {
    { "run \"$(cd \"$(dirname \"${BASH_SOURCE[0]}\")/..\" >/dev/null && pwd)\" $PWD", "[/][/p]" },
    { "run `whoami` $(basename a/b.txt .txt) $(realpath ../q)", "[ada][b][/q]" },
    { "A=$(run inner); run $(pwd | tr a b) $(dirname $NONE)", "[inner] [$(...)][$(...)]" },
    { "f() { dirname $1/$1; }; run $(f a)", "[a]" },
    { "run $(if a; then pwd; else whoami; fi)", "[$(...)]" },
    { "cat <<END\n$(run a)\nrun b\nEND\ncat <<'END'\n$(run c)\nEND", "[a]" },
    { "for f in a.x b.x; do run $(basename $f .x); done", "[a] [b]" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_branches (void)
{
  static const char *const cases[][2] = {
    { "if a; then A=1; run $A; else A=2; fi; run $A", "[1]? [2]? [1]?" },
    { "A=1; [ -n \"$B\" ] && A=2; A=3; run $A", "[3]" },
    { "cd a && run b || run c", "[b]@/p/a [c]@/p/a?" },
    { "case $1 in a|b) A=1;; *) A=2;; esac; run $A", "[2]? [1]?" },
    { "if a; then case b in c) run d;; esac; fi; run e", "[d]? [e]" },
    { "A=1; (A=2; cd a; run $A); run $A", "[2]@/p/a [1]" },
    { "cd $NONE; run a; cd /b; pushd c; popd; run d", "[a]@$NONE [d]@/b" },
    { "run a; exit; run b", "[a] [b]?" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_loops (void)
{
  static const char *const cases[][2] = {
    { "for a in x y; do for b in 1 2; do run $a$b$a; done; done", "[x1x] [x2x] [y1y] [y2y]" },
    { "for d in a b; do cd $d; run c; cd ..; done; run e", "[c]@/p/a [c]@/p/b [e]" },
    { "for a do run \"$a\"; done", "[one] [two words]" },
    { "for ((i = 0; i < 2; i++)) do run $i; done", "[${i}]" },
    { "A=1; while read B; do run $A$B; A=2; done <in", "[1${B}] [2${B}]?" },
    { "A=; while a; do A=x$A; done; run $A.", "[xx.]? [x.]? [.]? [${A}.]?" },
    { "shift; run \"$1\"; set -eo pipefail; set -- c; run $1", "[two words] [c]" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

static void
test_functions (void)
{
  static const char *const cases[][2] = {
    { "f() { run $1; }; f a; f b; run $1", "[a] [b] [one]" },
    { "main() { g; }\nfunction g { run a; }\nmain", "[a]" },
    { "function f()\n{\n local A=2; B=3; }; A=1; f; run $A$B", "[13]" },
    { "f() { A=2; run $1; }; A=1; run $A", "[1] [$1]?" },
    { "run() { :; }; run a", "" },
    { "f() { run a; f; }; f", "[a]" },
    { "trap 'run $A' EXIT; A=1; eval \"run \\$A\"", "[1] [1]?" },
  };

  assert_cases (cases, G_N_ELEMENTS (cases));
}

/* Each of these would take for ever, or all memory. */
static void
test_limits (void)
{
  static const char *const cases[][3] = {
    { "A=x;", "A=$A$A;", "run $A" },
    { "", "if a; then A=$A:x; else A=$A:y; fi;", "run $A $A" },
    { "", "for a in 1 2; do ", "run $a" },
    { "A='eval $A; eval $A';", "", "eval $A" },
    { "run ", "${A:-", "" },
    { "run ", "\"$(run ", "" },
    { "f() { :; };", "eval \"g() { f; f; }; f() { g; g; }\"; f;", "" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (GString) script = g_string_new (cases[i][0]);
      bool is_exhausted;

      for (guint n = 0; n < 100; n++)
        g_string_append (script, cases[i][1]);
      g_string_append (script, cases[i][2]);
      g_autofree char *result = evaluate (script->str, &is_exhausted);
      g_assert_cmpuint (strlen (result), <, 64 << 20);
    }
}

static void
test_commands_after_a_large_loop (void)
{
  g_autoptr (GString) script
      = g_string_new ("f() { for s in 1 2 3 4 5 6 7 8; do a $1$2$3$s; done; };");
  bool is_exhausted;

  for (guint i = 0; i < 3; i++)
    g_string_append_printf (script, "for x%u in 1 2 3 4 5 6 7 8; do ", i);
  g_string_append (script, "f $x0 $x1 $x2; done; done; done; run after;");
  g_autofree char *sweep = evaluate (script->str, &is_exhausted);
  g_assert_cmpstr (sweep, ==, "[after]");
  g_assert_false (is_exhausted);

  g_string_append (script, "A='eval $A; eval $A'; while a; do eval $A; done; run last");
  g_autofree char *endless = evaluate (script->str, &is_exhausted);
  g_assert_cmpstr (endless, ==, "[after] [last]");
  g_assert_true (is_exhausted);
}

static gpointer
set_repeatedly (gpointer data)
{
  for (guint i = 0; i < 100000; i++)
    {
      g_autoptr (InfShellVariables) variables = inf_shell_variables_new ();

      inf_shell_variables_set (variables, "HOME", "/home/ada");
      g_assert_cmpstr (inf_shell_variables_get_likely (variables, "HOME"), ==, "/home/ada");
    }
  return NULL;
}

/* Each submission is evaluated in its own thread, usually with the same environment. */
static void
test_threads_set_equal_values (void)
{
  GThread *other = g_thread_new ("other", set_repeatedly, NULL);

  set_repeatedly (NULL);
  g_thread_join (other);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/shell/words", test_words);
  g_test_add_func ("/shell/substitutions", test_substitutions);
  g_test_add_func ("/shell/branches", test_branches);
  g_test_add_func ("/shell/loops", test_loops);
  g_test_add_func ("/shell/functions", test_functions);
  g_test_add_func ("/shell/limits", test_limits);
  g_test_add_func ("/shell/commands-after-a-large-loop", test_commands_after_a_large_loop);
  g_test_add_func ("/shell/threads-set-equal-values", test_threads_set_equal_values);
  return g_test_run ();
}
