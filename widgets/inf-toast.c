#include "widgets/inf-toast.h"

/* libadwaita 1.2 uses freed memory if a toast is dismissed while it is still sliding in. With that
 * version, animations are off while a toast is added or dismissed, which may show the next one. */

#define SETTING "gtk-enable-animations"

static guint n_suspensions;
static gboolean were_enabled;

static void
suspend_animations (void)
{
  if (n_suspensions++ > 0)
    return;
  g_object_get (gtk_settings_get_default (), SETTING, &were_enabled, NULL);
  if (were_enabled)
    g_object_set (gtk_settings_get_default (), SETTING, FALSE, NULL);
}

static void
resume_animations (void)
{
  if (--n_suspensions == 0 && were_enabled)
    gtk_settings_reset_property (gtk_settings_get_default (), SETTING);
}

/* Use this instead of adw_toast_overlay_add_toast(). Takes ownership of @toast. */
void
inf_toast_show (AdwToastOverlay *overlay, AdwToast *toast)
{
  if (adw_get_minor_version () >= 4)
    {
      adw_toast_overlay_add_toast (overlay, toast);
      return;
    }
  g_signal_connect (toast, "dismissed", suspend_animations, NULL);
  g_signal_connect_after (toast, "dismissed", resume_animations, NULL);
  suspend_animations ();
  adw_toast_overlay_add_toast (overlay, toast);
  resume_animations ();
}
