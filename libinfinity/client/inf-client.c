#include "libinfinity/client/inf-client.h"

#include "common/inf-autostart.h"
#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-paths.h"
#include "libinfinity/client/inf-contract.h"
#include "libinfinity/client/inf-reply.h"

#include <sys/un.h>

#define BACKLOG_RETRY_US 10000
/* Verifying a result reads all of its output files, which can take a long time. So can a queue
 * of large DHT values on a slow link. */
#define LONG_TIMEOUT_MS (30 * 60 * 1000)

struct _InfClient
{
  GDBusConnection *connection;
  gpointer proxies[INF_CONTRACT_N_PARTS];
};

/* A callback that stores a reference to its result in a variable, for which the caller waits. */
void
inf_client_store_result (GObject *source, GAsyncResult *result, gpointer variable)
{
  *(GAsyncResult **)variable = g_object_ref (result);
}

static gboolean
on_timeout (gpointer user_data)
{
  g_cancellable_cancel (user_data);
  return G_SOURCE_REMOVE;
}

/* Connects asynchronously with a timeout, because a hung daemon can hold the socket without
 * responding. The connection emits "closed" in the main context in which it was created. */
static GDBusConnection *
open_connection (const char *address, guint timeout_ms, GError **error)
{
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  guint timeout = g_timeout_add (timeout_ms, on_timeout, cancellable);
  GDBusConnection *connection;

  while (TRUE)
    {
      g_autoptr (GAsyncResult) result = NULL;

      g_dbus_connection_new_for_address (address, G_DBUS_CONNECTION_FLAGS_AUTHENTICATION_CLIENT,
                                         NULL, cancellable, inf_client_store_result, &result);
      while (!result)
        g_main_context_iteration (NULL, TRUE);
      connection = g_dbus_connection_new_for_address_finish (result, error);
      if (!g_error_matches (*error, G_IO_ERROR, G_IO_ERROR_WOULD_BLOCK))
        break;
      /* The socket's listen backlog is full, so retry. */
      g_clear_error (error);
      g_usleep (BACKLOG_RETRY_US);
    }
  if (!g_cancellable_is_cancelled (cancellable))
    g_source_remove (timeout);
  return connection;
}

static InfClient *
connect_to_socket (const char *socket_path, guint timeout_ms, GError **error)
{
  g_autofree char *address = inf_contract_dup_address ();
  g_autoptr (GError) reason = NULL;
  GDBusConnection *connection = open_connection (address, timeout_ms, &reason);
  InfClient *client;

  if (!connection)
    {
      /* A daemon that was just killed may accept the connection and then close it. */
      gboolean is_absent = g_error_matches (reason, G_IO_ERROR, G_IO_ERROR_NOT_FOUND)
                           || g_error_matches (reason, G_IO_ERROR, G_IO_ERROR_CONNECTION_REFUSED)
                           || g_error_matches (reason, G_IO_ERROR, G_IO_ERROR_CONNECTION_CLOSED);
      if (is_absent)
        g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "infinityd is not listening on '%s'",
                     socket_path);
      else
        g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                     "cannot connect to infinityd at '%s': %s", socket_path,
                     g_error_matches (reason, G_IO_ERROR, G_IO_ERROR_CANCELLED) ? "timed out"
                                                                                : reason->message);
      return NULL;
    }
  client = g_new0 (InfClient, 1);
  client->connection = connection;
  return client;
}

static char *
find_socket (GError **error)
{
  g_autofree char *path = inf_contract_dup_socket_path ();

  if (strlen (path) >= sizeof ((struct sockaddr_un *)0)->sun_path)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                   "the socket path '%s' is too long; set INFINITY_HOME to a shorter path", path);
      return NULL;
    }
  return g_steal_pointer (&path);
}

static gpointer
try_connect (gpointer user_data, GError **error)
{
  return connect_to_socket (user_data, INF_CLIENT_CONNECT_TIMEOUT_MS, error);
}

/**
 * inf_client_connect:
 * @error: %INF_ERROR_UNREACHABLE
 *
 * Connects to this user's infinityd, and starts it if it is not running. The system-wide infinityd
 * is never started here, because systemd manages it.
 *
 * Returns: (transfer full): the connection
 */
