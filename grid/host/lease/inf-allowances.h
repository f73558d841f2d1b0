#pragma once

#include "discovery/identity/inf-peer-id.h"

/* The ways in which a submitter uses a host without paying. */
typedef enum
{
  INF_UNPAID_RESERVING,    /* the waitlist keeps free slots for it */
  INF_UNPAID_TRANSFERRING, /* a lease waits, for no longer than the size of its files explains */
  INF_UNPAID_WAITING,      /* a lease holds slots otherwise, while no program runs */
  INF_UNPAID_RUNNING,      /* a program runs beyond its vouchers */
  INF_UNPAID_STORING,      /* a stopped lease is retained */
  INF_UNPAID_N_KINDS
} InfUnpaidKind;

#define INF_ALLOWANCE_STORING_US G_TIME_SPAN_HOUR

typedef struct
{
  gint64 paid_us;
  gint64 unpaid_us[INF_UNPAID_N_KINDS];
} InfUsedTime;

/* Limits each submitter's unpaid time across all of its leases, because a new lease would reset a
 * limit per lease. It does no I/O. All times are monotonic. */
typedef struct _InfAllowances InfAllowances;

InfAllowances *inf_allowances_new (const InfPeerId *own_id);
void inf_allowances_free (InfAllowances *allowances);

void inf_allowances_charge (InfAllowances *allowances, const InfPeerId *submitter,
                            const InfUsedTime *used, gint64 now_us);
gint64 inf_allowances_get_blocked_us (const InfAllowances *allowances, const InfPeerId *submitter,
                                      InfUnpaidKind kind, gint64 now_us);
gboolean inf_allowances_must_yield (const InfAllowances *allowances, const InfPeerId *submitter,
                                    gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAllowances, inf_allowances_free)
