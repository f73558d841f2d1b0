#include "tests/cli/inf-cli-run.h"
#include "tests/cli/inf-fake-node.h"

#include "common/inf-error.h"

#include <json-glib/json-glib.h>
#include <string.h>

#include <stdio.h>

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
test_status (Fixture *fixture, gconstpointer data)
{
  const char *const nothing[] = { NULL };
  g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, nothing);

  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
  inf_cli_assert_contains (run->out->str, "Node:                oak\n");
  inf_cli_assert_contains (run->out->str, "Grid:                wood (founder)\n");
  inf_cli_assert_contains (run->out->str,
                           "Accepts jobs:        no: paused until 2023-11-14 22:13:20\n");
  inf_cli_assert_contains (run->out->str, "Credits:             1,000.5\n");
  g_assert_cmpstr (
      run->err->str, ==,
      "bubblewrap is missing (not installed): jobs run in it. To fix this: apt install "
      "bubblewrap\n");

  g_autoptr (InfCliRun) remote = inf_cli_run (fixture->dir, "status", "--on", "all", NULL);
  inf_cli_assert_contains (remote->err->str, "ash: invalid reply");
  inf_cli_assert_contains (remote->err->str, "elm: 2 more");
  inf_cli_assert_contains (remote->err->str, "on that node: infinity results rm");
  g_assert_null (strstr (remote->err->str, "evil"));
  g_assert_cmpuint (remote->err->len, <, 2000);
}

static void
test_status_json (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "--json", NULL);
  g_autoptr (JsonNode) node = json_from_string (run->out->str, NULL);
  JsonObject *object, *capability;

  g_assert_nonnull (node);
  object = json_node_get_object (node);
  g_assert_cmpstr (json_object_get_string_member (object, "grid"), ==, "wood");
  capability
      = json_array_get_object_element (json_object_get_array_member (object, "capabilities"), 0);
  g_assert_false (json_object_get_boolean_member (capability, "available"));
  g_assert_cmpstr (run->err->str, ==, "");
}

static void
queue_job (InfFakeNode *fake)
{
  inf_fake_node_set_state (fake, "queued", "");
}

static void
test_commands_report_the_standby (Fixture *fixture, gconstpointer data)
{
  inf_dbus_node1_set_standby (
      fixture->fake->node,
      g_variant_new_parsed ("{'state': <'ready'>, 'name': <'elm'>, 'running': <@u 6>,"
                            " 'waiting': <@u 5>, 'away-done': <@u 10>,"
                            " 'away-failed-count': <@u 1>, 'away-failed': <['night-7']>}"));
  g_autoptr (InfCliRun) status = inf_cli_run (fixture->dir, "status", NULL);
  inf_cli_assert_contains (
      status->out->str,
      "\nJobs:                6 running, 5 waiting. You can switch off: elm takes over.\n");

  g_autoptr (InfCliRun) json = inf_cli_run (fixture->dir, "status", "--json", NULL);
  g_autoptr (JsonNode) node = json_from_string (json->out->str, NULL);
  JsonObject *standby = json_object_get_object_member (json_node_get_object (node), "standby");
  g_assert_cmpstr (json_object_get_string_member (standby, "state"), ==, "ready");

  g_autoptr (InfCliRun) jobs = inf_cli_run (fixture->dir, "jobs", NULL);
  g_assert_true (g_str_has_prefix (
      jobs->err->str, "While you were away, 10 jobs finished and 1 failed (night-7).\n"));
  inf_cli_assert_contains (jobs->err->str, "\nYou can switch off: elm takes over.\n");
  g_assert_null (strstr (jobs->out->str, "switch off"));
  g_autoptr (InfCliRun) quiet = inf_cli_run (fixture->dir, "jobs", "--quiet", NULL);
  g_assert_cmpstr (quiet->err->str, ==, "");

  inf_dbus_node1_set_standby (
      fixture->fake->node,
      g_variant_new_parsed ("{'state': <'copying'>, 'name': <'elm'>, 'waiting': <@u 11>}"));
  fixture->fake->on_submitted = queue_job;
  g_autoptr (InfCliRun) submit = inf_cli_run (fixture->dir, "submit", "true", NULL);
  inf_cli_assert_contains (submit->err->str, "\nelm is getting a copy of your 11 jobs.\n");
  g_assert_cmpstr (submit->out->str, ==, "jobid234567\n");
}

