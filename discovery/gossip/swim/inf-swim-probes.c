#include "discovery/gossip/swim/inf-swim-private.h"

#include "common/inf-sha256.h"
#include "discovery/gossip/swim/inf-probe-schedule.h"

#include <string.h>

/* A probe checks whether a peer (the target) is alive. An ack or any other datagram from the
 * target proves that it is. In this timeline, r is the target's retransmission timeout (0.2 s if
 * unknown):
 *
 *   0       ping the target, and repeat every r
 *   2r      ask three other peers (helpers) to ping the target
 *           send a hello, in case the target does not know this node
 *           ping all of the target's addresses and its TCP link
 *           try a TCP connection, which succeeds even if the process is stopped
 *   timeout (indirect timeout + 4r), lengthened with inf_local_health_scale():
 *           - if TCP connected, the target is only slow: continue for up to 15 s
 *           - if no helper replied, this node may be isolated: try other helpers for up to 4 s
 *           - otherwise, report the target as failed (accuse it)
 *
 * r follows RFC 6298 but is clamped. Below 0.1 s, scheduling delays would cause false timeouts,
 * and above 0.5 s, detection would be too slow. */
#define MIN_RETRY_US (INF_SWIM_SECOND_US / 10)
#define MAX_RETRY_US (INF_SWIM_SECOND_US / 2)
#define UNMEASURED_RETRY_US (INF_SWIM_SECOND_US / 5)

#define SLOW_RETRY_US INF_SWIM_SECOND_US
#define SLOW_TIMEOUT_US (15 * INF_SWIM_SECOND_US)

/* How long this node keeps asking other peers to ping the target of a probe, if none of them
 * replies. */
#define ISOLATION_TIMEOUT_US (4 * INF_SWIM_SECOND_US)

/* If the peer refuses a TCP connection, its process has exited, so the probe fails after only
 * this many pings. */
#define N_PINGS_IF_REFUSED 4

#define N_INDIRECT 3
#define MAX_TIMED_PINGS 16

/* A probe in progress. It succeeds when any datagram from the target arrives, or when another node
 * reports that the target replied to its ping. */
typedef struct
{
  guint64 target;
  guint32 sequence; /* the first ping's number; later pings count up */
  guint n_pings;
  gint64 pinged_us[MAX_TIMED_PINGS];
  gint64 started_us;
  gint64 retry_us;
  gint64 next_ping_us;
  gint64 indirect_us; /* when to ask other peers to ping; 0 once asked */
  gint64 give_up_us;
  guint64 helpers[N_INDIRECT];
  guint n_helpers;
  gboolean has_helper_reply; /* whether any helper sent an ack or nack */
  gboolean has_resent_requests;
  gboolean only_measures;
  gboolean is_acked;
  InfSwimTcpProbe tcp_probe;
} Probe;

struct _InfSwimProbing
{
  GArray *probes;
  guint32 next_sequence;
  guint64 schedule_secret;
  guint64 tick; /* the next probe's period number since the epoch */
  gint64 next_us;
};

/* Derives the secret that determines which node probes which peer, and when. It comes from the
 * grid key, so only members can predict the schedule. */
static guint64
make_schedule_secret (const InfGrid *grid)
{
  static const char context[] = "infinity probe schedule";
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  guint8 digest[INF_SHA256_SIZE_BYTES];
  guint64 secret;

  inf_sha256_update (hash, context, sizeof context);
  inf_sha256_update (hash, grid->key, INF_GRID_KEY_SIZE_BYTES);
  inf_sha256_finish (hash, digest);
  memcpy (&secret, digest, sizeof secret);
  return GUINT64_FROM_LE (secret);
}

void
inf_swim_init_probes (InfSwim *swim, gint64 now_us)
{
  swim->probing = g_new0 (InfSwimProbing, 1);
  swim->probing->probes = g_array_new (FALSE, FALSE, sizeof (Probe));
  swim->probing->next_sequence = (guint32)inf_swim_random (swim);
  swim->probing->schedule_secret
      = make_schedule_secret (inf_membership_get_grid (swim->membership));
  swim->probing->next_us = now_us + inf_swim_jitter (swim, swim->timing.probe_period_us);
}

