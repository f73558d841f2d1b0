#include "tests/system/fixture/grid-checks.h"

/* Jobs that cost more than the balance, or would cost more than their printed maximum. The grid has
 * the default grant and prices. The last case spends all of oak's credits. */

#define CREDIT G_GINT64_CONSTANT (1000000)

static Grid *grid;

static gint64
get_number (const char *name, const char *key)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", name);

  return grid_number (job, key);
}

static void
set_price (const char *host, gint64 credits)
{
  g_autofree char *text = g_strdup_printf ("%" G_GINT64_FORMAT, credits);

  grid_set (grid, host, "--price", text, "price", credits * CREDIT);
}

static void
test_long_script_starts (void)
{
  gint64 half = grid_credits (grid, "oak", "balance") / 2;

  grid_write_script (grid, "long", "#SBATCH -N 3 --exclusive --time=4-00:00:00\nsleep 600");
  grid_assert_prints (grid, "infinity submit --name long --separate-folders ./long",
                      "*3 credits per second*The job is paid for * (until *");
  grid_await_state (grid, "oak", "long-1", "running");
  g_assert_cmpint (get_number ("long-1", "worst-case"), ==, 4149000 * CREDIT);
  g_assert_cmpint (ABS (3 * get_number ("long-1", "prepaid-us") - half), <, CREDIT);
  grid_assert_prints (grid, "infinity job show long-1", "*Paid until: *");
  grid_assert_prints (grid, "infinity job extend long-1 4d; infinity job show",
                      "*Max. cost: * 8,298,000\n*");
  g_assert_cmpint (grid_credits (grid, "oak", "escrowed"), <=, half);
  grid_must (grid, "oak", "job", "cancel", "long-1", NULL);
}

static void
test_printed_price_binds (void)
{
  grid_set_hosting (grid, "elm", FALSE);
  grid_assert_prints (grid,
                      "infinity submit --name bound --host elm --slots all --retries 0 "
                      "--no-software /bin/true; infinity job show",
                      "*Max. cost: * 4,200\n*");
  set_price ("elm", 5);
  grid_set_hosting (grid, "elm", TRUE);
  grid_await_cause (grid, "bound-1", "above-max-cost", "needed", 18000 * CREDIT);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_await_cause (grid, "bound-1", "above-max-cost", "free", 4200 * CREDIT);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_assert_prints (grid, "await 'infinity job show bound-1 | grep -q \"job retry bound-1\"'",
                      "");
  grid_assert_prints (grid, "infinity job retry bound-1; infinity job show",
                      "*Max. cost: * 21,000\n*");
  g_assert_cmpint (grid_wait (grid, "oak", "bound-1"), ==, 0);
  set_price ("elm", 1);
}

/* The only slot of a host costs its whole price, however many cores it has. */
static void
test_quote_covers_absent_host (void)
{
  grid_must (grid, "elm", "host", "set", "--slots", "1", NULL);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "oak", "elm", "left");
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "--retries", "0",
                                      "--no-software", "/bin/true", NULL);
  g_assert_cmpint (get_number (job, "worst-case"), ==, 4200 * CREDIT);
  grid_must (grid, "elm", "daemon", "start", NULL);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
}

/* One attempt at the new price would fit into the maximum, but its retry would not. */
static void
test_retry_stays_affordable (void)
{
  grid_set_hosting (grid, "elm", FALSE);
  g_autofree char *job = grid_submit (grid, "oak", "--host", "elm", "--slots", "all",
                                      "--no-software", "/bin/true", NULL);
  set_price ("elm", 3);
  grid_set_hosting (grid, "elm", TRUE);
  grid_await_cause (grid, job, "above-max-cost", "free", 7500 * CREDIT);
  set_price ("elm", 2);
  g_assert_cmpint (grid_wait (grid, "oak", job), ==, 0);
  set_price ("elm", 1);
}