static void
test_host_show_lists_held_jobs (Fixture *fixture, gconstpointer data)
{
  inf_dbus_host1_set_held_jobs (
      fixture->fake->host,
      g_variant_new_parsed ("[{'submitter': <'ash'>, 'jobs': <@u 11>, 'size-bytes': <@t 12582912>,"
                            " 'prepaid-ucredits': <@t 500000000>,"
                            " 'spent-ucredits': <@t 1500000>, 'acting': <true>}]"));
  g_autoptr (InfCliRun) text = inf_cli_run (fixture->dir, "host", "show", NULL);
  inf_cli_assert_contains (text->out->str,
                           "\n\nSTANDBY FOR  JOBS    DISK  PREPAID  SPENT  STATE\n"
                           "ash            11  12 MiB      500    1.5  running its queue\n");

  g_autoptr (InfCliRun) json = inf_cli_run (fixture->dir, "host", "show", "--json", NULL);
  g_autoptr (JsonNode) node = json_from_string (json->out->str, NULL);
  JsonArray *held = json_object_get_array_member (json_node_get_object (node), "held-jobs");
  JsonObject *guest = json_array_get_object_element (held, 0);
  g_assert_cmpint (json_object_get_int_member (guest, "spent-ucredits"), ==, 1500000);
}

static void
test_status_shows_blocked_reason (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_dbus_host1_set_blocked_reason (fixture->fake->host, "bubblewrap is not installed");
  run = inf_cli_run (fixture->dir, "status", NULL);
  inf_cli_assert_contains (run->out->str, "no: bubblewrap is not installed\n");
}

