#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Jobs that no host accepts. Each error names the host, gives the numbers and suggests a fix.
 * The command exits with status 125 and leaves no credits reserved. */

#define JOB_REFUSED 125

static Grid *grid;
static char *payload;

/* Runs the payload with @options, and checks that the error contains each of @texts. */
static void
expect_refusal (const char *const *options, const char *const *texts)
{
  g_autoptr (GPtrArray) args = g_ptr_array_new ();
  g_autoptr (GridResult) result = NULL;

  g_ptr_array_add (args, (char *)"run");
  for (guint i = 0; options[i]; i++)
    g_ptr_array_add (args, (char *)options[i]);
  g_ptr_array_add (args, payload);
  g_ptr_array_add (args, (char *)"try");
  g_ptr_array_add (args, NULL);
  result = grid_call_strv (grid, "oak", (const char *const *)args->pdata);
  g_assert_cmpint (result->status, ==, JOB_REFUSED);
  for (guint i = 0; texts[i]; i++)
    if (!strstr (result->err, texts[i]))
      g_error ("no '%s' in: %s", texts[i], result->err);
  grid_await_clean (grid);
}

#define EXPECT_REFUSAL(options, ...)                                                               \
  expect_refusal ((const char *const[])options, (const char *const[]){ __VA_ARGS__, NULL })
#define OPTIONS(...)                                                                               \
  {                                                                                                \
    __VA_ARGS__, NULL                                                                              \
  }

static void
test_not_hosting (void)
{
  grid_set_hosting (grid, "elm", FALSE);
  EXPECT_REFUSAL (OPTIONS ("--nodes", "1"), "elm: not accepting jobs", "infinity host start");
  grid_set_hosting (grid, "elm", TRUE);
}

#define BUSY "other jobs or the owners are using the cores or memory that this job needs*"

/* Runs a job on elm, and starts `run` on oak, which must wait. Both have @option. Returns the first
 * job. */
static char *
start_waiting (const char *option)
{
  char *job = grid_submit (grid, "elm", option, payload, "wait", NULL);
  g_autofree char *script
      = g_strdup_printf ("infinity run --no-wait %s /bin/true; echo $?; rm -f /tmp/run\n"
                         "(infinity run %s taskadd -g 5; echo status $?) >/tmp/run 2>&1 &\n"
                         "await 'grep -qs ^Waiting /tmp/run'; cat /tmp/run",
                         option, option);

  grid_await_state (grid, "elm", job, "running");
  grid_assert_prints (grid, script,
                      "Job true-* cost nothing: " BUSY ".\n125\nWaiting for hosts: " BUSY ".\n");
  return job;
}

/* Gossip has no free memory, so only elm's refusal shows that the memory is taken. */
static void
test_waits_while_busy (gconstpointer option)
{
  grid_set (grid, "elm", "--memory", "512M", "memory-bytes", 512 << 20);
  g_autofree char *job = start_waiting (option);
  grid_must (grid, "elm", "job", "cancel", job, NULL);
  grid_assert_prints (grid,
                      "await 'grep -q ^status /tmp/run'; cat /tmp/run; grep -c added /tmp/run",
                      "Waiting for hosts: " BUSY ".\nRunning on elm, *status 0\n1\n");
  grid_await_clean (grid);
}

static void
test_stops_fitting (void)
{
  g_autofree char *job = start_waiting ("--slots=2");

  grid_assert_prints (grid, "infinity submit --no-wait /bin/true || echo failed", "*failed\n");
  g_assert_true (inf_lab_request_host (grid->lab, "cut", "elm", NULL, 0, NULL));
  grid_assert_prints (grid, "await 'infinity jobs --json | grep -q offline'; infinity jobs",
                      "*queued*");
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "elm", NULL, 0, NULL));
  grid_set (grid, "elm", "--price", "10", "price", 10000000);
  grid_refused (grid, JOB_REFUSED, "could use up all your credits", "oak", "run", "--slots=all",
                "-t", "5d", "/bin/true", NULL);
  grid_set (grid, "elm", "--price", "1", "price", 1000000);
  grid_set (grid, "elm", "--slots", "1", "slots-total", 1);
  grid_assert_prints (grid,
                      "await 'grep -q ^status /tmp/run'; cat /tmp/run\n"
                      "infinity job show $(grep -o 'taskadd-[0-9]*' /tmp/run)",
                      "*at most 1 possible.\nhint: try --slots 1\nstatus 125\n*too large*");
  grid_must (grid, "elm", "job", "cancel", job, NULL);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  grid_await_clean (grid);
}

