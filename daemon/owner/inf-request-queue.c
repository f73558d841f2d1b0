#include "daemon/owner/inf-request-queue.h"

#include <string.h>

/* An approval outlives its lease until the program starts. A job releases its leases if another
 * of its hosts refuses, and the owner should not have to accept the same job twice.
 *
 *   received ──▶ pending ──accept──▶ the job is APPROVED until it runs, for at most ten minutes
 *                   │ ────decline─▶ the submitter is DECLINED for five minutes
 *                   └─ withdrawn, or two minutes passed: removed */

typedef struct
{
  gboolean accepts;
  gint64 until_us;
  InfRequest *request; /* the request that the owner accepted or declined */
} Decision;

struct _InfRequestQueue
{
  GPtrArray *open;      /* of InfRequest, oldest first */
  GPtrArray *decisions; /* of Decision */
  guint64 last_id;
};

static void
request_free (gpointer data)
{
  InfRequest *request = data;

  g_free (request->submitter_name);
  g_free (request->array_id);
  g_free (request->program);
  g_free (request->internet);
  g_free (request);
}

static InfRequest *
request_copy (const InfRequest *request)
{
  InfRequest *copy = g_memdup2 (request, sizeof *request);

  copy->submitter_name = g_strdup (request->submitter_name);
  copy->array_id = g_strdup (request->array_id);
  copy->program = g_strdup (request->program);
  copy->internet = g_strdup (request->internet);
  return copy;
}

static void
decision_free (gpointer data)
{
  Decision *decision = data;

  request_free (decision->request);
  g_free (decision);
}

InfRequestQueue *
inf_request_queue_new (void)
{
  InfRequestQueue *queue = g_new0 (InfRequestQueue, 1);

  queue->open = g_ptr_array_new_with_free_func (request_free);
  queue->decisions = g_ptr_array_new_with_free_func (decision_free);
  return queue;
}

void
inf_request_queue_free (InfRequestQueue *queue)
{
  if (!queue)
    return;
  g_ptr_array_unref (queue->open);
  g_ptr_array_unref (queue->decisions);
  g_free (queue);
}

static gboolean
is_for_job (const InfRequest *request, const InfPeerId *submitter, const guint8 *job_id)
{
  return !request->array_id && inf_peer_id_equal (&request->submitter, submitter)
         && memcmp (request->job_id, job_id, sizeof request->job_id) == 0;
}

static gboolean
is_same_work (const InfRequest *one, const InfRequest *other)
{
  return g_str_equal (one->program, other->program)
         && g_strcmp0 (one->internet, other->internet) == 0;
}

static gboolean
is_same_array (const InfRequest *one, const InfRequest *other)
{
  return one->array_id && g_strcmp0 (one->array_id, other->array_id) == 0
         && inf_peer_id_equal (&one->submitter, &other->submitter) && is_same_work (one, other);
}

/* Returns whether @incoming asks for no more than the owner approved. A memory size of 0 means a
 * share of the host's memory in proportion to the slots, so it matches only another 0. */
static gboolean
is_within (const InfRequest *incoming, const InfRequest *approved)
{
  return is_same_work (incoming, approved) && incoming->slots <= approved->slots
         && incoming->duration_us <= approved->duration_us
         && incoming->memory_bytes <= approved->memory_bytes
         && (incoming->memory_bytes == 0) == (approved->memory_bytes == 0);
}

/**
 * inf_request_queue_check:
 * @incoming: the incoming request; its id and times are ignored
 * @now_us: the boot time
 *
 * Returns: the owner's recent decision. An approval covers only the same program and internet
 *   access: for the same job on the same or smaller terms, or for all batches of the same array
 */
