#include "widgets/inf-accessible.h"

/* What GTK and libadwaita leave out for screen readers. */

/**
 * inf_accessible_new_unread:
 * @type: of a widget that shows what its parent says already
 *
 * Returns: (transfer floating): one that screen readers pass over: by its state with GTK 4.8, by
 *   its role with 4.18
 */
gpointer
inf_accessible_new_unread (GType type)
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
 * From now on, the items of every menu get a name as they appear: GTK 4.18 gives them none.
 */
void
inf_accessible_name_menu_items (void)
{
  g_autoptr (GTypeClass) with_signals = g_type_class_ref (GTK_TYPE_WIDGET);

  g_signal_add_emission_hook (g_signal_lookup ("map", G_TYPE_FROM_CLASS (with_signals)), 0,
                              name_menu_item, NULL, NULL);
}

static void
hide_unseen (GObject *stack, GParamSpec *pspec, gpointer user_data)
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
 * @stack: a GtkStack or AdwViewStack with all its pages
 *
 * Tells assistive technology that the pages that can't be seen are hidden; by themselves, stacks
 * leave all of them to be read.
 */
void
inf_accessible_follow_stack (GtkWidget *stack)
{
  g_signal_connect (stack, "notify::visible-child", G_CALLBACK (hide_unseen), NULL);
  hide_unseen (G_OBJECT (stack), NULL, NULL);
}

static void
hide_unrevealed (GObject *revealer, GParamSpec *pspec, gpointer user_data)
{
  /* not the revealer itself: that is on the screen all along, so GTK 4.18 would show it again */
  GtkWidget *child = gtk_revealer_get_child (GTK_REVEALER (revealer));

  gtk_accessible_update_state (GTK_ACCESSIBLE (child), GTK_ACCESSIBLE_STATE_HIDDEN,
                               !gtk_revealer_get_reveal_child (GTK_REVEALER (revealer)), -1);
}

/**
 * inf_accessible_follow_revealer:
 * @revealer: a GtkRevealer with its child
 *
 * Tells assistive technology that what is not revealed is hidden.
 */
void
inf_accessible_follow_revealer (GtkWidget *revealer)
{
  g_signal_connect (revealer, "notify::reveal-child", G_CALLBACK (hide_unrevealed), NULL);
  hide_unrevealed (G_OBJECT (revealer), NULL, NULL);
}

/**
 * inf_accessible_name_inner:
 * @outer: a widget that is made of others
 * @type: the kind of those to name
 * @name: what to call them
 *
 * Names what a widget of the toolkit has inside and does not name: the switch of an expander row,
 * the button of a drop-down.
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
      if (!GTK_IS_REVEALER (child)) /* the rows that an expander folds away have their own names */
        inf_accessible_name_inner (child, type, name);
    }
}
