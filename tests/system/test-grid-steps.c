#include "tests/system/fixture/grid-checks.h"

/* The commands inside a job script. Scripts are submitted on oak; elm and ash have two slots.
 * The tests also run without a shared folder, so tasks cannot use files to reach each other. */

static Grid *grid;

#define BUILD_RANKS(compiler)                                                                      \
  "cat >ranks.c <<'END'\n"                                                                         \
  "#include <mpi.h>\n#include <stdio.h>\n#include <stdlib.h>\n"                                    \
  "int main (int argc, char **argv) { int rank, n, one = 1; MPI_Init (0, 0);\n"                    \
  "MPI_Comm_rank (MPI_COMM_WORLD, &rank); if (argc > 1 && rank == 3) exit (atoi (argv[1]));\n"     \
  "MPI_Allreduce (&one, &n, 1, MPI_INT, MPI_SUM, MPI_COMM_WORLD);\n"                               \
  "if (!rank) printf (\"together: %d\\n\", n); return MPI_Finalize (); }\n"                        \
  "END\n" compiler " -o ranks ranks.c"

/* Runs @lines as a job script of four tasks, and then the command @after. */
static void
assert_script (const char *lines, const char *after, const char *pattern)
{
  g_autofree char *command = g_strdup_printf (
      "cat >job.sh <<'END'\n#!/bin/bash -l\n#SBATCH -N 2 -n 4 -J steps\n%s\nEND\n"
      "infinity run -q --host elm,ash ./job.sh 2>../errors; echo status $?\n%s",
      lines, after);

  grid_assert_prints (grid, command, pattern);
  if (g_test_failed ())
    grid_assert_prints (grid, "cat ../errors", "");
}

static void
test_mpirun (void)
{
  grid_assert_prints (grid, BUILD_RANKS ("mpicc") "; mkdir sub; seq 50000 >sub/in", "");
  assert_script (
      "#SBATCH -o logs/%x-%j.out\n"
      "module purge; ml load gcc\n"
      "mpirun ./ranks\n"
      "cd sub; export A='a b'\n"
      "mpiexec sh -c 'echo $(hostname) ${PWD##*/} $A $(wc -l)' <in | sort\n"
      "srun -n 3 ../ranks; srun -n 1 ../ranks; sacct 2>/dev/null && exit 7",
      "cat logs/steps-[0-9]*.out | sed -n '1s/ignored.*/ignored/p; $p'; grep -c module ../errors",
      "together: 4\nash sub a b 0\nash sub a b 0\nelm sub a b 0\nelm sub a b 50000\n"
      "together: 3\ntogether: 1\nstatus 7\nmodule: ignored\ntogether: 1\n1\n");
}

static void
test_srun (void)
{
  assert_script (
      "echo $SLURM_JOB_NAME $SLURM_NTASKS $SLURM_TASKS_PER_NODE $(scontrol show hostnames)\n"
      "seq 50000 | srun -l --mpi=pmix --cpu-bind=cores \\\n"
      "  sh -c 'echo $SLURM_PROCID $SLURM_NODEID $SLURM_LOCALID $(hostname) $(wc -l)' | sort\n"
      "srun --ntasks-per-node=1 -o task-%2t.txt hostname; cat task-00.txt task-01.txt\n"
      "A=a B=b srun -w ash -n1 --export=A,C=c sh -c \"echo \\$A\\$B\\$C 'x  y'; cat\" <<<in\n"
      "srun -n1 sh -c 'exit 3'; echo $?\n"
      "srun -n1 sh -c 'mpirun true; true'; echo $?\n"
      "srun --gres=gpu:$((1)) true 2>&1; srun -n$((2 + 3)) true 2>&1; srun -n1 true",
      "ls slurm-[0-9]*.out | wc -l",
      "steps 4 2(x2) elm ash\n"
      "0: 0 0 0 elm 50000\n1: 1 0 1 elm 50000\n2: 2 1 0 ash 50000\n3: 3 1 1 ash 50000\n"
      "elm\nash\nac x  y\nin\n3\n126\n"
      "srun: --gres requests 1 GPU, but the job has 0*\nsrun: cannot place 5 tasks*\nstatus "
      "0\n1\n");
}

/* PATH comes first. Only the program's name leads to its library. */
static void
test_working_directory_is_searched (void)
{
  grid_write_script (grid, "hostname", "echo local");
  grid_assert_prints (grid,
                      "mkdir -p ~/.local/lib; echo 'int value (void) { return 7; }' >lib.c\n"
                      "echo 'int value (void); int main (void) { return value () - 7; }' >main.c\n"
                      "cc -shared -fPIC -o ~/.local/lib/libvalue.so lib.c\n"
                      "cc -o solver main.c -L ~/.local/lib -lvalue -Wl,-rpath,$HOME/.local/lib\n"
                      "infinity places add --with ~/.local/lib",
                      "");
  assert_script ("srun solver && srun -n1 solver && mpirun solver && srun -n1 hostname\n"
                 "mpirun -n 1 --path $PWD hostname",
                 "", "elm\nlocal\nstatus 0\n");
}

