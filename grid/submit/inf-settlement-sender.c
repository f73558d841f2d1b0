#include "grid/submit/inf-settlement-sender.h"

#include "common/inf-backoff.h"
#include "common/inf-base32.h"
#include "common/inf-error.h"
#include "grid/submit/lease/inf-lease-client.h"

#include <string.h>

#define OVERDUE_CHECK_INTERVAL_S 3600
/* This node may have been away itself, so a host gets this long to send an overdue bill. */
#define LAST_CALL_US (10 * G_TIME_SPAN_SECOND)

static const InfBackoff backoff
    = { .first_us = 2 * G_TIME_SPAN_SECOND, .factor = 2, .max_us = 30 * G_TIME_SPAN_SECOND };

struct _InfSettlementSender
{
  GObject parent;

  InfJobContext *context;
  InfJobStore *job_store;
  InfJobQueue *jobs; /* weak; NULL until its jobs have resumed */
  guint retry_timer;
  guint n_retries;
  guint overdue_timer;
  gint64 last_call_end_us; /* 0 unless a bill is overdue */
};

G_DEFINE_FINAL_TYPE (InfSettlementSender, inf_settlement_sender, G_TYPE_OBJECT)

static void
inf_settlement_sender_finalize (GObject *object)
{
  InfSettlementSender *self = INF_SETTLEMENT_SENDER (object);

  g_clear_handle_id (&self->retry_timer, g_source_remove);
  g_clear_handle_id (&self->overdue_timer, g_source_remove);
  g_clear_weak_pointer (&self->jobs);
  inf_job_store_unref (self->job_store);
  inf_job_context_unref (self->context);
  G_OBJECT_CLASS (inf_settlement_sender_parent_class)->finalize (object);
}

static void
inf_settlement_sender_class_init (InfSettlementSenderClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_settlement_sender_finalize;
  /* Gets an #InfLedgerEscrow, and returns whether a guest's job still needs its lease. */
  g_signal_new ("is-in-use", INF_TYPE_SETTLEMENT_SENDER, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_BOOLEAN, 1, G_TYPE_POINTER);
}

static void
inf_settlement_sender_init (InfSettlementSender *self)
{
}

static void send_all_to (InfSettlementSender *self, const InfPeerId *peer_id);

static gboolean
on_retry_timer (gpointer user_data)
{
  InfSettlementSender *self = user_data;

  self->retry_timer = 0;
  send_all_to (self, NULL);
  return G_SOURCE_REMOVE;
}

/* A timer is needed because a host may restart without gossip noticing, or be unreachable just
 * after it rejoins. */
static void
send_later (InfSettlementSender *self)
{
  if (self->retry_timer > 0)
    return;
  self->retry_timer = inf_backoff_add_timeout (&backoff, &self->n_retries, on_retry_timer, self);
}

/* A settlement that is being resent. */
typedef struct
{
  InfSettlementSender *sender;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
} Sending;

static void
on_sent (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Sending *sending = user_data;
  g_autoptr (GError) error = NULL;

  if (!inf_rpc_call_finish (result, NULL, &error)
      || !inf_ledger_settlement_confirmed (sending->sender->context->ledger, sending->lease_id,
                                           &error))
    {
      g_debug ("cannot send a settlement: %s", error->message);
      /* If the host refused for a reason other than a full disk, retry only when it reconnects. */
      if (inf_error_is_unreachable (error)
          || g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT)
          || g_error_matches (error, INF_ERROR, INF_ERROR_TOO_LARGE))
        send_later (sending->sender);
    }
  g_object_unref (sending->sender);
  g_free (sending);
}

static void
send_settlement (InfSettlementSender *self, const InfLedgerSettlement *settlement)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &settlement->host);
  Sending *sending;

  if (!info)
    return;
  sending = g_new0 (Sending, 1);
  sending->sender = g_object_ref (self);
  memcpy (sending->lease_id, settlement->lease_id, sizeof sending->lease_id);
  inf_rpc_call_async (self->context->links, &settlement->host, &inf_method_lease_close,
                      settlement->lease_id, NULL, on_sent, sending);
}

