#include "discovery/table/inf-dht-replica.h"

#include "common/inf-error.h"
#include "common/inf-sha256.h"
#include "common/inf-wire.h"
#include "discovery/table/inf-dht-codec.h"
#include "discovery/table/inf-dht-item.h"

#include <string.h>

/* An acceptor of Paxos for each key, by one rule: what was promised or accepted is not taken back.
 *
 * Three things would make it forget: a restart, a key that is dropped after its deletion, and keys
 * that were asked for and never written. So each shard has a floor: every number up to it counts as
 * promised, for all keys. A restart raises it to the ceiling, which is on disk and above whatever
 * was promised; that saves a write for each promise. Dropping a key raises it to the deletion's
 * number, so that no late message revives the key.
 *
 * Everybody's numbers come from one clock (Lamport 1978): whoever meets a higher one goes on from
 * there. A floor therefore costs a proposer one more round at most. */

#define CEILING_STEP (1 << 16)
/* A number this far ahead of all that was met is no other node's honest count. */
#define MAX_LEAP (G_GUINT64_CONSTANT (1) << 40)
/* After a forced epoch, versions go on above those that may have been lost. */
#define FORCED_LEAP (1 << 30)
#define MAX_BARE_PROMISES 8192
#define PAGE_SIZE_BYTES (256 * 1024)
/* Late enough that deletions are dropped in peace, not while the key is in use. */
#define DELETION_KEPT_US (60 * (gint64)G_USEC_PER_SEC)
#define DUE_AGAIN_US (10 * (gint64)G_USEC_PER_SEC)

#define EPOCH_ROW "epoch"
#define CEILING_ROW "ceiling"
#define STORE_ROW "store"
#define KEY_ROW_PREFIX "key/"

typedef struct
{
  char *key;
  guint64 promised;
  InfPeerId promised_to;
  guint64 accepted; /* 0: nothing yet */
  InfDhtState state;
  guint64 saved_by;
  gint64 due_us;
} Register;

typedef struct
{
  GTree *registers; /* by key */
  guint64 floor;
  guint64 base;       /* what has no higher number was taken over */
  gboolean is_ready;  /* in this epoch */
  gboolean was_ready; /* in the one before */
} Shard;

struct _InfDhtReplica
{
  InfPeerId self;
  guint64 store;
  InfDhtSaveFunc save;
  InfDhtChangedFunc changed;
  gpointer user_data;
  gboolean is_started; /* before, it may belong to a thread, and calls nobody */

  InfDhtEpoch epoch;
  Shard shards[INF_DHT_N_SHARDS + 1]; /* the last has the keys about epochs */
  guint64 clock;
  guint64 ceiling;
  guint64 safe_after; /* the write after which epoch and ceiling are on disk */
  guint n_bare_promises;
  GHashTable *due;     /* Register, those with a due_us */
  GHashTable *used[2]; /* InfPeerId → guint64, bytes: of its own keys, and of its jobs' */
};

static void
register_free (Register *self)
{
  inf_dht_state_clear (&self->state);
  g_free (self->key);
  g_free (self);
}

static int
compare_keys (gconstpointer a, gconstpointer b, gpointer unused)
{
  return strcmp (a, b);
}

static GTree *
registers_new (void)
{
  return g_tree_new_full (compare_keys, NULL, NULL, (GDestroyNotify)register_free);
}

/**
 * inf_dht_replica_new:
 * @self: this node
 * @founder: its grid's founder, who keeps the table alone at first
 * @new_store: a random number, for a store that has none yet
 * @save: writes a row
 * @changed: hears of changed keys
 * @user_data: for both
 *
 * Returns: (transfer full): a replica; give it the rows of the store, then start it
 */
InfDhtReplica *
inf_dht_replica_new (const InfPeerId *self, const InfPeerId *founder, guint64 new_store,
                     InfDhtSaveFunc save, InfDhtChangedFunc changed, gpointer user_data)
{
  InfDhtReplica *replica = g_new0 (InfDhtReplica, 1);

  replica->self = *self;
  replica->store = new_store;
  replica->save = save;
  replica->changed = changed;
  replica->user_data = user_data;
  replica->due = g_hash_table_new (NULL, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (replica->used); i++)
    replica->used[i] = g_hash_table_new_full (inf_peer_id_hash, inf_peer_id_equal, g_free, g_free);
  inf_dht_epoch_init_first (&replica->epoch, founder);
  for (guint i = 0; i <= INF_DHT_N_SHARDS; i++)
    replica->shards[i].registers = registers_new ();
  return replica;
}

