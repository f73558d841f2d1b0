#include "daemon/bus/inf-bus-views.h"

#include "common/inf-error.h"
#include "discovery/files/inf-file-find-message.h"
#include "inf-dbus.h"

/* The part of Files1 that looks for files in the whole grid: Search, and what Fetch means. */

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

/* A file that somebody wants, before it is known which that is. */
typedef struct
{
  InfNode *node;
  GDBusMethodInvocation *invocation;
  char *file;
  char *name;
  char *to;
} Wanted;

static void
wanted_free (Wanted *wanted)
{
  g_object_unref (wanted->node);
  g_free (wanted->file);
  g_free (wanted->name);
  g_free (wanted->to);
  g_free (wanted);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Wanted, wanted_free)

/* Which content @file means: a whole hash does by itself, all else only if it is shared. */
static gboolean
choose_object (GPtrArray *findings, const char *file, InfObjectId *ret_id, GError **error)
{
  const InfResource *found = NULL;
  gboolean is_name = FALSE;

  if (inf_sha256_from_hex (file, ret_id->bytes))
    return TRUE;
  for (guint i = 0; i < findings->len; i++)
    is_name |= g_str_equal (((InfFinding *)findings->pdata[i])->resource->name, file);
  for (guint i = 0; i < findings->len; i++)
    {
      const InfFinding *finding = findings->pdata[i];
      if (is_name ? !g_str_equal (finding->resource->name, file)
                  : !inf_resource_has_hash (finding->resource, file))
        continue;
      if (found && !inf_object_id_equal (&found->id, &finding->resource->id))
        {
          g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                       "“%s” may be any of several files; “infinity files search” lists them",
                       file);
          return FALSE;
        }
      found = finding->resource;
    }
  if (!found && findings->len > 0)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
                   "nobody who is here now shares “%s”; did you mean “%s”?", file,
                   ((InfFinding *)findings->pdata[0])->resource->name);
      return FALSE;
    }
  if (!found)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND, "nobody who is here now shares “%s”",
                   file);
      return FALSE;
    }
  *ret_id = found->id;
  return TRUE;
}

/* Nodes outside of Infinity have no link to fetch it by. */
static gboolean
has_member (GPtrArray *findings, const InfObjectId *id, GError **error)
{
  const InfResource *guests = NULL;

  for (guint i = 0; i < findings->len; i++)
    {
      const InfFinding *finding = findings->pdata[i];
      if (!inf_object_id_equal (&finding->resource->id, id))
        continue;
      if (!*finding->resource->address)
        return TRUE;
      guests = finding->resource;
    }
  if (!guests)
    return TRUE;
  g_set_error (error, INF_ERROR, INF_ERROR_NOT_FOUND,
               "only “%s” at %s has this file, which is no node of Infinity", guests->guest,
               guests->address);
  return FALSE;
}

/* In a folder it is called what was asked for, else what the nearest who has it calls it, else by
 * its hash. */
static char *
choose_path (const Wanted *wanted, GPtrArray *findings, const InfObjectId *id)
{
  g_autofree char *hex = inf_sha256_to_hex (id->bytes);
  const char *name = wanted->name;

  if (!g_file_test (wanted->to, G_FILE_TEST_IS_DIR))
    return *wanted->to ? g_strdup (wanted->to) : NULL;
  for (guint i = 0; i < findings->len && !*wanted->name; i++)
    {
      const InfResource *resource = ((InfFinding *)findings->pdata[i])->resource;
      if (inf_object_id_equal (&resource->id, id)
          && (!*name || g_str_equal (resource->name, wanted->file)))
        name = resource->name;
    }
  return g_build_filename (wanted->to, inf_file_name_is_safe (name) ? name : hex, NULL);
}

static void
on_found (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (Wanted) wanted = user_data;
  InfTransferQueue *transfers = inf_node_get_transfers (wanted->node);
  const InfTransfer *transfer = NULL;
  GError *error = NULL;
  gboolean has_more;
  InfObjectId id;
  g_autoptr (GPtrArray) findings
      = inf_registry_search_finish (INF_REGISTRY (source), result, &has_more, &error);

  if (findings && choose_object (findings, wanted->file, &id, &error)
      && has_member (findings, &id, &error))
    {
      g_autofree char *to = choose_path (wanted, findings, &id);
      transfer = inf_transfer_queue_begin (transfers, &id, wanted->name, to, &error);
    }
  if (!transfer)
    {
      g_dbus_method_invocation_take_error (wanted->invocation, error);
      return;
    }
  for (guint i = 0; i < findings->len; i++)
    {
      const InfFinding *finding = findings->pdata[i];
      const InfPeerInfo *peer = finding->peer;
      if (peer->is_self || *finding->resource->address
          || !inf_object_id_equal (&finding->resource->id, &id))
        continue;
      g_autoptr (InfEndpoint) endpoint
          = inf_endpoint_new (&peer->id, (const char *const *)peer->addresses);
      inf_transfer_queue_suggest (transfers, transfer->id,
                                  inf_transfer_peer_new (endpoint, peer->name));
    }
  g_autofree char *text = g_strdup_printf ("%u", transfer->id);
  g_dbus_method_invocation_return_value (wanted->invocation, g_variant_new ("(s)", text));
}

static gboolean
handle_fetch (InfDBusFiles1 *skeleton, GDBusMethodInvocation *invocation, const char *file,
              const char *name, const char *to, InfNode *node)
{
  const char *terms[] = { file, NULL };
  Wanted *wanted;

  if (!inf_bus_require_grid (node, invocation))
    return TRUE;
  wanted = g_new0 (Wanted, 1);
  wanted->node = g_object_ref (node);
  wanted->invocation = invocation;
  wanted->file = g_strdup (file);
  wanted->name = g_strdup (name);
  wanted->to = g_strdup (to);
  inf_registry_search_async (inf_node_get_registry (node), terms, NULL, on_found, wanted);
  return TRUE;
}

/**
 * inf_bus_search_watch:
 * @skeleton: (type InfDBusFiles1): answers who looks for files in the grid, from now on
 */
void
inf_bus_search_watch (InfNode *node, GDBusInterfaceSkeleton *skeleton)
{
  g_signal_connect (skeleton, "handle-search", G_CALLBACK (handle_search), node);
  g_signal_connect (skeleton, "handle-fetch", G_CALLBACK (handle_fetch), node);
}