void
inf_swim_clear_probes (InfSwim *swim)
{
  g_array_unref (swim->probing->probes);
  g_free (swim->probing);
}

void
inf_swim_drop_all_probes (InfSwim *swim)
{
  g_array_set_size (swim->probing->probes, 0);
}

/* Allocates a sequence number for a ping that this node sends on another node's behalf. */
guint32
inf_swim_take_sequence (InfSwim *swim)
{
  return swim->probing->next_sequence++;
}

/* Encodes a probe message with as many piggybacked updates as fit. A recipient that is suspected
 * of having failed always gets the failure reports about itself, so that it can deny them
 * (Lifeguard's buddy system: Dadgar, Phillips, Currey, 2018, section IV-C). */
GBytes *
inf_swim_make_probe (InfSwim *swim, InfPeer *recipient, InfProbeType type, guint32 sequence,
                     guint64 target)
{
  g_auto (InfProbe) probe = {
    .type = type,
    .sequence = sequence,
    .target = target,
    .summary = inf_swim_get_summary (swim),
    .liveness = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref),
  };

  if (type == INF_PROBE_ACK && target == 0)
    probe.coordinate = inf_swim_encode_location (swim, recipient);
  if (recipient->state == INF_PEER_SUSPECT || recipient->state == INF_PEER_DEAD)
    inf_swim_add_evidence (swim, recipient->hint, probe.liveness);
  if (target != 0)
    inf_swim_add_evidence (swim, target, probe.liveness);
  inf_swim_piggyback_updates (swim, recipient, &probe);
  return inf_probe_encode (&probe);
}

static Probe *
find_probe (const InfSwim *swim, guint64 target)
{
  for (guint i = 0; i < swim->probing->probes->len; i++)
    {
      Probe *probe = &g_array_index (swim->probing->probes, Probe, i);
      if (probe->target == target)
        return probe;
    }
  return NULL;
}

gint64
inf_swim_get_retry_us (const InfPeer *peer)
{
  const InfRtt *rtt = &inf_peer_get_contact (peer)->rtt;

  if (!inf_rtt_is_known (rtt))
    return UNMEASURED_RETRY_US;
  return CLAMP (inf_rtt_get_timeout_us (rtt), MIN_RETRY_US, MAX_RETRY_US);
}

/* Returns the probe timeout. It allows for two direct pings and for the replies of the peers
 * that are then asked to ping the target. */
static gint64
probe_timeout_us (const InfSwim *swim, gint64 retry_us)
{
  return inf_local_health_scale (&swim->health, swim->timing.indirect_timeout_us + 4 * retry_us);
}

/* Sends a ping to @target. Each ping has its own sequence number, so acks give unambiguous
 * round-trip times even after retransmissions (Karn, Partridge, 1987). */
static void
ping (InfSwim *swim, Probe *probe, InfPeer *target, gboolean everywhere, gint64 now_us)
{
  guint32 sequence = probe->sequence + MIN (probe->n_pings, MAX_TIMED_PINGS - 1);
  g_autoptr (GBytes) payload = inf_swim_make_probe (swim, target, INF_PROBE_PING, sequence, 0);

  if (everywhere)
    {
      inf_swim_send_everywhere (swim, target, payload);
      inf_swim_send_over_link (swim, target, payload);
    }
  else
    inf_swim_send (swim, target, payload);
  if (probe->n_pings < MAX_TIMED_PINGS)
    probe->pinged_us[probe->n_pings++] = now_us;
  probe->next_ping_us = now_us + probe->retry_us;
}

