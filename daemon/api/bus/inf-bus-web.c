#include "daemon/api/bus/inf-bus-views.h"

static void
export_properties (InfDBusWeb1 *skeleton, InfWeb *web)
{
  inf_dbus_web1_set_address (skeleton, inf_web_get_address (web));
  inf_dbus_web1_set_fingerprint (skeleton, inf_web_get_fingerprint (web));
}

static void
handle_create_login (InfOp *op, GError **error)
{
  inf_op_return (op, g_variant_new_take_string (inf_web_make_login (op->context)), NULL);
}

static void
handle_create_token (InfOp *op, const char *node, GError **error)
{
  char *token = inf_web_make_token (op->context, *node ? node : NULL, error);

  if (token)
    inf_op_return (op, g_variant_new_take_string (token), NULL);
}

static void
handle_listen (InfOp *op, const char *address, gboolean is_plain, GError **error)
{
  InfWeb *web = op->context;
  gboolean is_listening = inf_web_listen (web, address, is_plain, error);

  export_properties (g_dbus_method_invocation_get_user_data (op->call), web);
  if (is_listening)
    inf_op_return (
        op, g_variant_new ("(ss)", inf_web_get_address (web), inf_web_get_fingerprint (web)), NULL);
}

static const InfBusMethod methods[] = {
  { "CreateLogin", G_CALLBACK (handle_create_login), INF_BUS_OP },
  { "CreateToken", G_CALLBACK (handle_create_token), INF_BUS_OP },
  { "Listen", G_CALLBACK (handle_listen), INF_BUS_OP },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_web_new (InfNode *node, InfWeb *web)
{
  InfDBusWeb1 *skeleton = inf_dbus_web1_skeleton_new ();

  inf_bus_add_methods (skeleton, methods, node, web);
  export_properties (skeleton, web);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
