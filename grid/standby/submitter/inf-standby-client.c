#include "grid/standby/submitter/inf-standby-client.h"

#include "common/inf-db.h"
#include "discovery/identity/inf-node-name.h"
#include "grid/lease/inf-lease-control.h"
#include "grid/lease/inf-standby-note.h"
#include "grid/standby/submitter/inf-handback.h"
#include "grid/standby/submitter/inf-prepayment.h"
#include "grid/standby/submitter/inf-queue-copier.h"
#include "grid/standby/submitter/inf-standby-choice.h"
#include "grid/standby/submitter/inf-standby-contact.h"
#include "grid/standby/submitter/inf-standby-report.h"

#include <string.h>

/* Each tick surveys the queue, and starts the first of these steps that is due. Only one runs at a
 * time.
 *
 *  1. Without a standby, or after waiting for it in vain: choose one, and prepay it.
 *  2. If it has taken over: hand its runs back.
 *  3. If it is no longer wanted or needed: forget it. Its lease is then closed.
 *  4. If the prepayment is too small, too large or too old: pay.
 *  5. If its copy is outdated: make and send another.
 *
 * A job that the standby may have starts no run while that may be acting. */

#define RECORD_NAME "standby"
#define TICK_MS 200
#define IDLE_TICK_MS 1000
/* Copying takes at most a fifth of the time. */
#define PAUSE_PER_COPY_TIME 4
#define MIN_PAUSE_US (500 * G_TIME_SPAN_MILLISECOND)
#define MAX_PAUSE_US (20 * G_TIME_SPAN_SECOND)
#define RETRY_US (2 * G_TIME_SPAN_SECOND)
#define CHOICE_RETRY_US (10 * G_TIME_SPAN_SECOND)
/* After this many failures in a row, a standby is avoided for a while. */
#define MAX_FAILURES 3
#define MAX_FAILED_HANDBACKS 20 /* with errors that may pass */
#define AVOID_US (5 * G_TIME_SPAN_MINUTE)
/* A standby can end its lease and bill nothing, but claim the voucher later. So it gets only this
 * many fresh starts in a day, unless another job comes to need a standby. */
#define MAX_FIRST_LEASES 3
#define MAX_RELEASE_WAIT_US (5 * G_TIME_SPAN_SECOND)
#define MAX_ANNOUNCEMENT_US (30 * G_TIME_SPAN_SECOND)
#define FLUSH_US (10 * G_TIME_SPAN_SECOND)

static const InfField record_fields[] = {
  { "id", INF_FIXED_BYTES (InfStandbyRecord, id) },
  { "grid", INF_FIXED_BYTES (InfStandbyRecord, grid) },
  { "lease", INF_BYTES (InfStandbyRecord, lease), .flags = INF_FIELD_NULLABLE },
  { "job-ids", INF_STRV (InfStandbyRecord, job_ids), .max = G_MAXINT32 },
};

const InfRecordType inf_standby_record_type
    = { "own standby", INF_FIELDS (InfStandbyRecord, record_fields), .max_size_bytes = 16 << 20 };

/* A standby that has failed. */
typedef struct
{
  gint64 until_us;
  InfStandbyNeed need;
} Avoidance;

/* A standby's recent leases that have not replaced another. */
typedef struct
{
  gint64 until_us;
  guint n_leases;
} FirstLeases;

struct _InfStandbyClient
{
  GObject parent;

  InfJobQueue *queue;
  InfJobContext *context;
  InfStandbyStore *store;
  char *setting;
  InfQueueCopier *copier;
  InfPrepayment *prepayment;
  InfStandbyContact *contact; /* NULL without a standby */
  GHashTable *job_ids;        /* as in InfStandbyRecord */
  InfObject confirmed;        /* the last copy that the standby has accepted */
  InfStamp confirmed_stamp;
  gint64 epoch; /* of the last handback, until the next copy has been accepted */

  GCancellable *step; /* NULL unless one is running */
  InfHandback *handback;
  gint64 step_began_us;
  gint64 next_step_us;
  guint n_failures;
  guint n_failed_handbacks;
  GHashTable *avoided;      /* InfPeerId → Avoidance */
  GHashTable *first_leases; /* InfPeerId → FirstLeases */
  InfStandbyNeed refusal;   /* why the last choice has found nobody */
  gint64 releasing_us;      /* since when a job is being released, or 0 */
  bool is_away;             /* this node sleeps or stops */
  bool is_stopped;
  GTask *flush;
  gint64 flush_end_us;

  InfAwayReport away;
  GBytes *announced; /* the last view */
  guint timer;
  guint timer_ms;
};

G_DEFINE_FINAL_TYPE (InfStandbyClient, inf_standby_client, G_TYPE_OBJECT)

