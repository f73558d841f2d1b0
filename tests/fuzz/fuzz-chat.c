#include "common/inf-wire.h"
#include "fuzz-grid.h"
#include "grid/chat/inf-chat-response.h"
#include "grid/chat/inf-chat-pair-message.h"
#include "grid/chat/inf-chat-listing.h"
#include "grid/chat/inf-chat-room.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Fuzzes the chat protocol. The first byte selects the decoder. */

static const InfGridId *
grid_id (void)
{
  static InfGrid *grid;

  if (!grid)
    grid = fuzz_grid ();
  return inf_grid_get_id (grid);
}

static void
try_entry (GBytes *bytes)
{
  g_autoptr (InfChatEntry) entry = inf_chat_entry_parse (bytes, NULL);

  if (!entry)
    return;
  g_assert_true (g_utf8_validate (entry->message->text, -1, NULL));
  inf_chat_message_verify (entry->message, NULL);
}

static void
try_descriptor (GBytes *bytes)
{
  g_autoptr (InfChatDescriptor) descriptor
      = inf_chat_descriptor_from_bytes (bytes, grid_id (), NULL);

  g_assert_true (!descriptor || g_bytes_equal (descriptor->bytes, bytes));
}

static void
try_listings (GBytes *bytes)
{
  g_autoptr (GPtrArray) listings = inf_chat_listings_decode (bytes, grid_id (), NULL);

  if (listings)
    g_bytes_unref (inf_chat_listings_encode (listings));
}

static void
try_pair (GBytes *bytes)
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  g_autoptr (GBytes) command
      = inf_chat_pair_message_decode (bytes, INF_CHAT_KIND_RUN, job_id, NULL);

  g_assert_true (!command || g_bytes_get_size (command) < g_bytes_get_size (bytes));
}

static void
try_response (GBytes *bytes)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (2);
  InfChatResponse response;

  inf_chat_response_verify (&response, bytes, inf_keypair_get_public_key (keypair), NULL);
}

static InfChatRoom *
make_room (void)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfMembership) membership = fuzz_membership (1);
  g_autoptr (InfChatDescriptor) descriptor
      = inf_chat_descriptor_new (founder, grid_id (), "lobby", FUZZ_NOW_UNIX_US, NULL);

  return inf_chat_room_new (descriptor, membership, NULL);
}

/* Connects a guest that responds correctly to an all-zero challenge. */
static void
admit_guest (InfChatRoom *room)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfKeypair) keypair = fuzz_keypair (2);
  g_autoptr (InfCertificate) certificate = fuzz_certificate (2);
  g_autoptr (InfChatDescriptor) descriptor
      = inf_chat_descriptor_new (founder, grid_id (), "lobby", FUZZ_NOW_UNIX_US, NULL);
  InfChatResponse response = { .server = *inf_keypair_get_peer_id (founder) };

  memcpy (response.room, descriptor->id, sizeof response.room);
  g_autoptr (GBytes) signed_response = inf_chat_response_sign (&response, keypair);
  g_autoptr (GBytes) frame = inf_chat_frame_encode (
      INF_CHAT_ENTER,
      g_variant_new ("(@ay@ay)",
                     inf_wire_variant_from_bytes (inf_certificate_get_bytes (certificate)),
                     inf_wire_variant_from_bytes (signed_response)));
  inf_chat_room_connect (room, 1, inf_keypair_get_peer_id (keypair), INF_CHAT_BY_LINK,
                         response.nonce, FUZZ_NOW_UNIX_US);
  inf_chat_room_receive (room, 1, frame, FUZZ_NOW_UNIX_US);
}

/* Feeds a stream of frames to a room, from one authenticated and one unauthenticated guest. */
static void
try_room (GBytes *bytes)
{
  g_autoptr (InfChatRoom) room = make_room ();
  g_autoptr (InfChatParser) parser = inf_chat_parser_new ();
  g_autoptr (InfKeypair) outsider = fuzz_keypair (3);
  const guint8 nonce[INF_CHAT_NONCE_SIZE_BYTES] = { 0 };
  g_autoptr (GBytes) frame = NULL;
  g_auto (InfChatAction) action = { 0 };

  admit_guest (room);
  inf_chat_room_connect (room, 2, inf_keypair_get_peer_id (outsider), INF_CHAT_BY_MPI, nonce,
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
      = { try_room, try_entry, try_descriptor, try_listings, try_pair, try_response };

  if (size == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size - 1);
  tries[data[0] % G_N_ELEMENTS (tries)](bytes);
  return 0;
}
