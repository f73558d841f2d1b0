#include "cli/chat/inf-chat-talk.h"

#include "cli/chat/inf-chat-screen.h"
#include "cli/chat/inf-chat-text.h"
#include "cli/inf-exit.h"
#include "common/inf-json.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "common/inf-signal.h"

#include <errno.h>
#include <glib-unix.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* One visit to a room, from a terminal or a pipe. A pipe says a line at a time: the next one is
 * read when the room has taken the one before, so that nothing is lost at the end of input. */

#define READ_SIZE_BYTES 65536
#define TYPE_INTERVAL_US (2 * G_USEC_PER_SEC)
#define TYPING_SHOWN_MS 4000
#define FOUND_LIMIT 50
/* Who leaves a terminal waits so long for the room to take the next of its last lines. */
#define LEAVING_MS 5000

typedef struct
{
  InfDBusChat1 *chat;
  guint visit;
  GMainLoop *loop;
  InfChatScreen *screen; /* NULL in a pipe */
  gboolean is_json;
  gboolean is_in;
  gboolean is_over;
  int status;

  char *room;
  GHashTable *people; /* id → name */
  char *typing;       /* who writes now; NULL for nobody */
  guint typing_timer;
  gint64 told_typing_us;
  guint64 last_said; /* the room's number of the last own message */
  gboolean is_reached;

  GString *input; /* of a pipe: not said yet */
  gboolean input_ended;
  GQueue waiting; /* texts that the room has not taken yet */
  gboolean has_lost_lines;
  gboolean is_searching;
  guint source;
  guint leaving_timer;
} Talk;

static void read_on (Talk *talk);

static void
print (Talk *talk, const char *text)
{
  g_autofree char *line = g_strconcat (text, "\n", NULL);

  if (talk->screen)
    inf_chat_screen_print (talk->screen, text);
  else if (talk->is_json) /* standard output has events alone */
    fputs (line, stderr);
  else
    {
      inf_terminal_print (line);
      fflush (stdout);
    }
}

static void
complain (Talk *talk, const char *why)
{
  g_autofree char *text = g_strdup_printf ("· %s", why);

  if (talk->screen)
    print (talk, text);
  else
    inf_terminal_message ("infinity: %s", why);
}

static void
show_status (Talk *talk)
{
  if (!talk->screen || !talk->room)
    return;
  g_autofree char *status
      = g_strdup_printf ("%s%s%s%s", talk->room, talk->last_said && talk->is_reached ? " ✓" : "",
                         talk->typing ? " · writing: " : "", talk->typing ? talk->typing : "");
  inf_chat_screen_set_status (talk->screen, status);
}

/* What happens in the room */

static gboolean
on_typing_over (gpointer user_data)
{
  Talk *talk = user_data;

  talk->typing_timer = 0;
  g_clear_pointer (&talk->typing, g_free);
  show_status (talk);
  return G_SOURCE_REMOVE;
}

static void
show_typing (Talk *talk, const char *name)
{
  g_clear_handle_id (&talk->typing_timer, g_source_remove);
  g_free (talk->typing);
  talk->typing = g_strdup (name);
  talk->typing_timer = g_timeout_add (TYPING_SHOWN_MS, on_typing_over, talk);
}

static gboolean
quit_unanswered (gpointer user_data)
{
  Talk *talk = user_data;
  g_autofree char *why
      = g_strdup_printf ("the room has not taken the last %u of your lines", talk->waiting.length);

  g_clear_handle_id (&talk->leaving_timer, g_source_remove);
  complain (talk, why);
  talk->has_lost_lines = TRUE;
  g_main_loop_quit (talk->loop);
  return G_SOURCE_REMOVE;
}

static void
quit_when_taken (Talk *talk)
{
  g_clear_handle_id (&talk->leaving_timer, g_source_remove);
  if (talk->waiting.length > 0)
    talk->leaving_timer = g_timeout_add (LEAVING_MS, quit_unanswered, talk);
  else
    g_main_loop_quit (talk->loop);
}

/* Who says so twice does not wait. */
static void
leave (Talk *talk)
{
  if (talk->leaving_timer)
    quit_unanswered (talk);
  else
    quit_when_taken (talk);
}

