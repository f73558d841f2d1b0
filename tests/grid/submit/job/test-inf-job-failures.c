#include "grid/submit/job/inf-retry-policy.h"
#include "tests/grid/submit/job/job-fixture.h"

/* Tests jobs whose hosts are missing, refuse, die or time out, and jobs across a node restart. */

static const char *
impossible (JobFixture *f)
{
  const InfCause cause = { INF_CAUSE_TOO_FEW_HOSTS, .found = 1, .requested = 2,
                           .remedy = INF_REMEDY_NODES, .value = 1 };

  return job_fixture_send (f, (InfJobEvent){ .type = INF_JOB_EVENT_NO_HOSTS,
                                             .obstacle.code = INF_ERROR_NO_HOSTS,
                                             .obstacle.cause = &cause });
}

static void
test_fails_without_hosts (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_PLANNING);
  assert_actions (impossible (&f), "finished");
  assert_state (&f, "failed");
  assert_reason (&f, "not enough hosts: 1 of 2 available");
  g_assert_cmpint (f.job->error_code, ==, INF_ERROR_NO_HOSTS);
}

static void
test_array_fails_before_it_starts (void)
{
  g_auto (JobFixture) f;
  const InfCause cause = { INF_CAUSE_NODE_FAILED, .detail = "cannot open the job's log" };

  job_fixture_init (&f, 1, 0, FALSE);
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f.job->spec);
  spec->array = g_strdup ("1-2");
  inf_job_set_spec (f.job, spec);
  job_fixture_advance (&f, INF_JOB_PLANNING);
  const InfJobEvent failure
      = { INF_JOB_EVENT_TASKS_FAILED, .obstacle = { INF_ERROR_FAILED, &cause } };
  assert_actions (job_fixture_send (&f, failure), "finished");
  assert_state (&f, "failed");
}

static void
test_waits_for_hosts_when_asked_to (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, TRUE);
  job_fixture_advance (&f, INF_JOB_PLANNING);
  assert_actions (impossible (&f), "");
  assert_state (&f, "queued");
  assert_reason (&f, "not enough hosts: 1 of 2 available");
  g_assert_cmpint (f.job->deadline_us, >, f.now_us + 6 * G_TIME_SPAN_DAY);
  assert_actions (job_fixture_plan (&f, "oak ash"), "lease oak ash");
  assert_reason (&f, NULL);
}

static void
test_gives_up_waiting_after_a_week (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, TRUE);
  job_fixture_advance (&f, INF_JOB_PLANNING);
  impossible (&f);
  f.now_us += (gint64)8 * 24 * 3600 * G_USEC_PER_SEC;
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_TICK, NULL), "finished");
  assert_reason (&f, "gave up after waiting a week for hosts: not enough hosts: 1 of 2 available");
}

static void
test_time_switched_off_is_not_waiting (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, TRUE);
  job_fixture_advance (&f, INF_JOB_PLANNING);
  impossible (&f);
  inf_job_shift_times (f.job, -9 * G_TIME_SPAN_DAY);
  job_fixture_restart (&f);
  job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL);
  impossible (&f);
  job_fixture_emit (&f, INF_JOB_EVENT_TICK, NULL);
  assert_state (&f, "queued");
}

/* The host claims a newer checkpoint, and a day of work, in every attempt. */
static void
test_invented_checkpoints_end (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 2, FALSE);
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f.job->spec);
  spec->requeue = TRUE;
  spec->time_limit_us = INF_JOB_SPEC_MAX_TIME_US;
  inf_job_set_spec (f.job, spec);
  while (inf_job_get_state (f.job) < INF_JOB_SAVING && f.job->attempt < 2000)
    {
      job_fixture_advance (&f, INF_JOB_RUNNING);
      f.now_us += G_TIME_SPAN_SECOND;
      job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "ash", NULL);
      job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
      inf_run_set_newer_checkpoint (f.run, TRUE, G_TIME_SPAN_DAY);
      job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "oak");
      job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
    }
  job_fixture_restart (&f);
  g_assert_cmpuint (f.job->attempt, ==, 1002);
  g_assert_cmpuint (f.job->past_hosts->len, ==, 2 * 1002);
  g_assert_cmpint (f.job->kept_us, >=, 1002 * G_TIME_SPAN_SECOND);
  g_assert_cmpint (f.job->kept_us, <, G_TIME_SPAN_HOUR);
}

