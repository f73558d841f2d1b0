#include "grid/inf-job-context.h"

#include "grid/credits/inf-standby-lease.h"

/**
 * inf_job_context_new:
 *
 * Returns: (transfer full): a copy of @parts that holds a reference to each service
 */
InfJobContext *
inf_job_context_new (const InfJobContext *parts)
{
  InfJobContext *context = g_atomic_rc_box_new (InfJobContext);

  *context = (InfJobContext){
    .state_dir = g_strdup (parts->state_dir),
    .local_dir = g_strdup (parts->local_dir),
    .keypair = inf_keypair_ref (parts->keypair),
    .gossip = g_object_ref (parts->gossip),
    .links = g_object_ref (parts->links),
    .store = inf_store_ref (parts->store),
    .files = g_object_ref (parts->files),
    .net = inf_job_net_ref (parts->net),
    .ledger = inf_ledger_ref (parts->ledger),
    .grid_id = parts->grid_id,
    .pair_sync = inf_pair_sync_ref (parts->pair_sync),
    .balances = inf_balance_checker_ref (parts->balances),
    .results = inf_results_ref (parts->results),
    .software_finder = inf_software_finder_ref (parts->software_finder),
    .file_cache = inf_file_cache_ref (parts->file_cache),
    .gpus = g_object_ref (parts->gpus),
    .blocked_reason = g_strdup (parts->blocked_reason),
    .note = parts->note ? g_bytes_ref (parts->note) : NULL,
    .principal = parts->principal,
    .standby_lease = parts->standby_lease ? inf_lease_ref (parts->standby_lease) : NULL,
  };
  return context;
}

InfJobContext *
inf_job_context_ref (InfJobContext *context)
{
  return g_atomic_rc_box_acquire (context);
}

/* The peer connections (links) are released last, because the job network and the file service
 * use them without holding a reference. */
static void
clear (gpointer data)
{
  InfJobContext *context = data;

  g_bytes_unref (context->note);
  g_clear_pointer (&context->standby_lease, inf_lease_unref);
  g_free ((char *)context->blocked_reason);
  g_object_unref (context->gpus);
  inf_file_cache_unref (context->file_cache);
  inf_software_finder_unref (context->software_finder);
  inf_results_unref (context->results);
  inf_balance_checker_unref (context->balances);
  inf_pair_sync_unref (context->pair_sync);
  inf_ledger_unref (context->ledger);
  inf_job_net_unref (context->net);
  g_object_unref (context->files);
  inf_store_unref (context->store);
  g_object_unref (context->gossip);
  g_object_unref (context->links);
  inf_keypair_unref (context->keypair);
  g_free ((char *)context->state_dir);
  g_free ((char *)context->local_dir);
}

static gboolean
release (gpointer context)
{
  g_atomic_rc_box_release_full (context, clear);
  return G_SOURCE_REMOVE;
}

/**
 * inf_job_context_unref:
 *
 * Releases a reference. Other threads leave that to the main loop, which owns the services.
 * @context may be %NULL.
 */
void
inf_job_context_unref (InfJobContext *context)
{
  if (context)
    g_main_context_invoke (NULL, release, context);
}

bool
inf_job_context_is_guest (const InfJobContext *context)
{
  return context->note != NULL;
}

/* Returns the credits that jobs may reserve. */
guint64
inf_job_context_get_balance (const InfJobContext *context)
{
  if (inf_job_context_is_guest (context))
    return inf_standby_lease_get_available (context->ledger, context->standby_lease);
  return inf_ledger_get_balance (context->ledger);
}
