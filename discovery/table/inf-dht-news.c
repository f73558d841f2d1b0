#include "discovery/table/inf-dht-private.h"

#include "common/inf-error.h"
#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-order-message.h"

#include <string.h>

/* Who keeps the table. The first member that is there looks after it:
 *
 *   gossip says that others should → members report, the last epoch has settled → it proposes
 *   → the members agree, as on any key → they sign → everybody believes it
 *
 * All nodes exchange news the same way: each says in which epoch it is, with the proof, and how far
 * it has got in it. Whoever is behind follows. */

#define LOOK_S 5
#define SOON_MS 1100
#define TIMEOUT_MS 5000
#define MAX_ASKED 3
/* How long a founder without a table listens for that of others before it begins one */
#define LISTENS_LOOKS 3

typedef struct
{
  InfDht *dht;
  InfPeerId peer;
} Exchange;

static void plan (InfDht *self);

static const InfDhtEpoch *
get_epoch (const InfDht *self)
{
  return inf_dht_replica_get_epoch (self->replica);
}

static void
save_proof (InfDht *self)
{
  g_autoptr (GBytes) row = inf_dht_proof_encode (self->proof);

  inf_dht_save (self, INF_DHT_PROOF_ROW, row);
}

static GBytes *
make_news (InfDht *self)
{
  g_autoptr (GBytes) proof = self->proof ? inf_dht_proof_encode (self->proof) : NULL;
  InfDhtReport report = inf_dht_replica_make_report (self->replica);

  return inf_dht_news_encode (proof, &report);
}

/* Takes @proof. */
static void
follow (InfDht *self, InfDhtProof *proof)
{
  const InfDhtEpoch *epoch = inf_dht_proof_get_epoch (proof);
  const InfPeerId *id = inf_dht_get_self (self);

  if (inf_dht_epoch_had (epoch, id) || inf_dht_epoch_has (epoch, id)
      || inf_peer_id_equal (id, &self->founder))
    inf_dht_proof_sign (proof, self->keypair);
  inf_dht_proof_free (self->proof);
  self->proof = proof;
  save_proof (self);
  inf_dht_adopt (self, epoch);
  g_message ("the DHT is now stored on %u nodes (epoch %" G_GUINT64_FORMAT ")", epoch->n_members,
             epoch->number);
}

/* A member of this node's epoch may be believed about the next one: the members have agreed on it
 * by then. Everybody else needs signatures. */
static gboolean
is_believed (InfDht *self, const InfDhtProof *proof, const InfPeerId *peer)
{
  const InfDhtEpoch *known = get_epoch (self);

  if (inf_dht_proof_convinces (proof, known, &self->founder))
    return TRUE;
  return inf_dht_proof_get_epoch (proof)->number == known->number + 1
         && inf_dht_epoch_has (known, peer) && inf_dht_epoch_has (known, inf_dht_get_self (self));
}

static void
take_proof (InfDht *self, const InfPeerId *peer, GBytes *bytes)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfDhtProof) proof = inf_dht_proof_decode (bytes, &self->grid->id, &error);

  if (!proof)
    g_message ("%s", error->message);
  else if (self->proof && inf_dht_proof_merge (self->proof, proof))
    save_proof (self);
  else if (is_believed (self, proof, peer))
    follow (self, g_steal_pointer (&proof));
}

static gboolean
take_news (InfDht *self, const InfPeerId *peer, GBytes *news, GError **error)
{
  g_autoptr (GBytes) proof = NULL;
  InfDhtReport *report = g_new0 (InfDhtReport, 1);

  if (!inf_dht_news_decode (&proof, report, news, error))
    {
      g_free (report);
      return FALSE;
    }
  report->id = *peer;
  g_hash_table_replace (self->reports, &report->id, report);
  self->has_heard = TRUE;
  if (proof && report->epoch >= get_epoch (self)->number)
    take_proof (self, peer, proof);
  return TRUE;
}

