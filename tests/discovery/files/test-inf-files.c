#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-files.h"
#include "discovery/files/inf-pack-codec.h"
#include "discovery/files/inf-pack-download.h"
#include "discovery/files/inf-store-pins.h"
#include "tests/discovery/link/link-fixture.h"

#include <fcntl.h>
#include <glib-unix.h>
#include <glib/gstdio.h>
#include <string.h>
#include <unistd.h>

/* One node has objects, or claims to, and the other fetches them. Both run in one process and
 * use a real link. */
typedef struct
{
  char *dir;
  Node *sender;
  Node *receiver;
  InfStore *sender_store;
  InfStore *receiver_store;
  InfFiles *files;
  GPtrArray *requests; /* of InfLinkIncoming: requests to the fake sender */
} Fixture;

static InfStore *
make_store (Fixture *fixture, const char *name)
{
  g_autofree char *path = g_build_filename (fixture->dir, name, NULL);
  g_autoptr (GError) error = NULL;
  InfStore *store = inf_store_new (path, &error);

  g_assert_no_error (error);
  return store;
}

static gboolean
share_nothing (const InfObjectId *id, gpointer user_data)
{
  return FALSE;
}

static void
set_up (Fixture *fixture, gconstpointer data)
{
  fixture->dir = g_dir_make_tmp ("infinity-files-XXXXXX", NULL);
  fixture->sender = node_new ();
  fixture->receiver = node_new ();
  fixture->sender_store = make_store (fixture, "sender");
  fixture->receiver_store = make_store (fixture, "receiver");
  fixture->files = inf_files_new (fixture->receiver->links, fixture->receiver_store,
                                  &(InfFilesConfig){ .is_shared = share_nothing });
  fixture->requests = g_ptr_array_new ();
}

static gboolean
has_temporary_files (Fixture *fixture)
{
  g_autofree char *path = g_build_filename (fixture->dir, "receiver", "tmp", NULL);
  g_autoptr (GDir) dir = g_dir_open (path, 0, NULL);

  return g_dir_read_name (dir) != NULL;
}

/* A download that was cancelled deletes its file in its own thread. */
static void
assert_nothing_is_left (Fixture *fixture)
{
  gint64 deadline_us = g_get_monotonic_time () + 20 * G_TIME_SPAN_SECOND;

  while (has_temporary_files (fixture) && g_get_monotonic_time () < deadline_us)
    {
      settle_main_context ();
      g_usleep (1000);
    }
  g_assert_false (has_temporary_files (fixture));
}

static void
tear_down (Fixture *fixture, gconstpointer data)
{
  inf_links_stop (fixture->receiver->links);
  inf_links_stop (fixture->sender->links);
  settle_main_context ();
  assert_nothing_is_left (fixture);
  unref_and_wait (fixture->files);
  node_free (fixture->receiver);
  node_free (fixture->sender);
  inf_store_unref (fixture->sender_store);
  inf_store_unref (fixture->receiver_store);
  g_ptr_array_unref (fixture->requests);
  g_assert_true (inf_tree_remove (fixture->dir, NULL));
  g_free (fixture->dir);
}

/* Runs the real service on the sender. */
static InfFiles *
serve (Fixture *fixture)
{
  return inf_files_new (fixture->sender->links, fixture->sender_store, NULL);
}

static void
hold_request (InfLinkIncoming *incoming, gpointer user_data)
{
  g_ptr_array_add (((Fixture *)user_data)->requests, incoming);
}

static void
serve_manually (Fixture *fixture)
{
  inf_links_add_service (fixture->sender->links, INF_SERVICE_PACK, hold_request, fixture, NULL);
}

static void
reply_with_fd (Fixture *fixture, guint number, int fd)
{
  InfSplice splice = { .in_fd = fd, .out_fd = -1 };

  g_object_unref (inf_link_incoming_accept (fixture->requests->pdata[number], &splice));
}

static gboolean
write_pipe (gpointer fd, const void *data, gsize size_bytes, GError **error)
{
  return write (*(int *)fd, data, size_bytes) == (gssize)size_bytes;
}

