#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Job costs: hosts earn exactly what the submitter pays, and every account balances. */

#define UCREDITS_PER_CREDIT 1000000
/* The price of an expensive host, in microcredits per second. */
#define PRICE (UCREDITS_PER_CREDIT / 10)
#define BIG_INPUT_BYTES (48 * 1024 * 1024)

static JsonNode *
read_history (Grid *grid, const char *host)
{
  return grid_json (grid, host, "credits", "history", "--limit", "0", NULL);
}

/* Returns the sum of the entries of @kind for @job, or for all jobs if @job is NULL. */
static gint64
sum_entries (JsonNode *history, const char *kind, const char *job)
{
  JsonArray *entries = json_node_get_array (history);
  gint64 sum = 0;

  for (guint i = 0; i < json_array_get_length (entries); i++)
    {
      JsonObject *entry = json_array_get_object_element (entries, i);

      if (g_str_equal (json_object_get_string_member (entry, "kind"), kind)
          && (!job || g_str_equal (json_object_get_string_member (entry, "job"), job)))
        sum += json_object_get_int_member (entry, "amount");
    }
  return sum;
}

/* Checks that each entry's balance follows from the previous one, and that the last one matches
 * the account. */
static void
check_account (Grid *grid, const char *host)
{
  g_autoptr (JsonNode) history = read_history (grid, host);
  g_autoptr (JsonNode) account = grid_json (grid, host, "credits", NULL);
  JsonArray *entries = json_node_get_array (history);
  guint n = json_array_get_length (entries);
  gint64 balance = 0;

  g_assert_cmpuint (n, >, 0);
  for (guint i = 0; i < n; i++)
    {
      JsonObject *entry = json_array_get_object_element (entries, n - 1 - i);

      balance += json_object_get_int_member (entry, "amount");
      g_assert_cmpint (balance, >=, 0);
      g_assert_cmpint (json_object_get_int_member (entry, "balance"), ==, balance);
      g_assert_false (json_object_get_boolean_member (entry, "pending"));
    }
  g_assert_cmpint (grid_number (account, "balance"), ==, balance);
  g_assert_cmpint (grid_number (account, "earned"), ==, sum_entries (history, "hosted", NULL));
  g_assert_cmpint (grid_number (account, "paid"), ==, -sum_entries (history, "job", NULL));
  g_assert_cmpint (grid_number (account, "escrowed"), ==, 0);
}

typedef struct
{
  Grid *grid;
  const char *job;
  gint64 paid;
} Settled;

static gboolean
is_earned (gpointer data)
{
  Settled *settled = data;
  gint64 earned = 0;

  for (guint i = 2; i <= inf_lab_get_n_hosts (settled->grid->lab); i++)
    {
      g_autoptr (JsonNode) history = read_history (settled->grid, grid_host (settled->grid, i));
      earned += sum_entries (history, "hosted", settled->job);
    }
  g_assert_cmpint (earned, <=, settled->paid);
  return earned == settled->paid;
}

/* Waits until the hosts have earned what oak paid for the job, and returns that amount. */
static gint64
check_job (Grid *grid, const char *name)
{
  g_autoptr (JsonNode) job = grid_job (grid, "oak", name);
  g_autoptr (JsonNode) history = read_history (grid, "oak");
  Settled settled
      = { grid, grid_text (job, "id"), -sum_entries (history, "job", grid_text (job, "id")) };

  g_assert_cmpint (grid_number (job, "spent"), ==, settled.paid);
  grid_poll (is_earned, &settled, GRID_TIMEOUT_MS, "the hosts have earned what oak paid");
  return settled.paid;
}

static void
check_accounts (Grid *grid)
{
  for (guint i = 1; i <= inf_lab_get_n_hosts (grid->lab); i++)
    check_account (grid, grid_host (grid, i));
}

static char *
own_program (void)
{
  return grid_built ("tests/system/system-mpi");
}

typedef struct
{
  Grid *grid;
  const char *host;
  gint64 rate;
  gint64 start;
} Moving;

/* Returns whether the balance has changed by a second's worth, at the expected rate. */
static gboolean
has_moved (gpointer data)
{
  Moving *moving = data;
  g_autoptr (JsonNode) account = grid_json (moving->grid, moving->host, "credits", NULL);
  gint64 change = grid_number (account, "balance") - moving->start;

  /* The hour that is reserved must not show in the balance. */
  g_assert_cmpint (ABS (change), <, ABS (moving->rate) * 600);
  return grid_number (account, "rate") == moving->rate && change / moving->rate >= 1;
}

