#include "tests/system/fixture/grid-checks.h"

/* The owner of elm, the only host, keeps taking it back from oak's jobs. */

#define COUNT "#SBATCH -n 1\nn=${SLURM_RESTART_COUNT:-0}\n"
#define WAIT "echo up $n; exec sleep 1000"
#define OBJECTS "objects=$(find $INFINITY_HOME -type d -name objects)\n"

static Grid *grid;

/* Submits a job script from a folder of its own, which has the input file "rows". */
static void
submit (const char *name, const char *options, const char *lines)
{
  g_autofree char *script
      = g_strdup_printf ("name=%s; mkdir $name.d; mv $name $name.d; cd $name.d; echo input >rows\n"
                         "infinity submit -q --no-software %s ./$name >/dev/null",
                         name, options);

  grid_write_script (grid, name, lines);
  grid_assert_prints (grid, script, "");
}

static void
await_restart (const char *job, guint count)
{
  g_autofree char *line = g_strdup_printf ("up %u\n", count);

  grid_poll_log (grid, "oak", job, line);
}

static void
take_back (const char *job, guint count, const char *state)
{
  await_restart (job, count);
  grid_must (grid, "elm", "host", "pause", "--stop", NULL);
  grid_await_state (grid, "oak", job, state);
  grid_must (grid, "elm", "host", "resume", NULL);
}

/* Unlike an owner's stop, a crash of the host uses a retry. */
static void
break_down (const char *job, guint count, const char *state)
{
  g_autofree char *script
      = g_strdup_printf (OBJECTS "await 'grep -rqx \"generation %u\" $objects'", MIN (count, 3));

  await_restart (job, count);
  grid_assert_prints (grid, script, "");
  grid_must (grid, "elm", "host", "pause", NULL);
  grid_signal_node (grid, "elm", SIGKILL);
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_await_state (grid, "oak", job, state);
  grid_must (grid, "elm", "host", "resume", NULL);
}

static gint64
get_number (const char *job, const char *key)
{
  g_autoptr (JsonNode) shown = grid_job (grid, "oak", job);

  return grid_number (shown, key);
}

static void
test_default_retry_starts_clean (void)
{
  submit ("plain", "--no-wait",
          COUNT "echo row $n >>rows; touch file$n; test $n = 1 && exit\n" WAIT);
  take_back ("plain-1", 0, "queued");
  g_assert_cmpint (grid_wait (grid, "oak", "plain-1"), ==, 0);
  grid_assert_prints (grid, "cd plain.d; cat rows; echo file*", "input\nrow 1\nfile1\n");
}

static void
test_no_requeue (void)
{
  submit ("once", "", "#SBATCH --no-requeue\n" COUNT WAIT);
  take_back ("once-1", 0, "failed");
  submit ("overridden", "--no-requeue", "#SBATCH --requeue\n" COUNT WAIT);
  take_back ("overridden-1", 0, "failed");
}

/* The output pattern limits the result, but not the files that a retry gets. */
static void
test_requeue_keeps_files (void)
{
  submit (
      "own", "--retries 1 --retrieve rows",
      "#SBATCH --requeue\n" COUNT
      "test $n = 3 && exit; echo row $(ls | grep step) >>rows; rm -f step*; touch step$n\n" WAIT);
  for (guint i = 0; i < 3; i++)
    take_back ("own-1", i, "queued");
  g_assert_cmpint (grid_wait (grid, "oak", "own-1"), ==, 0);
  grid_assert_prints (grid, "cd own.d; cat rows; ls | grep -c step; true",
                      "input\nrow\nrow step0\nrow step1\n0\n");
  g_assert_cmpint (get_number ("own-1", "kept-us"), ==, 0);
}

