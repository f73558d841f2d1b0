#include "grid/chat/inf-chat-orders.h"

struct _InfChatOrders
{
  GHashTable *mutings;  /* InfPeerId → InfChatEntry: the last order to mute or unmute */
  GHashTable *removals; /* the same, to remove or readmit */
};

static GHashTable *
new_table (void)
{
  return g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL,
                                (GDestroyNotify)inf_chat_entry_unref);
}

InfChatOrders *
inf_chat_orders_new (void)
{
  InfChatOrders *orders = g_new (InfChatOrders, 1);

  *orders = (InfChatOrders){ new_table (), new_table () };
  return orders;
}

void
inf_chat_orders_free (InfChatOrders *orders)
{
  g_hash_table_unref (orders->mutings);
  g_hash_table_unref (orders->removals);
  g_free (orders);
}

static GHashTable *
get_table (const InfChatOrders *orders, InfChatVerb verb)
{
  return verb == INF_CHAT_MUTED || verb == INF_CHAT_UNMUTED ? orders->mutings : orders->removals;
}

/**
 * inf_chat_orders_is_news:
 * @orders: what holds
 * @message: any of a room
 *
 * Goes by the founder's own count, as servers that missed each other's entries number them anew.
 *
 * Returns: whether it is an order, and later than the one of its kind about the same member
 */
gboolean
inf_chat_orders_is_news (const InfChatOrders *orders, const InfChatMessage *message)
{
  if (message->verb == INF_CHAT_SAID)
    return FALSE;
  const InfChatEntry *held
      = g_hash_table_lookup (get_table (orders, message->verb), &message->subject);
  return !held || held->message->number < message->number;
}

/* @entry: verified; nothing changes unless it is news. */
void
inf_chat_orders_take (InfChatOrders *orders, InfChatEntry *entry)
{
  if (inf_chat_orders_is_news (orders, entry->message))
    g_hash_table_replace (get_table (orders, entry->message->verb), &entry->message->subject,
                          inf_chat_entry_ref (entry));
}

/* Returns: (transfer container) (element-type InfChatEntry): those that hold, in no order */
GList *
inf_chat_orders_list (const InfChatOrders *orders)
{
  return g_list_concat (g_hash_table_get_values (orders->mutings),
                        g_hash_table_get_values (orders->removals));
}

static gboolean
holds (const InfChatOrders *orders, InfChatVerb verb, const InfPeerId *peer)
{
  const InfChatEntry *order = g_hash_table_lookup (get_table (orders, verb), peer);

  return order && order->message->verb == verb;
}

gboolean
inf_chat_orders_is_muted (const InfChatOrders *orders, const InfPeerId *peer)
{
  return holds (orders, INF_CHAT_MUTED, peer);
}

gboolean
inf_chat_orders_is_removed (const InfChatOrders *orders, const InfPeerId *peer)
{
  return holds (orders, INF_CHAT_REMOVED, peer);
}

/* Returns: whether @peer is neither muted nor removed */
gboolean
inf_chat_orders_is_in_good_standing (const InfChatOrders *orders, const InfPeerId *peer)
{
  return !holds (orders, INF_CHAT_MUTED, peer) && !holds (orders, INF_CHAT_REMOVED, peer);
}
