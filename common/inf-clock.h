#pragma once

#include <glib.h>

/* The wall clock can jump in either direction, so use it only for timestamps and for deadlines
 * that are stored or sent. Measure durations with g_get_monotonic_time(), or with the boot time
 * if a suspend should count. */

char *inf_clock_read_boot_id (void);
gint64 inf_clock_get_boottime_us (void);
gint64 inf_clock_get_suspended_us (void);
gint64 inf_clock_get_boot_unix_us (void);
gint64 inf_clock_take_jump_us (gint64 *boot_unix_us);
guint inf_clock_scale_timeout (guint timeout);
