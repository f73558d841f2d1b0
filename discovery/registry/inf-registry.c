#include "discovery/registry/inf-registry.h"

#include "common/inf-error.h"
#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registration.h"
#include "discovery/registry/file-search/inf-searcher.h"

/* The driver: connects the cores of this folder to gossip, links, the owner's files and the clock.
 *
 *   inf-election.c      who is a supernode, whether this node is, and with whom it registers
 *   inf-registration.c    what its supernode is still to be told
 *   inf-registrar.c       what a supernode takes from members, and answers
 *   file-search/          whom a search asks, and the driver that asks them
 *   inf-resource-table.c  who shares what */

/* Changes of members come in bursts, and one look is for all of them. */
#define SETTLE_US (100 * G_TIME_SPAN_MILLISECOND)

/* How often it is looked who is nearest, and who has not been heard of. */
#define REVIEW_US (10 * G_USEC_PER_SEC)

/* Two that take so long leave time for a third within ten seconds. */
#define UPDATE_TIMEOUT_MS 4000

struct _InfRegistry
{
  GObject parent;

  InfGossip *gossip;
  InfLinks *links; /* NULL once it is over */
  InfOwnerFiles *owner_files;
  InfPeerId self;
  GCancellable *cancellable;
  guint timer;
  guint tidying;

  InfResourceTable *table; /* what this node shares, and what is registered with it */
  InfElection *supernodes;
  InfRegistrar *registrar;
  InfRegistration *registration;
  InfSearcher *searcher;
  InfSupernodeWish wish;
  InfSupernode role;
  gint64 review_us; /* when to look who is there */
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
  inf_election_free (self->supernodes);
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
  gint64 deadline_us = MIN (self->review_us, inf_election_get_deadline_us (self->supernodes));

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

/* What this node shares, and its guests do */

static gboolean
share (InfRegistry *self, InfResource *resource)
{
  const InfResource *known = inf_resource_table_look (self->table, resource);

  if (known && known->size_bytes == resource->size_bytes
      && g_str_equal (known->name, resource->name) && g_str_equal (known->guest, resource->guest))
    return TRUE;
  if (!inf_resource_table_put (self->table, resource))
    return FALSE;
  inf_registration_note (self->registration, resource);
  return TRUE;
}

static void
withdraw (InfRegistry *self, InfResource *resource)
{
  if (inf_resource_table_take (self->table, resource))
    inf_registration_note (self->registration, resource);
}

static void
on_owner_files_changed (const InfKeptFile *file, gboolean is_shared, gpointer user_data)
{
  InfRegistry *self = user_data;
  const InfResource draft
      = { .peer = self->self, .id = file->id, .size_bytes = file->size_bytes, .name = file->name };
  g_autoptr (InfResource) resource = inf_resource_new (&draft);

  if (!is_shared)
    withdraw (self, resource);
  else if (!share (self, resource))
    g_warning ("others won't find “%s”: more than %u files are shared here", file->name,
               INF_RESOURCE_TABLE_MAX_OF_PEER);
  schedule (self);
}

/**
 * inf_registry_set_guest:
 * @name: what a node is called that is not Infinity
 * @address: "host:port" where it answers
 * @resources: (element-type InfResource): all that it shares, in the place of what it did before;
 *   empty when it is gone. Content, length and name count
 * @error: #INF_ERROR_INVALID for no address, #INF_ERROR_TOO_LARGE: then nothing of it is registered
 */
gboolean
inf_registry_set_guest (InfRegistry *registry, const char *name, const char *address,
                        GPtrArray *resources, GError **error)
{
  g_autoptr (GPtrArray) former = inf_resource_table_list (registry->table, &registry->self);
  g_autoptr (GHashTable) present = g_hash_table_new (inf_object_id_hash, inf_object_id_equal);
  gboolean has_room = TRUE;

  if (!inf_resource_address_is_valid (address))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "“%s” is no address of a node", address);
      return FALSE;
    }
  for (guint i = 0; i < resources->len && has_room; i++)
    {
      InfResource draft = *(const InfResource *)resources->pdata[i];
      draft.peer = registry->self;
      draft.guest = name;
      draft.address = address;
      g_autoptr (InfResource) resource = inf_resource_new (&draft);
      g_hash_table_add (present, &((InfResource *)resources->pdata[i])->id);
      has_room = share (registry, resource);
    }
  if (!has_room)
    {
      g_autoptr (GPtrArray) nothing = g_ptr_array_new ();
      inf_registry_set_guest (registry, name, address, nothing, NULL);
      g_set_error (error, INF_ERROR, INF_ERROR_TOO_LARGE,
                   "this node can register %u resources, its guests' among them",
                   INF_RESOURCE_TABLE_MAX_OF_PEER);
      return FALSE;
    }
  for (guint i = 0; i < former->len; i++)
    {
      InfResource *resource = former->pdata[i];
      if (g_str_equal (resource->address, address)
          && !g_hash_table_contains (present, &resource->id))
        withdraw (registry, resource);
    }
  schedule (registry);
  return TRUE;
}

