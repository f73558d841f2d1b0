#include "tests/system/fixture/grid-chatter.h"

#include <string.h>

/* Chat between nodes that are switched off and on again. */

typedef struct
{
  Grid *grid;
  const char *host;
  const char *expected;
} Expectation;

static void
stop (Grid *grid, const char *host)
{
  grid_must (grid, host, "daemon", "stop", NULL);
}

static void
start (Grid *grid, const char *host)
{
  grid_must (grid, host, "daemon", "start", NULL);
}

/* Enters the lobby, sends @text and leaves. */
static void
post (Grid *grid, const char *host, const char *text)
{
  g_autoptr (GridChatter) chatter = grid_chatter_enter (grid, host);

  grid_chatter_send (chatter, text);
  grid_chatter_await (chatter, "message", "text", text);
}

static gboolean
has_history (gpointer data)
{
  const Expectation *expectation = data;
  g_autoptr (JsonNode) found
      = grid_json (expectation->grid, expectation->host, "chat", "--search", "", NULL);
  JsonArray *events = json_node_get_array (found);
  g_autoptr (GString) texts = g_string_new (NULL);

  for (guint i = 0; i < json_array_get_length (events); i++)
    g_string_append_printf (texts, "%s%s", i ? " " : "",
                            grid_text (json_array_get_element (events, i), "text"));
  return g_str_equal (texts->str, expectation->expected);
}

/* Waits until @host stores exactly the messages in @expected, which are separated by spaces. */
static void
await_history (Grid *grid, const char *host, const char *expected)
{
  g_autofree char *description = g_strdup_printf ("%s has the history '%s'", host, expected);

  grid_poll (has_history, &(Expectation){ grid, host, expected }, GRID_TIMEOUT_MS, description);
}

static gboolean
has_server (gpointer data)
{
  const Expectation *expectation = data;
  g_autoptr (JsonNode) list
      = grid_json (expectation->grid, expectation->host, "chat", "--list", NULL);
  JsonArray *rows = json_node_get_array (list);

  for (guint i = 0; i < json_array_get_length (rows); i++)
    if (!g_str_equal (grid_text (json_array_get_element (rows, i), "server"),
                      expectation->expected))
      return FALSE;
  return json_array_get_length (rows) > 0;
}

static void
await_server (Grid *grid, const char *host, const char *server)
{
  g_autofree char *description = g_strdup_printf ("only '%s' serves the room", server);

  grid_poll (has_server, &(Expectation){ grid, host, server }, GRID_TIMEOUT_MS, description);
}