static void
test_refused_lease_releases_the_others_and_replans (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak"), ash = job_fixture_peer ("ash");

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_LEASING);
  job_fixture_emit_text (&f, INF_JOB_EVENT_LEASE_REFUSED, "oak", INF_ERROR_REFUSED,
                         "1 of 4 cores free, 2 asked");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_LEASED, "ash"), "release ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
  g_assert_true (inf_job_is_excluded (f.job, &oak));
  g_assert_false (inf_job_is_excluded (f.job, &ash));
  g_assert_cmpuint (f.job->attempt, ==, 1);
  assert_actions (impossible (&f), "finished");
  assert_reason (&f,
                 "cannot get cores from oak: 1 of 4 cores free, 2 asked; cannot use other hosts: "
                 "not enough hosts: 1 of 2 available");
  g_assert_cmpint (f.job->error_code, ==, INF_ERROR_REFUSED);
}

static void
test_queued_job_reports_the_refusal (void)
{
  g_auto (JobFixture) f;
  InfCause mismatch = { INF_CAUSE_FAILED_BEFORE };
  InfUnusableHost oak = { "oak", &mismatch };
  g_autoptr (GPtrArray) unusable = g_ptr_array_new ();
  const InfCause cause = { INF_CAUSE_TOO_MANY_RANKS, .requested = 1, .unusable = unusable };
  InfJobEvent event = { .type = INF_JOB_EVENT_NO_HOSTS, .obstacle.cause = &cause };

  g_ptr_array_add (unusable, &oak);
  job_fixture_init (&f, 1, 0, TRUE);
  job_fixture_emit (&f, INF_JOB_EVENT_SUBMITTED, NULL);
  job_fixture_plan (&f, "oak");
  job_fixture_emit_text (&f, INF_JOB_EVENT_LEASE_REFUSED, "oak", INF_ERROR_REFUSED, "disk full");
  for (guint i = 0; i < 2; i++)
    {
      job_fixture_send (&f, event);
      assert_state (&f, "queued");
      assert_reason (&f, "cannot get cores from oak: disk full; cannot use other hosts: not "
                         "enough free cores: 0 of 1 available");
    }
  mismatch.code = INF_CAUSE_OFFLINE;
  job_fixture_send (&f, event);
  assert_reason (&f, "not enough free cores: 0 of 1 available");
}

static void
test_gives_up_after_a_few_refusals (void)
{
  g_auto (JobFixture) f;
  const char *plans[] = { "a", "b", "c", "d" };

  job_fixture_init (&f, 1, 0, FALSE);
  job_fixture_emit (&f, INF_JOB_EVENT_SUBMITTED, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (plans); i++)
    {
      assert_state (&f, "planning");
      job_fixture_plan (&f, plans[i]);
      job_fixture_emit_text (&f, INF_JOB_EVENT_LEASE_REFUSED, plans[i], INF_ERROR_REFUSED,
                             "not hosting");
    }
  job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
  assert_state (&f, "failed");
  assert_reason (&f, "cannot get cores from d: not hosting");
}

static void
test_unresponsive_host_is_released (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_LEASING);
  job_fixture_emit (&f, INF_JOB_EVENT_LEASED, "ash");
  assert_actions (job_fixture_expire (&f), "release oak ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  assert_actions (job_fixture_expire (&f), "abandon oak, plan");
}

static void
test_late_lease_is_released (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");
  const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES] = "late lease";
  InfJobEvent late = { .type = INF_JOB_EVENT_LEASED, .host = &oak, .lease.id = lease_id };

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_LEASING);
  job_fixture_expire (&f);
  assert_actions (job_fixture_expire (&f), "abandon oak ash, plan");
  assert_actions (job_fixture_send (&f, late), "release oak");
  job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
  assert_state (&f, "cancelled");
  assert_actions (job_fixture_send (&f, late), "release oak");
}

