#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "daemon/inf-node-export.h"
#include "inf-dbus.h"

/* This file stores no passphrases. A passphrase is in memory twice: in the D-Bus message, which
 * GDBus frees without wiping, and in the node's own copy, which is wiped after use. */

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
on_done (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_identity_finish (INF_IDENTITY (source), result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_register (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation, const char *name,
                 const char *passphrase, InfNode *node)
{
  inf_identity_register_async (inf_node_get_account (node)->identity, name, passphrase, on_done,
                               invocation);
  return TRUE;
}

/* Reads the boolean option @name. Any other option or type is an error. */
static gboolean
take_option (GDBusMethodInvocation *invocation, GVariant *options, const char *name,
             gboolean *ret_value)
{
  GVariantIter iter;
  const char *key;
  GVariant *value;

  *ret_value = FALSE;
  g_variant_iter_init (&iter, options);
  while (g_variant_iter_next (&iter, "{&sv}", &key, &value))
    {
      g_autoptr (GVariant) owned = value;
      if (g_str_equal (key, name) && g_variant_is_of_type (owned, G_VARIANT_TYPE_BOOLEAN))
        {
          *ret_value = g_variant_get_boolean (owned);
          continue;
        }
      g_dbus_method_invocation_return_error (invocation, INF_ERROR, INF_ERROR_INVALID,
                                             "unknown option '%s' of type %s", key,
                                             g_variant_get_type_string (owned));
      return FALSE;
    }
  return TRUE;
}

static gboolean
handle_unlock (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation,
               const char *passphrase, GVariant *options, InfNode *node)
{
  gboolean reclaims;

  if (take_option (invocation, options, "reclaim", &reclaims))
    inf_identity_unlock_async (inf_node_get_account (node)->identity, passphrase, reclaims, on_done,
                               invocation);
  return TRUE;
}

static void
on_locked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;

  if (inf_connector_finish (result, &error))
    g_dbus_method_invocation_return_value (invocation, NULL);
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_lock (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation, const char *mode,
             InfNode *node)
{
  inf_connector_lock_async (inf_node_get_connector (node), mode, on_locked, invocation);
  return TRUE;
}

static gboolean
handle_change (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation,
               const char *old_passphrase, const char *new_passphrase, InfNode *node)
{
  inf_identity_change_passphrase_async (inf_node_get_account (node)->identity, old_passphrase,
                                        new_passphrase, on_done, invocation);
  return TRUE;
}

static void
on_exported (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;
  g_autoptr (GBytes) data = inf_node_export_finish (INF_NODE (source), result, &error);

  if (data)
    inf_dbus_identity1_complete_export (NULL, invocation, inf_wire_variant_from_bytes (data));
  else
    g_dbus_method_invocation_take_error (invocation, error);
}

static gboolean
handle_export (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation,
               const char *passphrase, GVariant *options, InfNode *node)
{
  gboolean moves;

  if (take_option (invocation, options, "move", &moves))
    inf_node_export_async (node, passphrase, moves, on_exported, invocation);
  return TRUE;
}

static gboolean
handle_import (InfDBusIdentity1 *skeleton, GDBusMethodInvocation *invocation, GVariant *data,
               const char *passphrase, InfNode *node)
{
  g_autoptr (GBytes) bytes = inf_wire_bytes_from_variant (data);

  inf_identity_import_async (inf_node_get_account (node)->identity, bytes, passphrase, on_done,
                             invocation);
  return TRUE;
}

GDBusInterfaceSkeleton *
inf_bus_identity_new (InfNode *node)
{
  InfDBusIdentity1 *skeleton = inf_dbus_identity1_skeleton_new ();
  InfIdentity *identity = inf_node_get_account (node)->identity;

  g_signal_connect (skeleton, "handle-register", G_CALLBACK (handle_register), node);
  g_signal_connect (skeleton, "handle-unlock", G_CALLBACK (handle_unlock), node);
  g_signal_connect (skeleton, "handle-lock", G_CALLBACK (handle_lock), node);
  g_signal_connect (skeleton, "handle-change-passphrase", G_CALLBACK (handle_change), node);
  g_signal_connect (skeleton, "handle-export", G_CALLBACK (handle_export), node);
  g_signal_connect (skeleton, "handle-import", G_CALLBACK (handle_import), node);
  g_signal_connect_object (identity, "changed", G_CALLBACK (export_properties), skeleton, 0);
  export_properties (identity, skeleton);
  return G_DBUS_INTERFACE_SKELETON (skeleton);
}
