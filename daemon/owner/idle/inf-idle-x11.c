#include "daemon/owner/idle/inf-idle-sources.h"

#include <xcb/screensaver.h>

G_DEFINE_AUTOPTR_CLEANUP_FUNC (xcb_connection_t, xcb_disconnect)

/* Queries the MIT-SCREEN-SAVER extension of $DISPLAY. */
gint64
inf_x11_query_input (void)
{
  const char *display = g_getenv ("DISPLAY");

  /* A display with a host name, as ssh forwards it, belongs to another machine. */
  if (!display || *display != ':')
    return INF_INPUT_NO_SERVER;
  g_autoptr (xcb_connection_t) connection = xcb_connect (display, NULL);
  if (xcb_connection_has_error (connection))
    {
      /* The variable remains set after a logout, unlike the socket. */
      g_autofree char *socket = g_strdup_printf ("/tmp/.X11-unix/X%d", atoi (display + 1));
      return g_file_test (socket, G_FILE_TEST_EXISTS) ? INF_INPUT_UNKNOWN : INF_INPUT_NO_SERVER;
    }
  xcb_window_t root = xcb_setup_roots_iterator (xcb_get_setup (connection)).data->root;
  g_autofree xcb_screensaver_query_info_reply_t *info = xcb_screensaver_query_info_reply (
      connection, xcb_screensaver_query_info (connection, root), NULL);
  return info ? inf_input_time_from_idle_ms (info->ms_since_user_input) : INF_INPUT_UNKNOWN;
}
