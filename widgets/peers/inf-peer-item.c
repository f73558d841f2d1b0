#include "widgets/peers/inf-peer-item.h"

#include "libinfinity/views/host/inf-host-text.h"
#include "widgets/inf-ui-format.h"

#include <gio/gio.h>
#include <glib/gi18n.h>
#include <string.h>

G_DEFINE_FINAL_TYPE (InfPeerItem, inf_peer_item, INF_TYPE_ITEM)

static char *
get_ip (const char *address)
{
  const char *start = address + (*address == '[');

  return g_strndup (start, strcspn (start, *address == '[' ? "]" : ":"));
}

/* Sorts by the first 8 bytes of the address, so that 10.0.0.9 comes before 10.0.0.10. */
static guint64
get_ip_order (const char *text)
{
  g_autoptr (GInetAddress) ip = g_inet_address_new_from_string (text);
  guint64 order = 0;

  for (gsize i = 0; ip && i < MIN (g_inet_address_get_native_size (ip), sizeof order); i++)
    order = order << 8 | g_inet_address_to_bytes (ip)[i];
  return order;
}

static char *
format_capacity (const InfPeerItem *self)
{
  const char *title = inf_host_text_get_peer_title (&self->view);
  guint total = self->view.slots_total;

  if (title)
    return g_strdup (title);
  if (self->slots_busy == 0)
    return g_strdup_printf (ngettext ("%u core free", "%u cores free", total), total);
  return g_strdup_printf (ngettext ("%u of %u core busy", "%u of %u cores busy", total),
                          self->slots_busy, total);
}

/* The CSS class for the node's color. */
static const char *
get_style (const InfPeerItem *self)
{
  if (self->view.state == INF_PEER_STATUS_SUSPECT)
    return "suspect";
  if (!self->is_online)
    return "offline";
  if (self->is_job_host || self->slots_busy)
    return "busy";
  if (self->is_submitter)
    return "submitter";
  return self->is_sharing ? "free" : "idle";
}

/* Describes the node in one line, for tooltips and screen readers. */
static char *
summarize (const InfPeerItem *self)
{
  const char *parts[]
      = { self->role, self->ip, self->capacity, self->is_receiving ? _ ("receiving files") : "" };
  GString *text = g_string_new (self->view.name);

  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    if (*parts[i])
      g_string_append_printf (text, " · %s", parts[i]);
  return g_string_free (text, FALSE);
}

/* A peer reports only the model of its largest card. Returns %NULL if it shares none. */
static char *
format_gpus (const InfPeerView *peer)
{
  g_autofree char *memory = inf_ui_format_size (peer->gpu_memory_bytes);

  if (peer->gpus_total == 0)
    return NULL;
  /* Translators: a model of GPU, its memory, and two numbers of cards */
  return g_strdup_printf (_ ("%s, %s · %u of %u free"), peer->gpu_model ?: "", memory,
                          peer->gpus_free, peer->gpus_total);
}

