#include "widgets/inf-notification.h"

/* Desktop notifications need a session bus. Without one, GLib logs criticals, so the apps use these
 * functions in place of those of #GApplication. */

void
inf_notification_send (GApplication *application, const char *id, GNotification *notification)
{
  if (g_application_get_dbus_connection (application))
    g_application_send_notification (application, id, notification);
}

void
inf_notification_withdraw (GApplication *application, const char *id)
{
  if (g_application_get_dbus_connection (application))
    g_application_withdraw_notification (application, id);
}
