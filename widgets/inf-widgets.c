#include "widgets/inf-widgets.h"

#include "common/inf-embedded.h"
#include "widgets/app/inf-gate.h"
#include "widgets/app/inf-service-page.h"
#include "widgets/app/inf-sidebar.h"
#include "widgets/app/inf-sign-in.h"
#include "widgets/chat/inf-chat-page.h"
#include "widgets/files/inf-files-page.h"
#include "widgets/inf-accessible.h"
#include "widgets/inf-adaptive.h"
#include "widgets/inf-progress-bar.h"
#include "widgets/inf-relative-time.h"
#include "widgets/inf-spinner.h"
#include "widgets/peers/inf-peers-page.h"
#include "widgets/plot/inf-plot.h"
#include "widgets/plot/inf-sparkline.h"

#include "inf-widgets-resources.h"

#include <adwaita.h>

static GPtrArray *held_icons;
static void (*icon_constructed) (GObject *icon);

/* Takes a reference to a new icon, and frees the icons that nothing else uses. */
static void
hold_icon (GObject *icon)
{
  icon_constructed (icon);
  for (guint i = held_icons->len; i > 0; i--)
    if (g_atomic_int_get (&G_OBJECT (held_icons->pdata[i - 1])->ref_count) == 1)
      g_ptr_array_remove_index_fast (held_icons, i - 1);
  g_ptr_array_add (held_icons, g_object_ref (icon));
}

/* GTK 4.8 loads icons in threads. If such a thread drops the last reference, the main thread can
 * find the icon in GTK's cache while it is being freed, and crash. */
static void
free_icons_in_main_thread (void)
{
  if (held_icons)
    return;

  GObjectClass *icon_class = g_type_class_ref (GTK_TYPE_ICON_PAINTABLE);

  held_icons = g_ptr_array_new_with_free_func (g_object_unref);
  icon_constructed = icon_class->constructed;
  icon_class->constructed = hold_icon;
}

/**
 * inf_widgets_init:
 *
 * Registers the widget types, templates, icons and style sheet. Call it after initializing GTK and
 * before building any UI.
 */
void
inf_widgets_init (void)
{
  GdkDisplay *display = gdk_display_get_default ();
  g_autoptr (GtkCssProvider) provider = gtk_css_provider_new ();

  /* Without this reference, the linker would drop the resource from the static library. */
  g_resources_register (inf_embedded_get (inf_widgets_get_resource));
  gtk_icon_theme_add_resource_path (gtk_icon_theme_get_for_display (display),
                                    "/org/infinitygrid/widgets/icons");
  gtk_css_provider_load_from_resource (provider, "/org/infinitygrid/widgets/style.css");
  gtk_style_context_add_provider_for_display (display, GTK_STYLE_PROVIDER (provider),
                                              GTK_STYLE_PROVIDER_PRIORITY_APPLICATION);
  free_icons_in_main_thread ();
  inf_accessible_name_menu_items ();
  g_type_ensure (INF_TYPE_ADAPTIVE);
  g_type_ensure (INF_TYPE_CHAT_PAGE);
  g_type_ensure (INF_TYPE_FILES_PAGE);
  g_type_ensure (INF_TYPE_GATE);
  g_type_ensure (INF_TYPE_PEERS_PAGE);
  g_type_ensure (INF_TYPE_PLOT);
  g_type_ensure (INF_TYPE_PROGRESS_BAR);
  g_type_ensure (INF_TYPE_RELATIVE_TIME);
  g_type_ensure (INF_TYPE_SERVICE_PAGE);
  g_type_ensure (INF_TYPE_SIDEBAR);
  g_type_ensure (INF_TYPE_SIGN_IN);
  g_type_ensure (INF_TYPE_SPARKLINE);
  g_type_ensure (INF_TYPE_SPINNER);
}
