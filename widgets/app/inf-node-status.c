#include "widgets/app/inf-node-status.h"

#include "libinfinity/inf-warning.h"

#include <glib/gi18n.h>

/**
 * InfNodeStatus:
 *
 * This node's name, connection state and warnings, as properties for the main window.
 *
 * The port is tested when the node connects and when it finds its first peer. After a failed test,
 * it is tested again whenever the number of peers changes.
 */
struct _InfNodeStatus
{
  InfItem parent_instance;

  InfService *service;
  GCancellable *port_check; /* NULL unless a test is running */
  InfWarning *port_warning;
  guint n_peers_at_check;
  gboolean has_checked_port;
};

G_DEFINE_FINAL_TYPE (InfNodeStatus, inf_node_status, INF_TYPE_ITEM)

static gboolean
has_state (gpointer record, const char *state)
{
  return g_str_equal (inf_item_get_string (record, "state"), state);
}

static GVariant *
derive_state_text (InfItem *record)
{
  if (has_state (record, "removed"))
    return g_variant_new_string (_ ("Removed"));
  if (has_state (record, "connected"))
    return g_variant_new_string (_ ("Connected"));
  if (has_state (record, "connecting"))
    return g_variant_new_string (_ ("Connecting…"));
  if (has_state (record, "disconnecting"))
    return g_variant_new_string (_ ("Disconnecting…"));
  return g_variant_new_string (_ ("Disconnected"));
}

static GVariant *
derive_summary (InfItem *record)
{
  const char *grid = inf_item_get_string (record, "grid");
  guint n_nodes = (guint)inf_item_get_integer (record, "n-peers") + 1;

  if (!has_state (record, "connected"))
    return g_variant_new_printf ("%s · %s", grid, inf_item_get_string (record, "state-text"));
  /* Translators: %s is the name of a grid */
  return g_variant_new_printf (ngettext ("%s · %u node", "%s · %u nodes", n_nodes), grid, n_nodes);
}

static GVariant *
derive_dot_classes (InfItem *record)
{
  const char *classes[] = { "connection-dot", "warning" };

  if (has_state (record, "removed"))
    classes[1] = "error";
  else if (has_state (record, "offline"))
    classes[1] = "dim-label";
  else if (has_state (record, "connected"))
    classes[1] = "success";
  return g_variant_new_strv (classes, G_N_ELEMENTS (classes));
}

static GVariant *
derive_offline (InfItem *record)
{
  return g_variant_new_boolean (has_state (record, "offline"));
}

static GVariant *
derive_has_warnings (InfItem *record)
{
  return g_variant_new_boolean (g_variant_n_children (inf_item_get (record, "warnings")) > 0);
}

static GVariant *
derive_warnings_label (InfItem *record)
{
  guint n = (guint)g_variant_n_children (inf_item_get (record, "warnings"));

  return g_variant_new_printf (ngettext ("%u Warning", "%u Warnings", n), n);
}

static const InfItemField fields[] = {
  { "name", "s" },
  { "grid", "s" },
  { "state", "s" }, /* Node1.State, or "removed" */
  { "n-peers", "u" },
  { "warnings", "a(sss)" },   /* title, text and fix */
  { "serious-warning", "s" }, /* the title of the first serious warning, or "" */
  { "state-text", "s", .derive = derive_state_text },
  { "summary", "s", .derive = derive_summary },
  { "dot-classes", "as", .derive = derive_dot_classes },
  { "offline", "b", .derive = derive_offline },
  { "has-warnings", "b", .derive = derive_has_warnings },
  { "warnings-label", "s", .derive = derive_warnings_label },
};

static int
compare_seriousness (gconstpointer a, gconstpointer b)
{
  return (*(InfWarning *const *)b)->is_serious - (*(InfWarning *const *)a)->is_serious;
}

