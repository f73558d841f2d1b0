#include "discovery/registry/inf-registry.h"

#include "common/inf-error.h"
#include "discovery/registry/file-search/inf-searcher.h"
#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registration.h"

/* Makes shared files searchable. A few elected nodes, the supernodes, index the files of all
 * others. This file connects the following modules, which do no I/O, to gossip, TCP links, the
 * shared files and timers:
 *
 *   inf-election.c        elects supernodes and chooses the one to register with
 *   inf-registration.c    tracks the changes to send to that supernode
 *   inf-registrar.c       applies updates and serves queries on a supernode
 *   file-search/          runs searches
 *   inf-resource-table.c  indexes the shared files */

/* Nodes join and leave in bursts. After a change, wait this long before choosing a supernode
 * again, so that one choice covers the whole burst. */
#define SETTLE_US (100 * G_TIME_SPAN_MILLISECOND)

/* The interval for choosing the nearest supernode (index server) again, and for dropping the
 * files of nodes that have stopped sending updates. */
#define REVIEW_US (10 * G_USEC_PER_SEC)

struct _InfRegistry
{
  GObject parent;

  InfGossip *gossip;
  InfLinks *links; /* the TCP links; NULL after inf_registry_stop() */
  InfOwnerFiles *owner_files;
  InfPeerId self;
  GCancellable *cancellable;
  guint timer;
  guint purge_source;

  InfResourceTable *table; /* files of this node and of registered nodes */
  InfElection *election;
  InfRegistrar *registrar;
  InfRegistration *registration;
  InfSearcher *searcher;
  InfSupernodeMode mode;
  InfSupernode role;
  gboolean can_relay;
  gboolean is_relay;
  gint64 review_us; /* when to next choose a supernode and drop stale files */
};

G_DEFINE_FINAL_TYPE (InfRegistry, inf_registry, G_TYPE_OBJECT)

static void
inf_registry_finalize (GObject *object)
{
  InfRegistry *self = INF_REGISTRY (object);

  inf_registry_stop (self);
  g_object_unref (self->gossip);
  g_object_unref (self->cancellable);
  inf_searcher_free (self->searcher);
  inf_registration_free (self->registration);
  inf_registrar_free (self->registrar);
  inf_election_free (self->election);
  inf_resource_table_free (self->table);
  G_OBJECT_CLASS (inf_registry_parent_class)->finalize (object);
}

static void
inf_registry_class_init (InfRegistryClass *klass)
{
  G_OBJECT_CLASS (klass)->finalize = inf_registry_finalize;
}

static void
inf_registry_init (InfRegistry *self)
{
  self->cancellable = g_cancellable_new ();
  self->table = inf_resource_table_new ();
  self->registrar = inf_registrar_new (self->table);
}

static gboolean on_timer (gpointer data);

static void
schedule (InfRegistry *self)
{
  gint64 deadline_us = MIN (self->review_us, inf_election_get_deadline_us (self->election));

  g_clear_handle_id (&self->timer, g_source_remove);
  if (!self->links)
    return;
  deadline_us = MIN (deadline_us, inf_registration_get_deadline_us (self->registration));
  gint64 left_us = deadline_us - g_get_monotonic_time ();
  gint64 wait_us = MAX (left_us, 0);
  self->timer = g_timeout_add ((guint)(wait_us / 1000 + 1), on_timer, self);
}

static void
review_within (InfRegistry *self, gint64 time_us)
{
  self->review_us = MIN (self->review_us, g_get_monotonic_time () + time_us);
  schedule (self);
}

/* Adds a file to this node's index, and queues it for registration with the supernode. The file
 * belongs to this node or to a source that does not run Infinity (a guest). Returns FALSE if the
 * index is full. */
static gboolean
share (InfRegistry *self, InfResource *resource)
{
  const InfResource *known = inf_resource_table_lookup (self->table, resource);

  if (known && known->size_bytes == resource->size_bytes
      && g_str_equal (known->guest, resource->guest))
    return TRUE;
  if (!inf_resource_table_put (self->table, resource))
    return FALSE;
  inf_registration_queue_change (self->registration, resource);
  return TRUE;
}

static void
withdraw (InfRegistry *self, InfResource *resource)
{
  if (inf_resource_table_remove (self->table, resource))
    inf_registration_queue_change (self->registration, resource);
}

static void
share_name (InfRegistry *self, const InfOwnerFile *file, const char *name)
{
  const InfResource draft
      = { .peer = self->self, .id = file->id, .size_bytes = file->size_bytes, .name = name };
  g_autoptr (InfResource) resource = inf_resource_new (&draft);

  if (!share (self, resource))
    g_warning ("'%s' will not appear in searches: this node shares more than %u files", name,
               INF_RESOURCE_TABLE_MAX_OF_PEER);
}

