#include "grid/standby/guest/inf-kept-runs.h"

#include "common/inf-base32.h"
#include "grid/lease/inf-kept-lease.h"
#include "grid/lease/inf-lease-protocol.h"

#include <string.h>

#define RUN_PREFIX "run/"

static const InfField lease_fields[] = {
  { "followed", INF_BYTES (InfKeptLease, followed), .flags = INF_FIELD_NULLABLE },
  { "stopped", INF_BYTES (InfKeptLease, stopped), .flags = INF_FIELD_NULLABLE },
  { "lookups", INF_BYTES (InfKeptLease, lookups), .flags = INF_FIELD_NULLABLE },
  { "statement", INF_BYTES (InfKeptLease, statement), .flags = INF_FIELD_NULLABLE },
};

static const InfRecordType lease_type = { "kept lease", INF_FIELDS (InfKeptLease, lease_fields) };

static const InfField run_fields[] = {
  { "shared", INF_RECORD (InfKeptRun, shared, inf_shared_run_type) },
  { "leases", INF_LIST (InfKeptRun, leases, lease_type), .max = INF_JOB_SPEC_MAX_NODES },
  { "id", INF_FIXED_BYTES (InfKeptRun, id) },
  { "number", INF_UINT32 (InfKeptRun, number) },
  { "savepoint", INF_BYTES (InfKeptRun, savepoint), .flags = INF_FIELD_NULLABLE },
  { "accepted", INF_BOOLEAN (InfKeptRun, is_accepted) },
  { "given-up", INF_BOOLEAN (InfKeptRun, is_given_up) },
  { "uses-retry", INF_BOOLEAN (InfKeptRun, uses_retry) },
  { "silent", INF_BOOLEAN (InfKeptRun, is_silent) },
  { "counted", INF_BYTES (InfKeptRun, counted), .flags = INF_FIELD_NULLABLE },
};

static gboolean
check_run (gpointer record, GError **error)
{
  const InfKeptRun *run = record;

  if (run->leases->len != run->shared.leases->len)
    return inf_field_reject (error, "'leases' must match those of 'shared'");
  return TRUE;
}

const InfRecordType inf_kept_run_type
    = { "kept run", INF_FIELDS (InfKeptRun, run_fields),
        .max_size_bytes = 2 * INF_FILE_LIST_MAX_SIZE_BYTES, .check = check_run };

G_DEFINE_FINAL_TYPE (InfKeptRuns, inf_kept_runs, G_TYPE_OBJECT)

static void
inf_kept_runs_finalize (GObject *object)
{
  InfKeptRuns *self = INF_KEPT_RUNS (object);

  g_hash_table_unref (self->by_id);
  g_ptr_array_unref (self->all);
  inf_standby_store_unref (self->store);
  G_OBJECT_CLASS (inf_kept_runs_parent_class)->finalize (object);
}

static void
inf_kept_runs_class_init (InfKeptRunsClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_kept_runs_finalize;
}

static void
inf_kept_runs_init (InfKeptRuns *self)
{
  self->by_id = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
}

static char *
dup_id (const InfKeptRun *run)
{
  return inf_base32_encode (inf_shared_run_get_terms (&run->shared, 0)->job_id,
                            INF_JOB_ID_SIZE_BYTES);
}

/* Returns: (transfer full): the name of a hold or a spool of the lease at @position */
char *
inf_kept_run_dup_item (const InfKeptRun *run, const char *part, guint position)
{
  g_autofree char *id = dup_id (run);

  return g_strdup_printf ("%s/%s/%u", part, id, position);
}

InfKeptRuns *
inf_kept_runs_load (InfStandbyStore *store, const InfPeerId *guest)
{
  InfKeptRuns *self = g_object_new (INF_TYPE_KEPT_RUNS, NULL);

  self->store = inf_standby_store_ref (store);
  self->guest = *guest;
  self->all = inf_standby_store_list (store, guest, RUN_PREFIX, &inf_kept_run_type);
  for (guint i = 0; i < self->all->len; i++)
    {
      InfKeptRun *run = self->all->pdata[i];

      g_hash_table_insert (self->by_id, dup_id (run), run);
      for (guint k = 0; k < run->leases->len; k++)
        {
          InfKeptLease *lease = run->leases->pdata[k];
          g_autofree char *spool = inf_kept_run_dup_item (run, "spool", k);
          g_autoptr (InfLeaseFollowed) last
              = lease->followed
                    ? inf_message_decode (&inf_lease_followed_type, lease->followed, NULL)
                    : NULL;

          lease->spool_bytes = inf_standby_store_get_spool_size (store, guest, spool);
          lease->has_stopped = last && last->is_stopped && !last->has_more;
        }
    }
  return self;
}

InfKeptRun *
inf_kept_runs_lookup (InfKeptRuns *self, const guint8 public_id[INF_JOB_ID_SIZE_BYTES])
{
  g_autofree char *id = inf_base32_encode (public_id, INF_JOB_ID_SIZE_BYTES);

  return g_hash_table_lookup (self->by_id, id);
}

/* Returns: (transfer none): a new run, which takes the contents of @shared */
InfKeptRun *
inf_kept_runs_add (InfKeptRuns *self, InfSharedRun *shared)
{
  InfKeptRun *run = inf_record_new (&inf_kept_run_type);
  const InfSharedRun empty = run->shared;

  run->shared = *shared;
  *shared = empty;
  for (guint i = 0; i < run->shared.leases->len; i++)
    g_ptr_array_add (run->leases, inf_record_new (&lease_type));
  g_ptr_array_add (self->all, run);
  g_hash_table_insert (self->by_id, dup_id (run), run);
  return run;
}

