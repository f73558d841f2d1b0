#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Typical cluster command lines, run in a shell on oak. elm, ash and fir share two slots each.
 * With "-m slow" they run Debian 13, whose Open MPI has different messages and behavior. */

static Grid *grid;

/* A single process gets mpiexec only if it uses MPI, or has slots to spawn into. */
static void
test_without_mpiexec (void)
{
  grid_assert_prints (grid, "infinity run -q /usr/bin/env | grep -c ^PMIX_RANK", "0\n");
  grid_assert_prints (grid, "infinity run -q -n 1 --slots 2 env | grep -c ^PMIX_RANK", "1\n");
  grid_assert_prints (
      grid, "infinity run -q --env \"A=b 'c\" /usr/bin/printenv A PMIX_RANK OMPI_COMM_WORLD_RANK",
      "b 'c\n0\n*exited with status 1*");
  grid_assert_prints (grid, "infinity run -q -- /usr/bin/printf '%s|' '' '#' : '$x'", "|#|:|$x|");
  grid_assert_prints (grid, "yes 2>&- | infinity run -q /usr/bin/head -1; echo $?", "y\n0\n");
  grid_assert_prints (
      grid, "head -c 3M /dev/urandom >bytes; infinity run -q /bin/cat <bytes | cmp - bytes", "");
  grid_assert_prints (grid, "infinity run -t 1s /bin/sleep 60; echo $?", "*time limit*124\n");
}

static void
test_ranks_and_hosts (void)
{
  grid_write_script (grid, "where", "echo $OMPI_COMM_WORLD_RANK $(hostname)");
  grid_assert_prints (grid, "infinity run -n 7 ./where; echo $?",
                      "*not enough free cores: * of 7 available*125\n");
  grid_assert_prints (grid, "infinity run -q -n 3 --exclude ash ./where | cut -c3- | sort -u",
                      "elm\nfir\n");
  grid_assert_prints (grid, "infinity run -q -n 2 --slots 2 --host fir,ash ./where | sort",
                      "0 fir\n1 ash\n");
  grid_write_script (grid, "size", "echo $OMPI_COMM_WORLD_SIZE");
  /* The submitter learns through gossip that the previous jobs have released their slots. */
  grid_await_clean (grid);
  grid_assert_prints (grid, "infinity run -q -N 1 --slots all ./size", "2\n2\n");
  grid_assert_prints (grid, "infinity run -n 2 --slots all ./size",
                      "*cannot set a number of ranks*");
  grid_assert_prints (grid, "infinity run --host yew ./where", "*yew: unknown or removed node*");
  grid_assert_prints (grid, "infinity run -n 5 -N 2 --slots 2 ./where", "*5 ranks do not fit*");
}

static void
test_several_programs (void)
{
  grid_write_script (grid, "master", "echo $OMPI_COMM_WORLD_RANK master $A \"$@\"");
  grid_write_script (grid, "worker", "echo $OMPI_COMM_WORLD_RANK worker $A \"$@\"");
  grid_assert_prints (grid, "infinity run -q --env A=a -n 1 ./master x : -n 2 ./worker y | sort",
                      "0 master a x\n1 worker a y\n2 worker a y\n");
  grid_assert_prints (grid, "infinity run -q -- ./master --x : '$b  c'", "0 master --x : $b  c\n");
  grid_assert_prints (grid, "infinity run -q -np 1 ./master -np : -np 1 echo 1 | sort",
                      "0 master -np\n1\n");
  grid_assert_prints (grid, "infinity run ./master a : b", "*write '--' before the program*");
}

static void
test_free_slots_are_for_spawning (void)
{
  grid_assert_prints (grid,
                      "yes | infinity run -q -n 1 -N 2 --slots 2 \"$mpi\" spawn 2>errors "
                      "|| { echo failed; cat errors; }",
                      "3 replied\n");
}

static void
test_rank_environment (void)
{
  grid_write_script (
      grid, "look",
      "[ $(hostname) = elm ] || exit 0\n"
      "getent hosts fir; df -BM --output=size /tmp /dev/shm; [ $(ulimit -s) = $(ulimit -Hs) ]");
  /* Each tmpfs is 256 MiB larger than the memory limit, so that a job reaches the limit first. */
  grid_assert_prints (grid, "infinity run -q --host elm,fir --memory 400M ./look && echo stack",
                      "10.77.0.3 * fir*656M\n*656M\nstack\n");
}

static void
test_stdout_has_only_program_output (void)
{
  grid_write_script (grid, "mixed",
                     "echo @infinity progress 0.5 half; echo data; echo trouble >&2; exit 3");
  grid_assert_prints (grid, "infinity run ./mixed 2>errors; echo $?; grep -x trouble errors",
                      "data\n3\ntrouble\n");
  grid_assert_prints (grid, "infinity job rm mixed-1; infinity job show mixed-1", "*no such job*");
  grid_assert_prints (
      grid, "infinity run ./nothing 2>errors; echo $?; infinity run ./errors 2>errors; echo $?",
      "127\n126\n");
}

