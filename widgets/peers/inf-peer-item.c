#include "widgets/peers/inf-peer-item.h"

#include "widgets/inf-ui-format.h"

#include <gio/gio.h>
#include <glib/gi18n.h>
#include <string.h>

struct _InfPeerItem
{
  InfItem parent_instance;
};

G_DEFINE_FINAL_TYPE (InfPeerItem, inf_peer_item, INF_TYPE_ITEM)

static gboolean
has_state (InfItem *peer, const char *state)
{
  return g_str_equal (inf_item_get_string (peer, "state"), state);
}

static GVariant *
derive_is_self (InfItem *peer)
{
  return g_variant_new_boolean (has_state (peer, "self"));
}

static GVariant *
derive_is_remote (InfItem *peer)
{
  return g_variant_new_boolean (!has_state (peer, "self"));
}

static GVariant *
derive_is_online (InfItem *peer)
{
  return g_variant_new_boolean (has_state (peer, "self") || has_state (peer, "alive")
                                || has_state (peer, "reclaimed"));
}

static GVariant *
derive_ip (InfItem *peer)
{
  const char *address = inf_item_get_string (peer, "address");
  const char *start = address + (*address == '[');

  return g_variant_new_take_string (
      g_strndup (start, strcspn (start, *address == '[' ? "]" : ":")));
}

/* Sorts by the first 8 bytes of the address, so that 10.0.0.9 comes before 10.0.0.10. */
static GVariant *
derive_ip_order (InfItem *peer)
{
  g_autoptr (GInetAddress) ip = g_inet_address_new_from_string (inf_item_get_string (peer, "ip"));
  guint64 order = 0;

  for (gsize i = 0; ip && i < MIN (g_inet_address_get_native_size (ip), sizeof order); i++)
    order = order << 8 | g_inet_address_to_bytes (ip)[i];
  return g_variant_new_uint64 (order);
}

/* A node that does not share reports no free slots, although none may be in use. */
static GVariant *
derive_slots_busy (InfItem *peer)
{
  gint64 busy
      = inf_item_get_integer (peer, "slots-total") - inf_item_get_integer (peer, "slots-free");

  return g_variant_new_uint32 (inf_item_get_boolean (peer, "is-sharing") ? MAX (busy, 0) : 0);
}

static GVariant *
derive_is_sharing (InfItem *peer)
{
  return g_variant_new_boolean (inf_item_get_boolean (peer, "hosting")
                                && inf_item_get_boolean (peer, "is-online")
                                && !has_state (peer, "reclaimed"));
}

static GVariant *
derive_capacity (InfItem *peer)
{
  static const char *const states[][2] = {
    { "reclaimed", N_ ("Sharing paused") },
    { "suspect", N_ ("Not responding") },
    { "dead", N_ ("Offline") },
    { "left", N_ ("Disconnected") },
    { "away", N_ ("Suspended") },
  };
  guint total = (guint)inf_item_get_integer (peer, "slots-total");
  guint busy = (guint)inf_item_get_integer (peer, "slots-busy");

  for (guint i = 0; i < G_N_ELEMENTS (states); i++)
    if (has_state (peer, states[i][0]))
      return g_variant_new_string (_ (states[i][1]));
  if (!inf_item_get_boolean (peer, "is-sharing"))
    return g_variant_new_string (_ ("Not sharing"));
  if (busy == 0)
    return g_variant_new_printf (ngettext ("%u core free", "%u cores free", total), total);
  return g_variant_new_printf (ngettext ("%u of %u core busy", "%u of %u cores busy", total), busy,
                               total);
}

/* The CSS class for the node's color. */
static GVariant *
derive_style (InfItem *peer)
{
  if (has_state (peer, "suspect"))
    return g_variant_new_string ("suspect");
  if (!inf_item_get_boolean (peer, "is-online"))
    return g_variant_new_string ("offline");
  if (inf_item_get_boolean (peer, "is-job-host") || inf_item_get_integer (peer, "slots-busy"))
    return g_variant_new_string ("busy");
  if (inf_item_get_boolean (peer, "is-submitter"))
    return g_variant_new_string ("submitter");
  return g_variant_new_string (inf_item_get_boolean (peer, "is-sharing") ? "free" : "idle");
}

static GVariant *
derive_role (InfItem *peer)
{
  if (inf_item_get_boolean (peer, "is-self"))
    return g_variant_new_string (_ ("this node"));
  return g_variant_new_string (inf_item_get_boolean (peer, "is-submitter") ? _ ("submitter") : "");
}

/* Describes the node in one line, for tooltips and screen readers. */
static GVariant *
derive_summary (InfItem *peer)
{
  static const char *const parts[] = { "role", "ip", "capacity" };
  GString *text = g_string_new (inf_item_get_string (peer, "name"));

  for (guint i = 0; i < G_N_ELEMENTS (parts); i++)
    if (*inf_item_get_string (peer, parts[i]))
      g_string_append_printf (text, " · %s", inf_item_get_string (peer, parts[i]));
  if (inf_item_get_boolean (peer, "is-receiving"))
    g_string_append_printf (text, " · %s", _ ("receiving files"));
  return g_variant_new_take_string (g_string_free (text, FALSE));
}

