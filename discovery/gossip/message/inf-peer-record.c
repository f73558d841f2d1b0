#include "common/inf-error.h"
#include "common/inf-host-port.h"
#include "common/inf-little-endian.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"
#include "discovery/gossip/message/inf-peer-record-private.h"
#include "discovery/identity/inf-signed.h"

#include <string.h>

struct _InfPeerRecord
{
  gatomicrefcount ref_count;
  GBytes *bytes;
  InfPublicKey subject;
  InfPeerId peer_id;
  guint32 incarnation;
  guint32 sequence;
  guint32 signed_s;
  guint32 lifetime_s;
  guint32 away_until_s;
  guint64 session;
  guint8 flags;
  InfPeerInfo *info; /* the decoded fields, cached by inf_peer_record_get_info() */
};

gboolean
inf_peer_record_text_is_acceptable (const char *text)
{
  if (strlen (text) > INF_PEER_RECORD_TEXT_MAX_BYTES)
    return FALSE;
  for (const char *c = text; *c; c = g_utf8_next_char (c))
    if (!g_unichar_isprint (g_utf8_get_char (c)))
      return FALSE;
  return TRUE;
}

guint64
inf_peer_record_grid_hint (const InfGrid *grid)
{
  return inf_le_read (grid->id.bytes, 8);
}

static gboolean
texts_are_acceptable (GVariant *body)
{
  for (guint i = INF_PEER_RECORD_FIELD_ARCH; i <= INF_PEER_RECORD_FIELD_OPEN_MPI; i++)
    {
      const char *text;
      g_variant_get_child (body, i, "&s", &text);
      if (!inf_peer_record_text_is_acceptable (text))
        return FALSE;
    }
  g_autoptr (GVariant) offers = g_variant_get_child_value (body, INF_PEER_RECORD_FIELD_OFFERS);
  for (gsize i = 0; i < g_variant_n_children (offers); i++)
    {
      const char *offer;
      g_variant_get_child (offers, i, "&s", &offer);
      if (!inf_peer_record_text_is_acceptable (offer))
        return FALSE;
    }
  return TRUE;
}

/* Rarely used fields are parsed on demand to save memory, because a node may hold the records of
 * 10,000 peers. */
static GVariant *
read_body (const InfPeerRecord *record)
{
  return inf_signed_reopen (record->bytes, INF_PEER_RECORD_TYPE);
}

static GVariant *
read_field (const InfPeerRecord *record, InfPeerRecordField field)
{
  g_autoptr (GVariant) body = read_body (record);

  return g_variant_get_child_value (body, field);
}

/* Looks up an optional field (extension) of a record.
 *
 * Returns: (transfer full) (nullable): the data of the first extension with this number */
static GVariant *
find_extension (GVariant *body, guint8 number)
{
  g_autoptr (GVariant) list = g_variant_get_child_value (body, INF_PEER_RECORD_FIELD_EXTENSIONS);

  for (gsize i = 0; i < g_variant_n_children (list); i++)
    {
      g_autoptr (GVariant) value = NULL;
      guint8 found;
      g_variant_get_child (list, i, "(y@ay)", &found, &value);
      if (found == number)
        return g_steal_pointer (&value);
    }
  return NULL;
}

static const guint8 *
extension_data (GVariant *value, gsize *ret_size)
{
  *ret_size = 0;
  return value ? g_variant_get_fixed_array (value, ret_size, 1) : NULL;
}

static guint32
read_uint32 (GVariant *body, guint8 extension)
{
  g_autoptr (GVariant) value = find_extension (body, extension);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return size == 4 ? inf_le_read (data, 4) : 0;
}

/**
 * inf_peer_record_from_bytes:
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, or #INF_ERROR_DENIED if the record belongs to
 *   another grid
 *
 * Parses an untrusted record. Use inf_peer_record_verify() to check its signature.
 *
 * Returns: (transfer full) (nullable): the record
 */
