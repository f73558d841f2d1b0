#include "grid/submit/plan/inf-job-planner.h"

#include "common/inf-credits.h"
#include "grid/submit/plan/inf-job-fit.h"

#include <string.h>

static char *
open_mpi_series (const char *version)
{
  g_auto (GStrv) parts = g_strsplit (version ? version : "", ".", 3);

  if (g_strv_length (parts) < 2)
    return NULL;
  return g_strdup_printf ("%s.%s", parts[0], parts[1]);
}

static InfPlanCandidate
candidate_of (const InfJobPlanner *planner, const InfPeerInfo *info, gint64 now_unix_us)
{
  InfPeerId relay;
  gboolean is_relayed = inf_links_get_relay (planner->context->links, &info->id, &relay);
  bool is_guest = inf_job_context_is_guest (planner->context);
  /* A guest's jobs are a stranger's on this node, and must not depend on their submitter. */
  bool is_own = info->is_self && !is_guest;
  bool is_principal = is_guest && inf_peer_id_equal (&info->id, &planner->context->principal);

  return (InfPlanCandidate){
    .id = info->id,
    .name = info->name,
    .is_self = is_own,
    .is_alive = info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT,
    .lacks_address
    = !info->is_self && !is_relayed && !inf_peer_info_has_usable_address (info, planner->self),
    .is_hosting = !is_principal && (info->hosting || (is_own && info->slots_withheld > 0)),
    .is_paused = info->is_reclaimed,
    .release_order = inf_protocols_compare (&info->protocols, INF_PROTOCOL_JOBS),
    .has_overbilled
    = inf_ledger_find_overbill (planner->context->ledger, &info->id, NULL, &(InfOverbill){ 0 }),
    .slots_total = info->slots_total,
    .slots_free = info->slots_free + (is_own ? info->slots_withheld : 0),
    .memory_bytes = info->memory_bytes,
    .gpus = info->gpus,
    .processor = info->processor,
    .load_milli = info->load_milli,
    .arch = info->arch,
    .open_mpi_version = info->open_mpi_version,
    .price_ucredits = info->price_ucredits,
    .stops_jobs = info->stops_jobs_unix_us > 0,
    .stops_in_us = MAX (info->stops_jobs_unix_us - now_unix_us, 0),
    .rtt_us = info->rtt_us > 0 ? (gint64)info->rtt_us : -1,
    .is_relayed = is_relayed,
    .info = info,
    .offers = (const char *const *)info->offers,
    .internet = info->internet,
    .can_share_folder = info->can_share_folder,
  };
}

/* Returns when the job with @lease ends at the latest, or 0 if a suspension may delay that. */
static gint64
get_latest_end_unix_us (const InfJobContext *context, InfLease *lease, const InfPeerId *host_id)
{
  g_autoptr (InfPeerInfo) host = inf_gossip_lookup (context->gossip, host_id);
  gint64 end_unix_us = inf_lease_get_terms (lease)->expires_unix_us - INF_LEASE_MARGIN_US;

  if (!host || host->is_reclaimed || inf_peer_info_is_owner_using_all (host))
    return 0;
  return end_unix_us > g_get_real_time () ? end_unix_us : 0;
}

/* Prepends the largest of @escrows on a lost host, or on a live one, to the chain @cause. */
static void
prepend_reservation (const InfJobContext *context, GPtrArray *escrows, gboolean is_lost,
                     InfCause **cause)
{
  const InfLedgerEscrow *largest = NULL;

  for (guint i = 0; escrows && i < escrows->len; i++)
    {
      const InfLedgerEscrow *held = escrows->pdata[i];
      if (!held->lease || held->amount_ucredits <= (largest ? largest->amount_ucredits : 0))
        continue;
      g_autoptr (InfPeerInfo) host = inf_gossip_lookup (context->gossip, &held->host);
      if (is_lost != (host && (host->state == INF_PEER_ALIVE || host->state == INF_PEER_SUSPECT)))
        largest = held;
    }
  g_autoptr (InfLease) lease = largest ? inf_lease_from_bytes (largest->lease, NULL) : NULL;
  if (!lease)
    return;
  g_autoptr (InfCause) rest = *cause;
  gint64 expires_unix_us = inf_lease_get_terms (lease)->expires_unix_us;
  *cause = inf_cause_copy (&(InfCause){
      is_lost ? INF_CAUSE_RESERVED_FOR_HOST : INF_CAUSE_RESERVED_BY_JOB,
      .host = inf_membership_get_name (inf_gossip_get_membership (context->gossip), &largest->host),
      .other = largest->name,
      .time_unix_us = is_lost ? expires_unix_us + INF_PAIR_BILL_TIMEOUT_US
                              : get_latest_end_unix_us (context, lease, &largest->host),
      .then = rest });
}

