#include "common/inf-error.h"
#include "grid/lease/inf-lease-protocol.h"
#include "tests/grid/lease/inf-market-fixture.h"

#include <string.h>

/* Checks that each message round-trips and that decoders reject malformed messages. */

/* Returns: (transfer full) (nullable): @record after encoding and decoding it */
static gpointer
round_trip (const InfRecordType *type, gconstpointer record, GError **error)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);

  return inf_message_decode (type, bytes, error);
}

static void
assert_invalid (const InfRecordType *type, gconstpointer record)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (round_trip (type, record, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeasePayload, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseStatus, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseStop, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfLeaseRef, inf_record_unref)

static InfLeasePrepare *
make_prepare (void)
{
  InfLeasePrepare *prepare = fixture_prepare ();
  InfPublicKey keys[3] = { { { 1 } }, { { 2 } }, { { 3 } } };

  InfTreeEntry *input = inf_file_list_add (prepare->files, "numbers.txt", INF_ENTRY_FILE);
  memset (prepare->lease_id, 7, sizeof prepare->lease_id);
  memset (prepare->job_id, 8, sizeof prepare->job_id);
  for (guint i = 0; i < 3; i++)
    g_ptr_array_add (prepare->participants, inf_participant_new (i + 1, &keys[i], i == 0 ? 0 : 2));
  prepare->own_index = 3;
  prepare->program_kind = INF_PROGRAM_OWN;
  fixture_set_text (&prepare->program_name, "a.out");
  fixture_set_text (&prepare->program_path, "bin/a.out");
  memset (prepare->program.id.bytes, 9, sizeof prepare->program.id.bytes);
  prepare->program.size_bytes = 12345;
  memset (input->object.id.bytes, 10, sizeof input->object.id.bytes);
  input->object.size_bytes = 1;
  prepare->shares_folder = TRUE;
  prepare->memory_bytes = 1 << 20;
  prepare->time_limit_us = 60 * G_USEC_PER_SEC;
  return prepare;
}

static void
test_prepare_round_trip (void)
{
  g_autoptr (InfLeasePrepare) sent = make_prepare ();
  g_autoptr (GError) error = NULL;

  g_autoptr (GBytes) bytes = inf_message_encode (&inf_lease_prepare_type, sent);
  g_autoptr (InfLeasePrepare) got = inf_message_decode (&inf_lease_prepare_type, bytes, &error);
  g_assert_no_error (error);
  g_autoptr (GBytes) reencoded = inf_message_encode (&inf_lease_prepare_type, got);

  g_assert_null (sent->home_dir);
  sent->home_dir = g_strdup (sent->working_dir); /* the default, which decoding fills in */
  sent->user = g_strdup ("job");
  g_autoptr (GBytes) expected = inf_message_encode (&inf_lease_prepare_type, sent);
  g_assert_true (g_bytes_equal (expected, reencoded));
  const InfParticipant *third = got->participants->pdata[2];
  InfPeerId id;
  inf_peer_id_of_key (&third->public_key, &id);
  g_assert_true (inf_peer_id_equal (&id, &third->peer_id));
  g_assert_cmpuint (got->files->files->len, ==, 1);
  g_assert_true (got->shares_folder);
}

static void
test_prepare_names_a_list (void)
{
  g_autoptr (InfLeasePrepare) sent = make_prepare ();
  g_autoptr (GError) error = NULL;

  memset (sent->list.id.bytes, 7, sizeof sent->list.id.bytes);
  sent->list.size_bytes = 1234;
  sent->list_content_bytes = 99;
  assert_invalid (&inf_lease_prepare_type, sent); /* It still has the files too. */
  g_clear_pointer (&sent->files, inf_file_list_unref);
  g_autoptr (GBytes) bytes = inf_message_encode (&inf_lease_prepare_type, sent);
  g_autoptr (InfLeasePrepare) got = inf_message_decode (&inf_lease_prepare_type, bytes, &error);
  g_assert_no_error (error);
  g_assert_cmpmem (&got->list, sizeof got->list, &sent->list, sizeof sent->list);
  g_assert_cmpuint (got->list_content_bytes, ==, 99);
  g_assert_cmpuint (got->files->files->len, ==, 0);
}

typedef void (*Damage) (InfLeasePrepare *prepare);

static void
damage_index (InfLeasePrepare *prepare)
{
  prepare->own_index = 1;
}

static void
damage_far_index (InfLeasePrepare *prepare)
{
  prepare->own_index = 4;
}

static void
damage_order (InfLeasePrepare *prepare)
{
  ((InfParticipant *)prepare->participants->pdata[1])->index = 3;
}

static void
damage_user (InfLeasePrepare *prepare)
{
  prepare->user = g_strdup ("../a:x:0");
}

static void
damage_slots (InfLeasePrepare *prepare)
{
  ((InfParticipant *)prepare->participants->pdata[1])->slots = 0;
}

static void
damage_program (InfLeasePrepare *prepare)
{
  fixture_set_text (&prepare->program_name, "../a.out");
}

static void
damage_working_dir (InfLeasePrepare *prepare)
{
  g_free (prepare->working_dir);
  prepare->working_dir = g_strdup ("/job/../..");
}

static void
damage_shared_path (InfLeasePrepare *prepare)
{
  g_strfreev (prepare->shared_paths);
  prepare->shared_paths = g_strsplit ("/job:/infinity/bin", ":", -1);
}

static void
damage_content (InfLeasePrepare *prepare)
{
  memset (prepare->program.id.bytes, 0, sizeof prepare->program.id.bytes);
}

static void
damage_input (InfLeasePrepare *prepare)
{
  InfTreeEntry *input = prepare->files->files->pdata[0];

  input->path = "/etc/passwd";
}

static void
damage_clash (InfLeasePrepare *prepare)
{
  inf_tree_add (prepare->files->files, prepare->files->files->pdata[0]);
}

static void
damage_limit (InfLeasePrepare *prepare)
{
  prepare->time_limit_us = 0;
}

static void
damage_launcher_only (InfLeasePrepare *prepare)
{
  g_ptr_array_set_size (prepare->participants, 1);
}

static void
test_prepare_rejects_inconsistent_fields (void)
{
  static const Damage damages[]
      = { damage_index,         damage_far_index,   damage_order,      damage_user,  damage_slots,
          damage_program,       damage_content,     damage_input,      damage_clash, damage_limit,
          damage_launcher_only, damage_working_dir, damage_shared_path };

  for (guint i = 0; i < G_N_ELEMENTS (damages); i++)
    {
      g_autoptr (InfLeasePrepare) sent = make_prepare ();
      damages[i](sent);
      assert_invalid (&inf_lease_prepare_type, sent);
    }
}

static void
test_control_round_trips (void)
{
  g_autoptr (GBytes) voucher = g_bytes_new_static ("voucher", 7);
  InfLeasePayload pay = { .lease_id = { 1, 2, 3 }, .payload = voucher };
  InfLeaseStop stop = { .lease_id = { 4 }, .reason = (char *)"cancelled" };

  g_autoptr (GBytes) bytes = inf_message_encode (&inf_lease_pay_type, &pay);
  g_autoptr (InfLeasePayload) got_pay = inf_message_decode (&inf_lease_pay_type, bytes, NULL);
  g_assert_cmpmem (got_pay->lease_id, 16, pay.lease_id, 16);
  g_assert_true (g_bytes_equal (got_pay->payload, voucher));
  g_assert_null (inf_message_decode (&inf_lease_ref_type, bytes, NULL));
  pay.funded_ms = G_MAXUINT64;
  assert_invalid (&inf_lease_pay_type, &pay);

  g_autoptr (InfLeaseStop) got_stop = round_trip (&inf_lease_stop_type, &stop, NULL);
  g_assert_cmpstr (got_stop->reason, ==, "cancelled");

  g_autoptr (InfLeaseRef) ref = round_trip (&inf_lease_ref_type, stop.lease_id, NULL);
  g_assert_cmpmem (ref->lease_id, 16, stop.lease_id, 16);

  assert_invalid (&inf_lease_browse_type, &(InfLeaseBrowse){ .path = (char *)"../secret" });
  assert_invalid (&inf_lease_browse_type, &(InfLeaseBrowse){ .offset = G_MAXUINT64 });
}

static void
test_progress_round_trip (void)
{
  const InfLeaseProgress progress = { .done_bytes = 3, .size_bytes = 10, .rate = 2 };
  const InfLeaseProgress beyond = { .done_bytes = 11, .size_bytes = 10 };
  g_autoptr (InfLeaseProgress) got = round_trip (&inf_lease_progress_type, &progress, NULL);

  g_assert_cmpmem (got, sizeof *got, &progress, sizeof progress);
  assert_invalid (&inf_lease_progress_type, &beyond);
}

static void
test_stopped_reply_has_reason (void)
{
  g_autoptr (GBytes) bill = g_bytes_new_static ("bill", 4);
  InfLeaseStopped reply
      = { .bill = bill, .cause = &(InfCause){ INF_CAUSE_SYSTEM_MESSAGE, .detail = "too\nlarge" } };
  g_autoptr (InfLeaseStopped) by_host = round_trip (&inf_lease_stopped_type, &reply, NULL);

  g_assert_true (g_bytes_equal (by_host->bill, bill));
  g_assert_cmpstr (by_host->cause->detail, ==, "too large");

  reply.cause = &(InfCause){ INF_CAUSE_ENVIRONMENT_NOT_SENT, .directory = "/home/a" };
  g_autoptr (InfLeaseStopped) unlisted = round_trip (&inf_lease_stopped_type, &reply, NULL);
  g_assert_cmpint (unlisted->cause->code, ==, INF_CAUSE_NO_CAUSE_GIVEN);

  reply.cause = NULL;
  g_autoptr (InfLeaseStopped) by_submitter = round_trip (&inf_lease_stopped_type, &reply, NULL);
  g_assert_null (by_submitter->cause);
}

static void
test_refuses_ids_of_another_size (void)
{
  g_autoptr (GError) error = NULL;

  g_assert_null (inf_record_from_variant (&inf_lease_ref_type,
                                          g_variant_new_parsed ("(b'1234567',)"), &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
add_output (InfLeaseOutputs *outputs, const char *path)
{
  memset (inf_file_list_add (outputs->files, path, INF_ENTRY_FILE)->object.id.bytes, 5,
          INF_SHA256_SIZE_BYTES);
}

/* Returns @sent after encoding and decoding it. */
static InfLeaseOutputs *
send_outputs (const InfLeaseOutputs *sent)
{
  g_autoptr (InfKeypair) host = inf_keypair_generate ();
  g_autoptr (GBytes) bytes = inf_lease_outputs_sign (sent, host);
  g_autoptr (GError) error = NULL;

  g_assert_cmpuint (g_bytes_get_size (bytes), <, 4 * 1024 * 1024);
  InfLeaseOutputs *got
      = inf_lease_outputs_verify (bytes, inf_keypair_get_public_key (host), &error);
  g_assert_no_error (error);
  return got;
}

static void
test_outputs_are_signed_by_their_host (void)
{
  g_autoptr (InfKeypair) host = inf_keypair_generate ();
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_autoptr (InfLeaseOutputs) sent = inf_record_new (&inf_lease_outputs_type);
  g_autoptr (InfLeaseOutputs) got = NULL;
  g_autoptr (GError) error = NULL;

  memset (sent->lease_id, 3, sizeof sent->lease_id);
  add_output (sent, "sum.txt");
  add_output (sent, "a/b.txt");
  got = send_outputs (sent);
  g_assert_cmpmem (got->lease_id, 16, sent->lease_id, 16);
  g_assert_cmpuint (got->files->files->len, ==, 2);
  g_assert_cmpstr (((InfTreeEntry *)got->files->files->pdata[0])->path, ==, "a/b.txt");
  g_assert_cmpuint (got->files->n_missing, ==, 0);

  g_autoptr (GBytes) bytes = inf_lease_outputs_sign (sent, host);
  g_assert_null (inf_lease_outputs_verify (bytes, inf_keypair_get_public_key (other), &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_outputs_too_many_for_a_message_need_a_list (void)
{
  g_autoptr (InfLeaseOutputs) sent = inf_record_new (&inf_lease_outputs_type);
  g_autoptr (InfLeaseOutputs) largest = NULL;
  g_autoptr (InfLeaseOutputs) got = NULL;

  for (guint i = 0; inf_file_list_fits_message (sent->files); i++)
    {
      g_autofree char *path = g_strdup_printf ("%u", i);
      add_output (sent, path);
    }
  g_ptr_array_set_size (sent->files->files, (int)sent->files->files->len - 1);
  largest = send_outputs (sent);
  g_assert_cmpuint (largest->files->files->len, ==, sent->files->files->len);

  memset (sent->list.id.bytes, 7, sizeof sent->list.id.bytes);
  sent->list.size_bytes = 1234;
  got = send_outputs (sent);
  g_assert_cmpmem (&got->list, sizeof got->list, &sent->list, sizeof sent->list);
  g_assert_cmpuint (got->files->files->len, ==, 0);
}

static void
test_channel_headers_round_trip (void)
{
  InfNetHeader net = { { 2 }, 1, 40000, 3, 5000 };

  g_autoptr (InfNetHeader) got_net = round_trip (&inf_net_header_type, &net, NULL);
  g_assert_cmpmem (got_net->job_id, 16, net.job_id, 16);
  g_assert_cmpuint (got_net->source_index, ==, 1);
  g_assert_cmpuint (got_net->destination_index, ==, 3);
  g_assert_cmpuint (got_net->source_port, ==, 40000);
  g_assert_cmpuint (got_net->destination_port, ==, 5000);
}

static void
test_channel_headers_reject_invalid_endpoints (void)
{
  static const InfNetHeader bad[]
      = { { { 0 }, 0, 1, 2, 1 }, { { 0 }, 1, 1, 0, 1 },
          { { 0 }, 2, 1, 2, 1 }, { { 0 }, 1, 1, INF_MAX_PARTICIPANTS + 1, 1 },
          { { 0 }, 1, 0, 2, 1 }, { { 0 }, 1, 1, 2, 0 } };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    assert_invalid (&inf_net_header_type, &bad[i]);
}

static void
test_status_and_usage_are_bounded (void)
{
  const InfLeaseUsage invalid[]
      = { { -2, 0 }, { 0, -2 }, { G_MAXINT64, 0 }, { 0, G_MAXINT64 }, { 0, 0, G_MAXINT64 } };
  InfLeaseStatus half = { .progress = 0.5, .text = (char *)"two\nlines" };
  g_autoptr (InfLeaseStatus) status = round_trip (&inf_lease_status_type, &half, NULL);

  g_assert_cmpstr (status->text, ==, "two lines");
  assert_invalid (&inf_lease_status_type,
                  &(InfLeaseStatus){ .progress = g_ascii_strtod ("nan", NULL) });
  for (guint i = 0; i < G_N_ELEMENTS (invalid); i++)
    assert_invalid (&inf_lease_usage_type, &invalid[i]);
}

static void
test_pack_request_needs_ascending_indexes (void)
{
  g_autoptr (GArray) indexes = g_array_new (FALSE, TRUE, sizeof (guint32));
  InfPackRequest request = { .indexes = indexes };

  assert_invalid (&inf_pack_request_type, &request);
  g_array_set_size (indexes, INF_PACK_MAX_FILES);
  assert_invalid (&inf_pack_request_type, &request);
  for (guint32 i = 0; i < indexes->len; i++)
    g_array_index (indexes, guint32, i) = i;
  InfPackRequest *got = round_trip (&inf_pack_request_type, &request, NULL);
  g_assert_cmpuint (got->indexes->len, ==, INF_PACK_MAX_FILES);
  inf_record_unref (got);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-messages/prepare", test_prepare_round_trip);
  g_test_add_func ("/job-messages/prepare/list", test_prepare_names_a_list);
  g_test_add_func ("/job-messages/prepare/inconsistent", test_prepare_rejects_inconsistent_fields);
  g_test_add_func ("/job-messages/control", test_control_round_trips);
  g_test_add_func ("/job-messages/progress", test_progress_round_trip);
  g_test_add_func ("/job-messages/stopped", test_stopped_reply_has_reason);
  g_test_add_func ("/job-messages/id-size", test_refuses_ids_of_another_size);
  g_test_add_func ("/job-messages/outputs", test_outputs_are_signed_by_their_host);
  g_test_add_func ("/job-messages/outputs/many", test_outputs_too_many_for_a_message_need_a_list);
  g_test_add_func ("/job-messages/channels", test_channel_headers_round_trip);
  g_test_add_func ("/job-messages/channels/ends", test_channel_headers_reject_invalid_endpoints);
  g_test_add_func ("/job-messages/status-and-usage-are-bounded", test_status_and_usage_are_bounded);
  g_test_add_func ("/job-messages/software", test_pack_request_needs_ascending_indexes);
  return g_test_run ();
}
