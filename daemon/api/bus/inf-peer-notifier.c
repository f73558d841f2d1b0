#include "daemon/api/bus/inf-peer-notifier.h"

/* The minimum time between two change events for one peer. A change after a longer quiet period
 * is reported immediately. */
#define MIN_INTERVAL_US (G_USEC_PER_SEC / 2)

/* The time since a peer was last seen changes constantly, so this field never triggers an event
 * by itself. */
#define LAST_SEEN_KEY "last-seen-ms"

/* The last reported value of a field. Only a hash is stored, to save memory with 10,000 peers. */
typedef struct
{
  GQuark key;
  guint hash;
} Field;

typedef struct
{
  InfPeerId id;
  GArray *fields; /* of Field */
  gint64 reported_us;
  gboolean is_pending;
} Reported;

struct _InfPeerNotifier
{
  InfPeerNotifierDescribe describe;
  InfPeerNotifierEmit emit;
  gpointer data;
  GHashTable *reported; /* InfPeerId → Reported */
  GQueue pending;       /* of Reported: peers with unsent changes, oldest first */
};

static void
reported_free (gpointer data)
{
  Reported *reported = data;

  g_array_unref (reported->fields);
  g_free (reported);
}

/**
 * inf_peer_notifier_new:
 * @describe: returns all fields of a peer
 * @emit: receives the events; must not call back into the notifier
 *
 * Returns: (transfer full): a new notifier
 */
InfPeerNotifier *
inf_peer_notifier_new (InfPeerNotifierDescribe describe, InfPeerNotifierEmit emit, gpointer data)
{
  InfPeerNotifier *notifier = g_new0 (InfPeerNotifier, 1);

  notifier->describe = describe;
  notifier->emit = emit;
  notifier->data = data;
  notifier->reported
      = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, NULL, reported_free);
  g_queue_init (&notifier->pending);
  return notifier;
}

void
inf_peer_notifier_free (InfPeerNotifier *notifier)
{
  if (!notifier)
    return;
  g_queue_clear (&notifier->pending);
  g_hash_table_unref (notifier->reported);
  g_free (notifier);
}

/**
 * inf_peer_notifier_forget_all:
 *
 * Forgets all peers, so that the next change of each is reported as a join.
 */
void
inf_peer_notifier_forget_all (InfPeerNotifier *notifier)
{
  g_queue_clear (&notifier->pending);
  g_hash_table_remove_all (notifier->reported);
}

/* Records @value for @key. Returns whether it differs from the value reported last. */
static gboolean
update_field (GArray *fields, const char *key, GVariant *value)
{
  g_autoptr (GBytes) bytes = g_variant_get_data_as_bytes (value);
  const Field field = { .key = g_quark_from_string (key), .hash = g_bytes_hash (bytes) };

  for (guint i = 0; i < fields->len; i++)
    {
      Field *old = &g_array_index (fields, Field, i);
      if (old->key != field.key)
        continue;
      gboolean differs = old->hash != field.hash;
      old->hash = field.hash;
      return differs;
    }
  g_array_append_val (fields, field);
  return TRUE;
}

/* Returns the changed fields of @description plus "last-seen-ms" as a floating variant, or %NULL
 * if nothing changed. */
static GVariant *
take_changes (GArray *fields, GVariant *description)
{
  g_auto (GVariantDict) changes = G_VARIANT_DICT_INIT (NULL);
  guint n_changes = 0;
  GVariantIter iter;
  const char *key;
  GVariant *value;

  g_variant_iter_init (&iter, description);
  while (g_variant_iter_loop (&iter, "{&sv}", &key, &value))
    {
      gboolean is_last_seen = g_str_equal (key, LAST_SEEN_KEY);
      if (!is_last_seen && !update_field (fields, key, value))
        continue;
      g_variant_dict_insert_value (&changes, key, value);
      n_changes += is_last_seen ? 0 : 1;
    }
  return n_changes > 0 ? g_variant_dict_end (&changes) : NULL;
}

/* Returns whether the described peer is dead or has left. Later changes to such a peer must not
 * be reported as a join. */
static gboolean
is_gone (GVariant *description)
{
  const char *state = "";

  g_variant_lookup (description, "state", "&s", &state);
  return g_str_equal (state, "dead") || g_str_equal (state, "left");
}

