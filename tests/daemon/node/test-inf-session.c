#include "daemon/node/inf-session.h"

#include "common/inf-tree.h"
#include "daemon/node/inf-settings-file.h"
#include "discovery/identity/inf-owned-id.h"
#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-voucher.h"
#include "tests/common/fake-disk.h"
#include "tests/grid/lease/inf-market-fixture.h"

#include <fcntl.h>
#include <string.h>
#include <unistd.h>

/* Tests a session that is alone in its grid, so the node is the submitter of its own leases. */

/* Large enough that hashing takes longer than one main loop iteration. */
#define OUTPUT_SIZE_BYTES (128 << 20)
#define CALL_TIMEOUT_MS 20000

typedef struct
{
  char *dir;
  InfMachine machine;
  InfSettings settings;
  InfSandboxSupport report;
  InfStorage *storage;
  InfSessionParts parts;
  InfSession *session;
  InfPeerId self;
  InfPublicKey key;
} Fixture;

static char *
in_dir (Fixture *fixture, const char *name)
{
  return g_build_filename (fixture->dir, name, NULL);
}

static void
make_parts (Fixture *fixture)
{
  InfSessionParts *parts = &fixture->parts;
  g_autofree char *ledger = in_dir (fixture, "ledger.db");

  parts->storage = fixture->storage = inf_storage_open (fixture->dir, NULL);
  parts->keypair = inf_keypair_generate ();
  parts->membership = inf_membership_create_grid (parts->keypair, NULL, "solo", "oak", NULL,
                                                  g_get_real_time (), NULL);
  parts->machine = &fixture->machine;
  parts->settings = &fixture->settings;
  parts->ledger = inf_ledger_open (ledger, parts->keypair, NULL);
  parts->resources = inf_usage_monitor_new (fixture->dir, NULL);
  parts->gpus = inf_gpu_pool_new ();
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = NULL;

  fixture->dir = g_dir_make_tmp ("infinity-session-XXXXXX", NULL);
  inf_machine_init (&fixture->machine);
  g_assert_true (inf_settings_load (&fixture->settings, fixture->dir, NULL));
  fixture->settings.port = 0;
  fixture->settings.hosting = TRUE;
  g_strlcpy (fixture->settings.offers, "true", sizeof fixture->settings.offers);
  fixture->report = (InfSandboxSupport){ .can_sandbox = TRUE };
  fixture->report.open_mpi_version = g_strdup ("4.1.4");
  fixture->machine.report = &fixture->report;
  make_parts (fixture);
  fixture->key = *inf_keypair_get_public_key (fixture->parts.keypair);
  fixture->self = *inf_keypair_get_peer_id (fixture->parts.keypair);
  fixture->session = inf_session_open (&fixture->parts, &error);
  g_assert_no_error (error);
}

/* Tears down the session as a node does when it is disconnected and locked. */
static void
disconnect_and_lock (Fixture *fixture)
{
  InfSessionParts *parts = &fixture->parts;

  g_clear_object (&fixture->session);
  g_clear_object (&parts->gpus);
  g_clear_pointer (&parts->resources, inf_usage_monitor_free);
  g_clear_pointer (&fixture->storage, inf_storage_free);
  g_clear_pointer (&parts->ledger, inf_ledger_close);
  g_clear_pointer (&parts->membership, inf_membership_unref);
  g_clear_pointer (&parts->keypair, inf_keypair_unref);
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  disconnect_and_lock (fixture);
  fixture->machine.report = NULL;
  inf_machine_clear (&fixture->machine);
  g_free (fixture->report.open_mpi_version);
  inf_db_wait_closed ();
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

static void
on_result (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GAsyncResult **ret_result = user_data;

  *ret_result = g_object_ref (result);
}

static void
begin_call (Fixture *fixture, const InfRpcMethod *method, gconstpointer request,
            GAsyncResult **ret_result)
{
  inf_rpc_call_with_timeout_async (fixture->session->context->links, &fixture->self, method,
                                   request, CALL_TIMEOUT_MS, NULL, on_result, ret_result);
}

static gpointer
finish_call (GAsyncResult **result, GError **error)
{
  while (!*result)
    g_main_context_iteration (NULL, TRUE);
  gpointer reply = NULL;
  inf_rpc_call_finish (*result, &reply, error);
  return reply;
}

static gpointer
call (Fixture *fixture, const InfRpcMethod *method, gconstpointer request)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  begin_call (fixture, method, request, &result);
  gpointer reply = finish_call (&result, &error);
  g_assert_no_error (error);
  return reply;
}

