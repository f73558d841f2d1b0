#include "client-app/submit/inf-plan-summary.h"

static InfPlanSummary *
summarize (const char *plan_text, gboolean waits)
{
  InfPlanSummary *summary = g_object_new (INF_TYPE_PLAN_SUMMARY, NULL);
  g_autoptr (GVariant) plan = g_variant_parse (G_VARIANT_TYPE_VARDICT, plan_text, NULL, NULL, NULL);
  const InfJobSpec spec = { .wait_for_hosts = waits };

  g_autoptr (InfPlanView) view = inf_record_from_variant (&inf_plan_view_type, plan, NULL);
  inf_plan_summary_set_plan (summary, view, &spec);
  return summary;
}

#define assert_text(summary, name, pattern)                                                        \
  if (!g_pattern_match_simple (pattern, (summary)->text.name))                                     \
  g_assert_cmpstr ((summary)->text.name, ==, pattern)

static void
test_hosts_and_cost (void)
{
  g_autoptr (InfPlanSummary) summary
      = summarize ("{'possible': <true>, 'worst-case': <@t 180000000>, 'hosts': <["
                   " ('elm', @u 2, @t 1000000), ('ash', 2, 1000000), ('fir', 1, 1000000)]>}",
                   FALSE);

  g_assert_true (summary->text.can_run);
  assert_text (summary, title, "Runs on elm, ash and fir");
  assert_text (summary, detail, "3 credits per second · 5 cores");
  assert_text (summary, warning, "");
}

static void
test_many_hosts_are_counted (void)
{
  g_autoptr (InfPlanSummary) summary
      = summarize ("{'possible': <true>, 'hosts': <[('a', @u 1, @t 0), ('b', 1, 0), ('c', 1, 0),"
                   " ('d', 1, 0), ('e', 1, 0), ('f', 1, 0)]>}",
                   FALSE);

  assert_text (summary, title, "Runs on a, b, c and 3 more");
  assert_text (summary, detail, "Free · 6 cores");
}

static void
test_warnings (void)
{
  g_autoptr (InfPlanSummary) summary
      = summarize ("{'possible': <true>, 'hosts': <[('ash', @u 1, @t 500)]>,"
                   " 'funded-us': <@x 600000000>, 'separate-folders': <true>,"
                   " 'on-submitter': <true>, 'overpriced': <['elm']>}",
                   FALSE);

  assert_text (summary, warning,
               "*run out after 10 minutes*separate folders*Keep it on*Skipping elm*");
}

static void
test_advice_becomes_a_button (void)
{
  static const char *const cases[][3] = {
    { "'nodes'>, 'value': <@t 2", "Use 2 Nodes", "{'nodes': <2>}" },
    { "'slots'>, 'value': <@t 1", "Use 1 Core", "{'slots': <1>}" },
    { "'max-price'>, 'value': <@t 1500000", "Allow 1.5* per second",
      "{'max-price-ucredits': <1500000>}" },
    { "'memory'>, 'value': <@t 536870912", "Request 512*", "{'memory-bytes': <536870912>}" },
    { "'magic'>, 'value': <@t 3", "", "{}" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *plan
          = g_strdup_printf ("{'possible': <false>, 'cause': <{'code': <'too-few-hosts'>,"
                             " 'found': <@u 1>, 'requested': <@u 4>, 'try': <%s>}>}",
                             cases[i][0]);
      g_autoptr (InfPlanSummary) summary = summarize (plan, FALSE);

      g_assert_cmpint (summary->text.queues, ==, !*cases[i][1]);
      assert_text (summary, detail, "Not enough hosts: 1 of 4 available.");
      assert_text (summary, button, cases[i][1]);
      g_autofree char *printed = g_variant_print (summary->text.button_settings, FALSE);
      g_autoptr (GString) settings = g_string_new (printed);
      g_string_replace (settings, "uint32 ", "", 0);
      g_string_replace (settings, "uint64 ", "", 0);
      g_assert_cmpstr (settings->str, ==, cases[i][2]);
    }
}

static void
test_sweep_that_may_be_charged_is_not_free (void)
{
  g_autoptr (InfPlanSummary) summary
      = summarize ("{'possible': <true>, 'tasks': <@u 48>, 'worst-case': <@t 1000000>,"
                   " 'hosts': <[('oak', @u 1, @t 0)]>}",
                   FALSE);

  assert_text (summary, detail, "At the nodes’ prices · 1 core for each running task");
}

static void
test_waiting_job_can_be_submitted (void)
{
  g_autoptr (InfPlanSummary) summary = summarize (
      "{'possible': <false>, 'reason': <'no host'>, 'cause': <{'code': <'unknown'>}>}", TRUE);

  g_assert_true (summary->text.can_run);
  assert_text (summary, detail, "no host");
  assert_text (summary, button, "");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/plan-summary/hosts-and-cost", test_hosts_and_cost);
  g_test_add_func ("/plan-summary/many-hosts-are-counted", test_many_hosts_are_counted);
  g_test_add_func ("/plan-summary/warnings", test_warnings);
  g_test_add_func ("/plan-summary/advice-becomes-a-button", test_advice_becomes_a_button);
  g_test_add_func ("/plan-summary/waiting-job-can-be-submitted", test_waiting_job_can_be_submitted);
  g_test_add_func ("/plan-summary/sweep-that-may-be-charged-is-not-free",
                   test_sweep_that_may_be_charged_is_not_free);
  return g_test_run ();
}
