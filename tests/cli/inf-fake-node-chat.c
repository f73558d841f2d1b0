#include "tests/cli/inf-fake-node-private.h"

/* A fake Chat1 with one room. Its history has a message from "ash", and it accepts every
 * message. */

#define SESSION 7

static guint64 last_number = 1;

static void
emit_event (InfFakeNode *fake, const char *event)
{
  inf_dbus_chat1_emit_event (fake->chat, SESSION, g_variant_new_parsed (event));
}

static gboolean
on_enter (InfDBusChat1 *chat, GDBusMethodInvocation *invocation, const char *room,
          InfFakeNode *fake)
{
  inf_fake_node_record (fake, "Enter “%s”", room);
  inf_dbus_chat1_complete_enter (chat, invocation, SESSION);
  if (g_str_equal (room, "attic"))
    {
      emit_event (fake, "{'event': <'closed'>, 'text': <'no room “attic” is open'>}");
      return TRUE;
    }
  emit_event (fake, "{'event': <'message'>, 'id': <'ashid'>, 'name': <'ash'>, 'own': <false>,"
                    " 'text': <'a \\u001b[31m red \\u202e line\\nand another'>, 'number': <@t 1>,"
                    " 'time-unix': <@x 1700000000000000>, 'history': <true>}");
  emit_event (fake,
              "{'event': <'entered'>, 'room': <'lobby'>, 'server': <'oak'>, 'transport': <'link'>,"
              " 'serving': <false>}");
  emit_event (fake,
              "{'event': <'present'>, 'id': <'ashid234567'>, 'name': <'ash'>, 'own': <false>}");
  return TRUE;
}

static gboolean
on_send (InfDBusChat1 *chat, GDBusMethodInvocation *invocation, guint session, const char *target,
         const char *text, InfFakeNode *fake)
{
  g_auto (GVariantDict) event = G_VARIANT_DICT_INIT (NULL);

  inf_fake_node_record (fake, "Send %u “%s” “%s”", session, target, text);
  if (inf_fake_node_fails (fake, invocation))
    return TRUE;
  inf_dbus_chat1_complete_send (chat, invocation);
  g_variant_dict_insert (&event, "event", "s", *target ? "direct-message" : "message");
  g_variant_dict_insert (&event, "id", "s", "selfid");
  g_variant_dict_insert (&event, "name", "s", "oak");
  g_variant_dict_insert (&event, "target", "s", target);
  g_variant_dict_insert (&event, "own", "b", TRUE);
  g_variant_dict_insert (&event, "text", "s", text);
  g_variant_dict_insert (&event, "number", "t", ++last_number);
  g_variant_dict_insert (&event, "time-unix", "x", G_GINT64_CONSTANT (1700000000000000));
  inf_dbus_chat1_emit_event (chat, session, g_variant_dict_end (&event));
  return TRUE;
}

static gboolean
on_list (InfDBusChat1 *chat, GDBusMethodInvocation *invocation, InfFakeNode *fake)
{
  inf_dbus_chat1_complete_list (chat, invocation,
                                g_variant_new_parsed ("[{'room': <'lobby'>, 'server': <'oak'>,"
                                                      "  'member': <'ash'>, 'transport': <'mpi'>,"
                                                      "  'since-unix': <@x 1700000000000000>}]"));
  return TRUE;
}

static gboolean
on_list_ranks (InfDBusChat1 *chat, GDBusMethodInvocation *invocation, InfFakeNode *fake)
{
  inf_dbus_chat1_complete_list_ranks (chat, invocation, (const char *[]){ NULL });
  return TRUE;
}

/* Emits a message from "ash". */
void
inf_fake_node_say_in_chat (InfFakeNode *fake, const char *text)
{
  g_autofree char *event_text
      = g_strdup_printf ("{'event': <'message'>, 'id': <'ashid234567'>, 'name': <'ash'>,"
                         " 'own': <false>, 'text': <'%s'>, 'number': <@t 99>}",
                         text);

  emit_event (fake, event_text);
}

void
inf_fake_node_connect_chat (InfFakeNode *fake)
{
  const InfFakeMethod methods[] = {
    { fake->chat, "handle-enter", G_CALLBACK (on_enter) },
    { fake->chat, "handle-send", G_CALLBACK (on_send) },
    { fake->chat, "handle-list", G_CALLBACK (on_list) },
    { fake->chat, "handle-list-ranks", G_CALLBACK (on_list_ranks) },
    { fake->chat, "handle-open", G_CALLBACK (inf_fake_node_on_plain_call_1) },
    { fake->chat, "handle-close", G_CALLBACK (inf_fake_node_on_plain_call_1) },
  };

  inf_fake_node_connect (fake, methods, G_N_ELEMENTS (methods));
}