static gboolean
is_peer_alive (InfSettlementSender *self, const InfPeerId *peer_id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, peer_id);

  return info && (info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT);
}

/* Returns: (nullable): the host of @job (nullable) that granted the lease with @terms */
static InfJobHost *
find_host (const InfJob *job, const InfLeaseTerms *terms)
{
  g_autoptr (GPtrArray) hosts = job ? inf_job_list_leased_hosts (job) : NULL;

  for (guint i = 0; hosts && i < hosts->len; i++)
    {
      InfJobHost *host = hosts->pdata[i];

      if (memcmp (host->lease_id, terms->lease_id, sizeof host->lease_id) == 0)
        return host;
    }
  return NULL;
}

/* Returns: (nullable): the current run of @job that hosts know as @run_id */
static InfRun *
find_run (const InfJob *job, const guint8 *run_id)
{
  for (guint i = 0; i < job->runs->len; i++)
    {
      InfRun *run = job->runs->pdata[i];

      if (memcmp (run->id, run_id, sizeof run->id) == 0)
        return run;
    }
  return NULL;
}

/* Returns: (transfer full) (nullable) */
static InfJob *
get_job (InfSettlementSender *self, const InfLeaseTerms *terms)
{
  g_autofree char *id = inf_base32_encode (terms->job_id, sizeof terms->job_id);
  g_autofree char *payer_id = inf_job_store_dup_payer_id (self->job_store, id);

  return self->jobs ? inf_job_queue_get (self->jobs, payer_id, NULL) : NULL;
}

static gboolean
is_bill_overdue (const InfLeaseTerms *terms)
{
  return terms->expires_unix_us < g_get_real_time () - INF_PAIR_BILL_TIMEOUT_US;
}

/* Replaces the job's estimate with the amount that was booked. If the host may still send a bill,
 * its voucher continues to count toward the job's maximum cost. */
static void
record_late_payment (InfSettlementSender *self, const InfLeaseTerms *terms, guint64 paid_ucredits,
                     gboolean may_bill)
{
  g_autoptr (InfJob) job = get_job (self, terms);
  InfJobHost *host = find_host (job, terms);

  if (!host)
    return;
  InfRun *run = find_run (job, terms->job_id);
  inf_job_remove_missing_bill (job, host);
  if (may_bill)
    host->spent_ucredits = paid_ucredits;
  else
    inf_job_host_set_paid (host, paid_ucredits);
  if (run)
    inf_job_store_put_run (self->job_store, job, run, NULL);
  inf_job_store_put (self->job_store, job, NULL);
  g_signal_emit_by_name (self->jobs, "job-changed", job);
}

/* Pays the last cost that the host reported, and refunds the rest. If the host ever returns, its
 * record corrects the ledger.
 * @published: (nullable): the host's record in the DHT. It has precedence, because the other nodes
 * compute this node's balance from it */
static void
settle_without_bill (InfSettlementSender *self, const InfLeaseTerms *terms,
                     const InfPairRecord *published)
{
  g_autoptr (InfJob) job = get_job (self, terms);
  const InfJobHost *host = find_host (job, terms);
  guint64 paid_ucredits = host ? host->spent_ucredits : 0;
  g_autoptr (GError) error = NULL;

  if (published && !inf_running_total_covers (published->total, terms->number))
    paid_ucredits = 0;
  for (guint i = 0; published && i < published->leases->len; i++)
    {
      const InfPairLease *lease = published->leases->pdata[i];

      if (lease->number == terms->number)
        paid_ucredits = lease->served_ucredits;
    }
  if (inf_ledger_settle_paid (self->context->ledger, terms->lease_id, paid_ucredits,
                              g_get_real_time (), &error))
    record_late_payment (self, terms, paid_ucredits, is_bill_overdue (terms));
  else
    g_warning ("cannot refund a prepayment: %s", error->message);
}