static void
test_all_slots_after_another_job (void)
{
  for (guint i = 1; i <= 2; i++)
    {
      grid_must (grid, grid_host (grid, i), "run", "/bin/sleep", "1", NULL);
      grid_assert_prints (grid, "infinity run --no-wait --slots all /bin/echo rank",
                          "Running on elm, *\nrank\nrank\n*");
    }
}

static void
test_too_many_slots (void)
{
  EXPECT_REFUSAL (OPTIONS ("--slots", "3"), "3 cores per host requested, at most 2 possible",
                  "infinity run --slots 2 ");
}

static void
test_too_much_memory (void)
{
  grid_set (grid, "elm", "--memory", "512M", "memory-bytes", 512 << 20);
  EXPECT_REFUSAL (OPTIONS ("--memory", "600M"),
                  "600 MiB of memory per host requested, at most 512 MiB",
                  "infinity run --memory 512M ");
  grid_must (grid, "elm", "host", "set", "--memory", "0", NULL);
}

static void
test_price_above_maximum (void)
{
  EXPECT_REFUSAL (OPTIONS ("--max-price", "0.9"), "elm: costs 1 per second, your limit is 0.9",
                  "try --max-price 1");
}

static void
remove_max_time (void)
{
  grid_must (grid, "elm", "host", "set", "--max-time", "0", NULL);
  grid_assert_prints (grid, "await 'infinity run --dry-run /bin/true 2>&1 | grep -q Would'", "*");
}

static void
limit_max_time (void)
{
  grid_must (grid, "elm", "host", "set", "--max-time", "30s", NULL);
  grid_assert_prints (grid, "await 'infinity run --dry-run /bin/true 2>&1 | grep -q too.large'",
                      "*");
}

static void
test_too_long (void)
{
  limit_max_time ();
  EXPECT_REFUSAL (OPTIONS ("--time-limit", "61s"), "at most 30 s possible",
                  "infinity run --time-limit 30s ");
  grid_must (grid, "oak", "run", "--time-limit", "30s", payload, "try", NULL);
  remove_max_time ();
}

static void
test_queued_job_gives_the_reason (void)
{
  limit_max_time ();
  grid_assert_prints (grid,
                      "id=$(infinity submit -q --time-limit 61s /bin/true)\n"
                      "await 'infinity jobs 2>/dev/null | grep -q \"queued.*at most 30 s\"'\n"
                      "infinity job cancel $id",
                      "Cancelled job *");
  remove_max_time ();
  grid_await_clean (grid);
}

static void
test_program_not_offered (void)
{
  grid_refused (grid, JOB_REFUSED, "elm: does not offer 'blender'", "oak", "run", "--no-software",
                "blender", NULL);
  grid_await_clean (grid);
}

/* The balance does not cover ten seconds at this price. */
static void
test_not_enough_credits (void)
{
  grid_set (grid, "elm", "--price", "1000000", "price", 1000000000000);
  EXPECT_REFUSAL (OPTIONS ("--slots=all", "--max-price", "1000000"), "not enough credits",
                  "needed to start");
  grid_set (grid, "elm", "--price", "1", "price", 1000000);
}

static void
test_too_few_hosts (void)
{
  EXPECT_REFUSAL (OPTIONS ("--nodes", "2"), "not enough hosts: 1 of 2 available",
                  "infinity run --nodes 1 ");
}

static void
test_the_host_has_left (void)
{
  grid_must (grid, "elm", "daemon", "stop", NULL);
  EXPECT_REFUSAL (OPTIONS ("--nodes", "1"), "not enough hosts: 0 of 1 available", "elm: ");
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (2);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set (grid, "elm", "--slots", "2", "slots-total", 2);
  g_test_add_func ("/refusal/not-hosting", test_not_hosting);
  g_test_add_data_func ("/refusal/slots-taken", "--slots=2", test_waits_while_busy);
  g_test_add_data_func ("/refusal/memory-taken", "--memory=300M", test_waits_while_busy);
  g_test_add_func ("/refusal/stops-fitting", test_stops_fitting);
  g_test_add_func ("/refusal/all-slots-after-another-job", test_all_slots_after_another_job);
  g_test_add_func ("/refusal/too-many-slots", test_too_many_slots);
  g_test_add_func ("/refusal/too-much-memory", test_too_much_memory);
  g_test_add_func ("/refusal/price-above-maximum", test_price_above_maximum);
  g_test_add_func ("/refusal/too-long", test_too_long);
  g_test_add_func ("/refusal/queued", test_queued_job_gives_the_reason);
  g_test_add_func ("/refusal/program-not-offered", test_program_not_offered);
  g_test_add_func ("/refusal/not-enough-credits", test_not_enough_credits);
  g_test_add_func ("/refusal/too-few-hosts", test_too_few_hosts);
  g_test_add_func ("/refusal/the-host-has-left", test_the_host_has_left);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
