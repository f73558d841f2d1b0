#include "daemon/api/http/inf-http-body.h"
#include "daemon/api/http/inf-web-private.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-name.h"

/* The routes under /api/supernode/, which let guests (programs that do not run Infinity) share
 * and search for files. Every member serves these routes. A node without a search index forwards
 * the queries to the supernodes, the nodes that keep one. */

/* Returns the name under which a guest registers. A guest's token contains the only name that it
 * may use. The owner may register any guest, and must supply the name. */
static const char *
read_name (InfHttpCall *call, const InfRegistration *request, GError **error)
{
  const char *own = inf_http_call_get_node (call);
  const char *name = own && !request->has_name ? own : request->name;

  if (own && !g_str_equal (name, own))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "this token is for %s, not for '%s'", own,
                   name);
      return NULL;
    }
  if (!inf_name_is_valid (name))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "invalid node name '%s'", name);
      return NULL;
    }
  return name;
}

static GPtrArray *
list_resources (const InfRegistration *request)
{
  GPtrArray *resources = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);

  for (guint i = 0; i < request->files->len; i++)
    {
      const InfGuestFile *file = request->files->pdata[i];
      InfResource draft = { .name = file->name, .size_bytes = file->size_bytes };

      inf_sha256_from_hex (file->sha256, draft.id.bytes);
      g_ptr_array_add (resources, inf_resource_new (&draft));
    }
  return resources;
}

/* POST /api/supernode/register */
void
inf_web_handle_register (InfHttpCall *call, InfWeb *web, GError **error)
{
  JsonObject *object = inf_http_call_get_object (call);
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (InfRegistration) request = NULL;
  const char *name;
  g_autofree char *address = NULL;
  g_autoptr (GPtrArray) resources = NULL;

  if (!inf_view_require_grid (web->node, error))
    return;
  request = inf_record_json_read (&inf_registration_type, object, error);
  if (!request)
    return;
  name = read_name (call, request, error);
  if (!name)
    return;
  address
      = inf_guests_make_address (request->location, inf_http_call_get_remote_address (call), error);
  if (!address)
    return;
  resources = list_resources (request);
  if (!resources || !inf_guests_register (web->guests, name, address, resources, error))
    return;
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "address", "s", address);
  g_variant_dict_insert (&dict, "resources", "u", resources->len);
  inf_http_call_respond (call, 200, g_variant_dict_end (&dict));
}

static void
send_findings (InfOp *op, GVariant *value)
{
  g_autoptr (GVariant) findings = NULL;
  gboolean has_more;

  g_variant_get (value, "(@aa{sv}b)", &findings, &has_more);
  inf_http_call_set_header (op->call, "X-Has-More", has_more ? "true" : "false");
  inf_http_call_respond (op->call, 200, findings);
}

/* GET /api/supernode/search?hash_ids=…&file_name=…&node_name=… and /api/supernode/search/{hash} */
void
inf_web_handle_search (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, send_findings);
  g_auto (GStrv) parameters = inf_web_dup_hash_ids (call);
  g_autoptr (GStrvBuilder) hashes = g_strv_builder_new ();

  if (inf_http_call_get_name (call))
    g_strv_builder_add (hashes, inf_http_call_get_name (call));
  g_strv_builder_addv (hashes, (const char **)parameters);
  const InfFileFilter filter = {
    .hashes = inf_op_own (op, g_strv_builder_end (hashes), (GDestroyNotify)g_strfreev),
    .names = inf_http_call_get_query_list (call, "file_name"),
    .nodes = inf_http_call_get_query_list (call, "node_name"),
  };
  inf_ops_search_matching (op, &filter, error);
}

static GVariant *
describe_member (const InfPeerInfo *info)
{
  const InfLiveNodeView view = {
    .name = info->name,
    .address = info->addresses ? info->addresses[0] : NULL,
    .state = info->is_self ? "alive" : inf_peer_state_to_text (info->state),
    .is_supernode = info->supernode >= INF_SUPERNODE_ELECTED,
  };

  return inf_record_to_variant (&inf_live_node_view_type, &view);
}

/* GET /api/supernode/alive */
void
inf_web_handle_list_alive (InfHttpCall *call, InfWeb *web, GError **error)
{
  GVariantBuilder builder;

  if (!inf_view_require_grid (web->node, error))
    return;
  g_autoptr (GPtrArray) members = inf_gossip_list (inf_node_get_gossip (web->node));
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < members->len; i++)
    if (inf_ops_is_live (members->pdata[i]))
      g_variant_builder_add_value (&builder, describe_member (members->pdata[i]));
  inf_guests_add_to_list (web->guests, &builder);
  inf_http_call_respond (call, 200, g_variant_builder_end (&builder));
}

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;

  if (inf_guests_check_finish (result, &error))
    inf_web_handle_list_alive (op->call, op->data, &error);
  if (error)
    inf_op_return (op, NULL, error);
}

/* POST /api/supernode/alive: checks the health of HTTP guests now. Members need no check,
 * because gossip monitors them continuously. */
void
inf_web_handle_check_alive (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOp *op = inf_http_call_begin_op (call, web->node, NULL);
  g_autoptr (InfHealthCheck) request
      = inf_record_json_read (&inf_health_check_type, inf_http_call_get_object (call), error);

  op->data = web;
  if (request)
    inf_guests_check_async (web->guests, request->has_name ? request->name : NULL, on_checked, op);
}
