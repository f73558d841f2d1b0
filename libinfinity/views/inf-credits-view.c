#include "libinfinity/views/inf-credits-view.h"

const char *const inf_transaction_kind_names[]
    = { "grant", "allowance", "job", "hosted", "correction", NULL };

static const InfField credits_fields[] = {
  { "balance", INF_INT64 (InfCreditsView, balance), .unit = INF_UNIT_MICROCREDITS,
    .help = "It includes reserved credits, and what running jobs have spent and earned so far" },
  { "rate", INF_INT64 (InfCreditsView, rate), .unit = INF_UNIT_MICROCREDITS,
    .help = "The change of the balance per second: the prices of the jobs that run here, minus the "
            "prices of this node's running jobs" },
  { "available", INF_INT64 (InfCreditsView, available), .unit = INF_UNIT_MICROCREDITS,
    .help = "The credits that a new job can reserve" },
  { "escrowed", INF_INT64 (InfCreditsView, escrowed), .unit = INF_UNIT_MICROCREDITS,
    .help = "The credits reserved for jobs and not spent yet" },
  { "earned", INF_INT64 (InfCreditsView, earned), .unit = INF_UNIT_MICROCREDITS,
    .help = "The total earned since the account was created" },
  { "paid", INF_INT64 (InfCreditsView, paid), .unit = INF_UNIT_MICROCREDITS,
    .help = "The total paid since the account was created" },
  { "allowance", INF_INT64 (InfCreditsView, allowance), .unit = INF_UNIT_MICROCREDITS,
    .help = "The credits that this node receives every day" },
  { "next-allowance-unix", INF_INT64 (InfCreditsView, next_allowance_unix),
    .unit = INF_UNIT_UNIX_MICROSECONDS, .help = "When it receives them next, or 0" },
};
const InfRecordType inf_credits_view_type
    = { "credits", INF_FIELDS (InfCreditsView, credits_fields), INF_RECORD_DICTIONARY };

static const InfField account_fields[] = {
  { "id", INF_STRING (InfAccountView, id) },
  { "name", INF_STRING (InfAccountView, name) },
  { "granted", INF_INT64 (InfAccountView, granted), .unit = INF_UNIT_MICROCREDITS,
    .help = "Its grants and daily allowances" },
  { "earned", INF_INT64 (InfAccountView, earned), .unit = INF_UNIT_MICROCREDITS },
  { "paid", INF_INT64 (InfAccountView, paid), .unit = INF_UNIT_MICROCREDITS },
  { "reserved", INF_INT64 (InfAccountView, reserved), .unit = INF_UNIT_MICROCREDITS,
    .help = "The vouchers of running jobs" },
  { "balance", INF_INT64 (InfAccountView, balance), .unit = INF_UNIT_MICROCREDITS,
    .help = "Granted plus earned, minus paid and reserved" },
  { "overdrawn", INF_BOOLEAN (InfAccountView, is_overdrawn) },
  { "removed", INF_BOOLEAN (InfAccountView, is_removed) },
  { "overbilled", INF_BOOLEAN (InfAccountView, has_overbilled),
    .help = "It billed this node for more time than had passed" },
};
const InfRecordType inf_account_view_type
    = { "account", INF_FIELDS (InfAccountView, account_fields), INF_RECORD_DICTIONARY };

static const InfField share_fields[] = {
  { "name", INF_STRING (InfShareView, name), .help = "The node's name" },
  { "amount", INF_INT64 (InfShareView, amount), .unit = INF_UNIT_MICROCREDITS },
  { "leases", INF_UINT32 (InfShareView, n_leases), .help = "The number of leases" },
};
const InfRecordType inf_share_view_type
    = { "transaction share", INF_FIELDS (InfShareView, share_fields), INF_RECORD_DICTIONARY };

static const InfField transaction_fields[] = {
  { "id", INF_STRING (InfTransactionView, id), .help = "Identifies the transaction" },
  { "number", INF_UINT64 (InfTransactionView, number),
    .help = "Its place in the history; it rises when the job is charged again" },
  { "kind", INF_ENUM (InfTransactionView, kind, inf_transaction_kind_names),
    .help
    = "A grant, allowances, a submitted or hosted job, or a difference from the grid's records" },
  { "job", INF_STRING (InfTransactionView, job), .help = "The job id, or empty" },
  { "name", INF_STRING (InfTransactionView, name),
    .help = "The job's name, the program of a hosted job, or empty" },
  { "amount", INF_INT64 (InfTransactionView, amount), .unit = INF_UNIT_MICROCREDITS,
    .help = "The change of the balance; for a pending job, so far" },
  { "balance", INF_INT64 (InfTransactionView, balance), .unit = INF_UNIT_MICROCREDITS,
    .help = "The balance afterward, without running jobs" },
  { "pending", INF_BOOLEAN (InfTransactionView, is_pending),
    .help = "Whether the job is not fully paid for yet" },
  { "reserved", INF_INT64 (InfTransactionView, reserved), .unit = INF_UNIT_MICROCREDITS,
    .help = "The credits that are still reserved for it" },
  { "nodes", INF_LIST (InfTransactionView, nodes, inf_share_view_type),
    .help = "Its hosts, or the submitter of a hosted job" },
  { "time-unix", INF_INT64 (InfTransactionView, time_unix), .unit = INF_UNIT_UNIX_MICROSECONDS,
    .help = "When credits were last reserved, paid or earned" },
};
const InfRecordType inf_transaction_view_type
    = { "transaction", INF_FIELDS (InfTransactionView, transaction_fields), INF_RECORD_DICTIONARY };

/* Returns: (transfer full): the names of its nodes, separated by commas */
char *
inf_transaction_view_join_nodes (const InfTransactionView *transaction)
{
  GString *text = g_string_new (NULL);

  for (guint i = 0; i < transaction->nodes->len; i++)
    g_string_append_printf (text, "%s%s", i > 0 ? ", " : "",
                            ((const InfShareView *)transaction->nodes->pdata[i])->name);
  return g_string_free (text, FALSE);
}
