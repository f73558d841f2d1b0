#include "daemon/session/inf-head-publisher.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/ledger/inf-account-head.h"
#include "grid/ledger/inf-entry.h"

/* The leases of one job are paid almost together. This delay merges their ledger entries into
 * one DHT update. */
#define SOON_MS 500
#define RETRY_MS 60000

struct _InfHeadPublisher
{
  InfDht *dht; /* the DHT; NULL after inf_head_publisher_stop() */
  InfLedger *ledger;
  InfPeerId account;
  char *key;
  guint timer;
  GBytes *entry;            /* the entry being published; NULL if none */
  guint64 settled_ucredits; /* credits paid plus earned, at the last update */
  gboolean is_failing;
};

static gboolean publish_head (gpointer user_data);

static char *
make_key (const InfPeerId *account)
{
  g_autofree char *id = inf_peer_id_to_text (account);

  return g_strconcat (INF_HEAD_KEY_PREFIX, id, NULL);
}

/* The #InfDhtRankFunc of account heads. The proof of a fork outranks any honest head. */
gboolean
inf_head_publisher_rank (const char *key, const InfPeerId *writer, GBytes *value, gint64 *ret_rank,
                         GError **error)
{
  const gint64 fork_rank = G_GINT64_CONSTANT (1) << 62;
  g_autofree char *own = make_key (writer);
  InfEntry last;

  if (!g_str_equal (key, own))
    return inf_error_set (error, INF_ERROR_DENIED,
                          "cannot write '%s': it is another node's account", key);
  g_autoptr (GPtrArray) entries = inf_account_head_open (value, writer, error);
  if (!entries || !inf_entry_parse (&last, entries->pdata[entries->len - 1], error))
    return FALSE;
  *ret_rank
      = (gint64)MIN (last.number, (guint64)fork_rank - 1) + (entries->len > 1 ? fork_rank : 0);
  return TRUE;
}

static void
publisher_free (InfHeadPublisher *self)
{
  g_bytes_unref (self->entry);
  g_free (self->key);
  g_free (self);
}

static guint64
count_settled (InfHeadPublisher *self)
{
  return inf_ledger_get_paid (self->ledger) + inf_ledger_get_earned (self->ledger);
}

/* Finishes an attempt to publish the ledger entry, and schedules a retry if it failed. @problem
 * is the error message, or %NULL on success. */
static void
end_attempt (InfHeadPublisher *self, const char *problem)
{
  if (!self->dht)
    {
      publisher_free (self);
      return;
    }
  g_clear_pointer (&self->entry, g_bytes_unref);
  if (problem && !self->is_failing)
    g_message ("cannot publish this node's latest ledger entry, will retry: %s", problem);
  self->is_failing = problem != NULL;
  if (problem)
    self->timer = g_timeout_add (RETRY_MS, publish_head, self);
  else
    inf_head_publisher_update (self);
}

static void
on_head_put (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;

  end_attempt (user_data, inf_dht_finish (result, &entry, &error) ? NULL : error->message);
}

static void
on_head_read (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfHeadPublisher *self = user_data;
  g_auto (InfDhtEntry) stored = { 0 };
  g_autoptr (GError) error = NULL;

  /* If the head cannot be read, publish anyway. Replicas keep the one with the higher rank. */
  inf_dht_finish (result, &stored, NULL);
  g_autoptr (GBytes) head
      = inf_account_head_advance (stored.value, self->entry, &self->account, &error);
  if (head && self->dht)
    inf_dht_write_async (self->dht, &(InfDhtWrite){ self->key, head }, on_head_put, self);
  else
    end_attempt (self, error ? error->message : NULL);
}

/* Publishes a ledger entry only after it is synced to disk. An entry lost in a power failure
 * would be replaced by a different entry with the same number, which looks like double spending. */
static void
on_entry_saved (gboolean is_saved, gpointer user_data)
{
  InfHeadPublisher *self = user_data;

  if (is_saved && self->dht)
    inf_dht_get_async (self->dht, self->key, on_head_read, self);
  else
    end_attempt (self, "cannot save the ledger to disk");
}

static gboolean
publish_head (gpointer user_data)
{
  InfHeadPublisher *self = user_data;
  g_autoptr (GError) error = NULL;

  self->timer = 0;
  self->settled_ucredits = count_settled (self);
  self->entry = inf_ledger_dup_last_entry (self->ledger, &error);
  if (self->entry)
    inf_db_when_saved (on_entry_saved, self);
  else
    end_attempt (self, error->message);
  return G_SOURCE_REMOVE;
}

/**
 * inf_head_publisher_update:
 *
 * Schedules publishing the ledger's last entry, if credits were paid or earned since the last
 * update.
 */
void
inf_head_publisher_update (InfHeadPublisher *publisher)
{
  if (!publisher->timer && !publisher->entry
      && count_settled (publisher) != publisher->settled_ucredits)
    publisher->timer = g_timeout_add (SOON_MS, publish_head, publisher);
}

/**
 * inf_head_publisher_new:
 * @dht: the DHT; must stay alive until inf_head_publisher_stop()
 * @ledger: this node's credit ledger; must stay alive until inf_head_publisher_stop()
 * @account: this node's peer id
 *
 * Returns: (transfer full): a publisher, which first publishes the ledger's last entry if the node
 *   has ever paid or earned credits
 */
InfHeadPublisher *
inf_head_publisher_new (InfDht *dht, InfLedger *ledger, const InfPeerId *account)
{
  InfHeadPublisher *self = g_new0 (InfHeadPublisher, 1);

  self->dht = dht;
  self->ledger = ledger;
  self->account = *account;
  self->key = make_key (account);
  inf_head_publisher_update (self);
  return self;
}

/**
 * inf_head_publisher_stop:
 * @publisher: (transfer full)
 *
 * Stops publishing. The publisher is freed once a pending update has completed.
 */
void
inf_head_publisher_stop (InfHeadPublisher *publisher)
{
  publisher->dht = NULL;
  g_clear_handle_id (&publisher->timer, g_source_remove);
  if (!publisher->entry)
    publisher_free (publisher);
}
