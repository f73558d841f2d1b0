#include "widgets/peers/inf-peer-list.h"

#include "common/inf-hint.h"

#include <glib/gi18n.h>

/* Bursts of updates are announced once. */
#define ANNOUNCE_DELAY_MS 200

/**
 * InfPeerList:
 *
 * The nodes of the grid as a #GListModel of #InfPeerItem, and the jobs and transfers between them.
 * It is current only between inf_peer_list_hold() and inf_peer_list_release().
 *
 * Emits "changed" shortly after the nodes, their summaries, their neighbors or the links change.
 */
struct _InfPeerList
{
  InfKeyedList parent_instance;

  InfService *service;
  GCancellable *cancellable; /* set while following infinityd */
  InfGridActivity *activity;
  GArray *links; /* of InfPeerLink */
  guint n_holds;
  guint announce_id;
  gboolean is_loaded;
  gboolean is_offline;
  char *error;
};

enum
{
  PROP_STATE = 1,
  PROP_ERROR,
  PROP_SUMMARY,
  N_PROPS
};

static GParamSpec *props[N_PROPS];
static guint changed_signal;

G_DEFINE_FINAL_TYPE (InfPeerList, inf_peer_list, INF_TYPE_KEYED_LIST)

static InfPeerItem *
find_self (InfPeerList *self)
{
  for (guint i = 0; i < g_list_model_get_n_items (G_LIST_MODEL (self)); i++)
    {
      g_autoptr (InfPeerItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);

      if (item->is_self)
        return item;
    }
  return NULL;
}

static void
clear_link (gpointer data)
{
  InfPeerLink *link = data;

  g_object_unref (link->from);
  g_object_unref (link->to);
}

static void
update_roles (InfPeerList *self, GArray *links_to_update)
{
  for (guint i = 0; i < 2 * links_to_update->len; i++)
    {
      InfPeerLink *ends = &g_array_index (links_to_update, InfPeerLink, i / 2);
      InfPeerItem *item = i % 2 ? ends->to : ends->from;
      gboolean is_submitter = FALSE, is_host = FALSE, is_receiving = FALSE;

      for (guint j = 0; j < self->links->len; j++)
        {
          InfPeerLink *link = &g_array_index (self->links, InfPeerLink, j);

          is_submitter |= link->kind == INF_ACTIVITY_JOB && link->from == item;
          is_host |= link->kind == INF_ACTIVITY_JOB && link->to == item;
          is_receiving |= link->kind == INF_ACTIVITY_TRANSFER && link->to == item;
        }
      if (item->is_submitter == is_submitter && item->is_job_host == is_host
          && item->is_receiving == is_receiving)
        continue;
      item->is_submitter = is_submitter;
      item->is_job_host = is_host;
      item->is_receiving = is_receiving;
      inf_item_update (item, NULL);
    }
}

static void
update_links (InfPeerList *self)
{
  g_autoptr (GVariant) links = g_variant_ref_sink (inf_grid_activity_list_links (self->activity));
  g_autoptr (GArray) old = g_array_copy (self->links);
  InfPeerItem *own = find_self (self);
  GVariantIter iter;
  const char *from, *to;
  guint kind;

  g_array_set_clear_func (old, clear_link);
  g_array_set_size (self->links, 0);
  g_variant_iter_init (&iter, links);
  while (g_variant_iter_next (&iter, "(u&s&s)", &kind, &from, &to))
    {
      InfPeerLink link = { kind, *from ? inf_keyed_list_find (INF_KEYED_LIST (self), from) : own,
                           *to ? inf_keyed_list_find (INF_KEYED_LIST (self), to) : own };

      if (!link.from || !link.to || (kind == INF_ACTIVITY_TRANSFER && link.from == link.to))
        continue;
      g_object_ref (link.from);
      g_object_ref (link.to);
      g_array_append_val (self->links, link);
    }
  update_roles (self, old);
  update_roles (self, self->links);
}

static void
announce (InfPeerList *self)
{
  update_links (self);
  g_clear_handle_id (&self->announce_id, g_source_remove);
  for (guint i = PROP_STATE; i < N_PROPS; i++)
    g_object_notify_by_pspec (G_OBJECT (self), props[i]);
  g_signal_emit (self, changed_signal, 0);
}

static gboolean
on_announce_timeout (gpointer user_data)
{
  announce (user_data);
  return G_SOURCE_REMOVE;
}

static void
queue_announce (InfPeerList *self)
{
  if (self->cancellable && !self->announce_id)
    self->announce_id = g_timeout_add (ANNOUNCE_DELAY_MS, on_announce_timeout, self);
}

