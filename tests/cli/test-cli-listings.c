#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <json-glib/json-glib.h>
#include <string.h>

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

static void
add_peers (InfFakeNode *fake)
{
  inf_fake_node_take (
      &fake->peers,
      g_variant_new_parsed (
          "[{'id': <'aaaaaaaaaaaaaaaaaaaa'>, 'name': <'oak'>, 'state': <'self'>,"
          "  'version': <'0.9.0+a'>,"
          "  'address': <'10.0.0.1:7848'>, 'cores': <@u 8>, 'memory-bytes': <@t 17179869184>,"
          "  'slots-total': <@u 8>, 'slots-free': <@u 6>, 'load-milli': <@u 1250>,"
          "  'price': <@t 2000>, 'hosting': <true>, 'rtt-us': <@x -1>, 'last-seen-ms': <@x 0>,"
          "  'open-mpi': <'4.1.4'>, 'arch': <'x86_64'>, 'os': <'Debian GNU/Linux 12'>,"
          "  'offers': <['gromacs']>, 'neighbors': <[('bbbbbbbbbbbbbbbbbbbb', @x 400, 15)]>},"
          " {'id': <'bbbbbbbbbbbbbbbbbbbb'>, 'name': <'elm\\u001b[2J'>, 'state': <'alive'>,"
          "  'version': <'0.9.0+b'>,"
          "  'address': <'10.0.0.2:7848'>, 'cores': <@u 2>, 'memory-bytes': <@t 2147483648>,"
          "  'slots-total': <@u 2>, 'slots-free': <@u 0>, 'load-milli': <@u 0>,"
          "  'price': <@t 1500000>, 'hosting': <false>, 'rtt-us': <@x 400>, 'last-seen-ms': <@x "
          "900>,"
          "  'loss-permille': <15>, 'coordinate': <[100.0, -20.0, 80.0, 0.25]>,"
          "  'open-mpi': <''>, 'arch': <'x86_64'>, 'os': <''>, 'offers': <@as []>,"
          "  'neighbors': <[('aaaaaaaaaaaaaaaaaaaa', @x 420, -1), ('unknownpeer12345', @x -1, "
          "-1)]>}]"));
}

static JsonNode *
parse (const char *json)
{
  g_autoptr (GError) error = NULL;
  JsonNode *node = json_from_string (json, &error);

  g_assert_no_error (error);
  return node;
}

static void
test_peers (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  add_peers (fixture->fake);
  run = inf_cli_run (fixture->dir, "peers", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (
      run->out->str, ==,
      "NAME        ADDRESS        CORES  MEMORY  FREE  PRICE  STATE     RTT  NEIGHBORS\n"
      "oak         10.0.0.1:7848      8  16 GiB   6/8  0.002  self        -  elm\\x1b[2J\n"
      "elm\\x1b[2J  10.0.0.2:7848      2   2 GiB   0/2    1.5  alive  0.4 ms  oak, unknownpee\n");
  g_assert_cmpstr (run->err->str, ==, "");
}

static void
test_peers_json (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_autoptr (JsonNode) node = NULL;
  JsonObject *peer, *neighbor;

  add_peers (fixture->fake);
  run = inf_cli_run (fixture->dir, "peers", "--json", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_null (strchr (run->out->str, '\x1b'));
  node = parse (run->out->str);
  peer = json_array_get_object_element (json_node_get_array (node), 1);
  g_assert_cmpstr (json_object_get_string_member (peer, "name"), ==, "elm\x1b[2J");
  g_assert_cmpint (json_object_get_int_member (peer, "price"), ==, 1500000);
  neighbor = json_array_get_object_element (json_object_get_array_member (peer, "neighbors"), 0);
  g_assert_cmpint (json_object_get_int_member (neighbor, "rtt-us"), ==, 420);
  g_assert_true (json_object_has_member (neighbor, "peer"));
}

static void
test_peers_behind (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_take (&fixture->fake->peers,
                      g_variant_new_parsed ("[{'name': <'oak'>, 'version': <'0.9.0'>},"
                                            " {'name': <'elm'>, 'version': <'0.10.0+1a2b3c4d'>},"
                                            " {'name': <'fir'>, 'version': <'0.10.0+ffffffff'>},"
                                            " {'name': <'ash'>, 'version': <''>}]"));
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "peers", NULL);
  inf_cli_assert_contains (run->err->str, "Not yet updated to 0.10.0: oak (0.9.0), ash (unknown).");
}

static void
test_peers_quiet_and_columns (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) quiet = NULL, columns = NULL, both = NULL, unknown = NULL;

  add_peers (fixture->fake);
  quiet = inf_cli_run (fixture->dir, "peers", "-q", NULL);
  g_assert_cmpstr (quiet->out->str, ==, "aaaaaaaaaaaaaaaaaaaa\nbbbbbbbbbbbbbbbbbbbb\n");
  columns
      = inf_cli_run (fixture->dir, "peers", "--columns", "id,open-mpi,last-seen-ms,offers", NULL);
  g_assert_cmpstr (columns->out->str, ==,
                   "ID          OPEN MPI  LAST SEEN  OFFERS\n"
                   "aaaaaaaaaa  4.1.4             -  gromacs\n"
                   "bbbbbbbbbb  -            900 ms  -\n");
  both = inf_cli_run (fixture->dir, "peers", "--json", "--quiet", NULL);
  g_assert_cmpint (both->status, ==, 2);
  unknown = inf_cli_run (fixture->dir, "peers", "--columns=color", NULL);
  g_assert_cmpint (unknown->status, ==, 2);
  inf_cli_assert_contains (unknown->err->str, "unknown column 'color'");
  g_autoptr (InfCliRun) empty = inf_cli_run (fixture->dir, "peers", "--columns=", NULL);
  g_assert_cmpint (empty->status, ==, 2);
}