static void
on_news (InfLinkCall *call, gpointer user_data)
{
  InfDht *self = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_dht_check_ready (self, &error))
    take_news (self, inf_link_call_get_peer_id (call), inf_link_call_get_request (call), &error);
  if (error)
    {
      inf_link_call_return_error (call, error);
      return;
    }
  g_autoptr (GBytes) reply = make_news (self);
  inf_dht_return_when_saved (self, call, reply, inf_dht_replica_get_safe_after (self->replica));
}

static void
on_exchanged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Exchange *exchange = user_data;
  InfDht *self = exchange->dht;
  g_autoptr (GBytes) news = inf_links_call_finish (INF_LINKS (source), result, NULL);

  if (!g_cancellable_is_cancelled (self->cancellable))
    {
      g_hash_table_remove (self->exchanging, &exchange->peer);
      if (news)
        take_news (self, &exchange->peer, news, NULL);
      if (self->awaits_reports && g_hash_table_size (self->exchanging) == 0)
        {
          self->awaits_reports = FALSE;
          plan (self);
        }
    }
  inf_dht_unref (self);
  g_free (exchange);
}

/* Tells a peer what is known here, and hears what it knows. */
void
inf_dht_news_exchange (InfDht *dht, const InfPeerId *peer)
{
  if (g_cancellable_is_cancelled (dht->cancellable) || !dht->core
      || g_hash_table_contains (dht->exchanging, peer)
      || inf_peer_id_equal (peer, inf_dht_get_self (dht)))
    return;
  g_autoptr (InfEndpoint) endpoint = inf_dht_find_endpoint (dht, peer);
  g_autoptr (GBytes) news = make_news (dht);
  Exchange *exchange = g_new0 (Exchange, 1);
  exchange->dht = inf_dht_ref (dht);
  exchange->peer = *peer;
  g_hash_table_add (dht->exchanging, inf_peer_id_copy (peer));
  inf_links_call_async (dht->links, endpoint, INF_DHT_METHOD_NEWS, news, TIMEOUT_MS,
                        dht->cancellable, on_exchanged, exchange);
}

/* Asks some that are there, members first. */
void
inf_dht_news_ask_around (InfDht *dht)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (dht->gossip);
  guint n_asked = 0;

  if (!dht->core)
    return;
  for (guint pass = 0; pass < 2; pass++)
    for (guint i = 0; i < peers->len && n_asked < MAX_ASKED; i++)
      {
        const InfPeerInfo *info = peers->pdata[i];
        if (info->is_self || info->state != INF_PEER_ALIVE
            || inf_dht_epoch_has (get_epoch (dht), &info->id) != (pass == 0))
          continue;
        inf_dht_news_exchange (dht, &info->id);
        n_asked++;
      }
}

/* Looking after it */

static gboolean
is_in_step (InfDht *self, const InfPeerId *id)
{
  const InfDhtReport *report = g_hash_table_lookup (self->reports, id);

  return report && report->epoch == get_epoch (self)->number;
}

/* Former members too: the new ones take over from them. */
static void
spread (InfDht *self)
{
  const InfDhtEpoch *epoch = get_epoch (self);
  gboolean is_complete = !self->proof || inf_dht_proof_is_complete (self->proof);

  for (guint i = 0; i < epoch->n_members; i++)
    if (!is_in_step (self, &epoch->members[i].id) || !is_complete)
      inf_dht_news_exchange (self, &epoch->members[i].id);
  for (guint i = 0; i < epoch->n_former; i++)
    if (!is_in_step (self, &epoch->former[i].id) || !is_complete)
      inf_dht_news_exchange (self, &epoch->former[i].id);
}

static void
on_agreed (const InfDhtOutcome *outcome, gpointer user_data)
{
  InfDht *self = user_data;
  g_autofree char *key = inf_dht_epoch_key (get_epoch (self));
  g_auto (InfDhtItem) item = { 0 };

  /* Another's proposal is as good as this node's. */
  if (outcome->result <= INF_DHT_CONFLICT && outcome->state.item
      && inf_dht_item_open (&item, key, outcome->state.item, NULL))
    {
      g_autoptr (InfDhtProof) proof = inf_dht_proof_decode (item.value, &self->grid->id, NULL);
      if (proof && inf_dht_proof_get_epoch (proof)->number == get_epoch (self)->number + 1)
        {
          follow (self, g_steal_pointer (&proof));
          spread (self);
        }
    }
  inf_dht_unref (self);
}

