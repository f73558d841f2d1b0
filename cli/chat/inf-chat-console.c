#include "cli/chat/inf-chat-console.h"

#include "cli/chat/inf-chat-screen.h"
#include "cli/chat/inf-chat-text.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-exit.h"
#include "cli/inf-signal-trap.h"
#include "cli/inf-terminal.h"
#include "common/inf-log-sanitizer.h"
#include "common/record/inf-record-json.h"
#include "libinfinity/client/inf-reply.h"

#include <errno.h>
#include <glib-unix.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Runs one chat session on a terminal or a pipe. From a pipe, each line is read only after the
 * room has accepted the previous one, so that no line is lost at the end of input. */

#define READ_SIZE_BYTES 65536
#define TYPE_INTERVAL_US (2 * G_USEC_PER_SEC)
#define TYPING_SHOWN_MS 4000
/* When the user quits, wait this long for each pending message to be accepted. */
#define LEAVING_MS 5000

typedef struct
{
  InfDBusChat1 *chat;
  guint session;
  GMainLoop *loop;
  InfChatScreen *screen; /* NULL when reading from a pipe */
  gboolean is_json;
  gboolean is_in;
  gboolean is_over;
  int status;

  char *room;
  GHashTable *people; /* member id → label, for everyone in the room */
  char *typing;       /* name of the member that is typing, or NULL */
  guint typing_timer;
  gint64 typing_sent_us;
  gboolean has_sent;

  GString *input; /* unsent input from the pipe */
  gboolean input_ended;
  GQueue waiting; /* sent messages that the room has not confirmed yet */
  gboolean has_lost_lines;
  gboolean is_busy; /* a change of name is in progress */
  guint source;
  guint leaving_timer;
} Console;

static void read_next (Console *console);

static void
print (Console *console, const char *text)
{
  g_autofree char *safe = g_strdelimit (inf_log_sanitize (text, strlen (text)), "\r", '\n');

  if (console->screen)
    inf_chat_screen_print (console->screen, safe);
  else if (console->is_json) /* standard output is reserved for events */
    inf_terminal_message ("%s", safe);
  else
    {
      puts (safe);
      fflush (stdout);
    }
}

static void
print_error (Console *console, const char *reason)
{
  g_autofree char *text = g_strdup_printf ("· %s", reason);

  if (console->screen)
    print (console, text);
  else
    inf_terminal_message ("infinity: %s", reason);
}

static void
show_status (Console *console)
{
  if (!console->screen || !console->room)
    return;
  gboolean is_delivered = console->has_sent && console->waiting.length == 0;
  g_autofree char *status = g_strdup_printf ("%s%s%s%s", console->room, is_delivered ? " ✓" : "",
                                             console->typing ? " · typing: " : "",
                                             console->typing ? console->typing : "");
  inf_chat_screen_set_status (console->screen, status);
}

static gboolean
on_typing_over (gpointer user_data)
{
  Console *console = user_data;

  console->typing_timer = 0;
  g_clear_pointer (&console->typing, g_free);
  show_status (console);
  return G_SOURCE_REMOVE;
}

static void
show_typing (Console *console, const char *name)
{
  g_clear_handle_id (&console->typing_timer, g_source_remove);
  inf_set_string (&console->typing, g_strdup (name));
  console->typing_timer = g_timeout_add (TYPING_SHOWN_MS, on_typing_over, console);
}

static gboolean
quit_unconfirmed (gpointer user_data)
{
  Console *console = user_data;
  g_autofree char *reason = g_strdup_printf (
      "%u of your messages may not have been sent: the room did not confirm them",
      console->waiting.length);

  g_clear_handle_id (&console->leaving_timer, g_source_remove);
  print_error (console, reason);
  console->has_lost_lines = TRUE;
  g_main_loop_quit (console->loop);
  return G_SOURCE_REMOVE;
}

static void
quit_when_accepted (Console *console)
{
  g_clear_handle_id (&console->leaving_timer, g_source_remove);
  if (console->waiting.length > 0)
    console->leaving_timer = g_timeout_add (LEAVING_MS, quit_unconfirmed, console);
  else
    g_main_loop_quit (console->loop);
}