static void
test_peer_show (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  add_peers (fixture->fake);
  run = inf_cli_run (fixture->dir, "peers", "oak", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "GetPeer oak"));
  inf_cli_assert_contains (run->out->str, "Node ID:           aaaaaaaaaaaaaaaaaaaa\n");
  inf_cli_assert_contains (run->out->str, "Neighbors:         elm\\x1b[2J (0.4 ms, 1.5% lost)\n");
}

static void
test_unmeasured_rtt_is_estimated (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_take (
      &fixture->fake->peers,
      g_variant_new_parsed (
          "[{'name': <'oak'>, 'state': <'self'>, 'rtt-us': <@x -1>,"
          "  'coordinate': <[0.0, 0.0, 100.0, 0.2]>},"
          " {'name': <'elm'>, 'state': <'reclaimed'>, 'rtt-us': <@x -1>,"
          "  'coordinate': <[3000.0, 4000.0, 100.0, 0.2]>},"
          " {'name': <'ash'>, 'state': <'away'>, 'rtt-us': <@x 700>,"
          "  'coordinate': <[3000.0, 4000.0, 100.0, 0.2]>},"
          " {'name': <'fir'>, 'state': <'dead'>, 'rtt-us': <@x -1>, 'coordinate': <@ad []>}]"));
  run = inf_cli_run (fixture->dir, "peers", "--columns", "name,state,rtt-us", NULL);
  g_assert_cmpstr (run->out->str, ==,
                   "NAME  STATE       RTT\n"
                   "oak   self          -\n"
                   "elm   paused  ~5.2 ms\n"
                   "ash   away     0.7 ms\n"
                   "fir   dead          -\n");
}

static void
test_long_lists (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;
  g_auto (GStrv) lines = NULL;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < 5000; i++)
    g_variant_builder_add_parsed (&builder, "{'name': <'a peer with a name'>, 'cores': <%u>}", i);
  inf_fake_node_take (&fixture->fake->peers, g_variant_builder_end (&builder));
  run = inf_cli_run (fixture->dir, "peers", NULL);
  g_assert_cmpint (run->status, ==, 0);
  lines = g_strsplit (run->out->str, "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 5002);
}

static void
test_empty_list_message (Fixture *fixture, gconstpointer data)
{
  const char *const commands[][4]
      = { { "peers" },   { "grid", "members" },    { "host", "leases" },
          { "results" }, { "credits", "history" }, { "jobs", "--all" } };

  for (guint i = 0; i < G_N_ELEMENTS (commands); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, commands[i]);
      inf_cli_run_wait (run);
      g_assert_cmpint (run->status, ==, 0);
      g_assert_cmpstr (run->out->str, ==, "");
      g_assert_cmpuint (run->err->len, >, 0);
    }
}

