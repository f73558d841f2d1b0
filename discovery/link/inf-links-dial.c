#include "discovery/link/inf-links-private.h"

#include <sodium.h>

/* Chooses the addresses and relays to dial, and starts sessions. */

/**
 * inf_links_set_locate_func:
 * @func: (nullable): looks up a peer's current addresses; called in the main context
 *
 * The addresses from @func are dialed before those of an operation's endpoint, which may be
 * outdated. They also let a link move to the peer's new address.
 */
void
inf_links_set_locate_func (InfLinks *links, InfLinksLocateFunc func, gpointer user_data)
{
  links->locate = func;
  links->locate_data = user_data;
}

/* Returns: (transfer full): the peer's current addresses, which may be none */
InfEndpoint *
inf_links_locate (InfLinks *links, const InfPeerId *peer_id)
{
  InfEndpoint *current = links->locate ? links->locate (peer_id, links->locate_data) : NULL;

  return current ? current : inf_endpoint_new (peer_id, NULL);
}

/* Returns: (transfer full): @known if it has all current addresses, and otherwise the current
 *   addresses followed by the others of @known */
InfEndpoint *
inf_links_update_endpoint (InfLinks *links, InfEndpoint *known)
{
  g_autoptr (InfEndpoint) located = inf_links_locate (links, inf_endpoint_get_peer_id (known));
  const char *const *current = inf_endpoint_get_addresses (located);
  const char *const *earlier = inf_endpoint_get_addresses (known);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  gboolean is_outdated = FALSE;

  for (guint i = 0; current[i]; i++)
    is_outdated |= !g_strv_contains (earlier, current[i]);
  if (!is_outdated)
    return inf_endpoint_ref (known);
  g_strv_builder_addv (builder, (const char **)current);
  for (guint i = 0; earlier[i]; i++)
    if (!g_strv_contains (current, earlier[i]))
      g_strv_builder_add (builder, earlier[i]);
  g_auto (GStrv) addresses = g_strv_builder_end (builder);
  return inf_endpoint_new (inf_endpoint_get_peer_id (known), (const char *const *)addresses);
}

/* @session: (transfer full): a session that has not been started */
void
inf_links_start_session (InfLinks *links, InfLinkSession *session)
{
  g_ptr_array_add (links->sessions, session);
  inf_link_session_set_rekey_bytes (session, links->rekey_bytes);
  inf_link_session_start (session);
}

/**
 * inf_links_shake_hands:
 * @fd: (transfer full): a connection that this node dialed
 * @name: (nullable): the link that the connection is for; %NULL to join a grid
 * @credential: (nullable): this node's certificate, or the invite's secret
 *
 * Returns: (transfer none): a started session
 */
InfLinkSession *
inf_links_shake_hands (InfLinks *links, int fd, const InfLinkRoute *route, InfEndpoint *endpoint,
                       const InfLinkName *name, GBytes *credential)
{
  g_autofree char *peer_name = inf_links_dup_peer_name (links, inf_endpoint_get_peer_id (endpoint));
  InfLinkSession *session
      = inf_link_session_new_dialed (links->source, links->keypair, fd, route, endpoint, peer_name,
                                     name, credential, &links->session_funcs, links);

  inf_links_start_session (links, session);
  return session;
}

/* Each handshake gets a name of its own, because several may succeed. */
static InfLinkSession *
on_dial_connected (int fd, const InfLinkRoute *route, gpointer data)
{
  InfLinksDial *dial = data;
  InfLinks *links = dial->links;

  if (dial->op)
    return inf_links_shake_hands (links, fd, route, dial->endpoint, NULL, dial->secret);
  if (dial->link)
    inf_link_session_name_replacement (dial->link, &dial->name);
  else
    do
      randombytes_buf (&dial->name.id, sizeof dial->name.id);
    while (dial->name.id == 0);
  return inf_links_shake_hands (links, fd, route, dial->endpoint, &dial->name, links->certificate);
}

static void
on_dial_failed (const GError *error, gpointer data)
{
  InfLinksDial *dial = data;
  g_autoptr (InfLinks) links = g_object_ref (dial->links);
  guint index = 0;

  g_debug ("links: %s", error->message);
  g_ptr_array_find (links->dials, dial, &index);
  g_ptr_array_steal_index (links->dials, index);
  if (dial->failed)
    dial->failed (dial, error);
  inf_links_dial_free (dial);
}

/* Returns: (transfer none): a dial of the addresses of @endpoint, which starts from the main loop.
 *   Until then, the caller may set its nullable fields, which it then owns. */
InfLinksDial *
inf_links_dial (InfLinks *links, InfEndpoint *endpoint)
{
  static const InfLinkDialerFuncs funcs = { on_dial_connected, on_dial_failed };
  InfLinksDial *dial = g_new0 (InfLinksDial, 1);

  dial->links = links;
  dial->endpoint = inf_endpoint_ref (endpoint);
  dial->dialer = inf_link_dialer_new (links, links->context, endpoint, &funcs, dial);
  g_ptr_array_add (links->dials, dial);
  return dial;
}

/* Lets @dial try the peer's relays too. The relay of a link that needs a replacement may be at
 * fault, so it comes last. */
void
inf_links_dial_add_relays (InfLinksDial *dial)
{
  InfLinks *links = dial->links;
  const InfPeerId *peer_id = inf_endpoint_get_peer_id (dial->endpoint);
  InfLinkRoute route = dial->link ? inf_link_session_get_route (dial->link) : (InfLinkRoute){ 0 };
  g_autoptr (GArray) relays
      = links->list_relays ? links->list_relays (peer_id, links->list_relays_data) : NULL;

  for (guint i = 0; relays && i < relays->len; i++)
    {
      const InfPeerId *relay = &g_array_index (relays, InfPeerId, i);

      if (!inf_peer_id_equal (relay, peer_id) && !inf_peer_id_equal (relay, &route.relay)
          && !inf_peer_id_equal (relay, inf_keypair_get_peer_id (links->keypair)))
        inf_link_dialer_add_relay (dial->dialer, relay);
    }
  if (route.is_relayed)
    inf_link_dialer_add_relay (dial->dialer, &route.relay);
}

void
inf_links_dial_free (InfLinksDial *dial)
{
  inf_link_dialer_free (dial->dialer);
  inf_endpoint_unref (dial->endpoint);
  g_clear_pointer (&dial->link, inf_link_session_unref);
  g_clear_pointer (&dial->op, inf_links_op_unref);
  g_clear_pointer (&dial->secret, g_bytes_unref);
  g_free (dial);
}

/* Returns: (transfer none) (nullable): the dial that waits for the handshake of @session */
InfLinksDial *
inf_links_find_dial (InfLinks *links, InfLinkSession *session)
{
  for (guint i = 0; i < links->dials->len; i++)
    if (inf_link_dialer_has_session (((InfLinksDial *)links->dials->pdata[i])->dialer, session))
      return links->dials->pdata[i];
  return NULL;
}

/**
 * inf_links_set_relays_func:
 * @func: (nullable): lists the relays to try if a peer cannot be dialed; called in the main context
 */
void
inf_links_set_relays_func (InfLinks *links, InfLinksRelaysFunc func, gpointer user_data)
{
  links->list_relays = func;
  links->list_relays_data = user_data;
}
