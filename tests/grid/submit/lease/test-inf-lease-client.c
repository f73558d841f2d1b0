#include "common/inf-error.h"
#include "grid/submit/lease/inf-lease-client.h"
#include "tests/discovery/link/link-fixture.h"
#include "tests/grid/lease/inf-market-fixture.h"

/* A submitter against a host that gives the same reply to every request. */

typedef struct
{
  Node *submitter;
  Node *host;
  InfJobContext *context; /* only the fields that these requests need */
  InfLeaseClient *client;
  GBytes *reply;
} Fixture;

static void
on_request (InfLinkCall *call, gpointer user_data)
{
  const Fixture *f = user_data;

  inf_link_call_return (call, f->reply);
}

static void
set_up (Fixture *f, gconstpointer data)
{
  static const InfRpcMethod *const methods[]
      = { &inf_method_lease_request, &inf_method_lease_prepare, &inf_method_lease_check,
          &inf_method_lease_stop };
  g_autoptr (InfLease) lease = fixture_lease (0);

  f->submitter = node_new ();
  f->host = node_new ();
  for (guint i = 0; i < G_N_ELEMENTS (methods); i++)
    inf_links_add_method (f->host->links, methods[i]->name, INF_LINK_METHOD_MEMBERS, on_request, f,
                          NULL);
  f->context = g_atomic_rc_box_new0 (InfJobContext);
  f->context->keypair = f->submitter->keypair;
  f->context->links = f->submitter->links;
  f->client = inf_lease_client_new_held (f->context, inf_keypair_get_public_key (f->host->keypair),
                                         "ash", lease, 0);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  settle_main_context ();
  g_object_unref (f->client);
  node_free (f->submitter);
  node_free (f->host);
  g_atomic_rc_box_release (f->context);
  g_clear_pointer (&f->reply, g_bytes_unref);
}

static GAsyncResult *
await (Waiter *waiter)
{
  wait_until (waiter->result);
  return g_steal_pointer (&waiter->result);
}

static void
assert_invalid (GError **error)
{
  g_assert_error (*error, INF_ERROR, INF_ERROR_INVALID);
  g_clear_error (error);
}

static void
assert_every_request_fails (Fixture *f)
{
  g_autoptr (InfLeaseRequest) request = inf_record_new (&inf_lease_request_type);
  g_autoptr (InfLeasePrepare) prepare = fixture_prepare ();
  g_autoptr (GError) error = NULL;
  Waiter waiter = { 0 };

  inf_lease_client_request_async (f->client, request, NULL, on_result, &waiter);
  g_autoptr (GAsyncResult) requested = await (&waiter);
  g_assert_false (inf_lease_client_call_finish (f->client, requested, &error));
  assert_invalid (&error);

  inf_lease_client_prepare_async (f->client, prepare, NULL, on_result, &waiter);
  g_autoptr (GAsyncResult) prepared = await (&waiter);
  g_assert_false (inf_lease_client_call_finish (f->client, prepared, &error));
  assert_invalid (&error);

  inf_lease_client_check_async (f->client, NULL, on_result, &waiter);
  g_autoptr (GAsyncResult) checked = await (&waiter);
  g_assert_null (inf_lease_client_check_finish (f->client, checked, &error));
  assert_invalid (&error);

  inf_lease_client_stop_async (f->client, "done", 0, on_result, &waiter);
  g_autoptr (GAsyncResult) stopped = await (&waiter);
  g_assert_false (inf_lease_client_call_finish (f->client, stopped, &error));
  assert_invalid (&error);
}

static void
test_empty_replies_are_errors (Fixture *f, gconstpointer data)
{
  assert_every_request_fails (f);
}

static void
test_replies_of_another_kind_are_errors (Fixture *f, gconstpointer data)
{
  f->reply = inf_message_encode (&inf_lease_usage_type, &(InfLeaseUsage){ 0 });
  assert_every_request_fails (f);
}

static void
test_check_reports_the_unreachable_peer (Fixture *f, gconstpointer data)
{
  InfPeerId other = { { 7 } };
  Waiter waiter = { 0 };

  f->reply = inf_message_encode (&inf_lease_checked_type,
                                 &(InfLeaseChecked){ TRUE, other, (char *)"keine\nRoute" });
  inf_lease_client_check_async (f->client, NULL, on_result, &waiter);
  g_autoptr (GAsyncResult) result = await (&waiter);
  const InfLeaseChecked *checked = inf_lease_client_check_finish (f->client, result, NULL);
  g_assert_nonnull (checked);
  g_assert_true (inf_peer_id_equal (&checked->unreachable, &other));
  g_assert_cmpstr (checked->reason, ==, "keine Route");
}

#define ADD(path, func) g_test_add ("/lease-client/" path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("empty-replies", test_empty_replies_are_errors);
  ADD ("replies-of-another-kind", test_replies_of_another_kind_are_errors);
  ADD ("unreachable-peer", test_check_reports_the_unreachable_peer);
  return g_test_run ();
}
