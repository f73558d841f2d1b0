#include "discovery/table/inf-dht-private.h"

#include "common/inf-error.h"

/* If a majority never returns, the rest can't agree on a new epoch. The founder then asks who is
 * there, and signs an epoch of those who answer. */

#define LOOK_MS 50
/* Longer than an exchange of news can take */
#define ROLL_CALL_US (6 * (gint64)G_USEC_PER_SEC)

typedef struct
{
  InfDht *dht;
  gboolean is_meant;
  guint64 epoch; /* in which the roll was called */
  GArray *called;
  gint64 end_us;
} RollCall;

static void
roll_call_free (RollCall *roll)
{
  inf_dht_unref (roll->dht);
  g_array_unref (roll->called);
  g_free (roll);
}

static void
call_members (RollCall *roll, const InfDhtMember *members, guint n_members)
{
  for (guint i = 0; i < n_members; i++)
    {
      g_array_append_val (roll->called, members[i].id);
      inf_dht_news_exchange (roll->dht, &members[i].id);
    }
}

static void
call_roll (RollCall *roll)
{
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (roll->dht->replica);

  roll->epoch = epoch->number;
  roll->end_us = g_get_monotonic_time () + ROLL_CALL_US;
  g_hash_table_remove_all (roll->dht->reports);
  call_members (roll, epoch->members, epoch->n_members);
  call_members (roll, epoch->former, epoch->n_former);
}

static gboolean
is_anybody_awaited (const RollCall *roll)
{
  for (guint i = 0; i < roll->called->len; i++)
    if (g_hash_table_contains (roll->dht->exchanging, &g_array_index (roll->called, InfPeerId, i)))
      return g_get_monotonic_time () < roll->end_us;
  return FALSE;
}

static gboolean
look_at_roll (gpointer task)
{
  RollCall *roll = g_task_get_task_data (task);
  InfDht *self = roll->dht;
  InfDhtRecovery recovery;

  if (self->error)
    {
      g_task_return_error (task, g_error_copy (self->error));
      return G_SOURCE_REMOVE;
    }
  if (!self->core)
    return G_SOURCE_CONTINUE;
  const InfDhtEpoch *epoch = inf_dht_replica_get_epoch (self->replica);
  if (roll->epoch != epoch->number)
    call_roll (roll);
  if (is_anybody_awaited (roll))
    return G_SOURCE_CONTINUE;

  g_autoptr (GArray) reports = inf_dht_news_list_reports (self);
  if (!inf_dht_reports_plan_recovery (epoch, reports, &self->founder, &recovery))
    {
      g_task_return_new_error (task, INF_ERROR, INF_ERROR_REFUSED,
                               "the hash table does not need recovery: a majority of the replicas "
                               "of every key is available");
      return G_SOURCE_REMOVE;
    }
  if (roll->is_meant)
    inf_dht_news_force (self, &recovery.epoch);
  g_task_return_pointer (task, g_memdup2 (&recovery, sizeof recovery), g_free);
  return G_SOURCE_REMOVE;
}

/**
 * inf_dht_recover_async:
 * @is_meant: whether to begin the new epoch, rather than to find out what that would cost
 * @callback: within some seconds
 * @user_data: for @callback
 *
 * Has the table go on without those of its members that do not answer now.
 */
void
inf_dht_recover_async (InfDht *dht, gboolean is_meant, GAsyncReadyCallback callback,
                       gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (NULL, NULL, callback, user_data);

  if (!inf_peer_id_equal (inf_dht_get_self (dht), &dht->founder))
    {
      g_task_return_new_error (
          task, INF_ERROR, INF_ERROR_DENIED,
          "only the grid's founder can recover the hash table; run the command on that node");
      return;
    }
  RollCall *roll = g_new0 (RollCall, 1);
  roll->dht = inf_dht_ref (dht);
  roll->is_meant = is_meant;
  roll->called = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  g_task_set_task_data (task, roll, (GDestroyNotify)roll_call_free);
  g_timeout_add_full (G_PRIORITY_DEFAULT, LOOK_MS, look_at_roll, g_steal_pointer (&task),
                      g_object_unref);
}

/**
 * inf_dht_recover_finish:
 * @error: #INF_ERROR_DENIED at anybody but the founder; #INF_ERROR_REFUSED where there is no need
 *
 * Returns: (transfer full) (nullable): what was done, or would be
 */
InfDhtRecovery *
inf_dht_recover_finish (GAsyncResult *result, GError **error)
{
  return g_task_propagate_pointer (G_TASK (result), error);
}