/* Returns: (transfer full) (nullable): a chain of causes that says when more credits become
 * available */
InfCause *
inf_job_planner_forecast_credits (const InfJobContext *context)
{
  const InfMember *self = inf_membership_get_self (inf_gossip_get_membership (context->gossip));
  const InfCause allowance
      = { INF_CAUSE_NEXT_ALLOWANCE,
          .time_unix_us
          = self ? inf_member_get_next_allowance_unix_us (self, g_get_real_time ()) : 0 };
  InfCause *cause = allowance.time_unix_us ? inf_cause_copy (&allowance) : NULL;
  g_autoptr (GPtrArray) escrows = inf_ledger_list_escrows (context->ledger, NULL);

  prepend_reservation (context, escrows, TRUE, &cause);
  prepend_reservation (context, escrows, FALSE, &cause);
  return cause;
}

/**
 * inf_job_planner_init:
 * @planner: (out caller-allocates): clear it with inf_job_planner_clear()
 * @context: must outlive @planner
 */
void
inf_job_planner_init (InfJobPlanner *planner, const InfJobContext *context)
{
  gint64 now_unix_us = g_get_real_time ();

  planner->context = context;
  planner->credits_forecast = inf_job_planner_forecast_credits (context);
  planner->peers = inf_gossip_list (context->gossip);
  planner->self = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));
  planner->series = open_mpi_series (planner->self->open_mpi_version);
  planner->balance_ucredits = inf_job_context_get_balance (context);
  planner->n_candidates = planner->peers->len;
  planner->candidates = g_new (InfPlanCandidate, planner->n_candidates);
  for (guint i = 0; i < planner->n_candidates; i++)
    planner->candidates[i] = candidate_of (planner, planner->peers->pdata[i], now_unix_us);
  planner->default_max_price_ucredits
      = inf_plan_get_default_max_price (planner->candidates, planner->n_candidates);
}

void
inf_job_planner_clear (InfJobPlanner *planner)
{
  g_clear_pointer (&planner->candidates, g_free);
  g_clear_pointer (&planner->series, g_free);
  g_clear_pointer (&planner->credits_forecast, inf_record_unref);
  g_clear_pointer (&planner->self, inf_peer_info_unref);
  g_clear_pointer (&planner->peers, g_ptr_array_unref);
}

/* Returns: (nullable): the installed program that hosts must offer */
static const char *
get_required_program (const InfJobSpec *spec)
{
  return spec->kind == INF_PROGRAM_INSTALLED && !spec->image ? spec->program : NULL;
}

/* Returns: (nullable): the architecture that hosts must have. An image's is unknown until the image
 *   has been read */
static const char *
get_required_arch (const InfJobSpec *spec, const InfJobFindings *findings, const InfPeerInfo *self)
{
  const char *arch;

  if (findings->software && g_variant_lookup (findings->software, "arch", "&s", &arch))
    return arch;
  return spec->kind == INF_PROGRAM_INSTALLED || spec->image ? NULL : self->arch;
}

/**
 * inf_job_planner_make_request:
 *
 * Returns: the requirements of @spec; the result borrows from @planner and @spec
 */
InfPlanRequest
inf_job_planner_make_request (const InfJobPlanner *planner, const InfJobSpec *spec,
                              const InfJobFindings *findings)
{
  guint n_step_ranks = spec->is_exclusive && spec->step_slots > 0
                           ? inf_job_spec_fit_ranks (spec, spec->step_slots - 1) + 1
                           : 0;

  return (InfPlanRequest){
    .nodes = spec->gpus > 0 ? 1 : spec->nodes,
    .slots_per_node = spec->slots,
    .all_slots = spec->all_slots,
    .is_exclusive = spec->is_exclusive,
    .ranks = MAX (inf_job_spec_count_ranks (spec), n_step_ranks),
    .cpus_per_rank = spec->cpus_per_rank,
    .membership = inf_gossip_get_membership (planner->context->gossip),
    .hosts = (const char *const *)spec->hosts,
    .excluded = (const char *const *)spec->excluded,
    .memory_bytes = spec->memory_bytes,
    .memory_per_slot_bytes = spec->memory_bytes > 0 ? 0 : spec->memory_per_slot_bytes,
    .gpus = spec->gpus,
    .gpu_memory_bytes = spec->gpu_memory_bytes,
    .gpu_type = spec->gpu_type,
    .time_limit_us = (gint64)spec->time_limit_us,
    .max_price_ucredits = spec->max_price_ucredits,
    .default_max_price_ucredits = planner->default_max_price_ucredits,
    .balance_ucredits = planner->balance_ucredits,
    .reserved_ucredits = inf_ledger_get_escrowed (planner->context->ledger),
    .program = get_required_program (spec),
    .arch = get_required_arch (spec, findings, planner->self),
    .level = planner->self->processor.level,
    .open_mpi_series = inf_job_spec_uses_host_software (spec) ? planner->series : NULL,
    .internet = spec->internet,
    .credits_forecast = planner->credits_forecast,
    .shares_folder = !spec->separate_folders,
    /* An array loses little if this node is switched off, so it uses its slots too. */
    .is_prepaid = !spec->is_attached && !inf_job_spec_is_array (spec),
    .lacks_open_mpi = inf_job_spec_uses_host_software (spec) && !planner->series,
  };
}