static InfLeaseRequest
make_request (Fixture *fixture)
{
  InfLeaseRequest request = {
    .advance_us = INF_LEASE_ADVANCE_US,
    .slots = 1,
    .memory_bytes = 1 << 20,
    .duration_us = 60 * G_USEC_PER_SEC,
    .program = (char *)"true",
    .open_mpi_series = (char *)"4.1",
    .arch = (char *)fixture->machine.arch,
  };

  inf_owned_id_generate (&fixture->self, request.job_id);
  return request;
}

static InfLease *
request_lease (Fixture *fixture, const InfLeaseRequest *request)
{
  g_autoptr (InfLeaseData) reply = call (fixture, &inf_method_lease_request, request);
  InfLease *lease = inf_lease_from_bytes (reply->data, NULL);

  g_assert_nonnull (lease);
  return lease;
}

static InfLease *
take_lease (Fixture *fixture)
{
  const InfLeaseRequest request = make_request (fixture);

  return request_lease (fixture, &request);
}

/* Returns the host's side of a new lease, with its directory created. */
static InfHostLease *
prepare (Fixture *fixture, InfLease *lease)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();

  memcpy (prepare->lease_id, terms->lease_id, sizeof prepare->lease_id);
  memcpy (prepare->job_id, terms->job_id, sizeof prepare->job_id);
  for (guint i = 1; i <= 2; i++)
    g_ptr_array_add (prepare->participants, inf_participant_new (i, &fixture->key, i - 1));
  prepare->own_index = 2;
  prepare->program_kind = INF_PROGRAM_INSTALLED;
  fixture_set_text (&prepare->program_name, "true");
  prepare->memory_bytes = terms->memory_bytes;
  prepare->time_limit_us = 60 * G_USEC_PER_SEC;
  inf_record_unref (call (fixture, &inf_method_lease_prepare, prepare));
  return inf_lease_table_lookup (fixture->session->host->leases, terms->lease_id);
}

static void
leave_output (InfHostLease *lease)
{
  g_autofree char *dir = inf_host_lease_dup_job_path (lease);
  g_autofree char *path = g_build_filename (dir, "output", NULL);
  int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);

  g_assert_cmpint (ftruncate (fd, OUTPUT_SIZE_BYTES), ==, 0);
  close (fd);
}

static gboolean
is_hashing (Fixture *fixture)
{
  g_autofree char *path = in_dir (fixture, "objects/tmp");
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  return dir && g_dir_read_name (dir);
}

static void
on_gone (gpointer data, GObject *where_it_was)
{
  gboolean *is_gone = data;

  *is_gone = TRUE;
}

/* A lease's worker thread outlives the session, and can still sign with its key. */
static void
test_outputs_are_hashed_while_the_node_disconnects (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLease) lease = take_lease (fixture);
  InfHostLease *held = prepare (fixture, lease);
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;
  gboolean is_gone = FALSE;

  leave_output (held);
  begin_call (fixture, &inf_method_lease_outputs, inf_lease_get_terms (lease)->lease_id, &result);
  while (!is_hashing (fixture))
    g_main_context_iteration (NULL, FALSE);
  g_object_weak_ref (G_OBJECT (held), on_gone, &is_gone);
  disconnect_and_lock (fixture);
  g_assert_false (is_gone);
  while (!is_gone)
    g_main_context_iteration (NULL, TRUE);
  g_autoptr (InfLeaseData) reply = finish_call (&result, &error);
  g_assert_no_error (error);
  g_autoptr (InfLeaseOutputs) outputs
      = inf_lease_outputs_verify (reply->data, &fixture->key, &error);
  g_assert_no_error (error);
  g_assert_cmpuint (outputs->files->files->len, ==, 1);
}

