#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "common/inf-hint.h"
#include "common/inf-network-advice.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/identity/inf-name.h"
#include "discovery/identity/inf-node-name.h"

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

/* Returns new search terms that select the files of the nodes with the names or ids @names. A name
 * that matches no member selects the HTTP guest with that name. */
static char **
make_node_terms (InfNode *node, const char *const *names)
{
  GPtrArray *terms = g_ptr_array_new ();
  InfPeerId id;

  for (; *names; names++)
    if (inf_node_name_resolve (inf_node_get_account (node)->membership, *names, &id, NULL))
      {
        g_autofree char *text = inf_peer_id_to_text (&id);
        g_ptr_array_add (terms, g_strconcat (INF_TERM_MEMBER, text, NULL));
      }
    else
      g_ptr_array_add (terms, g_strconcat (INF_TERM_GUEST, *names, NULL));
  g_ptr_array_add (terms, NULL);
  return (char **)g_ptr_array_free (terms, FALSE);
}

static gboolean
check_node_name (InfNode *node, const char *name, GError **error)
{
  g_autoptr (GError) reason = NULL;
  InfPeerId id;

  if (!inf_name_is_valid (name))
    return inf_error_set (error, INF_ERROR_INVALID, "'%s' is not a valid node name", name);
  if (inf_node_name_resolve (inf_node_get_account (node)->membership, name, &id, &reason)
      || inf_error_is_not_found (reason))
    return TRUE;
  g_propagate_error (error, g_steal_pointer (&reason));
  return FALSE;
}

