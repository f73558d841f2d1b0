#include "discovery/registry/file-search/inf-search.h"
#include "discovery/registry/inf-election.h"
#include "discovery/registry/inf-registrar.h"
#include "discovery/registry/inf-registration.h"

/* Simulates a grid of the I/O-free registry modules, with network delay, packet loss and a
 * simulated clock. Gossip is idealized: every node sees the live nodes and detects failures
 * after 3 seconds. */

#define MS G_TIME_SPAN_MILLISECOND
#define S G_USEC_PER_SEC
#define STEP_US (10 * MS)
#define N_NODES 30
#define N_SHARED 40
#define NOTICE_US (3 * S)
#define CALL_TIMEOUT_US (4 * S)
#define SEED 7

typedef struct
{
  InfPeerInfo *info;
  InfResourceTable *table;
  InfElection *election;
  InfRegistrar *registrar;
  InfRegistration *registration;
  gboolean is_alive;
  guint side; /* the side of a network partition */
} Node;

typedef struct
{
  Node nodes[N_NODES];
  GQueue wire; /* Message */
  GRand *random;
  double loss;
  gint64 now_us;
  gint64 changed_us; /* the time of the last failure or partition */
  gint64 review_us;
} World;

/* An update or its reply. @n_registered is -1 for a failed call. */
typedef struct
{
  gint64 arrives_us;
  guint from, to;
  InfRegistryUpdate *update;
  gint64 n_registered;
} Message;

static gboolean
can_reach (const World *world, guint one, guint other)
{
  return world->nodes[one].is_alive && world->nodes[other].is_alive
         && world->nodes[one].side == world->nodes[other].side;
}

static guint
number_of (const InfPeerId *id)
{
  return id->bytes[0];
}

static gboolean
is_supernode (const Node *node)
{
  return node->info->supernode >= INF_SUPERNODE_ELECTED;
}

static World *
start (void)
{
  World *world = g_new0 (World, 1);

  world->random = g_rand_new_with_seed (SEED);
  world->now_us = 1000 * S;
  for (guint i = 0; i < N_NODES; i++)
    {
      Node *node = &world->nodes[i];
      node->is_alive = TRUE;
      node->info = inf_peer_info_new ();
      node->info->id.bytes[0] = (guint8)i;
      node->info->session = 1000 + i;
      node->info->supernode = INF_SUPERNODE_READY;
      node->table = inf_resource_table_new ();
      node->election = inf_election_new (&node->info->id);
      node->registrar = inf_registrar_new (node->table);
      node->registration = inf_registration_new (node->table, &node->info->id);
      for (guint j = 0; j < N_SHARED; j++)
        {
          const InfResource draft
              = { .peer = node->info->id, .id = { { (guint8)i, (guint8)j, 1 } } };
          g_autoptr (InfResource) resource = inf_resource_new (&draft);
          inf_resource_table_put (node->table, resource);
        }
    }
  return world;
}

static void
message_free (gpointer data)
{
  inf_record_unref (((Message *)data)->update);
  g_free (data);
}

static void
stop (World *world)
{
  for (guint i = 0; i < N_NODES; i++)
    {
      Node *node = &world->nodes[i];
      inf_registration_free (node->registration);
      inf_registrar_free (node->registrar);
      inf_election_free (node->election);
      inf_resource_table_free (node->table);
      inf_peer_info_unref (node->info);
    }
  g_queue_clear_full (&world->wire, message_free);
  g_rand_free (world->random);
  g_free (world);
}

G_DEFINE_AUTOPTR_CLEANUP_FUNC (World, stop)

/* Updates the gossip record that @viewer has of @other. */
static void
see (World *world, guint viewer, guint other)
{
  Node *node = &world->nodes[viewer];
  const InfPeerId *id = &world->nodes[other].info->id;

  if (can_reach (world, viewer, other))
    {
      g_autoptr (InfPeerInfo) info = inf_peer_info_copy (world->nodes[other].info);
      info->rtt_us = 300 + 1000 * (guint)ABS ((int)viewer - (int)other);
      inf_election_update_member (node->election, info);
    }
  else if (world->now_us >= world->changed_us + NOTICE_US)
    {
      inf_election_remove_member (node->election, id);
      inf_registrar_remove_member (node->registrar, id);
    }
}