static void
on_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  gboolean *is_stopped = user_data;

  *is_stopped = TRUE;
}

static void
close_unpaid (Fixture *fixture, InfLease *lease)
{
  call (fixture, &inf_method_lease_close, inf_lease_get_terms (lease)->lease_id);
}

/* The stop timeout is longer than the test's timeout, so waiting for it fails the test. */
static void
test_stops_when_the_last_lease_is_closed (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLease) lease = take_lease (fixture);
  gboolean is_stopped = FALSE;

  inf_session_stop_async (fixture->session, INF_CAUSE_HOST_SHUTTING_DOWN, 3600 * 1000, FALSE,
                          on_stopped, &is_stopped);
  while (inf_host_admission_get_slots_used (fixture->session->host->admission) > 0)
    g_main_context_iteration (NULL, TRUE);
  g_assert_false (is_stopped);
  close_unpaid (fixture, lease);
  while (!is_stopped)
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpuint (inf_session_count_leases (fixture->session), ==, 0);
}

static void
test_stops_without_waiting_for_absent_submitters (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLease) lease = take_lease (fixture);
  gboolean is_stopped = FALSE;

  inf_session_stop_async (fixture->session, INF_CAUSE_HOST_SHUTTING_DOWN, 20, FALSE, on_stopped,
                          &is_stopped);
  while (!is_stopped)
    g_main_context_iteration (NULL, TRUE);
  g_assert_cmpuint (inf_session_count_leases (fixture->session), ==, 0);
}

/* A submitter that dies before its program starts does not block the slots. */
static void
test_frees_the_slots_of_a_dead_submitter (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLease) lease = take_lease (fixture);
  InfHostService *host_service = fixture->session->host;

  g_assert_cmpuint (inf_host_admission_get_slots_used (host_service->admission), ==, 1);
  g_signal_emit_by_name (fixture->session->gossip, "peer-dead", &fixture->self);
  while (inf_host_admission_get_slots_used (host_service->admission) > 0)
    g_main_context_iteration (NULL, TRUE);
}

static void
test_may_be_closed_while_it_stops (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfLease) lease = take_lease (fixture);
  gboolean is_stopped = FALSE;

  inf_session_stop_async (fixture->session, INF_CAUSE_HOST_SHUTTING_DOWN, 3600 * 1000, FALSE,
                          on_stopped, &is_stopped);
  inf_session_close (fixture->session);
  g_assert_null (fixture->session->host);
  while (!is_stopped)
    g_main_context_iteration (NULL, TRUE);
}

static void
test_failed_start_releases_earlier_services (Fixture *fixture, gconstpointer data)
{
  g_autofree char *invites = in_dir (fixture, "invites");
  g_autoptr (GError) error = NULL;

  g_clear_object (&fixture->session);
  g_assert_no_errno (g_mkdir_with_parents (invites, 0700));
  g_assert_null (inf_session_open (&fixture->parts, &error));
  g_assert_nonnull (error);
  g_assert_no_errno (rmdir (invites));
  fixture->session = inf_session_open (&fixture->parts, NULL);
  g_assert_nonnull (fixture->session);
}

static gboolean
is_dht_open (Fixture *fixture)
{
  g_autoptr (GArray) replicas = inf_dht_list_replicas (fixture->session->dht, "key");

  return replicas->len > 0;
}

/* The test times out if closing the session waits for a database. */
static void
test_closes_while_the_disk_is_stalled (Fixture *fixture, gconstpointer data)
{
  while (!is_dht_open (fixture))
    g_main_context_iteration (NULL, TRUE);
  fake_disk_set (&fake_disk.is_stopped, TRUE);
  g_clear_object (&fixture->session);
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  fixture->session = inf_session_open (&fixture->parts, NULL);
  g_assert_nonnull (fixture->session->chat);
}

