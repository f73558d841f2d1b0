#pragma once

#include "grid/lease/inf-spool-frame.h"
#include "grid/submit/lease/inf-lease-client.h"

#define INF_TYPE_LEASE_FOLLOWER (inf_lease_follower_get_type ())
G_DECLARE_FINAL_TYPE (InfLeaseFollower, inf_lease_follower, INF, LEASE_FOLLOWER, GObject)

/**
 * InfLeaseFollower:
 * @has_ended: no process is left on the host, and all frames were read
 * @is_forgotten: the host does not know the lease; @has_ended is set too
 * @end_cause: (nullable): why the host ended the lease
 * @fault: untrusted; the other host whose failure led to @end_cause, if any
 * @current_us: a monotonic time such that all earlier frames were read
 * @is_unreachable: the host has been silent for some seconds, although other nodes respond
 * @is_lost: the host failed while this node was watching, so it cannot have a result; or it has
 *   been silent for longer than its voucher and its grace period last
 * @may_return: a lost host may still have the job: it has only stopped replying, or has announced
 *   its sleep, and its voucher lasts
 *
 * Reads the spool of one lease from its start, over whatever link there is, and never gives
 * up by itself. The fields are read-only.
 *
 * Signals:
 * `frame` (const InfSpoolFrame *frame): the next frame, which is untrusted
 * `changed`: the fields may have changed
 */
struct _InfLeaseFollower
{
  GObject parent;

  InfLeaseClient *client;
  gboolean has_ended;
  gboolean is_forgotten;
  InfCause *end_cause;
  InfHostFault fault;
  gint64 current_us;
  gboolean is_unreachable;
  gboolean is_lost;
  gboolean may_return;

  /*< private >*/
  InfJobContext *context;
  GCancellable *cancellable;
  InfLinkHold *hold;
  guint timer;
  guint64 offset;
  gint64 asked_us;       /* when the pending request was sent, or 0 */
  guint n_empty_replies; /* since the last tick */
  guint n_link_failures; /* since the last reply */
  gboolean was_away;
  gboolean is_asleep;        /* according to the last reply */
  gboolean has_hung_up;      /* the silence began with a closed link, as when a node crashes */
  gint64 online_boottime_us; /* when this node last knew that it was online */
  guint unanswered_s;        /* how long the host has been silent */
  guint silent_s;            /* the same, while this node was online */
};

InfLeaseFollower *inf_lease_follower_new (InfJobContext *context, InfLeaseClient *client,
                                          gboolean was_away);
void inf_lease_follower_stop (InfLeaseFollower *follower);
