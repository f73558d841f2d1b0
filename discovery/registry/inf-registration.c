#include "discovery/registry/inf-registration.h"

/* The interval between empty updates to the supernode that indexes this node's shared files.
 * These updates keep the registration alive and detect whether the supernode has lost it. */
#define REFRESH_INTERVAL_US (10 * G_USEC_PER_SEC)

/* The delay before registering again with a supernode (index server) that failed, if there is no
 * other supernode. */
#define RETRY_US (2 * G_USEC_PER_SEC)

struct _InfRegistration
{
  InfResourceTable *table;
  InfPeerId self;

  gboolean has_supernode;
  InfPeerId supernode;
  gboolean is_reset;  /* whether the next update replaces the whole list */
  GQueue changed;     /* InfResource: files added or removed, not yet sent */
  gint64 due_us;      /* when to send the next keep-alive update */
  gint64 earliest_us; /* no update is sent before this time */

  gboolean is_in_flight; /* whether an update is awaiting its reply */
  gboolean is_complete;  /* whether the last update emptied @changed */
  guint n_expected;      /* the file count that the supernode should report */
};

/**
 * inf_registration_new:
 * @table: (transfer none): the index that lists this node's shared files under the ID @self; must
 *   outlive the registration
 *
 * Returns: (transfer full): a registration that has no supernode yet
 */
InfRegistration *
inf_registration_new (InfResourceTable *table, const InfPeerId *self)
{
  InfRegistration *registration = g_new0 (InfRegistration, 1);

  registration->table = table;
  registration->self = *self;
  g_queue_init (&registration->changed);
  return registration;
}

void
inf_registration_free (InfRegistration *registration)
{
  if (!registration)
    return;
  g_queue_clear_full (&registration->changed, (GDestroyNotify)inf_resource_unref);
  g_free (registration);
}

/* Queues all of this node's shared files to be sent to the supernode, replacing the list that
 * the supernode has. */
static void
queue_full_update (InfRegistration *registration, gint64 earliest_us)
{
  g_autoptr (GPtrArray) shared = inf_resource_table_list (registration->table, &registration->self);

  g_queue_clear_full (&registration->changed, (GDestroyNotify)inf_resource_unref);
  for (guint i = 0; i < shared->len; i++)
    g_queue_push_tail (&registration->changed, inf_resource_ref (shared->pdata[i]));
  registration->is_reset = TRUE;
  registration->is_in_flight = FALSE;
  registration->earliest_us = earliest_us;
}

/**
 * inf_registration_set_supernode:
 * @supernode: (nullable): the node that should index this node's shared files, or %NULL for none
 *
 * Sets where to register the shared files. Does nothing if @supernode is already in use.
 */
void
inf_registration_set_supernode (InfRegistration *registration, const InfPeerId *supernode,
                                gint64 now_us)
{
  if (supernode && registration->has_supernode
      && inf_peer_id_equal (supernode, &registration->supernode))
    return;
  registration->has_supernode = supernode != NULL;
  if (!supernode)
    return;
  registration->supernode = *supernode;
  queue_full_update (registration, now_us);
}

/**
 * inf_registration_queue_change:
 *
 * Notes that this node has started or stopped sharing the file @resource, so that the next update
 * tells the supernode that indexes its files. Change the #InfResourceTable first.
 */
void
inf_registration_queue_change (InfRegistration *registration, InfResource *resource)
{
  if (registration->has_supernode)
    g_queue_push_tail (&registration->changed, inf_resource_ref (resource));
}

/**
 * inf_registration_next:
 * @ret_to: (out): the supernode to send the update to
 *
 * Returns: (transfer full) (nullable): the changes to this node's shared files, if an update is due
 *   now; report its result with inf_registration_handle_reply()
 */
InfRegistryUpdate *
inf_registration_next (InfRegistration *registration, gint64 now_us, InfPeerId *ret_to)
{
  if (now_us < inf_registration_get_deadline_us (registration))
    return NULL;
  InfRegistryUpdate *update = inf_record_new (inf_registry_update_method.request);
  *ret_to = registration->supernode;
  update->is_reset = registration->is_reset;
  g_ptr_array_set_free_func (update->gone, (GDestroyNotify)inf_resource_unref);
  g_ptr_array_set_free_func (update->shared, (GDestroyNotify)inf_resource_unref);
  for (guint i = 0; i < INF_REGISTRY_UPDATE_MAX && registration->changed.length > 0; i++)
    {
      InfResource *resource = g_queue_pop_head (&registration->changed);
      gboolean is_shared = inf_resource_table_lookup (registration->table, resource) != NULL;
      g_ptr_array_add (is_shared ? update->shared : update->gone, resource);
    }
  registration->is_reset = FALSE;
  registration->is_in_flight = TRUE;
  registration->is_complete = registration->changed.length == 0;
  registration->n_expected = inf_resource_table_count (registration->table, &registration->self);
  return update;
}

/**
 * inf_registration_handle_reply:
 * @from: the supernode that the update was sent to; replies from a former supernode are ignored
 * @n_registered: how many of this node's files the supernode says it has, or -1 if the call failed
 *
 * Returns: %FALSE if the call failed or the count is wrong. The whole list of files is then queued
 *   again, and the caller should prefer another supernode.
 */
gboolean
inf_registration_handle_reply (InfRegistration *registration, const InfPeerId *from,
                               gint64 n_registered, gint64 now_us)
{
  if (!registration->has_supernode || !registration->is_in_flight
      || !inf_peer_id_equal (from, &registration->supernode))
    return TRUE;
  registration->is_in_flight = FALSE;
  registration->due_us = now_us + REFRESH_INTERVAL_US;
  if (n_registered >= 0 && (!registration->is_complete || n_registered == registration->n_expected))
    return TRUE;
  queue_full_update (registration, now_us + RETRY_US);
  return FALSE;
}

/**
 * inf_registration_get_deadline_us:
 *
 * Returns: the time at which inf_registration_next() has an update, or %G_MAXINT64 if none is
 *   scheduled
 */
gint64
inf_registration_get_deadline_us (const InfRegistration *registration)
{
  if (!registration->has_supernode || registration->is_in_flight)
    return G_MAXINT64;
  if (registration->changed.length > 0)
    return registration->earliest_us;
  /* A node that shares no files sends no keep-alive updates, so it needs no connection to a
   * supernode. */
  return inf_resource_table_count (registration->table, &registration->self) > 0
             ? registration->due_us
             : G_MAXINT64;
}
