#include "client-app/submit/inf-plan-words.h"

#define BALANCE G_GINT64_CONSTANT (1000000000)

static void
describe (InfPlanWords *words, const char *text)
{
  g_autoptr (GVariant) plan = g_variant_ref_sink (g_variant_new_parsed (text));

  inf_plan_words_describe (words, plan, BALANCE, FALSE);
}

static void
test_hosts_and_cost (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "{'possible': <true>, 'reason': <''>, 'hosts': <[('ash', @u 1, @t 500),"
                    " ('elm', 1, 750)]>, 'price-per-minute': <@t 75000>,"
                    " 'worst-case': <@t 4500000>, 'time-limit-us': <@t 600000000>}");
  g_assert_true (words.is_possible);
  g_assert_cmpstr (words.title, ==, "Runs on 2 nodes: ash, elm");
  g_assert_cmpstr (words.cost, ==,
                   "0.07 credits per minute · at most 4.50 in total · balance afterward at least "
                   "995.50 · time limit 10 minutes");
  g_assert_cmpstr (words.warning, ==, "");
}

static void
test_many_hosts_are_counted (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "{'possible': <true>, 'hosts': <[('a', @u 1, @t 0), ('b', 1, 0), ('c', 1, 0),"
                    " ('d', 1, 0), ('e', 1, 0), ('f', 1, 0)]>}");
  g_assert_cmpstr (words.title, ==, "Runs on 6 nodes: a, b, c, d and 2 more");
  g_assert_cmpstr (words.cost, ==, "Free of charge");
}

static void
test_low_balance_warning (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "{'possible': <true>, 'hosts': <[('ash', @u 1, @t 500)]>,"
                    " 'price-per-minute': <@t 100000000>, 'worst-case': <@t 6000000000>}");
  g_assert_true (words.is_possible);
  g_assert_cmpstr (words.cost, ==, "100.00 credits per minute · at most 6000.00 in total");
  g_assert_true (g_str_has_prefix (words.warning, "Your credits will run out after 10 minutes."));
}

static void
test_separate_folders_are_reported (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "{'possible': <true>, 'hosts': <[('ash', @u 1, @t 500), ('elm', 1, 500)]>,"
                    " 'price-per-minute': <@t 100000000>, 'worst-case': <@t 6000000000>,"
                    " 'separate-folders': <true>}");
  g_assert_true (g_pattern_match_simple (
      "The hosts have separate folders: *. Your credits will run out *", words.warning));
}

static void
test_advice_becomes_a_button (void)
{
  static const struct
  {
    const char *advice;
    const char *label;
    const char *field;
    const char *value;
  } cases[] = {
    { "'try': <'nodes'>, 'value': <@t 2>", "Use 2 Nodes", "nodes", "2" },
    { "'try': <'slots'>, 'value': <@t 1>", "Use 1 Slot", "slots", "1" },
    { "'try': <'max-price'>, 'value': <@t 1500>", "Allow 5.40 credits per hour", "max-price",
      "5.4" },
    { "'try': <'memory'>, 'value': <@t 536870912>", "Request 512.0\302\240MiB", "memory",
      "512 MiB" },
    { "'try': <'magic'>, 'value': <@t 3>", "Queue Job", "waits", "true" },
    { "'unusable-more': <@u 0>", "Queue Job", "waits", "true" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_auto (InfPlanWords) words = { .title = NULL };
      g_autofree char *plan = g_strdup_printf (
          "{'possible': <false>, 'reason': <'in other words'>, 'cause': <{"
          " 'code': <'too-few-hosts'>, 'found': <@u 1>, 'requested': <@u 4>, %s}>}",
          cases[i].advice);

      describe (&words, plan);
      g_assert_false (words.can_run);
      g_assert_cmpstr (words.reason, ==, "1 of 4 requested nodes are available.");
      g_assert_cmpstr (words.remedy, ==, cases[i].label);
      g_assert_cmpstr (words.remedy_field, ==, cases[i].field);
      g_assert_cmpstr (words.remedy_value, ==, cases[i].value);
    }
}

static void
test_unknown_cause_is_shown_verbatim (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "{'possible': <false>, 'reason': <'the moon is wrong'>,"
                    " 'cause': <{'code': <'wrong-moon'>}>}");
  g_assert_cmpstr (words.reason, ==, "the moon is wrong");
  g_assert_cmpstr (words.remedy, ==, "Queue Job");
}

static void
test_waiting_job_can_be_submitted (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };
  g_autoptr (GVariant) plan
      = g_variant_ref_sink (g_variant_new_parsed ("{'possible': <false>, 'reason': <'no host'>}"));

  inf_plan_words_describe (&words, plan, BALANCE, TRUE);
  g_assert_true (words.can_run);
  g_assert_false (words.is_possible);
  g_assert_cmpstr (words.title, ==, "The job will be queued until it can run");
  g_assert_cmpstr (words.remedy, ==, "");
}

static void
test_empty_plan_cannot_run (void)
{
  g_auto (InfPlanWords) words = { .title = NULL };

  describe (&words, "@a{sv} {}");
  g_assert_false (words.is_possible);
  g_assert_cmpstr (words.title, ==, "The job cannot run now");
  g_assert_cmpstr (words.reason, ==, "");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/plan-words/hosts-and-cost", test_hosts_and_cost);
  g_test_add_func ("/plan-words/many-hosts-are-counted", test_many_hosts_are_counted);
  g_test_add_func ("/plan-words/low-balance-warning", test_low_balance_warning);
  g_test_add_func ("/plan-words/advice-becomes-a-button", test_advice_becomes_a_button);
  g_test_add_func ("/plan-words/unknown-cause-is-shown-verbatim",
                   test_unknown_cause_is_shown_verbatim);
  g_test_add_func ("/plan-words/waiting-job-can-be-submitted", test_waiting_job_can_be_submitted);
  g_test_add_func ("/plan-words/empty-plan-cannot-run", test_empty_plan_cannot_run);
  g_test_add_func ("/plan-words/separate-folders", test_separate_folders_are_reported);
  return g_test_run ();
}
