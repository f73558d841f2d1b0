#include "tests/system/fixture/grid-checks.h"
#include "tests/system/fixture/grid-views.h"

#include <string.h>

/* A grid that outlives its founder: administrators, backups and the recovery key. */

#define GRANT_UCREDITS 100000000

typedef struct
{
  Grid *grid;
  const char *host;
  const char *name;
  const char *role; /* NULL if it must not be listed */
  gint64 granted_ucredits;
} Expected;

static gboolean
lists_member (gpointer data)
{
  Expected *expected = data;
  g_autoptr (JsonNode) members
      = grid_json (expected->grid, expected->host, "grid", "members", NULL);
  JsonObject *member = grid_find (members, "name", expected->name);

  if (!member || !expected->role)
    return !member && !expected->role;
  return g_str_equal (json_object_get_string_member (member, "role"), expected->role)
         && json_object_get_int_member (member, "granted") == expected->granted_ucredits;
}

static void
await_member (Grid *grid, const char *host, const char *name, const char *role, guint n_grants)
{
  Expected expected = { grid, host, name, role, n_grants * GRANT_UCREDITS };
  g_autofree char *text = g_strdup_printf ("%s lists %s as %s", host, name, role ? role : "gone");

  grid_poll (lists_member, &expected, GRID_TIMEOUT_MS, text);
}

/* Saves the recovery key as /tmp/key on every host. */
static Grid *
start_with_members (guint n_hosts, guint n_joined)
{
  Grid *grid = grid_new (n_hosts);
  g_autoptr (GridResult) created = grid_call (grid, "oak", "grid", "create", "test", "--node-name",
                                              "oak", "--grant", "100", NULL);

  for (guint i = 1; i <= n_hosts; i++)
    grid_write (grid, grid_host (grid, i), "key", created->out);
  for (guint i = 2; i <= n_joined; i++)
    {
      grid_join (grid, grid_host (grid, i));
      grid_await_peer_state (grid, "oak", grid_host (grid, i), "alive");
    }
  return grid;
}

static void
join_through (Grid *grid, const char *administrator, const char *host)
{
  g_autoptr (GridResult) invite = grid_call (grid, administrator, "grid", "invite", NULL);

  g_assert_cmpint (invite->status, ==, 0);
  grid_must (grid, host, "grid", "join", g_strchomp (invite->out), "--node-name", host, NULL);
}

static void
test_founder_is_off (void)
{
  g_autoptr (Grid) grid = start_with_members (4, 3);

  grid_refused (grid, 1, "only ", "elm", "grid", "invite", NULL);
  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_must (grid, "oak", "grid", "appoint", "elm", NULL);
  grid_assert_prints_on (grid, "elm", "await 'infinity grid invite >/dev/null 2>&1'", "");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  join_through (grid, "elm", "fir");
  grid_refused (grid, 1, "only the recovery key", "elm", "grid", "remove", "oak", NULL);
  grid_refused (grid, 1, "only the founder", "elm", "grid", "appoint", "fir", NULL);
  grid_refused (grid, 1, "only the founder", "elm", "credits", "grant", "elm", "1", NULL);

  /* ash has missed both the appointment and the admission, and no administrator is online. */
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "ash", "fir", "alive");
  grid_await_peer_state (grid, "fir", "ash", "alive");
  await_member (grid, "ash", "fir", "member", 1);

  grid_must (grid, "elm", "grid", "remove", "ash", NULL);
  grid_await_peer_state (grid, "fir", "ash", "unknown");
  await_member (grid, "oak", "ash", NULL, 0);
  grid_must (grid, "ash", "grid", "leave", "--force", NULL);
  g_autofree char *token = grid_invite (grid);
  g_autoptr (GridResult) joined
      = grid_call (grid, "ash", "grid", "join", token, "--node-name", "elm", NULL);
  g_assert_nonnull (strstr (joined->err, "as 'elm-2'"));
  g_assert_nonnull (strstr (joined->err, "grid remove elm"));
  await_member (grid, "fir", "elm-2", "member", 1);
}

