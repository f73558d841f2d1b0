#include "daemon/http/inf-http-body.h"
#include "daemon/http/inf-web-private.h"

#include "common/inf-error.h"
#include "daemon/views/inf-views.h"
#include "discovery/identity/inf-name.h"
#include "discovery/registry/inf-registry-messages.h"

#include <string.h>

/* The routes under /api/supernode/, which let guests (programs that do not run Infinity) share
 * and search for files. Every member serves these routes. A node without a search index forwards
 * the queries to the supernodes, the nodes that keep one. */

static gboolean
is_live (const InfPeerInfo *info)
{
  return info->is_self || info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT;
}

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
inf_web_handle_register (InfHttpCall *call, gpointer user_data)
{
  InfWeb *web = user_data;
  JsonObject *object = inf_http_call_get_object (call);
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autoptr (InfRegistration) request = NULL;
  const char *name;
  g_autofree char *address = NULL;
  g_autoptr (GPtrArray) resources = NULL;
  GError *error = NULL;

  if (!inf_view_require_grid (web->node, &error)
      || !(request = inf_record_json_read (&inf_registration_type, object, &error))
      || !(name = read_name (call, request, &error))
      || !(address = inf_guests_make_address (request->location,
                                              inf_http_call_get_remote_address (call), &error))
      || !(resources = list_resources (request))
      || !inf_guests_register (web->guests, name, address, resources, &error))
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  g_variant_dict_insert (&dict, "name", "s", name);
  g_variant_dict_insert (&dict, "address", "s", address);
  g_variant_dict_insert (&dict, "resources", "u", resources->len);
  inf_http_call_respond (call, 200, g_variant_dict_end (&dict));
}

/* A search for shared files. A result must match all criteria that are given: one of the hashes,
 * the file name prefix, and the node name. */
typedef struct
{
  InfHttpCall *call;
  char **hashes;
  const char *file_name;
  const char *node_name;
} Search;

static void
search_free (Search *search)
{
  g_strfreev (search->hashes);
  g_free (search);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Search, search_free)

static gboolean
is_wanted (const Search *search, const InfSearchMatch *finding)
{
  const InfResource *resource = finding->resource;
  const char *node = *resource->address ? resource->guest : finding->peer->name;
  gboolean has_hash = !search->hashes[0];

  for (char **hash = search->hashes; *hash && !has_hash; hash++)
    has_hash = inf_resource_has_hash (resource, *hash);
  return has_hash && (!search->file_name || inf_resource_has_name (resource, search->file_name))
         && (!search->node_name || g_str_equal (node, search->node_name));
}

static void
send_findings (Search *search, GPtrArray *findings, gboolean has_more)
{
  g_autoptr (GPtrArray) wanted = g_ptr_array_new ();

  for (guint i = 0; i < findings->len; i++)
    if (is_wanted (search, findings->pdata[i]))
      g_ptr_array_add (wanted, findings->pdata[i]);
  inf_http_call_set_header (search->call, "X-Has-More", has_more ? "true" : "false");
  inf_http_call_respond (search->call, 200, inf_view_list_findings (wanted));
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Search) search = user_data;
  GError *error = NULL;
  gboolean has_more;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings)
    send_findings (search, findings, has_more);
  else
    inf_http_call_respond_error (search->call, error);
}

/* Returns new search terms that select the files shared by the members named @name. If no live
 * member has that name, the terms select the files of the HTTP guest with that name. */
static char **
name_node (InfNode *node, const char *name)
{
  g_autoptr (GPtrArray) members = inf_gossip_list (inf_node_get_gossip (node));
  GPtrArray *terms = g_ptr_array_new ();

  for (guint i = 0; i < members->len && terms->len < INF_SEARCH_MAX_TERMS; i++)
    {
      const InfPeerInfo *member = members->pdata[i];
      if (!g_str_equal (member->name, name) || !is_live (member))
        continue;
      g_autofree char *id = inf_peer_id_to_text (&member->id);
      g_ptr_array_add (terms, g_strconcat (INF_TERM_MEMBER, id, NULL));
    }
  if (terms->len == 0)
    g_ptr_array_add (terms, g_strconcat (INF_TERM_GUEST, name, NULL));
  g_ptr_array_add (terms, NULL);
  return (char **)g_ptr_array_free (terms, FALSE);
}

