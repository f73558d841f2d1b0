#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/dht/inf-dht.h"
#include "tests/discovery/link/link-fixture.h"

/* The driver, with real links, gossip and database files on loopback. */

typedef struct
{
  Node *node;
  char *dir;
  InfMembership *membership;
  InfGossip *gossip;
  InfDht *dht;
} Member;

typedef struct
{
  Member founder, other;
} Fixture;

static void
start_dht (Member *member)
{
  member->dht
      = inf_dht_new (member->node->links, member->gossip, member->membership, NULL, member->dir);
}

static void
stop_dht (Member *member)
{
  g_clear_pointer (&member->dht, inf_dht_stop);
}

/* Gossip needs the UDP port with the same number as the links' TCP port, which may be taken. */
static void
start_member (Member *member, InfMembership *founder)
{
  member->dir = g_dir_make_tmp ("infinity-dht-XXXXXX", NULL);
  do
    {
      g_clear_object (&member->gossip);
      g_clear_pointer (&member->membership, inf_membership_unref);
      g_clear_pointer (&member->node, node_free);
      member->node = node_new ();
      InfKeypair *keypair = member->node->keypair;
      g_autoptr (InfCertificate) certificate
          = founder ? inf_membership_issue (founder, inf_keypair_get_public_key (keypair), "elm",
                                            FALSE, g_get_real_time (), NULL)
                    : NULL;
      member->membership
          = founder ? inf_membership_join (keypair, inf_membership_get_grid (founder),
                                           certificate->bytes, NULL, g_get_real_time (), NULL)
                    : inf_membership_create_grid (keypair, NULL, "wood", "oak", NULL,
                                                  g_get_real_time (), NULL);
      member->gossip = inf_gossip_new (member->membership, inf_links_get_port (member->node->links),
                                       member->dir);
      inf_gossip_set_multicast (member->gossip, FALSE);
    }
  while (!inf_gossip_start (member->gossip, NULL));
  start_dht (member);
}

static void
clear_member (Member *member)
{
  if (!member->node)
    return;
  stop_dht (member);
  inf_gossip_stop (member->gossip);
  g_object_unref (member->gossip);
  node_free (member->node);
  inf_membership_unref (member->membership);
  inf_db_wait_closed ();
  g_assert_true (inf_tree_remove (member->dir, NULL));
  g_free (member->dir);
}

static void
set_up (Fixture *f, gconstpointer unused)
{
  start_member (&f->founder, NULL);
}

static void
tear_down (Fixture *f, gconstpointer unused)
{
  clear_member (&f->other);
  clear_member (&f->founder);
  settle_main_context ();
}

static guint
count_nodes (Member *member)
{
  InfDhtStats stats;

  inf_dht_get_stats (member->dht, &stats);
  return stats.n_nodes;
}

static void
join (Fixture *f)
{
  g_autofree char *address
      = g_strdup_printf ("127.0.0.1:%u", inf_gossip_get_port (f->founder.gossip));

  start_member (&f->other, f->founder.membership);
  g_assert_true (inf_gossip_add_address (f->other.gossip, address, NULL));
  wait_until (count_nodes (&f->founder) == 2 && count_nodes (&f->other) == 2);
}

static GAsyncResult *
take_result (Waiter *waiter)
{
  wait_until (waiter->result);
  return g_steal_pointer (&waiter->result);
}

/* Returns: the version */
static guint64
assert_entry (Waiter *waiter, const char *text)
{
  g_autoptr (GAsyncResult) result = take_result (waiter);
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;

  inf_dht_finish (result, &entry, &error);
  g_assert_no_error (error);
  assert_bytes (entry.value, text);
  return entry.version;
}

static void
assert_fails (Waiter *waiter, int code)
{
  g_autoptr (GAsyncResult) result = take_result (waiter);
  g_auto (InfDhtEntry) entry = { 0 };
  g_autoptr (GError) error = NULL;

  g_assert_false (inf_dht_finish (result, &entry, &error));
  g_assert_error (error, INF_ERROR, code);
}

static void
begin_put (Member *member, const char *text, Waiter *waiter)
{
  g_autoptr (GBytes) value = g_bytes_new (text, strlen (text));

  inf_dht_write_async (member->dht, &(InfDhtWrite){ "a", value }, on_result, waiter);
}

static guint64
put (Member *member, const char *text)
{
  Waiter waiter = { 0 };

  begin_put (member, text, &waiter);
  return assert_entry (&waiter, text);
}

static void
assert_value (Member *member, const char *text)
{
  Waiter waiter = { 0 };

  inf_dht_get_async (member->dht, "a", on_result, &waiter);
  assert_entry (&waiter, text);
}

