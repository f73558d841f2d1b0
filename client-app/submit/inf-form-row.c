#include "client-app/submit/inf-form-row.h"

#include "client-app/submit/inf-draft-field.h"
#include "common/inf-display.h"
#include "libinfinity/spec/inf-job-folder.h"
#include "libinfinity/views/inf-peer-view.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-file-prompt.h"
#include "widgets/inf-property.h"

#include <glib/gi18n.h>

/**
 * InfFormRow:
 *
 * Edits one field of an #InfJobDraft, and shows its error. The "kind" is number, boolean, choice,
 * nodes, file or folder; any other kind gets a text entry, which is below the title for "wide"
 * and "command".
 * An empty number field shows "placeholder", and "zero-label" is shown instead of 0.
 */
struct _InfFormRow
{
  AdwActionRow parent_instance;

  InfJobDraft *draft;
  char *field;
  char *kind;
  char *description;
  char *zero_label;
  guint minimum;
  guint maximum;
  guint placeholder;

  GtkWidget *control;
  GtkWidget *remove_button; /* of a file or a folder */
  GtkWidget *select_button; /* of a command */
  GPtrArray *choices;       /* the value of each item of a choice, or the names of the nodes */
  gboolean is_syncing;
};

G_DEFINE_FINAL_TYPE (InfFormRow, inf_form_row, ADW_TYPE_ACTION_ROW)

static void
sync_control (InfFormRow *self, const char *text)
{
  guint index = GTK_INVALID_LIST_POSITION;

  if (GTK_IS_SPIN_BUTTON (self->control))
    {
      guint64 number = *text ? g_ascii_strtoull (text, NULL, 10) : self->placeholder;
      const char *shown = gtk_editable_get_text (GTK_EDITABLE (self->control));

      /* Leave the text alone while it is being typed. */
      if (*shown && number != g_ascii_strtoull (shown, NULL, 10))
        gtk_spin_button_set_value (GTK_SPIN_BUTTON (self->control), number);
    }
  else if (GTK_IS_SWITCH (self->control))
    gtk_switch_set_active (GTK_SWITCH (self->control), inf_job_field_is_on (text));
  else if (GTK_IS_DROP_DOWN (self->control))
    {
      g_ptr_array_find_with_equal_func (self->choices, text, g_str_equal, &index);
      gtk_drop_down_set_selected (GTK_DROP_DOWN (self->control), index);
    }
  else if (self->remove_button)
    gtk_widget_set_visible (self->remove_button, *text != '\0');
  else if (GTK_IS_ENTRY (self->control)
           && !g_str_equal (gtk_editable_get_text (GTK_EDITABLE (self->control)), text))
    {
      gtk_editable_set_text (GTK_EDITABLE (self->control),
                             g_utf8_validate (text, -1, NULL) ? text : "");
      gtk_editable_set_position (GTK_EDITABLE (self->control), -1);
    }
}

static void
sync_row (gpointer row)
{
  InfFormRow *self = row;

  if (!self->draft || !self->control)
    return;
  const char *text = inf_job_draft_get (self->draft, self->field);
  const char *error = inf_job_draft_get_error (self->draft, self->field);
  gboolean shows_value = *text && (self->remove_button || GTK_IS_MENU_BUTTON (self->control));
  g_autofree char *value = shows_value ? inf_display_path (text) : NULL;

  self->is_syncing = TRUE;
  sync_control (self, text);
  self->is_syncing = FALSE;
  adw_action_row_set_subtitle (ADW_ACTION_ROW (self), error   ? error
                                                      : value ? value
                                                              : self->description);
  (error ? gtk_widget_add_css_class : gtk_widget_remove_css_class) (GTK_WIDGET (self), "error");
  gtk_accessible_update_state (GTK_ACCESSIBLE (self->control), GTK_ACCESSIBLE_STATE_INVALID,
                               error ? GTK_ACCESSIBLE_INVALID_TRUE : GTK_ACCESSIBLE_INVALID_FALSE,
                               -1);
  if (g_str_has_prefix (self->field, "parameter:") || inf_job_draft_is_array_field (self->field))
    gtk_widget_set_visible (GTK_WIDGET (self),
                            !inf_job_draft_is_excluded (self->draft, self->field));
}