static void
test_dead_host_ends_the_attempt_by_name (void)
{
  static const char *const reasons[] = {
    [INF_JOB_STAGING] = "host oak died while transferring the input files (silent for 4 s)",
    [INF_JOB_CHECKING] = "host oak died during the pre-launch check (silent for 4 s)",
    [INF_JOB_LAUNCHING] = "host oak died while the program was starting (silent for 4 s)",
    [INF_JOB_RUNNING] = "host oak died while the program was running (silent for 4 s)",
    [INF_JOB_COLLECTING] = "host oak died before its output files were downloaded (silent for 4 s)",
  };

  for (guint state = INF_JOB_STAGING; state <= INF_JOB_COLLECTING; state++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, state);
      job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", "silent for 4 s");
      assert_reason (&f, reasons[state]);
      job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
      job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash");
      assert_state (&f, "settling");
      job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
      job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
      assert_state (&f, "failed");
      assert_reason (&f, reasons[state]);
    }
}

static void
test_dead_host_gets_no_requests (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  assert_actions (job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", NULL),
                  "stop-meter oak ash, stop-program");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL), "collect ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash"), "abandon oak, settle ash");
}

static void
test_retries_on_other_hosts (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&f, 2, 1, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_lose (&f, INF_JOB_LOSS_UNREACHABLE, "oak", NULL);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL), "settle oak ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
  g_assert_cmpuint (f.job->attempt, ==, 2);
  g_assert_true (inf_job_is_excluded (f.job, &oak));
  job_fixture_plan (&f, "ash elm");
  job_fixture_emit_text (&f, INF_JOB_EVENT_LEASE_REFUSED, "elm", INF_ERROR_REFUSED,
                         "no free slots");
  job_fixture_emit (&f, INF_JOB_EVENT_LEASED, "ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  assert_actions (job_fixture_plan (&f, "ash yew"), "lease ash yew");
  g_assert_cmpuint (f.job->attempt, ==, 2);
  g_assert_cmpuint (f.job->past_hosts->len, ==, 4);
}

static void
test_costs_by_host_add_up_after_a_retry (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak"), ash = job_fixture_peer ("ash");

  job_fixture_init (&f, 2, 1, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SPENT, .host = &oak, .spent.ucredits = 40 });
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SPENT, .host = &ash, .spent.ucredits = 30 });
  job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SETTLED, .host = &ash, .paid_ucredits = 30 });
  job_fixture_plan (&f, "ash elm");
  g_autoptr (GPtrArray) paid = inf_job_list_paid_hosts (f.job);
  g_autoptr (GString) text = g_string_new (NULL);
  for (guint i = 0; i < paid->len; i++)
    {
      const InfJobHost *host = paid->pdata[i];
      g_string_append_printf (text, "%s %u, ", host->name,
                              (guint)inf_job_get_spent_on_ucredits (f.job, &host->peer_id));
    }
  g_assert_cmpstr (text->str, ==, "ash 30, elm 0, oak 40, ");
  g_assert_cmpuint (inf_job_get_spent_ucredits (f.job), ==, 70);
}

/* mpiexec notices a killed daemon immediately, seconds before the failure detector does. */
static void
test_failed_program_is_blamed_on_the_host_that_died (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED, .exit.wait_status = 1 << 8 });
  job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash");
  assert_actions (job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", NULL), "abandon oak, settle ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  assert_reason (&f, "host oak died before its output files were downloaded");
}

/* The program can exit before the host reports why. Its output files are not lost. */
static void
test_host_stops_the_job_after_the_program_exited (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED, .exit.wait_status = 1 << 8 });
  job_fixture_lose (&f, INF_JOB_LOSS_STOPPED, "oak", "paused");
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "host oak stopped the job (paused)");
}