static void
test_lease_log (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_log (fixture->fake, "ab\ncdef\n", 8);
  run = inf_cli_run (fixture->dir, "host", "log", "lease1", NULL);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_cmpstr (run->out->str, ==, "\ncdef\n");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "ReadLeaseLog lease1"));
}

static void
test_jobs_are_paged (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_take (
      &fixture->fake->job_list,
      g_variant_new_parsed ("[{'id': <'a'>, 'name': <'1'>}, {'id': <'b'>, 'name': <'2'>},"
                            " {'id': <'b'>, 'name': <'2'>}, {'id': <'c'>, 'name': <'3'>},"
                            " {'id': <'d'>, 'name': <'4'>}, {'id': <'e'>, 'name': <'5'>}]"));
  run = inf_cli_run (fixture->dir, "jobs", "--all", "--quiet", NULL);
  g_assert_cmpstr (run->out->str, ==, "a\nb\nc\nd\ne\n");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "ListRange “” 4"));
}

static gboolean
on_remove_missing_job (InfDBusJobs1 *jobs, GDBusMethodInvocation *invocation,
                       const char *const *ids)
{
  g_assert_cmpstrv (ids, ((const char *[]){ "a", NULL }));
  inf_dbus_jobs1_complete_remove_many (jobs, invocation, 0);
  return TRUE;
}

static void
test_old_job_is_gone (Fixture *fixture, gconstpointer data)
{
  g_signal_connect (fixture->fake->jobs, "handle-remove-many", G_CALLBACK (on_remove_missing_job),
                    NULL);
  inf_fake_node_take (&fixture->fake->job_list,
                      g_variant_new_parsed ("[{'id': <'a'>, 'state': <'done'>}]"));
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "job", "rm", "--older-than", "1d", NULL);

  g_assert_cmpstr (run->err->str, ==, "Removed 0 jobs.\n");
  g_assert_cmpint (run->status, ==, 0);
}

static void
test_jobs (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) active = NULL, all = NULL, running = NULL, json = NULL;
  g_autoptr (JsonNode) node = NULL;

  inf_fake_node_take (
      &fixture->fake->job_list,
      g_variant_new_parsed ("[{'id': <'jobid2345678'>, 'name': <'sum-1'>, 'program': <'taskadd'>,"
                            " 'state': <'failed'>, 'reason': <'oak died'>, 'progress': <0.25>,"
                            " 'hosts': <['oak', 'elm']>, 'spent': <@t 1500000>,"
                            " 'elapsed-us': <@x 3200000>}]"));
  active = inf_cli_run (fixture->dir, "jobs", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "ListRange “active” 0"));
  g_assert_cmpstr (active->out->str, ==,
                   "NAME   STATE   PROGRESS   TIME  HOSTS     NOTE\n"
                   "sum-1  failed       25%  3.2 s  oak, elm  oak died\n");
  all = inf_cli_run (fixture->dir, "jobs", "-a", "--quiet", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "ListRange “” 0"));
  g_assert_cmpstr (all->out->str, ==, "jobid2345678\n");
  running = inf_cli_run (fixture->dir, "jobs", "--state", "running", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "ListRange “running” 0"));
  g_assert_cmpint (running->status, ==, 0);
  json = inf_cli_run (fixture->dir, "jobs", "--json", NULL);
  node = parse (json->out->str);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (node)), ==, 1);
}

/* The fake node has three pages of one task each. */
static void
test_tasks_in_pages (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) text
      = inf_cli_run (fixture->dir, "job", "tasks", "--failed", "sum-1", NULL);
  g_auto (GStrv) lines = g_strsplit (text->out->str, "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 5);
  g_assert_true (g_str_has_prefix (lines[0], "INDEX  STATE "));
  g_assert_true (g_str_has_prefix (lines[3], "    9  failed "));

  g_autoptr (InfCliRun) json
      = inf_cli_run (fixture->dir, "job", "tasks", "--failed", "--json", "sum-1", NULL);
  g_autoptr (JsonNode) array = json_from_string (json->out->str, NULL);
  g_assert_cmpuint (json_array_get_length (json_node_get_array (array)), ==, 3);

  /* The last page of this job fails, after the others have been printed. */
  g_autoptr (InfCliRun) cut
      = inf_cli_run (fixture->dir, "job", "tasks", "--failed", "--json", "removed", NULL);
  g_assert_cmpint (cut->status, !=, 0);
  inf_cli_assert_contains (cut->out->str, "\"index\" : 8");
  g_assert_null (strchr (cut->out->str, ']'));
}

