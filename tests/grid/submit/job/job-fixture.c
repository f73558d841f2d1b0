#include "tests/grid/submit/job/job-fixture.h"
#include "common/record/inf-message.h"

#include <string.h>

#define START_UNIX_US ((gint64)1700000000 * G_USEC_PER_SEC)

InfPeerId
job_fixture_peer (const char *name)
{
  InfPeerId id = { 0 };

  strncpy ((char *)id.bytes, name, sizeof id.bytes - 1);
  return id;
}

void
job_fixture_init (JobFixture *fixture, guint nodes, guint retries, gboolean wait_for_hosts)
{
  const guint8 id[INF_JOB_ID_SIZE_BYTES] = "0123456789abcde";
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_BUILTIN, "taskadd");

  spec->nodes = nodes;
  spec->retries = retries;
  spec->wait_for_hosts = wait_for_hosts;
  spec->is_attached = TRUE;
  spec->max_cost_ucredits = G_MAXINT64;
  *fixture = (JobFixture){ .now_us = 1000 };
  fixture->job = inf_job_new (id, "taskadd-1", spec, START_UNIX_US);
}

static void
clear_status (JobFixture *fixture)
{
  if (fixture->status.hosts)
    inf_job_status_clear (&fixture->status);
  fixture->status = (InfJobStatus){ 0 };
}

void
job_fixture_clear (JobFixture *fixture)
{
  clear_status (fixture);
  g_clear_pointer (&fixture->run, inf_record_unref);
  g_clear_pointer (&fixture->job, inf_record_unref);
  g_clear_pointer (&fixture->actions, g_free);
}

/* Returns: (transfer none): what users see now; valid until the next event or call */
const InfJobStatus *
job_fixture_get_status (JobFixture *fixture)
{
  clear_status (fixture);
  inf_job_status_init (&fixture->status, fixture->job, START_UNIX_US + fixture->now_us);
  return &fixture->status;
}

static void
append_action (GString *text, const InfJobAction *action)
{
  g_string_append_printf (text, "%s%s", text->len > 0 ? ", " : "",
                          inf_job_action_type_to_text (action->type));
  for (guint i = 0; i < action->hosts->len; i++)
    g_string_append_printf (text, " %s", ((InfJobHost *)action->hosts->pdata[i])->name);
}

static void
send_to_job (JobFixture *fixture, const InfJobEvent *event, GString *text)
{
  g_autoptr (GPtrArray) actions
      = inf_job_handle (fixture->job, fixture->now_us, START_UNIX_US + fixture->now_us, event);

  for (guint i = 0; i < actions->len; i++)
    append_action (text, actions->pdata[i]);
}

static void
send_to_run (JobFixture *fixture, const InfJobEvent *event, GString *text)
{
  if (!fixture->run)
    return;
  g_autoptr (GPtrArray) actions
      = inf_run_handle (fixture->run, fixture->now_us, START_UNIX_US + fixture->now_us, event);

  for (guint i = 0; i < actions->len; i++)
    {
      const InfJobAction *action = actions->pdata[i];

      if (action->type == INF_JOB_ACTION_END_RUN && !fixture->holds_end_run)
        send_to_job (fixture, &(InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = fixture->run }, text);
      else
        append_action (text, action);
    }
}

static void
offer_run (JobFixture *fixture, const InfJobEvent *event, GString *text)
{
  send_to_job (fixture, event, text);
  if (!g_ptr_array_find (fixture->job->runs, event->run, NULL))
    return;
  g_clear_pointer (&fixture->run, inf_record_unref);
  fixture->run = inf_record_ref (event->run);
  send_to_run (fixture, &(InfJobEvent){ INF_JOB_EVENT_SUBMITTED }, text);
}

static void
route (JobFixture *fixture, const InfJobEvent *event, GString *text)
{
  gboolean has_run = fixture->job->runs->len > 0;

  switch (event->type)
    {
    case INF_JOB_EVENT_PLANNED:
      offer_run (fixture, event, text);
      return;
    case INF_JOB_EVENT_RESTARTED:
    case INF_JOB_EVENT_RETRY_REQUESTED:
      send_to_job (fixture, event, text);
      if (has_run)
        send_to_run (fixture, event, text);
      return;
    case INF_JOB_EVENT_CANCEL_REQUESTED:
      if (has_run)
        send_to_run (fixture, event, text);
      send_to_job (fixture, event, text);
      return;
    case INF_JOB_EVENT_TICK:
    case INF_JOB_EVENT_BLOCKED:
      if (has_run)
        send_to_run (fixture, event, text);
      else
        send_to_job (fixture, event, text);
      return;
    default:
      if (event->type <= INF_JOB_EVENT_SAVED || event->type == INF_JOB_EVENT_SAVE_FAILED)
        send_to_job (fixture, event, text);
      else
        send_to_run (fixture, event, text);
      return;
    }
}

/* Sends @event to the job, its run or both. Returns: (transfer none): the actions of both */
const char *
job_fixture_send (JobFixture *fixture, InfJobEvent event)
{
  GString *text = g_string_new (NULL);

  route (fixture, &event, text);
  g_free (fixture->actions);
  fixture->actions = g_string_free (text, FALSE);
  return fixture->actions;
}

