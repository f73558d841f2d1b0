#include "grid/standby/inf-standby-protocol.h"

#include "grid/lease/inf-lease-protocol.h"
#include "grid/lease/inf-price.h"

#define TIMEOUT_MS 10000
#define UCREDITS(S, m) INF_UINT64 (S, m), .max = INF_UCREDITS_MAX

static const InfField offer_fields[] = {
  { "battery", INF_BOOLEAN (InfStandbyOffer, has_battery) },
  { "online-us", INF_INT64 (InfStandbyOffer, online_us), .max = G_MAXINT64 },
  { "quota-bytes", INF_UINT64 (InfStandbyOffer, quota_bytes), .max = G_MAXINT64 },
};

const InfRecordType inf_standby_offer_type
    = { "standby offer", INF_FIELDS (InfStandbyOffer, offer_fields) };

static const InfField sync_fields[] = {
  { "leaving", INF_BOOLEAN (InfStandbySync, is_leaving) },
};

const InfRecordType inf_standby_sync_type
    = { "standby sync", INF_FIELDS (InfStandbySync, sync_fields) };

static const InfField status_fields[] = {
  { "willing", INF_BOOLEAN (InfStandbyStatus, is_willing) },
  { "acted", INF_BOOLEAN (InfStandbyStatus, has_acted) },
  { "copy", INF_RECORD (InfStandbyStatus, copy, inf_object_type) },
  { "left-bytes", INF_UINT64 (InfStandbyStatus, left_bytes), .max = G_MAXINT64 },
  { "quota-bytes", INF_UINT64 (InfStandbyStatus, quota_bytes), .max = G_MAXINT64 },
  { "spent-ucredits", UCREDITS (InfStandbyStatus, spent_ucredits) },
  { "reserved-ucredits", UCREDITS (InfStandbyStatus, reserved_ucredits) },
  { "available-ucredits", UCREDITS (InfStandbyStatus, available_ucredits) },
  { "lacks-space", INF_BOOLEAN (InfStandbyStatus, lacks_space) },
};

const InfRecordType inf_standby_status_type
    = { "standby status", INF_FIELDS (InfStandbyStatus, status_fields) };

static const InfField put_fields[] = {
  { "copy", INF_RECORD (InfStandbyPut, copy, inf_object_type) },
  { "note", INF_BYTES (InfStandbyPut, note), .max = INF_STANDBY_NOTE_MAX_SIZE_BYTES },
  { "epoch", INF_INT64 (InfStandbyPut, epoch) },
};

const InfRecordType inf_standby_put_type
    = { "standby put", INF_FIELDS (InfStandbyPut, put_fields) };

static const InfField runs_fields[] = {
  { "list", INF_RECORD (InfStandbyRuns, list, inf_object_type) },
  { "epoch", INF_INT64 (InfStandbyRuns, epoch), .min = 1, .max = G_MAXINT64, .initial = 1 },
};

const InfRecordType inf_standby_runs_type
    = { "standby runs", INF_FIELDS (InfStandbyRuns, runs_fields) };

static const InfField bill_fields[] = {
  { "amount-ucredits", UCREDITS (InfStandbyBill, amount_ucredits) },
};

const InfRecordType inf_standby_bill_type
    = { "standby bill", INF_FIELDS (InfStandbyBill, bill_fields) };

/* Asks whether the receiver would stand by. It fails with #INF_ERROR_REFUSED if not. */
const InfRpcMethod inf_method_standby_offer
    = { "standby.offer", NULL, &inf_standby_offer_type, 3000 };

/* Returns a signed standby lease. It replaces the sender's current one with its first voucher. */
const InfRpcMethod inf_method_standby_lease
    = { "standby.lease", NULL, &inf_lease_data_type, TIMEOUT_MS, INF_RPC_DURABLE };

/* Sends a voucher for either of those. */
const InfRpcMethod inf_method_standby_pay
    = { "standby.pay", &inf_lease_data_type, &inf_standby_status_type, TIMEOUT_MS,
        INF_RPC_DURABLE };

/* Replaces the copy, and returns once all its files are on the standby's disk. That also deletes
 * what the standby has kept, so it fails with #INF_ERROR_BUSY if a handback is due. */
const InfRpcMethod inf_method_standby_put
    = { "standby.put", &inf_standby_put_type, &inf_standby_status_type, 0, INF_RPC_DURABLE };

/* Tells the standby to take over, or else to stop acting. It fails with #INF_ERROR_NOT_FOUND if the
 * receiver is not the sender's standby. */
const InfRpcMethod inf_method_standby_sync
    = { "standby.sync", &inf_standby_sync_type, &inf_standby_status_type, TIMEOUT_MS };

/* Lists the runs that the standby has followed since the last copy. */
const InfRpcMethod inf_method_standby_runs
    = { "standby.runs", NULL, &inf_standby_runs_type, 6 * TIMEOUT_MS, INF_RPC_DURABLE };

/* Ends a standby lease, and returns its bill. If it is the current one, the copy and all outputs
 * are deleted. It fails with #INF_ERROR_BUSY until the standby has settled with its hosts. */
const InfRpcMethod inf_method_standby_close
    = { "standby.close", &inf_lease_ref_type, &inf_standby_bill_type, TIMEOUT_MS, INF_RPC_DURABLE };

/* Tells a submitter that its standby is no longer willing, so that it syncs at once. */
const InfRpcMethod inf_method_standby_withdraw = { "standby.withdraw", NULL, NULL, TIMEOUT_MS };
