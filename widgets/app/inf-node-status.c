#include "widgets/app/inf-node-status.h"

#include "libinfinity/client/inf-client.h"
#include "libinfinity/views/inf-standby-text.h"

#include <glib/gi18n.h>

G_DEFINE_FINAL_TYPE (InfNodeStatus, inf_node_status, INF_TYPE_ITEM)

static const InfField warning_fields[] = {
  { "title", INF_STRING (InfWarning, title) },
  { "text", INF_STRING (InfWarning, text) },
  { "fix", INF_STRING (InfWarning, fix) },
};
static const InfRecordType warning_type = { "warning", INF_FIELDS (InfWarning, warning_fields) };

static const InfField derived[] = {
  { "warnings", INF_LIST (InfNodeStatus, warnings, warning_type) },
  { "name", INF_STRING (InfNodeStatus, name) },
  { "summary", INF_STRING (InfNodeStatus, summary) },
  { "state-text", INF_STRING (InfNodeStatus, state_text) },
  { "standby-text", INF_STRING (InfNodeStatus, standby_text) },
  { "has-standby-text", INF_BOOLEAN (InfNodeStatus, has_standby_text) },
  { "dot-classes", INF_STRV (InfNodeStatus, dot_classes) },
  { "offline", INF_BOOLEAN (InfNodeStatus, is_offline) },
  { "has-warnings", INF_BOOLEAN (InfNodeStatus, has_warnings) },
  { "warnings-label", INF_STRING (InfNodeStatus, warnings_label) },
  { "serious-warning", INF_STRING (InfNodeStatus, serious_warning) },
};

static int
compare_seriousness (gconstpointer a, gconstpointer b)
{
  return (*(InfWarning *const *)b)->is_serious - (*(InfWarning *const *)a)->is_serious;
}

static void
derive_warnings (InfNodeStatus *self, InfDBusNode1 *node)
{
  g_autoptr (GPtrArray) warnings = inf_warning_list (node);
  g_autoptr (GPtrArray) sorted = g_ptr_array_new ();

  g_ptr_array_extend (sorted, warnings, NULL, NULL);
  if (self->port_warning)
    g_ptr_array_add (sorted, self->port_warning);
  if (self->disk_warning)
    g_ptr_array_add (sorted, self->disk_warning);
  g_ptr_array_sort (sorted, compare_seriousness);
  self->warnings = inf_record_list_new ();
  for (guint i = 0; i < sorted->len; i++)
    inf_record_list_add (self->warnings, &warning_type, sorted->pdata[i]);

  const InfWarning *first = sorted->len > 0 ? sorted->pdata[0] : NULL;
  self->has_warnings = first != NULL;
  self->serious_warning = g_strdup (first && first->is_serious ? first->title : "");
  self->warnings_label
      = g_strdup_printf (ngettext ("%u Warning", "%u Warnings", sorted->len), sorted->len);
}

static void
derive_standby (InfNodeStatus *self, InfDBusNode1 *node)
{
  g_autoptr (InfStandbyView) standby = inf_client_read_standby (node);
  char *text = standby ? inf_standby_text_format (standby) : NULL;

  self->has_standby_text = text != NULL;
  self->standby_text = text ? text : g_strdup ("");
}

static void
derive (gpointer item)
{
  static const struct
  {
    const char *name, *label, *css_classes;
  } states[] = {
    { "removed", N_ ("Removed"), "connection-dot error" },
    { "connected", N_ ("Connected"), "connection-dot success" },
    { "connecting", N_ ("Connecting…"), "connection-dot warning" },
    { "disconnecting", N_ ("Disconnecting…"), "connection-dot warning" },
    { "offline", N_ ("Disconnected"), "connection-dot dim-label" },
    { NULL, N_ ("Disconnected"), "connection-dot warning" },
  };
  InfNodeStatus *self = item;
  InfDBusNode1 *node = inf_service_get_node (self->service);
  g_autoptr (InfConnectionView) detail = inf_client_read_connection (node);
  const char *state = detail->is_removed ? "removed" : inf_dbus_node1_get_state (node);
  const char *grid = inf_dbus_node1_get_grid_name (node);
  guint n_nodes = inf_dbus_node1_get_peers_alive (node) + 1, i = 0;

  while (states[i].name && !g_str_equal (states[i].name, state))
    i++;
  self->name = inf_dbus_node1_dup_name (node);
  self->state_text = g_strdup (_ (states[i].label));
  if (g_str_equal (state, "connected"))
    /* Translators: %s is the name of a grid */
    self->summary
        = g_strdup_printf (ngettext ("%s · %u node", "%s · %u nodes", n_nodes), grid, n_nodes);
  else
    self->summary = g_strdup_printf ("%s · %s", grid, self->state_text);
  self->dot_classes = g_strsplit (states[i].css_classes, " ", -1);
  self->is_offline = g_str_equal (state, "offline");
  derive_standby (self, node);
  derive_warnings (self, node);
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
  g_clear_object (&self->checking);
  inf_warning_free (self->port_warning);
  self->port_warning = g_steal_pointer (&warning);
  update (self);
}

static void
on_disk_checked (GObject *node, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfWarning) warning = inf_warning_check_disk_finish (INF_DBUS_NODE1 (node), result);
  InfNodeStatus *self = user_data;

  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  inf_warning_free (self->disk_warning);
  self->disk_warning = g_steal_pointer (&warning);
  inf_dbus_node1_call_check_port (INF_DBUS_NODE1 (node), self->checking, on_port_checked, self);
}

static void
reset_checks (InfNodeStatus *self)
{
  g_cancellable_cancel (self->checking);
  g_clear_object (&self->checking);
  g_clear_pointer (&self->port_warning, inf_warning_free);
  g_clear_pointer (&self->disk_warning, inf_warning_free);
  self->has_checked = FALSE;
}

static void
check_if_due (InfNodeStatus *self, InfDBusNode1 *node)
{
  guint n_peers = inf_dbus_node1_get_peers_alive (node);
  gboolean has_passed = self->n_peers_at_check > 0 && !self->port_warning;

  if (self->checking || (self->has_checked && (has_passed || n_peers == self->n_peers_at_check)))
    return;
  self->has_checked = TRUE;
  self->n_peers_at_check = n_peers;
  self->checking = g_cancellable_new ();
  inf_dbus_node1_call_check_disk (node, self->checking, on_disk_checked, self);
}

static void
update (InfNodeStatus *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (node && g_strcmp0 (inf_dbus_node1_get_state (node), "connected") == 0)
    check_if_due (self, node);
  else
    reset_checks (self);
  /* A proxy has no properties if infinityd exited while they were being loaded. */
  if (node && inf_dbus_node1_get_state_detail (node))
    inf_item_update (self, NULL);
}

static void
inf_node_status_finalize (GObject *object)
{
  InfNodeStatus *self = INF_NODE_STATUS (object);

  reset_checks (self);
  g_clear_object (&self->service);
  G_OBJECT_CLASS (inf_node_status_parent_class)->finalize (object);
}

static void
inf_node_status_class_init (InfNodeStatusClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_node_status_finalize;
  inf_item_class_set_derived (klass, derived, G_N_ELEMENTS (derived), derive);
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
  g_signal_connect_object (service, "node-changed", G_CALLBACK (update), self, G_CONNECT_SWAPPED);
  update (self);
}

/* Repeats the checks whose results infinityd does not report by itself: the port, the disk and
 * damaged files. */
void
inf_node_status_refresh (InfNodeStatus *self)
{
  self->has_checked = FALSE;
  update (self);
}
