#include "tests/system/fixture/grid-checks.h"

/* Jobs that depend on others. They are submitted from oak, and run on elm. */

static Grid *grid;

/* `sub NAME COMMANDS OPTION…` submits a job. `gate NAME` submits one that stays queued, and $held
 * makes another wait until it is cancelled. `end NAME` waits for a job. */
static void
assert_prints (const char *commands, const char *pattern)
{
  g_autofree char *script = g_strconcat (
      "sub () { n=$1 c=$2; shift 2; infinity submit --parsable --no-software -n 1 -J $n "
      "--input . --to ${to:-.} \"$@\" -- /bin/sh -c \"$c\" >/tmp/id; }\n"
      "gate () { sub $1 : --host oak; held=--dependency=afterany:$(cat /tmp/id); }\n"
      "cancel () { infinity job cancel $1-1 >/dev/null 2>&1; }\n"
      "end () { infinity job wait $1-1 >/tmp/end 2>&1 || cat /tmp/end; }\n",
      commands, NULL);

  grid_assert_prints (grid, script, pattern);
}

static void
test_chain_survives_restart (void)
{
  assert_prints ("gate g; mkdir one two; cd one; echo 1 >n\n"
                 "sub a 'echo a >log.txt; ln -s log.txt link; echo 2 >n' $held\n"
                 "sub b 'echo $(cat n)3 >n' --after a-1\n"
                 "cd ../two; echo old >own; sub c 'cat ../one/link ../one/n own >out' --after b-1 "
                 "--input ../one\n"
                 "echo new >own; (infinity daemon stop; infinity daemon start) >/dev/null 2>&1\n"
                 "await 'infinity job show c-1 2>&1 | grep -qi \"waiting for job b-1\"'\n"
                 "cancel g; end b; end c; cat out ../one/n",
                 "a\n23\nnew\n23\n");
}

static void
test_rows (void)
{
  assert_prints ("gate rg; echo head >t\n"
                 "for i in 1 2 3; do sub r$i \"echo $i >>t\" $held; done\n"
                 "sub sum 'sort t >seen; echo sum >>t' -d afterok:r1-1:r3-1\n"
                 "cancel rg; end sum; end r2; grep -v 2 seen; sort t | xargs",
                 "1\n3\nhead\n1 2 3 head sum\n");
}

static void
test_users_files_win (void)
{
  assert_prints ("sub e 'echo job | tee edited removed kept'; end e; echo me >edited; rm removed\n"
                 "sub f 'cat [ekr]* >seen' --after e-1; end f; cat seen",
                 "me\njob\n");
  assert_prints ("gate sg; echo 'echo mine' >s.sh; sub evil 'echo echo theirs >s.sh' $held\n"
                 "sub s 'sh s.sh' -d afterany:evil-1; sub strict 'sh s.sh' --after evil-1\n"
                 "cancel sg; end strict; end s; infinity job log s-1",
                 "*withheld or not delivered*does not get the outputs of job evil-1*\nmine\n");
}

static void
test_arguments_name_future_files (void)
{
  assert_prints ("gate fg; mkdir d; echo 777777 >d/f; sub make 'seq 3 | tee f >d/f' $held\n"
                 "infinity submit -q --after make-1 -J stale -n 1 taskadd d/f >/dev/null\n"
                 "infinity submit -q --after make-1 -J add -n 1 taskadd f >/dev/null\n"
                 "infinity run -q --after make-1 -J copy -n 1 cp f g &\n"
                 "await 'infinity jobs 2>&1 | grep -q copy-1'; cancel fg; wait; cat g\n"
                 "end add; end stale; infinity job log stale-1 | grep 777.*777",
                 "1\n2\n3\n");
}

static void
test_conditions (void)
{
  assert_prints (
      "gate cg; job '#SBATCH -n 1\necho partial >p; exit 3'\n"
      "id=$(infinity submit --parsable $held ./job); sub ok : -d afterok:$id\n"
      "job \"#SBATCH -J rescue -d afternotok:$id\ncp p q\"; infinity submit -q ./job >/dev/null\n"
      "sub never : -d afternotok:rescue-1; cancel cg; end ok; end never; cat q",
      "*job job-1 can never be met: it failed*rescue-1 can never be met: it succeeded*partial\n");
  assert_prints ("sub x : --after nobody; sub x : -d singleton; sub x : --after ''",
                 "*no such job 'nobody'*unsupported dependency 'singleton'*dependency ''*");
}