/* Runs jobs with different outcomes at the same time on the same hosts. */
static void
test_payments_match_earnings (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *program = own_program ();

  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "host", "set", "--slots", "4", NULL);
  g_free (grid_submit (grid, "oak", "--name", "fails", "--nodes", "3", program, "exit", "3", NULL));
  g_free (grid_submit (grid, "oak", "--name", "hangs", "--nodes", "3", program, "hang", NULL));
  g_free (grid_submit (grid, "oak", "--name", "works", "--nodes", "3", "taskadd", "--generate",
                       "1000", NULL));
  g_free (grid_submit (grid, "oak", "--name", "waits", "--nodes", "9", program, "hang", NULL));
  grid_poll_log (grid, "oak", "hangs-1", "up\n");
  grid_must (grid, "oak", "job", "cancel", "hangs-1", "waits-1", NULL);
  grid_await_state (grid, "oak", "hangs-1", "cancelled");
  grid_await_state (grid, "oak", "waits-1", "cancelled");
  grid_await_state (grid, "oak", "works-1", "done");
  grid_await_state (grid, "oak", "fails-1", "failed");
  g_assert_cmpint (check_job (grid, "fails-1"), >, 0);
  g_assert_cmpint (check_job (grid, "hangs-1"), >, 0);
  g_assert_cmpint (check_job (grid, "works-1"), >, 0);
  g_assert_cmpint (check_job (grid, "waits-1"), ==, 0);
  check_accounts (grid);
}

/* Returns the time that the job spent in a step, in microseconds. */
static gint64
get_step_us (JsonNode *job, const char *name)
{
  JsonNode *steps = json_object_get_member (json_node_get_object (job), "steps");
  JsonObject *step = grid_find (steps, "step", name);

  g_assert_nonnull (step);
  return json_object_get_int_member (step, "end-unix")
         - json_object_get_int_member (step, "begin-unix");
}

static gboolean
has_stopped_hosting (gpointer data)
{
  g_autoptr (JsonNode) peers = grid_json (data, "oak", "peers", NULL);

  return !json_object_get_boolean_member (grid_find (peers, "name", "oak"), "hosting");
}

/* Starts a grid whose hosts charge 0.1 credits per second. oak only submits. */
static Grid *
start_expensive (guint n_hosts, const char *grant)
{
  Grid *grid = grid_new (n_hosts);

  grid_create (grid, grant);
  for (guint i = 2; i <= n_hosts; i++)
    {
      grid_must (grid, grid_host (grid, i), "host", "set", "--price", "0.1", "--slots", "1", NULL);
      grid_join (grid, grid_host (grid, i));
    }
  grid_await_agreement (grid);
  grid_must (grid, "oak", "host", "stop", NULL);
  grid_poll (has_stopped_hosting, grid, GRID_TIMEOUT_MS, "oak has stopped hosting");
  return grid;
}

static void
test_staging_is_free (void)
{
  g_autoptr (Grid) grid = start_expensive (3, "1000");
  g_autofree char *program = own_program ();
  g_autofree char *zeros = g_malloc0 (BIG_INPUT_BYTES);
  g_autofree char *path = grid_path (grid, "oak", "big");
  g_autoptr (GError) error = NULL;
  g_autoptr (JsonNode) job = NULL;
  gint64 running_us, paid;

  g_file_set_contents (path, zeros, BIG_INPUT_BYTES, &error);
  g_assert_no_error (error);
  grid_must (grid, "oak", "run", "--name", "big", "--nodes", "2", "--input", "/tmp/big",
             "--retrieve", "none", program, "exit", "0", NULL);
  job = grid_job (grid, "oak", "big-1");
  paid = check_job (grid, "big-1");
  running_us = get_step_us (job, "launching") + get_step_us (job, "running");
  g_test_message ("staging %" G_GINT64_FORMAT " us, running %" G_GINT64_FORMAT
                  " us, paid %" G_GINT64_FORMAT,
                  get_step_us (job, "staging"), running_us, paid);
  g_assert_cmpint (get_step_us (job, "staging"), >, 0);
  g_assert_cmpint (paid, >, 0);
  /* Each of the two hosts rounds up to a whole millisecond. */
  g_assert_cmpint (paid, <=, 2 * PRICE * (running_us / 1000 + 1) / 1000);
}

