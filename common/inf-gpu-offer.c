#include "common/inf-gpu-offer.h"

#include "common/inf-little-endian.h"

#include <string.h>

/* The encoding is the number of cards, the mask, each card's memory, and the model. */
#define HEADER_BYTES 2
#define MEMORY_BYTES 3
#define MAX_MEMORY_MIB 0xffffff

/* Keeps the part of the untrusted @text that is safe to show, and to paste between quotes. */
static void
set_model (InfGpuOffer *offer, const char *text, gsize size_bytes)
{
  memset (offer->model, 0, sizeof offer->model);
  for (gsize i = 0; i < MIN (size_bytes, INF_GPU_OFFER_MODEL_MAX_BYTES); i++)
    {
      if (!g_ascii_isalnum (text[i]) && !strchr (" -_.()", text[i]))
        break;
      offer->model[i] = text[i];
    }
}

/* Appends a card, unless @offer has %INF_GPU_MAX_CARDS already. */
void
inf_gpu_offer_add (InfGpuOffer *offer, const char *model, guint64 memory_bytes, gboolean is_free)
{
  if (offer->n_cards == INF_GPU_MAX_CARDS)
    return;
  if (offer->n_cards == 0 || memory_bytes >> 20 > inf_gpu_offer_get_max_memory_bytes (offer) >> 20)
    set_model (offer, model, strlen (model));
  offer->memory_mib[offer->n_cards] = (guint32)MIN (memory_bytes >> 20, MAX_MEMORY_MIB);
  if (is_free)
    offer->free_mask |= 1 << offer->n_cards;
  offer->n_cards++;
}

static guint
count_among (const InfGpuOffer *offer, guint mask, guint64 min_memory_bytes)
{
  guint count = 0;

  for (guint i = 0; i < offer->n_cards; i++)
    if ((mask & 1 << i) && (guint64)offer->memory_mib[i] << 20 >= min_memory_bytes)
      count++;
  return count;
}

/* Returns the number of cards that have at least @min_memory_bytes each. */
guint
inf_gpu_offer_count (const InfGpuOffer *offer, guint64 min_memory_bytes)
{
  return count_among (offer, G_MAXUINT, min_memory_bytes);
}

/* Likewise, of the cards that are free. */
guint
inf_gpu_offer_count_free (const InfGpuOffer *offer, guint64 min_memory_bytes)
{
  return count_among (offer, offer->free_mask, min_memory_bytes);
}

/* Returns the memory of the largest card, or 0. */
guint64
inf_gpu_offer_get_max_memory_bytes (const InfGpuOffer *offer)
{
  guint64 most_mib = 0;

  for (guint i = 0; i < offer->n_cards; i++)
    most_mib = MAX (most_mib, offer->memory_mib[i]);
  return most_mib << 20;
}

/* Returns: (transfer full): the model, with a remark if some cards are smaller; "" without cards */
char *
inf_gpu_offer_describe_model (const InfGpuOffer *offer)
{
  guint n_largest = inf_gpu_offer_count (offer, inf_gpu_offer_get_max_memory_bytes (offer));

  return g_strconcat (offer->model, n_largest < offer->n_cards ? " or smaller" : "", NULL);
}

/* Returns how many bytes of @data are used. */
gsize
inf_gpu_offer_to_bytes (const InfGpuOffer *offer, guint8 data[INF_GPU_OFFER_MAX_SIZE_BYTES])
{
  gsize size_bytes = HEADER_BYTES;

  data[0] = offer->n_cards;
  data[1] = offer->free_mask;
  for (guint i = 0; i < offer->n_cards; i++)
    {
      inf_le_write (data + size_bytes, MEMORY_BYTES, offer->memory_mib[i]);
      size_bytes += MEMORY_BYTES;
    }
  memcpy (data + size_bytes, offer->model, strlen (offer->model));
  return size_bytes + strlen (offer->model);
}

/* Returns an offer without cards if the untrusted @data is malformed. */
InfGpuOffer
inf_gpu_offer_from_bytes (const guint8 *data, gsize size_bytes)
{
  InfGpuOffer offer = { 0 };

  if (size_bytes < HEADER_BYTES || data[0] == 0 || data[0] > INF_GPU_MAX_CARDS)
    return offer;
  gsize model_offset = HEADER_BYTES + (gsize)data[0] * MEMORY_BYTES;
  if (size_bytes < model_offset)
    return offer;
  offer.n_cards = data[0];
  offer.free_mask = data[1] & ((1 << offer.n_cards) - 1);
  for (guint i = 0; i < offer.n_cards; i++)
    offer.memory_mib[i] = inf_le_read (data + HEADER_BYTES + i * MEMORY_BYTES, MEMORY_BYTES);
  set_model (&offer, (const char *)data + model_offset, size_bytes - model_offset);
  return offer;
}

static char *
keep_letters_and_digits (const char *text)
{
  GString *kept = g_string_new (NULL);

  for (; *text; text++)
    if (g_ascii_isalnum (*text))
      g_string_append_c (kept, g_ascii_tolower (*text));
  return g_string_free (kept, FALSE);
}

/**
 * inf_gpu_model_is_of_type:
 * @type: as in Slurm's `gpu:TYPE:2`, which each cluster spells in its own way
 *
 * Returns: whether @model contains @type, ignoring case and punctuation. "rtx_3060" matches
 *   "NVIDIA GeForce RTX 3060", but "a10" does not match "NVIDIA A100"
 */
gboolean
inf_gpu_model_is_of_type (const char *model, const char *type)
{
  g_autofree char *wanted = keep_letters_and_digits (type);

  for (const char *start = model; *wanted && *start; start++)
    {
      g_autofree char *rest = keep_letters_and_digits (start);
      const char *end = start;

      if (!g_str_has_prefix (rest, wanted))
        continue;
      for (gsize n_left = strlen (wanted); n_left > 0; end++)
        n_left -= g_ascii_isalnum (*end) ? 1 : 0;
      if (!g_ascii_isdigit (*end))
        return TRUE;
    }
  return FALSE;
}