static void
inf_standby_client_finalize (GObject *object)
{
  InfStandbyClient *self = INF_STANDBY_CLIENT (object);

  g_bytes_unref (self->announced);
  inf_away_report_clear (&self->away);
  g_hash_table_unref (self->first_leases);
  g_hash_table_unref (self->avoided);
  g_hash_table_unref (self->job_ids);
  g_clear_object (&self->contact);
  g_object_unref (self->prepayment);
  g_object_unref (self->copier);
  g_free (self->setting);
  inf_standby_store_unref (self->store);
  g_object_unref (self->queue);
  G_OBJECT_CLASS (inf_standby_client_parent_class)->finalize (object);
}

static void
inf_standby_client_class_init (InfStandbyClientClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_standby_client_finalize;
  g_signal_new ("changed", INF_TYPE_STANDBY_CLIENT, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 0);
}

static void
inf_standby_client_init (InfStandbyClient *self)
{
  self->setting = g_strdup (INF_STANDBY_NONE);
  self->job_ids = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  self->avoided = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  self->first_leases = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
}

static const InfPeerId *
get_own_id (InfStandbyClient *self)
{
  return inf_keypair_get_peer_id (self->context->keypair);
}

static gboolean
save (InfStandbyClient *self)
{
  InfLease *lease = self->prepayment->lease;
  g_autofree char **ids = (char **)g_hash_table_get_keys_as_array (self->job_ids, NULL);
  InfStandbyRecord record = { .grid = self->context->grid_id, .job_ids = ids };

  if (!lease)
    return inf_standby_store_remove (self->store, get_own_id (self), NULL);
  inf_peer_id_of_key (&inf_lease_get_terms (lease)->host, &record.id);
  record.lease = inf_lease_get_bytes (lease);
  return inf_standby_store_put (self->store, get_own_id (self), RECORD_NAME,
                                &inf_standby_record_type, &record, NULL);
}

static bool
is_named (InfStandbyClient *self)
{
  return !g_str_equal (self->setting, INF_STANDBY_AUTO);
}

static guint
count_first_leases (InfStandbyClient *self, const InfPeerId *id)
{
  const FirstLeases *recent = g_hash_table_lookup (self->first_leases, id);

  return recent && g_get_monotonic_time () < recent->until_us ? recent->n_leases : 0;
}

static bool
resolve_setting (InfStandbyClient *self, InfPeerId *ret_id)
{
  return inf_node_name_resolve (inf_gossip_get_membership (self->context->gossip), self->setting,
                                ret_id, NULL);
}

/* Returns why the user's setting rules out @id, or %INF_NEED_NONE. */
static InfStandbyNeed
check_setting (InfStandbyClient *self, const InfPeerId *id)
{
  InfPeerId named;

  if (g_str_equal (self->setting, INF_STANDBY_NONE))
    return INF_NEED_STANDBY_OFF;
  if (is_named (self) && !(resolve_setting (self, &named) && inf_peer_id_equal (&named, id)))
    return INF_NEED_NO_STANDBY;
  return INF_NEED_NONE;
}

/* A name can become unknown or ambiguous without the user's doing, so that does not count. */
static bool
is_turned_off (InfStandbyClient *self, const InfPeerId *id)
{
  InfPeerId named;

  return g_str_equal (self->setting, INF_STANDBY_NONE)
         || (is_named (self) && resolve_setting (self, &named) && !inf_peer_id_equal (&named, id));
}

/* Returns why @id must not be the standby now, or %INF_NEED_NONE. */
static InfStandbyNeed
check_candidate (InfStandbyClient *self, const InfPeerId *id)
{
  const Avoidance *avoidance = g_hash_table_lookup (self->avoided, id);
  InfStandbyNeed need = check_setting (self, id);
  bool has_lease = self->prepayment->lease && !inf_standby_contact_is_lost (self->contact)
                   && inf_peer_id_equal (&self->contact->id, id);

  if (need != INF_NEED_NONE)
    return need;
  if (!has_lease && count_first_leases (self, id) >= MAX_FIRST_LEASES)
    return INF_NEED_NO_STANDBY;
  return avoidance && g_get_monotonic_time () < avoidance->until_us ? avoidance->need
                                                                    : INF_NEED_NONE;
}

static bool
is_candidate (InfStandbyClient *self, const InfPeerInfo *info)
{
  return !info->is_self && info->state == INF_PEER_ALIVE && info->slots_total > 0
         && check_candidate (self, &info->id) == INF_NEED_NONE;
}

static bool
has_candidate (InfStandbyClient *self)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->context->gossip);

  for (guint i = 0; i < peers->len; i++)
    if (is_candidate (self, peers->pdata[i]))
      return true;
  return false;
}

static bool
has_standby (InfStandbyClient *self)
{
  return self->contact && !inf_standby_contact_is_lost (self->contact);
}

