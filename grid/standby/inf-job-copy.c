#include "grid/standby/inf-job-copy.h"

#include "grid/lease/inf-price.h"
#include "grid/lease/inf-stored-list.h"
#include "libinfinity/spec/inf-job-name.h"

#include <string.h>

#define MAX_RUNS 4096
#define MAX_LISTED_RUNS 1000000
#define MAX_RECORD_BYTES (256 * 1024 * 1024)
/* Of an ended task in the job store, without its line. */
#define TASK_ROW_BYTES 40

static const InfField job_fields[] = {
  { "id", INF_FIXED_BYTES (InfJobCopy, id) },
  { "name", INF_STRING (InfJobCopy, name), .is_valid = inf_job_name_is_safe,
    .expected = "a job's name" },
  { "spec", INF_BYTES (InfJobCopy, encoded_spec) },
  { "findings", INF_BYTES (InfJobCopy, encoded_findings) },
  { "snapshot", INF_RECORD (InfJobCopy, snapshot, inf_object_type) },
  { "manifest", INF_RECORD (InfJobCopy, manifest, inf_object_type) },
  { "submitted-unix-us", INF_INT64 (InfJobCopy, submitted_unix_us), .max = G_MAXINT64 },
  { "attempt", INF_UINT32 (InfJobCopy, attempt), .min = 1, .max = G_MAXINT32, .initial = 1 },
  { "failures", INF_UINT32 (InfJobCopy, n_failures), .max = INF_JOB_SPEC_MAX_RETRIES },
  { "kept-us", INF_INT64 (InfJobCopy, kept_us), .max = INF_JOB_SPEC_MAX_TIME_US },
  { "max-cost-ucredits", INF_UINT64 (InfJobCopy, max_cost_ucredits), .max = INF_UCREDITS_MAX },
  { "task-values", INF_BYTES (InfJobCopy, task_values), .flags = INF_FIELD_NULLABLE },
  { "tasks", INF_BYTES (InfJobCopy, tasks), .max = INF_JOB_SPEC_MAX_TASKS,
    .flags = INF_FIELD_NULLABLE },
  { "runs", INF_LIST (InfJobCopy, runs, inf_shared_run_type), .max = MAX_RUNS },
  { "unexported", INF_RECORD (InfJobCopy, unexported, inf_object_type) },
};

static void
clear_job (gpointer record)
{
  InfJobCopy *self = record;

  g_clear_pointer (&self->spec, inf_record_unref);
  g_clear_pointer (&self->findings, inf_record_unref);
}

static gboolean
check_job (gpointer record, GError **error)
{
  InfJobCopy *self = record;
  gsize n_tasks = self->tasks ? g_bytes_get_size (self->tasks) : 0;

  clear_job (self);
  self->spec = inf_message_decode (&inf_job_spec_stored_type, self->encoded_spec, error);
  if (!self->spec || !inf_job_spec_check (self->spec, error))
    return FALSE;
  self->findings = inf_message_decode (&inf_job_findings_type, self->encoded_findings, error);
  if (!self->findings)
    return FALSE;
  if (self->spec->is_attached || self->spec->needs_stdin)
    return inf_field_reject (error, "'spec' must not need its submitter");
  if (n_tasks != self->findings->n_tasks || inf_job_spec_is_array (self->spec) != (n_tasks > 0))
    return inf_field_reject (error, "'tasks' must list all tasks of an array");
  return TRUE;
}

const InfRecordType inf_job_copy_type
    = { "job copy", INF_FIELDS (InfJobCopy, job_fields), .max_size_bytes = MAX_RECORD_BYTES,
        .check = check_job, .clear = clear_job };

static const InfField name_fields[] = {
  { "host", INF_FIXED_BYTES (InfLeaseName, host) },
  { "id", INF_FIXED_BYTES (InfLeaseName, id) },
};

const InfRecordType inf_lease_name_type = { "lease name", INF_FIELDS (InfLeaseName, name_fields) };

static const InfField queue_fields[] = {
  { "jobs", INF_LIST (InfQueueCopy, jobs, inf_object_type), .max = INF_QUEUE_COPY_MAX_JOBS },
  { "leases", INF_LIST (InfQueueCopy, leases, inf_lease_name_type), .max = MAX_RUNS },
};

const InfRecordType inf_queue_copy_type
    = { "queue copy", INF_FIELDS (InfQueueCopy, queue_fields), .max_size_bytes = 1024 * 1024 };

static const InfField list_fields[] = {
  { "runs", INF_LIST (InfRunList, runs, inf_shared_run_type), .max = MAX_LISTED_RUNS },
};

const InfRecordType inf_run_list_type
    = { "run list", INF_FIELDS (InfRunList, list_fields), .max_size_bytes = MAX_RECORD_BYTES };

/* This function and the next two block, and fail like those in inf-stored-list.h. */
gboolean
inf_stored_record_put (InfStore *store, InfStorePins *pins, const InfRecordType *type,
                       gconstpointer record, InfObject *ret_object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_message_encode (type, record);

  return inf_stored_bytes_put (store, pins, bytes, ret_object, error);
}

gpointer
inf_stored_record_get (InfStore *store, const InfRecordType *type, const InfObject *object,
                       GError **error)
{
  g_autoptr (GBytes) bytes = inf_stored_bytes_get (store, object, error);

  return bytes ? inf_message_decode (type, bytes, error) : NULL;
}

/* Returns: (transfer full) (nullable): the snapshot, which refers to nothing outside @store */
InfJobSnapshot *
inf_job_copy_load_snapshot (InfStore *store, const InfObject *object, GError **error)
{
  g_autoptr (GBytes) bytes = inf_stored_bytes_get (store, object, error);
  g_autoptr (InfJobSnapshot) snapshot = bytes ? inf_job_snapshot_decode (bytes, error) : NULL;

  if (!snapshot || !inf_job_snapshot_detach (snapshot, inf_store_get_dir (store), error))
    return NULL;
  return g_steal_pointer (&snapshot);
}

/* Returns the disk space that @self needs in a standby's job store. @record is its stored form. */
guint64
inf_job_copy_count_import_bytes (const InfJobCopy *self, const InfObject *record)
{
  return record->size_bytes + inf_object_count_space (&self->snapshot)
         + (guint64)self->findings->n_tasks * TASK_ROW_BYTES;
}

/* Adds the programs and the input files of @snapshot to @objects. */
void
inf_job_copy_list_inputs (const InfJobSnapshot *snapshot, InfObjectSet *objects)
{
  for (guint i = 0; i < snapshot->programs->len; i++)
    inf_object_set_add (objects, snapshot->programs->pdata[i]);
  inf_object_set_add_tree (objects, snapshot->files->files);
}

InfLeaseName
inf_lease_name_of (const InfSharedRun *run, guint index)
{
  const InfLeaseTerms *terms = inf_shared_run_get_terms (run, index);
  InfLeaseName name;

  inf_peer_id_of_key (&terms->host, &name.host);
  memcpy (name.id, terms->lease_id, sizeof name.id);
  return name;
}

bool
inf_lease_names_contain (const GPtrArray *names, const InfLeaseName *name)
{
  for (guint i = 0; i < names->len; i++)
    if (memcmp (names->pdata[i], name, sizeof *name) == 0)
      return true;
  return false;
}