static void
propose (InfDht *self, const InfDhtMember *members, guint n_members)
{
  InfDhtEpoch epoch = *get_epoch (self);
  g_auto (InfDhtOrder) order = { .action = INF_DHT_PUT, .is_conditional = TRUE };

  order.key = inf_dht_epoch_key (&epoch);
  order.writer = *inf_dht_get_self (self);
  inf_dht_epoch_succeed (&epoch, members, n_members);
  g_autoptr (InfDhtProof) proof = inf_dht_proof_new (&self->grid->id, &epoch);
  g_autoptr (GBytes) value = inf_dht_proof_encode (proof);
  order.item = inf_dht_item_sign (self->keypair, order.key, value, 0, g_get_real_time ());
  inf_dht_order (self, &order, on_agreed, inf_dht_ref (self));
}

/* Begins an epoch that nobody has agreed on: the founder's signature alone has others follow. */
void
inf_dht_news_force (InfDht *dht, const InfDhtEpoch *epoch)
{
  follow (dht, inf_dht_proof_new (&dht->grid->id, epoch));
  spread (dht);
}

/* Returns: (transfer full) (element-type InfDhtReport): this node's, and the last of each other */
GArray *
inf_dht_news_list_reports (InfDht *dht)
{
  GArray *reports = g_array_new (FALSE, FALSE, sizeof (InfDhtReport));
  InfDhtReport own = inf_dht_replica_make_report (dht->replica);
  GHashTableIter iter;
  gpointer value;

  g_array_append_val (reports, own);
  g_hash_table_iter_init (&iter, dht->reports);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    g_array_append_vals (reports, value, 1);
  return reports;
}

static void
see_peers (InfDht *self, gint64 now_us)
{
  g_autoptr (GPtrArray) peers = inf_gossip_list (self->gossip);
  const InfDhtEpoch *epoch = get_epoch (self);

  inf_dht_planner_see (self->planner, inf_dht_get_self (self), TRUE, now_us);
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *info = peers->pdata[i];
      if (!info->is_self)
        inf_dht_planner_see (self->planner, &info->id, info->state == INF_PEER_ALIVE, now_us);
    }
  for (guint i = 0; i < epoch->n_members; i++)
    if (!inf_dht_is_there (self, &epoch->members[i].id))
      inf_dht_planner_see (self->planner, &epoch->members[i].id, FALSE, now_us);
}

static gboolean
are_members (const InfDhtEpoch *epoch, const InfDhtMember *members, guint n_members)
{
  guint n_same = 0;

  for (guint i = 0; i < n_members; i++)
    for (guint j = 0; j < epoch->n_members; j++)
      n_same += inf_dht_member_equal (&members[i], &epoch->members[j]);
  return n_same == n_members && n_members == epoch->n_members;
}

static void
plan (InfDht *self)
{
  const InfDhtEpoch *epoch = get_epoch (self);
  gint64 now_us = g_get_monotonic_time ();
  InfPeerId wanted[INF_DHT_MAX_MEMBERS];
  InfDhtMember members[INF_DHT_MAX_MEMBERS];

  see_peers (self, now_us);
  guint n_wanted = inf_dht_planner_choose (self->planner, epoch, now_us, wanted);
  g_autoptr (GArray) reports = inf_dht_news_list_reports (self);
  guint n = inf_dht_reports_find_members (epoch, reports, wanted, n_wanted, members);
  gboolean is_settled = inf_dht_reports_show_settled (epoch, reports);

  /* The first epoch's only member was named without its store; that is no reason for another. */
  if (n > 1 && is_settled && !are_members (epoch, members, n) && n != 2)
    propose (self, members, n);
  for (guint i = 0; i < n_wanted; i++)
    if (!is_settled || !g_hash_table_contains (self->reports, &wanted[i]))
      inf_dht_news_exchange (self, &wanted[i]);
}

