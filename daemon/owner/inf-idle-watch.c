#include "daemon/owner/inf-sensors.h"

#include "common/inf-paths.h"

#include <gio/gio.h>
#include <glib/gstdio.h>

/* Idle time comes from infinity-idle, which queries the desktops, and from the access times of
 * terminals. */

#define RESTART_DELAY_S 5

struct _InfIdleWatch
{
  GCancellable *cancellable;
  GSubprocess *helper; /* NULL while waiting to restart it */
  guint restart_timer;
  char source[16];
  gint64 input_us; /* the last input on a desktop, on the monotonic clock; -1 if unknown */
  InfIdleFunc on_reading;
  gpointer user_data;
};

static void start_helper (gpointer user_data);

static void
stop_helper (InfIdleWatch *watch)
{
  if (watch->helper)
    g_subprocess_force_exit (watch->helper);
  g_clear_object (&watch->helper);
}

static void
restart_later (InfIdleWatch *watch)
{
  stop_helper (watch);
  watch->input_us = -1;
  watch->restart_timer = g_timeout_add_once (RESTART_DELAY_S * 1000, start_helper, watch);
}

static void
on_line (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDataInputStream *lines = G_DATA_INPUT_STREAM (source);
  g_autoptr (GError) error = NULL;
  g_autofree char *line = g_data_input_stream_read_line_finish (lines, result, NULL, &error);
  InfIdleWatch *watch = user_data;

  /* If the call was cancelled, the watch has been freed. */
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  if (line && sscanf (line, "%15s %" G_GINT64_FORMAT, watch->source, &watch->input_us) == 2)
    g_data_input_stream_read_line_async (lines, G_PRIORITY_DEFAULT, watch->cancellable, on_line,
                                         watch);
  else
    restart_later (watch);
  watch->on_reading (watch->user_data);
}

static void
start_helper (gpointer user_data)
{
  InfIdleWatch *watch = user_data;
  g_autofree char *program = inf_paths_helper ("infinity-idle");
  g_autoptr (GError) error = NULL;

  watch->restart_timer = 0;
  /* libxcb would log every refused connection. */
  watch->helper = g_subprocess_new (
      G_SUBPROCESS_FLAGS_STDOUT_PIPE | G_SUBPROCESS_FLAGS_STDERR_SILENCE, &error, program, NULL);
  if (!watch->helper)
    {
      if (watch->input_us >= 0)
        g_message ("cannot detect idle time: %s", error->message);
      restart_later (watch);
      return;
    }
  g_autoptr (GDataInputStream) lines
      = g_data_input_stream_new (g_subprocess_get_stdout_pipe (watch->helper));
  g_data_input_stream_read_line_async (lines, G_PRIORITY_DEFAULT, watch->cancellable, on_line,
                                       watch);
}

/**
 * inf_idle_watch_new:
 * @on_reading: called every few seconds, from the main loop
 *
 * Returns: (transfer full): a watch. The machine counts as in use until the first reading
 */
InfIdleWatch *
inf_idle_watch_new (InfIdleFunc on_reading, gpointer user_data)
{
  InfIdleWatch *watch = g_new (InfIdleWatch, 1);

  *watch = (InfIdleWatch){ g_cancellable_new (), .source = INF_IDLE_SOURCE_PENDING,
                           .input_us = g_get_monotonic_time (), .on_reading = on_reading,
                           .user_data = user_data };
  start_helper (watch);
  return watch;
}

void
inf_idle_watch_free (InfIdleWatch *watch)
{
  if (!watch)
    return;
  g_cancellable_cancel (watch->cancellable);
  g_object_unref (watch->cancellable);
  g_clear_handle_id (&watch->restart_timer, g_source_remove);
  stop_helper (watch);
  g_free (watch);
}

static gboolean
is_terminal (const char *name)
{
  return g_str_has_prefix (name, "tty") && g_ascii_isdigit (name[3]);
}

/* A terminal's access time is the time of its last input; see tty(4) and w(1). */
static gint64
latest_use_unix_s (const char *dir_path, gboolean (*matches) (const char *name))
{
  g_autoptr (GDir) dir = g_dir_open (dir_path, 0, NULL);
  gint64 latest = -1;
  const char *name;

  while (dir && (name = g_dir_read_name (dir)))
    {
      g_autofree char *path = g_build_filename (dir_path, name, NULL);
      GStatBuf info;
      if (matches && !matches (name))
        continue;
      if (!matches && !g_ascii_isdigit (*name))
        continue;
      if (g_stat (path, &info) == 0)
        latest = MAX (latest, (gint64)info.st_atime);
    }
  return latest;
}

/**
 * inf_terminals_idle_s:
 * @dev_dir: normally "/dev"
 *
 * Returns: the seconds since the last input on any terminal, or -1 if there are no terminals
 */
gint64
inf_terminals_idle_s (const char *dev_dir, gint64 now_unix_s)
{
  g_autofree char *pts = g_build_filename (dev_dir, "pts", NULL);
  gint64 latest = MAX (latest_use_unix_s (dev_dir, is_terminal), latest_use_unix_s (pts, NULL));

  return latest < 0 ? -1 : MAX (now_unix_s - latest, 0);
}

/**
 * inf_idle_watch_get_idle_s:
 * @watch: (nullable): without a watch, the time is unknown
 * @ret_source: (out) (transfer none): see #InfSensorsView; valid until the main loop runs
 *
 * Returns: the seconds since the last input on a desktop or terminal, or -1 if unknown
 */
gint64
inf_idle_watch_get_idle_s (InfIdleWatch *watch, const char **ret_source)
{
  *ret_source = "";
  if (!watch || watch->input_us < 0)
    return -1;
  gint64 terminals_s = inf_terminals_idle_s ("/dev", g_get_real_time () / G_USEC_PER_SEC);
  gint64 desktops_s = MAX (g_get_monotonic_time () - watch->input_us, 0) / G_USEC_PER_SEC;
  if (terminals_s < 0 && g_str_equal (watch->source, "terminals"))
    return -1;
  *ret_source = watch->source;
  return terminals_s < 0 ? desktops_s : MIN (desktops_s, terminals_s);
}
