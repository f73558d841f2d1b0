#include "discovery/registry/inf-registry-messages.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/files/inf-file-messages.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

/* A list of shared files (InfResource). Fields: peer ID, content hash, size, name, guest name,
 * guest address. */
#define RESOURCES "a(ayaytsss)"
#define QUERY_TYPE "(tas)"
#define RESPONSE_TYPE "(tb" RESOURCES ")"

/* The size limits for all terms of a search together, and for a single term. */
#define MAX_TERMS_SIZE_BYTES (INF_SEARCH_MAX_TERMS * 2 * INF_SHA256_SIZE_BYTES)
#define MAX_TERM_BYTES INF_FILE_PATH_MAX_BYTES

/* A query must fit in a datagram. Each term adds a terminator and an offset, and the header and the
 * search number take less than 20 bytes. */
G_STATIC_ASSERT (MAX_TERMS_SIZE_BYTES + 3 * INF_SEARCH_MAX_TERMS + 20
                 <= INF_PAYLOAD_MAX_SIZE_BYTES);

/* inf_resource_new() replaces unsafe names. */
static const InfField resource_fields[] = {
  { "id", INF_FIXED_BYTES (InfResource, id) },
  { "size", INF_UINT64 (InfResource, size_bytes), .max = G_MAXINT64 },
  { "name", INF_STRING (InfResource, name) },
  { "guest", INF_STRING (InfResource, guest) },
  { "address", INF_STRING (InfResource, address), .is_valid = inf_resource_address_is_valid,
    .flags = INF_FIELD_NULLABLE },
};
static const InfRecordType resource_type
    = { "shared file", INF_FIELDS (InfResource, resource_fields) };

static const InfField update_fields[] = {
  { "reset", INF_BOOLEAN (InfRegistryUpdate, is_reset) },
  { "gone", INF_LIST (InfRegistryUpdate, gone, resource_type), .max = INF_REGISTRY_UPDATE_MAX },
  { "shared", INF_LIST (InfRegistryUpdate, shared, resource_type), .max = INF_REGISTRY_UPDATE_MAX },
};
static const InfRecordType update_type
    = { "registry update", INF_FIELDS (InfRegistryUpdate, update_fields),
        .max_size_bytes = 2 << 20 };

static const InfField reply_fields[]
    = { { "registered", INF_UINT32 (InfRegistryUpdateReply, n_registered) } };
static const InfRecordType reply_type
    = { "registry update reply", INF_FIELDS (InfRegistryUpdateReply, reply_fields) };

/* After two timeouts there is still time to register with a third supernode within 10 seconds. */
const InfRpcMethod inf_registry_update_method
    = { "registry.update", &update_type, &reply_type, .timeout_ms = 4000 };

static const InfField list_fields[] = {
  { "address", INF_STRING (InfRegistryListRequest, address) },
  { "after-id", INF_FIXED_BYTES (InfRegistryListRequest, after_id) },
  { "after-name", INF_STRING (InfRegistryListRequest, after_name), .max = INF_FILE_PATH_MAX_BYTES },
};
static const InfRecordType list_type
    = { "registry list request", INF_FIELDS (InfRegistryListRequest, list_fields) };

static const InfField page_fields[] = {
  { "files", INF_LIST (InfRegistryPage, files, resource_type), .max = INF_REGISTRY_PAGE_MAX },
};
static const InfRecordType page_type
    = { "registry page", INF_FIELDS (InfRegistryPage, page_fields), .max_size_bytes = 2 << 20 };

const InfRpcMethod inf_registry_list_method
    = { "registry.list", &list_type, &page_type, .timeout_ms = 15000 };

static GVariant *
resources_to_variant (GPtrArray *resources, const InfPeerId *sender)
{
  GVariantBuilder builder;

  g_variant_builder_init (&builder, G_VARIANT_TYPE (RESOURCES));
  for (guint i = 0; i < resources->len; i++)
    {
      const InfResource *resource = resources->pdata[i];
      gboolean is_own = inf_peer_id_equal (&resource->peer, sender);
      g_variant_builder_add (
          &builder, "(@ay@aytsss)",
          inf_wire_variant_from_data (&resource->peer, is_own ? 0 : sizeof resource->peer),
          inf_wire_variant_from_data (&resource->id, sizeof resource->id), resource->size_bytes,
          resource->name, resource->guest, resource->address);
    }
  return g_variant_builder_end (&builder);
}

static InfResource *
read_resource (GVariant *list, gsize index, const InfPeerId *sender)
{
  g_autoptr (GVariant) peer = NULL;
  g_autoptr (GVariant) id = NULL;
  g_autoptr (GVariant) value = g_variant_get_child_value (list, index);
  InfResource draft = { .peer = *sender };

  g_variant_get (value, "(@ay@ayt&s&s&s)", &peer, &id, &draft.size_bytes, &draft.name, &draft.guest,
                 &draft.address);
  if (g_variant_get_size (id) != sizeof draft.id || draft.size_bytes > G_MAXINT64
      || (*draft.address && !inf_resource_address_is_valid (draft.address))
      || (g_variant_get_size (peer) > 0 && !inf_peer_id_from_variant (peer, &draft.peer)))
    return NULL;
  memcpy (&draft.id, g_variant_get_data (id), sizeof draft.id);
  return inf_resource_new (&draft);
}

