#include "daemon/owner/inf-load-rules.h"

#define CORES 8
#define STEP_S 3

typedef struct
{
  InfLoadRules rules;
  GPtrArray *leases;
  gint64 now_us;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->rules = (InfLoadRules){ INF_LOAD_SUSPEND_AFTER_S * G_TIME_SPAN_SECOND,
                                   INF_LOAD_RESUME_AFTER_S * G_TIME_SPAN_SECOND };
  fixture->leases = g_ptr_array_new_with_free_func (g_free);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  g_ptr_array_unref (fixture->leases);
}

static InfLoadLease *
add_lease (Fixture *fixture, guint slots)
{
  InfLoadLease *lease = g_new0 (InfLoadLease, 1);

  lease->slots = slots;
  g_ptr_array_add (fixture->leases, lease);
  return lease;
}

static void
use_cores (Fixture *fixture, double cores, guint duration_s)
{
  for (guint passed_s = 0; passed_s < duration_s; passed_s += STEP_S)
    {
      const InfLoadSample sample
          = { fixture->now_us, fixture->now_us + STEP_S * G_TIME_SPAN_SECOND, CORES, cores };

      inf_load_rules_add_sample (&fixture->rules, &sample, fixture->leases);
      fixture->now_us = sample.end_us;
    }
}

static guint
count_offered (Fixture *fixture, guint slots)
{
  return inf_load_rules_count_offered (&fixture->rules, CORES, slots, fixture->leases);
}

static void
test_suspends_and_resumes_on_time (Fixture *fixture, gconstpointer data)
{
  InfLoadLease *lease = add_lease (fixture, 4);

  use_cores (fixture, 8, 27);
  g_assert_false (lease->is_starved);
  use_cores (fixture, 8, 3);
  g_assert_true (lease->is_starved);
  use_cores (fixture, 5, 57);
  g_assert_true (lease->is_starved);
  use_cores (fixture, 5, 3);
  g_assert_false (lease->is_starved);
}

static void
test_little_load_spares_a_large_job (Fixture *fixture, gconstpointer data)
{
  InfLoadLease *lease = add_lease (fixture, 8);

  use_cores (fixture, 3.9, 3600);
  g_assert_false (lease->is_starved);
}

static void
test_does_not_flap (Fixture *fixture, gconstpointer data)
{
  InfLoadLease *lease = add_lease (fixture, 8);

  for (guint i = 0; i < 20; i++)
    {
      use_cores (fixture, 8, 27);
      g_assert_false (lease->is_starved);
      use_cores (fixture, 0, 3);
    }
  use_cores (fixture, 8, 30);
  for (guint i = 0; i < 20; i++)
    {
      use_cores (fixture, 0, 57);
      g_assert_true (lease->is_starved);
      use_cores (fixture, 3, 300);
      g_assert_true (lease->is_starved);
    }
}

static void
test_newest_is_first_and_last (Fixture *fixture, gconstpointer data)
{
  InfLoadLease *oldest = add_lease (fixture, 2);
  InfLoadLease *middle = add_lease (fixture, 2);
  InfLoadLease *newest = add_lease (fixture, 2);

  use_cores (fixture, 6, 600);
  g_assert_false (oldest->is_starved || middle->is_starved);
  g_assert_true (newest->is_starved);
  use_cores (fixture, 8, 30);
  g_assert_true (oldest->is_starved && middle->is_starved);
  use_cores (fixture, 6, 600);
  g_assert_false (oldest->is_starved);
  g_assert_true (middle->is_starved && newest->is_starved);
}

static void
test_own_jobs_are_exempt (Fixture *fixture, gconstpointer data)
{
  InfLoadLease *lease = add_lease (fixture, 8);

  lease->is_exempt = TRUE;
  use_cores (fixture, 8, 600);
  g_assert_false (lease->is_starved);
}

static void
test_offers_unused_cores (Fixture *fixture, gconstpointer data)
{
  use_cores (fixture, 0.4, 600);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 8);
  use_cores (fixture, 3, 600);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 5);
  g_assert_cmpuint (count_offered (fixture, 4), ==, 4);
  for (guint i = 0; i < 20; i++)
    {
      use_cores (fixture, i % 2 ? 2.55 : 3.65, 60);
      g_assert_cmpuint (count_offered (fixture, 8), ==, 5);
    }
  use_cores (fixture, 8, 60);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 0);
  use_cores (fixture, 0.4, 120);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 8);
}

static void
test_resumes_before_new_leases (Fixture *fixture, gconstpointer data)
{
  add_lease (fixture, 1);
  use_cores (fixture, 8, 30);
  use_cores (fixture, 0, 57);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 0);
  use_cores (fixture, 0, 3);
  g_assert_cmpuint (count_offered (fixture, 8), ==, 8);
}

static void
test_evicts_the_largest_frozen_job (Fixture *fixture, gconstpointer data)
{
  *add_lease (fixture, 1) = (InfLoadLease){ .memory_bytes = 9 };
  *add_lease (fixture, 1) = (InfLoadLease){ .memory_bytes = 1, .is_frozen = TRUE };
  *add_lease (fixture, 1) = (InfLoadLease){ .memory_bytes = 5, .is_frozen = TRUE };

  g_assert_cmpint (inf_load_rules_evict (fixture->leases, 0.11), ==, -1);
  g_assert_cmpint (inf_load_rules_evict (fixture->leases, 0.09), ==, 2);
  g_assert_cmpint (inf_load_rules_evict (fixture->leases, 0.09), ==, -1);
  g_ptr_array_remove_index (fixture->leases, 2);
  g_assert_cmpint (inf_load_rules_evict (fixture->leases, 0.09), ==, 1);
  g_ptr_array_remove_index (fixture->leases, 1);
  g_assert_cmpint (inf_load_rules_evict (fixture->leases, 0.09), ==, -1);
}

#define ADD(name, test) g_test_add ("/load-rules/" name, Fixture, NULL, set_up, test, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("suspends-and-resumes-on-time", test_suspends_and_resumes_on_time);
  ADD ("little-load-spares-a-large-job", test_little_load_spares_a_large_job);
  ADD ("does-not-flap", test_does_not_flap);
  ADD ("newest-is-first-and-last", test_newest_is_first_and_last);
  ADD ("own-jobs-are-exempt", test_own_jobs_are_exempt);
  ADD ("offers-unused-cores", test_offers_unused_cores);
  ADD ("resumes-before-new-leases", test_resumes_before_new_leases);
  ADD ("evicts-the-largest-frozen-job", test_evicts_the_largest_frozen_job);
  return g_test_run ();
}
