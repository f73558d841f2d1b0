#include "discovery/files/inf-chunk-list.h"

#include <string.h>

gboolean
inf_object_is_chunked (guint64 size_bytes)
{
  return size_bytes >= INF_CHUNKED_MIN_BYTES && size_bytes <= INF_CHUNKED_MAX_BYTES;
}

guint
inf_chunk_count (guint64 size_bytes)
{
  return (guint)((size_bytes + INF_CHUNK_BYTES - 1) / INF_CHUNK_BYTES);
}

/* Returns: the size of chunk @index of an object that is @size_bytes long */
gsize
inf_chunk_get_size (guint64 size_bytes, guint index)
{
  return (gsize)MIN (size_bytes - (guint64)index * INF_CHUNK_BYTES, INF_CHUNK_BYTES);
}

static const guint8 *
get_state (GBytes *list, guint index)
{
  return (const guint8 *)g_bytes_get_data (list, NULL) + (gsize)index * INF_SHA256_SIZE_BYTES;
}

static gboolean
has_state (GBytes *list, guint index, const guint8 *state)
{
  return memcmp (get_state (list, index), state, INF_SHA256_SIZE_BYTES) == 0;
}

static guint
get_last_index (GBytes *list)
{
  return (guint)(g_bytes_get_size (list) / INF_SHA256_SIZE_BYTES) - 1;
}

/**
 * inf_chunk_list_is_for:
 * @list: untrusted
 * @object: a chunked object
 *
 * Checks that the list has the right length and ends with the object's hash. The functions below
 * require such a list. Only verifying the chunks shows whether the other entries are correct.
 */
gboolean
inf_chunk_list_is_for (GBytes *list, const InfObject *object)
{
  guint n_chunks = inf_chunk_count (object->size_bytes);

  return g_bytes_get_size (list) == (gsize)n_chunks * INF_SHA256_SIZE_BYTES
         && has_state (list, n_chunks - 1, object->id.bytes);
}

/* Verifies chunk @index against @list. @n_bytes must equal inf_chunk_get_size(). */
gboolean
inf_chunk_list_check (GBytes *list, guint index, const guint8 *data, gsize n_bytes)
{
  guint64 offset = (guint64)index * INF_CHUNK_BYTES;
  g_autoptr (InfSha256) hash = index == 0
                                   ? inf_sha256_new ()
                                   : inf_sha256_new_resumed (get_state (list, index - 1), offset);
  guint8 state[INF_SHA256_SIZE_BYTES];

  inf_sha256_update (hash, data, n_bytes);
  if (index == get_last_index (list))
    inf_sha256_finish (hash, state);
  else
    inf_sha256_get_state (hash, state);
  return has_state (list, index, state);
}

/* Returns: whether two lists for the same object accept the same data as chunk @index */
gboolean
inf_chunk_list_agree (GBytes *one, GBytes *other, guint index)
{
  return has_state (one, index, get_state (other, index))
         && (index == 0 || has_state (one, index - 1, get_state (other, index - 1)));
}

/**
 * inf_chunk_list_find_dispute:
 * @other: a different list for the same object
 *
 * Finds the last chunk on which the lists disagree. That chunk leads from two different states to
 * the same state, so valid data for both lists would be a SHA-256 collision. A peer that sends the
 * chunk therefore proves the other list wrong.
 */
guint
inf_chunk_list_find_dispute (GBytes *one, GBytes *other)
{
  guint index = get_last_index (one);

  while (index > 0 && inf_chunk_list_agree (one, other, index))
    index--;
  return index;
}
