#include "grid/submit/plan/inf-host-metrics.h"
#include "grid/submit/plan/inf-plan.h"

#include <string.h>

static const char *const offers[] = { "povray", NULL };

static void
assert_remedy (const InfPlan *plan, InfRemedyCode code, guint64 value)
{
  g_autoptr (InfRemedy) remedy = inf_cause_dup_remedy (plan->cause);

  g_assert_cmpstr (inf_remedy_names[remedy->code], ==, inf_remedy_names[code]);
  g_assert_cmpuint (remedy->value, ==, value);
}

/* Returns a candidate that satisfies every request in these tests. Its id is filled with FILL. */
static InfPlanCandidate
candidate (const char *name, guint8 fill)
{
  InfPlanCandidate peer = {
    .name = name,
    .is_alive = TRUE,
    .is_hosting = TRUE,
    .slots_total = 4,
    .slots_free = 4,
    .memory_bytes = 1 << 30,
    .arch = "x86_64",
    .open_mpi_version = "4.1.4",
    .price_ucredits = 1000,
    .rtt_us = 500,
    .offers = offers,
  };

  memset (peer.id.bytes, fill, sizeof peer.id.bytes);
  return peer;
}

static InfPlanRequest
request_for (guint nodes)
{
  return (InfPlanRequest){
    .nodes = nodes,
    .slots_per_node = 2,
    .time_limit_us = 100 * G_USEC_PER_SEC,
    .balance_ucredits = 1000 * 1000 * 1000,
    .arch = "x86_64",
    .open_mpi_series = "4.1",
  };
}

static char *
names_of (const InfPlan *plan)
{
  GString *names = g_string_new (NULL);

  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *host = g_ptr_array_index (plan->hosts, i);
      g_string_append_printf (names, "%s%s", i ? " " : "", host->name);
    }
  return g_string_free (names, FALSE);
}

static void
test_price_is_of_all_hosts (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  peers[1].price_ucredits = 501;
  request.slots_per_node = 4;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_true (inf_plan_is_possible (plan));
  g_assert_cmpuint (plan->price_per_second_ucredits, ==, 1501);
  g_assert_cmpuint (plan->worst_case_ucredits, ==, 100 * 1501);
  g_assert_cmpint (plan->funded_us, ==, 100 * G_USEC_PER_SEC);
  const InfPlanHost *cheapest = g_ptr_array_index (plan->hosts, 0);
  g_assert_cmpstr (cheapest->name, ==, "oak");
  g_assert_cmpuint (cheapest->slots, ==, 4);
  g_assert_cmpuint (cheapest->escrow_ucredits, ==, 100 * 501);
}

static void
test_order_is_price_slots_load_distance_id (void)
{
  InfPlanCandidate peers[] = {
    candidate ("id-high", 9), candidate ("id-low", 1), candidate ("near", 5),
    candidate ("idle", 6),    candidate ("roomy", 7),  candidate ("cheap", 8),
    candidate ("unknown", 0),
  };
  InfPlanRequest request = request_for (G_N_ELEMENTS (peers));

  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    peers[i].load_milli = 1000;
  peers[2].rtt_us = 100;
  peers[3].load_milli = 0;
  peers[4].slots_free = peers[4].slots_total = 8;
  peers[4].price_ucredits = 2000;
  peers[5].price_ucredits = 1;
  peers[6].rtt_us = -1;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, G_N_ELEMENTS (peers));
  g_autofree char *names = names_of (plan);
  g_assert_cmpstr (names, ==, "cheap roomy idle near id-low id-high unknown");
}

static void
assert_order (const InfPlanCandidate peers[3], guint nodes, const char *expected)
{
  InfPlanRequest request = request_for (nodes);

  request.default_max_price_ucredits = 100 * 1000;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 3);
  g_autofree char *names = names_of (plan);
  g_assert_cmpstr (names, ==, expected);
}

static void
test_smallest_download_is_preferred (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("elm", 2), candidate ("fir", 3) };
  InfPlanCandidate *ash = &peers[0], *elm = &peers[1], *fir = &peers[2];
  const guint64 mib = 1 << 20;

  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    peers[i].processor.speed = 100;
  fir->slots_free = 2;
  fir->load_milli = 2000;
  fir->cached_bytes = 15 * mib;
  assert_order (peers, 3, "ash elm fir");
  fir->cached_bytes = 16 * mib;
  assert_order (peers, 3, "fir ash elm");
  fir->cached_bytes = 640 * mib;
  elm->cached_bytes = 300 * mib;
  assert_order (peers, 3, "fir elm ash");
  elm->cached_bytes = fir->cached_bytes - 4096;
  assert_order (peers, 3, "elm fir ash");

  /* A host that is out of the question does not change which others count as equal. */
  ash->cached_bytes = fir->cached_bytes + 16 * mib - 1;
  ash->price_ucredits *= 2;
  assert_order (peers, 3, "elm fir ash");

  elm->cached_bytes = 0;
  fir->processor.speed = 85;
  assert_order (peers, 1, "fir");
  fir->processor.speed = 75;
  assert_order (peers, 1, "elm");
  fir->processor.speed = 100;
  fir->slots_free = 1;
  assert_order (peers, 1, "elm");
}

