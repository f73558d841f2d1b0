#include "common/inf-error.h"
#include "tests/discovery/link/link-fixture.h"

#include <string.h>
#include <sys/resource.h>

#define TIMEOUT_MS 20000

static void
serve_echo (InfLinkCall *call, gpointer user_data)
{
  inf_link_call_return (call, inf_link_call_get_request (call));
}

static void
serve_error (InfLinkCall *call, gpointer user_data)
{
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_REFUSED, "refused by oak: 2 of 4 slots free");

  inf_link_call_return_error (call, error);
}

/* Stores the call, so that the test can reply later. */
static void
serve_later (InfLinkCall *call, gpointer user_data)
{
  InfLinkCall **pending = user_data;

  *pending = call;
}

static void
test_round_trip (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;

  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  for (guint i = 0; i < 3; i++)
    {
      g_autoptr (GBytes) reply = call (client, server, "echo", "hello", TIMEOUT_MS, &error);
      g_assert_no_error (error);
      assert_bytes (reply, "hello");
    }
  g_assert_cmpuint (client->n_up, ==, 1);
  g_assert_cmpuint (server->n_up, ==, 1);
  g_assert_cmpuint (server->n_authorizations, ==, 1);
}

static void
test_both_directions_share_a_link (void)
{
  g_autoptr (Node) a = node_new ();
  g_autoptr (Node) b = node_new ();
  g_autoptr (GError) error = NULL;

  inf_links_add_method (a->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  inf_links_add_method (b->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_autoptr (GBytes) first = call (a, b, "echo", "to b", TIMEOUT_MS, &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) second = call (b, a, "echo", "to a", TIMEOUT_MS, &error);
  g_assert_no_error (error);
  assert_bytes (second, "to a");
  g_assert_cmpuint (a->n_authorizations, ==, 0);
}

static void
test_empty_and_large (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;
  gsize size = INF_LINK_CALL_MAX_BYTES;
  g_autofree guint8 *data = g_malloc (size);
  g_autoptr (GAsyncResult) result = NULL;

  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_autoptr (GBytes) empty = call (client, server, "echo", "", TIMEOUT_MS, &error);
  g_assert_no_error (error);
  g_assert_cmpuint (g_bytes_get_size (empty), ==, 0);

  for (gsize i = 0; i < size; i++)
    data[i] = (i * 31) >> 3;
  g_autoptr (GBytes) large = g_bytes_new (data, size);
  inf_links_call_async (client->links, server->id, "echo", large, TIMEOUT_MS, NULL, on_result,
                        &result);
  wait_until (result);
  g_autoptr (GBytes) reply = inf_links_call_finish (client->links, result, &error);
  g_assert_no_error (error);
  g_assert_true (g_bytes_equal (large, reply));
}

static void
test_too_large_is_refused (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;
  InfLinkCall *pending = NULL;
  g_autoptr (GBytes) huge
      = g_bytes_new_take (g_malloc0 (INF_LINK_CALL_MAX_BYTES + 1), INF_LINK_CALL_MAX_BYTES + 1);
  g_autoptr (GAsyncResult) request_result = NULL;
  g_autoptr (GAsyncResult) reply_result = NULL;

  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending,
                        NULL);
  inf_links_call_async (client->links, server->id, "later", huge, TIMEOUT_MS, NULL, on_result,
                        &request_result);
  wait_until (request_result);
  g_assert_null (inf_links_call_finish (client->links, request_result, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_clear_error (&error);

  inf_links_call_async (client->links, server->id, "later", NULL, TIMEOUT_MS, NULL, on_result,
                        &reply_result);
  wait_until (pending);
  inf_link_call_return (pending, huge);
  wait_until (reply_result);
  g_assert_null (inf_links_call_finish (client->links, reply_result, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
}

static void
test_errors_reach_the_caller (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;

  inf_links_add_method (server->links, "no", INF_LINK_METHOD_MEMBERS, serve_error, NULL, NULL);
  g_assert_null (call (client, server, "no", "", TIMEOUT_MS, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  g_assert_cmpstr (error->message, ==, "refused by oak: 2 of 4 slots free");
  g_clear_error (&error);
  g_assert_null (call (client, server, "unheard-of", "", TIMEOUT_MS, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
}

static char *
dup_name (const InfPeerId *peer_id, gpointer name)
{
  return g_strdup (name);
}

static void
test_errors_name_the_peer (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (Node) absent = node_new ();
  g_autoptr (InfEndpoint) wrong = endpoint_of (absent, inf_links_get_port (server->links));
  g_autoptr (GError) unreachable = NULL, timeout = NULL;
  InfLinkCall *pending = NULL;

  inf_links_set_name_func (client->links, dup_name, (gpointer) "elm");
  g_assert_null (call_endpoint (client, wrong, "echo", "", TIMEOUT_MS, &unreachable));
  g_assert_true (g_str_has_prefix (unreachable->message, "cannot reach elm: "));
  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending,
                        NULL);
  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_autoptr (GBytes) warm = call (client, server, "echo", "", TIMEOUT_MS, NULL);
  g_assert_null (call (client, server, "later", "", 50, &timeout));
  g_assert_nonnull (strstr (timeout->message, "from elm "));
  wait_until (pending);
  inf_link_call_return (pending, NULL);

  inf_links_set_name_func (client->links, dup_name, (gpointer) "elm\x1b[2J");
  g_autofree char *name = inf_links_dup_peer_name (client->links, inf_endpoint_get_peer_id (wrong));
  g_autofree char *id = inf_peer_id_to_short (inf_endpoint_get_peer_id (wrong));
  g_assert_cmpstr (name, ==, id);
}

static void
test_timeout_reaches_handler (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending,
                        NULL);
  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_autoptr (GBytes) warm = call (client, server, "echo", "", TIMEOUT_MS, &error);
  g_assert_null (call (client, server, "later", "", 50, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TIMED_OUT);
  wait_until (pending && g_cancellable_is_cancelled (inf_link_call_get_cancellable (pending)));
  inf_link_call_return (pending, NULL);
}

static void
test_own_stall_is_no_timeout (void)
{
  const guint timeout_ms = 1000;
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GAsyncResult) result = NULL;

  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  g_autoptr (GBytes) warm = call (client, server, "echo", "", TIMEOUT_MS, &error);
  inf_links_call_async (client->links, server->id, "echo", warm, timeout_ms, NULL, on_result,
                        &result);
  g_usleep (timeout_ms * G_TIME_SPAN_MILLISECOND * 11 / 10);
  wait_until (result);
  g_autoptr (GBytes) reply = inf_links_call_finish (client->links, result, &error);
  g_assert_no_error (error);
}

static void
test_cancellation_reaches_handler (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) result = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending,
                        NULL);
  inf_links_call_async (client->links, server->id, "later", NULL, TIMEOUT_MS, cancellable,
                        on_result, &result);
  wait_until (pending);
  g_assert_false (g_cancellable_is_cancelled (inf_link_call_get_cancellable (pending)));
  g_cancellable_cancel (cancellable);
  wait_until (result);
  g_assert_null (inf_links_call_finish (client->links, result, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  wait_until (g_cancellable_is_cancelled (inf_link_call_get_cancellable (pending)));
  inf_link_call_return (pending, NULL);
}

static void
count_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  guint *n_done = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);

  g_assert_no_error (error);
  g_assert_cmpuint (g_bytes_get_size (reply), ==, 100);
  (*n_done)++;
}

static void
test_thousand_at_once (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GBytes) request = g_bytes_new_take (g_malloc0 (100), 100);
  guint n_done = 0;

  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  for (guint i = 0; i < 1000; i++)
    inf_links_call_async (client->links, server->id, "echo", request, TIMEOUT_MS, NULL,
                          count_result, &n_done);
  wait_until (n_done == 1000);
}

static void
test_to_itself (void)
{
  g_autoptr (Node) node = node_new ();
  g_autoptr (GError) error = NULL;
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) result = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (node->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  inf_links_add_method (node->links, "no", INF_LINK_METHOD_MEMBERS, serve_error, NULL, NULL);
  inf_links_add_method (node->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending, NULL);
  g_autoptr (GBytes) reply = call (node, node, "echo", "self", TIMEOUT_MS, &error);
  g_assert_no_error (error);
  assert_bytes (reply, "self");
  g_assert_null (call (node, node, "no", "", TIMEOUT_MS, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_REFUSED);
  g_clear_error (&error);

  inf_links_call_async (node->links, node->id, "later", NULL, 0, cancellable, on_result, &result);
  wait_until (pending);
  g_cancellable_cancel (cancellable);
  wait_until (result);
  g_assert_null (inf_links_call_finish (node->links, result, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  g_assert_true (g_cancellable_is_cancelled (inf_link_call_get_cancellable (pending)));
  inf_link_call_return (pending, NULL);
  g_assert_cmpuint (node->n_up, ==, 0);
}

/* The main loop, not the session thread, performs most of these key exchanges. */
static void
test_rekeying (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autofree char *request = g_strnfill (10000, 'a');

  inf_links_set_rekey_bytes (client->links, 64 * 1024);
  inf_links_set_rekey_bytes (server->links, 96 * 1024);
  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  for (guint i = 0; i < 300; i++)
    {
      g_autoptr (GError) error = NULL;
      g_autoptr (GBytes) reply = call (client, server, "echo", request, TIMEOUT_MS, &error);

      g_assert_no_error (error);
      assert_bytes (reply, request);
    }
  g_assert_cmpuint (client->n_up, ==, 1);
}

static glong
count_sleeps_of_other_threads (void)
{
  struct rusage process, thread;

  getrusage (RUSAGE_THREAD, &thread);
  getrusage (RUSAGE_SELF, &process);
  return process.ru_nvcsw - thread.ru_nvcsw;
}

static void
test_wakes_no_thread (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  const glong n_calls = 1000, n_before = count_sleeps_of_other_threads ();

  inf_links_add_method (server->links, "echo", INF_LINK_METHOD_MEMBERS, serve_echo, NULL, NULL);
  for (glong i = 0; i < n_calls; i++)
    {
      g_autoptr (GBytes) reply = call (client, server, "echo", "hello", TIMEOUT_MS, NULL);
      assert_bytes (reply, "hello");
    }
  g_assert_cmpint (count_sleeps_of_other_threads () - n_before, <, n_calls);
}

static void
test_reply_is_sent_before_stop (void)
{
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = node_new ();
  g_autoptr (GAsyncResult) result = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (server->links, "later", INF_LINK_METHOD_MEMBERS, serve_later, &pending,
                        NULL);
  inf_links_call_async (client->links, server->id, "later", NULL, 0, NULL, on_result, &result);
  wait_until (pending);
  inf_link_call_return (pending, server->certificate);
  inf_links_stop (server->links);
  wait_until (result);
  g_autoptr (GBytes) reply = inf_links_call_finish (client->links, result, NULL);
  g_assert_nonnull (reply);
  assert_bytes (reply, "member");
}

/* Returns: a node that has a link to @client, and whose main context is @stalled */
static Node *
connect_stalled_server (Node *client, GMainContext *stalled)
{
  g_main_context_push_thread_default (stalled);
  Node *server = node_new ();
  g_main_context_pop_thread_default (stalled);
  inf_links_connect_async (client->links, server->endpoint, NULL, NULL, NULL);
  while (!client->n_up || !server->n_up)
    {
      settle_main_context ();
      g_main_context_push_thread_default (stalled);
      g_main_context_iteration (stalled, FALSE);
      g_main_context_pop_thread_default (stalled);
      g_thread_yield ();
    }
  return server;
}

static void
stop_stalled_server (Node *server, GMainContext *stalled)
{
  inf_links_stop (server->links);
  while (g_main_context_iteration (stalled, FALSE))
    ;
}

/* The server's main loop stalls for longer than the keepalive timeout. */
static void
test_survives_stalled_main_loop (void)
{
  g_autoptr (GMainContext) stalled = g_main_context_new ();
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = connect_stalled_server (client, stalled);
  g_autoptr (GError) error = NULL;

  g_assert_null (call (client, server, "echo", "", 13000, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TIMED_OUT);
  g_assert_cmpuint (client->n_down, ==, 0);
  stop_stalled_server (server, stalled);
}

/* Returns: whether the server refused any of the calls before they timed out */
static gboolean
make_and_abandon_calls (Node *client, Node *server)
{
  GAsyncResult *results[200] = { NULL };
  gboolean is_refused = FALSE;

  for (guint i = 0; i < G_N_ELEMENTS (results); i++)
    inf_links_call_async (client->links, server->id, "echo", NULL, 20, NULL, on_result,
                          &results[i]);
  for (guint i = 0; i < G_N_ELEMENTS (results); i++)
    {
      g_autoptr (GError) error = NULL;

      wait_until (results[i]);
      g_assert_null (inf_links_call_finish (client->links, results[i], &error));
      is_refused |= g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE);
      g_object_unref (results[i]);
    }
  return is_refused;
}

/* An abandoned call no longer counts as open, but is still queued for the server's main loop. */
static void
test_backlog_is_bounded (void)
{
  g_autoptr (GMainContext) stalled = g_main_context_new ();
  g_autoptr (Node) client = node_new ();
  g_autoptr (Node) server = connect_stalled_server (client, stalled);
  g_autoptr (GAsyncResult) channel_result = NULL;
  g_autoptr (GError) error = NULL;

  /* With a channel, the server's session thread reads the link. */
  inf_links_open_channel_async (client->links, server->id, "none", NULL, NULL, NULL, on_result,
                                &channel_result);
  for (guint i = 0; !make_and_abandon_calls (client, server); i++)
    g_assert_cmpuint (i, <, 1000);

  /* The server accepts calls again when it has caught up. */
  while (g_main_context_iteration (stalled, FALSE))
    ;
  g_assert_null (call (client, server, "echo", "", 200, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_TIMED_OUT);
  g_assert_cmpuint (client->n_down, ==, 0);
  stop_stalled_server (server, stalled);
  wait_until (channel_result);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/links/call/round-trip", test_round_trip);
  g_test_add_func ("/links/call/both-directions-share-a-link", test_both_directions_share_a_link);
  g_test_add_func ("/links/call/empty-and-large", test_empty_and_large);
  g_test_add_func ("/links/call/too-large-is-refused", test_too_large_is_refused);
  g_test_add_func ("/links/call/errors-reach-the-caller", test_errors_reach_the_caller);
  g_test_add_func ("/links/call/own-stall-is-no-timeout", test_own_stall_is_no_timeout);
  g_test_add_func ("/links/call/timeout-reaches-handler", test_timeout_reaches_handler);
  g_test_add_func ("/links/call/errors-name-the-peer", test_errors_name_the_peer);
  g_test_add_func ("/links/call/cancellation-reaches-handler", test_cancellation_reaches_handler);
  g_test_add_func ("/links/call/thousand-at-once", test_thousand_at_once);
  g_test_add_func ("/links/call/to-itself", test_to_itself);
  g_test_add_func ("/links/call/rekeying", test_rekeying);
  g_test_add_func ("/links/call/wakes-no-thread", test_wakes_no_thread);
  g_test_add_func ("/links/call/reply-is-sent-before-stop", test_reply_is_sent_before_stop);
  g_test_add_func ("/links/call/backlog-is-bounded", test_backlog_is_bounded);
  if (g_test_slow ())
    g_test_add_func ("/links/call/survives-stalled-main-loop", test_survives_stalled_main_loop);
  return g_test_run ();
}
