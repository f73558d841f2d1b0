#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Shared folders, sending files, interrupted transfers and the owner's traffic limits. */

static void
shell (Grid *grid, const char *host, const char *script)
{
  g_autofree char *in_tmp = g_strconcat ("set -e; cd /tmp; ", script, NULL);

  g_test_message ("%s: %s", host, script);
  g_assert_cmpint (lab_fixture_sh (grid->lab, host, in_tmp, NULL), ==, 0);
}

typedef struct
{
  Grid *grid;
  const char *host;
  const char *text;
  gint64 number;
} Expected;

/* Returns TRUE if a search for the name finds a file of the expected size. -1 expects no match. */
static gboolean
is_found (gpointer data)
{
  const Expected *expected = data;
  g_autoptr (JsonNode) list
      = grid_json (expected->grid, expected->host, "files", "search", expected->text, NULL);
  JsonObject *file = grid_find (list, "peer-name", "oak");

  return (file ? json_object_get_int_member (file, "size") : -1) == expected->number;
}

static void
await_found (Grid *grid, const char *name, gint64 size_bytes)
{
  grid_poll (is_found, &(Expected){ grid, "elm", name, size_bytes }, GRID_TIMEOUT_MS, name);
}

static gboolean
has_transfer (gpointer data)
{
  const Expected *expected = data;
  g_autoptr (JsonNode) list
      = grid_json (expected->grid, expected->host, "files", "transfers", NULL);
  JsonObject *transfer = grid_find (list, "state", expected->text);

  return transfer && json_object_get_int_member (transfer, "received") >= expected->number;
}

static void
await_transfer (Grid *grid, const char *state, gint64 received_bytes)
{
  grid_poll (has_transfer, &(Expected){ grid, "elm", state, received_bytes }, GRID_TIMEOUT_MS,
             state);
}

static gboolean
script_succeeds (gpointer data)
{
  const Expected *expected = data;

  return lab_fixture_sh (expected->grid->lab, expected->host, expected->text, NULL) == 0;
}

static void
restart_node (Grid *grid, const char *host)
{
  grid_signal_node (grid, host, SIGKILL);
  grid_await_node_gone (grid, host);
  grid_must (grid, host, "files", "list", NULL);
  grid_await_agreement (grid);
}

/* Shares a file of 14,888,896 bytes that the receiver can regenerate for comparison. */
static void
share_numbers (Grid *grid)
{
  shell (grid, "oak", "seq 2000000 > numbers");
  grid_must (grid, "oak", "files", "add", "/tmp/numbers", NULL);
  await_found (grid, "numbers", 14888896);
}

static void
test_folder_changes_are_detected (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak",
         "mkdir -p pub/deep; seq 2000000 > pub/deep/numbers; : > pub/empty; echo a > pub/.hidden; "
         "ln -s /etc/passwd pub/link; ln -s .. pub/up; mkfifo pub/pipe; "
         "echo b > \"pub/$(printf 'bad\\377')\"");
  g_autoptr (GridResult) shared = grid_call (grid, "oak", "files", "add", "/tmp/pub", NULL);
  g_assert_nonnull (strstr (shared->err, "Sharing 2 files"));
  g_assert_nonnull (strstr (shared->err, "Skipped files: 1"));
  shell (grid, "oak", "test $(du -sm $INFINITY_HOME/objects | cut -f1) -le 1");
  await_found (grid, "numbers", 14888896);
  await_found (grid, "empty", 0);
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  grid_must (grid, "elm", "files", "get", "empty", NULL);
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers; test -f ~/empty");

  shell (grid, "oak",
         "echo more >> pub/deep/numbers; rm pub/empty; mkdir pub/new; echo hi > pub/new/note");
  await_found (grid, "numbers", 14888901);
  await_found (grid, "empty", -1);
  await_found (grid, "note", 3);
  restart_node (grid, "oak");
  shell (grid, "oak", "mv pub/new/note pub/memo");
  grid_refused (grid, 1, "no connected node shares", "elm", "files", "get", "--", "-dash", NULL);
  await_found (grid, "memo", 3);
  grid_refused (grid, 1, "shared in place", "oak", "files", "remove", "memo", NULL);
  grid_refused (grid, 1, "shared in place", "oak", "files", "remove", "/tmp/pub/deep", NULL);
  grid_must (grid, "oak", "files", "remove", "/tmp/pub", NULL);
  await_found (grid, "numbers", -1);
  shell (grid, "oak", "test -s pub/memo; test -s pub/deep/numbers");
  grid_refused (grid, 1, "keys", "oak", "files", "add", "infinity", NULL);
}

