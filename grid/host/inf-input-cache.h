#pragma once

#include "discovery/files/inf-store-pins.h"

#define INF_INPUT_CACHE_MAX_AGE_US G_TIME_SPAN_HOUR

/**
 * InfInputCache:
 *
 * Caches inputs that were slow to download, for the same submitter's next job. It holds one job's
 * inputs per submitter. Fast downloads are not cached, because a cached file must be copied instead
 * of moved. Times are monotonic.
 */
typedef struct _InfInputCache InfInputCache;

/**
 * InfFetchedInputs:
 * @objects: (element-type InfObject): a job's program and inputs, all in the store
 * @fetched_bytes: the number of bytes that had to be downloaded
 * @took_us: the duration of the download
 */
typedef struct
{
  const InfPeerId *submitter;
  const GArray *objects;
  guint64 fetched_bytes;
  gint64 took_us;
} InfFetchedInputs;

InfInputCache *inf_input_cache_new (InfStore *store);
void inf_input_cache_free (InfInputCache *cache);

void inf_input_cache_offer (InfInputCache *cache, const InfFetchedInputs *inputs,
                            guint64 space_bytes, gint64 now_us);
void inf_input_cache_touch (InfInputCache *cache, const InfPeerId *submitter, gint64 now_us);
gboolean inf_input_cache_trim (InfInputCache *cache, guint64 space_bytes, gint64 now_us);