/* Checks the D-Bus call that each command makes. */
static void
test_calls (Fixture *fixture, gconstpointer data)
{
  const struct
  {
    const char *const arguments[8];
    const char *call;
  } cases[] = {
    { { "grid", "create", "wood" }, "CreateGrid ('wood', '', {})" },
    { { "grid", "create", "wood", "--node-name", "oak", "--grant=2.5" },
      "CreateGrid ('wood', 'oak', {'grant': <uint64 2500000>})" },
    { { "grid", "create", "wood", "--allowance=0" },
      "CreateGrid ('wood', '', {'allowance': <uint64 0>})" },
    { { "grid", "invite" }, "Invite 0 1 true" },
    { { "grid", "invite", "--lifetime", "1h" }, "Invite 3600 1 true" },
    { { "grid", "invite", "--no-grant" }, "Invite 0 1 false" },
    { { "grid", "invite", "--uses", "30" }, "Invite 0 30 false" },
    { { "grid", "invite", "--uses", "30", "--grant" }, "Invite 0 30 true" },
    { { "grid", "join", "infinity:abc", "--node-name=elm" },
      "JoinGrid ('infinity:abc', 'elm', false)" },
    { { "grid", "join", "infinity:abc", "--force" }, "JoinGrid ('infinity:abc', '', true)" },
    { { "grid", "join", "k4xm-2f7q-9hte" }, "JoinGrid ('infinity:abcdef', '', false)" },
    { { "grid", "leave" }, "LeaveGrid (false,)" },
    { { "grid", "leave", "--force" }, "LeaveGrid (true,)" },
    { { "grid", "remove", "elm" }, "RemoveMember ('elm',)" },
    { { "peers", "add", "10.0.0.7:7848" }, "AddPeerAddress ('10.0.0.7:7848',)" },
    { { "host", "start" }, "SetPolicy ({'hosting': <true>},)" },
    { { "host", "stop" }, "SetPolicy ({'hosting': <false>},)" },
    { { "host", "set", "--price", "0.25" }, "SetPolicy ({'price': <uint64 250000>},)" },
    { { "host", "set", "--slots=0" }, "SetPolicy ({'slots': <uint32 0>},)" },
    { { "host", "set", "--memory=16M" }, "SetPolicy ({'memory-bytes': <uint64 16777216>},)" },
    { { "host", "set", "--max-time=2h" }, "SetPolicy ({'max-seconds': <uint32 7200>},)" },
    { { "host", "set", "--offers=gmx,octave" }, "SetPolicy ({'offers': <'gmx,octave'>},)" },
    { { "host", "set", "--offers=" }, "SetPolicy ({'offers': <''>},)" },
    { { "host", "stop-lease", "abc" }, "StopLease ('abc',)" },
    { { "connect" }, "Connect ()" },
    { { "disconnect" }, "Disconnect ('',)" },
    { { "disconnect", "--finish" }, "Disconnect ('finish',)" },
    { { "identity", "lock", "--stop" }, "Lock ('stop',)" },
    { { "identity", "create", "--no-passphrase", "--name=elm" }, "Register ('elm', '')" },
    { { "host", "pause" }, "Pause ('resumed', 0, '')" },
    { { "host", "pause", "1h", "--stop" }, "Pause ('time', 3600, 'stop')" },
    { { "host", "pause", "tomorrow" }, "Pause ('tomorrow', 0, '')" },
    { { "host", "resume" }, "Resume ()" },
    { { "host", "history", "--limit=7" }, "ListPastLeases 0 7" },
    { { "host", "history", "--days=3" }, "GetEarnings 3" },
    { { "host", "set", "--hours=sat 22:00-6:00" },
      "SetPolicy ({'hours': <[(uint32 6, uint32 1320, uint32 1440), (7, 0, 360)]>},)" },
    { { "host", "set", "--idle-minutes=5" }, "SetPolicy ({'idle-minutes': <uint32 5>},)" },
    { { "host", "set", "--mains-only=yes" }, "SetPolicy ({'mains-only': <true>},)" },
    { { "host", "set", "--submitters=listed" }, "SetPolicy ({'submitters': <'listed'>},)" },
    { { "host", "set", "--allow=" }, "SetPolicy ({'allowed': <@as []>},)" },
    { { "results", "sum-1", "--to", "/tmp/x/../y" },
      "Export ('sum-1', [], '/tmp/y', false, 'copy')" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, cases[i].arguments);
      inf_cli_run_wait (run);
      g_assert_cmpstr (run->status == 0 ? "" : run->err->str, ==, "");
      g_assert_cmpuint (fixture->fake->calls->len, >, 0);
      g_assert_cmpstr (fixture->fake->calls->pdata[fixture->fake->calls->len - 1], ==,
                       cases[i].call);
    }
}

static void
test_usage (Fixture *fixture, gconstpointer data)
{
  const char *const wrong[][8] = { { "burn" },
                                   { "grid" },
                                   { "grid", "create" },
                                   { "grid", "create", "a", "b" },
                                   { "grid", "create", "a", "--grnt", "1" },
                                   { "grid", "invite", "--lifetime", "0" },
                                   { "grid", "invite", "--uses", "0" },
                                   { "host", "set" },
                                   { "host", "set", "--slots=-4" },
                                   { "host", "set", "--slots=many" },
                                   { "peers", "add" },
                                   { "jobs", "--all", "--state", "done" },
                                   { "jobs", "--state", "asleep" },
                                   { "results", "--verify" },
                                   { "results", "a", "--force" },
                                   { "results", "a", "b" },
                                   { "results", "a", "--verify", "--to", "b" },
                                   { "run" },
                                   { "run", "--nodes", "x", "taskadd" },
                                   { "run", "taskadd", "--nodes", "4" },
                                   { "files", "get" },
                                   { "credits", "history", "--limit=-1" },
                                   { "completion", "csh" },
                                   { "help", "burn" },
                                   { "--frobnicate" },
                                   { "job", "show", "\xff" } };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, wrong[i]);
      inf_cli_run_wait (run);
      int wanted = g_str_equal (wrong[i][0], "run") ? 125 : 2;
      if (run->status != wanted || run->out->len || !g_str_has_prefix (run->err->str, "infinity: "))
        g_error ("case %u: status %d, “%s”, “%s”", i, run->status, run->out->str, run->err->str);
    }
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

