#include "daemon/node/usage/inf-sample.h"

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
