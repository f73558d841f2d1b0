#include "grid/submit/lease/inf-lease-client-private.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/credits/inf-ledger-core-time.h"
#include "grid/lease/inf-voucher.h"
#include "grid/submit/plan/inf-job-planner.h"

/* Closes a lease on the submitter's side: determines the final amount, records it in the ledger,
 * and notifies the host. */

#define RECORD_RETRY_MS 1000

/* Returns whether the host sent a correctly signed bill for this lease. */
static gboolean
read_bill (InfLeaseClient *self, InfBill *ret_bill)
{
  g_autoptr (GError) error = NULL;

  if (!self->bill)
    return FALSE;
  if (inf_bill_verify (ret_bill, self->bill, self->lease, &error))
    return TRUE;
  g_warning ("%s sent an invalid bill: %s", self->host_name, error->message);
  return FALSE;
}

/* @bill: (nullable): the verified bill */
static guint64
decide_amount (InfLeaseClient *self, const InfBill *bill)
{
  const InfPublicKey *payer = &inf_lease_get_terms (self->lease)->submitter;

  /* A salvaged job has counted its own lease before. */
  if (self->is_foreign
      && inf_public_key_equal (payer, inf_keypair_get_public_key (self->context->keypair)))
    return 0;
  /* The job only shows what the other node pays. */
  if (self->is_foreign)
    return bill ? bill->amount_ucredits : inf_lease_client_get_spent_ucredits (self);
  /* A host that has stopped without a bill never got a voucher, and accepts none now. If it lies,
   * its record corrects the ledger. */
  if (self->is_stopped && !self->bill)
    return 0;
  return inf_bill_get_payable_ucredits (bill, self->signed_ucredits);
}

/* A free lease, such as one on the submitter's own machine, has no payment to record. */
static gboolean
record_settlement (InfLeaseClient *self, guint64 *ret_paid_ucredits, GError **error)
{
  InfBill bill;
  gboolean has_bill = read_bill (self, &bill);
  guint64 amount_ucredits = decide_amount (self, has_bill ? &bill : NULL);
  /* No payment limits the time that a free lease's bill can claim. */
  guint64 limit_ms = (guint64)inf_lease_get_time_limit_us (self->lease) / 1000;
  guint64 served_ms = has_bill ? MIN (bill.served_ms, limit_ms) : self->payments.served_ms;

  if (!inf_job_context_is_guest (self->context))
    inf_ledger_count_used_time (self->context->ledger, inf_lease_get_terms (self->lease), served_ms,
                                g_get_real_time ());
  if (inf_lease_get_terms (self->lease)->price_ucredits > 0 && !self->is_foreign
      && !inf_ledger_settle_paid (self->context->ledger, inf_lease_client_get_lease_id (self),
                                  amount_ucredits, g_get_real_time (), error))
    return FALSE;
  *ret_paid_ucredits = amount_ucredits;
  return TRUE;
}

static void
on_closed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  InfLeaseClient *self = g_task_get_source_object (task);
  g_autoptr (GError) error = NULL;

  if (!inf_lease_client_take_reply (task, result, NULL))
    return;
  if (inf_lease_get_terms (self->lease)->price_ucredits > 0
      && !inf_ledger_settlement_confirmed (self->context->ledger,
                                           inf_lease_client_get_lease_id (self), &error))
    g_warning ("%s", error->message);
  g_task_return_boolean (task, TRUE);
}

static void settle (GTask *task);

static void
retry_settle (gpointer user_data)
{
  g_autoptr (GTask) task = user_data;

  settle (task);
}

static void
settle (GTask *task)
{
  InfLeaseClient *self = g_task_get_source_object (task);
  guint64 *amount = g_task_get_task_data (task);
  GError *error = NULL;

  if (!record_settlement (self, amount, &error))
    {
      if (g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE) && inf_db_is_disk_full ())
        {
          g_error_free (error);
          g_timeout_add_once (RECORD_RETRY_MS, retry_settle, g_object_ref (task));
        }
      else
        g_task_return_error (task, error);
      return;
    }
  if (self->is_foreign)
    g_task_return_boolean (task, TRUE);
  else
    inf_lease_client_call (g_object_ref (task), &inf_method_lease_close,
                           inf_lease_client_get_lease_id (self), on_closed);
}