typedef struct
{
  InfSettlementSender *sender;
  InfLease *lease;
} Overdue;

static void
on_record_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Overdue *overdue = user_data;
  g_autoptr (InfSettlementSender) self = overdue->sender;
  g_autoptr (InfLease) lease = overdue->lease;
  const InfLeaseTerms *terms = inf_lease_get_terms (lease);
  g_autoptr (GPtrArray) escrows
      = self->jobs ? inf_ledger_list_escrows (self->context->ledger, NULL) : NULL;
  g_autoptr (InfPairRecord) published = NULL;

  inf_pair_read_finish (result, &published);
  /* The lease may have been settled meanwhile. */
  for (guint i = 0; escrows && i < escrows->len; i++)
    if (memcmp (((InfLedgerEscrow *)escrows->pdata[i])->lease_id, terms->lease_id,
                sizeof terms->lease_id)
        == 0)
      settle_without_bill (self, terms, published);
}

static void
settle_overdue (InfSettlementSender *self, InfLease *lease, const InfPeerId *host)
{
  InfDht *dht = inf_pair_sync_get_dht (self->context->pair_sync);
  g_autofree char *key = inf_pair_make_key (inf_keypair_get_peer_id (self->context->keypair), host);

  if (!dht)
    return;
  const Overdue overdue = { g_object_ref (self), inf_lease_ref (lease) };
  inf_dht_get_async (dht, key, on_record_read, g_memdup2 (&overdue, sizeof overdue));
}

/* The job's cost changes together with the ledger, because the host may not confirm the payment. */
static void
on_abandoned_stopped (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfSettlementSender) self = user_data;
  InfLeaseClient *client = INF_LEASE_CLIENT (source);
  const InfLeaseTerms *terms = inf_lease_get_terms (inf_lease_client_get_lease (client));
  InfLedgerSettlement settlement = { .host = *inf_lease_client_get_host_id (client) };
  g_autoptr (GError) error = NULL;
  guint64 paid_ucredits;

  if (inf_lease_client_call_finish (client, result, &error)
      && inf_lease_client_close_locally (client, &paid_ucredits, &error))
    {
      record_late_payment (self, terms, paid_ucredits, FALSE);
      memcpy (settlement.lease_id, terms->lease_id, sizeof settlement.lease_id);
      send_settlement (self, &settlement);
      return;
    }
  /* The host has lost the lease. */
  if (inf_error_is_not_found (error))
    settle_without_bill (self, terms, NULL);
  send_later (self);
}

static gboolean
is_used_by_guest (InfSettlementSender *self, const InfLedgerEscrow *held)
{
  gboolean is_in_use = FALSE;

  g_signal_emit_by_name (self, "is-in-use", held, &is_in_use);
  return is_in_use;
}

static gboolean
is_abandoned (InfSettlementSender *self, const InfLedgerEscrow *held)
{
  InfJobRunner *runner = inf_job_queue_find_runner (self->jobs, held->job_id);
  const InfJobHost *host = runner ? inf_run_get_host (runner->driver->run, &held->host) : NULL;

  if (is_used_by_guest (self, held))
    return FALSE;
  if (!runner)
    {
      /* A run that is suspended for a shutdown has no runner either. */
      g_autofree char *id = inf_base32_encode (held->job_id, sizeof held->job_id);
      g_autoptr (GError) error = NULL;
      g_autofree char *payer_id = inf_job_store_dup_payer_id (self->job_store, id);
      g_autoptr (InfJob) job = inf_job_queue_get (self->jobs, payer_id, &error);

      return job ? !find_run (job, held->job_id) : inf_error_is_not_found (error);
    }
  return !host || host->lease == INF_JOB_LEASE_CLOSED
         || memcmp (host->lease_id, held->lease_id, sizeof held->lease_id) != 0;
}

