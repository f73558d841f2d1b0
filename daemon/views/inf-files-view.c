#include "daemon/views/inf-views.h"

#define RECENT_UPLOAD_US (2 * G_USEC_PER_SEC)

GVariant *
inf_view_describe_file (InfNode *node, const InfStoreObject *object)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  const InfOwnerFile *file
      = inf_owner_files_lookup (inf_node_get_storage (node)->owner_files, &object->id);
  g_autofree char *hex = inf_sha256_to_hex (object->id.bytes);

  g_variant_dict_insert (&dict, "sha256", "s", hex);
  g_variant_dict_insert (&dict, "size", "t", object->size_bytes);
  g_variant_dict_insert (&dict, "name", "s", file ? file->name : "");
  g_variant_dict_insert (&dict, "added-unix", "x",
                         file ? file->added_unix_us : object->added_unix_us);
  g_variant_dict_insert (&dict, "shared", "b", file != NULL);
  g_variant_dict_insert (&dict, "in-folder", "b", file && file->is_in_folder);
  /* A pin keeps a file in the store. A file that the owner added always has one pin, so only
   * further pins mean that it is in use. */
  g_variant_dict_insert (&dict, "in-use", "b", object->n_pins > (file ? 1 : 0));
  return g_variant_dict_end (&dict);
}

static gint64
get_added (GVariant *file)
{
  gint64 added_unix_us = 0;

  g_variant_lookup (file, "added-unix", "x", &added_unix_us);
  return added_unix_us;
}

static int
compare_newest_first (gconstpointer a, gconstpointer b)
{
  gint64 one = get_added (*(GVariant **)a), other = get_added (*(GVariant **)b);

  return (one < other) - (one > other);
}

/* Returns the files newest first. */
GVariant *
inf_view_list_files (InfNode *node)
{
  g_autoptr (GArray) objects = inf_store_list (inf_node_get_storage (node)->store);
  g_autoptr (GPtrArray) files = g_ptr_array_new_with_free_func ((GDestroyNotify)g_variant_unref);
  GVariantBuilder builder;

  for (guint i = 0; i < objects->len; i++)
    g_ptr_array_add (files, g_variant_ref_sink (inf_view_describe_file (
                                node, &g_array_index (objects, InfStoreObject, i))));
  g_ptr_array_sort (files, compare_newest_first);
  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < files->len; i++)
    g_variant_builder_add_value (&builder, files->pdata[i]);
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_finding (const InfSearchMatch *finding)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  const InfResource *resource = finding->resource;
  g_autofree char *hex = inf_sha256_to_hex (resource->id.bytes);
  g_autofree char *peer = inf_peer_id_to_text (&finding->peer->id);
  char **addresses = finding->peer->addresses;

  g_variant_dict_insert (&dict, "sha256", "s", hex);
  g_variant_dict_insert (&dict, "name", "s", resource->name);
  g_variant_dict_insert (&dict, "size", "t", resource->size_bytes);
  g_variant_dict_insert (&dict, "peer", "s", peer);
  g_variant_dict_insert (&dict, "peer-name", "s", finding->peer->name);
  g_variant_dict_insert (&dict, "peer-address", "s", addresses && addresses[0] ? addresses[0] : "");
  g_variant_dict_insert (&dict, "local", "b", finding->peer->is_self && !*resource->address);
  g_variant_dict_insert (&dict, "rtt-us", "x", finding->rtt_us);
  g_variant_dict_insert (&dict, "rtt-estimated", "b", finding->is_estimate);
  g_variant_dict_insert (&dict, "guest", "s", resource->guest);
  g_variant_dict_insert (&dict, "guest-address", "s", resource->address);
  return g_variant_dict_end (&dict);
}

/**
 * inf_view_list_findings:
 * @findings: (element-type InfSearchMatch): the result of inf_registry_search_finish()
 *
 * Returns: (transfer floating): `aa{sv}`, in the same order
 */
