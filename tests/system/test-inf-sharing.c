#include "tests/system/fixture/grid-checks.h"

#include <string.h>

/* Folders that are shared, files that are sent, transfers that are interrupted, and the owner's
 * limits. */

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

/* Whether a search for the name finds that length; -1: nothing. */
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

  return transfer && json_object_get_int_member (transfer, "got") >= expected->number;
}

static void
await_transfer (Grid *grid, const char *state, gint64 got_bytes)
{
  grid_poll (has_transfer, &(Expected){ grid, "elm", state, got_bytes }, GRID_TIMEOUT_MS, state);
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
  grid_must (grid, host, "files", NULL);
  grid_await_peers (grid);
}

/* Both ends can make it: 14,888,896 bytes. */
static void
share_numbers (Grid *grid)
{
  shell (grid, "oak", "seq 2000000 > numbers");
  grid_must (grid, "oak", "files", "add", "/tmp/numbers", NULL);
  await_found (grid, "numbers", 14888896);
}

static void
test_a_folder_is_followed (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak",
         "mkdir -p pub/deep; seq 2000000 > pub/deep/numbers; : > pub/empty; echo a > pub/.hidden; "
         "ln -s /etc/passwd pub/link; ln -s .. pub/up; mkfifo pub/pipe; "
         "echo b > \"pub/$(printf 'bad\\377')\"");
  g_autoptr (GridResult) shared = grid_call (grid, "oak", "files", "share", "/tmp/pub", NULL);
  g_assert_nonnull (strstr (shared->err, "can find 2 files"));
  g_assert_nonnull (strstr (shared->err, "Left out: 1"));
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
  grid_refused (grid, 1, "nobody who is here", "elm", "files", "get", "--", "-dash", NULL);
  await_found (grid, "memo", 3);
  grid_must (grid, "oak", "files", "unshare", "/tmp/pub", NULL);
  await_found (grid, "numbers", -1);
  shell (grid, "oak", "test -s pub/memo; test -s pub/deep/numbers");
  grid_refused (grid, 1, "keys", "oak", "files", "share", "infinity/identity", NULL);
}

static void
test_a_file_changes_on_its_way (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak", "seq 2000000 > numbers");
  grid_must (grid, "oak", "files", "share", "/tmp/numbers", NULL);
  grid_must (grid, "oak", "host", "set", "--upload", "200K", NULL);
  await_found (grid, "numbers", 14888896);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 1);
  shell (grid, "oak", "printf X | dd of=numbers bs=1 seek=14000000 conv=notrunc status=none");
  grid_must (grid, "oak", "host", "set", "--upload", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 1);
  shell (grid, "elm", "test ! -e ~/numbers");
}

/* The month's bytes would not do for all of the file after the first half. */
static void
test_a_killed_receiver_goes_on (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  Expected half = {
    grid, "elm",
    "test $(tail -c 15 $INFINITY_HOME/objects/partial/*.note 2>&- | tr -d '\\0' | wc -c) -ge 7"
  };

  share_numbers (grid);
  grid_must (grid, "oak", "host", "set", "--upload", "2M", "--monthly", "19M", NULL);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 7 << 20);
  grid_must (grid, "oak", "host", "set", "--upload", "20K", NULL);
  grid_poll (script_succeeds, &half, GRID_TIMEOUT_MS, "a note of seven chunks");
  restart_node (grid, "elm");
  g_assert_cmpint (grid_await_exit (get), !=, 0);
  grid_must (grid, "oak", "host", "set", "--upload", "0", NULL);
  await_found (grid, "numbers", 14888896);
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm",
         "seq 2000000 | cmp - ~/numbers; rm ~/numbers; test -z \"$(ls "
         "$INFINITY_HOME/objects/partial)\"");

  grid_must (grid, "elm", "files", "remove", "numbers", NULL);
  grid_refused (grid, 1, "used up", "elm", "files", "get", "numbers", NULL);
}

