#include "discovery/link/inf-link-admission.h"

#include <string.h>

#define MAX_SHARED 64
#define MAX_SHARED_PER_NETWORK 16
#define MAX_PER_MEMBER 4
/* A flood must not cause the members to be listed for every connection. */
#define REFRESH_US G_TIME_SPAN_SECOND

struct _InfLinkAdmission
{
  InfLinksMembersFunc list_members;
  gpointer user_data;
  GHashTable *last_hosts; /* InfPeerId → the host from which it last authenticated */
  GPtrArray *members;     /* a GArray of hosts for each */
  gint64 refresh_us;
};

InfLinkAdmission *
inf_link_admission_new (void)
{
  InfLinkAdmission *self = g_new0 (InfLinkAdmission, 1);

  self->last_hosts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  self->members = g_ptr_array_new_with_free_func ((GDestroyNotify)g_array_unref);
  return self;
}

void
inf_link_admission_free (InfLinkAdmission *self)
{
  g_hash_table_unref (self->last_hosts);
  g_ptr_array_unref (self->members);
  g_free (self);
}

void
inf_link_admission_set_members_func (InfLinkAdmission *self, InfLinksMembersFunc func,
                                     gpointer user_data)
{
  self->list_members = func;
  self->user_data = user_data;
}

/* Records that @member has authenticated from @host. Behind NAT, it may not know that address. */
void
inf_link_admission_remember (InfLinkAdmission *self, const InfPeerId *member,
                             const struct in6_addr *host)
{
  g_hash_table_insert (self->last_hosts, g_memdup2 (member, sizeof *member),
                       g_memdup2 (host, sizeof *host));
}

static void
add_host (GArray *hosts, const char *text)
{
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, 0, NULL);
  const char *ip = parsed ? g_network_address_get_hostname (G_NETWORK_ADDRESS (parsed)) : "";
  g_autoptr (GSocketAddress) address = g_inet_socket_address_new_from_string (ip, 0);

  if (!address)
    return;
  struct in6_addr host = inf_link_host_from_address (address);
  g_array_append_val (hosts, host);
}

static void
refresh_members (InfLinkAdmission *self)
{
  g_autoptr (GPtrArray) endpoints = self->list_members (self->user_data);

  g_ptr_array_set_size (self->members, 0);
  for (guint i = 0; i < endpoints->len; i++)
    {
      const InfEndpoint *member = endpoints->pdata[i];
      GArray *hosts = g_array_new (FALSE, FALSE, sizeof (struct in6_addr));
      gconstpointer last
          = g_hash_table_lookup (self->last_hosts, inf_endpoint_get_peer_id (member));

      if (last)
        g_array_append_vals (hosts, last, 1);
      for (const char *const *text = inf_endpoint_get_addresses (member); *text; text++)
        add_host (hosts, *text);
      g_ptr_array_add (self->members, hosts);
    }
}

static guint
count_matches (const GArray *hosts, const struct in6_addr *host, gsize prefix_bytes)
{
  guint n = 0;

  for (guint i = 0; i < hosts->len; i++)
    n += memcmp (&g_array_index (hosts, struct in6_addr, i), host, prefix_bytes) == 0;
  return n;
}

/* A member's hosts share its slots, so publishing more addresses gains it nothing. */
static gboolean
has_free_slot (const GArray *member_hosts, const GArray *pending)
{
  guint n_used = 0;

  for (guint i = 0; i < pending->len; i++)
    {
      const struct in6_addr *host = &g_array_index (pending, struct in6_addr, i);
      n_used += count_matches (member_hosts, host, sizeof *host) > 0;
    }
  return n_used < MAX_PER_MEMBER;
}

/**
 * inf_link_admission_allows:
 * @pending: (element-type in6_addr): the hosts of the unauthenticated connections
 * @now_us: the monotonic time
 *
 * Returns: whether a further connection from @host may start its handshake
 */
gboolean
inf_link_admission_allows (InfLinkAdmission *self, const struct in6_addr *host,
                           const GArray *pending, gint64 now_us)
{
  /* A single machine can use any address in its IPv6 /64. */
  gsize network_bytes = IN6_IS_ADDR_V4MAPPED (host) ? sizeof *host : sizeof *host / 2;

  if (pending->len < MAX_SHARED
      && count_matches (pending, host, network_bytes) < MAX_SHARED_PER_NETWORK)
    return TRUE;
  if (self->list_members && now_us >= self->refresh_us)
    {
      self->refresh_us = now_us + REFRESH_US;
      refresh_members (self);
    }
  for (guint i = 0; i < self->members->len; i++)
    if (count_matches (self->members->pdata[i], host, sizeof *host) > 0
        && has_free_slot (self->members->pdata[i], pending))
      return TRUE;
  return FALSE;
}