/* @is_choosing: whether to ignore that the last choice has failed */
static void
update_survey (InfStandbyClient *self, bool is_choosing)
{
  InfSurveyRules rules = { .is_named = is_named (self),
                           .is_urgent = self->flush != NULL,
                           .copied_ids = self->job_ids };

  if (has_standby (self))
    {
      rules.standby = &self->contact->id;
      rules.refusal = check_candidate (self, rules.standby);
      if (inf_standby_contact_is_recent (self->contact) && !self->contact->status.is_willing)
        rules.refusal = rules.refusal ?: INF_NEED_NO_STANDBY;
    }
  else if (g_str_equal (self->setting, INF_STANDBY_NONE))
    rules.refusal = INF_NEED_STANDBY_OFF;
  else if (!is_choosing)
    rules.refusal = self->refusal ?: (has_candidate (self) ? INF_NEED_NONE : INF_NEED_NO_STANDBY);
  inf_queue_survey_update (self->copier->survey, &rules);
}

/* Returns whether the standby may have runs that this node does not know. */
static bool
is_returning (InfStandbyClient *self)
{
  if (!self->contact || g_hash_table_size (self->job_ids) == 0)
    return false;
  if (self->is_away)
    return true;
  if (!inf_standby_contact_is_recent (self->contact))
    return !inf_standby_contact_is_lost (self->contact);
  return self->contact->status.has_acted && self->epoch == 0;
}

static bool
has_copy (InfStandbyClient *self)
{
  return self->contact && inf_object_is_known (&self->confirmed)
         && inf_object_equal (&self->contact->status.copy, &self->confirmed)
         && !self->contact->status.has_acted;
}

static bool
is_ready (InfStandbyClient *self)
{
  const InfQueueSurvey *survey = self->copier->survey;

  return has_copy (self) && inf_standby_contact_is_good (self->contact) && !survey->is_incomplete
         && survey->stamp.essential == self->confirmed_stamp.essential;
}

static InfStandbyView *
make_view (InfStandbyClient *self)
{
  bool is_confirmed = is_ready (self);
  InfStandbyView *view = inf_standby_report_make (self->copier->survey, &self->away,
                                                  is_confirmed ? &self->contact->status : NULL);

  if (view->n_running + view->n_waiting == 0 && !self->handback)
    view->state = INF_STANDBY_IDLE;
  else if (is_returning (self))
    view->state = INF_STANDBY_RETURNING;
  else if (view->n_needs > 0)
    view->state = INF_STANDBY_NEEDED;
  else
    view->state = is_confirmed && self->copier->survey->n_wanted > 0 ? INF_STANDBY_READY
                                                                     : INF_STANDBY_COPYING;
  if (!has_standby (self) || view->state == INF_STANDBY_IDLE)
    return view;
  const InfMember *member = inf_membership_lookup (
      inf_gossip_get_membership (self->context->gossip), &self->contact->id);
  if (member
      && (view->state == INF_STANDBY_RETURNING || inf_standby_contact_is_good (self->contact)))
    inf_set_string (&view->name, g_strdup (member->name));
  view->left_bytes = self->step ? self->contact->status.left_bytes : 0;
  return view;
}

/* Returns: (transfer full): the state of this very moment */
InfStandbyView *
inf_standby_client_describe (InfStandbyClient *self)
{
  update_survey (self, false);
  return make_view (self);
}

static gboolean on_timer (gpointer user_data);

static void
set_timer (InfStandbyClient *self, guint interval_ms)
{
  if (self->timer != 0 && self->timer_ms == interval_ms)
    return;
  g_clear_handle_id (&self->timer, g_source_remove);
  self->timer_ms = interval_ms;
  self->timer = g_timeout_add (interval_ms, on_timer, self);
}

static void
wake (InfStandbyClient *self)
{
  if (!self->is_away)
    set_timer (self, TICK_MS);
}

static void
stop_handback (InfStandbyClient *self)
{
  if (self->handback)
    inf_handback_stop (self->handback);
  g_clear_object (&self->handback);
}

/* No step may be running. @has_quit: whether it is the standby that wants this */
static void
forget_standby (InfStandbyClient *self, bool has_quit)
{
  InfExpectedBill expected = INF_BILL_UNKNOWN;

  if (has_quit)
    expected = INF_BILL_BELIEVED;
  else if (self->contact && inf_standby_contact_is_recent (self->contact))
    expected = INF_BILL_REPORTED;
  if (has_quit && count_first_leases (self, &self->contact->id) >= MAX_FIRST_LEASES)
    g_message ("a standby has ended too many leases, and gets no jobs for a day");
  stop_handback (self);
  if (self->contact)
    {
      inf_standby_contact_stop (self->contact);
      g_signal_handlers_disconnect_by_data (self->contact, self);
    }
  g_clear_object (&self->contact);
  inf_prepayment_give_up (self->prepayment, expected);
  inf_queue_copier_forget (self->copier);
  g_hash_table_remove_all (self->job_ids);
  self->confirmed = (InfObject){ 0 };
  self->epoch = 0;
  self->n_failures = 0;
  self->n_failed_handbacks = 0;
  save (self);
}