InfRequestVerdict
inf_request_queue_check (InfRequestQueue *queue, const InfRequest *incoming, gint64 now_us)
{
  InfRequestVerdict verdict = INF_REQUEST_UNDECIDED;

  for (guint i = queue->decisions->len; i-- > 0;)
    {
      Decision *decision = queue->decisions->pdata[i];

      if (decision->until_us <= now_us)
        g_ptr_array_remove_index (queue->decisions, i);
      else if (!decision->accepts
               && inf_peer_id_equal (&decision->request->submitter, &incoming->submitter))
        verdict = INF_REQUEST_DECLINED;
      else if (is_same_array (decision->request, incoming))
        return INF_REQUEST_APPROVED;
      else if (is_for_job (decision->request, &incoming->submitter, incoming->job_id)
               && is_within (incoming, decision->request))
        return INF_REQUEST_APPROVED;
    }
  return verdict;
}

/**
 * inf_request_queue_add:
 * @incoming: the incoming request; its id and times are ignored
 * @now_us: the boot time
 *
 * Returns: (transfer none) (nullable): the pending request, or %NULL if there are too many. The
 *   batches of an array share one
 */
const InfRequest *
inf_request_queue_add (InfRequestQueue *queue, const InfRequest *incoming, gint64 now_us)
{
  for (guint i = 0; i < queue->open->len; i++)
    if (is_same_array (queue->open->pdata[i], incoming))
      return queue->open->pdata[i];
  if (queue->open->len >= INF_REQUEST_MAX_OPEN)
    return NULL;
  InfRequest *request = request_copy (incoming);
  request->id = ++queue->last_id;
  request->requested_us = now_us;
  request->expires_us = now_us + INF_JOB_APPROVAL_TIMEOUT_US;
  g_ptr_array_add (queue->open, request);
  return request;
}

const InfRequest *
inf_request_queue_get (InfRequestQueue *queue, guint64 id)
{
  for (guint i = 0; i < queue->open->len; i++)
    if (((InfRequest *)queue->open->pdata[i])->id == id)
      return queue->open->pdata[i];
  return NULL;
}

/**
 * inf_request_queue_decide:
 * @now_us: the boot time
 *
 * Records the owner's decision. The request stays listed until inf_request_queue_remove().
 *
 * Returns: whether the request exists
 */
gboolean
inf_request_queue_decide (InfRequestQueue *queue, guint64 id, gboolean accepts, gint64 now_us)
{
  const InfRequest *request = inf_request_queue_get (queue, id);

  if (!request)
    return FALSE;
  Decision *decision = g_new0 (Decision, 1);
  decision->accepts = accepts;
  decision->request = request_copy (request);
  decision->until_us = now_us
                       + (!accepts            ? INF_REQUEST_REFUSAL_US
                          : request->array_id ? INF_REQUEST_ARRAY_APPROVAL_US
                                              : INF_REQUEST_APPROVAL_US);
  g_ptr_array_add (queue->decisions, decision);
  return TRUE;
}

/**
 * inf_request_queue_consume_approval:
 *
 * Consumes the approval of a job that has started. Each approval is valid for one run.
 */
void
inf_request_queue_consume_approval (InfRequestQueue *queue, const InfPeerId *submitter,
                                    const guint8 job_id[INF_JOB_ID_SIZE_BYTES])
{
  for (guint i = queue->decisions->len; i-- > 0;)
    {
      const Decision *decision = queue->decisions->pdata[i];

      if (decision->accepts && is_for_job (decision->request, submitter, job_id))
        g_ptr_array_remove_index (queue->decisions, i);
    }
}

void
inf_request_queue_remove (InfRequestQueue *queue, guint64 id)
{
  const InfRequest *request = inf_request_queue_get (queue, id);

  if (request)
    g_ptr_array_remove (queue->open, (gpointer)request);
}

/**
 * inf_request_queue_list:
 *
 * Returns: (transfer none) (element-type InfRequest): the pending requests, oldest first
 */
GPtrArray *
inf_request_queue_list (InfRequestQueue *queue)
{
  return queue->open;
}

/**
 * inf_request_queue_next_expiry_us:
 *
 * Returns: when the oldest pending request expires, or 0 if there is none
 */
gint64
inf_request_queue_next_expiry_us (InfRequestQueue *queue)
{
  return queue->open->len > 0 ? ((InfRequest *)queue->open->pdata[0])->expires_us : 0;
}