/* Invalid amounts are rejected before infinityd is called. */
static void
test_amounts (Fixture *fixture, gconstpointer data)
{
  const char *const wrong[][8] = { { "grid", "create", "a", "--grant=much" },
                                   { "host", "set", "--price=1.2345678" },
                                   { "host", "set", "--memory=big" },
                                   { "host", "set", "--max-time=soon" } };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run_start (fixture->dir, wrong[i]);
      inf_cli_run_wait (run);
      g_assert_cmpint (run->status, ==, 2);
      inf_cli_assert_contains (run->err->str, "is not a");
    }
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

static void
test_limits_too_small_for_a_job (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) memory = inf_cli_run (fixture->dir, "host", "set", "--memory=1K", NULL);
  g_autoptr (InfCliRun) disk = inf_cli_run (fixture->dir, "host", "set", "--disk=1K", NULL);

  g_assert_cmpint (memory->status, ==, 1);
  g_assert_cmpstr (memory->err->str, ==, "infinity: --memory must be at least 16M\n");
  g_assert_cmpint (disk->status, ==, 1);
  g_assert_cmpstr (disk->err->str, ==, "infinity: --disk must be at least 1M\n");
  g_assert_cmpuint (fixture->fake->calls->len, ==, 0);
}

static void
test_errors (Fixture *fixture, gconstpointer data)
{
  const struct
  {
    InfError code;
    int status;
  } cases[]
      = { { INF_ERROR_FAILED, 1 },    { INF_ERROR_NOT_FOUND, 1 },   { INF_ERROR_DENIED, 1 },
          { INF_ERROR_EXPIRED, 1 },   { INF_ERROR_UNREACHABLE, 3 }, { INF_ERROR_TIMED_OUT, 1 },
          { INF_ERROR_NO_CREDITS, 5 } };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autoptr (InfCliRun) run = NULL;

      g_clear_error (&fixture->fake->failure);
      fixture->fake->failure
          = g_error_new_literal (INF_ERROR, cases[i].code, "the \x1b[31minvite is spent");
      run = inf_cli_run (fixture->dir, "grid", "join", "infinity:abc", NULL);
      g_assert_cmpint (run->status, ==, cases[i].status);
      g_assert_cmpstr (run->err->str, ==, "infinity: the \\x1b[31minvite is spent\n");
      g_assert_cmpstr (run->out->str, ==, "");
    }
}

static const char *const join[] = { "grid", "join", NULL };

static void
test_join_reads_standard_input (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run_start_with_input (fixture->dir, "infinity:abc\n", join);

  inf_cli_run_wait (run);
  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "JoinGrid ('infinity:abc', '', false)"));
  inf_cli_assert_contains (run->err->str, "will run the other members' jobs");
}

static gboolean
has_prompted (gpointer run)
{
  return strstr (((InfCliRun *)run)->out->str, "Invite code or token: ") != NULL;
}

static gboolean
has_asked_to_join (gpointer run)
{
  return strstr (((InfCliRun *)run)->out->str, "Join the grid 'lab', invited by oak? [Y/n] ")
         != NULL;
}

static InfCliRun *
type_token (Fixture *fixture, const char *keys, const char *answer)
{
  InfCliRun *run = inf_cli_run_start_on_terminal (fixture->dir, 80, NULL, join);

  inf_cli_run_wait_for (run, has_prompted, run);
  g_assert_cmpint (write (run->terminal, keys, strlen (keys)), >, 0);
  if (answer)
    {
      inf_cli_run_wait_for (run, has_asked_to_join, run);
      g_assert_cmpint (write (run->terminal, answer, strlen (answer)), >, 0);
    }
  inf_cli_run_wait (run);
  return run;
}

static void
test_join_prompts (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) interrupted = type_token (fixture, "infi\003", NULL);
  g_autoptr (InfCliRun) declined = type_token (fixture, "infinity:no\n", "n\n");
  g_autoptr (InfCliRun) run = type_token (fixture, "infinity:abc\n", "\n");

  g_assert_cmpint (declined->status, ==, 1);
  g_assert_false (inf_fake_node_was_called (fixture->fake, "JoinGrid ('infinity:no', '', false)"));
  inf_cli_assert_contains (interrupted->out->str,
                           "cannot read the invite code or token: interrupted");
  g_assert_null (strstr (run->out->str, "infinity:abc"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "JoinGrid ('infinity:abc', '', false)"));
}

