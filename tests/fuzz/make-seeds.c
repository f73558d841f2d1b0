/* Writes the seed inputs for the targets that need signed data: one valid input of each kind. */
#include "common/record/inf-message.h"
#include "discovery/dht/inf-dht-core.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-folder-index.h"
#include "discovery/files/swarm/inf-chunk-message.h"
#include "discovery/gossip/inf-gossip-state.h"
#include "discovery/gossip/message/inf-accusation.h"
#include "discovery/gossip/message/inf-datagram-seal.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-heartbeat.h"
#include "discovery/gossip/message/inf-messages.h"
#include "discovery/gossip/message/inf-peer-record.h"
#include "discovery/gossip/swim/inf-rumor-queue.h"
#include "discovery/identity/inf-enrollment.h"
#include "discovery/identity/inf-identity-file.h"
#include "discovery/identity/inf-owned-id.h"
#include "discovery/identity/inf-signed.h"
#include "discovery/link/mux/inf-link-message.h"
#include "discovery/registry/inf-registry-messages.h"
#include "fuzz-grid.h"
#include "grid/chat/inf-chat-author.h"
#include "grid/chat/inf-chat-listing.h"
#include "grid/chat/inf-chat-pair.h"
#include "grid/credits/inf-pair-record.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-price.h"
#include "grid/lease/inf-voucher.h"
#include "grid/software/inf-manifest.h"
#include "grid/standby/guest/inf-guest.h"
#include "grid/standby/submitter/inf-standby-client.h"
#include "libinfinity/spec/inf-file-list.h"
#include "tests/grid/lease/inf-market-fixture.h"

#include <stdio.h>
#include <string.h>

static const char *corpus_dir;

static void
write_seed (const char *fuzzer, const char *name, GBytes *bytes)
{
  g_autofree char *dir = g_build_filename (corpus_dir, fuzzer, NULL);
  g_autofree char *path = g_build_filename (dir, name, NULL);
  g_autoptr (GError) error = NULL;

  g_mkdir_with_parents (dir, 0777);
  if (!g_file_set_contents (path, g_bytes_get_data (bytes, NULL), (gssize)g_bytes_get_size (bytes),
                            &error))
    g_printerr ("%s\n", error->message);
}

static void
write_record (const char *fuzzer, const char *name, const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);

  write_seed (fuzzer, name, bytes);
}

static GBytes *
make_record (guint8 number)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (number);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autoptr (InfPeerInfo) capacity = inf_peer_info_new ();
  g_autoptr (GArray) neighbors = g_array_new (FALSE, FALSE, sizeof (InfNeighbor));
  const InfNeighbor neighbor = { .id = *inf_keypair_get_peer_id (keypair), .rtt_us = 300 };
  const InfCoordinate coordinate = { .x_us = 900, .y_us = -70, .height_us = 80, .error = 0.2f };
  const InfAddress addresses[] = {
    { .ip = { [10] = 0xff, [11] = 0xff, 192, 0, 2, number }, .port = 7848 },
    { .ip = { 0x20, 0x01, 0x0d, 0xb8, [15] = number }, .port = 7848 },
  };
  const char *offers[] = { "taskadd", "taskmult", NULL };

  g_array_append_val (neighbors, neighbor);
  capacity->cores = 4;
  capacity->memory_bytes = G_GUINT64_CONSTANT (1) << 33;
  capacity->slots_total = 4;
  capacity->slots_free = 3;
  capacity->hosting = TRUE;
  g_free (capacity->os);
  capacity->os = g_strdup ("Debian GNU/Linux 12");
  g_strfreev (capacity->offers);
  capacity->offers = g_strdupv ((char **)offers);
  const InfPeerRecordDraft draft = {
    .incarnation = 3,
    .sequence = 5,
    .session = 7,
    .signed_unix_us = FUZZ_NOW_UNIX_US,
    .away_until_unix_us = number == 2 ? FUZZ_NOW_UNIX_US + G_USEC_PER_SEC : 0,
    .observed_address = &addresses[0],
    .is_relay = TRUE,
    .public_address = "oak.example:99",
    .coordinate = &coordinate,
    .port = 7848,
    .addresses = addresses,
    .n_addresses = G_N_ELEMENTS (addresses),
    .neighbors = neighbors,
    .capacity = capacity,
  };
  g_autoptr (InfPeerRecord) record = inf_peer_record_new (keypair, grid, &draft);
  return g_bytes_ref (inf_peer_record_get_bytes (record));
}

static guint64
hint_of (guint8 number)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (number);

  return inf_peer_hint (inf_keypair_get_peer_id (keypair));
}

