#include "tests/system/fixture/grid-checks.h"

/* Tests the handling of output files. oak submits from a shell; elm and ash are hosts.
 * tests/results/test-inf-results-export.c covers the rules for single files. */

static Grid *grid;

static void
test_home_is_in_the_result (void)
{
  grid_assert_prints (
      grid,
      "job 'mkdir -p ~/results ~/.cache ~ada/by-name; echo 1 >~/.cache/a\n"
      "echo 2 | tee ~/results/$INFINITY_HOST >~ada/by-name/$INFINITY_HOST'\n"
      "USER=ada infinity run -q --name one --host elm --to one ./job >/dev/null 2>&1\n"
      "ls -A one; infinity results one-1 --to one outside-workdir >/dev/null 2>&1\n"
      "cd one/outside-workdir$HOME; find * .cache -type f 2>&- | sort",
      "by-name/elm\nresults/elm\n");
  grid_assert_prints (
      grid,
      "for o in '' --separate-folders; do USER=ada infinity run -q --host elm,ash $o ./job; done\n"
      "cd $INFINITY_HOME/results; echo $(ls job-[12]/outside-workdir$HOME/results | grep -v /)",
      "*wrote 4 files outside its folders*\nash elm ash elm\n");
}

static void
test_temporary_files_are_reported (void)
{
  grid_assert_prints (grid,
                      "job '[ $INFINITY_HOST = elm ] && exit\n"
                      "mkdir /tmp/a; echo 1 >/tmp/a/b; echo 2 >/dev/shm/c'\n"
                      "infinity run -q --host ash ./job; echo $?",
                      "*discarded: /tmp/a/b and /dev/shm/c.*\n0\n");
  grid_assert_prints (
      grid,
      "infinity submit -q --name left --host elm,ash ./job >/dev/null\n"
      "infinity job wait -q left; infinity results left",
      "Warning: *discarded: /tmp/a/b and /dev/shm/c.*Complete*no\n*/tmp/a/b *discarded*ash*");
}

/* A rank that is killed leaves the files of Open MPI behind. */
static void
test_session_files_are_not_reported (void)
{
  grid_assert_prints (grid,
                      "infinity run -q -n 4 --slots 2 --host elm,ash \"$mpi\" signal 9 >log 2>&1\n"
                      "echo $?; grep -c discarded log",
                      "137\n0\n");
}

static void
test_second_run (void)
{
  grid_assert_prints (
      grid,
      "job 'mkdir -p __pycache__; echo $$ $(date +%N) | tee __pycache__/a.pyc >b.pyc\n"
      "echo step >>state; echo same >same'; echo start >state\n"
      "infinity run -q -i . --to . ./job 2>&1 | grep -c 'changed'\n"
      "infinity run -q --name second -i . --to . ./job >/tmp/second.log 2>&1; echo $?\n"
      "grep -c replaced /tmp/second.log; cat state; echo\n"
      "cat $INFINITY_HOME/results/second-1/replaced-inputs/state",
      "0\n0\n0\nstart\nstep\nstep\n\nstart\nstep\n");
}

static void
test_conflicts (void)
{
  grid_assert_prints (
      grid,
      "job 'echo new | tee \"my sum\" >more'; echo mine >'my sum'\n"
      "infinity submit -q --name sums --no-project --to . ./job >/dev/null\n"
      "infinity job wait sums 2>log; echo $?; cat 'my sum' 'my sum.sums-1' more\n"
      "infinity jobs --all | grep -c 'sums-1 .* done .*outputs not delivered'\n"
      "warnings () { infinity jobs 2>&1 | grep -c 'outputs of sums-1.* not delivered'; }\n"
      "warnings; infinity results sums --to . 2>/dev/null; echo $?\n"
      "eval \"$(sed -n 's/^hint: to overwrite them, run: //p' log)\" 2>/dev/null\n"
      "echo $?; cat 'my sum'; infinity job show sums | grep -c 'not delivered\\|Error'\n"
      "infinity job wait -q sums; echo $?; warnings",
      "125\nmine\nnew\nnew\n1\n1\n125\n0\nnew\n0\nThe job changed 1 file *: my sum. *\n0\n0\n");
}

/* The hosts are stopped until all jobs have their inputs. */
static void
test_rows_are_appended (void)
{
  grid_write_script (grid, "row.sh", "#SBATCH --time=5\necho \"$1,$(($1 * $1))\" >>table.csv");
  grid_set_hosting (grid, "elm", FALSE);
  grid_assert_prints (
      grid,
      "echo n,square >table.csv\n"
      "for n in 1 2 3 3; do infinity submit -q --host elm row.sh $n; done >/tmp/ids",
      "");
  grid_set_hosting (grid, "elm", TRUE);
  grid_assert_prints (
      grid,
      "for id in $(cat /tmp/ids); do infinity job wait -q $id 2>/dev/null || echo $?\n"
      "infinity results -q $id --to . 2>/dev/null || echo $?; done; sort table.csv",
      "1,1\n2,4\n3,9\n3,9\nn,square\n");
}