static void
on_replied (InfStandbyContact *contact, InfStandbyClient *self)
{
  inf_prepayment_note_status (self->prepayment, &contact->status);
  if (!contact->status.has_acted)
    self->epoch = 0;
  wake (self);
}

static void
on_forgotten (InfStandbyContact *contact, InfStandbyClient *self)
{
  if (self->step)
    g_cancellable_cancel (self->step);
  else
    forget_standby (self, true);
}

static void
on_was_away (InfStandbyContact *contact, InfStandbyClient *self)
{
  inf_prepayment_note_absence (self->prepayment);
}

static void
set_standby (InfStandbyClient *self, const InfPeerId *id)
{
  self->contact = inf_standby_contact_new (self->context, id);
  g_signal_connect (self->contact, "replied", G_CALLBACK (on_replied), self);
  g_signal_connect (self->contact, "forgotten", G_CALLBACK (on_forgotten), self);
  g_signal_connect (self->contact, "was-away", G_CALLBACK (on_was_away), self);
}

static GCancellable *
begin_step (InfStandbyClient *self)
{
  self->step = g_cancellable_new ();
  self->step_began_us = g_get_monotonic_time ();
  g_object_ref (self);
  return self->step;
}

static void
avoid (InfStandbyClient *self, const InfPeerId *id, const GError *error)
{
  const Avoidance avoidance
      = { g_get_monotonic_time () + AVOID_US,
          error->code == INF_ERROR_TOO_LARGE ? INF_NEED_SPACE : INF_NEED_NO_STANDBY };

  g_message ("a standby has failed: %s", error->message);
  g_hash_table_replace (self->avoided, inf_peer_id_copy (id),
                        g_memdup2 (&avoidance, sizeof avoidance));
}

/* Releases the step's reference. @error: (nullable) */
static void
end_step (InfStandbyClient *self, const GError *error)
{
  g_clear_object (&self->step);
  if (error && !inf_error_is_cancelled (error))
    {
      g_debug ("standby: %s", error->message);
      self->next_step_us = g_get_monotonic_time () + RETRY_US;
      if (self->contact && !inf_error_is_unreachable (error) && ++self->n_failures >= MAX_FAILURES)
        avoid (self, &self->contact->id, error);
    }
  wake (self);
  g_object_unref (self);
}

static void
on_paid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfStandbyClient *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfStandbyStatus) status = inf_prepayment_pay_finish (result, &error);

  if (status && self->contact)
    inf_standby_contact_note_status (self->contact, status);
  end_step (self, error);
}

static void
on_overbilled (InfPrepayment *prepayment, const InfPeerId *standby, InfStandbyClient *self)
{
  const Avoidance avoidance = { G_MAXINT64, INF_NEED_NO_STANDBY };

  g_message ("a standby has billed more than it had reported, and gets no more jobs");
  g_hash_table_replace (self->avoided, inf_peer_id_copy (standby),
                        g_memdup2 (&avoidance, sizeof avoidance));
}

static gboolean
on_lease_changed (InfPrepayment *prepayment, gboolean is_first, InfStandbyClient *self)
{
  InfPeerId id;

  inf_peer_id_of_key (&inf_lease_get_terms (prepayment->lease)->host, &id);
  if (is_first)
    {
      const FirstLeases recent
          = { g_get_monotonic_time () + G_TIME_SPAN_DAY, count_first_leases (self, &id) + 1 };

      g_hash_table_replace (self->first_leases, inf_peer_id_copy (&id),
                            g_memdup2 (&recent, sizeof recent));
    }
  if (!self->contact)
    set_standby (self, &id);
  return save (self);
}

static void
on_first_paid (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfStandbyClient *self = user_data;

  /* Otherwise the same host would be chosen again at once. */
  if (!self->contact)
    self->refusal = INF_NEED_NO_STANDBY;
  on_paid (source, result, self);
}

static void
on_chosen (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfStandbyClient *self = user_data;
  g_autofree InfStandbyCandidate *chosen = inf_standby_choose_finish (result);

  if (g_cancellable_is_cancelled (self->step) || has_standby (self))
    {
      end_step (self, NULL);
      return;
    }
  if (!chosen)
    {
      self->refusal = INF_NEED_NO_STANDBY;
      self->next_step_us = g_get_monotonic_time () + CHOICE_RETRY_US;
      end_step (self, NULL);
      return;
    }
  self->refusal = INF_NEED_NONE;
  forget_standby (self, false);
  update_survey (self, true);
  inf_prepayment_pay_async (self->prepayment, &chosen->id, self->copier->survey->cost_ucredits,
                            self->step, on_first_paid, self);
}

