#include "discovery/files/inf-file-finder.h"

#define ASKED_AT_ONCE 32
#define FIND_TIMEOUT_MS 5000

struct _InfFileFinder
{
  InfLinks *links;
  InfObjectId object;
  GQueue to_ask; /* of InfTransferPeer */
  guint n_asked; /* that have not answered yet */
  GCancellable *cancellable;
  InfFileFinderFunc answered;
  gpointer user_data;
};

typedef struct
{
  InfFileFinder *finder; /* gone once that is cancelled */
  GCancellable *cancellable;
  InfTransferPeer *peer;
} Question;

static void ask_next (InfFileFinder *self);

static void
on_answer (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Question *question = user_data;
  g_autoptr (GCancellable) cancellable = question->cancellable;
  g_autoptr (InfTransferPeer) peer = question->peer;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) reply = inf_links_call_finish (INF_LINKS (source), result, &error);
  InfFileFinder *self = question->finder;
  InfFileFound found = { 0 };

  if (g_cancellable_is_cancelled (cancellable))
    return;
  if (!reply || !inf_file_found_decode (&found, reply, &error))
    g_info ("%s was not asked for a file: %s", peer->name, error->message);
  self->n_asked--;
  ask_next (self);
  self->answered (found.is_here ? g_steal_pointer (&peer) : NULL, &found, self->user_data);
}

static void
ask_next (InfFileFinder *self)
{
  if (self->to_ask.length == 0 || self->n_asked == ASKED_AT_ONCE)
    return;
  g_autoptr (GBytes) request = inf_file_find_encode (&self->object);
  Question *question = g_new (Question, 1);

  *question
      = (Question){ self, g_object_ref (self->cancellable), g_queue_pop_head (&self->to_ask) };
  self->n_asked++;
  inf_links_call_async (self->links, question->peer->endpoint, INF_METHOD_FILES_FIND, request,
                        FIND_TIMEOUT_MS, self->cancellable, on_answer, question);
}

/**
 * inf_file_finder_new:
 * @links: (transfer none): outlive the finder
 * @object: what is looked for
 * @answered: called from the main loop, until the finder is freed
 * @user_data: for @answered
 *
 * Returns: (transfer full): a finder that has asked nobody yet
 */
InfFileFinder *
inf_file_finder_new (InfLinks *links, const InfObjectId *object, InfFileFinderFunc answered,
                     gpointer user_data)
{
  InfFileFinder *self = g_new0 (InfFileFinder, 1);

  self->links = links;
  self->object = *object;
  self->cancellable = g_cancellable_new ();
  self->answered = answered;
  self->user_data = user_data;
  return self;
}

void
inf_file_finder_free (InfFileFinder *finder)
{
  g_cancellable_cancel (finder->cancellable);
  g_object_unref (finder->cancellable);
  g_queue_clear_full (&finder->to_ask, (GDestroyNotify)inf_transfer_peer_free);
  g_free (finder);
}

/**
 * inf_file_finder_ask:
 * @peer: (transfer full): who is asked, now or when earlier ones have answered
 */
void
inf_file_finder_ask (InfFileFinder *finder, InfTransferPeer *peer)
{
  g_queue_push_tail (&finder->to_ask, peer);
  ask_next (finder);
}

gboolean
inf_file_finder_is_asking (const InfFileFinder *finder)
{
  return finder->n_asked > 0;
}
