#pragma once

#include <glib.h>

char *inf_log_answer_read (const char *log_path, guint64 start_bytes);