/* Each node writes while it is the only one online, and oak never meets ash again. */
static void
test_histories_merge (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  post (grid, "elm", "one");
  post (grid, "ash", "two");
  stop (grid, "ash");
  stop (grid, "oak");
  grid_must (grid, "elm", "chat", "serve", NULL);
  post (grid, "elm", "three");
  stop (grid, "elm");
  start (grid, "ash");
  grid_must (grid, "ash", "chat", "serve", NULL);
  post (grid, "ash", "four");

  start (grid, "elm");
  await_history (grid, "elm", "one two three four");
  await_history (grid, "ash", "one two three four");
  stop (grid, "ash");
  stop (grid, "elm");
  start (grid, "oak");
  await_server (grid, "oak", "oak");
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  grid_chatter_send (oak, "five");
  grid_chatter_await (oak, "message", "text", "five");
  start (grid, "elm");
  grid_chatter_await (oak, "message", "text", "four");
  await_history (grid, "oak", "one two three four five");
  await_history (grid, "elm", "one two three four five");

  /* A new session shows the merged history in order. */
  await_server (grid, "elm", "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_assert_cmpuint (grid_chatter_find (elm, "message", "text", "three"), ==, 3);
  g_assert_cmpuint (grid_chatter_find (elm, "message", "text", "five"), ==, 5);
}

/* The history needs several batches, and reaches a node that has no session. */
static void
test_large_history_merges (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *large = g_strnfill (65536, 'x');
  g_autofree char *expected = g_strjoin (" ", large, large, large, large, "last", NULL);

  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_chatter_free (grid_chatter_enter (grid, "elm"));
  stop (grid, "elm");
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  for (guint i = 0; i < 4; i++)
    grid_chatter_send (oak, large);
  grid_chatter_send (oak, "last");
  grid_chatter_await (oak, "message", "text", "last");
  start (grid, "elm");
  grid_poll (has_history, &(Expectation){ grid, "elm", expected }, GRID_TIMEOUT_MS, "elm has all");
}

static void
test_creator_takes_room_back (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  stop (grid, "oak");
  grid_chatter_await (elm, "entered", "server", "elm");
  grid_chatter_send (elm, "meanwhile");
  grid_chatter_await (elm, "message", "text", "meanwhile");
  start (grid, "oak");
  await_server (grid, "ash", "oak");
  grid_chatter_send (elm, "back");
  await_history (grid, "oak", "meanwhile back");

  stop (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await (ash, "message", "text", "meanwhile");
}

static gboolean
has_no_rooms (gpointer grid)
{
  g_autoptr (JsonNode) list = grid_json (grid, "ash", "chat", "--list", NULL);

  return json_array_get_length (json_node_get_array (list)) == 0;
}

/* Nobody is in the room when its server goes offline, and ash has never been in it. */
static void
test_room_outlives_its_server (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  post (grid, "elm", "one");
  stop (grid, "oak");
  await_server (grid, "ash", "");
  post (grid, "ash", "two");
  await_history (grid, "ash", "one two");
  await_history (grid, "elm", "one two");

  /* A closed room stays closed when a former server returns. */
  stop (grid, "ash");
  start (grid, "oak");
  await_history (grid, "oak", "one two");
  grid_must (grid, "oak", "chat", "close", NULL);
  start (grid, "ash");
  grid_await_peers (grid);
  grid_poll (has_no_rooms, grid, GRID_TIMEOUT_MS, "the room is closed everywhere");
  grid_refused (grid, 1, "no room", "elm", "chat", NULL);
}

/* Oak and elm each create the lobby while the other is offline. */
static void
test_rooms_of_one_name_merge (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  stop (grid, "elm");
  grid_must (grid, "oak", "chat", "serve", NULL);
  post (grid, "oak", "one");
  stop (grid, "oak");
  start (grid, "elm");
  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  await_server (grid, "ash", "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_send (elm, "two");
  grid_chatter_send (elm, "/mute ash");
  grid_chatter_send (elm, "/unmute ash");
  grid_chatter_await (ash, "unmuted", NULL, NULL);

  start (grid, "oak");
  grid_chatter_await (elm, "entered", "server", "oak");
  grid_chatter_await (ash, "entered", "server", "oak");
  grid_chatter_await (ash, "message", "text", "one");
  grid_chatter_send (ash, "three");
  await_history (grid, "oak", "one two three");
  await_history (grid, "elm", "one two three");
  await_history (grid, "ash", "one two three");
  g_assert_cmpuint (grid_chatter_count (ash, "message", "text", "two"), ==, 1);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  grid_chatter_send (oak, "/mute elm");
  grid_chatter_await (ash, "muted", "name", "oak");
}

static gboolean
is_warned_of_elm (gpointer grid)
{
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");

  return grid_chatter_find (oak, "entered", "text",
                            "elm serves a separate room with this name. To merge them, one "
                            "creator must close their room and join again")
         > 0;
}

/* To oak and ash, elm's lobby is indistinguishable from a backdated one. */
static void
test_older_room_needs_consent (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "elm", "chat", "serve", NULL);
  post (grid, "elm", "one");
  stop (grid, "elm");
  grid_must (grid, "oak", "chat", "serve", NULL);
  await_server (grid, "ash", "oak");
  post (grid, "ash", "two");
  start (grid, "elm");
  grid_await_peers (grid);
  GridChatter *ash = grid_chatter_enter (grid, "ash");
  g_assert_cmpuint (grid_chatter_find (ash, "entered", "server", "oak"), >, 0);
  grid_chatter_free (ash);
  grid_poll (is_warned_of_elm, grid, GRID_TIMEOUT_MS, "oak is warned of the other room");

  stop (grid, "ash");
  grid_must (grid, "oak", "chat", "close", NULL);
  post (grid, "oak", "three");
  start (grid, "ash");
  await_history (grid, "elm", "one two three");
  await_history (grid, "ash", "one two three");
}

/* Elm's lobby is the newer one, and merging it would readmit oak. */
static void
test_moderated_room_keeps_its_moderator (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);

  stop (grid, "elm");
  grid_must (grid, "oak", "chat", "serve", NULL);
  stop (grid, "oak");
  start (grid, "elm");
  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridChatter) moderator = grid_chatter_enter (grid, "elm");
  g_autofree char *command = g_strconcat ("/remove ", grid_text (status, "id"), NULL);
  grid_chatter_send (moderator, command);
  grid_chatter_send (moderator, "secret");
  grid_chatter_await (moderator, "message", "text", "secret");
  start (grid, "oak");
  grid_await_peers (grid);
  post (grid, "oak", "one");
  g_autoptr (GridChatter) later = grid_chatter_enter (grid, "elm");
  grid_chatter_await (later, "entered", "server", "elm");
  await_history (grid, "oak", "one");
}