static void
test_balance_moves_while_a_job_runs (void)
{
  g_autoptr (Grid) grid = start_expensive (3, "1000");
  g_autofree char *program = own_program ();
  g_autofree char *job = grid_submit (grid, "oak", "--nodes", "2", program, "hang", NULL);
  Moving submitter = { grid, "oak", -2 * PRICE, 1000 * UCREDITS_PER_CREDIT };
  Moving host = { grid, "elm", PRICE, 1000 * UCREDITS_PER_CREDIT };

  grid_poll (has_moved, &submitter, GRID_TIMEOUT_MS, "oak's balance falls");
  grid_poll (has_moved, &host, GRID_TIMEOUT_MS, "elm's balance rises");
  g_autoptr (JsonNode) history = read_history (grid, "oak");
  g_assert_cmpuint (json_array_get_length (json_node_get_array (history)), ==, 2);
  g_assert_true (
      json_object_get_boolean_member (grid_find (history, "name", "system-mpi-1"), "pending"));
  grid_must (grid, "oak", "job", "cancel", job, NULL);
  grid_await_state (grid, "oak", job, "cancelled");
  check_job (grid, job);
  check_accounts (grid);
  g_assert_cmpint (grid_credits (grid, "oak", "rate"), ==, 0);
  g_assert_cmpint (grid_credits (grid, "elm", "rate"), ==, 0);
}

static void
test_credits_run_out (void)
{
  g_autoptr (Grid) grid = start_expensive (2, "1");
  g_autofree char *program = own_program ();
  g_autoptr (JsonNode) job = NULL;
  const gint64 grant = UCREDITS_PER_CREDIT;

  grid_refused (grid, 125, "cover only 10", "oak", "run", program, "hang", NULL);
  g_assert_cmpint (grid_credits (grid, "oak", "balance"), ==, grant);
  g_autoptr (GridResult) run = grid_call (grid, "oak", "run", "--name", "poor", "--max-price",
                                          "0.1", program, "hang", NULL);
  g_assert_cmpint (run->status, ==, 125);
  grid_assert_cause (grid, "poor-1", "out-of-credits", NULL);
  job = grid_job (grid, "oak", "poor-1");
  g_assert_cmpstr (grid_text (job, "state"), ==, "failed");
  /* The host ends the job without waiting for more vouchers. The submitter learns of it later. */
  g_assert_cmpint (get_step_us (job, "running") / 1000 * PRICE / 1000, <, 3 * grant);
  g_assert_cmpint (check_job (grid, "poor-1"), <=, grant);
  check_accounts (grid);
  grid_await_no_job_processes (grid);
  grid_refused (grid, 125, "needed to start", "oak", "run", program, "hang", NULL);
}

/* The grace period is a tenth of the time that the credits pay for: about 2 seconds. */
static void
test_program_saves_before_credits_run_out (void)
{
  g_autoptr (Grid) grid = start_expensive (2, "2");
  g_autofree char *payload = grid_payload ();

  grid_refused (grid, 125, "used up", "oak", "run", "--max-price", "0.1", "--to", "/tmp/saved",
                payload, "save", NULL);
  grid_assert_prints (grid, "cat /tmp/saved/restart", "so far\n");
  check_accounts (grid);
}

/* A second job reserves the credits while the first waits for its lease. */
static void
test_lack_of_credits_is_no_refusal (void)
{
  g_autoptr (Grid) grid = start_expensive (3, "30");
  g_autofree char *payload = grid_payload ();

  grid_signal_node (grid, "elm", SIGSTOP);
  g_autoptr (InfLabProcess) first
      = grid_spawn (grid, "oak", "first", "run", "--name", "first", "--host", "elm", "-t", "20s",
                    payload, "wait", NULL);
  grid_assert_prints (grid, "await 'infinity jobs 2>&1 | grep -q first-1.*leasing'", "");
  g_autofree char *second
      = grid_submit (grid, "oak", "--host", "ash", "-t", "295s", payload, "wait", NULL);
  grid_await_state (grid, "oak", second, "running");
  grid_signal_node (grid, "elm", SIGCONT);
  grid_await_state (grid, "oak", "first-1", "queued");
  grid_assert_cause (grid, "first-1", "too-few-credits", NULL);
  grid_must (grid, "oak", "job", "cancel", "first-1", NULL);
  g_assert_cmpint (grid_await_exit (first), ==, 125);
  grid_must (grid, "oak", "job", "cancel", second, NULL);
}

