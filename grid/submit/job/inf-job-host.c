#include "grid/submit/job/inf-job-host.h"

static const InfField fields[] = {
  { "peer-id", INF_FIXED_BYTES (InfJobHost, peer_id) },
  { "name", INF_STRING (InfJobHost, name) },
  { "index", INF_UINT32 (InfJobHost, index) },
  { "slots", INF_UINT32 (InfJobHost, slots) },
  { "price", INF_UINT64 (InfJobHost, price_ucredits) },
  { "lease", INF_UINT32 (InfJobHost, lease), .max = INF_JOB_LEASE_CLOSED },
  { "lease-id", INF_FIXED_BYTES (InfJobHost, lease_id) },
  { "signed-lease", INF_BYTES (InfJobHost, signed_lease), .flags = INF_FIELD_NULLABLE },
  { "contact", INF_UINT32 (InfJobHost, contact), .max = INF_JOB_CONTACT_DEAD },
  { "spent", INF_UINT64 (InfJobHost, spent_ucredits) },
  { "promised", INF_UINT64 (InfJobHost, promised_ucredits) },
  { "attempt", INF_UINT32 (InfJobHost, attempt) },
  { "round", INF_UINT32 (InfJobHost, run_number) },
  { "address", INF_STRING (InfJobHost, address), .flags = INF_FIELD_NULLABLE },
  { "seen-unix", INF_INT64 (InfJobHost, seen_unix_us) },
  { "cores", INF_UINT32 (InfJobHost, cores) },
  { "run-us", INF_INT64 (InfJobHost, run_us) },
  { "network", INF_RECORD (InfJobHost, network, inf_network_use_type) },
  { "fault", INF_UINT32 (InfJobHost, fault), .max = INF_JOB_FAULT_FAILED,
    .flags = INF_FIELD_OPTIONAL },
  { "sent-outputs", INF_BOOLEAN (InfJobHost, has_sent_outputs), .flags = INF_FIELD_OPTIONAL },
  { "gpu-model", INF_STRING (InfJobHost, gpu_model),
    .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
  { "ticket", INF_BYTES (InfJobHost, ticket), .flags = INF_FIELD_NULLABLE | INF_FIELD_OPTIONAL },
  { "repaid", INF_UINT64 (InfJobHost, repaid_ucredits), .flags = INF_FIELD_OPTIONAL },
};

void
inf_job_host_reset_state (InfJobHost *host)
{
  host->in_state
      = (InfJobHostStateData){ .cpu_milli = -1, .memory_used_bytes = -1, .network_bytes_s = -1 };
}

static gboolean
init_unsaved (gpointer record, GError **error)
{
  inf_job_host_reset_state (record);
  return TRUE;
}

const InfRecordType inf_job_host_type
    = { "job host", INF_FIELDS (InfJobHost, fields), .check = init_unsaved };

/**
 * inf_job_host_new:
 * @price_ucredits: the host's price, in micro-credits per second
 *
 * Returns: (transfer full): a host in the state %INF_JOB_LEASE_NONE
 */
InfJobHost *
inf_job_host_new (const InfPeerId *peer_id, const char *name, guint slots, guint64 price_ucredits)
{
  InfJobHost *host = inf_record_new (&inf_job_host_type);

  inf_job_host_reset_state (host);
  host->peer_id = *peer_id;
  inf_set_string (&host->name, g_strdup (name));
  host->slots = slots;
  host->price_ucredits = price_ucredits;
  return host;
}

/* Records the final payment for a lease that was closed without the host's confirmation. */
void
inf_job_host_set_paid (InfJobHost *host, guint64 ucredits)
{
  host->spent_ucredits = ucredits;
  host->promised_ucredits = 0;
}

/* Returns: (transfer none): the entry of @totals for the node of @host, which is added if needed */
InfJobHost *
inf_job_host_get_total (GPtrArray *totals, const InfJobHost *host)
{
  for (guint i = 0; i < totals->len; i++)
    {
      InfJobHost *total = totals->pdata[i];

      if (total->run_number == 0 && inf_peer_id_equal (&total->peer_id, &host->peer_id))
        return total;
    }
  InfJobHost *total = inf_job_host_new (&host->peer_id, host->name, 0, 0);
  total->lease = INF_JOB_LEASE_CLOSED;
  total->address = g_strdup (host->address);
  total->cores = host->cores;
  total->gpu_model = g_strdup (host->gpu_model);
  g_ptr_array_add (totals, total);
  return total;
}

/* Returns the cost of @time_us, capped at G_MAXINT64. Vouchers count whole milliseconds. */
guint64
inf_job_host_get_cost_ucredits (const InfJobHost *host, gint64 time_us)
{
  __extension__ typedef unsigned __int128 Wide;
  Wide time_ms = ((guint64)time_us + 999) / 1000;

  return (guint64)MIN ((host->price_ucredits * time_ms + 999) / 1000, G_MAXINT64);
}

/* Returns the combined price of the leased ones among @hosts, in micro-credits per second. */
guint64
inf_job_host_sum_prices (const GPtrArray *hosts)
{
  guint64 sum = 0;

  for (guint i = 0; i < hosts->len; i++)
    {
      const InfJobHost *host = hosts->pdata[i];

      if (host->lease >= INF_JOB_LEASE_HELD
          && !g_uint64_checked_add (&sum, sum, host->price_ucredits))
        return G_MAXUINT64;
    }
  return sum;
}
