#pragma once

#include <glib.h>

char *inf_job_text_clean (const char *text, gssize size_bytes, gsize max_bytes);