static void
test_restored_backup (void)
{
  g_autoptr (Grid) grid = start_with_members (4, 1);

  grid_assert_prints (grid, "cp $INFINITY_HOME/membership backup", "");
  grid_join (grid, "elm");
  grid_join (grid, "ash");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_assert_prints (grid, "cp backup $INFINITY_HOME/membership", "");
  grid_join (grid, "fir");
  grid_await_views (grid, "oak", "elm ash fir", "alive", GRID_TIMEOUT_MS);
  grid_await_views (grid, "ash", "elm fir", "alive", GRID_TIMEOUT_MS);

  /* elm and fir were each the first node that joined after the backup. */
  grid_must (grid, "oak", "grid", "remove", "fir", NULL);
  grid_await_peer_state (grid, "ash", "fir", "unknown");
  g_autofree char *state = grid_peer_state (grid, "ash", "elm");
  g_assert_cmpstr (state, !=, "unknown");
  grid_must (grid, "oak", "grid", "remove", "elm", NULL);
  grid_await_peer_state (grid, "ash", "elm", "unknown");
}

/* The thief uses a copy of its state to make elm and ash each believe that the other was removed.
 */
static void
remove_each_for_the_other (Grid *grid)
{
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_assert_prints (grid, "cp $INFINITY_HOME/membership backup", "");
  grid_must (grid, "oak", "grid", "remove", "elm", NULL);
  await_member (grid, "ash", "elm", NULL, 0);
  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_assert_prints (grid, "cp backup $INFINITY_HOME/membership", "");
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  await_member (grid, "elm", "ash", NULL, 0);
  grid_must (grid, "elm", "daemon", "stop", NULL);
  await_member (grid, "ash", "elm", NULL, 0);
}

static void
test_stolen_founder (void)
{
  g_autoptr (Grid) grid = start_with_members (4, 3);

  grid_await_peer_state (grid, "elm", "ash", "alive");
  grid_must (grid, "oak", "credits", "grant", "ash", "100", NULL);
  await_member (grid, "elm", "ash", "member", 2);
  grid_assert_prints_on (grid, "elm", "date '+%F %T.%6N' >stolen", "");
  grid_join (grid, "fir");
  grid_must (grid, "fir", "daemon", "stop", NULL);
  grid_must (grid, "oak", "grid", "appoint", "fir", NULL);
  grid_must (grid, "oak", "credits", "grant", "ash", "500", NULL);
  await_member (grid, "elm", "fir", "administrator", 1);
  remove_each_for_the_other (grid);

  grid_assert_prints_on (grid, "elm", "tr a-z b-za </tmp/key | infinity grid dismiss oak; echo $?",
                         "*not the recovery key*1\n");
  grid_assert_prints_on (grid, "elm", "infinity grid dismiss oak --since 1d </tmp/key",
                         "*joined after that time*");
  grid_assert_prints_on (grid, "elm",
                         "infinity grid remove oak --recovery --since \"$(cat stolen)\" </tmp/key",
                         "Removed oak*admission of fir*removal of ash*");
  grid_await_peer_state (grid, "ash", "elm", "alive");
  await_member (grid, "ash", "oak", NULL, 0);
  await_member (grid, "ash", "fir", NULL, 0);
  await_member (grid, "ash", "ash", "member", 2);
  grid_await_peer_state (grid, "elm", "oak", "unknown");

  grid_assert_prints_on (grid, "ash", "infinity grid appoint elm --recovery </tmp/key",
                         "elm can now*");
  await_member (grid, "elm", "elm", "administrator", 1);
  grid_must (grid, "elm", "credits", "grant", "ash", "100", NULL);
  await_member (grid, "ash", "ash", "member", 3);
  grid_must (grid, "ash", "run", "--host", "elm", "--time-limit", "1m", "true", NULL);
  grid_must (grid, "fir", "grid", "leave", "--force", NULL);
  join_through (grid, "elm", "fir");
  await_member (grid, "ash", "fir", "member", 1);
  for (guint i = 1; i <= 3; i++)
    grid_assert_prints_on (grid, grid_host (grid, i), "grep -rlsFf /tmp/key $INFINITY_HOME", "");
}

static void
test_dismissal_ends_invites (void)
{
  g_autoptr (Grid) grid = start_with_members (3, 2);
  g_autofree char *token = grid_invite (grid);

  grid_assert_prints_on (grid, "elm", "infinity grid dismiss oak </tmp/key", "oak is no longer*");
  await_member (grid, "oak", "oak", "member", 1);
  grid_refused (grid, 1, "only administrators", "ash", "grid", "join", token, NULL);
  grid_await_peer_state (grid, "elm", "oak", "alive");
}

