#include "discovery/registry/inf-registration.h"

/* How often a supernode hears of a member that has nothing to say: it may have forgotten it. */
#define REMINDER_US (10 * G_USEC_PER_SEC)

/* A supernode that failed is tried again after so long, where there is no other. */
#define RETRY_US (2 * G_USEC_PER_SEC)

struct _InfRegistration
{
  InfResourceTable *table;
  InfPeerId self;

  gboolean has_supernode;
  InfPeerId supernode;
  gboolean is_anew;   /* it is to forget what it knows of this node */
  GQueue changed;     /* of InfResource: what to tell; the table knows whether it is shared */
  gint64 due_us;      /* when the next update is, though nothing changed */
  gint64 earliest_us; /* before which there is none */

  gboolean is_asking; /* an update is under way */
  gboolean is_all;    /* with it the supernode knows all */
  guint n_expected;   /* so much, then */
};

/**
 * inf_registration_new:
 * @table: (transfer none): what this node shares is in it, under its own id; outlives the
 *   registration
 * @self: this node
 *
 * Returns: (transfer full): a registration with nobody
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

/* All is to be told, from the beginning. */
static void
start_anew (InfRegistration *registration, gint64 earliest_us)
{
  g_autoptr (GPtrArray) shared = inf_resource_table_list (registration->table, &registration->self);

  g_queue_clear_full (&registration->changed, (GDestroyNotify)inf_resource_unref);
  for (guint i = 0; i < shared->len; i++)
    g_queue_push_tail (&registration->changed, inf_resource_ref (shared->pdata[i]));
  registration->is_anew = TRUE;
  registration->is_asking = FALSE;
  registration->earliest_us = earliest_us;
}

/**
 * inf_registration_set_supernode:
 * @supernode: (nullable): with whom to register from now on, perhaps as before
 * @now_us: the time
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
  start_anew (registration, now_us);
}

/**
 * inf_registration_note:
 * @resource: what was put into the table under this node's id, or taken from it
 */
void
inf_registration_note (InfRegistration *registration, InfResource *resource)
{
  if (registration->has_supernode)
    g_queue_push_tail (&registration->changed, inf_resource_ref (resource));
}

/**
 * inf_registration_next:
 * @now_us: the time
 * @ret_to: (out): the supernode
 * @ret_update: (out): what it is to be told; left alone when there is nothing
 *
 * Returns: whether something is to be said now; inf_registration_take_reply() is told what comes of
 *   it
 */
gboolean
inf_registration_next (InfRegistration *registration, gint64 now_us, InfPeerId *ret_to,
                       InfRegistryUpdate *ret_update)
{
  if (now_us < inf_registration_get_deadline_us (registration))
    return FALSE;
  *ret_to = registration->supernode;
  ret_update->is_anew = registration->is_anew;
  ret_update->gone = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  ret_update->shared = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_resource_unref);
  for (guint i = 0; i < INF_REGISTRY_UPDATE_MAX && registration->changed.length > 0; i++)
    {
      InfResource *resource = g_queue_pop_head (&registration->changed);
      gboolean is_shared = inf_resource_table_look (registration->table, resource) != NULL;
      g_ptr_array_add (is_shared ? ret_update->shared : ret_update->gone, resource);
    }
  registration->is_anew = FALSE;
  registration->is_asking = TRUE;
  registration->is_all = registration->changed.length == 0;
  registration->n_expected = inf_resource_table_count (registration->table, &registration->self);
  return TRUE;
}

/**
 * inf_registration_take_reply:
 * @from: who was told something; one that has been left since does not count
 * @n_registered: how much of this node's they know now; -1 when they refused or said nothing
 * @now_us: the time
 *
 * Returns: whether that is as it should be; all will be told anew otherwise, best to another
 */
gboolean
inf_registration_take_reply (InfRegistration *registration, const InfPeerId *from,
                             gint64 n_registered, gint64 now_us)
{
  if (!registration->has_supernode || !registration->is_asking
      || !inf_peer_id_equal (from, &registration->supernode))
    return TRUE;
  registration->is_asking = FALSE;
  registration->due_us = now_us + REMINDER_US;
  if (n_registered >= 0 && (!registration->is_all || n_registered == registration->n_expected))
    return TRUE;
  start_anew (registration, now_us + RETRY_US);
  return FALSE;
}

/**
 * inf_registration_get_deadline_us:
 *
 * Returns: when inf_registration_next() has something; %G_MAXINT64 for not by itself
 */
gint64
inf_registration_get_deadline_us (const InfRegistration *registration)
{
  if (!registration->has_supernode || registration->is_asking)
    return G_MAXINT64;
  if (registration->changed.length > 0)
    return registration->earliest_us;
  /* Whoever shares nothing needs no link to a supernode. */
  return inf_resource_table_count (registration->table, &registration->self) > 0
             ? registration->due_us
             : G_MAXINT64;
}
