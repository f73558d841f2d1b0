#include "grid/credits/inf-pair-record.h"

#include "common/inf-error.h"
#include "discovery/identity/inf-signed.h"
#include "grid/lease/inf-price.h"
#include "grid/lease/inf-voucher.h"

#include <sodium.h>
#include <string.h>

/* Lease numbers are timestamps in microseconds. The limit leaves room to count on from any. */
#define MAX_NUMBER (G_MAXINT64 / 2)

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfRunningTotal, inf_record_unref)

static const InfField pair_fields[] = {
  { "grid", INF_FIXED_BYTES (InfPair, grid) },
  { "payer", INF_FIXED_BYTES (InfPair, payer) },
  { "host", INF_FIXED_BYTES (InfPair, host) },
};
static const InfRecordType pair_type = { "payer and host", INF_FIELDS (InfPair, pair_fields) };

typedef struct
{
  guint64 number;
} Number;

static const InfField number_fields[] = { { "number", INF_UINT64 (Number, number) } };
static const InfRecordType number_type = { "lease number", INF_FIELDS (Number, number_fields) };

static const InfField total_fields[] = {
  { "pair", INF_RECORD (InfRunningTotal, pair, pair_type) },
  { "amount-ucredits", INF_UINT64 (InfRunningTotal, amount_ucredits), .max = G_MAXINT64 },
  { "last-number", INF_UINT64 (InfRunningTotal, last_number), .max = MAX_NUMBER },
  { "open", INF_LIST (InfRunningTotal, open, number_type), .max = INF_PAIR_MAX_LEASES },
};
static const InfRecordType total_type
    = { "running total", INF_FIELDS (InfRunningTotal, total_fields) };

static const InfField lease_fields[] = {
  { "number", INF_UINT64 (InfPairLease, number), .min = 1, .max = MAX_NUMBER },
  { "prepaid-ucredits", INF_UINT64 (InfPairLease, prepaid_ucredits), .max = G_MAXINT64 },
  { "served-ucredits", INF_UINT64 (InfPairLease, served_ucredits) },
  { "open", INF_BOOLEAN (InfPairLease, is_open) },
  { "expires", INF_INT64 (InfPairLease, expires_unix_us) },
  { "voucher", INF_BYTES (InfPairLease, voucher), .flags = INF_FIELD_NULLABLE },
};
const InfRecordType inf_pair_lease_type
    = { "unsettled lease", INF_FIELDS (InfPairLease, lease_fields) };

static gboolean
check_record (gpointer data, GError **error)
{
  InfPairRecord *record = data;
  guint64 previous = 0;

  inf_record_unref (record->total);
  record->total = record->signed_total
                      ? inf_signed_decode (&total_type, record->signed_total, error)
                      : inf_record_new (&total_type);
  if (!record->total)
    return FALSE;
  if (record->signed_total && memcmp (&record->total->pair, &record->pair, sizeof (InfPair)) != 0)
    return inf_field_reject (error, "its running total belongs to other nodes");
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      if (lease->number <= previous || inf_running_total_covers (record->total, lease->number))
        return inf_field_reject (error, "it counts a lease twice");
      if (lease->served_ucredits > lease->prepaid_ucredits)
        return inf_field_reject (error, "a bill exceeds its voucher");
      previous = lease->number;
    }
  return TRUE;
}

static void
clear_record (gpointer record)
{
  inf_record_unref (((InfPairRecord *)record)->total);
}

static const InfField record_fields[] = {
  { "pair", INF_RECORD (InfPairRecord, pair, pair_type) },
  { "total", INF_BYTES (InfPairRecord, signed_total), .flags = INF_FIELD_NULLABLE },
  { "leases", INF_LIST (InfPairRecord, leases, inf_pair_lease_type), .max = INF_PAIR_MAX_LEASES },
};
const InfRecordType inf_pair_record_type
    = { "payment record", INF_FIELDS (InfPairRecord, record_fields), .max_size_bytes = 64 * 1024,
        .check = check_record, .clear = clear_record };

InfPair
inf_pair_of_lease (const InfGridId *grid, const InfLeaseTerms *terms)
{
  InfPair pair = { *grid, terms->submitter };

  inf_peer_id_of_key (&terms->host, &pair.host);
  return pair;
}

/* Derives the id of a paid lease. Vouchers name it, so they are worthless to another host, in
 * another grid, or under another number. */
