#include "daemon/api/bus/inf-bus-views.h"

#include "common/inf-wire.h"
#include "daemon/node/inf-node-export.h"
#include "libinfinity/views/inf-identity-view.h"

/* This file stores no passphrases. A passphrase is in memory in the D-Bus call, which is freed
 * without wiping, and in the node's own copy, which is wiped after use. */

static void
export_properties (InfIdentity *identity, gpointer user_data)
{
  InfDBusIdentity1 *skeleton = user_data;
  g_autofree char *id = inf_identity_dup_peer_id_text (identity);

  inf_dbus_identity1_set_state (skeleton,
                                inf_identity_state_to_text (inf_identity_get_state (identity)));
  inf_dbus_identity1_set_sealed (skeleton, inf_identity_is_sealed (identity));
  inf_dbus_identity1_set_name (skeleton, inf_identity_get_name (identity));
  inf_dbus_identity1_set_peer_id (skeleton, id);
  inf_dbus_identity1_set_failures (skeleton, inf_identity_get_failures (identity));
  inf_dbus_identity1_set_retry_unix (skeleton, inf_identity_get_retry_unix_us (identity));
}

static void
handle_register (InfOp *op, const char *name, const char *passphrase, GError **error)
{
  inf_identity_register_async (op->context, name, passphrase, inf_op_on_done, op);
}

static void
handle_unlock (InfOp *op, const char *passphrase, GVariant *options, GError **error)
{
  InfUnlockOptions read = { 0 };

  if (inf_record_update (&inf_unlock_options_type, &read, options, error))
    inf_identity_unlock_async (op->context, passphrase, read.reclaims, inf_op_on_done, op);
}

static void
handle_lock (InfOp *op, const char *mode, GError **error)
{
  inf_connector_lock_async (inf_node_get_connector (op->node), mode, inf_op_on_done, op);
}

static void
handle_change (InfOp *op, const char *old_passphrase, const char *new_passphrase, GError **error)
{
  inf_identity_change_passphrase_async (op->context, old_passphrase, new_passphrase, inf_op_on_done,
                                        op);
}

static void
on_exported (GObject *source, GAsyncResult *result, gpointer op)
{
  GError *error = NULL;
  g_autoptr (GBytes) data = inf_node_export_finish (INF_NODE (source), result, &error);

  inf_op_return (op, data ? inf_wire_variant_from_bytes (data) : NULL, error);
}

static void
handle_export (InfOp *op, const char *passphrase, GVariant *options, GError **error)
{
  InfExportOptions read = { 0 };

  if (inf_record_update (&inf_export_options_type, &read, options, error))
    inf_node_export_async (op->node, passphrase, read.moves, on_exported, op);
}

static void
handle_import (InfOp *op, GVariant *data, const char *passphrase, GError **error)
{
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (data);

  inf_identity_import_async (op->context, bytes, passphrase, inf_op_on_done, op);
}

static const InfBusMethod methods[] = {
  { "Register", G_CALLBACK (handle_register), INF_BUS_OP },
  { "Unlock", G_CALLBACK (handle_unlock), INF_BUS_OP },
  { "Lock", G_CALLBACK (handle_lock), INF_BUS_OP },
  { "ChangePassphrase", G_CALLBACK (handle_change), INF_BUS_OP },
  { "Export", G_CALLBACK (handle_export), INF_BUS_OP },
  { "Import", G_CALLBACK (handle_import), INF_BUS_OP },
  { NULL },
};

GDBusInterfaceSkeleton *
inf_bus_identity_new (InfNode *node)
{
  InfDBusIdentity1 *skeleton = inf_dbus_identity1_skeleton_new ();
  InfIdentity *identity = inf_node_get_account (node)->identity;

  inf_bus_add_methods (skeleton, methods, node, identity);
  g_signal_connect_object (identity, "changed", G_CALLBACK (export_properties), skeleton, 0);
  export_properties (identity, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
