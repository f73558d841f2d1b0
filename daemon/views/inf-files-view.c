#include "daemon/views/inf-views.h"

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
