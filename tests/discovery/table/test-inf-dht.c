#include "common/inf-base32.h"
#include "common/inf-db.h"
#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/identity/inf-owned-id.h"
#include "discovery/table/inf-dht-order-message.h"
#include "discovery/table/inf-dht.h"
#include "tests/discovery/link/link-fixture.h"

#include <string.h>

/* A founder that keeps the table alone, and a member that speaks to it by itself. */

typedef struct
{
  char *dir;
  Node *founder;
  Node *member;
  InfMembership *membership;
  InfGossip *gossip;
  InfDht *dht;
} Fixture;

static void
start_table (Fixture *fixture)
{
  fixture->gossip = inf_gossip_new (fixture->membership, 7848, fixture->dir);
  fixture->dht
      = inf_dht_new (fixture->founder->links, fixture->gossip, fixture->membership, fixture->dir);
}

static void
stop_table (Fixture *fixture)
{
  inf_dht_stop (fixture->dht);
  g_clear_object (&fixture->gossip);
}

static void
set_up (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  fixture->dir = g_dir_make_tmp ("infinity-table-XXXXXX", NULL);
  fixture->founder = node_new ();
  fixture->member = node_new ();
  fixture->membership = inf_membership_create_grid (fixture->founder->keypair, "wood", "oak", 0,
                                                    g_get_real_time (), &error);
  g_assert_no_error (error);
  start_table (fixture);
}

