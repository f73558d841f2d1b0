#include "grid/chat/inf-chat-descriptor.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"
#include "grid/chat/inf-chat-frame.h"

#define CONTEXT "infinity chat room"

/* The fields of a room descriptor: grid id, moderator's key, room name and creation time. The
 * time distinguishes rooms that one node creates under the same name. */
#define TYPE G_VARIANT_TYPE ("(ayaysx)")

static gboolean
check_name (const char *name, GError **error)
{
  if (inf_name_is_valid (name))
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
               "invalid room name '%s': use 1 to %d bytes, starting with a letter or digit", name,
               INF_NAME_MAX_BYTES);
  return FALSE;
}

/**
 * inf_chat_descriptor_new:
 * @error: #INF_ERROR_INVALID for a bad name
 *
 * Returns: (transfer full) (nullable): the descriptor of a new room, signed by @moderator
 */
InfChatDescriptor *
inf_chat_descriptor_new (const InfKeypair *moderator, const InfGridId *grid, const char *name,
                         gint64 now_unix_us, GError **error)
{
  if (!check_name (name, error))
    return NULL;
  GVariant *content = g_variant_new (
      "(@ay@aysx)", inf_grid_id_to_variant (grid),
      inf_public_key_to_variant (inf_keypair_get_public_key (moderator)), name, now_unix_us);
  g_autoptr (GBytes) bytes = inf_signed_new (INF_CHAT_KIND_DESCRIPTOR, CONTEXT, moderator, content);
  return inf_chat_descriptor_from_bytes (bytes, grid, error);
}

/**
 * inf_chat_descriptor_from_bytes:
 * @bytes: untrusted input
 * @grid: the grid that the room must belong to
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT for a bad signature
 *
 * Returns: (transfer full) (nullable): the verified descriptor
 */
InfChatDescriptor *
inf_chat_descriptor_from_bytes (GBytes *bytes, const InfGridId *grid, GError **error)
{
  g_autoptr (GVariant) content = inf_signed_parse (bytes, INF_CHAT_KIND_DESCRIPTOR, TYPE,
                                                   INF_CHAT_DESCRIPTOR_MAX_BYTES, error);
  if (!content)
    return NULL;

  g_autoptr (GVariant) grid_field = g_variant_get_child_value (content, 0);
  g_autoptr (GVariant) moderator_field = g_variant_get_child_value (content, 1);
  InfPublicKey moderator;
  InfGridId named;
  const char *name;

  g_variant_get_child (content, 2, "&s", &name);
  if (!inf_grid_id_from_variant (grid_field, &named) || !inf_grid_id_equal (&named, grid)
      || !inf_public_key_from_variant (moderator_field, &moderator))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "the room belongs to another grid");
      return NULL;
    }
  if (!check_name (name, error))
    return NULL;
  if (!inf_signed_verify (bytes, INF_CHAT_KIND_DESCRIPTOR, CONTEXT, &moderator))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "invalid signature on the room descriptor");
      return NULL;
    }
  InfChatDescriptor *descriptor = g_new0 (InfChatDescriptor, 1);
  g_atomic_ref_count_init (&descriptor->ref_count);
  descriptor->bytes = g_bytes_ref (bytes);
  descriptor->name = g_strdup (name);
  descriptor->moderator = moderator;
  inf_peer_id_of_key (&moderator, &descriptor->moderator_id);
  g_variant_get_child (content, 3, "x", &descriptor->created_unix_us);
  inf_sha256_of_data (g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes), descriptor->id);
  return descriptor;
}

InfChatDescriptor *
inf_chat_descriptor_ref (InfChatDescriptor *descriptor)
{
  g_atomic_ref_count_inc (&descriptor->ref_count);
  return descriptor;
}

void
inf_chat_descriptor_unref (InfChatDescriptor *descriptor)
{
  if (!descriptor || !g_atomic_ref_count_dec (&descriptor->ref_count))
    return;
  g_bytes_unref (descriptor->bytes);
  g_free (descriptor->name);
  g_free (descriptor);
}