static void
test_output_locations (void)
{
  grid_write_script (grid, "logger", "echo mine >log.txt; mkfifo queue");
  grid_assert_prints (grid, "infinity run -q --to logged ./logger; ls logged; cat logged/log.txt",
                      "*Warning: 1 of the job's files*\nlog.txt\nmine\n");
  grid_assert_prints (grid, "infinity run --to empty /bin/true",
                      "*Job true-1 finished after * and cost *.\n");

  grid_write_script (grid, "scan", "mkdir -p res/deep; cp case/-0.5 res/deep/-180; touch core");
  grid_assert_prints (
      grid,
      "mkdir case; echo x >case/-0.5; infinity run -q -n1 -N1 --retrieve res/ --retrieve typo "
      "--to scanned ./scan; find scanned -type f",
      "*no file matches the output pattern: typo.\nscanned/res/deep/-180\n");
  grid_assert_prints (grid,
                      "mkdir linked; ln -s ../case linked/res; infinity run -q --to linked "
                      "--force ./scan; ls linked",
                      "*blocks these outputs*res/deep/-180*\ncore\nres\n");
}

static void
test_connection_refused (void)
{
  grid_write_script (grid, "dial", "[ $(hostname) = elm ] && bash -c ': </dev/tcp/fir/5000'; true");
  grid_assert_prints (grid, "infinity run -q --host elm,fir ./dial",
                      "*connect: Connection refused*");
}

static void
test_failures_are_explained (void)
{
  grid_assert_prints (grid,
                      "infinity run -q -n 2 --slots 2 --host elm,ash \"$mpi\" signal 4 2>errors; "
                      "echo $?; grep -c 'noticed that' errors; cat errors",
                      "132\n0\n*rank 1 on ash hit an illegal instruction*newer processor*");
  grid_assert_prints (grid,
                      "infinity run -n 1 --slots 2 /bin/sh -c 'kill -9 $(ps -o ppid= $PPID); true' "
                      ">errors 2>&1 || echo failed",
                      "failed\n");
  /* Open MPI 4.1 sometimes loses its report of the abort, and logs an error in show_help.c. A job's
   * only rank either exits or is stopped first, so it ends with a warning or a failure. */
  grid_assert_prints (
      grid,
      "abort () { infinity run --host $1 \"$mpi\" abort 0 >log 2>&1; }\n"
      "says () { grep -q -e \"$1 on fir called MPI_Abort\" -e show_help.c log || cat log; }\n"
      "abort elm,fir || echo failed; says ' rank 1'\n"
      "if abort fir; then says 'Warning: rank 0'; else says ' rank 0'; fi",
      "failed\n");
}

static void
test_libraries (void)
{
  grid_assert_prints (
      grid,
      "echo 'int foo (void) { return 0; }' >foo.c\n"
      "echo 'int foo (void); int main (void) { return foo (); }' >main.c\n"
      "for name in libfoo.so.3 libmpich.so.12; do cc -shared -o $name foo.c; done\n"
      "cc -c main.c; cc -o plain main.o libfoo.so.3; cc -o mpich main.o libmpich.so.12\n"
      "cc -o origin main.o libfoo.so.3 '-Wl,-rpath,$ORIGIN'",
      "");
  grid_assert_prints (grid, "infinity run -n 1 --env LD_LIBRARY_PATH=$PWD ./mpich; echo $?",
                      "* finished *\n0\n");
  grid_assert_prints (grid, "infinity run --no-software ./mpich; echo $?",
                      "*before it started*linked with MPICH*126\n");
  grid_assert_prints (grid, "infinity run --dry-run --no-software ./mpich; echo $?",
                      "*linked with MPICH*125\n");
  grid_assert_prints (grid, "infinity run ./plain; echo $?",
                      "*needs libfoo.so.3, which cannot be found on this node*125\n");
  grid_assert_prints (grid, "infinity run --no-software --host ash --no-project ./origin; echo $?",
                      "*libfoo.so.3: cannot open shared object*127\n");
  grid_assert_prints (grid, "infinity run -q --no-project -i libfoo.so.3 ./origin; echo $?", "0\n");
  grid_assert_prints (
      grid,
      "infinity run -q --no-project -i libfoo.so.3 --env LD_LIBRARY_PATH=$PWD ./plain; echo $?",
      "0\n");
}

/* The program writes a checkpoint and keeps running until the grace period ends. No other host
 * is allowed, so the job is not retried. */