static gboolean
check_filter (InfNode *node, const InfFileFilter *filter, GError **error)
{
  InfObjectId first, last;

  if (!filter->hashes[0] && !filter->names[0] && !filter->nodes[0])
    return inf_error_set (error, INF_ERROR_INVALID,
                          "one of the parameters hash_ids, file_name and node_name is required");
  for (const char *const *name = filter->nodes; *name; name++)
    if (!check_node_name (node, *name, error))
      return FALSE;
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
  if (!check_filter (op->node, filter, error) || !inf_view_require_grid (op->node, error))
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

/* Resolves @file to a hash. A full hash is used as it is. A hash prefix, or a name with any number
 * of its folders, must match exactly one file in @findings. */
static gboolean
choose_object (GPtrArray *findings, const char *file, InfObjectId *ret_id, GError **error)
{
  const InfResource *found = NULL;
  gboolean is_name = FALSE;

  if (inf_sha256_from_hex (file, ret_id->bytes))
    return TRUE;
  for (guint i = 0; i < findings->len; i++)
    is_name
        |= inf_file_path_ends_with (((InfSearchMatch *)findings->pdata[i])->resource->name, file);
  for (guint i = 0; i < findings->len; i++)
    {
      const InfSearchMatch *finding = findings->pdata[i];
      if (is_name ? !inf_file_path_ends_with (finding->resource->name, file)
                  : !inf_resource_has_hash (finding->resource, file))
        continue;
      if (found && !inf_object_id_equal (&found->id, &finding->resource->id))
        return inf_error_set (error, INF_ERROR_INVALID,
                              "'%s' matches several files; give a folder or a hash" INF_HINT
                              "list them with 'infinity files search'",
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
          && (!*name || inf_file_path_ends_with (resource->name, fetch->file)))
        name = inf_file_path_get_name (resource->name);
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
    if (inf_file_path_ends_with (((InfSearchMatch *)findings->pdata[i])->resource->name,
                                 fetch->file))
      return inf_file_path_get_name (fetch->file);
  return "";
}

/* Fails with the file's URL if only guests have the file @id. A node never downloads from a guest,
 * whose address is another node's claim and could point into this node's own network. */
static gboolean
check_not_only_on_guests (GPtrArray *findings, const InfObjectId *id, GError **error)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  const InfResource *nearest = NULL;

  for (guint i = 0; i < findings->len; i++)
    {
      const InfResource *resource = ((InfSearchMatch *)findings->pdata[i])->resource;

      if (!inf_object_id_equal (&resource->id, id))
        continue;
      if (!*resource->address)
        return TRUE;
      nearest = nearest ?: resource;
    }
  if (!nearest)
    return TRUE;
  /* The URL may be pasted into a shell. */
  g_autofree char *address = g_uri_escape_string (nearest->address, ":[]", FALSE);
  return inf_error_set (error, INF_ERROR_NOT_FOUND,
                        "no node shares this file; download it from the guest '%s' at "
                        "http://%s/api/node/resources/%s",
                        nearest->guest, address, hex);
}

/* Suggests each member in @findings that has the file @id as a source for @transfer. */
static void
suggest_sources (InfTransferQueue *transfers, guint transfer, GPtrArray *findings,
                 const InfObjectId *id)
{
  g_autoptr (GHashTable) seen = g_hash_table_new (inf_peer_id_hash, inf_peer_id_equal);

  for (guint i = 0; i < findings->len; i++)
    {
      const InfResource *resource = ((InfSearchMatch *)findings->pdata[i])->resource;
      const InfPeerInfo *peer = ((InfSearchMatch *)findings->pdata[i])->peer;

      if (inf_object_id_equal (&resource->id, id) && !*resource->address && !peer->is_self
          && g_hash_table_add (seen, (gpointer)&peer->id))
        inf_transfer_queue_suggest (transfers, transfer,
                                    inf_transfer_peer_new (&peer->id, peer->name));
    }
}

/* A peer that has never replied to this node, or seldom does, has probably missed the search. */
static void
mention_unreached_peer (InfNode *node, GError *error)
{
  InfGossip *gossip = inf_node_get_gossip (node);
  g_autoptr (GPtrArray) peers = gossip ? inf_gossip_list (gossip) : NULL;

  for (guint i = 0; peers && i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      gboolean was_tried
          = peer->state == INF_PEER_SUSPECT || peer->state == INF_PEER_DEAD
            || (peer->state == INF_PEER_ALIVE && peer->loss_permille != INF_LOSS_UNKNOWN);

      if (peer->is_self || !was_tried
          || (peer->last_seen_us != 0
              && (peer->state != INF_PEER_ALIVE || peer->loss_permille < 500)))
        continue;
      inf_set_string (&error->message,
                      g_strdup_printf (
                          "%s, but this node cannot reach %s; " INF_NETWORK_ADVICE INF_NETWORK_HINT,
                          error->message, peer->name));
      return;
    }
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const Fetch *fetch = op->data;
  InfTransferQueue *transfers = inf_node_get_storage (fetch->node)->transfers;
  const InfTransfer *transfer = NULL;
  GError *error = NULL;
  gboolean has_more;
  InfObjectId id;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings && choose_object (findings, fetch->file, &id, &error)
      && check_not_only_on_guests (findings, &id, &error))
    {
      g_autofree char *to = choose_path (fetch, findings, &id);
      transfer = inf_transfer_queue_begin (transfers, &id, choose_name (fetch, findings, &id), to,
                                           &error);
    }
  if (!transfer)
    {
      if (findings && findings->len == 0 && inf_error_is_not_found (error))
        mention_unreached_peer (fetch->node, error);
      inf_op_return (op, NULL, error);
      return;
    }
  suggest_sources (transfers, transfer->id, findings, &id);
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

typedef struct
{
  InfObjectId id;
  gboolean is_cached;
  guint transfer;
} ClientFetch;

static gboolean
on_client_left (GCancellable *cancellable, gpointer user_data)
{
  InfOp *op = user_data;

  inf_transfer_queue_cancel (inf_node_get_storage (op->node)->transfers,
                             ((ClientFetch *)op->data)->transfer, NULL);
  return G_SOURCE_REMOVE;
}

static void
on_found_for_client (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  ClientFetch *fetch = op->data;
  InfTransferQueue *transfers = inf_node_get_storage (op->node)->transfers;
  GError *error = NULL;
  gboolean has_more;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings && findings->len == 0)
    inf_error_set (&error, INF_ERROR_NOT_FOUND, "no connected node shares this file");
  else if (findings && check_not_only_on_guests (findings, &fetch->id, &error))
    {
      const InfResource *nearest = ((InfSearchMatch *)findings->pdata[0])->resource;
      inf_op_set_value (op, g_variant_new_string (inf_file_path_get_name (nearest->name)));
    }
  if (!error && !fetch->is_cached)
    fetch->transfer
        = inf_transfer_queue_begin_for_client (transfers, &fetch->id, inf_op_on_done, op, &error);
  if (fetch->transfer == 0)
    {
      inf_op_return (op, NULL, error);
      return;
    }
  suggest_sources (transfers, fetch->transfer, findings, &fetch->id);
  inf_op_add_source (op, g_cancellable_source_new (op->cancellable),
                     G_SOURCE_FUNC (on_client_left));
}

/* Downloads a file that another node shares, and returns its name. The file is not
 * added to the owner's files, and stays in the store only until @op is freed. If @is_cached,
 * the store has the file from an earlier call, and this only checks that it is still shared. */
void
inf_ops_fetch_for_client (InfOp *op, const InfObjectId *id, gboolean is_cached, GError **error)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  const char *terms[] = { hex, NULL };

  if (!inf_view_require_grid (op->node, error))
    return;
  InfStorePins *pins = inf_store_pins_new (inf_node_get_storage (op->node)->store);
  inf_store_pins_add (inf_op_own (op, pins, (GDestroyNotify)inf_store_pins_free), id);
  inf_op_set_data (op, &(ClientFetch){ *id, is_cached }, sizeof (ClientFetch));
  inf_registry_search_async (inf_node_get_registry (op->node), terms, NULL, on_found_for_client,
                             op);
}
