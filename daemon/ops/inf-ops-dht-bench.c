#include "daemon/ops/inf-ops.h"

#include "daemon/inf-node-grid.h"
#include "daemon/session/inf-dht-bench.h"

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const InfPeerInfo *peer = op->data;
  g_autoptr (InfDhtBenchView) reply = NULL;
  GError *error = NULL;

  if (inf_rpc_call_finish (result, &reply, &error))
    {
      InfDhtBenchView view = *reply;

      view.node = peer->name;
      inf_op_set_value (op, inf_record_to_variant (&inf_dht_bench_view_type, &view));
    }
  else
    g_prefix_error (&error, "the benchmark failed on %s: ", peer->name);
  inf_op_return (op, NULL, error);
}

/* Runs one phase of the benchmark on the node @name, or on this node if it is empty. */
void
inf_ops_bench_dht (InfOp *op, const char *name, GVariant *options, GError **error)
{
  g_autoptr (InfDhtBenchRequest) request
      = inf_record_from_variant (&inf_dht_bench_request_type, options, error);

  if (!request || !inf_view_require_grid (op->node, error))
    return;
  InfJobContext *context = inf_node_get_context (op->node);
  g_autofree char *own_id = inf_peer_id_to_text (inf_gossip_get_self_id (context->gossip));
  InfPeerInfo *peer = inf_node_find_peer (op->node, *name ? name : own_id, error);
  if (!peer)
    return;
  op->data = inf_op_own (op, peer, (GDestroyNotify)inf_peer_info_unref);
  inf_rpc_call_async (context->links, &peer->id, &inf_dht_bench_method, request, op->cancellable,
                      on_reply, op);
}
