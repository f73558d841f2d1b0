#include "common/inf-little-endian.h"
#include "common/inf-protocols.h"
#include "common/inf-version.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-peer-record-private.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

#define OFFERS_MAX_BYTES 160

/* Returns a copy of @text that passes validation on every node. Long text is truncated at a
 * character boundary, and unprintable text becomes "". */
static char *
make_acceptable (const char *text)
{
  g_autofree char *valid = g_utf8_make_valid (text, -1);

  if (strlen (valid) > INF_PEER_RECORD_TEXT_MAX_BYTES)
    {
      char *end = valid + INF_PEER_RECORD_TEXT_MAX_BYTES;
      while (end > valid && ((guint8)*end & 0xc0) == 0x80)
        end--;
      *end = '\0';
    }
  return inf_peer_record_text_is_acceptable (valid) ? g_steal_pointer (&valid) : g_strdup ("");
}

static GVariant *
offers_to_variant (char **offers)
{
  GVariantBuilder builder;
  gsize total_bytes = 0;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("as"));
  for (guint i = 0; offers && offers[i]; i++)
    {
      gsize size = strlen (offers[i]) + 2;
      if (total_bytes + size > OFFERS_MAX_BYTES || !g_utf8_validate (offers[i], -1, NULL)
          || !inf_peer_record_text_is_acceptable (offers[i]))
        continue;
      total_bytes += size;
      g_variant_builder_add (&builder, "s", offers[i]);
    }
  return g_variant_builder_end (&builder);
}

static GVariant *
neighbors_to_variant (GArray *neighbors)
{
  guint8 data[INF_PEER_RECORD_MAX_NEIGHBORS * INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES];
  guint n = neighbors ? MIN (neighbors->len, INF_PEER_RECORD_MAX_NEIGHBORS) : 0;

  for (guint i = 0; i < n; i++)
    {
      const InfNeighbor *neighbor = &g_array_index (neighbors, InfNeighbor, i);
      guint8 *entry = data + i * INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES;
      guint loss = (neighbor->loss_permille + INF_PEER_RECORD_LOSS_STEP_PERMILLE / 2)
                   / INF_PEER_RECORD_LOSS_STEP_PERMILLE;
      inf_le_write (entry, 8, inf_peer_hint (&neighbor->id));
      inf_le_write (entry + 8, 3, MIN (neighbor->rtt_us, INF_PEER_RECORD_NEIGHBOR_MAX_RTT_US));
      entry[11] = neighbor->loss_permille == INF_LOSS_UNKNOWN
                      ? INF_PEER_RECORD_LOSS_UNKNOWN
                      : (guint8)MIN (loss, INF_PEER_RECORD_LOSS_MAX);
    }
  return inf_wire_variant_from_data (data, n * INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES);
}

static GVariant *
addresses_to_variant (const InfAddress *addresses, guint n_addresses)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aay"));
  for (guint i = 0; i < MIN (n_addresses, INF_PEER_RECORD_MAX_ADDRESSES); i++)
    {
      guint8 data[18];
      gsize size = inf_address_to_bytes (&addresses[i], data);
      g_variant_builder_add (&builder, "@ay", inf_wire_variant_from_data (data, size));
    }
  return g_variant_builder_end (&builder);
}

static void
add_extension (GVariantBuilder *builder, guint8 number, const void *data, gsize size_bytes)
{
  g_variant_builder_add (builder, "(y@ay)", number, inf_wire_variant_from_data (data, size_bytes));
}

static void
add_time (GVariantBuilder *builder, guint8 number, gint64 unix_us)
{
  guint32 unix_s = GUINT32_TO_LE ((guint32)(unix_us / G_USEC_PER_SEC));

  add_extension (builder, number, &unix_s, sizeof unix_s);
}

