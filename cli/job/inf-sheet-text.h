#pragma once

#include <glib.h>

char *inf_sheet_text_render (GBytes *tsv, GDateTime *now, gsize width);
