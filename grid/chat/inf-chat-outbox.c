#include "grid/chat/inf-chat-outbox.h"

#define MAX_KEPT 16

typedef struct
{
  InfChatMessage *message;
  gint64 taken_unix_us; /* when a room took it; 0: none has yet */
} Said;

struct _InfChatOutbox
{
  GArray *said; /* of Said, the oldest first */
};

static void
said_clear (gpointer data)
{
  g_clear_pointer (&((Said *)data)->message, inf_chat_message_free);
}

InfChatOutbox *
inf_chat_outbox_new (void)
{
  InfChatOutbox *outbox = g_new (InfChatOutbox, 1);

  outbox->said = g_array_new (FALSE, FALSE, sizeof (Said));
  g_array_set_clear_func (outbox->said, said_clear);
  return outbox;
}

void
inf_chat_outbox_free (InfChatOutbox *outbox)
{
  g_array_unref (outbox->said);
  g_free (outbox);
}

static Said *
get_said (const InfChatOutbox *outbox, guint index)
{
  return &g_array_index (outbox->said, Said, index);
}

/* @message: (transfer full): waits for a room from now on */
void
inf_chat_outbox_add (InfChatOutbox *outbox, InfChatMessage *message)
{
  const Said said = { message, 0 };

  g_array_append_val (outbox->said, said);
}

/**
 * inf_chat_outbox_note_taken:
 * @number: of a message of this member's; one of another visit is ignored
 * @time_unix_us: the room's time for it, above 0
 */
void
inf_chat_outbox_note_taken (InfChatOutbox *outbox, guint64 number, gint64 time_unix_us)
{
  for (guint i = 0; i < outbox->said->len; i++)
    if (get_said (outbox, i)->message->number == number)
      get_said (outbox, i)->taken_unix_us = time_unix_us;
  while (outbox->said->len > MAX_KEPT && get_said (outbox, 0)->taken_unix_us)
    g_array_remove_index (outbox->said, 0);
}

/* Returns: (transfer full) (nullable): the message of that number, which is not sent again */
InfChatMessage *
inf_chat_outbox_steal (InfChatOutbox *outbox, guint64 number)
{
  for (guint i = 0; i < outbox->said->len; i++)
    if (get_said (outbox, i)->message->number == number)
      {
        InfChatMessage *message = g_steal_pointer (&get_said (outbox, i)->message);

        g_array_remove_index (outbox->said, i);
        return message;
      }
  return NULL;
}

/* Returns: how many no room has taken yet */
guint
inf_chat_outbox_count_waiting (const InfChatOutbox *outbox)
{
  guint n = 0;

  for (guint i = 0; i < outbox->said->len; i++)
    n += !get_said (outbox, i)->taken_unix_us;
  return n;
}

/**
 * inf_chat_outbox_list:
 * @taken_after_unix_us: what a room took later than this is listed too; %G_MAXINT64 for nothing
 *
 * Returns: (transfer container) (element-type InfChatMessage): what is to be sent, in its order
 */
GPtrArray *
inf_chat_outbox_list (const InfChatOutbox *outbox, gint64 taken_after_unix_us)
{
  GPtrArray *messages = g_ptr_array_new ();

  for (guint i = 0; i < outbox->said->len; i++)
    {
      const Said *said = get_said (outbox, i);

      if (!said->taken_unix_us || said->taken_unix_us > taken_after_unix_us)
        g_ptr_array_add (messages, said->message);
    }
  return messages;
}