static gboolean
check_search (const Search *search, GError **error)
{
  InfObjectId first, last;

  if (!search->hashes[0] && !search->file_name && !search->node_name)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "one of the parameters hash_ids, file_name and node_name is required");
      return FALSE;
    }
  if (search->node_name && !inf_name_is_valid (search->node_name))
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID,
                           "node_name is not a valid node name");
      return FALSE;
    }
  for (char **hashes = search->hashes; *hashes; hashes++)
    if (!inf_hash_range (*hashes, &first, &last))
      {
        g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                     "'%s' is not a SHA-256 hash or a prefix of one", *hashes);
        return FALSE;
      }
  return TRUE;
}

/* Starts a search for shared files. Takes ownership of @hashes, which are full SHA-256 hashes or
 * prefixes. */
static void
begin_search (InfHttpCall *call, InfNode *node, char **hashes)
{
  g_autoptr (Search) search = g_new0 (Search, 1);
  GError *error = NULL;

  search->call = call;
  search->hashes = hashes;
  search->file_name = inf_http_call_get_query (call, "file_name");
  search->node_name = inf_http_call_get_query (call, "node_name");
  if (!check_search (search, &error) || !inf_view_require_grid (node, &error))
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  const char *by_name[] = { search->file_name, NULL };
  g_auto (GStrv) terms = hashes[0]            ? g_strdupv (hashes)
                         : !search->file_name ? name_node (node, search->node_name)
                                              : g_strdupv ((char **)by_name);
  inf_registry_search_async (inf_node_get_registry (node), (const char *const *)terms, NULL,
                             on_searched, g_steal_pointer (&search));
}

/* GET /api/supernode/search?hash_ids=…&file_name=…&node_name=… */
void
inf_web_handle_search (InfHttpCall *call, gpointer web)
{
  const char *hashes = inf_http_call_get_query (call, "hash_ids");

  begin_search (call, ((InfWeb *)web)->node, g_strsplit (hashes ? hashes : "", ",", -1));
}

/* GET /api/supernode/search/{hash} */
void
inf_web_handle_search_hash (InfHttpCall *call, gpointer web)
{
  begin_search (call, ((InfWeb *)web)->node, g_strsplit (inf_http_call_get_name (call), ",", -1));
}

static GVariant *
describe_member (const InfPeerInfo *info)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  const char *address = info->addresses && info->addresses[0] ? info->addresses[0] : "";

  g_variant_dict_insert (&dict, "name", "s", info->name);
  g_variant_dict_insert (&dict, "address", "s", address);
  g_variant_dict_insert (&dict, "state", "s",
                         info->is_self ? "alive" : inf_peer_state_to_text (info->state));
  g_variant_dict_insert (&dict, "guest", "b", FALSE);
  g_variant_dict_insert (&dict, "supernode", "b", info->supernode >= INF_SUPERNODE_ELECTED);
  return g_variant_dict_end (&dict);
}

/* GET /api/supernode/alive */
void
inf_web_handle_list_alive (InfHttpCall *call, gpointer user_data)
{
  InfWeb *web = user_data;
  GVariantBuilder builder;
  GError *error = NULL;

  if (!inf_view_require_grid (web->node, &error))
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  g_autoptr (GPtrArray) members = inf_gossip_list (inf_node_get_gossip (web->node));
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < members->len; i++)
    if (is_live (members->pdata[i]))
      g_variant_builder_add_value (&builder, describe_member (members->pdata[i]));
  inf_guests_add_to_list (web->guests, &builder);
  inf_http_call_respond (call, 200, g_variant_builder_end (&builder));
}

typedef struct
{
  InfHttpCall *call;
  InfWeb *web;
} Check;

static void
on_checked (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Check *check = user_data;
  GError *error = NULL;

  if (inf_guests_check_finish (result, &error))
    inf_web_handle_list_alive (check->call, check->web);
  else
    inf_http_call_respond_error (check->call, error);
}

/* POST /api/supernode/alive: checks the health of HTTP guests now. Members need no check,
 * because gossip monitors them continuously. */
void
inf_web_handle_check_alive (InfHttpCall *call, gpointer web)
{
  GError *error = NULL;
  g_autoptr (InfHealthCheck) request
      = inf_record_json_read (&inf_health_check_type, inf_http_call_get_object (call), &error);

  if (!request)
    {
      inf_http_call_respond_error (call, error);
      return;
    }
  Check *check = g_new0 (Check, 1);
  check->call = call;
  check->web = web;
  inf_guests_check_async (((InfWeb *)web)->guests, request->has_name ? request->name : NULL,
                          on_checked, check);
}
