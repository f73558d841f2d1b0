#pragma once

#include "discovery/identity/inf-peer-id.h"

/* A transfer fails if no data is received or hashed for this long. */
#define INF_FETCH_IDLE_TIMEOUT_US ((gint64)60 * G_USEC_PER_SEC)
/* A peer that we download from counts as slow if, after the trial period, it sends fewer than
 * INF_FETCH_MIN_RATE bytes per second. */
#define INF_FETCH_TRIAL_US ((gint64)10 * G_USEC_PER_SEC)
#define INF_FETCH_MIN_RATE (64 * 1024)

/**
 * InfFetchProgress:
 * @got_bytes: bytes received so far, including holes in sparse files
 * @size_bytes: total size of the objects to download
 * @rate: bytes per second over the last few seconds
 * @source: the peer that has sent the most, or all zeros if there is none
 * @n_sources: the number of peers that are sending the same object
 */
typedef struct
{
  guint64 got_bytes;
  guint64 size_bytes;
  guint64 rate;
  InfPeerId source;
  guint n_sources;
} InfFetchProgress;