static void
write_probe (guint8 type)
{
  g_autoptr (GBytes) record = make_record (2);
  g_autoptr (InfKeypair) keypair = fuzz_keypair (2);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  InfAccusation accusation;
  InfHeartbeat heartbeat;
  g_auto (InfProbe) probe = {
    .type = type,
    .sequence = 7,
    .target = type == INF_PROBE_PING ? 0 : hint_of (2),
    .coordinate = g_bytes_new ("\1\2\3\4\5\6\7\10", 8),
    .liveness = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref),
    .records = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref),
  };
  g_autofree char *name = g_strdup_printf ("probe-%u", type);

  inf_accusation_make (keypair, grid, hint_of (1), 1, &accusation);
  inf_heartbeat_make (keypair, grid, 4, &heartbeat);
  g_ptr_array_add (probe.liveness, inf_accusation_encode (&accusation, 1000));
  g_ptr_array_add (probe.liveness, inf_heartbeat_encode (&heartbeat));
  g_ptr_array_add (probe.records, g_bytes_ref (record));
  g_autoptr (GBytes) bytes = inf_probe_encode (&probe);
  write_seed ("gossip", name, bytes);
}

/* The fuzz target's node is in session 1. */
static void
write_hellos (GBytes *certificate, GBytes *record)
{
  const InfHello hello_request
      = { .type = INF_HELLO_REQUEST, .certificate = certificate, .record = record };
  const InfHello response = {
    .type = INF_HELLO_REPLY,
    .recipient_session = 1,
    .certificate = certificate,
    .record = record,
  };
  g_autoptr (GBytes) request_bytes = inf_hello_encode (&hello_request);
  g_autoptr (GBytes) response_bytes = inf_hello_encode (&response);

  write_seed ("hello", "request", request_bytes);
  write_seed ("hello", "response", response_bytes);
}

static void
write_introductions (void)
{
  g_autoptr (InfCertificate) certificate = fuzz_certificate (3);
  g_autoptr (GBytes) record = make_record (3);
  const InfHello hello = {
    .type = INF_HELLO_IF_NEEDED,
    .certificate = certificate->bytes,
    .record = record,
  };
  const InfIntroduction introduction = {
    .certificate = certificate->bytes,
    .record = record,
    .has_address = TRUE,
    .address = { .ip = { [10] = 0xff, [11] = 0xff, 192, 0, 2, 3 }, .port = 7848 },
  };
  g_autoptr (GBytes) hello_bytes = inf_hello_encode (&hello);
  g_autoptr (GBytes) introduction_bytes = inf_introductions_encode (&introduction, 1);

  write_seed ("gossip", "hello", hello_bytes);
  write_seed ("hello", "if-needed", hello_bytes);
  write_hellos (certificate->bytes, record);
  write_seed ("gossip", "introduction", introduction_bytes);
}

static void
write_digest (void)
{
  const InfDigestEntry entries[] = {
    { .hint = hint_of (1), .incarnation = 9, .state = INF_PEER_DEAD },
    { .hint = hint_of (2), .incarnation = 9, .state = INF_PEER_ALIVE },
  };
  const InfBuckets buckets = { .n_bits = 2, .hashes = { 1, 2, 3, 4 } };
  const guint64 unknown = 5, outdated = hint_of (1);
  g_auto (InfDigest) digest = { 0 };
  g_auto (InfWant) want = { 0 };

  inf_digest_init (&digest, 1);
  digest.n_covered = 2;
  digest.covered[1] = 1;
  g_array_append_vals (digest.entries, entries, G_N_ELEMENTS (entries));
  inf_want_init (&want);
  g_array_append_val (want.unknown, unknown);
  g_array_append_val (want.outdated, outdated);
  g_autoptr (GBytes) buckets_bytes = inf_buckets_encode (&buckets);
  g_autoptr (GBytes) digest_bytes = inf_digest_encode (&digest);
  g_autoptr (GBytes) want_bytes = inf_want_encode (&want);
  write_seed ("gossip", "buckets", buckets_bytes);
  write_seed ("gossip", "digest", digest_bytes);
  write_seed ("gossip", "want", want_bytes);
}

static void
write_rumors (void)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autoptr (InfStatement) removal = inf_statement_sign (
      &(InfStatement){ INF_STATEMENT_REMOVAL, .subject = { { 44 } }, .generation = 1 }, grid,
      founder);
  g_auto (InfProbe) probe = {
    .type = INF_PROBE_GOSSIP,
    .records = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref),
    .statement = g_bytes_ref (removal->bytes),
  };
  guint8 briefs[33] = { INF_RUMOR_BRIEFS, 9, 8, 7 };

  g_ptr_array_add (probe.records, g_bytes_new (briefs, sizeof briefs));
  g_autoptr (GBytes) probe_bytes = inf_probe_encode (&probe);
  write_seed ("gossip", "probe-updates", probe_bytes);
}

