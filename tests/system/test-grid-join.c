#include "tests/system/fixture/grid-checks.h"

#include "common/inf-base32.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-invite-store.h"
#include "discovery/identity/inf-invite.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <string.h>
#include <unistd.h>

/* Joining a grid: valid invites work, invalid ones get an explanation, and outsiders get no
 * information. */

#define NODE_PORT "7848"
/* The size of the checksum at the end of a token. */
#define INVITE_CHECK_SIZE_BYTES 4

static void
join_and_be_refused (Grid *grid, const char *host, const char *token, const char *message)
{
  g_autoptr (JsonNode) status = NULL;

  grid_refused (grid, 1, message, host, "grid", "join", token, "--node-name", host, NULL);
  status = grid_json (grid, host, "status", NULL);
  g_assert_cmpstr (grid_text (status, "grid"), ==, "");
}

static Grid *
start_with_founder (guint n_hosts)
{
  Grid *grid = grid_new (n_hosts);

  grid_create (grid, NULL);
  return grid;
}

static void
test_an_invite_works_once (void)
{
  g_autoptr (Grid) grid = start_with_founder (3);
  g_autofree char *token = grid_invite (grid);

  grid_refused (grid, 1, "created that grid", "oak", "grid", "join", token, NULL);
  grid_must (grid, "elm", "grid", "join", token, "--node-name", "elm", NULL);
  grid_await_peer_state (grid, "oak", "elm", "alive");
  join_and_be_refused (grid, "ash", token, "already been used");

  g_autofree char *withdrawn = grid_invite (grid);
  grid_must (grid, "oak", "grid", "invite", "--revoke", NULL);
  join_and_be_refused (grid, "ash", withdrawn, "has expired or was revoked");
}

/* Nodes join unattended, even if the founder starts last. */
static void
test_machines_join_by_a_file (void)
{
  g_autoptr (Grid) grid = start_with_founder (3);
  g_autoptr (GridResult) invite = grid_call (grid, "oak", "grid", "invite", "--uses", "2", NULL);
  const char *const others[] = { "elm", "ash" };

  grid_must (grid, "oak", "daemon", "stop", NULL);
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    {
      g_autofree char *script
          = g_strdup_printf ("umask 77; mkdir -p $INFINITY_HOME; echo '%s' > $INFINITY_HOME/invite",
                             g_strchomp (invite->out));
      g_assert_cmpint (lab_fixture_sh (grid->lab, others[i], script, NULL), ==, 0);
      grid_must (grid, others[i], "daemon", "start", NULL);
    }
  grid_must (grid, "oak", "daemon", "start", NULL);
  for (guint i = 0; i < G_N_ELEMENTS (others); i++)
    {
      grid_await_peer_state (grid, "oak", others[i], "alive");
      g_assert_cmpint (lab_fixture_sh (grid->lab, others[i],
                                       "while test -e $INFINITY_HOME/invite; do sleep 0.05; done",
                                       NULL),
                       ==, 0);
    }
}