static void
test_job_show (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) text = NULL, json = NULL;
  g_autoptr (JsonNode) node = NULL;
  JsonObject *job, *step;

  inf_fake_node_set_state (
      fixture->fake, "done",
      "'summary': <'sum is 3'>, 'exit-status': <0>, 'answer': <'3'>,"
      " 'command': <'./heat 2000'>, 'folder': <'/srv/heat'>, 'cores': <@u 8>,"
      " 'cpu-us': <@t 15000000>, 'reserved-cpu-us': <@t 16000000>,"
      " 'peak-memory-bytes': <@t 1048576>, 'memory-limit-bytes': <@t 8589934592>,"
      " 'answer-label': <'Sum'>, 'usage': <[{'name': <'oak'>, 'slots': <@u 2>,"
      " 'cpu-milli': <@x 1900>, 'memory-used': <@x -1>, 'spent': <@t 1000000>}]>");
  text = inf_cli_run (fixture->dir, "job", "show", "sum-1", NULL);
  g_assert_cmpint (text->status, ==, 0);
  inf_cli_assert_contains (text->out->str, "sum-1: done in 2 s on oak and elm, for 1.5 credits\n"
                                           "Command:  ./heat 2000\n"
                                           "Folder:   /srv/heat\n"
                                           "CPU:      15 s, 94% of 8 cores\n"
                                           "Memory:   1 MiB at most, of 8 GiB on each host\n");
  inf_cli_assert_contains (text->out->str, "Summary:      sum is 3\n");
  inf_cli_assert_contains (text->out->str, "Exit status:  0\n");
  g_assert_null (strstr (text->out->str, "DURATION"));
  inf_cli_assert_contains (text->out->str, "Answer:       Sum: 3\n");
  g_assert_true (
      g_regex_match_simple ("\noak +- +2 +1.90 +- +- +1\nelm[ -]+0.5\n", text->out->str, 0, 0));
  json = inf_cli_run (fixture->dir, "job", "show", "--json", "sum-1", NULL);
  node = parse (json->out->str);
  job = json_node_get_object (node);
  step = json_array_get_object_element (json_object_get_array_member (job, "steps"), 0);
  g_assert_cmpstr (json_object_get_string_member (step, "step"), ==, "running");
}

static void
test_job_on_many_hosts (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GString) hosts = g_string_new (NULL);
  g_autoptr (GString) usage = g_string_new (NULL);

  for (guint i = 1; i <= 99; i++)
    {
      g_string_append_printf (hosts, "%s'lab%u'", i > 1 ? ", " : "", i);
      g_string_append_printf (usage, "%s{'name': <'lab%u'>}", i > 1 ? ", " : "", i);
    }
  g_autofree char *text
      = g_strdup_printf ("{'id': <'jobid234567'>, 'name': <'sum-1'>, 'state': <'running'>,"
                         " 'hosts': <[%s]>, 'usage': <[%s]>}",
                         hosts->str, usage->str);
  inf_fake_node_take (&fixture->fake->job, g_variant_new_parsed (text));
  inf_fake_node_take (&fixture->fake->job_list, g_variant_new_array (NULL, &fixture->fake->job, 1));

  g_autoptr (InfCliRun) list = inf_cli_run (fixture->dir, "jobs", NULL);
  inf_cli_assert_contains (list->out->str, "  lab1, lab2, lab3 +96  ");
  g_autoptr (InfCliRun) column = inf_cli_run (fixture->dir, "jobs", "--columns", "hosts", NULL);
  inf_cli_assert_contains (column->out->str, ", lab98, lab99\n");
  g_autoptr (InfCliRun) show = inf_cli_run (fixture->dir, "job", "show", "sum-1", NULL);
  inf_cli_assert_contains (show->out->str, "lab1, lab2, lab3 and 96 more");
  inf_cli_assert_contains (show->out->str, "\nand 96 more hosts");
  g_assert_null (strstr (show->out->str, "lab4"));
  g_autoptr (InfCliRun) json = inf_cli_run (fixture->dir, "job", "show", "--json", "sum-1", NULL);
  inf_cli_assert_contains (json->out->str, "lab99");
}