/* Each job resets the count once after its release, because this node itself may end a lease
 * between two jobs. */
static void
note_new_jobs (InfStandbyClient *self)
{
  const GPtrArray *jobs = self->copier->survey->jobs;

  for (guint i = 0; i < jobs->len; i++)
    {
      InfSurveyedJob *surveyed = jobs->pdata[i];

      if (surveyed->has_had_choice || !inf_surveyed_job_is_wanted (surveyed)
          || surveyed->job->stage == INF_JOB_STAGE_HELD)
        continue;
      surveyed->has_had_choice = true;
      g_hash_table_remove_all (self->first_leases);
    }
}

static void
choose (InfStandbyClient *self)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->context->gossip);
  g_autoptr (GArray) candidates = g_array_new (FALSE, FALSE, sizeof (InfStandbyCandidate));
  InfStandbyNeed refusal = INF_NEED_NO_STANDBY;

  update_survey (self, true);
  if (self->copier->survey->n_wanted == 0)
    {
      self->refusal = INF_NEED_NONE;
      return;
    }
  note_new_jobs (self);
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      InfStandbyCandidate candidate = { info->id };

      if (check_candidate (self, &info->id) == INF_NEED_SPACE)
        refusal = INF_NEED_SPACE;
      if (!is_candidate (self, info))
        continue;
      candidate.n_jobs
          = inf_queue_survey_count_allowed (self->copier->survey, &info->id, is_named (self));
      if (candidate.n_jobs > 0)
        g_array_append_val (candidates, candidate);
      else
        refusal = INF_NEED_EXCLUDED;
    }
  if (candidates->len > 0)
    inf_standby_choose_async (self->context, candidates, begin_step (self), on_chosen, self);
  else
    {
      self->refusal = refusal;
      self->next_step_us = g_get_monotonic_time () + RETRY_US;
    }
}

/* @keeps_old: whether the standby may still have the jobs of its last copy */
static gboolean
note_copied_jobs (InfStandbyClient *self, bool keeps_old)
{
  const GPtrArray *jobs = self->copier->jobs;
  guint n_before = g_hash_table_size (self->job_ids);

  if (!keeps_old)
    g_hash_table_remove_all (self->job_ids);
  for (guint i = 0; i < jobs->len; i++)
    g_hash_table_add (self->job_ids, g_strdup (((InfSurveyedJob *)jobs->pdata[i])->job->id_text));
  return g_hash_table_size (self->job_ids) == n_before || save (self);
}

static void
confirm (InfStandbyClient *self)
{
  inf_queue_copier_end_upload (self->copier, true);
  self->confirmed = self->copier->copy;
  self->confirmed_stamp = self->copier->stamp;
  self->n_failures = 0;
  note_copied_jobs (self, false);
}

static void
on_put (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfStandbyClient *self = user_data;
  g_autoptr (InfStandbyStatus) status = NULL;
  g_autoptr (GError) error = NULL;

  if (inf_rpc_call_finish (result, &status, &error))
    {
      confirm (self);
      inf_standby_contact_note_status (self->contact, status);
    }
  else
    {
      inf_queue_copier_end_upload (self->copier, false);
      /* The standby may have accepted it, or have taken over again. */
      self->confirmed = (InfObject){ 0 };
      if (error->code == INF_ERROR_BUSY)
        self->epoch = 0;
    }
  end_step (self, error);
}

static void
on_copied (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfStandbyClient *self = user_data;
  gint64 now_us = g_get_monotonic_time ();
  g_autoptr (GError) error = NULL;

  self->next_step_us
      = now_us
        + CLAMP (PAUSE_PER_COPY_TIME * (now_us - self->step_began_us), MIN_PAUSE_US, MAX_PAUSE_US);
  if (!g_task_propagate_boolean (G_TASK (result), &error) || !note_copied_jobs (self, true))
    {
      end_step (self, error);
      return;
    }
  if (has_copy (self) && inf_object_equal (&self->confirmed, &self->copier->copy))
    {
      confirm (self);
      end_step (self, NULL);
      return;
    }
  g_autoptr (GBytes) note = inf_standby_note_sign (
      self->context->keypair, &self->contact->id,
      self->prepayment->lease ? inf_lease_get_terms (self->prepayment->lease)->expires_unix_us
                              : g_get_real_time () + G_TIME_SPAN_HOUR);
  inf_rpc_call_async (self->context->links, &self->contact->id, &inf_method_standby_put,
                      &(InfStandbyPut){ self->copier->copy, note, self->epoch }, self->step, on_put,
                      self);
}

