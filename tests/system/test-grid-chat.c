#include "tests/system/fixture/grid-chatter.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Chat between several nodes, including nodes that misbehave. */

#define PORT "7848"
#define LARGEST_TEXT 65536
#define MIB (1024 * 1024)

static void
test_broadcast (void)
{
  static const char *const texts[] = {
    "Grüße aus 北京 👋",
    "\u202egnihton\u202c",
    "\033]0;title\007\033[2J",
    "https://example.org/?a=b",
  };
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');
  guint positions[G_N_ELEMENTS (texts)];

  grid_refused (grid, 1, "no room", "elm", "chat", NULL);
  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_refused (grid, 1, "already serves", "elm", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await (oak, "present", "name", "ash");
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    grid_chatter_send (i % 2 ? elm : oak, texts[i]);
  grid_chatter_send (elm, large);
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    positions[i] = grid_chatter_await (ash, "message", "text", texts[i]);
  g_assert_cmpuint (positions[0], <, positions[2]);
  g_assert_cmpuint (positions[1], <, positions[3]);
  grid_chatter_await (ash, "message", "text", large);

  /* A user who joins later receives the history. */
  g_autoptr (GridChatter) late = grid_chatter_enter (grid, "ash");
  g_assert_cmpuint (grid_chatter_await (late, "message", "text", texts[0]), <,
                    grid_chatter_await (late, "entered", NULL, NULL));
  g_autoptr (GridResult) all = grid_call (grid, "ash", "chat", NULL);
  g_assert_nonnull (strstr (all->out, "oak: Grüße aus 北京 👋\n"));
  g_assert_nonnull (strstr (all->out, "gnihton"));
  g_assert_null (strstr (all->out, "\xe2\x80\xae"));
  g_assert_null (strchr (all->out, '\033'));

  grid_chatter_send (elm, "/msg ash only you");
  grid_chatter_await (ash, "direct-message", "text", "only you");
  g_assert_cmpuint (grid_chatter_find (oak, "direct-message", NULL, NULL), ==, 0);

  grid_must (grid, "oak", "chat", "close", NULL);
  grid_chatter_await (ash, "closed", NULL, NULL);
}

static gboolean
sends_over_mpi (gpointer chatter)
{
  static guint n_sent;

  /* Send the next message only when all earlier ones are delivered. */
  if (grid_chatter_count (chatter, "direct-message", "target", "ash") == n_sent)
    {
      grid_chatter_send (chatter, "/msg ash ping");
      n_sent++;
    }
  return grid_chatter_find (chatter, "direct-message", "transport", "mpi") > 0;
}

static void
test_direct_messages_over_mpi (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  grid_chatter_await (elm, "present", "name", "ash");
  grid_chatter_send (ash, "/msg elm hello");
  grid_poll (sends_over_mpi, elm, GRID_TIMEOUT_MS, "a direct message is sent over MPI");
  grid_chatter_send (ash, "/msg elm yes");
  grid_chatter_await (ash, "direct-message", "transport", "mpi");

  /* A hung MPI helper is abandoned without losing the message that it was carrying. */
  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", "pkill -STOP infinity-chat-r", NULL), ==, 0);
  grid_chatter_send (ash, "/msg elm first");
  grid_chatter_send (ash, "/msg elm second");
  g_assert_cmpuint (grid_chatter_await (elm, "direct-message", "text", "first"), <,
                    grid_chatter_await (elm, "direct-message", "text", "second"));

  /* Messages over the rate limit are delayed, not dropped. */
  for (guint i = 0; i < 30; i++)
    grid_chatter_send (ash, "/msg elm more");
  grid_chatter_send (ash, "/msg elm last");
  grid_chatter_await (elm, "direct-message", "text", "last");
  g_assert_cmpuint (grid_chatter_count (elm, "direct-message", "text", "first"), ==, 1);
  g_assert_cmpuint (grid_chatter_count (elm, "direct-message", "text", "more"), ==, 30);
  g_assert_cmpuint (grid_chatter_find (ash, "refused", NULL, NULL), ==, 0);

  g_clear_pointer (&elm, grid_chatter_free);
  g_clear_pointer (&ash, grid_chatter_free);
  grid_await_no_job_processes (grid);
}

/* Nodes learn of the removal at different times. The other sessions must not be affected. */
static void
test_member_removed_from_grid (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) ash = grid_chatter_enter (grid, "ash");
  g_autoptr (GridChatter) fir = grid_chatter_enter (grid, "fir");
  grid_chatter_await (oak, "present", "name", "ash");
  grid_chatter_await (fir, "present", "name", "ash");
  /* Wait for the switch to MPI, because a change of transport resends the member list. */
  grid_chatter_await (oak, "transport", "transport", "mpi");
  grid_chatter_await (fir, "transport", "transport", "mpi");
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  grid_chatter_await (oak, "left", "name", "ash");
  grid_chatter_await (fir, "left", "name", "ash");
  grid_chatter_send (fir, "and on");
  grid_chatter_await (oak, "message", "text", "and on");
  g_assert_cmpuint (grid_chatter_find (fir, "lost", NULL, NULL), ==, 0);
  g_assert_cmpuint (grid_chatter_find (oak, "lost", NULL, NULL), ==, 0);
}

