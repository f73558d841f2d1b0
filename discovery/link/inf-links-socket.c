#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"

#include <glib-unix.h>
#include <sodium.h>
#include <string.h>
#include <sys/socket.h>

/* Opens plain TCP connections beside a link. Only the side that dialed the link has authenticated
 * the other at an address and port, so only it dials, and only there. The other side asks it to.
 *
 *   dialing side                                      listening side
 *                ◀── socket.dial (token) ───────────  if this side wants the connection
 *                ─── socket.expect (token) ─────────▶
 *                ═══ TCP: magic, token, nonce ══════▶
 *                ─── socket.confirm (token) ────────▶
 *                ◀── nonce ─────────────────────────  proves that the connection reached the peer
 *
 * The side that did not want the connection keeps its end for inf_links_claim_socket(). */

#define MAGIC "INF-SOCK"
#define TIMEOUT_MS 3000
#define EXPIRY_MS 10000
#define MAX_TICKETS 1024
#define MAX_TICKETS_PER_PEER 128
/* A host may dial links while its sockets are expected. */
#define MAX_OTHER_CALLERS_PER_HOST 4

typedef struct
{
  char magic[sizeof MAGIC - 1];
  InfSocketToken token;
  guint8 nonce[16];
} Hello;

/* A connection that is expected from a peer, or that waits to be claimed. */
typedef struct
{
  InfLinks *links;
  InfPeerId peer_id;
  struct in6_addr host; /* where it must come from; zero if this side dials */
  Hello hello;
  int fd;                    /* -1 until it has arrived */
  InfLinkCall *confirmation; /* a `socket.confirm` that waits for the arrival, or NULL */
  GSource *timer;
} Ticket;

/* An incoming connection whose first bytes will show whether it is a link. */
typedef struct
{
  InfLinks *links;
  struct in6_addr host;
  int fd;
  GSource *watch;
  GSource *timer;
} Caller;

/* The task data of a connection that is being opened. */
typedef struct
{
  InfPeerId peer_id;
  gboolean must_dial;
  Hello hello;
  GSocketAddress *remote;
  int fd;
  GSource *timer;
} Opening;

static GSource *
attach_source (InfLinks *links, GSource *source, GSourceFunc func, gpointer data)
{
  g_source_set_callback (source, func, data, NULL);
  g_source_attach (source, links->context);
  return source;
}

static void
free_source (GSource *source)
{
  g_source_destroy (source);
  g_source_unref (source);
}

static void
reject (InfLinkCall *call, InfError code, const char *message)
{
  g_autoptr (GError) error = g_error_new_literal (INF_ERROR, code, message);

  inf_link_call_return_error (call, error);
}

static void
reply (InfLinkCall *call, const void *data, gsize size_bytes)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);

  inf_link_call_return (call, bytes);
}

static gboolean
is_own_port (InfLinks *links, GSocketAddress *address)
{
  return g_inet_socket_address_get_port (G_INET_SOCKET_ADDRESS (address)) == links->port;
}

/* Returns: (transfer full) (nullable): the remote address of a link to @peer_id within one subnet,
 *   whose connection this side has dialed if @is_dialed, and accepted otherwise */
static GSocketAddress *
find_neighbor (InfLinks *links, const InfPeerId *peer_id, gboolean is_dialed)
{
  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *link = links->sessions->pdata[i];

      if (!inf_link_session_is_up (link) || inf_link_session_is_ending (link)
          || inf_link_session_get_mode (link) != INF_LINK_SESSION_MEMBER
          || !inf_peer_id_equal (inf_link_session_get_peer_id (link), peer_id))
        continue;
      g_autoptr (GSocketAddress) local = inf_link_session_dup_address (link, FALSE);
      g_autoptr (GSocketAddress) remote = inf_link_session_dup_address (link, TRUE);
      g_autoptr (GSocketAddress) later = inf_link_session_dup_address (link, FALSE);
      /* Either side may have replaced the link's connection, even between these calls. */
      if (!G_IS_INET_SOCKET_ADDRESS (local) || !G_IS_INET_SOCKET_ADDRESS (remote)
          || !G_IS_INET_SOCKET_ADDRESS (later) || is_own_port (links, local) == is_dialed
          || is_own_port (links, later) == is_dialed)
        continue;
      struct in6_addr own = inf_link_host_from_address (local);
      struct in6_addr other = inf_link_host_from_address (remote);
      if (inf_link_host_is_in_subnet (&own, &other))
        return g_steal_pointer (&remote);
    }
  return NULL;
}

static void
ticket_free (Ticket *ticket)
{
  if (ticket->confirmation)
    reject (ticket->confirmation, INF_ERROR_TIMED_OUT, "the connection did not arrive");
  free_source (ticket->timer);
  inf_fd_clear (&ticket->fd);
  g_free (ticket);
}

