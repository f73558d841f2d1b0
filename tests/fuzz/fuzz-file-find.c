#include "discovery/files/inf-file-messages.h"

int LLVMFuzzerTestOneInput (const guint8 *data, gsize size);

/* Decodes the input as a file query, a reply and an offer. */
int
LLVMFuzzerTestOneInput (const guint8 *data, gsize size)
{
  g_autoptr (GBytes) bytes = g_bytes_new (data, size);
  g_autoptr (InfFileOffer) offer = inf_message_decode (inf_files_offer_method.request, bytes, NULL);
  g_autoptr (InfFileFound) found = inf_message_decode (inf_files_find_method.reply, bytes, NULL);

  inf_record_unref (inf_message_decode (inf_files_find_method.request, bytes, NULL));
  g_assert_true (!offer || inf_file_name_is_safe (offer->name));
  if (!found)
    return 0;
  g_assert_true (!found->name || inf_file_name_is_safe (found->name));
  g_assert_true (found->is_present || found->size_bytes == 0);
  g_assert_true (inf_record_validate (inf_files_find_method.reply, found, NULL));
  return 0;
}
