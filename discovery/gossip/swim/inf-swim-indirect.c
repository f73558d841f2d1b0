#include "discovery/gossip/swim/inf-swim-private.h"

/* A node that gets no reply from a peer (the target) asks other nodes (helpers) to ping it. This
 * file implements the helper's side. The helper pings the target at every retransmission timeout,
 * and also tries a TCP connection along with the second ping. Its reply to the requester depends
 * on the outcome:
 *
 *   any datagram from the target  → ack
 *   TCP connection refused        → early nack with a signed failure report
 *   indirect timeout              → nack with a signed failure report
 *
 * The failure report (accusation) is left out if TCP connected or the helper's own local health
 * score is poor. The nack shows the requester that it is not isolated (Lifeguard: Dadgar,
 * Phillips, Currey, 2018, section IV-A), and the report confirms the failure independently. */
#define MAX_PROBES 64
#define UNHEALTHY_SCORE 2

/* A probe that this node is running on another node's behalf. */
typedef struct
{
  guint64 requester;
  guint32 requester_sequence;
  guint64 target;
  guint n_pings;
  gint64 next_ping_us;
  gint64 until_us;
  gboolean is_slow; /* whether the target accepted a TCP connection */
} IndirectProbe;

void
inf_swim_init_indirect (InfSwim *swim)
{
  swim->indirect_probes = g_array_new (FALSE, FALSE, sizeof (IndirectProbe));
}

void
inf_swim_drop_all_indirect (InfSwim *swim)
{
  g_array_set_size (swim->indirect_probes, 0);
}

void
inf_swim_postpone_indirect (InfSwim *swim, gint64 by_us)
{
  for (guint i = 0; i < swim->indirect_probes->len; i++)
    g_array_index (swim->indirect_probes, IndirectProbe, i).until_us += by_us;
}

static gboolean
is_in_progress (const InfSwim *swim, const InfPeer *requester, const InfProbe *request)
{
  for (guint i = 0; i < swim->indirect_probes->len; i++)
    {
      const IndirectProbe *indirect = &g_array_index (swim->indirect_probes, IndirectProbe, i);
      if (indirect->requester == requester->hint && indirect->target == request->target)
        return TRUE;
    }
  return FALSE;
}

static void
ping (InfSwim *swim, IndirectProbe *indirect, InfPeer *target, gint64 now_us)
{
  g_autoptr (GBytes) payload
      = inf_swim_make_probe (swim, target, INF_PROBE_PING, inf_swim_take_sequence (swim), 0);

  inf_swim_send (swim, target, payload);
  indirect->next_ping_us = now_us + inf_swim_get_retry_us (target);
  if (++indirect->n_pings == 2)
    inf_swim_tcp_probe (swim, target);
}

/* Starts pinging a peer on behalf of @requester, which got no reply from that peer. */
void
inf_swim_start_indirect (InfSwim *swim, const InfPeer *requester, const InfProbe *request,
                         gint64 now_us)
{
  InfPeer *target = inf_roster_find (swim->roster, request->target);
  IndirectProbe indirect = {
    .requester = requester->hint,
    .requester_sequence = request->sequence,
    .target = request->target,
    .until_us = now_us + swim->timing.indirect_timeout_us,
  };

  if (!target || target->is_self || target == requester || swim->indirect_probes->len >= MAX_PROBES
      || is_in_progress (swim, requester, request))
    return;
  ping (swim, &indirect, target, now_us);
  g_array_append_val (swim->indirect_probes, indirect);
}

static void
send_result (InfSwim *swim, const IndirectProbe *indirect, InfProbeType type)
{
  InfPeer *requester = inf_roster_find (swim->roster, indirect->requester);

  if (!requester)
    return;
  g_autoptr (GBytes) payload
      = inf_swim_make_probe (swim, requester, type, indirect->requester_sequence, indirect->target);
  inf_swim_send (swim, requester, payload);
}

/* Reports that @target is alive to every node that asked this node to ping it. */
void
inf_swim_ack_indirect (InfSwim *swim, guint64 target)
{
  for (guint i = swim->indirect_probes->len; i-- > 0;)
    {
      const IndirectProbe indirect = g_array_index (swim->indirect_probes, IndirectProbe, i);
      if (indirect.target != target)
        continue;
      g_array_remove_index_fast (swim->indirect_probes, i);
      send_result (swim, &indirect, INF_PROBE_ACK);
    }
}

static void
give_up (InfSwim *swim, const IndirectProbe *indirect, InfPeer *target, gint64 now_us)
{
  if (!indirect->is_slow && swim->health.score < UNHEALTHY_SCORE)
    inf_swim_add_own_accusation (swim, target, now_us);
  send_result (swim, indirect, INF_PROBE_NACK);
}

void
inf_swim_tick_indirect (InfSwim *swim, gint64 now_us)
{
  for (guint i = swim->indirect_probes->len; i-- > 0;)
    {
      IndirectProbe *indirect = &g_array_index (swim->indirect_probes, IndirectProbe, i);
      InfPeer *target = inf_roster_find (swim->roster, indirect->target);
      if (target && now_us < indirect->until_us && now_us >= indirect->next_ping_us)
        ping (swim, indirect, target, now_us);
      if (target && now_us < indirect->until_us)
        continue;
      const IndirectProbe done = *indirect;
      g_array_remove_index_fast (swim->indirect_probes, i);
      if (target)
        give_up (swim, &done, target, now_us);
    }
}

gint64
inf_swim_get_indirect_deadline_us (const InfSwim *swim)
{
  gint64 deadline_us = G_MAXINT64;

  for (guint i = 0; i < swim->indirect_probes->len; i++)
    {
      const IndirectProbe *indirect = &g_array_index (swim->indirect_probes, IndirectProbe, i);
      deadline_us = MIN (deadline_us, MIN (indirect->next_ping_us, indirect->until_us));
    }
  return deadline_us;
}

/* Applies the result of a TCP connection attempt to the probes of @target that this node is
 * running for other nodes. */
void
inf_swim_indirect_tcp_probed (InfSwim *swim, guint64 target, InfSwimTcpProbe tcp_probe,
                              gint64 now_us)
{
  for (guint i = 0; i < swim->indirect_probes->len; i++)
    {
      IndirectProbe *indirect = &g_array_index (swim->indirect_probes, IndirectProbe, i);
      if (indirect->target != target)
        continue;
      indirect->is_slow = tcp_probe == INF_SWIM_TCP_PROBE_CONNECTED;
      if (tcp_probe == INF_SWIM_TCP_PROBE_REFUSED)
        indirect->until_us = MIN (indirect->until_us, MAX (now_us, indirect->next_ping_us));
    }
}
