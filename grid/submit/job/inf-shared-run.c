#include "grid/submit/job/inf-shared-run.h"

#include "discovery/identity/inf-owned-id.h"
#include "grid/lease/inf-checkpoint.h"
#include "grid/lease/inf-lease-ticket.h"
#include "grid/lease/inf-price.h"
#include "grid/submit/job/inf-run-private.h"

#include <string.h>

#define MAX_SIGNED_BYTES 1024

static const InfField lease_fields[] = {
  { "lease", INF_BYTES (InfSharedLease, signed_lease), .max = MAX_SIGNED_BYTES },
  { "ticket", INF_BYTES (InfSharedLease, ticket), .max = MAX_SIGNED_BYTES,
    .flags = INF_FIELD_NULLABLE },
  { "spent-ucredits", INF_UINT64 (InfSharedLease, spent_ucredits), .max = INF_UCREDITS_MAX },
};

static gboolean
check_lease (gpointer record, GError **error)
{
  InfSharedLease *self = record;

  g_clear_pointer (&self->lease, inf_lease_unref);
  self->lease = inf_lease_from_bytes (self->signed_lease, error);
  if (!self->lease)
    return FALSE;
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);
  if (terms->slots == 0 || terms->slots > INF_JOB_SPEC_MAX_SLOTS)
    return inf_field_reject (error, "'lease' must have between 1 and %d slots",
                             INF_JOB_SPEC_MAX_SLOTS);
  return TRUE;
}

static void
clear_lease (gpointer record)
{
  g_clear_pointer (&((InfSharedLease *)record)->lease, inf_lease_unref);
}

static const InfRecordType lease_type = { "shared lease", INF_FIELDS (InfSharedLease, lease_fields),
                                          .check = check_lease, .clear = clear_lease };

static const InfField run_fields[] = {
  { "job-id", INF_FIXED_BYTES (InfSharedRun, job_id) },
  { "leases", INF_LIST (InfSharedRun, leases, lease_type), .min = 1,
    .max = INF_JOB_SPEC_MAX_NODES },
  { "limit-us", INF_INT64 (InfSharedRun, limit_us), .min = 1, .max = INF_JOB_SPEC_MAX_TIME_US },
  { "funded-us", INF_INT64 (InfSharedRun, funded_us), .min = 1, .max = INF_JOB_SPEC_MAX_TIME_US },
  { "began-unix-us", INF_INT64 (InfSharedRun, began_unix_us), .max = G_MAXINT64 },
  { "positions", INF_BYTES (InfSharedRun, positions),
    .max = INF_JOB_SPEC_MAX_TASKS * sizeof (guint32), .flags = INF_FIELD_NULLABLE },
  { "allowed", INF_UINT32 (InfSharedRun, n_allowed) },
  { "prior", INF_UINT32 (InfSharedRun, n_prior) },
  { "inputs", INF_RECORD (InfSharedRun, inputs, inf_object_type) },
  { "saved", INF_RECORD (InfSharedRun, saved, inf_object_type) },
  { "first-attempt", INF_UINT32 (InfSharedRun, first_attempt) },
  { "task-values", INF_FIXED_BYTES (InfSharedRun, task_values) },
  { "ended", INF_BOOLEAN (InfSharedRun, has_ended) },
  { "checkpoint", INF_BYTES (InfSharedRun, checkpoint), .max = INF_CHECKPOINT_MAX_SIZE_BYTES,
    .flags = INF_FIELD_NULLABLE },
};

