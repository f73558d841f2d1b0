#include "discovery/gossip/swim/inf-swim-private.h"

/* Decides when a peer is dead, based on signed evidence. An accusation is a node's report that
 * the peer failed a probe. A heartbeat is the peer's reply that it is alive, and raises its
 * incarnation number. K is InfSuspicionRules.n_needed.
 *
 *   own probe fails ──────→ local suspect ───── long timeout ─────┐
 *                                │ K accusers                     ↓
 *   indirect probe fails,        ↓                               dead
 *   or accusation arrives ─→ public suspect ─── short timeout ────┘
 *     (with K accusers)      (accusations are gossiped)
 *
 * A datagram from the suspect clears the suspicion on this node and overrides earlier
 * accusations. A heartbeat or record with a higher incarnation clears it everywhere. Fewer than
 * K nodes therefore cannot evict a peer, and no number of nodes can evict one that replies in
 * time. The accusations against a dead peer are retained. They are sent to nodes that consider
 * it alive, and to the peer itself if it returns, so that it can refute them. */

/* When failure reports about a peer are gossiped to the whole grid, about this many nodes probe
 * the peer themselves. */
#define N_CONFIRMING_PROBERS 8

/* Failure reports expire after this long if too few other nodes confirm them. */
#define ACCUSATION_EXPIRY_US (10 * INF_SWIM_SECOND_US)

/* A node with signs of local problems waits longer before it declares a peer dead; see
 * InfLocalHealth. This limits that extra wait, because the node may really be the last one
 * alive. */
#define MAX_HEALTH_SCORE 3

/* Deadlines within this interval are handled in one tick. */
#define COALESCE_US (INF_SWIM_SECOND_US / 50)

struct _InfSwimSuspicion
{
  GHashTable *suspects;   /* short peer ID → InfSuspect */
  GHashTable *heartbeats; /* short ID → InfHeartbeat, if newer than the record */
  gint64 next_death_us;
};

void
inf_swim_init_suspects (InfSwim *swim)
{
  swim->suspicion = g_new0 (InfSwimSuspicion, 1);
  swim->suspicion->suspects = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  swim->suspicion->heartbeats = g_hash_table_new_full (g_int64_hash, g_int64_equal, NULL, g_free);
  swim->suspicion->next_death_us = G_MAXINT64;
}

void
inf_swim_clear_suspects (InfSwim *swim)
{
  g_hash_table_unref (swim->suspicion->suspects);
  g_hash_table_unref (swim->suspicion->heartbeats);
  g_free (swim->suspicion);
}

gint64
inf_swim_get_suspects_deadline_us (const InfSwim *swim)
{
  return swim->suspicion->next_death_us;
}

void
inf_swim_drop_heartbeat (InfSwim *swim, guint64 hint)
{
  g_hash_table_remove (swim->suspicion->heartbeats, &hint);
}

/**
 * swim_get_incarnation_of:
 *
 * Returns the highest incarnation number that @peer has announced. A peer raises this number to
 * override reports that it has failed.
 */
static guint32
swim_get_incarnation_of (const InfSwim *swim, const InfPeer *peer)
{
  const InfHeartbeat *heartbeat = g_hash_table_lookup (swim->suspicion->heartbeats, &peer->hint);
  guint32 incarnation = inf_peer_record_get_incarnation (peer->record);

  return heartbeat ? MAX (heartbeat->incarnation, incarnation) : incarnation;
}

static InfSuspect *
find_suspect (const InfSwim *swim, guint64 hint)
{
  return g_hash_table_lookup (swim->suspicion->suspects, &hint);
}

/* Returns the entry that collects failure reports about @peer, creating it if necessary. An
 * entry is replaced if the peer has raised its incarnation number since. */
static InfSuspect *
ensure_suspect (InfSwim *swim, const InfPeer *peer)
{
  guint32 incarnation = swim_get_incarnation_of (swim, peer);
  InfSuspect *suspect = find_suspect (swim, peer->hint);

  if (suspect && suspect->incarnation == incarnation)
    return suspect;
  suspect = g_new0 (InfSuspect, 1);
  suspect->subject = peer->hint;
  suspect->incarnation = incarnation;
  g_hash_table_replace (swim->suspicion->suspects, &suspect->subject, suspect);
  return suspect;
}