static gboolean
remove_ticket (gpointer data)
{
  g_ptr_array_remove (((Ticket *)data)->links->tickets, data);
  return G_SOURCE_REMOVE;
}

/* @peer_id: (nullable): %NULL for any peer */
static Ticket *
find_ticket (InfLinks *links, const InfPeerId *peer_id, const InfSocketToken *token)
{
  for (guint i = 0; token && i < links->tickets->len; i++)
    {
      Ticket *ticket = links->tickets->pdata[i];

      if (sodium_memcmp (&ticket->hello.token, token, sizeof *token) == 0)
        return !peer_id || inf_peer_id_equal (&ticket->peer_id, peer_id) ? ticket : NULL;
    }
  return NULL;
}

static const InfSocketToken *
get_token (InfLinkCall *call)
{
  gsize size_bytes;
  const InfSocketToken *token = g_bytes_get_data (inf_link_call_get_request (call), &size_bytes);

  return size_bytes == sizeof *token ? token : NULL;
}

/* Returns: (transfer none) (nullable): a ticket for the token in @call; %NULL after rejecting it */
static Ticket *
add_ticket (InfLinks *links, InfLinkCall *call)
{
  const InfPeerId *peer_id = inf_link_call_get_peer_id (call);
  guint n_of_peer = 0;

  for (guint i = 0; i < links->tickets->len; i++)
    n_of_peer += inf_peer_id_equal (&((Ticket *)links->tickets->pdata[i])->peer_id, peer_id);
  if (!get_token (call) || find_ticket (links, NULL, get_token (call)))
    reject (call, INF_ERROR_INVALID, "invalid token");
  else if (links->tickets->len >= MAX_TICKETS || n_of_peer >= MAX_TICKETS_PER_PEER)
    reject (call, INF_ERROR_TOO_LARGE, "too many connections are pending");
  else
    {
      Ticket *ticket = g_new (Ticket, 1);

      *ticket = (Ticket){ links, *peer_id, .hello.token = *get_token (call), .fd = -1 };
      ticket->timer
          = attach_source (links, g_timeout_source_new (EXPIRY_MS), remove_ticket, ticket);
      g_ptr_array_add (links->tickets, ticket);
      return ticket;
    }
  return NULL;
}

/**
 * inf_links_claim_socket:
 * @token: what inf_links_open_socket_async() gave @peer_id, at most 10 s ago
 *
 * Returns: (transfer full): this node's end of the connection, once; otherwise -1
 */
int
inf_links_claim_socket (InfLinks *links, const InfPeerId *peer_id, const InfSocketToken *token)
{
  Ticket *ticket = find_ticket (links, peer_id, token);
  int fd = ticket ? g_steal_fd (&ticket->fd) : -1;

  if (fd >= 0)
    remove_ticket (ticket);
  return fd;
}

/* The listening side. */

static void
serve_expect (InfLinkCall *call, gpointer links)
{
  g_autoptr (GSocketAddress) remote
      = find_neighbor (links, inf_link_call_get_peer_id (call), FALSE);
  Ticket *ticket = remote ? add_ticket (links, call) : NULL;

  if (!remote)
    reject (call, INF_ERROR_UNSUPPORTED, "the link leaves the subnet");
  if (!ticket)
    return;
  ticket->host = inf_link_host_from_address (remote);
  reply (call, NULL, 0);
}

static void
confirm_if_arrived (Ticket *ticket)
{
  if (ticket->confirmation && ticket->fd >= 0)
    reply (g_steal_pointer (&ticket->confirmation), ticket->hello.nonce,
           sizeof ticket->hello.nonce);
}

static void
serve_confirm (InfLinkCall *call, gpointer links)
{
  Ticket *ticket = find_ticket (links, inf_link_call_get_peer_id (call), get_token (call));

  if (!ticket || ticket->confirmation)
    {
      reject (call, INF_ERROR_INVALID, "invalid token");
      return;
    }
  ticket->confirmation = call;
  confirm_if_arrived (ticket);
}

static void
caller_free (Caller *caller)
{
  free_source (caller->watch);
  free_source (caller->timer);
  inf_fd_clear (&caller->fd);
  g_free (caller);
}

/* Gives the caller's socket to the ticket that its @hello names, if that ticket expects it. @hello
 * is still unread in the socket. */
static void
redeem_ticket (Caller *caller, Hello *hello)
{
  Ticket *ticket = find_ticket (caller->links, NULL, &hello->token);

  if (!ticket || ticket->fd >= 0 || !IN6_ARE_ADDR_EQUAL (&ticket->host, &caller->host))
    return;
  if (recv (caller->fd, hello, sizeof *hello, MSG_DONTWAIT) != sizeof *hello)
    return;
  ticket->hello = *hello;
  ticket->fd = g_steal_fd (&caller->fd);
  confirm_if_arrived (ticket);
}