static void
test_codes (void)
{
  g_autoptr (Grid) grid = start_with_founder (4);
  g_autoptr (GridResult) invite = grid_call (grid, "oak", "grid", "invite", "--uses", "3", NULL);
  g_autofree char *code = g_strndup (strstr (invite->err, "grid join ") + strlen ("grid join "),
                                     strlen (INF_INVITE_CODE_EXAMPLE));
  g_autofree char *by_name = g_strconcat (code, "@oak", NULL);
  g_autofree char *by_ipv6 = g_strconcat (code, "@[fd66::1]:" NODE_PORT, NULL);
  g_autofree char *bad_port = g_strconcat (code, "@oak:70000", NULL);
  /* The route for multicast leads to another interface than the one to oak. */
  g_autofree char *on_terminal = g_strdup_printf (
      "PATH=$PATH:/usr/sbin; ip link add side type veth peer name far && ip link set side up && "
      "ip address add 192.0.2.1/24 dev side && ip route add 239.0.0.0/8 dev side && "
      "echo y | script -qec 'infinity grid join %s' /dev/null",
      code);

  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "start", NULL);
  grid_assert_prints_on (
      grid, "elm", on_terminal,
      "*will run the other members' jobs*, invited by oak? [Y/n] *Joined the grid*");
  join_and_be_refused (grid, "ash", code + 1, "a code has 12 letters and digits");
  join_and_be_refused (grid, "ash", bad_port, "invalid address");
  grid_must (grid, "ash", "grid", "join", by_name, NULL);
  grid_assert_prints_on (grid, "oak",
                         "PATH=$PATH:/usr/sbin; ip address add fd66::1/64 dev eth0 nodad", "");
  grid_assert_prints_on (grid, "fir",
                         "PATH=$PATH:/usr/sbin; ip address add fd66::2/64 dev eth0 nodad", "");
  grid_must (grid, "fir", "grid", "join", by_ipv6, NULL);
  grid_await_peer_state (grid, "oak", "fir", "alive");
  /* The invite is used up. */
  grid_refused (grid, 3, "@ADDRESS", "fir", "grid", "join", code, NULL);
}

static gboolean
is_past (gpointer data)
{
  return g_get_real_time () > *(gint64 *)data;
}

static char *
invite_for_a_second (Grid *grid, gint64 *ret_expires_unix_us)
{
  g_autoptr (GridResult) result
      = grid_call (grid, "oak", "grid", "invite", "--lifetime", "1s", NULL);
  g_autoptr (InfInvite) invite = NULL;
  g_autoptr (GError) error = NULL;

  g_assert_cmpint (result->status, ==, 0);
  g_strchomp (result->out);
  invite = inf_invite_from_text (result->out, &error);
  g_assert_no_error (error);
  *ret_expires_unix_us = invite->expires_unix_us;
  return g_steal_pointer (&result->out);
}

static void
test_an_expired_invite (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  gint64 expires_unix_us;
  g_autofree char *token = invite_for_a_second (grid, &expires_unix_us);

  grid_poll (is_past, &expires_unix_us, GRID_TIMEOUT_MS, "the invite has expired");
  join_and_be_refused (grid, "elm", token, "has expired; ask for a new one");
}

/* Replaces bytes in a token and recomputes its checksum, which needs no secret. */
static char *
forge (const char *token, const void *old, const void *new, gsize size)
{
  g_autofree guint8 *bytes = NULL;
  g_autofree char *text = NULL;
  guint8 digest[INF_SHA256_SIZE_BYTES];
  guint8 *match;
  gsize n_bytes;

  bytes = inf_base32_decode (token + strlen (INF_INVITE_PREFIX), &n_bytes);
  g_assert_nonnull (bytes);
  n_bytes -= INVITE_CHECK_SIZE_BYTES;
  match = memmem (bytes, n_bytes, old, size);
  g_assert_nonnull (match);
  memcpy (match, new, size);
  inf_sha256_of_data (bytes, n_bytes, digest);
  memcpy (bytes + n_bytes, digest, INVITE_CHECK_SIZE_BYTES);
  text = inf_base32_encode (bytes, n_bytes + INVITE_CHECK_SIZE_BYTES);
  return g_strconcat (INF_INVITE_PREFIX, text, NULL);
}

static InfInvite *
parse (const char *token)
{
  g_autoptr (GError) error = NULL;
  InfInvite *invite = inf_invite_from_text (token, &error);

  g_assert_no_error (error);
  return invite;
}

/* The joining node accepts the altered expiry time, but the founder checks its own record. */
static void
test_an_invite_whose_expiry_was_altered (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  gint64 expires_unix_us;
  g_autofree char *token = invite_for_a_second (grid, &expires_unix_us);
  gint64 later_unix_us = expires_unix_us + G_TIME_SPAN_DAY;
  g_autofree char *forged = forge (token, &expires_unix_us, &later_unix_us, sizeof expires_unix_us);

  grid_poll (is_past, &expires_unix_us, GRID_TIMEOUT_MS, "the invite has expired");
  join_and_be_refused (grid, "elm", forged, "has expired or was revoked; ask for a new one");
}

