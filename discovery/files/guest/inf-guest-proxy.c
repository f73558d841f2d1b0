#include "discovery/files/guest/inf-guest-proxy.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "common/inf-thread-pool.h"
#include "common/record/inf-message.h"

#include <libsoup/soup.h>
#include <sys/socket.h>
#include <unistd.h>

/* Each file has a thread, which copies the guest's response to the socket that the channel reads.
 * The receiver verifies the hash. */

#define BUFFER_SIZE_BYTES (256 * 1024)
/* The longest wait for the guest to send, or for the receiver to read. */
#define TIMEOUT_S 30
#define MAX_STREAMS 64
#define MAX_STREAMS_PER_PEER 8

static const InfField request_fields[] = {
  { "id", INF_FIXED_BYTES (InfGuestRequest, id) },
  { "address", INF_STRING (InfGuestRequest, address), .max = 300 },
};
const InfRecordType inf_guest_request_type
    = { "guest file request", INF_FIELDS (InfGuestRequest, request_fields) };

static InfThreadPool pool = { .name = "guest-proxy", .max_threads = MAX_STREAMS };

typedef struct
{
  InfTraffic *traffic;
  InfGuestFileIsRegistered is_registered;
  gpointer user_data;
  GDestroyNotify destroy;
  GPtrArray *streams; /* of Stream, borrowed */
} Proxy;

typedef struct
{
  Proxy *proxy;
  InfPeerId peer;
  char *uri;
  int fd;
  InfLinkChannel *channel; /* used in the main context only */
  GCancellable *cancellable;
} Stream;

static void
proxy_clear (gpointer data)
{
  Proxy *proxy = data;

  if (proxy->destroy)
    proxy->destroy (proxy->user_data);
  inf_traffic_unref (proxy->traffic);
  g_ptr_array_unref (proxy->streams);
}

static void
proxy_unref (gpointer proxy)
{
  g_rc_box_release_full (proxy, proxy_clear);
}

static gboolean
stream_free (gpointer data)
{
  Stream *stream = data;

  g_ptr_array_remove_fast (stream->proxy->streams, stream);
  proxy_unref (stream->proxy);
  inf_fd_clear (&stream->fd);
  g_clear_object (&stream->channel);
  g_object_unref (stream->cancellable);
  g_free (stream->uri);
  g_free (stream);
  return G_SOURCE_REMOVE;
}

static void
copy_body (Stream *stream, GInputStream *body)
{
  InfTraffic *traffic = stream->proxy->traffic;
  g_autofree guint8 *buffer = g_malloc (BUFFER_SIZE_BYTES);

  while (inf_traffic_check_month (traffic, NULL))
    {
      gsize portion = inf_traffic_get_portion (traffic, INF_TRAFFIC_UP);
      gssize n = g_input_stream_read (body, buffer, MIN (portion, BUFFER_SIZE_BYTES),
                                      stream->cancellable, NULL);
      if (n <= 0 || !inf_fd_write_all (stream->fd, buffer, (gsize)n))
        return;
      inf_traffic_pace (traffic, INF_TRAFFIC_UP, (gsize)n);
    }
}

/* Redirects are not followed, so that a guest cannot point this node at another server. */
static void
forward_response (Stream *stream)
{
  g_autoptr (SoupSession) session
      = soup_session_new_with_options ("proxy-resolver", NULL, "timeout", TIMEOUT_S, NULL);
  g_autoptr (SoupMessage) message = soup_message_new (SOUP_METHOD_GET, stream->uri);
  InfGuestResponseHead head = { 0 };

  if (!message)
    return;
  SoupMessageHeaders *headers = soup_message_get_request_headers (message);
  soup_session_remove_feature_by_type (session, SOUP_TYPE_CONTENT_DECODER);
  soup_message_add_flags (message, SOUP_MESSAGE_NO_REDIRECT);
  soup_message_headers_append (headers, "Accept", "application/octet-stream");
  soup_message_headers_append (headers, "Connection", "close");
  g_autoptr (GInputStream) body = soup_session_send (session, message, stream->cancellable, NULL);
  guint status = body ? soup_message_get_status (message) : 0;
  goffset length
      = soup_message_headers_get_content_length (soup_message_get_response_headers (message));

  head.status = GUINT64_TO_BE (status);
  head.size_bytes = GUINT64_TO_BE (MAX (length, 0));
  if (inf_fd_write_all (stream->fd, &head, sizeof head) && status == SOUP_STATUS_OK)
    copy_body (stream, body);
  inf_fd_clear (&stream->fd);
  /* Without cancellation, closing the body would read it to its end. */
  g_cancellable_cancel (stream->cancellable);
  if (body)
    g_input_stream_close (body, stream->cancellable, NULL);
  soup_session_abort (session);
}