static void
reply_with (Fixture *fixture, guint number, const char *content)
{
  int fds[2];
  g_autoptr (InfPackWriter) writer = inf_pack_writer_new (write_pipe, &fds[1]);

  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_assert_true (inf_pack_writer_write (writer, content, strlen (content), NULL));
  g_assert_true (inf_pack_writer_write (writer, NULL, 0, NULL));
  close (fds[1]);
  reply_with_fd (fixture, number, fds[0]);
}

static InfObjectId
id_of (const char *content)
{
  g_autoptr (InfSha256) hash = inf_sha256_new ();
  InfObjectId id;

  inf_sha256_update (hash, content, strlen (content));
  inf_sha256_finish (hash, id.bytes);
  return id;
}

static InfObjectId
add_to_sender (Fixture *fixture, const char *content, gsize size)
{
  g_autofree char *path = g_build_filename (fixture->dir, "input", NULL);
  g_autoptr (GError) error = NULL;
  InfObjectId id;

  /* Unlink first, because replacing a file waits for the disk. */
  g_unlink (path);
  g_assert_true (g_file_set_contents (path, content, (gssize)size, NULL));
  inf_store_add_file (fixture->sender_store, path, NULL, &id, NULL, &error);
  g_assert_no_error (error);
  return id;
}

static void
begin (Fixture *fixture, const InfObjectId *id, guint64 size, GCancellable *cancellable,
       GAsyncResult **ret_result)
{
  const InfObject object = { *id, size };

  inf_files_fetch_async (fixture->files, fixture->sender->id, &object, 1, cancellable, NULL, NULL,
                         on_result, ret_result);
}

static gboolean
end (Fixture *fixture, GAsyncResult **result, GError **error)
{
  wait_until (*result);
  return inf_files_fetch_finish (fixture->files, *result, error);
}

static void
assert_fetch_fails (Fixture *fixture, GAsyncResult **result, const InfObjectId *id, InfError code)
{
  g_autoptr (GError) error = NULL;

  g_assert_false (end (fixture, result, &error));
  g_assert_error (error, INF_ERROR, (int)code);
  g_assert_false (inf_store_has (fixture->receiver_store, id));
}

static void
test_an_object_arrives_whole (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  gsize size = 3 * 1024 * 1024 + 7;
  g_autofree char *content = g_malloc (size);
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  for (gsize i = 0; i < size; i++)
    content[i] = (char)(i * 31 >> 3);
  InfObjectId id = add_to_sender (fixture, content, size);
  begin (fixture, &id, size, NULL, &result);
  g_assert_true (end (fixture, &result, &error));
  g_assert_no_error (error);
  g_autofree char *path = inf_store_get_path (fixture->receiver_store, &id);
  g_autofree char *arrived = NULL;
  gsize arrived_size;
  g_assert_true (g_file_get_contents (path, &arrived, &arrived_size, NULL));
  g_assert_cmpmem (arrived, arrived_size, content, size);
}

static void
test_an_empty_object_arrives (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  InfObjectId id = add_to_sender (fixture, "", 0);
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  begin (fixture, &id, 0, NULL, &result);
  g_assert_true (end (fixture, &result, &error));
  g_assert_no_error (error);
  g_assert_true (inf_store_has (fixture->receiver_store, &id));
}

static gboolean
fetch_for_client (Fixture *fixture, const InfObject *object)
{
  const InfPeerId *client = fixture->sender->id;
  g_autoptr (InfFiles) files = inf_files_ref_for_peer (fixture->files, client);
  g_autoptr (GAsyncResult) result = NULL;

  inf_files_fetch_async (files, client, object, 1, NULL, NULL, NULL, on_result, &result);
  wait_until (result);
  return inf_files_fetch_finish (files, result, NULL);
}

static void
test_hash_alone_grants_no_access (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  const gsize sizes[] = { 100, 5 << 20 };

  for (guint i = 0; i < G_N_ELEMENTS (sizes); i++)
    {
      g_autoptr (GBytes) secret = g_bytes_new_take (g_strnfill (sizes[i], 's'), sizes[i]);
      InfObject object = { .size_bytes = sizes[i] };

      g_assert_true (inf_store_add_bytes (fixture->receiver_store, secret, &object.id, NULL));
      g_assert_false (fetch_for_client (fixture, &object));
      add_to_sender (fixture, g_bytes_get_data (secret, NULL), sizes[i]);
      g_assert_true (fetch_for_client (fixture, &object));
    }
}