gboolean
inf_kept_runs_save (InfKeptRuns *self, const InfKeptRun *run, GError **error)
{
  g_autofree char *id = dup_id (run);
  g_autofree char *name = g_strconcat (RUN_PREFIX, id, NULL);

  return inf_standby_store_put (self->store, &self->guest, name, &inf_kept_run_type, run, error);
}

/* Returns: (transfer full): what the guest must know about the runs */
InfRunList *
inf_kept_runs_list (InfKeptRuns *self)
{
  InfRunList *list = inf_record_new (&inf_run_list_type);

  for (guint i = 0; i < self->all->len; i++)
    {
      const InfKeptRun *run = self->all->pdata[i];
      InfSharedRun *shared = inf_record_copy (&inf_shared_run_type, &run->shared);

      /* Other batches have continued from that savepoint, so it must not be lost with the host. */
      if (run->is_silent && run->savepoint)
        shared->has_ended = TRUE;
      g_ptr_array_add (list->runs, shared);
    }
  return list;
}

/* Returns: (nullable): the run for which this node has taken the lease @name */
const InfKeptRun *
inf_kept_runs_find_own_lease (InfKeptRuns *self, const InfLeaseName *name)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      const InfKeptRun *run = self->all->pdata[i];

      for (guint k = 0; k < run->leases->len; k++)
        {
          if (memcmp (inf_shared_run_get_terms (&run->shared, k)->lease_id, name->id,
                      sizeof name->id)
              != 0)
            continue;
          const InfLeaseName own = inf_lease_name_of (&run->shared, k);
          if (inf_peer_id_equal (&own.host, &name->host)
              && !inf_shared_run_is_paid_by (&run->shared, &self->guest))
            return run;
        }
    }
  return NULL;
}

static const InfKeptRun *
find_lease (InfKeptRuns *self, const guint8 *lease_id, guint *ret_position)
{
  for (guint i = 0; i < self->all->len; i++)
    {
      const InfKeptRun *run = self->all->pdata[i];

      for (guint k = 0; k < run->leases->len; k++)
        if (memcmp (inf_shared_run_get_terms (&run->shared, k)->lease_id, lease_id,
                    INF_LEASE_ID_SIZE_BYTES)
            == 0)
          {
            *ret_position = k;
            return run;
          }
    }
  return NULL;
}

/* Returns: (transfer full): the saved reply, or an empty one */
static gpointer
decode_reply (const InfRecordType *type, GBytes *saved)
{
  return (saved ? inf_message_decode (type, saved, NULL) : NULL) ?: inf_record_new (type);
}

/* Returns whether the guest must be told that the run did not end by itself. */
static bool
was_interrupted (const InfKeptRun *run, guint position)
{
  const InfKeptLease *first = run->leases->pdata[0];

  return position == 0 && (run->is_given_up || !first->has_stopped);
}

static void
serve_follow (InfKeptRuns *self, const InfKeptRun *run, guint position, InfRpcCall *call)
{
  const InfLeaseFollow *request = inf_rpc_get_request (call);
  const InfKeptLease *lease = run->leases->pdata[position];
  g_autofree char *spool = inf_kept_run_dup_item (run, "spool", position);
  g_autoptr (InfLeaseFollowed) reply = decode_reply (&inf_lease_followed_type, lease->followed);
  g_autoptr (GError) error = NULL;

  g_bytes_unref (reply->data);
  reply->data = inf_standby_store_read_spool (self->store, &self->guest, spool, request->offset,
                                              INF_LEASE_FOLLOW_MAX_BYTES, &error);
  if (!reply->data)
    {
      inf_rpc_return_error (call, error);
      return;
    }
  gsize size_bytes = g_bytes_get_size (reply->data);
  reply->has_more = size_bytes > 0 && request->offset + size_bytes < lease->spool_bytes;
  reply->is_stopped = TRUE;
  reply->is_contended = FALSE;
  reply->suspension = (InfSuspension){ 0 };
  if (!reply->cause && was_interrupted (run, position))
    {
      inf_cause_set (&reply->cause, &(InfCause){ INF_CAUSE_STANDBY_ENDED });
      reply->fault.is_reclaimed = !run->uses_retry;
    }
  inf_rpc_return (call, reply);
}

static void
serve_stop (const InfKeptRun *run, guint position, InfRpcCall *call)
{
  const InfKeptLease *lease = run->leases->pdata[position];
  g_autoptr (InfLeaseStopped) reply = decode_reply (&inf_lease_stopped_type, lease->stopped);

  if (!reply->cause && was_interrupted (run, position))
    {
      inf_cause_set (&reply->cause, &(InfCause){ INF_CAUSE_STANDBY_ENDED });
      reply->is_reclaimed = !run->uses_retry;
    }
  inf_rpc_return (call, reply);
}

static void
serve_data (GBytes *data, InfRpcCall *call)
{
  if (data)
    inf_rpc_return (call, &(InfLeaseData){ data });
  else
    inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the standby did not get these files");
}

/* @call: (transfer full): one of those in inf-kept-lease.h, from the guest */
void
inf_kept_runs_serve (InfKeptRuns *self, InfRpcCall *call)
{
  const InfRpcMethod *method = inf_rpc_get_method (call);
  const InfLeaseRef *request = inf_rpc_get_request (call);
  guint position;
  const InfKeptRun *run = find_lease (self, request->lease_id, &position);

  if (!run)
    {
      inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "the standby does not know the lease");
      return;
    }
  const InfKeptLease *lease = run->leases->pdata[position];
  if (method == &inf_method_kept_follow)
    serve_follow (self, run, position, call);
  else if (method == &inf_method_kept_stop)
    serve_stop (run, position, call);
  else if (method == &inf_method_kept_lookups)
    serve_data (lease->lookups, call);
  else
    serve_data (lease->statement ?: (position == 0 ? run->savepoint : NULL), call);
}
