#include "tests/grid/submit/job/job-fixture.h"

#include <signal.h>
#include <string.h>

/* Tests jobs that succeed, and jobs that the program or the user ends. */

static void
test_runs_to_completion (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SUBMITTED, NULL), "plan");
  assert_actions (job_fixture_plan (&f, "oak ash"), "lease oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_LEASED, "ash"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_LEASED, "oak"), "stage oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_STAGED, "oak"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_STAGED, "ash"), "check oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CHECKED, "oak"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CHECKED, "ash"), "launch oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_LAUNCHED, NULL), "start-meter oak ash");
  assert_state (&f, "running");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL),
                  "stop-meter oak ash, collect oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "oak"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash"), "settle oak ash");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak"), "save");
  assert_state (&f, "saving");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL), "finished");
  assert_state (&f, "done");
  assert_reason (&f, NULL);
  g_assert_cmpint (f.job->deadline_us, ==, G_MAXINT64);
}

static void
test_records_step_times (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_DONE);
  for (guint i = INF_JOB_PLANNING; i < INF_JOB_N_ACTIVE_STATES; i++)
    {
      const InfStateTimes *step = &f.job->state_times[i];
      g_assert_cmpint (step->ended_unix_us - step->began_unix_us, ==, 10);
      g_assert_cmpint (step->began_unix_us, ==, f.job->state_times[i - 1].ended_unix_us);
    }
  g_assert_cmpint (f.job->ended_unix_us, ==, f.job->state_times[INF_JOB_SETTLING].ended_unix_us);
}

static void
test_counts_spent_credits (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");
  InfPeerId ash = job_fixture_peer ("ash");

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SPENT, .host = &oak, .spent.ucredits = 40 });
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SPENT, .host = &ash, .spent.ucredits = 30 });
  g_assert_cmpuint (inf_job_get_spent_ucredits (f.job), ==, 70);
  job_fixture_advance (&f, INF_JOB_SETTLING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_SETTLED, .host = &oak, .paid_ucredits = 35 });
  g_assert_cmpuint (inf_job_get_spent_ucredits (f.job), ==, 65);
  /* The bill is for 3.5 s, which is longer than the job has existed. */
  g_assert_cmpint (inf_run_get_host (f.run, &oak)->run_us, <, f.now_us);
}

static void
test_worst_case_includes_software_retries (void)
{
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/opt/solver");

  spec->retries = 1;
  g_assert_cmpuint (inf_job_spec_quote (spec, 1000000, G_TIME_SPAN_HOUR) / 1000000, ==,
                    2 * 3600 + 10 * 60);
  g_assert_cmpuint (inf_job_spec_quote (spec, G_MAXINT64, G_TIME_SPAN_HOUR), ==, G_MAXINT64);
  g_assert_cmpuint (inf_job_spec_quote (spec, 1000000, 10 * G_TIME_SPAN_SECOND), ==,
                    (2 * 10 + 10 * 10) * 1000000);
  spec->kind = INF_PROGRAM_BUILTIN;
  /* 6.02 would be printed as 6. */
  g_assert_cmpuint (inf_job_spec_quote (spec, 301000, 10 * G_TIME_SPAN_SECOND), ==, 6100000);
}

static void
test_open_voucher_counts_until_billed (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 2, FALSE);
  inf_job_renew_quote (f.job, 100000);
  job_fixture_advance (&f, INF_JOB_LEASING);
  g_assert_cmpuint (job_fixture_get_status (&f)->price_ucredits, ==, 0);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  g_assert_cmpuint (job_fixture_get_status (&f)->price_ucredits, ==, 20);
  job_fixture_lose (&f, INF_JOB_LOSS_DEAD, "oak", NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  g_assert_cmpstr (job_fixture_plan (&f, "ash elm"), ==, "");
  g_assert_true (inf_cause_is (f.job->cause, INF_CAUSE_ABOVE_MAX_COST));
  g_assert_cmpuint (f.job->cause->free_ucredits, ==, 100000 - 36000);

  inf_job_host_set_paid (f.job->past_hosts->pdata[0], 40);
  g_assert_cmpstr (job_fixture_plan (&f, "ash elm"), ==, "lease ash elm");
}

