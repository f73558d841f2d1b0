#include "daemon/ops/inf-ops.h"

#include "common/inf-error.h"
#include "grid/chat/inf-chat-event.h"

/* Returns: (transfer none) (nullable): the chat, if the node is connected and has one */
InfChat *
inf_ops_require_chat (InfNode *node, GError **error)
{
  if (inf_view_require_grid (node, error) && !inf_node_get_chat (node))
    inf_error_set (
        error, INF_ERROR_FAILED,
        "chat is unavailable: cannot open its databases; see daemon.log in the state directory");
  return inf_node_get_chat (node);
}

/* Like inf_ops_require_chat(), but keeps the chat alive in `op->data`. */
static InfChat *
hold_chat (InfOp *op, GError **error)
{
  InfChat *chat = inf_ops_require_chat (op->node, error);

  if (chat)
    op->data = inf_op_own (op, inf_chat_ref (chat), (GDestroyNotify)inf_chat_unref);
  return chat;
}

void
inf_ops_open_room (InfOp *op, const char *room, GError **error)
{
  if (hold_chat (op, error))
    inf_chat_open_async (op->data, room, inf_op_on_done, op);
}

gboolean
inf_ops_close_room (InfNode *node, const char *room, GError **error)
{
  InfChat *chat = inf_ops_require_chat (node, error);

  return chat && inf_chat_close (chat, room, error);
}

void
inf_ops_get_display_name (InfOp *op, GError **error)
{
  InfChat *chat = inf_ops_require_chat (op->node, error);

  if (chat)
    inf_op_return (
        op, g_variant_new_string (inf_chat_author_get_display_name (inf_chat_get_author (chat))),
        NULL);
}

gboolean
inf_ops_set_display_name (InfNode *node, const char *name, GError **error)
{
  InfChat *chat = inf_ops_require_chat (node, error);

  return chat
         && inf_chat_author_set_display_name (inf_chat_get_author (chat), name,
                                              inf_chat_get_context (chat)->gossip, error);
}

static void
add_row (GVariantBuilder *rows, const InfChatListing *listing, const InfChatAttendee *attendee)
{
  g_autofree char *moderator = inf_peer_id_to_short (&listing->descriptor->moderator_id);
  const InfChatMemberView row = {
    .room = listing->descriptor->name,
    .server = listing->state == INF_CHAT_ROOM_SERVED ? listing->server_name : NULL,
    .moderator = moderator,
    .member = attendee ? attendee->name : NULL,
    .transport = attendee ? inf_chat_transport_names[attendee->transport] : NULL,
    .since_unix = attendee ? attendee->since_unix_us : 0,
  };

  g_variant_builder_add_value (rows, inf_record_to_variant (&inf_chat_member_view_type, &row));
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer op)
{
  g_autoptr (GPtrArray) listings = inf_chat_find_finish (result, NULL);
  GVariantBuilder rows = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < listings->len; i++)
    {
      const InfChatListing *listing = listings->pdata[i];
      if (listing->people->len == 0)
        add_row (&rows, listing, NULL);
      for (guint k = 0; k < listing->people->len; k++)
        add_row (&rows, listing, listing->people->pdata[k]);
    }
  inf_op_return (op, g_variant_builder_end (&rows), NULL);
}

void
inf_ops_list_rooms (InfOp *op, GError **error)
{
  if (hold_chat (op, error))
    inf_chat_find_async (inf_node_get_context (op->node), NULL,
                         &inf_membership_get_grid (inf_node_get_account (op->node)->membership)->id,
                         NULL, on_listed, op);
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const InfMembership *membership = inf_chat_get_membership (op->data);
  GError *error = NULL;
  g_autoptr (GPtrArray) entries = inf_chat_store_read_finish (result, &error);
  GVariantBuilder events = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; entries && i < entries->len; i++)
    g_variant_builder_add_value (
        &events, inf_chat_event_new_entry (entries->pdata[i], (InfChatEventView){ 0 }, membership));
  inf_op_return (op, g_variant_builder_end (&events), error);
}

void
inf_ops_search_chat (InfOp *op, const char *room, const char *text, gint64 before_unix_us,
                     guint limit, GError **error)
{
  if (!hold_chat (op, error))
    return;
  InfChatStore *store = inf_chat_get_store (op->data);
  InfChatDescriptor *descriptor = inf_chat_store_find_room (store, *room ? room : NULL);
  if (!descriptor)
    inf_error_set (error, INF_ERROR_NOT_FOUND,
                   *room ? "no chat history for room '%s'" : "no chat history yet%s", room);
  else
    inf_chat_store_search_async (store, descriptor, text,
                                 before_unix_us ? before_unix_us : G_MAXINT64, limit, on_searched,
                                 op);
}