static void
test_better_processors_are_preferred (void)
{
  /* The hosts' prices rise from a to c. Only d is above the usual price. */
  static const struct
  {
    InfProcessor processors[3];
    guint ranks;
    guint64 balance_ucredits;
    const char *names;
  } cases[] = {
    { { { 900, 4, 2 }, { 100, 1, 3 }, { 900, 4, 1 } }, 2, 1000000, "b" },
    { { { 900, 1, 3 }, { 100, 4, 4 }, { 900, 4, 2 } }, 2, 1000000, "b" },
    { { { 70, 4, 3 }, { 85, 4, 3 }, { 100, 4, 3 } }, 4, 1000000, "b" },
    { { { 70, 4, 3 }, { 85, 4, 3 }, { 900, 4, 3 } }, 8, 1000000, "a b" },
    { { { 50, 4, 3 }, { 85, 4, 3 }, { 900, 4, 3 } }, 8, 1000000, "b c" },
    { { { 0, 0, 0 }, { 85, 1, 1 }, { 900, 4, 3 } }, 12, 1000000, "a b c" },
    { { { 50, 4, 3 }, { 85, 4, 3 }, { 900, 4, 3 } }, 4, 10000, "a" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      InfPlanCandidate peers[]
          = { candidate ("a", 1), candidate ("b", 2), candidate ("c", 3), candidate ("d", 4) };
      InfPlanRequest request = request_for (0);

      for (guint k = 0; k < 3; k++)
        {
          peers[k].processor = cases[i].processors[k];
          peers[k].price_ucredits = 100 * (k + 1);
        }
      peers[3].processor = (InfProcessor){ G_MAXUINT16, G_MAXUINT16, G_MAXUINT8 };
      request.slots_per_node = 0;
      request.ranks = cases[i].ranks;
      request.level = 3;
      request.default_max_price_ucredits = 3000;
      request.balance_ucredits = cases[i].balance_ucredits;
      g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, G_N_ELEMENTS (peers));
      g_autofree char *names = names_of (plan);
      g_assert_cmpstr (names, ==, cases[i].names);
    }
}

static gboolean
uses_submitter (const InfPlanRequest *request)
{
  InfPlanCandidate peers[] = { candidate ("laptop", 1), candidate ("ash", 2) };

  peers[0].is_self = TRUE;
  g_autoptr (InfPlan) plan = inf_plan_new (request, peers, G_N_ELEMENTS (peers));
  g_assert_true (inf_plan_is_possible (plan));
  return plan->uses_submitter;
}

static void
test_prepaid_job_avoids_submitter (void)
{
  InfPlanRequest request = request_for (1);

  g_assert_true (uses_submitter (&request));
  request.is_prepaid = TRUE;
  g_assert_false (uses_submitter (&request));

  InfPlanRequest named = request, poor = request, large = request;
  named.hosts = (const char *const[]){ "laptop", "ash", NULL };
  poor.balance_ucredits = 99 * 500;
  large.nodes = 2;
  g_assert_true (uses_submitter (&named));
  g_assert_false (uses_submitter (&poor));
  g_assert_true (uses_submitter (&large));
}

static void
assert_hosts (const InfPlanRequest *request, const InfPlanCandidate peers[3], const char *expected,
              guint64 rate_ucredits)
{
  g_autoptr (InfPlan) plan = inf_plan_new (request, peers, 3);
  g_autofree char *names = names_of (plan);

  g_assert_cmpstr (names, ==, expected);
  g_assert_cmpuint (plan->price_per_second_ucredits, ==, rate_ucredits);
}

static void
test_prepaid_job_waits_for_other_hosts (void)
{
  InfPlanCandidate peers[] = { candidate ("me", 1), candidate ("ash", 2), candidate ("oak", 3) };
  InfPlanRequest request = request_for (2);

  request.is_prepaid = peers[0].is_self = TRUE;
  peers[2].slots_free = 0;
  assert_hosts (&request, peers, "", 0);
  peers[2].is_hosting = FALSE;
  peers[2].has_failed = TRUE;
  assert_hosts (&request, peers, "", 0);
  peers[2].is_alive = FALSE;
  assert_hosts (&request, peers, "me ash", 500);
  peers[2].has_failed = FALSE;
  assert_hosts (&request, peers, "", 0);
  peers[2].slots_total = 0;
  assert_hosts (&request, peers, "me ash", 500);
}