static GVariant *
extensions_to_variant (const InfPeerRecordDraft *draft)
{
  GVariantBuilder builder;
  guint8 protocols[INF_PROTOCOLS_SIZE_BYTES];

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("a(yay)"));
  inf_protocols_to_bytes (inf_protocols_get_own (), protocols);
  add_extension (&builder, INF_PEER_RECORD_EXTENSION_PROTOCOLS, protocols, sizeof protocols);
  add_extension (&builder, INF_PEER_RECORD_EXTENSION_VERSION, inf_version_get (),
                 strlen (inf_version_get ()));
  if (draft->supernode != INF_SUPERNODE_NEVER)
    {
      guint8 supernode = (guint8)draft->supernode;
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_SUPERNODE, &supernode, sizeof supernode);
    }
  /* A node that is away takes no jobs, so its sharing hours would only waste space. */
  if (draft->away_until_unix_us > 0)
    add_time (&builder, INF_PEER_RECORD_EXTENSION_AWAY, draft->away_until_unix_us);
  else if (draft->capacity->stops_jobs_unix_us > 0)
    add_time (&builder, INF_PEER_RECORD_EXTENSION_STOPS_JOBS, draft->capacity->stops_jobs_unix_us);
  if (draft->capacity->gpus.n_cards > 0)
    {
      guint8 data[INF_GPU_OFFER_MAX_SIZE_BYTES];
      gsize size = inf_gpu_offer_to_bytes (&draft->capacity->gpus, data);
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_GPUS, data, size);
    }
  /* A full record omits the rest together with its neighbors. */
  if (draft->capacity->disk_mib > 0 && draft->neighbors)
    add_extension (&builder, INF_PEER_RECORD_EXTENSION_DISK,
                   &(guint32){ GUINT32_TO_LE (draft->capacity->disk_mib) }, sizeof (guint32));
  if (draft->capacity->max_time_s > 0 && draft->neighbors)
    add_extension (&builder, INF_PEER_RECORD_EXTENSION_MAX_TIME,
                   &(guint32){ GUINT32_TO_LE (draft->capacity->max_time_s) }, sizeof (guint32));
  if (draft->capacity->processor.physical_cores > 0 && draft->neighbors)
    {
      guint8 data[5] = { [4] = draft->capacity->processor.level };
      inf_le_write (data, 2, draft->capacity->processor.speed);
      inf_le_write (data + 2, 2, draft->capacity->processor.physical_cores);
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_PROCESSOR, data, sizeof data);
    }
  if (draft->capacity->owner_cores + draft->capacity->slots_withheld > 0 && draft->neighbors)
    {
      guint8 data[4];
      inf_le_write (data, 2, MIN (draft->capacity->owner_cores, G_MAXUINT16));
      inf_le_write (data + 2, 2, MIN (draft->capacity->slots_withheld, G_MAXUINT16));
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_OWNER, data, sizeof data);
    }
  if (draft->coordinate && inf_coordinate_is_known (draft->coordinate))
    {
      guint8 data[INF_COORDINATE_SIZE_BYTES];
      inf_coordinate_to_bytes (draft->coordinate, data);
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_COORDINATE, data, sizeof data);
    }
  if (draft->public_address && *draft->public_address)
    add_extension (&builder, INF_PEER_RECORD_EXTENSION_PUBLIC, draft->public_address,
                   strnlen (draft->public_address, INF_PEER_PUBLIC_ADDRESS_MAX_BYTES));
  if (draft->observed_address)
    {
      guint8 data[18];
      gsize size = inf_address_to_bytes (draft->observed_address, data);
      add_extension (&builder, INF_PEER_RECORD_EXTENSION_OBSERVED, data, size);
    }
  return g_variant_builder_end (&builder);
}

static guint8
flags_of (const InfPeerRecordDraft *draft)
{
  static const guint8 internet[] = {
    [INF_PEER_INTERNET_NONE] = 0,
    [INF_PEER_INTERNET_SOME] = INF_PEER_RECORD_FLAG_SOME_INTERNET,
    [INF_PEER_INTERNET_ALL] = INF_PEER_RECORD_FLAG_ALL_INTERNET,
  };

  return internet[draft->capacity->internet] | (draft->has_left ? INF_PEER_RECORD_FLAG_LEFT : 0)
         | (draft->is_relay ? INF_PEER_RECORD_FLAG_RELAY : 0)
         | (draft->capacity->hosting ? INF_PEER_RECORD_FLAG_HOSTING : 0)
         | (draft->capacity->can_share_folder ? INF_PEER_RECORD_FLAG_SHARED_FOLDER : 0)
         | (draft->capacity->is_reclaimed ? INF_PEER_RECORD_FLAG_RECLAIMED : 0);
}

/**
 * inf_peer_record_new:
 *
 * Creates and signs a node's description of itself. So that it fits in a datagram, strings are
 * truncated to 40 bytes and the list of installed programs to about 160 bytes.
 *
 * Returns: (transfer full): the record, at most %INF_PEER_RECORD_MAX_SIZE_BYTES long
 */
InfPeerRecord *
inf_peer_record_new (const InfKeypair *keypair, const InfGrid *grid,
                     const InfPeerRecordDraft *draft)
{
  const InfPeerInfo *capacity = draft->capacity;
  g_autofree char *arch = make_acceptable (capacity->arch);
  g_autofree char *os = make_acceptable (capacity->os);
  g_autofree char *open_mpi = make_acceptable (capacity->open_mpi_version);
  guint32 lifetime_s = draft->lifetime_s ? MIN (draft->lifetime_s, INF_PEER_RECORD_MAX_LIFETIME_S)
                                         : INF_PEER_RECORD_DEFAULT_LIFETIME_S;

  GVariant *body = g_variant_new (
      INF_PEER_RECORD_FORMAT, inf_peer_record_grid_hint (grid), capacity->memory_bytes,
      capacity->price_ucredits, draft->session, draft->incarnation, draft->sequence,
      (guint32)(draft->signed_unix_us / G_USEC_PER_SEC), lifetime_s, capacity->cores,
      capacity->load_milli, MIN (capacity->slots_total, G_MAXUINT16),
      MIN (capacity->slots_free, G_MAXUINT16), draft->port, flags_of (draft),
      inf_wire_variant_from_data (inf_keypair_get_public_key (keypair)->bytes,
                                  sizeof (InfPublicKey)),
      arch, os, open_mpi, offers_to_variant (capacity->offers),
      neighbors_to_variant (draft->neighbors),
      addresses_to_variant (draft->addresses, draft->n_addresses), extensions_to_variant (draft));
  g_autoptr (GBytes) bytes
      = inf_signed_new (INF_KIND_RECORD, INF_PEER_RECORD_CONTEXT, keypair, body);
  /* In a record that is otherwise full, the public address takes the space of the neighbors. */
  if (g_bytes_get_size (bytes) > INF_PEER_RECORD_MAX_SIZE_BYTES && draft->neighbors)
    {
      InfPeerRecordDraft shorter = *draft;
      shorter.neighbors = NULL;
      return inf_peer_record_new (keypair, grid, &shorter);
    }
  InfPeerRecord *record = inf_peer_record_from_bytes (bytes, grid, NULL);
  g_assert (record);
  return record;
}