/* Quits after pending messages are accepted. A second request quits immediately. */
static void
leave (Console *console)
{
  if (console->leaving_timer)
    quit_unconfirmed (console);
  else
    quit_when_accepted (console);
}

/* Removes @text from the pending messages, because the room has accepted or refused it. @text is
 * not in the queue if another chat session on this node sent it. */
static void
line_is_done (Console *console, const char *text)
{
  GList *link = g_queue_find_custom (&console->waiting, text, (GCompareFunc)strcmp);

  if (!link)
    return;
  g_free (link->data);
  g_queue_delete_link (&console->waiting, link);
  show_status (console);
  if (console->leaving_timer)
    quit_when_accepted (console);
  read_next (console);
}

static void
update_state (Console *console, const InfChatEventView *event)
{
  g_autofree char *label = inf_chat_label_new (event->display_name, event->name);

  if (event->kind == INF_CHAT_EVENT_PRESENT)
    g_hash_table_replace (console->people, g_strdup (event->id), g_strdup (label));
  else if (event->kind == INF_CHAT_EVENT_LEFT)
    g_hash_table_remove (console->people, event->id);
  else if (event->kind == INF_CHAT_EVENT_TYPING)
    show_typing (console, label);
  else if (event->kind == INF_CHAT_EVENT_ENTERED)
    {
      console->is_in = TRUE;
      inf_set_string (&console->room, g_strdup (event->room));
    }
  else if (event->is_own && event->number && !event->is_history)
    console->has_sent = TRUE;
  else if (event->number && console->typing && g_str_equal (console->typing, label))
    g_clear_pointer (&console->typing, g_free);
}

static void
on_event (InfDBusChat1 *chat, guint session, GVariant *value, gpointer user_data)
{
  Console *console = user_data;
  g_autoptr (InfChatEventView) event = inf_reply_decode (&inf_chat_event_view_type, value);
  gboolean was_in = console->is_in;

  if (!event || session != console->session || console->is_over)
    return;
  update_state (console, event);
  g_autofree char *text = console->is_json ? inf_record_json_write_line (NULL, value)
                                           : inf_chat_text_of_event (value, g_get_real_time ());
  if (console->is_json)
    {
      inf_terminal_print (text);
      fflush (stdout);
    }
  else if (text && !(event->kind == INF_CHAT_EVENT_CLOSED && !was_in))
    print (console, text);
  show_status (console);
  if (event->kind == INF_CHAT_EVENT_CLOSED)
    {
      console->is_over = TRUE;
      console->status = INF_EXIT_FAILURE;
      if (!was_in)
        inf_terminal_message ("infinity: %s", event->text);
      g_main_loop_quit (console->loop);
    }
  else if (event->kind == INF_CHAT_EVENT_REFUSED)
    {
      console->status = INF_EXIT_FAILURE;
      line_is_done (console, event->text);
    }
  else if (event->kind == INF_CHAT_EVENT_ENTERED && !was_in)
    read_next (console);
  else if (event->is_own && event->has_text && !event->is_history)
    line_is_done (console, event->text);
}

static void
on_infinityd_gone (GDBusConnection *connection, gboolean vanished, GError *error,
                   gpointer user_data)
{
  Console *console = user_data;

  if (!console->is_over)
    print_error (console, "lost the connection to infinityd");
  console->is_over = TRUE;
  console->status = INF_EXIT_FAILURE;
  g_main_loop_quit (console->loop);
}

static const char help[] = "· /who            List the members of this room\n"
                           "· /msg NODE TEXT  Send a direct message\n"
                           "· /name NAME      Set your display name\n"
                           "· /quit           Leave the room (or press Ctrl+D)\n"
                           "· //TEXT          Send a message that starts with '/'";

typedef struct
{
  Console *console;
  char *text;
} PendingSend;

