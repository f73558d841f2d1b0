#pragma once

#include "common/record/inf-record.h"
#include "discovery/identity/inf-peer-id.h"
#include "libinfinity/spec/inf-job-id.h"
#include "libinfinity/views/inf-network-use.h"

#include <glib.h>

/**
 * InfJobLease:
 * @INF_JOB_LEASE_NONE: not requested yet, or refused
 * @INF_JOB_LEASE_REQUESTED: no reply yet; the host may already have granted it
 * @INF_JOB_LEASE_HELD: signed by the host
 * @INF_JOB_LEASE_CLOSING: being released or settled
 * @INF_JOB_LEASE_CLOSED: released, settled, or abandoned because the host is unreachable
 */
typedef enum
{
  INF_JOB_LEASE_NONE,
  INF_JOB_LEASE_REQUESTED,
  INF_JOB_LEASE_HELD,
  INF_JOB_LEASE_CLOSING,
  INF_JOB_LEASE_CLOSED,
} InfJobLease;

typedef enum
{
  INF_JOB_CONTACT_OK,
  INF_JOB_CONTACT_LOST, /* the host became unreachable in this attempt */
  INF_JOB_CONTACT_DEAD, /* it is known to be down, so no requests are sent to it */
} InfJobContact;

/* Why a host could not serve a run. */
typedef enum
{
  INF_JOB_FAULT_NONE,
  INF_JOB_FAULT_BUSY,
  INF_JOB_FAULT_FAILED,
} InfJobFault;

/* Reset whenever the job enters a state, and not saved. */
typedef struct
{
  gboolean has_replied; /* to the request of that state */

  /* Only reported in RUNNING. */
  gint64 cpu_milli;         /* the cores that the job uses, times 1000; -1 if unknown */
  gint64 memory_used_bytes; /* -1 if unknown */
  gint64 network_bytes_s;   /* likewise */
  gint64 busy_us;           /* the time of the last report of processor use, or of the first one */
  gboolean is_idle;         /* the job has had almost no processor time for a minute */
  int release_order;        /* of a silent host that is online; see inf_protocols_compare() */
} InfJobHostStateData;

/**
 * InfJobHost:
 * @index: the host's number in the job's virtual network, counted from 2 in the order in which the
 *   hosts were chosen
 * @slots: the number of slots leased
 * @price_ucredits: the host's price, in micro-credits per second
 * @lease_id: the id of the lease; all zero until %INF_JOB_LEASE_HELD
 * @signed_lease: (nullable): set once the lease is held
 * @spent_ucredits: the amount paid to the host
 * @promised_ucredits: the most that the host's vouchers allow it to bill; 0 once it is paid
 * @attempt: the number of the attempt that used the host
 * @run_number: the number of the run that used the host
 * @address: (nullable): the host's IP address when it was chosen
 * @cores: the number of cores of the machine
 * @gpu_model: (nullable): the model of the job's cards, for people
 * @run_us: how long the program ran; 0 until it has ended
 * @seen_unix_us: when the host last reported on the program, or 0
 * @has_sent_outputs: whether its final outputs were downloaded
 * @served_us: the running time that the host has reported; not saved
 * @ticket: (nullable): lets this node read the lease of a foreign run
 *
 * A host of one run. Only the state machine modifies it.
 */
typedef struct
{
  InfPeerId peer_id;
  char *name;
  guint index;
  guint slots;
  guint64 price_ucredits;
  InfJobLease lease;
  guint8 lease_id[INF_LEASE_ID_SIZE_BYTES];
  GBytes *signed_lease;
  InfJobContact contact;
  InfJobFault fault;
  guint64 spent_ucredits;
  guint64 promised_ucredits;
  guint64 repaid_ucredits; /* the part of a past cost that a standby has paid */
  guint attempt;
  guint run_number;
  char *address;
  guint cores;
  char *gpu_model;
  gint64 run_us;
  gint64 seen_unix_us;
  gboolean has_sent_outputs;
  gint64 served_us;
  GBytes *ticket;
  InfNetworkUse network;
  InfJobHostStateData in_state;
} InfJobHost;

extern const InfRecordType inf_job_host_type;

InfJobHost *inf_job_host_new (const InfPeerId *peer_id, const char *name, guint slots,
                              guint64 price_ucredits);
void inf_job_host_set_paid (InfJobHost *host, guint64 ucredits);
void inf_job_host_reset_state (InfJobHost *host);
guint64 inf_job_host_get_cost_ucredits (const InfJobHost *host, gint64 time_us);
guint64 inf_job_host_sum_prices (const GPtrArray *hosts);
InfJobHost *inf_job_host_get_total (GPtrArray *totals, const InfJobHost *host);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfJobHost, inf_record_unref)