static void
test_whole_job_costs_least (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("elm", 2), candidate ("big", 3) };
  InfPlanRequest request = request_for (1);

  peers[2].slots_total = peers[2].slots_free = 24;
  peers[2].price_ucredits = 4000;
  assert_hosts (&request, peers, "big", 334);
  request.memory_bytes = 768 << 20;
  assert_hosts (&request, peers, "ash", 750);

  request.memory_bytes = request.nodes = request.slots_per_node = 0;
  request.ranks = 6;
  assert_hosts (&request, peers, "big", 1000);
  peers[2].price_ucredits = 8000;
  assert_hosts (&request, peers, "ash elm", 1500);
}

static void
test_hosts_should_stay_available (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("elm", 2), candidate ("big", 3) };
  InfPlanRequest request = request_for (0);

  request.slots_per_node = 0;
  request.ranks = peers[2].slots_total = peers[2].slots_free = 8;
  peers[2].stops_jobs = TRUE;
  request.expected_us = peers[2].stops_in_us = 50 * G_USEC_PER_SEC;
  assert_hosts (&request, peers, "big", 1000);
  request.expected_us *= 2;
  assert_hosts (&request, peers, "ash elm", 2000);
  peers[0].stops_jobs = TRUE;
  peers[0].stops_in_us = 40 * G_USEC_PER_SEC;
  assert_hosts (&request, peers, "big", 1000);
  peers[0].stops_in_us = 60 * G_USEC_PER_SEC;
  assert_hosts (&request, peers, "elm ash", 2000);
  request.balance_ucredits = 100 * 1000;
  assert_hosts (&request, peers, "big", 1000);
}

static void
test_one_host_cannot_raise_the_usual_price (void)
{
  InfPlanCandidate peers[] = { candidate ("me", 1), candidate ("ash", 2), candidate ("oak", 3) };

  peers[0].is_self = TRUE;
  peers[0].slots_total = 0;
  peers[1].price_ucredits = G_MAXUINT64;
  peers[2].price_ucredits = 3000000;
  g_assert_cmpuint (inf_plan_get_default_max_price (peers, 2), ==, 10000000);
  g_assert_cmpuint (inf_plan_get_default_max_price (peers, 3), ==, 30000000);
}

/* Returns the host that a job gets at @now_us while @loaded has the higher load. */
static char
choose_host (InfHostMetrics *metrics, char loaded, gint64 now_us)
{
  InfPlanCandidate peers[] = { candidate ("a", 1), candidate ("b", 2) };
  InfPlanRequest request = request_for (1);

  peers[loaded - 'a'].load_milli = 100;
  inf_host_metrics_apply (metrics, peers, 2, now_us);
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  return ((InfPlanHost *)plan->hosts->pdata[0])->name[0];
}

static void
test_job_gets_the_hosts_of_its_plan (void)
{
  g_autoptr (InfHostMetrics) metrics = inf_host_metrics_new ();

  inf_host_metrics_freeze (metrics, 0);
  g_assert_cmpint (choose_host (metrics, 'a', 0), ==, 'b');
  g_assert_cmpint (choose_host (metrics, 'b', 5 * G_TIME_SPAN_MINUTE), ==, 'b');
  inf_host_metrics_freeze (metrics, 5 * G_TIME_SPAN_MINUTE);
  g_assert_cmpint (choose_host (metrics, 'b', 5 * G_TIME_SPAN_MINUTE), ==, 'a');
  g_assert_cmpint (choose_host (metrics, 'a', G_TIME_SPAN_HOUR), ==, 'b');
}

static void
test_all_slots_takes_the_free_slots (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2), candidate ("elm", 3) };
  InfPlanRequest request = request_for (2);

  request.slots_per_node = 0;
  request.all_slots = TRUE;
  peers[0].slots_free = 0;
  peers[1].slots_free = 3;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 3);
  g_autofree char *names = names_of (plan);
  g_assert_cmpstr (names, ==, "elm oak");
  g_assert_cmpuint (((InfPlanHost *)plan->hosts->pdata[0])->slots, ==, 4);
  g_assert_cmpuint (((InfPlanHost *)plan->hosts->pdata[1])->slots, ==, 3);
}

static void
test_exclusive_takes_idle_hosts (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (1);

  request.is_exclusive = TRUE;
  peers[0].slots_total = peers[0].slots_free + 1;
  peers[1].slots_total = peers[1].slots_free = 3;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_autofree char *names = names_of (plan);
  g_assert_cmpstr (names, ==, "oak");
  g_assert_cmpuint (((InfPlanHost *)plan->hosts->pdata[0])->slots, ==, 3);
}