static void
test_next_job_continues (void)
{
  grid_write_script (grid, "continue.sh",
                     "#SBATCH --time=5\n"
                     "step=$(cat ckpt/latest/step 2>/dev/null || echo 0)\n"
                     "echo begins at $step $(cat .state/last 2>/dev/null); step=$((step + 1))\n"
                     "mkdir -p ckpt/$step .state; echo $step | tee .state/last >ckpt/$step/step\n"
                     "ln -sfn $step ckpt/latest");
  grid_assert_prints (grid,
                      "mkdir .state\n"
                      "for n in 1 2 3; do infinity run -q --retrieve ckpt "
                      "-i .state --retrieve .state continue.sh "
                      "2>/dev/null || echo $?; done",
                      "begins at 0\nbegins at 1 1\nbegins at 2 2\n");
}

static void
test_host_cannot_plant_code (void)
{
  grid_assert_prints (
      grid,
      "job 'mkdir venv bin; touch json.py GNUmakefile venv/cfg; "
      "echo : >bin/ls; chmod +x bin/ls'\n"
      "mkdir venv; echo venv >.infinityignore\n"
      "PATH=$PATH:$PWD/bin infinity run -q --name code --no-project -i . --retrieve '*' ./job; "
      "echo $?\n"
      "find * -perm -100 -type f; infinity jobs --all | grep -c 'code-1 .*outputs "
      "withheld'",
      "*permission*: bin/ls.*not copied*: venv/cfg.*not copied*: GNUmakefile and json.py.*\n"
      "0\njob\n1\n");
  grid_assert_prints (grid,
                      "infinity results code --to . venv json.py 2>/dev/null; ls *.py venv/*\n"
                      "infinity job show code | grep -c 'outputs withheld\\|not copied'",
                      "json.py\nvenv/cfg\n3\n");
  grid_assert_prints (grid,
                      "job '. ./params; echo evil | tee params >local'\n"
                      "echo '[ ! -e local ] || . $PWD/local' >params\n"
                      "infinity run -q -i . --to . ./job; grep -ls evil params local || true",
                      "*not copied*: local.*not overwritten*: params.*--force params\n");
}

/* The store has the content once, but the result needs it for every name. */
static void
test_full_disks (void)
{
  grid_assert_prints (
      grid,
      "job 'head -c 300K /dev/urandom >a; for n in 1 2 3; do ln a $n; done'\n"
      "results=$INFINITY_HOME/results; mkdir -p to $results\n"
      "for dir in to $results; do mount -t tmpfs -o size=1M small $dir; done\n"
      "infinity run -q --name full --to to ./job; echo $?; find $results -type f -size +0\n"
      "umount $results; infinity job retry full >/dev/null 2>&1; infinity job wait -q full; ls -A "
      "to\n"
      "infinity jobs --all | grep -c 'full-1 .*not delivered'; umount to\n"
      "infinity results full --to to 2>/dev/null; infinity jobs --all | grep -c 'full-1 .*not "
      "delivered'",
      "*cannot save*not enough disk space*\n125\nError: *not enough disk space*--to */to\n1\n0\n");
}

static void
test_unmatched_patterns (void)
{
  grid_assert_prints (
      grid,
      "job 'echo 1 >$INFINITY_HOST.dat'\n"
      "run='infinity run -q --host elm,ash --separate-folders'\n"
      "$run --name all --retrieve run.out --to all ./job; echo $?; ls all; infinity results -q all",
      "*Warning: no file matches*run.out. All outputs were kept.\n0\n"
      "ash.dat\nelm.dat\nWarning: no file matches*");
  grid_assert_prints (grid,
                      "infinity run -q --host elm,ash --separate-folders --retrieve ash.dat "
                      "--retrieve typo --to some "
                      "./job; ls some",
                      "*Warning: no file matches the output pattern: typo.\nash.dat\n");
}

/* ash has no matching file, and lists its files before elm does. The second run proves that the
 * measurement can detect a download. */
static void
test_unwanted_files_are_not_downloaded (void)
{
  grid_assert_prints (
      grid,
      "job '[ $INFINITY_HOST = ash ] && exec head -c 4M /dev/urandom >core\n"
      "echo 1 >sum; truncate -s 30M large'\n"
      "received () { cat /sys/class/net/eth0/statistics/rx_bytes; }\n"
      "for pattern in sum core; do before=$(received)\n"
      "infinity run -q --host elm,ash --separate-folders --retrieve $pattern ./job\n"
      "echo $(($(received) - before > 4000000)); done",
      "0\n1\n");
}

