#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

#include <sys/socket.h>
#include <unistd.h>

/* The three roles in a relayed connection. Both channels run on direct links.
 *
 *   dialer ── channel "relay" ── relay ── channel "relayed" ── target
 *             (the target's id)           (no header) */

#define RELAY_SERVICE "relay"
#define TARGET_SERVICE "relayed"
#define OPEN_TIMEOUT_MS 5000
/* A target without a link to its relay is probably down, which the dialer should learn soon. */
#define UNLINKED_TIMEOUT_MS 1500

/* A socket that waits for a channel to be accepted. */
typedef struct
{
  int fd;
  GTask *task;               /* at the dialer */
  InfLinkIncoming *incoming; /* at the relay */
  gboolean is_slow;          /* likewise */
} Opening;

static gboolean
open_socket_pair (int ret_fds[2], GError **error)
{
  if (socketpair (AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ret_fds) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create a socket");
  setsockopt (ret_fds[0], SOL_SOCKET, SO_SNDBUF, &(int){ INF_LINK_CIRCUIT_BUFFER_BYTES },
              sizeof (int));
  return TRUE;
}

static void
on_relay_answered (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autofree Opening *opening = data;
  g_autoptr (GTask) task = opening->task;
  GError *error = NULL;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (links), result, &error);

  if (channel)
    g_task_return_int (task, opening->fd);
  else
    {
      close (opening->fd);
      g_task_return_error (task, error);
    }
}

static void
connect_through_relay (InfLinks *links, const InfLinkTarget *target, GTask *task)
{
  g_autoptr (GBytes) header = g_bytes_new (&target->peer_id, sizeof target->peer_id);
  GError *error = NULL;
  int fds[2] = { -1, -1 };

  if (!open_socket_pair (fds, &error))
    {
      g_task_return_error (task, error);
      g_object_unref (task);
      return;
    }
  Opening opening = { fds[0], .task = task };
  inf_links_open_direct_channel_async (
      links, &target->route.relay, RELAY_SERVICE, header, &(InfSplice){ fds[1], fds[1] }, 0,
      g_task_get_cancellable (task), on_relay_answered, g_memdup2 (&opening, sizeof opening));
}

static char *
describe_relay (InfLinks *links, const InfLinkTarget *target)
{
  g_autofree char *name = inf_links_dup_peer_name (links, &target->route.relay);

  return g_strconcat ("via ", name, NULL);
}

const InfLinkTransport inf_link_relay_transport = {
  .connect = connect_through_relay,
  .describe = describe_relay,
  .delay_ms = 250,
  .timeout_ms = OPEN_TIMEOUT_MS,
};

static void
on_target_answered (GObject *links, GAsyncResult *result, gpointer data)
{
  g_autofree Opening *opening = data;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLinkChannel) channel
      = inf_links_open_channel_finish (INF_LINKS (links), result, &error);

  if (channel)
    {
      g_object_unref (inf_link_incoming_accept (
          opening->incoming, &(InfSplice){ opening->fd, opening->fd, opening->is_slow }));
      return;
    }
  /* The details would only repeat the addresses that the dialer has tried itself. */
  g_autoptr (GError) absent
      = g_error_new_literal (INF_ERROR, INF_ERROR_UNREACHABLE, "not connected to this relay");
  close (opening->fd);
  inf_link_incoming_reject (opening->incoming, error->code == INF_ERROR_REFUSED ? error : absent);
}

static gboolean
check_direct (InfLinkIncoming *incoming, GError **error)
{
  if (!inf_link_incoming_is_direct (incoming))
    return inf_error_set (error, INF_ERROR_REFUSED, "relaying requires a direct link");
  return TRUE;
}

static gboolean
read_target (InfLinks *links, InfLinkIncoming *incoming, InfPeerId *ret_target, GError **error)
{
  gsize size;
  const InfPeerId *target = g_bytes_get_data (inf_link_incoming_get_header (incoming), &size);

  if (size != sizeof *target || inf_peer_id_equal (target, inf_link_incoming_get_peer_id (incoming))
      || inf_peer_id_equal (target, inf_keypair_get_peer_id (links->keypair)))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid target for a relayed connection");
  *ret_target = *target;
  return TRUE;
}

static void
serve_as_relay (InfLinkIncoming *incoming, gpointer data)
{
  InfLinks *links = data;
  g_autoptr (GError) error = NULL;
  InfPeerId target = { 0 };
  int fds[2] = { -1, -1 };

  if (!check_direct (incoming, &error) || !read_target (links, incoming, &target, &error)
      || !inf_link_circuits_open (links->circuits, inf_link_incoming_get_peer_id (incoming),
                                  &target, fds, &error))
    {
      inf_link_incoming_reject (incoming, error);
      return;
    }
  Opening opening
      = { fds[0], .incoming = incoming, .is_slow = inf_link_circuits_are_slow (links->circuits) };
  guint timeout_ms
      = inf_links_find_link (links, &target, TRUE) ? OPEN_TIMEOUT_MS : UNLINKED_TIMEOUT_MS;
  inf_links_open_direct_channel_async (
      links, &target, TARGET_SERVICE, NULL, &(InfSplice){ fds[1], fds[1], opening.is_slow },
      timeout_ms, NULL, on_target_answered, g_memdup2 (&opening, sizeof opening));
}

static void
serve_as_target (InfLinkIncoming *incoming, gpointer links)
{
  const InfLinkRoute route = { TRUE, *inf_link_incoming_get_peer_id (incoming) };
  g_autoptr (GError) error = NULL;
  int fds[2] = { -1, -1 };

  if (check_direct (incoming, &error) && open_socket_pair (fds, &error)
      && !inf_links_accept_fd (links, fds[0], &route))
    {
      close (fds[1]);
      inf_error_set (&error, INF_ERROR_REFUSED, "too many unauthenticated connections");
    }
  if (error)
    inf_link_incoming_reject (incoming, error);
  else
    g_object_unref (inf_link_incoming_accept (incoming, &(InfSplice){ fds[1], fds[1] }));
}

void
inf_links_relay_init (InfLinks *links)
{
  links->circuits = inf_link_circuits_new (links->context);
  inf_links_add_service (links, RELAY_SERVICE, serve_as_relay, links, NULL);
  inf_links_add_service (links, TARGET_SERVICE, serve_as_target, links, NULL);
}

/**
 * inf_links_set_relay_policy:
 * @traffic: (nullable): the owner's limits, toward which relayed bytes count; %NULL, the default,
 *   switches relaying off and ends the connections that this node relays
 */
void
inf_links_set_relay_policy (InfLinks *links, InfTraffic *traffic)
{
  inf_link_circuits_set_traffic (links->circuits, traffic);
}

/**
 * inf_links_get_relay:
 * @ret_relay: (out) (optional): the relay
 *
 * Returns: whether the link to @peer_id passes through a relay, or did until it closed as idle
 */
gboolean
inf_links_get_relay (InfLinks *links, const InfPeerId *peer_id, InfPeerId *ret_relay)
{
  InfLinkSession *link = inf_links_find_link (links, peer_id, FALSE);
  const InfLinkRoute *idle_route = g_hash_table_lookup (links->dialable, peer_id);
  InfLinkRoute route = link         ? inf_link_session_get_route (link)
                       : idle_route ? *idle_route
                                    : (InfLinkRoute){ 0 };

  if (route.is_relayed && ret_relay)
    *ret_relay = route.relay;
  return route.is_relayed;
}
