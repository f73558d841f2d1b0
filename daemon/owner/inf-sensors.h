#pragma once

#include "daemon/owner/inf-owner-rules.h"

#include <glib.h>

/**
 * InfCpuTimes:
 * @busy: the non-idle time of all processors since boot, in clock ticks
 * @total: the same, including idle time
 */
typedef struct
{
  guint64 busy;
  guint64 total;
} InfCpuTimes;

gboolean inf_cpu_times_parse (const char *stat, InfCpuTimes *ret_times);
gboolean inf_cpu_times_read (InfCpuTimes *ret_times);

/* Measures the owner's load: the CPU time of everything but this node and its jobs. It starts as
 * all zero. */
typedef struct
{
  InfCpuTimes times;
  guint64 own_ticks;
} InfLoadMeter;

gboolean inf_load_meter_advance (InfLoadMeter *meter, const InfCpuTimes *times, guint64 own_ticks,
                                 double *ret_share);
gboolean inf_load_meter_read (InfLoadMeter *meter, guint64 own_ticks, guint cores,
                              double *ret_share);

double inf_memory_read_available_share (void);
gboolean inf_memory_used_parse (const char *meminfo, guint64 *ret_bytes);
gboolean inf_memory_used_read (guint64 *ret_bytes);

#define INF_POWER_SUPPLIES "/sys/class/power_supply"

InfPower inf_power_read (const char *supplies_dir, gboolean *ret_has_battery);

gint64 inf_terminals_idle_s (const char *dev_dir, gint64 now_unix_s);

/**
 * InfIdleWatch:
 *
 * Reports the machine's idle time, from the last input on any desktop or terminal.
 */
typedef struct _InfIdleWatch InfIdleWatch;

typedef void (*InfIdleFunc) (gpointer user_data);

InfIdleWatch *inf_idle_watch_new (InfIdleFunc on_reading, gpointer user_data);
void inf_idle_watch_free (InfIdleWatch *watch);
gint64 inf_idle_watch_get_idle_s (InfIdleWatch *watch, const char **ret_source);