static void
proxy_in_thread (gpointer stream)
{
  g_autoptr (GMainContext) context = g_main_context_new ();

  g_main_context_push_thread_default (context);
  forward_response (stream);
  while (g_main_context_iteration (context, FALSE))
    ;
  g_main_context_pop_thread_default (context);
  g_idle_add_full (G_PRIORITY_DEFAULT, stream_free, stream, NULL);
}

static gboolean
check_request (Proxy *proxy, const InfPeerId *peer, const InfGuestRequest *request, GError **error)
{
  guint n_streams = 0;

  for (guint i = 0; i < proxy->streams->len; i++)
    n_streams += inf_peer_id_equal (&((Stream *)proxy->streams->pdata[i])->peer, peer);
  if (!proxy->is_registered (request->address, &request->id, proxy->user_data))
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "the guest no longer shares this file");
  if (n_streams >= MAX_STREAMS_PER_PEER)
    return inf_error_set (error, INF_ERROR_REFUSED,
                          "too many downloads from guests are running; try again later");
  return inf_traffic_check_month (proxy->traffic, error);
}

/* Accepts @incoming, unless it fails. */
static gboolean
start_stream (Proxy *proxy, InfLinkIncoming *incoming, const InfGuestRequest *request,
              GError **error)
{
  const struct timeval timeout = { .tv_sec = TIMEOUT_S };
  g_autofree char *hex = inf_sha256_to_hex (request->id.bytes);
  int fds[2];

  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, fds) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket pair");
  setsockopt (fds[0], SOL_SOCKET, SO_SNDTIMEO, &timeout, sizeof timeout);
  Stream *stream = g_new (Stream, 1);
  *stream = (Stream){
    .proxy = g_rc_box_acquire (proxy),
    .peer = *inf_link_incoming_get_peer_id (incoming),
    .uri = g_strdup_printf ("http://%s/api/node/resources/%s", request->address, hex),
    .fd = fds[0],
    .cancellable = g_cancellable_new (),
  };
  g_ptr_array_add (proxy->streams, stream);
  if (!inf_thread_pool_try_run (&pool, proxy_in_thread, stream, error))
    {
      close (fds[1]);
      stream_free (stream);
      return FALSE;
    }
  stream->channel = inf_link_incoming_accept (incoming, &(InfSplice){ fds[1], -1 });
  g_signal_connect_object (stream->channel, "closed", G_CALLBACK (g_cancellable_cancel),
                           stream->cancellable, G_CONNECT_SWAPPED);
  return TRUE;
}

static void
on_incoming (InfLinkIncoming *incoming, gpointer proxy)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfGuestRequest) request = inf_message_decode (
      &inf_guest_request_type, inf_link_incoming_get_header (incoming), &error);

  if (!request || !check_request (proxy, inf_link_incoming_get_peer_id (incoming), request, &error)
      || !start_stream (proxy, incoming, request, &error))
    inf_link_incoming_reject (incoming, error);
}

/**
 * inf_guest_proxy_serve:
 * @traffic: counts the forwarded files as uploads
 * @is_registered: decides which addresses this node may connect to
 * @destroy: (nullable): frees @user_data
 *
 * Forwards the files of this node's guests to the members that request them, until @links stops.
 */
void
inf_guest_proxy_serve (InfLinks *links, InfTraffic *traffic, InfGuestFileIsRegistered is_registered,
                       gpointer user_data, GDestroyNotify destroy)
{
  Proxy *proxy = g_rc_box_new (Proxy);

  *proxy
      = (Proxy){ inf_traffic_ref (traffic), is_registered, user_data, destroy, g_ptr_array_new () };
  inf_links_add_service (links, INF_SERVICE_GUEST_FILE, on_incoming, proxy, proxy_unref);
}
