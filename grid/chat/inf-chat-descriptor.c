#include "grid/chat/inf-chat-descriptor.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

static void
descriptor_clear (gpointer record)
{
  g_bytes_unref (((InfChatDescriptor *)record)->bytes);
}

static const InfField descriptor_fields[] = {
  { "grid", INF_FIXED_BYTES (InfChatDescriptor, grid) },
  { "moderator", INF_FIXED_BYTES (InfChatDescriptor, moderator) },
  { "name", INF_STRING (InfChatDescriptor, name), .is_valid = inf_name_is_valid },
  { "created", INF_INT64 (InfChatDescriptor, created_unix_us) },
};
static const InfRecordType descriptor_type
    = { "chat room", INF_FIELDS (InfChatDescriptor, descriptor_fields), .max_size_bytes = 512,
        .clear = descriptor_clear };

typedef struct
{
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];
  gint64 closed_unix_us;
} Closure;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Closure, inf_record_unref)

static const InfField closure_fields[] = {
  { "room", INF_FIXED_BYTES (Closure, room) },
  { "closed", INF_INT64 (Closure, closed_unix_us) },
};
static const InfRecordType closure_type
    = { "chat room closure", INF_FIELDS (Closure, closure_fields), .max_size_bytes = 256 };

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
  const InfChatDescriptor draft = { .grid = *grid,
                                    .name = name,
                                    .moderator = *inf_keypair_get_public_key (moderator),
                                    .created_unix_us = now_unix_us };

  if (!inf_name_is_valid (name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "invalid room name '%s': use 1 to %d bytes, starting with a letter or digit",
                   name, INF_NAME_MAX_BYTES);
      return NULL;
    }
  g_autoptr (GBytes) bytes = inf_signed_encode (&descriptor_type, &draft, moderator);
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
  g_autoptr (InfChatDescriptor) descriptor = inf_signed_decode (&descriptor_type, bytes, error);

  if (!descriptor)
    return NULL;
  if (!inf_grid_id_equal (&descriptor->grid, grid))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "the room belongs to another grid");
      return NULL;
    }
  if (!inf_signed_is_from (&descriptor_type, bytes, &descriptor->moderator))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                           "invalid signature on the room descriptor");
      return NULL;
    }
  descriptor->bytes = g_bytes_ref (bytes);
  inf_peer_id_of_key (&descriptor->moderator, &descriptor->moderator_id);
  g_autoptr (GString) key = g_string_new_len ((const char *)grid, sizeof *grid);
  g_string_append (key, descriptor->name);
  inf_sha256_of_data (key->str, key->len, descriptor->id);
  return g_steal_pointer (&descriptor);
}

/* Orders descriptors by age, oldest first. Returns 0 only if they are identical. */
int
inf_chat_descriptor_compare (const InfChatDescriptor *descriptor, const InfChatDescriptor *other)
{
  if (descriptor->created_unix_us != other->created_unix_us)
    return descriptor->created_unix_us < other->created_unix_us ? -1 : 1;
  return g_bytes_compare (descriptor->bytes, other->bytes);
}

/* Returns: (transfer full): proof that @moderator has closed the room, which any node can forward
 */
GBytes *
inf_chat_descriptor_sign_closure (const InfChatDescriptor *descriptor, const InfKeypair *moderator,
                                  gint64 closed_unix_us)
{
  Closure closure = { .closed_unix_us = closed_unix_us };

  memcpy (closure.room, descriptor->id, sizeof closure.room);
  return inf_signed_encode (&closure_type, &closure, moderator);
}

/* Returns whether the untrusted @closure proves that the moderator closed the room at that time. */
gboolean
inf_chat_descriptor_verify_closure (const InfChatDescriptor *descriptor, GBytes *closure,
                                    gint64 closed_unix_us)
{
  g_autoptr (Closure) record = inf_signed_decode (&closure_type, closure, NULL);

  return record && record->closed_unix_us == closed_unix_us
         && memcmp (record->room, descriptor->id, sizeof record->room) == 0
         && inf_signed_is_from (&closure_type, closure, &descriptor->moderator);
}