static void
test_overlapping_jobs_upload_once (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  g_autoptr (InfFiles) of_first_job = inf_files_ref_for_peer (fixture->files, fixture->sender->id);
  const gsize sizes[] = { 100, 5 << 20 };

  for (guint i = 0; i < G_N_ELEMENTS (sizes); i++)
    {
      g_autofree char *input = g_strnfill (sizes[i], 'i');
      const InfObject object = { add_to_sender (fixture, input, sizes[i]), sizes[i] };

      g_assert_true (fetch_for_client (fixture, &object));
      inf_store_unpin (fixture->sender_store, &object.id);
      g_assert_true (fetch_for_client (fixture, &object));
      g_assert_false (fetch_for_client (fixture, &(InfObject){ object.id, 1 }));
    }
}

static void
test_reports_missing_object (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  InfObjectId id = id_of ("nobody has this");
  g_autoptr (GAsyncResult) result = NULL;

  begin (fixture, &id, 15, NULL, &result);
  assert_fetch_fails (fixture, &result, &id, INF_ERROR_NOT_FOUND);
}

static void
test_discards_wrong_content (Fixture *fixture, gconstpointer data)
{
  static const char *const sent[] = { "oranges", "apple", "", "more apples" };

  serve_manually (fixture);
  for (guint i = 0; i < G_N_ELEMENTS (sent); i++)
    {
      InfObjectId id = id_of ("apples");
      g_autoptr (GAsyncResult) result = NULL;

      begin (fixture, &id, strlen ("apples"), NULL, &result);
      wait_until (fixture->requests->len == i + 1);
      reply_with (fixture, i, sent[i]);
      assert_fetch_fails (fixture, &result, &id,
                          strlen (sent[i]) < strlen ("apples") ? INF_ERROR_NOT_FOUND
                                                               : INF_ERROR_CORRUPT);
    }
}

static void
test_a_corrupt_object_names_its_sender (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autofree char *sender
      = inf_peer_id_to_short (inf_keypair_get_peer_id (fixture->sender->keypair));
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;

  serve_manually (fixture);
  begin (fixture, &id, 6, NULL, &result);
  wait_until (fixture->requests->len == 1);
  reply_with (fixture, 0, "orange");
  g_assert_false (end (fixture, &result, &error));
  g_assert_nonnull (strstr (error->message, sender));
}

static void
test_checks_disk_space_first (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GAsyncResult) beyond_all_files = NULL;

  serve_manually (fixture);
  begin (fixture, &id, G_MAXINT64 / 2, NULL, &result);
  assert_fetch_fails (fixture, &result, &id, INF_ERROR_TOO_LARGE);
  begin (fixture, &id, G_MAXUINT64, NULL, &beyond_all_files);
  assert_fetch_fails (fixture, &beyond_all_files, &id, INF_ERROR_TOO_LARGE);
  g_assert_cmpuint (fixture->requests->len, ==, 0);
}

static void
test_disconnects_endless_sender (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GAsyncResult) result = NULL;

  serve_manually (fixture);
  begin (fixture, &id, strlen ("apples"), NULL, &result);
  wait_until (fixture->requests->len == 1);
  reply_with_fd (fixture, 0, open ("/dev/zero", O_RDONLY | O_CLOEXEC));
  assert_fetch_fails (fixture, &result, &id, INF_ERROR_CORRUPT);
}

/* The sender has not verified the object since it started. */
static void
test_corrupt_object_is_sent_only_once (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = add_to_sender (fixture, "apples", 6);
  g_autofree char *path = inf_store_get_path (fixture->sender_store, &id);
  g_autoptr (GAsyncResult) first = NULL;
  g_autoptr (GAsyncResult) second = NULL;

  g_assert_cmpint (g_unlink (path), ==, 0);
  g_assert_true (g_file_set_contents (path, "orange", 6, NULL));
  inf_store_unref (fixture->sender_store);
  fixture->sender_store = make_store (fixture, "sender");
  g_autoptr (InfFiles) served = serve (fixture);
  begin (fixture, &id, 6, NULL, &first);
  assert_fetch_fails (fixture, &first, &id, INF_ERROR_CORRUPT);
  wait_until (!inf_store_has (fixture->sender_store, &id));
  begin (fixture, &id, 6, NULL, &second);
  assert_fetch_fails (fixture, &second, &id, INF_ERROR_NOT_FOUND);
}

