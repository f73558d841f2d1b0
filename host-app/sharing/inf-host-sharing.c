#include "host-app/sharing/inf-host-sharing.h"

#include "common/inf-quantity.h"
#include "host-app/inf-host-status.h"
#include "host-app/sharing/inf-gpu-group.h"
#include "host-app/sharing/inf-hours.h"
#include "host-app/sharing/inf-policy-editor.h"
#include "libinfinity/client/inf-reply.h"
#include "libinfinity/views/host/inf-host-views.h"
#include "libinfinity/views/inf-peer-view.h"
#include "widgets/app/inf-sharing-switch.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-property.h"
#include "widgets/inf-ui-format.h"

#include <glib/gi18n.h>
#include <math.h>

#define GIB (1024.0 * 1024 * 1024)
#define TIME_STEP_MINUTES 15
#define MAX_SHOWN_CHANGES 10

/**
 * InfHostSharing:
 *
 * The Sharing page. The template binds most controls to an #InfPolicyEditor. This file handles the
 * settings that take several controls: the schedule, internet access and the allowed nodes.
 */
struct _InfHostSharing
{
  AdwBin parent_instance;

  InfHostModel *model;
  GHashTable *names;   /* peer id → name */
  gboolean is_syncing; /* between controls and the editor, in either direction */

  InfPolicyEditor *editor;
  GtkSwitch *hosting;
  GtkAdjustment *slots;
  GtkAdjustment *memory_bytes;
  GtkAdjustment *disk_bytes;
  InfGpuGroup *gpus;
  AdwExpanderRow *hours;
  AdwExpanderRow *busy;
  GtkBox *days;
  GtkBox *whole_days;
  GtkToggleButton *day[7];
  GtkToggleButton *whole_day[7];
  GtkDropDown *from;
  GtkDropDown *to;
  GtkListBox *allowed;
  AdwActionRow *changes;
  AdwComboRow *internet;
  GtkWidget *internet_names;
  GtkEditable *address;
};

enum
{
  INTERNET_NONE,
  INTERNET_LISTED,
  INTERNET_ALL,
};

/* A setting with a spin button. @key is the editor's property and the id of the template's row. */
typedef struct
{
  const char *key;
  double lower, upper, step, page_step;
  gboolean has_decimals;
} Number;

static const Number numbers[] = {
  { "price", 0, 1000000, 0.5, 5, TRUE },
  { "idle-minutes", 1, 1440, 1, 10 },
  { "busy-percent", 1, 100, 5, 50 },
  { "grace-seconds", 5, 90, 5, 50 },
  { "max-seconds", 0.01, 10000, 0.5, 5, TRUE },
  { "upload-rate", 0.001, 65536, 1, 10, TRUE },
  { "download-rate", 0.001, 65536, 1, 10, TRUE },
  { "monthly-bytes", 0.001, 65536, 1, 10, TRUE },
};

G_DEFINE_FINAL_TYPE (InfHostSharing, inf_host_sharing, ADW_TYPE_BIN)

static char *
format_cores (InfHostSharing *self, double slots, guint cores)
{
  return inf_host_status_format_cores ((guint)slots, cores);
}

static char *
format_share (InfHostSharing *self, double gibibytes, guint64 total_bytes)
{
  return inf_host_status_format_share ((guint64)(gibibytes * GIB), total_bytes);
}

/* Shows "0.25" rather than "0.250000". */
static gboolean
show_without_zeros (GtkSpinButton *spin)
{
  g_autofree char *text = g_strdup_printf ("%.6f", gtk_spin_button_get_value (spin));
  gsize length = strlen (text);

  while (text[length - 1] == '0')
    text[--length] = '\0';
  while (length > 1 && !g_ascii_isdigit (text[length - 1]))
    text[--length] = '\0';
  if (!g_str_equal (text, gtk_editable_get_text (GTK_EDITABLE (spin))))
    gtk_editable_set_text (GTK_EDITABLE (spin), text);
  return TRUE;
}

/* A slider ends at the node's capacity, or at the current setting if that is higher. */
static void
fit_slider (InfHostSharing *self, GtkAdjustment *slider, const char *key, double capacity)
{
  double value;

  g_object_get (self->editor, key, &value, NULL);
  gtk_adjustment_set_upper (slider,
                            fmax (fmax (capacity, value), gtk_adjustment_get_lower (slider)));
  if (value >= gtk_adjustment_get_lower (slider))
    gtk_adjustment_set_value (slider, value);
}