static void
await_removal (Grid *grid, const char *host)
{
  grid_assert_prints_on (grid, host,
                         "await 'infinity status --json | grep -qE \"removed. ?: ?true\"'", "");
}

static void
test_removed_founder (void)
{
  g_autoptr (Grid) grid = start_with_members (3, 2);
  g_autofree char *token = grid_invite (grid);
  const char *reason = "this node was removed from the grid; leave it";

  grid_assert_prints (grid, "infinity credits grant oak 1000", "Granted 1,000 credits to oak.*");
  await_member (grid, "elm", "oak", "founder", 11);
  /* The error names a time that works. */
  grid_assert_prints_on (grid, "elm",
                         "infinity grid remove oak --recovery --since 2d </tmp/key 2>err\n"
                         "since=$(grep ^hint: err | cut -d \"'\" -f 2)\n"
                         "await '[ $(date +%s) -ge $(date -d \"$since\" +%s) ]'\n"
                         "infinity grid remove oak --recovery --since \"$since\" </tmp/key",
                         "Removed oak*no administrator*grid appoint NAME --recovery*");
  await_removal (grid, "oak");
  grid_assert_prints (grid, "infinity status 2>&1 | grep ^Grid:", "* test (removed)\n");
  grid_refused (grid, 1, reason, "oak", "grid", "invite", NULL);
  grid_refused (grid, 1, reason, "oak", "grid", "invite", "--revoke", NULL);
  grid_refused (grid, 1, reason, "oak", "grid", "appoint", "elm", NULL);
  grid_refused (grid, 1, reason, "oak", "grid", "remove", "elm", NULL);
  grid_refused (grid, 1, reason, "oak", "grid", "join", token, NULL);
  grid_refused (grid, 1, reason, "oak", "credits", "grant", "elm", "1", NULL);
  grid_refused (grid, 125, reason, "oak", "run", "true", NULL);
  grid_assert_prints (grid, "infinity credits grant elm 1 --recovery </tmp/key", "*was removed*");
  grid_must (grid, "oak", "grid", "leave", "--force", NULL);
}

/* The thief has removed the only other member, which takes the grid back. */
static void
test_recovery_on_removed_node (void)
{
  g_autoptr (Grid) grid = start_with_members (3, 2);

  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "oak", "grid", "remove", "elm", NULL);
  grid_must (grid, "elm", "daemon", "start", NULL);
  await_removal (grid, "elm");
  grid_assert_prints_on (grid, "elm", "infinity grid remove oak --recovery --force </tmp/key",
                         "Removed oak*");
  grid_assert_prints_on (grid, "elm", "infinity grid appoint elm --recovery </tmp/key",
                         "elm can now*");
  join_through (grid, "elm", "ash");
}

/* elm is off while ash joins. */
static void
test_recovery_on_stale_node (void)
{
  g_autoptr (Grid) grid = start_with_members (3, 2);

  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_join (grid, "ash");
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_assert_prints_on (grid, "elm", "infinity grid dismiss oak </tmp/key; echo $?",
                         "*may be out of date*--force*1\n");
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "ash", "daemon", "start", NULL);
  grid_assert_prints_on (grid, "elm",
                         "infinity grid dismiss oak --since \"$(date '+%F %T.%6N')\" </tmp/key",
                         "*admission of 'ash' is dated before*");
  grid_assert_prints_on (grid, "elm", "infinity grid dismiss oak </tmp/key", "*oak is no longer*");
  await_member (grid, "ash", "oak", "member", 1);
  await_member (grid, "elm", "ash", "member", 1);

  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_assert_prints_on (grid, "elm", "infinity grid remove oak --recovery --force </tmp/key",
                         "Removed oak*");
}

/* Checks the output of `infinity ARGUMENTS`, followed by its exit status in brackets. */
static void
check_command (Grid *grid, const char *host, const char *arguments, const char *pattern)
{
  g_autofree char *script = g_strdup_printf ("infinity %s 2>&1; printf '[%%s]' $?", arguments);

  grid_assert_prints_on (grid, host, script, pattern);
}

