#include "widgets/inf-accessible.h"

/* Workarounds for missing screen reader support in GTK and libadwaita. */

/**
 * inf_accessible_new_hidden:
 *
 * Creates a widget that screen readers skip, for content that its parent already announces. GTK 4.8
 * needs the hidden state for this, and GTK 4.18 the presentation role.
 *
 * Returns: (transfer floating): a widget of type @type
 */
gpointer
inf_accessible_new_hidden (GType type)
{
  GtkAccessible *widget
      = g_object_new (type, "accessible-role", GTK_ACCESSIBLE_ROLE_PRESENTATION, NULL);

  gtk_accessible_update_state (widget, GTK_ACCESSIBLE_STATE_HIDDEN, TRUE, -1);
  return widget;
}

static gboolean
name_menu_item (GSignalInvocationHint *hint, guint n_values, const GValue *values, gpointer data)
{
  GtkAccessible *item = g_value_get_object (values);
  g_autofree char *text = NULL;

  if (!g_str_equal (G_OBJECT_TYPE_NAME (item), "GtkModelButton"))
    return TRUE;
  g_object_get (item, "text", &text, NULL);
  gtk_accessible_reset_relation (item, GTK_ACCESSIBLE_RELATION_LABELLED_BY);
  gtk_accessible_update_property (item, GTK_ACCESSIBLE_PROPERTY_LABEL, text, -1);
  return TRUE;
}

/**
 * inf_accessible_name_menu_items:
 *
 * Gives every menu item an accessible name when it is mapped, because GTK 4.18 sets none.
 */
void
inf_accessible_name_menu_items (void)
{
  g_autoptr (GTypeClass) with_signals = g_type_class_ref (GTK_TYPE_WIDGET);

  g_signal_add_emission_hook (g_signal_lookup ("map", G_TYPE_FROM_CLASS (with_signals)), 0,
                              name_menu_item, NULL, NULL);
}

static void
hide_invisible_pages (GObject *stack, GParamSpec *pspec, gpointer user_data)
{
  g_autoptr (GtkWidget) visible = NULL;

  g_object_get (stack, "visible-child", &visible, NULL);
  for (GtkWidget *child = gtk_widget_get_first_child (GTK_WIDGET (stack)); child;
       child = gtk_widget_get_next_sibling (child))
    gtk_accessible_update_state (GTK_ACCESSIBLE (child), GTK_ACCESSIBLE_STATE_HIDDEN,
                                 child != visible, -1);
}

/**
 * inf_accessible_follow_stack:
 * @stack: a GtkStack or AdwViewStack whose pages have all been added
 *
 * Hides the invisible pages from assistive technology. By default, stacks expose all pages.
 */
void
inf_accessible_follow_stack (GtkWidget *stack)
{
  g_signal_connect (stack, "notify::visible-child", G_CALLBACK (hide_invisible_pages), NULL);
  hide_invisible_pages (G_OBJECT (stack), NULL, NULL);
}

/**
 * inf_accessible_name_inner:
 *
 * Sets the accessible name of the descendants of @outer that have type @type. Use it for internal
 * widgets that the toolkit leaves unnamed, such as the switch of an expander row or the button of a
 * drop-down.
 */
void
inf_accessible_name_inner (GtkWidget *outer, GType type, const char *name)
{
  for (GtkWidget *child = gtk_widget_get_first_child (outer); child;
       child = gtk_widget_get_next_sibling (child))
    {
      if (g_type_is_a (G_OBJECT_TYPE (child), type))
        gtk_accessible_update_property (GTK_ACCESSIBLE (child), GTK_ACCESSIBLE_PROPERTY_LABEL, name,
                                        -1);
      if (!GTK_IS_REVEALER (child)) /* an expander's child rows have their own names */
        inf_accessible_name_inner (child, type, name);
    }
}
