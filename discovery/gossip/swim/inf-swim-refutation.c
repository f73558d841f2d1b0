#include "discovery/gossip/swim/inf-swim-private.h"

/* When other nodes report that this node has failed (accuse it), this node refutes the report
 * with a heartbeat: a signed message that raises its incarnation number. A single accuser cannot
 * evict this node, and so gets only a direct reply. The heartbeat is gossiped to the whole grid
 * once there are two accusers. This limits the traffic that one malicious node can cause by
 * accusing all others. */
#define N_ACCUSERS_TO_GOSSIP 2
#define REFUTE_FANOUT 4
#define GOSSIP_GAP_US (INF_SWIM_SECOND_US / 2)
#define DIRECT_GAP_US (2 * INF_SWIM_SECOND_US)

/* The number of peers that are notified directly when this node resumes from a suspend. */
#define RESUME_FANOUT 8

/* Other nodes' reports that this node has failed, and when this node last denied such a report. */
struct _InfSwimRefutation
{
  InfSuspect suspect;
  gint64 refuted_us;
};

void
inf_swim_init_refutation (InfSwim *swim, gint64 now_us)
{
  swim->refutation = g_new0 (InfSwimRefutation, 1);
  swim->refutation->refuted_us = now_us - INF_SWIM_SECOND_US * 60;
}

static void
send_heartbeat (InfSwim *swim, const InfPeer *recipient)
{
  InfHeartbeat heartbeat;
  g_auto (InfProbe) probe = {
    .type = INF_PROBE_GOSSIP,
    .summary = inf_swim_get_summary (swim),
    .liveness = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref),
  };

  inf_heartbeat_make (inf_membership_get_keypair (swim->membership),
                      inf_membership_get_grid (swim->membership), swim->self.incarnation,
                      &heartbeat);
  g_ptr_array_add (probe.liveness, inf_heartbeat_encode (&heartbeat));
  g_autoptr (GBytes) payload = inf_probe_encode (&probe);
  inf_swim_send (swim, recipient, payload);
}

static void
raise_incarnation (InfSwim *swim)
{
  if (swim->self.incarnation == G_MAXUINT32)
    return;
  swim->self.incarnation++;
  swim->self.sequence = 0;
  swim->refutation->suspect = (InfSuspect){ 0 };
  inf_swim_emit (swim, INF_SWIM_INCARNATION, NULL);
}

static void
gossip_heartbeat (InfSwim *swim, guint n_at_once, gint64 now_us)
{
  InfPeer *peers[MAX (REFUTE_FANOUT, RESUME_FANOUT)];
  InfHeartbeat heartbeat;

  inf_heartbeat_make (inf_membership_get_keypair (swim->membership),
                      inf_membership_get_grid (swim->membership), swim->self.incarnation,
                      &heartbeat);
  g_autoptr (GBytes) bytes = inf_heartbeat_encode (&heartbeat);
  inf_swim_queue_liveness (swim, swim->self.hint, 0, bytes, now_us);
  guint n_peers = inf_swim_choose_live (swim, 0, n_at_once, peers);
  for (guint i = 0; i < n_peers; i++)
    inf_swim_send_updates (swim, peers[i]);
}

static void
refute_directly (InfSwim *swim, const InfPeer *sender, gint64 now_us)
{
  if (now_us - swim->refutation->refuted_us < DIRECT_GAP_US)
    return;
  swim->refutation->refuted_us = now_us;
  raise_incarnation (swim);
  send_heartbeat (swim, sender);
}

/* Proves to @sender that this node is alive. @sender considers it dead as of the incarnation
 * number @incarnation, so the reply announces a higher number. */
void
inf_swim_refute_death (InfSwim *swim, const InfPeer *sender, guint32 incarnation, gint64 now_us)
{
  if (incarnation < swim->self.incarnation)
    send_heartbeat (swim, sender);
  else if (incarnation == swim->self.incarnation)
    refute_directly (swim, sender, now_us);
}

/* Denies a report that this node has failed, which arrived from @sender. The caller has verified
 * the report's signature, unless its incarnation number shows that it is already outdated. */
void
inf_swim_refute (InfSwim *swim, const InfAccusation *accusation, InfPeer *sender, gint64 now_us)
{
  InfSuspicionRules rules;

  if (accusation->incarnation > swim->self.incarnation)
    return;
  if (accusation->incarnation < swim->self.incarnation)
    {
      send_heartbeat (swim, sender);
      return;
    }
  inf_suspicion_get_rules (inf_roster_count_live (swim->roster), &rules);
  guint n_needed = MIN (rules.n_needed, N_ACCUSERS_TO_GOSSIP);
  inf_suspect_accuse (&swim->refutation->suspect, accusation, now_us, n_needed, now_us);
  if (swim->refutation->suspect.n_accusers >= n_needed)
    {
      if (now_us - swim->refutation->refuted_us < GOSSIP_GAP_US)
        return;
      swim->refutation->refuted_us = now_us;
      inf_local_health_worsen (&swim->health);
      raise_incarnation (swim);
      send_heartbeat (swim, sender);
      gossip_heartbeat (swim, REFUTE_FANOUT, now_us);
    }
  else if (accusation->accuser == sender->hint)
    refute_directly (swim, sender, now_us);
}

/**
 * inf_swim_resumed:
 * @gap_us: how long the process was not running
 *
 * Recovers from a system suspend or a stopped process. Pending probes and suspicions that peers
 * have failed are stale and are dropped. This node announces that it is alive by raising its
 * incarnation number. Its session number stays the same, so peers can tell a resume from a restart.
 */
void
inf_swim_resumed (InfSwim *swim, gint64 gap_us, gint64 now_us)
{
  InfPeer *peers[RESUME_FANOUT];

  if (swim->self.has_left)
    return;
  swim->now_us = now_us;
  inf_swim_drop_all_probes (swim);
  inf_swim_drop_all_indirect (swim);
  inf_swim_clear_all_suspicions (swim, now_us);
  inf_swim_schedule_probe (swim, now_us);
  raise_incarnation (swim);
  gossip_heartbeat (swim, RESUME_FANOUT, now_us);
  /* Send this node's certificate to some peers, which may have removed this node from their
   * lists while it was suspended. */
  guint n_peers = inf_swim_choose_live (swim, 0, RESUME_FANOUT / 2, peers);
  for (guint i = 0; i < n_peers; i++)
    inf_swim_send_hello (swim, peers[i]);
  inf_swim_publish (swim, now_us);
}

/**
 * inf_swim_set_away:
 * @until_unix_us: when this node expects to return, or 0 if it is back
 *
 * Announces an absence, so that peers don't declare this node dead. Send the resulting datagrams
 * before the machine suspends.
 */
void
inf_swim_set_away (InfSwim *swim, gint64 until_unix_us, gint64 now_us)
{
  if (swim->self.has_left || swim->self.away_until_unix_us == until_unix_us)
    return;
  swim->now_us = now_us;
  swim->self.away_until_unix_us = until_unix_us;
  inf_swim_publish_to_many (swim, now_us);
}
