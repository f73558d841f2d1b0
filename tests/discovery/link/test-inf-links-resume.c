#include "discovery/link/session/inf-link-session-private.h"
#include "tests/discovery/link/link-fixture.h"

#include <string.h>
#include <sys/socket.h>

/* Links that continue on a replacement connection. */

static const char text[] = "the quick brown fox";

static void
add_text (InfLinkReplay *replay)
{
  memcpy (inf_link_replay_reserve (replay), text, sizeof text);
  inf_link_replay_commit (replay, sizeof text);
}

/* Sends all that @from has, of which the first @n_delivered bytes arrive. */
static void
pass (InfLinkReplay *from, InfLinkReplay *to, gsize n_delivered, GByteArray *received)
{
  const guint8 *data;

  for (gsize i = 0; inf_link_replay_peek (from, &data) > 0; i++)
    {
      gsize size = i < n_delivered ? 1 : 0;

      g_assert_true (inf_link_replay_receive (to, &data, &size, NULL));
      g_byte_array_append (received, data, size);
      inf_link_replay_advance (from, 1);
    }
}

static void
test_cut_at_every_byte (void)
{
  for (gsize first = 0; first <= sizeof text; first++)
    for (gsize second = 0; second <= 8 + sizeof text; second++)
      {
        InfLinkReplay *a = inf_link_replay_new (), *b = inf_link_replay_new ();
        g_autoptr (GByteArray) received = g_byte_array_new ();

        add_text (a);
        pass (a, b, first, received);
        g_assert_true (inf_link_replay_acknowledge (a, first / 2, NULL));
        for (guint i = 0; i < 2; i++)
          {
            inf_link_replay_trim (a);
            inf_link_replay_resume (a);
            inf_link_replay_resume (b);
            pass (b, a, G_MAXSIZE, received);
            pass (a, b, i == 0 ? second : G_MAXSIZE, received);
          }
        g_assert_cmpmem (received->data, received->len, text, sizeof text);
        inf_link_replay_free (a);
        inf_link_replay_free (b);
      }
}

static void
test_false_counts (void)
{
  static const guint64 counts[] = { 9, sizeof text + 1, G_MAXUINT64 };

  for (guint i = 0; i < G_N_ELEMENTS (counts); i++)
    {
      InfLinkReplay *replay = inf_link_replay_new ();
      guint64 count = GUINT64_TO_LE (counts[i]);
      const guint8 *data = (const guint8 *)&count;

      add_text (replay);
      inf_link_replay_advance (replay, sizeof text);
      g_assert_false (inf_link_replay_acknowledge (replay, sizeof text + 1, NULL));
      g_assert_true (inf_link_replay_acknowledge (replay, 10, NULL));
      g_assert_true (inf_link_replay_acknowledge (replay, 5, NULL));
      g_assert_cmpuint (inf_link_replay_get_unacknowledged_bytes (replay), ==, sizeof text - 10);
      inf_link_replay_resume (replay);
      g_assert_false (inf_link_replay_receive (replay, &data, &(gsize){ sizeof count }, NULL));
      inf_link_replay_free (replay);
    }
}

static void
serve_echo (InfLinkCall *call, gpointer user_data)
{
  inf_link_call_return (call, inf_link_call_get_request (call));
}

/* Returns: (transfer full): the client's end of a new link */
static InfLinkSession *
connect_nodes (Node *client, Node *server)
{
  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_bytes_unref (call (client, server, "echo", "", 0, NULL));
  return inf_link_session_ref (client->links->sessions->pdata[0]);
}

static void
test_both_sides_dial (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (InfLinkSession) dialed = connect_nodes (client, server);
  g_autoptr (InfLinkSession) accepted = inf_link_session_ref (server->links->sessions->pdata[0]);
  g_autoptr (GByteArray) numbers = g_byte_array_new ();

  for (guint32 i = 0; i < INF_LINK_CALL_MAX_BYTES / sizeof i; i++)
    g_byte_array_append (numbers, (const guint8 *)&i, sizeof i);
  g_autoptr (GBytes) request = g_bytes_new (numbers->data, numbers->len);
  for (guint i = 0; i < 20; i++)
    {
      g_autoptr (GAsyncResult) result = NULL;
      g_autoptr (GError) error = NULL;

      inf_links_call_async (client->links, server->id, "echo", request, 0, NULL, on_result,
                            &result);
      inf_links_resume (client->links, dialed);
      inf_links_resume (server->links, accepted);
      wait_until (result && client->links->dials->len + server->links->dials->len == 0
                  && client->links->sessions->len == 1 && server->links->sessions->len == 1);
      g_autoptr (GBytes) reply = inf_links_call_finish (client->links, result, &error);
      g_assert_no_error (error);
      g_assert_true (g_bytes_equal (reply, request));
    }
  g_assert_cmpuint (client->n_authorizations, ==, 20);
  g_assert_cmpuint (client->n_down + server->n_down, ==, 0);
}

static void
reset_connection (InfLinkSession *session)
{
  const struct sockaddr none = { .sa_family = AF_UNSPEC };

  /* This fails on some kernels while another thread uses the socket. */
  while (connect (inf_link_connection_get_fd (session->connection), &none, sizeof none) != 0)
    g_thread_yield ();
}

static void
store_call (InfLinkCall *call, gpointer user_data)
{
  *(InfLinkCall **)user_data = call;
}

static void
test_reset (gconstpointer is_listening)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (InfLinkSession) dialed = connect_nodes (client, server);
  g_autoptr (GAsyncResult) result = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, store_call, &pending,
                        NULL);
  inf_links_call_async (client->links, server->id, "later", NULL, 0, NULL, on_result, &result);
  wait_until (pending);
  if (!is_listening)
    {
      inf_links_stop_listening (client->links);
      inf_links_stop_listening (server->links);
    }
  reset_connection (dialed);
  inf_link_call_return (pending, NULL);
  wait_until (result);
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (client->links, result, &error);
  if (is_listening)
    g_assert_no_error (error);
  else
    g_assert_cmpstr (error->message, ==, "the peer closed the connection");
}

static void
test_other_member_is_refused (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (Node) thief = node_new ();
  g_autoptr (InfLinkSession) dialed = connect_nodes (client, server);
  const InfLinkName name = { inf_link_session_get_name (dialed)->id, 1 };
  int fds[2];

  stream_pair (fds);
  inf_links_accept_fd (server->links, fds[0], &(InfLinkRoute){ TRUE });
  inf_links_shake_hands (thief->links, fds[1], &(InfLinkRoute){ TRUE }, server->endpoint, &name,
                         thief->certificate);
  wait_until (thief->links->sessions->len == 0);
  g_assert_cmpuint (server->n_authorizations, ==, 1);
  g_autoptr (GBytes) reply = call (client, server, "echo", "mine", 0, NULL);
  assert_bytes (reply, "mine");
  g_assert_cmpuint (client->n_down, ==, 0);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/links/resume/cut-at-every-byte", test_cut_at_every_byte);
  g_test_add_func ("/links/resume/false-counts", test_false_counts);
  g_test_add_func ("/links/resume/both-sides-dial", test_both_sides_dial);
  g_test_add_func ("/links/resume/other-member-is-refused", test_other_member_is_refused);
  g_test_add_data_func ("/links/resume/reset", GINT_TO_POINTER (TRUE), test_reset);
  g_test_add_data_func ("/links/resume/reset-and-refused", GINT_TO_POINTER (FALSE), test_reset);
  return g_test_run ();
}
