#include "grid/submit/plan/inf-schedule.h"

#define MINUTE G_TIME_SPAN_MINUTE
#define GIB ((guint64)1 << 30)
#define ELM (&hosts[0].id)
#define ASH (&hosts[1].id)
#define FIR (&hosts[2].id)

static InfPlanCandidate hosts[3];
static InfScheduleJob jobs[8];
static guint n_jobs;

/* Creates three hosts with two slots each, the cheapest first. */
static InfSchedule *
new_schedule (void)
{
  const char *names[] = { "elm", "ash", "fir" };

  n_jobs = 0;
  for (guint i = 0; i < G_N_ELEMENTS (hosts); i++)
    hosts[i] = (InfPlanCandidate){
      .id = { { i + 1 } },
      .name = names[i],
      .is_alive = TRUE,
      .is_hosting = TRUE,
      .slots_total = 2,
      .slots_free = 2,
      .memory_bytes = 4 * GIB,
      .price_ucredits = 2 * (i + 1),
    };
  return inf_schedule_new (hosts, G_N_ELEMENTS (hosts));
}

static InfScheduleJob *
job_of (guint nodes, guint slots, guint minutes)
{
  jobs[n_jobs] = (InfScheduleJob){
    .request = { .nodes = nodes,
                 .slots_per_node = slots,
                 .time_limit_us = 60 * MINUTE,
                 .balance_ucredits = G_MAXINT32 },
    .expected_us = minutes * MINUTE,
    .waits_for_hosts = TRUE,
  };
  return &jobs[n_jobs++];
}

/* @expected: the names of the plan's hosts, or its cause code */
static void
expect (InfSchedule *schedule, const InfScheduleJob *job, const char *expected)
{
  g_autoptr (InfPlan) plan = inf_schedule_place (schedule, job);
  g_autoptr (GString) names = g_string_new (NULL);

  for (guint i = 0; i < plan->hosts->len; i++)
    g_string_append_printf (names, "%s ", ((InfPlanHost *)plan->hosts->pdata[i])->name);
  const char *found = g_strchomp (names->str);
  g_autoptr (GVariant) cause = g_variant_ref_sink (inf_cause_to_variant (plan->cause));
  if (!inf_plan_is_possible (plan))
    g_variant_lookup (cause, "code", "&s", &found);
  g_assert_cmpstr (found, ==, expected);
}

static void
test_no_slot_is_given_twice (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();

  expect (schedule, job_of (2, 2, 1), "elm ash");
  expect (schedule, job_of (1, 1, 1), "fir");
  expect (schedule, job_of (1, 1, 1), "fir");
  expect (schedule, job_of (1, 1, 1), "hosts-busy");
  expect (schedule, job_of (1, 1, 1), "behind-earlier-jobs");
}

static void
test_only_short_jobs_are_backfilled (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();

  inf_schedule_add_lease (schedule, ELM, 2, 0, 0, 5 * MINUTE);
  expect (schedule, job_of (3, 2, 1), "hosts-busy");
  expect (schedule, job_of (1, 1, 6), "behind-earlier-jobs");
  expect (schedule, job_of (1, 1, 5), "ash");
}

static void
test_a_long_job_gets_unreserved_slots (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();

  inf_schedule_add_lease (schedule, ELM, 2, 0, 0, 5 * MINUTE);
  expect (schedule, job_of (3, 1, 1), "hosts-busy");
  expect (schedule, job_of (1, 1, 50), "ash");
  expect (schedule, job_of (1, 1, 50), "fir");
  expect (schedule, job_of (1, 1, 50), "behind-earlier-jobs");
}

static void
test_slots_of_others_may_be_free_any_moment (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();
  guint slots;

  inf_schedule_set_share (schedule, ELM, 1, NULL);
  expect (schedule, job_of (3, 2, 1), "hosts-busy");
  expect (schedule, job_of (1, 1, 1), "behind-earlier-jobs");
  g_assert_true (inf_schedule_get_waiter (schedule, FIR, &slots) == &jobs[0]);
  g_assert_cmpuint (slots, ==, 2);
}