static void
assert_call_fails (Fixture *fixture, const InfRpcMethod *method, gconstpointer request, int code)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  begin_call (fixture, method, request, &result);
  g_assert_null (finish_call (&result, &error));
  g_assert_error (error, INF_ERROR, code);
}

/* Returns: (transfer full): the key of a new member that is offline */
static InfKeypair *
add_member (Fixture *fixture, const char *name)
{
  InfKeypair *keypair = inf_keypair_generate ();
  g_autoptr (InfCertificate) certificate
      = inf_membership_issue (fixture->parts.membership, inf_keypair_get_public_key (keypair), name,
                              TRUE, g_get_real_time (), NULL);

  g_assert_nonnull (certificate);
  return keypair;
}

static GBytes *
sign_note (Fixture *fixture, InfKeypair *principal, gint64 lifetime_us)
{
  return inf_standby_note_sign (principal, &fixture->self, g_get_real_time () + lifetime_us);
}

static void
test_standby_pays_for_its_own_slots (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  g_autoptr (GBytes) note = sign_note (fixture, ash, G_TIME_SPAN_HOUR);
  InfLeaseRequest request = make_request (fixture);

  request.note = note;
  request.max_price_ucredits = G_MAXINT64;
  g_autoptr (InfLease) lease = request_lease (fixture, &request);
  InfHostLease *held = prepare (fixture, lease);
  g_assert_cmpuint (inf_lease_get_terms (lease)->price_ucredits, >, 0);
  g_assert_cmpstr (inf_host_lease_get_submitter_name (held), ==, "ash");
  g_assert_false (inf_host_lease_has_tenant (held, &fixture->self));
  g_assert_false (inf_host_lease_has_tenant (held, inf_keypair_get_peer_id (ash)));
  const InfPeerId shown = inf_tenant_find_principal (fixture->parts.membership,
                                                     &inf_host_lease_get_tenant (held)->id);
  g_assert_true (inf_peer_id_equal (&shown, inf_keypair_get_peer_id (ash)));

  g_autoptr (InfPairRecord) record = NULL;
  close_unpaid (fixture, lease);
  g_assert_true (inf_ledger_get_income (fixture->parts.ledger, &fixture->self, &record, NULL));
  g_assert_cmpuint (record->leases->len, ==, 0);
}

static void
test_refuses_invalid_notes (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  g_autoptr (InfKeypair) outsider = inf_keypair_generate ();
  g_autoptr (GBytes) expired = sign_note (fixture, ash, -1);
  g_autoptr (GBytes) foreign = sign_note (fixture, outsider, G_TIME_SPAN_HOUR);
  g_autoptr (GBytes) garbage = g_bytes_new_static ("note", 4);
  GBytes *notes[] = { expired, foreign, garbage };
  InfLeaseRequest request = make_request (fixture);

  request.max_price_ucredits = G_MAXINT64;
  for (guint i = 0; i < G_N_ELEMENTS (notes); i++)
    {
      request.note = notes[i];
      assert_call_fails (fixture, &inf_method_lease_request, &request, INF_ERROR_REFUSED);
      assert_call_fails (fixture, &inf_method_slots_wait,
                         &(InfSlotReservation){ 1, 1, G_MAXUINT32, notes[i] }, INF_ERROR_REFUSED);
    }
}

static void
test_standby_waits_apart_from_its_own_jobs (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  g_autoptr (GBytes) note = sign_note (fixture, ash, G_TIME_SPAN_HOUR);
  const InfSlotReservation for_ash = { 1, INF_LEASE_MAX_SLOTS, G_MAXUINT32, note };
  const InfSlotReservation own = { 2, 1, G_MAXUINT32 };
  g_autoptr (InfSlotOffer) first = call (fixture, &inf_method_slots_wait, &for_ash);
  g_autoptr (InfSlotOffer) second = call (fixture, &inf_method_slots_wait, &own);

  g_assert_cmpuint (first->share, >, 0);
  g_assert_cmpuint (second->share, ==, 0);
}

