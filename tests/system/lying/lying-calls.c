#include "discovery/link/inf-links.h"
#include "tests/system/lying/lying-message.h"
#include "tests/system/lying/lying-plan.h"
#include "tests/system/lying/lying-wrap.h"

/* Lies at the sites "request METHOD" and "reply METHOD". All of this runs in the main thread. */

#define STALL_POLL_MS 10
#define EXTRA_TIMEOUT_MS 60000

LYING_WRAP (inf_links_call_async);
LYING_WRAP (inf_links_call_bulk_async);
LYING_WRAP (inf_links_add_method);
LYING_WRAP (inf_link_call_return);

typedef enum
{
  SEND_NOW,
  SEND_DELAYED,
  SEND_STALLED,
} Timing;

/* A reply if @call is set, otherwise a request. */
typedef struct
{
  GBytes *bytes;
  Timing timing;
  InfLinkCall *call;
  typeof (inf_links_call_async) *call_async;
  InfLinks *links;
  InfPeerId peer_id;
  const char *method;
  guint timeout_ms;
  GCancellable *cancellable;
  GAsyncReadyCallback callback;
  gpointer user_data;
} Outgoing;

typedef struct
{
  const char *method;
  InfLinkMethodFunc func;
  gpointer user_data;
  GDestroyNotify destroy;
} Handler;

static GData *last_requests, *last_replies; /* method → GBytes */

static gboolean
deliver (gpointer user_data)
{
  Outgoing *self = user_data;

  if (self->timing == SEND_STALLED && lying_plan_is_stalling ())
    return G_SOURCE_CONTINUE;
  if (self->call)
    __real_inf_link_call_return (self->call, self->bytes);
  else
    self->call_async (self->links, &self->peer_id, self->method, self->bytes, self->timeout_ms,
                      self->cancellable, self->callback, self->user_data);
  g_bytes_unref (self->bytes);
  g_clear_object (&self->links);
  g_clear_object (&self->cancellable);
  g_free (self);
  return G_SOURCE_REMOVE;
}

static void
schedule (Outgoing outgoing, GBytes *bytes, Timing timing)
{
  Outgoing *self = g_memdup2 (&outgoing, sizeof outgoing);

  self->bytes = g_bytes_ref (bytes);
  self->timing = timing;
  if (self->links)
    {
      g_object_ref (self->links);
    }
  if (self->cancellable)
    g_object_ref (self->cancellable);
  if (timing == SEND_NOW)
    deliver (self);
  else
    g_timeout_add (timing == SEND_DELAYED ? LYING_DELAY_MS : STALL_POLL_MS, deliver, self);
}

/* Tells the lies that requests and replies have in common. Returns: whether it sent @outgoing */
static gboolean
send_changed (const char *site, Outgoing outgoing, GBytes *previous)
{
  g_autoptr (GBytes) changed = lying_message_mutate (site, outgoing.bytes);

  if (changed)
    schedule (outgoing, changed, SEND_NOW);
  else if (lying_plan_take (site, "replay"))
    schedule (outgoing, previous ?: outgoing.bytes, SEND_NOW);
  else if (lying_plan_take (site, "delay"))
    schedule (outgoing, outgoing.bytes, SEND_DELAYED);
  else if (lying_plan_take (site, "stall"))
    schedule (outgoing, outgoing.bytes, SEND_STALLED);
  else
    return FALSE;
  return TRUE;
}

static void
on_extra_reply (GObject *source, GAsyncResult *result, gpointer method)
{
  g_autoptr (GError) error = NULL;

  g_bytes_unref (inf_links_call_finish (INF_LINKS (source), result, &error));
  g_message ("extra %s: %s", (char *)method, error ? error->message : "accepted");
}

static void
send_extra (Outgoing request, const char *method, GBytes *bytes, Timing timing)
{
  request.method = request.user_data = (char *)method;
  request.timeout_ms = EXTRA_TIMEOUT_MS;
  request.cancellable = NULL;
  request.callback = on_extra_reply;
  schedule (request, bytes, timing);
}

static void
add_method_name (GQuark method, gpointer bytes, gpointer methods)
{
  g_ptr_array_add (methods, (char *)g_quark_to_string (method));
}