static void
store (InfFormRow *self, const char *text)
{
  if (self->draft && !self->is_syncing)
    inf_job_draft_set (self->draft, self->field, text);
}

/* A number counts as soon as it is typed, so that the plan is ready when the user presses Run. */
static void
on_text_changed (InfFormRow *self)
{
  const char *text = gtk_editable_get_text (GTK_EDITABLE (self->control));

  if (g_strcmp0 (text, self->zero_label) == 0)
    store (self, "");
  else if (!GTK_IS_SPIN_BUTTON (self->control)
           || g_ascii_string_to_unsigned (text, 10, self->minimum, self->maximum, NULL, NULL))
    store (self, text);
}

static void
on_switched (InfFormRow *self)
{
  store (self, gtk_switch_get_active (GTK_SWITCH (self->control)) ? "true" : "");
}

static void
on_selected (InfFormRow *self)
{
  guint index = gtk_drop_down_get_selected (GTK_DROP_DOWN (self->control));

  if (index < self->choices->len)
    store (self, self->choices->pdata[index]);
}

static void
on_node_toggled (GtkWidget *toggled, InfFormRow *self)
{
  GVariantBuilder names = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);

  for (GtkWidget *check = gtk_widget_get_first_child (gtk_widget_get_parent (toggled)); check;
       check = gtk_widget_get_next_sibling (check))
    if (gtk_check_button_get_active (GTK_CHECK_BUTTON (check)))
      g_variant_builder_add (&names, "s", gtk_check_button_get_label (GTK_CHECK_BUTTON (check)));
  g_autoptr (GVariant) value = g_variant_ref_sink (g_variant_builder_end (&names));
  g_autofree char *text
      = inf_job_field_format (inf_record_find_field (&inf_job_spec_type, self->field), value);
  store (self, text);
}

static void
append_node (InfFormRow *self, GtkBox *list, const char *name, gboolean is_chosen)
{
  GtkWidget *check = g_object_new (GTK_TYPE_CHECK_BUTTON, "label", name, "active", is_chosen, NULL);

  g_signal_connect (check, "toggled", G_CALLBACK (on_node_toggled), self);
  gtk_box_append (list, check);
}

/* The chosen nodes come first, even those that don't accept jobs now. */
static void
create_node_list (GtkMenuButton *button, gpointer row)
{
  InfFormRow *self = row;
  GtkBox *list = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 0));
  g_auto (GStrv) chosen = NULL;

  g_shell_parse_argv (inf_job_draft_get (self->draft, self->field), NULL, &chosen, NULL);
  for (guint i = 0; chosen && chosen[i]; i++)
    append_node (self, list, chosen[i], TRUE);
  for (guint i = 0; i < self->choices->len; i++)
    if (!chosen || !g_strv_contains ((const char *const *)chosen, self->choices->pdata[i]))
      append_node (self, list, self->choices->pdata[i], FALSE);
  if (!chosen && self->choices->len == 0)
    gtk_box_append (list, gtk_label_new (_ ("None available")));
  GtkWidget *window = g_object_new (GTK_TYPE_SCROLLED_WINDOW, "child", list, "hscrollbar-policy",
                                    GTK_POLICY_NEVER, "propagate-natural-height", TRUE,
                                    "max-content-height", 300, NULL);
  gtk_menu_button_set_popover (button, g_object_new (GTK_TYPE_POPOVER, "child", window, NULL));
}

static void
on_file_chosen (gpointer row, GFile *file)
{
  InfFormRow *self = row;
  const char *path = g_file_peek_path (file), *folder = inf_job_draft_get (self->draft, "folder");
  const char *below = path && *folder ? inf_path_get_below (path, folder) : NULL;
  g_autofree char *program = below ? g_strconcat ("./", below, NULL) : g_strdup (path);

  if (path && self->select_button)
    inf_job_draft_set (self->draft, "program", program);
  else if (path)
    store (self, path);
}

