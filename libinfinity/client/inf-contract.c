#include "libinfinity/client/inf-contract.h"

#include "common/inf-error.h"
#include "common/inf-paths.h"

/* Long enough for calls that wait for other nodes, such as joining, stopping and cancelling. */
#define CALL_TIMEOUT_MS 120000

static const struct
{
  GType (*get_type) (void);
  const char *name;
} parts[INF_CONTRACT_N_PARTS] = {
  [INF_CONTRACT_NODE] = { inf_dbus_node1_proxy_get_type, "org.infinitygrid.Node1" },
  [INF_CONTRACT_IDENTITY] = { inf_dbus_identity1_proxy_get_type, "org.infinitygrid.Identity1" },
  [INF_CONTRACT_RESOURCES] = { inf_dbus_resources1_proxy_get_type, "org.infinitygrid.Resources1" },
  [INF_CONTRACT_HOST] = { inf_dbus_host1_proxy_get_type, "org.infinitygrid.Host1" },
  [INF_CONTRACT_JOBS] = { inf_dbus_jobs1_proxy_get_type, "org.infinitygrid.Jobs1" },
  [INF_CONTRACT_RESULTS] = { inf_dbus_results1_proxy_get_type, "org.infinitygrid.Results1" },
  [INF_CONTRACT_FILES] = { inf_dbus_files1_proxy_get_type, "org.infinitygrid.Files1" },
  [INF_CONTRACT_COPIES] = { inf_dbus_copies1_proxy_get_type, "org.infinitygrid.Copies1" },
  [INF_CONTRACT_CREDITS] = { inf_dbus_credits1_proxy_get_type, "org.infinitygrid.Credits1" },
  [INF_CONTRACT_DHT] = { inf_dbus_dht1_proxy_get_type, "org.infinitygrid.Dht1" },
  [INF_CONTRACT_WEB] = { inf_dbus_web1_proxy_get_type, "org.infinitygrid.Web1" },
  [INF_CONTRACT_CHAT] = { inf_dbus_chat1_proxy_get_type, "org.infinitygrid.Chat1" },
};

/**
 * inf_contract_dup_socket_path:
 *
 * Returns: (transfer full): the socket path of this user's infinityd
 */
char *
inf_contract_dup_socket_path (void)
{
  g_autofree char *state_dir = inf_paths_state_dir ();

  return inf_paths_socket (state_dir);
}

/**
 * inf_contract_dup_address:
 *
 * Returns: (transfer full): the D-Bus address of this user's infinityd
 */
char *
inf_contract_dup_address (void)
{
  g_autofree char *path = inf_contract_dup_socket_path ();
  g_autofree char *escaped = g_dbus_address_escape_value (path);

  return g_strconcat ("unix:path=", escaped, NULL);
}

/**
 * inf_contract_new_proxy:
 *
 * Returns: (transfer full): a proxy that still needs g_initable_init() or
 *   g_async_initable_init_async(). It reports infinityd's errors in the %INF_ERROR domain.
 */
GDBusProxy *
inf_contract_new_proxy (GDBusConnection *connection, InfContractPart part, GDBusProxyFlags flags)
{
  /* The first use registers the error domain with GDBus. */
  (void)INF_ERROR;
  return g_object_new (parts[part].get_type (), "g-connection", connection, "g-object-path",
                       "/org/infinitygrid", "g-interface-name", parts[part].name, "g-flags", flags,
                       "g-default-timeout", CALL_TIMEOUT_MS, NULL);
}
