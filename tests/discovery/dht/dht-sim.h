#pragma once

#include "discovery/dht/inf-dht-core.h"
#include "tests/sim/inf-event-queue.h"

#define DHT_SIM_MAX_NODES 48
#define MS G_TIME_SPAN_MILLISECOND
#define SECOND G_TIME_SPAN_SECOND

typedef struct _DhtSim DhtSim;
typedef struct _DhtNode DhtNode;

/* Changes a node's @reply before it is sent. Returning %FALSE sends nothing. */
typedef gboolean (*DhtTamperFunc) (DhtNode *node, const InfRpcMethod *method, gconstpointer request,
                                   gpointer reply);

/**
 * DhtNode:
 * @core: %NULL while the node is off
 * @db: has an open transaction, which a sync commits and a kill rolls back
 * @side: nodes on different sides are partitioned
 * @is_blocked: for each node, whether a firewall drops this node's calls to it. Gossip passes.
 * @ignores_datagrams: as a node of an older release does
 * @has_dialed: for each node, whether this node has called it over a link
 * @n_unsaved_keys: the result of the last handover
 */
struct _DhtNode
{
  DhtSim *sim;
  guint index;
  InfMembership *membership;
  InfPeerId id;
  InfDhtCore *core;
  InfDb *db;
  gint64 clock_skew_us;
  guint side;
  gboolean is_blocked[DHT_SIM_MAX_NODES];
  gboolean ignores_datagrams;
  gboolean has_dialed[DHT_SIM_MAX_NODES];
  DhtTamperFunc tamper;
  gpointer tamper_data;
  guint n_unsaved_keys;

  guint session;
  gboolean is_stopping;
  gboolean has_stopped;
  gboolean is_sync_pending;
  GPtrArray *unsynced_calls;
  guint n_messages[DHT_SIM_MAX_NODES];
};

/**
 * DhtSim:
 * @max_delay_us: of a message; one in 16 takes up to eight times as long
 * @operations: (element-type DhtOperation): all that clients have started
 *
 * A grid of real cores with a simulated network, clocks, gossip and disks. A run depends only on
 * its seed. Keys under `max/` are ranked by the decimal number in their value.
 */
struct _DhtSim
{
  guint32 seed;
  GRand *random;
  gint64 now_us;
  gint64 max_delay_us;
  DhtNode nodes[DHT_SIM_MAX_NODES];
  guint n_nodes;
  GPtrArray *operations;
  guint n_calls;
  guint n_timeouts;

  InfEventQueue *events;
  GHashTable *timers; /* a set of ids */
  guint last_timer;
  gint64 skipped_us;
};

DhtSim *dht_sim_new (guint32 seed, guint n_nodes);
void dht_sim_free (DhtSim *sim);
DhtNode *dht_sim_add_node (DhtSim *sim);

void dht_sim_step (DhtSim *sim);
void dht_sim_run (DhtSim *sim, gint64 duration_us);
void dht_sim_settle (DhtSim *sim);
void dht_sim_pass_days (DhtSim *sim, guint n_days);
void dht_sim_partition (DhtSim *sim, guint64 nodes_on_other_side);
guint dht_sim_pick (DhtSim *sim, guint n_choices);
DhtNode *dht_sim_find_replica (DhtSim *sim, const char *key, guint rank);
guint dht_sim_count_copies (DhtSim *sim, const char *key);

void dht_node_start (DhtNode *node);
void dht_node_kill (DhtNode *node);
void dht_node_stop (DhtNode *node, InfDhtDeparture departure);
gint64 dht_node_get_time (DhtNode *node);
InfDhtItem *dht_node_dup_item (DhtNode *node, const char *key);
char *dht_node_make_job_key (DhtNode *node, const char *name);
char *dht_node_make_peer_key (DhtNode *node, const char *name);

typedef enum
{
  DHT_GET,
  DHT_PUT,
  DHT_DELETE,
  DHT_WATCH,
} DhtAction;

/**
 * DhtOperation:
 * @write: set its key, `ttl_s` and condition
 * @text: the value to put, or the value that was read; %NULL for none
 * @version: from the result; for a delete, that of the first tombstone that was sent
 * @end_us: 0 while the operation runs
 *
 * An operation as its client saw it.
 */
typedef struct
{
  DhtAction action;
  InfDhtWrite write;
  const char *text;
  DhtNode *node;
  gint64 begin_us;
  gint64 end_us;
  GError *error;
  guint64 version;
  gboolean is_stale;
} DhtOperation;

DhtOperation *dht_begin (DhtNode *node, const DhtOperation *template);
DhtOperation *dht_wait (DhtOperation *op);
void dht_operation_free (gpointer op);

DhtOperation *dht_get (DhtNode *node, const char *key);
DhtOperation *dht_put (DhtNode *node, const char *key, const char *text);
DhtOperation *dht_put_if (DhtNode *node, const char *key, const char *text, guint64 version);
DhtOperation *dht_put_with_ttl (DhtNode *node, const char *key, const char *text, guint ttl_s);
DhtOperation *dht_delete (DhtNode *node, const char *key);
GPtrArray *dht_list (DhtNode *node, const char *prefix, gboolean *ret_is_incomplete);

const char *dht_key (guint number);
void dht_put_keys (DhtNode *node, guint n_keys, const char *text);
void dht_assert_keys (DhtNode *node, guint n_keys, const char *text);
void dht_assert_everywhere (DhtSim *sim, const char *key, const char *text);

#define dht_assert_ok(op)                                                                          \
  G_STMT_START                                                                                     \
  {                                                                                                \
    const GError *op_error = (op)->error;                                                          \
    g_assert_no_error (op_error);                                                                  \
  }                                                                                                \
  G_STMT_END
#define dht_assert_fails(op, code)                                                                 \
  G_STMT_START                                                                                     \
  {                                                                                                \
    const GError *op_error = (op)->error;                                                          \
    g_assert_error (op_error, INF_ERROR, code);                                                    \
  }                                                                                                \
  G_STMT_END
#define dht_assert_value(node, key, expected)                                                      \
  G_STMT_START                                                                                     \
  {                                                                                                \
    const DhtOperation *get = dht_get (node, key);                                                 \
    g_assert_no_error (get->error);                                                                \
    g_assert_cmpstr (get->text, ==, expected);                                                     \
  }                                                                                                \
  G_STMT_END

G_DEFINE_AUTOPTR_CLEANUP_FUNC (DhtSim, dht_sim_free)
