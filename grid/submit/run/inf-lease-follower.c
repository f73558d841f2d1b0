#include "grid/submit/run/inf-lease-follower.h"

#include "common/inf-clock.h"

/* A silent host has either failed, or finished the job and been switched off, or this node is the
 * one that is offline. The host counts as lost only if this node has been online since its last
 * reply, which the datagrams of other peers prove, or if it must have ended the job for lack of
 * vouchers. */

#define TICK_MS 1000
/* This node is online if another peer's datagram is at most this old. */
#define ONLINE_US (3 * G_TIME_SPAN_SECOND)
/* After being offline or asleep for this long, this node may have missed the end of the job. */
#define AWAY_US (10 * G_TIME_SPAN_SECOND)
/* Long enough to connect again after this node's own outage. */
#define UNREACHABLE_S 4
/* The host of a prepaid job may close its links during an outage. They fail here only when it is
 * back, possibly before gossip says so. Each side may have dialed one. */
#define MAX_STALE_LINKS 2
/* A host that replies at once with no output must not keep this node busy. */
#define MAX_EMPTY_REPLIES_PER_TICK 4

G_DEFINE_FINAL_TYPE (InfLeaseFollower, inf_lease_follower, G_TYPE_OBJECT)

static void
inf_lease_follower_finalize (GObject *object)
{
  InfLeaseFollower *self = INF_LEASE_FOLLOWER (object);

  inf_lease_follower_stop (self);
  g_object_unref (self->cancellable);
  g_object_unref (self->client);
  inf_record_unref (self->end_cause);
  inf_record_unref (self->fault.cause);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_lease_follower_parent_class)->finalize (object);
}

static void
inf_lease_follower_class_init (InfLeaseFollowerClass *klass)
{
  GType type = G_TYPE_FROM_CLASS (klass);

  G_OBJECT_CLASS (klass)->finalize = inf_lease_follower_finalize;
  g_signal_new ("frame", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 1,
                G_TYPE_POINTER);
  g_signal_new ("changed", type, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE, 0);
}

static void
inf_lease_follower_init (InfLeaseFollower *self)
{
  self->cancellable = g_cancellable_new ();
}

static gboolean
is_stopped (InfLeaseFollower *self)
{
  return g_cancellable_is_cancelled (self->cancellable);
}

static void ask (InfLeaseFollower *self);

static void
take_reply (InfLeaseFollower *self, const InfLeaseFollowed *reply, gint64 asked_us)
{
  gsize size_bytes, done_bytes = 0, frame_bytes;
  const guint8 *data = g_bytes_get_data (reply->data, &size_bytes);
  InfSpoolFrame frame;

  self->was_away = FALSE;
  self->is_unreachable = FALSE;
  self->is_lost = FALSE;
  self->has_hung_up = FALSE;
  self->is_asleep = reply->suspension.reason == INF_SUSPENSION_ASLEEP;
  self->silent_s = 0;
  self->unanswered_s = 0;
  self->online_boottime_us = inf_clock_get_boottime_us ();
  while (
      done_bytes < size_bytes && !is_stopped (self)
      && (frame_bytes = inf_spool_frame_parse (data + done_bytes, size_bytes - done_bytes, &frame)))
    {
      done_bytes += frame_bytes;
      g_signal_emit_by_name (self, "frame", &frame);
    }
  self->offset += done_bytes;
  self->n_empty_replies += done_bytes == 0;
  if (!reply->has_more)
    self->current_us = asked_us;
  self->has_ended = reply->is_stopped && !reply->has_more;
  inf_cause_set (&self->end_cause, reply->cause);
  inf_record_unref (self->fault.cause);
  self->fault = inf_host_fault_copy (&reply->fault);
}

static void
on_followed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfLeaseFollower) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLeaseFollowed) reply = NULL;
  gint64 asked_us = self->asked_us;

  self->asked_us = 0;
  inf_rpc_call_finish (result, &reply, &error);
  if (is_stopped (self))
    return;
  self->n_link_failures = reply ? 0 : self->n_link_failures + inf_error_is_unreachable (error);
  if (self->n_link_failures == 1 && self->silent_s < UNREACHABLE_S)
    self->has_hung_up = TRUE;
  if (reply)
    {
      inf_lease_client_note_followed (self->client, reply);
      take_reply (self, reply, asked_us);
    }
  else if (inf_error_is_not_found (error))
    {
      self->has_ended = TRUE;
      self->is_forgotten = TRUE;
      inf_cause_set (&self->end_cause,
                     &(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = error->message });
    }
  else
    return; /* the timer retries */
  if (self->has_ended)
    inf_lease_follower_stop (self);
  else if (self->n_empty_replies <= MAX_EMPTY_REPLIES_PER_TICK)
    ask (self);
  g_signal_emit_by_name (self, "changed");
}