static void
on_select_clicked (InfFormRow *self)
{
  GtkFileChooserAction action = g_str_equal (self->kind, "folder")
                                    ? GTK_FILE_CHOOSER_ACTION_SELECT_FOLDER
                                    : GTK_FILE_CHOOSER_ACTION_OPEN;
  const char *title = adw_preferences_row_get_title (ADW_PREFERENCES_ROW (self));
  const char *folder = inf_job_draft_get (self->draft, "folder");

  if (*folder)
    inf_file_prompt_set_last_folder (folder);
  gtk_native_dialog_show (GTK_NATIVE_DIALOG (
      inf_file_prompt_new (self, GTK_WIDGET (self), title, action, _ ("_Select"), on_file_chosen)));
}

static void
on_remove_clicked (InfFormRow *self)
{
  gtk_widget_grab_focus (self->control);
  store (self, "");
}

/* The spin button reads the label back as 0, like any other text that is not a number. */
static gboolean
show_zero_label (GtkSpinButton *spin, InfFormRow *self)
{
  if (!self->zero_label || gtk_spin_button_get_value_as_int (spin) != 0)
    return FALSE;
  if (!g_str_equal (gtk_editable_get_text (GTK_EDITABLE (spin)), self->zero_label))
    gtk_editable_set_text (GTK_EDITABLE (spin), self->zero_label);
  return TRUE;
}

static GtkWidget *
create_spin_button (InfFormRow *self)
{
  GtkWidget *spin = gtk_spin_button_new_with_range (self->minimum, self->maximum, 1);
  g_autoptr (GListModel) controllers = gtk_widget_observe_controllers (spin);

  /* The wheel scrolls the page, and must not change a value on the way. */
  for (guint i = 0; i < g_list_model_get_n_items (controllers); i++)
    {
      g_autoptr (GtkEventController) controller = g_list_model_get_item (controllers, i);

      if (GTK_IS_EVENT_CONTROLLER_SCROLL (controller))
        gtk_event_controller_set_propagation_phase (controller, GTK_PHASE_NONE);
    }
  gtk_editable_set_width_chars (GTK_EDITABLE (spin), 4);
  gtk_spin_button_set_numeric (GTK_SPIN_BUTTON (spin), !self->zero_label);
  g_signal_connect (spin, "output", G_CALLBACK (show_zero_label), self);
  show_zero_label (GTK_SPIN_BUTTON (spin), self);
  g_signal_connect_swapped (spin, "changed", G_CALLBACK (on_text_changed), self);
  return spin;
}

static GtkWidget *
create_control (InfFormRow *self)
{
  GtkWidget *control;

  if (g_str_equal (self->kind, "number"))
    return create_spin_button (self);
  if (g_str_equal (self->kind, "boolean"))
    {
      control = gtk_switch_new ();
      adw_action_row_set_activatable_widget (ADW_ACTION_ROW (self), control);
      g_signal_connect_swapped (control, "notify::active", G_CALLBACK (on_switched), self);
    }
  else if (g_str_equal (self->kind, "choice"))
    {
      control = gtk_drop_down_new (G_LIST_MODEL (gtk_string_list_new (NULL)), NULL);
      g_signal_connect_swapped (control, "notify::selected", G_CALLBACK (on_selected), self);
    }
  else if (g_str_equal (self->kind, "nodes"))
    {
      control = g_object_new (GTK_TYPE_MENU_BUTTON, "label", _ ("Select…"), NULL);
      gtk_menu_button_set_create_popup_func (GTK_MENU_BUTTON (control), create_node_list, self,
                                             NULL);
    }
  else if (g_str_equal (self->kind, "file") || g_str_equal (self->kind, "folder"))
    {
      self->remove_button
          = g_object_new (GTK_TYPE_BUTTON, "icon-name", "edit-clear-symbolic", "has-frame", FALSE,
                          "valign", GTK_ALIGN_CENTER, "tooltip-text", _ ("Remove"), NULL);
      adw_action_row_add_suffix (ADW_ACTION_ROW (self), self->remove_button);
      g_signal_connect_swapped (self->remove_button, "clicked", G_CALLBACK (on_remove_clicked),
                                self);
      control = gtk_button_new_with_label (_ ("Select…"));
      g_signal_connect_swapped (control, "clicked", G_CALLBACK (on_select_clicked), self);
    }
  else
    {
      control = g_object_new (GTK_TYPE_ENTRY, "width-chars", 10, "max-width-chars", 22, NULL);
      g_signal_connect_swapped (control, "changed", G_CALLBACK (on_text_changed), self);
    }
  return control;
}