static void
test_host_cannot_plant_a_hook (void)
{
  grid_assert_prints (
      grid,
      "job 'mkdir -p .git/hooks; cp job .git/hooks/pre-commit; cp /bin/sh tool; ln -s . l'\n"
      "mkdir -p .git/hooks; infinity run -q --name hook --retrieve '*' --to . ./job; echo $?\n"
      "ls -A .git/hooks; ls -F; cd $INFINITY_HOME/results/hook-1; ls -F .git/hooks",
      "*not copied*: .git/hooks/pre-commit.\n"
      "0\njob*\nl@\ntool*\npre-commit*\n");
}

static void
test_unusual_names (void)
{
  grid_assert_prints (
      grid,
      "job 'cp ./-in ./-1.5.dat; cp ./-in ./-rf; cp ./-in a\\\\b'; echo 1 >-in\n"
      "infinity run -q --no-project -i ./-in --to new ./job; echo $?; LC_ALL=C ls new",
      "0\n-1.5.dat\n-rf\na\\b\n");
  grid_assert_prints (
      grid,
      "mkdir old; infinity run -q --name dash --no-project -i ./-in --to old ./job; echo $?\n"
      "LC_ALL=C ls old; infinity results dash --to old -- -rf; cat old/-rf",
      "Warning: *not copied*: -rf.* -- FILE\n0\n-1.5.dat\na\\b\n*\n1\n");
}

static void
test_lost_output_is_an_error (void)
{
  grid_assert_prints (grid,
                      "job 'echo 1 | tee good >.infinity-bad'\n"
                      "infinity run -q --name lost ./job; echo $?",
                      "Error: 1 of the job's files could not be retrieved*\n125\n");
  grid_assert_prints (grid, "infinity run -q --retrieve good ./job; echo $?", "0\n");
  grid_assert_prints (grid,
                      "(infinity daemon stop && infinity daemon start) >/dev/null 2>&1\n"
                      "infinity job wait -q lost; echo $?",
                      "Error: *\n125\n");
}

static void
test_notices_have_their_own_lines (void)
{
  grid_assert_prints (grid,
                      "job 'echo new | tee sum >.hidden; mkfifo queue'; echo mine >sum\n"
                      "infinity run -q --name noted --to . ./job 2>log; wc -l <log\n"
                      "infinity job show noted | grep -cFxf log",
                      "5\n5\n");
}

static void
test_reason_is_printed_once (void)
{
  grid_assert_prints (
      grid,
      "job 'echo mesh: not found >&2; exit 3'\n"
      "for n in 1 2; do infinity run --name why -n $n ./job >log 2>&1\n"
      "echo $(grep -c 'status 3' log) $(grep -c '[ :]mesh: not found' log) $(grep -c ^mesh log)\n"
      "done; infinity job show why-1 | grep -c 'mesh: not found'",
      "1 0 1\n1 0 ?\n1\n");
}

/* Printing 256 MiB is slow, so the log is filled while the job is queued. */
static void
test_truncated_log_is_an_error (void)
{
  grid_assert_prints (grid,
                      "id=$(infinity submit -q --host oak /bin/echo hello)\n"
                      "next=$(infinity submit -q --after $id /bin/true); infinity daemon stop\n"
                      "log=$(find $INFINITY_HOME -name \"$id.log\"); truncate -s 256M $log\n"
                      "infinity daemon start; infinity host start\n"
                      "infinity job wait -q $id; echo $?; tail -c 6 $log\n"
                      "infinity job wait $next; echo $?; infinity host stop",
                      "*printed output was lost*\n125\nhello\n*printed output was lost*\n125\n*");
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  for (guint i = 2; i <= grid->n_members; i++)
    grid_set (grid, grid_host (grid, i), "--slots", "2", "slots-total", 2);
  g_test_add_func ("/outputs/home", test_home_is_in_the_result);
  g_test_add_func ("/outputs/temporary-files", test_temporary_files_are_reported);
  g_test_add_func ("/outputs/session-files", test_session_files_are_not_reported);
  g_test_add_func ("/outputs/second-run", test_second_run);
  g_test_add_func ("/outputs/conflicts", test_conflicts);
  g_test_add_func ("/outputs/rows", test_rows_are_appended);
  g_test_add_func ("/outputs/continue", test_next_job_continues);
  g_test_add_func ("/outputs/code", test_host_cannot_plant_code);
  g_test_add_func ("/outputs/full-disks", test_full_disks);
  g_test_add_func ("/outputs/unmatched-patterns", test_unmatched_patterns);
  g_test_add_func ("/outputs/unwanted-files", test_unwanted_files_are_not_downloaded);
  g_test_add_func ("/outputs/hook", test_host_cannot_plant_a_hook);
  g_test_add_func ("/outputs/unusual-names", test_unusual_names);
  g_test_add_func ("/outputs/notices", test_notices_have_their_own_lines);
  g_test_add_func ("/outputs/reason-once", test_reason_is_printed_once);
  g_test_add_func ("/outputs/lost-output", test_lost_output_is_an_error);
  g_test_add_func ("/outputs/truncated-log", test_truncated_log_is_an_error);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