static void
on_owner_files_changed (const InfOwnerFile *file, gboolean is_shared, gpointer user_data)
{
  InfRegistry *self = user_data;
  g_autoptr (GPtrArray) former
      = inf_resource_table_list_copies (self->table, &self->self, &file->id);

  for (guint i = 0; i < former->len; i++)
    if (!is_shared || !inf_owner_file_has_path (file, ((InfResource *)former->pdata[i])->name))
      withdraw (self, former->pdata[i]);
  if (is_shared && !file->is_in_folder)
    share_name (self, file, file->name);
  for (guint i = 0; is_shared && i < file->n_folder_names; i++)
    share_name (self, file, file->folder_names[i]);
  schedule (self);
}

/**
 * inf_registry_set_guest:
 * @name: the guest's name
 * @address: the guest's "host:port"
 * @resources: (element-type InfResource): the guest's files, which replace its previous ones; only
 *   the id, size and name are used. An empty list removes the guest.
 * @error: #INF_ERROR_INVALID if @address is invalid, or #INF_ERROR_TOO_LARGE, in which case the
 *   guest is removed
 *
 * Makes the files of a guest, a file source that does not run Infinity, appear in searches.
 */
gboolean
inf_registry_set_guest (InfRegistry *registry, const char *name, const char *address,
                        GPtrArray *resources, GError **error)
{
  g_autoptr (GPtrArray) former = inf_resource_table_list (registry->table, &registry->self);
  g_autoptr (GHashTable) present = g_hash_table_new (NULL, NULL); /* the entries for @resources */
  gboolean fits = TRUE;

  if (!inf_resource_address_is_valid (address))
    return inf_error_set (error, INF_ERROR_INVALID, "invalid address '%s': expected HOST:PORT",
                          address);
  for (guint i = 0; i < resources->len && fits; i++)
    {
      InfResource draft = *(const InfResource *)resources->pdata[i];
      draft.peer = registry->self;
      draft.guest = name;
      draft.address = address;
      g_autoptr (InfResource) resource = inf_resource_new (&draft);
      fits = share (registry, resource);
      g_hash_table_add (present, (gpointer)inf_resource_table_lookup (registry->table, resource));
    }
  if (!fits)
    {
      g_autoptr (GPtrArray) empty = g_ptr_array_new ();
      inf_registry_set_guest (registry, name, address, empty, NULL);
      return inf_error_set (
          error, INF_ERROR_TOO_LARGE,
          "too many files: this node can register at most %u, including those of its guests",
          INF_RESOURCE_TABLE_MAX_OF_PEER);
    }
  for (guint i = 0; i < former->len; i++)
    {
      InfResource *resource = former->pdata[i];
      if (g_str_equal (resource->address, address)
          && !g_hash_table_contains (present,
                                     inf_resource_table_lookup (registry->table, resource)))
        withdraw (registry, resource);
    }
  schedule (registry);
  return TRUE;
}

/* Frees one batch of the index entries of nodes that have left. */
static gboolean
purge (gpointer data)
{
  InfRegistry *self = data;

  if (inf_resource_table_purge (self->table))
    return G_SOURCE_CONTINUE;
  self->purge_source = 0;
  return G_SOURCE_REMOVE;
}

/* A node that leaves the grid can have many files in the index, so free the entries in batches
 * while the main loop is idle. */
static void
schedule_purge (InfRegistry *self)
{
  if (self->links && self->purge_source == 0)
    self->purge_source = g_idle_add (purge, self);
}

static void
remove_member (InfRegistry *self, const InfPeerId *id)
{
  inf_registrar_remove_member (self->registrar, id);
  schedule_purge (self);
  if (inf_election_remove_member (self->election, id))
    review_within (self, 0);
}

static void
refresh_member (InfRegistry *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->gossip, id);

  if (!info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT))
    remove_member (self, id);
  else if (inf_election_update_member (self->election, info))
    review_within (self, SETTLE_US);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  refresh_member (user_data, id);
}

static void
on_peer_gone (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  remove_member (user_data, id);
}

static void
update_role (InfRegistry *self, gint64 now_us)
{
  InfSupernode role = inf_election_decide (self->election, self->mode, now_us);
  gboolean was_supernode = inf_registry_is_supernode (self);
  gboolean is_relay = self->can_relay && role >= INF_SUPERNODE_ELECTED;

  if (role == self->role && is_relay == self->is_relay)
    return;
  if (is_relay != self->is_relay)
    g_message (is_relay ? "this node is now a relay" : "this node is no longer a relay");
  self->is_relay = is_relay;
  self->role = role;
  inf_gossip_set_supernode (self->gossip, role, is_relay);
  if (was_supernode == inf_registry_is_supernode (self))
    return;
  g_message (was_supernode ? "this node is no longer a supernode" : "this node is now a supernode");
  if (was_supernode)
    inf_registrar_expire (self->registrar, G_MAXINT64);
  self->review_us = now_us;
}

