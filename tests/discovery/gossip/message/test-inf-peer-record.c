#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-peer-record-private.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

const char inf_commit[] = "1a2b3c4d";

typedef struct
{
  InfKeypair *keypair;
  InfGrid *grid;
  InfPeerInfo *capacity;
} Fixture;

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->keypair = inf_keypair_generate ();
  fixture->grid
      = inf_grid_create (inf_keypair_get_public_key (fixture->keypair), NULL, "lab", NULL, 0, NULL);
  fixture->capacity = inf_peer_info_new ();
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_keypair_unref (fixture->keypair);
  inf_record_unref (fixture->grid);
  inf_peer_info_unref (fixture->capacity);
}

static InfPeerRecord *
record_with (Fixture *fixture, guint32 incarnation, guint32 sequence)
{
  const InfPeerRecordDraft draft = {
    .incarnation = incarnation,
    .sequence = sequence,
    .port = 7848,
    .capacity = fixture->capacity,
  };

  return inf_peer_record_new (fixture->keypair, fixture->grid, &draft);
}

static void
test_round_trip (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();

  fixture->capacity->memory_bytes = G_MAXUINT64;
  fixture->capacity->load_milli = 1500;
  fixture->capacity->slots_total = 100000;
  g_autoptr (InfPeerRecord) record = record_with (fixture, 4, 2);
  g_autoptr (InfPeerRecord) read
      = inf_peer_record_from_bytes (inf_peer_record_get_bytes (record), fixture->grid, &error);
  g_assert_no_error (error);
  g_assert_true (inf_peer_record_verify (read));
  inf_peer_record_fill_info (read, info);
  g_assert_cmpuint (info->memory_bytes, ==, G_MAXUINT64);
  g_assert_cmpuint (info->load_milli, ==, 1500);
  g_assert_cmpuint (info->slots_total, ==, G_MAXUINT16);
  g_assert_cmpuint (info->incarnation, ==, 4);
  g_assert_cmpuint (info->port, ==, 7848);
  g_assert_false (inf_peer_record_has_left (read));
}

static void
test_order_of_versions (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfPeerRecord) first = record_with (fixture, 1, 9);
  g_autoptr (InfPeerRecord) second = record_with (fixture, 2, 1);
  g_autoptr (InfPeerRecord) third = record_with (fixture, 2, 2);

  g_assert_true (inf_peer_record_is_newer (first, NULL));
  g_assert_true (inf_peer_record_is_newer (second, first));
  g_assert_true (inf_peer_record_is_newer (third, second));
  g_assert_false (inf_peer_record_is_newer (first, third));
  g_assert_false (inf_peer_record_is_newer (third, third));
}