static void
test_an_invite_whose_secret_was_altered (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *token = grid_invite (grid);
  g_autoptr (InfInvite) invite = parse (token);
  guint8 secret[INF_INVITE_SECRET_SIZE_BYTES];
  g_autofree char *forged = NULL;

  memcpy (secret, invite->secret, sizeof secret);
  secret[3] ^= 1;
  forged = forge (token, invite->secret, secret, sizeof secret);
  join_and_be_refused (grid, "elm", forged, "the invite is unknown");
  /* The failed attempt has not used up the real invite. */
  grid_must (grid, "elm", "grid", "join", token, "--node-name", "elm", NULL);
}

static void
test_an_invite_whose_issuer_was_altered (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *token = grid_invite (grid);
  g_autoptr (InfInvite) invite = parse (token);
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_autofree char *forged
      = forge (token, &invite->issuer, inf_keypair_get_public_key (other), sizeof (InfPublicKey));

  grid_refused (grid, 3, "a node other than", "elm", "grid", "join", forged, NULL);
  grid_must (grid, "elm", "grid", "join", token, "--node-name", "elm", NULL);
}

static void
test_malformed_invite (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *token = grid_invite (grid);
  g_autofree char *cut_short = g_strndup (token, strlen (token) - 3);
  const char *const wrong[] = { cut_short, "infinity:", "infinity:aaaa", "hello", "infinity:ä" };

  for (guint i = 0; i < G_N_ELEMENTS (wrong); i++)
    join_and_be_refused (grid, "elm", wrong[i], "invalid or incomplete invite");
}

static void
test_issuer_offline (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *token = grid_invite (grid);

  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_refused (grid, 3, "cannot reach the inviting node: ", "elm", "grid", "join", token, NULL);
  grid_refused (grid, 3, "if both nodes are running, a router or", "elm", "grid", "join", token,
                NULL);
}

static void
test_create_keeps_existing_grid (void)
{
  g_autoptr (Grid) grid = grid_start (2);

  grid_must (grid, "elm", "daemon", "stop", NULL);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_refused (grid, 1, "grid leave", "oak", "grid", "create", "other", NULL);
}

static char *
outsider_program (void)
{
  return grid_built ("tests/system/grid-outsider");
}

static void
expect_line (int fd, const char *line)
{
  gsize n_read = 0;
  char text[16] = "";

  while (n_read < strlen (line))
    {
      gssize n = read (fd, text + n_read, strlen (line) - n_read);
      g_assert_cmpint (n, >, 0);
      n_read += (gsize)n;
    }
  g_assert_cmpstr (text, ==, line);
}

/* oak reads datagrams in order. Once it knows elm, which joined after the junk was sent, any
 * reply to the junk would have arrived. */
static void
test_junk_gets_no_reply (void)
{
  g_autoptr (Grid) grid = start_with_founder (3);
  g_autofree char *program = outsider_program ();
  g_autofree char *address = inf_lab_dup_host_address (grid->lab, "oak");
  const char *argv[] = { program, "datagrams", address, NODE_PORT, NULL };
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLabProcess) outsider = NULL;
  int in_fds[2], out_fds[2];

  g_assert_true (g_unix_open_pipe (in_fds, FD_CLOEXEC, NULL));
  g_assert_true (g_unix_open_pipe (out_fds, FD_CLOEXEC, NULL));
  InfLabCommand command
      = { .argv = argv, .in_fd = in_fds[0], .out_fd = out_fds[1], .err_fd = STDERR_FILENO };
  outsider = inf_lab_exec (grid->lab, "ash", &command, &error);
  g_assert_no_error (error);
  expect_line (out_fds[0], "sent\n");
  grid_join (grid, "elm");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  g_assert_cmpint (write (in_fds[1], "\n", 1), ==, 1);
  g_assert_cmpint (grid_await_exit (outsider), ==, 0);
  for (guint i = 0; i < 2; i++)
    {
      close (in_fds[i]);
      close (out_fds[i]);
    }
}