static void
test_outputs_that_cannot_be_fetched_fail_the_job (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_COLLECTING);
  job_fixture_emit_text (&f, INF_JOB_EVENT_COLLECT_FAILED, "oak", INF_ERROR_CORRUPT,
                         "sum.txt is not what was stated");
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "cannot download the output files from oak: sum.txt is not what was stated");
  g_assert_cmpint (f.job->error_code, ==, INF_ERROR_CORRUPT);
}

static void
test_host_is_named_whatever_the_message_contains (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_COLLECTING);
  job_fixture_emit_text (&f, INF_JOB_EVENT_COLLECT_FAILED, "ash", INF_ERROR_CORRUPT, "wrong hash");
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "cannot download the output files from ash: wrong hash");
}

/* If a host cannot deliver its outputs, for example because its disk is full, the job is
 * retried. */
static void
test_collect_error_on_host_fails_the_attempt (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&f, 2, 1, FALSE);
  job_fixture_advance (&f, INF_JOB_COLLECTING);
  assert_actions (
      job_fixture_send (&f, (InfJobEvent){ .type = INF_JOB_EVENT_LISTING_FAILED,
                                           .host = &oak,
                                           .failure.code = INF_ERROR_TOO_LARGE,
                                           .failure.message = "ring.txt: the disk is full" }),
      "settle oak ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
  g_assert_true (inf_job_is_excluded (f.job, &oak));
}

/* A payment that cannot be recorded because the local disk is full is not a host's fault. */
static void
test_local_failure_blames_no_host (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&f, 2, 2, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  assert_actions (job_fixture_emit_text (&f, INF_JOB_EVENT_NODE_FAILED, "oak", INF_ERROR_FAILED,
                                         "ledger: the disk is full"),
                  "stop-meter oak ash, stop-program");
  g_assert_false (inf_job_is_excluded (f.job, &oak));
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "ledger: the disk is full");
}

static void
test_failed_check_names_the_host (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_CHECKING);
  assert_actions (job_fixture_emit_text (&f, INF_JOB_EVENT_CHECK_FAILED, "ash",
                                         INF_ERROR_UNSUPPORTED, "Open MPI 3.1 there, 4.1 here"),
                  "release oak ash");
  assert_reason (&f, "the pre-launch check failed on ash: Open MPI 3.1 there, 4.1 here");
}

static void
test_host_without_space_is_replaced (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_STAGING);
  assert_actions (job_fixture_emit_text (&f, INF_JOB_EVENT_STAGE_FAILED, "ash", INF_ERROR_REFUSED,
                                         "not enough disk space"),
                  "release oak ash");
  job_fixture_expire (&f);
  g_assert_cmpuint (f.job->retries.excluded->len, ==, 1);
}

static void
test_every_step_has_a_deadline (void)
{
  static const char *const reasons[] = {
    [INF_JOB_STAGING] = "timed out transferring the input files to oak",
    [INF_JOB_CHECKING] = "timed out waiting for the pre-launch check on oak",
    [INF_JOB_LAUNCHING] = "timed out starting the program",
    [INF_JOB_COLLECTING] = "cannot download the output files from oak: timed out",
  };

  for (guint state = INF_JOB_STAGING; state <= INF_JOB_COLLECTING; state++)
    {
      g_auto (JobFixture) f;
      if (!reasons[state])
        continue;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, state);
      assert_actions (job_fixture_send (&f, (InfJobEvent){ .type = INF_JOB_EVENT_TICK }), "");
      job_fixture_expire (&f);
      while (inf_job_get_state (f.job) != INF_JOB_SAVING)
        job_fixture_expire (&f);
      job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
      assert_state (&f, "failed");
      assert_reason (&f, reasons[state]);
    }
}