void
inf_pair_make_lease_id (const InfPair *pair, guint64 number, guint8 ret_id[INF_LEASE_ID_SIZE_BYTES])
{
  guint8 input[sizeof *pair + sizeof number];

  number = GUINT64_TO_LE (number);
  memcpy (input, pair, sizeof *pair);
  memcpy (input + sizeof *pair, &number, sizeof number);
  crypto_generichash (ret_id, INF_LEASE_ID_SIZE_BYTES, input, sizeof input, NULL, 0);
}

/* Returns: (transfer full): the DHT key of the pair's record */
char *
inf_pair_make_key (const InfPeerId *payer, const InfPeerId *host)
{
  g_autofree char *payer_text = inf_peer_id_to_text (payer);
  g_autofree char *host_text = inf_peer_id_to_text (host);

  return g_strconcat (INF_PAIR_KEY_PREFIX, payer_text, "/", host_text, NULL);
}

gboolean
inf_running_total_covers (const InfRunningTotal *total, guint64 number)
{
  for (guint i = 0; i < total->open->len; i++)
    if (((Number *)total->open->pdata[i])->number == number)
      return FALSE;
  return number <= total->last_number;
}

/* Returns: a positive number if @a is the later total of a pair, and a negative one if @b is */
int
inf_running_total_compare (const InfRunningTotal *a, const InfRunningTotal *b)
{
  if (a->amount_ucredits != b->amount_ucredits)
    return a->amount_ucredits > b->amount_ucredits ? 1 : -1;
  if (a->last_number != b->last_number)
    return a->last_number > b->last_number ? 1 : -1;
  return (int)b->open->len - (int)a->open->len;
}

/* Returns: (transfer full): the record of a pair that has had no lease */
InfPairRecord *
inf_pair_record_new (const InfPair *pair)
{
  InfPairRecord *record = inf_record_new (&inf_pair_record_type);

  record->pair = *pair;
  record->total = inf_record_new (&total_type);
  return record;
}

static gboolean
is_backed (const InfPair *pair, const InfPairLease *lease)
{
  guint8 id[INF_LEASE_ID_SIZE_BYTES];

  if (!lease->voucher)
    return lease->prepaid_ucredits == 0;
  inf_pair_make_lease_id (pair, lease->number, id);
  return inf_voucher_proves (lease->voucher, &pair->payer, id, lease->prepaid_ucredits);
}

/**
 * inf_pair_record_verify:
 * @record: decoded, but untrusted
 * @host: the node that sent or published it
 * @error: #INF_ERROR_DENIED, or #INF_ERROR_CORRUPT if the payer has not signed an amount
 */
gboolean
inf_pair_record_verify (const InfPairRecord *record, const InfGridId *grid, const InfPeerId *host,
                        GError **error)
{
  const InfPair *pair = &record->pair;
  InfPeerId payer;

  inf_peer_id_of_key (&pair->payer, &payer);
  if (memcmp (&pair->grid, grid, sizeof *grid) != 0 || !inf_peer_id_equal (&pair->host, host)
      || inf_peer_id_equal (&payer, host))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "the payment record belongs to another host or grid");
  gboolean is_signed = !record->signed_total
                       || inf_signed_is_from (&total_type, record->signed_total, &pair->payer);
  for (guint i = 0; is_signed && i < record->leases->len; i++)
    is_signed = is_backed (pair, record->leases->pdata[i]);
  if (!is_signed)
    return inf_error_set (error, INF_ERROR_CORRUPT,
                          "the payment record has an amount that the payer did not sign");
  return TRUE;
}

/**
 * inf_pair_record_release_overdue:
 * @record: (nullable): a copy that is only summed, because it no longer verifies
 *
 * Ends each open lease whose bill is overdue with the amount that was served, so that a host that
 * never returns does not block a prepayment.
 */
void
inf_pair_record_release_overdue (InfPairRecord *record, gint64 now_unix_us)
{
  for (guint i = 0; record && i < record->leases->len; i++)
    {
      InfPairLease *lease = record->leases->pdata[i];

      if (lease->is_open && lease->expires_unix_us < now_unix_us - INF_PAIR_BILL_TIMEOUT_US)
        lease->is_open = FALSE;
    }
}

