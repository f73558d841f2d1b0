#pragma once

#include <glib.h>

/**
 * InfSampleKind:
 * @INF_SAMPLE_CPU: total CPU use, in percent of all processors
 * @INF_SAMPLE_CPU_JOBS: the CPU use of hosted jobs, in percent of all processors
 * @INF_SAMPLE_MEMORY: total memory use, in bytes
 * @INF_SAMPLE_MEMORY_JOBS: the memory use of hosted jobs, in bytes
 * @INF_SAMPLE_EARNED: earnings, in micro-credits per second
 */
typedef enum
{
  INF_SAMPLE_CPU,
  INF_SAMPLE_CPU_JOBS,
  INF_SAMPLE_MEMORY,
  INF_SAMPLE_MEMORY_JOBS,
  INF_SAMPLE_EARNED,
  INF_N_SAMPLE_KINDS,
} InfSampleKind;

typedef struct
{
  gint64 time_unix_us;
  double values[INF_N_SAMPLE_KINDS];
} InfSample;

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

const char *inf_sample_kind_to_text (InfSampleKind kind);
gboolean inf_sample_kind_from_text (const char *text, InfSampleKind *ret_kind);
