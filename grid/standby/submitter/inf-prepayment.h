#pragma once

#include "grid/inf-job-context.h"
#include "grid/standby/inf-standby-protocol.h"

/* What a former lease may have cost. A standby that bills more is not used again. */
typedef enum
{
  INF_BILL_UNKNOWN,  /* the standby may have acted since its last status */
  INF_BILL_REPORTED, /* as in that status */
  INF_BILL_BELIEVED, /* likewise, as far as this node was away. For a lease that the standby has
                        ended */
} InfExpectedBill;

#define INF_TYPE_PREPAYMENT (inf_prepayment_get_type ())
G_DECLARE_FINAL_TYPE (InfPrepayment, inf_prepayment, INF, PREPAYMENT, GObject)

/**
 * InfPrepayment:
 * @lease: (nullable): the current standby lease
 *
 * The submitter's side of its standby leases. It keeps the current one large enough, and closes all
 * others. The fields are read-only.
 *
 * Signals:
 * `lease-changed` (gboolean is_first): returns whether @lease is saved, so that it may get a
 *   voucher. A first lease replaces no other
 * `overbilled` (const InfPeerId *standby): it has billed more than it had reported
 */
struct _InfPrepayment
{
  GObject parent;

  InfLease *lease;

  /*< private >*/
  InfJobContext *context;
  guint64 signed_ucredits;
  bool is_acknowledged;      /* the standby has the highest voucher */
  guint64 used_ucredits;     /* what it has spent or reserved, as far as that is believed */
  guint64 reserved_ucredits; /* the part that moves to the next lease */
  guint64 reported_ucredits;
  bool believes_next;
  bool has_former_leases;
  GHashTable *expected; /* the id of a former lease → the most that it can have cost */
  guint n_closing;
  guint n_failures;
  gint64 next_close_us;
};

InfPrepayment *inf_prepayment_new (InfJobContext *context, GBytes *lease);
void inf_prepayment_note_absence (InfPrepayment *self);
void inf_prepayment_note_status (InfPrepayment *self, const InfStandbyStatus *status);
bool inf_prepayment_is_old (InfPrepayment *self);
bool inf_prepayment_is_due (InfPrepayment *self, guint64 cost_ucredits);
void inf_prepayment_pay_async (InfPrepayment *self, const InfPeerId *standby, guint64 cost_ucredits,
                               GCancellable *cancellable, GAsyncReadyCallback callback,
                               gpointer user_data);
InfStandbyStatus *inf_prepayment_pay_finish (GAsyncResult *result, GError **error);

void inf_prepayment_give_up (InfPrepayment *self, InfExpectedBill expected);
bool inf_prepayment_close_former (InfPrepayment *self);