/* The prompt reads Ctrl+C as a key, so the terminal sends no signal to the shell. */
static void
test_prompt_ends_a_shell_loop (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) shell = inf_cli_run_start_script (
      fixture->dir, "for i in 1 2; do \"$INFINITY_PROGRAM\" grid join; exit; done");

  inf_cli_run_wait_for (shell, has_prompted, shell);
  g_assert_cmpint (write (shell->terminal, "\003", 1), ==, 1);
  inf_cli_run_wait (shell);
  g_assert_cmpint (shell->status, ==, -SIGINT);
}

static void
test_join_hides_the_invite (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "grid", "join", "--node-name", "elm", "infinity:abc", NULL };
  g_autoptr (InfCliRun) run = inf_cli_run_start_on_terminal (fixture->dir, 80, NULL, arguments);
  g_autofree char *path
      = g_strdup_printf ("/proc/%s/cmdline", g_subprocess_get_identifier (run->process));
  g_autofree char *words = NULL;
  gsize size_bytes;

  inf_cli_run_wait_for (run, has_asked_to_join, run);
  g_assert_true (g_file_get_contents (path, &words, &size_bytes, NULL));
  g_assert_nonnull (memmem (words, size_bytes, "join", strlen ("join")));
  g_assert_null (memmem (words, size_bytes, ":abc", strlen (":abc")));
  g_assert_cmpint (write (run->terminal, "\n", 1), ==, 1);
  inf_cli_run_wait (run);
  g_assert_true (
      inf_fake_node_was_called (fixture->fake, "JoinGrid ('infinity:abc', 'elm', false)"));
}

static void
test_invite_prints_the_token_alone (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "grid", "invite", NULL);

  g_assert_cmpstr (run->out->str, ==, "infinity:abcdef\n");
  inf_cli_assert_contains (run->err->str, "--address");
  inf_cli_assert_contains (run->err->str, "2023-11-14 22:13:20");
}

static void
test_host_show (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) text = inf_cli_run (fixture->dir, "host", "show", NULL);
  g_autoptr (InfCliRun) json = inf_cli_run (fixture->dir, "host", "show", "--json", NULL);
  g_autoptr (JsonNode) node = json_from_string (json->out->str, NULL);

  g_assert_cmpstr (text->out->str, ==,
                   "State:                paused until 2023-11-14 22:13:20\n"
                   "Accepts jobs:         no\n"
                   "Slots:                4\n"
                   "Memory:               75% of physical memory\n"
                   "Whole-node price:     0.002\n"
                   "Maximum job time:     unlimited\n"
                   "Grace period (s):     30\n"
                   "Submitter timeout:    1m00s\n"
                   "Offered programs:     none\n"
                   "Shared GPUs:          none\n"
                   "Disk:                 25% of the disk\n"
                   "Upload per second:    unlimited\n"
                   "Download per second:  unlimited\n"
                   "Transfer per month:   unlimited\n"
                   "Hours:                mon 9:00-18:00\n"
                   "Idle minutes:         not required\n"
                   "Only on AC power:     yes\n"
                   "CPU threshold (%):    none\n"
                   "Submitters:           all\n"
                   "Jobs when paused:     suspend\n"
                   "Inhibit suspend:      yes\n"
                   "Direct sockets:       yes\n"
                   "Managed:              no\n"
                   "Internet access:      none\n"
                   "Supernode:            auto\n"
                   "Relay:                yes\n"
                   "Public address:       automatic\n"
                   "Hold others' jobs:    yes\n"
                   "Standby:              auto\n");
  g_assert_cmpint (json_object_get_int_member (json_node_get_object (node), "price"), ==, 2000);
}

static void
test_host_set_errors (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) malformed = inf_cli_run (fixture->dir, "host", "set", "--slots=x", NULL);
  g_autoptr (InfCliRun) large = inf_cli_run (fixture->dir, "host", "set", "--slots=2000", NULL);

  g_assert_cmpint (malformed->status, ==, 2);
  g_assert_cmpint (large->status, ==, 1);
  g_assert_nonnull (strstr (large->err->str, "1024"));
}