/* Chooses the supernode (index server) that this node registers its files with. If this node is
 * a supernode itself, it registers nowhere, because searches query it directly. */
static void
choose_supernode (InfRegistry *self, gint64 now_us)
{
  inf_registration_set_supernode (
      self->registration,
      inf_registry_is_supernode (self) ? NULL : inf_election_choose (self->election, now_us),
      now_us);
}

static void
review (InfRegistry *self, gint64 now_us)
{
  g_autoptr (GPtrArray) supernodes = inf_election_list (self->election, TRUE);

  /* Refresh the round-trip times. */
  for (guint i = 0; i < supernodes->len; i++)
    refresh_member (self, &((const InfPeerInfo *)supernodes->pdata[i])->id);
  inf_registrar_expire (self->registrar, now_us - INF_REGISTRAR_TIMEOUT_US);
  schedule_purge (self);
  choose_supernode (self, now_us);
  self->review_us = now_us + REVIEW_US;
}

/**
 * inf_registry_set_supernode_mode:
 *
 * Sets whether this node acts as a supernode, which indexes other nodes' shared files.
 */
void
inf_registry_set_supernode_mode (InfRegistry *registry, InfSupernodeMode mode)
{
  registry->mode = mode;
  update_role (registry, g_get_monotonic_time ());
  schedule (registry);
}

/* Sets whether this node announces itself as a relay while it is a supernode. The election prefers
 * such nodes. */
void
inf_registry_set_can_relay (InfRegistry *registry, gboolean can_relay)
{
  if (can_relay == registry->can_relay)
    return;
  registry->can_relay = can_relay;
  inf_election_set_can_relay (registry->election, can_relay);
  update_role (registry, g_get_monotonic_time ());
  schedule (registry);
}

gboolean
inf_registry_is_supernode (InfRegistry *registry)
{
  return registry->role >= INF_SUPERNODE_ELECTED;
}

/* A pending call that sends this node's file changes to a supernode. */
typedef struct
{
  InfRegistry *registry;
  InfPeerId supernode;
} UpdateCall;

static void send_update (InfRegistry *self, gint64 now_us);

static void
on_update_reply (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree UpdateCall *pending = user_data;
  g_autoptr (InfRegistry) self = pending->registry;
  g_autoptr (GError) error = NULL;
  g_autoptr (InfRegistryUpdateReply) reply = NULL;
  gint64 now_us = g_get_monotonic_time ();

  if (!self->links)
    return;
  if (!inf_rpc_call_finish (result, &reply, &error))
    g_info ("cannot register shared files with a supernode: %s", error->message);
  if (!inf_registration_handle_reply (self->registration, &pending->supernode,
                                      reply ? (gint64)reply->n_registered : -1, now_us))
    {
      inf_election_penalize (self->election, &pending->supernode, now_us);
      choose_supernode (self, now_us);
    }
  send_update (self, now_us);
  schedule (self);
}

static void
send_update (InfRegistry *self, gint64 now_us)
{
  InfPeerId to;
  g_autoptr (InfRegistryUpdate) update = inf_registration_next (self->registration, now_us, &to);

  if (!update)
    return;
  UpdateCall *pending = g_new0 (UpdateCall, 1);

  pending->registry = g_object_ref (self);
  pending->supernode = to;
  inf_rpc_call_async (self->links, &to, &inf_registry_update_method, update, self->cancellable,
                      on_update_reply, pending);
}

static void
on_update (InfRpcCall *call, gpointer update, gpointer user_data)
{
  InfRegistry *self = user_data;
  g_autoptr (GError) error = NULL;
  InfRegistryUpdateReply reply;

  schedule_purge (self);
  if (!self->links || !inf_registry_is_supernode (self))
    inf_rpc_return_new_error (call, INF_ERROR_REFUSED, "the peer is not a supernode");
  else if (inf_registrar_apply_update (self->registrar, inf_rpc_get_peer_id (call), update,
                                       g_get_monotonic_time (), &reply.n_registered, &error))
    inf_rpc_return (call, &reply);
  else
    inf_rpc_return_error (call, error);
}

static void
on_list (InfRpcCall *call, gpointer data, gpointer user_data)
{
  InfRegistry *self = user_data;
  const InfRegistryListRequest *request = data;
  const InfResource after = { .peer = self->self,
                              .id = request->after_id,
                              .name = request->after_name,
                              .address = request->address };
  g_autoptr (GPtrArray) files
      = inf_resource_table_list_after (self->table, &after, INF_REGISTRY_PAGE_MAX);

  inf_rpc_return (call, &(InfRegistryPage){ files });
}