static gboolean
check_run (gpointer record, GError **error)
{
  const InfSharedRun *self = record;
  const InfLeaseTerms *first = inf_shared_run_get_terms (self, 0);
  gsize size_bytes = self->positions ? g_bytes_get_size (self->positions) : 0;

  InfPeerId payer;

  /* Otherwise the run could take the calls that are meant for another node's. */
  inf_peer_id_of_key (&first->submitter, &payer);
  if (!inf_owned_id_belongs_to (first->job_id, &payer))
    return inf_field_reject (error, "'leases' must have a job id of their payer");
  if (size_bytes % sizeof (guint32) != 0
      || MAX (self->n_allowed, self->n_prior) > size_bytes / sizeof (guint32))
    return inf_field_reject (error, "'positions' must list all of the run's tasks");
  for (guint i = 1; i < self->leases->len; i++)
    {
      const InfLeaseTerms *terms = inf_shared_run_get_terms (self, i);

      if (memcmp (terms->job_id, first->job_id, sizeof first->job_id) != 0
          || memcmp (&terms->submitter, &first->submitter, sizeof first->submitter) != 0)
        return inf_field_reject (error, "'leases' must be those of one run");
    }
  return TRUE;
}

const InfRecordType inf_shared_run_type
    = { "shared run", INF_FIELDS (InfSharedRun, run_fields), .check = check_run };

/**
 * inf_shared_run_new:
 * @own: signs the tickets for @reader, unless the run is foreign
 *
 * Returns: (transfer full) (nullable): @run without its lists of files, or %NULL unless it was
 *   launched and still has all its leases
 */
InfSharedRun *
inf_shared_run_new (const InfRun *run, const InfKeypair *own, const InfPeerId *reader)
{
  g_autoptr (InfSharedRun) self = inf_record_new (&inf_shared_run_type);

  if (!run->is_metered || run->state < INF_JOB_RUNNING || run->state > INF_JOB_COLLECTING)
    return NULL;
  memcpy (self->job_id, run->job->id, sizeof self->job_id);
  self->limit_us = run->limit_us;
  self->funded_us = MAX (run->funded_us, 1);
  self->began_unix_us = run->state_times[INF_JOB_RUNNING].began_unix_us;
  self->positions = run->batch.positions ? g_bytes_ref (run->batch.positions) : NULL;
  self->n_allowed = run->batch.n_allowed;
  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfJobHost *host = run->hosts->pdata[i];
      InfSharedLease *lease = inf_record_new (&lease_type);

      g_ptr_array_add (self->leases, lease);
      if (!host->signed_lease)
        return NULL;
      g_bytes_unref (lease->signed_lease);
      lease->signed_lease = g_bytes_ref (host->signed_lease);
      lease->ticket = run->is_foreign ? NULL : inf_lease_ticket_sign (own, host->lease_id, reader);
      if (!check_lease (lease, NULL))
        return NULL;
    }
  return g_steal_pointer (&self);
}

const InfLeaseTerms *
inf_shared_run_get_terms (const InfSharedRun *self, guint index)
{
  return inf_lease_get_terms (((InfSharedLease *)self->leases->pdata[index])->lease);
}

/* Returns whether @self describes @run. */
gboolean
inf_shared_run_is (const InfSharedRun *self, const InfRun *run)
{
  const InfJobHost *first = run->hosts->len > 0 ? run->hosts->pdata[0] : NULL;

  return first
         && memcmp (first->lease_id, inf_shared_run_get_terms (self, 0)->lease_id,
                    sizeof first->lease_id)
                == 0;
}

gboolean
inf_shared_run_is_paid_by (const InfSharedRun *self, const InfPeerId *payer)
{
  InfPeerId id;

  inf_peer_id_of_key (&inf_shared_run_get_terms (self, 0)->submitter, &id);
  return inf_peer_id_equal (&id, payer);
}

/* Returns: (transfer full): the host of the lease at @index, with its cost so far but no lease */
InfJobHost *
inf_shared_run_make_host (const InfSharedRun *self, guint index, InfMembership *membership)
{
  const InfLeaseTerms *terms = inf_shared_run_get_terms (self, index);
  const InfSharedLease *lease = self->leases->pdata[index];
  InfPeerId id;

  inf_peer_id_of_key (&terms->host, &id);
  g_autofree char *short_id = inf_peer_id_to_short (&id);
  const InfMember *member = inf_membership_lookup (membership, &id);
  InfJobHost *host = inf_job_host_new (&id, member ? member->name : short_id, terms->slots,
                                       terms->price_ucredits);
  host->spent_ucredits
      = MIN (lease->spent_ucredits, inf_job_host_get_cost_ucredits (host, self->funded_us));
  return host;
}

