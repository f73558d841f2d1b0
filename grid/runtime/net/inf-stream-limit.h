#pragma once

#include "libinfinity/spec/inf-job-id.h"

#include <glib.h>

/**
 * InfStreamDirection:
 * @INF_STREAM_OUT: a local process connects to another participant
 * @INF_STREAM_IN: another participant connects to a local process
 */
typedef enum
{
  INF_STREAM_OUT,
  INF_STREAM_IN,
  INF_N_STREAM_DIRECTIONS,
} InfStreamDirection;

/**
 * InfStreamLimit:
 *
 * Counts each job's concurrent TCP connections (streams), so that one job cannot exhaust the node's
 * file descriptors. Not thread-safe.
 */
typedef struct _InfStreamLimit InfStreamLimit;
typedef struct _InfStreamPermit InfStreamPermit;

InfStreamLimit *inf_stream_limit_new (guint max_streams);
void inf_stream_limit_unref (InfStreamLimit *limit);

InfStreamPermit *inf_stream_limit_take (InfStreamLimit *limit,
                                        const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                                        InfStreamDirection direction, GError **error);
void inf_stream_permit_free (InfStreamPermit *permit);