static void
name_control (InfFormRow *self)
{
  /* For a screen reader, this control must differ from the Run button. */
  const char *title = g_str_equal (self->field, "run")
                          ? _ ("How Often to Run")
                          : adw_preferences_row_get_title (ADW_PREFERENCES_ROW (self));
  /* Translators: button label; %s is a field name, such as “Command” */
  g_autofree char *select = g_strdup_printf (_ ("Select %s"), title);
  g_autofree char *remove = g_strdup_printf (_ ("Remove %s"), title);

  /* GTK 4.18 would prefer a button's own label. */
  gtk_accessible_reset_relation (GTK_ACCESSIBLE (self->control),
                                 GTK_ACCESSIBLE_RELATION_LABELLED_BY);
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->control), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  self->remove_button ? select : title, -1);
  if (GTK_IS_DROP_DOWN (self->control) || GTK_IS_MENU_BUTTON (self->control))
    inf_accessible_name_inner (self->control, GTK_TYPE_TOGGLE_BUTTON, title);
  if (self->select_button)
    gtk_accessible_update_property (GTK_ACCESSIBLE (self->select_button),
                                    GTK_ACCESSIBLE_PROPERTY_LABEL, select, -1);
  if (self->remove_button)
    gtk_accessible_update_property (GTK_ACCESSIBLE (self->remove_button),
                                    GTK_ACCESSIBLE_PROPERTY_LABEL, remove, -1);
}

static void
place_control_below (InfFormRow *self)
{
  g_autoptr (GtkWidget) header
      = g_object_ref (gtk_list_box_row_get_child (GTK_LIST_BOX_ROW (self)));
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_VERTICAL, 6);

  gtk_widget_add_css_class (box, "command-box");
  gtk_widget_add_css_class (self->control, "monospace");
  gtk_list_box_row_set_child (GTK_LIST_BOX_ROW (self), box);
  gtk_box_append (GTK_BOX (box), header);
  gtk_box_append (GTK_BOX (box), self->control);
}

static void
inf_form_row_constructed (GObject *object)
{
  InfFormRow *self = INF_FORM_ROW (object);

  G_OBJECT_CLASS (inf_form_row_parent_class)->constructed (object);
  self->control = create_control (self);
  gtk_widget_set_valign (self->control, GTK_ALIGN_CENTER);
  gboolean is_command = g_str_equal (self->kind, "command");
  if (is_command || g_str_equal (self->kind, "wide"))
    place_control_below (self);
  else
    adw_action_row_add_suffix (ADW_ACTION_ROW (self), self->control);
  if (is_command)
    {
      self->select_button
          = g_object_new (GTK_TYPE_BUTTON, "icon-name", "document-open-symbolic", "has-frame",
                          FALSE, "valign", GTK_ALIGN_CENTER, "tooltip-text", _ ("Select…"), NULL);
      adw_action_row_add_suffix (ADW_ACTION_ROW (self), self->select_button);
      g_signal_connect_swapped (self->select_button, "clicked", G_CALLBACK (on_select_clicked),
                                self);
    }
  g_signal_connect (self, "notify::title", G_CALLBACK (name_control), NULL);
  name_control (self);
}

static void
inf_form_row_dispose (GObject *object)
{
  InfFormRow *self = INF_FORM_ROW (object);

  inf_property_dispose (object);
  g_clear_pointer (&self->choices, g_ptr_array_unref);
}

