#include "grid/lease/inf-lease-control.h"

#include "grid/job/inf-job-name.h"
#include "common/inf-sanitize.h"
#include "grid/job/inf-progress-line.h"
#include "grid/lease/inf-message-private.h"

#define PAYLOAD_TYPE "(ayay)"
#define PAID_TYPE "(tx)"
#define PROGRESS_TYPE "(ttt)"
#define STATUS_TYPE "(ayds)"
#define USAGE_TYPE "(xx)"
#define CHECKED_TYPE "(ays)"
#define STOP_TYPE "(ays)"
#define STOPPED_TYPE "(ayays)"
#define BROWSE_TYPE "(ayst)"
#define REF_TYPE "(ay)"
#define SMALL_SIZE_BYTES 4096
#define MAX_CHECK_REASON_BYTES 500
/* No host reaches these limits. They keep sums over all hosts from overflowing. */
#define MAX_CPU_MILLI ((gint64)1000 << 16)
#define MAX_MEMORY_BYTES ((gint64)1 << 50)

static GVariant *
id_to_variant (const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES])
{
  return inf_wire_variant_from_data (lease_id, INF_LEASE_ID_SIZE_BYTES);
}

void
inf_lease_payload_init (InfLeasePayload *payload)
{
  *payload = (InfLeasePayload){ 0 };
}

void
inf_lease_payload_clear (InfLeasePayload *payload)
{
  g_clear_pointer (&payload->payload, g_bytes_unref);
}

/**
 * inf_lease_payload_encode:
 * @payload: at most %INF_LEASE_MAX_PAYLOAD_BYTES
 * @kind: %INF_KIND_LEASE_PAY or %INF_KIND_LEASE_CLOSE
 *
 * Returns: (transfer full): the encoded message
 */
GBytes *
inf_lease_payload_encode (const InfLeasePayload *payload, guint8 kind)
{
  return inf_wire_encode (kind, g_variant_new ("(@ay@ay)", id_to_variant (payload->lease_id),
                                               inf_wire_variant_from_bytes (payload->payload)));
}

/**
 * inf_lease_payload_decode:
 * @payload: (out caller-allocates): free with inf_lease_payload_clear(); unchanged on failure
 * @bytes: the untrusted data to decode
 * @kind: the expected message kind
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_payload_decode (InfLeasePayload *payload, GBytes *bytes, guint8 kind, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, kind, G_VARIANT_TYPE (PAYLOAD_TYPE),
                                               INF_LEASE_MAX_PAYLOAD_BYTES + 256, error);
  g_autoptr (GVariant) id = NULL;
  g_autoptr (GVariant) data = NULL;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay@ay)", &id, &data);
  if (g_variant_n_children (data) > INF_LEASE_MAX_PAYLOAD_BYTES)
    return inf_message_invalid (error, "voucher or settlement is too large");
  if (!inf_message_get_fixed (id, payload->lease_id, sizeof payload->lease_id, "lease id", error))
    return FALSE;
  payload->payload = inf_wire_bytes_from_variant (data);
  return TRUE;
}

void
inf_lease_checked_clear (InfLeaseChecked *checked)
{
  g_clear_pointer (&checked->unreachable, g_free);
  g_clear_pointer (&checked->reason, g_free);
}

GBytes *
inf_lease_checked_encode (const InfLeaseChecked *checked)
{
  g_autofree char *reason
      = inf_sanitize_line (checked->reason ? checked->reason : "", -1, MAX_CHECK_REASON_BYTES);
  GVariant *id = checked->unreachable ? inf_peer_id_to_variant (checked->unreachable)
                                      : inf_wire_variant_from_bytes (NULL);

  return inf_wire_encode (INF_KIND_LEASE_CHECKED, g_variant_new ("(@ays)", id, reason));
}

/**
 * inf_lease_checked_decode:
 * @checked: (out caller-allocates): cleared by inf_lease_checked_clear(); unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Returns: whether @checked was set; its reason is printable and not %NULL
 */
gboolean
inf_lease_checked_decode (InfLeaseChecked *checked, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_CHECKED, G_VARIANT_TYPE (CHECKED_TYPE), SMALL_SIZE_BYTES, error);
  g_autoptr (GVariant) field = NULL;
  const char *reason;
  InfPeerId id;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay&s)", &field, &reason);
  gboolean has_id = g_variant_n_children (field) > 0;
  if (has_id && !inf_peer_id_from_variant (field, &id))
    return inf_message_invalid (error, "invalid peer id in the reply to a check");
  checked->unreachable = has_id ? inf_peer_id_copy (&id) : NULL;
  checked->reason = inf_sanitize_line (reason, -1, MAX_CHECK_REASON_BYTES);
  return TRUE;
}

GBytes *
inf_lease_paid_encode (const InfLeasePaid *paid)
{
  return inf_wire_encode (INF_KIND_LEASE_PAID,
                          g_variant_new (PAID_TYPE, paid->accepted_ucredits, paid->paid_for_us));
}

