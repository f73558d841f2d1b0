#include "discovery/gossip/inf-gossip-private.h"

#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <gio/gio.h>

/* Contact with other networks: this node's public address, DNS names, and hellos to peers that
 * cannot reach this node by themselves. */

/* A lookup can occupy a thread for a long time, and peers choose the names. */
#define MAX_LOOKUPS 2

typedef struct _Lookup Lookup;
typedef void (*LookupFunc) (InfGossip *self, const Lookup *lookup, const InfAddress *ip);

struct _Lookup
{
  InfGossip *gossip; /* weak */
  char *text;
  guint16 port;
  guint64 hint;
  LookupFunc func;
};

/* Prefers IPv4, which is what a router forwards. Returns whether there is a usable address. */
static gboolean
choose_ip (GList *found, guint16 port, InfAddress *ret_ip)
{
  gboolean has_ip = FALSE;

  for (; found && !(has_ip && inf_address_is_ipv4 (ret_ip)); found = found->next)
    {
      g_autofree char *text = g_inet_address_to_string (found->data);
      if (!g_inet_address_get_is_loopback (found->data) && !g_inet_address_get_is_any (found->data)
          && !g_inet_address_get_is_multicast (found->data))
        has_ip |= inf_address_from_text (text, port, ret_ip);
    }
  return has_ip;
}

static void
on_resolved (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Lookup *lookup = user_data;
  g_autoptr (GError) error = NULL;
  GList *found = g_resolver_lookup_by_name_finish (G_RESOLVER (source), result, &error);
  InfGossip *self = lookup->gossip;
  InfAddress ip;

  g_clear_weak_pointer (&lookup->gossip);
  if (error)
    g_info ("%s", error->message);
  if (self)
    self->n_lookups--;
  if (self && self->core && choose_ip (found, lookup->port, &ip))
    {
      lookup->func (self, lookup, &ip);
      inf_gossip_run_actions (self);
    }
  g_resolver_free_addresses (found);
  g_free (lookup->text);
}

/* @text is a valid "HOST[:PORT]". @func is called only on success, and while gossip runs. */
static void
resolve (InfGossip *self, const char *text, guint16 default_port, guint64 hint, LookupFunc func)
{
  g_autoptr (GSocketConnectable) parsed = g_network_address_parse (text, default_port, NULL);
  g_autoptr (GResolver) resolver = g_resolver_get_default ();
  GNetworkAddress *address = G_NETWORK_ADDRESS (parsed);
  Lookup *lookup = g_new (Lookup, 1);

  *lookup = (Lookup){ NULL, g_strdup (text), g_network_address_get_port (address), hint, func };
  g_set_weak_pointer (&lookup->gossip, self);
  self->n_lookups++;
  g_resolver_lookup_by_name_async (resolver, g_network_address_get_hostname (address), NULL,
                                   on_resolved, lookup);
}

static void
publish_address (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  if (!lookup || g_str_equal (lookup->text, self->public_address))
    inf_swim_set_public_address (inf_gossip_core_get_swim (self->core), self->public_address, ip,
                                 g_get_monotonic_time ());
}

/* Publishes the configured address. This repeats, because a DNS name may move. */
void
inf_gossip_refresh_public_address (InfGossip *self)
{
  g_autoptr (InfPeerInfo) own = inf_gossip_lookup (self, inf_gossip_get_self_id (self));
  guint16 port = inf_gossip_get_port (self);
  InfAddress ip = { 0 };
  gboolean is_name
      = *self->public_address && !inf_address_from_text (self->public_address, port, &ip);

  if (!g_str_equal (own->public_address, self->public_address))
    publish_address (self, NULL, &ip);
  if (is_name && self->n_lookups <= MAX_LOOKUPS)
    resolve (self, self->public_address, port, 0, publish_address);
}

/**
 * inf_gossip_set_public_address:
 * @text: a valid "HOST[:PORT]" at which other networks reach this node, or "" for none
 */
void
inf_gossip_set_public_address (InfGossip *self, const char *text)
{
  if (g_str_equal (text, self->public_address))
    return;
  g_strlcpy (self->public_address, text, sizeof self->public_address);
  if (!self->core)
    return;
  inf_gossip_refresh_public_address (self);
  inf_gossip_run_actions (self);
}

static void
add_invited (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  g_autofree char *text = inf_address_to_text (ip);
  g_autoptr (GError) error = NULL;

  if (!inf_gossip_add_invited_address (self, text, &error))
    g_warning ("cannot add the address '%s': %s", lookup->text, error->message);
}

void
inf_gossip_resolve_invited_address (InfGossip *self, const char *text)
{
  resolve (self, text, INF_GOSSIP_DEFAULT_PORT, 0, add_invited);
}

static void
greet (InfGossip *self, const Lookup *lookup, const InfAddress *ip)
{
  inf_swim_greet (inf_gossip_core_get_swim (self->core), lookup->hint, ip, g_get_monotonic_time ());
}

/**
 * inf_gossip_seek_relay:
 *
 * Sends a hello to one absent relay, also at the present address of its DNS name. A relay that
 * returns cannot announce itself to nodes behind routers.
 *
 * Returns: whether such a relay is known
 */
gboolean
inf_gossip_seek_relay (InfGossip *self)
{
  InfSwim *swim = self->core ? inf_gossip_core_get_swim (self->core) : NULL;
  InfPeerRecord *record = swim ? inf_swim_choose_absent_relay (swim) : NULL;
  InfAddress targets[INF_PEER_RECORD_MAX_TARGETS];

  if (!record)
    return FALSE;
  const InfPeerInfo *info = inf_peer_record_get_info (record);
  guint64 hint = inf_peer_hint (&info->id);
  guint n_targets = inf_peer_record_get_targets (record, targets);
  /* The first hello starts the dial, so each address gets its turn at being first. */
  guint first = g_random_int_range (0, MAX (n_targets, 1));
  for (guint i = 0; i < n_targets; i++)
    inf_swim_greet (swim, hint, &targets[(first + i) % n_targets], g_get_monotonic_time ());
  if (*info->public_address && self->n_lookups < MAX_LOOKUPS)
    resolve (self, info->public_address, info->port, hint, greet);
  inf_gossip_run_actions (self);
  return TRUE;
}

/* Sends a hello over a link, and so possibly through a relay, to up to @n_peers dead peers. */
void
inf_gossip_greet_dead (InfGossip *self, guint n_peers)
{
  if (!self->core)
    return;
  inf_swim_greet_dead (inf_gossip_core_get_swim (self->core), n_peers, g_get_monotonic_time ());
  inf_gossip_run_actions (self);
}
