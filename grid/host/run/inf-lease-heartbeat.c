#include "grid/host/run/inf-lease-heartbeat.h"

#include "common/inf-clock.h"
#include "grid/lease/inf-lease-times.h"
#include "grid/runtime/sandbox/inf-sandbox.h"

#include <string.h>

/* Every other host of a job calls `lease.heartbeat` on the first host, again and again. The first
 * host holds each call until its next tick, but replies at once when the job ends there. Another
 * host reports its own end in a last call. Both sides treat a long silence as the loss of the
 * other, and the first host passes a failure on to the remaining hosts.
 *
 * A call also says whether its sender has suspended the job, and a reply whether any host but the
 * caller has. A change is sent at once. */

#define TICK_MS 2000
/* A first host that replies at once must not keep this one busy. */
#define MAX_REPLIES_PER_TICK 8
/* Each change freezes or thaws the job. One that is ignored is reported again at the next tick. */
#define MAX_CHANGES_PER_TICK 4
/* The job's connections end with their link, so the grace period of an outage no longer helps. This
 * is enough for a new link after a change of address. */
#define LINK_DOWN_TIMEOUT_US inf_clock_scale_timeout (10 * G_TIME_SPAN_SECOND)

/* A host that this one exchanges heartbeats with. */
typedef struct
{
  gint64 deadline_us; /* 0 if it is not expected to be heard from */
  gint64 heard_us;
  gboolean is_cut_off;             /* its link has closed since it was last heard from */
  gboolean has_finished;           /* it reported a normal end after the job had ended here */
  InfSuspension suspension;        /* the last that it has reported */
  guint n_changes;                 /* of @suspension, since the last tick */
  InfSuspensionReason told_reason; /* in the last reply to it */
  InfRpcCall *call;                /* its held call, or NULL */
} Other;

struct _InfLeaseHeartbeat
{
  InfJobContext *context;
  InfLease *lease;
  InfLeaseFiles *files;
  InfJobEndedFunc on_ended;
  InfJobSuspendedFunc on_suspended;
  gpointer user_data;
  InfSuspensionReason own_reason;
  gint64 own_until_unix_us; /* when @own_reason is expected to end, or 0 */
  GArray *others;           /* Other, by index in the job's network */
  InfJobHeartbeat own;
  GCancellable *calling; /* NULL between calls */
  guint n_replies;       /* since the last tick */
  guint timer;           /* runs while the job does */
  gulong link_handler;
};

/* The arguments must outlive the result. */
InfLeaseHeartbeat *
inf_lease_heartbeat_new (InfJobContext *context, InfLease *lease, InfLeaseFiles *files,
                         InfJobEndedFunc on_ended, InfJobSuspendedFunc on_suspended,
                         gpointer user_data)
{
  InfLeaseHeartbeat *self = g_new (InfLeaseHeartbeat, 1);

  *self = (InfLeaseHeartbeat){
    .context = context,
    .lease = lease,
    .files = files,
    .on_ended = on_ended,
    .on_suspended = on_suspended,
    .user_data = user_data,
    .others = g_array_new (FALSE, TRUE, sizeof (Other)),
  };
  memcpy (self->own.job_id, inf_lease_get_terms (lease)->job_id, sizeof self->own.job_id);
  inf_peer_id_of_key (&inf_lease_get_terms (lease)->submitter, &self->own.submitter);
  return self;
}

static const InfLeasePrepare *
get_prepare (InfLeaseHeartbeat *self)
{
  return inf_lease_files_get_prepare (self->files);
}

static const InfParticipant *
get_participant (InfLeaseHeartbeat *self, guint index)
{
  return get_prepare (self)->participants->pdata[index - 1];
}

static gboolean
is_first (InfLeaseHeartbeat *self)
{
  return get_prepare (self)->own_index == INF_SANDBOX_FIRST_HOST_INDEX;
}

/* Returns: the index of the host @peer_id in the job's network, or 0 */
static guint
find_host (InfLeaseHeartbeat *self, const InfPeerId *peer_id)
{
  for (guint i = INF_SANDBOX_FIRST_HOST_INDEX; i <= get_prepare (self)->participants->len; i++)
    if (inf_peer_id_equal (&get_participant (self, i)->peer_id, peer_id))
      return i;
  return 0;
}

static Other *
get_other (InfLeaseHeartbeat *self, guint index)
{
  if (index >= self->others->len)
    g_array_set_size (self->others, index + 1);
  return &g_array_index (self->others, Other, index);
}

