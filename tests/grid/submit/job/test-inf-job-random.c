#include "common/record/inf-message.h"
#include "grid/submit/job/inf-job.h"
#include "grid/submit/job/inf-retry-policy.h"

#include <string.h>

/* Checks that a job always finishes with no open lease, running program or active payment,
 * whatever the order of events. From one seed, the simulation replies late, wrongly, twice or
 * never, kills hosts and restarts the node. The bills and open vouchers must never exceed the
 * maximum cost, although the simulated planner ignores it. */

#define N_PEERS 8
#define N_SEEDS 150
#define MAX_STEPS 20000
#define N_FAULTS 25

typedef struct
{
  gint64 due_us;
  InfJobEvent event;
  guint run_number; /* 0 for the job */
  InfPeerId host;
  GPtrArray *plan; /* of InfJobHost, for PLANNED */
} Answer;

typedef struct
{
  GRand *rand;
  InfJob *job;
  /* number → InfRun, for those that this node has had since it started */
  GHashTable *runs;
  gint64 now_us;
  GPtrArray *answers;
  /* "ROUND PEER" → whether that host holds an open lease */
  GHashTable *leases;
  /* the same keys, for hosts that refused explicitly */
  GHashTable *refusals;
  /* the same keys → the bill, or else the highest voucher */
  GHashTable *debts;
  gboolean may_run;
  gboolean is_metering;
  guint n_finished;
  guint n_faults;
} World;

static gboolean
chance (World *world, guint percent)
{
  return (guint)g_rand_int_range (world->rand, 0, 100) < percent;
}

static InfPeerId
peer (guint number)
{
  InfPeerId id = { 0 };

  id.bytes[0] = (guint8)(number + 1);
  return id;
}

static char *
lease_key (guint run_number, const InfPeerId *id)
{
  return g_strdup_printf ("%u %u", run_number, id->bytes[0]);
}

static void
set_lease (World *world, guint run_number, const InfPeerId *id, gboolean is_open)
{
  g_hash_table_insert (world->leases, lease_key (run_number, id), GINT_TO_POINTER (is_open));
}

static Answer *
answer_later (World *world, guint run_number, InfJobEvent event, const InfPeerId *host)
{
  Answer *answer = g_new0 (Answer, 1);
  /* Most replies are prompt, but some miss every deadline. */
  gint64 delay_s = chance (world, 90) ? 5 : 400;

  answer->event = event;
  answer->run_number = run_number;
  answer->due_us = world->now_us + 1
                   + (gint64)g_rand_double_range (world->rand, 0, (double)delay_s * G_USEC_PER_SEC);
  if (host)
    answer->host = *host;
  answer->event.host = host ? &answer->host : NULL;
  g_ptr_array_add (world->answers, answer);
  return answer;
}

static void
plan (World *world)
{
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();
  guint nodes = world->job->spec->nodes;
  guint start = (guint)g_rand_int_range (world->rand, 0, N_PEERS);

  for (guint i = 0; i < N_PEERS && hosts->len < nodes; i++)
    {
      InfPeerId id = peer ((start + i) % N_PEERS);
      if (!inf_job_is_excluded (world->job, &id))
        g_ptr_array_add (hosts, inf_job_host_new (&id, "host", 1, chance (world, 90) ? 1 : 3));
    }
  if (hosts->len == nodes && chance (world, 80))
    {
      Answer *answer = answer_later (world, 0, (InfJobEvent){ INF_JOB_EVENT_PLANNED }, NULL);

      answer->plan = g_steal_pointer (&hosts);
      return;
    }
  InfError code = chance (world, 80) ? INF_ERROR_NO_HOSTS : INF_ERROR_BUSY;
  answer_later (world, 0, (InfJobEvent){ INF_JOB_EVENT_NO_HOSTS, .obstacle.code = code }, NULL);
}

