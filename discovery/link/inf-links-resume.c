#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* Decides when a link needs a replacement connection, and dials it. Each *attempt* is a session
 * that ends after its handshake; see inf-link-replacement.c. */

#define MAX_DIALS_PER_LINK 4

gboolean
inf_links_is_attempt (InfLinkSession *session)
{
  return inf_link_session_get_name (session)->generation > 0;
}

static gboolean
is_same_link (InfLinkSession *session, const InfPeerId *peer_id, const InfLinkName *name)
{
  return inf_link_session_get_name (session)->id == name->id
         && inf_peer_id_equal (inf_link_session_get_peer_id (session), peer_id);
}

/* Returns: (transfer none) (nullable): the open link to @peer_id that @attempt names. Another
 *   peer's link is never found. */
InfLinkSession *
inf_links_find_resumed (InfLinks *links, InfLinkSession *attempt, const InfPeerId *peer_id)
{
  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *link = links->sessions->pdata[i];

      if (inf_link_session_is_up (link) && !inf_link_session_is_ending (link)
          && is_same_link (link, peer_id, inf_link_session_get_name (attempt)))
        return link;
    }
  return NULL;
}

/* Returns: (transfer full): those addresses of @endpoint that have the IP address of the peer's end
 *   of @link, and with @keeps_names also the DNS names, which may have it */
static InfEndpoint *
filter_connected (InfEndpoint *endpoint, InfLinkSession *link, gboolean keeps_names)
{
  const char *const *all = inf_endpoint_get_addresses (endpoint);
  g_autoptr (GSocketAddress) remote = inf_link_session_dup_address (link, TRUE);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; remote && all[i]; i++)
    {
      g_autoptr (GSocketAddress) address = inf_link_parse_address (all[i]);
      struct in6_addr remote_host = inf_link_host_from_address (remote);
      struct in6_addr host = address ? inf_link_host_from_address (address) : in6addr_any;

      if (address ? IN6_ARE_ADDR_EQUAL (&host, &remote_host) : keeps_names)
        g_strv_builder_add (builder, all[i]);
    }
  g_auto (GStrv) addresses = g_strv_builder_end (builder);
  return inf_endpoint_new (inf_endpoint_get_peer_id (endpoint), (const char *const *)addresses);
}

/* Returns: (transfer none) (nullable): a dial of the peer's addresses, if @link may have another */
static InfLinksDial *
dial_replacement (InfLinks *links, InfLinkSession *link)
{
  InfEndpoint *dialed = inf_link_session_get_endpoint (link);
  gboolean is_reset = inf_link_session_is_reset (link);
  guint n_dials = 0;
  InfLinkName name;

  for (guint i = 0; i < links->dials->len; i++)
    {
      InfLinksDial *other = links->dials->pdata[i];

      /* Only the failure of the newest dial ends a reset link. */
      if (other->link == link && other->follows_reset && is_reset)
        return NULL;
      n_dials += other->link == link;
    }
  if (n_dials >= MAX_DIALS_PER_LINK || inf_link_session_is_ending (link)
      || !inf_link_session_name_replacement (link, &name))
    return NULL;
  g_autoptr (InfEndpoint) endpoint
      = dialed ? inf_links_update_endpoint (links, dialed)
               : inf_links_locate (links, inf_link_session_get_peer_id (link));
  /* A reset usually means that the peer was killed. Trying other addresses would delay the error.
   */
  g_autoptr (InfEndpoint) chosen
      = is_reset ? filter_connected (endpoint, link, TRUE) : inf_endpoint_ref (endpoint);
  InfLinksDial *dial = inf_links_dial (links, chosen);
  dial->link = inf_link_session_ref (link);
  dial->name = name;
  dial->follows_reset = is_reset;
  return dial;
}

static void
on_resume_failed (InfLinksDial *dial, const GError *error)
{
  if (g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    inf_link_session_close (dial->link, "the peer closed the connection");
  else
    inf_link_session_replacement_ended (dial->link, &dial->name);
}

/**
 * inf_links_resume:
 * @link: an established link between members
 *
 * Dials a replacement connection. The link uses its present one until that is ready.
 */
void
inf_links_resume (InfLinks *links, InfLinkSession *link)
{
  InfLinksDial *dial = dial_replacement (links, link);

  if (!dial)
    return;
  dial->failed = on_resume_failed;
  inf_links_dial_add_relays (dial);
}

/* Tries to move @link to a new direct connection. A failure does not affect the link. */
void
inf_links_try_direct (InfLinks *links, InfLinkSession *link)
{
  if (!inf_link_session_is_reset (link))
    dial_replacement (links, link);
}

/* Redials @link if the peer's end of its connection is not at one of the addresses in @current.
 * The connection may still work, so relays are tried only once it stalls. */
void
inf_links_check_remote_address (InfLinks *links, InfLinkSession *link, InfEndpoint *current)
{
  g_autoptr (InfEndpoint) connected = filter_connected (current, link, FALSE);

  if (!inf_link_session_get_route (link).is_relayed && !inf_endpoint_get_addresses (connected)[0])
    inf_links_try_direct (links, link);
}

/* Resumes @link if this node no longer has the address of its end of the connection. */
void
inf_links_check_local_address (InfLinks *links, InfLinkSession *link)
{
  g_autoptr (GSocketAddress) local = inf_link_session_dup_address (link, FALSE);
  struct sockaddr_storage native;

  if (!local || !g_socket_address_to_native (local, &native, sizeof native, NULL))
    return;
  int fd = socket (native.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
  if (fd < 0)
    return;
  gboolean is_gone
      = bind (fd, (struct sockaddr *)&native, g_socket_address_get_native_size (local)) < 0
        && (errno == EADDRNOTAVAIL || errno == ENODEV);
  close (fd);
  if (is_gone)
    inf_links_resume (links, link);
}

/* Ends the attempts for @link, which is down. */
void
inf_links_cancel_attempts (InfLinks *links, InfLinkSession *link)
{
  for (guint i = links->dials->len; i-- > 0;)
    if (((InfLinksDial *)links->dials->pdata[i])->link == link)
      g_ptr_array_remove_index (links->dials, i);
  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];

      if (inf_link_session_is_dialed (session) && inf_links_is_attempt (session)
          && is_same_link (session, inf_link_session_get_peer_id (link),
                           inf_link_session_get_name (link)))
        inf_link_session_close (session, "the link has ended");
    }
}
