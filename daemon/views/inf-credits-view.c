#include "daemon/views/inf-views.h"

#include "common/inf-base32.h"

static GVariant *
describe_entry (InfNode *node, const InfEntry *entry)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  gboolean is_grant = entry->kind == INF_ENTRY_GRANT;
  g_autofree char *peer = is_grant ? g_strdup ("") : inf_view_get_peer_name (node, &entry->peer);
  g_autofree char *job
      = is_grant ? g_strdup ("") : inf_base32_encode (entry->job_id, sizeof entry->job_id);
  g_autofree char *lease
      = is_grant ? g_strdup ("") : inf_base32_encode (entry->lease_id, sizeof entry->lease_id);

  g_variant_dict_insert (&dict, "number", "t", entry->number);
  g_variant_dict_insert (&dict, "kind", "s", inf_entry_kind_name (entry->kind));
  g_variant_dict_insert (&dict, "amount", "x", (gint64)entry->amount_ucredits);
  g_variant_dict_insert (&dict, "balance", "x", (gint64)entry->balance_ucredits);
  g_variant_dict_insert (&dict, "peer", "s", peer);
  g_variant_dict_insert (&dict, "job", "s", job);
  g_variant_dict_insert (&dict, "lease", "s", lease);
  g_variant_dict_insert (&dict, "time-unix", "x", entry->time_unix_us);
  return g_variant_dict_end (&dict);
}

/**
 * inf_view_describe_credits:
 *
 * Returns: (transfer floating): the account totals as `a{sv}`; all 0 if the node is not in a grid
 */
GVariant *
inf_view_describe_credits (InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfLedger *ledger = inf_node_get_ledger (node);

  g_variant_dict_insert (&dict, "balance", "x",
                         ledger ? (gint64)inf_ledger_get_balance (ledger) : 0);
  g_variant_dict_insert (&dict, "escrowed", "x",
                         ledger ? (gint64)inf_ledger_get_escrowed (ledger) : 0);
  g_variant_dict_insert (&dict, "earned", "x", ledger ? (gint64)inf_ledger_get_earned (ledger) : 0);
  g_variant_dict_insert (&dict, "paid", "x", ledger ? (gint64)inf_ledger_get_paid (ledger) : 0);
  return g_variant_dict_end (&dict);
}

/**
 * inf_view_list_credit_entries:
 * @offset: the number of newest entries to skip
 *
 * Returns: (transfer floating) (nullable): ledger entries as `aa{sv}`, newest first
 */
GVariant *
inf_view_list_credit_entries (InfNode *node, guint offset, guint limit, GError **error)
{
  g_auto (GVariantBuilder) builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!inf_node_get_ledger (node) && !inf_view_require_grid (node, error))
    return NULL;
  g_autoptr (GArray) entries = inf_ledger_list_history (inf_node_get_ledger (node), offset,
                                                        MIN (limit, INF_LEDGER_MAX_HISTORY), error);
  if (!entries)
    return NULL;
  for (guint i = 0; i < entries->len; i++)
    g_variant_builder_add_value (&builder,
                                 describe_entry (node, &g_array_index (entries, InfEntry, i)));
  return g_variant_builder_end (&builder);
}
