#include "common/inf-error.h"
#include "common/inf-tree.h"
#include "discovery/files/inf-files.h"
#include "discovery/files/inf-pack-upload.h"
#include "discovery/files/inf-store-pins.h"
#include "discovery/files/swarm/inf-chunk-socket.h"
#include "discovery/files/swarm/inf-partial.h"
#include "tests/discovery/link/link-fixture.h"

#include <glib/gstdio.h>
#include <string.h>
#include <sys/resource.h>

/* Transfers large objects between nodes in one process, over real links. The first node has the
 * object. */

#define N_PEERS 13
#define SIZE_BYTES (24 * INF_CHUNK_BYTES + 7)

typedef struct
{
  Node *node;
  InfStore *store;
  InfTraffic *traffic;
  InfFiles *files;
  gboolean is_private;
  GAsyncResult *result;
} Peer;

static char *dir;
static Peer peers[N_PEERS];
static Peer *const origin = &peers[0];
static guint8 content[SIZE_BYTES];
static InfObject object;

#define POLL_TIMEOUT_US (120 * G_TIME_SPAN_SECOND)
#define poll_until(condition)                                                                      \
  for (gint64 poll_start_us = g_get_monotonic_time (); !(condition);)                              \
  poll_once (poll_start_us, #condition)

static void
poll_once (gint64 start_us, const char *condition)
{
  if (g_get_monotonic_time () - start_us > POLL_TIMEOUT_US)
    g_error ("timed out waiting for %s", condition);
  if (!g_main_context_iteration (NULL, FALSE))
    g_usleep (1000);
}

static gboolean
is_alive (const InfPeerId *peer_id, gpointer user_data)
{
  return TRUE;
}

static gboolean
is_shared (const InfObjectId *id, gpointer peer)
{
  return !((Peer *)peer)->is_private;
}

static GBytes *
make_list (const guint8 *data)
{
  GByteArray *states = g_byte_array_new ();
  g_autoptr (InfSha256) hash = inf_sha256_new_recording (INF_CHUNK_BYTES, states);

  inf_sha256_update (hash, data, SIZE_BYTES);
  inf_sha256_finish (hash, (InfObjectId){ 0 }.bytes);
  memcpy (states->data + states->len - sizeof object.id, &object.id, sizeof object.id);
  return g_byte_array_free_to_bytes (states);
}

/* Stores @data as the peer's object, with the chunk list of @listed, or no list if that is
 * %NULL. */
static void
plant (Peer *peer, const guint8 *data, const guint8 *listed)
{
  g_autoptr (GBytes) list = listed ? make_list (listed) : NULL;
  char *path;
  int fd = inf_store_create_temporary (peer->store, &path, NULL);

  g_assert_cmpint (write (fd, data, SIZE_BYTES), ==, SIZE_BYTES);
  close (fd);
  g_assert_true (inf_store_adopt (peer->store, path, &object.id, list, NULL));
}

static guint8 *
corrupt_chunk (guint index)
{
  guint8 *corrupt = g_memdup2 (content, SIZE_BYTES);

  corrupt[index * INF_CHUNK_BYTES] ^= 1;
  return corrupt;
}

static void
set_up (void)
{
  dir = g_dir_make_tmp ("infinity-swarm-XXXXXX", NULL);
  for (guint i = 0; i < SIZE_BYTES; i++)
    content[i] = (guint8)(i * 2654435761u >> 24);
  inf_sha256_of_data (content, SIZE_BYTES, object.id.bytes);
  object.size_bytes = SIZE_BYTES;
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    {
      g_autofree char *path = g_strdup_printf ("%s/%td", dir, peer - peers);
      *peer = (Peer){ node_new (), inf_store_new (path, NULL), inf_traffic_new (NULL) };
      peer->files = inf_files_new (peer->node->links, peer->store,
                                   &(InfFilesConfig){ peer->traffic, is_shared, peer, is_alive });
    }
  plant (origin, content, content);
}

static gboolean
has_leftovers (const Peer *peer)
{
  g_autofree char *path = g_strdup_printf ("%s/%td/tmp", dir, peer - peers);
  g_autoptr (GDir) tmp = g_dir_open (path, 0, NULL);

  return g_dir_read_name (tmp) != NULL;
}

static void
run_case (gconstpointer test)
{
  set_up ();
  ((GTestFunc)test) ();
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    inf_links_stop (peer->node->links);
  for (Peer *peer = peers; peer < peers + N_PEERS; peer++)
    {
      poll_until (!has_leftovers (peer));
      unref_and_wait (peer->files);
      node_free (peer->node);
      inf_store_unref (peer->store);
      inf_traffic_unref (peer->traffic);
    }
  g_assert_true (inf_tree_remove (dir, NULL));
  g_free (dir);
}

static guint
begin_fetch (Peer *peer, Peer *seeder)
{
  inf_store_pin (peer->store, &object.id);
  return inf_files_fetch_async (peer->files, seeder->node->id, &object, 1, NULL, NULL, NULL,
                                on_result, &peer->result);
}

static GError *
await_fetch (Peer *peer)
{
  GError *error = NULL;

  wait_until (peer->result);
  inf_files_fetch_finish (peer->files, peer->result, &error);
  g_clear_object (&peer->result);
  return error;
}

static void
assert_arrives (Peer *peer)
{
  g_autoptr (GError) error = await_fetch (peer);
  g_autofree char *path = inf_store_get_path (peer->store, &object.id);
  g_autoptr (GMappedFile) file = g_mapped_file_new (path, FALSE, NULL);

  g_assert_no_error (error);
  g_assert_cmpmem (g_mapped_file_get_contents (file), g_mapped_file_get_length (file), content,
                   SIZE_BYTES);
}

static void
assert_fails (Peer *peer, InfError code)
{
  g_autoptr (GError) error = await_fetch (peer);

  g_assert_error (error, INF_ERROR, (int)code);
  g_assert_false (inf_store_has (peer->store, &object.id));
}

static guint
count_transferred_mib (Peer *peer)
{
  return (guint)(inf_traffic_get_month_bytes (peer->traffic) / INF_CHUNK_BYTES);
}

static void
limit_upload (Peer *peer, guint64 bytes_s)
{
  inf_traffic_set_limits (peer->traffic, &(InfTrafficLimits){ .up_bytes_s = bytes_s });
}

static void
test_leechers_exchange_chunks (void)
{
  limit_upload (origin, 8 * INF_CHUNK_BYTES);
  for (guint i = 1; i < N_PEERS; i++)
    {
      peers[i].is_private = TRUE;
      begin_fetch (&peers[i], origin);
    }
  for (guint i = 1; i < N_PEERS; i++)
    assert_arrives (&peers[i]);
  g_assert_cmpuint (count_transferred_mib (origin), <, 6 * 24);
}

/* Leaves a partial download, as an interrupted transfer would. */
static void
leave_chunks (Peer *peer, guint from, guint to)
{
  g_autoptr (GBytes) list = make_list (content);
  g_autoptr (InfPartial) partial = inf_partial_open (peer->store, &object, list, TRUE, NULL);

  for (guint i = from; i < to; i++)
    g_assert_true (inf_partial_put (partial, list, i, content + i * INF_CHUNK_BYTES, NULL));
  inf_partial_save (partial);
}

static void
test_two_halves_make_a_whole_without_the_origin (void)
{
  leave_chunks (&peers[1], 0, 12);
  leave_chunks (&peers[2], 12, 25);
  limit_upload (origin, 200 * 1024);
  for (guint i = 1; i <= 2; i++)
    {
      limit_upload (&peers[i], 4 * INF_CHUNK_BYTES);
      inf_files_make_resumable (peers[i].files, begin_fetch (&peers[i], origin));
    }
  for (guint i = 1; i <= 2; i++)
    poll_until (inf_files_get_served_us (peers[i].files, peers[3 - i].node->id));
  inf_links_stop (origin->node->links);
  assert_arrives (&peers[1]);
  assert_arrives (&peers[2]);
}

/* The malicious seeder replies first. All of its chunks except the last match its forged list. */
static void
test_forged_list_is_disproved (void)
{
  g_autofree guint8 *corrupt = corrupt_chunk (6);
  Peer *liar = &peers[1], *fetcher = &peers[2];

  plant (liar, corrupt, corrupt);
  limit_upload (liar, 4 * INF_CHUNK_BYTES);
  guint fetch = begin_fetch (fetcher, liar);
  poll_until (count_transferred_mib (fetcher) >= 9);
  limit_upload (liar, 1024);
  inf_files_add_source (fetcher->files, fetch, origin->node->id);
  assert_arrives (fetcher);
  g_assert_cmpuint (count_transferred_mib (origin), <=, 24 - 6);
}

static void
test_forged_list_keeps_partial_download (void)
{
  g_autofree guint8 *corrupt = corrupt_chunk (0);

  plant (&peers[1], corrupt, corrupt);
  leave_chunks (&peers[2], 0, 20);
  inf_files_make_resumable (peers[2].files, begin_fetch (&peers[2], &peers[1]));
  assert_fails (&peers[2], INF_ERROR_CORRUPT);
  inf_files_make_resumable (peers[2].files, begin_fetch (&peers[2], origin));
  assert_arrives (&peers[2]);
  g_assert_cmpuint (count_transferred_mib (origin), <=, 4);
}

static void
test_removal_stops_upload (void)
{
  limit_upload (origin, 4 * INF_CHUNK_BYTES);
  begin_fetch (&peers[1], origin);
  poll_until (count_transferred_mib (&peers[1]) >= 1);
  g_assert_true (inf_store_remove_unneeded (origin->store, &object.id, NULL));
  assert_fails (&peers[1], INF_ERROR_NOT_FOUND);
}

static void
test_forged_list_fails_cleanly (void)
{
  g_autofree guint8 *corrupt = corrupt_chunk (6);

  plant (&peers[1], corrupt, corrupt);
  begin_fetch (&peers[2], &peers[1]);
  assert_fails (&peers[2], INF_ERROR_CORRUPT);
}

static void
test_corrupt_seeder_is_notified_and_avoided (void)
{
  g_autofree guint8 *corrupt = corrupt_chunk (3);
  Peer *damaged = &peers[1], *fetcher = &peers[2];

  plant (damaged, corrupt, content);
  begin_fetch (fetcher, damaged);
  assert_fails (fetcher, INF_ERROR_CORRUPT);
  poll_until (!inf_store_has (damaged->store, &object.id));
  plant (damaged, content, content);
  inf_files_add_source (fetcher->files, begin_fetch (fetcher, damaged), origin->node->id);
  assert_arrives (fetcher);
  poll_until (count_transferred_mib (origin) == 24);
}

static void
test_rebuilds_missing_list (void)
{
  plant (&peers[1], content, NULL);
  begin_fetch (&peers[2], &peers[1]);
  assert_arrives (&peers[2]);
}

static void
test_a_broken_link_loses_nothing (void)
{
  limit_upload (origin, 16 * INF_CHUNK_BYTES);
  begin_fetch (&peers[1], origin);
  poll_until (count_transferred_mib (&peers[1]) >= 12);
  inf_links_disconnect (peers[1].node->links, origin->node->id);
  assert_arrives (&peers[1]);
  g_assert_cmpuint (count_transferred_mib (&peers[1]), <, 34);
}

static void
test_private_object_needs_grant (void)
{
  g_autoptr (InfStorePins) pins = inf_store_pins_new (origin->store);
  g_autoptr (GBytes) secret = g_bytes_new_static ("secret", 6);

  origin->is_private = TRUE;
  inf_store_pin (origin->store, &object.id);
  inf_store_pins_add (pins, &object.id);
  inf_store_pins_grant (pins, peers[1].node->id);
  begin_fetch (&peers[1], origin);
  begin_fetch (&peers[2], origin);
  assert_arrives (&peers[1]);
  assert_fails (&peers[2], INF_ERROR_NOT_FOUND);

  object.size_bytes = g_bytes_get_size (secret);
  g_assert_true (inf_store_add_bytes (origin->store, secret, &object.id, NULL));
  begin_fetch (&peers[1], origin);
  assert_fails (&peers[1], INF_ERROR_NOT_FOUND);
}

static gboolean
move_out (Peer *peer, gint64 timeout_us)
{
  g_autofree char *path = g_build_filename (dir, "moved", NULL);

  return inf_store_move_out (peer->store, &object.id, path, timeout_us);
}

static gboolean
has_served (Peer *peer, Peer *other)
{
  return inf_files_get_served_us (peer->files, other->node->id) > 0;
}

static void
limit_download (Peer *peer, guint64 bytes_s)
{
  inf_traffic_set_limits (peer->traffic, &(InfTrafficLimits){ .down_bytes_s = bytes_s });
}

/* A rate-limited peer is still reading from both a seeder and a leecher. */
static void
test_chunk_upload_blocks_move (void)
{
  Peer *leecher = &peers[1], *slow = &peers[2];

  inf_store_pin (origin->store, &object.id);
  limit_download (leecher, 100 * 1024);
  limit_download (slow, 100 * 1024);
  begin_fetch (leecher, origin);
  begin_fetch (slow, origin);
  poll_until (has_served (leecher, slow));
  limit_download (leecher, 0);
  assert_arrives (leecher);
  g_assert_cmpuint (count_transferred_mib (slow), <, 12);
  g_assert_false (move_out (origin, 0));
  g_assert_false (move_out (leecher, 0));
  limit_download (slow, 0);
  assert_arrives (slow);
  poll_until (move_out (leecher, 0));
}

static void
test_object_upload_blocks_move (void)
{
  g_autoptr (GArray) ids = g_array_new (FALSE, FALSE, sizeof (InfObjectId));
  guint8 first;
  int fd;

  /* Even compressed, the object must not fit into the pipe. */
  for (guint i = 0; i < 2 * INF_CHUNK_BYTES; i++)
    content[i] = (guint8)g_test_rand_int ();
  g_autoptr (GBytes) small = g_bytes_new (content, 2 * INF_CHUNK_BYTES);
  g_assert_true (inf_store_add_bytes (origin->store, small, &object.id, NULL));
  g_array_append_val (ids, object.id);
  inf_pack_upload_unref (
      inf_pack_upload_start (origin->store, origin->traffic, ids, FALSE, &fd, NULL));
  g_assert_cmpint (read (fd, &first, 1), ==, 1);
  g_assert_false (move_out (origin, 0));
  close (fd);
  g_assert_true (move_out (origin, G_TIME_SPAN_MINUTE));
}

/* The host's first swarm, for another submitter, is stalled. Its second swarm has the chunks
 * that the leecher needs. */
static void
test_leecher_joins_swarm_of_same_seeder (void)
{
  Peer *host = &peers[1], *leecher = &peers[2], *other = &peers[3];
  g_autoptr (InfFiles) for_other = inf_files_ref_for_peer (host->files, other->node->id);
  g_autoptr (GCancellable) cancellable = g_cancellable_new ();
  g_autoptr (GAsyncResult) result = NULL;

  plant (other, content, content);
  limit_upload (other, 10 * 1024);
  limit_upload (origin, 10 * 1024);
  inf_files_fetch_async (for_other, other->node->id, &object, 1, cancellable, NULL, NULL, on_result,
                         &result);
  poll_until (inf_traffic_get_month_bytes (other->traffic) > 0);
  leave_chunks (host, 1, 25);
  inf_files_make_resumable (host->files, begin_fetch (host, origin));
  begin_fetch (leecher, origin);
  poll_until (count_transferred_mib (leecher) >= 12);
  limit_upload (origin, 0);
  assert_arrives (leecher);
  assert_arrives (host);
  g_cancellable_cancel (cancellable);
  wait_until (result);
}

static void
reply_with_frame (InfLinkIncoming *incoming, gpointer user_data)
{
  const InfChunkFrame *frame = user_data;
  g_autoptr (GBytes) list = make_list (content);
  InfSplice splice = { -1, -1 };
  int fd = inf_chunk_socket_open (&splice, NULL);

  inf_chunk_socket_write_head (fd, INF_CHUNK_LIST, 1, g_bytes_get_size (list));
  inf_chunk_socket_write (fd, g_bytes_get_data (list, NULL), g_bytes_get_size (list));
  inf_chunk_socket_write_head (fd, frame->type, frame->number, frame->body_bytes);
  close (fd);
  splice.out_fd = -1;
  g_object_unref (inf_link_incoming_accept (incoming, &splice));
}

static void
test_unexpected_frame_fails_source (void)
{
  static InfChunkFrame frames[] = { { INF_CHUNK_HOLE, 5 },
                                    { INF_CHUNK_HAVE, 1 },
                                    { INF_CHUNK_ASSIGN, 0, 4096 },
                                    { INF_CHUNK_LIST, 1, 25 * 32 },
                                    { 99 } };

  for (guint i = 0; i < G_N_ELEMENTS (frames); i++)
    {
      inf_links_add_service (peers[2 + i].node->links, INF_SERVICE_CHUNKS, reply_with_frame,
                             &frames[i], NULL);
      begin_fetch (&peers[1], &peers[2 + i]);
      assert_fails (&peers[1], INF_ERROR_CORRUPT);
    }
}

int
main (int argc, char **argv)
{
  struct rlimit limit;

  g_test_init (&argc, &argv, NULL);
  /* A dozen nodes in one process need more than the usual 1,024 descriptors. */
  g_assert_no_errno (getrlimit (RLIMIT_NOFILE, &limit));
  limit.rlim_cur = limit.rlim_max;
  g_assert_no_errno (setrlimit (RLIMIT_NOFILE, &limit));
  g_test_add_data_func ("/swarm/leechers-exchange-chunks", test_leechers_exchange_chunks, run_case);
  g_test_add_data_func ("/swarm/two-halves-make-a-whole-without-the-origin",
                        test_two_halves_make_a_whole_without_the_origin, run_case);
  g_test_add_data_func ("/swarm/forged-list-is-disproved", test_forged_list_is_disproved, run_case);
  g_test_add_data_func ("/swarm/forged-list-fails-cleanly", test_forged_list_fails_cleanly,
                        run_case);
  g_test_add_data_func ("/swarm/corrupt-seeder-is-notified-and-avoided",
                        test_corrupt_seeder_is_notified_and_avoided, run_case);
  g_test_add_data_func ("/swarm/rebuilds-missing-list", test_rebuilds_missing_list, run_case);
  g_test_add_data_func ("/swarm/a-broken-link-loses-nothing", test_a_broken_link_loses_nothing,
                        run_case);
  g_test_add_data_func ("/swarm/private-object-needs-grant", test_private_object_needs_grant,
                        run_case);
  g_test_add_data_func ("/swarm/unexpected-frame-fails-source", test_unexpected_frame_fails_source,
                        run_case);
  g_test_add_data_func ("/swarm/forged-list-keeps-partial-download",
                        test_forged_list_keeps_partial_download, run_case);
  g_test_add_data_func ("/swarm/removal-stops-upload", test_removal_stops_upload, run_case);
  g_test_add_data_func ("/swarm/chunk-upload-blocks-move", test_chunk_upload_blocks_move, run_case);
  g_test_add_data_func ("/swarm/object-upload-blocks-move", test_object_upload_blocks_move,
                        run_case);
  g_test_add_data_func ("/swarm/leecher-joins-swarm-of-same-seeder",
                        test_leecher_joins_swarm_of_same_seeder, run_case);
  return g_test_run ();
}
