#include "tests/system/fixture/grid-checks.h"

/* A job on elm and ash gets the files as they were submitted on oak, including their
 * modification times. */

static Grid *grid;

static void
set_hosting (gboolean is_hosting)
{
  grid_set_hosting (grid, "elm", is_hosting);
  grid_set_hosting (grid, "ash", is_hosting);
}

static gboolean
has_no_objects (gpointer data)
{
  grid_must (grid, "oak", "cache", "clear", NULL);
  return lab_fixture_sh (grid->lab, "oak",
                         "cd \"$INFINITY_HOME/objects\" && ! find . -type f | grep -q .", NULL)
         == 0;
}

static void
test_queued_jobs_keep_their_files_through_a_restart (void)
{
  set_hosting (FALSE);
  grid_write_script (grid, "copy", "cat p.txt >used");
  grid_assert_prints (
      grid,
      "for t in 1 2; do echo T=$t >p.txt;"
      "infinity submit -q --no-project --input p.txt --to run$t ./copy >/dev/null; done",
      "");
  grid_assert_prints (
      grid,
      "infinity web address --plain all >/dev/null 2>&1; echo T=3 >p.txt;"
      "printf '{\"program\": \"%s/copy\", \"inputs\": [[\"p.txt\", \"%s/p.txt\"]],"
      " \"to\": \"%s/run3\", \"wait-for-hosts\": true}' $PWD $PWD $PWD |"
      "curl -sS -H \"Authorization: Bearer $(infinity web token)\" --data-binary @- "
      "-H 'Content-Type: application/json' \"$(infinity web address | head -1)/api/jobs\"",
      "*\"copy-3\"*");
  grid_assert_prints (grid,
                      "sha256sum <copy | cut -c-64 >sums; echo T=1 | sha256sum | cut -c-64 >>sums;"
                      "echo T=9 >p.txt; printf '#!/no/such/shell\\n' >copy;"
                      "(infinity daemon stop && infinity daemon start) >/dev/null 2>&1",
                      "");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_peer_state (grid, "oak", "ash", "alive");
  set_hosting (TRUE);
  grid_assert_prints (
      grid, "for t in 1 2 3; do infinity job wait copy-$t >/dev/null 2>&1; done; cat run?/used",
      "T=1\nT=2\nT=3\n");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "copy-1");
  g_autofree char *grep
      = g_strdup_printf ("grep -cf sums '%s/manifest.json'", grid_text (job, "result"));
  grid_assert_prints (grid, grep, "3\n"); /* the program, the input and the identical output */
  grid_poll (has_no_objects, NULL, GRID_TIMEOUT_MS, "the copies to be released");
}

static void
test_a_cancelled_job_keeps_the_copies_until_removal (void)
{
  grid_assert_prints (grid, "echo 1 >in; infinity submit -q --name stuck -N 9 --input in /bin/cat",
                      "*");
  g_assert_false (has_no_objects (NULL));
  grid_must (grid, "oak", "job", "cancel", "stuck-1", NULL);
  g_assert_false (has_no_objects (NULL));
  grid_must (grid, "oak", "job", "rm", "stuck-1", NULL);
  grid_poll (has_no_objects, NULL, GRID_TIMEOUT_MS, "the copies to be released");
}

/* The read-only folder causes a save error, after which the outputs are retained for a retry. */
static void
test_removing_a_job_releases_its_outputs (void)
{
  grid_write_script (grid, "unsaved", "echo 1 >out");
  grid_assert_prints (
      grid,
      "results=$INFINITY_HOME/results; mkdir -p $results; mount -t tmpfs -o ro none $results\n"
      "infinity run -q ./unsaved; status=$?; umount $results; echo $status",
      "*125\n");
  g_assert_false (has_no_objects (NULL));
  grid_must (grid, "oak", "job", "rm", "unsaved-1", NULL);
  grid_poll (has_no_objects, NULL, GRID_TIMEOUT_MS, "the outputs to be released");
}

/* The two files have the same content, so they are stored as one object. */
static void
test_inputs_keep_their_times (void)
{
  grid_write_script (grid, "show", "stat -c '%n %.9Y' show d d/a d/b d/link d/empty");
  grid_assert_prints (grid,
                      "mkdir -p d/empty; echo x | tee d/a >d/b; ln -s a d/link;"
                      "touch -d @1.000000001 show; touch -d @3.5 d/a; touch -d @3.25 d/b;"
                      "touch -hd @4 d/link; touch -d @5 d/empty; touch -d @2 d;"
                      "infinity run -q -N 2 ./show | sort | uniq -c | tr -s ' '",
                      " 2 d 2.000000000\n 2 d/a 3.500000000\n 2 d/b 3.250000000\n"
                      " 2 d/empty 5.000000000\n 2 d/link 4.000000000\n 2 show 1.000000001\n");
}