/**
 * inf_lease_paid_decode:
 * @paid: (out caller-allocates): the decoded message; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_paid_decode (InfLeasePaid *paid, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_LEASE_PAID,
                                               G_VARIANT_TYPE (PAID_TYPE), SMALL_SIZE_BYTES, error);
  InfLeasePaid found;

  if (!body)
    return FALSE;
  g_variant_get (body, PAID_TYPE, &found.accepted_ucredits, &found.paid_for_us);
  if (found.accepted_ucredits > G_MAXINT64 || found.paid_for_us < 0)
    return inf_message_invalid (error, "paid amount or paid time is out of range");
  *paid = found;
  return TRUE;
}

GBytes *
inf_lease_progress_encode (const InfLeaseProgress *progress)
{
  return inf_wire_encode (
      INF_KIND_LEASE_PROGRESS,
      g_variant_new (PROGRESS_TYPE, progress->done_bytes, progress->size_bytes, progress->rate));
}

/**
 * inf_lease_progress_decode:
 * @progress: (out caller-allocates): the decoded message; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_progress_decode (InfLeaseProgress *progress, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_PROGRESS, G_VARIANT_TYPE (PROGRESS_TYPE), SMALL_SIZE_BYTES, error);
  InfLeaseProgress found;

  if (!body)
    return FALSE;
  g_variant_get (body, PROGRESS_TYPE, &found.done_bytes, &found.size_bytes, &found.rate);
  if (found.size_bytes > G_MAXINT64 || found.done_bytes > found.size_bytes
      || found.rate > G_MAXINT64)
    return inf_message_invalid (error, "transfer size or rate is out of range");
  *progress = found;
  return TRUE;
}

void
inf_lease_status_clear (InfLeaseStatus *status)
{
  g_clear_pointer (&status->text, g_free);
}

GBytes *
inf_lease_status_encode (const InfLeaseStatus *status)
{
  return inf_wire_encode (
      INF_KIND_LEASE_STATUS,
      g_variant_new ("(@ayds)", id_to_variant (status->lease_id), status->progress, status->text));
}

/**
 * inf_lease_status_decode:
 * @status: (out caller-allocates): free with inf_lease_status_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes and sanitizes the text to one short, printable line.
 */
gboolean
inf_lease_status_decode (InfLeaseStatus *status, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_STATUS, G_VARIANT_TYPE (STATUS_TYPE), SMALL_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  double progress;
  const char *text;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ayd&s)", &id, &progress, &text);
  if (!(progress >= -1 && progress <= 1))
    return inf_message_invalid (error, "progress is out of range");
  if (!inf_message_get_fixed (id, status->lease_id, sizeof status->lease_id, "lease id", error))
    return FALSE;
  status->progress = progress < 0 ? -1 : progress;
  status->text = inf_sanitize_line (text, -1, INF_PROGRESS_TEXT_MAX_BYTES);
  return TRUE;
}

GBytes *
inf_lease_usage_encode (const InfLeaseUsage *usage)
{
  return inf_wire_encode (INF_KIND_LEASE_USAGE,
                          g_variant_new (USAGE_TYPE, usage->cpu_milli, usage->memory_bytes));
}

/**
 * inf_lease_usage_decode:
 * @usage: (out caller-allocates): the decoded message; unchanged on failure
 * @bytes: the untrusted data to decode
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_usage_decode (InfLeaseUsage *usage, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_USAGE, G_VARIANT_TYPE (USAGE_TYPE), SMALL_SIZE_BYTES, error);
  InfLeaseUsage found;

  if (!body)
    return FALSE;
  g_variant_get (body, USAGE_TYPE, &found.cpu_milli, &found.memory_bytes);
  if (found.cpu_milli < -1 || found.cpu_milli > MAX_CPU_MILLI || found.memory_bytes < -1
      || found.memory_bytes > MAX_MEMORY_BYTES)
    return inf_message_invalid (error, "processor or memory use is out of range");
  *usage = found;
  return TRUE;
}

void
inf_lease_stop_init (InfLeaseStop *stop)
{
  *stop = (InfLeaseStop){ 0 };
}

void
inf_lease_stop_clear (InfLeaseStop *stop)
{
  g_clear_pointer (&stop->reason, g_free);
}

GBytes *
inf_lease_stop_encode (const InfLeaseStop *stop)
{
  g_autofree char *reason
      = inf_sanitize_line (stop->reason ? stop->reason : "", -1, INF_LEASE_MAX_REASON_BYTES);

  return inf_wire_encode (INF_KIND_LEASE_STOP,
                          g_variant_new ("(@ays)", id_to_variant (stop->lease_id), reason));
}

/**
 * inf_lease_stop_decode:
 * @stop: (out caller-allocates): free with inf_lease_stop_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes and sanitizes the reason to one printable line.
 */
gboolean
inf_lease_stop_decode (InfLeaseStop *stop, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (bytes, INF_KIND_LEASE_STOP,
                                               G_VARIANT_TYPE (STOP_TYPE), SMALL_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  const char *reason;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay&s)", &id, &reason);
  if (!inf_message_get_fixed (id, stop->lease_id, sizeof stop->lease_id, "lease id", error))
    return FALSE;
  stop->reason = inf_sanitize_line (reason, -1, INF_LEASE_MAX_REASON_BYTES);
  return TRUE;
}