static void
test_late_top_up_is_no_time_limit (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  f.is_underfunded = TRUE;
  job_fixture_advance (&f, INF_JOB_RUNNING);
  ((InfJobHost *)f.run->hosts->pdata[0])->served_us = 1;
  g_assert_cmpint (inf_run_find_top_up_us (f.run, 3600 * inf_job_host_sum_prices (f.run->hosts)),
                   ==, G_TIME_SPAN_HOUR);
  job_fixture_send (&f, (InfJobEvent){ INF_JOB_EVENT_TOPPED_UP, .limit_us = G_TIME_SPAN_HOUR });
  job_fixture_send (
      &f, (InfJobEvent){ INF_JOB_EVENT_PAID_TIME_OVER, .limit_us = G_TIME_SPAN_HOUR / 2 });
  g_assert_true (inf_cause_is (f.run->cause, INF_CAUSE_OUT_OF_CREDITS));
}

static void
test_reports_progress_and_summary (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (&f, (InfJobEvent){ .type = INF_JOB_EVENT_REPORTED,
                                       .report.fraction = 0.25,
                                       .report.text = "adding\033[2J\n" });
  g_assert_cmpfloat (job_fixture_get_status (&f)->program.progress, ==, 0.25);
  g_assert_cmpstr (inf_run_get_progress_text (f.run), ==, "adding [2J");
  job_fixture_send (&f,
                    (InfJobEvent){ INF_JOB_EVENT_REPORTED, .report.summary = "sum has 7 digits" });
  g_assert_cmpstr (job_fixture_get_status (&f)->program.summary, ==, "sum has 7 digits");
}

static void
test_reports_answer_and_usage (void)
{
  g_auto (JobFixture) f;
  InfPeerId oak = job_fixture_peer ("oak");

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  g_assert_cmpfloat (job_fixture_get_status (&f)->program.progress, ==, -1);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_USAGE, .host = &oak, .usage.cpu_milli = 1900 });
  g_assert_cmpint (inf_run_get_host (f.run, &oak)->in_state.cpu_milli, ==, 1900);
  for (guint i = 1; i <= 2; i++)
    {
      f.now_us += G_TIME_SPAN_MINUTE / 2;
      job_fixture_emit (&f, INF_JOB_EVENT_USAGE, "oak");
      g_assert_cmpint (inf_run_get_host (f.run, &oak)->in_state.is_idle, ==, i == 2);
    }
  job_fixture_send (
      &f, (InfJobEvent){ INF_JOB_EVENT_REPORTED, .report.answer = "5050 Sum of 100 integers" });
  f.now_us += G_USEC_PER_SEC;
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  g_assert_cmpint (inf_run_get_host (f.run, &oak)->in_state.cpu_milli, ==, -1);

  job_fixture_restart (&f);
  g_assert_cmpstr (job_fixture_get_status (&f)->program.answer, ==, "5050");
  g_assert_cmpstr (job_fixture_get_status (&f)->program.answer_label, ==, "Sum of 100 integers");
  g_assert_cmpint (inf_run_get_host (f.run, &oak)->run_us, >=, G_USEC_PER_SEC);
}

static void
assert_exit_reason (int status, const char *line, InfError code, const char *reason,
                    const char *cause)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 3, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (&f, (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED,
                                       .exit.wait_status = status,
                                       .exit.error_line = line });
  assert_actions (f.actions, "stop-meter oak ash, collect oak ash");
  job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "oak");
  job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
  assert_state (&f, "failed");
  assert_reason (&f, reason);
  assert_cause (&f, cause);
  g_assert_cmpint (f.job->error_code, ==, (int)code);
  g_assert_cmpint (job_fixture_get_status (&f)->program.exit_status, ==, status);
}

static void
test_program_that_fails_is_collected_and_not_retried (void)
{
  assert_exit_reason (7 << 8, NULL, INF_ERROR_JOB_FAILED, "the program exited with status 7",
                      "{'code': <'exited'>, 'status': <7>, 'detail': <''>}");
  assert_exit_reason (SIGKILL, NULL, INF_ERROR_JOB_FAILED,
                      "the program was killed by signal 9 (Killed)",
                      "{'code': <'killed'>, 'signal': <9>, 'detail': <''>}");
}