/* Task 0 outlasts the failures by more than a launcher takes to end a step. In the last step, the
 * other tasks would wait in MPI_Init() forever. */
static void
assert_failing_tasks (void)
{
  assert_script ("srun sh -c '[ $SLURM_PROCID = 0 ] || exit $SLURM_PROCID; sleep 3; echo saved' &\n"
                 "srun -O sh -c '[ $SLURM_PROCID = 1 ] && kill -SEGV $$; exit 200'; a=$?\n"
                 "srun -O -K sh -c '[ $SLURM_PROCID = 3 ] && exit 4; sleep 600' >/dev/null & b=$!\n"
                 "srun -O ./ranks 5 >/dev/null & c=$!\n"
                 "srun -O sh -c 'sleep 600 & exit $((SLURM_PROCID + 6))' & e=$!\n"
                 "srun -O sh -c '[ $SLURM_PROCID = 3 ] && exit 6; ./ranks' >/dev/null; d=$?\n"
                 "wait $b; b=$?; wait $c; c=$?; wait $e; e=$?\n"
                 "wait %1; echo $? $a $b $((c > 0)) $d $e",
                 "grep -c '^srun: task 3 on ash exited with status 3$' ../errors",
                 "saved\n3 139 4 1 6 9\nstatus 0\n1\n");
}

static void
test_failing_task (void)
{
  grid_assert_prints (grid, BUILD_RANKS ("mpicc"), "");
  assert_failing_tasks ();
}

/* nproc prints the value of OMP_NUM_THREADS. */
static void
test_threads (void)
{
  assert_script ("show () { echo $(nproc; srun -n2 nproc; srun -n1 nproc; mpirun -n 1 nproc); }\n"
                 "show; export OMP_NUM_THREADS=2; show",
                 "job '#SBATCH -n 2\nnproc; srun -n1 nproc'\n"
                 "infinity run -q -x OMP_NUM_THREADS=5 ./job",
                 "2 1 1 1 1\n2 2 2 2 2\nstatus 0\n5\n5\n");
  assert_script ("export OMP_NUM_THREADS=${OMP_NUM_THREADS:-1}\n"
                 "echo run-$OMP_NUM_THREADS.log $(srun -n1 nproc)",
                 "", "run-2.log 1\nstatus 0\n");
}

/* The submitter would refuse a task's connection, and the task would then be killed. */
static void
test_only_the_script_fetches_input (void)
{
  grid_assert_prints (grid,
                      "job '#SBATCH -N 2\ncat; for host in elm ash; do srun -n1 -w $host \\\n"
                      "  sh -c \"sleep 0.5; echo \\$INFINITY_HOST\"; done'\n"
                      "echo in | infinity run -q ./job",
                      "in\nelm\nash\n");
}

static void
test_exclusive (void)
{
  grid_assert_prints (
      grid,
      "job '#SBATCH -N 2 --exclusive\n"
      "echo $SLURM_JOB_CPUS_PER_NODE $(nproc) $(srun echo 1) $(mpirun echo 2)'\n"
      "infinity run -q --wait ./job\n"
      "job '#SBATCH -n 1 --exclusive\necho $SLURM_NTASKS $(srun -n 2 echo 1; mpirun -n 2 echo 2)'\n"
      "infinity run -q --wait ./job\n"
      "job '#SBATCH -N 2 --exclusive\nsrun -n 5 true'; infinity submit -q ./job",
      "2(x2) 2 1 1 2 2 2 2\n1 1 1 2 2\n*tasks for 5 slots, but*at most 4;*");
}

/* The replaced launcher exits with status 0 after it has lost a rank, started too few, or stopped
 * one. */
static void
test_lost_ranks (void)
{
  grid_write_script (grid, "launcher",
                     "/infinity/tee \"$@\" &\n"
                     "if [ \"$4\" = stop ]; then\n"
                     "  until grep -q '^SigBlk.*4000$' /proc/$!/status; do sleep 0.05; done; kill "
                     "$!; touch stopped\n"
                     "fi; wait");
  assert_script ("fake () { INFINITY_LAUNCHER=./launcher mpirun \"$@\"; echo $?; }\n"
                 "fake true; fake sh -c 'kill -9 $PPID'; OMPI_COMM_WORLD_SIZE=2 fake true\n"
                 "fake sh -c 'until [ -e stopped ]; do sleep 0.05; done' stop\n"
                 "mpirun sh -c 'setsid sleep 600 <&- >&- 2>&- & exec true'; echo $?\n"
                 "name=absent; mpirun $name >/dev/null || exit $(($? < 128))",
                 "grep -c 'before all ranks had finished' ../errors; grep -c assertion ../errors",
                 "0\n1\n1\n1\n0\nstatus 1\n3\n0\n");
}