static void
test_host_without_shared_folder_works_alone (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  static const struct
  {
    guint nodes, ranks;
    const char *hosts;
    gboolean is_advised;
  } cases[] = { { 1, 4, "ash" },    { 0, 4, "ash" }, { 2, 2, "", TRUE },
                { 0, 5, "", TRUE }, { 3, 3, "" },    { 0, 9, "" } };

  peers[1].can_share_folder = TRUE;
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      InfPlanRequest request = request_for (cases[i].nodes);

      request.slots_per_node = 0;
      request.ranks = cases[i].ranks;
      request.shares_folder = TRUE;
      g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
      g_autofree char *names = names_of (plan);
      g_assert_cmpstr (names, ==, cases[i].hosts);
      if (inf_plan_is_possible (plan))
        continue;
      g_assert_nonnull (strstr (plan->reason, "ash: does not support a shared folder"));
      g_assert_cmpint (plan->cause->remedy == INF_REMEDY_SEPARATE_FOLDERS, ==, cases[i].is_advised);
    }
}

static void
test_order_of_candidates_does_not_matter (void)
{
  InfPlanCandidate peers[] = { candidate ("a", 3), candidate ("b", 1), candidate ("c", 2) };
  InfPlanCandidate reversed[] = { peers[2], peers[1], peers[0] };
  InfPlanRequest request = request_for (2);
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 3);
  g_autoptr (InfPlan) other = inf_plan_new (&request, reversed, 3);
  g_autofree char *names = names_of (plan);
  g_autofree char *other_names = names_of (other);

  g_assert_cmpstr (names, ==, "b c");
  g_assert_cmpstr (other_names, ==, names);
}

static void
test_own_machine_is_free_and_first (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("me", 2) };
  InfPlanRequest request = request_for (1);

  peers[1].is_self = TRUE;
  request.balance_ucredits = 0;
  request.max_price_ucredits = 1;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_autofree char *names = names_of (plan);
  g_assert_true (inf_plan_is_possible (plan));
  g_assert_cmpstr (names, ==, "me");
  g_assert_cmpuint (plan->worst_case_ucredits, ==, 0);
}

static void
test_every_rejected_peer_has_its_reason (void)
{
  InfPlanCandidate peers[] = {
    candidate ("a-excluded", 1), candidate ("b-dead", 2),      candidate ("c-closed", 3),
    candidate ("d-arm", 4),      candidate ("e-no-mpi", 5),    candidate ("f-old-mpi", 6),
    candidate ("g-no-prog", 7),  candidate ("h-costly", 8),    candidate ("i-full", 9),
    candidate ("j-small", 10),   candidate ("k-closed", 11),   candidate ("l-old", 12),
    candidate ("m-new", 13),     candidate ("n-starting", 14),
  };
  const char *reasons[] = {
    "refused or failed this job earlier",
    "offline",
    "not accepting jobs",
    "architecture is aarch64, x86_64 needed",
    "Open MPI is not installed",
    "has Open MPI 3.1.2, 4.1 needed",
    "does not offer 'povray'",
    "costs 0.001001 per second, your limit is 0.001",
    "1 of 4 cores free, 2 needed",
    "1 GiB of memory, 2 GiB needed",
    "not accepting jobs",
    "runs an older release of Infinity, update that node",
    "runs a newer release of Infinity, update this node",
    "has no network address yet",
  };
  InfPlanRequest request = request_for (1);

  request.program = "povray";
  request.max_price_ucredits = 1000;
  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    peers[i].memory_bytes = (guint64)4 << 30;
  request.memory_bytes = (guint64)2 << 30;
  peers[0].has_failed = TRUE;
  peers[1].is_alive = FALSE;
  peers[2].is_hosting = FALSE;
  peers[3].arch = "aarch64";
  peers[4].open_mpi_version = "";
  peers[5].open_mpi_version = "3.1.2";
  peers[6].offers = NULL;
  peers[7].price_ucredits = 1001;
  peers[8].slots_free = 1;
  peers[9].memory_bytes = 1 << 30;
  peers[10].is_hosting = FALSE;
  peers[10].is_self = TRUE;
  peers[11].release_order = -1;
  peers[12].release_order = 1;
  peers[13].lacks_address = TRUE;

  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, G_N_ELEMENTS (peers));
  g_assert_false (inf_plan_is_possible (plan));
  g_assert_cmpuint (plan->code, ==, INF_ERROR_NO_HOSTS);
  g_assert_cmpuint (plan->cause->unusable->len + plan->cause->n_more_unusable, ==,
                    G_N_ELEMENTS (reasons));
  for (guint i = 0; i < G_N_ELEMENTS (reasons); i++)
    {
      const InfCause mismatch = inf_plan_find_mismatch (&request, &peers[i]);
      g_autoptr (InfCause) cause = inf_cause_copy (&mismatch);
      g_autofree char *reason = inf_cause_explain (cause, INF_CAUSE_STYLE_MESSAGE);

      g_assert_cmpstr (reason, ==, reasons[i]);
      if (i < plan->cause->unusable->len)
        g_assert_cmpstr (((InfUnusableHost *)plan->cause->unusable->pdata[i])->name, ==,
                         peers[i].name);
    }
}

