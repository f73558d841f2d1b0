#include "discovery/gossip/message/inf-hello-message.h"

#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#define HELLO_TYPE G_VARIANT_TYPE ("(ttxuuyayay)")

GBytes *
inf_hello_encode (const InfHello *hello)
{
  return inf_wire_encode (INF_KIND_HELLO,
                          g_variant_new ("(ttxuuy@ay@ay)", hello->summary, hello->recipient_session,
                                         hello->sent_unix_us, hello->recipient_tag,
                                         hello->address_tag, (guint8)hello->type,
                                         inf_wire_variant_from_bytes (hello->certificate),
                                         inf_wire_variant_from_bytes (hello->record)));
}

/**
 * inf_hello_decode:
 *
 * Parses an untrusted hello message. The caller must still verify the sender's certificate and
 * signed description (record). @ret_hello is unchanged on failure.
 */
gboolean
inf_hello_decode (GBytes *bytes, InfHello *ret_hello)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_HELLO, HELLO_TYPE, INF_PAYLOAD_MAX_SIZE_BYTES, NULL);
  if (!body)
    return FALSE;

  guint8 type;
  g_variant_get_child (body, 5, "y", &type);
  if (type > INF_HELLO_REQUEST)
    return FALSE;
  g_variant_get_child (body, 0, "t", &ret_hello->summary);
  g_variant_get_child (body, 1, "t", &ret_hello->recipient_session);
  g_variant_get_child (body, 2, "x", &ret_hello->sent_unix_us);
  g_variant_get_child (body, 3, "u", &ret_hello->recipient_tag);
  g_variant_get_child (body, 4, "u", &ret_hello->address_tag);
  ret_hello->type = type;
  ret_hello->certificate = inf_wire_child_bytes (body, 6);
  ret_hello->record = inf_wire_child_bytes (body, 7);
  return TRUE;
}

void
inf_hello_clear (InfHello *hello)
{
  g_clear_pointer (&hello->certificate, g_bytes_unref);
  g_clear_pointer (&hello->record, g_bytes_unref);
}