static void
begin_probe (InfSwim *swim, InfPeer *peer, gboolean only_measures, gint64 now_us)
{
  gint64 retry_us = inf_swim_get_retry_us (peer);
  Probe probe = {
    .target = peer->hint,
    .sequence = swim->probing->next_sequence,
    .started_us = now_us,
    .retry_us = retry_us,
    .indirect_us = now_us + 2 * retry_us,
    .give_up_us = now_us + probe_timeout_us (swim, retry_us),
    .only_measures = only_measures,
    .tcp_probe = INF_SWIM_TCP_PROBE_NO_RESPONSE,
  };

  swim->probing->next_sequence += MAX_TIMED_PINGS;
  ping (swim, &probe, peer, FALSE, now_us);
  g_array_append_val (swim->probing->probes, probe);
}

/* Starts a probe of @peer, unless one is in progress. */
void
inf_swim_probe (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  const Probe *probe = find_probe (swim, peer->hint);

  if (probe && !probe->only_measures)
    return;
  inf_swim_drop_probe (swim, peer->hint);
  begin_probe (swim, peer, FALSE, now_us);
}

/* Pings @peer once to measure round-trip time and loss, unless it is being probed. The peer is
 * not reported as failed if it does not reply. */
void
inf_swim_measure (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  if (!find_probe (swim, peer->hint))
    begin_probe (swim, peer, TRUE, now_us);
}

/* Cancels the probe of @target, if there is one. */
void
inf_swim_drop_probe (InfSwim *swim, guint64 target)
{
  Probe *probe = find_probe (swim, target);

  if (probe)
    g_array_remove_index_fast (swim->probing->probes,
                               (guint)(probe - (Probe *)(void *)swim->probing->probes->data));
}

/* Notes that the probe of @peer has found it alive. */
void
inf_swim_probe_succeeded (InfSwim *swim, InfPeer *peer)
{
  Probe *probe = find_probe (swim, peer->hint);

  if (!probe)
    return;
  /* Keep waiting for the ack. Otherwise, two nodes whose scheduled pings always cross would never
   * measure their round-trip time. The wait ends before the next probe, so that a loss counts. */
  if (!probe->is_acked)
    {
      probe->only_measures = TRUE;
      probe->next_ping_us
          = MIN (probe->give_up_us, probe->started_us + swim->timing.probe_period_us * 9 / 10);
      return;
    }
  if (probe->n_pings == 1)
    inf_local_health_improve (&swim->health);
  inf_swim_drop_probe (swim, peer->hint);
}

static void
choose_helpers (InfSwim *swim, Probe *probe, InfPeer *target)
{
  InfPeer *others[N_INDIRECT];
  guint n_others = inf_swim_choose_live (swim, target->hint, N_INDIRECT, others);

  probe->has_helper_reply = FALSE;
  probe->n_helpers = n_others;
  for (guint i = 0; i < n_others; i++)
    probe->helpers[i] = others[i]->hint;
}

/* Asks each of the probe's helpers, which are other peers, to ping @target. The caller repeats
 * this once if no helper replies, in case the requests were lost. */
static void
send_ping_requests (InfSwim *swim, Probe *probe, InfPeer *target)
{
  for (guint i = 0; i < probe->n_helpers; i++)
    {
      InfPeer *helper = inf_roster_find (swim->roster, probe->helpers[i]);
      if (!helper)
        continue;
      g_autoptr (GBytes) request = inf_swim_make_probe (swim, helper, INF_PROBE_PING_REQUEST,
                                                        probe->sequence, target->hint);
      inf_swim_send (swim, helper, request);
    }
}

/* Requests a TCP probe of the best known address of @peer. */
void
inf_swim_tcp_probe (InfSwim *swim, const InfPeer *peer)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  InfAddress addresses[INF_PEER_RECORD_MAX_ADDRESSES];

  if (!contact->has_address && inf_peer_record_get_addresses (peer->record, addresses) == 0)
    return;
  InfSwimAction *action = g_new0 (InfSwimAction, 1);
  action->type = INF_SWIM_TCP_PROBE;
  action->peer = *inf_peer_record_get_peer_id (peer->record);
  action->address = contact->has_address ? contact->address : addresses[0];
  g_queue_push_tail (&swim->actions, action);
}

