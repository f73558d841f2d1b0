#include "grid/lease/inf-lease-protocol.h"

/* The calls from a submitter to a host, in the order of a lease's life, and then those that a host
 * makes. Each has its name, request, reply and timeout in milliseconds. A call is durable if it
 * commits either side to something that the ledger or the job store must remember after a crash. */

#define REQUEST_TIMEOUT_MS 10000
#define CHECK_TIMEOUT_MS 25000
#define ROUND_TRIP_MS 2000

/* Reserves slots for a queued job. The host replies when its offer changes. */
const InfRpcMethod inf_method_slots_wait
    = { "slots.wait", &inf_slot_reservation_type, &inf_slot_offer_type, 40000 };

/* The reply holds the signed lease. */
const InfRpcMethod inf_method_lease_request
    = { "lease.request", &inf_lease_request_type, &inf_lease_data_type, REQUEST_TIMEOUT_MS,
        INF_RPC_DURABLE };

/* Frees a job's unused leases, whose ids the submitter may never have received. */
const InfRpcMethod inf_method_lease_release
    = { "lease.release", &inf_job_ref_type, NULL, 10000, INF_RPC_DURABLE };

/* The host replies when it has the job's files. That may take hours, so the submitter polls
 * lease.progress instead of timing out. */
const InfRpcMethod inf_method_lease_prepare
    = { "lease.prepare", &inf_lease_prepare_type, &inf_lease_prepared_type, 0, INF_RPC_DURABLE };

/* Also keeps an idle lease alive. On a slow link, the reply is queued behind file data. */
const InfRpcMethod inf_method_lease_progress
    = { "lease.progress", &inf_lease_ref_type, &inf_lease_progress_type, 60000 };

/* The host starts its sandbox and pings the job's other nodes. */
const InfRpcMethod inf_method_lease_check
    = { "lease.check", &inf_lease_ref_type, &inf_lease_checked_type, CHECK_TIMEOUT_MS,
        INF_RPC_DURABLE };

/* A voucher is sent again after a timeout, because the host's disk may have been full. */
const InfRpcMethod inf_method_lease_pay
    = { "lease.pay", &inf_lease_pay_type, NULL, 5000, INF_RPC_DURABLE };

/* The request holds a ticket, which makes the caller the lease's reader; see inf-lease-ticket.h. */
const InfRpcMethod inf_method_lease_admit
    = { "lease.admit", &inf_lease_data_type, NULL, REQUEST_TIMEOUT_MS };

/* The reply holds the next output of a lease. It is delayed briefly if there is none. */
const InfRpcMethod inf_method_lease_follow
    = { "lease.follow", &inf_lease_follow_type, &inf_lease_followed_type, 10000, INF_RPC_BULK };

/* Exchanges the job's progress for its resource use. */
const InfRpcMethod inf_method_job_status
    = { "job.status", &inf_lease_status_type, &inf_lease_usage_type, 5000 };

/* The reply holds the lease, signed again with the new duration. A shorter duration undoes an
 * extension that another host refused. */
const InfRpcMethod inf_method_lease_extend
    = { "lease.extend", &inf_lease_extension_type, &inf_lease_data_type, REQUEST_TIMEOUT_MS,
        INF_RPC_DURABLE };

/* The reply holds part of a file of the running job, or a list of its files. */
const InfRpcMethod inf_method_lease_browse
    = { "lease.browse", &inf_lease_browse_type, &inf_lease_data_type, 60000 };

/* Sends SIGTERM, and replies when the program has exited. The timeout exceeds any grace period. */
const InfRpcMethod inf_method_lease_terminate
    = { "lease.terminate", &inf_lease_terminate_type, NULL, 60000, INF_RPC_DURABLE };

/* Ends all processes, and replies with the bill. The job's state machine times out after 10 s. */
const InfRpcMethod inf_method_lease_stop
    = { "lease.stop", &inf_lease_stop_type, &inf_lease_stopped_type, 9000, INF_RPC_DURABLE };

/* The reply holds the signed InfLeaseOutputs. It is polled for like lease.prepare. */
const InfRpcMethod inf_method_lease_outputs
    = { "lease.outputs", &inf_lease_ref_type, &inf_lease_data_type, 0, INF_RPC_DURABLE };

/* The same for the last savepoint of a batch, which keeps running. */
const InfRpcMethod inf_method_lease_savepoint
    = { "lease.checkpoint", &inf_lease_ref_type, &inf_lease_data_type, 60000 };

/* The reply holds the paths that the job has not found so far; see inf-lookup-table.h. */
const InfRpcMethod inf_method_lease_lookups
    = { "lease.lookups", &inf_lease_ref_type, &inf_lease_data_type, REQUEST_TIMEOUT_MS };

/* The host stops the lease if necessary, and deletes it. */
const InfRpcMethod inf_method_lease_close
    = { "lease.close", &inf_lease_ref_type, NULL, 10000, INF_RPC_DURABLE };

/* From a host whose ranks printed `@infinity checkpoint`, to the job's first host. */
const InfRpcMethod inf_method_checkpoint_request
    = { "checkpoint.request", &inf_job_ref_type, NULL, 10000 };

/* From the first host to the others, after it has copied the checkpoint files. It fails unless the
 * job is still running there. */
const InfRpcMethod inf_method_checkpoint_confirm
    = { "checkpoint.confirm", &inf_job_ref_type, NULL, 30000 };

/* From the first host to the submitter, or to the reader if that has followed last. It replies when
 * it has saved the checkpoint. The caller derives the timeout from the size. */
const InfRpcMethod inf_method_checkpoint_submit
    = { "checkpoint.submit", &inf_checkpoint_offer_type, NULL, 0, INF_RPC_DURABLE };

/* The same to another host, if the submitter did not take it. */
const InfRpcMethod inf_method_checkpoint_replicate
    = { "checkpoint.replicate", &inf_checkpoint_offer_type, NULL, 0 };

/* From a host to another node of the job. It times out before lease.check does, so that the host
 * can report which node is unreachable. */
const InfRpcMethod inf_method_host_ping
    = { "host.ping", NULL, NULL, CHECK_TIMEOUT_MS - INF_LEASE_GOSSIP_TIMEOUT_MS - ROUND_TRIP_MS };

/* From a host whose owner reclaims it, to the job's other hosts. It works like lease.terminate. */
const InfRpcMethod inf_method_lease_notice
    = { "lease.notice", &inf_job_ref_type, NULL, 0, INF_RPC_DURABLE };

/* From the other hosts of a job to its first host. inf-lease-heartbeat.c has the timeout. */
const InfRpcMethod inf_method_lease_heartbeat
    = { "lease.heartbeat", &inf_heartbeat_type, &inf_heartbeat_type, 0 };