static void
test_all_unusable_hosts_are_listed_on_request (void)
{
  static InfPlanCandidate peers[500];
  InfPlanRequest brief = request_for (1), full = brief;

  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    {
      peers[i] = candidate ("ash", 1);
      peers[i].is_alive = FALSE;
    }
  full.lists_all_unusable = TRUE;
  g_autoptr (InfPlan) few = inf_plan_new (&brief, peers, G_N_ELEMENTS (peers));
  g_autoptr (InfPlan) all = inf_plan_new (&full, peers, G_N_ELEMENTS (peers));
  g_assert_cmpuint (few->cause->unusable->len, ==, 4);
  g_assert_cmpuint (all->cause->unusable->len, ==, G_N_ELEMENTS (peers));
  g_assert_cmpuint (all->cause->n_more_unusable, ==, 0);
  g_assert_cmpstr (all->reason, ==, few->reason);
  /* The schedule reuses the plan of an equal request. */
  g_assert_false (inf_plan_request_equal (&brief, &full));
}

/* A host with restricted internet access is usable unless the job needs full access. */
static void
test_internet_access_is_required (void)
{
  InfPlanCandidate peers[] = { candidate ("a", 1), candidate ("b", 2), candidate ("c", 3) };
  InfPlanRequest request = request_for (1);

  peers[1].internet = INF_PEER_INTERNET_SOME;
  peers[2].internet = INF_PEER_INTERNET_ALL;
  request.internet = "example.org";
  g_autoptr (InfPlan) some = inf_plan_new (&request, peers, 3);
  g_autofree char *some_names = names_of (some);
  g_assert_cmpstr (some_names, ==, "b");
  g_assert_cmpint (inf_plan_find_mismatch (&request, &peers[0]).code, ==, INF_CAUSE_NO_INTERNET);
  g_assert_true (inf_plan_can_use (&request, &peers[2]));
  request.internet = "*";
  g_autoptr (InfPlan) all = inf_plan_new (&request, peers, 3);
  g_autofree char *all_names = names_of (all);
  g_assert_cmpstr (all_names, ==, "c");
  g_assert_cmpint (inf_plan_find_mismatch (&request, &peers[0]).code, ==, INF_CAUSE_NO_INTERNET);
  g_assert_cmpint (inf_plan_find_mismatch (&request, &peers[1]).code, ==,
                   INF_CAUSE_RESTRICTED_INTERNET);
}

static int
compare_lines (gconstpointer a, gconstpointer b)
{
  return strcmp (*(const char *const *)a, *(const char *const *)b);
}

/* Returns: (transfer full): @dictionary as text, sorted by key */
static char *
print_sorted (GVariant *dictionary)
{
  g_autoptr (GPtrArray) lines = g_ptr_array_new_with_free_func (g_free);
  GString *text = g_string_new (NULL);
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_variant_iter_init (&iter, dictionary);
  while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
    {
      g_autofree char *printed = g_variant_print (value, TRUE);
      g_ptr_array_add (lines, g_strdup_printf ("%s: %s; ", key, printed));
    }
  g_ptr_array_sort (lines, compare_lines);
  for (guint i = 0; i < lines->len; i++)
    g_string_append (text, lines->pdata[i]);
  return g_string_free (text, FALSE);
}

static void
test_too_few_hosts_suggests_nodes (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (3);

  peers[1].is_alive = FALSE;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_cmpstr (plan->reason, ==, "not enough hosts: 1 of 3 available (oak: offline)");
  assert_remedy (plan, INF_REMEDY_NODES, 1);
  g_autoptr (GVariant) dictionary = g_variant_ref_sink (inf_cause_to_variant (plan->cause));
  g_autofree char *cause = print_sorted (dictionary);
  g_assert_cmpstr (cause, ==,
                   "code: 'too-few-hosts'; found: uint32 1; requested: uint32 3; try: 'nodes'; "
                   "unusable-more: uint32 0;"
                   " unusable: [('oak', {'code': <'offline'>})]; "
                   "value: uint64 1; ");
  g_assert_cmpuint (plan->hosts->len, ==, 0);
}

static void
test_too_many_slots_suggests_slots (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  request.slots_per_node = 5;
  peers[1].slots_free = 3;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_cmpstr (plan->reason, ==,
                   "not enough hosts: 0 of 2 available (ash: 4 of 4 cores free, 5 needed; oak: 3 "
                   "of 4 cores free, "
                   "5 needed)");
  assert_remedy (plan, INF_REMEDY_SLOTS, 3);
}

static void
test_low_price_suggests_max_price (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  peers[0].price_ucredits = 2000;
  peers[1].price_ucredits = 3000;
  request.max_price_ucredits = 2000;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_cmpstr (
      plan->reason, ==,
      "not enough hosts: 1 of 2 available (oak: costs 0.003 per second, your limit is 0.002)");
  assert_remedy (plan, INF_REMEDY_MAX_PRICE, 3000);
}