/* @text has arrived, or never will. Another visit of this node may have said something too. */
static void
line_is_done (Talk *talk, const char *text)
{
  GList *link = g_queue_find_custom (&talk->waiting, text, (GCompareFunc)strcmp);

  if (!link)
    return;
  g_free (link->data);
  g_queue_delete_link (&talk->waiting, link);
  if (talk->leaving_timer)
    quit_when_taken (talk);
  read_on (talk);
}

static void
keep_in_mind (Talk *talk, const char *kind, GVariant *event)
{
  const char *name = "", *id = "";
  gboolean is_own = FALSE, is_history = FALSE;
  guint64 number = 0;

  g_variant_lookup (event, "name", "&s", &name);
  g_variant_lookup (event, "id", "&s", &id);
  g_variant_lookup (event, "own", "b", &is_own);
  g_variant_lookup (event, "history", "b", &is_history);
  g_variant_lookup (event, "number", "t", &number);
  if (g_str_equal (kind, "here"))
    g_hash_table_replace (talk->people, g_strdup (id), g_strdup (name));
  else if (g_str_equal (kind, "gone"))
    g_hash_table_remove (talk->people, id);
  else if (g_str_equal (kind, "typing"))
    show_typing (talk, name);
  else if (g_str_equal (kind, "reached"))
    talk->is_reached = number >= talk->last_said;
  else if (g_str_equal (kind, "entered"))
    {
      talk->is_in = TRUE;
      g_free (talk->room);
      g_variant_lookup (event, "room", "s", &talk->room);
    }
  else if (is_own && number && !is_history)
    {
      talk->last_said = number;
      talk->is_reached = FALSE;
    }
  else if (number && talk->typing && g_str_equal (talk->typing, name))
    g_clear_pointer (&talk->typing, g_free);
}

static void
on_event (InfDBusChat1 *chat, guint visit, GVariant *event, gpointer user_data)
{
  Talk *talk = user_data;
  gboolean is_own = FALSE, is_history = FALSE, was_in = talk->is_in;
  const char *kind = "", *text_said = "";

  if (visit != talk->visit || talk->is_over)
    return;
  g_variant_lookup (event, "event", "&s", &kind);
  g_variant_lookup (event, "own", "b", &is_own);
  g_variant_lookup (event, "history", "b", &is_history);
  g_variant_lookup (event, "text", "&s", &text_said);
  keep_in_mind (talk, kind, event);
  g_autofree char *text = talk->is_json ? inf_json_line_from_variant (event)
                                        : inf_chat_text_of_event (event, g_get_real_time ());
  if (talk->is_json)
    {
      inf_terminal_print (text);
      fflush (stdout);
    }
  else if (text && !(g_str_equal (kind, "closed") && !was_in))
    print (talk, text);
  show_status (talk);
  if (g_str_equal (kind, "closed"))
    {
      talk->is_over = TRUE;
      talk->status = INF_EXIT_FAILURE;
      if (!was_in)
        inf_terminal_message ("infinity: %s", text_said);
      g_main_loop_quit (talk->loop);
    }
  else if (g_str_equal (kind, "refused"))
    {
      talk->status = INF_EXIT_FAILURE;
      line_is_done (talk, text_said);
    }
  else if (g_str_equal (kind, "entered") && !was_in)
    read_on (talk);
  else if (is_own && !is_history)
    line_is_done (talk, text_said);
}

static void
on_infinityd_gone (GDBusConnection *connection, gboolean vanished, GError *error,
                   gpointer user_data)
{
  Talk *talk = user_data;

  if (!talk->is_over)
    complain (talk, "infinityd has ended");
  talk->is_over = TRUE;
  talk->status = INF_EXIT_FAILURE;
  g_main_loop_quit (talk->loop);
}

/* What is entered */

static const char help[]
    = "· /who              who is here\n"
      "· /msg NAME TEXT    tell one of them alone, from node to node\n"
      "· /search TEXT      what was said here before\n"
      "· /mute NAME WHY    /unmute, /remove, /readmit: for the room's founder\n"
      "· /quit             or Ctrl+D\n"
      "· //TEXT            says “/TEXT”";

typedef struct
{
  Talk *talk;
  char *text;
} Saying;

static void
on_said (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Saying *saying = user_data;
  g_autofree char *text = saying->text;
  Talk *talk = saying->talk;
  g_autoptr (GError) error = NULL;

  if (inf_dbus_chat1_call_say_finish (INF_DBUS_CHAT1 (source), result, &error) || talk->is_over)
    return;
  g_dbus_error_strip_remote_error (error);
  complain (talk, error->message);
  talk->status = INF_EXIT_FAILURE;
  line_is_done (talk, text);
}