InfPeerRecord *
inf_peer_record_from_bytes (GBytes *bytes, const InfGrid *grid, GError **error)
{
  g_autoptr (GVariant) body = inf_signed_parse (bytes, INF_KIND_RECORD, INF_PEER_RECORD_TYPE,
                                                INF_PEER_RECORD_MAX_SIZE_BYTES, error);
  if (!body)
    return NULL;

  g_autoptr (GVariant) subject = g_variant_get_child_value (body, INF_PEER_RECORD_FIELD_SUBJECT);
  g_autoptr (InfPeerRecord) record = g_new0 (InfPeerRecord, 1);
  guint64 grid_field;
  g_atomic_ref_count_init (&record->ref_count);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_GRID, "t", &grid_field);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_SESSION, "t", &record->session);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_INCARNATION, "u", &record->incarnation);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_SEQUENCE, "u", &record->sequence);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_SIGNED_S, "u", &record->signed_s);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_LIFETIME_S, "u", &record->lifetime_s);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_FLAGS, "y", &record->flags);
  record->bytes = g_bytes_ref (bytes);
  if (!inf_public_key_from_variant (subject, &record->subject) || record->incarnation == 0
      || record->lifetime_s == 0 || record->lifetime_s > INF_PEER_RECORD_MAX_LIFETIME_S
      || !texts_are_acceptable (body))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "invalid peer record");
      return NULL;
    }
  if (grid_field != inf_peer_record_grid_hint (grid))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_DENIED,
                           "the peer record belongs to another grid");
      return NULL;
    }
  record->away_until_s = read_uint32 (body, INF_PEER_RECORD_EXTENSION_AWAY);
  inf_peer_id_of_key (&record->subject, &record->peer_id);
  return g_steal_pointer (&record);
}

InfPeerRecord *
inf_peer_record_ref (InfPeerRecord *record)
{
  g_atomic_ref_count_inc (&record->ref_count);
  return record;
}

void
inf_peer_record_unref (InfPeerRecord *record)
{
  if (!record || !g_atomic_ref_count_dec (&record->ref_count))
    return;
  g_clear_pointer (&record->bytes, g_bytes_unref);
  inf_peer_info_unref (record->info);
  g_free (record);
}

/**
 * inf_peer_record_is_unshared:
 *
 * Returns whether the caller holds the only reference.
 */
gboolean
inf_peer_record_is_unshared (const InfPeerRecord *record)
{
  return g_atomic_ref_count_compare ((gatomicrefcount *)&record->ref_count, 1);
}

/**
 * inf_peer_record_get_bytes:
 *
 * Returns: (transfer none): the signed wire form
 */
GBytes *
inf_peer_record_get_bytes (const InfPeerRecord *record)
{
  return record->bytes;
}

const InfPeerId *
inf_peer_record_get_peer_id (const InfPeerRecord *record)
{
  return &record->peer_id;
}

guint32
inf_peer_record_get_incarnation (const InfPeerRecord *record)
{
  return record->incarnation;
}

guint32
inf_peer_record_get_sequence (const InfPeerRecord *record)
{
  return record->sequence;
}

gboolean
inf_peer_record_is_relay (const InfPeerRecord *record)
{
  return (record->flags & INF_PEER_RECORD_FLAG_RELAY) != 0;
}

gboolean
inf_peer_record_has_left (const InfPeerRecord *record)
{
  return (record->flags & INF_PEER_RECORD_FLAG_LEFT) != 0;
}

guint64
inf_peer_record_get_session (const InfPeerRecord *record)
{
  return record->session;
}

gint64
inf_peer_record_get_expires_unix_us (const InfPeerRecord *record)
{
  return ((gint64)record->signed_s + record->lifetime_s) * G_USEC_PER_SEC;
}

/**
 * inf_peer_record_has_expired:
 *
 * Returns whether @record has expired. A record that is dated more than the maximum lifetime in the
 * future also counts as expired.
 */