/* @record: (nullable): %NULL sums to zero. The sums saturate at %INF_UCREDITS_MAX. */
InfPairSums
inf_pair_record_sum (const InfPairRecord *record)
{
  InfPairSums sums = { record ? record->total->amount_ucredits : 0 };

  for (guint i = 0; record && i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];
      guint64 *served = lease->is_open ? &sums.accrued_ucredits : &sums.paid_ucredits;

      *served = inf_ucredits_add (*served, lease->served_ucredits);
      if (lease->is_open)
        sums.reserved_ucredits = inf_ucredits_add (sums.reserved_ucredits, lease->prepaid_ucredits);
      else
        sums.n_ended++;
    }
  return sums;
}

/* Returns: what the payer has paid or promised, in microcredits */
gint64
inf_pair_sums_get_owed (const InfPairSums *sums)
{
  return (gint64)inf_ucredits_add (sums->paid_ucredits, sums->reserved_ucredits);
}

/* The next total follows from the record alone, so a payer needs no ledger to sign it. */
static InfRunningTotal *
make_next_total (const InfPairRecord *record)
{
  InfRunningTotal *next = inf_record_new (&total_type);

  next->pair = record->pair;
  next->amount_ucredits = inf_pair_record_sum (record).paid_ucredits;
  next->last_number = record->total->last_number;
  for (guint i = 0; i < record->leases->len; i++)
    {
      const InfPairLease *lease = record->leases->pdata[i];

      next->last_number = MAX (next->last_number, lease->number);
      if (lease->is_open)
        inf_record_list_add (next->open, &number_type, &(Number){ lease->number });
    }
  return next;
}

/* Returns: (transfer full): a total that also covers the ended leases of the verified @record */
GBytes *
inf_pair_record_sign_total (const InfPairRecord *record, const InfKeypair *payer)
{
  g_autoptr (InfRunningTotal) next = make_next_total (record);

  return inf_signed_encode (&total_type, next, payer);
}

/**
 * inf_pair_record_apply_total:
 * @signed_total: untrusted
 * @error: #INF_ERROR_INVALID unless it is the payer's inf_pair_record_sign_total() of @record
 *
 * Returns: (transfer full) (nullable): a record with the same sums and without ended leases
 */
InfPairRecord *
inf_pair_record_apply_total (const InfPairRecord *record, GBytes *signed_total, GError **error)
{
  g_autoptr (InfRunningTotal) next = make_next_total (record);
  g_autoptr (InfRunningTotal) offered = inf_signed_decode (&total_type, signed_total, NULL);
  g_autoptr (GBytes) expected = inf_message_encode (&total_type, next);
  g_autoptr (GBytes) actual = offered ? inf_message_encode (&total_type, offered) : NULL;

  if (!actual || !g_bytes_equal (actual, expected)
      || !inf_signed_is_from (&total_type, signed_total, &record->pair.payer))
    {
      inf_error_set (error, INF_ERROR_INVALID, "the running total does not match the bills");
      return NULL;
    }
  InfPairRecord *settled = inf_record_new (&inf_pair_record_type);
  settled->pair = record->pair;
  settled->signed_total = g_bytes_ref (signed_total);
  settled->total = g_steal_pointer (&next);
  for (guint i = 0; i < record->leases->len; i++)
    if (((InfPairLease *)record->leases->pdata[i])->is_open)
      g_ptr_array_add (settled->leases, inf_record_ref (record->leases->pdata[i]));
  return settled;
}

/* The #InfDhtRankFunc of %INF_PAIR_KEY_PREFIX. Only the host writes, and the highest total wins. */
gboolean
inf_pair_record_rank (const InfGridId *grid, const char *key, const InfPeerId *writer,
                      GBytes *value, gint64 *ret_rank, GError **error)
{
  g_autoptr (InfPairRecord) record = inf_message_decode (&inf_pair_record_type, value, error);
  InfPeerId payer;

  if (!record || !inf_pair_record_verify (record, grid, writer, error))
    return FALSE;
  inf_peer_id_of_key (&record->pair.payer, &payer);
  g_autofree char *own_key = inf_pair_make_key (&payer, writer);
  if (!g_str_equal (key, own_key))
    return inf_error_set (error, INF_ERROR_DENIED, "cannot write '%s': it belongs to other nodes",
                          key);
  /* A node that was away for long discards its items of rank 0. */
  *ret_rank = (gint64)inf_ucredits_add (record->total->amount_ucredits, 1);
  return TRUE;
}