static void
test_interrupted_transfers_give_way_on_a_full_disk (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  share_numbers (grid);
  shell (grid, "elm",
         "mount -t tmpfs -o size=20m none $INFINITY_HOME/objects; cd $INFINITY_HOME/objects; "
         "mkdir tmp partial; head -c 10M /dev/zero > other");
  grid_refused (grid, 1, "no room", "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "cd $INFINITY_HOME/objects; mv other partial/");
  grid_must (grid, "elm", "files", "get", "numbers", NULL);

  grid_must (grid, "elm", "files", "check", NULL);
  shell (grid, "elm",
         "f=$(find $INFINITY_HOME/objects -size +9M); chmod u+w $f; "
         "printf X | dd of=$f conv=notrunc status=none");
  grid_refused (grid, 1, "shared no longer: numbers", "elm", "files", "check", NULL);
  grid_must (grid, "elm", "files", "check", NULL);
}

static void
test_a_receiver_is_asked (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  shell (grid, "oak", "seq 2000000 > letter");
  g_autoptr (InfLabProcess) send
      = grid_spawn (grid, "oak", "send", "send", "/tmp/letter", "elm", NULL);
  await_transfer (grid, "offered", 0);
  grid_must (grid, "elm", "files", "cancel", "1", NULL);
  g_assert_cmpint (grid_await_exit (send), !=, 0);

  inf_lab_process_free (send);
  send = grid_spawn (grid, "oak", "send", "send", "/tmp/letter", "elm", NULL);
  await_transfer (grid, "offered", 0);
  await_found (grid, "letter", -1);
  grid_refused (grid, 0, "files accept 2", "elm", "status", NULL);
  grid_refused (grid, 1, "can't write in", "elm", "files", "accept", "--to", "/tmp/nowhere/", "2",
                NULL);
  grid_must (grid, "elm", "files", "accept", "2", NULL);
  g_assert_cmpint (grid_await_exit (send), ==, 0);
  shell (grid, "elm", "seq 2000000 | cmp - ~/letter");
  grid_await_clean (grid);

  inf_lab_process_free (send);
  send = grid_spawn (grid, "oak", "send", "send", "/tmp/letter", "elm", NULL);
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
  grid_must (grid, "oak", "host", "set", "--upload", "6M", NULL);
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

/* From now on oak does what fixture/grid-garble.c says. */
static void
make_garbler (Grid *grid)
{
  g_autofree char *module = grid_built ("tests/system/grid-garble.so");
  g_autofree char *infinity = grid_built ("cli/infinity");
  g_autofree char *script = g_strdup_printf (
      "ASAN_OPTIONS=$ASAN_OPTIONS:verify_asan_link_order=0 LD_PRELOAD='%s' '%s' daemon start",
      module, infinity);

  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_await_node_gone (grid, "oak");
  shell (grid, "oak", script);
  grid_await_peers (grid);
}

static Grid *
start_with_garbler (guint n_hosts)
{
  Grid *grid = grid_start (n_hosts);

  make_garbler (grid);
  share_numbers (grid);
  return grid;
}

/* elm's letter to ash lies in elm's store. oak lists an output of that hash, and can't send it. */
static void
test_a_host_gets_nothing_for_a_hash_alone (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  make_garbler (grid);
  shell (grid, "oak", "touch lie");
  shell (grid, "elm", "seq 1000000 > letter");
  g_autoptr (InfLabProcess) send
      = grid_spawn (grid, "elm", "send", "send", "/tmp/letter", "ash", NULL);
  grid_poll (has_transfer, &(Expected){ grid, "ash", "offered" }, GRID_TIMEOUT_MS, "an offer");
  grid_refused (grid, 125, "something other than", "elm", "run", "--wait", "--host", "oak", "--",
                "/bin/sh", "-c", "seq 1000000 > loot", NULL);
  grid_must (grid, "ash", "files", "cancel", "1", NULL);
  grid_await_exit (send);
}

static void
test_a_chunk_is_damaged_in_flight (void)
{
  g_autoptr (Grid) grid = start_with_garbler (2);

  shell (grid, "oak", "touch garble");
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "oak", "test ! -e garble");
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
test_a_holder_lies (void)
{
  g_autoptr (Grid) grid = start_with_garbler (3);

  shell (grid, "oak", "touch lie");
  grid_refused (grid, 1, "something other than", "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "test ! -e ~/numbers");
  shell (grid, "ash", "seq 2000000 > numbers");
  grid_must (grid, "ash", "files", "add", "/tmp/numbers", NULL);
  grid_must (grid, "elm", "files", "get", "numbers", NULL);
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
test_two_fetch_from_each_other (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  share_numbers (grid);
  shell (grid, "elm", "seq 2 2000000 > others");
  g_autoptr (GridResult) added = grid_call (grid, "elm", "files", "add", "/tmp/others", NULL);
  g_autofree char *hash = g_strndup (added->out, 64);
  grid_must (grid, "oak", "host", "set", "--upload", "200K", NULL);
  g_autoptr (InfLabProcess) get = grid_spawn (grid, "elm", "get", "files", "get", "numbers", NULL);
  await_transfer (grid, "fetching", 1);
  grid_must (grid, "oak", "files", "get", "--to", "/tmp/others", hash, NULL);
  grid_must (grid, "oak", "host", "set", "--upload", "0", NULL);
  g_assert_cmpint (grid_await_exit (get), ==, 0);
  shell (grid, "oak", "seq 2 2000000 | cmp - others");
  shell (grid, "elm", "seq 2000000 | cmp - ~/numbers");
}

static void
add_tests (void)
{
  g_test_add_func ("/sharing/a-folder-is-followed", test_a_folder_is_followed);
  g_test_add_func ("/sharing/a-file-changes-on-its-way", test_a_file_changes_on_its_way);
  g_test_add_func ("/sharing/a-killed-receiver-goes-on", test_a_killed_receiver_goes_on);
  g_test_add_func ("/sharing/interrupted-transfers-give-way-on-a-full-disk",
                   test_interrupted_transfers_give_way_on_a_full_disk);
  g_test_add_func ("/sharing/a-receiver-is-asked", test_a_receiver_is_asked);
  g_test_add_func ("/sharing/a-chunk-is-damaged-in-flight", test_a_chunk_is_damaged_in_flight);
  g_test_add_func ("/sharing/a-holder-lies", test_a_holder_lies);
  g_test_add_func ("/sharing/a-host-gets-nothing-for-a-hash-alone",
                   test_a_host_gets_nothing_for_a_hash_alone);
  g_test_add_func ("/sharing/two-fetch-from-each-other", test_two_fetch_from_each_other);
  g_test_add_func ("/sharing/hosts-stage-each-other", test_hosts_stage_each_other);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
