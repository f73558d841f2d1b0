#pragma once

#include <glib.h>

void inf_app_start (void);
