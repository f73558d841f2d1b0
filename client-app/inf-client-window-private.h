#pragma once

#include "client-app/inf-client-window.h"
#include "client-app/submit/inf-client-submit.h"

void inf_client_window_add_actions (InfClientWindow *self);
void inf_client_window_update_actions (InfClientWindow *self);
InfClientSubmit *inf_client_window_get_submit (InfClientWindow *self);
void inf_client_window_run (InfClientWindow *self);
void inf_client_window_search (InfClientWindow *self);