void
inf_dht_replica_free (InfDhtReplica *replica)
{
  if (!replica)
    return;
  for (guint i = 0; i <= INF_DHT_N_SHARDS; i++)
    g_tree_unref (replica->shards[i].registers);
  g_hash_table_unref (replica->due);
  for (guint i = 0; i < G_N_ELEMENTS (replica->used); i++)
    g_hash_table_unref (replica->used[i]);
  g_free (replica);
}

const InfDhtEpoch *
inf_dht_replica_get_epoch (const InfDhtReplica *replica)
{
  return &replica->epoch;
}

guint64
inf_dht_replica_get_store (const InfDhtReplica *replica)
{
  return replica->store;
}

/* Returns: the write that must be on disk before this node says anything */
guint64
inf_dht_replica_get_safe_after (const InfDhtReplica *replica)
{
  return replica->safe_after;
}

gboolean
inf_dht_replica_is_ready (const InfDhtReplica *replica, guint shard)
{
  return replica->shards[shard].is_ready;
}

gboolean
inf_dht_replica_was_ready (const InfDhtReplica *replica, guint shard)
{
  return replica->shards[shard].was_ready;
}

static gboolean
is_among (const InfDhtReplica *self, const InfDhtMember *members, guint n_members)
{
  const InfDhtMember own = { .id = self->self, .store = self->store };

  for (guint i = 0; i < n_members; i++)
    if (inf_dht_member_equal (&members[i], &own))
      return TRUE;
  return FALSE;
}

/* Returns: whether this node, with this store, is to have @shard in this epoch */
gboolean
inf_dht_replica_is_owner (const InfDhtReplica *replica, guint shard)
{
  const InfDhtEpoch *epoch = &replica->epoch;
  InfDhtMember owners[INF_DHT_MAX_OWNERS];

  if (epoch->number == 1 || shard == INF_DHT_N_SHARDS)
    return replica->shards[shard].is_ready;
  return is_among (replica, owners,
                   inf_dht_owners_of (epoch->members, epoch->n_members, shard, owners));
}

guint64
inf_dht_replica_get_used_bytes (const InfDhtReplica *replica, const InfPeerId *writer,
                                gboolean by_jobs)
{
  const guint64 *used = g_hash_table_lookup (replica->used[by_jobs ? 1 : 0], writer);

  return used ? *used : 0;
}

/* Rows of the store */

static void
save_epoch (InfDhtReplica *self)
{
  guint8 flags[INF_DHT_N_SHARDS];
  guint64 bases[INF_DHT_N_SHARDS];

  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    {
      flags[i] = (guint8)(self->shards[i].is_ready | self->shards[i].was_ready << 1);
      bases[i] = self->shards[i].base;
    }
  g_autoptr (GBytes) row = inf_wire_encode (
      INF_KIND_DHT_EPOCH_ROW,
      g_variant_new (
          "(@" INF_DHT_EPOCH_TYPE "@ay@at)", inf_dht_epoch_to_variant (&self->epoch),
          g_variant_new_fixed_array (G_VARIANT_TYPE_BYTE, flags, G_N_ELEMENTS (flags), 1),
          g_variant_new_fixed_array (G_VARIANT_TYPE_UINT64, bases, G_N_ELEMENTS (bases), 8)));
  self->safe_after = self->save (EPOCH_ROW, row, self->user_data);
}

static void
save_number (InfDhtReplica *self, const char *name, guint64 number)
{
  g_autoptr (GBytes) row = inf_wire_encode (INF_KIND_DHT_NUMBER_ROW, g_variant_new ("(t)", number));

  self->safe_after = self->save (name, row, self->user_data);
}

static void
save_register (InfDhtReplica *self, Register *reg)
{
  g_autofree char *name = g_strconcat (KEY_ROW_PREFIX, reg->key, NULL);
  g_autoptr (GBytes) row
      = reg->accepted ? inf_dht_register_encode (reg->accepted, &reg->state) : NULL;

  reg->saved_by = self->save (name, row, self->user_data);
}

