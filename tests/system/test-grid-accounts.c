#include "tests/system/fixture/grid-checks.h"

/* Accounts survive nodes that lose or edit their ledger, or vanish. elm submits, and ash hosts. */

#define CREDIT 1000000

static Grid *
start (const char *grant)
{
  Grid *grid = grid_new (3);

  grid_create (grid, grant);
  grid_join (grid, "elm");
  grid_must (grid, "ash", "host", "set", "--slots", "1", NULL);
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  return grid;
}

typedef struct
{
  Grid *grid;
  const char *host;
  const char *key;
  gint64 amount;
} Expected;

static gint64
get_audited (Grid *grid, const char *host, const char *key)
{
  g_autoptr (JsonNode) accounts = grid_json (grid, "oak", "credits", "audit", NULL);

  return json_object_get_int_member (grid_find (accounts, "name", host), key);
}

static gboolean
is_audited (gpointer data)
{
  Expected *expected = data;

  return get_audited (expected->grid, expected->host, expected->key) == expected->amount;
}

static gboolean
is_in_ledger (gpointer data)
{
  Expected *expected = data;

  return grid_credits (expected->grid, expected->host, expected->key) == expected->amount;
}

static void
await_amount (Grid *grid, const char *host, const char *key, gint64 amount)
{
  Expected expected = { grid, host, key, amount };

  grid_poll (is_in_ledger, &expected, GRID_TIMEOUT_MS, "the ledger has the amount");
  grid_poll (is_audited, &expected, GRID_TIMEOUT_MS, "the audit has the amount");
}

/* Runs @script in the state directory while the node is stopped. */
static void
tamper (Grid *grid, const char *host, const char *script)
{
  g_autofree char *whole = g_strconcat ("cd $INFINITY_HOME; ", script, NULL);

  grid_must (grid, host, "daemon", "stop", NULL);
  grid_assert_prints_on (grid, host, whole, "");
  grid_must (grid, host, "daemon", "start", NULL);
  grid_await_agreement (grid);
}

/* Returns: all that elm has paid */
static gint64
run_short_job (Grid *grid)
{
  grid_must (grid, "elm", "run", "--host", "ash", "sleep", "0.2", NULL);
  return grid_credits (grid, "elm", "paid");
}

static void
test_lost_ledger_is_rebuilt (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  gint64 paid = run_short_job (grid);

  g_assert_cmpint (paid, >, 0);
  tamper (grid, "elm", "mkdir /tmp/backup; mv ledger-* /tmp/backup");
  await_amount (grid, "elm", "paid", paid);
  tamper (grid, "ash", "for f in ledger-*.db; do echo damaged >$f; done");
  await_amount (grid, "ash", "earned", paid);

  paid = run_short_job (grid);
  tamper (grid, "elm", "rm ledger-*; mv /tmp/backup/* .");
  await_amount (grid, "elm", "paid", paid);
  await_amount (grid, "ash", "earned", paid);
  grid_assert_prints_on (grid, "elm", "infinity credits history", "*correction*ash*");
  grid_await_settled (grid);
}

static void
test_rebuild_is_reported (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  gint64 paid = run_short_job (grid);

  await_amount (grid, "elm", "paid", paid);
  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "daemon", "stop", NULL);
  grid_assert_prints_on (grid, "elm", "rm $INFINITY_HOME/ledger-* $INFINITY_HOME/dht-*", "");
  grid_must (grid, "elm", "daemon", "start", NULL);
  grid_assert_prints_on (grid, "elm", "infinity credits", "*being rebuilt*");
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_assert_prints_on (grid, "elm", "await '! infinity credits 2>&1 | grep -q rebuilt'", "");
  g_assert_cmpint (grid_credits (grid, "elm", "paid"), ==, paid);
}

/* The machines take turns, because a clone that meets its original disconnects. */
static void
test_clone_shares_the_balance (void)
{
  g_autoptr (Grid) grid = grid_start (4);
  g_autofree char *original = grid_path (grid, "elm", "state.tar");
  g_autofree char *copy = grid_path (grid, "fir", "state.tar");

  tamper (grid, "elm", "tar cf /tmp/state.tar identity membership gossip ledger-*");
  g_autoptr (GFile) from = g_file_new_for_path (original), to = g_file_new_for_path (copy);
  g_assert_true (g_file_copy (from, to, G_FILE_COPY_NONE, NULL, NULL, NULL, NULL));
  gint64 paid = run_short_job (grid);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "fir", "daemon", "stop", NULL);
  grid_assert_prints_on (grid, "fir", "cd $INFINITY_HOME; rm *.db*; tar xf /tmp/state.tar", "");
  grid_must (grid, "fir", "daemon", "start", NULL);
  grid_poll (is_in_ledger, &(Expected){ grid, "fir", "paid", paid }, GRID_TIMEOUT_MS,
             "the clone knows what the original paid");
}

