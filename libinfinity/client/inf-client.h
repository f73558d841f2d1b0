#pragma once

#include "libinfinity/client/inf-contract.h"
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

gpointer inf_client_get_proxy (InfClient *client, InfContractPart part, GError **error);

GDBusConnection *inf_client_get_connection (InfClient *client);
void inf_client_store_result (GObject *source, GAsyncResult *result, gpointer variable);
gboolean inf_client_wait_closed (InfClient *client, guint timeout_ms);

InfCreditsView inf_client_read_credits (InfDBusCredits1 *credits);
InfConnectionView *inf_client_read_connection (InfDBusNode1 *node);
GPtrArray *inf_client_read_capabilities (InfDBusNode1 *node);
InfJobView *inf_client_fetch_job (InfDBusJobs1 *jobs, const char *name, GError **error);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfClient, inf_client_free)
