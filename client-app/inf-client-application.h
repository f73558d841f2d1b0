#pragma once

#include "client-app/inf-client-model.h"
#include "widgets/app/inf-application.h"

#define INF_CLIENT_APPLICATION_ID "org.infinitygrid.Client"
#define INF_TYPE_CLIENT_APPLICATION (inf_client_application_get_type ())

G_DECLARE_FINAL_TYPE (InfClientApplication, inf_client_application, INF, CLIENT_APPLICATION,
                      InfApplication)

InfClientApplication *inf_client_application_new (void);
