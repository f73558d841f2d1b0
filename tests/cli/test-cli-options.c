#include "cli/inf-cli.h"
#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include <string.h>

/* The options that users of mpirun and Slurm type. */

typedef struct
{
  char *dir;
  InfFakeNode *fake;
} Fixture;

static void
finish_job (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "done", "'exit-status': <0>");
}

static void
write_file (Fixture *fixture, const char *name, const char *text)
{
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);

  g_assert_true (g_file_set_contents (path, text, -1, NULL));
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->fake = inf_fake_node_new (fixture->dir);
  fixture->fake->on_submitted = finish_job;
  write_file (fixture, "hosts",
              "# mine\nelm slots=4 max_slots=8\r\n\n ash\tslots = 2 # slow\nfir\n");
  write_file (fixture, "marked",
              "\xef\xbb\xbf"
              "elm slots=4\rash slots=2\r");
  write_file (fixture, "latin", "elm\n\xe9lm\n");
  write_file (fixture, "names", "elm\nash\n");
  write_file (fixture, "bad", "elm\nash cpus=2\n");
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_free (fixture->fake);
  inf_cli_remove_state_dir (fixture->dir);
}

/* DIR in @options is the fixture's directory. */
static InfCliRun *
run_line (Fixture *fixture, const char *command, const char *options, const char *program)
{
  g_autoptr (GString) line = g_string_new (NULL);
  g_auto (GStrv) words = NULL;

  g_string_printf (line, "%s %s %s", command, options, program);
  g_string_replace (line, "DIR", fixture->dir, 0);
  g_assert_true (g_shell_parse_argv (line->str, NULL, &words, NULL));
  g_clear_pointer (&fixture->fake->spec, g_variant_unref);
  InfCliRun *run = inf_cli_run_start (fixture->dir, (const char *const *)words);
  inf_cli_run_wait (run);
  return run;
}

static void
test_accepted (Fixture *fixture, gconstpointer command)
{
  static const char *const cases[][3] = {
    { "-np 4", "ranks", "uint32 4" },
    { "--np=4", "ranks", "uint32 4" },
    { "-n 4 --ntasks=4", "ranks", "uint32 4" },
    { "--gres=gpu:2 --gpus 2", "gpus", "uint32 2" },
    { "-qn4", "ranks", "uint32 4" },
    { "--ntasks=4", "ranks", "uint32 4" },
    { "-c4", "cpus-per-rank", "uint32 4" },
    { "--cpus-per-task=4", "cpus-per-rank", "uint32 4" },
    { "--internet", "internet", "'*'" },
    { "--internet=example.org", "internet", "'example.org'" },
    { "-host a,b", "hosts", "['a', 'b']" },
    { "-H a:2,b:3", "hosts", "['a:2', 'b:3']" },
    { "-host a,b,a", "hosts", "['a:2', 'b:1']" },
    { "-np 3 -host a:2,b:2,c:2", "hosts", "['a:2', 'b:2']" },
    { "--hostfile DIR/marked", "hosts", "['elm:4', 'ash:2']" },
    { "--hostfile DIR/hosts", "hosts", "['elm:4', 'ash:2', 'fir:1']" },
    { "-machinefile DIR/names", "hosts", "['elm', 'ash']" },
    { "-x TZ -x A=-np", "env", "['TZ=UTC', 'A=-np']" },
    { "--mca btl self,tcp -mca coll ^han", "env",
      "['OMPI_MCA_btl=self,tcp', 'OMPI_MCA_coll=^han']" },
    { "--time=10", "time-limit-us", "uint64 600000000" },
    { "-t 10", "time-limit-us", "uint64 600000000" },
    { "--time 2:30", "time-limit-us", "uint64 150000000" },
    { "--time 01:00:01", "time-limit-us", "uint64 3601000000" },
    { "--time=1-00:00:00", "time-limit-us", "uint64 86400000000" },
    { "--time=1-1", "time-limit-us", "uint64 90000000000" },
    { "--time=0-1:1", "time-limit-us", "uint64 3660000000" },
    { "-t 90s", "time-limit-us", "uint64 90000000" },
    { "--mem=2000", "memory-bytes", "uint64 2097152000" },
    { "--mem 2G", "memory-bytes", "uint64 2147483648" },
    { "--mem 1.5G", "memory-bytes", "uint64 1610612736" },
    { "--gpus 0 --gres=none", "ignore-gpus", "true" },
    { "--gres=gpu:a100:2", "gpus", "uint32 2" },
    { "--gres=gpu:1 --gpus 0", "ignore-gpus", "true" },
    { "-J melt -p short", "name", "'melt'" },
    { "--requeue", "retries", "uint32 3" },
    { "--requeue", "requeue", "true" },
    { "--no-requeue", "retries", "uint32 0" },
    { "--requeue --retries 0", "retries", "uint32 0" },
    { "--export=TERM,UNSET,A=b -x A=c", "env", "['TERM=xterm', 'A=c']" },
    { "--export NONE", "export", "['NONE']" },
    { "--name -host", "name", "'-host'" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfCliRun) run = run_line (fixture, command, cases[i][0], "true -host -np");
      g_autofree char *expected = g_strdup_printf ("'%s': <%s>", cases[i][1], cases[i][2]);

      g_test_message ("%s: %s", cases[i][0], run->err->str);
      g_assert_cmpint (run->status, ==, 0);
      g_assert_nonnull (fixture->fake->spec);
      g_autofree char *spec = g_variant_print (fixture->fake->spec, FALSE);
      inf_cli_assert_contains (spec, expected);
      inf_cli_assert_contains (spec, "'args': <['-host', '-np']>");
    }
}