static void
say (Talk *talk, const char *verb, const char *whom, const char *text)
{
  const Saying saying = { talk, g_strdup (text) };

  g_queue_push_tail (&talk->waiting, g_strdup (text));
  inf_dbus_chat1_call_say (talk->chat, talk->visit, verb, whom, text, NULL, on_said,
                           g_memdup2 (&saying, sizeof saying));
}

static void
print_people (Talk *talk)
{
  GHashTableIter iter;
  gpointer id, name;

  g_hash_table_iter_init (&iter, talk->people);
  while (g_hash_table_iter_next (&iter, &id, &name))
    {
      g_autofree char *line
          = g_strdup_printf ("· %s (%.4s-%.4s)", (char *)name, (char *)id, (char *)id + 4);
      print (talk, line);
    }
}

static void
print_found (Talk *talk, GVariant *events)
{
  for (gsize i = 0; i < g_variant_n_children (events); i++)
    {
      g_autoptr (GVariant) event = g_variant_get_child_value (events, i);
      g_autofree char *text = inf_chat_text_of_event (event, g_get_real_time ());
      print (talk, text);
    }
  print (talk, g_variant_n_children (events) ? "· (that was found)" : "· nothing was found");
}

static void
on_search_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Talk *talk = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) events = NULL;

  if (talk->is_over)
    return;
  if (inf_dbus_chat1_call_search_finish (INF_DBUS_CHAT1 (source), &events, result, &error))
    print_found (talk, events);
  else
    {
      g_dbus_error_strip_remote_error (error);
      complain (talk, error->message);
    }
  talk->is_searching = FALSE;
  read_on (talk);
}

static void
search (Talk *talk, const char *text)
{
  talk->is_searching = TRUE;
  inf_dbus_chat1_call_search (talk->chat, talk->room, text, 0, FOUND_LIMIT, NULL, on_search_done,
                              talk);
}

/* Returns: whether @line is an order that was carried out, or complained about */
static gboolean
obey (Talk *talk, const char *line)
{
  static const char *const verbs[][2] = {
    { "/msg", "told" },       { "/mute", "muted" },         { "/unmute", "unmuted" },
    { "/remove", "removed" }, { "/readmit", "readmitted" },
  };
  g_auto (GStrv) words = g_strsplit (line, " ", 3);
  guint n_words = g_strv_length (words);

  for (guint i = 0; i < G_N_ELEMENTS (verbs); i++)
    if (g_str_equal (words[0], verbs[i][0]))
      {
        if (n_words < 2 || (i == 0 && n_words < 3))
          complain (talk, "whom, and what? “/help” shows how");
        else
          say (talk, verbs[i][1], words[1], n_words > 2 ? words[2] : "");
        return TRUE;
      }
  if (g_str_equal (words[0], "/who"))
    print_people (talk);
  else if (g_str_equal (words[0], "/search"))
    search (talk, n_words > 1 ? line + strlen ("/search ") : "");
  else if (g_str_equal (words[0], "/quit"))
    leave (talk);
  else if (g_str_equal (words[0], "/help"))
    print (talk, help);
  else
    return FALSE;
  return TRUE;
}

static void
enter_line (Talk *talk, const char *line)
{
  gboolean is_path = line[0] == '/' && line[1 + strcspn (line + 1, "/ ")] == '/';

  if (g_str_has_prefix (line, "//"))
    say (talk, "said", "", line + 1);
  else if (line[0] != '/' || is_path)
    say (talk, "said", "", line);
  else if (!obey (talk, line))
    {
      complain (talk, "no such order; “/help” lists them, “//” begins a message with “/”");
      talk->status = INF_EXIT_FAILURE;
    }
}

static void
on_screen (const char *line, gpointer user_data)
{
  Talk *talk = user_data;
  gint64 now_us = g_get_monotonic_time ();

  if (!line)
    leave (talk);
  else if (!talk->is_in)
    {
      if (*line)
        complain (talk, "not sent: the room is not found yet");
    }
  else if (*line)
    enter_line (talk, line);
  else if (now_us - talk->told_typing_us >= TYPE_INTERVAL_US)
    {
      talk->told_typing_us = now_us;
      inf_dbus_chat1_call_type (talk->chat, talk->visit, NULL, NULL, NULL);
    }
}

/* A pipe */

