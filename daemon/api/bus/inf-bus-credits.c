#include "daemon/api/bus/inf-bus-views.h"

typedef struct
{
  InfNode *node;
  InfDBusCredits1 *skeleton;
  guint timer; /* runs only while a lease does */
} Credits;

static void export_properties (InfNode *node, InfDBusCredits1 *skeleton);

static gboolean
on_timer (gpointer user_data)
{
  Credits *self = user_data;

  export_properties (self->node, self->skeleton);
  return G_SOURCE_CONTINUE;
}

/* Updates the D-Bus properties on every ledger change, so that they already include a job's cost
 * when a client sees the job end. The skeleton merges all changes of one main loop iteration
 * into one signal. */
static void
export_properties (InfNode *node, InfDBusCredits1 *skeleton)
{
  Credits *self = g_object_get_data (G_OBJECT (skeleton), "credits");
  InfCreditsView totals = inf_view_get_credits (node);

  g_object_set (skeleton, "balance", totals.balance, "rate", totals.rate, "available",
                totals.available, "escrowed", totals.escrowed, "earned", totals.earned, "paid",
                totals.paid, "allowance", totals.allowance, "next-allowance-unix",
                totals.next_allowance_unix, NULL);
  InfLedger *ledger = inf_node_get_account (node)->ledger;
  inf_dbus_credits1_set_rebuilding (skeleton, ledger && inf_ledger_is_rebuilding (ledger));
  if (!totals.is_changing)
    g_clear_handle_id (&self->timer, g_source_remove);
  else if (!self->timer)
    /* The priority lets the jobs update their costs first. */
    self->timer = g_timeout_add_seconds_full (G_PRIORITY_DEFAULT + 1, 1, on_timer, self, NULL);
}

static void
credits_free (gpointer data)
{
  Credits *self = data;

  g_clear_handle_id (&self->timer, g_source_remove);
  g_free (self);
}

static const InfBusMethod methods[] = {
  { "Audit", G_CALLBACK (inf_ops_audit_credits), INF_BUS_OP },
  { "GetCoreTime", G_CALLBACK (inf_view_get_core_time) },
  { "GetUsualPrice", G_CALLBACK (inf_view_get_usual_price) },
  { "History", G_CALLBACK (inf_view_list_transactions) },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_credits_new (InfNode *node)
{
  InfDBusCredits1 *skeleton = inf_dbus_credits1_skeleton_new ();
  Credits *self = g_new0 (Credits, 1);

  *self = (Credits){ .node = node, .skeleton = skeleton };
  g_object_set_data_full (G_OBJECT (skeleton), "credits", self, credits_free);
  inf_bus_add_methods (skeleton, methods, node, NULL);
  g_signal_connect_object (node, "credits-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "membership-changed", G_CALLBACK (export_properties), skeleton, 0);
  g_signal_connect_object (node, "grid-changed", G_CALLBACK (export_properties), skeleton, 0);
  export_properties (node, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
