#include "fuzz-grid.h"
#include "grid/chat/inf-chat-author.h"
#include "grid/chat/inf-chat-listing.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/chat/inf-chat-room.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Fuzzes the chat protocol. The first byte selects the decoder. */

static void
try_entry (GBytes *bytes)
{
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (bytes, NULL);

  if (!entry)
    return;
  g_assert_true (g_utf8_validate (entry->message->text, -1, NULL));
  inf_chat_display_name_is_valid (entry->message->display_name);
  inf_chat_message_verify (entry->message, NULL);
}

static void
try_listings (GBytes *bytes)
{
  g_autoptr (InfChatRoomList) list = inf_message_decode (inf_chat_rooms_method.reply, bytes, NULL);

  if (list)
    g_bytes_unref (inf_message_encode (inf_chat_rooms_method.reply, list));
}

static void
try_pair (GBytes *bytes)
{
  inf_record_unref (inf_message_decode (&inf_chat_pair_request_type, bytes, NULL));
}

static void
try_profile (GBytes *bytes)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (2);

  g_free (inf_chat_profile_read_display_name (bytes, inf_keypair_get_public_key (keypair)));
}

static InfChatRoom *
make_room (InfDb *db)
{
  g_autoptr (InfMembership) membership = fuzz_membership (1);
  guint8 id[INF_CHAT_ROOM_ID_SIZE_BYTES];

  inf_chat_room_id_of_name (inf_membership_get_grid (membership), "lobby", id);
  return inf_chat_room_new (id, membership, db);
}

static void
admit_guest (InfChatRoom *room)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (2);
  g_autoptr (InfCertificate) certificate = fuzz_certificate (2);
  g_autoptr (GBytes) frame = inf_chat_frame_encode (
      &(InfChatFrame){ INF_CHAT_ENTER, .certificate = certificate->bytes });

  inf_chat_room_connect (room, 1, inf_keypair_get_peer_id (keypair), INF_CHAT_BY_LINK,
                         FUZZ_NOW_UNIX_US);
  inf_chat_room_receive (room, 1, frame, FUZZ_NOW_UNIX_US);
}

/* Feeds a stream of frames to a room, from one authenticated and one unauthenticated guest. */
static void
try_room (GBytes *bytes)
{
  g_autoptr (InfDb) db = inf_db_open_in_memory (&inf_chat_store_schema, NULL);
  g_autoptr (InfChatRoom) room = make_room (db);
  g_autoptr (InfChatParser) parser = inf_chat_parser_new ();
  g_autoptr (InfKeypair) outsider = fuzz_keypair (3);
  g_autoptr (GBytes) frame = NULL;
  g_auto (InfChatAction) action = { 0 };

  admit_guest (room);
  inf_chat_room_connect (room, 2, inf_keypair_get_peer_id (outsider), INF_CHAT_BY_MPI,
                         FUZZ_NOW_UNIX_US);
  inf_chat_parser_push (parser, g_bytes_get_data (bytes, NULL), g_bytes_get_size (bytes));
  while (inf_chat_parser_pop (parser, &frame, NULL) && frame)
    {
      inf_chat_room_receive (room, 1, frame, FUZZ_NOW_UNIX_US);
      inf_chat_room_receive (room, 2, frame, FUZZ_NOW_UNIX_US);
      g_clear_pointer (&frame, g_bytes_unref);
    }
  while (inf_chat_room_pop_action (room, &action))
    inf_chat_action_clear (&action);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static void (*const tries[]) (GBytes *)
      = { try_room, try_entry, try_listings, try_pair, try_profile };

  if (size == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size - 1);
  tries[data[0] % G_N_ELEMENTS (tries)](bytes);
  return 0;
}