/* The status of xargs is 125 if its command has died of a signal, and 123 if it has failed. */
static void
test_interrupted_launcher (void)
{
  grid_write_script (grid, "launcher",
                     "trap 'exit 1' INT TERM; kill -$SIGNAL $PPID; sleep 1000 & wait");
  assert_script ("for command in mpirun srun; do\n"
                 "  echo true | SIGNAL=INT INFINITY_LAUNCHER=./launcher xargs $command; echo $?\n"
                 "  echo true | SIGNAL=TERM INFINITY_LAUNCHER=./launcher xargs $command; echo $?\n"
                 "done",
                 "", "125\n123\n125\n123\nstatus 0\n");
}

static void
test_whole_lines (void)
{
  assert_script ("count () { sort | uniq -c | awk -v n=$1 '$1 == n' | wc -l; }\n"
                 "srun seq 20000 | count 4\n"
                 "srun -l -o out seq 20000; grep -x '[0-3]: [0-9]*' out | count 1\n"
                 "{ for i in 1 2; do srun -n1 seq 20000 & done; wait; } | count 2",
                 "", "20000\n80000\n20000\nstatus 0\n");
  assert_script ("srun -n1 -l -e e.%t sh -c 'printf a; printf b >&2'; cat e.0\n"
                 "srun -n1 -u sh -c 'printf a; until [ -e go ]; do sleep 0.05; done' |\n"
                 "  { head -c1; touch go; }\n"
                 "srun -n1 -o /dev/full echo 2>&1 || echo failed; srun -n1 yes | head -1",
                 "", "0: a\n0: b\nasrun: cannot write*\nfailed\ny\nstatus 0\n");
}

static void
test_step_ends_with_its_tasks (void)
{
  assert_script ("for n in 1 3; do srun -n $n sh -c 'setsid sleep 1000 & echo left'; done", "",
                 "left\nleft\nleft\nleft\nstatus 0\n");
}

static void
test_append (void)
{
  grid_assert_prints (grid, "echo old | tee log >task", "");
  assert_script ("#SBATCH -o log --open-mode=append\n"
                 "set -u; srun -n1 -o task echo new; echo $SLURM_JOB_PARTITION",
                 "cat log task", "infinity\nstatus 0\nold\ninfinity\nold\nnew\n");
}

/* No step ends before all have started. */
static void
test_side_by_side (void)
{
  assert_script (
      "meet () { until [ $(wc -l <$1) -ge 4 ]; do sleep 0.05; done; }; touch a b\n"
      "for i in 1 2 3 4; do meet a | srun -n1 --exclusive sh -c 'hostname; cat' >>a & done; wait\n"
      "for i in 1 2; do meet b | mpirun -np 2 sh -c 'hostname; cat' -f >>b & done; wait\n"
      "sort a; sort b\n"
      "{ for i in 1 2 3 4 5; do srun -n1 -c2 echo queued & done; wait; } | wc -l",
      "", "ash\nash\nelm\nelm\nash\nash\nelm\nelm\n5\nstatus 0\n");
}

/* The script stops mpiexec once its ranks have started, and replaces it to make it start none.
 * Open MPI 5 is supervised even if it is called by its path. */
static void
test_broken_launcher (void)
{
  assert_script ("by_path=${INFINITY_SCHIZO:+mpirun.openmpi} real=$INFINITY_LAUNCHER\n"
                 "INFINITY_LAUNCHER=/bin/true ${by_path:-$real} hostname 2>&1; echo $?\n"
                 "mpirun sh -c 'r=$OMPI_COMM_WORLD_RANK; echo up\n"
                 "  until [ -e go ]; do sleep 0.05; done; exit $((r == 3 ? 5 : 0))' 2>&1 >up &\n"
                 "until [ $(cat up 2>/dev/null | wc -l) = 4 ]; do sleep 0.05; done\n"
                 "kill -STOP $(grep -Elxz '(.*/)?(mpiexec|prterun)' /proc/[0-9]*/cmdline | cut -d/ "
                 "-f3 | xargs -I@ "
                 "grep -l \"^PPid:.$!$\" /proc/@/status | cut -d/ -f3)\n"
                 "srun --ntasks-per-node=1 touch go; wait $!",
                 "", "*without starting the program\n1\n*did not exit*\nstatus 5\n");
}

