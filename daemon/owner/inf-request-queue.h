#pragma once

#include "grid/job/inf-job-host.h"

#include <glib.h>

/* How long an approval applies to its job, and a refusal to all jobs of the submitter. */
#define INF_REQUEST_APPROVAL_US (600 * (gint64)G_USEC_PER_SEC)
#define INF_REQUEST_REFUSAL_US (300 * (gint64)G_USEC_PER_SEC)
/* How long the approval of an array lasts. */
#define INF_REQUEST_ARRAY_APPROVAL_US (7 * G_TIME_SPAN_DAY)
#define INF_REQUEST_MAX_OPEN 64

/**
 * InfRequest:
 * @submitter: the submitter's peer id
 * @job_id: the job that the lease is for
 * @array_id: (nullable): if set, the request stands for all batches of that array
 * @program: the installed program or built-in task; "" if the submitter sends its own
 * @internet: (nullable): the names that the job may connect to
 * @slots: the number of ranks
 * @memory_bytes: the memory for all ranks together
 * @duration_us: the maximum duration
 * @is_extension: whether the job already has a lease, and asks for a longer one
 * @price_ucredits: the lease's rate per second
 * @requested_us: when the request arrived, in boot time
 * @expires_us: when it is declined automatically, in boot time
 *
 * A lease request that awaits the owner's approval.
 */
typedef struct
{
  guint64 id;
  InfPeerId submitter;
  char *submitter_name;
  guint8 job_id[INF_JOB_ID_SIZE_BYTES];
  char *array_id;
  char *program;
  char *internet;
  guint slots;
  guint64 memory_bytes;
  gint64 duration_us;
  gboolean is_extension;
  guint64 price_ucredits;
  gint64 requested_us;
  gint64 expires_us;
} InfRequest;

typedef enum
{
  INF_REQUEST_APPROVED,
  INF_REQUEST_DECLINED,
  INF_REQUEST_UNDECIDED,
} InfRequestVerdict;

/**
 * InfRequestQueue:
 *
 * The pending requests and the owner's recent decisions. Does no I/O and reads no clock.
 */
typedef struct _InfRequestQueue InfRequestQueue;

InfRequestQueue *inf_request_queue_new (void);
void inf_request_queue_free (InfRequestQueue *queue);

InfRequestVerdict inf_request_queue_check (InfRequestQueue *queue, const InfRequest *incoming,
                                           gint64 now_us);
const InfRequest *inf_request_queue_add (InfRequestQueue *queue, const InfRequest *incoming,
                                         gint64 now_us);
gboolean inf_request_queue_decide (InfRequestQueue *queue, guint64 id, gboolean accepts,
                                   gint64 now_us);
void inf_request_queue_consume_approval (InfRequestQueue *queue, const InfPeerId *submitter,
                                         const guint8 job_id[INF_JOB_ID_SIZE_BYTES]);
void inf_request_queue_remove (InfRequestQueue *queue, guint64 id);
GPtrArray *inf_request_queue_list (InfRequestQueue *queue);
const InfRequest *inf_request_queue_get (InfRequestQueue *queue, guint64 id);
gint64 inf_request_queue_next_expiry_us (InfRequestQueue *queue);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRequestQueue, inf_request_queue_free)