static InfSuspicionRules
get_rules (const InfSwim *swim)
{
  const InfLocalHealth health = { MIN (swim->health.score, MAX_HEALTH_SCORE) };
  InfSuspicionRules rules;

  inf_suspicion_get_rules (inf_roster_count_live (swim->roster), &rules);
  rules.unconfirmed_timeout_us = inf_local_health_scale (&health, rules.unconfirmed_timeout_us);
  return rules;
}

static void
schedule_death (InfSwim *swim, const InfSuspect *suspect)
{
  const InfSuspicionRules rules = get_rules (swim);

  gint64 deadline_us = MAX (inf_suspect_get_deadline_us (suspect, &rules), swim->now_us);

  swim->suspicion->next_death_us = MIN (swim->suspicion->next_death_us, deadline_us);
}

/* Drops the failure reports about the peer with the short ID @hint and stops gossiping them. */
void
inf_swim_drop_suspect (InfSwim *swim, guint64 hint)
{
  if (g_hash_table_remove (swim->suspicion->suspects, &hint))
    inf_rumor_queue_drop (swim->rumors, INF_RUMOR_LIVENESS, hint);
}

static void
append (GPtrArray *list, GBytes *item)
{
  if (list->len < INF_PROBE_MAX_LIVENESS)
    g_ptr_array_add (list, item);
  else
    g_bytes_unref (item);
}

/* Appends to @list the stored failure reports (accusations) about the peer with the short ID
 * @hint, and that peer's latest denial (heartbeat). */
void
inf_swim_add_evidence (InfSwim *swim, guint64 hint, GPtrArray *list)
{
  const InfSuspect *suspect = find_suspect (swim, hint);
  const InfHeartbeat *heartbeat = g_hash_table_lookup (swim->suspicion->heartbeats, &hint);

  for (guint i = 0; suspect && i < suspect->n_accusers; i++)
    append (list, inf_accusation_encode (&suspect->accusations[i],
                                         swim->now_us - suspect->created_us[i]));
  if (heartbeat)
    append (list, inf_heartbeat_encode (heartbeat));
}

static gboolean
is_repeated (GPtrArray *list, guint index, const InfAccusation *accusation)
{
  for (guint i = 0; i < index; i++)
    {
      InfAccusation earlier;
      gint64 age_us;
      if (inf_accusation_decode (g_ptr_array_index (list, i), &earlier, &age_us)
          && earlier.subject == accusation->subject && earlier.accuser == accusation->accuser)
        return TRUE;
    }
  return FALSE;
}

/* Prepares the failure reports (accusations) in @list for sending. Each report carries the time
 * since it was made, which is updated here because it may have been queued for a while. Obsolete
 * and duplicate reports are removed. */
void
inf_swim_refresh_evidence (InfSwim *swim, GPtrArray *list)
{
  for (guint i = list->len; i-- > 0;)
    {
      InfAccusation accusation;
      gint64 age_us;
      if (!inf_accusation_decode (g_ptr_array_index (list, i), &accusation, &age_us))
        continue;
      const InfSuspect *suspect = find_suspect (swim, accusation.subject);
      guint index = 0;
      while (suspect && index < suspect->n_accusers
             && suspect->accusations[index].accuser != accusation.accuser)
        index++;
      if (!suspect || index == suspect->n_accusers || is_repeated (list, i, &accusation)
          || i >= INF_PROBE_MAX_LIVENESS)
        {
          g_ptr_array_remove_index (list, i);
          continue;
        }
      g_bytes_unref (g_ptr_array_index (list, i));
      g_ptr_array_index (list, i)
          = inf_accusation_encode (&accusation, swim->now_us - suspect->created_us[index]);
    }
}

/* Sends @recipient the stored failure reports about @peer, and that peer's latest proof that it
 * is alive. */
void
inf_swim_send_evidence (InfSwim *swim, InfPeer *recipient, const InfPeer *peer)
{
  g_autoptr (GBytes) payload
      = inf_swim_make_probe (swim, recipient, INF_PROBE_GOSSIP, 0, peer->hint);

  inf_swim_send (swim, recipient, payload);
}

