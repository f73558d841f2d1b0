#include "common/inf-db.h"
#include "common/inf-tree.h"
#include "discovery/rpc/inf-rpc.h"
#include "tests/common/fake-disk.h"
#include "tests/discovery/link/link-fixture.h"

typedef struct
{
  guint amount;
} Payment;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Payment, inf_record_unref)

static const InfField payment_fields[] = { { "amount", INF_UINT32 (Payment, amount), .max = 10 } };
static const InfRecordType payment_type = { "payment", INF_FIELDS (Payment, payment_fields) };

static const InfRpcMethod ping = { "ping", .timeout_ms = 30000 };
static const InfRpcMethod pay = { "pay", &payment_type, &payment_type, 30000 };
static const InfRpcMethod durable_pay
    = { "pay", &payment_type, &payment_type, 30000, INF_RPC_DURABLE };

typedef struct
{
  Node *client, *server;
  char *dir;
  InfDb *db;
  guint n_payments;
} Fixture;

static void
on_ping (InfRpcCall *call, gpointer request, gpointer user_data)
{
  inf_rpc_return (call, NULL);
}

static void
on_pay (InfRpcCall *call, gpointer request, gpointer user_data)
{
  ((Fixture *)user_data)->n_payments++;
  inf_rpc_return (call, &(Payment){ 2 * ((Payment *)request)->amount });
}

static void
set_up (Fixture *f, gconstpointer served_method)
{
  static const InfDbSchema schema
      = { .label = "list of debts", .sql = "CREATE TABLE debts (amount INTEGER) STRICT;" };

  f->client = node_new ();
  f->server = node_new ();
  f->dir = g_dir_make_tmp ("infinity-rpc-XXXXXX", NULL);
  g_autofree char *path = g_build_filename (f->dir, "debts", NULL);
  f->db = inf_db_open (path, &schema, NULL);
  inf_rpc_add_handler (f->server->links, &ping, on_ping, NULL, NULL);
  inf_rpc_add_handler (f->server->links, served_method, on_pay, f, NULL);
}

static void
tear_down (Fixture *f, gconstpointer data)
{
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  gboolean is_saved = inf_db_wait_saved ();
  g_assert_true (is_saved);
  settle_main_context ();
  inf_db_close (f->db);
  g_assert_true (inf_tree_remove (f->dir, NULL));
  g_free (f->dir);
  node_free (f->client);
  node_free (f->server);
}

static void
start (Fixture *f, const InfRpcMethod *method, guint amount, GAsyncResult **result)
{
  inf_rpc_call_async (f->client->links, f->server->id, method, &(Payment){ amount }, NULL,
                      on_result, result);
}

static void
await_round_trip (Fixture *f)
{
  g_autoptr (GAsyncResult) result = NULL;

  start (f, &ping, 0, &result);
  wait_until (result);
  g_assert_true (inf_rpc_call_finish (result, NULL, NULL));
}

static void
commit_to_stalled_disk (Fixture *f)
{
  await_round_trip (f);
  fake_disk_set (&fake_disk.is_stopped, TRUE);
  g_assert_true (inf_db_run (f->db, "INSERT INTO debts VALUES (1)", NULL));
}

static void
assert_fails (GAsyncResult **result, InfError code)
{
  g_autoptr (GError) error = NULL;

  wait_until (*result);
  g_assert_false (inf_rpc_call_finish (*result, NULL, &error));
  g_assert_error (error, INF_ERROR, (int)code);
  g_clear_object (result);
}

static void
test_validates_both_directions (Fixture *f, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (Payment) reply = NULL;

  start (f, &pay, 11, &result);
  assert_fails (&result, INF_ERROR_INVALID);
  g_assert_cmpuint (f->n_payments, ==, 0);
  start (f, &pay, 6, &result);
  assert_fails (&result, INF_ERROR_INVALID);
  g_assert_cmpuint (f->n_payments, ==, 1);
  start (f, &pay, 5, &result);
  wait_until (result);
  g_assert_true (inf_rpc_call_finish (result, &reply, NULL));
  g_assert_cmpuint (reply->amount, ==, 10);
}

static void
test_request_waits_for_disk (Fixture *f, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;

  commit_to_stalled_disk (f);
  start (f, &durable_pay, 1, &result);
  await_round_trip (f);
  g_assert_cmpuint (f->n_payments, ==, 0);
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  wait_until (result);
  g_assert_cmpuint (f->n_payments, ==, 1);
}

static void
test_reply_waits_for_disk (Fixture *f, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;

  commit_to_stalled_disk (f);
  start (f, &pay, 1, &result);
  wait_until (f->n_payments == 1);
  await_round_trip (f);
  g_assert_null (result);
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  wait_until (result);
}

static void
test_stalled_disk (Fixture *f, gconstpointer data)
{
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();

  commit_to_stalled_disk (f);
  inf_rpc_call_with_timeout_async (f->client->links, f->server->id, &durable_pay, &(Payment){ 1 },
                                   10, NULL, on_result, &result);
  assert_fails (&result, INF_ERROR_TIMED_OUT);
  inf_rpc_call_async (f->client->links, f->server->id, &durable_pay, &(Payment){ 1 }, cancellable,
                      on_result, &result);
  g_cancellable_cancel (cancellable);
  assert_fails (&result, INF_ERROR_CANCELLED);

  /* Durable calls keep their order, so the abandoned ones would arrive before this one. */
  fake_disk_set (&fake_disk.is_stopped, FALSE);
  start (f, &durable_pay, 1, &result);
  wait_until (result);
  g_assert_cmpuint (f->n_payments, ==, 1);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  fake_disk_install ();
  g_test_add ("/rpc/validates-both-directions", Fixture, &pay, set_up,
              test_validates_both_directions, tear_down);
  g_test_add ("/rpc/request-waits-for-disk", Fixture, &pay, set_up, test_request_waits_for_disk,
              tear_down);
  g_test_add ("/rpc/reply-waits-for-disk", Fixture, &durable_pay, set_up, test_reply_waits_for_disk,
              tear_down);
  g_test_add ("/rpc/stalled-disk", Fixture, &pay, set_up, test_stalled_disk, tear_down);
  return g_test_run ();
}
