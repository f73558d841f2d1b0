#pragma once

#include "host-app/inf-host-application.h"

#define INF_TYPE_HOST_NOTIFICATIONS (inf_host_notifications_get_type ())

G_DECLARE_FINAL_TYPE (InfHostNotifications, inf_host_notifications, INF, HOST_NOTIFICATIONS,
                      GObject)

InfHostNotifications *inf_host_notifications_new (GApplication *application, InfHostModel *model,
                                                  GSettings *settings);
