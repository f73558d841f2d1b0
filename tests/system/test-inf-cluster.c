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
  grid_assert_prints (grid, "infinity run taskadd",
                      "*Time limit: 1 hour.\n*added 1000000 random integers*");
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
  grid_assert_prints (grid, "infinity run taskping <five; echo $?", "*would be ignored*\n125\n");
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
  grid_assert_prints (grid, "infinity run -host elm:3 ./where", "*elm: * slots free, 3 needed*");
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
test_batch_scripts_are_refused (void)
{
  grid_write_script (grid, "batch", "#SBATCH --ntasks=2\nmpirun ./solver\necho finished");
  grid_assert_prints (
      grid,
      "infinity jobs -q >before; for c in 'run ./batch' 'submit ./batch' 'run /bin/sh "
      "batch' 'run mpirun -n 2 ./solver'; do\n"
      "  infinity $c 2>error; echo $? $(grep -c 'infinity run -n 2 .*./solver' error)\n"
      "done; infinity jobs -q | cmp - before",
      "126 1\n126 1\n126 1\n126 1\n");
  /* As with sbatch, the script may be given without a slash or execute permission. */
  grid_assert_prints (
      grid, "cat batch >plain; infinity submit batch; echo $?; infinity run ./plain; echo $?",
      "*other commands*-n 2 *./solver\n126\n*-n 2 *./solver\n126\n");
}

/* The node must check too, because the apps and the HTTP API bypass the command line. */
static void
test_node_refuses (void)
{
  grid_write_script (grid, "batch", "#SBATCH --ntasks=2\nmpirun ./solver");
  grid_assert_prints (
      grid,
      "infinity web listen --plain all >/dev/null 2>&1\n"
      "post () { curl -sS -w ' %{http_code}\\n' -H \"Authorization: Bearer $(infinity web token)\" "
      "-H \"Content-Type: application/$1\" --data-binary @- $(infinity web address | head "
      "-1)/api/jobs; }\n"
      "printf '{\"program\": \"%s/batch\"}' $PWD | post json\n"
      "printf '[Infinity Job]\\nVersion=1\\nProgram=bash\\nArguments=batch;\\n"
      "WorkingDirectory=%s\\n[Input 1]\\nPath=%s/batch\\n' $PWD $PWD | post x-infinity-job",
      "*infinity run -n 2 * 400\n*infinity run -n 2 * 400\n");
}

static void
test_hidden_launcher_fails_the_job (void)
{
  grid_write_script (grid, "hidden", "\"$@\" /bin/true; echo finished");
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
  grid_assert_prints (grid, "infinity run -q -o run.out /bin/true", "Warning: no file matches*");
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
  g_test_add_func ("/cluster/batch-scripts-are-refused", test_batch_scripts_are_refused);
  g_test_add_func ("/cluster/node-refuses", test_node_refuses);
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