static void
on_sent (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree PendingSend *pending = user_data;
  g_autofree char *text = pending->text;
  Console *console = pending->console;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_chat1_call_send_finish (INF_DBUS_CHAT1 (source), result, &error) || console->is_over)
    return;
  g_dbus_error_strip_remote_error (error);
  print_error (console, error->message);
  console->status = INF_EXIT_FAILURE;
  line_is_done (console, text);
}

static void
send_message (Console *console, const char *target, const char *text)
{
  const PendingSend pending = { console, g_strdup (text) };

  g_queue_push_tail (&console->waiting, g_strdup (text));
  console->has_sent = FALSE; /* until the room accepts the message */
  show_status (console);
  inf_dbus_chat1_call_send (console->chat, console->session, target, text, NULL, on_sent,
                            g_memdup2 (&pending, sizeof pending));
}

static void
print_people (Console *console)
{
  GHashTableIter iter;
  gpointer id, name;

  g_hash_table_iter_init (&iter, console->people);
  while (g_hash_table_iter_next (&iter, &id, &name))
    {
      g_autofree char *line
          = g_strdup_printf ("· %s (%.4s-%.4s)", (char *)name, (char *)id, (char *)id + 4);
      print (console, line);
    }
}

static void
on_name_set (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Console *console = user_data;
  g_autoptr (GError) error = NULL;

  if (console->is_over)
    return;
  if (inf_dbus_chat1_call_set_display_name_finish (INF_DBUS_CHAT1 (source), result, &error))
    print (console, "· display name changed");
  else
    {
      g_dbus_error_strip_remote_error (error);
      print_error (console, error->message);
      console->status = INF_EXIT_FAILURE;
    }
  console->is_busy = FALSE;
  read_next (console);
}

static void
set_name (Console *console, const char *name)
{
  console->is_busy = TRUE;
  inf_dbus_chat1_call_set_display_name (console->chat, name, NULL, on_name_set, console);
}

/* Runs a slash command. Returns FALSE if the command is unknown. */
static gboolean
run_command (Console *console, const char *line)
{
  g_auto (GStrv) words = g_strsplit (line, " ", 3);
  guint n_words = g_strv_length (words);

  if (g_str_equal (words[0], "/who"))
    print_people (console);
  else if ((g_str_equal (words[0], "/name") && n_words < 2)
           || (g_str_equal (words[0], "/msg") && (n_words < 3 || !*words[1])))
    print_error (console, "missing argument; type '/help' for usage");
  else if (g_str_equal (words[0], "/msg"))
    send_message (console, words[1], words[2]);
  else if (g_str_equal (words[0], "/name"))
    set_name (console, line + strlen ("/name "));
  else if (g_str_equal (words[0], "/quit"))
    leave (console);
  else if (g_str_equal (words[0], "/help"))
    print (console, help);
  else
    return FALSE;
  return TRUE;
}

static void
enter_line (Console *console, const char *line)
{
  gboolean is_path = line[0] == '/' && line[1 + strcspn (line + 1, "/ ")] == '/';

  if (g_str_has_prefix (line, "//"))
    send_message (console, "", line + 1);
  else if (line[0] != '/' || is_path)
    send_message (console, "", line);
  else if (!run_command (console, line))
    {
      print_error (console,
                   "unknown command; type '/help' for a list, or '//' to start a message with '/'");
      console->status = INF_EXIT_FAILURE;
    }
}

static void
on_screen (const char *line, gpointer user_data)
{
  Console *console = user_data;
  gint64 now_us = g_get_monotonic_time ();

  if (!line)
    leave (console);
  else if (!console->is_in)
    {
      if (*line)
        print_error (console, "not sent: still connecting to the room");
    }
  else if (*line)
    enter_line (console, line);
  else if (now_us - console->typing_sent_us >= TYPE_INTERVAL_US)
    {
      console->typing_sent_us = now_us;
      inf_dbus_chat1_call_notify_typing (console->chat, console->session, NULL, NULL, NULL);
    }
}