static void
test_job_cancel (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "job", "cancel", "a", "b", NULL);

  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Cancel a"));
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Cancel b"));
}

/* A job that fails to cancel must not prevent the others from being cancelled. */
static void
test_job_cancel_continues_after_error (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->failure = g_error_new_literal (INF_ERROR, INF_ERROR_FAILED, "not now");
  run = inf_cli_run (fixture->dir, "job", "cancel", "a", "b", NULL);
  g_assert_cmpint (run->status, ==, 1);
  g_assert_cmpstr (run->err->str, ==, "infinity: not now\n");
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Cancel b"));
}

static void
test_help (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) overview = inf_cli_run (fixture->dir, "--help", NULL);
  g_autoptr (InfCliRun) group = inf_cli_run (fixture->dir, "grid", "--help", NULL);
  g_autoptr (InfCliRun) one = inf_cli_run (fixture->dir, "help", "grid", "join", NULL);
  g_autoptr (InfCliRun) same = inf_cli_run (fixture->dir, "grid", "join", "--help", NULL);
  g_autoptr (InfCliRun) version = inf_cli_run (fixture->dir, "--version", NULL);

  inf_cli_assert_contains (overview->out->str, "credits");
  inf_cli_assert_contains (group->out->str, "remove MEMBER");
  g_assert_null (strstr (group->out->str, "credits"));
  g_assert_cmpstr (one->out->str, ==, same->out->str);
  inf_cli_assert_contains (one->out->str, "infinity grid join [OPTION…] [INVITE]");
  g_assert_true (g_str_has_prefix (version->out->str, "infinity "));
  g_assert_cmpint (overview->status + group->status + one->status + same->status + version->status,
                   ==, 0);
}

static void
test_completes_from_the_node (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  /* Names with shell metacharacters or a leading dash must not be offered. */
  inf_fake_node_take (&fixture->fake->peers,
                      g_variant_new_parsed ("[{'id': <'aaaa'>, 'name': <'oak'>},"
                                            " {'id': <'bbbb'>, 'name': <'$(reboot)'>},"
                                            " {'id': <'cccc'>, 'name': <'-rf'>},"
                                            " {'id': <'dddddddddddddddd'>, 'name': <''>}]"));
  run = inf_cli_run (fixture->dir, "complete", "peers", "", NULL);
  g_assert_cmpstr (run->out->str, ==, "add\noak\ndddddddddd\n");
}

static void
test_completes_tasks (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) all = NULL, one = NULL;

  all = inf_cli_run (fixture->dir, "complete", "run", "--nodes", "4", "task", NULL);
  one = inf_cli_run (fixture->dir, "complete", "run", "--nodes=4", "--wait", "taskm", NULL);
  g_assert_cmpstr (all->out->str, ==, "taskadd\ntaskmult\n");
  g_assert_cmpstr (one->out->str, ==, "taskmult\n");
}

static void
test_bash_completion_script (Fixture *fixture, gconstpointer data)
{
  const char *const shells[] = { "bash", "zsh", "fish" };
  g_autoptr (GSubprocess) bash = NULL;
  g_autofree char *out = NULL;

  for (guint i = 0; i < G_N_ELEMENTS (shells); i++)
    {
      g_autoptr (InfCliRun) run = inf_cli_run (fixture->dir, "completion", shells[i], NULL);
      inf_cli_assert_contains (run->out->str, "infinity complete");
      g_assert_cmpint (run->status, ==, 0);
    }
  bash = g_subprocess_new (
      G_SUBPROCESS_FLAGS_STDOUT_PIPE, NULL, "bash", "--norc", "-c",
      "infinity() { \"$INFINITY_PROGRAM\" \"$@\"; }; eval \"$(infinity completion bash)\";"
      "COMP_WORDS=(infinity grid jo) COMP_CWORD=2; _infinity; echo \"${COMPREPLY[@]}\"",
      NULL);
  g_assert_nonnull (bash);
  g_assert_true (g_subprocess_communicate_utf8 (bash, NULL, NULL, &out, NULL, NULL));
  g_assert_cmpstr (out, ==, "join\n");
}

