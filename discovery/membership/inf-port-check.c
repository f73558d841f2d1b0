#include "discovery/membership/inf-port-check.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-name.h"
#include "discovery/rpc/inf-rpc.h"

/* Checks whether peers can reach this node's port. A firewall admits replies, so gossip and
 * outgoing connections look healthy behind it. Only a peer that connects back can detect the
 * problem.
 *
 * That peer connects as if to join the grid, but with an invalid invite secret. A DENIED error
 * proves that the node with this key responded. The check therefore cannot be used to scan other
 * ports, and does not disturb existing connections. */
#define METHOD "port.check"
#define MAX_DIALS 32
/* A success is cached, so that polling the status does not cause two handshakes each time.
 * Failures are not cached. */
#define SUCCESS_HOLDS_US G_TIME_SPAN_MINUTE

typedef struct
{
  gboolean is_reached;
} Reply;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Reply, inf_record_unref)

static const InfField reply_fields[] = { { "reached", INF_BOOLEAN (Reply, is_reached) } };
static const InfRecordType reply_type = { "port check reply", INF_FIELDS (Reply, reply_fields) };
static const InfRpcMethod check_method = { METHOD, NULL, &reply_type, .timeout_ms = 6000 };
static const InfRpcMethod dial_method = { METHOD, .timeout_ms = 4000, .flags = INF_RPC_ENROLLMENT };

typedef struct
{
  InfLinks *links;
  InfGossip *gossip;
  guint n_dials;
  char reached_by[INF_NAME_MAX_BYTES + 1];
  gint64 reached_until_us;
} Server;

typedef struct
{
  Server *server;
  InfRpcCall *call;
} Dial;

static void
on_dialed_back (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Dial *dial = user_data;
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  inf_rpc_return (dial->call, &(Reply){ g_error_matches (error, INF_ERROR, INF_ERROR_DENIED) });
  dial->server->n_dials--;
  g_rc_box_release (dial->server);
}

static void
on_check_request (InfRpcCall *call, gpointer request, gpointer user_data)
{
  Server *server = user_data;
  g_autoptr (InfPeerInfo) peer = inf_gossip_lookup (server->gossip, inf_rpc_get_peer_id (call));

  if (!peer || server->n_dials >= MAX_DIALS)
    {
      inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "cannot check the port right now");
      return;
    }
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&peer->id, (const char *const *)peer->addresses);
  g_autoptr (GBytes) invalid_secret = g_bytes_new_static ("-", 1);
  Dial *dial = g_new (Dial, 1);
  *dial = (Dial){ g_rc_box_acquire (server), call };
  server->n_dials++;
  inf_rpc_enroll_async (server->links, endpoint, invalid_secret, &dial_method, NULL, on_dialed_back,
                        dial);
}

/**
 * inf_port_check_serve:
 * @gossip: (transfer none): must stay alive until @links is stopped
 *
 * Serves port check requests from peers on @links.
 */
void
inf_port_check_serve (InfLinks *links, InfGossip *gossip)
{
  Server *server = g_rc_box_new (Server);

  *server = (Server){ links, gossip };
  g_object_set_data_full (G_OBJECT (links), METHOD, g_rc_box_acquire (server), g_rc_box_release);
  inf_rpc_add_handler (links, &check_method, on_check_request, server, g_rc_box_release);
}

static void
on_check_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (Reply) reply = NULL;
  Server *server = g_object_get_data (source, METHOD);

  if (inf_rpc_call_finish (result, &reply, NULL) && reply->is_reached)
    {
      g_strlcpy (server->reached_by, g_task_get_task_data (task), sizeof server->reached_by);
      server->reached_until_us = g_get_monotonic_time () + SUCCESS_HOLDS_US;
    }
  g_task_return_int (task, reply ? reply->is_reached : -1);
}

static void
request_check (InfLinks *links, const InfPeerInfo *peer, GTask *task)
{
  g_task_set_task_data (task, g_strdup (peer->name), g_free);
  inf_rpc_call_async (links, &peer->id, &check_method, NULL, NULL, on_check_reply, task);
}

/* Like inf_port_check_async(), but asks @peer and ignores earlier results. */
void
inf_port_check_from_async (InfLinks *links, const InfPeerInfo *peer, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  request_check (links, peer, g_task_new (NULL, NULL, callback, user_data));
}

/**
 * inf_port_check_async:
 * @links: already passed to inf_port_check_serve()
 *
 * Asks a random live peer to connect back to this node. Completes within 6 seconds.
 */
void
inf_port_check_async (InfLinks *links, InfGossip *gossip, GAsyncReadyCallback callback,
                      gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);
  const InfPeerInfo *chosen = NULL;
  const Server *server = g_object_get_data (G_OBJECT (links), METHOD);
  int n_alive = 0;

  if (g_get_monotonic_time () < server->reached_until_us)
    {
      g_task_set_task_data (task, g_strdup (server->reached_by), g_free);
      g_task_return_int (task, 1);
      return;
    }
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);
  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      if (!peer->is_self && peer->state == INF_PEER_ALIVE && g_random_int_range (0, ++n_alive) == 0)
        chosen = peer;
    }
  if (!chosen)
    {
      g_task_return_int (task, -1);
      return;
    }
  request_check (links, chosen, g_steal_pointer (&task));
}

/**
 * inf_port_check_finish:
 * @ret_is_reached: (out): whether the peer could connect
 *
 * Returns: (transfer full) (nullable): the name of the peer that tried, or %NULL if none did
 */
char *
inf_port_check_finish (GAsyncResult *result, gboolean *ret_is_reached)
{
  gssize outcome = g_task_propagate_int (G_TASK (result), NULL);

  if (outcome < 0)
    return NULL;
  *ret_is_reached = outcome == 1;
  return g_strdup (g_task_get_task_data (G_TASK (result)));
}
