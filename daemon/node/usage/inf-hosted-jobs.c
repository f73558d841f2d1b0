#include "daemon/node/usage/inf-hosted-jobs.h"

#include "common/inf-base32.h"
#include "grid/credits/inf-ledger-core-time.h"

#include <sodium.h>
#include <string.h>

/* An array keeps its size and state for this long after a batch ends, as another one is likely to
 * follow. */
#define BATCH_GAP_S 10

G_DEFINE_FINAL_TYPE (InfHostedJobs, inf_hosted_jobs, G_TYPE_OBJECT)

static void
free_job (InfHostedJob *job)
{
  g_clear_handle_id (&job->shrink_timer, g_source_remove);
  inf_past_lease_free (job->summary);
  g_ptr_array_unref (job->leases);
  g_free (job->progress_text);
  g_free (job);
}

/* Updates the values that change without a signal: the earnings and the progress. */
void
inf_hosted_job_refresh (InfHostedJob *job)
{
  job->summary->earned_ucredits = job->summary->closed_ucredits;
  for (guint i = 0; i < job->leases->len; i++)
    {
      InfHostLease *lease = job->leases->pdata[i];

      job->summary->earned_ucredits += inf_host_lease_get_earned_ucredits (lease);
      if (*inf_host_lease_get_program (lease))
        inf_set_string (&job->summary->program, g_strdup (inf_host_lease_get_program (lease)));
      if (job->is_array
          && (inf_host_lease_get_progress (lease) < 0 || !inf_host_lease_holds_slots (lease)))
        continue;
      job->progress = inf_host_lease_get_progress (lease);
      inf_set_string (&job->progress_text, g_strdup (inf_host_lease_get_progress_text (lease)));
    }
}

/* Saves @job in the history, unless it never received a program. A running job is recorded as if
 * the node crashed now. */
static void
save (InfHostedJob *job)
{
  g_autoptr (GError) error = NULL;

  inf_hosted_job_refresh (job);
  InfCause went_down = { INF_CAUSE_HOST_WENT_DOWN };
  InfPastLease past = *job->summary;
  past.is_running = job->size.slots > 0;
  if (past.is_running)
    {
      past.end_cause = &went_down;
      past.ended_unix_us = g_get_real_time ();
    }
  if (*past.program && !inf_history_put_lease (job->jobs->history, &past, &error))
    g_warning ("%s", error->message);
}

static void
count_given_time (InfHostLease *lease)
{
  const InfHostLeaseParts *parts = inf_host_lease_get_parts (lease);
  const char *job_name = inf_host_lease_get_job_name (lease);
  gboolean has_name = job_name && *job_name;

  inf_ledger_count_given_time (parts->context->ledger, inf_host_lease_get_terms (lease),
                               inf_host_lease_get_submitter_name (lease),
                               has_name ? job_name : inf_host_lease_get_program (lease),
                               inf_meter_host_get_served_ms (parts->meter, g_get_monotonic_time ()),
                               g_get_real_time ());
}

static gboolean on_gap_over (gpointer user_data);

/* Derives the size and the state of @job from its leases. */
static void
sum_up (InfHostedJob *job, gboolean may_shrink)
{
  InfHostLeaseState active = job->size.slots > 0 ? job->state : INF_HOST_LEASE_SIGNED;
  InfHostLeaseState ended = INF_HOST_LEASE_CLOSED;
  InfHostedSize size = { 0 };

  for (guint i = 0; i < job->leases->len; i++)
    {
      InfHostLease *lease = job->leases->pdata[i];
      const InfLeaseTerms *terms = inf_host_lease_get_terms (lease);

      ended = MIN (ended, inf_host_lease_get_state (lease));
      if (!inf_host_lease_holds_slots (lease))
        continue;
      active = MAX (active, inf_host_lease_get_state (lease));
      size.slots += terms->slots;
      size.memory_bytes += terms->memory_bytes;
      size.price_ucredits += terms->price_ucredits;
    }
  if (may_shrink || size.slots >= job->size.slots)
    {
      g_clear_handle_id (&job->shrink_timer, g_source_remove);
      job->size = size;
    }
  else if (!job->shrink_timer)
    job->shrink_timer = g_timeout_add_seconds (BATCH_GAP_S, on_gap_over, job);
  job->state = job->is_array && job->size.slots > 0 ? active : ended;
  job->summary->slots = MAX (job->summary->slots, size.slots);
  job->summary->price_ucredits = MAX (job->summary->price_ucredits, size.price_ucredits);
}

/* May free @job. */
static void
update (InfHostedJob *job, gboolean may_shrink)
{
  sum_up (job, may_shrink);
  save (job);
  g_signal_emit_by_name (job->jobs, "changed", job);
  if (job->state == INF_HOST_LEASE_CLOSED)
    g_ptr_array_remove (job->jobs->all, job);
}

static gboolean
on_gap_over (gpointer user_data)
{
  InfHostedJob *job = user_data;
  InfHostedJobs *self = job->jobs;

  job->shrink_timer = 0;
  update (job, TRUE);
  g_signal_emit_by_name (self, "shrunk");
  return G_SOURCE_REMOVE;
}

/* An array's id is only a claim, so it must not select a job of another submitter. */
static char *
make_id (InfHostLease *lease)
{
  const char *array_id = inf_host_lease_get_array_id (lease);
  const InfPeerId *submitter = &inf_host_lease_get_tenant (lease)->principal;
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  if (array_id)
    crypto_generichash (id, sizeof id, (const guint8 *)array_id, strlen (array_id),
                        submitter->bytes, sizeof submitter->bytes);
  return inf_base32_encode (array_id ? id : inf_host_lease_get_terms (lease)->lease_id, sizeof id);
}