static void
lease (World *world, guint run_number, const InfPeerId *host)
{
  InfJobEvent event
      = { .type = INF_JOB_EVENT_LEASED, .lease.id = (const guint8 *)"0123456789abcdef" };
  guint dice = (guint)g_rand_int_range (world->rand, 0, 100);

  if (dice >= 80)
    event = (InfJobEvent){ INF_JOB_EVENT_LEASE_REFUSED, .failure = { 0 } };
  if (dice >= 80 && dice < 90)
    {
      event.failure.code = INF_ERROR_REFUSED;
      g_hash_table_add (world->refusals, lease_key (run_number, host));
    }
  else if (dice >= 90)
    {
      /* The host granted the lease, but its reply was lost. */
      event.failure.code = INF_ERROR_TIMED_OUT;
      set_lease (world, run_number, host, TRUE);
    }
  if (dice < 95)
    answer_later (world, run_number, event, host);
}

static void
answer_step (World *world, guint run_number, const InfPeerId *host, InfJobEventType good,
             InfJobEventType bad)
{
  InfJobEvent event = { .type = chance (world, 93) ? good : bad };

  if (chance (world, 50) && inf_job_event_is_failure (&event))
    event.failure.code = INF_ERROR_UNREACHABLE;

  if (chance (world, 95))
    answer_later (world, run_number, event, host);
}

static void
exit_later (World *world, guint run_number)
{
  static const int statuses[] = { 0, 0, 0, 1 << 8, 65 << 8, 9 };
  static const char *const missing[] = { "command bc", NULL };

  answer_later (world, run_number,
                (InfJobEvent){ .type = INF_JOB_EVENT_PROGRAM_EXITED,
                               .exit.missing = chance (world, 20) ? missing : NULL,
                               .exit.wait_status = statuses[g_rand_int_range (world->rand, 0, 6)] },
                NULL);
}

static void
launch (World *world, guint run_number)
{
  world->may_run = TRUE;
  answer_step (world, run_number, NULL, INF_JOB_EVENT_LAUNCHED, INF_JOB_EVENT_LAUNCH_FAILED);
  if (chance (world, 90))
    exit_later (world, run_number);
}

static void
close_lease (World *world, guint run_number, const InfPeerId *host)
{
  set_lease (world, run_number, host, FALSE);
  answer_step (world, run_number, host, INF_JOB_EVENT_SETTLED, INF_JOB_EVENT_SETTLE_FAILED);
}

static void
act_on_host (World *world, guint run_number, const InfJobAction *action, const InfJobHost *host)
{
  switch (action->type)
    {
    case INF_JOB_ACTION_LEASE:
      lease (world, run_number, &host->peer_id);
      return;
    case INF_JOB_ACTION_STAGE:
      answer_step (world, run_number, &host->peer_id, INF_JOB_EVENT_STAGED,
                   INF_JOB_EVENT_STAGE_FAILED);
      return;
    case INF_JOB_ACTION_CHECK:
      answer_step (world, run_number, &host->peer_id, INF_JOB_EVENT_CHECKED,
                   INF_JOB_EVENT_CHECK_FAILED);
      return;
    case INF_JOB_ACTION_COLLECT:
      g_assert_false (world->may_run);
      answer_step (world, run_number, &host->peer_id, INF_JOB_EVENT_COLLECTED,
                   INF_JOB_EVENT_COLLECT_FAILED);
      return;
    case INF_JOB_ACTION_SETTLE:
    case INF_JOB_ACTION_RELEASE:
      close_lease (world, run_number, &host->peer_id);
      return;
    case INF_JOB_ACTION_ABANDON:
      set_lease (world, run_number, &host->peer_id, FALSE);
      return;
    default:
      return;
    }
}

static InfRun *
find_run (World *world, guint number)
{
  return g_hash_table_lookup (world->runs, GUINT_TO_POINTER (number));
}

static void send (World *world, guint run_number, const InfJobEvent *event);

