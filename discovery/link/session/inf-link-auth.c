#include "discovery/link/session/inf-link-session-private.h"

/* Authorization runs in the main context. The session thread posts a request and blocks until it
 * gets the decision, the session closes or the handshake times out. */

typedef struct
{
  InfLinkLogin login;
  GBytes *credential;
  gboolean is_decided;
  gboolean is_allowed;
  gatomicrefcount ref_count; /* the session thread may time out before the decision */
} AuthRequest;

static void
request_unref (AuthRequest *request)
{
  if (!g_atomic_ref_count_dec (&request->ref_count))
    return;
  g_bytes_unref (request->credential);
  g_free (request);
}

static void
handle_request (InfLinkSession *session, gpointer data)
{
  AuthRequest *request = data;
  gboolean is_allowed = FALSE;

  session->public_name = request->login.name;
  if (session->owner && request->login.mode == INF_LINK_SESSION_ENROLLMENT)
    is_allowed = session->funcs.enroll (session, request->credential);
  else if (session->owner)
    is_allowed
        = session->funcs.authorize (session, &request->login.remote_key, request->credential);

  g_mutex_lock (&session->lock);
  request->is_allowed = is_allowed;
  request->is_decided = TRUE;
  g_cond_broadcast (&session->cond);
  g_mutex_unlock (&session->lock);
  request_unref (request);
}

static gboolean
wait_for_decision (InfLinkSession *session, AuthRequest *request)
{
  gint64 deadline_us = g_get_monotonic_time () + INF_LINK_HANDSHAKE_MS * G_GINT64_CONSTANT (1000);
  gboolean is_waiting = TRUE;

  g_atomic_ref_count_init (&request->ref_count);
  g_atomic_ref_count_inc (&request->ref_count);
  inf_link_session_post (session, handle_request, request);
  g_mutex_lock (&session->lock);
  while (!request->is_decided && !session->is_closing && is_waiting)
    is_waiting = g_cond_wait_until (&session->cond, &session->lock, deadline_us);
  gboolean is_allowed = request->is_decided && request->is_allowed && !session->is_closing;
  g_mutex_unlock (&session->lock);
  request_unref (request);
  return is_allowed;
}

/* The `authorize` function of #InfLinkHandshakeOptions. */
gboolean
inf_link_session_authorize (const InfLinkLogin *login, GBytes *credential, gpointer session)
{
  AuthRequest *request = g_new0 (AuthRequest, 1);

  request->login = *login;
  request->credential = g_bytes_ref (credential);
  return wait_for_decision (session, request);
}