static void
test_only_creator_closes_room (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  post (grid, "elm", "one");
  post (grid, "ash", "two");
  stop (grid, "oak");
  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_must (grid, "elm", "chat", "close", NULL);
  grid_chatter_await (ash, "entered", "server", "ash");
  post (grid, "elm", "three");
  await_history (grid, "ash", "one two three");
}

/* Elm writes from a room of its own, and ash has restarted since the removal. */
static void
test_removed_member_cannot_send_direct (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) witness = grid_chatter_enter (grid, "ash");
  grid_chatter_send (oak, "/remove elm");
  grid_chatter_await (witness, "removed", NULL, NULL);
  stop (grid, "ash");
  start (grid, "ash");
  grid_must (grid, "elm", "chat", "serve", "attic", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter_room (grid, "elm", "attic");
  grid_chatter_send (elm, "/msg oak first");
  grid_chatter_send (elm, "/msg ash second");
  grid_chatter_await (elm, "refused", "text", "first");
  grid_chatter_await (elm, "refused", "text", "second");
  g_assert_cmpuint (grid_chatter_count (elm, "delivered", NULL, NULL), ==, 0);

  grid_chatter_send (oak, "/readmit elm");
  grid_chatter_await (oak, "readmitted", NULL, NULL);
  grid_chatter_send (elm, "/msg oak third");
  grid_chatter_await (oak, "direct-message", "text", "third");
  g_assert_cmpuint (grid_chatter_count (oak, "direct-message", NULL, NULL), ==, 1);
}

static void
test_delivered_needs_another_node (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_chatter_free (grid_chatter_enter (grid, "elm"));
  stop (grid, "elm");
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) same_node = grid_chatter_enter (grid, "oak");
  grid_chatter_send (oak, "one");
  grid_chatter_await (same_node, "message", "text", "one");
  grid_chatter_send (same_node, "two");
  grid_chatter_await (oak, "message", "text", "two");
  g_autoptr (GridChatter) later = grid_chatter_enter (grid, "oak");
  g_assert_cmpuint (grid_chatter_count (oak, "delivered", NULL, NULL), ==, 0);
  g_assert_cmpuint (grid_chatter_count (later, "delivered", NULL, NULL), ==, 0);

  start (grid, "elm");
  grid_chatter_await (oak, "delivered", NULL, NULL);
  grid_chatter_await (later, "delivered", NULL, NULL);
  stop (grid, "oak");
  g_assert_true (has_history (&(Expectation){ grid, "elm", "one two" }));
}

static void
test_full_disk_is_not_delivered (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_shrink_disk (grid, "oak");
  start (grid, "oak");
  grid_await_peers (grid);
  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autofree char *large = g_strnfill (65536, 'x');
  grid_set_disk_full (grid, "oak", TRUE);
  grid_chatter_send (elm, large);
  grid_chatter_send (elm, "/name Ada");
  grid_chatter_await (elm, "present", "display-name", "Ada");
  g_assert_true (has_history (&(Expectation){ grid, "oak", "" }));
  g_assert_cmpuint (grid_chatter_count (elm, "message", NULL, NULL), ==, 1);
  g_assert_cmpuint (grid_chatter_count (elm, "delivered", NULL, NULL), ==, 0);

  grid_set_disk_full (grid, "oak", FALSE);
  grid_chatter_await (elm, "delivered", NULL, NULL);
  g_assert_true (has_history (&(Expectation){ grid, "oak", large }));
}

