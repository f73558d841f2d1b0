#include "discovery/membership/inf-invite-lookup.h"

#include "common/inf-error.h"
#include "common/inf-host-port.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/gossip/socket/inf-gossip-socket.h"
#include "discovery/identity/inf-invite-code.h"

#define TIMEOUT_US (5 * G_TIME_SPAN_SECOND)
#define POLL_US (25 * G_TIME_SPAN_MILLISECOND)
#define POLLS_PER_REQUEST 20
#define NO_REPLY                                                                                   \
  "no node replied to the invite code. It may be mistyped, used up, expired or revoked, or the "   \
  "inviting node may be offline. "

typedef struct
{
  InfInviteCode code;
  gint64 deadline_us;
  InfInvite *invite;
} Lookup;

/* Appends the addresses of "HOST[:PORT]" to @addresses. */
static gboolean
resolve_host (const char *host, GArray *addresses, GCancellable *cancellable, GError **error)
{
  InfAddress address;

  if (inf_address_from_text (host, INF_GOSSIP_DEFAULT_PORT, &address))
    {
      g_array_append_val (addresses, address);
      return TRUE;
    }
  if (!inf_host_port_is_valid (host))
    return inf_error_set (error, INF_ERROR_INVALID,
                          "invalid address '%s'; use CODE@HOST, CODE@HOST:PORT or CODE@[IPV6]:PORT",
                          host);
  g_autoptr (GNetworkAddress) parsed
      = G_NETWORK_ADDRESS (g_network_address_parse (host, INF_GOSSIP_DEFAULT_PORT, NULL));
  g_autoptr (GResolver) resolver = g_resolver_get_default ();
  g_autolist (GInetAddress) found = g_resolver_lookup_by_name (
      resolver, g_network_address_get_hostname (parsed), cancellable, NULL);
  for (GList *item = found; item; item = item->next)
    {
      g_autofree char *ip = g_inet_address_to_string (item->data);
      if (inf_address_from_text (ip, g_network_address_get_port (parsed), &address))
        g_array_append_val (addresses, address);
    }
  if (addresses->len == 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "cannot resolve '%s'; check the name, or use an IP address", host);
  return TRUE;
}

static gboolean
is_pending (const Lookup *lookup)
{
  return !lookup->invite && g_get_monotonic_time () < lookup->deadline_us;
}

/* The source is ignored, because an issuer with several addresses may reply from any of them. */
static void
on_reply (const guint8 *data, gsize size_bytes, const InfAddress *from, gpointer user_data)
{
  Lookup *lookup = user_data;

  if (is_pending (lookup))
    lookup->invite = inf_invite_code_open_reply (&lookup->code, data, size_bytes);
}

/* Repeats the request to @addresses, and to the multicast groups if @socket has joined them. */
static void
request_invite (Lookup *lookup, InfGossipSocket *socket, const GArray *addresses,
                GCancellable *cancellable)
{
  g_autoptr (GBytes) request = inf_invite_code_make_request (&lookup->code);

  lookup->deadline_us = g_get_monotonic_time () + TIMEOUT_US;
  for (guint n = 0; is_pending (lookup) && !g_cancellable_is_cancelled (cancellable); n++)
    {
      if (n % POLLS_PER_REQUEST == 0)
        {
          inf_gossip_socket_multicast (socket, request);
          for (guint i = 0; i < addresses->len; i++)
            inf_gossip_socket_send (socket, &g_array_index (addresses, InfAddress, i), request);
        }
      g_usleep (POLL_US);
      inf_gossip_socket_receive (socket, on_reply, lookup);
    }
}

/**
 * inf_invite_lookup:
 * @text: an untrusted token, code, or "CODE@HOST[:PORT]"
 * @error: #INF_ERROR_INVALID, #INF_ERROR_NOT_FOUND for an unknown host, or #INF_ERROR_UNREACHABLE
 *
 * Blocks for up to several seconds, so call it in a thread.
 *
 * Returns: (transfer full) (nullable): the invite
 */
InfInvite *
inf_invite_lookup (const char *text, GCancellable *cancellable, GError **error)
{
  g_autofree char *code = g_strstrip (g_strdup (text));
  g_autoptr (GArray) addresses = g_array_new (FALSE, FALSE, sizeof (InfAddress));
  char *host = strchr (code, '@');
  Lookup lookup = { 0 };

  if (g_str_has_prefix (code, INF_INVITE_PREFIX))
    return inf_invite_from_text (text, error);
  if (host)
    *host++ = '\0';
  if (!inf_invite_code_parse (&lookup.code, code, error)
      || (host && !resolve_host (host, addresses, cancellable, error)))
    return NULL;
  g_autoptr (InfGossipSocket) socket = inf_gossip_socket_new (0, !host, error);
  if (!socket)
    return NULL;
  request_invite (&lookup, socket, addresses, cancellable);
  if (!lookup.invite && host)
    inf_error_set (
        error, INF_ERROR_UNREACHABLE,
        NO_REPLY
        "Check that %s is that node, and that its firewall allows the port for UDP and TCP",
        host);
  else if (!lookup.invite)
    inf_error_set (error, INF_ERROR_UNREACHABLE,
                   NO_REPLY "Check the code, or ask for a new one. Across networks or firewalls, "
                            "add that node's address: %s@ADDRESS",
                   lookup.code.text);
  else if (host && inf_host_port_is_valid (host))
    {
      /* An issuer behind a forwarded port may not know the address that has just worked. */
      g_autofree char *address = inf_host_port_complete (host, INF_GOSSIP_DEFAULT_PORT);
      inf_invite_prefer_address (lookup.invite, address);
    }
  return lookup.invite;
}