InfClient *
inf_client_connect (GError **error)
{
  g_autofree char *path = find_socket (error);
  g_autoptr (GError) reason = NULL;
  InfClient *client;

  if (!path)
    return NULL;
  client = connect_to_socket (path, INF_CLIENT_CONNECT_TIMEOUT_MS, &reason);
  if (client)
    return client;
  if (!inf_error_is_not_found (reason))
    {
      g_propagate_error (error, g_steal_pointer (&reason));
      return NULL;
    }
  if (inf_paths_is_system_node ())
    return inf_client_connect_running (INF_CLIENT_CONNECT_TIMEOUT_MS, error);
  return inf_autostart (try_connect, path, error);
}

/**
 * inf_client_connect_running:
 * @timeout_ms: normally #INF_CLIENT_CONNECT_TIMEOUT_MS
 * @error: %INF_ERROR_UNREACHABLE if infinityd is not running or does not respond
 *
 * Like inf_client_connect(), but never starts the daemon.
 *
 * Returns: (transfer full): the connection
 */
InfClient *
inf_client_connect_running (guint timeout_ms, GError **error)
{
  g_autofree char *path = find_socket (error);
  g_autoptr (GError) reason = NULL;
  InfClient *client;

  if (!path)
    return NULL;
  client = connect_to_socket (path, timeout_ms, &reason);
  if (client)
    return client;
  /* Suggest the system-wide infinityd if its socket exists. Only root and the service's user can
   * see that socket. */
  if (!g_str_has_prefix (path, INF_PATHS_SYSTEM_STATE_DIR) && inf_error_is_not_found (reason)
      && g_file_test (INF_PATHS_SYSTEM_STATE_DIR "/bus", G_FILE_TEST_EXISTS))
    g_set_error_literal (
        error, INF_ERROR, INF_ERROR_UNREACHABLE,
        "infinityd is not running for this user" INF_HINT "to use the system node, run: "
        "sudo -u infinity INFINITY_HOME=" INF_PATHS_SYSTEM_STATE_DIR " infinity …");
  else if (inf_error_is_not_found (reason))
    g_set_error (error, INF_ERROR, INF_ERROR_UNREACHABLE,
                 "Infinity is not running" INF_HINT "start it with '%s'",
                 inf_paths_is_system_node () ? "sudo systemctl start infinity"
                                             : "infinity daemon start");
  else
    g_propagate_error (error, g_steal_pointer (&reason));
  return NULL;
}

void
inf_client_free (InfClient *client)
{
  for (guint i = 0; i < INF_CONTRACT_N_PARTS; i++)
    g_clear_object (&client->proxies[i]);
  g_clear_object (&client->connection);
  g_free (client);
}

/* Creates a proxy on first use, because loading its properties costs a round trip. This function
 * and the getters below return their proxies as (transfer none). They return NULL if @client is
 * NULL, so that one check covers connecting too. */

static gpointer
ensure_proxy (InfClient *client, InfContractPart part, GDBusProxyFlags flags, GError **error)
{
  if (!client)
    return NULL;
  if (client->proxies[part])
    return client->proxies[part];
  g_autoptr (GDBusProxy) proxy = inf_contract_new_proxy (client->connection, part, flags);
  if (!g_initable_init (G_INITABLE (proxy), NULL, error))
    return NULL;
  if (part == INF_CONTRACT_RESULTS || part == INF_CONTRACT_DHT)
    g_dbus_proxy_set_default_timeout (proxy, LONG_TIMEOUT_MS);
  client->proxies[part] = g_steal_pointer (&proxy);
  return client->proxies[part];
}

InfDBusNode1 *
inf_client_get_node (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_NODE, G_DBUS_PROXY_FLAGS_NONE, error);
}

InfDBusIdentity1 *
inf_client_get_identity (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_IDENTITY, G_DBUS_PROXY_FLAGS_NONE, error);
}

InfDBusResources1 *
inf_client_get_resources (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_RESOURCES, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES,
                       error);
}

InfDBusHost1 *
inf_client_get_host (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_HOST, G_DBUS_PROXY_FLAGS_NONE, error);
}

InfDBusJobs1 *
inf_client_get_jobs (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_JOBS, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES, error);
}

InfDBusResults1 *
inf_client_get_results (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_RESULTS, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES,
                       error);
}

InfDBusFiles1 *
inf_client_get_files (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_FILES, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES,
                       error);
}

InfDBusCopies1 *
inf_client_get_copies (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_COPIES, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES,
                       error);
}

InfDBusCredits1 *
inf_client_get_credits (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_CREDITS, G_DBUS_PROXY_FLAGS_NONE, error);
}

InfDBusDht1 *
inf_client_get_dht (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_DHT, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES, error);
}

InfDBusWeb1 *
inf_client_get_web (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_WEB, G_DBUS_PROXY_FLAGS_NONE, error);
}