static gboolean
load_number (GBytes *row, guint64 *ret_number, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (row, INF_KIND_DHT_NUMBER_ROW, G_VARIANT_TYPE ("(t)"), 64, error);

  if (!body)
    return FALSE;
  g_variant_get (body, "(t)", ret_number);
  return TRUE;
}

static gboolean
load_epoch (InfDhtReplica *self, GBytes *row, GError **error)
{
  g_autoptr (GVariant) body
      = inf_wire_decode (row, INF_KIND_DHT_EPOCH_ROW,
                         G_VARIANT_TYPE ("(" INF_DHT_EPOCH_TYPE "ayat)"), 64 * 1024, error);
  g_autoptr (GVariant) epoch_field = NULL, flags = NULL, bases = NULL;
  InfDhtEpoch epoch = { 0 };
  gsize n_flags, n_bases;

  if (!body)
    return FALSE;
  g_variant_get (body, "(@" INF_DHT_EPOCH_TYPE "@ay@at)", &epoch_field, &flags, &bases);
  const guint8 *flag = g_variant_get_fixed_array (flags, &n_flags, 1);
  const guint64 *base = g_variant_get_fixed_array (bases, &n_bases, 8);
  if (!inf_dht_epoch_from_variant (epoch_field, &epoch) || n_flags != INF_DHT_N_SHARDS
      || n_bases != INF_DHT_N_SHARDS)
    {
      g_set_error_literal (error, INF_ERROR, INF_ERROR_CORRUPT, "the DHT epoch on disk is corrupt");
      return FALSE;
    }
  self->epoch = epoch;
  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    {
      self->shards[i].is_ready = (flag[i] & 1) != 0;
      self->shards[i].was_ready = (flag[i] & 2) != 0;
      self->shards[i].base = base[i];
    }
  return TRUE;
}

static void
count_used (InfDhtReplica *self, const Register *reg, int sign)
{
  GHashTable *writers = self->used[inf_dht_key_is_of_job (reg->key) ? 1 : 0];
  guint64 *used;

  if (!reg->state.item)
    return;
  used = g_hash_table_lookup (writers, &reg->state.writer);
  if (!used)
    {
      used = g_new0 (guint64, 1);
      g_hash_table_insert (writers, inf_peer_id_copy (&reg->state.writer), used);
    }
  gsize size = strlen (reg->key) + g_bytes_get_size (reg->state.item);
  *used = sign > 0 ? *used + size : *used - size;
  if (*used == 0)
    g_hash_table_remove (writers, &reg->state.writer);
}

static void
set_due (InfDhtReplica *self, Register *reg, gint64 now_us)
{
  if (!reg->state.item)
    reg->due_us = now_us + DELETION_KEPT_US;
  else if (reg->state.ttl_s > 0)
    reg->due_us = now_us + reg->state.ttl_s * (gint64)G_USEC_PER_SEC;
  else
    {
      g_hash_table_remove (self->due, reg);
      return;
    }
  g_hash_table_add (self->due, reg);
}

static void
set_state (InfDhtReplica *self, Register *reg, guint64 accepted, const InfDhtState *state,
           gint64 now_us)
{
  gboolean is_other = reg->state.version != state->version || !reg->accepted;

  if (!reg->accepted && self->n_bare_promises > 0)
    self->n_bare_promises--;
  count_used (self, reg, -1);
  inf_dht_state_copy (&reg->state, state);
  count_used (self, reg, 1);
  reg->accepted = accepted;
  reg->promised = MAX (reg->promised, accepted);
  /* Accepting the same once more is no reason to count its time anew. */
  if (is_other)
    {
      set_due (self, reg, now_us);
      if (self->is_started)
        self->changed (reg->key, self->user_data);
    }
}

static Register *
ensure_register (InfDhtReplica *self, const char *key)
{
  GTree *registers = self->shards[inf_dht_shard_of (key)].registers;
  Register *reg = g_tree_lookup (registers, key);

  if (reg)
    return reg;
  reg = g_new0 (Register, 1);
  reg->key = g_strdup (key);
  g_tree_insert (registers, reg->key, reg);
  self->n_bare_promises++;
  return reg;
}

