#include "client-app/jobs/inf-details.h"

#define SECOND G_TIME_SPAN_SECOND

/* Checks a text of the job's row or page, 100 seconds after it was submitted. */
static void
check (const char *info, const char *property, const char *expected)
{
  g_autoptr (InfJobItem) job = inf_job_item_new (g_variant_new_parsed (info));
  g_autoptr (InfJobDetails) details = g_object_new (INF_TYPE_JOB_DETAILS, NULL);
  gboolean is_detail
      = g_object_class_find_property (G_OBJECT_GET_CLASS (details), property) != NULL;
  g_autofree char *text = NULL;

  job->is_removed = strstr (info, "removed") != NULL;
  inf_job_details_update (details, job, 100 * SECOND);
  g_object_get (is_detail ? (gpointer)details : job, property, &text, NULL);
  g_assert_cmpstr (text, ==, expected);
}

static void
test_only_integers_are_grouped (void)
{
  check ("{'state': <'done'>, 'answer': <'500000500000'>}", "answer", "500,000,500,000");
  check ("{'state': <'done'>, 'answer': <'-123456'>}", "answer", "−123,456");
  check ("{'state': <'done'>, 'answer': <'123'>}", "answer", "123");
  check ("{'state': <'done'>, 'answer': <'123456…654321'>}", "answer", "123456…654321");
  check ("{'state': <'done'>, 'answer': <'3141.59265'>}", "answer", "3141.59265");
}

static void
test_failed_job_has_no_answer (void)
{
  const char *job = "{'state': <'failed'>, 'answer': <'6'>, 'reason': <'a\\nb'>}";

  check (job, "answer", "");
  check (job, "status", "Failed · a b");
}

static void
test_summary_replaces_missing_answer (void)
{
  check ("{'state': <'done'>, 'summary': <'ok'>}", "message", "ok");
  check ("{'state': <'done'>, 'summary': <'ok'>}", "status", "ok");
  check ("{'state': <'done'>, 'summary': <'ok'>, 'answer': <'6'>}", "message", "");
  check ("{'state': <'done'>}", "status", "Done");
}

static void
test_remaining_time (void)
{
  check ("{'state': <'running'>, 'elapsed-us': <@x 10000000>, 'progress': <0.25>}", "time",
         "10 seconds elapsed · about 30 seconds left");
  check ("{'state': <'running'>, 'elapsed-us': <@x 41000000>, 'earlier-us': <@x 40000000>,"
         " 'progress': <0.25>}",
         "time", "41 seconds elapsed");
  check ("{'state': <'queued'>}", "time", "");
}

static void
test_progress_is_bounded (void)
{
  check ("{'state': <'running'>, 'progress': <7.0>}", "headline", "100 %");
  check ("{'state': <'running'>, 'progress': <@d nan>}", "headline", "Running");
  check ("{'state': <'staging'>, 'progress': <0.5>}", "headline", "Staging");
  check ("{'state': <'staging'>, 'transfer-progress': <0.25>}", "headline", "25 %");
}

static void
test_steps (void)
{
  check ("{'state': <'queued'>}", "past-states", "");
  check ("{'state': <'launching'>}", "past-states", "✓\u00a0Reserve   ✓\u00a0Upload");
  check ("{'state': <'launching'>}", "current-state", "●\u00a0Run");
  check ("{'state': <'saving'>}", "next-states", "");
}