static void
test_host_republishes (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  gint64 paid = run_short_job (grid);

  await_amount (grid, "elm", "paid", paid);
  for (guint i = 1; i <= 3; i++)
    grid_assert_prints_on (grid, grid_host (grid, i),
                           "infinity daemon stop >/dev/null 2>&1; rm $INFINITY_HOME/dht-*", "");
  grid_assert_prints_on (grid, "elm", "rm $INFINITY_HOME/ledger-*", "");
  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "daemon", "start", NULL);
  await_amount (grid, "elm", "paid", paid);
}

static void
test_overdrawn_account_is_refused (void)
{
  g_autoptr (Grid) grid = start ("2");

  tamper (grid, "elm",
          "python3 -c 'import sqlite3, sys; db = sqlite3.connect(sys.argv[1]); db.execute("
          "\"INSERT INTO transactions VALUES (9, zeroblob(16), 3, 1, 1, 1e12, zeroblob(32))\"); "
          "db.commit(); db.close()' ledger-*.db");
  g_assert_cmpint (grid_credits (grid, "elm", "available"), >, 1000 * CREDIT);
  grid_refused (grid, 125, "not enough credits", "elm", "run", "--host", "ash", "sleep", "600",
                NULL);
  await_amount (grid, "elm", "paid", grid_credits (grid, "ash", "earned"));
  grid_assert_prints (grid, "infinity credits audit | grep overdrawn", "elm *");

  grid_refused (grid, 125, "credits grant elm", "elm", "run", "--host", "oak", "sleep", "600",
                NULL);
  grid_set (grid, "oak", "--price", "0", "price", 0);
  grid_must (grid, "elm", "run", "--host", "oak", "true", NULL);

  gint64 balance = grid_credits (grid, "elm", "balance");
  grid_must (grid, "oak", "credits", "grant", "elm", "500", NULL);
  grid_poll (is_in_ledger, &(Expected){ grid, "elm", "balance", balance + 500 * CREDIT },
             GRID_TIMEOUT_MS, "the grant has arrived");
  grid_assert_prints_on (grid, "ash",
                         "await 'infinity credits audit | grep ^elm | grep -qv overdrawn'", "");
  run_short_job (grid);
}

static gboolean
has_served (gpointer grid)
{
  return grid_credits (grid, "ash", "earned") > CREDIT;
}

static gboolean
is_host_paid (gpointer grid)
{
  g_autoptr (JsonNode) history = grid_json (grid, "ash", "credits", "history", NULL);

  return json_array_get_length (json_node_get_array (history)) > 1;
}

static gboolean
has_reservation (gpointer grid)
{
  return get_audited (grid, "elm", "reserved") > 0;
}

/* @command: "run" or "submit" */
static InfLabProcess *
start_long_job (Grid *grid, const char *command)
{
  grid_must (grid, "ash", "host", "set", "--submitter-timeout", "5s", NULL);
  InfLabProcess *process = grid_spawn (grid, "elm", "long", command, "--host", "ash", "--slots=all",
                                       "sleep", "600", NULL);
  grid_poll (has_served, grid, GRID_TIMEOUT_MS, "ash has served for a second");
  return process;
}

/* Returns: what ash has earned */
static gint64
await_payment (Grid *grid)
{
  grid_poll (is_host_paid, grid, GRID_TIMEOUT_MS, "ash is paid");
  gint64 earned = grid_credits (grid, "ash", "earned");

  g_assert_cmpint (earned, >, CREDIT);
  await_amount (grid, "ash", "earned", earned);
  g_assert_cmpint (get_audited (grid, "elm", "paid"), ==, earned);
  g_assert_cmpint (get_audited (grid, "elm", "reserved"), ==, 0);
  return earned;
}

static void
test_vanished_submitter_pays (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (InfLabProcess) run = start_long_job (grid, "run");

  grid_signal_node (grid, "elm", SIGKILL);
  grid_await_node_gone (grid, "elm");
  gint64 earned = await_payment (grid);
  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_must (grid, "elm", "daemon", "start", NULL);
  await_amount (grid, "elm", "paid", earned);
  grid_await_settled (grid);
}

