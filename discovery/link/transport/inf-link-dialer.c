#include "discovery/link/transport/inf-link-dialer.h"

#include "common/inf-error.h"

#include <errno.h>
#include <unistd.h>

/* Candidates start in order, each after a delay or as soon as all before it have failed (RFC 8305,
 * section 5).
 *
 *   WAITING ── CONNECTING ── CONNECTED ── SHAKING_HANDS
 *                  └───────── FAILED ──────────┘
 *
 * Only a handshake shows who answered, so a connection cancels no other candidate. The others pause
 * for it, because two successes make two links, but only briefly, because it may never end. */

#define HANDSHAKE_PAUSE_US G_TIME_SPAN_SECOND

typedef enum
{
  WAITING,
  CONNECTING,
  CONNECTED,
  SHAKING_HANDS,
  FAILED,
} State;

typedef struct
{
  InfLinkDialer *dialer;
  const InfLinkTransport *transport;
  InfLinkTarget target;
  State state;
  gint64 deadline_us; /* of connecting, or of the pause for the handshake */
  union
  {
    GCancellable *cancellable; /* CONNECTING */
    int fd;                    /* CONNECTED */
    InfLinkSession *session;   /* SHAKING_HANDS; not owned */
    char *reason;              /* FAILED */
  };
} Candidate;

struct _InfLinkDialer
{
  GSource source;
  InfLinks *links;
  InfEndpoint *endpoint;
  const InfLinkDialerFuncs *funcs;
  gpointer user_data;
  GPtrArray *candidates;
  GHashTable *addresses; /* owns those of the candidates */
  gint64 last_start_us;
};

static void
candidate_free (gpointer data)
{
  Candidate *candidate = data;

  if (candidate->state == CONNECTING)
    {
      g_cancellable_cancel (candidate->cancellable);
      g_object_unref (candidate->cancellable);
    }
  else if (candidate->state == CONNECTED)
    close (candidate->fd);
  else if (candidate->state == FAILED)
    g_free (candidate->reason);
  g_free (candidate);
}

static void
fail_candidate (Candidate *candidate, const char *reason)
{
  candidate->state = FAILED;
  candidate->reason = g_strdup (reason);
}

static void
on_connected (GObject *source, GAsyncResult *result, gpointer data)
{
  Candidate *candidate = data;
  g_autoptr (GError) error = NULL;
  int fd = (int)g_task_propagate_int (G_TASK (result), &error);

  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    {
      if (fd >= 0)
        close (fd);
      return;
    }
  g_object_unref (candidate->cancellable);
  candidate->state = CONNECTED;
  candidate->fd = fd;
  if (error)
    fail_candidate (candidate, error->message);
  g_source_set_ready_time (&candidate->dialer->source, 0);
}

static void
start_candidate (InfLinkDialer *self, Candidate *candidate, gint64 now_us)
{
  self->last_start_us = now_us;
  candidate->state = CONNECTING;
  candidate->deadline_us = now_us + candidate->transport->timeout_ms * G_TIME_SPAN_MILLISECOND;
  candidate->cancellable = g_cancellable_new ();
  GTask *task = g_task_new (NULL, candidate->cancellable, on_connected, candidate);
  g_task_set_check_cancellable (task, FALSE); /* that would leak the descriptor */
  candidate->transport->connect (self->links, &candidate->target, task);
}

static Candidate *
find_in_state (InfLinkDialer *self, State state)
{
  for (guint i = 0; i < self->candidates->len; i++)
    if (((Candidate *)self->candidates->pdata[i])->state == state)
      return self->candidates->pdata[i];
  return NULL;
}

static char *
dup_peer_name (InfLinkDialer *self)
{
  return inf_links_dup_peer_name (self->links, inf_endpoint_get_peer_id (self->endpoint));
}

static void
report_unreachable (InfLinkDialer *self)
{
  g_autoptr (GString) reasons = g_string_new (self->candidates->len ? "" : "no known address");
  g_autofree char *name = dup_peer_name (self);

  for (guint i = 0; i < self->candidates->len; i++)
    {
      Candidate *candidate = self->candidates->pdata[i];
      g_autofree char *target = candidate->transport->describe (self->links, &candidate->target);

      g_string_append_printf (reasons, "%s%s: %s", i > 0 ? "; " : "", target, candidate->reason);
    }
  g_autoptr (GError) error
      = g_error_new (INF_ERROR, INF_ERROR_UNREACHABLE, "cannot reach %s: %s", name, reasons->str);
  self->funcs->failed (error, self->user_data);
}