static void
test_ranks_get_sigterm (void)
{
  grid_assert_prints (
      grid,
      "cat >job.sh <<'END'\n#!/bin/bash\n#SBATCH -N 2 -n 4\ntrap true EXIT\n"
      "srun sh -c 'trap \"sleep 0.5; echo saved; exit\" TERM; echo up; while sleep 0.1; do :; "
      "done'\nEND\n"
      "id=$(infinity submit -q ./job.sh)\n"
      "await '[ $(infinity job log $id | grep -c ^up) = 4 ]'\n"
      "infinity job cancel $id >/dev/null 2>&1; infinity job wait $id >/dev/null 2>&1\n"
      "infinity job log $id | grep -c ^saved; grep -c 'being stopped' slurm-*.out",
      "4\n1\n");
}

/* Skips the test if MPICH is not installed. */
static gboolean
build_with_mpich (void)
{
  g_autofree char *compiler = g_find_program_in_path ("mpicc.mpich");

  if (compiler)
    grid_assert_prints (grid, BUILD_RANKS ("mpicc.mpich"), "");
  else
    g_test_skip ("needs MPICH");
  return compiler != NULL;
}

static void
test_mpich (void)
{
  if (!build_with_mpich ())
    return;
  grid_assert_prints (grid, "infinity run -q -n 4 ./ranks; echo $?", "together: 4\n0\n");
  /* With a ":" argument, infinity-tee runs twice, and must not drop the library. */
  grid_assert_prints (grid,
                      "infinity run -q -n 2 -- sh -c './ranks >/dev/null; echo $LD_PRELOAD' :",
                      "/infinity/mpi.so\n/infinity/mpi.so\n");
  assert_script ("mpirun -genv A b -np 4 ./ranks; srun -n 2 ranks\n"
                 "export A=a; echo in | srun sh -c 'echo $SLURM_PROCID $INFINITY_HOST $A $(cat)' | "
                 "sort",
                 "",
                 "together: 4\ntogether: 2\n0 elm a in\n1 elm a in\n2 ash a in\n3 ash a in\n"
                 "status 0\n");
}

static void
test_mpich_failing_task (void)
{
  if (build_with_mpich ())
    assert_failing_tasks ();
}

/* The other ranks outlast the supervisor's timeout, unless the failed one has not used MPI. */
static void
test_mpich_fails_after_finalize (void)
{
  if (build_with_mpich ())
    assert_script ("srun -n1 ./ranks\n"
                   "mpirun sh -c '[ $PMI_RANK = 3 ] && exit 4; sleep 600' >/dev/null &\n"
                   "mpirun sh -c './ranks; [ $PMI_RANK = 3 ] && exit 3; sleep 9; echo saved'\n"
                   "echo $?; wait $!",
                   "", "together: 1\ntogether: 4\nsaved\nsaved\nsaved\n3\nstatus 4\n");
}

/* Counts the connections that ash accepts. The supervisor needs at most one. */
static void
test_mpich_is_not_polled (void)
{
  if (build_with_mpich ())
    assert_script (
        "mpirun ./ranks\n"
        "mpirun sh -c 'count () { awk \"/^Tcp: [0-9]/ { print \\$7 }\" /proc/net/snmp; }\n"
        "  n=$(count); sleep 5; [ $PMI_RANK != 3 ] || echo $((n > 0)) $(($(count) - n < 2))'",
        "", "together: 4\n1 1\nstatus 0\n");
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  grid_set (grid, "ash", "--slots", "2", "slots-total", 2);
  g_test_add_func ("/steps/mpirun", test_mpirun);
  g_test_add_func ("/steps/srun", test_srun);
  g_test_add_func ("/steps/working-directory", test_working_directory_is_searched);
  g_test_add_func ("/steps/failing-task", test_failing_task);
  g_test_add_func ("/steps/threads", test_threads);
  g_test_add_func ("/steps/input", test_only_the_script_fetches_input);
  g_test_add_func ("/steps/exclusive", test_exclusive);
  g_test_add_func ("/steps/lost-ranks", test_lost_ranks);
  g_test_add_func ("/steps/interrupted-launcher", test_interrupted_launcher);
  g_test_add_func ("/steps/whole-lines", test_whole_lines);
  g_test_add_func ("/steps/left-behind", test_step_ends_with_its_tasks);
  g_test_add_func ("/steps/append", test_append);
  g_test_add_func ("/steps/side-by-side", test_side_by_side);
  g_test_add_func ("/steps/broken-launcher", test_broken_launcher);
  g_test_add_func ("/steps/ranks-get-sigterm", test_ranks_get_sigterm);
  g_test_add_func ("/steps/mpich", test_mpich);
  g_test_add_func ("/steps/mpich-failing-task", test_mpich_failing_task);
  g_test_add_func ("/steps/mpich-fails-after-finalize", test_mpich_fails_after_finalize);
  g_test_add_func ("/steps/mpich-is-not-polled", test_mpich_is_not_polled);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