static void
on_draft_set (gpointer self)
{
  g_signal_connect_object (INF_FORM_ROW (self)->draft, "edited", G_CALLBACK (sync_row), self,
                           G_CONNECT_SWAPPED);
  sync_row (self);
}

static void
inf_form_row_class_init (InfFormRowClass *klass)
{
  GObjectClass *object_class = G_OBJECT_CLASS (klass);
  const GParamFlags flags = G_PARAM_WRITABLE | G_PARAM_STATIC_STRINGS;
  const GParamFlags once = flags | G_PARAM_CONSTRUCT_ONLY;

  object_class->constructed = inf_form_row_constructed;
  object_class->dispose = inf_form_row_dispose;
  inf_property_install (klass, g_param_spec_object ("draft", NULL, NULL, INF_TYPE_JOB_DRAFT, flags),
                        offsetof (InfFormRow, draft), on_draft_set);
  inf_property_install (klass, g_param_spec_string ("field", NULL, NULL, "", once),
                        offsetof (InfFormRow, field), NULL);
  inf_property_install (klass, g_param_spec_string ("kind", NULL, NULL, "text", once),
                        offsetof (InfFormRow, kind), NULL);
  inf_property_install (klass, g_param_spec_string ("zero-label", NULL, NULL, NULL, once),
                        offsetof (InfFormRow, zero_label), NULL);
  inf_property_install (
      klass, g_param_spec_string ("description", NULL, NULL, "", flags | G_PARAM_CONSTRUCT),
      offsetof (InfFormRow, description), sync_row);
  inf_property_install (klass, g_param_spec_uint ("minimum", NULL, NULL, 0, G_MAXINT, 0, once),
                        offsetof (InfFormRow, minimum), NULL);
  inf_property_install (klass, g_param_spec_uint ("maximum", NULL, NULL, 0, G_MAXINT, 0, once),
                        offsetof (InfFormRow, maximum), NULL);
  inf_property_install (klass,
                        g_param_spec_uint ("placeholder", NULL, NULL, 0, G_MAXUINT, 0, flags),
                        offsetof (InfFormRow, placeholder), sync_row);
}

static void
inf_form_row_init (InfFormRow *self)
{
  self->choices = g_ptr_array_new_with_free_func (g_free);
  adw_preferences_row_set_use_markup (ADW_PREFERENCES_ROW (self), FALSE);
}

/* Adds an item to a row of the kind "choice". Add the first one before the draft. */
void
inf_form_row_add_choice (InfFormRow *self, const char *value, const char *title)
{
  g_ptr_array_add (self->choices, g_strdup (value));
  gtk_string_list_append (GTK_STRING_LIST (gtk_drop_down_get_model (GTK_DROP_DOWN (self->control))),
                          title);
}

GtkWidget *
inf_form_row_new_for_parameter (InfJobDraft *draft, const InfBuiltinParameter *parameter)
{
  InfFormRow *self = g_object_new (INF_TYPE_FORM_ROW, "field", parameter->id, "kind",
                                   inf_builtin_parameter_type_names[parameter->type], "title",
                                   parameter->title, "description", parameter->description, NULL);

  if (GTK_IS_DROP_DOWN (self->control))
    {
      if (!*parameter->initial)
        /* Translators: no option is selected */
        inf_form_row_add_choice (self, "", _ ("None"));
      for (guint i = 0; i < parameter->choices->len; i++)
        {
          const InfBuiltinChoice *choice = parameter->choices->pdata[i];

          inf_form_row_add_choice (self, choice->value, choice->title);
        }
    }
  g_object_set (self, "draft", draft, NULL);
  return GTK_WIDGET (self);
}

/* Offers @hosts, an array of #InfPeerView, in a row of the kind "nodes". */
void
inf_form_row_set_hosts (InfFormRow *self, const GPtrArray *hosts)
{
  g_ptr_array_set_size (self->choices, 0);
  for (guint i = 0; i < hosts->len; i++)
    g_ptr_array_add (self->choices, g_strdup (((const InfPeerView *)hosts->pdata[i])->name));
}