static void
test_leases (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_take (
      &fixture->fake->leases,
      g_variant_new_parsed ("[{'id': <'lease1'>, 'submitter': <'clientid'>, 'submitter-name': <''>,"
                            " 'program': <'solver'>, 'slots': <@u 2>, 'state': <'running'>,"
                            " 'memory-bytes': <@t 536870912>, 'disk-bytes': <@t 2048>,"
                            " 'since-unix': <@x 1700000000000000>, 'price': <@t 2000>,"
                            " 'earned': <@t 4000>, 'job': <'jobid'>}]"));
  run = inf_cli_run (fixture->dir, "host", "leases", NULL);
  g_assert_cmpstr (
      run->out->str, ==,
      "ID      SUBMITTER  PROGRAM  SLOTS   MEMORY   DISK  STATE    SINCE                "
      "PRICE  EARNED\n"
      "lease1  clientid   solver       2  512 MiB  2 KiB  running  2023-11-14 22:13:20  "
      "0.002   0.004\n");
}

static void
test_results (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) list = NULL, show = NULL, files = NULL;

  inf_fake_node_take (
      &fixture->fake->result_list,
      g_variant_new_parsed ("[{'name': <'sum-1'>, 'job': <'jobid'>, 'program': <'taskadd'>,"
                            " 'directory': <'/out'>, 'finished-unix': <@x 1700000000000000>,"
                            " 'size-bytes': <@t 8>,"
                            " 'complete': <true>, 'output-count': <@t 1>,"
                            " 'outputs': <[('sum.txt', @t 8, 'ab', 'oak')]>}]"));
  list = inf_cli_run (fixture->dir, "results", NULL);
  g_assert_cmpstr (list->out->str, ==,
                   "NAME   PROGRAM  FINISHED             COMPLETE  FILES  SIZE  DIRECTORY\n"
                   "sum-1  taskadd  2023-11-14 22:13:20  yes           1   8 B  /out\n");
  g_assert_cmpstr (list->err->str, ==, "Total: 1 result, 8 B.\n");
  show = inf_cli_run (fixture->dir, "results", "sum-1", NULL);
  inf_cli_assert_contains (show->out->str, "Directory:  /out\n");
  inf_cli_assert_contains (show->out->str, "sum.txt   8 B  oak   ab\n");
  files = inf_cli_run (fixture->dir, "results", "sum-1", "--quiet", NULL);
  g_assert_cmpstr (files->out->str, ==, "sum.txt\n");
}

static void
test_verify (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) good = NULL, bad = NULL;

  inf_fake_node_take (&fixture->fake->verified, g_variant_new_parsed ("[('sum.txt', 'verified')]"));
  good = inf_cli_run (fixture->dir, "results", "--verify", "sum-1", NULL);
  g_assert_cmpint (good->status, ==, 0);
  inf_fake_node_take (&fixture->fake->verified,
                      g_variant_new_parsed ("[('a', 'verified'), ('b', 'changed')]"));
  bad = inf_cli_run (fixture->dir, "results", "--verify", "sum-1", NULL);
  g_assert_cmpint (bad->status, ==, 1);
  inf_cli_assert_contains (bad->out->str, "b     changed\n");
  inf_cli_assert_contains (bad->err->str, "1 of 2 files");
}

static void
test_export (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) all = NULL, some = NULL;

  all = inf_cli_run (fixture->dir, "results", "--to", "/a/b", "sum-1", NULL);
  some = inf_cli_run (fixture->dir, "results", "--force", "--to", "/a/b", "sum-1", "x", "y", NULL);
  g_assert_cmpint (all->status + some->status, ==, 0);
  g_assert_true (
      inf_fake_node_was_called (fixture->fake, "Export ('sum-1', [], '/a/b', false, 'copy')"));
  g_assert_true (inf_fake_node_was_called (fixture->fake,
                                           "Export ('sum-1', ['x', 'y'], '/a/b', true, 'copy')"));
}

static void
test_credits (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) text = inf_cli_run (fixture->dir, "credits", NULL);
  g_autoptr (InfCliRun) json = inf_cli_run (fixture->dir, "credits", "--json", NULL);
  g_autoptr (JsonNode) node = parse (json->out->str);

  g_assert_cmpstr (text->out->str, ==,
                   "Balance:     1,000.5\n"
                   "Per second:  -3\n"
                   "Available:   1,000.3\n"
                   "Reserved:    0.3\n"
                   "Earned:      3\n"
                   "Paid:        2.3\n"
                   "Allowance:   none; you earn what you spend\n");
  g_assert_cmpint (json_object_get_int_member (json_node_get_object (node), "balance"), ==,
                   1000500000);
}