static void
test_direct_message_is_delivered_later (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  stop (grid, "ash");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  grid_chatter_send (elm, "/msg ash first secret");
  grid_chatter_send (elm, "/msg ash second secret");
  grid_chatter_await (elm, "direct-message", "text", "second secret");
  g_assert_cmpuint (grid_chatter_count (elm, "delivered", NULL, NULL), ==, 0);
  grid_signal_node (grid, "elm", SIGKILL);
  grid_await_node_gone (grid, "elm");

  /* The messages reach ash's node while nobody reads there, and survive its crash. */
  start (grid, "ash");
  start (grid, "elm");
  grid_await_peers (grid);
  g_autoptr (GridChatter) sender = grid_chatter_enter (grid, "elm");
  grid_chatter_await (sender, "delivered", NULL, NULL);
  grid_signal_node (grid, "ash", SIGKILL);
  grid_await_node_gone (grid, "ash");
  grid_chatter_send (sender, "/msg ash third secret");
  start (grid, "ash");
  grid_await_peers (grid);
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await (ash, "direct-message", "text", "third secret");
  g_assert_cmpuint (grid_chatter_count (ash, "direct-message", "name", "elm"), ==, 3);
  g_assert_cmpuint (grid_chatter_await (ash, "direct-message", "text", "first secret"), <,
                    grid_chatter_await (ash, "direct-message", "text", "second secret"));

  const char *search = "grep -rqs -D skip 'first secret' /home/owner/infinity";
  g_assert_cmpint (lab_fixture_sh (grid->lab, "ash", search, NULL), ==, 0);
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", search, NULL), !=, 0);
}

static void
test_display_name (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_refused (grid, 1, "another node", "elm", "chat", "name", "OAK", NULL);
  grid_refused (grid, 1, "invalid display name", "elm", "chat", "name", "Ada (oak)", NULL);
  grid_must (grid, "elm", "chat", "name", " Ada  Lovelace", NULL);
  stop (grid, "elm");
  start (grid, "elm");
  grid_await_peers (grid);
  g_autoptr (GridResult) name = grid_call (grid, "elm", "chat", "name", NULL);
  g_assert_cmpstr (name->out, ==, "Ada Lovelace\n");

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  grid_chatter_await (oak, "present", "display-name", "Ada Lovelace");
  grid_chatter_send (elm, "hello");
  grid_chatter_send (elm, "/name Grace Hopper");
  grid_chatter_send (elm, "/msg oak psst");
  grid_chatter_await (oak, "present", "display-name", "Grace Hopper");
  grid_chatter_await (oak, "direct-message", "display-name", "Grace Hopper");
  g_autoptr (GridResult) found = grid_call (grid, "oak", "chat", "--search", "hello", NULL);
  g_assert_nonnull (strstr (found->out, " Ada Lovelace (elm): hello\n"));
}

static void
add_tests (void)
{
  g_test_add_func ("/grid/chat-offline/histories-merge", test_histories_merge);
  g_test_add_func ("/grid/chat-offline/large-history-merges", test_large_history_merges);
  g_test_add_func ("/grid/chat-offline/creator-takes-room-back", test_creator_takes_room_back);
  g_test_add_func ("/grid/chat-offline/room-outlives-its-server", test_room_outlives_its_server);
  g_test_add_func ("/grid/chat-offline/rooms-of-one-name-merge", test_rooms_of_one_name_merge);
  g_test_add_func ("/grid/chat-offline/older-room-needs-consent", test_older_room_needs_consent);
  g_test_add_func ("/grid/chat-offline/only-creator-closes-room", test_only_creator_closes_room);
  g_test_add_func ("/grid/chat-offline/removed-member-cannot-send-direct",
                   test_removed_member_cannot_send_direct);
  g_test_add_func ("/grid/chat-offline/moderated-room-keeps-its-moderator",
                   test_moderated_room_keeps_its_moderator);
  g_test_add_func ("/grid/chat-offline/full-disk-is-not-delivered",
                   test_full_disk_is_not_delivered);
  g_test_add_func ("/grid/chat-offline/delivered-needs-another-node",
                   test_delivered_needs_another_node);
  g_test_add_func ("/grid/chat-offline/direct-message-is-delivered-later",
                   test_direct_message_is_delivered_later);
  g_test_add_func ("/grid/chat-offline/display-name", test_display_name);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