static void
test_reports_interrupted_transfer (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GAsyncResult) result = NULL;

  serve_manually (fixture);
  begin (fixture, &id, 6, NULL, &result);
  wait_until (fixture->requests->len == 1);
  reply_with_fd (fixture, 0, open ("/dev/null", O_RDONLY | O_CLOEXEC));
  assert_fetch_fails (fixture, &result, &id, INF_ERROR_UNREACHABLE);
}

/* Covers more objects than fit in one request, a duplicate, and an object that the sender lacks. */
static void
test_many_objects_come_in_few_requests (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  g_autoptr (GArray) objects = g_array_new (FALSE, FALSE, sizeof (InfObject));
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GAsyncResult) lacking = NULL;
  g_autoptr (GError) error = NULL;

  for (guint i = 0; i < 1200; i++)
    {
      g_autofree char *content = g_strdup_printf ("object %04u", i % 1199);
      InfObject object = { add_to_sender (fixture, content, strlen (content)), strlen (content) };
      g_array_append_val (objects, object);
    }
  inf_files_fetch_async (fixture->files, fixture->sender->id, (const InfObject *)objects->data,
                         objects->len, NULL, NULL, NULL, on_result, &result);
  g_assert_true (end (fixture, &result, &error));
  g_assert_no_error (error);
  for (guint i = 0; i < objects->len; i++)
    g_assert_true (
        inf_store_has (fixture->receiver_store, &g_array_index (objects, InfObject, i).id));

  InfObject more[] = { { add_to_sender (fixture, "one", 3), 3 }, { id_of ("none"), 4 } };
  inf_files_fetch_async (fixture->files, fixture->sender->id, more, 2, NULL, NULL, NULL, on_result,
                         &lacking);
  assert_fetch_fails (fixture, &lacking, &more[1].id, INF_ERROR_NOT_FOUND);
}

/* A sparse 1 GiB file stays sparse on the receiver. */
static void
test_holes_stay_holes (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  g_autofree char *path = g_build_filename (fixture->dir, "sparse", NULL);
  int fd = open (path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
  InfObject object = { .size_bytes = 1 << 30 };
  g_autoptr (GAsyncResult) result = NULL;
  g_autoptr (GError) error = NULL;
  struct stat info;

  g_assert_cmpint (pwrite (fd, "begin", 5, 0), ==, 5);
  g_assert_cmpint (pwrite (fd, "middle", 6, 500 << 20), ==, 6);
  g_assert_cmpint (ftruncate (fd, 1 << 30), ==, 0);
  close (fd);
  g_assert_true (inf_store_add_file (fixture->sender_store, path, NULL, &object.id, NULL, &error));
  inf_files_fetch_async (fixture->files, fixture->sender->id, &object, 1, NULL, NULL, NULL,
                         on_result, &result);
  g_assert_true (end (fixture, &result, &error));
  g_autofree char *arrived = inf_store_get_path (fixture->receiver_store, &object.id);
  g_assert_cmpint (stat (arrived, &info), ==, 0);
  g_assert_cmpint (info.st_size, ==, 1 << 30);
  g_assert_cmpint (info.st_blocks * 512, <, 1 << 20);
}

static void
test_fetches_share_a_transfer (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GAsyncResult) first = NULL;
  g_autoptr (GAsyncResult) second = NULL;
  g_autoptr (GError) error = NULL;

  serve_manually (fixture);
  begin (fixture, &id, 6, NULL, &first);
  begin (fixture, &id, 6, NULL, &second);
  wait_until (fixture->requests->len == 1);
  reply_with (fixture, 0, "apples");
  g_assert_true (end (fixture, &first, &error));
  g_assert_true (end (fixture, &second, &error));
  g_assert_no_error (error);
  settle_main_context ();
  g_assert_cmpuint (fixture->requests->len, ==, 1);
}