/* Whether it can vote: who has lost its store is there, but not as a member. */
static gboolean
can_vote (InfDht *self, const InfDhtMember *member)
{
  const InfDhtReport *report = g_hash_table_lookup (self->reports, &member->id);

  if (inf_peer_id_equal (&member->id, inf_dht_get_self (self)))
    return inf_dht_replica_is_ready (self->replica, INF_DHT_N_SHARDS);
  return inf_dht_is_there (self, &member->id)
         && (!report || report->store == member->store || get_epoch (self)->number == 1);
}

/* Returns: (nullable): the member that looks after the table: the first that is there */
static const InfPeerId *
find_keeper (InfDht *self)
{
  const InfDhtEpoch *epoch = get_epoch (self);

  for (guint i = 0; i < epoch->n_members; i++)
    if (can_vote (self, &epoch->members[i]))
      return &epoch->members[i].id;
  return NULL;
}

static gboolean
review_epoch (gpointer user_data)
{
  InfDht *self = user_data;
  gboolean is_founder = inf_peer_id_equal (inf_dht_get_self (self), &self->founder);

  if (self->error)
    return G_SOURCE_CONTINUE;
  self->n_looks++;
  /* Not every change of an address is signalled. */
  g_hash_table_remove_all (self->peers);
  if (!self->has_heard)
    inf_dht_news_ask_around (self);
  if (is_founder && get_epoch (self)->number == 1 && !inf_dht_replica_is_ready (self->replica, 0)
      && (self->founded_alone || self->n_looks > LISTENS_LOOKS))
    inf_dht_replica_begin (self->replica);

  const InfPeerId *keeper = find_keeper (self);
  if (!keeper || !inf_dht_epoch_has (get_epoch (self), inf_dht_get_self (self)))
    return G_SOURCE_CONTINUE;
  if (!inf_dht_replica_is_ready (self->replica, INF_DHT_N_SHARDS))
    /* It has lost its store: the keeper will see to it that it counts as new. */
    inf_dht_news_exchange (self, keeper);
  else if (inf_peer_id_equal (keeper, inf_dht_get_self (self)))
    {
      spread (self);
      self->awaits_reports = TRUE;
      plan (self);
    }
  return G_SOURCE_CONTINUE;
}

static gboolean
look_soon (gpointer user_data)
{
  InfDht *self = user_data;

  self->soon_timer = 0;
  review_epoch (self);
  return G_SOURCE_REMOVE;
}

/* A table on one disk is not left there for long. */
static void
on_peer_joined (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  InfDht *self = user_data;

  if (!inf_peer_id_equal (inf_dht_get_self (self), &self->founder))
    return;
  /* Those who were given up may come back together, and must not go on with a table of their own.
   */
  if (get_epoch (self)->number >= INF_DHT_FORCED_EPOCH_STEP)
    inf_dht_news_exchange (self, id);
  if (self->soon_timer || get_epoch (self)->n_members >= INF_DHT_LEAST_MEMBERS)
    return;
  see_peers (self, g_get_monotonic_time ());
  self->soon_timer = g_timeout_add (SOON_MS, look_soon, self);
}

gboolean
inf_dht_news_load (InfDht *dht, GBytes *row, GError **error)
{
  dht->proof = inf_dht_proof_decode (row, &dht->grid->id, error);
  return dht->proof != NULL;
}

void
inf_dht_news_start (InfDht *dht)
{
  dht->planner = inf_dht_planner_new ();
  dht->reports = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, g_free);
  dht->exchanging = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
  dht->news_timer = g_timeout_add_seconds (LOOK_S, review_epoch, dht);
  inf_links_add_method (dht->links, INF_DHT_METHOD_NEWS, INF_LINK_METHOD_MEMBERS, on_news,
                        inf_dht_ref (dht), (GDestroyNotify)inf_dht_unref);
  dht->joined_id = g_signal_connect (dht->gossip, "peer-joined", G_CALLBACK (on_peer_joined), dht);
  review_epoch (dht);
}

void
inf_dht_news_stop (InfDht *dht)
{
  if (dht->news_timer)
    g_source_remove (dht->news_timer);
  if (dht->soon_timer)
    g_source_remove (dht->soon_timer);
  dht->news_timer = dht->soon_timer = 0;
  g_clear_signal_handler (&dht->joined_id, dht->gossip);
}
