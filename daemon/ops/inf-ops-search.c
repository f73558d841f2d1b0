#include "daemon/ops/inf-ops.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/identity/inf-name.h"
#include "discovery/registry/inf-registry-messages.h"

/* Returns whether a member may still serve its files. */
gboolean
inf_ops_is_live (const InfPeerInfo *info)
{
  return info->is_self || info->state == INF_PEER_ALIVE || info->state == INF_PEER_SUSPECT;
}

static gboolean
matches_any (const InfResource *resource, gboolean (*matches) (const InfResource *, const char *),
             const char *const *terms)
{
  for (guint i = 0; terms[i]; i++)
    if (matches (resource, terms[i]))
      return TRUE;
  return !terms[0];
}

static gboolean
is_wanted (const InfFileFilter *filter, const InfSearchMatch *finding)
{
  const InfResource *resource = finding->resource;
  const char *node = *resource->address ? resource->guest : finding->peer->name;

  return matches_any (resource, inf_resource_has_hash, filter->hashes)
         && matches_any (resource, inf_resource_has_name, filter->names)
         && (!filter->nodes[0] || g_strv_contains (filter->nodes, node));
}

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  GError *error = NULL;
  gboolean has_more = FALSE;
  g_autoptr (GPtrArray) wanted = g_ptr_array_new ();
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  for (guint i = 0; findings && i < findings->len; i++)
    if (!op->data || is_wanted (op->data, findings->pdata[i]))
      g_ptr_array_add (wanted, findings->pdata[i]);
  inf_op_return (op, g_variant_new ("(@aa{sv}b)", inf_view_list_findings (wanted), has_more),
                 error);
}

void
inf_ops_search (InfOp *op, const char *const *terms, GError **error)
{
  if (inf_view_require_grid (op->node, error))
    inf_registry_search_async (inf_node_get_registry (op->node), terms, NULL, on_searched, op);
}

/* Returns new search terms that select the files of the nodes named @names. A name that no live
 * member has selects the HTTP guest with that name. */
static char **
make_node_terms (InfNode *node, const char *const *names)
{
  g_autoptr (GPtrArray) members = inf_gossip_list (inf_node_get_gossip (node));
  GPtrArray *terms = g_ptr_array_new ();

  for (; *names; names++)
    {
      guint n_before = terms->len;
      for (guint i = 0; i < members->len; i++)
        {
          const InfPeerInfo *member = members->pdata[i];
          if (!g_str_equal (member->name, *names) || !inf_ops_is_live (member))
            continue;
          g_autofree char *id = inf_peer_id_to_text (&member->id);
          g_ptr_array_add (terms, g_strconcat (INF_TERM_MEMBER, id, NULL));
        }
      if (terms->len == n_before)
        g_ptr_array_add (terms, g_strconcat (INF_TERM_GUEST, *names, NULL));
    }
  g_ptr_array_add (terms, NULL);
  return (char **)g_ptr_array_free (terms, FALSE);
}

static gboolean
check_filter (const InfFileFilter *filter, GError **error)
{
  InfObjectId first, last;

  if (!filter->hashes[0] && !filter->names[0] && !filter->nodes[0])
    return inf_error_set (error, INF_ERROR_INVALID,
                          "one of the parameters hash_ids, file_name and node_name is required");
  for (const char *const *node = filter->nodes; *node; node++)
    if (!inf_name_is_valid (*node))
      return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not a valid node name", *node);
  for (const char *const *hash = filter->hashes; *hash; hash++)
    if (!inf_hash_range (*hash, &first, &last))
      return inf_error_set (error, INF_ERROR_INVALID,
                            "'%s' is not a SHA-256 hash or a prefix of one", *hash);
  return TRUE;
}

/**
 * inf_ops_search_matching:
 * @filter: has at least one non-empty list. The lists must stay valid until @op returns.
 *
 * Like inf_ops_search(), for the files that match @filter.
 */
void
inf_ops_search_matching (InfOp *op, const InfFileFilter *filter, GError **error)
{
  inf_op_set_data (op, filter, sizeof *filter);
  if (!check_filter (filter, error) || !inf_view_require_grid (op->node, error))
    return;
  g_auto (GStrv) terms = filter->hashes[0]  ? g_strdupv ((char **)filter->hashes)
                         : filter->names[0] ? g_strdupv ((char **)filter->names)
                                            : make_node_terms (op->node, filter->nodes);
  inf_ops_search (op, (const char *const *)terms, error);
}

/* A download whose file has not been resolved to a hash yet. */
typedef struct
{
  InfNode *node;
  const char *file;
  const char *name;
  const char *to;
} Fetch;

/* Resolves @file to a hash. A full hash is used as it is; a name or a hash prefix must match
 * exactly one file in @findings. */
