#include "common/inf-wire.h"
#include "discovery/dht/inf-dht-item.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "grid/chat/inf-chat-wire.h"
#include "grid/software/inf-manifest.h"
#include "tests/system/lying/lying-message.h"
#include "tests/system/lying/lying-plan.h"
#include "tests/system/lying/lying-wrap.h"

/* Lies in messages that are framed, hashed or encrypted before they reach the network. The sites
 * are "frame RECORD" for chat, "value RECORD" for the DHT, "datagram KIND" for gossip,
 * "software manifest", "search query" and "search response". */

LYING_WRAP (inf_chat_wire_send);
LYING_WRAP (inf_dht_item_sign);
LYING_WRAP (inf_manifest_encode);
LYING_WRAP (inf_wire_encode);

void
__wrap_inf_chat_wire_send (InfChatWire *wire, GBytes *frame)
{
  static GBytes *previous;
  g_autofree char *site = g_strconcat ("frame ", lying_message_get_name (frame), NULL);
  gboolean is_covered = lying_plan_covers (site);
  g_autoptr (GBytes) changed = is_covered ? lying_message_mutate (site, frame) : NULL;

  if (is_covered && !changed && lying_plan_take (site, "drop"))
    return;
  __real_inf_chat_wire_send (wire, changed ?: frame);
  if (is_covered && !changed && lying_plan_take (site, "repeat"))
    __real_inf_chat_wire_send (wire, frame);
  else if (is_covered && !changed && previous && lying_plan_take (site, "replay"))
    __real_inf_chat_wire_send (wire, previous);
  g_bytes_unref (previous);
  previous = g_bytes_ref (frame);
}

InfDhtItem *
__wrap_inf_dht_item_sign (InfDhtSigner *signer, const char *key, GBytes *value, gint64 version,
                          gint64 expires_unix_us, GError **error)
{
  g_autofree char *site
      = value ? g_strconcat ("value ", lying_message_get_name (value), NULL) : NULL;
  g_autoptr (GBytes) changed
      = site && lying_plan_covers (site) ? lying_message_mutate (site, value) : NULL;

  return __real_inf_dht_item_sign (signer, key, changed ?: value, version, expires_unix_us, error);
}

GBytes *
__wrap_inf_manifest_encode (const InfManifest *manifest)
{
  g_autoptr (GBytes) bytes = __real_inf_manifest_encode (manifest);
  const char *site = "software manifest";

  return (lying_plan_covers (site) ? lying_message_mutate (site, bytes) : NULL)
             ?: g_steal_pointer (&bytes);
}

GBytes *
__wrap_inf_wire_encode (guint8 kind, GVariant *body)
{
  g_autofree char *other = g_strdup_printf ("datagram %u", kind);
  const char *site = kind == INF_KIND_SEARCH            ? "search query"
                     : kind == INF_KIND_SEARCH_RESPONSE ? "search response"
                                                        : other;

  if (kind < INF_KIND_HELLO || !lying_plan_covers (site))
    return __real_inf_wire_encode (kind, body);
  g_autoptr (GVariant) honest = g_variant_ref_sink (body);
  g_autoptr (GVariant) changed = lying_message_mutate_variant (site, honest);
  g_autoptr (GBytes) bytes = __real_inf_wire_encode (kind, changed ?: honest);

  if (!changed && lying_plan_take (site, "truncate"))
    return g_bytes_new_from_bytes (bytes, 0, g_bytes_get_size (bytes) / 2);
  return g_steal_pointer (&bytes);
}
