#include "daemon/api/views/inf-views.h"

#include "common/inf-base32.h"
#include "grid/submit/plan/inf-job-planner.h"

static GVariant *
describe_transaction (InfNode *node, const InfTransaction *transaction)
{
  g_autoptr (GPtrArray) nodes = inf_record_list_new ();
  InfTransactionKind kind = MIN (transaction->kind, INF_TRANSACTION_CORRECTION);
  g_autofree char *name = g_utf8_make_valid (transaction->name ? transaction->name : "", -1);
  g_autofree char *job = inf_base32_encode (transaction->job_id, sizeof transaction->job_id);
  gboolean has_job = kind == INF_TRANSACTION_JOB || kind == INF_TRANSACTION_HOSTED;
  const char *side = kind == INF_TRANSACTION_CORRECTION && transaction->is_income ? "-earned" : "";
  g_autofree char *id = g_strconcat (inf_transaction_kind_names[kind], "-", job, side, NULL);
  const InfTransactionView view = {
    .id = id,
    .number = transaction->number,
    .kind = kind,
    .job = has_job ? job : "",
    .name = name,
    .amount = transaction->amount_ucredits,
    .balance = transaction->balance_ucredits,
    .is_pending = transaction->is_pending,
    .reserved = transaction->reserved_ucredits,
    .nodes = nodes,
    .time_unix = transaction->time_unix_us,
  };

  for (guint i = 0; i < transaction->shares->len; i++)
    {
      const InfTransactionShare *share
          = &g_array_index (transaction->shares, InfTransactionShare, i);
      g_autofree char *peer = inf_view_get_peer_name (node, &share->peer);

      inf_record_list_add (nodes, &inf_share_view_type,
                           &(InfShareView){ peer, share->amount_ucredits, share->n_leases });
    }
  return inf_record_to_variant (&inf_transaction_view_type, &view);
}

/**
 * inf_view_list_transactions:
 * @offset: the number of newest transactions to skip
 *
 * Returns: (transfer floating) (nullable): transactions as `aa{sv}`, newest first
 */
GVariant *
inf_view_list_transactions (InfNode *node, guint offset, guint limit, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!inf_node_get_account (node)->ledger && !inf_view_require_grid (node, error))
    return NULL;
  g_autoptr (GPtrArray) transactions = inf_ledger_list_transactions (
      inf_node_get_account (node)->ledger, offset, limit, g_get_monotonic_time (), error);
  if (!transactions)
    return NULL;
  for (guint i = 0; i < transactions->len; i++)
    g_variant_builder_add_value (&builder, describe_transaction (node, transactions->pdata[i]));
  return g_variant_builder_end (&builder);
}

/* Returns: (transfer floating) (nullable): the price in micro-credits per second, as `t` */
GVariant *
inf_view_get_usual_price (InfNode *node, GError **error)
{
  g_auto (InfJobPlanner) planner = { 0 };

  if (!inf_connector_require_session (inf_node_get_connector (node), error))
    return NULL;
  inf_job_planner_init (&planner, inf_node_get_context (node));
  return g_variant_new_uint64 (inf_plan_get_usual_price (planner.candidates, planner.n_candidates));
}