/* Stops and settles the prepaid leases that their jobs gave up while the host was unreachable. */
static void
close_abandoned (InfSettlementSender *self, const InfPeerId *peer_id)
{
  g_autoptr (GPtrArray) escrows
      = self->jobs ? inf_ledger_list_escrows (self->context->ledger, NULL) : NULL;
  gint64 now_us = g_get_monotonic_time ();
  gboolean is_last_call = FALSE;

  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];

      if (!held->lease || held->signed_ucredits == 0
          || (peer_id && !inf_peer_id_equal (&held->host, peer_id)) || !is_abandoned (self, held))
        continue;
      g_autoptr (InfLease) lease = inf_lease_from_bytes (held->lease, NULL);
      const InfLeaseTerms *terms = lease ? inf_lease_get_terms (lease) : NULL;
      if (!terms)
        continue;
      if (is_bill_overdue (terms))
        {
          if (self->last_call_end_us == 0)
            self->last_call_end_us = now_us + LAST_CALL_US;
          if (now_us >= self->last_call_end_us)
            {
              settle_overdue (self, lease, &held->host);
              continue;
            }
          is_last_call = TRUE;
        }
      /* #InfPrepayment closes the lease of a standby. */
      if (terms->slots == 0)
        continue;
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->context->gossip, &held->host);
      if (!info || !(peer_id || is_peer_alive (self, &held->host)))
        continue;
      g_autoptr (InfLeaseClient) client = inf_lease_client_new_held (
          self->context, &terms->host, "a host", lease, held->signed_ucredits);
      inf_lease_client_stop_async (client, "the job has finished", 0, on_abandoned_stopped,
                                   g_object_ref (self));
    }
  if (is_last_call)
    send_later (self);
  else if (!peer_id)
    self->last_call_end_us = 0;
}

static gboolean
on_overdue_timer (gpointer user_data)
{
  close_abandoned (user_data, NULL);
  return G_SOURCE_CONTINUE;
}

/* Resends unconfirmed `lease.close` calls to @peer_id, or to all live hosts if @peer_id is NULL. */
static void
send_all_to (InfSettlementSender *self, const InfPeerId *peer_id)
{
  g_autoptr (GPtrArray) settlements = inf_ledger_list_settlements (self->context->ledger, NULL);

  for (guint i = 0; settlements && i < settlements->len; i++)
    {
      const InfLedgerSettlement *settlement = settlements->pdata[i];
      if (peer_id ? inf_peer_id_equal (&settlement->host, peer_id)
                  : is_peer_alive (self, &settlement->host))
        send_settlement (self, settlement);
    }
  close_abandoned (self, peer_id);
}

/* Resends unconfirmed `lease.close` calls when a host connects. A host that restarts within seconds
 * is never declared dead, so the new connection is the only sign of the restart. */
static void
on_link_up (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  send_all_to (user_data, peer_id);
}

static void
on_peer_joined (InfGossip *gossip, const InfPeerId *peer_id, gpointer user_data)
{
  InfSettlementSender *self = user_data;

  self->n_retries = 0;
  send_all_to (self, peer_id);
}

static gboolean
has_settlements (InfSettlementSender *self)
{
  g_autoptr (GPtrArray) settlements = inf_ledger_list_settlements (self->context->ledger, NULL);

  return settlements && settlements->len > 0;
}

static void
on_run_ended (InfJobQueue *jobs, const InfRun *run, InfSettlementSender *self)
{
  gboolean lacks_bill = FALSE;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];

      lacks_bill |= host->contact != INF_JOB_CONTACT_OK || host->promised_ucredits > 0;
    }
  if (lacks_bill || has_settlements (self))
    send_later (self);
}

/**
 * inf_settlement_sender_new:
 * @jobs: the jobs whose leases may leave settlements unconfirmed
 */
