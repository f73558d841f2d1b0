#include "widgets/app/inf-warnings-window.h"

#include "common/inf-hint.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-toast.h"

#include <glib/gi18n.h>

/**
 * InfWarningsWindow:
 *
 * Lists the warnings of an #InfNodeStatus, each with its fix.
 */
struct _InfWarningsWindow
{
  AdwWindow parent_instance;

  InfNodeStatus *status;
  AdwToastOverlay *toasts;
  GtkStack *stack;
  GtkBox *list;
};

G_DEFINE_FINAL_TYPE (InfWarningsWindow, inf_warnings_window, ADW_TYPE_WINDOW)

static void
copy_fix (GtkWidget *widget, const char *action, GVariant *fix)
{
  gdk_clipboard_set_text (gtk_widget_get_clipboard (widget), g_variant_get_string (fix, NULL));
  inf_toast_show (INF_WARNINGS_WINDOW (widget)->toasts, adw_toast_new (_ ("Copied")));
}

static void
check_again (GtkWidget *widget, const char *action, GVariant *parameter)
{
  inf_node_status_refresh (INF_WARNINGS_WINDOW (widget)->status);
  inf_toast_show (INF_WARNINGS_WINDOW (widget)->toasts, adw_toast_new (_ ("Checking again…")));
}

static GtkWidget *
make_label (const char *text, const char *style)
{
  GtkWidget *label = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "hexpand", TRUE,
                                   "wrap", TRUE, "wrap-mode", PANGO_WRAP_WORD_CHAR, NULL);

  gtk_widget_add_css_class (label, style);
  return label;
}

static GtkWidget *
make_card (const char *title, const char *text, const char *fix)
{
  GtkBox *card = GTK_BOX (gtk_box_new (GTK_ORIENTATION_VERTICAL, 6));

  gtk_widget_add_css_class (GTK_WIDGET (card), "card");
  gtk_widget_add_css_class (GTK_WIDGET (card), "warning-card");
  gtk_box_append (card, make_label (title, "heading"));
  gtk_box_append (card, make_label (text, "body"));
  if (*fix)
    {
      GtkWidget *row = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 6);
      GtkWidget *copy
          = g_object_new (GTK_TYPE_BUTTON, "icon-name", "edit-copy-symbolic", "has-frame", FALSE,
                          "valign", GTK_ALIGN_CENTER, "tooltip-text", _ ("Copy"), NULL);

      gtk_actionable_set_action_target (GTK_ACTIONABLE (copy), "s", fix);
      gtk_actionable_set_action_name (GTK_ACTIONABLE (copy), "warnings.copy");
      gtk_accessible_update_property (GTK_ACCESSIBLE (copy), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                      _ ("Copy"), -1);
      gtk_box_append (GTK_BOX (row), make_label (fix, "monospace"));
      gtk_box_append (GTK_BOX (row), copy);
      gtk_box_append (card, make_label (_ ("To fix this:"), "dim-label"));
      gtk_box_append (card, row);
    }
  return GTK_WIDGET (card);
}

static void
fill_list (InfWarningsWindow *self)
{
  const GPtrArray *warnings = self->status->warnings;
  GtkWidget *card;

  while ((card = gtk_widget_get_first_child (GTK_WIDGET (self->list))))
    gtk_box_remove (self->list, card);
  for (guint i = 0; i < warnings->len; i++)
    {
      const InfWarning *warning = warnings->pdata[i];
      g_autofree char *text = inf_hint_remove (warning->text);
      /* The apps do what our own commands do, but they cannot administer the system. */
      const char *fix = g_str_has_prefix (warning->fix, "infinity ") ? "" : warning->fix;

      gtk_box_append (self->list, make_card (warning->title, text, fix));
    }
  gtk_stack_set_visible_child_name (self->stack, warnings->len > 0 ? "list" : "empty");
}

static void
inf_warnings_window_dispose (GObject *object)
{
  InfWarningsWindow *self = INF_WARNINGS_WINDOW (object);

  if (self->status)
    g_signal_handlers_disconnect_by_data (self->status, self);
  g_clear_object (&self->status);
  G_OBJECT_CLASS (inf_warnings_window_parent_class)->dispose (object);
}

static void
inf_warnings_window_class_init (InfWarningsWindowClass *klass)
{
  GtkWidgetClass *widget_class = GTK_WIDGET_CLASS (klass);

  G_OBJECT_CLASS (klass)->dispose = inf_warnings_window_dispose;
  gtk_widget_class_set_template_from_resource (widget_class,
                                               "/org/infinitygrid/widgets/inf-warnings-window.ui");
  gtk_widget_class_bind_template_child (widget_class, InfWarningsWindow, toasts);
  gtk_widget_class_bind_template_child (widget_class, InfWarningsWindow, stack);
  gtk_widget_class_bind_template_child (widget_class, InfWarningsWindow, list);
  gtk_widget_class_install_action (widget_class, "warnings.copy", "s", copy_fix);
  gtk_widget_class_install_action (widget_class, "warnings.check", NULL, check_again);
  gtk_widget_class_add_binding_action (widget_class, GDK_KEY_Escape, 0, "window.close", NULL);
}

static void
inf_warnings_window_init (InfWarningsWindow *self)
{
  gtk_widget_init_template (GTK_WIDGET (self));
  inf_accessible_follow_stack (GTK_WIDGET (self->stack));
}

void
inf_warnings_window_show (GtkWindow *parent, InfNodeStatus *status)
{
  InfWarningsWindow *self = g_object_new (INF_TYPE_WARNINGS_WINDOW, "transient-for", parent, NULL);

  self->status = g_object_ref (status);
  g_signal_connect_swapped (status, "notify::warnings", G_CALLBACK (fill_list), self);
  fill_list (self);
  gtk_window_present (GTK_WINDOW (self));
}
