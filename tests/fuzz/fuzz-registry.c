#include "discovery/registry/inf-registry-messages.h"

#include "discovery/files/inf-file-messages.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Fuzzes the registry and search messages. The first byte selects the decoder. */

static const InfPeerId sender = { .bytes = { 1, 2, 3 } };

/* All fields of a resource must be safe, because they are printed and some become file names. */
static void
assert_valid (GPtrArray *resources, guint max)
{
  g_assert_cmpuint (resources->len, <=, max);
  for (guint i = 0; i < resources->len; i++)
    {
      const InfResource *resource = resources->pdata[i];
      g_assert_true (!*resource->name || inf_file_path_is_safe (resource->name));
      g_assert_true (!*resource->guest || inf_file_name_is_safe (resource->guest));
      g_assert_true (!*resource->address || inf_resource_address_is_valid (resource->address));
      g_assert_cmpuint (resource->size_bytes, <=, G_MAXINT64);
    }
}

/* Returns: (transfer full): the resources as the registrar would store them */
static GPtrArray *
copy_resources (GPtrArray *received)
{
  GPtrArray *resources = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);

  for (guint i = 0; i < received->len; i++)
    g_ptr_array_add (resources, inf_resource_new (received->pdata[i]));
  return resources;
}

static void
try_update (GBytes *bytes)
{
  const InfRecordType *type = inf_registry_update_method.request;
  g_autoptr (InfRegistryUpdate) update = inf_message_decode (type, bytes, NULL);

  if (!update)
    return;
  g_autoptr (GPtrArray) gone = copy_resources (update->gone);
  g_autoptr (GPtrArray) shared = copy_resources (update->shared);
  assert_valid (gone, INF_REGISTRY_UPDATE_MAX);
  assert_valid (shared, INF_REGISTRY_UPDATE_MAX);
  g_assert_true (inf_record_validate (type, update, NULL));
}

static void
try_updated (GBytes *bytes)
{
  inf_record_unref (inf_message_decode (inf_registry_update_method.reply, bytes, NULL));
}

static void
try_list (GBytes *bytes)
{
  g_autoptr (InfRegistryPage) page
      = inf_message_decode (inf_registry_list_method.reply, bytes, NULL);
  g_autoptr (GPtrArray) files = page ? copy_resources (page->files) : g_ptr_array_new ();

  assert_valid (files, INF_REGISTRY_PAGE_MAX);
  inf_record_unref (inf_message_decode (inf_registry_list_method.request, bytes, NULL));
}

static void
try_query (GBytes *bytes)
{
  guint64 number;
  g_auto (GStrv) terms = inf_search_query_decode (bytes, &number);

  if (!terms)
    return;
  g_autoptr (GBytes) round_trip = inf_search_query_encode (number, (const char *const *)terms);
  g_assert_true (g_bytes_equal (round_trip, bytes));
}

static void
try_response (GBytes *bytes)
{
  guint64 number;
  gboolean has_more;
  g_autoptr (GPtrArray) found = inf_search_response_decode (bytes, &sender, &number, &has_more);

  if (found)
    assert_valid (found, INF_SEARCH_MAX_FOUND);
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  static void (*const tries[]) (GBytes *)
      = { try_update, try_updated, try_query, try_response, try_list };

  if (size == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size - 1);
  tries[data[0] % G_N_ELEMENTS (tries)](bytes);
  return 0;
}
