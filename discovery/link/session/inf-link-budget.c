#include "discovery/link/session/inf-link-budget.h"

#include "common/inf-error.h"

/**
 * inf_link_charge_add:
 * @budget: the same in all calls for @charge
 * @size_bytes: at most the size of a call
 * @error: #INF_ERROR_TOO_LARGE if @budget has less left; nothing is charged then
 */
gboolean
inf_link_charge_add (InfLinkCharge *charge, InfLinkBudget *budget, gsize size_bytes, GError **error)
{
  int size = (int)size_bytes;

  if (g_atomic_int_add (&budget->used_bytes, size) > INF_LINK_BUDGET_BYTES - size)
    {
      g_atomic_int_add (&budget->used_bytes, -size);
      return inf_error_set (error, INF_ERROR_TOO_LARGE,
                            "too many requests and replies are waiting to be handled");
    }
  if (!charge->budget)
    charge->budget = g_atomic_rc_box_acquire (budget);
  charge->size_bytes += size;
  return TRUE;
}

/* Refunds all of @charge. */
void
inf_link_charge_clear (InfLinkCharge *charge)
{
  if (!charge->budget)
    return;
  g_atomic_int_add (&charge->budget->used_bytes, -charge->size_bytes);
  g_atomic_rc_box_release (charge->budget);
  *charge = (InfLinkCharge){ 0 };
}
