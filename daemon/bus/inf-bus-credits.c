#include "daemon/bus/inf-bus-views.h"

#include "inf-dbus.h"

/* Updates the D-Bus properties on every ledger change, so that they already include a job's cost
 * when a client sees the job end. The skeleton merges all changes of one main loop iteration
 * into one signal. */
static void
export_properties (InfNode *node, gpointer user_data)
{
  InfDBusCredits1 *skeleton = user_data;
  InfLedger *ledger = inf_node_get_ledger (node);

  inf_dbus_credits1_set_balance (skeleton, ledger ? (gint64)inf_ledger_get_balance (ledger) : 0);
  inf_dbus_credits1_set_escrowed (skeleton, ledger ? (gint64)inf_ledger_get_escrowed (ledger) : 0);
  inf_dbus_credits1_set_earned (skeleton, ledger ? (gint64)inf_ledger_get_earned (ledger) : 0);
  inf_dbus_credits1_set_paid (skeleton, ledger ? (gint64)inf_ledger_get_paid (ledger) : 0);
}

static gboolean
handle_history (InfDBusCredits1 *skeleton, GDBusMethodInvocation *invocation, guint offset,
                guint limit, InfNode *node)
{
  GError *error = NULL;
  GVariant *entries = inf_view_list_credit_entries (node, offset, limit, &error);

  if (entries)
    inf_dbus_credits1_complete_history (skeleton, invocation, entries);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

GDBusInterfaceSkeleton *
inf_bus_credits_new (InfNode *node)
{
  InfDBusCredits1 *skeleton = inf_dbus_credits1_skeleton_new ();

  g_signal_connect (skeleton, "handle-history", G_CALLBACK (handle_history), node);
  g_signal_connect_object (node, "credits-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_properties), skeleton, 0);
  export_properties (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