static void
drop_register (InfDhtReplica *self, Shard *shard, Register *reg)
{
  if (!reg->accepted && self->n_bare_promises > 0)
    self->n_bare_promises--;
  if (reg->accepted)
    {
      g_autofree char *name = g_strconcat (KEY_ROW_PREFIX, reg->key, NULL);
      self->save (name, NULL, self->user_data);
    }
  count_used (self, reg, -1);
  g_hash_table_remove (self->due, reg);
  g_tree_remove (shard->registers, reg->key);
}

/**
 * inf_dht_replica_load:
 * @replica: one that has not started
 * @name: a row that it once saved
 * @row: what it was last
 * @error: #INF_ERROR_INVALID, #INF_ERROR_CORRUPT
 *
 * Returns: whether the row can be read
 */
gboolean
inf_dht_replica_load (InfDhtReplica *replica, const char *name, GBytes *row, GError **error)
{
  guint64 accepted;
  g_auto (InfDhtState) state = { 0 };

  if (g_str_equal (name, EPOCH_ROW))
    return load_epoch (replica, row, error);
  if (g_str_equal (name, CEILING_ROW))
    return load_number (row, &replica->ceiling, error);
  if (g_str_equal (name, STORE_ROW))
    return load_number (row, &replica->store, error);
  if (!g_str_has_prefix (name, KEY_ROW_PREFIX))
    {
      g_set_error (error, INF_ERROR, INF_ERROR_INVALID, "unknown row '%s' in the DHT database",
                   name);
      return FALSE;
    }
  if (!inf_dht_register_decode (row, &accepted, &state, error))
    return FALSE;
  Register *reg = ensure_register (replica, name + strlen (KEY_ROW_PREFIX));
  set_state (replica, reg, accepted, &state, 0);
  return TRUE;
}

static gboolean
start_counting (gpointer key, gpointer value, gpointer user_data)
{
  gpointer *data = user_data;

  set_due (data[0], value, *(gint64 *)data[1]);
  return FALSE;
}

/**
 * inf_dht_replica_start:
 * @replica: one that has all rows of its store
 * @now_us: monotonic time; what expires is counted from here anew
 */
void
inf_dht_replica_start (InfDhtReplica *replica, gint64 now_us)
{
  gpointer data[] = { replica, &now_us };

  for (guint i = 0; i <= INF_DHT_N_SHARDS; i++)
    {
      replica->shards[i].floor = replica->ceiling;
      g_tree_foreach (replica->shards[i].registers, start_counting, data);
    }
  replica->shards[INF_DHT_N_SHARDS].is_ready
      = replica->epoch.number == 1
            ? replica->shards[0].is_ready
            : is_among (replica, replica->epoch.members, replica->epoch.n_members);
  replica->clock = replica->ceiling;
  replica->is_started = TRUE;
  if (replica->ceiling == 0)
    save_number (replica, STORE_ROW, replica->store);
}

/**
 * inf_dht_replica_begin:
 * @replica: the founder's, started, in a grid that has no table yet
 *
 * Makes this node the one that keeps the table in its first epoch.
 */
void
inf_dht_replica_begin (InfDhtReplica *replica)
{
  g_return_if_fail (replica->epoch.number == 1);
  for (guint i = 0; i <= INF_DHT_N_SHARDS; i++)
    replica->shards[i].is_ready = TRUE;
  save_epoch (replica);
}

/* Numbers */

static void
ensure_ceiling (InfDhtReplica *self)
{
  if (self->clock <= self->ceiling)
    return;
  self->ceiling = self->clock + CEILING_STEP;
  save_number (self, CEILING_ROW, self->ceiling);
}

/**
 * inf_dht_replica_see_number:
 * @number: the clock of another
 */
void
inf_dht_replica_see_number (InfDhtReplica *replica, guint64 number)
{
  if (number <= replica->clock || number - replica->clock > MAX_LEAP)
    return;
  replica->clock = number;
  ensure_ceiling (replica);
}

/* Returns: a number above all that this node has met or used */
guint64
inf_dht_replica_next_number (InfDhtReplica *replica)
{
  replica->clock++;
  ensure_ceiling (replica);
  return replica->clock;
}

