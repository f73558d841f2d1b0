#include "daemon/http/inf-web-private.h"

#include "common/inf-base32.h"

/* The table for the ranks of jobs that were submitted here. They connect to a port of their
 * launcher, and the job network brings that to this node:
 *
 *   rank ── its host ══ link ══ InfJobNet ── a server for that job alone
 *
 * So a host, whom nobody trusts, is served nothing but the table, and takes no connections from
 * the owner or from other jobs. A server is made when a rank first asks, and ends with the attempt.
 */

static const InfHttpRoute routes[] = {
  { "GET", "/api/table/keys", INF_WEB_CALLER_OWNER, NULL, inf_web_answer_keys },
  { "GET", "/api/table/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_answer_entry },
  { "PUT", "/api/table/{+key}", INF_WEB_CALLER_OWNER, INF_WEB_BYTES_TYPE, inf_web_answer_putting,
    .max_body_bytes = INF_DHT_VALUE_MAX_BYTES },
  { "DELETE", "/api/table/{+key}", INF_WEB_CALLER_OWNER, NULL, inf_web_answer_deleting },
  { NULL },
};

typedef struct
{
  InfWeb web; /* its node, server and key prefix */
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

/* Each time that the node connects, it has another job network. */
static void
on_grid_changed (InfNode *node, InfWeb *web)
{
  InfJobContext *context = inf_node_get_context (node);

  if (context)
    inf_job_net_set_table_func (context->net, connect_rank, web);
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
    inf_job_net_set_table_func (context->net, NULL, NULL);
  g_signal_handlers_disconnect_by_func (web->node, on_grid_changed, web);
  g_hash_table_unref (web->job_servers);
}