static void
escalate (InfSwim *swim, Probe *probe, InfPeer *target)
{
  probe->indirect_us = 0;
  inf_swim_count_ping (target, FALSE);
  inf_swim_send_hello (swim, target);
  inf_swim_tcp_probe (swim, target);
  choose_helpers (swim, probe, target);
  send_ping_requests (swim, probe, target);
}

static void
retry_probe (InfSwim *swim, Probe *probe, InfPeer *target, gint64 now_us)
{
  gboolean is_indirect = probe->indirect_us != 0 && now_us >= probe->indirect_us;

  if (is_indirect)
    escalate (swim, probe, target);
  else if (probe->n_helpers > 0 && !probe->has_helper_reply && !probe->has_resent_requests)
    {
      probe->has_resent_requests = TRUE;
      send_ping_requests (swim, probe, target);
    }
  ping (swim, probe, target, is_indirect, now_us);
}

/* Returns whether the probe may have failed because this node is cut off from the network: the
 * grid has other nodes, but none of those asked to ping the target has replied. */
static gboolean
may_be_isolated (const InfSwim *swim, const Probe *probe)
{
  return inf_roster_count_live (swim->roster) > 2 && !probe->has_helper_reply
         && probe->tcp_probe != INF_SWIM_TCP_PROBE_REFUSED;
}

static gboolean
is_slow (const Probe *probe, gint64 now_us)
{
  return probe->tcp_probe == INF_SWIM_TCP_PROBE_CONNECTED
         && now_us - probe->started_us < SLOW_TIMEOUT_US;
}

/* Decides whether to extend a probe that has timed out. Returns TRUE if it continues. */
static gboolean
extend (InfSwim *swim, Probe *probe, InfPeer *target, gint64 now_us)
{
  if (is_slow (probe, now_us))
    {
      probe->retry_us = SLOW_RETRY_US;
      probe->next_ping_us = now_us;
      probe->give_up_us = now_us + SLOW_RETRY_US;
      /* The target accepts TCP connections, so its process may just be stopped. Repeat the TCP
       * probe, because that process may be killed at any time. */
      probe->tcp_probe = INF_SWIM_TCP_PROBE_NO_RESPONSE;
      inf_swim_suspect_locally (swim, target, now_us);
      inf_swim_tcp_probe (swim, target);
      return TRUE;
    }
  if (may_be_isolated (swim, probe))
    {
      inf_local_health_worsen (&swim->health);
      if (now_us - probe->started_us >= ISOLATION_TIMEOUT_US)
        return FALSE;
      probe->give_up_us = now_us + probe_timeout_us (swim, probe->retry_us);
      probe->has_resent_requests = FALSE;
      choose_helpers (swim, probe, target);
      send_ping_requests (swim, probe, target);
      return TRUE;
    }
  return FALSE;
}

static void
advance_probes (InfSwim *swim, gint64 now_us)
{
  for (guint i = swim->probing->probes->len; i-- > 0;)
    {
      Probe *probe = &g_array_index (swim->probing->probes, Probe, i);
      InfPeer *target = inf_roster_find (swim->roster, probe->target);
      if (!target || !(inf_peer_is_live (target) || target->state == INF_PEER_AWAY))
        g_array_remove_index_fast (swim->probing->probes, i);
      else if (now_us >= probe->next_ping_us && probe->only_measures)
        {
          if (probe->indirect_us != 0) /* otherwise escalate() has counted the loss */
            inf_swim_count_ping (target, FALSE);
          g_array_remove_index_fast (swim->probing->probes, i);
        }
      else if (now_us >= probe->give_up_us && !extend (swim, probe, target, now_us))
        {
          g_array_remove_index_fast (swim->probing->probes, i);
          inf_swim_accuse (swim, target, now_us);
        }
      else if (now_us >= probe->next_ping_us)
        retry_probe (swim, probe, target, now_us);
    }
}

