#pragma once

#include "daemon/node/inf-identity.h"
#include "daemon/node/usage/inf-usage-monitor.h"
#include "discovery/identity/inf-membership.h"

/**
 * InfAccount:
 * @membership: %NULL while the identity is locked or the node is not in a grid
 * @ledger: the node's credits in that grid; %NULL if @membership is
 *
 * The node's identity, and its membership and credits in a grid. The fields are read-only.
 */
typedef struct
{
  InfIdentity *identity;
  InfMembership *membership;
  InfLedger *ledger;

  /*< private >*/
  const char *state_dir;
  guint grant_source;
  InfUsageMonitor *resources;
  void (*ledger_changed) (gpointer user_data);
  gpointer user_data;
} InfAccount;

InfAccount *inf_account_open (const char *state_dir, InfUsageMonitor *resources,
                              void (*ledger_changed) (gpointer user_data), gpointer user_data,
                              GError **error);
void inf_account_free (InfAccount *account);

gboolean inf_account_load_membership (InfAccount *account, GError **error);
gboolean inf_account_set_membership (InfAccount *account, InfMembership *membership,
                                     GError **error);
void inf_account_drop_membership (InfAccount *account);
gboolean inf_account_is_only_member (const InfAccount *account);