static gboolean
choose_object (GPtrArray *findings, const char *file, InfObjectId *ret_id, GError **error)
{
  const InfResource *found = NULL;
  gboolean is_name = FALSE;

  if (inf_sha256_from_hex (file, ret_id->bytes))
    return TRUE;
  for (guint i = 0; i < findings->len; i++)
    is_name |= g_str_equal (((InfSearchMatch *)findings->pdata[i])->resource->name, file);
  for (guint i = 0; i < findings->len; i++)
    {
      const InfSearchMatch *finding = findings->pdata[i];
      if (is_name ? !g_str_equal (finding->resource->name, file)
                  : !inf_resource_has_hash (finding->resource, file))
        continue;
      if (found && !inf_object_id_equal (&found->id, &finding->resource->id))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "'%s' matches several files; list them with 'infinity files search'",
                              file);
      found = finding->resource;
    }
  if (!found && findings->len > 0)
    return inf_error_set (error, INF_ERROR_NOT_FOUND,
                          "no connected node shares '%s'; did you mean '%s'?", file,
                          ((InfSearchMatch *)findings->pdata[0])->resource->name);
  if (!found)
    return inf_error_set (error, INF_ERROR_NOT_FOUND, "no connected node shares '%s'", file);
  *ret_id = found->id;
  return TRUE;
}

/* Checks that a grid member has the file. Fails if only guests (outside programs that registered
 * over HTTP) have it, because the node can download only from members. */
static gboolean
has_member (GPtrArray *findings, const InfObjectId *id, GError **error)
{
  const InfResource *on_guest = NULL;

  for (guint i = 0; i < findings->len; i++)
    {
      const InfSearchMatch *finding = findings->pdata[i];
      if (!inf_object_id_equal (&finding->resource->id, id))
        continue;
      if (!*finding->resource->address)
        return TRUE;
      on_guest = finding->resource;
    }
  if (!on_guest)
    return TRUE;
  return inf_error_set (error, INF_ERROR_NOT_FOUND,
                        "cannot download this file: only the HTTP guest '%s' at %s has it",
                        on_guest->guest, on_guest->address);
}

/* Returns the destination path. Inside a folder, the file gets the requested name, else its name
 * on the nearest peer, else its hash. */
static char *
choose_path (const Fetch *fetch, GPtrArray *findings, const InfObjectId *id)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  const char *name = fetch->name;

  if (!g_file_test (fetch->to, G_FILE_TEST_IS_DIR))
    return *fetch->to ? g_strdup (fetch->to) : NULL;
  for (guint i = 0; i < findings->len && !*fetch->name; i++)
    {
      const InfResource *resource = ((InfSearchMatch *)findings->pdata[i])->resource;
      if (inf_object_id_equal (&resource->id, id)
          && (!*name || g_str_equal (resource->name, fetch->file)))
        name = resource->name;
    }
  return g_build_filename (fetch->to, inf_file_name_is_safe (name) ? name : hex, NULL);
}

/* Returns the name under which to list the downloaded file. A peer can share the same content
 * under several names, so prefer the name that the user asked for. "" means that a file that
 * this node already has keeps its name, and a new file gets the name that the sending peer uses. */
static const char *
choose_name (const Fetch *fetch, GPtrArray *findings, const InfObjectId *id)
{
  if (*fetch->name || inf_owner_files_lookup (inf_node_get_storage (fetch->node)->owner_files, id))
    return fetch->name;
  for (guint i = 0; i < findings->len; i++)
    if (g_str_equal (((InfSearchMatch *)findings->pdata[i])->resource->name, fetch->file))
      return fetch->file;
  return "";
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const Fetch *fetch = op->data;
  InfTransferQueue *transfers = inf_node_get_storage (fetch->node)->transfers;
  const InfTransfer *transfer = NULL;
  g_autoptr (GHashTable) sources = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);
  GError *error = NULL;
  gboolean has_more;
  InfObjectId id;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings && choose_object (findings, fetch->file, &id, &error)
      && has_member (findings, &id, &error))
    {
      g_autofree char *to = choose_path (fetch, findings, &id);
      transfer = inf_transfer_queue_begin (transfers, &id, choose_name (fetch, findings, &id), to,
                                           &error);
    }
  if (!transfer)
    {
      inf_op_return (op, NULL, error);
      return;
    }
  for (guint i = 0; i < findings->len; i++)
    {
      const InfSearchMatch *finding = findings->pdata[i];
      const InfPeerInfo *peer = finding->peer;
      if (peer->is_self || *finding->resource->address
          || !inf_object_id_equal (&finding->resource->id, &id)
          || !g_hash_table_add (sources, (gpointer)&peer->id))
        continue;
      g_autoptr (InfEndpoint) endpoint
          = inf_endpoint_new (&peer->id, (const char *const *)peer->addresses);
      inf_transfer_queue_suggest (transfers, transfer->id,
                                  inf_transfer_peer_new (endpoint, peer->name));
    }
  inf_op_return (op, g_variant_new_printf ("%u", transfer->id), NULL);
}

void
inf_ops_fetch (InfOp *op, const char *file, const char *name, const char *to, GError **error)
{
  const char *terms[] = { file, NULL };

  inf_op_set_data (op, &(Fetch){ op->node, file, name, to }, sizeof (Fetch));
  if (inf_view_require_grid (op->node, error))
    inf_registry_search_async (inf_node_get_registry (op->node), terms, NULL, on_found, op);
}