static void
on_stopped_to_close (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (GTask) task = user_data;
  g_autoptr (GError) error = NULL;

  if (inf_lease_client_call_finish (INF_LEASE_CLIENT (source), result, &error))
    settle (task);
  else
    g_task_return_error (task, g_steal_pointer (&error));
}

/**
 * inf_lease_client_close_async:
 * @client: a client that holds a lease, in any state
 *
 * Stops the lease if necessary, records the final payment, and notifies the host. Completes when
 * the host confirms. An unconfirmed payment stays in the ledger and is sent again later.
 */
void
inf_lease_client_close_async (InfLeaseClient *client, GAsyncReadyCallback callback,
                              gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (client, NULL, callback, user_data);

  g_task_set_task_data (task, g_new0 (guint64, 1), g_free);
  /* Only the host can close a lease of this node. */
  if (!client->is_foreign)
    client->is_kept = FALSE;
  if (client->bill || !(client->is_restored || client->payments.schedule.covers_ms > 0))
    settle (task);
  else
    inf_lease_client_stop_async (client, "the job has finished", 0, on_stopped_to_close,
                                 g_steal_pointer (&task));
}

/**
 * inf_lease_client_close_finish:
 * @ret_paid_ucredits: (out): the final amount; unchanged on failure
 * @error: set if the settlement could not be recorded or sent
 */
gboolean
inf_lease_client_close_finish (InfLeaseClient *client, GAsyncResult *result,
                               guint64 *ret_paid_ucredits, GError **error)
{
  guint64 *amount = g_task_get_task_data (G_TASK (result));

  if (!g_task_propagate_boolean (G_TASK (result), error))
    return FALSE;
  *ret_paid_ucredits = *amount;
  return TRUE;
}

/* Enters a free lease in the ledger after all, so that `lease.close` is sent when the host returns.
 * The program would otherwise run until its time limit. */
static void
remember_free_lease (InfLeaseClient *self)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  InfLedgerEscrow escrow
      = { .host = *inf_lease_client_get_host_id (self), .name = self->host_name };

  if (terms->price_ucredits > 0 || terms->advance_us <= INF_LEASE_ADVANCE_US || self->is_foreign)
    return;
  memcpy (escrow.lease_id, terms->lease_id, sizeof escrow.lease_id);
  memcpy (escrow.job_id, terms->job_id, sizeof escrow.job_id);
  if (inf_ledger_escrow (self->context->ledger, &escrow, 1, g_get_real_time (), NULL))
    inf_ledger_settle_paid (self->context->ledger, escrow.lease_id, 0, g_get_real_time (), NULL);
}

/**
 * inf_lease_client_close_locally:
 * @ret_paid_ucredits: (out): the final amount, which is the amount last promised to the host
 * @error: an error from the ledger
 *
 * Closes the lease without contacting the host.
 */
gboolean
inf_lease_client_close_locally (InfLeaseClient *client, guint64 *ret_paid_ucredits, GError **error)
{
  inf_lease_client_stop_paying (client);
  remember_free_lease (client);
  return record_settlement (client, ret_paid_ucredits, error);
}

/**
 * inf_lease_client_decline:
 * @client: must hold a lease for which no credits were reserved
 *
 * Declines the lease without waiting for a reply. If the message is lost, the lease expires.
 */
void
inf_lease_client_decline (InfLeaseClient *client)
{
  inf_lease_client_release (client->context, &client->host_id,
                            inf_lease_client_get_lease_id (client));
}

/**
 * inf_lease_client_release:
 *
 * Like inf_lease_client_decline(), for a lease that has no client because it was granted too late.
 */
void
inf_lease_client_release (const InfJobContext *context, const InfPeerId *host,
                          const guint8 id[INF_LEASE_ID_SIZE_BYTES])
{
  inf_rpc_call_async (context->links, host, &inf_method_lease_close, id, NULL, NULL, NULL);
}

/**
 * inf_lease_client_release_unknown:
 *
 * Like inf_lease_client_decline(), for a request whose reply was lost. The host finds the lease, if
 * any, by @job_id.
 */
void
inf_lease_client_release_unknown (const InfJobContext *context, const InfPeerId *host,
                                  const guint8 job_id[INF_JOB_ID_SIZE_BYTES])
{
  inf_rpc_call_async (context->links, host, &inf_method_lease_release, job_id, NULL, NULL, NULL);
}