static gboolean
on_input (int fd, GIOCondition condition, gpointer user_data)
{
  Talk *talk = user_data;
  char data[READ_SIZE_BYTES];
  gssize size = read (fd, data, sizeof data);

  if (size < 0 && (errno == EAGAIN || errno == EINTR))
    return G_SOURCE_CONTINUE;
  talk->source = 0;
  if (size > 0)
    g_string_append_len (talk->input, data, size);
  else
    talk->input_ended = TRUE;
  read_on (talk);
  return G_SOURCE_REMOVE;
}

/* Returns: (transfer full) (nullable): the next whole line, without its end */
static char *
next_line (Talk *talk)
{
  const char *end = memchr (talk->input->str, '\n', talk->input->len);
  gsize size = end ? (gsize)(end - talk->input->str) : talk->input->len;

  if (!end && !(talk->input_ended && size > 0))
    return NULL;
  char *line = g_utf8_make_valid (talk->input->str, (gssize)size);
  g_string_erase (talk->input, 0, (gssize)(size + (end ? 1 : 0)));
  return line;
}

static void
read_on (Talk *talk)
{
  if (talk->screen || talk->is_over || !talk->is_in)
    return;
  while (talk->waiting.length == 0 && !talk->is_searching)
    {
      g_autofree char *line = next_line (talk);
      if (!line && talk->input_ended)
        g_main_loop_quit (talk->loop);
      else if (!line && !talk->source)
        talk->source = g_unix_fd_add (STDIN_FILENO, G_IO_IN | G_IO_HUP, on_input, talk);
      if (!line)
        return;
      if (*line)
        enter_line (talk, line);
    }
}

static gboolean
on_signal (gpointer user_data)
{
  g_main_loop_quit (user_data);
  return G_SOURCE_CONTINUE;
}

static void
talk_clear (Talk *talk)
{
  talk->is_over = TRUE;
  g_clear_pointer (&talk->screen, inf_chat_screen_free);
  g_clear_handle_id (&talk->source, g_source_remove);
  g_clear_handle_id (&talk->typing_timer, g_source_remove);
  g_clear_handle_id (&talk->leaving_timer, g_source_remove);
  g_signal_handlers_disconnect_by_data (talk->chat, talk);
  g_main_loop_unref (talk->loop);
  g_hash_table_unref (talk->people);
  g_string_free (talk->input, TRUE);
  g_free (talk->room);
  g_free (talk->typing);
  g_queue_clear_full (&talk->waiting, g_free);
}

/**
 * inf_chat_talk:
 * @client: a connection
 * @room: a room's name, "" for any
 * @is_json: whether events are printed as JSON, one a line
 * @error: when infinityd refuses
 *
 * Takes part in a room until standard input, the visit or infinityd ends.
 *
 * Returns: the exit status
 */
int
inf_chat_talk (InfClient *client, const char *room, gboolean is_json, GError **error)
{
  GDBusConnection *connection = inf_client_get_connection (client);
  Talk talk = { .chat = inf_client_get_chat (client, error), .is_json = is_json };

  if (!talk.chat)
    return INF_EXIT_FAILURE;
  g_signal_connect (talk.chat, "event", G_CALLBACK (on_event), &talk);
  if (!inf_dbus_chat1_call_enter_sync (talk.chat, room, &talk.visit, NULL, error))
    {
      g_signal_handlers_disconnect_by_data (talk.chat, &talk);
      return INF_EXIT_FAILURE;
    }
  gulong closed = g_signal_connect (connection, "closed", G_CALLBACK (on_infinityd_gone), &talk);
  talk.loop = g_main_loop_new (NULL, FALSE);
  talk.people = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  talk.input = g_string_new (NULL);
  if (!is_json && isatty (STDIN_FILENO) && inf_terminal_is_output ())
    talk.screen = inf_chat_screen_new (on_screen, &talk);
  guint signals[] = { inf_signal_add_unless_ignored (SIGTERM, on_signal, talk.loop),
                      inf_signal_add_unless_ignored (SIGHUP, on_signal, talk.loop) };
  g_main_loop_run (talk.loop);
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_clear_handle_id (&signals[i], g_source_remove);
  g_signal_handler_disconnect (connection, closed);
  int status = talk.screen && !talk.is_over ? INF_EXIT_SUCCESS : talk.status;
  talk_clear (&talk);
  return talk.has_lost_lines ? INF_EXIT_FAILURE : status;
}