/* Returns: the time of the next step, or %G_MAXINT64 if only handshakes are left to wait for */
static gint64
take_step (InfLinkDialer *self, gint64 now_us)
{
  gint64 next_us = G_MAXINT64;
  Candidate *candidate;

  for (guint i = 0; i < self->candidates->len; i++)
    {
      candidate = self->candidates->pdata[i];
      if (candidate->state == SHAKING_HANDS && now_us < candidate->deadline_us)
        return candidate->deadline_us;
      if (candidate->state == CONNECTING && now_us < candidate->deadline_us)
        next_us = MIN (next_us, candidate->deadline_us);
      else if (candidate->state == CONNECTING)
        {
          g_cancellable_cancel (candidate->cancellable);
          g_object_unref (candidate->cancellable);
          fail_candidate (candidate, g_strerror (ETIMEDOUT));
        }
    }
  candidate = find_in_state (self, CONNECTED);
  if (candidate)
    {
      candidate->state = SHAKING_HANDS;
      candidate->deadline_us = now_us + HANDSHAKE_PAUSE_US;
      candidate->session
          = self->funcs->connected (candidate->fd, &candidate->target.route, self->user_data);
      return candidate->deadline_us;
    }
  candidate = find_in_state (self, WAITING);
  if (!candidate)
    return next_us;
  gint64 start_us = self->last_start_us + candidate->transport->delay_ms * G_TIME_SPAN_MILLISECOND;
  if (now_us < start_us && find_in_state (self, CONNECTING))
    return MIN (next_us, start_us);
  start_candidate (self, candidate, now_us);
  return now_us;
}

static gboolean
dispatch_dialer (GSource *source, GSourceFunc callback, gpointer data)
{
  InfLinkDialer *self = (InfLinkDialer *)source;
  gint64 next_us = take_step (self, g_get_monotonic_time ());

  g_source_set_ready_time (source, next_us == G_MAXINT64 ? -1 : next_us);
  if (next_us == G_MAXINT64 && !find_in_state (self, SHAKING_HANDS))
    report_unreachable (self);
  return G_SOURCE_CONTINUE;
}

static void
add_candidate (InfLinkDialer *self, const InfLinkTransport *transport, InfLinkTarget target)
{
  Candidate *candidate = g_new (Candidate, 1);

  target.peer_id = *inf_endpoint_get_peer_id (self->endpoint);
  *candidate = (Candidate){ .dialer = self, .transport = transport, .target = target };
  g_ptr_array_add (self->candidates, candidate);
}

/* Starts dialing the addresses of @endpoint. Free the dialer when a handshake has succeeded. */
InfLinkDialer *
inf_link_dialer_new (InfLinks *links, GMainContext *context, InfEndpoint *endpoint,
                     const InfLinkDialerFuncs *funcs, gpointer user_data)
{
  static GSourceFuncs source_funcs = { .dispatch = dispatch_dialer };
  InfLinkDialer *self = (InfLinkDialer *)g_source_new (&source_funcs, sizeof *self);

  self->links = links;
  self->endpoint = inf_endpoint_ref (endpoint);
  self->funcs = funcs;
  self->user_data = user_data;
  self->candidates = g_ptr_array_new_with_free_func (candidate_free);
  self->addresses = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  inf_link_dialer_add_addresses (self, endpoint);
  g_source_attach (&self->source, context);
  return self;
}

/* Stops dialing. Handshakes continue, because the peer may already use their connections. */
void
inf_link_dialer_free (InfLinkDialer *self)
{
  g_ptr_array_unref (self->candidates);
  g_hash_table_unref (self->addresses);
  inf_endpoint_unref (self->endpoint);
  g_source_destroy (&self->source);
  g_source_unref (&self->source);
}

/* Adds those addresses of @endpoint that are not targets yet. */
void
inf_link_dialer_add_addresses (InfLinkDialer *self, InfEndpoint *endpoint)
{
  for (const char *const *each = inf_endpoint_get_addresses (endpoint); *each; each++)
    if (!g_hash_table_contains (self->addresses, *each))
      {
        char *address = g_strdup (*each);

        g_hash_table_add (self->addresses, address);
        add_candidate (self, &inf_link_tcp_transport, (InfLinkTarget){ .address = address });
      }
  g_source_set_ready_time (&self->source, 0);
}

/* Adds @relay as the last target, unless it is one already. */
void
inf_link_dialer_add_relay (InfLinkDialer *self, const InfPeerId *relay)
{
  for (guint i = 0; i < self->candidates->len; i++)
    if (inf_peer_id_equal (&((Candidate *)self->candidates->pdata[i])->target.route.relay, relay))
      return;
  add_candidate (self, &inf_link_relay_transport, (InfLinkTarget){ .route = { TRUE, *relay } });
  g_source_set_ready_time (&self->source, 0);
}

static Candidate *
find_by_session (InfLinkDialer *self, InfLinkSession *session)
{
  for (guint i = 0; i < self->candidates->len; i++)
    {
      Candidate *candidate = self->candidates->pdata[i];

      if (candidate->state == SHAKING_HANDS && candidate->session == session)
        return candidate;
    }
  return NULL;
}

gboolean
inf_link_dialer_has_session (InfLinkDialer *self, InfLinkSession *session)
{
  return find_by_session (self, session) != NULL;
}

/* Reports the end of one of the dialer's sessions. #INF_ERROR_DENIED is final, because the peer has
 * proved its key by then. */
void
inf_link_dialer_handshake_failed (InfLinkDialer *self, InfLinkSession *session, const GError *error)
{
  fail_candidate (find_by_session (self, session), error->message);
  g_source_set_ready_time (&self->source, 0);
  if (!g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    return;
  g_autofree char *name = dup_peer_name (self);
  g_autoptr (GError) denied = g_error_new (INF_ERROR, INF_ERROR_DENIED,
                                           "%s rejected the connection: %s", name, error->message);
  self->funcs->failed (denied, self->user_data);
}