static void
test_refused (Fixture *fixture, gconstpointer command)
{
  static const char *const cases[][2] = {
    { "-m 2000", "write 2000M" },
    { "--mem=0", "give a size" },
    { "-o logs/%j.out", "add a line such as '#SBATCH" },
    { "-e log", "--error needs a job script" },
    { "--signal=USR3", "invalid signal" },
    { "--gres=mps:50", "whole cards" },
    { "--mem 1G -m 1G", "either" },
    { "--time=0", "between 1 second and 30 days" },
    { "--time=1:2:3:4", "invalid time" },
    { "--time-limit 1h30", "needs the unit" },
    { "-h elm", "-h prints the help" },
    { "-h=elm", "unknown option '-h=elm'" },
    { "--h elm", "--h" },
    { "-hots elm", "unknown option '-hots'" },
    { "-host a:0", "NAME:SLOTS" },
    { "--hostfile DIR/bad", "bad, line 2" },
    { "--hostfile DIR/latin", "line 2 is not UTF-8" },
    { "--hostfile DIR/missing", "missing" },
    { "--hostfile /dev/null", "lists no hosts" },
    { "--mca btl openib,self", "must include tcp" },
    { "--mca btl ^tcp", "must include tcp" },
    { "--mca pml ucx", "must include ob1" },
    { "--mca btl_tcp_if_include eth0", "private network" },
    { "--mca plm_rsh_agent ssh", "starts and places the ranks" },
    { "--oversubscribe", "each rank needs its own slot" },
    { "-tag-output", "-tag-output is not supported" },
    { "--ntasks-per-node=2", "--slots" },
    { "-c0", "at least 1" },
    { "--name ''", "--name cannot be empty" },
    { "--no-requeue --retries 2", "--no-requeue cannot be combined" },
    { "-N 251", "--nodes must be at most 250" },
    { "-n 1 a : -n 999999", "the number of ranks must be at most" },
    { "--array 1-3 -a 7", "--array takes one value, but was given '1-3' and '7'" },
    { "-n2 -np 4", "--ranks takes one value" },
    { "-t 5 --time=10", "--time takes one value" },
    { "--internet --internet=example.org", "--internet takes one value" },
    { "--gres=gpu:2 --gpus 1", "--gpus takes one value" },
    { "--force=no", "takes no value" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfCliRun) run = run_line (fixture, command, cases[i][0], "true");

      inf_cli_assert_contains (run->err->str, cases[i][1]);
      g_assert_cmpint (run->status, !=, 0);
      g_assert_null (fixture->fake->spec);
    }
}

static void
test_no_command_takes_a_typo_for_help (Fixture *fixture, gconstpointer data)
{
  for (const InfCommand *command = inf_command_next (NULL); command;
       command = inf_command_next (command))
    {
      /* This command accepts any partial input. */
      if (g_str_equal (command->name, "complete"))
        continue;
      g_autoptr (InfCliRun) run = run_line (fixture, command->name, "-hots", "");

      inf_cli_assert_contains (run->err->str, "-hots");
      g_assert_cmpint (run->status, !=, 0);
    }
}

static void
test_units_are_required (Fixture *fixture, gconstpointer data)
{
  static const char *const lines[]
      = { "host set --memory 2000", "host set --disk 50", "host set --max-time 60", "host pause 30",
          "grid invite --lifetime 7" };
  g_autoptr (InfCliRun) seconds = run_line (fixture, "run -q", "--time-limit 30", "true");

  inf_cli_assert_contains (seconds->err->str, "--time-limit 30 means seconds");
  for (guint i = 0; i < G_N_ELEMENTS (lines); i++)
    {
      g_autoptr (InfCliRun) run = run_line (fixture, lines[i], "", "");

      inf_cli_assert_contains (run->err->str, " unit");
      g_assert_cmpint (run->status, ==, 2);
    }
}

static void
test_help_states_the_time_limit (Fixture *fixture, gconstpointer command)
{
  g_autoptr (InfCliRun) run = run_line (fixture, command, "-h", "");

  g_assert_cmpint (run->status, ==, 0);
  inf_cli_assert_contains (run->out->str, "(default: 1 hour)");
}

#define ADD(name, data, function)                                                                  \
  g_test_add ("/cli/options/" name, Fixture, data, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  inf_cli_register_commands ();
  ADD ("run-accepts", "run", test_accepted);
  ADD ("submit-accepts", "submit", test_accepted);
  ADD ("run-refuses", "run", test_refused);
  ADD ("submit-refuses", "submit", test_refused);
  ADD ("typo-is-not-help", NULL, test_no_command_takes_a_typo_for_help);
  ADD ("units-are-required", NULL, test_units_are_required);
  ADD ("run-help", "run", test_help_states_the_time_limit);
  ADD ("submit-help", "submit", test_help_states_the_time_limit);
  return g_test_run ();
}
