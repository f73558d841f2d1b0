#include "daemon/session/inf-head-publisher.h"

#include "common/inf-db.h"
#include "common/inf-error.h"
#include "grid/ledger/inf-account-head.h"

/* The leases of one job are settled within a moment, and go out as one head. */
#define SOON_MS 500
#define AGAIN_MS 60000

struct _InfHeadPublisher
{
  InfDht *table; /* NULL once it has stopped */
  InfLedger *ledger;
  char *key;
  guint timer;
  GBytes *entry;            /* on its way; the publisher lasts as long */
  guint64 settled_ucredits; /* paid and earned, as of the last entry that went out */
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
merge_head (const char *key, const InfPeerId *writer, GBytes *kept, GBytes *offered, GError **error)
{
  g_autofree char *own = make_key (writer);

  if (g_str_equal (key, own))
    return inf_account_head_advance (kept, offered, writer, error);
  g_set_error (error, INF_ERROR, INF_ERROR_DENIED, "%s is another member's account", key);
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

/* @problem: (nullable): why the entry is not in the table */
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
    g_message ("the head of this node's account is not in the table yet: %s", problem);
  self->is_failing = problem != NULL;
  if (problem)
    self->timer = g_timeout_add (AGAIN_MS, publish_head, self);
  else
    inf_head_publisher_look (self);
}

static void
on_head_put (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;

  end_attempt (user_data, inf_dht_finish (result, &entry, &error) ? NULL : error->message);
}

/* An entry that a power cut took back would be signed anew, and look like spending twice. */
static void
on_entry_saved (gboolean is_saved, gpointer user_data)
{
  InfHeadPublisher *self = user_data;

  if (is_saved && self->table)
    inf_dht_put_async (self->table, self->key, self->entry, 0, NULL, NULL, on_head_put, self);
  else
    end_attempt (self, "the disk does not take it");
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
 * inf_head_publisher_look:
 * @publisher: one whose ledger has changed
 */
void
inf_head_publisher_look (InfHeadPublisher *publisher)
{
  if (!publisher->timer && !publisher->entry
      && count_settled (publisher) != publisher->settled_ucredits)
    publisher->timer = g_timeout_add (SOON_MS, publish_head, publisher);
}

/**
 * inf_head_publisher_new:
 * @table: has to last until it stops
 * @ledger: likewise
 * @account: this node
 *
 * Returns: (transfer full): a publisher; it begins with what was settled before
 */
InfHeadPublisher *
inf_head_publisher_new (InfDht *table, InfLedger *ledger, const InfPeerId *account)
{
  InfHeadPublisher *self = g_new0 (InfHeadPublisher, 1);

  self->table = table;
  self->ledger = ledger;
  self->key = make_key (account);
  inf_dht_set_merge (table, INF_HEAD_KEY_PREFIX, merge_head);
  inf_head_publisher_look (self);
  return self;
}

/**
 * inf_head_publisher_stop:
 * @publisher: (transfer full): a publisher, given up
 */
void
inf_head_publisher_stop (InfHeadPublisher *publisher)
{
  publisher->table = NULL;
  g_clear_handle_id (&publisher->timer, g_source_remove);
  if (!publisher->entry)
    publisher_free (publisher);
}
