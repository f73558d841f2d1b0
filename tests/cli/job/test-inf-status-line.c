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
test_restart_is_explained_once (void)
{
  g_autoptr (InfJobStatus) status = inf_job_status_new ();
  InfCause paused = { INF_CAUSE_HOST_PAUSED, .host = "elm" };
  InfCause moved = { INF_CAUSE_MOVED, .first = &paused };
  g_autoptr (InfJobView) job = inf_record_new (&inf_job_view_type);

  job->state = INF_JOB_RUNNING;
  g_assert_null (inf_job_status_update (status, job, 0));
  job->attempt = 2;
  job->restart_cause = inf_cause_copy (&(InfCause){ INF_CAUSE_STARTS_AGAIN, .first = &moved });
  g_autofree char *message = inf_job_status_update (status, job, 0);
  g_assert_cmpstr (message, ==,
                   "Moved because elm is paused; the job starts again from the beginning.");
  g_assert_null (inf_job_status_update (status, job, 0));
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
  g_test_add_func ("/job-status/restart-once", test_restart_is_explained_once);
  g_test_add_func ("/job-status/queue-reason-once", test_queue_reason_is_printed_once);
  g_test_add_func ("/job-status/changing-reason", test_changing_reason_is_printed_once_a_minute);
  g_test_add_func ("/job-status/long-transfers", test_only_long_transfers_are_reported);
  return g_test_run ();
}
