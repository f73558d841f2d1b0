#pragma once

#include <glib.h>

char *inf_row_text_make (const guint8 *bytes, gsize n_bytes);
