#pragma once

#include "discovery/table/inf-dht-core.h"

#include <glib.h>

/**
 * DhtEvent:
 * @action: what a client wanted
 * @item: of a put: the number of its item, which no other has
 * @seen: the item that the key has, by the answer; 0: none
 * @is_conditional: whether @if_version counts
 * @if_version: as in #InfDhtOrder
 * @begin_us: when it asked
 * @end_us: when it was answered; %G_MAXINT64 for never
 * @result: the answer
 * @version: the version that it was told
 *
 * An order as its client has seen it.
 */
typedef struct
{
  const char *key;
  InfDhtAction action;
  guint64 item;
  guint64 seen;
  gboolean is_conditional;
  guint64 if_version;
  gint64 begin_us;
  gint64 end_us;
  InfDhtResult result;
  guint64 version;
} DhtEvent;

/**
 * DhtHistory:
 *
 * All that clients have seen, and whether one table that does one thing after the other could have
 * answered the same.
 */
typedef struct
{
  GPtrArray *events;    /* of DhtEvent */
  GPtrArray *deletions; /* of DhtEvent: those that were tried, by whom ever; begin_us and version */
} DhtHistory;

DhtHistory *dht_history_new (void);
void dht_history_free (DhtHistory *history);
DhtEvent *dht_history_add (DhtHistory *history, const char *key, InfDhtAction action,
                           gint64 now_us);
void dht_history_add_deletion (DhtHistory *history, const char *key, guint64 version,
                               gint64 now_us);
char *dht_history_find_violation (DhtHistory *history);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (DhtHistory, dht_history_free)