static void
test_cancel_does_not_affect_other_fetch (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) first = NULL;
  g_autoptr (GAsyncResult) second = NULL;
  g_autoptr (GError) error = NULL;

  serve_manually (fixture);
  begin (fixture, &id, 6, cancellable, &first);
  begin (fixture, &id, 6, NULL, &second);
  wait_until (fixture->requests->len == 1);
  g_cancellable_cancel (cancellable);
  assert_fetch_fails (fixture, &first, &id, INF_ERROR_CANCELLED);
  reply_with (fixture, 0, "apples");
  g_assert_true (end (fixture, &second, &error));
  g_assert_no_error (error);
}

static void
test_fetch_after_cancel_restarts (Fixture *fixture, gconstpointer data)
{
  InfObjectId id = id_of ("apples");
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) first = NULL;
  g_autoptr (GAsyncResult) second = NULL;
  g_autoptr (GError) error = NULL;
  int fds[2];

  serve_manually (fixture);
  begin (fixture, &id, 6, cancellable, &first);
  wait_until (fixture->requests->len == 1);
  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  reply_with_fd (fixture, 0, fds[0]);
  g_cancellable_cancel (cancellable);
  assert_fetch_fails (fixture, &first, &id, INF_ERROR_CANCELLED);
  begin (fixture, &id, 6, NULL, &second);
  wait_until (fixture->requests->len == 2);
  reply_with (fixture, 1, "apples");
  g_assert_true (end (fixture, &second, &error));
  g_assert_no_error (error);
  close (fds[1]);
}

/* Zeros after a frame header are empty blocks. */
static void
test_disconnects_sender_of_padding (Fixture *fixture, gconstpointer data)
{
  const guint8 pack[4096] = { 0x28, 0xb5, 0x2f, 0xfd };
  InfObjectId id = id_of ("apples");
  g_autoptr (GAsyncResult) result = NULL;
  int fds[2];

  serve_manually (fixture);
  begin (fixture, &id, 6, NULL, &result);
  wait_until (fixture->requests->len == 1);
  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  g_assert_true (write_pipe (&fds[1], pack, sizeof pack, NULL));
  reply_with_fd (fixture, 0, fds[0]);
  assert_fetch_fails (fixture, &result, &id, INF_ERROR_CORRUPT);
  close (fds[1]);
}

static void
test_each_object_needs_a_grant (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = inf_files_new (fixture->sender->links, fixture->sender_store,
                                               &(InfFilesConfig){ .is_shared = share_nothing });
  const InfObject objects[]
      = { { add_to_sender (fixture, "open", 4), 4 }, { add_to_sender (fixture, "secret", 6), 6 } };
  InfStorePins *pins = inf_store_pins_new (fixture->sender_store);
  g_autoptr (GAsyncResult) result = NULL;

  inf_store_pins_add (pins, &objects[0].id);
  inf_store_pins_grant (pins, fixture->receiver->id);
  inf_files_fetch_async (fixture->files, fixture->sender->id, objects, 2, NULL, NULL, NULL,
                         on_result, &result);
  assert_fetch_fails (fixture, &result, &objects[1].id, INF_ERROR_NOT_FOUND);
  g_assert_true (fetch_for_client (fixture, &objects[0]));
  inf_store_pins_abandon (pins);
}

static void
test_many_fetches_take_turns (Fixture *fixture, gconstpointer data)
{
  g_autoptr (InfFiles) served = serve (fixture);
  GAsyncResult *results[200] = { 0 };

  for (guint i = 0; i < G_N_ELEMENTS (results); i++)
    {
      InfObjectId id = add_to_sender (fixture, (const char *)&i, sizeof i);
      begin (fixture, &id, sizeof i, NULL, &results[i]);
    }
  for (guint i = 0; i < G_N_ELEMENTS (results); i++)
    {
      g_assert_true (end (fixture, &results[i], NULL));
      g_object_unref (results[i]);
    }
}

typedef struct
{
  InfPackDownload *download;
  GError *error;
} Outcome;

static void
on_pack_ended (gpointer user_data, const GError *error)
{
  Outcome *outcome = user_data;

  outcome->error = error ? g_error_copy (error) : NULL;
  g_clear_pointer (&outcome->download, inf_pack_download_free);
}

