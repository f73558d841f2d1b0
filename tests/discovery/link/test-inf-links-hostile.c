#include "common/inf-error.h"
#include "discovery/link/inf-links-private.h"
#include "discovery/link/mux/inf-link-frame.h"
#include "discovery/link/session/inf-ssh-channel.h"
#include "discovery/link/session/inf-ssh-key.h"
#include "tests/discovery/link/link-fixture.h"

#include <arpa/inet.h>
#include <libssh/callbacks.h>
#include <libssh/libssh.h>
#include <libssh/server.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

/* Tests with a hostile SSH client that has a valid certificate but does not follow the link
 * protocol. */

#define TIMEOUT_MS 20000

typedef struct
{
  guint16 port;
  InfKeypair *keypair;
  const char *user;
  const char *password;
  gboolean is_done;
  gboolean is_authenticated; /* authenticated */
  void (*act) (ssh_session ssh, ssh_channel channel);
  ssh_channel from_server;
  guint max_packet_bytes; /* the server's limit */
  GError *error;          /* from opening the channel */
} Stranger;

static int
accept_channel (ssh_session ssh, ssh_message message, void *user_data)
{
  Stranger *stranger = user_data;

  if (ssh_message_type (message) != SSH_REQUEST_CHANNEL_OPEN || stranger->from_server)
    return 1;
  stranger->from_server = ssh_message_channel_request_open_reply_accept (message);
  return 0;
}

static ssh_session
connect_ssh (Stranger *stranger)
{
  const gboolean no = FALSE;
  const unsigned int port = stranger->port;
  const long timeout_s = 10;
  ssh_session ssh = ssh_new ();

  ssh_options_set (ssh, SSH_OPTIONS_PROCESS_CONFIG, &no);
  ssh_options_set (ssh, SSH_OPTIONS_SSH_DIR, "/nonexistent");
  ssh_options_set (ssh, SSH_OPTIONS_KNOWNHOSTS, "/dev/null");
  ssh_options_set (ssh, SSH_OPTIONS_GLOBAL_KNOWNHOSTS, "/dev/null");
  ssh_options_set (ssh, SSH_OPTIONS_HOST, "127.0.0.1");
  ssh_options_set (ssh, SSH_OPTIONS_USER, "anyone");
  ssh_options_set (ssh, SSH_OPTIONS_PORT, &port);
  ssh_options_set (ssh, SSH_OPTIONS_TIMEOUT, &timeout_s);
  ssh_options_set (ssh, SSH_OPTIONS_COMPRESSION, "zlib@openssh.com,none");
  ssh_set_message_callback (ssh, accept_channel, stranger);
  g_assert_cmpint (ssh_connect (ssh), ==, SSH_OK);
  return ssh;
}

static gpointer
run_stranger (gpointer data)
{
  Stranger *stranger = data;
  ssh_session ssh = connect_ssh (stranger);
  ssh_key key = inf_ssh_key_from_keypair (stranger->keypair);

  stranger->is_authenticated
      = ssh_userauth_publickey (ssh, stranger->user, key) == SSH_AUTH_SUCCESS;
  ssh_key_free (key);
  if (stranger->is_authenticated)
    {
      ssh_channel channel = ssh_channel_new (ssh);
      if (inf_ssh_channel_open (channel, &stranger->max_packet_bytes, &stranger->error))
        stranger->act (ssh, channel);
    }
  ssh_disconnect (ssh);
  ssh_free (ssh);
  g_atomic_int_set (&stranger->is_done, TRUE);
  g_main_context_wakeup (NULL);
  return NULL;
}

/* Runs @stranger against @server. The default user name is "member" in base64. */
static void
run_against (Node *server, Stranger *stranger)
{
  stranger->port = inf_links_get_port (server->links);
  stranger->keypair = inf_keypair_generate ();
  if (!stranger->user)
    stranger->user = "bWVtYmVy";
  GThread *thread = g_thread_new ("stranger", run_stranger, stranger);
  wait_until (g_atomic_int_get (&stranger->is_done));
  g_thread_join (thread);
  inf_keypair_unref (stranger->keypair);
}

static void
serve_echo (InfLinkCall *call, gpointer user_data)
{
  inf_link_call_return (call, inf_link_call_get_request (call));
}

static Node *
new_server (void)
{
  Node *node = node_new ();

  inf_links_add_method (node->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  return node;
}

static void
assert_still_serves (Node *server)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = call (client, server, "echo", "well", TIMEOUT_MS, &error);

  g_assert_no_error (error);
  assert_bytes (reply, "well");
}

