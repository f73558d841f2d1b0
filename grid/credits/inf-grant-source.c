#include "grid/credits/inf-grant-source.h"

/* Allowances follow the wall clock. A timer would miss a suspend or a clock step, so this source
 * reads that clock whenever the main loop wakes up. */

#define MAX_INTERVAL_US G_TIME_SPAN_MINUTE

typedef struct
{
  GSource source;
  InfLedger *ledger;
  InfMembership *membership;
  gulong watch_id;
  gint64 booked_unix_us;
  gint64 due_unix_us;
} GrantSource;

static void
book_grants (gpointer user_data)
{
  GrantSource *self = user_data;
  const InfMember *member = inf_membership_get_self (self->membership);
  gint64 now_unix_us = g_get_real_time ();
  gint64 next_unix_us = member ? inf_member_get_next_allowance_unix_us (member, now_unix_us) : 0;
  g_autoptr (GError) error = NULL;

  self->booked_unix_us = now_unix_us;
  self->due_unix_us = MIN (next_unix_us ?: G_MAXINT64, now_unix_us + MAX_INTERVAL_US);
  if (!member)
    return;
  if (!inf_ledger_set_granted (self->ledger, member->granted_ucredits, now_unix_us, &error)
      || !inf_ledger_set_allowances (self->ledger, inf_member_sum_allowances (member, now_unix_us),
                                     now_unix_us, &error))
    g_message ("cannot record a grant, will retry: %s", error->message);
}

static gboolean
is_booking_due (GSource *source)
{
  GrantSource *self = (GrantSource *)source;
  gint64 now_unix_us = g_get_real_time ();

  return now_unix_us < self->booked_unix_us || now_unix_us >= self->due_unix_us;
}

static gboolean
prepare_booking (GSource *source, int *ret_timeout_ms)
{
  gint64 left_us = ((GrantSource *)source)->due_unix_us - g_get_real_time ();

  *ret_timeout_ms = (int)(CLAMP (left_us, 0, MAX_INTERVAL_US) / 1000 + 1);
  return FALSE;
}

static gboolean
dispatch_booking (GSource *source, GSourceFunc callback, gpointer user_data)
{
  book_grants (source);
  return G_SOURCE_CONTINUE;
}

static void
stop_watching (gpointer user_data)
{
  GrantSource *self = user_data;

  inf_membership_unwatch (self->membership, self->watch_id);
}

/**
 * inf_grant_source_add:
 *
 * Books this node's grants and allowances in @ledger, now and whenever they change. Setting the
 * clock back takes allowances back, because hosts would not accept them.
 *
 * Returns: the id of a source, which borrows the arguments until it is removed
 */
guint
inf_grant_source_add (InfLedger *ledger, InfMembership *membership)
{
  static GSourceFuncs funcs = { prepare_booking, is_booking_due, dispatch_booking };
  g_autoptr (GSource) source = g_source_new (&funcs, sizeof (GrantSource));
  GrantSource *self = (GrantSource *)source;

  self->ledger = ledger;
  self->membership = membership;
  self->watch_id = inf_membership_watch (membership, book_grants, self);
  g_source_set_callback (source, NULL, self, stop_watching);
  book_grants (self);
  return g_source_attach (source, NULL);
}
