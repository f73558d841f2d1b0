#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Checkpoint files are copied while a job from oak runs, and a retry resumes from the copy. */

#define JOB_ID "??????????????????????????\n"
#define WAIT_FOR_TEST "touch waiting; while test -e waiting; do sleep 0.1; done\n"

static Grid *grid;

/* Kills @host's node. Restarting it spares the job the wait for an unreachable host. */
static void
crash (const char *host)
{
  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
  grid_must (grid, host, "daemon", "start", NULL);
}

/* Lets a program continue that has run WAIT_FOR_TEST on the first host @host. */
static void
release_program (const char *host)
{
  grid_assert_prints_on (grid, host,
                         "await 'find $INFINITY_HOME -name waiting 2>/dev/null | grep -q .'\n"
                         "find $INFINITY_HOME -name waiting -delete 2>/dev/null",
                         "");
}

/* Returns: (transfer none): the name of the job's host at @position, from 0 */
static const char *
get_host (const char *name, guint position)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", name);
  JsonArray *hosts = json_object_get_array_member (json_node_get_object (job), "hosts");

  return g_intern_string (json_array_get_string_element (hosts, position));
}

static gboolean
has_checkpoint (gpointer name)
{
  g_autoptr (GridResult) shown = grid_call (grid, "oak", "job", "show", name, NULL);

  return strstr (shown->out, "\nCheckpoint") != NULL;
}

static void
await_checkpoint (const char *job)
{
  grid_poll (has_checkpoint, (gpointer)job, 3 * GRID_TIMEOUT_MS, "oak has a checkpoint");
}

static void
await_hosts (void)
{
  for (guint i = 2; i <= grid->n_members; i++)
    {
      grid_await_peer_state (grid, "oak", grid_host (grid, i), "alive");
      grid_set_hosting (grid, grid_host (grid, i), TRUE);
    }
}

static void
test_open_file_is_not_copied (void)
{
  grid_write_script (grid, "marker",
                     "test -e state && exec cat state\n"
                     "echo complete >state; echo '@infinity checkpoint'\n" WAIT_FOR_TEST
                     "exec 3>state; echo half >&3\n"
                     "while sleep 0.1; do echo '@infinity checkpoint'; done");
  grid_assert_prints (
      grid, "infinity submit -q -N 1 --host elm,ash --checkpoint-files state ./marker", JOB_ID);
  await_checkpoint ("marker-1");
  const char *first = get_host ("marker-1", 0);
  release_program (first);
  grid_assert_prints (grid,
                      "await 'infinity job show marker-1 | grep -q \"checkpoint lacks state,\"'\n"
                      "infinity job show marker-1 | grep -c '^Checkpoint'",
                      "1\n");
  crash (first);
  g_assert_cmpint (grid_wait (grid, "oak", "marker-1"), ==, 0);
  grid_assert_prints (grid, "infinity job log marker-1 | grep -x 'complete\\|half'", "complete\n");
  await_hosts ();
}