static void
test_too_much_memory_suggests_memory (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  peers[0].memory_bytes = G_GUINT64_CONSTANT (4) << 30;
  peers[1].memory_bytes = G_GUINT64_CONSTANT (2) << 30;
  request.memory_bytes = G_GUINT64_CONSTANT (3) << 30;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_cmpstr (plan->reason, ==,
                   "not enough hosts: 1 of 2 available (oak: 2 GiB of memory, 3 GiB needed)");
  assert_remedy (plan, INF_REMEDY_MEMORY, G_GUINT64_CONSTANT (2) << 30);
}

static void
test_memory_per_slot_spreads_ranks (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (0);

  request.slots_per_node = 0;
  request.ranks = 4;
  request.memory_per_slot_bytes = 400 << 20;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_cmpuint (plan->hosts->len, ==, 2);
  g_assert_cmpuint (((InfPlanHost *)plan->hosts->pdata[0])->slots, ==, 2);
  request.ranks = 5;
  g_autoptr (InfPlan) too_large = inf_plan_new (&request, peers, 2);
  g_assert_false (inf_plan_is_possible (too_large));
}

static void
test_no_hosts_suggests_host_start (void)
{
  InfPlanRequest request = request_for (1);
  g_autoptr (InfPlan) plan = inf_plan_new (&request, NULL, 0);

  g_assert_cmpstr (plan->reason, ==, "not enough hosts: 0 of 1 available");
  assert_remedy (plan, INF_REMEDY_MORE_HOSTS, 0);
}

static void
test_a_program_that_nobody_offers_can_be_sent (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1) };
  InfPlanRequest request = request_for (1);

  request.program = "icoFoam";
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 1);
  assert_remedy (plan, INF_REMEDY_PROGRAM, 0);
}

static void
test_balance_limits_funded_time (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2), candidate ("fir", 3) };
  InfPlanRequest request = request_for (3);

  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    peers[i].price_ucredits = 666;
  request.balance_ucredits = 50000;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 3);
  g_assert_true (inf_plan_is_possible (plan));
  g_assert_cmpint (plan->funded_us, <, request.time_limit_us);
  g_assert_cmpint (plan->affordable_us, >, 50 * G_USEC_PER_SEC);
  guint64 escrowed_ucredits = 0;
  for (guint i = 0; i < plan->hosts->len; i++)
    escrowed_ucredits += ((const InfPlanHost *)g_ptr_array_index (plan->hosts, i))->escrow_ucredits;
  g_assert_cmpuint (escrowed_ucredits, <=, 25000 + 3);
  g_assert_cmpuint (escrowed_ucredits, >, 25000 - 6);
}

/* Whichever slots other jobs take, the job must not be blocked by its own quote. */
static void
test_max_rate_covers_every_plan (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2), candidate ("fir", 3) };
  g_autoptr (GRand) rand = g_rand_new_with_seed (1);

  for (guint n = 0; n < 2000; n++)
    {
      InfPlanRequest request = request_for (n % 3);

      request.slots_per_node = request.nodes > 0 ? (guint)g_rand_int_range (rand, 0, 3) : 0;
      request.ranks
          = request.nodes * request.slots_per_node ?: (guint)g_rand_int_range (rand, 2, 9);
      request.memory_bytes = (guint64)g_rand_int_range (rand, 0, 3) << 28;
      request.is_exclusive = n % 7 == 0;
      for (guint i = 0; i < 3; i++)
        {
          peers[i].slots_free = peers[i].slots_total = (guint)g_rand_int_range (rand, 1, 12);
          peers[i].price_ucredits = (guint64)g_rand_int_range (rand, 0, 3000);
        }
      guint64 max_ucredits = inf_plan_find_max_rate (&request, peers, 3, 0);
      for (guint i = 0; i < 3; i++)
        peers[i].slots_free /= (guint)g_rand_int_range (rand, 1, 4);
      g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 3);
      g_assert_cmpuint (plan->price_per_second_ucredits, <=, max_ucredits);
    }
  InfPlanRequest request = request_for (2);
  g_assert_cmpuint (inf_plan_find_max_rate (&request, NULL, 0, 7), ==, 14);
}

static void
test_too_few_credits_reports_amounts (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  request.balance_ucredits = 19999;
  request.slots_per_node = 4;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_false (inf_plan_is_possible (plan));
  g_assert_cmpuint (plan->code, ==, INF_ERROR_NO_CREDITS);
  g_assert_cmpstr (
      plan->reason, ==,
      "not enough credits: 0.019999 available, 0.02 needed to start (0.002 per second)");
  assert_remedy (plan, INF_REMEDY_CREDITS, 0);
  g_assert_cmpuint (plan->hosts->len, ==, 2);
}