static gboolean
drop_bare_promise (gpointer key, gpointer value, gpointer user_data)
{
  Register *reg = value;
  gpointer *data = user_data;
  Shard *shard = data[0];

  if (reg->accepted)
    return FALSE;
  shard->floor = MAX (shard->floor, reg->promised);
  g_ptr_array_add (data[1], reg);
  return FALSE;
}

static void
drop_bare_promises (InfDhtReplica *self, guint index)
{
  g_autoptr (GPtrArray) bare = g_ptr_array_new ();
  gpointer data[] = { &self->shards[index], bare };

  g_tree_foreach (self->shards[index].registers, drop_bare_promise, data);
  for (guint i = 0; i < bare->len; i++)
    drop_register (self, &self->shards[index], bare->pdata[i]);
}

/* Voting */

static void
describe_register (const Shard *shard, const Register *reg, guint64 known, InfDhtReply *ret)
{
  ret->floor = shard->floor;
  if (!reg || !reg->accepted)
    return;
  ret->accepted = reg->accepted;
  ret->is_vote = reg->accepted > shard->base;
  inf_dht_state_copy (&ret->state, &reg->state);
  if (known == reg->accepted || known == INF_DHT_KNOWS_ALL)
    g_clear_pointer (&ret->state.item, g_bytes_unref);
}

static InfDhtVerdict
peek (const Shard *shard, const InfDhtRequest *request, InfDhtReply *ret, guint64 *saved_by)
{
  const Register *reg = g_tree_lookup (shard->registers, request->key);

  if (!shard->is_ready)
    return INF_DHT_NOT_READY;
  describe_register (shard, reg, request->known, ret);
  *saved_by = reg ? reg->saved_by : 0;
  return INF_DHT_GRANTED;
}

static InfDhtVerdict
prepare (InfDhtReplica *self, Shard *shard, const InfPeerId *asker, const InfDhtRequest *request,
         InfDhtReply *ret, guint64 *saved_by)
{
  Register *reg = g_tree_lookup (shard->registers, request->key);
  gboolean is_repeated
      = reg && reg->promised == request->number && inf_peer_id_equal (&reg->promised_to, asker);

  if (request->number <= shard->floor || (reg && request->number <= reg->promised && !is_repeated))
    return INF_DHT_OUTBID;
  if (self->n_bare_promises >= MAX_BARE_PROMISES)
    for (guint i = 0; i <= INF_DHT_N_SHARDS; i++)
      drop_bare_promises (self, i);
  reg = ensure_register (self, request->key);
  reg->promised = request->number;
  reg->promised_to = *asker;
  describe_register (shard, reg, request->known, ret);
  *saved_by = reg->saved_by;
  return INF_DHT_GRANTED;
}

static InfDhtVerdict
accept_state (InfDhtReplica *self, Shard *shard, const InfPeerId *asker,
              const InfDhtRequest *request, gint64 now_us, guint64 *saved_by)
{
  Register *reg = g_tree_lookup (shard->registers, request->key);

  if (request->number <= shard->floor || (reg && request->number < reg->promised)
      || (reg && request->number == reg->promised && !inf_peer_id_equal (&reg->promised_to, asker)))
    return INF_DHT_OUTBID;
  reg = ensure_register (self, request->key);
  if (reg->accepted != request->number)
    {
      reg->promised_to = *asker;
      set_state (self, reg, request->number, &request->state, now_us);
      save_register (self, reg);
    }
  *saved_by = reg->saved_by;
  return INF_DHT_GRANTED;
}

static InfDhtVerdict
forget (InfDhtReplica *self, Shard *shard, const InfDhtRequest *request)
{
  Register *reg = g_tree_lookup (shard->registers, request->key);

  if (!reg || reg->state.item || reg->accepted != request->number)
    return INF_DHT_OUTBID;
  shard->floor = MAX (shard->floor, reg->promised);
  drop_register (self, shard, reg);
  return INF_DHT_GRANTED;
}