typedef struct
{
  Grid *grid;
  const char *text;
} Printed;

static gboolean
has_printed (gpointer data)
{
  const Printed *printed = data;
  g_autofree char *text = grid_read (printed->grid, "ash", "guest");

  return text && strstr (text, printed->text);
}

/* Runs grid-guest on ash, whose own daemon must be stopped, until it prints @expected. */
static InfLabProcess *
misbehave (Grid *grid, const char *mode, const char *expected)
{
  g_autofree char *program = grid_built ("tests/system/grid-guest");
  g_autofree char *address = inf_lab_dup_host_address (grid->lab, "oak");
  g_autofree char *server = g_strdup_printf ("%s:" PORT, address);
  g_autofree char *path = grid_path (grid, "ash", "guest");
  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);
  const char *argv[]
      = { program, mode, "/home/owner/infinity", grid_text (status, "id"), server, NULL };
  int out_fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  const InfLabCommand command
      = { .argv = argv, .in_fd = -1, .out_fd = out_fd, .err_fd = STDERR_FILENO };
  Printed printed = { grid, expected };
  g_autoptr (GError) error = NULL;
  InfLabProcess *process = inf_lab_exec (grid->lab, "ash", &command, &error);

  g_assert_no_error (error);
  close (out_fd);
  grid_poll (has_printed, &printed, GRID_TIMEOUT_MS, expected);
  return process;
}

/* mpiexec and its daemons would run any command for the other node. */
static void
test_only_limited_ranks_run (void)
{
  static const char inspect[]
      = "pgrep -l 'mpiex|orte|prte'; for p in $(pgrep infinity-chat-r); do "
        "echo $(ps -o cls= $p) $(awk '/cpu time/ { print $5 }' /proc/$p/limits) "
        "$(awk '$5 == \"/job\" { mode = $6 } END { print substr(mode, 1, 2) }' "
        "/proc/$p/mountinfo); done | sort";
  g_autoptr (Grid) grid = grid_start (3);

  grid_set_hosting (grid, "oak", FALSE);
  grid_must (grid, "oak", "chat", "serve", NULL);
  GridChatter *elm = grid_chatter_enter (grid, "elm");
  grid_chatter_await (elm, "transport", "transport", "mpi");
  grid_assert_prints_on (grid, "oak", inspect, "IDL 2 ro\nIDL 4 ro\n");
  grid_assert_prints_on (grid, "elm", inspect, "IDL 2 ro\nIDL 4 ro\n");
  grid_assert_prints (grid, "infinity status 2>&1 | grep Chat", "Chat ranks* elm\n");
  grid_chatter_free (elm);

  grid_must (grid, "ash", "daemon", "stop", NULL);
  inf_lab_process_free (misbehave (grid, "pairs", "4 at once, 10 in total"));
  grid_assert_prints (
      grid, "await '! pgrep infinity-sand >/dev/null'; infinity status 2>&1 | grep elm", "");
}

