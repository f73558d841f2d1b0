#pragma once

#include "discovery/identity/inf-membership.h"
#include "grid/lease/inf-lease.h"
#include "grid/submit/job/inf-job.h"

/**
 * InfSharedLease:
 * @ticket: (nullable): lets the receiver read the lease; %NULL if that pays it
 * @lease: decoded from @signed_lease
 */
typedef struct
{
  GBytes *signed_lease;
  GBytes *ticket;
  guint64 spent_ucredits;
  InfLease *lease;
} InfSharedLease;

/**
 * InfSharedRun:
 * @leases: (element-type InfSharedLease): starting with that of the first host
 * @positions: (nullable): as in #InfJobBatch, like @n_allowed and @n_prior
 * @inputs: the stored #InfFileList that the run has started with, or all zero. In a standby's, the
 *   files that come from other runs have a write mode
 * @saved: the stored list of the outputs of the first @n_prior tasks, or all zero
 * @first_attempt: as in the #InfJobSnapshot of its job
 * @task_values: the hash of the array's files or lines, or all zero
 * @has_ended: whether the sender, a standby, keeps its leases
 * @checkpoint: (nullable): the signed checkpoint that the sender keeps
 *
 * What a submitter and its standby tell each other about a launched run. The receiver trusts none
 * of it, and builds its own #InfRun.
 */
typedef struct
{
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  GPtrArray *leases;
  gint64 limit_us;
  gint64 funded_us;
  gint64 began_unix_us;
  GBytes *positions;
  guint n_allowed;
  guint n_prior;
  InfObject inputs;
  InfObject saved;
  guint first_attempt;
  InfObjectId task_values;
  gboolean has_ended;
  GBytes *checkpoint;
} InfSharedRun;

extern const InfRecordType inf_shared_run_type;

InfSharedRun *inf_shared_run_new (const InfRun *run, const InfKeypair *own,
                                  const InfPeerId *reader);
const InfLeaseTerms *inf_shared_run_get_terms (const InfSharedRun *self, guint index);
gboolean inf_shared_run_is (const InfSharedRun *self, const InfRun *run);
gboolean inf_shared_run_is_paid_by (const InfSharedRun *self, const InfPeerId *payer);
InfJobHost *inf_shared_run_make_host (const InfSharedRun *self, guint index,
                                      InfMembership *membership);
InfRun *inf_shared_run_adopt (const InfSharedRun *self, const InfJob *job, const InfPeerId *own_id,
                              InfMembership *membership, gint64 unix_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfSharedRun, inf_record_unref)
