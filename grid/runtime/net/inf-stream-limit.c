#include "grid/runtime/net/inf-stream-limit.h"

#include "common/inf-error.h"

#include <string.h>

struct _InfStreamLimit
{
  guint max_streams;
  GHashTable *jobs; /* set of Job: the jobs that have an open connection */
};

typedef struct
{
  guint8 id[INF_JOB_ID_SIZE_BYTES];
  guint n_streams[INF_N_STREAM_DIRECTIONS];
} Job;

struct _InfStreamPermit
{
  InfStreamLimit *limit;
  Job *job; /* owned by @limit; exists while the job has connections */
  InfStreamDirection direction;
};

static guint
job_hash (gconstpointer key)
{
  const Job *job = key;
  guint hash;

  memcpy (&hash, job->id, sizeof hash);
  return hash;
}

static gboolean
job_equal (gconstpointer a, gconstpointer b)
{
  const Job *left = a, *right = b;

  return memcmp (left->id, right->id, sizeof left->id) == 0;
}

/**
 * inf_stream_limit_new:
 * @max_streams: the limit on concurrent streams per job and direction
 */
InfStreamLimit *
inf_stream_limit_new (guint max_streams)
{
  InfStreamLimit *limit = g_rc_box_new0 (InfStreamLimit);

  limit->max_streams = max_streams;
  limit->jobs = g_hash_table_new_full (job_hash, job_equal, g_free, NULL);
  return limit;
}

static void
limit_clear (gpointer data)
{
  InfStreamLimit *limit = data;

  g_hash_table_unref (limit->jobs);
}

/**
 * inf_stream_limit_unref:
 *
 * Drops a reference. Each #InfStreamPermit holds its own reference to @limit. Accepts %NULL.
 */
void
inf_stream_limit_unref (InfStreamLimit *limit)
{
  if (limit)
    g_rc_box_release_full (limit, limit_clear);
}

static Job *
find_job (InfStreamLimit *limit, const guint8 *job_id)
{
  Job key;

  memcpy (key.id, job_id, sizeof key.id);
  return g_hash_table_lookup (limit->jobs, &key);
}

static Job *
add_job (InfStreamLimit *limit, const guint8 *job_id)
{
  Job *job = g_new0 (Job, 1);

  memcpy (job->id, job_id, sizeof job->id);
  g_hash_table_add (limit->jobs, job);
  return job;
}

/**
 * inf_stream_limit_take:
 * @error: #INF_ERROR_TOO_LARGE if the job has reached its limit
 *
 * Returns: (transfer full) (nullable): a permit to hold from before the stream opens until it
 *   closes
 */
InfStreamPermit *
inf_stream_limit_take (InfStreamLimit *limit, const guint8 job_id[INF_JOB_ID_SIZE_BYTES],
                       InfStreamDirection direction, GError **error)
{
  Job *job = find_job (limit, job_id);
  guint n_streams = job ? job->n_streams[direction] : 0;
  InfStreamPermit *permit;

  if (n_streams >= limit->max_streams)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "the job has reached its limit of %u connections %s this node; close some or "
                   "use fewer slots",
                   n_streams, direction == INF_STREAM_OUT ? "from" : "to");
      return NULL;
    }
  if (!job)
    job = add_job (limit, job_id);
  job->n_streams[direction]++;
  permit = g_new0 (InfStreamPermit, 1);
  permit->limit = g_rc_box_acquire (limit);
  permit->job = job;
  permit->direction = direction;
  return permit;
}

/**
 * inf_stream_permit_free:
 *
 * Frees @permit, so that a connection that has closed or failed to open no longer counts toward its
 * job's limit. Accepts %NULL.
 */
void
inf_stream_permit_free (InfStreamPermit *permit)
{
  if (!permit)
    return;
  Job *job = permit->job;
  job->n_streams[permit->direction]--;
  if (job->n_streams[INF_STREAM_OUT] == 0 && job->n_streams[INF_STREAM_IN] == 0)
    g_hash_table_remove (permit->limit->jobs, job);
  inf_stream_limit_unref (permit->limit);
  g_free (permit);
}