/* Returns: (transfer none): a free lease of @payer, which cannot connect to request one */
static InfHostLease *
add_lease_of (Fixture *fixture, InfKeypair *payer, gint64 advance_us)
{
  const InfPeerId *payer_id = inf_keypair_get_peer_id (payer);
  const InfTenant tenant = inf_tenant_make (payer_id, payer_id);
  InfLeaseTerms terms = fixture_terms (payer, fixture->parts.keypair, 0);

  terms.advance_us = advance_us;
  terms.expires_unix_us = terms.signed_unix_us + INF_LEASE_MARGIN_US + G_TIME_SPAN_HOUR;
  g_autoptr (InfLease) lease = inf_lease_sign (&terms, fixture->parts.keypair);
  InfHostLease *held
      = inf_host_lease_new (fixture->session->context, lease, &tenant, "ash", NULL, NULL);
  inf_lease_table_add (fixture->session->host->leases, held);
  return held;
}

static void
test_reader_may_follow_and_stop_only (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  InfHostLease *held = add_lease_of (fixture, ash, INF_LEASE_MAX_ADVANCE_US);
  const guint8 *id = inf_host_lease_get_terms (held)->lease_id;
  g_autoptr (GBytes) ticket = inf_lease_ticket_sign (ash, id, &fixture->self);
  InfLeaseFollowers *followers = inf_host_lease_get_parts (held)->followers;
  InfLeasePayload payment = { .payload = ticket, .funded_ms = 1 };
  InfLeaseExtension extension = { .duration_us = 1 };
  InfLeaseStop stop = { .reason = (char *)"" };
  InfLeaseFollow follow = { 0 };

  memcpy (payment.lease_id, id, INF_LEASE_ID_SIZE_BYTES);
  memcpy (extension.lease_id, id, INF_LEASE_ID_SIZE_BYTES);
  memcpy (stop.lease_id, id, INF_LEASE_ID_SIZE_BYTES);
  memcpy (follow.lease_id, id, INF_LEASE_ID_SIZE_BYTES);
  assert_call_fails (fixture, &inf_method_lease_stop, &stop, INF_ERROR_NOT_FOUND);
  call (fixture, &inf_method_lease_admit, &(InfLeaseData){ ticket });
  assert_call_fails (fixture, &inf_method_lease_pay, &payment, INF_ERROR_NOT_FOUND);
  assert_call_fails (fixture, &inf_method_lease_extend, &extension, INF_ERROR_NOT_FOUND);
  assert_call_fails (fixture, &inf_method_lease_check, id, INF_ERROR_NOT_FOUND);
  call (fixture, &inf_method_lease_release, inf_host_lease_get_terms (held)->job_id);
  call (fixture, &inf_method_lease_close, id);
  g_assert_true (inf_host_lease_holds_slots (held));

  inf_record_unref (call (fixture, &inf_method_lease_stop, &stop));
  g_assert_cmpint (inf_host_lease_get_state (held), ==, INF_HOST_LEASE_STOPPED);
  inf_record_unref (call (fixture, &inf_method_lease_follow, &follow));
  g_assert_true (inf_peer_id_equal (inf_lease_followers_get_latest (followers), &fixture->self));
}

static void
test_refuses_a_ticket_of_another_signer (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  InfHostLease *held = add_lease_of (fixture, ash, INF_LEASE_MAX_ADVANCE_US);
  g_autoptr (GBytes) ticket = inf_lease_ticket_sign (
      fixture->parts.keypair, inf_host_lease_get_terms (held)->lease_id, &fixture->self);

  assert_call_fails (fixture, &inf_method_lease_admit, &(InfLeaseData){ ticket },
                     INF_ERROR_NOT_FOUND);
}

static void
test_only_prepaid_leases_have_readers (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfKeypair) ash = add_member (fixture, "ash");
  InfHostLease *held = add_lease_of (fixture, ash, INF_LEASE_ADVANCE_US);
  g_autoptr (GBytes) ticket
      = inf_lease_ticket_sign (ash, inf_host_lease_get_terms (held)->lease_id, &fixture->self);

  assert_call_fails (fixture, &inf_method_lease_admit, &(InfLeaseData){ ticket },
                     INF_ERROR_NOT_FOUND);
}