void
inf_lease_stopped_init (InfLeaseStopped *stopped)
{
  *stopped = (InfLeaseStopped){ 0 };
}

void
inf_lease_stopped_clear (InfLeaseStopped *stopped)
{
  g_clear_pointer (&stopped->bill, g_bytes_unref);
  g_clear_pointer (&stopped->reason, g_free);
}

/**
 * inf_lease_stopped_encode:
 * @stopped: its bill must not exceed %INF_LEASE_MAX_PAYLOAD_BYTES
 *
 * Returns: (transfer full): the encoded message
 */
GBytes *
inf_lease_stopped_encode (const InfLeaseStopped *stopped)
{
  g_autofree char *reason
      = inf_sanitize_line (stopped->reason ? stopped->reason : "", -1, INF_LEASE_MAX_REASON_BYTES);

  return inf_wire_encode (INF_KIND_LEASE_STOPPED,
                          g_variant_new ("(@ay@ays)", id_to_variant (stopped->lease_id),
                                         inf_wire_variant_from_bytes (stopped->bill), reason));
}

/**
 * inf_lease_stopped_decode:
 * @stopped: (out caller-allocates): free with inf_lease_stopped_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes. The reason is one printable line or %NULL.
 */
gboolean
inf_lease_stopped_decode (InfLeaseStopped *stopped, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, INF_KIND_LEASE_STOPPED, G_VARIANT_TYPE (STOPPED_TYPE),
                         INF_LEASE_MAX_PAYLOAD_BYTES + SMALL_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  g_autoptr (GVariant) bill = NULL;
  const char *reason;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay@ay&s)", &id, &bill, &reason);
  if (g_variant_n_children (bill) > INF_LEASE_MAX_PAYLOAD_BYTES)
    return inf_message_invalid (error, "bill is too large");
  if (!inf_message_get_fixed (id, stopped->lease_id, sizeof stopped->lease_id, "lease id", error))
    return FALSE;
  stopped->bill = inf_wire_bytes_from_variant (bill);
  stopped->reason = *reason ? inf_sanitize_line (reason, -1, INF_LEASE_MAX_REASON_BYTES) : NULL;
  return TRUE;
}

void
inf_lease_browse_clear (InfLeaseBrowse *browse)
{
  g_clear_pointer (&browse->path, g_free);
}

GBytes *
inf_lease_browse_encode (const InfLeaseBrowse *browse)
{
  return inf_wire_encode (
      INF_KIND_LEASE_BROWSE,
      g_variant_new ("(@ayst)", id_to_variant (browse->lease_id), browse->path, browse->offset));
}

/**
 * inf_lease_browse_decode:
 * @browse: (out caller-allocates): free with inf_lease_browse_clear(); unchanged on failure
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes untrusted bytes. The resulting path cannot leave the job folder.
 */
gboolean
inf_lease_browse_decode (InfLeaseBrowse *browse, GBytes *bytes, GError **error)
{
  g_autoptr (GVariant) body = inf_wire_decode (
      bytes, INF_KIND_LEASE_BROWSE, G_VARIANT_TYPE (BROWSE_TYPE), SMALL_SIZE_BYTES, error);
  g_autoptr (GVariant) id = NULL;
  const char *path;
  guint64 offset;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@ay&st)", &id, &path, &offset);
  if ((*path && !inf_job_path_is_safe (path)) || offset > G_MAXINT64)
    return inf_message_invalid (error, "invalid path or offset for a job file");
  if (!inf_message_get_fixed (id, browse->lease_id, sizeof browse->lease_id, "lease id", error))
    return FALSE;
  browse->path = g_strdup (path);
  browse->offset = offset;
  return TRUE;
}

/**
 * inf_lease_ref_encode:
 * @kind: a message kind that carries only an id, such as %INF_KIND_LEASE_CHECK
 *
 * Returns: (transfer full): the encoded message
 */
GBytes *
inf_lease_ref_encode (const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES], guint8 kind)
{
  return inf_wire_encode (kind, g_variant_new ("(@ay)", id_to_variant (lease_id)));
}

/**
 * inf_lease_ref_decode:
 * @ret_lease_id: (out): the decoded id; unchanged on failure
 * @bytes: the untrusted data to decode
 * @kind: the expected message kind
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 */
gboolean
inf_lease_ref_decode (guint8 ret_lease_id[INF_LEASE_ID_SIZE_BYTES], GBytes *bytes, guint8 kind,
                      GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (bytes, kind, G_VARIANT_TYPE (REF_TYPE), SMALL_SIZE_BYTES, error);

  if (!body)
    return FALSE;
  g_autoptr (GVariant) id = g_variant_get_child_value (body, 0);
  return inf_message_get_fixed (id, ret_lease_id, INF_LEASE_ID_SIZE_BYTES, "lease id", error);
}
