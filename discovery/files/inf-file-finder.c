#include "discovery/files/inf-file-finder.h"

#include "common/inf-network-advice.h"

#define MAX_CONCURRENT_QUERIES 32

struct _InfFileFinder
{
  InfLinks *links;
  InfObjectId object;
  GQueue waiting_peers; /* of InfTransferPeer */
  guint n_pending;      /* queries awaiting a reply */
  char *unreachable;    /* the name of the first peer that did not reply */
  GCancellable *cancellable;
  InfFileFinderFunc on_result;
  gpointer user_data;
};

typedef struct
{
  InfFileFinder *finder; /* invalid once @cancellable is cancelled */
  GCancellable *cancellable;
  InfTransferPeer *peer;
} Query;

static void query_next (InfFileFinder *self);

static void
on_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Query *query = user_data;
  g_autoptr (GCancellable) cancellable = query->cancellable;
  g_autoptr (InfTransferPeer) peer = query->peer;
  g_autoptr (GError) error = NULL;
  InfFileFinder *self = query->finder;
  g_autoptr (InfFileFound) found = NULL;

  if (g_cancellable_is_cancelled (cancellable))
    return;
  if (!inf_rpc_call_finish (result, &found, &error))
    g_info ("cannot query %s for a file: %s", peer->name, error->message);
  if (!self->unreachable
      && (inf_error_is_unreachable (error)
          || g_error_matches (error, INF_ERROR, INF_ERROR_TIMED_OUT)))
    self->unreachable = g_strdup (peer->name);
  self->n_pending--;
  query_next (self);
  self->on_result (found && found->is_present ? g_steal_pointer (&peer) : NULL, found,
                   self->user_data);
}

static void
query_next (InfFileFinder *self)
{
  if (self->waiting_peers.length == 0 || self->n_pending == MAX_CONCURRENT_QUERIES)
    return;
  Query *query = g_new (Query, 1);

  *query
      = (Query){ self, g_object_ref (self->cancellable), g_queue_pop_head (&self->waiting_peers) };
  self->n_pending++;
  inf_rpc_call_async (self->links, &query->peer->id, &inf_files_find_method, &self->object,
                      self->cancellable, on_reply, query);
}

/**
 * inf_file_finder_new:
 * @links: (transfer none): must outlive the finder
 * @on_result: called from the main loop until the finder is freed
 */
InfFileFinder *
inf_file_finder_new (InfLinks *links, const InfObjectId *object, InfFileFinderFunc on_result,
                     gpointer user_data)
{
  InfFileFinder *self = g_new0 (InfFileFinder, 1);

  self->links = links;
  self->object = *object;
  self->cancellable = g_cancellable_new ();
  self->on_result = on_result;
  self->user_data = user_data;
  return self;
}

void
inf_file_finder_free (InfFileFinder *finder)
{
  g_cancellable_cancel (finder->cancellable);
  g_object_unref (finder->cancellable);
  g_queue_clear_full (&finder->waiting_peers, (GDestroyNotify)inf_transfer_peer_free);
  g_free (finder->unreachable);
  g_free (finder);
}

/**
 * inf_file_finder_query:
 * @peer: (transfer full): the peer to query
 *
 * Asks @peer whether it has the file, or queues the query if too many are in progress.
 */
void
inf_file_finder_query (InfFileFinder *finder, InfTransferPeer *peer)
{
  g_queue_push_tail (&finder->waiting_peers, peer);
  query_next (finder);
}

gboolean
inf_file_finder_is_busy (const InfFileFinder *finder)
{
  return finder->n_pending > 0;
}

/* Returns: (transfer full): the message for a search that has found no source */
char *
inf_file_finder_explain_failure (const InfFileFinder *finder)
{
  if (!finder->unreachable)
    return g_strdup ("no connected peer has this file");
  return g_strdup_printf (
      "no connected peer has this file, but this node cannot reach %s; " INF_NETWORK_ADVICE
          INF_NETWORK_HINT,
      finder->unreachable);
}