static void
fit_sliders (InfHostSharing *self)
{
  fit_slider (self, self->slots, "slots", self->model->cores);
  fit_slider (self, self->memory_bytes, "memory-bytes", self->model->memory_total_bytes / GIB);
  fit_slider (self, self->disk_bytes, "disk-bytes", self->model->disk_total_bytes / GIB);
}

static void
edit (InfHostSharing *self, const char *key, GVariant *value)
{
  self->is_syncing = TRUE;
  g_object_set (self->editor, key, value, NULL);
  self->is_syncing = FALSE;
}

static void
show_hours (InfHostSharing *self)
{
  g_autoptr (GVariant) schedule = NULL;
  InfHours hours;

  g_object_get (self->editor, "hours", &schedule, NULL);
  inf_hours_read (&hours, schedule);
  adw_expander_row_set_subtitle (
      self->hours, hours.is_exact
                       ? _ ("Share only on selected days and times")
                       : _ ("A custom schedule is set; changes made here will replace it"));
  if (self->is_syncing)
    return;
  self->is_syncing = TRUE;
  adw_expander_row_set_enable_expansion (self->hours, hours.is_limited);
  for (guint i = 0; i < G_N_ELEMENTS (self->day); i++)
    {
      gtk_toggle_button_set_active (self->day[i], (hours.days & (1u << i)) != 0);
      gtk_toggle_button_set_active (self->whole_day[i], (hours.whole_days & (1u << i)) != 0);
    }
  gtk_drop_down_set_selected (self->from, hours.from / TIME_STEP_MINUTES);
  gtk_drop_down_set_selected (self->to, hours.to % INF_HOURS_DAY_END / TIME_STEP_MINUTES);
  self->is_syncing = FALSE;
}

static void
on_hours_edited (InfHostSharing *self)
{
  InfHours hours = { 0 };

  if (self->is_syncing || !self->model)
    return;
  hours.is_limited = adw_expander_row_get_enable_expansion (self->hours);
  for (guint i = 0; i < G_N_ELEMENTS (self->day); i++)
    {
      hours.days |= (guint)gtk_toggle_button_get_active (self->day[i]) << i;
      hours.whole_days |= (guint)gtk_toggle_button_get_active (self->whole_day[i]) << i;
    }
  hours.from = gtk_drop_down_get_selected (self->from) * TIME_STEP_MINUTES;
  hours.to = gtk_drop_down_get_selected (self->to) * TIME_STEP_MINUTES;
  edit (self, "hours", inf_hours_write (&hours));
  /* A schedule without days means "always", so turn the switch off. */
  if (!hours.days && !hours.whole_days)
    show_hours (self);
}

static void
show_internet (InfHostSharing *self)
{
  g_autoptr (GVariant) value = NULL;
  const char *names;

  if (self->is_syncing)
    return;
  g_object_get (self->editor, "internet", &value, NULL);
  names = g_variant_get_string (value, NULL);
  self->is_syncing = TRUE;
  adw_combo_row_set_selected (self->internet, !*names                    ? INTERNET_NONE
                                              : g_str_equal (names, "*") ? INTERNET_ALL
                                                                         : INTERNET_LISTED);
  gtk_editable_set_text (GTK_EDITABLE (self->internet_names),
                         g_str_equal (names, "*") ? "" : names);
  self->is_syncing = FALSE;
}

static void
on_internet_names_applied (InfHostSharing *self)
{
  edit (self, "internet",
        g_variant_new_string (gtk_editable_get_text (GTK_EDITABLE (self->internet_names))));
}

static void
on_internet_selected (InfHostSharing *self)
{
  guint selected = adw_combo_row_get_selected (self->internet);

  gtk_widget_set_visible (self->internet_names, selected == INTERNET_LISTED);
  if (self->is_syncing)
    return;
  if (selected == INTERNET_LISTED)
    {
      on_internet_names_applied (self);
      gtk_widget_grab_focus (self->internet_names);
    }
  else
    edit (self, "internet", g_variant_new_string (selected == INTERNET_ALL ? "*" : ""));
}

static void
show_address (InfHostSharing *self)
{
  g_autoptr (GVariant) value = NULL;

  g_object_get (self->editor, "address", &value, NULL);
  if (!self->is_syncing)
    gtk_editable_set_text (self->address, g_variant_get_string (value, NULL));
}

static void
on_address_applied (InfHostSharing *self)
{
  edit (self, "address", g_variant_new_string (gtk_editable_get_text (self->address)));
}

