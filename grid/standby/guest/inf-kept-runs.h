#pragma once

#include "grid/standby/inf-job-copy.h"
#include "grid/standby/inf-standby-store.h"
#include "grid/submit/run/inf-active-job.h"

/**
 * InfKeptLease:
 * @followed: (nullable): the host's last #InfLeaseFollowed, encoded, without its data
 * @stopped: (nullable): its encoded #InfLeaseStopped
 * @lookups: (nullable): its reply to `lease.lookups`
 * @statement: (nullable): its signed list of the outputs that are held
 */
typedef struct
{
  GBytes *followed;
  GBytes *stopped;
  GBytes *lookups;
  GBytes *statement;

  /* These are not saved. */
  guint64 spool_bytes;
  guint64 pending_bytes;            /* of the outputs that are being downloaded */
  guint64 pending_checkpoint_bytes; /* likewise */
  gboolean has_stopped;             /* the spool is complete */
} InfKeptLease;

/**
 * InfKeptRun:
 * @leases: (element-type InfKeptLease): one for each of @shared
 * @id: as in #InfRun, like @number
 * @savepoint: (nullable): the signed list of a batch's last committed savepoint
 * @is_accepted: whether the final outputs of a batch are committed
 * @is_given_up: whether this node has ended the run, instead of its program or its first host
 * @uses_retry: as in #InfRun
 * @is_silent: whether one of its hosts does not reply
 * @counted: (nullable): the encoded #InfFileList that the job's dependents get
 */
typedef struct
{
  InfSharedRun shared;
  GPtrArray *leases;
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  guint number;
  GBytes *savepoint;
  gboolean is_accepted;
  gboolean is_given_up;
  gboolean uses_retry;
  gboolean is_silent;
  GBytes *counted;
} InfKeptRun;

extern const InfRecordType inf_kept_run_type;

#define INF_TYPE_KEPT_RUNS (inf_kept_runs_get_type ())
G_DECLARE_FINAL_TYPE (InfKeptRuns, inf_kept_runs, INF, KEPT_RUNS, GObject)

/**
 * InfKeptRuns:
 * @all: (element-type InfKeptRun): in the order of their start
 * @n_busy: how many threads are still completing some of them
 *
 * The runs that a standby has followed for one guest, with what their hosts have sent.
 */
struct _InfKeptRuns
{
  GObject parent;

  InfStandbyStore *store;
  InfPeerId guest;
  GPtrArray *all;
  guint n_busy;

  /*< private >*/
  GHashTable *by_id; /* the id that hosts know → InfKeptRun */
};

InfKeptRuns *inf_kept_runs_load (InfStandbyStore *store, const InfPeerId *guest);
InfKeptRun *inf_kept_runs_lookup (InfKeptRuns *self, const guint8 public_id[INF_JOB_ID_SIZE_BYTES]);
InfKeptRun *inf_kept_runs_add (InfKeptRuns *self, InfSharedRun *shared);
gboolean inf_kept_runs_save (InfKeptRuns *self, const InfKeptRun *run, GError **error);
char *inf_kept_run_dup_item (const InfKeptRun *run, const char *part, guint position);

InfRunList *inf_kept_runs_list (InfKeptRuns *self);
const InfKeptRun *inf_kept_runs_find_own_lease (InfKeptRuns *self, const InfLeaseName *name);
void inf_kept_runs_serve (InfKeptRuns *self, InfRpcCall *call);
