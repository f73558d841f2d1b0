#pragma once

#include "host-app/inf-host-model.h"
#include "widgets/app/inf-application.h"

void inf_host_notifications_start (InfApplication *application, InfHostModel *model);