/* A record fits in a datagram and passes validation, whatever the machine reports. */
static void
test_long_fields_are_truncated (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GStrvBuilder) builder = g_strv_builder_new ();
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();
  InfAddress addresses[20];
  g_autofree char *name = g_strdup_printf ("%040d.a%038d", 1, 2);
  const InfCoordinate coordinate = { .error = 1 };
  g_autoptr (GArray) neighbors = g_array_new (FALSE, TRUE, sizeof (InfNeighbor));

  g_array_set_size (neighbors, 50);
  for (guint i = 0; i < 20; i++)
    inf_gpu_offer_add (&fixture->capacity->gpus, name, G_MAXUINT64, i % 2);
  memset (addresses, 0x20, sizeof addresses);
  for (guint i = 0; i < 100; i++)
    g_strv_builder_add (builder, i % 3 ? "a program" : "a\nline");
  g_strfreev (fixture->capacity->offers);
  fixture->capacity->offers = g_strv_builder_end (builder);
  g_free (fixture->capacity->os);
  fixture->capacity->os = g_strdup_printf ("%039d\u00e9\u00e9", 1);
  g_free (fixture->capacity->arch);
  fixture->capacity->arch = g_strdup ("x86\033[2J");
  g_free (fixture->capacity->open_mpi_version);
  fixture->capacity->open_mpi_version = g_strdup_printf ("%0100d", 1);
  const InfPeerRecordDraft draft = {
    .incarnation = 1,
    .away_until_unix_us = G_USEC_PER_SEC,
    .supernode = INF_SUPERNODE_ALWAYS,
    .observed_address = addresses,
    .public_address = name,
    .coordinate = &coordinate,
    .addresses = addresses,
    .n_addresses = G_N_ELEMENTS (addresses),
    .neighbors = neighbors,
    .capacity = fixture->capacity,
  };
  g_autoptr (InfPeerRecord) record = inf_peer_record_new (fixture->keypair, fixture->grid, &draft);
  g_test_message ("the longest record: %zu bytes",
                  g_bytes_get_size (inf_peer_record_get_bytes (record)));
  g_assert_cmpuint (g_bytes_get_size (inf_peer_record_get_bytes (record)), <=,
                    INF_PEER_RECORD_MAX_SIZE_BYTES);
  inf_peer_record_fill_info (record, info);
  g_assert_true (g_utf8_validate (info->os, -1, NULL));
  g_assert_cmpuint (strlen (info->os), ==, 39);
  g_assert_cmpstr (info->public_address, ==, name);
  g_assert_cmpuint (info->gpus.n_cards, ==, INF_GPU_MAX_CARDS);
  g_assert_cmpmem (&info->gpus, sizeof info->gpus, &fixture->capacity->gpus, sizeof info->gpus);
  g_assert_true (g_str_has_suffix (info->version, "+1a2b3c4d"));
  g_assert_cmpstr (info->arch, ==, "");
  g_assert_cmpuint (g_strv_length (info->offers), >, 5);
  g_assert_false (g_strv_contains ((const char *const *)info->offers, "a\nline"));
}

static void
test_optional_fields_round_trip (Fixture *fixture, gconstpointer data)
{
  const InfCoordinate coordinate = { .x_us = -1200, .y_us = 55, .height_us = 310, .error = 1 };
  InfAddress address = { .port = 7848 };
  g_autoptr (GArray) neighbors = g_array_new (FALSE, TRUE, sizeof (InfNeighbor));
  const InfNeighbor near = { .id.bytes = { 1, 2 }, .rtt_us = 250, .loss_permille = 120 };
  const InfNeighbor far
      = { .id.bytes = { 3 }, .rtt_us = 90000000, .loss_permille = INF_LOSS_UNKNOWN };
  InfPeerRecordNeighbor read[INF_PEER_RECORD_MAX_NEIGHBORS];
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();

  g_assert_true (inf_address_from_text ("192.0.2.7", 7848, &address));
  g_array_append_val (neighbors, near);
  g_array_append_val (neighbors, far);
  fixture->capacity->is_reclaimed = TRUE;
  const InfPeerRecordDraft draft = {
    .incarnation = 1,
    .session = G_MAXUINT64,
    .away_until_unix_us = G_GINT64_CONSTANT (2000000000000000),
    .observed_address = &address,
    .coordinate = &coordinate,
    .supernode = INF_SUPERNODE_ELECTED,
    .neighbors = neighbors,
    .capacity = fixture->capacity,
  };
  g_autoptr (InfPeerRecord) record = inf_peer_record_new (fixture->keypair, fixture->grid, &draft);
  inf_peer_record_fill_info (record, info);
  g_assert_true (info->is_reclaimed);
  g_assert_cmpint (info->supernode, ==, INF_SUPERNODE_ELECTED);
  g_assert_cmpmem (&info->protocols, sizeof info->protocols, inf_protocols_get_own (),
                   sizeof (InfProtocols));
  g_assert_cmpuint (info->session, ==, G_MAXUINT64);
  g_assert_cmpint (info->away_until_unix_us, ==, G_GINT64_CONSTANT (2000000000000000));
  g_assert_cmpstr (info->observed_address, ==, "192.0.2.7:7848");
  g_assert_cmpfloat (info->coordinate.x_us, ==, -1200);
  g_assert_cmpfloat (info->coordinate.error, ==, 1);
  g_assert_cmpuint (inf_peer_record_get_neighbors (record, read), ==, 2);
  g_assert_cmpuint (read[0].hint, ==, inf_peer_hint (&near.id));
  g_assert_cmpuint (read[0].rtt_us, ==, 250);
  g_assert_cmpuint (read[0].loss_permille, ==, 120);
  g_assert_cmpuint (read[1].rtt_us, ==, 0xffffff);
  g_assert_cmpuint (read[1].loss_permille, ==, INF_LOSS_UNKNOWN);
}