static void
on_handed_back (InfHandback *handback, const GError *error, InfStandbyClient *self)
{
  g_autoptr (GPtrArray) finished = inf_handback_list_finished (handback);

  inf_away_report_add (&self->away, finished);
  self->confirmed = (InfObject){ 0 };
  self->epoch = error ? 0 : inf_handback_get_epoch (handback);
  stop_handback (self);
  if (error)
    self->next_step_us = g_get_monotonic_time () + RETRY_US;
  /* The standby has the only copy of the results, so no fault of this node may give it up. But it
   * can feign such a fault, so every error is final once the user has turned it off. */
  bool is_wanted = !is_turned_off (self, &self->contact->id);
  bool may_be_own_fault
      = error && (inf_error_is_unreachable (error) || error->code == INF_ERROR_TOO_LARGE);
  bool is_its_fault = error && !(is_wanted && may_be_own_fault) && !inf_db_is_disk_full ();
  bool is_final = !is_wanted || inf_handback_error_is_final (error);
  self->n_failed_handbacks = error ? self->n_failed_handbacks + is_its_fault : 0;
  if (is_its_fault && self->n_failed_handbacks >= (is_final ? MAX_FAILURES : MAX_FAILED_HANDBACKS))
    {
      avoid (self, &self->contact->id, error);
      forget_standby (self, false);
    }
  wake (self);
}

/* A copy would lack a job that has just ended, and its dependents could then not start. */
static bool
awaits_release (InfStandbyClient *self)
{
  gint64 now_us = g_get_monotonic_time ();

  self->releasing_us = self->copier->survey->is_releasing ? (self->releasing_us ?: now_us) : 0;
  return self->releasing_us != 0 && now_us - self->releasing_us < MAX_RELEASE_WAIT_US;
}

static void
serve_standby (InfStandbyClient *self)
{
  const InfQueueSurvey *survey = self->copier->survey;
  const InfStandbyStatus *status = &self->contact->status;
  /* Until it has confirmed that it has no jobs, it may run some that were cancelled. */
  bool is_empty = g_hash_table_size (self->job_ids) == 0 || self->n_failures >= MAX_FAILURES;
  bool is_outdated = !has_copy (self) || survey->stamp.full != self->confirmed_stamp.full;

  if (status->has_acted && self->epoch == 0)
    {
      self->handback = inf_handback_start (self->queue, &self->contact->id, self->job_ids);
      g_signal_connect (self->handback, "ended", G_CALLBACK (on_handed_back), self);
    }
  else if (survey->n_wanted == 0 && survey->leases->len == 0 && is_empty)
    forget_standby (self, !status->is_willing);
  else if (survey->n_wanted > 0 && inf_prepayment_is_due (self->prepayment, survey->cost_ucredits))
    {
      /* The note expires with the lease. */
      if (inf_prepayment_is_old (self->prepayment))
        self->confirmed = (InfObject){ 0 };
      inf_prepayment_pay_async (self->prepayment, &self->contact->id, survey->cost_ucredits,
                                begin_step (self), on_paid, self);
    }
  else if (is_outdated && !awaits_release (self) && !inf_queue_copier_awaits_commit (self->copier))
    inf_queue_copier_run_async (self->copier, &self->contact->id, status->quota_bytes,
                                begin_step (self), on_copied, self);
}

static void
take_step (InfStandbyClient *self)
{
  bool is_in_contact = self->contact && inf_standby_contact_is_recent (self->contact);

  /* The standby may take over again meanwhile, so only a new handback can be complete. */
  if (!is_in_contact)
    {
      stop_handback (self);
      self->epoch = 0;
    }
  if (self->step || self->handback
      || (g_get_monotonic_time () < self->next_step_us && !self->flush))
    return;
  if (!has_standby (self))
    choose (self);
  else if (inf_standby_contact_is_good (self->contact))
    serve_standby (self);
}

static void
freeze (InfStandbyClient *self)
{
  self->is_away = true;
  g_clear_handle_id (&self->timer, g_source_remove);
  g_cancellable_cancel (self->step);
  stop_handback (self);
  self->epoch = 0;
  if (self->contact)
    inf_standby_contact_stop (self->contact);
}

static void
end_flush (InfStandbyClient *self)
{
  g_autoptr (GTask) task = g_steal_pointer (&self->flush);

  self->is_stopped = true;
  freeze (self);
  if (task)
    g_task_return_boolean (task, TRUE);
}