static void
act (World *world, guint run_number, const InfJobAction *action)
{
  switch (action->type)
    {
    case INF_JOB_ACTION_PLAN:
      plan (world);
      break;
    case INF_JOB_ACTION_LAUNCH:
      launch (world, run_number);
      break;
    case INF_JOB_ACTION_START_METER:
      world->is_metering = TRUE;
      break;
    case INF_JOB_ACTION_STOP_METER:
      world->is_metering = FALSE;
      break;
    case INF_JOB_ACTION_TERMINATE:
      answer_step (world, run_number, NULL, INF_JOB_EVENT_TERMINATED, INF_JOB_EVENT_TERMINATED);
      break;
    case INF_JOB_ACTION_STOP_PROGRAM:
      world->may_run = FALSE;
      if (chance (world, 90))
        exit_later (world, run_number);
      break;
    case INF_JOB_ACTION_FIND_SOFTWARE:
      answer_step (world, run_number, NULL,
                   inf_retry_policy_can_add_software (find_run (world, run_number))
                       ? INF_JOB_EVENT_SOFTWARE_ADDED
                       : INF_JOB_EVENT_SOFTWARE_NOT_ADDED,
                   INF_JOB_EVENT_SOFTWARE_NOT_ADDED);
      break;
    case INF_JOB_ACTION_END_RUN:
      send (world, 0,
            &(InfJobEvent){ INF_JOB_EVENT_RUN_ENDED, .run = find_run (world, run_number) });
      break;
    case INF_JOB_ACTION_SAVE:
      /* Saving always completes, with or without an error. */
      answer_later (world, 0,
                    (InfJobEvent){ .type = chance (world, 95) ? INF_JOB_EVENT_SAVED
                                                              : INF_JOB_EVENT_SAVE_FAILED },
                    NULL);
      break;
    case INF_JOB_ACTION_FINISHED:
      world->n_finished++;
      break;
    default:
      break;
    }
  for (guint i = 0; i < action->hosts->len; i++)
    act_on_host (world, run_number, action, action->hosts->pdata[i]);
}

/* Returns: (transfer full): what a restart would make of @job and its run */
static InfJob *
reload (const InfJob *job)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) record = inf_message_encode (&inf_job_type, job);
  InfJob *copy = inf_job_decode (record, job->spec, &error);

  g_assert_no_error (error);
  if (inf_job_get_run (job))
    {
      g_autoptr (GBytes) run = inf_message_encode (&inf_run_type, inf_job_get_run (job));

      g_ptr_array_add (copy->runs, inf_run_decode (run, copy));
      g_assert_nonnull (inf_job_get_run (copy));
    }
  return copy;
}

static void
assert_same (const InfRecordType *type, gconstpointer one, gconstpointer other)
{
  g_autoptr (GBytes) before = inf_message_encode (type, one);
  g_autoptr (GBytes) after = inf_message_encode (type, other);

  g_assert_true (g_bytes_equal (before, after));
}

static void
assert_written_down (World *world)
{
  g_autoptr (InfJob) copy = reload (world->job);

  assert_same (&inf_job_type, world->job, copy);
  if (inf_job_get_run (copy))
    assert_same (&inf_run_type, inf_job_get_run (world->job), inf_job_get_run (copy));
}

static void
sign_vouchers (World *world)
{
  const InfRun *run = inf_job_get_run (world->job);

  for (guint i = 0; run && run->state == INF_JOB_RUNNING && i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      g_hash_table_insert (
          world->debts, lease_key (run->number, &host->peer_id),
          GSIZE_TO_POINTER (host->price_ucredits * (guint64)run->funded_us / G_USEC_PER_SEC));
    }
}

/* A host bills any part of its voucher. */
static void
make_bill (World *world, const InfRun *run, InfJobEvent *event)
{
  const InfJobHost *host = inf_run_get_host (run, event->host);

  if (!host || !inf_run_is_active (run) || host->lease != INF_JOB_LEASE_CLOSING)
    return;
  char *key = lease_key (run->number, event->host);
  event->paid_ucredits
      = GPOINTER_TO_SIZE (g_hash_table_lookup (world->debts, key)) / (chance (world, 20) ? 1 : 50);
  g_hash_table_insert (world->debts, key, GSIZE_TO_POINTER (event->paid_ucredits));
}

static void
assert_within_max_cost (World *world)
{
  g_autoptr (GList) debts = g_hash_table_get_values (world->debts);
  guint64 sum = 0;

  for (GList *debt = debts; debt; debt = debt->next)
    sum += GPOINTER_TO_SIZE (debt->data);
  g_assert_cmpuint (sum, <=, world->job->spec->max_cost_ucredits);
}

