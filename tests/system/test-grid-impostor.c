#include "tests/system/fixture/grid-checks.h"
#include "tests/system/fixture/grid-views.h"

#include "tests/lab/tests/lab-fixture.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <unistd.h>

/* Attacks on gossip: replayed datagrams, forged messages, and a member that accuses all others. */

#define PORT "7848"
#define N_RECORDED "20"
#define N_ROUNDS 30
#define WATCH_MS 12000
#define DETECTED_WITHIN_MS 15000

typedef struct
{
  Grid *grid;
  const char *host;
  const char *file;
  const char *text;
  guint n;
} Printed;

static gboolean
has_printed (gpointer data)
{
  Printed *printed = data;
  g_autofree char *text = grid_read (printed->grid, printed->host, printed->file);
  guint n = 0;

  for (const char *at = text; at && (at = strstr (at, printed->text)); at++)
    n++;
  return n >= printed->n;
}

static void
await_printed (Grid *grid, const char *host, const char *file, const char *text, guint n)
{
  Printed printed = { grid, host, file, text, n };
  g_autofree char *description = g_strdup_printf ("%s: %s", file, text);

  grid_poll (has_printed, &printed, GRID_TIMEOUT_MS, description);
}

/* Starts a test program on @host. It reads from @in_fd and writes to PROGRAM.out in the host's
 * /tmp. */
static InfLabProcess *
start_program (Grid *grid, const char *host, const char *const *argv, int in_fd)
{
  g_autofree char *name = g_path_get_basename (argv[0]);
  g_autofree char *file = g_strconcat (name, ".out", NULL);
  g_autofree char *path = grid_path (grid, host, file);
  int out_fd = open (path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  InfLabCommand command
      = { .argv = argv, .in_fd = in_fd, .out_fd = out_fd, .err_fd = STDERR_FILENO };
  g_autoptr (GError) error = NULL;
  InfLabProcess *process = inf_lab_exec (grid->lab, host, &command, &error);

  g_assert_no_error (error);
  close (out_fd);
  return process;
}

/* Joins elm to the grid, records its first datagrams to oak, and copies the recording to ash. */
static void
record_elm (Grid *grid)
{
  g_autofree char *program = grid_built ("tests/system/grid-replayer");
  g_autofree char *oak = inf_lab_dup_host_address (grid->lab, "oak");
  const char *argv[] = { program, "record", oak, PORT, "/tmp/recorded", N_RECORDED, NULL };
  g_autoptr (InfLabProcess) recorder = start_program (grid, "elm", argv, -1);
  g_autofree char *from = grid_path (grid, "elm", "recorded");
  g_autofree char *to = grid_path (grid, "ash", "recorded");
  g_autofree char *bytes = NULL;
  g_autoptr (GError) error = NULL;
  gsize size;

  await_printed (grid, "elm", "grid-replayer.out", "ready", 1);
  grid_join (grid, "elm");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  g_assert_cmpint (grid_await_exit (recorder), ==, 0);
  g_assert_true (g_file_get_contents (from, &bytes, &size, &error));
  g_assert_true (g_file_set_contents (to, bytes, (gssize)size, &error));
}

typedef struct
{
  Grid *grid;
  InfLabProcess *process;
  int in_fd;
} Replay;

/* Replays elm's datagrams to oak from ash, which is not a member, using the address of @source. */
static Replay
start_replay (Grid *grid, const char *source)
{
  g_autofree char *program = grid_built ("tests/system/grid-replayer");
  g_autofree char *oak = inf_lab_dup_host_address (grid->lab, "oak");
  g_autofree char *from = inf_lab_dup_host_address (grid->lab, source);
  const char *argv[] = { program, "replay", oak, PORT, "/tmp/recorded", from, NULL };
  Replay replay = { .grid = grid };
  int fds[2];

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  replay.in_fd = fds[1];
  replay.process = start_program (grid, "ash", argv, fds[0]);
  close (fds[0]);
  return replay;
}

static void
await_rounds (const Replay *replay, guint n)
{
  await_printed (replay->grid, "ash", "grid-replayer.out", "round", n);
}

/* Stops the replay and checks that it received no reply. */
static void
end_replay (Replay *replay)
{
  close (replay->in_fd);
  g_assert_cmpint (grid_await_exit (replay->process), ==, 0);
  g_clear_pointer (&replay->process, inf_lab_process_free);
}

static char *
address_of_elm (Grid *grid)
{
  g_autoptr (JsonNode) peers = grid_json (grid, "oak", "peers", NULL);
  JsonObject *elm = grid_find (peers, "name", "elm");

  return g_strdup (json_object_get_string_member (elm, "address"));
}

/* A replay from another address gets no reply and does not change elm's known address. */
static void
test_replayed_by_an_outsider (void)
{
  g_autoptr (Grid) grid = grid_new (3);
  g_autofree char *before = NULL;
  g_autofree char *after = NULL;

  grid_create (grid, NULL);
  record_elm (grid);
  before = address_of_elm (grid);
  Replay replay = start_replay (grid, "ash");
  await_rounds (&replay, N_ROUNDS);
  after = address_of_elm (grid);
  g_assert_cmpstr (after, ==, before);
  end_replay (&replay);

  /* After a crash, oak no longer knows which datagrams it has seen. */
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "elm", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "oak", NULL, 0, NULL));
  g_assert_true (inf_lab_request_host (grid->lab, "boot", "oak", NULL, 0, NULL));
  g_assert_cmpint (lab_fixture_sh (grid->lab, "oak", "rm $INFINITY_HOME/gossip", NULL), ==, 0);
  grid_must (grid, "oak", "daemon", "start", NULL);
  replay = start_replay (grid, "ash");
  await_rounds (&replay, N_ROUNDS / 3);
  end_replay (&replay);
}