static void
test_button_shows_remedy (void)
{
  static const char *const cases[][2] = {
    { "'code': <''>", "_Run Again" },
    { "'code': <'repeat'>, 'retry': <true>", "Re_try" },
    { "'code': <'repeat'>", "_Run Again" },
    { "'code': <'save'>, 'retry': <true>", "Sa_ve Result" },
    { "'code': <'time-limit'>, 'retry': <true>", "Re_try with More Time" },
    { "'code': <'time-limit'>", "_Edit Job" },
    { "'code': <'nodes'>, 'value': <@t 2>", "Use 2 Nodes" },
    { "'code': <'command'>", "_Edit Job" },
    { "'code': <'fit'>, 'settings': <{'slots': <@u 2>}>", "Fit to the Grid" },
    { "'code': <'workflow'>", "Run as a Workflow" },
    { "'code': <'send-files'>, 'names': <['/a']>, 'retry': <true>", "Send This File and Re_try" },
    { "'code': <'send-folders'>, 'names': <['/a', '/b']>", "Send These Folders and _Run Again" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *job
          = g_strdup_printf ("{'state': <'failed'>, 'remedy': <{%s}>}", cases[i][0]);

      check (job, "action-label", cases[i][1]);
    }
  check ("{'state': <'done'>, 'removed': <true>}", "action", "");
  check ("{'state': <'done'>, 'delivery': <'incomplete'>}", "subtitle",
         "Done · Outputs Not Delivered");
}

#define FAILED "{'state': <'failed'>, 'failure': <'JobFailed'>, 'can-retry': <true>, "
#define OUT_OF_MEMORY "{'code': <'out-of-memory'>, 'bytes': <@t 33554432>, 'other': <'a-1'>}"
#define TYPO "{'code': <'exited'>, 'status': <1>, 'error-line': <'bad value; try --seed'>}"
#define TASKS(error)                                                                               \
  FAILED "'cause': <{'code': <'tasks-failed'>, 'found': <@u 10>, 'requested': <@u 48>, 'then': "   \
         "<{'code': <'task-failed'>, 'other': <'a-1_7'>, 'first': <" error                         \
         ">}>}>, 'array': <{'tasks': <@u 48>}>}"

static void
test_limits_can_be_raised (void)
{
  const char *job
      = FAILED "'cause': <" OUT_OF_MEMORY ">,"
               " 'remedy': <{'code': <'memory'>, 'value': <@t 67108864>, 'retry': <true>}>}";

  check (job, "message", "Needed more than 32 MiB of memory.");
  check (job, "action-label", "Re_try with More Memory");
  check (job, "advice", "The retry will get 64\u00a0MiB.");
}

static void
test_starting_array (void)
{
  check ("{'state': <'running'>, 'progress-text': <'Sending'>, 'array': <{'tasks': <@u 9>}>}",
         "message", "Sending");
  check ("{'state': <'running'>, 'progress-text': <'Sending'>,"
         " 'array': <{'tasks': <@u 9>, 'done': <@u 1>}>}",
         "message", "1 of 9 done");
}

static void
test_suspension (void)
{
  const char *job
      = "{'state': <'running'>, 'condition': <'suspended'>, 'cause': <{'code': <'suspended'>,"
        " 'first': <{'code': <'host-paused'>, 'host': <'elm'>}>}>}";

  check (job, "headline", "Suspended");
  check (job, "message", "elm is paused.");
}

static void
test_headline_is_first_cause (void)
{
  check (TASKS (TYPO), "message", "bad value; try --seed");
  check (TASKS (TYPO), "advice",
         "10 of 48 tasks did not succeed; task a-1_7: the program exited with status 1.");
  check (FAILED "'cause': <{'code': <'step-failed'>, 'other': <'fit'>, 'detail': <'no data'>}>}",
         "message", "Step fit failed: no data.");
  check (FAILED "'cause': <{'code': <'no-other-hosts'>, 'then': <{'code': <'hosts-busy'>}>,"
                " 'first': <{'code': <'host-stopped'>, 'host': <'elm'>}>}>}",
         "message",
         "Host elm stopped the job; cannot use other hosts: other jobs or the owners are using the "
         "cores or memory that this job needs.");
}

static void
test_path_from_host_is_one_line (void)
{
  check (FAILED "'remedy': <{'code': <'send-files'>, 'names': <['/a\\nb']>}>}", "advice",
         "The job looked for /a\\x0ab, which was not sent.");
}

static void
test_usage (void)
{
  const char *job = "{'state': <'done'>, 'elapsed-us': <@x 304000000>, 'cores': <@u 8>,"
                    " 'started-unix': <@x 1>,"
                    " 'cpu-us': <@t 2280000000>, 'reserved-cpu-us': <@t 2400000000>,"
                    " 'peak-memory-bytes': <@t 1024>, 'memory-limit-bytes': <@t 2048>,"
                    " 'usage': <[{'id': <'a'>}, {'id': <'b'>}]>}";

  check (job, "computing", "38 minutes of computing in 5 minutes, on 2 nodes");
  check (job, "cpu", "38 minutes, 95 % of 8 cores");
  check (job, "memory", "1\u00a0KiB at most, of 2\u00a0KiB reserved");
  check ("{'state': <'done'>}", "computing", "");
  check ("{'state': <'done'>, 'elapsed-us': <@x 17000000>, 'cpu-us': <@t 11000000>,"
         " 'started-unix': <@x 1>, 'usage': <[{'id': <'a'>}]>}",
         "computing", "");
  check ("{'state': <'done'>}", "cpu", "");
}

static void
test_restart_says_why (void)
{
  check ("{'state': <'running'>, 'attempt': <@u 2>, 'restart-cause': <{'code': <'starts-again'>,"
         " 'first': <{'code': <'host-died'>, 'host': <'elm'>, 'phase': <'running'>}>}>}",
         "warning",
         "Host elm died while the program was running; the job starts again from the beginning.");
  check ("{'state': <'running'>, 'attempt': <@u 2>}", "warning", "");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-details/only-integers-are-grouped", test_only_integers_are_grouped);
  g_test_add_func ("/job-details/failed-job-has-no-answer", test_failed_job_has_no_answer);
  g_test_add_func ("/job-details/summary-replaces-missing-answer",
                   test_summary_replaces_missing_answer);
  g_test_add_func ("/job-details/remaining-time", test_remaining_time);
  g_test_add_func ("/job-details/progress-is-bounded", test_progress_is_bounded);
  g_test_add_func ("/job-details/steps", test_steps);
  g_test_add_func ("/job-details/button-shows-remedy", test_button_shows_remedy);
  g_test_add_func ("/job-details/limits-can-be-raised", test_limits_can_be_raised);
  g_test_add_func ("/job-details/starting-array", test_starting_array);
  g_test_add_func ("/job-details/suspension", test_suspension);
  g_test_add_func ("/job-details/headline-is-first-cause", test_headline_is_first_cause);
  g_test_add_func ("/job-details/path-is-one-line", test_path_from_host_is_one_line);
  g_test_add_func ("/job-details/usage", test_usage);
  g_test_add_func ("/job-details/restart-says-why", test_restart_says_why);
  return g_test_run ();
}