/* Who is alive, and who is a supernode */

static gboolean
tidy (gpointer data)
{
  InfRegistry *self = data;

  if (inf_resource_table_tidy (self->table))
    return G_SOURCE_CONTINUE;
  self->tidying = 0;
  return G_SOURCE_REMOVE;
}

/* What the departed had may be so much that it is removed in parts, when nothing else is to be
 * done. */
static void
tidy_later (InfRegistry *self)
{
  if (self->links && self->tidying == 0)
    self->tidying = g_idle_add (tidy, self);
}

static void
forget_member (InfRegistry *self, const InfPeerId *id)
{
  inf_registrar_forget (self->registrar, id);
  tidy_later (self);
  if (inf_election_forget (self->supernodes, id))
    review_within (self, 0);
}

static void
look_at_member (InfRegistry *self, const InfPeerId *id)
{
  g_autoptr (InfPeerInfo) info = inf_gossip_lookup (self->gossip, id);

  if (!info || (info->state != INF_PEER_ALIVE && info->state != INF_PEER_SUSPECT))
    forget_member (self, id);
  else if (inf_election_note (self->supernodes, info))
    review_within (self, SETTLE_US);
}

static void
on_peer_changed (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  look_at_member (user_data, id);
}

static void
on_peer_gone (InfGossip *gossip, const InfPeerId *id, gpointer user_data)
{
  forget_member (user_data, id);
}

static void
take_role (InfRegistry *self, gint64 now_us)
{
  InfSupernode role = inf_election_decide (self->supernodes, self->wish, now_us);
  gboolean was_one = inf_registry_is_supernode (self);

  if (role == self->role)
    return;
  self->role = role;
  inf_gossip_set_supernode (self->gossip, role);
  if (was_one == inf_registry_is_supernode (self))
    return;
  g_message (was_one ? "this node is a supernode no more" : "this node is a supernode now");
  if (was_one)
    inf_registrar_forget_unheard (self->registrar, G_MAXINT64);
  self->review_us = now_us;
}

/* A supernode needs no other: its own registry is asked like theirs. */
static void
choose_supernode (InfRegistry *self, gint64 now_us)
{
  inf_registration_set_supernode (
      self->registration,
      inf_registry_is_supernode (self) ? NULL : inf_election_choose (self->supernodes, now_us),
      now_us);
}

static void
review (InfRegistry *self, gint64 now_us)
{
  g_autoptr (GPtrArray) supernodes = inf_election_list (self->supernodes, TRUE);

  /* they may be nearer now */
  for (guint i = 0; i < supernodes->len; i++)
    look_at_member (self, &((const InfPeerInfo *)supernodes->pdata[i])->id);
  inf_registrar_forget_unheard (self->registrar, now_us - INF_REGISTRAR_PATIENCE_US);
  tidy_later (self);
  choose_supernode (self, now_us);
  self->review_us = now_us + REVIEW_US;
}

/**
 * inf_registry_set_wish:
 * @wish: whether this node's owner wants it to be a supernode
 */
void
inf_registry_set_wish (InfRegistry *registry, InfSupernodeWish wish)
{
  registry->wish = wish;
  take_role (registry, g_get_monotonic_time ());
  schedule (registry);
}

gboolean
inf_registry_is_supernode (InfRegistry *registry)
{
  return registry->role >= INF_SUPERNODE_ELECTED;
}

/* Registering with a supernode, and being one */

typedef struct
{
  InfRegistry *registry;
  InfPeerId supernode;
} Telling;

static void tell_supernode (InfRegistry *self, gint64 now_us);

static void
on_told (GObject *source, GAsyncResult *result, gpointer user_data)
{
  g_autofree Telling *telling = user_data;
  g_autoptr (InfRegistry) self = telling->registry;
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) bytes = inf_links_call_finish (INF_LINKS (source), result, &error);
  gboolean is_taken;
  guint n_registered = 0;
  gint64 now_us = g_get_monotonic_time ();

  if (!self->links)
    return;
  is_taken = bytes && inf_registry_updated_decode (&n_registered, bytes, &error);
  if (!is_taken)
    g_info ("a supernode did not register what is shared here: %s", error->message);
  if (!inf_registration_take_reply (self->registration, &telling->supernode,
                                    is_taken ? (gint64)n_registered : -1, now_us))
    {
      inf_election_shun (self->supernodes, &telling->supernode, now_us);
      choose_supernode (self, now_us);
    }
  tell_supernode (self, now_us);
  schedule (self);
}

