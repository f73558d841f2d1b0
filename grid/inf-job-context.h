#pragma once

#include "discovery/files/inf-files.h"
#include "discovery/files/inf-store.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/identity/inf-keypair.h"
#include "discovery/link/inf-links.h"
#include "grid/cache/inf-file-cache.h"
#include "grid/credits/inf-balance-checker.h"
#include "grid/credits/inf-ledger.h"
#include "grid/detect/inf-software-finder.h"
#include "grid/runtime/gpu/inf-gpu-pool.h"
#include "grid/runtime/net/inf-job-net.h"
#include "results/inf-results.h"

/**
 * InfJobContext:
 * @store: the local object store
 * @files: file transfer to and from peers
 * @net: the job networks that this node takes part in
 * @ledger: the node's account
 * @software_finder: finds the software of the jobs that this node submits
 * @file_cache: the software environments of the jobs that this node hosts
 * @gpus: this machine's cards
 * @blocked_reason: (nullable): why this machine cannot run a sandbox, and so cannot host jobs
 * @note: (nullable): set in a *guest* context, in which this node runs the jobs of @principal as
 *   its standby. That is the principal's signed note
 * @standby_lease: (nullable): likewise; the principal repays the jobs' cost under it
 *
 * The node's services that job and lease code depends on. The fields are read-only. The context
 * holds a reference to each service, so code that outlives the session finds gossip and links
 * stopped, and perhaps the ledger closed, but nothing freed.
 */
typedef struct
{
  const char *state_dir;
  const char *local_dir; /* has the job folders, and is on the file system of @store */
  InfKeypair *keypair;
  InfGossip *gossip;
  InfLinks *links;
  InfStore *store;
  InfFiles *files;
  InfJobNet *net;
  InfLedger *ledger;
  InfGridId grid_id;
  InfPairSync *pair_sync;
  InfBalanceChecker *balances;
  InfResults *results;
  InfSoftwareFinder *software_finder;
  InfFileCache *file_cache;
  InfGpuPool *gpus;
  const char *blocked_reason;
  GBytes *note;
  InfPeerId principal;
  InfLease *standby_lease;
} InfJobContext;

InfJobContext *inf_job_context_new (const InfJobContext *parts);
InfJobContext *inf_job_context_ref (InfJobContext *context);
void inf_job_context_unref (InfJobContext *context);

bool inf_job_context_is_guest (const InfJobContext *context);
guint64 inf_job_context_get_balance (const InfJobContext *context);