gboolean
inf_peer_record_has_expired (const InfPeerRecord *record, gint64 now_unix_us)
{
  const gint64 max_us = (gint64)INF_PEER_RECORD_MAX_LIFETIME_S * G_USEC_PER_SEC;

  return now_unix_us >= inf_peer_record_get_expires_unix_us (record)
         || (gint64)record->signed_s * G_USEC_PER_SEC > now_unix_us + max_us;
}

/**
 * inf_peer_record_get_away_until_unix_us:
 *
 * Returns when the node that signed @record expects to be back from an announced absence, such as a
 * suspend, or 0 if it is not away.
 */
gint64
inf_peer_record_get_away_until_unix_us (const InfPeerRecord *record)
{
  return (gint64)record->away_until_s * G_USEC_PER_SEC;
}

/**
 * peer_record_get_coordinate:
 *
 * Gets the node's Vivaldi network coordinate. Returns %FALSE, leaving @ret_coordinate unchanged, if
 * the record has none.
 */
static gboolean
peer_record_get_coordinate (const InfPeerRecord *record, InfCoordinate *ret_coordinate)
{
  g_autoptr (GVariant) body = read_body (record);
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_COORDINATE);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return inf_coordinate_from_bytes (data, size, ret_coordinate);
}

static void
read_protocols (GVariant *body, InfProtocols *ret_protocols)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_PROTOCOLS);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  inf_protocols_from_bytes (data, size, ret_protocols);
}

static void
read_version (GVariant *body, InfPeerInfo *info)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_VERSION);
  gsize size, length = 0;
  const guint8 *data = extension_data (value, &size);

  size = MIN (size, sizeof info->version - 1);
  for (; length < size && data[length] && strchr ("0123456789abcdef.+", data[length]); length++)
    info->version[length] = (char)data[length];
  info->version[length] = '\0';
}

static void
read_public_address (GVariant *body, InfPeerInfo *info)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_PUBLIC);
  gsize size;
  const guint8 *data = extension_data (value, &size);
  g_autofree char *text = g_strndup ((const char *)data, size);
  gboolean is_valid = text && size < sizeof info->public_address && inf_host_port_is_valid (text);

  g_strlcpy (info->public_address, is_valid ? text : "", sizeof info->public_address);
}

/* Unknown values, which a newer version may send, are treated as INF_SUPERNODE_NEVER. */
static InfSupernode
read_supernode (GVariant *body)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_SUPERNODE);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return size > 0 && *data <= INF_SUPERNODE_ALWAYS ? (InfSupernode)*data : INF_SUPERNODE_NEVER;
}

static gboolean
read_observed_address (GVariant *body, InfAddress *ret_address)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_OBSERVED);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return inf_address_from_bytes (data, size, ret_address);
}

static guint
read_addresses (GVariant *body, InfAddress ret_addresses[INF_PEER_RECORD_MAX_ADDRESSES])
{
  g_autoptr (GVariant) list = g_variant_get_child_value (body, INF_PEER_RECORD_FIELD_ADDRESSES);
  guint n = 0;

  for (gsize i = 0; i < g_variant_n_children (list) && n < INF_PEER_RECORD_MAX_ADDRESSES; i++)
    {
      g_autoptr (GVariant) child = g_variant_get_child_value (list, i);
      gsize size;
      const guint8 *data = g_variant_get_fixed_array (child, &size, 1);
      n += inf_address_from_bytes (data, size, &ret_addresses[n]) ? 1 : 0;
    }
  return n;
}

/**
 * inf_peer_record_get_observed_address:
 *
 * Gets the public address at which peers see the node, if it is behind NAT. Returns %FALSE, leaving
 * @ret_address unchanged, if the record has none.
 */
gboolean
inf_peer_record_get_observed_address (const InfPeerRecord *record, InfAddress *ret_address)
{
  g_autoptr (GVariant) body = read_body (record);

  return read_observed_address (body, ret_address);
}

/**
 * inf_peer_record_get_addresses:
 *
 * Gets the interface addresses of the node that signed @record, best first, and returns their
 * number.
 */
guint
inf_peer_record_get_addresses (const InfPeerRecord *record,
                               InfAddress ret_addresses[INF_PEER_RECORD_MAX_ADDRESSES])
{
  g_autoptr (GVariant) body = read_body (record);

  return read_addresses (body, ret_addresses);
}

