#include "grid/ledger/inf-account-head.h"

#include "common/inf-error.h"
#include "common/record/inf-message.h"
#include "grid/ledger/inf-entry.h"

/* What others keep of an account, as its owner signed it:
 *
 *   [last]               an honest account
 *   [one, other]         two entries of one number: the owner has spent twice
 *   [one, other, last]   and has gone on since; the first such proof stays for good */

#define FORK_ENTRIES 2

typedef struct
{
  GBytes *entries[FORK_ENTRIES + 1];
} Head;

static const InfField head_fields[] = {
  { "first", INF_BYTES (Head, entries[0]) },
  { "second", INF_BYTES (Head, entries[1]), .flags = INF_FIELD_NULLABLE },
  { "third", INF_BYTES (Head, entries[2]), .flags = INF_FIELD_NULLABLE },
};
static const InfRecordType head_type = { "account head", INF_FIELDS (Head, head_fields) };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (Head, inf_record_unref)

/* Returns: the entry's number; 0 unless @account has signed it */
static guint64
check_entry (GBytes *bytes, const InfPeerId *account, GError **error)
{
  InfEntry entry;
  InfPeerId signer;

  if (!inf_entry_parse (&entry, bytes, error))
    return 0;
  inf_peer_id_of_key (&entry.account, &signer);
  if (entry.number > 0 && inf_peer_id_equal (&signer, account) && inf_entry_verify (&entry, bytes))
    return entry.number;
  g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT,
                       "ledger entry is not signed by the account holder");
  return 0;
}

/**
 * inf_account_head_open:
 * @head: from anyone
 * @account: whose it is said to be
 * @error: #INF_ERROR_INVALID, #INF_ERROR_TOO_LARGE, #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable) (element-type GBytes): its entries, all signed by @account,
 *   the latest last; more than one prove a fork
 */
GPtrArray *
inf_account_head_open (GBytes *head, const InfPeerId *account, GError **error)
{
  g_autoptr (Head) read = inf_message_decode (&head_type, head, error);
  g_autoptr (GPtrArray) entries = g_ptr_array_new_with_free_func ((GDestroyNotify)g_bytes_unref);
  guint64 numbers[FORK_ENTRIES + 1] = { 0 };

  if (!read)
    return NULL;
  for (guint i = 0; i < G_N_ELEMENTS (numbers); i++)
    if (read->entries[i])
      {
        numbers[entries->len] = check_entry (read->entries[i], account, error);
        if (numbers[entries->len] == 0)
          return NULL;
        g_ptr_array_add (entries, g_bytes_ref (read->entries[i]));
      }
  guint n = entries->len;
  gboolean has_fork = n >= FORK_ENTRIES && numbers[0] == numbers[1]
                      && !g_bytes_equal (entries->pdata[0], entries->pdata[1]);
  if (n == 1 || (has_fork && (n == FORK_ENTRIES || numbers[2] > numbers[1])))
    return g_steal_pointer (&entries);
  g_set_error_literal (error, INF_ERROR, INF_ERROR_INVALID, "invalid account head");
  return NULL;
}

/**
 * inf_account_head_advance:
 * @head: (nullable): what is kept so far, from anyone; what is no head counts as none
 * @entry: a signed entry, from anyone
 * @account: whose both are said to be
 * @error: #INF_ERROR_EXISTS when @head is further on; #INF_ERROR_INVALID, #INF_ERROR_CORRUPT
 *
 * Returns: (transfer full) (nullable): what is to be kept from now on
 */
GBytes *
inf_account_head_advance (GBytes *head, GBytes *entry, const InfPeerId *account, GError **error)
{
  guint64 number = check_entry (entry, account, error);

  if (number == 0)
    return NULL;
  g_autoptr (GPtrArray) kept = head ? inf_account_head_open (head, account, NULL) : NULL;
  GBytes *last = kept ? kept->pdata[kept->len - 1] : NULL;
  guint64 last_number = last ? check_entry (last, account, NULL) : 0;
  gboolean has_fork = kept && kept->len >= FORK_ENTRIES;
  if (number < last_number)
    {
      g_set_error (error, INF_ERROR, INF_ERROR_EXISTS,
                   "account has already reached entry %" G_GUINT64_FORMAT
                   ", but this is entry %" G_GUINT64_FORMAT,
                   last_number, number);
      return NULL;
    }
  if (number == last_number && (has_fork || g_bytes_equal (entry, last)))
    return g_bytes_ref (head);

  Head next = { 0 };
  guint n_staying = has_fork ? FORK_ENTRIES : number == last_number ? 1 : 0;
  for (guint i = 0; i < n_staying; i++)
    next.entries[i] = kept->pdata[i];
  next.entries[n_staying] = entry;
  return inf_message_encode (&head_type, &next);
}