static void
test_outputs_keep_their_times (void)
{
  grid_write_script (grid, "make",
                     "mkdir -p d/empty; echo x | tee d/a >d/b; ln -s a d/link;"
                     "touch -d @3.000000001 d/a; touch -d @3.25 d/b; touch -hd @4 d/link;"
                     "touch -d @5 d/empty; touch -d @2 d; touch -d @6 stamp");
  grid_assert_prints (grid, "touch stamp same; infinity run -q --to out ./make && ls out",
                      "d\nstamp\n");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "make-1");
  const char *const copies[] = { grid_text (job, "result"), "out" };
  for (guint i = 0; i < G_N_ELEMENTS (copies); i++)
    {
      g_autofree char *script
          = g_strdup_printf ("cd '%s' && stat -c %%.9Y d/a d/b d/link d/empty stamp", copies[i]);
      grid_assert_prints (grid, script,
                          "3.000000001\n3.250000000\n4.000000000\n5.000000000\n"
                          "6.000000000\n");
    }
  grid_assert_prints (grid, "stat -c %Y out/d", "2\n");
  grid_assert_prints (grid, "infinity run -q ./make >/dev/null 2>&1; stat -c %Y stamp", "6\n");
}

/* Both hosts have a file "data" and the same links to it. Only ash has "own". */
static void
test_links_keep_their_targets (void)
{
  grid_write_script (grid, "link",
                     "h=$INFINITY_HOST; mkdir d; echo $h | tee data log.txt d/x >$h.txt\n"
                     "ln -s data b; ln -s b a; ln -s $h.txt own; ln -s ../data d/up; ln -s d dir\n"
                     "ln -s dir/x c; ln -s data only-$h; ln -s log.txt log-$h");
  grid_assert_prints (grid, "infinity run -q -N 2 --host elm,ash --separate-folders ./link",
                      "2 links are disabled*");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "link-1");
  g_autofree char *script = g_strdup_printf (
      "cd '%s'; echo $(cat a b c own d/up d/x only-elm log-elm only-ash log-ash);"
      "cd from-ash; echo $(cat a b c own d/up d/x)",
      grid_text (job, "result"));
  grid_assert_prints (grid, script,
                      "elm elm elm elm elm elm elm elm ash ash\nash ash ash ash ash ash\n");
  grid_must (grid, "oak", "results", "--verify", "link-1", NULL);
}

static void
test_a_retry_has_the_same_inputs_and_checkpoint_times (void)
{
  grid_write_script (grid, "solve",
                     "[ -d state ] && { (cat in; stat -c %.1Y state state/*) >seen; exit; }\n"
                     "mkdir state; touch -d @9.5 state/10; touch -d @9.1 state/9\n"
                     "touch -d @8 state; echo up; exec sleep 1000");
  grid_assert_prints (grid,
                      "echo old >in; infinity submit -q -N 1 --host elm,ash --to out "
                      "--checkpoint-files state ./solve",
                      "*");
  grid_poll_log (grid, "oak", "solve-1", "up\n");
  grid_assert_prints (grid, "echo new >in; rm solve", "");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "solve-1");
  JsonArray *hosts = json_object_get_array_member (json_node_get_object (job), "hosts");
  grid_must (grid, json_array_get_string_element (hosts, 0), "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "solve-1"), ==, 0);
  grid_assert_prints (grid, "cat out/seen", "old\n8.0\n9.5\n9.1\n");
}

static void
test_only_a_dry_run_lists_skipped_inputs (void)
{
  grid_assert_prints (grid,
                      "mkdir .git; touch .git/config .env a.o a.c; echo '*.o' >.infinityignore;"
                      "infinity run /bin/ls -A1 2>/tmp/said; grep Skipped /tmp/said",
                      "a.c\n");
  grid_assert_prints (grid, "infinity run --dry-run --input .env /bin/true",
                      "*\nSKIPPED\n.git/\n.infinityignore\na.o\n\n*");
}

/* Runs on two hosts, so that one of them mounts the folder where that is possible. */
static void
test_paths_are_the_submitters (void)
{
  grid_write_script (grid, "where", "echo $(pwd -P) $HOME $0 $(cat \"$1\" ../data/x \"$2\")");
  grid_assert_prints (grid,
                      "mkdir 'my case' data far; echo 1 >'my case/in'; echo 2 >data/x;"
                      "echo 3 >far/y; ln -s 'my case' short; top=$PWD; cd short;"
                      "set -- ../where \"$PWD/in\" $top/far/y;"
                      "infinity run -q -N 2 -i ../data -i $top/far/y \"$@\" | uniq -c |"
                      "sed \"s|$top|@|g; s|$HOME|~|; s/^ *//\"",
                      "2 @/my case ~ @/where 1 2 3\n");
  grid_assert_prints (grid, "cd /tmp; infinity run -q -N 2 /bin/sh -c 'pwd -P' | uniq", "/tmp\n");
  grid_assert_prints (grid, "cd /; infinity run -q /bin/sh -c 'pwd -P'", "*/job\n");
}