/* A transfer may take any time if it makes progress: here three hours, with updates every 100 s. */
static void
test_progress_prevents_timeout (void)
{
  static const InfJobState steps[] = { INF_JOB_STAGING, INF_JOB_COLLECTING };

  for (guint i = 0; i < G_N_ELEMENTS (steps); i++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, steps[i]);
      for (guint n_moves = 0; n_moves < 108; n_moves++)
        {
          f.now_us += 100 * G_USEC_PER_SEC;
          job_fixture_send (&f, (InfJobEvent){ .type = INF_JOB_EVENT_TRANSFER_PROGRESS,
                                               .transfer.text = "1 of 9 MB" });
          job_fixture_emit (&f, INF_JOB_EVENT_TICK, NULL);
          g_assert_cmpint (inf_job_get_state (f.job), ==, steps[i]);
        }
      g_assert_cmpstr (inf_run_get_progress_text (f.run), ==, "1 of 9 MB");
      job_fixture_expire (&f);
      g_assert_cmpint (inf_job_get_state (f.job), !=, steps[i]);
      g_assert_cmpstr (inf_run_get_progress_text (f.run), ==, NULL);
    }
}

static void
test_restart_replans_or_resumes (void)
{
  static const char *const first_actions[] = {
    "plan",
    "plan",
    "release oak ash",
    "release oak ash",
    "release oak ash",
    "stop-program",
    "stop-meter oak ash, stop-program",
    "collect oak ash",
    "settle oak ash",
    "save",
    "",
  };

  for (guint state = INF_JOB_QUEUED; state <= INF_JOB_DONE; state++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, state);
      job_fixture_restart (&f);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL), first_actions[state]);
    }
}

/* A shutdown does not cancel jobs. Planning and collecting resume after the restart. */
static void
test_shutdown_cancels_nothing (void)
{
  static const char *const first_actions[] = {
    "",
    "",
    "release oak ash",
    "release oak ash",
    "release oak ash",
    "stop-program",
    "terminate oak ash",
    "",
    "",
    "",
    "",
  };

  for (guint state = INF_JOB_QUEUED; state <= INF_JOB_DONE; state++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, state);
      assert_actions (
          job_fixture_emit_text (&f, INF_JOB_EVENT_NODE_STOPPING, NULL, 0, "oak is rebooted"),
          first_actions[state]);
      if (state >= INF_JOB_LEASING && state <= INF_JOB_CHECKING)
        {
          job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
          assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
        }
      if (state != INF_JOB_LAUNCHING && state != INF_JOB_RUNNING)
        continue;
      job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
      job_fixture_advance (&f, INF_JOB_FAILED);
      assert_reason (&f, "the job was interrupted: oak is rebooted");
      assert_cause (&f, "{'code': <'node-stopped'>, 'because': <{'code': <'system-message'>,"
                        " 'detail': <'oak is rebooted'>}>}");
    }
}

/* A shutdown shortens a longer grace period. A cancel before or after it prevents the retry. */
static void
test_shutdown_has_a_short_grace_period (void)
{
  for (guint is_cancelled_first = 0; is_cancelled_first < 2; is_cancelled_first++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 3, FALSE);
      job_fixture_advance (&f, INF_JOB_RUNNING);
      if (is_cancelled_first)
        job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
      job_fixture_emit (&f, INF_JOB_EVENT_NODE_STOPPING, NULL);
      assert_state (&f, "running");
      g_assert_cmpint (f.run->deadline_us, ==, f.now_us + 10 * G_USEC_PER_SEC);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL),
                      "stop-meter oak ash, stop-program");
      job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
      job_fixture_advance (&f, INF_JOB_CANCELLED);
    }
}

static void
test_restart_while_running_fails_the_attempt (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_restart (&f);
  job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "this node restarted while the program was running");
  assert_cause (&f, "{'code': <'restarted'>, 'phase': <'running'>}");
}

static void
test_owner_stops_before_launch (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_STAGING);
  job_fixture_emit_text (&f, INF_JOB_EVENT_STAGE_FAILED, "ash", INF_ERROR_DECLINED, "paused");
  assert_cause (
      &f,
      "{'code': <'host-stopped'>, 'host': <'ash'>, 'phase': <'staging'>, 'detail': <'paused'>}");
}

