#include "results/inf-output-rule.h"

static const InfTreeEntry empty = { "table" }, header = { "table", .object.size_bytes = 2 };

#define OUTPUT(how, what) .output.mode = INF_WRITE_##how, .output.growth = INF_GROWTH_##what
#define OTHER(how, what) .other.mode = INF_WRITE_##how, .other.growth = INF_GROWTH_##what
#define BOTH(how, what) OUTPUT (how, what), OTHER (how, what)
#define EQUAL .is_equal = TRUE
#define TASKS .is_one_job = TRUE
#define SAFE TASKS, .is_safe_to_overwrite = TRUE

static const struct
{
  InfMeetingOutcome expected;
  InfMeeting meeting;
} cases[] = {
  { INF_MEETING_APPEND, { BOTH (APPENDED, LINES) } },
  { INF_MEETING_APPEND, { BOTH (APPENDED, LINES), EQUAL } },
  { INF_MEETING_APPEND, { BOTH (APPENDED, TEXT), SAFE } },
  { INF_MEETING_APPEND, { BOTH (APPENDED, LINES), SAFE, .is_retry = TRUE } },
  { INF_MEETING_APPEND, { &empty, BOTH (APPENDED, LINES) } },
  { INF_MEETING_APPEND, { &empty, BOTH (UNKNOWN, LINES) } },
  { INF_MEETING_APPEND, { &header, OUTPUT (UNKNOWN, LINES), OTHER (UPDATED, LINES) } },

  { INF_MEETING_REPLACE, { &header, BOTH (APPENDED, LINES), .saw_other = TRUE } },
  { INF_MEETING_REPLACE, { &header, BOTH (UPDATED, NONE), .saw_other = TRUE } },
  { INF_MEETING_REPLACE, { BOTH (REPLACED, NONE), SAFE, .is_retry = TRUE } },

  { INF_MEETING_KEEP_IN_RESULT, { BOTH (REPLACED, NONE), SAFE } },
  { INF_MEETING_KEEP_IN_RESULT, { &header, BOTH (REPLACED, LINES), SAFE } },
  { INF_MEETING_SAME, { BOTH (REPLACED, NONE), SAFE, EQUAL } },
  { INF_MEETING_SAME, { BOTH (REPLACED, NONE), EQUAL } },
  { INF_MEETING_MAY_HAVE_LOST_UPDATE, { &header, BOTH (REPLACED, NONE), EQUAL } },
  { INF_MEETING_MAY_HAVE_LOST_UPDATE, { BOTH (UNKNOWN, LINES), SAFE, EQUAL } },
  { INF_MEETING_MAY_HAVE_LOST_UPDATE, { BOTH (APPENDED, NONE), EQUAL } },

  { INF_MEETING_CONFLICT, { BOTH (REPLACED, NONE) } },
  { INF_MEETING_CONFLICT, { &header, OUTPUT (REPLACED, LINES), OTHER (UPDATED, LINES) } },
  { INF_MEETING_CONFLICT, { &header, OUTPUT (RESTARTED, LINES), OTHER (UNKNOWN, LINES) } },
  { INF_MEETING_CONFLICT, { &header, BOTH (RESTARTED, LINES), SAFE } },
  { INF_MEETING_CONFLICT, { &header, BOTH (REPLACED, NONE), TASKS } },
  { INF_MEETING_CONFLICT, { &empty, BOTH (REPLACED, LINES), TASKS } },
  { INF_MEETING_CONFLICT, { BOTH (UPDATED, LINES), SAFE } },
  { INF_MEETING_CONFLICT, { BOTH (UNKNOWN, LINES), SAFE } },
  { INF_MEETING_CONFLICT, { BOTH (APPENDED, NONE), SAFE } },
  { INF_MEETING_CONFLICT, { OUTPUT (REPLACED, LINES), OTHER (APPENDED, LINES), SAFE } },
  { INF_MEETING_CONFLICT, { OUTPUT (APPENDED, LINES), OTHER (REPLACED, LINES), SAFE } },
  { INF_MEETING_CONFLICT, { OUTPUT (APPENDED, LINES), OTHER (UNKNOWN, LINES) } },
  { INF_MEETING_CONFLICT, { &header, OUTPUT (APPENDED, TEXT), OTHER (UNKNOWN, LINES) } },
  { INF_MEETING_CONFLICT, { &header, BOTH (APPENDED, LINES), .is_protected = TRUE } },
};

static void
test_table (void)
{
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_test_message ("case %u", i);
      g_assert_cmpint (inf_output_rule_decide (&cases[i].meeting), ==, cases[i].expected);
    }
}

static void
test_chain (void)
{
  g_assert_cmpint (inf_output_rule_chain (INF_WRITE_APPENDED, INF_WRITE_APPENDED), ==,
                   INF_WRITE_APPENDED);
  g_assert_cmpint (inf_output_rule_chain (INF_WRITE_REPLACED, INF_WRITE_APPENDED), ==,
                   INF_WRITE_RESTARTED);
  g_assert_cmpint (inf_output_rule_chain (INF_WRITE_REPLACED, INF_WRITE_UPDATED), ==,
                   INF_WRITE_RESTARTED);
  g_assert_cmpint (inf_output_rule_chain (INF_WRITE_APPENDED, INF_WRITE_REPLACED), ==,
                   INF_WRITE_REPLACED);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/output-rule/table", test_table);
  g_test_add_func ("/output-rule/chain", test_chain);
  return g_test_run ();
}
