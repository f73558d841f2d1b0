#include "grid/chat/inf-chat-response.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

#define CONTEXT "infinity chat entry"
#define MAX_SIZE_BYTES 512

/* The fields of an #InfChatResponse: room id, nonce, server id, session id, and the number of
 * the last entry that the guest has. */
#define TYPE G_VARIANT_TYPE ("(ayayaytt)")

GBytes *
inf_chat_response_sign (const InfChatResponse *response, const InfKeypair *guest)
{
  GVariant *content = g_variant_new (
      "(@ay@ay@aytt)", inf_wire_variant_from_data (response->room, sizeof response->room),
      inf_wire_variant_from_data (response->nonce, sizeof response->nonce),
      inf_peer_id_to_variant (&response->server), response->session, response->after);

  return inf_signed_new (INF_CHAT_KIND_RESPONSE, CONTEXT, guest, content);
}

static gboolean
read_bytes (GVariant *content, gsize index, void *ret_data, gsize size_bytes)
{
  g_autoptr (GVariant) field = g_variant_get_child_value (content, index);
  gsize size;
  const void *data = g_variant_get_fixed_array (field, &size, 1);

  if (size != size_bytes)
    return FALSE;
  memcpy (ret_data, data, size);
  return TRUE;
}

/**
 * inf_chat_response_verify:
 * @ret_response: (out): unchanged on failure
 * @bytes: untrusted input
 * @guest: the expected signer
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT
 *
 * Parses a response and verifies its signature. The caller must check that it matches the
 * challenge.
 */
gboolean
inf_chat_response_verify (InfChatResponse *ret_response, GBytes *bytes, const InfPublicKey *guest,
                          GError **error)
{
  g_autoptr (GVariant) content
      = inf_signed_parse (bytes, INF_CHAT_KIND_RESPONSE, TYPE, MAX_SIZE_BYTES, error);
  InfChatResponse response;

  if (!content)
    return FALSE;
  if (!read_bytes (content, 0, response.room, sizeof response.room)
      || !read_bytes (content, 1, response.nonce, sizeof response.nonce)
      || !read_bytes (content, 2, response.server.bytes, sizeof response.server.bytes))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "malformed challenge response");
      return FALSE;
    }
  if (!inf_signed_verify (bytes, INF_CHAT_KIND_RESPONSE, CONTEXT, guest))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "invalid signature on the challenge response");
      return FALSE;
    }
  g_variant_get_child (content, 3, "t", &response.session);
  g_variant_get_child (content, 4, "t", &response.after);
  *ret_response = response;
  return TRUE;
}
