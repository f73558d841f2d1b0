#include "grid/ledger/inf-entry.h"

#include "discovery/identity/inf-signed.h"

static const InfField entry_fields[] = {
  { "account", INF_FIXED_BYTES (InfEntry, account) },
  { "number", INF_UINT64 (InfEntry, number) },
  { "kind", INF_UINT32 (InfEntry, kind), .min = INF_ENTRY_GRANT, .max = INF_ENTRY_EARN },
  { "amount-ucredits", INF_UINT64 (InfEntry, amount_ucredits) },
  { "balance-ucredits", INF_UINT64 (InfEntry, balance_ucredits) },
  { "escrowed-ucredits", INF_UINT64 (InfEntry, escrowed_ucredits) },
  { "lease-id", INF_FIXED_BYTES (InfEntry, lease_id) },
  { "job-id", INF_FIXED_BYTES (InfEntry, job_id) },
  { "peer", INF_FIXED_BYTES (InfEntry, peer) },
  { "reference", INF_FIXED_BYTES (InfEntry, reference) },
  { "serial", INF_UINT64 (InfEntry, serial) },
  { "time-unix-us", INF_INT64 (InfEntry, time_unix_us) },
  { "previous", INF_FIXED_BYTES (InfEntry, previous) },
};
static const InfRecordType entry_type
    = { "ledger entry", INF_FIELDS (InfEntry, entry_fields), .max_size_bytes = 1024 };

/* Returns: (transfer full): the signed entry, as it is stored and sent */
GBytes *
inf_entry_sign (const InfEntry *entry, const InfKeypair *owner)
{
  return inf_signed_encode (&entry_type, entry, owner);
}

/**
 * inf_entry_parse:
 * @entry: (out): unchanged on failure
 * @bytes: untrusted
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE
 *
 * Decodes an entry. inf_entry_verify() checks its signature, and inf_account_apply() checks that it
 * may follow the previous one.
 */
gboolean
inf_entry_parse (InfEntry *entry, GBytes *bytes, GError **error)
{
  InfEntry *read = inf_signed_decode (&entry_type, bytes, error);

  if (!read)
    return FALSE;
  *entry = *read;
  inf_record_unref (read);
  return TRUE;
}

/* Returns: whether the account of @entry, which was parsed from @bytes, has signed them */
gboolean
inf_entry_verify (const InfEntry *entry, GBytes *bytes)
{
  return inf_signed_is_from (&entry_type, bytes, &entry->account);
}

/**
 * inf_entry_hash:
 * @bytes: a signed entry
 * @ret_hash: (out): what the next entry names as its previous
 */
void
inf_entry_hash (GBytes *bytes, guint8 ret_hash[INF_SHA256_SIZE_BYTES])
{
  gsize size;
  const void *data = g_bytes_get_data (bytes, &size);

  inf_sha256_of_data (data, size, ret_hash);
}
