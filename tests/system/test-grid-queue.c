#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* More jobs than slots. oak and elm submit; the other four nodes share two slots each. */

#define N_SLOTS 8

static const char *const submitters[] = { "oak", "elm" };
static Grid *grid;
static char *payload;

static gint64
get_number (const char *host, const char *job, const char *key)
{
  g_autoptr (JsonNode) shown = grid_job (grid, host, job);

  return grid_number (shown, key);
}

static gint64
get_step_begin (JsonNode *job, const char *name)
{
  JsonNode *steps = json_object_get_member (json_node_get_object (job), "steps");

  return json_object_get_int_member (grid_find (steps, "step", name), "begin-unix");
}

/* Counts the granted leases by their credit reservations, of which each lease has one. */
static guint
count_leases (void)
{
  guint n = 0;

  for (guint i = 0; i < G_N_ELEMENTS (submitters); i++)
    {
      g_autoptr (JsonNode) history
          = grid_json (grid, submitters[i], "credits", "history", "--limit", "0", NULL);
      g_autoptr (GList) rows = json_array_get_elements (json_node_get_array (history));

      for (GList *row = rows; row; row = row->next)
        {
          JsonArray *nodes
              = json_object_get_array_member (json_node_get_object (row->data), "nodes");

          if (g_str_equal (grid_text (row->data, "kind"), "job"))
            for (guint k = 0; k < json_array_get_length (nodes); k++)
              n += (guint)grid_number (json_array_get_element (nodes, k), "leases");
        }
    }
  return n;
}

static char *
occupy_all_slots (void)
{
  char *job = grid_submit (grid, "oak", "--nodes", "4", "--slots", "2", payload, "wait", NULL);

  grid_await_state (grid, "oak", job, "running");
  return job;
}

static void
test_backfill (void)
{
  g_autofree char *first = grid_submit (grid, "oak", "-t", "20m", payload, "wait", NULL);
  g_autofree char *large
      = grid_submit (grid, "oak", "--nodes", "4", "--slots", "2", payload, "sleep", "0", NULL);
  g_autofree char *slow = grid_submit (grid, "oak", "-t", "30m", payload, "sleep", "0", NULL);
  g_autofree char *quick = grid_submit (grid, "oak", "-t", "1m", payload, "sleep", "0", NULL);

  g_assert_cmpint (grid_wait (grid, "oak", quick), ==, 0);
  grid_await_cause (grid, large, "hosts-busy", "found", 3);
  grid_await_cause (grid, slow, "behind-earlier-jobs", NULL, 0);
  grid_must (grid, "oak", "job", "cancel", first, NULL);
  g_assert_cmpint (grid_wait (grid, "oak", slow), ==, 0);
  g_assert_cmpint (grid_wait (grid, "oak", large), ==, 0);
  g_assert_cmpint (get_number ("oak", large, "started-unix"), <,
                   get_number ("oak", slow, "started-unix"));
  grid_await_clean (grid);
}

typedef struct
{
  const char *job, *host;
  gint64 price;
} ExpectedPrice;

static gboolean
is_too_expensive (gpointer data)
{
  ExpectedPrice *expected = data;
  g_autoptr (JsonNode) job = grid_job (grid, "oak", expected->job);
  JsonNode *member = json_object_get_member (grid_cause (job), "unusable");
  JsonArray *unusable = member ? json_node_get_array (member) : NULL;

  for (guint i = 0; unusable && i < json_array_get_length (unusable); i++)
    {
      JsonArray *pair = json_array_get_array_element (unusable, i);
      JsonObject *cause = json_array_get_object_element (pair, 1);

      if (g_str_equal (json_array_get_string_element (pair, 0), expected->host))
        return g_str_equal (json_object_get_string_member (cause, "code"), "too-expensive")
               && json_object_get_int_member (cause, "price") == expected->price;
    }
  return FALSE;
}

static void
await_too_expensive (const char *job, const char *host, gint64 price)
{
  grid_poll (is_too_expensive, &(ExpectedPrice){ job, host, price }, GRID_TIMEOUT_MS,
             "the job's cause has the host's new price");
}

static void
test_waiting_writes_nothing (void)
{
  const char *script = "cat $INFINITY_HOME/jobs.db* | cksum";
  g_autofree char *job = grid_submit (grid, "oak", "--max-price", "0.1", payload, "wait", NULL);
  g_autofree char *before = NULL, *after = NULL;

  grid_set (grid, "ash", "--price", "2", "price", 2000000);
  await_too_expensive (job, "ash", 2000000);
  lab_fixture_sh (grid->lab, "oak", script, &before);
  grid_set (grid, "ash", "--price", "1", "price", 1000000);
  await_too_expensive (job, "ash", 1000000);
  lab_fixture_sh (grid->lab, "oak", script, &after);
  g_assert_cmpstr (after, ==, before);
  grid_must (grid, "oak", "job", "cancel", job, NULL);
}

