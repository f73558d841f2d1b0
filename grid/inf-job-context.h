#pragma once

#include "discovery/files/inf-files.h"
#include "discovery/files/inf-store.h"
#include "discovery/gossip/inf-gossip.h"
#include "discovery/identity/inf-keypair.h"
#include "discovery/link/inf-links.h"
#include "grid/job/inf-job-store.h"
#include "grid/ledger/inf-ledger.h"
#include "grid/net/inf-job-net.h"

/**
 * InfJobContext:
 * @state_dir: the node's state directory
 * @keypair: the node's identity
 * @gossip: who is there
 * @links: how they are reached
 * @store: objects here
 * @files: objects there
 * @net: the job networks that this node takes part in
 * @ledger: the node's account
 * @job_store: the jobs submitted here
 * @obstacle: (nullable): why this machine can't contain a job, nor then launch one
 *
 * What the drivers of jobs and leases work with, to be read only. Each of them holds a reference,
 * and the context one to everything in it: what still works when the node has left its grid finds
 * its gossip and links stopped, and perhaps its ledger closed, but nothing freed.
 */
typedef struct
{
  const char *state_dir;
  InfKeypair *keypair;
  InfGossip *gossip;
  InfLinks *links;
  InfStore *store;
  InfFiles *files;
  InfJobNet *net;
  InfLedger *ledger;
  InfJobStore *job_store;
  const char *obstacle;
} InfJobContext;

InfJobContext *inf_job_context_new (const InfJobContext *parts);
InfJobContext *inf_job_context_ref (InfJobContext *context);
void inf_job_context_unref (InfJobContext *context);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobContext, inf_job_context_unref)