static void
test_removed_submitter_pays (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autoptr (InfLabProcess) submit = start_long_job (grid, "submit");

  grid_poll (has_reservation, grid, GRID_TIMEOUT_MS, "the open lease is published");
  grid_must (grid, "oak", "grid", "remove", "elm", NULL);
  await_payment (grid);
}

/* Members start with nothing, so ash must count the allowances too. */
static void
test_daily_allowance (void)
{
  g_autoptr (Grid) grid = grid_new (3);

  for (guint i = 1; i <= 3; i++)
    grid_restart_with_clocks (grid, grid_host (grid, i));
  grid_must (grid, "oak", "grid", "create", "test", "--node-name", "oak", "--grant", "0",
             "--allowance", "100", NULL);
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  grid_await_agreement (grid);
  gint64 next_unix_us = grid_credits (grid, "elm", "next-allowance-unix");
  grid_assert_prints_on (grid, "elm", "infinity credits", "*Allowance: *100 per day, next on 2*");
  grid_refused (grid, 125, "next daily allowance is due", "elm", "run", "--host", "ash", "true",
                NULL);

  /* Only elm's clock has reached the next day. */
  for (guint i = 1; i <= 3; i++)
    grid_must (grid, grid_host (grid, i), "daemon", "stop", NULL);
  grid_shift_clocks (grid, NULL, GRID_CLOCK_WALL, 23 * 3600);
  for (guint i = 1; i <= 3; i++)
    grid_restart_with_clocks (grid, grid_host (grid, i));
  g_assert_cmpint (grid_credits (grid, "elm", "balance"), ==, 0);
  grid_shift_clocks (grid, "elm", GRID_CLOCK_WALL, 3600);
  grid_poll (is_in_ledger,
             &(Expected){ grid, "elm", "next-allowance-unix", next_unix_us + G_TIME_SPAN_DAY },
             GRID_TIMEOUT_MS, "elm has its allowance");
  grid_await_agreement (grid);
  grid_must (grid, "elm", "run", "--host", "ash", "-t", "20s", "sleep", "0.2", NULL);
  gint64 paid = grid_credits (grid, "elm", "paid");
  grid_shift_clocks (grid, "elm", GRID_CLOCK_WALL, -3600);
  await_amount (grid, "elm", "balance", -paid);
  grid_shift_clocks (grid, NULL, GRID_CLOCK_WALL, 3600);
  await_amount (grid, "elm", "balance", 100 * CREDIT - paid);

  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_assert_prints_on (grid, "elm", "rm $INFINITY_HOME/ledger-*", "");
  grid_restart_with_clocks (grid, "elm");
  await_amount (grid, "elm", "balance", 100 * CREDIT - paid);
  grid_assert_prints_on (grid, "elm", "infinity credits history", "*allowance * 100 *");
  g_assert_cmpint (grid_credits (grid, "elm", "earned"), ==, 0);
}

static void
test_grant_to_several_members (void)
{
  g_autoptr (Grid) grid = start ("1");

  grid_refused (grid, 2, "or --all", "oak", "credits", "grant", "5", NULL);
  grid_refused (grid, 2, "or --all", "oak", "credits", "grant", "--all", "elm", "5", NULL);
  grid_assert_prints (grid, "! infinity credits grant elm typo 5", "*typo*");
  grid_must (grid, "oak", "credits", "grant", "elm", "ash", "elm", "10", NULL);
  await_amount (grid, "ash", "balance", 11 * CREDIT);
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  grid_assert_prints (grid, "! infinity credits grant oak elm ash 5", "*not a member*");
  grid_must (grid, "oak", "credits", "grant", "--all", "100", NULL);
  await_amount (grid, "elm", "balance", 111 * CREDIT);
  await_amount (grid, "oak", "balance", 101 * CREDIT);
  g_assert_cmpint (get_audited (grid, "ash", "balance"), ==, 11 * CREDIT);
}

#define ADD(name, func) g_test_add_func ("/system/accounts/" name, func)

static void
add_tests (void)
{
  ADD ("daily-allowance", test_daily_allowance);
  ADD ("grant-to-several-members", test_grant_to_several_members);
  ADD ("lost-ledger-is-rebuilt", test_lost_ledger_is_rebuilt);
  ADD ("rebuild-is-reported", test_rebuild_is_reported);
  ADD ("clone-shares-the-balance", test_clone_shares_the_balance);
  ADD ("host-republishes", test_host_republishes);
  ADD ("overdrawn-account-is-refused", test_overdrawn_account_is_refused);
  ADD ("vanished-submitter-pays", test_vanished_submitter_pays);
  ADD ("removed-submitter-pays", test_removed_submitter_pays);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