/* Returns: (transfer full) (nullable): the batch, unless its tasks are not distinct ones of @array
 */
static InfRun *
new_batch (const InfSharedRun *self, const InfJob *array, const InfPeerId *own_id)
{
  g_autoptr (GArray) positions = g_array_new (FALSE, FALSE, sizeof (guint32));
  g_autofree guint8 *is_listed = g_malloc0 (array->findings->n_tasks);
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  gsize size_bytes;
  gconstpointer data = g_bytes_get_data (self->positions, &size_bytes);

  g_array_append_vals (positions, data, size_bytes / sizeof (guint32));
  for (guint i = 0; i < positions->len; i++)
    {
      guint32 position = g_array_index (positions, guint32, i);

      if (position >= array->findings->n_tasks || is_listed[position])
        return NULL;
      is_listed[position] = TRUE;
    }
  /* The id names files on this node, so another node must not choose it. */
  inf_owned_id_generate (own_id, id);
  InfRun *run
      = inf_run_new_batch (id, array, array->tasks.n_batches + 1, positions, self->limit_us);
  run->batch.n_allowed = self->n_allowed;
  return run;
}

/**
 * inf_shared_run_adopt:
 * @own_id: this node. The run is foreign unless that pays its leases
 *
 * Returns: (transfer full) (nullable): a running run for %INF_JOB_EVENT_ADOPTED, or %NULL if @self
 *   cannot be one of @job
 */
InfRun *
inf_shared_run_adopt (const InfSharedRun *self, const InfJob *job, const InfPeerId *own_id,
                      InfMembership *membership, gint64 unix_us)
{
  g_autoptr (GPtrArray) hosts = inf_record_list_new ();

  if (inf_job_is_array (job) != (self->positions != NULL))
    return NULL;
  g_autoptr (InfRun) run = self->positions ? new_batch (self, job, own_id) : inf_run_new (job);
  if (!run)
    return NULL;
  for (guint i = 0; i < self->leases->len; i++)
    g_ptr_array_add (hosts, inf_shared_run_make_host (self, i, membership));
  run->limit_us = self->limit_us;
  inf_run_set_plan (run, hosts, MIN (self->funded_us, self->limit_us));
  if (run->hosts->len != hosts->len)
    return NULL;

  for (guint i = 0; i < run->hosts->len; i++)
    {
      const InfSharedLease *lease = self->leases->pdata[i];
      InfJobHost *host = run->hosts->pdata[i];

      host->lease = INF_JOB_LEASE_HELD;
      memcpy (host->lease_id, inf_lease_get_terms (lease->lease)->lease_id, sizeof host->lease_id);
      host->signed_lease = g_bytes_ref (lease->signed_lease);
      host->ticket = lease->ticket ? g_bytes_ref (lease->ticket) : NULL;
    }
  memcpy (run->public_id, inf_shared_run_get_terms (self, 0)->job_id, sizeof run->public_id);
  run->is_foreign = !inf_shared_run_is_paid_by (self, own_id);

  /* The two nodes' clocks may differ. */
  InfRunTransition transition
      = { .run = run, .unix_us = CLAMP (self->began_unix_us, job->submitted_unix_us, unix_us) };
  for (InfJobState state = INF_JOB_LEASING; state <= INF_JOB_RUNNING; state++)
    inf_run_transition_enter (&transition, state, 0);
  run->deadline_us = G_MAXINT64;
  run->is_metered = TRUE;
  inf_run_fund (run, run->funded_us);
  return g_steal_pointer (&run);
}