InfDBusChat1 *
inf_client_get_chat (InfClient *client, GError **error)
{
  return ensure_proxy (client, INF_CONTRACT_CHAT, G_DBUS_PROXY_FLAGS_DO_NOT_LOAD_PROPERTIES, error);
}

GDBusConnection *
inf_client_get_connection (InfClient *client)
{
  return client->connection;
}

static gboolean
set_flag (gpointer user_data)
{
  *(gboolean *)user_data = TRUE;
  return G_SOURCE_REMOVE;
}

/**
 * inf_client_wait_closed:
 *
 * Waits for infinityd to close the connection after it was asked to exit.
 *
 * Returns: %FALSE on timeout
 */
gboolean
inf_client_wait_closed (InfClient *client, guint timeout_ms)
{
  gboolean is_late = FALSE;
  guint timeout = g_timeout_add (timeout_ms, set_flag, &is_late);

  /* "closed" is emitted in this context, so it wakes up the iteration. */
  while (!g_dbus_connection_is_closed (client->connection) && !is_late)
    g_main_context_iteration (NULL, TRUE);
  if (!is_late)
    g_source_remove (timeout);
  return !is_late;
}

/* Returns: the cached properties of @credits */
InfCreditsView
inf_client_read_credits (InfDBusCredits1 *credits)
{
  InfCreditsView view = { 0 };

  g_object_get (credits, "balance", &view.balance, "rate", &view.rate, "available", &view.available,
                "escrowed", &view.escrowed, "earned", &view.earned, "paid", &view.paid, "allowance",
                &view.allowance, "next-allowance-unix", &view.next_allowance_unix, NULL);
  return view;
}

/* Returns: (transfer full): the cached Node1.StateDetail, with defaults for what it lacks */
InfConnectionView *
inf_client_read_connection (InfDBusNode1 *node)
{
  InfConnectionView *view = inf_record_new (&inf_connection_view_type);
  GVariant *detail = inf_dbus_node1_get_state_detail (node);
  g_autoptr (GError) error = NULL;

  if (detail && !inf_record_update (&inf_connection_view_type, view, detail, &error))
    inf_reply_report (error);
  return view;
}

/* Returns: (transfer full) (nullable): %NULL if the node is disconnected, or @value is invalid */
static InfStandbyView *
decode_standby (GVariant *value)
{
  if (!value || g_variant_n_children (value) == 0)
    return NULL;
  return inf_reply_decode (&inf_standby_view_type, value);
}

/* Returns: (transfer full) (nullable): the cached Node1.Standby; %NULL while disconnected */
InfStandbyView *
inf_client_read_standby (InfDBusNode1 *node)
{
  return decode_standby (inf_dbus_node1_get_standby (node));
}

/* Returns: (transfer full) (nullable): the current state of the standby. It is %NULL while the node
 *   is disconnected, and if the call fails, because it only adds to a command's output. */
InfStandbyView *
inf_client_fetch_standby (InfDBusJobs1 *jobs)
{
  g_autoptr (GVariant) value = NULL;

  inf_dbus_jobs1_call_get_standby_sync (jobs, &value, NULL, NULL);
  return decode_standby (value);
}

/* Returns: (transfer full) (element-type InfGuestView): the cached Host1.HeldJobs */
GPtrArray *
inf_client_read_guests (InfDBusHost1 *host)
{
  GVariant *value = inf_dbus_host1_get_held_jobs (host);
  GPtrArray *guests = value ? inf_reply_decode_list (&inf_guest_view_type, value) : NULL;

  return guests ? guests : inf_record_list_new ();
}

/* Returns: (transfer full) (nullable) (element-type InfCapabilityView): the cached property */
GPtrArray *
inf_client_read_capabilities (InfDBusNode1 *node)
{
  GVariant *list = inf_dbus_node1_get_capabilities (node);

  return list ? inf_reply_decode_list (&inf_capability_view_type, list) : NULL;
}

/**
 * inf_client_fetch_job:
 * @name: a job name or id prefix
 * @error: from Jobs1.Get, or #INF_ERROR_INVALID for a malformed reply
 *
 * Returns: (transfer full) (nullable): the job. The call blocks.
 */
InfJobView *
inf_client_fetch_job (InfDBusJobs1 *jobs, const char *name, GError **error)
{
  g_autoptr (GVariant) reply = NULL;

  if (!inf_dbus_jobs1_call_get_sync (jobs, name, &reply, NULL, error))
    return NULL;
  return inf_record_from_variant (&inf_job_view_type, reply, error);
}
