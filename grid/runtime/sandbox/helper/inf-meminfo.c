#include "grid/runtime/sandbox/helper/inf-meminfo.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "grid/runtime/sandbox/helper/inf-staging.h"
#include "grid/runtime/sandbox/inf-process-usage.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Writes the job's /proc/meminfo, which describes a machine whose memory is the job's limit. */

static const char *const kept_names[] = { "CommitLimit", "Hugepagesize", "VmallocTotal", NULL };

/* The length of the text is constant, so that it can be overwritten while the job reads it. */
static char *
format_first_lines (guint64 limit_bytes, guint64 used_bytes)
{
  guint64 machine_bytes = (guint64)sysconf (_SC_PHYS_PAGES) * (guint64)sysconf (_SC_PAGESIZE);
  guint64 total_bytes = MIN (limit_bytes, machine_bytes);
  guint64 free_bytes = total_bytes - MIN (used_bytes, total_bytes);

  return g_strdup_printf ("MemTotal:     %12" G_GUINT64_FORMAT " kB\n"
                          "MemFree:      %12" G_GUINT64_FORMAT " kB\n"
                          "MemAvailable: %12" G_GUINT64_FORMAT " kB\n",
                          total_bytes >> 10, free_bytes >> 10, free_bytes >> 10);
}

/* Some parsers need every line that the kernel has. Those that count the host's usage become 0. */
static void
append_other_lines (GString *text)
{
  g_autofree char *real = inf_proc_read ("/proc", "meminfo");
  g_auto (GStrv) lines = g_strsplit (real ?: "", "\n", -1);

  for (char **line = lines; *line; line++)
    {
      g_autofree char *name = g_strndup (*line, strcspn (*line, ":"));
      const char *unit = g_str_has_suffix (*line, " kB") ? " kB" : "";

      if (g_strv_contains (kept_names, name))
        g_string_append_printf (text, "%s\n", *line);
      else if (*name && !g_str_has_prefix (name, "Mem"))
        g_string_append_printf (text, "%s: %*d%s\n", name, 24 - (int)strlen (name), 0, unit);
    }
}

/**
 * inf_meminfo_create:
 * @error: #INF_ERROR_FAILED
 *
 * Creates %INF_STAGING_MEMINFO. Any user may write it, because the helper's uid may change.
 */
gboolean
inf_meminfo_create (guint64 limit_bytes, GError **error)
{
  g_autofree char *first_lines = format_first_lines (limit_bytes, 0);
  g_autoptr (GString) text = g_string_new (first_lines);

  append_other_lines (text);
  inf_autofd int fd = open (INF_STAGING_MEMINFO, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0666);
  if (fd < 0 || fchmod (fd, 0666) < 0 || write (fd, text->str, text->len) < 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "cannot create '%s'", INF_STAGING_MEMINFO);
  return TRUE;
}

void
inf_meminfo_update (guint64 limit_bytes, guint64 used_bytes)
{
  g_autofree char *text = format_first_lines (limit_bytes, used_bytes);
  inf_autofd int fd = open (INF_STAGING_MEMINFO, O_WRONLY | O_CLOEXEC);

  if (fd < 0 || write (fd, text, strlen (text)) < 0)
    g_debug ("cannot update '%s': %s", INF_STAGING_MEMINFO, g_strerror (errno));
}