static void
review (World *world, guint number)
{
  Node *node = &world->nodes[number];

  for (guint i = 0; i < N_NODES; i++)
    see (world, number, i);
  node->info->supernode
      = inf_election_decide (node->election, INF_SUPERNODE_MODE_AUTO, world->now_us);
  inf_registrar_expire (node->registrar, world->now_us - INF_REGISTRAR_TIMEOUT_US);
  inf_registration_set_supernode (
      node->registration,
      is_supernode (node) ? NULL : inf_election_choose (node->election, world->now_us),
      world->now_us);
}

static void
post (World *world, guint from, guint to, gint64 delay_us, const Message *content)
{
  Message *message = g_memdup2 (content, sizeof *content);

  message->from = from;
  message->to = to;
  message->arrives_us = world->now_us + delay_us;
  g_queue_push_tail (&world->wire, message);
}

static void
send_update (World *world, guint number)
{
  Message message = { 0 };
  InfPeerId to;

  while ((message.update
          = inf_registration_next (world->nodes[number].registration, world->now_us, &to)))
    post (world, number, number_of (&to), g_rand_int_range (world->random, 1, 30) * MS, &message);
}

static void
handle_update (World *world, const Message *message)
{
  Node *node = &world->nodes[message->to];
  const InfPeerId *from = &world->nodes[message->from].info->id;
  Message reply = { .n_registered = -1 };
  guint n_registered;

  if (!can_reach (world, message->from, message->to))
    {
      post (world, message->to, message->from, CALL_TIMEOUT_US, &reply);
      return;
    }
  if (is_supernode (node)
      && inf_registrar_apply_update (node->registrar, from, message->update, world->now_us,
                                     &n_registered, NULL))
    reply.n_registered = n_registered;
  post (world, message->to, message->from, 5 * MS, &reply);
}

static void
handle_reply (World *world, const Message *message)
{
  Node *node = &world->nodes[message->to];
  const InfPeerId *from = &world->nodes[message->from].info->id;

  if (!inf_registration_handle_reply (node->registration, from, message->n_registered,
                                      world->now_us))
    inf_election_penalize (node->election, from, world->now_us);
}

static void
step (World *world)
{
  world->now_us += STEP_US;
  for (guint n = world->wire.length; n > 0; n--)
    {
      Message *message = g_queue_pop_head (&world->wire);
      if (message->arrives_us > world->now_us)
        {
          g_queue_push_tail (&world->wire, message);
          continue;
        }
      (message->update ? handle_update : handle_reply) (world, message);
      message_free (message);
    }
  gboolean is_review = world->now_us >= world->review_us;
  if (is_review)
    world->review_us = world->now_us + 200 * MS;
  for (guint i = 0; i < N_NODES; i++)
    if (world->nodes[i].is_alive)
      {
        if (is_review)
          review (world, i);
        send_update (world, i);
      }
}

/* Returns whether the grid has converged: each partition has at least two supernodes, every live
 * node is registered in its partition, and no unreachable node is registered. */
static gboolean
has_converged (const World *world)
{
  guint n_supernodes[2] = { 0 };

  for (guint i = 0; i < N_NODES; i++)
    {
      const InfPeerId *id = &world->nodes[i].info->id;
      gboolean is_registered = !world->nodes[i].is_alive;
      n_supernodes[world->nodes[i].side]
          += world->nodes[i].is_alive && is_supernode (&world->nodes[i]);
      for (guint j = 0; j < N_NODES; j++)
        {
          const Node *node = &world->nodes[j];
          guint n_registered = inf_resource_table_count (node->table, id);
          if (node->is_alive && n_registered > 0 && !can_reach (world, i, j))
            return FALSE;
          is_registered
              |= is_supernode (node) && can_reach (world, i, j) && n_registered == N_SHARED;
        }
      if (!is_registered)
        return FALSE;
    }
  return n_supernodes[0] >= 2 && n_supernodes[1] != 1;
}

static void
await_convergence (World *world, guint within_s)
{
  const gint64 end_us = world->now_us + within_s * S;

  do
    step (world);
  while (!has_converged (world) && world->now_us < end_us);
  g_assert_true (has_converged (world));
}

static void
kill_node (World *world, guint number)
{
  world->nodes[number].is_alive = FALSE;
  world->changed_us = world->now_us;
}