static GVariant *
derive_search_text (InfItem *peer)
{
  return g_variant_new_printf (
      "%s\n%s\n%s\n%s", inf_item_get_string (peer, "name"), inf_item_get_string (peer, "id"),
      inf_item_get_string (peer, "address"), inf_item_get_string (peer, "os"));
}

/* Unlike "neighbors", this does not change with every round-trip time. */
static GVariant *
derive_neighbor_ids (InfItem *peer)
{
  GVariantBuilder ids;
  GVariantIter iter;
  const char *id;

  g_variant_builder_init (&ids, G_VARIANT_TYPE_STRING_ARRAY);
  g_variant_iter_init (&iter, inf_item_get (peer, "neighbors"));
  while (inf_item_get_boolean (peer, "is-online")
         && g_variant_iter_next (&iter, "(&sxi)", &id, NULL, NULL))
    g_variant_builder_add (&ids, "s", id);
  return g_variant_builder_end (&ids);
}

static GVariant *
derive_n_neighbors (InfItem *peer)
{
  return g_variant_new_uint32 ((guint)g_variant_n_children (inf_item_get (peer, "neighbor-ids")));
}

static GVariant *
derive_memory_text (InfItem *peer)
{
  gint64 size_bytes = inf_item_get_integer (peer, "memory-bytes");

  return g_variant_new_take_string (size_bytes ? inf_ui_format_size (size_bytes) : g_strdup (""));
}

static GVariant *
derive_price_text (InfItem *peer)
{
  if (!inf_item_get_boolean (peer, "is-sharing"))
    return g_variant_new_string ("");
  return g_variant_new_take_string (inf_ui_format_price (inf_item_get_integer (peer, "price")));
}

static GVariant *
derive_rtt_text (InfItem *peer)
{
  gboolean is_online = inf_item_get_boolean (peer, "is-online");

  return g_variant_new_take_string (
      inf_ui_format_round_trip (is_online ? inf_item_get_integer (peer, "rtt-us") : -1));
}

/* Sorts unknown times (-1) last. */
static GVariant *
derive_rtt_order (InfItem *peer)
{
  return g_variant_new_uint64 ((guint64)inf_item_get_integer (peer, "rtt-us"));
}

static GVariant *
derive_system (InfItem *peer)
{
  const char *os = inf_item_get_string (peer, "os");
  const char *arch = inf_item_get_string (peer, "arch");

  return g_variant_new_printf ("%s%s%s", os, *os && *arch ? ", " : "", arch);
}

static GVariant *
derive_short_id (InfItem *peer)
{
  return g_variant_new_take_string (inf_ui_format_short_id (inf_item_get_string (peer, "id")));
}

static void
inf_peer_item_class_init (InfPeerItemClass *klass)
{
  static const InfItemField fields[] = {
    { "id", "s" },
    { "name", "s" },
    { "state", "s" },
    { "address", "s" },
    { "os", "s" },
    { "arch", "s" },
    { "version", "s" },
    { "hosting", "b" },
    { "slots-total", "u" },
    { "slots-free", "u" },
    { "memory-bytes", "t" },
    { "price", "t" },
    { "rtt-us", "x", "-1" },
    { "neighbors", "a(sxi)" },
    /* InfPeerList sets these three from the jobs and transfers. */
    { "is-submitter", "b" },
    { "is-job-host", "b" },
    { "is-receiving", "b" },
    { "is-self", "b", NULL, derive_is_self },
    { "is-remote", "b", NULL, derive_is_remote },
    { "is-online", "b", NULL, derive_is_online },
    { "is-sharing", "b", NULL, derive_is_sharing },
    { "ip", "s", NULL, derive_ip },
    { "ip-order", "t", NULL, derive_ip_order },
    { "slots-busy", "u", NULL, derive_slots_busy },
    { "capacity", "s", NULL, derive_capacity },
    { "style", "s", NULL, derive_style },
    { "role", "s", NULL, derive_role },
    { "summary", "s", NULL, derive_summary },
    { "search-text", "s", NULL, derive_search_text },
    { "neighbor-ids", "as", NULL, derive_neighbor_ids },
    { "n-neighbors", "u", NULL, derive_n_neighbors },
    { "memory-text", "s", NULL, derive_memory_text },
    { "price-text", "s", NULL, derive_price_text },
    { "rtt-text", "s", NULL, derive_rtt_text },
    { "rtt-order", "t", NULL, derive_rtt_order },
    { "system", "s", NULL, derive_system },
    { "short-id", "s", NULL, derive_short_id },
  };

  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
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