/* Returns the peer to probe in the probe period number @tick, and sets @ret_due_us to the time
 * of that probe. */
static InfPeer *
look_up_schedule (const InfSwim *swim, guint64 tick, gint64 *ret_due_us)
{
  gint64 period_us = swim->timing.probe_period_us;
  guint n_live = inf_roster_count_live (swim->roster);
  InfPeer *target = NULL;
  gint64 phase_us = 0;

  if (n_live > 1)
    {
      guint own = inf_roster_rank_live (swim->roster, swim->self.hint);
      guint index
          = inf_probe_schedule_get_target (swim->probing->schedule_secret, tick, own, n_live);
      target = inf_roster_get_live (swim->roster, index);
      phase_us = inf_probe_schedule_get_phase_us (swim->probing->schedule_secret, target->hint,
                                                  period_us);
    }
  *ret_due_us = (gint64)tick * period_us + phase_us - swim->unix_offset_us;
  return target;
}

/* Schedules the next periodic probe. Probes that this node missed are not made up for, because
 * other nodes have probed its peers in the meantime. */
void
inf_swim_schedule_probe (InfSwim *swim, gint64 now_us)
{
  gint64 now_unix_us = MAX (now_us + swim->unix_offset_us, 0);
  guint64 current = (guint64)(now_unix_us / swim->timing.probe_period_us);

  /* The wall clock may have been set back. */
  swim->probing->tick = CLAMP (swim->probing->tick + 1, current, current + 1);
  look_up_schedule (swim, swim->probing->tick, &swim->probing->next_us);
  if (swim->probing->next_us < now_us)
    look_up_schedule (swim, ++swim->probing->tick, &swim->probing->next_us);
}

static void
probe_by_schedule (InfSwim *swim, gint64 now_us)
{
  gint64 due_us;
  InfPeer *target = look_up_schedule (swim, swim->probing->tick, &due_us);

  /* The set of live peers has changed since the probe was scheduled. The probe now has a
   * different target, which is due later in the period. */
  if (due_us > now_us)
    {
      swim->probing->next_us = due_us;
      return;
    }
  if (target && !target->is_self && swim->self.away_until_unix_us == 0)
    inf_swim_probe (swim, target, now_us);
  inf_swim_schedule_probe (swim, now_us);
}

void
inf_swim_tick_probes (InfSwim *swim, gint64 now_us)
{
  advance_probes (swim, now_us);
  inf_swim_tick_indirect (swim, now_us);
  if (now_us >= swim->probing->next_us)
    probe_by_schedule (swim, now_us);
}

gint64
inf_swim_get_probes_deadline_us (const InfSwim *swim)
{
  gint64 deadline_us = MIN (swim->probing->next_us, inf_swim_get_indirect_deadline_us (swim));

  for (guint i = 0; i < swim->probing->probes->len; i++)
    {
      const Probe *probe = &g_array_index (swim->probing->probes, Probe, i);
      deadline_us = MIN (deadline_us, MIN (probe->next_ping_us, probe->give_up_us));
    }
  return deadline_us;
}

void
inf_swim_postpone_probes (InfSwim *swim, gint64 by_us)
{
  for (guint i = 0; i < swim->probing->probes->len; i++)
    g_array_index (swim->probing->probes, Probe, i).give_up_us += by_us;
}

/* Updates the round-trip time, loss and coordinate from a direct ack. This must run before
 * inf_swim_note_contact(), which ends the probe. */