static bool
is_flushed (InfStandbyClient *self)
{
  const InfQueueSurvey *survey = self->copier->survey;
  bool is_unreachable = has_standby (self) && self->contact->status.quota_bytes > 0
                        && !inf_standby_contact_is_good (self->contact);

  if (g_get_monotonic_time () > self->flush_end_us || is_returning (self) || is_unreachable)
    return true;
  return !self->step && (is_ready (self) || (survey->n_wanted == 0 && !survey->is_incomplete));
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfStandbyClient) self = g_object_ref (user_data);
  const InfQueueSurvey *survey = self->copier->survey;

  if (self->contact)
    inf_standby_contact_poll (self->contact, self->step
                                                 && g_get_monotonic_time () - self->step_began_us
                                                        > G_TIME_SPAN_SECOND);
  update_survey (self, false);
  take_step (self);
  /* Closing a standby's last lease deletes its copy, and ends the runs that it pays. */
  bool must_stay_open
      = !self->prepayment->lease && (self->contact || self->step || survey->leases->len > 0);
  bool has_former = must_stay_open || inf_prepayment_close_former (self->prepayment);

  g_autoptr (InfStandbyView) view = inf_standby_client_describe (self);
  g_autoptr (GBytes) encoded = inf_message_encode (&inf_standby_view_type, view);
  if (!self->announced || !g_bytes_equal (encoded, self->announced))
    {
      g_bytes_unref (self->announced);
      self->announced = g_steal_pointer (&encoded);
      g_signal_emit_by_name (self, "changed");
    }

  bool is_in_flux = view->state == INF_STANDBY_COPYING || view->state == INF_STANDBY_RETURNING;
  bool may_need_standby = survey->jobs->len > 0 && !g_str_equal (self->setting, INF_STANDBY_NONE);
  if (self->flush && is_flushed (self))
    end_flush (self);
  else if (self->contact || has_former || may_need_standby)
    set_timer (self, is_in_flux || self->flush ? TICK_MS : IDLE_TICK_MS);
  else
    g_clear_handle_id (&self->timer, g_source_remove);
  return G_SOURCE_CONTINUE;
}

static bool
is_withheld (InfStandbyClient *self, const char *id)
{
  if (!g_hash_table_contains (self->job_ids, id) || !is_returning (self))
    return false;
  return !self->handback || inf_handback_withholds (self->handback, id);
}

static gboolean
on_withheld (InfJobDriver *driver, InfStandbyClient *self)
{
  return is_withheld (self, driver->job->id_text);
}

static gboolean
on_commit (InfArray *array, const InfBatch *batch, guint n_tasks, InfStandbyClient *self)
{
  const char *id = batch->run->job->id_text;
  InfSurveyedJob *job = inf_queue_survey_lookup (self->copier->survey, id);
  gint64 now_us = g_get_monotonic_time ();

  if (is_withheld (self, id))
    return !self->handback || !inf_handback_knows_run (self->handback, batch->run);
  if (!job || !job->copy || !inf_surveyed_job_is_wanted (job) || self->is_away)
    return job && job->has_dependents && self->copier->is_reading;

  InfAnnouncement *announcement = inf_surveyed_job_get_announcement (job, batch);
  if (announcement->n_wanted < n_tasks)
    {
      *announcement
          = (InfAnnouncement){ n_tasks, announcement->n_copied, announcement->n_confirmed, now_us };
      wake (self);
    }
  if (job->has_dependents && self->copier->is_reading)
    return TRUE;
  if (announcement->n_confirmed >= n_tasks)
    return FALSE;
  if (has_copy (self) && inf_standby_contact_is_good (self->contact)
      && now_us - announcement->since_us < MAX_ANNOUNCEMENT_US)
    return TRUE;
  job->n_unannounced++;
  return FALSE;
}

static void
on_job_activated (InfJobQueue *queue, InfActiveJob *active, InfStandbyClient *self)
{
  InfArray *array = inf_job_queue_lookup_array (queue, active->job);

  g_signal_connect_object (active->driver, "is-withheld", G_CALLBACK (on_withheld), self, 0);
  if (array)
    g_signal_connect_object (array, "delays-commit", G_CALLBACK (on_commit), self, 0);
  if (active->job->submitted_unix_us > self->away.unix_us)
    inf_away_report_clear (&self->away);
  wake (self);
}

static gboolean
on_pack_requested (InfJobQueue *queue, InfRpcCall *call, InfStandbyClient *self)
{
  return self->step && inf_queue_copier_serve_pack (self->copier, call);
}

static void
load (InfStandbyClient *self)
{
  g_autoptr (GPtrArray) records = inf_standby_store_list (self->store, get_own_id (self),
                                                          RECORD_NAME, &inf_standby_record_type);
  const InfStandbyRecord *record = records->len > 0 ? records->pdata[0] : NULL;

  if (record && memcmp (&record->grid, &self->context->grid_id, sizeof record->grid) != 0)
    record = NULL;
  self->prepayment = inf_prepayment_new (self->context, record ? record->lease : NULL);
  if (!record)
    return;
  set_standby (self, &record->id);
  for (char **id = record->job_ids; *id; id++)
    g_hash_table_add (self->job_ids, g_strdup (*id));
}