static void
copy_page (const Shard *shard, const char *after, InfDhtReply *ret)
{
  GTreeNode *node = g_tree_upper_bound (shard->registers, after);
  gsize size = 0;

  ret->rows = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_dht_row_free);
  for (; node && size < PAGE_SIZE_BYTES; node = g_tree_node_next (node))
    {
      const Register *reg = g_tree_node_value (node);
      if (!reg->accepted)
        continue;
      InfDhtRow *row = g_new0 (InfDhtRow, 1);
      row->key = g_strdup (reg->key);
      row->accepted = reg->accepted;
      inf_dht_state_copy (&row->state, &reg->state);
      g_ptr_array_add (ret->rows, row);
      size += 64 + strlen (row->key) + (row->state.item ? g_bytes_get_size (row->state.item) : 0);
    }
  ret->is_last = node == NULL;
}

static InfDhtVerdict
copy_shard (InfDhtReplica *self, const InfDhtRequest *request, InfDhtReply *ret)
{
  const Shard *shard = &self->shards[request->shard];

  ret->is_leftover = !shard->is_ready && !shard->was_ready;
  if (ret->is_leftover && !inf_dht_epoch_is_forced (&self->epoch))
    return INF_DHT_NOT_READY;
  ret->is_whole = shard->is_ready;
  if (request->number != 0 && inf_dht_replica_get_digest (self, request->shard) == request->number)
    ret->is_last = TRUE;
  else
    copy_page (shard, request->key, ret);
  return INF_DHT_GRANTED;
}

/* Owners check who may write a key, and how much; anybody else could pass them by. */
static gboolean
may_propose (const InfDhtReplica *self, const InfPeerId *asker, const char *key)
{
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n_owners = inf_dht_owners_of_key (&self->epoch, key, owners);

  for (guint i = 0; i < n_owners; i++)
    if (inf_peer_id_equal (&owners[i].id, asker))
      return TRUE;
  return FALSE;
}

/**
 * inf_dht_replica_answer:
 * @asker: who asks: a member of the grid
 * @request: what for
 * @now_us: monotonic time
 * @ret: (out): the answer, to be cleared by the caller
 *
 * Returns: the write that must be on disk before @ret is sent
 */
guint64
inf_dht_replica_answer (InfDhtReplica *replica, const InfPeerId *asker,
                        const InfDhtRequest *request, gint64 now_us, InfDhtReply *ret)
{
  gboolean is_copy = request->verb == INF_DHT_COPY;
  Shard *shard = &replica->shards[is_copy ? request->shard : inf_dht_shard_of (request->key)];
  guint64 saved_by = 0;

  memset (ret, 0, sizeof *ret);
  if (request->epoch != replica->epoch.number)
    ret->verdict = INF_DHT_OTHER_EPOCH;
  else if (is_copy)
    ret->verdict = copy_shard (replica, request, ret);
  else if (request->verb == INF_DHT_PEEK)
    ret->verdict = peek (shard, request, ret, &saved_by);
  else if (!shard->is_ready || !may_propose (replica, asker, request->key)
           || (request->number > replica->clock && request->number - replica->clock > MAX_LEAP))
    ret->verdict = INF_DHT_NOT_READY;
  else
    {
      inf_dht_replica_see_number (replica, request->number);
      if (request->verb == INF_DHT_PREPARE)
        ret->verdict = prepare (replica, shard, asker, request, ret, &saved_by);
      else if (request->verb == INF_DHT_ACCEPT)
        ret->verdict = accept_state (replica, shard, asker, request, now_us, &saved_by);
      else
        ret->verdict = forget (replica, shard, request);
    }
  ret->epoch = replica->epoch.number;
  ret->clock = replica->clock;
  return MAX (saved_by, replica->safe_after);
}

/* Epochs */

static gboolean
have_same_owners (const InfDhtEpoch *epoch, guint shard)
{
  InfDhtMember now[INF_DHT_MAX_OWNERS], before[INF_DHT_MAX_OWNERS];
  guint n_now = inf_dht_owners_of (epoch->members, epoch->n_members, shard, now);
  guint n_before = inf_dht_owners_of (epoch->former, epoch->n_former, shard, before);

  if (n_now != n_before)
    return FALSE;
  /* Both are in the order of their weights. */
  for (guint i = 0; i < n_now; i++)
    if (!inf_dht_member_equal (&now[i], &before[i]))
      return FALSE;
  return TRUE;
}

