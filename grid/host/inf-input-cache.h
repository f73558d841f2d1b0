#pragma once

#include "discovery/files/inf-store-pins.h"

#define INF_INPUT_CACHE_KEEP_US G_TIME_SPAN_HOUR

/**
 * InfInputCache:
 *
 * Keeps inputs that were slow to come for their client's next job: one job's for each client.
 * Others are not worth the copy that a kept file costs. Times are monotonic.
 */
typedef struct _InfInputCache InfInputCache;

/**
 * InfFetchedInputs:
 * @client: whose they are
 * @objects: (element-type InfObject): a job's program and inputs, all in the store
 * @fetched_bytes: how much of them had to come
 * @took_us: how long that took
 */
typedef struct
{
  const InfPeerId *client;
  const GArray *objects;
  guint64 fetched_bytes;
  gint64 took_us;
} InfFetchedInputs;

InfInputCache *inf_input_cache_new (InfStore *store);
void inf_input_cache_free (InfInputCache *cache);

void inf_input_cache_offer (InfInputCache *cache, const InfFetchedInputs *inputs,
                            guint64 room_bytes, gint64 now_us);
void inf_input_cache_touch (InfInputCache *cache, const InfPeerId *client, gint64 now_us);
gboolean inf_input_cache_trim (InfInputCache *cache, guint64 room_bytes, gint64 now_us);
