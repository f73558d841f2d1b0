#include "grid/host/run/inf-participants.h"

/* The submitter is not trusted, so every node that it lists must be known from gossip. */
gboolean
inf_participants_check_known (InfJobContext *context, GPtrArray *participants, GError **error)
{
  const InfPeerId *own = inf_keypair_get_peer_id (context->keypair);

  for (guint i = 0; i < participants->len; i++)
    {
      InfParticipant *each = participants->pdata[i];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &each->peer_id);
      g_autofree char *name = inf_peer_id_to_short (&each->peer_id);
      if (inf_peer_id_equal (&each->peer_id, own))
        continue;
      if (!info)
        return inf_error_set (
            error, INF_ERROR_NOT_FOUND,
            "participant %u of the job (%s) is not a grid member known to this host", each->index,
            name);
    }
  return TRUE;
}

/* Returns whether an address is known for every other node of the job. The first gossip record
 * of a node that has just joined may not have an address yet. */
gboolean
inf_participants_have_addresses (InfJobContext *context, GPtrArray *participants)
{
  for (guint i = 0; i < participants->len; i++)
    {
      const InfParticipant *each = participants->pdata[i];
      g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &each->peer_id);

      if (!info || (!info->is_self && !info->addresses[0]))
        return FALSE;
    }
  return TRUE;
}

/* Returns: %FALSE if the node is unknown, is dead or has left */
gboolean
inf_participant_is_live (InfJobContext *context, const InfParticipant *participant)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (context->gossip, &participant->peer_id);

  return info && info->state <= INF_PEER_SUSPECT;
}

typedef struct
{
  GTask *task; /* shared by all pings; its data is the number of those that are pending */
  InfLeaseChecked *reply;
  InfPeerId other;
  gint64 deadline_us;
  guint n_tries;
} Ping;

static void on_pinged (GObject *source, GAsyncResult *result, gpointer user_data);

static void
send_ping (Ping *ping, guint timeout_ms)
{
  ping->n_tries++;
  inf_rpc_call_with_timeout_async (g_task_get_source_object (ping->task), &ping->other,
                                   &inf_method_host_ping, NULL, timeout_ms,
                                   g_task_get_cancellable (ping->task), on_pinged, ping);
}

static void
on_pinged (GObject *source, GAsyncResult *result, gpointer user_data)
{
  Ping *ping = user_data;
  guint *n_pending = g_task_get_task_data (ping->task);
  gint64 left_ms = (ping->deadline_us - g_get_monotonic_time ()) / 1000;
  g_autoptr (GError) error = NULL;

  inf_rpc_call_finish (result, NULL, &error);
  /* Retry once: an old link can fail after an outage has ended, because of TCP's backoff. */
  if (inf_error_is_unreachable (error) && ping->n_tries == 1 && left_ms > 0)
    {
      send_ping (ping, (guint)left_ms);
      return;
    }
  if (error && !g_cancellable_is_cancelled (g_task_get_cancellable (ping->task)))
    {
      const InfPeerId *other = &ping->other;
      g_autofree char *name = inf_links_dup_peer_name (INF_LINKS (source), other);

      g_message ("cannot reach participant %s of a job: %s", name, error->message);
      if (!ping->reply->has_unreachable)
        {
          g_free (ping->reply->reason);
          *ping->reply = (InfLeaseChecked){ TRUE, *other, g_strdup (error->message) };
        }
    }
  if (--*n_pending == 0)
    g_task_return_pointer (ping->task, ping->reply, inf_record_unref);
  g_object_unref (ping->task);
  g_free (ping);
}

/* Pings the nodes that come before this one in the job's list of nodes, which always include the
 * submitter. An open link does not prove that a node is reachable, because a link stays open for
 * ten seconds after the network fails. */
void
inf_participants_ping_async (InfLinks *links, const InfLeasePrepare *prepare,
                             GCancellable *cancellable, GAsyncReadyCallback callback,
                             gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (links, cancellable, callback, user_data);
  InfLeaseChecked *reply = inf_record_new (&inf_lease_checked_type);
  guint n_pings = prepare->own_index - 1, timeout_ms = inf_method_host_ping.timeout_ms;

  g_task_set_task_data (task, g_memdup2 (&n_pings, sizeof n_pings), g_free);
  for (guint i = 0; i < n_pings; i++)
    {
      const InfParticipant *other = prepare->participants->pdata[i];
      Ping *ping = g_new0 (Ping, 1);

      ping->task = g_object_ref (task);
      ping->reply = reply;
      ping->other = other->peer_id;
      ping->deadline_us = g_get_monotonic_time () + (gint64)timeout_ms * 1000;
      send_ping (ping, timeout_ms);
    }
}

/**
 * inf_participants_ping_finish:
 *
 * An unreachable node is not an error of this host. It is reported in the reply, and the submitter
 * then avoids using these two hosts together.
 *
 * Returns: (transfer full) (nullable): the reply to `lease.check`; %NULL if cancelled
 */
InfLeaseChecked *
inf_participants_ping_finish (GAsyncResult *result)
{
  return g_task_propagate_pointer (G_TASK (result), NULL);
}
