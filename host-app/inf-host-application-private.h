#pragma once

#include "host-app/inf-host-application.h"

void inf_host_application_add_actions (InfHostApplication *self);
