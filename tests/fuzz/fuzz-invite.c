#include "discovery/identity/inf-invite.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted invite survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autofree char *text = g_strndup ((const char *)data, size);
  g_autoptr (InfInvite) invite = inf_invite_from_text (text, NULL);

  if (!invite)
    return 0;
  g_autofree char *round_trip_text = inf_invite_to_text (invite);
  g_autoptr (InfInvite) round_trip = inf_invite_from_text (round_trip_text, NULL);
  g_assert (round_trip);
  g_assert (inf_grid_id_equal (&invite->grid_id, &round_trip->grid_id));
  g_assert (g_strv_equal ((const char *const *)invite->addresses,
                          (const char *const *)round_trip->addresses));
  return 0;
}
