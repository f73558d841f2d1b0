#include "daemon/owner/idle/inf-idle-sources.h"

#include <unistd.h>

#define LOGIND "org.freedesktop.login1"
#define SESSION LOGIND ".Session"
#define SYSTEMD "org.freedesktop.systemd1"
#define MUTTER "org.gnome.Mutter.IdleMonitor"

G_DEFINE_AUTOPTR_CLEANUP_FUNC (sd_bus_message, sd_bus_message_unref)

/* Avoids calls that would make the bus try to start a service on every poll. @bus may be NULL. */
static gboolean
is_running (sd_bus *bus, const char *name)
{
  return bus
         && sd_bus_call_method (bus, "org.freedesktop.DBus", "/org/freedesktop/DBus",
                                "org.freedesktop.DBus", "GetNameOwner", NULL, NULL, "s", name)
                >= 0;
}

/* Desktops publish these variables to the systemd user instance, possibly after infinityd has
 * started. */
void
inf_import_display_variables (sd_bus *user_bus)
{
  static const char *const names[] = { "DISPLAY", "XAUTHORITY", "WAYLAND_DISPLAY" };
  g_auto (GStrv) variables = NULL;

  if (is_running (user_bus, SYSTEMD))
    sd_bus_get_property_strv (user_bus, SYSTEMD, "/org/freedesktop/systemd1", SYSTEMD ".Manager",
                              "Environment", NULL, &variables);
  for (guint i = 0; i < G_N_ELEMENTS (names); i++)
    {
      const char *value = g_environ_getenv (variables, names[i]);
      if (value)
        g_setenv (names[i], value, TRUE);
    }
}

gint64
inf_gnome_query_input (sd_bus *user_bus)
{
  g_autoptr (sd_bus_message) reply = NULL;
  guint64 idle_ms;

  if (!is_running (user_bus, MUTTER))
    return INF_INPUT_NO_SERVER;
  if (sd_bus_call_method (user_bus, MUTTER, "/org/gnome/Mutter/IdleMonitor/Core", MUTTER,
                          "GetIdletime", NULL, &reply, "")
          < 0
      || sd_bus_message_read (reply, "t", &idle_ms) <= 0)
    return INF_INPUT_UNKNOWN;
  return inf_input_time_from_idle_ms (idle_ms);
}

static gboolean
has_flag (sd_bus *bus, const char *session, const char *name)
{
  int value = FALSE;

  sd_bus_get_property_trivial (bus, LOGIND, session, SESSION, name, NULL, 'b', &value);
  return value;
}

static gboolean
has_text (sd_bus *bus, const char *session, const char *name, const char *prefix)
{
  g_autofree char *value = NULL;

  return sd_bus_get_property_string (bus, LOGIND, session, SESSION, name, NULL, &value) >= 0
         && g_str_has_prefix (value, prefix);
}

static gint64
query_session (sd_bus *bus, const char *session)
{
  guint64 since_us = 0;

  /* Nobody works in a login screen, or in a desktop that is locked or in the background. */
  if (!(has_text (bus, session, "Type", "wayland") || has_text (bus, session, "Type", "x11"))
      || !has_text (bus, session, "Class", "user") || !has_text (bus, session, "State", "active")
      || has_flag (bus, session, "LockedHint"))
    return 0;
  gboolean is_idle = has_flag (bus, session, "IdleHint");
  sd_bus_get_property_trivial (bus, LOGIND, session, SESSION, "IdleSinceHintMonotonic", NULL, 't',
                               &since_us);
  if (since_us == 0) /* the desktop has never set the hint, and perhaps never will */
    return INF_INPUT_UNKNOWN;
  return is_idle ? (gint64)since_us : g_get_monotonic_time ();
}

/**
 * inf_logind_query_input:
 * @knows_own_desktop: whether to skip this user's sessions
 *
 * Queries the graphical sessions of all users. A desktop sets its idle hint some minutes after the
 * last input.
 *
 * Returns: as for the other queries; 0 if no desktop is in use
 */
gint64
inf_logind_query_input (sd_bus *system_bus, gboolean knows_own_desktop)
{
  g_autoptr (sd_bus_message) reply = NULL;
  const char *session;
  gint64 latest_us = 0;
  guint32 uid;

  if (!is_running (system_bus, LOGIND))
    return INF_INPUT_NO_SERVER;
  if (sd_bus_call_method (system_bus, LOGIND, "/org/freedesktop/login1", LOGIND ".Manager",
                          "ListSessions", NULL, &reply, "")
          < 0
      || sd_bus_message_enter_container (reply, 'a', "(susso)") < 0)
    return INF_INPUT_UNKNOWN;
  while (sd_bus_message_read (reply, "(susso)", NULL, &uid, NULL, NULL, &session) > 0)
    {
      if (knows_own_desktop && uid == getuid ())
        continue;
      gint64 input_us = query_session (system_bus, session);
      if (input_us == INF_INPUT_UNKNOWN)
        return INF_INPUT_UNKNOWN;
      latest_us = MAX (latest_us, input_us);
    }
  return latest_us;
}
