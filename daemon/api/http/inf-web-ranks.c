#include "daemon/api/http/inf-web-private.h"

#include "common/inf-base32.h"

/* Serves the DHT to the ranks of jobs that were submitted from this node. A rank connects
 * to a port of its submitter, and the job network forwards the connection here:
 *
 *   rank ── its host ══ link ══ InfJobNet ── a separate server for that job
 *
 * An untrusted host can thus reach only the DHT, and cannot use up the connections of the
 * owner or of other jobs. The server starts on the first request and ends with the attempt. */

static const InfHttpRoute routes[] = {
  { "GET", "/api/dht", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_keys },
  { "GET", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_entry },
  { "PUT", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, INF_WEB_BYTES_TYPE, inf_web_handle_put,
    .max_body_bytes = INF_DHT_VALUE_MAX_BYTES },
  { "DELETE", "/api/dht/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_handle_delete },
  { NULL },
};

typedef struct
{
  InfWeb web; /* only node, server and key_prefix are set */
  GCancellable *attempt;
  gulong ended_id;
} JobServer;

static void
job_server_free (JobServer *self)
{
  g_clear_signal_handler (&self->ended_id, self->attempt);
  g_object_unref (self->attempt);
  inf_http_server_free (self->web.server);
  g_free (self->web.key_prefix);
  g_free (self);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (JobServer, job_server_free)

static void
on_attempt_ended (GCancellable *attempt, InfWeb *web)
{
  g_hash_table_remove (web->job_servers, attempt);
}

static JobServer *
ensure_server (InfWeb *web, const guint8 *job_id, GCancellable *attempt, GError **error)
{
  JobServer *known = g_hash_table_lookup (web->job_servers, attempt);

  if (known)
    return known;
  g_autofree char *id = inf_base32_encode (job_id, INF_JOB_ID_SIZE_BYTES);
  g_autoptr (JobServer) self = g_new0 (JobServer, 1);
  self->web.node = web->node;
  self->web.key_prefix = g_strdup_printf ("job/%s/", id);
  self->attempt = g_object_ref (attempt);
  self->web.server = inf_http_server_new (NULL, routes, web->key, &self->web, error);
  if (!self->web.server)
    return NULL;
  self->ended_id = g_signal_connect (attempt, "cancelled", G_CALLBACK (on_attempt_ended), web);
  g_hash_table_insert (web->job_servers, attempt, self);
  return g_steal_pointer (&self);
}

static int
connect_rank (const guint8 *job_id, GCancellable *attempt, gpointer web, GError **error)
{
  JobServer *server = ensure_server (web, job_id, attempt, error);

  return server ? inf_http_server_connect (server->web.server, error) : -1;
}

/* Registers the function that connects ranks to their DHT server. This is needed each
 * time the node connects to its grid, because it then creates a new #InfJobNet. */
static void
on_grid_changed (InfNode *node, InfWeb *web)
{
  InfJobContext *context = inf_node_get_context (node);

  if (context)
    inf_job_net_set_dht_func (context->net, connect_rank, web);
}

void
inf_web_start_serving_ranks (InfWeb *web)
{
  web->job_servers = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)job_server_free);
  g_signal_connect (web->node, "grid-changed", G_CALLBACK (on_grid_changed), web);
  on_grid_changed (web->node, web);
}

void
inf_web_stop_serving_ranks (InfWeb *web)
{
  InfJobContext *context = inf_node_get_context (web->node);

  if (context)
    inf_job_net_set_dht_func (context->net, NULL, NULL);
  g_signal_handlers_disconnect_by_func (web->node, on_grid_changed, web);
  g_hash_table_unref (web->job_servers);
}