static void
test_unsent_arguments_are_reported (void)
{
  grid_assert_prints (grid, "touch a; mkdir b; infinity run -q --no-project /bin/true a --mesh=b",
                      "*; if you expect it, add --input '/tmp/inputs/unsent/b'\n");
  grid_assert_prints (grid,
                      "touch b/c; echo b >.infinityignore;"
                      "infinity run -q /bin/true a --mesh=b/c /bin/sh /dev/null /tmp /scratch",
                      "Skipped b/c, which the job names; *");
  grid_assert_prints (grid, "cd /etc; infinity run -q /bin/true passwd",
                      "The job starts in /job*Warning: the command names files here, *");
}

static void
test_the_project_folder_is_implied (void)
{
  grid_assert_prints (grid,
                      "mkdir build; job 'cat in >out'; mv job build/sim; echo 1 >in;"
                      "infinity run --dry-run build/sim >log; infinity run build/sim >log; cat out",
                      "*Sends /tmp/inputs/project (3 files, 24 B) and *iB of software.*\n1\n");
  grid_assert_prints (grid, "echo 2 >in; infinity run -q sh build/sim; cat out", "*2\n");
  grid_assert_prints (
      grid, "infinity run -q ls; infinity run -q --no-project sh -c 'ls; : >x' in; rm x", "in\n");
  grid_assert_prints (grid,
                      "touch .netrc build/a.py; infinity run -q ls -1A .;"
                      "infinity run -q sh -c 'ls -1 build' -m build.a",
                      "build\nin\nlog\nout\na.py\nsim\n");
  grid_assert_prints (grid,
                      "cd; echo 'mkdir bin; cp /bin/true bin/x' >plant; infinity run -q sh plant;"
                      "stat -c %A bin/x; rm -r bin",
                      "*\n-rw-*");
  grid_assert_prints (
      grid,
      "cd; mkdir dir; echo 3 | tee named other >.key;"
      "set -- sh -c 'ls -A; cp named made' if=named .key dir; infinity run -q \"$@\";"
      "infinity run -q --no-project \"$@\"; infinity run -q --no-project \"$1\" \"$2\" \"$3\" $4;"
      "cat made",
      "*  ~/.key *  ~/dir *no terminal*\n"
      "*add --input '*/.key' --input '*/dir'\nnamed\n3\n");
  /* The job would get the file if the command had its whole name. */
  grid_assert_prints (grid, "cd; infinity run -q sh -c 'echo 4 >$0de' ma named; cat made",
                      "*to overwrite them, run: infinity results * --force\n*3\n");
  grid_assert_prints (
      grid, "mkdir ~/.app; cd ~/.app; touch named key; infinity run -q sh -c ls named", "named\n");
  grid_assert_prints (grid,
                      "cd; mkdir .aws; touch .aws/key; ln -s .aws/key link;"
                      "list () { infinity run -q sh -c 'ls; echo end' $* 2>/dev/null; };"
                      "list link infinity/identity; cd .aws; list key; cd ../infinity; list .",
                      "end\nend\nend\n");
}

static void
test_a_large_folder_needs_consent (void)
{
  grid_assert_prints (
      grid, "job 'echo ran'; truncate -s 101M big; infinity submit ./job; echo $?",
      "*the project: 2 files, 101 MiB\n*places add /tmp/inputs/large-project\n*\n1\n");
  grid_assert_prints (grid, "ln -s $PWD/loop loop; infinity submit ./job; rm loop",
                      "*the project: *nothing was submitted*");
  /* An answer counts only after the question. */
  grid_assert_prints (grid,
                      "until grep -qs y/n ../shown && echo y; do sleep 0.1; done |"
                      "script -fqec 'infinity run -q ./job </dev/null' ../shown",
                      "*Send them, now and for later jobs*ran*");
  grid_assert_prints (
      grid,
      "mkdir new; cp job new; cd new; mkdir env; (cd env; mkdir conda-meta; touch $(seq 10000));"
      "infinity run -q ./job; CONDA_PREFIX=$PWD/env infinity run --dry-run ./job",
      "*the project: more than 10000 files*Sends */new (1 file, 19 B)*");
}