static void
test_absent_fields_are_unknown (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfPeerRecord) record = record_with (fixture, 1, 1);
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();

  info->away_until_unix_us = 5;
  info->coordinate.error = 1;
  inf_peer_record_fill_info (record, info);
  g_assert_cmpint (info->away_until_unix_us, ==, 0);
  g_assert_cmpstr (info->observed_address, ==, "");
  g_assert_false (inf_coordinate_is_known (&info->coordinate));
  g_assert_false (info->is_reclaimed);
  g_assert_cmpint (info->supernode, ==, INF_SUPERNODE_NEVER);
}

static void
test_records_expire (Fixture *fixture, gconstpointer data)
{
  const gint64 day_us = G_GINT64_CONSTANT (86400000000);
  const gint64 now_us = G_GINT64_CONSTANT (1800000000000000);
  const InfPeerRecordDraft draft
      = { .incarnation = 1, .signed_unix_us = now_us, .capacity = fixture->capacity };
  g_autoptr (InfPeerRecord) record = inf_peer_record_new (fixture->keypair, fixture->grid, &draft);

  g_assert_cmpint (inf_peer_record_get_expires_unix_us (record), ==, now_us + day_us);
  g_assert_false (inf_peer_record_has_expired (record, now_us));
  g_assert_false (inf_peer_record_has_expired (record, now_us + day_us - 1));
  g_assert_true (inf_peer_record_has_expired (record, now_us + day_us));
  /* A clock that is hours ahead is tolerated, but one that is a year ahead is not. */
  g_assert_false (inf_peer_record_has_expired (record, now_us - day_us / 2));
  g_assert_true (inf_peer_record_has_expired (record, now_us - 365 * day_us));
}

static GBytes *
sign_with_lifetime_and_extensions (Fixture *fixture, guint32 lifetime_s, GVariant *extensions)
{
  const char *const no_texts[] = { NULL };
  GVariant *body = g_variant_new (
      "(ttttuuuuuuqqqy@aysss^as@ay@aay@a(yay))", inf_peer_record_grid_hint (fixture->grid),
      (guint64)1, (guint64)2, (guint64)3, 4u, 5u, 6u, lifetime_s, 8u, 9u, 10, 11, 12, 0,
      inf_wire_variant_from_data (inf_keypair_get_public_key (fixture->keypair)->bytes,
                                  sizeof (InfPublicKey)),
      "", "", "", no_texts, inf_wire_variant_from_data (NULL, 0),
      g_variant_new_array (G_VARIANT_TYPE_BYTESTRING, NULL, 0), extensions);

  return inf_signed_new (INF_KIND_RECORD, INF_PEER_RECORD_CONTEXT, fixture->keypair, body);
}

