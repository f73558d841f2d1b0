#pragma once

#include "inf-dbus.h"
#include "libinfinity/views/inf-credits-view.h"
#include "libinfinity/views/inf-job-view.h"
#include "libinfinity/views/inf-node-view.h"

#include <gio/gio.h>

/* infinityd does not accept connections while it starts or syncs a file, which can take many
 * seconds on a busy disk. This is the same as GDBus's timeout for a method call. */
#define INF_CLIENT_CONNECT_TIMEOUT_MS 25000

typedef struct _InfClient InfClient;

InfClient *inf_client_connect (GError **error);
InfClient *inf_client_connect_running (guint timeout_ms, GError **error);
void inf_client_free (InfClient *client);

InfDBusNode1 *inf_client_get_node (InfClient *client, GError **error);
InfDBusIdentity1 *inf_client_get_identity (InfClient *client, GError **error);
InfDBusResources1 *inf_client_get_resources (InfClient *client, GError **error);
InfDBusHost1 *inf_client_get_host (InfClient *client, GError **error);
InfDBusJobs1 *inf_client_get_jobs (InfClient *client, GError **error);
InfDBusResults1 *inf_client_get_results (InfClient *client, GError **error);
InfDBusFiles1 *inf_client_get_files (InfClient *client, GError **error);
InfDBusCopies1 *inf_client_get_copies (InfClient *client, GError **error);
InfDBusCredits1 *inf_client_get_credits (InfClient *client, GError **error);
InfDBusDht1 *inf_client_get_dht (InfClient *client, GError **error);
InfDBusWeb1 *inf_client_get_web (InfClient *client, GError **error);
InfDBusChat1 *inf_client_get_chat (InfClient *client, GError **error);

GDBusConnection *inf_client_get_connection (InfClient *client);
void inf_client_store_result (GObject *source, GAsyncResult *result, gpointer variable);
gboolean inf_client_wait_closed (InfClient *client, guint timeout_ms);

InfCreditsView inf_client_read_credits (InfDBusCredits1 *credits);
InfConnectionView *inf_client_read_connection (InfDBusNode1 *node);
InfStandbyView *inf_client_read_standby (InfDBusNode1 *node);
InfStandbyView *inf_client_fetch_standby (InfDBusJobs1 *jobs);
GPtrArray *inf_client_read_guests (InfDBusHost1 *host);
GPtrArray *inf_client_read_capabilities (InfDBusNode1 *node);
InfJobView *inf_client_fetch_job (InfDBusJobs1 *jobs, const char *name, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfClient, inf_client_free)
