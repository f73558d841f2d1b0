/* infinity-idle reports to infinityd when a desktop on this machine last had input. It is a
 * separate process because the libraries of display servers block without a timeout.
 *
 * Every two seconds, it prints a line with a source and a time on the monotonic clock, in
 * microseconds. The time is -1 if input cannot be detected. The source is "terminals" if there is
 * neither a desktop nor logind. It exits when its output is closed, or when a server hangs. */

#include "daemon/owner/idle/inf-idle-sources.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#define INTERVAL_S 2
#define TIMEOUT_S 10

typedef struct
{
  const char *source;
  gint64 input_us;
} Reading;

static void
reconnect (sd_bus **bus, int (*open_bus) (sd_bus **))
{
  while (*bus && sd_bus_process (*bus, NULL) > 0)
    ;
  if (*bus && sd_bus_is_open (*bus) > 0)
    return;
  *bus = sd_bus_close_unref (*bus);
  open_bus (bus);
}

static Reading
query_own_desktop (sd_bus *user_bus)
{
  gint64 gnome_us = inf_gnome_query_input (user_bus);

  if (gnome_us >= 0)
    return (Reading){ "gnome", gnome_us };
  inf_import_display_variables (user_bus);
  gint64 wayland_us = inf_wayland_query_input ();
  gint64 x11_us = inf_x11_query_input ();
  if (wayland_us == INF_INPUT_NO_SERVER)
    return (Reading){ "x11", x11_us };
  /* Xwayland sees only the input for its own windows, so it can never prove idleness. Its input
   * still counts, because the compositor may be a window on an X11 desktop. */
  return (Reading){ "wayland", wayland_us < 0 ? wayland_us : MAX (wayland_us, x11_us) };
}

static Reading
query_machine (sd_bus *user_bus, sd_bus *system_bus)
{
  Reading own = query_own_desktop (user_bus);
  Reading logind = { "logind", inf_logind_query_input (system_bus, own.input_us >= 0) };

  if (logind.input_us == INF_INPUT_NO_SERVER)
    return own.input_us == INF_INPUT_NO_SERVER ? (Reading){ "terminals", 0 } : own;
  /* logind takes a compositor that was started from a console for a text session. An X server that
   * refuses the connection is different: it is usually the login screen. */
  if (logind.input_us == 0 && own.input_us == INF_INPUT_UNKNOWN
      && g_str_equal (own.source, "wayland"))
    return own;
  return logind.input_us == INF_INPUT_UNKNOWN || logind.input_us > own.input_us ? logind : own;
}

int
main (void)
{
  g_autofree char *runtime_dir = g_strdup_printf ("/run/user/%u", (guint)getuid ());
  sd_bus *user_bus = NULL, *system_bus = NULL;
  gint64 latest_us = 0;

  g_setenv ("XDG_RUNTIME_DIR", runtime_dir, FALSE);
  signal (SIGALRM, SIG_DFL);
  signal (SIGPIPE, SIG_IGN);
  for (;; sleep (INTERVAL_S))
    {
      alarm (TIMEOUT_S);
      reconnect (&user_bus, sd_bus_open_user);
      reconnect (&system_bus, sd_bus_open_system);
      Reading reading = query_machine (user_bus, system_bus);
      alarm (0);
      /* Remember the input, so that locking the screen or logging out doesn't skip the idle time.
       */
      latest_us
          = reading.input_us < 0 ? g_get_monotonic_time () : MAX (latest_us, reading.input_us);
      if (dprintf (STDOUT_FILENO, "%s %" G_GINT64_FORMAT "\n", reading.source,
                   reading.input_us < 0 ? -1 : latest_us)
          < 0)
        break;
    }
  sd_bus_close_unref (user_bus);
  sd_bus_close_unref (system_bus);
  return 0;
}