static void
test_equal_files_keep_their_names (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak", "mkdir pub; for name in run-a run-b run-c; do echo 12 > pub/$name; done");
  grid_must (grid, "oak", "files", "add", "/tmp/pub", NULL);
  await_found (grid, "run-a", 3);
  await_found (grid, "run-b", 3);
  await_found (grid, "run-c", 3);
  g_autoptr (JsonNode) by_name = grid_json (grid, "elm", "files", "search", "run-", NULL);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (by_name)), ==, 3);
  const char *hash = json_object_get_string_member (grid_find (by_name, "name", "run-a"), "sha256");
  g_autoptr (JsonNode) by_hash = grid_json (grid, "elm", "files", "search", hash, NULL);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (by_hash)), ==, 1);

  grid_must (grid, "elm", "files", "get", "run-b", NULL);
  shell (grid, "elm", "grep -x 12 ~/run-b");
  grid_must (grid, "elm", "files", "get", "run-b", "--to", "/tmp/copy", NULL);
  grid_must (grid, "oak", "files", "get", "run-c", "--to", "/tmp/copy", NULL);

  shell (grid, "oak", "rm pub/run-a");
  await_found (grid, "run-a", -1);
  await_found (grid, "run-b", 3);
  /* An added copy does not hide the names in the folder, and outlasts them. */
  grid_must (grid, "oak", "files", "add", "/tmp/copy", NULL);
  await_found (grid, "copy", 3);
  await_found (grid, "run-c", 3);
  grid_must (grid, "oak", "files", "remove", "/tmp/pub", NULL);
  await_found (grid, "run-", -1);
  await_found (grid, "copy", 3);

  /* Copies are available offline, and removing them keeps the originals. */
  grid_must (grid, "oak", "disconnect", NULL);
  g_autoptr (JsonNode) saved
      = grid_json (grid, "oak", "files", "get", "copy", "--to", "/tmp/offline", NULL);
  g_assert_cmpstr (grid_text (saved, "to"), ==, "/tmp/offline");
  g_assert_cmpint (grid_number (saved, "size"), ==, 3);
  g_autofree char *short_hash = g_strndup (grid_text (saved, "sha256"), 2);
  grid_refused (grid, 1, "no file", "oak", "files", "remove", short_hash, NULL);
  grid_must (grid, "oak", "files", "remove", "/tmp/copy", NULL);
  shell (grid, "oak", "cmp copy offline && cmp copy pub/run-b");
}

static void
test_file_changes_during_transfer (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak", "mkdir pub; seq 2000000 > pub/numbers");
  grid_must (grid, "oak", "files", "add", "/tmp/pub", NULL);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "200K", NULL);
  await_found (grid, "numbers", 14888896);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 1);
  g_autoptr (JsonNode) peers = grid_json (grid, "oak", "peers", NULL);
  g_autoptr (JsonNode) transfers = grid_json (grid, "elm", "files", "transfers", NULL);
  g_assert_nonnull (
      grid_find (transfers, "from-id",
                 json_object_get_string_member (grid_find (peers, "name", "oak"), "id")));
  g_autofree char *is_recipient = g_strconcat (
      "dbus-send --peer=unix:path=$INFINITY_HOME/bus --print-reply /org/infinitygrid "
      "org.infinitygrid.Files1.ListRecipients | grep -q ",
      json_object_get_string_member (grid_find (peers, "name", "elm"), "id"), NULL);
  grid_poll (script_succeeds, &(Expected){ grid, "oak", is_recipient }, GRID_TIMEOUT_MS,
             "oak reports that it sends to elm");
  shell (grid, "oak", "printf X | dd of=pub/numbers bs=1 seek=14000000 conv=notrunc status=none");
  grid_must (grid, "oak", "host", "set", "--upload-rate", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 1);
  shell (grid, "elm", "test ! -e ~/numbers");
}