static gboolean
identify_caller (gpointer data)
{
  Caller *caller = data;
  Hello hello;

  if (recv (caller->fd, &hello, sizeof hello, MSG_PEEK | MSG_DONTWAIT) != sizeof hello
      || memcmp (hello.magic, MAGIC, sizeof hello.magic) != 0)
    inf_links_accept_fd (caller->links, g_steal_fd (&caller->fd), &(InfLinkRoute){ 0 });
  else
    redeem_ticket (caller, &hello);
  g_ptr_array_remove (caller->links->callers, caller);
  return G_SOURCE_REMOVE;
}

static gboolean
on_caller_readable (int fd, GIOCondition condition, gpointer caller)
{
  return identify_caller (caller);
}

/* Takes the incoming TCP connection @fd from @remote if it may be an expected one. */
gboolean
inf_links_intercept_socket (InfLinks *links, int fd, const struct sockaddr *remote)
{
  struct in6_addr host = inf_link_host_from_native (remote);
  guint n_expected = 0, n_callers = 0;

  for (guint i = 0; i < links->tickets->len; i++)
    {
      Ticket *ticket = links->tickets->pdata[i];
      n_expected += ticket->fd < 0 && IN6_ARE_ADDR_EQUAL (&ticket->host, &host);
    }
  for (guint i = 0; i < links->callers->len; i++)
    n_callers += IN6_ARE_ADDR_EQUAL (&((Caller *)links->callers->pdata[i])->host, &host);
  if (n_expected == 0 || n_callers >= n_expected + MAX_OTHER_CALLERS_PER_HOST
      || links->callers->len >= MAX_TICKETS)
    return FALSE;
  Caller *caller = g_new (Caller, 1);
  *caller = (Caller){ links, host, fd };
  caller->watch = attach_source (links, g_unix_fd_source_new (fd, G_IO_IN),
                                 G_SOURCE_FUNC (on_caller_readable), caller);
  caller->timer = attach_source (links, g_timeout_source_new (TIMEOUT_MS), identify_caller, caller);
  g_ptr_array_add (links->callers, caller);
  return TRUE;
}

/* Opening a connection. The steps are in reverse order, and each owns the task. */

static void
opening_free (Opening *opening)
{
  free_source (opening->timer);
  g_clear_object (&opening->remote);
  inf_fd_clear (&opening->fd);
  g_free (opening);
}

static void
call_peer (GTask *task, const char *method, GAsyncReadyCallback callback)
{
  Opening *opening = g_task_get_task_data (task);
  g_autoptr (GBytes) token = g_bytes_new (&opening->hello.token, sizeof opening->hello.token);

  inf_links_call_async (g_task_get_source_object (task), &opening->peer_id, method, token, 0,
                        g_task_get_cancellable (task), callback, g_object_ref (task));
}

/* Returns: (transfer full) (nullable): the reply; %NULL after failing @task */
static GBytes *
finish_call (GTask *task, GAsyncResult *result)
{
  GError *error = NULL;
  GBytes *bytes = inf_links_call_finish (g_task_get_source_object (task), result, &error);

  if (!bytes)
    g_task_return_error (task, error);
  return bytes;
}

static void
finish_opening (GTask *task, gboolean has_arrived)
{
  if (has_arrived)
    g_task_return_boolean (task, TRUE);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE,
                             "the connection did not arrive");
}

static void
on_confirmed (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);
  g_autoptr (GBytes) nonce = g_bytes_new (opening->hello.nonce, sizeof opening->hello.nonce);
  g_autoptr (GBytes) repeated = finish_call (task, result);

  if (repeated)
    finish_opening (task, g_bytes_equal (repeated, nonce));
}

static void
on_dialed (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);

  opening->fd = g_task_propagate_int (G_TASK (result), NULL);
  if (opening->fd >= 0
      && send (opening->fd, &opening->hello, sizeof (Hello), MSG_NOSIGNAL) == sizeof (Hello))
    call_peer (task, "socket.confirm", on_confirmed);
  else
    finish_opening (task, FALSE);
}

static void
on_expected (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);
  g_autoptr (GBytes) bytes = finish_call (task, result);

  if (!bytes)
    return;
  g_autoptr (GTask) dial
      = g_task_new (links, g_task_get_cancellable (task), on_dialed, g_object_ref (task));
  g_task_set_check_cancellable (dial, FALSE); /* That would leak the socket. */
  inf_link_connect_address (opening->remote, dial);
}

static void
on_dialed_back (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);
  g_autoptr (GBytes) bytes = finish_call (task, result);

  opening->fd
      = inf_links_claim_socket (INF_LINKS (links), &opening->peer_id, &opening->hello.token);
  if (bytes)
    finish_opening (task, opening->fd >= 0);
}

