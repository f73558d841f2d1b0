#pragma once

#include <glib.h>

void inf_heap_trimmer_limit_arenas (void);
GSource *inf_heap_trimmer_new (gint64 interval_us);
