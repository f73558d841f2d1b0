#include "daemon/owner/inf-sensors.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Reads CPU, memory and power information from /proc and /sys. */

/**
 * inf_cpu_times_parse:
 * @stat: the content of /proc/stat; see proc(5)
 * @ret_times: (out): unchanged on failure
 *
 * Guest time is already included in user time. I/O wait counts as idle. So does the time that a
 * hypervisor steals, which grows with the load of jobs as much as with the owner's.
 *
 * Returns: whether @stat could be parsed
 */
gboolean
inf_cpu_times_parse (const char *stat, InfCpuTimes *ret_times)
{
  guint64 user, nice, system, idle, io_wait, irq, soft_irq, steal;

  if (sscanf (stat,
              "cpu %" G_GUINT64_FORMAT " %" G_GUINT64_FORMAT " %" G_GUINT64_FORMAT
              " %" G_GUINT64_FORMAT " %" G_GUINT64_FORMAT " %" G_GUINT64_FORMAT
              " %" G_GUINT64_FORMAT " %" G_GUINT64_FORMAT,
              &user, &nice, &system, &idle, &io_wait, &irq, &soft_irq, &steal)
      != 8)
    return FALSE;
  ret_times->busy = user + nice + system + irq + soft_irq;
  ret_times->total = ret_times->busy + idle + io_wait + steal;
  return TRUE;
}

gboolean
inf_cpu_times_read (InfCpuTimes *ret_times)
{
  g_autofree char *text = NULL;

  return g_file_get_contents ("/proc/stat", &text, NULL, NULL)
         && inf_cpu_times_parse (text, ret_times);
}

/* Returns whether INFINITY_LOAD names a file that replaces the measurements. Its two numbers are
 * the percentages of the cores and of the memory in use. They are 0 if they or the file are
 * missing. */
static gboolean
read_simulated_load (double *ret_cpu_share, double *ret_memory_share)
{
  const char *path = g_getenv ("INFINITY_LOAD");
  g_autofree char *text = NULL;
  guint cpu_percent = 0, memory_percent = 0;

  if (!path)
    return FALSE;
  if (g_file_get_contents (path, &text, NULL, NULL))
    sscanf (text, "%u %u", &cpu_percent, &memory_percent);
  *ret_cpu_share = MIN (cpu_percent, 100) / 100.0;
  *ret_memory_share = MIN (memory_percent, 100) / 100.0;
  return TRUE;
}

/**
 * inf_load_meter_advance:
 * @own_ticks: the CPU time of this node and its jobs
 * @ret_share: (out): the owner's part of all processors since the previous call, from 0 to 1
 *
 * Returns: whether that is known. It is not at first, nor if a killed job took its CPU time along
 */
gboolean
inf_load_meter_advance (InfLoadMeter *meter, const InfCpuTimes *times, guint64 own_ticks,
                        double *ret_share)
{
  InfLoadMeter before = *meter;

  *meter = (InfLoadMeter){ *times, own_ticks };
  if (before.times.total == 0 || times->total <= before.times.total || own_ticks < before.own_ticks)
    return FALSE;
  double busy = (double)times->busy - (double)before.times.busy;
  double own = (double)(own_ticks - before.own_ticks);
  *ret_share = CLAMP ((busy - own) / (double)(times->total - before.times.total), 0, 1);
  return TRUE;
}

/**
 * inf_load_meter_read:
 * @cores: how many processors this node may use; 0 for all
 * @ret_share: (out): the part of @cores that the owner does not leave free
 *
 * Calls inf_load_meter_advance() with the current times.
 */
gboolean
inf_load_meter_read (InfLoadMeter *meter, guint64 own_ticks, guint cores, double *ret_share)
{
  double all_cores = (double)sysconf (_SC_NPROCESSORS_ONLN), share, memory_share;
  InfCpuTimes times;

  if (read_simulated_load (ret_share, &memory_share))
    return TRUE;
  if (!inf_cpu_times_read (&times))
    return FALSE;
  if (!inf_load_meter_advance (meter, &times, own_ticks, &share))
    return FALSE;
  /* A container on a large machine loses nothing while enough other processors are idle. */
  *ret_share = cores > 0 ? MAX (1 - (1 - share) * all_cores / cores, 0) : share;
  return TRUE;
}

static gboolean
find_kib (const char *text, const char *name, guint64 *ret_bytes)
{
  const char *found = strstr (text, name);

  if (!found)
    return FALSE;
  *ret_bytes = g_ascii_strtoull (found + strlen (name), NULL, 10) << 10;
  return TRUE;
}

/**
 * inf_memory_used_parse:
 * @meminfo: the content of /proc/meminfo; see proc(5)
 * @ret_bytes: (out): total minus available memory; unchanged on failure
 */
gboolean
inf_memory_used_parse (const char *meminfo, guint64 *ret_bytes)
{
  guint64 total, available;

  if (!find_kib (meminfo, "MemTotal:", &total) || !find_kib (meminfo, "MemAvailable:", &available)
      || available > total)
    return FALSE;
  *ret_bytes = total - available;
  return TRUE;
}

gboolean
inf_memory_used_read (guint64 *ret_bytes)
{
  g_autofree char *text = NULL;

  return g_file_get_contents ("/proc/meminfo", &text, NULL, NULL)
         && inf_memory_used_parse (text, ret_bytes);
}

/* Returns the part of the memory that is available, from 0 to 1; 1 if that is unknown. */
double
inf_memory_read_available_share (void)
{
  g_autofree char *text = NULL;
  double cpu_share, used_share;
  guint64 total, available;

  if (read_simulated_load (&cpu_share, &used_share))
    return 1 - used_share;
  if (!g_file_get_contents ("/proc/meminfo", &text, NULL, NULL))
    return 1;
  if (!find_kib (text, "MemTotal:", &total) || !find_kib (text, "MemAvailable:", &available))
    return 1;
  return total > 0 ? (double)available / (double)total : 1;
}

static gboolean
file_says (const char *dir, const char *supply, const char *name, const char *expected)
{
  g_autofree char *path = g_build_filename (dir, supply, name, NULL);
  g_autofree char *text = NULL;

  return g_file_get_contents (path, &text, NULL, NULL) && g_str_equal (g_strstrip (text), expected);
}

/**
 * inf_power_read:
 * @supplies_dir: normally "/sys/class/power_supply"
 * @ret_has_battery: (out): whether the power source can change
 *
 * A machine that lists no supply, like most desktops, counts as on mains power. Batteries with the
 * scope "Device", such as those of keyboards and mice, are ignored.
 *
 * Returns: the machine's power source
 */
InfPower
inf_power_read (const char *supplies_dir, gboolean *ret_has_battery)
{
  g_autoptr (GDir) dir = g_dir_open (supplies_dir, 0, NULL);
  gboolean discharges = FALSE, is_online = FALSE;
  const char *name;

  *ret_has_battery = FALSE;
  if (!dir)
    return INF_POWER_UNKNOWN;
  while ((name = g_dir_read_name (dir)))
    {
      if (file_says (supplies_dir, name, "scope", "Device"))
        continue;
      gboolean is_battery = file_says (supplies_dir, name, "type", "Battery");
      *ret_has_battery |= is_battery;
      is_online |= !is_battery && file_says (supplies_dir, name, "online", "1");
      discharges
          = discharges || (is_battery && file_says (supplies_dir, name, "status", "Discharging"));
    }
  /* Decide by the battery's status, because some machines list a battery but no AC adapter. */
  return discharges && !is_online ? INF_POWER_BATTERY : INF_POWER_MAINS;
}
