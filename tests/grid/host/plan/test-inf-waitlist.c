#include "grid/host/plan/inf-waitlist.h"

#define MINUTE G_TIME_SPAN_MINUTE

static const InfPeerId oak = { { 1 } }, elm = { { 2 } }, ash = { { 3 } };

static void
test_ordered_by_ticket (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);

  inf_waitlist_put (list, &oak, 8, 1, 0);
  inf_waitlist_put (list, &elm, 7, 2, 1);
  g_assert_cmpuint (inf_waitlist_count_ahead (list, &elm), ==, 0);
  g_assert_cmpuint (inf_waitlist_count_ahead (list, &oak), ==, 2);
  g_assert_cmpuint (inf_waitlist_count_ahead (list, &ash), ==, 3);
  inf_waitlist_put (list, &elm, 9, 2, 2);
  g_assert_cmpuint (inf_waitlist_count_ahead (list, &oak), ==, 0);
  g_assert_cmpuint (inf_waitlist_get_last_ticket (list), ==, 9);
}

static void
test_free_slots_are_reserved_for_a_minute (void)
{
  static const struct
  {
    gint64 now_us;
    guint free, reserved;
  } steps[] = { { 0, 0, 2 },
                { 5 * MINUTE, 1, 2 },
                { 6 * MINUTE - 1, 1, 2 },
                { 6 * MINUTE, 1, 0 },
                { 7 * MINUTE, 0, 2 } };
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);

  for (guint i = 0; i < G_N_ELEMENTS (steps); i++)
    {
      inf_waitlist_put (list, &oak, 1, 2, steps[i].now_us);
      inf_waitlist_advance (list, steps[i].free, steps[i].now_us);
      g_assert_cmpuint (inf_waitlist_count_ahead (list, &elm), ==, steps[i].reserved);
    }
}

static void
test_entry_expires_unless_renewed (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);

  inf_waitlist_put (list, &oak, 1, 2, 0);
  inf_waitlist_advance (list, 0, MINUTE - 1);
  g_assert_false (inf_waitlist_is_empty (list));
  inf_waitlist_advance (list, 0, MINUTE);
  g_assert_true (inf_waitlist_is_empty (list));
}

static void
test_new_tickets_do_not_renew_a_reservation (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);
  guint reserved_s = 0;

  for (guint s = 0; s < 36000; s++)
    {
      inf_waitlist_put (list, &oak, 0, 0, s * G_TIME_SPAN_SECOND);
      inf_waitlist_put (list, &oak, s % 2, 1, s * G_TIME_SPAN_SECOND);
      inf_waitlist_advance (list, 1, s * G_TIME_SPAN_SECOND);
      reserved_s += inf_waitlist_count_ahead (list, &elm);
    }
  g_assert_cmpuint (reserved_s, >=, 3600);
  g_assert_cmpuint (reserved_s, <=, 3600 + 301);
}

static void
test_batches_are_held_back_for_a_slice (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);

  for (gint64 now_us = 0; now_us < 200 * MINUTE; now_us += MINUTE / 4)
    {
      gboolean is_open = now_us % (64 * MINUTE) < 11 * MINUTE;

      inf_waitlist_put (list, &oak, 1, 8, now_us);
      inf_waitlist_put (list, &elm, 2 + (guint64)now_us, 1, now_us);
      inf_waitlist_advance (list, 1, now_us);
      guint usual = inf_waitlist_count_ahead (list, &elm);
      g_assert_cmpuint (inf_waitlist_hold_back_batch (list, &elm, 10 * MINUTE), ==,
                        is_open ? 8 : usual);
      if (is_open)
        g_assert_cmpuint (inf_waitlist_count_ahead (list, &oak), ==, 0);
    }
}

static void
test_new_tickets_do_not_block_an_array (void)
{
  g_autoptr (InfQuotas) quotas = inf_quotas_new (&ash);
  g_autoptr (InfWaitlist) list = inf_waitlist_new (quotas);
  guint n_held = 0;

  for (guint i = 0; i < 6000; i++)
    {
      inf_waitlist_put (list, &oak, i % 2, 1, i * MINUTE / 4);
      inf_waitlist_advance (list, 1, i * MINUTE / 4);
      n_held += inf_waitlist_hold_back_batch (list, &elm, 10 * MINUTE);
    }
  g_assert_cmpuint (n_held, <, 3000);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/waitlist/ordered-by-ticket", test_ordered_by_ticket);
  g_test_add_func ("/waitlist/free-slots-are-reserved-for-a-minute",
                   test_free_slots_are_reserved_for_a_minute);
  g_test_add_func ("/waitlist/entry-expires-unless-renewed", test_entry_expires_unless_renewed);
  g_test_add_func ("/waitlist/new-tickets", test_new_tickets_do_not_renew_a_reservation);
  g_test_add_func ("/waitlist/batches/held-back", test_batches_are_held_back_for_a_slice);
  g_test_add_func ("/waitlist/batches/new-tickets", test_new_tickets_do_not_block_an_array);
  return g_test_run ();
}