static void
on_items_changed (InfPeerList *self, guint position, guint n_removed, guint n_added)
{
  static const char *const signals[]
      = { "notify::summary", "notify::style", "notify::neighbor-ids" };

  for (guint i = position; i < position + n_added; i++)
    {
      g_autoptr (InfPeerItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);

      for (guint j = 0; j < G_N_ELEMENTS (signals); j++)
        g_signal_connect_object (item, signals[j], G_CALLBACK (queue_announce), self,
                                 G_CONNECT_SWAPPED);
    }
  queue_announce (self);
}

/* Updates the items in place, so that open details and the keyboard focus survive a reload. */
static void
merge_peers (InfPeerList *self, GVariant *peers)
{
  g_autoptr (GHashTable) listed = g_hash_table_new (NULL, NULL);

  for (gsize i = 0; i < g_variant_n_children (peers); i++)
    {
      g_autoptr (GVariant) peer = g_variant_get_child_value (peers, i);
      g_hash_table_add (listed, inf_keyed_list_find_item (INF_KEYED_LIST (self), peer));
    }
  for (guint i = g_list_model_get_n_items (G_LIST_MODEL (self)); i > 0; i--)
    {
      g_autoptr (InfPeerItem) item = g_list_model_get_item (G_LIST_MODEL (self), i - 1);

      if (!g_hash_table_contains (listed, item))
        inf_keyed_list_remove (INF_KEYED_LIST (self), item->view.id);
    }
  inf_keyed_list_update_all (INF_KEYED_LIST (self), peers, INF_LIST_LAST);
}

static void
on_listed (GObject *source, GAsyncResult *result, gpointer user_data)
{
  InfDBusNode1 *node = INF_DBUS_NODE1 (source);
  InfPeerList *self = user_data;
  g_autoptr (GError) error = NULL;
  g_autoptr (GVariant) peers = NULL;

  inf_dbus_node1_call_list_peers_finish (node, &peers, result, &error);
  if (g_error_matches (error, G_IO_ERROR, G_IO_ERROR_CANCELLED))
    return;
  g_clear_pointer (&self->error, g_free);
  if (error)
    {
      inf_hint_remove_from_error (error);
      self->error = g_markup_escape_text (error->message, -1);
      inf_keyed_list_replace (INF_KEYED_LIST (self), NULL);
    }
  else
    merge_peers (self, peers);
  self->is_loaded = TRUE;
  self->is_offline = g_strcmp0 (inf_dbus_node1_get_state (node), "offline") == 0;
  announce (self);
}

static void
load (InfPeerList *self)
{
  inf_dbus_node1_call_list_peers (inf_service_get_node (self->service), self->cancellable,
                                  on_listed, self);
}

static void
on_peer_changed (InfPeerList *self, const char *id, GVariant *changes)
{
  InfPeerItem *item = inf_keyed_list_find (INF_KEYED_LIST (self), id);

  /* A partial update for an unknown peer has no "id" key and is dropped. The full list, which is
   * still loading, will include that peer. */
  if (item)
    inf_item_update (item, changes);
  else
    inf_keyed_list_update (INF_KEYED_LIST (self), changes, INF_LIST_LAST);
}

static void
start_following (InfPeerList *self)
{
  /* Peers that have gone stay in the list with their new state. */
  static const char *const signals[] = { "peer-joined", "peer-changed", "peer-gone" };
  InfDBusNode1 *node = inf_service_get_node (self->service);

  self->cancellable = g_cancellable_new ();
  /* Subscribe before loading the list, so that no update is missed. */
  inf_service_hold_peers (self->service);
  for (guint i = 0; i < G_N_ELEMENTS (signals); i++)
    g_signal_connect_object (node, signals[i], G_CALLBACK (on_peer_changed), self,
                             G_CONNECT_SWAPPED);
  g_signal_connect_object (node, "notify::grid-id", G_CALLBACK (load), self, G_CONNECT_SWAPPED);
  g_signal_connect_object (node, "notify::state", G_CALLBACK (load), self, G_CONNECT_SWAPPED);
  self->activity = inf_grid_activity_new (self->service);
  g_signal_connect_swapped (self->activity, "changed", G_CALLBACK (queue_announce), self);
  load (self);
}

static void
stop_following (InfPeerList *self)
{
  InfDBusNode1 *node = inf_service_get_node (self->service);

  g_cancellable_cancel (self->cancellable);
  g_clear_object (&self->cancellable);
  g_clear_object (&self->activity);
  g_clear_handle_id (&self->announce_id, g_source_remove);
  inf_service_release_peers (self->service);
  if (node)
    g_signal_handlers_disconnect_by_data (node, self);
}

static void
update_following (InfPeerList *self)
{
  gboolean should_follow = self->n_holds > 0 && self->service
                           && inf_service_get_state (self->service) == INF_SERVICE_UP;

  if (should_follow && !self->cancellable)
    start_following (self);
  else if (!should_follow && self->cancellable)
    stop_following (self);
}