/* The last attempt writes the same contents again. */
static void
test_newer_checkpoint_resets_the_count (void)
{
  submit ("steps", "--retries 1 --checkpoint-files state",
          COUNT "echo generation $((n < 3 ? n : 3)) >state; echo '@infinity checkpoint'\n" WAIT);
  for (guint i = 0; i < 4; i++)
    break_down ("steps-1", i, "queued");
  await_restart ("steps-1", 4);
  grid_assert_prints (grid,
                      OBJECTS "await '! grep -rqx \"generation [012]\" $objects'\n"
                              "grep -rhx 'generation .' $objects | uniq",
                      "generation 3\n");
  break_down ("steps-1", 4, "failed");
  grid_assert_cause (grid, "steps-1", "host-stopped", "elm");
}

/* Only the time up to the checkpoint is kept, and the next lease is shorter by that much. */
static void
test_time_limit_counts_kept_time (void)
{
  gint64 start_us = g_get_monotonic_time ();

  submit ("timed", "--checkpoint-files state",
          COUNT "test $n = 0 && sleep 2 && echo a >state && sleep 3\n" WAIT);
  take_back ("timed-1", 0, "queued");
  gint64 kept_us = get_number ("timed-1", "kept-us");
  g_assert_cmpint (kept_us, >, 0);
  g_assert_cmpint (kept_us, <, g_get_monotonic_time () - start_us - 3 * G_TIME_SPAN_SECOND);
  await_restart ("timed-1", 1);
  g_assert_cmpint (get_number ("timed-1", "prepaid-us"), ==, G_TIME_SPAN_HOUR - kept_us);
  grid_must (grid, "oak", "job", "extend", "timed-1", "1h", NULL);
  g_assert_cmpint (get_number ("timed-1", "prepaid-us"), ==, 2 * G_TIME_SPAN_HOUR - kept_us);
  grid_must (grid, "oak", "job", "cancel", "timed-1", NULL);
}

/* oak cannot store any file for a while. */
static void
test_checkpoint_download_is_retried (void)
{
  submit ("blocked", "--checkpoint-files state",
          COUNT "test $n = 1 && exec grep -x saved state; echo saved >state\n" WAIT);
  await_restart ("blocked-1", 0);
  grid_assert_prints (grid, OBJECTS "cd $objects && rm -rf tmp partial && touch tmp partial", "");
  grid_must (grid, "elm", "host", "pause", "--stop", NULL);
  grid_assert_prints (
      grid,
      OBJECTS "await 'infinity job show blocked-1 | grep -q \"cannot download the checkpoint\"'\n"
              "cd $objects && rm tmp partial && mkdir tmp",
      "");
  grid_must (grid, "elm", "host", "resume", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", "blocked-1"), ==, 0);
}

static void
test_stopped_job_does_not_return_at_once (void)
{
  submit ("unwanted", "", COUNT WAIT);
  await_restart ("unwanted-1", 0);
  g_autofree char *lease = grid_lease_id (grid, "elm");
  grid_must (grid, "elm", "host", "stop-lease", lease, NULL);
  grid_assert_prints (grid, "await 'infinity job show --json unwanted-1 | grep -q \"ten minutes\"'",
                      "");
  grid_must (grid, "oak", "job", "cancel", "unwanted-1", NULL);
}

static void
test_memory_limit_is_final (void)
{
  submit ("hog", "--memory 200M", COUNT "tail /dev/zero");
  grid_refused (grid, 125, "needed more than", "oak", "job", "wait", "hog-1", NULL);
  g_assert_cmpint (get_number ("hog-1", "attempt"), ==, 1);
}

static void
add_tests (void)
{
  grid = grid_start (2);
  grid_set_hosting (grid, "oak", FALSE);
  g_test_add_func ("/requeue/default", test_default_retry_starts_clean);
  g_test_add_func ("/requeue/never", test_no_requeue);
  g_test_add_func ("/requeue/memory-limit", test_memory_limit_is_final);
  g_test_add_func ("/requeue/keeps-files", test_requeue_keeps_files);
  g_test_add_func ("/requeue/newer-checkpoint", test_newer_checkpoint_resets_the_count);
  g_test_add_func ("/requeue/kept-time", test_time_limit_counts_kept_time);
  g_test_add_func ("/requeue/download", test_checkpoint_download_is_retried);
  g_test_add_func ("/requeue/stopped-by-owner", test_stopped_job_does_not_return_at_once);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