static void
test_reopen (Fixture *f, gconstpointer unused)
{
  put (&f->founder, "1");
  /* All but the last stop while the database is being opened. */
  for (guint i = 0; i < 3; i++)
    {
      stop_dht (&f->founder);
      start_dht (&f->founder);
    }
  assert_value (&f->founder, "1");
}

static void
stop_with_pending_work (Member *member, guint64 version)
{
  Waiter get = { 0 }, write = { 0 }, watch = { 0 }, list = { 0 }, handover = { 0 };
  g_autoptr (GError) error = NULL;

  inf_dht_watch_async (member->dht, "a", version, NULL, on_result, &watch);
  inf_dht_get_async (member->dht, "a", on_result, &get);
  begin_put (member, "1", &write);
  inf_dht_list_async (member->dht, "", "", on_result, &list);
  inf_dht_hand_over_async (member->dht, FALSE, on_result, &handover);
  stop_dht (member);
  assert_fails (&watch, INF_ERROR_UNREACHABLE);
  assert_fails (&get, INF_ERROR_UNREACHABLE);
  assert_fails (&write, INF_ERROR_UNREACHABLE);
  g_autoptr (GAsyncResult) result = take_result (&list);
  g_assert_null (inf_dht_list_finish (result, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_UNREACHABLE);
  g_object_unref (take_result (&handover));
}

/* The state directory may be moved or deleted afterwards, without the main loop running again. */
static void
test_stop_while_opening (Fixture *f, gconstpointer unused)
{
  const InfGrid *grid = inf_membership_get_grid (f->founder.membership);
  g_autofree char *grid_id = inf_grid_id_to_text (&grid->id);
  g_autofree char *path = g_strdup_printf ("%s/dht-%.16s.db", f->founder.dir, grid_id);
  g_autofree char *wal = g_strconcat (path, "-wal", NULL);

  stop_dht (&f->founder);
  inf_db_wait_closed ();
  g_assert_true (g_file_test (path, G_FILE_TEST_EXISTS));
  g_assert_false (g_file_test (wal, G_FILE_TEST_EXISTS));
}

static void
test_stop_before_ready (Fixture *f, gconstpointer unused)
{
  stop_with_pending_work (&f->founder, 0);
  start_dht (&f->founder);
  put (&f->founder, "1");
}

static void
test_stop_with_pending_work (Fixture *f, gconstpointer unused)
{
  join (f);
  stop_with_pending_work (&f->other, put (&f->other, "1"));
  assert_value (&f->founder, "1");
}

static void
test_watch (Fixture *f, gconstpointer unused)
{
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  Waiter cancelled = { 0 }, watch = { 0 };

  join (f);
  guint64 version = put (&f->founder, "1");
  inf_dht_watch_async (f->other.dht, "a", version, cancellable, on_result, &cancelled);
  inf_dht_watch_async (f->other.dht, "a", version, NULL, on_result, &watch);
  assert_value (&f->other, "1");
  g_cancellable_cancel (cancellable);
  assert_fails (&cancelled, INF_ERROR_CANCELLED);
  inf_dht_watch_async (f->other.dht, "a", version, cancellable, on_result, &cancelled);
  assert_fails (&cancelled, INF_ERROR_CANCELLED);
  g_assert_null (watch.result);
  put (&f->founder, "2");
  assert_entry (&watch, "2");
}

static void
test_handover (Fixture *f, gconstpointer unused)
{
  Waiter waiter = { 0 };

  put (&f->founder, "1");
  join (f);
  inf_dht_hand_over_async (f->founder.dht, TRUE, on_result, &waiter);
  g_autoptr (GAsyncResult) result = take_result (&waiter);
  g_assert_cmpuint (inf_dht_hand_over_finish (result), ==, 0);
  stop_dht (&f->founder);
  assert_value (&f->other, "1");
}

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  g_test_add ("/dht/driver/reopen", Fixture, NULL, set_up, test_reopen, tear_down);
  g_test_add ("/dht/driver/stop-while-opening", Fixture, NULL, set_up, test_stop_while_opening,
              tear_down);
  g_test_add ("/dht/driver/stop-before-ready", Fixture, NULL, set_up, test_stop_before_ready,
              tear_down);
  g_test_add ("/dht/driver/stop-with-pending-work", Fixture, NULL, set_up,
              test_stop_with_pending_work, tear_down);
  g_test_add ("/dht/driver/watch", Fixture, NULL, set_up, test_watch, tear_down);
  g_test_add ("/dht/driver/handover", Fixture, NULL, set_up, test_handover, tear_down);
  return g_test_run ();
}