static void
on_disallow (GtkWidget *widget, const char *action, GVariant *peer_id)
{
  InfHostSharing *self = INF_HOST_SHARING (widget);
  g_autoptr (GVariant) allowed = NULL;
  GVariantBuilder rest;

  g_object_get (self->editor, "allowed", &allowed, NULL);
  g_variant_builder_init (&rest, G_VARIANT_TYPE_STRING_ARRAY);
  for (gsize i = 0; i < g_variant_n_children (allowed); i++)
    {
      g_autoptr (GVariant) id = g_variant_get_child_value (allowed, i);

      if (!g_variant_equal (id, peer_id))
        g_variant_builder_add_value (&rest, id);
    }
  edit (self, "allowed", g_variant_builder_end (&rest));
}

static GtkWidget *
create_allowed_row (InfHostSharing *self, const char *peer_id)
{
  g_autofree char *short_id = inf_ui_format_short_id (peer_id);
  const char *name = g_hash_table_lookup (self->names, peer_id);
  /* Translators: %s is the name of a node */
  g_autofree char *label = g_strdup_printf (_ ("Stop Allowing %s"), name ? name : short_id);
  GtkWidget *row
      = g_object_new (ADW_TYPE_ACTION_ROW, "use-markup", FALSE, "subtitle", _ ("Allowed"), NULL);
  GtkWidget *button
      = g_object_new (GTK_TYPE_BUTTON, "icon-name", "user-trash-symbolic", "valign",
                      GTK_ALIGN_CENTER, "has-frame", FALSE, "tooltip-text", label, "action-target",
                      g_variant_new_string (peer_id), "action-name", "sharing.disallow", NULL);

  adw_preferences_row_set_title (ADW_PREFERENCES_ROW (row), name ? name : short_id);
  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, label,
                                  -1);
  adw_action_row_add_suffix (ADW_ACTION_ROW (row), button);
  return row;
}

static void
show_allowed (InfHostSharing *self)
{
  g_autoptr (GVariant) allowed = NULL;
  GtkListBoxRow *row;
  const char *id;

  g_object_get (self->editor, "allowed", &allowed, NULL);
  while ((row = gtk_list_box_get_row_at_index (self->allowed, 0)))
    gtk_list_box_remove (self->allowed, GTK_WIDGET (row));
  for (gsize i = 0; allowed && i < g_variant_n_children (allowed); i++)
    {
      g_variant_get_child (allowed, i, "&s", &id);
      gtk_list_box_append (self->allowed, create_allowed_row (self, id));
    }
  gtk_widget_set_visible (GTK_WIDGET (self->allowed), allowed && g_variant_n_children (allowed));
}

static void
on_peers (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostSharing) self = user_data;
  g_autoptr (GVariant) peers = NULL;

  /* Without names, the rows show short ids. */
  if (!inf_dbus_node1_call_list_peers_finish (INF_DBUS_NODE1 (source), &peers, result, NULL)
      || !self->model)
    return;
  for (gsize i = 0; i < g_variant_n_children (peers); i++)
    {
      g_autoptr (GVariant) value = g_variant_get_child_value (peers, i);
      g_autoptr (InfPeerView) peer = inf_reply_decode (&inf_peer_view_type, value);

      if (peer)
        g_hash_table_insert (self->names, g_strdup (peer->id), g_strdup (peer->name));
    }
  show_allowed (self);
}

static void
on_changes (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfHostSharing) self = user_data;
  g_autoptr (GVariant) value = NULL;
  g_autoptr (GString) text = g_string_new (NULL);

  if (!inf_dbus_host1_call_list_changes_finish (INF_DBUS_HOST1 (source), &value, result, NULL)
      || !self->model)
    return;
  g_autoptr (GPtrArray) changes = inf_reply_decode_list (&inf_remote_change_type, value);
  for (guint i = 0; changes && i < MIN (changes->len, MAX_SHOWN_CHANGES); i++)
    {
      const InfRemoteChange *change = changes->pdata[i];
      g_autofree char *time = inf_ui_format_time (change->time_unix_us);

      g_string_append_printf (text, "%s%s · %s · %s", i > 0 ? "\n" : "", time,
                              change->administrator, change->command);
    }
  g_autofree char *markup = g_markup_escape_text (text->str, -1);
  adw_action_row_set_subtitle (self->changes, markup);
  gtk_widget_set_visible (GTK_WIDGET (self->changes), text->len > 0);
}