static void
test_enormous_prices_do_not_overflow (void)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("oak", 2) };
  InfPlanRequest request = request_for (2);

  peers[0].price_ucredits = peers[1].price_ucredits = G_MAXUINT64;
  request.time_limit_us = G_MAXINT64;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, 2);
  g_assert_false (inf_plan_is_possible (plan));
  g_assert_cmpuint (plan->worst_case_ucredits, ==, (guint64)G_MAXINT64);
}

/* ash is the cheapest and has 2 slots, elm has 4, and oak is the most expensive and has 8. */
static void
assert_planned (InfPlanRequest request, const char *expected)
{
  InfPlanCandidate peers[] = { candidate ("ash", 1), candidate ("elm", 2), candidate ("oak", 3) };
  g_autoptr (GString) text = g_string_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (peers); i++)
    {
      peers[i].slots_free = peers[i].slots_total = 2u << i;
      peers[i].price_ucredits = (i + 1) * peers[i].slots_total;
    }
  request.time_limit_us = G_USEC_PER_SEC;
  request.balance_ucredits = 1000;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, peers, G_N_ELEMENTS (peers));
  for (guint i = 0; i < plan->hosts->len; i++)
    {
      const InfPlanHost *host = plan->hosts->pdata[i];
      g_string_append_printf (text, "%s%s:%u", i ? " " : "", host->name, host->slots);
    }
  if (plan->reason)
    g_string_printf (text, "%s; %s %u", plan->reason, inf_remedy_names[plan->cause->remedy],
                     (guint)plan->cause->value);
  g_assert_cmpstr (text->str, ==, expected);
}

static void
test_ranks_go_to_few_and_cheap_hosts (void)
{
  assert_planned ((InfPlanRequest){ .ranks = 2 }, "ash:2");
  assert_planned ((InfPlanRequest){ .ranks = 3 }, "elm:3");
  assert_planned ((InfPlanRequest){ .ranks = 9 }, "ash:2 oak:7");
  assert_planned ((InfPlanRequest){ .ranks = 11 }, "elm:4 oak:7");
  assert_planned ((InfPlanRequest){ .ranks = 8, .nodes = 3 }, "ash:2 elm:3 oak:3");
  assert_planned ((InfPlanRequest){ .ranks = 15 },
                  "not enough free cores: 14 of 15 available; ranks 14");
  assert_planned ((InfPlanRequest){ .ranks = 13, .nodes = 2 },
                  "not enough free cores: 12 of 13 available; ranks 12");
}

static void
test_ranks_take_several_slots (void)
{
  assert_planned ((InfPlanRequest){ .ranks = 1, .cpus_per_rank = 3 }, "elm:3");
  assert_planned ((InfPlanRequest){ .ranks = 3, .cpus_per_rank = 3 }, "elm:3 oak:6");
  assert_planned ((InfPlanRequest){ .nodes = 2, .all_slots = TRUE, .cpus_per_rank = 3 },
                  "elm:3 oak:6");
  assert_planned ((InfPlanRequest){ .ranks = 8, .cpus_per_rank = 2 },
                  "not enough free cores: 14 of 16 available; ranks 7");
}

static void
test_hosts_are_chosen_by_name (void)
{
  const char *const two[] = { "oak", "ash", NULL }, *const unknown[] = { "yew", NULL };

  assert_planned ((InfPlanRequest){ .ranks = 2, .nodes = 2, .hosts = two }, "oak:1 ash:1");
  assert_planned ((InfPlanRequest){ .ranks = 2, .excluded = two }, "elm:2");
  assert_planned ((InfPlanRequest){ .ranks = 1, .hosts = unknown },
                  "not enough hosts: 0 of 1 available (yew: unknown or removed node); hosts 0");
}

#define ADD(name, func) g_test_add_func ("/plan/" name, func)

static void
report_rtt (InfPeerInfo *from, const InfPeerInfo *to, guint rtt_us, guint16 loss_permille)
{
  g_array_set_size (from->neighbors, 0);
  g_array_append_vals (from->neighbors, &(InfNeighbor){ to->id, rtt_us, loss_permille }, 1);
}

static void
assert_placement (const InfPlanRequest *request, const InfPlanCandidate peers[3],
                  const char *expected, guint far_rtt_us)
{
  g_autoptr (InfPlan) plan = inf_plan_new (request, peers, 3);
  g_autofree char *names = names_of (plan);

  g_assert_true (inf_plan_is_possible (plan));
  g_assert_cmpstr (names, ==, expected);
  g_assert_cmpuint (plan->far_rtt_us, ==, far_rtt_us);
  g_assert_cmpint (plan->far_hosts != NULL, ==, far_rtt_us > 0);
}