static void
spread_accusation (InfSwim *swim, const InfSuspect *suspect, guint index, gint64 now_us)
{
  const InfAccusation *accusation = &suspect->accusations[index];
  g_autoptr (GBytes) bytes
      = inf_accusation_encode (accusation, now_us - suspect->created_us[index]);

  inf_swim_queue_liveness (swim, suspect->subject, accusation->accuser, bytes, now_us);
}

/* Marks @peer as suspect and gossips the failure reports about it, now that enough nodes have
 * reported it as failed. */
static void
go_public (InfSwim *swim, InfPeer *peer, const InfSuspect *suspect, gint64 now_us)
{
  gboolean was_suspect = peer->state == INF_PEER_SUSPECT;

  for (guint i = 0; i < suspect->n_accusers; i++)
    spread_accusation (swim, suspect, i, now_us);
  inf_swim_set_state (swim, peer, INF_PEER_SUSPECT, now_us);
  if (!was_suspect
      && inf_swim_random (swim) % inf_roster_count_live (swim->roster) < N_CONFIRMING_PROBERS)
    inf_swim_probe (swim, peer, now_us);
}

/* Stores a verified report that @peer failed a probe. Returns whether the report is new. */
static gboolean
store_accusation (InfSwim *swim, InfPeer *peer, const InfAccusation *accusation, gint64 created_us,
                  gint64 now_us)
{
  const InfSuspicionRules rules = get_rules (swim);
  InfSuspect *suspect = ensure_suspect (swim, peer);

  if (!inf_suspect_accuse (suspect, accusation, created_us, rules.n_needed, now_us))
    return FALSE;
  if (suspect->n_accusers == rules.n_needed)
    go_public (swim, peer, suspect, now_us);
  schedule_death (swim, suspect);
  return TRUE;
}

/* Signs and stores this node's report that @peer failed a probe. The probe may have been this
 * node's own or run for another node. */
void
inf_swim_add_own_accusation (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  InfAccusation accusation;

  if (!inf_peer_is_live (peer)
      || inf_suspect_is_accused_by (ensure_suspect (swim, peer), swim->self.hint))
    return;
  inf_accusation_make (inf_membership_get_keypair (swim->membership),
                       inf_membership_get_grid (swim->membership), peer->hint,
                       swim_get_incarnation_of (swim, peer), &accusation);
  store_accusation (swim, peer, &accusation, now_us, now_us);
}

/* Marks @peer as suspect on this node, without reporting it to other nodes as failed. This is
 * for a process that is unresponsive but still accepts TCP connections. */
void
inf_swim_suspect_locally (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  if (peer->state == INF_PEER_ALIVE)
    inf_swim_set_state (swim, peer, INF_PEER_SUSPECT, now_us);
}

/* Marks @peer as suspect and reports it as failed, after this node's own probe got no reply. */
void
inf_swim_accuse (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  const InfSuspicionRules rules = get_rules (swim);

  inf_swim_set_state (swim, peer, INF_PEER_SUSPECT, now_us);
  InfSuspect *suspect = ensure_suspect (swim, peer);
  if (suspect->failed_us == 0)
    suspect->failed_us = now_us;
  inf_swim_add_own_accusation (swim, peer, now_us);
  schedule_death (swim, suspect);
  /* Probe again, asking different nodes to ping the peer. They may confirm the failure or reach
   * the peer. */
  if (!inf_suspect_is_public (suspect, &rules) || rules.n_needed == 1)
    inf_swim_probe (swim, peer, now_us);
}

/* Marks @peer as alive again after another node reached it on this node's behalf. This does
 * nothing once several nodes have confirmed the failure, because one node's success does not
 * override them. */
void
inf_swim_clear_local_suspicion (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  const InfSuspicionRules rules = get_rules (swim);
  const InfSuspect *suspect = find_suspect (swim, peer->hint);

  if (!suspect || !inf_suspect_is_public (suspect, &rules))
    inf_swim_clear_suspicion (swim, peer, now_us);
}

/* Drops the failure reports about @peer and marks it as alive if it was suspect. Does nothing if
 * @peer was already declared dead. */
