#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "grid/lease/inf-job-messages.h"

#include <string.h>

/* Checks that each message round-trips and that decoders reject malformed messages. */

static const char *const addresses[] = { "192.0.2.1:7848", "[2001:db8::1]:7848", NULL };

static void
fill_prepare (InfLeasePrepare *prepare)
{
  InfPublicKey keys[3] = { { { 1 } }, { { 2 } }, { { 3 } } };

  inf_lease_prepare_init (prepare);
  InfListedFile *input = inf_file_list_add (prepare->files, "numbers.txt", INF_LISTED_FILE);
  memset (prepare->lease_id, 7, sizeof prepare->lease_id);
  memset (prepare->job_id, 8, sizeof prepare->job_id);
  for (guint i = 0; i < 3; i++)
    g_ptr_array_add (prepare->participants,
                     inf_lease_participant_new (i + 1, &keys[i], addresses, i == 0 ? 0 : 2));
  prepare->own_index = 3;
  prepare->program_kind = INF_PROGRAM_OWN;
  prepare->program_name = g_strdup ("a.out");
  prepare->program_path = g_strdup ("bin/a.out");
  memset (prepare->program.sha256, 9, sizeof prepare->program.sha256);
  prepare->program.size_bytes = 12345;
  memset (input->object.sha256, 10, sizeof input->object.sha256);
  input->object.size_bytes = 1;
  prepare->shares_folder = TRUE;
  prepare->memory_bytes = 1 << 20;
  prepare->time_limit_us = 60 * G_USEC_PER_SEC;
}

static void
test_prepare_round_trip (void)
{
  g_auto (InfLeasePrepare) sent;
  g_auto (InfLeasePrepare) got;
  g_autoptr (GError) error = NULL;

  fill_prepare (&sent);
  g_autoptr (GBytes) bytes = inf_lease_prepare_encode (&sent);
  inf_lease_prepare_init (&got);
  inf_lease_prepare_clear (&got);
  g_assert_true (inf_lease_prepare_decode (&got, bytes, &error));
  g_autoptr (GBytes) reencoded = inf_lease_prepare_encode (&got);

  g_assert_true (g_bytes_equal (bytes, reencoded));
  const InfLeaseParticipant *third = got.participants->pdata[2];
  InfPeerId id;
  inf_peer_id_of_key (&third->public_key, &id);
  g_assert_true (inf_peer_id_equal (&id, &third->peer_id));
  g_assert_cmpstrv (third->addresses, addresses);
  g_assert_cmpuint (got.files->files->len, ==, 1);
  g_assert_true (got.shares_folder);
}

static void
test_prepare_names_a_list (void)
{
  g_auto (InfLeasePrepare) sent;
  g_auto (InfLeasePrepare) got;
  g_autoptr (GError) error = NULL;

  fill_prepare (&sent);
  memset (sent.list.sha256, 7, sizeof sent.list.sha256);
  sent.list.size_bytes = 1234;
  sent.list_content_bytes = 99;
  g_autoptr (GBytes) bytes = inf_lease_prepare_encode (&sent);
  inf_lease_prepare_init (&got);
  inf_lease_prepare_clear (&got);
  inf_lease_prepare_decode (&got, bytes, &error);
  g_assert_no_error (error);
  g_assert_cmpmem (&got.list, sizeof got.list, &sent.list, sizeof sent.list);
  g_assert_cmpuint (got.list_content_bytes, ==, 99);
  g_assert_cmpuint (got.files->files->len, ==, 0);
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
  ((InfLeaseParticipant *)prepare->participants->pdata[1])->index = 3;
}

static void
damage_slots (InfLeasePrepare *prepare)
{
  ((InfLeaseParticipant *)prepare->participants->pdata[1])->slots = 0;
}

static void
damage_program (InfLeasePrepare *prepare)
{
  g_free (prepare->program_name);
  prepare->program_name = g_strdup ("../a.out");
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
  memset (prepare->program.sha256, 0, sizeof prepare->program.sha256);
}

static void
damage_input (InfLeasePrepare *prepare)
{
  InfListedFile *input = prepare->files->files->pdata[0];

  g_free (input->path);
  input->path = g_strdup ("/etc/passwd");
}