static InfSuspension
get_own_suspension (InfLeaseHeartbeat *self)
{
  if (self->own_reason == INF_SUSPENSION_NONE)
    return (InfSuspension){ 0 };
  return (InfSuspension){ .reason = self->own_reason,
                          .host_index = get_prepare (self)->own_index,
                          .left_us = CLAMP (self->own_until_unix_us - g_get_real_time (), 0,
                                            INF_LEASE_MAX_DURATION_US) };
}

/* Returns: why a host of the job wants it suspended, as far as this one knows. Of several, it is
 *   this host, or else the one that will take longest
 * @except_index: a host whose own reason does not count, or 0 */
InfSuspension
inf_lease_heartbeat_get_suspension (InfLeaseHeartbeat *self, guint except_index)
{
  InfSuspension found = { 0 };

  if (self->own_reason != INF_SUSPENSION_NONE && except_index != get_prepare (self)->own_index)
    return get_own_suspension (self);
  for (guint i = 0; i < self->others->len; i++)
    {
      const InfSuspension *other = &get_other (self, i)->suspension;

      if (other->reason == INF_SUSPENSION_NONE || other->host_index == except_index)
        continue;
      if (found.reason == INF_SUSPENSION_NONE || other->left_us > found.left_us)
        found = *other;
    }
  return found;
}

/* Completes the held call of the host @index, if there is one. */
static void
reply_to (InfLeaseHeartbeat *self, guint index)
{
  InfRpcCall *call = g_steal_pointer (&get_other (self, index)->call);
  InfJobHeartbeat reply = self->own;

  if (!call)
    return;
  reply.suspension = inf_lease_heartbeat_get_suspension (self, index);
  get_other (self, index)->told_reason = reply.suspension.reason;
  inf_rpc_return (call, &reply);
}

static void
reply_to_all (InfLeaseHeartbeat *self)
{
  for (guint i = 0; i < self->others->len; i++)
    reply_to (self, i);
}

/* Records what the host @index has reported. */
static void
note_suspension (InfLeaseHeartbeat *self, guint index, InfSuspension suspension)
{
  InfSuspension *known = &get_other (self, index)->suspension;
  gboolean has_changed
      = known->reason != suspension.reason || known->host_index != suspension.host_index;

  if (has_changed && ++get_other (self, index)->n_changes > MAX_CHANGES_PER_TICK)
    return;
  *known = suspension;
  if (!has_changed)
    return;
  reply_to_all (self);
  self->on_suspended (self->user_data);
}

/* A host that has announced its sleep was reclaimed by its owner, and has not failed. */
static void
report_loss (InfLeaseHeartbeat *self, guint index)
{
  const InfSuspension *last = &get_other (self, index)->suspension;
  const InfHostFault fault = {
    .host_index = index,
    .is_lost = TRUE,
    .is_reclaimed = last->reason == INF_SUSPENSION_ASLEEP && last->host_index == index,
  };

  self->on_ended (&fault, self->user_data);
}

static void
stop_watching (InfLeaseHeartbeat *self)
{
  g_clear_handle_id (&self->timer, g_source_remove);
  g_clear_signal_handler (&self->link_handler, self->context->links);
  g_cancellable_cancel (self->calling);
  g_clear_object (&self->calling);
  reply_to_all (self);
}

void
inf_lease_heartbeat_free (InfLeaseHeartbeat *self)
{
  stop_watching (self);
  g_array_unref (self->others);
  inf_record_unref (self->own.fault.cause);
  g_free (self);
}

/* The timeout is that of an outage, plus the time between two heartbeats. */
static void
note_heard (InfLeaseHeartbeat *self, guint index)
{
  const InfLeaseTerms *terms = inf_lease_get_terms (self->lease);

  get_other (self, index)->is_cut_off = FALSE;
  get_other (self, index)->heard_us = g_get_monotonic_time ();
  get_other (self, index)->deadline_us
      = g_get_monotonic_time () + TICK_MS * 1000 + INF_LEASE_ADVANCE_US + terms->grace_us;
}

static void
call_first_host (InfLeaseHeartbeat *self, GAsyncReadyCallback callback)
{
  const InfParticipant *first = get_participant (self, INF_SANDBOX_FIRST_HOST_INDEX);

  if (callback)
    self->calling = g_cancellable_new ();
  self->own.suspension = get_own_suspension (self);
  inf_rpc_call_async (self->context->links, &first->peer_id, &inf_method_lease_heartbeat,
                      &self->own, self->calling, callback, self);
}