static void
on_withdrawn (InfRpcCall *call, gpointer request, gpointer client_ref)
{
  g_autoptr (InfStandbyClient) self = g_weak_ref_get (client_ref);

  if (self && !self->is_away && self->contact
      && inf_peer_id_equal (inf_rpc_get_peer_id (call), &self->contact->id))
    {
      inf_standby_contact_doubt (self->contact);
      wake (self);
    }
  inf_rpc_return (call, NULL);
}

static void
free_weak_ref (gpointer ref)
{
  g_weak_ref_clear (ref);
  g_free (ref);
}

/* Create it before @queue resumes its jobs. It uses no standby until it is told to. */
InfStandbyClient *
inf_standby_client_new (InfJobQueue *queue, InfStandbyStore *store)
{
  InfStandbyClient *self = g_object_new (INF_TYPE_STANDBY_CLIENT, NULL);
  GWeakRef *ref = g_new (GWeakRef, 1);

  self->queue = g_object_ref (queue);
  self->context = inf_job_queue_get_context (queue);
  self->store = inf_standby_store_ref (store);
  self->copier = inf_queue_copier_new (queue);
  load (self);
  g_weak_ref_init (ref, self);
  inf_rpc_add_handler (self->context->links, &inf_method_standby_withdraw, on_withdrawn, ref,
                       free_weak_ref);
  g_signal_connect_object (self->prepayment, "lease-changed", G_CALLBACK (on_lease_changed), self,
                           0);
  g_signal_connect_object (self->copier->survey->folders, "changed", G_CALLBACK (wake), self,
                           G_CONNECT_SWAPPED);
  g_signal_connect_object (queue, "job-changed", G_CALLBACK (wake), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (self->prepayment, "overbilled", G_CALLBACK (on_overbilled), self, 0);
  g_signal_connect_object (queue, "job-activated", G_CALLBACK (on_job_activated), self, 0);
  g_signal_connect_object (queue, "pack-requested", G_CALLBACK (on_pack_requested), self, 0);
  wake (self);
  return self;
}

/* @setting: as in #InfSettings */
void
inf_standby_client_set_choice (InfStandbyClient *self, const char *setting)
{
  if (g_str_equal (self->setting, setting))
    return;
  inf_set_string (&self->setting, g_strdup (setting));
  g_hash_table_remove_all (self->avoided);
  g_hash_table_remove_all (self->first_leases);
  self->refusal = INF_NEED_NONE;
  self->next_step_us = 0;
  wake (self);
}

/* Call this while there is still a moment to send a message, and again after the sleep. */
void
inf_standby_client_set_asleep (InfStandbyClient *self, bool is_asleep)
{
  if (is_asleep && !self->is_away)
    inf_standby_client_leave_async (self, true, NULL, NULL);
  self->is_away = is_asleep || self->is_stopped;
  wake (self);
}

/* Stops following the queue, so that it may shut down. Returns %FALSE instead if the standby should
 * first get a copy of the latest jobs; see inf_standby_client_flush_async(). */
bool
inf_standby_client_prepare_stop (InfStandbyClient *self)
{
  self->flush_end_us = g_get_monotonic_time () + FLUSH_US;
  update_survey (self, false);
  if (!self->is_away && !self->flush && !is_flushed (self))
    return false;
  end_flush (self);
  return true;
}

/* Takes a few seconds to copy all jobs, and then stops following the queue. */
void
inf_standby_client_flush_async (InfStandbyClient *self, GAsyncReadyCallback callback,
                                gpointer user_data)
{
  self->flush = g_task_new (self, NULL, callback, user_data);
  wake (self);
}

static void
on_left (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  g_task_return_boolean (task, TRUE);
}

/* Tells the standby to take over, or else to delete its copy. Completes within a few seconds. */
void
inf_standby_client_leave_async (InfStandbyClient *self, bool will_return,
                                GAsyncReadyCallback callback, gpointer user_data)
{
  GTask *task = g_task_new (self, NULL, callback, user_data);
  InfLease *lease = self->prepayment->lease;

  freeze (self);
  if (!self->contact || !lease)
    on_left (NULL, NULL, task);
  else if (will_return)
    inf_standby_contact_leave (self->contact, on_left, task);
  else
    inf_rpc_call_async (self->context->links, &self->contact->id, &inf_method_standby_close,
                        inf_lease_get_terms (lease)->lease_id, NULL, on_left, task);
}

/* Call this before releasing it. */
void
inf_standby_client_stop (InfStandbyClient *self)
{
  g_signal_handlers_disconnect_by_data (self->queue, self);
  end_flush (self);
}
