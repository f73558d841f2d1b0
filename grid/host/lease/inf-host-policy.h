#pragma once

#include "common/inf-gpu-offer.h"
#include "grid/host/lease/inf-pay-deadlines.h"
#include "grid/host/lease/inf-tenant.h"
#include "grid/lease/inf-lease.h"
#include "libinfinity/views/host/inf-settings.h"
#include "libinfinity/views/inf-network-use.h"

#include <glib.h>

/**
 * InfHostPolicy:
 * @hosting: whether the host accepts jobs
 * @paused_reason: (nullable): a phrase such as "paused while not on AC power", or %NULL if not
 * paused
 * @admits_own_jobs: whether the pause applies only to other nodes
 * @slots: the number of ranks for all leases together
 * @slots_withheld: the part of @slots that other nodes don't get now, because of the owner's load
 * @memory_bytes: the memory for all leases together
 * @disk_bytes: the disk space for all leases together; 0 means the default
 * @price_ucredits: the price per second of all @slots and @memory_bytes
 * @max_duration_us: the longest allowed running time; 0 is unlimited
 * @notice_s: how long a program has to exit when the owner reclaims the machine
 * @grace_us: how long an unpaid job keeps running; 0 means %INF_PAY_GRACE_US
 * @allowed_submitters: (nullable) (element-type InfPeerId InfPeerId): a set that uses
 *   inf_peer_id_hash(); %NULL allows every member
 * @internet: (nullable): the internet access that jobs may have; %NULL allows none
 * @forward_reason: why jobs get no direct sockets on this host, if so
 *
 * The owner's hosting settings. All pointers are borrowed.
 */
typedef struct
{
  gboolean hosting;
  const char *paused_reason;
  gboolean admits_own_jobs;
  guint slots;
  guint slots_withheld;
  guint64 memory_bytes;
  guint64 disk_bytes;
  guint64 price_ucredits;
  gint64 max_duration_us;
  guint notice_s;
  gint64 grace_us;
  GHashTable *allowed_submitters;
  const InfInternetPolicy *internet;
  InfForwardReason forward_reason;
} InfHostPolicy;

/**
 * InfHostState:
 * @is_draining: whether the node is about to leave the grid or quit
 * @blocked_reason: (nullable): why the host cannot sandbox jobs, or %NULL if it can
 * @slots_used: slots held by open leases
 * @slots_reserved: slots reserved for submitters that have waited longer than the requester
 * @memory_used_bytes: memory granted to open leases
 * @arch: (nullable): for example "x86_64"
 * @open_mpi_version: (nullable): for example "4.1.4"; %NULL without Open MPI
 * @offers: (nullable) (array zero-terminated=1): installed programs that jobs may run
 * @gpus: the cards that the host shares, and which of them are free
 *
 * The state of the host at the time of a request. All pointers are borrowed.
 */
typedef struct
{
  InfPeerId peer_id;
  gboolean is_draining;
  const char *blocked_reason;
  guint slots_used;
  guint slots_reserved;
  guint64 memory_used_bytes;
  const char *arch;
  const char *open_mpi_version;
  const char *const *offers;
  InfGpuOffer gpus;
} InfHostState;

void inf_host_policy_complete_request (const InfHostPolicy *policy, InfLeaseRequest *request);
gboolean inf_host_policy_decide (const InfHostPolicy *policy, const InfHostState *state,
                                 const InfLeaseRequest *request, const InfTenant *tenant,
                                 GError **error);
gboolean inf_host_policy_decide_extension (const InfHostPolicy *policy, const InfHostState *state,
                                           const InfLeaseRequest *request, const InfTenant *tenant,
                                           GError **error);
guint inf_host_policy_count_slots (const InfHostPolicy *policy, const InfPeerId *host,
                                   const InfPeerId *tenant_id);
gboolean inf_host_policy_admits (const InfHostPolicy *policy, const InfHostState *state,
                                 const InfTenant *tenant);
guint64 inf_host_policy_get_rate (const InfHostPolicy *policy, const InfHostState *state,
                                  const InfLeaseRequest *request, const InfTenant *tenant);
void inf_host_policy_make_terms (const InfHostPolicy *policy, const InfHostState *state,
                                 const InfLeaseRequest *request, const InfPublicKey *host,
                                 const InfPublicKey *payer, const InfTenant *tenant,
                                 const guint8 lease_id[INF_LEASE_ID_SIZE_BYTES], gint64 now_unix_us,
                                 InfLeaseTerms *ret_terms);
