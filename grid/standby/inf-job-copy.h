#pragma once

#include "grid/standby/inf-object-set.h"
#include "grid/submit/inputs/inf-job-snapshot.h"
#include "grid/submit/job/inf-shared-run.h"

#define INF_QUEUE_COPY_MAX_JOBS 10000

/* The values in #InfJobCopy.tasks. A lower one is the group of a task that has yet to run; see
 * inf_array_set_groups(). */
enum
{
  INF_COPIED_TASK_DONE = 253,
  INF_COPIED_TASK_FAILED,
  INF_COPIED_TASK_CANCELLED,
};

/**
 * InfJobCopy:
 * @encoded_spec: without the dependencies that have ended
 * @snapshot: the stored result of inf_job_snapshot_detach(). For a held job, it lacks the outputs
 * of the jobs that it waits for
 * @manifest: that of @snapshot
 * @max_cost_ucredits: what the ended runs have left of the job's maximum cost
 * @task_values: (nullable): as in #InfJobSnapshot
 * @tasks: (nullable): one byte for each task of an array
 * @runs: (element-type InfSharedRun): those that are running on other nodes
 * @unexported: a stored #InfFileList, or all zero: the lines that an array's committed tasks have
 *   appended, and that the snapshots of its dependents lack
 * @spec: decoded from @encoded_spec, like @findings
 *
 * What a standby knows about one unfinished job.
 */
typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  char *name;
  GBytes *encoded_spec;
  GBytes *encoded_findings;
  InfObject snapshot;
  InfObject manifest;
  gint64 submitted_unix_us;
  guint attempt;
  guint n_failures;
  gint64 kept_us;
  guint64 max_cost_ucredits;
  GBytes *task_values;
  GBytes *tasks;
  GPtrArray *runs;
  InfObject unexported;

  InfJobSpec *spec;
  InfJobFindings *findings;
} InfJobCopy;

/* A host chooses the id of a lease, so the id alone could also be that of another host's. */
typedef struct
{
  InfPeerId host;
  guint8 id[INF_LEASE_ID_SIZE_BYTES];
} InfLeaseName;

/**
 * InfQueueCopy:
 * @jobs: (element-type InfObject): the stored #InfJobCopy records, each after its dependencies
 * @leases: (element-type InfLeaseName): the standby's leases that the submitter still reads
 *
 * The top of a copy. Everything in it is an object, so a new copy sends only what has changed.
 */
typedef struct
{
  GPtrArray *jobs;
  GPtrArray *leases;
} InfQueueCopy;

/* @runs: (element-type InfSharedRun): all that a standby has followed, in the order of their start
 */
typedef struct
{
  GPtrArray *runs;
} InfRunList;

extern const InfRecordType inf_job_copy_type, inf_lease_name_type, inf_queue_copy_type,
    inf_run_list_type;

gboolean inf_stored_record_put (InfStore *store, InfStorePins *pins, const InfRecordType *type,
                                gconstpointer record, InfObject *ret_object, GError **error);
gpointer inf_stored_record_get (InfStore *store, const InfRecordType *type, const InfObject *object,
                                GError **error);

InfJobSnapshot *inf_job_copy_load_snapshot (InfStore *store, const InfObject *object,
                                            GError **error);
guint64 inf_job_copy_count_import_bytes (const InfJobCopy *self, const InfObject *record);
void inf_job_copy_list_inputs (const InfJobSnapshot *snapshot, InfObjectSet *objects);

InfLeaseName inf_lease_name_of (const InfSharedRun *run, guint index);
bool inf_lease_names_contain (const GPtrArray *names, const InfLeaseName *name);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobCopy, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfQueueCopy, inf_record_unref)
G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRunList, inf_record_unref)
