#include "discovery/gossip/inf-gossip-storage.h"

#include "discovery/identity/inf-secret-file.h"

#define FILE_NAME "gossip"

/* A node raises its incarnation number to override reports that it has failed. The number saved
 * on disk is this far ahead of the current one, so that even after a crash the next run starts
 * above every number that peers have seen. */
#define INCARNATION_RESERVE 32

/* After a restart, the addresses from the invite and those that the user added are first tried
 * after these delays. This gives the saved peers and multicast a chance to find the grid first. */
#define INVITED_AFTER_US (G_USEC_PER_SEC / 2)
#define MANUAL_AFTER_US G_USEC_PER_SEC

struct _InfGossipStorage
{
  char *state_dir;
  guint64 session;
  InfGossipPlace place;
  guint32 incarnation;         /* the incarnation number at the start of this run */
  guint32 incarnation_on_disk; /* the saved upper bound on the incarnation */
  InfGossipState *loaded;      /* NULL once restored */
  GPtrArray *peers;            /* InfGossipStatePeer: the peers to save */
  GPtrArray *seeds;            /* InfGossipStateSeed: the addresses to save */
  GThread *writer;             /* the thread of the last background save, or NULL */
};

static void
await_writer (InfGossipStorage *storage)
{
  g_clear_pointer (&storage->writer, g_thread_join);
}

InfGossipStorage *
inf_gossip_storage_new (const char *state_dir)
{
  InfGossipStorage *storage = g_new0 (InfGossipStorage, 1);

  storage->state_dir = g_strdup (state_dir);
  storage->peers = inf_record_list_new ();
  storage->seeds = inf_record_list_new ();
  return storage;
}

void
inf_gossip_storage_free (InfGossipStorage *storage)
{
  if (!storage)
    return;
  await_writer (storage);
  g_free (storage->state_dir);
  inf_record_unref (storage->loaded);
  g_ptr_array_unref (storage->peers);
  g_ptr_array_unref (storage->seeds);
  g_free (storage);
}

static void
set_peers (InfGossipStorage *storage, GPtrArray *peers)
{
  g_ptr_array_unref (storage->peers);
  storage->peers = g_ptr_array_ref (peers);
}

/**
 * inf_gossip_storage_load:
 * @error: #INF_ERROR_FAILED
 *
 * Loads the saved state and chooses session and incarnation numbers that are higher than those of
 * earlier runs. Call this before reading, restoring or saving the state.
 */
gboolean
inf_gossip_storage_load (InfGossipStorage *storage, gint64 now_unix_us, GError **error)
{
  InfGossipState *state
      = inf_secret_file_load_record (storage->state_dir, FILE_NAME, &inf_gossip_state_type, error);

  if (!state)
    return FALSE;
  /* The session and incarnation numbers must increase with every start, even if the clock was
   * set back; see inf-datagram-seal.c. */
  storage->session = MAX ((guint64)now_unix_us, state->session + 1);
  storage->incarnation = state->incarnation == G_MAXUINT32 ? G_MAXUINT32 : state->incarnation + 1;
  storage->place = state->place;
  set_peers (storage, state->peers);
  inf_record_unref (storage->loaded);
  storage->loaded = state;
  return TRUE;
}

/**
 * inf_gossip_storage_get_incarnation:
 *
 * Returns the SWIM incarnation number with which this run starts. It is higher than any that peers
 * have seen from this node.
 */
guint32
inf_gossip_storage_get_incarnation (const InfGossipStorage *storage)
{
  return storage->incarnation;
}

/**
 * inf_gossip_storage_get_session:
 *
 * Returns this run's session number, which is higher than all earlier ones.
 */
guint64
inf_gossip_storage_get_session (const InfGossipStorage *storage)
{
  return storage->session;
}

/* Returns: (transfer none): the loaded place, which the caller updates for the next save */
InfGossipPlace *
inf_gossip_storage_get_place (InfGossipStorage *storage)
{
  return &storage->place;
}

/**
 * inf_gossip_storage_add_seed:
 *
 * Adds @seed to the state for the next save. If the list is full, the oldest seed is dropped.
 */
