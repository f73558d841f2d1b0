#include "discovery/gossip/swim/inf-swim-private.h"

/* Pings for others:
 *
 *   request ──→ ping, and again every r ──── any datagram of the target's ───→ ACK
 *                │ TCP probe at the second   it is refused ─────→ NACK with an accusation
 *                │ relay's patience
 *                └→ NACK; with this node's own accusation, unless TCP was answered or this node
 *                   has reason to doubt itself
 *
 * The NACK tells the requester that it is not itself cut off (Lifeguard: Dadgar, Phillips, Currey,
 * 2018, section IV-A), and the accusation makes one more who says so under its own name. */
#define MAX_RELAYS 64
#define DOUBTFUL_SCORE 2

/* Pings that are made for another node. */
typedef struct
{
  guint64 requester;
  guint32 requester_sequence;
  guint64 target;
  guint n_pings;
  gint64 next_ping_us;
  gint64 until_us;
  gboolean is_slow; /* a TCP probe was answered */
} Relay;

void
inf_swim_init_relays (InfSwim *swim)
{
  swim->relays = g_array_new (FALSE, FALSE, sizeof (Relay));
}

void
inf_swim_clear_relays (InfSwim *swim)
{
  g_array_unref (swim->relays);
}

void
inf_swim_drop_all_relays (InfSwim *swim)
{
  g_array_set_size (swim->relays, 0);
}

void
inf_swim_postpone_relays (InfSwim *swim, gint64 by_us)
{
  for (guint i = 0; i < swim->relays->len; i++)
    g_array_index (swim->relays, Relay, i).until_us += by_us;
}

static gboolean
is_under_way (const InfSwim *swim, const InfPeer *requester, const InfProbe *request)
{
  for (guint i = 0; i < swim->relays->len; i++)
    {
      const Relay *relay = &g_array_index (swim->relays, Relay, i);
      if (relay->requester == requester->hint && relay->target == request->target)
        return TRUE;
    }
  return FALSE;
}

static void
ping (InfSwim *swim, Relay *relay, InfPeer *target, gint64 now_us)
{
  g_autoptr (GBytes) payload
      = inf_swim_make_probe (swim, target, INF_PROBE_PING, inf_swim_take_sequence (swim), 0);

  inf_swim_send (swim, target, payload);
  relay->next_ping_us = now_us + inf_swim_get_retry_us (target);
  if (++relay->n_pings == 2)
    inf_swim_tcp_probe (swim, target);
}

/* Pings for @requester. */
void
inf_swim_relay (InfSwim *swim, const InfPeer *requester, const InfProbe *request, gint64 now_us)
{
  InfPeer *target = inf_roster_find (swim->roster, request->target);
  Relay relay = {
    .requester = requester->hint,
    .requester_sequence = request->sequence,
    .target = request->target,
    .until_us = now_us + swim->timing.relay_patience_us,
  };

  if (!target || target->is_self || target == requester || swim->relays->len >= MAX_RELAYS
      || is_under_way (swim, requester, request))
    return;
  ping (swim, &relay, target, now_us);
  g_array_append_val (swim->relays, relay);
}

static void
answer_relay (InfSwim *swim, const Relay *relay, InfProbeType type)
{
  InfPeer *requester = inf_roster_find (swim->roster, relay->requester);

  if (!requester)
    return;
  g_autoptr (GBytes) payload
      = inf_swim_make_probe (swim, requester, type, relay->requester_sequence, relay->target);
  inf_swim_send (swim, requester, payload);
}

/* @target gave a sign of life. */
void
inf_swim_relays_answered (InfSwim *swim, guint64 target)
{
  for (guint i = swim->relays->len; i-- > 0;)
    {
      const Relay relay = g_array_index (swim->relays, Relay, i);
      if (relay.target != target)
        continue;
      g_array_remove_index_fast (swim->relays, i);
      answer_relay (swim, &relay, INF_PROBE_ACK);
    }
}

static void
give_up (InfSwim *swim, const Relay *relay, InfPeer *target, gint64 now_us)
{
  if (!relay->is_slow && swim->health.score < DOUBTFUL_SCORE)
    inf_swim_testify (swim, target, now_us);
  answer_relay (swim, relay, INF_PROBE_NACK);
}

void
inf_swim_tick_relays (InfSwim *swim, gint64 now_us)
{
  for (guint i = swim->relays->len; i-- > 0;)
    {
      Relay *relay = &g_array_index (swim->relays, Relay, i);
      InfPeer *target = inf_roster_find (swim->roster, relay->target);
      if (target && now_us < relay->until_us && now_us >= relay->next_ping_us)
        ping (swim, relay, target, now_us);
      if (target && now_us < relay->until_us)
        continue;
      const Relay done = *relay;
      g_array_remove_index_fast (swim->relays, i);
      if (target)
        give_up (swim, &done, target, now_us);
    }
}

gint64
inf_swim_get_relays_deadline_us (const InfSwim *swim)
{
  gint64 deadline_us = G_MAXINT64;

  for (guint i = 0; i < swim->relays->len; i++)
    {
      const Relay *relay = &g_array_index (swim->relays, Relay, i);
      deadline_us = MIN (deadline_us, MIN (relay->next_ping_us, relay->until_us));
    }
  return deadline_us;
}

/* What came of a TCP probe of @target. */
void
inf_swim_relay_tcp_probed (InfSwim *swim, guint64 target, InfSwimTcpProbe tcp_probe, gint64 now_us)
{
  for (guint i = 0; i < swim->relays->len; i++)
    {
      Relay *relay = &g_array_index (swim->relays, Relay, i);
      if (relay->target != target)
        continue;
      relay->is_slow = tcp_probe == INF_SWIM_TCP_PROBE_ANSWERED;
      if (tcp_probe == INF_SWIM_TCP_PROBE_REFUSED)
        relay->until_us = MIN (relay->until_us, MAX (now_us, relay->next_ping_us));
    }
}
