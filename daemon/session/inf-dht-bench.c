#include "daemon/session/inf-dht-bench.h"

#include "common/inf-rate-limiter.h"

#define VALUE_BYTES 100
/* Removes the keys of a benchmark that was interrupted. */
#define TTL_S 3600
/* Limits the share of this node's quota that another member can use up. */
#define MAX_REMOTE_KEYS 10000
/* For all other members together: one run of the largest size. */
#define REMOTE_OPERATIONS_PER_HOUR (3 * MAX_REMOTE_KEYS)

static const InfRate remote_rate
    = { .per_s = REMOTE_OPERATIONS_PER_HOUR / 3600.0, .burst = REMOTE_OPERATIONS_PER_HOUR };

const InfRpcMethod inf_dht_bench_method = { "dht.bench", &inf_dht_bench_request_type,
                                            &inf_dht_bench_view_type, INF_DHT_BENCH_TIMEOUT_MS };

/* It is reference counted, because the links and the requests in flight can outlive it. */
struct _InfDhtBench
{
  InfDht *dht; /* NULL after inf_dht_bench_stop() */
  InfPeerId own_id;
  InfRateLimiter remote_operations;

  /* The running phase */
  InfRpcCall *call;
  const InfDhtBenchRequest *request;
  guint n_started;
  guint n_in_flight;
  gint64 started_us;
  GArray *latencies_us;
  GError *error;
};

typedef struct
{
  InfDhtBench *bench;
  GBytes *value;
  gint64 started_us;
} Sample;

static int
compare_latencies (gconstpointer a, gconstpointer b)
{
  return (*(const gint64 *)a > *(const gint64 *)b) - (*(const gint64 *)a < *(const gint64 *)b);
}

static void
finish_phase (InfDhtBench *self)
{
  gint64 elapsed_us = MAX (g_get_monotonic_time () - self->started_us, 1);
  g_autoptr (GArray) latencies_us = g_steal_pointer (&self->latencies_us);
  g_autoptr (GError) error = g_steal_pointer (&self->error);
  guint n_keys = latencies_us->len;

  if (error)
    {
      inf_rpc_return_error (g_steal_pointer (&self->call), error);
      return;
    }
  g_array_sort (latencies_us, compare_latencies);
  const InfDhtBenchView view = {
    .operation = self->request->operation,
    .n_keys = n_keys,
    .median_us = g_array_index (latencies_us, gint64, n_keys / 2),
    .p99_us = g_array_index (latencies_us, gint64, n_keys * 99 / 100),
    .operations_per_s = n_keys * G_TIME_SPAN_SECOND / elapsed_us,
  };
  inf_rpc_return (g_steal_pointer (&self->call), &view);
}

static void continue_phase (InfDhtBench *self);

static void
on_operation_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Sample *sample = user_data;
  InfDhtBench *self = sample->bench;
  g_autoptr (GBytes) expected = sample->value;
  gint64 latency_us = g_get_monotonic_time () - sample->started_us;
  GError **error = self->error ? NULL : &self->error;
  g_auto (InfDhtEntry) entry = { 0 };

  if (inf_dht_finish (result, &entry, error) && self->request->operation == INF_DHT_BENCH_GET
      && !(entry.value && g_bytes_equal (entry.value, expected)))
    inf_error_set (error, INF_ERROR_FAILED, "a get did not return the value that was put");
  g_array_append_val (self->latencies_us, latency_us);
  self->n_in_flight--;
  continue_phase (self);
  g_rc_box_release (self);
}

static void
start_operation (InfDhtBench *self)
{
  g_autofree char *id = inf_peer_id_to_text (&self->own_id);
  g_autofree char *key = g_strdup_printf ("peer/%s/bench/%u", id, self->n_started);
  GBytes *value
      = g_bytes_new_take (g_strdup_printf ("%0*u", VALUE_BYTES, self->n_started), VALUE_BYTES);
  Sample *sample = g_new (Sample, 1);

  *sample = (Sample){ g_rc_box_acquire (self), value, g_get_monotonic_time () };
  self->n_started++;
  self->n_in_flight++;
  if (self->request->operation == INF_DHT_BENCH_GET)
    inf_dht_get_async (self->dht, key, on_operation_done, sample);
  else if (self->request->operation == INF_DHT_BENCH_PUT)
    inf_dht_write_async (self->dht, &(InfDhtWrite){ key, value, TTL_S }, on_operation_done, sample);
  else
    inf_dht_write_async (self->dht, &(InfDhtWrite){ key }, on_operation_done, sample);
}

static void
continue_phase (InfDhtBench *self)
{
  if (!self->error
      && (!self->dht || g_cancellable_is_cancelled (inf_rpc_get_cancellable (self->call))))
    inf_error_set (&self->error, INF_ERROR_CANCELLED, "the benchmark was interrupted");
  while (!self->error && self->n_started < self->request->n_keys
         && self->n_in_flight < self->request->concurrency)
    start_operation (self);
  if (self->n_in_flight == 0)
    finish_phase (self);
}

static void
on_request (InfRpcCall *call, gpointer record, gpointer user_data)
{
  InfDhtBench *self = user_data;
  const InfDhtBenchRequest *request = record;
  gboolean is_remote = !inf_peer_id_equal (inf_rpc_get_peer_id (call), &self->own_id);

  if (self->call)
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "another benchmark is running");
  else if (request->n_keys > MAX_REMOTE_KEYS && is_remote)
    inf_rpc_return_new_error (call, INF_ERROR_TOO_LARGE, "other nodes can request at most %d keys",
                              MAX_REMOTE_KEYS);
  else if (is_remote
           && !inf_rate_limiter_take (&self->remote_operations, remote_rate, request->n_keys,
                                      g_get_monotonic_time ()))
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED,
                              "other nodes can request at most %d operations per hour; retry later",
                              REMOTE_OPERATIONS_PER_HOUR);
  else
    {
      self->call = call;
      self->request = request;
      self->n_started = 0;
      self->latencies_us = g_array_new (FALSE, FALSE, sizeof (gint64));
      self->started_us = g_get_monotonic_time ();
      continue_phase (self);
    }
}

/* @dht: must stay alive until inf_dht_bench_stop() */
InfDhtBench *
inf_dht_bench_new (InfDht *dht, InfLinks *links, const InfPeerId *own_id)
{
  InfDhtBench *self = g_rc_box_new0 (InfDhtBench);

  self->dht = dht;
  self->own_id = *own_id;
  inf_rpc_add_handler (links, &inf_dht_bench_method, on_request, g_rc_box_acquire (self),
                       g_rc_box_release);
  return self;
}

/* @bench: (transfer full) */
void
inf_dht_bench_stop (InfDhtBench *bench)
{
  bench->dht = NULL;
  g_rc_box_release (bench);
}
