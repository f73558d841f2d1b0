#include "grid/lease/inf-lease-protocol.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes);

static void
check_invariants (const InfRecordType *type, gconstpointer record)
{
  const InfLeaseStatus *status = record;
  const InfLeaseUsage *usage = record;
  const InfLeaseProgress *progress = record;
  const InfNetHeader *header = record;

  if (type == &inf_lease_status_type)
    g_assert_true ((status->progress == -1 || (status->progress >= 0 && status->progress <= 1))
                   && g_utf8_validate (status->text, -1, NULL));
  if (type == &inf_lease_usage_type)
    g_assert_true (usage->cpu_milli >= -1 && usage->memory_bytes >= -1);
  if (type == &inf_lease_progress_type)
    g_assert_cmpuint (progress->done_bytes, <=, progress->size_bytes);
  if (type == &inf_net_header_type)
    g_assert_cmpuint (header->source_index, !=, header->destination_index);
}

/* Any accepted message must survive re-encoding. The list of outputs is decoded without its
 * signature, because a member can sign anything. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size_bytes)
{
  static const InfRecordType *const types[] = {
    &inf_object_type,           &inf_job_ref_type,          &inf_lease_browse_type,
    &inf_lease_checked_type,    &inf_lease_data_type,       &inf_lease_outputs_type,
    &inf_lease_pay_type,        &inf_lease_prepare_type,    &inf_lease_prepared_type,
    &inf_lease_progress_type,   &inf_lease_ref_type,        &inf_lease_extension_type,
    &inf_lease_request_type,    &inf_lease_status_type,     &inf_lease_stop_type,
    &inf_lease_stopped_type,    &inf_lease_usage_type,      &inf_net_header_type,
    &inf_slot_offer_type,       &inf_slot_reservation_type, &inf_pack_request_type,
    &inf_lease_follow_type,     &inf_lease_followed_type,   &inf_checkpoint_type,
    &inf_checkpoint_offer_type, &inf_direct_request_type,   &inf_lease_terminate_type,
  };
  g_autoptr (GBytes) bytes = g_bytes_new (data, size_bytes);

  for (guint i = 0; i < G_N_ELEMENTS (types); i++)
    {
      gpointer record = inf_message_decode (types[i], bytes, NULL);

      if (!record)
        continue;
      check_invariants (types[i], record);
      g_assert_true (inf_record_validate (types[i], record, NULL));
      inf_record_unref (record);
    }
  return 0;
}
