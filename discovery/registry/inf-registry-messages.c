#include "discovery/registry/inf-registry-messages.h"

#include "common/inf-error.h"
#include "common/inf-wire.h"
#include "discovery/gossip/message/inf-gossip-kinds.h"

#include <string.h>

/* A list of shared files (InfResource). Fields: peer ID, content hash, size, name, guest name,
 * guest address. */
#define RESOURCES "a(ayaytsss)"
#define UPDATE_TYPE "(b" RESOURCES RESOURCES ")"
#define QUERY_TYPE "(tas)"
#define RESPONSE_TYPE "(tb" RESOURCES ")"

#define MAX_UPDATE_SIZE_BYTES (2 * 1024 * 1024)
#define MAX_UPDATED_SIZE_BYTES 64

/* The size limits for all terms of a search together, which must fit in a datagram, and for a
 * single term. */
#define MAX_TERMS_SIZE_BYTES 1000
#define MAX_TERM_BYTES 255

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

void
inf_registry_update_clear (InfRegistryUpdate *update)
{
  g_clear_pointer (&update->gone, g_ptr_array_unref);
  g_clear_pointer (&update->shared, g_ptr_array_unref);
}

GBytes *
inf_registry_update_encode (const InfRegistryUpdate *update, const InfPeerId *sender)
{
  return inf_wire_encode (INF_KIND_REGISTRY_UPDATE,
                          g_variant_new ("(b@" RESOURCES "@" RESOURCES ")", update->is_reset,
                                         resources_to_variant (update->gone, sender),
                                         resources_to_variant (update->shared, sender)));
}

/**
 * inf_registry_update_decode:
 * @ret_update: (out): the update; unchanged on failure
 * @bytes: untrusted data from @sender
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_registry_update_decode (InfRegistryUpdate *ret_update, GBytes *bytes, const InfPeerId *sender,
                            GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_REGISTRY_UPDATE, G_VARIANT_TYPE (UPDATE_TYPE), MAX_UPDATE_SIZE_BYTES, error);
  g_auto (InfRegistryUpdate) update = { 0 };

  if (!body)
    return FALSE;
  g_variant_get_child (body, 0, "b", &update.is_reset);
  update.gone = read_resources (body, 1, sender, INF_REGISTRY_UPDATE_MAX);
  update.shared = read_resources (body, 2, sender, INF_REGISTRY_UPDATE_MAX);
  if (!update.gone || !update.shared)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "the registry update has an invalid entry or more than %u entries",
                   INF_REGISTRY_UPDATE_MAX);
      return FALSE;
    }
  *ret_update = update;
  update = (InfRegistryUpdate){ 0 };
  return TRUE;
}

GBytes *
inf_registry_updated_encode (guint n_registered)
{
  return inf_wire_encode (INF_KIND_REGISTRY_UPDATED, g_variant_new ("(u)", n_registered));
}

gboolean
inf_registry_updated_decode (guint *ret_n_registered, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_REGISTRY_UPDATED, G_VARIANT_TYPE ("(u)"), MAX_UPDATED_SIZE_BYTES, error);

  if (body)
    g_variant_get (body, "(u)", ret_n_registered);
  return body != NULL;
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
      size += length + 3;
      if (length > 0 && length <= MAX_TERM_BYTES)
        continue;
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID,
                   "a search term must be 1 to %u bytes long, not %zu", MAX_TERM_BYTES, length);
      return FALSE;
    }
  if (n > 0 && n <= INF_SEARCH_MAX_TERMS && size <= MAX_TERMS_SIZE_BYTES)
    return TRUE;
  g_set_error (error, INF_ERROR, n == 0 ? INF_ERROR_INVALID : INF_ERROR_TOO_LARGE,
               "a search must have 1 to %u hashes or names, with at most %u bytes in total",
               INF_SEARCH_MAX_TERMS, MAX_TERMS_SIZE_BYTES);
  return FALSE;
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
