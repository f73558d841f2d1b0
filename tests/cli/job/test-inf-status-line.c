#include "cli/job/inf-status-line.h"

typedef struct
{
  int time_s;
  const char *state;
  const char *reason;
  const char *blocked;
} Step;

static void
assert_messages (const Step *steps, const char *expected)
{
  g_autoptr (InfJobStatus) status = inf_job_status_new ();
  g_autoptr (GString) printed = g_string_new (NULL);

  for (; steps->state; steps++)
    {
      g_autoptr (InfJobView) job = inf_record_from_variant (
          &inf_job_view_type,
          g_variant_new_parsed (
              "{'state': <%s>, 'reason': <%s>, 'blocked': <%b>, 'progress-text': <%s>}",
              steps->state, steps->reason, steps->blocked != NULL,
              steps->blocked ? steps->blocked : "adding"),
          NULL);
      g_autofree char *message
          = inf_job_status_update (status, job, (gint64)steps->time_s * G_USEC_PER_SEC);

      if (message)
        g_string_append_printf (printed, "%s\n", message);
    }
  g_assert_cmpstr (printed->str, ==, expected);
}

static void
test_reason_is_printed_only_before_a_retry (void)
{
  static const Step steps[] = {
    { 0, "running", "" },
    { 1, "collecting", "elm died" },
    { 2, "settling", "elm died" },
    { 3, "planning", "" },
    { 4, "collecting", "ash died" },
    { 5, "saving", "ash died" },
    { 0 },
  };

  assert_messages (steps, "Retrying: elm died.\n");
}

static void
test_queue_reason_is_printed_once (void)
{
  static const Step steps[] = {
    { 0, "queued", "" },
    { 0, "queued", "elm is busy" },
    { 90, "planning", "" },
    { 91, "queued", "elm is busy" },
    { 92, "queued", "elm is offline" },
    { 0 },
  };

  assert_messages (steps, "Waiting for hosts: elm is busy.\nWaiting for hosts: elm is offline.\n");
}

static void
test_changing_reason_is_printed_once_a_minute (void)
{
  static const Step steps[] = {
    { 0, "running", "", "0 s" },
    { 30, "running", "", "30 s" },
    { 60, "running", "", "60 s" },
    { 0 },
  };

  assert_messages (steps, "Waiting: 0 s.\nWaiting: 60 s.\n");
}

/* The submitter may learn of the end much later. */
static void
test_absence_is_not_running_time (void)
{
  g_autoptr (GPtrArray) usage = g_ptr_array_new ();
  InfJobView job = { .usage = usage, .started_unix = 100, .finished_unix = 900 };
  InfUsageView hosts[] = { { .run_us = 18 }, { .run_us = 20 } };

  g_ptr_array_add (usage, &hosts[0]);
  g_ptr_array_add (usage, &hosts[1]);
  g_assert_cmpint (inf_job_view_get_elapsed_us (&job), ==, 20);
  job.earlier_us = 7;
  g_assert_cmpint (inf_job_view_get_elapsed_us (&job), ==, 27);
}

/* Until the next attempt runs, a job still has the start time and the hosts of the last one. */
static void
test_lost_attempt_counts_once (void)
{
  g_autoptr (GPtrArray) usage = g_ptr_array_new ();
  g_autoptr (GPtrArray) states = g_ptr_array_new ();
  InfJobView job = { .usage = usage, .state_times = states, .started_unix = 100, .earlier_us = 20 };
  InfUsageView host = { .run_us = 20 };
  InfStateTimesView queued = { INF_JOB_QUEUED, .begin_unix = 130 };

  g_ptr_array_add (usage, &host);
  g_ptr_array_add (states, &queued);
  g_assert_cmpint (inf_job_view_get_elapsed_us (&job), ==, 20);
  job.started_unix = 140;
  host.run_us = 5;
  g_assert_cmpint (inf_job_view_get_elapsed_us (&job), ==, 25);
}

static void
test_only_long_transfers_are_reported (void)
{
  static const struct
  {
    gint64 time_s;
    InfJobState state;
    const char *expected;
  } steps[] = {
    { 100, INF_JOB_STAGING },
    { 129, INF_JOB_STAGING },
    { 130, INF_JOB_STAGING, "Sending files (to elm: 1 GiB of 2 GiB)" },
    { 159, INF_JOB_STAGING },
    { 200, INF_JOB_RUNNING },
    { 300, INF_JOB_COLLECTING },
    { 330, INF_JOB_COLLECTING, "Retrieving outputs (from elm: 1 GiB of 2 GiB)" },
  };
  g_autoptr (InfJobStatus) status = inf_job_status_new ();

  for (guint i = 0; i < G_N_ELEMENTS (steps); i++)
    {
      const InfJobView job = { .state = steps[i].state,
                               .transfer_progress = 0.5,
                               .progress_text = steps[i].state == INF_JOB_STAGING
                                                    ? "files to elm: 1 GiB of 2 GiB"
                                                    : "files from elm: 1 GiB of 2 GiB" };
      g_autofree char *line
          = inf_job_status_describe_transfer (status, &job, steps[i].time_s * G_USEC_PER_SEC);

      g_assert_cmpstr (line, ==, steps[i].expected);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-status/reason-before-retry", test_reason_is_printed_only_before_a_retry);
  g_test_add_func ("/job-status/queue-reason-once", test_queue_reason_is_printed_once);
  g_test_add_func ("/job-status/changing-reason", test_changing_reason_is_printed_once_a_minute);
  g_test_add_func ("/job-status/absence", test_absence_is_not_running_time);
  g_test_add_func ("/job-status/lost-attempt-counts-once", test_lost_attempt_counts_once);
  g_test_add_func ("/job-status/long-transfers", test_only_long_transfers_are_reported);
  return g_test_run ();
}