static void
write_identity (void)
{
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfKeypair) joiner = fuzz_keypair (9);
  g_autoptr (InfMembership) membership = fuzz_membership (1);
  g_autoptr (InfCertificate) certificate = fuzz_certificate (2);
  g_autoptr (InfInviteStore) store = inf_record_new (&inf_invite_store_type);
  InfGrid *grid = inf_membership_get_grid (membership);
  g_autoptr (InfStatement) removal = inf_statement_sign (
      &(InfStatement){ INF_STATEMENT_REMOVAL, .subject = { { 44 } }, .generation = 1 }, grid,
      founder);
  g_autoptr (GBytes) digest = inf_membership_digest_encode (44);
  const guint8 secret[INF_INVITE_SECRET_SIZE_BYTES] = "fuzzed";
  const char *addresses[] = { "192.0.2.1:7848", "[2001:db8::1]:7848", NULL };
  g_autoptr (InfInvite) invite
      = inf_invite_new (grid, &grid->founder, addresses, secret, FUZZ_NOW_UNIX_US + G_USEC_PER_SEC);
  char *token = inf_invite_to_text (invite);
  g_autoptr (GBytes) token_bytes = g_bytes_new_take (token, strlen (token));

  const InfInviteTerms once = { G_USEC_PER_SEC, 1, TRUE };
  inf_invite_store_add (store, secret, FUZZ_NOW_UNIX_US, &once, NULL);
  g_autoptr (GBytes) request = inf_enrollment_apply (joiner, invite, "joiner", NULL);
  g_autoptr (InfEnrollmentReply) reply
      = inf_enrollment_admit (membership, store, request, FUZZ_NOW_UNIX_US, NULL);
  write_seed ("certificate", "certificate", certificate->bytes);
  write_seed ("certificate", "removal", removal->bytes);
  write_seed ("certificate", "batch", reply->statements);
  write_seed ("gossip", "membership-digest", digest);
  write_seed ("invite", "token", token_bytes);
  write_seed ("enrollment", "request", request);
  write_record ("enrollment", "reply", &inf_enrollment_reply_type, reply);
}

static void
write_datagrams (void)
{
  g_autoptr (InfKeypair) outsider = fuzz_keypair (7);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  g_autoptr (InfKeypair) founder = fuzz_keypair (1);
  g_autoptr (InfSealer) sealer = inf_sealer_new (outsider, grid, 5);
  g_autoptr (GBytes) payload = g_bytes_new_static ("not a hello", 11);
  g_autoptr (GBytes) pairwise
      = inf_sealer_seal (sealer, inf_keypair_get_public_key (founder), payload);
  g_autoptr (GBytes) first = inf_sealer_seal_first (sealer, payload);

  write_seed ("datagram", "pairwise", pairwise);
  write_seed ("datagram", "first-contact", first);
}

static void
write_liveness (void)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (1);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  InfAccusation accusation;
  InfHeartbeat heartbeat;

  inf_accusation_make (keypair, grid, hint_of (2), 3, &accusation);
  inf_heartbeat_make (keypair, grid, 4, &heartbeat);
  g_autoptr (GBytes) accusation_bytes = inf_accusation_encode (&accusation, G_USEC_PER_SEC);
  g_autoptr (GBytes) heartbeat_bytes = inf_heartbeat_encode (&heartbeat);
  write_seed ("liveness", "accusation", accusation_bytes);
  write_seed ("liveness", "heartbeat", heartbeat_bytes);
}

static void
write_identity_files (void)
{
  g_autoptr (InfKeypair) keypair = fuzz_keypair (1);
  g_autoptr (InfIdentityFile) plain = inf_identity_file_new_plain (keypair, "oak");
  g_autoptr (GBytes) plain_bytes = inf_identity_file_encode (plain);
  GVariant *files = g_variant_new_parsed ("[('membership', b'a grid')]");
  g_autoptr (InfSealedIdentity) sealed = NULL;

  inf_sealed_identity_set_test_cost (1, 8192);
  sealed = inf_sealed_identity_new (keypair, "oak", files, "a passphrase", NULL);
  g_autoptr (InfIdentityFile) file = inf_identity_file_new_sealed (sealed);
  g_autoptr (GBytes) sealed_bytes = inf_identity_file_encode (file);
  write_seed ("identity-file", "plain", plain_bytes);
  write_seed ("identity-file", "sealed", sealed_bytes);
}

/* Writes two replies in the format that fuzz-coordinate reads. */
static void
write_coordinates (void)
{
  const InfCoordinate near = { .x_us = 900, .y_us = -70, .height_us = 80, .error = 0.2f };
  const InfCoordinate far = { .x_us = -90000, .y_us = 45000, .height_us = 3000, .error = 1 };
  const guint32 rtts_us[] = { GUINT32_TO_LE (600), GUINT32_TO_LE (120000) };
  guint8 data[2 * (INF_COORDINATE_SIZE_BYTES + 4)];

  inf_coordinate_to_bytes (&near, data);
  memcpy (data + INF_COORDINATE_SIZE_BYTES, &rtts_us[0], 4);
  inf_coordinate_to_bytes (&far, data + INF_COORDINATE_SIZE_BYTES + 4);
  memcpy (data + sizeof data - 4, &rtts_us[1], 4);
  g_autoptr (GBytes) bytes = g_bytes_new (data, sizeof data);
  write_seed ("coordinate", "two-replies", bytes);
}