static void
test_retry_and_removal (void)
{
  assert_prints ("gate tg; sub t 'echo t >t' $held; sub u 'cp t u' --after t-1; cancel t; end u\n"
                 "for j in t u; do infinity job retry $j-1 >/dev/null 2>&1; done\n"
                 "cancel tg; end u; cat u",
                 "*it was cancelled*\nt\n");
  assert_prints ("gate vg; sub v : $held --after u-1; infinity job rm u-1 >/dev/null 2>&1\n"
                 "cancel vg; end v",
                 "*can never be met: it was removed*");
}

static void
test_arrays (void)
{
  assert_prints ("gate ag; touch 0.in; sub gen 'echo {} >{}.in' --array 1-3 $held\n"
                 "sub use 'cp {}.in {}.out' --array 1-3 --after gen-1\n"
                 "sub all 'touch {}.seen' --each '*.{in,txt}' --after gen-1\n"
                 "sub enough : --each '0.*' --after gen-1\n"
                 "sub plot 'cat *.out >plot' --after use-1,enough-1\n"
                 "cancel ag; end all; end plot; cat plot; echo *.seen",
                 "1\n2\n3\n0.in.seen 1.in.seen 2.in.seen 3.in.seen\n");
}

static void
test_destination (void)
{
  assert_prints (
      "gate dg; mkdir out; echo stale >out/r\n"
      "to=out; sub d1 'echo new >r' $held --force; to=; sub d2 'cp out/r seen' --after d1-1\n"
      "cancel dg; end d2; infinity results rm d1-1 >/dev/null 2>&1 || echo kept\n"
      "sub d3 'cat seen out/r >last' --after d2-1; end d3; cat last",
      "new\nnew\n");
}

/* The user's own files stay in the folder, so the next job gets them again. */
static void
test_removed_inputs (void)
{
  assert_prints ("gate mg; touch own; sub m1 'rm own; touch mid' $held\n"
                 "sub m2 'mv mid fin' --after m1-1; sub m3 'echo * >seen' --after m2-1\n"
                 "cancel mg; end m3; cat seen",
                 "fin own sh\n");
}

static void
test_conflicts (void)
{
  assert_prints ("touch same; sub k 'sleep 1; cat same; printf {} >same' --array 1-2\n"
                 "sub l : -d afterany:k-1; sub m : --after k-1; end l; end m\n"
                 "sub x : --after k-1_1",
                 "*its outputs have a conflict*one task ('k-1_1') is not supported*");
}

static void
test_wait_reports_disconnection (void)
{
  assert_prints ("gate wg; sub w : $held; infinity job wait w-1 >said 2>&1 &\n"
                 "await 'grep -qs wg-1 said'; infinity disconnect --finish\n"
                 "await 'grep -q disconnected said'; infinity connect; cancel wg; wait $!; echo $?",
                 "*resume after 'infinity connect'*\n0\n");
}

/* Owners stop a whole array, although each of its batches requests a lease. */
static void
test_owner_of_host (void)
{
  grid_assert_prints_on (grid, "elm", "infinity host set --max-time 40s", "*");
  assert_prints ("sub short 'sleep 0.1 # {}' --array 1-60 --time-limit 30s", "");
  assert_prints ("end short; sub stopped 'sleep 25 # {}' --array 1-9%1 --time-limit 30s", "");
  grid_await_state (grid, "oak", "stopped-1", "running");
  grid_assert_prints_on (grid, "elm",
                         "infinity host leases -q | xargs -n1 infinity host stop-lease", "*");
  assert_prints ("await 'infinity job show stopped-1 | grep -q owner.stopped'; cancel stopped", "");
}

static void
add_tests (void)
{
  grid = grid_start (2);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  g_test_add_func ("/dependencies/rows", test_rows);
  g_test_add_func ("/dependencies/users-files-win", test_users_files_win);
  g_test_add_func ("/dependencies/future-files", test_arguments_name_future_files);
  g_test_add_func ("/dependencies/conditions", test_conditions);
  g_test_add_func ("/dependencies/retry-and-removal", test_retry_and_removal);
  g_test_add_func ("/dependencies/arrays", test_arrays);
  g_test_add_func ("/dependencies/destination", test_destination);
  g_test_add_func ("/dependencies/removed-inputs", test_removed_inputs);
  g_test_add_func ("/dependencies/conflicts", test_conflicts);
  g_test_add_func ("/dependencies/wait-reports-disconnection", test_wait_reports_disconnection);
  g_test_add_func ("/dependencies/chain", test_chain_survives_restart);
  g_test_add_func ("/dependencies/owner", test_owner_of_host);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