/* Reads until the server hangs up. */
static void
wait_for_end (ssh_session ssh, ssh_channel channel)
{
  char buffer[4096];

  while (ssh_channel_is_open (channel) && !ssh_channel_is_eof (channel)
         && ssh_channel_read_timeout (channel, buffer, sizeof buffer, 0, 10000) >= 0)
    ;
}

static void
write_garbage (ssh_session ssh, ssh_channel channel)
{
  char garbage[1000];

  memset (garbage, 0xee, sizeof garbage);
  ssh_channel_write (channel, garbage, sizeof garbage);
  wait_for_end (ssh, channel);
}

static void
test_garbage_ends_the_link (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = write_garbage };

  run_against (server, &stranger);
  g_assert_true (stranger.is_authenticated);
  wait_until (server->n_up == 1 && server->n_down == 1);
  assert_still_serves (server);
}

static void
request_shell (ssh_session ssh, ssh_channel channel)
{
  ssh_channel second = ssh_channel_new (ssh), forward = ssh_channel_new (ssh);

  g_assert_cmpint (ssh_channel_request_shell (channel), ==, SSH_ERROR);
  g_assert_cmpint (ssh_channel_request_exec (channel, "id"), ==, SSH_ERROR);
  g_assert_cmpint (ssh_channel_request_subsystem (channel, "sftp"), ==, SSH_ERROR);
  g_assert_cmpint (ssh_channel_request_env (channel, "PATH", "/tmp"), ==, SSH_ERROR);
  g_assert_cmpint (ssh_channel_open_session (second), ==, SSH_ERROR);
  g_assert_cmpint (ssh_channel_open_forward (forward, "127.0.0.1", 22, "127.0.0.1", 1), ==,
                   SSH_ERROR);
  g_assert_cmpint (ssh_channel_listen_forward (ssh, NULL, 0, NULL), ==, SSH_ERROR);
}

static void
test_ssh_offers_nothing_else (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = request_shell };

  run_against (server, &stranger);
  g_assert_true (stranger.is_authenticated);
  assert_still_serves (server);
}

static void
send_compressible_packet (ssh_session ssh, ssh_channel channel)
{
  static struct ssh_counter_struct counter;
  g_autofree char *text = g_strnfill (10000, 'a');

  ssh_set_counters (ssh, &counter, NULL);
  g_assert_cmpint (ssh_send_ignore (ssh, text), ==, SSH_OK);
  g_assert_cmpint (ssh_blocking_flush (ssh, TIMEOUT_MS), ==, SSH_OK);
  g_assert_cmpuint (counter.out_bytes, >, strlen (text));
}

/* With compression, a peer could put a thousand times more work into each read. */
static void
test_compression_is_refused (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = send_compressible_packet };

  run_against (server, &stranger);
  g_assert_true (stranger.is_authenticated);
  g_assert_no_error (stranger.error);
}

static void
hang_up_at_once (ssh_session ssh, ssh_channel channel)
{
  ssh_channel_close (channel);
}

/* The limit is parsed from a libssh log message. This test fails if a new libssh version changes
 * that message. */
static void
test_libssh_logs_the_packet_limit (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = hang_up_at_once };

  run_against (server, &stranger);
  g_assert_no_error (stranger.error);
  g_assert_cmpuint (stranger.max_packet_bytes, >=, 32768); /* RFC 4253, section 6.1 */
  /* This fails if libssh rewords the log message that has the size. */
  g_assert_cmpuint (stranger.max_packet_bytes, <, G_MAXUINT);
}

static void
test_repeated_connects (void)
{
  g_autoptr (Node) server = new_server ();

  for (guint i = 0; i < 10; i++)
    {
      Stranger stranger = { .act = hang_up_at_once };
      run_against (server, &stranger);
    }
  wait_until (server->n_up == server->n_down);
  assert_still_serves (server);
}

/* Sends pings forever without reading the replies. */
static void
flood_with_pings (ssh_session ssh, ssh_channel channel)
{
  const InfLinkFrameHeader ping = { INF_LINK_FRAME_PING, 0, 0 };
  guint8 block[INF_LINK_FRAME_HEADER_BYTES * 3000];

  for (gsize i = 0; i < sizeof block; i += INF_LINK_FRAME_HEADER_BYTES)
    inf_link_frame_write_header (&ping, block + i);
  while (ssh_channel_write (channel, block, sizeof block) > 0)
    ;
}

static void
test_ping_flood_closes_the_link (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = flood_with_pings };

  run_against (server, &stranger);
  wait_until (server->n_up == 1 && server->n_down == 1);
  assert_still_serves (server);
}

static Stranger *reader;

