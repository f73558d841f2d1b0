#include "widgets/peers/inf-peer-list.h"

/**
 * InfPeerList:
 *
 * The peers of the grid as a #GListModel of #InfPeerItem. It loads the list when watching starts
 * and then applies each update in constant time.
 *
 * Emits "loaded" when loading finishes or fails.
 */
struct _InfPeerList
{
  InfKeyedList parent_instance;

  InfService *service;
  GCancellable *cancellable;
  gboolean is_watched;
  gboolean is_loaded;
  char *problem;
};

enum
{
  LOADED,
  N_SIGNALS
};

static guint signals[N_SIGNALS];

G_DEFINE_FINAL_TYPE (InfPeerList, inf_peer_list, INF_TYPE_KEYED_LIST)

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autoptr (InfPeerList) self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) peers = NULL;

  if (!inf_dbus_node1_call_list_peers_finish (INF_DBUS_NODE1 (source), &peers, result, &error))
    {
      if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
        return;
      g_dbus_error_strip_remote_error (error);
      self->problem = g_strdup (error->message);
      g_signal_emit (self, signals[LOADED], 0);
      return;
    }
  inf_peer_list_replace (self, peers);
}

static void
on_peer_changed (InfDBusNode1 *node, const char *id, GVariant *changes, gpointer user_data)
{
  inf_peer_list_update (user_data, id, changes);
}

static void
load (InfPeerList *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  g_clear_pointer (&self->problem, g_free);
  inf_dbus_node1_call_list_peers (node, self->cancellable, on_listed, g_object_ref (self));
}

static void
on_grid_changed (GObject *node, GParamSpec *pspec, gpointer user_data)
{
  load (user_data);
}

static void
start_following (InfPeerList *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (!node || !self->is_watched || self->cancellable)
    return;
  self->cancellable = g_cancellable_new ();
  g_signal_connect_object (node, "peer-joined", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (node, "peer-changed", G_CALLBACK (on_peer_changed), self, 0);
  /* Peers that have gone stay in the list with their new state. */
  g_signal_connect_object (node, "peer-gone", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (node, "notify::grid-id", G_CALLBACK (on_grid_changed), self, 0);
  load (self);
}

static void
stop_following (InfPeerList *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  if (!self->cancellable)
    return;
  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  if (node)
    g_signal_handlers_disconnect_by_data (node, self);
}

static void
on_service_state (InfService *service, GParamSpec *pspec, gpointer user_data)
{
  InfPeerList *self = user_data;

  if (inf_service_get_state (service) == INF_SERVICE_UP)
    start_following (self);
  else
    {
      stop_following (self);
      self->is_loaded = FALSE;
    }
}

static void
inf_peer_list_dispose (GObject *object)
{
  InfPeerList *self = INF_PEER_LIST (object);

  if (self->service)
    {
      inf_peer_list_set_watched (self, FALSE);
      g_signal_handlers_disconnect_by_data (self->service, self);
    }
  g_clear_object (&self->service);
  g_clear_pointer (&self->problem, g_free);
  G_OBJECT_CLASS (inf_peer_list_parent_class)->dispose (object);
}

static void
inf_peer_list_class_init (InfPeerListClass *klass)
{
  G_OBJECT_CLASS (klass)->dispose = inf_peer_list_dispose;

  signals[LOADED] = g_signal_new ("loaded", INF_TYPE_PEER_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                  NULL, G_TYPE_NONE, 0);
}

static void
inf_peer_list_init (InfPeerList *self)
{
  inf_keyed_list_set_up (INF_KEYED_LIST (self), INF_TYPE_PEER_ITEM, "id",
                         (InfItemNewFunc)inf_peer_item_new,
                         (InfItemUpdateFunc)inf_peer_item_update);
}

/* Creates an empty list. Use inf_peer_list_follow() to fill it. */
InfPeerList *
inf_peer_list_new (void)
{
  return g_object_new (INF_TYPE_PEER_LIST, NULL);
}

/* Returns (transfer none) the peer with this full ID, or %NULL. */
InfPeerItem *
inf_peer_list_find (InfPeerList *self, const char *id)
{
  return inf_keyed_list_find (INF_KEYED_LIST (self), id);
}

/* Returns (transfer none) the item for this node, or %NULL. */
InfPeerItem *
inf_peer_list_get_self (InfPeerList *self)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfPeerItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);
      if (g_str_equal (inf_peer_item_get_details (item)->state, "self"))
        return item;
    }
  return NULL;
}

gboolean
inf_peer_list_is_loaded (InfPeerList *self)
{
  return self->is_loaded;
}

/* Returns the error message if loading failed, or %NULL. */
const char *
inf_peer_list_get_error (InfPeerList *self)
{
  return self->problem;
}

/**
 * inf_peer_list_follow:
 *
 * Fills the list from infinityd, and keeps it current while inf_peer_list_set_watched() is on. Must
 * be called only once.
 */
void
inf_peer_list_follow (InfPeerList *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  if (self->is_watched)
    inf_service_hold_peers (service);
  g_signal_connect (service, "notify::state", G_CALLBACK (on_service_state), self);
  on_service_state (service, NULL, self);
}

/**
 * inf_peer_list_set_watched:
 *
 * Enables or disables updates. An unwatched list receives no signals, so a hidden page costs
 * nothing.
 */
void
inf_peer_list_set_watched (InfPeerList *self, gboolean is_watched)
{
  if (is_watched == self->is_watched)
    return;
  self->is_watched = is_watched;
  if (!self->service)
    return;
  if (is_watched)
    {
      /* Subscribe before loading the list, so that no update is missed. */
      inf_service_hold_peers (self->service);
      start_following (self);
    }
  else
    {
      stop_following (self);
      inf_service_release_peers (self->service);
    }
}

/* Replaces all items. @peers is an `aa{sv}`. */
void
inf_peer_list_replace (InfPeerList *self, GVariant *peers)
{
  inf_keyed_list_replace (INF_KEYED_LIST (self), peers);
  self->is_loaded = TRUE;
  g_signal_emit (self, signals[LOADED], 0);
}

/**
 * inf_peer_list_update:
 *
 * Adds or updates the peer with the full ID @id. @changes is an `a{sv}` with the changed keys.
 */
void
inf_peer_list_update (InfPeerList *self, const char *id, GVariant *changes)
{
  InfPeerItem *item = inf_peer_list_find (self, id);

  /* A partial update for an unknown peer has no "id" key and is dropped. The full list, which is
   * still loading, will include that peer. */
  if (item)
    inf_peer_item_update (item, changes);
  else
    inf_keyed_list_update (INF_KEYED_LIST (self), changes, INF_LIST_LAST);
}
