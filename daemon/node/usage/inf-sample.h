#pragma once

#include "libinfinity/views/host/inf-host-views.h"

/**
 * InfSampleRing:
 *
 * A ring buffer of the most recent samples.
 */
#define INF_SAMPLE_RING_LENGTH 600

typedef struct
{
  InfSample samples[INF_SAMPLE_RING_LENGTH];
  guint begin;
  guint length;
} InfSampleRing;

void inf_sample_ring_add (InfSampleRing *ring, const InfSample *sample);
const InfSample *inf_sample_ring_get (const InfSampleRing *ring, guint position);