/* Sends @request, possibly with an out-of-order call about the same lease, job or file. */
static void
send_with_other_call (const char *site, Outgoing request)
{
  g_autoptr (GPtrArray) methods = g_ptr_array_new ();

  g_datalist_foreach (&last_requests, add_method_name, methods);
  for (guint i = 0; i < methods->len; i++)
    {
      const char *method = methods->pdata[i];
      g_autoptr (GBytes) other
          = lying_message_copy_ids (g_datalist_get_data (&last_requests, method), request.bytes);

      if (other && lying_plan_take (site, "then=%s", method))
        {
          schedule (request, request.bytes, SEND_NOW);
          send_extra (request, method, other, SEND_NOW);
          return;
        }
      if (other && lying_plan_take (site, "first=%s", method))
        send_extra (request, method, other, SEND_NOW);
      else if (other && lying_plan_take (site, "later=%s", method))
        send_extra (request, method, other, SEND_STALLED);
      else
        continue;
      break;
    }
  schedule (request, request.bytes, SEND_NOW);
}

static void
send_request (Outgoing request)
{
  g_autofree char *site = g_strconcat ("request ", request.method, NULL);
  const char *method = request.method;

  request.bytes = request.bytes ? g_bytes_ref (request.bytes) : g_bytes_new (NULL, 0);
  if (!lying_plan_covers (site))
    schedule (request, request.bytes, SEND_NOW);
  else if (lying_plan_take (site, "drop"))
    {
      request.method = "dropped"; /* The peer has no such handler. */
      schedule (request, request.bytes, SEND_NOW);
    }
  else if (lying_plan_take (site, "abandon"))
    {
      request.timeout_ms = 1;
      schedule (request, request.bytes, SEND_NOW);
    }
  else if (lying_plan_take (site, "repeat"))
    {
      schedule (request, request.bytes, SEND_NOW);
      for (Timing timing = SEND_NOW; timing <= SEND_STALLED; timing++)
        send_extra (request, method, request.bytes, timing);
    }
  else if (!send_changed (site, request, g_datalist_get_data (&last_requests, method)))
    send_with_other_call (site, request);
  g_datalist_set_data_full (&last_requests, method, request.bytes, (GDestroyNotify)g_bytes_unref);
}

void
__wrap_inf_links_call_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                             GBytes *request, guint timeout_ms, GCancellable *cancellable,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  send_request ((Outgoing){ request, .call_async = __real_inf_links_call_async, links, *peer_id,
                            method, timeout_ms, cancellable, callback, user_data });
}

void
__wrap_inf_links_call_bulk_async (InfLinks *links, const InfPeerId *peer_id, const char *method,
                                  GBytes *request, guint timeout_ms, GCancellable *cancellable,
                                  GAsyncReadyCallback callback, gpointer user_data)
{
  send_request ((Outgoing){ request, .call_async = __real_inf_links_call_bulk_async, links,
                            *peer_id, method, timeout_ms, cancellable, callback, user_data });
}

static void
on_call (InfLinkCall *call, gpointer user_data)
{
  Handler *handler = user_data;

  g_dataset_set_data (call, "method", (char *)handler->method);
  handler->func (call, handler->user_data);
}

static void
handler_free (gpointer data)
{
  g_autofree Handler *handler = data;

  if (handler->destroy)
    handler->destroy (handler->user_data);
}

void
__wrap_inf_links_add_method (InfLinks *links, const char *method, InfLinkMethodFlags flags,
                             InfLinkMethodFunc func, gpointer user_data, GDestroyNotify destroy)
{
  Handler handler = { method, func, user_data, destroy };

  __real_inf_links_add_method (links, method, flags, on_call, g_memdup2 (&handler, sizeof handler),
                               handler_free);
}

void
__wrap_inf_link_call_return (InfLinkCall *call, GBytes *bytes)
{
  const char *method = g_dataset_get_data (call, "method");
  g_autofree char *site = g_strconcat ("reply ", method, NULL);
  Outgoing reply = { bytes ? g_bytes_ref (bytes) : g_bytes_new (NULL, 0), .call = call };
  gboolean is_covered = lying_plan_covers (site);
  g_autoptr (GError) error = is_covered ? lying_plan_take_error (site) : NULL;

  g_dataset_destroy (call);
  if (error)
    inf_link_call_return_error (call, error);
  else if (!is_covered || !send_changed (site, reply, g_datalist_get_data (&last_replies, method)))
    schedule (reply, reply.bytes, SEND_NOW);
  g_datalist_set_data_full (&last_replies, method, reply.bytes, (GDestroyNotify)g_bytes_unref);
}