static void
test_has_no_exit_status_until_the_program_exits (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 1, FALSE);
  g_assert_cmpint (job_fixture_get_status (&f)->program.exit_status, ==, -1);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  g_assert_cmpint (job_fixture_get_status (&f)->program.exit_status, ==, -1);

  /* A retry discards the status of the failed attempt. */
  job_fixture_lose (&f, INF_JOB_LOSS_UNREACHABLE, "oak", NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  g_assert_cmpint (job_fixture_get_status (&f)->program.exit_status, ==, 0);
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
  job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
  assert_state (&f, "planning");
  g_assert_cmpint (job_fixture_get_status (&f)->program.exit_status, ==, -1);
}

static void
test_bad_input_has_its_own_code (void)
{
  assert_exit_reason (65 << 8, "numbers.txt:3: expected an integer", INF_ERROR_BAD_DATA,
                      "the program rejected its input (exit status 65): "
                      "numbers.txt:3: expected an integer",
                      "{'code': <'bad-data'>, 'status': <65>,"
                      " 'detail': <''>, 'error-line': <'numbers.txt:3: expected an integer'>}");
  assert_exit_reason (74 << 8, NULL, INF_ERROR_BAD_DATA,
                      "the program could not read or write its files (exit status 74)",
                      "{'code': <'io-error'>, 'status': <74>, 'detail': <''>}");
}

/* The first host should have ended the program, but has not. */
static void
test_time_limit_stops_the_program (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  g_autoptr (InfJobSpec) spec = inf_job_spec_copy (f.job->spec);
  spec->time_limit_us = 1500000;
  inf_job_set_spec (f.job, spec);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  g_assert_cmpint (f.run->deadline_us, ==, f.now_us + 1500000 + 2 * G_TIME_SPAN_MINUTE);
  assert_actions (job_fixture_expire (&f), "terminate oak ash");
  g_assert_cmpint (f.run->deadline_us, ==, f.now_us + 30 * G_USEC_PER_SEC);
  assert_actions (job_fixture_expire (&f), "stop-meter oak ash, stop-program");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL), "collect oak ash");
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "time limit of 1.5 s exceeded");
  assert_cause (&f, "{'code': <'time-limit'>, 'us': <uint64 1500000>, 'other': <'taskadd-1'>}");
  g_assert_cmpint (f.job->error_code, ==, INF_ERROR_TIMED_OUT);
}

static void
test_credits_that_run_out_stop_the_program (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 5, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_OUT_OF_CREDITS, NULL),
                  "stop-meter oak ash, stop-program");
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_advance (&f, INF_JOB_FAILED);
  assert_reason (&f, "out of credits");
  g_assert_cmpint (f.job->error_code, ==, INF_ERROR_NO_CREDITS);
}

/* Checks the actions that a cancel causes in each state, and the replies needed to finish it. */
static void
test_can_be_cancelled_in_every_state (void)
{
  static const char *const first_actions[] = {
    "finished",        "finished",     "release oak ash",   "release oak ash",
    "release oak ash", "stop-program", "terminate oak ash", "settle oak ash",
  };

  for (guint state = INF_JOB_QUEUED; state < INF_JOB_SETTLING; state++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 0, FALSE);
      job_fixture_advance (&f, state);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL),
                      first_actions[state]);
      if (state == INF_JOB_LAUNCHING || state == INF_JOB_RUNNING)
        {
          assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL),
                          state == INF_JOB_RUNNING ? "stop-meter oak ash, collect oak ash"
                                                   : "collect oak ash");
          job_fixture_advance (&f, INF_JOB_SETTLING);
          assert_actions (f.actions,
                          state == INF_JOB_RUNNING ? "settle oak ash" : "release oak ash");
        }
      job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "oak");
      job_fixture_emit (&f, INF_JOB_EVENT_SETTLED, "ash");
      job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
      assert_state (&f, "cancelled");
      assert_reason (&f, state == INF_JOB_COLLECTING
                             ? "cancelled by the submitter after the program ended; outputs not "
                               "yet downloaded were discarded"
                             : "cancelled by the submitter");
    }
}