static void
ask (InfLeaseFollower *self)
{
  InfLeaseFollow request = { .offset = self->offset };

  if (self->asked_us != 0 || is_stopped (self))
    return;
  self->asked_us = g_get_monotonic_time ();
  memcpy (request.lease_id,
          inf_lease_get_terms (inf_lease_client_get_lease (self->client))->lease_id,
          sizeof request.lease_id);
  inf_lease_client_rpc_async (self->client, &inf_method_lease_follow, &request, 0,
                              self->cancellable, on_followed, g_object_ref (self));
}

static gboolean
is_online (InfLeaseFollower *self)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->context->gossip);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];

      if (!peer->is_self && peer->last_seen_us > 0
          && g_get_monotonic_time () - peer->last_seen_us < ONLINE_US
          && !inf_peer_id_equal (&peer->id, inf_lease_client_get_host_id (self->client)))
        return TRUE;
    }
  return FALSE;
}

static void
judge_silence (InfLeaseFollower *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_lease_client_get_lease (self->client));
  g_autoptr (InfPeerInfo) host
      = inf_gossip_lookup (self->context->gossip, inf_lease_client_get_source_id (self->client));
  gint64 now_us = inf_clock_get_boottime_us ();

  self->was_away |= now_us - self->online_boottime_us > AWAY_US;
  self->silent_s = is_online (self) ? self->silent_s + 1 : 0;
  if (self->silent_s > 0)
    self->online_boottime_us = now_us;
  self->is_unreachable = self->silent_s >= UNREACHABLE_S;
  /* A held link survives an outage, so failed ones mean that more than the network failed. */
  gboolean is_dead
      = self->n_link_failures > MAX_STALE_LINKS && (!host || host->state > INF_PEER_SUSPECT);
  self->is_lost = self->is_unreachable && !self->was_away
                  && (is_dead || self->silent_s * G_TIME_SPAN_SECOND > terms->grace_us);
  /* The host of a prepaid job keeps the result, however long this node is offline. */
  self->unanswered_s += self->silent_s > 0 || terms->advance_us <= INF_LEASE_ADVANCE_US;
  gboolean is_unpaid
      = self->unanswered_s * G_TIME_SPAN_SECOND >= terms->advance_us + terms->grace_us;
  self->is_lost |= is_unpaid;
  gboolean has_waited_enough = self->silent_s * G_TIME_SPAN_SECOND >= INF_SUSPENSION_MAX_US;
  self->may_return = !is_unpaid && !has_waited_enough && (self->is_asleep || !self->has_hung_up);
}

static gboolean
on_timer (gpointer user_data)
{
  g_autoptr (InfLeaseFollower) self = g_object_ref (user_data);

  self->n_empty_replies = 0;
  if (self->asked_us != 0 && inf_lease_client_get_outage_us (self->client) == 0)
    {
      /* On a slow link, a host accepts vouchers while a long reply is still arriving. */
      self->silent_s = 0;
      self->unanswered_s = 0;
      return G_SOURCE_CONTINUE;
    }
  judge_silence (self);
  ask (self);
  g_signal_emit_by_name (self, "changed");
  return G_SOURCE_CONTINUE;
}

/**
 * inf_lease_follower_new:
 * @client: holds a lease whose program was launched
 * @was_away: whether this node has restarted since the launch
 *
 * Returns: (transfer full): a running follower. Call inf_lease_follower_stop() before releasing it
 */
InfLeaseFollower *
inf_lease_follower_new (InfJobContext *context, InfLeaseClient *client, gboolean was_away)
{
  InfLeaseFollower *self = g_object_new (INF_TYPE_LEASE_FOLLOWER, NULL);
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_lease_client_get_lease (client));

  self->context = inf_job_context_ref (context);
  self->client = g_object_ref (client);
  self->was_away = was_away;
  self->online_boottime_us = inf_clock_get_boottime_us ();
  self->hold = inf_links_hold (context->links, inf_lease_client_get_source_id (client),
                               2 * INF_LEASE_ADVANCE_US + terms->grace_us);
  self->timer = g_timeout_add (TICK_MS, on_timer, self);
  ask (self);
  return self;
}

/* Stops reading. The program keeps running. */
void
inf_lease_follower_stop (InfLeaseFollower *self)
{
  g_cancellable_cancel (self->cancellable);
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_pointer (&self->hold, inf_link_hold_release);
}