static void
write_gossip_state (void)
{
  g_autoptr (InfCertificate) certificate = fuzz_certificate (3);
  const InfAddress address = { .ip = { [10] = 0xff, [11] = 0xff, 192, 0, 2, 3 }, .port = 7848 };
  g_autoptr (GBytes) record = make_record (3);
  const InfGossipStatePeer peer = {
    .has_address = TRUE,
    .address = address,
    .certificate = certificate->bytes,
    .record = record,
  };
  const InfGossipStateSeed seed = { .address = address, .is_manual = TRUE };
  g_autoptr (InfGossipState) state = inf_record_new (&inf_gossip_state_type);

  g_ptr_array_add (state->windows, inf_record_new (&inf_saved_window_type));
  g_ptr_array_add (state->peers, inf_record_copy (&inf_gossip_state_peer_type, &peer));
  g_ptr_array_add (state->seeds, inf_record_copy (&inf_gossip_state_seed_type, &seed));
  write_record ("gossip-state", "state", &inf_gossip_state_type, state);
}

/* The first byte selects the decoder; see fuzz-chat.c. */
static void
write_chosen_seed (const char *target, guint8 decoder, const char *name, GBytes *bytes)
{
  GByteArray *seed = g_byte_array_new ();

  g_byte_array_append (seed, &decoder, 1);
  g_byte_array_append (seed, g_bytes_get_data (bytes, NULL), (guint)g_bytes_get_size (bytes));
  g_autoptr (GBytes) whole = g_byte_array_free_to_bytes (seed);
  write_seed (target, name, whole);
}

static void
write_dht_call (guint8 index, gconstpointer request, gconstpointer reply)
{
  const InfRpcMethod *method = inf_dht_methods[index];
  g_autoptr (GBytes) request_bytes = inf_message_encode (method->request, request);
  g_autoptr (GBytes) reply_bytes = inf_message_encode (method->reply, reply);
  g_autofree char *reply_name = g_strconcat (method->name, "-reply", NULL);

  write_chosen_seed ("dht", index, method->name, request_bytes);
  write_chosen_seed ("dht", 4 + index, reply_name, reply_bytes);
}

static void
write_dht (void)
{
  g_autoptr (InfMembership) membership = fuzz_membership (2);
  g_autoptr (InfDhtSigner) signer = inf_dht_signer_new (membership, NULL);
  g_autoptr (GBytes) value = g_bytes_new_static ("2", 1);
  g_autoptr (InfDhtItem) item = inf_dht_item_sign (signer, "a", value, FUZZ_NOW_UNIX_US, 0, NULL);
  g_autoptr (GBytes) positions = inf_dht_numbers_encode (&item->position, 1);
  g_autoptr (GBytes) hashes
      = inf_dht_numbers_encode ((guint64[INF_DHT_N_SHARDS]){ 1 }, INF_DHT_N_SHARDS);
  InfDhtRequest watch = { INF_DHT_REQUEST_WATCH, item->key };
  InfDhtRequest write = { INF_DHT_REQUEST_WRITE_IF, NULL, item->header, value, 1 };
  InfDhtResponse response = { INF_DHT_STATUS_SUPERSEDED, item->header, value, TRUE };
  InfDhtCopy copy = { item->header, value };
  GPtrArray requests = { (gpointer[]){ &watch, &write }, 2 };
  GPtrArray responses = { (gpointer[]){ &response }, 1 }, copies = { (gpointer[]){ &copy }, 1 };
  const InfDhtHello hello = { FUZZ_NOW_UNIX_US, INF_DHT_TOMBSTONE_LIFETIME_US };
  InfDhtShardSet all;

  memset (&all, 0xff, sizeof all);
  write_dht_call (0, &(InfDhtBatch){ &requests }, &(InfDhtBatchReply){ &responses });
  write_dht_call (1, &hello, &(InfDhtHashes){ hello, .hashes = hashes });
  write_dht_call (2, &(InfDhtExchange){ all, all, 0, INF_DHT_MAX_POSITION, positions },
                  &(InfDhtExchangeReply){ INF_DHT_MAX_POSITION, &copies, positions });
  write_dht_call (3, &(InfDhtListRequest){ all, item->key, (char *)"" },
                  &(InfDhtListReply){ &copies, TRUE });
  g_autoptr (GBytes) datagram
      = inf_dht_datagram_encode_reply (1, &(InfDhtHashes){ hello, .hashes = hashes });
  write_chosen_seed ("dht", 0, "datagram", datagram);
}

