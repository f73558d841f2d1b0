#include "discovery/table/inf-dht-takeover.h"

#include <string.h>

/* One source after the other, page by page:
 *
 *   former owner, former owner, … → a majority of them → ready
 *   an owner that is ready in this epoch              → ready
 *
 * Former owners answer only once they are in the new epoch too, and so have stopped voting in the
 * old one.
 *
 * A forced epoch has no majority to take over from, so all who are left are asked. What they still
 * have from earlier epochs counts only where none of them owned the shard: it may have keys that
 * were deleted since. */

/* So that moving does not hold up those who use the table. */
#define MAX_AT_A_TIME 4
#define RETRY_US (500 * 1000)

typedef struct
{
  guint shard;
  InfPeerId sources[INF_DHT_MAX_MEMBERS + INF_DHT_MAX_OWNERS];
  guint n_sources;
  guint n_former; /* the first sources; this node is not among them */
  guint n_needed; /* how many of them it takes */
  guint source;   /* who is asked now */
  guint n_done;
  gboolean is_whole;
  char *after;
  GHashTable *rows;      /* key → InfDhtRow, the latest */
  GHashTable *leftovers; /* the same, of sources that did not own the shard */
  gboolean is_leftover;  /* what this source has */
  gboolean has_owner;    /* among the sources so far */
  guint64 clock;
  guint step;
  gint64 retry_us; /* 0 while somebody is asked */
} Takeover;

struct _InfDhtTakeovers
{
  InfDhtReplica *replica;
  InfPeerId self;
  InfDhtPort port;
  gpointer user_data;
  GHashTable *running; /* shard → Takeover */
  guint next_shard;
  guint last_step;
};

static void
takeover_free (Takeover *takeover)
{
  g_hash_table_unref (takeover->rows);
  g_hash_table_unref (takeover->leftovers);
  g_free (takeover->after);
  g_free (takeover);
}

InfDhtTakeovers *
inf_dht_takeovers_new (InfDhtReplica *replica, const InfPeerId *self, const InfDhtPort *port,
                       gpointer user_data)
{
  InfDhtTakeovers *takeovers = g_new0 (InfDhtTakeovers, 1);

  takeovers->replica = replica;
  takeovers->self = *self;
  takeovers->port = *port;
  takeovers->user_data = user_data;
  takeovers->running = g_hash_table_new_full (NULL, NULL, NULL, (GDestroyNotify)takeover_free);
  return takeovers;
}

void
inf_dht_takeovers_free (InfDhtTakeovers *takeovers)
{
  if (!takeovers)
    return;
  g_hash_table_unref (takeovers->running);
  g_free (takeovers);
}

static void
add_sources (Takeover *takeover, const InfPeerId *self, const InfDhtMember *owners, guint n_owners)
{
  for (guint i = 0; i < n_owners; i++)
    {
      gboolean is_known = inf_peer_id_equal (&owners[i].id, self);
      for (guint j = 0; j < takeover->n_sources && !is_known; j++)
        is_known = inf_peer_id_equal (&owners[i].id, &takeover->sources[j]);
      if (!is_known)
        takeover->sources[takeover->n_sources++] = owners[i].id;
    }
}

static void
ask_source (InfDhtTakeovers *self, Takeover *takeover)
{
  gboolean is_first
      = !*takeover->after && inf_dht_replica_was_ready (self->replica, takeover->shard);
  const InfDhtRequest request = {
    .verb = INF_DHT_COPY,
    .epoch = inf_dht_replica_get_epoch (self->replica)->number,
    .key = takeover->after,
    .shard = (guint8)takeover->shard,
    .number = is_first ? inf_dht_replica_get_digest (self->replica, takeover->shard) : 0,
  };

  takeover->step = ++self->last_step;
  takeover->retry_us = 0;
  self->port.ask (&takeover->sources[takeover->source], &request,
                  (InfDhtTicket){ .id = takeover->shard, .step = takeover->step }, self->user_data);
}

static void
begin_source (InfDhtTakeovers *self, Takeover *takeover, guint source, gint64 now_us)
{
  takeover->source = source;
  takeover->is_whole = TRUE;
  g_free (takeover->after);
  takeover->after = g_strdup ("");
  if (source < takeover->n_sources)
    {
      ask_source (self, takeover);
      return;
    }
  /* Nobody else is left to ask: all over again, a little later. */
  takeover->n_done = 0;
  takeover->retry_us = now_us + RETRY_US;
  self->port.wake_at (takeover->retry_us, self->user_data);
}

static void
finish_takeover (InfDhtTakeovers *self, Takeover *takeover, gint64 now_us)
{
  if (takeover->has_owner)
    inf_dht_replica_drop_leftovers (self->replica, takeover->shard);
  inf_dht_replica_take_over (self->replica, takeover->shard,
                             takeover->has_owner ? takeover->rows : takeover->leftovers,
                             takeover->clock, now_us);
  g_hash_table_remove (self->running, GUINT_TO_POINTER (takeover->shard));
}

