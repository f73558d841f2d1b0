#pragma once

#include "client-app/inf-client-model.h"

#define INF_TYPE_CLIENT_NOTIFICATIONS (inf_client_notifications_get_type ())

G_DECLARE_FINAL_TYPE (InfClientNotifications, inf_client_notifications, INF, CLIENT_NOTIFICATIONS,
                      GObject)

InfClientNotifications *inf_client_notifications_new (GApplication *application,
                                                      InfClientModel *model, GSettings *settings);