static void
damage_clash (InfLeasePrepare *prepare)
{
  inf_file_list_add_copy (prepare->files, prepare->files->files->pdata[0]);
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
      = { damage_index,   damage_far_index,     damage_order,       damage_slots,
          damage_program, damage_content,       damage_input,       damage_clash,
          damage_limit,   damage_launcher_only, damage_working_dir, damage_shared_path };

  for (guint i = 0; i < G_N_ELEMENTS (damages); i++)
    {
      g_auto (InfLeasePrepare) sent;
      InfLeasePrepare got = { .own_index = 42 };
      g_autoptr (GError) error = NULL;
      fill_prepare (&sent);
      damages[i](&sent);
      g_autoptr (GBytes) bytes = inf_lease_prepare_encode (&sent);
      g_assert_false (inf_lease_prepare_decode (&got, bytes, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
      g_assert_cmpuint (got.own_index, ==, 42);
    }
}

static void
test_prepare_rejects_invalid_addresses (void)
{
  static const char *const bad[] = { "example.org:1",   "192.0.2.1", "192.0.2.1:0",
                                     "192.0.2.1:65536", "::1:80",    ":80",
                                     "[192.0.2.1]:80",  "[::1:80",   "" };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      g_auto (InfLeasePrepare) sent;
      InfLeasePrepare got;
      g_autoptr (GError) error = NULL;
      fill_prepare (&sent);
      InfLeaseParticipant *one = sent.participants->pdata[0];
      g_free (one->addresses[0]);
      one->addresses[0] = g_strdup (bad[i]);
      g_autoptr (GBytes) bytes = inf_lease_prepare_encode (&sent);
      g_assert_false (inf_lease_prepare_decode (&got, bytes, &error));
      g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
    }
}

static void
test_control_round_trips (void)
{
  g_autoptr (GBytes) voucher = g_bytes_new_static ("voucher", 7);
  InfLeasePayload pay = { .lease_id = { 1, 2, 3 }, .payload = voucher };
  InfLeasePaid paid = { .accepted_ucredits = 77, .paid_for_us = 2000000 }, got_paid;
  InfLeaseStop stop = { .lease_id = { 4 }, .reason = (char *)"cancelled" };
  g_auto (InfLeasePayload) got_pay;
  g_auto (InfLeaseStop) got_stop;
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  inf_lease_payload_init (&got_pay);
  inf_lease_stop_init (&got_stop);
  g_autoptr (GBytes) one = inf_lease_payload_encode (&pay, INF_KIND_LEASE_PAY);
  g_assert_true (inf_lease_payload_decode (&got_pay, one, INF_KIND_LEASE_PAY, NULL));
  g_assert_cmpmem (got_pay.lease_id, 16, pay.lease_id, 16);
  g_assert_true (g_bytes_equal (got_pay.payload, voucher));
  InfLeasePayload other;
  g_assert_false (inf_lease_payload_decode (&other, one, INF_KIND_LEASE_CLOSE, NULL));

  g_autoptr (GBytes) two = inf_lease_paid_encode (&paid);
  g_assert_true (inf_lease_paid_decode (&got_paid, two, NULL));
  g_assert_cmpuint (got_paid.accepted_ucredits, ==, 77);
  g_assert_cmpint (got_paid.paid_for_us, ==, 2000000);

  g_autoptr (GBytes) three = inf_lease_stop_encode (&stop);
  g_assert_true (inf_lease_stop_decode (&got_stop, three, NULL));
  g_assert_cmpstr (got_stop.reason, ==, "cancelled");

  g_autoptr (GBytes) four = inf_lease_ref_encode (stop.lease_id, INF_KIND_LEASE_CHECK);
  g_assert_true (inf_lease_ref_decode (id, four, INF_KIND_LEASE_CHECK, NULL));
  g_assert_cmpmem (id, 16, stop.lease_id, 16);
}

static void
test_progress_round_trip (void)
{
  const InfLeaseProgress progress = { .done_bytes = 3, .size_bytes = 10, .rate = 2 };
  const InfLeaseProgress beyond = { .done_bytes = 11, .size_bytes = 10 };
  g_autoptr (GBytes) bytes = inf_lease_progress_encode (&progress);
  g_autoptr (GBytes) impossible = inf_lease_progress_encode (&beyond);
  g_autoptr (GError) error = NULL;
  InfLeaseProgress got;

  g_assert_true (inf_lease_progress_decode (&got, bytes, NULL));
  g_assert_cmpmem (&got, sizeof got, &progress, sizeof progress);
  g_assert_false (inf_lease_progress_decode (&got, impossible, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
}

static void
test_stopped_reply_has_reason (void)
{
  g_autoptr (GBytes) bill = g_bytes_new_static ("bill", 4);
  InfLeaseStopped by_host = { .lease_id = { 5 }, .bill = bill, .reason = (char *)"too\nlarge" };
  InfLeaseStopped by_submitter = { .lease_id = { 6 }, .bill = bill };
  g_auto (InfLeaseStopped) got_by_host, got_by_submitter;

  inf_lease_stopped_init (&got_by_host);
  inf_lease_stopped_init (&got_by_submitter);
  g_autoptr (GBytes) one = inf_lease_stopped_encode (&by_host);
  g_assert_true (inf_lease_stopped_decode (&got_by_host, one, NULL));
  g_assert_cmpmem (got_by_host.lease_id, 16, by_host.lease_id, 16);
  g_assert_true (g_bytes_equal (got_by_host.bill, bill));
  g_assert_cmpstr (got_by_host.reason, ==, "too large");

  g_autoptr (GBytes) two = inf_lease_stopped_encode (&by_submitter);
  g_assert_true (inf_lease_stopped_decode (&got_by_submitter, two, NULL));
  g_assert_null (got_by_submitter.reason);
}

static void
test_refuses_ids_of_another_size (void)
{
  g_autoptr (GBytes) bytes = inf_wire_encode (
      INF_KIND_LEASE_CHECK, g_variant_new ("(@ay)", inf_wire_variant_from_data ("12345678", 8)));
  guint8 id[INF_LEASE_ID_SIZE_BYTES] = { 42 };
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_lease_ref_decode (id, bytes, INF_KIND_LEASE_CHECK, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_INVALID);
  g_assert_cmpuint (id[0], ==, 42);
}

static void
add_output (InfLeaseOutputs *outputs, const char *path)
{
  memset (inf_file_list_add (outputs->files, path, INF_LISTED_FILE)->object.sha256, 5,
          INF_SHA256_SIZE_BYTES);
}

/* Returns @sent after encoding and decoding it. */
static InfLeaseOutputs
send_outputs (const InfLeaseOutputs *sent)
{
  g_autoptr (InfKeypair) host = inf_keypair_generate ();
  g_autoptr (GBytes) bytes = inf_lease_outputs_encode (sent, host);
  g_autoptr (GError) error = NULL;
  InfLeaseOutputs got;

  g_assert_cmpuint (g_bytes_get_size (bytes), <, 4 * 1024 * 1024);
  inf_lease_outputs_decode (&got, bytes, inf_keypair_get_public_key (host), &error);
  g_assert_no_error (error);
  return got;
}

static void
test_outputs_are_signed_by_their_host (void)
{
  g_autoptr (InfKeypair) host = inf_keypair_generate ();
  g_autoptr (InfKeypair) other = inf_keypair_generate ();
  g_auto (InfLeaseOutputs) sent;
  g_auto (InfLeaseOutputs) got;
  InfLeaseOutputs none;
  g_autoptr (GError) error = NULL;

  inf_lease_outputs_init (&sent);
  memset (sent.lease_id, 3, sizeof sent.lease_id);
  add_output (&sent, "sum.txt");
  add_output (&sent, "a/b.txt");
  got = send_outputs (&sent);
  g_assert_cmpmem (got.lease_id, 16, sent.lease_id, 16);
  g_assert_cmpuint (got.files->files->len, ==, 2);
  g_assert_cmpstr (((InfListedFile *)got.files->files->pdata[0])->path, ==, "a/b.txt");
  g_assert_cmpuint (got.files->n_missing, ==, 0);

  g_autoptr (GBytes) bytes = inf_lease_outputs_encode (&sent, host);
  g_assert_false (
      inf_lease_outputs_decode (&none, bytes, inf_keypair_get_public_key (other), &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_outputs_too_many_for_a_message_need_a_list (void)
{
  g_auto (InfLeaseOutputs) sent;
  g_auto (InfLeaseOutputs) largest;
  g_auto (InfLeaseOutputs) got;

  inf_lease_outputs_init (&sent);
  for (guint i = 0; inf_file_list_fits_message (sent.files); i++)
    {
      g_autofree char *path = g_strdup_printf ("%u", i);
      add_output (&sent, path);
    }
  g_ptr_array_set_size (sent.files->files, (int)sent.files->files->len - 1);
  largest = send_outputs (&sent);
  g_assert_cmpuint (largest.files->files->len, ==, sent.files->files->len);

  memset (sent.list.sha256, 7, sizeof sent.list.sha256);
  sent.list.size_bytes = 1234;
  got = send_outputs (&sent);
  g_assert_cmpmem (&got.list, sizeof got.list, &sent.list, sizeof sent.list);
  g_assert_cmpuint (got.files->files->len, ==, 0);
}

static void
test_channel_headers_round_trip (void)
{
  InfNetHeader net = { { 2 }, 1, 40000, 3, 5000 }, got_net;

  g_autoptr (GBytes) two = inf_net_header_encode (&net);
  g_assert_true (inf_net_header_decode (&got_net, two, NULL));
  g_assert_cmpmem (got_net.job_id, 16, net.job_id, 16);
  g_assert_cmpuint (got_net.source_index, ==, 1);
  g_assert_cmpuint (got_net.destination_index, ==, 3);
  g_assert_cmpuint (got_net.source_port, ==, 40000);
  g_assert_cmpuint (got_net.destination_port, ==, 5000);
}

static void
test_channel_headers_reject_invalid_endpoints (void)
{
  static const InfNetHeader bad[] = { { { 0 }, 0, 2, 1 },
                                      { { 0 }, 1, 0, 1 },
                                      { { 0 }, 2, 2, 1 },
                                      { { 0 }, 1, 252, 1 },
                                      { { 0 }, 1, 2, 0 } };

  for (guint i = 0; i < G_N_ELEMENTS (bad); i++)
    {
      InfNetHeader got;
      g_autoptr (GBytes) bytes = inf_net_header_encode (&bad[i]);
      g_assert_false (inf_net_header_decode (&got, bytes, NULL));
    }
}

static void
test_status_and_usage_are_bounded (void)
{
  const InfLeaseUsage invalid[] = { { -2, 0 }, { 0, -2 }, { G_MAXINT64, 0 }, { 0, G_MAXINT64 } };
  InfLeaseStatus sent = { .progress = 0.5, .text = (char *)"two\nlines" };
  g_autoptr (GBytes) good = inf_lease_status_encode (&sent);
  g_auto (InfLeaseStatus) status = { 0 };
  InfLeaseUsage usage;

  g_assert_true (inf_lease_status_decode (&status, good, NULL));
  g_assert_cmpstr (status.text, ==, "two lines");
  sent.progress = g_ascii_strtod ("nan", NULL);
  g_autoptr (GBytes) bad = inf_lease_status_encode (&sent);
  g_assert_false (inf_lease_status_decode (&status, bad, NULL));
  for (guint i = 0; i < G_N_ELEMENTS (invalid); i++)
    {
      g_autoptr (GBytes) bytes = inf_lease_usage_encode (&invalid[i]);
      g_assert_false (inf_lease_usage_decode (&usage, bytes, NULL));
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/job-messages/prepare", test_prepare_round_trip);
  g_test_add_func ("/job-messages/prepare/list", test_prepare_names_a_list);
  g_test_add_func ("/job-messages/prepare/inconsistent", test_prepare_rejects_inconsistent_fields);
  g_test_add_func ("/job-messages/prepare/addresses", test_prepare_rejects_invalid_addresses);
  g_test_add_func ("/job-messages/control", test_control_round_trips);
  g_test_add_func ("/job-messages/progress", test_progress_round_trip);
  g_test_add_func ("/job-messages/stopped", test_stopped_reply_has_reason);
  g_test_add_func ("/job-messages/id-size", test_refuses_ids_of_another_size);
  g_test_add_func ("/job-messages/outputs", test_outputs_are_signed_by_their_host);
  g_test_add_func ("/job-messages/outputs/many", test_outputs_too_many_for_a_message_need_a_list);
  g_test_add_func ("/job-messages/channels", test_channel_headers_round_trip);
  g_test_add_func ("/job-messages/channels/ends", test_channel_headers_reject_invalid_endpoints);
  g_test_add_func ("/job-messages/status-and-usage-are-bounded", test_status_and_usage_are_bounded);
  return g_test_run ();
}
