#include "grid/chat/inf-chat-outbox.h"

#define MAX_ACCEPTED 16

typedef struct
{
  InfChatMessage *message;
  gint64 accepted_unix_us; /* when the room's server accepted the message, or 0 */
} Item;

struct _InfChatOutbox
{
  GArray *items; /* of Item, oldest first */
};

static void
item_clear (gpointer data)
{
  g_clear_pointer (&((Item *)data)->message, inf_record_unref);
}

InfChatOutbox *
inf_chat_outbox_new (void)
{
  InfChatOutbox *outbox = g_new (InfChatOutbox, 1);

  outbox->items = g_array_new (FALSE, FALSE, sizeof (Item));
  g_array_set_clear_func (outbox->items, item_clear);
  return outbox;
}

void
inf_chat_outbox_free (InfChatOutbox *outbox)
{
  g_array_unref (outbox->items);
  g_free (outbox);
}

static Item *
get_item (const InfChatOutbox *outbox, guint index)
{
  return &g_array_index (outbox->items, Item, index);
}

/* Adds an unacknowledged @message (transfer full). */
void
inf_chat_outbox_add (InfChatOutbox *outbox, InfChatMessage *message)
{
  const Item item = { message, 0 };

  g_array_append_val (outbox->items, item);
}

/**
 * inf_chat_outbox_mark_accepted:
 *
 * Records that the room accepted message @number at @time_unix_us, which must be above 0. A number
 * that is not in the outbox, such as one from another session, is ignored.
 */
void
inf_chat_outbox_mark_accepted (InfChatOutbox *outbox, guint64 number, gint64 time_unix_us)
{
  for (guint i = 0; i < outbox->items->len; i++)
    if (get_item (outbox, i)->message->number == number)
      get_item (outbox, i)->accepted_unix_us = time_unix_us;
  while (outbox->items->len > MAX_ACCEPTED && get_item (outbox, 0)->accepted_unix_us)
    g_array_remove_index (outbox->items, 0);
}

/* Removes message @number and returns it (transfer full), or NULL if it is not in the outbox. */
InfChatMessage *
inf_chat_outbox_steal (InfChatOutbox *outbox, guint64 number)
{
  for (guint i = 0; i < outbox->items->len; i++)
    if (get_item (outbox, i)->message->number == number)
      {
        InfChatMessage *message = g_steal_pointer (&get_item (outbox, i)->message);

        g_array_remove_index (outbox->items, i);
        return message;
      }
  return NULL;
}

/* Returns the number of unacknowledged messages. */
guint
inf_chat_outbox_count_waiting (const InfChatOutbox *outbox)
{
  guint n = 0;

  for (guint i = 0; i < outbox->items->len; i++)
    n += !get_item (outbox, i)->accepted_unix_us;
  return n;
}

/**
 * inf_chat_outbox_list:
 * @accepted_after_unix_us: also list messages accepted after this time; %G_MAXINT64 for none
 *
 * Returns: (transfer container) (element-type InfChatMessage): the messages to resend, oldest first
 */
GPtrArray *
inf_chat_outbox_list (const InfChatOutbox *outbox, gint64 accepted_after_unix_us)
{
  GPtrArray *messages = g_ptr_array_new ();

  for (guint i = 0; i < outbox->items->len; i++)
    {
      const Item *item = get_item (outbox, i);

      if (!item->accepted_unix_us || item->accepted_unix_us > accepted_after_unix_us)
        g_ptr_array_add (messages, item->message);
    }
  return messages;
}
