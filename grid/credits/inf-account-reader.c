#include "grid/credits/inf-account-reader.h"

#include "common/inf-clock.h"
#include "discovery/rpc/inf-rpc.h"
#include "grid/lease/inf-price.h"

/* A host takes the median of three sums, so that one accountant cannot falsify it. */
#define N_ACCOUNTANTS 3
#define MIN_SUMS 2
#define MAX_AGE_MS 60000
/* If all hosts read the records as soon as accountants fail, they would add to the load of a slow
 * grid. But a firewall can hide the accountants for good, and a lease's time on credit runs out. */
#define FALLBACK_DELAY_US G_TIME_SPAN_MINUTE

typedef struct
{
  InfPeerId payer;
  guint32 max_age_ms;
} SumRequest;

static const InfField request_fields[] = {
  { "payer", INF_FIXED_BYTES (SumRequest, payer) },
  { "max-age-ms", INF_UINT32 (SumRequest, max_age_ms), .max = MAX_AGE_MS },
};
static const InfRecordType request_type
    = { "lease balance request", INF_FIELDS (SumRequest, request_fields) };

static const InfField sum_fields[] = {
  { "elsewhere", INF_INT64 (InfAccountSum, elsewhere_ucredits) },
  { "misses-income", INF_BOOLEAN (InfAccountSum, misses_income) },
};
static const InfRecordType sum_type = { "lease balance", INF_FIELDS (InfAccountSum, sum_fields) };

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfAccountSum, inf_record_unref)

/* From a host to an accountant. A read from replicas that are offline takes up to 15 s. */
static const InfRpcMethod sum_method = { "lease.balance", &request_type, &sum_type, 30000 };

/* Each pending read and call holds a reference. */
struct _InfAccountReader
{
  InfMembership *membership;
  InfDht *dht; /* NULL once stopped */
  InfLinks *links;
  InfPeerId own_id;
  GHashTable *accounts; /* InfPeerId → Account */
};

/* A request for a sum. Times are boot times. */
typedef struct
{
  InfPeerId host;
  gint64 oldest_us; /* the earliest start of a lookup that counts */
  InfAccountSumFunc func;
  gpointer user_data;
} Waiter;

/* The records of one submitter, as this node has read them. */
typedef struct
{
  InfAccountReader *reader;
  InfPeerId id;
  GHashTable *amounts; /* DHT key → gint64: the last known effect of that record on the balance */
  GArray *waiters;
  gint64 fallback_us; /* when to stop relying on failing accountants; 0 unless they have failed */

  /* The current or last lookup. */
  gint64 started_us;
  guint n_reads;
  guint n_pending;
  guint n_failed;
  gboolean misses_income;
  gint64 total_ucredits;
} Account;

typedef struct
{
  Account *account;
  char *key;
  gboolean is_income;
} Read;

/* A request of this node to the accountants. */
typedef struct
{
  InfAccountReader *reader;
  InfPeerId payer;
  Waiter waiter; /* its function is NULL once it has been called */
  guint n_pending;
  InfAccountSum sums[N_ACCOUNTANTS];
  guint n_sums;
} Inquiry;

static void
reader_clear (gpointer data)
{
  InfAccountReader *self = data;

  g_hash_table_unref (self->accounts);
}

static void
reader_unref (gpointer self)
{
  g_rc_box_release_full (self, reader_clear);
}

static void
account_free (gpointer data)
{
  Account *account = data;

  g_hash_table_unref (account->amounts);
  g_array_unref (account->waiters);
  g_free (account);
}

static Account *
ensure_account (InfAccountReader *self, const InfPeerId *id)
{
  Account *account = g_hash_table_lookup (self->accounts, id);

  if (account)
    return account;
  account = g_memdup2 (&(Account){ self, *id, .started_us = G_MININT64 }, sizeof *account);
  account->amounts = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, g_free);
  account->waiters = g_array_new (FALSE, FALSE, sizeof (Waiter));
  g_hash_table_insert (self->accounts, &account->id, account);
  return account;
}

/* With many nodes off, some reads always fail. A lookup has a sum if most of them succeeded. */
static void
report_sum (Account *account, const Waiter *waiter)
{
  g_autofree char *key = inf_pair_make_key (&account->id, &waiter->host);
  const gint64 *to_host_ucredits = g_hash_table_lookup (account->amounts, key);
  InfAccountSum sum = { account->total_ucredits, account->misses_income };
  gboolean has_sum = account->reader->dht && 2 * account->n_failed <= account->n_reads;

  if (to_host_ucredits)
    sum.elsewhere_ucredits = inf_balance_add (sum.elsewhere_ucredits, -*to_host_ucredits);
  waiter->func (has_sum ? &sum : NULL, waiter->user_data);
}

static void start_lookup (Account *account);