GVariant *
inf_view_list_findings (GPtrArray *findings)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE ("aa{sv}"));
  for (guint i = 0; i < findings->len; i++)
    g_variant_builder_add_value (&builder, describe_finding (findings->pdata[i]));
  return g_variant_builder_end (&builder);
}

GVariant *
inf_view_describe_transfer (const InfTransfer *transfer)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  g_autofree char *id = g_strdup_printf ("%u", transfer->id);
  g_autofree char *hex = inf_sha256_to_hex (transfer->object.bytes);
  g_autofree char *from_id = inf_peer_id_to_text (&transfer->from_id);

  g_variant_dict_insert (&dict, "id", "s", id);
  g_variant_dict_insert (&dict, "sha256", "s", hex);
  g_variant_dict_insert (&dict, "name", "s", transfer->name);
  g_variant_dict_insert (&dict, "size", "t", transfer->size_bytes);
  g_variant_dict_insert (&dict, "received", "t", transfer->got_bytes);
  g_variant_dict_insert (&dict, "rate", "t", transfer->rate);
  g_variant_dict_insert (&dict, "sources", "u", transfer->n_sources);
  g_variant_dict_insert (&dict, "from", "s", transfer->from);
  g_variant_dict_insert (&dict, "from-id", "s", *transfer->from ? from_id : "");
  g_variant_dict_insert (&dict, "state", "s", inf_transfer_state_to_text (transfer->state));
  g_variant_dict_insert (&dict, "message", "s",
                         transfer->state == INF_TRANSFER_FAILED ? transfer->message : "");
  g_variant_dict_insert (&dict, "to", "s", transfer->to ? transfer->to : "");
  g_variant_dict_insert (&dict, "started-unix", "x", transfer->started_unix_us);
  g_variant_dict_insert (&dict, "ended-unix", "x", transfer->ended_unix_us);
  return g_variant_dict_end (&dict);
}

GVariant *
inf_view_list_transfers (InfNode *node)
{
  g_autoptr (GPtrArray) transfers
      = inf_transfer_queue_list (inf_node_get_storage (node)->transfers);
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  for (guint i = 0; i < transfers->len; i++)
    g_variant_builder_add_value (&builder, inf_view_describe_transfer (transfers->pdata[i]));
  return g_variant_builder_end (&builder);
}

/* Returns the ids of the peers that are downloading from this node, as `as`. */
GVariant *
inf_view_list_recipients (InfNode *node)
{
  const InfJobContext *context = inf_node_get_context (node);
  g_autoptr (GPtrArray) peers = context ? inf_gossip_list (context->gossip) : NULL;
  GVariantBuilder ids = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE_STRING_ARRAY);

  for (guint i = 0; peers && i < peers->len; i++)
    {
      const InfPeerInfo *peer = peers->pdata[i];
      gint64 served_us = inf_files_get_served_us (context->files, &peer->id);

      if (served_us && g_get_monotonic_time () - served_us < RECENT_UPLOAD_US)
        g_variant_builder_add_value (&ids,
                                     g_variant_new_take_string (inf_peer_id_to_text (&peer->id)));
    }
  return g_variant_builder_end (&ids);
}

GVariant *
inf_view_describe_shared_folders (InfNode *node)
{
  g_auto (GVariantDict) dict = G_VARIANT_DICT_INIT (NULL);
  InfSharingState state;

  inf_shared_folders_get_state (inf_node_get_storage (node)->folders, &state);
  g_variant_dict_insert (&dict, "paths", "^as", state.roots);
  g_variant_dict_insert (&dict, "files", "u", state.n_files);
  g_variant_dict_insert (&dict, "skipped", "u", state.n_skipped);
  g_variant_dict_insert (&dict, "busy", "b", state.is_busy);
  g_variant_dict_insert (&dict, "to-hash", "t", state.left_bytes);
  return g_variant_dict_end (&dict);
}
