#pragma once

#include "client-app/inf-client-application.h"

void inf_client_application_add_actions (InfClientApplication *self);