static void
begin_shard (InfDhtTakeovers *self, guint shard, gint64 now_us)
{
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (self->replica);
  InfDhtMember owners[INF_DHT_MAX_OWNERS];
  Takeover *takeover = g_new0 (Takeover, 1);
  guint n = inf_dht_owners_of (epoch->former, epoch->n_former, shard, owners);

  takeover->shard = shard;
  takeover->rows
      = g_hash_table_new_full (g_str_hash, g_str_equal, NULL, (GDestroyNotify)inf_dht_row_free);
  takeover->leftovers = g_hash_table_new_similar (takeover->rows);
  takeover->has_owner = inf_dht_replica_was_ready (self->replica, shard);
  if (inf_dht_epoch_is_forced (epoch))
    {
      add_sources (takeover, &self->self, epoch->former, epoch->n_former);
      takeover->n_needed = takeover->n_sources;
    }
  else
    {
      add_sources (takeover, &self->self, owners, n);
      takeover->n_needed = n / 2 + (takeover->has_owner ? 0 : 1);
    }
  takeover->n_former = takeover->n_sources;
  n = inf_dht_owners_of (epoch->members, epoch->n_members, shard, owners);
  add_sources (takeover, &self->self, owners, n);
  g_hash_table_insert (self->running, GUINT_TO_POINTER (shard), takeover);
  if (takeover->n_needed == 0)
    finish_takeover (self, takeover, now_us);
  else
    begin_source (self, takeover, 0, now_us);
}

static void
begin_some (InfDhtTakeovers *self, gint64 now_us)
{
  while (self->next_shard < INF_DHT_N_SHARDS && g_hash_table_size (self->running) < MAX_AT_A_TIME)
    {
      guint shard = self->next_shard++;
      if (inf_dht_replica_is_owner (self->replica, shard)
          && !inf_dht_replica_is_ready (self->replica, shard))
        begin_shard (self, shard, now_us);
    }
}

/**
 * inf_dht_takeovers_begin:
 * @takeovers: of a node that has just started, or is in a new epoch
 * @now_us: monotonic time
 */
void
inf_dht_takeovers_begin (InfDhtTakeovers *takeovers, gint64 now_us)
{
  g_hash_table_remove_all (takeovers->running);
  takeovers->next_shard = 0;
  begin_some (takeovers, now_us);
}

void
inf_dht_takeovers_wake (InfDhtTakeovers *takeovers, gint64 now_us)
{
  g_autoptr (GList) all = g_hash_table_get_values (takeovers->running);

  for (GList *l = all; l; l = l->next)
    {
      Takeover *takeover = l->data;
      if (takeover->retry_us && takeover->retry_us <= now_us)
        begin_source (takeovers, takeover, 0, now_us);
      else if (takeover->retry_us)
        takeovers->port.wake_at (takeover->retry_us, takeovers->user_data);
    }
}

static void
merge_row (GHashTable *rows, const InfDhtRow *row)
{
  const InfDhtRow *known = g_hash_table_lookup (rows, row->key);
  InfDhtRow *copy;

  if (known && known->accepted >= row->accepted)
    return;
  copy = g_new0 (InfDhtRow, 1);
  copy->key = g_strdup (row->key);
  copy->accepted = row->accepted;
  inf_dht_state_copy (&copy->state, &row->state);
  g_hash_table_replace (rows, copy->key, copy);
}

static void
take_page (InfDhtTakeovers *self, Takeover *takeover, const InfDhtReply *reply, gint64 now_us)
{
  guint n_rows = reply->rows ? reply->rows->len : 0;

  if (!*takeover->after)
    takeover->is_leftover = reply->is_leftover;
  takeover->has_owner |= !takeover->is_leftover;
  for (guint i = 0; i < n_rows; i++)
    merge_row (takeover->is_leftover ? takeover->leftovers : takeover->rows, reply->rows->pdata[i]);
  takeover->clock = MAX (takeover->clock, reply->clock);
  takeover->is_whole &= reply->is_whole;
  if (!reply->is_last && n_rows > 0)
    {
      const InfDhtRow *last = reply->rows->pdata[n_rows - 1];
      g_free (takeover->after);
      takeover->after = g_strdup (last->key);
      ask_source (self, takeover);
      return;
    }
  takeover->n_done += reply->is_last && takeover->source < takeover->n_former;
  if ((reply->is_last && takeover->is_whole) || takeover->n_done >= takeover->n_needed)
    finish_takeover (self, takeover, now_us);
  else
    begin_source (self, takeover, takeover->source + 1, now_us);
}

/**
 * inf_dht_takeovers_take_reply:
 * @ticket: of the question
 * @reply: (nullable): its answer
 * @now_us: monotonic time
 */
void
inf_dht_takeovers_take_reply (InfDhtTakeovers *takeovers, InfDhtTicket ticket,
                              const InfDhtReply *reply, gint64 now_us)
{
  Takeover *takeover
      = g_hash_table_lookup (takeovers->running, GUINT_TO_POINTER ((guint)ticket.id));

  if (!takeover || takeover->step != ticket.step)
    return;
  if (reply && reply->verdict == INF_DHT_GRANTED)
    take_page (takeovers, takeover, reply, now_us);
  else
    begin_source (takeovers, takeover, takeover->source + 1, now_us);
  begin_some (takeovers, now_us);
}
