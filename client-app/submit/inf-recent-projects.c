#include "client-app/submit/inf-recent-projects.h"

#include "common/inf-display.h"

#include <string.h>

/* The last form that was submitted from each project folder; see inf_job_draft_save_project(). */

#define KEY "recent-projects"
#define MAX_PROJECTS 6

static const char *
get_field (GVariant *project, const char *field)
{
  const char *text;

  return g_variant_lookup (project, field, "&s", &text) ? text : "";
}

/* @project: (transfer floating): becomes the first, and replaces any with the same folder */
void
inf_recent_projects_add (GSettings *settings, GVariant *project)
{
  g_autoptr (GVariant) old = g_settings_get_value (settings, KEY);
  GVariantBuilder all = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{ss}"));

  g_variant_builder_add_value (&all, project);
  for (guint i = 0, n_projects = 1; i < g_variant_n_children (old); i++)
    {
      g_autoptr (GVariant) other = g_variant_get_child_value (old, i);

      if (!g_str_equal (get_field (other, "folder"), get_field (project, "folder"))
          && n_projects++ < MAX_PROJECTS)
        g_variant_builder_add_value (&all, other);
    }
  g_settings_set_value (settings, KEY, g_variant_builder_end (&all));
}

/* Returns: (transfer full) (nullable): the project that ran last, unless its folder is gone */
GVariant *
inf_recent_projects_dup_last (GSettings *settings)
{
  g_autoptr (GVariant) all = g_settings_get_value (settings, KEY);

  if (g_variant_n_children (all) == 0)
    return NULL;
  g_autoptr (GVariant) project = g_variant_get_child_value (all, 0);
  if (!g_file_test (get_field (project, "folder"), G_FILE_TEST_IS_DIR))
    return NULL;
  return g_steal_pointer (&project);
}

static void
append_label (GtkWidget *box, const char *text, const char *css_class)
{
  GtkWidget *label
      = g_object_new (GTK_TYPE_LABEL, "label", text, "xalign", 0.0, "ellipsize",
                      PANGO_ELLIPSIZE_END, "width-chars", 12, "max-width-chars", 12, NULL);

  gtk_widget_add_css_class (label, css_class);
  gtk_box_append (GTK_BOX (box), label);
}

static void
fill (GSettings *settings, const char *key, GtkFlowBox *box)
{
  g_autoptr (GVariant) all = g_settings_get_value (settings, key);

  while (gtk_flow_box_get_child_at_index (box, 0))
    gtk_flow_box_remove (box, GTK_WIDGET (gtk_flow_box_get_child_at_index (box, 0)));
  for (guint i = 0; i < g_variant_n_children (all); i++)
    {
      g_autoptr (GVariant) project = g_variant_get_child_value (all, i);
      const char *folder = get_field (project, "folder");
      g_autofree char *shown = inf_display_path (folder);
      GtkWidget *labels = gtk_box_new (GTK_ORIENTATION_VERTICAL, 3);
      GtkWidget *button
          = g_object_new (GTK_TYPE_BUTTON, "child", labels, "tooltip-text", shown, "action-target",
                          project, "action-name", "project.open", NULL);

      append_label (labels, basename (folder), "heading");
      append_label (labels, get_field (project, "command"), "caption");
      gtk_widget_add_css_class (button, "card");
      gtk_accessible_update_property (GTK_ACCESSIBLE (button), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                      basename (folder), -1);
      gtk_flow_box_append (box, button);
      gtk_widget_set_focusable (gtk_widget_get_parent (button), FALSE);
    }
  gtk_widget_set_visible (GTK_WIDGET (box), g_variant_n_children (all) > 0);
}

/* Keeps a button for each project in @box. It activates `project.open` with the project. */
void
inf_recent_projects_bind (GSettings *settings, GtkFlowBox *box)
{
  g_signal_connect_object (settings, "changed::" KEY, G_CALLBACK (fill), box, 0);
  fill (settings, KEY, box);
}
