#include "widgets/app/inf-sidebar.h"

#include "widgets/inf-property.h"

#include <glib/gi18n.h>

/**
 * InfSidebar:
 *
 * A vertical list of the pages in the AdwViewStack "stack", with their icons, titles and badges.
 * The signal "activated" is emitted when the user clicks a page or presses Enter on it.
 */
struct _InfSidebar
{
  AdwBin parent_instance;

  GtkListBox *list;
  AdwViewStack *stack;
};

G_DEFINE_FINAL_TYPE (InfSidebar, inf_sidebar, ADW_TYPE_BIN)

static void
show_badge (AdwViewStackPage *page, GParamSpec *pspec, gpointer label)
{
  guint number = adw_view_stack_page_get_badge_number (page);
  g_autofree char *text = g_strdup_printf ("%u", number);

  gtk_label_set_text (label, text);
  gtk_widget_set_visible (label, number > 0);
}

static GtkWidget *
make_row (gpointer item, gpointer user_data)
{
  AdwViewStackPage *page = item;
  GtkWidget *row = gtk_list_box_row_new ();
  GtkWidget *box = gtk_box_new (GTK_ORIENTATION_HORIZONTAL, 12);
  GtkWidget *icon = gtk_image_new_from_icon_name (adw_view_stack_page_get_icon_name (page));
  GtkWidget *label = gtk_label_new (adw_view_stack_page_get_title (page));
  GtkWidget *badge = gtk_label_new (NULL);

  gtk_label_set_xalign (GTK_LABEL (label), 0);
  gtk_widget_set_hexpand (label, TRUE);
  gtk_widget_add_css_class (badge, "unread");
  gtk_widget_set_valign (badge, GTK_ALIGN_CENTER);
  g_signal_connect_object (page, "notify::badge-number", G_CALLBACK (show_badge), badge, 0);
  show_badge (page, NULL, badge);
  gtk_box_append (GTK_BOX (box), icon);
  gtk_box_append (GTK_BOX (box), label);
  gtk_box_append (GTK_BOX (box), badge);
  gtk_list_box_row_set_child (GTK_LIST_BOX_ROW (row), box);
  gtk_accessible_update_property (GTK_ACCESSIBLE (row), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  adw_view_stack_page_get_title (page), -1);
  return row;
}

static void
on_row_selected (GtkListBox *list, GtkListBoxRow *row, gpointer user_data)
{
  InfSidebar *self = user_data;
  g_autoptr (GtkSelectionModel) pages = NULL;

  if (!row)
    return;
  pages = adw_view_stack_get_pages (self->stack);
  gtk_selection_model_select_item (pages, (guint)gtk_list_box_row_get_index (row), TRUE);
}

static void
on_row_activated (InfSidebar *self)
{
  g_signal_emit_by_name (self, "activated");
}

static void
on_visible_child (InfSidebar *self)
{
  g_autoptr (GtkSelectionModel) pages = adw_view_stack_get_pages (self->stack);
  guint n_pages = g_list_model_get_n_items (G_LIST_MODEL (pages));

  for (guint i = 0; i < n_pages; i++)
    if (gtk_selection_model_is_selected (pages, i))
      gtk_list_box_select_row (self->list, gtk_list_box_get_row_at_index (self->list, (int)i));
}

static void
on_stack_set (gpointer sidebar)
{
  InfSidebar *self = sidebar;
  g_autoptr (GtkSelectionModel) pages = adw_view_stack_get_pages (self->stack);

  gtk_list_box_bind_model (self->list, G_LIST_MODEL (pages), make_row, NULL, NULL);
  g_signal_connect_object (self->stack, "notify::visible-child", G_CALLBACK (on_visible_child),
                           self, G_CONNECT_SWAPPED);
  on_visible_child (self);
}

/* Makes the sidebar a single tab stop, in which the arrow keys select pages. A plain list box
 * would visit and show every page on Tab. */
static gboolean
inf_sidebar_focus (GtkWidget *widget, GtkDirectionType direction)
{
  InfSidebar *self = INF_SIDEBAR (widget);
  GtkListBoxRow *row = gtk_list_box_get_selected_row (self->list);

  if (!row || (direction != GTK_DIR_TAB_FORWARD && direction != GTK_DIR_TAB_BACKWARD))
    return GTK_WIDGET_CLASS (inf_sidebar_parent_class)->focus (widget, direction);
  return !gtk_widget_get_focus_child (widget) && gtk_widget_grab_focus (GTK_WIDGET (row));
}

static void
inf_sidebar_class_init (InfSidebarClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_property_dispose;
  GTK_WIDGET_CLASS (klass)->focus = inf_sidebar_focus;

  inf_property_install (
      klass, g_param_spec_object ("stack", NULL, NULL, ADW_TYPE_VIEW_STACK, G_PARAM_WRITABLE),
      offsetof (InfSidebar, stack), on_stack_set);
  g_signal_new ("activated", INF_TYPE_SIDEBAR, G_SIGNAL_RUN_LAST, 0, NULL, NULL, NULL, G_TYPE_NONE,
                0);
}

static void
inf_sidebar_init (InfSidebar *self)
{
  self->list = GTK_LIST_BOX (gtk_list_box_new ());
  gtk_list_box_set_selection_mode (self->list, GTK_SELECTION_BROWSE);
  gtk_widget_add_css_class (GTK_WIDGET (self->list), "navigation-sidebar");
  gtk_accessible_update_property (GTK_ACCESSIBLE (self->list), GTK_ACCESSIBLE_PROPERTY_LABEL,
                                  _ ("Pages"), -1);
  g_signal_connect (self->list, "row-selected", G_CALLBACK (on_row_selected), self);
  g_signal_connect_swapped (self->list, "row-activated", G_CALLBACK (on_row_activated), self);
  adw_bin_set_child (ADW_BIN (self), GTK_WIDGET (self->list));
}
