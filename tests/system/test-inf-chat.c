#include "tests/system/fixture/grid-talker.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Members who write to each other, from several machines, and some who disturb them. */

#define PORT "7848"
#define LARGEST_TEXT 65536
#define MIB (1024 * 1024)

static void
test_what_one_says_reaches_all (void)
{
  static const char *const texts[] = {
    "Grüße aus 北京 👋",
    "\u202egnihton\u202c",
    "\033]0;title\007\033[2J",
    "https://example.org/?a=b",
  };
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');
  guint places[G_N_ELEMENTS (texts)];

  grid_refused (grid, 1, "no room", "elm", "chat", NULL);
  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_refused (grid, 1, "open already", "elm", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_await (oak, "here", "name", "ash");
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    grid_talker_say (i % 2 ? elm : oak, texts[i]);
  grid_talker_say (elm, large);
  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    places[i] = grid_talker_await (ash, "said", "text", texts[i]);
  g_assert_cmpuint (places[0], <, places[2]);
  g_assert_cmpuint (places[1], <, places[3]);
  grid_talker_await (ash, "said", "text", large);
  grid_talker_await (elm, "reached", NULL, NULL);

  /* who comes later is told, and what was said is found */
  g_autoptr (GridTalker) late = grid_talker_enter (grid, "ash");
  g_assert_cmpuint (grid_talker_await (late, "said", "text", texts[0]), <,
                    grid_talker_await (late, "entered", NULL, NULL));
  g_autoptr (GridResult) found = grid_call (grid, "ash", "chat", "--search", "GRÜSSE", NULL);
  g_assert_nonnull (strstr (found->out, "oak: Grüße aus 北京 👋\n"));
  g_autoptr (GridResult) all = grid_call (grid, "ash", "chat", "--search", "", NULL);
  g_assert_nonnull (strstr (all->out, "gnihton"));
  g_assert_null (strstr (all->out, "\xe2\x80\xae"));
  g_assert_null (strchr (all->out, '\033'));

  grid_talker_say (elm, "/msg ash only you");
  grid_talker_await (ash, "told", "text", "only you");
  g_assert_cmpuint (grid_talker_find (oak, "told", NULL, NULL), ==, 0);

  grid_must (grid, "oak", "chat", "close", NULL);
  grid_talker_await (ash, "closed", NULL, NULL);
}

static gboolean
is_announced (gpointer grid)
{
  g_autoptr (GridResult) result = grid_call (grid, "elm", "get", "service/chat/lobby", NULL);

  return result->status == 0;
}

static gboolean
tells_by_mpi (gpointer talker)
{
  g_autofree char *text = g_uuid_string_random ();
  g_autofree char *line = g_strconcat ("/msg ash ", text, NULL);

  grid_talker_say (talker, line);
  grid_talker_await (talker, "told", "text", text);
  return grid_talker_find (talker, "told", "way", "mpi") > 0;
}

static void
test_two_talk_by_an_mpi_program_of_their_own (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  grid_poll (is_announced, grid, GRID_TIMEOUT_MS, "the table names the room's server");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_await (elm, "here", "name", "ash");
  grid_talker_say (ash, "/msg elm hello");
  grid_poll (tells_by_mpi, elm, GRID_TIMEOUT_MS, "a direct message goes by MPI");
  grid_talker_say (ash, "/msg elm yes");
  grid_talker_await (ash, "told", "way", "mpi");

  /* a program that stands still is given up, with a message in it */
  g_assert_cmpint (lab_fixture_sh (grid->lab, "elm", "pkill -STOP infinity-chat-r", NULL), ==, 0);
  grid_talker_say (ash, "/msg elm first");
  grid_talker_say (ash, "/msg elm second");
  g_assert_cmpuint (grid_talker_await (elm, "told", "text", "first"), <,
                    grid_talker_await (elm, "told", "text", "second"));

  /* what comes too fast is late, and not lost */
  for (guint i = 0; i < 30; i++)
    grid_talker_say (ash, "/msg elm more");
  grid_talker_say (ash, "/msg elm last");
  grid_talker_await (elm, "told", "text", "last");
  g_assert_cmpuint (grid_talker_find (ash, "refused", NULL, NULL), ==, 0);

  g_clear_pointer (&elm, grid_talker_free);
  g_clear_pointer (&ash, grid_talker_free);
  grid_await_no_strangers (grid);
}

static void
test_who_is_removed_stays_out (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  grid_talker_await (oak, "here", "name", "ash");
  grid_talker_await (elm, "here", "name", "ash");
  grid_talker_say (elm, "/remove ash");
  grid_talker_await (elm, "refused", NULL, NULL);
  grid_talker_say (oak, "/mute ash be quiet");
  grid_talker_await (ash, "muted", "text", "be quiet");
  grid_talker_say (ash, "but");
  grid_talker_await (ash, "refused", "text", "but");
  grid_talker_say (oak, "/remove ash");
  grid_talker_await (ash, "closed", NULL, NULL);
  grid_refused (grid, 1, "removed you", "ash", "chat", NULL);
  grid_talker_say (oak, "peace");
  grid_talker_await (elm, "said", "text", "peace");
  grid_talker_say (oak, "/readmit ash");
  grid_talker_await (elm, "readmitted", "whom-name", "ash");
  grid_talker_free (grid_talker_enter (grid, "ash"));
}

/* Each node hears of it at another moment, and the others' visits are none the worse. */
static void
test_who_leaves_the_grid_leaves_the_room (void)
{
  g_autoptr (Grid) grid = grid_start (4);

  grid_must (grid, "elm", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) ash = grid_talker_enter (grid, "ash");
  g_autoptr (GridTalker) fir = grid_talker_enter (grid, "fir");
  grid_talker_await (oak, "here", "name", "ash");
  grid_talker_await (fir, "here", "name", "ash");
  /* who changes its way meanwhile gets the list of people anew */
  grid_talker_await (oak, "way", "way", "mpi");
  grid_talker_await (fir, "way", "way", "mpi");
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  grid_talker_await (oak, "gone", "name", "ash");
  grid_talker_await (fir, "gone", "name", "ash");
  grid_talker_say (fir, "and on");
  grid_talker_await (oak, "said", "text", "and on");
  g_assert_cmpuint (grid_talker_find (fir, "lost", NULL, NULL), ==, 0);
  g_assert_cmpuint (grid_talker_find (oak, "lost", NULL, NULL), ==, 0);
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

/* Runs grid-guest on ash, whose own node rests, until it prints @expected. */
static InfLabProcess *
misbehave (Grid *grid, const char *how, const char *expected)
{
  g_autofree char *program = grid_built ("tests/system/grid-guest");
  g_autofree char *address = inf_lab_dup_host_address (grid->lab, "oak");
  g_autofree char *server = g_strdup_printf ("%s:" PORT, address);
  g_autofree char *path = grid_path (grid, "ash", "guest");
  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);
  const char *argv[]
      = { program, how, "/home/owner/infinity", grid_text (status, "id"), server, NULL };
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

static void
test_who_misbehaves_holds_up_nobody (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');

  grid_must (grid, "oak", "chat", "serve", NULL);
  g_autoptr (GridTalker) oak = grid_talker_enter (grid, "oak");
  g_autoptr (GridTalker) elm = grid_talker_enter (grid, "elm");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  inf_lab_process_free (misbehave (grid, "impostor", "somebody else has signed"));

  /* one who reads nothing, while more is said than its socket holds */
  g_autoptr (InfLabProcess) deaf = misbehave (grid, "deaf", "in");
  for (guint i = 0; i < 4; i++)
    {
      grid_talker_say (elm, large);
      grid_talker_say (oak, large);
    }
  grid_talker_say (elm, "and on");
  grid_talker_await (oak, "said", "text", "and on");

  /* what comes faster than a person writes is late, and not lost */
  grid_talker_say (elm, large);
  grid_talker_say (elm, "at last");
  grid_talker_await (oak, "said", "text", "at last");
  g_assert_cmpuint (grid_talker_find (elm, "refused", NULL, NULL), ==, 0);

  /* one who says too much is cut off, and stays out for a while */
  inf_lab_process_free (misbehave (grid, "flood", "\n"));
  inf_lab_process_free (misbehave (grid, "flood", "wait a minute"));
  grid_talker_say (elm, "quiet again");
  grid_talker_await (oak, "said", "text", "quiet again");
}

/* What waits for it has a bound, which seven members at their full pace take half a minute to
 * reach. */
static void
test_who_stops_reading_is_cut_off (void)
{
  g_autoptr (Grid) grid = grid_start (8);
  g_autofree char *large = g_strnfill (LARGEST_TEXT, 'x');
  g_autoptr (GPtrArray) talkers = g_ptr_array_new_with_free_func ((GDestroyNotify)grid_talker_free);
  gsize said_bytes = 0;

  grid_must (grid, "oak", "chat", "serve", NULL);
  for (guint i = 1; i <= 8; i++)
    if (!g_str_equal (grid_host (grid, i), "ash"))
      g_ptr_array_add (talkers, grid_talker_enter (grid, grid_host (grid, i)));
  GridTalker *oak = talkers->pdata[0], *elm = talkers->pdata[1];
  grid_must (grid, "ash", "daemon", "stop", NULL);
  g_autoptr (InfLabProcess) deaf = misbehave (grid, "deaf", "in");
  grid_talker_await (oak, "here", "name", "ash");

  while (!grid_talker_find (oak, "gone", "name", "ash"))
    {
      g_autofree char *mark = g_strdup_printf ("after %" G_GSIZE_FORMAT, said_bytes);

      g_assert_cmpuint (said_bytes, <, 8 * MIB);
      for (guint i = 0; i < talkers->len; i++, said_bytes += LARGEST_TEXT)
        grid_talker_say (talkers->pdata[i], large);
      grid_talker_say (oak, mark);
      grid_talker_await (elm, "said", "text", mark);
    }
  g_assert_cmpuint (said_bytes, >, 4 * MIB);
  for (guint i = 0; i < talkers->len; i++)
    {
      g_assert_cmpuint (grid_talker_find (talkers->pdata[i], "lost", NULL, NULL), ==, 0);
      g_assert_cmpuint (grid_talker_find (talkers->pdata[i], "refused", NULL, NULL), ==, 0);
    }
}

static void
add_tests (void)
{
  if (g_test_slow ())
    {
      g_test_add_func ("/grid/chat/stops-reading", test_who_stops_reading_is_cut_off);
      return;
    }
  g_test_add_func ("/grid/chat/reaches-all", test_what_one_says_reaches_all);
  g_test_add_func ("/grid/chat/one-to-one", test_two_talk_by_an_mpi_program_of_their_own);
  g_test_add_func ("/grid/chat/removed", test_who_is_removed_stays_out);
  g_test_add_func ("/grid/chat/leaves-grid", test_who_leaves_the_grid_leaves_the_room);
  g_test_add_func ("/grid/chat/misbehaves", test_who_misbehaves_holds_up_nobody);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