/* Serves the waiters for which the last lookup is recent enough, and starts one for the others. */
static void
serve_waiters (Account *account)
{
  gsize n_waiters;

  if (account->n_pending > 0)
    return;
  g_autofree Waiter *waiters = g_array_steal (account->waiters, &n_waiters);
  g_autoptr (GArray) served = g_array_new (FALSE, FALSE, sizeof (Waiter));
  for (gsize i = 0; i < n_waiters; i++)
    {
      gboolean is_served = !account->reader->dht || account->started_us >= waiters[i].oldest_us;

      g_array_append_val (is_served ? served : account->waiters, waiters[i]);
    }
  for (guint i = 0; i < served->len; i++)
    report_sum (account, &g_array_index (served, Waiter, i));
  if (account->waiters->len > 0)
    start_lookup (account);
}

static void
add_amount (gpointer key, gpointer amount, gpointer sum)
{
  *(gint64 *)sum = inf_balance_add (*(gint64 *)sum, *(gint64 *)amount);
}

static void
finish_read (Account *account)
{
  account->n_pending--;
  if (account->n_pending > 0)
    return;
  account->total_ucredits = 0;
  g_hash_table_foreach (account->amounts, add_amount, &account->total_ucredits);
  serve_waiters (account);
}

static void
on_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Read *read = user_data;
  g_autofree char *key = read->key;
  Account *account = read->account;
  g_autoptr (InfPairRecord) record = NULL;
  InfAccountReader *self = account->reader;

  if (!inf_pair_read_finish (result, &record))
    {
      account->n_failed++;
      account->misses_income |= read->is_income;
    }
  if (record)
    {
      inf_pair_record_release_overdue (record, g_get_real_time ());
      InfPairSums sums = inf_pair_record_sum (record);
      gint64 amount
          = read->is_income ? (gint64)sums.paid_ucredits : -inf_pair_sums_get_owed (&sums);

      g_hash_table_insert (account->amounts, g_steal_pointer (&key),
                           g_memdup2 (&amount, sizeof amount));
    }
  finish_read (account);
  reader_unref (self);
}

static void
start_read (Account *account, const InfPeerId *payer, const InfPeerId *host)
{
  InfAccountReader *self = g_rc_box_acquire (account->reader);
  const Read read = { account, inf_pair_make_key (payer, host), host == &account->id };

  account->n_reads++;
  account->n_pending++;
  inf_dht_get_async (self->dht, read.key, on_read, g_memdup2 (&read, sizeof read));
}

/* Only members' records count, because anyone can generate a key that signs payments. */
static void
start_lookup (Account *account)
{
  g_autoptr (GPtrArray) members = inf_membership_list (account->reader->membership);

  account->started_us = inf_clock_get_boottime_us ();
  account->n_reads = 0;
  account->n_failed = 0;
  account->misses_income = FALSE;
  /* This extra count also ends a lookup that has nothing to read. */
  account->n_pending = 1;
  for (guint i = 0; i < members->len; i++)
    {
      const InfMember *other = members->pdata[i];

      if (inf_peer_id_equal (&other->id, &account->id))
        continue;
      start_read (account, &other->id, &account->id);
      start_read (account, &account->id, &other->id);
    }
  finish_read (account);
}

static void
read_account (InfAccountReader *self, const InfPeerId *payer, const Waiter *waiter)
{
  Account *account = ensure_account (self, payer);

  g_array_append_vals (account->waiters, waiter, 1);
  serve_waiters (account);
}

static gint64
get_oldest_us (guint32 max_age_ms)
{
  return inf_clock_get_boottime_us () - max_age_ms * G_TIME_SPAN_MILLISECOND;
}

static void
send_sum (const InfAccountSum *sum, gpointer call)
{
  if (sum)
    inf_rpc_return (call, sum);
  else
    inf_rpc_return_new_error (call, INF_ERROR_UNREACHABLE, "cannot read the submitter's records");
}

static void
on_sum_request (InfRpcCall *call, gpointer record, gpointer user_data)
{
  InfAccountReader *self = user_data;
  const SumRequest *request = record;
  const Waiter waiter
      = { *inf_rpc_get_peer_id (call), get_oldest_us (request->max_age_ms), send_sum, call };

  /* Invented ids would fill the memory. */
  if (self->dht && inf_membership_lookup (self->membership, &request->payer))
    read_account (self, &request->payer, &waiter);
  else
    send_sum (NULL, call);
}

static int
compare_sums (gconstpointer a, gconstpointer b)
{
  gint64 first = ((const InfAccountSum *)a)->elsewhere_ucredits;
  gint64 second = ((const InfAccountSum *)b)->elsewhere_ucredits;

  return (first > second) - (first < second);
}

/* Of two sums, the higher one counts. A host also gives credit when it has no sum at all, whereas a
 * sum that is too low would stop an honest submitter's jobs. */
static InfAccountSum
choose_sum (Inquiry *inquiry)
{
  guint n_incomplete = 0;

  qsort (inquiry->sums, inquiry->n_sums, sizeof *inquiry->sums, compare_sums);
  for (guint i = 0; i < inquiry->n_sums; i++)
    n_incomplete += inquiry->sums[i].misses_income;
  return (InfAccountSum){ inquiry->sums[inquiry->n_sums / 2].elsewhere_ucredits,
                          2 * n_incomplete >= inquiry->n_sums };
}

