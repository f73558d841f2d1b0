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

/* The submitter does not rely on the gossiped number of free slots, so elm itself must refuse. */
static void
test_slots_taken (void)
{
  g_autofree char *job = grid_submit (grid, "oak", "--slots", "2", payload, "wait", NULL);

  grid_await_waiting (grid, job, 2);
  {
    g_autoptr (GridResult) second
        = grid_call (grid, "oak", "run", "--slots", "1", payload, "try", NULL);
    g_assert_cmpint (second->status, ==, JOB_REFUSED);
    g_assert_nonnull (strstr (second->err, "elm: lease refused: 0 of 2 slots free"));
  }
  g_assert_cmpint (grid_count_job_processes (grid, "elm"), >, 0);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_clean (grid);
}

static void
test_too_many_slots (void)
{
  EXPECT_REFUSAL (OPTIONS ("--slots", "3"), "elm: 2 of 2 slots free, 3 needed", "try --slots 2");
}

static void
test_memory_taken (void)
{
  g_autofree char *job = NULL;

  grid_set (grid, "elm", "--memory", "512M", "memory-bytes", 512 << 20);
  job = grid_submit (grid, "oak", "--memory", "300M", payload, "wait", NULL);
  grid_await_waiting (grid, job, 1);
  {
    g_autoptr (GridResult) second
        = grid_call (grid, "oak", "run", "--memory", "300M", payload, "try", NULL);
    g_assert_cmpint (second->status, ==, JOB_REFUSED);
    g_assert_nonnull (strstr (second->err, "elm: "));
    g_assert_nonnull (strstr (second->err, "212 of 512 MiB of memory free, 300 MiB needed; try "
                                           "--memory 212M or other hosts"));
  }
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  EXPECT_REFUSAL (OPTIONS ("--memory", "600M"), "elm: 512 MiB of memory, 600 needed",
                  "try --memory 512M");
  grid_must (grid, "elm", "host", "set", "--memory", "0", NULL);
}

static void
test_price_above_maximum (void)
{
  EXPECT_REFUSAL (OPTIONS ("--max-price", "0.9"), "elm: costs 1 credits/s, your limit is 0.9",
                  "try --max-price 1");
}

static void
test_too_long (void)
{
  grid_must (grid, "elm", "host", "set", "--max-time", "30s", NULL);
  EXPECT_REFUSAL (OPTIONS ("--time-limit", "61s"), "elm: lease refused: ", "30 s, but 61 s",
                  "--time-limit");
  grid_must (grid, "oak", "run", "--time-limit", "30s", payload, "try", NULL);
  grid_must (grid, "elm", "host", "set", "--max-time", "0", NULL);
}

static void
test_queued_job_gives_the_reason (void)
{
  grid_must (grid, "elm", "host", "set", "--max-time", "30s", NULL);
  grid_assert_prints (grid,
                      "id=$(infinity submit -q --time-limit 61s /bin/true)\n"
                      "await 'infinity jobs | grep -q \"queued.*30 s, but 61 s\"'\n"
                      "infinity job cancel $id",
                      "Cancelled job *");
  grid_must (grid, "elm", "host", "set", "--max-time", "0", NULL);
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
  EXPECT_REFUSAL (OPTIONS ("--nodes", "1"), "not enough credits", "needed to start");
  grid_set (grid, "elm", "--price", "1", "price", 1000000);
}

static void
test_too_few_hosts (void)
{
  EXPECT_REFUSAL (OPTIONS ("--nodes", "2"), "not enough hosts: 1 of 2 available", "try --nodes 1");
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
  g_test_add_func ("/refusal/slots-taken", test_slots_taken);
  g_test_add_func ("/refusal/too-many-slots", test_too_many_slots);
  g_test_add_func ("/refusal/memory-taken", test_memory_taken);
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