static gboolean
is_lost (World *world)
{
  return g_rand_double (world->random) < world->loss;
}

/* Delivers a query from @from to @to and its response, unless one of them is lost. */
static void
query (World *world, InfSearch *search, guint from, guint to, const char *const *terms)
{
  const InfPeerId *sender = &world->nodes[from].info->id;
  gboolean has_more;

  if (!can_reach (world, from, to) || is_lost (world) || is_lost (world))
    return;
  g_autoptr (GPtrArray) found
      = inf_registrar_find (world->nodes[to].registrar, sender, terms, world->now_us, &has_more);
  if (found)
    inf_search_handle_response (search, &world->nodes[to].info->id, found, has_more);
}

/* Returns whether @from finds a file of @owner. Responses arrive within one step. */
static gboolean
finds (World *world, guint from, guint owner)
{
  const InfObjectId id = { { (guint8)owner, 3, 1 } };
  g_autofree char *hash = inf_sha256_to_hex (id.bytes);
  const char *terms[] = { hash, NULL };
  g_autoptr (InfSearch) search = inf_search_new (terms);
  g_autoptr (GArray) to = g_array_new (FALSE, FALSE, sizeof (InfPeerId));
  gboolean is_multicast, has_more;

  for (guint is_one = 0; is_one < 2; is_one++)
    {
      g_autoptr (GPtrArray) peers = inf_election_list (world->nodes[from].election, is_one);
      for (guint i = 0; i < peers->len; i++)
        inf_search_add_peer (search, &((const InfPeerInfo *)peers->pdata[i])->id, is_one, TRUE);
    }
  while (inf_search_advance (search, world->now_us, to, &is_multicast))
    {
      for (guint i = 0; i < N_NODES && is_multicast; i++)
        if (i != from && is_supernode (&world->nodes[i]))
          query (world, search, from, i, terms);
      for (guint i = 0; i < to->len; i++)
        query (world, search, from, number_of (&g_array_index (to, InfPeerId, i)), terms);
      g_array_set_size (to, 0);
      step (world);
    }
  g_autoptr (GPtrArray) found = inf_search_get_found (search, &has_more);
  return found->len == 1;
}

static guint
find_supernode (const World *world)
{
  for (guint i = 0; i < N_NODES; i++)
    if (world->nodes[i].is_alive && is_supernode (&world->nodes[i]))
      return i;
  g_assert_not_reached ();
}

static void
test_deaths (void)
{
  g_autoptr (World) world = start ();

  await_convergence (world, 5);
  /* Kill an ordinary node, then one supernode, then both supernodes at once. */
  kill_node (world, N_NODES - 1);
  await_convergence (world, 5);
  kill_node (world, find_supernode (world));
  await_convergence (world, 10);
  kill_node (world, find_supernode (world));
  kill_node (world, find_supernode (world));
  await_convergence (world, 10);
  g_assert_true (finds (world, N_NODES - 2, 10));
  g_assert_false (finds (world, N_NODES - 2, N_NODES - 1));
}

static void
test_split (void)
{
  g_autoptr (World) world = start ();

  await_convergence (world, 5);
  for (guint i = 0; i < N_NODES / 2; i++)
    world->nodes[i].side = 1;
  world->changed_us = world->now_us;
  await_convergence (world, 10);
  g_assert_true (finds (world, 3, 12));
  g_assert_false (finds (world, 3, 20));
  for (guint i = 0; i < N_NODES; i++)
    world->nodes[i].side = 0;
  /* Give gossip time to merge the partitions. */
  for (guint i = 0; i < S / STEP_US; i++)
    step (world);
  await_convergence (world, 10);
  g_assert_true (finds (world, 3, 20));
  g_assert_true (finds (world, 20, 3));
}

/* 20% of the datagrams are lost in each direction. */
static void
test_loss (void)
{
  g_autoptr (World) world = start ();
  guint n_found = 0;

  await_convergence (world, 5);
  world->loss = 0.2;
  for (guint i = 0; i < 200; i++)
    n_found += finds (world, i % N_NODES, (i + 7) % N_NODES);
  g_assert_cmpuint (n_found, >=, 195);
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_func ("/registry-grid/deaths", test_deaths);
  g_test_add_func ("/registry-grid/split", test_split);
  g_test_add_func ("/registry-grid/loss", test_loss);
  return g_test_run ();
}