static void
tell_supernode (InfRegistry *self, gint64 now_us)
{
  g_auto (InfRegistryUpdate) update = { 0 };
  InfPeerId to;

  if (!inf_registration_next (self->registration, now_us, &to, &update))
    return;
  const InfPeerInfo *supernode = inf_election_look (self->supernodes, &to);
  g_autoptr (GBytes) request = inf_registry_update_encode (&update, &self->self);
  g_autoptr (InfEndpoint) endpoint
      = inf_endpoint_new (&to, supernode ? (const char *const *)supernode->addresses : NULL);
  Telling *telling = g_new0 (Telling, 1);

  telling->registry = g_object_ref (self);
  telling->supernode = to;
  inf_links_call_async (self->links, endpoint, INF_METHOD_REGISTRY_UPDATE, request,
                        UPDATE_TIMEOUT_MS, self->cancellable, on_told, telling);
}

static void
on_update (InfLinkCall *call, gpointer user_data)
{
  InfRegistry *self = user_data;
  const InfPeerId *from = inf_link_call_get_peer_id (call);
  g_auto (InfRegistryUpdate) update = { 0 };
  g_autoptr (GError) error = NULL;
  guint n_registered;

  tidy_later (self);
  if (!self->links || !inf_registry_is_supernode (self))
    g_set_error_literal (&error, INF_ERROR, INF_ERROR_REFUSED, "this node is no supernode");
  else if (inf_registry_update_decode (&update, inf_link_call_get_request (call), from, &error)
           && inf_registrar_take (self->registrar, from, &update, g_get_monotonic_time (),
                                  &n_registered, &error))
    {
      g_autoptr (GBytes) reply = inf_registry_updated_encode (n_registered);
      inf_link_call_return (call, reply);
      return;
    }
  inf_link_call_return_error (call, error);
}

/**
 * inf_registry_search_async:
 * @terms: (array zero-terminated=1): what is looked for, %INF_SEARCH_MAX_TERMS at most: each a hash
 *   in hexadecimal, the beginning of one (four digits at least), or the beginning of a name
 * @cancellable: (nullable): makes it fail when it ends, which takes three seconds at most
 * @callback: when it is over
 * @user_data: for @callback
 *
 * Looks at what is registered here and asks the supernodes, then the members.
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
 * @ret_has_more: (out): whether there is more than was found
 * @error: #INF_ERROR_INVALID and #INF_ERROR_TOO_LARGE for terms that can't be, #INF_ERROR_REFUSED
 *   when too much is looked for at once, #INF_ERROR_UNREACHABLE without a grid
 *
 * Returns: (transfer full) (element-type InfFinding) (nullable): who has what, the nearest first;
 *   empty when nobody has any of it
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
  take_role (self, now_us);
  if (now_us >= self->review_us)
    review (self, now_us);
  tell_supernode (self, now_us);
  schedule (self);
  return G_SOURCE_REMOVE;
}

/**
 * inf_registry_new:
 * @gossip: who is there; started or not
 * @links: (transfer none): how they are reached, until inf_registry_stop()
 * @owner_files: (transfer none): what this node's owner shares, likewise; nothing else is
 * registered
 *
 * Returns: (transfer full): a registry that is at work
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
  self->supernodes = inf_election_new (&self->self);
  self->registration = inf_registration_new (self->table, &self->self);
  self->searcher = inf_searcher_new (gossip, self->supernodes, self->registrar, self->table);

  for (guint i = 0; i < files->len; i++)
    on_owner_files_changed (files->pdata[i], TRUE, self);
  for (guint i = 0; i < peers->len; i++)
    look_at_member (self, &((const InfPeerInfo *)peers->pdata[i])->id);
  inf_owner_files_set_changed (owner_files, on_owner_files_changed, self);
  g_signal_connect_object (gossip, "peer-joined", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-changed", G_CALLBACK (on_peer_changed), self, 0);
  g_signal_connect_object (gossip, "peer-dead", G_CALLBACK (on_peer_gone), self, 0);
  g_signal_connect_object (gossip, "peer-left", G_CALLBACK (on_peer_gone), self, 0);
  inf_links_add_method (links, INF_METHOD_REGISTRY_UPDATE, INF_LINK_METHOD_MEMBERS, on_update,
                        g_object_ref (self), g_object_unref);
  review_within (self, 0);
  return self;
}

/**
 * inf_registry_stop:
 *
 * Ends all that it does: searches fail, and nothing is registered here any more.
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
  g_clear_handle_id (&registry->tidying, g_source_remove);
  inf_searcher_stop (registry->searcher);
}