static const char *
get_state (InfPeerList *self)
{
  if (!self->is_loaded)
    return "loading";
  if (self->is_offline)
    return "offline";
  if (self->error)
    return "error";
  return g_list_model_get_n_items (G_LIST_MODEL (self)) > 1 ? "ready" : "alone";
}

static char *
summarize (InfPeerList *self)
{
  guint n_nodes = g_list_model_get_n_items (G_LIST_MODEL (self));
  g_autofree char *nodes = g_strdup_printf (ngettext ("%u node", "%u nodes", n_nodes), n_nodes);
  guint total = 0, busy = 0;

  for (guint i = 0; i < n_nodes; i++)
    {
      g_autoptr (InfPeerItem) item = g_list_model_get_item (G_LIST_MODEL (self), i);

      if (item->is_sharing)
        total += item->view.slots_total;
      busy += item->slots_busy;
    }
  if (total == 0)
    return g_steal_pointer (&nodes);
  /* Translators: %s is a number of nodes, such as "5 nodes" */
  return g_strdup_printf (ngettext ("%s · %u of %u core busy", "%s · %u of %u cores busy", total),
                          nodes, busy, total);
}

static void
inf_peer_list_get_property (GObject *object, guint id, GValue *value, GParamSpec *pspec)
{
  InfPeerList *self = INF_PEER_LIST (object);

  if (id == PROP_STATE)
    g_value_set_static_string (value, get_state (self));
  else if (id == PROP_ERROR)
    g_value_set_string (value, self->error);
  else
    g_value_take_string (value, summarize (self));
}

static void
inf_peer_list_finalize (GObject *object)
{
  InfPeerList *self = INF_PEER_LIST (object);

  if (self->cancellable)
    stop_following (self);
  g_clear_object (&self->service);
  g_array_set_clear_func (self->links, clear_link);
  g_array_unref (self->links);
  g_free (self->error);
  G_OBJECT_CLASS (inf_peer_list_parent_class)->finalize (object);
}

static void
inf_peer_list_class_init (InfPeerListClass *klass)
{
  const GParamFlags flags = G_PARAM_READABLE | G_PARAM_STATIC_STRINGS;
  GObjectClass *object_class = G_OBJECT_CLASS (klass);

  object_class->get_property = inf_peer_list_get_property;
  object_class->finalize = inf_peer_list_finalize;
  /* "loading", "offline", "error", "alone" (no other node is known) or "ready" */
  props[PROP_STATE] = g_param_spec_string ("state", NULL, NULL, NULL, flags);
  /* Why loading failed, as markup. */
  props[PROP_ERROR] = g_param_spec_string ("error", NULL, NULL, NULL, flags);
  props[PROP_SUMMARY] = g_param_spec_string ("summary", NULL, NULL, NULL, flags);
  g_object_class_install_properties (object_class, N_PROPS, props);
  changed_signal = g_signal_new ("changed", INF_TYPE_PEER_LIST, G_SIGNAL_RUN_LAST, 0, NULL, NULL,
                                 NULL, G_TYPE_NONE, 0);
}

static void
inf_peer_list_init (InfPeerList *self)
{
  self->links = g_array_new (FALSE, FALSE, sizeof (InfPeerLink));
  inf_keyed_list_set_up (INF_KEYED_LIST (self), INF_TYPE_PEER_ITEM, "id",
                         (InfItemNewFunc)inf_peer_item_new, inf_item_update);
  g_signal_connect (self, "items-changed", G_CALLBACK (on_items_changed), NULL);
}

InfService *
inf_peer_list_get_service (InfPeerList *self)
{
  return self->service;
}

/* Returns: (transfer none) (element-type InfPeerLink): the links as of the last "changed" signal */
GArray *
inf_peer_list_get_links (InfPeerList *self)
{
  return self->links;
}

/* Sets where the peers come from. Must be called only once. */
void
inf_peer_list_follow (InfPeerList *self, InfService *service)
{
  g_return_if_fail (!self->service);

  self->service = g_object_ref (service);
  g_signal_connect_object (service, "notify::state", G_CALLBACK (update_following), self,
                           G_CONNECT_SWAPPED);
  update_following (self);
}

/* Keeps the list current until the matching inf_peer_list_release(). Updates are frequent, so only
 * mapped widgets should hold the list. */
void
inf_peer_list_hold (InfPeerList *self)
{
  self->n_holds++;
  update_following (self);
}

void
inf_peer_list_release (InfPeerList *self)
{
  g_return_if_fail (self->n_holds > 0);

  self->n_holds--;
  update_following (self);
}