void
inf_swim_measure_ack (InfSwim *swim, InfPeer *sender, const InfProbe *ack, gint64 now_us)
{
  Probe *probe = find_probe (swim, sender->hint);
  guint32 index = probe ? ack->sequence - probe->sequence : G_MAXUINT32;
  guint min_us = 0;

  if (ack->type != INF_PROBE_ACK || ack->target != 0)
    return;
  if (probe)
    probe->is_acked = TRUE;
  /* Pings beyond MAX_TIMED_PINGS reuse the last sequence number, so an ack with that number
   * gives no round-trip time. */
  if (probe && index < MIN (probe->n_pings, MAX_TIMED_PINGS - 1))
    {
      InfRtt *rtt = &inf_peer_ensure_contact (sender)->rtt;
      inf_rtt_add (rtt, (guint)CLAMP (now_us - probe->pinged_us[index], 1, G_MAXINT32));
      min_us = inf_rtt_get_min_us (rtt);
    }
  if (probe && probe->indirect_us != 0)
    inf_swim_count_ping (sender, probe->n_pings == 1);
  inf_swim_receive_location (swim, sender, ack->coordinate, min_us, now_us);
}

/* Handles the result (an ack or nack) of a ping that @helper sent on this node's behalf. The
 * result is ignored unless it matches one of this node's probes. */
static void
receive_indirect (InfSwim *swim, const InfPeer *helper, const InfProbe *ack, gint64 now_us)
{
  Probe *probe = find_probe (swim, ack->target);
  InfPeer *target = inf_roster_find (swim->roster, ack->target);

  if (!probe || !target || probe->sequence != ack->sequence)
    return;
  for (guint i = 0; i < probe->n_helpers; i++)
    probe->has_helper_reply = probe->has_helper_reply || probe->helpers[i] == helper->hint;
  if (ack->type == INF_PROBE_ACK)
    {
      inf_swim_drop_probe (swim, target->hint);
      inf_swim_clear_local_suspicion (swim, target, now_us);
    }
}

/* Handles a probe message. The caller has already called inf_swim_note_contact() for the sender. */
void
inf_swim_receive_probe (InfSwim *swim, InfPeer *sender, const InfAddress *from,
                        const InfProbe *probe, gint64 now_us)
{
  for (guint i = 0; i < probe->liveness->len; i++)
    inf_swim_receive_liveness (swim, sender, g_ptr_array_index (probe->liveness, i), now_us);
  inf_swim_receive_updates (swim, sender, probe, now_us);
  switch (probe->type)
    {
    case INF_PROBE_PING:
      {
        g_autoptr (GBytes) ack
            = inf_swim_make_probe (swim, sender, INF_PROBE_ACK, probe->sequence, 0);
        inf_swim_send_to (swim, sender, from, ack);
        break;
      }
    case INF_PROBE_ACK:
    case INF_PROBE_NACK:
      receive_indirect (swim, sender, probe, now_us);
      break;
    case INF_PROBE_PING_REQUEST:
      inf_swim_start_indirect (swim, sender, probe, now_us);
      break;
    case INF_PROBE_GOSSIP:
      break;
    }
  inf_swim_compare_summary (swim, sender, probe->summary, now_us);
}

/**
 * inf_swim_tcp_probed:
 *
 * Reports the result of an %INF_SWIM_TCP_PROBE action. A successful connection means that the
 * process is busy or stopped rather than dead. A refused connection means that it has exited.
 */
void
inf_swim_tcp_probed (InfSwim *swim, const InfPeerId *peer, InfSwimTcpProbe tcp_probe, gint64 now_us)
{
  guint64 hint = inf_peer_hint (peer);
  Probe *probe = find_probe (swim, hint);

  swim->now_us = now_us;
  inf_swim_indirect_tcp_probed (swim, hint, tcp_probe, now_us);
  if (!probe || probe->only_measures)
    return;
  probe->tcp_probe = tcp_probe;
  if (tcp_probe == INF_SWIM_TCP_PROBE_REFUSED)
    {
      gint64 enough_us = probe->started_us + N_PINGS_IF_REFUSED * probe->retry_us;
      probe->give_up_us = MIN (probe->give_up_us, MAX (enough_us, now_us));
    }
}