static void
tear_down (Fixture *fixture, gconstpointer unused)
{
  stop_table (fixture);
  node_free (fixture->founder);
  node_free (fixture->member);
  inf_membership_unref (fixture->membership);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

static gboolean
finish (Waiter *waiter, InfDhtEntry *ret, GError **error)
{
  wait_until (waiter->result);
  gboolean ok = inf_dht_finish (waiter->result, ret, error);
  g_clear_object (&waiter->result);
  return ok;
}

static guint64
put (Fixture *fixture, const char *key, const char *text, GError **error)
{
  g_autoptr (GBytes) value = g_bytes_new (text, strlen (text));
  g_auto (InfDhtEntry) entry = { 0 };
  Waiter waiter = { 0 };

  inf_dht_put_async (fixture->dht, key, value, 0, NULL, NULL, on_result, &waiter);
  return finish (&waiter, &entry, error) ? entry.version : 0;
}

/* Returns: (transfer full) (nullable): the text; "" for nothing */
static char *
get (Fixture *fixture, const char *key, GError **error)
{
  g_auto (InfDhtEntry) entry = { 0 };
  Waiter waiter = { 0 };

  inf_dht_get_async (fixture->dht, key, FALSE, NULL, on_result, &waiter);
  if (!finish (&waiter, &entry, error))
    return NULL;
  return entry.item.value ? g_strndup (g_bytes_get_data (entry.item.value, NULL),
                                       g_bytes_get_size (entry.item.value))
                          : g_strdup ("");
}

static void
test_what_was_put_survives_a_restart (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  g_assert_cmpuint (put (fixture, "user/a", "1", &error), >, 0);
  g_assert_no_error (error);
  stop_table (fixture);
  start_table (fixture);
  g_autofree char *text = get (fixture, "user/a", &error);
  g_assert_no_error (error);
  g_assert_cmpstr (text, ==, "1");
}

static void
test_a_condition_holds_or_nothing_changes (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;
  g_autoptr (GBytes) value = g_bytes_new ("2", 1);
  g_auto (InfDhtEntry) entry = { 0 };
  Waiter waiter = { 0 };
  guint64 version = put (fixture, "user/a", "1", &error), other = version + 1;

  inf_dht_put_async (fixture->dht, "user/a", value, 0, &other, NULL, on_result, &waiter);
  g_assert_false (finish (&waiter, &entry, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_EXISTS);
  g_clear_error (&error);
  inf_dht_put_async (fixture->dht, "user/a", value, 0, &version, NULL, on_result, &waiter);
  g_assert_true (finish (&waiter, &entry, &error));
  g_assert_cmpuint (entry.version, >, version);
}

static void
test_a_watch_ends_with_the_next_change (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;
  g_auto (InfDhtEntry) entry = { 0 };
  guint64 version = put (fixture, "user/a", "1", &error);
  Waiter waiter = { 0 };

  inf_dht_watch_async (fixture->dht, "user/a", version, NULL, on_result, &waiter);
  put (fixture, "user/b", "1", &error);
  g_assert_null (waiter.result);
  put (fixture, "user/a", "2", &error);
  g_assert_true (finish (&waiter, &entry, &error));
  g_assert_cmpuint (entry.version, >, version);
  assert_bytes (entry.item.value, "2");
}

static void
test_a_large_value_is_refused (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES + 1, 'x');

  put (fixture, "user/a", text, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_clear_error (&error);
  text[INF_DHT_VALUE_MAX_BYTES] = '\0';
  put (fixture, "user/a", text, &error);
  g_assert_no_error (error);
  g_autofree char *same = get (fixture, "user/a", &error);
  g_assert_cmpstr (same, ==, text);
}

/* What a member sends by itself, with whatever it likes in it */
static InfDhtResult
order (Fixture *fixture, const char *key, const InfKeypair *signer, const char *signed_key,
       GError **error)
{
  g_autoptr (GBytes) value = g_bytes_new ("1", 1);
  g_autoptr (GBytes) item = inf_dht_item_sign (signer, signed_key, value, 0, 0);
  const InfDhtOrder sent = { .action = INF_DHT_PUT, .key = (char *)key, .item = item };
  g_autoptr (GBytes) request = inf_dht_order_encode (&sent);
  InfDhtOutcome outcome;
  Waiter waiter = { 0 };

  inf_links_call_async (fixture->member->links, fixture->founder->endpoint, "table.order", request,
                        0, NULL, on_result, &waiter);
  wait_until (waiter.result);
  g_autoptr (GBytes) reply = inf_links_call_finish (fixture->member->links, waiter.result, error);
  g_object_unref (waiter.result);
  if (!reply)
    return INF_DHT_UNCLEAR;
  g_assert_true (inf_dht_outcome_decode (&outcome, reply, error));
  inf_dht_state_clear (&outcome.state);
  return outcome.result;
}

static void
test_a_member_writes_in_its_own_name_only (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;
  InfKeypair *founder = fixture->founder->keypair, *member = fixture->member->keypair;
  g_autofree char *founder_id = inf_peer_id_to_text (inf_keypair_get_peer_id (founder));
  g_autofree char *member_id = inf_peer_id_to_text (inf_keypair_get_peer_id (member));
  g_autofree char *founders = g_strdup_printf ("peer/%s/a", founder_id);
  g_autofree char *members = g_strdup_printf ("peer/%s/a", member_id);

  /* Once this is done, the table is ready for others too. */
  put (fixture, "user/a", "1", &error);
  g_assert_no_error (error);
  g_assert_cmpint (order (fixture, "user/a", member, "user/a", &error), ==, INF_DHT_DONE);
  g_assert_cmpint (order (fixture, members, member, members, &error), ==, INF_DHT_DONE);
  g_assert_no_error (error);

  order (fixture, founders, member, founders, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
  g_clear_error (&error);
  order (fixture, "user/a", founder, "user/a", &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
  g_clear_error (&error);
  order (fixture, "user/a", member, "user/b", &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
  g_clear_error (&error);
  order (fixture, "epoch/1", member, "epoch/1", &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static char *
make_job_key (InfKeypair *submitter)
{
  guint8 id[INF_OWNED_ID_SIZE_BYTES];

  inf_owned_id_generate (inf_keypair_get_peer_id (submitter), id);
  g_autofree char *text = inf_base32_encode (id, sizeof id);
  return g_strdup_printf ("job/%s/a", text);
}

static void
test_a_jobs_keys_are_its_submitters (Fixture *fixture, gconstpointer unused)
{
  InfKeypair *member = fixture->member->keypair;
  g_autoptr (InfKeypair) another = inf_keypair_generate ();
  g_autofree char *own = make_job_key (member), *others = make_job_key (another);
  g_autoptr (GError) error = NULL;

  put (fixture, "user/a", "1", NULL); /* by then the table is ready */
  g_assert_cmpint (order (fixture, own, member, own, NULL), ==, INF_DHT_DONE);
  order (fixture, others, member, others, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
}

static void
test_a_reader_checks_whose_key_it_is (void)
{
  g_autoptr (InfKeypair) owner = inf_keypair_generate ();
  g_autoptr (GBytes) value = g_bytes_new ("1", 1);
  g_autoptr (GBytes) made_up = inf_dht_item_sign (owner, "peer/another/a", value, 0, 0);
  g_autoptr (GError) error = NULL;
  InfDhtItem item;

  g_assert_false (inf_dht_item_open (&item, "peer/another/a", made_up, &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static GBytes *
count_puts (const char *key, const InfPeerId *writer, GBytes *kept, GBytes *offered, GError **error)
{
  gsize n = 1 + (kept ? g_bytes_get_size (kept) : 0);

  return g_bytes_new_take (g_strnfill (n, '|'), n);
}

static void
test_owners_merge_every_put (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GBytes) value = g_bytes_new ("1", 1);
  g_autoptr (GError) error = NULL;
  InfDhtEntry entry;
  Waiter waiters[5] = { 0 };

  inf_dht_set_merge (fixture->dht, "count/", count_puts);
  for (guint i = 0; i < G_N_ELEMENTS (waiters); i++)
    inf_dht_put_async (fixture->dht, "count/a", value, 0, NULL, NULL, on_result, &waiters[i]);
  for (guint i = 0; i < G_N_ELEMENTS (waiters); i++)
    g_assert_true (finish (&waiters[i], &entry, NULL));
  inf_dht_delete_async (fixture->dht, "count/a", NULL, NULL, on_result, &waiters[0]);
  finish (&waiters[0], &entry, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_DENIED);
  g_autofree char *text = get (fixture, "count/a", NULL);
  g_assert_cmpstr (text, ==, "|||||");
}

static void
test_a_member_has_a_quota (Fixture *fixture, gconstpointer unused)
{
  g_autofree char *text = g_strnfill (INF_DHT_VALUE_MAX_BYTES, 'x');
  g_autoptr (GError) error = NULL;
  guint n_tried = 0;

  while (!error && n_tried < 300)
    {
      g_autofree char *key = g_strdup_printf ("user/%u", n_tried++);
      put (fixture, key, text, &error);
    }
  g_assert_error (error, INF_ERROR, INF_ERROR_TOO_LARGE);
  g_assert_cmpuint (n_tried, ==, 256);
  g_clear_error (&error);
  put (fixture, "user/0", text, &error); /* what is replaced makes room */
  g_assert_no_error (error);
  g_autofree char *job_key = make_job_key (fixture->founder->keypair);
  put (fixture, job_key, text, &error); /* jobs have their own */
  g_assert_no_error (error);
  g_assert_cmpint (order (fixture, "user/a", fixture->member->keypair, "user/a", NULL), ==,
                   INF_DHT_DONE);
}

static InfDb *
open_store (Fixture *fixture)
{
  static const InfDbSchema schema
      = { .label = "table",
          .application_id = 0x496e6654,
          .sql
          = "CREATE TABLE rows (name TEXT PRIMARY KEY, row BLOB NOT NULL) STRICT, WITHOUT ROWID;" };
  g_autoptr (GDir) dir = g_dir_open (fixture->dir, 0, NULL);
  g_autoptr (GError) error = NULL;
  const char *name;

  while ((name = g_dir_read_name (dir)) && !g_str_has_suffix (name, ".db"))
    ;
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
  InfDb *db = inf_db_open (path, &schema, &error);
  g_assert_no_error (error);
  return db;
}

/* An owner can write into its own store what it likes. */
static void
forge (Fixture *fixture)
{
  g_autoptr (InfDb) db = open_store (fixture);
  g_autoptr (GError) error = NULL;
  g_auto (InfDbQuery) read
      = inf_db_query (db, &error, "SELECT row FROM rows WHERE name = 'key/user/a'");
  GBytes *stored;
  g_assert_true (inf_db_next (&read, INF_DB_INTO (stored)));
  gsize size;
  g_autofree char *row = g_bytes_unref_to_data (stored, &size);
  char *value = memmem (row, size, "true", 4);
  g_assert_nonnull (value);
  memcpy (value, "lies", 4);
  inf_db_query_clear (&read);

  g_assert_true (inf_db_execute (db, &error, "UPDATE rows SET row = ?1 WHERE name = 'key/user/a'",
                                 INF_DB_DATA (row, size)));
}

static void
test_a_forged_value_is_found_out (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  put (fixture, "user/a", "true", &error);
  stop_table (fixture);
  forge (fixture);
  start_table (fixture);
  g_assert_null (get (fixture, "user/a", &error));
  g_assert_error (error, INF_ERROR, INF_ERROR_CORRUPT);
}

static void
test_a_store_with_an_invalid_row_is_replaced (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GError) error = NULL;

  put (fixture, "user/a", "1", &error);
  stop_table (fixture);
  InfDb *db = open_store (fixture);
  g_assert_true (inf_db_run (db, "UPDATE rows SET row = x'ff' WHERE name = 'key/user/a'", NULL));
  inf_db_close (db);
  g_test_expect_message (NULL, G_LOG_LEVEL_WARNING, "*damaged file was moved*");
  start_table (fixture);
  put (fixture, "user/b", "2", &error);
  g_assert_no_error (error);
  g_test_assert_expected_messages ();
}

static void
test_stop_fails_pending_requests (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GBytes) value = g_bytes_new ("2", 1);
  g_autoptr (GError) error = NULL;
  InfDhtEntry entry;
  Waiter waiter = { 0 };

  put (fixture, "user/a", "1", NULL);
  inf_dht_put_async (fixture->dht, "user/a", value, 0, NULL, NULL, on_result, &waiter);
  stop_table (fixture);
  finish (&waiter, &entry, &error);
  g_assert_error (error, INF_ERROR, INF_ERROR_CANCELLED);
  start_table (fixture);
  g_assert_cmpuint (put (fixture, "user/a", "3", NULL), >, 0);
}

static gboolean has_merged;

static GBytes *
record_merge (const char *key, const InfPeerId *writer, GBytes *kept, GBytes *offered,
              GError **error)
{
  has_merged = TRUE;
  return g_bytes_ref (offered);
}

static void
test_stop_replies_to_operations_in_progress (Fixture *fixture, gconstpointer unused)
{
  g_autoptr (GBytes) value = g_bytes_new ("1", 1);
  g_autoptr (GError) error = NULL;
  InfDhtEntry entry;
  Waiter waiter = { 0 };

  inf_dht_set_merge (fixture->dht, "count/", record_merge);
  inf_dht_put_async (fixture->dht, "count/a", value, 0, NULL, NULL, on_result, &waiter);
  wait_until (has_merged);
  stop_table (fixture);
  /* Without a reply, the request would stay open until its timeout of 12 seconds. */
  while (g_main_context_iteration (NULL, FALSE))
    ;
  g_assert_nonnull (waiter.result);
  g_assert_false (finish (&waiter, &entry, &error));
  start_table (fixture);
  g_assert_cmpuint (put (fixture, "user/a", "3", NULL), >, 0);
}

#define ADD(path, func) g_test_add (path, Fixture, NULL, set_up, func, tear_down)

int
main (int argc, char **argv)
{
  g_test_init (&argc, &argv, NULL);
  ADD ("/table/restart", test_what_was_put_survives_a_restart);
  ADD ("/table/condition", test_a_condition_holds_or_nothing_changes);
  ADD ("/table/watch", test_a_watch_ends_with_the_next_change);
  ADD ("/table/large", test_a_large_value_is_refused);
  ADD ("/table/own-name", test_a_member_writes_in_its_own_name_only);
  ADD ("/table/job", test_a_jobs_keys_are_its_submitters);
  ADD ("/table/merge", test_owners_merge_every_put);
  ADD ("/table/quota", test_a_member_has_a_quota);
  g_test_add_func ("/table/whose-key", test_a_reader_checks_whose_key_it_is);
  ADD ("/table/invalid-row", test_a_store_with_an_invalid_row_is_replaced);
  ADD ("/table/forged", test_a_forged_value_is_found_out);
  ADD ("/table/stop", test_stop_fails_pending_requests);
  ADD ("/table/stop-in-progress", test_stop_replies_to_operations_in_progress);
  return g_test_run ();
}