/* Two equal sums decide the median, so a slow accountant need not be awaited. */
static gboolean
is_decided (const Inquiry *inquiry)
{
  const InfAccountSum *sums = inquiry->sums;

  return inquiry->n_pending == 0
         || (inquiry->n_sums == MIN_SUMS && compare_sums (&sums[0], &sums[1]) == 0
             && sums[0].misses_income == sums[1].misses_income);
}

static void
conclude (Inquiry *inquiry)
{
  const Waiter waiter = inquiry->waiter;
  Account *account = ensure_account (inquiry->reader, &inquiry->payer);
  gint64 now_us = inf_clock_get_boottime_us ();
  gboolean is_overdue = account->fallback_us != 0 && now_us >= account->fallback_us;

  inquiry->waiter.func = NULL;
  if (inquiry->n_sums >= MIN_SUMS)
    {
      InfAccountSum sum = choose_sum (inquiry);

      account->fallback_us = 0;
      waiter.func (&sum, waiter.user_data);
      return;
    }
  if (account->fallback_us == 0 || is_overdue)
    account->fallback_us = now_us + FALLBACK_DELAY_US;
  if (is_overdue)
    read_account (inquiry->reader, &inquiry->payer, &waiter);
  else
    waiter.func (NULL, waiter.user_data);
}

static void
on_sum (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Inquiry *inquiry = user_data;
  g_autoptr (InfAccountSum) sum = NULL;

  if (inf_rpc_call_finish (result, &sum, NULL))
    inquiry->sums[inquiry->n_sums++] = *sum;
  inquiry->n_pending--;
  if (inquiry->waiter.func && is_decided (inquiry))
    conclude (inquiry);
  if (inquiry->n_pending > 0)
    return;
  reader_unref (inquiry->reader);
  g_free (inquiry);
}

/* Returns: (transfer full) (element-type InfPeerId) (nullable): the accountants of @payer, or %NULL
 *   if this node reads the records itself. Every node does in a grid of up to five. */
static GArray *
list_accountants (InfAccountReader *self, const InfPeerId *payer)
{
  g_autofree char *payer_text = inf_peer_id_to_text (payer);
  g_autofree char *key = g_strconcat (INF_PAIR_KEY_PREFIX, payer_text, NULL);
  g_autoptr (GArray) replicas = inf_dht_list_replicas (self->dht, key);
  g_autoptr (GArray) accountants = g_array_new (FALSE, FALSE, sizeof (InfPeerId));

  for (guint i = 0; i < replicas->len; i++)
    {
      const InfPeerId *replica = &g_array_index (replicas, InfPeerId, i);

      if (inf_peer_id_equal (replica, &self->own_id))
        return NULL;
      if (accountants->len < N_ACCOUNTANTS && !inf_peer_id_equal (replica, payer))
        g_array_append_vals (accountants, replica, 1);
    }
  return accountants->len == N_ACCOUNTANTS ? g_steal_pointer (&accountants) : NULL;
}

/**
 * inf_account_reader_sum:
 * @reader: a reader that has not been stopped
 * @max_age_ms: how long ago the reading of the records may have begun; at most a minute
 * @func: called exactly once, also if the reader stops, and possibly before this returns. It must
 *   not request another sum.
 */
void
inf_account_reader_sum (InfAccountReader *self, const InfPeerId *payer, guint32 max_age_ms,
                        InfAccountSumFunc func, gpointer user_data)
{
  const Waiter waiter = { self->own_id, get_oldest_us (max_age_ms), func, user_data };
  g_autoptr (GArray) accountants = list_accountants (self, payer);

  if (!accountants)
    {
      read_account (self, payer, &waiter);
      return;
    }
  const Inquiry template = { g_rc_box_acquire (self), *payer, waiter, accountants->len };
  Inquiry *inquiry = g_memdup2 (&template, sizeof template);
  for (guint i = 0; i < accountants->len; i++)
    inf_rpc_call_async (self->links, &g_array_index (accountants, InfPeerId, i), &sum_method,
                        &(SumRequest){ *payer, max_age_ms }, NULL, on_sum, inquiry);
}

/* Returns: (transfer full): a reader that borrows its arguments until it is stopped */
InfAccountReader *
inf_account_reader_new (InfMembership *membership, InfDht *dht, InfLinks *links)
{
  InfAccountReader *self = g_rc_box_new (InfAccountReader);

  *self = (InfAccountReader){ membership, dht, links };
  self->own_id = *inf_keypair_get_peer_id (inf_membership_get_keypair (membership));
  self->accounts = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, account_free);
  inf_rpc_add_handler (links, &sum_method, on_sum_request, g_rc_box_acquire (self), reader_unref);
  return self;
}

/* Releases the creator's reference. Pending requests end when the DHT and the links stop. */
void
inf_account_reader_stop (InfAccountReader *self)
{
  self->dht = NULL;
  reader_unref (self);
}
