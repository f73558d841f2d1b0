#pragma once

#include <glib.h>

gboolean inf_time_limit_is_near (guint64 limit_us, gint64 elapsed_us);
char *inf_time_limit_format_warning (const char *job_name, guint64 limit_us, gint64 elapsed_us);