static void
test_login_needs_certificate (void)
{
  static const char *const users[] = { "enroll", "root", "", "infinity", "aaaaaaaa" };
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *program = outsider_program ();
  g_autofree char *address = inf_lab_dup_host_address (grid->lab, "oak");

  for (guint i = 0; i < G_N_ELEMENTS (users); i++)
    {
      const char *argv[] = { program, "ssh", address, NODE_PORT, users[i], NULL };
      g_autoptr (GError) error = NULL;
      g_autofree char *err = NULL;
      int status = -1;

      inf_lab_run (grid->lab, "elm", argv, GRID_TIMEOUT_MS, NULL, &err, &status, &error);
      g_assert_no_error (error);
      g_test_message ("%s: %s", users[i], err);
      g_assert_cmpint (status, ==, 0);
    }
}

static guint
count_peers (Grid *grid, const char *host)
{
  g_autoptr (JsonNode) peers = grid_json (grid, host, "peers", NULL);

  return json_array_get_length (json_node_get_array (peers));
}

/* Both grids use multicast on the same LAN. */
static void
test_two_grids_on_one_lan (void)
{
  g_autoptr (Grid) grid = start_with_founder (4);

  grid_must (grid, "ash", "grid", "create", "other", "--node-name", "ash", NULL);
  grid_join (grid, "elm");
  grid_await_peer_state (grid, "oak", "elm", "alive");
  grid_join (grid, "fir");
  grid_await_peer_state (grid, "oak", "fir", "alive");
  grid_await_peer_state (grid, "elm", "fir", "alive");
  g_assert_cmpuint (count_peers (grid, "oak"), ==, 3);
  g_assert_cmpuint (count_peers (grid, "elm"), ==, 3);
  g_assert_cmpuint (count_peers (grid, "ash"), ==, 1);
}

static gboolean
has_dropped (gpointer data)
{
  Grid *grid = data;

  for (guint i = 1; i <= 2; i++)
    {
      g_autofree char *state = grid_peer_state (grid, grid_host (grid, i), "ash");
      if (g_str_equal (state, "alive") || g_str_equal (state, "suspect"))
        return FALSE;
    }
  return TRUE;
}

static gboolean
sees_both_as_dead (gpointer data)
{
  Grid *grid = data;
  g_autofree char *oak = grid_peer_state (grid, "ash", "oak");
  g_autofree char *elm = grid_peer_state (grid, "ash", "elm");

  return g_str_equal (oak, "dead") && g_str_equal (elm, "dead");
}

static gboolean
reports_removal (gpointer grid)
{
  g_autoptr (GridResult) status = grid_call (grid, "ash", "status", NULL);

  return strstr (status->out, "removed from the grid") != NULL;
}

static gboolean
claims_machine (gpointer grid)
{
  return lab_fixture_sh (((Grid *)grid)->lab, "ash", "grep -q shares-this-machine /proc/net/unix",
                         NULL)
         == 0;
}

static void
test_removed_member (void)
{
  g_autoptr (Grid) grid = grid_start (3);

  g_assert_true (claims_machine (grid));
  grid_refused (grid, 1, "only administrators", "elm", "grid", "remove", "ash", NULL);
  grid_must (grid, "oak", "grid", "remove", "ash", NULL);
  grid_poll (has_dropped, grid, GRID_TIMEOUT_MS, "oak and elm have dropped ash");
  /* The reason depends on whether ash has noticed its removal yet. */
  grid_assert_prints_on (grid, "ash",
                         "infinity run --nodes 3 /bin/true 2>err; echo $?; "
                         "grep -qE 'not recognized as a member|was removed' err || cat err",
                         "125\n");
  grid_poll (reports_removal, grid, GRID_TIMEOUT_MS, "ash reports its removal");
  g_autoptr (GridResult) status = grid_call (grid, "ash", "status", NULL);
  g_assert_nonnull (strstr (status->out, "no: removed from the grid"));
  /* Another user's node may now share this machine. */
  g_assert_false (claims_machine (grid));
  g_assert_false (sees_both_as_dead (grid));
  grid_poll (sees_both_as_dead, grid, GRID_TIMEOUT_MS, "ash sees the other nodes as dead");
  grid_poll (reports_removal, grid, GRID_TIMEOUT_MS, "ash still reports its removal");
}