static void
test_waits_for_reserved_credits (void)
{
  g_autofree char *first = grid_submit (grid, "oak", "--host", "elm", "--slots", "all", "-t",
                                        "277h", "sleep", "600", NULL);
  g_autofree char *second
      = grid_submit (grid, "oak", "--host", "ash", "--slots", "all", "true", NULL);

  grid_await_cause (grid, second, "too-few-credits", "needed", 3600 * CREDIT);
  grid_must (grid, "oak", "job", "cancel", first, NULL);
  g_assert_cmpint (grid_wait (grid, "oak", second), ==, 0);
}

static gboolean
has_spent (gpointer job)
{
  return get_number (job, "spent") > 0;
}

static gboolean
is_topped_up (gpointer before_us)
{
  return get_number ("topped-1", "prepaid-us") >= *(gint64 *)before_us + 15 * G_TIME_SPAN_MINUTE;
}

static void
test_topped_up_after_restart (void)
{
  grid_restart_with_clocks (grid, "ash");
  g_autofree char *job = grid_submit (grid, "oak", "--name", "topped", "--host", "ash", "--slots",
                                      "all", "-t", "20d", "sleep", "1d", NULL);
  grid_poll (has_spent, job, GRID_TIMEOUT_MS, "ash is paid");
  gint64 before_us = get_number (job, "prepaid-us");

  grid_signal_node (grid, "oak", SIGKILL);
  grid_await_node_gone (grid, "oak");
  grid_shift_clocks (grid, "ash", GRID_CLOCK_MONOTONIC, 15 * 60);
  grid_poll (is_topped_up, &before_us, GRID_TIMEOUT_MS, "the used time is replaced");
  g_assert_cmpint (get_number (job, "attempt"), ==, 1);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
}

/* The balance lasts 20 seconds. The first voucher covers 10. */
static void
test_saves_and_resumes (void)
{
  set_price ("elm", 50000);
  grid_write_script (grid, "solve",
                     "[ -e state ] && exec cat state\n"
                     "trap 'echo resumed >state; exit' TERM; sleep 600 & wait");
  grid_assert_prints (grid,
                      "infinity submit --name poor --host elm --slots all --max-price 50000 -t 1h "
                      "--retries 0 --checkpoint-files state --checkpoint-interval 1m ./solve",
                      "*The job is paid for 10*");
  grid_await_cause (grid, "poor-1", "too-few-credits", "needed", 60 * 50000 * CREDIT);
  g_assert_cmpint (get_number ("poor-1", "spent"), >, 11 * 50000 * CREDIT);

  /* This would start a new job, but is too little to resume one. */
  gint64 balance = grid_credits (grid, "oak", "balance");
  grid_must (grid, "oak", "credits", "grant", "oak", "1000000", NULL);
  grid_await_cause (grid, "poor-1", "too-few-credits", "free", balance + 1000000 * CREDIT);

  /* Two daily allowances add the rest. */
  for (guint i = 1; i <= grid->n_members; i++)
    grid_restart_with_clocks (grid, grid_host (grid, i));
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_await_cause (grid, "poor-1", "too-few-credits", "needed", 60 * 50000 * CREDIT);
  grid_shift_clocks (grid, NULL, GRID_CLOCK_WALL, 2 * 24 * 3600);
  g_assert_cmpint (grid_wait (grid, "oak", "poor-1"), ==, 0);
  grid_poll_log (grid, "oak", "poor-1", "resumed");
  g_assert_cmpint (get_number ("poor-1", "attempt"), ==, 2);
}

static void
add_tests (void)
{
  grid = grid_start (4);
  g_test_add_func ("/budget/long-script-starts", test_long_script_starts);
  g_test_add_func ("/budget/printed-price-binds", test_printed_price_binds);
  g_test_add_func ("/budget/retry-stays-affordable", test_retry_stays_affordable);
  g_test_add_func ("/budget/quote-covers-absent-host", test_quote_covers_absent_host);
  g_test_add_func ("/budget/waits-for-reserved-credits", test_waits_for_reserved_credits);
  g_test_add_func ("/budget/topped-up-after-restart", test_topped_up_after_restart);
  g_test_add_func ("/budget/saves-and-resumes", test_saves_and_resumes);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  return status;
}
