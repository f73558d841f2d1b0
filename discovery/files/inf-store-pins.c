#include "discovery/files/inf-store-pins.h"

#include "common/inf-error.h"
#include "common/inf-fd.h"
#include "discovery/files/inf-store-private.h"

#include <fcntl.h>
#include <unistd.h>

#define MAX_SYNCED_ALONE 16

struct _InfStorePins
{
  InfStore *store;
  GArray *ids;          /* of InfObjectId */
  GHashTable *grantees; /* set of InfPeerId allowed to download; NULL if none */
  GHashTable *granted;  /* set of InfObjectId they may download */
  guint n_granted;      /* how many of @ids are in @granted */
};

static void
revoke_grants (InfStorePins *pins)
{
  if (!pins->grantees)
    return;
  g_mutex_lock (&pins->store->lock);
  gboolean was_listed = g_ptr_array_remove_fast (pins->store->grants, pins);
  g_assert (was_listed);
  g_mutex_unlock (&pins->store->lock);
  g_hash_table_unref (pins->grantees);
  g_hash_table_unref (pins->granted);
}

InfStorePins *
inf_store_pins_new (InfStore *store)
{
  InfStorePins *pins = g_new0 (InfStorePins, 1);

  pins->store = inf_store_ref (store);
  pins->ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  return pins;
}

/**
 * inf_store_pins_free:
 *
 * Releases the pins and frees the set. Objects that nothing else uses are removed from the store
 * asynchronously.
 */
void
inf_store_pins_free (InfStorePins *pins)
{
  if (!pins)
    return;
  revoke_grants (pins);
  inf_store_unpin_all (pins->store, pins->ids);
  inf_store_unref (pins->store);
  g_free (pins);
}

/**
 * inf_store_pins_abandon:
 *
 * Frees @pins without unpinning, so that the objects are still in the store after a restart.
 */
void
inf_store_pins_abandon (InfStorePins *pins)
{
  revoke_grants (pins);
  g_array_unref (pins->ids);
  inf_store_unref (pins->store);
  g_free (pins);
}

/**
 * inf_store_pins_add:
 *
 * Adds an object to the set, which keeps it from being removed from the store. The object does not
 * have to exist yet.
 */
void
inf_store_pins_add (InfStorePins *pins, const InfObjectId *id)
{
  inf_store_pin (pins->store, id);
  inf_store_pins_take (pins, id);
}

/**
 * inf_store_pins_take:
 *
 * Takes over a pin that the caller already holds, for example from inf_store_add_file().
 */
void
inf_store_pins_take (InfStorePins *pins, const InfObjectId *id)
{
  g_array_append_val (pins->ids, *id);
}

/* Returns: (transfer none) (element-type InfObjectId): the objects, possibly with repetitions */
const GArray *
inf_store_pins_get_ids (InfStorePins *pins)
{
  return pins->ids;
}

/**
 * inf_store_pins_sync:
 * @error: #INF_ERROR_FAILED
 *
 * Syncs the objects to disk. All of them must exist. Uses a single syncfs() if there are many.
 * Blocks.
 */
gboolean
inf_store_pins_sync (InfStorePins *pins, GError **error)
{
  if (pins->ids->len <= MAX_SYNCED_ALONE || pins->store->backup)
    {
      for (guint i = 0; i < pins->ids->len; i++)
        if (!inf_store_sync (pins->store, &g_array_index (pins->ids, InfObjectId, i), error))
          return FALSE;
      return TRUE;
    }
  inf_autofd int fd = open (pins->store->dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (fd < 0 || syncfs (fd) != 0)
    return inf_error_set_errno (error, INF_ERROR_FAILED, "%s", pins->store->dir);
  return TRUE;
}

/**
 * inf_store_pins_grant:
 *
 * Allows @peer_id to fetch the objects that are currently in @pins, even if they are not shared.
 * The grant ends when @pins is freed.
 */
void
inf_store_pins_grant (InfStorePins *pins, const InfPeerId *peer_id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&pins->store->lock);

  if (!pins->grantees)
    {
      pins->grantees = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, NULL);
      pins->granted = g_hash_table_new_full (inf_object_id_hash, inf_object_id_equal, g_free, NULL);
      g_ptr_array_add (pins->store->grants, pins);
    }
  g_assert (pins->n_granted <= pins->ids->len);
  for (guint i = pins->n_granted; i < pins->ids->len; i++)
    {
      const InfObjectId *id = &g_array_index (pins->ids, InfObjectId, i);

      g_hash_table_add (pins->granted, g_memdup2 (id, sizeof *id));
    }
  pins->n_granted = pins->ids->len;
  g_hash_table_add (pins->grantees, inf_peer_id_copy (peer_id));
}

gboolean
inf_store_is_granted (InfStore *store, const InfObjectId *id, const InfPeerId *peer_id)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&store->lock);

  for (guint i = 0; i < store->grants->len; i++)
    {
      const InfStorePins *pins = store->grants->pdata[i];
      if (g_hash_table_contains (pins->grantees, peer_id)
          && g_hash_table_contains (pins->granted, id))
        return TRUE;
    }
  return FALSE;
}

/* Calls inf_store_mark_unverified() for each object. */
void
inf_store_pins_mark_unverified (InfStorePins *pins)
{
  for (guint i = 0; i < pins->ids->len; i++)
    inf_store_mark_unverified (pins->store, &g_array_index (pins->ids, InfObjectId, i));
}