/**
 * inf_registry_search_async:
 * @terms: (array zero-terminated=1): up to %INF_SEARCH_MAX_TERMS terms, each a hexadecimal hash, a
 *   hash prefix of at least four digits, or part of a name
 * @cancellable: (nullable): if cancelled, the search reports an error, but only when it finishes,
 *   which is at most three seconds after it started
 *
 * Searches for shared files in this node's index and on the supernodes (index servers). If a term
 * still has no match, other nodes are queried too.
 */
void
inf_registry_search_async (InfRegistry *registry, const char *const *terms,
                           GCancellable *cancellable, GAsyncReadyCallback callback,
                           gpointer user_data)
{
  g_autoptr (GTask) task = g_task_new (registry, cancellable, callback, user_data);

  if (registry->links)
    inf_searcher_begin (registry->searcher, terms, task);
  else
    g_task_return_new_error (task, INF_ERROR, INF_ERROR_UNREACHABLE,
                             "this node is not connected to its grid");
}

/**
 * inf_registry_search_finish:
 * @ret_has_more: (out): whether the results were truncated
 * @error: #INF_ERROR_INVALID or #INF_ERROR_TOO_LARGE for invalid terms, #INF_ERROR_REFUSED if too
 *   many searches are running, or #INF_ERROR_UNREACHABLE if the node is disconnected
 *
 * Returns: (transfer full) (element-type InfSearchMatch) (nullable): the results, nearest first;
 * empty if nothing matches
 */
GPtrArray *
inf_registry_search_finish (InfRegistry *registry, GAsyncResult *result, gboolean *ret_has_more,
                            GError **error)
{
  *ret_has_more = GPOINTER_TO_INT (g_task_get_task_data (G_TASK (result)));
  return g_task_propagate_pointer (G_TASK (result), error);
}

static gboolean
on_timer (gpointer data)
{
  InfRegistry *self = data;
  gint64 now_us = g_get_monotonic_time ();

  self->timer = 0;
  update_role (self, now_us);
  if (now_us >= self->review_us)
    review (self, now_us);
  send_update (self, now_us);
  schedule (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_registry_new:
 * @gossip: need not be started yet
 * @links: (transfer none): must stay alive until inf_registry_stop()
 * @owner_files: (transfer none): the files to register; must stay alive until inf_registry_stop()
 *
 * Returns: (transfer full): a running registry
 */
InfRegistry *
inf_registry_new (InfGossip *gossip, InfLinks *links, InfOwnerFiles *owner_files)
{
  InfRegistry *self = g_object_new (INF_TYPE_REGISTRY, NULL);
  g_autoptr (GPtrArray) peers = inf_gossip_list (gossip);
  g_autoptr (GPtrArray) files = inf_owner_files_list (owner_files);

  self->gossip = g_object_ref (gossip);
  self->links = links;
  self->owner_files = owner_files;
  self->self = *inf_gossip_get_self_id (gossip);
  self->election = inf_election_new (&self->self);
  self->registration = inf_registration_new (self->table, &self->self);
  self->searcher = inf_searcher_new (gossip, self->election, self->registrar, self->table);

  for (guint i = 0; i < files->len; i++)
    on_owner_files_changed (files->pdata[i], TRUE, self);
  for (guint i = 0; i < peers->len; i++)
    refresh_member (self, &((const InfPeerInfo *)peers->pdata[i])->id);
  inf_owner_files_set_changed (owner_files, on_owner_files_changed, self);
  g_signal_connect_object (gossip, "peer-joined", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-dead", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (gossip, "peer-left", G_CALLBACK (on_peer_gone), self, 0);
  inf_rpc_add_handler (links, &inf_registry_update_method, on_update, g_object_ref (self),
                       g_object_unref);
  inf_rpc_add_handler (links, &inf_registry_list_method, on_list, g_object_ref (self),
                       g_object_unref);
  review_within (self, 0);
  return self;
}

/**
 * inf_registry_stop:
 *
 * Stops the registry. Running searches fail, and further updates from other nodes are refused.
 */
void
inf_registry_stop (InfRegistry *registry)
{
  if (!registry->links)
    return;
  registry->links = NULL;
  g_signal_handlers_disconnect_by_data (registry->gossip, registry);
  inf_owner_files_set_changed (registry->owner_files, NULL, NULL);
  g_cancellable_cancel (registry->cancellable);
  g_clear_handle_id (&registry->timer, g_source_remove);
  g_clear_handle_id (&registry->purge_source, g_source_remove);
  inf_searcher_stop (registry->searcher);
}