/* The program has 30 s to exit. A second cancel stops it immediately. */
static void
test_cancelled_program_has_time_to_end (void)
{
  for (guint i = 0; i < 4; i++)
    {
      g_auto (JobFixture) f;
      job_fixture_init (&f, 2, 3, FALSE);
      job_fixture_advance (&f, INF_JOB_RUNNING);
      job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
      g_assert_cmpint (f.run->deadline_us, ==, f.now_us + 30 * G_USEC_PER_SEC);
      if (i == 0)
        job_fixture_expire (&f);
      else if (i == 1)
        job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
      else if (i == 2)
        job_fixture_emit (&f, INF_JOB_EVENT_OUT_OF_CREDITS, NULL);
      else
        job_fixture_emit (&f, INF_JOB_EVENT_TERMINATED, NULL);
      assert_actions (f.actions, "stop-meter oak ash, stop-program");
      job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
      job_fixture_advance (&f, INF_JOB_CANCELLED);
    }
}

/* A host whose owner stopped the job still has the output files. */
static void
test_host_that_stopped_the_job_gives_its_outputs (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_lose (&f, INF_JOB_LOSS_STOPPED, "oak", "paused");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL), "collect oak ash");
  assert_actions (job_fixture_lose (&f, INF_JOB_LOSS_STOPPED, "oak", "paused"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "ash"), "");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_COLLECTED, "oak"), "settle oak ash");
  job_fixture_advance (&f, INF_JOB_FAILED);
}

/* The outcome survives the restart, and the job is not retried. */
static void
test_restart_while_a_program_ends (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 3, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
  job_fixture_restart (&f);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL),
                  "stop-meter oak ash, stop-program");
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  job_fixture_advance (&f, INF_JOB_CANCELLED);
}

static void
test_cancel_while_settling_does_not_undo_success (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_SETTLING);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL), "");
  job_fixture_advance (&f, INF_JOB_DONE);
}

static const char disk_full_error[] = "cannot save the result of taskadd-1: the disk is full";

/* A job is done only when its result is on disk. A save error is reported and can be retried. */
static void
test_is_done_when_result_is_saved (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 3, FALSE);
  job_fixture_advance (&f, INF_JOB_SAVING);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL), "");
  assert_actions (job_fixture_emit_text (&f, INF_JOB_EVENT_SAVE_FAILED, NULL, INF_ERROR_FAILED,
                                         disk_full_error),
                  "finished");
  assert_state (&f, "failed");
  assert_reason (&f, disk_full_error);
  g_assert_cmpstr (f.job->save_error, ==, disk_full_error);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SAVE_REQUESTED, NULL), "save");
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL), "finished");
  assert_state (&f, "done");
  assert_reason (&f, NULL);
  g_assert_null (f.job->save_error);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_SAVE_REQUESTED, NULL), "");
}

static void
test_failed_job_keeps_its_own_reason (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_send (
      &f, (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED, .exit.wait_status = 7 << 8 });
  job_fixture_advance (&f, INF_JOB_SAVING);
  job_fixture_emit_text (&f, INF_JOB_EVENT_SAVE_FAILED, NULL, INF_ERROR_FAILED, disk_full_error);
  assert_state (&f, "failed");
  assert_reason (&f, "the program exited with status 7");
  g_assert_cmpstr (f.job->save_error, ==, disk_full_error);
}

static void
test_cancel_of_a_cancelled_job_cuts_collecting_short (void)
{
  g_auto (JobFixture) f;

  job_fixture_init (&f, 2, 0, FALSE);
  job_fixture_advance (&f, INF_JOB_RUNNING);
  job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL);
  job_fixture_emit (&f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL), "settle oak ash");
}

/* Ends a run that has lost oak, so that another attempt is due. The job does not know it yet. */
static void
end_run_unheard (JobFixture *f)
{
  job_fixture_init (f, 2, 1, FALSE);
  job_fixture_advance (f, INF_JOB_RUNNING);
  job_fixture_lose (f, INF_JOB_LOSS_DEAD, "oak", NULL);
  job_fixture_emit (f, INF_JOB_EVENT_PROGRAM_EXITED, NULL);
  f->holds_end_run = TRUE;
  assert_actions (job_fixture_emit (f, INF_JOB_EVENT_SETTLED, "ash"), "end-run");
  f->holds_end_run = FALSE;
  assert_state (f, "settling");
}

