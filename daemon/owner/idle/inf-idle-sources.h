#pragma once

#include <glib.h>
#include <systemd/sd-bus.h>

/* Each query blocks on its server, and returns the time of the last input on the monotonic clock in
 * microseconds, or one of these values. */
#define INF_INPUT_UNKNOWN (-1) /* the server exists, but doesn't report input */
#define INF_INPUT_NO_SERVER (-2)

gint64 inf_gnome_query_input (sd_bus *user_bus);
gint64 inf_logind_query_input (sd_bus *system_bus, gboolean knows_own_desktop);
gint64 inf_wayland_query_input (void);
gint64 inf_x11_query_input (void);

void inf_import_display_variables (sd_bus *user_bus);

static inline gint64
inf_input_time_from_idle_ms (guint64 idle_ms)
{
  gint64 now_us = g_get_monotonic_time ();

  return now_us - (gint64)MIN (idle_ms, (guint64)now_us / 1000) * 1000;
}
