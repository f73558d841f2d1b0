#pragma once

#include "widgets/app/inf-application.h"

#define INF_HOST_APPLICATION_ID "org.infinitygrid.Host"
#define INF_TYPE_HOST_APPLICATION (inf_host_application_get_type ())

G_DECLARE_FINAL_TYPE (InfHostApplication, inf_host_application, INF, HOST_APPLICATION,
                      InfApplication)

InfHostApplication *inf_host_application_new (void);
