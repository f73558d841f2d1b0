#include "daemon/owner/idle/inf-idle-sources.h"

#include "ext-idle-notify-v1.h"

/* ext-idle-notify-v1 has no query. It reports when input stops and resumes, so the connection stays
 * open. A program that inhibits idleness, such as a video player, counts as input. */

#define IDLE_AFTER_MS 1000

typedef struct
{
  struct wl_display *display; /* NULL if not connected */
  struct wl_registry *registry;
  struct wl_seat *seat;
  struct ext_idle_notifier_v1 *notifier;
  struct ext_idle_notification_v1 *notification;
  gint64 idle_since_us; /* 0 while there is input */
} Compositor;

static Compositor compositor;

static void
on_idled (void *data, struct ext_idle_notification_v1 *notification)
{
  compositor.idle_since_us = inf_input_time_from_idle_ms (IDLE_AFTER_MS);
}

static void
on_resumed (void *data, struct ext_idle_notification_v1 *notification)
{
  compositor.idle_since_us = 0;
}

static void
on_global (void *data, struct wl_registry *registry, guint32 name, const char *interface,
           guint32 version)
{
  static const struct ext_idle_notification_v1_listener listener = { on_idled, on_resumed };

  if (!compositor.seat && g_str_equal (interface, wl_seat_interface.name))
    compositor.seat = wl_registry_bind (registry, name, &wl_seat_interface, 1);
  if (!compositor.notifier && g_str_equal (interface, ext_idle_notifier_v1_interface.name))
    compositor.notifier = wl_registry_bind (registry, name, &ext_idle_notifier_v1_interface, 1);
  if (!compositor.seat || !compositor.notifier || compositor.notification)
    return;
  compositor.notification = ext_idle_notifier_v1_get_idle_notification (
      compositor.notifier, IDLE_AFTER_MS, compositor.seat);
  ext_idle_notification_v1_add_listener (compositor.notification, &listener, NULL);
}

static void
on_global_removed (void *data, struct wl_registry *registry, guint32 name)
{
}

static gboolean
connect_to_compositor (void)
{
  static const struct wl_registry_listener listener = { on_global, on_global_removed };
  /* $WAYLAND_DISPLAY, and the names that compositors choose by default. */
  static const char *const names[] = { NULL, "wayland-0", "wayland-1" };

  for (guint i = 0; i < G_N_ELEMENTS (names) && !compositor.display; i++)
    compositor.display = wl_display_connect (names[i]);
  if (!compositor.display)
    return FALSE;
  compositor.registry = wl_display_get_registry (compositor.display);
  wl_registry_add_listener (compositor.registry, &listener, NULL);
  return TRUE;
}

static void
disconnect (void)
{
  g_clear_pointer (&compositor.notification, ext_idle_notification_v1_destroy);
  g_clear_pointer (&compositor.notifier, ext_idle_notifier_v1_destroy);
  g_clear_pointer (&compositor.seat, wl_seat_destroy);
  wl_registry_destroy (compositor.registry);
  wl_display_disconnect (compositor.display);
  compositor = (Compositor){ 0 };
}

/* The result is late by up to the time since the previous call. */
gint64
inf_wayland_query_input (void)
{
  if (!compositor.display && !connect_to_compositor ())
    return INF_INPUT_NO_SERVER;
  if (wl_display_roundtrip (compositor.display) < 0)
    disconnect ();
  if (!compositor.notification)
    return INF_INPUT_UNKNOWN;
  wl_display_flush (compositor.display);
  return compositor.idle_since_us ?: g_get_monotonic_time ();
}
