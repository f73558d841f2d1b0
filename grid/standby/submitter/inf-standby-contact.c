#include "grid/standby/submitter/inf-standby-contact.h"

#define SYNC_INTERVAL_US (INF_STANDBY_TAKEOVER_US / 6)
#define RETRY_US G_TIME_SPAN_SECOND
#define WAIT_US (inf_clock_scale_timeout (60000) * G_TIME_SPAN_MILLISECOND)
#define LEAVE_TIMEOUT_MS 2000

G_DEFINE_FINAL_TYPE (InfStandbyContact, inf_standby_contact, G_TYPE_OBJECT)

static void
inf_standby_contact_finalize (GObject *object)
{
  inf_job_context_unref (INF_STANDBY_CONTACT (object)->context);
  G_OBJECT_CLASS (inf_standby_contact_parent_class)->finalize (object);
}

static void
inf_standby_contact_class_init (InfStandbyContactClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_standby_contact_finalize;
  g_signal_new ("replied", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("forgotten", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
  g_signal_new ("was-away", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_standby_contact_init (InfStandbyContact *self)
{
  self->waiting_us = g_get_monotonic_time ();
  self->suspended_us = inf_clock_get_suspended_us ();
}

InfStandbyContact *
inf_standby_contact_new (InfJobContext *context, const InfPeerId *id)
{
  InfStandbyContact *self = g_object_new (INF_TYPE_STANDBY_CONTACT, NULL);

  self->context = inf_job_context_ref (context);
  self->id = *id;
  self->had_peers = inf_gossip_has_alive_peers (context->gossip);
  return self;
}

/* Ignores the reply to a pending call. */
void
inf_standby_contact_stop (InfStandbyContact *self)
{
  g_cancellable_cancel (self->call);
  g_clear_object (&self->call);
}

/* Makes the last status count no longer, until the next sync has replaced it. */
void
inf_standby_contact_doubt (InfStandbyContact *self)
{
  inf_standby_contact_stop (self);
  self->has_failed = true;
}

/* Returns whether the standby cannot have taken over since its last status. */
bool
inf_standby_contact_is_recent (InfStandbyContact *self)
{
  return self->synced_boottime_us != 0
         && inf_clock_get_boottime_us () - self->synced_boottime_us < INF_STANDBY_TAKEOVER_US;
}

static bool
is_alive (InfStandbyContact *self)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &self->id);

  return info && info->state <= INF_PEER_SUSPECT;
}

/* Returns whether it is also known to be there now. */
bool
inf_standby_contact_is_good (InfStandbyContact *self)
{
  return inf_standby_contact_is_recent (self) && !self->has_failed && is_alive (self);
}

/* Returns whether this node has waited for the standby long enough. */
bool
inf_standby_contact_is_lost (InfStandbyContact *self)
{
  bool has_slept = inf_clock_get_suspended_us () - self->suspended_us > G_TIME_SPAN_SECOND;
  bool has_new_peers = !self->had_peers && inf_gossip_has_alive_peers (self->context->gossip);

  return !inf_standby_contact_is_recent (self) && !has_slept && !has_new_peers
         && g_get_monotonic_time () - self->waiting_us > WAIT_US;
}

/* @status: from any call */
void
inf_standby_contact_note_status (InfStandbyContact *self, const InfStandbyStatus *status)
{
  self->status = *status;
  g_signal_emit_by_name (self, "replied");
}

static void
on_synced (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfStandbyContact) self = user_data;
  g_autoptr (InfStandbyStatus) status = NULL;
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, &status, &error) && inf_error_is_cancelled (error))
    return;
  g_clear_object (&self->call);
  self->has_failed = !status;
  if (status)
    {
      self->synced_boottime_us = self->asked_boottime_us;
      self->waiting_us = g_get_monotonic_time ();
      inf_standby_contact_note_status (self, status);
    }
  else if (inf_error_is_not_found (error))
    g_signal_emit_by_name (self, "forgotten");
}

/* The wait for the standby starts again whenever this node gets a new chance to reach it. */
static void
update_wait (InfStandbyContact *self)
{
  gint64 suspended_us = inf_clock_get_suspended_us ();
  bool has_peers = inf_gossip_has_alive_peers (self->context->gossip);
  bool was_away
      = suspended_us - self->suspended_us > G_TIME_SPAN_SECOND || (has_peers && !self->had_peers);

  self->suspended_us = suspended_us;
  self->had_peers = has_peers;
  if (was_away || inf_standby_contact_is_recent (self))
    self->waiting_us = g_get_monotonic_time ();
  if (was_away)
    g_signal_emit_by_name (self, "was-away");
}

/* Call this at least once a second. @is_watched: whether the user is waiting for a new status */
void
inf_standby_contact_poll (InfStandbyContact *self, bool is_watched)
{
  gint64 now_us = inf_clock_get_boottime_us ();
  bool is_urgent = is_watched || !inf_standby_contact_is_good (self);

  update_wait (self);
  /* A standby that has restarted may have lost its copy. */
  if (!is_alive (self))
    self->has_failed = true;
  if (self->call || !is_alive (self)
      || now_us - self->asked_boottime_us < (is_urgent ? RETRY_US : SYNC_INTERVAL_US))
    return;
  self->call = g_cancellable_new ();
  self->asked_boottime_us = now_us;
  inf_rpc_call_async (self->context->links, &self->id, &inf_method_standby_sync,
                      &(InfStandbySync){ FALSE }, self->call, on_synced, g_object_ref (self));
}

/* Tells the standby to take over. Don't poll until this node is back.
 * @callback: (nullable): as for inf_rpc_call_async() */
void
inf_standby_contact_leave (InfStandbyContact *self, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  inf_standby_contact_stop (self);
  self->synced_boottime_us = self->asked_boottime_us = 0;
  self->waiting_us = g_get_monotonic_time ();
  inf_rpc_call_with_timeout_async (self->context->links, &self->id, &inf_method_standby_sync,
                                   &(InfStandbySync){ TRUE }, LEAVE_TIMEOUT_MS, NULL, callback,
                                   user_data);
  g_signal_emit_by_name (self, "was-away");
}