InfSettlementSender *
inf_settlement_sender_new (InfJobContext *context, InfJobStore *job_store, InfJobQueue *jobs)
{
  InfSettlementSender *self = g_object_new (INF_TYPE_SETTLEMENT_SENDER, NULL);

  self->context = inf_job_context_ref (context);
  self->job_store = inf_job_store_ref (job_store);
  self->overdue_timer = g_timeout_add_seconds (OVERDUE_CHECK_INTERVAL_S, on_overdue_timer, self);
  g_signal_connect_object (context->gossip, "peer-joined", G_CALLBACK (on_peer_joined), self, 0);
  g_signal_connect_object (context->links, "link-up", G_CALLBACK (on_link_up), self, 0);
  inf_settlement_sender_watch (self, jobs);
  return self;
}

/* Also settles what the runs of @jobs leave. */
void
inf_settlement_sender_watch (InfSettlementSender *self, InfJobQueue *jobs)
{
  g_signal_connect_object (jobs, "run-ended", G_CALLBACK (on_run_ended), self, 0);
}

/* The ledger does not save the cost of an unsettled lease, but its job does. */
static void
restore_accrual (InfSettlementSender *self, const InfLeaseTerms *terms)
{
  g_autoptr (InfJob) job = get_job (self, terms);
  const InfJobHost *host = find_host (job, terms);
  InfLedgerAccrual accrual = { .amount_ucredits = host ? host->spent_ucredits : 0 };

  memcpy (accrual.lease_id, terms->lease_id, sizeof accrual.lease_id);
  inf_ledger_accrue (self->context->ledger, &accrual);
}

static void
settle_if_orphaned (InfSettlementSender *self, const InfLedgerEscrow *held, InfLease *lease)
{
  g_autoptr (GError) error = NULL;
  guint64 paid_ucredits;

  if (inf_lease_get_terms (lease)->slots == 0
      || inf_job_queue_find_runner (self->jobs, held->job_id) || is_used_by_guest (self, held))
    return;
  g_autoptr (InfLeaseClient) client = inf_lease_client_new_held (
      self->context, &inf_lease_get_terms (lease)->host, "a host", lease, held->signed_ucredits);
  if (inf_lease_client_is_prepaid (client)
      || inf_lease_client_close_locally (client, &paid_ucredits, &error))
    send_later (self);
  else
    g_warning ("cannot refund the credits reserved for a lost job: %s", error->message);
}

/**
 * inf_settlement_sender_settle_orphans:
 * @jobs: must have resumed its jobs
 *
 * Closes credit reservations (escrows) that belong to a finished or unknown job. They can remain
 * after a power failure or file damage, because the ledger and the job store are separate files.
 */
void
inf_settlement_sender_settle_orphans (InfSettlementSender *self, InfJobQueue *jobs)
{
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (self->context->ledger, NULL);

  g_set_weak_pointer (&self->jobs, jobs);
  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];
      g_autoptr (InfLease) lease = held->lease ? inf_lease_from_bytes (held->lease, NULL) : NULL;

      if (!lease)
        continue;
      restore_accrual (self, inf_lease_get_terms (lease));
      settle_if_orphaned (self, held, lease);
    }
}

/* Closes the leases under a guest's @standby_lease that its jobs no longer need. */
void
inf_settlement_sender_settle_guest (InfSettlementSender *self, InfLease *standby_lease)
{
  const guint8 *id = inf_lease_get_terms (standby_lease)->lease_id;
  g_autoptr (GPtrArray) escrows
      = self->jobs ? inf_ledger_list_escrows (self->context->ledger, NULL) : NULL;

  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];

      if (!held->lease || memcmp (held->listed_job, id, sizeof held->listed_job) != 0)
        continue;
      g_autoptr (InfLease) lease = inf_lease_from_bytes (held->lease, NULL);
      if (lease)
        settle_if_orphaned (self, held, lease);
    }
  if (escrows)
    close_abandoned (self, NULL);
}