/* An array that has run here before continues its record. */
static InfHostedJob *
add_job (InfHostedJobs *self, const char *id, InfHostLease *lease)
{
  const InfLeaseTerms *terms = inf_host_lease_get_terms (lease);
  const char *array_id = inf_host_lease_get_array_id (lease);
  InfHostedJob *job = g_new (InfHostedJob, 1);
  InfPastLease *summary = array_id ? inf_history_find_lease (self->history, id) : NULL;

  if (!summary)
    {
      summary = g_new (InfPastLease, 1);
      *summary = (InfPastLease){
        .id = g_strdup (id),
        .job = g_strdup (array_id) ?: inf_base32_encode (terms->job_id, sizeof terms->job_id),
        .submitter = inf_peer_id_to_text (&inf_host_lease_get_tenant (lease)->principal),
        .submitter_name = g_strdup (inf_host_lease_get_submitter_name (lease)),
        .job_name = g_strdup (inf_host_lease_get_job_name (lease)),
        .program = g_strdup (""),
        .slots = terms->slots,
        .since_unix_us = inf_host_lease_get_since_unix_us (lease),
        .price_ucredits = terms->price_ucredits,
      };
    }
  *job = (InfHostedJob){
    .summary = summary,
    .leases = g_ptr_array_new_with_free_func (g_object_unref),
    .submitter = inf_host_lease_get_tenant (lease)->principal,
    .is_array = array_id != NULL,
    .progress = -1,
    .jobs = self,
  };
  g_ptr_array_add (self->all, job);
  return job;
}

/* Returns the job of @lease, or %NULL if the lease is closed and was removed already. */
static InfHostedJob *
note_lease (InfHostedJobs *self, InfHostLease *lease)
{
  g_autofree char *id = make_id (lease);
  InfHostedJob *job = NULL;

  for (guint i = 0; !job && i < self->all->len; i++)
    if (g_str_equal (((InfHostedJob *)self->all->pdata[i])->summary->id, id))
      job = self->all->pdata[i];
  if (!job || !g_ptr_array_find (job->leases, lease, NULL))
    {
      if (inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED)
        return NULL;
      job = job ?: add_job (self, id, lease);
      g_ptr_array_add (job->leases, g_object_ref (lease));
    }
  if (!job->is_array || inf_host_lease_get_ended_unix_us (lease) >= job->summary->ended_unix_us)
    {
      job->summary->ended_unix_us = inf_host_lease_get_ended_unix_us (lease);
      inf_cause_set (&job->summary->end_cause, inf_host_lease_get_end_cause (lease));
    }
  return job;
}

static void
on_lease_changed (InfHostedJobs *self, InfHostLease *lease)
{
  InfHostedJob *job = note_lease (self, lease);

  if (!job)
    return;
  if (!inf_host_lease_holds_slots (lease))
    count_given_time (lease);
  if (job->is_array && inf_host_lease_get_state (lease) == INF_HOST_LEASE_CLOSED)
    {
      guint64 start;
      g_autoptr (GBytes) log = inf_host_lease_read_log (lease, 0, G_MAXSIZE, &start);

      if (lease == job->leases->pdata[0])
        job->log_offset += start + g_bytes_get_size (log);
      job->summary->closed_ucredits += inf_host_lease_get_earned_ucredits (lease);
      g_ptr_array_remove (job->leases, lease);
    }
  update (job, !job->is_array || inf_host_lease_get_end_cause (lease));
}

static void
inf_hosted_jobs_finalize (GObject *object)
{
  g_ptr_array_unref (INF_HOSTED_JOBS (object)->all);
  G_OBJECT_CLASS (inf_hosted_jobs_parent_class)->finalize (object);
}

static void
inf_hosted_jobs_class_init (InfHostedJobsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_hosted_jobs_finalize;
  g_signal_new ("changed", INF_TYPE_HOSTED_JOBS, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL,
                G_TYPE_NONE, 1, G_TYPE_POINTER);
  g_signal_new ("shrunk", INF_TYPE_HOSTED_JOBS, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_hosted_jobs_init (InfHostedJobs *self)
{
  self->all = g_ptr_array_new_with_free_func ((GDestroyNotify)free_job);
}

/* @history must outlive the result. */
InfHostedJobs *
inf_hosted_jobs_new (InfHistory *history)
{
  InfHostedJobs *self = g_object_new (INF_TYPE_HOSTED_JOBS, NULL);

  self->history = history;
  return self;
}

/* @table: (nullable): borrowed until the next call; %NULL while disconnected */
void
inf_hosted_jobs_set_table (InfHostedJobs *self, InfLeaseTable *table)
{
  for (guint i = self->all->len; i-- > 0;)
    if (((InfHostedJob *)self->all->pdata[i])->shrink_timer)
      update (self->all->pdata[i], TRUE);
  g_ptr_array_set_size (self->all, 0);
  if (self->table)
    g_signal_handlers_disconnect_by_data (self->table, self);
  self->table = table;
  if (!table)
    return;
  for (guint i = 0; i < table->all->len; i++)
    note_lease (self, table->all->pdata[i]);
  for (guint i = 0; i < self->all->len; i++)
    sum_up (self->all->pdata[i], TRUE);
  g_signal_connect_object (table, "lease-changed", G_CALLBACK (on_lease_changed), self,
                           G_CONNECT_SWAPPED);
}

/* Updates the given core time, and the records that the running jobs would leave in the history
 * after a crash. */
void
inf_hosted_jobs_save (InfHostedJobs *self)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      InfHostedJob *job = self->all->pdata[i];

      for (guint k = 0; k < job->leases->len; k++)
        count_given_time (job->leases->pdata[k]);
      if (job->size.slots > 0)
        save (job);
    }
}