void
inf_swim_clear_suspicion (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  if (peer->state == INF_PEER_DEAD)
    return;
  inf_swim_drop_suspect (swim, peer->hint);
  if (peer->state == INF_PEER_SUSPECT)
    inf_swim_set_state (swim, peer, INF_PEER_ALIVE, now_us);
}

/* Returns whether the failure report @accusation still matters. It must be new to this node,
 * must not be overridden by a higher incarnation number, and must have been made after the last
 * datagram from @peer arrived. */
static gboolean
is_relevant (InfSwim *swim, const InfPeer *peer, const InfAccusation *accusation, gint64 created_us)
{
  const InfSuspect *suspect = find_suspect (swim, accusation->subject);
  gboolean is_known = suspect && suspect->incarnation == accusation->incarnation
                      && inf_suspect_is_accused_by (suspect, accusation->accuser);

  return inf_peer_is_live (peer) && !is_known
         && accusation->incarnation == swim_get_incarnation_of (swim, peer)
         && accusation->accuser != swim->self.hint
         && created_us > inf_peer_get_contact (peer)->last_seen_us;
}

static gboolean
is_signed (InfSwim *swim, const InfAccusation *accusation)
{
  const InfPublicKey *key = inf_swim_find_key (swim, accusation->accuser);

  return key && inf_verify_cache_check_accusation (swim->verify_cache, accusation, key);
}

static void
receive_accusation (InfSwim *swim, InfPeer *sender, const InfAccusation *accusation,
                    gint64 created_us, gint64 now_us)
{
  InfPeer *peer = inf_roster_find (swim->roster, accusation->subject);

  if (!peer)
    return;
  if (peer->is_self)
    {
      if (accusation->incarnation < swim->self.incarnation || is_signed (swim, accusation))
        inf_swim_refute (swim, accusation, sender, now_us);
    }
  /* The peer has since proved that it is alive by raising its incarnation number. The sender of
   * this failure report has missed that proof, so forward it. */
  else if (accusation->incarnation < swim_get_incarnation_of (swim, peer)
           && accusation->accuser == sender->hint)
    inf_swim_send_evidence (swim, sender, peer);
  else if (is_relevant (swim, peer, accusation, created_us) && is_signed (swim, accusation))
    store_accusation (swim, peer, accusation, created_us, now_us);
}

static void
receive_heartbeat (InfSwim *swim, const InfHeartbeat *heartbeat, gint64 now_us)
{
  InfPeer *peer = inf_roster_find (swim->roster, heartbeat->subject);

  if (!peer)
    return;
  guint32 known = peer->is_self ? swim->self.incarnation : swim_get_incarnation_of (swim, peer);
  if (heartbeat->incarnation <= known || peer->state == INF_PEER_LEFT
      || !inf_verify_cache_check_heartbeat (swim->verify_cache, heartbeat,
                                            &peer->certificate->terms.subject))
    return;
  if (peer->is_self)
    {
      /* The heartbeat is this node's own, but has a higher incarnation number than the current
       * one. This node must have lost its state directory since signing it, so raise the number. */
      inf_swim_supersede_incarnation (swim, heartbeat->incarnation, now_us);
      return;
    }
  InfHeartbeat *stored = g_memdup2 (heartbeat, sizeof *heartbeat);
  g_hash_table_replace (swim->suspicion->heartbeats, &stored->subject, stored);
  inf_swim_drop_suspect (swim, peer->hint);
  inf_swim_drop_probe (swim, peer->hint);
  if (peer->state != INF_PEER_AWAY)
    inf_swim_set_state (swim, peer, INF_PEER_ALIVE, now_us);
  g_autoptr (GBytes) bytes = inf_heartbeat_encode (heartbeat);
  inf_swim_queue_liveness (swim, peer->hint, 0, bytes, now_us);
}

/* Handles a failure report (accusation) or a peer's proof that it is alive (heartbeat). Other
 * items come from newer versions of Infinity and are ignored. */