static void
test_checkpoint_is_retrieved (void)
{
  grid_write_script (grid, "saver",
                     "trap 'echo 7 > restart.1' TERM; echo up; sleep 1000 & wait; wait");
  grid_refused (grid, 1, "between 5s and 90s", "fir", "host", "set", "--grace-period", "4s", NULL);
  grid_must (grid, "fir", "host", "set", "--grace-period", "6s", NULL);
  g_autoptr (InfLabProcess) run
      = grid_spawn (grid, "oak", "saver", "run", "--host", "fir", "--to",
                    "/tmp/usage/checkpoint-is-retrieved/saved", "--checkpoint-files", "restart.*",
                    "/tmp/usage/checkpoint-is-retrieved/saver", NULL);
  grid_poll_log (grid, "oak", "saver-1", "up\n");
  gint64 paused_us = g_get_monotonic_time ();
  grid_must (grid, "fir", "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_await_exit (run), ==, 125);
  g_assert_cmpint (g_get_monotonic_time () - paused_us, >=, 6 * G_USEC_PER_SEC);
  g_assert_cmpint (g_get_monotonic_time () - paused_us, <, 30 * G_USEC_PER_SEC);
  grid_assert_prints (grid, "cat saved/restart.1", "7\n");
  grid_must (grid, "fir", "host", "resume", NULL);
}

/* Rank 1's host is reclaimed. Rank 0 resets its signal handler and takes longer to save than
 * mpiexec would normally allow after rank 1 has failed. */
static void
test_all_ranks_may_save (void)
{
  grid_write_script (
      grid, "pair",
      "[ -e restart ] && exec cp restart resumed\n"
      "trap 'trap - TERM; [ $(hostname) = elm ] && sleep 3 && echo 7 >>restart; exit 143' TERM\n"
      "echo $(hostname) up; sleep 1000 & wait");
  g_autofree char *job
      = grid_submit (grid, "oak", "-N", "2", "--host", "elm,ash,fir", "--to",
                     "/tmp/usage/all-ranks-may-save/paired", "--checkpoint-files", "restart",
                     "--separate-folders", "-t", "1m", "/tmp/usage/all-ranks-may-save/pair", NULL);
  grid_poll_log (grid, "oak", job, "elm up\n");
  grid_poll_log (grid, "oak", job, "ash up\n");
  grid_must (grid, "ash", "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_assert_prints (grid, "cat paired/resumed", "7\n");
  /* Toggle hosting, which waits until oak has seen that ash is back. */
  grid_set_hosting (grid, "ash", FALSE);
  grid_must (grid, "ash", "host", "resume", NULL);
  grid_set_hosting (grid, "ash", TRUE);
}

static void
test_restart_after_host_failure (void)
{
  grid_write_script (
      grid, "solver",
      "if [ -e restart.elm ]; then echo * > seen.$INFINITY_HOST; echo 2 > step; exit; fi\n"
      "echo 1 | tee restart.$INFINITY_HOST step early; echo $INFINITY_HOST up; exec sleep 1000");
  g_autofree char *job = grid_submit (grid, "oak", "-N", "2", "--host", "elm,ash,fir", "--to",
                                      "/tmp/usage/restart-after-host-failure/solved",
                                      "--checkpoint-files", "restart.*", "--separate-folders",
                                      "/tmp/usage/restart-after-host-failure/solver", NULL);
  grid_poll_log (grid, "oak", job, "elm up\n");
  grid_poll_log (grid, "oak", job, "ash up\n");
  grid_signal_node (grid, "ash", SIGKILL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  grid_assert_prints (grid, "cd solved; echo *; cat seen.fir step",
                      "early restart.elm seen.elm seen.fir step\nrestart.elm\n2\n");
  grid_must (grid, "oak", "results", "--verify", "solver-1", NULL);
}

static void
skip_debian_13 (void)
{
  g_test_skip ("needs Debian 13; run './dev on trixie build' once");
}

static void
add_tests (void)
{
  g_autofree char *system
      = g_build_filename (g_get_user_cache_dir (), "infinity", "tree-trixie", NULL);

  if (g_test_slow () && !g_file_test (system, G_FILE_TEST_IS_DIR))
    {
      g_test_add_func ("/usage/debian-13", skip_debian_13);
      return;
    }
  grid = grid_new (4);
  for (guint i = 1; g_test_slow () && i <= grid->n_members; i++)
    grid_set_system (grid, grid_host (grid, i), system);
  grid_create (grid, NULL);
  for (guint i = 2; i <= grid->n_members; i++)
    grid_join (grid, grid_host (grid, i));
  grid_await_agreement (grid);
  grid_set_hosting (grid, "oak", FALSE);
  for (guint i = 2; i <= grid->n_members; i++)
    grid_set (grid, grid_host (grid, i), "--slots", "2", "slots-total", 2);
  g_test_add_func ("/usage/ranks-and-hosts", test_ranks_and_hosts);
  g_test_add_func ("/usage/without-mpiexec", test_without_mpiexec);
  g_test_add_func ("/usage/several-programs", test_several_programs);
  g_test_add_func ("/usage/spawn", test_free_slots_are_for_spawning);
  g_test_add_func ("/usage/rank-environment", test_rank_environment);
  g_test_add_func ("/usage/stdout-has-only-program-output", test_stdout_has_only_program_output);
  g_test_add_func ("/usage/failures-are-explained", test_failures_are_explained);
  g_test_add_func ("/usage/libraries", test_libraries);
  g_test_add_func ("/usage/output-locations", test_output_locations);
  g_test_add_func ("/usage/connection-refused", test_connection_refused);
  g_test_add_func ("/usage/all-ranks-may-save", test_all_ranks_may_save);
  g_test_add_func ("/usage/checkpoint-is-retrieved", test_checkpoint_is_retrieved);
  g_test_add_func ("/usage/restart-after-host-failure", test_restart_after_host_failure);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