/* Built-in tasks are never retried with more software. */
static void
init_own_program (JobFixture *f, guint retries)
{
  job_fixture_init (f, 2, retries, FALSE);
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f->job->spec);
  spec->kind = INF_PROGRAM_OWN;
  g_free (spec->program);
  spec->program = g_strdup ("/opt/solver");
  inf_job_set_spec (f->job, spec);
}

/* Ends a job with a report of a missing command, up to the search for it. */
static const char *
exit_with_missing (JobFixture *f, int status, gint64 run_us)
{
  job_fixture_advance (f, INF_JOB_RUNNING);
  f->now_us += run_us;
  job_fixture_send (f,
                    (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED,
                                   .exit.wait_status = status,
                                   .exit.missing = (const char *const[]){ "command bc", NULL } });
  job_fixture_emit (f, INF_JOB_EVENT_COLLECTED, "oak");
  job_fixture_emit (f, INF_JOB_EVENT_COLLECTED, "ash");
  job_fixture_emit (f, INF_JOB_EVENT_SETTLED, "oak");
  return job_fixture_emit (f, INF_JOB_EVENT_SETTLED, "ash");
}

static const char *
end_search (JobFixture *f, InfJobEventType type, gboolean is_installed)
{
  InfJobEvent added = { type, .added = { (const char *const *)f->run->missing,
                                         "timed out searching for missing software" } };
  InfJobEvent not_added
      = { type, .not_added = { &(InfCause){ INF_CAUSE_SEARCH_TIMEOUT }, NULL, is_installed } };

  return job_fixture_send (f, type == INF_JOB_EVENT_SOFTWARE_ADDED ? added : not_added);
}

static void
test_software_retries_are_separate (void)
{
  g_auto (JobFixture) f;

  init_own_program (&f, 1);
  for (guint i = 0; i < INF_JOB_MAX_SOFTWARE_RETRIES; i++)
    {
      assert_actions (exit_with_missing (&f, 127 << 8, G_USEC_PER_SEC), "find-software");
      job_fixture_restart (&f);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL), "find-software");
      g_assert_true (inf_retry_policy_can_add_software (f.run));
      assert_actions (end_search (&f, INF_JOB_EVENT_SOFTWARE_ADDED, TRUE), "plan");
    }
  g_assert_cmpstr (f.job->added[0], ==, "command bc");

  job_fixture_advance (&f, INF_JOB_STAGING);
  g_assert_false (inf_retry_policy_can_add_software (f.run));
  job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", NULL);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "plan");
}

static void
test_upgrade_is_not_an_attempt (void)
{
  g_auto (JobFixture) f;

  init_own_program (&f, 0);
  for (guint i = 0; i < 2; i++)
    {
      job_fixture_advance (&f, INF_JOB_STAGING);
      job_fixture_emit_text (&f, INF_JOB_EVENT_STAGE_FAILED, NULL, INF_ERROR_EXPIRED, "changed");
      job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "find-software");
      job_fixture_restart (&f);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL), "find-software");
      if (i == 0)
        assert_actions (end_search (&f, INF_JOB_EVENT_SOFTWARE_ADDED, TRUE), "plan");
    }
  g_assert_cmpuint (f.job->attempt, ==, 1);
  assert_actions (end_search (&f, INF_JOB_EVENT_SOFTWARE_NOT_ADDED, TRUE), "save");
  assert_reason (&f, "cannot send the job's files: timed out searching for missing software");
}

static void
test_late_failure_gets_advice (void)
{
  g_auto (JobFixture) f;

  init_own_program (&f, 0);
  exit_with_missing (&f, 127 << 8, G_TIME_SPAN_MINUTE + 1);
  g_assert_false (inf_retry_policy_can_add_software (f.run));
  assert_actions (end_search (&f, INF_JOB_EVENT_SOFTWARE_NOT_ADDED, TRUE), "save");
  assert_reason (&f,
                 "the program exited with status 127; timed out searching for missing software");
}