static gboolean
on_input (int fd, GIOCondition condition, gpointer user_data)
{
  Console *console = user_data;
  char data[READ_SIZE_BYTES];
  gssize size = read (fd, data, sizeof data);

  if (size < 0 && (errno == EAGAIN || errno == EINTR))
    return G_SOURCE_CONTINUE;
  console->source = 0;
  if (size > 0)
    g_string_append_len (console->input, data, size);
  else
    console->input_ended = TRUE;
  read_next (console);
  return G_SOURCE_REMOVE;
}

/* Returns the next complete line without its newline (transfer full), or NULL. */
static char *
next_line (Console *console)
{
  const char *end = memchr (console->input->str, '\n', console->input->len);
  gsize size = end ? (gsize)(end - console->input->str) : console->input->len;

  if (!end && !(console->input_ended && size > 0))
    return NULL;
  char *line = g_utf8_make_valid (console->input->str, (gssize)size);
  g_string_erase (console->input, 0, (gssize)(size + (end ? 1 : 0)));
  return line;
}

static void
read_next (Console *console)
{
  if (console->screen || console->is_over || !console->is_in)
    return;
  while (console->waiting.length == 0 && !console->is_busy)
    {
      g_autofree char *line = next_line (console);
      if (!line && console->input_ended)
        g_main_loop_quit (console->loop);
      else if (!line && !console->source)
        console->source = g_unix_fd_add (STDIN_FILENO, G_IO_IN | G_IO_HUP, on_input, console);
      if (!line)
        return;
      if (*line)
        enter_line (console, line);
    }
}

static void
on_signal (int number, gpointer user_data)
{
  g_main_loop_quit (user_data);
}

static void
console_clear (Console *console)
{
  console->is_over = TRUE;
  g_clear_pointer (&console->screen, inf_chat_screen_free);
  g_clear_handle_id (&console->source, g_source_remove);
  g_clear_handle_id (&console->typing_timer, g_source_remove);
  g_clear_handle_id (&console->leaving_timer, g_source_remove);
  g_signal_handlers_disconnect_by_data (console->chat, console);
  g_main_loop_unref (console->loop);
  g_hash_table_unref (console->people);
  g_string_free (console->input, TRUE);
  g_free (console->room);
  g_free (console->typing);
  g_queue_clear_full (&console->waiting, g_free);
}

/**
 * inf_chat_console:
 * @room: a room name, or "" for the default room
 * @is_json: whether to print events as JSON, one per line
 * @error: set if infinityd refuses the request
 *
 * Runs a chat session until standard input ends, the session ends or infinityd exits.
 *
 * Returns: the exit status
 */
int
inf_chat_console (const char *room, gboolean is_json, GError **error)
{
  GDBusConnection *connection = inf_client_get_connection (inf_daemon_connection_open (NULL));
  Console console = { .chat = inf_client_get_chat (inf_daemon_connection_open (error), error),
                      .is_json = is_json };

  if (!console.chat)
    return INF_EXIT_FAILURE;
  g_signal_connect (console.chat, "event", G_CALLBACK (on_event), &console);
  if (!inf_dbus_chat1_call_enter_sync (console.chat, room, &console.session, NULL, error))
    {
      g_signal_handlers_disconnect_by_data (console.chat, &console);
      return INF_EXIT_FAILURE;
    }
  gulong closed = g_signal_connect (connection, "closed", G_CALLBACK (on_infinityd_gone), &console);
  console.loop = g_main_loop_new (NULL, FALSE);
  console.people = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  console.input = g_string_new (NULL);
  g_autoptr (InfSignalTrap) trap = inf_signal_trap_new (TRUE, on_signal, console.loop);
  if (!is_json && isatty (STDIN_FILENO) && inf_terminal_is_stdout ())
    console.screen = inf_chat_screen_new (on_screen, &console);
  g_main_loop_run (console.loop);
  g_signal_handler_disconnect (connection, closed);
  int status = console.screen && !console.is_over ? INF_EXIT_SUCCESS : console.status;
  console_clear (&console);
  return console.has_lost_lines ? INF_EXIT_FAILURE : status;
}