/* Jobs yield to a busy owner even without this rule, so an unset one would mislead. Once turned
 * off, the row stays until the page is left, so that the owner can undo that. */
static void
reveal_busy_row (InfHostSharing *self)
{
  if (adw_expander_row_get_enable_expansion (self->busy))
    gtk_widget_set_visible (GTK_WIDGET (self->busy), TRUE);
}

static void
inf_host_sharing_map (GtkWidget *widget)
{
  InfHostSharing *self = INF_HOST_SHARING (widget);
  InfDBusNode1 *node = inf_service_get_node (inf_host_model_get_service (self->model));
  InfDBusHost1 *host = inf_service_get_host (inf_host_model_get_service (self->model));

  gtk_widget_set_visible (GTK_WIDGET (self->busy),
                          adw_expander_row_get_enable_expansion (self->busy));
  GTK_WIDGET_CLASS (inf_host_sharing_parent_class)->map (widget);
  inf_gpu_group_find_cards (self->gpus);
  if (host)
    inf_dbus_host1_call_list_changes (host, NULL, on_changes, g_object_ref (self));
  if (node && gtk_widget_get_visible (GTK_WIDGET (self->allowed)))
    inf_dbus_node1_call_list_peers (node, NULL, on_peers, g_object_ref (self));
}

/* The app may be quitting. */
static void
inf_host_sharing_unmap (GtkWidget *widget)
{
  inf_policy_editor_flush (INF_HOST_SHARING (widget)->editor);
  GTK_WIDGET_CLASS (inf_host_sharing_parent_class)->unmap (widget);
}

static void
inf_host_sharing_dispose (GObject *object)
{
  g_clear_object (&INF_HOST_SHARING (object)->model);
  g_clear_pointer (&INF_HOST_SHARING (object)->names, g_hash_table_unref);
  G_OBJECT_CLASS (inf_host_sharing_parent_class)->dispose (object);
}

static void
inf_host_sharing_class_init (InfHostSharingClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_host_sharing_dispose;
  inf_property_install_object (klass, "model", INF_TYPE_HOST_MODEL,
                               offsetof (InfHostSharing, model));
  widget_class->map = inf_host_sharing_map;
  widget_class->unmap = inf_host_sharing_unmap;
  gtk_widget_class_install_action (widget_class, "sharing.disallow", "s", on_disallow);
  g_type_ensure (INF_TYPE_GPU_GROUP);
  g_type_ensure (INF_TYPE_POLICY_EDITOR);
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/Host/inf-host-sharing.ui");
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, editor);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, hosting);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, slots);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, memory_bytes);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, disk_bytes);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, gpus);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, hours);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, busy);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, days);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, whole_days);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, from);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, to);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, allowed);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, changes);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, internet);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, internet_names);
  gtk_widget_class_bind_template_child (widget_class, InfHostSharing, address);
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    gtk_widget_class_bind_template_child_full (widget_class, numbers[i].key, FALSE, 0);
  gtk_widget_class_bind_template_callback (widget_class, format_cores);
  gtk_widget_class_bind_template_callback (widget_class, format_share);
  gtk_widget_class_bind_template_callback (widget_class, show_hours);
  gtk_widget_class_bind_template_callback (widget_class, reveal_busy_row);
  gtk_widget_class_bind_template_callback (widget_class, show_internet);
  gtk_widget_class_bind_template_callback (widget_class, show_allowed);
  gtk_widget_class_bind_template_callback (widget_class, show_address);
  gtk_widget_class_bind_template_callback (widget_class, on_address_applied);
  gtk_widget_class_bind_template_callback (widget_class, on_hours_edited);
  gtk_widget_class_bind_template_callback (widget_class, on_internet_selected);
  gtk_widget_class_bind_template_callback (widget_class, on_internet_names_applied);
}

static GtkToggleButton *
add_day (InfHostSharing *self, GtkBox *box, const char *letter, const char *name)
{
  GtkWidget *button
      = g_object_new (GTK_TYPE_TOGGLE_BUTTON, "label", letter, "tooltip-text", name, NULL);

  gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL, name, -1);
  gtk_box_append (box, button);
  g_signal_connect_swapped (button, "toggled", G_CALLBACK (on_hours_edited), self);
  return GTK_TOGGLE_BUTTON (button);
}