/* Reads all replies to its pings, but sends no ACK. */
static void
never_acknowledge (ssh_session ssh, ssh_channel channel)
{
  const InfLinkFrameHeader ping = { INF_LINK_FRAME_PING, 0, 0 };
  guint8 pings[INF_LINK_FRAME_HEADER_BYTES * 3000], pongs[sizeof pings];

  for (gsize i = 0; i < sizeof pings; i += INF_LINK_FRAME_HEADER_BYTES)
    inf_link_frame_write_header (&ping, pings + i);
  for (gsize n = 0; ssh_channel_write (channel, pings, sizeof pings) > 0; n += sizeof pings)
    {
      g_assert_cmpuint (n, <, 64 * 1024 * 1024);
      while (reader->from_server
             && ssh_channel_read_nonblocking (reader->from_server, pongs, sizeof pongs, 0) > 0)
        ;
    }
}

static void
test_missing_acks_close_the_link (void)
{
  g_autoptr (Node) server = new_server ();
  Stranger stranger = { .act = never_acknowledge };

  reader = &stranger;
  run_against (server, &stranger);
  reader = NULL;
  wait_until (server->n_up == 1 && server->n_down == 1);
}

static void
test_long_user_name_is_refused (void)
{
  g_autoptr (Node) server = new_server ();
  g_autofree char *user = g_strnfill (20000, 'A');
  Stranger stranger = { .user = user };

  run_against (server, &stranger);
  g_assert_false (stranger.is_authenticated);
  g_assert_cmpuint (server->n_authorizations, ==, 0);
  assert_still_serves (server);
}

static gpointer
try_password (gpointer data)
{
  Stranger *stranger = data;
  ssh_session ssh = connect_ssh (stranger);
  int status = stranger->password ? ssh_userauth_password (ssh, stranger->user, stranger->password)
                                  : ssh_userauth_none (ssh, stranger->user);

  stranger->is_authenticated = status == SSH_AUTH_SUCCESS;
  ssh_disconnect (ssh);
  ssh_free (ssh);
  g_atomic_int_set (&stranger->is_done, TRUE);
  g_main_context_wakeup (NULL);
  return NULL;
}

static void
test_passwords_are_rejected (void)
{
  static const char *const tries[][2]
      = { { "root", "root" }, { "enroll", "c2VjcmV0" }, { "enroll", "" }, { "enroll", NULL } };
  g_autoptr (Node) server = new_server ();

  for (guint i = 0; i < G_N_ELEMENTS (tries); i++)
    {
      Stranger stranger = { .port = inf_links_get_port (server->links),
                            .user = tries[i][0],
                            .password = tries[i][1] };
      GThread *thread = g_thread_new ("stranger", try_password, &stranger);
      wait_until (g_atomic_int_get (&stranger.is_done));
      g_thread_join (thread);
      g_assert_false (stranger.is_authenticated);
    }
  assert_still_serves (server);
}

static int
connect_raw (Node *node)
{
  g_autoptr (GSocketClient) client = g_socket_client_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GSocketConnection) connection = g_socket_client_connect_to_host (
      client, "127.0.0.1", inf_links_get_port (node->links), NULL, &error);

  g_assert_no_error (error);
  return dup (g_socket_get_fd (g_socket_connection_get_socket (connection)));
}

/* Accepting fails while the process is out of file descriptors, and works again afterward. */
static void
test_survives_descriptor_exhaustion (void)
{
  g_autoptr (Node) server = new_server ();
  struct rlimit before, low;
  int fd = connect_raw (server), fillers[256];
  guint n_fillers = 0;

  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*cannot accept*");
  g_assert_cmpint (getrlimit (RLIMIT_NOFILE, &before), ==, 0);
  /* poll() fails if it gets more descriptors than the limit, so use up a moderate limit. */
  low = before;
  low.rlim_cur = G_N_ELEMENTS (fillers);
  g_assert_cmpint (setrlimit (RLIMIT_NOFILE, &low), ==, 0);
  while ((fillers[n_fillers] = dup (fd)) >= 0)
    n_fillers++;
  settle_main_context ();
  while (n_fillers > 0)
    close (fillers[--n_fillers]);
  g_assert_cmpint (setrlimit (RLIMIT_NOFILE, &before), ==, 0);
  g_test_assert_expected_messages ();
  close (fd);
  assert_still_serves (server);
}

static GPtrArray *
list_members (gpointer unused)
{
  static const char *const addresses[][4] = {
    { "192.0.2.1:7848", "[2001:db8::1]:7848" },
    { "192.0.2.2:7848", "192.0.2.3:7848", "192.0.2.1:7848" },
  };
  GPtrArray *members = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_endpoint_unref);

  for (guint8 i = 0; i < G_N_ELEMENTS (addresses); i++)
    g_ptr_array_add (members, inf_endpoint_new (&(InfPeerId){ { i } }, addresses[i]));
  return members;
}