static void
read_node (InfNodeStatus *self, InfDBusNode1 *node)
{
  g_autoptr (GPtrArray) warnings = inf_warning_list (node);
  g_autoptr (GPtrArray) sorted = g_ptr_array_new ();
  GVariant *detail = inf_dbus_node1_get_state_detail (node);
  GVariantBuilder list;
  const char *serious = "";
  gboolean is_removed = FALSE;

  g_ptr_array_extend (sorted, warnings, NULL, NULL);
  if (self->port_warning)
    g_ptr_array_add (sorted, self->port_warning);
  g_ptr_array_sort (sorted, compare_seriousness);
  g_variant_builder_init (&list, G_VARIANT_TYPE ("a(sss)"));
  for (guint i = 0; i < sorted->len; i++)
    {
      const InfWarning *warning = sorted->pdata[i];

      g_variant_builder_add (&list, "(sss)", warning->title, warning->text, warning->fix);
      if (i == 0 && warning->is_serious)
        serious = warning->title;
    }
  g_variant_lookup (detail, "removed", "b", &is_removed);
  inf_item_update (self, g_variant_new_parsed (
                             "{'name': <%s>, 'grid': <%s>, 'state': <%s>, 'n-peers': <%u>,"
                             " 'warnings': %v, 'serious-warning': <%s>}",
                             inf_dbus_node1_get_name (node), inf_dbus_node1_get_grid_name (node),
                             is_removed ? "removed" : inf_dbus_node1_get_state (node),
                             inf_dbus_node1_get_peers_alive (node), g_variant_builder_end (&list),
                             serious));
}

static void update (InfNodeStatus *self);

static void
on_port_checked (GObject *node, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfWarning) warning = inf_warning_check_port_finish (INF_DBUS_NODE1 (node), result);
  InfNodeStatus *self = user_data;

  /* After cancellation, @self may have been freed. */
  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  g_clear_object (&self->port_check);
  inf_warning_free (self->port_warning);
  self->port_warning = g_steal_pointer (&warning);
  update (self);
}

static void
reset_port_check (InfNodeStatus *self)
{
  g_cancellable_cancel (self->port_check);
  g_clear_object (&self->port_check);
  g_clear_pointer (&self->port_warning, inf_warning_free);
  self->has_checked_port = FALSE;
}

static void
check_port_if_due (InfNodeStatus *self, InfDBusNode1 *node)
{
  guint n_peers = inf_dbus_node1_get_peers_alive (node);
  gboolean has_passed = self->n_peers_at_check > 0 && !self->port_warning;

  if (self->port_check
      || (self->has_checked_port && (has_passed || n_peers == self->n_peers_at_check)))
    return;
  self->has_checked_port = TRUE;
  self->n_peers_at_check = n_peers;
  self->port_check = g_cancellable_new ();
  inf_dbus_node1_call_check_port (node, self->port_check, on_port_checked, self);
}

static void
update (InfNodeStatus *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (node && g_strcmp0 (inf_dbus_node1_get_state (node), "connected") == 0)
    check_port_if_due (self, node);
  else
    reset_port_check (self);
  /* A proxy has no properties if infinityd exited while they were being loaded. */
  if (node && inf_dbus_node1_get_state_detail (node))
    read_node (self, node);
}

static void
on_service_state (InfNodeStatus *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (node)
    g_signal_connect_object (node, "g-properties-changed", G_CALLBACK (update), self,
                             G_CONNECT_SWAPPED);
  update (self);
}

static void
inf_node_status_finalize (GObject *object)
{
  InfNodeStatus *self = INF_NODE_STATUS (object);

  reset_port_check (self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_node_status_parent_class)->finalize (object);
}

static void
inf_node_status_class_init (InfNodeStatusClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_node_status_finalize;
  inf_item_class_set_fields (INF_ITEM_CLASS (klass), fields, G_N_ELEMENTS (fields));
}

static void
inf_node_status_init (InfNodeStatus *self)
{
}

/* Must be called only once. */
void
inf_node_status_follow (InfNodeStatus *self, InfService *service)
{
  self->service = g_object_ref (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (on_service_state), self,
                           G_CONNECT_SWAPPED);
  on_service_state (self);
}

/* Repeats the checks whose results infinityd does not report by itself: the port and damaged
 * files. */
void
inf_node_status_refresh (InfNodeStatus *self)
{
  self->has_checked_port = FALSE;
  update (self);
}
