#include "cli/chat/inf-chat-talk.h"
#include "cli/chat/inf-chat-text.h"
#include "libinfinity/inf-client.h"
#include "cli/inf-command.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"

#include <string.h>

#define DEFAULT_ROOM "lobby"
#define FOUND_LIMIT 200

static gboolean lists;
static char *searched;

static const InfColumn columns[] = {
  { "room", "ROOM", INF_CELL_TEXT },
  { "member", "MEMBER", INF_CELL_TEXT },
  { "way", "WAY", INF_CELL_TEXT },
  { "since-unix", "SINCE", INF_CELL_TIME },
  { "server", "SERVED BY", INF_CELL_TEXT },
  { "founder", "FOUNDER", INF_CELL_ID, .is_extra = TRUE },
  { NULL },
};

static int
list_people (InfDBusChat1 *chat, GError **error)
{
  g_autoptr (GVariant) people = NULL;

  if (!inf_dbus_chat1_call_list_sync (chat, &people, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (columns, "room", people,
                         "No room is open; “infinity chat serve” opens one.", error);
}

static int
search (InfDBusChat1 *chat, const char *room, GError **error)
{
  g_autoptr (GVariant) events = NULL;

  if (!inf_dbus_chat1_call_search_sync (chat, room, searched, 0, FOUND_LIMIT, &events, NULL, error))
    return INF_EXIT_FAILURE;
  if (inf_list_options.is_json)
    return inf_list_print (columns, "number", events, "", error);
  for (gsize i = 0; i < g_variant_n_children (events); i++)
    {
      g_autoptr (GVariant) event = g_variant_get_child_value (events, i);
      g_autofree char *text = inf_chat_text_of_event (event, g_get_real_time ());
      inf_terminal_print (text);
      inf_terminal_print ("\n");
    }
  return INF_EXIT_SUCCESS;
}

static int
run_chat (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : "";
  g_autoptr (InfClient) client = NULL;
  InfDBusChat1 *chat;
  int status;

  if (lists && (searched || arguments[0]))
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "--list is of all rooms, and goes with nothing else");
      return INF_EXIT_USAGE;
    }
  if (lists && !inf_list_begin (columns, &status, error))
    return status;
  client = inf_client_connect (error);
  chat = client ? inf_client_get_chat (client, error) : NULL;
  if (!chat)
    return INF_EXIT_FAILURE;
  if (lists)
    return list_people (chat, error);
  if (searched)
    return search (chat, room, error);
  return inf_chat_talk (client, room, inf_list_options.is_json, error);
}

static int
run_serve (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : DEFAULT_ROOM;
  g_autoptr (InfClient) client = inf_client_connect (error);
  InfDBusChat1 *chat = client ? inf_client_get_chat (client, error) : NULL;

  if (!chat || !inf_dbus_chat1_call_open_sync (chat, room, NULL, error))
    return INF_EXIT_FAILURE;
  gboolean is_command = g_str_equal (room, "serve") || g_str_equal (room, "close");
  g_autofree char *word = strpbrk (room, " '\"") ? g_shell_quote (room) : g_strdup (room);
  inf_terminal_message ("“%s” is open; “infinity chat %s%s” enters it from every node.", room,
                        is_command ? "-- " : "", word);
  return INF_EXIT_SUCCESS;
}

static int
run_close (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : DEFAULT_ROOM;
  g_autoptr (InfClient) client = inf_client_connect (error);
  InfDBusChat1 *chat = client ? inf_client_get_chat (client, error) : NULL;

  if (!chat || !inf_dbus_chat1_call_close_sync (chat, room, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("“%s” is closed.", room);
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry chat_options[] = {
  { "list", 'l', 0, G_OPTION_ARG_NONE, &lists, "List rooms, who is in them and how they connect",
    NULL },
  { "search", 0, 0, G_OPTION_ARG_STRING, &searched,
    "Print what was said there before; without ROOM, where this node was last", "TEXT" },
  INF_LIST_ENTRIES,
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_chat[] = {
  { .name = "chat",
    .arguments = "[ROOM]",
    .summary = "Write to other members of the grid, in a room that one of them has opened",
    .details
    = "Without ROOM it is “lobby” or, where there is none, the oldest. “/help” lists what can be "
      "done there.\nIn a pipe each line is a message, or such an order where it begins with "
      "“/”;\nwith --json each event is a line.",
    .options = chat_options,
    .max_arguments = 1,
    .words = INF_WORDS_ROOMS,
    .run = run_chat },
  { .name = "chat serve",
    .arguments = "[ROOM]",
    .summary = "Open a room, “lobby” without a name; this node serves it from now on",
    .max_arguments = 1,
    .run = run_serve },
  { .name = "chat close",
    .arguments = "[ROOM]",
    .summary = "Close a room that this node serves, for everybody",
    .max_arguments = 1,
    .words = INF_WORDS_ROOMS,
    .run = run_close },
  { NULL },
};