void
inf_gossip_storage_add_seed (InfGossipStorage *storage, const InfGossipStateSeed *seed)
{
  for (guint i = storage->seeds->len; i-- > 0;)
    if (inf_address_equal (&((InfGossipStateSeed *)storage->seeds->pdata[i])->address,
                           &seed->address))
      g_ptr_array_remove_index (storage->seeds, i);
  if (storage->seeds->len >= INF_GOSSIP_STATE_MAX_SEEDS)
    g_ptr_array_remove_index (storage->seeds, 0);
  g_ptr_array_add (storage->seeds, inf_record_copy (&inf_gossip_state_seed_type, seed));
}

/* Gives @swim the addresses at which to look for the grid (seeds). Addresses added in this run
 * are tried immediately, and addresses loaded from disk after a delay. */
static void
restore_seeds (InfGossipStorage *storage, const GPtrArray *former, InfSwim *swim, gint64 now_us)
{
  g_autoptr (GPtrArray) given = g_steal_pointer (&storage->seeds);

  storage->seeds = inf_record_list_new ();
  for (guint i = 0; i < former->len; i++)
    {
      const InfGossipStateSeed *seed = former->pdata[i];
      gint64 delay_us = seed->is_manual ? MANUAL_AFTER_US : INVITED_AFTER_US;
      inf_gossip_storage_add_seed (storage, seed);
      inf_swim_add_late_seed (swim, &seed->address, delay_us, now_us);
    }
  for (guint i = 0; i < given->len; i++)
    {
      const InfGossipStateSeed *seed = given->pdata[i];
      inf_gossip_storage_add_seed (storage, seed);
      inf_swim_add_seed (swim, &seed->address, now_us);
    }
}

/**
 * inf_gossip_storage_restore:
 *
 * Passes the replay protection state, peers and seed addresses that were loaded from disk to @core.
 */
void
inf_gossip_storage_restore (InfGossipStorage *storage, InfGossipCore *core, gint64 now_us)
{
  InfSwim *swim = inf_gossip_core_get_swim (core);
  g_autoptr (InfGossipState) loaded = g_steal_pointer (&storage->loaded);

  inf_sealer_restore_windows (inf_gossip_core_get_sealer (core), loaded->windows);
  for (guint i = 0; i < storage->peers->len; i++)
    {
      const InfGossipStatePeer *peer = storage->peers->pdata[i];
      inf_swim_add_saved_peer (swim, peer->certificate, peer->record,
                               peer->has_address ? &peer->address : NULL, now_us);
    }
  restore_seeds (storage, loaded->seeds, swim, now_us);
}

/**
 * inf_gossip_storage_needs_save:
 *
 * Returns whether the state must be saved because this node's incarnation number is catching up
 * with the higher number saved on disk (see INCARNATION_RESERVE), or its session number has grown.
 */
gboolean
inf_gossip_storage_needs_save (const InfGossipStorage *storage, InfGossipCore *core)
{
  const InfSwim *swim = inf_gossip_core_get_swim (core);

  return inf_swim_get_session (swim) > storage->session
         || (guint64)inf_swim_get_incarnation (swim) + INCARNATION_RESERVE / 2
                > storage->incarnation_on_disk;
}

static void
append_peer (GPtrArray *peers, const InfPeer *peer)
{
  const InfContact *contact = inf_peer_get_contact (peer);
  const InfGossipStatePeer saved = {
    .has_address = contact->is_confirmed && !inf_address_is_link (&contact->address),
    .address = contact->address,
    .certificate = peer->certificate->bytes,
    .record = inf_peer_record_get_bytes (peer->record),
  };

  g_ptr_array_add (peers, inf_record_copy (&inf_gossip_state_peer_type, &saved));
}

/* Chooses which of the peers that are alive to save, starting at a random one so that nodes save
 * different peers. If there are none, the previous list is retained. */