static gboolean
list_register (gpointer key, gpointer value, gpointer user_data)
{
  g_ptr_array_add (user_data, value);
  return FALSE;
}

static void
drop_all (InfDhtReplica *self, Shard *shard)
{
  g_autoptr (GPtrArray) all = g_ptr_array_new ();

  g_tree_foreach (shard->registers, list_register, all);
  for (guint i = 0; i < all->len; i++)
    drop_register (self, shard, all->pdata[i]);
}

/**
 * inf_dht_replica_adopt:
 * @epoch: an epoch that was decided on
 *
 * From here on the replica answers nobody who is still in an earlier one. That is what makes moving
 * safe: what the former owners have not agreed on by then, they never will.
 *
 * Returns: whether @epoch is news
 */
gboolean
inf_dht_replica_adopt (InfDhtReplica *replica, const InfDhtEpoch *epoch)
{
  gboolean is_survivor
      = inf_dht_epoch_is_forced (epoch) && is_among (replica, epoch->former, epoch->n_former);
  gboolean is_next = epoch->number == replica->epoch.number + 1 || is_survivor;

  if (epoch->number <= replica->epoch.number)
    return FALSE;
  replica->epoch = *epoch;
  if (is_survivor)
    inf_dht_replica_see_number (replica, replica->clock + FORCED_LEAP);
  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    {
      Shard *shard = &replica->shards[i];
      /* Who has slept through an epoch does not know what it has missed. */
      shard->was_ready = is_next && shard->is_ready;
      shard->is_ready = shard->was_ready && !is_survivor && have_same_owners (epoch, i);
      if (!shard->was_ready && !is_survivor)
        drop_all (replica, shard);
    }
  drop_all (replica, &replica->shards[INF_DHT_N_SHARDS]);
  replica->shards[INF_DHT_N_SHARDS].is_ready = is_among (replica, epoch->members, epoch->n_members);
  save_epoch (replica);
  return TRUE;
}

/* Drops what it has of @shard, unless it owned that in the epoch before. */
void
inf_dht_replica_drop_leftovers (InfDhtReplica *replica, guint shard)
{
  if (!replica->shards[shard].was_ready)
    drop_all (replica, &replica->shards[shard]);
}

static gboolean
add_to_digest (gpointer key, gpointer value, gpointer user_data)
{
  const Register *reg = value;
  guint8 digest[INF_SHA256_SIZE_BYTES];
  guint64 *sum = user_data;
  guint64 part;

  if (!reg->accepted)
    return FALSE;
  g_autofree char *text = g_strdup_printf ("%" G_GUINT64_FORMAT " %s", reg->accepted, reg->key);
  inf_sha256_of_data (text, strlen (text), digest);
  memcpy (&part, digest, sizeof part);
  *sum += GUINT64_FROM_LE (part);
  return FALSE;
}

/* Returns: the same number for the same keys and states, whatever their order; 0 for none */
guint64
inf_dht_replica_get_digest (const InfDhtReplica *replica, guint shard)
{
  guint64 sum = 0;

  g_tree_foreach (replica->shards[shard].registers, add_to_digest, &sum);
  return sum;
}

/**
 * inf_dht_replica_take_over:
 * @replica: a replica that owns @shard and has not been ready for it
 * @rows: (element-type utf8 InfDhtRow): what a majority of its former owners has, of each key the
 *   latest; what this replica has itself need not be among it
 * @clock: the highest clock of those that were asked
 * @now_us: monotonic time
 */
void
inf_dht_replica_take_over (InfDhtReplica *replica, guint shard, GHashTable *rows, guint64 clock,
                           gint64 now_us)
{
  Shard *self = &replica->shards[shard];
  GHashTableIter iter;
  gpointer value;

  inf_dht_replica_see_number (replica, clock);
  drop_bare_promises (replica, shard);
  g_hash_table_iter_init (&iter, rows);
  while (g_hash_table_iter_next (&iter, NULL, &value))
    {
      const InfDhtRow *row = value;
      Register *reg = ensure_register (replica, row->key);
      if (reg->accepted >= row->accepted)
        continue;
      set_state (replica, reg, row->accepted, &row->state, now_us);
      save_register (replica, reg);
    }
  self->floor = self->base = replica->clock;
  self->is_ready = TRUE;
  save_epoch (replica);
}