/* Returns: the untrusted @suspension from the first host, with a valid index of another host */
static InfSuspension
check_suspension (InfLeaseHeartbeat *self, InfSuspension suspension)
{
  const InfLeasePrepare *prepare = get_prepare (self);
  gboolean is_other_host = suspension.host_index >= INF_SANDBOX_FIRST_HOST_INDEX
                           && suspension.host_index <= prepare->participants->len
                           && suspension.host_index != prepare->own_index;

  if (!is_other_host)
    suspension.host_index = INF_SANDBOX_FIRST_HOST_INDEX;
  return suspension;
}

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfLeaseHeartbeat *self = user_data;
  g_autoptr (InfJobHeartbeat) reply = NULL;
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, &reply, &error);
  /* If the call was cancelled, @self may have been freed. */
  if (g_cancellable_is_cancelled (g_task_get_cancellable (G_TASK (result))))
    return;
  g_clear_object (&self->calling);
  if (inf_error_is_not_found (error))
    report_loss (self, INF_SANDBOX_FIRST_HOST_INDEX);
  if (!reply)
    return; /* The next tick retries. */
  note_heard (self, INF_SANDBOX_FIRST_HOST_INDEX);
  if (!reply->has_ended)
    {
      if (++self->n_replies <= MAX_REPLIES_PER_TICK)
        call_first_host (self, on_reply);
      note_suspension (self, INF_SANDBOX_FIRST_HOST_INDEX,
                       check_suspension (self, reply->suspension));
      return;
    }
  self->own.has_succeeded = reply->has_succeeded;
  if (reply->fault.host_index > get_prepare (self)->participants->len)
    reply->fault.host_index = INF_SANDBOX_FIRST_HOST_INDEX;
  self->on_ended (reply->fault.host_index ? &reply->fault : NULL, self->user_data);
}

static gboolean
on_tick (gpointer user_data)
{
  InfLeaseHeartbeat *self = user_data;

  for (guint i = 0; i < self->others->len; i++)
    {
      gint64 deadline_us = get_other (self, i)->deadline_us;

      get_other (self, i)->n_changes = 0;
      if (deadline_us > 0 && g_get_monotonic_time () >= deadline_us)
        {
          get_other (self, i)->deadline_us = 0;
          report_loss (self, i);
          return G_SOURCE_CONTINUE;
        }
    }
  reply_to_all (self);
  self->n_replies = 0;
  if (!is_first (self) && !self->calling)
    call_first_host (self, on_reply);
  return G_SOURCE_CONTINUE;
}

static void
on_link_down (InfLinks *links, const InfPeerId *peer_id, gpointer user_data)
{
  Other *other = get_other (user_data, find_host (user_data, peer_id));

  other->is_cut_off = TRUE;
  other->deadline_us = MIN (other->deadline_us, g_get_monotonic_time () + LINK_DOWN_TIMEOUT_US);
}

/* Call this when the job is launched. */
void
inf_lease_heartbeat_start (InfLeaseHeartbeat *self)
{
  guint last_index = get_prepare (self)->participants->len;

  if (last_index == INF_SANDBOX_FIRST_HOST_INDEX || self->own.has_ended)
    return;
  self->timer = g_timeout_add (TICK_MS, on_tick, self);
  self->link_handler
      = g_signal_connect (self->context->links, "link-down", G_CALLBACK (on_link_down), self);
  if (is_first (self))
    {
      for (guint i = INF_SANDBOX_FIRST_HOST_INDEX + 1; i <= last_index; i++)
        note_heard (self, i);
      return;
    }
  note_heard (self, INF_SANDBOX_FIRST_HOST_INDEX);
  call_first_host (self, on_reply);
}

/**
 * inf_lease_heartbeat_set_suspension:
 * @reason: why this host suspends the job; none if it does not
 * @until_unix_us: when that is expected to end, or 0
 */
void
inf_lease_heartbeat_set_suspension (InfLeaseHeartbeat *self, InfSuspensionReason reason,
                                    gint64 until_unix_us)
{
  gboolean has_changed = reason != self->own_reason;

  self->own_reason = reason;
  self->own_until_unix_us = until_unix_us;
  if (!has_changed || !self->timer)
    return;
  if (is_first (self))
    {
      reply_to_all (self);
      return;
    }
  g_cancellable_cancel (self->calling);
  g_clear_object (&self->calling);
  call_first_host (self, on_reply);
}

