#include "common/inf-wire.h"
#include "grid/lease/inf-job-messages.h"
#include "grid/lease/inf-software-request.h"

/* The first byte selects the decoder. Any accepted message must survive re-encoding. */

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
try_prepare (GBytes *bytes)
{
  InfLeasePrepare prepare, round_trip;

  if (!inf_lease_prepare_decode (&prepare, bytes, NULL))
    return;
  g_autoptr (GBytes) sent = inf_lease_prepare_encode (&prepare);
  g_assert_true (inf_lease_prepare_decode (&round_trip, sent, NULL));
  inf_lease_prepare_clear (&prepare);
  inf_lease_prepare_clear (&round_trip);
}

static void
try_prepared (GBytes *bytes)
{
  inf_lease_prepared_check (bytes, NULL);
}

static void
try_control (GBytes *bytes)
{
  InfLeasePayload payload;
  InfLeaseChecked checked;
  InfLeasePaid paid;
  InfLeaseProgress progress;
  InfLeaseStatus status;
  InfLeaseUsage usage;
  InfLeaseStop stop;
  InfLeaseStopped stopped;
  InfLeaseBrowse browse;
  InfSlotReservation reservation;
  InfSlotOffer offer;
  InfSoftwareRequest software;
  InfJobObject pack;
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  if (inf_lease_payload_decode (&payload, bytes, INF_KIND_LEASE_PAY, NULL))
    inf_lease_payload_clear (&payload);
  if (inf_lease_checked_decode (&checked, bytes, NULL))
    inf_lease_checked_clear (&checked);
  if (inf_lease_stop_decode (&stop, bytes, NULL))
    inf_lease_stop_clear (&stop);
  if (inf_lease_stopped_decode (&stopped, bytes, NULL))
    inf_lease_stopped_clear (&stopped);
  if (inf_lease_browse_decode (&browse, bytes, NULL))
    inf_lease_browse_clear (&browse);
  if (inf_software_request_decode (&software, bytes, NULL))
    inf_software_request_clear (&software);
  inf_software_reply_decode (&pack, bytes, NULL);
  inf_slot_reservation_decode (&reservation, bytes, NULL);
  inf_slot_offer_decode (&offer, bytes, NULL);
  if (inf_lease_status_decode (&status, bytes, NULL))
    {
      g_assert_true (status.progress == -1 || (status.progress >= 0 && status.progress <= 1));
      g_assert_true (g_utf8_validate (status.text, -1, NULL));
      inf_lease_status_clear (&status);
    }
  if (inf_lease_usage_decode (&usage, bytes, NULL))
    g_assert_true (usage.cpu_milli >= -1 && usage.memory_bytes >= -1);
  inf_lease_paid_decode (&paid, bytes, NULL);
  if (inf_lease_progress_decode (&progress, bytes, NULL))
    g_assert_cmpuint (progress.done_bytes, <=, progress.size_bytes);
  inf_lease_ref_decode (id, bytes, INF_KIND_LEASE_CHECK, NULL);
}

static void
try_headers (GBytes *bytes)
{
  InfNetHeader net;

  if (inf_net_header_decode (&net, bytes, NULL))
    g_assert_cmpuint (net.source_index, !=, net.destination_index);
}

/* Signs the input, because a fuzzer cannot find a valid signature but a member can sign
 * anything. */
static void
try_outputs (GBytes *statement)
{
  static InfKeypair *host = NULL;
  const guint8 seed[INF_SEED_SIZE_BYTES] = { 1 };
  guint8 signature[INF_SIGNATURE_SIZE_BYTES];
  InfLeaseOutputs outputs;

  if (!host)
    host = inf_keypair_from_seed (seed);
  inf_keypair_sign (host, "infinity lease outputs", g_bytes_get_data (statement, NULL),
                    g_bytes_get_size (statement), signature);
  g_autoptr (GBytes) bytes
      = inf_wire_encode (INF_KIND_LEASE_OUTPUTS_SIGNED,
                         g_variant_new ("(@ay@ay)", inf_wire_variant_from_bytes (statement),
                                        inf_wire_variant_from_data (signature, sizeof signature)));
  if (inf_lease_outputs_decode (&outputs, bytes, inf_keypair_get_public_key (host), NULL))
    inf_lease_outputs_clear (&outputs);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static void (*const decoders[]) (GBytes *)
      = { try_prepare, try_prepared, try_control, try_headers, try_outputs };

  if (size_bytes == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size_bytes - 1);
  decoders[data[0] % G_N_ELEMENTS (decoders)](bytes);
  return 0;
}