/* Returns: (transfer full) (nullable): the shared files listed in child @index of @body, or NULL
 *   if there are more than @max or any of them is invalid */
static GPtrArray *
read_resources (GVariant *body, gsize index, const InfPeerId *sender, guint max)
{
  g_autoptr (GPtrArray) resources
      = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  g_autoptr (GVariant) list = g_variant_get_child_value (body, index);
  gsize n = g_variant_n_children (list);

  for (gsize i = 0; i < n && n <= max; i++)
    {
      InfResource *resource = read_resource (list, i, sender);
      if (!resource)
        return NULL;
      g_ptr_array_add (resources, resource);
    }
  return n <= max ? g_steal_pointer (&resources) : NULL;
}

/**
 * inf_search_check_terms:
 * @terms: (array zero-terminated=1): search terms in UTF-8
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: whether the terms are valid and fit in one query
 */
gboolean
inf_search_check_terms (const char *const *terms, GError **error)
{
  gsize size = 0;
  guint n = 0;

  for (; terms[n]; n++)
    {
      gsize length = strlen (terms[n]);
      size += length;
      if (length > 0 && length <= MAX_TERM_BYTES)
        continue;
      return inf_error_set (error, INF_ERROR_INVALID,
                            "a search term must be 1 to %u bytes long, not %zu", MAX_TERM_BYTES,
                            length);
    }
  if (n == 0 || n > INF_SEARCH_MAX_TERMS)
    return inf_error_set (error, n == 0 ? INF_ERROR_INVALID : INF_ERROR_TOO_LARGE,
                          "a search must have 1 to %u hashes or names, not %u",
                          INF_SEARCH_MAX_TERMS, n);
  if (size > (gsize)MAX_TERMS_SIZE_BYTES)
    return inf_error_set (error, INF_ERROR_TOO_LARGE,
                          "the names in a search must total at most %u bytes, not %zu",
                          MAX_TERMS_SIZE_BYTES, size);
  return TRUE;
}

/**
 * inf_search_hold_types:
 *
 * Keeps GLib's GVariant type information for search queries and responses cached. GLib frees that
 * information when no value of the type exists, and would otherwise recompute it for every
 * datagram.
 *
 * Returns: (transfer full): a value to hold for as long as the cache is needed
 */
GVariant *
inf_search_hold_types (void)
{
  return g_variant_ref_sink (
      g_variant_new_array (G_VARIANT_TYPE ("(" QUERY_TYPE RESPONSE_TYPE ")"), NULL, 0));
}

GBytes *
inf_search_query_encode (guint64 number, const char *const *terms)
{
  return inf_wire_encode (INF_KIND_SEARCH, g_variant_new ("(t^as)", number, terms));
}

/**
 * inf_search_query_decode:
 * @bytes: an untrusted query
 * @ret_number: (out): the number that identifies the search, to be repeated in the response
 *
 * Returns: (transfer full) (nullable): the terms, validated with inf_search_check_terms()
 */
char **
inf_search_query_decode (GBytes *bytes, guint64 *ret_number)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_SEARCH, G_VARIANT_TYPE (QUERY_TYPE),
                                               INF_PAYLOAD_MAX_SIZE_BYTES, NULL);
  g_auto (GStrv) terms = NULL;

  if (!body)
    return NULL;
  g_variant_get (body, "(t^as)", ret_number, &terms);
  return inf_search_check_terms ((const char *const *)terms, NULL) ? g_steal_pointer (&terms)
                                                                   : NULL;
}

/**
 * inf_search_response_encode:
 * @number: the search number from the query
 * @found: (element-type InfResource): at most %INF_SEARCH_MAX_FOUND matches
 * @has_more: whether @found was truncated
 * @sender: this node
 */
GBytes *
inf_search_response_encode (guint64 number, GPtrArray *found, gboolean has_more,
                            const InfPeerId *sender)
{
  return inf_wire_encode (
      INF_KIND_SEARCH_RESPONSE,
      g_variant_new ("(tb@" RESOURCES ")", number, has_more, resources_to_variant (found, sender)));
}

/**
 * inf_search_response_decode:
 * @bytes: an untrusted response from @sender
 * @ret_number: (out): the number that identifies the search, as sent in the query
 * @ret_has_more: (out): whether the sender truncated the list
 *
 * Returns: (transfer full) (element-type InfResource) (nullable): the matching files
 */
GPtrArray *
inf_search_response_decode (GBytes *bytes, const InfPeerId *sender, guint64 *ret_number,
                            gboolean *ret_has_more)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_SEARCH_RESPONSE, G_VARIANT_TYPE (RESPONSE_TYPE),
                         INF_CARRIED_MAX_SIZE_BYTES, NULL);

  if (!body)
    return NULL;
  g_variant_get_child (body, 0, "t", ret_number);
  g_variant_get_child (body, 1, "b", ret_has_more);
  return read_resources (body, 2, sender, INF_SEARCH_MAX_FOUND);
}
