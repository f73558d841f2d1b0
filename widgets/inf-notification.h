#pragma once

#include <gio/gio.h>

void inf_notification_send (GApplication *application, const char *id, GNotification *notification);
void inf_notification_withdraw (GApplication *application, const char *id);