static void
emit_joined (InfPeerNotifier *notifier, const InfPeerId *id, GVariant *description, gint64 now_us)
{
  Reported *reported;

  if (is_gone (description))
    return;
  reported = g_new0 (Reported, 1);
  reported->id = *id;
  reported->reported_us = now_us;
  reported->fields = g_array_new (FALSE, FALSE, sizeof (Field));
  g_hash_table_insert (notifier->reported, &reported->id, reported);
  GVariant *all = take_changes (reported->fields, description);
  if (all)
    notifier->emit (INF_PEER_NOTIFIER_JOINED, id, all, notifier->data);
}

static void
emit_changes (InfPeerNotifier *notifier, Reported *reported, gint64 now_us)
{
  GVariant *description = notifier->describe (&reported->id, notifier->data);
  g_autoptr (GVariant) owned = description ? g_variant_ref_sink (description) : NULL;
  GVariant *changes = owned ? take_changes (reported->fields, owned) : NULL;

  reported->is_pending = FALSE;
  if (!changes)
    return;
  reported->reported_us = now_us;
  notifier->emit (INF_PEER_NOTIFIER_CHANGED, &reported->id, changes, notifier->data);
}

/**
 * inf_peer_notifier_changed:
 *
 * Reports that the peer @id has joined or changed, either now or at the next tick.
 */
void
inf_peer_notifier_changed (InfPeerNotifier *notifier, const InfPeerId *id, gint64 now_us)
{
  Reported *reported = g_hash_table_lookup (notifier->reported, id);

  if (!reported)
    {
      GVariant *description = notifier->describe (id, notifier->data);
      g_autoptr (GVariant) owned = description ? g_variant_ref_sink (description) : NULL;
      if (owned)
        emit_joined (notifier, id, owned, now_us);
    }
  else if (now_us - reported->reported_us >= MIN_INTERVAL_US && !reported->is_pending)
    emit_changes (notifier, reported, now_us);
  else if (!reported->is_pending)
    {
      reported->is_pending = TRUE;
      g_queue_push_tail (&notifier->pending, reported);
    }
}

/**
 * inf_peer_notifier_gone:
 *
 * Reports immediately that the peer @id died, left or was removed. If it reappears, it is reported
 * as joined.
 */
void
inf_peer_notifier_gone (InfPeerNotifier *notifier, const InfPeerId *id, gint64 now_us)
{
  Reported *reported = g_hash_table_lookup (notifier->reported, id);
  GVariant *description = notifier->describe (id, notifier->data);
  g_autoptr (GVariant) owned = description ? g_variant_ref_sink (description) : NULL;
  g_auto (GVariantDict) fields = G_VARIANT_DICT_INIT (NULL);
  const char *state = "left";
  gint64 last_seen_ms = -1;

  if (reported)
    {
      g_queue_remove (&notifier->pending, reported);
      g_hash_table_remove (notifier->reported, id);
    }
  if (owned)
    {
      g_variant_lookup (owned, "state", "&s", &state);
      g_variant_lookup (owned, LAST_SEEN_KEY, "x", &last_seen_ms);
    }
  g_variant_dict_insert (&fields, "state", "s", state);
  g_variant_dict_insert (&fields, LAST_SEEN_KEY, "x", last_seen_ms);
  notifier->emit (INF_PEER_NOTIFIER_GONE, id, g_variant_dict_end (&fields), notifier->data);
}

/**
 * inf_peer_notifier_get_deadline_us:
 *
 * Returns: when to call inf_peer_notifier_tick() next, or %G_MAXINT64 if nothing is pending
 */
gint64
inf_peer_notifier_get_deadline_us (const InfPeerNotifier *notifier)
{
  gint64 deadline_us = G_MAXINT64;

  for (const GList *link = notifier->pending.head; link; link = link->next)
    deadline_us = MIN (deadline_us, ((const Reported *)link->data)->reported_us + MIN_INTERVAL_US);
  return deadline_us;
}

/**
 * inf_peer_notifier_tick:
 *
 * Reports the pending changes that are due.
 */
void
inf_peer_notifier_tick (InfPeerNotifier *notifier, gint64 now_us)
{
  for (GList *link = notifier->pending.head, *next; link; link = next)
    {
      Reported *reported = link->data;
      next = link->next;
      if (now_us - reported->reported_us < MIN_INTERVAL_US)
        continue;
      g_queue_delete_link (&notifier->pending, link);
      emit_changes (notifier, reported, now_us);
    }
}