/* Returns whether @address is one of the interface addresses in @record. */
gboolean
inf_peer_record_has_address (const InfPeerRecord *record, const InfAddress *address)
{
  InfAddress addresses[INF_PEER_RECORD_MAX_ADDRESSES];
  guint n_addresses = inf_peer_record_get_addresses (record, addresses);

  for (guint i = 0; i < n_addresses; i++)
    if (inf_address_equal (&addresses[i], address))
      return TRUE;
  return FALSE;
}

/**
 * inf_peer_record_get_targets:
 *
 * Gets all addresses at which the node may be reachable, and returns their number. Its interface
 * addresses come first, followed by its public address if it is behind NAT.
 */
guint
inf_peer_record_get_targets (const InfPeerRecord *record,
                             InfAddress ret_addresses[INF_PEER_RECORD_MAX_TARGETS])
{
  g_autoptr (GVariant) body = read_body (record);
  guint n = read_addresses (body, ret_addresses);

  return n + (read_observed_address (body, &ret_addresses[n]) ? 1 : 0);
}

/**
 * inf_peer_record_get_neighbors:
 *
 * Gets the node's latency and loss measurements to other nodes (its neighbors), nearest first, and
 * returns their number.
 */
guint
inf_peer_record_get_neighbors (const InfPeerRecord *record,
                               InfPeerRecordNeighbor ret_neighbors[INF_PEER_RECORD_MAX_NEIGHBORS])
{
  g_autoptr (GVariant) list = read_field (record, INF_PEER_RECORD_FIELD_NEIGHBORS);
  gsize size;
  const guint8 *data = g_variant_get_fixed_array (list, &size, 1);
  guint n = (guint)MIN (size / INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES, INF_PEER_RECORD_MAX_NEIGHBORS);

  for (guint i = 0; i < n; i++, data += INF_PEER_RECORD_NEIGHBOR_SIZE_BYTES)
    {
      guint loss = MIN (data[11], INF_PEER_RECORD_LOSS_MAX) * INF_PEER_RECORD_LOSS_STEP_PERMILLE;
      ret_neighbors[i] = (InfPeerRecordNeighbor){
        .hint = inf_le_read (data, 8),
        .rtt_us = inf_le_read (data + 8, 3),
        .loss_permille
        = data[11] == INF_PEER_RECORD_LOSS_UNKNOWN ? INF_LOSS_UNKNOWN : (guint16)loss,
      };
    }
  return n;
}

static InfProcessor
read_processor (GVariant *body)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_PROCESSOR);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return size >= 5 ? (InfProcessor){ inf_le_read (data, 2), inf_le_read (data + 2, 2), data[4] }
                   : (InfProcessor){ 0 };
}

static InfGpuOffer
read_gpus (GVariant *body)
{
  g_autoptr (GVariant) value = find_extension (body, INF_PEER_RECORD_EXTENSION_GPUS);
  gsize size;
  const guint8 *data = extension_data (value, &size);

  return inf_gpu_offer_from_bytes (data, size);
}

static void
take_string (char **field, GVariant *body, guint index)
{
  g_free (*field);
  g_variant_get_child (body, index, "s", field);
}

/**
 * inf_peer_record_fill_info:
 *
 * Copies the fields of @record into @info, except for the addresses and neighbors.
 */