/* Returns the micro-credits in elm's income samples that are @step_s apart, or -1 if there are
 * none. */
static gint64
sum_income (Grid *grid, guint step_s)
{
  g_autofree char *script = g_strdup_printf (
      "dbus-send --peer=unix:path=$INFINITY_HOME/bus --print-reply /org/infinitygrid "
      "org.infinitygrid.Resources1.GetHistory string:earned int64:0 uint32:%u | "
      "awk '/double/ { n++; sum += $2 } END { printf \"%%.0f\", n ? sum * %u : -1 }'",
      step_s, step_s);
  g_autofree char *sum = NULL;

  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", script, &sum), ==, 0);
  return g_ascii_strtoll (sum, NULL, 10);
}

static gboolean
has_minute_sample (gpointer grid)
{
  return sum_income (grid, 60) >= 0;
}

static gboolean
has_earned_for_5_s (gpointer grid)
{
  return grid_credits (grid, "elm", "earned") >= 5 * PRICE;
}

/* elm disconnects during its first minute, and oak settles only after elm has reconnected. */
static void
test_income_is_sampled_once (void)
{
  g_autoptr (Grid) grid = start_expensive (2, NULL);
  g_autofree char *payload = grid_payload ();

  grid_assert_prints_on (grid, "elm", "\"$root\"/tests/system/grid-app sample >/dev/null 2>&1 &",
                         "");
  g_autofree char *job = grid_submit (grid, "oak", "--no-requeue", payload, "wait", NULL);
  grid_poll (has_earned_for_5_s, grid, GRID_TIMEOUT_MS, "elm has earned credits");
  grid_signal_node (grid, "oak", SIGSTOP);
  grid_must (grid, "elm", "disconnect", "--stop", NULL);
  grid_assert_prints_on (grid, "elm", "await 'infinity status --json | grep -q offline'", "");
  grid_poll (has_minute_sample, grid, 2 * GRID_TIMEOUT_MS, "elm has sampled a minute");
  g_autoptr (JsonNode) leases = grid_json (grid, "elm", "host", "history", NULL);
  double earned
      = (double)grid_number (json_array_get_element (json_node_get_array (leases), 0), "earned");
  g_assert_cmpint (grid_credits (grid, "elm", "earned"), ==, (gint64)earned);
  g_assert_cmpfloat_with_epsilon (sum_income (grid, 60), earned, earned / 4);

  grid_must (grid, "elm", "connect", NULL);
  grid_signal_node (grid, "oak", SIGCONT);
  grid_await_state (grid, "oak", job, "failed");
  grid_await_settled (grid);
  g_autofree char *await_sample = g_strdup_printf (
      "await 'dbus-send --peer=unix:path=$INFINITY_HOME/bus --print-reply /org/infinitygrid "
      "org.infinitygrid.Resources1.GetHistory string:earned int64:%" G_GINT64_FORMAT
      " uint32:1 | grep -q double'",
      g_get_real_time ());
  grid_assert_prints_on (grid, "elm", await_sample, "");
  g_assert_cmpfloat_with_epsilon (sum_income (grid, 1), earned, earned / 4);
}

static void
add_tests (void)
{
  if (g_test_slow ())
    {
      g_test_add_func ("/system/credits/income-is-sampled-once", test_income_is_sampled_once);
      return;
    }
  g_test_add_func ("/system/credits/payments-match-earnings", test_payments_match_earnings);
  g_test_add_func ("/system/credits/staging-is-free", test_staging_is_free);
  g_test_add_func ("/system/credits/live-balance", test_balance_moves_while_a_job_runs);
  g_test_add_func ("/system/credits/run-out", test_credits_run_out);
  g_test_add_func ("/system/credits/grace-period", test_program_saves_before_credits_run_out);
  g_test_add_func ("/system/credits/reserved-by-another-job", test_lack_of_credits_is_no_refusal);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
