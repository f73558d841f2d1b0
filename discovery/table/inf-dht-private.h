#pragma once

#include "common/inf-db.h"
#include "discovery/table/inf-dht-core.h"
#include "discovery/table/inf-dht-planner.h"
#include "discovery/table/inf-dht-proof.h"
#include "discovery/table/inf-dht.h"

#define INF_DHT_METHOD_VOTE "table.vote"
#define INF_DHT_METHOD_ORDER "table.order"
#define INF_DHT_METHOD_WATCH "table.watch"
#define INF_DHT_METHOD_NEWS "table.news"
#define INF_DHT_METHOD_LIST "table.list"

#define INF_DHT_PROOF_ROW "proof"

/**
 * InfDht:
 * @peers: (element-type InfPeerId InfPeerInfo): what gossip said of some, until that changes
 * @cancellable: ends what is under way to peers when the table stops
 * @replica: %NULL until the store is read
 * @core: likewise
 * @error: (nullable): why there is no table here
 * @db: the store
 * @backlog: (element-type utf8 GBytes): rows that the disk did not take; an empty one is to go.
 *   Until it does, the table rests here
 * @n_written: how many rows were written, or put on the backlog
 * @n_asked: how many of them the disk is waited for
 * @n_saved: how many of them the disk has
 * @held: of Held: answers that wait for the disk
 * @local_votes: what this node asks of itself
 * @early: of GTask: what was asked for before the store was read
 * @watches: calls that wait for a key to change
 * @mergers: the set of merging puts in progress; the core drops unfinished ones without a callback
 * @n_waiting_calls: those of this node that do so, here or elsewhere
 * @merged_prefix: (nullable): of the keys that @merge is for
 * @proof: (nullable): that this epoch was decided on
 * @reports: (element-type InfPeerId InfDhtReport): what others say about themselves
 * @exchanging: (element-type InfPeerId): those that were sent news and have not answered
 * @has_heard: whether some other member has told its epoch
 * @n_looks: how often it was looked who should keep the table
 * @awaits_reports: whether to look again as soon as all have answered
 */
struct _InfDht
{
  grefcount ref_count;
  InfLinks *links;
  InfGossip *gossip;
  GHashTable *peers;
  InfKeypair *keypair;
  InfGrid *grid;
  InfPeerId founder;
  char *path;
  gboolean founded_alone;
  GCancellable *cancellable;
  GError *error;

  InfDb *db;
  GHashTable *backlog;
  guint backlog_timer;
  guint64 n_written;
  guint64 n_asked;
  guint64 n_saved;
  gboolean is_waiting;
  InfDhtReplica *replica;
  InfDhtCore *core;
  GSource *alarm;
  GQueue held;
  GQueue local_votes;
  gboolean is_voting;
  GPtrArray *early;
  GPtrArray *watches;
  GHashTable *mergers;
  guint n_waiting_calls;
  const char *merged_prefix;
  InfDhtMergeFunc merge;

  InfDhtPlanner *planner;
  InfDhtProof *proof;
  GHashTable *reports;
  GHashTable *exchanging;
  gboolean has_heard;
  guint n_looks;
  guint news_timer;
  guint soon_timer;
  gulong joined_id;
  gboolean awaits_reports;
};

InfDht *inf_dht_ref (InfDht *dht);
void inf_dht_unref (InfDht *dht);

/* inf-dht.c */
const InfPeerId *inf_dht_get_self (const InfDht *dht);
guint64 inf_dht_save (InfDht *dht, const char *name, GBytes *row);
InfEndpoint *inf_dht_find_endpoint (InfDht *dht, const InfPeerId *peer);
gboolean inf_dht_check_ready (InfDht *dht, GError **error);
gboolean inf_dht_is_there (InfDht *dht, const InfPeerId *peer);
void inf_dht_order (InfDht *dht, const InfDhtOrder *order, InfDhtDoneFunc done, gpointer done_data);
gboolean inf_dht_adopt (InfDht *dht, const InfDhtEpoch *epoch);
void inf_dht_return_when_saved (InfDht *dht, InfLinkCall *call, GBytes *reply, guint64 after);

/* inf-dht-orders.c: what is asked of the table, here and by others */
void inf_dht_orders_start (InfDht *dht);
void inf_dht_orders_begin_early (InfDht *dht);
void inf_dht_orders_stop (InfDht *dht);
void inf_dht_orders_on_changed (InfDht *dht, const char *key);

/* inf-dht-news.c: who keeps the table */
void inf_dht_news_start (InfDht *dht);
void inf_dht_news_stop (InfDht *dht);
gboolean inf_dht_news_load (InfDht *dht, GBytes *row, GError **error);
void inf_dht_news_exchange (InfDht *dht, const InfPeerId *peer);
void inf_dht_news_ask_around (InfDht *dht);
GArray *inf_dht_news_list_reports (InfDht *dht);
void inf_dht_news_force (InfDht *dht, const InfDhtEpoch *epoch);

/* inf-dht-listing.c */
void inf_dht_listing_answer (InfLinkCall *call, gpointer dht);