/* elm's jobs end one by one, and elm always has another job queued that would take the slot. */
static void
test_large_job_is_not_starved (void)
{
  char *small[4];

  for (guint i = 0; i < G_N_ELEMENTS (small); i++)
    {
      small[i] = grid_submit (grid, "elm", "--slots", "2", payload, "wait", NULL);
      grid_await_state (grid, "elm", small[i], "running");
    }
  g_autofree char *large = grid_submit (grid, "oak", "--nodes", "4", payload, "sleep", "0", NULL);
  grid_await_cause (grid, large, "hosts-busy", "found", 0);
  for (guint i = 0; i < G_N_ELEMENTS (small); i++)
    {
      g_autofree char *ending = small[i];

      small[i] = grid_submit (grid, "elm", "--slots", "2", payload, "wait", NULL);
      grid_must (grid, "elm", "job", "cancel", ending, NULL);
    }
  g_assert_cmpint (grid_wait (grid, "oak", large), ==, 0);
  for (guint i = 0; i < G_N_ELEMENTS (small); i++)
    {
      grid_await_state (grid, "elm", small[i], "running");
      grid_must (grid, "elm", "job", "cancel", small[i], NULL);
      g_free (small[i]);
    }
  grid_await_clean (grid);
}

static void
test_leases_are_not_wasted (void)
{
  const guint n_jobs = 8, n_needed = 3 * n_jobs;
  g_autofree char *blocker = occupy_all_slots ();

  for (guint i = 0; i < n_jobs; i++)
    g_free (grid_submit (grid, submitters[i % 2], "--nodes", "3", "--slots", "2", payload, "sleep",
                         "0", NULL));
  guint n_before = count_leases ();
  grid_must (grid, "oak", "job", "cancel", blocker, NULL);
  grid_await_jobs_finished (grid, "oak", GRID_TIMEOUT_MS);
  grid_await_jobs_finished (grid, "elm", GRID_TIMEOUT_MS);
  guint n_granted = count_leases () - n_before;
  g_test_message ("%u leases granted, %u needed", n_granted, n_needed);
  g_assert_cmpuint (n_granted, >=, n_needed);
  g_assert_cmpuint (n_granted, <=, n_needed * 3 / 2);
  grid_await_clean (grid);
}

static void
test_forty_jobs (void)
{
  g_autofree char *blocker = occupy_all_slots ();
  gint64 first_us = G_MAXINT64, last_us = 0, busy_us = 0, ran_us = 0, leased_us[40];
  char *jobs[40];

  for (guint i = 0; i < G_N_ELEMENTS (jobs); i++)
    jobs[i] = grid_submit (grid, submitters[i % 2], payload, "sleep", "10", NULL);
  grid_must (grid, "oak", "job", "cancel", blocker, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (jobs); i++)
    {
      g_assert_cmpint (grid_wait (grid, submitters[i % 2], jobs[i]), ==, 0);
      g_autoptr (JsonNode) job = grid_job (grid, submitters[i % 2], jobs[i]);
      gint64 start_us = get_step_begin (job, "leasing");

      /* A job that loses a slot to the other submitter may be overtaken by jobs that requested
       * leases at the same time. */
      leased_us[i] = start_us;
      for (guint k = i % 2; k + 2 * N_SLOTS <= i; k += 2)
        g_assert_cmpint (leased_us[k], <, start_us);
      first_us = MIN (first_us, start_us);
      last_us = MAX (last_us, get_step_begin (job, "collecting"));
      busy_us += get_step_begin (job, "collecting") - start_us;
      ran_us += get_step_begin (job, "collecting") - get_step_begin (job, "running");
      g_free (jobs[i]);
    }
  gint64 percent = 100 * busy_us / (N_SLOTS * (last_us - first_us));
  g_test_message ("jobs held the slots for %d %% of the time, and ran for %d %% of that",
                  (int)percent, (int)(100 * ran_us / busy_us));
  g_assert_cmpint (percent, >=, 90);
  grid_await_clean (grid);
}

/* Each host connects to those before it in the plan, so the test blocks both directions. The
 * link from their previous job is still open. */
static void
test_mutually_unreachable_hosts (void)
{
  grid_must (grid, "oak", "run", "--nodes", "2", "--host", "ash,fir", payload, "sleep", "0", NULL);
  grid_await_clean (grid);
  g_assert_true (inf_lab_request_host (grid->lab, "block", "ash", "fir", 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "block", "fir", "ash", 0, NULL));
  grid_must (grid, "oak", "run", "--nodes", "2", "--host", "ash,fir,yew", payload, "sleep", "0",
             NULL);
  guint n_before = count_leases ();
  grid_refused (grid, 125, "fir: cannot reach ash", "oak", "run", "--nodes", "2", "--host",
                "ash,fir", payload, "sleep", "0", NULL);
  g_assert_cmpuint (count_leases (), ==, n_before);
  grid_await_clean (grid);
}

static void
add_tests (void)
{
  payload = grid_payload ();
  grid = grid_start (6);
  grid_set_hosting (grid, "oak", FALSE);
  grid_set_hosting (grid, "elm", FALSE);
  for (guint i = 3; i <= 6; i++)
    grid_set (grid, grid_host (grid, i), "--slots", "2", "slots-total", 2);
  if (g_test_slow ())
    {
      g_test_add_func ("/queue/forty-jobs", test_forty_jobs);
      g_test_add_func ("/queue/mutually-unreachable-hosts", test_mutually_unreachable_hosts);
      return;
    }
  g_test_add_func ("/queue/backfill", test_backfill);
  g_test_add_func ("/queue/waiting-writes-nothing", test_waiting_writes_nothing);
  g_test_add_func ("/queue/large-job-is-not-starved", test_large_job_is_not_starved);
  g_test_add_func ("/queue/leases-are-not-wasted", test_leases_are_not_wasted);
}

int
main (int argc, char **argv)
{
  int status = grid_fixture_main (argc, argv, add_tests);

  g_clear_pointer (&grid, grid_free);
  g_free (payload);
  return status;
}