/* The monthly quota is too small to send the whole file again after the first half, so the
 * transfer must resume. */
static void
test_killed_receiver_resumes (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  Expected half = {
    grid, "elm",
    "test $(tail -c 15 $INFINITY_HOME/objects/partial/*.note 2>&- | tr -d '\\0' | wc -c) -ge 7"
  };

  share_numbers (grid);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "2M", "--monthly-limit", "19M", NULL);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 7 << 20);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "20K", NULL);
  grid_poll (script_succeeds, &half, GRID_TIMEOUT_MS, "the resume file records seven chunks");
  restart_node (grid, "elm");
  g_assert_cmpint (grid_await_exit (get), !=, 0);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "0", NULL);
  await_found (grid, "numbers", 14888896);
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm",
         "seq 2000000 | cmp - ~/numbers; rm ~/numbers; test -z \"$(ls "
         "$INFINITY_HOME/objects/partial)\"");

  grid_must (grid, "elm", "files", "remove", "numbers", NULL);
  grid_refused (grid, 1, "monthly transfer limit", "elm", "files", "get", "numbers", NULL);
}

static void
test_partial_files_are_evicted (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  share_numbers (grid);
  shell (grid, "elm",
         "mount -t tmpfs -o size=20m none $INFINITY_HOME/objects; cd $INFINITY_HOME/objects; "
         "mkdir tmp partial; head -c 10M /dev/zero > other");
  grid_refused (grid, 1, "not enough disk space", "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "cd $INFINITY_HOME/objects; mv other partial/");
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
}

static void
test_receiver_must_accept (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak", "seq 2000000 > letter");
  g_autoptr (InfLabProcess) send
      = grid_spawn (grid, "oak", "send", "files", "send", "/tmp/letter", "elm", NULL);
  await_transfer (grid, "offered", 0);
  grid_must (grid, "elm", "files", "cancel", "1", NULL);
  g_assert_cmpint (grid_await_exit (send), !=, 0);

  inf_lab_process_free (send);
  send = grid_spawn (grid, "oak", "send", "files", "send", "/tmp/letter", "elm", NULL);
  await_transfer (grid, "offered", 0);
  await_found (grid, "letter", -1);
  grid_refused (grid, 0, "files accept 2", "elm", "status", NULL);
  grid_refused (grid, 1, "cannot write to", "elm", "files", "accept", "--to", "/tmp/nowhere/", "2",
                NULL);
  grid_must (grid, "elm", "files", "accept", "2", NULL);
  g_assert_cmpint (grid_await_exit (send), ==, 0);
  shell (grid, "elm", "seq 2000000 | cmp - ~/letter");
  grid_await_clean (grid);

  inf_lab_process_free (send);
  send = grid_spawn (grid, "oak", "send", "files", "send", "/tmp/letter", "elm", NULL);
  await_transfer (grid, "offered", 0);
  grid_signal_node (grid, "oak", SIGKILL);
  await_transfer (grid, "failed", 0);
  grid_await_exit (send);
}

static void
test_hosts_stage_each_other (void)
{
  g_autoptr (Grid) grid = grid_start (5);

  grid_set_hosting (grid, "oak", FALSE);
  shell (grid, "oak", "seq 3000000 > numbers");
  grid_must (grid, "oak", "host", "set", "--upload-rate", "6M", NULL);
  grid_must (grid, "oak", "run", "--nodes", "4", "--to", "/tmp/out", "taskadd", "--input",
             "/tmp/numbers", NULL);
  shell (grid, "oak", "test $(cat out/sum.txt) = 4500001500000");
  grid_await_clean (grid);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_await_node_gone (grid, "oak");
  shell (
      grid, "oak",
      "read month bytes < $INFINITY_HOME/traffic; test $bytes -lt $((3 * $(stat -c %s numbers)))");
}

/* Restarts oak with fixture/grid-corrupt.c preloaded. */
static void
make_corrupting_node (Grid *grid)
{
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_await_node_gone (grid, "oak");
  grid_start_node_with (grid, "oak", "grid-corrupt.so", "");
  grid_await_agreement (grid);
}

static Grid *
start_with_corrupting_node (guint n_hosts)
{
  Grid *grid = grid_start (n_hosts);

  make_corrupting_node (grid);
  share_numbers (grid);
  return grid;
}

/* elm's store holds a file that it offers to ash. oak claims an output with the same hash, but
 * cannot send the content. */
static void
test_host_must_prove_output_content (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  make_corrupting_node (grid);
  shell (grid, "oak", "touch send-zeros");
  shell (grid, "elm", "seq 1000000 > letter");
  g_autoptr (InfLabProcess) send
      = grid_spawn (grid, "elm", "send", "files", "send", "/tmp/letter", "ash", NULL);
  grid_poll (has_transfer, &(Expected){ grid, "ash", "offered" }, GRID_TIMEOUT_MS,
             "the file is offered");
  grid_refused (grid, 125, "checksum mismatch", "elm", "run", "--wait", "--host", "oak", "--",
                "/bin/sh", "-c", "seq 1000000 > loot", NULL);
  grid_must (grid, "ash", "files", "cancel", "1", NULL);
  grid_await_exit (send);
}

static void
test_a_chunk_is_damaged_in_flight (void)
{
  g_autoptr (Grid) grid = start_with_corrupting_node (2);

  shell (grid, "oak", "touch flip-bit");
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "oak", "test ! -e flip-bit");
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
test_source_sends_wrong_data (void)
{
  g_autoptr (Grid) grid = start_with_corrupting_node (3);

  shell (grid, "oak", "touch send-zeros");
  grid_refused (grid, 1, "checksum mismatch", "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "test ! -e ~/numbers");
  shell (grid, "ash", "seq 2000000 > numbers");
  grid_must (grid, "ash", "files", "add", "/tmp/numbers", NULL);
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
test_transfers_in_both_directions (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  share_numbers (grid);
  shell (grid, "elm", "seq 2 2000000 > others");
  g_autoptr (GridResult) added = grid_call (grid, "elm", "files", "add", "/tmp/others", NULL);
  g_autofree char *hash = g_strndup (added->out, 64);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "200K", NULL);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 1);
  grid_must (grid, "oak", "files", "get", "--to", "/tmp/others", hash, NULL);
  grid_must (grid, "oak", "host", "set", "--upload-rate", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  shell (grid, "oak", "seq 2 2000000 | cmp - others");
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
add_tests (void)
{
  g_test_add_func ("/sharing/folder-changes-are-detected", test_folder_changes_are_detected);
  g_test_add_func ("/sharing/equal-files-keep-their-names", test_equal_files_keep_their_names);
  g_test_add_func ("/sharing/file-changes-during-transfer", test_file_changes_during_transfer);
  g_test_add_func ("/sharing/killed-receiver-resumes", test_killed_receiver_resumes);
  g_test_add_func ("/sharing/partial-files-are-evicted", test_partial_files_are_evicted);
  g_test_add_func ("/sharing/receiver-must-accept", test_receiver_must_accept);
  g_test_add_func ("/sharing/a-chunk-is-damaged-in-flight", test_a_chunk_is_damaged_in_flight);
  g_test_add_func ("/sharing/source-sends-wrong-data", test_source_sends_wrong_data);
  g_test_add_func ("/sharing/host-must-prove-output-content", test_host_must_prove_output_content);
  g_test_add_func ("/sharing/transfers-in-both-directions", test_transfers_in_both_directions);
  g_test_add_func ("/sharing/hosts-stage-each-other", test_hosts_stage_each_other);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
