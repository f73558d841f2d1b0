#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "libinfinity/views/inf-chat-view.h"

/* Returns: (transfer none) (nullable): the chat, if the node is connected and has one */
InfChat *
inf_ops_require_chat (InfNode *node, GError **error)
{
  if (inf_view_require_grid (node, error) && !inf_node_get_chat (node))
    inf_error_set (
        error, INF_ERROR_FAILED,
        "chat is unavailable: cannot open its database; see daemon.log in the state directory");
  return inf_node_get_chat (node);
}

void
inf_ops_open_room (InfOp *op, const char *room, GError **error)
{
  InfChat *chat = inf_ops_require_chat (op->node, error);

  if (chat)
    inf_chat_open_async (chat, room, inf_op_on_done, op);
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
  const InfChatMemberView row = {
    .room = listing->name,
    .server = listing->server_name,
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
  if (inf_ops_require_chat (op->node, error))
    inf_chat_find_async (inf_node_get_context (op->node), on_listed, op);
}
