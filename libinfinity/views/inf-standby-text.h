#pragma once

#include "libinfinity/views/inf-standby-view.h"

/* The sentences about the standby, which the command line and the apps share. */

char *inf_standby_text_format (const InfStandbyView *view);
char *inf_standby_text_format_absence (const InfStandbyView *view);
const char *inf_standby_text_get_guest_state (const InfGuestView *guest);
