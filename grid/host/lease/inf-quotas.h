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

#define INF_QUOTA_STORING_US G_TIME_SPAN_HOUR

typedef struct
{
  gint64 paid_us;
  gint64 unpaid_us[INF_UNPAID_N_KINDS];
} InfUsedTime;

/* Limits each submitter's unpaid time across all of its leases, because a new lease would reset a
 * limit per lease. It does no I/O. All times are monotonic. */
typedef struct _InfQuotas InfQuotas;

InfQuotas *inf_quotas_new (const InfPeerId *own_id);
void inf_quotas_free (InfQuotas *quotas);

void inf_quotas_charge (InfQuotas *quotas, const InfPeerId *submitter, const InfUsedTime *used,
                        gint64 now_us);
gint64 inf_quotas_get_blocked_us (const InfQuotas *quotas, const InfPeerId *submitter,
                                  InfUnpaidKind kind, gint64 now_us);
gboolean inf_quotas_must_yield (const InfQuotas *quotas, const InfPeerId *submitter, gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfQuotas, inf_quotas_free)
