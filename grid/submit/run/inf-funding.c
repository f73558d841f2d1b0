#include "grid/submit/run/inf-funding.h"

#include "grid/lease/inf-price.h"

#include <string.h>

static const InfLeaseTerms *
get_terms (InfLeaseClient *client)
{
  return inf_lease_get_terms (inf_lease_client_get_lease (client));
}

/* Returns: (transfer full) (element-type InfLedgerEscrow): the credits that the paid leases need */
static GArray *
list_escrows (GPtrArray *clients, gint64 funded_us)
{
  GArray *escrows = g_array_new (FALSE, FALSE, sizeof (InfLedgerEscrow));

  for (guint i = 0; i < clients->len; i++)
    {
      InfLeaseClient *client = clients->pdata[i];
      InfLedgerEscrow escrow = {
        .amount_ucredits
        = inf_price_cost (get_terms (client)->price_ucredits, inf_price_served_ms (funded_us)),
        .lease = inf_lease_get_bytes (inf_lease_client_get_lease (client)),
      };

      memcpy (escrow.lease_id, get_terms (client)->lease_id, sizeof escrow.lease_id);
      if (escrow.amount_ucredits > 0)
        g_array_append_val (escrows, escrow);
    }
  return escrows;
}

gboolean
inf_funding_can_reserve (InfLedger *ledger, GPtrArray *clients, gint64 funded_us, GError **error)
{
  g_autoptr (GArray) escrows = list_escrows (clients, funded_us);

  return inf_ledger_can_raise_escrows (ledger, (InfLedgerEscrow *)(gpointer)escrows->data,
                                       escrows->len, error);
}

gboolean
inf_funding_reserve (InfLedger *ledger, GPtrArray *clients, gint64 funded_us, GError **error)
{
  g_autoptr (GArray) escrows = list_escrows (clients, funded_us);

  return inf_ledger_raise_escrows (ledger, (InfLedgerEscrow *)(gpointer)escrows->data, escrows->len,
                                   g_get_real_time (), error);
}

/* Call this once @run has the new funded time. */
void
inf_funding_renew_vouchers (const InfRun *run, GPtrArray *clients)
{
  for (guint i = 0; i < clients->len; i++)
    inf_lease_client_extend_payment (clients->pdata[i], run->funded_us);
}

/* Funds more of the run's time, if that is due and possible. This only reserves credits and renews
 * the vouchers, because the leases already last until the time limit. */
void
inf_funding_top_up (InfLeaseClients *hosts)
{
  const InfRun *run = hosts->driver->run;
  InfLedger *ledger = hosts->driver->context->ledger;
  gint64 funded_us = 0;
  g_autoptr (GError) error = NULL;

  if (!run->is_foreign && !run->is_kept && run->funded_us < run->limit_us)
    funded_us = inf_run_find_top_up_us (run, inf_job_context_get_balance (hosts->driver->context));
  if (funded_us == 0)
    return;
  g_autoptr (GPtrArray) clients = g_ptr_array_new_with_free_func (g_object_unref);
  for (guint i = 0; i < run->hosts->len; i++)
    {
      InfLeaseClient *client = inf_lease_clients_get_client (hosts, run->hosts->pdata[i]);

      /* A voucher for a lost host would only lock up more credits. */
      if (!client || inf_lease_client_get_outage_us (client) > 0)
        return;
      g_ptr_array_add (clients, g_object_ref (client));
    }
  if (!inf_funding_reserve (ledger, clients, funded_us, &error))
    {
      g_debug ("cannot top up job %s yet: %s", run->job->name, error->message);
      return;
    }
  inf_run_driver_handle (hosts->driver, &(InfJobEvent){ .type = INF_JOB_EVENT_TOPPED_UP,
                                                        .limit_us = (guint64)funded_us });
  inf_funding_renew_vouchers (run, clients);
}
