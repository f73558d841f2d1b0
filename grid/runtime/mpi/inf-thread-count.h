#pragma once

#include <glib.h>

guint inf_thread_count_find (const char *const *args);
