#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

typedef struct
{
  char *dir;
  InfFakeNode *fake;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = inf_cli_make_state_dir ();
  fixture->fake = inf_fake_node_new (fixture->dir);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_free (fixture->fake);
  inf_cli_remove_state_dir (fixture->dir);
}

static InfCliRun *
talk (Fixture *fixture, const char *input, const char *option)
{
  const char *arguments[] = { "chat", "lobby", option, NULL };
  InfCliRun *run = inf_cli_run_start_with_input (fixture->dir, input, arguments);

  inf_cli_run_wait (run);
  return run;
}

static void
test_each_piped_line_is_sent (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run
      = talk (fixture, "good morning\n//slash\n\n/msg ash only you\nno newline", NULL);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Enter “lobby”"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Send 7 “” “good morning”"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Send 7 “” “/slash”"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Send 7 “ash” “only you”"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Send 7 “” “no newline”"));
  inf_cli_assert_contains (run->out->str, "oak: good morning\n");
  inf_cli_assert_contains (run->out->str, "you → ash: only you\n");
}

static void
test_control_characters_are_escaped (Fixture *fixture, gconstpointer data)
{
  /* Send a line, because a client with no input may exit before all events arrive. */
  g_autoptr (InfCliRun) run = talk (fixture, "hello\n", NULL);
  g_autoptr (InfCliRun) json = talk (fixture, "hello\n", "--json");

  inf_cli_assert_contains (run->out->str, "ash: a \\x1b[31m red \\u202e line\n    and another\n");
  inf_cli_assert_contains (json->out->str, "\"a \\u001b[31m red \\u202e line\\nand another\"");
  g_assert_null (strchr (run->out->str, '\033'));
  g_assert_null (strchr (json->out->str, '\033'));
  /* Each event is on its own line. */
  g_auto (GStrv) lines = g_strsplit (json->out->str, "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), >, 4);
  for (guint i = 0; lines[i + 1]; i++)
    g_assert_true (g_str_has_prefix (lines[i], "{\"") && g_str_has_suffix (lines[i], "}"));
}

typedef struct
{
  InfCliRun *run;
  const char *text;
} Shown;

static gboolean
is_shown (gpointer data)
{
  const Shown *shown = data;

  return strstr (shown->run->out->str, shown->text) != NULL;
}

static void
press (InfCliRun *run, const char *keys, const char *shown)
{
  Shown wanted = { run, shown };

  g_assert_cmpint (write (run->terminal, keys, strlen (keys)), ==, strlen (keys));
  inf_cli_run_wait_for (run, is_shown, &wanted);
}

static void
test_messages_appear_above_input (Fixture *fixture, gconstpointer data)
{
  static const char *const arguments[] = { "chat", "lobby", NULL };
  g_autoptr (InfCliRun) run = inf_cli_run_start_on_terminal (fixture->dir, 60, NULL, arguments);

  press (run, "", "lobby> ");
  press (run, "good mornin\177\177ing\r", "oak: good morning\r\n");
  press (run, "/who\r", "· ash (");
  press (run, "/nothing\r", "unknown command");
  press (run, "draft", "draft");
  inf_fake_node_say_in_chat (fixture->fake, "hello");
  press (run, "", "ash: hello\r\nlobby ✓> draft");
  press (run, "\r", "oak: draft\r\n");
  press (run, "\003", "\033[?2004l");
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, -SIGINT);
}

static InfCliRun *
start_on_terminal (Fixture *fixture)
{
  static const char *const arguments[] = { "chat", "lobby", NULL };
  InfCliRun *run = inf_cli_run_start_on_terminal (fixture->dir, 60, NULL, arguments);

  press (run, "", "lobby> ");
  return run;
}

static void
assert_sent (InfCliRun *run, const char *keys, const char *line)
{
  g_autofree char *shown = g_strdup_printf ("oak: %s\r\n", line);

  g_string_truncate (run->out, 0);
  press (run, keys, shown);
}

