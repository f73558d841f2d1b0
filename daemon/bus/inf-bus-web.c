#include "daemon/bus/inf-bus-views.h"

#include "inf-dbus.h"

static void
export_properties (InfDBusWeb1 *skeleton, InfWeb *web)
{
  inf_dbus_web1_set_address (skeleton, inf_web_get_address (web));
  inf_dbus_web1_set_fingerprint (skeleton, inf_web_get_fingerprint (web));
}

static gboolean
handle_create_login (InfDBusWeb1 *skeleton, GDBusMethodInvocation *invocation, InfWeb *web)
{
  g_autofree char *address = inf_web_make_login (web);

  inf_dbus_web1_complete_create_login (skeleton, invocation, address);
  return TRUE;
}

static gboolean
handle_create_token (InfDBusWeb1 *skeleton, GDBusMethodInvocation *invocation, const char *node,
                     InfWeb *web)
{
  GError *error = NULL;
  g_autofree char *token = inf_web_make_token (web, *node ? node : NULL, &error);

  if (token)
    inf_dbus_web1_complete_create_token (skeleton, invocation, token);
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

static gboolean
handle_listen (InfDBusWeb1 *skeleton, GDBusMethodInvocation *invocation, const char *address,
               gboolean is_plain, InfWeb *web)
{
  GError *error = NULL;
  gboolean is_listening = inf_web_listen (web, address, is_plain, &error);

  export_properties (skeleton, web);
  if (is_listening)
    inf_dbus_web1_complete_listen (skeleton, invocation, inf_web_get_address (web),
                                   inf_web_get_fingerprint (web));
  else
    g_dbus_method_invocation_take_error (invocation, error);
  return TRUE;
}

/**
 * inf_bus_web_new:
 * @web: must outlive the skeleton
 *
 * Returns: (transfer full): the org.infinitygrid.Web1 interface
 */
GDBusInterfaceSkeleton *
inf_bus_web_new (InfWeb *web)
{
  InfDBusWeb1 *skeleton = inf_dbus_web1_skeleton_new ();

  g_signal_connect (skeleton, "handle-create-login", G_CALLBACK (handle_create_login), web);
  g_signal_connect (skeleton, "handle-create-token", G_CALLBACK (handle_create_token), web);
  g_signal_connect (skeleton, "handle-listen", G_CALLBACK (handle_listen), web);
  export_properties (skeleton, web);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
