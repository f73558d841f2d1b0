#include "daemon/owner/inf-sensors.h"

#include <stdio.h>
#include <string.h>

/* Reads CPU, memory and power information from /proc and /sys. */

/**
 * inf_cpu_times_parse:
 * @stat: the content of /proc/stat; see proc(5)
 * @ret_times: (out): unchanged on failure
 *
 * Guest time is already included in user time. I/O wait counts as idle.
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
  ret_times->busy = user + nice + system + irq + soft_irq + steal;
  ret_times->total = ret_times->busy + idle + io_wait;
  return TRUE;
}

gboolean
inf_cpu_times_read (InfCpuTimes *ret_times)
{
  g_autofree char *text = NULL;

  return g_file_get_contents ("/proc/stat", &text, NULL, NULL)
         && inf_cpu_times_parse (text, ret_times);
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
