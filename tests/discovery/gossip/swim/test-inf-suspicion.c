#include "discovery/gossip/swim/inf-suspicion.h"

#define SECOND_US G_USEC_PER_SEC
#define NOW_US (1000 * SECOND_US)

static InfAccusation
accusation_by (guint64 accuser)
{
  const InfAccusation accusation = { .subject = 1, .incarnation = 1, .accuser = accuser };

  return accusation;
}

static gboolean
accuse (InfSuspect *suspect, guint64 accuser, gint64 created_us)
{
  const InfAccusation accusation = accusation_by (accuser);

  return inf_suspect_accuse (suspect, &accusation, created_us, 3, NOW_US);
}

static void
test_one_accuser_sets_no_deadline (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1 };

  inf_suspicion_get_rules (100, &rules);
  g_assert_true (accuse (&suspect, 2, NOW_US));
  for (guint i = 0; i < 10; i++)
    g_assert_false (accuse (&suspect, 2, NOW_US - i));
  g_assert_false (inf_suspect_is_public (&suspect, &rules));
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==, G_MAXINT64);
}

static void
test_enough_accusers_set_a_deadline (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1 };

  inf_suspicion_get_rules (100, &rules);
  accuse (&suspect, 2, NOW_US - SECOND_US);
  accuse (&suspect, 3, NOW_US - 2 * SECOND_US);
  g_assert_false (inf_suspect_is_public (&suspect, &rules));
  accuse (&suspect, 4, NOW_US - SECOND_US / 2);
  g_assert_true (inf_suspect_is_public (&suspect, &rules));
  /* The timeout starts at the confirming accusation, not at the first one. */
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==,
                   NOW_US - SECOND_US / 2 + rules.confirmed_timeout_us);
  accuse (&suspect, 5, NOW_US - SECOND_US / 4);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==,
                   NOW_US - SECOND_US / 2 + rules.confirmed_timeout_us);
}

/* Three accusations spread over a minute don't confirm a suspicion. */
static void
test_only_concurrent_accusations_count (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1 };

  inf_suspicion_get_rules (100, &rules);
  accuse (&suspect, 2, NOW_US - 60 * SECOND_US);
  accuse (&suspect, 3, NOW_US - 30 * SECOND_US);
  accuse (&suspect, 4, NOW_US);
  g_assert_false (accuse (&suspect, 5, NOW_US - 30 * SECOND_US));
  g_assert_cmpuint (suspect.n_accusers, ==, 1);
  g_assert_false (inf_suspect_is_public (&suspect, &rules));
}

/* This holds however old the sender claims the accusations are. */
static void
test_late_receiver_waits_for_refutation (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1 };

  inf_suspicion_get_rules (100, &rules);
  for (guint64 accuser = 2; accuser < 5; accuser++)
    accuse (&suspect, accuser, NOW_US - 60 * SECOND_US);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), >, NOW_US);
}

static void
test_unconfirmed_timeout_is_longer (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1, .failed_us = NOW_US };

  inf_suspicion_get_rules (100, &rules);
  accuse (&suspect, 2, NOW_US);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==,
                   NOW_US + rules.unconfirmed_timeout_us);
  g_assert_cmpint (rules.unconfirmed_timeout_us, >=, 2 * rules.confirmed_timeout_us);
  accuse (&suspect, 3, NOW_US);
  accuse (&suspect, 4, NOW_US);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==,
                   NOW_US + rules.confirmed_timeout_us);
}

static void
test_small_grids_need_all_others (void)
{
  InfSuspicionRules rules;

  inf_suspicion_get_rules (3, &rules);
  g_assert_cmpuint (rules.n_needed, ==, 2);
  inf_suspicion_get_rules (4, &rules);
  g_assert_cmpuint (rules.n_needed, ==, 3);
  inf_suspicion_get_rules (10000, &rules);
  g_assert_cmpuint (rules.n_needed, ==, 3);
}

static void
test_two_node_grid_uses_long_timeout (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1, .failed_us = NOW_US };

  inf_suspicion_get_rules (2, &rules);
  accuse (&suspect, 2, NOW_US);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==,
                   NOW_US + rules.unconfirmed_timeout_us);
}

static void
test_large_grids_take_longer (void)
{
  InfSuspicionRules hundred, thousand, ten_thousand;

  inf_suspicion_get_rules (100, &hundred);
  inf_suspicion_get_rules (1000, &thousand);
  inf_suspicion_get_rules (10000, &ten_thousand);
  g_assert_cmpint (thousand.confirmed_timeout_us, >, hundred.confirmed_timeout_us);
  g_assert_cmpint (ten_thousand.confirmed_timeout_us, >, thousand.confirmed_timeout_us);
  g_assert_cmpint (ten_thousand.confirmed_timeout_us, <, 5 * SECOND_US);
}

static void
test_stall_extends_deadline (void)
{
  InfSuspicionRules rules;
  InfSuspect suspect = { .subject = 1, .incarnation = 1, .failed_us = NOW_US };

  inf_suspicion_get_rules (100, &rules);
  for (guint64 accuser = 2; accuser < 5; accuser++)
    accuse (&suspect, accuser, NOW_US);
  gint64 before_us = inf_suspect_get_deadline_us (&suspect, &rules);
  inf_suspect_postpone (&suspect, 3 * SECOND_US);
  g_assert_cmpint (inf_suspect_get_deadline_us (&suspect, &rules), ==, before_us + 3 * SECOND_US);
}

static void
test_extra_accusers_are_dropped (void)
{
  InfSuspect suspect = { .subject = 1, .incarnation = 1 };

  for (guint64 accuser = 2; accuser < 2 + INF_SUSPICION_MAX_ACCUSERS; accuser++)
    g_assert_true (accuse (&suspect, accuser, NOW_US));
  g_assert_false (accuse (&suspect, 99, NOW_US));
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(path, function) g_test_add_func ("/suspicion/" path, function)
  ADD ("one-accuser-sets-no-deadline", test_one_accuser_sets_no_deadline);
  ADD ("enough-accusers-set-a-deadline", test_enough_accusers_set_a_deadline);
  ADD ("only-concurrent-accusations-count", test_only_concurrent_accusations_count);
  ADD ("late-receiver-waits-for-refutation", test_late_receiver_waits_for_refutation);
  ADD ("unconfirmed-timeout-is-longer", test_unconfirmed_timeout_is_longer);
  ADD ("small-grids-need-all-others", test_small_grids_need_all_others);
  ADD ("two-node-grid-uses-long-timeout", test_two_node_grid_uses_long_timeout);
  ADD ("large-grids-take-longer", test_large_grids_take_longer);
  ADD ("stall-extends-deadline", test_stall_extends_deadline);
  ADD ("extra-accusers-are-dropped", test_extra_accusers_are_dropped);
  return g_test_run ();
}