/* Returns: whether @request would fit if every known node were online and idle */
gboolean
inf_job_planner_fits_if_online (const InfJobPlanner *planner, const InfPlanRequest *request)
{
  g_autofree InfPlanCandidate *nodes
      = g_memdup2 (planner->candidates, planner->n_candidates * sizeof *nodes);

  for (guint i = 0; i < planner->n_candidates; i++)
    {
      nodes[i].is_alive = TRUE;
      nodes[i].slots_free = nodes[i].slots_total;
    }
  g_autoptr (InfPlan) plan = inf_plan_new (request, nodes, planner->n_candidates);
  return inf_plan_is_possible (plan);
}

/**
 * inf_job_planner_check_size:
 * @request: that of @spec
 * @plan: what the schedule has made of it
 *
 * Returns: (transfer full): @plan, or one that says that the job is too large for the grid
 */
InfPlan *
inf_job_planner_check_size (const InfJobPlanner *planner, const InfJobSpec *spec,
                            const InfPlanRequest *request, InfPlan *plan)
{
  const InfCause *shortage = plan->code == INF_ERROR_NO_HOSTS ? plan->cause : NULL;
  g_autoptr (InfCause) cause
      = inf_job_fit_explain (spec, request, planner->candidates, planner->n_candidates, shortage);

  if (!cause)
    return inf_plan_ref (plan);
  InfPlan *too_large = inf_plan_new_too_large (cause);
  too_large->uses_submitter = plan->uses_submitter;
  too_large->overpriced = g_strdupv (plan->overpriced);
  return too_large;
}

/**
 * inf_job_planner_plan:
 * @dropped: (nullable): the names of the hosts that could not run the job's program
 * @lists_all_unusable: as in #InfPlanRequest
 *
 * Returns: (transfer full): the hosts that @spec would get among the currently known nodes,
 *   if they were idle. If the job would wait for an absent host with GPUs, that counts as present
 */
InfPlan *
inf_job_planner_plan (const InfJobContext *context, const InfJobSpec *spec,
                      const InfJobFindings *findings, const char *const *dropped,
                      gboolean lists_all_unusable)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  request.dropped = dropped;
  request.lists_all_unusable = lists_all_unusable;
  for (guint i = 0; i < planner.n_candidates; i++)
    planner.candidates[i].slots_free = planner.candidates[i].slots_total;
  g_autoptr (InfPlan) plan
      = inf_plan_new_estimate (&request, planner.candidates, planner.n_candidates);
  if (!inf_cause_is (plan->cause, INF_CAUSE_GPUS_BUSY))
    return g_steal_pointer (&plan);
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      planner.candidates[i].is_alive = TRUE;
      planner.candidates[i].is_hosting = planner.candidates[i].slots_total > 0;
    }
  return inf_plan_new_estimate (&request, planner.candidates, planner.n_candidates);
}

/**
 * inf_job_planner_find_other_gpu:
 * @model: (nullable): that of a card on which the job has failed
 *
 * Returns: (transfer full) (nullable): another model that the job could get
 */
char *
inf_job_planner_find_other_gpu (const InfJobContext *context, const InfJobSpec *spec,
                                const InfJobFindings *findings, const char *model)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  for (guint i = 0; model && i < planner.n_candidates; i++)
    {
      InfPlanCandidate *host = &planner.candidates[i];

      host->slots_free = host->slots_total;
      if (*host->gpus.model && !inf_gpu_model_is_of_type (model, host->gpus.model)
          && inf_plan_can_use (&request, host))
        return g_strdup (host->gpus.model);
    }
  return NULL;
}

