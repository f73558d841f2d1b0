#include "discovery/link/inf-links-private.h"

#include "common/inf-error.h"

#include <errno.h>
#include <sys/socket.h>
#include <unistd.h>

/* Decides when a link needs a replacement connection, and dials it. Each *attempt* is a session
 * that ends after its handshake; see inf-link-replacement.c. */

#define MAX_ATTEMPTS_PER_LINK 4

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

/* Returns: (transfer container): the unfinished attempts that this node dialed for @link */
static GPtrArray *
list_attempts (InfLinks *links, InfLinkSession *link)
{
  GPtrArray *attempts = g_ptr_array_new ();

  for (guint i = 0; i < links->sessions->len; i++)
    {
      InfLinkSession *session = links->sessions->pdata[i];

      if (inf_link_session_is_dialed (session) && inf_links_is_attempt (session)
          && is_same_link (session, inf_link_session_get_peer_id (link),
                           inf_link_session_get_name (link)))
        g_ptr_array_add (attempts, session);
    }
  return attempts;
}

/* Returns: (transfer full): those addresses of @endpoint that have the IP address of the peer's end
 *   of @link */
static InfEndpoint *
filter_connected (InfEndpoint *endpoint, InfLinkSession *link)
{
  const char *const *all = inf_endpoint_get_addresses (endpoint);
  g_autoptr (GSocketAddress) remote = inf_link_session_dup_address (link, TRUE);
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();

  for (guint i = 0; remote && all[i]; i++)
    {
      g_autoptr (GSocketAddress) address = inf_link_parse_address (all[i]);
      struct in6_addr remote_host = inf_link_host_from_address (remote);
      struct in6_addr host = address ? inf_link_host_from_address (address) : in6addr_any;

      if (IN6_ARE_ADDR_EQUAL (&host, &remote_host))
        g_strv_builder_add (builder, all[i]);
    }
  g_auto (GStrv) addresses = g_strv_builder_end (builder);
  return inf_endpoint_new (inf_endpoint_get_peer_id (endpoint), (const char *const *)addresses);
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
  g_autoptr (GPtrArray) attempts = list_attempts (links, link);
  InfEndpoint *dialed = inf_link_session_get_endpoint (link);
  InfLinkName name;

  if (attempts->len >= MAX_ATTEMPTS_PER_LINK || inf_link_session_is_ending (link)
      || !inf_link_session_name_replacement (link, &name))
    return;
  g_autoptr (InfEndpoint) endpoint
      = dialed ? inf_links_update_endpoint (links, dialed)
               : inf_links_locate (links, inf_link_session_get_peer_id (link));
  /* A reset usually means that the peer was killed. Trying other addresses would delay the error.
   */
  g_autoptr (InfEndpoint) chosen = inf_link_session_is_reset (link)
                                       ? filter_connected (endpoint, link)
                                       : inf_endpoint_ref (endpoint);
  inf_links_dial (links, chosen, &name, links->certificate);
}

/* Resumes @link if the peer's end of its connection is not at one of the addresses in @current. */
void
inf_links_check_remote_address (InfLinks *links, InfLinkSession *link, InfEndpoint *current)
{
  g_autoptr (InfEndpoint) connected = filter_connected (current, link);

  if (!inf_endpoint_get_addresses (connected)[0])
    inf_links_resume (links, link);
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

/* Handles the end of @attempt, with or without success. */
void
inf_links_attempt_ended (InfLinks *links, InfLinkSession *attempt, const GError *error)
{
  InfLinkSession *link
      = inf_links_find_resumed (links, attempt, inf_link_session_get_peer_id (attempt));

  if (!link || !inf_link_session_is_dialed (attempt))
    return;
  if (g_error_matches (error, INF_ERROR, INF_ERROR_DENIED))
    inf_link_session_close (link, "the peer closed the connection");
  else
    inf_link_session_replacement_ended (link, inf_link_session_get_name (attempt));
}

/* Ends the attempts for @link, which is down. */
void
inf_links_cancel_attempts (InfLinks *links, InfLinkSession *link)
{
  g_autoptr (GPtrArray) attempts = list_attempts (links, link);

  for (guint i = 0; i < attempts->len; i++)
    inf_link_session_close (attempts->pdata[i], "the link has ended");
}
