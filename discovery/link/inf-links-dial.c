#include "discovery/link/inf-links-private.h"

/* Chooses the addresses to dial, and starts sessions. */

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
 * inf_links_dial:
 * @name: (nullable): the link that the connection is for; %NULL to join a grid
 * @credential: (nullable): this node's certificate, or the invite's secret
 *
 * Returns: (transfer none): a started session
 */
InfLinkSession *
inf_links_dial (InfLinks *links, InfEndpoint *endpoint, const InfLinkName *name, GBytes *credential)
{
  g_autofree char *peer_name = inf_links_dup_peer_name (links, inf_endpoint_get_peer_id (endpoint));
  InfLinkSession *session = inf_link_session_new_dialed (
      links->source, links->keypair, -1, &(InfLinkRoute){ 0 }, endpoint, peer_name, name,
      credential, &links->session_funcs, links);

  inf_links_start_session (links, session);
  return session;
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

void
inf_links_set_relay_policy (InfLinks *links, InfTraffic *traffic)
{
}

gboolean
inf_links_get_relay (InfLinks *links, const InfPeerId *peer_id, InfPeerId *ret_relay)
{
  return FALSE;
}