static gint64
get_deadline_us (World *world)
{
  const InfRun *run = inf_job_get_run (world->job);

  return run ? run->deadline_us : world->job->deadline_us;
}

/* Sends @event to a run, or to the job if @run_number is 0. */
static void
send (World *world, guint run_number, const InfJobEvent *event)
{
  InfRun *run = find_run (world, run_number);
  InfJobEvent sent = *event;

  if (run && sent.type == INF_JOB_EVENT_SETTLED)
    make_bill (world, run, &sent);
  g_autoptr (GPtrArray) actions
      = run ? inf_run_handle (run, world->now_us, world->now_us, &sent)
            : inf_job_handle (world->job, world->now_us, world->now_us, &sent);

  sign_vouchers (world);
  assert_within_max_cost (world);
  assert_written_down (world);
  for (guint i = 0; i < actions->len; i++)
    act (world, run_number, actions->pdata[i]);
}

/* Sends @event to the job's run, if it has one, and then to the job. */
static void
send_to_both (World *world, const InfJobEvent *event)
{
  if (inf_job_get_run (world->job))
    send (world, world->job->n_runs, event);
  send (world, 0, event);
}

static void
start_run (World *world, InfRun *run, InfJobEventType type)
{
  g_hash_table_insert (world->runs, GUINT_TO_POINTER (run->number), inf_record_ref (run));
  send (world, run->number, &(InfJobEvent){ type });
}

static void
offer_run (World *world, const GPtrArray *hosts)
{
  g_autoptr (InfRun) run = inf_run_new (world->job);

  inf_run_set_plan (run, hosts, chance (world, 50) ? G_TIME_SPAN_HOUR : G_TIME_SPAN_MINUTE);
  send (world, 0, &(InfJobEvent){ INF_JOB_EVENT_PLANNED, .run = run });
  if (inf_job_get_run (world->job) == run)
    start_run (world, run, INF_JOB_EVENT_SUBMITTED);
}

static void
answer_free (gpointer data)
{
  Answer *answer = data;

  g_clear_pointer (&answer->plan, g_ptr_array_unref);
  g_free (answer);
}

static void
deliver (World *world, guint index)
{
  Answer *answer = g_ptr_array_steal_index (world->answers, index);

  if (answer->event.type == INF_JOB_EVENT_LEASED)
    set_lease (world, answer->run_number, &answer->host, TRUE);
  if (answer->event.type == INF_JOB_EVENT_PROGRAM_EXITED
      && answer->run_number == world->job->n_runs)
    world->may_run = FALSE;
  if (answer->plan)
    offer_run (world, answer->plan);
  else
    send (world, answer->run_number, &answer->event);
  answer_free (answer);
}

/* The cancel is stored, perhaps only in the run, but its actions are not performed. */
static void
cancel_before_crash (World *world)
{
  const InfJobEvent event = { .type = INF_JOB_EVENT_CANCEL_REQUESTED };
  InfRun *run = inf_job_get_run (world->job);

  if (run)
    g_ptr_array_unref (inf_run_handle (run, world->now_us, world->now_us, &event));
  if (!run || chance (world, 50))
    g_ptr_array_unref (inf_job_handle (world->job, world->now_us, world->now_us, &event));
  if (inf_job_is_finished (world->job))
    world->n_finished++;
}

/* Restarts the node, possibly between storing the job and performing its actions. */
static void
restart (World *world)
{
  if (chance (world, 50))
    cancel_before_crash (world);
  InfJob *job = reload (world->job);
  g_hash_table_remove_all (world->runs);
  inf_record_unref (world->job);
  world->job = job;
  for (guint i = 0; i < world->answers->len; i++)
    {
      const Answer *answer = world->answers->pdata[i];
      g_autofree char *key = lease_key (answer->run_number, &answer->host);
      /* A lease that was closed before its grant arrived is unknown after a restart, and
       * expires. */
      if (answer->event.type == INF_JOB_EVENT_LEASED && !g_hash_table_contains (world->leases, key))
        set_lease (world, answer->run_number, &answer->host, TRUE);
    }
  g_ptr_array_set_size (world->answers, 0);
  world->is_metering = FALSE;
  send (world, 0, &(InfJobEvent){ .type = INF_JOB_EVENT_RESTARTED });
  if (inf_job_get_run (job))
    start_run (world, inf_job_get_run (job), INF_JOB_EVENT_RESTARTED);
}

