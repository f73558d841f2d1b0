#include "discovery/files/inf-file-find-message.h"

#include <string.h>

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Fuzzes file queries, replies and offers. The first byte selects the decoder. */

static void
try_find (GBytes *bytes)
{
  InfObjectId id;

  if (!inf_file_find_decode (&id, bytes, NULL))
    return;
  g_autoptr (GBytes) round_trip = inf_file_find_encode (&id);
  g_assert_true (g_bytes_equal (round_trip, bytes));
}

static void
try_found (GBytes *bytes)
{
  InfFileFound found;
  InfObjectId id;

  if (inf_file_offer_decode (&id, &found, bytes, NULL))
    g_assert_true (inf_file_name_is_safe (found.name));
  if (!inf_file_found_decode (&found, bytes, NULL))
    return;
  g_assert_true (!*found.name || inf_file_name_is_safe (found.name));
  g_assert_true (found.is_present || found.size_bytes == 0);
  g_autoptr (GBytes) round_trip = inf_file_found_encode (&found);
  g_assert_true (g_bytes_equal (round_trip, bytes));
}

int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  if (size == 0)
    return 0;
  g_autoptr (GBytes) bytes = g_bytes_new (data + 1, size - 1);
  (data[0] % 2 ? try_found : try_find) (bytes);
  return 0;
}
