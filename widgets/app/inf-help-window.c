#include "widgets/app/inf-help-window.h"

/* Sets the accelerator shown for each shortcut from its action name. GTK does this only for a
 * window's help overlay. */
static void
fill_in_keys (GtkBuilder *builder)
{
  g_autoptr (GSList) objects = gtk_builder_get_objects (builder);

  for (const GSList *each = objects; each; each = each->next)
    {
      g_autofree char *action = NULL;

      if (GTK_IS_SHORTCUTS_SHORTCUT (each->data))
        g_object_get (each->data, "action-name", &action, NULL);
      if (!action)
        continue;
      g_auto (GStrv) keys = gtk_application_get_accels_for_action (
          GTK_APPLICATION (g_application_get_default ()), action);
      g_autofree char *joined = g_strjoinv (" ", keys);
      g_object_set (each->data, "accelerator", joined, NULL);
    }
}

/**
 * inf_help_window_show:
 * @parent: (nullable): the transient parent
 * @resource: a GtkBuilder resource that defines a window with the ID "help"
 *
 * Returns: (transfer none): the presented window
 */
GtkWidget *
inf_help_window_show (GtkWindow *parent, const char *resource)
{
  g_autoptr (GtkBuilder) builder = gtk_builder_new_from_resource (resource);
  GtkWidget *window = GTK_WIDGET (gtk_builder_get_object (builder, "help"));

  fill_in_keys (builder);
  gtk_window_set_transient_for (GTK_WINDOW (window), parent);
  gtk_window_set_destroy_with_parent (GTK_WINDOW (window), TRUE);
  gtk_window_present (GTK_WINDOW (window));
  return window;
}