/* Returns: whether @spec would fit on the online nodes other than @host, if they were idle */
gboolean
inf_job_planner_fits_without (const InfJobContext *context, const InfJobSpec *spec,
                              const InfJobFindings *findings, const char *host)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  request.needs_submitter = TRUE;
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      planner.candidates[i].is_alive &= !g_str_equal (planner.candidates[i].name, host);
      planner.candidates[i].slots_free = planner.candidates[i].slots_total;
    }
  g_autoptr (InfPlan) plan = inf_plan_new (&request, planner.candidates, planner.n_candidates);
  return plan->hosts->len > 0;
}

static gboolean
fits_with_memory (const InfJobPlanner *planner, InfPlanRequest request, guint64 memory_bytes)
{
  request.memory_bytes = memory_bytes;
  request.memory_per_slot_bytes = 0;
  /* Only the hosts matter here. */
  request.balance_ucredits = G_MAXINT64;
  return inf_job_planner_fits_if_online (planner, &request);
}

/**
 * inf_job_planner_fit_memory:
 * @used_bytes: what the job had on each host
 *
 * Returns: the most memory up to @wanted_bytes with which the job has enough hosts, in whole MiB;
 *   0 if they offer no more than @used_bytes
 */
guint64
inf_job_planner_fit_memory (const InfJobContext *context, const InfJobSpec *spec,
                            const InfJobFindings *findings, guint64 used_bytes,
                            guint64 wanted_bytes)
{
  g_auto (InfJobPlanner) planner = { 0 };
  guint64 most_bytes = used_bytes;

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  /* Its hosts are paused for now, so their limits say nothing. */
  if (!fits_with_memory (&planner, request, spec->memory_bytes))
    return wanted_bytes;
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      guint64 offered_bytes = MIN (planner.candidates[i].memory_bytes >> 20 << 20, wanted_bytes);

      if (offered_bytes > most_bytes && fits_with_memory (&planner, request, offered_bytes))
        most_bytes = offered_bytes;
    }
  return most_bytes > used_bytes ? most_bytes : 0;
}

/* Returns whether the job would fit on the hosts that allow it to run for @limit_us. */
static gboolean
fits_with_time_limit (const InfJobPlanner *planner, InfPlanRequest request, guint64 limit_us)
{
  g_autofree InfPlanCandidate *candidates
      = g_memdup2 (planner->candidates, planner->n_candidates * sizeof *candidates);

  for (guint i = 0; i < planner->n_candidates; i++)
    {
      guint64 allowed_us = (guint64)candidates[i].info->max_time_s * G_USEC_PER_SEC;

      candidates[i].is_alive &= allowed_us == 0 || allowed_us >= limit_us;
      candidates[i].slots_free = candidates[i].slots_total;
    }
  request.balance_ucredits = G_MAXINT64;
  g_autoptr (InfPlan) plan = inf_plan_new (&request, candidates, planner->n_candidates);
  return plan->hosts->len > 0;
}

/* Returns: the longest time limit up to @wanted_us for which the job has enough hosts */
guint64
inf_job_planner_fit_time_limit (const InfJobContext *context, const InfJobSpec *spec,
                                const InfJobFindings *findings, guint64 wanted_us)
{
  g_auto (InfJobPlanner) planner = { 0 };
  guint64 most_us = 0;

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  if (fits_with_time_limit (&planner, request, wanted_us))
    return wanted_us;
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      guint64 allowed_us = (guint64)planner.candidates[i].info->max_time_s * G_USEC_PER_SEC;

      if (allowed_us > most_us && fits_with_time_limit (&planner, request, allowed_us))
        most_us = allowed_us;
    }
  /* If its hosts are paused for now, their limits say nothing. */
  return most_us ?: wanted_us;
}

/* Returns: inf_plan_should_avoid_submitter() for @spec and the currently known nodes */
gboolean
inf_job_planner_should_avoid_submitter (const InfJobContext *context, const InfJobSpec *spec,
                                        const InfJobFindings *findings)
{
  g_auto (InfJobPlanner) planner = { 0 };
  g_autoptr (InfPeerInfo) self
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));

  /* The node may have disconnected while it read the job's inputs. */
  if (!self)
    return FALSE;
  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  return inf_plan_should_avoid_submitter (&request, planner.candidates, planner.n_candidates);
}

