#include "tests/sim/inf-sim-private.h"

/* These match inf-tcp-prober.c, which retries after a lost SYN or SYN-ACK and gives up quickly. */
#define RETRY_US G_GINT64_CONSTANT (150000)
#define GIVE_UP_US G_GINT64_CONSTANT (900000)

/* Simulates one connection attempt. Returns FALSE if a packet is lost. */
static gboolean
try_once (InfSim *sim, guint from, guint to, gint64 *ret_took_us)
{
  gint64 there_us, back_us;

  if (!inf_sim_net_transmit (sim->net, from, to, &there_us)
      || !inf_sim_net_transmit (sim->net, to, from, &back_us))
    return FALSE;
  *ret_took_us = there_us + back_us;
  return TRUE;
}

static InfSwimTcpProbe
find_result (const InfSim *sim, guint to)
{
  InfSimState state = sim->nodes[to].state;

  if (state == INF_SIM_RUNNING || state == INF_SIM_STOPPED)
    return INF_SWIM_TCP_PROBE_CONNECTED;
  return state == INF_SIM_KILLED ? INF_SWIM_TCP_PROBE_REFUSED : INF_SWIM_TCP_PROBE_NO_RESPONSE;
}

/* The result is decided at the start. Nodes rarely change state during a probe, so that is
 * ignored. */
void
inf_sim_tcp_probe (InfSim *sim, guint from, guint to)
{
  gint64 begun_us = 0, elapsed_us = 0;

  if (to >= sim->config.n_nodes)
    return;
  InfSwimTcpProbe tcp_probe = find_result (sim, to);
  while (tcp_probe != INF_SWIM_TCP_PROBE_NO_RESPONSE && !try_once (sim, from, to, &elapsed_us))
    {
      begun_us += RETRY_US;
      if (begun_us >= GIVE_UP_US)
        tcp_probe = INF_SWIM_TCP_PROBE_NO_RESPONSE;
    }
  const InfEvent event = {
    .at_us = sim->now_us
             + (tcp_probe == INF_SWIM_TCP_PROBE_NO_RESPONSE ? GIVE_UP_US : begun_us + elapsed_us),
    .to = from,
    .from = to,
    .kind = INF_SIM_EVENT_TCP_PROBED,
    .data = GINT_TO_POINTER (tcp_probe),
  };
  inf_event_queue_push (sim->events, &event);
}

void
inf_sim_report_tcp_probe (InfSim *sim, const InfEvent *event)
{
  InfSimNode *node = &sim->nodes[event->to];
  const InfKeypair *keypair
      = inf_membership_get_keypair (inf_population_get_membership (sim->population, event->from));

  if (node->state != INF_SIM_RUNNING)
    return;
  inf_sim_add_to_trace (sim, (guint64)sim->now_us << 8 | (guint)GPOINTER_TO_INT (event->data));
  inf_swim_tcp_probed (node->swim, inf_keypair_get_peer_id (keypair),
                       (InfSwimTcpProbe)GPOINTER_TO_INT (event->data),
                       inf_sim_get_local_us (sim, event->to));
  inf_sim_collect (sim, event->to);
}