static void
test_keys_edit_the_line (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = start_on_terminal (fixture);

  assert_sent (run, "grün\177\177üße 日本\r", "grüße 日本");
  assert_sent (run, "ab\033[Dx\033[H1\033[F2\r", "1axb2");
  assert_sent (run, "one two \027three\r", "one three");
  assert_sent (run, "gone!\033[D\025new\r", "new!");
  assert_sent (run, "\räbc\001\033[3~\004\r", "c");
  /* Unknown keys, invalid bytes and a lone Esc are ignored. */
  assert_sent (run, "a\033[15~\033x\022\026\030\377\303b\r", "ab");
  press (run, "#\033", "#");
  assert_sent (run, "c\r", "#c");
  assert_sent (run, "\033[A\033[A\r", "ab");
  assert_sent (run, "draft\033[A\033[A\033[B\033[B\033[B\r", "draft");
  assert_sent (run, "\033[200~one\rtwo\003\033[201~\r", "one\r\n    two");
  press (run, "\004", "\033[?2004l");
  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
}

static void
test_random_input_is_survived (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = start_on_terminal (fixture);
  char keys[2000] = "";

  for (guint i = 0; i < sizeof keys - 1; i++)
    do
      keys[i] = (char)g_test_rand_int_range (1, 256);
    while (strchr ("\003\004", keys[i]));
  press (run, keys, "");
  assert_sent (run, "xxx\005\025end\r", "end");
}

static void
test_signals_restore_the_terminal (Fixture *fixture, gconstpointer data)
{
  static const int signals[] = { SIGINT, SIGTERM, SIGHUP };

  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    {
      g_autoptr (InfCliRun) run = start_on_terminal (fixture);
      int terminal = dup (run->terminal);
      struct termios mode;

      g_assert_cmpint (tcgetattr (terminal, &mode), ==, 0);
      g_assert_cmpuint (mode.c_lflag & (ICANON | ECHO | ISIG), ==, 0);
      g_subprocess_send_signal (run->process, signals[i]);
      inf_cli_run_wait (run);
      g_assert_cmpint (run->status, ==, -signals[i]);
      g_assert_cmpint (tcgetattr (terminal, &mode), ==, 0);
      g_assert_cmpuint (mode.c_lflag & (ICANON | ECHO | ISIG), ==, ICANON | ECHO | ISIG);
      inf_cli_assert_contains (run->out->str, "\033[?2004l");
      close (terminal);
    }
}

static void
test_refused_message_fails (Fixture *fixture, gconstpointer data)
{
  fixture->fake->failure
      = g_error_new_literal (INF_ERROR, INF_ERROR_NOT_FOUND, "no member named 'fir'");
  g_autoptr (InfCliRun) run = talk (fixture, "/msg fir hello\n", NULL);

  g_assert_cmpint (run->status, !=, 0);
  inf_cli_assert_contains (run->err->str, "no member named 'fir'");
}

static void
test_missing_room (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "chat", "attic", NULL);

  g_assert_cmpint (run->status, ==, 1);
  g_assert_cmpstr (run->err->str, ==, "infinity: no room “attic” is open\n");
  g_assert_cmpstr (run->out->str, ==, "");
}

static void
test_rooms_are_opened_listed_and_closed (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) serve = inf_cli_run (fixture->dir, "chat", "serve", NULL);
  g_autoptr (InfCliRun) list = inf_cli_run (fixture->dir, "chat", "--list", NULL);
  g_autoptr (InfCliRun) end = inf_cli_run (fixture->dir, "chat", "close", "attic", NULL);
  g_autoptr (InfCliRun) completion = inf_cli_run (fixture->dir, "complete", "chat", "l", NULL);

  g_assert_cmpint (serve->status + list->status + end->status, ==, 0);
  g_assert_cmpstr (completion->out->str, ==, "lobby\n");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Open ('lobby',)"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Close ('attic',)"));
  g_assert_cmpstr (list->out->str, ==,
                   "ROOM   MEMBER  TRANSPORT  SINCE                SERVER\n"
                   "lobby  ash     mpi        2023-11-14 22:13:20  oak\n");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
#define ADD(name, func) g_test_add ("/cli/chat/" name, Fixture, NULL, set_up, func, tear_down)
  ADD ("pipe", test_each_piped_line_is_sent);
  ADD ("escapes", test_control_characters_are_escaped);
  ADD ("keys", test_keys_edit_the_line);
  ADD ("random-input", test_random_input_is_survived);
  ADD ("signals", test_signals_restore_the_terminal);
  ADD ("terminal", test_messages_appear_above_input);
  ADD ("refusal", test_refused_message_fails);
  ADD ("no-room", test_missing_room);
  ADD ("rooms", test_rooms_are_opened_listed_and_closed);
#undef ADD
  return g_test_run ();
}