/* A replay from the address of the dead elm does not make it appear alive, even after oak
 * restarts. */
static void
test_replay_does_not_revive_dead_node (void)
{
  g_autoptr (Grid) grid = grid_new (3);
  g_autoptr (GError) error = NULL;

  grid_create (grid, NULL);
  record_elm (grid);
  Replay replay = start_replay (grid, "elm");
  g_assert_true (inf_lab_request_host (grid->lab, "kill", "elm", NULL, 0, &error));
  grid_await_views (grid, "oak", "elm", "dead", DETECTED_WITHIN_MS);
  grid_watch_views (grid, "oak", "elm", "alive", WATCH_MS / 3);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  end_replay (&replay);
  grid_must (grid, "oak", "daemon", "start", NULL);
  replay = start_replay (grid, "elm");
  await_rounds (&replay, N_ROUNDS);
  g_assert_false (grid_all_see (grid, "oak", "elm", "alive"));
  end_replay (&replay);
}

static InfLabProcess *
start_liar (Grid *grid, const char *host)
{
  g_autofree char *program = grid_built ("tests/system/grid-liar");
  g_autofree char *oak = inf_lab_dup_host_address (grid->lab, "oak");
  const char *argv[] = { program, "/home/owner/infinity", PORT, oak, NULL };

  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
  /* The port is free only once the daemon's last thread has exited. */
  g_assert_cmpint (lab_fixture_sh (grid->lab, host,
                                   "while ss -Hlun sport = :" PORT " | grep -q .; do :; done",
                                   NULL),
                   ==, 0);
  return start_program (grid, host, argv, -1);
}

#define HONEST "oak elm ash fir"

/* The attacker sends accusations in its own name and in others' names, and forges their
 * departure records. */
static void
test_a_member_accuses_everyone (void)
{
  g_autoptr (Grid) grid = grid_start (5);
  g_autoptr (InfLabProcess) liar = start_liar (grid, "yew");
  g_autoptr (GError) error = NULL;

  await_printed (grid, "yew", "grid-liar.out", "lied to 4\n", 1);
  grid_watch_views (grid, HONEST, HONEST, "dead left unknown", WATCH_MS);
  grid_await_views (grid, HONEST, HONEST, "alive", GRID_TIMEOUT_MS);
  g_assert_true (inf_lab_process_signal (liar, SIGKILL, &error));
}

/* A node that was unreachable during a removal learns of it later. From then on, all nodes
 * ignore the removed member's messages. */
static void
test_a_removed_member_lies (void)
{
  g_autoptr (Grid) grid = grid_start (5);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLabProcess) liar = NULL;

  g_assert_true (inf_lab_request_host (grid->lab, "cut", "fir", NULL, 0, &error));
  grid_must (grid, "oak", "grid", "remove", "yew", NULL);
  grid_await_views (grid, "oak elm ash", "yew", "unknown", GRID_TIMEOUT_MS);
  g_assert_true (inf_lab_request_host (grid->lab, "heal", "fir", NULL, 0, &error));
  grid_await_views (grid, "fir", "yew", "unknown", GRID_TIMEOUT_MS);
  grid_await_views (grid, HONEST, HONEST, "alive", GRID_TIMEOUT_MS);

  liar = start_liar (grid, "yew");
  grid_watch_views (grid, HONEST, HONEST, "dead left unknown suspect", WATCH_MS);
  grid_await_views (grid, HONEST, "yew", "unknown", GRID_TIMEOUT_MS);
  g_assert_true (inf_lab_process_signal (liar, SIGKILL, &error));
}

/* Six addresses hold 96 connections to oak, which must still start a handshake with elm. */
static void
test_idle_connections (void)
{
  static const char flood[] = "import signal, socket\n"
                              "held = [socket.create_connection(('127.0.0.1', " PORT
                              "), None, (f'127.0.0.{2 + i % 6}', 0))\n"
                              "        for i in range(96)]\n"
                              "print('last:', held[-1].recv(4), flush=True)\n"
                              "signal.pause()";
  g_autoptr (Grid) grid = grid_start (2);
  g_autofree char *oak = inf_lab_dup_host_address (grid->lab, "oak");
  g_autofree char *script = g_strdup_printf ("bash -c 'head -c 4 </dev/tcp/%s/" PORT "'", oak);
  g_autoptr (InfLabProcess) attacker
      = start_program (grid, "oak", (const char *[]){ "python3", "-c", flood, NULL }, -1);

  await_printed (grid, "oak", "python3.out", "last: b''", 1);
  grid_assert_prints_on (grid, "elm", script, "SSH-");
}

static void
add_tests (void)
{
  g_test_add_func ("/impostor/replayed-by-an-outsider", test_replayed_by_an_outsider);
  g_test_add_func ("/impostor/replay-does-not-revive-dead-node",
                   test_replay_does_not_revive_dead_node);
  g_test_add_func ("/impostor/idle-connections", test_idle_connections);
  g_test_add_func ("/impostor/a-member-accuses-everyone", test_a_member_accuses_everyone);
  g_test_add_func ("/impostor/a-removed-member-lies", test_a_removed_member_lies);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
