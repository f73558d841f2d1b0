#include "daemon/session/inf-head-publisher.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/ledger/inf-account-head.h"

/* The leases of one job are paid almost together. This delay merges their ledger entries into
 * one DHT update. */
#define SOON_MS 500
#define RETRY_MS 60000

struct _InfHeadPublisher
{
  InfDht *table; /* the DHT; NULL after inf_head_publisher_stop() */
  InfLedger *ledger;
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

static GBytes *
merge_head (const char *key, const InfPeerId *writer, GBytes *stored, GBytes *offered,
            GError **error)
{
  g_autofree char *own = make_key (writer);

  if (g_str_equal (key, own))
    return inf_account_head_advance (stored, offered, writer, error);
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED,
               "cannot write '%s': it is another node's account", key);
  return NULL;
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
  if (!self->table)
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

/* Publishes a ledger entry only after it is synced to disk. An entry lost in a power failure
 * would be replaced by a different entry with the same number, which looks like double spending. */
static void
on_entry_saved (gboolean is_saved, gpointer user_data)
{
  InfHeadPublisher *self = user_data;

  if (is_saved && self->table)
    inf_dht_put_async (self->table, self->key, self->entry, 0, NULL, NULL, on_head_put, self);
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
 * @table: the DHT; must stay alive until inf_head_publisher_stop()
 * @ledger: this node's credit ledger; must stay alive until inf_head_publisher_stop()
 * @account: this node's peer id
 *
 * Returns: (transfer full): a publisher, which first publishes the ledger's last entry if the node
 *   has ever paid or earned credits
 */
InfHeadPublisher *
inf_head_publisher_new (InfDht *table, InfLedger *ledger, const InfPeerId *account)
{
  InfHeadPublisher *self = g_new0 (InfHeadPublisher, 1);

  self->table = table;
  self->ledger = ledger;
  self->key = make_key (account);
  inf_dht_set_merge (table, INF_HEAD_KEY_PREFIX, merge_head);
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
  publisher->table = NULL;
  g_clear_handle_id (&publisher->timer, g_source_remove);
  if (!publisher->entry)
    publisher_free (publisher);
}