/* A newer version may add extensions or change the format of existing ones. */
static void
test_unknown_extensions_are_preserved (Fixture *fixture, gconstpointer data)
{
  GVariant *extensions
      = g_variant_new_parsed ("[(byte 200, b'anything'), (1, [byte 1, 2]), (2, [byte 9]),"
                              " (200, b''), (0, b'')]");
  g_autoptr (GBytes) bytes = sign_with_lifetime_and_extensions (fixture, 60, extensions);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfPeerRecord) record = inf_peer_record_from_bytes (bytes, fixture->grid, &error);
  g_autoptr (InfPeerInfo) info = inf_peer_info_new ();

  g_assert_no_error (error);
  g_assert_true (inf_peer_record_verify (record));
  g_assert_true (g_bytes_equal (bytes, inf_peer_record_get_bytes (record)));
  inf_peer_record_fill_info (record, info);
  g_assert_cmpuint (info->cores, ==, 8);
  g_assert_cmpint (info->away_until_unix_us, ==, 0);
  g_assert_false (inf_coordinate_is_known (&info->coordinate));
}

static void
test_lifetime_is_limited (Fixture *fixture, gconstpointer data)
{
  for (guint i = 0; i < 2; i++)
    {
      guint32 lifetime_s = i ? 0 : INF_PEER_RECORD_MAX_LIFETIME_S + 1;
      g_autoptr (GBytes) bytes = sign_with_lifetime_and_extensions (
          fixture, lifetime_s, g_variant_new_array (G_VARIANT_TYPE ("(yay)"), NULL, 0));
      g_autoptr (GError) error = NULL;
      g_assert_null (inf_peer_record_from_bytes (bytes, fixture->grid, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
}

static void
test_record_of_another_grid_is_refused (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfPeerRecord) record = record_with (fixture, 1, 1);
  g_autoptr (InfGrid) other
      = inf_grid_create (inf_keypair_get_public_key (fixture->keypair), NULL, "lab", NULL, 0, NULL);
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_peer_record_from_bytes (inf_peer_record_get_bytes (record), other, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static void
test_public_address_is_validated (Fixture *fixture, gconstpointer data)
{
  static const struct
  {
    const char *text;
    gboolean is_valid;
  } cases[] = {
    { "oak.example.org", TRUE },
    { "oak.example.org:99", TRUE },
    { "203.0.113.1", TRUE },
    { "2001:db8::1", TRUE },
    { "[2001:db8::1]:99", TRUE },
    { "oak:0" },
    { "oak:65536" },
    { "oak:" },
    { ":99" },
    { "203.0.113.256" },
    { "127.0.0.1" },
    { "0.0.0.0" },
    { "ff02::1" },
    { "a..b" },
    { "oak\n" },
    { "\xff" },
    { "[::1" },
    { "http://oak" },
  };

  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      const InfPeerRecordDraft draft = { .incarnation = 1,
                                         .is_relay = i % 2,
                                         .public_address = cases[i].text,
                                         .capacity = fixture->capacity };
      g_autoptr (InfPeerRecord) record
          = inf_peer_record_new (fixture->keypair, fixture->grid, &draft);
      const InfPeerInfo *info = inf_peer_record_get_info (record);

      g_assert_cmpstr (info->public_address, ==, cases[i].is_valid ? cases[i].text : "");
      g_assert_cmpint (info->is_relay, ==, draft.is_relay);
    }
}

static void
add (const char *path, void (*test) (Fixture *, gconstpointer))
{
  g_test_add (path, Fixture, NULL, set_up, test, tear_down);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  add ("/record/round-trip", test_round_trip);
  add ("/record/order-of-versions", test_order_of_versions);
  add ("/record/long-fields-are-truncated", test_long_fields_are_truncated);
  add ("/record/optional-fields-round-trip", test_optional_fields_round_trip);
  add ("/record/absent-fields-are-unknown", test_absent_fields_are_unknown);
  add ("/record/records-expire", test_records_expire);
  add ("/record/unknown-extensions-are-preserved", test_unknown_extensions_are_preserved);
  add ("/record/lifetime-is-limited", test_lifetime_is_limited);
  add ("/record/record-of-another-grid-is-refused", test_record_of_another_grid_is_refused);
  add ("/record/public-address-is-validated", test_public_address_is_validated);
  return g_test_run ();
}
