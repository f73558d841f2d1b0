#include "daemon/api/http/inf-web-private.h"

#include "common/inf-error.h"
#include "common/inf-thread-pool.h"

/* The routes under /api/node/resources, which serve the files that this node shares, and download
 * those of other nodes for the client. */

#define MAX_LISTED 1000

static GVariant *
describe_file (const InfOwnerFile *file)
{
  g_autofree char *hex = inf_sha256_to_hex (file->id.bytes);
  const InfResourceView view = { hex, file->size_bytes, file->name, file->added_unix_us };

  return inf_record_to_variant (&inf_resource_view_type, &view);
}

/* GET /api/node/resources */
void
inf_web_handle_resources (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOwnerFiles *owner_files = inf_node_get_storage (web->node)->owner_files;
  g_auto (GVariantBuilder) listed = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));
  guint offset = 0, limit = MAX_LISTED;

  if (!inf_http_call_get_number (call, "offset", &offset, error)
      || !inf_http_call_get_number (call, "limit", &limit, error))
    return;
  g_autofree char *total = g_strdup_printf ("%u", inf_owner_files_count (owner_files));
  g_autoptr (GPtrArray) files = inf_owner_files_list_range (owner_files, offset, limit);
  for (guint i = 0; i < files->len; i++)
    g_variant_builder_add_value (&listed, describe_file (files->pdata[i]));
  inf_http_call_set_header (call, "X-Total-Count", total);
  inf_http_call_respond (call, 200, g_variant_builder_end (&listed));
}

static gboolean
read_hash (const char *text, InfObjectId *ret_id, GError **error)
{
  if (inf_sha256_from_hex (text, ret_id->bytes))
    return TRUE;
  return inf_error_set (error, INF_ERROR_INVALID,
                        "'%s' is not a SHA-256 hash; expected 64 hexadecimal digits", text);
}

/* Returns the hashes in all `hash_ids` parameters, each of which is a comma-separated list. */
char **
inf_web_dup_hash_ids (InfHttpCall *call)
{
  g_autofree char *joined
      = g_strjoinv (",", (char **)inf_http_call_get_query_list (call, "hash_ids"));

  return g_strsplit (joined, ",", -1);
}

/* GET /api/node/resources/find?hash_ids=… */
void
inf_web_handle_find_resources (InfHttpCall *call, InfWeb *web, GError **error)
{
  InfOwnerFiles *owner_files = inf_node_get_storage (web->node)->owner_files;
  g_auto (GStrv) hashes = inf_web_dup_hash_ids (call);
  g_auto (GVariantBuilder) found = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  if (!hashes[0])
    {
      inf_error_set (error, INF_ERROR_INVALID, "the parameter 'hash_ids' is required");
      return;
    }
  for (char **hash = hashes; *hash; hash++)
    {
      const InfOwnerFile *file;
      InfObjectId id;
      if (!read_hash (*hash, &id, error))
        return;
      file = inf_owner_files_lookup (owner_files, &id);
      if (file)
        g_variant_builder_add_value (&found, describe_file (file));
    }
  inf_http_call_respond (call, 200, g_variant_builder_end (&found));
}

/* A file that a thread is opening for a request. */
typedef struct
{
  InfStore *store;
  InfObjectId id;
  char *name;
  guint64 size_bytes;
} Opening;

static void
opening_free (gpointer data)
{
  Opening *opening = data;

  inf_store_unref (opening->store);
  g_free (opening->name);
  g_free (opening);
}

static InfThreadPool openers = { .name = "open", .max_threads = 16 };

/* Opens a stored file for download. Few HTTP clients verify what they download, so the store
 * checks each file's hash on its first use after startup. That can take minutes, so it runs in a
 * separate pool and leaves GLib's thread pool free for jobs. */
static void
open_in_thread (gpointer data)
{
  g_autoptr (GTask) task = data;
  Opening *opening = g_task_get_task_data (task);
  GError *error = NULL;
  int fd = inf_store_open_object (opening->store, &opening->id, &opening->size_bytes, &error);

  if (fd >= 0)
    g_task_return_int (task, fd);
  else
    g_task_return_error (task, error);
}

static void
on_opened (GObject *source, GAsyncResult *result, gpointer call)
{
  const Opening *opening = g_task_get_task_data (G_TASK (result));
  GError *error = NULL;
  int fd = (int)g_task_propagate_int (G_TASK (result), &error);

  if (fd >= 0)
    inf_http_call_respond_attachment (call, opening->name, fd, opening->size_bytes);
  else
    inf_http_call_respond_error (call, error);
}

static void
send_content (InfHttpCall *call, InfNode *node, const InfObjectId *id, const char *name)
{
  GTask *task = g_task_new (NULL, NULL, on_opened, call);
  Opening *opening = g_new0 (Opening, 1);

  opening->store = inf_store_ref (inf_node_get_storage (node)->store);
  opening->id = *id;
  opening->name = *name ? g_strdup (name) : inf_sha256_to_hex (id->bytes);
  g_task_set_task_data (task, opening, opening_free);
  inf_thread_pool_push (&openers, open_in_thread, task);
}

/* The call's operation keeps the file in the store until it has been opened. */
static void
send_fetched (InfOp *op, GVariant *name)
{
  InfObjectId id;

  inf_sha256_from_hex (inf_http_call_get_name (op->call), id.bytes);
  send_content (op->call, op->node, &id, g_variant_get_string (name, NULL));
}

/* This node does not have the requested file, so respond with the peers that have it. */
static void
send_sources (InfOp *op, GVariant *value)
{
  g_autoptr (GVariant) findings = g_variant_get_child_value (value, 0);
  g_autoptr (GPtrArray) found
      = inf_record_list_from_variant (&inf_finding_view_type, findings, NULL);

  if (!found || found->len == 0)
    {
      inf_http_call_respond_error (op->call, g_error_new (INF_ERROR, INF_ERROR_NOT_FOUND,
                                                          "no connected node shares this file"));
      return;
    }
  const InfFindingView *first = found->pdata[0];
  const InfResourceView view
      = { inf_http_call_get_name (op->call), first->size_bytes, first->name, .found = found };
  inf_http_call_respond (op->call, 200, inf_record_to_variant (&inf_resource_view_type, &view));
}

/* GET /api/node/resources/{hash} */
void
inf_web_handle_resource (InfHttpCall *call, InfWeb *web, GError **error)
{
  const char *terms[] = { inf_http_call_get_name (call), NULL };
  InfNode *node = web->node;
  gboolean wants_bytes = inf_http_call_accepts (call, INF_WEB_BYTES_TYPE);
  InfObjectId id;

  if (!read_hash (terms[0], &id, error))
    return;
  const InfOwnerFile *file = inf_owner_files_lookup (inf_node_get_storage (node)->owner_files, &id);
  if (file && wants_bytes)
    send_content (call, node, &id, file->name);
  else if (file)
    inf_http_call_respond (call, 200, describe_file (file));
  else if (!inf_node_get_registry (node))
    inf_error_set (error, INF_ERROR_NOT_FOUND, "this node does not share this file");
  else if (wants_bytes)
    inf_web_downloads_begin (web->downloads, call, node, &id, send_fetched, error);
  else
    inf_ops_search (inf_http_call_begin_op (call, node, send_sources), terms, error);
}
