#pragma once

#include "discovery/identity/inf-peer-id.h"
#include "grid/job/inf-job-host.h"

#include <glib.h>

/**
 * InfLeaseChecked:
 * @unreachable: (nullable): a participant of the job that the host cannot reach; %NULL if it
 * reaches all
 * @reason: (nullable): why not, for people
 *
 * The reply to `lease.check` from a host whose sandbox is running.
 */
typedef struct
{
  InfPeerId *unreachable;
  char *reason;
} InfLeaseChecked;

void inf_lease_checked_clear (InfLeaseChecked *checked);
GBytes *inf_lease_checked_encode (const InfLeaseChecked *checked);
gboolean inf_lease_checked_decode (InfLeaseChecked *checked, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseChecked, inf_lease_checked_clear)

#define INF_LEASE_MAX_PAYLOAD_BYTES 65536
#define INF_LEASE_MAX_REASON_BYTES 1024

/**
 * InfLeasePayload:
 * @lease_id: the lease it is about
 * @payload: what the market's own decoder reads: a voucher or a settlement
 *
 * The body of `lease.pay` and `lease.close`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *payload;
} InfLeasePayload;

/**
 * InfLeasePaid:
 * @accepted_ucredits: the highest cumulative amount that the host has a valid voucher for
 * @paid_for_us: how much longer that lasts, by the host's clock; 0: used up
 *
 * The reply to `lease.pay`.
 */
typedef struct
{
  guint64 accepted_ucredits;
  gint64 paid_for_us;
} InfLeasePaid;

/**
 * InfLeaseStop:
 * @lease_id: the lease whose processes are to end
 * @reason: one line for the host's owner
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  char *reason;
} InfLeaseStop;

/**
 * InfLeaseStopped:
 * @lease_id: the lease of which nothing runs any more
 * @bill: what the market's own decoder reads; no bytes when nothing was ever paid
 * @reason: (nullable): why the host ended it of itself; %NULL when the client alone did
 *
 * The reply to `lease.stop`.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *bill;
  char *reason;
} InfLeaseStopped;

/**
 * InfLeaseMoved:
 * @done_bytes: of the lease's files, that the host has fetched or hashed by now
 * @size_bytes: of all of them; 0 while it does neither
 * @rate: bytes a second
 *
 * The reply to `lease.moved`, by which a client knows that an answer that takes long is still
 * worked at.
 */
typedef struct
{
  guint64 done_bytes;
  guint64 size_bytes;
  guint64 rate;
} InfLeaseMoved;

/* The most that is read of a file in one go. */
#define INF_LEASE_LOOK_MAX_BYTES (1024 * 1024)

/**
 * InfLeaseLook:
 * @lease_id: the lease into whose /job the client looks
 * @path: a file there; empty: which files there are
 * @offset: where in the file to begin
 *
 * The reply is the beginning of the rest of the file, empty at its end; or an encoded #InfFileList
 * without hashes.
 */
typedef struct
{
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  char *path;
  guint64 offset;
} InfLeaseLook;

void inf_lease_payload_init (InfLeasePayload *payload);
void inf_lease_payload_clear (InfLeasePayload *payload);
GBytes *inf_lease_payload_encode (const InfLeasePayload *payload, guint8 kind);
gboolean inf_lease_payload_decode (InfLeasePayload *payload, GBytes *bytes, guint8 kind,
                                   GError **error);

GBytes *inf_lease_paid_encode (const InfLeasePaid *paid);
gboolean inf_lease_paid_decode (InfLeasePaid *paid, GBytes *bytes, GError **error);

GBytes *inf_lease_moved_encode (const InfLeaseMoved *moved);
gboolean inf_lease_moved_decode (InfLeaseMoved *moved, GBytes *bytes, GError **error);

void inf_lease_stop_init (InfLeaseStop *stop);
void inf_lease_stop_clear (InfLeaseStop *stop);
GBytes *inf_lease_stop_encode (const InfLeaseStop *stop);
gboolean inf_lease_stop_decode (InfLeaseStop *stop, GBytes *bytes, GError **error);

void inf_lease_stopped_init (InfLeaseStopped *stopped);
void inf_lease_stopped_clear (InfLeaseStopped *stopped);
GBytes *inf_lease_stopped_encode (const InfLeaseStopped *stopped);
gboolean inf_lease_stopped_decode (InfLeaseStopped *stopped, GBytes *bytes, GError **error);

GBytes *inf_lease_ref_encode (const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES], guint8 kind);
gboolean inf_lease_ref_decode (guint8 ret_lease_id[INF_LEASE_ID_SIZE_BYTES], GBytes *bytes,
                               guint8 kind, GError **error);

void inf_lease_look_clear (InfLeaseLook *look);
GBytes *inf_lease_look_encode (const InfLeaseLook *look);
gboolean inf_lease_look_decode (InfLeaseLook *look, GBytes *bytes, GError **error);

G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseLook, inf_lease_look_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeasePayload, inf_lease_payload_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseStop, inf_lease_stop_clear)
G_DEFINE_AUTO_CLEANUP_CLEAR_FUNC (InfLeaseStopped, inf_lease_stopped_clear)