static void
test_history_in_pages (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) all = NULL, some = NULL, numbers = NULL;
  g_auto (GStrv) lines = NULL;

  fixture->fake->n_entries = 2500;
  all = inf_cli_run (fixture->dir, "credits", "history", "--limit", "0", NULL);
  lines = g_strsplit (all->out->str, "\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 2502);
  inf_cli_assert_contains (all->out->str,
                           "1970-01-01 00:00:00  job   sum-1    -1.5  9,998.5  oak, elm");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "History 2000 1000"));
  some = inf_cli_run (fixture->dir, "credits", "history", "--limit=1200", NULL);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "History 1000 200"));
  g_assert_cmpint (some->status, ==, 0);
  numbers = inf_cli_run (fixture->dir, "credits", "history", "--limit=2", "-q", NULL);
  g_assert_cmpstr (numbers->out->str, ==, "job-a\njob-a\n");
}

static void
test_members (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_take (
      &fixture->fake->peers,
      g_variant_new_parsed (
          "[{'name': <'oak'>, 'id': <'aaaa'>, 'role': <'founder'>, 'online': <true>}]"));
  run = inf_cli_run (fixture->dir, "grid", "members", NULL);
  inf_cli_assert_contains (run->out->str, "oak   aaaa  founder  yes     now\n");
}

static void
test_tables_fit_the_terminal (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "peers", "--columns", "name,os,state,neighbors", NULL };
  g_autoptr (InfCliRun) run = NULL;
  g_auto (GStrv) lines = NULL;

  add_peers (fixture->fake);
  run = inf_cli_run_start_on_terminal (fixture->dir, 40, NULL, arguments);
  inf_cli_run_wait (run);
  lines = g_strsplit (run->out->str, "\r\n", -1);
  g_assert_cmpuint (g_strv_length (lines), ==, 4);
  for (guint i = 0; lines[i]; i++)
    g_assert_cmpint (g_utf8_strlen (lines[i], -1), <=, 40);
  inf_cli_assert_contains (run->out->str, "…");
  g_assert_null (strchr (run->out->str, '\x1b'));
}

static void
test_invalid_record_fails (Fixture *fixture, gconstpointer data)
{
  inf_fake_node_take (&fixture->fake->leases,
                      g_variant_new_parsed ("[{'state': <'melted'>}, {'state': <'melted'>}]"));
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "host", "leases", NULL);

  g_assert_cmpint (run->status, ==, 1);
  inf_cli_assert_contains (run->err->str, "cannot read data from infinityd: invalid ");
  inf_cli_assert_contains (run->err->str, "'state' must be one of");
  g_assert_true (strchr (run->err->str, '\n') == strrchr (run->err->str, '\n'));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/cli/listings/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("peers", test_peers);
  ADD ("peers-json", test_peers_json);
  ADD ("peers-quiet-and-columns", test_peers_quiet_and_columns);
  ADD ("unmeasured-rtt-is-estimated", test_unmeasured_rtt_is_estimated);
  ADD ("peer-show", test_peer_show);
  ADD ("job-on-many-hosts", test_job_on_many_hosts);
  ADD ("long-lists", test_long_lists);
  ADD ("empty-list-message", test_empty_list_message);
  ADD ("lease-log", test_lease_log);
  ADD ("jobs-are-paged", test_jobs_are_paged);
  ADD ("jobs", test_jobs);
  ADD ("old-job-is-gone", test_old_job_is_gone);
  ADD ("tasks-in-pages", test_tasks_in_pages);
  ADD ("job-show", test_job_show);
  ADD ("leases", test_leases);
  ADD ("invalid-record-fails", test_invalid_record_fails);
  ADD ("results", test_results);
  ADD ("verify", test_verify);
  ADD ("export", test_export);
  ADD ("credits", test_credits);
  ADD ("history-in-pages", test_history_in_pages);
  ADD ("peers-behind", test_peers_behind);
  ADD ("members", test_members);
  ADD ("tables-fit-the-terminal", test_tables_fit_the_terminal);
  return g_test_run ();
}
