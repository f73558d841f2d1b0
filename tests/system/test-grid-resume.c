#include "tests/system/fixture/grid-checks.h"

/* Jobs get another attempt after they have ended, and when their host stays silent. */

static Grid *grid;

/* Each attempt adds one to the checkpoint, and then runs @rest. */
static void
write_counter (const char *rest)
{
  g_autofree char *lines = g_strconcat ("n=$(($(cat state 2>/dev/null) + 1)); echo $n >state\n"
                                        "echo $n >>notes; echo step $n\n",
                                        rest, NULL);

  grid_write_script (grid, "count", lines);
  grid_assert_prints (grid, "echo mine >notes", "");
}

/* Starts @name-1 on elm, which is unplugged while oak is off. Only a retry can finish the job. */
static void
strand (const char *name, const char *options)
{
  g_autofree char *submit = g_strdup_printf (
      "infinity submit -q --name %s --checkpoint-files state %s ./count >/dev/null\n"
      "await 'infinity job show %s | grep -q ^Checkpoint'",
      name, options, name);

  write_counter ("[ $n = 2 ] || { echo @infinity checkpoint; sleep 3000; }");
  grid_assert_prints (grid, submit, "");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_restart_with_clocks (grid, "oak");
  grid_assert_prints (grid, "await 'infinity jobs 2>/dev/null | grep \"not seen\"'",
                      "*waiting for elm, not seen since *:??\n");
}

/* Moves the clocks on, and gives the scheduler time for a pass. */
static void
assert_waits_after (const char *job, int minutes)
{
  grid_shift_clocks (grid, "oak", GRID_CLOCK_MONOTONIC, minutes * 60);
  for (gint64 end_us = g_get_monotonic_time () + 3 * G_USEC_PER_SEC / 2;
       g_get_monotonic_time () < end_us;)
    {
      g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

      g_assert_true (g_str_has_prefix (grid_text (shown, "reason"), "waiting for elm"));
    }
}

static void
assert_finishes_once (const char *job)
{
  grid_await_state (grid, "oak", job, "done");
  g_assert_cmpint (grid_count_job_processes (grid, "elm"), >, 0);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  grid_await_clean (grid);
  grid_assert_prints (grid, "ls; cat state notes", "count\nnotes\nstate\n2\nmine\n2\n");
}

static void
test_silent_host_of_two_nodes (void)
{
  strand ("pair", "--requeue");
  assert_waits_after ("pair-1", 12);
  grid_shift_clocks (grid, "oak", GRID_CLOCK_MONOTONIC, 4 * 60);
  assert_finishes_once ("pair-1");
  grid_assert_prints (grid, "infinity job wait pair-1", "*other files may lack*");
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", "pair-1");
  g_assert_cmpint (grid_number (shown, "spent"), ==, grid_credits (grid, "oak", "paid"));
}

static void
test_silent_host_without_retries (void)
{
  /* A free lease has no reserved credits by which to remember it. */
  grid_set (grid, "elm", "--price", "0", "price", 0);
  strand ("manual", "--retries 0");
  assert_waits_after ("manual-1", 16);
  grid_assert_prints (grid, "infinity job retry manual-1", "Warning: *Retrying job manual-1.*");
  assert_finishes_once ("manual-1");
}

static void
test_silent_host_without_free_hosts (void)
{
  grid->n_members = 3;
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set_hosting (grid, "ash", FALSE);
  strand ("third", "");
  grid_await_peer_state (grid, "oak", "ash", "alive");
  assert_waits_after ("third-1", 0);
  assert_waits_after ("third-1", 16);

  /* A submitter that reaches nobody must assume that it is offline itself. */
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "oak", NULL, 0, NULL));
  grid_restart_with_clocks (grid, "oak");
  grid_set_hosting (grid, "oak", TRUE);
  grid_assert_prints (grid, "await 'infinity jobs 2>&1 | grep -q \"not seen\"'", "");
  assert_waits_after ("third-1", 16);
  grid_set_hosting (grid, "oak", FALSE);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "oak", NULL, 0, NULL));
  grid_await_peer_state (grid, "oak", "ash", "alive");
  assert_waits_after ("third-1", 0);
  assert_waits_after ("third-1", 16);
  grid_set_hosting (grid, "ash", TRUE);
  assert_finishes_once ("third-1");
}

static void
test_one_of_two_hosts_is_silent (void)
{
  grid_write_script (grid, "wide",
                     "#SBATCH -N 2\nn=${SLURM_RESTART_COUNT:-0}; echo $n >count\n"
                     "echo up; [ $n = 1 ] || srun sleep 3000");
  grid_assert_prints (grid, "rm -f count; infinity submit -q ./wide >/dev/null", "");
  grid_poll_log (grid, "oak", "wide-1", "up\n");
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_assert_prints (grid,
                      "await 'infinity jobs 2>&1 | grep -q \"waiting for elm\"'\n"
                      "infinity job retry wide-1",
                      "*Retrying*");

  /* The submitter replaces the lost host, even if the job had to wait in the queue first. */
  grid_await_state (grid, "oak", "wide-1", "queued");
  grid_set_hosting (grid, "oak", TRUE);
  grid_assert_prints (grid, "infinity job wait wide-1; cat count", "*\n1\n");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  grid_await_clean (grid);
}

