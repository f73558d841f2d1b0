#include "discovery/table/inf-dht-core.h"

/* Lists and forced epochs, among nodes whose messages arrive in order and whose disks take no time.
 * Node 0 is the founder. */

#define N_NODES 7
#define N_KEYS 3000

typedef struct
{
  InfDhtMember member;
  gboolean is_dead;
  InfDhtReplica *replica;
  InfDhtCore *core;
} Node;

typedef struct
{
  Node *from, *to;
  InfDhtTicket ticket;
  InfDhtReply reply;
} Answer;

static Node nodes[N_NODES];
static InfDhtEpoch epoch;
static GQueue answers;
static gint64 now_us = 1;

static Node *
node_of (const InfPeerId *id)
{
  return &nodes[id->bytes[1]];
}

static void
ask (const InfPeerId *owner, const InfDhtRequest *request, InfDhtTicket ticket, gpointer asker)
{
  Answer *answer = g_new (Answer, 1);

  *answer = (Answer){ node_of (owner), asker, ticket };
  if (!answer->from->is_dead)
    inf_dht_replica_answer (answer->from->replica, &answer->to->member.id, request, now_us,
                            &answer->reply);
  g_queue_push_tail (&answers, answer);
}

static gboolean
is_alive (const InfPeerId *peer, gpointer node)
{
  return !node_of (peer)->is_dead;
}

static void
fetch_epoch (const InfPeerId *peer, gpointer node)
{
}

static void
wake_at (gint64 time_us, gpointer node)
{
}

static guint64
save (const char *name, GBytes *row, gpointer node)
{
  return 0;
}

static void
on_changed (const char *key, gpointer node)
{
}

static void
pass_seconds (guint n_seconds)
{
  for (guint step = 0; step < 10 * n_seconds; step++, now_us += G_USEC_PER_SEC / 10)
    {
      for (guint i = 0; i < N_NODES; i++)
        if (!nodes[i].is_dead)
          inf_dht_core_wake (nodes[i].core, now_us);
      for (Answer *answer; (answer = g_queue_pop_head (&answers)); g_free (answer))
        {
          if (!answer->to->is_dead)
            inf_dht_core_take_reply (answer->to->core, answer->ticket, &answer->from->member.id,
                                     answer->from->is_dead ? NULL : &answer->reply, now_us);
          inf_dht_reply_clear (&answer->reply);
        }
    }
}

static void
adopt_epoch (void)
{
  for (guint i = 0; i < N_NODES; i++)
    if (!nodes[i].is_dead)
      inf_dht_core_adopt (nodes[i].core, &epoch, now_us);
  pass_seconds (3);
}

static void
choose_members (guint first, guint n_members)
{
  InfDhtMember members[N_NODES];

  for (guint i = 0; i < n_members; i++)
    members[i] = nodes[first + i].member;
  inf_dht_epoch_succeed (&epoch, members, n_members);
  adopt_epoch ();
}

/* Returns: (nullable): the first that lives */
static Node *
find_owner (const InfDhtEpoch *when, const char *key)
{
  InfDhtMember owners[INF_DHT_MAX_MEMBERS];
  guint n = inf_dht_owners_of_key (when, key, owners);

  for (guint i = 0; i < n; i++)
    if (!node_of (&owners[i].id)->is_dead)
      return node_of (&owners[i].id);
  return NULL;
}

static void
change_keys (InfDhtAction action, guint stride)
{
  for (guint i = 0; i < N_KEYS; i += stride)
    {
      g_auto (InfDhtOrder) order = { .action = action,
                                     .key = g_strdup_printf ("user/%04u", i),
                                     .item = g_bytes_new ("x", 1) };
      inf_dht_core_order (find_owner (&epoch, order.key)->core, &order, now_us, NULL, NULL);
    }
  pass_seconds (1);
}

static GArray *
list_reports (void)
{
  GArray *reports = g_array_new (FALSE, FALSE, sizeof (InfDhtReport));

  for (guint i = 0; i < N_NODES; i++)
    {
      InfDhtReport report = inf_dht_replica_make_report (nodes[i].replica);
      if (!nodes[i].is_dead)
        g_array_append_val (reports, report);
    }
  return reports;
}

static GHashTable *
list_keys (void)
{
  GHashTable *keys = g_hash_table_new_full (g_str_hash, g_str_equal, g_free, NULL);
  g_autoptr (GArray) reports = list_reports ();

  g_assert_true (inf_dht_reports_show_settled (&epoch, reports));
  for (char *next = g_strdup (""); next;)
    {
      g_autoptr (GPtrArray) pages
          = g_ptr_array_new_with_free_func ((GDestroyNotify)inf_dht_page_free);
      g_autofree char *after = next;

      for (guint i = 0; i < N_NODES; i++)
        if (!nodes[i].is_dead)
          g_ptr_array_add (pages, inf_dht_replica_list (nodes[i].replica, "user/", after));
      g_autoptr (InfDhtPage) page = inf_dht_page_merge (pages);
      for (guint i = 0; i < page->keys->len; i++)
        g_assert_true (
            g_hash_table_add (keys, g_strdup (g_array_index (page->keys, InfDhtListed, i).key)));
      next = g_strdup (page->next);
    }
  return keys;
}