static void
test_late_reader_may_download_listed_outputs (Fixture *fixture, gconstpointer data)
{
  InfLeaseRequest request = make_request (fixture);
  const InfPeerId reader = { { 9 } };
  InfStore *store = fixture->storage->store;
  InfObjectId object;

  request.advance_us = INF_LEASE_MAX_ADVANCE_US;
  g_autoptr (InfLease) lease = request_lease (fixture, &request);
  const guint8 *id = inf_lease_get_terms (lease)->lease_id;
  g_autofree char *dir = inf_host_lease_dup_job_path (prepare (fixture, lease));
  g_autofree char *path = g_build_filename (dir, "output", NULL);
  g_assert_true (g_file_set_contents (path, "42", -1, NULL));
  inf_sha256_of_data ("42", 2, object.bytes);
  inf_record_unref (call (fixture, &inf_method_lease_outputs, id));
  g_assert_false (inf_store_is_granted (store, &object, &reader));

  g_autoptr (GBytes) bytes = inf_lease_ticket_sign (fixture->parts.keypair, id, &reader);
  g_autoptr (InfLeaseTicket) ticket = inf_lease_ticket_verify (bytes, &reader, NULL);
  g_assert_true (inf_lease_table_admit (fixture->session->host->leases, ticket));
  g_assert_true (inf_store_is_granted (store, &object, &reader));
}

static void
test_held_copies_reduce_the_space_for_jobs (Fixture *fixture, gconstpointer data)
{
  InfHostDisk *disk = fixture->session->host->leases->disk;
  g_autoptr (InfLease) lease = take_lease (fixture);
  InfHostLease *held = inf_lease_table_lookup (fixture->session->host->leases,
                                               inf_lease_get_terms (lease)->lease_id);

  inf_host_disk_set_held_bytes (disk, inf_host_disk_get_limit (disk) - 100);
  g_assert_true (inf_host_disk_make_space (disk, held, 100, NULL));
  g_assert_false (inf_host_disk_make_space (disk, held, 101, NULL));
  inf_host_disk_set_held_bytes (disk, 0);
  g_assert_true (inf_host_disk_make_space (disk, held, 101, NULL));
}

#define ADD(name, function)                                                                        \
  g_test_add ("/session/" name, Fixture, NULL, set_up, function, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  fake_disk_install ();
  ADD ("outputs-are-hashed-while-the-node-disconnects",
       test_outputs_are_hashed_while_the_node_disconnects);
  ADD ("standby-pays-for-its-own-slots", test_standby_pays_for_its_own_slots);
  ADD ("refuses-invalid-notes", test_refuses_invalid_notes);
  ADD ("standby-waits-apart-from-its-own-jobs", test_standby_waits_apart_from_its_own_jobs);
  ADD ("reader-may-follow-and-stop-only", test_reader_may_follow_and_stop_only);
  ADD ("refuses-a-ticket-of-another-signer", test_refuses_a_ticket_of_another_signer);
  ADD ("only-prepaid-leases-have-readers", test_only_prepaid_leases_have_readers);
  ADD ("late-reader-may-download-listed-outputs", test_late_reader_may_download_listed_outputs);
  ADD ("held-copies-reduce-the-space-for-jobs", test_held_copies_reduce_the_space_for_jobs);
  ADD ("stops-when-the-last-lease-is-closed", test_stops_when_the_last_lease_is_closed);
  ADD ("frees-the-slots-of-a-dead-submitter", test_frees_the_slots_of_a_dead_submitter);
  ADD ("stops-without-waiting-for-absent-submitters",
       test_stops_without_waiting_for_absent_submitters);
  ADD ("may-be-closed-while-it-stops", test_may_be_closed_while_it_stops);
  ADD ("failed-start-releases-earlier-services", test_failed_start_releases_earlier_services);
  ADD ("closes-while-the-disk-is-stalled", test_closes_while_the_disk_is_stalled);
  return g_test_run ();
}
