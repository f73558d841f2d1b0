#include "cli/inf-command.h"
#include "cli/inf-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-error.h"
#include "views/inf-dht-bench-view.h"

static InfRecordOptions bench_options = { &inf_dht_bench_request_type };

static const InfColumn columns[] = {
  { "operation", "OPERATION", INF_CELL_TEXT }, { "node", "NODE", INF_CELL_TEXT },
  { "count", "COUNT", INF_CELL_NUMBER },       { "median-us", "MEDIAN-MS", INF_CELL_MILLI },
  { "p99-us", "P99-MS", INF_CELL_MILLI },      { "per-second", "PER-SECOND", INF_CELL_NUMBER },
  { .row_type = &inf_dht_bench_view_type },
};

static void
store_result (GObject *source, GAsyncResult *result, gpointer slot)
{
  *(GAsyncResult **)slot = g_object_ref (result);
}

/* Runs one operation on all @nodes at the same time, and adds a row for each. */
static gboolean
run_phase (InfDBusDht1 *dht, const char *const *nodes, const InfDhtBenchRequest *request,
           GVariantBuilder *rows, GError **error)
{
  guint n_nodes = g_strv_length ((char **)nodes);
  g_autofree GAsyncResult **results = g_new0 (GAsyncResult *, n_nodes);
  gboolean ok = TRUE;

  for (guint i = 0; i < n_nodes; i++)
    inf_dbus_dht1_call_bench (dht, nodes[i],
                              inf_record_to_variant (&inf_dht_bench_request_type, request), NULL,
                              store_result, &results[i]);
  for (guint i = 0; i < n_nodes; i++)
    {
      g_autoptr (GVariant) row = NULL;

      while (!results[i])
        g_main_context_iteration (NULL, TRUE);
      ok = ok && inf_dbus_dht1_call_bench_finish (dht, &row, results[i], error);
      if (ok)
        g_variant_builder_add_value (rows, row);
      g_object_unref (results[i]);
    }
  return ok;
}

static int
run_bench (char **arguments, GError **error)
{
  static const char *const this_node[] = { "", NULL };
  const char *const *nodes = arguments[0] ? (const char *const *)arguments : this_node;
  g_auto (GVariantBuilder) rows = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  g_autoptr (GVariant) options = inf_record_options_parse (&bench_options, error);
  g_autoptr (InfDhtBenchRequest) request
      = options ? inf_record_from_variant (&inf_dht_bench_request_type, options, error) : NULL;

  if (!request)
    return INF_EXIT_USAGE;
  InfDBusDht1 *dht = inf_client_get_dht (inf_connection_open (error), error);
  if (!dht)
    return INF_EXIT_FAILURE;
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (dht), 2 * INF_DHT_BENCH_TIMEOUT_MS);
  for (; request->operation <= INF_DHT_BENCH_DELETE; request->operation++)
    {
      if (inf_terminal_is_stderr ())
        inf_terminal_message ("Timing %s on %u keys…",
                              inf_dht_bench_operation_names[request->operation], request->n_keys);
      if (!run_phase (dht, nodes, request, &rows, error))
        return INF_EXIT_FAILURE;
    }
  g_autoptr (GVariant) all = g_variant_ref_sink (g_variant_builder_end (&rows));
  return inf_list_print (columns, "node", all, "", error);
}

static const GOptionEntry json_options[] = { INF_JSON_ENTRY, G_OPTION_ENTRY_NULL };

const InfCommand inf_commands_dht_bench[] = {
  { .name = "dht bench",
    .arguments = "[NODE…]",
    .summary = "Measure the latency and throughput of the DHT",
    .details
    = "Each NODE (default: this one) puts, gets and deletes keys of its own, with values of "
      "100 bytes. The nodes run at the same time. Times are measured inside infinityd. "
      "An interrupted run leaves keys under peer/ID/bench/, which expire after an hour.",
    .examples = "infinity dht bench\n"
                "infinity dht bench -n 5000 --concurrency 64 oak elm",
    .record_options = &bench_options,
    .options = json_options,
    .max_arguments = INF_ANY_NUMBER,
    .words = INF_WORDS_PEERS,
    .run = run_bench },
  { NULL },
};