void
inf_swim_receive_liveness (InfSwim *swim, InfPeer *sender, GBytes *item, gint64 now_us)
{
  InfAccusation accusation;
  InfHeartbeat heartbeat;
  gint64 age_us;

  if (inf_accusation_decode (item, &accusation, &age_us))
    receive_accusation (swim, sender, &accusation, now_us - age_us, now_us);
  else if (inf_heartbeat_decode (item, &heartbeat))
    receive_heartbeat (swim, &heartbeat, now_us);
}

/* Drops the stored failure reports about @peer, and its stored denial (heartbeat), if the peer's
 * new record makes them obsolete. */
void
inf_swim_drop_superseded_evidence (InfSwim *swim, const InfPeer *peer)
{
  guint32 incarnation = inf_peer_record_get_incarnation (peer->record);
  const InfHeartbeat *heartbeat = g_hash_table_lookup (swim->suspicion->heartbeats, &peer->hint);
  const InfSuspect *suspect = find_suspect (swim, peer->hint);

  if (heartbeat && heartbeat->incarnation <= incarnation)
    g_hash_table_remove (swim->suspicion->heartbeats, &peer->hint);
  if (suspect && suspect->incarnation < incarnation)
    inf_swim_drop_suspect (swim, peer->hint);
}

static void
declare_dead (InfSwim *swim, InfPeer *peer, gint64 now_us)
{
  inf_swim_drop_probe (swim, peer->hint);
  inf_swim_set_state (swim, peer, INF_PEER_DEAD, now_us);
}

void
inf_swim_tick_suspects (InfSwim *swim, gint64 now_us)
{
  const InfSuspicionRules rules = get_rules (swim);

  if (now_us < swim->suspicion->next_death_us)
    return;
  swim->suspicion->next_death_us = G_MAXINT64;
  for (guint i = inf_roster_count_in_state (swim->roster, INF_PEER_SUSPECT); i-- > 0;)
    {
      InfPeer *peer = inf_roster_get_in_state (swim->roster, INF_PEER_SUSPECT, i);
      const InfSuspect *suspect = find_suspect (swim, peer->hint);
      gint64 deadline_us = suspect ? inf_suspect_get_deadline_us (suspect, &rules) : G_MAXINT64;
      if (now_us >= deadline_us)
        declare_dead (swim, peer, now_us);
      else
        swim->suspicion->next_death_us
            = MIN (swim->suspicion->next_death_us, MAX (deadline_us, now_us + COALESCE_US));
    }
}

/* Postpones declaring suspected peers dead by @late_us. This node was stalled for that long and
 * could not receive their proofs that they are alive. */
void
inf_swim_postpone_suspects (InfSwim *swim, gint64 late_us)
{
  GHashTableIter iter;
  gpointer suspect;

  g_hash_table_iter_init (&iter, swim->suspicion->suspects);
  while (g_hash_table_iter_next (&iter, NULL, &suspect))
    inf_suspect_postpone (suspect, late_us);
  if (swim->suspicion->next_death_us != G_MAXINT64)
    swim->suspicion->next_death_us += late_us;
}

/* Drops old failure reports that too few other nodes have confirmed. */
void
inf_swim_expire_evidence (InfSwim *swim, gint64 now_us)
{
  GHashTableIter iter;
  gpointer data;

  g_hash_table_iter_init (&iter, swim->suspicion->suspects);
  while (g_hash_table_iter_next (&iter, NULL, &data))
    {
      const InfSuspect *suspect = data;
      const InfPeer *peer = inf_roster_find (swim->roster, suspect->subject);
      gboolean is_idle = peer && peer->state == INF_PEER_ALIVE;
      if (!peer || (is_idle && now_us - suspect->last_accused_us > ACCUSATION_EXPIRY_US))
        g_hash_table_iter_remove (&iter);
    }
}

/* Marks all suspected peers as alive again. After this node was suspended or stalled for long,
 * its suspicions are stale. */
void
inf_swim_clear_all_suspicions (InfSwim *swim, gint64 now_us)
{
  for (guint i = inf_roster_count_in_state (swim->roster, INF_PEER_SUSPECT); i-- > 0;)
    inf_swim_clear_suspicion (swim, inf_roster_get_in_state (swim->roster, INF_PEER_SUSPECT, i),
                              now_us);
}