static void
write_link (void)
{
  g_autoptr (GBytes) header = g_bytes_new_static ("header", 6);
  g_autoptr (GError) error
      = g_error_new_literal (INF_ERROR, INF_ERROR_REFUSED, "2 of 4 slots free");
  g_autoptr (GBytes) refusal = inf_link_error_encode (error);
  g_autofree char *long_name = g_strnfill (INF_LINK_NAME_MAX_BYTES, 'x');

  write_record ("link-open", "call", &inf_link_open_type,
                &(InfLinkOpen){ INF_LINK_STREAM_CALL, (char *)"lease.request" });
  write_record ("link-open", "channel", &inf_link_open_type,
                &(InfLinkOpen){ INF_LINK_STREAM_CHANNEL, (char *)"infinity-net", header });
  write_record ("link-open", "long", &inf_link_open_type,
                &(InfLinkOpen){ INF_LINK_STREAM_CHANNEL, long_name, header });
  write_seed ("link-error", "refused", refusal);
}

static void
write_files (void)
{
  const InfObject object = { { { 1, 2, 3 } }, 1 << 30 };
  g_autoptr (GBytes) request = inf_file_request_encode (&object, 1);
  g_autoptr (InfFolderIndex) index = inf_folder_index_new ((const char *[]){ "/pub", NULL });
  InfIndexedFile file = { object.id, 5, "/pub/a" };

  write_seed ("file-request", "request", request);
  write_record ("file-find", "find", inf_files_find_method.request, &object.id);
  write_record ("file-find", "none", inf_files_find_method.reply, &(InfFileFound){ 0 });
  write_record ("file-find", "found", inf_files_find_method.reply,
                &(InfFileFound){ TRUE, 12, "numbers.txt" });
  write_record ("file-find", "path", inf_files_find_method.reply,
                &(InfFileFound){ TRUE, 12, "../../numbers.txt" });
  write_record ("file-find", "offer", inf_files_offer_method.request,
                &(InfFileOffer){ object, "a.txt" });
  write_record ("chunk-message", "to-seeder", &inf_chunk_request_type,
                &(InfChunkRequest){ object });
  write_record ("chunk-message", "to-leecher", &inf_chunk_request_type,
                &(InfChunkRequest){ object, TRUE, object.id });
  g_hash_table_insert (index->files, (char *)file.path, &file);
  g_autoptr (GBytes) saved = inf_folder_index_encode (index);
  g_hash_table_steal_all (index->files);
  write_seed ("folder-index", "one-file", saved);
}

static void
write_registry (void)
{
  InfResource resource
      = { .size_bytes = 1000, .name = "thesis.pdf", .guest = "oak", .address = "oak:80" };
  g_autoptr (GPtrArray) resources = g_ptr_array_new ();

  g_ptr_array_add (resources, &resource);
  g_autoptr (GBytes) empty
      = inf_message_encode (inf_registry_update_method.request, &(InfRegistryUpdate){ TRUE });
  g_autoptr (GBytes) update = inf_message_encode (
      inf_registry_update_method.request, &(InfRegistryUpdate){ FALSE, resources, resources });
  g_autoptr (GBytes) reply
      = inf_message_encode (inf_registry_update_method.reply, &(InfRegistryUpdateReply){ 7 });
  write_chosen_seed ("registry", 0, "empty-update", empty);
  write_chosen_seed ("registry", 0, "update", update);
  write_chosen_seed ("registry", 1, "updated", reply);
}

static void
write_chat (void)
{
  g_autoptr (InfKeypair) guest = fuzz_keypair (2);
  g_autoptr (InfCertificate) certificate = fuzz_certificate (2);
  g_autoptr (InfGrid) grid = fuzz_grid ();
  guint8 room[INF_CHAT_ROOM_ID_SIZE_BYTES];

  inf_chat_room_id_of_name (grid, "lobby", room);
  InfChatMessage *message
      = inf_chat_message_new (guest, room, INF_CHAT_MESSAGE, NULL, 1, NULL, "hello", NULL);
  g_autoptr (InfChatEntry) entry = inf_chat_entry_new (1, FUZZ_NOW_UNIX_US, message, certificate);
  g_autoptr (GBytes) frame
      = inf_chat_frame_encode (&(InfChatFrame){ INF_CHAT_SEND, .message = message->bytes });
  g_autoptr (GByteArray) stream = g_byte_array_new ();
  const guint32 length = GUINT32_TO_LE ((guint32)g_bytes_get_size (frame));
  g_autoptr (GPtrArray) listings = inf_record_list_new ();
  InfChatListing *listing = inf_chat_listing_new ("lobby", FUZZ_NOW_UNIX_US);
  const InfChatAttendee elm = { "elm", INF_CHAT_BY_MPI, FUZZ_NOW_UNIX_US };

  g_byte_array_append (stream, (const guint8 *)&length, sizeof length);
  g_byte_array_append (stream, g_bytes_get_data (frame, NULL), (guint)g_bytes_get_size (frame));
  g_ptr_array_add (listing->people, inf_record_copy (&inf_chat_attendee_type, &elm));
  g_ptr_array_add (listings, listing);
  g_autoptr (GBytes) stream_bytes = g_bytes_new (stream->data, stream->len);
  g_autoptr (GBytes) listings_bytes
      = inf_message_encode (inf_chat_rooms_method.reply, &(InfChatRoomList){ listings });
  g_autoptr (GBytes) pair
      = inf_message_encode (&inf_chat_pair_request_type, &(InfChatPairRequest){ { 1 } });
  g_autoptr (InfChatAuthor) author = inf_chat_author_new (guest, "/nonexistent");
  g_autoptr (GBytes) profile = inf_chat_author_sign_profile (author);
  write_chosen_seed ("chat", 0, "stream", stream_bytes);
  write_chosen_seed ("chat", 1, "entry", entry->frame);
  write_chosen_seed ("chat", 2, "listings", listings_bytes);
  write_chosen_seed ("chat", 3, "pair", pair);
  write_chosen_seed ("chat", 4, "profile", profile);
}

