#pragma once

#include "common/record/inf-record.h"

typedef enum
{
  INF_TRANSACTION_GRANT,
  INF_TRANSACTION_ALLOWANCE,
  INF_TRANSACTION_JOB,
  INF_TRANSACTION_HOSTED,
  INF_TRANSACTION_CORRECTION,
} InfTransactionKind;

extern const char *const inf_transaction_kind_names[];

/* An account as users see it. It includes the leases that are not settled yet. */
typedef struct
{
  gint64 balance;
  gint64 rate;
  gint64 available;
  gint64 escrowed;
  gint64 earned;
  gint64 paid;
  gint64 allowance;
  gint64 next_allowance_unix;
  gboolean is_changing; /* not a field: whether a lease is running, so that time changes them */
} InfCreditsView;

typedef struct
{
  const char *name;
  gint64 amount;
  guint n_leases;
} InfShareView;

/* The sum of one job, a grant, or the corrections for one node. */
typedef struct
{
  const char *id;
  guint64 number;
  InfTransactionKind kind;
  const char *job;
  const char *name;
  gint64 amount;
  gint64 balance;
  gboolean is_pending;
  gint64 reserved;
  GPtrArray *nodes; /* of InfShareView */
  gint64 time_unix;
} InfTransactionView;

/* A member's account, as computed from the grid's records. */
typedef struct
{
  char *id;
  char *name;
  gint64 granted;
  gint64 earned;
  gint64 paid;
  gint64 reserved;
  gint64 balance;
  gboolean is_overdrawn;
  gboolean has_overbilled;
  gboolean is_removed;
} InfAccountView;

extern const InfRecordType inf_account_view_type, inf_credits_view_type, inf_share_view_type,
    inf_transaction_view_type;

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfTransactionView, inf_record_unref)

char *inf_transaction_view_join_nodes (const InfTransactionView *transaction);