void
inf_peer_record_fill_info (const InfPeerRecord *record, InfPeerInfo *info)
{
  g_autoptr (GVariant) body = read_body (record);
  guint16 slots_total, slots_free;
  InfAddress observed;

  info->id = record->peer_id;
  info->public_key = record->subject;
  info->incarnation = record->incarnation;
  info->session = record->session;
  info->signed_unix_us = (gint64)record->signed_s * G_USEC_PER_SEC;
  info->expires_unix_us = inf_peer_record_get_expires_unix_us (record);
  info->away_until_unix_us = inf_peer_record_get_away_until_unix_us (record);
  info->hosting = (record->flags & INF_PEER_RECORD_FLAG_HOSTING) != 0;
  info->is_reclaimed = (record->flags & INF_PEER_RECORD_FLAG_RECLAIMED) != 0;
  info->stops_jobs_unix_us
      = (gint64)read_uint32 (body, INF_PEER_RECORD_EXTENSION_STOPS_JOBS) * G_USEC_PER_SEC;
  guint32 owner = read_uint32 (body, INF_PEER_RECORD_EXTENSION_OWNER);
  info->owner_cores = owner & G_MAXUINT16;
  info->slots_withheld = owner >> 16;
  info->processor = read_processor (body);
  info->gpus = read_gpus (body);
  info->disk_mib = read_uint32 (body, INF_PEER_RECORD_EXTENSION_DISK);
  info->max_time_s = read_uint32 (body, INF_PEER_RECORD_EXTENSION_MAX_TIME);
  info->can_share_folder = (record->flags & INF_PEER_RECORD_FLAG_SHARED_FOLDER) != 0;
  info->internet = record->flags & INF_PEER_RECORD_FLAG_ALL_INTERNET    ? INF_PEER_INTERNET_ALL
                   : record->flags & INF_PEER_RECORD_FLAG_SOME_INTERNET ? INF_PEER_INTERNET_SOME
                                                                        : INF_PEER_INTERNET_NONE;
  if (!peer_record_get_coordinate (record, &info->coordinate))
    info->coordinate = (InfCoordinate){ 0 };
  g_free (info->observed_address);
  info->observed_address = inf_peer_record_get_observed_address (record, &observed)
                               ? inf_address_to_text (&observed)
                               : g_strdup ("");
  read_version (body, info);
  read_protocols (body, &info->protocols);
  info->supernode = read_supernode (body);
  info->is_relay = inf_peer_record_is_relay (record);
  read_public_address (body, info);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_MEMORY, "t", &info->memory_bytes);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_PRICE, "t", &info->price_ucredits);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_CORES, "u", &info->cores);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_LOAD, "u", &info->load_milli);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_SLOTS_TOTAL, "q", &slots_total);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_SLOTS_FREE, "q", &slots_free);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_PORT, "q", &info->port);
  info->slots_total = slots_total;
  info->slots_free = slots_free;
  take_string (&info->arch, body, INF_PEER_RECORD_FIELD_ARCH);
  take_string (&info->os, body, INF_PEER_RECORD_FIELD_OS);
  take_string (&info->open_mpi_version, body, INF_PEER_RECORD_FIELD_OPEN_MPI);
  g_strfreev (info->offers);
  g_variant_get_child (body, INF_PEER_RECORD_FIELD_OFFERS, "^as", &info->offers);
}

/**
 * inf_peer_record_get_info:
 *
 * Decodes @record with inf_peer_record_fill_info() and caches the result, which takes about a
 * kilobyte.
 *
 * Returns: (transfer none): the cached info
 */
const InfPeerInfo *
inf_peer_record_get_info (InfPeerRecord *record)
{
  if (!record->info)
    {
      record->info = inf_peer_info_new ();
      inf_peer_record_fill_info (record, record->info);
    }
  return record->info;
}

/**
 * inf_peer_record_verify:
 *
 * Checks that @record was signed by the node that it describes. This does not check that the node
 * is a member of the grid.
 */
gboolean
inf_peer_record_verify (const InfPeerRecord *record)
{
  return inf_signed_verify (record->bytes, INF_KIND_RECORD, INF_PEER_RECORD_CONTEXT,
                            &record->subject);
}

/**
 * inf_peer_record_is_newer:
 * @than: (nullable): another record of the same node
 *
 * Returns whether @record supersedes @than.
 */
gboolean
inf_peer_record_is_newer (const InfPeerRecord *record, const InfPeerRecord *than)
{
  if (!than || record->incarnation != than->incarnation)
    return !than || record->incarnation > than->incarnation;
  return record->sequence > than->sequence;
}
