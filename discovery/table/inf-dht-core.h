#pragma once

#include "discovery/table/inf-dht-replica.h"

#include <glib.h>

/**
 * InfDhtAction:
 * @INF_DHT_GET: what does the key have
 * @INF_DHT_PUT: give it another item
 * @INF_DHT_DELETE: take its item away
 */
typedef enum
{
  INF_DHT_GET,
  INF_DHT_PUT,
  INF_DHT_DELETE,
} InfDhtAction;

#define INF_DHT_N_ACTIONS (INF_DHT_DELETE + 1)

/**
 * InfDhtOrder:
 * @action: what to do
 * @key: with which key
 * @is_conditional: only if it has @if_version
 * @if_version: a version; 0: the key must have nothing
 * @item: (nullable): of %INF_DHT_PUT
 * @writer: who signed @item
 * @ttl_s: how long it is kept, as @item says
 */
typedef struct
{
  InfDhtAction action;
  char *key;
  gboolean is_conditional;
  guint64 if_version;
  GBytes *item;
  InfPeerId writer;
  guint32 ttl_s;
} InfDhtOrder;

void inf_dht_order_clear (InfDhtOrder *order);

/**
 * InfDhtResult:
 * @INF_DHT_DONE: done, for good
 * @INF_DHT_ABSENT: there was nothing to delete
 * @INF_DHT_CONFLICT: the condition did not hold; nothing was changed
 * @INF_DHT_NOT_OWNER: this node does not have the key; nothing was changed
 * @INF_DHT_NO_MAJORITY: too few owners answer; nothing was changed
 * @INF_DHT_UNCLEAR: too few owners have answered: the change was made, or will be, or not
 */
typedef enum
{
  INF_DHT_DONE,
  INF_DHT_ABSENT,
  INF_DHT_CONFLICT,
  INF_DHT_NOT_OWNER,
  INF_DHT_NO_MAJORITY,
  INF_DHT_UNCLEAR,
} InfDhtResult;

#define INF_DHT_N_RESULTS (INF_DHT_UNCLEAR + 1)

/**
 * InfDhtOutcome:
 * @result: what came of an order
 * @state: what the key has now; of %INF_DHT_CONFLICT and after
 * @n_owners: how many owners the key has
 * @n_answering: how many of them answered in the end
 */
typedef struct
{
  InfDhtResult result;
  InfDhtState state;
  guint n_owners;
  guint n_answering;
} InfDhtOutcome;

typedef void (*InfDhtDoneFunc) (const InfDhtOutcome *outcome, gpointer user_data);

/**
 * InfDhtTicket:
 *
 * Says which question a reply belongs to. Only the core looks into it.
 */
typedef struct
{
  guint64 id;
  guint step;
} InfDhtTicket;

/**
 * InfDhtPort:
 * @ask: sends @request to @owner, which may be this node itself, and gives the reply to
 *   inf_dht_core_take_reply() once it has returned; %NULL if there is none
 * @is_alive: whether a peer is there, as far as can be told
 * @fetch_epoch: @peer is in a later epoch: ask it which
 * @wake_at: call inf_dht_core_wake() at that time, or before; then the core asks anew for all
 *   that it still waits for
 *
 * What the core needs done.
 */
typedef struct
{
  void (*ask) (const InfPeerId *owner, const InfDhtRequest *request, InfDhtTicket ticket,
               gpointer user_data);
  gboolean (*is_alive) (const InfPeerId *peer, gpointer user_data);
  void (*fetch_epoch) (const InfPeerId *peer, gpointer user_data);
  void (*wake_at) (gint64 time_us, gpointer user_data);
} InfDhtPort;

/**
 * InfDhtCore:
 *
 * The rules by which the owners of a key agree on what it has, and new owners take over from former
 * ones. No I/O.
 */
typedef struct _InfDhtCore InfDhtCore;

InfDhtCore *inf_dht_core_new (InfDhtReplica *replica, const InfPeerId *self, const InfDhtPort *port,
                              gpointer user_data);
void inf_dht_core_free (InfDhtCore *core);
void inf_dht_core_abort (InfDhtCore *core);

void inf_dht_core_wake (InfDhtCore *core, gint64 now_us);
gboolean inf_dht_core_adopt (InfDhtCore *core, const InfDhtEpoch *epoch, gint64 now_us);
void inf_dht_core_order (InfDhtCore *core, const InfDhtOrder *order, gint64 now_us,
                         InfDhtDoneFunc done, gpointer done_data);
guint64 inf_dht_core_answer (InfDhtCore *core, const InfPeerId *asker, const InfDhtRequest *request,
                             gint64 now_us, InfDhtReply *ret);
void inf_dht_core_take_reply (InfDhtCore *core, InfDhtTicket ticket, const InfPeerId *owner,
                              const InfDhtReply *reply, gint64 now_us);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtOrder, inf_dht_order_clear)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtCore, inf_dht_core_free)
