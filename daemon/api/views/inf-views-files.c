#include "daemon/api/views/inf-views.h"

#include "discovery/files/inf-file-messages.h"

#define RECENT_UPLOAD_US (2 * G_USEC_PER_SEC)

static gint64
get_added_unix_us (InfNode *node, const InfStoreObject *object)
{
  const InfOwnerFile *file
      = inf_owner_files_lookup (inf_node_get_storage (node)->owner_files, &object->id);

  return file ? file->added_unix_us : object->added_unix_us;
}

GVariant *
inf_view_describe_file (InfNode *node, const InfStoreObject *object)
{
  const InfOwnerFile *file
      = inf_owner_files_lookup (inf_node_get_storage (node)->owner_files, &object->id);
  g_autofree char *hex = inf_sha256_to_hex (object->id.bytes);
  const InfFileView view = {
    .sha256 = hex,
    .size_bytes = object->size_bytes,
    .name = file ? file->name : NULL,
    .added_unix = get_added_unix_us (node, object),
    .is_shared = file != NULL,
    .is_in_folder = file && file->is_in_folder,
    /* A file that the owner added always has one pin, which keeps it in the store. */
    .is_in_use = object->n_pins > (file ? 1 : 0),
  };

  return inf_record_to_variant (&inf_file_view_type, &view);
}

static int
compare_newest_first (gconstpointer a, gconstpointer b, gpointer node)
{
  gint64 one = get_added_unix_us (node, a), other = get_added_unix_us (node, b);

  return (one < other) - (one > other);
}

/* Returns the files newest first. */
GVariant *
inf_view_list_files (InfNode *node)
{
  g_autoptr (GArray) objects = inf_store_list (inf_node_get_storage (node)->store);
  GVariantBuilder builder = G_VARIANT_BUILDER_INIT (G_VARIANT_TYPE ("aa{sv}"));

  g_array_sort_with_data (objects, compare_newest_first, node);
  for (guint i = 0; i < objects->len; i++)
    g_variant_builder_add_value (
        &builder, inf_view_describe_file (node, &g_array_index (objects, InfStoreObject, i)));
  return g_variant_builder_end (&builder);
}

static GVariant *
describe_finding (const InfSearchMatch *finding)
{
  const InfResource *resource = finding->resource;
  g_autofree char *hex = inf_sha256_to_hex (resource->id.bytes);
  g_autofree char *peer = inf_peer_id_to_text (&finding->peer->id);
  const char *name = inf_file_path_get_name (resource->name);
  g_autofree char *folder = g_strndup (resource->name, (gsize)MAX (name - resource->name - 1, 0));
  const InfFindingView view = {
    .sha256 = hex,
    .name = name,
    .folder = folder,
    .size_bytes = resource->size_bytes,
    .peer = peer,
    .peer_name = finding->peer->name,
    .peer_address = finding->peer->addresses ? finding->peer->addresses[0] : NULL,
    .is_local = finding->peer->is_self && !*resource->address,
    .rtt_us = finding->rtt_us,
    .is_estimate = finding->is_estimate,
    .guest = resource->guest,
    .guest_address = resource->address,
  };

  return inf_record_to_variant (&inf_finding_view_type, &view);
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
  g_autofree char *id = g_strdup_printf ("%u", transfer->id);
  g_autofree char *hex = inf_sha256_to_hex (transfer->object.bytes);
  g_autofree char *from_id = inf_peer_id_to_text (&transfer->from_id);
  const InfTransferView view = {
    .id = id,
    .sha256 = hex,
    .name = transfer->name,
    .size_bytes = transfer->size_bytes,
    .received_bytes = transfer->got_bytes,
    .rate = transfer->rate,
    .n_sources = transfer->n_sources,
    .from = transfer->from,
    .from_id = *transfer->from ? from_id : NULL,
    .state = transfer->state,
    .message = transfer->state == INF_TRANSFER_FAILED ? transfer->message : NULL,
    .to = transfer->to,
    .started_unix = transfer->started_unix_us,
    .ended_unix = transfer->ended_unix_us,
  };

  return inf_record_to_variant (&inf_transfer_view_type, &view);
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
  InfFoldersView state;

  inf_shared_folders_get_state (inf_node_get_storage (node)->folders, &state);
  return inf_record_to_variant (&inf_folders_view_type, &state);
}