/* Returns whether this node hosts jobs, and the others could not run @spec even if they were idle.
 */
gboolean
inf_job_planner_needs_submitter (const InfJobContext *context, const InfJobSpec *spec,
                                 const InfJobFindings *findings)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  request.is_prepaid = TRUE;
  return planner.self->slots_total > 0
         && !inf_plan_should_avoid_submitter (&request, planner.candidates, planner.n_candidates);
}

/**
 * inf_job_planner_quote:
 * @time_us: the running time of an attempt
 *
 * A job may wait or be retried, so the quote is for the most expensive nodes that it could get at
 * the current prices, including those that are busy, offline or not hosting now.
 *
 * Returns: the maximum cost of a job with @spec
 */
guint64
inf_job_planner_quote (const InfJobContext *context, const InfJobSpec *spec,
                       const InfJobFindings *findings, gint64 time_us)
{
  g_auto (InfJobPlanner) planner = { 0 };

  inf_job_planner_init (&planner, context);
  InfPlanRequest request = inf_job_planner_make_request (&planner, spec, findings);
  for (guint i = 0; i < planner.n_candidates; i++)
    {
      InfPlanCandidate *node = &planner.candidates[i];

      node->is_alive = TRUE;
      node->lacks_address = FALSE;
      /* A submitted job prefers any node that joins to this one. */
      node->is_hosting
          = !node->is_self || spec->hosts[0]
            || (node->is_hosting && spec->is_attached && !inf_job_spec_is_array (spec));
      node->slots_total = node->slots_total ?: ((InfPeerInfo *)planner.peers->pdata[i])->cores;
      node->slots_free = node->slots_total;
    }
  guint64 rate_ucredits
      = inf_plan_find_max_rate (&request, planner.candidates, planner.n_candidates,
                                spec->max_price_ucredits ?: INF_DEFAULT_PRICE_UCREDITS);
  return inf_job_spec_quote (spec, rate_ucredits, time_us);
}

/**
 * inf_job_planner_fill_request:
 * @request: (out): must be initialized
 *
 * Fills in the lease request for one host of a planned job.
 */
void
inf_job_planner_fill_request (const InfJobContext *context, const InfRun *run,
                              const InfJobHost *host, InfLeaseRequest *request)
{
  const InfJobSpec *spec = run->job->spec;
  g_autoptr (InfPeerInfo) self
      = inf_gossip_lookup (context->gossip, inf_keypair_get_peer_id (context->keypair));

  memcpy (request->job_id, run->public_id, sizeof request->job_id);
  request->note = context->note ? g_bytes_ref (context->note) : NULL;
  request->slots = host->slots;
  request->memory_bytes = inf_job_spec_get_memory_bytes (spec, host->slots);
  request->gpus = spec->gpus;
  request->gpu_memory_bytes = spec->gpus > 0 ? spec->gpu_memory_bytes : 0;
  request->max_price_ucredits = host->price_ucredits;
  request->duration_us = MIN (run->limit_us, INF_LEASE_MAX_DURATION_US);
  request->advance_us = inf_job_get_advance_us (run->job);
  request->program = g_strdup (get_required_program (spec));
  request->arch = g_strdup (get_required_arch (spec, run->job->findings, self));
  if (inf_job_spec_uses_host_software (spec))
    request->open_mpi_series = open_mpi_series (self->open_mpi_version);
  request->internet = g_strdup (spec->internet);
  request->job_name = g_strdup (run->job->name);
  request->array_id = g_strdup (inf_run_get_array_id (run));
  request->min_duration_us = MIN ((gint64)run->batch.task_limit_us, request->duration_us);
  request->slice_us = CLAMP (run->batch.expected_slice_us, 0, request->duration_us);
}

/* Returns whether the silence of the host @silent is its own fault, because this node still reaches
 * another peer. In a grid of two nodes, no third one can show which is offline, so the host is
 * blamed. */
gboolean
inf_job_planner_can_blame_silent_host (const InfJobContext *context, const InfPeerId *silent)
{
  InfGossip *gossip = context->gossip;
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);

  for (guint i = 0; i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];

      if (!peer->is_self && peer->state <= INF_PEER_SUSPECT
          && !inf_peer_id_equal (&peer->id, silent))
        return TRUE;
    }
  g_autoptr (GPtrArray) members = inf_membership_list (inf_gossip_get_membership (gossip));
  guint n_members = 0;
  for (guint i = 0; i < members->len; i++)
    n_members += !((const InfMember *)members->pdata[i])->is_removed;
  return n_members <= 2;
}