const char *
job_fixture_emit_text (JobFixture *fixture, InfJobEventType type, const char *host, InfError code,
                       const char *text)
{
  InfPeerId id = job_fixture_peer (host ? host : "");
  InfCause because = { INF_CAUSE_SYSTEM_MESSAGE, .detail = text };
  InfJobEvent event = { type, host ? &id : NULL, .exit = { 0 } };

  if (type == INF_JOB_EVENT_LEASED)
    event.lease.id = (const guint8 *)"the lease of it.";
  else if (inf_job_event_is_failure (&event))
    {
      event.failure.code = code;
      event.failure.message = text;
    }
  else if (text)
    {
      event.reason = text;
      event.because = &because;
    }
  return job_fixture_send (fixture, event);
}

const char *
job_fixture_lose (JobFixture *fixture, InfJobLossKind kind, const char *host, const char *detail)
{
  InfPeerId id = job_fixture_peer (host);

  return job_fixture_send (
      fixture, (InfJobEvent){ INF_JOB_EVENT_HOST_LOST, .host = &id, .loss = { kind, detail } });
}

const char *
job_fixture_emit (JobFixture *fixture, InfJobEventType type, const char *host)
{
  return job_fixture_emit_text (fixture, type, host, INF_ERROR_FAILED, NULL);
}

const char *
job_fixture_plan (JobFixture *fixture, const char *names)
{
  g_auto (GStrv) words = g_strsplit (names, " ", -1);
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  g_autoptr (InfRun) run = inf_run_new (fixture->job);

  for (char **word = words; *word; word++)
    {
      InfPeerId id = job_fixture_peer (*word);
      g_ptr_array_add (hosts, inf_job_host_new (&id, *word, 2, 10));
    }
  inf_run_set_plan (run, hosts, run->limit_us / (fixture->is_underfunded ? 2 : 1));
  return job_fixture_send (fixture, (InfJobEvent){ INF_JOB_EVENT_PLANNED, .run = run });
}

/* Advances the clock to the current state's deadline. */
const char *
job_fixture_expire (JobFixture *fixture)
{
  const InfRun *run = inf_job_get_run (fixture->job);

  fixture->now_us = run ? run->deadline_us : fixture->job->deadline_us;
  g_assert_cmpint (fixture->now_us, <, G_MAXINT64);
  return job_fixture_emit (fixture, INF_JOB_EVENT_TICK, NULL);
}

/* Advances a new job on two hosts, oak and ash, to @state. */
void
job_fixture_advance (JobFixture *fixture, InfJobState state)
{
  static const struct
  {
    InfJobState state;
    InfJobEventType type;
    gboolean is_per_host;
  } steps[] = {
    { INF_JOB_QUEUED, INF_JOB_EVENT_SUBMITTED, FALSE },
    { INF_JOB_PLANNING, INF_JOB_EVENT_PLANNED, FALSE },
    { INF_JOB_LEASING, INF_JOB_EVENT_LEASED, TRUE },
    { INF_JOB_STAGING, INF_JOB_EVENT_STAGED, TRUE },
    { INF_JOB_CHECKING, INF_JOB_EVENT_CHECKED, TRUE },
    { INF_JOB_LAUNCHING, INF_JOB_EVENT_LAUNCHED, FALSE },
    { INF_JOB_RUNNING, INF_JOB_EVENT_PROGRAM_EXITED, FALSE },
    { INF_JOB_COLLECTING, INF_JOB_EVENT_COLLECTED, TRUE },
    { INF_JOB_SETTLING, INF_JOB_EVENT_SETTLED, TRUE },
    { INF_JOB_SAVING, INF_JOB_EVENT_SAVED, FALSE },
  };

  for (guint i = 0; inf_job_get_state (fixture->job) != state; i++)
    {
      g_assert_cmpuint (i, <, G_N_ELEMENTS (steps));
      if (inf_job_get_state (fixture->job) != steps[i].state)
        continue;
      fixture->now_us += 10;
      if (steps[i].type == INF_JOB_EVENT_PLANNED)
        job_fixture_plan (fixture, "oak ash");
      else
        job_fixture_emit (fixture, steps[i].type, steps[i].is_per_host ? "oak" : NULL);
      if (steps[i].is_per_host)
        job_fixture_emit (fixture, steps[i].type, "ash");
    }
}

/* Simulates a node restart: reloads the job and its run, and resets the monotonic clock. */
void
job_fixture_restart (JobFixture *fixture)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) record = inf_message_encode (&inf_job_type, fixture->job);
  InfJob *job = inf_job_decode (record, fixture->job->spec, &error);

  g_assert_no_error (error);
  g_clear_pointer (&fixture->run, inf_record_unref);
  if (inf_job_get_run (fixture->job))
    {
      g_autoptr (GBytes) run = inf_message_encode (&inf_run_type, inf_job_get_run (fixture->job));

      fixture->run = inf_run_decode (run, job);
      g_assert_nonnull (fixture->run);
      g_ptr_array_add (job->runs, inf_record_ref (fixture->run));
    }
  inf_record_unref (fixture->job);
  fixture->job = job;
  fixture->now_us = 5;
}
