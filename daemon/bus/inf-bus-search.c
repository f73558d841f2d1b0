#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-messages.h"
#include "inf-dbus.h"

/* The methods of Files1 that search the whole grid: Search and Fetch. */

static void
on_searched (GObject *source, GAsyncResult *result, gpointer user_data)
{
  GDBusMethodInvocation *invocation = user_data;
  GError *error = NULL;
  gboolean has_more;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (!findings)
    {
      g_dbus_method_invocation_take_error (invocation, error);
      return;
    }
  g_dbus_method_invocation_return_value (
      invocation, g_variant_new ("(@aa{sv}b)", inf_view_list_findings (findings), has_more));
}

static gboolean
handle_search (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *const *terms,
               InfNode *node)
{
  if (inf_bus_require_grid (node, invocation))
    inf_registry_search_async (inf_node_get_registry (node), terms, NULL, on_searched, invocation);
  return TRUE;
}

/* A Fetch call whose file argument has not been resolved to a hash yet. */
typedef struct
{
  InfNode *node;
  GDBusMethodInvocation *invocation;
  char *file;
  char *name;
  char *to;
} Fetch;

static void
fetch_free (Fetch *fetch)
{
  g_object_unref (fetch->node);
  g_free (fetch->file);
  g_free (fetch->name);
  g_free (fetch->to);
  g_free (fetch);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Fetch, fetch_free)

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
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "'%s' matches several files; list them with 'infinity files search'", file);
          return FALSE;
        }
      found = finding->resource;
    }
  if (!found && findings->len > 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                   "no connected node shares '%s'; did you mean '%s'?", file,
                   ((InfSearchMatch *)findings->pdata[0])->resource->name);
      return FALSE;
    }
  if (!found)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "no connected node shares '%s'", file);
      return FALSE;
    }
  *ret_id = found->id;
  return TRUE;
}

/* Checks that a grid member has the file. Fails if only guests (outside programs that registered
 * over HTTP) have it, because the node can download only from members. */
static gboolean
has_member (GPtrArray *findings, const InfObjectId *id, GError **error)
{
  const InfResource *guests = NULL;

  for (guint i = 0; i < findings->len; i++)
    {
      const InfSearchMatch *finding = findings->pdata[i];
      if (!inf_object_id_equal (&finding->resource->id, id))
        continue;
      if (!*finding->resource->address)
        return TRUE;
      guests = finding->resource;
    }
  if (!guests)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
               "cannot download this file: only the HTTP guest '%s' at %s has it", guests->guest,
               guests->address);
  return FALSE;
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
  g_autoptr (Fetch) fetch = user_data;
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
      g_dbus_method_invocation_take_error (fetch->invocation, error);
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
  g_autofree char *text = g_strdup_printf ("%u", transfer->id);
  g_dbus_method_invocation_return_value (fetch->invocation, g_variant_new ("(s)", text));
}

static gboolean
handle_fetch (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *file,
              const char *name, const char *to, InfNode *node)
{
  const char *terms[] = { file, NULL };
  Fetch *fetch;

  if (!inf_bus_require_grid (node, invocation))
    return TRUE;
  fetch = g_new0 (Fetch, 1);
  fetch->node = g_object_ref (node);
  fetch->invocation = invocation;
  fetch->file = g_strdup (file);
  fetch->name = g_strdup (name);
  fetch->to = g_strdup (to);
  inf_registry_search_async (inf_node_get_registry (node), terms, NULL, on_found, fetch);
  return TRUE;
}

/**
 * inf_bus_search_watch:
 * @skeleton: (type InfDBusFiles1)
 *
 * Adds the Search and Fetch methods to @skeleton.
 */
void
inf_bus_search_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton)
{
  g_signal_connect (skeleton, "handle-search", G_CALLBACK (handle_search), node);
  g_signal_connect (skeleton, "handle-fetch", G_CALLBACK (handle_fetch), node);
}