static void
on_linked (GObject *source, GAsyncResult *result, gpointer data)
{
  InfLinks *links = INF_LINKS (source);
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);
  g_autoptr (GSocketAddress) accepted = NULL;
  GError *error = NULL;

  if (!inf_links_connect_finish (links, result, &error))
    {
      g_task_return_error (task, error);
      return;
    }
  opening->remote = find_neighbor (links, &opening->peer_id, TRUE);
  if (!opening->remote && !opening->must_dial)
    accepted = find_neighbor (links, &opening->peer_id, FALSE);
  if (opening->remote)
    call_peer (task, "socket.expect", on_expected);
  else if (accepted)
    call_peer (task, "socket.dial", on_dialed_back);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNSUPPORTED, "the link leaves the subnet");
}

static gboolean
on_opening_timeout (gpointer data)
{
  g_autoptr (GCancellable) cancellable = g_object_ref (data);

  g_cancellable_cancel (cancellable);
  return G_SOURCE_REMOVE;
}

static void
start_opening (InfLinks *links, const InfPeerId *peer_id, const InfSocketToken *token,
               gboolean must_dial, GAsyncReadyCallback callback, gpointer user_data)
{
  g_autoptr (GCancellable) timeout = g_cancellable_new ();
  g_autoptr (InfEndpoint) endpoint = inf_links_locate (links, peer_id);
  GTask *task = g_task_new (links, timeout, callback, user_data);
  Opening *opening = g_new (Opening, 1);

  *opening = (Opening){ *peer_id, must_dial, .hello.token = *token, .fd = -1 };
  memcpy (opening->hello.magic, MAGIC, sizeof opening->hello.magic);
  randombytes_buf (opening->hello.nonce, sizeof opening->hello.nonce);
  opening->timer
      = attach_source (links, g_timeout_source_new (TIMEOUT_MS), on_opening_timeout, timeout);
  g_task_set_task_data (task, opening, (GDestroyNotify)opening_free);
  inf_links_connect_async (links, endpoint, timeout, on_linked, task);
}

/**
 * inf_links_open_socket_async:
 * @ret_token: (out): send it to the peer, which needs it for inf_links_claim_socket()
 * @callback: called within 3 s
 *
 * Opens a TCP connection to a peer in the same subnet. Its data is neither encrypted nor
 * authenticated.
 */
void
inf_links_open_socket_async (InfLinks *links, const InfPeerId *peer_id, InfSocketToken *ret_token,
                             GAsyncReadyCallback callback, gpointer user_data)
{
  randombytes_buf (ret_token, sizeof *ret_token);
  start_opening (links, peer_id, ret_token, FALSE, callback, user_data);
}

/**
 * inf_links_open_socket_finish:
 * @error: #INF_ERROR_UNSUPPORTED without a direct link within one subnet, #INF_ERROR_TOO_LARGE if
 *   too many connections are pending, or another error if the connection failed
 *
 * Returns: (transfer full): the socket, or -1
 */
int
inf_links_open_socket_finish (InfLinks *links, GAsyncResult *result, GError **error)
{
  Opening *opening = g_task_get_task_data (G_TASK (result));

  return g_task_propagate_boolean (G_TASK (result), error) ? g_steal_fd (&opening->fd) : -1;
}

static void
on_dialed_for_peer (GObject *source, GAsyncResult *result, gpointer call)
{
  InfLinks *links = INF_LINKS (source);
  Ticket *ticket = find_ticket (links, inf_link_call_get_peer_id (call), get_token (call));
  g_autoptr (GError) error = NULL;
  inf_autofd int fd = inf_links_open_socket_finish (links, result, &error);

  if (ticket && error)
    remove_ticket (ticket);
  else if (ticket && ticket->fd < 0)
    ticket->fd = g_steal_fd (&fd);
  if (error)
    inf_link_call_return_error (call, error);
  else
    reply (call, NULL, 0);
}

static void
serve_dial (InfLinkCall *call, gpointer links)
{
  Ticket *ticket = add_ticket (links, call);

  if (ticket)
    start_opening (links, &ticket->peer_id, &ticket->hello.token, TRUE, on_dialed_for_peer, call);
}

void
inf_links_socket_init (InfLinks *links)
{
  links->tickets = g_ptr_array_new_with_free_func ((GDestroyNotify)ticket_free);
  links->callers = g_ptr_array_new_with_free_func ((GDestroyNotify)caller_free);
  inf_links_add_method (links, "socket.dial", INF_LINK_METHOD_MEMBERS, serve_dial, links, NULL);
  inf_links_add_method (links, "socket.expect", INF_LINK_METHOD_MEMBERS, serve_expect, links, NULL);
  inf_links_add_method (links, "socket.confirm", INF_LINK_METHOD_MEMBERS, serve_confirm, links,
                        NULL);
}