static struct in6_addr
parse_host (const char *text)
{
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string (text, 0);

  return inf_link_host_from_address (address);
}

static void
test_admission (void)
{
  /* Each host in turn connects until it is refused. */
  static const struct
  {
    const char *host;
    guint n_admitted;
  } floods[] = {
    { "2001:db8::2", 16 },     { "2001:db8::ffff:3", 0 }, /* the same /64 */
    { "2001:db8:0:1::2", 16 }, { "198.51.100.1", 16 },    { "198.51.100.2", 16 },
    { "198.51.100.3", 0 },     { "203.0.113.1", 4 }, /* the second member, behind NAT */
    { "192.0.2.3", 0 },                              /* its other addresses gain it nothing */
    { "192.0.2.1", 4 }, /* the first member, whose address the second one claims too */
    { "2001:db8::1", 0 },
  };
  InfLinkAdmission *admission = inf_link_admission_new ();
  struct in6_addr host = parse_host ("203.0.113.1");
  g_autoptr (GArray) pending = g_array_new (FALSE, FALSE, sizeof host);

  inf_link_admission_set_members_func (admission, list_members, NULL);
  inf_link_admission_remember (admission, &(InfPeerId){ { 1 } }, &host);
  for (guint i = 0; i < G_N_ELEMENTS (floods); i++)
    {
      guint n_before = pending->len;

      host = parse_host (floods[i].host);
      while (inf_link_admission_allows (admission, &host, pending, 0))
        g_array_append_val (pending, host);
      g_assert_cmpuint (pending->len - n_before, ==, floods[i].n_admitted);
    }
  inf_link_admission_free (admission);
}

static void
hold_call (InfLinkCall *call, gpointer calls)
{
  g_ptr_array_add (calls, call);
}

/* The client reconnects after each call, which a slow handler outlives. */
static void
test_memory_is_bounded_per_peer (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = new_server ();
  g_autoptr (GPtrArray) calls = g_ptr_array_new ();
  g_autoptr (GBytes) large
      = g_bytes_new_take (g_malloc0 (INF_LINK_CALL_MAX_BYTES), INF_LINK_CALL_MAX_BYTES);
  g_autoptr (GError) error = NULL;

  inf_links_add_method (server->links, "slow", INF_LINK_METHOD_MEMBERS, hold_call, calls, NULL);
  for (guint i = 1; !g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE); i++)
    {
      g_autoptr (GAsyncResult) result = NULL;

      g_assert_cmpuint (i, <=, INF_LINK_BUDGET_BYTES / INF_LINK_CALL_MAX_BYTES);
      inf_links_call_async (client->links, server->id, "slow", large, 0, NULL, on_result, &result);
      wait_until (result || calls->len == i);
      inf_links_disconnect (client->links, inf_keypair_get_peer_id (server->keypair));
      wait_until (result && client->n_down == i);
      g_clear_error (&error);
      g_assert_null (inf_links_call_finish (client->links, result, &error));
    }
  assert_still_serves (server);

  for (guint i = 0; i < calls->len; i++)
    inf_link_call_return (calls->pdata[i], NULL);
  g_autofree char *text = g_strnfill (INF_LINK_CALL_MAX_BYTES, 'x');
  g_autoptr (GBytes) reply = call (client, server, "echo", text, TIMEOUT_MS, NULL);
  g_assert_nonnull (reply);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/links/hostile/garbage-ends-the-link", test_garbage_ends_the_link);
  g_test_add_func ("/links/hostile/ssh-offers-nothing-else", test_ssh_offers_nothing_else);
  g_test_add_func ("/links/hostile/libssh-logs-the-packet-limit",
                   test_libssh_logs_the_packet_limit);
  g_test_add_func ("/links/hostile/admission", test_admission);
  g_test_add_func ("/links/hostile/memory-is-bounded-per-peer", test_memory_is_bounded_per_peer);
  g_test_add_func ("/links/hostile/repeated-connects", test_repeated_connects);
  g_test_add_func ("/links/hostile/ping-flood-closes-the-link", test_ping_flood_closes_the_link);
  g_test_add_func ("/links/hostile/missing-acks-close-the-link", test_missing_acks_close_the_link);
  g_test_add_func ("/links/hostile/long-user-name-is-refused", test_long_user_name_is_refused);
  g_test_add_func ("/links/hostile/passwords-are-rejected", test_passwords_are_rejected);
  g_test_add_func ("/links/hostile/survives-descriptor-exhaustion",
                   test_survives_descriptor_exhaustion);
  g_test_add_func ("/links/hostile/compression-is-refused", test_compression_is_refused);
  return g_test_run ();
}