static const InfJobEvent faults[] = {
  { INF_JOB_EVENT_CANCEL_REQUESTED, .reason = "a fault" },
  { INF_JOB_EVENT_PLANNED },
  { INF_JOB_EVENT_HOST_LOST, .loss = { INF_JOB_LOSS_DEAD, "a fault" } },
  { INF_JOB_EVENT_HOST_LOST, .loss = { INF_JOB_LOSS_DEAD, "a fault" } },
  { INF_JOB_EVENT_HOST_LOST, .loss = { INF_JOB_LOSS_UNREACHABLE, "a fault" } },
  { INF_JOB_EVENT_HOST_LOST, .loss = { INF_JOB_LOSS_STOPPED, "a fault" } },
  { INF_JOB_EVENT_OUT_OF_CREDITS, .reason = "a fault" },
  { INF_JOB_EVENT_REPORTED, .report = { "a fault", 0.5 } },
  { INF_JOB_EVENT_TRANSFER_PROGRESS, .transfer = { "a fault", 0.5 } },
  { INF_JOB_EVENT_REPORTED, .report.summary = "a fault" },
  { INF_JOB_EVENT_SPENT, .spent.ucredits = 1 },
  { INF_JOB_EVENT_TICK },
  { INF_JOB_EVENT_LEASED, .lease.id = (const guint8 *)"0123456789abcdef" },
  { INF_JOB_EVENT_LEASE_REFUSED, .failure = { INF_ERROR_UNREACHABLE, "a fault" } },
  { INF_JOB_EVENT_STAGED },
  { INF_JOB_EVENT_CHECKED },
  { INF_JOB_EVENT_COLLECTED },
  { INF_JOB_EVENT_COLLECT_FAILED, .failure = { INF_ERROR_UNREACHABLE, "a fault" } },
  { INF_JOB_EVENT_SETTLED, .paid_ucredits = 1 },
  { INF_JOB_EVENT_SETTLE_FAILED, .failure = { INF_ERROR_UNREACHABLE, "a fault" } },
  { INF_JOB_EVENT_RESTARTED },
  { INF_JOB_EVENT_NODE_STOPPING, .reason = "a fault" },
  { INF_JOB_EVENT_PAID_TIME_OVER },
  { INF_JOB_EVENT_TOPPED_UP, .limit_us = G_TIME_SPAN_DAY },
};

static void
inject_fault (World *world)
{
  guint run_number = world->job->n_runs;
  InfPeerId id = peer ((guint)g_rand_int_range (world->rand, 0, N_PEERS));
  InfJobEvent event = faults[g_rand_int_range (world->rand, 0, G_N_ELEMENTS (faults))];

  event.host = &id;
  world->n_faults--;
  if (event.type == INF_JOB_EVENT_RESTARTED)
    {
      restart (world);
      return;
    }
  if (event.type == INF_JOB_EVENT_PLANNED)
    {
      plan (world);
      return;
    }
  if (event.type == INF_JOB_EVENT_CANCEL_REQUESTED || event.type == INF_JOB_EVENT_TICK)
    {
      send_to_both (world, &event);
      return;
    }
  if (run_number > 0 && chance (world, 30))
    run_number--;
  if (!find_run (world, run_number))
    return;
  g_autofree char *key = lease_key (run_number, &id);
  if (event.type == INF_JOB_EVENT_LEASED)
    {
      /* Grants may be duplicated or late, but only come from a host that was asked and did not
       * refuse. */
      if (!g_hash_table_contains (world->leases, key)
          || g_hash_table_contains (world->refusals, key))
        return;
      set_lease (world, run_number, &id, TRUE);
    }
  /* A host only confirms a settlement if it has closed the lease. */
  if (event.type == INF_JOB_EVENT_SETTLED && g_hash_table_lookup (world->leases, key))
    return;
  send (world, run_number, &event);
}