static void
test_misbehaving_guests (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridChatter) oak = grid_chatter_enter (grid, "oak");
  g_autoptr (GridChatter) elm = grid_chatter_enter (grid, "elm");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  inf_lab_process_free (misbehave (grid, "impostor", "wrong room, author"));

  /* A guest stops reading while the others send more than its socket buffer holds. */
  g_autoptr (InfLabProcess) deaf = misbehave (grid, "deaf", "in");
  for (guint i = 0; i < 4; i++)
    {
      grid_chatter_send (elm, large);
      grid_chatter_send (oak, large);
    }
  grid_chatter_send (elm, "and on");
  grid_chatter_await (oak, "message", "text", "and on");

  /* Messages over the rate limit are delayed, not dropped. */
  grid_chatter_send (elm, large);
  grid_chatter_send (elm, "at last");
  grid_chatter_await (oak, "message", "text", "at last");
  g_assert_cmpuint (grid_chatter_find (elm, "refused", NULL, NULL), ==, 0);

  /* A guest that floods the room is disconnected and temporarily banned. */
  inf_lab_process_free (misbehave (grid, "flood", "\n"));
  inf_lab_process_free (misbehave (grid, "quiet", "wait a minute"));
  grid_chatter_send (elm, "quiet again");
  grid_chatter_await (oak, "message", "text", "quiet again");
}

/* The send queue for a guest is bounded. Seven members that send at the maximum rate need about
 * 30 s to fill it. */
static void
test_stalled_reader_is_disconnected (void)
{
  g_autoptr (Grid) grid = grid_start (8);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');
  g_autoptr (GPtrArray) chatters
      = g_ptr_array_new_with_free_func ((GDestroyNotify)grid_chatter_free);
  gsize sent_bytes = 0;

  grid_must (grid, "oak", "chat", "serve", NULL);
  for (guint i = 1; i <= 8; i++)
    if (!g_str_equal (grid_host (grid, i), "ash"))
      g_ptr_array_add (chatters, grid_chatter_enter (grid, grid_host (grid, i)));
  GridChatter *oak = chatters->pdata[0], *elm = chatters->pdata[1];
  grid_must (grid, "ash", "daemon", "stop", NULL);
  g_autoptr (InfLabProcess) deaf = misbehave (grid, "deaf", "in");
  grid_chatter_await (oak, "present", "name", "ash");

  while (!grid_chatter_find (oak, "left", "name", "ash"))
    {
      g_autofree char *mark = g_strdup_printf ("after %" G_GSIZE_FORMAT, sent_bytes);

      g_assert_cmpuint (sent_bytes, <, 8 * MIB);
      for (guint i = 0; i < chatters->len; i++, sent_bytes += LARGEST_TEXT)
        grid_chatter_send (chatters->pdata[i], large);
      grid_chatter_send (oak, mark);
      grid_chatter_await (elm, "message", "text", mark);
    }
  g_assert_cmpuint (sent_bytes, >, 4 * MIB);
  for (guint i = 0; i < chatters->len; i++)
    {
      g_assert_cmpuint (grid_chatter_find (chatters->pdata[i], "lost", NULL, NULL), ==, 0);
      g_assert_cmpuint (grid_chatter_find (chatters->pdata[i], "refused", NULL, NULL), ==, 0);
    }
}

static void
add_tests (void)
{
  if (g_test_slow ())
    {
      g_test_add_func ("/grid/chat/stalled-reader-is-disconnected",
                       test_stalled_reader_is_disconnected);
      return;
    }
  g_test_add_func ("/grid/chat/broadcast", test_broadcast);
  g_test_add_func ("/grid/chat/direct-messages-over-mpi", test_direct_messages_over_mpi);
  g_test_add_func ("/grid/chat/member-removed-from-grid", test_member_removed_from_grid);
  g_test_add_func ("/grid/chat/only-limited-ranks-run", test_only_limited_ranks_run);
  g_test_add_func ("/grid/chat/misbehaving-guests", test_misbehaving_guests);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
