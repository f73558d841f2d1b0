#include "discovery/identity/inf-invite-code.h"

#include <sodium.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Reads the input as a request, as a reply, and as a reply from someone who knows the code. */
static void
read_datagrams (const guint8 *data, gsize size)
{
  const InfInviteCode code = { INF_INVITE_CODE_EXAMPLE };
  const guint8 nonce[crypto_secretbox_NONCEBYTES] = { 0 };
  const guint8 *tag = inf_invite_code_read_request (data, size);
  g_autofree guint8 *sealed = g_malloc (size + crypto_secretbox_MACBYTES);

  g_assert (!tag || tag + INF_INVITE_TAG_SIZE_BYTES <= data + size);
  g_assert (!inf_invite_code_open_reply (&code, data, size));
  crypto_secretbox_easy (sealed, data, size, nonce, code.key);
  g_assert (!inf_invite_code_open_reply (&code, sealed, size + crypto_secretbox_MACBYTES));
}

/* Any accepted invite survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autofree char *text = g_strndup ((const char *)data, size);
  g_autoptr (InfInvite) invite = inf_invite_from_text (text, NULL);

  read_datagrams (data, size);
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
