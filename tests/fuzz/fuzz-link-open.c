#include "discovery/link/mux/inf-link-message.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Any accepted request survives re-encoding. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (GError) error = NULL;
  g_autoptr (InfLinkOpen) open = inf_message_decode (&inf_link_open_type, bytes, &error);

  if (!open)
    {
      g_assert_nonnull (error);
      return 0;
    }
  g_assert_cmpuint (strlen (open->name), <=, INF_LINK_NAME_MAX_BYTES);
  g_autoptr (GBytes) encoded = inf_message_encode (&inf_link_open_type, open);
  g_autoptr (InfLinkOpen) round_trip = inf_message_decode (&inf_link_open_type, encoded, &error);
  g_assert_cmpstr (open->name, ==, round_trip->name);
  g_assert_true (g_bytes_equal (open->header, round_trip->header));
  return 0;
}