static void
test_an_impossible_job_blocks_no_other (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();
  guint slots;

  expect (schedule, job_of (4, 2, 1), "too-few-hosts");
  expect (schedule, job_of (3, 2, 50), "elm ash fir");
  g_assert_null (inf_schedule_get_waiter (schedule, ELM, &slots));
}

static void
test_a_refused_job_keeps_its_slice (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();
  g_autoptr (GHashTable) refusers = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  InfScheduleJob *job = job_of (1, 2, 1);

  g_hash_table_insert (refusers, ELM, GINT_TO_POINTER (INF_ERROR_BUSY));
  job->refusers = refusers;
  inf_schedule_add_lease (schedule, ASH, 2, 0, 0, MINUTE);
  inf_schedule_add_lease (schedule, FIR, 2, 0, 0, MINUTE);
  expect (schedule, job, "hosts-busy");
  expect (schedule, job_of (1, 2, 1), "behind-earlier-jobs");
}

static void
test_all_slots_waits_for_an_offer (void)
{
  inf_schedule_free (new_schedule ());
  hosts[0].slots_free = 1;
  g_autoptr (InfSchedule) stale = inf_schedule_new (hosts, 1), fresh = inf_schedule_new (hosts, 1);
  InfScheduleJob *job = job_of (1, 0, 1);

  job->request.all_slots = job->can_defer = TRUE;
  g_assert_null (inf_schedule_place (stale, job));
  inf_schedule_set_share (fresh, ELM, 1, NULL);
  expect (fresh, job, "elm");
}

static void
test_memory_is_not_given_twice (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();
  InfScheduleJob *job = job_of (1, 1, 1);

  job->request.memory_bytes = 3 * GIB;
  expect (schedule, job, "elm");
  expect (schedule, job, "ash");
  expect (schedule, job_of (1, 1, 1), "fir");
}

static void
test_credits_are_not_given_twice (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();
  InfScheduleJob *job = job_of (1, 1, 1);

  job->request.balance_ucredits = 3600;
  expect (schedule, job, "elm");
  expect (schedule, job, "too-few-credits");
}

static void
test_unreachable_hosts_are_not_combined (void)
{
  g_autoptr (InfSchedule) schedule = new_schedule ();

  inf_schedule_add_unreachable_pair (schedule, ELM, ASH);
  expect (schedule, job_of (2, 1, 1), "elm fir");
  inf_schedule_add_unreachable_pair (schedule, ELM, FIR);
  expect (schedule, job_of (2, 1, 1), "ash fir");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/schedule/no-slot-is-given-twice", test_no_slot_is_given_twice);
  g_test_add_func ("/schedule/only-short-jobs-are-backfilled", test_only_short_jobs_are_backfilled);
  g_test_add_func ("/schedule/a-long-job-gets-unreserved-slots",
                   test_a_long_job_gets_unreserved_slots);
  g_test_add_func ("/schedule/slots-of-others-may-be-free-any-moment",
                   test_slots_of_others_may_be_free_any_moment);
  g_test_add_func ("/schedule/an-impossible-job-blocks-no-other",
                   test_an_impossible_job_blocks_no_other);
  g_test_add_func ("/schedule/memory-is-not-given-twice", test_memory_is_not_given_twice);
  g_test_add_func ("/schedule/credits-are-not-given-twice", test_credits_are_not_given_twice);
  g_test_add_func ("/schedule/unreachable-hosts-are-not-combined",
                   test_unreachable_hosts_are_not_combined);
  g_test_add_func ("/schedule/a-refused-job-keeps-its-turn", test_a_refused_job_keeps_its_slice);
  g_test_add_func ("/schedule/all-slots-waits-for-an-offer", test_all_slots_waits_for_an_offer);
  return g_test_run ();
}
