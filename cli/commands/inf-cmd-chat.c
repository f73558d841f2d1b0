#include "cli/chat/inf-chat-console.h"
#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-hint.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-chat-view.h"

#include <string.h>

#define DEFAULT_ROOM "lobby"

static gboolean lists;

static const InfColumn columns[] = {
  { "room", "ROOM", INF_CELL_TEXT },
  { "member", "MEMBER", INF_CELL_TEXT },
  { "transport", "TRANSPORT", INF_CELL_TEXT, .rank = 3 },
  { "since-unix", "SINCE", INF_CELL_TIME, .rank = 2 },
  { "server", "SERVER", INF_CELL_TEXT, .rank = 1 },
  { .row_type = &inf_chat_member_view_type },
};

static int
list_people (InfDBusChat1 *chat, GError **error)
{
  g_autoptr (GVariant) people = NULL;

  if (!inf_dbus_chat1_call_list_sync (chat, &people, NULL, error))
    return INF_EXIT_FAILURE;
  return inf_list_print (columns, "room", people,
                         "No chat rooms are open. Run 'infinity chat serve' to open one.", error);
}

static int
run_chat (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : "";
  InfDBusChat1 *chat;
  int status;

  if (lists && arguments[0])
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_FAILED,
                           "--list cannot be combined with a room name");
      return INF_EXIT_USAGE;
    }
  if (lists && !inf_list_begin (columns, &status, error))
    return status;
  chat = inf_client_get_chat (inf_daemon_connection_open (error), error);
  if (!chat)
    return INF_EXIT_FAILURE;
  if (lists)
    return list_people (chat, error);
  return inf_chat_console (room, inf_list_options.is_json, error);
}

static int
run_serve (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : DEFAULT_ROOM;
  InfDBusChat1 *chat = inf_client_get_chat (inf_daemon_connection_open (error), error);

  if (!chat || !inf_dbus_chat1_call_open_sync (chat, room, NULL, error))
    return INF_EXIT_FAILURE;
  gboolean is_command
      = g_str_equal (room, "serve") || g_str_equal (room, "close") || g_str_equal (room, "name");
  g_autofree char *word = inf_hint_quote (room);
  inf_terminal_message ("Opened room '%s'. Join it from any node with 'infinity chat %s%s'.", room,
                        is_command ? "-- " : "", word);
  return INF_EXIT_SUCCESS;
}

static int
run_close (char **arguments, GError **error)
{
  const char *room = arguments[0] ? arguments[0] : DEFAULT_ROOM;
  InfDBusChat1 *chat = inf_client_get_chat (inf_daemon_connection_open (error), error);

  if (!chat || !inf_dbus_chat1_call_close_sync (chat, room, NULL, error))
    return INF_EXIT_FAILURE;
  inf_terminal_message ("Stopped serving room '%s'.", room);
  return INF_EXIT_SUCCESS;
}

static int
run_name (char **arguments, GError **error)
{
  InfDBusChat1 *chat = inf_client_get_chat (inf_daemon_connection_open (error), error);
  g_autofree char *name = NULL;

  if (!chat)
    return INF_EXIT_FAILURE;
  if (arguments[0])
    {
      g_autofree char *text = g_utf8_make_valid (arguments[0], -1);

      return inf_dbus_chat1_call_set_display_name_sync (chat, text, NULL, error) ? INF_EXIT_SUCCESS
                                                                                 : INF_EXIT_FAILURE;
    }
  if (!inf_dbus_chat1_call_get_display_name_sync (chat, &name, NULL, error))
    return INF_EXIT_FAILURE;
  g_autofree char *line = g_strconcat (name, "\n", NULL);
  if (*name)
    inf_terminal_print (line);
  else
    inf_terminal_message ("No display name is set. Set one with 'infinity chat name NAME'.");
  return INF_EXIT_SUCCESS;
}

static const GOptionEntry chat_options[] = {
  { "list", 'l', 0, G_OPTION_ARG_NONE, &lists,
    "List the open rooms, their members and each member's transport", NULL },
  INF_LIST_ENTRIES,
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_chat[] = {
  { .name = "chat",
    .arguments = "[ROOM]",
    .summary = "Join a chat room",
    .details = "The default room is 'lobby', or the oldest open room if there is no lobby. Type "
               "/help in a room to list the chat commands.\n"
               "\n"
               "If standard input is a pipe, each line is a message, or a command if it starts "
               "with '/'. With --json, each event is printed as one line.",
    .examples = "infinity chat\n"
                "infinity chat --list\n"
                "infinity chat physics",
    .options = chat_options,
    .max_arguments = 1,
    .words = INF_WORDS_ROOMS,
    .run = run_chat },
  { .name = "chat serve",
    .arguments = "[ROOM]",
    .summary = "Open a chat room on this node (default: lobby)",
    .details = "The room is available while this node is online, and this node saves its history.",
    .examples = "infinity chat serve physics",
    .max_arguments = 1,
    .run = run_serve },
  { .name = "chat close",
    .arguments = "[ROOM]",
    .summary = "Close a chat room that this node serves",
    .examples = "infinity chat close physics",
    .max_arguments = 1,
    .words = INF_WORDS_ROOMS,
    .run = run_close },
  { .name = "chat name",
    .arguments = "[NAME]",
    .summary = "Show or set your display name in chat",
    .details = "Others see it together with this node's name. An empty NAME removes it.",
    .examples = "infinity chat name 'Ada Lovelace'",
    .max_arguments = 1,
    .run = run_name },
  { NULL },
};
