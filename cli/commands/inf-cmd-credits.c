#include "cli/inf-command.h"
#include "cli/inf-daemon-connection.h"
#include "cli/inf-list.h"
#include "cli/inf-terminal.h"
#include "common/inf-credits.h"
#include "common/inf-error.h"
#include "common/inf-quantity.h"
#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-node-view.h"

#define PAGE_ENTRIES 1000

static int opt_limit = 50;

static char *
format_allowance (gconstpointer record)
{
  const InfCreditsView *credits = record;
  g_autofree char *amount = inf_credits_format (credits->allowance);
  g_autofree char *next = inf_quantity_format_time (credits->next_allowance_unix);

  return credits->allowance ? g_strdup_printf ("%s per day, next on %s", amount, next)
                            : g_strdup ("none; you earn what you spend");
}

static const InfColumn account_columns[] = {
  { "balance", "Balance", INF_CELL_CREDITS },
  { "rate", "Per second", INF_CELL_PRICE },
  { "available", "Available", INF_CELL_CREDITS },
  { "escrowed", "Reserved", INF_CELL_CREDITS },
  { "earned", "Earned", INF_CELL_CREDITS },
  { "paid", "Paid", INF_CELL_CREDITS },
  { "allowance", "Allowance", INF_CELL_CREDITS, .format_record = format_allowance },
  { .row_type = &inf_credits_view_type },
};

static int
run_credits (char **arguments, GError **error)
{
  InfDBusCredits1 *credits = inf_client_get_credits (inf_daemon_connection_open (error), error);
  InfDBusNode1 *node
      = credits ? inf_client_get_node (inf_daemon_connection_open (error), error) : NULL;

  if (!node)
    return INF_EXIT_FAILURE;
  if (inf_node_state_is_locked (inf_dbus_node1_get_state (node)))
    {
      inf_error_set (error, INF_ERROR_DENIED,
                     "the balance is unknown until you sign in; run 'infinity identity unlock'");
      return INF_EXIT_FAILURE;
    }
  InfCreditsView view = inf_client_read_credits (credits);
  g_autoptr (GVariant) row
      = g_variant_ref_sink (inf_record_to_variant (&inf_credits_view_type, &view));
  int status = inf_list_print_record (account_columns, row);
  if (inf_dbus_credits1_get_rebuilding (credits))
    inf_terminal_message (
        "This balance may be wrong: the ledger was lost, and is being rebuilt from "
        "other nodes. Try again in a few seconds, or when more nodes are online.");
  return status;
}

static char *
format_nodes (gconstpointer transaction)
{
  return inf_transaction_view_join_nodes (transaction);
}

static char *
format_balance (gconstpointer record)
{
  const InfTransactionView *transaction = record;

  return transaction->is_pending ? g_strdup ("pending") : inf_credits_format (transaction->balance);
}

static const InfColumn history_columns[] = {
  { "time-unix", "TIME", INF_CELL_TIME },
  { "kind", "KIND", INF_CELL_TEXT },
  { "name", "NAME", INF_CELL_TEXT },
  { "amount", "AMOUNT", INF_CELL_CREDITS },
  { "balance", "BALANCE", INF_CELL_CREDITS, .format_record = format_balance, .rank = 1 },
  { "nodes", "NODES", INF_CELL_NODES, .format_record = format_nodes, .rank = 2 },
  { "reserved", "RESERVED", INF_CELL_CREDITS, .is_extra = TRUE },
  { "job", "JOB", INF_CELL_ID, .is_extra = TRUE },
  { "id", "ID", INF_CELL_TEXT, .is_extra = TRUE },
  { .row_type = &inf_transaction_view_type },
};

/* Reads the history in pages, because the size of a reply is limited. A @limit of 0 reads
 * everything. */
static GVariant *
read_history (InfDBusCredits1 *credits, guint limit, GError **error)
{
  guint n_entries = 0, n_page, n_requested;
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  do
    {
      g_autoptr (GVariant) page = NULL;

      n_requested = limit ? MIN (limit - n_entries, PAGE_ENTRIES) : PAGE_ENTRIES;
      if (!inf_dbus_credits1_call_history_sync (credits, n_entries, n_requested, &page, NULL,
                                                error))
        {
          g_variant_builder_clear (&builder);
          return NULL;
        }
      n_page = (guint)g_variant_n_children (page);
      for (guint i = 0; i < n_page; i++)
        {
          g_autoptr (GVariant) entry = g_variant_get_child_value (page, i);
          g_variant_builder_add_value (&builder, entry);
        }
      n_entries += n_page;
    }
  while (n_page == n_requested && n_entries != limit);
  return g_variant_ref_sink (g_variant_builder_end (&builder));
}

