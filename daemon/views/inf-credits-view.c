#include "daemon/views/inf-views.h"

#include "common/inf-base32.h"

static GVariant *
describe_transaction (InfNode *node, const InfTransaction *transaction)
{
  static const char *const kinds[] = { [INF_TRANSACTION_GRANT] = "grant",
                                       [INF_TRANSACTION_JOB] = "job",
                                       [INF_TRANSACTION_HOSTED] = "hosted" };
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_auto (GVariantBuilder) nodes = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  const char *kind = kinds[MIN ((guint)transaction->kind, INF_TRANSACTION_HOSTED)];
  g_autofree char *name = g_utf8_make_valid (transaction->name ? transaction->name : "", -1);
  g_autofree char *job = transaction->kind == INF_TRANSACTION_GRANT
                             ? g_strdup ("")
                             : inf_base32_encode (transaction->job_id, sizeof transaction->job_id);
  g_autofree char *id = g_strconcat (kind, *job ? "-" : "", job, NULL);

  for (guint i = 0; i < transaction->shares->len; i++)
    {
      const InfTransactionShare *share
          = &g_array_index (transaction->shares, InfTransactionShare, i);
      g_autofree char *peer = inf_view_get_peer_name (node, &share->peer);

      g_variant_builder_add_parsed (&nodes, "{'name': <%s>, 'amount': <%x>, 'leases': <%u>}", peer,
                                    share->amount_ucredits, share->n_leases);
    }
  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "number", "t", transaction->number);
  g_variant_dict_insert (&dict, "kind", "s", kind);
  g_variant_dict_insert (&dict, "job", "s", job);
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "amount", "x", transaction->amount_ucredits);
  g_variant_dict_insert (&dict, "balance", "x", transaction->balance_ucredits);
  g_variant_dict_insert (&dict, "pending", "b", transaction->is_pending);
  g_variant_dict_insert (&dict, "reserved", "x", transaction->reserved_ucredits);
  g_variant_dict_insert (&dict, "time-unix", "x", transaction->time_unix_us);
  g_variant_dict_insert_value (&dict, "nodes", g_variant_builder_end (&nodes));
  return g_variant_dict_end (&dict);
}

/* Returns the account's current totals; all 0 if the node is not in a grid. */
InfLedgerTotals
inf_view_get_credits (InfNode *node)
{
  return inf_ledger_get_totals (inf_node_get_account (node)->ledger, g_get_monotonic_time ());
}

GVariant *
inf_view_describe_credits (InfNode *node)
{
  InfLedgerTotals totals = inf_view_get_credits (node);

  return g_variant_new_parsed ("{'balance': <%x>, 'rate': <%x>, 'available': <%x>,"
                               " 'escrowed': <%x>, 'earned': <%x>, 'paid': <%x>}",
                               totals.balance, totals.rate, totals.available, totals.escrowed,
                               totals.earned, totals.paid);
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