static InfDhtRecovery
recover (void)
{
  g_autoptr (GArray) reports = list_reports ();
  InfDhtRecovery recovery;

  g_assert_true (inf_dht_reports_plan_recovery (&epoch, reports, &nodes[0].member.id, &recovery));
  epoch = recovery.epoch;
  adopt_epoch ();
  return recovery;
}

static void
test_a_list_outvotes_who_was_away (void)
{
  nodes[0].is_dead = TRUE;
  change_keys (INF_DHT_DELETE, 3);
  nodes[0].is_dead = FALSE;
  nodes[1].is_dead = TRUE;
  g_autoptr (GHashTable) keys = list_keys ();
  g_assert_cmpuint (g_hash_table_size (keys), ==, N_KEYS - N_KEYS / 3);
}

/* Former owners still have the deleted keys, and nobody remembers their deletion. */
static void
test_one_owner_is_enough (void)
{
  choose_members (0, N_NODES);
  change_keys (INF_DHT_DELETE, 2);
  pass_seconds (90);
  for (guint i = 3; i < N_NODES; i++)
    nodes[i].is_dead = TRUE;
  const InfDhtEpoch before = epoch;
  InfDhtRecovery recovery = recover ();
  g_assert_cmpuint (recovery.n_missing, ==, N_NODES - 3);
  g_assert_true (recovery.n_behind > 0 && recovery.n_lost > 0);

  g_autoptr (GHashTable) keys = list_keys ();
  for (guint i = 0; i < N_KEYS; i++)
    {
      g_autofree char *key = g_strdup_printf ("user/%04u", i);
      if (find_owner (&before, key))
        g_assert_cmpint (g_hash_table_contains (keys, key), ==, i % 2);
    }
}

static void
test_new_owners_die_before_they_take_over (void)
{
  for (guint i = 1; i < N_NODES; i++)
    nodes[i].is_dead = i != 2;
  choose_members (3, 3);
  g_assert_cmpuint (recover ().epoch.n_members, ==, 1);
  g_autoptr (GHashTable) keys = list_keys ();
  g_assert_cmpuint (g_hash_table_size (keys), ==, N_KEYS);
}

static void
test_only_owners_propose (void)
{
  guint n_granted = 0;

  choose_members (0, N_NODES);
  for (guint i = 0; i < N_NODES; i++)
    {
      const InfDhtRequest deletion = { .verb = INF_DHT_ACCEPT,
                                       .epoch = epoch.number,
                                       .key = (char *)"peer/other/a",
                                       .number = 1000000 + i };
      g_auto (InfDhtReply) reply = { 0 };

      inf_dht_replica_answer (find_owner (&epoch, deletion.key)->replica, &nodes[i].member.id,
                              &deletion, now_us, &reply);
      n_granted += reply.verdict == INF_DHT_GRANTED;
    }
  g_assert_cmpuint (n_granted, ==, INF_DHT_MAX_OWNERS);
}

/* Three nodes keep all keys when @test begins. */
static void
run_with_nodes (gconstpointer test)
{
  static const InfDhtPort port = { ask, is_alive, fetch_epoch, wake_at };

  for (guint8 i = 0; i < N_NODES; i++)
    {
      Node *node = &nodes[i];
      *node = (Node){ .member = { .id = { { 0, i } }, .store = 1 } };
      node->replica
          = inf_dht_replica_new (&node->member.id, &nodes[0].member.id, 1, save, on_changed, node);
      inf_dht_replica_start (node->replica, now_us);
      node->core = inf_dht_core_new (node->replica, &node->member.id, &port, node);
    }
  inf_dht_replica_begin (nodes[0].replica);
  inf_dht_epoch_init_first (&epoch, &nodes[0].member.id);
  choose_members (0, 3);
  change_keys (INF_DHT_PUT, 1);
  ((GTestFunc)test) ();
  for (guint i = 0; i < N_NODES; i++)
    {
      inf_dht_core_free (nodes[i].core);
      inf_dht_replica_free (nodes[i].replica);
    }
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add_data_func ("/dht/list/outvotes", test_a_list_outvotes_who_was_away, run_with_nodes);
  g_test_add_data_func ("/dht/recovery/one-owner", test_one_owner_is_enough, run_with_nodes);
  g_test_add_data_func ("/dht/recovery/mid-move", test_new_owners_die_before_they_take_over,
                        run_with_nodes);
  g_test_add_data_func ("/dht/only-owners-propose", test_only_owners_propose, run_with_nodes);
  return g_test_run ();
}
