#pragma once

#include "discovery/identity/inf-peer-id.h"

#include <glib.h>

/* How long the owner has to accept or decline a lease request. */
#define INF_REQUEST_LIFETIME_US (120 * (gint64)G_USEC_PER_SEC)
/* How long an approval or a refusal applies to the submitter's next requests. */
#define INF_REQUEST_APPROVAL_US (600 * (gint64)G_USEC_PER_SEC)
#define INF_REQUEST_REFUSAL_US (300 * (gint64)G_USEC_PER_SEC)
#define INF_REQUEST_MAX_OPEN 64

/**
 * InfRequest:
 * @submitter: the submitter's peer id
 * @program: the installed program to run; "" if the submitter sends its own
 * @slots: the number of ranks
 * @memory_bytes: the memory for all ranks together
 * @duration_us: the maximum duration
 * @price_ucredits: the price per node and second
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
  char *program;
  guint slots;
  guint64 memory_bytes;
  gint64 duration_us;
  guint64 price_ucredits;
  gint64 requested_us;
  gint64 expires_us;
} InfRequest;

typedef enum
{
  INF_REQUEST_APPROVED,
  INF_REQUEST_DECLINED,
  INF_REQUEST_OPEN,
  INF_REQUEST_TOO_MANY,
} InfRequestVerdict;

/**
 * InfRequestQueue:
 *
 * The pending requests and the owner's recent decisions. Does no I/O and reads no clock.
 */
typedef struct _InfRequestQueue InfRequestQueue;

InfRequestQueue *inf_request_queue_new (void);
void inf_request_queue_free (InfRequestQueue *queue);

InfRequestVerdict inf_request_queue_submit (InfRequestQueue *queue, const InfRequest *incoming,
                                            gint64 now_us, const InfRequest **ret_request,
                                            gboolean *ret_is_new);
gboolean inf_request_queue_decide (InfRequestQueue *queue, guint64 id, gboolean accepts,
                                   gint64 now_us);
void inf_request_queue_consume_approval (InfRequestQueue *queue, const InfPeerId *submitter);
void inf_request_queue_remove (InfRequestQueue *queue, guint64 id);
GPtrArray *inf_request_queue_list (InfRequestQueue *queue);
const InfRequest *inf_request_queue_get (InfRequestQueue *queue, guint64 id);
gint64 inf_request_queue_next_expiry_us (InfRequestQueue *queue);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRequestQueue, inf_request_queue_free)