static void
write_file_list (void)
{
  g_autoptr (InfFileList) list = inf_file_list_new ();
  g_autoptr (GBytes) empty = inf_file_list_encode (list);
  InfTreeEntry *file = inf_file_list_add (list, "system/controlDict", INF_ENTRY_FILE);

  file->mode = 0640;
  file->object.size_bytes = 3;
  inf_file_list_add (list, "0", INF_ENTRY_DIRECTORY);
  inf_file_list_add (list, "latest", INF_ENTRY_LINK)->target = g_strdup ("system/.hidden");
  inf_file_list_set_parent_time (list, "system", 1);
  inf_file_list_add_missing (list, "queue", INF_MISSING_SPECIAL);
  g_ptr_array_add (list->removed, g_strdup ("state.1"));
  g_autoptr (GBytes) full = inf_file_list_encode (list);
  write_seed ("file-list", "empty", empty);
  write_seed ("file-list", "case", full);
}

static void
write_software_manifest (void)
{
  g_autoptr (InfManifest) manifest = inf_manifest_new ("x86_64", "debian-12");

  inf_manifest_add (manifest, &(InfTreeEntry){ "/bin", "usr/bin", INF_ENTRY_LINK });
  inf_manifest_add (manifest, &(InfTreeEntry){ "/opt/sh", "../bin/dash", INF_ENTRY_LINK });
  inf_manifest_add (manifest,
                    &(InfTreeEntry){ "/usr/bin/dash", .mode = 0755, .object.size_bytes = 3 });
  inf_manifest_add_mount_point (manifest, "/opt/sh");
  g_assert_true (inf_manifest_finish (manifest, NULL));
  g_autoptr (GBytes) bytes = inf_manifest_encode (manifest);
  write_seed ("software-manifest", "links", bytes);
}

static void
add_pair_lease (InfPairRecord *record, InfKeypair *payer, guint64 number, gboolean is_open)
{
  InfVoucher voucher = { { 0 }, 2000, 666 };

  inf_pair_make_lease_id (&record->pair, number, voucher.lease_id);
  g_autoptr (GBytes) bytes = inf_voucher_sign (&voucher, payer);
  inf_record_list_add (record->leases, &inf_pair_lease_type,
                       &(InfPairLease){ number, bytes, 666, 500, is_open });
}

static void
write_pair_record (void)
{
  g_autoptr (InfKeypair) payer = fixture_keypair (1);
  const InfPair pair = { .payer = *inf_keypair_get_public_key (payer) };
  g_autoptr (InfPairRecord) first = inf_pair_record_new (&pair);

  add_pair_lease (first, payer, 1, TRUE);
  add_pair_lease (first, payer, 2, FALSE);
  g_autoptr (GBytes) total = inf_pair_record_sign_total (first, payer);
  g_autoptr (InfPairRecord) second = inf_pair_record_apply_total (first, total, NULL);
  add_pair_lease (second, payer, 3, FALSE);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_pair_record_type, second);
  write_seed ("pair-record", "record", bytes);
}

static void
write_lease (void)
{
  g_autoptr (InfKeypair) submitter = fixture_keypair (1), host = fixture_keypair (2);
  g_autoptr (InfLease) lease = fixture_lease (333), unpriced = fixture_lease (0);
  g_autoptr (InfLease) forged = inf_lease_sign (inf_lease_get_terms (lease), submitter);
  InfVoucher voucher = { { 0 }, 2000, inf_price_cost (333, 2000) };
  InfBill bill = { { 0 }, 2000, voucher.cumulative_ucredits };

  write_seed ("lease", "signed", inf_lease_get_bytes (lease));
  write_seed ("lease", "free", inf_lease_get_bytes (unpriced));
  write_seed ("lease", "forged", inf_lease_get_bytes (forged));
  memcpy (voucher.lease_id, inf_lease_get_terms (lease)->lease_id, sizeof voucher.lease_id);
  memcpy (bill.lease_id, voucher.lease_id, sizeof bill.lease_id);
  g_autoptr (GBytes) promised = inf_voucher_sign (&voucher, submitter);
  g_autoptr (GBytes) billed = inf_bill_sign (&bill, host);
  write_seed ("voucher", "voucher", promised);
  write_seed ("voucher", "bill", billed);
  const InfPeerId *standby = inf_keypair_get_peer_id (host);
  g_autoptr (GBytes) note = inf_standby_note_sign (submitter, standby, G_TIME_SPAN_DAY);
  g_autoptr (GBytes) ticket = inf_lease_ticket_sign (submitter, voucher.lease_id, standby);
  write_seed ("standby", "note", note);
  write_seed ("standby", "ticket", ticket);
}

