#include "daemon/owner/inf-request-queue.h"

/* The owner may take longer to decide than a submitter's call can wait. A request therefore
 * outlives its call: the submitter is told to retry, and gets the decision then.
 *
 *   received ──▶ OPEN ──accept──▶ APPROVED once, within ten minutes
 *                  │ ──decline─▶ DECLINED for five minutes
 *                  └─ withdrawn, or two minutes passed: removed */

typedef struct
{
  gboolean accepts;
  gint64 until_us;
  InfRequest *request; /* the request that the owner accepted or declined */
} Decision;

struct _InfRequestQueue
{
  GPtrArray *open;       /* of InfRequest, oldest first */
  GHashTable *decisions; /* submitter's InfPeerId → Decision */
  guint64 last_id;
};

static void
request_free (gpointer data)
{
  InfRequest *request = data;

  g_free (request->submitter_name);
  g_free (request->program);
  g_free (request);
}

static InfRequest *
request_copy (const InfRequest *request)
{
  InfRequest *copy = g_memdup2 (request, sizeof *request);

  copy->submitter_name = g_strdup (request->submitter_name);
  copy->program = g_strdup (request->program);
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
  queue->decisions
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, decision_free);
  return queue;
}

void
inf_request_queue_free (InfRequestQueue *queue)
{
  if (!queue)
    return;
  g_ptr_array_unref (queue->open);
  g_hash_table_unref (queue->decisions);
  g_free (queue);
}

static const Decision *
find_decision (InfRequestQueue *queue, const InfPeerId *submitter, gint64 now_us)
{
  const Decision *decision = g_hash_table_lookup (queue->decisions, submitter);

  if (decision && decision->until_us <= now_us)
    {
      g_hash_table_remove (queue->decisions, submitter);
      return NULL;
    }
  return decision;
}

/* Returns whether @incoming asks for no more than the owner approved. A memory size of 0 means a
 * share of the host's memory in proportion to the slots, so it matches only another 0. */
static gboolean
is_within (const InfRequest *incoming, const InfRequest *approved)
{
  return g_str_equal (incoming->program, approved->program) && incoming->slots <= approved->slots
         && incoming->duration_us <= approved->duration_us
         && incoming->memory_bytes <= approved->memory_bytes
         && (incoming->memory_bytes == 0) == (approved->memory_bytes == 0);
}

/* Finds the pending request that a submitter's retry refers to. */
static InfRequest *
find_open (InfRequestQueue *queue, const InfRequest *incoming)
{
  for (guint i = 0; i < queue->open->len; i++)
    {
      InfRequest *request = queue->open->pdata[i];
      if (inf_peer_id_equal (&request->submitter, &incoming->submitter)
          && request->slots == incoming->slots && request->memory_bytes == incoming->memory_bytes
          && request->duration_us == incoming->duration_us
          && g_str_equal (request->program, incoming->program))
        return request;
    }
  return NULL;
}

static InfRequest *
add_request (InfRequestQueue *queue, const InfRequest *incoming, gint64 now_us)
{
  InfRequest *request = request_copy (incoming);

  request->id = ++queue->last_id;
  request->requested_us = now_us;
  request->expires_us = now_us + INF_REQUEST_LIFETIME_US;
  g_ptr_array_add (queue->open, request);
  return request;
}

/**
 * inf_request_queue_submit:
 * @incoming: the incoming request; its id and times are ignored
 * @now_us: the boot time
 * @ret_request: (out) (transfer none): the pending request, for %INF_REQUEST_OPEN
 * @ret_is_new: (out): whether the request is new to the owner
 *
 * Returns: the owner's recent decision for this submitter, or whether the request is now pending.
 *   An approval covers only the same program, on the same or smaller terms.
 */
InfRequestVerdict
inf_request_queue_submit (InfRequestQueue *queue, const InfRequest *incoming, gint64 now_us,
                          const InfRequest **ret_request, gboolean *ret_is_new)
{
  const Decision *decision = find_decision (queue, &incoming->submitter, now_us);
  InfRequest *request = find_open (queue, incoming);

  if (decision && !decision->accepts)
    return INF_REQUEST_DECLINED;
  if (decision && is_within (incoming, decision->request))
    return INF_REQUEST_APPROVED;
  *ret_is_new = !request;
  if (!request && queue->open->len >= INF_REQUEST_MAX_OPEN)
    return INF_REQUEST_TOO_MANY;
  *ret_request = request ? request : add_request (queue, incoming, now_us);
  return INF_REQUEST_OPEN;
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
  decision->until_us = now_us + (accepts ? INF_REQUEST_APPROVAL_US : INF_REQUEST_REFUSAL_US);
  g_hash_table_replace (queue->decisions, inf_peer_id_copy (&request->submitter), decision);
  return TRUE;
}

/**
 * inf_request_queue_consume_approval:
 *
 * Consumes the approval for @submitter. Each approval is valid for one lease.
 */
void
inf_request_queue_consume_approval (InfRequestQueue *queue, const InfPeerId *submitter)
{
  g_hash_table_remove (queue->decisions, submitter);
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