static void
test_cancel_after_the_run_prevents_the_next (void)
{
  for (gboolean restarts = FALSE; restarts <= TRUE; restarts++)
    {
      g_auto (JobFixture) f;

      end_run_unheard (&f);
      assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_CANCEL_REQUESTED, NULL), "");
      if (restarts)
        {
          job_fixture_restart (&f);
          job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL);
        }
      else
        job_fixture_send (&f, (InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = f.run });
      assert_actions (f.actions, "save");
      job_fixture_emit (&f, INF_JOB_EVENT_SAVED, NULL);
      assert_state (&f, "cancelled");
      assert_reason (&f, "cancelled by the submitter");
    }
}

static void
test_restart_after_the_run_ends_it_once (void)
{
  g_auto (JobFixture) f;

  end_run_unheard (&f);
  job_fixture_restart (&f);
  assert_actions (job_fixture_emit (&f, INF_JOB_EVENT_RESTARTED, NULL), "plan");
  g_autoptr (InfRun) first = inf_record_ref (f.run);
  job_fixture_plan (&f, "ash elm");
  assert_actions (job_fixture_send (&f, (InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = first }),
                  "");
  assert_state (&f, "leasing");
  g_assert_cmpuint (f.job->attempt, ==, 2);
  g_assert_cmpuint (f.job->past_hosts->len, ==, 2);
}

static void
test_missing_bill_outlasts_the_attempt (void)
{
  g_auto (JobFixture) f;

  end_run_unheard (&f);
  inf_notices_add (f.run->notices, &(InfCause){ INF_CAUSE_CHECKPOINT_KEEPS_CHANGING });
  job_fixture_send (&f, (InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = f.run });
  job_fixture_plan (&f, "ash elm");
  job_fixture_restart (&f);
  const GPtrArray *notices = job_fixture_get_status (&f)->notices;
  g_assert_cmpuint (notices->len, ==, 1);
  const InfCause *notice = notices->pdata[0];
  g_assert_cmpint (notice->code, ==, INF_CAUSE_BILL_MISSING);
  g_assert_cmpstr (notice->host, ==, "oak");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job/runs-to-completion", test_runs_to_completion);
  g_test_add_func ("/job/step-times", test_records_step_times);
  g_test_add_func ("/job/counts-spent", test_counts_spent_credits);
  g_test_add_func ("/job/worst-case-includes-software-retries",
                   test_worst_case_includes_software_retries);
  g_test_add_func ("/job/open-voucher-counts-until-billed", test_open_voucher_counts_until_billed);
  g_test_add_func ("/job/late-top-up-is-no-time-limit", test_late_top_up_is_no_time_limit);
  g_test_add_func ("/job/progress-and-summary", test_reports_progress_and_summary);
  g_test_add_func ("/job/program-fails", test_program_that_fails_is_collected_and_not_retried);
  g_test_add_func ("/job/no-exit-status-yet", test_has_no_exit_status_until_the_program_exits);
  g_test_add_func ("/job/bad-input", test_bad_input_has_its_own_code);
  g_test_add_func ("/job/time-limit", test_time_limit_stops_the_program);
  g_test_add_func ("/job/out-of-credits", test_credits_that_run_out_stop_the_program);
  g_test_add_func ("/job/cancel-in-every-state", test_can_be_cancelled_in_every_state);
  g_test_add_func ("/job/cancel-gives-time", test_cancelled_program_has_time_to_end);
  g_test_add_func ("/job/outputs-of-a-host-that-stopped",
                   test_host_that_stopped_the_job_gives_its_outputs);
  g_test_add_func ("/job/cancel-and-restart", test_restart_while_a_program_ends);
  g_test_add_func ("/job/cancel-while-settling", test_cancel_while_settling_does_not_undo_success);
  g_test_add_func ("/job/done-when-saved", test_is_done_when_result_is_saved);
  g_test_add_func ("/job/failed-with-save-error", test_failed_job_keeps_its_own_reason);
  g_test_add_func ("/job/cancel-twice", test_cancel_of_a_cancelled_job_cuts_collecting_short);
  g_test_add_func ("/job/reports-answer-and-usage", test_reports_answer_and_usage);
  g_test_add_func ("/job/cancel-after-the-run", test_cancel_after_the_run_prevents_the_next);
  g_test_add_func ("/job/restart-after-the-run", test_restart_after_the_run_ends_it_once);
  g_test_add_func ("/job/missing-bill-outlasts-the-attempt",
                   test_missing_bill_outlasts_the_attempt);
  return g_test_run ();
}
