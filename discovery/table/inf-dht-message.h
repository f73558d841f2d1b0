#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "discovery/table/inf-dht-epoch.h"

#include <glib.h>

/**
 * InfDhtState:
 * @version: the number of the change that made it; 0: there was none
 * @item: (nullable): what the key has, signed by its writer; %NULL: nothing
 * @writer: who signed @item
 * @ttl_s: how long the key is to have it; 0: for good
 */
typedef struct
{
  guint64 version;
  GBytes *item;
  InfPeerId writer;
  guint32 ttl_s;
} InfDhtState;

void inf_dht_state_copy (InfDhtState *state, const InfDhtState *other);
void inf_dht_state_clear (InfDhtState *state);

/**
 * InfDhtRow:
 * @accepted: the number under which its owner accepted @state
 * @state: what it has
 */
typedef struct
{
  char *key;
  guint64 accepted;
  InfDhtState state;
} InfDhtRow;

void inf_dht_row_free (InfDhtRow *row);

/**
 * InfDhtVerb:
 * @INF_DHT_PREPARE: promise to accept nothing under a lower number, and say what there is
 * @INF_DHT_ACCEPT: accept this state
 * @INF_DHT_FORGET: every owner has the deletion with this number: drop the key
 * @INF_DHT_COPY: give a new owner what you have of a shard
 * @INF_DHT_PEEK: say what there is, to any member
 */
typedef enum
{
  INF_DHT_PREPARE,
  INF_DHT_ACCEPT,
  INF_DHT_FORGET,
  INF_DHT_COPY,
  INF_DHT_PEEK,
} InfDhtVerb;

#define INF_DHT_N_VERBS (INF_DHT_PEEK + 1)
#define INF_DHT_KNOWS_ALL G_MAXUINT64

/**
 * InfDhtRequest:
 * @verb: what an owner of a key is asked for
 * @epoch: the epoch that the asker is in
 * @key: the key; of %INF_DHT_COPY the last one that the asker got, "" at first
 * @number: under which number; of %INF_DHT_COPY the digest of what the asker has, 0 if nothing
 * @known: of %INF_DHT_PREPARE: what the asker has accepted itself, so it need not be sent; of
 *   %INF_DHT_PEEK: %INF_DHT_KNOWS_ALL if no item is wanted
 * @shard: of %INF_DHT_COPY: the shard
 * @state: of %INF_DHT_ACCEPT: the state
 */
typedef struct
{
  InfDhtVerb verb;
  guint64 epoch;
  char *key;
  guint64 number;
  guint64 known;
  guint8 shard;
  InfDhtState state;
} InfDhtRequest;

void inf_dht_request_clear (InfDhtRequest *request);

/**
 * InfDhtVerdict:
 * @INF_DHT_GRANTED: done
 * @INF_DHT_OUTBID: a higher number came before
 * @INF_DHT_OTHER_EPOCH: the owner is in another epoch
 * @INF_DHT_NOT_READY: it does not have the shard, or not yet; or the asker is no owner of it
 */
typedef enum
{
  INF_DHT_GRANTED,
  INF_DHT_OUTBID,
  INF_DHT_OTHER_EPOCH,
  INF_DHT_NOT_READY,
} InfDhtVerdict;

#define INF_DHT_N_VERDICTS (INF_DHT_NOT_READY + 1)

/**
 * InfDhtReply:
 * @verdict: what came of it
 * @epoch: the epoch that the owner is in
 * @clock: the highest number that it has met
 * @accepted: under which number it accepted @state; 0: there is no such key
 * @is_vote: whether it did so itself, as an owner, rather than to have taken it over
 * @floor: it may have forgotten deletions up to this number
 * @state: what it has; without an item also where the asker has the same
 * @rows: (nullable) (element-type InfDhtRow): of %INF_DHT_COPY: what it has, by key
 * @is_last: no more rows follow
 * @is_whole: @rows are all that was ever agreed on, not this owner's part of it
 * @is_leftover: @rows are what it has of a shard that it did not own in the epoch before
 */
typedef struct
{
  InfDhtVerdict verdict;
  guint64 epoch;
  guint64 clock;
  guint64 accepted;
  gboolean is_vote;
  guint64 floor;
  InfDhtState state;
  GPtrArray *rows;
  gboolean is_last;
  gboolean is_whole;
  gboolean is_leftover;
} InfDhtReply;

void inf_dht_reply_clear (InfDhtReply *reply);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtState, inf_dht_state_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtRequest, inf_dht_request_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfDhtReply, inf_dht_reply_clear)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfDhtRow, inf_dht_row_free)