/* Call this when the program exits. Open MPI 5 exits with status 0 as soon as it loses a host, so a
 * closed link counts as a loss at once. */
void
inf_lease_heartbeat_check_links (InfLeaseHeartbeat *self)
{
  for (guint i = 0; self->timer && i < self->others->len; i++)
    if (get_other (self, i)->is_cut_off && get_other (self, i)->deadline_us > 0)
      report_loss (self, i);
}

/* Returns whether another host has missed a heartbeat, or has lost its link. */
gboolean
inf_lease_heartbeat_is_overdue (InfLeaseHeartbeat *self)
{
  gint64 due_us = g_get_monotonic_time () - 2 * TICK_MS * 1000;

  for (guint i = 0; i < self->others->len; i++)
    if (get_other (self, i)->deadline_us > 0
        && (get_other (self, i)->is_cut_off || get_other (self, i)->heard_us < due_us))
      return TRUE;
  return FALSE;
}

/**
 * inf_lease_heartbeat_stop:
 * @fault: (nullable): the host that failed, which may be this one; %NULL for a normal end
 * @has_succeeded: whether the program has succeeded here
 *
 * Reports to the other hosts that the job has ended here. Only the first call has an effect.
 */
void
inf_lease_heartbeat_stop (InfLeaseHeartbeat *self, const InfHostFault *fault,
                          gboolean has_succeeded)
{
  gboolean was_running = self->timer != 0;

  if (self->own.has_ended)
    return;
  self->own.has_ended = TRUE;
  if (is_first (self))
    self->own.has_succeeded = has_succeeded;
  if (fault)
    self->own.fault = inf_host_fault_copy (fault);
  stop_watching (self);
  if (was_running && !is_first (self))
    call_first_host (self, NULL);
}

/* Returns whether the job has ended, and its program has succeeded on the first host. */
gboolean
inf_lease_heartbeat_has_succeeded (InfLeaseHeartbeat *self)
{
  return self->own.has_succeeded && self->own.fault.host_index == 0;
}

/* Returns whether this is the first host, and every other host has confirmed that it ran the job to
 * its end. Without that, an exit status of 0 may hide the loss of a host. */
gboolean
inf_lease_heartbeat_is_end_confirmed (InfLeaseHeartbeat *self)
{
  guint last_index = get_prepare (self)->participants->len;

  for (guint i = INF_SANDBOX_FIRST_HOST_INDEX + 1; i <= last_index; i++)
    if (!get_other (self, i)->has_finished)
      return FALSE;
  return last_index > INF_SANDBOX_FIRST_HOST_INDEX;
}

/* @call: (transfer full): an untrusted `lease.heartbeat` that names this lease's job */
void
inf_lease_heartbeat_serve (InfLeaseHeartbeat *self, InfRpcCall *call)
{
  const InfJobHeartbeat *request = inf_rpc_get_request (call);
  guint index = is_first (self) ? find_host (self, inf_rpc_get_peer_id (call)) : 0;

  if (index <= INF_SANDBOX_FIRST_HOST_INDEX)
    {
      inf_rpc_return_new_error (call, INF_ERROR_NOT_FOUND, "no such job");
      return;
    }
  if (request->has_ended)
    {
      /* A host can speak only for itself. */
      const InfHostFault fault
          = { index, request->fault.host_index != index || request->fault.is_lost,
              request->fault.cause, request->fault.is_over_limit, request->fault.is_reclaimed };

      get_other (self, index)->deadline_us = 0;
      get_other (self, index)->has_finished = self->own.has_ended && !request->fault.host_index;
      if (request->fault.host_index && self->timer)
        self->on_ended (&fault, self->user_data);
    }
  if (request->has_ended || self->own.has_ended)
    {
      inf_rpc_return (call, &self->own);
      return;
    }
  note_heard (self, index);
  reply_to (self, index);
  /* A host can speak only for itself. */
  InfSuspension suspension = request->suspension;
  suspension.host_index = index;
  note_suspension (self, index, suspension);
  get_other (self, index)->call = call;
  /* The caller has missed a change if that came between two of its calls. */
  if (inf_lease_heartbeat_get_suspension (self, index).reason
      != get_other (self, index)->told_reason)
    reply_to (self, index);
}