static void
test_hosts_are_near_each_other (void)
{
  InfPlanCandidate peers[] = { candidate ("far", 1), candidate ("ash", 2), candidate ("elm", 3) };
  g_autoptr (InfPeerInfo) far = inf_peer_info_new (), ash = inf_peer_info_new (),
                          elm = inf_peer_info_new ();
  InfPeerInfo *infos[] = { far, ash, elm };
  InfPlanRequest one = request_for (1), two = request_for (2), three = request_for (3), named = two,
                 frugal = two;

  for (guint i = 0; i < 3; i++)
    {
      peers[i].info = infos[i];
      infos[i]->id = peers[i].id;
      infos[i]->coordinate = (InfCoordinate){ .x_us = i == 0 ? 40000 : 0, .error = 0.25f };
    }
  peers[0].price_ucredits = 0;
  named.hosts = (const char *const[]){ "far", "ash", "elm", NULL };
  frugal.balance_ucredits = 60 * 1000;
  assert_placement (&one, peers, "far", 0);
  assert_placement (&two, peers, "ash elm", 0);
  assert_placement (&three, peers, "far ash elm", 30000);
  assert_placement (&named, peers, "far ash", 30000);
  assert_placement (&frugal, peers, "far ash", 30000);

  /* A measurement counts if it has several samples, and no other one contradicts it. */
  report_rtt (far, ash, 41000, INF_LOSS_UNKNOWN);
  assert_placement (&named, peers, "far ash", 0);
  report_rtt (far, ash, 41000, 0);
  assert_placement (&named, peers, "far ash", 41000);
  report_rtt (ash, far, 300, 0);
  assert_placement (&two, peers, "far ash", 0);

  /* A fast relay is still a relay. */
  inf_set_string (&far->observed_address, g_strdup ("203.0.113.1:7848"));
  inf_set_string (&ash->observed_address, g_strdup ("203.0.113.1:1024"));
  assert_placement (&two, peers, "far ash", 0);
  inf_set_string (&ash->observed_address, g_strdup ("203.0.113.11:7848"));
  assert_placement (&two, peers, "ash elm", 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("price-is-of-all-hosts", test_price_is_of_all_hosts);
  ADD ("order-is-price-slots-load-distance-id", test_order_is_price_slots_load_distance_id);
  ADD ("order-of-candidates-does-not-matter", test_order_of_candidates_does_not_matter);
  ADD ("ranks-go-to-few-and-cheap-hosts", test_ranks_go_to_few_and_cheap_hosts);
  ADD ("all-slots-takes-the-free-slots", test_all_slots_takes_the_free_slots);
  ADD ("exclusive-takes-idle-hosts", test_exclusive_takes_idle_hosts);
  ADD ("job-gets-the-hosts-of-its-plan", test_job_gets_the_hosts_of_its_plan);
  ADD ("hosts-are-chosen-by-name", test_hosts_are_chosen_by_name);
  ADD ("own-machine-is-free-and-first", test_own_machine_is_free_and_first);
  ADD ("every-rejected-peer-has-its-reason", test_every_rejected_peer_has_its_reason);
  ADD ("all-unusable-hosts-are-listed-on-request", test_all_unusable_hosts_are_listed_on_request);
  ADD ("internet-access-is-required", test_internet_access_is_required);
  ADD ("too-few-hosts-suggests-nodes", test_too_few_hosts_suggests_nodes);
  ADD ("too-many-slots-suggests-slots", test_too_many_slots_suggests_slots);
  ADD ("low-price-suggests-max-price", test_low_price_suggests_max_price);
  ADD ("too-much-memory-suggests-memory", test_too_much_memory_suggests_memory);
  ADD ("memory-per-slot-spreads-ranks", test_memory_per_slot_spreads_ranks);
  ADD ("host-without-shared-folder-works-alone", test_host_without_shared_folder_works_alone);
  ADD ("no-hosts-suggests-host-start", test_no_hosts_suggests_host_start);
  ADD ("balance-limits-funded-time", test_balance_limits_funded_time);
  ADD ("max-rate-covers-every-plan", test_max_rate_covers_every_plan);
  ADD ("too-few-credits-reports-amounts", test_too_few_credits_reports_amounts);
  ADD ("enormous-prices-do-not-overflow", test_enormous_prices_do_not_overflow);
  g_test_add_func ("/plan/prepaid-job-avoids-submitter", test_prepaid_job_avoids_submitter);
  g_test_add_func ("/plan/not-offered", test_a_program_that_nobody_offers_can_be_sent);
  ADD ("prepaid-job-waits-for-other-hosts", test_prepaid_job_waits_for_other_hosts);
  ADD ("better-processors-are-preferred", test_better_processors_are_preferred);
  ADD ("smallest-download-is-preferred", test_smallest_download_is_preferred);
  ADD ("whole-job-costs-least", test_whole_job_costs_least);
  ADD ("hosts-should-stay-available", test_hosts_should_stay_available);
  ADD ("one-host-cannot-raise-the-usual-price", test_one_host_cannot_raise_the_usual_price);
  ADD ("ranks-take-several-slots", test_ranks_take_several_slots);
  ADD ("hosts-are-near-each-other", test_hosts_are_near_each_other);
  return g_test_run ();
}
