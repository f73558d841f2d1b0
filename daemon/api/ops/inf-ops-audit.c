#include "daemon/api/ops/inf-ops.h"

#include "daemon/node/inf-node-grid.h"
#include "grid/lease/inf-price.h"

#include <string.h>

/* An audit lists the payment records in the DHT, and reads those of each page together. */
typedef struct
{
  GPtrArray *accounts; /* of InfAccountView */
  GHashTable *by_id;   /* id as text → InfAccountView */
  char *next;          /* where the next page starts; NULL after the last */
  guint n_pending;
  gboolean is_incomplete;
} Audit;

typedef struct
{
  InfOp *op;
  InfAccountView *payer;
  InfAccountView *host;
} Read;

static void
audit_free (gpointer data)
{
  Audit *audit = data;

  g_hash_table_unref (audit->by_id);
  g_ptr_array_unref (audit->accounts);
  g_free (audit->next);
  g_free (audit);
}

static int
compare_names (gconstpointer a, gconstpointer b)
{
  return strcmp ((*(InfAccountView *const *)a)->name, (*(InfAccountView *const *)b)->name);
}

static void
return_accounts (InfOp *op)
{
  Audit *audit = op->data;

  for (guint i = 0; i < audit->accounts->len; i++)
    {
      InfAccountView *account = audit->accounts->pdata[i];

      account->balance
          = inf_balance_add (account->granted - account->reserved, account->earned - account->paid);
      account->is_overdrawn = account->balance < 0;
    }
  g_ptr_array_sort (audit->accounts, compare_names);
  GVariant *accounts = inf_record_list_to_variant (&inf_account_view_type, audit->accounts);
  inf_op_return (op, g_variant_new ("(@aa{sv}b)", accounts, !audit->is_incomplete), NULL);
}

static void on_page (GObject *source, GAsyncResult *result, gpointer user_data);

static void
continue_audit (InfOp *op)
{
  Audit *audit = op->data;
  GError *error = NULL;

  if (audit->n_pending > 0)
    return;
  if (g_cancellable_set_error_if_cancelled (op->cancellable, &error)
      || !inf_view_require_grid (op->node, &error))
    inf_op_return (op, NULL, error);
  else if (audit->next)
    inf_dht_list_async (inf_node_get_dht (op->node), INF_PAIR_KEY_PREFIX, audit->next, on_page, op);
  else
    return_accounts (op);
}

static void
on_record (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Read *read = user_data;
  Audit *audit = read->op->data;
  g_autoptr (InfPairRecord) record = NULL;

  audit->is_incomplete |= !inf_pair_read_finish (result, &record);
  inf_pair_record_release_overdue (record, g_get_real_time ());
  InfPairSums sums = inf_pair_record_sum (record);
  read->host->earned = inf_balance_add (read->host->earned, (gint64)sums.paid_ucredits);
  read->payer->paid = inf_balance_add (read->payer->paid, (gint64)sums.paid_ucredits);
  read->payer->reserved = inf_balance_add (read->payer->reserved, (gint64)sums.reserved_ucredits);
  audit->n_pending--;
  continue_audit (read->op);
}

static void
read_record (InfOp *op, const char *key)
{
  Audit *audit = op->data;
  g_auto (GStrv) ids = g_strsplit (key + strlen (INF_PAIR_KEY_PREFIX), "/", 2);

  if (g_strv_length (ids) != 2)
    return;
  const Read read = { op, g_hash_table_lookup (audit->by_id, ids[0]),
                      g_hash_table_lookup (audit->by_id, ids[1]) };
  /* Anyone can generate a key that signs payments, so only members count. */
  if (!read.payer || !read.host)
    return;
  audit->n_pending++;
  inf_dht_get_async (inf_node_get_dht (op->node), key, on_record, g_memdup2 (&read, sizeof read));
}

static void
on_page (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  Audit *audit = op->data;
  GError *error = NULL;
  g_autoptr (InfDhtPage) page = inf_dht_list_finish (result, &error);

  if (!page || !inf_view_require_grid (op->node, &error))
    {
      inf_op_return (op, NULL, error);
      return;
    }
  audit->is_incomplete |= page->is_incomplete;
  inf_set_string (&audit->next, g_strdup (page->next));
  for (guint i = 0; i < page->keys->len; i++)
    read_record (op, g_array_index (page->keys, InfDhtListedKey, i).key);
  continue_audit (op);
}

/* Returns the accounts of all present and former members, and whether every record was readable,
 * as `(aa{sv}b)`. */
void
inf_ops_audit_credits (InfOp *op, GError **error)
{
  if (!inf_view_require_grid (op->node, error))
    return;
  const InfMembership *membership = inf_node_get_account (op->node)->membership;
  g_autoptr (GPtrArray) members = inf_membership_list (membership);
  Audit *audit = op->data = inf_op_own (op, g_new0 (Audit, 1), audit_free);

  audit->accounts = inf_record_list_new ();
  audit->by_id = g_hash_table_new (g_str_hash, g_str_equal);
  audit->next = g_strdup ("");
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *member = members->pdata[i];
      InfAccountView *account = inf_record_new (&inf_account_view_type);

      inf_set_string (&account->id, inf_peer_id_to_text (&member->id));
      inf_set_string (&account->name, g_strdup (member->name));
      account->granted
          = (gint64)inf_membership_get_granted (membership, &member->id, g_get_real_time ());
      account->is_removed = member->is_removed;
      account->has_overbilled = inf_ledger_find_overbill (inf_node_get_account (op->node)->ledger,
                                                          &member->id, NULL, &(InfOverbill){ 0 });
      g_ptr_array_add (audit->accounts, account);
      g_hash_table_insert (audit->by_id, account->id, account);
    }
  /* The user will compare the result with this node's own balance. */
  inf_pair_sync_refresh (inf_node_get_context (op->node)->pair_sync);
  continue_audit (op);
}