static void
derive (gpointer item)
{
  InfPeerItem *self = item;
  const InfPeerView *peer = &self->view;

  self->is_self = peer->state == INF_PEER_STATUS_SELF;
  self->is_remote = !self->is_self;
  gboolean is_available = self->is_self || peer->state == INF_PEER_STATUS_ALIVE;
  self->is_online = is_available || peer->state == INF_PEER_STATUS_RECLAIMED;
  self->is_sharing = is_available && peer->is_hosting;
  /* A node that does not share reports no free slots, although none may be in use. */
  self->slots_busy
      = self->is_sharing ? peer->slots_total - MIN (peer->slots_free, peer->slots_total) : 0;
  /* Translators: replaces an IP address; %s is the node that relays the connection */
  self->ip = *peer->via ? g_strdup_printf (_ ("via %s"), peer->via) : get_ip (peer->address);
  self->ip_order = get_ip_order (self->ip);
  self->capacity = format_capacity (self);
  self->style = g_strdup (get_style (self));
  self->role = g_strdup (self->is_self        ? _ ("this node")
                         : self->is_submitter ? _ ("submitter")
                                              : "");
  self->summary = summarize (self);
  self->search_text = g_strjoin ("\n", peer->name, peer->id, peer->address, peer->os, NULL);
  self->memory_text = peer->memory_bytes ? inf_ui_format_size (peer->memory_bytes) : NULL;
  self->gpus_text = format_gpus (peer);
  self->price_text = self->is_sharing ? inf_ui_format_price (MIN (peer->price, G_MAXINT64)) : NULL;
  self->rtt_text = inf_ui_format_round_trip (self->is_online ? peer->rtt_us : -1);
  self->rtt_order = (guint64)peer->rtt_us; /* sorts unknown times (-1) last */
  self->system = g_strconcat (peer->os, *peer->os && *peer->arch ? ", " : "",
                              *peer->level ? peer->level : peer->arch, NULL);
  self->processor
      = peer->speed
            ? g_strdup_printf (ngettext ("%u physical core, speed %u",
                                         "%u physical cores, speed %u", peer->physical_cores),
                               peer->physical_cores, peer->speed)
            : NULL;
  self->short_id = inf_ui_format_short_id (peer->id);

  /* Unlike "neighbors", these do not change with every round-trip time. */
  self->n_neighbors = self->is_online ? peer->neighbors->len : 0;
  self->neighbor_ids = g_new0 (char *, self->n_neighbors + 1);
  for (guint i = 0; i < self->n_neighbors; i++)
    self->neighbor_ids[i] = g_strdup (((InfNeighborView *)peer->neighbors->pdata[i])->id);
}

static const InfField derived_fields[] = {
  { "is-self", INF_BOOLEAN (InfPeerItem, is_self) },
  { "is-remote", INF_BOOLEAN (InfPeerItem, is_remote) },
  { "is-online", INF_BOOLEAN (InfPeerItem, is_online) },
  { "ip", INF_STRING (InfPeerItem, ip) },
  { "ip-order", INF_UINT64 (InfPeerItem, ip_order) },
  { "slots-busy", INF_UINT32 (InfPeerItem, slots_busy) },
  { "capacity", INF_STRING (InfPeerItem, capacity) },
  { "style", INF_STRING (InfPeerItem, style) },
  { "role", INF_STRING (InfPeerItem, role) },
  { "summary", INF_STRING (InfPeerItem, summary) },
  { "search-text", INF_STRING (InfPeerItem, search_text) },
  { "neighbor-ids", INF_STRV (InfPeerItem, neighbor_ids) },
  { "n-neighbors", INF_UINT32 (InfPeerItem, n_neighbors) },
  { "memory-text", INF_STRING (InfPeerItem, memory_text) },
  { "gpus-text", INF_STRING (InfPeerItem, gpus_text) },
  { "price-text", INF_STRING (InfPeerItem, price_text) },
  { "rtt-text", INF_STRING (InfPeerItem, rtt_text) },
  { "rtt-order", INF_UINT64 (InfPeerItem, rtt_order) },
  { "processor", INF_STRING (InfPeerItem, processor) },
  { "system", INF_STRING (InfPeerItem, system) },
  { "short-id", INF_STRING (InfPeerItem, short_id) },
};

static void
inf_peer_item_class_init (InfPeerItemClass *klass)
{
  inf_item_class_set_record (klass, &inf_peer_view_type, offsetof (InfPeerItem, view));
  inf_item_class_set_derived (klass, derived_fields, G_N_ELEMENTS (derived_fields), derive);
}

static void
inf_peer_item_init (InfPeerItem *self)
{
}

/* @peer is an `a{sv}` from Node1. */
InfPeerItem *
inf_peer_item_new (GVariant *peer)
{
  InfPeerItem *self = g_object_new (INF_TYPE_PEER_ITEM, NULL);

  inf_item_update (self, peer);
  return self;
}
