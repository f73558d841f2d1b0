#include "daemon/api/ops/inf-ops.h"

#include "common/inf-error.h"
#include "daemon/node/inf-node-grid.h"
#include "discovery/identity/inf-node-name.h"
#include "discovery/registry/inf-registry-messages.h"

#include <string.h>

/* Lists the files of one member or guest, one page per operation. The page comes from the member
 * itself, or from the member with which the guest is registered. A position in the list is written
 * as the hash of the previous file, followed by its path. */

#define HASH_DIGITS (2 * INF_SHA256_SIZE_BYTES)

typedef struct
{
  const char *node;
  InfRegistryListRequest request;
  InfPeerInfo *peer;
  const char *guest;
} Listing;

static gboolean
is_after (const InfResource *resource, const InfObjectId *id, const char *name)
{
  int order = memcmp (&resource->id, id, sizeof *id);

  return (order != 0 ? order : strcmp (resource->name, name)) > 0;
}

static void
match_free (gpointer match)
{
  inf_resource_unref (((InfSearchMatch *)match)->resource);
  g_free (match);
}

/* Returns the files and the next position, or NULL if the page is not in order. */
static GVariant *
describe_page (const Listing *listing, const InfRegistryPage *page)
{
  g_autoptr (GPtrArray) matches = g_ptr_array_new_with_free_func (match_free);
  const InfObjectId *last_id = &listing->request.after_id;
  const char *last_name = listing->request.after_name;

  for (guint i = 0; i < page->files->len; i++)
    {
      InfResource draft = *(const InfResource *)page->files->pdata[i];
      InfSearchMatch *match = g_new (InfSearchMatch, 1);

      draft.guest = listing->guest;
      draft.address = listing->request.address;
      *match = (InfSearchMatch){ inf_resource_new (&draft), listing->peer,
                                 .rtt_us = listing->peer->is_self ? 0 : -1 };
      g_ptr_array_add (matches, match);
      if (!is_after (match->resource, last_id, last_name))
        return NULL;
      last_id = &match->resource->id;
      last_name = match->resource->name;
    }
  g_autofree char *hex = inf_sha256_to_hex (last_id->bytes);
  g_autofree char *next = g_strconcat (hex, last_name, NULL);
  return g_variant_new ("(@aa{sv}s)", inf_view_list_findings (matches),
                        matches->len == INF_REGISTRY_PAGE_MAX ? next : "");
}

static void
on_page (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  const Listing *listing = op->data;
  g_autoptr (InfRegistryPage) page = NULL;
  GVariant *value = NULL;
  GError *error = NULL;

  if (inf_rpc_call_finish (result, &page, &error))
    {
      value = describe_page (listing, page);
      if (!value)
        inf_error_set (&error, INF_ERROR_CORRUPT, "%s sent an invalid list", listing->peer->name);
    }
  g_prefix_error (&error, "cannot list the files of %s: ", listing->node);
  inf_op_return (op, value, error);
}

/* @peer: (transfer full) */
static void
request_page (InfOp *op, InfPeerInfo *peer, GError **error)
{
  Listing *listing = op->data;

  listing->peer = inf_op_own (op, peer, (GDestroyNotify)inf_peer_info_unref);
  if (!inf_ops_is_live (peer))
    inf_error_set (error, INF_ERROR_UNREACHABLE, "cannot list the files of %s: it is offline",
                   peer->name);
  else if (inf_view_require_grid (op->node, error))
    inf_rpc_call_async (inf_node_get_context (op->node)->links, &peer->id,
                        &inf_registry_list_method, &listing->request, op->cancellable, on_page, op);
}

static void
on_guest_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfOp *op = user_data;
  Listing *listing = op->data;
  GError *error = NULL;
  gboolean has_more;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings && findings->len > 0)
    {
      const InfSearchMatch *nearest = findings->pdata[0];
      listing->guest = listing->node;
      listing->request.address = inf_op_own (op, g_strdup (nearest->resource->address), g_free);
      request_page (op, inf_peer_info_ref (nearest->peer), &error);
    }
  else if (findings)
    inf_error_set (&error, INF_ERROR_NOT_FOUND, "no node has the name or id '%s'", listing->node);
  if (error)
    inf_op_return (op, NULL, error);
}

/**
 * inf_ops_list_shared:
 * @node: the name of a member or a guest, or a prefix of a member's id
 * @after: the position that the previous page returned, or "" for the first page
 *
 * Returns one page of search results, and the position of the next page or "".
 */
void
inf_ops_list_shared (InfOp *op, const char *node, const char *after, GError **error)
{
  Listing *listing = inf_op_set_data (op, &(Listing){ node, { .address = "", .after_name = "" } },
                                      sizeof *listing);
  g_autofree char *hex = g_strndup (after, HASH_DIGITS);
  g_autofree char *term = g_strconcat (INF_TERM_GUEST, node, NULL);

  if (*after && !inf_sha256_from_hex (hex, listing->request.after_id.bytes))
    {
      inf_error_set (error, INF_ERROR_INVALID, "invalid position in the list of files");
      return;
    }
  listing->request.after_name = after + strlen (hex);
  if (!inf_view_require_grid (op->node, error))
    return;
  /* Guests choose their own names, so they must not stand in for a member, even an offline one. */
  g_autoptr (GError) reason = NULL;
  InfPeerId id;
  inf_node_name_resolve (inf_node_get_account (op->node)->membership, node, &id, &reason);
  if (inf_error_is_not_found (reason))
    inf_registry_search_async (inf_node_get_registry (op->node), (const char *[]){ term, NULL },
                               NULL, on_guest_found, op);
  else
    {
      InfPeerInfo *peer = inf_node_find_peer (op->node, node, error);

      if (peer)
        request_page (op, peer, error);
    }
}