static void
test_silent_host_during_download (void)
{
  grid_await_agreement (grid);
  grid_set_hosting (grid, "ash", FALSE);
  grid_write_script (grid, "big",
                     "#SBATCH -n 1\nn=${SLURM_RESTART_COUNT:-0}; echo $n >out$n\n"
                     "[ $n = 1 ] || head -c 30M /dev/urandom >out");
  g_assert_true (inf_lab_request_host (grid->lab, "rate", "elm", NULL, 4, NULL));
  grid_assert_prints (grid, "infinity submit -q --no-software ./big >/dev/null", "");
  grid_await_state (grid, "oak", "big-1", "collecting");
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_restart_with_clocks (grid, "oak");
  grid_set_hosting (grid, "ash", TRUE);
  grid_assert_prints (grid,
                      "await 'infinity jobs 2>&1 | grep -q \"waiting for elm\"'\n"
                      "infinity job retry big-1; infinity job wait big-1; echo out*",
                      "*Retrying*\nout1\n");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  grid_await_clean (grid);
}

static void
test_ended_jobs (void)
{
  write_counter ("echo $n >edited; [ $n = 1 ] && exit 3\n"
                 "trap 'echo $n >state; exit 1' TERM; echo ready $n\n"
                 "[ $n = 3 ] || while :; do sleep 0.1; done");
  grid_assert_prints (grid, "infinity run -q --checkpoint-files state ./count; echo $?",
                      "step 1\n*3\n");
  grid_restart_with_clocks (grid, "oak");
  grid_assert_prints (
      grid,
      "infinity job retry count-1; await 'infinity job log count-1 | grep -q \"ready 2\"'\n"
      "infinity job retry count-1; infinity job cancel count-1",
      "*Retrying job count-1.*still active*Cancelled job count-1.*");
  grid_assert_prints (grid,
                      "echo mine >edited; infinity job retry count-1; infinity job wait count-1\n"
                      "echo files; cat state notes edited",
                      "*files\n3\nmine\n1\n2\n3\n3\n");
  grid_assert_prints (grid, "infinity job log count-1; infinity job retry count-1",
                      "step 1\n*retrying*step 2\n*retrying*step 3\n*it has succeeded*");
  grid_assert_prints (grid,
                      "infinity results -q | grep count\n"
                      "cd $INFINITY_HOME/results/count-1; cat from-attempt?/edited\n"
                      "grep -rhx mine replaced-inputs/notes",
                      "count-1\n1\n2\nmine\n");
}

static void
test_rows_are_appended_once (void)
{
  write_counter ("[ $n = 2 ]");
  grid_assert_prints (grid,
                      "fail() { rm -f state; echo mine >notes\n"
                      "  infinity run -q --name \"$@\" ./count; echo other >>notes; }\n"
                      "retry() { infinity job retry $1; infinity job wait $1; echo; cat notes*; }\n"
                      "fail kept --requeue; retry kept-1\n"
                      "fail clean --checkpoint-files state; retry clean-1\n"
                      "fail gone --requeue; infinity results rm gone-1; retry gone-1; rm state",
                      "*\nmine\n1\nother\n2\nstep"
                      "*\nmine\n1\nother\n2\nstep"
                      "*\nmine\n1\nother\n2\n");
}

static void
test_time_limit_starts_again (void)
{
  write_counter ("trap 'echo $n >state; exit 1' TERM; sleep 1.3\n"
                 "[ $n = 2 ] || while :; do sleep 0.1; done");
  grid_assert_prints (grid,
                      "infinity run -q --name limit --time-limit 5s --checkpoint-files state "
                      "./count; echo status $?\n"
                      "curl -sS --max-time 20 -H \"Authorization: Bearer $(infinity web token)\" "
                      "--json {} $(infinity web address)/api/jobs/limit-1/retry\n"
                      "infinity job wait limit-1; echo status $?",
                      "*status 124\n*status 0\n");
}

static void
test_stdin_is_refused (void)
{
  grid_assert_prints (grid,
                      "job 'cat; exit 1'; echo data | infinity run -q --name piped ./job\n"
                      "infinity job retry piped-1 || echo refused",
                      "data\n*standard input was not stored*refused\n");
}

static void
add_tests (void)
{
  /* Ash joins for the last three tests. */
  grid = grid_new (3);
  grid->n_members = 2;
  grid_create (grid, NULL);
  grid_join (grid, "elm");
  grid_await_agreement (grid);
  g_test_add_func ("/resume/silent-host-of-two-nodes", test_silent_host_of_two_nodes);
  g_test_add_func ("/resume/ended-jobs", test_ended_jobs);
  g_test_add_func ("/resume/rows-are-appended-once", test_rows_are_appended_once);
  g_test_add_func ("/resume/time-limit-starts-again", test_time_limit_starts_again);
  g_test_add_func ("/resume/stdin-is-refused", test_stdin_is_refused);
  g_test_add_func ("/resume/silent-host-without-retries", test_silent_host_without_retries);
  g_test_add_func ("/resume/silent-host-without-free-hosts", test_silent_host_without_free_hosts);
  g_test_add_func ("/resume/one-of-two-hosts-is-silent", test_one_of_two_hosts_is_silent);
  g_test_add_func ("/resume/silent-host-during-download", test_silent_host_during_download);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
