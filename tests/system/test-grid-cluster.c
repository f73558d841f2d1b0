#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Input, options and scripts from a cluster must be used or refused, never ignored. The commands
 * are typed at a shell on oak; elm and ash have two slots each. */

static Grid *grid;

static void
test_tasks_use_their_input (void)
{
  grid_assert_prints (grid, "seq 10 | infinity run -n 3 --to piped taskadd && cat piped/sum.txt",
                      "*added 10 integers*\n55\n");
  grid_assert_prints (
      grid, "seq 5 >five; infinity run --input five --to sent taskmult && cat sent/product.txt",
      "*\n120\n");
  grid_assert_prints (grid, "infinity run taskadd", "*Running on *added 1000000 random integers*");
  grid_assert_prints (grid, "true | infinity run taskadd; echo $?",
                      "*standard input, line 1: *\n65\n");
}

static void
test_unused_input_is_refused (void)
{
  grid_assert_prints (grid, "seq 5 >five; infinity run -i five taskadd --generate 5; echo $?",
                      "*would not read input 'five'*\n125\n");
  grid_assert_prints (grid, "infinity run taskadd -g 5 <five; echo $?",
                      "*would be ignored*\n125\n");
  grid_assert_prints (grid, "seq 5 | infinity submit taskadd; echo $?", "*would be ignored*\n2\n");
  grid_assert_prints (grid, "seq 5 | infinity submit /bin/cat; echo $?", "*would be ignored*\n2\n");
  grid_assert_prints (grid, "sleep 1 | infinity submit taskadd -o total; echo $?",
                      "*would be ignored*\n2\n");
  grid_assert_prints (grid, "infinity submit taskfetch http://a.test --input -; echo $?",
                      "*would be ignored*\n2\n");
  /* The pipe may never get data, as under ssh, so this is only a warning. */
  grid_assert_prints (
      grid, "mkfifo slow; bash -c 'infinity job wait -q $(infinity submit -q /bin/cat <>slow)'",
      "Standard input is not passed to the job*");
  /* Here standard input belongs to the shell loop. */
  grid_assert_prints (
      grid,
      "seq 2 | while read n; do infinity job wait $(infinity submit -q /bin/echo $n) "
      ">/dev/null 2>&1; echo $n $?; done",
      "1 0\n2 0\n");
}

static void
test_host_lists (void)
{
  grid_write_script (grid, "where", "echo $OMPI_COMM_WORLD_RANK $(hostname) $A");
  grid_assert_prints (grid, "A=a infinity run -q -x A -host ash:1,elm:2 ./where | sort",
                      "0 ash a\n1 elm a\n2 elm a\n");
  grid_assert_prints (
      grid,
      "printf 'elm slots=2\\nash slots=2\\n' >hosts; infinity run -q -np 2 --hostfile "
      "hosts ./where | sort",
      "0 elm\n1 elm\n");
  grid_assert_prints (grid, "infinity run -np 5 --hostfile hosts ./where", "*5 ranks do not fit*");
  grid_assert_prints (grid, "infinity run -host elm:3 ./where", "*elm: * cores free, 3 needed*");
}

/* Infinity's own parameter file also sets this parameter, so the user's value must win. */
static void
test_mca_takes_effect (void)
{
  grid_write_script (grid, "yields",
                     "ompi_info --param mpi all --level 9 --parsable | grep yield_when_idle:value");
  grid_assert_prints (grid, "infinity run -q --mca mpi_yield_when_idle 0 ./yields",
                      "*:value:false\n");
  grid_assert_prints (grid, "infinity run -N 2 --mca btl ^openib taskadd -g 10", "*on 2 ranks*");
}

static void
test_hidden_launcher_fails_the_job (void)
{
  grid_write_script (grid, "hidden", "$(echo $1) $2 /bin/true; echo finished");
  grid_assert_prints (grid, "infinity run -q ./hidden /usr/bin/mpirun; echo $?",
                      "*inside a job*Job * failed*\n126\n");
  grid_assert_prints (grid,
                      "for l in sbatch salloc ibrun aprun; do infinity run -q ./hidden $l "
                      ">/dev/null 2>&1; echo $?; done",
                      "126\n126\n126\n126\n");
  grid_assert_prints (grid,
                      "infinity run -q ./hidden srun 2>error; echo $? $(grep -c discarded error)",
                      "*126 0\n");
  grid_assert_prints (grid, "infinity run -q ./hidden mpiexec --version; echo $?",
                      "mpiexec (Open*) *\nfinished\n0\n");
}

static void
test_quiet_prints_only_the_warning (void)
{
  grid_assert_prints (grid, "infinity run -q --retrieve run.out /bin/true",
                      "Warning: no file matches*");
}

/* A closed terminal sends SIGHUP to the process group. The job ends only after that, when it gets
 * a line of input. */
static void
test_nohup (void)
{
  grid_write_script (grid, "waiter", "echo started; read line; echo got $line");
  grid_assert_prints_on (grid, "elm",
                         "infinity daemon stop >/dev/null 2>&1\n"
                         "setsid sh -c 'echo $$ >group; exec nohup infinityd' >node.log 2>&1 &\n"
                         "await 'test -S $INFINITY_HOME/bus'",
                         "");
  grid_assert_prints (
      grid,
      "infinity daemon stop >/dev/null 2>&1; mkfifo lines; : >out\n"
      "setsid sh -c 'echo $$ >group; trap : HUP; nohup infinity run --wait --host elm "
      "./waiter; echo status $?' <>lines >out 2>&1 &\n"
      "await 'grep -qs started out'; kill -HUP -$(cat group)",
      "");
  grid_assert_prints_on (grid, "elm", "kill -HUP -$(cat group)", "");
  grid_assert_prints (
      grid, "echo it 1<>lines; await 'grep -qs ^status out'; grep -e ancel -e ^got -e ^status out",
      "got it\nstatus 0\n");
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  grid_set (grid, "ash", "--slots", "2", "slots-total", 2);
  g_test_add_func ("/cluster/tasks-use-their-input", test_tasks_use_their_input);
  g_test_add_func ("/cluster/unused-input-is-refused", test_unused_input_is_refused);
  g_test_add_func ("/cluster/host-lists", test_host_lists);
  g_test_add_func ("/cluster/mca-takes-effect", test_mca_takes_effect);
  g_test_add_func ("/cluster/hidden-launcher-fails-the-job", test_hidden_launcher_fails_the_job);
  g_test_add_func ("/cluster/quiet-prints-only-the-warning", test_quiet_prints_only_the_warning);
  g_test_add_func ("/cluster/nohup", test_nohup);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