/* Lets the sender stall for @stall_us. @spare: (nullable): a second source */
static GError *
fetch_from_stalled (Fixture *fixture, gint64 stall_us, const InfPeerId *spare)
{
  const InfObject object = { add_to_sender (fixture, "apples", 6), 6 };
  g_autoptr (GArray) objects
      = g_array_append_vals (g_array_new (FALSE, FALSE, sizeof object), &object, 1);
  Outcome outcome = { 0 };
  int fds[2];

  serve_manually (fixture);
  outcome.download = inf_pack_download_new (fixture->receiver->links, fixture->receiver_store,
                                            inf_files_get_traffic (fixture->files), objects,
                                            on_pack_ended, &outcome);
  inf_pack_download_add_source (outcome.download, fixture->sender->id);
  if (spare)
    inf_pack_download_add_source (outcome.download, spare);
  wait_until (fixture->requests->len == 1);
  g_assert_true (g_unix_open_pipe (fds, FD_CLOEXEC, NULL));
  reply_with_fd (fixture, 0, fds[0]);
  settle_main_context ();
  inf_pack_download_tick (outcome.download, g_get_monotonic_time () + stall_us);
  wait_until (!outcome.download);
  close (fds[1]);
  return outcome.error;
}

static void
test_stalled_pack_times_out (Fixture *fixture, gconstpointer data)
{
  g_autoptr (GError) error = fetch_from_stalled (fixture, INF_FETCH_IDLE_TIMEOUT_US, NULL);

  g_assert_error (error, INF_ERROR, INF_ERROR_TIMED_OUT);
}

static void
test_replaces_slow_source (Fixture *fixture, gconstpointer data)
{
  Node *spare = node_new ();
  InfFiles *served = inf_files_new (spare->links, fixture->sender_store, NULL);
  g_autoptr (GError) error = fetch_from_stalled (fixture, INF_FETCH_TRIAL_US, spare->id);

  g_assert_no_error (error);
  inf_links_stop (spare->links);
  unref_and_wait (served);
  node_free (spare);
}

int
main (int argc, char **argv)
{
  static const struct
  {
    const char *name;
    void (*func) (Fixture *, gconstpointer);
  } cases[] = {
    { "an-object-arrives-whole", test_an_object_arrives_whole },
    { "an-empty-object-arrives", test_an_empty_object_arrives },
    { "reports-missing-object", test_reports_missing_object },
    { "discards-wrong-content", test_discards_wrong_content },
    { "a-corrupt-object-names-its-sender", test_a_corrupt_object_names_its_sender },
    { "checks-disk-space-first", test_checks_disk_space_first },
    { "disconnects-endless-sender", test_disconnects_endless_sender },
    { "corrupt-object-is-sent-only-once", test_corrupt_object_is_sent_only_once },
    { "reports-interrupted-transfer", test_reports_interrupted_transfer },
    { "many-objects-come-in-few-requests", test_many_objects_come_in_few_requests },
    { "holes-stay-holes", test_holes_stay_holes },
    { "fetches-share-a-transfer", test_fetches_share_a_transfer },
    { "hash-alone-grants-no-access", test_hash_alone_grants_no_access },
    { "overlapping-jobs-upload-once", test_overlapping_jobs_upload_once },
    { "cancel-does-not-affect-other-fetch", test_cancel_does_not_affect_other_fetch },
    { "fetch-after-cancel-restarts", test_fetch_after_cancel_restarts },
    { "disconnects-sender-of-padding", test_disconnects_sender_of_padding },
    { "each-object-needs-a-grant", test_each_object_needs_a_grant },
    { "many-fetches-take-turns", test_many_fetches_take_turns },
    { "stalled-pack-times-out", test_stalled_pack_times_out },
    { "replaces-slow-source", test_replaces_slow_source },
  };

  g_test_init (&argc, &argv, NULL);
  for (guint i = 0; i < G_N_ELEMENTS (cases); i++)
    {
      g_autofree char *path = g_strconcat ("/files/", cases[i].name, NULL);
      g_test_add (path, Fixture, NULL, set_up, cases[i].func, tear_down);
    }
  return g_test_run ();
}
