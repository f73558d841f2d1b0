#include "common/inf-error.h"
#include "discovery/link/session/inf-link-session-private.h"
#include "tests/discovery/link/link-fixture.h"

/* Links that are not used. The tests run the periodic check themselves. */

typedef struct
{
  Node *nodes[2]; /* the first one dials */
  InfLinkSession *ends[2];
  guint n_served;
} Pair;

static void
serve_count (InfLinkCall *call, gpointer n_served)
{
  ++*(guint *)n_served;
  inf_link_call_return (call, NULL);
}

static void
set_up (Pair *pair, gconstpointer data)
{
  for (guint i = 0; i < 2; i++)
    {
      pair->nodes[i] = node_new ();
      inf_links_add_method (pair->nodes[i]->links, "count", INF_LINK_METHOD_MEMBERS, serve_count,
                            &pair->n_served, NULL);
    }
  g_bytes_unref (call (pair->nodes[0], pair->nodes[1], "count", "", 0, NULL));
  for (guint i = 0; i < 2; i++)
    pair->ends[i] = inf_link_session_ref (pair->nodes[i]->links->sessions->pdata[0]);
}

static void
tear_down (Pair *pair, gconstpointer data)
{
  g_assert_cmpuint (pair->nodes[0]->n_down + pair->nodes[1]->n_down, ==, 0);
  for (guint i = 0; i < 2; i++)
    {
      inf_link_session_unref (pair->ends[i]);
      node_free (pair->nodes[i]);
    }
}

static void
step (Pair *pair)
{
  for (guint i = 0; i < 2; i++)
    inf_links_check_idle (pair->nodes[i]->links);
  if (!g_main_context_iteration (NULL, FALSE))
    g_usleep (100);
}

static void
close_all (Pair *pair)
{
  while (pair->nodes[0]->links->sessions->len + pair->nodes[1]->links->sessions->len > 0)
    step (pair);
}

static void
assert_stays_open (Pair *pair)
{
  for (guint i = 0; i < 500; i++)
    step (pair);
  g_assert_true (inf_link_session_is_up (pair->ends[0]));
}

static void
assert_call_runs_once (Pair *pair, guint side)
{
  g_autoptr (GError) error = NULL;

  pair->n_served = 0;
  g_autoptr (GBytes) reply = call (pair->nodes[side], pair->nodes[!side], "count", "", 0, &error);
  g_assert_no_error (error);
  g_assert_cmpuint (pair->n_served, ==, 1);
}

static void
test_call_at_every_step (Pair *pair, gconstpointer side)
{
  for (guint n_steps = 0; n_steps < 12; n_steps++)
    {
      close_all (pair);
      assert_call_runs_once (pair, 0);
      for (guint i = 0; i < n_steps; i++)
        step (pair);
      assert_call_runs_once (pair, GPOINTER_TO_UINT (side));
    }
}

static void
test_hold (Pair *pair, gconstpointer data)
{
  guint side = GPOINTER_TO_UINT (data);
  InfLinkHold *hold
      = inf_links_hold (pair->nodes[side]->links, pair->nodes[!side]->id, G_TIME_SPAN_MINUTE);

  assert_stays_open (pair);
  inf_link_hold_release (hold);
  close_all (pair);
}

static void
test_late_hold (Pair *pair, gconstpointer data)
{
  while (!inf_links_is_retired (pair->nodes[1]->links, pair->ends[1]))
    step (pair);
  InfLinkHold *hold
      = inf_links_hold (pair->nodes[0]->links, pair->nodes[1]->id, G_TIME_SPAN_MINUTE);
  wait_until (!inf_links_is_retired (pair->nodes[1]->links, pair->ends[1]));
  assert_stays_open (pair);
  inf_link_hold_release (hold);
}

static void
store_call (InfLinkCall *call, gpointer user_data)
{
  *(InfLinkCall **)user_data = call;
}

static void
test_open_call (Pair *pair, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;
  InfLinkCall *pending = NULL;

  inf_links_add_method (pair->nodes[0]->links, "later", INF_LINK_METHOD_MEMBERS, store_call,
                        &pending, NULL);
  inf_links_call_async (pair->nodes[1]->links, pair->nodes[0]->id, "later", NULL, 0, NULL,
                        on_result, &result);
  wait_until (pending);
  assert_stays_open (pair);
  inf_link_call_return (pending, NULL);
  wait_until (result);
}

static void
test_firewall (Pair *pair, gconstpointer data)
{
  inf_links_stop_listening (pair->nodes[0]->links);
  assert_stays_open (pair);
  assert_call_runs_once (pair, 1);
}

static gboolean
is_parked (InfLinkSession *session)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&session->lock);

  return session->thread_state == INF_LINK_THREAD_PARKED && session->wake_fd < 0;
}

static void
wait_until_parked (InfLinkSession *session)
{
  while (!is_parked (session))
    if (!g_main_context_iteration (NULL, FALSE))
      g_usleep (1000);
}

/* The acceptor dials such a link before it agrees to close the first one. */
static void
test_unused_link_closes_at_once (Pair *pair, gconstpointer data)
{
  InfLinks *dialer = pair->nodes[0]->links;
  InfLinks *acceptor = pair->nodes[1]->links;

  while (acceptor->sessions->len < 2)
    step (pair);
  g_autoptr (InfLinkSession) unused = inf_link_session_ref (acceptor->sessions->pdata[1]);
  wait_until (g_hash_table_size (acceptor->usages) == 2 && g_hash_table_size (dialer->usages) == 2);
  /* A link counts as busy while a thread runs its loop: after the handshake, and for a keepalive.
   * That can hide it from one check. A link that was used needs three. */
  wait_until_parked (unused);
  for (guint i = 0; i < 2 && inf_link_session_count_opened (unused) == 0; i++)
    {
      while (!inf_link_session_is_idle (unused, 0))
        g_usleep (100);
      inf_links_check_idle (acceptor);
    }
  g_assert_cmpuint (inf_link_session_count_opened (unused), ==, 1);
  close_all (pair);
}

static void
test_thread_exits_and_returns (Pair *pair, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  int fds[2];

  wait_until_parked (pair->ends[0]);
  wait_until_parked (pair->ends[1]);
  assert_call_runs_once (pair, 0);
  stream_pair (fds);
  g_assert_null (open_channel (pair->nodes[0], pair->nodes[1], "missing", "", fds[0], &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_NOT_FOUND);
  close (fds[1]);
}

static void
add (const char *path, void (*func) (Pair *, gconstpointer), guint side)
{
  g_test_add (path, Pair, GUINT_TO_POINTER (side), set_up, func, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/links/idle/dialer-calls-at-every-step", test_call_at_every_step, 0);
  add ("/links/idle/acceptor-calls-at-every-step", test_call_at_every_step, 1);
  add ("/links/idle/dialer-holds", test_hold, 0);
  add ("/links/idle/acceptor-holds", test_hold, 1);
  add ("/links/idle/late-hold", test_late_hold, 0);
  add ("/links/idle/open-call", test_open_call, 0);
  add ("/links/idle/unused-link-closes-at-once", test_unused_link_closes_at_once, 0);
  add ("/links/idle/firewall", test_firewall, 0);
  add ("/links/idle/thread-exits-and-returns", test_thread_exits_and_returns, 0);
  return g_test_run ();
}