static void
test_tasks_check_their_input (void)
{
  grid_assert_prints (grid,
                      "mkdir dir; echo 'import os' >sim.py; infinity run -i dir taskadd;"
                      "infinity submit taskmult sim.py; infinity run taskfetch -i /bin/sh",
                      "*'dir' is not a text file*'sim.py' is not a text*'sh' is not a text*");
  grid_assert_prints (
      grid,
      "infinity web address --plain all >/dev/null 2>&1;"
      "curl -sS -H \"Authorization: Bearer $(infinity web token)\" "
      "--json '{\"program\": \"taskadd\", \"inputs\": [[\"sh\", \"/bin/sh\"]]}' "
      "\"$(infinity web address | head -1)/api/jobs\"; infinity jobs --all | grep -c task",
      "*'sh' is not a text file*0\n");
  grid_assert_prints (
      grid, "for t in add mult; do infinity run -q --dry-run task$t -g 1000000000; done >log",
      "Warning: the result will need about 17.7 GiB of disk space.\n");
}

static void
test_only_inputs_get_outside_outputs (void)
{
  grid_write_script (grid, "spread",
                     "mkdir ~/results ~/.cache; echo 1 >~/results/e; echo 2 >~/.cache/x\n"
                     "echo 3 >>../data/x; echo 4 >here");
  grid_assert_prints (grid,
                      "mkdir case data; touch data/x; cd case;"
                      "infinity run -q -i ../data --to . ../spread; echo $? $(ls; cat ../data/x)",
                      "*wrote 1 file outside its folders*~/results/e*\n0 here 3\n");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "spread-1");
  g_autofree char *script
      = g_strdup_printf ("out='%s/outside-workdir'; cat $out$HOME/results/e $out$PWD/data/x;"
                         "ls -A $out$HOME; ls ~/results 2>&-",
                         grid_text (job, "result"));
  grid_assert_prints (grid, script, "1\n3\nresults\n");
}

static void
test_scratch_is_writable (void)
{
  grid_write_script (grid, "scratch",
                     "test $USER-$LOGNAME = ada-$(whoami) && cd /scratch/$USER &&\n"
                     "mkdir -p 7 && echo 1 >7/$INFINITY_HOST");
  grid_assert_prints (grid, "USER=ada infinity run -q -N 2 --export=NONE ./scratch",
                      "*outside the job's folders*: /scratch/ada/7/ash and "
                      "/scratch/ada/7/elm.*");
}

static void
test_a_checkpoint_may_be_outside (void)
{
  grid_write_script (
      grid, "resume",
      "[ -e ~/state ] && { (cat last; ls ../data) >seen; exit; }\n"
      "echo 7 >~/state; ln -s ~/state last; rm ../data/old; echo up; exec sleep 1000");
  grid_assert_prints (grid,
                      "mkdir case data; touch data/old data/kept; cd case;"
                      "infinity submit -q -N 1 --host elm,ash -i ../data --to . --checkpoint-files "
                      "~/state --checkpoint-files last --checkpoint-files ../data ../resume",
                      "*");
  grid_poll_log (grid, "oak", "resume-1", "up\n");
  grid_assert_prints (grid, "infinity job get resume-1 ~/state; infinity job get resume-1 ./last",
                      "7\n7\n");
  g_autoptr (JsonNode) job = grid_job (grid, "oak", "resume-1");
  JsonArray *hosts = json_object_get_array_member (json_node_get_object (job), "hosts");
  const char *host = json_array_get_string_element (hosts, 0);
  grid_must (grid, host, "host", "pause", "--stop", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "resume-1"), ==, 0);
  grid_assert_prints (grid, "cat case/seen", "7\nkept\n");
  grid_must (grid, host, "host", "resume", NULL);
}

static void
add_tests (void)
{
  grid = grid_start (3);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/inputs/queued", test_queued_jobs_keep_their_files_through_a_restart);
  g_test_add_func ("/inputs/cancelled", test_a_cancelled_job_keeps_the_copies_until_removal);
  g_test_add_func ("/inputs/removed", test_removing_a_job_releases_its_outputs);
  g_test_add_func ("/inputs/input-times", test_inputs_keep_their_times);
  g_test_add_func ("/inputs/output-times", test_outputs_keep_their_times);
  g_test_add_func ("/inputs/output-links", test_links_keep_their_targets);
  g_test_add_func ("/inputs/skipped", test_only_a_dry_run_lists_skipped_inputs);
  g_test_add_func ("/inputs/paths", test_paths_are_the_submitters);
  g_test_add_func ("/inputs/unsent", test_unsent_arguments_are_reported);
  g_test_add_func ("/inputs/project", test_the_project_folder_is_implied);
  g_test_add_func ("/inputs/large-project", test_a_large_folder_needs_consent);
  g_test_add_func ("/inputs/task", test_tasks_check_their_input);
  g_test_add_func ("/inputs/outside-outputs", test_only_inputs_get_outside_outputs);
  g_test_add_func ("/inputs/scratch", test_scratch_is_writable);
  g_test_add_func ("/inputs/outside-checkpoint", test_a_checkpoint_may_be_outside);
  g_test_add_func ("/inputs/retry", test_a_retry_has_the_same_inputs_and_checkpoint_times);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