static int
run_history (char **arguments, GError **error)
{
  g_autoptr (GVariant) entries = NULL;
  InfDBusCredits1 *credits;
  int status;

  if (opt_limit < 0)
    {
      g_set_error_literal (error, G_OPTION_ERROR, G_OPTION_ERROR_BAD_VALUE,
                           "--limit cannot be negative; use 0 to show all transactions");
      return INF_EXIT_USAGE;
    }
  if (!inf_list_begin (history_columns, &status, error))
    return status;
  credits = inf_client_get_credits (inf_daemon_connection_open (error), error);
  entries = credits ? read_history (credits, (guint)opt_limit, error) : NULL;
  if (!entries)
    return INF_EXIT_FAILURE;
  return inf_list_print (history_columns, "id", entries, "No transactions yet.", error);
}

static char *
format_state (gconstpointer record)
{
  const InfAccountView *account = record;
  g_autofree char *list = g_strconcat (account->is_overdrawn ? ", overdrawn" : "",
                                       account->has_overbilled ? ", overbilled you" : "",
                                       account->is_removed ? ", removed" : "", NULL);

  return g_strdup (*list ? list + strlen (", ") : "ok");
}

static const InfColumn audit_columns[] = {
  { "name", "NAME", INF_CELL_TEXT },
  { "granted", "GRANTED", INF_CELL_CREDITS, .rank = 3 },
  { "earned", "EARNED", INF_CELL_CREDITS, .rank = 1 },
  { "paid", "PAID", INF_CELL_CREDITS, .rank = 2 },
  { "reserved", "RESERVED", INF_CELL_CREDITS, .rank = 4 },
  { "balance", "BALANCE", INF_CELL_CREDITS },
  { "overdrawn", "STATE", INF_CELL_NOTE, .format_record = format_state },
  { "id", "ID", INF_CELL_ID, .is_extra = TRUE },
  { .row_type = &inf_account_view_type },
};

static int
run_audit (char **arguments, GError **error)
{
  g_autoptr (GVariant) accounts = NULL;
  gboolean is_complete;
  int status;

  if (!inf_list_begin (audit_columns, &status, error))
    return status;
  InfDBusCredits1 *credits = inf_client_get_credits (inf_daemon_connection_open (error), error);
  if (!credits)
    return INF_EXIT_FAILURE;
  /* The time grows with the grid, and each DHT request has its own timeout. */
  g_dbus_proxy_set_default_timeout (G_DBUS_PROXY (credits), G_MAXINT);
  if (!inf_dbus_credits1_call_audit_sync (credits, &accounts, &is_complete, NULL, error))
    return INF_EXIT_FAILURE;
  status = inf_list_print (audit_columns, "id", accounts, "No accounts.", error);
  if (status != 0 || is_complete)
    return status;
  inf_error_set (error, INF_ERROR_UNREACHABLE,
                 "some payments may be missing; try again when more nodes are online");
  return INF_EXIT_FAILURE;
}

static const GOptionEntry history_options[] = {
  INF_LIST_ENTRIES,
  { "limit", 0, 0, G_OPTION_ARG_INT, &opt_limit,
    "Show at most N transactions, or 0 for all (default: 50)", "N" },
  G_OPTION_ENTRY_NULL,
};

const InfCommand inf_commands_credits[] = {
  { .name = "credits",
    .summary = "Show this node's credit balance",
    .examples = "infinity credits",
    .options = inf_json_entries,
    .run = run_credits },
  { .name = "credits audit",
    .summary = "Compute every member's balance from signed payments",
    .details
    = "Hosts publish payments in the background, and grants take time to reach every node. "
      "A job that has just ended or a new grant may be missing for a few seconds.",
    .examples = "infinity credits audit",
    .options = inf_list_entries,
    .run = run_audit },
  { .name = "credits history",
    .summary = "List what each job cost or earned, newest first",
    .examples = "infinity credits history --limit 10",
    .options = history_options,
    .run = run_history },
  { NULL },
};