static void
test_remote_management (void)
{
  g_autoptr (Grid) grid = start_with_members (3, 3);

  check_command (grid, "oak", "host --on all pause", "Skipped ash, elm, oak: not managed*[1]");
  grid_must (grid, "ash", "host", "set", "--managed", "yes", NULL);
  check_command (grid, "elm", "host --on ash pause", "*ash: only administrators*[1]");
  check_command (grid, "elm", "status --on ash", "*ash: only administrators*[1]");
  check_command (grid, "oak", "host --on ash set --slots 1 --internet yes",
                 "*only a node's owner can change 'internet'*[1]");
  check_command (grid, "oak", "host --on ash stop-lease zzz", "*no lease id*[1]");
  check_command (grid, "oak", "host --on ash resume", "ash: done*[0]");
  check_command (grid, "oak", "host --on ash set --idle-minutes 0", "ash: done*[0]");
  check_command (grid, "ash", "host history --changes", "No administrator*[0]");

  g_autoptr (JsonNode) status = grid_json (grid, "oak", "status", NULL);
  g_autofree char *change
      = g_strdup_printf ("*%s*--hours always --idle-minutes 0*", grid_text (status, "id"));
  grid_must (grid, "ash", "host", "set", "--slots", "9", NULL);
  check_command (grid, "oak", "host --on ash set --slots 1024", "*ash: it has only * core*[1]");
  check_command (grid, "oak", "host --on ash set --memory 900T", "*only * of memory*[1]");
  check_command (grid, "oak", "host --on ash set --disk 900T", "*only * of disk space*[1]");
  check_command (grid, "oak", "host --on ash set --slots 8 --hours always --idle-minutes 0",
                 "*[0]");
  check_command (grid, "ash", "host history --changes --json", change);

  check_command (grid, "oak", "host --on all set --slots 7 --price 0 --memory 1G --hours mon-sun",
                 "ash: done*Skipped elm, oak*[0]");
  check_command (grid, "oak", "host show --on ash", "*Slots: * 7\n*[0]");
  check_command (grid, "oak", "host --on=all show", "NODE*\nash * 7 *[0]");
  check_command (grid, "oak", "status --on all", "NODE*VERSION*\nash *[0]");
  check_command (grid, "oak", "status --on ash --json | grep balance", "[1]");
  check_command (grid, "oak", "host --on all stop-lease 1234567", "*at least 8 characters*");

  grid_must (grid, "ash", "host", "pause", NULL);
  check_command (grid, "oak", "host --on ash pause 1s", "ash: done; state: paused*[0]");
  check_command (grid, "oak", "host --on ash resume", "*ash: its owner has paused it*[1]");
  check_command (grid, "oak", "host --on ash set --idle-minutes 0", "*state: paused*[0]");
  check_command (grid, "oak", "host --on ash pause", "*[0]");
  grid_must (grid, "ash", "host", "resume", NULL);
  check_command (grid, "oak", "host --on ash set --idle-minutes 0", "*state: ready*[0]");

  check_command (grid, "oak", "grid appoint elm", "*control managed nodes*[0]");
  await_member (grid, "ash", "elm", "administrator", 1);
  check_command (grid, "elm", "host --on ash pause 2h", "ash: done; state: paused*[0]");
  grid_must (grid, "ash", "host", "stop", NULL);
  check_command (grid, "elm", "host --on ash resume", "ash: done; state: sharing is off*[0]");
  check_command (grid, "oak", "grid dismiss elm </tmp/key", "*[0]");
  await_member (grid, "ash", "elm", "member", 1);
  check_command (grid, "elm", "host --on ash pause", "*only administrators*[1]");

  grid_must (grid, "ash", "host", "set", "--managed", "no", NULL);
  check_command (grid, "oak", "host --on ash leases", "Skipped ash: not managed*[1]");
  grid_must (grid, "ash", "daemon", "stop", NULL);
  check_command (grid, "oak", "status --on all", "*ash: off or not responding*[3]");
  check_command (grid, "ash", "host history --changes",
                 "*elm*resume\n*elm*pause for 2h*oak*set --slots 7 --memory 1*[0]");

  grid_must (grid, "elm", "host", "set", "--managed", "yes", NULL);
  grid_must (grid, "elm", "grid", "leave", "--force", NULL);
  check_command (grid, "elm", "host show | grep -i managed", "* no\n[0]");
}