/* The host survives, and returns the half-written file among its outputs. */
static void
test_interrupted_output_loses (void)
{
  grid_write_script (grid, "torn",
                     "test -e d/state && exec cat d/state\n"
                     "mkdir d; echo complete >d/state\n" WAIT_FOR_TEST
                     "exec 3>d/state; echo half >&3; echo writing; exec sleep 1000");
  grid_assert_prints (grid,
                      "infinity submit -q -N 1 --host ash,fir --to out --checkpoint-files 'd/s*' "
                      "--checkpoint-interval 1s ./torn",
                      JOB_ID);
  await_checkpoint ("torn-1");
  const char *first = get_host ("torn-1", 0);
  release_program (first);
  grid_poll_log (grid, "oak", "torn-1", "writing\n");
  grid_must (grid, first, "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "torn-1"), ==, 0);
  grid_assert_prints (grid, "infinity job log torn-1 | grep -x 'complete\\|half'; cat out/d/state",
                      "complete\ncomplete\n");
  grid_must (grid, first, "host", "resume", NULL);
  await_hosts ();
}

static void
test_checkpoint_after_sigterm_wins (void)
{
  grid_write_script (grid, "saver",
                     "test -e state && exec cat state\n"
                     "trap 'echo final >state; exit 1' TERM\n"
                     "echo periodic >state; echo '@infinity checkpoint'\n"
                     "while sleep 0.1; do :; done");
  grid_assert_prints (
      grid, "infinity submit -q -N 1 --host fir,elm --checkpoint-files state ./saver", JOB_ID);
  await_checkpoint ("saver-1");
  const char *first = get_host ("saver-1", 0);
  grid_must (grid, first, "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "saver-1"), ==, 0);
  grid_assert_prints (grid, "infinity job log saver-1 | grep -x 'final\\|periodic'", "final\n");
  grid_must (grid, first, "host", "resume", NULL);
  await_hosts ();
}

/* The file is written, and the marker printed, on the second host. */
static void
test_other_host_keeps_the_copy (void)
{
  if (grid_skip_without_shared_folder ())
    return;
  grid_write_script (grid, "away",
                     "test $OMPI_COMM_WORLD_RANK = 1 || { test -e state || sleep 1000; exit; }\n"
                     "test -e state && exec cat state\n"
                     "echo up; " WAIT_FOR_TEST
                     "echo replica >state; echo '@infinity checkpoint'; exec sleep 1000");
  grid_assert_prints (
      grid, "infinity submit -q -N 2 -n 2 --host elm,ash,fir --checkpoint-files state ./away",
      JOB_ID);
  grid_poll_log (grid, "oak", "away-1", "up\n");
  const char *first = get_host ("away-1", 0), *second = get_host ("away-1", 1);
  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
  release_program (first);
  grid_assert_prints_on (grid, second,
                         "await 'find $INFINITY_HOME -name statement 2>/dev/null | grep -q .'", "");
  crash (first);
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_poll_log (grid, "oak", "away-1", "replica\n");
  g_assert_cmpint (grid_wait (grid, "oak", "away-1"), ==, 0);
  await_hosts ();
}

/* Each attempt requests its checkpoint in another way, and only the last one ends. */
static void
test_job_script_resumes (void)
{
  grid_write_script (grid, "batch",
                     "#INFINITY --checkpoint-files state\n#SBATCH -o batch.out\n"
                     "echo attempt $SLURM_RESTART_COUNT $(cat state 2>/dev/null)\n"
                     "request='@infinity checkpoint'\n"
                     "case $SLURM_RESTART_COUNT in\n"
                     "  '') echo script >state; echo $request;;\n"
                     "  1) echo srun >state; srun -l -o log echo $request;;\n"
                     "  *) exit;;\n"
                     "esac; exec sleep 1000");
  grid_assert_prints (grid, "infinity submit -q -N 1 --host elm,ash,fir --name batch ./batch",
                      JOB_ID);
  for (guint i = 0; i < 2 && !g_test_failed (); i++)
    {
      grid_poll_log (grid, "oak", "batch-1", i == 0 ? "attempt\n" : "attempt 1 script\n");
      grid_assert_prints (grid,
                          "get () { infinity job show --json batch-1 |\n"
                          "  grep -o '\"checkpoint-unix\" *: *[1-9][0-9]*'; }\n"
                          "touch ../seen; await 'get | grep -qvxFf ../seen'; get >../seen",
                          "");
      crash (get_host ("batch-1", 0));
      await_hosts ();
    }
  g_assert_cmpint (grid_wait (grid, "oak", "batch-1"), ==, 0);
  grid_assert_prints (grid, "infinity job log batch-1 | grep ^attempt; cat batch.out",
                      "attempt\nattempt 1 script\nattempt 2 srun\n"
                      "infinity: this job was restarted*\nattempt 2 srun\n");
}

/* LAMMPS alternates between two restart files. The host dies one interval, and some time for the
 * copy, after a step that the retry must not repeat. */
static void
test_lammps_resumes (void)
{
  if (!g_file_test ("/usr/bin/lmp", G_FILE_TEST_EXISTS))
    {
      g_test_skip ("lammps is not installed");
      return;
    }
  grid_write_script (grid, "melt",
                     "latest=$(ls -t restart.* 2>/dev/null | head -1)\n"
                     "test -n \"$latest\" && exec lmp -log none -var file $latest -in in.resume\n"
                     "exec lmp -log none -in in.start");
  grid_assert_prints (
      grid,
      "printf '%s\\n' 'lattice fcc 0.8442' 'region cube block 0 10 0 10 0 10' 'create_box 1 cube' "
      "'create_atoms 1 box' 'mass * 1' 'pair_style lj/cut 2.5' 'pair_coeff * * 1 1' "
      "'velocity all create 3 4711' 'fix motion all nve' 'restart 50 restart.a restart.b' "
      "'thermo 50' 'thermo_style custom step' 'thermo_modify flush yes' 'run 10000000' >in.start\n"
      "printf '%s\\n' 'read_restart ${file}' 'print \"resumed $(step)\"' 'run 50' >in.resume\n"
      "infinity submit -q -N 2 -n 2 --host elm,ash,fir --input . --checkpoint-files 'restart.*' "
      "--checkpoint-interval 4s ./melt >/tmp/melt.log 2>&1 &",
      "");
  await_checkpoint ("melt-1");
  const char *first = get_host ("melt-1", 0);
  grid_assert_prints (
      grid, "infinity job log melt-1 | grep -x ' *[0-9][0-9]* *' | tail -1 >reached; sleep 8", "");
  crash (first);
  g_assert_cmpint (grid_wait (grid, "oak", "melt-1"), ==, 0);
  grid_assert_prints (grid,
                      "resumed=$(infinity job log melt-1 | sed -n 's/^resumed //p')\n"
                      "test $resumed -gt $(cat reached) || echo $resumed $(cat reached)",
                      "");
}

static void
add_tests (void)
{
  grid = grid_start (4);
  grid_set_hosting (grid, "oak", FALSE);
  if (g_test_slow ())
    {
      g_test_add_func ("/copies/lammps", test_lammps_resumes);
      return;
    }
  g_test_add_func ("/copies/open-file", test_open_file_is_not_copied);
  g_test_add_func ("/copies/interrupted-output", test_interrupted_output_loses);
  g_test_add_func ("/copies/sigterm", test_checkpoint_after_sigterm_wins);
  g_test_add_func ("/copies/submitter-away", test_other_host_keeps_the_copy);
  g_test_add_func ("/copies/job-script", test_job_script_resumes);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
