#pragma once

#include <gtk/gtk.h>

/**
 * InfFrameTimes:
 * @median_ms: the median frame time
 * @most_ms: the 99th percentile
 * @worst_ms: the maximum
 * @rate_hz: frames per second
 */
typedef struct
{
  double median_ms;
  double most_ms;
  double worst_ms;
  double rate_hz;
} InfFrameTimes;

/* Called at the beginning of every frame. */
typedef void (*InfLoopProbeFunc) (guint n_frames, gpointer user_data);

InfFrameTimes inf_loop_probe_scroll (GtkWidget *window, GtkWidget *list, InfLoopProbeFunc func,
                                     gpointer user_data);
InfFrameTimes inf_loop_probe_frames (GtkWidget *window, guint n_frames, InfLoopProbeFunc func,
                                     gpointer user_data);

void inf_loop_probe_begin (void);
double inf_loop_probe_end (void);