/* The founder restarts during the test, so the invites are loaded from disk. */
static void
test_revoke_invites (void)
{
  g_autoptr (Grid) grid = start_with_founder (2);
  g_autofree char *n_uses = g_strdup_printf ("%d", INF_INVITE_STORE_MAX_ENTRIES);
  g_autoptr (GridResult) invite
      = grid_call (grid, "oak", "grid", "invite", "--lifetime", "7d", "--uses", n_uses, NULL);
  g_autoptr (InfInvite) parsed = parse (g_strchomp (invite->out));

  g_assert_cmpint (parsed->expires_unix_us, >, g_get_real_time () + 6 * G_TIME_SPAN_DAY);
  grid_must (grid, "oak", "daemon", "stop", NULL);
  grid_refused (grid, 1, "grid invite --revoke", "oak", "grid", "invite", NULL);
  grid_must (grid, "oak", "grid", "invite", "--revoke", NULL);
  join_and_be_refused (grid, "elm", invite->out, "has expired");
  grid_join (grid, "elm");
}

/* Like a real firewall, the rule lets replies through, so elm stays joined and gossip works. */
static void
test_status_finds_a_closed_port (void)
{
  g_autoptr (Grid) grid = grid_start (2);
  g_autoptr (GridResult) open = grid_call (grid, "oak", "status", NULL);

  g_assert_null (strstr (open->err, "cannot reach"));
  g_assert_cmpint (
      lab_fixture_sh (
          grid->lab, "elm",
          "PATH=$PATH:/usr/sbin; mkdir /run/firewalld; for tool in iptables ip6tables; do"
          " $tool -A INPUT -p tcp --syn --dport 7848 -j REJECT --reject-with tcp-reset || exit; "
          "done",
          NULL),
      ==, 0);
  g_autoptr (GridResult) closed = grid_call (grid, "elm", "status", NULL);
  g_assert_nonnull (strstr (closed->err, "oak cannot reach port 7848"));
  g_assert_nonnull (strstr (closed->err, "sudo firewall-cmd"));
}

static void
add_tests (void)
{
  g_test_add_func ("/system/join/by-a-file", test_machines_join_by_a_file);
  g_test_add_func ("/system/join/works-once", test_an_invite_works_once);
  g_test_add_func ("/system/join/codes", test_codes);
  g_test_add_func ("/system/join/expired", test_an_expired_invite);
  g_test_add_func ("/system/join/expiry-altered", test_an_invite_whose_expiry_was_altered);
  g_test_add_func ("/system/join/secret-altered", test_an_invite_whose_secret_was_altered);
  g_test_add_func ("/system/join/issuer-altered", test_an_invite_whose_issuer_was_altered);
  g_test_add_func ("/system/join/malformed-invite", test_malformed_invite);
  g_test_add_func ("/system/join/issuer-offline", test_issuer_offline);
  g_test_add_func ("/system/join/create-keeps-existing-grid", test_create_keeps_existing_grid);
  g_test_add_func ("/system/join/junk-gets-no-reply", test_junk_gets_no_reply);
  g_test_add_func ("/system/join/login-needs-certificate", test_login_needs_certificate);
  g_test_add_func ("/system/join/two-grids-on-one-lan", test_two_grids_on_one_lan);
  g_test_add_func ("/system/join/removed-member", test_removed_member);
  g_test_add_func ("/system/join/closed-port", test_status_finds_a_closed_port);
  g_test_add_func ("/system/join/revoke-invites", test_revoke_invites);
}

int
main (int argc, char **argv)
{
  return grid_fixture_main (argc, argv, add_tests);
}
