#pragma once

#include "widgets/app/inf-application.h"

void inf_transfer_notifications_start (InfApplication *application);