static void
test_grid_jobs (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  g_autofree char *job = grid_submit (grid, "elm", "--name", "wave", "-n", "2", "--host", "oak,ash",
                                      "--time-limit", "10m", "sleep", "599.5", NULL);

  grid_await_state (grid, "elm", job, "running");
  grid_must (grid, "ash", "host", "set", "--managed", "yes", NULL);
  check_command (grid, "ash", "jobs --grid", "NAME*\nwave-1  elm * 2 *10 minutes*ash,oak\n[0]");
  check_command (grid, "ash", "jobs --grid --json | grep -E 'sleep|599[.]5'", "[1]");
  check_command (grid, "oak", "host --on ash leases --json | grep -E 'sleep|599[.]5'", "[1]");

  grid_signal_node (grid, "elm", SIGSTOP);
  check_command (grid, "ash", "jobs --grid", "*wave-1  elm*elm: off or not responding\n[3]");
  grid_signal_node (grid, "elm", SIGCONT);
  check_command (
      grid, "oak",
      "host --on ash leases -q | sed p | xargs -n1 -P2 infinity host --on ash stop-lease",
      "*ash: done*");
  check_command (grid, "ash", "host history --changes | grep -c stop-lease", "1\n[0]");
  check_command (grid, "ash", "host history", "*an administrator stopped it*[0]");
}

static void
test_decades_later (void)
{
  g_autoptr (Grid) grid = grid_start (3);
  const char *last_seen = "infinity grid members --columns name,last-seen-unix | grep '^ash  *2'";
  g_autofree char *save = g_strconcat (last_seen, " | tee seen", NULL);
  g_autofree char *compare = g_strconcat (last_seen, " | diff - seen", NULL);

  grid_must (grid, "ash", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "oak", "ash", "left");
  grid_assert_prints (grid, save, "ash *");
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_shift_clocks (grid, NULL, GRID_CLOCK_WALL, 20 * 365 * 24 * 3600);
  grid_restart_with_clocks (grid, "oak");
  grid_restart_with_clocks (grid, "elm");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_must (grid, "oak", "files", "list", "elm", NULL);
  grid_assert_prints (grid, compare, "");
}

static void
test_newer_peer (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_assert_prints_on (grid, "elm",
                         "infinity submit --name long --host oak --no-software /bin/sh -c "
                         "'echo began; sleep 1h' && await 'infinity job log long | grep began'",
                         "*began*");
  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_await_peer_state (grid, "oak", "elm", "left");
  grid_assert_prints_on (grid, "elm",
                         "INFINITY_LIBEXEC_DIR=\"$root/grid\" setsid "
                         "\"$root/tests/system/grid-newer-node\" >log 2>&1 &",
                         "");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_assert_prints (grid, "await 'infinity peers 2>&1 | grep cannot'", "*cannot work with elm*");
  grid_assert_prints (grid, "infinity status", "*cannot work with elm*");
  grid_assert_prints_on (grid, "elm", "await 'infinity peers 2>&1 | grep cannot'",
                         "*oak until that node*");
  grid_assert_prints_on (grid, "elm", "infinity status", "*cannot work with oak*");
  grid_assert_prints_on (grid, "elm", "await 'infinity jobs 2>/dev/null | grep waiting'",
                         "*waiting for oak; runs an older release*");
  grid_refused (grid, 125, "update this node", "oak", "run", "--host", "elm", "--no-software",
                "/bin/true", NULL);
  /* Either side may be the first to notice. */
  for (guint i = 0; i < 10; i++)
    {
      grid_assert_prints (grid, "infinity files list elm", "*update this node*");
      grid_assert_prints_on (grid, "elm", "infinity files list oak", "*update the peer*");
    }
}

static void
add_tests (void)
{
  g_test_add_func ("/system/administrators/remote-management", test_remote_management);
  g_test_add_func ("/system/administrators/grid-jobs", test_grid_jobs);
  g_test_add_func ("/system/administrators/decades-later", test_decades_later);
  g_test_add_func ("/system/administrators/newer-peer", test_newer_peer);
  g_test_add_func ("/system/administrators/founder-is-off", test_founder_is_off);
  g_test_add_func ("/system/administrators/restored-backup", test_restored_backup);
  g_test_add_func ("/system/administrators/stolen-founder", test_stolen_founder);
  g_test_add_func ("/system/administrators/recovery-on-stale-node", test_recovery_on_stale_node);
  g_test_add_func ("/system/administrators/removed-founder", test_removed_founder);
  g_test_add_func ("/system/administrators/recovery-on-removed-node",
                   test_recovery_on_removed_node);
  g_test_add_func ("/system/administrators/dismissal-ends-invites", test_dismissal_ends_invites);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
