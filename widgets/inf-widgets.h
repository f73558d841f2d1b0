#pragma once

#include <glib.h>

void inf_widgets_init (void);