static void
step (World *world)
{
  gint64 next_us = get_deadline_us (world);
  guint found = G_MAXUINT;

  g_assert_true (world->job->stage == INF_JOB_STAGE_SAVING || next_us < G_MAXINT64);
  if (world->n_faults > 0 && chance (world, 15))
    {
      inject_fault (world);
      return;
    }
  if (world->job->is_queued && world->answers->len == 0 && chance (world, 90))
    {
      plan (world);
      return;
    }
  for (guint i = 0; i < world->answers->len; i++)
    {
      const Answer *answer = world->answers->pdata[i];
      if (answer->due_us < next_us)
        {
          next_us = answer->due_us;
          found = i;
        }
    }
  world->now_us = MAX (world->now_us, next_us);
  if (found != G_MAXUINT)
    deliver (world, found);
  else
    send_to_both (world, &(InfJobEvent){ .type = INF_JOB_EVENT_TICK });
}

static void
assert_all_is_over (World *world)
{
  GHashTableIter iter;
  gpointer key, is_open;

  g_assert_cmpuint (world->n_finished, ==, 1);
  g_assert_false (world->may_run);
  g_assert_false (world->is_metering);
  g_hash_table_iter_init (&iter, world->leases);
  while (g_hash_table_iter_next (&iter, &key, &is_open))
    if (is_open)
      g_test_message ("lease left open: %s", (const char *)key);
  g_hash_table_iter_init (&iter, world->leases);
  while (g_hash_table_iter_next (&iter, &key, &is_open))
    g_assert_null (is_open);
}

static InfJobState
live_one_life (guint32 seed)
{
  const guint8 id[INF_JOB_ID_SIZE_BYTES] = { 1 };
  g_autoptr (GRand) rand = g_rand_new_with_seed (seed);
  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/opt/solver");
  g_autoptr (GPtrArray) answers = g_ptr_array_new_with_free_func (answer_free);
  g_autoptr (GHashTable) leases = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) refusals = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) debts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GHashTable) runs = g_hash_table_new_full (NULL, NULL, NULL, inf_record_unref);
  World world = { .rand = rand,
                  .runs = runs,
                  .now_us = 1,
                  .answers = answers,
                  .leases = leases,
                  .refusals = refusals,
                  .debts = debts,
                  .n_faults = N_FAULTS };

  spec->nodes = (guint)g_rand_int_range (rand, 1, 5);
  spec->retries = (guint)g_rand_int_range (rand, 0, 3);
  spec->wait_for_hosts = g_rand_boolean (rand);
  spec->is_attached = TRUE;
  spec->max_cost_ucredits = 3600 * spec->nodes + (guint)g_rand_int_range (rand, 0, 4000);
  world.job = inf_job_new (id, "job-1", spec, 1);
  send (&world, 0, &(InfJobEvent){ .type = INF_JOB_EVENT_SUBMITTED });
  for (guint i = 0; !inf_job_is_finished (world.job); i++)
    {
      g_assert_cmpuint (i, <, MAX_STEPS);
      step (&world);
    }
  while (world.answers->len > 0)
    deliver (&world, 0);
  assert_all_is_over (&world);
  InfJobState state = inf_job_get_state (world.job);
  g_hash_table_remove_all (runs);
  inf_record_unref (world.job);
  return state;
}

static void
test_always_ends_with_everything_closed (void)
{
  guint n_states[INF_JOB_N_STATES] = { 0 };

  for (guint32 seed = 1; seed <= N_SEEDS; seed++)
    {
      g_test_message ("seed %u", seed);
      n_states[live_one_life (seed)]++;
    }
  /* Make sure that the simulation reaches every final state. */
  for (guint state = INF_JOB_DONE; state < INF_JOB_N_STATES; state++)
    g_assert_cmpuint (n_states[state], >, N_SEEDS / 20);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job/random/always-ends", test_always_ends_with_everything_closed);
  return g_test_run ();
}
