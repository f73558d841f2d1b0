#include "widgets/peers/inf-peer-item.h"

#include <glib/gi18n.h>
#include <string.h>

/**
 * InfPeerItem:
 *
 * A list item for a peer. It is updated in place and emits "changed", so bound widgets update
 * without filtering or sorting the list again.
 */
struct _InfPeerItem
{
  GObject parent_instance;

  InfPeerDetails details;
  char *folded; /* casefolded text for searching */
};

enum
{
  CHANGED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfPeerItem, inf_peer_item, G_TYPE_OBJECT)

static void
inf_peer_item_finalize (GObject *object)
{
  InfPeerItem *self = INF_PEER_ITEM (object);

  g_free (self->details.id);
  g_free (self->details.name);
  g_free (self->details.state);
  g_free (self->details.address);
  g_free (self->details.os);
  g_clear_pointer (&self->details.neighbors, g_variant_unref);
  g_free (self->folded);
  G_OBJECT_CLASS (inf_peer_item_parent_class)->finalize (object);
}

static void
inf_peer_item_class_init (InfPeerItemClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_peer_item_finalize;

  signals[CHANGED] = g_signal_new ("changed", INF_TYPE_PEER_ITEM, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                   NULL, G_TYPE_NONE, 0);
}

static void
inf_peer_item_init (InfPeerItem *self)
{
  self->details.id = g_strdup ("");
  self->details.name = g_strdup ("");
  self->details.state = g_strdup ("");
  self->details.address = g_strdup ("");
  self->details.os = g_strdup ("");
  self->details.rtt_us = -1;
  self->details.last_seen_ms = -1;
}

/**
 * inf_peer_item_new:
 *
 * Creates an item from @peer, an `a{sv}` from the D-Bus interface Node1.
 */
InfPeerItem *
inf_peer_item_new (GVariant *peer)
{
  InfPeerItem *self = g_object_new (INF_TYPE_PEER_ITEM, NULL);

  inf_peer_item_update (self, peer);
  return self;
}

const InfPeerDetails *
inf_peer_item_get_details (InfPeerItem *self)
{
  return &self->details;
}

/**
 * inf_peer_item_matches:
 *
 * Returns whether the name, ID, address or operating system contains the casefolded text @folded.
 */
gboolean
inf_peer_item_matches (InfPeerItem *self, const char *folded)
{
  return strstr (self->folded, folded) != NULL;
}

static gboolean
update_text (char **field, GVariant *peer, const char *key)
{
  const char *text;

  if (!g_variant_lookup (peer, key, "&s", &text) || g_strcmp0 (text, *field) == 0)
    return FALSE;
  g_free (*field);
  *field = g_strdup (text);
  return TRUE;
}

static void
update_numbers (InfPeerDetails *details, GVariant *peer)
{
  g_variant_lookup (peer, "cores", "u", &details->cores);
  g_variant_lookup (peer, "slots-total", "u", &details->slots_total);
  g_variant_lookup (peer, "slots-free", "u", &details->slots_free);
  g_variant_lookup (peer, "memory-bytes", "t", &details->memory_bytes);
  g_variant_lookup (peer, "price", "t", &details->price);
  g_variant_lookup (peer, "load-milli", "u", &details->load_milli);
  g_variant_lookup (peer, "rtt-us", "x", &details->rtt_us);
  g_variant_lookup (peer, "last-seen-ms", "x", &details->last_seen_ms);
  g_variant_lookup (peer, "hosting", "b", &details->is_hosting);
}

/**
 * inf_peer_item_update:
 *
 * Updates the item from an `a{sv}`. Fields whose keys are missing are left unchanged.
 */
void
inf_peer_item_update (InfPeerItem *self, GVariant *peer)
{
  InfPeerDetails *details = &self->details;
  GVariant *neighbors = g_variant_lookup_value (peer, "neighbors", G_VARIANT_TYPE ("a(sxi)"));
  gboolean is_renamed = FALSE;

  is_renamed |= update_text (&details->id, peer, "id");
  is_renamed |= update_text (&details->name, peer, "name");
  is_renamed |= update_text (&details->address, peer, "address");
  is_renamed |= update_text (&details->os, peer, "os");
  update_text (&details->state, peer, "state");
  update_numbers (details, peer);
  if (neighbors)
    {
      g_clear_pointer (&details->neighbors, g_variant_unref);
      details->neighbors = neighbors;
    }
  if (is_renamed || !self->folded)
    {
      g_autofree char *all
          = g_strjoin ("\n", details->name, details->id, details->address, details->os, NULL);
      g_free (self->folded);
      self->folded = g_utf8_casefold (all, -1);
    }
  g_signal_emit (self, signals[CHANGED], 0);
}

/* Returns (transfer full) the label for a peer state. */
char *
inf_peer_item_describe_state (const char *state)
{
  static const struct
  {
    const char *state;
    const char *text;
  } texts[] = {
    { "self", N_ ("This node") },
    { "alive", N_ ("Connected") },
    { "reclaimed", N_ ("In use by its owner") },
    { "suspect", N_ ("Not responding") },
    { "dead", N_ ("Offline") },
    { "left", N_ ("Disconnected") },
    { "away", N_ ("Suspended") },
  };

  for (guint i = 0; i < G_N_ELEMENTS (texts); i++)
    if (g_str_equal (texts[i].state, state))
      return g_strdup (_ (texts[i].text));
  return g_strdup (state);
}