static void
test_status_0_without_installed_software_fails (void)
{
  for (gboolean is_installed = FALSE; is_installed <= TRUE; is_installed++)
    {
      g_auto (JobFixture) f;

      init_own_program (&f, 0);
      exit_with_missing (&f, 0, G_USEC_PER_SEC);
      end_search (&f, INF_JOB_EVENT_SOFTWARE_NOT_ADDED, is_installed);
      job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
      assert_state (&f, is_installed ? "failed" : "done");
    }
}

static void
test_cancel_ends_the_search (void)
{
  g_auto (JobFixture) f;

  init_own_program (&f, 0);
  exit_with_missing (&f, 0, G_USEC_PER_SEC);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL), "save");
  assert_actions (end_search (&f, INF_JOB_EVENT_SOFTWARE_ADDED, TRUE), "");
  job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
  assert_state (&f, "cancelled");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job/shutdown-grace-period", test_shutdown_has_a_short_grace_period);
  g_test_add_func ("/job/no-hosts", test_fails_without_hosts);
  g_test_add_func ("/job/array-fails-before-start", test_array_fails_before_it_starts);
  g_test_add_func ("/job/host-stops-after-exit", test_host_stops_the_job_after_the_program_exited);
  g_test_add_func ("/job/waits-for-hosts", test_waits_for_hosts_when_asked_to);
  g_test_add_func ("/job/gives-up-waiting", test_gives_up_waiting_after_a_week);
  g_test_add_func ("/job/switched-off", test_time_switched_off_is_not_waiting);
  g_test_add_func ("/job/invented-checkpoints", test_invented_checkpoints_end);
  g_test_add_func ("/job/refused-lease", test_refused_lease_releases_the_others_and_replans);
  g_test_add_func ("/job/several-refusals", test_gives_up_after_a_few_refusals);
  g_test_add_func ("/job/unresponsive-host", test_unresponsive_host_is_released);
  g_test_add_func ("/job/late-lease", test_late_lease_is_released);
  g_test_add_func ("/job/dead-host", test_dead_host_ends_the_attempt_by_name);
  g_test_add_func ("/job/dead-host-is-left-alone", test_dead_host_gets_no_requests);
  g_test_add_func ("/job/retries", test_retries_on_other_hosts);
  g_test_add_func ("/job/costs-add-up", test_costs_by_host_add_up_after_a_retry);
  g_test_add_func ("/job/blames-the-dead-host",
                   test_failed_program_is_blamed_on_the_host_that_died);
  g_test_add_func ("/job/outputs-lost", test_outputs_that_cannot_be_fetched_fail_the_job);
  g_test_add_func ("/job/collect-error-on-host", test_collect_error_on_host_fails_the_attempt);
  g_test_add_func ("/job/local-failure", test_local_failure_blames_no_host);
  g_test_add_func ("/job/failed-check", test_failed_check_names_the_host);
  g_test_add_func ("/job/host-without-space", test_host_without_space_is_replaced);
  g_test_add_func ("/job/deadlines", test_every_step_has_a_deadline);
  g_test_add_func ("/job/progress-prevents-timeout", test_progress_prevents_timeout);
  g_test_add_func ("/job/restart", test_restart_replans_or_resumes);
  g_test_add_func ("/job/node-stops", test_shutdown_cancels_nothing);
  g_test_add_func ("/job/restart-while-running", test_restart_while_running_fails_the_attempt);
  g_test_add_func ("/job/host-is-named", test_host_is_named_whatever_the_message_contains);
  g_test_add_func ("/job-failures/owner-stops-before-launch", test_owner_stops_before_launch);
  g_test_add_func ("/job-failures/software-retries-are-separate",
                   test_software_retries_are_separate);
  g_test_add_func ("/job-failures/late-failure-gets-advice", test_late_failure_gets_advice);
  g_test_add_func ("/job-failures/status-0-without-installed-software-fails",
                   test_status_0_without_installed_software_fails);
  g_test_add_func ("/job-failures/queued-reports-refusal", test_queued_job_reports_the_refusal);
  g_test_add_func ("/job-failures/cancel-ends-the-search", test_cancel_ends_the_search);
  g_test_add_func ("/job/software/upgrade", test_upgrade_is_not_an_attempt);
  return g_test_run ();
}