static void
test_full_output_is_a_failure (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GSubprocess) process
      = g_subprocess_new (G_SUBPROCESS_FLAGS_STDERR_PIPE, NULL, "sh", "-c",
                          "\"$INFINITY_PROGRAM\" help >/dev/full", NULL);
  g_autofree char *err = NULL;

  g_assert_true (g_subprocess_communicate_utf8 (process, NULL, NULL, NULL, &err, NULL));
  g_assert_cmpint (g_subprocess_get_exit_status (process), ==, 1);
  inf_cli_assert_contains (err, "cannot write");
}

/* As in `infinity status --json | head -1`. */
static void
test_closed_pipe_is_silent (Fixture *fixture, gconstpointer data)
{
  const char *const arguments[] = { "status", "--json", NULL };
  g_autoptr (InfCliRun) run = inf_cli_run_start_unread (fixture->dir, arguments);

  inf_cli_run_wait (run);
  g_assert_cmpstr (run->err->str, ==, "");
  g_assert_cmpint (run->status, ==, -SIGPIPE);
}

static void
hang_up (InfFakeNode *fake)
{
  g_dbus_server_stop (fake->server);
  inf_fake_node_hang_up (fake);
}

static void
test_daemon_stop (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  fixture->fake->on_quit = hang_up;
  run = inf_cli_run (fixture->dir, "daemon", "stop", NULL);
  g_assert_cmpstr (run->err->str, ==, "");
  g_assert_cmpint (run->status, ==, 0);
  g_assert_true (inf_fake_node_was_called (fixture->fake, "Quit ()"));
}

static void
test_daemon_stop_lists_jobs (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfCliRun) run = NULL;

  inf_fake_node_take (&fixture->fake->job_list,
                      g_variant_new_parsed ("[{'name': <'sum-1'>, 'state': <'running'>},"
                                            " {'name': <'sum-2'>, 'state': <'queued'>},"
                                            " {'name': <'sum-3'>, 'state': <'saving'>}]"));
  fixture->fake->on_quit = hang_up;
  run = inf_cli_run (fixture->dir, "daemon", "stop", NULL);
  g_assert_cmpstr (run->err->str, ==,
                   "Stopping running jobs: sum-1\n"
                   "2 jobs will resume when infinityd starts again.\n");
}

#define ADD(name, function)                                                                        \
  g_test_add ("/cli/commands/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("status", test_status);
  ADD ("status-json", test_status_json);
  ADD ("status-shows-blocked-reason", test_status_shows_blocked_reason);
  ADD ("calls", test_calls);
  ADD ("usage", test_usage);
  ADD ("amounts", test_amounts);
  ADD ("limits-too-small-for-a-job", test_limits_too_small_for_a_job);
  ADD ("errors", test_errors);
  ADD ("invite-prints-the-token-alone", test_invite_prints_the_token_alone);
  ADD ("join-reads-standard-input", test_join_reads_standard_input);
  ADD ("join-prompts", test_join_prompts);
  ADD ("prompt-ends-a-shell-loop", test_prompt_ends_a_shell_loop);
  ADD ("join-hides-the-invite", test_join_hides_the_invite);
  ADD ("host-show", test_host_show);
  ADD ("host-show-lists-held-jobs", test_host_show_lists_held_jobs);
  ADD ("commands-report-the-standby", test_commands_report_the_standby);
  ADD ("host-set-errors", test_host_set_errors);
  ADD ("job-cancel", test_job_cancel);
  ADD ("job-cancel-continues-after-error", test_job_cancel_continues_after_error);
  ADD ("help", test_help);
  ADD ("completes-from-the-node", test_completes_from_the_node);
  ADD ("completes-tasks", test_completes_tasks);
  ADD ("bash-completion-script", test_bash_completion_script);
  ADD ("full-output-is-a-failure", test_full_output_is_a_failure);
  ADD ("closed-pipe-is-silent", test_closed_pipe_is_silent);
  ADD ("daemon-stop", test_daemon_stop);
  ADD ("daemon-stop-lists-jobs", test_daemon_stop_lists_jobs);
  return g_test_run ();
}
