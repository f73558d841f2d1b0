#include "daemon/usage/inf-sample.h"

static const char *const kind_texts[INF_N_SAMPLE_KINDS]
    = { "cpu", "cpu-jobs", "memory", "memory-jobs", "earned" };

const char *
inf_sample_kind_to_text (InfSampleKind kind)
{
  return kind_texts[kind];
}

/**
 * inf_sample_kind_from_text:
 * @ret_kind: (out): unchanged if @text is invalid
 */
gboolean
inf_sample_kind_from_text (const char *text, InfSampleKind *ret_kind)
{
  for (guint i = 0; i < INF_N_SAMPLE_KINDS; i++)
    if (g_str_equal (text, kind_texts[i]))
      {
        *ret_kind = (InfSampleKind)i;
        return TRUE;
      }
  return FALSE;
}

/**
 * inf_sample_ring_add:
 *
 * Appends @sample, overwriting the oldest one if the ring is full.
 */
void
inf_sample_ring_add (InfSampleRing *ring, const InfSample *sample)
{
  ring->samples[(ring->begin + ring->length) % INF_SAMPLE_RING_LENGTH] = *sample;
  if (ring->length < INF_SAMPLE_RING_LENGTH)
    ring->length++;
  else
    ring->begin = (ring->begin + 1) % INF_SAMPLE_RING_LENGTH;
}

/**
 * inf_sample_ring_get:
 *
 * Returns the sample at @position, where 0 is the oldest.
 */
const InfSample *
inf_sample_ring_get (const InfSampleRing *ring, guint position)
{
  return &ring->samples[(ring->begin + position) % INF_SAMPLE_RING_LENGTH];
}