/* The rest */

/**
 * inf_dht_replica_list_due:
 * @now_us: monotonic time
 * @func: called for each key whose time has come, and again some seconds later if nothing was done
 * @user_data: for @func
 */
void
inf_dht_replica_list_due (InfDhtReplica *replica, gint64 now_us, InfDhtDueFunc func,
                          gpointer user_data)
{
  g_autoptr (GPtrArray) rows = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_dht_row_free);
  GHashTableIter iter;
  gpointer key;

  g_hash_table_iter_init (&iter, replica->due);
  while (g_hash_table_iter_next (&iter, &key, NULL))
    {
      Register *reg = key;
      if (reg->due_us > now_us)
        continue;
      reg->due_us = now_us + DUE_AGAIN_US;
      InfDhtRow *row = g_new0 (InfDhtRow, 1);
      row->key = g_strdup (reg->key);
      inf_dht_state_copy (&row->state, &reg->state);
      g_ptr_array_add (rows, row);
    }
  for (guint i = 0; i < rows->len; i++)
    {
      const InfDhtRow *row = rows->pdata[i];
      func (row->key, &row->state, user_data);
    }
}

static gboolean
count_key (gpointer key, gpointer value, gpointer user_data)
{
  const Register *reg = value;

  *(guint *)user_data += reg->state.item != NULL;
  return FALSE;
}

guint
inf_dht_replica_count_keys (const InfDhtReplica *replica)
{
  guint n = 0;

  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    g_tree_foreach (replica->shards[i].registers, count_key, &n);
  return n;
}

/**
 * inf_dht_replica_lookup:
 * @ret: (out): what this node has of it, which may be old, or not agreed on
 *
 * Returns: whether it owns @key and knows it
 */
gboolean
inf_dht_replica_lookup (const InfDhtReplica *replica, const char *key, InfDhtState *ret)
{
  const Shard *shard = &replica->shards[inf_dht_shard_of (key)];
  const Register *reg = g_tree_lookup (shard->registers, key);

  if (!shard->is_ready || !reg || !reg->accepted)
    return FALSE;
  inf_dht_state_copy (ret, &reg->state);
  return TRUE;
}

/* Returns: how far this node has got in its epoch */
InfDhtReport
inf_dht_replica_make_report (const InfDhtReplica *replica)
{
  InfDhtReport report
      = { .id = replica->self, .epoch = replica->epoch.number, .store = replica->store };

  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    if (replica->shards[i].is_ready)
      report.ready[i / 8] |= (guint8)(1 << i % 8);
  return report;
}

static void
add_cursor (GTree *cursors, GTreeNode *node, const char *prefix)
{
  if (node && g_str_has_prefix (g_tree_node_key (node), prefix))
    g_tree_insert (cursors, g_tree_node_key (node), node);
}

/**
 * inf_dht_replica_list:
 * @prefix: what the keys begin with
 * @after: they come after this
 *
 * Returns: (transfer full): the first of them in the shards that it is ready for, deletions too
 */
InfDhtPage *
inf_dht_replica_list (const InfDhtReplica *replica, const char *prefix, const char *after)
{
  g_autoptr (GTree) cursors = g_tree_new_with_data (compare_keys, NULL); /* each shard's next key */
  InfDhtPage *page = inf_dht_page_new ();

  for (guint i = 0; i < INF_DHT_N_SHARDS; i++)
    {
      GTree *registers = replica->shards[i].registers;
      if (replica->shards[i].is_ready)
        add_cursor (cursors,
                    strcmp (after, prefix) < 0 ? g_tree_lower_bound (registers, prefix)
                                               : g_tree_upper_bound (registers, after),
                    prefix);
    }
  while (g_tree_nnodes (cursors) > 0 && !page->next)
    {
      GTreeNode *node = g_tree_node_value (g_tree_node_first (cursors));
      const Register *reg = g_tree_node_value (node);

      if (reg->accepted)
        inf_dht_page_append (page, reg->key, reg->accepted,
                             reg->state.item ? reg->state.version : 0);
      g_tree_remove (cursors, reg->key);
      add_cursor (cursors, g_tree_node_next (node), prefix);
    }
  return page;
}