static void
add_schedule_choices (InfHostSharing *self)
{
  g_autoptr (GtkStringList) times = gtk_string_list_new (NULL);

  for (guint i = 0; i < G_N_ELEMENTS (self->day); i++)
    {
      /* 5 January 1970 was a Monday. */
      g_autoptr (GDateTime) date = g_date_time_new_utc (1970, 1, 5 + (int)i, 12, 0, 0);
      g_autofree char *name = g_date_time_format (date, "%A");
      g_autofree char *letter = g_utf8_substring (name, 0, 1);
      /* Translators: %s is a day of the week */
      g_autofree char *whole = g_strdup_printf (_ ("All Day on %s"), name);

      self->day[i] = add_day (self, self->days, letter, name);
      self->whole_day[i] = add_day (self, self->whole_days, letter, whole);
    }
  for (guint minutes = 0; minutes < INF_HOURS_DAY_END; minutes += TIME_STEP_MINUTES)
    gtk_string_list_take (times, inf_ui_format_minutes (minutes));
  gtk_drop_down_set_model (self->from, G_LIST_MODEL (times));
  gtk_drop_down_set_model (self->to, G_LIST_MODEL (times));
  inf_accessible_name_inner (GTK_WIDGET (self->from), GTK_TYPE_BUTTON, _ ("From"));
  inf_accessible_name_inner (GTK_WIDGET (self->to), GTK_TYPE_BUTTON, _ ("To"));
}

/* Makes the wheel scroll the page instead of changing the value under the pointer. */
static void
ignore_wheel (GtkWidget *control)
{
  g_autoptr (GListModel) controllers = gtk_widget_observe_controllers (control);

  for (guint i = 0; i < g_list_model_get_n_items (controllers); i++)
    {
      g_autoptr (GtkEventController) controller = g_list_model_get_item (controllers, i);

      if (GTK_IS_EVENT_CONTROLLER_SCROLL (controller))
        gtk_event_controller_set_propagation_phase (controller, GTK_PHASE_NONE);
    }
}

static void
add_spin_button (InfHostSharing *self, const Number *number)
{
  gpointer row
      = gtk_widget_get_template_child (GTK_WIDGET (self), INF_TYPE_HOST_SHARING, number->key);
  GtkAdjustment *adjustment
      = gtk_adjustment_new (0, number->lower, number->upper, number->step, number->page_step, 0);
  GtkWidget *spin = gtk_spin_button_new (adjustment, 0, number->has_decimals ? 6 : 0);

  g_object_set (spin, "valign", GTK_ALIGN_CENTER, "numeric", TRUE, "width-chars", 5, NULL);
  gtk_accessible_update_property (GTK_ACCESSIBLE (spin), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  adw_preferences_row_get_title (row), -1);
  if (number->has_decimals)
    g_signal_connect (spin, "output", G_CALLBACK (show_without_zeros), NULL);
  g_object_bind_property (self->editor, number->key, adjustment, "value",
                          G_BINDING_SYNC_CREATE | G_BINDING_BIDIRECTIONAL);
  adw_action_row_add_suffix (row, spin);
  adw_action_row_set_activatable_widget (row, spin);
}

static void
prepare_controls (GtkWidget *widget)
{
  if (GTK_IS_SPIN_BUTTON (widget) || GTK_IS_SCALE (widget))
    ignore_wheel (widget);
  if (ADW_IS_EXPANDER_ROW (widget))
    inf_accessible_name_inner (widget, GTK_TYPE_SWITCH,
                               adw_preferences_row_get_title (ADW_PREFERENCES_ROW (widget)));
  for (GtkWidget *child = gtk_widget_get_first_child (widget); child;
       child = gtk_widget_get_next_sibling (child))
    prepare_controls (child);
}

static void
inf_host_sharing_init (InfHostSharing *self)
{
  self->names = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  gtk_widget_init_template (GTK_WIDGET (self));
  add_schedule_choices (self);
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    add_spin_button (self, &numbers[i]);
  prepare_controls (GTK_WIDGET (self));
}

/* Call this once, before the page is mapped. */
void
inf_host_sharing_set_model (InfHostSharing *self, InfHostModel *model)
{
  g_object_set (self, "model", model, NULL);
  inf_policy_editor_set_model (self->editor, model);
  inf_gpu_group_set_model (self->gpus, model, self->editor);
  inf_sharing_switch_bind (self->hosting, inf_host_model_get_service (model));
  g_signal_connect_object (model, "changed", G_CALLBACK (fit_sliders), self, G_CONNECT_SWAPPED);
  fit_sliders (self);
}