static void
choose_peers (InfGossipStorage *storage, const InfSwim *swim)
{
  const InfRoster *roster = inf_swim_get_roster (swim);
  g_autoptr (GPtrArray) peers = inf_record_list_new ();
  guint n_alive = inf_roster_count_in_state (roster, INF_PEER_ALIVE);
  guint first = n_alive > 0 ? (guint)g_random_int () % n_alive : 0;
  InfRosterIter iter;
  const InfPeer *relay;

  /* Behind a router, only a relay leads back into the grid, even one that is absent now. */
  inf_roster_iter_init (&iter, roster, 0);
  while ((relay = inf_roster_iter_next (&iter)) && peers->len < INF_GOSSIP_STATE_MAX_PEERS / 2)
    if (!relay->is_self && inf_peer_record_is_relay (relay->record))
      append_peer (peers, relay);
  for (guint i = 0; i < n_alive && peers->len < INF_GOSSIP_STATE_MAX_PEERS; i++)
    {
      const InfPeer *peer = inf_roster_get_in_state (roster, INF_PEER_ALIVE, (first + i) % n_alive);
      if (!peer->is_self && inf_peer_get_contact (peer)->is_confirmed
          && !inf_peer_record_is_relay (peer->record))
        append_peer (peers, peer);
    }
  if (peers->len == 0)
    return;
  /* A whole home may restart while its relay is absent, which then is in no roster. */
  g_autoptr (GPtrArray) unseen = inf_swim_list_unseen_relays (swim);
  for (guint i = 0; i < storage->peers->len && peers->len < INF_GOSSIP_STATE_MAX_PEERS; i++)
    {
      InfGossipStatePeer *saved = storage->peers->pdata[i];
      for (guint k = 0; k < unseen->len; k++)
        if (g_bytes_equal (saved->record, inf_peer_record_get_bytes (unseen->pdata[k])))
          g_ptr_array_add (peers, inf_record_ref (saved));
    }
  set_peers (storage, peers);
}

/* Returns: (transfer full): a snapshot that another thread may read */
static InfGossipState *
gather_state (InfGossipStorage *storage, InfGossipCore *core)
{
  InfSwim *swim = inf_gossip_core_get_swim (core);
  guint32 incarnation = inf_swim_get_incarnation (swim);
  InfGossipState *state = inf_record_new (&inf_gossip_state_type);

  state->incarnation = incarnation + MIN (INCARNATION_RESERVE, G_MAXUINT32 - incarnation);
  storage->session = MAX (storage->session, inf_swim_get_session (swim));
  state->session = storage->session;
  state->place = storage->place;
  inf_sealer_save_windows (inf_gossip_core_get_sealer (core), state->windows);
  choose_peers (storage, swim);
  for (guint i = 0; i < storage->peers->len; i++)
    g_ptr_array_add (state->peers, inf_record_ref (storage->peers->pdata[i]));
  for (guint i = 0; i < storage->seeds->len; i++)
    g_ptr_array_add (state->seeds, inf_record_ref (storage->seeds->pdata[i]));
  return state;
}

/**
 * inf_gossip_storage_save:
 * @error: #INF_ERROR_FAILED
 *
 * Saves the state and waits until it is on disk.
 */
gboolean
inf_gossip_storage_save (InfGossipStorage *storage, InfGossipCore *core, GError **error)
{
  g_autoptr (InfGossipState) state = gather_state (storage, core);

  await_writer (storage);
  if (!inf_secret_file_save_record (storage->state_dir, FILE_NAME, &inf_gossip_state_type, state,
                                    error))
    return FALSE;
  storage->incarnation_on_disk = state->incarnation;
  return TRUE;
}

typedef struct
{
  InfGossipState *state;
  const char *state_dir; /* owned by the InfGossipStorage */
} SaveTask;

static gpointer
run_save_task (gpointer data)
{
  g_autofree SaveTask *task = data;
  g_autoptr (GError) error = NULL;

  if (!inf_secret_file_save_record (task->state_dir, FILE_NAME, &inf_gossip_state_type, task->state,
                                    &error))
    g_warning ("cannot save the gossip state: %s", error->message);
  inf_record_unref (task->state);
  return NULL;
}

/**
 * inf_gossip_storage_save_in_background:
 *
 * Saves the state in a background thread. Use this only if correctness does not depend on the save.
 */
void
inf_gossip_storage_save_in_background (InfGossipStorage *storage, InfGossipCore *core)
{
  SaveTask *task = g_new (SaveTask, 1);

  *task = (SaveTask){ gather_state (storage, core), storage->state_dir };
  await_writer (storage);
  storage->writer = g_thread_new ("gossip-state", run_save_task, task);
}