static void
write_job_message (const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);
  g_autofree char *name = g_strdelimit (g_strdup (type->name), " ", '-');

  g_assert_true (inf_record_validate (type, record, NULL));
  write_seed ("job-messages", name, bytes);
}

static void
write_job_messages (void)
{
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autoptr (GArray) indexes = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_autoptr (GBytes) data = g_bytes_new_static ("data", 4);
  char *text = (char *)"x86_64";

  for (guint32 i = 1; i <= 2; i++)
    {
      g_ptr_array_add (prepare->participants,
                       inf_participant_new (i, &(InfPublicKey){ { 1 } }, i - 1));
      g_array_append_val (indexes, i);
    }
  prepare->own_index = 2;
  prepare->program.id.bytes[0] = 1;
  prepare->time_limit_us = 1;
  fixture_set_text (&prepare->program_name, "solver");
  inf_file_list_add (prepare->files, "mesh", INF_ENTRY_FILE);
  write_job_message (&inf_lease_prepare_type, prepare);
  write_job_message (&inf_lease_prepared_type, NULL);
  write_job_message (&inf_lease_request_type, &(InfLeaseRequest){ { 1 },
                                                                  2,
                                                                  3,
                                                                  4,
                                                                  5,
                                                                  INF_LEASE_ADVANCE_US,
                                                                  .program = text,
                                                                  text,
                                                                  text,
                                                                  (char *)"example.org" });
  write_job_message (&inf_lease_outputs_type, &(InfLeaseOutputs){ .files = prepare->files });
  write_job_message (&inf_lease_browse_type, &(InfLeaseBrowse){ { 1 }, text, 2 });
  write_job_message (&inf_lease_checked_type, &(InfLeaseChecked){ TRUE, { { 1 } }, text });
  write_job_message (&inf_lease_pay_type, &(InfLeasePayload){ { 1 }, data });
  write_job_message (&inf_lease_progress_type, &(InfLeaseProgress){ 1, 2, 3 });
  write_job_message (&inf_lease_ref_type, &(InfLeaseRef){ { 1 } });
  write_job_message (&inf_lease_status_type, &(InfLeaseStatus){ { 1 }, 0.5, text });
  write_job_message (&inf_lease_stop_type, &(InfLeaseStop){ { 1 }, text });
  write_job_message (
      &inf_lease_stopped_type,
      &(InfLeaseStopped){ data, &(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = text } });
  write_job_message (&inf_lease_usage_type, &(InfLeaseUsage){ 1, 2 });
  write_job_message (&inf_net_header_type, &(InfNetHeader){ { 1 }, 1, 4000, 2, 5000 });
  write_job_message (&inf_direct_request_type, &(InfDirectRequest){ { { 1 }, 2, 4000, 3, 5000 } });
  write_job_message (&inf_pack_request_type, &(InfPackRequest){ .indexes = indexes });
  write_job_message (&inf_object_type, &prepare->program);
}

static void
write_standby_record (const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);
  g_autofree char *name = g_strdelimit (g_strdup (type->name), " ", '-');
  g_autoptr (GError) error = NULL;

  inf_record_unref (inf_message_decode (type, bytes, &error));
  g_assert_no_error (error);
  write_seed ("standby-records", name, bytes);
}

/* Returns: (transfer none): a new item of the list @name of @type, which is @list */
static gpointer
add_item (const InfRecordType *type, const char *name, GPtrArray *list)
{
  gpointer item = inf_record_new (inf_record_find_field (type, name)->record);

  g_ptr_array_add (list, item);
  return item;
}

/* A shared run is valid only if its job's id belongs to the payer. */
static InfLease *
sign_owned_lease (void)
{
  g_autoptr (InfKeypair) submitter = fixture_keypair (1);
  g_autoptr (InfKeypair) host = fixture_keypair (2);
  InfLeaseTerms terms = fixture_terms (submitter, host, 333);
  InfPeerId payer;

  inf_peer_id_of_key (&terms.submitter, &payer);
  inf_owned_id_generate (&payer, terms.job_id);
  return inf_lease_sign (&terms, host);
}

