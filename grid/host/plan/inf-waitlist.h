#pragma once

#include "grid/host/lease/inf-quotas.h"

/* How long free slots stay reserved for a waiting submitter. Also how long a submitter stays on
 * the waitlist without renewing its request. */
#define INF_WAITLIST_TIMEOUT_US ((gint64)60 * G_USEC_PER_SEC)

typedef struct _InfWaitlist InfWaitlist;

InfWaitlist *inf_waitlist_new (InfQuotas *quotas);
void inf_waitlist_free (InfWaitlist *list);

gboolean inf_waitlist_is_empty (const InfWaitlist *list);
gboolean inf_waitlist_has_other (const InfWaitlist *list, const InfPeerId *submitter);
guint64 inf_waitlist_get_last_ticket (const InfWaitlist *list);
guint inf_waitlist_count_ahead (const InfWaitlist *list, const InfPeerId *submitter);
guint inf_waitlist_hold_back_batch (InfWaitlist *list, const InfPeerId *submitter, gint64 slice_us);

void inf_waitlist_put (InfWaitlist *list, const InfPeerId *submitter, guint64 ticket, guint slots,
                       gint64 now_us);
void inf_waitlist_advance (InfWaitlist *list, guint slots_free, gint64 now_us);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfWaitlist, inf_waitlist_free)
