#pragma once

#include <glib.h>

#define LYING_DELAY_MS 3000
/* The test fails if an honest node prints this escape sequence. */
#define LYING_CONTROL_TEXT "-%s%n\n\033]0;lie\a"

gboolean lying_plan_covers (const char *site);
gboolean lying_plan_take (const char *site, const char *format, ...) G_GNUC_PRINTF (2, 3);
GError *lying_plan_take_error (const char *site);
GBytes *lying_plan_get_value (const char *name);
gboolean lying_plan_is_stalling (void);
void lying_plan_record (const guint8 *data, gsize size);