static void
write_standby_jobs (void)
{
  static const guint32 positions[] = { 0, 1 };
  static const guint8 tasks[] = { 0, 0, INF_COPIED_TASK_DONE };
  g_autoptr (InfLease) lease = sign_owned_lease ();
  InfKeptRun *kept = inf_record_new (&inf_kept_run_type);
  InfSharedRun *run = &kept->shared;
  InfSharedLease *shared = add_item (&inf_shared_run_type, "leases", run->leases);

  g_bytes_unref (shared->signed_lease);
  shared->signed_lease = g_bytes_ref (inf_lease_get_bytes (lease));
  run->limit_us = run->funded_us = G_TIME_SPAN_MINUTE;
  run->positions = g_bytes_new_static (positions, sizeof positions);
  run->n_allowed = 2;
  run->inputs = (InfObject){ { { 1 } }, 100 };
  add_item (&inf_kept_run_type, "leases", kept->leases);
  write_standby_record (&inf_shared_run_type, run);
  write_standby_record (&inf_kept_run_type, kept);

  g_autoptr (GPtrArray) runs = g_ptr_array_new ();
  g_ptr_array_add (runs, run);
  write_standby_record (&inf_run_list_type, &(InfRunList){ runs });

  g_autoptr (InfJobSpec) spec = inf_job_spec_new (INF_PROGRAM_OWN, "/home/a/solve");
  g_autoptr (InfJobFindings) findings = inf_job_findings_new ();
  inf_set_string (&spec->array, g_strdup ("1-3"));
  findings->n_tasks = sizeof tasks;
  g_autoptr (GBytes) encoded_spec = inf_message_encode (&inf_job_spec_stored_type, spec);
  g_autoptr (GBytes) encoded_findings = inf_message_encode (&inf_job_findings_type, findings);
  g_autoptr (GBytes) states = g_bytes_new_static (tasks, sizeof tasks);
  const InfJobCopy job = { { 1 },       (char *)"sweep-1", encoded_spec,    encoded_findings,
                           run->inputs, .attempt = 1,      .tasks = states, .runs = runs };
  write_standby_record (&inf_job_copy_type, &job);
  inf_record_unref (kept);
}

static void
write_standby_messages (void)
{
  const InfObject object = { { { 1 } }, 100 };
  g_autoptr (InfKeypair) submitter = fixture_keypair (1);
  g_autoptr (InfLease) lease = fixture_lease (333);
  g_autoptr (GBytes) note
      = inf_standby_note_sign (submitter, &(InfPeerId){ { 2 } }, G_TIME_SPAN_DAY);
  g_autoptr (InfQueueCopy) queue = inf_record_new (&inf_queue_copy_type);
  GBytes *signed_lease = inf_lease_get_bytes (lease);

  inf_record_list_add (queue->jobs, &inf_object_type, &object);
  inf_record_list_add (queue->leases, &inf_lease_name_type, &(InfLeaseName){ { { 2 } }, { 3 } });
  write_standby_record (&inf_queue_copy_type, queue);
  write_standby_record (&inf_guest_record_type, &(InfGuestRecord){ .lease = signed_lease,
                                                                   .note = note,
                                                                   .copy = object,
                                                                   .n_jobs = 1,
                                                                   .leases = queue->leases,
                                                                   .epoch = 2 });
  write_standby_record (
      &inf_standby_record_type,
      &(InfStandbyRecord){ .lease = signed_lease, .job_ids = (char *[]){ (char *)"a", NULL } });
  write_standby_record (&inf_standby_offer_type, &(InfStandbyOffer){ TRUE, 1, 2 });
  write_standby_record (&inf_standby_sync_type, &(InfStandbySync){ TRUE });
  write_standby_record (&inf_standby_status_type,
                        &(InfStandbyStatus){ TRUE, TRUE, object, 1, 2, 3, 4, 5 });
  write_standby_record (&inf_standby_put_type, &(InfStandbyPut){ object, note, 1 });
  write_standby_record (&inf_standby_runs_type, &(InfStandbyRuns){ object, 1 });
  write_standby_record (&inf_standby_bill_type, &(InfStandbyBill){ 1 });
}

int
main (int argc, char **argv)
{
  if (argc != 2)
    {
      fprintf (stderr, "usage: make-seeds CORPUS-DIRECTORY\n");
      return 2;
    }
  corpus_dir = argv[1];
  g_autoptr (GBytes) record = make_record (2);
  write_seed ("peer-record", "record", record);
  write_probe (INF_PROBE_PING);
  write_probe (INF_PROBE_PING_REQUEST);
  write_probe (INF_PROBE_ACK);
  write_probe (INF_PROBE_NACK);
  write_introductions ();
  write_digest ();
  write_rumors ();
  write_identity ();
  write_identity_files ();
  write_datagrams ();
  write_liveness ();
  write_chat ();
  write_coordinates ();
  write_gossip_state ();
  write_link ();
  write_dht ();
  write_files ();
  write_registry ();
  write_file_list ();
  write_software_manifest ();
  write_pair_record ();
  write_lease ();
  write_job_messages ();
  write_standby_jobs ();
  write_standby_messages ();
  return 0;
}
